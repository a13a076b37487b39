/*
 * See feed_rows.h. The spans are cut into *parts* at the borders of the shards. A survey settles the parts
 * of idle shards, and the others are read in parallel until the reply is large or late enough.
 *
 * A shard is idle if its leader has no workspace and no newer version, and a majority of its voters has the
 * leader's term and log. They say so after `to` was drawn, so no other leader was elected before that. A
 * commit at or below `to` had its locks by then (T3 of the protocol), and would have been in this leader's
 * workspaces or among its versions.
 */
#include "feed_rows.h"

#include "api/survey.h"
#include "archive/trial.h"
#include "base/buggify.h"
#include "base/order.h"
#include "base/scoped.h"
#include "ddl/copy/copy_job.h"

#include <uthash.h>

enum {
    CALLS_AT_ONCE = 16,
    SCANS_AT_ONCE = 4,
    SURVEY_MS = 300, /* A shard that lacks answers by then is asked itself. */
    READ_MS = 1000,  /* No page is begun after that. */
    PAGE_MS = 3000,
    SCAN_PAGE_MS = 20000, /* for what was left out before; the link waits longer */
    BYTES_MAX = 8 << 20,
    LONG_PAGE_BYTES = 1 << 20,
};

struct read_part {
    const Sherd__V1__StandbySpan *span;
    uint64_t shard_id;
    struct slice start, end;
    struct slice rest; /* It has been read up to this key, */
    bool is_done;      /* or to its end. */
    bool is_left_out;  /* from `rest` on */
    bool is_put_off;   /* to the next call */
    struct buf versions;
    uint64_t size;
};

struct surveyed_shard {
    UT_hash_handle hh;
    struct idle_replica leader;
    size_t votes;
    const struct surveyed_node
        *voted; /* last; a replica that changes its loop may be listed twice */
};

struct round_read {
    struct router *router;
    struct arena *a;
    const Sherd__V1__StandbyRead *q;
    const Sherd__V1__StandbySpan *span; /* that is being cut */
    struct {
        struct read_part *v;
        int n, cap;
    } parts;
    int next;
    size_t bytes;
    uint64_t until_ns;
    struct status *error;
};

/* An empty end is the end of all keys. */
static bool ends_before(struct slice end, struct slice other)
{
    return end.len != 0 && (other.len == 0 || slice_cmp(end, other) < 0);
}

/* ---- parts ---- */

static bool add_part(void *ctx, const struct shard_info *s)
{
    struct round_read *x = ctx;
    struct slice start = pb_slice(x->span->range->start);
    struct slice end = pb_slice(x->span->range->end);
    x->error = ARENA_ROOM(x->a, &x->parts);
    if (x->error != NULL) {
        return false;
    }
    start = slice_cmp(s->start, start) > 0 ? arena_copy(x->a, s->start) : start;
    x->parts.v[x->parts.n++] =
        (struct read_part){.span = x->span,
                           .shard_id = s->shard_id,
                           .start = start,
                           .rest = start,
                           .end = ends_before(s->end, end) ? arena_copy(x->a, s->end) : end,
                           .is_left_out = x->span->with_base && !x->q->may_scan};
    return true;
}

static struct status *cut_spans(struct round_read *x)
{
    for (size_t i = 0; i < x->q->n_spans && x->error == NULL; i++) {
        x->span = x->q->spans[i];
        const Sherd__V1__KeyRange *range = x->span->range;
        if (range == NULL || x->span->from == 0 || x->span->from > x->q->to ||
            (range->end.len != 0 && slice_cmp(pb_slice(range->start), pb_slice(range->end)) >= 0)) {
            return status_new(INVALID, "a span needs a range of keys and one of time");
        }
        shard_map_scan(x->router->meta, pb_slice(range->start), pb_slice(range->end), add_part, x);
    }
    TRY(x->error);
    return x->parts.n > 0 ? NULL : status_new(UNAVAILABLE, "no shard is known for these spans");
}

/* ---- the survey ---- */

struct surveyed_node {
    struct round_read *read;
    uint64_t node_id;
    struct slice records;
};

static void ask_node(struct fiber *f, void *arg)
{
    struct surveyed_node *node = arg;
    struct router *r = node->read->router;
    Sherd__V1__ExportRequest q = SHERD__V1__EXPORT_REQUEST__INIT;
    Sherd__V1__ExportReply *reply = NULL;
    q.is_for_standby = q.is_survey = true;
    fiber_set_deadline(
        f, earlier_time(fiber_deadline(f), loop_clock_ns(r->loop) + ms_to_ns(SURVEY_MS)));
    /* A node that does not answer only casts no votes. */
    if (!status_consume(rpc_call(f, r->rpc, node->node_id, RPC_SHARD_EXPORT, &q, node->read->a,
                                 (void **)&reply))) {
        node->records = pb_slice(reply->survey);
    }
}

static struct surveyed_shard *find_shard(struct surveyed_shard *all, uint64_t shard_id)
{
    struct surveyed_shard *s = NULL;
    HASH_FIND(hh, all, &shard_id, sizeof(shard_id), s);
    return s;
}

