/*
 * The credentials for an S3 store, and where they may be sent.
 *
 * They come from a profile of the credentials file. If the profile is "default" and the file does
 * not have it, they come from the environment (s3_environment.h).
 *
 * A SQL statement chooses the endpoint, and each request shows it the key id and the session token.
 * So the credentials of the environment go only to the endpoint that the environment names, and
 * those of a profile only to its allowed_endpoint, if it has one. No error contains a secret.
 *
 * All functions block, and may be called on any thread.
 */
#ifndef API_ARCHIVE_S3_CREDENTIALS_H
#define API_ARCHIVE_S3_CREDENTIALS_H

#include "base/config.h"

/* What the URL of a store says. */
struct s3_target {
    char *endpoint, *region, *profile;
};

struct s3_credentials {
    char *key_id, *secret; /* owned */
    char *token;           /* owned, or NULL */
    bool is_from_environment;
};

/* Reads the file or chooses the environment, and checks the endpoint. It sends no request. */
struct status *s3_credentials_open(struct s3_credentials *c, const struct config_backup *config,
                                   const struct s3_target *target) STATUS_MUST_CHECK;
/* Makes them fit for the next request. has_expired: the store has refused them as expired. */
struct status *s3_credentials_renew(struct s3_credentials *c, const struct config_backup *config,
                                    const struct s3_target *target,
                                    bool has_expired) STATUS_MUST_CHECK;
void s3_credentials_deinit(struct s3_credentials *c);

#endif
