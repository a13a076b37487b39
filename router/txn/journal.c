/*
 * See journal.h. A reader has a *source* for each journal that may have commits in its interval, and
 * merges them by a heap. It fetches all first pages side by side, which closes the journals. Calls to
 * one node that begin in the same turn travel as one message.
 */
#include "journal.h"

#include "base/buggify.h"
#include "base/check.h"
#include "base/scoped.h"
#include "metadata/journals.h"
#include "router_internal.h"

enum {
    CALLS_MAX = 256,           /* under way at a time */
    PAGES_BYTES = 16 << 20,    /* of all sources of a reader */
    PAGE_BYTES_MIN = 32 << 10, /* of one source */
    PAGE_BYTES_MAX = 1 << 20,  /* likewise */
    TRIM_MS = 5000,            /* A shard that takes longer goes on at the next call. */
};

/* ---- calls side by side ---- */

struct fanning {
    struct status *(*run)(struct fiber *f, void *ctx, size_t index);
    void *ctx;
    size_t next, count;
    struct status *st; /* the first error */
};

static void fanning_fiber(struct fiber *f, void *arg)
{
    struct fanning *x = arg;
    while (x->next < x->count) {
        struct status *st = x->run(f, x->ctx, x->next++);
        if (x->st == NULL) {
            x->st = st;
        } else {
            status_free(st);
        }
    }
}

/* Runs all of them, also after an error. */
static struct status *run_each(struct fiber *f, size_t count,
                               struct status *(*run)(struct fiber *f, void *ctx, size_t index),
                               void *ctx)
{
    if (count == 1) {
        return run(f, ctx, 0);
    }
    struct fanning x = {.run = run, .ctx = ctx, .count = count};
    struct fan fan;
    fan_init(&fan);
    for (size_t i = 0; i < count && i < CALLS_MAX; i++) {
        fan_spawn(f, &fan, FIBER_STACK_SMALL, fanning_fiber, &x);
    }
    fan_wait(f, &fan);
    return x.st;
}

/* ---- one journal ---- */

struct source {
    uint64_t shard_id;
    uint64_t from; /* with `position`, where the next page begins; 0: there is none */
    struct buf position;
    struct arena *arena;
    const Sherd__V1__JournalReadReply *page; /* or NULL */
    size_t part, offset;                     /* what has been consumed of it */
    struct buf joined;                       /* the beginning of a change that spans pages */
    enum { SOURCE_DUE, SOURCE_READY, SOURCE_ENDED } state;
    struct journal_item item; /* if it is ready */
};

struct journal_reader {
    struct router *router;
    struct journal_query query;
    struct source *sources; /* NULL until the list has been read */
    size_t count;
    bool is_merging;
    struct source **heap; /* The first one has given the last item. */
    size_t heap_count;
};

static uint32_t page_bytes(const struct journal_reader *reader)
{
    size_t bytes = PAGES_BYTES / reader->count;
    bytes = bytes < PAGE_BYTES_MIN   ? PAGE_BYTES_MIN
            : bytes > PAGE_BYTES_MAX ? PAGE_BYTES_MAX
                                     : bytes;
    return reader->query.page_bytes != 0 ? reader->query.page_bytes : (uint32_t)bytes;
}

static struct status *check_floor(const struct journal_reader *reader, uint64_t from)
{
    bool is_trimmed = from < journal_floor(reader->router, reader->query.database_id);
    return is_trimmed && !bug_on(BUG_JOURNAL_BELOW_FLOOR) ? journal_trimmed_error() : NULL;
}

static struct status *fetch(struct fiber *f, const struct journal_reader *reader, struct source *s)
{
    const struct journal_query *query = &reader->query;
    Sherd__V1__JournalReadRequest q = SHERD__V1__JOURNAL_READ_REQUEST__INIT;
    Sherd__V1__JournalReadReply *page = NULL;
    q.shard_id = s->shard_id;
    q.database_id = query->database_id;
    q.from = s->from;
    q.to = query->to;
    q.position = (ProtobufCBinaryData){s->position.len, s->position.data};
    q.max_bytes = page_bytes(reader);
    q.n_tables = query->table_count;
    q.tables = (uint32_t *)(uintptr_t)query->tables;
    q.slice = query->slice;
    q.slices = query->slices;
    s->page = NULL;
    s->part = s->offset = 0;
    arena_destroy(s->arena);
    s->arena = arena_create(0);
    struct status *st = shard_call(f, reader->router, s->shard_id, RPC_SHARD_JOURNAL_READ, &q, true,
                                   s->arena, (void **)&page, NULL);
    if (status_is(st, STATUS_MOVED)) { /* K5: it was merged away, so it had been trimmed wholly. */
        status_free(st);
        TRY(check_floor(reader, s->from));
        s->from = 0;
        return NULL;
    }
    TRY(st);
    s->page = page;
    s->from = page->next_from;
    buf_clear(&s->position);
    buf_put(&s->position, page->next_position.data, page->next_position.len);
    return NULL;
}

