/* See rows.h. */
#include "rebuild/rows.h"

#include "analyze/routine/index_code.h"
#include "analyze/routine/key_rules.h"
#include "catalog/acl.h"
#include "catalog/definition.h"
#include "catalog/names.h"
#include "catalog/partition.h"
#include "catalog/routine_names.h"
#include "jobs/retry.h"
#include "session/internal.h"

#include <strings.h>

enum { UPDATE_ROWS = 500 };

struct own_session {
    struct fiber *f;
    struct internal *in;
};

static void own_session_close(struct own_session *s)
{
    internal_close(s->f, s->in);
}

static struct status *own_session_open(struct ddl *d, const Sherd__V1__TableDesc *t,
                                       struct own_session *out)
{
    const Sherd__V1__DatabaseDesc *db = catalog_database_by_id(d->catalog, t->database_id);
    if (db == NULL) {
        return status_new(CONFLICT, "the database has been dropped");
    }
    out->f = d->f;
    TRY(internal_open(d->f, d->router,
                      (struct internal_login){ROLE_FIRST, db->name, "sherd rebuild", true},
                      &out->in));
    internal_set_subject(out->in, t->id);
    internal_skip_triggers(out->in);
    return NULL;
}

/* What ALTER DATABASE has stored, followed by a comma; or "". */
static const char *stored_path(struct ddl *d, uint32_t database_id)
{
    static const char prefix[] = "search_path=";
    const Sherd__V1__AccessDesc *x =
        catalog_access(d->catalog, (struct access_id){ACL_SETTINGS, 0, 0, database_id});
    for (size_t i = 0; x != NULL && i < x->n_settings; i++) {
        const char *setting = x->settings[i];
        if (strncasecmp(setting, prefix, strlen(prefix)) == 0 && setting[strlen(prefix)] != '\0') {
            return arena_printf(d->a, "%s, ", setting + strlen(prefix));
        }
    }
    return "";
}

static const char *with_schema(struct ddl *d, const char *path, uint32_t schema_id)
{
    return arena_printf(d->a, "%s%s, ", path, quoted(d, schema_name(d->catalog, schema_id)));
}

static const char *with_schemas_of_calls(struct ddl *d, const char *path, const char *sql)
{
    struct id_scanner scanner = {.sql = sql};
    struct id_token token;
    while (id_scanner_next(&scanner, &token)) {
        const Sherd__V1__RoutineDesc *routine =
            token.class == OBJECT_ROUTINE ? catalog_routine_by_id(d->catalog, token.oid) : NULL;
        path = routine != NULL ? with_schema(d, path, routine->schema_id) : path;
    }
    return path;
}

/* The bodies of users' functions find their names on the database's path, then in the schemas of the table
 * and of the functions that it calls, and then in public. */
static struct status *use_path_of(struct ddl *d, const struct own_session *s,
                                  const Sherd__V1__TableDesc *t)
{
    const char *path = with_schema(d, stored_path(d, t->database_id), t->schema_id);
    for (size_t i = 0; i < t->n_columns; i++) {
        path = with_schemas_of_calls(d, path, t->columns[i]->generated_sql);
    }
    for (size_t i = 0; i < t->n_constraints; i++) {
        path = with_schemas_of_calls(d, path, t->constraints[i]->check_sql);
    }
    struct internal_result none;
    return internal_run(
        d->f, s->in,
        INTERNAL_SQL("SELECT pg_catalog.set_config('search_path', $1, false)",
                     internal_text(arena_printf(d->a, "pg_catalog, %spublic", path))),
        d->a, &none);
}

/* ---- generated columns ---- */

struct column_pass {
    struct ddl *d;
    const Sherd__V1__TableDesc *table;
    struct own_session session;
    uint32_t owner;
    size_t width;       /* of the primary key, in columns */
    const char *update; /* Its parameters are the first and the last key of a batch. */
    /* With a list of keys, it finds a row for which a user's function gives another value. NULL: none is called. */
    const char *probe;
    bool skips_rows;
    enum column_obstacle obstacle;
};

static const char *parameters(struct arena *a, size_t first, size_t count)
{
    const char *list = arena_printf(a, "$%zu", first);
    for (size_t i = 1; i < count; i++) {
        list = arena_printf(a, "%s, $%zu", list, first + i);
    }
    return list;
}

