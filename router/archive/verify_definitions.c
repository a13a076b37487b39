/* See verify_definitions.h. */
#include "verify_definitions.h"

#include "merge.h"
#include "omitted.h"
#include "plan.h"

#include "analyze/refused.h"
#include "analyze/routine/index_code.h"
#include "base/turn.h"
#include "catalog/extensions/reference_systems.h"
#include "metadata/key_kinds.h"
#include "metadata/large_catalog.h"
#include "sql/spatial/reference.h"

enum { PACE_BYTES = 1 << 20, KEYS_BYTES_MAX = 32 << 20 };

struct checked_index {
    struct entries *entries; /* NULL if they cannot be computed here */
    bool compares_keys;
};

struct rehearsal {
    struct ddl d; /* Its change is what the restore would publish. */
    struct planning plan;
    struct place *place;
    struct chain chain;
    const struct verification *options;
    const struct object *systems; /* spatial_ref_sys for the table that is being checked, or NULL */
    bool lacks_system;    /* The last index has asked for a row that the backup does not have. */
    struct key_set srids; /* by table id and SRID: the index of a row that has been read */
    struct {
        struct datum *v;
        int n, cap;
    } system_rows;
    struct catalog *planned; /* NULL until an index is checked */
};

/* The rows as they are stored, and the layout to decode them with. */
static struct status *open_rows(const struct rehearsal *x, struct arena *a, const struct object *o,
                                struct merge **out, struct row_column **out_layout)
{
    Sherd__V1__TableDesc *old = NULL;
    TRY(pb_unpack(&sherd__v1__table_desc__descriptor, a, entry_value(o->entry), (void **)&old));
    *out_layout = row_layout(a, old);
    Sherd__V1__ArchiveSpace **spaces = ARENA_ARRAY(a, Sherd__V1__ArchiveSpace *, x->chain.n + 1);
    size_t n = 0;
    while ((spaces[n] = (Sherd__V1__ArchiveSpace *)restore_space_at(&x->chain, (int)n, old)) !=
           NULL) {
        n++;
    }
    struct row_source *source = ARENA_NEW(a, struct row_source);
    *source = (struct row_source){x->d.router, x->chain.moment, x->place, spaces, n};
    return merge_open(x->d.f, a, source, old, (struct slice){0}, out);
}

/* ---- ST_Transform reads spatial_ref_sys in the backup ---- */

static struct status *find_system(const struct rehearsal *x, const struct datum *srid,
                                  struct datum *out)
{
    SCOPED_ARENA(a);
    struct fragment fr = {0};
    struct merge *rows = NULL;
    const struct row_version *v = NULL;
    TRY(reference_fragment(a, object_table(x->systems), srid, &fr));
    TRY(open_rows(x, a, x->systems, &rows, &fr.row_columns));
    do {
        TRY(merge_next(x->d.f, rows, &v));
    } while (v != NULL && !slice_eq(v->key, fr.spans[0].start));
    *out = DATUM_NULL;
    return v != NULL ? reference_row_decode(x->d.a, &fr, v->row, out) : NULL;
}

static struct status *read_system(void *ctx, const struct func_def *f, const struct datum *args,
                                  int nargs, struct arena *a, struct datum *out)
{
    struct rehearsal *x = ctx;
    (void)nargs;
    if (f != &spatial_reference_function) {
        return status_new(UNSUPPORTED, "%s() cannot be used in this place", f->name);
    }
    if (!x->systems->has_rows) {
        x->lacks_system = true;
        return status_new(NOT_FOUND, "the backup lacks " REFERENCE_TABLE);
    }
    struct slice key = slice_str(arena_printf(a, "%u %" PRId64, x->systems->id, args->i));
    int *index = key_set_find(&x->srids, key);
    if (index == NULL) {
        TRY(ARENA_ROOM(x->d.a, &x->system_rows));
        TRY(find_system(x, args, &x->system_rows.v[x->system_rows.n]));
        key_set_add(&x->srids, arena_copy(x->d.a, key), &index);
        *index = x->system_rows.n++;
    }
    *out = x->system_rows.v[*index];
    return NULL;
}

static void find_systems(struct rehearsal *x, const struct object *table)
{
    const Sherd__V1__ExtensionDesc *extension =
        catalog_extension(x->d.catalog, table->database_id, REFERENCE_EXTENSION);
    x->systems = extension != NULL
                     ? object_named(&x->plan, KIND_TABLE, extension->schema_id, REFERENCE_TABLE)
                     : NULL;
}

