/*
 * Statements that have been read and wait to be run: by Parse, by PREPARE. Each keeps the types of
 * its parameters and a plan, which is made anew when its catalog is old; what it gives must stay
 * the same then, since the client has been told. Its constants keep their values in later plans, until
 * PostgreSQL would read them again (plan/formats.h).
 */
#include "analyze/expr/literal_values.h"
#include "current_names.h"
#include "session_internal.h"
#include "settings/backslash_quote.h"
#include "sql/array.h"

#include "base/mem.h"
#include "base/scoped.h"
#include "custom_plan.h"
#include "plan/explain_options.h"
#include "plan/formats.h"
#include "row_binding.h"
#include "schema/change.h"
#include "session/retry/blocked.h"
#include "session/routine/sealed.h"
#include "stats/stats.h"

#include <pg_query/pg_query.pb-c.h>

#include <string.h>

void prepared_unref(struct prepared *p)
{
    if (p == NULL || --p->refs > 0) {
        return;
    }
    plan_unref(p->plan);
    plan_unref(p->fetched);
    plan_unref(p->query);
    mem_free(p->stub);
    parsed_free(p->parsed);
    mem_free(p->param_types);
    mem_free(p->param_domains);
    mem_free(p->name);
    mem_free(p->sql);
    mem_free(p);
}

struct prepared *session_prepared(struct session *s, struct slice name)
{
    struct prepared *p = NULL;
    HASH_FIND(hh, s->prepared, name.data, name.len, p);
    return p;
}

void session_close_prepared(struct session *s, struct slice name)
{
    struct prepared *p = session_prepared(s, name);
    if (p != NULL) {
        HASH_DEL(s->prepared, p);
        prepared_unref(p);
    }
}

int prepared_params(const struct prepared *p, const type_oid **out)
{
    *out = p->param_types;
    return p->nparams;
}

type_oid prepared_param_described(const struct prepared *p, int index)
{
    return p->param_domains != NULL ? p->param_domains[index] : p->param_types[index];
}

int prepared_columns(const struct prepared *p, const struct plan_column **out)
{
    if (p->plan != NULL) {
        return plan_columns(p->plan, out);
    }
    if (p->stub != NULL) {
        *out = p->stub->columns;
        return p->stub->ncolumns;
    }
    if (p->fetched != NULL) {
        return plan_columns(p->fetched, out);
    }
    const PgQuery__Node *n = p->index >= 0 ? parsed_node(p->parsed, p->index) : NULL;
    bool is_explain = n != NULL && n->node_case == PG_QUERY__NODE__NODE_EXPLAIN_STMT;
    *out = is_explain ? explain_column(n->explain_stmt) : p->nshown > 0 ? p->shown : NULL;
    return is_explain ? 1 : p->nshown;
}

bool prepared_means_the_same(const struct session *s, const struct prepared *p)
{
    return p->fetched == NULL && p->query == NULL && p->stub == NULL &&
           (p->plan == NULL ||
            (!plan_reads_clock(p->plan) && literal_values_hold(formats_literals(p->plan), &s->io) &&
             !row_layouts_matter(literal_values_rows(formats_literals(p->plan))) &&
             formats_fold_alike(p->plan, &s->io)));
}

/* PostgreSQL folds constants when it first runs a query, and keeps the result. It has no plan for a CALL. */
static bool keeps_folds(const struct prepared *p)
{
    return p->plan != NULL && p->generic_plans + p->custom_plans > 0 &&
           plan_procedure(p->plan) == NULL;
}

struct kept_formats prepared_formats(struct session *s, const struct prepared *p)
{
    const struct plan *earlier = p->plan != NULL ? p->plan : p->query;
    if (earlier == NULL) {
        return (struct kept_formats){};
    }
    struct catalog *c SCOPED(scoped_catalog_end) = session_catalog(s);
    struct plan_env env;
    session_env(s, c, &env);
    return formats_have_expired(earlier, &env)
               ? (struct kept_formats){}
               : formats_to_keep(earlier, env.io, keeps_folds(p) && plan_is_same(earlier, c));
}

