/* Analysis of the expressions that a table descriptor holds. */
#include "analyze.h"

#include "analyze/execute_right.h"
#include "analyze/parse/parse_tree.h"
#include "analyze/routine/index_code.h"
#include "base/check.h"
#include "base/scoped.h"
#include "base/turn.h"
#include "catalog/catalog_names.h"
#include "catalog/collation.h"
#include "catalog/partition.h"
#include "catalog/routine_uses.h"
#include "session_formats.h"
#include "sql/codec.h"
#include "sql/sql_json.h"

/* ---- expressions of descriptors ---- */

struct type_io catalog_io(const struct plan_env *env)
{
    return env->io == NULL ? (struct type_io){0}
                           : (struct type_io){.names = env->io->names,
                                              .names_ctx = env->io->names_ctx,
                                              .zones = env->io->zones,
                                              .now_us = env->io->now_us,
                                              .reads_now = env->io->reads_now};
}

struct type_io session_formats_io(const struct plan_env *env)
{
    struct type_io io = catalog_io(env);
    if (env->io != NULL) {
        io.float_cut = env->io->float_cut;
        io.is_bytea_escaped = env->io->is_bytea_escaped;
        io.quotes_all = env->io->quotes_all;
    }
    return io;
}

/* The columns that an expression names. A wide table has many expressions that name few. */
struct named_columns {
    const Sherd__V1__TableDesc *table;
    bool *is_named; /* by ordinal; NULL: none so far */
    bool needs_all; /* It has a qualified or unknown name, which may mean the whole row. */
    size_t end;     /* above the highest ordinal */
    struct arena *a;
};

static struct status *see_column_name(ProtobufCMessage *m, void *ctx)
{
    struct named_columns *x = ctx;
    if (m->descriptor != &pg_query__column_ref__descriptor) {
        return NULL;
    }
    const PgQuery__ColumnRef *ref = (const PgQuery__ColumnRef *)m;
    bool is_plain = ref->n_fields == 1 && ref->fields[0]->node_case == PG_QUERY__NODE__NODE_STRING;
    for (size_t i = 0; is_plain && !x->needs_all && i < x->table->n_columns; i++) {
        const Sherd__V1__ColumnDesc *c = x->table->columns[i];
        if (!c->dropped && strcmp(c->name, ref->fields[0]->string->sval) == 0) {
            if (x->is_named == NULL) {
                x->is_named = ARENA_ARRAY(x->a, bool, x->table->n_columns);
            }
            x->is_named[i] = true;
            x->end = i >= x->end ? i + 1 : x->end;
            return NULL;
        }
    }
    x->needs_all = true;
    return NULL;
}

/* Its columns are the vars of z's query: var id = ordinal. place: where the expression stands.
 * What is needed only during the analysis of n goes into `scratch`. */
static struct status *scope_over(struct analyzer *z, const Sherd__V1__TableDesc *table,
                                 const PgQuery__Node *n, const char *place, struct arena *scratch,
                                 struct scope **out)
{
    struct named_columns named = {.table = table, .a = scratch};
    TRY(tree_each((ProtobufCMessage *)(uintptr_t)&n->base, see_column_name, &named));
    size_t count = named.needs_all ? table->n_columns : named.end;
    struct scope *sc = scope_new(z, NULL);
    struct nsitem *it = ARENA_NEW(z->a, struct nsitem);
    z->table_expr = table;
    it->name = table->name;
    it->cols = ARENA_ARRAY(scratch, const char *, count + 1);
    it->vars = ARENA_ARRAY(scratch, int, count + 1);
    z->q->vars_cap = (int)count + 1;
    z->q->vars = ARENA_ARRAY(scratch, struct var, count + 1);
    for (size_t i = 0; i < count; i++) {
        const Sherd__V1__ColumnDesc *c = table->columns[i];
        if (!named.needs_all && !named.is_named[i]) {
            z->q->nvars++;
            continue;
        }
        int v = query_var_column(z->q, c);
        ASSERT(v == (int)i);
        if (!c->dropped) { /* Hidden columns come last, since they are no part of the whole row. */
            int at = it->ncols++ - it->nhidden;
            it->cols[it->ncols - 1] = it->cols[at];
            it->vars[it->ncols - 1] = it->vars[at];
            it->cols[at] = c->name;
            it->vars[at] = v;
            it->nhidden += table_is_hidden(table, c);
        }
    }
    sc->place = sc->srf_place = place;
    *out = sc;
    return scope_add(z, sc, it, -1);
}

