/*
 * Filling indexes, the primary one too, from the rows of a table: one scan of a snapshot, whose
 * entries are sorted and written while it goes on (bulk/load.h).
 *
 * Beside writers the snapshot is younger than the fence from which on they all maintain the index.
 * A writer that takes an entry of the snapshot away leaves a tombstone or a lock on its key, whether
 * or not the entry was there yet. So an entry whose key has neither is right, and a run may put it
 * without a look at the row. For the others the row is locked and read again. A writer that changes
 * a covered column writes the entry itself, so the snapshot's entry is then dropped.
 *
 * Until a unique entry is there, a writer can give its key to a second row, and the first row's
 * deletion then takes the second one's entry. So where writers have been at unique keys of the
 * snapshot, entries and rows are counted afterwards, and it is filled again while they differ.
 */
#include "ddl/outlook.h"
#include "ddl/rows.h"

#include "analyze/analyze.h"
#include "bulk/key_form.h"
#include "bulk/load.h"
#include "catalog/covering.h"
#include "catalog/vector_index.h"
#include "exec/exec.h"
#include "sql/entry_form.h"

#include "base/buggify.h"
#include "base/check.h"
#include "txn/exempt_reads.h"

enum { ROUNDS_MAX = 5 };

struct filling;

struct index_lane {
    struct load_lane lane;
    struct filling *filling;
    const Sherd__V1__IndexDesc *ix;
    struct key_form *form;
};

struct filling {
    const struct fill *fill;
    struct tree_reader trees;
    struct index_rows *keys;
    struct row_column *layout;
    uint64_t stamp_seed;
    size_t row_head;   /* bytes of a row's key before its columns */
    struct load *load; /* NULL: entries are only counted */
    int64_t missing;   /* that count, less the entries that were found */
    bool is_contested;
    struct index_lane *lanes;
    struct buf row, row_key, key, value, note;
    struct progress progress; /* while there is a load */
};

/* ---- what runs have left ---- */

static struct txn_write entry_op(const struct index_lane *l, bool skips)
{
    return (struct txn_write){.kind = l->ix->unique ? SHERD__V1__OP_KIND__OP_INSERT
                                                    : SHERD__V1__OP_KIND__OP_PUT,
                              .skip_conflict = skips && l->ix->unique};
}

static struct status *duplicate(const struct index_lane *l, struct arena *a, const struct sorted *x)
{
    struct datum *row;
    TRY(key_form_unpack(l->form, a, l->ix->primary ? x->value : x->note, &row));
    return could_not_create(l->filling->fill->to, l->ix, row);
}

static struct status *write_alone(struct fiber *f, struct load_lane *lane, struct txn *txn,
                                  struct arena *a, const struct sorted *items, int n)
{
    struct index_lane *l = CONTAINER_OF(lane, struct index_lane, lane);
    struct txn_write_result result;
    /* A rewrite sets `own` midway if a function inserts rows. Others would wait for their locks forever. */
    txn = l->filling->fill->own != NULL ? l->filling->fill->own : txn;
    TRY(load_write(f, lane, txn, a, entry_op(l, false), items, n, &result));
    return result.failed ? duplicate(l, a, &items[result.conflict_op]) : NULL;
}

static struct key_span point(struct arena *a, struct slice key)
{
    return (struct key_span){key, arena_concat(a, key, slice_make("", 1)), true};
}

/* The keys that the row has in the index; those of an inverted one in out->arena, else in `key`. */
static struct status *entries_of(const struct index_lane *l, struct datum *row,
                                 struct slice row_key, struct buf *key, struct terms *out)
{
    const Sherd__V1__TableDesc *t = l->filling->fill->to;
    bool has;
    TRY(index_rows_has(l->filling->keys, out->arena, l->ix, row, &has));
    if (!has || l->ix->inverted) {
        return has ? index_entry_keys(&l->filling->trees, t, l->ix, row, row_key, out) : NULL;
    }
    buf_clear(key);
    TRY(index_own_key(t, l->ix, row, key));
    if (!index_excludes(l->ix, row)) { /* the row's key has the rest, encoded already */
        if (row_key.len < l->filling->row_head) {
            return status_new(CORRUPT, "a shard has sent a row's key of %zu bytes", row_key.len);
        }
        struct slice rest =
            slice_make(row_key.data + l->filling->row_head, row_key.len - l->filling->row_head);
        slice_copy(buf_extend(key, rest.len), rest);
    }
    out->v = arena_alloc(out->arena, sizeof(*out->v));
    out->v[out->n++] = buf_slice(key);
    return NULL;
}

