/* pg_stat_statements and the statistics of tables and indexes: the sums over all routers. */
#include "system_call.h"

#include "base/order.h"
#include "base/scoped.h"
#include "session/identity.h"
#include "session/observe/rehearsal.h"
#include "session/observe/watch.h"
#include "session/peers.h"
#include "sql/array.h"
#include "stats/contention.h"
#include "stats/plan_changes.h"
#include "system_stats.h"

#include <math.h>
#include <stdlib.h>

static struct status *ask(struct fiber *f, struct exec *x, Sherd__V1__Observe what,
                          Sherd__V1__ObserveReply *out)
{
    Sherd__V1__ObserveRequest q = SHERD__V1__OBSERVE_REQUEST__INIT;
    q.what = what;
    q.database = x->env.database_id;
    return peers_ask(f, x->env.session, &q, x->arena, out);
}

/* pg_stat_reset(), pg_stat_reset_single_table_counters(oid), pg_stat_statements_reset(role, database, query). */
struct status *call_reset_usage(struct call *c)
{
    struct session *s = c->x->env.session;
    Sherd__V1__ObserveRequest q = SHERD__V1__OBSERVE_REQUEST__INIT;
    Sherd__V1__ObserveReply reply;
    if (c->fn->nargs <= 1) {
        /* No relation has the oid 0, which stands for all in the request. */
        q.table = c->nargs == 0 ? 0 : oid_arg(c, 0) != 0 ? oid_arg(c, 0) : UINT32_MAX;
        q.what = SHERD__V1__OBSERVE__OBSERVE_RELATIONS_RESET;
        q.database = session_database_id(s);
    } else {
        TRY(rehearsal_refuse(s));
        q.what = SHERD__V1__OBSERVE__OBSERVE_STATEMENTS_RESET;
        q.role = c->nargs > 0 ? oid_arg(c, 0) : 0;
        q.database = c->nargs > 1 ? oid_arg(c, 1) : 0;
        q.query_id = c->nargs > 2 ? (uint64_t)c->args[2].i : 0;
    }
    struct status *st =
        identity_is_super(s)
            ? peers_ask(c->f, s, &q, c->a, &reply)
            : status_sql(DENIED, "42501", "permission denied for function %s", c->fn->name);
    trail_call(s, c->fn->name, 0, st);
    *c->out = datum_int(0);
    return st;
}

/* ---- statements ---- */

static int by_statement(const void *a, const void *b)
{
    const Sherd__V1__StatementUsage *x = *(Sherd__V1__StatementUsage *const *)a,
                                    *y = *(Sherd__V1__StatementUsage *const *)b;
    return x->query_id != y->query_id   ? order_u64(x->query_id, y->query_id)
           : x->role != y->role         ? order_u64(x->role, y->role)
           : x->database != y->database ? order_u64(x->database, y->database)
                                        : x->is_nested - y->is_nested;
}

/* What is not measured is 0, as it is in PostgreSQL with its tracking off. */
static void put_zeros(struct row_maker *m, int count)
{
    for (int i = 0; i < count; i++) {
        type_oid type = m->table->cols[m->n].type;
        struct datum zero = type == TYPE_FLOAT8 ? datum_float(0) : datum_int(0);
        if (type == TYPE_NUMERIC &&
            status_consume(type_input(m->a, NULL, type, -1, slice_str("0"), &zero))) {
            zero = DATUM_NULL;
        }
        put_datum(m, zero);
    }
}

static void put_statement(struct row_maker *m, const Sherd__V1__StatementUsage *v, bool is_shown)
{
    double calls = v->calls > 0 ? (double)v->calls : 1, mean = (double)v->total_us / calls;
    put_oid(m, v->role);
    put_oid(m, v->database);
    put_bool(m, !v->is_nested);
    put_datum(m, is_shown ? datum_int((int64_t)v->query_id) : DATUM_NULL);
    put_text(m, is_shown ? v->query : "<insufficient privilege>");
    put_zeros(m, 6); /* planning */
    put_int(m, (int64_t)v->calls);
    put_float(m, (double)v->total_us / 1000);
    put_float(m, (double)v->min_us / 1000);
    put_float(m, (double)v->max_us / 1000);
    put_float(m, mean / 1000);
    put_float(m, sqrt(fmax(v->squares / calls - mean * mean, 0)) / 1000);
    put_int(m, (int64_t)v->rows);
    put_zeros(m, 14); /* blocks */
    put_nulls(m, 3);  /* What a statement adds to the Raft logs is not counted. */
    put_zeros(m, m->table->ncols - m->n);
    row_end(m);
}

