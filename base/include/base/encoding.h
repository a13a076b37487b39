/*
 * Encodings of clients and of COPY's data. All text in sherd is UTF-8; it is converted where it
 * comes in and goes out. What there is, by name and alias, is PostgreSQL's list; the tables are
 * compiled in (encoding/tables.h), so they do not depend on the host.
 *
 * Thread rule: each object belongs to one session.
 */
#ifndef BASE_ENCODING_H
#define BASE_ENCODING_H

#include "base/buf.h"
#include "base/status.h"

struct encoding;

/* PostgreSQL's name of it ("LATIN1" for "iso-8859-1"); NULL: there is none of that name. */
const char *encoding_name(const char *name);
/* Of a name that encoding_name() gave. NULL: nothing is to be converted. */
struct encoding *encoding_open(const char *name);
void encoding_close(struct encoding *e); /* NULL is fine */

/* Appends `text` in UTF-8. What cannot be read is 22P05 or 22021; what stands before it has been
 * appended. out_rest NULL: text is whole. Else the bytes at its end that begin a character are left,
 * and counted there. e NULL: copies. */
struct status *encoding_read(struct encoding *e, struct slice text, size_t *out_rest,
                             struct buf *out) STATUS_MUST_CHECK;
/* Appends UTF-8 text as the client reads it; 22P05 for what it cannot say. */
struct status *encoding_write(struct encoding *e, struct slice text,
                              struct buf *out) STATUS_MUST_CHECK;
/* The same for messages: a question mark stands for what cannot be said. */
void encoding_write_any(struct encoding *e, struct slice text, struct buf *out);
/* Nothing but ASCII, which is the same in all of them. */
bool encoding_is_plain(struct slice text);

#endif
