/* See database_lock.h. */
#include "database_lock.h"

#include "base/mem.h"
#include "change.h"
#include "schema_txn_impl.h"
#include "txn/txn_uses.h"

static bool is_listed(const uint32_t *ids, size_t count, uint32_t id)
{
    for (size_t i = 0; i < count; i++) {
        if (ids[i] == id) {
            return true;
        }
    }
    return false;
}

void database_lock_take(struct schema_txn *s, uint32_t database_id)
{
    size_t at = (size_t)s->nschemas;
    if (!is_listed(s->schemas, at, database_id)) {
        s->schemas = mem_realloc(s->schemas, sizeof(*s->schemas) * (at + 1));
        s->schema_revisions =
            mem_realloc(s->schema_revisions, sizeof(*s->schema_revisions) * (at + 1));
        s->schemas[at] = database_id;
        s->schema_revisions[at] = 0; /* No schema has this id. */
        s->nschemas++;
    }
}

static uint64_t find_holder(struct router *r, uint32_t database_id)
{
    SCOPED_ARENA(a);
    size_t count = 0;
    const Sherd__V1__JobDesc **jobs = meta_job_list(r->meta, a, &count);
    for (size_t i = 0; i < count; i++) {
        const Sherd__V1__SchemaChange *x = jobs[i]->schema;
        if (x != NULL && x->state == SHERD__V1__SCHEMA_STATE__SCHEMA_PENDING &&
            is_listed(x->schemas, x->n_schemas, database_id)) {
            return jobs[i]->id;
        }
    }
    return 0;
}

struct status *database_lock_await(struct fiber *f, struct schema_txn *s, uint32_t database_id)
{
    if (txn_uses(s->txn).n > 0 || schema_job(s) != 0) {
        return NULL; /* The drop may be waiting for this transaction. */
    }
    uint64_t job = find_holder(s->router, database_id);
    return job != 0 ? schema_wait_for_job(f, s, job) : NULL;
}
