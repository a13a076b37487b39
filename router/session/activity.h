/* What the front end tells a session for pg_stat_activity. */
#ifndef ROUTER_SESSION_ACTIVITY_H
#define ROUTER_SESSION_ACTIVITY_H

struct session;

/* As in PostgreSQL, a session is active from Parse, Bind or Execute until its next ReadyForQuery, also while
 * it waits for the client. */
void session_awaits_ready(struct session *s, bool awaits);

#endif
