/*
 * Rows to key operations: the primary row and its index entries, sent in phases so that a statement
 * that moves keys about (SET id = id + 1) deletes before it inserts, and foreign keys are looked at
 * when everything else is there.
 */
#include "writer.h"

#include "analyze/analyze.h"
#include "analyze/analyze_limits.h"
#include "analyze/refused.h"
#include "backlog.h"
#include "base/check.h"
#include "base/long_bytes.h"
#include "base/turn.h"
#include "catalog/covering.h"
#include "catalog/publication.h"
#include "catalog/derived/rule_marks.h"
#include "catalog/vector_index.h"
#include "exclusion.h"
#include "foreign.h"
#include "pending.h"
#include "plan/triggers.h"
#include "routing.h"
#include "row_trail.h"
#include "sql/codec.h"
#include "stats/usage.h"

enum {
    CHUNK_OPS_MIN = 16,
    CHUNK_OPS_MAX = 1024,
    LARGE_ROW_BYTES = 32 << 10,
    KEY_BYTES_MAX = 64 << 10
};

/* ---- key sets ---- */

struct key_entry {
    struct key_entry *next;
    uint64_t hash;
    struct slice key;
    int value;
};

static uint64_t key_hash(struct slice k)
{
    uint64_t h = 1469598103934665603u;
    for (size_t i = 0; i < k.len; i++) {
        h = (h ^ k.data[i]) * 1099511628211u;
    }
    return h ^ (h >> 29);
}

void key_set_init(struct key_set *s, struct arena *a)
{
    *s = (struct key_set){.a = a, .mask = 63};
    s->buckets = ARENA_ARRAY(a, struct key_entry *, 64);
}

static struct key_entry *entry_find(const struct key_set *s, struct slice key, uint64_t h)
{
    struct key_entry *e = s->buckets[h & s->mask];
    while (e != NULL && (e->hash != h || !slice_eq(e->key, key))) {
        e = e->next;
    }
    return e;
}

static void key_set_grow(struct key_set *s)
{
    size_t mask = s->mask * 2 + 1;
    struct key_entry **grown = ARENA_ARRAY(s->a, struct key_entry *, mask + 1);
    for (size_t i = 0; i <= s->mask; i++) {
        struct key_entry *e = s->buckets[i];
        while (e != NULL) {
            struct key_entry *next = e->next;
            e->next = grown[e->hash & mask];
            grown[e->hash & mask] = e;
            e = next;
        }
    }
    s->buckets = grown;
    s->mask = mask;
}

bool key_set_add(struct key_set *s, struct slice key, int **slot)
{
    uint64_t h = key_hash(key);
    struct key_entry *e = entry_find(s, key, h);
    bool is_new = e == NULL;
    if (is_new) {
        if (s->count > s->mask) {
            key_set_grow(s);
        }
        e = ARENA_NEW(s->a, struct key_entry);
        e->hash = h;
        e->key = arena_copy(s->a, key);
        e->next = s->buckets[h & s->mask];
        s->buckets[h & s->mask] = e;
        s->count++;
    }
    if (slot != NULL) {
        *slot = &e->value;
    }
    return is_new;
}

int *key_set_find(const struct key_set *s, struct slice key)
{
    struct key_entry *e = entry_find(s, key, key_hash(key));
    return e == NULL ? NULL : &e->value;
}

/* ---- rows ---- */

struct batch *batch_of_row(struct arena *a, const Sherd__V1__TableDesc *t, struct datum *row)
{
    struct batch *b = ARENA_NEW(a, struct batch);
    *b = (struct batch){.ncols = (int)t->n_columns, .nrows = 1, .cap = 1, .arena = a};
    b->cols = ARENA_ARRAY(a, struct datum *, b->ncols + 1);
    b->types = ARENA_ARRAY(a, uint32_t, b->ncols + 1);
    for (int c = 0; c < b->ncols; c++) {
        b->cols[c] = &row[c];
        b->types[c] = t->columns[c]->type;
    }
    return b;
}

struct datum *row_of(struct arena *a, const struct batch *rows, int i)
{
    struct datum *row = ARENA_ARRAY(a, struct datum, rows->ncols + 1);
    for (int c = 0; c < rows->ncols; c++) {
        row[c] = rows->cols[c][i];
    }
    return row;
}

