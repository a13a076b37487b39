/* See load.h. */
#include "load.h"

#include "base/loops.h"
#include "base/scoped.h"
#include "load_samples.h"
#include "server_impl.h"

#define PERIOD_MS 900u /* a little less than heartbeats are apart */
#define WARM_US (CPU_LOOP_US / 20)
#define COLD_US (CPU_LOOP_US / 50)
#define SAMPLE_EVERY_MS 10u /* of CPU time */
#define KEYS_LOOKED_AT_MAX 32u

static void drop_samples(struct shard_load *l)
{
    load_samples_destroy(l->samples);
    l->samples = NULL;
}

void shard_load_deinit(struct shard_load *l)
{
    drop_samples(l);
    table_counts_clear(&l->tables);
    table_counts_clear(&l->closed_tables);
}

/* ---- sampling ---- */

static void widen(struct load_request *x, struct slice key)
{
    x->low = slice_cmp(key, x->low) < 0 ? key : x->low;
    x->high = slice_cmp(key, x->high) > 0 ? key : x->high;
}

static void widen_by_work(struct load_request *x, const struct work *w)
{
    size_t looked_at = 0;
    LIST_FOREACH(it, &w->owner.holds)
    {
        if (++looked_at > KEYS_LOOKED_AT_MAX) {
            break;
        }
        widen(x, LIST_ITEM(it, struct lock_hold, of_owner)->lock->node.key);
    }
    for (size_t i = 0; i < w->span_count && i < KEYS_LOOKED_AT_MAX; i++) {
        widen(x, w->spans[i].start);
    }
}

/* Returns false if the read has no key. `pick` chooses among several. */
static bool describe_read(const Sherd__V1__ReadRequest *q, uint32_t pick, struct arena *a,
                          struct load_request *out)
{
    struct fragment *fr = NULL;
    if (status_consume(fragment_decode(a, slice_make(q->fragment.data, q->fragment.len), &fr)) ||
        fr->nspans == 0) {
        return false;
    }
    const struct key_span *picked = &fr->spans[pick % (uint32_t)fr->nspans];
    const struct key_span *last = &fr->spans[fr->nspans - 1];
    out->key = picked->start;
    out->is_point = picked->is_point;
    out->low = fr->spans[0].start;
    out->high = last->is_point || last->end.len == 0 ? last->start : last->end;
    return true;
}

static bool describe_write(const Sherd__V1__WriteRequest *q, uint32_t pick, struct arena *a,
                           struct load_request *out)
{
    out->is_write = true;
    if (q->n_ops == 0) {
        return q->change != NULL && describe_read(q->change, pick, a, out);
    }
    const Sherd__V1__KeyOp *picked = q->ops[pick % q->n_ops];
    out->key = out->low = out->high = slice_make(picked->key.data, picked->key.len);
    out->is_point = picked->kind != SHERD__V1__OP_KIND__OP_ABSENT;
    for (size_t i = 0; i < q->n_ops && i < KEYS_LOOKED_AT_MAX; i++) {
        widen(out, slice_make(q->ops[i]->key.data, q->ops[i]->key.len));
    }
    return true;
}

static void take_sample(struct replica *r, const Sherd__V1__ReadRequest *read,
                        const Sherd__V1__WriteRequest *write)
{
    SCOPED_ARENA(a);
    struct load_request x = {0};
    uint32_t pick = (uint32_t)loop_random(r->server->loop);
    if (read != NULL ? !describe_read(read, pick, a, &x) : !describe_write(write, pick, a, &x)) {
        return;
    }
    const Sherd__V1__TxnRef *txn = read != NULL ? read->txn : write->txn;
    if (txn != NULL && txn->id != NULL) {
        const struct work *w = part_find_by_id(r->part, txn_id_from(txn->id));
        if (w != NULL) {
            widen_by_work(&x, w);
        }
    }
    if (state_holds(r->state, x.key)) {
        load_samples_add(r->load.samples, &x);
    }
}

void shard_load_end(struct replica *r, struct fiber *f, uint32_t weight,
                    const Sherd__V1__ReadRequest *read, const Sherd__V1__WriteRequest *write)
{
    uint64_t ns = fiber_meter_stop(f);
    cpu_sampler_add(&r->load.requests, weight, ns);
    struct load_samples *samples = r->load.samples;
    if (samples == NULL || r->part == NULL) {
        return;
    }
    /* A commit has no keys. Its time counts for the next read or write. */
    samples->unsampled_ns += weight * ns;
    if (samples->unsampled_ns >= ms_to_ns(SAMPLE_EVERY_MS) && (read != NULL || write != NULL)) {
        samples->unsampled_ns = 0;
        take_sample(r, read, write);
    }
}

void shard_load_applying(struct replica *r)
{
    r->load.apply_weight = cpu_sampler_draw(&r->load.applies);
    if (r->load.apply_weight != 0) {
        r->load.apply_from_ns = loop_cpu_ns(r->server->loop);
    }
}

