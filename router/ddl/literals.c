/* See literals.h. */
#include "literals.h"

#include "analyze/expr/role_constant.h"
#include "analyze/expr/row_address.h"
#include "analyze/routine/triggers.h"
#include "catalog/search_objects.h"

#include "catalog/names.h"

#include "analyze/analyze.h"
#include "analyze/parse/new_words.h"
#include "analyze/parse/parse_tree.h"
#include "analyze/view.h"
#include "base/scoped.h"
#include "catalog/catalog_names.h"
#include "catalog/definition.h"
#include "catalog/routine_names.h"
#include "ddl/access/calls.h"
#include "ddl/binding.h"
#include "ddl/extension.h"
#include "ddl/routine/routine.h"
#include "ddl/type/type.h"
#include "print/print.h"
#include "router_internal.h"
#include "schema/references.h"
#include "sql/array.h"
#include "sql/datetime.h"
#include "sql/types/reg_types.h"

#include <stdlib.h>

/* Behind the literal that begins there. */
static const char *literal_end(const char *p)
{
    bool has_escapes = *p == 'E' || *p == 'e';
    for (p += has_escapes ? 2 : 1; *p != '\0'; p++) {
        if (has_escapes && *p == '\\' && p[1] != '\0') {
            p++;
        } else if (*p == '\'' && *++p != '\'') {
            return p;
        }
    }
    return p;
}

static int by_place(const void *x, const void *y)
{
    const struct literal *a = x, *b = y;
    return (a->location > b->location) - (a->location < b->location);
}

/* Behind the identifier that begins there. */
static const char *identifier_end(const char *p)
{
    if (*p != '"') {
        return p + strcspn(p, ".( ,):[]");
    }
    while (*p == '"') {
        p = strchr(p + 1, '"') + 1;
    }
    return p;
}

/* Writes the operator at `at` with its id as its schema. Returns where the text goes on, or NULL if the
 * operator is not written there but implied, as by IN. */
static const char *bind_operator(struct ddl *d, const Sherd__V1__RoutineDesc *op, const char *at,
                                 struct buf *out)
{
    bool is_qualified = strncasecmp(at, "OPERATOR(", strlen("OPERATOR(")) == 0;
    const char *symbol = is_qualified ? at + strlen("OPERATOR(") : at;
    while (is_qualified && *identifier_end(symbol) == '.') {
        symbol = identifier_end(symbol) + 1;
    }
    if (strncmp(symbol, op->name, strlen(op->name)) != 0) {
        return NULL;
    }
    routine_note_use(d, op->id);
    buf_printf(out, "OPERATOR(\"#%u\".%s)", op->id, op->name);
    return symbol + strlen(op->name) + is_qualified;
}

static struct status *refuse_implied(const Sherd__V1__RoutineDesc *op)
{
    return status_hint(
        status_new(UNSUPPORTED, "a definition cannot use a user's operator %s without writing it", op->name),
        "Write the operator in place of IN, CASE, LIKE or their kind.");
}

/* Writes the name of the call at `at` with the routine's id as its schema, or t.f as such a call. Returns
 * where the text goes on, or NULL if it is (value).f, whose beginning is not known. */
static const char *bind_call(struct ddl *d, const struct literal *call, const char *at, struct buf *out)
{
    const char *name = at;
    if (call->routine == LITERAL_CTID) {
        while (*identifier_end(name) == '.') {
            name = identifier_end(name) + 1;
        }
        buf_printf(out, "%.*s::pg_catalog.tid", (int)(identifier_end(name) - at), at);
        return identifier_end(name);
    }
    if (call->routine == LITERAL_SYSTEM_USER) {
        buf_printf(out, "pg_catalog.\"system_user\"()");
        return *at == '"' ? identifier_end(at) : at + strlen("system_user");
    }
    while (*identifier_end(name) == '.') {
        name = identifier_end(name) + 1;
    }
    enum extension e = extension_of(call->routine);
    if (e != EXTENSION_NONE) {
        extension_note_use(d, e);
        buf_printf(out, "\"#%s\".", extension_def(e)->name);
        return name;
    }
    routine_note_use(d, call->routine);
    buf_printf(out, "\"#%u\".", call->routine);
    if (call->text.len == 0) {
        return name;
    }
    buf_printf(out, "%.*s(%.*s*)", (int)(identifier_end(name) - name), name, (int)(name - at), at);
    return name > at ? identifier_end(name) : NULL;
}

