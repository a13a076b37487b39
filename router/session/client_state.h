/* The state of a session as a client needs it, to replace the session or to reuse it. */
#ifndef ROUTER_SESSION_CLIENT_STATE_H
#define ROUTER_SESSION_CLIENT_STATE_H

#include "base/arena.h"
#include "base/status.h"
#include "sherd/v1/sql.pb-c.h"

struct fiber;
struct session;

/* Between two requests. Returns NULL if the state has the version `known`. */
Sherd__V1__SessionState *client_state_of(struct session *s, struct arena *a, uint64_t known);

/* Prepares the statement in the formats of the request, and fills in `formats` and `digest`. */
struct status *client_prepare(struct fiber *f, struct session *s,
                              const Sherd__V1__PrepareStatementRequest *q, struct arena *a,
                              Sherd__V1__PrepareStatementReply *out) STATUS_MUST_CHECK;

/* Of the state that a rollback would leave. It tells whether a call has changed that. */
uint64_t client_committed_digest(struct session *s);
bool client_commit_changes_state(const struct session *s);

/* A mark for the next function, to be taken before a call. */
uint64_t client_commits(const struct session *s);
/* Takes the error of that call, or NULL. If the call has committed something, its error no longer says
 * that it can be repeated. */
struct status *client_error_since(const struct session *s, uint64_t commits,
                                  struct status *st) STATUS_MUST_CHECK;

/* Setting this name says that the session replaces one in which currval() was defined. */
#define LOST_CURRVAL_SETTING "sherd.lost_currval"
#define LOST_CURRVAL_STATEMENT "SET " LOST_CURRVAL_SETTING " = on"
bool client_has_currval(const struct session *s);
void client_note_lost_currval(struct session *s);
/* The `routine` of the error below. No exception handler catches such an error. */
#define LOST_STATE_ROUTINE "lost_session_state"
/* For a currval() or lastval() that is not defined. Returns 57P01 once after such a note, or NULL. */
struct status *client_take_lost_currval(struct session *s) STATUS_MUST_CHECK;

/* How many notifications session_notification() would give now. */
size_t client_notifications_due(const struct session *s);

/* Whether the running statement only reads and is its own transaction, so that it can be stopped
 * without a trace. */
bool client_may_abandon_query(const struct session *s);

#endif
