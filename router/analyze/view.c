/* A view in FROM, and what names mean in its text. See view.h. */
#include "view.h"

#include "analyze/execute_right.h"
#include "analyze/expr/domain.h"
#include "analyze/expr/record.h"
#include "analyze/expr/row_layouts.h"
#include "rights.h"
#include "unread_columns.h"
#include "analyze/parse/trace.h"
#include "analyze/routine/routines.h"

#include "catalog/catalog_names.h"
#include "catalog/system.h"
#include "sql/types/reg_types.h"

enum { VIEW_DEPTH_MAX = 32 };

const Sherd__V1__ViewSource *view_source(const Sherd__V1__TableDesc *view, uint32_t id)
{
    for (size_t i = 0; view != NULL && id != 0 && i < view->n_sources; i++) {
        if (view->sources[i]->id == id) {
            return view->sources[i];
        }
    }
    return NULL;
}

const char *source_column(const Sherd__V1__ViewSource *s, size_t ordinal)
{
    return ordinal < s->n_columns && s->columns[ordinal][0] != '\0' ? s->columns[ordinal] : NULL;
}

const char *view_field(const Sherd__V1__TableDesc *view, const Sherd__V1__TypeDesc *t,
                       size_t ordinal)
{
    const Sherd__V1__ViewSource *s = view_source(view, t->id);
    return s != NULL                     ? source_column(s, ordinal)
           : t->fields[ordinal]->dropped ? NULL
                                         : t->fields[ordinal]->name;
}

/* ---- literals of composite types have the fields of then ---- */

static bool put_as_ever(void *ctx, type_oid type, int64_t id, struct buf *out)
{
    const struct type_io *io = ((const struct plan_env *)ctx)->io;
    return io->names->put(io->names_ctx, type, id, out);
}

static struct status *find_as_ever(void *ctx, type_oid type, struct slice name, int64_t *out_id)
{
    const struct type_io *io = ((const struct plan_env *)ctx)->io;
    struct status *st = io->names->find(io->names_ctx, type, name, out_id);
    if (!status_is(st, STATUS_DENIED)) {
        return st;
    }
    status_free(
        st); /* The reader of a stored literal needs no USAGE on the schema that it names. */
    return database_names.find(ctx, type, name, out_id);
}

/* Whether a literal of the type can contain a name with a schema. */
static bool may_name_objects(type_oid type)
{
    type_oid item = type_element(type) != 0 ? type_element(type) : type;
    return type_is_user(type) || type_names_routine(item) || item == TYPE_REGCLASS ||
           item == TYPE_REGTYPE || item == TYPE_REGCONFIG || item == TYPE_REGDICTIONARY ||
           item == TYPE_REGCOLLATION;
}

static struct status *judge_as_ever(void *ctx, const struct type_field *f, const struct datum *v)
{
    struct plan_env env = *(const struct plan_env *)ctx;
    struct status *st = env.io->names->judge(env.io->names_ctx, f, v);
    if (!status_is(st, STATUS_DENIED)) {
        return st;
    }
    status_free(st); /* The reader of a stored literal needs no EXECUTE on built-in functions. */
    env.authority = authority_of_system(EXEMPT_STORED_VALUES);
    env.routines = NULL;
    return domain_check_field(&env, f, v);
}

static int fields_of_then(void *ctx, type_oid type, struct arena *a, const struct type_field **out)
{
    const struct plan_env *env = ctx;
    const Sherd__V1__ViewSource *s = view_source(env->view, type_user_id(type));
    int n = env->io->names->fields(env->io->names_ctx, type, a, out);
    struct type_field *fields = ARENA_ARRAY(a, struct type_field, n + 2);
    for (int i = 0; i < n; i++) {
        fields[i] = (*out)[i];
        fields[i].is_dropped =
            s != NULL ? source_column(s, (size_t)i) == NULL : fields[i].is_dropped;
    }
    *out = fields;
    return n;
}

static struct status *recipe_as_ever(void *ctx, uint32_t oid, struct buf *out)
{
    const struct type_io *io = ((const struct plan_env *)ctx)->io;
    return io->names->search_recipe(io->names_ctx, oid, out);
}

/* Makes io, a copy of env->io, read stored literals. */
static void use_stored_names(const struct plan_env *env, struct arena *a, struct type_io *io)
{
    struct type_names *names = ARENA_NEW(a, struct type_names);
    *names = (struct type_names){
        .put = put_as_ever, .find = find_as_ever, .fields = fields_of_then, .judge = judge_as_ever};
    names->search_recipe = io->names != NULL && io->names->search_recipe != NULL ? recipe_as_ever : NULL;
    io->names = names;
    io->names_ctx = (void *)(uintptr_t)env;
}

const struct type_io *stored_literal_io(const struct plan_env *env, struct arena *a,
                                        const struct type_io *io, type_oid type)
{
    if (!may_name_objects(type) || io == NULL || io->names == NULL) {
        return io;
    }
    struct plan_env *own = ARENA_NEW(a, struct plan_env);
    struct type_io *stored = ARENA_NEW(a, struct type_io);
    *own = *env;
    own->io = io;
    own->view = NULL;
    *stored = *io;
    use_stored_names(own, a, stored);
    return stored;
}

