/* See block.h. The wrapper of zstd. */
#include "block.h"

#include "api/compress.h"
#include "base/check.h"
#include "base/scoped.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>
#include <openssl/sha.h>
#include <xxhash.h>
#include <zstd.h>

#include <inttypes.h>
#include <sched.h>
#include <stdio.h>

#define MAGIC "SHERDARC"
enum { FORMAT = 1, LEVEL = 1, SALT = 16, TAG = 16, STEP_BYTES = 64 << 10 };
enum { AT_FORMAT = 8, AT_KEY = 12, AT_SALT = 20, AT_STORED = 36, AT_PLAIN = 40 };

struct status *block_keys_find(const struct secret_keys *keys, uint64_t id,
                               const struct secret_key **out)
{
    *out = secret_keys_find(keys, id);
    if (id == 0 || *out != NULL) {
        return NULL;
    }
    return status_hint(
        status_sql(DENIED, "28000",
                   "the archive is encrypted with key %016" PRIx64
                   ", which is not in backup.key_file",
                   id),
        "Add that key to the file. New backups are still encrypted with the first key.");
}

struct status *block_damaged(const char *name, const char *what)
{
    return status_hint(status_new(CORRUPT, "damaged file \"%s\": %s", name, what),
                       "Restore to a time before that backup, or after a later full backup.");
}

/* What the tag covers beside the data. */
static void context_put(struct buf *out, const uint8_t *head, const char *name, uint64_t offset)
{
    buf_put(out, head, BLOCK_HEAD);
    buf_put_u64(out, offset);
    buf_put_cstr(out, name);
}

static void sum(struct slice context, struct slice data, uint8_t *out_tag)
{
    XXH128_hash_t h =
        XXH3_128bits_withSeed(data.data, data.len, XXH3_64bits(context.data, context.len));
    set_u64(out_tag, h.high64);
    set_u64(out_tag + 8, h.low64);
}

/* In place; the tag lies behind the data. */
static bool cipher(const struct secret_key *key, struct slice context, uint8_t *data, size_t len,
                   bool is_sealing)
{
    static const uint8_t nonce[12];
    uint8_t own[SHA256_DIGEST_LENGTH], *tag = data + len;
    int n;
    EVP_CIPHER_CTX *c = EVP_CIPHER_CTX_new();
    bool is_good = c != NULL &&
                   HMAC(EVP_sha256(), key->secret, sizeof(key->secret), context.data + AT_SALT,
                        SALT, own, NULL) != NULL &&
                   EVP_CipherInit_ex(c, EVP_aes_256_gcm(), NULL, own, nonce, is_sealing) == 1 &&
                   EVP_CipherUpdate(c, NULL, &n, context.data, (int)context.len) == 1 &&
                   EVP_CipherUpdate(c, data, &n, data, (int)len) == 1 &&
                   (is_sealing || EVP_CIPHER_CTX_ctrl(c, EVP_CTRL_GCM_SET_TAG, TAG, tag) == 1) &&
                   EVP_CipherFinal_ex(c, tag, &n) == 1 &&
                   (!is_sealing || EVP_CIPHER_CTX_ctrl(c, EVP_CTRL_GCM_GET_TAG, TAG, tag) == 1);
    EVP_CIPHER_CTX_free(c);
    OPENSSL_cleanse(own, sizeof(own));
    return is_good;
}

/* A thread that is woken may have to wait until this one offers the core, whatever their priorities.
 * Returns the length, or 0. */
