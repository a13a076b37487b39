/*
 * sherd_changes(): the rows that differ between two timestamps.
 *
 * It is an operator that holds one page of an export at a time. For each key that has changed, the export
 * gives the last version and then, perhaps on the next page, the row that the key had before. Both are
 * decoded by the table's present descriptor.
 *
 * A table whose changes cannot be told gets one row that says why. So no row means no change.
 */
#include "diff.h"

#include "api/timestamps.h"
#include "base/check.h"
#include "base/scoped.h"
#include "base/stack.h"
#include "catalog/acl.h"
#include "catalog/inherit.h"
#include "catalog/partition.h"
#include "catalog/table_set.h"
#include "ddl/copy/copy_job.h"
#include "ddl/rows.h"
#include "metadata/bases.h"
#include "metadata/cluster_time.h"
#include "metadata/holds.h"
#include "metadata/special_tables.h"
#include "origin.h"
#include "schema/truncations.h"
#include "session/direct_reads.h"
#include "session/past_rights.h"
#include "sql/composite.h"
#include "sql/datetime.h"

enum {
    RELATION,
    CHANGE,
    BEFORE,
    AFTER,
    COMMITTED,
    COLUMN_COUNT
}; /* Only sherd_lost_rows() has the last. */
static const type_oid column_types[] = {TYPE_REGCLASS, TYPE_TEXT, TYPE_TEXT, TYPE_TEXT,
                                        TYPE_TIMESTAMPTZ};

struct changes {
    struct op op;
    struct exec *x;
    uint64_t from, to;
    struct origin origin; /* Its catalog is NULL unless `from` is the creation of the branch. */
    struct catalog *rights_from, *rights_to; /* NULL: the privileges were the present ones. */
    struct table_list tables;
    int next_table;
    struct arena *table_arena, *page_arena, *batch_arena;
    struct batch *batch;

    /* Of the table that is being read: */
    const Sherd__V1__TableDesc *table;
    struct row_column *layout;
    int *ordinals; /* of the visible columns */
    int column_count;
    struct datum *values;
    const struct key_span *span, *spans_end; /* those that are yet to be begun */
    Sherd__V1__ExportRequest request;        /* It has no range between two spans. */
    struct reader page;
    bool has_last; /* A key's last version has come, and its earlier row may follow. */
    struct buf last;
    uint64_t last_ts; /* 0 until the table has had a change */
};

/* ---- rights ---- */

static struct status *may_select(const struct plan_env *env, const struct catalog *c,
                                 const Sherd__V1__TableDesc *t)
{
    struct actor user = {c, env->database_id, env_reader(env).role};
    struct acl_object table = acl_of_table(c, t);
    TRY(acl_need_on(user, ACL_SCHEMA, t->schema_id, RIGHT_USAGE));
    TRY(direct_read_of_past(env->session, t));
    if (acl_has_policies(user, t)) {
        return acl_denied(&table);
    }
    for (size_t i = 0; i < t->n_columns; i++) {
        if (column_is_visible(t, t->columns[i]) &&
            (acl_held_on_column(user, &table, t->columns[i]->attnum).rights & RIGHT_SELECT) == 0) {
            return acl_denied(&table);
        }
    }
    return (acl_held_on_column(user, &table, 0).rights & RIGHT_SELECT) != 0 ? NULL
                                                                            : acl_denied(&table);
}

/* Whether a historical SELECT, of the table or of a partitioned table above it, shows all of it. */
static bool may_read(const struct plan_env *env, const struct catalog *c,
                     const Sherd__V1__TableDesc *t)
{
    if (status_consume(direct_read_of_past(env->session, t))) {
        return false;
    }
    while (t != NULL && status_consume(may_select(env, c, t))) {
        t = partition_parent(c, t);
    }
    return t != NULL;
}

/* The same with earlier privileges. A table that did not exist then has no rows of that time. */
static bool could_read(const struct plan_env *env, const struct catalog *then, uint32_t table_id)
{
    const Sherd__V1__TableDesc *t = then != NULL ? catalog_table_by_id(then, table_id) : NULL;
    return t == NULL ||
           (!status_consume(past_rights_check_role(env->session, then)) && may_read(env, then, t));
}

