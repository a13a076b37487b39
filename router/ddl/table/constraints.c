/* When constraints are judged: DEFERRABLE in definitions, ALTER CONSTRAINT, SET CONSTRAINTS. */
#include "constraints.h"

#include "alter.h"

#include "analyze/analyze.h"
#include "analyze/rules/stale.h"
#include "catalog/mentions.h"
#include "catalog/names.h"
#include "catalog/triggers.h"
#include "ddl/partition/partition.h"
#include "ddl/rows.h"
#include "exec/write/exclusion.h"
#include "not_null.h"
#include "plan/index_use.h"
#include "router_internal.h"

/* ---- SET CONSTRAINTS ---- */

struct search {
    const struct catalog *catalog;
    const char *name;
    uint32_t schema;
    bool is_found, wants_deferrable, is_fixed;
    struct arena *a;
    struct deferred_mode *modes;
    int n, cap;
};

/* The constraint, and what stands for it in the partitions of t. */
static void add_mode(struct search *s, const Sherd__V1__TableDesc *t, uint32_t oid)
{
    if (s->n == s->cap) {
        size_t was = sizeof(*s->modes) * (size_t)s->cap;
        s->cap = s->cap * 2 + 4;
        s->modes = arena_grow(s->a, s->modes, was, sizeof(*s->modes) * (size_t)s->cap);
    }
    s->modes[s->n++] = (struct deferred_mode){oid, s->wants_deferrable, false};
    for (size_t i = 0; i < t->n_partitions; i++) {
        const Sherd__V1__TableDesc *part = catalog_table_by_id(s->catalog, t->partitions[i]);
        const Sherd__V1__IndexDesc *ix = partition_index(s->catalog, part, oid);
        if (ix != NULL) {
            add_mode(s, part, ix->oid);
        }
        for (size_t k = 0; k < part->n_constraints; k++) {
            if (part->constraints[k]->parent_oid == oid) {
                add_mode(s, part, part->constraints[k]->oid);
            }
        }
        for (size_t k = 0; k < t->n_triggers; k++) {
            if (t->triggers[k]->constraint_oid == oid) {
                add_mode(s, part, trigger_copy_of(part, t->triggers[k]->oid)->constraint_oid);
            }
        }
    }
}

static void see(struct search *s, const Sherd__V1__TableDesc *t, const char *name, uint32_t oid,
                Sherd__V1__Deferral d)
{
    if (strcmp(name, s->name) != 0) {
        return;
    }
    s->is_found = true;
    if (d == SHERD__V1__DEFERRAL__DEFERRAL_NEVER) {
        s->is_fixed = true;
    } else {
        add_mode(s, t, oid);
    }
}

static void see_table(struct search *s, const Sherd__V1__TableDesc *t)
{
    for (size_t i = 0; t->schema_id == s->schema && i < t->n_constraints; i++) {
        see(s, t, t->constraints[i]->name, t->constraints[i]->oid, t->constraints[i]->deferral);
    }
    for (size_t i = 0; t->schema_id == s->schema && i < t->n_triggers; i++) {
        const Sherd__V1__TriggerDesc *trigger = t->triggers[i];
        if (trigger->constraint_oid != 0) {
            see(s, t, trigger->name, trigger->constraint_oid, trigger->deferral);
        }
    }
    for (size_t i = 0; t->schema_id == s->schema && i < t->n_indexes; i++) {
        const Sherd__V1__IndexDesc *ix = t->indexes[i];
        if ((ix->constraint || ix->primary) && index_is_visible(t, ix)) {
            see(s, t, ix->name, ix->oid, ix->deferral);
        }
    }
}

static void search_schema(struct search *s, uint32_t schema)
{
    struct mentioners all = objects_named(s->catalog, s->a, s->name);
    s->schema = schema;
    for (int i = 0; i < all.n; i++) {
        if (hit_table(&all.v[i]) != NULL) {
            see_table(s, hit_table(&all.v[i]));
        }
    }
}

