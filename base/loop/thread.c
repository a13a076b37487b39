/* See base/thread.h. */
#include "base/thread.h"

#include "base/check.h"

#include <pthread.h>

#define HOOKS_MAX 8

struct hooks {
    void (*fn[HOOKS_MAX])(void);
    int count;
};

static _Thread_local struct hooks hooks;
static pthread_key_t key;

static void run_hooks(void *arg)
{
    struct hooks *h = arg;
    while (h->count > 0) {
        h->fn[--h->count]();
    }
}

static void key_create(void)
{
    int rc = pthread_key_create(&key, run_hooks);
    ASSERT(rc == 0);
}

void thread_on_exit(void (*fn)(void))
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    for (int i = 0; i < hooks.count; i++) {
        if (hooks.fn[i] == fn) {
            return;
        }
    }
    ASSERT(hooks.count < HOOKS_MAX);
    hooks.fn[hooks.count++] = fn;
    pthread_once(&once, key_create);
    int rc = pthread_setspecific(key, &hooks);
    ASSERT(rc == 0);
}