/* ---- one table ---- */

static bool holds_large_objects(const struct plan_env *env, const Sherd__V1__TableDesc *t)
{
    return (catalog_table_traits(env->catalog, t) & TRAIT_LARGE_OBJECTS) != 0;
}

static void put_row(struct changes *c, const char *change, struct datum before, struct datum after)
{
    struct batch *b = c->batch;
    bool is_large = holds_large_objects(&c->x->env, c->table);
    ASSERT(b->nrows < b->cap); /* Each step of fill_batch() adds at most one row. */
    ASSERT(c->op.ncols == (c->origin.is_of_promotion ? COLUMN_COUNT : COMMITTED));
    ASSERT(!is_large || (before.is_null && after.is_null)); /* Their privileges are not checked. */
    b->cols[RELATION][b->nrows] = datum_int(is_large ? CLASS_PG_LARGEOBJECT : c->table->id);
    b->cols[CHANGE][b->nrows] = datum_bytes(slice_str(change));
    b->cols[BEFORE][b->nrows] = before;
    if (c->origin.is_of_promotion) {
        b->cols[COMMITTED][b->nrows] =
            c->last_ts != 0 ? datum_int((meta_time_ms(c->x->env.router->meta, c->last_ts) * 1000) -
                                        EPOCH_2000_US)
                            : DATUM_NULL;
    }
    b->cols[AFTER][b->nrows++] = after;
}

/* The id of the primary index at a time, or 0 if the table's form at that time is not known. */
static uint32_t index_at(const Sherd__V1__TableDesc *t, uint64_t timestamp)
{
    if (t->changed_at <= timestamp) {
        return t->indexes[0]->index_id;
    }
    const Sherd__V1__Truncation *then = truncation_at(t, timestamp);
    return then != NULL ? then->index_ids[0] : 0;
}

/* Why the changes of the table cannot be listed, or NULL. `then` is the table at the origin. */
static const char *obstacle(const struct changes *c, const Sherd__V1__TableDesc *then)
{
    const struct plan_env *env = &c->x->env;
    const Sherd__V1__TableDesc *t = c->table;
    if (!holds_large_objects(env, t) && !c->origin.is_of_promotion &&
        (!may_read(env, env->catalog, t) || !could_read(env, c->origin.rights, t->id))) {
        return "denied";
    }
    if (c->origin.is_of_promotion &&
        status_consume(hold_check_table(env->router, t, c->origin.created_at))) {
        return "collected";
    }
    uint32_t last = index_at(t, c->to);
    uint32_t first = c->origin.catalog == NULL ? index_at(t, c->from)
                     : then != NULL            ? then->indexes[0]->index_id
                                               : last;
    if (first == 0 || last == 0) {
        return "altered";
    }
    if (!holds_large_objects(env, t) &&
        (!could_read(env, c->rights_from, t->id) || !could_read(env, c->rights_to, t->id))) {
        return "denied";
    }
    return first != last ? "rewritten" : NULL;
}

static void begin_table(struct changes *c, const Sherd__V1__TableDesc *t)
{
    const Sherd__V1__TableDesc *then =
        c->origin.catalog != NULL ? catalog_table_by_id(c->origin.catalog, t->id) : NULL;
    struct arena *a = c->table_arena;
    ASSERT(t->database_id == c->x->env.database_id);
    ASSERT(c->span == c->spans_end && !c->has_last); /* The previous table has been read in full. */
    arena_reset(a);
    c->table = t;
    c->last_ts = 0;
    const char *reason = obstacle(c, then);
    if (reason != NULL) {
        put_row(c, reason, DATUM_NULL, DATUM_NULL);
        return;
    }
    c->layout = row_layout(a, t);
    c->ordinals = ARENA_ARRAY(a, int, t->n_columns);
    c->values = ARENA_ARRAY(a, struct datum, t->n_columns);
    c->column_count = 0;
    for (size_t i = 0; i < t->n_columns; i++) {
        if (column_is_visible(t, t->columns[i])) {
            c->ordinals[c->column_count++] = (int)i;
        }
    }
    Sherd__V1__IndexDesc primary = *t->indexes[0];
    primary.index_id = index_at(t, c->to);
    ASSERT(primary.index_id != 0);
    int span_count = 0;
    c->span = index_spans(a, t, &primary, &span_count);
    c->spans_end = c->span + span_count;
    /* All rows of a new table are new, whatever their timestamps are. */
    c->request.from = c->origin.catalog != NULL && then == NULL ? 0 : c->from;
    c->request.is_from_pinned =
        c->origin.catalog != NULL && (then == NULL || !c->origin.is_of_promotion);
}

