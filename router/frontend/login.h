/*
 * Whether a client is who it says, for both front ends: by the first rule of sql.access that fits,
 * or without rules by a certificate of the role or as sql.auth says.
 *
 * After a wrong password all answers for that role and host wait in line, right ones too: a quick
 * yes would tell a guesser as much as a slow no.
 */
#ifndef ROUTER_LOGIN_H
#define ROUTER_LOGIN_H

#include "router/router.h"

struct session;

struct login {
    const char *user, *database;
    const char *client;    /* "10.0.0.1:5555" */
    const char *certified; /* the name in its certificate; NULL or "": none */
};

/* 28000 when it may not try. *out_verifier, the caller's: NULL when it needs no password, "" when
 * none will be right. */
struct status *login_begin(struct fiber *f, struct router *r, const struct login *l,
                           char **out_verifier) STATUS_MUST_CHECK;
/* The same by the catalog that this node has now, which may be behind. */
struct status *login_by_cache(struct router *r, const struct login *l,
                              char **out_verifier) STATUS_MUST_CHECK;
/* For session_options.login_method, once it has got in. */
const char *login_method_shown(struct router *r, const struct login *l);
/* 28P01 unless is_right; may wait. */
struct status *login_verdict(struct fiber *f, struct router *r, const struct login *l,
                             bool is_right) STATUS_MUST_CHECK;
/* For the audit log: how it has ended. port: "sql", "grpc" or "http". s is NULL unless it has got in. */
void login_ended(struct router *r, const struct login *l, const char *port, struct session *s,
                 const struct status *st);

#endif
