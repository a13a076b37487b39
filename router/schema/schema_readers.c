/*
 * Readers go on while a schema change works through the rows of its tables.
 *
 * The old rows stay as they are until the commit, and no writer can get at them. So the committed
 * descriptors are published again under the version of their locks, F, which passes the fences, with
 * a mark that lets in transactions that cannot write (table_users_blockers). At the end of the
 * statement the mark goes, and those readers are waited for like any user. F now names two forms,
 * so such a table is fenced once more and commits as F + 1.
 *
 * A transaction that may write still waits: had it read, it could only deadlock with the change.
 */
#include "schema_txn_impl.h"

#include "api/pb.h"
#include "base/scoped.h"
#include "ranges.h"
#include "router_internal.h"
#include "table_users.h"

static ProtobufCBinaryData as_bytes(struct slice s)
{
    return (ProtobufCBinaryData){s.len, (uint8_t *)(uintptr_t)s.data};
}

static struct status *put_marks(struct fiber *f, struct schema_txn *s, uint64_t job,
                                uint64_t *out_revision)
{
    Sherd__V1__MetaTxnRequest q = SHERD__V1__META_TXN_REQUEST__INIT;
    q.compares = ARENA_ARRAY(s->arena, Sherd__V1__MetaCompare *, s->nlocks);
    q.puts = ARENA_ARRAY(s->arena, Sherd__V1__MetaPut *, s->nlocks);
    struct catalog *now = catalog_current(router_catalog(s->router));
    bool is_done = false;
    for (int i = 0; i < s->nlocks; i++) {
        const struct schema_lock *l = &s->locks[i];
        const Sherd__V1__TableDesc *t = catalog_table_by_id(now, l->table_id);
        Sherd__V1__MetaCompare *c = ARENA_NEW(s->arena, Sherd__V1__MetaCompare);
        SCOPED_BUF(key);
        meta_key(&key, "table/", l->table_id, 4);
        sherd__v1__meta_compare__init(c);
        c->key = as_bytes(arena_copy(s->arena, buf_slice(&key)));
        c->mod_revision = l->revision;
        q.compares[q.n_compares++] = c;
        if (l->had_readers && t != NULL) {
            Sherd__V1__TableDesc next = *t;
            next.version = l->version;
            next.readable_job = job;
            Sherd__V1__MetaPut *put = ARENA_NEW(s->arena, Sherd__V1__MetaPut);
            sherd__v1__meta_put__init(put);
            put->key = c->key;
            put->value = as_bytes(pb_pack_in(&next, s->arena));
            q.puts[q.n_puts++] = put;
        }
    }
    catalog_unref(now);
    fiber_mask(f);
    struct status *st = meta_txn(f, s->router->meta, &q, &is_done, out_revision);
    if (st == NULL && is_done) {
        for (int i = 0; i < s->nlocks; i++) {
            s->locks[i].revision = s->locks[i].had_readers ? *out_revision : s->locks[i].revision;
        }
        st = meta_wait_revision(f, s->router->meta, *out_revision);
    }
    fiber_unmask(f);
    return st != NULL || is_done
               ? st
               : status_new(CONFLICT, "the schema change was aborted by another router");
}

struct status *schema_admit_readers(struct fiber *f, struct schema_txn *s)
{
    uint64_t revision;
    bool is_news = false;
    for (int i = 0; i < s->nlocks; i++) {
        struct schema_lock *l = &s->locks[i];
        if (l->state == LOCK_HELD && l->mode == TABLE_ACCESS_EXCLUSIVE) {
            is_news |= !l->had_readers || !s->has_readers;
            l->had_readers = true;
        }
    }
    s->has_readers |= is_news;
    return is_news ? put_marks(f, s, s->held.job_id, &revision) : NULL;
}

struct status *schema_dismiss_readers(struct fiber *f, struct schema_txn *s)
{
    if (!s->has_readers) {
        return NULL;
    }
    uint32_t *tables = ARENA_ARRAY(s->arena, uint32_t, s->nlocks);
    struct table_users users = {.but = s->txn, .tables = tables, .timeout_ms = s->lock_timeout_ms};
    for (int i = 0; i < s->nlocks; i++) {
        if (s->locks[i].had_readers) {
            tables[users.ntables++] = s->locks[i].table_id;
        }
    }
    TRY(put_marks(f, s, 0, &users.revision));
    TRY(table_users_wait(f, s->router, &users, NULL));
    s->has_readers = false;
    return NULL;
}

struct status *schema_fence_readers(struct fiber *f, struct schema_txn *s)
{
    TRY(schema_dismiss_readers(f, s)); /* of a statement that failed */
    struct range_caller by = {f, s->router, s->arena, false};
    Sherd__V1__TxnId own = SHERD__V1__TXN_ID__INIT;
    own.incarnation = s->router->incarnation;
    own.counter = s->txn_counter;
    for (int i = 0; i < s->nlocks; i++) {
        const struct schema_lock *l = &s->locks[i];
        if (l->had_readers) {
            TRY(ranges_fence_table(&by, catalog_table_by_id(s->base, l->table_id), l->version + 1,
                                   &own));
        }
    }
    return NULL;
}
