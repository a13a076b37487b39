/*
 * Loading and applying the durable state of a replica: see state.h. Everything here runs in one
 * turn; apply() cannot fail, so a damaged entry ends the process (the log store has checked its
 * checksum: it would be a bug, and going on would let replicas differ).
 */
#include "state.h"

#include "api/pb.h"
#include "base/buggify.h"
#include "base/check.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "base/store/range.h"
#include "branch/base_records.h"
#include "notes.h"
#include "observe.h"
#include "sherd/v1/catalog.pb-c.h"

struct shard_observer shard_observer;

enum { DELETED_SAMPLE = 31 };
enum { LOST_ROUND = 0xFF, G_HEAD = 1 + 8 };
enum { KEY_WEIGHT_BYTES = 1024 }; /* worth a compaction as much as one removed key */
enum { CHUNK_WEIGHT = 200 }; /* a removed chunk is worth a compaction as much as so many keys */

void state_key(struct buf *out, uint64_t group_id, uint8_t kind)
{
    buf_clear(out);
    buf_put_u8(out, 'g');
    buf_put_u64(out, group_id);
    buf_put_u8(out, kind);
}

void state_key_u32(struct buf *out, uint64_t group_id, uint8_t kind, uint32_t v)
{
    state_key(out, group_id, kind);
    buf_put_u32(out, v);
}

void state_key_u64(struct buf *out, uint64_t group_id, uint8_t kind, uint64_t v)
{
    state_key(out, group_id, kind);
    buf_put_u64(out, v);
}

void state_key_txn(struct buf *out, uint64_t group_id, uint8_t kind, struct txn_id id)
{
    state_key(out, group_id, kind);
    buf_put_u64(out, id.incarnation);
    buf_put_u64(out, id.counter);
}

void state_key_part(struct buf *out, uint64_t group_id, struct txn_id id, uint64_t ts,
                    uint32_t part)
{
    state_key_txn(out, group_id, 'T', id);
    buf_put_u64(out, ts);
    buf_put_u32(out, part);
}

void state_committed_value(struct buf *out, uint32_t attempt, uint64_t ts)
{
    buf_clear(out);
    buf_put_u32(out, attempt);
    buf_put_u64(out, ts);
}

/* ---- outcomes ---- */

static struct outcome *outcome_find(const struct shard_state *st, struct txn_id id)
{
    struct outcome *o = NULL;
    HASH_FIND(hh, st->outcomes, &id, sizeof(id), o);
    return o;
}

/* Most shards of a large cluster see few commits, and need only the beginning of the ring. */
static struct outcome *outcome_in_slot(struct shard_state *st, int slot)
{
    if ((size_t)slot >= st->slot_count) {
        size_t count = 16;
        while (count <= (size_t)slot) {
            count *= 2;
        }
        st->slots = mem_realloc(st->slots, count * sizeof(struct outcome *));
        memset(st->slots + st->slot_count, 0, (count - st->slot_count) * sizeof(struct outcome *));
        st->slot_count = count;
    }
    return st->slots[slot];
}

static void outcome_drop(struct shard_state *st, struct outcome *o)
{
    if (o->slot >= 0 && st->slots[o->slot] == o) {
        st->slots[o->slot] = NULL;
        st->slots_used--;
    }
    HASH_DEL(st->outcomes, o);
    mem_free(o);
}

static void outcome_put(struct shard_state *st, struct txn_id id, uint32_t attempt, uint64_t ts,
                        int slot, uint64_t index)
{
    struct outcome *o = outcome_find(st, id);
    if (o == NULL) {
        o = MEM_NEW(struct outcome);
        o->id = id;
        HASH_ADD(hh, st->outcomes, id, sizeof(o->id), o);
    } else if (o->slot >= 0 && o->slot != slot && st->slots[o->slot] == o) {
        st->slots[o->slot] = NULL;
        st->slots_used--;
    }
    o->attempt = attempt;
    o->ts = ts;
    st->newest_commit = ts > st->newest_commit ? ts : st->newest_commit;
    o->slot = slot;
    o->index = index;
    if (slot >= 0 && outcome_in_slot(st, slot) != o) {
        ASSERT(st->slots[slot] == NULL);
        st->slots[slot] = o;
        st->slots_used++;
    }
}

static struct outcome_lost *lost_find(struct outcome_lost *all, uint64_t incarnation)
{
    struct outcome_lost *l = NULL;
    HASH_FIND(hh, all, &incarnation, sizeof(incarnation), l);
    return l;
}

/* Returns whether it is news. */
static bool lost_put(struct outcome_lost **all, uint64_t incarnation, uint64_t counter_max)
{
    struct outcome_lost *l = lost_find(*all, incarnation);
    if (l == NULL) {
        l = MEM_NEW(struct outcome_lost);
        l->incarnation = incarnation;
        HASH_ADD(hh, *all, incarnation, sizeof(l->incarnation), l);
    } else if (l->counter_max >= counter_max) {
        return false;
    }
    l->counter_max = counter_max;
    return true;
}

