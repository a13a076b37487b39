/*
 * A page of a journal, for a router: see journal.h. It is read in one turn, so it cannot meet a trim.
 * A page ends between two records, or between two chunks. Its position is then the next chunk's place.
 */
#include "journal.h"

#include "api/pb.h"
#include "base/buggify.h"
#include "base/scoped.h"

enum { KEY_WEIGHT = 128 }; /* Looking at a key costs about as much as copying so many bytes. */

struct paging {
    struct journal_id id;
    struct store *store;
    struct arena *a;
    const Sherd__V1__JournalReadRequest *req;
    Sherd__V1__JournalReadReply *reply;
    size_t spent, budget; /* in bytes, those that a filter drops included */
    struct buf changes;   /* of the part that is being made */
};

static bool is_wanted(const Sherd__V1__JournalReadRequest *req, const struct journal_change *c)
{
    if (c->table_id == 0) { /* a note */
        return true;
    }
    bool has_table = req->n_tables == 0;
    for (size_t i = 0; i < req->n_tables && !has_table; i++) {
        has_table = req->tables[i] == c->table_id;
    }
    return has_table && (req->slices == 0 || journal_slice_of(c->key, req->slices) == req->slice);
}

static struct status *take_changes(struct paging *g, struct slice changes)
{
    if (g->req->n_tables == 0 && g->req->slices == 0) {
        buf_put_slice(&g->changes, changes);
        return NULL;
    }
    while (changes.len != 0) {
        struct journal_change c;
        size_t len = journal_change_length(changes);
        if (len == 0 || len > changes.len) {
            return journal_damaged(g->id);
        }
        TRY(journal_change_get(slice_make(changes.data, len), &c));
        buf_put(&g->changes, changes.data, is_wanted(g->req, &c) ? len : 0);
        changes = slice_make(changes.data + len, changes.len - len);
    }
    return NULL;
}

static struct status *take_chunk(struct paging *g, const struct undos *undone, struct slice place,
                                 struct slice value)
{
    struct journal_change c = {0};
    struct stamp stamp = {0};
    struct reader r;
    reader_init(&r, value);
    stamp.era = read_varint(&r);
    stamp.seq = read_varint(&r);
    if (!reader_ok(&r) || !journal_get_place(place, &c)) {
        return journal_damaged(g->id);
    }
    if (!undos_cover(undone, &stamp) && is_wanted(g->req, &c)) {
        buf_put_slice(&g->changes, read_raw(&r, reader_left(&r)));
    }
    g->spent += KEY_WEIGHT + value.len;
    return NULL;
}

static struct status *take_chunks(struct paging *g, uint64_t commit, const struct journal_record *x)
{
    SCOPED_BUF(key);
    journal_owner_key(&key, g->id, JOURNAL_CHUNKS, x->owner);
    size_t head = key.len;
    buf_put(&key, g->req->position.data, commit == g->req->from ? g->req->position.len : 0);
    struct slice prefix = slice_make(key.data, head);
    struct store_iter *it = store_iter_create_bulk(g->store, NULL);
    struct status *st = NULL;
    store_iter_end_behind(it, prefix);
    for (store_iter_seek(it, buf_slice(&key));
         st == NULL && store_iter_valid(it) && slice_has_prefix(store_iter_key(it), prefix);
         store_iter_next(it)) {
        struct slice place =
            slice_make(store_iter_key(it).data + head, store_iter_key(it).len - head);
        if (g->spent >= g->budget) {
            g->reply->next_from = commit;
            g->reply->next_position = pb_bytes_in(g->a, place);
            break;
        }
        st = take_chunk(g, &x->undone, place, store_iter_value(it));
    }
    return store_iter_close(it, st);
}

static void add_part(struct paging *g, uint64_t commit, const struct journal_record *x)
{
    Sherd__V1__JournalReadReply *reply = g->reply;
    const size_t n = reply->n_parts, size = sizeof(Sherd__V1__JournalPart *);
    if (n == 0) {
        reply->parts = ARENA_ARRAY(g->a, Sherd__V1__JournalPart *, 1);
    } else if ((n & (n - 1)) == 0) {
        reply->parts = arena_grow(g->a, reply->parts, n * size, 2 * n * size);
    }
    Sherd__V1__JournalPart *part = ARENA_NEW(g->a, Sherd__V1__JournalPart);
    sherd__v1__journal_part__init(part);
    part->commit = commit;
    part->count = x->count;
    part->origin = x->origin;
    part->changes = pb_bytes_in(g->a, buf_slice(&g->changes));
    reply->parts[reply->n_parts++] = part;
}

static struct status *take_record(struct paging *g, uint64_t commit, struct slice value)
{
    struct journal_record x;
    buf_clear(&g->changes);
    struct status *st = journal_record_get(value, &x);
    if (st == NULL) {
        st = x.has_chunks ? take_chunks(g, commit, &x) : take_changes(g, x.changes);
    }
    if (st == NULL && g->changes.len != 0) {
        add_part(g, commit, &x);
    }
    g->spent += KEY_WEIGHT + value.len;
    mem_free(x.undone.items);
    return st;
}

static struct status *take_records(struct paging *g)
{
    SCOPED_BUF(low);
    SCOPED_BUF(high);
    journal_record_key(&low, g->id, g->req->from);
    journal_record_key(&high, g->id, g->req->to + 1);
    struct store_iter *it = store_iter_create(g->store, NULL);
    struct status *st = NULL;
    store_iter_end_at(it, buf_slice(&high));
    for (store_iter_seek(it, buf_slice(&low));
         st == NULL && g->reply->next_from == 0 && store_iter_valid(it) &&
         slice_cmp(store_iter_key(it), buf_slice(&high)) < 0;
         store_iter_next(it)) {
        struct slice key = store_iter_key(it);
        if (key.len != low.len) {
            st = journal_damaged(g->id);
        } else if (g->spent >= g->budget) {
            g->reply->next_from = get_u64(key.data + key.len - 8);
        } else {
            st = take_record(g, get_u64(key.data + key.len - 8), store_iter_value(it));
        }
    }
    return store_iter_close(it, st);
}

struct status *journal_read(struct fiber *f, struct part *p, struct arena *a,
                            const Sherd__V1__JournalReadRequest *req,
                            Sherd__V1__JournalReadReply *reply)
{
    if (req->database_id == 0 || req->to == UINT64_MAX || req->max_bytes == 0) {
        return status_new(INVALID, "a read of a journal needs a database, an end and a size");
    }
    struct journal *j = journal_of(p, req->database_id);
    uint64_t trimmed = 0;
    TRY(journal_close_at(f, j, req->to));
    TRY(journal_trimmed(p->state->store, j->id, &trimmed));
    if (req->from < trimmed && !bug_on(BUG_JOURNAL_READ_TRIMMED)) {
        return journal_trimmed_error();
    }
    struct paging g = {.id = j->id, .store = p->state->store, .a = a, .req = req, .reply = reply};
    g.budget = req->max_bytes < SHARD_READ_BYTES ? req->max_bytes : SHARD_READ_BYTES;
    struct status *st = take_records(&g);
    buf_deinit(&g.changes);
    return st;
}
