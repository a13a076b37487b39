/*
 * One zone of a packed set:
 *
 *   varint n | n times: varint offset + OFFSET_MAX | u8 is_dst | bytes abbreviation
 *   varint n | n times: u8 span | varint gap since the previous change, or since -TIME_MAX
 *   bytes rule
 *
 * A gap is twice its hours if it is whole hours, and otherwise twice its seconds plus one.
 *
 * zic's options decide how many changes a file lists that its rule implies, or that change nothing. A
 * record has none of them, and has its spans in the order of their first use.
 */
#include "zone_impl.h"

#include "base/mem.h"
#include "base/scoped.h"

#include <string.h>
#include <xxhash.h>

#define TIME_MAX (INT64_C(1) << 40)
enum { HOUR = 3600, RULE_TEXT_MAX = 128 };

void zone_file_deinit(struct zone_file *f)
{
    mem_free(f->at);
    mem_free(f->span);
    mem_free(f->spans);
}

static bool is_printable(struct slice text)
{
    for (size_t i = 0; i < text.len; i++) {
        if (text.data[i] <= ' ' || text.data[i] > '~') {
            return false;
        }
    }
    return true;
}

bool zone_file_set_rule(struct zone_file *f, struct slice text)
{
    char copy[RULE_TEXT_MAX] = "";
    f->has_rule = text.len > 0;
    if (!f->has_rule || text.len >= sizeof(copy) || !is_printable(text)) {
        return !f->has_rule;
    }
    memcpy(copy, text.data, text.len);
    return zone_rule_parse(copy, &f->rule);
}

/* ---- packing ---- */

struct change {
    int64_t at;
    const struct zone_span *span;
};

static bool is_same_span(const struct zone_span *a, const struct zone_span *b)
{
    return a->offset_s == b->offset_s && a->is_dst == b->is_dst &&
           strcmp(a->abbreviation, b->abbreviation) == 0;
}

static bool is_in_range(int64_t at)
{
    return at > -TIME_MAX && at < TIME_MAX;
}

static bool rule_implies(const struct zone_rule *r, const struct change *before,
                         const struct change *c)
{
    int64_t next = 0;
    return zone_rule_next(r, before->at, &next) && next == c->at &&
           is_same_span(zone_rule_at(r, before->at), before->span) &&
           is_same_span(zone_rule_at(r, c->at), c->span);
}

/* `out` has room for two more than the file has. Its first element is what holds from the beginning.
 * Returns the number of the others, or -1 if one is out of range. */
static int list_needed_changes(const struct zone_file *f, struct change *out)
{
    int n = 0;
    bool is_rule_alone = f->has_rule && f->nchanges == 0;
    out[0] = (struct change){-TIME_MAX, is_rule_alone ? &f->rule.standard : &f->spans[0]};
    for (int i = 0; i < f->nchanges; i++) {
        bool starts_rule = f->has_rule && i == f->nchanges - 1;
        struct change c = {f->at[i], &f->spans[f->span[i]]};
        if (!is_in_range(c.at) &&
            ((starts_rule && f->rule.has_dst) || !is_same_span(c.span, out[n].span))) {
            return -1;
        }
        c.span = starts_rule ? zone_rule_at(&f->rule, c.at) : c.span;
        /* If the last one only starts the rule, the rule's first change takes its place. */
        if (starts_rule && is_same_span(c.span, out[n].span) &&
            zone_rule_next(&f->rule, f->at[i], &c.at)) {
            c.span = zone_rule_at(&f->rule, c.at);
        }
        if (!is_same_span(c.span, out[n].span)) {
            out[++n] = c;
        }
    }
    while (f->has_rule && n >= 2 && rule_implies(&f->rule, &out[n - 1], &out[n])) {
        n--;
    }
    return n == 0 || (is_in_range(out[1].at) && is_in_range(out[n].at)) ? n : -1;
}

bool zone_record_pack(const struct zone_file *f, struct buf *out)
{
    SCOPED_BUF(spans);
    SCOPED_BUF(times);
    SCOPED_BUF(rule);
    struct change *changes = mem_alloc(sizeof(*changes) * ((size_t)f->nchanges + 2));
    int count = list_needed_changes(f, changes);
    const struct zone_span *used[SPANS_MAX + 2]; /* The rule may add two. */
    size_t used_count = 0;
    for (int i = 0; i <= count; i++) {
        const struct zone_span *s = changes[i].span;
        size_t k = 0;
        while (k < used_count && !is_same_span(used[k], s)) {
            k++;
        }
        if (k == used_count) {
            used[used_count++] = s;
            buf_put_varint(&spans, (uint64_t)(s->offset_s + OFFSET_MAX));
            buf_put_u8(&spans, s->is_dst);
            buf_put_bytes(&spans, slice_str(s->abbreviation));
        }
        if (i > 0) {
            uint64_t gap = (uint64_t)(changes[i].at - changes[i - 1].at);
            buf_put_u8(&times, (uint8_t)k);
            buf_put_varint(&times, gap % HOUR == 0 ? gap / HOUR * 2 : (gap * 2) + 1);
        }
    }
    mem_free(changes);
    if (f->has_rule && f->rule.has_dst) {
        zone_rule_format(&f->rule, &rule);
    }
    buf_put_varint(out, used_count);
    buf_put_slice(out, buf_slice(&spans));
    buf_put_varint(out, (uint64_t)count);
    buf_put_slice(out, buf_slice(&times));
    buf_put_bytes(out, buf_slice(&rule));
    return count >= 0 && used_count <= SPANS_MAX;
}

/* ---- unpacking ---- */

static bool read_span(struct reader *r, struct zone_span *out)
{
    uint64_t offset = read_varint(r);
    out->is_dst = read_u8(r) != 0;
    struct slice name = read_bytes(r);
    if (!reader_ok(r) || offset == 0 || offset >= 2 * OFFSET_MAX ||
        name.len >= sizeof(out->abbreviation) || !is_printable(name)) {
        return false;
    }
    out->offset_s = (int32_t)((int64_t)offset - OFFSET_MAX);
    memcpy(out->abbreviation, name.data, name.len);
    return true;
}

bool zone_record_unpack(struct slice bytes, struct zone_file *f)
{
    struct reader r;
    reader_init(&r, bytes);
    size_t span_count = read_count(&r, 3);
    if (span_count == 0 || span_count > SPANS_MAX) {
        return false;
    }
    f->spans = mem_zalloc(sizeof(*f->spans) * span_count);
    for (size_t i = 0; i < span_count; i++) {
        if (!read_span(&r, &f->spans[i])) {
            return false;
        }
    }
    size_t count = read_count(&r, 2);
    if (count > CHANGES_MAX) {
        return false;
    }
    f->nchanges = (int)count;
    f->at = mem_alloc(sizeof(*f->at) * (count + 1));
    f->span = mem_alloc(count + 1);
    int64_t at = -TIME_MAX;
    for (size_t i = 0; i < count; i++) {
        f->span[i] = read_u8(&r);
        uint64_t gap = read_varint(&r);
        if (f->span[i] >= span_count || gap < 2 || gap > 4 * TIME_MAX) {
            return false;
        }
        at += (int64_t)(gap / 2) * (gap % 2 == 0 ? HOUR : 1);
        if (!is_in_range(at)) {
            return false;
        }
        f->at[i] = at;
    }
    f->digest = XXH3_64bits(bytes.data, bytes.len) | 1;
    return zone_file_set_rule(f, read_bytes(&r)) && reader_ok(&r) && reader_left(&r) == 0;
}