struct plan_request prepared_request(struct session *s, struct prepared *p)
{
    return (struct plan_request){.sql = slice_str(p->is_inner ? "" : p->sql),
                                 .parsed = &p->parsed,
                                 .index = p->index,
                                 .types = p->param_types,
                                 .ntypes = p->nparams,
                                 .kept = prepared_formats(s, p)};
}

void prepared_take_params(struct prepared *p, const struct plan *plan)
{
    const type_oid *types;
    int n = plan_params(plan, &types);
    p->param_types = mem_realloc(p->param_types, sizeof(type_oid) * (size_t)(n + 1));
    for (int i = 0; i < n; i++) {
        p->param_types[i] = types[i];
    }
    for (int i = 0; i < n && p->param_domains == NULL; i++) {
        if (plan_param_described(plan, i) != types[i]) { /* Later plans are given the types below. */
            p->param_domains = mem_alloc(sizeof(type_oid) * (size_t)n);
            for (int k = 0; k < n; k++) {
                p->param_domains[k] = plan_param_described(plan, k);
            }
        }
    }
    p->nparams = n;
}

/* *out_revision is that of the catalog which has judged it. */
static bool has_valid_plan(struct session *s, struct prepared *p, uint64_t *out_revision)
{
    struct catalog *c = session_catalog(s);
    struct plan_env env;
    session_env(s, c, &env);
    bool is_valid = p->plan != NULL && plan_is_for_role(p->plan, &env) &&
                    plan_has_path(p->plan, env.search_path, env.search_path_count) &&
                    plan_is_reusable(p->plan, c) && plan_stats_are_current(s->router, p->plan) &&
                    plan_is_for(p->plan, env.io) &&
                    literal_values_late_hold(formats_literals(p->plan), env.io) &&
                    (keeps_folds(p) || formats_fold_alike(p->plan, env.io)) &&
                    !env.avoids_plan_cache;
    *out_revision = catalog_revision(c);
    catalog_unref(c);
    return is_valid;
}

/* Within its own transaction, a statement keeps its locks from Parse on. They can be lost in a deadlock,
 * or with the catalog lease. Its values must not then be stored as if they had the columns' old types. */
static struct status *check_inferred_types(struct fiber *f, struct session *s, struct prepared *p)
{
    if (p->plan == NULL || p->nparams == 0 || p->locked_in != s->activity.txn_number ||
        s->schema != NULL) {
        return NULL;
    }
    struct catalog *c = session_catalog(s);
    bool is_same = plan_is_same(p->plan, c);
    catalog_unref(c);
    if (is_same) {
        return NULL;
    }
    struct plan *fresh = NULL;
    const type_oid *types = NULL;
    TRY(session_plan(f, s, slice_str(p->is_inner ? "" : p->sql), &p->parsed, p->index, p->declared,
                     p->ndeclared, &fresh));
    is_same = plan_params(fresh, &types) == p->nparams &&
              memcmp(types, p->param_types, sizeof(*types) * (size_t)p->nparams) == 0;
    plan_unref(fresh);
    return is_same ? NULL
                   : status_hint(status_new(CONFLICT, "could not serialize access: a schema change "
                                                      "has changed the types of the parameters"),
                                 "The transaction might succeed if retried.");
}

struct status *prepared_plan(struct fiber *f, struct session *s, struct prepared *p)
{
    if (p->kind != STMT_QUERY && p->kind != STMT_EXPLAIN) {
        return NULL;
    }
    uint64_t revision = 0;
    if (has_valid_plan(s, p, &revision)) {
        bool is_current = false;
        TRY(current_names_confirm(f, s, p->plan, revision, &is_current));
        if (is_current || has_valid_plan(s, p, &revision)) {
            return NULL;
        }
    }
    struct plan *plan;
    TRY(check_inferred_types(f, s, p));
    struct plan_request q = prepared_request(s, p);
    TRY(session_plan_for(f, s, &q, &plan));
    return prepared_take_plan(p, plan);
}

