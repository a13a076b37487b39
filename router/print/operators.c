/* Operators, in the forms into which PostgreSQL turns IN, BETWEEN and comparisons of rows. */
#include "printer.h"

#include "catalog/extension.h"
#include "analyze/expr/user_operators.h"

/* Before operands_meet(). An extension's operator outside the search path has its schema. */
static const char *operator_text(struct printer *p, const char *op, type_oid left, type_oid right)
{
    const Sherd__V1__RoutineDesc *d = operator_by_token(p->env, op);
    if (d != NULL) {
        const char *name = routine_name_text(p->env, p->a, d);
        return strcmp(name, d->name) != 0 ? put(p, "OPERATOR(%s)", name) : name;
    }
    const struct func_def *f;
    type_oid result;
    op = operator_symbol(op);
    const char *schema =
        status_consume(resolve_op(p->z, slice_str(op), left, right, &f, &left, &right, &result))
            ? ""
            : extension_prefix(p->env, p->a, f->id);
    return schema[0] != '\0' ? put(p, "OPERATOR(%s%s)", schema, op) : op;
}

static struct term operand_of(struct printer *p, struct term t, const Sherd__V1__RoutineParam *param)
{
    bool is_taken = type_is_polymorphic(param->type) || (t.domain != 0 && t.domain == param->domain);
    return is_taken ? t : term_as(p, t, param->type);
}

type_oid operands_meet(struct printer *p, const char *op, struct term *left, struct term *right)
{
    const struct func_def *f;
    type_oid lt = 0, rt = 0, result = TYPE_BOOL;
    const Sherd__V1__RoutineDesc *d = operator_by_token(p->env, op);
    if (d != NULL) {
        if (left != NULL) {
            *left = operand_of(p, *left, d->params[0]);
        }
        *right = operand_of(p, *right, d->params[d->n_params - 1]);
        return !type_is_polymorphic(d->result_type) ? d->result_type : (left != NULL ? left : right)->type;
    }
    op = operator_symbol(op);
    if (left != NULL && type_is_record(left->type) && type_is_record(right->type)) {
        return result;
    }
    p->is_lost |= status_consume(resolve_op(p->z, slice_str(op), left != NULL ? left->type : 0,
                                            right->type, &f, &lt, &rt, &result));
    if (!p->is_lost && left != NULL) {
        *left = term_as(p, *left, lt);
    }
    if (!p->is_lost) {
        *right = term_as(p, *right, rt);
    }
    return result;
}

static struct term infix(struct printer *p, const char *op, const char *shown, struct term l,
                         struct term r)
{
    shown = shown == op ? operator_text(p, op, l.type, r.type) : shown;
    type_oid type = operands_meet(p, op, &l, &r);
    op = operator_symbol(op);
    enum term_kind kind = op[1] != '\0'                  ? TERM_TEST
                          : strchr("+-", op[0]) != NULL  ? TERM_SUM
                          : strchr("*/%", op[0]) != NULL ? TERM_PRODUCT
                                                         : TERM_TEST;
    return term_operation(
        p, kind, type,
        put(p, "%s %s %s", term_inside(p, l, kind, true), shown, term_inside(p, r, kind, false)));
}

static struct term logic(struct printer *p, enum term_kind kind, struct term *terms, int n)
{
    if (n == 1 && kind != TERM_NOT) {
        return terms[0];
    }
    for (int i = 0; i < n; i++) {
        terms[i].text = term_inside(p, term_typed(p, terms[i], TYPE_BOOL), kind, i == 0);
    }
    return term_operation(p, kind, TYPE_BOOL,
                          kind == TERM_NOT
                              ? put(p, "NOT %s", terms[0].text)
                              : put_terms(p, terms, n, kind == TERM_AND ? " AND " : " OR "));
}

struct term print_bool(struct printer *p, const PgQuery__BoolExpr *b)
{
    struct term *terms;
    int n = print_list(p, b->args, b->n_args, &terms);
    return logic(p,
                 b->boolop == PG_QUERY__BOOL_EXPR_TYPE__AND_EXPR  ? TERM_AND
                 : b->boolop == PG_QUERY__BOOL_EXPR_TYPE__OR_EXPR ? TERM_OR
                                                                  : TERM_NOT,
                 terms, n);
}

/* Rows go field by field. */
static struct term compare(struct printer *p, const char *op, const char *shown, struct term l,
                           struct term r)
{
    if (l.fields == NULL || r.fields == NULL || l.nfields != r.nfields) {
        return infix(p, op, shown, l, r);
    }
    int n = l.nfields;
    struct term *terms = ARENA_ARRAY(p->a, struct term, 2 * n + 1);
    if (n == 1 || strcmp(op, "=") == 0 || strcmp(op, "<>") == 0) {
        for (int i = 0; i < n; i++) {
            terms[i] = infix(p, op, shown, l.fields[i], r.fields[i]);
        }
        return logic(p, strcmp(shown, "=") == 0 ? TERM_AND : TERM_OR, terms, n);
    }
    for (int i = 0; i < n; i++) {
        terms[i] = l.fields[i];
        terms[n + i] = r.fields[i];
        operands_meet(p, op, &terms[i], &terms[n + i]);
    }
    return (struct term){.kind = TERM_OPEN,
                         .type = TYPE_BOOL,
                         .text = put(p, "(ROW(%s) %s ROW(%s))", put_terms(p, terms, n, ", "), shown,
                                     put_terms(p, terms + n, n, ", "))};
}

