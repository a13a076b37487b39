/*
 * The job of a restore: it does what its plan says.
 *
 * Rows and their index entries are written by small transactions, under ids that the catalog does
 * not have yet. A key only ever gets one value, so writing it twice, or by two routers, changes
 * nothing. Before the tables become visible they are fenced above the version that was written
 * with: nothing that is late can come over what users write.
 */
#include "merge.h"

#include "analyze/analyze.h"
#include "analyze/analyze_limits.h"
#include "analyze/opclass.h"
#include "ddl/rows.h"

#include "base/buggify.h"
#include "sql/renumber.h"

enum { VERSION_FILLED = 1, VERSION_VISIBLE = 2, LOADS_AT_ONCE = 4 };

struct restore {
    struct job_run *run;
    struct ddl *d; /* its catalog has the new objects */
    Sherd__V1__RestorePlan *plan;
    struct id_map ids;
    Sherd__V1__TableDesc **old; /* of plan->tables */
    struct row_source source;
    uint64_t bytes;    /* of all that is to be read */
    struct load *load; /* that is being filled */
    struct fan fan;
    int flying;
    struct cond landed;
    struct status *st; /* the first error of a child */
    size_t next;       /* table to be fenced */
};

static const Sherd__V1__TableDesc *fresh_table(const struct restore *x, size_t i)
{
    return catalog_table_by_id(x->d->catalog, id_map_get(&x->ids, x->old[i]->id));
}

static void keep_error(struct restore *x, struct status *st)
{
    if (x->st == NULL) {
        x->st = st;
    } else {
        status_free(st);
    }
}

/* x->plan stays NULL if the job's router died before it had one. */
static struct status *read_plan(struct restore *x)
{
    struct ddl *d = x->d;
    TRY(record_read(d, key_id8(d, KEY_PLAN, x->run->job->id), &sherd__v1__restore_plan__descriptor,
                    &x->plan));
    const Sherd__V1__RestorePlan *plan = x->plan;
    if (plan == NULL) {
        return NULL;
    }
    struct catalog *overlay = catalog_overlay(d->catalog);
    catalog_unref(d->catalog);
    d->catalog = overlay;
    for (size_t i = 0; i < plan->change->n_puts; i++) {
        const Sherd__V1__MetaPut *put = plan->change->puts[i];
        catalog_overlay_put(overlay, archive_slice(put->key), archive_slice(put->value));
    }
    x->ids.a = d->a;
    for (size_t i = 0; i + 1 < plan->n_ids; i += 2) {
        id_map_put(&x->ids, plan->ids[i], plan->ids[i + 1]);
    }
    x->old = ARENA_ARRAY(d->a, Sherd__V1__TableDesc *, plan->n_tables + 1);
    for (size_t i = 0; i < plan->n_tables; i++) {
        TRY(pb_unpack(&sherd__v1__table_desc__descriptor, d->a, archive_slice(plan->tables[i]),
                      (void **)&x->old[i]));
    }
    fan_init(&x->fan);
    cond_init(&x->landed);
    return NULL;
}

/* ---- writing ---- */

struct load { /* of one transaction */
    struct restore *x;
    struct arena *a;
    uint32_t table_id;
    int n;
    size_t bytes;
    struct txn_write ops[WRITE_OPS_MAX];
};

static struct status *load_commit(struct fiber *f, const struct load *l)
{
    SCOPED_ARENA(a);
    struct txn_options o = {.isolation = TXN_READ_COMMITTED, .implicit = true};
    struct txn_write_result result;
    struct txn *t = txn_begin(l->x->run->router, &o);
    struct status *st =
        txn_write(f, t, a, l->ops, l->n, l->table_id, VERSION_FILLED, true, &result);
    if (st != NULL) {
        txn_rollback(f, t);
        return st;
    }
    return txn_commit(f, t);
}

