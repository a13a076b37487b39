/*
 * The private sessions in which the functions of indexes and partition keys run. They have no client,
 * appear in no list of sessions, and see one catalog for all their life. See analyze/routine/index_code.h.
 */
#ifndef ROUTER_SESSION_SEALED_H
#define ROUTER_SESSION_SEALED_H

#include "session/services.h"

#include "catalog/seal.h"

extern const struct seal_hooks sealed_hooks;

/* Whether an exception handler must let the error pass. In a sealed session it must if the same call
 * could end otherwise another time, or outside of the seal. */
bool sealed_forbids_handler(const struct session *s, const struct status *error);

/* rights_check() in a sealed session. For a built-in function, the writer's privilege is enough. */
struct status *sealed_check_rights(const struct session *s, const struct plan *p,
                                   const struct catalog *c) STATUS_MUST_CHECK;

/* plan_is_valid() for a new statement. Seals keep the privileges of their plan's catalog, so a plan that
 * may have some is not reused with another catalog. */
bool plan_is_reusable(const struct plan *p, const struct catalog *c);

bool session_is_sealed(const struct session *s);

#endif
