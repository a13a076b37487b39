/* See run.h. */
#include "run.h"

#include "bounds.h"

struct status *run_decode(struct arena *a, struct slice run, struct piece_row **out,
                          size_t *out_count)
{
    struct piece_row *rows = NULL;
    size_t count = 0, cap = 0;
    struct slice last = {0};
    struct reader r;
    reader_init(&r, run);
    while (reader_left(&r) > 0) {
        struct slice key = read_bytes(&r), row = read_bytes(&r);
        if (!reader_ok(&r) || slice_cmp(last, key) >= 0 || row.len > SHARD_ROW_BYTES_MAX) {
            return status_new(CORRUPT, "damaged run of keys");
        }
        if (key.len > SHARD_KEY_BYTES_MAX) {
            return status_sql(LIMIT, "54000", "key of %zu bytes: at most %d are possible", key.len,
                              SHARD_KEY_BYTES_MAX);
        }
        if (count == cap) { /* the others are likely to be as long */
            cap = cap * 2 + 1 + reader_left(&r) / (key.len + row.len);
            TRY(arena_reserve(a, cap * sizeof(*rows)));
            rows = arena_grow(a, rows, count * sizeof(*rows), cap * sizeof(*rows));
        }
        rows[count++] = (struct piece_row){.key = key, .row = row};
        last = key;
    }
    *out = rows;
    *out_count = count;
    return NULL;
}
