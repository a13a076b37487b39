/*
 * How a table is read: which index, what of the conditions becomes key spans, what is left to
 * filter, and whether the index gives the order that is wanted.
 *
 * Per leading column of an index: an equality, an IN list or = ANY(array) goes on to the next column; a
 * range ends the prefix.
 */
#include "access.h"
#include "analyze/collate.h"
#include "extremes.h"
#include "index_use.h"
#include "sql/codec.h"

#include "analyze/analyze.h"
#include "catalog/collation.h"
#include "search.h"

enum { RELABEL = 12002 };

static bool is_int(type_oid t)
{
    return t == TYPE_INT2 || t == TYPE_INT4 || t == TYPE_INT8;
}

const struct expr *strip_column(const struct expr *e)
{
    while (e->kind == EXPR_CALL && e->nargs == 1 && e->func->is_cast) {
        bool keeps = (is_int(e->type) && is_int(e->args[0]->type)) || e->func->id == RELABEL;
        if (!keeps) {
            return NULL;
        }
        e = e->args[0];
    }
    return e->kind == EXPR_COLUMN ? e : NULL;
}

bool is_key_type(type_oid column, type_oid value)
{
    return type_compared_as(column) == type_compared_as(value) || (is_int(column) && is_int(value));
}

struct access {
    struct planner *p;
    const struct rel *table;
    bool is_lookup; /* its keys are equalities */
    int nconds;
    struct expr **conds;
    int expr_ordinal;   /* the index column under look is an expression; -1: it is a column */
    const char *locale; /* of that column's order; empty: its type's */
};

/* The value can be computed before the scan starts: nothing of the table itself, nothing volatile.
 */
static bool is_bound(const struct access *ac, const struct expr *e)
{
    return !uses_any(e, ac->table) && !expr_is_volatile(e) &&
           (!ac->is_lookup || !expr_has_kind(e, EXPR_SUBPLAN));
}

static bool is_column(const struct access *ac, const struct expr *e, int var)
{
    if (ac->expr_ordinal >= 0) {
        return index_expr_is(ac->p, ac->table, (uint32_t)ac->expr_ordinal, e);
    }
    const struct expr *c = strip_column(e);
    return c != NULL && c->index == var;
}

/* What a condition says about the column: EQ, IN, ANY or one end of a RANGE. */
static bool key_of(const struct access *ac, const struct expr *e, int var, type_oid type,
                   struct span_key *k)
{
    if (e->kind == EXPR_IN && !e->negate && is_column(ac, e->args[0], var)) {
        for (int i = 1; i < e->nargs; i++) {
            if (!is_bound(ac, e->args[i]) || !is_key_type(type, e->args[i]->type)) {
                return false;
            }
        }
        *k = (struct span_key){
            .kind = SPAN_IN, .type = type, .nvalues = e->nargs - 1, .values = e->args + 1};
        return true;
    }
    if (e->kind == EXPR_ANY_ARRAY && !e->negate && e->func->op != NULL &&
        strcmp(e->func->op, "=") == 0 && is_column(ac, e->args[0], var) &&
        is_bound(ac, e->args[1])) {
        if (!is_key_type(type, type_element(e->args[1]->type))) {
            return false;
        }
        *k = (struct span_key){.kind = SPAN_ANY, .type = type, .nvalues = 1, .values = &e->args[1]};
        return true;
    }
    struct expr *keys = ac->expr_ordinal >= 0 && !ac->is_lookup
                            ? index_legacy_keys(ac->p, ac->table, (uint32_t)ac->expr_ordinal, e)
                            : NULL;
    if (keys != NULL && is_bound(ac, keys)) {
        *k = (struct span_key){.kind = SPAN_ANY, .type = type, .nvalues = 1};
        k->values = ARENA_NEW(ac->p->a, struct expr *);
        k->values[0] = keys;
        return true;
    }
    if (type == TYPE_BOOL &&
        (is_column(ac, e, var) || (e->kind == EXPR_NOT && is_column(ac, e->args[0], var)))) {
        struct expr **v = ARENA_ARRAY(ac->p->a, struct expr *, 1);
        v[0] = expr_const(ac->p->a, TYPE_BOOL, datum_bool(e->kind != EXPR_NOT));
        *k = (struct span_key){.kind = SPAN_EQ, .type = type, .nvalues = 1, .values = v};
        return true;
    }
    if (e->kind != EXPR_CALL || e->nargs != 2 || e->func->op == NULL) {
        return false;
    }
    const char *op = e->func->op;
    if (ac->locale[0] != '\0' && strcmp(op, "=") != 0) {
        e = collated_operands(e, ac->locale);
    }
    for (int s = 0; s < 2 && e != NULL; s++) {
        if (!is_column(ac, e->args[s], var) || !is_bound(ac, e->args[1 - s]) ||
            !is_key_type(type, e->args[1 - s]->type)) {
            continue;
        }
        struct expr *v = e->args[1 - s];
        *k = (struct span_key){.kind = SPAN_RANGE, .type = type};
        bool inclusive = op[1] == '=';
        if (strcmp(op, "=") == 0) {
            k->kind = SPAN_EQ;
            k->nvalues = 1;
            k->values = &e->args[1 - s];
            return true;
        }
        if (strcmp(op, "<") == 0 || strcmp(op, "<=") == 0) {
            *(s == 0 ? &k->high : &k->low) = v;
            *(s == 0 ? &k->high_inclusive : &k->low_inclusive) = inclusive;
            return true;
        }
        if (strcmp(op, ">") == 0 || strcmp(op, ">=") == 0) {
            *(s == 0 ? &k->low : &k->high) = v;
            *(s == 0 ? &k->low_inclusive : &k->high_inclusive) = inclusive;
            return true;
        }
    }
    return false;
}

