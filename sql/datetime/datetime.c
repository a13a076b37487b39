/*
 * Calendar, and what the other datetime files share. The calendar is the proleptic
 * Gregorian one, counted in days from 2000-01-01; years are astronomical inside (0 = 1 BC) and
 * shown with BC.
 */
#include "datetime_internal.h"

/* ---- calendar ---- */

const char *const month_names[12] = {"January",   "February", "March",    "April",
                                     "May",       "June",     "July",     "August",
                                     "September", "October",  "November", "December"};
const char *const day_names[7] = {"Sunday",   "Monday", "Tuesday", "Wednesday",
                                  "Thursday", "Friday", "Saturday"};

int days_in_month(int year, int month)
{
    static const int days[12] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    return days[month - 1] + (month == 2 && is_leap(year));
}

bool date_is_valid_ymd(int year, int month, int day)
{
    return month >= 1 && month <= 12 && day >= 1 && day <= days_in_month(year, month);
}

/* Years begin in March here, so that the leap day is the last one; eras are 400 years. */
int64_t date_from_ymd(int year, int month, int day)
{
    int64_t y = (int64_t)year - (month <= 2);
    int64_t era = floor_div(y, 400);
    int64_t yoe = y - era * 400;
    int64_t doy = (153 * (month + (month > 2 ? -3 : 9)) + 2) / 5 + (int64_t)day - 1;
    int64_t doe = yoe * 365 + yoe / 4 - yoe / 100 + doy;
    return era * 146097 + doe - 730425;
}

void date_to_ymd(int64_t date, int *year, int *month, int *day)
{
    int64_t z = date + 730425;
    int64_t era = floor_div(z, 146097);
    int64_t doe = z - era * 146097;
    int64_t yoe = (doe - doe / 1460 + doe / 36524 - doe / 146096) / 365;
    int64_t doy = doe - (365 * yoe + yoe / 4 - yoe / 100);
    int64_t mp = (5 * doy + 2) / 153;
    *day = (int)(doy - (153 * mp + 2) / 5 + 1);
    *month = (int)(mp < 10 ? mp + 3 : mp - 9);
    *year = (int)(yoe + era * 400 + (*month <= 2));
}

int weekday(int64_t date)
{
    return (int)((date % 7 + 7 + 6) % 7); /* 2000-01-01 was a Saturday */
}

int64_t iso_week_monday(int year, int week)
{
    int64_t jan4 = date_from_ymd(year, 1, 4);
    return jan4 - (weekday(jan4) + 6) % 7 + (int64_t)(week - 1) * 7;
}

void iso_week(int year, int month, int day, int *out_week, int *out_year)
{
    int64_t d = date_from_ymd(year, month, day);
    int y = year + 1;
    while (iso_week_monday(y, 1) > d) {
        y--;
    }
    *out_year = y;
    *out_week = (int)((d - iso_week_monday(y, 1)) / 7) + 1;
}

void timestamp_to_fields(int64_t ts, struct datetime_fields *f)
{
    int64_t date = floor_div(ts, USECS_PER_DAY);
    int64_t us = floor_mod(ts, USECS_PER_DAY);
    date_to_ymd(date, &f->year, &f->month, &f->day);
    f->hour = (int)(us / USECS_PER_HOUR);
    f->minute = (int)(us / USECS_PER_MINUTE % 60);
    f->second = (int)(us / USECS_PER_SEC % 60);
    f->usec = (int)(us % USECS_PER_SEC);
}

/* ---- interval datums ---- */

_Static_assert(sizeof(struct interval) == 16, "an interval is sixteen bytes");

static uint64_t get_le(const uint8_t *p, int bytes)
{
    uint64_t v = 0;
    for (int i = bytes; i > 0; i--) {
        v = v << 8 | p[i - 1];
    }
    return v;
}

static void set_le(uint8_t *p, uint64_t v, int bytes)
{
    for (int i = 0; i < bytes; i++) {
        p[i] = (uint8_t)(v >> (8 * i));
    }
}

struct interval interval_get(const struct datum *d)
{
    return (struct interval){.us = (int64_t)get_le(d->p, 8),
                             .days = (int32_t)get_le(d->p + 8, 4),
                             .months = (int32_t)get_le(d->p + 12, 4)};
}

struct datum interval_datum(struct arena *a, const struct interval *iv)
{
    uint8_t *p = arena_alloc(a, 16);
    set_le(p, (uint64_t)iv->us, 8);
    set_le(p + 8, (uint32_t)iv->days, 4);
    set_le(p + 12, (uint32_t)iv->months, 4);
    return datum_bytes(slice_make(p, 16));
}

static __int128 interval_span(const struct interval *iv)
{
    return (__int128)iv->us +
           ((__int128)iv->days + (__int128)iv->months * DAYS_PER_MONTH) * USECS_PER_DAY;
}

int interval_compare(const struct interval *x, const struct interval *y)
{
    __int128 a = interval_span(x), b = interval_span(y);
    return (a > b) - (a < b);
}

/* ---- type modifiers ---- */

static int64_t round_seconds(int64_t us, int digits)
{
    static const int64_t units[] = {1000000, 100000, 10000, 1000, 100, 10, 1};
    return digits >= 0 && digits < 6 ? round_to(us, units[digits]) : us;
}

int64_t timestamp_apply_typmod(int64_t ts, int32_t typmod)
{
    return timestamp_is_finite(ts) ? round_seconds(ts, typmod) : ts;
}

