/*
 * The binary form of COPY: copy_text.h.
 *
 *   "PGCOPY\n\377\r\n\0" | flags u32 | length u32 and so many bytes to skip |
 *   rows: columns i16 | for each: length i32 (-1 = NULL), value | ... | -1 i16
 *
 * A row is taken once all of it is there; until then only its lengths are walked over again.
 */
#include "copy_text.h"

#include <string.h>

static const char signature[] = "PGCOPY\n\377\r\n"; /* and its zero byte */
#define SIGNATURE_BYTES sizeof signature
#define HEADER_BYTES (SIGNATURE_BYTES + 8)
#define FLAGS_CRITICAL 0xffff0000u
#define END_MARK 0xffff /* -1 columns */
#define FLAG_OIDS (1u << 16)

/* *out_done: the header is behind us. */
static struct status *read_header(struct copy_reader *r, bool *out_done)
{
    const uint8_t *p = r->data.data;
    size_t left = r->data.len;
    *out_done = false;
    if (left < HEADER_BYTES && !r->is_ended) {
        return NULL;
    }
    if (left < SIGNATURE_BYTES || memcmp(p, signature, SIGNATURE_BYTES) != 0) {
        return bad_copy_file("COPY file signature not recognized");
    }
    if (left < SIGNATURE_BYTES + 4) {
        return bad_copy_file("invalid COPY file header (missing flags)");
    }
    uint32_t flags = get_u32(p + SIGNATURE_BYTES);
    if ((flags & FLAG_OIDS) != 0) {
        return bad_copy_file("invalid COPY file header (WITH OIDS)");
    }
    if ((flags & FLAGS_CRITICAL) != 0) {
        return bad_copy_file("unrecognized critical flags in COPY file header");
    }
    if (left < HEADER_BYTES || get_u32(p + SIGNATURE_BYTES + 4) > INT32_MAX) {
        return bad_copy_file("invalid COPY file header (missing length)");
    }
    size_t skipped = get_u32(p + SIGNATURE_BYTES + 4);
    if (left - HEADER_BYTES < skipped) {
        return r->is_ended ? bad_copy_file("invalid COPY file header (wrong length)") : NULL;
    }
    r->start = HEADER_BYTES + skipped;
    *out_done = true;
    return NULL;
}

/* *out_len: of the row at r->start; 0: it is not there as a whole. */
static struct status *read_row(struct copy_reader *r, size_t *out_len)
{
    const uint8_t *p = r->data.data + r->start;
    size_t left = r->data.len - r->start, at = 2;
    *out_len = 0;
    if (left < 2) {
        return NULL;
    }
    int16_t n = (int16_t)get_u16(p);
    if ((uint16_t)n == END_MARK) {
        return left > 2 ? bad_copy_file("received copy data after EOF marker") : NULL;
    }
    if (n != r->spec->ncols) {
        return status_sql(INVALID, "22P04", "row field count is %d, expected %d", n,
                          r->spec->ncols);
    }
    for (int i = 0; i < n; i++) {
        if (left - at < 4) {
            return NULL;
        }
        int32_t len = (int32_t)get_u32(p + at);
        at += 4;
        if (len < -1) {
            return bad_copy_file("invalid field size");
        }
        r->fields[i] = (struct copy_field){.is_null = len == -1};
        if (len > 0 && left - at < (size_t)len) {
            return NULL;
        }
        r->fields[i].text = slice_make(p + at, len > 0 ? (size_t)len : 0);
        at += len > 0 ? (size_t)len : 0;
    }
    *out_len = at;
    return NULL;
}

struct status *copy_binary_next(struct copy_reader *r, enum copy_event *out)
{
    size_t len;
    *out = COPY_MORE;
    if (r->is_first) {
        bool is_done;
        TRY(read_header(r, &is_done));
        r->is_first = !is_done;
        if (!is_done) {
            return NULL;
        }
    }
    r->line += !r->is_begun;
    r->is_begun = true;
    TRY(read_row(r, &len));
    if (len > 0) {
        r->start += len;
        r->is_begun = false;
        *out = COPY_ROW;
        return NULL;
    }
    size_t rest = r->data.len - r->start;
    bool is_mark = rest == 2 && get_u16(r->data.data + r->start) == END_MARK;
    if (rest > COPY_LINE_MAX) {
        return status_sql(LIMIT, "54000", "a row of COPY is longer than %zu bytes", COPY_LINE_MAX);
    }
    if (r->is_ended && rest > 0 && !is_mark) {
        return bad_copy_file("unexpected EOF in COPY data");
    }
    *out = r->is_ended ? COPY_DONE : COPY_MORE; /* the mark may lack */
    return NULL;
}

void copy_put_binary_header(struct buf *out)
{
    buf_put(out, signature, SIGNATURE_BYTES);
    buf_put_u32(out, 0);
    buf_put_u32(out, 0);
}
