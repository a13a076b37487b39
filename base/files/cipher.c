/* See cipher.h. */
#include "cipher.h"

#include "base/buf.h"
#include "base/check.h"
#include "base/thread.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

enum { AES_BLOCK = 16, UPDATE_BYTES_MAX = 1 << 30 };

/* Setting a context up costs more than encrypting a commit. So each thread keeps one, and leaves it as
 * it is when a call continues where the last one ended. */
static _Thread_local struct {
    EVP_CIPHER_CTX *context;
    struct cipher_key key;
    uint64_t nonce, offset;
} stream;

static void must(bool has_worked)
{
    if (!has_worked) {
        fatal("OpenSSL could not provide AES-256, HMAC-SHA256 or random numbers");
    }
}

void cipher_random(void *out, size_t len)
{
    must(RAND_bytes(out, (int)len) == 1);
}

void cipher_derive(const struct secret_key *key, const uint8_t *salt, struct cipher_key *out)
{
    must(HMAC(EVP_sha256(), key->secret, sizeof(key->secret), salt, CIPHER_SALT_BYTES, out->bytes,
              NULL) != NULL);
}

static void free_stream(void)
{
    EVP_CIPHER_CTX_free(stream.context);
    explicit_bzero(&stream, sizeof(stream));
}

static void seek_stream(const struct cipher_key *key, uint64_t nonce, uint64_t offset)
{
    const EVP_CIPHER *first_use = NULL;
    if (stream.context == NULL) {
        stream.context = EVP_CIPHER_CTX_new();
        must(stream.context != NULL);
        thread_on_exit(free_stream);
        first_use = EVP_aes_256_ctr();
    }
    bool has_key = first_use == NULL && memcmp(key, &stream.key, sizeof(*key)) == 0;
    if (has_key && nonce == stream.nonce && offset == stream.offset) {
        return;
    }
    uint8_t counter[AES_BLOCK], skipped[AES_BLOCK] = {0};
    set_u64(counter, nonce);
    set_u64(counter + 8, offset / AES_BLOCK);
    int n = 0;
    must(EVP_EncryptInit_ex(stream.context, first_use, NULL, has_key ? NULL : key->bytes,
                            counter) == 1 &&
         EVP_EncryptUpdate(stream.context, skipped, &n, skipped, (int)(offset % AES_BLOCK)) == 1);
    stream.key = *key;
    stream.nonce = nonce;
}

void cipher_stream(const struct cipher_key *key, uint64_t nonce, uint64_t offset, struct slice in,
                   uint8_t *out)
{
    seek_stream(key, nonce, offset);
    stream.offset = offset + in.len;
    int n = 0;
    for (size_t at = 0; at < in.len; at += (size_t)n) {
        int len = in.len - at < UPDATE_BYTES_MAX ? (int)(in.len - at) : UPDATE_BYTES_MAX;
        must(EVP_EncryptUpdate(stream.context, out + at, &n, in.data + at, len) == 1);
    }
}

static bool run_gcm(const struct cipher_key *key, struct slice context, uint8_t *data, size_t len,
                    bool is_sealing)
{
    static const uint8_t nonce[12];
    uint8_t *tag = data + len;
    int n = 0;
    EVP_CIPHER_CTX *c = EVP_CIPHER_CTX_new();
    must(c != NULL &&
         EVP_CipherInit_ex(c, EVP_aes_256_gcm(), NULL, key->bytes, nonce, is_sealing) == 1 &&
         EVP_CipherUpdate(c, NULL, &n, context.data, (int)context.len) == 1 &&
         EVP_CipherUpdate(c, data, &n, data, (int)len) == 1 &&
         (is_sealing || EVP_CIPHER_CTX_ctrl(c, EVP_CTRL_GCM_SET_TAG, CIPHER_TAG_BYTES, tag) == 1));
    bool is_good =
        EVP_CipherFinal_ex(c, tag, &n) == 1 &&
        (!is_sealing || EVP_CIPHER_CTX_ctrl(c, EVP_CTRL_GCM_GET_TAG, CIPHER_TAG_BYTES, tag) == 1);
    EVP_CIPHER_CTX_free(c);
    return is_good;
}

void cipher_seal(const struct cipher_key *key, struct slice context, uint8_t *data, size_t len)
{
    must(run_gcm(key, context, data, len, true));
}

bool cipher_unseal(const struct cipher_key *key, struct slice context, uint8_t *data, size_t len)
{
    return run_gcm(key, context, data, len, false);
}
