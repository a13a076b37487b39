/* See patch.h. */
#include "patch.h"

#include "base/buggify.h"
#include "base/disk/space.h"
#include "base/log.h"
#include "base/scoped.h"
#include "base/store/batch.h"
#include "base/store/holes.h"
#include "replication/damage.h"
#include "sherd/v1/repair.pb-c.h"

#include <inttypes.h>

enum {
    RANGES = sizeof(MVCC_SPACES), /* the group's own records, and then the spaces */
    RECORDED_BYTES_MAX = 64 << 20,
    CATCH_UP_MS = 500, /* for which one replica waits until it has applied the other's index */
    CALL_MS = 5000,
    PAUSE_MS = 250, /* after a pass that has left a hole */
    REQUEST_WAIT_MS = 5000,
    REQUEST_LOOK_MS = 100,
};

size_t patch_bytes = 1 << 20;

static struct slice max_key(struct slice a, struct slice b)
{
    return slice_cmp(a, b) > 0 ? a : b;
}

static struct slice min_key(struct slice a, struct slice b)
{
    return slice_cmp(a, b) < 0 ? a : b;
}

/* Once a shard has ended for a merge, its neighbour may have written to its keys. */
static struct status *check_exact(const struct replica *r)
{
    bool is_exact = r->group != NULL && !r->is_closing && !r->is_diverged && r->state->epoch != 0 &&
                    r->state->ends_into == 0 && group_has_exact_state(r->group);
    return is_exact ? NULL : status_new(UNAVAILABLE, "it has not caught up, or has stopped");
}

static struct status *await_index(struct fiber *f, struct replica *r, uint64_t index)
{
    uint64_t outer = fiber_set_deadline(f, loop_now_ns(r->server->loop) + ms_to_ns(CATCH_UP_MS));
    struct status *st = check_exact(r);
    while (st == NULL && group_applied_index(r->group) < index) {
        st = cond_wait(f, &r->applied);
        st = st != NULL ? st : check_exact(r);
    }
    fiber_set_deadline(f, outer);
    return st;
}

/* The first hole in [start, end), cut to that range. */
static bool first_hole(struct store *store, struct arena *a, struct slice start, struct slice end,
                       struct store_hole *out)
{
    struct store_hole *holes = NULL;
    size_t count = store_holes(store, a, &holes);
    for (size_t i = 0; i < count; i++) {
        *out = (struct store_hole){max_key(holes[i].start, start), min_key(holes[i].end, end)};
        if (slice_cmp(out->start, out->end) < 0) {
            return true;
        }
    }
    return false;
}

/* Fills `out` with the store's keys of the replica's rows, one range for each space. */
static void row_ranges(const struct replica *r, struct arena *a, struct store_hole out[RANGES - 1])
{
    struct key_range ranges[RANGES] = {0};
    (void)state_ranges(r->state, ranges, RANGES);
    for (size_t i = 0; i < RANGES; i++) {
        if (i > 0) {
            out[i - 1] = (struct store_hole){arena_copy(a, buf_slice(&ranges[i].start)),
                                             arena_copy(a, buf_slice(&ranges[i].end))};
        }
        buf_deinit(&ranges[i].start);
        buf_deinit(&ranges[i].end);
    }
}

static bool has_rows(const struct replica *r, struct arena *a, struct slice start, struct slice end)
{
    struct store_hole rows[RANGES - 1];
    row_ranges(r, a, rows);
    for (size_t i = 0; i < RANGES - 1; i++) {
        if (slice_cmp(rows[i].start, start) <= 0 && slice_cmp(start, end) < 0 &&
            slice_cmp(end, rows[i].end) <= 0) {
            return true;
        }
    }
    return false;
}

bool patch_is_needed(const struct replica *r)
{
    SCOPED_ARENA(a);
    struct store_hole rows[RANGES - 1];
    row_ranges(r, a, rows);
    bool is_needed = false;
    for (size_t i = 0; i < RANGES - 1; i++) {
        is_needed |= store_has_hole(r->state->store, rows[i].start, rows[i].end);
    }
    return is_needed;
}

/* ---- the peer ---- */

