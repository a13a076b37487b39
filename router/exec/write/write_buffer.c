/* See write_buffer.h. */
#include "write_buffer.h"

#include "altered_table.h"
#include "backlog.h"

#include "analyze/analyze_limits.h"
#include "base/scoped.h"
#include "plan/effects.h"

enum { BUFFER_BYTES = 2 << 20, BUFFER_OPS = 4096 };

struct buffer_origin {
    struct buffer_origin *next;
    struct plan *plan;   /* a reference: the operations point into it */
    const char *context; /* for their errors; or NULL */
};

struct buffered_op {
    struct write_op op;
    const struct buffer_origin *origin; /* NULL: the firing statement */
    bool is_check;
    bool is_sent;
};

void write_buffer_open(struct write_buffer *b, struct run *r, struct txn_view *view)
{
    struct deferred *q = r->x->deferred;
    *b = (struct write_buffer){.r = r, .view = view, .outer = q->buffer};
    q->buffer = b;
}

static void empty(struct write_buffer *b)
{
    for (const struct buffer_origin *o = b->origins; o != NULL; o = o->next) {
        plan_unref(o->plan);
    }
    arena_destroy(b->arena);
    b->arena = NULL;
    b->v = NULL;
    b->origins = NULL;
    b->checked = NULL;
    b->n = b->cap = b->nchecked = 0;
}

/* ---- sending ---- */

/* The operations of one request: their places in the buffer, in ascending order. */
struct request {
    struct txn_write *ops;
    int *places;
    int n;
};

/* Collects the unsent operations before `end` that are of the same table and kind as the first. */
static void collect(const struct write_buffer *b, int first, int end, struct request *out)
{
    const struct buffered_op *like = &b->v[first];
    size_t bytes = 0;
    out->n = 0;
    for (int i = first; i < end && out->n < WRITE_OPS_MAX && bytes < WRITE_BYTES_MAX; i++) {
        const struct buffered_op *x = &b->v[i];
        if (!x->is_sent && x->is_check == like->is_check &&
            x->op.t->table->id == like->op.t->table->id) {
            out->ops[out->n] = x->op.op;
            out->places[out->n++] = i;
            bytes += x->op.op.key.len + x->op.op.value.len;
        }
    }
}

/* All writes go before all checks, and each table has requests of its own. When an operation is
 * refused, those before it are still sent, since one of them may fail too. *out_end is then the
 * place of the earliest one that was refused. */
static struct status *send_requests(struct write_buffer *b, bool is_last, int *out_end)
{
    struct request request = {.ops = ARENA_ARRAY(b->arena, struct txn_write, b->n),
                              .places = ARENA_ARRAY(b->arena, int, b->n)};
    int unsent = b->n;
    *out_end = b->n;
    for (int pass = 0; pass < 2; pass++) {
        for (int first = 0; first < *out_end;) {
            if (b->v[first].is_sent || b->v[first].is_check != (pass == 1)) {
                first++;
                continue;
            }
            const Sherd__V1__TableDesc *t = b->v[first].op.t->table;
            struct txn_write_result result = {0};
            collect(b, first, *out_end, &request);
            TRY(txn_write(b->r->f, b->r->x->txn, b->arena, request.ops, request.n, t->id,
                          t->version, is_last && request.n == unsent, &result));
            if (result.failed) {
                *out_end = request.places[result.conflict_op];
                continue;
            }
            for (int i = 0; i < request.n; i++) {
                b->v[request.places[i]].is_sent = true;
            }
            unsent -= request.n;
        }
    }
    return NULL;
}

static struct status *refusal(const struct write_buffer *b, const struct buffered_op *x)
{
    struct status *st = write_op_error(b->r, &x->op);
    const char *context = x->origin != NULL ? x->origin->context : NULL;
    return context != NULL ? status_context(st, "%s", context) : st;
}

static struct status *send_all(struct write_buffer *b, bool is_last)
{
    if (b->error == NULL && b->n > 0) {
        struct txn *txn = b->r->x->txn;
        struct txn_view *in_force = txn_use_view(txn, b->view);
        int end = 0;
        b->error = altered_explain(b->r, send_requests(b, is_last, &end));
        txn_use_view(txn, in_force);
        if (b->error == NULL && end < b->n) {
            b->error = refusal(b, &b->v[end]);
        }
        if (status_is(b->error, STATUS_MOVED) && b->origins != NULL) {
            status_free(b->error); /* The plan that is out of date may be an inner statement's. */
            b->error = status_hint(status_new(CONFLICT, "could not serialize access: a table was "
                                                        "changed while the statement ran"),
                                   "The transaction might succeed if retried.");
        }
        empty(b);
    }
    return b->error != NULL ? status_copy(b->error) : NULL;
}

struct status *write_buffer_send(struct write_buffer *b)
{
    return b != NULL ? send_all(b, false) : NULL;
}