static struct status *refuse_attribute(const struct literal *call)
{
    int len = (int)call->text.len;
    return status_hint(status_new(UNSUPPORTED, "(value).%.*s cannot call a function in a definition",
                                  len, (const char *)call->text.data),
                       "Write %.*s(value).", len, (const char *)call->text.data);
}

/* The name of a user's function or schema may begin with # too. */
static bool is_bound(const char *call, uint32_t routine)
{
    return strncmp(call, "\"#", 2) == 0 && *identifier_end(call) == '.' &&
           (extension_of(routine) != EXTENSION_NONE || strtoul(call + 2, NULL, 10) == routine);
}

struct status *literals_rewrite(struct ddl *d, struct literals *found, int shift, literal_fn fn,
                                void *ctx, char **io_sql)
{
    struct buf b = {0};
    const char *from = *io_sql, *end = from + strlen(from);
    struct status *st = NULL;
    if (found->n > 1) {
        qsort(found->v, (size_t)found->n, sizeof(*found->v), by_place);
    }
    for (int i = 0; i < found->n && st == NULL; i++) {
        const char *at = *io_sql + found->v[i].location - shift, *text = NULL;
        if (found->v[i].routine != 0) {
            if (at >= from && at < end && !is_bound(at, found->v[i].routine) && (i == 0 || by_place(&found->v[i - 1], &found->v[i]) != 0)) {
                buf_put(&b, from, (size_t)(at - from));
                const Sherd__V1__RoutineDesc *r = catalog_routine_by_id(d->catalog, found->v[i].routine);
                bool is_operator = r != NULL && r->operator_desc != NULL;
                from = is_operator ? bind_operator(d, r, at, &b) : bind_call(d, &found->v[i], at, &b);
                if (from == NULL) {
                    st = is_operator ? refuse_implied(r) : refuse_attribute(&found->v[i]);
                }
            }
            continue;
        }
        bool is_next =
            at >= from && at < end && (at[0] == '\'' || at[1] == '\''); /* one may be noted twice */
        st = is_next ? fn(ctx, &found->v[i], &text) : NULL;
        if (st == NULL && text != NULL) {
            buf_put(&b, from, (size_t)(at - from));
            from = literal_end(at);
            const char *cast = strrchr(text, '\'') + 1; /* left out if it stands there already */
            bool has_cast = strncmp(from, cast, strlen(cast)) == 0;
            buf_put(&b, text, has_cast ? (size_t)(cast - text) : strlen(text));
        }
    }
    if (st == NULL && b.len > 0) {
        buf_printf(&b, "%s", from);
        *io_sql = arena_strndup(d->a, b.data, b.len);
    }
    buf_deinit(&b);
    return st;
}

/* ---- names of objects ---- */

static uint32_t type_named(struct ddl *d, const char *name)
{
    struct parsed *p = NULL;
    struct query q = {.arena = d->a};
    struct analyzer z = {.q = &q, .a = d->a, .f = d->f, .env = &d->x->env};
    type_oid type = 0, domain = 0;
    int32_t typmod;
    if (status_consume(parse_sql(d->f, slice_str(arena_printf(d->a, "DROP TYPE %s", name)), &p))) {
        return 0;
    }
    const PgQuery__DropStmt *s = ((const PgQuery__Node *)parsed_node(p, 0))->drop_stmt;
    bool is_type =
        parsed_count(p) == 1 && s->n_objects == 1 &&
        !status_consume(typename_declared(&z, s->objects[0]->type_name, &type, &typmod, &domain));
    parsed_free(p);
    return !is_type ? 0 : domain != 0 ? domain : type;
}

