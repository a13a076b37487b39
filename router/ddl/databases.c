/*
 * Databases: CREATE DATABASE, and those that every cluster has.
 *
 * Tools connect to "postgres" or "template1" to make or list others. They are made once, by the
 * router that comes first, and are databases like any other: who drops one has it dropped. So are
 * the roles that dumps name: "postgres", the owner of everything, and the predefined ones.
 */
#include "alter_database.h"
#include "ddl.h"

#include "catalog/builtin_ids.h"
#include "catalog/extensions/cron_members.h"
#include "catalog/names.h"
#include "ddl/access/access.h"
#include "ddl/copy/kept_database.h"
#include "ddl/copy/template.h"
#include "ddl/type/collations.h"
#include "router_internal.h"

#include "base/log.h"

#include <strings.h>

#define MADE_KEY "setting/default-databases" /* there when they have been made */
#define ROLE_KEY "setting/default-roles"
#define MAKE_PATIENCE_MS 2000

Sherd__V1__SchemaDesc *schema_put(struct ddl *d, uint32_t id, uint32_t database, const char *name,
                                  uint32_t owner)
{
    Sherd__V1__SchemaDesc *s = ARENA_NEW(d->a, Sherd__V1__SchemaDesc);
    sherd__v1__schema_desc__init(s);
    s->id = id;
    s->database_id = database;
    s->name = arena_strdup(d->a, name);
    OWNER_SET(s, owner);
    struct slice key = key_schema_name(d, database, name);
    struct buf b = {0};
    buf_put_u32(&b, id);
    ddl_must_not_exist(d, key);
    ddl_put_bytes(d, key, arena_copy(d->a, buf_slice(&b)));
    buf_deinit(&b);
    ddl_put(d, key_id4(d, "schema/", id), s);
    return s;
}

static Sherd__V1__DatabaseDesc *database_new(struct ddl *d, const char *name, uint32_t owner)
{
    Sherd__V1__DatabaseDesc *db = ARENA_NEW(d->a, Sherd__V1__DatabaseDesc);
    sherd__v1__database_desc__init(db);
    db->name = arena_strdup(d->a, name);
    OWNER_SET(db, owner);
    return db;
}

static void database_put(struct ddl *d, uint32_t id, uint32_t schema_id,
                         Sherd__V1__DatabaseDesc *db)
{
    db->id = id;
    struct slice key = key_db_name(d, db->name);
    struct buf b = {0};
    buf_put_u32(&b, id);
    ddl_must_not_exist(d, key);
    ddl_put_bytes(d, key, arena_copy(d->a, buf_slice(&b)));
    buf_deinit(&b);
    ddl_put(d, key_id4(d, "db/", id), db);
    schema_put(d, schema_id, id, "public", ROLE_DATABASE_OWNER);
    comment_put(d, id, CLASS_PG_NAMESPACE, schema_id, PUBLIC_SCHEMA_COMMENT);
}

/* A new database is in UTF8. */
static struct status *database_option(struct ddl *d, const PgQuery__DefElem *e,
                                      Sherd__V1__DatabaseDesc *db)
{
    const char *name = e->defname, *v = e->arg != NULL ? option_text(d, e) : "";
    if (e->arg == NULL) {
        return NULL; /* DEFAULT */
    }
    if (strcmp(name, "owner") == 0) {
        const Sherd__V1__RoleDesc *owner = NULL;
        TRY(role_find(d, v, &owner));
        OWNER_SET(db, owner->oid);
        return NULL;
    }
    if (strcmp(name, "encoding") == 0) {
        return strcasecmp(v, "utf8") == 0 || strcasecmp(v, "utf-8") == 0 ||
                       strcasecmp(v, "unicode") == 0 || strcmp(v, "6") == 0
                   ? NULL
                   : status_hint(status_new(UNSUPPORTED, "encoding \"%s\" is not supported", v),
                                 "Databases are in UTF8.");
    }
    if (strcmp(name, "icu_rules") == 0) {
        return status_hint(status_new(UNSUPPORTED, "ICU_RULES is not supported"),
                           "Use LOCALE 'C.UTF-8', or an ICU_LOCALE without rules.");
    }
    return database_option_is_locale(name) || strcmp(name, "template") == 0
               ? NULL
               : database_set_option(d, db, e);
}