static void lost_delete(struct shard_state *st, uint64_t incarnation)
{
    struct outcome_lost *l = lost_find(st->lost, incarnation);
    if (l != NULL) {
        HASH_DEL(st->lost, l);
        mem_free(l);
    }
}

enum outcome_answer state_outcome(const struct shard_state *st, struct txn_id id,
                                  struct outcome *out)
{
    const struct outcome *o = outcome_find(st, id);
    if (o != NULL) {
        *out = *o;
        return OUTCOME_COMMITTED;
    }
    const struct outcome_lost *l = lost_find(st->lost, id.incarnation);
    bool is_lost = l != NULL && id.counter <= l->counter_max;
    return is_lost || state_is_long_fenced(st, id.incarnation) ? OUTCOME_LOST : OUTCOME_NONE;
}

/* The newest outcome stays, because a start learns newest_commit from it. */
static uint64_t first_kept_index(const struct shard_state *st, uint64_t ts)
{
    uint64_t index = UINT64_MAX;
    const struct outcome *newest = NULL;
    for (const struct outcome *o = st->outcomes; o != NULL; o = o->hh.next) {
        if (o->slot >= 0) {
            index = o->ts > ts && o->index < index ? o->index : index;
            newest = newest == NULL || o->ts > newest->ts ? o : newest;
        }
    }
    return newest != NULL && newest->index < index ? newest->index : index;
}

/* The entry repeats all 'L' records. After a crash, an earlier entry that is applied again may find its
 * slot empty, and then does not note what it had pushed out. */
void state_retire_outcomes(const struct shard_state *st, uint64_t ts, struct buf *entry)
{
    SCOPED_BUF(key);
    struct outcome_lost *marks = NULL, *l, *next;
    uint64_t index = first_kept_index(st, ts);
    for (const struct outcome *o = st->outcomes; o != NULL; o = o->hh.next) {
        if (o->slot >= 0 && o->index < index) {
            lost_put(&marks, o->id.incarnation, o->id.counter);
        }
    }
    if (marks == NULL) {
        return;
    }
    for (l = st->lost; l != NULL; l = l->hh.next) {
        lost_put(&marks, l->incarnation, l->counter_max);
    }
    HASH_ITER(hh, marks, l, next)
    {
        uint8_t value[8];
        set_u64(value, l->counter_max);
        state_key_u64(&key, st->group_id, 'L', l->incarnation);
        if (!state_is_long_fenced(st, l->incarnation)) {
            entry_put(entry, buf_slice(&key), slice_make(value, sizeof(value)));
        }
        HASH_DEL(marks, l);
        mem_free(l);
    }
    state_key_u64(&key, st->group_id, 'A', index);
    entry_delete(entry, buf_slice(&key));
}

/* ---- fences ---- */

uint64_t state_fence_put(struct shard_state *st, uint32_t table_id, uint64_t version)
{
    struct table_fence *x = NULL;
    HASH_FIND(hh, st->fences, &table_id, sizeof(table_id), x);
    if (x == NULL) {
        x = MEM_NEW(struct table_fence);
        x->table_id = table_id;
        HASH_ADD(hh, st->fences, table_id, sizeof(x->table_id), x);
    }
    if (version > x->version) {
        x->version = version;
    }
    return x->version;
}

uint64_t state_fence(const struct shard_state *st, uint32_t table_id)
{
    struct table_fence *x = NULL;
    if (st->fences != NULL && !bug_on(BUG_TXN_NO_SCHEMA_FENCE)) {
        HASH_FIND(hh, st->fences, &table_id, sizeof(table_id), x);
    }
    return x == NULL ? 0 : x->version;
}

static void fence_delete(struct shard_state *st, uint32_t table_id)
{
    struct table_fence *x = NULL;
    HASH_FIND(hh, st->fences, &table_id, sizeof(table_id), x);
    if (x != NULL) {
        HASH_DEL(st->fences, x);
        mem_free(x);
    }
}

static struct router_fence *router_find(const struct shard_state *st, uint64_t incarnation)
{
    struct router_fence *x = NULL;
    HASH_FIND(hh, st->routers, &incarnation, sizeof(incarnation), x);
    return x;
}

static void router_put(struct shard_state *st, uint64_t incarnation, uint64_t last)
{
    struct router_fence *x = router_find(st, incarnation);
    if (x == NULL) {
        x = MEM_NEW(struct router_fence);
        x->incarnation = x->last = incarnation;
        HASH_ADD(hh, st->routers, incarnation, sizeof(x->incarnation), x);
    }
    if (last > x->last && x->last == incarnation) {
        x->next_joined = st->joined_routers;
        st->joined_routers = x;
    }
    x->last = last > x->last ? last : x->last;
}