struct patch_reading {
    struct store *store;
    struct store_snapshot *snapshot;
    struct slice start;
    struct buf end, pairs;
    struct status *st;
};

/* Runs on a worker. It lowers the end if the keys are too many for one patch. */
static void read_patch(void *arg)
{
    struct patch_reading *x = arg;
    struct store_iter *it = store_iter_create_bulk(x->store, x->snapshot);
    store_iter_end_at(it, buf_slice(&x->end));
    for (store_iter_seek(it, x->start);
         store_iter_valid(it) && slice_cmp(store_iter_key(it), buf_slice(&x->end)) < 0;
         store_iter_next(it)) {
        if (x->pairs.len >= patch_bytes) {
            buf_clear(&x->end);
            buf_put_slice(&x->end, store_iter_key(it));
            break;
        }
        buf_put_bytes(&x->pairs, store_iter_key(it));
        buf_put_bytes(&x->pairs, store_iter_value(it));
    }
    x->st = store_iter_close(it, NULL);
}

static struct status *supply(struct fiber *f, struct replica *r, struct arena *a,
                             const Sherd__V1__PatchRequest *q, Sherd__V1__PatchReply *reply)
{
    struct slice start = pb_slice(q->range->start), end = pb_slice(q->range->end);
    TRY(await_index(f, r, bug_on(BUG_PATCH_FROM_BEHIND) ? 0 : q->index));
    if (r->state->epoch != q->epoch || !has_rows(r, a, start, end)) {
        return status_new(UNAVAILABLE, "its range has changed");
    }
    struct patch_reading x = {.store = r->state->store, .start = start};
    struct store_hole own;
    bool has_hole = first_hole(x.store, a, start, end, &own);
    reply->index = group_applied_index(r->group);
    if (has_hole && slice_eq(own.start, start)) {
        reply->is_hole = true;
        reply->end = pb_bytes_in(a, own.end);
        return NULL;
    }
    buf_put_slice(&x.end, has_hole ? own.start : end);
    x.snapshot = store_snapshot_create(x.store);
    struct worker *worker = worker_create(r->server->loop, "patch");
    fiber_run_on(f, worker, read_patch, &x);
    worker_destroy(worker);
    store_snapshot_destroy(x.store, x.snapshot);
    reply->end = pb_bytes_in(a, buf_slice(&x.end));
    reply->pairs = pb_bytes_in(a, buf_slice(&x.pairs));
    buf_deinit(&x.end);
    buf_deinit(&x.pairs);
    return x.st;
}

struct status *patch_handle(struct fiber *f, struct rpc_context *ctx, const void *request,
                            void **out_reply, void *handler_ctx)
{
    struct shard_server *s = handler_ctx;
    const Sherd__V1__PatchRequest *q = request;
    Sherd__V1__PatchReply *reply = *out_reply = ARENA_NEW(ctx->arena, Sherd__V1__PatchReply);
    sherd__v1__patch_reply__init(reply);
    struct replica *r = server_replica(s, q->shard_id);
    if (q->range == NULL) {
        return status_new(INVALID, "a request for a patch has no range");
    }
    if (r == NULL || s->is_stopping) {
        return status_new(UNAVAILABLE, "it is not open on its node");
    }
    replica_enter(r);
    struct status *st = supply(f, r, ctx->arena, q, reply);
    replica_leave(r);
    return st;
}

/* ---- the replica with the hole ---- */

void patch_record(struct replica *r, struct store_batch *batch)
{
    struct patching *p = &r->patching;
    if (p->recorded != NULL && store_batch_bytes(p->recorded) <= RECORDED_BYTES_MAX) {
        store_batch_copy(batch, p->start, p->end, p->recorded);
    }
}

