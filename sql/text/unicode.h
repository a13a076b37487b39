/*
 * Case mappings and character classes of Unicode 15.0.
 *
 * All case-insensitive operations use this one table: lower(), upper(), initcap(), ILIKE, citext,
 * regular expressions, trigrams and full-text search. It is compiled in (unicode_table.h), so
 * results and index keys do not depend on the libraries of the system. The mappings are the simple
 * ones, from one code point to one code point.
 */
#ifndef SQL_TEXT_UNICODE_H
#define SQL_TEXT_UNICODE_H

#include <stdbool.h>
#include <stdint.h>

enum unicode_class {
    UNICODE_ALPHA = 1 << 0, /* letters, and the digits of scripts other than Latin */
    UNICODE_DIGIT = 1 << 1, /* 0 to 9 */
    UNICODE_WORD = 1 << 2,  /* the two above and the underscore */
    UNICODE_UPPER = 1 << 3,
    UNICODE_LOWER = 1 << 4,
    UNICODE_SPACE = 1 << 5, /* without the no-break spaces */
    UNICODE_PUNCT = 1 << 6,
    UNICODE_GRAPH = 1 << 7,
    UNICODE_PRINT = 1 << 8,
    UNICODE_MARK = 1 << 9, /* combining marks */
    UNICODE_ALNUM = UNICODE_ALPHA | UNICODE_DIGIT,
};

enum { UNICODE_CASED_END = 0x1e944 }; /* no code point from here on has another case */

struct unicode_kind {
    uint32_t classes;           /* bits of enum unicode_class */
    int32_t to_lower, to_upper; /* what to add to the code point */
};

/* These take any number. One that is not an assigned code point has no class and no other case. */
uint32_t unicode_classes(uint32_t c);
uint32_t unicode_lower(uint32_t c);
uint32_t unicode_upper(uint32_t c);

static inline bool unicode_is(uint32_t c, enum unicode_class classes)
{
    return (unicode_classes(c) & (uint32_t)classes) != 0;
}

#endif
