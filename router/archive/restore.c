/*
 * The job of a restore: it does what its plan says.
 *
 * Rows and their index entries are written by small transactions, under ids that the catalog does
 * not have yet. A key only ever gets one value, so writing it twice, or by two routers, changes
 * nothing. Before the tables become visible they are fenced above the version that was written
 * with: nothing that is late can come over what users write.
 */
#include "restore.h"

#include "analyze/analyze.h"
#include "branch.h"
#include "derived.h"
#include "omitted.h"
#include "plan_record.h"
#include "restore_schedules.h"

#include "api/paged_list.h"
#include "base/buggify.h"
#include "base/catalog_memory.h"
#include "base/check.h"
#include "base/log.h"
#include "base/turn.h"
#include "catalog/fields.h"
#include "ddl/access/role_names.h"
#include "ddl/cron_keys.h"
#include "ddl/type/type.h"
#include "metadata/bases.h"
#include "metadata/key_kinds.h"
#include "metadata/large_catalog.h"
#include "metadata/table_ids.h"
#include "migrations/definitions.h"
#include "schema/logging.h"
#include "schema/ranges.h"
#include "schema/references.h"
#include "schema/schema_job.h"
#include "session/job_roles.h"

const Sherd__V1__TableDesc *restore_fresh_table(const struct restore *x, size_t i, struct arena *a)
{
    return catalog_table_briefly(x->d->catalog, x->table_ids[i], a);
}

struct status *restore_old_table(const struct restore *x, size_t i, struct arena *a,
                                 Sherd__V1__TableDesc **out)
{
    return pb_unpack(&sherd__v1__table_desc__descriptor, a, paged_list_get(x->old_tables, (uint32_t)i),
                     (void **)out);
}

static struct status *read_page(struct restore *x, const Sherd__V1__RestorePlan *page)
{
    for (size_t i = 0; i < page->change->n_puts; i++) {
        struct slice key = pb_slice(page->change->puts[i]->key);
        uint32_t id = schema_id_in(key, meta_key_has(key, "db/") ? "db/" : "table/");
        if (id != 0) {
            TRY(ARENA_ROOM(x->d->a, &x->objects));
            x->objects.v[x->objects.n++] = id;
        }
        TRY(catalog_overlay_defer(x->d->f, x->d->catalog, page->change->puts[i]));
    }
    for (size_t i = 0; i < page->n_tables; i++) {
        x->table_count = 1 + paged_list_add(x->old_tables, pb_slice(page->tables[i]));
    }
    return turn_share(x->d->f);
}

struct status *restore_read_plan(struct ddl *d, uint64_t job, struct restore *out)
{
    struct restore *x = out;
    *x = (struct restore){.d = d, .old_tables = paged_list_create(d->a)};
    key_set_init(&x->omitted_keys, d->a);
    TRY(plan_record_read(d, job, &x->plan, &x->pages));
    const Sherd__V1__RestorePlan *plan = x->plan;
    if (plan == NULL) {
        return NULL;
    }
    struct catalog *overlay = catalog_overlay(d->catalog);
    catalog_unref(d->catalog);
    d->catalog = overlay;
    TRY(read_page(x, plan));
    for (struct slice pages = x->pages; pages.len > 0;) {
        SCOPED_ARENA(a);
        Sherd__V1__RestorePlan *page = NULL;
        TRY(plan_record_next(&pages, a, &page));
        TRY(read_page(x, page));
    }
    x->ids.a = d->a;
    for (size_t i = 0; i + 1 < plan->n_ids; i += 2) {
        id_map_put(&x->ids, plan->ids[i], plan->ids[i + 1]);
    }
    x->table_ids = ARENA_ARRAY(d->a, uint32_t, x->table_count + 1);
    for (size_t i = 0; i < x->table_count; i++) {
        SCOPED_ARENA(a);
        Sherd__V1__TableDesc *old = NULL;
        TRY(restore_old_table(x, i, a, &old));
        x->table_ids[i] = id_map_get(&x->ids, old->id);
        TRY(turn_share(d->f));
    }
    return plan->branch.len == 0 ? NULL
                                 : pb_unpack(&sherd__v1__branch_plan__descriptor, d->a,
                                             pb_slice(plan->branch), (void **)&x->branch);
}

