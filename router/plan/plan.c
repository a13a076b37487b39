/*
 * Plans: made from a parsed statement, shared by its executions, thrown away when what they were
 * made from has changed.
 */
#include "analyze/uncleared_keys.h"
#include "catalog/derived/row_values.h"
#include "claims.h"
#include "collated_groups.h"
#include "early/first_rows.h"
#include "effects.h"
#include "estimate.h"
#include "formats.h"
#include "metadata/rule_set.h"
#include "plan_names.h"
#include "row_locks.h"

#include "analyze/analyze.h"
#include "analyze/analyze_limits.h"
#include "analyze/expr/parameters.h"
#include "analyze/rights.h"
#include "analyze/routine/inline_trigger.h"
#include "analyze/routine/routines.h"
#include "analyze/routine/variable.h"
#include "analyze/unread_columns.h"
#include "append.h"
#include "base/check.h"
#include "base/failpoint.h"
#include "base/stack.h"
#include "catalog/name_uses.h"
#include "catalog/routine_uses.h"
#include "explain_options.h"
#include "outline/outline.h"
#include "pins.h"
#include "reports.h"
#include "router/plan.h"
#include "row_locks.h"
#include "shard_work.h"
#include "shared_results.h"
#include "sharing.h"
#include "simplify.h"
#include "sql/extension.h"
#include "stats/redact.h"
#include "subselects/watched_locks.h"
#include "triggers.h"

static struct status *analyze_statement(struct analyzer *z, const PgQuery__Node *n)
{
    switch ((int)n->node_case) {
    case PG_QUERY__NODE__NODE_SELECT_STMT:
        return analyze_query(z, n->select_stmt);
    case PG_QUERY__NODE__NODE_INSERT_STMT:
    case PG_QUERY__NODE__NODE_UPDATE_STMT:
    case PG_QUERY__NODE__NODE_DELETE_STMT:
    case PG_QUERY__NODE__NODE_MERGE_STMT:
        return analyze_dml(z, n);
    case PG_QUERY__NODE__NODE_CALL_STMT:
        return analyze_call(z, n->call_stmt);
    default:
        return unsupported(z, -1, "this kind of statement");
    }
}

static struct status *params_known(struct query *q)
{
    for (int i = 0; i < q->nparams; i++) {
        if (q->param_types[i] == 0 || q->param_types[i] == TYPE_UNKNOWN) {
            return status_sql(INVALID, "42P18", "could not determine data type of parameter $%d",
                              i + 1);
        }
    }
    return NULL;
}

/* A P_APPEND counts as one scan, and sets *appends. */
static int count_scans(const struct pnode *n, bool *repeated, bool *appends)
{
    if (n == NULL) {
        return 0;
    }
    if (n->kind == P_APPEND) {
        for (int i = 0; i < n->append->tree->nleaves && !*repeated; i++) {
            bool is_nested = false;
            int scans = count_scans(n->append->inputs[i].node, repeated, &is_nested);
            *repeated |= scans != 1 || is_nested;
        }
        *appends = true;
        return 1;
    }
    *repeated |= n->kind == P_SCAN && n->scan->search != NULL; /* entries first, then rows */
    *repeated |= n->kind == P_SCAN && (n->scan->joined != NULL || n->scan->nearest != NULL);
    *repeated |= n->kind == P_SCAN &&
                 (n->scan->nskipped > 0 || n->scan->ngrouped > 0 || n->scan->merged_by != 0);
    *repeated |= n->kind == P_SYSTEM; /* It may read other tables, as sherd_changes() does. */
    *repeated |=
        n->kind == P_LOOKUP || n->kind == P_APPLY || n->kind == P_CTE || n->kind == P_RECURSE;
    return (n->kind == P_SCAN ? 1 : 0) + count_scans(n->left, repeated, appends) +
           count_scans(n->right, repeated, appends);
}

static void note_joined(struct pnode *n)
{
    if (n != NULL) {
        if (n->kind == P_SCAN) {
            n->scan->fragment.is_joined = n->scan->fragment.lock != LOCK_NONE;
        }
        for (struct row_lock *l = n->row_locks; l != NULL; l = l->next) {
            l->rechecks = false;
        }
        for (int i = 0; n->kind == P_APPEND && i < n->append->tree->nleaves; i++) {
            note_joined(n->append->inputs[i].node);
        }
        note_joined(n->left);
        note_joined(n->right);
    }
}