/* A user's function may read spatial_ref_sys through a session, which only a restore can give it. */
static bool can_compute(const struct rehearsal *x, const Sherd__V1__TableDesc *t,
                        const Sherd__V1__IndexDesc *ix)
{
    bool calls_routine = text_calls_routine(ix->where_sql);
    for (size_t i = 0; i < ix->n_columns; i++) {
        calls_routine |= text_calls_routine(t->columns[ix->columns[i]->ordinal]->generated_sql);
    }
    return x->systems == NULL || !calls_routine;
}

/* ---- indexes ---- */

static struct status *judge(const struct rehearsal *x, const struct entries *e, struct status *st)
{
    if (st == NULL || !error_is_of_data(st)) {
        return st;
    }
    struct status *refusal = status_sql(
        INVALID, "55000", "index \"%s\" of table \"%s\" in backup \"%s\" cannot be restored: %s",
        e->t->indexes[1]->name, e->t->name, x->chain.name, st->message);
    status_free(st);
    return status_hint(
        refusal,
        "A restore returns the rows without this index. Correct the cause in database "
        "\"%s\", and take a new backup.",
        object_with(&x->plan, e->t->database_id)->name);
}

static void warn_unchecked(const struct rehearsal *x, const struct entries *e, const char *reason)
{
    struct status *warning = status_sql(INVALID, "01000",
                                        "index \"%s\" of table \"%s\" in database \"%s\" might be "
                                        "left out; it was not verified, because %s",
                                        e->t->indexes[1]->name, e->t->name,
                                        object_with(&x->plan, e->t->database_id)->name, reason);
    plan_tell(
        &x->plan,
        status_hint(warning,
                    "A trial restore of the database checks it: VERIFY ARCHIVE name RESTORE."));
}

/* `keys` has those of the earlier rows, for all unique indexes of the table. */
static struct status *check_row(struct rehearsal *x, struct checked_index *ix, struct slice row,
                                struct key_set *keys)
{
    struct entries *e = ix->entries;
    TRY(entries_decode(e, row));
    x->lacks_system = false;
    struct status *st = entries_make(e);
    if (st != NULL && x->lacks_system) {
        warn_unchecked(x, e, st->message);
        status_free(st);
        ix->entries = NULL;
        return NULL;
    }
    TRY(judge(x, e, st));
    if (!ix->compares_keys || e->n == 0) {
        return NULL;
    }
    if (arena_used(keys->a) > KEYS_BYTES_MAX || status_consume(arena_reserve(keys->a, 0))) {
        warn_unchecked(x, e, "it has too many keys to look for duplicates in memory");
        ix->compares_keys = false;
    } else if (!key_set_add(keys, e->v[0].key, NULL)) {
        return judge(x, e, status_new(INVALID, "two rows have the same key"));
    }
    return NULL;
}

static struct status *check_rows(struct rehearsal *x, const struct object *o,
                                 struct checked_index *indexes, size_t count)
{
    SCOPED_ARENA(a);
    SCOPED_ARENA(of_keys);
    struct key_set keys;
    key_set_init(&keys, of_keys);
    struct merge *rows = NULL;
    struct row_column *layout = NULL;
    const struct row_version *v = NULL;
    TRY(open_rows(x, a, o, &rows, &layout));
    for (size_t i = 0; i < count; i++) {
        indexes[i].entries->layout = layout;
        if (x->systems != NULL) {
            index_rows_evaluate_in(indexes[i].entries->expressions,
                                   (struct eval_ctx){.session_call = read_system, .ctx = x});
        }
    }
    for (uint64_t bytes = 0;; bytes += v->key.len + v->row.len) {
        if (bytes >= PACE_BYTES && x->options->pace != NULL) {
            TRY(x->options->pace(x->d.f, x->options->ctx, bytes));
            bytes = 0;
        }
        TRY(merge_next(x->d.f, rows, &v));
        if (v == NULL) {
            return NULL;
        }
        for (size_t i = 0; i < count; i++) {
            TRY(indexes[i].entries != NULL ? check_row(x, &indexes[i], v->row, &keys) : NULL);
        }
    }
}

static bool can_fail(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix)
{
    return ix->inverted || index_is_computed(t, ix);
}

/* ---- tables ---- */

