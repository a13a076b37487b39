/*
 * bit and bit varying: strings of bits.
 *
 *   groups: a byte each, 80 + seven bits, the last one filled with zeros | how many it has, 1 to 7
 *
 * The empty string has no bytes. The count is below every group, so these bytes sort as the bits do,
 * a prefix first, and keys, hashes and comparisons treat them as bytea. Any bytes read as some bits.
 */
#include "forms.h"

#include "base/turn.h"

#include <inttypes.h>

enum {
    GROUP_BITS = 7,
    GROUP_MARK = 0x80,
    DECLARED_BITS_MAX = 83886080,
    BITS_MAX = 2147483640,
    BITS_A_TURN = 1 << 16,
};

static int64_t bit_count(const struct datum *d)
{
    return d->len < 2 ? 0 : ((int64_t)d->len - 2) * GROUP_BITS + (d->p[d->len - 1] & 7);
}

static bool bit_at(const struct datum *d, int64_t i)
{
    return (d->p[i / GROUP_BITS] & 0x40 >> i % GROUP_BITS) != 0;
}

static void bit_flip(uint8_t *p, int64_t i, bool flips)
{
    p[i / GROUP_BITS] ^= (uint8_t)(flips ? 0x40 >> i % GROUP_BITS : 0);
}

/* Sums of these do not overflow, whatever a peer has sent. */
static int64_t int4_of(const struct datum *d)
{
    return (int32_t)d->i;
}

static int64_t clamp(int64_t v, int64_t low, int64_t high)
{
    return v < low ? low : v > high ? high : v;
}

/* count zeros, to be changed through *out_bytes. */
static struct status *bits_create(struct arena *a, int64_t count, uint8_t **out_bytes,
                                  struct datum *out)
{
    size_t groups = ((size_t)count + GROUP_BITS - 1) / GROUP_BITS;
    *out_bytes = NULL;
    if (count > BITS_MAX) {
        return status_sql(LIMIT, "54000", "bit string length exceeds the maximum allowed (%d)",
                          BITS_MAX);
    }
    TRY(arena_reserve(a, groups + 1));
    uint8_t *p = *out_bytes = arena_alloc(a, groups + 1);
    memset(p, GROUP_MARK, groups);
    p[groups] = (uint8_t)((count - 1) % GROUP_BITS + 1);
    *out = datum_bytes(slice_make(p, count > 0 ? groups + 1 : 0));
    return NULL;
}

static struct status *share_at(int64_t step)
{
    return step % BITS_A_TURN == BITS_A_TURN - 1 ? turn_share_here() : NULL;
}

/* Bits from..from+count of a string that has zeros beyond both its ends. */
struct piece {
    struct datum of;
    int64_t from, count;
};

static struct status *bits_join(struct arena *a, const struct piece *pieces, int n,
                                struct datum *out)
{
    int64_t total = 0, at = 0;
    uint8_t *p;
    for (int k = 0; k < n; k++) {
        total += pieces[k].count;
    }
    TRY(bits_create(a, total, &p, out));
    for (const struct piece *s = pieces; s < pieces + n; at += s->count, s++) {
        int64_t end = clamp(s->from + s->count, 0, bit_count(&s->of));
        for (int64_t i = s->from > 0 ? s->from : 0; i < end; i++) {
            bit_flip(p, at + i - s->from, bit_at(&s->of, i));
            TRY(share_at(i));
        }
    }
    return NULL;
}

static struct status *bits_cut(struct arena *a, const struct datum *d, int64_t from, int64_t count,
                               struct datum *out)
{
    return bits_join(a, &(struct piece){*d, from, count}, 1, out);
}

/* ---- forms ---- */

static struct status *check_length(type_oid type, int64_t count, int64_t typmod)
{
    if (type == TYPE_BIT && typmod > 0 && count != typmod) {
        return status_sql(INVALID, "22026",
                          "bit string length %" PRId64 " does not match type bit(%d)", count,
                          (int)typmod);
    }
    if (typmod > 0 && count > typmod) {
        return status_sql(INVALID, "22001", "bit string too long for type bit varying(%d)",
                          (int)typmod);
    }
    return NULL;
}

