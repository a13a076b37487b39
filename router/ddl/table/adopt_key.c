/*
 * ADD PRIMARY KEY without writing a row: where the column equals the hidden key in every row
 * (exec/write/hidden_key.h), it is unique and not NULL, and rows and index entries have their keys already.
 *
 * Beside writers the rows are read in a snapshot, then what has changed since, and under the lock only
 * what has changed since that.
 *
 * A few rows that lie elsewhere are moved under the lock (misplaced_rows.h), unless the table is in use.
 */
#include "alter.h"
#include "api/archive.h"
#include "base/scoped.h"
#include "ddl/copy/copy_job.h"
#include "ddl/outlook.h"
#include "ddl/publication/publication.h"
#include "ddl/rows.h"
#include "misplaced_rows.h"
#include "reshard.h"

#include "exec/write/hidden_key.h"
#include "txn/exempt_reads.h"

struct adoption {
    struct ddl *d;
    const Sherd__V1__TableDesc *t;
    int columns[2]; /* the hidden key and the new one, in their order */
    bool fits;      /* so far */
    struct misplaced misplaced;
};

static bool are_equal(struct datum x, struct datum y)
{
    return !x.is_null && !y.is_null && x.i == y.i;
}

/* Rows with drawn keys come last, when all that are in place have been counted. */
static struct status *check_batch(struct adoption *x, const struct batch *b, int64_t drawn_min)
{
    int hidden = x->columns[0] == (int)x->t->indexes[0]->columns[0]->ordinal ? 0 : 1;
    for (int i = 0; i < b->nrows; i++) {
        TRY(misplaced_count(x->d->a, &x->misplaced, b->cols[hidden][i].i,
                            are_equal(b->cols[0][i], b->cols[1][i])));
    }
    bool is_at_drawn = b->nrows > 0 && b->cols[hidden][b->nrows - 1].i >= drawn_min;
    x->fits = misplaced_can_move(&x->misplaced, x->t, is_at_drawn);
    return NULL;
}

static struct status *check_rows(struct adoption *x, struct txn *txn)
{
    SCOPED_ARENA(a);
    SCOPED_PROGRESS(progress);
    outlook_begin(x->d, &progress, x->t, NULL);
    int64_t drawn_min = hidden_key_drawn_min(x->d->f, x->d->router);
    struct fragment fr = rows_fragment(a, x->t, x->t->version);
    fr.with_key = false;
    fr.ncolumns = 2;
    fr.columns = x->columns;
    struct op *rows = txn_scan(a, txn, &fr, true);
    struct batch *b = NULL;
    struct status *st;
    do {
        st = op_next(x->d->f, rows, &b);
        st = st == NULL && b != NULL ? check_batch(x, b, drawn_min) : st;
        st = st == NULL && b != NULL ? outlook_count(x->d, &progress, x->t, b->nrows) : st;
    } while (st == NULL && b != NULL && x->fits);
    op_close(rows);
    x->fits &= x->misplaced.seen > 0 && misplaced_can_move(&x->misplaced, x->t, true);
    return st;
}

static struct status *check_versions(struct adoption *x, const struct fragment *fr,
                                     struct slice versions)
{
    struct reader r;
    reader_init(&r, versions);
    while (reader_left(&r) > 0) {
        struct row_version v;
        struct datum keys[2];
        if (!row_version_read(&r, &v)) {
            return status_new(CORRUPT, "damaged rows");
        }
        x->fits &= x->misplaced.count == 0;
        if (!v.is_deleted) {
            TRY(row_decode(v.row, fr->row_columns, fr->nrow_columns, x->columns, 2, keys));
            x->fits &= are_equal(keys[0], keys[1]);
        }
    }
    return NULL;
}