/* Other domains are described as their base types. */
static type_oid domain_array_of(const struct plan_column *column)
{
    return type_is_domain_array(column->domain) ? column->domain : 0;
}

struct status *prepared_take_plan(struct prepared *p, struct plan *plan)
{
    if (p->plan != NULL || p->stub != NULL) {
        const struct plan_column *was, *is;
        int nwas = prepared_columns(p, &was), nis = plan_columns(plan, &is);
        bool is_same = nwas == nis;
        for (int i = 0; is_same && i < nis; i++) {
            is_same = was[i].type == is[i].type && was[i].typmod == is[i].typmod &&
                      domain_array_of(&was[i]) == domain_array_of(&is[i]) &&
                      strcmp(was[i].name, is[i].name) == 0;
        }
        if (!is_same) { /* connection pools prepare anew when they see this routine */
            plan_unref(plan);
            return status_routine(
                status_new(UNSUPPORTED, "cached plan must not change result type"),
                "RevalidateCachedQuery");
        }
    }
    plan_unref(p->plan);
    p->plan = plan;
    mem_free(p->stub);
    p->stub = NULL;
    prepared_take_params(p, plan);
    return NULL;
}

/* The plan whose rows an EXECUTE will give, with a reference, or NULL. */
static struct plan *executed_plan(struct session *s, const PgQuery__Node *n)
{
    struct prepared *p = n->node_case == PG_QUERY__NODE__NODE_EXECUTE_STMT
                             ? session_prepared(s, slice_str(n->execute_stmt->name))
                             : NULL;
    return p != NULL && p->plan != NULL ? plan_ref(p->plan) : NULL;
}

void prepared_follow_source(struct session *s, struct prepared *p)
{
    if (p->kind != STMT_CURSOR && p->kind != STMT_PREPARE) {
        return;
    }
    const PgQuery__Node *n = parsed_node(p->parsed, p->index);
    plan_unref(p->fetched);
    p->fetched = p->kind == STMT_CURSOR ? cursor_fetch_plan(s, n) : executed_plan(s, n);
}

static struct status *name_is_free(struct session *s, struct slice name)
{
    return name.len == 0 || session_prepared(s, name) == NULL
               ? NULL
               : status_sql(ALREADY_EXISTS, "42P05", "prepared statement \"%.*s\" already exists",
                            (int)name.len, name.data);
}

static struct prepared *prepared_new(struct slice name, struct slice sql, const type_oid *types,
                                     int ntypes)
{
    struct prepared *p = mem_zalloc(sizeof(*p) + sizeof(type_oid) * (size_t)ntypes);
    p->refs = 1;
    p->name = mem_strndup(name.data, name.len);
    p->sql = mem_strndup(sql.data, sql.len);
    p->sql_len = sql.len;
    p->nparams = p->ndeclared = ntypes;
    p->param_types = mem_alloc(sizeof(type_oid) * (size_t)(ntypes + 1));
    for (int i = 0; i < ntypes; i++) {
        p->param_types[i] = p->declared[i] = types[i];
    }
    return p;
}

/* is_lone: the front end expects no other statement before the Sync. */
static struct status *lock_tables(struct fiber *f, struct session *s, const struct plan *plan,
                                  bool is_lone, bool *out_is_same)
{
    bool is_lone_query =
        is_lone && s->state == STATE_IDLE && portal_only_reads(plan) && !plan_notifies(plan);
    return session_lock_plan(f, s, plan, is_lone_query, out_is_same);
}

/* Analysis has no effects, so it runs before the locks are taken, and again if its tables have changed by
 * then. The client learns only of the last result. */
static struct status *lock_and_confirm(struct fiber *f, struct session *s, struct prepared *p,
                                       bool is_lone)
{
    while (p->plan != NULL) {
        bool is_same = false;
        TRY(lock_tables(f, s, p->plan, is_lone, &is_same));
        if (is_same) {
            break;
        }
        plan_unref(p->plan);
        p->plan = NULL;
        mem_free(p->param_domains);
        p->param_domains = NULL;
        p->nparams = p->ndeclared;
        memcpy(p->param_types, p->declared, sizeof(type_oid) * (size_t)p->ndeclared);
        TRY(prepared_plan(f, s, p));
    }
    p->locked_in = s->txn != NULL || s->early_locks.router != NULL ? s->activity.txn_number : 0;
    return NULL;
}