const struct type_io *literal_io(struct analyzer *z, type_oid type)
{
    trace_field(z, type, NULL);
    bool has_names = z->env->io != NULL && z->env->io->names != NULL;
    bool is_stored =
        (type_is_user(type) && view_source(z->env->view, type_user_id(type)) != NULL) ||
        (may_name_objects(type) && has_names && (z->env->view != NULL || z->env->is_stored_text));
    /* A literal of a definition has passed the xmloption of the session that wrote it. */
    bool is_checked = z->env->io != NULL && z->env->io->is_xml_document && is_stored_text(z->env);
    if (!is_stored && !is_checked) {
        return z->env->io;
    }
    struct type_io *io = ARENA_NEW(z->a, struct type_io);
    *io = *z->env->io;
    io->is_xml_document &= !is_checked;
    if (is_stored) {
        use_stored_names(z->env, z->a, io);
    }
    return io;
}

/* ---- tables and views ---- */

static const struct system_table *sequence_as_it_was(struct analyzer *z,
                                                     const Sherd__V1__ViewSource *s)
{
    const Sherd__V1__SequenceDesc *q = catalog_sequence_by_id(z->env->catalog, s->id);
    if (q == NULL) {
        return NULL;
    }
    Sherd__V1__SequenceDesc *then = ARENA_NEW(z->a, Sherd__V1__SequenceDesc);
    *then = *q;
    then->name = s->name;
    query_names(z->q, s->id);
    return system_sequence(z->a, s->schema, then);
}

/* Up to release 0.4.1, ALTER SCHEMA RENAME wrote the new name into the text of a view but not into
 * its sources. Such a text still means the source that has the name of the table. */
static const Sherd__V1__ViewSource *source_named(const struct plan_env *env,
                                                 const PgQuery__RangeVar *rv)
{
    const Sherd__V1__ViewSource *found = NULL;
    for (size_t i = 0; env->view != NULL && i < env->view->n_sources; i++) {
        const Sherd__V1__ViewSource *s = env->view->sources[i];
        if (strcmp(s->name, rv->relname) != 0) {
            continue;
        }
        if (strcmp(s->schema, rv->schemaname) == 0) {
            return s;
        }
        const Sherd__V1__TableDesc *t = catalog_table_by_id(env->catalog, s->id);
        if (found == NULL ||
            (t != NULL && strcmp(schema_name(env->catalog, t->schema_id), rv->schemaname) == 0)) {
            found = s;
        }
    }
    bool is_of_user = found != NULL && rv->schemaname[0] != '\0' &&
                      system_table_find(slice_str(rv->schemaname), slice_str(rv->relname)) == NULL;
    return is_of_user ? found : NULL;
}

struct status *source_find(struct analyzer *z, const PgQuery__RangeVar *rv,
                           const Sherd__V1__TableDesc **out, const struct system_table **out_system)
{
    const Sherd__V1__ViewSource *s = source_named(z->env, rv);
    if (s == NULL || z->env->is_sealed) {
        TRY(relation_find(z, rv, out, out_system));
        row_layouts_note_table(z, *out);
        return NULL;
    }
    *out = catalog_table_by_id(z->env->catalog, s->id);
    row_layouts_note_table(z, *out);
    *out_system = *out == NULL ? sequence_as_it_was(z, s) : NULL;
    return *out != NULL || *out_system != NULL
               ? NULL
               : status_sql(INVALID, "42P01", "relation \"%s\" does not exist", s->name);
}

/* A column that has been dropped since keeps its place, for aliases, and is NULL. */
static struct nsitem *as_it_was(struct analyzer *z, const struct nsitem *now,
                                const Sherd__V1__ViewSource *s)
{
    const Sherd__V1__TableDesc *t = now->table;
    struct nsitem *it = ARENA_NEW(z->a, struct nsitem);
    size_t room = t->n_columns + (size_t)now->ncols + 1;
    int next = 0;
    *it = *now;
    it->present = now;
    it->cols = ARENA_ARRAY(z->a, const char *, room);
    it->vars = ARENA_ARRAY(z->a, int, room);
    it->ncols = 0;
    for (size_t i = 0; i < t->n_columns && i < s->n_columns; i++) {
        const Sherd__V1__ColumnDesc *c = t->columns[i];
        int var = c->dropped || table_is_hidden(t, c) ? -1 : now->vars[next++];
        if (source_column(s, i) == NULL) {
            continue;
        }
        if (var < 0) {
            var = query_var(z->q, s->columns[i], TYPE_TEXT, -1);
            z->q->vars[var].computed = expr_null(z->a, TYPE_TEXT, -1);
        }
        it->cols[it->ncols] = s->columns[i];
        it->vars[it->ncols++] = var;
    }
    for (it->nhidden = 0; next < now->ncols; next++, it->nhidden++) {
        it->cols[it->ncols] = next < now->ncols - now->nhidden ? "" : now->cols[next];
        it->vars[it->ncols++] = now->vars[next];
    }
    return it;
}

