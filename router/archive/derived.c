/* See derived.h. */
#include "derived.h"

#include "analyze/analyze.h"
#include "analyze/refused.h"
#include "analyze/routine/index_code.h"
#include "analyze/routine/key_rules.h"
#include "base/log.h"
#include "base/loop/parking.h"
#include "catalog/catalog_names.h"
#include "catalog/definition.h"
#include "catalog/extensions/cron_members.h"
#include "catalog/extensions/reference_systems.h"
#include "catalog/names.h"
#include "catalog/permitted.h"
#include "exec/exec.h"
#include "metadata/large_catalog.h"
#include "session/internal.h"
#include "sql/acl_item.h"
#include "sql/spatial/index.h"

#define OUTDATED_COLUMN "generated column \""
#define KEEPS_OLD_VALUES OUTDATED_COLUMN "%s\" keeps its old values"
#define JOBS_REASON "their roles have been renamed or are missing"
#define SPATIAL_REASON "with this cluster's GEOS and PROJ, "

struct spatial_rule {
    const struct expr *e;
    int ordinal; /* of a generated column, or -1 */
    const char *name;
    struct spatial_rule *next;
};

struct derived {
    struct fiber *f;
    const struct restore *x;
    const Sherd__V1__TableDesc *t;
    struct omissions *omitted;
    struct value_ids ids;
    struct plan_env env;
    struct type_io io;
    struct eval_ctx eval;
    struct table_write rules; /* analyzed when the first row needs them */
    bool has_rules, has_constants;
    struct batch row;
    bool *is_changed; /* by ordinal */
    size_t at;        /* the column that is being renumbered */
    bool reads_change;
    struct spatial_rule *spatial; /* those that no row has violated yet */
    bool has_listed_spatial, calls_spatial;
    const Sherd__V1__ColumnDesc *job_role, *job_is_active; /* set if derived_checks_jobs() */
};

static bool selects_search(uint32_t oid)
{
    return type_is_user(oid) && (type_user_kind(oid) == USER_SEARCH_CONFIG ||
                                 type_user_kind(oid) == USER_SEARCH_DICTIONARY);
}

/* Whether the text, or the bound body of an immutable function that it calls, uses an id as a value. */
static bool computes_with_ids(const char *sql, descriptor_find find, const void *ctx)
{
    if (sql[0] == '\0') {
        return false;
    }
    SCOPED_ARENA(a);
    struct id_map seen = {.a = a};
    struct text {
        const char *sql;
        struct text *next;
    } first = {sql, NULL};
    for (struct text *at = &first; at != NULL; at = at->next) {
        struct id_scanner scanner = {.sql = at->sql};
        struct id_token token;
        while (id_scanner_next(&scanner, &token)) {
            if (scanner.list_end != 0 && token.oid >= OID_FIRST_OF_USERS &&
                !selects_search(token.oid)) {
                return true;
            }
            const Sherd__V1__RoutineDesc *r =
                id_map_get(&seen, token.oid) == 0 ? find(ctx, KIND_ROUTINE, token.oid) : NULL;
            id_map_put(&seen, token.oid, 1);
            for (size_t i = 0; r != NULL && r->volatility == 'i' && i < r->n_statements; i++) {
                struct text *body = ARENA_NEW(a, struct text);
                *body = (struct text){r->statements[i]->query_sql, at->next};
                at->next = body;
            }
        }
    }
    return false;
}

static bool checks_compute_with_ids(Sherd__V1__ConstraintDesc *const *checks, size_t count,
                                    descriptor_find find, const void *ctx)
{
    bool computes = false;
    for (size_t i = 0; i < count; i++) {
        computes |= computes_with_ids(checks[i]->check_sql, find, ctx);
    }
    return computes;
}