static struct status *prepare(struct fiber *f, struct session *s, struct slice name,
                              struct slice sql, const type_oid *param_types, int nparams,
                              bool is_lone)
{
    TRY(blocked_enter(s, sql));
    TRY(name_is_free(s, name));
    TRY(backslash_quote_check(s, sql));
    struct prepared *p = prepared_new(name, sql, param_types, nparams);
    p->prepared_us = name.len > 0 ? session_wall_us(s) : 0;
    struct status *st = NULL;
    struct catalog *c = session_catalog(s);
    struct plan_env env;
    session_env(s, c, &env);
    p->plan = session_is_failed(s)
                  ? NULL
                  : plan_cache_get(s->router->plans, &env, sql, param_types, nparams);
    uint64_t revision = catalog_revision(c);
    catalog_unref(c);
    TRY_GOTO(current_names_keep(f, s, revision, &p->plan), out);
    if (p->plan != NULL) {
        p->kind = STMT_QUERY;
        prepared_take_params(p, p->plan);
    } else {
        TRY_GOTO(parse_sql_as(f, sql, session_postgres_version(s), &p->parsed), out);
        int n = parsed_count(p->parsed);
        if (n > 1) {
            st = status_sql(INVALID, "42601",
                            "cannot insert multiple commands into a prepared statement");
            goto out;
        }
        p->index = n == 0 ? -1 : 0;
        p->kind = n == 0 ? STMT_NOOP : parsed_kind(p->parsed, 0);
        if (session_is_failed(s) && n > 0 && !execute_ends_block(p->parsed, 0)) {
            st = execute_failed_block();
            goto out;
        }
        if (p->kind == STMT_CURSOR || p->kind == STMT_DDL) {
            TRY_GOTO(cursor_params(f, s, p), out);
        } else if (p->kind == STMT_SET) {
            p->nshown = show_columns(parsed_node(p->parsed, 0), p->shown);
        }
        prepared_follow_source(s, p);
        TRY_GOTO(prepared_plan(f, s, p), out);
    }
    s->text = sql;
    TRY_GOTO(lock_and_confirm(f, s, p, is_lone), out);
    if (name.len == 0) {
        session_close_prepared(s, name);
    }
    HASH_ADD_KEYPTR(hh, s->prepared, p->name, name.len, p);
    return NULL;
out:
    st = watch_refused(s, sql, p->parsed, st);
    prepared_unref(p);
    return st;
}

struct status *session_prepare(struct fiber *f, struct session *s, struct slice name,
                               struct slice sql, const type_oid *param_types, int nparams,
                               bool is_lone)
{
    meta_catch_up(s->router->meta);
    execute_enter(f, s, s->sink);
    execute_shows(s, sql.data, sql.len);
    return execute_leave(f, s, prepare(f, s, name, sql, param_types, nparams, is_lone));
}

static struct status *describe(struct fiber *f, struct session *s, struct prepared *p, bool is_lone)
{
    TRY(session_enter_prepared(s, p));
    s->text = slice_make(p->sql, p->sql_len);
    for (bool is_same = false; !is_same;) {
        TRY(prepared_plan(f, s, p));
        TRY(lock_tables(f, s, p->plan, is_lone, &is_same));
    }
    return NULL;
}

struct status *session_describe(struct fiber *f, struct session *s, struct prepared *p,
                                bool is_lone)
{
    const struct plan_column *columns = NULL;
    (void)prepared_columns(p, &columns);
    if (columns != NULL && session_is_failed(s)) {
        return execute_failed_block();
    }
    if (columns == NULL || (p->plan == NULL && p->stub == NULL)) {
        return NULL;
    }
    meta_catch_up(s->router->meta);
    execute_enter(f, s, s->sink);
    execute_shows(s, p->sql, p->sql_len);
    return execute_leave(f, s, describe(f, s, p, is_lone));
}

