/*
 * Applies log entries to memory and to the state store, and builds them (struct meta_batch).
 *
 * Invariants:
 *  1. memory = store with its committed segments, after every apply: both come from the same entry,
 *     and the header is in the same store batch as the changes it counts.
 *  2. revision, visible and tso_limit never fall, also while entries are applied again after a
 *     restart.
 *  3. The ring holds whole entries' visible changes in order of revision, all of them above
 *     ring_floor. Entries that are applied again do not enter it: whoever is behind them gets a
 *     full copy.
 *  4. A segment's pieces are deleted in the store batch that has its effect and the header. So if a
 *     segment is incomplete when the log is replayed, the store has its effect. No older change has been
 *     applied over it, since all pieces would have followed that.
 *  5. All segments of a change agree on the value of a key, since a crash may keep any subset of the
 *     write-backs.
 *
 * While entries are applied again a key may for a moment show an older value; nobody looks: the
 * leader serves only after an entry of its own term, which comes after all of them.
 */
#include "fsm.h"

#include "base/check.h"
#include "base/long_bytes.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "base/turn.h"
#include "gc_holds.h"
#include "keys.h"
#include "replication/damage.h"
#include "rights_history.h"
#include "metadata/uncataloged.h"
#include "metadata/key_kinds.h"
#include "metadata/site.h"
#include "metadata/bases.h"

#include <inttypes.h>

#define ENTRY_VERSION 1
#define PIECE_VERSION 2
#define WRITE_BACK_VERSION 3
enum { CHANGE_PUT = 1, CHANGE_DELETE = 2 };
enum piece_end { ENDS_NOTHING, ENDS_CHANGE, ENDS_SEGMENT };

static const uint8_t key_header[] = {'m', 'h'};

/* ---- memory ---- */

static void ring_drop_first(struct meta_fsm *fsm)
{
    struct meta_change *c = &fsm->ring[fsm->ring_first];
    fsm->ring_floor = c->entry->mod_revision;
    omap_entry_unref(c->entry);
    c->entry = NULL;
    fsm->ring_first = (fsm->ring_first + 1) % fsm->ring_cap;
    fsm->ring_count--;
}

static void ring_clear(struct meta_fsm *fsm)
{
    while (fsm->ring_count > 0) {
        ring_drop_first(fsm);
    }
    fsm->ring_floor = fsm->visible;
}

static void ring_resize(struct meta_fsm *fsm, size_t cap)
{
    ASSERT(cap > fsm->ring_count);
    struct meta_change *ring = mem_alloc(sizeof(*ring) * cap);
    for (size_t i = 0; i < fsm->ring_count; i++) {
        ring[i] = *meta_ring_at(fsm, i);
    }
    mem_free(fsm->ring);
    fsm->ring = ring;
    fsm->ring_cap = cap;
    fsm->ring_first = 0;
}

static void ring_push(struct meta_fsm *fsm, struct omap_entry *e, bool is_delete, bool is_creation)
{
    if (fsm->ring_count == fsm->ring_cap) {
        ring_resize(fsm, 2 * fsm->ring_cap);
    }
    *meta_ring_at(fsm, fsm->ring_count++) = (struct meta_change){.entry = omap_entry_ref(e),
                                                                 .bytes_before = fsm->ring_bytes,
                                                                 .is_delete = is_delete,
                                                                 .is_creation = is_creation};
    fsm->ring_bytes += e->key_len + e->value_len;
}

/* A revision stays until the later ones alone fill the ring. So however large it is, watchers get it
 * in one reply, and need no full copy. */
static void ring_trim(struct meta_fsm *fsm)
{
    while (fsm->ring_count > 0) {
        size_t count = meta_ring_find(fsm, meta_ring_at(fsm, 0)->entry->mod_revision);
        if (count == 0 || (fsm->ring_count - count < META_RING_MAX &&
                           meta_ring_bytes_from(fsm, count) < META_RING_BYTES_MAX)) {
            break;
        }
        while (count-- > 0) {
            ring_drop_first(fsm);
        }
    }
    if (fsm->ring_cap > META_RING_MAX && fsm->ring_count < fsm->ring_cap / 4) {
        ring_resize(fsm, fsm->ring_cap / 2);
    }
}

size_t meta_ring_find(const struct meta_fsm *fsm, uint64_t revision)
{
    size_t low = 0;
    size_t high = fsm->ring_count;
    while (low < high) {
        size_t mid = low + (high - low) / 2;
        if (meta_ring_at(fsm, mid)->entry->mod_revision > revision) {
            high = mid;
        } else {
            low = mid + 1;
        }
    }
    return low;
}

static void request_remember(struct meta_fsm *fsm, struct meta_request_done done)
{
    fsm->requests[done.sequence % META_REQUESTS_MAX] = done;
    if (done.sequence > fsm->request_sequence) {
        fsm->request_sequence = done.sequence;
    }
}

