/* What a node asks of its configuration and of its callers (docs/operating/security.md). */
#ifndef SERVER_SECURITY_H
#define SERVER_SECURITY_H

#include "node.h"

/* Refuses to listen beyond loopback without certificates or "insecure: true". */
struct status *security_check_start(const struct config *c) STATUS_MUST_CHECK;
/* Once the front is made: guards its administration. */
void security_start(struct node *n);
/* Certificates may be new. */
void security_reloaded(struct node *n);
/* Within 30 days, or has ended. */
bool security_certificate_ends_soon(const struct node *n);
/* Why the revocation list in force may be outdated, as the end of a sentence; or NULL. */
const char *security_revocations_problem(const struct node *n);
/* What log and status warn of; NULL: nothing. */
const char *security_warning(const struct node *n);

#endif
