/* See default_node.h. */
#include "default_node.h"

#include "analyze/analyze.h"
#include "analyze/execute_right.h"
#include "analyze/expr/user_operators.h"
#include "analyze/parse/trace.h"
#include "analyze/refused.h"
#include "base/scoped.h"
#include "base/turn.h"
#include "catalog/definition.h"
#include "catalog/derived/cast_facts.h"

#define NODE(x) PG_QUERY__NODE__NODE_##x
#define OPERATION(x) PG_QUERY__A__EXPR__KIND__AEXPR_##x

/* The node at the top of an expression, and the type of its value. */
struct top {
    const char *name;
    type_oid type, domain;
    int32_t typmod;
};

static const char *operation_name(const PgQuery__AExpr *x)
{
    switch (x->kind) {
    case OPERATION(OP_ANY):
    case OPERATION(OP_ALL):
    case OPERATION(IN):
        return "SCALARARRAYOPEXPR";
    case OPERATION(DISTINCT):
        return "DISTINCTEXPR";
    case OPERATION(NULLIF):
        return "NULLIFEXPR";
    case OPERATION(NOT_DISTINCT):
    case OPERATION(BETWEEN):
    case OPERATION(NOT_BETWEEN):
    case OPERATION(BETWEEN_SYM):
    case OPERATION(NOT_BETWEEN_SYM):
        return "BOOLEXPR";
    default:
        return "OPEXPR";
    }
}

static const char *written_name(const PgQuery__Node *n)
{
    static const struct {
        PgQuery__Node__NodeCase node;
        const char *name;
    } names[] = {{NODE(A_CONST), "CONST"},
                 {NODE(A_ARRAY_EXPR), "ARRAYEXPR"},
                 {NODE(BOOL_EXPR), "BOOLEXPR"},
                 {NODE(BOOLEAN_TEST), "BOOLEANTEST"},
                 {NODE(CASE_EXPR), "CASEEXPR"},
                 {NODE(COALESCE_EXPR), "COALESCEEXPR"},
                 {NODE(COLLATE_CLAUSE), "COLLATEEXPR"},
                 {NODE(COLUMN_REF), "VAR"},
                 {NODE(MIN_MAX_EXPR), "MINMAXEXPR"},
                 {NODE(NULL_TEST), "NULLTEST"},
                 {NODE(ROW_EXPR), "ROWEXPR"},
                 {NODE(SQLVALUE_FUNCTION), "SQLVALUEFUNCTION"},
                 {NODE(XML_EXPR), "XMLEXPR"}};
    if (n->node_case == NODE(A_EXPR)) {
        return operation_name(n->a_expr);
    }
    if (n->node_case == NODE(A_INDIRECTION)) {
        const PgQuery__AIndirection *path = n->a_indirection;
        bool is_element = path->indirection[path->n_indirection - 1]->node_case == NODE(A_INDICES);
        return is_element ? "SUBSCRIPTINGREF" : "FIELDSELECT";
    }
    for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++) {
        if (names[i].node == n->node_case) {
            return names[i].name;
        }
    }
    return "FUNCEXPR";
}

static const char *cast_name(const struct plan_env *env, struct top from, struct top to)
{
    if (to.domain != 0 && to.domain != from.domain) {
        return "COERCETODOMAIN";
    }
    bool is_literal = from.type == TYPE_UNKNOWN;
    bool fits = to.domain != 0 || to.typmod < 0 || to.typmod == from.typmod ||
                (is_literal && to.type == TYPE_INTERVAL);
    if (!fits) {
        return type_element(to.type) != 0 ? "ARRAYCOERCEEXPR" : "FUNCEXPR";
    }
    if (is_literal || from.type == to.type || from.type == TYPE_RECORD) {
        return from.name;
    }
    if (type_element(from.type) != 0 && type_element(to.type) != 0) {
        return "ARRAYCOERCEEXPR";
    }
    const Sherd__V1__RoutineDesc *own = user_cast_find(env, from.type, to.type, CAST_EXPLICIT);
    switch (own != nullptr ? (char)own->cast->method : cast_method_between(from.type, to.type)) {
    case 'b':
        return "RELABELTYPE";
    case 'i':
        return "COERCEVIAIO";
    default:
        return "FUNCEXPR";
    }
}

static struct top top_of(const struct plan_env *env, const PgQuery__Node *n)
{
    const struct trace_note *note = trace_find(env->trace, n);
    struct top top = {.name = written_name(n), .type = TYPE_UNKNOWN, .typmod = -1};
    if (note != nullptr && note->e != nullptr) {
        top = (struct top){top.name, note->type, note->e->domain, note->e->typmod};
    }
    if (n->node_case == NODE(TYPE_CAST)) {
        const PgQuery__Node *arg = n->type_cast->arg;
        struct top below = top_of(env, arg);
        if (arg->node_case == NODE(A_ARRAY_EXPR)) { /* The cast goes to each element. */
            below = (struct top){below.name, top.type, 0, top.typmod};
        }
        top.name = cast_name(env, below, top);
    }
    return top;
}

struct status *default_node_name(struct fiber *f, const struct plan_env *env,
                                 const Sherd__V1__TableDesc *t, const Sherd__V1__ColumnDesc *c,
                                 const char **out)
{
    *out = "FUNCEXPR";
    SCOPED_ARENA(a);
    const char *sql = column_is_generated(c) ? c->generated_sql : c->default_sql;
    struct type_io io = catalog_io(env);
    struct plan_env own = *env;
    execute_only_inspect(&own);
    own.is_definition = own.is_stored_text = true;
    own.variables = nullptr;
    own.io = &io;
    own.trace = trace_new(a, strlen(sql));

    struct parsed *p = nullptr;
    TRY(turn_share(f));
    TRY(parse_sql(f, slice_str(arena_printf(a, "SELECT %s", sql)), &p));
    const PgQuery__Node *select = parsed_node(p, 0);
    const PgQuery__Node *n = select->select_stmt->target_list[0]->res_target->val;
    struct expr *e = nullptr;
    struct status *st = analyze_table_node(f, &own, t, n, "definition", a, &e);
    if (st == nullptr) {
        *out =
            cast_name(&own, top_of(&own, n), (struct top){nullptr, c->type, c->domain, c->typmod});
    }
    parsed_free(p);
    /* The catalogs also show an invalid definition, which is not taken for a constant. */
    if (error_is_of_data(st)) {
        status_free(st);
        return nullptr;
    }
    return st;
}