/* False: it stays, because no other record covers it. A merge may have extended it meanwhile. */
static bool router_delete(struct shard_state *st, uint64_t incarnation)
{
    struct router_fence *x = router_find(st, incarnation), **link = NULL;
    if (x == NULL) {
        return true;
    }
    bool is_covered = false;
    for (struct router_fence **it = &st->joined_routers; *it != NULL; it = &(*it)->next_joined) {
        is_covered |= (*it)->incarnation < incarnation && (*it)->last >= x->last;
        link = *it == x ? it : link;
    }
    if (!is_covered) {
        return false;
    }
    if (link != NULL) {
        *link = x->next_joined;
    }
    HASH_DEL(st->routers, x);
    mem_free(x);
    return true;
}

bool state_is_long_fenced(const struct shard_state *st, uint64_t incarnation)
{
    const struct router_fence *x = st->joined_routers;
    while (x != NULL && (incarnation < x->incarnation || incarnation > x->last)) {
        x = x->next_joined;
    }
    return x != NULL;
}

bool state_is_fenced(const struct shard_state *st, uint64_t incarnation)
{
    return st->routers != NULL &&
           (router_find(st, incarnation) != NULL || state_is_long_fenced(st, incarnation));
}

void state_put_routers(struct buf *entry, uint64_t group_id, uint64_t first, uint64_t last)
{
    struct buf key = {0};
    uint8_t value[8];
    state_key_u64(&key, group_id, 'R', first);
    set_u64(value, last);
    entry_put(entry, buf_slice(&key), slice_make(value, sizeof(value)));
    buf_deinit(&key);
}

void state_put_witness(struct store_batch *batch, uint64_t group_id, uint64_t node_id)
{
    SCOPED_BUF(key);
    uint8_t value[8];
    state_key(&key, group_id, 'I');
    set_u64(value, node_id);
    store_batch_put(batch, buf_slice(&key), slice_make(value, sizeof(value)));
}

/* ---- range ---- */

static bool in_range(struct slice key, const struct buf *start, const struct buf *end)
{
    return slice_cmp(key, buf_slice(start)) >= 0 &&
           (end->len == 0 || slice_cmp(key, buf_slice(end)) < 0);
}

bool state_holds(const struct shard_state *st, struct slice key)
{
    return st->epoch != 0 && in_range(key, &st->start, &st->end);
}

bool state_holds_range(const struct shard_state *st, struct slice start, struct slice end)
{
    if (st->epoch == 0 || slice_cmp(start, buf_slice(&st->start)) < 0) {
        return false;
    }
    if (st->end.len == 0) {
        return true;
    }
    return end.len != 0 && slice_cmp(end, buf_slice(&st->end)) <= 0;
}

static void set_buf(struct buf *b, const void *data, size_t len)
{
    buf_clear(b);
    buf_put(b, data, len);
}

static bool desc_put(struct shard_state *st, struct slice bytes)
{
    Sherd__V1__ShardDesc *d = sherd__v1__shard_desc__unpack(NULL, bytes.len, bytes.data);
    if (d == NULL) {
        return false;
    }
    if (d->epoch >= st->epoch) { /* an old entry applied again does not bring the old range back */
        notes_drop(&st->notes);
        if (d->range == NULL ||
            !state_holds_range(st, pb_slice(d->range->start), pb_slice(d->range->end))) {
            shard_notes_end(&st->shard_notes);
        }
        gaps_clear(&st->gaps);
        if (st->epoch != 0) { /* Otherwise it is being loaded, and has none. */
            segment_map_clear(&st->segments);
        }
        st->epoch = d->epoch;
        st->ends_into = d->ends_into;
        st->first_marker = 0;
        set_buf(&st->start, d->range != NULL ? d->range->start.data : NULL,
                d->range != NULL ? d->range->start.len : 0);
        set_buf(&st->end, d->range != NULL ? d->range->end.data : NULL,
                d->range != NULL ? d->range->end.len : 0);
        set_buf(&st->desc, bytes.data, bytes.len);
    }
    sherd__v1__shard_desc__free_unpacked(d, NULL);
    return true;
}

/* ---- load ---- */