/* The end is noted, because nothing can be written again behind the fences. */
static struct status *fill_branch(struct fiber *f, struct restore *x, struct job_run *run)
{
    if (run->job->table <= x->table_count) {
        /* Index expressions of the tables that are copied may read spatial_ref_sys, which is shared. */
        if (x->table_count > 0 &&
            catalog_extension(x->d->catalog, x->branch->branch->database_id, "postgis") != NULL) {
            TRY(branch_fill(f, run->router, x->branch));
        }
        TRY(x->table_count > 0 ? restore_slices(f, x, run) : NULL);
        TRY(branch_fill(f, run->router, x->branch));
        job_has_reached(run, (uint32_t)x->table_count + 1, slice_str(""));
    }
    TRY(job_note(f, run));
    crash_at(CRASH_RESTORE_NOTED);
    return branch_fence(f, run->router, x->branch, false);
}

/* ---- the end ---- */

/* Those of a job that is given up are wiped too. */
static struct status *fence_tables(struct fiber *f, const struct restore *x, struct job_run *run)
{
    enum { AT_ONCE = 1000 };
    bool is_given_up = run->job->is_cancelled;
    for (size_t next = 0; next < x->table_count;) {
        SCOPED_ARENA(a);
        struct range_caller by = {f, run->router, a, false, 0};
        struct table_spans *tables = ARENA_ARRAY(a, struct table_spans, AT_ONCE);
        size_t n = 0;
        for (; n < AT_ONCE && next < x->table_count; n++) {
            SCOPED_ARENA(decoded);
            const Sherd__V1__TableDesc *t = restore_fresh_table(x, next++, decoded);
            tables[n].table_id = t->id;
            tables[n].ranges = table_ranges(a, t, &tables[n].count);
        }
        TRY(ranges_fence_tables(&by, tables, n, is_given_up ? UINT64_MAX : VERSION_VISIBLE));
        TRY(is_given_up ? ranges_wipe_tables(&by, tables, n, 0) : NULL);
    }
    return NULL;
}

static struct status *overtaken(void)
{
    return status_hint(status_sql(INVALID, "55000",
                                  "the restore was aborted: one of its names has been taken, or an "
                                  "object that it depends on has changed"),
                       "Nothing of it is left. Run it again.");
}

/* A plan from before cluster version 13 has names (catalog/role_refs.h), and must not have a former one. */
static struct status *refuse_former_name(const struct restore *x, const char *name)
{
    bool has_name = false;
    for (struct slice pages = x->pages; pages.len > 0;) {
        SCOPED_ARENA(a);
        Sherd__V1__RestorePlan *page = NULL;
        TRY(plan_record_next(&pages, a, &page));
        TRY(role_names_find(x->d->f, page->change, name, &has_name));
    }
    TRY(role_names_find(x->d->f, x->plan->change, name, &has_name));
    return has_name ? overtaken() : NULL;
}

static struct status *check_roles(struct ddl *d, const struct restore *x)
{
    const Sherd__V1__RestorePlan *plan = x->plan;
    for (size_t i = 0; i < plan->n_roles; i++) {
        const Sherd__V1__RoleDesc *role = catalog_role_by_id(d->catalog, plan->roles[i]);
        if (role == NULL) {
            return overtaken();
        }
        const char *planned =
            i < plan->n_role_names ? plan->role_names[i] : role_name(x->d->catalog, role->oid);
        if (strcmp(planned, role->name) != 0) {
            TRY(refuse_former_name(x, planned));
        }
        object_note_use(d, slice_str(arena_printf(d->a, "role/%s", role->name)), role->oid);
    }
    for (size_t i = 0; i < plan->n_job_role_names && i < plan->n_job_role_ids; i++) {
        const char *name = plan->job_role_names[i];
        const Sherd__V1__RoleDesc *holder = catalog_role(d->catalog, slice_str(name));
        if (holder != NULL && holder->oid != plan->job_role_ids[i]) {
            return overtaken();
        }
        ddl_compare(d, slice_str(arena_printf(d->a, "role/%s", name)));
    }
    if (plan->checks_jobs) { /* for rule 2 of session/job_roles.h */
        ddl_put_bytes(d, slice_str(CRON_KEY_CHANGED), slice_str("1"));
    }
    role_names_note_write(d);
    return NULL;
}