static bool has_stopped(const struct column_pass *p)
{
    return p->obstacle != OBSTACLE_NONE && (p->obstacle != OBSTACLE_ROWS || !p->skips_rows);
}

static bool is_of_rows(const struct status *st)
{
    return st != NULL && (strncmp(st->sqlstate, "22", 2) == 0 ||
                          strncmp(st->sqlstate, "23", 2) == 0 || st->sqlstate[0] == 'P');
}

/* A function may read the session's settings although it is declared IMMUTABLE. The old values may then be
 * right. Every zone lies between these two, and one of them is not at a whole hour. */
static struct status *probe_settings(struct column_pass *p, struct internal_statement probe,
                                     struct arena *a)
{
    static const char *const settings[] = {
        "SET LOCAL TimeZone = 14; SET LOCAL default_text_search_config = 'pg_catalog.simple'",
        "SET LOCAL TimeZone = -12.25; SET LOCAL DateStyle = 'SQL, DMY'; "
        "SET LOCAL IntervalStyle = iso_8601; SET LOCAL bytea_output = escape; "
        "SET LOCAL default_text_search_config = 'pg_catalog.english'"};
    for (size_t i = 0; i < sizeof(settings) / sizeof(*settings) && !has_stopped(p); i++) {
        struct internal_result found;
        TRY(internal_script(p->d->f, p->session.in, settings[i]));
        struct status *st = internal_run(p->d->f, p->session.in, probe, a, &found);
        TRY(is_of_rows(st) ? NULL : st);
        if (status_consume(st) || found.row_count > 0) {
            p->obstacle = OBSTACLE_SETTINGS;
        }
    }
    return NULL;
}

static struct internal_statement probe_of(const struct column_pass *p,
                                          const struct internal_result *keys, struct arena *a)
{
    SCOPED_BUF(list);
    for (size_t i = 0; i < keys->row_count; i++) {
        buf_printf(&list, "%s(%s)", i > 0 ? ", " : "", parameters(a, 1 + (i * p->width), p->width));
    }
    return (struct internal_statement){
        .sql = arena_printf(a, "%s (%.*s)", p->probe, (int)list.len, (const char *)list.data),
        .params = keys->values,
        .param_count = keys->row_count * p->width,
        .role = p->owner};
}

static bool refers_to(const Sherd__V1__TableDesc *child, const Sherd__V1__TableDesc *t,
                      const char *column)
{
    bool does = false;
    for (size_t i = 0; child != NULL && i < child->n_constraints; i++) {
        const Sherd__V1__ConstraintDesc *key = child->constraints[i];
        for (size_t k = 0; key->ref_table_id == t->id && k < key->n_ref_ordinals; k++) {
            does |= strcmp(t->columns[key->ref_ordinals[k]]->name, column) == 0;
        }
    }
    return does;
}

static bool is_referenced(const struct catalog *c, const Sherd__V1__TableDesc *t,
                          const char *column)
{
    bool is = false;
    for (; t != NULL; t = partition_parent(c, t)) {
        is |= refers_to(t, t, column);
        for (size_t i = 0; i < t->n_referenced_by; i++) {
            is |= refers_to(catalog_table_by_id(c, t->referenced_by[i]), t, column);
        }
    }
    return is;
}

/* A new foreign key locks the table, so none can appear between this check and the commit. */
static struct status *check_no_new_reference(const struct column_pass *p)
{
    SCOPED_CATALOG(now, p->d->router);
    const Sherd__V1__TableDesc *t = catalog_table_by_id(now, p->table->id);
    for (size_t i = 0; t != NULL && i < p->table->n_columns; i++) {
        const Sherd__V1__ColumnDesc *was = p->table->columns[i];
        if (was->generated_sql[0] != '\0' && is_referenced(now, t, t->columns[i]->name) &&
            !is_referenced(p->d->catalog, p->table, was->name)) {
            return status_new(CONFLICT, "a foreign key has been added");
        }
    }
    return NULL;
}

