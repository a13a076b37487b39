/*
 * See quarantine.h. The note in the store is 'g' | group id | 'Z', and holds the replica's id. The
 * copy is a LevelDB database with all keys of the replica.
 */
#include "quarantine.h"

#include "base/log.h"
#include "base/scoped.h"
#include "metadata/replica_check.h"
#include "replication/repair.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum {
    RANGES = sizeof(MVCC_SPACES), /* the spaces and the group's own records */
    COPY_BATCH_BYTES = 1 << 20,
    HAND_OVER_MS = 2000,
    STOP_AGAIN_MS = 20,
};

/* ---- the copy ---- */

struct copy {
    struct store *from;
    struct store_snapshot *snapshot;
    struct key_range ranges[RANGES];
    size_t range_count;
    char *path;
    struct status *st;
};

static struct status *copy_range(const struct copy *c, const struct key_range *range,
                                 struct store *to)
{
    struct store_batch *batch = store_batch_create(to);
    struct store_iter *it = store_iter_create_bulk(c->from, c->snapshot);
    struct status *st = NULL;
    store_iter_end_at(it, buf_slice(&range->end));
    for (store_iter_seek(it, buf_slice(&range->start));
         st == NULL && store_iter_valid(it) &&
         slice_cmp(store_iter_key(it), buf_slice(&range->end)) < 0;
         store_iter_next(it)) {
        store_batch_put(batch, store_iter_key(it), store_iter_value(it));
        if (store_batch_bytes(batch) >= COPY_BATCH_BYTES) {
            st = store_write(to, batch, false);
            store_batch_clear(batch);
        }
    }
    st = store_iter_close(it, st);
    if (st == NULL) {
        st = store_write(to, batch, false);
    }
    store_batch_destroy(batch);
    return st;
}

static struct status *check_space(const struct copy *c)
{
    uint64_t bytes = 0;
    for (size_t i = 0; i < c->range_count; i++) {
        bytes += store_approximate_size(c->from, buf_slice(&c->ranges[i].start),
                                        buf_slice(&c->ranges[i].end));
    }
    if (store_free_bytes(c->from) < bytes) {
        return status_new(LIMIT, "the disk has too little room for another %" PRIu64 " MB",
                          (bytes >> 20) + 1);
    }
    return NULL;
}

/* A copy that a crash has interrupted is completed, as the same keys are put again. */
static struct status *copy_into(const struct copy *c, const char *path)
{
    TRY(check_space(c));
    struct store *to = NULL;
    struct store_options options = {.write_buffer_bytes = 4 << 20, .replayed = true};
    TRY(store_leveldb_open(path, &options, &to));
    struct status *st = NULL;
    for (size_t i = 0; i < c->range_count && st == NULL; i++) {
        st = copy_range(c, &c->ranges[i], to);
    }
    if (st == NULL) {
        st = store_flush(to);
    }
    store_close(to);
    return st;
}

/* Runs on a worker. The directory gets its final name when it is complete. */
static void make_copy(void *arg)
{
    struct copy *c = arg;
    if (access(c->path, F_OK) == 0) {
        return;
    }
    char *partial = mem_printf("%s.partial", c->path);
    c->st = copy_into(c, partial);
    if (c->st == NULL && rename(partial, c->path) != 0) {
        c->st = status_new(IO, "could not rename \"%s\": %s", partial, strerror(errno));
    }
    mem_free(partial);
}

static void keep_copy(struct fiber *f, struct replica *r)
{
    struct shard_server *s = r->server;
    struct copy c = {.from = s->o.state,
                     .snapshot = store_snapshot_create(s->o.state),
                     .path = mem_printf("%s/diverged/shard-%" PRIu64 "-replica-%" PRIu64,
                                        s->o.data_dir, r->shard_id, group_replica_id(r->group))};
    c.range_count = state_ranges(r->state, c.ranges, RANGES);
    ASSERT(c.range_count <= RANGES);
    struct worker *worker = worker_create(s->loop, "quarantine");
    fiber_run_on(f, worker, make_copy, &c);
    worker_destroy(worker);
    if (c.st == NULL) {
        LOGW("shard", "a copy of the diverged replica of shard %" PRIu64 " is kept in \"%s\"",
             r->shard_id, c.path);
    } else {
        LOGE("shard", "no copy of the diverged replica of shard %" PRIu64 " is kept: %s",
             r->shard_id, c.st->message);
    }
    for (size_t i = 0; i < c.range_count; i++) {
        buf_deinit(&c.ranges[i].start);
        buf_deinit(&c.ranges[i].end);
    }
    store_snapshot_destroy(c.from, c.snapshot);
    status_free(c.st);
    mem_free(c.path);
}

/* ---- stopping ---- */

static struct status *stop_group(struct fiber *f, struct replica *r)
{
    if (group_role(r->group) == GROUP_LEADER_READY) {
        /* If this fails, the others elect a leader once this one is silent. */
        fiber_set_deadline(f, loop_now_ns(r->server->loop) + ms_to_ns(HAND_OVER_MS));
        status_consume(group_transfer(f, r->group, 0));
        fiber_set_deadline(f, 0);
    }
    while (!group_stop(r->group, "its rows differ from those of the majority")) {
        TRY(fiber_sleep(f, ms_to_ns(STOP_AGAIN_MS)));
    }
    return NULL;
}

static struct status *write_note(struct fiber *f, struct replica *r)
{
    SCOPED_BUF(key);
    uint8_t value[8];
    state_key(&key, r->shard_id, 'Z');
    set_u64(value, group_replica_id(r->group));
    struct store_batch *batch = store_batch_create(r->state->store);
    store_batch_put(batch, buf_slice(&key), slice_make(value, sizeof(value)));
    struct status *st = server_flush(f, r->server, batch);
    store_batch_destroy(batch);
    return st;
}

static void run_quarantine(struct fiber *f, struct shard_server *s, void *arg)
{
    struct replica *r = arg;
    struct status *st = stop_group(f, r);
    if (st == NULL) {
        st = write_note(f, r);
    }
    if (st != NULL) {
        LOGW("shard", "stopping the diverged replica of shard %" PRIu64 ": %s", r->shard_id,
             st->message);
        status_free(st);
    } else if (s->o.data_dir != NULL) {
        keep_copy(f, r);
    }
    replica_leave(r);
}

static void begin(struct replica *r)
{
    replica_stop_serving(r);
    replica_enter(r);
    server_spawn(r->server, run_quarantine, r);
}

void quarantine_consider(struct replica *r)
{
    SCOPED_BUF(key);
    replica_diverged_key(&key, r->shard_id, group_replica_id(r->group));
    if (!r->is_diverged && meta_get(r->server->o.meta, buf_slice(&key), NULL, NULL)) {
        begin(r);
    }
}

void quarantine_resume(struct replica *r)
{
    SCOPED_BUF(key);
    SCOPED_BUF(value);
    bool is_found = false;
    if (r->fsm.lacks_state) { /* A snapshot replaces all its rows. */
        return;
    }
    state_key(&key, r->shard_id, 'Z');
    struct status *st = store_get(r->state->store, NULL, buf_slice(&key), &value, &is_found);
    if (st != NULL) { /* The metadata has the same news, only later. */
        LOGW("shard", "opening shard %" PRIu64 ": %s", r->shard_id, st->message);
        status_free(st);
    } else if (is_found && value.len == 8 && get_u64(value.data) == group_replica_id(r->group)) {
        begin(r);
    }
}
