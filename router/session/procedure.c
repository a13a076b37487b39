/* See procedure.h. */
#include "procedure.h"

#include "inner.h"
#include "sql/composite.h"

struct procedure_op {
    struct op op;
    struct op *arguments; /* NULL once the procedure has been called */
    struct session *s;
    struct routine_call call;
};

static const struct datum *copy_arguments(struct arena *a, const struct batch *b)
{
    struct datum *args = ARENA_ARRAY(a, struct datum, b->ncols + 1);
    for (int i = 0; i < b->ncols; i++) {
        args[i] = datum_copy(a, b->types[i], &b->cols[i][0]);
    }
    return args;
}

static struct status *output_row(const struct routine_call *call, struct batch **out)
{
    const struct routine *r = call->routine;
    struct composite values;
    *out = NULL;
    if (r->ncolumns == 0) {
        return NULL;
    }
    if (call->result.is_null) {
        return status_new(INTERNAL, "procedure returned null record");
    }
    TRY(composite_read(call->arena, &call->result, &values));
    *out = batch_create(call->arena, values.n, values.types, 1);
    (*out)->nrows = 1;
    for (int i = 0; i < values.n; i++) {
        (*out)->cols[i][0] = values.v[i];
    }
    return NULL;
}

static void procedure_close(struct op *op)
{
    struct procedure_op *o = (struct procedure_op *)op;
    op_close(o->arguments);
    o->arguments = NULL;
}

static struct status *procedure_next(struct fiber *f, struct op *op, struct batch **out)
{
    struct procedure_op *o = (struct procedure_op *)op;
    struct batch *row = NULL;
    *out = NULL;
    if (o->arguments == NULL) {
        return NULL;
    }
    TRY(op_next(f, o->arguments, &row));
    o->call.args = copy_arguments(o->call.arena, row);
    procedure_close(op);
    TRY(routine_run(f, o->s, &o->call));
    return o->call.suspended != NULL ? NULL : output_row(&o->call, out);
}

static void discard_suspended(void *ctx)
{
    struct procedure_op *o = ctx;
    if (o->call.suspended != NULL) {
        session_hooks(o->s)->plpgsql->discard(&o->call);
    }
}

struct op *procedure_open(struct portal *p, struct op *arguments)
{
    const struct routine *r = plan_procedure(p->plan);
    struct procedure_op *o = ARENA_NEW(p->work, struct procedure_op);
    uint32_t *types = ARENA_ARRAY(p->work, uint32_t, r->ncolumns + 1);
    for (int i = 0; i < r->ncolumns; i++) {
        types[i] = r->columns[i].type;
    }
    o->op = (struct op){
        .next = procedure_next, .close = procedure_close, .ncols = r->ncolumns, .types = types};
    o->arguments = arguments;
    o->s = p->run.s;
    o->call = (struct routine_call){
        .routine = r,
        .arena = p->work,
        .may_commit = p->run.is_alone && !r->desc->is_security_definer && r->desc->n_settings == 0};
    arena_on_free(p->work, discard_suspended, o);
    p->procedure = &o->call;
    return &o->op;
}

struct status *procedure_finish(struct fiber *f, struct portal *p, struct batch **out)
{
    struct routine_call *call = p->procedure;
    struct status *st = session_hooks(p->run.s)->plpgsql->finish(f, p->run.s, call);
    call->suspended = NULL;
    return st != NULL ? st : output_row(call, out);
}

/* ---- a CALL in a procedure ---- */

struct argument_sink {
    struct sink sink;
    struct arena *arena;
    const struct datum *args;
};

static struct status *take_arguments(struct fiber *f, struct sink *sink, const struct batch *b)
{
    struct argument_sink *to = CONTAINER_OF(sink, struct argument_sink, sink);
    (void)f;
    to->args = copy_arguments(to->arena, b);
    return NULL;
}

struct call_portal {
    struct portal portal;
    const struct inner_statement *statement;
};

static struct status *plan_call(struct fiber *f, struct portal *p)
{
    const struct inner_statement *q = CONTAINER_OF(p, struct call_portal, portal)->statement;
    struct session *s = p->run.s;
    struct parsed *parsed = q->parsed;
    struct plan *plan = NULL;
    s->variables = q->variables;
    struct status *st =
        session_plan(f, s, q->cache_key, &parsed, q->index, q->types, q->nparams, &plan);
    s->variables = NULL;
    TRY(st);
    plan_unref(p->plan);
    p->plan = plan;
    return NULL;
}

static void release_plan(void *plan)
{
    plan_unref(plan);
}

struct status *call_arguments(struct fiber *f, struct session *s, const struct inner_statement *q,
                              struct arena *a, struct routine_call *out)
{
    struct argument_sink sink = {.sink = {.rows = take_arguments}, .arena = a};
    struct call_portal p = {.statement = q};
    struct watch w;
    session_hooks(s)->statement_begin(s, &w, parsed_text(q->parsed, q->index));
    portal_init(&p.portal, s, NULL, q->values, q->nparams);
    p.portal.replan = plan_call;
    p.portal.wants_columns = false;
    p.portal.gives_arguments = true;
    s->inner.depth++;
    struct status *st = plan_call(f, &p.portal);
    if (st == NULL) {
        st = portal_run(f, &p.portal, -1, &sink.sink);
    }
    s->inner.depth--;
    if (st == NULL) {
        arena_on_free(a, release_plan, plan_ref(p.portal.plan));
        *out = (struct routine_call){
            .routine = plan_procedure(p.portal.plan), .args = sink.args, .arena = a};
    }
    portal_deinit(&p.portal);
    st = session_hooks(s)->statement_end(s, st);
    return status_is(st, STATUS_MOVED) ? execute_changed_table(st) : st;
}
