/* pgcrypto: digests, HMAC, ciphers with raw keys, random bytes. */
#include "crypto.h"

#include "functions/funcs.h"
#include "../search/letters.h"
#include "base/installation.h"
#include "base/turn.h"

#include <openssl/err.h>
#include <openssl/hmac.h>
#include <openssl/provider.h>
#include <openssl/rand.h>

/* Blowfish, CAST5 and DES are in OpenSSL's legacy provider. It is loaded once into a context of
 * its own, which never changes afterwards: TLS does not get to see it. */
static OSSL_LIB_CTX *library;

static void library_open(void)
{
    library = OSSL_LIB_CTX_new();
    char own[PATH_MAX]; /* The tarball has its own OpenSSL, and the provider that belongs to it. */
    if (installation_find("lib/sherd/ossl-modules", own)) {
        (void)OSSL_PROVIDER_set_default_search_path(library, own);
    }
    if (OSSL_PROVIDER_load(library, "default") == NULL ||
        OSSL_PROVIDER_load(library, "legacy") == NULL) {
        ERR_clear_error(); /* who asks for one of their ciphers is told */
    }
}

static void end_cipher(EVP_CIPHER_CTX *const *c)
{
    EVP_CIPHER_CTX_free(*c);
}

static void end_hash(EVP_MD_CTX *const *c)
{
    EVP_MD_CTX_free(*c);
}

/* OpenSSL keeps errors by thread, where a TLS connection would take them for its own. */
static struct status *unless(bool is_done, const char *failure)
{
    if (is_done) {
        return NULL;
    }
    ERR_clear_error();
    return crypto_error("%s", failure);
}

struct status *crypto_cipher(struct cipher c, struct slice in, const char *failure, struct buf *out)
{
    static CRYPTO_ONCE once = CRYPTO_ONCE_STATIC_INIT;
    static const uint8_t zeros[EVP_MAX_IV_LENGTH];
    EVP_CIPHER_CTX *state SCOPED(end_cipher) = EVP_CIPHER_CTX_new();
    EVP_CIPHER *cipher = CRYPTO_THREAD_run_once(&once, library_open)
                             ? EVP_CIPHER_fetch(library, c.name, NULL)
                             : NULL;
    bool ok = cipher != NULL && EVP_CipherInit_ex2(state, cipher, NULL, NULL, c.encrypts, NULL) &&
              EVP_CIPHER_CTX_set_key_length(state, (int)c.key.len) > 0 &&
              EVP_CipherInit_ex2(state, NULL, c.key.data, c.iv != NULL ? c.iv : zeros, c.encrypts,
                                 NULL) &&
              EVP_CIPHER_CTX_set_padding(state, c.pads);
    EVP_CIPHER_free(cipher);
    struct status *st = unless(ok, "Cipher cannot be initialized");
    if (st != NULL && !OSSL_PROVIDER_available(library, "legacy")) {
        st = status_hint(st, "Blowfish, CAST5 and DES need OpenSSL's ossl-modules/legacy.so, which "
                             "could not be loaded. The tarball has it in lib/sherd. Restart the "
                             "node once the file is there.");
    }
    TRY(st);
    buf_reserve(out, in.len + (size_t)2 * EVP_MAX_BLOCK_LENGTH);
    int made;
    for (size_t at = 0; at < in.len; at += CRYPTO_PIECE) {
        int n = in.len - at < CRYPTO_PIECE ? (int)(in.len - at) : CRYPTO_PIECE;
        TRY(unless(EVP_CipherUpdate(state, out->data + out->len, &made, in.data + at, n), failure));
        out->len += (size_t)made;
        TRY(turn_share_here());
    }
    TRY(unless(EVP_CipherFinal_ex(state, out->data + out->len, &made), failure));
    out->len += (size_t)made;
    return NULL;
}

struct status *crypto_hash(const EVP_MD *hash, struct slice head, struct slice text, size_t length,
                           uint8_t *out)
{
    EVP_MD_CTX *state SCOPED(end_hash) = EVP_MD_CTX_new();
    bool ok = EVP_DigestInit_ex(state, hash, NULL) && EVP_DigestUpdate(state, head.data, head.len);
    for (size_t done = 0, n; ok && done < length; done += n) {
        size_t at = done % text.len;
        n = CRYPTO_PIECE - done % CRYPTO_PIECE;
        n = n < text.len - at ? n : text.len - at;
        n = n < length - done ? n : length - done;
        ok = EVP_DigestUpdate(state, text.data + at, n);
        if (ok && (done + n) % CRYPTO_PIECE == 0) {
            TRY(turn_share_here());
        }
    }
    return unless(ok && EVP_DigestFinal_ex(state, out, NULL), "Unsupported digest algorithm");
}

struct status *crypto_random(uint8_t *out, size_t n)
{
    return unless(RAND_bytes(out, (int)n) == 1, "could not generate a random number");
}

FUNC(fn_gen_random_bytes)
{
    uint8_t bytes[1024];
    if (args[0].i < 1 || args[0].i > (int64_t)sizeof(bytes)) {
        return crypto_error("Length not in range");
    }
    TRY(crypto_random(bytes, (size_t)args[0].i));
    return func_bytes(ctx, slice_make(bytes, (size_t)args[0].i), out);
}

/* ---- digests ---- */

static char *name_of(struct arena *a, const struct datum *text)
{
    SCOPED_BUF(lower);
    letters_put_lower(&lower, slice_make(text->p, utf8_offset(datum_slice(text), 63)));
    return arena_strndup(a, lower.data, lower.len);
}

