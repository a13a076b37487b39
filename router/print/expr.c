/* Each kind of expression node to a term. */
#include "printer.h"

#include "analyze/view.h"
#include "base/turn.h"
#include "catalog/names.h"
#include "print.h"
#include "catalog/routine.h"
#include "analyze/expr/user_operators.h"

#include <ctype.h>

static struct term closed(type_oid type, const char *text)
{
    return (struct term){.kind = TERM_CLOSED, .type = type, .text = text};
}

static struct term constant(struct printer *p, const PgQuery__AConst *c, type_oid type)
{
    struct term t = {.kind = TERM_LITERAL, .type = TYPE_UNKNOWN, .text = "NULL::unknown"};
    if (c->isnull) {
        return t;
    }
    switch ((int)c->val_case) {
    case PG_QUERY__A__CONST__VAL_SVAL:
        t.value = c->sval->sval;
        t.text = quote_literal(p->a, t.value);
        return t;
    case PG_QUERY__A__CONST__VAL_FVAL:
        return term_const(p, c->fval->fval, type, -1);
    case PG_QUERY__A__CONST__VAL_BSVAL:
        return term_const(p, c->bsval->bsval, type, -1);
    case PG_QUERY__A__CONST__VAL_BOOLVAL:
        return term_const(p, c->boolval->boolval ? "t" : "f", type, -1);
    default:
        return term_const(p, put(p, "%d", c->ival != NULL ? c->ival->ival : 0), type, -1);
    }
}

/* ---- columns and fields ---- */

const struct from_column *join_side(const struct from_column *c)
{
    if (c->left == NULL || c->right == NULL) {
        return c->left != NULL ? c->left : c->right;
    }
    PgQuery__JoinType kind = c->entry->node->join_expr->jointype;
    bool is_right = kind == PG_QUERY__JOIN_TYPE__JOIN_RIGHT ||
                    (kind == PG_QUERY__JOIN_TYPE__JOIN_INNER && c->left->type != c->type);
    const struct from_column *side = is_right ? c->right : c->left;
    return kind != PG_QUERY__JOIN_TYPE__JOIN_FULL && side->type == c->type ? side : NULL;
}

struct term print_column(struct printer *p, const struct from_column *c)
{
    while (c->entry->item == NULL && join_side(c) != NULL) {
        c = join_side(c);
    }
    const char *name = put_name(p, c->shown);
    return (struct term){.kind = TERM_COLUMN,
                         .type = c->type,
                         .domain = c->domain,
                         .value = c->shown,
                         .text = c->entry->item != NULL && !p->is_bare
                                     ? put(p, "%s.%s", put_name(p, c->entry->shown), name)
                                     : name};
}

/* An input of the routine. Its name needs the routine's wherever it could be taken for a column. */
static struct term parameter(struct printer *p, int input)
{
    const struct routine *r = p->routine;
    if (r == NULL || input < 0 || input >= r->ninputs) {
        return term_lost(p);
    }
    const struct type_field *param = &r->params[r->inputs[input]];
    const char *name = param->name[0] == '\0' ? put(p, "$%d", input + 1)
                       : p->tables == NULL
                           ? put_name(p, param->name)
                           : put(p, "%s.%s", put_name(p, r->desc->name), put_name(p, param->name));
    return (struct term){
        .kind = TERM_CLOSED, .type = param->type, .domain = param->domain, .text = name};
}

static struct term field(struct printer *p, struct term row, const char *name);