struct status *rows_virtual(struct run *r, const struct table_write *t, struct arena *a,
                            struct batch *rows)
{
    struct eval_ctx ev = r->eval;
    ev.arena = a;
    ev.io = NULL; /* what is stored is the same whoever writes it: in UTC */
    for (int g = t->ngenerated - t->nvirtual; g < t->ngenerated; g++) {
        struct datum *col = ARENA_ARRAY(a, struct datum, rows->nrows + 1);
        TRY(blame_column(expr_eval(&ev, t->generated[g].value, rows, NULL, rows->nrows, col),
                         t->table, (uint32_t)t->generated[g].ordinal));
        rows->cols[t->generated[g].ordinal] = col;
    }
    return NULL;
}

/* ---- operations ---- */

void writer_init(struct writer *w, struct run *r, const struct table_write *t, struct arena *a)
{
    *w = (struct writer){.r = r, .t = t, .a = a};
    key_set_init(&w->seen_parents, a);
}

void writer_reset(struct writer *w)
{
    for (int i = 0; i < PHASES; i++) {
        w->phases[i] = (struct op_list){0};
    }
}

int writer_count(const struct writer *w)
{
    return w->phases[PHASE_DELETE].n + w->phases[PHASE_PUT].n + w->phases[PHASE_CHECK].n;
}

struct write_op *writer_add(struct writer *w, enum write_phase ph, Sherd__V1__OpKind kind,
                            struct slice key, struct slice value)
{
    struct op_list *l = &w->phases[ph];
    struct op_chunk *c = l->last;
    if (c == NULL || c->n == c->cap) {
        int cap = c == NULL ? CHUNK_OPS_MIN : c->cap == CHUNK_OPS_MAX ? c->cap : c->cap * 4;
        struct op_chunk *next =
            arena_alloc(w->a, sizeof(*next) + sizeof(struct write_op) * (size_t)cap);
        next->next = NULL;
        next->n = 0;
        next->cap = cap;
        *(c == NULL ? &l->first : &c->next) = next;
        l->last = c = next;
    }
    l->n++;
    w->gathered_bytes += key.len + value.len;
    if (w->pending != NULL && ph != PHASE_CHECK) {
        pending_add_key(w->pending, key, ph == PHASE_DELETE);
    }
    struct write_op *op = &c->ops[c->n++];
    *op = (struct write_op){
        .op = {.kind = kind, .key = key, .value = value, .skips_quota = w->adds_no_data},
        .t = w->t,
        .is_update = w->in_update,
        .line = w->line};
    return op;
}

static void free_scratch(void *b)
{
    buf_deinit(b);
}

/* An empty buffer for one key or row. */
static struct buf *scratch(struct writer *w)
{
    if (w->scratch == NULL) {
        w->scratch = ARENA_NEW(w->a, struct buf);
        arena_on_free(w->a, free_scratch, w->scratch);
    }
    buf_clear(w->scratch);
    return w->scratch;
}

struct slice writer_key(struct writer *w, const Sherd__V1__IndexDesc *ix, const struct datum *row,
                        struct status **st)
{
    struct buf *b = scratch(w);
    *st = table_index_key(w->t->table, ix, row, b);
    return *st == NULL ? arena_copy(w->a, buf_slice(b)) : slice_make(NULL, 0);
}

/* Moves what the scratch buffer holds to the arena, which must have room for it. */
static struct status *keep_scratch(struct writer *w, struct slice *out)
{
    size_t size = w->scratch->len;
    if (size < LONG_BYTES) {
        *out = arena_copy(w->a, buf_slice(w->scratch));
        return size < LARGE_ROW_BYTES ? NULL : turn_share(w->r->f);
    }
    uint8_t *kept = buf_take(w->scratch, &size);
    arena_take(w->a, kept, size);
    *out = slice_make(kept, size);
    return fiber_yield(w->r->f);
}