/* Merges a condition into the key of a column; false when the key has something as good already. */
static bool key_merge(struct span_key *have, bool *has, const struct span_key *k)
{
    if (!*has) {
        *have = *k;
        *has = true;
        return true;
    }
    if (have->kind == SPAN_RANGE && k->kind == SPAN_RANGE) {
        if (have->low == NULL && k->low != NULL) {
            have->low = k->low;
            have->low_inclusive = k->low_inclusive;
            return true;
        }
        if (have->high == NULL && k->high != NULL) {
            have->high = k->high;
            have->high_inclusive = k->high_inclusive;
            return true;
        }
        return false;
    }
    return false;
}

static bool try_index(struct access *ac, const Sherd__V1__IndexDesc *ix, struct scan *s, bool *used)
{
    const Sherd__V1__TableDesc *t = ac->table->table;
    s->index = ix;
    s->keys = ARENA_ARRAY(ac->p->a, struct span_key, ix->n_columns);
    s->nkeys = 0;
    bool all_eq = true;
    for (size_t c = 0; c < ix->n_columns; c++) {
        uint32_t ord = ix->columns[c]->ordinal;
        int var = ac->table->col_vars[ord];
        ac->expr_ordinal = t->columns[ord]->is_virtual ? (int)ord : -1;
        ac->locale = ix->columns[c]->locale;
        struct span_key key = {0}, k;
        bool has = false;
        int best = -1;
        for (int i = 0; i < ac->nconds; i++) { /* an equality before all else */
            if (key_of(ac, ac->conds[i], var, t->columns[ord]->type, &k) && k.kind != SPAN_RANGE &&
                ((best < 0 && !ac->is_lookup) || k.kind == SPAN_EQ)) {
                best = i;
                key = k;
                has = true;
                if (k.kind == SPAN_EQ) {
                    break;
                }
            }
        }
        if (best >= 0) {
            used[best] = true;
        } else if (!ac->is_lookup) {
            for (int i = 0; i < ac->nconds; i++) {
                if (key_of(ac, ac->conds[i], var, t->columns[ord]->type, &k) &&
                    key_merge(&key, &has, &k)) {
                    used[i] = true;
                }
            }
        }
        if (!has) {
            all_eq = false;
            break;
        }
        s->keys[s->nkeys++] = key;
        if (key.kind == SPAN_RANGE || span_has_legacy_keys(&key)) {
            all_eq = false;
            break;
        }
    }
    s->is_point = ix->unique && all_eq && s->nkeys == (int)ix->n_columns;
    int hashed = index_hash_columns(t, ix);
    if (hashed > 0 && (s->nkeys < hashed || s->keys[hashed - 1].kind == SPAN_RANGE)) {
        s->nkeys = 0; /* no bucket without all of the columns that make it */
        for (int i = 0; i < ac->nconds; i++) {
            used[i] = false;
        }
    }
    return true;
}

