/* What the functions of pgcrypto share: OpenSSL's ciphers, hashes and random bytes. */
#ifndef SQL_CRYPTO_CRYPTO_H
#define SQL_CRYPTO_CRYPTO_H

#include "base/scoped.h"

#include <openssl/evp.h>

enum { CRYPTO_PIECE = 64 << 10 }; /* bytes between two turns of others */

/* The SQLSTATE of pgcrypto's failures. */
#define crypto_error(...) status_sql(INVALID, "39000", __VA_ARGS__)

struct cipher {
    const char *name; /* OpenSSL's, with the mode */
    struct slice key;
    const uint8_t *iv; /* a block; NULL: zeros */
    bool encrypts, pads;
};

/* Appends the result. `failure` is the message when OpenSSL refuses key or data. */
struct status *crypto_cipher(struct cipher c, struct slice in, const char *failure,
                             struct buf *out) STATUS_MUST_CHECK;
/* Of `head` and then `length` bytes of `text`, which repeats as often as that takes. */
struct status *crypto_hash(const EVP_MD *hash, struct slice head, struct slice text, size_t length,
                           uint8_t *out) STATUS_MUST_CHECK;
struct status *crypto_random(uint8_t *out, size_t n) STATUS_MUST_CHECK;

#endif
