/*
 * A definition must not have a constant of the type regrole, because its text would come to mean each later role of
 * that name. A new definition is refused (ddl/literals.c), and so is each use of one that an earlier release stored.
 */
#ifndef ROUTER_ANALYZE_EXPR_ROLE_CONSTANT_H
#define ROUTER_ANALYZE_EXPR_ROLE_CONSTANT_H

#include "analyze/analyze.h"

/* 0A000, with what to write instead. The type is regrole, or an array or a row that holds it. */
struct status *role_constant_error(type_oid type) STATUS_MUST_CHECK;
/* That error if a literal with this type and text may have the name of a role. */
struct status *role_literal_refuse(const struct catalog *c, type_oid type,
                                   struct slice text) STATUS_MUST_CHECK;
/* The same for a part of a stored definition that is about to be cast to the type. */
struct status *role_constant_refuse(const struct plan_env *env, const struct expr *e,
                                    type_oid to) STATUS_MUST_CHECK;

#endif