static struct term column_ref(struct printer *p, const PgQuery__ColumnRef *ref,
                              const struct trace_note *note)
{
    p->ncolumns++;
    if (note->ncolumns == 1) {
        return print_column(p, note->columns[0]);
    }
    const char *name = node_string(ref->fields[ref->n_fields - 1]);
    const struct expr *row = note->e->kind == EXPR_CALL && note->e->nargs > 0 ? note->e->args[0] : NULL;
    if (p->routine != NULL && note->e->kind == EXPR_PARAM) {
        return parameter(p, note->e->index);
    }
    if (p->routine != NULL && row != NULL && row->kind == EXPR_PARAM && name != NULL) {
        return field(p, parameter(p, row->index), name);
    }
    const Sherd__V1__ColumnDesc *c =
        p->table != NULL && name != NULL ? table_column(p->table, name) : NULL;
    const char *table = note->entry != NULL ? note->entry->shown
                        : p->table != NULL  ? p->table->name
                                            : NULL;
    struct term t = {.kind = TERM_COLUMN, .type = note->type, .value = name};
    if (c != NULL && note->entry == NULL) {
        t.domain = c->domain;
        t.text = p->table->name[0] == '\0' ? "VALUE" : put_name(p, name);
    } else if (note->entry != NULL && note->entry->item == NULL) { /* USING (...) AS x */
        struct term *merged = ARENA_ARRAY(p->a, struct term, note->entry->nmerged + 1);
        for (int i = 0; i < note->entry->nmerged; i++) {
            merged[i] = print_column(p, &note->entry->columns[i]);
        }
        t = closed(t.type, put(p, "ROW(%s)", put_terms(p, merged, note->entry->nmerged, ", ")));
    } else if (table != NULL && (name == NULL || (ref->n_fields == 1 && type_is_record(t.type)))) {
        t.text = put(p, "%s.*", put_name(p, table));
        t.value = NULL;
    } else if (table != NULL && ref->n_fields > 1) { /* tableoid, or a function of the row */
        t.text = put(p, "%s.%s", put_name(p, table), put_name(p, name));
    } else {
        t.text = put_names(p, ref->fields, ref->n_fields, ".");
    }
    return t;
}

/* name: as the text knows the field. Of a record only the analyzer knows its type. */
static struct term field(struct printer *p, struct term row, const char *name)
{
    const Sherd__V1__TypeDesc *d =
        type_is_row(row.type) ? catalog_type_by_id(p->env->catalog, type_user_id(row.type)) : NULL;
    struct term t = {.kind = TERM_FIELD, .type = TYPE_RECORD};
    for (uint32_t i = 0; d != NULL && i < d->n_fields; i++) {
        const char *known = view_field(p->z->env->view, d, i);
        if (known != NULL && strcmp(known, name) == 0) {
            name = d->fields[i]->name;
            t.type = d->fields[i]->type;
            t.domain = d->fields[i]->domain;
            break;
        }
    }
    t.text = put(p, row.kind == TERM_FIELD || row.kind == TERM_ELEMENT ? "%s.%s" : "(%s).%s",
                 row.text, put_name(p, name));
    return t;
}

static const char *bound(struct printer *p, const PgQuery__Node *n, type_oid type)
{
    return n != NULL ? term_typed(p, print_term(p, n), type).text : "";
}

/* (t).a is t.a; NULL: the node is no whole row with such a column. */
static const struct from_column *column_of_row(const struct printer *p, const PgQuery__Node *n,
                                               const char *name)
{
    const struct trace_note *note = trace_find(p->trace, n);
    const struct from_entry *e =
        note != NULL && note->ncolumns == 0 && name != NULL ? note->entry : NULL;
    for (int i = 0; e != NULL && i < e->ncolumns; i++) {
        const struct from_column *c = &e->columns[i];
        if (c->name != NULL && !(c->has_alias && e->source != NULL) && strcmp(c->name, name) == 0) {
            return c;
        }
    }
    return NULL;
}

/* Up to a '*' at its end. */
static struct term indirection(struct printer *p, const PgQuery__AIndirection *ind)
{
    struct term t = print_term(p, ind->arg);
    type_oid container = 0; /* of the run of subscripts that goes on */
    const struct from_column *c = column_of_row(p, ind->arg, node_string(ind->indirection[0]));
    t = c != NULL ? print_column(p, c) : t;
    for (size_t i = c != NULL; i < ind->n_indirection; i++) {
        const PgQuery__Node *n = ind->indirection[i];
        if (node_string(n) != NULL) {
            t = field(p, t, node_string(n));
            container = 0;
        } else if (n->node_case == PG_QUERY__NODE__NODE_A_INDICES) {
            const PgQuery__AIndices *ix = n->a_indices;
            bool is_bare = container != 0 || t.kind == TERM_COLUMN || t.kind == TERM_FIELD;
            container = container != 0 ? container : t.type;
            type_oid element = type_element(container), key = element != 0 ? TYPE_INT4 : TYPE_TEXT;
            t = (struct term){.kind = TERM_ELEMENT,
                              .type = element != 0 && !ix->is_slice ? element : container,
                              .text = put(p, is_bare ? "%s[%s%s%s]" : "(%s)[%s%s%s]", t.text,
                                          bound(p, ix->lidx, key), ix->is_slice ? ":" : "",
                                          bound(p, ix->uidx, key))};
        }
    }
    return t;
}