/* As a cast of the row to text gives it. `stored` is empty where there is no row. */
static struct status *row_text(struct changes *c, struct slice stored, struct datum *out)
{
    *out = DATUM_NULL;
    if (stored.len == 0) {
        return NULL;
    }
    SCOPED_BUF(text);
    SCOPED_BUF(field);
    TRY(row_decode(stored, c->layout, (int)c->table->n_columns, c->ordinals, c->column_count,
                   c->values));
    buf_put_u8(&text, '(');
    for (int i = 0; i < c->column_count; i++) {
        buf_put(&text, ",", i > 0);
        if (!c->values[i].is_null) {
            buf_clear(&field);
            type_output(c->x->env.io, c->layout[c->ordinals[i]].type, &c->values[i], &field);
            composite_put_text(&text, buf_slice(&field));
        }
    }
    buf_put_u8(&text, ')');
    *out = datum_bytes(arena_copy(c->batch_arena, buf_slice(&text)));
    return stack_check();
}

static struct status *end_key(struct changes *c, struct slice earlier)
{
    ASSERT(c->has_last);
    c->has_last = false;
    if (holds_large_objects(&c->x->env, c->table)) { /* Each object has rights of its own. */
        if (!slice_eq(earlier, buf_slice(&c->last))) {
            put_row(c, "changed", DATUM_NULL, DATUM_NULL);
            c->span = c->spans_end;
            c->request.range = NULL;
            reader_init(&c->page, slice_str(""));
        }
        return NULL;
    }
    struct datum before, after;
    TRY(row_text(c, earlier, &before));
    TRY(row_text(c, buf_slice(&c->last), &after));
    if (!datum_is_identical(TYPE_TEXT, &before, &after)) {
        put_row(c, before.is_null ? "insert" : after.is_null ? "delete" : "update", before, after);
    }
    return NULL;
}

static struct status *take_version(struct changes *c)
{
    struct reader ahead = c->page;
    struct row_version v;
    if (!row_version_read(&ahead, &v) || (v.ts <= c->request.from && !c->has_last)) {
        return status_new(CORRUPT, "damaged rows in table \"%s\"", c->table->name);
    }
    if (v.ts > c->request.from && c->has_last) {
        return end_key(c, slice_str("")); /* This version is of the next key, and is read again. */
    }
    c->page = ahead;
    if (c->has_last) {
        return end_key(c, v.row);
    }
    c->has_last = true;
    c->last_ts = v.ts;
    buf_clear(&c->last);
    buf_put_slice(&c->last, v.is_deleted ? slice_str("") : v.row);
    return NULL;
}

static struct status *read_page(struct fiber *f, struct changes *c)
{
    /* The new page frees the old one, which must have been used up. */
    ASSERT(reader_left(&c->page) == 0);
    ASSERT(c->request.from <= c->request.to);
    Sherd__V1__ExportReply *page = NULL;
    struct status *st = export_next(f, c->x->env.router, &c->request, c->page_arena, &page);
    if (st != NULL && strcmp(st->sqlstate, "72000") == 0) {
        status_free(st);
        return status_hint(status_sql(INVALID, "72000", "snapshot too old"),
                           "Row versions of table \"%s\" have been garbage-collected; see "
                           "storage.gc_ttl.",
                           c->table->name);
    }
    if (st == NULL && page->versions.len > 0) {
        reader_init(&c->page, pb_slice(page->versions));
    }
    return st;
}

