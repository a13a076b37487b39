/* The sources of a view: found by analyzing its text with a trace, and asked when a column changes. */
#include "view.h"

#include "ddl/table/alter.h"
#include "ddl/literals.h"
#include "router_internal.h"
#include "ddl/type/type.h"

#include "analyze/trace.h"
#include "analyze/view.h"

static Sherd__V1__ViewSource *source_new(struct ddl *d, const struct trace_source *from)
{
    const Sherd__V1__TableDesc *table = catalog_table_by_id(d->catalog, from->id);
    const Sherd__V1__TypeDesc *type = catalog_type_by_id(d->catalog, from->id);
    Sherd__V1__ViewSource *s = ARENA_NEW(d->a, Sherd__V1__ViewSource);
    sherd__v1__view_source__init(s);
    s->id = from->id;
    s->schema = arena_strdup(d->a, from->schema);
    s->name = arena_strdup(d->a, from->name);
    s->n_columns = table != NULL ? table->n_columns : type != NULL ? type->n_fields : 0;
    s->needs_key = from->needs_key;
    s->columns = ARENA_ARRAY(d->a, char *, s->n_columns + 1);
    s->used = ARENA_ARRAY(d->a, uint32_t, s->n_columns + 1);
    for (uint32_t i = 0; i < s->n_columns; i++) {
        const Sherd__V1__ColumnDesc *c = table != NULL ? table->columns[i] : NULL;
        const char *name = c == NULL                                 ? view_field(NULL, type, i)
                           : c->dropped || table_is_hidden(table, c) ? NULL
                                                                     : c->name;
        s->columns[i] = arena_strdup(d->a, name != NULL ? name : "");
        if (from->used[i]) {
            s->used[s->n_used++] = i;
        }
    }
    return s;
}

struct status *view_bind(struct ddl *d, Sherd__V1__TableDesc *view, bool *out_temporary)
{
    struct plan_env env = d->x->env;
    struct query q = {.arena = d->a};
    struct analyzer z = {.q = &q, .a = d->a, .f = d->f, .env = &env, .params_fixed = true};
    const PgQuery__SelectStmt *query = NULL;
    struct block b;
    struct literals found = {.a = d->a};
    env.literals = &found;
    env.is_definition = true;
    env.trace = trace_new(d->a, strlen(view->view_sql));
    TRY(select_parse(&z, view->view_sql, &query));
    TRY(analyze_select(&z, NULL, query, &b, NULL));
    TRY(analyze_unread_ctes(&z));
    TRY(literals_rewrite(d, &found, 0, literal_fixed, d, &view->view_sql));
    size_t n = 0;
    for (const struct trace_source *s = env.trace->sources; s != NULL; s = s->next) {
        n++;
    }
    view->sources = ARENA_ARRAY(d->a, Sherd__V1__ViewSource *, n + 1);
    view->n_sources = 0;
    *out_temporary = false;
    for (int i = 0; i < q.noids; i++) {
        const Sherd__V1__SequenceDesc *s = catalog_sequence_by_id(d->catalog, q.oids[i]);
        *out_temporary |= s != NULL && s->schema_id == env.temp_schema;
    }
    bool may_bind = version_has(meta_version(d->router->meta), FEATURE_BOUND_VIEWS);
    for (const struct trace_source *s = env.trace->sources; s != NULL && may_bind; s = s->next) {
        const Sherd__V1__TableDesc *t = catalog_table_by_id(d->catalog, s->id);
        *out_temporary |= t != NULL && t->schema_id == env.temp_schema;
        TRY(t != NULL && !schema_owns(d->schema, t->id) ? ddl_use_tables(d, &t, 1) : NULL);
        if (catalog_type_by_id(d->catalog, s->id) != NULL) {
            type_note_use(d, type_user(USER_ROW, s->id));
        }
        view->sources[view->n_sources++] = source_new(d, s);
    }
    return NULL;
}

struct naming {
    uint32_t id, ordinal;
    const Sherd__V1__TableDesc *found;
};

static bool see_view(void *ctx, const Sherd__V1__TableDesc *t)
{
    struct naming *n = ctx;
    for (size_t i = 0; i < t->n_sources; i++) {
        if (t->sources[i]->id == n->id &&
            (n->ordinal == SOURCE_ITSELF ||
             (n->ordinal == SOURCE_KEY && t->sources[i]->needs_key))) {
            n->found = t;
        }
        for (size_t k = 0; t->sources[i]->id == n->id && k < t->sources[i]->n_used; k++) {
            n->found = t->sources[i]->used[k] == n->ordinal ? t : n->found;
        }
    }
    return n->found == NULL;
}

const Sherd__V1__TableDesc *view_naming(struct ddl *d, uint32_t id, uint32_t ordinal)
{
    struct naming n = {id, ordinal, NULL};
    catalog_each_table(d->catalog, see_view, &n);
    return n.found;
}

struct status *views_bind_readers(struct ddl *d, const Sherd__V1__TableDesc *t, const char *column)
{
    const Sherd__V1__TableDesc **views, *reader;
    int n;
    if (!version_has(meta_version(d->router->meta), FEATURE_BOUND_VIEWS)) {
        TRY(views_reading_column(d, t, column, &reader));
        return reader != NULL ? version_need(meta_version(d->router->meta), FEATURE_BOUND_VIEWS)
                              : NULL;
    }
    TRY(views_of(d, t, &views, &n));
    for (int i = 0; i < n; i++) {
        Sherd__V1__TableDesc *next;
        bool is_temporary;
        if (views[i]->n_sources == 0) {
            TRY(copy_table(d, views[i], &next));
            TRY(view_bind(d, next, &is_temporary));
            TRY(commit_table(d, next));
        }
    }
    return NULL;
}

const char *view_drop_text(struct ddl *d, const Sherd__V1__TableDesc *view)
{
    return arena_printf(d->a, "DROP %sVIEW IF EXISTS %s CASCADE",
                        view->materialized != 0 ? "MATERIALIZED " : "", table_ref(d, view));
}

struct status *views_drop_naming(struct ddl *d, uint32_t id, uint32_t ordinal, const char *what,
                                 bool cascade)
{
    for (const Sherd__V1__TableDesc *v; (v = view_naming(d, id, ordinal)) != NULL;) {
        if (!cascade) {
            return status_hint(
                status_detail(status_sql(CONSTRAINT, "2BP01",
                                         "cannot drop %s because other objects depend on it", what),
                              "view %s depends on %s", v->name, what),
                "Use DROP ... CASCADE to drop the dependent objects too.");
        }
        ddl_notice(d, "drop cascades to view %s", v->name);
        TRY(ddl_run_text(d, view_drop_text(d, v)));
    }
    return NULL;
}
