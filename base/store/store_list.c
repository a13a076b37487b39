/* See store_list.h and base/store/all.h. */
#include "store_list.h"

#include "base/disk/space.h"
#include "base/loop/system_clock.h"
#include "base/store/all.h"
#include "base/store/mirror.h"
#include "ldb.h"
#include "store_internal.h"

#include <pthread.h>

static struct {
    pthread_mutex_t mutex;
    pthread_cond_t unused;
    struct list all;
} stores = {PTHREAD_MUTEX_INITIALIZER, PTHREAD_COND_INITIALIZER, {&stores.all, &stores.all}};

void store_list_add(struct store_entry *e, struct store *s, const char *path)
{
    e->store = s;
    e->path = path;
    pthread_mutex_lock(&stores.mutex);
    list_push_back(&stores.all, &e->link);
    pthread_mutex_unlock(&stores.mutex);
}

void store_list_remove(struct store_entry *e)
{
    pthread_mutex_lock(&stores.mutex);
    while (e->users > 0) {
        pthread_cond_wait(&stores.unused, &stores.mutex);
    }
    list_unlink(&e->link);
    pthread_mutex_unlock(&stores.mutex);
}

struct status *stores_visit(struct status *(*fn)(struct store *s, const char *path, void *ctx),
                            void *ctx)
{
    struct status *st = NULL;
    pthread_mutex_lock(&stores.mutex);
    for (struct list *it = stores.all.next; it != &stores.all && st == NULL; it = it->next) {
        struct store_entry *e = LIST_ITEM(it, struct store_entry, link);
        e->users++;
        pthread_mutex_unlock(&stores.mutex);
        st = fn(e->store, e->path, ctx);
        pthread_mutex_lock(&stores.mutex);
        e->users--;
        pthread_cond_broadcast(&stores.unused);
    }
    pthread_mutex_unlock(&stores.mutex);
    return st;
}

static struct status *flush(struct store *s, const char *path, void *ctx)
{
    (void)path;
    (void)ctx;
    return store_flush(s);
}

struct status *stores_flush(void)
{
    return stores_visit(flush, NULL);
}

static struct status *begin_mirror(struct store *s, const char *path, void *data_dir)
{
    (void)path;
    return store_begin_mirror(s, *(const char **)data_dir);
}

struct status *stores_begin_mirrors(const char *data_dir)
{
    return stores_visit(begin_mirror, (void *)&data_dir);
}

static bool is_depleted_and_early(void *until_ms)
{
    return monotonic_ms() < *(const uint64_t *)until_ms && space_measure().level >= SPACE_DEPLETED;
}

static struct status *compact(struct store *s, const char *path, void *ms)
{
    (void)path;
    uint64_t until_ms = monotonic_ms() + *(const uint64_t *)ms;
    if (is_depleted_and_early(&until_ms)) {
        ldb_compact_range(s->db, slice_make(NULL, 0), slice_make(NULL, 0), is_depleted_and_early,
                          &until_ms);
    }
    return NULL;
}

void stores_compact_while_depleted(uint64_t ms)
{
    status_free(stores_visit(compact, &ms));
}
