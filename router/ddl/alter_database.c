/* A database's name, and who may connect to it. Sessions know their database by its id, so those
 * that are there go on. */
#include "alter_database.h"

struct status *database_set_option(struct ddl *d, Sherd__V1__DatabaseDesc *db,
                                   const PgQuery__DefElem *e)
{
    const char *name = e->defname;
    bool is_limit = strcmp(name, "connection_limit") == 0;
    bool is_template = strcmp(name, "is_template") == 0;
    if (strcmp(name, "tablespace") == 0) {
        return e->arg != NULL ? check_tablespace(option_text(d, e)) : NULL;
    }
    if (!is_limit && !is_template && strcmp(name, "allow_connections") != 0) {
        return status_sql(INVALID, "42601", "option \"%s\" not recognized", name);
    }
    struct datum v = is_limit ? datum_int(-1) : datum_bool(!is_template);
    if (e->arg != NULL && status_consume(type_input(d->a, NULL, is_limit ? TYPE_INT4 : TYPE_BOOL,
                                                    -1, slice_str(option_text(d, e)), &v))) {
        return status_sql(INVALID, "42601", "%s requires %s value", name,
                          is_limit ? "an integer" : "a Boolean");
    }
    if (v.i < -1) {
        return status_sql(INVALID, "22023", "invalid connection limit: %d", (int)v.i);
    }
    if (is_limit) {
        db->connection_limit = (uint32_t)(v.i + 1);
    } else if (is_template) {
        db->is_template = v.i != 0;
    } else {
        db->no_connections = v.i == 0;
    }
    return db->connection_limit != 0 || db->is_template || db->no_connections
               ? version_need(meta_version(d->router->meta), FEATURE_DATABASE_OPTIONS)
               : NULL;
}

/* A copy to change. */
static struct status *database_named(struct ddl *d, const char *name, Sherd__V1__DatabaseDesc *out)
{
    const Sherd__V1__DatabaseDesc *db = catalog_database(d->catalog, slice_str(name));
    if (db == NULL) {
        return status_sql(NOT_FOUND, "3D000", "database \"%s\" does not exist", name);
    }
    d->tag = "ALTER DATABASE";
    *out = *db;
    ddl_compare(d, key_id4(d, "db/", db->id));
    return NULL;
}

struct status *database_alter(struct ddl *d, const PgQuery__AlterDatabaseStmt *s)
{
    Sherd__V1__DatabaseDesc *db = ARENA_NEW(d->a, Sherd__V1__DatabaseDesc);
    TRY(database_named(d, s->dbname, db));
    for (size_t i = 0; i < s->n_options; i++) {
        TRY(database_set_option(d, db, s->options[i]->def_elem));
    }
    if (db->no_connections && db->id == d->x->env.database_id) {
        return status_sql(INVALID, "22023", "cannot disallow connections for current database");
    }
    ddl_put(d, key_id4(d, "db/", db->id), db);
    return ddl_apply(d);
}

struct status *database_rename(struct ddl *d, const PgQuery__RenameStmt *s)
{
    Sherd__V1__DatabaseDesc *db = ARENA_NEW(d->a, Sherd__V1__DatabaseDesc);
    TRY(database_named(d, s->subname, db));
    TRY(check_name(s->newname));
    if (catalog_database(d->catalog, slice_str(s->newname)) != NULL) {
        return status_sql(ALREADY_EXISTS, "42P04", "database \"%s\" already exists", s->newname);
    }
    if (db->id == d->x->env.database_id) {
        return status_new(UNSUPPORTED, "current database cannot be renamed");
    }
    ddl_delete(d, key_db_name(d, db->name));
    db->name = s->newname;
    ddl_must_not_exist(d, key_db_name(d, db->name));
    ddl_put_bytes(d, key_db_name(d, db->name), key_id4(d, "", db->id));
    ddl_put(d, key_id4(d, "db/", db->id), db);
    return ddl_apply(d);
}
