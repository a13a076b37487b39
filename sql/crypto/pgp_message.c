/* pgcrypto: pgp_sym_encrypt(), pgp_pub_decrypt() and their kin. */
#include "functions/funcs.h"
#include "../search/letters.h"
#include "types/value.h"
#include "base/turn.h"
#include "pgp.h"

#include <stdlib.h>
#define ZLIB_CONST
#include <zlib.h>

enum { UNCOMPRESSED, ZIP, ZLIB };
enum { CHECK_HEAD = 0xd314, CHECK_SIZE = 2 + PGP_SHA1_SIZE }; /* the packet with the SHA-1 */

/* ---- options ---- */

enum option {
    CIPHER,
    S2K_CIPHER,
    S2K_HASH,
    S2K_MODE,
    S2K_COUNT,
    COMPRESSION,
    LEVEL,
    CRLF,
    UNCHECKED,
    SESSION_KEY,
    UNICODE,
    OPTIONS
};

static const struct {
    const char *name;
    int usual, min, max;
} options[OPTIONS] = {
    [CIPHER] = {"cipher-algo", 7, 1, UINT8_MAX},
    [S2K_CIPHER] = {"s2k-cipher-algo", 0, 1, UINT8_MAX},
    [S2K_HASH] = {"s2k-digest-algo", 2, 1, UINT8_MAX},
    [S2K_MODE] = {"s2k-mode", 3, 0, 3},
    [S2K_COUNT] = {"s2k-count", 0, 1024, 65011712},
    [COMPRESSION] = {"compress-algo", UNCOMPRESSED, 0, 3},
    [LEVEL] = {"compress-level", 6, 0, 9},
    [CRLF] = {"convert-crlf", 0, INT32_MIN, INT32_MAX},
    [UNCHECKED] = {"disable-mdc", 0, INT32_MIN, INT32_MAX},
    [SESSION_KEY] = {"sess-key", 0, INT32_MIN, INT32_MAX},
    [UNICODE] = {"unicode-mode", 0, INT32_MIN, INT32_MAX},
};

static struct status *illegal(void)
{
    return crypto_error("Illegal argument to function");
}

static struct status *set_option(int *chosen, const char *name, const char *text)
{
    int o = 0;
    while (o < OPTIONS && strcmp(options[o].name, name) != 0) {
        o++;
    }
    long value = o <= S2K_CIPHER ? pgp_cipher_id(text)
                 : o == S2K_HASH ? pgp_hash_id(text)
                                 : strtol(text, NULL, 10);
    if (o <= S2K_HASH && value < 0) {
        return crypto_error("Unsupported %s algorithm", o == S2K_HASH ? "digest" : "cipher");
    }
    if (o == OPTIONS || text[0] == '\0' || value < options[o].min || value > options[o].max ||
        (o == S2K_MODE && value == 2) || (o == S2K_COUNT && chosen[S2K_MODE] != 3)) {
        return illegal();
    }
    chosen[o] = (int)value;
    return NULL;
}

static char *trimmed(char *text)
{
    struct slice s = slice_trim(slice_str(text));
    char *start = text + strspn(text, " \t\n\v\f\r");
    start[s.len] = '\0';
    return start;
}

/* "name=value, ...", the argument at `place` if there is one. */
static struct status *read_options(const struct datum *args, int nargs, int place, int *chosen)
{
    SCOPED_BUF(text);
    for (int o = 0; o < OPTIONS; o++) {
        chosen[o] = options[o].usual;
    }
    if (nargs > place) {
        letters_put_lower(&text, datum_slice(&args[place]));
    }
    buf_put_u8(&text, 0);
    for (char *rest = (char *)text.data; rest != NULL && *rest != '\0';) {
        char *value = strsep(&rest, ","), *name = strsep(&value, "=");
        TRY(value != NULL ? set_option(chosen, trimmed(name), trimmed(value)) : illegal());
    }
    return NULL;
}

/* ---- both ways ---- */

