/* The statements of one Execute call, on the loop of their session. */
#ifndef ROUTER_FRONTEND_GRPC_EXECUTE_H
#define ROUTER_FRONTEND_GRPC_EXECUTE_H

#include "grpc_sink.h"

/* Runs the request in the sink's session, and returns the error that has ended it. */
struct status *grpc_execute(struct fiber *f, struct router *r, const Sherd__V1__ExecuteRequest *q,
                            struct grpc_sink *g) STATUS_MUST_CHECK;

/* Unpacked strings have no zero byte, but they need not be UTF-8. */
struct status *grpc_check_texts(const char *sql, const char *name) STATUS_MUST_CHECK;

#endif