static struct status *hash_named(struct arena *a, const struct datum *text, const EVP_MD **out)
{
    const char *name = name_of(a, text);
    *out = EVP_get_digestbyname(name);
    return *out != NULL ? NULL
                        : status_new(INVALID, "Cannot use \"%s\": No such hash algorithm", name);
}

FUNC(fn_digest)
{
    const EVP_MD *hash;
    uint8_t sum[EVP_MAX_MD_SIZE];
    TRY(hash_named(ctx->arena, &args[1], &hash));
    TRY(crypto_hash(hash, slice_str(""), datum_slice(&args[0]), args[0].len, sum));
    return func_bytes(ctx, slice_make(sum, (size_t)EVP_MD_get_size(hash)), out);
}

struct mac {
    const EVP_MD *hash;
    struct slice key, text;
    uint8_t sum[EVP_MAX_MD_SIZE];
    bool is_done;
};

static void mac_run(void *arg)
{
    struct mac *m = arg;
    m->is_done = HMAC(m->hash, m->key.data, (int)m->key.len, m->text.data, m->text.len, m->sum,
                      NULL) != NULL;
}

FUNC(fn_hmac)
{
    struct mac m = {.key = args[1].len > 0 ? datum_slice(&args[1]) : slice_str(""),
                    .text = datum_slice(&args[0])};
    TRY(hash_named(ctx->arena, &args[2], &m.hash));
    if (m.key.len + m.text.len > (size_t)16 * CRYPTO_PIECE) {
        TRY(turn_aside(mac_run, &m));
    } else {
        mac_run(&m);
    }
    TRY(unless(m.is_done, "This hash algorithm is unusable for HMAC"));
    return func_bytes(ctx, slice_make(m.sum, (size_t)EVP_MD_get_size(m.hash)), out);
}

/* ---- ciphers ---- */

enum { KEY_MAX = 56 };

/* The first of a name that the key fits, or the last, which cuts it; zeros fill a short one. */
static const struct raw_cipher {
    const char *name, *alias, *library_name;
    size_t key_min, key_max;
} raw_ciphers[] = {
    {"aes", "rijndael", "AES-128", 16, 16},
    {"aes", "rijndael", "AES-192", 24, 24},
    {"aes", "rijndael", "AES-256", 32, 32},
    {"bf", "blowfish", "BF", 1, KEY_MAX},
    {"des", "des", "DES", 8, 8},
    {"3des", "des3", "DES-EDE3", 24, 24},
    {"cast5", "cast5", "CAST5", 1, 16},
};

/* "aes-cbc/pad:pkcs" */
static struct status *cipher_named(struct arena *a, const struct datum *text, struct slice key,
                                   struct cipher *out)
{
    char *padding = name_of(a, text), *mode = strsep(&padding, "/");
    const char *name = strsep(&mode, "-");
    const struct raw_cipher *c = NULL;
    for (size_t i = 0; i < sizeof(raw_ciphers) / sizeof(*raw_ciphers); i++) {
        bool is_named =
            strcmp(name, raw_ciphers[i].name) == 0 || strcmp(name, raw_ciphers[i].alias) == 0;
        c = is_named && (c == NULL || key.len > c->key_max) ? &raw_ciphers[i] : c;
    }
    out->pads = padding == NULL || padding[0] == '\0' || strcmp(padding, "pad:pkcs") == 0;
    bool has_mode = mode == NULL || strcmp(mode, "cbc") == 0 || strcmp(mode, "ecb") == 0 ||
                    strcmp(mode, "cfb") == 0;
    if (c == NULL || !has_mode || (!out->pads && strcmp(padding, "pad:none") != 0)) {
        return status_new(INVALID, "Cannot use \"%s\": No such cipher algorithm", name_of(a, text));
    }
    uint8_t *bytes = arena_zalloc(a, KEY_MAX);
    size_t len = key.len < c->key_max ? key.len : c->key_max;
    TRY(turn_copy(bytes, key.data, len));
    out->key = slice_make(bytes, len > c->key_min ? len : c->key_min);
    out->name = arena_printf(a, "%s-%s", c->library_name, mode != NULL ? mode : "cbc");
    return NULL;
}

/* (data, key, [iv,] cipher) */
static struct status *raw(struct eval_ctx *ctx, const struct datum *args, int nargs, bool encrypts,
                          struct datum *out)
{
    SCOPED_ARENA(a);
    SCOPED_BUF(result);
    uint8_t iv[EVP_MAX_IV_LENGTH] = {0};
    struct cipher c = {.iv = iv, .encrypts = encrypts};
    TRY(cipher_named(a, &args[nargs - 1], datum_slice(&args[1]), &c));
    if (nargs == 4) {
        TRY(turn_copy(iv, args[2].p, args[2].len < sizeof(iv) ? args[2].len : sizeof(iv)));
    }
    const char *failure = arena_printf(a, "%s error: %s failed", ctx->call->func->name,
                                       encrypts ? "Encryption" : "Decryption");
    TRY(arena_reserve(ctx->arena, (size_t)args[0].len * 2));
    TRY(crypto_cipher(c, datum_slice(&args[0]), failure, &result));
    return func_bytes(ctx, buf_slice(&result), out);
}

FUNC(fn_encrypt)
{
    return raw(ctx, args, nargs, true, out);
}

FUNC(fn_decrypt)
{
    return raw(ctx, args, nargs, false, out);
}