uint64_t meta_fsm_request(const struct meta_fsm *fsm, uint64_t request_id)
{
    if (request_id == 0) {
        return 0;
    }
    /* Newest first: a retry follows its original closely. The whole window costs some 10 us, at
     * schema changes only. */
    uint64_t oldest =
        fsm->request_sequence > META_REQUESTS_MAX ? fsm->request_sequence - META_REQUESTS_MAX : 0;
    for (uint64_t s = fsm->request_sequence; s > oldest; s--) {
        const struct meta_request_done *d = &fsm->requests[s % META_REQUESTS_MAX];
        if (d->sequence == s && d->id == request_id) {
            return d->revision;
        }
    }
    return 0;
}

/* ---- apply ---- */

/* Few jobs create a table with a rule, and the scheduler need not read the rules again for the others. */
static bool names_regions(const struct omap_entry *job)
{
    return job != NULL &&
           memmem(omap_entry_value(job).data, job->value_len, "regions=", strlen("regions=")) != NULL;
}

/* Takes e. */
static void apply_change(struct meta_fsm *fsm, unsigned kind, struct omap_entry *e)
{
    struct slice key = omap_entry_key(e);
    if (meta_key_has(key, META_PREFIX_SHARD) || meta_key_has(key, META_PREFIX_NODE) ||
        meta_key_has(key, META_PREFIX_SETTING)) {
        fsm->shard_generation++;
    } else if (meta_key_has(key, META_PREFIX_JOB)) {
        fsm->job_generation++;
        fsm->rule_generation += names_regions(e) || names_regions(omap_get(&fsm->map, key));
    }
    fsm->rule_generation += meta_key_has(key, META_PREFIX_TABLE) ||
                            meta_key_has(key, META_PREFIX_RESTORE_RULES) ||
                            meta_key_has(key, META_PREFIX_ACCESS) ||
                            meta_key_has(key, META_PREFIX_DROPPED) ||
                            meta_key_has(key, META_PREFIX_WIPE) ||
                            meta_key_has(key, META_PREFIX_NODE) ||
                            meta_key_has(key, META_PREFIX_SITE) ||
                            meta_key_has(key, META_PREFIX_SETTING);
    if (kind == CHANGE_PUT) {
        /* A batch raises the hold before it deletes the history. */
        if (slice_eq(key, slice_str(META_KEY_STANDING)) && e->value_len == sizeof(uint64_t)) {
            rights_history_keep(fsm, get_u64(omap_entry_value(e).data));
        }
        omap_put_take(&fsm->map, e);
        return;
    }
    omap_delete(&fsm->map, key);
    omap_entry_unref(e);
}

static void store_key(struct buf *out, char kind, struct slice key)
{
    buf_clear(out);
    buf_put_u8(out, 'm');
    buf_put_u8(out, (uint8_t)kind);
    buf_put_slice(out, key);
}

static struct slice part_key(struct buf *out, char kind, struct slice key, size_t n)
{
    store_key(out, kind, key);
    buf_put_u32(out, (uint32_t)n);
    return buf_slice(out);
}

/* A snapshot sends each record in one message, so a long value takes several. Its last part is shorter
 * than the others, and may be empty. */
static size_t part_count(size_t value_len)
{
    return value_len / META_RECORD_BYTES + 1;
}

static struct slice part_of(struct slice value, size_t n)
{
    size_t left = value.len - n * META_RECORD_BYTES;
    return slice_make(value.data + n * META_RECORD_BYTES,
                      left < META_RECORD_BYTES ? left : META_RECORD_BYTES);
}

struct record_removal {
    struct omap *records;
    struct store_batch *batch;
    size_t key_len;
};

static bool remove_record(void *ctx, struct omap_entry *e)
{
    const struct record_removal *x = ctx;
    if (x->key_len == e->key_len) {
        store_batch_delete(x->batch, omap_entry_key(e));
        omap_delete(x->records, omap_entry_key(e));
    }
    return true;
}

static void remove_records(struct record_removal x, struct slice prefix)
{
    struct omap before;
    omap_copy(&before, x.records);
    omap_scan_prefix(&before, prefix, remove_record, &x);
    omap_deinit(&before);
}

/* value is NULL for a deletion. After a crash the key may have parts of an older value, too. */
static void store_change(struct meta_fsm *fsm, struct store_batch *batch, struct buf *scratch,
                         struct slice key, const struct slice *value, uint64_t mod_revision)
{
    store_key(scratch, 'v', key);
    remove_records((struct record_removal){&fsm->parts, batch, scratch->len + sizeof(uint32_t)},
                   buf_slice(scratch));
    store_key(scratch, 'k', key);
    if (value == NULL) {
        store_batch_delete(batch, buf_slice(scratch));
        return;
    }
    size_t key_len = scratch->len;
    buf_put_u64(scratch, mod_revision);
    buf_put_slice(scratch, part_of(*value, 0));
    store_batch_put(batch, slice_make(scratch->data, key_len),
                    slice_make(scratch->data + key_len, scratch->len - key_len));
    for (size_t n = 1; n < part_count(value->len); n++) {
        store_batch_put(batch, part_key(scratch, 'v', key, n), part_of(*value, n));
        omap_put(&fsm->parts, buf_slice(scratch), slice_str(""), 0);
    }
}

