/* Text in double quotes, as it stands in the text form of a row, a range, an array or an hstore. */
#ifndef SHERD_SQL_TYPES_QUOTED_H
#define SHERD_SQL_TYPES_QUOTED_H

#include "base/buf.h"

/* How a double quote or a backslash is written inside the quotes. */
enum quoted_escape { QUOTED_DOUBLED, QUOTED_BACKSLASH };

/* Each level of nesting can double the text, so this asks for the memory before it writes. If the
 * memory is refused, it writes nothing, and the statement fails (see stack_cuts_output()). */
void quoted_put(struct buf *out, struct slice text, enum quoted_escape escape);

#endif
