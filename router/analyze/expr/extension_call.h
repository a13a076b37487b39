/* Calls of the functions and operators that extensions provide. */
#ifndef ROUTER_ANALYZE_EXTENSION_CALL_H
#define ROUTER_ANALYZE_EXTENSION_CALL_H

#include "catalog/extension.h"

struct analyzer;

/* The plan holds while the extension that has this function or type stays as it is. */
void extension_needed(struct analyzer *z, uint32_t member);
/* func_resolve() and func_resolve_op() with the extensions of the database. Internal
 * functions must not be called for a name that a user has written. */
struct status *extension_resolve(struct analyzer *z, const char *schema, struct slice name,
                                 bool with_internal, const type_oid *args, int nargs, bool star,
                                 const struct func_def **out, type_oid *out_args,
                                 type_oid *out_result) STATUS_MUST_CHECK;
struct status *extension_resolve_op(struct analyzer *z, struct slice op, type_oid left,
                                    type_oid right, const struct func_def **out, type_oid *out_left,
                                    type_oid *out_right, type_oid *out_result) STATUS_MUST_CHECK;

#endif