FORM_READ(input)
{
    uint8_t base = ascii_lower(form_peek(s)), *p;
    int width = base == 'x' ? 4 : 1;
    if (base == 'x' || base == 'b') {
        form_next(&s);
    }
    TRY(check_length(t->oid, (int64_t)s.len * width, typmod));
    TRY(bits_create(a, (int64_t)s.len * width, &p, out));
    for (int64_t at = 0; s.len > 0; form_next(&s)) {
        int digit = hex_digit(s.data[0]);
        if (digit < 0 || digit >> width != 0) {
            TRY(utf8_check(s));
            return status_sql(INVALID, "22P02", "\"%.*s\" is not a valid %s digit",
                              (int)utf8_char_len(s.data, s.len), (const char *)s.data,
                              width == 4 ? "hexadecimal" : "binary");
        }
        for (int k = width - 1; k >= 0; k--) {
            bit_flip(p, at++, digit >> k & 1);
        }
    }
    return NULL;
}

FORM_WRITE(output)
{
    for (int64_t i = 0, count = bit_count(d); i < count; i++) {
        buf_put_u8(out, bit_at(d, i) ? '1' : '0');
    }
}

FORM_READ(receive)
{
    int64_t count = s.len >= 4 ? get_u32(s.data) : 0;
    uint8_t *p;
    if (count > BITS_MAX) {
        return status_sql(INVALID, "22P03", "invalid length in external bit string");
    }
    if (s.len != 4 + ((size_t)count + 7) / 8) {
        return form_bad_size(t);
    }
    TRY(check_length(t->oid, count, typmod));
    TRY(bits_create(a, count, &p, out));
    for (int64_t i = 0; i < count; i++) {
        bit_flip(p, i, s.data[4 + i / 8] & 0x80 >> i % 8);
    }
    return NULL;
}

FORM_WRITE(transmit)
{
    int64_t count = bit_count(d);
    buf_put_u32(out, (uint32_t)count);
    for (int64_t i = 0; i < count; i++) {
        if (i % 8 == 0) {
            buf_put_u8(out, 0);
        }
        out->data[out->len - 1] |= (uint8_t)(bit_at(d, i) ? 0x80 >> i % 8 : 0);
    }
}

static struct status *typmod_of(const struct type_info *t, const int32_t *mods, int count,
                                int32_t *out)
{
    return length_typmod(t->name, DECLARED_BITS_MAX, mods, count, out);
}

static const char *show_typmod(struct arena *a, const struct type_info *t, int32_t typmod,
                               const char *suffix)
{
    return arena_printf(a, "%s(%d)%s", t->sql_name, typmod, suffix);
}

const struct type_ops type_ops_bit = {.input = input,
                                      .output = output,
                                      .recv = receive,
                                      .typmod = typmod_of,
                                      .show_typmod = show_typmod,
                                      .send = transmit};

/* ---- casts ---- */

/* args: the value, the length, whether the cast is explicit. */
static struct status *fit(struct arena *a, type_oid type, const struct datum *args,
                          struct datum *out)
{
    struct status *st = check_length(type, bit_count(args), args[1].i);
    *out = args[0];
    if (st == NULL || args[2].i == 0) {
        return st;
    }
    status_free(st);
    return bits_cut(a, args, 0, args[1].i, out);
}

FUNC(fn_bit_fit)
{
    return fit(ctx->arena, TYPE_BIT, args, out);
}

FUNC(fn_varbit_fit)
{
    return fit(ctx->arena, TYPE_VARBIT, args, out);
}

/* The rightmost bits of the number, which has its sign all the way to the left. */
FUNC(fn_bit_from_int)
{
    int64_t count = args[1].i > 0 && args[1].i <= BITS_MAX ? args[1].i : 1;
    uint8_t *p;
    TRY(bits_create(ctx->arena, count, &p, out));
    for (int64_t i = 0; i < count; i++) {
        bit_flip(p, count - 1 - i, (uint64_t)args[0].i >> (i < 63 ? i : 63) & 1);
        TRY(share_at(i));
    }
    return NULL;
}