/* ---- lists ---- */

static const PgQuery__Node *list_item(const PgQuery__Node *n)
{
    return n->node_case == PG_QUERY__NODE__NODE_RES_TARGET ? n->res_target->val : n;
}

static const struct trace_note *star_note(const struct printer *p, const PgQuery__Node *n)
{
    const struct trace_note *note = trace_find(p->trace, n);
    return note != NULL && note->e == NULL ? note : NULL;
}

int print_list(struct printer *p, PgQuery__Node *const *nodes, size_t n, struct term **out)
{
    int count = 0;
    for (size_t i = 0; i < n; i++) {
        const struct trace_note *star = star_note(p, list_item(nodes[i]));
        count += star != NULL ? star->block.nouts : 1;
    }
    struct term *next = *out = ARENA_ARRAY(p->a, struct term, count + 1);
    for (size_t i = 0; i < n; i++) {
        const PgQuery__Node *item = list_item(nodes[i]);
        const struct trace_note *star = star_note(p, item);
        if (star == NULL) {
            *next++ = print_term(p, item);
        }
        for (int k = 0; star != NULL && k < star->block.nouts; k++) {
            *next++ = item->node_case == PG_QUERY__NODE__NODE_A_INDIRECTION
                          ? field(p, indirection(p, item->a_indirection), star->block.names[k])
                      : k < star->ncolumns ? print_column(p, star->columns[k])
                                           : term_lost(p);
        }
    }
    return count;
}

static struct term same_types(struct printer *p, const char *name, PgQuery__Node *const *nodes,
                              size_t n, type_oid type)
{
    struct term *terms;
    int count = print_list(p, nodes, n, &terms);
    for (int i = 0; i < count; i++) {
        terms[i] = term_as(p, terms[i], type);
    }
    return (struct term){.kind = TERM_LIKE_CALL,
                         .type = type,
                         .text = put(p, "%s(%s)", name, put_terms(p, terms, count, ", "))};
}

static struct term array(struct printer *p, const PgQuery__AArrayExpr *a, type_oid type,
                         int32_t typmod)
{
    struct term *terms = ARENA_ARRAY(p->a, struct term, a->n_elements + 1);
    for (size_t i = 0; i < a->n_elements; i++) {
        if (a->elements[i]->node_case == PG_QUERY__NODE__NODE_A_ARRAY_EXPR) {
            terms[i] = array(p, a->elements[i]->a_array_expr, type, typmod);
            continue;
        }
        struct term t = print_term(p, a->elements[i]);
        type_oid each = type_element(t.type) != 0 ? type : type_element(type);
        terms[i] = typmod >= 0 || (t.fields != NULL && type_is_row(each))
                       ? term_cast(p, t, each, typmod)
                       : term_as(p, t, each);
    }
    return closed(type, a->n_elements == 0
                            ? put(p, "ARRAY[]::%s", put_type(p, type, typmod))
                            : put(p, "ARRAY[%s]", put_terms(p, terms, (int)a->n_elements, ", ")));
}

static struct term row(struct printer *p, const PgQuery__RowExpr *r)
{
    struct term t = {.kind = TERM_CLOSED, .type = TYPE_RECORD};
    t.nfields = print_list(p, r->args, r->n_args, &t.fields);
    for (int i = 0; i < t.nfields; i++) {
        t.fields[i] = term_unspread(p, t.fields[i]);
    }
    t.text = put(p, "ROW(%s)", put_terms(p, t.fields, t.nfields, ", "));
    return t;
}

struct term term_unspread(struct printer *p, struct term t)
{
    if (t.kind == TERM_COLUMN && t.value == NULL) {
        t = closed(t.type, put(p, "%s::%s", t.text, put_type(p, t.type, -1)));
    }
    return t;
}

/* ---- others ---- */

/* A key stores a user's cast x::t as f(x)::t (key_bind_casts()). Returns that x, or NULL. */
static const PgQuery__Node *bound_cast_operand(struct printer *p, const PgQuery__TypeCast *c,
                                               type_oid type)
{
    if (c->arg->node_case != PG_QUERY__NODE__NODE_FUNC_CALL || c->arg->func_call->n_args != 1) {
        return NULL;
    }
    const PgQuery__Node *operand = c->arg->func_call->args[0];
    const struct trace_note *call = trace_find(p->trace, c->arg->func_call);
    const struct trace_note *from = trace_find(p->trace, operand);
    if (call == NULL || call->func == NULL || call->func->routine_id == 0 || from == NULL) {
        return NULL;
    }
    const Sherd__V1__RoutineDesc *f = user_cast_function(p->env, from->type, type);
    return f != NULL && f->id == call->func->routine_id ? operand : NULL;
}

