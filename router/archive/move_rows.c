/* The rows of a move (move.h): the first copy, and the rounds that follow the writers. */
#include "move.h"

#include "ddl/copy/entries.h"
#include "refill.h"

#include "analyze/analyze.h"
#include "ddl/table/alter.h"

#include "base/buggify.h"
#include "base/temp.h"
#include "base/turn.h"

#include <stdlib.h>

enum { LANES = 8 };

struct copier { /* of one fiber and one table */
    struct refill out;
    struct move *m;
    const struct moving *table;
    struct entries *was, *is;
    /* Of the first copy, since the place that the job has noted: */
    uint64_t read_bytes, keys, written_keys;
};

static struct status *duplicate(struct refill *w, struct slice stored)
{
    SCOPED_ARENA(a);
    const struct entries *e = CONTAINER_OF(w, struct copier, out)->is;
    int n = (int)e->t->n_columns;
    struct datum *row = ARENA_ARRAY(a, struct datum, n);
    TRY(row_decode(stored, e->layout, n, e->ordinals, n, row));
    return could_not_create(e->t, e->t->indexes[0], row);
}

/* c->out is to be closed, after an error too. */
static struct status *copier_open(struct ddl *d, struct move *m, const struct moving *t,
                                  struct load_options o, struct copier *c)
{
    *c = (struct copier){.m = m, .table = t};
    o.router = d->router;
    o.ctx = c;
    refill_open(&c->out, o, t->fresh, m->run->job->move->fence_id, m->version);
    if (move_changes_key(t)) {
        c->out.duplicate =
            duplicate; /* Two rows are never equal, because they keep the values of their old key. */
    }
    TRY(entries_open(d, d->a, t->fresh, &c->was));
    return entries_open(d, d->a, t->fresh, &c->is);
}

/* stored is empty where there is no row. */
static struct status *take_row(struct entries *e, struct slice stored)
{
    const Sherd__V1__IndexDesc *pk = e->t->indexes[0];
    if (stored.len == 0) {
        e->key = slice_str("");
        e->n = 0;
        return NULL;
    }
    TRY(entries_decode(e, stored));
    for (size_t i = 0; i < pk->n_columns; i++) {
        uint32_t at = pk->columns[i]->ordinal;
        TRY(e->row[at].is_null ? has_nulls(e->t, e->t->columns[at]->name) : NULL);
    }
    return entries_make(e);
}

static Sherd__V1__ExportRequest request(struct ddl *d, const struct key_span *span, uint64_t from,
                                        uint64_t to)
{
    Sherd__V1__ExportRequest q = SHERD__V1__EXPORT_REQUEST__INIT;
    q.range = ARENA_NEW(d->a, Sherd__V1__ExportRange);
    sherd__v1__export_range__init(q.range);
    q.range->start = pb_bytes(span->start);
    q.range->end = pb_bytes(span->end);
    q.from = from;
    q.to = to;
    q.watch_from = archive_oldest_hold(d->router, from);
    return q;
}

static const struct key_span *old_spans(struct ddl *d, const struct moving *t, int *out_n)
{
    return index_spans(d->a, t->old, t->old->indexes[0], out_n);
}

struct status *move_watch(struct ddl *d, const struct move *m, uint64_t *out_bytes)
{
    *out_bytes = 0;
    for (const struct moving *t = m->v; t < m->v + m->n; t++) {
        int n;
        const struct key_span *spans = old_spans(d, t, &n);
        for (int i = 0; i < n; i++) {
            Sherd__V1__ExportRequest q = request(d, &spans[i], m->run->job->id, m->run->job->id);
            Sherd__V1__ExportReply *page;
            for (q.close_only = q.with_size = true; q.range != NULL; q.range = page->left) {
                TRY(export_page(d->f, d->router, &q, d->a, &page));
                *out_bytes += page->size;
            }
        }
    }
    return NULL;
}

/* ---- the first copy ---- */

static struct status *copy_page(struct fiber *f, struct copier *c, struct slice versions)
{
    struct reader r;
    struct row_version v;
    reader_init(&r, versions);
    for (unsigned n = 1; reader_left(&r) > 0; n++) {
        TRY(row_version_read(&r, &v) ? take_row(c->is, v.row)
                                     : status_new(CORRUPT, "damaged rows"));
        TRY(refill_add(f, &c->out, REFILL_ROW, c->is->key, v.row));
        for (int i = 0; i < c->is->n; i++) {
            TRY(refill_add(f, &c->out, REFILL_ENTRY, c->is->v[i].key, c->is->v[i].value));
        }
        c->keys += 1 + (uint64_t)c->is->n;
        TRY(n % TURN_LOOK_EACH == 0 ? turn_share(f) : NULL);
    }
    return NULL;
}

