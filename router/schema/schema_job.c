/* See schema_job.h. */
#include "schema_job.h"

#include "object_ids.h"
#include "router_internal.h"

#include "api/pb.h"
#include "base/scoped.h"

struct slice schema_key4(struct schema_txn *s, const char *prefix, uint32_t id)
{
    SCOPED_BUF(key);
    meta_key(&key, prefix, id, 4);
    return arena_copy(s->arena, buf_slice(&key));
}

struct slice schema_key8(struct schema_txn *s, const char *prefix, uint64_t id)
{
    SCOPED_BUF(key);
    meta_key(&key, prefix, id, 8);
    return arena_copy(s->arena, buf_slice(&key));
}

uint32_t schema_id_in(struct slice key, const char *prefix)
{
    size_t n = strlen(prefix);
    return key.len == n + 4 && memcmp(key.data, prefix, n) == 0 ? get_u32(key.data + n) : 0;
}

void job_change_init(struct job_change *c, struct arena *a)
{
    *c = (struct job_change){.a = a};
    sherd__v1__meta_txn_request__init(&c->txn);
}

static void *grown(struct arena *a, void *items, size_t n, size_t *cap, size_t size)
{
    if (n < *cap) {
        return items;
    }
    size_t wider = *cap == 0 ? 16 : *cap * 2;
    void *out = arena_grow(a, items, *cap * size, wider * size);
    *cap = wider;
    return out;
}

void job_change_compare(struct job_change *c, struct slice key, uint64_t revision)
{
    Sherd__V1__MetaTxnRequest *t = &c->txn;
    t->compares = grown(c->a, t->compares, t->n_compares, &c->cap_compares, sizeof(void *));
    Sherd__V1__MetaCompare *x = t->compares[t->n_compares++] =
        ARENA_NEW(c->a, Sherd__V1__MetaCompare);
    sherd__v1__meta_compare__init(x);
    x->key = binary(key);
    x->mod_revision = revision;
}

void job_change_put(struct job_change *c, struct slice key, struct slice value)
{
    Sherd__V1__MetaTxnRequest *t = &c->txn;
    t->puts = grown(c->a, t->puts, t->n_puts, &c->cap_puts, sizeof(void *));
    Sherd__V1__MetaPut *x = t->puts[t->n_puts++] = ARENA_NEW(c->a, Sherd__V1__MetaPut);
    sherd__v1__meta_put__init(x);
    x->key = binary(key);
    x->value = binary(value);
}

void job_change_delete(struct job_change *c, struct slice key)
{
    Sherd__V1__MetaTxnRequest *t = &c->txn;
    t->deletes = grown(c->a, t->deletes, t->n_deletes, &c->cap_deletes, sizeof(*t->deletes));
    t->deletes[t->n_deletes++] = binary(key);
}

struct slice schema_job_bytes(struct schema_txn *s, struct arena *a, Sherd__V1__SchemaChange *x)
{
    Sherd__V1__JobDesc job = SHERD__V1__JOB_DESC__INIT;
    job.id = s->held.job_id;
    job.kind = SHERD__V1__JOB_KIND__JOB_SCHEMA;
    job.schema = x;
    x->node_id = s->router->node_id;
    x->incarnation = x->txn_incarnation = s->router->incarnation;
    x->txn_counter = s->txn_counter;
    x->what = (char *)(uintptr_t)s->what;
    x->is_lenient = s->is_lenient;
    x->n_locks = (size_t)s->nlocks;
    x->locks = ARENA_ARRAY(a, Sherd__V1__SchemaLock *, s->nlocks + 1);
    for (int i = 0; i < s->nlocks; i++) {
        Sherd__V1__SchemaLock *l = x->locks[i] = ARENA_NEW(a, Sherd__V1__SchemaLock);
        sherd__v1__schema_lock__init(l);
        l->table_id = s->locks[i].table_id;
        l->version = s->locks[i].version;
        l->waits = s->locks[i].state == LOCK_WAITS;
        l->mode = s->has_modes ? s->locks[i].mode : 0;
    }
    x->is_announced = s->is_announced;
    x->n_table_locks = (size_t)s->nrequests;
    x->table_locks = ARENA_ARRAY(a, Sherd__V1__TableLock *, s->nrequests + 1);
    for (int i = 0; i < s->nrequests; i++) {
        Sherd__V1__TableLock *l = x->table_locks[i] = ARENA_NEW(a, Sherd__V1__TableLock);
        sherd__v1__table_lock__init(l);
        l->table_id = s->requests[i].table_id;
        l->mode = s->requests[i].mode;
        l->since = s->requests[i].since;
    }
    x->n_schemas = (size_t)s->nschemas;
    x->schemas = s->schemas;
    x->n_sequences = (size_t)s->nsequences;
    x->sequences = s->sequences;
    x->n_wipe_aborted = (size_t)s->nbuilt;
    x->wipe_aborted = ARENA_ARRAY(a, Sherd__V1__SchemaWipe *, s->nbuilt + s->nlocks + 1);
    for (int i = 0; i < s->nbuilt; i++) {
        x->wipe_aborted[i] = &s->built[i];
    }
    for (int i = 0; i < s->nlocks; i++) {
        if (s->locks[i].ahead.index_to != 0) {
            x->wipe_aborted[x->n_wipe_aborted++] = &s->locks[i].ahead;
        }
    }
    return pb_pack_in(&job, a);
}

struct status *schema_job_make_id(struct fiber *f, struct schema_txn *s)
{
    if (s->held.job_id == 0) {
        uint32_t id;
        TRY(object_ids_take(f, s->router, 1, &id));
        held_job_take(s->router, &s->held, id); /* Nobody else knows the id. */
    }
    return NULL;
}

struct status *schema_job_put(struct fiber *f, struct schema_txn *s, struct job_change *c)
{
    Sherd__V1__SchemaChange x = SHERD__V1__SCHEMA_CHANGE__INIT;
    struct slice key = schema_key8(s, "job/", s->held.job_id);
    x.state = SHERD__V1__SCHEMA_STATE__SCHEMA_PENDING;
    job_change_compare(c, key, s->job_revision);
    job_change_put(c, key, schema_job_bytes(s, c->a, &x));
    bool is_done = false;
    uint64_t revision = 0;
    fiber_mask(f);
    struct status *st = meta_txn(f, s->router->meta, &c->txn, &is_done, &revision);
    if (st == NULL && is_done) {
        s->job_revision = revision;
        for (int i = s->nrequests - 1; i >= 0 && s->requests[i].since == 0; i--) {
            s->requests[i].since = revision;
        }
        st = meta_wait_revision(f, s->router->meta, revision);
    }
    fiber_unmask(f);
    TRY(st);
    return is_done ? NULL : status_new(CONFLICT, "the schema was changed by another session");
}
