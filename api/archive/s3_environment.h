/*
 * Credentials from the AWS_* variables of the process. The first source that is set applies:
 *
 *   keys           AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN
 *   web identity   STS exchanges the token in AWS_WEB_IDENTITY_TOKEN_FILE for AWS_ROLE_ARN
 *   container      AWS_CONTAINER_CREDENTIALS_RELATIVE_URI or _FULL_URI serves them as JSON
 *
 * The last two give temporary credentials, which all threads share and renew before they expire.
 * Nothing but the environment decides where a token is sent.
 */
#ifndef API_ARCHIVE_S3_ENVIRONMENT_H
#define API_ARCHIVE_S3_ENVIRONMENT_H

#include "base/arena.h"
#include "s3_credentials.h"

bool s3_environment_has_credentials(void);
/* Fills the empty `out`. It may wait for a request; UNAVAILABLE means that another may succeed. */
struct status *s3_environment_credentials(const char *ca_file,
                                          struct s3_credentials *out) STATUS_MUST_CHECK;
/* Drops the shared credentials if they are still these, which a store has refused as expired. */
void s3_environment_discard(const struct s3_credentials *refused);

/* These three only compute an address. The store's is empty if no endpoint is allowed. */
const char *s3_environment_store_endpoint(struct arena *a, const char *region);
const char *s3_environment_sts_url(struct arena *a);
struct status *s3_environment_container_url(struct arena *a, const char **out) STATUS_MUST_CHECK;

#endif