/* Exactly one scan, run once, no locks: an implicit transaction may read it without a timestamp
 * (R2). */
static void note_single_scan(struct plan *p)
{
    bool repeated = false, appends = false;
    int n = count_scans(p->root, &repeated, &appends);
    bool is_single = p->write == NULL && p->nparts == 0 && !p->q->has_locks &&
                     !p->q->names_snapshot && p->q->nsubplans == 0 && p->routines->ncalls == 0 &&
                     !p->routines->reads_reference && !repeated && n == 1;
    p->is_single_scan = is_single && !appends;
    p->is_single_append = is_single && appends;
}

/* Tables whose rows the actions of foreign keys may change, and how. */
struct reached {
    const Sherd__V1__TableDesc *table;
    bool is_delete;
    struct reached *next;
};

static void depend_on_actions(struct plan *p, const Sherd__V1__TableDesc *t, bool is_delete,
                              struct reached **all);

/* A row of `c`'s parent is deleted, or its key changed. */
static void depend_on_child(struct plan *p, const Sherd__V1__TableDesc *child,
                            const Sherd__V1__ConstraintDesc *c, bool is_delete,
                            struct reached **all)
{
    uint32_t action = is_delete ? c->on_delete : c->on_update;
    plan_locks_family(p, child,
                      action == 'a' || action == 'r' ? TABLE_ROW_SHARE : TABLE_ROW_EXCLUSIVE);
    if (action == 'c' && is_delete) {
        depend_on_actions(p, child, true, all);
        return;
    }
    if (action != 'c' && action != 'n' && action != 'd') {
        return;
    }
    for (size_t i = 0; i < child->n_constraints; i++) { /* the child's row gets another parent */
        const Sherd__V1__ConstraintDesc *k = child->constraints[i];
        const Sherd__V1__TableDesc *parent =
            k->kind == SHERD__V1__CONSTRAINT_KIND__CONSTRAINT_FOREIGN_KEY
                ? catalog_table_by_id(p->catalog, k->ref_table_id)
                : NULL;
        if (parent != NULL) {
            plan_locks_family(p, parent, TABLE_ROW_SHARE);
        }
    }
    depend_on_actions(p, child, false, all);
}

static void depend_on_actions(struct plan *p, const Sherd__V1__TableDesc *t, bool is_delete,
                              struct reached **all)
{
    for (const struct reached *r = *all; r != NULL; r = r->next) {
        if (r->table == t && r->is_delete == is_delete) {
            return;
        }
    }
    struct reached *here = ARENA_NEW(p->arena, struct reached);
    *here = (struct reached){t, is_delete, *all};
    *all = here;
    for (size_t i = 0; i < t->n_partitions; i++) {
        depend_on_actions(p, catalog_table_by_id(p->catalog, t->partitions[i]), is_delete, all);
    }
    for (size_t i = 0; i < t->n_referenced_by; i++) {
        const Sherd__V1__TableDesc *child = catalog_table_by_id(p->catalog, t->referenced_by[i]);
        for (size_t k = 0; child != NULL && k < child->n_constraints; k++) {
            const Sherd__V1__ConstraintDesc *c = child->constraints[k];
            if (c->kind == SHERD__V1__CONSTRAINT_KIND__CONSTRAINT_FOREIGN_KEY &&
                c->ref_table_id == t->id && !c->not_enforced) {
                depend_on_child(p, child, c, is_delete, all);
            }
        }
    }
}

static void depend_on_keys(struct plan *p, const struct table_write *w, bool is_delete)
{
    for (int i = 0; i < w->nleaves; i++) {
        depend_on_keys(p, &w->leaves[i], is_delete);
    }
    for (int i = 0; i < w->nparents; i++) {
        plan_locks_family(p, w->parents[i].parent, TABLE_ROW_SHARE);
    }
    struct reached *all = NULL;
    for (int i = 0; i < w->nchildren; i++) {
        depend_on_child(p, w->children[i].child, w->children[i].desc, is_delete, &all);
    }
}

