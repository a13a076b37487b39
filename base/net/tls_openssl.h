/* What tls.c and tls_issue.c share. */
#ifndef BASE_TLS_OPENSSL_H
#define BASE_TLS_OPENSSL_H

#include <openssl/x509v3.h>

/* Why the library's last call has failed; empties its queue of errors. */
const char *tls_reason(void);
/* As many as can be read, for sk_X509_pop_free(). */
STACK_OF(X509) * tls_parse_certificates(const char *pem);
/* NULL: damaged, or under a pass phrase. */
EVP_PKEY *tls_parse_key(const char *pem);

#endif