/* A database with a slot logs all restored tables, so that a publication which is being created has
 * them too. The next change of its slots or of the table corrects that. */
static bool is_to_be_logged(struct ddl *d, const struct catalog *restored,
                            const Sherd__V1__TableDesc *t, uint32_t *io_database)
{
    uint64_t revision = 0;
    enum logging_scope scope = logging_scope_of(d->router, t->database_id, &revision);
    if (*io_database != t->database_id) {
        *io_database = t->database_id;
        struct slice guard = logging_guard(d->router, d->a, t->database_id, &revision);
        ddl_compare_revision(d, guard, revision);
    }
    return scope != LOGGING_OFF && table_needs_logging(restored, t, LOGGING_ALL);
}

static bool has_columns_to_compute(const Sherd__V1__ArchiveJob *job)
{
    bool has = false;
    for (size_t i = 0; i < job->n_omitted; i++) {
        has |= derived_is_outdated(job->omitted[i]);
    }
    return has;
}

static void list_if_definable(struct buf *ids, struct slice key)
{
    const struct key_info *k = key_info_of(key);
    if (k->kind == KEY_KIND_TABLE || k->kind == KEY_KIND_TYPE || k->kind == KEY_KIND_ROUTINE) {
        buf_put_u32(ids, get_u32(key.data + k->prefix.len));
    }
}

/* A role that comes back takes a name, of which a former role may have left pg_cron jobs. */
static struct status *clear_if_new_role(struct ddl *d, struct slice key)
{
    const struct key_info *k = key_info_of(key);
    if (k->kind != KEY_KIND_ROLE || meta_get(d->router->meta, key, NULL, NULL)) {
        return NULL;
    }
    const char *name = arena_strndup(d->a, key.data + k->prefix.len, key.len - k->prefix.len);
    return job_roles_clear_name(d->f, d->router, NULL, name, &d->change);
}

/* Adds a part of the planned change to d, in the form in which it is published. The ids of its tables,
 * types and routines are appended to `defined`. */
static struct status *add_part(struct ddl *d, const struct restore *x,
                               const Sherd__V1__MetaTxnRequest *part, uint64_t commit,
                               struct buf *defined)
{
    uint32_t database = 0;
    for (size_t i = 0; i < part->n_compares; i++) {
        struct slice key = pb_slice(part->compares[i]->key), value;
        uint64_t revision = 0;
        meta_get(d->router->meta, key, &value, &revision);
        if (revision != part->compares[i]->mod_revision) {
            return overtaken();
        }
        ddl_compare_revision(d, arena_copy(d->a, key), revision);
        TRY(turn_share(d->f));
    }
    for (size_t i = 0; i < part->n_puts; i++) {
        struct slice key = arena_copy(d->a, pb_slice(part->puts[i]->key));
        TRY(turn_share(d->f));
        if (key_set_find(&x->omitted_keys, key) != NULL) {
            continue;
        }
        list_if_definable(defined, key);
        TRY(clear_if_new_role(d, key));
        if (!slice_has_prefix(key, slice_str("table/"))) {
            ddl_put_bytes(d, key, arena_copy(d->a, pb_slice(part->puts[i]->value)));
            continue;
        }
        SCOPED_ARENA(a);
        const struct catalog *restored = catalog_working_copy(x->d->catalog, a);
        Sherd__V1__TableDesc t = *catalog_table_briefly(restored, get_u32(key.data + 6), a);
        t.version = VERSION_VISIBLE;
        t.changed_at = commit;
        t.is_logged = is_to_be_logged(d, restored, &t, &database);
        ddl_put_bytes(d, key, pb_pack_in(&t, d->a)); /* d->catalog lacks the functions of its indexes */
    }
    for (size_t i = 0; i < part->n_deletes; i++) {
        ddl_delete(d, arena_copy(d->a, pb_slice(part->deletes[i])));
    }
    return NULL;
}

