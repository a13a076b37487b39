/* See trial_tables.h. */
#include "trial_tables.h"

#include "analyze/analyze.h"
#include "base/check.h"
#include "base/turn.h"
#include "catalog/dependency.h"
#include "check/unpublished.h"
#include "ddl/copy/holds.h"
#include "ddl/outlook.h"
#include "ddl/rows.h"
#include "derived.h"
#include "merge.h"
#include "metadata/cluster_time.h"
#include "metadata/large_catalog.h"
#include "metadata/special_tables.h"
#include "restore.h"
#include "sql/renumber.h"

#include <xxhash.h>

enum {
    PACE_BYTES = 64 << 10,
    MB = 1 << 20,
    ROOM_LOOK_MS = 1000,
    ROOM_PATIENCE_MS = 600000, /* for compactions to free the space of the previous turn */
};

/* It does not depend on the order of the rows, which new ids can change. */
struct checksum {
    uint64_t rows, bytes, sum;
};

struct trial {
    struct job_run *run;
    const struct chain *chain;
    struct restore restore;
    struct checksum *originals; /* of each table of the plan */
    struct id_map present;      /* 1 for each table whose restored rows are there */
    double first_room;          /* in bytes, before the first turn */
    struct trial_totals *totals;
};

typedef struct status *(*trial_step)(struct fiber *f, struct trial *x, size_t table);

/* Takes the step for each table from `first` to before `end`, and outlasts elections. */
static struct status *for_tables(struct fiber *f, struct trial *x, size_t first, size_t end,
                                 trial_step step)
{
    struct status *st = NULL;
    for (size_t i = first; i < end && st == NULL; i++) {
        TRY(turn_share(f));
        do {
            st = step(f, x, i);
        } while (job_retries(f, x->run, &st));
    }
    return st;
}

static const char *name_of(const struct trial *x, const Sherd__V1__TableDesc *t)
{
    const struct ddl *d = x->restore.d;
    return arena_printf(d->a, "%s.%s.%s", catalog_database_by_id(d->catalog, t->database_id)->name,
                        catalog_schema_by_id(d->catalog, t->schema_id)->name, t->name);
}

/* ---- checksums ---- */

/* Reads `stored` from the shards. It is either the restored table t, or its original, whose values are
 * then hashed as t must have them. */
static struct status *sum_rows(struct fiber *f, const struct trial *x,
                               const Sherd__V1__TableDesc *t, const Sherd__V1__TableDesc *stored,
                               uint64_t moment, struct checksum *out)
{
    SCOPED_ARENA(a);
    SCOPED_ARENA(of_row);
    SCOPED_BUF(encoded);
    struct omissions reported_later = {.a = a};
    struct derived *derived = derived_open(f, &x->restore, t, &reported_later);
    struct row_source source = {.router = x->run->router, .moment = moment};
    const struct row_column *from = row_layout(a, stored);
    const struct row_column *to = row_layout(a, t);
    int n = (int)t->n_columns;
    struct datum *row = ARENA_ARRAY(a, struct datum, n + 1);
    int *ordinals = ARENA_ARRAY(a, int, n + 1);
    for (int c = 0; c < n; c++) {
        ordinals[c] = c;
    }
    struct merge *rows = NULL;
    TRY(merge_open(f, a, &source, stored, slice_str(""), &rows));
    *out = (struct checksum){0};
    for (size_t bytes = 0;; out->rows++) {
        const struct row_version *v = NULL;
        TRY(merge_next(f, rows, &v));
        if (v == NULL) {
            return NULL;
        }
        arena_reset(of_row);
        TRY(row_decode(v->row, from, n, ordinals, n, row));
        for (int c = 0; c < n; c++) {
            if (t->columns[c]->dropped || t->columns[c]->is_virtual) {
                row[c] = DATUM_NULL;
            }
        }
        TRY(stored != t ? derived_renumber(derived, of_row, from, row) : NULL);
        buf_clear(&encoded);
        row_encode(&encoded, to, n, row);
        out->sum += XXH3_64bits(encoded.data, encoded.len);
        out->bytes += v->key.len + encoded.len;
        bytes += v->key.len + v->row.len;
        if (bytes >= PACE_BYTES) {
            TRY(pace_after_export(f, source.router, bytes, x->run->job->rate_mb));
            bytes = 0;
        }
    }
}

static struct status *sum_original(struct fiber *f, struct trial *x, size_t table)
{
    SCOPED_ARENA(decoded);
    Sherd__V1__TableDesc *old = NULL;
    TRY(restore_old_table(&x->restore, table, decoded, &old));
    return sum_rows(f, x, restore_fresh_table(&x->restore, table, decoded), old, x->chain->moment,
                    &x->originals[table]);
}

