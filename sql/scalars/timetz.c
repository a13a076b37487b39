/* time with time zone: its forms, casts and arithmetic. timetz.h draws the value. */
#include "timetz.h"

#include "forms.h"
#include "functions/funcs.h"

enum { WRITTEN_OFFSET_END_S = 16 * 3600 };

static struct datum rounded(int64_t v, int64_t typmod)
{
    return datum_int(
        timetz_make(time_apply_typmod(timetz_time(v), (int32_t)typmod), timetz_east_s(v)));
}

static struct status *bad_offset(void)
{
    return status_sql(INVALID, "22009", "time zone displacement out of range");
}

FORM_READ(input)
{
    int64_t v;
    TRY(timetz_parse(io, s, &v));
    *out = rounded(v, typmod);
    return NULL;
}

FORM_WRITE(output)
{
    time_format(timetz_time(d->i), out);
    offset_format(timetz_east_s(d->i), out);
}

/* The time, and seconds west of UTC. */
FORM_READ(receive)
{
    if (s.len != 12) {
        return form_bad_size(t);
    }
    struct datum time;
    int32_t west_s = (int32_t)get_u32(s.data + 8);
    TRY(type_recv(a, io, TYPE_TIME, typmod, slice_make(s.data, 8), &time));
    if (west_s <= -WRITTEN_OFFSET_END_S || west_s >= WRITTEN_OFFSET_END_S) {
        return bad_offset();
    }
    *out = datum_int(timetz_make(time.i, -west_s));
    return NULL;
}

FORM_WRITE(transmit)
{
    buf_put_u64(out, (uint64_t)timetz_time(d->i));
    buf_put_u32(out, (uint32_t)-timetz_east_s(d->i));
}

const struct type_ops type_ops_timetz = {.input = input,
                                         .output = output,
                                         .recv = receive,
                                         .typmod = seconds_typmod,
                                         .show_typmod = seconds_show_typmod,
                                         .input_reads = IO_STYLE | IO_NOW,
                                         .send = transmit};

/* ---- casts ---- */

FUNC(fn_timetz_scale)
{
    *out = rounded(args[0].i, args[1].i);
    return NULL;
}

FUNC(fn_timetz_to_time)
{
    *out = datum_int(timetz_time(args->i));
    return NULL;
}

FUNC(fn_timetz_from_timestamptz)
{
    *out = DATUM_NULL;
    if (timestamp_is_finite(args->i)) {
        int64_t local = timestamp_to_local(func_zone(ctx), args->i, NULL);
        *out = datum_int(timetz_make(timestamp_to_time(local), (local - args->i) / USECS_PER_SEC));
    }
    return NULL;
}

FUNC(fn_current_time)
{
    struct datum now = datum_int(ctx->txn_now_us);
    return fn_timetz_from_timestamptz(ctx, &now, 1, out);
}

/* With the offset that the session's zone has at that time today. */
FUNC(fn_timetz_from_time)
{
    int64_t now = timestamp_to_local(func_zone(ctx), ctx->txn_now_us, NULL);
    int64_t time = floor_mod(args->i, USECS_PER_DAY + 1),
            local = now - timestamp_to_time(now) + time, utc;
    TRY(timestamp_from_local(func_zone(ctx), local, &utc));
    *out = datum_int(timetz_make(time, (local - utc) / USECS_PER_SEC));
    return NULL;
}

/* ---- arithmetic ---- */

static struct status *moved(int64_t v, const struct datum *interval, int sign, struct datum *out)
{
    int64_t time = timetz_time(v) + sign * (interval_get(interval).us % USECS_PER_DAY);
    *out = datum_int(timetz_make(floor_mod(time, USECS_PER_DAY), timetz_east_s(v)));
    return NULL;
}

FUNC(fn_timetz_plus)
{
    return moved(args[0].i, &args[1], 1, out);
}

FUNC(fn_interval_plus_timetz)
{
    return moved(args[1].i, &args[0], 1, out);
}

FUNC(fn_timetz_minus)
{
    return moved(args[0].i, &args[1], -1, out);
}

FUNC(fn_date_plus_timetz)
{
    struct datum in_utc[] = {args[0], datum_int(timetz_utc(args[1].i))};
    return fn_date_pl_time(ctx, in_utc, 2, out);
}

FUNC(fn_timetz_plus_date)
{
    struct datum swapped[] = {args[1], args[0]};
    return fn_date_plus_timetz(ctx, swapped, 2, out);
}

FUNC(fn_timetz_at_local)
{
    int64_t east_us = timestamp_to_local(func_zone(ctx), ctx->txn_now_us, NULL) - ctx->txn_now_us;
    int64_t time = floor_mod(timetz_utc(args->i) + east_us, USECS_PER_DAY);
    *out = datum_int(timetz_make(time, east_us / USECS_PER_SEC));
    return NULL;
}

/* AT TIME ZONE, by name or by interval: with the offset that the zone has now. */
FUNC(fn_timetz_at_zone)
{
    bool is_named = func_call_arg_type(ctx, 0) != TYPE_INTERVAL;
    struct datum now[] = {args[0], datum_int(is_named ? ctx->txn_now_us : 0)}, local = {0};
    TRY((is_named ? fn_timezone_at_name : fn_timezone_at_iv)(ctx, now, 2, &local));
    int64_t east_s = (local.i - now[1].i) / USECS_PER_SEC;
    if (east_s <= -TIMETZ_OFFSET_END || east_s >= TIMETZ_OFFSET_END) {
        return bad_offset();
    }
    int64_t time = floor_mod(timetz_utc(args[1].i) + east_s * USECS_PER_SEC, USECS_PER_DAY);
    *out = datum_int(timetz_make(time, east_s));
    return NULL;
}