void plan_dependencies(struct plan *p)
{
    struct query *q = p->q;
    p->ndeps = q->ndeps;
    p->reads_catalog = q->shows_catalog;
    p->needs_lease = q->needs_lease ||
                     (p->routines != NULL && (p->routines->has_routines || p->routines->uses_search));
    p->deps = ARENA_ARRAY(p->arena, struct plan_dep, q->ndeps + 1);
    for (int i = 0; i < q->ndeps; i++) {
        p->deps[i] = (struct plan_dep){q->deps[i]->id, q->deps[i]->version,
                                       q->has_locks ? TABLE_ROW_SHARE : TABLE_ACCESS_SHARE};
        p->needs_lease |= table_has_view(q->deps[i]) || table_is_partitioned(q->deps[i]);
        /* Their functions can be replaced without a change to the table. */
        p->needs_lease |= q->deps[i]->n_triggers > 0 && plan_writes(p);
    }
    plan_set_lock_modes(p);
}

void plan_depends_on_keys(struct plan *p, const struct table_write *w, enum plan_tag tag)
{
    plan_locks_family(p, w->table, TABLE_ROW_EXCLUSIVE);
    int named = p->q->ndeps;
    depend_on_keys(p, w, tag == PLAN_DELETE || tag == PLAN_MERGE);
    if (tag == PLAN_MERGE) {
        depend_on_keys(p, w, false);
    }
    p->nkey_deps = p->q->ndeps - named;
}

static struct status *make_rel(struct planner *pl, const struct block *b, double first_rows,
                               struct pnode **out)
{
    for (int i = 0; i < b->nouts; i++) {
        if (b->outs[i] < pl->nneeded) {
            pl->needed[b->outs[i]] = true;
        }
    }
    struct rel *r = join_order_first(pl, rel_push(pl, b->rel, 0, NULL), first_rows);
    TRY(pl->st);
    struct status *st = physical(pl, r, first_rows, out);
    return st != NULL ? st : pl->st;
}

/* The statement's write, or one of a WITH query. */
static struct status *make_write(struct plan *p, struct planner *pl, struct dml *d,
                                 struct plan_write **out)
{
    struct pnode *in;
    if (d->tag == PLAN_MERGE) { /* Its actions may have added system columns to the join. */
        d->block.nouts = d->block.rel->nvars;
        d->block.outs = d->block.rel->vars;
    }
    TRY(make_rel(pl, &d->block, 0, &in));
    if (d->tag == PLAN_INSERT) {
        in = pnode_columns(pl, in, d->block.nouts, d->block.outs);
    }
    TRY(plan_write_make(pl, d, in, out));
    TRY(pl->st);
    effects_of_write(p, *out);
    plan_depends_on_keys(p, &(*out)->t, d->tag);
    return NULL;
}

static struct status *make_parts(struct plan *p, struct planner *pl)
{
    const struct query *q = pl->q;
    p->parts = ARENA_ARRAY(p->arena, struct plan_write *, q->nctes + 1);
    for (int i = 0; i < q->nctes; i++) {
        if (q->ctes[i]->dml != NULL) {
            TRY(make_write(p, pl, q->ctes[i]->dml, &p->parts[p->nparts]));
            p->parts[p->nparts]->in_shards = NULL; /* all is read before anything is written */
            p->parts[p->nparts++]->cte = q->ctes[i];
        }
    }
    return NULL;
}

static void join_scans(const struct plan *p, struct pnode *root)
{
    bool repeated = false, appends = false;
    if (count_scans(root, &repeated, &appends) > 1 || repeated || appends || p->q->nsubplans > 0 ||
        p->nparts > 0) {
        note_joined(root);
    }
}

static struct status *make_nodes(struct plan *p, struct planner *pl, bool is_cursor, bool is_report)
{
    struct query *q = pl->q;
    TRY(estimates_begin(pl));
    pl->estimates->is_report = is_report;
    TRY(outline_begin(pl, p));
    p->stats = stats_stamp(pl->env->router, p->arena);
    TRY(make_parts(p, pl));
    p->nkey_deps = 0; /* The rest of the statement may read those tables. */
    if (q->dml != NULL) {
        TRY(make_write(p, pl, q->dml, &p->write));
        p->write->in_shards = p->nparts > 0 ? NULL : p->write->in_shards;
        p->root = p->write->input;
    } else {
        if (is_cursor) {
            cursor_keys(pl, p);
        }
        TRY(make_rel(pl, &q->block, is_cursor ? first_rows_of_cursor(pl) : 0, &p->root));
        p->root = pnode_columns(pl, p->root, q->block.nouts, q->block.outs);
    }
    outline_end(pl, p);
    return NULL;
}