static void store_header(const struct meta_fsm *fsm, struct store_batch *batch)
{
    uint8_t v[24];
    set_u64(v, fsm->revision);
    set_u64(v + 8, fsm->visible);
    set_u64(v + 16, fsm->tso_limit);
    store_batch_put(batch, slice_make(key_header, sizeof(key_header)), slice_make(v, sizeof(v)));
}

static void store_request(struct store_batch *batch, struct meta_request_done done)
{
    uint8_t k[6] = {'m', 'q'};
    uint8_t v[24];
    set_u32(k + 2, (uint32_t)(done.sequence % META_REQUESTS_MAX));
    set_u64(v, done.sequence);
    set_u64(v + 8, done.id);
    set_u64(v + 16, done.revision);
    store_batch_put(batch, slice_make(k, sizeof(k)), slice_make(v, sizeof(v)));
}

struct logged_change {
    unsigned kind;
    struct slice key, value;
    uint64_t revision;
};

static struct logged_change change_read(struct reader *r)
{
    struct logged_change c = {.kind = read_u8(r)};
    c.key = read_bytes(r);
    c.revision = read_varint(r);
    c.value = c.kind == CHANGE_PUT ? read_bytes(r) : slice_make(NULL, 0);
    return c;
}

static struct meta_request_done request_read(struct reader *r)
{
    struct meta_request_done done = {.sequence = read_varint(r)};
    done.id = read_varint(r);
    done.revision = read_varint(r);
    return done;
}

struct parsed_entry {
    uint64_t revision, visible, tso_limit;
    size_t request_count, change_count;
    struct reader requests, changes;
};

/* Checks all of the entry. The result borrows its bytes. */
static struct status *entry_parse(struct slice data, struct parsed_entry *out)
{
    struct reader r;
    reader_init(&r, data);
    *out = (struct parsed_entry){0};
    if (read_u8(&r) != ENTRY_VERSION) {
        return status_new(CORRUPT, "metadata entry has an unknown version");
    }
    out->revision = read_varint(&r);
    out->visible = read_varint(&r);
    out->tso_limit = read_varint(&r);
    out->request_count = read_count(&r, 3);
    out->requests = r;
    for (size_t i = 0; i < out->request_count && reader_ok(&r); i++) {
        (void)request_read(&r);
    }
    out->change_count = read_count(&r, 3);
    out->changes = r;
    for (size_t i = 0; i < out->change_count && reader_ok(&r); i++) {
        unsigned kind = change_read(&r).kind;
        if (kind != CHANGE_PUT && kind != CHANGE_DELETE) {
            return status_new(CORRUPT, "metadata entry has an unknown change");
        }
    }
    return reader_finish(&r, "metadata entry");
}

static bool is_result_of(const struct omap_entry *e, const struct logged_change *c)
{
    return e == NULL ? c->kind == CHANGE_DELETE
                     : c->kind == CHANGE_PUT && e->mod_revision == c->revision &&
                           slice_eq(omap_entry_value(e), c->value);
}

static void entry_apply(struct meta_fsm *fsm, struct parsed_entry x, struct store_batch *batch)
{
    SCOPED_BUF(scratch);
    bool is_rescue = x.visible > fsm->revision + META_RESCUE_REVISIONS / 2;
    bool is_new = x.visible > fsm->visible;
    for (size_t i = 0; i < x.request_count; i++) {
        struct meta_request_done done = request_read(&x.requests);
        request_remember(fsm, done);
        if (batch != NULL) {
            store_request(batch, done);
        }
    }
    for (size_t i = 0; i < x.change_count; i++) {
        struct logged_change c = change_read(&x.changes);
        const struct omap_entry *old = omap_get(&fsm->map, c.key);
        if (batch != NULL) {
            store_change(fsm, batch, &scratch, c.key, c.kind == CHANGE_PUT ? &c.value : NULL, c.revision);
        }
        if (!is_new && is_result_of(old, &c)) {
            continue;
        }
        struct omap_entry *e = omap_entry_create(c.key, c.value, c.revision);
        if (is_new && !meta_key_is_silent(c.key)) {
            ring_push(fsm, e, c.kind == CHANGE_DELETE, old == NULL);
        }
        apply_change(fsm, c.kind, e);
    }
    fsm->revision = x.revision > fsm->revision ? x.revision : fsm->revision;
    fsm->visible = x.visible > fsm->visible ? x.visible : fsm->visible;
    fsm->tso_limit = x.tso_limit > fsm->tso_limit ? x.tso_limit : fsm->tso_limit;
    if (is_rescue) { /* caches may have changes that are lost: all get a full copy */
        ring_clear(fsm);
    }
    ring_trim(fsm);
    if (batch != NULL) {
        store_header(fsm, batch);
    }
}

/* ---- large changes ---- */

struct segment {
    uint64_t id;
    uint32_t number;
    uint32_t joined, stored; /* the pieces in `bytes`, and those that the store may have */
    struct buf bytes;
    enum piece_end end;        /* ENDS_NOTHING while it is incomplete */
    struct parsed_entry entry; /* once it is complete */
};

