/* TLS towards a server that is not a node of this cluster. */
#ifndef BASE_TLS_CLIENT_H
#define BASE_TLS_CLIENT_H

#include "base/tls.h"

struct tls_client_options {
    const char *host;
    const char *ca_path; /* NULL: any certificate is accepted; "system": the system's authorities */
    bool checks_host;    /* the certificate must name `host` */
    const char *cert_path, *key_path; /* the client's own; or NULL */
};

/* For tcp_secure() with TLS_TO_NODE and node 0. The stream's facts then have the channel binding of
 * the server's certificate. tls_destroy() frees it. */
struct status *tls_for_client(const struct tls_client_options *o,
                              struct tls **out) STATUS_MUST_CHECK;

#endif
