/*
 * Cuts the text of a date, time or interval into tokens, as PostgreSQL does: what a token means
 * depends on its neighbours, but not where it ends.
 */
#include "datetime_internal.h"

static bool is_alnum(uint8_t c)
{
    return is_alpha(c) || is_digit(c);
}

/* Digits with what belongs to them. A point makes no date yet. */
static const uint8_t *end_of_number(const uint8_t *p, const uint8_t *end, enum token_kind *kind)
{
    p += count_digits(p, end);
    uint8_t delimiter = byte_at(p, end);
    *kind = TOKEN_NUMBER;
    if (delimiter == ':') {
        *kind = TOKEN_TIME;
        while (is_digit(byte_at(p, end)) || byte_at(p, end) == ':' || byte_at(p, end) == '.') {
            p++;
        }
    } else if (delimiter == '-' || delimiter == '/' || delimiter == '.') {
        p++;
        if (!is_digit(byte_at(p, end))) {
            *kind = TOKEN_DATE;
            while (is_alnum(byte_at(p, end)) || (p < end && *p == delimiter)) {
                p++;
            }
            return p;
        }
        *kind = delimiter == '.' ? TOKEN_NUMBER : TOKEN_DATE;
        p += count_digits(p, end);
        if (byte_at(p, end) == delimiter) {
            *kind = TOKEN_DATE;
            while (is_digit(byte_at(p, end)) || (p < end && *p == delimiter)) {
                p++;
            }
        }
    }
    return p;
}

/* Letters; a date or a zone's name where signs or digits follow that belong to it. */
static const uint8_t *end_of_word(const uint8_t *p, const uint8_t *end, enum token_kind *kind)
{
    const uint8_t *start = p;
    while (is_alpha(byte_at(p, end))) {
        p++;
    }
    uint8_t next = byte_at(p, end);
    bool is_joined =
        next == '-' || next == '/' || next == '.' ||
        ((next == '+' || is_digit(next)) && !is_date_word(slice_make(start, (size_t)(p - start))));
    *kind = is_joined ? TOKEN_DATE : TOKEN_WORD;
    while (is_joined && p < end && (is_alnum(*p) || (*p != 0 && strchr("+-/_.:", *p) != NULL))) {
        p++;
    }
    return p;
}

/* False: no token begins so. */
static bool take_token(const uint8_t **pp, const uint8_t *end, struct token *t)
{
    const uint8_t *p = *pp;
    uint8_t c = *p;
    *t = (struct token){.text = {.data = p}};
    if (is_digit(c)) {
        p = end_of_number(p, end, &t->kind);
    } else if (c == '.') {
        t->kind = TOKEN_NUMBER;
        p++;
        p += count_digits(p, end);
    } else if (is_alpha(c)) {
        p = end_of_word(p, end, &t->kind);
    } else {
        t->sign = (char)c;
        for (p++; is_blank(byte_at(p, end)); p++) {
        }
        t->text.data = p;
        if (is_digit(byte_at(p, end)) || byte_at(p, end) == '.') {
            t->kind = TOKEN_SIGNED;
            while (p < end && (is_digit(*p) || *p == ':' || *p == '.' || *p == '-')) {
                p++;
            }
        } else if (is_alpha(byte_at(p, end))) {
            t->kind = TOKEN_SIGNED_WORD;
            while (is_alpha(byte_at(p, end))) {
                p++;
            }
        } else {
            return false;
        }
    }
    t->text.len = (size_t)(p - t->text.data);
    *pp = p;
    return true;
}

int datetime_tokens(struct slice s, size_t room, struct token tokens[TOKENS_MAX])
{
    const uint8_t *p = s.data, *end = s.data + s.len;
    size_t used = 0;
    int n = 0;
    while (p < end) {
        if (is_blank(*p)) {
            p++;
        } else if (is_alnum(*p) || *p == '+' || *p == '-' || *p == '.') {
            if (n == TOKENS_MAX || !take_token(&p, end, &tokens[n])) {
                return -1;
            }
            used += tokens[n].text.len + (tokens[n].sign != 0) + 1;
            n++;
        } else if (*p > ' ' && *p < 0x7f) {
            p++; /* other signs only separate */
        } else {
            return -1;
        }
    }
    return used <= room ? n : -1;
}

bool take_whole(const uint8_t **pp, const uint8_t *end, bool is_negative, int64_t *out)
{
    int64_t v = 0;
    for (; is_digit(byte_at(*pp, end)); (*pp)++) {
        if (__builtin_mul_overflow(v, INT64_C(10), &v) ||
            __builtin_sub_overflow(v, (int64_t)(**pp - '0'), &v)) {
            return false; /* summed below zero: INT64_MIN is a value too */
        }
    }
    if (!is_negative && v == INT64_MIN) {
        return false;
    }
    *out = is_negative ? v : -v;
    return true;
}

enum parse_result take_clock(struct slice t, bool is_minute_first, struct clock *out)
{
    const uint8_t *p = t.data, *end = t.data + t.len;
    int64_t hour, minute, second = 0, fraction = 0;
    if (!take_whole(&p, end, false, &hour)) {
        return PARSE_RANGE;
    }
    if (byte_at(p, end) != ':') {
        return PARSE_SYNTAX;
    }
    p++;
    if (!take_whole(&p, end, false, &minute) || minute > INT32_MAX) {
        return PARSE_RANGE;
    }
    if (byte_at(p, end) == ':') {
        p++;
        if (!take_whole(&p, end, false, &second) || second > INT32_MAX) {
            return PARSE_RANGE;
        }
    } else if (byte_at(p, end) == '.' || (p == end && is_minute_first)) {
        second = minute;
        minute = hour;
        hour = 0;
    }
    if (byte_at(p, end) == '.') {
        size_t n = count_digits(p + 1, end);
        fraction = fraction_us(p + 1, n);
        p += n + 1;
    }
    if (p != end) {
        return PARSE_SYNTAX;
    }
    if (minute > 59 || second > 60) {
        return PARSE_RANGE;
    }
    *out = (struct clock){.hour = hour,
                          .us = minute * USECS_PER_MINUTE + second * USECS_PER_SEC + fraction};
    return PARSE_OK;
}
