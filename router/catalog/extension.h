/*
 * Which members of extensions a statement can name (sql/extension.h).
 *
 * Types and functions lie in their extension's schema and are found along the search path.
 * Operators, and functions that are given a value of the extension's type, are found wherever the
 * schema is. Texts that the catalog keeps name the schema "#<extension>", which no move outdates.
 */
#ifndef ROUTER_ANALYZE_EXTENSION_H
#define ROUTER_ANALYZE_EXTENSION_H

#include "router/plan.h"
#include "sql/extension.h"

struct analyzer;

/* In the session's database; NULL: not created there, or EXTENSION_NONE. */
const Sherd__V1__ExtensionDesc *extension_desc(const struct plan_env *env, enum extension e);
static inline bool extension_is_created(const struct plan_env *env, enum extension e)
{
    return extension_desc(env, e) != NULL;
}
/* Whether a name with this schema before it (NULL: none) can mean a member. */
bool extension_is_in(const struct plan_env *env, enum extension e, const char *schema);
/* The type of that name, or its array by "_name"; 0: no extension has one. */
type_oid extension_type(const struct plan_env *env, const char *schema, const char *name);
/* The extension whose function or operator the name means whatever the arguments are, or none. */
enum extension extension_meant(const struct plan_env *env, const char *schema, const char *name,
                               bool is_operator);

/* The plan holds while the extension that has this function or type stays as it is. */
void extension_needed(struct analyzer *z, uint32_t member);
/* func_resolve() and func_resolve_op() with the extensions of the database. */
struct status *extension_resolve(struct analyzer *z, const char *schema, struct slice name,
                                 const type_oid *args, int nargs, bool star,
                                 const struct func_def **out, type_oid *out_args,
                                 type_oid *out_result) STATUS_MUST_CHECK;
struct status *extension_resolve_op(struct analyzer *z, struct slice op, type_oid left,
                                    type_oid right, const struct func_def **out, type_oid *out_left,
                                    type_oid *out_right, type_oid *out_result) STATUS_MUST_CHECK;

#endif