/* Sets the value of those of `entries` (key, then value) that the rows have. */
static struct status *mark_entries(const struct index_lane *l, const struct fragment *fr,
                                   const struct batch *b, struct key_set *entries)
{
    struct arena *a = arena_create(0);
    struct row_copy *rows = rows_of_batch(a, fr, b, l->filling->fill->to->n_columns);
    struct buf key = {0}, scratch = {0};
    struct status *st = NULL;
    for (int r = 0; r < b->nrows && st == NULL; r++) {
        struct terms keys = {.arena = a};
        st = index_rows_fill(l->filling->keys, a, rows[r].values);
        st = st == NULL ? entries_of(l, rows[r].values, rows[r].key, &key, &keys) : st;
        for (int i = 0; i < keys.n; i++) {
            struct slice value = index_entry_value(l->filling->fill->to, l->ix, rows[r].key,
                                                   rows[r].values, &scratch);
            int *mark = key_set_find(entries, arena_concat(a, keys.v[i], value));
            if (mark != NULL) {
                *mark = 1;
            }
        }
    }
    buf_deinit(&key);
    buf_deinit(&scratch);
    arena_destroy(a);
    return st;
}

/* Locks the rows of the entries, and keeps the entries that they still have. */
static struct status *keep_valid(struct fiber *f, const struct index_lane *l, struct txn *txn,
                                 struct arena *a, struct sorted *items, int *io_n)
{
    const Sherd__V1__TableDesc *t = l->filling->fill->to;
    struct span_list rows = {.a = a};
    struct key_set entries;
    int **marks = ARENA_ARRAY(a, int *, *io_n), n = 0;
    key_set_init(&entries, a);
    for (int i = 0; i < *io_n; i++) {
        span_add(&rows, point(a, entry_value_split(items[i].value).row_key));
        key_set_add(&entries, arena_concat(a, items[i].key, items[i].value), &marks[i]);
    }
    spans_sort(&rows);
    struct fragment fr = rows_fragment(a, t, t->version);
    fr.lock = LOCK_SHARE;
    fr.nspans = rows.n;
    fr.spans = rows.spans;
    struct op *scan = txn_scan(a, txn, &fr, true);
    struct batch *b = NULL;
    struct status *st;
    do {
        st = op_next(f, scan, &b);
        st = st == NULL && b != NULL ? mark_entries(l, &fr, b, &entries) : st;
    } while (st == NULL && b != NULL);
    op_close(scan);
    for (int i = 0; i < *io_n; i++) {
        if (*marks[i] != 0) {
            items[n++] = items[i];
        }
    }
    *io_n = n;
    return st;
}

static struct op *scan_entries(const struct index_lane *l, struct txn *txn, struct arena *a,
                               struct key_span *spans, int n)
{
    struct fragment fr = {.table_id = l->lane.table_id,
                          .index_id = l->ix->index_id,
                          .schema_version = l->lane.schema_version,
                          .is_keys_only = true,
                          .with_key = true,
                          .limit = -1,
                          .nspans = n,
                          .spans = spans};
    return txn_scan(a, txn, &fr, false);
}

/* A unique entry is there already: the same row's, or a duplicate. */
static struct status *check_holder(struct fiber *f, const struct index_lane *l, struct txn *txn,
                                   struct arena *a, const struct sorted *x)
{
    struct key_span span = point(a, x->key);
    struct op *scan = scan_entries(l, txn, a, &span, 1);
    struct batch *found;
    struct status *st = op_next(f, scan, &found);
    if (st == NULL && found == NULL) {
        st = status_new(CONFLICT, "could not serialize access due to concurrent delete");
    } else if (st == NULL && !slice_eq(datum_slice(&found->cols[found->ncols - 1][0]), x->value)) {
        st = duplicate(l, a, x);
    }
    op_close(scan);
    return st;
}

