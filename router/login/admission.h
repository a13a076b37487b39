/*
 * Decides a login whose rule asks somebody outside the cluster.
 *
 * The rules that fit or may fit (rules.h) are tried in their order. One admits the login if the secret
 * is right, and if it is the first rule to fit once the role's memberships follow the groups. A wrong
 * secret ends the search at a rule that fits, and so does any rule with a local method. Of two
 * alternatives (base/config.h), only the one for this kind of secret counts.
 *
 * Deciding changes nothing, so that the caller can throttle before anything happens to the role, and
 * so that `sherd login test` runs the same code.
 */
#ifndef ROUTER_LOGIN_ADMISSION_H
#define ROUTER_LOGIN_ADMISSION_H

#include "role_sync.h"

struct admission {
    /* the caller's part */
    struct router *router;
    const char *user, *database, *host;
    struct slice secret;
    bool is_token;        /* It did not come as a password, so no directory gets to see it. */
    bool is_from_sign_in; /* as in struct outside_request */
    struct arena *arena;  /* keeps all of the rest, and the references to the rules */

    /* The rules for this host and database, as they were at the start. A reload does not touch them. */
    struct admission_rule {
        struct config_rule rule;
        unsigned number; /* in sql.access, from 1 */
    } *rules;
    size_t rule_count;
    bool has_failed_bind;                  /* at the directory of any rule that was tried */
    const struct admission_rule *decisive; /* the one that the outcome is about, or NULL */
    bool is_verified;                      /* it has found the secret right; then there are: */
    struct outside_identity identity;
    struct role_plan plan; /* after a refusal, only what the role has lost */
};

/* By its form alone. */
bool looks_like_token(struct slice secret);
/* NULL: admitted. If the secret is verified, an error says why the role may not log in, and is fit for
 * the client. Otherwise it is for the operator alone, as in outside.h. */
struct status *admission_decide(struct fiber *f, struct admission *x) STATUS_MUST_CHECK;
/* For an admitted login: the error that admission_carry_out() would certainly give. The plan loses
 * the grants that the login would certainly do without. */
struct status *admission_foresee(struct admission *x) STATUS_MUST_CHECK;
/* For a verified secret: changes the role, and decides once more by what the catalog then says. */
struct status *admission_carry_out(struct fiber *f, struct admission *x) STATUS_MUST_CHECK;

#endif