static bool load_one(struct shard_state *st, struct slice rest, struct slice value)
{
    struct reader k, v;
    reader_init(&k, rest);
    reader_init(&v, value);
    uint8_t kind = read_u8(&k);
    switch (kind) {
    case 'D':
        return desc_put(st, value);
    case 'X':
        st->meanings++;
        return pieces_apply(&st->pieces, read_raw(&k, reader_left(&k)), &value);
    case STATE_BASES:
        return bases_apply(st, read_raw(&k, reader_left(&k)), &value);
    case 'W': {
        uint64_t w = read_u64(&v);
        st->watermark = w > st->watermark ? w : st->watermark;
        notes_collect(&st->notes, st->watermark);
        break;
    }
    case 'F':
        state_fence_put(st, read_u32(&k), read_u64(&v));
        break;
    case 'I':
        st->witness_node = read_u64(&v);
        break;
    case 'H':
        st->horizon = read_u64(&v);
        break;
    case 'V':
        st->horizon_revision = read_u64(&v);
        break;
    case 'R':
        router_put(st, read_u64(&k), value.len > 0 ? read_u64(&v) : 0);
        break;
    case 'L':
        lost_put(&st->lost, read_u64(&k), read_u64(&v));
        break;
    case 'C': {
        struct txn_id id = {read_u64(&k), 0};
        id.counter = read_u64(&k);
        uint32_t attempt = read_u32(&v);
        outcome_put(st, id, attempt, read_u64(&v), -1, 0);
        break;
    }
    case 'A': {
        int slot = read_u16(&k) % SHARD_OUTCOMES;
        struct txn_id id = {read_u64(&v), 0};
        id.counter = read_u64(&v);
        uint32_t attempt = read_u32(&v);
        uint64_t ts = read_u64(&v), index = read_u64(&v);
        if (outcome_in_slot(st, slot) != NULL) {
            outcome_drop(st, st->slots[slot]);
        }
        outcome_put(st, id, attempt, ts, slot, index);
        break;
    }
    case 'K': {
        st->split_epoch = read_u64(&v);
        struct slice start = read_bytes(&v), end = read_bytes(&v);
        set_buf(&st->split_start, start.data, start.len);
        set_buf(&st->split_end, end.data, end.len);
        break;
    }
    default: /* 'P': read by who becomes leader */
        break;
    }
    return reader_ok(&k) && reader_ok(&v);
}

static void forget_all(struct shard_state *st)
{
    struct outcome *o, *ot;
    HASH_ITER(hh, st->outcomes, o, ot)
    {
        HASH_DEL(st->outcomes, o);
        mem_free(o);
    }
    struct outcome_lost *l, *lt;
    HASH_ITER(hh, st->lost, l, lt)
    {
        HASH_DEL(st->lost, l);
        mem_free(l);
    }
    struct table_fence *t, *tt;
    HASH_ITER(hh, st->fences, t, tt)
    {
        HASH_DEL(st->fences, t);
        mem_free(t);
    }
    struct router_fence *r, *rt;
    HASH_ITER(hh, st->routers, r, rt)
    {
        HASH_DEL(st->routers, r);
        mem_free(r);
    }
    st->joined_routers = NULL;
    st->horizon = st->horizon_revision = 0;
    st->witness_node = st->first_marker = 0;
    notes_drop(&st->notes);
    shard_notes_end(&st->shard_notes);
    gaps_clear(&st->gaps);
    st->meanings++;
    st->unbatched_changes++;
    hull_deinit(&st->deleted);
    pieces_forget_all(&st->pieces);
    bases_forget_all(st);
    mem_free(st->slots);
    st->slots = NULL;
    st->slot_count = st->slots_used = 0;
    st->epoch = st->watermark = st->split_epoch = st->ends_into = 0;
    buf_clear(&st->start);
    buf_clear(&st->end);
    buf_clear(&st->desc);
    buf_clear(&st->split_start);
    buf_clear(&st->split_end);
}

struct status *state_reload(struct shard_state *st)
{
    forget_all(st);
    if (!bug_on(BUG_SEGMENT_OVER_SNAPSHOT)) {
        segment_map_clear(&st->segments);
    }
    struct buf prefix = {0};
    buf_put_u8(&prefix, 'g');
    buf_put_u64(&prefix, st->group_id);
    struct store_iter *it = store_iter_create(st->store, NULL);
    struct status *err = NULL;
    SCOPED_BUF(end);
    state_key(&end, st->group_id, STATE_JOURNALS);
    store_iter_end_at(it, buf_slice(&end));
    for (store_iter_seek(it, buf_slice(&prefix)); err == NULL && store_iter_valid(it);
         store_iter_next(it)) {
        struct slice key = store_iter_key(it);
        if (slice_cmp(key, buf_slice(&end)) >= 0) {
            break;
        }
        struct slice rest = slice_make(key.data + prefix.len, key.len - prefix.len);
        if (!load_one(st, rest, store_iter_value(it))) {
            err = status_new(CORRUPT, "damaged record of shard %llu in the state store",
                             (unsigned long long)st->group_id);
        }
    }
    err = store_iter_close(it, err);
    buf_deinit(&prefix);
    if (err != NULL) {
        forget_all(st);
    }
    return err;
}

void state_forget_copies(struct shard_state *st)
{
    st->witness_node = st->first_marker = 0;
    st->meanings++;
    gaps_clear(&st->gaps);
    segment_map_clear(&st->segments);
}

struct shard_state *state_create(struct store *s, uint64_t group_id)
{
    struct shard_state *st = MEM_NEW(struct shard_state);
    st->store = s;
    st->group_id = group_id;
    return st;
}

struct status *state_load(struct store *s, uint64_t group_id, struct shard_state **out)
{
    struct shard_state *st = state_create(s, group_id);
    struct status *err = state_reload(st);
    if (err != NULL) {
        state_free(st);
        return err;
    }
    *out = st;
    return NULL;
}