static struct status *write_beside(struct fiber *f, struct load_lane *lane, struct txn *txn,
                                   struct arena *a, const struct sorted *items, int n)
{
    struct index_lane *l = CONTAINER_OF(lane, struct index_lane, lane);
    struct sorted *valid = ARENA_ARRAY(a, struct sorted, n);
    struct txn_write_result result;
    memcpy(valid, items, sizeof(*items) * (size_t)n);
    TRY(keep_valid(f, l, txn, a, valid, &n));
    TRY(load_write(f, lane, txn, a, entry_op(l, true), valid, n, &result));
    l->filling->is_contested |= l->ix->unique && !bug_on(BUG_FILL_NO_COUNT);
    TRY(txn_statement_begin(f, txn)); /* what is there may be newer than the snapshot */
    for (int i = 0; i < result.nskipped; i++) {
        TRY(check_holder(f, l, txn, a, &valid[result.skipped[i]]));
    }
    return NULL;
}

/* ---- the scan ---- */

static struct status *add_key(struct fiber *f, struct filling *x, struct index_lane *l,
                              struct slice key, struct slice value, struct slice note)
{
    x->progress.step.keys++;
    x->progress.step.bytes += key.len + value.len;
    return load_add(f, x->load, &l->lane, key, value, note);
}

static struct status *add_row(struct fiber *f, struct filling *x, struct arena *a,
                              struct row_copy row)
{
    const Sherd__V1__TableDesc *t = x->fill->to;
    const struct slice none = {0};
    int first = x->lanes[0].ix->primary ? 1 : 0;
    if (first == 1) {
        buf_clear(&x->row);
        buf_clear(&x->row_key);
        row_encode(&x->row, x->layout, (int)t->n_columns, row.values);
        row_put_stamp(&x->row, x->stamp_seed);
        TRY(table_index_key(t, t->indexes[0], row.values, &x->row_key));
        row.key = buf_slice(&x->row_key);
        TRY(add_key(f, x, &x->lanes[0], row.key, buf_slice(&x->row), none));
    }
    TRY(index_rows_fill(x->keys, a, row.values)); /* not before: rows do not store that */
    for (int k = first; k < x->fill->nindexes; k++) {
        struct index_lane *l = &x->lanes[k];
        struct terms keys = {.arena = a};
        TRY(entries_of(l, row.values, row.key, &x->key, &keys));
        struct slice note = l->ix->unique ? key_form_pack(l->form, row.values, &x->note) : none;
        x->missing += keys.n;
        for (int i = 0; i < keys.n && x->load != NULL; i++) {
            struct slice value = index_entry_value(t, l->ix, row.key, row.values, &x->value);
            TRY(add_key(f, x, l, keys.v[i], value, note));
        }
    }
    return NULL;
}

static struct status *add_batch(struct fiber *f, struct filling *x, const struct fragment *fr,
                                const struct batch *b)
{
    const struct fill *fill = x->fill;
    struct arena *a = arena_create(0), *each = arena_create(0);
    struct row_copy *rows = rows_of_batch(a, fr, b, fill->to->n_columns);
    struct status *st = fill->change != NULL ? fill->change(fill->ctx, a, rows, b->nrows) : NULL;
    for (int r = 0; r < b->nrows && st == NULL; r++) {
        st = add_row(f, x, each, rows[r]);
        if (r % 64 == 63) { /* a row may have thousands of terms */
            arena_reset(each);
        }
    }
    arena_destroy(each);
    arena_destroy(a);
    return st != NULL ? st : fiber_check(f);
}

/* Returns the table without the secondary indexes that are not being filled, so that their
 * expressions are not computed. */
static const Sherd__V1__TableDesc *without_others(struct arena *a, const struct fill *fill)
{
    Sherd__V1__TableDesc *t = ARENA_NEW(a, Sherd__V1__TableDesc);
    *t = *fill->to;
    t->indexes = ARENA_ARRAY(a, Sherd__V1__IndexDesc *, fill->to->n_indexes);
    t->n_indexes = 0;
    for (size_t i = 0; i < fill->to->n_indexes; i++) {
        bool is_kept = i == 0;
        for (int k = 0; k < fill->nindexes; k++) {
            is_kept |= fill->indexes[k]->index_id == fill->to->indexes[i]->index_id;
        }
        if (is_kept) {
            t->indexes[t->n_indexes++] = fill->to->indexes[i];
        }
    }
    return t;
}

