/*
 * Compaction behind removed keys, on every replica.
 *
 * LevelDB keeps a removed key, and a marker for it, until writes nearby happen to compact them, which
 * in a dropped table they never do. The disk stays full, and a scan of the neighbouring table steps
 * over all of them in one call. So each replica notes where keys were removed (state.h), and has that
 * range compacted once they are a fair share of it.
 */
#include "base/log.h"
#include "server_impl.h"

struct compaction {
    struct store *store;
    struct removed_keys keys;
    struct status *st;
};

/* A file of the lowest level is written anew only when one above overlaps it: the markers of two keys
 * that cannot exist (no key is a prefix of another) make that one. */
static void compact(void *arg)
{
    struct compaction *c = arg;
    buf_put_slice(&c->keys.low, slice_make("\0swept", 6));
    buf_put_slice(&c->keys.high, slice_make("\0swept", 6));
    struct slice low = buf_slice(&c->keys.low), high = buf_slice(&c->keys.high);
    struct store_batch *b = store_batch_create(c->store);
    store_batch_delete(b, low);
    store_batch_delete(b, high);
    c->st = store_flush(c->store);
    if (c->st == NULL) {
        c->st = store_write(c->store, b, false);
    }
    store_batch_destroy(b);
    if (c->st == NULL) {
        store_compact(c->store, low, high);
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

/* Takes the range with the most removed keys from its replica. */
static bool take_due(struct shard_server *s, struct removed_keys *out)
{
    struct removed_keys *most = NULL;
    struct replica *r, *tmp;
    HASH_ITER(hh, s->replicas, r, tmp)
    {
        for (int space = 0; r->state != NULL && space < 3; space++) {
            struct removed_keys *k = &r->state->removed[space];
            if ((most == NULL || k->count > most->count) && is_due(s->o.state, k)) {
                most = k;
            }
        }
    }
    if (most != NULL) {
        *out = *most;
        *most = (struct removed_keys){0};
    }
    return most != NULL;
}

static void sweep(struct fiber *f, struct shard_server *s, void *arg)
{
    (void)arg;
    struct compaction c = {.store = s->o.state};
    while (!status_consume(fiber_sleep(f, ms_to_ns(SHARD_SWEEP_MS))) && take_due(s, &c.keys)) {
        struct worker *w = worker_create(s->loop, "sweep"); /* splits wait for the server's */
        fiber_run_on(f, w, compact, &c);
        worker_destroy(w);
        buf_deinit(&c.keys.low);
        buf_deinit(&c.keys.high);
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
    if (!s->is_sweeping && !s->is_stopping &&
        (k[0].count >= SHARD_SWEEP_KEYS || k[1].count >= SHARD_SWEEP_KEYS ||
         k[2].count >= SHARD_SWEEP_KEYS)) {
        s->is_sweeping = true;
        server_spawn(s, sweep, NULL);
    }
}
