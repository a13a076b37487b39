/*
 * A program of the build, which writes the tables of tables.h: make_tables OUTPUT
 *
 * They come from the converters of the pinned ICU and from exceptions.h. The shell converts too, and
 * ICU itself would make it several times as large.
 */
#include "exceptions.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unicode/ucnv.h>

/* A character is written as its lowest code, unless PREFER or WRITE names another. */
enum action {
    END,
    REFUSE, /* These codes are no characters. */
    READ,   /* They are the characters from `point` on. */
    PREFER, /* Their characters are written as these codes. */
    WRITE, /* The characters from `point` on are written as these codes, which are read otherwise or not at all. */
};

struct exception {
    enum action action;
    uint32_t first, last, point;
};

static const struct source {
    const char *name, *converter;
    const struct exception *exceptions;
} sources[] = {
#define X(name, converter, ...) {name, converter, (const struct exception[]){__VA_ARGS__}},
    ENCODINGS(X)
#undef X
};

enum { ENTRIES_MAX = 1 << 17, POINTS = 0x110000, ASCII_END = 0x80, NO_ENTRY = -1 };

struct entry {
    uint32_t code, point;
};

struct table {
    struct entry entries[ENTRIES_MAX];
    uint32_t n, n_read;
    int32_t written[POINTS]; /* the entry of each code point */
};

[[noreturn]] static void fail(const char *subject, const char *reason)
{
    (void)fprintf(stderr, "make_tables: %s: %s\n", subject, reason);
    exit(1);
}

static void add(struct table *t, uint32_t code, uint32_t point)
{
    if (t->n == ENTRIES_MAX) {
        fail("a table", "too many entries");
    }
    t->entries[t->n++] = (struct entry){code, point};
}

/* Adds all characters whose codes begin with the `length` bytes of `prefix`. */
static void add_from_icu(struct table *t, UConverter *converter, uint32_t prefix, size_t length)
{
    char bytes[sizeof(prefix)];
    for (size_t i = 0; i < length; i++) {
        bytes[i] = (char)(prefix >> (8 * (length - 1 - i)));
    }
    for (uint32_t last = length == 0 ? ASCII_END : 1; last <= UINT8_MAX; last++) {
        uint32_t code = prefix << 8 | last;
        UErrorCode error = U_ZERO_ERROR;
        const char *at = bytes, *end = bytes + length + 1;
        bytes[length] = (char)last;
        ucnv_reset(converter);
        UChar32 point = ucnv_getNextUChar(converter, &at, end, &error);
        /* encoding.c computes the codes of GB18030 that lie beyond the basic plane. */
        bool is_computed = length == 1 && prefix > 0x84 && last >= '0' && last <= '9';
        if (U_SUCCESS(error) && at == end) {
            add(t, code, (uint32_t)point);
        } else if (error == U_TRUNCATED_CHAR_FOUND && length + 1 < sizeof(bytes) && !is_computed) {
            add_from_icu(t, converter, code, length + 1);
        }
    }
}

static void add_converter(struct table *t, const struct source *s)
{
    UErrorCode error = U_ZERO_ERROR;
    UConverter *converter = ucnv_open(s->converter, &error);
    ucnv_setToUCallBack(converter, UCNV_TO_U_CALLBACK_STOP, NULL, NULL, NULL, &error);
    if (U_FAILURE(error)) {
        fail(s->converter, u_errorName(error));
    }
    add_from_icu(t, converter, 0, 0);
    ucnv_close(converter);
    if (strcmp(s->name, "EUC_TW") ==
        0) { /* Its first plane has a long form too, which ICU lacks. */
        for (uint32_t i = 0, n = t->n; i < n; i++) {
            if (t->entries[i].code > UINT8_MAX && t->entries[i].code <= UINT16_MAX) {
                add(t, 0x8ea10000 | t->entries[i].code, t->entries[i].point);
            }
        }
    }
}

static bool has_action(const struct source *s, uint32_t code, enum action action)
{
    for (const struct exception *x = s->exceptions; x->action != END; x++) {
        if (x->action == action && code >= x->first && code <= x->last) {
            return true;
        }
    }
    return false;
}