static void load_fiber(struct fiber *f, void *arg)
{
    struct load *l = arg;
    struct restore *x = l->x;
    struct status *st;
    do {
        st = load_commit(f, l);
    } while (job_retries(f, x->run, &st));
    keep_error(x, st);
    arena_destroy(l->a);
    x->flying--;
    cond_broadcast(&x->landed);
}

/* Sends what has been gathered, and waits until fewer than `limit` are under way. */
static struct status *load_send(struct fiber *f, struct restore *x, int limit)
{
    if (x->load != NULL) {
        x->flying++;
        fan_spawn(f, &x->fan, FIBER_STACK_LARGE, load_fiber, x->load);
        x->load = NULL;
    }
    while (x->flying >= limit && x->st == NULL) {
        TRY(cond_wait(f, &x->landed));
    }
    return x->st != NULL ? status_copy(x->st) : NULL;
}

static struct status *load_add(struct fiber *f, struct restore *x, uint32_t table_id,
                               struct slice key, struct slice value)
{
    struct load *l = x->load;
    if (l == NULL) {
        struct arena *a = arena_create(0);
        l = x->load = ARENA_NEW(a, struct load);
        l->x = x;
        l->a = a;
        l->table_id = table_id;
    }
    l->ops[l->n++] = (struct txn_write){.kind = SHERD__V1__OP_KIND__OP_PUT,
                                        .key = arena_copy(l->a, key),
                                        .value = arena_copy(l->a, value)};
    l->bytes += key.len + value.len;
    bool is_full = l->n == WRITE_OPS_MAX || l->bytes >= WRITE_BYTES_MAX / 2;
    return is_full ? load_send(f, x, LOADS_AT_ONCE) : NULL;
}

/* ---- rows ---- */

struct filling { /* of one table */
    const Sherd__V1__TableDesc *t;
    struct row_column *old_layout, *layout;
    int *ordinals;
    bool *has_ids;
    struct index_rows *keys;
    struct datum *row;
    struct arena *a; /* of one row */
    struct buf *primary, *bytes;
};

static struct status *put_entries(struct fiber *f, struct restore *x, const struct filling *w,
                                  const Sherd__V1__IndexDesc *ix)
{
    struct slice primary = buf_slice(w->primary);
    struct terms terms = {.arena = w->a};
    bool has = true;
    TRY(index_rows_has(w->keys, w->a, ix, w->row, &has));
    if (has && !ix->inverted) {
        buf_clear(w->bytes);
        TRY(table_index_key(w->t, ix, w->row, w->bytes));
        return load_add(f, x, w->t->id, buf_slice(w->bytes), primary);
    }
    TRY(has ? index_term_keys(w->t, ix, w->row, primary, &terms) : NULL);
    for (int i = 0; i < terms.n; i++) {
        TRY(load_add(f, x, w->t->id, terms.v[i], primary));
    }
    return NULL;
}

static struct status *put_row(struct fiber *f, struct restore *x, const struct filling *w,
                              struct slice stored)
{
    const Sherd__V1__TableDesc *t = w->t;
    const struct value_ids ids = {id_map_oid, &x->ids};
    int n = (int)t->n_columns;
    arena_reset(w->a);
    TRY(row_decode(stored, w->old_layout, n, w->ordinals, n, w->row));
    for (int i = 0; i < n; i++) {
        if (t->columns[i]->dropped) {
            w->row[i] = DATUM_NULL;
        } else if (w->has_ids[i]) {
            TRY(value_renumber(w->a, &ids, w->old_layout[i].type, &w->row[i]));
        }
    }
    buf_clear(w->bytes);
    buf_clear(w->primary);
    row_encode(w->bytes, w->layout, n, w->row);
    TRY(index_rows_fill(w->keys, w->a, w->row));
    TRY(table_index_key(t, t->indexes[0], w->row, w->primary));
    TRY(load_add(f, x, t->id, buf_slice(w->primary), buf_slice(w->bytes)));
    for (size_t i = 1; i < t->n_indexes; i++) {
        TRY(put_entries(f, x, w, t->indexes[i]));
    }
    metric_add(x->run->router->archiver->m_restored, 1);
    return NULL;
}

