/*
 * What a method of sql.access that asks somebody outside the cluster has to provide: a check that
 * turns a rule, a role's name and a secret into an identity and its groups.
 *
 * frontend/login.c calls it for all ports. It has already refused an empty secret and a connection
 * without TLS, and it has set the fiber's deadline to the rule's timeout. Afterwards it throttles,
 * logs, audits, and brings the role in line with the groups (role_sync.h).
 *
 * A check runs on any loop, and must not block it. It must return when the fiber is cancelled or
 * past its deadline. Its errors are for the operator, in the server's log and in `sherd login test`;
 * the client never sees their text. They must not contain the secret or any part of it.
 *   DENIED   the secret is not right for this role
 *   others   it could not be checked
 */
#ifndef ROUTER_LOGIN_OUTSIDE_H
#define ROUTER_LOGIN_OUTSIDE_H

#include "base/arena.h"
#include "base/config/outside.h"
#include "base/fiber.h"

#define OUTSIDE_SECRET_BYTES_MAX 65535

struct router;

struct name_list {
    const char **v;
    size_t count;
};
bool name_list_has(struct name_list list, const char *name);
/* Adds a copy, unless the list has the name. */
void name_list_add(struct arena *a, struct name_list *list, const char *name);

struct outside_request {
    struct router *router;
    struct config_outside *rule; /* borrowed: work that may outlast the call takes a reference */
    const char *user;
    struct slice secret;            /* not empty, and without a zero byte */
    struct name_list wanted_groups; /* of all rules that share the answer */
    bool is_from_sign_in; /* The node has fetched the token itself, so it may be an ID token. */
};

struct outside_identity { /* in the arena */
    const char *name;     /* the entry's DN, or the value of the token's user claim */
    const char **groups;
    size_t group_count;
    /* LoginBinding.subject. It is empty if the provider shows none, and NULL if the rule binds no roles. */
    const char *subject;
    const char *warning; /* for the log, or NULL */

    /* from a directory */
    struct name_list aliases;   /* the names under which the search finds this entry */
    struct name_list namesakes; /* wanted groups whose name also belongs to another group */

    /* from a token */
    int64_t issued_at, expires_at; /* in Unix time; 0 if unknown */
    bool lacks_groups;             /* It does not say which groups the user is in. */
    const char *groups_text;       /* the claim of the groups if it is one string, or NULL */
};

/* ldap (directory.c) */
struct status *directory_check(struct fiber *f, const struct outside_request *q, struct arena *a,
                               struct outside_identity *out) STATUS_MUST_CHECK;
/* jwt and oauth (token.c) */
struct status *token_check(struct fiber *f, const struct outside_request *q, struct arena *a,
                           struct outside_identity *out) STATUS_MUST_CHECK;

#endif
