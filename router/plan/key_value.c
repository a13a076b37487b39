/* See key_value.h. The results agree with the comparison functions in sql/functions/funcs_compare.c. */
#include "key_value.h"

#include "sql/datetime.h"
#include "sql/numeric.h"

#include <ctype.h>
#include <math.h>

/* ---- values ---- */

static bool is_float(type_oid t)
{
    return t == TYPE_FLOAT4 || t == TYPE_FLOAT8;
}

static bool is_moment(type_oid t)
{
    return t == TYPE_DATE || t == TYPE_TIMESTAMP || t == TYPE_TIMESTAMPTZ;
}

static bool is_string(type_oid t)
{
    return t == TYPE_NAME || type_compared_as(t) == TYPE_TEXT;
}

enum key_match key_match_of(type_oid column, type_oid value)
{
    if (is_key_type(column, value) || (is_float(column) && is_float(value)) ||
        (is_string(column) && is_string(value))) {
        return KEY_MATCH_SAME;
    }
    if (is_moment(column) && is_moment(value)) {
        return value == TYPE_TIMESTAMPTZ ? KEY_MATCH_LOOSE : KEY_MATCH_EXACT;
    }
    if (is_key_type(column, TYPE_INT8) && (value == TYPE_NUMERIC || is_float(value))) {
        return value == TYPE_NUMERIC ? KEY_MATCH_EXACT : KEY_MATCH_LOOSE;
    }
    return KEY_MATCH_NONE;
}

static struct key_place exactly(int64_t low, int64_t high)
{
    return (struct key_place){
        .low = datum_int(low), .high = datum_int(high), .is_between = low > high};
}

static struct key_place loosely(int64_t low, int64_t high)
{
    return (struct key_place){.low = datum_int(low), .high = datum_int(high), .is_loose = true};
}

static struct key_place integer_by_numeric(const struct datum *value)
{
    int64_t nearest = 0;
    if (numeric_is_nan(value) ||
        status_consume(numeric_to_int(value, INT64_MIN, INT64_MAX, "bigint", &nearest))) {
        return (struct key_place){.beyond = numeric_sign(value) < 0 ? -1 : 1};
    }
    struct arena *a = arena_create(0);
    struct datum rounded = numeric_from_int8(a, nearest);
    int order = numeric_compare(value, &rounded);
    arena_destroy(a);
    if ((order > 0 && nearest == INT64_MAX) || (order < 0 && nearest == INT64_MIN)) {
        return (struct key_place){.beyond = order > 0 ? 1 : -1};
    }
    return exactly(nearest + (order > 0), nearest - (order < 0));
}

/* Large integers are rounded when they are compared with a float. */
static struct key_place integer_by_float(double value)
{
    const double precise = 0x1p52;
    if (isnan(value) || value >= precise) {
        return loosely((int64_t)precise, INT64_MAX);
    }
    if (value <= -precise) {
        return loosely(INT64_MIN, (int64_t)-precise);
    }
    return exactly((int64_t)ceil(value), (int64_t)floor(value));
}

static int64_t day_of(int64_t ts)
{
    return ts / USECS_PER_DAY - (ts % USECS_PER_DAY < 0);
}

/* Around a change of the zone's offset, local times are not in the order of their moments. The
 * local times in doubt are those that any offset of the days nearby gives. */
static struct key_place local_by_zoned(const struct zone *zone, int64_t ts)
{
    enum { STEPS = 4 };
    if (zone == NULL) {
        return exactly(ts, ts);
    }
    int64_t least = INT64_MAX;
    int64_t most = INT64_MIN;
    for (int i = -STEPS; i <= STEPS; i++) {
        int64_t at = ts + i * (USECS_PER_DAY / 2);
        struct zone_span span;
        int64_t offset = timestamp_to_local(zone, at, &span) - at;
        least = offset < least ? offset : least;
        most = offset > most ? offset : most;
    }
    return least == most ? exactly(ts + least, ts + most) : loosely(ts + least, ts + most);
}