/* Two rows never share all columns of the index. NULLs differ from each other, so a unique index
 * says nothing of rows that have one. */
static bool is_one_row_a_key(const Sherd__V1__TableDesc *t, const struct scan *s)
{
    const Sherd__V1__IndexDesc *ix = s->index;
    for (size_t c = 0; c < ix->n_columns; c++) {
        bool is_fixed = c < (size_t)s->nkeys && s->keys[c].kind == SPAN_EQ;
        if (!is_fixed && !t->columns[ix->columns[c]->ordinal]->not_null) {
            return false;
        }
    }
    return ix->unique;
}

/* Whether reading the index forwards or backwards gives the order; columns that an equality fixes
 * may be left out. */
static bool gives_order(const struct access *ac, const struct scan *s, int n,
                        const struct rel_sort *sorts, bool *out_reverse)
{
    const Sherd__V1__IndexDesc *ix = s->index;
    if (n == 0) {
        return false;
    }
    for (int i = 0; i < index_hash_columns(ac->table->table, ix); i++) {
        if (i >= s->nkeys || s->keys[i].kind != SPAN_EQ) {
            return false; /* more than one bucket */
        }
    }
    size_t c = 0;
    int direction = 0;
    for (int i = 0; i < n; i++) {
        for (;; c++) {
            if (c >= ix->n_columns) { /* one row for each key: what comes after it orders nothing */
                *out_reverse = direction < 0;
                return i > 0 && is_one_row_a_key(ac->table->table, s);
            }
            const Sherd__V1__IndexColumn *ic = ix->columns[c];
            if (ac->table->col_vars[ic->ordinal] == sorts[i].var &&
                strcmp(ic->locale, sorts[i].locale != NULL ? sorts[i].locale : "") == 0) {
                int d = ic->desc == sorts[i].is_desc ? 1 : -1;
                bool nulls_first = d == 1 ? ic->nulls_first : !ic->nulls_first;
                bool may_be_null = !ac->table->table->columns[ic->ordinal]->not_null;
                if ((direction != 0 && d != direction) ||
                    (may_be_null && nulls_first != sorts[i].nulls_first)) {
                    return false;
                }
                direction = d;
                c++;
                break;
            }
            if (c >= (size_t)s->nkeys || s->keys[c].kind != SPAN_EQ) {
                return false;
            }
        }
    }
    *out_reverse = direction < 0;
    return true;
}

static bool is_readable(const struct access *ac, const Sherd__V1__IndexDesc *ix)
{
    return plan_env_may_scan(ac->p->env, ix) && !ix->inverted &&
           index_has_rows(ac->p, ac->table, ix, ac->nconds, ac->conds);
}

/* Its scan is NULL when the index is of no use. */
static struct access_path path_by(struct access *ac, const struct access_request *q,
                                  const Sherd__V1__IndexDesc *ix)
{
    struct planner *p = ac->p;
    struct scan *s = ARENA_NEW(p->estimates->a, struct scan);
    struct access_path path = {.used = ARENA_ARRAY(p->estimates->a, bool, q->nconds + 1)};
    s->table = q->table->table;
    s->alias = q->table->alias;
    try_index(ac, ix, s, path.used);
    path.is_sorted =
        q->wish != NULL && gives_order(ac, s, q->wish->n, q->wish->sorts, &s->fragment.is_reverse);
    if (ix->primary && !s->is_point && !ac->is_lookup) {
        s->search = search_plan(p, q->table, q->nconds, q->conds, q->is_final);
    }
    if (s->fragment.is_reverse &&
        (s->search != NULL || !path.is_sorted)) { /* a search runs forwards */
        path.is_sorted = s->fragment.is_reverse = false;
    }
    bool serves =
        !ac->is_lookup && (ix->primary || s->nkeys > 0 || path.is_sorted || index_is_partial(ix));
    for (int i = q->nconds - q->nouter; i < q->nconds; i++) {
        serves |= path.used[i];
    }
    path.scan = serves ? s : NULL;
    return path;
}