struct status *constraints_named(const struct plan_env *env, struct arena *a,
                                 const PgQuery__ConstraintsSetStmt *s, struct deferred_mode **out,
                                 int *out_n)
{
    struct search found = {.catalog = env->catalog, .wants_deferrable = s->deferred, .a = a};
    if (s->n_constraints == 0) {
        found.modes = ARENA_NEW(a, struct deferred_mode);
        found.modes[found.n++] = (struct deferred_mode){0, s->deferred, false};
    }
    for (size_t i = 0; i < s->n_constraints; i++) {
        const PgQuery__RangeVar *rv = s->constraints[i]->range_var;
        found.name = rv->relname;
        found.is_found = found.is_fixed = false;
        if (rv->schemaname[0] != '\0') {
            const Sherd__V1__SchemaDesc *in = plan_env_find(env, slice_str(rv->schemaname));
            if (in == NULL) {
                return status_sql(NOT_FOUND, "3F000", "schema \"%s\" does not exist",
                                  rv->schemaname);
            }
            search_schema(&found, in->id);
        }
        for (int k = 0; rv->schemaname[0] == '\0' && k < env->search_path_count && !found.is_found;
             k++) {
            search_schema(&found, env->search_path[k]);
        }
        if (!found.is_found) {
            return status_sql(NOT_FOUND, "42704", "constraint \"%s\" does not exist", rv->relname);
        }
        if (s->deferred && found.is_fixed) {
            return status_sql(INVALID, "42809", "constraint \"%s\" is not deferrable", rv->relname);
        }
    }
    *out = found.modes;
    *out_n = found.n;
    return NULL;
}

/* ---- definitions ---- */

static struct status *misplaced(const char *what)
{
    return status_sql(INVALID, "42601", "misplaced %s clause", what);
}

struct status *constraint_with_attributes(size_t n, PgQuery__Node *const *all, size_t i,
                                          PgQuery__Constraint *out, bool *is_attribute)
{
    *out = *all[i]->constraint;
    bool can = out->contype == PG_QUERY__CONSTR_TYPE__CONSTR_PRIMARY ||
               out->contype == PG_QUERY__CONSTR_TYPE__CONSTR_UNIQUE ||
               out->contype == PG_QUERY__CONSTR_TYPE__CONSTR_EXCLUSION ||
               out->contype == PG_QUERY__CONSTR_TYPE__CONSTR_FOREIGN;
    bool has_deferrable = false, has_initially = false;
    *is_attribute = false;
    for (size_t k = i; k < n; k++) {
        const char *what;
        bool *seen = &has_deferrable;
        switch (all[k]->constraint->contype) {
        case PG_QUERY__CONSTR_TYPE__CONSTR_ATTR_DEFERRABLE:
            what = "DEFERRABLE";
            break;
        case PG_QUERY__CONSTR_TYPE__CONSTR_ATTR_NOT_DEFERRABLE:
            what = "NOT DEFERRABLE";
            break;
        case PG_QUERY__CONSTR_TYPE__CONSTR_ATTR_DEFERRED:
            what = "INITIALLY DEFERRED";
            seen = &has_initially;
            break;
        case PG_QUERY__CONSTR_TYPE__CONSTR_ATTR_IMMEDIATE:
            what = "INITIALLY IMMEDIATE";
            seen = &has_initially;
            break;
        default:
            if (k == i) {
                continue;
            }
            return NULL;
        }
        if (k == i) { /* it was taken by the one before it, if that takes any */
            *is_attribute = true;
            return i == 0 ? misplaced(what) : NULL;
        }
        if (!can) {
            return misplaced(what);
        }
        if (*seen) {
            return status_sql(INVALID, "42601", "multiple %s clauses not allowed",
                              seen == &has_initially ? "INITIALLY IMMEDIATE/DEFERRED"
                                                     : "DEFERRABLE/NOT DEFERRABLE");
        }
        *seen = true;
        bool on = what[0] == 'D' || strcmp(what, "INITIALLY DEFERRED") == 0;
        if (seen == &has_initially) {
            out->initdeferred = on;
            out->deferrable |= on && !has_deferrable;
        } else {
            out->deferrable = on;
        }
        if (out->initdeferred && !out->deferrable) {
            return status_sql(INVALID, "42601",
                              "constraint declared INITIALLY DEFERRED must be DEFERRABLE");
        }
    }
    return NULL;
}

Sherd__V1__Deferral constraint_deferral(const PgQuery__Constraint *c)
{
    return c->initdeferred ? SHERD__V1__DEFERRAL__DEFERRAL_DEFERRED
           : c->deferrable ? SHERD__V1__DEFERRAL__DEFERRAL_IMMEDIATE
                           : SHERD__V1__DEFERRAL__DEFERRAL_NEVER;
}

