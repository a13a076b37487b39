/*
 * Type modifiers: varchar(20), numeric(10,2), interval day to second. PostgreSQL's encodings, from
 * what is written to a number and back.
 */
#include "sql/type_measures.h"
#include "type_ops.h"

#include "sql/numeric.h"
#include "value.h"

static struct status *one_modifier(int count)
{
    return count == 1 ? NULL : status_sql(INVALID, "22023", "invalid type modifier");
}

/* ---- lengths ---- */

struct status *length_typmod(const char *what, int max, const int32_t *mods, int count,
                             int32_t *out)
{
    TRY(one_modifier(count));
    if (mods[0] < 1) {
        return status_sql(INVALID, "22023", "length for type %s must be at least 1", what);
    }
    if (mods[0] > max) {
        return status_sql(INVALID, "22023", "length for type %s cannot exceed %d", what, max);
    }
    *out = mods[0];
    return NULL;
}

struct status *text_typmod(const struct type_info *t, const int32_t *mods, int count, int32_t *out)
{
    enum { LENGTH_MAX = 10485760 };
    const char *what = t->oid == TYPE_BPCHAR ? "char" : t->name;
    if (t->oid != TYPE_BPCHAR && t->oid != TYPE_VARCHAR) {
        return status_sql(INVALID, "42601", "type modifier is not allowed for type \"%s\"",
                          t->name);
    }
    TRY(length_typmod(what, LENGTH_MAX, mods, count, out));
    *out += 4;
    return NULL;
}

const char *text_show_typmod(struct arena *a, const struct type_info *t, int32_t typmod,
                             const char *suffix)
{
    bool has_length = typmod > 4 && (t->oid == TYPE_BPCHAR || t->oid == TYPE_VARCHAR);
    return has_length ? arena_printf(a, "%s(%d)%s", t->sql_name, typmod - 4, suffix) : NULL;
}

/* ---- precision and scale ---- */

struct status *numeric_typmod(const struct type_info *t, const int32_t *mods, int count,
                              int32_t *out)
{
    (void)t;
    if (count < 1 || count > 2) {
        return status_sql(INVALID, "22023", "invalid NUMERIC type modifier");
    }
    if (mods[0] < 1 || mods[0] > NUMERIC_PRECISION_MAX) {
        return status_sql(INVALID, "22023", "NUMERIC precision %d must be between 1 and %d",
                          mods[0], NUMERIC_PRECISION_MAX);
    }
    int32_t scale = count == 2 ? mods[1] : 0;
    if (scale < -1000 || scale > 1000) {
        return status_sql(INVALID, "22023", "NUMERIC scale %d must be between %d and %d", scale,
                          -1000, 1000);
    }
    *out = ((mods[0] << 16) | (scale & 0x7ff)) + 4;
    return NULL;
}

const char *numeric_show_typmod(struct arena *a, const struct type_info *t, int32_t typmod,
                                const char *suffix)
{
    int32_t m = typmod - 4;
    return m < 0 ? NULL
                 : arena_printf(a, "%s(%d,%d)%s", t->sql_name, (m >> 16) & 0xffff,
                                ((m & 0x7ff) ^ 1024) - 1024, suffix);
}

/* ---- digits of seconds ---- */

struct status *seconds_typmod(const struct type_info *t, const int32_t *mods, int count,
                              int32_t *out)
{
    TRY(one_modifier(count));
    if (mods[0] < 0) {
        return status_sql(
            INVALID, "22023", "%s(%d)%s precision must not be negative",
            t->oid == TYPE_TIME || t->oid == TYPE_TIMETZ ? "TIME" : "TIMESTAMP", mods[0],
            t->oid == TYPE_TIMESTAMPTZ || t->oid == TYPE_TIMETZ ? " WITH TIME ZONE" : "");
    }
    *out = mods[0] > 6 ? 6 : mods[0];
    return NULL;
}

/* "timestamp(3) with time zone": behind the first word. */
const char *seconds_show_typmod(struct arena *a, const struct type_info *t, int32_t typmod,
                                const char *suffix)
{
    size_t word = strcspn(t->sql_name, " ");
    return arena_printf(a, "%.*s(%d)%s%s", (int)word, t->sql_name, typmod, t->sql_name + word,
                        suffix);
}

/* ---- intervals: which fields, and digits of seconds ---- */

enum { INTERVAL_FULL_RANGE = 0x7fff, INTERVAL_FULL_PRECISION = 0xffff };