static const char *template_name(struct ddl *d, const PgQuery__CreatedbStmt *s)
{
    const char *name = "template1";
    for (size_t i = 0; i < s->n_options; i++) {
        const PgQuery__DefElem *e = s->options[i]->def_elem;
        name = e->arg != NULL && strcmp(e->defname, "template") == 0 ? option_text(d, e) : name;
    }
    return name;
}

/* *out NULL: there is nothing to copy. */
static struct status *find_template(struct ddl *d, const PgQuery__CreatedbStmt *s,
                                    const struct template_options *options,
                                    const Sherd__V1__DatabaseDesc **out)
{
    const char *name = template_name(d, s);
    *out = catalog_database(d->catalog, slice_str(name));
    if (strcmp(name, "template0") != 0 && strcmp(name, "template1") != 0) {
        return *out != NULL ? NULL
                            : status_sql(NOT_FOUND, "3D000",
                                         "template database \"%s\" does not exist", name);
    }
    if (options->as_of != 0 || options->tunes_layers || options->copies_access) {
        return *out != NULL ? NULL
                            : status_sql(INVALID, "22023", "%s needs a template other than %s",
                                         options->as_of != 0 ? "as_of" : "a branch", name);
    }
    if (*out != NULL && database_contents(d->catalog, (*out)->id) == CONTENTS_NONE) {
        *out = NULL;
    }
    return NULL;
}

/* The indexes of a copy are in the order of its template. */
static struct status *check_locales(const PgQuery__CreatedbStmt *s,
                                    const Sherd__V1__DatabaseDesc *from,
                                    const Sherd__V1__Locales *asked)
{
    const Sherd__V1__Locales *has = from->locales;
    bool is_given = false;
    for (size_t i = 0; i < s->n_options; i++) {
        is_given |= database_option_is_locale(s->options[i]->def_elem->defname);
    }
    if (!is_given || asked == NULL ||
        (strcmp(asked->lc_collate, has != NULL ? has->lc_collate : "C.UTF-8") == 0 &&
         strcmp(asked->lc_ctype, has != NULL ? has->lc_ctype : "C.UTF-8") == 0 &&
         strcmp(asked->icu_locale, has != NULL ? has->icu_locale : "") == 0)) {
        return NULL;
    }
    return status_hint(
        status_new(INVALID, "the new locale is incompatible with that of template database \"%s\"",
                   from->name),
        "Leave it out, or use template0.");
}

static struct status *check_name_is_free(const struct catalog *c, const char *name)
{
    return catalog_database(c, slice_str(name)) != NULL
               ? status_sql(ALREADY_EXISTS, "42P04", "database \"%s\" already exists", name)
               : NULL;
}

/* A copy that was overtaken says so in the words of a restore. Clients test for the taken name. */
static struct status *explain_overtaken(struct ddl *d, const char *name, struct status *st)
{
    if (st == NULL || strcmp(st->sqlstate, "55000") != 0) {
        return st;
    }
    SCOPED_CHANGE(now, d->f, d->router);
    struct status *taken = check_name_is_free(now.catalog, name);
    keep_first(&taken, st);
    return taken;
}

static struct status *copy_template(struct ddl *d, const PgQuery__CreatedbStmt *s,
                                    const Sherd__V1__DatabaseDesc *from, Sherd__V1__DatabaseDesc db,
                                    const struct template_options *options)
{
    if (strcmp(from->name, "template1") != 0 ||
        database_contents(d->catalog, from->id) == CONTENTS_OBJECTS ||
        options->as_of != 0) { /* Privileges alone fit any locale. */
        TRY(check_locales(s, from, db.locales));
        db.locales = from->locales;
    }
    return explain_overtaken(d, s->dbname, database_copy(d, from, &db, options));
}

