/* The rows of one slice of a restore, with their index entries, under the new ids. */
#include "restore.h"

#include "ddl/copy/entries.h"
#include "derived.h"
#include "merge.h"
#include "omitted.h"
#include "refill.h"

#include "metadata/large_catalog.h"
#include "sql/renumber.h"

/* The next task has to open the files again, so a task works several times as long as that has taken. */
enum { TASK_MS = 3000, TASK_MAX_MS = 20000, TASK_OPENINGS = 4, PACE_BYTES = 64 << 10 };

struct filling {
    const struct restore *x;
    struct ddl *d;
    const Sherd__V1__TableDesc *old;
    struct omissions omitted;
    struct derived *derived;
    struct refill out;
    struct refill_lane *unique; /* by the position of an index */
    struct id_map lanes;        /* oid of an index: its position, if it has such a lane */
    struct entries *e;
    struct row_column *layout; /* the new one */
    bool is_recoded;           /* stored rows cannot stay as they are */
    struct buf *bytes;
    uint64_t stamp_seed, began_ns;
};

static struct status *recode(struct filling *w, struct slice *out)
{
    struct entries *e = w->e;
    TRY(derived_renumber(w->derived, e->a, e->layout, e->row));
    buf_clear(w->bytes);
    row_encode(w->bytes, w->layout, (int)e->t->n_columns, e->row);
    row_put_stamp(w->bytes, w->stamp_seed);
    *out = buf_slice(w->bytes);
    return NULL;
}

static struct status *open_entries(struct filling *w, const Sherd__V1__TableDesc *t)
{
    for (struct status *st; (st = entries_open(w->d, w->d->a, t, &w->e)) != NULL;) {
        TRY(omitted_find(w->d, st, NULL, &t, &w->omitted));
    }
    w->layout = w->e->layout;
    w->e->layout = row_layout(w->d->a, w->old);
    return NULL;
}

/* Each round that fails leaves out at least one index. */
static struct status *make_entries(struct filling *w, struct slice *io_row)
{
    for (const struct slice stored = *io_row;;) {
        const Sherd__V1__TableDesc *t = w->e->t;
        TRY(entries_decode(w->e, stored));
        TRY(w->is_recoded ? recode(w, io_row) : NULL);
        struct status *st = entries_make(w->e);
        if (st == NULL) {
            return NULL;
        }
        TRY(omitted_find(w->d, st, w->e->row, &t, &w->omitted));
        ASSERT(t->n_indexes < w->e->t->n_indexes);
        TRY(open_entries(w, t));
    }
}

static struct status *put_row(struct fiber *f, struct filling *w, struct slice stored)
{
    TRY(make_entries(w, &stored));
    const struct entries *e = w->e;
    TRY(derived_test_spatial(w->derived, e->a, e->row));
    TRY(refill_add(f, &w->out, REFILL_ROW, e->key, stored));
    for (int i = 0; i < e->n; i++) {
        uint32_t at = id_map_get(&w->lanes, e->v[i].index->oid);
        const struct refill_lane *l = at != 0 ? &w->unique[at] : &w->out.lanes[REFILL_ENTRY];
        TRY(load_add(f, w->out.load, &l->lane, e->v[i].key, e->v[i].value, (struct slice){0}));
    }
    metric_add(w->out.router->archiver->m_restored, 1);
    return NULL;
}

static uint64_t task_end_ns(const struct filling *w)
{
    uint64_t now_ns = loop_now_ns(w->out.router->loop), ns = TASK_OPENINGS * (now_ns - w->began_ns);
    ns = ns > ms_to_ns(TASK_MS) ? ns : ms_to_ns(TASK_MS);
    return now_ns + (ns < ms_to_ns(TASK_MAX_MS) ? ns : ms_to_ns(TASK_MAX_MS));
}

/* *out_stop: the last key, if there may be more. */
static struct status *put_rows(struct fiber *f, struct filling *w, struct merge *m,
                               const Sherd__V1__ArchiveTask *task, struct slice *out_stop)
{
    struct router *r = w->out.router;
    struct slice last = pb_slice(task->slice->last);
    uint64_t end_ns = 0, bytes = 0;
    for (;;) {
        const struct row_version *v;
        TRY(merge_next(f, m, &v));
        if (v == NULL || (last.len > 0 && slice_cmp(v->key, last) > 0)) {
            return NULL;
        }
        TRY(put_row(f, w, v->row));
        bytes += v->key.len + v->row.len;
        if (bytes < PACE_BYTES) {
            continue;
        }
        TRY(pace_after(f, r, bytes, task->rate_mb, true));
        bytes = 0;
        end_ns = end_ns != 0 ? end_ns : task_end_ns(w);
        if (loop_now_ns(r->loop) >= end_ns || r->is_closing) {
            *out_stop = v->key;
            return NULL;
        }
    }
}

