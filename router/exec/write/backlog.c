/* See backlog.h. */
#include "backlog.h"

#include "base/long_bytes.h"
#include "bulk/key_form.h"
#include "bulk/load.h"
#include "hidden_key.h"
#include "plan/effects.h"
#include "txn/txn_run.h"
#include "write_buffer.h"

/* Operations that differ in nothing but key, value and row. */
struct lane {
    struct load_lane lane;
    struct run *r;
    struct write_op like;
    struct key_form *form; /* of what an error tells about the row; NULL: there is no such error */
    bool has_strays;       /* hidden_key.h: they would make the load sort all later rows */
    struct lane *next;     /* of the same table */
};

struct backlog {
    struct arena *arena, *batch;
    struct load *writes, *checks;
    struct lane **lanes; /* by leaf */
    struct buf note;
};

bool reads_own_table(const struct run *r, const struct plan_write *pw)
{
    const struct query *q = r->plan->q;
    for (int i = 0; i < q->nvars; i++) {
        const struct rel *from = q->vars[i].table;
        if (from != NULL && from->kind == REL_TABLE && from->col_vars != pw->dml->old_vars &&
            is_kin(from->table, pw->t.table)) {
            return true;
        }
    }
    return false;
}

static void destroy(void *ctx)
{
    struct backlog *b = ctx;
    load_destroy(b->writes);
    load_destroy(b->checks);
    arena_destroy(b->batch);
    buf_deinit(&b->note);
}

static struct backlog *create(struct writer *w)
{
    struct run *r = w->r;
    w->early = w->pw != NULL && reads_own_table(r, w->pw) ? EARLY_NONE : w->early;
    struct backlog *b = ARENA_NEW(r->arena, struct backlog);
    struct load_options o = {.router = r->x->env.router, .txn = r->x->txn};
    b->arena = r->arena;
    b->batch = arena_create(0);
    b->lanes = ARENA_ARRAY(b->arena, struct lane *, w->t->nleaves + 1);
    b->checks = load_create(&o);
    o.is_early = w->early >= EARLY_INSERTS;
    o.is_alone = w->early == EARLY_ALONE;
    b->writes = load_create(&o);
    arena_on_free(b->arena, destroy, b);
    return b;
}

/* ---- lanes ---- */

static bool is_row(const struct write_op *op)
{
    return op->index == op->t->indexes;
}

/* Whether the note of the operation ends with its line, which a unique violation in COPY names. */
static bool notes_line(const struct write_op *op)
{
    return op->line != 0 && op->op.kind == SHERD__V1__OP_KIND__OP_INSERT &&
           !(is_row(op) && op->t->rowid >= 0);
}

static struct status *lane_write(struct fiber *f, struct load_lane *lane, struct txn *txn,
                                 struct arena *a, const struct sorted *items, int n)
{
    struct lane *l = CONTAINER_OF(lane, struct lane, lane);
    struct write_op op = l->like;
    if (op.fk != NULL) { /* many rows ask the same */
        struct sorted *distinct = ARENA_ARRAY(a, struct sorted, n);
        int count = 0;
        for (int i = 0; i < n; i++) {
            if (i == 0 || !slice_eq(items[i].key, items[i - 1].key)) {
                distinct[count++] = items[i];
            }
        }
        items = distinct;
        n = count;
    }
    struct txn_write_result result = {0};
    TRY(load_write(f, lane, txn, a, op.op, items, n, &result));
    if (!result.failed) {
        return NULL;
    }
    const struct sorted *x = &items[result.conflict_op];
    struct slice note = x->note;
    if (notes_line(&op)) {
        note.len -= sizeof(op.line);
        op.line = get_u64(note.data + note.len);
    }
    if (l->form != NULL) {
        TRY(key_form_unpack(l->form, a, is_row(&op) ? x->value : note, &op.row));
    }
    return write_op_error(l->r, &op);
}

static struct key_form *form_of(struct arena *a, const struct write_op *op)
{
    const struct foreign_key *fk = op->fk;
    switch (op->op.kind) {
    case SHERD__V1__OP_KIND__OP_INSERT:
        return key_form_of_index(a, op->t->table, op->index->desc);
    case SHERD__V1__OP_KIND__OP_EXISTS:
        return key_form_create(a, fk->child, fk->desc->n_ordinals, fk->desc->ordinals);
    case SHERD__V1__OP_KIND__OP_ABSENT:
        return key_form_create(a, fk->parent, fk->desc->n_ref_ordinals, fk->desc->ref_ordinals);
    default:
        return NULL;
    }
}

static bool is_like(const struct write_op *x, const struct write_op *y)
{
    return x->index == y->index && x->fk == y->fk && x->op.kind == y->op.kind &&
           x->op.lock == y->op.lock && x->op.is_moved == y->op.is_moved &&
           x->op.if_unchanged == y->op.if_unchanged && x->op.log.keeps_old == y->op.log.keeps_old &&
           x->op.skips_quota == y->op.skips_quota;
}