void state_free(struct shard_state *st)
{
    if (st == NULL) {
        return;
    }
    forget_all(st);
    segment_map_clear(&st->segments);
    buf_deinit(&st->start);
    buf_deinit(&st->end);
    buf_deinit(&st->desc);
    buf_deinit(&st->split_start);
    buf_deinit(&st->split_end);
    for (int space = 0; space < REMOVED_SPACES; space++) {
        buf_deinit(&st->removed[space].low);
        buf_deinit(&st->removed[space].high);
        buf_deinit(&st->removed[space].wanted.start);
        buf_deinit(&st->removed[space].wanted.end);
    }
    mem_free(st);
}

/* ---- apply ---- */

struct applying {
    struct shard_state *st;
    uint64_t index;
    struct store_batch *batch;
    struct buf key, value;
    size_t entry_bytes;   /* with its runs unpacked */
    uint64_t entry_epoch; /* of the descriptor that this entry puts */
    state_desc_fn on_desc;
    void *ctx;
};

/* Entries from before a split that is durable here, applied again: what lies outside belongs to
 * another group by now. */
static bool is_foreign(const struct shard_state *st, struct slice key)
{
    return st->split_epoch != 0 && !in_range(key, &st->split_start, &st->split_end);
}

static void apply_version(struct applying *a, const struct entry_op *op)
{
    if (is_foreign(a->st, op->key)) {
        return;
    }
    if (a->st->notes != NULL && (op->form & MVCC_PIECE) == 0) {
        notes_add(&a->st->notes, op->key, op->ts);
    }
    if (a->st->shard_notes.loop_bytes != NULL && (op->form & MVCC_PIECE) == 0) {
        shard_notes_add(&a->st->shard_notes, op->key, op->ts);
    }
    mvcc_data_key(&a->key, op->key);
    if (op->is_tombstone && a->st->deleted_count++ % DELETED_SAMPLE == 0) {
        hull_add(&a->st->deleted, op->key, op->key);
    }
    gaps_cut(&a->st->gaps, buf_slice(&a->key));
    buf_clear(&a->value);
    buf_put_u64(&a->value, op->ts);
    buf_put_u8(&a->value, mvcc_flags(op->is_tombstone, op->is_moved) | op->form);
    buf_put_slice(&a->value, op->value);
    struct slice value = buf_slice(&a->value);
    segment_map_write(&a->st->segments, buf_slice(&a->key), &value);
    store_batch_put(a->batch, buf_slice(&a->key), value);
    if (op->kind == 'U') {
        mvcc_history_key(&a->key, op->key, op->displaced.ts);
        buf_clear(&a->value);
        buf_put_u8(&a->value, mvcc_version_flags(&op->displaced));
        buf_put_slice(&a->value, op->displaced.row);
        store_batch_put(a->batch, buf_slice(&a->key), buf_slice(&a->value));
    }
}

static struct status *apply_run(struct applying *a, const struct entry_op *op)
{
    struct entry_run run;
    size_t before = store_batch_bytes(a->batch);
    for (entry_run_open(&run, op); entry_run_next(&run);) {
        if (!is_foreign(a->st, slice_make(run.key.data + 1, run.key.len - 1))) {
            struct slice value = buf_slice(&run.value);
            gaps_cut(&a->st->gaps, buf_slice(&run.key));
            if (!bug_on(BUG_SEGMENT_MISSES_RUN)) {
                segment_map_write(&a->st->segments, buf_slice(&run.key), &value);
            }
            store_batch_put(a->batch, buf_slice(&run.key), value);
        }
    }
    a->entry_bytes += store_batch_bytes(a->batch) - before;
    a->entry_bytes -= op->value.len;
    return entry_run_close(&run);
}

static void apply_outcome(struct applying *a, const struct entry_op *op)
{
    struct shard_state *st = a->st;
    int slot = (int)(a->index % SHARD_OUTCOMES);
    struct outcome *old = outcome_in_slot(st, slot);
    if (old != NULL && old->index > a->index) {
        return; /* applied again: the ring has been round since, and knows what it has lost */
    }
    if (old != NULL && !txn_id_eq(old->id, op->id)) {
        uint64_t lost = old->id.counter | LOST_ROUND;
        if (lost_put(&st->lost, old->id.incarnation, lost)) {
            state_key_u64(&a->key, st->group_id, 'L', old->id.incarnation);
            buf_clear(&a->value);
            buf_put_u64(&a->value, lost);
            store_batch_put(a->batch, buf_slice(&a->key), buf_slice(&a->value));
        }
        outcome_drop(st, old);
    }
    outcome_put(st, op->id, op->attempt, op->ts, slot, a->index);
    state_key(&a->key, st->group_id, 'A');
    buf_put_u16(&a->key, (uint16_t)slot);
    buf_clear(&a->value);
    buf_put_u64(&a->value, op->id.incarnation);
    buf_put_u64(&a->value, op->id.counter);
    buf_put_u32(&a->value, op->attempt);
    buf_put_u64(&a->value, op->ts);
    buf_put_u64(&a->value, a->index);
    store_batch_put(a->batch, buf_slice(&a->key), buf_slice(&a->value));
}

