/* Finds the conditions that inverted indexes serve, also below AND and OR and across indexes. */
#include "search.h"

#include "index_use.h"

enum { DEPTH_MAX = 16 };

struct finder {
    struct planner *p;
    const struct rel *table;
    bool warns; /* of an index that would serve but is not usable */
    int nindexes;
    const Sherd__V1__IndexDesc **indexes; /* those that have all rows of the scan */
};

static bool is_indexed(const struct finder *f, const Sherd__V1__ColumnDesc *c, const struct expr *e)
{
    if (c->is_virtual) {
        bool is_as_text = c->type == TYPE_VARCHAR && e->type == TYPE_TEXT && e->kind == EXPR_CALL &&
                          e->func->is_cast;
        return index_expr_is(f->p, f->table, c->ordinal, is_as_text ? e->args[0] : e);
    }
    e = strip_column(e);
    return e != NULL && e->index == f->table->col_vars[c->ordinal];
}

/* A citext has the trigrams of its text. */
static const struct expr *searched(const struct search *s, const Sherd__V1__TableDesc *t,
                                   const struct expr *e)
{
    bool is_as_text = s->condition.column_type == TYPE_CITEXT && e->type == TYPE_TEXT &&
                      e->kind == EXPR_CALL && e->func->is_cast;
    return is_as_text && index_term_class(t, s->index, s->column) == &terms_of_trigrams ? e->args[0]
                                                                                        : e;
}

/* An operator, or `op ANY (array)`, with the column at that side. */
static struct search *of_operator(const struct finder *f, const struct expr *e, int side)
{
    const Sherd__V1__TableDesc *t = f->table->table;
    struct search s = {.is_any = e->kind == EXPR_ANY_ARRAY, .value = e->args[1 - side]};
    if (uses_any(s.value, f->table) || expr_is_volatile(s.value)) {
        return NULL;
    }
    s.condition = (struct term_condition){.op = e->func,
                                          .is_column_right = side == 1,
                                          .value_type = s.is_any ? type_element(s.value->type)
                                                                 : s.value->type};
    for (int i = 0; i < f->nindexes; i++) {
        s.index = f->indexes[i];
        for (s.column = 0; s.column < s.index->n_columns; s.column++) {
            const Sherd__V1__ColumnDesc *c = t->columns[s.index->columns[s.column]->ordinal];
            s.condition.column_type = c->type;
            if (index_term_class(t, s.index, s.column)->serves(&s.condition) &&
                is_indexed(f, c, searched(&s, t, e->args[side])) &&
                index_is_usable(f->p, s.index, f->warns)) {
                return memcpy(ARENA_NEW(f->p->a, struct search), &s, sizeof(s));
            }
        }
    }
    return NULL;
}

static struct search *of_list(const struct finder *f, int n, struct expr *const *conds, bool is_any,
                              int depth);

static struct search *of_condition(const struct finder *f, const struct expr *e, int depth)
{
    if ((e->kind == EXPR_AND || e->kind == EXPR_OR) && depth < DEPTH_MAX) {
        return of_list(f, e->nargs, e->args, e->kind == EXPR_OR, depth + 1);
    }
    if ((e->kind != EXPR_CALL && e->kind != EXPR_ANY_ARRAY) || e->nargs != 2 || e->negate ||
        !e->func->is_strict) {
        return NULL;
    }
    struct search *s = of_operator(f, e, 0);
    return s == NULL && e->kind == EXPR_CALL ? of_operator(f, e, 1) : s;
}

static struct search *of_list(const struct finder *f, int n, struct expr *const *conds, bool is_any,
                              int depth)
{
    struct search *s = ARENA_NEW(f->p->a, struct search);
    s->is_any = is_any;
    s->parts = ARENA_ARRAY(f->p->a, struct search *, n + 1);
    for (int i = 0; i < n; i++) {
        struct search *part = of_condition(f, conds[i], depth);
        if (part != NULL) {
            s->parts[s->nparts++] = part;
        } else if (is_any) {
            return NULL;
        }
    }
    return s->nparts > 1 ? s : s->parts[0];
}

struct search *search_plan(struct planner *p, const struct rel *table, int nconds,
                           struct expr **conds, bool warns)
{
    const Sherd__V1__TableDesc *t = table->table;
    struct finder f = {p, table, warns, 0,
                       ARENA_ARRAY(p->a, const Sherd__V1__IndexDesc *, t->n_indexes)};
    for (size_t i = 0; i < t->n_indexes; i++) {
        const Sherd__V1__IndexDesc *ix = t->indexes[i];
        if (ix->inverted && plan_env_may_scan(p->env, ix) &&
            index_has_rows(p, table, ix, nconds, conds)) {
            f.indexes[f.nindexes++] = ix;
        }
    }
    return f.nindexes > 0 ? of_list(&f, nconds, conds, false, 0) : NULL;
}

void search_bind(struct planner *p, struct search *s)
{
    s->value = to_positions(p, s->value, 0, NULL);
    for (int i = 0; i < s->nparts; i++) {
        search_bind(p, s->parts[i]);
    }
}