static struct status *row_value(struct writer *w, const struct datum *row, struct slice *out)
{
    struct buf *b = scratch(w);
    const struct table_write *t = w->t;
    if (t->nvirtual > 0) { /* these are for keys alone */
        struct datum *stored = ARENA_ARRAY(w->a, struct datum, t->ncolumns + 1);
        memcpy(stored, row, sizeof(*row) * (size_t)t->ncolumns);
        for (int g = t->ngenerated - t->nvirtual; g < t->ngenerated; g++) {
            stored[t->generated[g].ordinal] = DATUM_NULL;
        }
        row = stored;
    }
    size_t size = 0;
    for (int c = 0; c < t->ncolumns; c++) {
        size += row[c].is_null ? 0 : row[c].len;
    }
    if (size >= LONG_BYTES) {
        TRY(arena_reserve(w->a, size));
        TRY(long_reserve(w->r->f, b, size));
    }
    row_encode(b, t->row_columns, t->ncolumns, row);
    row_put_stamp(b, w->stamp_seed);
    if (w->notes_version) {
        w->version = row_version(buf_slice(b));
    }
    /* The keys are parts of the row: this is room for them too. */
    size_t key_bytes = b->len < KEY_BYTES_MAX ? b->len : KEY_BYTES_MAX;
    struct status *st = arena_reserve(w->a, b->len + key_bytes * 2 * (size_t)t->nindexes + 8192);
    if (st != NULL) {
        return status_hint(st, "The statement changes too many rows at once; work on fewer.");
    }
    return keep_scratch(w, out);
}

/* The value of the row's entry. It lasts until the scratch buffer is used again. */
static struct slice entry_value(struct writer *w, const struct index_write *ix, struct slice pk,
                                const struct datum *row)
{
    return index_entry_value(w->t->table, ix->desc, pk, row, scratch(w));
}

/* The same, for an operation. */
static struct status *keep_entry_value(struct writer *w, const struct index_write *ix,
                                       struct slice pk, const struct datum *row, struct slice *out)
{
    *out = entry_value(w, ix, pk, row);
    if (!ix->desc->is_covering) {
        return NULL;
    }
    TRY(arena_reserve(w->a, out->len));
    return keep_scratch(w, out);
}

/* Counts an entry that is deleted. Only an update that adds no data needs the sum. */
static void count_removed_entry(struct writer *w, const struct index_write *ix, struct slice key,
                                struct slice pk, const struct datum *row)
{
    if (w->adds_no_data) {
        w->entry_growth -= (int64_t)(key.len + entry_value(w, ix, pk, row).len);
    }
}

struct status *row_is_indexed(struct writer *w, const struct index_write *ix, struct datum *row,
                              bool *out)
{
    *out = true;
    if (ix->where == NULL) {
        return NULL;
    }
    struct eval_ctx ev = w->r->eval;
    ev.arena = w->a;
    ev.io = NULL; /* as in rows_virtual() */
    struct datum d;
    TRY(blame_definition(
        expr_eval(&ev, ix->where, batch_of_row(w->a, w->t->table, row), NULL, 1, &d), w->t->table,
        "index", ix->desc->name));
    *out = !d.is_null && d.i != 0;
    return NULL;
}

static struct status *put_entry(struct writer *w, const struct index_write *ix, struct slice key,
                                struct slice pk, struct datum *row)
{
    TRY(ix->desc->without_overlaps ? exclusion_check_period(w->a, w->t->table, ix->desc, row)
                                   : NULL);
    if (ix->desc->deferral != SHERD__V1__DEFERRAL__DEFERRAL_NEVER || index_is_exclusion(ix->desc)) {
        TRY(deferred_unique(w, ix->desc, row));
    }
    if (w->pending != NULL && index_is_exclusion(ix->desc)) {
        TRY(pending_add_exclusion(w->pending, w->t->table, ix->desc, row));
    }
    struct slice value;
    TRY(keep_entry_value(w, ix, pk, row, &value));
    w->entry_growth += (int64_t)(key.len + value.len);
    bool must_be_new = index_excludes(ix->desc, row);
    struct write_op *op = writer_add(
        w, PHASE_PUT, must_be_new ? SHERD__V1__OP_KIND__OP_INSERT : SHERD__V1__OP_KIND__OP_PUT, key,
        value);
    op->index = ix;
    op->row = row;
    op->op.lock = LOCK_UPDATE;
    op->op.is_sure = w->t->rowid >= 0 && !w->in_update && !must_be_new && run_is_fast(w->r);
    return NULL;
}

/* The entries of a row (NULL: of none) in an inverted index. */
static struct status *term_keys(struct writer *w, const struct index_write *ix, struct datum *row,
                                struct slice *out_pk, struct terms *out)
{
    bool wanted = false;
    struct status *st = row != NULL ? row_is_indexed(w, ix, row, &wanted) : NULL;
    if (st != NULL || !wanted) {
        return st;
    }
    *out_pk = writer_key(w, w->t->indexes[0].desc, row, &st);
    struct tree_reader by = {w->r->f, w->r->x->env.router, w->r->x->txn};
    return st != NULL ? st : index_entry_keys(&by, w->t->table, ix->desc, row, *out_pk, out);
}

