/* See unicode.h. */
#include "unicode.h"

#include "unicode_table.h"

#include <stddef.h>

enum {
    RUN_COUNT = sizeof(unicode_runs) / sizeof(unicode_runs[0]),
    DIRECT_COUNT = 0x800, /* the code points of one and two bytes need no search */
};

static uint8_t direct[DIRECT_COUNT];

static uint8_t search_runs(uint32_t c)
{
    size_t low = 0;
    size_t high = RUN_COUNT;
    while (high - low > 1) {
        size_t middle = (low + high) / 2;
        if (unicode_runs[middle] >> 8 <= c) {
            low = middle;
        } else {
            high = middle;
        }
    }
    return (uint8_t)unicode_runs[low];
}

__attribute__((constructor)) static void fill_direct(void)
{
    for (uint32_t c = 0; c < DIRECT_COUNT; c++) {
        direct[c] = search_runs(c);
    }
}

static const struct unicode_kind *kind_of(uint32_t c)
{
    return &unicode_kinds[c < DIRECT_COUNT ? direct[c] : search_runs(c)];
}

uint32_t unicode_classes(uint32_t c)
{
    return kind_of(c)->classes;
}

uint32_t unicode_lower(uint32_t c)
{
    return c + (uint32_t)kind_of(c)->to_lower;
}

uint32_t unicode_upper(uint32_t c)
{
    return c + (uint32_t)kind_of(c)->to_upper;
}
