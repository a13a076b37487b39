/* The shape of a statement is its text with the literals lifted out. */
#ifndef SHAPE_H
#define SHAPE_H

#include "base/buf.h"
#include "sql/types.h"

struct shape {
    struct buf text; /* with $1.. in place of literals */
    type_oid types[64];
    struct slice values[64]; /* text of each, borrowed from the input or from `unquoted` */
    struct buf unquoted;
    int count;
};
/* False: not a statement that can be lifted. The shape must be deinitialized either way. */
bool shape_of(struct slice sql, struct shape *out);
void shape_deinit(struct shape *s);

#endif