static struct term any_of(struct printer *p, const char *op, bool is_all, struct term l,
                          struct term array)
{
    struct term element = {.kind = array.kind == TERM_LITERAL ? TERM_LITERAL : TERM_COLUMN,
                           .text = "",
                           .type = array.kind == TERM_LITERAL ? TYPE_UNKNOWN
                                                              : type_element(array.type)};
    const char *shown = operator_text(p, op, l.type, element.type);
    operands_meet(p, op, &l, &element);
    array = term_as(p, array, type_array(element.type));
    const char *right = term_inside(p, array, TERM_OPEN, false);
    if (array.is_select) { /* it would be read as ANY (SELECT ...) */
        right = put(p, "%s::%s", right, put_type(p, array.type, -1));
    }
    return term_operation(p, TERM_OPEN, TYPE_BOOL,
                          put(p, "%s %s %s (%s)", term_inside(p, l, TERM_OPEN, true), shown,
                              is_all ? "ALL" : "ANY", right));
}

/* Items without columns make an array, if there are several; the others are compared one by one. */
static struct term in_list(struct printer *p, const char *op, struct term l,
                           const PgQuery__List *list)
{
    int n = (int)list->n_items, nfixed = 0, nterms = 0;
    struct term *items = ARENA_ARRAY(p->a, struct term, n),
                *fixed = ARENA_ARRAY(p->a, struct term, n);
    type_oid *types = ARENA_ARRAY(p->a, type_oid, n + 1), common = 0;
    bool *is_fixed = ARENA_ARRAY(p->a, bool, n), is_not = strcmp(op, "<>") == 0;
    types[0] = l.type;
    for (int i = 0; i < n; i++) {
        int before = p->ncolumns;
        items[i] = print_term(p, list->items[i]);
        is_fixed[i] = p->ncolumns == before;
        if (is_fixed[i]) {
            fixed[nfixed++] = items[i];
            types[nfixed] = items[i].type;
        }
    }
    bool has_array = nfixed > 1 && !status_consume(type_common(types, nfixed + 1, "IN", &common)) &&
                     common != TYPE_RECORD && type_array(common) != 0;
    struct term pair[2] = {l, l};
    if (has_array) {
        for (int i = 0; i < nfixed; i++) {
            fixed[i] = term_as(p, fixed[i], common);
        }
        pair[nterms++] =
            any_of(p, op, is_not, l,
                   (struct term){.kind = TERM_CLOSED,
                                 .type = type_array(common),
                                 .text = put(p, "ARRAY[%s]", put_terms(p, fixed, nfixed, ", "))});
    }
    for (int i = 0; i < n; i++) {
        if (!has_array || !is_fixed[i]) {
            pair[nterms] = compare(p, op, op, l, items[i]);
            pair[0] = logic(p, is_not ? TERM_AND : TERM_OR, pair, nterms + 1);
            nterms = 1;
        }
    }
    return pair[0];
}

static struct term between(struct printer *p, struct term x, const PgQuery__List *bounds,
                           bool is_not, bool is_symmetric)
{
    struct term ends[2] = {print_term(p, bounds->items[0]), print_term(p, bounds->items[1])},
                ways[2];
    const char *low = is_not ? "<" : ">=", *high = is_not ? ">" : "<=";
    for (int i = 0; i < 2; i++) {
        struct term both[2] = {compare(p, low, low, x, ends[i]),
                               compare(p, high, high, x, ends[1 - i])};
        ways[i] = logic(p, is_not ? TERM_OR : TERM_AND, both, 2);
    }
    return logic(p, is_not ? TERM_AND : TERM_OR, ways, is_symmetric ? 2 : 1);
}

static struct term distinct(struct printer *p, struct term l, struct term r, bool is_not)
{
    bool is_right_null = r.kind == TERM_LITERAL && r.value == NULL;
    struct term other = is_right_null ? l : r;
    if (is_right_null || (l.kind == TERM_LITERAL && l.value == NULL)) {
        const char *test = type_is_record(other.type)
                               ? (is_not ? "NOT DISTINCT FROM " : "DISTINCT FROM ")
                           : is_not ? ""
                                    : "NOT ";
        return term_operation(p, TERM_TEST, TYPE_BOOL,
                              put(p, "%s IS %sNULL", term_inside(p, other, TERM_TEST, true), test));
    }
    struct term t = compare(p, "=", "IS DISTINCT FROM", l, r);
    return is_not ? logic(p, TERM_NOT, &t, 1) : t;
}

