/* XML for the router: the functions behind SQL/XML's syntax, and names and values as XML text. */
#ifndef SQL_XML_H
#define SQL_XML_H

#include "sql/expr.h"

/* xml/func_rows_xml.h has their arguments. */
enum {
    FUNC_ID_XML_VALUE = 13100,
    FUNC_ID_XML_ELEMENT,
    FUNC_ID_XML_FOREST,
    FUNC_ID_XML_CONCAT,
    FUNC_ID_XML_PI,
    FUNC_ID_XML_ROOT,
    FUNC_ID_XML_TABLE,
    FUNC_ID_XML_NOT_NULL,
};

/* How a column of XMLTABLE takes the result of its path. */
enum xml_column { XML_COLUMN_TEXT = 't', XML_COLUMN_NUMBER = 'n', XML_COLUMN_XML = 'x' };

/* An SQL identifier as an XML name. Characters that a name cannot have become _xHHHH_. For a name
 * that is taken from a table or a column (is_derived), so do all colons and a leading "xml". */
const char *xml_name(struct arena *a, const char *identifier, bool is_derived);

struct xml_style {
    const struct type_io *io;
    bool is_hex;  /* bytea is written in hexadecimal instead of base64 */
    bool escapes; /* the value is the content of an element */
};

/* Appends a value that is not NULL, in the form that XML Schema has for its type. */
struct status *xml_put_value(struct arena *a, struct xml_style style, type_oid type,
                             const struct datum *d, struct buf *out) STATUS_MUST_CHECK;

#endif