static void note_leaders(const struct surveyed_node *node, struct surveyed_shard **all)
{
    struct reader r;
    struct idle_replica x;
    for (reader_init(&r, node->records); idle_replica_read(&r, &x);) {
        if (x.voters != 0 && find_shard(*all, x.shard_id) == NULL) {
            struct surveyed_shard *s = ARENA_NEW(node->read->a, struct surveyed_shard);
            s->leader = x;
            HASH_ADD(hh, *all, leader.shard_id, sizeof(x.shard_id), s);
        }
    }
}

static void count_votes(const struct surveyed_node *node, struct surveyed_shard *all)
{
    struct reader r;
    struct idle_replica x;
    for (reader_init(&r, node->records); idle_replica_read(&r, &x);) {
        struct surveyed_shard *s = find_shard(all, x.shard_id);
        if (s != NULL && s->voted != node && x.term == s->leader.term &&
            x.index == s->leader.index) {
            s->voted = node;
            s->votes++;
        }
    }
}

static bool is_idle(const struct read_part *part, const struct surveyed_shard *s)
{
    return s != NULL && !part->span->with_base &&
           (s->votes > s->leader.voters / 2U || bug_on(BUG_STANDBY_IDLE_ALONE)) &&
           s->leader.newest_write <= part->span->from &&
           slice_cmp(s->leader.start, part->start) <= 0 && !ends_before(s->leader.end, part->end);
}

static void settle_idle_parts(struct fiber *f, struct round_read *x)
{
    uint64_t *ids = ARENA_ARRAY(x->a, uint64_t, NODE_LIST_MAX);
    size_t count = shard_map_nodes(x->router->meta, ids, NODE_LIST_MAX);
    struct surveyed_node *nodes = ARENA_ARRAY(x->a, struct surveyed_node, count + 1);
    struct surveyed_shard *shards = NULL;
    struct fan fan;
    fan_init(&fan);
    for (size_t i = 0; i < count; i++) {
        nodes[i] = (struct surveyed_node){.read = x, .node_id = ids[i]};
        fan_spawn(f, &fan, FIBER_STACK_SMALL, ask_node, &nodes[i]);
    }
    fan_wait(f, &fan);
    for (size_t i = 0; i < count; i++) {
        note_leaders(&nodes[i], &shards);
    }
    for (size_t i = 0; i < count; i++) {
        count_votes(&nodes[i], shards);
    }
    for (struct read_part *part = x->parts.v; part < x->parts.v + x->parts.n; part++) {
        part->is_done = is_idle(part, find_shard(shards, part->shard_id));
    }
    HASH_CLEAR(hh, shards);
}

/* ---- reading ---- */

static struct metric *pages_read(bool is_from_notes)
{
    return metric_counter("sherd_standby_pages_total",
                          is_from_notes ? "how=\"notes\"" : "how=\"scan\"",
                          "Pages of rows that the shards have read for a standby");
}

/* Leaves out the rows of a trial restore, which would only fill the standby's disks. */
static void put_versions(struct buf *out, struct slice versions, const Sherd__V1__ArchiveJob *trial)
{
    if (trial == NULL || trial->first_table_id == 0) {
        buf_put_slice(out, versions);
        return;
    }
    struct reader r;
    struct row_version v;
    for (reader_init(&r, versions); row_version_read(&r, &v);) {
        uint32_t table_id = v.key.len >= sizeof(uint32_t) ? get_u32(v.key.data) : 0;
        if (table_id < trial->first_table_id || table_id > trial->last_table_id) {
            row_version_put(out, &v);
        }
    }
}

static struct status *read_page(struct fiber *f, struct round_read *x, struct read_part *part)
{
    SCOPED_ARENA(a);
    Sherd__V1__ExportRange range = SHERD__V1__EXPORT_RANGE__INIT;
    Sherd__V1__ExportRequest q = SHERD__V1__EXPORT_REQUEST__INIT;
    Sherd__V1__ExportReply *reply = NULL;
    range.start = pb_bytes(part->rest);
    range.end = pb_bytes(part->end);
    q.range = &range;
    q.from = part->span->from;
    q.to = x->q->to;
    q.with_base = q.with_size = part->span->with_base;
    q.is_for_standby = true;
    q.avoids_scan = !x->q->may_scan && !bug_on(BUG_STANDBY_SCAN_ALL);
    uint64_t limit_ns =
        loop_clock_ns(x->router->loop) + ms_to_ns(x->q->may_scan ? SCAN_PAGE_MS : PAGE_MS);
    uint64_t outer_ns = fiber_set_deadline(f, earlier_time(fiber_deadline(f), limit_ns));
    struct status *st = export_page(f, x->router, &q, a, &reply);
    fiber_set_deadline(f, outer_ns);
    if (status_is(st, STATUS_TIMEOUT) || status_is(st, STATUS_UNAVAILABLE) ||
        status_is(st, STATUS_NOT_LEADER) || (st == NULL && reply->needs_scan)) {
        status_free(st);
        part->is_left_out = true;
        return NULL;
    }
    TRY(st);
    metric_add(pages_read(reply->is_from_notes), 1);
    if (reply->versions.len > LONG_PAGE_BYTES && x->bytes > BYTES_MAX) {
        part->is_put_off = true; /* The long rows of many shards would not fit into one message. */
        return NULL;
    }
    put_versions(&part->versions, pb_slice(reply->versions), trial_running(x->router, a));
    x->bytes += reply->versions.len;
    part->size += reply->size;
    part->is_done = reply->left == NULL;
    if (!part->is_done) {
        part->rest = arena_copy(x->a, pb_slice(reply->left->start));
    }
    return NULL;
}