/* Makes d.catalog the planned one, with the table's index code renewed as a restore does it. */
static struct status *load_catalog(struct rehearsal *x, const struct object *o)
{
    SCOPED_ARENA(a);
    if (x->planned == NULL) {
        TRY(plan_catalog(&x->plan, x->d.a, &x->planned));
    }
    struct catalog *shared = catalog_working_copy(x->planned, a);
    (void)catalog_table_by_id(shared, o->parent_id); /* This loads it once for many partitions. */
    Sherd__V1__TableDesc t = *object_table(o);
    if (t.index_code != NULL) {
        t.index_code =
            index_code_survey(shared, a, &t, t.index_code->settings, t.index_code->n_settings);
    }
    catalog_unref(x->d.catalog);
    x->d.catalog = catalog_overlay(shared);
    catalog_overlay_put(x->d.catalog, o->key, pb_pack_in(&t, a));
    return NULL;
}

static struct status *check_indexes(struct rehearsal *x, const struct object *o)
{
    TRY(load_catalog(x, o));
    SCOPED_ARENA(a);
    struct ddl d = {.f = x->d.f, .router = x->d.router, .a = a, .catalog = x->d.catalog};
    const Sherd__V1__TableDesc *t = catalog_table_briefly(d.catalog, o->id, a);
    if (t == NULL || object_with(&x->plan, t->database_id) == NULL) {
        return status_new(CORRUPT, "the descriptor of table \"%s\" cannot be used", o->name);
    }
    struct checked_index *indexes = ARENA_ARRAY(a, struct checked_index, t->n_indexes);
    size_t count = 0;
    find_systems(x, o);
    for (size_t i = 1; i < t->n_indexes; i++) {
        Sherd__V1__IndexDesc *ix = t->indexes[i];
        if (!can_fail(t, ix)) {
            continue;
        }
        struct entries *e = NULL;
        struct status *st = entries_open_one(&d, t, ix, &e);
        TRY(judge(x, e, st));
        if (can_compute(x, t, ix)) {
            indexes[count++] = (struct checked_index){e, ix->unique};
        } else {
            warn_unchecked(x, e, "its functions may read " REFERENCE_TABLE);
        }
    }
    return count > 0 ? check_rows(x, o, indexes, count) : NULL;
}

static struct status *check_table(struct rehearsal *x, const struct object *o)
{
    const Sherd__V1__TableDesc *t = object_table(o);
    bool has_any = false;
    for (size_t i = 1; i < t->n_indexes; i++) {
        has_any |= can_fail(t, t->indexes[i]);
    }
    return has_any ? check_indexes(x, o) : NULL;
}

static struct status *rehearse(struct rehearsal *x, struct restore_wish *wish)
{
    TRY(chain_load(x->d.f, x->place, x->d.a, &x->chain));
    wish->manifest = x->chain.v[0];
    wish->moment = x->chain.moment = wish->manifest->to;
    ddl_change_init(&x->d);
    key_set_init(&x->srids, x->d.a);
    TRY(restore_plan_dry(&x->d, wish, &x->plan));
    EACH_OBJECT(o, &x->plan)
    {
        if (o->is_taken && o->has_rows) {
            TRY(check_table(x, o));
            TRY(plan_step(&x->plan));
        }
    }
    return NULL;
}

static struct status *check_backup(struct fiber *f, struct router *r, struct place *p,
                                   const char *name, const struct verification *v,
                                   struct session *session)
{
    SCOPED_ARENA(a);
    struct restore_wish wish = {
        .level = LEVEL_WHOLE, .manifest_name = name, .verifier = session, .is_dry = true};
    struct rehearsal x = {.d = {.f = f, .router = r, .a = a, .catalog = catalog_overlay(NULL)},
                          .place = p,
                          .chain.name = name,
                          .options = v};
    struct status *st = rehearse(&x, &wish);
    catalog_release(f, x.d.catalog);
    if (st != NULL && strcmp(st->sqlstate, "58P01") == 0) {
        status_free(st); /* Its files were there a moment ago, so it has expired. */
        return NULL;
    }
    return st;
}

struct status *verify_definitions(struct fiber *f, struct router *r, struct place *p,
                                  const struct verification *v, struct session *session)
{
    SCOPED_ARENA(a);
    struct backups l;
    TRY(backups_list(f, p, a, &l));
    for (int i = v->is_quick && l.n > 0 ? l.n - 1 : 0; i < l.n; i++) {
        if (i + 1 == l.n || l.v[i + 1].chain != l.v[i].chain) {
            TRY(check_backup(f, r, p, l.v[i].name, v, session));
        }
    }
    return NULL;
}