static struct term cast(struct printer *p, const PgQuery__TypeCast *c)
{
    type_oid type = 0, domain = 0;
    int32_t typmod = -1;
    if (status_consume(typename_declared(p->z, c->type_name, &type, &typmod, &domain))) {
        return term_lost(p);
    }
    const PgQuery__Node *operand = domain == 0 ? bound_cast_operand(p, c, type) : NULL;
    if (operand != NULL) {
        return term_cast(p, print_term(p, operand), type, typmod);
    }
    bool is_array =
        c->arg->node_case == PG_QUERY__NODE__NODE_A_ARRAY_EXPR && type_element(type) != 0;
    struct term t = is_array ? array(p, c->arg->a_array_expr, type, typmod) : print_term(p, c->arg);
    if (domain != 0) {
        t = t.domain == domain ? t : term_cast(p, term_typed(p, t, type), domain, -1);
        t.type = type;
        t.domain = domain;
        return t;
    }
    const struct trace_note *was = trace_find(p->trace, c->arg);
    bool is_same = t.type == type && t.domain == 0 &&
                   (was == NULL || was->e->typmod == typmod || type == TYPE_RECORD);
    return is_same ? t : term_cast(p, t, type, typmod);
}

const char *print_condition(struct printer *p, const PgQuery__Node *n)
{
    return term_typed(p, print_term(p, n), TYPE_BOOL).text;
}

static struct term case_of(struct printer *p, const PgQuery__CaseExpr *c, type_oid type)
{
    struct buf b = {0};
    struct term subject = {0}, otherwise = {.kind = TERM_LITERAL};
    buf_printf(&b, "%sCASE", put_line(p, 0));
    p->indent += INDENT_SMALL;
    if (c->arg != NULL) {
        subject = term_typed(p, print_term(p, c->arg), TYPE_TEXT);
        buf_printf(&b, " %s", subject.text);
    }
    for (size_t i = 0; i < c->n_args; i++) {
        const PgQuery__CaseWhen *w = c->args[i]->case_when;
        struct term when = print_term(p, w->expr), left = subject;
        if (c->arg != NULL && when.kind == TERM_LITERAL) {
            operands_meet(p, "=", &left, &when);
        }
        buf_printf(&b, "%sWHEN %s THEN %s", p->is_flat ? " " : put_line(p, 0), term_typed(p, when, TYPE_BOOL).text,
                   term_as(p, print_term(p, w->result), type).text);
    }
    otherwise = c->defresult != NULL ? print_term(p, c->defresult) : otherwise;
    buf_printf(&b, "%sELSE %s", p->is_flat ? " " : put_line(p, 0), term_as(p, otherwise, type).text);
    p->indent -= INDENT_SMALL;
    buf_printf(&b, "%sEND", p->is_flat ? " " : put_line(p, 0));
    return closed(type, put_take(p, &b));
}

static struct term test(struct printer *p, struct term t, bool is_not, const char *what)
{
    return term_operation(
        p, TERM_TEST, TYPE_BOOL,
        put(p, "%s IS %s%s", term_inside(p, t, TERM_TEST, true), is_not ? "NOT " : "", what));
}

static struct term bool_test(struct printer *p, const PgQuery__BooleanTest *b)
{
    int kind = (int)b->booltesttype - 1;
    return test(p, term_typed(p, print_term(p, b->arg), TYPE_BOOL), kind % 2 == 1,
                kind < 2   ? "TRUE"
                : kind < 4 ? "FALSE"
                           : "UNKNOWN");
}

/* CURRENT_DATE, LOCALTIME(3) */
static struct term value_function(struct printer *p, const PgQuery__Node *n, type_oid type)
{
    char *name = arena_strdup(p->a, column_name(n));
    int32_t digits = n->sqlvalue_function->typmod;
    for (char *c = name; *c != '\0'; c++) {
        *c = (char)toupper((unsigned char)*c);
    }
    return (struct term){.kind = TERM_LIKE_CALL,
                         .type = type,
                         .text = digits >= 0 ? put(p, "%s(%d)", name, digits) : name};
}