static struct status *refuse_tableoid(ProtobufCMessage *m, void *ctx)
{
    const PgQuery__ColumnRef *c = (const PgQuery__ColumnRef *)m;
    if (m->descriptor != &pg_query__column_ref__descriptor ||
        !text_is_same(node_string(c->fields[c->n_fields - 1]), "tableoid")) {
        return NULL;
    }
    return status_hint(unsupported(ctx, c->location, "system column \"tableoid\" in a definition"),
                       "Read tableoid in a view, or TG_RELID in a trigger.");
}

struct status *analyze_table_node(struct fiber *f, const struct plan_env *env,
                                  const Sherd__V1__TableDesc *table, const PgQuery__Node *n,
                                  const char *what, struct arena *a, struct expr **out)
{
    struct query *q = ARENA_NEW(a, struct query);
    q->arena = a;
    struct analyzer z = {.q = q, .a = a, .f = f, .env = env, .params_fixed = true};
    struct scope *sc;
    struct expr *e = NULL;
    SCOPED_ARENA(scratch);
    TRY(scope_over(&z, table, n, arena_printf(a, "%ss", what), scratch, &sc));
    struct status *st = analyze_expr(&z, sc, n, &e);
    if (st != NULL && strcmp(st->sqlstate, "42703") == 0 &&
        table_column(table, "tableoid") == NULL) {
        struct status *why =
            tree_each((ProtobufCMessage *)(uintptr_t)&n->base, refuse_tableoid, &z);
        if (why != NULL) {
            status_free(st);
            return why;
        }
    }
    TRY(st);
    if (q->nsubplans > 0) {
        return status_sql(UNSUPPORTED, "0A000", "cannot use subquery in %s", what);
    }
    *out = e;
    return NULL;
}

struct status *analyze_conflict_predicate(struct analyzer *around, const Sherd__V1__TableDesc *table,
                                          const PgQuery__Node *n, struct expr **out)
{
    struct query q = {
        .arena = around->a, .nparams = around->q->nparams, .param_types = around->q->param_types};
    struct analyzer z = *around;
    z.q = &q;
    struct scope *sc;
    TRY(scope_over(&z, table, n, "index predicates", z.a, &sc));
    TRY(analyze_expr(&z, sc, n, out));
    around->q->nparams = q.nparams;
    around->q->param_types = q.param_types;
    around->params_cap = z.params_cap;
    around->param_uses = z.param_uses;
    return q.nsubplans > 0
               ? status_sql(UNSUPPORTED, "0A000", "cannot use subquery in index predicate")
               : NULL;
}

struct used_columns {
    const Sherd__V1__TableDesc *table;
    const Sherd__V1__ColumnDesc *generated; /* the first of them */
};

static void look_at_column(void *ctx, int var)
{
    struct used_columns *u = ctx;
    const Sherd__V1__ColumnDesc *c = u->table->columns[var];
    if (u->generated == NULL && c->generated_sql != NULL && c->generated_sql[0] != '\0') {
        u->generated = c;
    }
}

struct status *analyze_copy_where(struct analyzer *around, const Sherd__V1__TableDesc *table,
                                  const PgQuery__Node *n, struct expr **out)
{
    struct analyzer z = *around;
    z.q = ARENA_NEW(z.a, struct query);
    z.q->arena = z.a;
    struct scope *sc;
    struct expr *e;
    TRY(scope_over(&z, table, n, "COPY FROM WHERE conditions", z.a, &sc));
    TRY(analyze_expr(&z, sc, n, &e));
    TRY(coerce_bool(&z, e, "WHERE", out));
    if (z.q->nsubplans > 0) {
        return at(
            &z,
            status_sql(UNSUPPORTED, "0A000", "cannot use subquery in COPY FROM WHERE condition"),
            e->location);
    }
    struct used_columns used = {.table = table};
    expr_vars(*out, look_at_column, &used);
    return used.generated == NULL
               ? NULL
               : status_detail(status_sql(INVALID, "42P10",
                                          "generated columns are not supported in COPY FROM WHERE "
                                          "conditions"),
                               "Column \"%s\" is a generated column.", used.generated->name);
}