/* The peer's rows may be wrong in a way that no checksum shows, so the replica stops being a witness. */
static struct status *write_patch(struct replica *r, struct slice end, struct slice pairs)
{
    struct shard_state *state = r->state;
    struct patching *p = &r->patching;
    struct store_batch *batch = store_batch_create(state->store);
    struct reader in;
    reader_init(&in, pairs);
    bool is_inside = true;
    while (is_inside && reader_ok(&in) && reader_left(&in) > 0) {
        struct slice key = read_bytes(&in), value = read_bytes(&in);
        is_inside = slice_cmp(key, p->start) >= 0 && slice_cmp(key, end) < 0;
        store_batch_put(batch, key, value);
    }
    if (!bug_on(BUG_PATCH_DROPS_WRITES)) {
        store_batch_copy(p->recorded, p->start, end, batch);
    }
    SCOPED_BUF(witness);
    state_key(&witness, r->shard_id, 'I');
    store_batch_delete(batch, buf_slice(&witness));
    struct status *st = is_inside ? reader_finish(&in, "a patch")
                                  : status_new(INVALID, "its patch has keys of another range");
    if (st == NULL) {
        state_forget_copies(state);
        st = store_patch(state->store, p->start, end, batch);
    }
    store_batch_destroy(batch);
    return st;
}

static struct status *fetch(struct fiber *f, struct replica *r, uint64_t node_id, struct arena *a,
                            Sherd__V1__PatchReply **out)
{
    struct patching *p = &r->patching;
    Sherd__V1__KeyRange range = SHERD__V1__KEY_RANGE__INIT;
    Sherd__V1__PatchRequest q = SHERD__V1__PATCH_REQUEST__INIT;
    range.start = pb_bytes_in(a, p->start);
    range.end = pb_bytes_in(a, p->end);
    q.shard_id = r->shard_id;
    q.epoch = r->state->epoch;
    q.index = group_applied_index(r->group);
    q.range = &range;
    uint64_t unrecorded = r->state->unbatched_changes;
    fiber_set_deadline(f, loop_now_ns(r->server->loop) + ms_to_ns(CALL_MS));
    struct status *st =
        rpc_call(f, r->server->o.rpc, node_id, RPC_SHARD_PATCH, &q, a, (void **)out);
    fiber_set_deadline(f, 0);
    TRY(st);
    struct slice end = pb_slice((*out)->end);
    if (slice_cmp(end, p->start) <= 0 || slice_cmp(end, p->end) > 0) {
        return status_new(INVALID, "its patch is of another range");
    }
    if ((*out)->is_hole) {
        return NULL;
    }
    TRY(await_index(f, r, (*out)->index));
    if (r->state->epoch != q.epoch || r->state->unbatched_changes != unrecorded ||
        store_batch_bytes(p->recorded) > RECORDED_BYTES_MAX) {
        return status_new(CONFLICT, "too much has changed during the transfer");
    }
    return write_patch(r, end, pb_slice((*out)->pairs));
}

/* Asks the members in turn for the beginning of the hole, starting with the one that has answered last.
 * Returns the key up to which the hole is patched, or else up to which no member can help. */
static struct slice patch_beginning(struct fiber *f, struct replica *r, struct store_hole hole,
                                    struct arena *a)
{
    struct patching *p = &r->patching;
    struct group_replica members[GROUP_REPLICAS_MAX];
    size_t count = group_config(r->group, members, GROUP_REPLICAS_MAX);
    struct slice next = hole.end;
    for (size_t i = 0; i < count && count <= GROUP_REPLICAS_MAX; i++, p->turn++) {
        uint64_t node_id = members[p->turn % count].node_id;
        if (node_id == r->server->o.node_id || status_consume(check_exact(r)) ||
            !has_rows(r, a, hole.start, hole.end)) {
            continue;
        }
        Sherd__V1__PatchReply *reply = NULL;
        p->start = hole.start;
        p->end = hole.end;
        p->recorded = store_batch_create(r->state->store);
        struct status *st = fetch(f, r, node_id, a, &reply);
        store_batch_destroy(p->recorded);
        p->recorded = NULL;
        if (st != NULL) {
            LOGD("shard", "shard %" PRIu64 " has got no patch from node %" PRIu64 ": %s",
                 r->shard_id, node_id, st->message);
            status_free(st);
        } else if (reply->is_hole) {
            next = min_key(next, pb_slice(reply->end));
        } else {
            metric_add(r->server->m_patched_bytes, (int64_t)reply->pairs.len);
            cond_broadcast(&r->server->patched);
            return pb_slice(reply->end);
        }
    }
    p->next_ns = loop_now_ns(r->server->loop) + ms_to_ns(PAUSE_MS);
    return next;
}