static struct term collate(struct printer *p, const PgQuery__CollateClause *c)
{
    struct term t = term_typed(p, print_term(p, c->arg), TYPE_TEXT);
    size_t skip = c->n_collname > 1 && strcmp(node_string(c->collname[0]), "pg_catalog") == 0;
    const char *name = put_names(p, c->collname + skip, c->n_collname - skip, ".");
    const char *clause = types_shown(p->env, p->a, put(p, "COLLATE %s", name));
    return term_operation(p, TERM_OPEN, t.type,
                          put(p, "%s %s", term_inside(p, t, TERM_OPEN, true), clause));
}

static struct term noted(struct printer *p, const PgQuery__Node *n, const struct trace_note *note)
{
    type_oid type = note->type;
    switch ((int)n->node_case) {
    case PG_QUERY__NODE__NODE_A_CONST:
        return constant(p, n->a_const, type);
    case PG_QUERY__NODE__NODE_COLUMN_REF:
        if (trace_find(p->trace, n->column_ref) != NULL) { /* SYSTEM_USER */
            return print_term(p, trace_find(p->trace, n->column_ref)->meant);
        }
        return column_ref(p, n->column_ref, note);
    case PG_QUERY__NODE__NODE_PARAM_REF:
        return parameter(p, n->param_ref->number - 1);
    case PG_QUERY__NODE__NODE_A_EXPR:
        return print_operator(p, n->a_expr);
    case PG_QUERY__NODE__NODE_BOOL_EXPR:
        return print_bool(p, n->bool_expr);
    case PG_QUERY__NODE__NODE_NULL_TEST:
        return test(p, print_term(p, n->null_test->arg),
                    n->null_test->nulltesttype == PG_QUERY__NULL_TEST_TYPE__IS_NOT_NULL, "NULL");
    case PG_QUERY__NODE__NODE_BOOLEAN_TEST:
        return bool_test(p, n->boolean_test);
    case PG_QUERY__NODE__NODE_CASE_EXPR:
        return case_of(p, n->case_expr, type);
    case PG_QUERY__NODE__NODE_COALESCE_EXPR:
        return same_types(p, "COALESCE", n->coalesce_expr->args, n->coalesce_expr->n_args, type);
    case PG_QUERY__NODE__NODE_MIN_MAX_EXPR:
        return same_types(
            p, n->min_max_expr->op == PG_QUERY__MIN_MAX_OP__IS_LEAST ? "LEAST" : "GREATEST",
            n->min_max_expr->args, n->min_max_expr->n_args, type);
    case PG_QUERY__NODE__NODE_GROUPING_FUNC:
        return closed(type, same_types(p, "GROUPING", n->grouping_func->args,
                                       n->grouping_func->n_args, TYPE_UNKNOWN)
                                .text);
    case PG_QUERY__NODE__NODE_FUNC_CALL:
        return print_call(p, n->func_call, type);
    case PG_QUERY__NODE__NODE_SUB_LINK:
        return print_sublink(p, n->sub_link, type);
    case PG_QUERY__NODE__NODE_TYPE_CAST:
        return cast(p, n->type_cast);
    case PG_QUERY__NODE__NODE_A_ARRAY_EXPR:
        return array(p, n->a_array_expr, type, -1);
    case PG_QUERY__NODE__NODE_A_INDIRECTION: {
        struct term t = indirection(p, n->a_indirection);
        t.type = type;
        return t;
    }
    case PG_QUERY__NODE__NODE_SQLVALUE_FUNCTION:
        return value_function(p, n, type);
    case PG_QUERY__NODE__NODE_COLLATE_CLAUSE:
        return collate(p, n->collate_clause);
    case PG_QUERY__NODE__NODE_XML_EXPR:
    case PG_QUERY__NODE__NODE_XML_SERIALIZE:
        return print_xml(p, n, type);
    default:
        return print_sql_json(p, n, note);
    }
}

struct term print_term(struct printer *p, const PgQuery__Node *n)
{
    if (p->is_lost || status_consume(analyze_stack_check()) || status_consume(turn_share_here())) {
        return term_lost(p);
    }
    if (n->node_case == PG_QUERY__NODE__NODE_ROW_EXPR) { /* often only its fields are analyzed */
        return row(p, n->row_expr);
    }
    const struct trace_note *note = trace_find(p->trace, n);
    return note != NULL ? noted(p, n, note) : term_lost(p);
}
