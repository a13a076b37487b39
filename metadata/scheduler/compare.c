/*
 * Replicas of a group are compared by the checksums in their heartbeats: each runs over all entries
 * that the replica has applied, so at the same index it is the same, and once it differs it stays so.
 * Only replicas that the map names count. What was found holds until one of the two has left, or they
 * agree at a later index because one has got the other's state.
 */
#include "sched_index.h"

#include "base/log.h"
#include "base/scoped.h"

#include <inttypes.h>

static bool is_named(const struct sched_sums *x, uint64_t replica_id)
{
    for (size_t i = 0; i < x->named_count; i++) {
        if (x->named[i]->replica_id == replica_id) {
            return true;
        }
    }
    return false;
}

static bool is_odd(const struct sched_sums *x, const struct sched_sum *s)
{
    return s->replica_id == x->odd[0].replica_id || s->replica_id == x->odd[1].replica_id;
}

static void take_sum(struct sched_sums *x, struct sched_sum s)
{
    bool is_new = s.index != 0;
    for (size_t i = 0; s.index != 0 && i < SCHED_SUMS; i++) {
        const struct sched_sum *t = &x->ring[i];
        if (t->index != s.index || !is_named(x, t->replica_id)) {
            continue;
        }
        if (t->replica_id == s.replica_id) {
            is_new = false;
        } else if (t->checksum != s.checksum && x->odd[0].index == 0) {
            x->odd[0] = *t;
            x->odd[1] = s;
        } else if (t->checksum == s.checksum && is_odd(x, t) && is_odd(x, &s) &&
                   s.index > x->odd[0].index) {
            x->odd[0] = x->odd[1] = (struct sched_sum){0};
        }
    }
    if (is_new) {
        x->ring[x->next++ % SCHED_SUMS] = s;
    }
}

void sched_sums_begin(struct sched_sums *x, Sherd__V1__ReplicaDesc *const *named, size_t count)
{
    x->named = named;
    x->named_count = count;
    x->stopped_node = 0;
    if (!is_named(x, x->odd[0].replica_id) || !is_named(x, x->odd[1].replica_id)) {
        x->odd[0] = x->odd[1] = (struct sched_sum){0};
    }
}

void sched_sums_take(struct sched_sums *x, uint64_t node_id, const Sherd__V1__ReplicaStatus *r)
{
    if (is_named(x, r->replica_id)) {
        x->stopped_node = r->is_stopped ? node_id : x->stopped_node;
        take_sum(x, (struct sched_sum){node_id, r->replica_id, r->round_index, r->round_checksum});
        take_sum(x, (struct sched_sum){node_id, r->replica_id, r->checksum_index, r->checksum});
    }
}

char *sched_sums_finding(const struct sched_sums *x, uint64_t group_id, struct arena *a)
{
    SCOPED_BUF(text);
    if (x->stopped_node == 0 && x->odd[0].index == 0) {
        return NULL;
    }
    if (group_id == META_GROUP_ID) {
        buf_printf(&text, "the metadata group: ");
    } else {
        buf_printf(&text, "shard %" PRIu64 ": ", group_id);
    }
    if (x->stopped_node != 0) {
        buf_printf(&text, "the replica on node %" PRIu64 " has stopped; its log says why",
                   x->stopped_node);
    } else {
        buf_printf(&text,
                   "the replicas on nodes %" PRIu64 " and %" PRIu64 " differ at entry %" PRIu64,
                   x->odd[0].node_id, x->odd[1].node_id, x->odd[0].index);
    }
    return arena_strndup(a, text.data, text.len);
}

static void judge(struct meta_sched *m, struct sched_shard *ss, struct arena *a)
{
    struct sched_sums *x = &ss->sums;
    bool is_judged = x->named_count > 0 && ss->diverged_pass != m->pass; /* else diverged.c tells */
    const char *finding = is_judged ? sched_sums_finding(x, ss->shard_id, a) : NULL;
    if (finding != NULL && !x->is_told) {
        LOGE("scheduler", "%s", finding);
    }
    m->differing += (uint32_t)((finding != NULL) - x->is_told);
    x->is_told = finding != NULL;
    x->named_count = 0;
}

uint32_t sched_compare(struct meta_sched *m, const Sherd__V1__MetaMembers *members)
{
    SCOPED_ARENA(a);
    struct meta_server *s = m->server;
    struct sched_shard *own = sched_shard_get(m, META_GROUP_ID);
    sched_sums_begin(&own->sums, members->replicas, members->n_replicas);
    for (size_t i = 0; i < s->seen_count; i++) {
        sched_sums_take(&own->sums, s->seen[i].node_id, &s->seen[i].metadata);
    }
    judge(m, own, a);
    for (size_t i = 0; i < m->batch_count; i++) {
        struct sched_shard *ss = m->batch[i];
        size_t count = ss->desc != NULL ? ss->desc->n_replicas : 0;
        if (ss == own) {
            continue;
        }
        sched_sums_begin(&ss->sums, count > 0 ? ss->desc->replicas : NULL, count);
        for (size_t k = 0; k < count; k++) {
            uint64_t node_id = ss->desc->replicas[k]->node_id;
            const Sherd__V1__ReplicaStatus *r = sched_report_of(m, ss, node_id);
            if (r != NULL) {
                sched_sums_take(&ss->sums, node_id, r);
            }
        }
        judge(m, ss, a);
    }
    return m->differing;
}

void sched_compare_status(struct meta_sched *m, struct arena *a, Sherd__V1__MetaStatusReply *reply)
{
    reply->differences = ARENA_ARRAY(a, char *, HASH_COUNT(m->shards) + 1);
    for (const struct sched_shard *ss = m->shards; ss != NULL; ss = ss->hh.next) {
        if (ss->sums.is_told) {
            reply->differences[reply->n_differences++] =
                sched_sums_finding(&ss->sums, ss->shard_id, a);
        }
    }
}