static size_t compress_in_steps(struct slice plain, uint8_t *to, size_t room)
{
    ZSTD_CCtx *z = ZSTD_createCCtx();
    ZSTD_outBuffer out = {to, room, 0};
    ZSTD_inBuffer in = {plain.data, 0, 0};
    bool is_good = z != NULL &&
                   !ZSTD_isError(ZSTD_CCtx_setParameter(z, ZSTD_c_compressionLevel, LEVEL)) &&
                   !ZSTD_isError(ZSTD_CCtx_setPledgedSrcSize(z, plain.len));
    while (is_good && plain.len - in.size > STEP_BYTES) {
        in.size += STEP_BYTES;
        is_good = ZSTD_compressStream2(z, &out, &in, ZSTD_e_flush) == 0;
        (void)sched_yield();
    }
    in.size = plain.len;
    is_good = is_good && ZSTD_compressStream2(z, &out, &in, ZSTD_e_end) == 0;
    ZSTD_freeCCtx(z);
    return is_good ? out.pos : 0;
}

struct status *compress_bytes(struct slice plain, struct buf *out)
{
    size_t room = ZSTD_compressBound(plain.len);
    buf_reserve(out, room);
    size_t len =
        ZSTD_compress(out->data + out->len, room, plain.data, plain.len, ZSTD_CLEVEL_DEFAULT);
    if (ZSTD_isError(len)) {
        return status_new(INTERNAL, "could not compress: %s", ZSTD_getErrorName(len));
    }
    out->len += len;
    return NULL;
}

struct status *decompress_bytes(struct slice packed, size_t bytes_max, struct buf *out)
{
    size_t len = ZSTD_getFrameContentSize(packed.data, packed.len); /* Its errors are huge. */
    buf_reserve(out, 1);
    if (len > bytes_max ||
        ZSTD_decompress(buf_extend(out, len), len, packed.data, packed.len) != len) {
        return status_new(CORRUPT, "a compressed value is damaged");
    }
    return NULL;
}

struct status *decompress_next(struct slice *io_packed, struct buf *out)
{
    size_t len = ZSTD_findFrameCompressedSize(io_packed->data, io_packed->len);
    if (ZSTD_isError(len)) {
        return status_new(CORRUPT, "a compressed value is damaged");
    }
    TRY(decompress_bytes(slice_make(io_packed->data, len), UINT32_MAX, out));
    *io_packed = slice_make(io_packed->data + len, io_packed->len - len);
    return NULL;
}

static struct status *block_failed(const struct block_writer *w)
{
    return status_new(INTERNAL, "could not make a block of file \"%s\"", w->name);
}

struct status *block_add(struct block_writer *w, struct slice plain)
{
    size_t room = ZSTD_compressBound(plain.len);
    w->plain += plain.len;
    if (BLOCK_HEAD + w->stored + room + TAG > BLOCK_BYTES_MAX) {
        return status_sql(LIMIT, "54000", "file \"%s\" would have %zu bytes", w->name, w->plain);
    }
    buf_reserve(w->file, BLOCK_HEAD + room + TAG);
    w->file->len += w->stored == 0 ? BLOCK_HEAD : 0;
    size_t stored = compress_in_steps(plain, w->file->data + w->file->len, room);
    w->file->len += stored;
    w->stored += stored;
    return stored > 0 ? NULL : block_failed(w);
}

struct status *block_end(struct block_writer *w)
{
    SCOPED_BUF(context);
    ASSERT(w->stored > 0);
    uint8_t *data = buf_extend(w->file, TAG) - w->stored, *head = data - BLOCK_HEAD;
    memset(head, 0, BLOCK_HEAD);
    if (w->key != NULL && RAND_bytes(head + AT_SALT, SALT) != 1) {
        return block_failed(w);
    }
    memcpy(head, MAGIC, sizeof(MAGIC));
    set_u32(head + AT_FORMAT, FORMAT);
    set_u64(head + AT_KEY, w->key != NULL ? w->key->id : 0);
    set_u32(head + AT_STORED, (uint32_t)w->stored);
    set_u32(head + AT_PLAIN, (uint32_t)w->plain);
    context_put(&context, head, w->name, (uint64_t)(head - w->file->data));
    if (w->key == NULL) {
        sum(buf_slice(&context), slice_make(data, w->stored), data + w->stored);
    } else if (!cipher(w->key, buf_slice(&context), data, w->stored, true)) {
        return status_new(INTERNAL, "could not encrypt file \"%s\"", w->name);
    }
    w->stored = w->plain = 0;
    return NULL;
}