static struct status *run_update(struct column_pass *p, struct internal_statement update,
                                 struct arena *a)
{
    struct fiber *f = p->d->f;
    struct internal *in = p->session.in;
    struct internal_result changed;
    TRY(internal_script(f, in, "BEGIN"));
    struct status *st = internal_run(f, in, update, a, &changed);
    st = st != NULL ? st : check_no_new_reference(p);
    if (st == NULL && changed.is_cut) {
        st = status_new(LIMIT, "the keys of a batch exceed the memory limit");
    } else if (st == NULL && changed.row_count > 0) {
        st = probe_settings(p, probe_of(p, &changed, a), a);
    }
    struct status *ended =
        internal_script(f, in, st == NULL && !has_stopped(p) ? "COMMIT" : "ROLLBACK");
    status_free(ended != NULL ? st : NULL);
    return ended != NULL ? ended : st;
}

/* A batch that fails is halved until the failing rows are alone. */
static struct status *update_batch(struct column_pass *p, const struct internal_value *keys,
                                   size_t count)
{
    SCOPED_ARENA(a);
    struct internal_value *ends = ARENA_ARRAY(a, struct internal_value, 2 * p->width);
    for (size_t i = 0; i < p->width; i++) {
        ends[i] = keys[i];
        ends[p->width + i] = keys[((count - 1) * p->width) + i];
    }
    struct internal_statement update = {.sql = p->update,
                                        .params = ends,
                                        .param_count = 2 * p->width,
                                        .role = p->owner,
                                        .skips_statement_triggers = true};
    struct status *st = has_stopped(p) ? NULL : run_update(p, update, a);
    if (!is_of_rows(st)) {
        return st;
    }
    status_free(st);
    if (count == 1) {
        p->obstacle = OBSTACLE_ROWS;
        return NULL;
    }
    TRY(update_batch(p, keys, count / 2));
    return update_batch(p, keys + (count / 2 * p->width), count - (count / 2));
}

/* Texts are compared, since not every type has an equality, and equal values may still differ. */
static struct status *differs_sql(const struct column_pass *p, const Sherd__V1__TableDesc *t,
                                  const Sherd__V1__ColumnDesc *c, const char **out)
{
    struct internal_result found;
    TRY(internal_run(
        p->d->f, p->session.in,
        INTERNAL_SQL(
            "SELECT format('%I::text COLLATE \"C\" IS DISTINCT FROM (%s)::%s::text COLLATE \"C\"', "
            "attname, pg_get_expr(adbin, adrelid), format_type(atttypid, atttypmod)) "
            "FROM pg_attrdef JOIN pg_attribute ON (attrelid, attnum) = (adrelid, adnum) "
            "WHERE adrelid = $1 AND adnum = $2",
            {TYPE_OID, datum_int(t->id)}, internal_int(c->attnum)),
        p->d->a, &found));
    if (found.row_count != 1) {
        return status_new(CONFLICT, "the column has been changed");
    }
    struct slice text = datum_slice(&found.values[0].datum);
    *out = arena_strndup(p->d->a, text.data, text.len);
    return NULL;
}

/* The functions of the users' casts that count: all, and those that read more than their arguments. */
struct cast_names {
    struct ddl *d;
    const char *all, *outside;
};

struct outside_search {
    struct plan_env env;
    struct schema_list schemas;
    const Sherd__V1__TableDesc *table;
    const char *sql;
    const Sherd__V1__RoutineDesc *routine; /* the one whose namesakes are visited */
    bool has_routine, has_namesake, is_found;
    struct cast_names *casts;
};

static bool see_namesake(void *ctx, const Sherd__V1__RoutineDesc *d)
{
    struct outside_search *s = ctx;
    s->has_namesake |= d->cast == NULL && d->schema_id != s->routine->schema_id;
    return true;
}

static void see_routine(void *ctx, const Sherd__V1__RoutineDesc *d)
{
    struct outside_search *s = ctx;
    s->routine = d;
    catalog_each_routine_named(s->env.catalog, s->env.database_id, d->name, see_namesake, s);
    s->is_found |= strcasestr(d->body, "current_setting") != NULL;
    for (size_t i = 0; i < d->n_statements; i++) {
        s->is_found |= strcasestr(d->statements[i]->query_sql, "current_setting") != NULL;
    }
    for (int i = 0; !s->is_found && i < s->schemas.n; i++) {
        s->env.search_path[0] = s->schemas.v[i]->id;
        s->env.search_path_count = 1;
        s->is_found = status_consume(index_code_check(&s->env, d));
    }
}