bool prepared_takes_rows(const struct prepared *p)
{
    bool takes_rows = false;
    for (int i = 0; i < p->nparams; i++) {
        takes_rows |=
            type_is_row(p->param_types[i]) || type_is_row(type_element(p->param_types[i]));
    }
    return takes_rows;
}

struct status *session_lock_for_rows(struct session *s, struct prepared *p)
{
    execute_shows(s, p->sql, p->sql_len); /* for all of its Bind, which begins here */
    if (!prepared_takes_rows(p) || session_is_failed(s) || (p->plan == NULL && p->stub == NULL)) {
        return NULL;
    }
    struct fiber *f = fiber_current();
    meta_catch_up(s->router->meta);
    execute_enter(f, s, s->sink);
    struct status *st = current_names_await(f, s);
    return execute_leave(f, s, st != NULL ? st : describe(f, s, p, false));
}

/* ---- PREPARE, EXECUTE ---- */

struct status *prepare_statement(struct fiber *f, struct session *s, struct parsed *p, int i,
                                 struct sink *sink)
{
    const PgQuery__PrepareStmt *x = ((const PgQuery__Node *)parsed_node(p, i))->prepare_stmt;
    struct slice name = slice_str(x->name);
    TRY(name_is_free(s, name));
    TRY(current_names_await(f, s)); /* for the types of the parameters */
    struct arena *a = arena_create(0);
    struct catalog *c = session_catalog(s);
    struct plan_env env;
    session_env(s, c, &env);
    const type_oid *types;
    int ntypes;
    struct prepared *q = NULL;
    struct status *st = plan_declared(f, &env, p, i, a, &types, &ntypes);
    catalog_unref(c);
    if (st == NULL) {
        q = prepared_new(name, parsed_text(p, i), types, ntypes);
        q->kind = STMT_QUERY;
        q->is_inner = true;
        q->prepared_us = session_wall_us(s);
        /* p is the whole query's */
        st = parse_sql_as(f, slice_str(q->sql), session_postgres_version(s), &q->parsed);
    }
    if (st == NULL) {
        st = prepared_plan(f, s, q);
    }
    if (st == NULL) {
        st = lock_and_confirm(f, s, q, false);
    }
    arena_destroy(a);
    if (st != NULL) {
        prepared_unref(q);
        return st;
    }
    HASH_ADD_KEYPTR(hh, s->prepared, q->name, name.len, q);
    return sink->complete(f, sink, "PREPARE");
}

struct status *prepared_replan(struct fiber *f, struct portal *p)
{
    TRY(prepared_plan(f, p->run.s, p->prepared));
    struct plan *plan = NULL;
    TRY(prepared_plan_for_values(f, p->run.s, p->prepared, p->params, &plan));
    plan_unref(p->plan);
    p->plan = plan;
    return NULL;
}

static struct status *run_prepared(struct fiber *f, struct session *s, struct prepared *q,
                                   const struct datum *params, struct sink *sink)
{
    struct portal p;
    struct plan *plan = NULL;
    TRY(prepared_plan_for_values(f, s, q, params, &plan));
    portal_init(&p, s, plan, params, q->nparams);
    p.prepared = q;
    p.replan = prepared_replan;
    return portal_run_all(f, &p, sink);
}

static struct status *execute_arguments(struct fiber *f, struct session *s, struct parsed *p,
                                        const PgQuery__Node *n, const struct prepared *q,
                                        struct arena *a, struct datum **out)
{
    size_t given = n->execute_stmt->n_params;
    if (q->nparams == 0) { /* PostgreSQL does not look at them either */
        return NULL;
    }
    if ((int)given != q->nparams) {
        return status_detail(status_sql(INVALID, "42601",
                                        "wrong number of parameters for prepared statement \"%s\"",
                                        q->name),
                             "Expected %d parameters but got %zu.", q->nparams, given);
    }
    struct catalog *c = session_catalog(s);
    struct exec x = {.txn = s->txn, .arena = a, .stmt_now_us = session_wall_us(s)};
    session_env(s, c, &x.env);
    x.txn_now_us = s->txn_now_us;
    *out = ARENA_ARRAY(a, struct datum, given + 1);
    const void *prepare = q->is_inner ? parsed_node(q->parsed, 0) : NULL;
    struct status *st = plan_arguments(f, &x, p, n, prepare, q->param_types, *out);
    catalog_unref(c);
    return st;
}

