/* uuid-ossp: the UUIDs of RFC 4122. Version 4 is gen_random_uuid(). */
#include "functions/funcs.h"
#include "base/scoped.h"

#include <openssl/evp.h>

enum { UUID_SIZE = 16 };

static struct status *with_version(struct eval_ctx *ctx, uint8_t *id, int version,
                                   struct datum *out)
{
    id[6] = (uint8_t)((id[6] & 0x0f) | version << 4);
    id[8] = (uint8_t)((id[8] & 0x3f) | 0x80);
    return func_bytes(ctx, slice_make(id, UUID_SIZE), out);
}

FUNC(fn_uuid_nil)
{
    static const uint8_t zeros[UUID_SIZE];
    return func_bytes(ctx, slice_make(zeros, UUID_SIZE), out);
}

/* Appendix C: the name spaces differ in one byte. */
static struct status *name_space(struct eval_ctx *ctx, uint8_t which, struct datum *out)
{
    uint8_t id[UUID_SIZE];
    set_u64(id, UINT64_C(0x6ba7b8009dad11d1));
    set_u64(id + 8, UINT64_C(0x80b400c04fd430c8));
    id[3] = which;
    return func_bytes(ctx, slice_make(id, UUID_SIZE), out);
}

FUNC(fn_uuid_ns_dns)
{
    return name_space(ctx, 0x10, out);
}

FUNC(fn_uuid_ns_url)
{
    return name_space(ctx, 0x11, out);
}

FUNC(fn_uuid_ns_oid)
{
    return name_space(ctx, 0x12, out);
}

FUNC(fn_uuid_ns_x500)
{
    return name_space(ctx, 0x14, out);
}

/* Node and clock sequence are drawn for each value (section 4.5), so routers that share a host or
 * whose clock was set back need no agreement. */
FUNC(fn_uuid_v1)
{
    const uint64_t ticks_until_2000 = UINT64_C(131659776000000000); /* of 100 ns, from 1582 */
    if (ctx->random == NULL) {
        return status_new(UNSUPPORTED, "uuid_generate_v1() cannot be used in this place");
    }
    int64_t now_us = ctx->clock != NULL ? ctx->clock(ctx->ctx) : ctx->stmt_now_us;
    uint64_t ticks = ticks_until_2000 + (uint64_t)now_us * 10;
    uint8_t id[UUID_SIZE];
    set_u32(id, (uint32_t)ticks);
    set_u16(id + 4, (uint16_t)(ticks >> 32));
    set_u16(id + 6, (uint16_t)(ticks >> 48));
    set_u64(id + 8, ctx->random(ctx->ctx));
    id[10] |= 0x03; /* multicast and local: no network card's address */
    return with_version(ctx, id, 1, out);
}

static struct status *of_name(struct eval_ctx *ctx, const struct datum *args, const EVP_MD *hash,
                              int version, struct datum *out)
{
    SCOPED_BUF(text);
    uint8_t sum[EVP_MAX_MD_SIZE];
    TRY(arena_reserve(ctx->arena, args[1].len));
    buf_put_slice(&text, datum_slice(&args[0]));
    buf_put_slice(&text, datum_slice(&args[1]));
    if (EVP_Digest(text.data, text.len, sum, NULL, hash, NULL) != 1) {
        return status_new(INTERNAL, "could not compute the hash of a UUID's name");
    }
    return with_version(ctx, sum, version, out);
}

FUNC(fn_uuid_v3)
{
    return of_name(ctx, args, EVP_md5(), 3, out);
}

FUNC(fn_uuid_v5)
{
    return of_name(ctx, args, EVP_sha1(), 5, out);
}
