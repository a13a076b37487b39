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

bool session_is_sealed(const struct session *s);

#endif
