/* Pieces of XML text that the type (scalars/xml.c) and the functions share. */
#ifndef SQL_XML_TEXT_H
#define SQL_XML_TEXT_H

#include "base/buf.h"

/* "<?xml ...?>" at the start of a value. What it does not say is empty. */
struct xml_declaration {
    struct slice version;
    struct slice standalone;
};

/* Takes the declaration, if there is one, off the front of the text. */
struct xml_declaration xml_take_declaration(struct slice *io_text);
/* Writes nothing, and returns false, if it says only what is the default. */
bool xml_put_declaration(struct buf *out, struct xml_declaration d);
/* As the content of an element. It does not yield. */
void xml_put_escaped(struct buf *out, struct slice text);

#endif
