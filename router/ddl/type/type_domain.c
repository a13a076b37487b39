/*
 * CREATE DOMAIN, ALTER DOMAIN.
 *
 * Whoever writes a column of a domain has the domain's checks in its plan, so a change of them is a
 * change of the tables that use it: their versions rise under ALTER TABLE's lock, and the rows that
 * are there are judged under it.
 */
#include "type.h"

#include "analyze/expr/domain.h"
#include "catalog/domain_not_null.h"
#include "catalog/names.h"
#include "catalog/permitted.h"
#include "collations.h"
#include "ddl/generated_names.h"
#include "ddl/literals.h"
#include "ddl/table/alter.h"
#include "router_internal.h"
#include "row_type.h"

#include <stdio.h>

/* ---- expressions ---- */

static Sherd__V1__ConstraintDesc *find_check(const Sherd__V1__TypeDesc *t, const char *name)
{
    for (size_t i = 0; i < t->n_checks; i++) {
        if (strcmp(t->checks[i]->name, name) == 0) {
            return t->checks[i];
        }
    }
    return NULL;
}

/* Kept in order of their names: so they are judged. */
static struct status *add_check(struct ddl *d, Sherd__V1__TypeDesc *t, const PgQuery__Constraint *c,
                                uint32_t oid, Sherd__V1__ConstraintDesc **out)
{
    bool is_named = c->conname != NULL && c->conname[0] != '\0';
    if (is_named && find_check(t, c->conname) != NULL) {
        return status_sql(ALREADY_EXISTS, "42710",
                          "constraint \"%s\" for domain \"%s\" already exists", c->conname,
                          t->name);
    }
    Sherd__V1__ConstraintDesc *k = ARENA_NEW(d->a, Sherd__V1__ConstraintDesc);
    sherd__v1__constraint_desc__init(k);
    k->oid = oid;
    k->name = is_named ? arena_strdup(d->a, c->conname) : choose_domain_check_name(d, t);
    k->kind = SHERD__V1__CONSTRAINT_KIND__CONSTRAINT_CHECK;
    k->validated = !c->skip_validation;
    TRY(expr_text(d, "", c->raw_expr, &k->check_sql));
    const Sherd__V1__TableDesc *value = domain_as_table(d->a, t->base_type, t->typmod);
    value->columns[0]->domain = t->below; /* It takes part in the choice of operators. */
    TRY(literals_fix(d, value, TYPE_BOOL, &k->check_sql));
    struct expr *e;
    TRY(domain_check_expr(d->f, &d->x->env, d->a, t->base_type, t->typmod, k->check_sql, &e));
    if (e->type != TYPE_BOOL) {
        return status_sql(INVALID, "42804", "argument of CHECK must be type boolean, not type %s",
                          type_shown(d->a, d->x->env.io, e->type, -1));
    }
    Sherd__V1__ConstraintDesc **checks =
        ARENA_ARRAY(d->a, Sherd__V1__ConstraintDesc *, t->n_checks + 1);
    size_t at = 0;
    while (at < t->n_checks && strcmp(t->checks[at]->name, k->name) < 0) {
        checks[at] = t->checks[at];
        at++;
    }
    checks[at] = k;
    for (size_t i = at; i < t->n_checks; i++) {
        checks[i + 1] = t->checks[i];
    }
    t->checks = checks;
    t->n_checks++;
    *out = k;
    return NULL;
}

static struct status *set_default(struct ddl *d, Sherd__V1__TypeDesc *t, PgQuery__Node *value)
{
    t->has_default = value != NULL;
    t->default_sql = arena_strdup(d->a, "");
    if (value == NULL) {
        return NULL;
    }
    TRY(expr_text(d, "", value, &t->default_sql));
    Sherd__V1__ColumnDesc c = SHERD__V1__COLUMN_DESC__INIT;
    Sherd__V1__TableDesc none = SHERD__V1__TABLE_DESC__INIT;
    c.name = t->name;
    c.type = t->base_type;
    c.typmod = t->typmod;
    c.has_default = true;
    none.name = (char *)(uintptr_t) "";
    TRY(literals_fix(d, &none, t->base_type, &t->default_sql));
    c.default_sql = t->default_sql;
    struct expr *e;
    return column_default_expr(d, &none, &c, &e);
}