struct term print_operator(struct printer *p, const PgQuery__AExpr *a)
{
    const char *op = operator_name(p->z, a->name, a->n_name);
    op = operator_by_token(p->env, op) != NULL ? op : operator_symbol(op);
    if (a->lexpr == NULL) {
        struct term r = print_term(p, a->rexpr);
        type_oid type = operands_meet(p, op, NULL, &r);
        return term_operation(
            p, TERM_TEST, type,
            put(p, "%s %s", operator_text(p, op, 0, r.type), term_inside(p, r, TERM_TEST, false)));
    }
    struct term l = print_term(p, a->lexpr);
    switch ((int)a->kind) {
    case PG_QUERY__A__EXPR__KIND__AEXPR_IN:
        return in_list(p, op, l, a->rexpr->list);
    case PG_QUERY__A__EXPR__KIND__AEXPR_BETWEEN:
    case PG_QUERY__A__EXPR__KIND__AEXPR_BETWEEN_SYM:
        return between(p, l, a->rexpr->list, false,
                       a->kind != PG_QUERY__A__EXPR__KIND__AEXPR_BETWEEN);
    case PG_QUERY__A__EXPR__KIND__AEXPR_NOT_BETWEEN:
    case PG_QUERY__A__EXPR__KIND__AEXPR_NOT_BETWEEN_SYM:
        return between(p, l, a->rexpr->list, true,
                       a->kind != PG_QUERY__A__EXPR__KIND__AEXPR_NOT_BETWEEN);
    default:
        break;
    }
    if (l.fields != NULL && a->rexpr->node_case == PG_QUERY__NODE__NODE_SUB_LINK &&
        trace_find(p->trace, a->rexpr) == NULL) {
        PgQuery__SubLink row = *a->rexpr->sub_link;
        row.testexpr = a->lexpr;
        row.n_oper_name = a->n_name;
        row.oper_name = a->name;
        return print_sublink(p, &row, TYPE_BOOL);
    }
    struct term r = print_term(p, a->rexpr);
    switch ((int)a->kind) {
    case PG_QUERY__A__EXPR__KIND__AEXPR_OP_ANY:
    case PG_QUERY__A__EXPR__KIND__AEXPR_OP_ALL:
        return any_of(p, op, a->kind == PG_QUERY__A__EXPR__KIND__AEXPR_OP_ALL, l, r);
    case PG_QUERY__A__EXPR__KIND__AEXPR_DISTINCT:
    case PG_QUERY__A__EXPR__KIND__AEXPR_NOT_DISTINCT:
        return distinct(p, l, r, a->kind == PG_QUERY__A__EXPR__KIND__AEXPR_NOT_DISTINCT);
    case PG_QUERY__A__EXPR__KIND__AEXPR_NULLIF:
        operands_meet(p, op, &l, &r);
        return (struct term){.kind = TERM_LIKE_CALL,
                             .type = l.type,
                             .text = put(p, "NULLIF(%s, %s)", l.text, r.text)};
    default:
        return compare(p, op, op, l, r);
    }
}

/* What stands before the sub-select: "a IN", "(a, b) < ALL". */
static const char *sublink_test(struct printer *p, const PgQuery__SubLink *s, const struct block *b)
{
    const char *op = s->n_oper_name > 0 ? operator_name(p->z, s->oper_name, s->n_oper_name) : "=";
    struct term l = print_term(p, s->testexpr), *sides = l.fields != NULL ? l.fields : &l;
    int n = l.fields != NULL ? l.nfields : 1;
    const char *shown = operator_text(p, op, sides[0].type, p->z->q->vars[b->outs[0]].type);
    for (int i = 0; i < n && i < b->nouts; i++) {
        struct term column = {
            .kind = TERM_COLUMN, .text = "", .type = p->z->q->vars[b->outs[i]].type};
        operands_meet(p, op, &sides[i], &column);
    }
    bool is_any = s->sub_link_type == PG_QUERY__SUB_LINK_TYPE__ANY_SUBLINK;
    const char *how = is_any                                                     ? " ANY"
                      : s->sub_link_type == PG_QUERY__SUB_LINK_TYPE__ALL_SUBLINK ? " ALL"
                                                                                 : "";
    return put(p, n > 1 ? "(%s) %s" : "%s %s", put_terms(p, sides, n, ", "),
               is_any && strcmp(shown, "=") == 0 ? "IN" : put(p, "%s%s", shown, how));
}

struct term print_sublink(struct printer *p, const PgQuery__SubLink *s, type_oid type)
{
    const char *query = print_select(p, s->subselect->select_stmt, (struct result_form){0});
    struct term t = {.kind = TERM_TEST, .type = type};
    if (p->is_lost) {
        return term_lost(p);
    }
    if (s->testexpr != NULL) {
        t.text =
            put(p, "(%s (%s))",
                sublink_test(p, s, &trace_find(p->trace, s->subselect->select_stmt)->block), query);
    } else if (s->sub_link_type == PG_QUERY__SUB_LINK_TYPE__EXISTS_SUBLINK) {
        t.text = put(p, "(EXISTS (%s))", query);
    } else {
        t.is_select = s->sub_link_type != PG_QUERY__SUB_LINK_TYPE__ARRAY_SUBLINK;
        t.text = put(p, "%s(%s)", t.is_select ? "" : "ARRAY", query);
    }
    return t;
}
