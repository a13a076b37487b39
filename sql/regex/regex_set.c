/* Sets of characters: what a bracket expression, a class escape, a dot or a literal matches. */
#include "regex_internal.h"

#include "../text/unicode.h"
#include "functions/funcs.h"

#include <stdlib.h>

static struct status *append(struct arena *a, struct regex_set *set, uint32_t first, uint32_t last)
{
    TRY(ARENA_ROOM(a, &set->ranges));
    set->ranges.v[set->ranges.n++] = (struct regex_range){first, last};
    return NULL;
}

struct status *regex_set_add_char(struct arena *a, struct regex_set *set, uint32_t c,
                                  bool ignores_case)
{
    if (!ignores_case || !regex_classifies(set->is_ascii, c)) {
        return append(a, set, c, c);
    }
    TRY(append(a, set, unicode_lower(c), unicode_lower(c)));
    return append(a, set, unicode_upper(c), unicode_upper(c));
}

struct status *regex_set_add_range(struct arena *a, struct regex_set *set, struct regex_range range,
                                   bool ignores_case)
{
    struct pace pace = {0};
    TRY(append(a, set, range.first, range.last));
    uint32_t cased_end = set->is_ascii ? REGEX_ASCII_COUNT : UNICODE_CASED_END;
    for (uint32_t c = range.first; ignores_case && c <= range.last && c < cased_end; c++) {
        const uint32_t cases[] = {unicode_lower(c), unicode_upper(c)};
        for (size_t i = 0; i < 2; i++) {
            if (cases[i] < range.first || cases[i] > range.last) {
                TRY(append(a, set, cases[i], cases[i]));
            }
        }
        TRY(pace_add(&pace, 16));
    }
    return NULL;
}

struct status *regex_set_add_class(struct arena *a, struct regex_set *set, struct slice name,
                                   bool ignores_case)
{
    static const struct {
        const char *name;
        uint32_t classes;
        size_t range_count;
        struct regex_range ranges[3];
    } known[] = {
        {"alnum", .classes = UNICODE_ALNUM},
        {"alpha", .classes = UNICODE_ALPHA},
        {"ascii", 0, 1, {{0, 0x7f}}},
        {"blank", 0, 2, {{'\t', '\t'}, {' ', ' '}}},
        {"cntrl", 0, 2, {{0, 0x1f}, {0x7f, 0x9f}}},
        {"digit", .classes = UNICODE_DIGIT},
        {"graph", .classes = UNICODE_GRAPH},
        {"lower", .classes = UNICODE_LOWER},
        {"print", .classes = UNICODE_PRINT},
        {"punct", .classes = UNICODE_PUNCT},
        {"space", .classes = UNICODE_SPACE},
        {"upper", .classes = UNICODE_UPPER},
        {"word", .classes = UNICODE_WORD},
        {"xdigit", 0, 3, {{'0', '9'}, {'A', 'F'}, {'a', 'f'}}},
    };
    for (size_t i = 0; i < sizeof(known) / sizeof(*known); i++) {
        if (!slice_eq(name, slice_str(known[i].name))) {
            continue;
        }
        bool is_case = (known[i].classes & (UNICODE_LOWER | UNICODE_UPPER)) != 0;
        set->classes |= is_case && ignores_case ? UNICODE_ALPHA : known[i].classes;
        for (size_t k = 0; k < known[i].range_count; k++) {
            TRY(append(a, set, known[i].ranges[k].first, known[i].ranges[k].last));
        }
        return NULL;
    }
    return regex_invalid("invalid character class");
}

/* The names of POSIX's portable character set, by code. Two names of a character are separated by a
 * space. */
/* clang-format off */
static const char *const char_names[REGEX_ASCII_COUNT] = {
    "NUL", "SOH", "STX", "ETX", "EOT", "ENQ", "ACK", "BEL alert", "BS backspace", "HT tab",
    "LF newline", "VT vertical-tab", "FF form-feed", "CR carriage-return", "SO", "SI", "DLE", "DC1",
    "DC2", "DC3", "DC4", "NAK", "SYN", "ETB", "CAN", "EM", "SUB", "ESC", "IS4 FS", "IS3 GS",
    "IS2 RS", "IS1 US", "space", "exclamation-mark", "quotation-mark", "number-sign", "dollar-sign",
    "percent-sign", "ampersand", "apostrophe", "left-parenthesis", "right-parenthesis", "asterisk",
    "plus-sign", "comma", "hyphen hyphen-minus", "period full-stop", "slash solidus", "zero", "one",
    "two", "three", "four", "five", "six", "seven", "eight", "nine", "colon", "semicolon",
    "less-than-sign", "equals-sign", "greater-than-sign", "question-mark", "commercial-at",
    ['['] = "left-square-bracket", "backslash reverse-solidus", "right-square-bracket",
    "circumflex circumflex-accent", "underscore low-line", "grave-accent",
    ['{'] = "left-brace left-curly-bracket", "vertical-line", "right-brace right-curly-bracket",
    "tilde", "DEL",
};
/* clang-format on */

struct status *regex_named_char(struct slice name, uint32_t *out)
{
    size_t len = 0;
    if (name.len > 0 && utf8_char_len(name.data, name.len) == name.len) {
        *out = utf8_decode(name.data, name.len, &len);
        return NULL;
    }
    for (uint32_t c = 0; c < REGEX_ASCII_COUNT; c++) {
        for (const char *p = char_names[c]; p != NULL && *p != '\0'; p += len + (p[len] == ' ')) {
            len = strcspn(p, " ");
            if (slice_eq(name, slice_make(p, len))) {
                *out = c;
                return NULL;
            }
        }
    }
    return regex_invalid("invalid collating element");
}

static int by_first(const void *x, const void *y)
{
    const struct regex_range *a = x;
    const struct regex_range *b = y;
    return (a->first > b->first) - (a->first < b->first);
}

static bool computed_has(const struct regex_set *set, uint32_t c)
{
    int low = 0;
    int high = set->ranges.n;
    while (low < high) {
        int middle = (low + high) / 2;
        if (set->ranges.v[middle].last < c) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    bool has = low < set->ranges.n && set->ranges.v[low].first <= c;
    if (!has && (set->classes | set->lacking) != 0) {
        uint32_t classes = regex_classifies(set->is_ascii, c) ? unicode_classes(c) : 0;
        has = ((classes & set->classes) | (~classes & set->lacking)) != 0;
    }
    return has != set->is_negated;
}

void regex_set_finish(struct regex_set *set)
{
    struct regex_range *v = set->ranges.v;
    if (set->ranges.n > 1) {
        qsort(v, (size_t)set->ranges.n, sizeof(*v), by_first);
        int last = 0;
        for (int i = 1; i < set->ranges.n; i++) {
            if (v[i].first > v[last].last + 1) {
                v[++last] = v[i];
            } else if (v[i].last > v[last].last) {
                v[last].last = v[i].last;
            }
        }
        set->ranges.n = last + 1;
    }
    for (uint32_t c = 0; c < REGEX_ASCII_COUNT; c++) {
        set->ascii[c / 64] |= (uint64_t)computed_has(set, c) << (c % 64);
    }
}

bool regex_set_has(const struct regex_set *set, uint32_t c)
{
    return c < REGEX_ASCII_COUNT ? (set->ascii[c / 64] >> (c % 64) & 1) != 0 : computed_has(set, c);
}
