/*
 * Finds the stored keys and values that an earlier release may have computed otherwise.
 *
 * Release 0.5 corrected case conversion and regular expressions. Older descriptors lack the field
 * unicode_text. Release 0.11 corrected comparisons, and older descriptors lack compares_by_operator.
 * Before it, IN and IS DISTINCT FROM compared in a common type, and collations were ignored by patterns,
 * casefold(), citext, jsonb, rows, fields and domains.
 *
 * Every expression is computed by today's rules, so such an object is stale until it is rebuilt.
 * The answers err only toward true. An expression that can no longer be analyzed counts as true.
 */
#ifndef ROUTER_ANALYZE_OLD_RULES_H
#define ROUTER_ANALYZE_OLD_RULES_H

#include "router/env.h"

/* These three may yield, if the descriptor lacks one of the two fields. */
bool index_has_old_rules(struct fiber *f, const struct plan_env *env, const Sherd__V1__TableDesc *t,
                         const Sherd__V1__IndexDesc *ix);
bool partition_key_has_old_rules(struct fiber *f, const struct plan_env *env,
                                 const Sherd__V1__TableDesc *t);
/* A stored generated column does not record its rules of comparison, and has followed today's since
 * release 0.11. With `may_predate_comparisons`, its values count as older than that. */
bool generated_has_old_rules(struct fiber *f, const struct plan_env *env,
                             const Sherd__V1__TableDesc *t, const Sherd__V1__ColumnDesc *c,
                             bool may_predate_comparisons);

/* Whether the key of a row is older than a nondeterministic collation that applies to its fields. */
bool key_ignores_fields(const struct catalog *c, const Sherd__V1__TableDesc *t,
                        const Sherd__V1__IndexColumn *key);

#endif
