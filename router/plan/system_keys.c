/* Conditions on a system relation that tell which objects its rows may be about: then the others
 * are not made (exec/read/system_scan.c). They are kept in the node: the column in left_keys, and in
 * exprs comparisons of it, one of which holds for every row that passes. */
#include "system_keys.h"

#include "catalog/system.h"

enum { DEPTH_MAX = 4 }; /* of AND and OR that are looked into */

static bool is_bound(const struct expr *e)
{
    return !expr_has_kind(e, EXPR_COLUMN) && !expr_has_kind(e, EXPR_SUBPLAN) &&
           !expr_is_volatile(e);
}

static bool is_text(type_oid t)
{
    return t == TYPE_TEXT || t == TYPE_NAME || t == TYPE_VARCHAR || t == TYPE_UNKNOWN;
}

static bool is_oid(type_oid t)
{
    return t == TYPE_OID || t == TYPE_REGCLASS || t == TYPE_REGTYPE || t == TYPE_INT4 ||
           t == TYPE_INT8;
}

const struct expr *system_key_column(const struct expr *e)
{
    while (e->kind == EXPR_CALL && e->nargs == 1 && e->func->is_cast &&
           ((is_text(e->type) && is_text(e->args[0]->type)) ||
            (is_oid(e->type) && is_oid(e->args[0]->type)))) {
        e = e->args[0];
    }
    return e->kind == EXPR_COLUMN ? e : NULL;
}

static bool has_op(const struct expr *e, const char *op)
{
    return e->nargs == 2 && e->func->op != NULL && strcmp(e->func->op, op) == 0;
}

enum key_test system_key_test(const struct expr *e)
{
    switch (e->kind) {
    case EXPR_IN:
        return e->negate ? KEY_TEST_NONE : KEY_TEST_EQUAL;
    case EXPR_ANY_ARRAY:
        return !e->negate && has_op(e, "=") ? KEY_TEST_ANY : KEY_TEST_NONE;
    case EXPR_CALL:
        return has_op(e, "=")    ? KEY_TEST_EQUAL
               : has_op(e, "~~") ? KEY_TEST_LIKE
               : has_op(e, "~")  ? KEY_TEST_REGEX
                                 : KEY_TEST_NONE;
    default:
        return KEY_TEST_NONE;
    }
}

struct key_search {
    const struct planner *p;
    int column;
    enum system_key key;
    struct buf found; /* struct expr * */
};

static bool is_key(const struct key_search *s, const struct expr *e)
{
    e = system_key_column(e);
    return e != NULL && e->index == s->column;
}

/* A comparison of the key column with values, written with the column first. */
static bool add_comparison(struct key_search *s, struct expr *e)
{
    enum key_test test = system_key_test(e);
    if (test == KEY_TEST_EQUAL && e->kind == EXPR_CALL && is_key(s, e->args[1])) {
        struct expr *turned = ARENA_NEW(s->p->a, struct expr);
        *turned = *e;
        turned->args = ARENA_ARRAY(s->p->a, struct expr *, 2);
        turned->args[0] = e->args[1];
        turned->args[1] = e->args[0];
        e = turned;
    }
    bool fits = test != KEY_TEST_NONE && is_key(s, e->args[0]);
    for (int i = 1; fits && i < e->nargs; i++) {
        type_oid t = test == KEY_TEST_ANY ? type_element(e->args[i]->type) : e->args[i]->type;
        fits = is_bound(e->args[i]) && is_text(t) == (s->key == SYSTEM_KEY_NAME);
    }
    if (fits) {
        buf_put(&s->found, &e, sizeof(struct expr *));
    }
    return fits;
}

/* Whether the condition limits the key; if not, nothing is added. */
static bool add_condition(struct key_search *s, struct expr *e, int depth)
{
    if ((e->kind != EXPR_AND && e->kind != EXPR_OR) || depth == DEPTH_MAX) {
        return add_comparison(s, e);
    }
    size_t before = s->found.len;
    for (int i = 0; i < e->nargs; i++) {
        bool limits = add_condition(s, e->args[i], depth + 1);
        if (limits == (e->kind == EXPR_AND)) { /* one of an AND will do, of an OR all must */
            s->found.len = limits ? s->found.len : before;
            return limits;
        }
    }
    return e->kind == EXPR_OR;
}

void system_keys(const struct planner *p, struct pnode *n, struct expr *condition)
{
    for (int col = 0; col < n->ncols && n->nkeys == 0; col++) {
        struct key_search s = {
            .p = p, .column = col, .key = system_key(n->system, n->system_cols[col])};
        if (s.key != SYSTEM_KEY_NONE && add_condition(&s, condition, 0)) {
            n->nkeys = 1;
            n->left_keys = ARENA_ARRAY(p->a, int, 1);
            n->left_keys[0] = col;
            n->nexprs = (int)(s.found.len / sizeof(struct expr *));
            n->exprs = ARENA_ARRAY(p->a, struct expr *, n->nexprs);
            memcpy(n->exprs, s.found.data, s.found.len);
        }
        buf_deinit(&s.found);
    }
}
