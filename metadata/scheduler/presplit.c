/*
 * Pre-splits: a shard for each bucket of a hash-sharded table or index.
 *
 * A split leaves both halves on the same nodes, and a move costs far more than a split. Many buckets
 * are therefore cut in two rounds. The first makes one *piece* for each node. The pieces are then moved
 * to the nodes with the fewest replicas and cut into their buckets there, all side by side. The first
 * and the last bucket share their shards with other tables, and stay. A few buckets are simply cut
 * where they are, and spread.c moves them afterwards.
 *
 * Cutting works from the last border down, so that the left shard, whose leader is known and at work,
 * is the same in all splits. The new shards' first leaders go round its voters.
 *
 * Every step finds out whether it has been done, so the next leader can begin the job again.
 */
#include "place.h"

#include "base/log.h"
#include "base/scoped.h"

#include <inttypes.h>

#define BUCKETS_MAX 4096u
#define SCATTER_BUCKETS_MIN 64u
#define SCATTER_BYTES_MAX ((uint64_t)64 << 20) /* a piece that has more already is not moved here */
#define PIECES_AT_A_TIME 32u

struct presplit {
    struct meta_sched *m;
    const Sherd__V1__JobDesc *job;
    uint32_t pieces, next_piece;
    struct status *failed; /* the first error of a piece */
};

/* sql/codec.h: table id | index id | bucket. */
static struct slice bucket_key(const struct presplit *p, uint32_t bucket, struct arena *a)
{
    SCOPED_BUF(key);
    buf_put_u32(&key, p->job->table_id);
    buf_put_u32(&key, p->job->index_id == 0 ? 1 : p->job->index_id);
    buf_put_u16(&key, (uint16_t)bucket);
    return arena_copy(a, buf_slice(&key));
}

/* The pieces divide the buckets from 1 to the last but one. */
static uint32_t first_bucket(const struct presplit *p, uint32_t piece)
{
    return 1 + piece * (p->job->buckets - 2) / p->pieces;
}

/* The shard that is exactly the piece; NULL: it has been cut already. */
static struct sched_shard *whole_piece(const struct presplit *p, uint32_t piece)
{
    SCOPED_ARENA(a);
    struct slice start = bucket_key(p, first_bucket(p, piece), a);
    struct sched_shard *ss = sched_shard_at(p->m, start);
    return ss != NULL && slice_eq(sched_start_of(ss->desc), start) &&
                   slice_eq(sched_end_of(ss->desc), bucket_key(p, first_bucket(p, piece + 1), a))
               ? ss
               : NULL;
}

/* Makes the borders of the buckets above `first` and below `end`. */
static struct status *cut_buckets(struct fiber *f, const struct presplit *p, uint32_t first,
                                  uint32_t end, struct sched_shard *piece)
{
    for (uint32_t bucket = end; bucket-- > first + 1;) {
        SCOPED_ARENA(a);
        TRY(split_at(f, p->m, bucket_key(p, bucket, a), end - 1 - bucket, a));
        if (piece != NULL) {
            sched_set_weight(p->m, piece, bucket - first);
        }
    }
    return NULL;
}

static struct status *scatter_and_cut(struct fiber *f, const struct presplit *p, uint32_t piece)
{
    struct sched_shard *ss = whole_piece(p, piece);
    if (ss != NULL && ss->bytes <= SCATTER_BYTES_MAX && sched_is_free(p->m, ss)) {
        SCOPED_ARENA(a);
        ss->is_busy = true;
        struct status *st = spread_scatter(f, p->m, ss, a);
        sched_release(p->m, ss);
        TRY(st);
    }
    return cut_buckets(f, p, first_bucket(p, piece), first_bucket(p, piece + 1), ss);
}

static void run_pieces(struct fiber *f, void *arg)
{
    struct presplit *p = arg;
    while (p->next_piece < p->pieces && !p->m->is_cancelled) {
        struct status *st = scatter_and_cut(f, p, p->next_piece++);
        if (p->failed == NULL) {
            p->failed = st;
        } else {
            status_free(st);
        }
    }
}

static struct status *cut_in_pieces(struct fiber *f, struct presplit *p)
{
    SCOPED_ARENA(a);
    for (uint32_t piece = p->pieces + 1; piece-- > 0;) {
        TRY(split_at(f, p->m, bucket_key(p, first_bucket(p, piece), a), p->pieces - piece, a));
    }
    struct sched_shard **whole = ARENA_ARRAY(a, struct sched_shard *, p->pieces);
    for (uint32_t piece = 0; piece < p->pieces; piece++) {
        whole[piece] = whole_piece(p, piece);
        if (whole[piece] != NULL) {
            sched_set_weight(p->m, whole[piece],
                             first_bucket(p, piece + 1) - first_bucket(p, piece));
        }
    }
    struct fan fan;
    fan_init(&fan);
    for (uint32_t i = 0; i < p->pieces && i < PIECES_AT_A_TIME; i++) {
        fan_spawn(f, &fan, FIBER_STACK_SMALL, run_pieces, p);
    }
    fan_wait(f, &fan);
    for (uint32_t piece = 0; piece < p->pieces; piece++) {
        if (whole[piece] != NULL) {
            sched_set_weight(p->m, whole[piece], 1);
        }
    }
    return p->failed;
}

/* 0: the buckets are cut where they are. */
static uint32_t count_pieces(struct meta_sched *m, uint32_t buckets)
{
    uint32_t nodes = 0;
    for (size_t i = 0; i < m->view->node_count; i++) {
        nodes += place_node_takes(m, m->view->nodes[i]->address->node_id);
    }
    if (buckets < SCATTER_BUCKETS_MIN || nodes <= sched_replication_factor(m->server) ||
        !sched_may_balance(m->server)) {
        return 0;
    }
    return nodes < buckets / 4 ? nodes : buckets / 4;
}

struct status *sched_presplit(struct fiber *f, struct meta_sched *m, const Sherd__V1__JobDesc *job)
{
    if (job->buckets > BUCKETS_MAX) {
        LOGW("scheduler", "job %" PRIu64 " asks for %u buckets, it is dropped", job->id,
             job->buckets);
        return sched_job_drop(f, m, job->id);
    }
    struct presplit p = {.m = m, .job = job, .pieces = count_pieces(m, job->buckets)};
    m->is_presplitting = true;
    struct status *st =
        p.pieces > 0 ? cut_in_pieces(f, &p) : cut_buckets(f, &p, 0, job->buckets, NULL);
    m->is_presplitting = false;
    TRY(st);
    return sched_job_drop(f, m, job->id);
}
