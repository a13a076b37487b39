/* See decoder.h and plugin.h. */
#include "plugin.h"

#include "base/log.h"
#include "base/mem.h"
#include "base/stack.h"
#include "catalog/catalog_names.h"
#include "catalog/objects.h"
#include "catalog/publication.h"
#include "print/print.h"
#include "session/services.h"
#include "sql/long_value.h"

#include <stdlib.h>
#include <uthash.h>

struct known_table {
    uint32_t id;
    uint64_t version;
    struct decoded_table *table;
    UT_hash_handle hh;
};

static const struct plugin *const plugins[] = {&plugin_pgoutput, &plugin_test_decoding,
                                               &plugin_wal2json, &plugin_sherd_json};

static struct status *find_plugin(const char *name, const struct plugin **out)
{
    for (size_t i = 0; i < sizeof plugins / sizeof(const struct plugin *); i++) {
        if (strcmp(plugins[i]->name, name) == 0) {
            *out = plugins[i];
            return NULL;
        }
    }
    return status_hint(status_sql(NOT_FOUND, "58P01", "output plugin \"%s\" does not exist", name),
                       "The plugins are pgoutput, test_decoding, wal2json and sherd_json.");
}

struct status *decoder_check_plugin(const char *plugin, bool *out_all_tables)
{
    const struct plugin *found = NULL;
    TRY(find_plugin(plugin, &found));
    *out_all_tables = !found->knows_publications;
    return NULL;
}

/* ---- the names in values ---- */

/* A label or a type that has been renamed or dropped since is written as it was at the commit. */
static bool put_name(void *ctx, type_oid type, int64_t id, struct buf *out)
{
    struct decoder *d = ctx;
    bool is_put = type == TYPE_REGTYPE ? type_name_put(&d->env, (type_oid)id, out)
                                       : catalog_names.put(d->env.catalog, type, id, out);
    return is_put || session_names.put(d->session, type, id, out);
}

static int find_fields(void *ctx, type_oid type, struct arena *a, const struct type_field **out)
{
    struct decoder *d = ctx;
    int count = catalog_names.fields(d->env.catalog, type, a, out);
    return count >= 0 ? count : session_names.fields(d->session, type, a, out);
}

static const struct type_names names_at_commit = {.put = put_name, .fields = find_fields};

/* ---- life ---- */

/* Takes the option that all plugins have, and leaves copies of the others in *out. */
static struct status *take_slice(struct decoder *d, const struct decoder_option *options,
                                 size_t *io_count, struct decoder_option **out)
{
    size_t kept = 0;
    *out = ARENA_ARRAY(d->arena, struct decoder_option, *io_count + 1);
    for (const struct decoder_option *o = options; o < options + *io_count; o++) {
        if (strcmp(o->name, "slice") != 0) {
            (*out)[kept].name = arena_strdup(d->arena, o->name);
            (*out)[kept++].value = o->value != NULL ? arena_strdup(d->arena, o->value) : NULL;
            continue;
        }
        struct stream_options parsed = {0};
        TRY(stream_parse_slice(o->value != NULL ? o->value : "", &parsed));
        d->needs.slice = parsed.slice;
        d->needs.slice_count = parsed.slices;
    }
    *io_count = kept;
    return NULL;
}

static void warn_of_options(const struct decoder *d, const struct decoder_option *options,
                            size_t count)
{
    for (const struct decoder_option *o = options; o < options + count; o++) {
        struct status *st =
            option_warning(d->plugin->options, o->name, o->value != NULL ? o->value : "true");
        if (st != NULL) {
            session_notice(d->session, st, "WARNING");
        }
    }
}

struct status *decoder_create(struct fiber *f, struct session *s, const char *plugin,
                              const struct decoder_option *options, size_t option_count,
                              struct decoder_target *target, struct decoder **out)
{
    const struct plugin *found = NULL;
    TRY(find_plugin(plugin, &found));
    struct decoder *d = MEM_NEW(struct decoder);
    *d = (struct decoder){.plugin = found,
                          .session = s,
                          .target = target,
                          .out = target->out,
                          .arena = arena_create(0),
                          .table_arena = arena_create(0),
                          .io = *session_io(s)};
    d->io.names = &names_at_commit;
    d->io.names_ctx = d;
    d->io.notice = NULL;
    struct decoder_option *own = NULL;
    struct status *st = take_slice(d, options, &option_count, &own);
    if (st == NULL) {
        st = found->open(f, d, own, option_count);
    }
    if (st != NULL) {
        decoder_destroy(d);
        return st;
    }
    warn_of_options(d, own, option_count);
    *out = d;
    return NULL;
}

static void forget_catalog(struct decoder *d)
{
    HASH_CLEAR(hh, d->tables);
    arena_reset(d->table_arena);
    catalog_unref(d->env.catalog);
}

