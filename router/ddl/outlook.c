/* See outlook.h. The lack of room is only a warning, because nobody knows yet how well the keys compress. */
#include "outlook.h"

#include "hooks.h"
#include "router_internal.h"
#include "schema/schema_txn_impl.h"
#include "stats/live_size.h"

#include <math.h>
#include <stdlib.h>

enum {
    MANY_ROWS = 1 << 15,
    MANY_BYTES = 8 << 20,
    MB = 1 << 20,
};

void outlook_begin(struct ddl *d, struct progress *p, const Sherd__V1__TableDesc *t,
                   const Sherd__V1__IndexDesc *index)
{
    bool is_beside = index != NULL && index->state != SHERD__V1__INDEX_STATE__INDEX_PUBLIC;
    progress_begin(p, d->router, d->f, STEP_KIND(BUILD), t->id);
    p->step.index_oid = index != NULL ? index->oid : 0;
    p->step.job_id = is_beside || d->schema == NULL ? t->changing_job : d->schema->held.job_id;
}

struct status *outlook_begin_check(struct ddl *d, struct progress *p, const Sherd__V1__TableDesc *t)
{
    outlook_begin(d, p, t, NULL);
    p->step.kind = STEP_KIND(VALIDATE);
    if (txn_has_written(d->x->txn, t->id) ||
        !version_has(meta_version(d->router->meta), FEATURE_STATISTICS)) {
        return NULL; /* The transaction's own rows would not be counted. */
    }
    return live_size_of_rows(d->f, d->router, t, &p->step.rows_total, &p->step.table_bytes);
}

struct status *outlook_count(struct ddl *d, struct progress *p, const Sherd__V1__TableDesc *t,
                             int rows)
{
    Sherd__V1__StepView *step = &p->step;
    step->rows += (uint64_t)rows;
    if (d->x == NULL || p->has_estimate || (step->rows < MANY_ROWS && step->bytes < MANY_BYTES)) {
        return NULL;
    }
    p->has_estimate = true;
    TRY(live_size_of_rows(d->f, d->router, t, &step->rows_total, &step->table_bytes));
    if (step->rows_total <= step->rows) { /* The transaction's own rows are not counted. */
        step->rows_total = 0;
        return NULL;
    }
    double left = (double)(step->rows_total - step->rows) / (double)step->rows;
    return outlook_check_room(d, t, (uint64_t)((double)step->bytes * left));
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

struct status *outlook_check_room(struct ddl *d, const Sherd__V1__TableDesc *t, uint64_t bytes)
{
    const char *what = arena_printf(d->a, "the change of table \"%s\"", t->name);
    return outlook_warn(d, d->x->env.session, t, what, "Cancel the statement", bytes);
}

struct status *outlook_warn(struct ddl *d, struct session *s, const Sherd__V1__TableDesc *t,
                            const char *what, const char *remedy, uint64_t bytes)
{
    if (bytes < MANY_BYTES) {
        return NULL;
    }
    SCOPED_ARENA(a);
    Sherd__V1__MetaStatusReply *status = NULL;
    TRY(meta_status(d->f, d->router->meta, a, &status));
    double *rooms = ARENA_ARRAY(a, double, status->n_nodes + 1);
    size_t nodes = 0;
    for (size_t i = 0; i < status->n_nodes; i++) {
        const Sherd__V1__NodeStatus *n = status->nodes[i];
        if (n->alive && n->node->role_shard && (n->room != 0 || n->low_on_space)) {
            rooms[nodes++] = (double)n->room;
        }
    }
    double room = room_for_replicas(rooms, nodes, replicas_of(d, t));
    if ((double)bytes <= room) {
        return NULL;
    }
    struct status *st = status_sql(INVALID, "01000", "%s may not fit on the disks", what);
    st = status_detail(st,
                       "It needs about %.0f MB before compression, and there is room for %.0f MB.",
                       (double)bytes / MB, room / MB);
    st = status_hint(st,
                     "%s, and free space or add nodes. If a disk gets low, the "
                     "statement fails, and other writes are refused until it has been undone.",
                     remedy);
    return d->router->ddl_hooks->session.warn_now(d->f, s, st);
}