/* level: of compression; -1 undoes it. */
static struct status *through_zlib(struct arena *a, int method, int level, struct slice in,
                                   struct buf *out)
{
    z_stream z = {.next_in = in.data};
    struct status *st = NULL;
    if (method != ZIP && method != ZLIB) {
        return crypto_error("Unsupported compression algorithm");
    }
    int window = method == ZIP ? -MAX_WBITS : MAX_WBITS;
    int state = level < 0 ? inflateInit2(&z, window)
                          : deflateInit2(&z, level, Z_DEFLATED, window, 8, Z_DEFAULT_STRATEGY);
    while (state == Z_OK && st == NULL) {
        size_t left = in.len - z.total_in;
        z.avail_in = left < CRYPTO_PIECE ? (uInt)left : CRYPTO_PIECE;
        z.next_out = buf_extend(out, CRYPTO_PIECE);
        z.avail_out = CRYPTO_PIECE;
        state = level < 0 ? inflate(&z, Z_NO_FLUSH)
                          : deflate(&z, left <= CRYPTO_PIECE ? Z_FINISH : Z_NO_FLUSH);
        out->len -= z.avail_out;
        st = arena_reserve(a, out->len * 2);
        st = st != NULL ? st : turn_share_here();
    }
    (void)(level < 0 ? inflateEnd(&z) : deflateEnd(&z));
    return st != NULL || state == Z_STREAM_END ? st : pgp_corrupt();
}

/* A packet without a check begins anew behind its prefix (section 13.9). */
static struct status *through_cipher(const struct pgp_key *key, bool is_checked, bool encrypts,
                                     struct slice in, struct buf *out)
{
    if (is_checked) {
        return pgp_cfb(key, NULL, encrypts, in, out);
    }
    uint8_t iv[PGP_BLOCK_MAX];
    size_t block = key->cipher->block_size, prefix = block + 2;
    TRY(pgp_cfb(key, NULL, encrypts, slice_make(in.data, prefix), out));
    memcpy(iv, encrypts ? out->data + out->len - block : in.data + 2, block);
    return pgp_cfb(key, iv, encrypts, slice_make(in.data + prefix, in.len - prefix), out);
}

/* ---- encrypting ---- */

static struct status *put_content(struct eval_ctx *ctx, const int *chosen, struct slice data,
                                  struct buf *out)
{
    SCOPED_BUF(body);
    SCOPED_BUF(literal);
    bool is_text = ctx->call->func->args[0] == TYPE_TEXT;
    bool is_packed = chosen[COMPRESSION] != UNCOMPRESSED && chosen[LEVEL] > 0;
    buf_put_u8(&body, !is_text ? 'b' : chosen[UNICODE] ? 'u' : 't');
    buf_put_u8(&body, 0); /* no file name, no time */
    buf_put_u32(&body, 0);
    size_t from = 0;
    for (size_t i = 0; is_text && chosen[CRLF] && i < data.len; i++) {
        if (data.data[i] == '\n') {
            buf_put(&body, data.data + from, i - from);
            buf_put_u8(&body, '\r');
            from = i;
        }
    }
    buf_put_slice(&body, from > 0 ? slice_make(data.data + from, data.len - from) : data);
    pgp_packet_put(is_packed ? &literal : out, PGP_LITERAL, buf_slice(&body));
    if (is_packed) {
        buf_clear(&body);
        buf_put_u8(&body, (uint8_t)chosen[COMPRESSION]);
        TRY(through_zlib(ctx->arena, chosen[COMPRESSION], chosen[LEVEL], buf_slice(&literal),
                         &body));
        pgp_packet_put(out, PGP_COMPRESSED, buf_slice(&body));
    }
    return NULL;
}

static struct status *put_encrypted(struct eval_ctx *ctx, const int *chosen,
                                    const struct pgp_key *key, struct slice data, struct buf *out)
{
    SCOPED_BUF(plain);
    SCOPED_BUF(body);
    size_t block = key->cipher->block_size;
    TRY(crypto_random(buf_extend(&plain, block), block));
    buf_put_u16(&plain, get_u16(plain.data + block - 2));
    TRY(put_content(ctx, chosen, data, &plain));
    if (!chosen[UNCHECKED]) {
        uint8_t sum[PGP_SHA1_SIZE];
        buf_put_u16(&plain, CHECK_HEAD);
        TRY(pgp_sha1(buf_slice(&plain), sum));
        buf_put(&plain, sum, sizeof(sum));
        buf_put_u8(&body, 1);
    }
    TRY(through_cipher(key, !chosen[UNCHECKED], true, buf_slice(&plain), &body));
    pgp_packet_put(out, chosen[UNCHECKED] ? PGP_ENCRYPTED : PGP_ENCRYPTED_CHECKED,
                   buf_slice(&body));
    return NULL;
}

