/*
 * Time-ordered UUIDs, and what a UUID tells about itself (RFC 9562).
 *
 *   version 7:  milliseconds since 1970, 48 bits | 7 | fraction of a millisecond, 12 bits |
 *               variant, 2 bits | random, 62 bits
 */
#include "funcs.h"

#include "sql/datetime.h"

enum { UUID_BYTES = 16, FRACTION_BITS = 12, TICKS_PER_MS = 1 << FRACTION_BITS };

/* The time in the last UUID, before its shift. A session stays on one thread, so its UUIDs ascend
 * even if the clock stands still or is set back. */
static _Thread_local int64_t last_ticks;

static int64_t next_ticks(const struct eval_ctx *ctx)
{
    int64_t us = (ctx->clock != NULL ? ctx->clock(ctx->ctx) : ctx->stmt_now_us) + EPOCH_2000_US;
    int64_t ticks = us / 1000 * TICKS_PER_MS + us % 1000 * TICKS_PER_MS / 1000;
    last_ticks = ticks > last_ticks ? ticks : last_ticks + 1;
    return last_ticks;
}

static struct status *shift_ticks(const struct eval_ctx *ctx, const struct datum *by, int64_t *io)
{
    struct interval shift = interval_get(by);
    int64_t from = *io / TICKS_PER_MS * 1000 - EPOCH_2000_US;
    int64_t to = 0;
    TRY(timestamptz_add(func_zone(ctx), from, &shift, &to));
    __int128 ticks = *io + ((__int128)to - from) * TICKS_PER_MS / 1000;
    if (ticks < 0 || ticks >= (__int128)1 << (48 + FRACTION_BITS)) {
        return status_detail(
            status_sql(INVALID, "22008", "timestamp out of range for UUID version 7"),
            "UUID version 7 supports timestamps from 1970-01-01 to the year 10889.");
    }
    *io = (int64_t)ticks;
    return NULL;
}

FUNC(fn_uuidv7)
{
    if (ctx->random == NULL) {
        return status_new(UNSUPPORTED, "uuidv7() cannot be used in this place");
    }
    int64_t ticks = next_ticks(ctx);
    if (nargs > 0) {
        TRY(shift_ticks(ctx, &args[0], &ticks));
    }
    uint8_t id[UUID_BYTES];
    set_u64(id, (uint64_t)(ticks / TICKS_PER_MS) << 16 | 0x7000 | (uint64_t)(ticks % TICKS_PER_MS));
    set_u64(id + 8, ctx->random(ctx->ctx) >> 2 | UINT64_C(1) << 63);
    return func_bytes(ctx, slice_make(id, sizeof(id)), out);
}

/* -1 unless it is of the RFC's variant. */
static int version_of(const struct datum *id)
{
    return (id->p[8] & 0xc0) == 0x80 ? id->p[6] >> 4 : -1;
}

FUNC(fn_uuid_extract_version)
{
    *out = version_of(args) >= 0 ? datum_int(version_of(args)) : DATUM_NULL;
    return NULL;
}

FUNC(fn_uuid_extract_timestamp)
{
    uint64_t head = get_u64(args[0].p);
    *out = DATUM_NULL;
    if (version_of(args) == 7) {
        *out = datum_int((int64_t)(head >> 16) * 1000 - EPOCH_2000_US);
    } else if (version_of(args) == 1) { /* tenths of microseconds since 1582, the low bits first */
        uint64_t tenths = (head & 0xfff) << 48 | (head >> 16 & 0xffff) << 32 | head >> 32;
        *out = datum_int((int64_t)(tenths / 10) + date_from_ymd(1582, 10, 15) * USECS_PER_DAY);
    }
    return NULL;
}