bool table_computes_with_ids(const Sherd__V1__TableDesc *t, descriptor_find find, const void *ctx)
{
    enum { LEVELS_MAX = 1000 }; /* A damaged backup may have a cycle. */
    bool computes = checks_compute_with_ids(t->constraints, t->n_constraints, find, ctx);
    for (size_t i = 0; i < t->n_columns; i++) {
        computes |= computes_with_ids(t->columns[i]->generated_sql, find, ctx);
        const Sherd__V1__TypeDesc *domain = find(ctx, KIND_TYPE, id_of_oid(t->columns[i]->domain));
        for (int n = 0; domain != NULL && n < LEVELS_MAX; n++) {
            computes |= checks_compute_with_ids(domain->checks, domain->n_checks, find, ctx);
            domain = find(ctx, KIND_TYPE, id_of_oid(domain->below));
        }
    }
    for (size_t i = 0; i < t->n_indexes; i++) {
        computes |= computes_with_ids(t->indexes[i]->where_sql, find, ctx);
    }
    for (int n = 0; t != NULL && n < LEVELS_MAX; n++) {
        for (size_t i = 0; t->partition_key != NULL && i < t->partition_key->n_columns; i++) {
            computes |= computes_with_ids(t->partition_key->columns[i]->sql, find, ctx);
        }
        t = find(ctx, KIND_TABLE, t->parent_id);
    }
    return computes;
}

const void *find_in_catalog(const void *catalog, enum object_kind kind, uint32_t id)
{
    if (kind == KIND_ROUTINE) {
        return catalog_routine_by_id(catalog, id);
    }
    return kind == KIND_TABLE ? (const void *)catalog_table_by_id(catalog, id)
                              : catalog_type_by_id(catalog, id);
}

struct derived *derived_open(struct fiber *f, const struct restore *x,
                             const Sherd__V1__TableDesc *t, struct omissions *omitted)
{
    struct arena *a = omitted->a;
    struct derived *w = ARENA_NEW(a, struct derived);
    *w = (struct derived){.f = f, .x = x, .t = t, .omitted = omitted};
    w->ids = id_map_for_values(&x->ids, x->plan->is_of_other_cluster);
    w->io = (struct type_io){.names = &database_names, .names_ctx = &w->env};
    w->env = (struct plan_env){.router = x->d->router,
                               .catalog = catalog_working_copy(x->d->catalog, a),
                               .database_id = t->database_id,
                               .io = &w->io,
                               .authority = authority_of_system(EXEMPT_STORED_VALUES),
                               .is_replica = true,
                               .fires_no_triggers = true};
    w->eval = reference_eval_ctx(a, &w->env, NULL);
    w->has_constants = table_computes_with_ids(t, find_in_catalog, w->env.catalog);
    w->is_changed = ARENA_ARRAY(a, bool, t->n_columns);
    w->row = (struct batch){.ncols = (int)t->n_columns, .nrows = 1, .cap = 1};
    w->row.cols = ARENA_ARRAY(a, struct datum *, t->n_columns);
    w->row.types = ARENA_ARRAY(a, uint32_t, t->n_columns);
    if (x->plan->checks_jobs && cron_schedule_column(w->env.catalog, t) != NULL) {
        w->job_role = table_column(t, "username");
        w->job_is_active = table_column(t, "active");
    }
    return w;
}

static struct status *report(struct derived *w, uint32_t oid, const char *reason)
{
    for (int i = 0; i < w->omitted->n; i++) {
        if (w->omitted->v[i]->oid == oid && strcmp(w->omitted->v[i]->reason, reason) == 0) {
            return NULL;
        }
    }
    return omitted_add(w->omitted, w->t, oid, reason);
}

static struct status *analyze_rules(struct derived *w)
{
    Sherd__V1__TableDesc *bare = ARENA_NEW(w->omitted->a, Sherd__V1__TableDesc);
    *bare = *w->t;
    bare->n_indexes = 1;
    bare->index_code = NULL;
    w->has_rules = true;
    struct status *st = table_write_make(w->f, &w->env, w->omitted->a, bare, NULL, &w->rules);
    if (!error_is_of_data(st)) {
        return st;
    }
    w->rules = (struct table_write){0};
    const char *reason = arena_strdup(w->omitted->a, st->message);
    status_free(st);
    return report(w, w->t->id, reason);
}