int64_t time_apply_typmod(int64_t t, int32_t typmod)
{
    return round_seconds(t, typmod);
}

struct interval interval_apply_typmod(struct interval iv, int32_t typmod)
{
    enum { MONTH = 1 << 1, YEAR = 1 << 2, DAY = 1 << 3, HOUR = 1 << 10, MINUTE = 1 << 11 };
    enum { SECOND = 1 << 12 };
    if (typmod < 0) {
        return iv;
    }
    int range = (typmod >> 16) & 0x7fff, precision = typmod & 0xffff;
    if (range != 0x7fff) {
        if (range == YEAR) {
            iv.months = iv.months / MONTHS_PER_YEAR * MONTHS_PER_YEAR;
        }
        if ((range & (DAY | HOUR | MINUTE | SECOND)) == 0) {
            iv.days = 0;
        }
        if ((range & (HOUR | MINUTE | SECOND)) == 0) {
            iv.us = 0;
        } else if ((range & (MINUTE | SECOND)) == 0) {
            iv.us -= iv.us % USECS_PER_HOUR;
        } else if ((range & SECOND) == 0) {
            iv.us -= iv.us % USECS_PER_MINUTE;
        }
    }
    if (precision <= 6) {
        iv.us = round_seconds(iv.us, precision);
    }
    return iv;
}

/* ---- words ---- */

enum { WORD_MAX = 10 }; /* words of ten letters and more match by their first ten */

struct unit_word {
    char word[12];
    enum time_unit unit;
};

static const struct unit_word unit_words[] = {
    {"us", UNIT_USEC},
    {"usec", UNIT_USEC},
    {"usecs", UNIT_USEC},
    {"usecond", UNIT_USEC},
    {"useconds", UNIT_USEC},
    {"microsecon", UNIT_USEC},
    {"ms", UNIT_MSEC},
    {"msec", UNIT_MSEC},
    {"msecs", UNIT_MSEC},
    {"msecond", UNIT_MSEC},
    {"mseconds", UNIT_MSEC},
    {"millisecon", UNIT_MSEC},
    {"s", UNIT_SECOND},
    {"sec", UNIT_SECOND},
    {"secs", UNIT_SECOND},
    {"second", UNIT_SECOND},
    {"seconds", UNIT_SECOND},
    {"m", UNIT_MINUTE},
    {"min", UNIT_MINUTE},
    {"mins", UNIT_MINUTE},
    {"minute", UNIT_MINUTE},
    {"minutes", UNIT_MINUTE},
    {"h", UNIT_HOUR},
    {"hr", UNIT_HOUR},
    {"hrs", UNIT_HOUR},
    {"hour", UNIT_HOUR},
    {"hours", UNIT_HOUR},
    {"d", UNIT_DAY},
    {"day", UNIT_DAY},
    {"days", UNIT_DAY},
    {"w", UNIT_WEEK},
    {"week", UNIT_WEEK},
    {"weeks", UNIT_WEEK},
    {"mon", UNIT_MONTH},
    {"mons", UNIT_MONTH},
    {"month", UNIT_MONTH},
    {"months", UNIT_MONTH},
    {"qtr", UNIT_QUARTER},
    {"quarter", UNIT_QUARTER},
    {"y", UNIT_YEAR},
    {"yr", UNIT_YEAR},
    {"yrs", UNIT_YEAR},
    {"year", UNIT_YEAR},
    {"years", UNIT_YEAR},
    {"dec", UNIT_DECADE},
    {"decs", UNIT_DECADE},
    {"decade", UNIT_DECADE},
    {"decades", UNIT_DECADE},
    {"c", UNIT_CENTURY},
    {"cent", UNIT_CENTURY},
    {"century", UNIT_CENTURY},
    {"centuries", UNIT_CENTURY},
    {"mil", UNIT_MILLENNIUM},
    {"mils", UNIT_MILLENNIUM},
    {"millennia", UNIT_MILLENNIUM},
    {"millennium", UNIT_MILLENNIUM},
};

static const struct unit_word field_words[] = {
    {"epoch", UNIT_EPOCH},
    {"dow", UNIT_DOW},
    {"isodow", UNIT_ISODOW},
    {"doy", UNIT_DOY},
    {"isoyear", UNIT_ISOYEAR},
    {"julian", UNIT_JULIAN},
    {"j", UNIT_JULIAN},
    {"timezone", UNIT_TIMEZONE},
    {"timezone_h", UNIT_TIMEZONE_HOUR},
    {"timezone_m", UNIT_TIMEZONE_MINUTE},
};

/* This runs for each row of date_trunc() and extract(), so it compares whole words at once. */
static enum time_unit find_unit(const struct unit_word *words, size_t count, struct slice text)
{
    char word[sizeof words->word] = {0};
    for (size_t i = 0; i < text.len && i < WORD_MAX; i++) {
        word[i] = (char)ascii_lower(text.data[i]);
    }
    for (size_t i = 0; i < count; i++) {
        if (word[0] == words[i].word[0] && memcmp(word, words[i].word, sizeof word) == 0) {
            return words[i].unit;
        }
    }
    return UNIT_NONE;
}

enum time_unit unit_of_word(struct slice word)
{
    return find_unit(unit_words, sizeof unit_words / sizeof *unit_words, word);
}

enum time_unit unit_of_field(struct slice word)
{
    enum time_unit u = find_unit(field_words, sizeof field_words / sizeof *field_words, word);
    return u != UNIT_NONE ? u : unit_of_word(word);
}