static void begin_span(struct changes *c)
{
    Sherd__V1__ExportRange *range = ARENA_NEW(c->table_arena, Sherd__V1__ExportRange);
    sherd__v1__export_range__init(range);
    range->start = pb_bytes(c->span->start);
    range->end = pb_bytes(c->span->end);
    c->request.range = range;
    c->span++;
}

/* ---- the operator ---- */

/* A batch ends with its page at the latest, which bounds its size. */
static struct status *fill_batch(struct fiber *f, struct changes *c)
{
    while (c->batch->nrows < c->batch->cap) {
        if (reader_left(&c->page) > 0) {
            TRY(take_version(c));
        } else if (c->request.range != NULL && c->batch->nrows == 0) {
            TRY(fiber_check(f));
            arena_reset(c->batch_arena);
            TRY(read_page(f, c));
        } else if (c->request.range == NULL && c->has_last) {
            TRY(end_key(c, slice_str("")));
        } else if (c->request.range == NULL && c->span != c->spans_end) {
            begin_span(c);
        } else if (c->request.range == NULL && c->next_table < c->tables.n) {
            begin_table(c, c->tables.v[c->next_table++]);
        } else {
            break;
        }
    }
    return NULL;
}

/* No lock keeps a table from being dropped or rewritten meanwhile, and an export takes wiped keys for
 * absent ones. A wipe waits until the standing hold has passed its drop. */
static struct status *confirm_tables(const struct changes *c)
{
    struct router *r = c->x->env.router;
    if (meta_standing_hold(router_meta(r)) <= c->to) {
        return NULL;
    }
    SCOPED_CATALOG(now, r);
    for (int i = 0; i < c->tables.n; i++) {
        const Sherd__V1__TableDesc *t = c->tables.v[i];
        const Sherd__V1__TableDesc *same = catalog_table_by_id(now, t->id);
        if (same == NULL || same->indexes[0]->index_id != t->indexes[0]->index_id) {
            return status_detail(status_sql(INVALID, "72000", "snapshot too old"),
                                 "Table \"%s\" was dropped or rewritten while it was read.",
                                 t->name);
        }
    }
    return NULL;
}

static struct status *next_batch(struct fiber *f, struct op *op, struct batch **out)
{
    struct changes *c = CONTAINER_OF(op, struct changes, op);
    arena_reset(c->batch_arena);
    c->batch->nrows = 0;
    TRY(fill_batch(f, c));
    *out = c->batch->nrows > 0 ? c->batch : NULL;
    if (*out != NULL) {
        return NULL;
    }
    /* The absence of a row says that nothing has changed, so the result never ends early. */
    ASSERT(c->next_table == c->tables.n && c->request.range == NULL && !c->has_last);
    bool is_of_branch = c->origin.catalog != NULL && !c->origin.is_of_promotion;
    TRY(is_of_branch ? origin_confirm(f, &c->x->env, &c->origin.created_at)
                     : meta_refresh(f, router_meta(c->x->env.router)));
    return confirm_tables(c);
}

static void release(void *ctx)
{
    struct changes *c = ctx;
    arena_destroy(c->table_arena);
    arena_destroy(c->page_arena);
    arena_destroy(c->batch_arena);
    buf_deinit(&c->last);
    catalog_unref(c->rights_from);
    catalog_unref(c->rights_to);
}

/* ---- the arguments ---- */