static const struct {
    int mask;
    const char *text;
} interval_ranges[] = {
    {1 << 2, " year"},
    {1 << 1, " month"},
    {1 << 3, " day"},
    {1 << 10, " hour"},
    {1 << 11, " minute"},
    {1 << 12, " second"},
    {1 << 2 | 1 << 1, " year to month"},
    {1 << 3 | 1 << 10, " day to hour"},
    {1 << 3 | 1 << 10 | 1 << 11, " day to minute"},
    {1 << 3 | 1 << 10 | 1 << 11 | 1 << 12, " day to second"},
    {1 << 10 | 1 << 11, " hour to minute"},
    {1 << 10 | 1 << 11 | 1 << 12, " hour to second"},
    {1 << 11 | 1 << 12, " minute to second"},
};

static const char *range_text(int range)
{
    for (size_t i = 0; i < sizeof interval_ranges / sizeof *interval_ranges; i++) {
        if (interval_ranges[i].mask == range) {
            return interval_ranges[i].text;
        }
    }
    return NULL;
}

const char *interval_show_typmod(struct arena *a, const struct type_info *t, int32_t typmod,
                                 const char *suffix)
{
    const char *fields = range_text((typmod >> 16) & INTERVAL_FULL_RANGE);
    int precision = typmod & 0xffff;
    const char *digits =
        precision == INTERVAL_FULL_PRECISION ? "" : arena_printf(a, "(%d)", precision);
    return arena_printf(a, "%s%s%s%s", t->sql_name, fields != NULL ? fields : "", digits, suffix);
}

struct status *interval_typmod(const struct type_info *t, const int32_t *mods, int count,
                               int32_t *out)
{
    (void)t;
    if (count < 1 || count > 2 || (mods[0] != INTERVAL_FULL_RANGE && range_text(mods[0]) == NULL)) {
        return status_sql(INVALID, "22023", "invalid INTERVAL type modifier");
    }
    int32_t precision = INTERVAL_FULL_PRECISION;
    if (count == 2 && mods[1] != INTERVAL_FULL_PRECISION) {
        if (mods[1] < 0) {
            return status_sql(INVALID, "22023", "INTERVAL(%d) precision must not be negative",
                              mods[1]);
        }
        precision = mods[1] > 6 ? 6 : mods[1];
    } else if (mods[0] == INTERVAL_FULL_RANGE) {
        *out = -1;
        return NULL;
    }
    *out = (mods[0] & INTERVAL_FULL_RANGE) << 16 | precision;
    return NULL;
}

/* ---- any type ---- */

struct status *type_typmod(type_oid oid, const int32_t *mods, int count, int32_t *out_typmod)
{
    *out_typmod = -1;
    if (count == 0) {
        return NULL;
    }
    const struct type_info *t = type_find(type_element(oid) != 0 ? type_element(oid) : oid);
    if (t == NULL || t->ops->typmod == NULL) {
        return status_sql(INVALID, "42601", "type modifier is not allowed for type \"%s\"",
                          t != NULL ? t->name : "???");
    }
    return t->ops->typmod(t, mods, count, out_typmod);
}

static const struct {
    type_oid oid;
    const char *name;
} pseudo[] = {{0, "-"},
              {2275, "cstring"},
              {2276, "\"any\""},
              {2277, "anyarray"},
              {2279, "trigger"},
              {3838, "event_trigger"},
              {2281, "internal"},
              {2283, "anyelement"},
              {2776, "anynonarray"},
              {3500, "anyenum"},
              {3831, "anyrange"},
              {4537, "anymultirange"},
              {5077, "anycompatible"},
              {5078, "anycompatiblearray"},
              {5079, "anycompatiblenonarray"},
              {5080, "anycompatiblerange"},
              {4538, "anycompatiblemultirange"}};

type_oid pseudo_type_at(size_t i)
{
    return i + 1 < sizeof(pseudo) / sizeof(*pseudo) ? pseudo[i + 1].oid : 0;
}

const char *pseudo_type_name(type_oid oid)
{
    for (size_t i = 0; i < sizeof(pseudo) / sizeof(*pseudo); i++) {
        if (pseudo[i].oid == oid) {
            return pseudo[i].name;
        }
    }
    return NULL;
}

type_oid pseudo_type_named(struct slice name)
{
    for (size_t i = 0; i < sizeof(pseudo) / sizeof(*pseudo); i++) {
        if (slice_is_word(name, pseudo[i].name)) {
            return pseudo[i].oid;
        }
    }
    return 0;
}

const char *type_format(struct arena *a, type_oid oid, int32_t typmod)
{
    const struct type_info *t = type_find(oid);
    if (t == NULL) {
        return pseudo_type_name(oid) != NULL ? pseudo_type_name(oid) : "???";
    }
    const struct type_info *e = t->element != 0 ? type_find(type_element(oid)) : t;
    const char *shown = typmod >= 0 && e->ops->show_typmod != NULL
                            ? e->ops->show_typmod(a, e, typmod, t->element != 0 ? "[]" : "")
                            : NULL;
    return shown != NULL ? shown : t->sql_name;
}
