/* The ciphers of encryption at rest, by OpenSSL. For any thread. A failure of the library is fatal. */
#ifndef BASE_CIPHER_H
#define BASE_CIPHER_H

#include "base/disk/secrets.h"
#include "base/slice.h"

enum { CIPHER_SALT_BYTES = 16, CIPHER_TAG_BYTES = 16 };

struct cipher_key {
    uint8_t bytes[SECRET_KEY_BYTES];
};

void cipher_random(void *out, size_t len);
/* HMAC-SHA256 of a salt of CIPHER_SALT_BYTES. */
void cipher_derive(const struct secret_key *key, const uint8_t *salt, struct cipher_key *out);

/* AES-256-CTR, which encrypts and decrypts alike. `offset` is the position of `in` in the stream that
 * `nonce` names. No position of a stream may ever encrypt two contents. `out` may be `in.data`. */
void cipher_stream(const struct cipher_key *key, uint64_t nonce, uint64_t offset, struct slice in,
                   uint8_t *out);

/* AES-256-GCM in place, for a key that seals one message only. The tag lies behind the data, and also
 * covers `context`. */
void cipher_seal(const struct cipher_key *key, struct slice context, uint8_t *data, size_t len);
bool cipher_unseal(const struct cipher_key *key, struct slice context, uint8_t *data, size_t len);

#endif