/* The state that a commit will install. It grows with each segment, so that the commit itself is short. */
struct meta_prepared {
    uint64_t id;
    uint32_t segments;
    struct omap map;
    struct buf changes; /* struct meta_change, for the ring */
};

static struct slice segment_key(struct buf *out, uint64_t id, uint32_t number)
{
    buf_put_u64(out, id);
    buf_put_u32(out, number);
    return buf_slice(out);
}

static struct segment *segment_find(const struct meta_fsm *fsm, uint64_t id, uint32_t number)
{
    SCOPED_BUF(key);
    const struct omap_entry *e = omap_get(&fsm->staged, segment_key(&key, id, number));
    return e != NULL ? e->object : NULL;
}

static void segment_free(void *segment)
{
    buf_deinit(&((struct segment *)segment)->bytes);
    mem_free(segment);
}

static bool segment_is_committed(const struct meta_fsm *fsm, const struct segment *s)
{
    SCOPED_BUF(key);
    const struct segment *last = omap_floor(&fsm->staged, segment_key(&key, s->id, UINT32_MAX))->object;
    return last->end == ENDS_CHANGE;
}

static void prepared_end(struct meta_fsm *fsm, bool fills_ring)
{
    struct meta_prepared *p = fsm->prepared;
    if (p == NULL) {
        return;
    }
    const struct meta_change *c = (const void *)p->changes.data;
    size_t needed = fsm->ring_count + p->changes.len / sizeof(*c);
    if (fills_ring && needed > fsm->ring_cap) { /* Doubling would take up to three times as much. */
        ring_resize(fsm, needed + 2 * (size_t)META_RING_MAX);
    }
    for (size_t i = 0; i < p->changes.len / sizeof(*c); i++) {
        if (fills_ring) {
            ring_push(fsm, c[i].entry, c[i].is_delete, c[i].is_creation);
        }
        omap_entry_unref(c[i].entry);
    }
    buf_deinit(&p->changes);
    omap_deinit(&p->map);
    mem_free(p);
    fsm->prepared = NULL;
}

static void prepare_entry(struct meta_prepared *p, struct parsed_entry x)
{
    for (size_t i = 0; i < x.change_count; i++) {
        struct logged_change c = change_read(&x.changes);
        struct meta_change noted = {.entry = omap_entry_create(c.key, c.value, c.revision),
                                    .is_delete = c.kind == CHANGE_DELETE};
        size_t count = p->map.count;
        if (noted.is_delete) {
            omap_delete(&p->map, c.key);
        } else {
            omap_put_take(&p->map, omap_entry_ref(noted.entry));
        }
        noted.is_creation = p->map.count > count;
        if (meta_key_is_silent(c.key)) {
            omap_entry_unref(noted.entry);
        } else {
            buf_put(&p->changes, &noted, sizeof(noted));
        }
    }
}

/* Prepares the segments up to this one. Only after a restart is that more than one. */
static void prepare_through(struct meta_fsm *fsm, const struct segment *last)
{
    if (fsm->prepared == NULL || fsm->prepared->id != last->id) {
        prepared_end(fsm, false);
        fsm->prepared = MEM_NEW(struct meta_prepared);
        fsm->prepared->id = last->id;
        omap_copy(&fsm->prepared->map, &fsm->map);
    }
    for (struct meta_prepared *p = fsm->prepared; p->segments <= last->number; p->segments++) {
        const struct segment *s = segment_find(fsm, p->id, p->segments);
        if (s != NULL && s->end != ENDS_NOTHING) { /* Invariant 4. */
            prepare_entry(p, s->entry);
        }
    }
}

static void commit_prepared(struct meta_fsm *fsm, struct parsed_entry last)
{
    rights_history_keep(fsm, standing_hold(&fsm->prepared->map));
    omap_deinit(&fsm->map);
    omap_copy(&fsm->map, &fsm->prepared->map);
    prepared_end(fsm, last.visible > fsm->visible);
    fsm->shard_generation++;
    fsm->job_generation++;
    fsm->rule_generation++;
    last.change_count = 0;
    entry_apply(fsm, last, NULL);
}

/* Deletes the segment, after writing it back if it is committed. */
static void segment_end(struct meta_fsm *fsm, const struct segment *s, bool is_committed,
                        struct store_batch *batch)
{
    SCOPED_BUF(key);
    SCOPED_BUF(record);
    prepared_end(fsm, false);
    if (is_committed && s->end != ENDS_NOTHING) {
        entry_apply(fsm, s->entry, batch);
    }
    segment_key(&key, s->id, s->number);
    for (uint32_t n = 0; batch != NULL && n < s->stored; n++) {
        store_batch_delete(batch, part_key(&record, 's', buf_slice(&key), n));
        if (s->number == 0) {
            store_batch_delete(batch, part_key(&record, 'p', slice_make(key.data, 8), n));
        }
    }
    omap_delete(&fsm->staged, buf_slice(&key));
}

