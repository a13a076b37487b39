/* See outlook.h. The lack of room is only a warning, because nobody knows yet how well the keys compress. */
#include "outlook.h"

#include "base/log.h"
#include "catalog/partition.h"
#include "hooks.h"
#include "partition/partition_progress.h"
#include "router_internal.h"
#include "schema/schema_txn_impl.h"
#include "stats/live_size.h"

#include <math.h>
#include <stdlib.h>

enum { MB = 1 << 20 };

void outlook_begin(struct ddl *d, struct progress *p, const Sherd__V1__TableDesc *t,
                   const Sherd__V1__IndexDesc *index)
{
    bool is_beside = index != NULL && index->state != SHERD__V1__INDEX_STATE__INDEX_PUBLIC;
    progress_begin(p, d->router, d->f, STEP_KIND(BUILD), t->id);
    if (d->room.parent_id == 0) {
        d->room = (struct room_estimate){0};
    }
    p->step.index_oid = index != NULL ? index->oid : 0;
    p->step.job_id = is_beside || d->schema == NULL ? t->changing_job : d->schema->held.job_id;
}

struct status *outlook_begin_check(struct ddl *d, struct progress *p, const Sherd__V1__TableDesc *t)
{
    outlook_begin(d, p, t, NULL);
    p->step.kind = STEP_KIND(VALIDATE);
    if (txn_has_written(d->x->txn, t->id)) {
        return NULL; /* The transaction's own rows would not be counted. */
    }
    TRY(live_size_for_step(d->f, d->router, t, p));
    return partition_progress_estimate(d, p, t);
}

void outlook_expect_family(struct ddl *d, const Sherd__V1__TableDesc *t)
{
    d->room = (struct room_estimate){.parent_id = table_is_partitioned(t) ? t->id : 0};
}

struct status *outlook_count(struct ddl *d, struct progress *p, const Sherd__V1__TableDesc *t,
                             int rows)
{
    p->step.rows += (uint64_t)rows;
    TRY(partition_progress_estimate(d, p, t));
    if (d->x == NULL || p->has_estimate || !progress_is_long(p->step.rows, p->step.bytes)) {
        return NULL;
    }
    return live_size_for_step(d->f, d->router, t, p);
}

static struct status *count_partitions(struct ddl *d, const Sherd__V1__TableDesc *parent,
                                       const Sherd__V1__TableDesc *at_work)
{
    int n;
    const Sherd__V1__TableDesc **all = partition_family(d->catalog, d->a, parent, &n);
    for (int i = 0; i < n; i++) {
        /* The catalog may already have new keys for the table at work. */
        const Sherd__V1__TableDesc *t = all[i]->id == at_work->id ? at_work : all[i];
        uint64_t rows = 0, bytes;
        if (!table_is_partitioned(t)) {
            TRY(progress_go_on(d->f, live_size_of_rows(d->f, d->router, t, &rows, &bytes)));
        }
        d->room.rows_total += rows;
    }
    return NULL;
}

/* The first rows may be unlike the rest, as when a column was added later. So the estimate is made anew
 * from the latest rows whenever the bytes have grown by a quarter. */
struct status *outlook_count_built(struct ddl *d, struct progress *p, const Sherd__V1__TableDesc *t,
                                   int rows, uint64_t bytes)
{
    struct room_estimate *e = &d->room;
    TRY(outlook_count(d, p, t, rows));
    e->rows += (uint64_t)rows;
    e->bytes += bytes;
    uint64_t new_rows = e->rows - e->judged_rows, new_bytes = e->bytes - e->judged_bytes;
    if (d->x == NULL || e->has_warned || !progress_is_long(new_rows, new_bytes) ||
        new_bytes < e->judged_bytes / 4) {
        return NULL;
    }
    const Sherd__V1__TableDesc *parent = catalog_table_by_id(d->catalog, e->parent_id);
    if (parent == NULL) {
        e->rows_total = p->step.rows_total;
    } else if (e->judged_rows == 0) {
        TRY(count_partitions(d, parent, t));
    }
    e->judged_rows = e->rows;
    e->judged_bytes = e->bytes;
    double rows_left = e->rows_total > e->rows ? (double)(e->rows_total - e->rows) : 0;
    return outlook_check_room(d, parent != NULL ? parent : t,
                              (uint64_t)(rows_left * (double)new_bytes / (double)new_rows));
}

static size_t replicas_of(struct ddl *d, const Sherd__V1__TableDesc *t)
{
    SCOPED_ARENA(a);
    int n = 0;
    const struct key_span *spans = index_spans(a, t, t->indexes[0], &n);
    const struct shard_info *shard = shard_map_find(d->router->meta, spans[0].start);
    return shard != NULL ? shard->replica_count : 1;
}

static int compare_rooms(const void *x, const void *y)
{
    double a = *(const double *)x, b = *(const double *)y;
    return (a > b) - (a < b);
}

/* A node holds one replica of a row at most. So if the k largest hold one each, the others share the rest. */
static double room_for_replicas(double *rooms, size_t nodes, size_t replicas)
{
    double sum = 0, room = INFINITY;
    qsort(rooms, nodes, sizeof(*rooms), compare_rooms);
    replicas = replicas < nodes ? replicas : nodes;
    for (size_t i = 0; i < nodes; i++) {
        size_t larger = nodes - 1 - i;
        sum += rooms[i];
        room = larger < replicas ? fmin(room, sum / (double)(replicas - larger)) : room;
    }
    return room;
}

struct status *outlook_room(struct ddl *d, const Sherd__V1__TableDesc *t, double *out_bytes)
{
    SCOPED_ARENA(a);
    Sherd__V1__MetaStatusReply *status = NULL;
    TRY(meta_node_status(d->f, d->router->meta, a, &status));
    double *rooms = ARENA_ARRAY(a, double, status->n_nodes + 1);
    size_t nodes = 0;
    for (size_t i = 0; i < status->n_nodes; i++) {
        const Sherd__V1__NodeStatus *n = status->nodes[i];
        if (n->alive && n->node->role_shard && (n->room != 0 || n->low_on_space)) {
            rooms[nodes++] = (double)n->room;
        }
    }
    *out_bytes = room_for_replicas(rooms, nodes, replicas_of(d, t));
    return NULL;
}

struct status *outlook_check_room(struct ddl *d, const Sherd__V1__TableDesc *t, uint64_t bytes)
{
    const char *what = arena_printf(d->a, "the change of table \"%s\"", t->name);
    return outlook_warn(
        d, d->x->env.session, t, what,
        "Cancel the statement, and free space or add nodes. If a disk gets low, "
        "the statement fails, and other writes are refused until it has been undone.",
        bytes);
}

struct status *outlook_warn(struct ddl *d, struct session *s, const Sherd__V1__TableDesc *t,
                            const char *what, const char *hint, uint64_t bytes)
{
    if (!progress_is_long(0, bytes)) {
        return NULL;
    }
    double room = 0;
    struct status *st = outlook_room(d, t, &room);
    if (st != NULL) {
        return progress_go_on(d->f, st);
    }
    if ((double)bytes <= room) {
        return NULL;
    }
    st = status_sql(INVALID, "01000", "%s may not fit on the disks", what);
    st = status_detail(st,
                       "It needs about %.0f MB before compression, and there is room for %.0f MB.",
                       (double)bytes / MB, room / MB);
    st = status_hint(st, "%s", hint);
    d->room.has_warned = true;
    /* Some clients hide warnings, as pg_restore does. */
    LOGW("ddl", "%s. %s", st->message, st->detail);
    return d->router->ddl_hooks->session.warn_now(d->f, s, st);
}
