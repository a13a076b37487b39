/*
 * What the router keeps of a transaction to save calls to a leader on another node or loop.
 *
 * W8: a write that cannot fail takes its number at once, but leaves only before the transaction's
 * next request. If that is its commit, the two are one call. A split does not wait for a write that its
 * shard has not seen, so none is held back in a transaction that cannot be replayed.
 * W9: the row that the last request has changed is read from here. It is locked, and was recorded as
 * read by that change.
 */
#include "txn_internal.h"

#include "api/own_loop.h"
#include "api/pb.h"
#include "sql/fragment_rows.h"

enum { HELD_BYTES_MAX = 16 << 10 };

bool txn_saves_calls(const struct txn *t, uint64_t shard_id)
{
    const struct shard_info *s = shard_map_by_id(t->router->meta, shard_id);
    return !t->options.implicit && s != NULL &&
           (s->leader_hint != t->router->node_id ||
            !rpc_shard_is_on_own_loop(t->router->rpc, shard_id));
}

void txn_kept_deinit(struct txn *t)
{
    arena_destroy(t->held.arena);
    buf_deinit(&t->changed.key);
    buf_deinit(&t->changed.row);
}

/* ---- a write that is held back ---- */

bool txn_hold(struct txn *t, uint64_t shard_id, const Sherd__V1__WriteRequest *q)
{
    struct participant *p = txn_part(t, shard_id);
    if (t->held.request != NULL || t->cannot_rerun || t->savepoint_count > 0 || !p->has_handle ||
        p->may_hold || !txn_saves_calls(t, shard_id) || pb_packed_size(q) > HELD_BYTES_MAX) {
        return false;
    }
    arena_destroy(t->held.arena);
    t->held.arena = arena_create(0);
    if (status_consume(pb_copy(q, t->held.arena, (void **)&t->held.request))) {
        return false; /* no memory to spare */
    }
    t->held.request->shard_id = shard_id;
    p->seq++;
    return true;
}

/* The client was told that it is done, so whatever goes wrong ends the transaction. */
static struct status *send_held(struct fiber *f, struct txn *t, bool with_commit)
{
    Sherd__V1__WriteRequest *q = t->held.request;
    Sherd__V1__WriteReply *reply = NULL;
    struct status *st = NULL;
    if (t->state == TXN_ACTIVE) {
        q->commit = with_commit;
        txn_part(t, q->shard_id)->seq--;
        st = txn_send_numbered(f, t, q->shard_id, q, t->held.arena, &reply);
        if (st == NULL && (reply == NULL || !reply->failed)) {
            t->held.request = NULL;
            return NULL;
        }
        txn_fail(t);
    }
    if (st != NULL && st->code != STATUS_MOVED) {
        return st;
    }
    status_free(st);
    return status_hint(status_new(CONFLICT,
                                  "could not serialize access: shard %llu has not taken a row "
                                  "that was inserted",
                                  (unsigned long long)q->shard_id),
                       "The transaction might succeed if retried.");
}

struct status *txn_send_held(struct fiber *f, struct txn *t, bool with_commit)
{
    if (t->held.request == NULL) {
        return NULL;
    }
    TRY(fmutex_lock(f, &t->held.sending)); /* requests for several shards come side by side */
    fiber_mask(f);                         /* it waits for no lock */
    struct status *st = t->held.request != NULL ? send_held(f, t, with_commit) : NULL;
    fiber_unmask(f);
    fmutex_unlock(&t->held.sending);
    return st;
}

/* ---- the row that was changed last ---- */

bool txn_names_one_row(const struct fragment *fr)
{
    return fr->nspans == 1 && fr->spans[0].is_point && !fr->is_lookup && !fr->is_keys_only &&
           fr->entry == NULL;
}

void txn_keep_row(struct txn *t, struct slice key, struct slice row)
{
    txn_forget_row(t);
    buf_put_slice(&t->changed.key, key);
    buf_put_slice(&t->changed.row, row);
}

void txn_forget_row(struct txn *t)
{
    buf_clear(&t->changed.key);
    buf_clear(&t->changed.row);
}

bool txn_has_row(const struct txn *t, const struct fragment *fr)
{
    return t->changed.row.len > 0 && t->state == TXN_ACTIVE && txn_names_one_row(fr) &&
           slice_eq(fr->spans[0].start, buf_slice(&t->changed.key)) && fr->lock == LOCK_NONE &&
           fr->joins == NULL && fr->sieves == NULL && fr->naggs == 0 && fr->ngroups == 0 &&
           !fr->with_key && fr->limit != 0;
}

struct status *txn_read_row(const struct txn *t, const struct fragment *fr, struct arena *a,
                            struct batch **out)
{
    struct eval_ctx eval = {.arena = a};
    struct slice row = arena_copy(a, buf_slice(&t->changed.row));
    type_oid *types = ARENA_ARRAY(a, type_oid, fr->ncolumns + fr->nprojections + 1);
    for (int i = 0; i < fr->ncolumns; i++) {
        types[i] = fr->row_columns[fr->columns[i]].type;
    }
    for (int i = 0; i < fr->nprojections; i++) {
        types[fr->ncolumns + i] = fr->projections[i]->type;
    }
    struct batch *decoded = batch_create(a, fr->ncolumns, types, 1);
    struct batch *projected = batch_create(a, fr->nprojections, types + fr->ncolumns, 1);
    int selected, count;
    decoded->nrows = projected->nrows = 1;
    TRY(fragment_select(&eval, fr, &row, decoded, &selected, &count));
    for (int i = 0; i < fr->nprojections && count > 0; i++) {
        TRY(expr_eval(&eval, fr->projections[i], decoded, NULL, 1, projected->cols[i]));
    }
    *out = count == 0 ? NULL : fr->nprojections > 0 ? projected : decoded;
    return NULL;
}