static bool has_room(const struct round_read *x)
{
    size_t most = x->q->max_bytes != 0 && x->q->max_bytes < BYTES_MAX ? x->q->max_bytes : BYTES_MAX;
    return x->error == NULL && x->bytes < most && loop_now_ns(x->router->loop) < x->until_ns;
}

static bool is_open(const struct read_part *part)
{
    return !part->is_done && !part->is_left_out && !part->is_put_off;
}

static bool has_piece(const struct read_part *part)
{
    return part->is_done || !slice_eq(part->rest, part->start);
}

static void read_parts(struct fiber *f, void *arg)
{
    struct round_read *x = arg;
    x->until_ns = earlier_time(x->until_ns, loop_now_ns(x->router->loop) + ms_to_ns(READ_MS));
    while (x->next < x->parts.n && has_room(x)) {
        struct read_part *part = &x->parts.v[x->next++];
        while (x->error == NULL && is_open(part) && (!has_piece(part) || has_room(x))) {
            keep_first(&x->error, read_page(f, x, part));
        }
    }
}

static struct status *read_open_parts(struct fiber *f, struct round_read *x)
{
    int fibers = x->q->may_scan ? SCANS_AT_ONCE : CALLS_AT_ONCE;
    struct fan fan;
    fan_init(&fan);
    for (int i = 0; i < x->parts.n && fibers > 0; i++) {
        if (is_open(&x->parts.v[i])) {
            fan_spawn(f, &fan, FIBER_STACK_SMALL, read_parts, x);
            fibers--;
        }
    }
    fan_wait(f, &fan);
    return x->error;
}

/* ---- the reply ---- */

static Sherd__V1__KeyRange *key_range_of(struct arena *a, struct slice start, struct slice end)
{
    Sherd__V1__KeyRange *range = ARENA_NEW(a, Sherd__V1__KeyRange);
    sherd__v1__key_range__init(range);
    range->start = pb_bytes(start);
    range->end = pb_bytes(end);
    return range;
}

/* A part without versions lengthens the piece before it, so idle shards take no room. */
static void add_piece(struct arena *a, const struct read_part *part, bool follows,
                      Sherd__V1__StandbyRows *rows)
{
    struct slice end = part->is_done ? part->end : part->rest;
    if (!follows || part->versions.len != 0) {
        Sherd__V1__StandbyPiece *piece = ARENA_NEW(a, Sherd__V1__StandbyPiece);
        sherd__v1__standby_piece__init(piece);
        piece->range = key_range_of(a, part->start, end);
        piece->versions = pb_bytes_in(a, buf_slice(&part->versions));
        rows->pieces[rows->n_pieces++] = piece;
    }
    rows->pieces[rows->n_pieces - 1]->range->end = pb_bytes(end);
    rows->pieces[rows->n_pieces - 1]->size += part->size;
}

static Sherd__V1__StandbyRows *reply_of(const struct round_read *x)
{
    Sherd__V1__StandbyRows *rows = ARENA_NEW(x->a, Sherd__V1__StandbyRows);
    sherd__v1__standby_rows__init(rows);
    rows->pieces = ARENA_ARRAY(x->a, Sherd__V1__StandbyPiece *, (size_t)x->parts.n);
    rows->scans = ARENA_ARRAY(x->a, Sherd__V1__KeyRange *, (size_t)x->parts.n);
    for (const struct read_part *part = x->parts.v; part < x->parts.v + x->parts.n; part++) {
        if (has_piece(part)) {
            bool follows = part != x->parts.v && part[-1].is_done && part[-1].span == part->span &&
                           slice_eq(part[-1].end, part->start);
            add_piece(x->a, part, follows, rows);
        }
        if (part->is_left_out) {
            rows->scans[rows->n_scans++] = key_range_of(x->a, part->rest, part->end);
        }
    }
    return rows;
}

struct status *feed_read_rows(struct fiber *f, struct router *r, struct arena *a,
                              const Sherd__V1__StandbyRead *q, Sherd__V1__StandbyRows **out)
{
    struct round_read x = {.router = r, .a = a, .q = q};
    TRY(cut_spans(&x));
    bool has_changes = false;
    for (size_t i = 0; i < q->n_spans; i++) {
        has_changes |= !q->spans[i]->with_base;
    }
    if (has_changes) {
        settle_idle_parts(f, &x);
    }
    struct status *st = read_open_parts(f, &x);
    if (st == NULL) {
        *out = reply_of(&x);
    }
    for (int i = 0; i < x.parts.n; i++) {
        buf_deinit(&x.parts.v[i].versions);
    }
    return st;
}