/* The change is that of d and `more`, as for meta_txn_paged(). It borrows nothing from the plan.
 * `unconverted` gets the ids of the descriptors whose definitions may be of an earlier release. */
static struct status *build_change(struct ddl *d, struct paged_list *more, const struct restore *x,
                                   struct job_run *run, struct buf *unconverted)
{
    struct fiber *f = d->f;
    ddl_refresh_catalog(d);
    ASSERT(!run->job->is_cancelled);
    TRY(job_own(d, run));
    TRY(check_roles(d, x));
    TRY(meta_timestamp(f, d->router->meta, &d->change.txn.commit));
    TRY(add_part(d, x, x->plan->change, d->change.txn.commit, unconverted));
    for (struct slice pages = x->pages; pages.len > 0;) {
        SCOPED_CHANGE(part, f, d->router);
        Sherd__V1__RestorePlan *page = NULL;
        TRY(plan_record_next(&pages, part.a, &page));
        TRY(add_part(&part, x, page->change, d->change.txn.commit, unconverted));
        ASSERT(part.change.txn.commit == 0 && part.change.txn.request_id == 0);
        (void)paged_list_add(more, pb_pack_in(&part.change.txn, part.a));
        TRY(turn_share(f));
    }
    if (x->branch != NULL) { /* N1: its pins take over from the job's hold. */
        x->branch->branch->created_at = d->change.txn.commit;
        ddl_put(d, key_id4(d, META_PREFIX_BASE, x->branch->branch->database_id), x->branch->branch);
    }
    if (x->plan->manifest[0] == '\0' && definitions_were_converted(d->router, x->plan->moment)) {
        buf_clear(unconverted);
    }
    if (unconverted->len > 0) {
        definitions_note_restore(d, run->job->id);
    }
    struct catalog *overlay = x->d->catalog;
    x->d->catalog = catalog_ref(d->catalog);
    catalog_release(f, overlay);
    return has_columns_to_compute(run->job) ? job_publish(d, run) : job_delete(d, run);
}

/* What the job needs of its plan after the commit. All else is freed before the node decodes the new
 * catalog, so that the two never take memory at the same time. */
struct restored {
    struct arena *a;
    uint32_t *objects, *filled; /* all databases and tables; the tables whose rows were written */
    size_t object_count, filled_count;
    struct status **warnings;
    struct buf *unconverted; /* see build_change() */
    uint64_t revision; /* of the commit */
};

static void free_status(void *st)
{
    status_free(st);
}

static void summarize(const struct restore *x, struct status *const *warnings, size_t warning_count,
                      struct restored *out)
{
    out->objects = ARENA_ARRAY(out->a, uint32_t, x->objects.n + 1);
    for (int i = 0; i < x->objects.n; i++) {
        out->objects[out->object_count++] = x->objects.v[i];
    }
    out->filled_count = x->table_count;
    out->filled = ARENA_ARRAY(out->a, uint32_t, out->filled_count + 1);
    memcpy(out->filled, x->table_ids, out->filled_count * sizeof(uint32_t));
    out->warnings = ARENA_ARRAY(out->a, struct status *, warning_count + 1);
    for (size_t i = 0; warnings[i] != NULL; i++) {
        out->warnings[i] = status_copy(warnings[i]);
        arena_on_free(out->a, free_status, out->warnings[i]);
    }
}

