/* See progress.h. */
#include "progress.h"

#include "schema/repeated_locks.h"
#include "session/session_internal.h"

#include "base/mem.h"
#include "txn/guard.h"

enum {
    CONFLICTS_UNGUARDED = 4, /* so many tries may fail before one guards its tables */
    SLOW_TRY_MS = 500,       /* but only two, if the second one took so long */
    GUARD_MS = 10000,
    DRAIN_MS = 20,
    DOUBLINGS_MAX = 16,
};

struct progress {
    struct txn_guards guards;
    struct buf locks; /* the table locks of the last try that had any */
    int conflicts;
    bool has_rival;      /* A try has failed for another reason than a planned change of a shard. */
    int guarded_tries;   /* including the next one; 0 while the tries do not guard */
    uint64_t since_ns;   /* when the last try failed */
    uint64_t longest_ms; /* of the tries up to the first guarded one, apart from the very first */
};

void progress_conflict(struct attempt *a)
{
    const struct txn_conflict *cause = &a->s->conflict;
    bool is_of_read = cause->key.len > 0 && cause->was_read && cause->table_id != 0;
    if (!a->is_alone || (a->is_schema_change && !is_of_read)) {
        return;
    }
    uint64_t now = loop_clock_ns(a->s->router->loop);
    if (a->progress == NULL) {
        a->progress = MEM_NEW(struct progress);
        a->progress->since_ns = now;
    }
    struct progress *p = a->progress;
    uint64_t took_ms = (now - p->since_ns) / 1000000;
    p->since_ns = now;
    p->conflicts++;
    p->has_rival |= cause->key.len > 0 || p->guarded_tries > 0;
    if (is_of_read) {
        txn_guards_add_table(&p->guards, cause->table_id);
    }
    if (p->guarded_tries == 0 && took_ms > p->longest_ms) {
        p->longest_ms = took_ms;
    }
    if (p->conflicts < CONFLICTS_UNGUARDED && p->longest_ms < SLOW_TRY_MS) {
        return;
    }
    int doublings = p->guarded_tries < DOUBLINGS_MAX ? p->guarded_tries : DOUBLINGS_MAX;
    p->guarded_tries++;
    p->guards.guard_ms = (GUARD_MS + 4 * p->longest_ms) << doublings;
    p->guards.drain_ms = (uint64_t)DRAIN_MS << doublings;
    p->guards.drain_ms += p->longest_ms < 1000 ? p->longest_ms : 1000; /* A rerun costs more. */
    a->is_implicit = false;
}

bool progress_guards(const struct attempt *a)
{
    return a->progress != NULL && a->progress->guarded_tries > 0;
}

struct status *progress_txn_begins(struct session *s)
{
    const struct attempt *a = s->attempt != NULL ? again_outermost(s) : NULL;
    if (a == NULL || !progress_guards(a)) {
        return NULL;
    }
    if (!a->progress->has_rival) {
        txn_cannot_rerun(s->txn);
        return NULL;
    }
    if (a->progress->locks.len > 0 && txn_isolation(s->txn) == TXN_SERIALIZABLE) {
        TRY(schema_repeat_locks(fiber_current(), session_schema(s), &a->progress->locks));
    }
    return txn_guard(fiber_current(), s->txn, &a->progress->guards);
}

void progress_txn_ends(struct session *s)
{
    const struct attempt *a = s->attempt != NULL ? again_outermost(s) : NULL;
    if (a != NULL && a->progress != NULL && !a->is_schema_change && s->txn != NULL) {
        txn_guards_add(&a->progress->guards, s->txn);
        schema_save_locks(s->schema, &a->progress->locks);
    }
}

void progress_free(struct attempt *a)
{
    if (a->progress != NULL) {
        mem_free(a->progress->guards.tables);
        buf_deinit(&a->progress->locks);
        mem_free(a->progress);
        a->progress = NULL;
    }
}
