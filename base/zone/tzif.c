/* TZif files (RFC 8536). A file lists its changes up to some year, and ends with a rule for all later ones. */
#include "zone_impl.h"

#include "base/mem.h"

#include <string.h>

struct header {
    uint32_t isutcnt, isstdcnt, leapcnt, timecnt, typecnt, charcnt;
};

static bool read_header(struct reader *r, struct header *h, uint8_t *version)
{
    struct slice magic = read_raw(r, 4);
    *version = read_u8(r);
    read_raw(r, 15);
    h->isutcnt = read_u32(r);
    h->isstdcnt = read_u32(r);
    h->leapcnt = read_u32(r);
    h->timecnt = read_u32(r);
    h->typecnt = read_u32(r);
    h->charcnt = read_u32(r);
    return reader_ok(r) && memcmp(magic.data, "TZif", 4) == 0 && h->timecnt <= CHANGES_MAX &&
           h->typecnt > 0 && h->typecnt <= 256 && h->charcnt <= 4096 && h->leapcnt <= 4096 &&
           h->isutcnt <= 256 && h->isstdcnt <= 256;
}

static bool read_data(struct reader *r, const struct header *h, uint32_t width, struct zone_file *f)
{
    f->nchanges = (int)h->timecnt;
    f->at = mem_alloc(sizeof(*f->at) * (h->timecnt + 1));
    f->span = mem_alloc(h->timecnt + 1);
    f->spans = mem_zalloc(sizeof(*f->spans) * h->typecnt);
    for (uint32_t i = 0; i < h->timecnt; i++) {
        f->at[i] = width == 8 ? (int64_t)read_u64(r) : (int32_t)read_u32(r);
        if (i > 0 && f->at[i] <= f->at[i - 1]) {
            return false;
        }
    }
    for (uint32_t i = 0; i < h->timecnt; i++) {
        f->span[i] = read_u8(r);
        if (f->span[i] >= h->typecnt) {
            return false;
        }
    }
    uint8_t name_at[SPANS_MAX] = {};
    for (uint32_t i = 0; i < h->typecnt; i++) {
        f->spans[i].offset_s = (int32_t)read_u32(r);
        f->spans[i].is_dst = read_u8(r) != 0;
        name_at[i] = read_u8(r);
        if (f->spans[i].offset_s <= -OFFSET_MAX || f->spans[i].offset_s >= OFFSET_MAX) {
            return false;
        }
    }
    struct slice names = read_raw(r, h->charcnt);
    for (uint32_t i = 0; i < h->typecnt && reader_ok(r); i++) {
        for (size_t k = 0; k < 11 && name_at[i] + k < names.len; k++) {
            f->spans[i].abbreviation[k] = (char)names.data[name_at[i] + k];
            if (names.data[name_at[i] + k] == 0) {
                break;
            }
        }
    }
    read_raw(r, h->leapcnt * (width + 4) + h->isstdcnt + h->isutcnt);
    return reader_ok(r) && h->leapcnt == 0; /* with leap seconds ("right/..."): not a zone here */
}

bool zone_file_parse(struct slice bytes, struct zone_file *f)
{
    struct reader r;
    struct header h = {};
    uint8_t version;
    reader_init(&r, bytes);
    if (!read_header(&r, &h, &version)) {
        return false;
    }
    if (version < '2') {
        return read_data(&r, &h, 4, f);
    }
    read_raw(&r, h.timecnt * 5 + h.typecnt * 6 + h.charcnt + h.leapcnt * 8 + h.isstdcnt +
                     h.isutcnt); /* the same for old readers */
    if (!read_header(&r, &h, &version) || !read_data(&r, &h, 8, f)) {
        return false;
    }
    struct slice rest = read_raw(&r, reader_left(&r));
    const uint8_t *end = rest.len > 1 ? memchr(rest.data + 1, '\n', rest.len - 1) : NULL;
    return end != NULL && rest.data[0] == '\n' &&
           zone_file_set_rule(f, slice_make(rest.data + 1, (size_t)(end - rest.data) - 1));
}