/* All up to that key of that table has been given to load_add(). */
static struct status *note(struct fiber *f, struct restore *x, size_t table, struct slice key)
{
    struct job_run *run = x->run;
    TRY(load_send(f, x, 1));
    buf_clear(&run->key);
    buf_put_slice(&run->key, key);
    run->job->key = archive_bytes(buf_slice(&run->key));
    run->job->table = (uint32_t)table;
    run->job->bytes = x->source.bytes;
    run->job->percent = (uint32_t)(x->bytes > 0 ? 100 * x->source.bytes / x->bytes
                                                : 100 * table / (x->plan->n_tables + 1));
    TRY(job_note(f, run));
    crash_at(CRASH_RESTORE_NOTED);
    return NULL;
}

static struct status *fill_table(struct fiber *f, struct restore *x, size_t i, struct slice after)
{
    SCOPED_ARENA(a);
    SCOPED_ARENA(of_row);
    SCOPED_BUF(primary);
    SCOPED_BUF(bytes);
    const Sherd__V1__TableDesc *t = fresh_table(x, i);
    struct filling w = {.t = t, .a = of_row, .primary = &primary, .bytes = &bytes};
    struct merge *m;
    w.old_layout = row_layout(a, x->old[i]);
    w.layout = row_layout(a, t);
    w.row = ARENA_ARRAY(a, struct datum, t->n_columns);
    w.ordinals = ARENA_ARRAY(a, int, t->n_columns);
    w.has_ids = ARENA_ARRAY(a, bool, t->n_columns);
    for (size_t c = 0; c < t->n_columns; c++) {
        w.ordinals[c] = (int)c;
        w.has_ids[c] = type_has_ids(t->columns[c]->type);
    }
    TRY(index_rows_make(x->d, a, t, &w.keys));
    TRY(merge_open(f, a, &x->source, x->old[i], after, &m));
    for (;;) {
        const struct row_version *v;
        TRY(merge_next(f, m, &v));
        if (v == NULL) {
            return load_send(f, x, LOADS_AT_ONCE);
        }
        TRY(put_row(f, x, &w, v->row));
        TRY(job_is_note_due(x->run) ? note(f, x, i, v->key) : NULL);
    }
}

static struct status *fill_tables(struct fiber *f, struct restore *x)
{
    const Sherd__V1__ArchiveJob *job = x->run->job;
    struct row_source *s = &x->source;
    struct slice none = slice_str("");
    s->router = x->run->router;
    s->chain = (struct chain){.name = x->plan->manifest, .moment = x->plan->moment};
    if (s->chain.name[0] != '\0') {
        TRY(place_open(f, x->d->a, job->url, &s->router->config->backup, &s->place));
        TRY(chain_load(f, s->place, x->d->a, &s->chain));
    }
    for (size_t i = 0; i < x->plan->n_tables; i++) {
        x->bytes += merge_bytes(s, x->old[i]);
        s->bytes = i < job->table ? x->bytes : s->bytes;
    }
    for (size_t i = job->table; i < x->plan->n_tables; i++) {
        struct status *st = fill_table(f, x, i, i == job->table ? archive_slice(job->key) : none);
        TRY(st != NULL ? status_context(st, "restoring table \"%s\"", x->old[i]->name) : NULL);
    }
    return note(f, x, x->plan->n_tables, none);
}

/* ---- the end ---- */

