/*
 * A statement looks time zones up in the set of its catalog, from its start to its end. That includes the session's
 * TimeZone. A cursor or a statement that calls a routine gets its set back after other statements have run.
 */
#ifndef ROUTER_SESSION_SETTINGS_ZONES_H
#define ROUTER_SESSION_SETTINGS_ZONES_H

struct session;
struct zone_set;

void session_use_zones(struct session *s, const struct zone_set *zones);

#endif