/* The password's key encrypts the session key, or takes its place. */
static struct status *seal_by_password(const int *chosen, struct slice password,
                                       struct pgp_key *key, struct buf *out)
{
    uint8_t random[9], plain[1 + PGP_KEY_MAX] = {key->cipher->id};
    struct pgp_key derived;
    struct reader r;
    TRY(crypto_random(random, sizeof(random)));
    buf_put_u8(out, 4);
    buf_put_u8(
        out, (uint8_t)chosen[chosen[SESSION_KEY] && chosen[S2K_CIPHER] != 0 ? S2K_CIPHER : CIPHER]);
    buf_put_u8(out, (uint8_t)chosen[S2K_MODE]);
    buf_put_u8(out, (uint8_t)chosen[S2K_HASH]);
    buf_put(out, random, chosen[S2K_MODE] != 0 ? 8 : 0);
    if (chosen[S2K_MODE] == 3) {
        uint8_t coded =
            chosen[S2K_COUNT] != 0 ? 0 : (uint8_t)(96 + random[8] % 32); /* 64 to 248 kB */
        while (pgp_s2k_count(coded) < (size_t)chosen[S2K_COUNT]) {
            coded++;
        }
        buf_put_u8(out, coded);
    }
    reader_init(&r, slice_make(out->data + 1, out->len - 1));
    TRY(pgp_key_derive(&r, password, chosen[SESSION_KEY] ? &derived : key));
    memcpy(plain + 1, key->bytes, PGP_KEY_MAX);
    return chosen[SESSION_KEY]
               ? pgp_cfb(&derived, NULL, true, slice_make(plain, 1 + key->cipher->key_size), out)
               : NULL;
}

/* (data, password or public key [, options]) */
FUNC(fn_pgp_encrypt)
{
    SCOPED_ARENA(a);
    SCOPED_BUF(sealed);
    SCOPED_BUF(message);
    bool is_public = ctx->call->func->args[1] == TYPE_BYTEA;
    struct slice secret = datum_slice(&args[1]);
    int chosen[OPTIONS];
    TRY(read_options(args, nargs, 2, chosen));
    TRY(is_public || secret.len > 0 ? arena_reserve(a, (size_t)args[0].len * 4) : illegal());
    struct pgp_key key = {.cipher = pgp_cipher(chosen[CIPHER])};
    TRY(crypto_random(key.bytes, sizeof(key.bytes)));
    TRY(is_public ? pgp_seal(a, secret, &key, &sealed)
                  : seal_by_password(chosen, secret, &key, &sealed));
    pgp_packet_put(&message, is_public ? PGP_KEY_BY_PUBLIC : PGP_KEY_BY_PASSWORD,
                   buf_slice(&sealed));
    TRY(put_encrypted(ctx, chosen, &key, datum_slice(&args[0]), &message));
    return func_bytes(ctx, buf_slice(&message), out);
}

/* ---- decrypting ---- */

static struct status *unseal_by_password(struct slice packet, struct slice password,
                                         struct pgp_key *out)
{
    SCOPED_BUF(plain);
    struct reader r;
    reader_init(&r, packet);
    TRY(read_u8(&r) == 4 ? pgp_key_derive(&r, password, out) : pgp_corrupt());
    if (reader_left(&r) == 0) {
        return NULL;
    }
    TRY(pgp_cfb(out, NULL, false, read_raw(&r, reader_left(&r)), &plain));
    return pgp_key_read(buf_slice(&plain), out);
}

/* The packets inside of an encrypted one; they lie in `space`. */
static struct status *open_encrypted(const struct pgp_key *key, bool is_checked, struct slice body,
                                     struct buf *space, struct slice *out)
{
    size_t prefix = key->cipher->block_size + 2, tail = is_checked ? CHECK_SIZE : 0;
    if (body.len <= prefix + tail || (is_checked && body.data[0] != 1)) {
        return pgp_corrupt();
    }
    TRY(through_cipher(key, is_checked, false,
                       slice_make(body.data + is_checked, body.len - is_checked), space));
    bool is_right = get_u16(space->data + prefix - 4) == get_u16(space->data + prefix - 2);
    if (is_checked) {
        uint8_t check[CHECK_SIZE];
        set_u16(check, CHECK_HEAD);
        TRY(pgp_sha1(slice_make(space->data, space->len - PGP_SHA1_SIZE), check + 2));
        is_right &= CRYPTO_memcmp(check, space->data + space->len - tail, tail) == 0;
    }
    *out = slice_make(space->data + prefix, space->len - prefix - tail);
    return is_right ? NULL : pgp_corrupt();
}