/* Only the entries that differ are written. The others are there, or the backfill will make them. */
static struct status *write_terms(struct writer *w, const struct index_write *ix, struct datum *old,
                                  struct datum *new_row)
{
    struct arena *a = arena_create(0);
    struct terms was = {.arena = a}, is = {.arena = a};
    struct slice old_pk = {0}, pk = {0};
    struct status *st = term_keys(w, ix, old, &old_pk, &was);
    if (st == NULL && ix->desc->state != SHERD__V1__INDEX_STATE__INDEX_DELETE_ONLY) {
        st = term_keys(w, ix, new_row, &pk, &is);
    }
    for (int i = 0, k = 0; st == NULL && (i < was.n || k < is.n);) {
        int order = i == was.n ? 1 : k == is.n ? -1 : slice_cmp(was.v[i], is.v[k]);
        if (order < 0) {
            w->entry_growth -= (int64_t)(was.v[i].len + old_pk.len);
            writer_add(w, PHASE_DELETE, SHERD__V1__OP_KIND__OP_DELETE, arena_copy(w->a, was.v[i]),
                       slice_make(NULL, 0))
                ->op.lock = LOCK_UPDATE;
        } else if (order > 0) {
            w->entry_growth += (int64_t)(is.v[k].len + pk.len);
            struct write_op *op =
                writer_add(w, PHASE_PUT, SHERD__V1__OP_KIND__OP_PUT, arena_copy(w->a, is.v[k]), pk);
            op->index = ix;
            op->op.lock = LOCK_UPDATE;
        }
        i += order <= 0;
        k += order >= 0;
        st = arena_reserve(w->a, sizeof(struct write_op));
    }
    arena_destroy(a);
    return st;
}

static struct status *insert_entry(struct writer *w, const struct index_write *ix,
                                   struct datum *row, struct slice pk)
{
    if (ix->desc->inverted) {
        return write_terms(w, ix, NULL, row);
    }
    bool wanted;
    TRY(row_is_indexed(w, ix, row, &wanted));
    if (!wanted || ix->desc->state == SHERD__V1__INDEX_STATE__INDEX_DELETE_ONLY) {
        return NULL;
    }
    struct status *st = NULL;
    struct slice key = writer_key(w, ix->desc, row, &st);
    TRY(st);
    return put_entry(w, ix, key, pk, row);
}

/* The first operation that fails decides the outcome. So the indexes that ON CONFLICT names come
 * first: a concurrent insert of the same row is then its conflict, and no unique violation. */
static bool is_written_first(const struct writer *w, const struct index_write *ix)
{
    return w->upsert != NULL && w->upsert->narbiters > 0 &&
           is_arbiter(w->r, w->upsert, w->t->table, ix->desc);
}

static struct status *insert_ops(struct writer *w, struct datum *row)
{
    struct status *st = NULL;
    const struct table_write *t = w->t;
    struct slice value;
    TRY(row_value(w, row, &value));
    struct slice pk = writer_key(w, t->indexes[0].desc, row, &st);
    TRY(st);
    for (int i = 1; i < t->nindexes; i++) {
        if (is_written_first(w, &t->indexes[i])) {
            TRY(insert_entry(w, &t->indexes[i], row, pk));
        }
    }
    w->entry_growth += (int64_t)pk.len;
    struct write_op *op = writer_add(w, PHASE_PUT, SHERD__V1__OP_KIND__OP_INSERT, pk, value);
    op->index = &t->indexes[0];
    op->row = row;
    op->op.lock = LOCK_UPDATE;
    op->op.log = t->log;
    op->op.is_sure = t->rowid >= 0 && run_is_fast(w->r);
    for (int i = 1; i < t->nindexes; i++) {
        if (!is_written_first(w, &t->indexes[i])) {
            TRY(insert_entry(w, &t->indexes[i], row, pk));
        }
    }
    usage_write(w->r->x->env.router, t->table, PLAN_INSERT, 1);
    return NULL;
}

