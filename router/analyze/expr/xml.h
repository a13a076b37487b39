/* The expressions of SQL/XML, and XMLTABLE. They become calls of the functions of sql/xml.h. */
#ifndef ROUTER_ANALYZE_XML_H
#define ROUTER_ANALYZE_XML_H

#include "analyze/analyze.h"

struct status *analyze_xml(struct analyzer *z, struct scope *sc, const PgQuery__XmlExpr *x,
                           struct expr **out) STATUS_MUST_CHECK;
struct status *analyze_xml_serialize(struct analyzer *z, struct scope *sc,
                                     const PgQuery__XmlSerialize *x,
                                     struct expr **out) STATUS_MUST_CHECK;
struct status *from_xml_table(struct analyzer *z, struct scope *sc,
                              const PgQuery__RangeTableFunc *t, struct rel **out) STATUS_MUST_CHECK;

/* What its result column is called; NULL for IS DOCUMENT. */
const char *xml_expr_name(const PgQuery__XmlExpr *x);
/* Of an item of XMLATTRIBUTES or XMLFOREST: its alias, or else the name of its column; or NULL. */
const char *xml_item_name(const PgQuery__ResTarget *item);

#endif