static void apply_retirement(struct applying *a, uint64_t first_kept)
{
    struct shard_state *st = a->st;
    for (size_t slot = 0; slot < st->slot_count; slot++) {
        if (st->slots[slot] != NULL && st->slots[slot]->index < first_kept) {
            outcome_drop(st, st->slots[slot]);
            state_key(&a->key, st->group_id, 'A');
            buf_put_u16(&a->key, (uint16_t)slot);
            store_batch_delete(a->batch, buf_slice(&a->key));
        }
    }
}

/* A part is written at once and not with the batch: the entry that merges it may be in the same
 * batch, and reads it. Applying it again is harmless. */
static struct status *apply_part(struct applying *a, const struct entry_op *op)
{
    struct store_batch *b = store_batch_create(a->st->store);
    store_batch_put(b, op->key, op->value);
    struct status *err = store_write(a->st->store, b, false);
    store_batch_destroy(b);
    return err;
}

static struct status *impossible(const struct entry_op *op)
{
    return status_new(CORRUPT, "impossible operation '%c'", op->kind);
}

/* Parts that are not there (applied again after a crash, from behind them) were merged and deleted
 * by a batch that has survived: it holds the versions of all of them. */
static struct status *apply_merge(struct applying *a, const struct entry_op *op)
{
    struct buf key = {0}, value = {0};
    struct status *err = NULL;
    bool is_valid = true;
    for (uint32_t i = op->first_part; i < op->end_part && err == NULL && is_valid; i++) {
        bool found = false, more = true;
        struct entry_reader er;
        struct entry_op version;
        state_key_part(&key, a->st->group_id, op->id, op->ts, i);
        err = store_get(a->st->store, NULL, buf_slice(&key), &value, &found);
        if (err != NULL || !found) {
            continue;
        }
        err = entry_open(&er, buf_slice(&value));
        while (err == NULL && is_valid) {
            err = entry_next(&er, &version, &more);
            if (err != NULL || !more) {
                break;
            }
            is_valid = version.kind == 'V' || version.kind == 'U';
            if (is_valid) {
                apply_version(a, &version);
            }
        }
        store_batch_delete(a->batch, buf_slice(&key));
    }
    buf_deinit(&key);
    buf_deinit(&value);
    return err == NULL && !is_valid ? impossible(op) : err;
}

/* The numbers that never fall, although an entry is applied again or a merge has overtaken it. */
static uint64_t number_so_far(const struct shard_state *st, struct slice rest)
{
    switch (rest.data[0]) {
    case 'K':
        return st->split_epoch;
    case 'W':
        return st->watermark;
    case 'H':
        return st->horizon;
    case 'V':
        return st->horizon_revision;
    case 'R': {
        const struct router_fence *x =
            rest.len == 9 ? router_find(st, get_u64(rest.data + 1)) : NULL;
        return x != NULL ? x->last : 0;
    }
    case 'L': {
        const struct outcome_lost *l =
            rest.len == 9 ? lost_find(st->lost, get_u64(rest.data + 1)) : NULL;
        return l != NULL ? l->counter_max : 0;
    }
    default:
        return 0;
    }
}

static bool is_outdated(const struct shard_state *st, struct slice rest, struct slice value)
{
    if (rest.data[0] == STATE_BASES) {
        return bases_is_foreign(st, value);
    }
    return value.len >= 8 && get_u64(value.data) < number_so_far(st, rest);
}

/* Few removed keys may have been a lot of the disk. */
static void weigh_removed(struct shard_state *st, uint64_t bytes)
{
    for (int i = 0; MVCC_SPACES[i] != '\0'; i++) {
        st->removed[i].count += st->removed[i].count != 0 ? bytes / KEY_WEIGHT_BYTES : 0;
    }
}

static struct status *apply_pieces(struct applying *a, const struct entry_op *op,
                                   struct slice owner)
{
    struct shard_state *st = a->st;
    struct pieces *x = pieces_find_key(st->pieces, owner);
    if (x != NULL && op->kind == 'P') {
        x->applied_bytes += a->entry_bytes;
    } else if (x != NULL && x->commit == 0) { /* undone */
        weigh_removed(st, x->applied_bytes);
    }
    st->meanings++;
    return pieces_apply(&st->pieces, owner, op->kind == 'P' ? &op->value : NULL) ? NULL
                                                                                 : impossible(op);
}