/* ---- CREATE DOMAIN ---- */

static struct status *base_of(struct ddl *d, const PgQuery__CreateDomainStmt *s,
                              Sherd__V1__TypeDesc *t)
{
    type_oid type, domain;
    int32_t typmod;
    TRY(resolve_declared(d, s->type_name, &type, &typmod, &domain));
    if (type == TYPE_UNKNOWN || type == TYPE_VOID || type == TYPE_RECORD) {
        return status_sql(INVALID, "42804", "\"%s\" is not a valid base type for a domain",
                          type_find(type)->name);
    }
    if (domain != 0 && type_user_kind(domain) == USER_DOMAIN_ARRAY) {
        return status_hint(
            status_new(UNSUPPORTED, "domains over arrays of domains are not supported"),
            "Make it over an array of the type below, with a CHECK.");
    }
    t->base_type = type;
    t->typmod = typmod;
    t->below = domain;
    type_note_use(d, domain != 0 ? domain : type);
    return collation_declared(d, type, domain, s->coll_clause, &t->collation);
}

static struct status *not_possible(const char *what)
{
    return status_sql(INVALID, "42601", "%s constraints not possible for domains", what);
}

struct status *ddl_create_domain(struct ddl *d, const PgQuery__CreateDomainStmt *s)
{
    d->tag = "CREATE DOMAIN";
    Sherd__V1__TypeDesc *t;
    Sherd__V1__ConstraintDesc *k;
    TRY(type_begin(d, type_ref_of(s->domainname, s->n_domainname),
                   SHERD__V1__TYPE_KIND__TYPE_KIND_DOMAIN, (uint32_t)s->n_constraints + 1, &t));
    TRY(base_of(d, s, t));
    bool null = false;
    for (size_t i = 0; i < s->n_constraints; i++) {
        const PgQuery__Constraint *c = s->constraints[i]->constraint;
        switch (c->contype) {
        case PG_QUERY__CONSTR_TYPE__CONSTR_DEFAULT:
            if (t->has_default) {
                return status_sql(INVALID, "42601", "multiple default expressions");
            }
            TRY(set_default(d, t, c->raw_expr));
            break;
        case PG_QUERY__CONSTR_TYPE__CONSTR_NOTNULL:
        case PG_QUERY__CONSTR_TYPE__CONSTR_NULL:
            null |= c->contype == PG_QUERY__CONSTR_TYPE__CONSTR_NULL;
            t->not_null |= c->contype == PG_QUERY__CONSTR_TYPE__CONSTR_NOTNULL;
            if (null && t->not_null) {
                return status_sql(INVALID, "42601", "conflicting NULL/NOT NULL constraints");
            }
            break;
        case PG_QUERY__CONSTR_TYPE__CONSTR_CHECK:
            TRY(add_check(d, t, c, t->id + 1 + (uint32_t)i, &k));
            break;
        case PG_QUERY__CONSTR_TYPE__CONSTR_PRIMARY:
            return not_possible("primary key");
        case PG_QUERY__CONSTR_TYPE__CONSTR_UNIQUE:
            return not_possible("unique");
        case PG_QUERY__CONSTR_TYPE__CONSTR_FOREIGN:
            return not_possible("foreign key");
        case PG_QUERY__CONSTR_TYPE__CONSTR_EXCLUSION:
            return not_possible("exclusion");
        default:
            return status_new(UNSUPPORTED,
                              "specifying constraint deferrability not supported for domains");
        }
    }
    type_put_new(d, t);
    return ddl_apply(d);
}

/* ---- ALTER DOMAIN ---- */

