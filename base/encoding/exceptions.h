/*
 * The characters that PostgreSQL converts differently from the iconv of glibc 2.34 or 2.36. They
 * were found by converting every character with all three. Only encoding.c includes this file.
 */
#ifndef BASE_ENCODING_EXCEPTIONS_H
#define BASE_ENCODING_EXCEPTIONS_H

#include <stdint.h>

enum direction { READ = 1, WRITE = 2, BOTH = READ | WRITE };

/* A range of characters in which only the last byte counts up, in both encodings. */
struct exception {
    const char *bytes, *utf8; /* of the first character; NULL ends a table */
    uint8_t count;
    enum direction directions;
};

/* clang-format off */
static const struct exception big5[] = {
    {"\xa1\x45", "\u2022", 1, BOTH}, {"\xa1\x4e", "\uff64", 1, BOTH},
    {"\xa1\x5a", "\ufffd", 1, WRITE}, {"\xa1\xc2", "\u203e", 1, BOTH},
    {"\xa1\xe3", "\u223c", 1, BOTH}, {"\xa1\xf2", "\u2641", 1, BOTH},
    {"\xa1\xf3", "\u2609", 1, BOTH}, {"\xa2\x41", "\uff0f", 1, BOTH},
    {"\xa2\x42", "\uff3c", 1, BOTH}, {"\xa2\x44", "\u00a5", 1, BOTH},
    {"\xa2\x46", "\u00a2", 2, BOTH}, {"\xc6\xa1", "\u30fe", 1, BOTH},
    {"\xc6\xa2", "\u309d", 2, BOTH}, {"\xc6\xa4", "\u3005", 1, BOTH},
    {"\xc6\xa5", "\u3041", 63, BOTH}, {"\xc6\xe4", "\u3080", 20, BOTH},
    {"\xc6\xf8", "\u30a1", 7, BOTH}, {"\xc7\x40", "\u30a8", 24, BOTH},
    {"\xc7\x58", "\u30c0", 39, BOTH}, {"\xc7\xa1", "\u30e7", 16, BOTH},
    {"\xc7\xb1", "\u0414", 2, BOTH}, {"\xc7\xb3", "\u0401", 1, BOTH},
    {"\xc7\xb4", "\u0416", 7, BOTH}, {"\xc7\xbb", "\u0423", 19, BOTH},
    {"\xc7\xce", "\u0451", 1, BOTH}, {"\xc7\xcf", "\u0436", 10, BOTH},
    {"\xc7\xd9", "\u0440", 16, BOTH}, {"\xc7\xe9", "\u2460", 10, BOTH},
    {"\xc7\xf3", "\u2474", 10, BOTH}, {0},
};

static const struct exception gb18030[] = {
    {"\xa6\xd9", "\ue78d", 7, BOTH}, {"\xa6\xec", "\ue794", 2, BOTH},
    {"\xa6\xf3", "\ue796", 1, BOTH}, {"\xa8\xbc", "\ue7c7", 1, BOTH},
    {"\xfe\x51", "\ue816", 3, BOTH}, {"\xfe\x59", "\ue81e", 1, BOTH},
    {"\xfe\x61", "\ue826", 1, BOTH}, {"\xfe\x66", "\ue82b", 2, BOTH},
    {"\xfe\x6c", "\ue831", 2, BOTH}, {"\xfe\x76", "\ue83b", 1, BOTH},
    {"\xfe\x7e", "\ue843", 1, BOTH}, {"\xfe\x90", "\ue854", 2, BOTH},
    {"\xfe\xa0", "\ue864", 1, BOTH}, {"\x81\x35\xf4\x37", "\u1e3f", 1, BOTH},
    {"\x82\x35\x90\x37", "\u9fb4", 3, BOTH}, {"\x82\x35\x91\x30", "\u9fb7", 5, BOTH},
    {"\x84\x31\x82\x36", "\ufe10", 4, BOTH}, {"\x84\x31\x83\x30", "\ufe14", 6, BOTH},
    {"\x95\x32\x90\x31", "\U00020087", 1, WRITE}, {"\x95\x32\x90\x33", "\U00020089", 1, WRITE},
    {"\x95\x32\x97\x30", "\U000200cc", 1, WRITE}, {"\x95\x36\xb9\x37", "\U000215d7", 1, WRITE},
    {"\x96\x30\xba\x35", "\U0002298f", 1, WRITE}, {"\x96\x35\xb6\x30", "\U000241fe", 1, WRITE}, {0},
};

static const struct exception sjis[] = {
    {"\xfa\x4a", "\u2160", 10, WRITE}, {"\xfa\x58", "\u3231", 1, WRITE},
    {"\xfa\x59", "\u2116", 1, WRITE}, {"\xfa\x5a", "\u2121", 1, WRITE}, {0},
};

static const struct exception uhc[] = {
    {"\xa2\xe8", "\u327e", 1, BOTH}, {"\xc9\xa1", "\ue000", 64, BOTH},
    {"\xc9\xe1", "\ue040", 30, BOTH}, {"\xfe\xa1", "\ue05e", 34, BOTH},
    {"\xfe\xc3", "\ue080", 60, BOTH}, {0},
};
/* clang-format on */

#endif