/* Plain indexes need only their own columns. */
static void narrow(struct arena *a, const struct fill *fill, struct fragment *fr)
{
    const Sherd__V1__TableDesc *filled = without_others(a, fill);
    bool *is_needed = ARENA_ARRAY(a, bool, fill->to->n_columns);
    for (int k = 0; k < fill->nindexes; k++) {
        const Sherd__V1__IndexDesc *ix = fill->indexes[k];
        if (ix->primary || (ix->where_sql != NULL && ix->where_sql[0] != '\0')) {
            return;
        }
        for (uint32_t c = 0; c < fill->to->n_columns; c++) {
            is_needed[c] |= index_has_column(ix, c) || index_covers(fill->to, ix, c);
        }
    }
    for (uint32_t c = 0; c < fill->to->n_columns; c++) {
        if (index_has_expr(filled, c)) {
            return;
        }
    }
    fr->ncolumns = 0;
    for (int c = 0; c < fr->nrow_columns; c++) {
        if (is_needed[c]) {
            fr->columns[fr->ncolumns++] = c;
        }
    }
}

static struct status *scan_all(struct ddl *d, struct filling *x, struct txn *txn)
{
    struct arena *a = arena_create(0);
    struct fragment fr = rows_fragment(a, x->fill->from, x->fill->to->version);
    fr.with_key = !x->lanes[0].ix->primary;
    narrow(a, x->fill, &fr);
    struct op *scan = txn_scan(a, txn, &fr, true);
    struct batch *b = NULL;
    struct status *st;
    do {
        uint64_t bytes = x->progress.step.bytes;
        st = op_next(d->f, scan, &b);
        st = st == NULL && b != NULL ? add_batch(d->f, x, &fr, b) : st;
        if (st == NULL && b != NULL && x->load != NULL) {
            st = outlook_count_built(d, &x->progress, x->fill->from, b->nrows,
                                     x->progress.step.bytes - bytes);
        }
    } while (st == NULL && b != NULL);
    op_close(scan);
    arena_destroy(a);
    return st;
}

static void add_lanes(struct arena *a, struct filling *x)
{
    const Sherd__V1__TableDesc *t = x->fill->to;
    x->lanes = ARENA_ARRAY(a, struct index_lane, x->fill->nindexes);
    for (int k = 0; k < x->fill->nindexes; k++) {
        struct index_lane *l = &x->lanes[k];
        l->filling = x;
        l->ix = x->fill->indexes[k];
        l->form = key_form_of_index(a, t, l->ix);
        bool is_alone = l->ix->state == SHERD__V1__INDEX_STATE__INDEX_PUBLIC;
        ASSERT(is_alone || (x->fill->own == NULL && x->fill->from == t));
        l->lane = (struct load_lane){.table_id = t->id,
                                     .schema_version = t->version,
                                     .is_new = true,
                                     .may_split = cut_ahead_suits(t),
                                     .write = is_alone ? write_alone : write_beside};
        load_add_lane(x->load, &l->lane);
    }
}

static struct status *count_written(struct fiber *f, void *filling, int keys)
{
    (void)f;
    ((struct filling *)filling)->progress.step.keys_written += (uint64_t)keys;
    return NULL;
}

/* A build that is resumed as a job has no statement. */
static void name_command(const struct ddl *d, Sherd__V1__StepView *step)
{
    const PgQuery__Node *n = d->parsed != NULL ? parsed_node(d->parsed, d->index) : NULL;
    if (n != NULL && n->node_case == PG_QUERY__NODE__NODE_REINDEX_STMT) {
        const char *form = reindex_forbids_block(n->reindex_stmt);
        step->is_reindex = true;
        step->is_concurrent = form != NULL && strcmp(form, "REINDEX CONCURRENTLY") == 0;
    } else if (n != NULL && n->node_case == PG_QUERY__NODE__NODE_INDEX_STMT) {
        step->is_concurrent = n->index_stmt->concurrent;
    }
}