static void see_column(void *ctx, int ordinal)
{
    struct derived *w = ctx;
    w->reads_change |= w->is_changed[ordinal];
}

/* sql is NULL if e is made of several texts. */
static bool may_differ(struct derived *w, const struct expr *e, const char *sql)
{
    w->reads_change = w->has_constants &&
                      (sql == NULL || computes_with_ids(sql, find_in_catalog, w->env.catalog));
    expr_vars(e, see_column, w);
    return w->reads_change;
}

static struct status *evaluate(struct derived *w, const struct expr *e, struct datum *out,
                               bool *out_failed)
{
    const struct permitted *p = NULL;
    TRY(expr_permit(&w->env, e, &p));
    bool was_allowed = fiber_allow_parking(true);
    struct status *st = permitted_eval(&w->eval, p, &w->row, NULL, 1, out);
    (void)fiber_allow_parking(was_allowed);
    *out_failed = error_is_of_data(st) && status_consume(st);
    return *out_failed ? NULL : st;
}

/* A new value of such a column could conflict with other rows, which only a statement can check. */
static bool is_in_key(const Sherd__V1__TableDesc *t, uint32_t ordinal)
{
    bool is = false;
    for (size_t i = 0; i < t->n_indexes; i++) {
        const Sherd__V1__IndexDesc *ix = t->indexes[i];
        is |= (i == 0 || ix->unique || ix->exclude_method[0] != '\0') &&
              index_has_column(ix, ordinal);
    }
    for (size_t i = 0; i < t->n_constraints; i++) {
        const Sherd__V1__ConstraintDesc *key = t->constraints[i];
        for (size_t k = 0; key->ref_table_id != 0 && k < key->n_ordinals; k++) {
            is |= key->ordinals[k] == ordinal;
        }
    }
    return is;
}

static bool is_same_value(const struct row_column *column, const struct datum *x,
                          const struct datum *y)
{
    SCOPED_BUF(of_x);
    SCOPED_BUF(of_y);
    row_encode(&of_x, column, 1, x);
    row_encode(&of_y, column, 1, y);
    return slice_eq(buf_slice(&of_x), buf_slice(&of_y));
}

static struct status *generate(struct derived *w, const struct set_item *rule, struct datum *io)
{
    const Sherd__V1__ColumnDesc *c = w->t->columns[rule->ordinal];
    if (!may_differ(w, rule->value, c->generated_sql)) {
        return NULL;
    }
    struct datum value = DATUM_NULL;
    bool failed = expr_calls_unsealed(rule->value); /* Such a call needs a session. */
    TRY(failed ? NULL : evaluate(w, rule->value, &value, &failed));
    if (!failed && is_same_value(&w->rules.row_columns[c->ordinal], io, &value)) {
        return NULL;
    }
    if (failed || (value.is_null && c->not_null) || is_in_key(w->t, c->ordinal)) {
        return report(w, w->t->id, arena_printf(w->eval.arena, KEEPS_OLD_VALUES, c->name));
    }
    *io = value;
    w->is_changed[c->ordinal] = true;
    return NULL;
}

/* k is NULL for a domain. As in sherd_check(), only immutable conditions are expected to hold. */
static struct status *test_check(struct derived *w, const Sherd__V1__ConstraintDesc *k,
                                 const struct expr *e)
{
    if ((k != NULL && !k->validated) || !may_differ(w, e, k != NULL ? k->check_sql : NULL) ||
        expr_is_stable(e) || expr_is_volatile(e)) {
        return NULL;
    }
    if (expr_calls_unsealed(e)) {
        return report(w, w->t->id, "a check that calls a function was not tested again");
    }
    struct datum holds = DATUM_NULL;
    bool failed = false;
    TRY(evaluate(w, e, &holds, &failed));
    if (!failed && (holds.is_null || holds.i != 0)) {
        return NULL;
    }
    return k != NULL ? report(w, k->oid, "a row violates a check under the new ids of objects")
                     : report(w, w->t->id, "a value violates its domain");
}