static struct status *compare_table(struct fiber *f, struct trial *x, size_t table)
{
    SCOPED_ARENA(decoded);
    const Sherd__V1__TableDesc *t = restore_fresh_table(&x->restore, table, decoded);
    struct checksum original = x->originals[table];
    struct checksum restored = {0};
    uint64_t now = 0;
    TRY(meta_timestamp(f, x->run->router->meta, &now));
    TRY(sum_rows(f, x, t, t, now, &restored));
    if (restored.rows != original.rows || restored.sum != original.sum) {
        return status_new(
            CORRUPT,
            "the %" PRIu64 " restored rows of table \"%s\" differ from the %" PRIu64
            " that it had at %s",
            restored.rows, name_of(x, t), original.rows,
            meta_time_text(x->restore.d->router->meta, x->restore.d->a, x->chain->moment));
    }
    x->totals->tables++;
    x->totals->rows += restored.rows;
    return NULL;
}

/* ---- one turn ---- */

static struct status *store_hold(struct fiber *f, struct job_run *run, bool is_held)
{
    SCOPED_CHANGE(d, f, run->router);
    TRY(job_own(&d, run));
    if (is_held) {
        uint64_t now = 0;
        TRY(meta_timestamp(f, run->router->meta, &now));
        hold_put(&d, run->job->id, now);
    } else {
        hold_release(&d, run->job->id);
    }
    ddl_put(&d, key_id8(&d, KEY_JOB, run->job->id), run->job);
    return ddl_commit(&d);
}

/* Stores the job, and either holds the present moment, or nothing. */
static struct status *set_hold(struct fiber *f, struct job_run *run, bool is_held)
{
    struct status *st = NULL;
    do {
        st = store_hold(f, run, is_held);
    } while (job_retries(f, run, &st));
    return st;
}

static bool is_present(const void *present, uint32_t table_id)
{
    return id_map_get(present, table_id) != 0;
}

static struct status *check_table(struct fiber *f, struct trial *x, size_t table)
{
    SCOPED_ARENA(decoded);
    struct unpublished tables = {x->run->router,
                                 catalog_working_copy(x->restore.d->catalog, decoded), is_present,
                                 &x->present};
    return check_unpublished(f, &tables, restore_fresh_table(&x->restore, table, decoded));
}

static struct status *wipe_table(struct fiber *f, struct trial *x, size_t table)
{
    SCOPED_CHANGE(d, f, x->run->router);
    SCOPED_ARENA(decoded);
    const Sherd__V1__TableDesc *t = restore_fresh_table(&x->restore, table, decoded);
    if ((catalog_table_traits(x->restore.d->catalog, t) & TRAIT_READ_BY_INDEXES) != 0) {
        return NULL; /* The index expressions of later tables may read it. */
    }
    ASSERT(catalog_table_by_id(d.catalog, t->id) == NULL);
    id_map_put(&x->present, t->id, 0);
    for (size_t i = 0; i < t->n_indexes; i++) {
        int n = 0;
        const struct key_span *spans = index_spans(d.a, t, t->indexes[i], &n);
        TRY(wipe_ranges(&d, spans, n));
    }
    return NULL;
}

static struct status *take_turn(struct fiber *f, struct trial *x, size_t first, size_t end)
{
    struct loop *loop = x->run->router->loop;
    uint64_t began_ns = loop_clock_ns(loop);
    struct status *st = NULL;
    job_has_reached(x->run, (uint32_t)first, slice_str(""));
    do {
        st = restore_table_range(f, &x->restore, x->run, first, end);
    } while (job_retries(f, x->run, &st));
    TRY(st);
    for (size_t i = 0; i < x->run->job->n_omitted; i++) {
        const Sherd__V1__OmittedIndex *part = x->run->job->omitted[i];
        const Sherd__V1__TableDesc *t = catalog_table_by_id(x->restore.d->catalog, part->table_id);
        if (part->oid != t->id) { /* check_table() judges the values. */
            return status_detail(status_sql(INVALID, "55000", "a restore cannot %s of table \"%s\"",
                                            index_with_oid(t, part->oid) != NULL
                                                ? "build an index"
                                                : "keep a constraint",
                                            name_of(x, t)),
                                 "The cause is: %s.", part->reason);
        }
    }
    x->totals->restore_ns += loop_clock_ns(loop) - began_ns;
    x->totals->turns++;
    for (size_t i = first; i < end; i++) {
        id_map_put(&x->present, x->restore.table_ids[i], 1);
    }
    TRY(set_hold(f, x->run, true));
    TRY(for_tables(f, x, first, end, compare_table));
    TRY(for_tables(f, x, first, end, check_table));
    TRY(set_hold(f, x->run, false));
    return end < x->restore.table_count ? for_tables(f, x, first, end, wipe_table) : NULL;
}

