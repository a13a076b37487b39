/* The list of tables that a transaction has used. schema/table_users.c maintains it. */
#include "txn_uses.h"

#include "base/check.h"
#include "base/mem.h"
#include "rewrite_watch.h"
#include "txn_internal.h"

/* Uses are sorted by id: a statement on a partitioned table may have thousands. */
static int txn_use_place(const struct txn *t, uint32_t table_id)
{
    int low = 0, high = t->use_count;
    while (low < high) {
        int middle = (low + high) / 2;
        if (t->uses[middle].id < table_id) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

struct table_uses txn_uses(const struct txn *t)
{
    return (struct table_uses){t->uses, t->use_count};
}

struct table_use *txn_use_add(struct txn *t, struct table_use use)
{
    int at = txn_use_place(t, use.id);
    if (t->use_count == t->use_cap) {
        t->use_cap = t->use_cap == 0 ? 4 : t->use_cap * 2;
        t->uses = mem_realloc(t->uses, sizeof(*t->uses) * (size_t)t->use_cap);
    }
    memmove(t->uses + at + 1, t->uses + at, sizeof(*t->uses) * (size_t)(t->use_count++ - at));
    t->uses[at] = use;
    return &t->uses[at];
}

struct table_use *txn_use_of(const struct txn *t, uint32_t table_id)
{
    int at = txn_use_place(t, table_id);
    return at < t->use_count && t->uses[at].id == table_id ? &t->uses[at] : NULL;
}

uint64_t txn_request_version(const struct txn *t, uint32_t table_id, uint64_t planned)
{
    const struct table_use *u = txn_use_of(t, table_id);
    return u != NULL && u->passes_own_fence && planned + 1 == u->own_fence ? u->own_fence : planned;
}

uint64_t txn_use_same_index(const struct txn *t, const struct catalog *c, uint32_t table_id,
                            uint32_t index_id)
{
    const struct table_use *u = txn_use_of(t, table_id);
    const Sherd__V1__TableDesc *d = catalog_table_by_id(c, table_id);
    if (u == NULL || d == NULL || d->changed_at != u->changed_at) {
        return 0;
    }
    for (size_t i = 0; i < d->n_indexes; i++) {
        if (d->indexes[i]->index_id == index_id &&
            d->indexes[i]->state == SHERD__V1__INDEX_STATE__INDEX_PUBLIC) {
            return d->version;
        }
    }
    return 0;
}

uint64_t *txn_uses_revision(struct txn *t)
{
    return &t->uses_revision;
}

bool txn_has_unfinished_statement(const struct txn *t)
{
    return t->outer != nullptr || !list_is_empty(&t->views);
}

bool txn_has_failed(const struct txn *t)
{
    return t->state == TXN_FAILED;
}

void txn_check_locks_by(struct txn *t,
                        struct status *(*check)(struct fiber *f, struct txn *t, void *ctx),
                        void *ctx)
{
    int at = 0;
    while (t->lock_checks[at].run != NULL && t->lock_checks[at].run != check) {
        at++;
        ASSERT(at < LOCK_CHECKS_MAX);
    }
    t->lock_checks[at] = (struct lock_check){check, ctx};
}

struct status *txn_run_lock_checks(struct fiber *f, struct txn *t)
{
    for (int i = 0; i < LOCK_CHECKS_MAX && t->lock_checks[i].run != NULL; i++) {
        TRY(t->lock_checks[i].run(f, t, t->lock_checks[i].ctx));
    }
    return NULL;
}

void txn_watch_writes(struct txn *t, struct write_watch *w)
{
    w->outer = t->watch;
    t->watch = w;
}

void txn_end_watch(struct txn *t)
{
    t->watch = t->watch->outer;
}

void txn_notify_watches(struct txn *t, uint32_t table_id)
{
    for (struct write_watch *w = t->watch; w != NULL; w = w->outer) {
        if (w->table_id == table_id && !w->is_written) {
            w->is_written = true;
            w->command = t->command;
        }
    }
}

struct rewrite_watch *txn_next_watch(const struct txn *t, const struct rewrite_watch *inner)
{
    struct write_watch *w = inner != NULL ? inner->writes.outer : t->watch;
    return w != NULL ? CONTAINER_OF(w, struct rewrite_watch, writes) : NULL;
}

void txn_watch_read(struct txn *t, uint32_t table_id)
{
    struct table_use *use = txn_use_of(t, table_id);
    if (use != nullptr) {
        use->is_unread = false;
    }
    for (struct rewrite_watch *w = txn_next_watch(t, NULL); w != NULL; w = txn_next_watch(t, w)) {
        w->is_read_after_insert |= w->has_inserts && w->writes.table_id == table_id;
    }
}

void txn_watch_key_read(struct txn *t, struct slice key)
{
    for (struct rewrite_watch *w = txn_next_watch(t, NULL); w != NULL; w = txn_next_watch(t, w)) {
        w->is_read_after_insert |=
            w->has_inserts && key_ids(key, w->home) >> 32U == w->writes.table_id;
    }
}

bool txn_watch_admits(const struct txn *t, struct slice key)
{
    for (struct rewrite_watch *w = txn_next_watch(t, NULL); w != NULL; w = txn_next_watch(t, w)) {
        uint64_t ids = key_ids(key, w->home);
        if (w->has_inserts && ids >> 32U == w->writes.table_id) {
            return (uint32_t)ids >= w->first_new_index;
        }
    }
    return false;
}