static bool keep_object(void *out, struct omap_entry *e)
{
    *(void **)out = e->object;
    return false;
}

static const struct segment *first_segment(const struct meta_fsm *fsm)
{
    void *first = NULL;
    omap_scan(&fsm->staged, slice_str(""), keep_object, (void *)&first);
    return first;
}

static void end_all_segments(struct meta_fsm *fsm, struct store_batch *batch)
{
    for (const struct segment *s; (s = first_segment(fsm)) != NULL;) {
        segment_end(fsm, s, segment_is_committed(fsm, s), batch);
    }
}

bool meta_fsm_next_write_back(const struct meta_fsm *fsm, struct buf *out)
{
    const struct segment *s = first_segment(fsm);
    if (s == NULL || !segment_is_committed(fsm, s)) {
        return false;
    }
    buf_put_u8(out, WRITE_BACK_VERSION);
    segment_key(out, s->id, s->number);
    return true;
}

static struct status *apply_write_back(struct meta_fsm *fsm, struct slice data, struct store_batch *batch)
{
    struct reader r;
    reader_init(&r, data);
    (void)read_u8(&r);
    uint64_t id = read_u64(&r);
    const struct segment *s = segment_find(fsm, id, read_u32(&r));
    TRY(reader_finish(&r, "metadata write-back"));
    if (s != NULL) {
        segment_end(fsm, s, true, batch);
    }
    return NULL;
}

struct logged_piece {
    uint64_t id;
    uint32_t segment, n;
    enum piece_end end;
    struct slice bytes;
};

static struct status *piece_parse(struct slice data, struct logged_piece *out)
{
    struct reader r;
    reader_init(&r, data);
    (void)read_u8(&r);
    out->id = read_u64(&r);
    uint64_t position = read_varint(&r);
    out->segment = (uint32_t)(position >> 32);
    out->n = (uint32_t)position;
    out->end = (enum piece_end)read_u8(&r);
    out->bytes = read_bytes(&r);
    return reader_finish(&r, "metadata piece");
}

/* After a crash, a piece may come twice, or without the earlier ones. */
static struct status *piece_stage(struct meta_fsm *fsm, const struct logged_piece *p)
{
    struct segment *s = segment_find(fsm, p->id, p->segment);
    if (s == NULL) {
        SCOPED_BUF(key);
        struct omap_entry *e = omap_put(&fsm->staged, segment_key(&key, p->id, p->segment), slice_str(""), 0);
        e->object = s = MEM_NEW(struct segment);
        e->object_free = segment_free;
        s->id = p->id;
        s->number = p->segment;
    }
    s->stored = p->n < s->stored ? s->stored : p->n + 1;
    if (p->n == s->joined && s->end == ENDS_NOTHING) {
        s->joined++;
        buf_put_slice(&s->bytes, p->bytes);
        TRY(p->end != ENDS_NOTHING ? entry_parse(buf_slice(&s->bytes), &s->entry) : NULL);
        s->end = p->end;
    }
    return NULL;
}

static struct status *apply_piece(struct meta_fsm *fsm, struct slice data, struct store_batch *batch)
{
    SCOPED_BUF(key);
    SCOPED_BUF(record);
    struct logged_piece p;
    TRY(piece_parse(data, &p));
    if (p.segment == 0 && p.n == 0) {
        end_all_segments(fsm, batch);
    }
    TRY(piece_stage(fsm, &p));
    if (batch != NULL) {
        store_batch_put(batch, part_key(&record, 's', segment_key(&key, p.id, p.segment), p.n), data);
    }
    const struct segment *s = segment_find(fsm, p.id, p.segment);
    if (p.end != ENDS_NOTHING && s->end != ENDS_NOTHING) {
        prepare_through(fsm, s);
        if (s->end == ENDS_CHANGE) {
            commit_prepared(fsm, s->entry);
        }
    }
    return NULL;
}

static bool redo_segment(void *fsm, struct omap_entry *e)
{
    const struct segment *s = e->object;
    if (s->end != ENDS_NOTHING && segment_is_committed(fsm, s)) {
        entry_apply(fsm, s->entry, NULL);
    }
    return true;
}

/* ---- the group's callbacks ---- */

struct status *meta_fsm_apply_entry(struct meta_fsm *fsm, struct slice data,
                                    struct store_batch *batch)
{
    if (data.len > 0 && data.data[0] == PIECE_VERSION) {
        return apply_piece(fsm, data, batch);
    }
    if (data.len > 0 && data.data[0] == WRITE_BACK_VERSION) {
        return apply_write_back(fsm, data, batch);
    }
    struct parsed_entry x;
    TRY(entry_parse(data, &x));
    if (x.change_count > 0) {
        end_all_segments(fsm, batch);
    }
    entry_apply(fsm, x, batch);
    return NULL;
}

static struct meta_fsm *from_base(struct group_fsm *base)
{
    return CONTAINER_OF(base, struct meta_fsm, base);
}

