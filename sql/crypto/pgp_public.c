/* OpenPGP's keys (RFC 4880, section 5.5) and session keys encrypted to them (5.1). As in pgcrypto,
 * a key must have exactly one subkey that can encrypt; signatures are not looked at. */
#include "functions/funcs.h"
#include "base/turn.h"
#include "pgp.h"

#include <inttypes.h>
#include <openssl/bn.h>
#include <openssl/err.h>

enum { RSA_ANY = 1, RSA_ENCRYPTS = 2, ELGAMAL = 16, NUMBER_BITS_MAX = 16384, PADDING_MIN = 8 };

struct subkey {
    uint8_t algorithm;
    uint64_t id;
    struct slice modulus;
    struct slice base;     /* Elgamal's g */
    struct slice public;   /* RSA's e, Elgamal's y */
    struct slice secret;   /* RSA's d, Elgamal's x */
    struct reader private; /* the rest of its packet */
    bool is_secret;
};

static struct slice read_number(struct reader *r)
{
    size_t bits = read_u16(r);
    r->failed |= bits == 0 || bits > NUMBER_BITS_MAX;
    return read_raw(r, (bits + 7) / 8);
}

static void put_number(struct buf *out, struct slice n)
{
    for (; n.len > 1 && n.data[0] == 0; n.len--) {
        n.data++;
    }
    buf_put_u16(out, (uint16_t)(n.len * 8 - (size_t)(__builtin_clz(n.data[0] | 1u) - 24)));
    buf_put_slice(out, n);
}

static uint16_t checksum(const uint8_t *p, size_t n)
{
    uint16_t sum = 0;
    for (size_t i = 0; i < n; i++) {
        sum = (uint16_t)(sum + p[i]);
    }
    return sum;
}

/* ---- reading keys ---- */

/* Leaves *out alone when this one cannot encrypt. */
static struct status *read_subkey(struct slice body, bool is_secret, struct subkey *out)
{
    SCOPED_BUF(hashed);
    struct subkey k = {.is_secret = is_secret};
    struct reader *r = &k.private;
    uint8_t sum[PGP_SHA1_SIZE];
    reader_init(r, body);
    if (read_u8(r) != 4) {
        return crypto_error("Only V4 key packets are supported");
    }
    (void)read_u32(r); /* when it was made */
    k.algorithm = read_u8(r);
    if (k.algorithm != RSA_ANY && k.algorithm != RSA_ENCRYPTS && k.algorithm != ELGAMAL) {
        return NULL;
    }
    if (out->algorithm != 0) {
        return crypto_error("Several subkeys not supported");
    }
    k.modulus = read_number(r);
    if (k.algorithm == ELGAMAL) {
        k.base = read_number(r);
    }
    k.public = read_number(r);
    if (!reader_ok(r) || k.modulus.data[0] == 0) {
        return pgp_corrupt();
    }
    buf_put_u8(&hashed, 0x99);
    buf_put_u16(&hashed, (uint16_t)(body.len - reader_left(r)));
    buf_put(&hashed, body.data, body.len - reader_left(r));
    TRY(pgp_sha1(buf_slice(&hashed), sum));
    k.id = get_u64(sum + PGP_SHA1_SIZE - PGP_ID_SIZE);
    *out = k;
    return NULL;
}

static struct status *find_subkey(struct arena *a, struct slice key, struct subkey *out)
{
    struct reader r;
    int main_keys = 0;
    *out = (struct subkey){0};
    for (reader_init(&r, key); reader_left(&r) > 0;) {
        int tag;
        struct slice body;
        TRY(pgp_packet_read(a, &r, &tag, &body));
        if ((tag == PGP_PUBLIC_KEY || tag == PGP_SECRET_KEY) && ++main_keys > 1) {
            return crypto_error("Several keys given - pgcrypto does not handle keyring");
        }
        if (tag == PGP_PUBLIC_SUBKEY || tag == PGP_SECRET_SUBKEY) {
            TRY(read_subkey(body, tag == PGP_SECRET_SUBKEY, out));
        }
    }
    return out->algorithm != 0 ? NULL : crypto_error("No encryption key found");
}