static struct status *only_packet(struct arena *a, struct slice bytes, int *out_tag,
                                  struct reader *out)
{
    struct reader r;
    reader_init(&r, bytes);
    TRY(pgp_packet_read(a, &r, out_tag, &bytes));
    reader_init(out, bytes);
    return reader_left(&r) == 0 ? NULL : pgp_corrupt();
}

static struct status *read_content(struct eval_ctx *ctx, struct arena *a, bool has_crlf,
                                   struct slice packets, struct datum *out)
{
    SCOPED_BUF(unpacked);
    struct reader r;
    int tag;
    TRY(only_packet(a, packets, &tag, &r));
    if (tag == PGP_COMPRESSED) {
        int method = read_u8(&r);
        packets = read_raw(&r, reader_left(&r));
        if (method != UNCOMPRESSED) {
            TRY(through_zlib(a, method, -1, packets, &unpacked));
            packets = buf_slice(&unpacked);
        }
        TRY(only_packet(a, packets, &tag, &r));
    }
    int form = read_u8(&r);
    (void)read_raw(&r, (size_t)read_u8(&r) + 4); /* file name and time */
    struct slice data = read_raw(&r, reader_left(&r));
    if (tag != PGP_LITERAL || !reader_ok(&r)) {
        return pgp_corrupt();
    }
    if (ctx->call->func->result != TYPE_TEXT) {
        return func_bytes(ctx, data, out);
    }
    uint8_t *text;
    size_t n = 0;
    TRY(form == 't' || form == 'u' ? utf8_check(data) : crypto_error("Not text data"));
    TRY(func_alloc(ctx, data.len, &text));
    for (size_t i = 0; i < data.len; i++) {
        n -= has_crlf && i > 0 && data.data[i] == '\n' && data.data[i - 1] == '\r';
        text[n++] = data.data[i];
    }
    *out = datum_bytes(slice_make(text, n));
    return NULL;
}

/* (message, password [, options]) or (message, secret key [, its password [, options]]) */
FUNC(fn_pgp_decrypt)
{
    SCOPED_ARENA(a);
    SCOPED_BUF(space);
    bool is_public = ctx->call->func->args[1] == TYPE_BYTEA;
    struct slice secret = datum_slice(&args[1]), body;
    struct pgp_key key = {0};
    struct reader r;
    int chosen[OPTIONS], tag;
    TRY(read_options(args, nargs, is_public ? 3 : 2, chosen));
    TRY(is_public || secret.len > 0 ? arena_reserve(a, (size_t)args[0].len * 3) : illegal());
    reader_init(&r, datum_slice(&args[0]));
    do {
        TRY(turn_share_here());
        TRY(pgp_packet_read(a, &r, &tag, &body));
        if (key.cipher == NULL && is_public && tag == PGP_KEY_BY_PUBLIC) {
            TRY(pgp_unseal(a, secret, nargs > 2 ? datum_slice(&args[2]) : slice_make(NULL, 0), body,
                           &key));
        } else if (key.cipher == NULL && !is_public && tag == PGP_KEY_BY_PASSWORD) {
            TRY(unseal_by_password(body, secret, &key));
        }
    } while (tag == PGP_KEY_BY_PUBLIC || tag == PGP_KEY_BY_PASSWORD || tag == PGP_MARKER);
    if (reader_left(&r) > 0 || (tag != PGP_ENCRYPTED && tag != PGP_ENCRYPTED_CHECKED)) {
        return pgp_corrupt();
    }
    if (key.cipher == NULL) {
        return is_public ? crypto_error("Wrong key") : pgp_corrupt();
    }
    TRY(open_encrypted(&key, tag == PGP_ENCRYPTED_CHECKED, body, &space, &body));
    return read_content(ctx, a, chosen[CRLF] != 0, body, out);
}