static struct status *delete_ops(struct writer *w, struct datum *old, bool is_moved)
{
    struct status *st = NULL;
    const struct table_write *t = w->t;
    struct slice pk = {0};
    TRY(arena_reserve(w->a, 16384));
    for (int i = 0; i < t->nindexes; i++) {
        if (t->indexes[i].desc->inverted) {
            TRY(write_terms(w, &t->indexes[i], old, NULL));
            continue;
        }
        bool wanted;
        TRY(row_is_indexed(w, &t->indexes[i], old, &wanted));
        if (!wanted) {
            continue;
        }
        TRY(deferred_removed(w, t->indexes[i].desc, old));
        struct slice key = writer_key(w, t->indexes[i].desc, old, &st);
        TRY(st);
        count_removed_entry(w, &t->indexes[i], key, pk, old);
        pk = i == 0 ? key : pk;
        struct write_op *op =
            writer_add(w, PHASE_DELETE, SHERD__V1__OP_KIND__OP_DELETE, key, slice_make(NULL, 0));
        op->op.lock = LOCK_UPDATE;
        op->index = i == 0 ? t->indexes : NULL;
        op->op.is_moved = i == 0 && is_moved;
        op->op.if_unchanged = i == 0 && w->checks_unchanged;
        op->op.log = i == 0 ? t->log : (struct txn_log){0};
    }
    usage_write(w->r->x->env.router, t->table, PLAN_DELETE, 1);
    return NULL;
}

/* Whether the index is a key for row locks: as in PostgreSQL, a unique one on plain columns. */
static bool is_row_key(const struct writer *w, const struct index_write *ix)
{
    bool is_deferrable = ix->desc->deferral != SHERD__V1__DEFERRAL__DEFERRAL_NEVER;
    bool is_key =
        (ix->desc->unique || is_deferrable) && !index_is_exclusion(ix->desc) && ix->where == NULL;
    for (size_t i = 0; is_key && i < ix->desc->n_columns; i++) {
        is_key = !index_has_expr(w->t->table, ix->desc->columns[i]->ordinal);
    }
    return is_key;
}

/* An entry that keeps its key is written if its row has moved or a covered column has changed. The
 * latter must not wait for new children of the row, which hold FOR KEY SHARE on a unique entry. */
static struct status *rewrite_entry(struct writer *w, const struct index_write *ix,
                                    struct slice key, struct slice old_pk, const struct datum *old,
                                    struct slice pk, const struct datum *new_row)
{
    struct slice value;
    TRY(keep_entry_value(w, ix, pk, new_row, &value));
    struct slice old_value = entry_value(w, ix, old_pk, old);
    if (!slice_eq(old_value, value)) {
        w->entry_growth += (int64_t)value.len - (int64_t)old_value.len;
        writer_add(w, PHASE_PUT, SHERD__V1__OP_KIND__OP_PUT, key, value)->op.lock =
            slice_eq(old_pk, pk) ? LOCK_NO_KEY_UPDATE : LOCK_UPDATE;
    }
    return NULL;
}

/* row_op writes the row. It gets the strongest lock if a key changes that others may refer to. */
static struct status *update_entry(struct writer *w, const struct index_write *ix,
                                   struct datum *old, struct datum *new_row,
                                   struct txn_write *row_op, struct slice old_pk)
{
    struct slice pk = row_op->key;
    if (ix->desc->inverted) {
        return write_terms(w, ix, old, new_row);
    }
    struct status *st = NULL;
    bool was, is;
    TRY(row_is_indexed(w, ix, old, &was));
    TRY(row_is_indexed(w, ix, new_row, &is));
    is = is && ix->desc->state != SHERD__V1__INDEX_STATE__INDEX_DELETE_ONLY;
    struct slice old_key = was ? writer_key(w, ix->desc, old, &st) : slice_make(NULL, 0);
    TRY(st);
    struct slice new_key = is ? writer_key(w, ix->desc, new_row, &st) : slice_make(NULL, 0);
    TRY(st);
    if (was && is && slice_eq(old_key, new_key)) {
        return rewrite_entry(w, ix, new_key, old_pk, old, pk, new_row);
    }
    if (ix->desc->unique || ix->desc->deferral != SHERD__V1__DEFERRAL__DEFERRAL_NEVER ||
        index_is_exclusion(ix->desc)) { /* Another row may take the old values (N5). */
        row_op->log.keeps_old = row_op->log.database_id != 0;
    }
    if (is_row_key(w, ix)) {
        row_op->lock = LOCK_UPDATE;
    }
    if (was) {
        TRY(deferred_removed(w, ix->desc, old));
        count_removed_entry(w, ix, old_key, old_pk, old);
        writer_add(w, PHASE_DELETE, SHERD__V1__OP_KIND__OP_DELETE, old_key, slice_make(NULL, 0))
            ->op.lock = LOCK_UPDATE;
    }
    return is ? put_entry(w, ix, new_key, pk, new_row) : NULL;
}

