/*
 * ON CONFLICT (...): the unique indexes that are meant. Their columns and expressions are those that are
 * named, in any order, and a partial one is meant when the WHERE of the target implies its own.
 */
#include "analyze.h"

#include "analyze/parse/trace.h"
#include "catalog/collation.h"
#include "catalog/derived/rule_marks.h"
#include "implication.h"
#include "key_element.h"
#include "sql/collator.h"
#include "type_usage.h"
#include "view.h"

struct target {
    int n;
    uint32_t *ordinals;  /* of columns; UINT32_MAX: an expression */
    struct expr **exprs; /* over ordinals */
    /* By element: the locale of its COLLATE clause if nondeterministic, otherwise ""; NULL without one. */
    const char **equalities;
    struct expr *where;
};

/* An expression of an index as this statement would write it. */
static struct status *as_in_statement(struct analyzer *z, const Sherd__V1__TableDesc *t,
                                      const char *sql, struct expr **out)
{
    struct plan_env own = *z->env; /* The text is no part of the statement's. */
    own.literals = NULL;
    own.trace = NULL;
    /* In parentheses, it is not recognized as the text of the index. */
    return analyze_table_pattern(z->f, &own, t, arena_printf(z->a, "(%s)", sql), z->a, out);
}

static bool equates_alike(const char *named, const Sherd__V1__IndexColumn *key)
{
    return named == NULL ||
           strcmp(named, locale_is_nondeterministic(key->locale) ? key->locale : "") == 0;
}

static bool names_column(struct analyzer *z, const Sherd__V1__TableDesc *t,
                         const struct target *target, const Sherd__V1__IndexColumn *key,
                         struct status **st)
{
    const Sherd__V1__ColumnDesc *c = t->columns[key->ordinal];
    for (int i = 0; i < target->n && !c->is_virtual; i++) {
        if (target->ordinals[i] == c->ordinal && equates_alike(target->equalities[i], key)) {
            return true;
        }
    }
    if (!c->is_virtual || *st != NULL) {
        return false;
    }
    struct expr *own;
    *st = as_in_statement(z, t, c->generated_sql, &own);
    for (int i = 0; i < target->n && *st == NULL; i++) {
        if (target->exprs[i] != NULL && expr_equal(target->exprs[i], own)) {
            return equates_alike(target->equalities[i], key);
        }
    }
    return false;
}

/* Sets *out_predicate if that depends on the values of parameters. */
static struct status *fits(struct analyzer *z, const Sherd__V1__TableDesc *t,
                           const Sherd__V1__IndexDesc *ix, const struct target *target, bool *out,
                           struct expr **out_predicate)
{
    struct status *st = NULL;
    bool is_unique = ix->unique || ix->deferral != SHERD__V1__DEFERRAL__DEFERRAL_NEVER;
    *out = is_unique && ix->exclude_method[0] == '\0' && (int)ix->n_columns == target->n &&
           ix->state == SHERD__V1__INDEX_STATE__INDEX_PUBLIC && !ix->is_incomplete;
    for (size_t k = 0; k < ix->n_columns && *out; k++) {
        *out = names_column(z, t, target, ix->columns[k], &st);
    }
    TRY(st);
    if (*out && index_is_partial(ix)) {
        struct expr *where;
        TRY(as_in_statement(z, t, ix->where_sql, &where));
        *out = target->where != NULL && conditions_imply(1, &target->where, where, NULL);
        if (!*out && target->where != NULL && expr_has_kind(target->where, EXPR_PARAM)) {
            *out = true;
            *out_predicate = where;
        }
    }
    return NULL;
}

/* A rebuild drops its guard a moment after the index has taken over again. */
static bool is_spare_copy(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix)
{
    return ix->replaces_oid != 0 && !index_is_abandoned(index_original(t, ix));
}

static struct status *refuse_later(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix)
{
    if (ix->replaces_oid != 0 && ix->deferral != index_original(t, ix)->deferral) { /* a guard */
        const char *name = index_original(t, ix)->name;
        struct status *st = status_sql(
            INVALID, "55000", "ON CONFLICT cannot use index \"%s\" until it has been rebuilt", name);
        return status_about_table(status_hint(st, "See sherd status."), t, NULL, name);
    }
    return ix->deferral == SHERD__V1__DEFERRAL__DEFERRAL_NEVER
               ? NULL
               : status_about_table(status_sql(INVALID, "55000",
                                         "ON CONFLICT does not support deferrable unique "
                                         "constraints/exclusion constraints as arbiters"),
                              t, NULL, index_original(t, ix)->name);
}

/* Of two elements with the same ordinal. An index may have both `name` and (name COLLATE "C"). */
static bool is_same_element(const struct expr *x, const struct expr *y)
{
    if (x != NULL && y != NULL) {
        return expr_equal(x, y);
    }
    return (x == NULL || x->kind == EXPR_COLUMN) && (y == NULL || y->kind == EXPR_COLUMN);
}