static struct status *damaged(const struct source *s)
{
    return status_new(CORRUPT, "shard %llu has sent a part of a change",
                      (unsigned long long)s->shard_id);
}

/* Consumes the next change of the page, or as much of it as the page has. */
static struct status *consume(struct source *s)
{
    const Sherd__V1__JournalPart *part = s->page->parts[s->part];
    struct slice rest = slice_make(part->changes.data + s->offset, part->changes.len - s->offset);
    size_t len = journal_change_length(s->joined.len != 0 ? buf_slice(&s->joined) : rest);
    if (len == 0 || (s->joined.len != 0 && part->commit != s->item.commit)) {
        return damaged(s);
    }
    size_t missing = len - s->joined.len;
    struct slice bytes = slice_make(rest.data, missing < rest.len ? missing : rest.len);
    s->offset = bytes.len < rest.len ? s->offset + bytes.len : 0;
    s->part += s->offset == 0;
    s->item.commit = part->commit;
    s->item.count = part->count;
    s->item.origin = part->origin;
    if (bytes.len < len) {
        buf_put_slice(&s->joined, bytes);
        bytes = buf_slice(&s->joined);
    }
    if (bytes.len == len) {
        TRY(journal_change_get(bytes, &s->item.change));
        s->state = SOURCE_READY;
    }
    return NULL;
}

static struct status *advance(struct fiber *f, const struct journal_reader *reader,
                              struct source *s)
{
    while (s->state == SOURCE_DUE) {
        if (s->page != NULL && s->part < s->page->n_parts) {
            TRY(consume(s));
        } else if (s->from != 0) {
            TRY(fetch(f, reader, s));
        } else if (s->joined.len != 0) {
            return damaged(s);
        } else {
            s->state = SOURCE_ENDED;
        }
    }
    return NULL;
}

/* ---- merging ---- */

static bool precedes(const struct source *a, const struct source *b)
{
    if (a->item.commit != b->item.commit) {
        return a->item.commit < b->item.commit;
    }
    int order =
        bug_on(BUG_JOURNAL_BY_SHARD) ? 0 : journal_change_compare(&a->item.change, &b->item.change);
    return order != 0 ? order < 0 : a->shard_id < b->shard_id;
}

static void sift_down(struct journal_reader *reader, size_t i)
{
    struct source **heap = reader->heap;
    for (size_t child; (child = 2 * i + 1) < reader->heap_count; i = child) {
        child += child + 1 < reader->heap_count && precedes(heap[child + 1], heap[child]);
        if (!precedes(heap[child], heap[i])) {
            break;
        }
        struct source *s = heap[i];
        heap[i] = heap[child];
        heap[child] = s;
    }
}

/* K4: the list is read after `to` was drawn, so it has every journal with a commit up to there. */
static struct status *list_sources(struct fiber *f, struct journal_reader *reader)
{
    SCOPED_ARENA(a);
    const struct journal_query *q = &reader->query;
    struct meta_client *meta = reader->router->meta;
    TRY(bug_on(BUG_JOURNAL_OLD_LIST) ? NULL : meta_refresh_own(f, meta));
    TRY(check_floor(reader, q->from));
    struct journal_listing *all;
    size_t count = journals_list(meta, a, q->database_id, &all);
    reader->sources = mem_zalloc((count + 1) * sizeof(*reader->sources));
    reader->heap = mem_zalloc((count + 1) * sizeof(struct source *));
    for (size_t i = 0; i < count; i++) {
        if (all[i].is_open || (all[i].last >= q->from && !bug_on(BUG_JOURNAL_SKIP_RESTING))) {
            reader->sources[reader->count++] =
                (struct source){.shard_id = all[i].shard_id, .from = q->from > 0 ? q->from : 1};
        }
    }
    return NULL;
}

static struct status *start_source(struct fiber *f, void *ctx, size_t index)
{
    const struct journal_reader *reader = ctx;
    return advance(f, reader, &reader->sources[index]);
}

static struct status *start(struct fiber *f, struct journal_reader *reader)
{
    TRY(reader->sources == NULL ? list_sources(f, reader) : NULL);
    TRY(run_each(f, reader->count, start_source, reader));
    for (size_t i = 0; i < reader->count; i++) {
        if (reader->sources[i].state == SOURCE_READY) {
            reader->heap[reader->heap_count++] = &reader->sources[i];
        }
    }
    for (size_t i = reader->heap_count / 2; i > 0; i--) {
        sift_down(reader, i - 1);
    }
    reader->is_merging = true;
    return NULL;
}