/* From *io_ts until now. From 0: only has the shards note what changes. */
static struct status *check_changes(struct adoption *x, uint64_t *io_ts)
{
    struct ddl *d = x->d;
    SCOPED_ARENA(of_page);
    struct fragment fr = rows_fragment(d->a, x->t, x->t->version);
    Sherd__V1__ExportRange range = SHERD__V1__EXPORT_RANGE__INIT;
    Sherd__V1__ExportRequest q = SHERD__V1__EXPORT_REQUEST__INIT;
    TRY(meta_timestamp(d->f, router_meta(d->router), &q.to));
    range.start = pb_bytes(fr.spans[0].start);
    range.end = pb_bytes(fr.spans[0].end);
    q.close_only = *io_ts == 0;
    q.from = q.close_only ? q.to : *io_ts;
    q.watch_from = archive_oldest_hold(d->router, q.from);
    for (q.range = &range; q.range != NULL && x->fits;) {
        Sherd__V1__ExportReply *page;
        TRY(export_next(d->f, d->router, &q, of_page, &page));
        TRY(page->versions.len > 0 ? check_versions(x, &fr, pb_slice(page->versions)) : NULL);
    }
    *io_ts = q.to;
    return NULL;
}

static struct status *lock(struct adoption *x)
{
    Sherd__V1__TableDesc *same;
    TRY(copy_table(x->d, x->t, &same));
    TRY(commit_table(x->d, same));
    x->t = table_now(x->d, same->id);
    return NULL;
}

/* `look` keeps the changes from being collected. */
static struct status *check_beside(struct adoption *x, struct txn *look)
{
    uint64_t ts = 0;
    TRY(check_changes(x, &ts));
    TRY(txn_read_timestamp(x->d->f, look, &ts));
    TRY(check_rows(x, look));
    TRY(x->fits ? check_changes(x, &ts) : NULL);
    TRY(x->fits ? lock(x) : NULL);
    return x->fits ? check_changes(x, &ts) : NULL;
}

static struct status *switch_key(struct adoption *x, Sherd__V1__IndexDesc *pk)
{
    Sherd__V1__TableDesc *fresh;
    TRY(copy_table(x->d, x->t, &fresh));
    rekey_descriptor(x->d, fresh, pk);
    pk->index_id = x->t->indexes[0]->index_id;
    for (size_t i = 0; i < fresh->n_indexes; i++) { /* Older versions may not be in place. */
        fresh->indexes[i]->usable_from = INDEX_USABLE_BY_MAKER;
    }
    TRY(logging_check_new_keys(x->d, x->t, fresh, NULL, 0));
    TRY(commit_table(x->d, fresh));
    return misplaced_move(x->d, &x->misplaced, x->t, fresh);
}

struct status *adopt_key(struct ddl *d, const Sherd__V1__TableDesc **io_t, Sherd__V1__IndexDesc *pk,
                         bool is_beside, bool *out)
{
    const Sherd__V1__TableDesc *t = *io_t;
    int key = (int)pk->columns[0]->ordinal, hidden = (int)t->indexes[0]->columns[0]->ordinal;
    *out = false;
    if (pk->n_columns != 1 || pk->columns[0]->desc || key != hidden_key_source(t) ||
        is_empty_new(d, t)) {
        return NULL;
    }
    struct adoption x = {.d = d,
                         .t = t,
                         .columns = {key < hidden ? key : hidden, key < hidden ? hidden : key},
                         .fits = true};
    if (is_beside) {
        struct txn_options o = {.isolation = TXN_REPEATABLE_READ, .read_only = true};
        struct txn *look = txn_begin_apart(d->router, READ_CHOOSES_METHOD, &o);
        struct status *st = check_beside(&x, look);
        txn_rollback(d->f, look);
        TRY(st);
        x.fits &= x.misplaced.count == 0 || !schema_has_old_snapshot(d->schema);
    } else {
        TRY(lock(&x));
        x.fits = !schema_has_old_snapshot(d->schema); /* Its own rows may not fit. */
        TRY(x.fits ? check_rows(&x, d->x->txn) : NULL);
    }
    *io_t = x.t;
    *out = x.fits;
    return x.fits ? switch_key(&x, pk) : NULL;
}