/* Writes the rows, and builds the change that publishes them. */
static struct status *prepare(struct fiber *f, struct job_run *run, struct ddl *change,
                              struct paged_list *more, struct restored *out)
{
    SCOPED_CHANGE(d, f, run->router);
    struct restore x;
    TRY(job_own(&d, run));
    TRY(restore_read_plan(&d, run->job->id, &x));
    if (x.plan == NULL) {
        return &status_cancelled;
    }
    TRY(restore_place_tables(f, &x, run));
    TRY(x.branch != NULL ? fill_branch(f, &x, run) : restore_slices(f, &x, run));
    TRY(fence_tables(f, &x, run));
    crash_at(CRASH_RESTORE_FENCED);
    run->moment = x.plan->moment;
    struct status **warnings;
    TRY(omitted_remove(&x, run, &warnings));
    summarize(&x, warnings, run->job->n_omitted, out);
    return build_change(change, more, &x, run, out->unconverted);
}

/* Otherwise the memory of one phase would stay resident during the next. */
static void trim_if_large(struct fiber *f, const struct job_run *run)
{
    if (run->job->reserved_mb > 0) {
        turn_on_thread(f, catalog_memory_trim, NULL);
    }
}

static struct status *publish(struct fiber *f, struct job_run *run, struct restored *out)
{
    SCOPED_CHANGE(d, f, run->router);
    uint64_t since = meta_complete_revision(d.router->meta);
    struct paged_list *more = paged_list_create(d.a);
    bool is_done = false;
    trim_if_large(f, run);
    TRY(prepare(f, run, &d, more, out));
    trim_if_large(f, run);
    fiber_mask(f);
    struct status *st =
        references_txn(f, d.router, &d.change, more, since, NULL, &is_done, &out->revision);
    fiber_unmask(f);
    return st != NULL || is_done ? st : status_new(CONFLICT, "the schema was changed by another session");
}

static struct status *compute_columns(struct fiber *f, struct job_run *run)
{
    for (size_t i = 0; i < run->job->n_omitted; i++) {
        TRY(derived_recompute(f, run, run->job->omitted[i]));
    }
    SCOPED_CHANGE(d, f, run->router);
    return job_end(&d, run);
}

/* The objects are visible already, so the restore must not fail any more. */
static void convert_definitions(struct fiber *f, const struct job_run *run, struct buf *ids)
{
    struct status *st =
        ids->len > 0 ? definitions_convert_restored(f, run->router, run->job->id, ids) : NULL;
    if (st != NULL) {
        LOGW("restore", "%s: its definitions will be converted when a node starts: %s",
             run->job->what, st->message);
        status_free(st);
    }
}

struct status *restore_run(struct fiber *f, struct job_run *run)
{
    SCOPED_ARENA(a);
    SCOPED_BUF(unconverted);
    struct restored x = {.a = a, .unconverted = &unconverted};
    if (job_is_published(run->job)) {
        return compute_columns(f, run);
    }
    TRY(publish(f, run, &x));
    if (has_columns_to_compute(run->job)) {
        job_set_published(run->job);
    }
    fiber_mask(f);
    struct status *st = meta_wait_revision(f, run->router->meta, x.revision);
    fiber_unmask(f);
    TRY(st);
    convert_definitions(f, run, &unconverted);
    omitted_announce(run, x.warnings);
    schedules_announce(f, run, x.objects, x.object_count);
    st = job_is_published(run->job) ? compute_columns(f, run) : NULL;
    restore_analyze(f, run, x.filled, x.filled_count);
    return st;
}

struct status *restore_undo(struct fiber *f, struct job_run *run)
{
    SCOPED_CHANGE(d, f, run->router);
    struct restore x;
    TRY(restore_read_plan(&d, run->job->id, &x));
    TRY(x.plan != NULL ? fence_tables(f, &x, run) : NULL);
    TRY(x.branch != NULL ? branch_fence(f, run->router, x.branch, true) : NULL);
    return job_end(&d, run);
}