static struct status *read_secret(struct arena *a, struct subkey *k, struct slice password)
{
    enum { PLAIN = 0, WITH_SHA1 = 254, WITH_SUM = 255 };
    struct reader *r = &k->private;
    int kept = read_u8(r);
    if (kept == WITH_SHA1 || kept == WITH_SUM) {
        SCOPED_BUF(plain);
        struct pgp_key key;
        TRY(password.data != NULL ? pgp_key_derive(r, password, &key)
                                  : crypto_error("Need password for secret key"));
        struct slice iv = read_raw(r, key.cipher->block_size);
        TRY(reader_ok(r) ? pgp_cfb(&key, iv.data, false, read_raw(r, reader_left(r)), &plain)
                         : pgp_corrupt());
        reader_init(r, arena_copy(a, buf_slice(&plain)));
    } else if (kept != PLAIN) {
        return crypto_error("Corrupt key packet");
    }
    uint8_t sum[PGP_SHA1_SIZE];
    size_t size = kept == WITH_SHA1 ? PGP_SHA1_SIZE : 2;
    if (reader_left(r) <= size) {
        return pgp_corrupt();
    }
    struct slice numbers = read_raw(r, reader_left(r) - size);
    if (kept == WITH_SHA1) {
        TRY(pgp_sha1(numbers, sum));
    } else {
        set_u16(sum, checksum(numbers.data, numbers.len));
    }
    bool is_whole = CRYPTO_memcmp(sum, r->pos, size) == 0;
    reader_init(r, numbers);
    k->secret = read_number(r);
    return is_whole && reader_ok(r) ? NULL : pgp_corrupt();
}

FUNC(fn_pgp_key_id)
{
    SCOPED_ARENA(a);
    struct reader r;
    struct slice body;
    struct subkey k = {0};
    int tag = PGP_MARKER;
    for (reader_init(&r, datum_slice(&args[0])); tag == PGP_MARKER && reader_left(&r) > 0;) {
        TRY(pgp_packet_read(a, &r, &tag, &body));
    }
    if (tag == PGP_KEY_BY_PASSWORD) {
        return func_bytes(ctx, slice_str("SYMKEY"), out);
    }
    if (tag == PGP_KEY_BY_PUBLIC && body.len > PGP_ID_SIZE) {
        k.id = get_u64(body.data + 1);
    } else {
        TRY(find_subkey(a, datum_slice(&args[0]), &k));
    }
    return func_bytes(ctx, slice_str(k.id != 0 ? arena_printf(a, "%016" PRIX64, k.id) : "ANYKEY"),
                      out);
}

/* ---- arithmetic ---- */

struct power { /* factor * base ^ exponent, or factor divided by that power */
    struct slice modulus, base, exponent, factor;
    bool divides;
    uint8_t *result; /* as long as the modulus */
    bool is_done;
};

static void power_run(void *arg)
{
    struct power *p = arg;
    const struct slice given[] = {p->modulus, p->base, p->exponent,
                                  p->factor.len > 0 ? p->factor : slice_str("\1")};
    BN_CTX *c = BN_CTX_new();
    BIGNUM *n[4], *r = BN_new();
    bool ok = c != NULL && r != NULL;
    for (int i = 0; i < 4; i++) {
        n[i] = BN_bin2bn(given[i].data, (int)given[i].len, NULL);
        ok &= n[i] != NULL;
    }
    /* The base is public: it is inverted, not the secret power. */
    p->is_done = ok && (!p->divides || BN_mod_inverse(n[1], n[1], n[0], c) != NULL) &&
                 BN_mod_exp_mont_consttime(r, n[1], n[2], n[0], c, NULL) &&
                 BN_mod_mul(r, r, n[3], n[0], c) &&
                 BN_bn2binpad(r, p->result, (int)p->modulus.len) > 0;
    for (int i = 0; i < 4; i++) {
        BN_clear_free(n[i]);
    }
    BN_clear_free(r);
    BN_CTX_free(c);
    ERR_clear_error();
}

