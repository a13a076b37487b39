/* See vacuum.h. */
#include "vacuum.h"

#include "catalog/names.h"
#include "router_internal.h"
#include "schema/ranges.h"

#include <inttypes.h>

enum { KB = 1024, NOTICED_BYTES = 8 << 20 };

static void report(struct ddl *d, const struct vacuum *v, const Sherd__V1__TableDesc *t,
                   const Sherd__V1__VacuumReply *sum)
{
    if (v->is_verbose) {
        env_notice(&d->x->env,
                   status_sql(INVALID, "00000",
                              "vacuumed \"%s.%s\": %" PRIu64
                              " old versions of rows and index entries removed, %" PRIu64
                              " kB freed",
                              schema_name(d->catalog, t->schema_id), t->name, sum->removed_versions,
                              sum->freed_bytes / KB),
                   "INFO");
    }
    if (sum->kept_bytes >= (v->is_verbose ? 1 : NOTICED_BYTES)) {
        env_notice(
            &d->x->env,
            status_detail(status_sql(INVALID, "00000",
                                     "%" PRIu64
                                     " kB of old row versions of \"%s\" cannot be removed yet",
                                     (sum->kept_bytes + KB - 1) / KB, t->name),
                          "They are kept for %s.", v->limit->holder),
            "NOTICE");
    }
}

static struct status *vacuum_shards(struct ddl *d, struct vacuum *v, const Sherd__V1__TableDesc *t)
{
    if (v->limit == NULL) {
        Sherd__V1__MetaGcLimitRequest q = SHERD__V1__META_GC_LIMIT_REQUEST__INIT;
        void *reply = NULL;
        TRY(meta_call(d->f, d->router->meta, RPC_META_GC_LIMIT, &q, d->a, &reply));
        v->limit = reply;
    }
    Sherd__V1__VacuumReply sum = SHERD__V1__VACUUM_REPLY__INIT;
    int count = 0;
    const struct key_span *ranges = table_ranges(d->a, t, &count);
    TRY(ranges_vacuum(&(struct range_caller){d->f, d->router, d->a, false}, ranges, count,
                      v->limit->watermark, v->is_full, &sum));
    report(d, v, t, &sum);
    return NULL;
}

struct status *vacuum_table(struct ddl *d, struct vacuum *v, const Sherd__V1__TableDesc *t)
{
    if (v->has_failed || !version_has(meta_version(d->router->meta), FEATURE_WHOLE_FILES)) {
        return NULL;
    }
    struct status *st = vacuum_shards(d, v, t);
    if (st == NULL || fiber_is_cancelled(d->f) || status_is(st, STATUS_TIMEOUT)) {
        return st;
    }
    v->has_failed = true;
    env_notice(
        &d->x->env,
        status_sql(INVALID, "01000", "vacuuming stopped at \"%s\": %s", t->name, st->message),
        "WARNING");
    status_free(st);
    return NULL;
}
