/*
 * The tables of the encodings, which make_tables.c writes during the build.
 *
 * A *code* is the byte sequence of one character, as a big-endian number. An *entry* pairs a code
 * with a code point. The tables leave out ASCII, which is the same in all encodings.
 */
#ifndef BASE_ENCODING_TABLES_H
#define BASE_ENCODING_TABLES_H

#include <stddef.h>
#include <stdint.h>

/* Consecutive entries with consecutive codes. It ends where the next run's entries begin. */
struct code_run {
    uint32_t first_code, first_entry;
};

struct encoding_table {
    const char *name;
    uint32_t longest_code; /* in bytes */
    /* The runs that are read come first, sorted by code. The others are only written. One more marks the end. */
    const struct code_run *runs;
    uint32_t read_runs, all_runs;
    const uint16_t *points;  /* For each entry, the low bits of its code point. */
    const uint8_t *planes;   /* The high bits, or NULL if all are 0. */
    const uint16_t *written; /* The entries that are written, sorted by code point. */
    uint32_t n_written;
};

extern const struct encoding_table encoding_tables[];
extern const size_t encoding_table_count;

#endif