static void fsm_apply(struct group_fsm *base, const struct group_entry *entries, size_t count,
                      struct store_batch *batch)
{
    struct meta_fsm *fsm = from_base(base);
    for (size_t i = 0; i < count; i++) {
        struct status *st = meta_fsm_apply_entry(fsm, entries[i].data, batch);
        if (st != NULL) {
            /* The log is checksummed: this was written by a program that we do not understand.
             * Going on without it would make this replica another database than its peers. */
            fatal("metadata group, entry %" PRIu64 ": %s", entries[i].index, st->message);
        }
        if (fsm->on_entry != NULL) {
            fsm->on_entry(fsm, entries[i].index);
        }
    }
}

static void fsm_applied(struct group_fsm *base, const struct group_entry *entries, size_t count)
{
    struct meta_fsm *fsm = from_base(base);
    (void)entries;
    (void)count;
    if (fsm->on_applied != NULL) {
        fsm->on_applied(fsm);
    }
}

static void fsm_role_changed(struct group_fsm *base, enum group_role role, uint64_t term)
{
    struct meta_fsm *fsm = from_base(base);
    if (fsm->on_role != NULL) {
        fsm->on_role(fsm, role, term);
    }
}

static void fsm_reloaded(struct group_fsm *base)
{
    struct meta_fsm *fsm = from_base(base);
    struct status *st = group_fsm_excuse_hole(base, meta_fsm_load(fsm));
    if (st != NULL) {
        fatal("metadata group, state received from the leader: %s", st->message);
    }
    if (fsm->on_reloaded != NULL) {
        fsm->on_reloaded(fsm);
    }
}

static size_t fsm_ranges(struct group_fsm *base, struct key_range *out, size_t max)
{
    (void)base;
    if (max > 0) {
        buf_put_u8(&out[0].start, 'm');
        buf_put_u8(&out[0].end, 'm' + 1);
    }
    return 1;
}

/* ---- life ---- */

void meta_fsm_init(struct meta_fsm *fsm, struct store *state)
{
    memset(fsm, 0, sizeof(*fsm));
    fsm->base.apply = fsm_apply;
    fsm->base.applied = fsm_applied;
    fsm->base.role_changed = fsm_role_changed;
    fsm->base.reloaded = fsm_reloaded;
    fsm->base.ranges = fsm_ranges;
    fsm->state = state;
    omap_init(&fsm->map);
    omap_init(&fsm->staged);
    omap_init(&fsm->parts);
    omap_init(&fsm->kept_rights.records);
    fsm->requests = mem_zalloc(sizeof(*fsm->requests) * META_REQUESTS_MAX);
    ring_resize(fsm, META_RING_MAX);
}

void meta_fsm_deinit(struct meta_fsm *fsm)
{
    if (fsm->ring != NULL) {
        ring_clear(fsm);
    }
    prepared_end(fsm, false);
    omap_deinit(&fsm->staged);
    omap_deinit(&fsm->parts);
    omap_deinit(&fsm->kept_rights.records);
    omap_deinit(&fsm->map);
    mem_free(fsm->requests);
    mem_free(fsm->ring);
    fsm->requests = NULL;
    fsm->ring = NULL;
}

static struct status *load_value(struct meta_fsm *fsm, struct slice key, struct slice first,
                                 uint64_t mod_revision)
{
    SCOPED_BUF(value);
    SCOPED_BUF(name);
    buf_put_slice(&value, first);
    for (size_t n = 1; value.len == n * META_RECORD_BYTES; n++) {
        SCOPED_BUF(part);
        bool is_found = false;
        TRY(store_get(fsm->state, NULL, part_key(&name, 'v', key, n), &part, &is_found));
        if (!is_found) {
            return status_new(CORRUPT, "a long value lacks its part %zu", n);
        }
        buf_put_slice(&value, buf_slice(&part));
    }
    omap_put(&fsm->map, key, buf_slice(&value), mod_revision);
    return NULL;
}

static struct status *load_one(struct meta_fsm *fsm, struct slice key, struct slice value)
{
    struct reader r;
    reader_init(&r, value);
    switch (key.data[1]) {
    case 'k': {
        uint64_t mod_revision = read_u64(&r);
        if (!reader_ok(&r)) {
            break;
        }
        return load_value(fsm, slice_make(key.data + 2, key.len - 2),
                          slice_make(r.pos, reader_left(&r)), mod_revision);
    }
    case 'h':
        fsm->revision = read_u64(&r);
        fsm->visible = read_u64(&r);
        fsm->tso_limit = read_u64(&r);
        return reader_finish(&r, "metadata header");
    case 'q': {
        struct meta_request_done done;
        done.sequence = read_u64(&r);
        done.id = read_u64(&r);
        done.revision = read_u64(&r);
        TRY(reader_finish(&r, "metadata request"));
        request_remember(fsm, done);
        return NULL;
    }
    case 'p':
        if (key.len != 2 + 8 + 4) {
            break;
        }
        return piece_stage(fsm, &(struct logged_piece){.id = get_u64(key.data + 2),
                                                       .n = get_u32(key.data + 10),
                                                       .bytes = value});
    case 's': {
        struct logged_piece p;
        TRY(piece_parse(value, &p));
        return piece_stage(fsm, &p);
    }
    case 'v':
        omap_put(&fsm->parts, key, slice_str(""), 0);
        return NULL;
    case 'b':
        return NULL;
    default:
        break;
    }
    return status_new(CORRUPT, "metadata state has a record of an unknown form");
}