static void fence_next(struct fiber *f, void *arg)
{
    struct restore *x = arg;
    bool is_given_up = x->run->job->is_cancelled;
    while (x->st == NULL && x->next < x->plan->n_tables) {
        SCOPED_CHANGE(d, f, x->run->router);
        int n;
        const Sherd__V1__TableDesc *t = fresh_table(x, x->next++);
        const struct key_span *ranges = table_ranges(d.a, t, &n);
        struct status *st =
            fence_ranges(&d, t->id, is_given_up ? UINT64_MAX : VERSION_VISIBLE, NULL, ranges, n);
        keep_error(x, st == NULL && is_given_up ? wipe_ranges(&d, ranges, n) : st);
    }
}

/* Those of a job that is given up are wiped too. */
static struct status *fence_tables(struct fiber *f, struct restore *x)
{
    enum { AT_ONCE = 16 };
    for (size_t i = 0; i < x->plan->n_tables && i < AT_ONCE; i++) {
        fan_spawn(f, &x->fan, FIBER_STACK_LARGE, fence_next, x);
    }
    fan_wait(f, &x->fan);
    return x->st;
}

static struct status *overtaken(void)
{
    return status_hint(status_sql(INVALID, "55000",
                                  "the restore is given up: one of its names has been taken, or "
                                  "an object that it rests on has changed"),
                       "Nothing of it is left. Run it again.");
}

static struct status *check_ground(struct ddl *d, const Sherd__V1__RestorePlan *plan)
{
    for (size_t i = 0; i < plan->change->n_compares; i++) {
        struct slice key = archive_slice(plan->change->compares[i]->key), value;
        uint64_t revision = 0;
        meta_get(d->router->meta, key, &value, &revision);
        if (revision != plan->change->compares[i]->mod_revision) {
            return overtaken();
        }
        ddl_compare_revision(d, key, revision);
    }
    for (size_t i = 0; i < plan->n_roles; i++) {
        const Sherd__V1__RoleDesc *role = catalog_role_by_id(d->catalog, plan->roles[i]);
        if (role == NULL) {
            return overtaken();
        }
        ddl_compare(d, slice_str(arena_printf(d->a, "role/%s", role->name)));
    }
    return NULL;
}

static struct status *publish(struct fiber *f, const struct restore *x)
{
    SCOPED_CHANGE(d, f, x->run->router);
    const Sherd__V1__MetaTxnRequest *change = x->plan->change;
    TRY(job_own(&d, x->run));
    TRY(check_ground(&d, x->plan));
    TRY(meta_timestamp(f, d.router->meta, &d.txn.commit));
    for (size_t i = 0; i < change->n_puts; i++) {
        struct slice key = archive_slice(change->puts[i]->key);
        if (!slice_has_prefix(key, slice_str("table/"))) {
            ddl_put_bytes(&d, key, archive_slice(change->puts[i]->value));
            continue;
        }
        Sherd__V1__TableDesc t = *catalog_table_by_id(x->d->catalog, get_u32(key.data + 6));
        t.version = VERSION_VISIBLE;
        t.changed_at = d.txn.commit;
        ddl_put(&d, key, &t);
    }
    return job_end(&d, x->run);
}

struct status *restore_run(struct fiber *f, struct job_run *run)
{
    SCOPED_CHANGE(d, f, run->router);
    struct restore x = {.run = run, .d = &d};
    TRY(job_own(&d, run));
    TRY(read_plan(&x));
    if (x.plan == NULL) {
        return &status_cancelled;
    }
    keep_error(&x, fill_tables(f, &x));
    fan_wait(f, &x.fan);
    if (x.load != NULL) {
        arena_destroy(x.load->a);
    }
    TRY(x.st);
    TRY(fence_tables(f, &x));
    crash_at(CRASH_RESTORE_FENCED);
    run->moment = x.plan->moment;
    return publish(f, &x);
}

struct status *restore_undo(struct fiber *f, struct job_run *run)
{
    SCOPED_CHANGE(d, f, run->router);
    struct restore x = {.run = run, .d = &d};
    TRY(read_plan(&x));
    TRY(x.plan != NULL ? fence_tables(f, &x) : NULL);
    return job_end(&d, run);
}
