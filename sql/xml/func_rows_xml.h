/*
 * Functions that query and build XML. functions/func_rows.h explains the columns. Those in capitals
 * stand for syntax, and the analyzer calls them by their ids (sql/xml.h).
 */
#ifndef SQL_XML_FUNC_ROWS_XML_H
#define SQL_XML_FUNC_ROWS_XML_H

#include "functions/funcs.h"

/* clang-format off */
#define FUNC_ROWS_XML_QUERY(F) \
    F(2931, "xpath", NULL, SCALAR, IMMUTABLE, LATE | SLOW | STRICT, 0, T(XML_ARRAY), ARGS(T(TEXT), T(XML), T(TEXT_ARRAY)), fn_xpath) \
    F(2932, "xpath", NULL, SCALAR, IMMUTABLE, LATE | SLOW | STRICT, 0, T(XML_ARRAY), ARGS(T(TEXT), T(XML)), fn_xpath) \
    F(3049, "xpath_exists", NULL, SCALAR, IMMUTABLE, LATE | SLOW | STRICT, 0, T(BOOL), ARGS(T(TEXT), T(XML), T(TEXT_ARRAY)), fn_xpath_exists) \
    F(3050, "xpath_exists", NULL, SCALAR, IMMUTABLE, LATE | SLOW | STRICT, 0, T(BOOL), ARGS(T(TEXT), T(XML)), fn_xpath_exists) \
    F(2614, "xmlexists", NULL, SCALAR, IMMUTABLE, LATE | SLOW | STRICT, 0, T(BOOL), ARGS(T(TEXT), T(XML)), fn_xpath_exists) \
    F(2895, "xmlcomment", NULL, SCALAR, IMMUTABLE, LATE | STRICT, 0, T(XML), ARGS(T(TEXT)), fn_xml_comment) \
    F(13100, "XMLVALUE", NULL, SCALAR, STABLE, LATE | TZ | NAMES | STRICT, 0, T(TEXT), ARGS(T(ANY), T(BOOL), T(TEXT)), fn_xml_value) \
    F(13101, "XMLELEMENT", NULL, SCALAR, IMMUTABLE, LATE | STRICT, 0, T(XML), ARGS(T(TEXT), T(TEXT_ARRAY), T(TEXT_ARRAY)), fn_xml_element) \
    F(13102, "XMLFOREST", NULL, SCALAR, IMMUTABLE, LATE | STRICT, 0, T(XML), ARGS(T(TEXT_ARRAY)), fn_xml_forest) \
    F(13103, "XMLCONCAT", NULL, SCALAR, IMMUTABLE, LATE | STRICT, 0, T(XML), ARGS(T(XML_ARRAY)), fn_xml_concat) \
    F(13104, "XMLPI", NULL, SCALAR, IMMUTABLE, LATE | STRICT, 0, T(XML), ARGS(T(TEXT), T(TEXT)), fn_xml_instruction) \
    F(13105, "XMLROOT", NULL, SCALAR, IMMUTABLE, LATE, 0, T(XML), ARGS(T(XML), T(TEXT), T(INT4)), fn_xml_root) \
    F(13106, "XMLTABLE", NULL, SET, IMMUTABLE, LATE | SLOW, 0, T(RECORD), ARGS(T(TEXT), T(XML), T(TEXT_ARRAY), T(TEXT_ARRAY), T(TEXT)), fn_xml_table) \
    F(13107, "XMLNOTNULL", NULL, SCALAR, IMMUTABLE, LATE, 0, T(ANYELEMENT), ARGS(T(ANYELEMENT), T(TEXT)), fn_xml_not_null)

#define FUNC_ROWS_XML_AGG(G) G(2901, 15, "xmlagg", T(XML), ARGS(T(XML)), agg_xml)
/* clang-format on */

FUNC_ROWS_XML_QUERY(FUNC_DECLARE)
FUNC_ROWS_XML_AGG(AGG_DECLARE_SINCE)

#endif