static void add_exceptions(struct table *t, const struct source *s, enum action action)
{
    for (const struct exception *x = s->exceptions; x->action != END; x++) {
        for (uint32_t code = x->first; x->action == action && code <= x->last; code++) {
            add(t, code, x->point + (code - x->first));
        }
    }
}

static int compare_codes(const void *a, const void *b)
{
    uint32_t x = ((const struct entry *)a)->code, y = ((const struct entry *)b)->code;
    return (x > y) - (x < y);
}

static void fill(struct table *t, const struct source *s)
{
    t->n = 0;
    add_converter(t, s);
    uint32_t kept = 0;
    for (uint32_t i = 0; i < t->n; i++) {
        if (!has_action(s, t->entries[i].code, REFUSE) &&
            !has_action(s, t->entries[i].code, READ)) {
            t->entries[kept++] = t->entries[i];
        }
    }
    t->n = kept;
    add_exceptions(t, s, READ);
    qsort(t->entries, t->n, sizeof(*t->entries), compare_codes);
    t->n_read = t->n;
    add_exceptions(t, s, WRITE);
    if (t->n > UINT16_MAX) {
        fail(s->name, "too many entries");
    }
    memset(t->written, NO_ENTRY, sizeof(t->written));
    for (uint32_t i = 0; i < t->n; i++) {
        struct entry e = t->entries[i];
        if (t->written[e.point] == NO_ENTRY || i >= t->n_read || has_action(s, e.code, PREFER)) {
            t->written[e.point] = (int32_t)i;
        }
    }
}

static void print_runs(const struct table *t)
{
    uint32_t runs = 0, read_runs = 0;
    printf(".runs = (const struct code_run[]){");
    for (uint32_t i = 0; i < t->n; i++) {
        if (i == 0 || i == t->n_read || t->entries[i].code != t->entries[i - 1].code + 1) {
            printf("{%#" PRIx32 ",%" PRIu32 "},", t->entries[i].code, i);
            runs++;
            read_runs += i < t->n_read;
        }
    }
    printf("{0,%" PRIu32 "}},\n.read_runs = %" PRIu32 ", .all_runs = %" PRIu32 ",\n", t->n,
           read_runs, runs);
}

static void print_table(const struct table *t, const char *name)
{
    uint32_t highest = t->entries[t->n_read - 1].code, n_written = 0;
    printf("{.name = \"%s\", .longest_code = %d,\n", name,
           1 + (highest > 0xff) + (highest > 0xffff) + (highest > 0xffffff));
    print_runs(t);
    bool has_planes = false;
    printf(".points = (const uint16_t[]){");
    for (uint32_t i = 0; i < t->n; i++) {
        printf("%" PRIu32 ",", t->entries[i].point & UINT16_MAX);
        has_planes |= t->entries[i].point > UINT16_MAX;
    }
    if (has_planes) {
        printf("},\n.planes = (const uint8_t[]){");
        for (uint32_t i = 0; i < t->n; i++) {
            printf("%" PRIu32 ",", t->entries[i].point >> 16);
        }
    }
    printf("},\n.written = (const uint16_t[]){");
    for (uint32_t point = ASCII_END; point < POINTS; point++) {
        if (t->written[point] != NO_ENTRY) {
            printf("%" PRId32 ",", t->written[point]);
            n_written++;
        }
    }
    printf("},\n.n_written = %" PRIu32 "},\n", n_written);
}

int main(int argc, char **argv)
{
    struct table *t = malloc(sizeof(*t));
    if (argc != 2 || t == NULL || freopen(argv[1], "we", stdout) == NULL) {
        fail("the output", "could not open it");
    }
    printf("#include \"encoding/tables.h\"\nconst struct encoding_table encoding_tables[] = {\n");
    for (size_t i = 0; i < sizeof(sources) / sizeof(*sources); i++) {
        fill(t, &sources[i]);
        print_table(t, sources[i].name);
    }
    printf("};\nconst size_t encoding_table_count = %zu;\n", sizeof(sources) / sizeof(*sources));
    free(t);
    if (ferror(stdout) || fclose(stdout) != 0) {
        fail(argv[1], "could not write it");
    }
    return 0;
}