/* A key under 'g': of this group, or of the right half that a split makes. */
static struct status *apply_group_key(struct applying *a, const struct entry_op *op)
{
    struct shard_state *st = a->st;
    uint64_t group_id = get_u64(op->key.data + 1);
    struct slice rest = slice_make(op->key.data + G_HEAD, op->key.len - G_HEAD);
    if (group_id != st->group_id) {
        if (a->entry_epoch == 0 || a->entry_epoch <= st->split_epoch) {
            return NULL; /* that split is durable: the right half lives its own life */
        }
        if (rest.data[0] == 'D') {
            state_key(&a->key, group_id, 'S');
            buf_clear(&a->value);
            buf_put_u64(&a->value, st->group_id);
            buf_put_u64(&a->value, a->index);
            store_batch_put(a->batch, buf_slice(&a->key), buf_slice(&a->value));
            state_put_witness(a->batch, group_id, st->witness_node);
            if (!bases_apply_split(st, op->value, a->batch)) {
                return impossible(op);
            }
            if (a->on_desc != NULL) {
                a->on_desc(a->ctx, group_id, op->value);
            }
        }
    } else if (rest.data[0] == 'X') {
        TRY(apply_pieces(a, op, slice_make(rest.data + 1, rest.len - 1)));
    } else if (op->kind == 'D' && rest.data[0] == STATE_BASES) {
        if (!bases_apply(st, slice_make(rest.data + 1, rest.len - 1), NULL)) {
            return impossible(op);
        }
    } else if (op->kind == 'P' && rest.data[0] == 'T') {
        return apply_part(a, op);
    } else if (op->kind == 'P' && is_outdated(st, rest, op->value)) {
        return NULL;
    } else if (op->kind == 'P') {
        if (rest.data[0] == 'D') {
            Sherd__V1__ShardDesc *d =
                sherd__v1__shard_desc__unpack(NULL, op->value.len, op->value.data);
            if (d == NULL) {
                return impossible(op);
            }
            a->entry_epoch = d->epoch;
            bool is_old = d->epoch < st->epoch;
            sherd__v1__shard_desc__free_unpacked(d, NULL);
            if (is_old) {
                return NULL;
            }
        }
        if (!load_one(st, rest, op->value)) {
            return impossible(op);
        }
    } else if (rest.data[0] == 'I') {
        st->witness_node = 0;
    } else if (rest.data[0] == 'Q') {
        st->is_split_announced = true;
    } else if (rest.data[0] == STATE_RESTORES) {
        st->meanings += !bug_on(BUG_PLACE_STALE_AHEAD);
        return NULL;
    } else if (rest.data[0] == 'A' && rest.len == 9) {
        apply_retirement(a, get_u64(rest.data + 1));
        return NULL;
    } else if (rest.data[0] == 'F' && rest.len == 5) {
        fence_delete(st, get_u32(rest.data + 1));
    } else if (rest.data[0] == 'L' && rest.len == 9) {
        lost_delete(st, get_u64(rest.data + 1));
    } else if (rest.data[0] == 'R' && rest.len == 9) {
        if (!router_delete(st, get_u64(rest.data + 1))) {
            return NULL;
        }
    } else if (rest.data[0] == 'C' && rest.len == 17) {
        struct txn_id id = {get_u64(rest.data + 1), get_u64(rest.data + 9)};
        struct outcome *o = outcome_find(st, id);
        if (o != NULL && o->slot < 0) {
            outcome_drop(st, o);
        }
    }
    if (op->kind == 'P') {
        store_batch_put(a->batch, op->key, op->value);
    } else {
        store_batch_delete(a->batch, op->key);
    }
    return NULL;
}

static void note_removed(struct removed_keys *k, struct slice key)
{
    if (k->count++ == 0 || slice_cmp(key, buf_slice(&k->low)) < 0) {
        buf_clear(&k->low);
        buf_put_slice(&k->low, key);
    }
    if (slice_cmp(key, buf_slice(&k->high)) > 0) {
        buf_clear(&k->high);
        buf_put_slice(&k->high, key);
    }
}

/* The batch is written first, since it may put keys of the range. */
static struct status *delete_range(struct applying *a, struct slice start, struct slice end)
{
    a->st->unbatched_changes++;
    if (store_batch_count(a->batch) > 0) {
        TRY(store_write(a->st->store, a->batch, false));
        store_batch_clear(a->batch);
    }
    return store_delete_range(a->st->store, start, end);
}

static struct status *apply_delete_range(struct applying *a, const struct entry_op *op)
{
    struct shard_state *st = a->st;
    SCOPED_BUF(low);
    SCOPED_BUF(high);
    bool is_split = st->split_epoch != 0 && !bug_on(BUG_RANGE_OVER_SPLIT); /* see is_foreign() */
    struct slice none = {0};
    if (op->key.data[0] == 'd' && !bug_on(BUG_SEGMENT_OVER_RANGE)) {
        bool is_bounded = op->value.len > 0 && op->value.data[0] == 'd';
        segment_map_drop(&st->segments, slice_make(op->key.data + 1, op->key.len - 1),
                         is_bounded ? slice_make(op->value.data + 1, op->value.len - 1) : none);
    }
    mvcc_bound(&low, op->key.data[0], is_split ? buf_slice(&st->split_start) : none, false);
    mvcc_bound(&high, op->key.data[0], is_split ? buf_slice(&st->split_end) : none, true);
    return delete_range(a, slice_cmp(op->key, buf_slice(&low)) > 0 ? op->key : buf_slice(&low),
                        slice_cmp(op->value, buf_slice(&high)) < 0 ? op->value : buf_slice(&high));
}

