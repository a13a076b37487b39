/* See branch.h. */
#include "branch.h"
#include "branch_check.h"
#include "ddl/copy/branch_spans.h"

#include "base/buggify.h"
#include "metadata/cluster_time.h"

struct closing {
    const struct catalog *catalog;
    uint64_t moment;
    struct span_set spans;
    struct status *error;
};

static bool add_named_table(void *ctx, struct slice key, struct slice value, uint64_t revision)
{
    (void)key;
    (void)revision;
    struct closing *x = ctx;
    bool is_table = value.len == 1 + sizeof(uint64_t) && value.data[0] != 'i';
    const Sherd__V1__TableDesc *t =
        is_table ? catalog_table_by_id(x->catalog, (uint32_t)get_u64(value.data + 1)) : NULL;
    if (t != NULL && table_stores_rows(t)) {
        x->error = span_set_add(&x->spans, index_place_of(x->spans.a, t, t->indexes[0]), 0);
    }
    return x->error == NULL;
}

static struct status *close_shard(struct fiber *f, void *ctx, struct shard_spans *spans)
{
    SCOPED_ARENA(a);
    Sherd__V1__ExportRange all = SHERD__V1__EXPORT_RANGE__INIT;
    Sherd__V1__ExportRequest q = SHERD__V1__EXPORT_REQUEST__INIT;
    Sherd__V1__ExportReply *page = NULL;
    all.start = pb_bytes(spans->v[0].start);
    all.end = pb_bytes(spans->v[spans->count - 1].end);
    q.to = ((const struct closing *)ctx)->moment;
    q.close_only = true;
    for (q.range = &all; q.range != NULL; q.range = page->left) {
        TRY(export_page(f, spans->router, &q, a, &page));
    }
    return NULL;
}

/* N2. Afterwards every transaction with rows in these tables at or below the moment is decided, with its
 * schema changes. Other tables do not matter: one that is not in the catalog yet has rows only from the
 * transaction that creates it, and one that has gone has no writers. */
static struct status *close_tables(struct fiber *f, struct router *r, uint32_t database_id,
                                   uint64_t moment)
{
    TRY(meta_refresh_own(f, r->meta));
    SCOPED_CHANGE(d, f, r);
    struct closing x = {.catalog = d.catalog, .moment = moment, .spans.a = d.a};
    meta_scan(r->meta, key_id4(&d, "name/rel/", database_id), add_named_table, &x);
    TRY(x.error);
    return bug_on(BUG_BRANCH_EARLY_CATALOG) || bug_on(BUG_BRANCH_NO_CLOSE)
               ? NULL
               : span_set_visit(f, r, &x.spans, SHARDS_AT_ONCE, close_shard, &x);
}

struct status *branch_survey(struct fiber *f, struct job_run *run, struct arena *a,
                             Sherd__V1__ArchiveManifest **out, char **out_name)
{
    struct router *r = run->router;
    const struct template_request *x = run->active->state;
    Sherd__V1__MetaPastRequest q = SHERD__V1__META_PAST_REQUEST__INIT;
    q.database_id = x->from->id;
    q.from = x->options.as_of;
    if (q.from == 0) {
        q.since_revision = meta_revision(r->meta);
        TRY(meta_timestamp(f, r->meta, &q.from));
    }
    TRY(close_tables(f, r, x->from->id, q.from));
    Sherd__V1__MetaPastReply *past = NULL;
    TRY(meta_call(f, r->meta, RPC_META_PAST, &q, a, (void **)&past));
    struct object database = {0};
    for (size_t i = 0; i < past->n_catalog; i++) {
        TRY(backup_trim_sequence(r, a, past->catalog[i]));
        if (meta_key_has(pb_slice(past->catalog[i]->key), "db/")) {
            TRY(object_read(a, past->catalog[i], &database));
        }
    }
    if (database.message == NULL) {
        return status_sql(NOT_FOUND, "3D000", "template database \"%s\" did not exist at %s",
                          x->from->name, meta_time_text(r->meta, a, q.from));
    }
    Sherd__V1__ArchiveManifest *m = ARENA_NEW(a, Sherd__V1__ArchiveManifest);
    sherd__v1__archive_manifest__init(m);
    m->scope = run->job->scope;
    m->from = m->to = q.from;
    m->catalog = past->catalog;
    m->n_catalog = past->n_catalog;
    *out = m;
    *out_name = database.database->name;
    TRY(scope_apply(f, r->meta, a, NULL, false, m));
    return x->options.is_schema_only ? NULL : branch_check_sources(f, r, m);
}
