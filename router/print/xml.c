/* The expressions of SQL/XML, and XMLTABLE. */
#include "printer.h"

#include "analyze/expr/xml.h"

static const char *typed(struct printer *p, const PgQuery__Node *n, type_oid type)
{
    return term_as(p, print_term(p, n), type).text;
}

/* A value of any type. */
static const char *value(struct printer *p, const PgQuery__Node *n)
{
    struct term t = term_unspread(p, print_term(p, n));
    return t.kind == TERM_LITERAL ? t.text : term_typed(p, t, TYPE_TEXT).text;
}

static const char *named_values(struct printer *p, PgQuery__Node *const *items, size_t n,
                                bool are_texts)
{
    struct buf b = {0};
    for (size_t i = 0; i < n; i++) {
        const PgQuery__ResTarget *item = items[i]->res_target;
        buf_printf(&b, "%s%s AS %s", i > 0 ? ", " : "",
                   are_texts ? typed(p, item->val, TYPE_TEXT) : value(p, item->val),
                   put_name(p, xml_item_name(item)));
    }
    return put_take(p, &b);
}

static const char *element(struct printer *p, const PgQuery__XmlExpr *x)
{
    struct buf b = {0};
    buf_printf(&b, "XMLELEMENT(NAME %s", put_name(p, x->name));
    if (x->n_named_args > 0) {
        buf_printf(&b, ", XMLATTRIBUTES(%s)",
                   named_values(p, x->named_args, x->n_named_args, false));
    }
    for (size_t i = 0; i < x->n_args; i++) {
        buf_printf(&b, ", %s", value(p, x->args[i]));
    }
    buf_put_u8(&b, ')');
    return put_take(p, &b);
}

static const char *concat(struct printer *p, const PgQuery__XmlExpr *x)
{
    struct buf b = {0};
    for (size_t i = 0; i < x->n_args; i++) {
        buf_printf(&b, "%s%s", i > 0 ? ", " : "XMLCONCAT(", typed(p, x->args[i], TYPE_XML));
    }
    buf_put_u8(&b, ')');
    return put_take(p, &b);
}

static const char *root(struct printer *p, const PgQuery__XmlExpr *x)
{
    static const char *const standalone[] = {", STANDALONE YES", ", STANDALONE NO",
                                             ", STANDALONE NO VALUE", ""};
    const PgQuery__Node *version = x->args[1];
    const PgQuery__Integer *choice = x->args[2]->a_const->ival;
    bool has_none = version->node_case == PG_QUERY__NODE__NODE_A_CONST && version->a_const->isnull;
    return put(p, "XMLROOT(%s, VERSION %s%s)", typed(p, x->args[0], TYPE_XML),
               has_none ? "NO VALUE" : typed(p, version, TYPE_TEXT),
               standalone[choice != NULL ? choice->ival : 0]);
}

static const char *option(PgQuery__XmlOptionType o)
{
    return o == PG_QUERY__XML_OPTION_TYPE__XMLOPTION_DOCUMENT ? "DOCUMENT" : "CONTENT";
}

static const char *expression(struct printer *p, const PgQuery__XmlExpr *x)
{
    switch ((int)x->op) {
    case PG_QUERY__XML_EXPR_OP__IS_XMLELEMENT:
        return element(p, x);
    case PG_QUERY__XML_EXPR_OP__IS_XMLFOREST:
        return put(p, "XMLFOREST(%s)", named_values(p, x->named_args, x->n_named_args, false));
    case PG_QUERY__XML_EXPR_OP__IS_XMLCONCAT:
        return concat(p, x);
    case PG_QUERY__XML_EXPR_OP__IS_XMLROOT:
        return root(p, x);
    case PG_QUERY__XML_EXPR_OP__IS_XMLPI:
        return put(p, "XMLPI(NAME %s%s%s)", put_name(p, x->name), x->n_args > 0 ? ", " : "",
                   x->n_args > 0 ? typed(p, x->args[0], TYPE_TEXT) : "");
    default:
        return put(p, "XMLPARSE(%s %s STRIP WHITESPACE)", option(x->xmloption),
                   typed(p, x->args[0], TYPE_TEXT));
    }
}

static const char *type_named(struct printer *p, const PgQuery__TypeName *name, type_oid *out_type)
{
    type_oid domain = 0;
    int32_t typmod = -1;
    if (status_consume(typename_declared(p->z, name, out_type, &typmod, &domain))) {
        return term_lost(p).text;
    }
    return domain != 0 ? put_type(p, domain, -1) : put_type(p, *out_type, typmod);
}

struct term print_xml(struct printer *p, const PgQuery__Node *n, type_oid type)
{
    struct term t = {.kind = TERM_LIKE_CALL, .type = type};
    if (n->node_case == PG_QUERY__NODE__NODE_XML_SERIALIZE) {
        const PgQuery__XmlSerialize *x = n->xml_serialize;
        t.text = put(p, "XMLSERIALIZE(%s %s AS %s)", option(x->xmloption),
                     typed(p, x->expr, TYPE_XML), type_named(p, x->type_name, &type));
    } else if (n->xml_expr->op == PG_QUERY__XML_EXPR_OP__IS_DOCUMENT) {
        struct term operand = term_as(p, print_term(p, n->xml_expr->args[0]), TYPE_XML);
        return term_operation(p, TERM_TEST, type,
                              put(p, "%s IS DOCUMENT", term_inside(p, operand, TERM_TEST, true)));
    } else {
        t.text = expression(p, n->xml_expr);
    }
    return t;
}

static void put_column(struct printer *p, struct buf *b, const PgQuery__RangeTableFuncCol *c)
{
    type_oid type = 0;
    buf_printf(b, "%s %s", put_name(p, c->colname),
               c->for_ordinality ? "FOR ORDINALITY" : type_named(p, c->type_name, &type));
    if (c->coldefexpr != NULL) {
        buf_printf(b, " DEFAULT (%s)", typed(p, c->coldefexpr, type));
    }
    if (c->colexpr != NULL) {
        buf_printf(b, " PATH (%s)", typed(p, c->colexpr, TYPE_TEXT));
    }
    buf_printf(b, "%s", c->is_not_null ? " NOT NULL" : "");
}

const char *print_xml_table(struct printer *p, const PgQuery__RangeTableFunc *t)
{
    struct buf b = {0};
    buf_printf(&b, "XMLTABLE(");
    if (t->n_namespaces > 0) {
        buf_printf(&b, "XMLNAMESPACES (%s), ",
                   named_values(p, t->namespaces, t->n_namespaces, true));
    }
    buf_printf(&b, "(%s)", typed(p, t->rowexpr, TYPE_TEXT));
    buf_printf(&b, " PASSING (%s) COLUMNS ", typed(p, t->docexpr, TYPE_XML));
    for (size_t i = 0; i < t->n_columns; i++) {
        buf_printf(&b, "%s", i > 0 ? ", " : "");
        put_column(p, &b, t->columns[i]->range_table_func_col);
    }
    buf_put_u8(&b, ')');
    return put_take(p, &b);
}
