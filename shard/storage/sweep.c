/*
 * Compaction behind removed keys, on every replica.
 *
 * LevelDB keeps a removed key, and a marker for it, until writes nearby happen to compact them, which
 * in a dropped table they never do. The disk stays full, and a scan of the neighbouring table steps
 * over all of them in one call. So each replica notes where keys were removed (state.h), and has that
 * range compacted once they are a fair share of it, or when VACUUM asks for it. A snapshot of the
 * store makes a compaction keep removed keys, so they stay noted until one has run without any.
 *
 * Those notes miss the records of commits, journals and metadata, and are lost when a replica closes.
 * Deletion markers are too small to fill a level, so they would pile up, and with them the values
 * that they hide. A *store sweep* therefore follows the deletions of the store as a whole.
 */
#include "base/disk/space.h"
#include "base/log.h"
#include "base/store/range.h"
#include "base/store/sizes.h"
#include "server_impl.h"

/* A sweep also rewrites the upper levels, so sweeps get only a tenth of the time. */
enum { REST_FACTOR = 9, REST_MS_MAX = 60000 };
enum { STORE_SWEEP_DELAY_MS = 4 * 60000, SMALL_STORE_BYTES = 256 << 20 };

struct compaction {
    struct store *store;
    struct key_range range;
    bool has_snapshots; /* when it began */
    struct status *st;
};

static void compact(void *arg)
{
    struct compaction *c = arg;
    c->st = store_flush(c->store);
    if (c->st == NULL) {
        store_compact(c->store, buf_slice(&c->range.start), buf_slice(&c->range.end));
    }
}

static bool is_due(struct store *s, const struct removed_keys *k)
{
    return k->count >= SHARD_SWEEP_KEYS &&
           store_approximate_size(s, buf_slice(&k->low), buf_slice(&k->high)) <=
               k->count * SHARD_SWEEP_BYTES_EACH;
}

bool sweep_is_due(const struct shard_state *st)
{
    return is_due(st->store, &st->removed[0]) || is_due(st->store, &st->removed[1]);
}

static struct removed_keys *find_wanted(const struct replica *r)
{
    for (int space = 0; r->state != NULL && space < REMOVED_SPACES; space++) {
        if (r->state->removed[space].wanted.start.len != 0) {
            return &r->state->removed[space];
        }
    }
    return NULL;
}

/* Removed keys outside of the wanted range stay noted. */
static void take_range(struct removed_keys *k, struct compaction *c)
{
    if (k->wanted.start.len != 0) {
        c->range = k->wanted;
        k->wanted = (struct key_range){0};
    } else {
        c->range = (struct key_range){0};
        buf_put_slice(&c->range.start, buf_slice(&k->low));
        buf_put_slice(&c->range.end, buf_slice(&k->high));
    }
    c->has_snapshots = store_has_snapshots(c->store);
    if (!c->has_snapshots && slice_cmp(buf_slice(&c->range.start), buf_slice(&k->low)) <= 0 &&
        slice_cmp(buf_slice(&k->high), buf_slice(&c->range.end)) <= 0) {
        k->count = 0;
        buf_clear(&k->high);
    }
}

static uint64_t unswept_deletions(const struct shard_server *s)
{
    return store_deletions(s->o.state) - s->store_sweep.deletions;
}

static bool is_store_due(const struct shard_server *s)
{
    return s->store_sweep.due_ns != 0 && loop_now_ns(s->loop) >= s->store_sweep.due_ns;
}

/* A large store would take too long, so only the shards' own records are swept there (state.h). */
static bool take_store(struct shard_server *s, struct compaction *c)
{
    struct slice start = slice_str(""), end = slice_str("\xff");
    if (store_approximate_size(c->store, start, end) > SMALL_STORE_BYTES) {
        start = slice_str("g");
        end = slice_str("h");
    }
    s->store_sweep.due_ns = 0;
    if (store_approximate_size(c->store, start, end) > unswept_deletions(s) * SHARD_SWEEP_BYTES_EACH) {
        return false;
    }
    s->store_sweep.deletions = store_deletions(c->store);
    *c = (struct compaction){.store = c->store};
    buf_put_slice(&c->range.start, start);
    buf_put_slice(&c->range.end, end);
    return true;
}