/* Rules 1 and 3 of catalog/derived/row_values.h. */
static struct status *allow_for_uncleared_fields(const struct query *q, struct plan_env *env)
{
    for (int i = 0; i < q->ndeps; i++) {
        env->avoids_pushdown |= table_find_uncleared(env->catalog, q->deps[i]) != NULL;
        if (q->has_locks) {
            TRY(table_check_cleared_keys(env, q->deps[i]));
        }
    }
    return NULL;
}

static struct status *make(struct plan *p, struct analyzer *z, const PgQuery__Node *n,
                           const struct datum *values, bool is_report)
{
    struct query *q = z->q;
    const struct plan_variables *variables = z->env->variables;
    int nvalues = values != NULL ? q->nparams : 0; /* The analysis may find more parameters. */
    TRY(params_resolve_domains(z));
    z->rights_view = rights_of_statement(z->env);
    TRY(analyze_statement(z, n));
    z->rights_view = NULL;
    if (variables != NULL && variables->analyzed != NULL) {
        TRY(variables->analyzed(variables, z));
    }
    TRY(analyze_unread_ctes(z));
    TRY(rights_finish(z));
    TRY(q->dml != NULL ? inline_triggers(z, q->dml) : NULL);
    TRY(params_known(q));
    select_items_blank(z);
    TRY(effects_of_query(p));
    TRY(collate_groups(z));
    TRY(shared_results_decide(q));
    TRY(claims_find_nullable(q));
    FAILPOINT_ASSERT(FP_PLAN_QUERY);
    struct plan_env pinned = *z->env;
    pinned.outline = origin_outline(p, z->env);
    TRY(allow_for_uncleared_fields(q, &pinned));
    struct planner pl = {.q = q, .a = p->arena, .f = z->f, .env = &pinned, .nneeded = q->nvars};
    pl.values = values;
    pl.nvalues = nvalues;
    pl.needed = ARENA_ARRAY(p->arena, bool, q->nvars + 1);
    lock_watches_need(p->effects != NULL ? p->effects->watches : NULL, pl.needed);
    struct status *st = make_nodes(p, &pl, z->is_cursor, is_report);
    p->sharing = sharing_create(&pl);
    estimates_end(&pl);
    TRY(st);
    for (int i = 0; i < p->nparts; i++) {
        join_scans(p, p->parts[i]->input);
    }
    join_scans(p, p->root);
    blank_unused_columns(&pl, p->root);
    p->nnodes = pl.nnodes;
    p->tag = q->tag;
    rights_of_functions(z);
    note_single_scan(p);
    p->reduces_rows = plan_reduces_rows(p);
    p->is_custom = values != NULL;
    p->wants_custom = pl.wants_custom && !p->is_custom;
    plan_choose_write_mode(p);
    p->wants_values = pl.wants_values || q->wants_values;
    plan_dependencies(p);
    origin_end(p, z->env);
    return lock_pace_choose(p);
}

static struct status *explain_options(struct analyzer *z, struct plan *p,
                                      const PgQuery__ExplainStmt *s)
{
    int location = -1;
    p->explain = ARENA_NEW(p->arena, struct explain_options);
    struct status *st = explain_options_read(s, p->explain, &location);
    return at(z, st, location);
}

static struct plan *plan_new(const struct plan_env *env)
{
    struct arena *a = arena_create(PLAN_BUDGET);
    arena_set_account(a, NULL); /* sessions share it */
    struct plan *p = ARENA_NEW(a, struct plan);
    p->refs = 1;
    p->arena = a;
    p->revision = catalog_revision(env->catalog);
    p->catalog = catalog_ref(env->catalog);
    p->q = ARENA_NEW(a, struct query);
    p->q->arena = a;
    p->path = ARENA_ARRAY(a, uint32_t, env->search_path_count + 1);
    for (; p->npath < env->search_path_count; p->npath++) {
        p->path[p->npath] = env->search_path[p->npath];
    }
    p->routines = routine_uses_create(env, a);
    p->avoids_inlining = env->avoids_inlining;
    p->avoids_pushdown = env->avoids_pushdown;
    p->avoids_indexes = env->avoids_indexes;
    p->avoids_catalog_shortcuts = env->avoids_catalog_shortcuts;
    p->postgres_version = env->postgres_version;
    p->controls_key = env->controls.key;
    p->old_snapshot = env->old_snapshot;
    p->q->by = env->authority;
    p->q->refuses_policies = env->refuses_policies;
    return p;
}