void constraint_enforcement(const PgQuery__Constraint *c, Sherd__V1__ConstraintDesc *k)
{
    k->not_enforced = constraint_has(c, MARK_NOT_ENFORCED);
    k->validated = !k->not_enforced;
}

static struct status *check_alterable(const Sherd__V1__TableDesc *t, const PgQuery__Constraint *as,
                                      bool is_foreign, bool keeps_timing)
{
    if (!is_foreign && !keeps_timing) {
        return status_sql(INVALID, "42809",
                          "constraint \"%s\" of relation \"%s\" is not a foreign key constraint",
                          as->conname, t->name);
    }
    if (!is_foreign && constraint_has(as, MARK_ENFORCED | MARK_NOT_ENFORCED)) {
        return status_sql(INVALID, "42809",
                          "cannot alter enforceability of constraint \"%s\" of relation \"%s\"",
                          as->conname, t->name);
    }
    return constraint_has(as, MARK_INHERIT | MARK_NO_INHERIT)
               ? status_sql(INVALID, "42809",
                            "constraint \"%s\" of relation \"%s\" is not a not-null constraint",
                            as->conname, t->name)
               : NULL;
}

struct status *alter_constraint(struct ddl *d, const Sherd__V1__TableDesc *old,
                                const PgQuery__AlterTableCmd *c)
{
    const PgQuery__Constraint *as = c->def->constraint;
    Sherd__V1__TableDesc *t;
    TRY(copy_table(d, old, &t));
    Sherd__V1__ConstraintDesc *k = find_constraint(t, as->conname);
    bool is_there = k != NULL || not_null_meant(d, t, as->conname) != NULL;
    for (size_t i = 0; i < t->n_indexes; i++) {
        is_there |= t->indexes[i]->constraint && strcmp(t->indexes[i]->name, as->conname) == 0;
    }
    if (!is_there) {
        return no_constraint(t, as->conname);
    }
    /* Without any clause, the command means NOT DEFERRABLE before 18, and nothing from then on. */
    bool is_bare = as->inhcount == MARK_KEEPS_TIMING;
    if (is_bare && env_postgres_version(&d->x->env) >= 18) {
        return NULL;
    }
    bool keeps_timing = !is_bare && constraint_has(as, MARK_KEEPS_TIMING);
    TRY(check_alterable(t, as, k != NULL && k->ref_table_id != 0, keeps_timing));
    if (k == NULL) {
        return status_new(INTERNAL, "ALTER CONSTRAINT has nothing to alter");
    }
    Sherd__V1__Deferral was = k->deferral;
    bool switches = constraint_has(as, k->not_enforced ? MARK_ENFORCED : MARK_NOT_ENFORCED);
    k->deferral = keeps_timing ? was : constraint_deferral(as);
    if (!switches) {
        return k->deferral == was ? NULL : commit_table(d, t);
    }
    constraint_enforcement(as, k);
    TRY(commit_table(d, t));
    if (k->ref_table_id != t->id) { /* Its writers have the key in their plans, or lack it. */
        TRY(check_nothing_pending(d, table_now(d, k->ref_table_id), "ALTER TABLE"));
        TRY(lock_referenced(d, k->ref_table_id));
        TRY(ddl_apply(d));
    }
    return k->validated ? validate_constraint(d, t, k) : NULL;
}

/* ---- proofs ---- */

/* A check lets NULL pass, so it proves something only if it cannot be NULL. */
static bool is_never_null(const Sherd__V1__TableDesc *t, const struct expr *e)
{
    if (e->kind == EXPR_COLUMN || e->kind == EXPR_CONST) {
        return e->kind == EXPR_CONST ? !e->value.is_null : t->columns[e->index]->not_null;
    }
    const char *op = e->kind == EXPR_CALL ? e->func->op : NULL;
    bool is = e->kind == EXPR_AND || e->kind == EXPR_OR || e->kind == EXPR_NOT ||
              e->kind == EXPR_IN || (op != NULL && op[strspn(op, "<=>")] == '\0');
    for (int i = 0; i < e->nargs && is; i++) {
        is = is_never_null(t, e->args[i]);
    }
    return is || e->kind == EXPR_IS_NULL;
}

