/*
 * COPY's forms: flags u8 (1 csv, 2 header, 4 escape is a backslash, 8 match, 16 binary) | cut u8
 * | data. Rows and error are the same however the bytes are cut; and the rows of well-formed data,
 * written and read again, are the same rows.
 */
#include "fuzz.h"
#include "session/copy/copy_text.h"

enum { COLUMNS = 3 };

static struct status *read_all(const struct copy_spec *spec, struct slice data, size_t cut,
                               struct buf *out, struct buf *written)
{
    struct copy_reader r;
    enum copy_event event = COPY_MORE;
    struct status *st = NULL;
    copy_reader_init(&r, spec);
    for (size_t at = 0; st == NULL && event != COPY_DONE; at += cut) {
        if (at < data.len) {
            copy_reader_give(&r,
                             slice_make(data.data + at, data.len - at < cut ? data.len - at : cut));
        } else {
            copy_reader_end(&r);
        }
        while ((st = copy_reader_next(&r, &event)) == NULL && event == COPY_ROW) {
            for (int i = 0; i < COLUMNS; i++) {
                const struct copy_field *x = &r.fields[i];
                buf_put_u8(out, x->is_null);
                buf_put_bytes(out, x->is_null ? slice_make(NULL, 0) : x->text);
                if (!spec->is_binary) {
                    copy_put_value(written, spec, i, x->is_null ? NULL : &x->text);
                }
            }
            if (!spec->is_binary) {
                buf_put_u8(written, '\n');
            }
        }
    }
    copy_reader_deinit(&r);
    return st;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size < 2) {
        return 0;
    }
    static struct plan_column columns[] = {{.name = "a"}, {.name = "b"}, {.name = "c"}};
    bool is_binary = (data[0] & 16) != 0, is_csv = !is_binary && (data[0] & 1) != 0;
    struct copy_spec spec = {.is_from = true,
                             .is_csv = is_csv,
                             .is_binary = is_binary,
                             .header = (data[0] & 2) == 0   ? COPY_HEADER_NONE
                                       : (data[0] & 8) == 0 ? COPY_HEADER_LINE
                                                            : COPY_HEADER_MATCH,
                             .delimiter = is_csv ? ',' : '\t',
                             .quote = '"',
                             .escape = (data[0] & 4) != 0 ? '\\' : '"',
                             .null_text = is_csv ? "" : "\\N",
                             .ncols = COLUMNS,
                             .cols = columns};
    struct slice bytes = slice_make(data + 2, size - 2);
    struct buf whole = {0}, pieces = {0}, again = {0}, written = {0}, rest = {0};
    struct status *st = read_all(&spec, bytes, size, &whole, &written);
    struct status *cut = read_all(&spec, bytes, data[1] % 16 + 1u, &pieces, &rest);
    ASSERT(slice_eq(buf_slice(&whole), buf_slice(&pieces)));
    ASSERT((st == NULL) == (cut == NULL));
    ASSERT(st == NULL || strcmp(st->message, cut->message) == 0);
    ASSERT(st == NULL || (st->context == NULL) == (cut->context == NULL));
    ASSERT(st == NULL || st->context == NULL || strcmp(st->context, cut->context) == 0);
    (void)fuzz_refused(st);
    (void)fuzz_refused(cut);
    spec.header = COPY_HEADER_NONE;
    buf_clear(&rest);
    if (!is_binary) {
        ASSERT(read_all(&spec, buf_slice(&written), size, &again, &rest) == NULL);
        ASSERT(slice_eq(buf_slice(&whole), buf_slice(&again)));
    }
    buf_deinit(&whole);
    buf_deinit(&pieces);
    buf_deinit(&again);
    buf_deinit(&written);
    buf_deinit(&rest);
    return 0;
}
