/* What the trees of PostgreSQL 17 cannot say about a constraint of 18. table_syntax.c explains it. */
#ifndef PG_QUERY_TABLE_SYNTAX_H
#define PG_QUERY_TABLE_SYNTAX_H

#include <stdbool.h>

/* sherd's parse trees have these bits in Constraint.inhcount, which the grammar does not use. */
enum constraint_mark {
    MARK_VIRTUAL = 1 << 0,  /* The grammar has seen STORED. */
    MARK_NOT_NULL = 1 << 1, /* It has seen UNIQUE (column) in place of NOT NULL column. */
    MARK_NOT_VALID = 1 << 2,
    MARK_NO_INHERIT = 1 << 3,
    MARK_INHERIT = 1 << 4,
    MARK_ENFORCED = 1 << 5,
    MARK_NOT_ENFORCED = 1 << 6,
    MARK_WITHOUT_OVERLAPS = 1 << 7,
    MARK_KEEPS_TIMING = 1 << 8, /* ALTER CONSTRAINT does not say when it is judged. */
};

/* These are about the parse that runs on this thread, and work while it hands over its tree. */
int table_syntax_count_marked(void); /* the places that have marks */
/* `place` is the constraint's location. An ALTER CONSTRAINT with marks comes as ADD of a key without columns. */
unsigned table_syntax_marks(int place);

#endif