FUNC(fn_bit_to_int)
{
    bool is_wide = ctx->call->type == TYPE_INT8;
    uint64_t v = 0;
    if (bit_count(args) > (is_wide ? 64 : 32)) {
        return status_sql(INVALID, "22003", "%s out of range", is_wide ? "bigint" : "integer");
    }
    for (int64_t i = 0; i < bit_count(args); i++) {
        v = v << 1 | bit_at(args, i);
    }
    *out = datum_int(is_wide ? (int64_t)v : (int32_t)v);
    return NULL;
}

/* ---- looking ---- */

FUNC(fn_bit_size)
{
    *out = datum_int(bit_count(args));
    return NULL;
}

FUNC(fn_bit_octets)
{
    *out = datum_int((bit_count(args) + 7) / 8);
    return NULL;
}

FUNC(fn_bit_ones)
{
    *out = datum_int(0);
    for (uint32_t i = 0; i + 1 < args->len; i++) {
        out->i += __builtin_popcount(args->p[i] & 0x7fu);
    }
    return NULL;
}

FUNC(fn_bit_get)
{
    if (args[1].i < 0 || args[1].i >= bit_count(args)) {
        return status_sql(INVALID, "2202E", "bit index %d out of valid range (0..%" PRId64 ")",
                          (int)int4_of(&args[1]), bit_count(args) - 1);
    }
    *out = datum_int(bit_at(args, args[1].i));
    return NULL;
}

/* In the text forms, where memmem() takes linear time. */
FUNC(fn_bit_position)
{
    size_t count = (size_t)bit_count(&args[0]), wanted = (size_t)bit_count(&args[1]);
    struct buf b = {0};
    TRY(arena_reserve(ctx->arena, count + wanted));
    output(NULL, NULL, &args[0], &b);
    output(NULL, NULL, &args[1], &b);
    const uint8_t *at = count > 0 ? memmem(b.data, count, b.data + count, wanted) : NULL;
    *out = datum_int(at != NULL ? at - b.data + 1 : 0);
    buf_deinit(&b);
    return NULL;
}

/* ---- pieces ---- */

FUNC(fn_bit_substring)
{
    int64_t count = bit_count(args), from = clamp(int4_of(&args[1]) - 1, 0, count);
    int64_t end = nargs > 2 ? clamp(int4_of(&args[1]) - 1 + int4_of(&args[2]), from, count) : count;
    return nargs > 2 && args[2].i < 0 ? negative_length()
                                      : bits_cut(ctx->arena, args, from, end - from, out);
}

FUNC(fn_bit_overlay)
{
    int64_t count = bit_count(args), from = int4_of(&args[2]) - 1;
    int64_t rest = from + (nargs > 3 ? int4_of(&args[3]) : bit_count(&args[1]));
    if (from < 0) {
        return negative_length();
    }
    if (rest >= INT32_MAX) {
        return status_sql(INVALID, "22003", "integer out of range");
    }
    rest = clamp(rest, 0, count);
    struct piece pieces[] = {{args[0], 0, clamp(from, 0, count)},
                             {args[1], 0, bit_count(&args[1])},
                             {args[0], rest, count - rest}};
    return bits_join(ctx->arena, pieces, 3, out);
}

FUNC(fn_bit_concat)
{
    struct piece pieces[] = {{args[0], 0, bit_count(&args[0])}, {args[1], 0, bit_count(&args[1])}};
    return bits_join(ctx->arena, pieces, 2, out);
}

FUNC(fn_bit_left)
{
    return bits_cut(ctx->arena, args, int4_of(&args[1]), bit_count(args), out);
}

FUNC(fn_bit_right)
{
    return bits_cut(ctx->arena, args, -int4_of(&args[1]), bit_count(args), out);
}

/* ---- bit by bit ---- */

