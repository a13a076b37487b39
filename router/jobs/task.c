/* See task.h. */
#include "task.h"

#include "base/mem.h"
#include "router_internal.h"

struct router_task {
    struct list link; /* in router.cancellable_tasks, or in no list */
    struct router *router;
    struct fiber *fiber;
    task_fn fn;
    void *arg;
};

void task_enter(struct router *r)
{
    r->background++;
}

void task_leave(struct router *r)
{
    r->background--;
    cond_broadcast(&r->background_done);
}

static void task_main(struct fiber *f, void *arg)
{
    struct router_task *t = arg;
    t->fn(f, t->arg);
    list_unlink(&t->link);
    task_leave(t->router);
    mem_free(t);
}

static struct router_task *spawn(struct router *r, enum fiber_stack stack, task_fn fn, void *arg)
{
    struct router_task *t = MEM_NEW(struct router_task);
    *t = (struct router_task){.router = r, .fn = fn, .arg = arg};
    list_head_init(&t->link);
    task_enter(r);
    t->fiber = fiber_spawn(r->loop, stack, task_main, t);
    return t;
}

void task_start(struct router *r, enum fiber_stack stack, task_fn fn, void *arg)
{
    spawn(r, stack, fn, arg);
}

void task_start_cancellable(struct router *r, task_fn fn, void *arg)
{
    struct router_task *t = spawn(r, FIBER_STACK_LARGE, fn, arg);
    list_push_back(&r->cancellable_tasks, &t->link);
    if (r->is_closing) {
        fiber_cancel(t->fiber);
    }
}

void tasks_stop(struct fiber *f, struct router *r)
{
    LIST_FOREACH(it, &r->cancellable_tasks)
    {
        fiber_cancel(LIST_ITEM(it, struct router_task, link)->fiber);
    }
    while (r->background > 0 && !status_consume(cond_wait(f, &r->background_done))) {
    }
}