struct status *meta_fsm_load(struct meta_fsm *fsm)
{
    ring_clear(fsm);
    prepared_end(fsm, false);
    omap_clear(&fsm->staged);
    omap_clear(&fsm->parts);
    omap_clear(&fsm->map);
    fsm->revision = fsm->visible = fsm->tso_limit = 0;
    fsm->request_sequence = 0;
    memset(fsm->requests, 0, sizeof(*fsm->requests) * META_REQUESTS_MAX);
    struct status *st = NULL;
    struct store_iter *it = store_iter_create(fsm->state, NULL);
    store_iter_end_at(it, slice_str("n"));
    for (store_iter_seek(it, slice_str("m")); st == NULL && store_iter_valid(it);
         store_iter_next(it)) {
        struct slice key = store_iter_key(it);
        if (key.len < 2 || key.data[0] != 'm') {
            break;
        }
        st = load_one(fsm, key, store_iter_value(it));
    }
    st = store_iter_close(it, st);
    if (st == NULL) {
        omap_scan(&fsm->staged, slice_str(""), redo_segment, fsm);
    }
    ring_clear(fsm);
    fsm->shard_generation++;
    fsm->job_generation++;
    fsm->rule_generation++;
    return status_wrap(st, "metadata state");
}

struct loading {
    struct meta_fsm *fsm;
    struct status *error;
};

static void load_aside(void *arg)
{
    struct loading *x = arg;
    x->error = meta_fsm_load(x->fsm);
}

/* Yielding is not enough: one step of the iterator may pass millions of deleted records. */
struct status *meta_fsm_load_on(struct fiber *f, struct meta_fsm *fsm)
{
    enum { SMALL_BYTES = 1 << 20 };
    if (store_approximate_size(fsm->state, slice_str("m"), slice_str("n")) < SMALL_BYTES) {
        return meta_fsm_load(fsm);
    }
    struct loading x = {.fsm = fsm};
    turn_on_thread(f, load_aside, &x);
    return x.error;
}

/* ---- batches ---- */

void meta_batch_init(struct meta_batch *b, struct meta_fsm *fsm)
{
    memset(b, 0, sizeof(*b));
    b->fsm = fsm;
    omap_copy(&b->work, &fsm->map);
    b->revision = fsm->revision;
    b->visible = fsm->visible;
    b->sequence = fsm->request_sequence;
}

void meta_batch_deinit(struct meta_batch *b)
{
    omap_deinit(&b->work);
    buf_deinit(&b->requests);
    buf_deinit(&b->changes);
}

void meta_batch_next(struct meta_batch *b)
{
    b->op_revision = 0;
}

static void batch_step(struct meta_batch *b)
{
    if (b->fiber != NULL && ++b->steps % TURN_LOOK_EACH == 0) {
        struct status *st = turn_share(b->fiber);
        ASSERT_MSG(st == NULL, "nothing cancels the evaluation of a change");
    }
}

struct omap_entry *meta_batch_get(struct meta_batch *b, struct slice key)
{
    batch_step(b);
    return omap_get(&b->work, key);
}

static void batch_change(struct meta_batch *b, unsigned kind, struct slice key)
{
    batch_step(b);
    if (b->op_revision == 0) {
        b->op_revision = ++b->revision;
    }
    if (!meta_key_is_silent(key)) {
        b->visible = b->op_revision;
    }
    b->change_count++;
    buf_put_u8(&b->changes, (uint8_t)kind);
    buf_put_bytes(&b->changes, key);
    buf_put_varint(&b->changes, b->op_revision);
}

struct value_copy {
    struct meta_batch *batch;
    struct slice key, value;
};

static void copy_value(void *arg)
{
    const struct value_copy *x = arg;
    omap_put(&x->batch->work, x->key, x->value, x->batch->op_revision);
}

void meta_batch_put(struct meta_batch *b, struct slice key, struct slice value)
{
    struct value_copy copy = {b, key, value};
    batch_change(b, CHANGE_PUT, key);
    buf_put_bytes(&b->changes, b->fiber == NULL ? value : slice_str(""));
    if (b->fiber != NULL && value.len >= LONG_BYTES) {
        turn_on_thread(b->fiber, copy_value, &copy);
    } else {
        copy_value(&copy);
    }
}

void meta_batch_delete(struct meta_batch *b, struct slice key)
{
    if (omap_get(&b->work, key) == NULL) {
        return;
    }
    batch_change(b, CHANGE_DELETE, key);
    omap_delete(&b->work, key);
}

static bool delete_scanned(void *ctx, struct omap_entry *e)
{
    meta_batch_delete(ctx, omap_entry_key(e));
    return true;
}