static void pass_type(void *, const Sherd__V1__TypeDesc *)
{
}

/* A body finds its calls on the session's search path, unless its function sets one. */
static bool see_call(void *ctx, const Sherd__V1__RoutineDesc *d)
{
    struct outside_search *s = ctx;
    struct plan_env env = s->env;
    bool sets_path = false;
    for (size_t i = 0; i < d->n_settings; i++) {
        sets_path |= strncmp(d->settings[i], "search_path=", strlen("search_path=")) == 0;
    }
    s->has_routine = true;
    s->has_namesake = false;
    routine_each_reached(&env, s->table, d->id, see_routine, pass_type, s);
    s->is_found |= s->has_namesake && !sets_path;
    return true;
}

/* Any built-in type can occur, and a user's type if a column has it or the text names it. */
static bool may_occur(const struct outside_search *s, type_oid type)
{
    bool may = !type_is_user(type);
    for (size_t i = 0; !may && i < s->table->n_columns; i++) {
        type_oid own = s->table->columns[i]->type;
        may = type_is_user(own) && type_user_id(own) == type_user_id(type);
    }
    struct id_scanner scanner = {.sql = s->sql};
    struct id_token token;
    while (!may && id_scanner_next(&scanner, &token)) {
        may = token.class == OBJECT_TYPE && type_user_id(token.oid) == type_user_id(type);
    }
    return may;
}

static const char *with_function(struct ddl *d, const char *list,
                                 const Sherd__V1__RoutineDesc *cast)
{
    const Sherd__V1__RoutineDesc *f = catalog_routine_by_id(d->catalog, cast->cast->function_id);
    if (f == NULL) {
        return list;
    }
    const char *name = arena_printf(d->a, "function %s.%s()",
                                    quote_name(d->a, schema_name(d->catalog, f->schema_id)),
                                    quote_name(d->a, f->name));
    if (list != NULL && strstr(list, name) != NULL) {
        return list;
    }
    return list != NULL ? arena_printf(d->a, "%s or %s", list, name) : name;
}

static bool see_cast(void *ctx, const Sherd__V1__RoutineDesc *d)
{
    struct outside_search *s = ctx, own = *s;
    struct cast_names *casts = s->casts;
    if (d->cast != NULL && may_occur(s, d->params[0]->type) && may_occur(s, d->result_type)) {
        own.is_found = false;
        (void)see_call(&own, d);
        casts->all = with_function(casts->d, casts->all, d);
        casts->outside = own.is_found ? with_function(casts->d, casts->outside, d) : casts->outside;
        s->has_routine = true;
        s->is_found |= own.is_found;
    }
    return true;
}

/* Whether the text calls a user's function, and whether one reads a table, the clock or a setting although
 * it is declared IMMUTABLE. The text does not show users' casts, so all count whose types can occur. */
static struct outside_search search_calls(struct ddl *d, const Sherd__V1__TableDesc *t,
                                          const char *sql, struct cast_names *casts)
{
    struct outside_search s = {
        .env = env_of_system(d->router, d->catalog, t->database_id, EXEMPT_SERVER_WORK),
        .schemas = schemas_of(d->catalog, t->database_id, d->a),
        .table = t,
        .sql = sql,
        .casts = casts};
    struct id_scanner scanner = {.sql = sql};
    struct id_token token;
    while (id_scanner_next(&scanner, &token)) {
        const Sherd__V1__RoutineDesc *called =
            token.class == OBJECT_ROUTINE ? catalog_routine_by_id(d->catalog, token.oid) : NULL;
        if (called != NULL) {
            (void)see_call(&s, called);
        }
    }
    catalog_each_routine_named(d->catalog, t->database_id, ROUTINE_CAST_NAME, see_cast, &s);
    return s;
}

/* An UPDATE computes all generated columns of its row, so all of them count. Each condition holds where one
 * of its columns differs. It is NULL if it has no columns. */
struct hazards {
    const char *of_references, *of_routines, *of_outside;
    struct cast_names casts;
};