static struct status *step(struct fiber *f, struct journal_reader *reader)
{
    struct source *s = reader->heap[0];
    if (s->state == SOURCE_READY) {
        s->state = SOURCE_DUE;
        buf_deinit(&s->joined);
    }
    TRY(advance(f, reader, s));
    if (s->state == SOURCE_ENDED) {
        reader->heap[0] = reader->heap[--reader->heap_count];
    }
    sift_down(reader, 0);
    return NULL;
}

struct journal_reader *journal_open(struct router *r, const struct journal_query *q)
{
    ASSERT(q->database_id != 0);
    struct journal_reader *reader = MEM_NEW(struct journal_reader);
    reader->router = r;
    reader->query = *q;
    return reader;
}

struct status *journal_next(struct fiber *f, struct journal_reader *reader,
                            const struct journal_item **out)
{
    *out = NULL;
    if (!reader->is_merging) {
        TRY(start(f, reader));
    } else if (reader->heap_count > 0) {
        TRY(step(f, reader));
    }
    *out = reader->heap_count > 0 ? &reader->heap[0]->item : NULL;
    return NULL;
}

void journal_close(struct journal_reader *reader)
{
    if (reader == NULL) {
        return;
    }
    for (size_t i = 0; i < reader->count; i++) {
        arena_destroy(reader->sources[i].arena);
        buf_deinit(&reader->sources[i].position);
        buf_deinit(&reader->sources[i].joined);
    }
    mem_free(reader->sources);
    mem_free(reader->heap);
    mem_free(reader);
}

/* ---- upkeep ---- */

size_t journal_databases(struct router *r, struct arena *a, uint32_t **out_ids)
{
    struct journal_listing *all;
    size_t count = journals_list(r->meta, a, 0, &all), distinct = 0;
    *out_ids = ARENA_ARRAY(a, uint32_t, count + 1);
    for (size_t i = 0; i < count; i++) {
        if (i == 0 || all[i].database_id != all[i - 1].database_id) {
            (*out_ids)[distinct++] = all[i].database_id;
        }
    }
    return distinct;
}

uint64_t journal_floor(struct router *r, uint32_t database_id)
{
    return journals_floor(r->meta, database_id);
}

struct trimming {
    struct router *router;
    uint64_t floor;
    struct journal_listing *all;
    size_t count;
};

static struct status *trim_one(struct fiber *f, void *ctx, size_t index)
{
    const struct trimming *x = ctx;
    struct journal_listing *l = &x->all[index];
    if (shard_map_by_id(x->router->meta, l->shard_id) == NULL) {
        return journals_remove(f, x->router->meta, l); /* It was opened as its shard ended. */
    }
    if (!l->is_open && l->last >= x->floor) {
        return NULL;
    }
    SCOPED_ARENA(a);
    Sherd__V1__JournalTrimRequest q = SHERD__V1__JOURNAL_TRIM_REQUEST__INIT;
    Sherd__V1__JournalTrimReply *reply = NULL;
    q.shard_id = l->shard_id;
    q.database_id = l->database_id;
    q.floor = x->floor;
    uint64_t outer = fiber_deadline(f), inner = loop_clock_ns(x->router->loop) + ms_to_ns(TRIM_MS);
    fiber_set_deadline(f, outer == 0 || inner < outer ? inner : outer);
    struct status *st = shard_call(f, x->router, l->shard_id, RPC_SHARD_JOURNAL_TRIM, &q, true, a,
                                   (void **)&reply, NULL);
    fiber_set_deadline(f, outer);
    l->bytes = st == NULL ? reply->bytes : l->bytes;
    return st;
}

static uint64_t bytes_on_node(const struct trimming *x, uint64_t node_id)
{
    uint64_t bytes = 0;
    for (size_t i = 0; i < x->count; i++) {
        const struct shard_info *s = shard_map_by_id(x->router->meta, x->all[i].shard_id);
        for (size_t k = 0; s != NULL && k < s->replica_count; k++) {
            bytes += s->replicas[k].node_id == node_id ? x->all[i].bytes : 0;
        }
    }
    return bytes;
}

struct status *journal_trim(struct fiber *f, struct router *r, uint32_t database_id, uint64_t floor,
                            uint64_t *out_bytes)
{
    SCOPED_ARENA(a);
    struct trimming x = {.router = r, .floor = floor};
    *out_bytes = 0;
    TRY(journals_raise_floor(f, r->meta, database_id, floor));
    x.count = journals_list(r->meta, a, database_id, &x.all);
    struct status *st = run_each(f, x.count, trim_one, &x);
    uint64_t *nodes = ARENA_ARRAY(a, uint64_t, NODE_LIST_MAX);
    for (size_t i = shard_map_nodes(r->meta, nodes, NODE_LIST_MAX); i > 0; i--) {
        uint64_t bytes = bytes_on_node(&x, nodes[i - 1]);
        *out_bytes = bytes > *out_bytes ? bytes : *out_bytes;
    }
    return st;
}
