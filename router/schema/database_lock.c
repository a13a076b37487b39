/* See database_lock.h. */
#include "database_lock.h"

#include "base/mem.h"
#include "base/scoped.h"
#include "change.h"
#include "metadata/key_kinds.h"
#include "router/env.h"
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

struct table_list {
    struct catalog *catalog;
    struct buf *tables; /* struct plan_dep */
};

static bool list_permanent_table(void *ctx, struct slice key, const void *descriptor)
{
    const struct table_list *x = ctx;
    if (meta_key_has(key, "table/")) {
        const Sherd__V1__TableDesc *t = descriptor;
        const Sherd__V1__SchemaDesc *schema = catalog_schema_by_id(x->catalog, t->schema_id);
        if (schema == NULL || schema->temp_node == 0) {
            struct plan_dep dep = {t->id, t->version, TABLE_ACCESS_EXCLUSIVE};
            buf_put(x->tables, &dep, sizeof(dep));
        }
    }
    return true;
}

static struct status *lock_permanent_tables(struct fiber *f, struct schema_txn *s,
                                            uint32_t database_id)
{
    SCOPED_BUF(tables);
    struct table_list x = {schema_catalog(s), &tables};
    catalog_each_in_database(x.catalog, database_id, list_permanent_table, &x);
    catalog_unref(x.catalog);
    return schema_lock_tables(f, s, (const void *)tables.data,
                              (int)(tables.len / sizeof(struct plan_dep)), false, "DROP DATABASE");
}

struct status *database_lock_take(struct fiber *f, struct schema_txn *s, uint32_t database_id)
{
    size_t at = (size_t)s->nschemas;
    if (is_listed(s->schemas, at, database_id)) {
        return lock_permanent_tables(f, s, database_id);
    }
    s->schemas = mem_realloc(s->schemas, sizeof(*s->schemas) * (at + 1));
    s->schema_revisions = mem_realloc(s->schema_revisions, sizeof(*s->schema_revisions) * (at + 1));
    s->schemas[at] = database_id;
    s->schema_revisions[at] = 0; /* No schema has this id. */
    s->nschemas++;
    return NULL;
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