/* One entry for each statement that has succeeded, with the sums of all loops. */
static struct status *ask_statements(struct fiber *f, struct exec *x, Sherd__V1__ObserveReply *out)
{
    TRY(ask(f, x, SHERD__V1__OBSERVE__OBSERVE_STATEMENTS, out));
    Sherd__V1__StatementUsage **v = out->statements;
    size_t count = out->n_statements;
    if (count > 0) {
        qsort(v, count, sizeof(void *), by_statement);
    }
    out->n_statements = 0;
    for (size_t i = 0; i < count; i++) {
        Sherd__V1__StatementUsage *sum = v[i];
        while (i + 1 < count && by_statement(&v[i], &v[i + 1]) == 0) {
            i++;
            usage_sum(x->arena, sum, v[i]);
        }
        if (sum->calls > 0) { /* Others have only failed. */
            v[out->n_statements++] = sum;
        }
    }
    return NULL;
}

FILL(pg_stat_statements)
{
    struct row_maker m;
    Sherd__V1__ObserveReply all;
    rows_begin(&m, x, rows, "pg_catalog", "pg_stat_statements");
    TRY(ask_statements(f, x, &all));
    bool sees_all = identity_is(x->env.session, ROLE_READ_ALL_STATS, MEMBER_INHERITS);
    for (size_t i = 0; i < all.n_statements; i++) {
        const Sherd__V1__StatementUsage *v = all.statements[i];
        put_statement(&m, v, sees_all || v->role == identity_current(x->env.session));
    }
    return NULL;
}

static const char *trips_as_json(struct arena *a, const struct time_use *time)
{
    const char *text = "";
    for (int i = 0; i < TIME_NODES && time->nodes[i].node_id != 0; i++) {
        const struct node_trips *t = &time->nodes[i];
        text = arena_printf(a, "%s%s\"%llu\": {\"count\": %llu, \"ms\": %.3f}", text,
                            i > 0 ? ", " : "", (unsigned long long)t->node_id,
                            (unsigned long long)t->count, (double)t->ns / 1e6);
    }
    return arena_printf(a, "{%s}", text);
}

static void put_reads(struct row_maker *m, struct read_places reads)
{
    const char *reasons = "";
    uint64_t total = 0;
    for (int i = 0; i < READ_PLACES; i++) {
        total += reads.counts[i];
        if (i != READ_LOCAL && reads.counts[i] != 0) {
            reasons = arena_printf(m->a, "%s%s\"%s\": %llu", reasons, reasons[0] != '\0' ? ", " : "",
                                   read_place_names[i], (unsigned long long)reads.counts[i]);
        }
    }
    put_int(m, (int64_t)total);
    put_int(m, (int64_t)reads.counts[READ_LOCAL]);
    put_datum(m, datum_bytes(slice_str(arena_printf(m->a, "{%s}", reasons))));
}

FILL(sherd_statement_times)
{
    struct row_maker m;
    Sherd__V1__ObserveReply all;
    rows_begin(&m, x, rows, "pg_catalog", "sherd_statement_times");
    TRY(ask_statements(f, x, &all));
    bool sees_all = identity_is(x->env.session, ROLE_READ_ALL_STATS, MEMBER_INHERITS);
    for (size_t i = 0; i < all.n_statements; i++) {
        const Sherd__V1__StatementUsage *v = all.statements[i];
        if (v->is_nested) {
            continue;
        }
        bool is_shown = sees_all || v->role == identity_current(x->env.session);
        struct time_use time = usage_time(v);
        put_oid(&m, v->role);
        put_oid(&m, v->database);
        put_datum(&m, is_shown ? datum_int((int64_t)v->query_id) : DATUM_NULL);
        put_text(&m, is_shown ? v->query : "<insufficient privilege>");
        put_int(&m, (int64_t)v->calls);
        put_float(&m, (double)v->total_us / 1000);
        for (int k = 1; k <= TIME_PART_COUNT; k++) { /* TIME_OTHER comes last. */
            put_float(&m, (double)time.ns[k % TIME_PART_COUNT] / 1e6);
        }
        put_datum(&m, time.blocker != 0 ? datum_int(time.blocker) : DATUM_NULL);
        put_datum(&m, datum_bytes(slice_str(trips_as_json(m.a, &time))));
        put_reads(&m, usage_reads(v));
        row_end(&m);
    }
    return NULL;
}