/* Reading the rows and writing their keys count alike. */
static struct status *note_progress(struct fiber *f, const struct copier *c)
{
    Sherd__V1__ArchiveJob *job = c->m->run->job;
    uint64_t read = job->bytes + c->read_bytes;
    double written = (double)c->written_keys / (double)(c->keys + 1);
    double done = (double)job->bytes + (double)c->read_bytes * (1 + written) / 2;
    job->move->bytes = read > job->move->bytes ? read : job->move->bytes;
    job->percent = (uint32_t)(99 * done / (double)(job->move->bytes + 1));
    TRY(job_note(f, c->m->run));
    crash_at(CRASH_MOVE_NOTED);
    return move_check(f, c->m->run);
}

static struct status *count_written(struct fiber *f, void *copier, int keys)
{
    struct copier *c = copier;
    c->written_keys += (uint64_t)keys;
    return load_is_sorting(c->out.load) && job_is_note_due(c->m->run) ? note_progress(f, c) : NULL;
}

/* All before that key has been added. While the rows are being sorted, the noted place stays behind. */
static struct status *note(struct fiber *f, struct copier *c, struct slice key)
{
    if (!load_is_sorting(c->out.load)) {
        TRY(load_finish(f, c->out.load));
        job_has_reached(c->m->run, (uint32_t)(c->table - c->m->v), key);
        c->m->run->job->bytes += c->read_bytes;
        c->read_bytes = c->keys = c->written_keys = 0;
    }
    return note_progress(f, c);
}

static struct status *copy_table_rows(struct ddl *d, struct copier *c, struct slice start)
{
    SCOPED_ARENA(of_page);
    struct job_run *run = c->m->run;
    int n;
    const struct key_span *spans = old_spans(d, c->table, &n);
    for (int i = 0; i < n; i++) {
        struct key_span span = spans[i];
        span.start = slice_cmp(start, span.start) > 0 ? start : span.start;
        Sherd__V1__ExportRequest q = request(d, &span, run->job->to, run->job->to);
        q.with_base = q.with_size = true;
        while (q.range != NULL && slice_cmp(span.start, span.end) < 0) {
            Sherd__V1__ExportReply *page;
            if (job_is_note_due(run)) {
                TRY(note(d->f, c, pb_slice(q.range->start)));
            }
            TRY(export_next(d->f, d->router, &q, of_page, &page));
            TRY(page->versions.len > 0 ? copy_page(d->f, c, pb_slice(page->versions)) : NULL);
            c->read_bytes += page->size;
        }
    }
    return NULL;
}

/* A new primary key may put the rows in any order, so they are sorted as a session would sort them.
 * Other moves keep the order within each bucket. */
static struct account *files_for(const struct router *r, const struct moving *t)
{
    if (!move_changes_key(t) || r->temp == NULL || r->config->session_temp_mb == 0) {
        return NULL;
    }
    struct account *files = account_create(NULL, 0);
    temp_allow(files, r->temp, ((size_t)r->config->session_memory_mb << 20) / 4,
               (uint64_t)r->config->session_temp_mb << 20);
    return files;
}

/* Only this copy is gentle, because rounds have to outrun the writers. */
struct status *move_copy(struct ddl *d, struct move *m)
{
    struct slice start = arena_copy(d->a, pb_slice(m->run->job->key));
    uint64_t bytes = 0;
    for (uint32_t i = m->run->job->table; i < (uint32_t)m->n; i++, start = slice_str("")) {
        struct copier c;
        struct load_options o = {.gentle_until_ns = pace_gentle_until(d->router, RATE_MB_DEFAULT),
                                 .files = files_for(d->router, &m->v[i]),
                                 .on_batch = count_written};
        struct status *st = copier_open(d, m, &m->v[i], o, &c);
        c.read_bytes = bytes;
        st = refill_close(d->f, &c.out, st != NULL ? st : copy_table_rows(d, &c, start));
        account_unref(o.files);
        TRY(st);
        bytes = c.read_bytes;
    }
    return NULL;
}

/* ---- rounds ---- */

struct round {
    struct move *m;
    struct stretch {
        const struct moving *table;
        const struct key_span *span;
        bool has_changes;
    } * v;
    int n, cap, next;
    bool deletes, puts; /* in this pass */
    struct status *st;
};

static int compare_entries(const void *x, const void *y)
{
    return slice_cmp(((const struct index_entry *)x)->key, ((const struct index_entry *)y)->key);
}

