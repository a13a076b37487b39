/* See xml.h. */
#include "xml.h"

/* An argument of that type, as text. */
static struct status *text_of(struct analyzer *z, struct scope *sc, const PgQuery__Node *n,
                              type_oid type, struct expr **out)
{
    TRY(analyze_expr(z, sc, n, out));
    TRY(coerce(z, *out, type, -1, CAST_ASSIGNMENT, out));
    return coerce(z, *out, TYPE_TEXT, -1, CAST_ASSIGNMENT, out);
}

static struct status *parse_as(struct analyzer *z, PgQuery__XmlOptionType option, struct expr **io)
{
    bool is_document = option == PG_QUERY__XML_OPTION_TYPE__XMLOPTION_DOCUMENT;
    struct expr *args[] = {*io, expr_const(z->a, TYPE_BOOL, datum_bool(is_document))};
    return make_call(z, "xml_parse", 2, args, (*io)->location, io);
}

struct status *analyze_xml(struct analyzer *z, struct scope *sc, const PgQuery__XmlExpr *x,
                           struct expr **out)
{
    if (x->op == PG_QUERY__XML_EXPR_OP__IS_XMLPARSE) {
        TRY(text_of(z, sc, x->args[0], TYPE_TEXT, out));
        return parse_as(z, x->xmloption, out);
    }
    if (x->op == PG_QUERY__XML_EXPR_OP__IS_DOCUMENT) {
        TRY(text_of(z, sc, x->args[0], TYPE_XML, out));
        return make_call(z, "xml_is_well_formed_document", 1, out, x->location, out);
    }
    return status_hint(
        unsupported(z, x->location, "XMLELEMENT, XMLFOREST, XMLCONCAT, XMLPI and XMLROOT"),
        "Build the text and cast it to xml.");
}

struct status *analyze_xml_serialize(struct analyzer *z, struct scope *sc,
                                     const PgQuery__XmlSerialize *x, struct expr **out)
{
    type_oid type;
    int32_t typmod;
    if (x->indent) {
        return status_hint(unsupported(z, x->location, "XMLSERIALIZE with INDENT"),
                           "Leave INDENT out, and format the text in the application.");
    }
    TRY(typename_resolve(z, x->type_name, &type, &typmod));
    TRY(text_of(z, sc, x->expr, TYPE_XML, out));
    TRY(parse_as(z, x->xmloption, out));
    return coerce(z, *out, type, typmod, CAST_ASSIGNMENT, out);
}