enum logic { LOGIC_AND, LOGIC_OR, LOGIC_XOR };

/* A string that others are folded into: an operator's result, or an aggregate's state. */
struct fold {
    uint8_t *bytes; /* of value; NULL before the first */
    struct datum value;
    enum logic logic;
};

static struct status *fold_add(struct arena *a, void *state, const struct datum *d,
                               UNUSED int nargs)
{
    static const char *const verbs[] = {"AND", "OR", "XOR"};
    struct fold *f = state;
    enum logic logic = f->bytes == NULL ? LOGIC_OR : f->logic;
    if (d->is_null) {
        return NULL;
    }
    if (f->bytes == NULL) {
        TRY(bits_create(a, bit_count(d), &f->bytes, &f->value));
    } else if (bit_count(d) != bit_count(&f->value)) {
        return status_sql(INVALID, "22026", "cannot %s bit strings of different sizes",
                          verbs[logic]);
    }
    for (uint32_t i = 0; i + 1 < f->value.len; i++) {
        uint8_t x = f->bytes[i], y = d->p[i];
        f->bytes[i] = logic == LOGIC_AND ? x & y : logic == LOGIC_OR ? x | y : x ^ y ^ GROUP_MARK;
    }
    return NULL;
}

static void fold_save(const void *state, struct buf *out)
{
    const struct fold *f = state;
    if (f->bytes != NULL) {
        buf_put_bytes(out, datum_slice(&f->value));
    }
}

static struct status *fold_merge(struct arena *a, void *state, struct slice partial)
{
    struct reader r;
    reader_init(&r, partial);
    struct datum d = partial.len > 0 ? datum_bytes(read_bytes(&r)) : DATUM_NULL;
    TRY(reader_finish(&r, "partial aggregate"));
    return fold_add(a, state, &d, 1);
}

/* A copy: a window goes on adding. */
static struct status *fold_finish(struct arena *a, const void *state, struct datum *out)
{
    const struct fold *f = state;
    TRY(arena_reserve(a, f->value.len));
    *out = f->bytes != NULL ? datum_copy(a, TYPE_BIT, &f->value) : DATUM_NULL;
    return NULL;
}

#define LOGIC(name, which)                                                                         \
    FUNC(fn_bits_##name)                                                                           \
    {                                                                                              \
        struct fold f = {.logic = (which)};                                                        \
        TRY(fold_add(ctx->arena, &f, &args[0], 1));                                                \
        *out = f.value;                                                                            \
        return fold_add(ctx->arena, &f, &args[1], 1);                                              \
    }                                                                                              \
    static void init_##name(UNUSED struct arena *a, void *state)                                   \
    {                                                                                              \
        ((struct fold *)state)->logic = (which);                                                   \
    }                                                                                              \
    const struct agg_ops agg_bits_##name = {.state_size = sizeof(struct fold),                     \
                                            .init = init_##name,                                   \
                                            .add = fold_add,                                       \
                                            .merge = fold_merge,                                   \
                                            .save = fold_save,                                     \
                                            .finish = fold_finish};

LOGIC(and, LOGIC_AND)
LOGIC(or, LOGIC_OR)
LOGIC(xor, LOGIC_XOR)

FUNC(fn_bits_not)
{
    uint8_t *p;
    TRY(bits_create(ctx->arena, bit_count(args), &p, out));
    for (int64_t i = 0, count = bit_count(args); i < count; i++) {
        bit_flip(p, i, !bit_at(args, i));
        TRY(share_at(i));
    }
    return NULL;
}

FUNC(fn_bit_set)
{
    struct fold copy = {0};
    struct datum old = {0};
    TRY(fn_bit_get(ctx, args, 2, &old));
    if (args[2].i != 0 && args[2].i != 1) {
        return status_sql(INVALID, "22023", "new bit must be 0 or 1");
    }
    TRY(fold_add(ctx->arena, &copy, args, 1));
    bit_flip(copy.bytes, args[1].i, old.i != args[2].i);
    *out = copy.value;
    return NULL;
}