static struct key_place moment_by_moment(const struct zone *zone, type_oid column, type_oid type,
                                         int64_t value)
{
    if (type == TYPE_DATE ? !date_is_finite(value) : !timestamp_is_finite(value)) {
        int64_t late = column == TYPE_DATE ? DATE_INFINITY : TIMESTAMP_INFINITY;
        int64_t early = column == TYPE_DATE ? DATE_NEG_INFINITY : TIMESTAMP_NEG_INFINITY;
        return value > 0 ? exactly(late, late) : exactly(early, early);
    }
    int64_t ts = value;
    if ((type == TYPE_DATE && status_consume(date_to_timestamp(value, &ts))) ||
        (column == TYPE_TIMESTAMPTZ && status_consume(timestamp_from_local(zone, ts, &ts)))) {
        /* It is out of range, so it lies between the finite timestamps and an infinity. */
        return value > 0 ? exactly(TIMESTAMP_INFINITY, TIMESTAMP_INFINITY - 1)
                         : exactly(TIMESTAMP_NEG_INFINITY + 1, TIMESTAMP_NEG_INFINITY);
    }
    struct key_place at = type == TYPE_TIMESTAMPTZ ? local_by_zoned(zone, ts) : exactly(ts, ts);
    if (column != TYPE_DATE) {
        return at;
    }
    int64_t low = day_of(at.low.i - 1) + 1;
    int64_t high = day_of(at.high.i);
    return at.is_loose && low <= high ? loosely(low, high) : exactly(low, high);
}

struct key_place key_place_of(const struct type_io *io, type_oid column, type_oid type,
                              struct datum value)
{
    if (column == type || key_match_of(column, type) == KEY_MATCH_SAME) {
        return (struct key_place){.low = value, .high = value};
    }
    if (is_moment(column)) {
        return moment_by_moment(io != NULL ? io->zone : NULL, column, type, value.i);
    }
    return type == TYPE_NUMERIC ? integer_by_numeric(&value) : integer_by_float(value.f);
}

/* ---- patterns ---- */

bool key_is_pattern_op(const char *op)
{
    return strcmp(op, "~~") == 0 || strcmp(op, "~~*") == 0 || strcmp(op, "~") == 0 ||
           strcmp(op, "^@") == 0;
}

static bool like_prefix(struct slice pattern, bool ignores_case, struct buf *out)
{
    for (size_t i = 0; i < pattern.len; i++) {
        uint8_t c = pattern.data[i];
        if (c == '%' || c == '_' || (c == '\\' && i + 1 == pattern.len)) {
            return false;
        }
        if (c == '\\') {
            c = pattern.data[++i];
        }
        if (ignores_case && (c >= 0x80 || isalpha(c))) {
            return false;
        }
        buf_put_u8(out, c);
    }
    return true;
}

static bool is_optional(uint8_t quantifier)
{
    return quantifier == '*' || quantifier == '?' || quantifier == '{';
}

/* False if there is an alternative, or something after a parenthesis that may make it optional. */
static bool is_one_sequence(struct slice pattern)
{
    for (size_t i = 0; i < pattern.len; i++) {
        uint8_t next = i + 1 < pattern.len ? pattern.data[i + 1] : 0;
        if (pattern.data[i] == '|' || (pattern.data[i] == ')' && is_optional(next))) {
            return false;
        }
    }
    return true;
}

static void regex_prefix(struct slice pattern, struct buf *out)
{
    const uint8_t *p = pattern.data;
    size_t n = pattern.len;
    if (n == 0 || p[0] != '^' || !is_one_sequence(pattern)) {
        return;
    }
    size_t i = 1;
    while (i < n && p[i] == '(') { /* SIMILAR TO puts the whole pattern into a group */
        i += i + 2 < n && p[i + 1] == '?' && p[i + 2] == ':' ? 3 : 1;
    }
    size_t last = out->len; /* where the last character begins */
    for (; i < n; i++) {
        bool is_escaped = p[i] == '\\' && i + 1 < n && p[i + 1] < 0x80 && ispunct(p[i + 1]);
        if (!is_escaped && strchr("\\.[]()*+?{}^$", p[i]) != NULL) {
            out->len = is_optional(p[i]) ? last : out->len;
            return;
        }
        i += is_escaped;
        last = (p[i] & 0xC0) == 0x80 ? last : out->len;
        buf_put_u8(out, p[i]);
    }
}

bool key_pattern_prefix(const char *op, struct slice pattern, struct buf *out)
{
    if (strcmp(op, "^@") == 0) {
        buf_put_slice(out, pattern);
        return false;
    }
    if (strcmp(op, "~") == 0) {
        regex_prefix(pattern, out);
        return false;
    }
    return like_prefix(pattern, strcmp(op, "~~*") == 0, out);
}