static struct status *power(struct arena *a, const struct subkey *k, struct power p,
                            struct slice *out)
{
    p.modulus = k->modulus;
    p.result = arena_alloc(a, p.modulus.len);
    *out = slice_make(p.result, p.modulus.len);
    TRY(turn_aside(power_run, &p));
    return p.is_done ? NULL : crypto_error("Math operation failed");
}

/* ---- session keys ---- */

/* 00 02 | random bytes, none of them 00 | 00 | cipher | key | checksum */
static struct status *pad(struct arena *a, const struct pgp_key *key, size_t len, struct slice *out)
{
    size_t size = key->cipher->key_size;
    if (len < size + PADDING_MIN + 6) {
        return crypto_error("Public key too short");
    }
    uint8_t *block = arena_zalloc(a, len), *end = block + len - size - 4;
    block[1] = 2;
    TRY(crypto_random(block + 2, (size_t)(end - block - 2)));
    for (uint8_t *p = block + 2; p < end; p++) {
        while (*p == 0) {
            TRY(crypto_random(p, 1));
        }
    }
    end[1] = key->cipher->id;
    memcpy(end + 2, key->bytes, size);
    set_u16(end + 2 + size, checksum(key->bytes, size));
    *out = slice_make(block, len);
    return NULL;
}

static struct status *unpad(struct slice block, struct pgp_key *out)
{
    const uint8_t *end = block.data + block.len;
    const uint8_t *zero = block.len > 2 ? memchr(block.data + 2, 0, block.len - 2) : NULL;
    if (zero == NULL || get_u16(block.data) != 2 || zero - block.data < 2 + PADDING_MIN ||
        end - zero < 4 || checksum(zero + 2, (size_t)(end - zero - 4)) != get_u16(end - 2)) {
        return pgp_corrupt();
    }
    return pgp_key_read(slice_make(zero + 1, (size_t)(end - zero - 3)), out);
}

struct status *pgp_seal(struct arena *a, struct slice public_key, const struct pgp_key *key,
                        struct buf *out)
{
    struct subkey k;
    struct slice block = {0}, number;
    TRY(find_subkey(a, public_key, &k));
    if (k.is_secret) {
        return crypto_error("Refusing to encrypt with secret key");
    }
    TRY(pad(a, key, k.modulus.len, &block));
    buf_put_u8(out, 3);
    buf_put_u64(out, k.id);
    buf_put_u8(out, k.algorithm);
    struct power last = {.base = block, .exponent = k.public};
    if (k.algorithm == ELGAMAL) {
        uint8_t *once = arena_alloc(a, k.modulus.len);
        TRY(crypto_random(once, k.modulus.len));
        last = (struct power){
            .base = k.public, .exponent = slice_make(once, k.modulus.len), .factor = block};
        TRY(power(a, &k, (struct power){.base = k.base, .exponent = last.exponent}, &number));
        put_number(out, number);
    }
    TRY(power(a, &k, last, &number));
    put_number(out, number);
    return NULL;
}

struct status *pgp_unseal(struct arena *a, struct slice secret_key, struct slice password,
                          struct slice packet, struct pgp_key *out)
{
    struct subkey k;
    struct reader r;
    struct slice block;
    TRY(find_subkey(a, secret_key, &k));
    if (!k.is_secret) {
        return crypto_error("Cannot decrypt with public key");
    }
    reader_init(&r, packet);
    int version = read_u8(&r);
    uint64_t id = read_u64(&r);
    if (id != 0 && id != k.id) {
        return NULL;
    }
    TRY(read_secret(a, &k, password));
    struct power p = {.exponent = k.secret, .divides = read_u8(&r) == ELGAMAL};
    p.base = read_number(&r);
    if (p.divides) {
        p.factor = read_number(&r);
    }
    if (version != 3 || !reader_ok(&r) || p.divides != (k.algorithm == ELGAMAL)) {
        return pgp_corrupt();
    }
    TRY(power(a, &k, p, &block));
    return unpad(block, out);
}
