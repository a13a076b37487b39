/* Arguments in a small language of their own, such as a path, a picture or the name of a time zone. */
#ifndef SQL_FUNCTIONS_PARSED_H
#define SQL_FUNCTIONS_PARSED_H

#include "sql/expr.h"

/* Its result depends on the text alone, and may point into the text and the arena. */
typedef struct status *(*func_parser)(struct arena *a, struct slice text, void *out);

/* As parse(a, text, out), where *out has `size` bytes. The result for the first row of a batch serves
 * the further rows that have the same text, so the caller must not change what *out points to. */
struct status *func_parse(struct eval_ctx *ctx, struct arena *a, func_parser parse,
                          struct slice text, void *out, size_t size) STATUS_MUST_CHECK;

#endif