static void give_params(struct query *q, const type_oid *types, int n)
{
    q->nparams = n;
    q->param_types = ARENA_ARRAY(q->arena, type_oid, n + 1);
    for (int i = 0; i < n; i++) {
        q->param_types[i] = types[i] == TYPE_UNKNOWN ? 0 : types[i];
    }
}

/* takes_params: it has the parameters of what it explains. */
static void explain_columns(struct plan *p, const PgQuery__ExplainStmt *s, bool takes_params)
{
    struct query *q = p->q;
    p->tag = PLAN_EXPLAIN;
    give_params(q, p->inner->q->param_types, takes_params ? p->inner->q->nparams : 0);
    q->ncolumns = 1;
    q->columns = ARENA_NEW(p->arena, struct plan_column);
    *q->columns = *explain_column(s);
}

/* The query that EXPLAIN plans. ANALYZE would have to create the table of a CREATE TABLE AS. */
static const PgQuery__Node *explained_query(const struct plan *p, const PgQuery__Node *n)
{
    if (n->node_case == PG_QUERY__NODE__NODE_DECLARE_CURSOR_STMT) {
        return n->declare_cursor_stmt->query;
    }
    bool creates = n->node_case == PG_QUERY__NODE__NODE_CREATE_TABLE_AS_STMT;
    return creates && !p->explain->analyze ? n->create_table_as_stmt->query : n;
}

struct statement_text {
    const char *all; /* that was parsed; or NULL */
    uint64_t key;    /* of the statement, for its pin; or 0 */
};
static const struct statement_text no_text;

/* What earlier attempts to plan a statement have found. */
struct findings {
    const char *outline_refusal; /* or NULL */
    bool is_report;              /* reports.h */
};
static const struct findings no_findings;

static struct status *plan_node(struct fiber *f, const struct plan_env *session_env,
                                struct statement_text sql, const PgQuery__Node *n,
                                const type_oid *types, int nparams, const struct datum *values,
                                bool is_cursor, struct findings known, struct plan **out)
{
    TRY(env_need_authority(session_env));
    struct plan *p = plan_new(session_env);
    p->outline_refusal =
        known.outline_refusal != NULL ? arena_strdup(p->arena, known.outline_refusal) : NULL;
    struct plan_env here = *session_env, *env = &here;
    struct type_io io = {0};
    if (env->io != NULL) {
        io = *env->io;
    }
    io.reads_now = &p->reads_clock;
    env->io = &io;
    env->routines = p->routines;
    if (env->variables != NULL && env->variables->sources != NULL) {
        env->view = env->variables->sources;
    }
    p->io_key = type_io_key(&io);
    formats_begin(p, env->kept, &io);
    p->is_replica = env->is_replica;
    struct query *q = p->q;
    give_params(q, types, nparams);
    struct analyzer z = {.q = q,
                         .a = p->arena,
                         .f = f,
                         .env = env,
                         .sql = sql.all,
                         .margin = PLAN_MARGIN,
                         .is_cursor = is_cursor,
                         .params_fixed = types == NULL};
    for (int i = 0; i < nparams; i++) {
        z.has_lifted_literals |= types[i] == TYPE_UNKNOWN;
    }
    struct status *st;
    if (n->node_case == PG_QUERY__NODE__NODE_EXPLAIN_STMT) {
        st = explain_options(&z, p, n->explain_stmt);
        if (st == NULL) {
            static const type_oid inferred[1];
            uint64_t start_ns = loop_clock_ns(fiber_loop(f));
            st = plan_node(f, session_env, sql, explained_query(p, n->explain_stmt->query),
                           types == NULL && p->explain->generic_plan ? inferred : types, nparams,
                           values, false, no_findings, &p->inner);
            p->explain->planning_ns = loop_clock_ns(fiber_loop(f)) - start_ns;
        }
        if (st == NULL) {
            explain_columns(p, n->explain_stmt, types != NULL);
        }
    } else {
        origin_begin(p, sql.key);
        st = formats_check_rows(env);
        st = st != NULL ? st : make(p, &z, n, values, known.is_report);
    }
    if (st != NULL) {
        plan_unref(p);
        return st;
    }
    if (routine_uses_forbid_inlining(p->routines)) {
        struct plan_env calling = *session_env;
        calling.avoids_inlining = true;
        plan_unref(p);
        TRY(plan_node(f, &calling, sql, n, types, nparams, values, is_cursor, no_findings, &p));
        p->avoids_inlining = session_env->avoids_inlining; /* It is a plan for that setting. */
    } else if (outline_has_misled(p) || (!known.is_report && plan_needs_cache_prices(p))) {
        known = (struct findings){p->outline_refusal, .is_report = !outline_has_misled(p)};
        st = plan_node(f, session_env, sql, n, types, nparams, values, is_cursor, known, out);
        plan_unref(p);
        return st;
    }
    *out = p;
    return NULL;
}