static struct status *test_bound(struct derived *w)
{
    if (w->rules.bound == NULL || !may_differ(w, w->rules.bound, NULL)) {
        return NULL;
    }
    struct datum holds = DATUM_NULL;
    bool failed = false;
    TRY(evaluate(w, w->rules.bound, &holds, &failed));
    if (!failed && !holds.is_null && holds.i != 0) {
        return NULL;
    }
    if (w->x->plan->manifest[0] == '\0') { /* It is a copy, whose original can be changed. */
        return status_new(
            UNSUPPORTED,
            "the parent of table \"%s\" is partitioned by ids of objects, which differ in a copy; "
            "partition it by list on the column itself",
            w->t->name);
    }
    return report(w, w->t->parent_id, "its parent is partitioned by ids of objects, which change");
}

/* Only a statement can compare a row with the others. */
static struct status *note_exclusions(struct derived *w)
{
    for (size_t i = 1; i < w->t->n_indexes; i++) {
        const Sherd__V1__IndexDesc *ix = w->t->indexes[i];
        if (ix->exclude_method[0] != '\0' && index_is_computed(w->t, ix)) {
            return report(w, w->t->id,
                          arena_printf(w->eval.arena,
                                       "exclusion constraint \"%s\" was not tested again",
                                       ix->name));
        }
    }
    return NULL;
}

static uint32_t map_type(const void *ctx, uint32_t oid)
{
    const struct derived *w = ctx;
    return w->ids.map(w->ids.ctx, oid);
}

static uint32_t map_value(const void *ctx, uint32_t oid)
{
    const struct derived *w = ctx;
    uint32_t fresh = w->ids.map_value(w->ids.ctx, oid);
    w->is_changed[w->at] |= fresh != oid && !selects_search(oid);
    return fresh;
}

bool derived_checks_jobs(const struct derived *w)
{
    return w->job_role != NULL && w->job_role->type == TYPE_TEXT && w->job_is_active != NULL &&
           w->job_is_active->type == TYPE_BOOL;
}

bool derived_is_of_jobs(const Sherd__V1__OmittedIndex *x)
{
    return strcmp(x->reason, JOBS_REASON) == 0;
}

static struct status *check_job(struct derived *w, struct datum *row)
{
    const struct datum *role = &row[w->job_role->ordinal];
    struct datum *is_active = &row[w->job_is_active->ordinal];
    if (role->is_null || is_active->is_null || is_active->i == 0) {
        return NULL;
    }
    for (size_t i = 0; i < w->x->plan->n_job_role_names; i++) {
        if (slice_eq(datum_slice(role), slice_str(w->x->plan->job_role_names[i]))) {
            return NULL;
        }
    }
    *is_active = datum_bool(false);
    return report(w, w->t->id, JOBS_REASON);
}

struct status *derived_renumber(struct derived *w, struct arena *a, const struct row_column *from,
                                struct datum *row)
{
    const struct value_ids ids = {map_type, map_value, w};
    bool has_changes = w->has_constants;
    w->eval.arena = w->row.arena = a;
    for (size_t i = 0; i < w->t->n_columns; i++) {
        w->at = i;
        w->is_changed[i] = false;
        w->row.cols[i] = &row[i];
        w->row.types[i] = w->t->columns[i]->type;
        row[i] = w->t->columns[i]->dropped ? DATUM_NULL : row[i];
        TRY(value_renumber(a, &ids, from[i].type, &row[i]));
        has_changes |= w->is_changed[i];
    }
    if (derived_checks_jobs(w)) {
        TRY(check_job(w, row));
    }
    if (!has_changes) {
        return NULL;
    }
    TRY(w->has_rules ? NULL : analyze_rules(w));
    for (int i = 0; i < w->rules.ngenerated - w->rules.nvirtual; i++) {
        TRY(generate(w, &w->rules.generated[i], &row[w->rules.generated[i].ordinal]));
    }
    for (int i = 0; i < w->rules.nchecks; i++) {
        TRY(test_check(w, w->rules.checks[i], w->rules.check_exprs[i]));
    }
    TRY(note_exclusions(w));
    return test_bound(w);
}

