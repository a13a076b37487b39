/* What is not one database's: databases, settings, sessions; nodes and shards (sherd_*). */
#include "system_internal.h"

#include "jobs/registry.h"
#include "metadata/rule_set.h"
#include "session/identity.h"
#include "session/peers.h"
#include "ddl/access/access.h"
#include "analyze/analyze.h"

#include "api/pb.h"
#include "api/timestamps.h"
#include "base/check.h"
#include "catalog/builtin_ids.h"
#include "catalog/placement/key_access.h"
#include "metadata/cluster_time.h"
#include "metadata/rescue.h"
#include "sql/datetime.h"

#include <stdlib.h>

#define ENCODING_UTF8 6
#define SHARDS_MAX 16384

FILL(pg_database)
{
    FILL_UNUSED(f);
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "pg_database");
    struct database_list l = databases_of(m.c, m.a);
    Sherd__V1__DatabaseDesc template0 = SHERD__V1__DATABASE_DESC__INIT;
    template0.id = DATABASE_TEMPLATE0;
    template0.name = arena_strdup(m.a, "template0");
    template0.is_template = template0.no_connections = true;
    bool is_taken = catalog_database(m.c, slice_str(template0.name)) != NULL;
    for (int i = 0; i < l.n + !is_taken; i++) {
        const Sherd__V1__DatabaseDesc *db = i < l.n ? l.v[i] : &template0;
        put_oid(&m, db->id);
        put_text(&m, db->name);
        put_oid(&m, OWNER_OF(m.c, db));
        put_int(&m, ENCODING_UTF8);
        struct plan_env there = {.catalog = x->env.catalog, .database_id = db->id};
        struct collation order = collation_get(&there, m.a, COLLATION_DEFAULT);
        put_char(&m, order.icu_locale != NULL ? 'i' : 'c');
        put_bool(&m, db->is_template || strcmp(db->name, "template1") == 0);
        put_bool(&m, !db->no_connections);
        put_int(&m, (int64_t)db->connection_limit - 1);
        put_int(&m, 0); /* datfrozenxid */
        put_int(&m, 0); /* datminmxid */
        put_oid(&m, TABLESPACE_DEFAULT);
        put_text(&m, order.lc_collate);
        put_text(&m, order.lc_ctype);
        put_text(&m, order.icu_locale);
        put_nulls(&m, 1);
        put_acl(&m, ACL_DATABASE, db->id, 0);
        row_end(&m);
    }
    return NULL;
}

FILL(pg_tablespace)
{
    FILL_UNUSED(f);
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "pg_tablespace");
    for (int i = 0; i < 2; i++) {
        put_oid(&m, i == 0 ? TABLESPACE_DEFAULT : TABLESPACE_GLOBAL);
        put_text(&m, i == 0 ? "pg_default" : "pg_global");
        put_oid(&m, ROLE_OID_BOOTSTRAP);
        put_acl(&m, ACL_TABLESPACE, i == 0 ? TABLESPACE_DEFAULT : TABLESPACE_GLOBAL, 0);
        put_null(&m);
        row_end(&m);
    }
    return NULL;
}

/* ---- settings, sessions ---- */

/* ---- nodes ---- */

struct node_walk {
    const Sherd__V1__RuleSet *rules; /* or NULL */
    struct row_maker *m;
    struct status *st;
};

static bool see_node(void *ctx, struct slice key, struct slice value, uint64_t revision)
{
    (void)revision;
    struct node_walk *w = ctx;
    struct row_maker *m = w->m;
    Sherd__V1__NodeDesc *n;
    static const size_t prefix = sizeof("node/") - 1;
    if (key.len != prefix + 8) {
        return true;
    }
    w->st = pb_unpack(&sherd__v1__node_desc__descriptor, m->a, value, (void **)&n);
    if (w->st != NULL) {
        return false;
    }
    put_int(m, (int64_t)get_u64(key.data + prefix));
    if (n->address != NULL) {
        put_text(m, n->address->host);
        put_int(m, n->address->grpc_port);
        put_int(m, n->address->sql_port);
    } else {
        put_nulls(m, 3);
    }
    put_text(m, n->locality);
    put_text(m, n->state == SHERD__V1__NODE_STATE__NODE_LIVE       ? "live"
                : n->state == SHERD__V1__NODE_STATE__NODE_DRAINING ? "draining"
                                                                   : "gone");
    put_bool(m, n->role_metadata);
    put_bool(m, n->role_shard);
    put_bool(m, n->role_router);
    put_int(m, (int64_t)n->incarnation);
    put_text(m, n->version);
    put_text(m, w->rules != NULL ? w->rules->zones_version : n->tzdata);
    row_end(m);
    return true;
}