/* 0: there is no such object. */
static uint32_t object_named(struct ddl *d, type_oid type, struct slice text)
{
    char *whole = arena_strndup(d->a, text.data, text.len), *end;
    const char *schema, *name;
    unsigned long oid = strtoul(whole, &end, 10);
    if (end != whole && *end == '\0' && oid <= UINT32_MAX) {
        return (uint32_t)oid;
    }
    if (type == TYPE_REGTYPE) {
        return type_named(d, whole);
    }
    if (status_consume(name_split(d->a, text, &schema, &name))) {
        return 0;
    }
    if (type == TYPE_REGCONFIG || type == TYPE_REGDICTIONARY) { /* A built-in one keeps its name. */
        uint32_t found = search_object_find(&d->x->env, type, schema, name);
        return search_type_of(found) != 0 ? found : 0;
    }
    if (type == TYPE_REGCLASS) {
        return class_oid_named(&d->x->env, schema, name);
    }
    return schema == NULL ? schema_oid_named(&d->x->env, name) : 0;
}

static uint32_t object_bound(struct ddl *d, type_oid type, struct slice text)
{
    uint32_t oid = object_named(d, type, text);
    struct relation r;
    if (type == TYPE_REGCLASS && d->schema != NULL) {
        const struct plan_env *env = &d->x->env;
        references_note_constant(d->schema, oid,
                                 relation_by_oid(env->catalog, env->database_id, oid, d->a, &r) ||
                                     catalog_type_by_id(env->catalog, oid) != NULL);
    }
    return oid;
}

/* Appends the oids in an array of names; false if one of them names nothing. */
static bool put_oids(struct ddl *d, type_oid element, struct slice text, struct buf *out)
{
    struct datum array;
    int n;
    if (status_consume(type_input(d->a, NULL, TYPE_TEXT_ARRAY, -1, text, &array))) {
        return false;
    }
    struct array_shape shape;
    array_shape(&array, &shape);
    struct datum *names = array_elements(d->a, &array, &n);
    for (int i = 0; i < n; i++) {
        uint32_t oid = names[i].is_null ? 0 : object_bound(d, element, datum_slice(&names[i]));
        if (oid == 0 && !names[i].is_null) {
            return false;
        }
        names[i] = oid != 0 ? datum_bytes(slice_str(arena_printf(d->a, "%u", oid))) : DATUM_NULL;
    }
    array = array_build_shape(d->a, TYPE_TEXT, names, &shape);
    type_output(NULL, TYPE_TEXT_ARRAY, &array, out);
    return true;
}

struct status *literal_bound(void *ctx, const struct literal *x, const char **out)
{
    SCOPED_BUF(oids);
    struct ddl *d = ctx;
    type_oid element = type_element(x->type);
    *out = NULL;
    if (!type_names_object(x->type)) {
        return NULL;
    }
    uint32_t oid = element == 0 ? object_bound(d, x->type, x->text) : 0;
    if (oid != 0) {
        *out = arena_printf(d->a, "'%u'::%s", oid, type_find(x->type)->name);
    } else if (element != 0 && put_oids(d, element, x->text, &oids)) {
        *out = arena_printf(d->a, "'%.*s'::%s[]", (int)oids.len, (const char *)oids.data,
                            type_find(element)->name);
    }
    if (oid != 0 && (x->type == TYPE_REGTYPE || search_type_of(oid) != 0) && d->schema != NULL) {
        type_note_use(d, oid);
    }
    bool is_qualified = search_type_of(oid) != 0 && memchr(x->text.data, '.', x->text.len) != NULL;
    return is_qualified ? permit_named(d, ACL_TYPE, type_user_id(oid)) : NULL;
}

/* ---- names inside composite values ---- */