/* J2: the delete of a row whose key changes carries the new key, by which a stream finds the insert. */
static struct slice logged_key(const struct writer *w, struct slice pk)
{
    const struct txn_log *log = &w->t->log;
    if (log->database_id == 0) {
        return slice_make(NULL, 0);
    }
    return slice_make(pk.data + log->key_head, pk.len - log->key_head);
}

static struct status *update_ops(struct writer *w, struct datum *old, struct datum *new_row)
{
    struct status *st = NULL;
    const struct table_write *t = w->t;
    struct slice value;
    TRY(row_value(w, new_row, &value));
    struct slice old_pk = writer_key(w, t->indexes[0].desc, old, &st);
    TRY(st);
    struct slice pk = old_pk;
    if (t->indexes[0].is_key_changed) {
        pk = writer_key(w, t->indexes[0].desc, new_row, &st);
        TRY(st);
    }
    bool moves = !slice_eq(old_pk, pk);
    struct write_op *op;
    if (moves) {
        w->entry_growth += (int64_t)pk.len - (int64_t)old_pk.len;
        op = writer_add(w, PHASE_DELETE, SHERD__V1__OP_KIND__OP_DELETE, old_pk, logged_key(w, pk));
        op->op.lock = LOCK_UPDATE;
        op->op.is_moved = true;
        op->op.log = t->log;
        op->op.if_unchanged = w->checks_unchanged;
        op->index = &t->indexes[0];
        op = writer_add(w, PHASE_PUT, SHERD__V1__OP_KIND__OP_INSERT, pk, value);
        op->index = &t->indexes[0];
        op->row = new_row;
        op->op.lock = LOCK_UPDATE;
    } else {
        op = writer_add(w, PHASE_PUT, SHERD__V1__OP_KIND__OP_PUT, pk, value);
        op->index = &t->indexes[0];
        op->op.lock = LOCK_NO_KEY_UPDATE;
        op->op.if_unchanged = w->checks_unchanged;
    }
    op->op.log = t->log;
    for (int i = 1; i < t->nindexes; i++) {
        if (moves || t->indexes[i].is_key_changed ||
            t->indexes[i].desc->state != SHERD__V1__INDEX_STATE__INDEX_PUBLIC) {
            TRY(update_entry(w, &t->indexes[i], old, new_row, &op->op, old_pk));
        }
    }
    usage_write(w->r->x->env.router, t->table, PLAN_UPDATE, 1);
    return NULL;
}

static struct status *row_ops(struct writer *w, struct stored_row from, struct stored_row to)
{
    if (from.t == to.t) {
        w->t = to.t;
        return update_ops(w, from.values, to.values);
    }
    if (from.t != NULL) {
        w->t = from.t;
        TRY(delete_ops(w, from.values, to.t != NULL));
    }
    if (to.t != NULL) {
        w->t = to.t;
        TRY(insert_ops(w, to.values));
    }
    return NULL;
}

struct status *identity_need(const struct run *r, const struct table_write *t, bool is_update)
{
    enum publish_action action = is_update ? PUBLISH_UPDATE : PUBLISH_DELETE;
    return (t->refused_actions & action) != 0
               ? replica_identity_check(run_catalog(r), t->table, action)
               : NULL;
}

/* A stored row may lack the columns that were added with a default, so in an old row a value that
 * may be that default does not count. Values of a fixed width have no `len`, and count as 1. */
static size_t row_length(struct stored_row row, bool is_old)
{
    size_t length = 0;
    for (int c = 0; c < row.t->ncolumns; c++) {
        const struct row_column *column = &row.t->row_columns[c];
        const struct datum *v = &row.values[c];
        bool may_be_unstored = is_old && column->has_missing && !column->missing.is_null &&
                               column->missing.len == v->len &&
                               (v->len > 0 || column->missing.i == v->i);
        if (!v->is_null && !may_be_unstored && !row.t->table->columns[c]->dropped) {
            length += 1 + (size_t)v->len;
        }
    }
    return length;
}

