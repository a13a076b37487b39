/* The rules that POSIX writes into TZ, such as "CET-1CEST,M3.5.0,M10.5.0". */
#include "zone_impl.h"

#include <stdlib.h>
#include <string.h>

/* ---- the calendar, from 1970-01-01 ---- */

static int64_t floor_div(int64_t a, int64_t b)
{
    return a / b - (a % b != 0 && (a < 0) != (b < 0));
}

static bool is_leap(int64_t year)
{
    return year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
}

static int64_t days_before_year(int64_t year)
{
    int64_t y = year - 1;
    return y * 365 + floor_div(y, 4) - floor_div(y, 100) + floor_div(y, 400) - 719162;
}

static int64_t year_of(int64_t unix_s)
{
    int64_t day = floor_div(unix_s, DAY);
    int64_t year = 1970 + floor_div(day * 400, 146097);
    while (days_before_year(year) > day) {
        year--;
    }
    while (days_before_year(year + 1) <= day) {
        year++;
    }
    return year;
}

/* ---- rules ---- */

static int64_t rule_day(const struct zone_day *d, int64_t year)
{
    static const int before[] = {0, 31, 59, 90, 120, 151, 181, 212, 243, 273, 304, 334, 365};
    int64_t first = days_before_year(year);
    if (d->form == 'J') {
        return first + d->day - 1 + (is_leap(year) && d->day >= 60);
    }
    if (d->form == 'D') {
        return first + d->day;
    }
    bool leap = is_leap(year);
    int64_t month = first + before[d->month - 1] + (leap && d->month > 2);
    int length = before[d->month] - before[d->month - 1] + (leap && d->month == 2);
    int weekday = (int)(((month + 4) % 7 + 7) % 7); /* 1970-01-01 was a Thursday */
    int day = (d->day - weekday + 7) % 7 + (d->week - 1) * 7;
    return month + (day >= length ? day - 7 : day);
}

/* When summer time begins and ends in the year, in UTC. */
static void rule_year(const struct zone_rule *r, int64_t year, int64_t *start, int64_t *end)
{
    *start = rule_day(&r->start, year) * DAY + r->start.time_s - r->standard.offset_s;
    *end = rule_day(&r->end, year) * DAY + r->end.time_s - r->dst.offset_s;
}

const struct zone_span *zone_rule_at(const struct zone_rule *r, int64_t unix_s)
{
    if (!r->has_dst) {
        return &r->standard;
    }
    int64_t start, end;
    rule_year(r, year_of(unix_s + r->standard.offset_s), &start, &end);
    bool is_dst = start < end ? unix_s >= start && unix_s < end : unix_s >= start || unix_s < end;
    return is_dst ? &r->dst : &r->standard;
}

bool zone_rule_next(const struct zone_rule *r, int64_t unix_s, int64_t *out)
{
    if (!r->has_dst) {
        return false;
    }
    int64_t year = year_of(unix_s + r->standard.offset_s);
    *out = INT64_MAX;
    for (int64_t y = year - 1; y <= year + 1; y++) {
        int64_t t[2];
        rule_year(r, y, &t[0], &t[1]);
        for (int i = 0; i < 2; i++) {
            if (t[i] > unix_s && t[i] < *out) {
                *out = t[i];
            }
        }
    }
    return *out != INT64_MAX;
}

/* A number of at most five digits. */
static bool take_number(const char **p, int *out)
{
    const char *from = *p;
    *out = 0;
    while (**p >= '0' && **p <= '9' && *p - from < 5) {
        *out = *out * 10 + (*(*p)++ - '0');
    }
    return *p > from;
}

/* [+-]hh[:mm[:ss]] */
static bool take_time(const char **p, int32_t *out)
{
    int sign = **p == '-' ? -1 : 1, h, m = 0, s = 0;
    *p += **p == '-' || **p == '+';
    if (!take_number(p, &h)) {
        return false;
    }
    if (**p == ':') {
        (*p)++;
        if (!take_number(p, &m)) {
            return false;
        }
        if (**p == ':') {
            (*p)++;
            if (!take_number(p, &s)) {
                return false;
            }
        }
    }
    if (h > 167 || m > 59 || s > 60) {
        return false;
    }
    *out = sign * (h * 3600 + m * 60 + s);
    return true;
}