static bool put_qualified(void *ctx, type_oid type, int64_t id, struct buf *out)
{
    struct ddl *d = ctx;
    struct plan_env env = d->x->env;
    struct relation r;
    const char *name = NULL;
    env.search_path_count = 0;
    if (type == TYPE_REGCLASS &&
        relation_by_oid(env.catalog, env.database_id, (uint32_t)id, d->a, &r)) {
        name = relation_text(&env, d->a, &r);
    } else if (type == TYPE_REGCONFIG || type == TYPE_REGDICTIONARY) {
        name = search_object_shown(&env, d->a, type, (uint32_t)id);
    }
    if (name != NULL) {
        buf_put_slice(out, slice_str(name));
        return true;
    }
    bool is_routine = type_names_routine(type);
    return (type == TYPE_REGTYPE && type_name_put(&env, (type_oid)id, out)) ||
           (is_routine && routine_name_put(&env, type, (uint32_t)id, out)) ||
           env.io->names->put(env.io->names_ctx, type, id, out);
}

static int fields_as_usual(void *ctx, type_oid type, struct arena *a, const struct type_field **out)
{
    const struct type_io *io = ((struct ddl *)ctx)->x->env.io;
    return io->names->fields(io->names_ctx, type, a, out);
}

struct type_io literal_output_io(struct ddl *d)
{
    static const struct type_names names = {.put = put_qualified, .fields = fields_as_usual};
    struct type_io io = catalog_io(&d->x->env);
    if (io.names != NULL) {
        io.names = &names;
        io.names_ctx = d;
    }
    return io;
}

/* ---- dates and times ---- */

/* The formats in which a literal is written. The intervals of a stored one are in the default style. */
static const struct type_io *formats_of(struct ddl *d, enum text_origin origin)
{
    const struct type_io *io = d->x->env.io;
    if (origin != TEXT_OF_CATALOG || io == NULL || io->interval_style != INTERVAL_STYLE_SQL) {
        return io;
    }
    struct type_io *usual = ARENA_NEW(d->a, struct type_io);
    *usual = *io;
    usual->interval_style = INTERVAL_STYLE_POSTGRES;
    return usual;
}

static struct status *read_literal(struct ddl *d, enum text_origin origin, const struct literal *x,
                                   struct datum *out)
{
    const struct type_io *io = formats_of(d, origin);
    struct status *st = type_input(d->a, io, x->type, -1, x->text, out);
    if (origin != TEXT_OF_CATALOG || !status_is(st, STATUS_DENIED)) {
        return st;
    }
    status_free(st);
    io = stored_literal_io(&d->x->env, d->a, io, x->type);
    return type_input(d->a, io, x->type, -1, x->text, out);
}

struct status *literal_fixed(void *ctx, const struct literal *x, const char **out)
{
    const struct literal_fixing *fixing = ctx;
    struct ddl *d = fixing->d;
    SCOPED_BUF(b);
    struct datum v;
    *out = NULL;
    if (type_names_object(x->type)) {
        return literal_bound(d, x, out);
    }
    if (x->type == TYPE_REGROLE) { /* As in PostgreSQL, a number is refused too. */
        return fixing->origin == TEXT_OF_CATALOG ? NULL : role_constant_error(x->type);
    }
    if (fixing->origin != TEXT_OF_CATALOG) {
        TRY(role_literal_refuse(d->x->env.catalog, x->type, x->text));
    }
    if (type_element(x->type) == TYPE_REGROLE) {
        return NULL;
    }
    if (x->type != TYPE_INTERVAL) {
        TRY(read_literal(d, fixing->origin, x, &v));
        struct type_io plain = literal_output_io(d);
        type_output(&plain, x->type, &v, &b);
    } else if (!interval_spell_signs(formats_of(d, fixing->origin), x->text, &b)) {
        return NULL;
    }
    if (!slice_eq(buf_slice(&b), x->text)) {
        *out = quote_literal(d->a, arena_strndup(d->a, b.data, b.len));
    }
    return NULL;
}

typedef struct status *(*analyze_fn)(struct fiber *f, const struct plan_env *env,
                                     const Sherd__V1__TableDesc *t, const char *sql,
                                     struct arena *a, struct expr **out);