void decoder_destroy(struct decoder *d)
{
    if (d == NULL) {
        return;
    }
    forget_catalog(d);
    arena_destroy(d->table_arena);
    arena_destroy(d->arena);
    buf_deinit(&d->text);
    mem_free(d);
}

const struct decoder_needs *decoder_needs(const struct decoder *d)
{
    return &d->needs;
}

/* ---- tables ---- */

static void use_catalog(struct decoder *d, struct catalog *c)
{
    if (c == d->env.catalog) {
        return;
    }
    forget_catalog(d);
    struct catalog *present = session_catalog(d->session);
    session_env(d->session, present, &d->env); /* The session must not act on earlier rights. */
    catalog_unref(present);
    d->env.catalog = catalog_ref(c);
    d->env.authority = authority_of_system(EXEMPT_SERVER_WORK); /* REPLICATION covers all tables. */
}

static int by_attnum(const void *a, const void *b)
{
    uint32_t x = ((const struct decoded_column *)a)->attnum;
    uint32_t y = ((const struct decoded_column *)b)->attnum;
    return (x > y) - (x < y);
}

static bool is_in_primary_key(const Sherd__V1__TableDesc *desc, uint32_t ordinal)
{
    return desc->n_indexes > 0 && index_has_column(desc->indexes[0], ordinal);
}

static struct decoded_table *new_table(struct decoder *d, const Sherd__V1__TableDesc *desc)
{
    struct arena *a = d->table_arena;
    struct decoded_table *t = ARENA_NEW(a, struct decoded_table);
    t->id = desc->id;
    t->schema = schema_name(d->env.catalog, desc->schema_id);
    t->name = arena_strdup(a, desc->name);
    t->identity = replica_identity_kind(desc);
    t->is_wanted = true;
    t->columns = ARENA_ARRAY(a, struct decoded_column, desc->n_columns + 1);
    t->old_key = ARENA_ARRAY(a, struct datum, desc->n_columns + 1);
    t->has_identity = t->identity == 'f';
    for (size_t i = 0; i < desc->n_columns; i++) {
        const Sherd__V1__ColumnDesc *c = desc->columns[i];
        t->old_key[i] = DATUM_NULL;
        if (!column_is_visible(desc, c)) {
            continue;
        }
        struct decoded_column *column = &t->columns[t->column_count++];
        *column = (struct decoded_column){.name = arena_strdup(a, c->name),
                                          .ordinal = c->ordinal,
                                          .attnum = c->attnum,
                                          .type = c->type,
                                          .declared = c->domain != 0 ? c->domain : c->type,
                                          .typmod = c->typmod,
                                          .is_identity = t->identity == 'f' ||
                                                         replica_identity_has(desc, c->ordinal),
                                          .is_primary = is_in_primary_key(desc, c->ordinal)};
        t->has_identity |= column->is_identity;
        t->has_primary |= column->is_primary;
    }
    qsort(t->columns, (size_t)t->column_count, sizeof *t->columns, by_attnum);
    return t;
}

struct status *decoder_table(struct fiber *f, struct decoder *d, const Sherd__V1__TableDesc *desc,
                             struct decoded_table **out)
{
    struct known_table *known = NULL;
    HASH_FIND(hh, d->tables, &desc->id, sizeof desc->id, known);
    if (known != NULL && known->version == desc->version) {
        *out = known->table;
        return NULL;
    }
    struct decoded_table *t = new_table(d, desc);
    TRY(d->plugin->describe(f, d, desc, t));
    if (known == NULL) {
        known = ARENA_NEW(d->table_arena, struct known_table);
        known->id = desc->id;
        HASH_ADD(hh, d->tables, id, sizeof known->id, known);
    }
    known->version = desc->version;
    *out = known->table = t;
    return NULL;
}

const struct datum *decoder_old_row(struct decoded_table *t, const struct stream_event *e)
{
    if (e->old_row == NULL || !t->has_identity) {
        return NULL;
    }
    if (t->identity == 'f') {
        return e->old_row;
    }
    bool is_changed = e->kind == STREAM_DELETE;
    for (const struct decoded_column *c = t->columns; c < t->columns + t->column_count; c++) {
        if (c->is_identity) {
            const struct datum *old = &e->old_row[c->ordinal];
            t->old_key[c->ordinal] = *old;
            is_changed = is_changed || !datum_is_identical(c->type, old, &e->new_row[c->ordinal]);
        }
    }
    return is_changed ? t->old_key : NULL;
}

/* ---- events ---- */

static void warn_of_split_updates(struct decoder *d, uint64_t lsn)
{
    struct status *st = status_sql(
        INVALID, "01000", "updates of the commit at %X/%X were sent as deletes and inserts",
        (uint32_t)(lsn >> 32), (uint32_t)lsn);
    LOGW("stream", "%s", st->message);
    st = status_detail(st, "No order was found that satisfies the table's constraints row by row.");
    session_notice(
        d->session,
        status_hint(
            st,
            "Check the consumer's own columns and cascades. Update fewer rows in one statement."),
        "WARNING");
}