/* Whether an error ends the statement whatever its earlier rows would have led to. */
static bool overrules(const struct status *st)
{
    return st != NULL && (status_code_retry(st->code) || st->code == STATUS_CANCELLED ||
                          st->code == STATUS_TIMEOUT);
}

struct status *write_buffer_close(struct write_buffer *b, struct status *st, bool is_last)
{
    if (!overrules(st)) {
        status_free(send_all(b, is_last && st == NULL));
    }
    empty(b);
    b->r->x->deferred->buffer = b->outer;
    if (b->error == NULL) {
        return st;
    }
    status_free(st);
    return b->error;
}

/* ---- adding ---- */

static const struct buffer_origin *origin_of(struct write_buffer *b, const struct run *r)
{
    if (r->x == b->r->x) {
        return NULL;
    }
    for (const struct buffer_origin *o = b->origins; o != NULL; o = o->next) {
        if (o->plan == r->plan) {
            return o;
        }
    }
    struct buffer_origin *made = ARENA_NEW(b->arena, struct buffer_origin);
    made->next = b->origins;
    made->plan = plan_ref((struct plan *)r->plan);
    made->context = r->x->env.hooks->code_context(r->x->env.session, b->arena);
    b->origins = made;
    return made;
}

/* Checks are sent after all writes. So no write may join them that could change their answer. */
static bool could_change_checks(const struct write_buffer *b, const struct writer *w)
{
    for (int i = 0; i < b->nchecked; i++) {
        if (is_kin(b->checked[i]->parent, w->t->table)) {
            return true;
        }
    }
    return false;
}

static void note_checked(struct write_buffer *b, const struct foreign_key *fk)
{
    for (int i = 0; i < b->nchecked; i++) {
        if (b->checked[i] == fk) {
            return;
        }
    }
    size_t size = sizeof(const struct foreign_key *);
    b->checked = arena_grow(b->arena, b->checked, size * (size_t)b->nchecked,
                            size * (size_t)(b->nchecked + 1));
    b->checked[b->nchecked++] = fk;
}

/* Keeps those values of the operation's row that its error shows. */
static struct datum *keep_key(struct arena *a, const struct write_op *op)
{
    const Sherd__V1__TableDesc *t = op->t->table;
    struct datum *row = ARENA_ARRAY(a, struct datum, t->n_columns);
    size_t n = op->fk != NULL ? op->fk->desc->n_ordinals : op->index->desc->n_columns;
    for (size_t i = 0; i < n; i++) {
        uint32_t ordinal =
            op->fk != NULL ? op->fk->desc->ordinals[i] : op->index->desc->columns[i]->ordinal;
        row[ordinal] = datum_copy(a, t->columns[ordinal]->type, &op->row[ordinal]);
    }
    return row;
}

static struct status *add_op(struct write_buffer *b, const struct write_op *op,
                             const struct buffer_origin *origin)
{
    TRY(ARENA_ROOM(b->arena, b));
    TRY(arena_reserve(b->arena, op->op.key.len + op->op.value.len));
    struct buffered_op *x = &b->v[b->n++];
    *x = (struct buffered_op){.op = *op, .origin = origin, .is_check = op->fk != NULL};
    x->op.op.key = arena_copy(b->arena, op->op.key);
    x->op.op.value = arena_copy(b->arena, op->op.value);
    x->op.row =
        x->is_check || op->op.kind == SHERD__V1__OP_KIND__OP_INSERT ? keep_key(b->arena, op) : NULL;
    if (x->is_check) {
        note_checked(b, op->fk);
    }
    return NULL;
}

struct status *write_buffer_add(struct write_buffer *b, struct writer *w)
{
    if (b->error != NULL || could_change_checks(b, w)) {
        TRY(send_all(b, false));
    }
    if (writer_count(w) == 0) {
        return NULL;
    }
    if (b->arena == NULL) {
        b->arena = arena_create(0);
    }
    const struct buffer_origin *origin = origin_of(b, w->r);
    for (int phase = 0; phase < PHASES; phase++) {
        for (const struct op_chunk *c = w->phases[phase].first; c != NULL; c = c->next) {
            for (int i = 0; i < c->n; i++) {
                TRY(add_op(b, &c->ops[i], origin));
            }
        }
    }
    writer_reset(w);
    bool is_full = b->n >= BUFFER_OPS || arena_used(b->arena) >= BUFFER_BYTES;
    return is_full || !run_is_fast(b->r) ? send_all(b, false) : NULL;
}

/* ---- inner statements ---- */

struct write_buffer *write_buffer_of(const struct run *r)
{
    struct write_buffer *b = r->x->deferred != NULL ? r->x->deferred->buffer : NULL;
    return b != NULL && b->taken == r->plan ? b : NULL;
}

struct status *write_buffer_enter(struct deferred *q, const struct plan *plan)
{
    struct write_buffer *b = q->buffer;
    if (b == NULL) {
        return NULL;
    }
    if (plan != NULL && plan->is_bufferable && run_is_fast(b->r)) {
        b->taken = plan;
        return NULL;
    }
    q->buffer = NULL;
    return send_all(b, false);
}