struct status *checks_prove(struct ddl *d, const Sherd__V1__TableDesc *t, const char *sql,
                            bool *out)
{
    struct expr **known = ARENA_ARRAY(d->a, struct expr *, t->n_constraints + 1), *wanted;
    int n = 0;
    for (size_t i = 0; i < t->n_constraints; i++) {
        const Sherd__V1__ConstraintDesc *k = t->constraints[i];
        if (k->ref_table_id == 0 && k->validated &&
            !ruled_is_stale(d->f, &d->x->env, t, ruled_check(k))) {
            TRY(inspect_table_expr(d->f, &d->x->env, t, k->check_sql, d->a, &known[n]));
            n += is_never_null(t, known[n]);
        }
    }
    TRY(inspect_table_expr(d->f, &d->x->env, t, sql, d->a, &wanted));
    *out = conditions_imply(n, known, wanted, NULL);
    return NULL;
}

/* ---- what is under way ---- */

struct status *check_nothing_pending(struct ddl *d, const Sherd__V1__TableDesc *t, const char *what)
{
    if (d->x == NULL || d->x->deferred == NULL) {
        return NULL;
    }
    if (d->x->env.session != NULL && ddl_hooks(d)->session.is_using(d->x->env.session, t->id)) {
        return status_sql(INVALID, "55006",
                          "cannot %s \"%s\" because it is being used by active queries in this "
                          "session",
                          what, t->name);
    }
    /* PostgreSQL defers a unique check only for a key that had a duplicate. */
    TRY(deferred_settle_keys(d->f, d->x, t->id));
    return deferred_has(d->x->deferred, t->id)
               ? status_sql(INVALID, "55006",
                            "cannot %s \"%s\" because it has pending trigger events", what, t->name)
               : NULL;
}

static struct status *check_periods(struct ddl *d, const Sherd__V1__TableDesc *t,
                                    const Sherd__V1__IndexDesc *ix)
{
    bool any = false;
    const Sherd__V1__ColumnDesc *period = index_period(t, ix);
    TRY(check_period_type(period));
    TRY(query_has_rows(d, t,
                       arena_printf(d->a,
                                    "SELECT 1 FROM ONLY %s WHERE pg_catalog.isempty(%s) LIMIT 1",
                                    table_ref(d, t), quoted(d, period->name)),
                       &any));
    return any ? empty_period(t, period) : NULL;
}

struct status *check_no_duplicates(struct ddl *d, const Sherd__V1__TableDesc *t,
                                   const Sherd__V1__IndexDesc *ix)
{
    if (index_is_exclusion(ix)) {
        TRY(ix->without_overlaps ? check_periods(d, t, ix) : NULL);
        return is_empty_new(d, t) ? NULL : exclusion_validate(d->f, d->x, t, ix);
    }
    if (ix->deferral == SHERD__V1__DEFERRAL__DEFERRAL_NEVER) {
        return NULL;
    }
    struct buf names = {0}, quoted_names = {0}, where = {0};
    for (size_t i = 0; i < ix->n_columns; i++) {
        const char *name = t->columns[ix->columns[i]->ordinal]->name;
        buf_printf(&names, "%s%s", i > 0 ? ", " : "", name);
        buf_printf(&quoted_names, "%s%s", i > 0 ? ", " : "", quoted(d, name));
        if (!ix->nulls_not_distinct) {
            buf_printf(&where, "%s%s IS NOT NULL", i > 0 ? " AND " : " WHERE ", quoted(d, name));
        }
    }
    buf_put_u8(&names, 0);
    buf_put_u8(&quoted_names, 0);
    buf_put_u8(&where, 0);
    bool any = false;
    char *key = NULL;
    struct status *st = query_first_key(
        d, t,
        arena_printf(d->a, "SELECT %s FROM ONLY %s%s GROUP BY %s HAVING count(*) > 1",
                     (char *)quoted_names.data, table_ref(d, t), (char *)where.data,
                     (char *)quoted_names.data),
        &any, &key);
    if (st == NULL && any) {
        st =
            status_about_table(status_detail(status_sql(CONSTRAINT, "23505",
                                                  "could not create unique index \"%s\"", ix->name),
                                       "Key (%s)=(%s) is duplicated.", (char *)names.data, key),
                         t, NULL, ix->name);
    }
    buf_deinit(&names);
    buf_deinit(&quoted_names);
    buf_deinit(&where);
    return st;
}
