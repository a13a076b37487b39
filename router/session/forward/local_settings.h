/*
 * The settings that a guest may change for its transaction or for a call.
 *
 * The home never learns of such a change. So a guest takes only settings that the home does not act
 * on. The home also reads the client's parameters and writes its rows, under the session's settings. So
 * a guest passes no value whose text a changed setting could affect.
 */
#ifndef ROUTER_SESSION_FORWARD_LOCAL_SETTINGS_H
#define ROUTER_SESSION_FORWARD_LOCAL_SETTINGS_H

#include "session/session_internal.h"

/* Whether the guest has changed a setting that it may not change. */
bool local_settings_reach_home(const struct session *s);
/* Whether the transaction's changes could affect the text of a value of one of these types. */
bool local_settings_affect(const struct session *s, const type_oid *types, int count);

#endif