static struct status *plan_parsed(struct fiber *f, const struct plan_env *env,
                                  const struct parsed *p, int i, const type_oid *param_types,
                                  int nparams, const struct datum *values, struct plan **out)
{
    const PgQuery__Node *n = parsed_node(p, i);
    bool is_cursor = env->variables != NULL && env->variables->is_cursor;
    if (n->node_case == PG_QUERY__NODE__NODE_CREATE_TABLE_AS_STMT) {
        n = n->create_table_as_stmt->query;
    }
    if (n->node_case == PG_QUERY__NODE__NODE_DECLARE_CURSOR_STMT) {
        is_cursor = true;
        n = n->declare_cursor_stmt->query;
        if (n->node_case == PG_QUERY__NODE__NODE_SELECT_STMT && select_has_writes(n->select_stmt)) {
            return status_sql(UNSUPPORTED, "0A000",
                              "DECLARE CURSOR must not contain data-modifying statements in WITH");
        }
    } else if (n->node_case == PG_QUERY__NODE__NODE_PREPARE_STMT) {
        n = n->prepare_stmt->query;
    }
    struct statement_text sql = {(const char *)parsed_sql(p).data,
                                 redact_query_key(parsed_text(p, i))};
    return plan_node(f, env, sql, n, param_types, nparams, values, is_cursor, no_findings, out);
}

struct status *plan_statement(struct fiber *f, const struct plan_env *env, const struct parsed *p,
                              int i, const type_oid *param_types, int nparams, struct plan **out)
{
    return plan_parsed(f, env, p, i, param_types, nparams, NULL, out);
}

/* A plan is custom if it has values, even none. */
static const struct datum *custom_values(const struct datum *values)
{
    static const struct datum none[1];
    return values != NULL ? values : none;
}

struct status *plan_custom(struct fiber *f, const struct plan_env *env, const struct parsed *p,
                           int i, const type_oid *types, int nparams, const struct datum *values,
                           struct plan **out)
{
    return plan_parsed(f, env, p, i, types, nparams, custom_values(values), out);
}

struct status *plan_explain(struct fiber *f, const struct plan_env *env, const struct parsed *p,
                            int i, struct plan *inner, struct plan **out)
{
    struct plan *x = plan_new(env);
    struct analyzer z = {
        .q = x->q, .a = x->arena, .f = f, .env = env, .sql = (const char *)parsed_sql(p).data};
    const PgQuery__Node *n = parsed_node(p, i);
    struct status *st = explain_options(&z, x, n->explain_stmt);
    if (st != NULL) {
        plan_unref(x);
        return st;
    }
    x->io_key = inner->io_key;
    x->is_replica = inner->is_replica;
    x->inner = plan_ref(inner);
    explain_columns(x, n->explain_stmt, true);
    *out = x;
    return NULL;
}

struct status *plan_source(struct fiber *f, const struct plan_env *env,
                           const struct query_source *q, struct plan **out)
{
    struct plan_env own = *env;
    own.kept = q->kept;
    return plan_node(f, &own, no_text, q->node, q->nparams > 0 ? q->types : NULL, q->nparams,
                     env->is_definition ? NULL : custom_values(q->params), false, no_findings, out);
}

struct status *plan_subquery(struct fiber *f, const struct plan_env *env, const PgQuery__Node *n,
                             struct plan **out)
{
    return plan_node(f, env, no_text, n, NULL, 0, custom_values(NULL), false, no_findings, out);
}