FILL(sherd_nodes)
{
    FILL_UNUSED(f);
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "sherd_nodes");
    struct node_walk w = {.m = &m, .rules = catalog_rule_set(x->env.catalog)};
    meta_scan(router_meta(x->env.router), slice_str("node/"), see_node, &w);
    return w.st;
}

/* ---- shards ---- */

struct shard_copies {
    struct shard_info *v;
    int n;
    struct arena *a;
};

static bool see_shard(void *ctx, const struct shard_info *s)
{
    struct shard_copies *l = ctx;
    struct shard_info *copy = &l->v[l->n++];
    *copy = *s;
    copy->start = arena_copy(l->a, s->start);
    copy->end = arena_copy(l->a, s->end);
    return l->n < SHARDS_MAX;
}

static bool count_shard(void *ctx, const struct shard_info *s)
{
    (void)s;
    ++*(int *)ctx;
    return true;
}

static struct shard_copies shards(struct exec *x)
{
    int n = 0;
    struct meta_client *meta = router_meta(x->env.router);
    shard_map_scan(meta, slice_make(NULL, 0), slice_make(NULL, 0), count_shard, &n);
    struct shard_copies l = {.v = ARENA_ARRAY(x->arena, struct shard_info, n + 1), .a = x->arena};
    shard_map_scan(meta, slice_make(NULL, 0), slice_make(NULL, 0), see_shard, &l);
    return l;
}

static void put_node(struct row_maker *m, uint64_t id)
{
    if (id == 0) {
        put_null(m);
    } else {
        put_int(m, (int64_t)id);
    }
}

/* Where rows and index entries of a table are. */
struct table_place {
    const Sherd__V1__TableDesc *table;
    struct key_span *ranges;
    int n;
};

static struct table_place place_of(struct arena *a, const Sherd__V1__TableDesc *t)
{
    struct table_place p = {.table = t};
    p.ranges = table_used_ranges(a, t, &p.n);
    return p;
}

static bool is_placed_in(const struct table_place *p, const struct shard_info *s)
{
    for (int i = 0; i < p->n; i++) {
        if (slice_cmp(s->start, p->ranges[i].end) < 0 &&
            (s->end.len == 0 || slice_cmp(s->end, p->ranges[i].start) > 0)) {
            return true;
        }
    }
    return false;
}

FILL(sherd_shards)
{
    FILL_UNUSED(f);
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "sherd_shards");
    uint32_t role = identity_actor(x->env.session, m.c).role;
    struct shard_copies l = shards(x);
    struct table_list t = tables_of(m.c, 0, m.a);
    const char **names = ARENA_ARRAY(m.a, const char *, t.n + 1);
    struct table_place *places = ARENA_ARRAY(m.a, struct table_place, t.n + 1);
    int nplaces = 0;
    for (int k = 0; k < t.n; k++) {
        if (!table_is_view(t.v[k])) {
            places[nplaces++] = place_of(m.a, t.v[k]);
        }
    }
    for (int i = 0; i < l.n; i++) {
        const struct shard_info *s = &l.v[i];
        int64_t voters[9], learners[9];
        int nvoters = 0, nlearners = 0, nnames = 0;
        for (size_t k = 0; k < s->replica_count; k++) {
            int64_t node = (int64_t)s->replicas[k].node_id;
            if (s->replicas[k].is_voter) {
                voters[nvoters++] = node;
            } else {
                learners[nlearners++] = node;
            }
        }
        for (int k = 0; k < nplaces; k++) {
            const Sherd__V1__TableDesc *table = places[k].table;
            if (is_placed_in(&places[k], s)) {
                names[nnames++] =
                    arena_printf(m.a, "%s.%s", schema_name(m.c, table->schema_id), table->name);
            }
        }
        put_int(&m, (int64_t)s->shard_id);
        put_bytes(&m, key_shown_to(m.c, role, s->start));
        if (s->end.len == 0) {
            put_null(&m);
        } else {
            put_bytes(&m, key_shown_to(m.c, role, s->end));
        }
        put_int(&m, (int64_t)s->epoch);
        put_node(&m, s->leader_hint);
        put_ints(&m, voters, nvoters);
        put_ints(&m, learners, nlearners);
        put_texts(&m, names, nnames);
        put_text(&m, s->placement == SHERD__V1__PLACEMENT__PLACEMENT_REFERENCE ? "reference"
                                                                               : "default");
        row_end(&m);
    }
    return NULL;
}