static struct lane *lane_of(struct writer *w, struct load *load, enum write_phase phase,
                            const struct write_op *op)
{
    struct backlog *b = w->backlog;
    struct lane **at = &b->lanes[w->t->tree != NULL ? op->t - w->t->leaves : 0];
    bool is_stray =
        op->op.kind == SHERD__V1__OP_KIND__OP_INSERT && is_row(op) && hidden_key_is_stray(w, op);
    while (*at != NULL && (!is_like(&(*at)->like, op) || (*at)->has_strays != is_stray)) {
        at = &(*at)->next;
    }
    if (*at != NULL) {
        return *at;
    }
    struct lane *l = *at = ARENA_NEW(b->arena, struct lane);
    bool is_entry = op->op.kind == SHERD__V1__OP_KIND__OP_PUT && op->index != NULL && !is_row(op);
    l->lane = (struct load_lane){.table_id = op->t->table->id,
                                 .schema_version = op->t->table->version,
                                 .order = (uint8_t)phase,
                                 .is_new = is_entry || op->op.kind == SHERD__V1__OP_KIND__OP_INSERT,
                                 .may_split = cut_ahead_suits(op->t->table),
                                 .log = op->op.log,
                                 .write = lane_write};
    l->lane.is_new &= run_is_fast(w->r) && !op->op.skips_quota; /* A run always counts. */
    l->r = w->r;
    l->has_strays = is_stray;
    l->like = *op;
    l->like.row = NULL;
    l->form = form_of(b->arena, op);
    load_add_lane(load, &l->lane);
    return l;
}

/* ---- moving ---- */

/* A row that the statement has found and will not meet again. Its index entries stay meanwhile. */
static bool leaves_now(const struct writer *w, const struct write_op *op)
{
    if (w->early == EARLY_ROWS && op->op.kind == SHERD__V1__OP_KIND__OP_DELETE) {
        return is_row(op);
    }
    return w->early != EARLY_NONE && op->op.kind == SHERD__V1__OP_KIND__OP_PUT && is_row(op);
}

/* It fills a request alone: the load would only copy it. What came before it is written first. */
static struct status *insert_long(struct writer *w, const struct write_op *op)
{
    struct writer one = {.r = w->r, .t = w->t, .a = w->a};
    *writer_add(&one, PHASE_PUT, op->op.kind, op->op.key, op->op.value) = *op;
    TRY(load_finish(w->r->f, w->backlog->writes));
    return writer_flush(&one, false);
}

static struct status *move_phase(struct writer *w, enum write_phase phase, struct writer *now)
{
    struct backlog *b = w->backlog;
    struct load *load = phase == PHASE_CHECK ? b->checks : b->writes;
    for (const struct op_chunk *c = w->phases[phase].first; c != NULL; c = c->next) {
        for (const struct write_op *op = c->ops; op < c->ops + c->n; op++) {
            if (leaves_now(w, op)) {
                *writer_add(now, phase, op->op.kind, op->op.key, op->op.value) = *op;
                continue;
            }
            struct lane *l = lane_of(w, load, phase, op);
            if (op->op.value.len >= LONG_BYTES && w->early >= EARLY_INSERTS && is_row(op)) {
                TRY(insert_long(w, op));
                continue;
            }
            buf_clear(&b->note);
            if (l->form != NULL && !is_row(op)) {
                key_form_pack(l->form, op->row, &b->note);
            }
            if (notes_line(op)) {
                buf_put_u64(&b->note, op->line);
            }
            TRY(load_add(w->r->f, load, &l->lane, op->op.key, op->op.value, buf_slice(&b->note)));
        }
    }
    return NULL;
}

struct status *writer_move(struct writer *w)
{
    TRY(write_buffer_send(write_buffer_of(w->r)));
    w->backlog = w->backlog != NULL ? w->backlog : create(w);
    struct writer now = {.r = w->r, .t = w->t, .a = w->a};
    for (int phase = 0; phase < PHASES; phase++) {
        TRY(move_phase(w, (enum write_phase)phase, &now));
    }
    TRY(writer_flush(&now, false));
    writer_reset(w);
    w->a = w->backlog->batch;
    w->scratch = NULL;
    arena_reset(w->a);
    key_set_init(&w->seen_parents, w->a);
    return NULL;
}

struct status *writer_make_room(struct writer *w)
{
    int least = txn_run_least(w->r->x->env.router); /* 4,096 operations; in tests, any */
    bool is_large = w->backlog != NULL || w->gathered_bytes >= GATHERED_BYTES ||
                    writer_count(w) >= least * least / 16;
    return is_large ? writer_move(w) : NULL;
}

void writer_abandon(struct fiber *f, struct writer *w)
{
    if (w->backlog != NULL) {
        load_abandon(f, w->backlog->writes);
    }
}

struct status *backlog_write(struct writer *w)
{
    TRY(writer_move(w));
    return load_finish(w->r->f, w->backlog->writes);
}

struct status *backlog_check(struct writer *w)
{
    return load_finish(w->r->f, w->backlog->checks);
}
