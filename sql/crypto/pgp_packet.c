/* OpenPGP's packets (RFC 4880, section 4), algorithms (9) and keys from passwords (3.7). */
#include "pgp.h"

struct status *pgp_corrupt(void)
{
    return crypto_error("Wrong key or corrupt data");
}

static size_t read_length(struct reader *r, bool *out_is_partial)
{
    size_t first = read_u8(r);
    *out_is_partial = first >= 224 && first < 255;
    return first < 192   ? first
           : first < 224 ? ((first - 192) << 8) + read_u8(r) + 192
           : first < 255 ? (size_t)1 << (first & 31)
                         : read_u32(r);
}

struct status *pgp_packet_read(struct arena *a, struct reader *r, int *out_tag,
                               struct slice *out_body)
{
    uint8_t head = read_u8(r);
    bool is_partial = false;
    if ((head & 0x40) != 0) {
        *out_tag = head & 0x3f;
        *out_body = read_raw(r, read_length(r, &is_partial));
    } else {
        int width = head & 3;
        *out_tag = head >> 2 & 15;
        *out_body = read_raw(r, width == 0   ? read_u8(r)
                                : width == 1 ? read_u16(r)
                                : width == 2 ? read_u32(r)
                                             : reader_left(r));
    }
    if (is_partial) {
        SCOPED_BUF(whole);
        TRY(arena_reserve(a, 2 * (out_body->len + reader_left(r))));
        buf_put_slice(&whole, *out_body);
        while (is_partial) {
            buf_put_slice(&whole, read_raw(r, read_length(r, &is_partial)));
        }
        *out_body = arena_copy(a, buf_slice(&whole));
    }
    return (head & 0x80) != 0 && reader_ok(r) ? NULL : pgp_corrupt();
}

void pgp_packet_put(struct buf *out, enum pgp_tag tag, struct slice body)
{
    /* PostgreSQL reads no piece above 16 MB. */
    enum { PIECE_BITS = 20, PIECE = 1 << PIECE_BITS };
    buf_put_u8(out, (uint8_t)(0xc0 | tag));
    for (; body.len > PIECE; body.data += PIECE, body.len -= PIECE) {
        buf_put_u8(out, 224 | PIECE_BITS);
        buf_put(out, body.data, PIECE);
    }
    if (body.len < 192) {
        buf_put_u8(out, (uint8_t)body.len);
    } else if (body.len < 8384) {
        buf_put_u16(out, (uint16_t)(body.len - 192 + (192 << 8)));
    } else {
        buf_put_u8(out, 255);
        buf_put_u32(out, (uint32_t)body.len);
    }
    buf_put_slice(out, body);
}

/* ---- algorithms ---- */

static const struct pgp_cipher ciphers[] = {
    {2, "3des", "DES-EDE3-CFB", 24, 8},   {3, "cast5", "CAST5-CFB", 16, 8},
    {4, "bf", "BF-CFB", 16, 8},           {4, "blowfish", "BF-CFB", 16, 8},
    {7, "aes", "AES-128-CFB", 16, 16},    {7, "aes128", "AES-128-CFB", 16, 16},
    {8, "aes192", "AES-192-CFB", 24, 16}, {9, "aes256", "AES-256-CFB", 32, 16},
};
static const char *const hashes[] = {
    [1] = "md5", [2] = "sha1", [3] = "ripemd160", [8] = "sha256", [9] = "sha384", [10] = "sha512"};
enum {
    CIPHER_COUNT = sizeof(ciphers) / sizeof(*ciphers),
    HASH_END = sizeof(hashes) / sizeof(*hashes)
};

int pgp_cipher_id(const char *name)
{
    for (int i = 0; i < CIPHER_COUNT; i++) {
        if (strcmp(ciphers[i].name, name) == 0) {
            return ciphers[i].id;
        }
    }
    return -1;
}

int pgp_hash_id(const char *name)
{
    for (int i = 0; i < HASH_END; i++) {
        if (hashes[i] != NULL && strcmp(hashes[i], name) == 0) {
            return i;
        }
    }
    return -1;
}

const struct pgp_cipher *pgp_cipher(int id)
{
    for (int i = 0; i < CIPHER_COUNT; i++) {
        if (ciphers[i].id == id) {
            return &ciphers[i];
        }
    }
    return NULL;
}

struct status *pgp_cfb(const struct pgp_key *key, const uint8_t *iv, bool encrypts, struct slice in,
                       struct buf *out)
{
    struct cipher c = {key->cipher->library_name, slice_make(key->bytes, key->cipher->key_size), iv,
                       encrypts, false};
    return crypto_cipher(c, in, "Wrong key or corrupt data", out);
}

struct status *pgp_sha1(struct slice data, uint8_t *out)
{
    return crypto_hash(EVP_sha1(), slice_str(""), data, data.len, out);
}

/* ---- keys ---- */

size_t pgp_s2k_count(uint8_t coded)
{
    return (size_t)(16 + (coded & 15)) << ((coded >> 4) + 6);
}

struct status *pgp_key_derive(struct reader *r, struct slice password, struct pgp_key *out)
{
    static const uint8_t zeros[PGP_KEY_MAX];
    SCOPED_BUF(text);
    out->cipher = pgp_cipher(read_u8(r));
    int mode = read_u8(r), id = read_u8(r);
    buf_put_slice(&text, read_raw(r, mode != 0 ? 8 : 0));
    buf_put_slice(&text, password);
    size_t count = mode == 3 ? pgp_s2k_count(read_u8(r)) : 0;
    const EVP_MD *hash =
        id < HASH_END && hashes[id] != NULL ? EVP_get_digestbyname(hashes[id]) : NULL;
    if (!reader_ok(r)) {
        return pgp_corrupt();
    }
    if (mode == 2 || mode > 3) {
        return crypto_error("Bad S2K mode");
    }
    if (out->cipher == NULL || hash == NULL) {
        return crypto_error("Unsupported %s algorithm", out->cipher == NULL ? "cipher" : "digest");
    }
    /* Each further hash that the key needs begins with one more zero. */
    uint8_t sums[PGP_KEY_MAX + EVP_MAX_MD_SIZE] = {0};
    size_t size = (size_t)EVP_MD_get_size(hash);
    for (size_t i = 0; i * size < out->cipher->key_size; i++) {
        TRY(crypto_hash(hash, slice_make(zeros, i), buf_slice(&text),
                        count > text.len ? count : text.len, sums + i * size));
    }
    memcpy(out->bytes, sums, out->cipher->key_size);
    return NULL;
}

struct status *pgp_key_read(struct slice bytes, struct pgp_key *out)
{
    const struct pgp_cipher *c = bytes.len > 0 ? pgp_cipher(bytes.data[0]) : NULL;
    if (c == NULL || c->key_size != bytes.len - 1) {
        return pgp_corrupt();
    }
    out->cipher = c;
    memcpy(out->bytes, bytes.data + 1, c->key_size);
    return NULL;
}