static struct status *choose_times(struct fiber *f, struct changes *c, const struct datum *from,
                                   const struct datum *to)
{
    uint64_t snapshot = 0;
    /* Lost rows are listed up to now, even if the transaction reads the past. */
    TRY(c->origin.is_of_promotion ? meta_timestamp(f, router_meta(c->x->env.router), &snapshot)
                                  : txn_read_timestamp(f, c->x->txn, &snapshot));
    if (from->is_null && c->origin.catalog == NULL) {
        TRY(origin_open(f, c->x, &c->origin));
    }
    c->from = from->is_null ? c->origin.created_at : (uint64_t)from->i;
    c->to = to->is_null ? snapshot : (uint64_t)to->i;
    if (c->origin.is_of_promotion && c->from > snapshot) {
        c->from =
            snapshot; /* A site on an older copy of its data may not have reached that moment. */
    }
    if (c->from > c->to || c->to > snapshot) {
        return status_hint(
            status_sql(INVALID, "22023", "the timestamps are out of order or in the future"),
            "Give timestamps as sherd_snapshot() returns them, the earlier one first.");
    }
    if (!from->is_null) {
        TRY(past_rights_at(f, c->x->env.session, c->from, &c->rights_from));
    }
    return c->x->env.router->site.local == 0 /* A standby denies all tables. */
               ? past_rights_at(f, c->x->env.session, c->to, &c->rights_to)
               : NULL;
}

/* A table that is named stands for its partitions and heirs too, as it does in a query. */
static void add_named(struct changes *c, const Sherd__V1__TableDesc *t, struct table_set *named)
{
    int count = 0;
    const Sherd__V1__TableDesc **all = table_and_below(c->x->env.catalog, c->x->arena, t, &count);
    for (int i = 0; i < count; i++) {
        table_set_add(named, c->x->arena, all[i]);
    }
}

static struct status *choose_tables(struct changes *c, const struct datum *oids, int count)
{
    const struct plan_env *env = &c->x->env;
    struct table_set named = {0};
    for (int i = 0; i < count; i++) {
        const Sherd__V1__TableDesc *t =
            oids[i].is_null ? NULL : catalog_table_by_id(env->catalog, (uint32_t)oids[i].i);
        if (t == NULL || t->database_id != env->database_id || table_has_view(t) ||
            catalog_schema_by_id(env->catalog, t->schema_id)->temp_node != 0) {
            return status_sql(INVALID, "42809", "argument %d is not a permanent table", i + 3);
        }
        add_named(c, t, &named);
    }
    struct table_list all = tables_of(env->catalog, 0, c->x->arena); /* with the large objects */
    c->tables = (struct table_list){0, all.v};
    for (int i = 0; i < all.n; i++) {
        const Sherd__V1__TableDesc *t = all.v[i];
        if (t->database_id == env->database_id && !table_has_view(t) && !table_is_partitioned(t) &&
            catalog_schema_by_id(env->catalog, t->schema_id)->temp_node == 0 &&
            (count == 0 || table_set_has(&named, t->id))) {
            c->tables.v[c->tables.n++] = t;
        }
    }
    return NULL;
}

FILL(changes)
{
    const struct datum *args = NULL;
    int count = system_rows_arguments(rows, &args);
    int column_count = system_rows_table(rows)->ncols;
    bool is_lost = origin_is_kept(rows);
    if (is_lost && count > 0) {
        return status_sql(INVALID, "42883", "sherd_lost_rows() takes no arguments");
    }
    const struct datum no_times[] = {DATUM_NULL, DATUM_NULL};
    if (is_lost) {
        args = no_times;
        count = 2;
    }
    if (count < 2) {
        return status_sql(INVALID, "42883", "sherd_changes() needs two timestamps");
    }
    struct changes *c = ARENA_NEW(x->arena, struct changes);
    *c = (struct changes){.op = {next_batch, NULL, column_count, column_types},
                          .x = x,
                          .table_arena = arena_create(0),
                          .page_arena = arena_create(0),
                          .batch_arena = arena_create(0),
                          .batch = batch_create(x->arena, column_count, column_types, BATCH_ROWS),
                          .request = SHERD__V1__EXPORT_REQUEST__INIT};
    arena_on_free(x->arena, release, c);
    direct_read_audit(x->env.session);
    if (is_lost) {
        TRY(origin_open_kept(f, x, &c->origin));
    }
    TRY(choose_times(f, c, &args[0], &args[1]));
    TRY(choose_tables(c, args + 2, count - 2));
    c->request.to = c->to;
    c->request.with_before = true;
    system_rows_from(rows, &c->op);
    return NULL;
}