static struct status *fill_once(struct ddl *d, struct filling *x, struct txn *txn)
{
    struct load_options o = {.router = d->router, .txn = x->fill->own, .is_early = true};
    TRY(txn_read_timestamp(d->f, txn, &o.snapshot));
    outlook_begin(d, &x->progress, x->fill->to, x->fill->indexes[0]);
    name_command(d, &x->progress.step);
    o.on_batch = count_written;
    o.ctx = x;
    x->load = load_create(&o);
    add_lanes(d->a, x);
    struct status *st = scan_all(d, x, txn);
    x->progress.step.is_read = true;
    st = st == NULL ? load_finish(d->f, x->load) : st;
    load_abandon(d->f, x->load);
    load_destroy(x->load);
    x->load = NULL;
    progress_end(&x->progress);
    return st;
}

static struct status *count_missing(struct ddl *d, struct filling *x, struct txn *txn)
{
    x->missing = 0;
    struct status *st = scan_all(d, x, txn);
    for (int k = 0; k < x->fill->nindexes && st == NULL; k++) {
        int n;
        struct key_span *spans = index_spans(d->a, x->fill->to, x->lanes[k].ix, &n);
        struct op *scan = scan_entries(&x->lanes[k], txn, d->a, spans, n);
        struct batch *b = NULL;
        do {
            st = op_next(d->f, scan, &b);
            x->missing -= st == NULL && b != NULL ? b->nrows : 0;
        } while (st == NULL && b != NULL);
        op_close(scan);
    }
    return st;
}

/* The transaction also keeps the writers' tombstones from being collected. */
static struct status *in_snapshot(struct ddl *d, struct filling *x,
                                  struct status *(*work)(struct ddl *, struct filling *,
                                                         struct txn *))
{
    struct txn_options o = {.isolation = TXN_REPEATABLE_READ, .read_only = true};
    struct txn *txn = txn_begin_apart(d->router, READ_WRITERS_COMPLY, &o);
    struct status *st = work(d, x, txn);
    txn_rollback(d->f, txn);
    return st;
}

static struct status *fill_apart(struct ddl *d, struct filling *x)
{
    for (int round = 0; round < ROUNDS_MAX; round++) {
        TRY(in_snapshot(d, x, fill_once));
        TRY(x->is_contested ? in_snapshot(d, x, count_missing) : NULL);
        if (!x->is_contested || x->missing == 0) {
            return NULL;
        }
    }
    return status_detail(status_sql(CONSTRAINT, "23505", "could not create unique index \"%s\"",
                                    x->lanes[0].ix->name),
                         "Other sessions keep writing duplicate keys.");
}

static struct status *fill_own(struct ddl *d, struct filling *x)
{
    txn_exempt_scans(x->fill->own, has_fixed_snapshot(d) ? READ_TABLE_LOCKED : READ_NOT_EXEMPT);
    struct status *st = fill_once(d, x, x->fill->own);
    txn_exempt_scans(x->fill->own, READ_NOT_EXEMPT);
    return st;
}

struct status *fill_indexes(struct ddl *d, const struct fill *fill)
{
    struct filling x = {
        .fill = fill, .trees = {d->f, d->router, fill->own}, .layout = row_layout(d->a, fill->to)};
    x.stamp_seed = loop_random(fiber_loop(d->f));
    TRY(d->x != NULL ? txn_may_grow(d->f, d->x->txn, fill->to->id, 0, 0) : NULL);
    TRY(index_rows_make(d, d->a, without_others(d->a, fill), &x.keys));
    index_head(fill->to, fill->to->indexes[0], slice_make(NULL, 0), &x.row_key);
    x.row_head = x.row_key.len;
    struct status *st = fill->own != NULL ? fill_own(d, &x) : fill_apart(d, &x);
    buf_deinit(&x.row);
    buf_deinit(&x.row_key);
    buf_deinit(&x.key);
    buf_deinit(&x.value);
    buf_deinit(&x.note);
    return st;
}
