/* Certificates on the command line: `sherd cert`, and connecting with them (base/tls.h names the
 * files). --certs DIR, which every command takes, is $SHERD_CERTS. */
#ifndef CLIENT_CERT_H
#define CLIENT_CERT_H

#include "api/grpc_sync.h"
#include "cli.h"

#define CERTS_VARIABLE "SHERD_CERTS"

int command_cert(int argc, char **argv);
/* Takes --certs out of the arguments. */
void certs_take_option(int *argc, char **argv);

/* The name of a role's certificate and key without ".crt" and ".key". A slash becomes %2F. */
struct arena;
const char *certs_client_file(struct arena *a, const char *role);

/* sherd_connect(), with TLS when there is a folder, and with the user's certificate if it has one. */
sherd_error *certs_connect_sql(struct sherd_options o, sherd_connection **out);
/* The same for administration, as $SHERD_USER with $SHERD_PASSWORD. *out is to be destroyed either way. */
struct status *certs_connect(const char *host, uint16_t port, uint64_t timeout_ms,
                             struct grpc_sync **out) STATUS_MUST_CHECK;

/* Of `sherd local up --secure`: makes what is missing of DIR/certs and DIR/password. */
struct status *certs_for_local(const char *dir, int nodes) STATUS_MUST_CHECK;

#endif
