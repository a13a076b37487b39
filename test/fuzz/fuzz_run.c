/* Runs of new keys: what is taken has keys, and they rise. */
#include "fuzz.h"
#include "storage/run.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct arena *a = arena_create(0);
    struct piece_row *rows;
    size_t count;
    if (size > 0 && !fuzz_refused(run_decode(a, slice_make(data, size), &rows, &count))) {
        ASSERT(count > 0 && rows[0].key.len > 0);
        for (size_t i = 1; i < count; i++) {
            ASSERT(slice_cmp(rows[i - 1].key, rows[i].key) < 0);
        }
    }
    arena_destroy(a);
    return 0;
}