/* The entries of e, but for those that `but` has too. One whose value differs is only overwritten. */
static struct status *write_entries(struct fiber *f, struct copier *c, enum refill_kind kind,
                                    const struct entries *e, struct entries *but)
{
    size_t n = slice_eq(e->key, but->key) ? (size_t)but->n : 0;
    if (n > 0) {
        qsort(but->v, n, sizeof(*but->v), compare_entries);
    }
    for (int i = 0; i < e->n; i++) {
        const struct index_entry *other =
            n > 0 ? bsearch(&e->v[i], but->v, n, sizeof(*but->v), compare_entries) : NULL;
        if (other == NULL || (kind == REFILL_ENTRY && !slice_eq(other->value, e->v[i].value))) {
            TRY(refill_add(f, &c->out, kind, e->v[i].key,
                           kind == REFILL_ENTRY ? e->v[i].value : slice_str("")));
        }
    }
    return NULL;
}

static struct status *follow_row(struct fiber *f, const struct round *x, struct copier *c,
                                 struct slice was, struct slice is)
{
    TRY(take_row(c->was, was));
    TRY(take_row(c->is, is));
    bool stays = slice_eq(c->was->key, c->is->key);
    if (x->deletes && was.len > 0) {
        TRY(stays ? NULL : refill_add(f, &c->out, REFILL_DELETE, c->was->key, slice_str("")));
        TRY(write_entries(f, c, REFILL_DELETE, c->was, c->is));
    }
    if (x->puts && is.len > 0) {
        TRY(refill_add(f, &c->out, stays ? REFILL_REPLACE : REFILL_ROW, c->is->key, is));
        TRY(write_entries(f, c, REFILL_ENTRY, c->is, c->was));
    }
    x->m->changes += x->puts;
    return turn_share(f);
}

/* Of each key that has changed comes its last version; then, perhaps on the next page, the row that
 * it had before. */
static struct status *follow_stretch(struct ddl *d, const struct round *x, struct copier *c,
                                     struct stretch *s)
{
    SCOPED_ARENA(of_page);
    SCOPED_BUF(last);
    const Sherd__V1__ArchiveJob *job = x->m->run->job;
    Sherd__V1__ExportRequest q = request(d, s->span, job->from, job->to);
    struct slice none = slice_str("");
    bool has_last = false;
    for (q.with_before = true; q.range != NULL;) {
        Sherd__V1__ExportReply *page;
        struct reader r;
        struct row_version v;
        TRY(export_next(d->f, d->router, &q, of_page, &page));
        reader_init(&r, page->versions.len > 0 ? pb_slice(page->versions) : none);
        while (reader_left(&r) > 0) {
            if (!row_version_read(&r, &v) || (v.ts <= q.from && !has_last)) {
                return status_new(CORRUPT, "damaged rows");
            }
            bool is_change = v.ts > q.from;
            TRY(has_last ? follow_row(d->f, x, c, is_change ? none : v.row, buf_slice(&last))
                         : NULL);
            has_last = is_change;
            buf_clear(&last);
            buf_put_slice(&last, is_change && !v.is_deleted ? v.row : none);
            s->has_changes = true;
        }
    }
    return has_last ? follow_row(d->f, x, c, none, buf_slice(&last)) : NULL;
}

static void lane(struct fiber *f, void *arg)
{
    struct round *x = arg;
    while (x->st == NULL && x->next < x->n) {
        struct stretch *s = &x->v[x->next++];
        if (x->deletes || s->has_changes) {
            SCOPED_CHANGE(d, f, x->m->run->router);
            struct copier c;
            struct status *st = copier_open(&d, x->m, s->table, (struct load_options){0}, &c);
            keep_first(&x->st,
                       refill_close(f, &c.out, st != NULL ? st : follow_stretch(&d, x, &c, s)));
        }
    }
}

static struct status *pass(struct fiber *f, struct round *x, bool deletes, bool puts)
{
    x->deletes = deletes;
    x->puts = puts;
    x->next = 0;
    run_lanes(f, x->n < LANES ? (size_t)x->n : LANES, lane, x);
    return x->st;
}

struct status *move_round(struct ddl *d, struct move *m)
{
    struct round x = {.m = m};
    for (const struct moving *t = m->v; t < m->v + m->n; t++) {
        int n;
        const struct key_span *spans = old_spans(d, t, &n);
        for (int i = 0; i < n; i++) {
            TRY(ARENA_ROOM(d->a, &x));
            x.v[x.n++] = (struct stretch){.table = t, .span = &spans[i]};
        }
    }
    m->changes = 0;
    if (bug_on(BUG_MOVE_ONE_PASS)) {
        return pass(d->f, &x, true, true);
    }
    TRY(pass(d->f, &x, true, false));
    return pass(d->f, &x, false, true);
}