struct plan *plan_ref(struct plan *p)
{
    p->refs++;
    return p;
}

void plan_unref(struct plan *p)
{
    if (p == NULL || --p->refs > 0) {
        return;
    }
    plan_unref(p->inner);
    catalog_unref(p->catalog);
    arena_destroy(p->arena);
}

uint64_t plan_shape(const struct plan *p)
{
    return p->shape != 0 ? p->shape : p->query_id;
}

void plan_set_shape(struct plan *p, uint64_t shape)
{
    p->shape = shape;
}

uint64_t *plan_query_id(struct plan *p)
{
    return &p->query_id;
}

bool plan_is_for(const struct plan *p, const struct type_io *io)
{
    /* Its literals keep the values that they were given when it was made, as in PostgreSQL. */
    const struct plan *planned = p->inner != NULL ? p->inner : p;
    return p->io_key == type_io_key(io) || !planned->q->assumes_default_io;
}

bool plan_is_for_role(const struct plan *p, const struct plan_env *env)
{
    return authority_key(p->q->by) == authority_key(env->authority) &&
           p->q->refuses_policies == env->refuses_policies && p->is_replica == env->is_replica &&
           p->controls_key == env->controls.key && p->avoids_inlining == env->avoids_inlining &&
           p->avoids_pushdown == env->avoids_pushdown && p->avoids_indexes == env->avoids_indexes &&
           p->avoids_catalog_shortcuts == env->avoids_catalog_shortcuts &&
           p->old_snapshot == env->old_snapshot && p->postgres_version == env->postgres_version;
}

struct rights *plan_rights(const struct plan *p)
{
    return p->inner != NULL ? plan_rights(p->inner) : p->q->rights;
}

bool plan_is_valid(const struct plan *p, const struct catalog *c)
{
    if (p->revision == catalog_revision(c)) {
        return true;
    }
    return !catalog_is_overlay(p->revision) && !catalog_is_overlay(catalog_revision(c)) &&
           plan_is_same(p, c);
}

bool plan_has_path(const struct plan *p, const uint32_t *path, int n)
{
    return p->npath == n && memcmp(p->path, path, sizeof(*path) * (size_t)n) == 0;
}

bool plan_is_same(const struct plan *p, const struct catalog *c)
{
    struct name_scope made = {p->catalog, p->path, p->npath};
    if (c != p->catalog && catalog_zones(c) != catalog_zones(p->catalog)) {
        return false;
    }
    if (p->routines != NULL &&
        !(routine_uses_are_current(p->routines, c) && name_uses_are_current(p->routines, made, c))) {
        return false;
    }
    for (int i = 0; i < p->ndeps; i++) {
        const Sherd__V1__TableDesc *t = catalog_table_by_id(c, p->deps[i].id);
        if (t == NULL || t->version != p->deps[i].version) {
            return false;
        }
    }
    for (int i = 0; i < p->q->noids;
         i++) { /* an object of the name may have come in place of the old one */
        uint32_t oid = p->q->oids[i];
        if (catalog_table_by_id(p->catalog, oid) != catalog_table_by_id(c, oid) ||
            catalog_sequence_by_id(p->catalog, oid) != catalog_sequence_by_id(c, oid)) {
            return false;
        }
    }
    for (int i = 0; i < p->q->ntypes; i++) { /* descriptors that stay are shared by the snapshots */
        if (catalog_type_by_id(c, p->q->types[i]->id) != p->q->types[i]) {
            return false;
        }
    }
    for (enum extension e = 1; p->q->extensions >> e != 0; e++) {
        uint32_t database = p->q->extensions_database;
        const char *name = extension_def(e)->name;
        if (catalog_extension(c, database, name) != catalog_extension(p->catalog, database, name)) {
            return false;
        }
    }
    return p->inner != NULL
               ? plan_is_same(p->inner, c)
               : p->revision == catalog_revision(c) || rights_has_same_policies(p->q->rights, c);
}

bool plan_reads_catalog(const struct plan *p)
{
    return p->reads_catalog || (p->inner != NULL && plan_reads_catalog(p->inner));
}