/* Whether a value of the column is one that `sql` finds; VALUE in it is the value. */
static struct status *has_value(struct ddl *d, const Sherd__V1__TableDesc *t,
                                const Sherd__V1__ColumnDesc *c, const char *sql, bool *out)
{
    const char *column = quoted(d, c->name);
    const char *from =
        type_user_kind(c->domain) == USER_DOMAIN_ARRAY
            ? arena_printf(d->a, "%s, unnest(%s) AS value", table_alone(d, t), column)
            : arena_printf(d->a, "(SELECT %s AS value FROM %s) AS t", column, table_alone(d, t));
    return query_has_rows(d, t, arena_printf(d->a, "SELECT 1 FROM %s WHERE %s LIMIT 1", from, sql),
                          out);
}

/* The rows that are there must do for the domain as it is now. k: a new check; NULL: NOT NULL. */
static struct status *judge_rows(struct ddl *d, const Sherd__V1__TypeDesc *t,
                                 const Sherd__V1__ConstraintDesc *k)
{
    int n;
    const Sherd__V1__TableDesc **tables;
    TRY(type_tables(d, t, &tables, &n));
    TRY(row_type_refuse_stored(d, t->id));
    if (k != NULL) { /* As in PostgreSQL, it needs EXECUTE even if there are no rows. */
        struct expr *e;
        TRY(domain_check_expr(d->f, &d->x->env, d->a, t->base_type, t->typmod, k->check_sql, &e));
        TRY(expr_permit(&d->x->env, e, NULL));
    }
    const char *sql =
        k != NULL ? arena_printf(d->a, "NOT (%s)", k->check_sql)
                  : "pg_catalog.num_nulls(value) = 1"; /* IS NULL would ask about a row's fields. */
    for (int i = 0; i < n; i++) {
        /* A materialized view that has not been populated cannot be read. */
        bool has_rows = !table_is_view(tables[i]) && tables[i]->materialized != 1;
        for (size_t c = 0; c < tables[i]->n_columns && has_rows; c++) {
            const Sherd__V1__ColumnDesc *col = tables[i]->columns[c];
            bool any = false;
            if (!col->dropped && domain_is_over(d->catalog, col->domain, t)) {
                TRY(has_value(d, tables[i], col, sql, &any));
            }
            if (any) {
                struct status *st =
                    status_sql(CONSTRAINT, k != NULL ? "23514" : "23502",
                               "column \"%s\" of table \"%s\" contains %s", col->name, tables[i]->name,
                               k != NULL ? "values that violate the new constraint" : "null values");
                return status_about_table(st, tables[i], col->name, NULL);
            }
        }
    }
    return NULL;
}

/* Puts the domain, and locks the tables that use it. */
static struct status *change(struct ddl *d, const Sherd__V1__TypeDesc *t)
{
    int n;
    const Sherd__V1__TableDesc **tables;
    TRY(type_tables(d, t, &tables, &n));
    for (int i = 0; i < n; i++) {
        TRY(ddl_touch(d, tables[i]));
    }
    type_forget_uses(d,
                     t->id); /* The rows of a table that is added meanwhile would not be judged. */
    type_put(d, t);
    return ddl_apply(d);
}

static struct status *no_check(const Sherd__V1__TypeDesc *t, const char *name)
{
    return status_sql(NOT_FOUND, "42704", "constraint \"%s\" of domain \"%s\" does not exist", name,
                      t->name);
}

static struct status *drop_check(struct ddl *d, Sherd__V1__TypeDesc *t, const char *name,
                                 bool missing_ok)
{
    const Sherd__V1__ConstraintDesc *gone = find_check(t, name);
    const char *not_null = domain_not_null_name(&d->x->env, d->a, t);
    if (gone == NULL && not_null != NULL && strcmp(name, not_null) == 0) {
        t->not_null = false;
        return change(d, t);
    }
    if (gone == NULL) {
        if (!missing_ok) {
            return no_check(t, name);
        }
        ddl_notice(d, "constraint \"%s\" of domain \"%s\" does not exist, skipping", name, t->name);
        return NULL;
    }
    size_t n = 0;
    for (size_t i = 0; i < t->n_checks; i++) {
        if (t->checks[i] != gone) {
            t->checks[n++] = t->checks[i];
        }
    }
    t->n_checks = n;
    comments_forget(d, CLASS_PG_CONSTRAINT, gone->oid, 0);
    return change(d, t);
}