struct status *decoder_write(struct fiber *f, struct decoder *d, const struct stream_event *e)
{
    if (e->txn != NULL) {
        if (e->txn->is_applied && d->needs.skips_applied) {
            return NULL;
        }
        use_catalog(d, e->txn->catalog); /* A transaction that changes a table has several. */
    }
    struct decoded_table *t = NULL;
    switch (e->kind) {
    case STREAM_BEGIN:
        return d->plugin->begin(f, d, e);
    case STREAM_INSERT:
    case STREAM_UPDATE:
    case STREAM_DELETE:
        TRY(decoder_table(f, d, e->table, &t));
        return t->is_wanted ? d->plugin->row(f, d, e, t) : NULL;
    case STREAM_TRUNCATE:
        return d->plugin->truncate(f, d, e);
    case STREAM_MESSAGE:
        return d->plugin->message(f, d, e);
    case STREAM_COMMIT:
        TRY(d->plugin->commit(f, d, e));
        if (e->txn != NULL && e->txn->lacks_order) {
            warn_of_split_updates(d, e->txn->commit_lsn);
        }
        return NULL;
    case STREAM_PROGRESS:
        return d->plugin->progress != NULL ? d->plugin->progress(d) : NULL;
    case STREAM_WAITING:
        break;
    }
    return NULL;
}

struct status *decoder_write_gap(struct fiber *f, struct decoder *d, uint64_t from, uint64_t to)
{
    struct stream_txn txn = stream_txn_at(router_meta(session_router(d->session)), from);
    struct stream_event e = {.kind = STREAM_BEGIN, .lsn = from, .txn = &txn};
    txn.end_lsn = to;
    TRY(d->plugin->begin(f, d, &e));
    e.kind = STREAM_COMMIT;
    return d->plugin->commit(f, d, &e);
}

struct status *decoder_end(struct fiber *f, struct decoder *d, const struct stream_event *e,
                           uint64_t lsn)
{
    TRY(stack_check()); /* A value may have been cut at the memory limit. */
    return d->target->end(f, d->target, lsn, e->txn != NULL ? e->txn->xid : 0);
}

/* ---- values ---- */

struct status *decoder_value(struct fiber *f, struct decoder *d, type_oid type, bool is_binary,
                             const struct datum *value, struct buf *out)
{
    if (value->len >= LONG_BYTES) {
        return long_value_put(f, &d->io, type, is_binary, value, out);
    }
    if (is_binary) {
        type_send(&d->io, type, value, out);
    } else {
        type_output(&d->io, type, value, out);
    }
    return NULL;
}

struct status *decoder_text(struct fiber *f, struct decoder *d, type_oid type,
                            const struct datum *value, struct slice *out)
{
    if (d->text.cap >= LONG_BYTES) {
        buf_deinit(&d->text);
    }
    buf_clear(&d->text);
    buf_reserve(&d->text, 1);
    TRY(decoder_value(f, d, type, false, value, &d->text));
    *out = buf_slice(&d->text);
    return NULL;
}

bool decoder_is_number(type_oid type)
{
    return type == TYPE_INT2 || type == TYPE_INT4 || type == TYPE_INT8 || type == TYPE_OID ||
           type == TYPE_FLOAT4 || type == TYPE_FLOAT8 || type == TYPE_NUMERIC;
}

void decoder_put_time(struct decoder *d, int64_t us)
{
    struct type_io iso = {.zone = d->io.zone};
    struct datum time = datum_int(us);
    type_output(&iso, TYPE_TIMESTAMPTZ, &time, d->out);
}

void decoder_put_lsn(struct buf *out, uint64_t lsn)
{
    buf_printf(out, "%X/%X", (uint32_t)(lsn >> 32), (uint32_t)lsn);
}

/* ---- options ---- */

struct status *decoder_option_bool(const struct decoder_option *o, bool *out)
{
    struct datum value = datum_bool(true);
    if (o->value != NULL) {
        struct arena *a = arena_create(0);
        struct status *st = type_input(a, NULL, TYPE_BOOL, -1, slice_str(o->value), &value);
        arena_destroy(a);
        if (status_consume(st)) {
            return decoder_option_invalid(o);
        }
    }
    *out = value.i != 0;
    return NULL;
}

struct status *decoder_option_invalid(const struct decoder_option *o)
{
    return status_sql(INVALID, "22023", "could not parse value \"%s\" for parameter \"%s\"",
                      o->value != NULL ? o->value : "", o->name);
}

struct status *decoder_option_unknown(const struct decoder_option *o)
{
    return status_sql(INVALID, "22023", "option \"%s\" = \"%s\" is unknown", o->name,
                      o->value != NULL ? o->value : "(null)");
}
