/* Finds out, without a row, whether a stored definition is refused, and names it in the error of a write. */
#ifndef ROUTER_ANALYZE_REFUSED_H
#define ROUTER_ANALYZE_REFUSED_H

#include "catalog/definition.h"

/* The hint for a definition whose columns get other types when it is mended, so that it cannot be replaced. */
#define HINT_CREATE_AGAIN "Drop it, and create it again."

/* Returns the error that a use of the definition gets. It calls no function of a user. In a routine whose
 * body is a string, it finds only constants of the type regrole. */
struct status *definition_verify(struct fiber *f, const struct plan_env *env, struct arena *a,
                                 const struct definition *def) STATUS_MUST_CHECK;
/* 2201B if e has a constant regular expression that is invalid. Analysis does not compile those. */
struct status *expr_verify_patterns(struct arena *a, const struct expr *e) STATUS_MUST_CHECK;
/* 0A000 for a unique key of citext under a nondeterministic collation, which it would ignore. */
struct status *index_verify_equality(const struct catalog *c, const Sherd__V1__TableDesc *t,
                                     const Sherd__V1__IndexDesc *ix) STATUS_MUST_CHECK;
/* 42601 for a foreign key with an action that would write a generated column. */
struct status *constraint_verify_actions(const Sherd__V1__TableDesc *t,
                                         const Sherd__V1__ConstraintDesc *k) STATUS_MUST_CHECK;

/* Whether an error is due to definitions and rows, and not to the state of the cluster. */
bool error_is_of_data(const struct status *st);

/* These take the error of analyzing or computing an expression of t, or NULL. If the definition is at
 * fault and not the row, they add its name to the context. `kind` is a word such as "index". */
struct status *blame_definition(struct status *st, const Sherd__V1__TableDesc *t, const char *kind,
                                const char *name) STATUS_MUST_CHECK;
struct status *blame_domain(struct status *st, const char *domain,
                            const char *constraint) STATUS_MUST_CHECK;
/* For a generated column, or the virtual column of some indexes. */
struct status *blame_column(struct status *st, const Sherd__V1__TableDesc *t,
                            uint32_t ordinal) STATUS_MUST_CHECK;

#endif
