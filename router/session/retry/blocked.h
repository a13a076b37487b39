/* Attributes a session's work to its statement, and refuses one that has crashed a node (base/crash/blocklist.h). */
#ifndef ROUTER_SESSION_RETRY_BLOCKED_H
#define ROUTER_SESSION_RETRY_BLOCKED_H

#include "base/fiber.h"
#include "router/suspects.h"

struct session;

/* The running fiber works on this text from now on, unless it is blocked. Inner statements count as a part
 * of the client's statement. session_enter_prepared() does the same for a prepared statement. */
struct status *blocked_enter(struct session *s, struct slice sql) STATUS_MUST_CHECK;
/* The same for a FunctionCall message, before its arguments are decoded. */
struct status *blocked_enter_call(struct session *s, const char *function) STATUS_MUST_CHECK;
/* The same for a setting at login. Only this value is blocked, so that other clients can still log in. */
struct status *blocked_enter_setting(struct session *s, const char *name,
                                     const char *value) STATUS_MUST_CHECK;
/* For work that must not be refused, such as a rollback: a crash blocks the transaction's last statement. */
void blocked_resume(struct session *s);
/* Logs the statement and its role if the error is a crash that a shard has survived. */
void blocked_note_error(struct session *s, const struct status *st);
/* sherd_unblock(). */
struct status *blocked_lift(struct fiber *f, struct session *s, struct slice id,
                            bool *out_found) STATUS_MUST_CHECK;

#endif