struct status *write_row(struct writer *w, struct stored_row from, struct stored_row to)
{
    const struct table_write *named = w->t;
    ASSERT(from.t != NULL || to.t != NULL);
    if (from.t != NULL && from.t->refused_actions != 0) {
        TRY(identity_need(w->r, from.t, to.t != NULL));
    }
    TRY(row_trail_add(w->r, from, to));
    w->in_update = from.t != NULL && to.t != NULL;
    int64_t saved = w->in_update && txn_has_quota(w->r->x->txn)
                        ? (int64_t)row_length(from, true) - (int64_t)row_length(to, false)
                        : -1;
    w->adds_no_data = saved >= 0;
    w->entry_growth = 0;
    struct status *st = row_ops(w, from, to);
    if (st == NULL && w->adds_no_data && w->entry_growth > saved) {
        st = txn_may_grow(w->r->f, w->r->x->txn, to.t->table->id,
                          (uint64_t)(w->entry_growth - saved), 0);
    }
    w->in_update = w->adds_no_data = false;
    w->t = named;
    return st;
}

/* ---- sending ---- */

static bool is_hidden_key(const struct write_op *op)
{
    return op->t->rowid >= 0 && op->index->desc->primary;
}

struct status *concurrent_update(void)
{
    return status_hint(status_new(CONFLICT, "could not serialize access due to concurrent update"),
                       "The transaction might succeed if retried.");
}

bool is_arbiter(const struct run *r, const struct dml *d, const Sherd__V1__TableDesc *t,
                const Sherd__V1__IndexDesc *ix)
{
    if (index_is_abandoned(ix)) {
        return false;
    }
    ix = index_original(t, ix);
    for (int i = 0; i < d->narbiters; i++) {
        if (d->arbiters[i] == ix ||
            (t != d->table && partition_index(run_catalog(r), t, d->arbiters[i]->oid) == ix)) {
            return true;
        }
    }
    return d->narbiters == 0;
}

/* PostgreSQL says "updated" also where a BEFORE DELETE trigger finds the row changed. */
static struct status *changed_by_code(const struct write_op *op)
{
    const struct table_triggers *triggers = op->t->triggers;
    bool is_delete =
        !op->is_update && (triggers == NULL || (triggers->before_row & TRIGGER_DELETE) == 0);
    return status_hint(status_sql(INVALID, "27000",
                                  "tuple to be %s was already modified by an operation triggered "
                                  "by the current command",
                                  is_delete ? "deleted" : "updated"),
                       "Consider using an AFTER trigger instead of a BEFORE trigger to propagate "
                       "changes to other rows.");
}

struct status *write_op_error(struct run *r, const struct write_op *op)
{
    if (op->op.if_unchanged) {
        return changed_by_code(op);
    }
    if (op->fk != NULL) {
        return foreign_error(r, op);
    }
    if (op->op.kind != SHERD__V1__OP_KIND__OP_INSERT) {
        return status_new(INTERNAL, "a write that cannot fail was refused");
    }
    if (is_hidden_key(op)) {
        return status_new(CONFLICT, "could not serialize access: hidden row ids have collided");
    }
    struct status *st = unique_violation(r->x->env.io, op->t->table, op->index->desc, op->row);
    const struct table_write *named = op->t->root != NULL ? op->t->root : op->t;
    return op->line == 0 ? st
                         : status_context(st, "COPY %s, line %llu", named->table->name,
                                          (unsigned long long)op->line);
}

/* An upsert has found this key free. Unless the statement itself puts it twice, another transaction
 * has inserted it since. */
static bool has_lost_race(const struct writer *w, const struct write_op *op)
{
    return w->upsert != NULL && op->op.kind == SHERD__V1__OP_KIND__OP_INSERT && !op->is_update &&
           is_arbiter(w->r, w->upsert, op->t->table, op->index->desc) &&
           (pending_state(w->pending, op->op.key) & PENDING_PUT_TWICE) == 0;
}

static struct status *op_failed(const struct writer *w, const struct write_op *op)
{
    return has_lost_race(w, op) ? concurrent_update() : write_op_error(w->r, op);
}