void meta_batch_delete_prefix(struct meta_batch *b, struct slice prefix)
{
    struct omap before;
    omap_copy(&before, &b->work);
    omap_scan_prefix(&before, prefix, delete_scanned, b);
    omap_deinit(&before);
}

void meta_batch_done(struct meta_batch *b, uint64_t request_id)
{
    if (request_id == 0) {
        return;
    }
    buf_put_varint(&b->requests, ++b->sequence);
    buf_put_varint(&b->requests, request_id);
    buf_put_varint(&b->requests, b->visible);
    b->request_count++;
}

uint64_t meta_batch_request(const struct meta_batch *b, uint64_t request_id)
{
    struct reader r;
    reader_init(&r, buf_slice(&b->requests));
    for (size_t i = 0; i < b->request_count; i++) {
        read_varint(&r);
        uint64_t id = read_varint(&r);
        uint64_t revision = read_varint(&r);
        if (id == request_id) {
            return revision;
        }
    }
    return meta_fsm_request(b->fsm, request_id);
}

/* All of an entry but its changes. */
static void put_head(const struct meta_batch *b, size_t change_count, struct buf *out)
{
    buf_put_u8(out, ENTRY_VERSION);
    buf_put_varint(out, b->revision);
    buf_put_varint(out, b->visible);
    buf_put_varint(out, b->tso_limit);
    buf_put_varint(out, b->request_count);
    buf_put_slice(out, buf_slice(&b->requests));
    buf_put_varint(out, change_count);
}

void meta_batch_encode(const struct meta_batch *b, struct buf *out)
{
    ASSERT(b->fiber == NULL || b->change_count == 0);
    put_head(b, b->change_count, out);
    buf_put_slice(out, buf_slice(&b->changes));
}

struct buf *meta_entries_add(struct meta_entries *l)
{
    l->v = mem_realloc(l->v, (l->count + 1) * sizeof(*l->v));
    buf_init(&l->v[l->count]);
    return &l->v[l->count++];
}

void meta_entries_deinit(struct meta_entries *l)
{
    while (l->count > 0) {
        buf_deinit(&l->v[--l->count]);
    }
    mem_free(l->v);
    l->v = NULL;
}

/* p.bytes has the segment's changes. The first piece has the head in addition. */
static void encode_segment(struct logged_piece p, struct slice head, size_t piece_bytes,
                           struct meta_entries *out)
{
    struct reader r;
    reader_init(&r, p.bytes);
    do {
        struct buf *entry = meta_entries_add(out);
        struct slice some = read_raw(&r, reader_left(&r) < piece_bytes ? reader_left(&r) : piece_bytes);
        buf_put_u8(entry, PIECE_VERSION);
        buf_put_u64(entry, p.id);
        buf_put_varint(entry, (uint64_t)p.segment << 32 | p.n++);
        buf_put_u8(entry, (uint8_t)(reader_left(&r) == 0 ? p.end : ENDS_NOTHING));
        buf_put_varint(entry, head.len + some.len);
        buf_put_slice(entry, head);
        buf_put_slice(entry, some);
        head.len = 0;
    } while (reader_left(&r) > 0);
}

/* Takes the changes of one segment from r, each with the final value of its key (invariant 5). */
static size_t take_segment(const struct meta_batch *b, struct reader *r, size_t piece_bytes, struct buf *out)
{
    size_t count = 0;
    for (; reader_left(r) > 0 && out->len < piece_bytes - piece_bytes / 8; count++) {
        struct slice key = change_read(r).key;
        const struct omap_entry *e = omap_get(&b->work, key);
        buf_put_u8(out, e != NULL ? CHANGE_PUT : CHANGE_DELETE);
        buf_put_bytes(out, key);
        buf_put_varint(out, b->revision);
        if (e != NULL) {
            buf_put_bytes(out, omap_entry_value(e));
        }
    }
    return count;
}

void meta_batch_encode_pieces(const struct meta_batch *b, uint64_t id, size_t piece_bytes,
                              struct meta_entries *out)
{
    static const struct meta_batch no_header;
    struct logged_piece p = {.id = id, .bytes = buf_slice(&b->changes)};
    struct reader r;
    reader_init(&r, p.bytes);
    /* Watchers need the value of each revision, so a batch of several small changes is one segment. */
    bool is_one_change = change_read(&r).revision == b->revision;
    ASSERT(is_one_change || b->fiber == NULL);
    for (reader_init(&r, p.bytes); p.end != ENDS_CHANGE; p.segment++) {
        SCOPED_BUF(head);
        SCOPED_BUF(changes);
        size_t count = b->change_count;
        if (is_one_change) {
            count = take_segment(b, &r, piece_bytes, &changes);
            p.bytes = buf_slice(&changes);
        }
        p.end = is_one_change && reader_left(&r) > 0 ? ENDS_SEGMENT : ENDS_CHANGE;
        put_head(p.end == ENDS_CHANGE ? b : &no_header, count, &head);
        encode_segment(p, buf_slice(&head), piece_bytes, out);
    }
}
