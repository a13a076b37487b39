/* XMLPARSE, XMLSERIALIZE and IS DOCUMENT. The other expressions of SQL/XML are refused. */
#ifndef ROUTER_ANALYZE_XML_H
#define ROUTER_ANALYZE_XML_H

#include "analyze/analyze.h"

struct status *analyze_xml(struct analyzer *z, struct scope *sc, const PgQuery__XmlExpr *x,
                           struct expr **out) STATUS_MUST_CHECK;
struct status *analyze_xml_serialize(struct analyzer *z, struct scope *sc,
                                     const PgQuery__XmlSerialize *x,
                                     struct expr **out) STATUS_MUST_CHECK;

#endif