static struct status *literals_in_expr(struct ddl *d, const Sherd__V1__TableDesc *t, type_oid type,
                                       analyze_fn analyze, enum text_origin origin, char **io_sql)
{
    struct literal_fixing fixing = {.d = d, .origin = origin};
    /* The literals in ROW(...) get their types from the cast to the column's type. */
    bool is_row = type_is_row(type) && (**io_sql == '(' || strncmp(*io_sql, "ROW(", 4) == 0);
    const char *head = is_row ? "CAST(" : "";
    /* Analysis stops at a date that only the session's DateStyle can read: then once more. */
    for (bool goes_on = true; goes_on;) {
        struct literals found = {.a = d->a, .binds_calls = true};
        struct plan_env env = d->x->env;
        const char *was = *io_sql;
        struct expr *e = NULL;
        env.literals = &found;
        TRY(arena_reserve(d->a, strlen(was)));
        const char *sql = is_row ? arena_printf(d->a, "%s%s AS \"#%u\")", head, was, type) : was;
        TRY(unless_of_text(analyze(d->f, &env, t, sql, d->a, &e)));
        if (e != NULL) {
            literal_note(&found, e, type);
        }
        TRY(literals_rewrite(d, &found, (int)(strlen("SELECT ") + strlen(head)), literal_fixed,
                             &fixing, io_sql));
        goes_on = e == NULL && *io_sql != was;
    }
    return NULL;
}

/* The catalog with the relations that the statement is creating: t, and the sequences of its columns.
 * Only their names and ids are needed, so a sequence stands in for t. */
static struct catalog *with_new_relations(struct ddl *d, const Sherd__V1__TableDesc *t)
{
    struct catalog *c = catalog_overlay(d->x->env.catalog);
    for (size_t i = 0; i < d->change.txn.n_puts; i++) {
        const Sherd__V1__MetaPut *put = d->change.txn.puts[i];
        struct slice key = slice_make(put->key.data, put->key.len);
        if (slice_has_prefix(key, slice_str("seq/"))) {
            catalog_overlay_put(c, key, slice_make(put->value.data, put->value.len));
        }
    }
    if (t->id != 0 && catalog_table_by_id(c, t->id) == NULL) {
        Sherd__V1__SequenceDesc self = SHERD__V1__SEQUENCE_DESC__INIT;
        self.id = t->id;
        self.database_id = t->database_id;
        self.schema_id = t->schema_id;
        self.name = t->name;
        catalog_overlay_put(c, key_id8(d, "seq/", t->id), pb_pack_in(&self, d->a));
    }
    return c;
}

struct status *literals_fix_from(struct ddl *d, enum text_origin origin,
                                 const Sherd__V1__TableDesc *t, type_oid type, char **io_sql)
{
    bool may_call = catalog_routines_stamp(d->x->env.catalog) != 0;
    if (*io_sql == NULL || (strchr(*io_sql, '\'') == NULL && !may_call)) {
        return NULL;
    }
    struct catalog *given = d->x->env.catalog, *wider = with_new_relations(d, t);
    d->x->env.catalog = wider;
    struct status *st = literals_in_expr(d, t, type, analyze_table_expr, origin, io_sql);
    d->x->env.catalog = given;
    catalog_unref(wider);
    return st;
}

struct status *literals_fix(struct ddl *d, const Sherd__V1__TableDesc *t, type_oid type,
                            char **io_sql)
{
    TRY(expr_expand_stars(d, t, false, io_sql));
    return literals_fix_from(d, TEXT_OF_STATEMENT, t, type, io_sql);
}

struct status *literals_fix_when(struct ddl *d, const Sherd__V1__TableDesc *t, char **io_sql)
{
    TRY(expr_expand_stars(d, t, true, io_sql));
    return literals_in_expr(d, t, TYPE_BOOL, analyze_stored_when, TEXT_OF_STATEMENT, io_sql);
}