struct access_path access_path(struct planner *p, const struct access_request *q)
{
    struct access ac = {p, q->table, q->nouter > 0, q->nconds, q->conds, -1, ""};
    struct access_path best = {0};
    double share = -1;
    for (size_t i = 0; i < q->table->table->n_indexes; i++) {
        const Sherd__V1__IndexDesc *ix = q->table->table->indexes[i];
        struct access_path path =
            is_readable(&ac, ix) ? path_by(&ac, q, ix) : (struct access_path){0};
        if (path.scan == NULL) {
            continue;
        }
        share = share < 0 ? share_of(p, q->table, q->nconds, q->conds) : share;
        access_cost(p, q, share, &path);
        if ((best.scan == NULL || path.cost < best.cost) && index_is_usable(p, ix, q->is_final)) {
            best = path;
        }
    }
    if (best.scan != NULL && best.scan->nkeys > 0 &&
        span_has_legacy_keys(&best.scan->keys[best.scan->nkeys - 1])) {
        memset(best.used, 0, sizeof(*best.used) * (size_t)q->nconds); /* all are checked again */
    }
    if (best.scan != NULL && q->is_final) {
        best.scan = memcpy(ARENA_NEW(p->a, struct scan), best.scan, sizeof(*best.scan));
        p->estimates->dearest_scan = fmax(p->estimates->dearest_scan, best.cost);
    }
    return best;
}

bool access_is_tie(const struct expr *e, const struct rel *table)
{
    if (!expr_is_op(e, "=") || expr_has_kind(e, EXPR_SUBPLAN) || expr_is_volatile(e)) {
        return false;
    }
    int own = uses_any(e->args[1], table);
    return strip_column(e->args[own]) != NULL && uses_any(e->args[own], table) &&
           !uses_any(e->args[1 - own], table);
}

struct access_request access_lookup(struct planner *p, struct rel *inner, int nties,
                                    struct expr *const *ties)
{
    struct access_request q = {
        .table = rel_table(inner), .nconds = inner->nconds + nties, .nouter = nties};
    q.conds = ARENA_ARRAY(p->estimates->a, struct expr *, q.nconds + 1);
    for (int i = 0; i < q.nconds; i++) {
        q.conds[i] = i < inner->nconds ? inner->conds[i] : ties[i - inner->nconds];
        if (i < inner->nconds && !is_pushable(p, q.conds[i])) {
            q.nouter = 0;
        }
    }
    return q;
}

struct scan *access_extreme(struct planner *p, struct rel *table, int nconds, struct expr **conds,
                            int var, bool is_greatest)
{
    const Sherd__V1__TableDesc *t = table->table;
    struct access ac = {p, table, false, nconds, conds, -1, ""};
    const struct rel_sort nulls_last = {.var = var, .is_desc = is_greatest};
    const struct rel_sort nulls_first = {.var = var, .is_desc = is_greatest, .nulls_first = true};
    for (size_t i = 0; i < t->n_indexes; i++) {
        const Sherd__V1__IndexDesc *ix = t->indexes[i];
        if (!is_readable(&ac, ix)) {
            continue;
        }
        struct scan *s = ARENA_NEW(p->a, struct scan);
        bool *used = ARENA_ARRAY(p->a, bool, nconds + 1);
        try_index(&ac, ix, s, used);
        bool fits = gives_order(&ac, s, 1, &nulls_last, &s->fragment.is_reverse) ||
                    gives_order(&ac, s, 1, &nulls_first, &s->fragment.is_reverse);
        for (int k = 0; k < nconds; k++) {
            fits = fits && used[k];
        }
        if (!fits || !index_is_usable(p, ix, true)) {
            continue;
        }
        /* A key on the column keeps its NULLs out, and so does a range without ends. */
        if ((size_t)s->nkeys < ix->n_columns &&
            table->col_vars[ix->columns[s->nkeys]->ordinal] == var) {
            s->keys[s->nkeys++] =
                (struct span_key){.kind = SPAN_RANGE, .type = p->q->vars[var].type};
        }
        s->table = t;
        s->alias = table->alias;
        s->is_ordered = true;
        s->rows = 1;
        return s;
    }
    return NULL;
}