/* Keys that were distinct can come out equal, with another library or another spatial_ref_sys. */
static void watch_unique_indexes(struct filling *w, const Sherd__V1__TableDesc *t)
{
    w->unique = ARENA_ARRAY(w->d->a, struct refill_lane, t->n_indexes);
    w->lanes.a = w->d->a;
    for (uint32_t i = 1; i < t->n_indexes; i++) {
        if (t->indexes[i]->unique && index_is_computed(t, t->indexes[i])) {
            refill_add_unique_lane(&w->out, &w->unique[i]);
            id_map_put(&w->lanes, t->indexes[i]->oid, i);
        }
    }
}

struct status *restore_rows(struct fiber *f, const struct restore *x,
                            const Sherd__V1__ArchiveTask *task, struct arena *a,
                            Sherd__V1__ArchivePiece **out)
{
    SCOPED_ARENA(decoded);
    SCOPED_ARENA(own);
    SCOPED_BUF(bytes);
    const Sherd__V1__RestoreSlice *s = task->slice;
    const Sherd__V1__TableDesc *t = restore_fresh_table(x, s->table, decoded);
    Sherd__V1__TableDesc *old = NULL;
    TRY(restore_old_table(x, s->table, decoded, &old));
    struct ddl d = {.f = f, .router = x->d->router, .a = own};
    d.catalog = catalog_working_copy(x->d->catalog, decoded);
    struct row_source source = {d.router, x->plan->moment, x->place, s->spaces, s->n_spaces};
    struct filling w = {.x = x, .d = &d, .old = old, .omitted.a = own, .bytes = &bytes};
    w.stamp_seed = loop_random(fiber_loop(f));
    struct merge *m;
    struct slice stop = {0};
    ASSERT(t->n_columns == old->n_columns);
    ASSERT(t->version < VERSION_FILLED); /* It has not been published. */
    TRY(open_entries(&w, t));
    w.derived = derived_open(f, x, t, &w.omitted);
    w.is_recoded =
        derived_checks_jobs(w.derived) || table_computes_with_ids(t, find_in_catalog, d.catalog);
    for (size_t c = 0; c < t->n_columns; c++) {
        w.is_recoded |= t->columns[c]->dropped || old->columns[c]->has_missing ||
                        type_has_ids(t->columns[c]->type);
    }
    w.began_ns = loop_now_ns(d.router->loop);
    TRY(merge_open(f, own, &source, old, pb_slice(s->after), &m));
    struct load_options o = {.router = d.router, .gentle_until_ns = pace_gentle_until(d.router, task->rate_mb)};
    refill_open(&w.out, o, t, t->id, VERSION_FILLED);
    load_never_pause(w.out.load); /* it has a rate */
    watch_unique_indexes(&w, t);
    TRY(refill_close(f, &w.out, put_rows(f, &w, m, task, &stop)));
    for (size_t i = 1; i < t->n_indexes; i++) {
        if (w.unique[i].has_duplicate) {
            TRY(omitted_add(&w.omitted, t, t->indexes[i]->oid, "two rows have the same key"));
        }
    }
    Sherd__V1__ArchivePiece done = SHERD__V1__ARCHIVE_PIECE__INIT;
    Sherd__V1__ExportRange left = SHERD__V1__EXPORT_RANGE__INIT;
    left.start = pb_bytes(stop);
    done.left = stop.len > 0 ? &left : NULL;
    done.omitted = w.omitted.v;
    done.n_omitted = (size_t)w.omitted.n;
    return pb_copy(&done, a, (void **)out);
}

struct status *restore_task(struct fiber *f, struct router *r, const Sherd__V1__ArchiveTask *task,
                            struct arena *a, Sherd__V1__ArchivePiece **out)
{
    TRY(meta_refresh(f, r->meta));
    SCOPED_CHANGE(d, f, r);
    struct restore x;
    TRY(restore_read_plan(&d, task->job, &x));
    if (x.plan == NULL || task->slice->table >= x.table_count) {
        return status_new(NOT_FOUND, "restore %" PRIu64 " has no such table", task->job);
    }
    TRY(place_open_on(f, &r->archiver->threads, d.a, task->url, &r->config->backup, &x.place));
    return restore_rows(f, &x, task, a, out);
}