static void see_call(struct expr **node, void *ctx)
{
    struct derived *w = ctx;
    const struct func_def *f = (*node)->func;
    if (f != NULL) {
        w->calls_spatial |= f->routine_id != 0
                                ? routine_uses_spatial_library(&w->env, w->t, f->routine_id)
                                : func_uses_spatial_library(f);
    }
}

static struct status *add_if_spatial(struct derived *w, const struct expr *e, int ordinal,
                                     const char *name)
{
    struct expr *root = (struct expr *)(uintptr_t)e;
    w->calls_spatial = false;
    expr_walk(&root, see_call, w);
    if (!w->calls_spatial || expr_is_stable(e) || expr_is_volatile(e)) {
        return NULL;
    }
    if (expr_calls_unsealed(e)) { /* Such a call needs a session. */
        const char *reason = arena_printf(w->omitted->a, SPATIAL_REASON "%s was not tested", name);
        return w->x->plan->is_of_other_cluster ? report(w, w->t->id, reason) : NULL;
    }
    struct spatial_rule *rule = ARENA_NEW(w->omitted->a, struct spatial_rule);
    *rule = (struct spatial_rule){e, ordinal, name, w->spatial};
    w->spatial = rule;
    return NULL;
}

static struct status *list_spatial_rules(struct derived *w)
{
    struct arena *a = w->omitted->a;
    w->has_listed_spatial = true;
    if (w->x->plan->manifest[0] == '\0' ||
        catalog_extension(w->env.catalog, w->t->database_id, "postgis") == NULL) {
        return NULL;
    }
    TRY(w->has_rules ? NULL : analyze_rules(w));
    for (int i = 0; i < w->rules.ngenerated - w->rules.nvirtual; i++) {
        const struct set_item *rule = &w->rules.generated[i];
        const char *name = w->t->columns[rule->ordinal]->name;
        TRY(add_if_spatial(w, rule->value, rule->ordinal,
                           arena_printf(a, "the expression of column \"%s\"", name)));
    }
    for (int i = 0; i < w->rules.nchecks; i++) {
        const Sherd__V1__ConstraintDesc *k = w->rules.checks[i];
        if (k == NULL || k->validated) {
            TRY(add_if_spatial(w, w->rules.check_exprs[i], -1,
                               k != NULL ? arena_printf(a, "constraint \"%s\"", k->name)
                                         : "the domain of a column"));
        }
    }
    return w->rules.bound != NULL ? add_if_spatial(w, w->rules.bound, -1, "the partition's bound")
                                  : NULL;
}

static bool satisfies(const struct derived *w, const struct spatial_rule *rule,
                      const struct datum *value)
{
    if (rule->ordinal >= 0) {
        return is_same_value(&w->rules.row_columns[rule->ordinal], w->row.cols[rule->ordinal],
                             value);
    }
    return value->is_null ? rule->e != w->rules.bound : value->i != 0;
}