/* Takes the result for the present template. If none existed at the time of AS_OF, a dropped one is meant. */
static struct status *else_copy_dropped(struct ddl *d, const PgQuery__CreatedbStmt *s,
                                        const Sherd__V1__DatabaseDesc *db,
                                        const struct template_options *options, struct status *st)
{
    if (st == NULL || options->as_of == 0 || strcmp(st->sqlstate, "3D000") != 0) {
        return st;
    }
    const Sherd__V1__DatabaseDesc *from = kept_database_find(d, template_name(d, s), options->as_of);
    if (from == NULL) {
        return st;
    }
    if (options->copies_access) {
        return status_hint(st, "It has been dropped. CREATE DATABASE with TEMPLATE and AS_OF, but "
                               "without COPY_ACCESS, brings it back.");
    }
    status_free(st);
    return copy_template(d, s, from, *db, options);
}

struct status *ddl_create_database(struct ddl *d, const PgQuery__CreatedbStmt *s)
{
    d->tag = "CREATE DATABASE";
    TRY(check_name(s->dbname));
    TRY(check_name_is_free(d->catalog, s->dbname));
    Sherd__V1__DatabaseDesc *db = database_new(d, s->dbname, d->user);
    struct template_options options = TEMPLATE_OPTIONS_DEFAULT;
    for (size_t i = 0; i < s->n_options; i++) {
        const PgQuery__DefElem *e = s->options[i]->def_elem;
        bool is_known;
        TRY(template_option(d, e, &options, &is_known));
        TRY(is_known ? NULL : database_option(d, e, db));
    }
    uint32_t id;
    TRY(ddl_allocate(d, 2, &id));
    TRY(database_locales(d, s, &db->locales));
    const Sherd__V1__DatabaseDesc *from;
    struct status *st = find_template(d, s, &options, &from);
    if (st != NULL || from != NULL) {
        st = st != NULL ? st : copy_template(d, s, from, *db, &options);
        return else_copy_dropped(d, s, db, &options, st);
    }
    database_put(d, id, id + 1, db);
    if (options.pauses_jobs) {
        char *setting = arena_strdup(d->a, PAUSE_JOBS_SETTING "=on");
        Sherd__V1__AccessDesc settings = SHERD__V1__ACCESS_DESC__INIT;
        settings.settings = &setting;
        settings.n_settings = 1;
        access_put(d, (struct access_id){ACL_SETTINGS, 0, 0, id}, &settings);
    }
    return ddl_apply(d);
}

/* ---- those that are always there ---- */

static const struct {
    uint32_t id, schema_id; /* below those of users' objects; the first are PostgreSQL's */
    const char *name;
} defaults[] = {{1, 2, "template1"}, {5, 6, "postgres"}};

static void put_role(struct ddl *d, const char *name, uint32_t oid, bool is_superuser)
{
    struct slice key = slice_str(arena_printf(d->a, "role/%s", name));
    if (catalog_role(d->catalog, slice_str(name)) == NULL) {
        Sherd__V1__RoleDesc *r = ARENA_NEW(d->a, Sherd__V1__RoleDesc);
        sherd__v1__role_desc__init(r);
        r->name = arena_strdup(d->a, name);
        r->oid = oid;
        r->superuser = r->login = r->create_role = r->create_db = is_superuser;
        r->is_limited = true;
        char *monitor[] = {arena_strdup(d->a, "pg_read_all_settings"),
                           arena_strdup(d->a, "pg_read_all_stats"),
                           arena_strdup(d->a, "pg_stat_scan_tables")};
        uint32_t monitor_ids[] = {3374, ROLE_READ_ALL_STATS, 3377};
        bool has_ids = version_has(meta_version(d->router->meta), FEATURE_ROLE_IDS);
        r->group_names =
            monitor; /* ddl_put() cannot convert roles that are not in the catalog yet. */
        r->n_group_names = oid == ROLE_MONITOR && !has_ids ? 3 : 0;
        r->group_ids = monitor_ids;
        r->n_group_ids = oid == ROLE_MONITOR && has_ids ? 3 : 0;
        ddl_must_not_exist(d, key);
        ddl_put(d, key, r);
    }
}