static void widen(struct key_range *range, struct slice start, struct slice end)
{
    if (range->start.len == 0 || slice_cmp(start, buf_slice(&range->start)) < 0) {
        set_buf(&range->start, start.data, start.len);
    }
    if (slice_cmp(end, buf_slice(&range->end)) > 0) {
        set_buf(&range->end, end.data, end.len);
    }
}

static struct status *apply_range(struct applying *a, const struct entry_op *op)
{
    state_key(&a->key, a->st->group_id, STATE_JOURNALS);
    if (slice_has_prefix(op->key, buf_slice(&a->key)) &&
        slice_has_prefix(op->value, buf_slice(&a->key))) {
        if (op->kind == 'E') {
            return delete_range(a, op->key, op->value);
        }
        widen(&a->st->removed[REMOVED_JOURNALS].wanted, op->key, op->value);
        return NULL;
    }
    const char *space = memchr(MVCC_SPACES, op->key.data[0], strlen(MVCC_SPACES));
    if (space == NULL) {
        return impossible(op);
    }
    if (op->kind == 'E') {
        return apply_delete_range(a, op);
    }
    widen(&a->st->removed[*space == 'b' ? 2 : *space == 'h'].wanted, op->key, op->value);
    return NULL;
}

static struct status *apply_op(struct applying *a, const struct entry_op *op)
{
    switch (op->kind) {
    case 'V':
    case 'U':
        apply_version(a, op);
        return NULL;
    case 'R':
        return apply_run(a, op);
    case 'A':
        apply_outcome(a, op);
        return NULL;
    case 'M':
    case 'N':
        return apply_merge(a, op);
    case 'E':
    case 'C':
        return apply_range(a, op);
    case 'G':
        weigh_removed(a->st, op->ts);
        return NULL;
    default:
        break;
    }
    if (op->key.data[0] == 'g') {
        return op->key.len > G_HEAD ? apply_group_key(a, op) : impossible(op);
    }
    uint8_t space = op->key.data[0];
    if (space != 'b' && ((space != 'd' && space != 'h') || op->kind != 'D')) {
        return impossible(op);
    }
    if (is_foreign(a->st, slice_make(op->key.data + 1, op->key.len - 1))) {
        return NULL;
    }
    if (op->kind == 'P') {
        store_batch_put(a->batch, op->key, op->value);
        return NULL;
    }
    struct removed_keys *removed = &a->st->removed[space == 'b' ? 2 : space == 'h'];
    if (space == 'd' && !bug_on(BUG_SEGMENT_MISSES_DELETE)) {
        segment_map_write(&a->st->segments, op->key, NULL);
    }
    store_batch_delete(a->batch, op->key);
    note_removed(removed, op->key);
    removed->count += space == 'b' ? CHUNK_WEIGHT : 0;
    return NULL;
}

struct status *state_apply(struct shard_state *st, uint64_t index, struct slice data,
                           struct store_batch *batch, state_desc_fn on_desc, void *ctx)
{
    struct applying a = {.st = st,
                         .index = index,
                         .entry_bytes = data.len,
                         .batch = batch,
                         .on_desc = on_desc,
                         .ctx = ctx};
    struct entry_reader er;
    struct entry_op op;
    bool more = true;
    if (shard_observer.entry != NULL) {
        shard_observer.entry(st->group_id, index, data);
    }
    struct status *err = entry_open(&er, data);
    while (err == NULL && more) {
        err = entry_next(&er, &op, &more);
        if (err == NULL && more) {
            err = apply_op(&a, &op);
        }
    }
    st->bytes_applied += data.len;
    buf_deinit(&a.key);
    buf_deinit(&a.value);
    return err == NULL ? NULL
                       : status_wrap(err, "shard %llu: log entry %llu cannot be applied",
                                     (unsigned long long)st->group_id, (unsigned long long)index);
}

static void add_range(struct key_range *r, uint8_t space, const struct buf *start,
                      const struct buf *end)
{
    memset(r, 0, sizeof(*r));
    mvcc_bound(&r->start, space, buf_slice(start), false);
    mvcc_bound(&r->end, space, buf_slice(end), true);
}

size_t state_ranges(const struct shard_state *st, struct key_range *out, size_t max)
{
    size_t n = 0;
    if (n < max) {
        memset(&out[n], 0, sizeof(out[n]));
        buf_put_u8(&out[n].start, 'g');
        buf_put_u64(&out[n].start, st->group_id);
        buf_put_u8(&out[n].end, 'g');
        buf_put_u64(&out[n].end, st->group_id + 1);
        n++;
    }
    if (st->epoch != 0) { /* without a descriptor no data is ours */
        for (const char *space = MVCC_SPACES; *space != '\0'; space++) {
            if (n < max) {
                add_range(&out[n], (uint8_t)*space, &st->start, &st->end);
            }
            n++;
        }
    }
    return n;
}