static struct status *analyze_text(struct fiber *f, const struct plan_env *env,
                                   const Sherd__V1__TableDesc *table, const char *sql,
                                   bool follows_session, struct arena *a, struct expr **out)
{
    /* The catalog's texts mean the same to everybody: their constants are read in UTC. */
    struct type_io io = follows_session ? session_formats_io(env) : catalog_io(env);
    struct plan_env plain = *env;
    plain.io = &io;
    if (env->io == NULL && env->catalog != NULL) { /* A job has no session that knows the names. */
        io.names = &database_names;
        io.names_ctx = &plain;
    }
    plain.is_stored_text = true;
    plain.is_key = text_is_key(env->catalog, table, sql);
    struct type_names unjudged;
    if (plain.is_key && io.names != NULL) { /* A domain's later constraint must not void a key. */
        unjudged = *io.names;
        unjudged.judge = catalog_names.judge;
        io.names = &unjudged;
    }
    plain.view = NULL; /* the statement may have reached the table through one */
    struct parsed *p;
    char *text = arena_printf(a, "SELECT %s", sql);
    TRY(turn_share(f));
    TRY(parse_sql(f, slice_str(text), &p));
    const PgQuery__Node *n = parsed_node(p, 0);
    bool is_one = parsed_count(p) == 1 && n->node_case == PG_QUERY__NODE__NODE_SELECT_STMT &&
                  n->select_stmt->n_target_list == 1 && n->select_stmt->n_from_clause == 0;
    const struct type_io *body_io = env->routines != NULL ? env->routines->body_io : NULL;
    if (body_io != NULL && !follows_session) { /* That holds for inlined bodies too. */
        env->routines->body_io = NULL;
    }
    struct status *st = is_one ? analyze_table_node(f, &plain, table,
                                                    n->select_stmt->target_list[0]->res_target->val,
                                                    "check constraint", a, out)
                               : status_sql(INVALID, "42601", "not a single expression: %s", sql);
    if (body_io != NULL) {
        env->routines->body_io = body_io;
    }
    parsed_free(p);
    return st;
}

struct status *analyze_table_pattern(struct fiber *f, const struct plan_env *env,
                                     const Sherd__V1__TableDesc *table, const char *sql,
                                     struct arena *a, struct expr **out)
{
    return analyze_text(f, env, table, sql, false, a, out);
}

/* Whether the values of the expression are stored: it is of a generated column or an index. */
static bool is_materialized(const Sherd__V1__TableDesc *t, const char *sql)
{
    bool is = false;
    for (size_t i = 0; !is && i < t->n_columns; i++) {
        is = t->columns[i]->generated_sql != NULL && strcmp(t->columns[i]->generated_sql, sql) == 0;
    }
    for (size_t i = 0; !is && i < t->n_indexes; i++) {
        is = t->indexes[i]->where_sql != NULL && strcmp(t->indexes[i]->where_sql, sql) == 0;
    }
    return is;
}

static struct status *inspect_text(struct fiber *f, const struct plan_env *env,
                                   const Sherd__V1__TableDesc *table, const char *sql,
                                   bool follows_session, struct arena *a, struct expr **out)
{
    const Sherd__V1__TableDesc *holder = key_table(env->catalog, table, sql);
    bool is_sealed = holder != NULL && holder->index_code != NULL && text_calls_routine(sql);
    struct plan_env calling = *env;
    calling.avoids_inlining |= is_sealed;
    TRY(analyze_text(f, &calling, table, sql, follows_session, a, out));
    if (is_sealed) {
        index_code_seal(&calling, a, holder, out);
    }
    if (expr_is_stable(*out) && is_materialized(table, sql)) {
        json_make_immutable(out);
    }
    return NULL;
}

struct status *inspect_table_expr(struct fiber *f, const struct plan_env *env,
                                  const Sherd__V1__TableDesc *table, const char *sql,
                                  struct arena *a, struct expr **out)
{
    return inspect_text(f, env, table, sql, false, a, out);
}

struct status *inspect_in_session_formats(struct fiber *f, const struct plan_env *env,
                                          const Sherd__V1__TableDesc *table, const char *sql,
                                          struct arena *a, struct expr **out)
{
    return inspect_text(f, env, table, sql, true, a, out);
}

struct status *analyze_table_expr(struct fiber *f, const struct plan_env *env,
                                  const Sherd__V1__TableDesc *table, const char *sql,
                                  struct arena *a, struct expr **out)
{
    TRY(inspect_table_expr(f, env, table, sql, a, out));
    return expr_permit_analyzed(env, *out, NULL);
}

struct status *table_expr(struct analyzer *z, const Sherd__V1__TableDesc *t, const char *sql,
                          struct expr **out)
{
    struct plan_env own = *z->env; /* its text is no part of the statement's */
    own.literals = NULL;
    own.trace = NULL;
    return inspect_table_expr(z->f, &own, t, sql, z->a, out); /* The statement is checked as a whole. */
}