static struct status *read_element(struct analyzer *z, const Sherd__V1__TableDesc *t,
                                   const PgQuery__IndexElem *el, struct target *io)
{
    struct expr *e = NULL;
    struct plain_element plain = {0};
    uint32_t ordinal = UINT32_MAX;
    if (el->ordering != PG_QUERY__SORT_BY_DIR__SORTBY_DEFAULT ||
        el->nulls_ordering != PG_QUERY__SORT_BY_NULLS__SORTBY_NULLS_DEFAULT) {
        return status_sql(INVALID, "42P10", "%s is not allowed in ON CONFLICT clause",
                          el->ordering != PG_QUERY__SORT_BY_DIR__SORTBY_DEFAULT
                              ? "ASC/DESC"
                              : "NULLS FIRST/LAST");
    }
    if (el->expr != NULL) {
        TRY(analyze_table_node(z->f, z->env, t, el->expr, "index expression", z->a, &e));
        TRY(key_element_column(z->f, z->env, z->a, t, el->expr, "index expression", &plain));
        ordinal = e->kind == EXPR_COLUMN ? (uint32_t)e->index : ordinal;
        ordinal = plain.column != NULL ? plain.column->ordinal : ordinal;
    } else if (table_column(t, el->name) != NULL) {
        ordinal = table_column(t, el->name)->ordinal;
    } else {
        return status_sql(INVALID, "42703", "column \"%s\" does not exist", el->name);
    }
    for (int i = 0; i < io->n; i++) {
        if (io->ordinals[i] == ordinal && is_same_element(io->exprs[i], e)) {
            return NULL; /* named before */
        }
    }
    if (ordinal != UINT32_MAX) {
        trace_assigned(z, t, ordinal);
    }
    if (el->n_collation > 0) {
        plain.collation = el->collation;
        plain.ncollation = el->n_collation;
    }
    if (plain.ncollation > 0) {
        uint32_t collation = 0;
        TRY(rights_find_collation(z, plain.collation, plain.ncollation, &collation));
        const char *locale = collation_equates_by(z->env->catalog, TYPE_TEXT, collation);
        io->equalities[io->n] = locale != NULL ? locale : "";
    }
    io->ordinals[io->n] = ordinal;
    io->exprs[io->n++] = e;
    return NULL;
}

static struct status *read_target(struct analyzer *z, const Sherd__V1__TableDesc *t,
                                  const PgQuery__InferClause *inf, struct target *out)
{
    out->ordinals = ARENA_ARRAY(z->a, uint32_t, inf->n_index_elems + 1);
    out->equalities = ARENA_ARRAY(z->a, const char *, inf->n_index_elems + 1);
    out->exprs = ARENA_ARRAY(z->a, struct expr *, inf->n_index_elems + 1);
    for (size_t i = 0; i < inf->n_index_elems; i++) {
        TRY(at(z, read_element(z, t, inf->index_elems[i]->index_elem, out), inf->location));
    }
    return inf->where_clause == NULL
               ? NULL
               : at(z, analyze_conflict_predicate(z, t, inf->where_clause, &out->where),
                    inf->location);
}

struct status *no_arbiter(void)
{
    return status_sql(INVALID, "42P10",
                      "there is no unique or exclusion constraint matching the ON CONFLICT "
                      "specification");
}

struct status *analyze_arbiter(struct analyzer *z, struct dml *d, const char *alias,
                               const PgQuery__OnConflictClause *oc)
{
    const PgQuery__InferClause *inf = oc->infer;
    const Sherd__V1__TableDesc *t = d->table;
    if (inf == NULL) {
        if (oc->action == PG_QUERY__ON_CONFLICT_ACTION__ONCONFLICT_UPDATE) {
            return at(z,
                      status_hint(status_sql(INVALID, "42601",
                                             "ON CONFLICT DO UPDATE requires inference "
                                             "specification or constraint name"),
                                  "For example, ON CONFLICT (column_name)."),
                      oc->location);
        }
        for (size_t i = 0; i < t->n_indexes; i++) {
            TRY(is_spare_copy(t, t->indexes[i]) ? NULL : refuse_later(t, t->indexes[i]));
        }
        return NULL;
    }
    bool by_name = inf->conname != NULL && inf->conname[0] != '\0';
    struct target target = {0};
    Sherd__V1__TableDesc face = *(d->view != NULL ? view_target_face(z, d) : source_face(z, t));
    face.name = arena_strdup(z->a, alias);
    TRY(by_name ? NULL : read_target(z, &face, inf, &target));
    d->arbiters = ARENA_ARRAY(z->a, const Sherd__V1__IndexDesc *, t->n_indexes + 1);
    d->arbiter_predicates = ARENA_ARRAY(z->a, struct expr *, t->n_indexes + 1);
    for (size_t i = 0; i < t->n_indexes; i++) {
        const Sherd__V1__IndexDesc *ix = t->indexes[i];
        if (is_spare_copy(t, ix)) {
            continue;
        }
        bool is_meant =
            by_name && (ix->constraint || ix->unique) && strcmp(ix->name, inf->conname) == 0;
        TRY(by_name ? NULL : fits(z, t, ix, &target, &is_meant, &d->arbiter_predicates[d->narbiters]));
        if (is_meant && ix->exclude_method[0] != '\0' &&
            oc->action == PG_QUERY__ON_CONFLICT_ACTION__ONCONFLICT_UPDATE) {
            return status_sql(INVALID, "42809",
                              "ON CONFLICT DO UPDATE not supported with exclusion constraints");
        }
        if (is_meant) {
            TRY(refuse_later(t, ix));
            d->arbiter_where =
                d->arbiter_predicates[d->narbiters] != NULL ? target.where : d->arbiter_where;
            d->arbiters[d->narbiters++] = ix;
        }
    }
    if (d->narbiters > 0) {
        return NULL;
    }
    struct lookups *l = z->env->lookups;
    if (l != NULL && l->locked_table == 0) { /* CREATE INDEX keeps only writers out. */
        l->locked_table = t->id;
        l->lacks_arbiter = true;
    }
    return by_name ? at(z,
                        status_sql(NOT_FOUND, "42704",
                                   "constraint \"%s\" for table \"%s\" does not exist",
                                   inf->conname, t->name),
                        inf->location)
                   : no_arbiter();
}