static const char *either(struct arena *a, const char *first, const char *second)
{
    return first != NULL ? arena_printf(a, "%s OR %s", first, second) : second;
}

static struct status *find_hazards(const struct column_pass *p, const Sherd__V1__TableDesc *t,
                                   struct hazards *out)
{
    for (size_t i = 0; i < t->n_columns; i++) {
        const Sherd__V1__ColumnDesc *c = t->columns[i];
        const char *differs = NULL;
        if (c->generated_sql[0] == '\0' || c->dropped || c->is_virtual) {
            continue;
        }
        TRY(differs_sql(p, t, c, &differs));
        if (is_referenced(p->d->catalog, t, c->name)) {
            out->of_references = either(p->d->a, out->of_references, differs);
        }
        struct outside_search calls = search_calls(p->d, t, c->generated_sql, &out->casts);
        if (calls.has_routine) {
            out->of_routines = either(p->d->a, out->of_routines, differs);
        }
        if (calls.is_found) {
            out->of_outside = either(p->d->a, out->of_outside, differs);
        }
    }
    return NULL;
}

/* Finds the obstacle if any row differs in columns that the job must not change. differs may be NULL. */
static struct status *probe_kept(struct column_pass *p, const char *table, const char *differs,
                                 enum column_obstacle obstacle)
{
    if (differs == NULL || p->obstacle != OBSTACLE_NONE) {
        return NULL;
    }
    struct internal_result found;
    struct internal_statement find = {
        .sql = arena_printf(p->d->a, "SELECT 1 FROM ONLY %s WHERE %s LIMIT 1", table, differs),
        .role = p->owner};
    TRY(internal_run(p->d->f, p->session.in, find, p->d->a, &found));
    p->obstacle = found.row_count > 0 ? obstacle : OBSTACLE_NONE;
    return NULL;
}

static struct status *update_all(struct column_pass *p, const char *table, const char *key)
{
    SCOPED_ARENA(behind); /* holds the last key of the batch before */
    struct internal_statement find = {.role = p->owner};
    const char *select = arena_printf(p->d->a, "SELECT %s FROM ONLY %s", key, table);
    while (!has_stopped(p)) {
        SCOPED_ARENA(a);
        struct internal_result found;
        find.sql = arena_printf(
            a, "%s WHERE %s ORDER BY %s LIMIT %d", select,
            find.params != NULL ? arena_printf(a, "(%s) > (%s)", key, parameters(a, 1, p->width))
                                : "true",
            key, UPDATE_ROWS);
        TRY(internal_run(p->d->f, p->session.in, find, a, &found));
        if (found.row_count == 0) {
            return NULL;
        }
        TRY(update_batch(p, found.values, found.row_count));
        arena_reset(behind);
        struct internal_value *last = ARENA_ARRAY(behind, struct internal_value, p->width);
        for (size_t i = 0; i < p->width; i++) {
            const struct internal_value *v = &found.values[((found.row_count - 1) * p->width) + i];
            last[i] = (struct internal_value){v->type, datum_copy(behind, v->type, &v->datum)};
        }
        find.params = last;
        find.param_count = p->width;
    }
    return NULL;
}