struct nsitem *source_item(struct analyzer *z, struct nsitem *it)
{
    const Sherd__V1__ViewSource *s = view_source(z->env->view, it->table->id);
    return s != NULL ? as_it_was(z, it, s) : it;
}

const Sherd__V1__TableDesc *source_face(struct analyzer *z, const Sherd__V1__TableDesc *t)
{
    const Sherd__V1__ViewSource *s = view_source(z->env->view, t->id);
    if (s == NULL) {
        return t;
    }
    Sherd__V1__TableDesc *face = ARENA_NEW(z->a, Sherd__V1__TableDesc);
    *face = *t;
    face->columns = ARENA_ARRAY(z->a, Sherd__V1__ColumnDesc *, t->n_columns + 1);
    for (size_t i = 0; i < t->n_columns; i++) {
        Sherd__V1__ColumnDesc *c = face->columns[i] = ARENA_NEW(z->a, Sherd__V1__ColumnDesc);
        *c = *t->columns[i];
        if (!table_is_hidden(t, c)) {
            c->name = i < s->n_columns ? s->columns[i] : arena_strdup(z->a, "");
        }
    }
    return face;
}

struct status *source_add(struct analyzer *z, struct scope *sc, struct nsitem *it,
                          const PgQuery__RangeVar *rv)
{
    const Sherd__V1__ViewSource *s = view_source(z->env->view, it->table->id);
    if (s != NULL) {
        it = as_it_was(z, it, s);
        it->name = rv->relname;
        it->schema = rv->schemaname[0] != '\0' ? rv->schemaname : it->schema;
    }
    TRY(item_alias(z, it, rv->alias, rv->location));
    return scope_add(z, sc, it, rv->location);
}

static void parsed_cleanup(void *p)
{
    parsed_free(p);
}

struct status *select_parse(struct analyzer *z, const char *sql, const PgQuery__SelectStmt **out)
{
    struct parsed *p;
    TRY(parse_sql(z->f, slice_str(sql), &p));
    arena_on_free(z->a, parsed_cleanup, p);
    const PgQuery__Node *n = parsed_count(p) == 1 ? parsed_node(p, 0) : NULL;
    if (n == NULL || n->node_case != PG_QUERY__NODE__NODE_SELECT_STMT) {
        return status_new(CORRUPT, "the text of a view is not a SELECT");
    }
    *out = n->select_stmt;
    return NULL;
}

struct status *view_enter(struct analyzer *z, const Sherd__V1__TableDesc *view,
                          struct view_outside *out)
{
    if (z->view_depth >= VIEW_DEPTH_MAX && z->q->ndeps < z->view_depth) { /* one has come twice */
        return status_sql(INVALID, "42P17",
                          "infinite recursion detected in rules for relation \"%s\"", view->name);
    }
    if (z->view_depth >= VIEW_DEPTH_MAX) {
        return status_sql(LIMIT, "54001", "views nest too deeply: \"%s\"", view->name);
    }
    struct plan_env *inside = ARENA_NEW(z->a, struct plan_env);
    *out = (struct view_outside){z->env, z->rights_view, z->sql};
    *inside = *z->env;
    inside->view = view;
    inside->trace = NULL;
    inside->literals = NULL;
    query_depends(z->q, view);
    z->rights_view = rights_inside(z, view);
    z->env = inside;
    z->sql = NULL;
    z->view_depth++;
    return NULL;
}

void view_leave(struct analyzer *z, const struct view_outside *outside)
{
    z->view_depth--;
    z->env = outside->env;
    z->rights_view = outside->rights;
    z->sql = outside->sql;
}

struct nsitem *item_of_view(struct analyzer *z, const Sherd__V1__TableDesc *view,
                            const struct block *b)
{
    const Sherd__V1__SchemaDesc *s = catalog_schema_by_id(z->env->catalog, view->schema_id);
    struct nsitem *it = item_of_block(z, b, arena_strdup(z->a, view->name));
    for (int i = 0; i < b->nouts && i < (int)view->n_columns; i++) {
        it->cols[i] = view->columns[i]->name;
    }
    it->table = view;
    it->schema = s == NULL ? NULL : s->name;
    return it;
}

struct status *from_view(struct analyzer *z, struct scope *sc, const PgQuery__RangeVar *rv,
                         const Sherd__V1__TableDesc *view, struct rel **out)
{
    const PgQuery__SelectStmt *query = NULL;
    struct view_outside outside = {0};
    struct block b;
    TRY(select_parse(z, view->view_sql, &query));
    TRY(view_enter(z, view, &outside));
    struct status *st = analyze_select(z, NULL, query, &b, NULL);
    view_leave(z, &outside);
    TRY(st);
    select_items_in_from(z, &b);
    struct nsitem *it = item_of_view(z, view, &b);
    struct rights_use *use = rights_of_item(z, it);
    if (use != NULL) {
        use->view_rows = b.rel;
    }
    *out = rights_barrier(z, view, b.rel);
    return source_add(z, sc, it, rv);
}