/* The indexes of the plans that no other has replaced. */
static struct datum indexes_in_use(struct arena *a, struct statement_plans plans)
{
    SCOPED_BUF(names);
    for (size_t i = 0; i < plans.count; i++) {
        const Sherd__V1__PlanUsage *p = plans.v[i];
        for (size_t k = 0; k + 1 < p->n_indexes && plans_successor(plans, p) == NULL; k += 2) {
            const char *name = arena_printf(a, "%s.%s", p->indexes[k], p->indexes[k + 1]);
            struct datum d = datum_bytes(slice_str(name));
            buf_put(&names, &d, sizeof(d));
        }
    }
    return array_build(a, TYPE_TEXT, (void *)names.data, (int)(names.len / sizeof(struct datum)));
}

/* Fills out[i] with the plans of all->statements[i]. */
static struct status *ask_plans(struct fiber *f, struct exec *x, const Sherd__V1__ObserveReply *all,
                                struct statement_plans *out)
{
    Sherd__V1__ObserveRequest q = SHERD__V1__OBSERVE_REQUEST__INIT;
    Sherd__V1__ObserveReply reply;
    q.what = SHERD__V1__OBSERVE__OBSERVE_PLANS;
    q.database = x->env.database_id;
    q.with_texts = true;
    TRY(peers_ask(f, x->env.session, &q, x->arena, &reply));
    struct cluster_plans plans = plans_sum(x->arena, reply.plans, reply.n_plans);
    for (size_t i = 0; i < plans.count && all->n_statements > 0; i++) {
        const Sherd__V1__PlanUsage *p = plans.v[i].v[0];
        Sherd__V1__StatementUsage *key = &(Sherd__V1__StatementUsage){
            .query_id = p->query_id, .role = p->role, .database = p->database, .is_nested = p->is_nested};
        Sherd__V1__StatementUsage **found =
            bsearch(&key, all->statements, all->n_statements, sizeof(void *), by_statement);
        if (found != NULL) {
            out[found - all->statements] = plans.v[i];
        }
    }
    return NULL;
}

FILL(recent_statements)
{
    Sherd__V1__ObserveReply all;
    TRY(ask_statements(f, x, &all));
    struct statement_plans *plans = ARENA_ARRAY(x->arena, struct statement_plans, all.n_statements + 1);
    TRY(ask_plans(f, x, &all, plans));
    bool sees_all = identity_is(x->env.session, ROLE_READ_ALL_STATS, MEMBER_INHERITS);
    for (size_t i = 0; i < all.n_statements; i++) {
        const Sherd__V1__StatementUsage *v = all.statements[i];
        struct datum row[] = {datum_int(v->role), datum_int((int64_t)v->calls), DATUM_NULL,
                              DATUM_NULL, DATUM_NULL, DATUM_NULL};
        if (v->is_nested || v->database != x->env.database_id) {
            continue;
        }
        if (sees_all || v->role == identity_current(x->env.session)) {
            struct datum *types = ARENA_ARRAY(x->arena, struct datum, v->n_types + 1);
            for (size_t k = 0; k < v->n_types; k++) {
                types[k] = datum_int(v->types[k]);
            }
            row[2] = datum_bytes(slice_str(v->query));
            row[3] = array_build(x->arena, TYPE_REGTYPE, types, (int)v->n_types);
            row[4] = datum_bytes(slice_str(v->search_path));
            row[5] = indexes_in_use(x->arena, plans[i]);
        }
        system_row(rows, row);
    }
    return NULL;
}

