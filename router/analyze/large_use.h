/* What a statement may do with large objects: that decides how the session runs it. */
#ifndef ROUTER_LARGE_USE_H
#define ROUTER_LARGE_USE_H

#include "router/parse.h"

enum large_use { /* each includes those before it */
                 LARGE_USE_NONE,
                 LARGE_USE_READS, /* rows, in the transaction, beside the scans of its plan */
                 LARGE_USE_MOVES, /* descriptors: the order of its calls and of others' matters */
                 LARGE_USE_WRITES,
};

enum { /* as in pg_proc */
       FUNC_LO_CREATE = 715,
       FUNC_LO_IMPORT = 764,
       FUNC_LO_EXPORT = 765,
       FUNC_LO_IMPORT_AS = 767,
       FUNC_LO_OPEN = 952,
       FUNC_LO_CLOSE = 953,
       FUNC_LO_READ = 954,
       FUNC_LO_WRITE = 955,
       FUNC_LO_SEEK = 956,
       FUNC_LO_CREAT = 957,
       FUNC_LO_TELL = 958,
       FUNC_LO_UNLINK = 964,
       FUNC_LO_TRUNCATE = 1004,
       FUNC_LO_SEEK64 = 3170,
       FUNC_LO_TELL64 = 3171,
       FUNC_LO_TRUNCATE64 = 3172,
       FUNC_LO_FROM_BYTEA = 3457,
       FUNC_LO_GET = 3458,
       FUNC_LO_GET_PART = 3459,
       FUNC_LO_PUT = 3460,
};

/* NONE: it is not one of those. */
enum large_use large_use_of_function(const struct func_def *fn);
/* Analysis has met a call; place as in struct scope. 0A000 where it cannot be run. */
struct status *large_note_call(enum large_use *io_use, const struct func_def *fn,
                               const char *place) STATUS_MUST_CHECK;

#endif