struct status *derived_test_spatial(struct derived *w, struct arena *a, struct datum *row)
{
    TRY(w->has_listed_spatial ? NULL : list_spatial_rules(w));
    w->eval.arena = w->row.arena = a;
    for (size_t i = 0; w->spatial != NULL && i < w->t->n_columns; i++) {
        w->row.cols[i] = &row[i];
        w->row.types[i] = w->t->columns[i]->type;
    }
    for (struct spatial_rule **at = &w->spatial; *at != NULL;) {
        struct spatial_rule *rule = *at;
        struct datum value = DATUM_NULL;
        bool failed = false;
        TRY(evaluate(w, rule->e, &value, &failed));
        if (!failed && satisfies(w, rule, &value)) {
            at = &rule->next;
            continue;
        }
        *at = rule->next;
        TRY(report(w, w->t->id,
                   arena_printf(a, SPATIAL_REASON "a row does not match %s", rule->name)));
    }
    return NULL;
}

bool derived_is_spatial(const Sherd__V1__OmittedIndex *x)
{
    return slice_has_prefix(slice_str(x->reason), slice_str(SPATIAL_REASON));
}

static struct status *update_column(struct fiber *f, struct router *r, const struct catalog *c,
                                    const Sherd__V1__TableDesc *t, const char *column)
{
    SCOPED_ARENA(a);
    const Sherd__V1__DatabaseDesc *db = catalog_database_by_id(c, t->database_id);
    const Sherd__V1__SchemaDesc *schema = catalog_schema_by_id(c, t->schema_id);
    if (db == NULL || schema == NULL) {
        return NULL; /* It has been dropped since. */
    }
    struct internal *own = NULL;
    struct internal_result result;
    struct internal_statement update = {
        .sql = arena_printf(a, "UPDATE ONLY %s.%s SET %s = DEFAULT", quote_name(a, schema->name),
                            quote_name(a, t->name), quote_name(a, column)),
        .role = OWNER_OF(c, t)};
    TRY(internal_open(f, r, (struct internal_login){ROLE_FIRST, db->name, "restore", true}, &own));
    internal_skip_triggers(own);
    struct status *st = internal_run(f, own, update, a, &result);
    internal_close(f, own);
    return st;
}

bool derived_is_outdated(const Sherd__V1__OmittedIndex *x)
{
    return x->oid == x->table_id &&
           slice_has_prefix(slice_str(x->reason), slice_str(OUTDATED_COLUMN));
}

static bool is_interruption(const struct router *r, const struct status *st)
{
    bool is_statement_timeout = strcmp(st->sqlstate, "57014") == 0;
    return r->is_closing || router_is_draining(r) || strncmp(st->sqlstate, "57P", 3) == 0 ||
           (error_is_transient(st) && !is_statement_timeout);
}

struct status *derived_recompute(struct fiber *f, const struct job_run *run,
                                 const Sherd__V1__OmittedIndex *x)
{
    SCOPED_ARENA(a);
    SCOPED_CATALOG(c, run->router);
    const Sherd__V1__TableDesc *t = catalog_table_by_id(c, x->table_id);
    if (t == NULL || !derived_is_outdated(x)) {
        return NULL;
    }
    const char *column = NULL;
    for (size_t i = 0; i < t->n_columns; i++) {
        const Sherd__V1__ColumnDesc *k = t->columns[i];
        if (k->generated_sql[0] != '\0' &&
            strcmp(x->reason, arena_printf(a, KEEPS_OLD_VALUES, k->name)) == 0) {
            column = k->name;
        }
    }
    struct status *st = column != NULL ? update_column(f, run->router, c, t, column)
                                       : status_new(NOT_FOUND, "the column has been altered");
    if (st == NULL || is_interruption(run->router, st)) {
        return st;
    }
    const Sherd__V1__DatabaseDesc *db = catalog_database_by_id(c, t->database_id);
    struct status *warning =
        status_sql(INVALID, "01000", "in table \"%s\" of database \"%s\", %s: %s", t->name,
                   db != NULL ? db->name : "", x->reason, st->message);
    status_free(st);
    LOGW("backup", "%s: %s", run->job->what, warning->message);
    job_notice(run->active,
               status_hint(warning, "Remove the cause, and run UPDATE ... SET column = DEFAULT."));
    return NULL;
}