/* ---- all turns ---- */

/* The other half of the room is left to the clients. */
static double room_needed(const struct trial *x, size_t table)
{
    SCOPED_ARENA(decoded);
    const Sherd__V1__TableDesc *t = restore_fresh_table(&x->restore, table, decoded);
    return 2 * (double)restore_table_bytes(t, x->originals[table].rows, x->originals[table].bytes);
}

/* *out_end is `first` if not even that table fits. */
static struct status *choose_turn(struct fiber *f, struct trial *x, size_t first, size_t *out_end)
{
    double room = 0;
    for (int waited_ms = 0;; waited_ms += ROOM_LOOK_MS) {
        struct status *st = NULL;
        do {
            SCOPED_ARENA(decoded);
            st =
                outlook_room(x->restore.d, restore_fresh_table(&x->restore, first, decoded), &room);
        } while (job_retries(f, x->run, &st));
        TRY(st);
        x->first_room = first == 0 ? room : x->first_room;
        double needed = room_needed(x, first);
        if (needed <= room || needed > x->first_room || waited_ms >= ROOM_PATIENCE_MS) {
            break;
        }
        TRY(fiber_sleep(f, ms_to_ns(ROOM_LOOK_MS)));
    }
    size_t end = first;
    for (; end < x->restore.table_count && room_needed(x, end) <= room; end++) {
        room -= room_needed(x, end);
    }
    *out_end = end;
    return NULL;
}

/* The plan has taken its ids in one block, so a standby can leave out this range. */
static void note_table_ids(const struct trial *x)
{
    Sherd__V1__ArchiveJob *job = x->run->job;
    for (size_t i = 0; i < x->restore.table_count; i++) {
        uint32_t id = x->restore.table_ids[i];
        job->first_table_id = i == 0 || id < job->first_table_id ? id : job->first_table_id;
        job->last_table_id = id > job->last_table_id ? id : job->last_table_id;
    }
}

static struct status *check_catalogs(struct fiber *f, const struct restore *x)
{
    for (size_t i = 1; i < x->plan->n_ids; i += 2) {
        if (catalog_database_by_id(x->d->catalog, x->plan->ids[i]) != NULL) {
            TRY(check_unpublished_catalog(f, x->d->catalog, x->plan->ids[i]));
        }
    }
    return NULL;
}

struct status *trial_tables(struct fiber *f, struct job_run *run, const struct chain *chain,
                            struct trial_totals *io)
{
    SCOPED_CHANGE(d, f, run->router);
    struct trial x = {.run = run, .chain = chain, .present.a = d.a, .totals = io};
    TRY(restore_read_plan(&d, run->job->id, &x.restore));
    if (x.restore.plan == NULL) {
        return &status_cancelled;
    }
    size_t count = x.restore.table_count;
    x.originals = ARENA_ARRAY(d.a, struct checksum, count + 1);
    TRY(for_tables(f, &x, 0, count, sum_original));
    note_table_ids(&x);
    TRY(set_hold(f, run, false));
    TRY(restore_place_tables(f, &x.restore, run));
    size_t too_large = count;
    for (size_t first = 0, end = 0; first < count; first = end) {
        TRY(choose_turn(f, &x, first, &end));
        if (end > first) {
            TRY(take_turn(f, &x, first, end));
        } else {
            too_large = end++;
        }
    }
    for (size_t i = 0; i < run->job->n_omitted; i++) {
        const Sherd__V1__OmittedIndex *part = run->job->omitted[i];
        job_notice(run->active,
                   status_sql(INVALID, "01000", "in a restore of table \"%s\", %s%s",
                              name_of(&x, catalog_table_by_id(d.catalog, part->table_id)),
                              derived_is_spatial(part) ? "" : "ids of objects change, and ",
                              part->reason));
    }
    if (too_large < count) {
        return status_sql(LIMIT, "53100",
                          "a trial restore of table \"%s\" needs %.0f MB of free space; "
                          "%zu of %zu tables were tried, and have passed",
                          name_of(&x, restore_fresh_table(&x.restore, too_large, d.a)),
                          room_needed(&x, too_large) / MB, io->tables, count);
    }
    ASSERT(io->tables == count);
    return check_catalogs(f, &x.restore);
}