/* EXPLAIN EXECUTE: the plan that would run now. */
static struct status *explain_prepared(struct fiber *f, struct session *s, struct parsed *p, int i,
                                       struct prepared *q, const struct datum *params,
                                       struct sink *sink)
{
    struct plan *explained = NULL;
    TRY(prepared_plan_for_values(f, s, q, params, &explained));
    struct catalog *c = session_catalog(s);
    struct plan_env env;
    session_env(s, c, &env);
    struct plan *plan = NULL;
    struct status *st = plan_explain(f, &env, p, i, explained, &plan);
    plan_unref(explained);
    catalog_unref(c);
    TRY(st);
    struct portal x;
    portal_init(&x, s, plan, params, q->nparams);
    return portal_run_all(f, &x, sink);
}

/* CREATE TABLE AS EXECUTE */
static struct status *create_from_prepared(struct fiber *f, struct session *s, struct parsed *p,
                                           int i, const struct prepared *q,
                                           const struct datum *params, struct sink *sink)
{
    struct parsed *text;
    TRY(parse_sql_as(f, slice_str(q->sql), session_postgres_version(s), &text));
    const PgQuery__Node *n = parsed_node(text, 0);
    struct query_source source = {q->is_inner ? n->prepare_stmt->query : n, q->nparams,
                                  q->param_types, params, prepared_formats(s, q)};
    source.kept.folds = q->nparams == 0 ? source.kept.folds : NULL;
    struct plan *owner = plan_ref(q->plan); /* of those constants */
    struct status *st = execute_ddl_with(f, s, p, i, &source, sink);
    plan_unref(owner);
    parsed_free(text);
    return st;
}

struct status *execute_prepared(struct fiber *f, struct session *s, struct parsed *p, int i,
                                struct sink *sink)
{
    const PgQuery__Node *n = parsed_node(p, i);
    bool is_explained = n->node_case == PG_QUERY__NODE__NODE_EXPLAIN_STMT;
    bool fills_table = n->node_case == PG_QUERY__NODE__NODE_CREATE_TABLE_AS_STMT;
    n = is_explained ? n->explain_stmt->query : fills_table ? n->create_table_as_stmt->query : n;
    const char *name = n->execute_stmt->name;
    struct prepared *q = session_prepared(s, slice_str(name));
    if (q == NULL) {
        return status_sql(NOT_FOUND, "26000", "prepared statement \"%s\" does not exist", name);
    }
    TRY(session_enter_prepared(s, q));
    if (s->inner.depth > 0) { /* By a replay, the name may stand for another statement. */
        replay_effect(s, "execute", slice_make(q->sql, q->sql_len));
        s->replay.may_differ = true;
    }
    TRY(prepared_plan(f, s, q));
    if (q->plan == NULL) {
        return status_new(UNSUPPORTED, "EXECUTE of this kind of statement is not supported");
    }
    struct arena *a = arena_create(0);
    struct datum *params = NULL;
    q->refs++; /* DEALLOCATE in a function's arguments, or while it waits */
    struct status *st = blocked_enter(s, parsed_text(p, i)); /* The arguments are no part of q. */
    st = st != NULL ? st : execute_arguments(f, s, p, n, q, a, &params);
    st = st != NULL ? st : session_enter_prepared(s, q);
    if (st == NULL) {
        st = is_explained  ? explain_prepared(f, s, p, i, q, params, sink)
             : fills_table ? create_from_prepared(f, s, p, i, q, params, sink)
                           : run_prepared(f, s, q, params, sink);
    }
    prepared_unref(q);
    arena_destroy(a);
    return st;
}