struct routine_uses *plan_routine_calls(const struct plan *p)
{
    if (p->inner != NULL) {
        return p->explain->analyze ? plan_routine_calls(p->inner) : NULL;
    }
    return p->routines != NULL && p->routines->ncalls > 0 ? p->routines : NULL;
}

const struct routine *plan_procedure(const struct plan *p)
{
    return p->q->procedure;
}

bool plan_needs_lease(const struct plan *p)
{
    return p->needs_lease || (p->inner != NULL && plan_needs_lease(p->inner));
}

bool plan_uses_objects(const struct plan *p)
{
    return p->inner != NULL ? plan_uses_objects(p->inner)
                            : p->needs_lease || p->ndeps > 0 || p->q->ntypes > 0 || p->q->noids > 0;
}

bool plan_calls_by_name(const struct plan *p)
{
    return p->inner != NULL ? plan_calls_by_name(p->inner)
                            : p->routines != NULL && p->routines->names != NULL;
}

bool plan_notifies(const struct plan *p)
{
    return p->q->notifies || (p->inner != NULL && p->inner->q->notifies);
}

bool plan_wants_values(const struct plan *p)
{
    return p->wants_values;
}

bool plan_reads_clock(const struct plan *p)
{
    return p->reads_clock || (p->inner != NULL && p->inner->reads_clock);
}

int plan_deps(const struct plan *p, const struct plan_dep **out)
{
    while (p->inner != NULL) {
        p = p->inner;
    }
    *out = p->deps;
    return p->ndeps;
}

const char *plan_changed_after(const struct plan *p, uint64_t timestamp, bool allows_additions)
{
    for (int i = 0; i < p->ndeps; i++) {
        const Sherd__V1__TableDesc *t = catalog_table_by_id(p->catalog, p->deps[i].id);
        bool is_readable =
            t == NULL || t->changed_at <= timestamp ||
            (allows_additions && t->readable_since != 0 && t->readable_since - 1 <= timestamp);
        if (!is_readable) {
            return t->name;
        }
    }
    return p->inner != NULL ? plan_changed_after(p->inner, timestamp, allows_additions) : NULL;
}

enum plan_tag plan_tag(const struct plan *p)
{
    return p->tag;
}

bool plan_is_read_only(const struct plan *p)
{
    if (p->tag == PLAN_EXPLAIN) {
        return !p->explain->analyze || plan_is_read_only(p->inner);
    }
    return !plan_writes(p) && !p->q->has_locks;
}

bool plan_writes(const struct plan *p)
{
    return p->write != NULL || p->nparts > 0;
}

bool plan_locks_ahead(const struct plan *p)
{
    return p->locks_ahead;
}

bool plan_writes_within(const struct plan *p, uint32_t schema_id)
{
    p = p->inner != NULL ? p->inner : p;
    bool is_within = p->write == NULL || p->write->t.table->schema_id == schema_id;
    for (int i = 0; i < p->nparts; i++) {
        is_within &= p->parts[i]->t.table->schema_id == schema_id;
    }
    for (int i = 0; p->q->has_locks && i < p->q->ndeps; i++) {
        is_within &= p->q->deps[i]->schema_id == schema_id;
    }
    return is_within;
}

int plan_columns(const struct plan *p, const struct plan_column **out)
{
    bool is_select = p->tag == PLAN_SELECT && p->q->procedure == NULL;
    *out = p->q->ncolumns > 0 || is_select ? p->q->columns : NULL;
    return p->q->ncolumns;
}

int plan_params(const struct plan *p, const type_oid **out)
{
    *out = p->q->param_types;
    return p->q->nparams;
}

type_oid plan_param_described(const struct plan *p, int index)
{
    return param_described_type(p->inner != NULL ? p->inner->q : p->q, index);
}

enum large_use large_use_of_plan(const struct plan *p)
{
    if (p->inner != NULL) {
        return p->explain->analyze ? large_use_of_plan(p->inner) : LARGE_USE_NONE;
    }
    /* Some system relations show them, and others are queries over those. */
    return p->q->large_use == LARGE_USE_NONE && p->q->shows_catalog ? LARGE_USE_READS
                                                                    : p->q->large_use;
}

bool plan_stats_are_current(const struct router *r, const struct plan *p)
{
    p = p->inner != NULL ? p->inner : p;
    return stats_are_current(r, p->stats, p->deps, p->ndeps) && plan_pin_is_current(r, p);
}