struct status *block_seal(const struct secret_key *key, const char *name, struct slice plain,
                          struct buf *file)
{
    struct block_writer w = {.key = key, .name = name, .file = file};
    TRY(block_add(&w, plain));
    return block_end(&w);
}

size_t block_size(struct slice bytes)
{
    return bytes.len < BLOCK_HEAD ? BLOCK_HEAD
                                  : BLOCK_HEAD + (size_t)get_u32(bytes.data + AT_STORED) + TAG;
}

static bool unseal(const struct secret_key *key, struct slice context, struct slice block,
                   struct block_reader *r)
{
    r->stored = slice_make(block.data + BLOCK_HEAD, block.len - BLOCK_HEAD - TAG);
    r->plain_left = get_u32(block.data + AT_PLAIN);
    if (r->plain_left > BLOCK_BYTES_MAX) {
        return false;
    }
    if (key == NULL) {
        uint8_t tag[TAG];
        sum(context, r->stored, tag);
        return memcmp(tag, r->stored.data + r->stored.len, TAG) == 0;
    }
    buf_put(&r->decrypted, r->stored.data, r->stored.len + TAG);
    r->stored.data = r->decrypted.data;
    return cipher(key, context, r->decrypted.data, r->stored.len, false);
}

struct status *block_reader_open(struct block_reader *r, const struct secret_keys *keys, const char *name,
                                 uint64_t offset, struct slice block)
{
    SCOPED_BUF(context);
    char where[48];
    const struct secret_key *key;
    (void)snprintf(where, sizeof(where), "the block at byte %" PRIu64, offset);
    if (block.len != block_size(block) || memcmp(block.data, MAGIC, AT_FORMAT) != 0) {
        return block_damaged(name, where);
    }
    if (get_u32(block.data + AT_FORMAT) != FORMAT) {
        return status_hint(status_new(UNSUPPORTED, "file \"%s\" has the unknown format %u", name,
                                      get_u32(block.data + AT_FORMAT)),
                           "It is damaged, or a later release has written it.");
    }
    TRY(status_wrap(block_keys_find(keys, get_u64(block.data + AT_KEY), &key), "file \"%s\"",
                    name));
    context_put(&context, block.data, name, offset);
    block_reader_deinit(r);
    *r = (struct block_reader){.name = name, .zstd = ZSTD_createDCtx()};
    if (r->zstd == NULL) {
        return status_sql(LIMIT, "53200", "out of memory while reading file \"%s\"", name);
    }
    return unseal(key, buf_slice(&context), block, r) ? NULL : block_damaged(name, where);
}

struct status *block_read(struct block_reader *r, size_t size, struct buf *out)
{
    size = size < r->plain_left ? size : r->plain_left;
    buf_clear(out);
    buf_reserve(out, 1);
    ZSTD_outBuffer to = {buf_extend(out, size), size, 0};
    while (to.pos < size) {
        ZSTD_inBuffer from = {r->stored.data, r->stored.len, 0};
        size_t before = to.pos;
        if (ZSTD_isError(ZSTD_decompressStream(r->zstd, &to, &from)) || (from.pos == 0 && to.pos == before)) {
            return block_damaged(r->name, "a block cannot be decompressed");
        }
        r->stored = slice_make(r->stored.data + from.pos, from.size - from.pos);
    }
    r->plain_left -= size;
    return NULL;
}

void block_reader_deinit(struct block_reader *r)
{
    buf_deinit(&r->decrypted);
    ZSTD_freeDCtx(r->zstd);
}

struct status *block_open(const struct secret_keys *keys, const char *name, uint64_t offset,
                          struct slice block, struct buf *out)
{
    struct block_reader r SCOPED(block_reader_deinit) = {0};
    TRY(block_reader_open(&r, keys, name, offset, block));
    return block_read(&r, r.plain_left, out);
}
