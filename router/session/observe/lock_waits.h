/*
 * log_lock_waits. A wait for a row lock is known only to its shard, so a task of the loop asks all
 * nodes for their waits, as sherd_lock_waits does. It runs only while a session with the setting
 * has a statement, and asks only once that statement is as old as deadlock_timeout.
 */
#ifndef ROUTER_SESSION_OBSERVE_LOCK_WAITS_H
#define ROUTER_SESSION_OBSERVE_LOCK_WAITS_H

struct router;

/* A session with the setting begins a statement. It does not park. */
void lock_waits_watch(struct router *r);

#endif