FILL(sherd_contention)
{
    struct row_maker m;
    Sherd__V1__ObserveReply all;
    rows_begin(&m, x, rows, "pg_catalog", "sherd_contention");
    TRY(ask(f, x, SHERD__V1__OBSERVE__OBSERVE_STATEMENTS, &all));
    Sherd__V1__StatementUsage *v =
        ARENA_ARRAY(x->arena, Sherd__V1__StatementUsage, all.n_statements + 1);
    for (size_t i = 0; i < all.n_statements; i++) {
        v[i] = *all.statements[i];
    }
    size_t count = contention_sum(v, all.n_statements);
    bool sees_all = identity_is(x->env.session, ROLE_READ_ALL_STATS, MEMBER_INHERITS);
    for (size_t i = 0; i < count; i++) {
        bool is_shown = sees_all || v[i].role == identity_current(x->env.session);
        put_oid(&m, v[i].role);
        put_oid(&m, v[i].database);
        put_datum(&m, is_shown ? datum_int((int64_t)v[i].query_id) : DATUM_NULL);
        put_text(&m, is_shown ? v[i].query : "<insufficient privilege>");
        put_int(&m, (int64_t)v[i].calls);
        put_int(&m, (int64_t)v[i].waits);
        put_float(&m, (double)v[i].wait_us / 1000);
        put_float(&m, (double)v[i].gate_us / 1000);
        put_int(&m, (int64_t)v[i].failures);
        put_text(&m, contention_remedy(&v[i]));
        row_end(&m);
    }
    return NULL;
}

FILL(pg_stat_statements_info)
{
    struct row_maker m;
    Sherd__V1__ObserveReply all;
    rows_begin(&m, x, rows, "pg_catalog", "pg_stat_statements_info");
    TRY(ask(f, x, SHERD__V1__OBSERVE__OBSERVE_STATEMENTS_INFO, &all));
    put_int(&m, (int64_t)all.evicted);
    put_datum(&m, datum_int(all.reset_us));
    row_end(&m);
    return NULL;
}

/* ---- tables and indexes ---- */

static int by_oid(const void *a, const void *b)
{
    return order_u64((*(Sherd__V1__RelationUsage *const *)a)->oid,
                     (*(Sherd__V1__RelationUsage *const *)b)->oid);
}

static struct status *ask_counters(struct fiber *f, struct exec *x, Sherd__V1__Observe what,
                                   uint32_t table, Sherd__V1__ObserveReply *out)
{
    Sherd__V1__ObserveRequest q = SHERD__V1__OBSERVE_REQUEST__INIT;
    q.what = what;
    q.database = x->env.database_id;
    q.table = table;
    TRY(peers_ask(f, x->env.session, &q, x->arena, out));
    if (out->n_relations > 0) {
        qsort(out->relations, out->n_relations, sizeof(void *), by_oid);
    }
    return NULL;
}

/* A function such as pg_stat_get_numscans() asks about one table at a time. */
static struct status *ask_relations(struct fiber *f, struct exec *x, struct table_list l,
                                    Sherd__V1__ObserveReply *out)
{
    sherd__v1__observe_reply__init(out);
    return l.n > 0 ? ask_counters(f, x, SHERD__V1__OBSERVE__OBSERVE_RELATIONS,
                                  l.n == 1 ? l.v[0]->id : 0, out)
                   : NULL;
}

static Sherd__V1__RelationUsage sum_of(const Sherd__V1__ObserveReply *all, uint32_t oid)
{
    Sherd__V1__RelationUsage sum = SHERD__V1__RELATION_USAGE__INIT;
    size_t at = 0;
    for (size_t end = all->n_relations; at < end;) {
        size_t middle = at + (end - at) / 2;
        if (all->relations[middle]->oid < oid) {
            at = middle + 1;
        } else {
            end = middle;
        }
    }
    for (; at < all->n_relations && all->relations[at]->oid == oid; at++) {
        sum.scans += all->relations[at]->scans;
        sum.inserted += all->relations[at]->inserted;
        sum.updated += all->relations[at]->updated;
        sum.deleted += all->relations[at]->deleted;
        sum.commits += all->relations[at]->commits;
        sum.rollbacks += all->relations[at]->rollbacks;
        sum.sessions += all->relations[at]->sessions;
        sum.deadlocks += all->relations[at]->deadlocks;
    }
    return sum;
}