/* "CET", "<+03>", or nothing at all. */
static bool take_abbreviation(const char **p, char out[12])
{
    const char *from = *p;
    size_t len;
    if (*from == '<') {
        const char *end = strchr(++from, '>');
        if (end == NULL) {
            return false;
        }
        len = (size_t)(end - from);
        *p = end + 1;
    } else {
        while (**p != '\0' && strchr("0123456789,-+", **p) == NULL) {
            (*p)++;
        }
        len = (size_t)(*p - from);
    }
    len = len < 11 ? len : 11;
    memcpy(out, from, len);
    out[len] = '\0';
    return true;
}

static bool take_day(const char **p, struct zone_day *d)
{
    int month = 0, week = 0, day;
    d->form = **p == 'M' || **p == 'J' ? **p : 'D';
    *p += d->form != 'D';
    if (d->form == 'M') {
        if (!take_number(p, &month) || *(*p)++ != '.' || !take_number(p, &week) || *(*p)++ != '.' ||
            month < 1 || month > 12 || week < 1 || week > 5) {
            return false;
        }
    }
    if (!take_number(p, &day) || day > (d->form == 'M' ? 6 : 365) || (d->form == 'J' && day < 1)) {
        return false;
    }
    d->month = (int16_t)month;
    d->week = (int16_t)week;
    d->day = (int16_t)day;
    d->time_s = 2 * 3600;
    if (**p == '/') {
        (*p)++;
        return take_time(p, &d->time_s);
    }
    return true;
}

bool zone_rule_parse(const char *p, struct zone_rule *r)
{
    memset(r, 0, sizeof(*r));
    if (!take_abbreviation(&p, r->standard.abbreviation) || !take_time(&p, &r->standard.offset_s)) {
        return false;
    }
    r->standard.offset_s = -r->standard.offset_s; /* POSIX counts westward */
    if (*p == '\0') {
        return true;
    }
    r->has_dst = true;
    r->dst.is_dst = true;
    if (!take_abbreviation(&p, r->dst.abbreviation) || r->dst.abbreviation[0] == '\0') {
        return false;
    }
    r->dst.offset_s = r->standard.offset_s + 3600;
    if (*p != '\0' && *p != ',') {
        if (!take_time(&p, &r->dst.offset_s)) {
            return false;
        }
        r->dst.offset_s = -r->dst.offset_s;
    }
    if (*p == '\0') {
        p = ",M3.2.0,M11.1.0"; /* none is given: that of the USA */
    }
    return *p++ == ',' && take_day(&p, &r->start) && *p++ == ',' && take_day(&p, &r->end) &&
           *p == '\0';
}

static void put_time(struct buf *out, int32_t time_s)
{
    int s = abs(time_s);
    buf_printf(out, "%s%d", time_s < 0 ? "-" : "", s / 3600);
    if (s % 3600 != 0) {
        buf_printf(out, ":%d:%d", s / 60 % 60, s % 60);
    }
}

static void put_day(struct buf *out, const struct zone_day *d)
{
    if (d->form == 'M') {
        buf_printf(out, ",M%d.%d.%d/", d->month, d->week, d->day);
    } else {
        buf_printf(out, ",%s%d/", d->form == 'J' ? "J" : "", d->day);
    }
    put_time(out, d->time_s);
}

void zone_rule_format(const struct zone_rule *r, struct buf *out)
{
    buf_printf(out, "<%s>", r->standard.abbreviation);
    put_time(out, -r->standard.offset_s);
    if (r->has_dst) {
        buf_printf(out, "<%s>", r->dst.abbreviation);
        put_time(out, -r->dst.offset_s);
        put_day(out, &r->start);
        put_day(out, &r->end);
    }
}
