/*
 * Brings a role in line with an outside identity: creates it, and grants and revokes the memberships
 * that follow groups. A membership that somebody has granted by hand is never touched.
 *
 * A role is *powerful* if it is a superuser or can become one: it has SUPERUSER or CREATEROLE, it is
 * one of the predefined roles for the server's files and programs, or it is a member of such a role.
 */
#ifndef ROUTER_LOGIN_ROLE_SYNC_H
#define ROUTER_LOGIN_ROLE_SYNC_H

#include "ddl/access/role_label.h"
#include "outside.h"

struct catalog;
struct router;

struct role_plan { /* in an arena; it borrows nothing from the catalog */
    const char *user;
    const char *source; /* config_outside.source */
    bool creates;
    struct name_list grants, revokes;
    struct name_list warnings; /* about groups that give no membership */
    /* Once the plan is carried out: */
    struct name_list reached; /* the role itself, and all that it is in, directly or not */
    const char *power;        /* one of them that makes it powerful, or NULL */
    bool may_be_powerful;     /* the identity is in one of the rule's superuser_groups */
    struct name_list
        doubtful; /* roles that it does not get, although the user may belong in them */

    Sherd__V1__LoginBinding stored, binding; /* what the role remembers, now and afterwards */
    bool keeps_binding;                      /* The cluster can store it. The caller sets this. */
};

/* Memberships that follow groups are to be exactly those that the rule gives to the identity.
 * A token that is older than what the role remembers grants nothing. */
struct role_plan role_plan_make(struct router *r, const struct catalog *c,
                                const struct config_outside *rule, const char *user,
                                const struct outside_identity *who, struct arena *a);
/* For a login that is refused: keeps only the revocations of roles that the rule names, or that are
 * among the known losses. The role is not bound to this identity. */
void role_plan_keep_losses(struct role_plan *p, const struct config_outside *rule,
                           struct name_list known_losses);
/* For a login that gets in without its new memberships: a warning takes the place of each. */
void role_plan_forgo_grants(struct role_plan *p, const char *why, struct arena *a);
/* Whether the role and its memberships stay as they are. Its binding may still change. */
bool role_plan_is_empty(const struct role_plan *p);
bool role_plan_rebinds(const struct role_plan *p);

/* Whether this node and this cluster change roles at all. */
struct status *role_plan_may_run(struct router *r) STATUS_MUST_CHECK;
/* In one transaction. Another session may have been faster, so after any error the caller makes a
 * new plan before it tries again. */
struct status *role_plan_run(struct fiber *f, struct router *r,
                             const struct role_plan *p) STATUS_MUST_CHECK;

#endif