static struct status *find_domain(struct ddl *d, struct type_ref r, Sherd__V1__TypeDesc **out)
{
    const Sherd__V1__TypeDesc *old;
    TRY(type_ref_find(d, r, NEED_OWNER, &old));
    return old->kind == SHERD__V1__TYPE_KIND__TYPE_KIND_DOMAIN
               ? pb_copy(old, d->a, (void **)out)
               : status_sql(INVALID, "42809", "%s is not a domain", type_ref_text(d, r));
}

struct status *ddl_alter_domain(struct ddl *d, const PgQuery__AlterDomainStmt *s)
{
    d->tag = "ALTER DOMAIN";
    Sherd__V1__TypeDesc *t;
    Sherd__V1__ConstraintDesc *k = NULL;
    uint32_t oid;
    TRY(find_domain(d, type_ref_of(s->type_name, s->n_type_name), &t));
    bool adds_not_null = s->subtype[0] == 'C' &&
                         s->def->constraint->contype == PG_QUERY__CONSTR_TYPE__CONSTR_NOTNULL;
    char subtype = adds_not_null ? 'O' : s->subtype[0];
    switch (subtype) {
    case 'T':
        TRY(set_default(d, t, s->def));
        return change(d, t);
    case 'N':
    case 'O':
        if (t->not_null == (subtype == 'O')) {
            return NULL;
        }
        t->not_null = subtype == 'O';
        TRY(change(d, t));
        return t->not_null ? judge_rows(d, t, NULL) : NULL;
    case 'C':
        if (s->def->constraint->contype != PG_QUERY__CONSTR_TYPE__CONSTR_CHECK) {
            return not_possible("such");
        }
        TRY(ddl_allocate(d, 1, &oid));
        TRY(add_check(d, t, s->def->constraint, oid, &k));
        TRY(change(d, t));
        return k->validated ? judge_rows(d, t, k) : NULL;
    case 'X':
        return drop_check(d, t, s->name, s->missing_ok);
    case 'V':
        k = find_check(t, s->name);
        if (k == NULL) {
            return no_check(t, s->name);
        }
        k->validated = true;
        TRY(change(d, t));
        return judge_rows(d, t, k);
    default:
        return status_new(UNSUPPORTED, "this form of ALTER DOMAIN is not supported");
    }
}

struct status *domain_rename_check(struct ddl *d, const PgQuery__RenameStmt *s)
{
    d->tag = "ALTER DOMAIN";
    Sherd__V1__TypeDesc *t;
    TRY(find_domain(d, type_ref_node(s->object), &t));
    Sherd__V1__ConstraintDesc *k = find_check(t, s->subname);
    if (k == NULL) {
        return no_check(t, s->subname);
    }
    if (find_check(t, s->newname) != NULL) {
        return status_sql(ALREADY_EXISTS, "42710",
                          "constraint \"%s\" for domain \"%s\" already exists", s->newname,
                          t->name);
    }
    k->name = arena_strdup(d->a, s->newname);
    return change(d, t);
}

struct status *domain_check_oid(struct ddl *d, const PgQuery__List *l, uint32_t *out)
{
    Sherd__V1__TypeDesc *t;
    TRY(find_domain(d, type_ref_node(l->items[0]), &t));
    const Sherd__V1__ConstraintDesc *k = find_check(t, node_str(l->items[1]));
    if (k == NULL) {
        return status_sql(NOT_FOUND, "42704", "constraint \"%s\" for domain %s does not exist",
                          node_str(l->items[1]), t->name);
    }
    *out = k->oid;
    return NULL;
}