FILL(sherd_table_shards)
{
    FILL_UNUSED(f);
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "sherd_table_shards");
    struct table_list t = tables_of(m.c, m.db, m.a);
    struct shard_copies l = shards(x);
    for (int i = 0; i < t.n; i++) {
        if (table_is_view(t.v[i])) {
            continue;
        }
        struct table_place p = place_of(m.a, t.v[i]);
        for (int k = 0; k < l.n; k++) {
            if (!is_placed_in(&p, &l.v[k])) {
                continue;
            }
            put_text(&m, schema_name(m.c, t.v[i]->schema_id));
            put_text(&m, t.v[i]->name);
            put_oid(&m, t.v[i]->id);
            put_int(&m, (int64_t)l.v[k].shard_id);
            put_node(&m, l.v[k].leader_hint);
            row_end(&m);
        }
    }
    return NULL;
}

static void put_moment(struct row_maker *m, int64_t wall_ms)
{
    put_datum(m, datum_int(wall_ms * 1000 - EPOCH_2000_US));
}

static bool put_rescued(void *ctx, struct slice key, struct slice value, uint64_t mod_revision)
{
    (void)key;
    (void)mod_revision;
    struct row_maker *m = ctx;
    Sherd__V1__RescuedShard *s;
    if (status_consume(
            pb_unpack(&sherd__v1__rescued_shard__descriptor, m->a, value, (void **)&s))) {
        return true;
    }
    put_int(m, (int64_t)s->shard_id);
    put_node(m, s->node_id);
    if (s->last_commit == 0) {
        put_nulls(m, 2);
    } else {
        put_moment(m, meta_time_ms(m->x->env.router->meta, s->last_commit));
        put_int(m, (int64_t)s->last_commit);
    }
    put_moment(m, (int64_t)s->rescued_at_ms);
    put_texts(m, (const char *const *)s->tables, (int)s->n_tables);
    row_end(m);
    return true;
}

FILL(sherd_rescued_shards)
{
    FILL_UNUSED(f);
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "sherd_rescued_shards");
    meta_scan(router_meta(x->env.router), slice_str(META_PREFIX_RESCUED), put_rescued, &m);
    return NULL;
}

/* NULL for what is missing. */
static void put_text_or_null(struct row_maker *m, const char *text)
{
    if (text == NULL || text[0] == '\0') {
        put_null(m);
    } else {
        put_text(m, text);
    }
}

static void put_int_if(struct row_maker *m, bool is_known, uint64_t value)
{
    put_datum(m, is_known ? datum_int((int64_t)value) : DATUM_NULL);
}

/* Backups, restores and moves name their table without its schema, and have NULL for none. */
static void put_job_tables(struct row_maker *m, const struct job_info *job)
{
    const char **names = ARENA_ARRAY(m->a, const char *, job->locked_count + 1);
    int n = 0;
    for (size_t i = 0; i <= job->locked_count; i++) {
        const Sherd__V1__TableDesc *t =
            catalog_table_by_id(m->c, i == 0 ? job->table_id : job->locked_tables[i - 1]);
        if (t != NULL) {
            names[n++] = job->kind_id == JOB_COPY
                             ? t->name
                             : arena_printf(m->a, "%s.%s", schema_name(m->c, t->schema_id), t->name);
        }
    }
    if (n == 0 && job->kind_id == JOB_COPY) {
        put_null(m);
    } else {
        put_texts(m, names, n);
    }
}

FILL(sherd_jobs)
{
    struct row_maker m;
    struct job_list jobs;
    rows_begin(&m, x, rows, "pg_catalog", "sherd_jobs");
    bool sees_all = identity_is(x->env.session, ROLE_READ_ALL_STATS, MEMBER_INHERITS);
    TRY(peers_list_jobs(f, x->env.router, m.a, sees_all, &jobs));
    for (int i = 0; i < jobs.n; i++) {
        const struct job_info *job = &jobs.v[i];
        put_int(&m, (int64_t)job->id);
        put_text_or_null(&m, job->kind);
        put_text_or_null(&m, job->state);
        put_text_or_null(&m, job->statement);
        put_int_if(&m, job->node_id != 0, job->node_id);
        put_job_tables(&m, job);
        put_int_if(&m, job->shard_id != 0, job->shard_id);
        put_text_or_null(&m, job->error);
        put_wall_ms(&m, job->started_ms);
        put_int_if(&m, job->has_percent, job->percent);
        put_int_if(&m, job->has_percent && (job->bytes > 0 || !job->may_have_step), job->bytes);
        put_int_if(&m, job->has_rows, job->rows);
        put_wall_ms(&m, job->due_ms);
        put_duration_ms(&m, job->left_ms);
        row_end(&m);
    }
    return NULL;
}