void shard_load_applied(struct replica *r)
{
    struct shard_load *l = &r->load;
    if (l->apply_weight == 0) {
        return;
    }
    uint64_t ns = loop_cpu_ns(r->server->loop) - l->apply_from_ns;
    cpu_sampler_add(&l->applies, l->apply_weight, ns);
    if (l->samples != NULL) {
        l->samples->unsampled_ns += l->apply_weight * ns;
    }
    l->apply_weight = 0;
}

/* ---- reporting ---- */

/* No gain in speed is worth the end of a transaction that is large, or cannot be run again. Short ones
 * do not count: a busy shard always has some, and a move or a split waits for them (part_spare()). */
static bool may_follow_load(const struct part *p)
{
    LIST_FOREACH(it, &p->works)
    {
        const struct work *w = LIST_ITEM(it, struct work, link);
        bool is_long = loop_now_ns(p->env->loop) - w->began_ns > ms_to_ns(SHARD_SPARE_MS);
        if ((w->cannot_rerun && is_long) || w->pieces != NULL) {
            return false;
        }
    }
    return true;
}

static void close_period(struct replica *r, uint64_t now_ns)
{
    struct shard_load *l = &r->load;
    uint64_t period_ms = (now_ns - l->period_from_ns) / 1000000;
    if (period_ms < PERIOD_MS) {
        return;
    }
    uint64_t us = (cpu_sampler_take(&l->requests) + cpu_sampler_take(&l->applies)) / period_ms;
    l->cpu_us = us < CPU_LOOP_US ? (uint32_t)us : CPU_LOOP_US;
    l->disk_wait_ms = (uint32_t)(l->disk_wait_ns / period_ms / 1000);
    l->disk_wait_ns = 0;
    l->period_from_ns = now_ns;
    table_counts_clear(&l->closed_tables);
    l->closed_tables = l->tables;
    l->closed_ms = period_ms;
    l->tables = (struct table_counts){0};
    if (r->part == NULL || l->cpu_us < COLD_US) {
        drop_samples(l);
    } else if (l->cpu_us >= WARM_US && l->samples == NULL) {
        l->samples = load_samples_create();
    }
}

static uint32_t busiest_table(const struct table_counts *all)
{
    struct table_count best = {0};
    for (uint32_t i = 0; i < all->cap; i++) {
        best = all->slots[i].requests > best.requests ? all->slots[i] : best;
    }
    return best.table_id;
}

void shard_load_report(struct replica *r, uint64_t now_ns, Sherd__V1__ReplicaStatus *out)
{
    close_period(r, now_ns);
    out->cpu_us = r->load.cpu_us;
    out->loop = loop_index(r->server->loop);
    callers_report(&r->callers, now_ns, out);
    out->busiest_table = busiest_table(&r->load.closed_tables);
    out->disk_wait_ms = r->load.disk_wait_ms;
    out->has_costly_txn = r->part != NULL && !may_follow_load(r->part);
    if (r->part == NULL || out->has_costly_txn) {
        out->caller_node = out->caller_rate = out->write_rate = 0;
    }
}

uint32_t shard_load_cpu_us(const struct replica *r)
{
    return r->load.cpu_us;
}

/* ---- splitting ---- */

/* A sample may be the bound of a range, or a key that was cut. The border is the key of the first
 * stored row from there on. */
static struct status *row_key_from(const struct replica *r, struct slice from, struct arena *a,
                                   ProtobufCBinaryData *out)
{
    SCOPED_BUF(start);
    SCOPED_BUF(end);
    mvcc_bound(&start, 'd', from, false);
    mvcc_bound(&end, 'd', buf_slice(&r->state->end), true);
    struct store_iter *it = store_iter_create(r->state->store, NULL);
    store_iter_end_at(it, buf_slice(&end));
    store_iter_seek(it, buf_slice(&start));
    if (store_iter_valid(it) && slice_cmp(store_iter_key(it), buf_slice(&end)) < 0) {
        struct slice key = slice_make(store_iter_key(it).data + 1, store_iter_key(it).len - 1);
        if (slice_cmp(key, buf_slice(&r->state->start)) > 0) {
            *out = pb_bytes_in(a, key);
        }
    }
    return store_iter_close(it, NULL);
}

struct status *shard_load_split_point(struct replica *r, struct arena *a,
                                      Sherd__V1__SplitPointReply *reply)
{
    if (r->load.samples == NULL || r->part == NULL) {
        return NULL;
    }
    struct slice hot_key = {0};
    reply->hot_spot = (uint32_t)load_samples_hot_spot(r->load.samples, &hot_key);
    reply->hot_key = pb_bytes_in(a, hot_key);
    struct load_border border = load_samples_border(r->load.samples);
    if (border.key.len == 0 || !may_follow_load(r->part)) {
        return NULL;
    }
    reply->cut_percent = border.cut_percent;
    return row_key_from(r, border.key, a, &reply->key);
}
