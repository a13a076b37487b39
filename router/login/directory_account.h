/*
 * What a login asks one LDAP server: a bind as the user, with a DN that is composed or searched for,
 * and then the entry's stable id and its groups. It blocks, so directory.c runs it on a thread.
 */
#ifndef ROUTER_LOGIN_DIRECTORY_ACCOUNT_H
#define ROUTER_LOGIN_DIRECTORY_ACCOUNT_H

#include "directory_link.h"
#include "outside.h"

struct account { /* Each buffer is a list of texts that end with a NUL. */
    struct config_outside *rule;
    char *user, *password; /* Without a user, the question is only whether the server works. */
    struct buf wanted_groups;
    uint64_t deadline_ms; /* of the whole login; a server that accepts a bind may use all of it */

    /* the answer, as in struct outside_identity */
    char *dn;
    struct buf subject, aliases, groups, namesakes;
};

void account_init(struct account *q, const struct outside_request *request, uint64_t deadline_ms);
void account_deinit(struct account *q);
/* Replaces the answer. UNAVAILABLE means that another server may be asked. */
struct status *account_ask(struct account *q, struct directory_link *link) STATUS_MUST_CHECK;
struct outside_identity account_identity(const struct account *q, struct arena *a);

#endif