/* Whether the operation is an update's write of a row whose key changes (W11). */
static bool strengthens_lock(const struct write_op *op)
{
    return op->index == op->t->indexes && op->op.lock == LOCK_UPDATE &&
           (op->op.kind == SHERD__V1__OP_KIND__OP_PUT || op->op.is_moved);
}

/* Such a row is locked before its index entries, which the holder of FOR KEY SHARE that it may have to
 * wait for could want too. Returns the number of operations that it has put in front. */
static int put_locks_first(struct arena *a, const struct write_op *const *src, int n,
                           struct txn_write **io_ops)
{
    int count = 0;
    for (int i = 0; i < n; i++) {
        count += strengthens_lock(src[i]);
    }
    if (count == 0) {
        return 0;
    }
    struct txn_write *ops = ARENA_ARRAY(a, struct txn_write, count + n), *next = ops;
    for (int i = 0; i < n; i++) {
        if (strengthens_lock(src[i])) {
            *next++ = (struct txn_write){
                .kind = SHERD__V1__OP_KIND__OP_LOCK, .key = src[i]->op.key, .lock = LOCK_UPDATE};
        }
    }
    memcpy(next, *io_ops, sizeof(*ops) * (size_t)n);
    *io_ops = ops;
    return count;
}

static struct status *send_ops(struct writer *w, struct arena *a, struct txn_write *ops,
                               const struct write_op *const *src, int n, bool is_last)
{
    struct txn_write_result res = {.conflict_op = -1};
    int locks = put_locks_first(a, src, n, &ops);
    TRY(txn_write(w->r->f, w->r->x->txn, a, ops, locks + n, src[0]->t->table->id,
                  src[0]->t->table->version, is_last, &res));
    if (!res.failed) {
        return NULL;
    }
    if (res.conflict_op < locks || res.conflict_op >= locks + n) {
        return status_new(INTERNAL, "a write was refused without a reason");
    }
    return op_failed(w, src[res.conflict_op - locks]);
}

/* The operations of all phases in their order, cut into requests; `a` has what one of them needs. */
static struct status *send_all(struct writer *w, struct arena *a, int total, bool is_last)
{
    int most = total < WRITE_OPS_MAX ? total : WRITE_OPS_MAX;
    int phase = 0, at = 0;
    const struct op_chunk *chunk = w->phases[0].first;
    for (int left = total; left > 0;) {
        const struct write_op **src = ARENA_ARRAY(a, const struct write_op *, most);
        struct txn_write *ops = ARENA_ARRAY(a, struct txn_write, most);
        size_t bytes = 0;
        int n = 0;
        for (; n < most && left > 0 && bytes < WRITE_BYTES_MAX; n++, left--) {
            while (chunk == NULL || at == chunk->n) {
                chunk = chunk != NULL ? chunk->next : w->phases[++phase].first;
                at = 0;
            }
            if (n > 0 && chunk->ops[at].t != src[0]->t) {
                break;
            }
            src[n] = &chunk->ops[at++];
            ops[n] = src[n]->op;
            bytes += ops[n].key.len + ops[n].value.len + 16;
        }
        TRY(send_ops(w, a, ops, src, n, is_last && left == 0));
        if (a != w->a) {
            arena_reset(a);
        }
    }
    return NULL;
}

struct status *writer_flush(struct writer *w, bool is_last)
{
    if (w->backlog != NULL) {
        TRY(backlog_write(w));
        return backlog_check(w);
    }
    int total = writer_count(w);
    if (total == 0) {
        return NULL;
    }
    TRY(w->t->tree != NULL ? writer_group(w) : NULL);
    struct arena *a = total > WRITE_OPS_MAX || w->t->tree != NULL ? arena_create(0) : w->a;
    struct status *st = send_all(w, a, total, is_last);
    if (a != w->a) {
        arena_destroy(a);
    }
    TRY(st);
    writer_reset(w);
    return NULL;
}

struct status *writer_flush_phases(struct writer *w, enum write_phase from, enum write_phase to,
                                   bool is_last)
{
    struct writer some = {
        .r = w->r, .t = w->t, .a = w->a, .upsert = w->upsert, .pending = w->pending};
    for (int phase = (int)from; phase <= (int)to; phase++) {
        some.phases[phase] = w->phases[phase];
        w->phases[phase] = (struct op_list){0};
    }
    return writer_flush(&some, is_last);
}