static void put_counters(struct row_maker *m, const Sherd__V1__ObserveReply *all,
                         const Sherd__V1__TableDesc *t)
{
    Sherd__V1__RelationUsage own = sum_of(all, t->id);
    uint64_t by_index = 0;
    bool has_index = false;
    for (size_t k = 0; k < t->n_indexes; k++) {
        if (index_is_visible(t, t->indexes[k])) {
            by_index += sum_of(all, t->indexes[k]->oid).scans;
            has_index = true;
        }
    }
    put_int(m, (int64_t)own.scans);
    put_null(m); /* shards do not tell how many rows they have passed over */
    put_datum(m, has_index ? datum_int((int64_t)by_index) : DATUM_NULL);
    put_null(m);
    put_int(m, (int64_t)own.inserted);
    put_int(m, (int64_t)own.updated);
    put_int(m, (int64_t)own.deleted);
    put_null(m);
    put_analyzed(m, t, (int64_t)(own.inserted - own.deleted));
}

/* all NULL: none of its counters is known. */
static void put_tables(struct row_maker *m, struct table_list l, const Sherd__V1__ObserveReply *all)
{
    for (int i = 0; i < l.n; i++) {
        if (!table_has_view(l.v[i])) {
            put_oid(m, l.v[i]->id);
            put_text(m, schema_name(m->c, l.v[i]->schema_id));
            put_text(m, l.v[i]->name);
            if (all != NULL) {
                put_counters(m, all, l.v[i]);
            }
            put_nulls(m, m->table->ncols - m->n);
            row_end(m);
        }
    }
}

FILL(stat_tables)
{
    struct row_maker m;
    Sherd__V1__ObserveReply all;
    rows_begin(&m, x, rows, "pg_catalog", "pg_stat_user_tables");
    struct table_list l = tables_wanted(&m);
    TRY(ask_relations(f, x, l, &all));
    put_tables(&m, l, &all);
    return NULL;
}

FILL(statio_tables)
{
    FILL_UNUSED(f);
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "pg_statio_user_tables");
    put_tables(&m, tables_wanted(&m), NULL);
    return NULL;
}

FILL(stat_indexes)
{
    struct row_maker m;
    Sherd__V1__ObserveReply all;
    rows_begin(&m, x, rows, "pg_catalog", "pg_stat_user_indexes");
    struct table_list l = tables_wanted(&m);
    TRY(ask_relations(f, x, l, &all));
    for (int i = 0; i < l.n; i++) {
        const Sherd__V1__TableDesc *t = l.v[i];
        for (size_t k = 0; k < t->n_indexes; k++) {
            if (index_is_visible(t, t->indexes[k])) {
                put_oid(&m, t->id);
                put_oid(&m, t->indexes[k]->oid);
                put_text(&m, schema_name(m.c, t->schema_id));
                put_text(&m, t->name);
                put_text(&m, t->indexes[k]->name);
                put_int(&m, (int64_t)sum_of(&all, t->indexes[k]->oid).scans);
                put_nulls(&m, 2);
                row_end(&m);
            }
        }
    }
    return NULL;
}

/* ---- databases ---- */

FILL(pg_stat_database)
{
    struct row_maker m;
    Sherd__V1__ObserveReply all, connected;
    rows_begin(&m, x, rows, "pg_catalog", "pg_stat_database");
    Sherd__V1__ObserveRequest sessions = SHERD__V1__OBSERVE_REQUEST__INIT;
    TRY(peers_ask(f, x->env.session, &sessions, m.a, &connected));
    TRY(ask_counters(f, x, SHERD__V1__OBSERVE__OBSERVE_DATABASES, 0, &all));
    struct database_list l = databases_of(m.c, m.a);
    for (int i = 0; i < l.n; i++) {
        Sherd__V1__RelationUsage sum = sum_of(&all, l.v[i]->id);
        int64_t backends = 0;
        for (size_t k = 0; k < connected.n_sessions; k++) {
            backends += connected.sessions[k]->database == l.v[i]->id;
        }
        put_oid(&m, l.v[i]->id);
        put_text(&m, l.v[i]->name);
        put_int(&m, backends);
        put_int(&m, (int64_t)sum.commits);
        put_int(&m, (int64_t)sum.rollbacks);
        put_nulls(&m, 4); /* blocks, and rows that were read */
        put_int(&m, (int64_t)sum.inserted);
        put_int(&m, (int64_t)sum.updated);
        put_int(&m, (int64_t)sum.deleted);
        put_int(&m, 0); /* conflicts with recovery */
        put_nulls(&m, 2);
        put_int(&m, (int64_t)sum.deadlocks);
        put_nulls(&m, 7);
        put_int(&m, (int64_t)sum.sessions);
        put_nulls(&m, 4);
        row_end(&m);
    }
    return NULL;
}