static bool may_go_on(struct fiber *f, const struct replica *r)
{
    return !fiber_is_cancelled(f) && !status_consume(check_exact(r)) &&
           !store_is_behind(r->state->store) && space_level() < SPACE_DEPLETED;
}

static void run_pass(struct fiber *f, struct shard_server *s, void *arg)
{
    struct replica *r = arg;
    SCOPED_ARENA(a);
    SCOPED_BUF(from);
    struct store_hole rows[RANGES - 1];
    row_ranges(r, a, rows);
    for (size_t i = 0; i < RANGES - 1; i++) {
        buf_clear(&from);
        buf_put_slice(&from, rows[i].start);
        while (may_go_on(f, r)) {
            SCOPED_ARENA(step);
            struct store_hole hole;
            if (!first_hole(s->o.state, step, arena_copy(step, buf_slice(&from)), rows[i].end,
                            &hole)) {
                break;
            }
            buf_clear(&from);
            buf_put_slice(&from, patch_beginning(f, r, hole, step));
        }
    }
    r->patching.is_running = false;
    replica_leave(r);
}

void patch_consider(struct replica *r)
{
    struct patching *p = &r->patching;
    if (!p->is_running && loop_now_ns(r->server->loop) >= p->next_ns && !r->server->is_stopping &&
        !status_consume(check_exact(r))) {
        p->is_running = true;
        replica_enter(r);
        server_spawn(r->server, run_pass, r);
    }
}

/* ---- requests that meet a hole ---- */

static uint64_t shard_of(const void *request)
{
    const ProtobufCFieldDescriptor *field = protobuf_c_message_descriptor_get_field_by_name(
        ((const ProtobufCMessage *)request)->descriptor, "shard_id");
    uint64_t shard_id = 0;
    ASSERT(field != NULL && field->type == PROTOBUF_C_TYPE_UINT64);
    memcpy(&shard_id, (const char *)request + field->offset, sizeof(shard_id));
    return shard_id;
}

static struct status *still_damaged(const struct shard_server *s, uint64_t shard_id)
{
    return status_hint(status_new(CORRUPT,
                                  "rows of shard %" PRIu64 " are in a damaged file on node %" PRIu64
                                  ", and no other replica has supplied them",
                                  shard_id, s->o.node_id),
                       "\"sherd status\" names the file. Start the nodes that are down. If no "
                       "replica has these rows, try REINDEX, which suffices if only an index is "
                       "damaged. Otherwise drop their table and restore it from a backup, or see "
                       "sherdd --salvage.");
}

struct status *patch_retry(struct fiber *f, struct rpc_context *ctx, const void *request,
                           void **out_reply, struct shard_server *s, rpc_handler handler,
                           struct status *st)
{
    uint64_t until_ns = loop_now_ns(s->loop) + ms_to_ns(REQUEST_WAIT_MS);
    while (store_is_hole_error(st)) {
        status_free(st);
        struct replica *r = server_replica(s, shard_of(request));
        if (r == NULL || r->group == NULL || s->is_stopping) {
            return rpc_not_leader(0);
        }
        patch_consider(r);
        if (r->part == NULL) { /* The leader can serve what a follower was asked for. */
            return replica_not_leader(r);
        }
        struct group_replica member;
        uint64_t now_ns = loop_now_ns(s->loop), look_ns = now_ns + ms_to_ns(REQUEST_LOOK_MS);
        if (now_ns >= until_ns || group_config(r->group, &member, 1) <= 1) {
            return still_damaged(s, r->shard_id);
        }
        uint64_t outer = fiber_deadline(f);
        fiber_set_deadline(f, outer != 0 && outer < look_ns ? outer : look_ns);
        status_free(cond_wait(f, &s->patched));
        fiber_set_deadline(f, outer);
        TRY(fiber_check(f));
        st = handler(f, ctx, request, out_reply, s);
    }
    return st;
}