struct status *rebuild_column(struct ddl *d, const Sherd__V1__TableDesc *t,
                              const Sherd__V1__ColumnDesc *c, bool skips_rows,
                              enum column_obstacle *out, const char **out_casts)
{
    const Sherd__V1__IndexDesc *primary = t->indexes[0];
    struct own_session s SCOPED(own_session_close) = {0};
    TRY(own_session_open(d, t, &s));
    struct column_pass p = {.d = d,
                            .table = t,
                            .session = s,
                            .owner = OWNER_OF(d->catalog, t),
                            .width = primary->n_columns,
                            .skips_rows = skips_rows};
    struct hazards hazards = {.casts.d = d};
    TRY(find_hazards(&p, t, &hazards));
    const char *differs = NULL;
    TRY(differs_sql(&p, t, c, &differs));
    TRY(use_path_of(d, &s, t));
    const char *table = qualified(d, t->schema_id, t->name), *key = "";
    for (size_t i = 0; i < p.width; i++) {
        key = arena_printf(d->a, "%s%s%s", key, i > 0 ? ", " : "",
                           quoted(d, t->columns[primary->columns[i]->ordinal]->name));
    }
    const char *batch =
        arena_printf(d->a, "(%s) >= (%s) AND (%s) <= (%s)", key, parameters(d->a, 1, p.width), key,
                     parameters(d->a, 1 + p.width, p.width));
    p.update = arena_printf(d->a, "UPDATE ONLY %s SET %s = DEFAULT WHERE %s AND %s", table,
                            quoted(d, c->name), batch, differs);
    if (hazards.of_routines != NULL) {
        p.update = arena_printf(d->a, "%s RETURNING %s", p.update, key);
        p.probe = arena_printf(d->a, "SELECT 1 FROM ONLY %s WHERE (%s) AND (%s) IN", table,
                               hazards.of_routines, key);
    }
    /* A key's action could erase the referring values, and without one they could come to mean another row. */
    TRY(probe_kept(&p, table, hazards.of_references, OBSTACLE_REFERENCE));
    TRY(probe_kept(&p, table, hazards.of_outside, OBSTACLE_OUTSIDE));
    TRY(update_all(&p, table, key));
    *out = p.obstacle;
    *out_casts = p.obstacle == OBSTACLE_SETTINGS  ? hazards.casts.all
                 : p.obstacle == OBSTACLE_OUTSIDE ? hazards.casts.outside
                                                  : NULL;
    /* The statements went by names, which another table or column may have taken. */
    SCOPED_CATALOG(now, d->router);
    const Sherd__V1__TableDesc *is = catalog_table_by_id(now, t->id);
    return is != NULL && is->schema_id == t->schema_id && strcmp(is->name, t->name) == 0 &&
                   strcmp(is->columns[c->ordinal]->name, c->name) == 0
               ? NULL
               : status_new(CONFLICT, "the table has been renamed");
}

/* ---- verifying ---- */

static struct status *verify_table(struct ddl *d, const struct own_session *s, uint32_t table_id,
                                   struct ruled o, bool *io_is_violated)
{
    SCOPED_ARENA(a);
    struct internal_result found;
    TRY(internal_run(
        d->f, s->in,
        INTERNAL_SQL(
            "SELECT problem = 'not checked' FROM pg_catalog.sherd_check($1::pg_catalog.regclass) "
            "WHERE problem IN ('not checked', 'invalid definition', 'unreadable data') "
            "OR CASE WHEN $2 = '' THEN problem = 'wrong partition' "
            "ELSE object_name = $2 AND problem IN ('duplicate key', 'exclusion violation', "
            "'index expression fails', 'check violation') END ORDER BY 1 LIMIT 1",
            (struct internal_value){TYPE_OID, datum_int(table_id)},
            internal_text(o.kind == RULED_PARTITION_KEY ? "" : o.name)),
        a, &found));
    if (found.row_count > 0 && found.values[0].datum.i != 0) {
        return status_new(CONFLICT, "the table has changed while it was checked");
    }
    *io_is_violated |= found.row_count > 0;
    return NULL;
}

struct status *rebuild_verify(struct ddl *d, const Sherd__V1__TableDesc *t, struct ruled o,
                              bool *out_is_violated)
{
    struct own_session s SCOPED(own_session_close) = {0};
    int count = 0;
    const Sherd__V1__TableDesc **family = partition_family(d->catalog, d->a, t, &count);
    *out_is_violated = false;
    TRY(own_session_open(d, t, &s));
    TRY(use_path_of(d, &s, t));
    for (int i = 0; i < count && !*out_is_violated; i++) {
        TRY(table_is_partitioned(family[i])
                ? NULL
                : verify_table(d, &s, family[i]->id, o, out_is_violated));
    }
    return NULL;
}

/* ---- primary keys ---- */

struct status *rebuild_primary_key(struct ddl *d, const Sherd__V1__TableDesc *t)
{
    struct own_session s SCOPED(own_session_close) = {0};
    TRY(own_session_open(d, t, &s));
    TRY(internal_script(d->f, s.in, "SET lock_timeout = '1s'"));
    return internal_script(
        d->f, s.in,
        arena_printf(d->a, "REINDEX INDEX %s", qualified(d, t->schema_id, t->indexes[0]->name)));
}