/* Takes a range that VACUUM waits for, or else the store, or else the range with the most removed keys. */
static bool take_due(struct shard_server *s, struct compaction *out)
{
    struct removed_keys *most = NULL;
    struct replica *r, *tmp;
    HASH_ITER(hh, s->replicas, r, tmp)
    {
        if (find_wanted(r) != NULL) {
            take_range(find_wanted(r), out);
            s->swept_shard = r->shard_id;
            return true;
        }
        for (int space = 0; r->state != NULL && space < REMOVED_SPACES; space++) {
            struct removed_keys *k = &r->state->removed[space];
            if ((most == NULL || k->count > most->count) && is_due(s->o.state, k)) {
                most = k;
                s->swept_shard = r->shard_id;
            }
        }
    }
    if (is_store_due(s) && take_store(s, out)) {
        s->swept_shard = 0;
        return true;
    }
    if (most != NULL) {
        take_range(most, out);
    }
    return most != NULL;
}

static bool is_awaited(const struct shard_server *s)
{
    const struct replica *r = s->replicas;
    while (r != NULL && find_wanted(r) == NULL) {
        r = r->hh.next;
    }
    return r != NULL;
}

/* It ends early if VACUUM waits. While the disk is low on space, it is as short as can be.
 * After a compaction under snapshots, it lasts until they are gone, but at most REST_MS_MAX. */
static struct status *rest(struct fiber *f, struct shard_server *s, const struct compaction *last,
                           uint64_t ms)
{
    for (uint64_t slept_ms = 0; slept_ms < REST_MS_MAX && !is_awaited(s); slept_ms += SHARD_SWEEP_MS) {
        if (slept_ms >= ms && !(last->has_snapshots && store_has_snapshots(last->store))) {
            break;
        }
        TRY(fiber_sleep(f, ms_to_ns(SHARD_SWEEP_MS)));
        ms = space_level() >= SPACE_LOW ? 0 : ms;
    }
    return fiber_check(f);
}

static void sweep(struct fiber *f, struct shard_server *s, void *arg)
{
    (void)arg;
    struct compaction c = {.store = s->o.state};
    uint64_t rest_ms = SHARD_SWEEP_MS;
    while (!status_consume(rest(f, s, &c, rest_ms)) && take_due(s, &c)) {
        uint64_t began_ns = loop_clock_ns(s->loop);
        struct worker *w = worker_create(s->loop, "sweep"); /* splits wait for the server's */
        fiber_run_on(f, w, compact, &c);
        worker_destroy(w);
        rest_ms = SHARD_SWEEP_MS + REST_FACTOR * (loop_clock_ns(s->loop) - began_ns) / ms_to_ns(1);
        buf_deinit(&c.range.start);
        buf_deinit(&c.range.end);
        s->swept_shard = 0;
        cond_broadcast(&s->quiet);
        if (c.st != NULL) { /* the store tells its next writer the same, who ends the node */
            LOGW("shard", "removed rows were not compacted: %s", c.st->message);
            status_free(c.st);
        }
    }
    s->is_sweeping = false;
}

void sweep_consider(struct replica *r)
{
    struct shard_server *s = r->server;
    const struct removed_keys *k = r->state->removed;
    if (s->store_sweep.due_ns == 0 && unswept_deletions(s) >= SHARD_SWEEP_KEYS) {
        s->store_sweep.due_ns = loop_now_ns(s->loop) + ms_to_ns(STORE_SWEEP_DELAY_MS);
    }
    if (!s->is_sweeping && !s->is_stopping &&
        (k[0].count >= SHARD_SWEEP_KEYS || k[1].count >= SHARD_SWEEP_KEYS ||
         k[2].count >= SHARD_SWEEP_KEYS || find_wanted(r) != NULL || is_store_due(s))) {
        s->is_sweeping = true;
        server_spawn(s, sweep, NULL);
    }
}

struct status *sweep_await(struct fiber *f, struct replica *r)
{
    struct shard_server *s = r->server;
    while (s->is_sweeping && (find_wanted(r) != NULL || s->swept_shard == r->shard_id)) {
        TRY(r->is_closing ? replica_not_leader(r) : cond_wait(f, &s->quiet));
    }
    return NULL;
}
