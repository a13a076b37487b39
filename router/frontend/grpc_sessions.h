/*
 * The sessions that gRPC clients have on one loop. grpc_sql.c receives their calls on loop 0, and runs
 * these functions on the loop that the session's handle names.
 *
 * A session serves one request at a time. It ends when it is closed, when one of its own idle
 * timeouts has passed, or after ten minutes without a request or a HoldSession call. If it has a
 * transaction or advisory locks, it also ends when no request follows the end of that call in 3 s.
 */
#ifndef ROUTER_FRONTEND_GRPC_SESSIONS_H
#define ROUTER_FRONTEND_GRPC_SESSIONS_H

#include "login.h"
#include "router_shared.h"

/* The first byte of a handle is the index of the loop, and the rest is secret. */
#define GRPC_HANDLE_BYTES 16

/* The argument of each function below. Loop 0 does not touch it, or the arena of its context,
 * until the function has returned. */
struct sql_call {
    struct rpc_context *context;
    const void *request;
    void *reply;
    struct grpc_relay *relay;       /* of a call that streams its replies */
    const char *user, *database;    /* if it opens a session */
    struct login login;             /* of that session; it has been checked */
    bool keeps_session;             /* OpenSession has succeeded */
    const _Atomic bool *is_serving; /* for HoldSession: the health of the node */
    uint64_t known_state;           /* the version of the session's state that the client has */
    bool has_reported;              /* The last request has ended with a CallReport. */
    bool has_failed;                /* The last request has, or it was skipped. */
    bool has_several;               /* requests */
};

struct status *grpc_session_open(struct fiber *f, struct router *r, void *call) STATUS_MUST_CHECK;
struct status *grpc_session_close(struct fiber *f, struct router *r, void *call) STATUS_MUST_CHECK;
/* Parks until the session ends. It also returns when the call is cancelled. */
struct status *grpc_session_hold(struct fiber *f, struct router *r, void *call) STATUS_MUST_CHECK;
struct status *grpc_session_cancel(struct fiber *f, struct router *r, void *call) STATUS_MUST_CHECK;
struct status *grpc_session_prepare(struct fiber *f, struct router *r,
                                    void *call) STATUS_MUST_CHECK;
/* Without a handle, the statement runs in a session of its own. */
struct status *grpc_session_execute(struct fiber *f, struct router *r,
                                    void *call) STATUS_MUST_CHECK;
/* One message of ExecuteStream. It stops at a request without a report, and returns its error. */
struct status *grpc_session_execute_all(struct fiber *f, struct router *r,
                                        void *call) STATUS_MUST_CHECK;
struct status *grpc_session_copy_data(struct fiber *f, struct router *r,
                                      void *call) STATUS_MUST_CHECK;

/* Closes all sessions of this router. No call may be under way. */
void grpc_sessions_stop(struct fiber *f, struct router *r);

#endif