static struct status *commit_roles(struct ddl *d)
{
    struct status *st = ddl_commit(d);
    if (status_is(st, STATUS_CONFLICT)) { /* another router was quicker */
        status_free(st);
        return NULL;
    }
    return st;
}

static struct status *make_roles(struct ddl *d)
{
    struct slice made = slice_str(ROLE_KEY), value;
    uint64_t revision;
    put_role(d, "pg_maintain", ROLE_MAINTAIN, false); /* Clusters of older releases get it too. */
    if (meta_get(d->router->meta, made, &value, &revision)) {
        return d->change.txn.n_puts > 0 ? commit_roles(d) : NULL;
    }
    put_role(d, "postgres", ROLE_POSTGRES, true);
    put_role(d, "pg_database_owner", ROLE_DATABASE_OWNER, false);
    put_role(d, "pg_read_all_data", ROLE_READ_ALL_DATA, false);
    put_role(d, "pg_write_all_data", ROLE_WRITE_ALL_DATA, false);
    put_role(d, "pg_monitor", ROLE_MONITOR, false);
    put_role(d, "pg_read_all_settings", 3374, false);
    put_role(d, "pg_read_all_stats", ROLE_READ_ALL_STATS, false);
    put_role(d, "pg_stat_scan_tables", 3377, false);
    put_role(d, "pg_signal_backend", ROLE_SIGNAL_BACKEND, false);
    put_role(d, "pg_checkpoint", ROLE_CHECKPOINT, false);
    put_role(d, "pg_read_server_files", 4569, false);
    put_role(d, "pg_write_server_files", 4570, false);
    put_role(d, "pg_execute_server_program", 4571, false);
    ddl_must_not_exist(d, made);
    ddl_put_bytes(d, made, slice_str("1"));
    return commit_roles(d);
}

static struct status *make_defaults(struct ddl *d)
{
    struct slice made = slice_str(MADE_KEY), value;
    uint64_t revision;
    if (meta_get(d->router->meta, made, &value, &revision)) {
        return NULL;
    }
    for (size_t i = 0; i < sizeof(defaults) / sizeof(defaults[0]); i++) {
        if (catalog_database(d->catalog, slice_str(defaults[i].name)) == NULL) {
            database_put(d, defaults[i].id, defaults[i].schema_id,
                         database_new(d, defaults[i].name, ROLE_FIRST));
        }
    }
    ddl_must_not_exist(d, made);
    ddl_put_bytes(d, made, slice_str("1"));
    struct status *st = ddl_commit(d);
    if (status_is(st, STATUS_CONFLICT)) { /* another router was quicker */
        status_free(st);
        return NULL;
    }
    return st;
}

static struct status *try_defaults(struct fiber *f, struct router *r)
{
    SCOPED_CHANGE(roles, f, r);
    TRY(make_roles(&roles));
    SCOPED_CHANGE(d, f, r);
    return make_defaults(&d);
}

static void defaults_fiber(struct fiber *f, void *arg)
{
    struct router *r = arg;
    struct status *st = NULL;
    while (!r->is_closing && (st = try_defaults(f, r)) != NULL) {
        LOGD("ddl", "making the default databases: %s", st->message);
        status_free(st);
        if (status_consume(fiber_sleep(f, ms_to_ns(MAKE_PATIENCE_MS)))) {
            break;
        }
    }
}

void databases_start(struct fiber *f, struct router *r)
{
    uint64_t was = fiber_deadline(f);
    fiber_set_deadline(f, loop_clock_ns(r->loop) + ms_to_ns(MAKE_PATIENCE_MS));
    struct status *st = try_defaults(f, r);
    fiber_set_deadline(f, was);
    if (st != NULL) { /* the metadata group has no majority: that must not keep the router away */
        status_free(st);
        task_start_cancellable(r, defaults_fiber, r);
    }
}
