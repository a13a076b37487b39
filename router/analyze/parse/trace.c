/* Notes on a parse tree, by the addresses of its nodes. See trace.h. */
#include "trace.h"

#include "analyze/view.h"

#include "catalog/system.h"

struct trace *trace_new(struct arena *a, size_t text_size)
{
    struct trace *t = ARENA_NEW(a, struct trace);
    t->a = a;
    t->nslots = text_size / 8 | 7;
    t->slots = ARENA_ARRAY(a, struct trace_note *, t->nslots);
    return t;
}

static struct trace_note **slot_of(const struct trace *t, const void *key)
{
    struct trace_note **slot = &t->slots[(uintptr_t)key / 8 % t->nslots];
    while (*slot != NULL && (*slot)->key != key) {
        slot = &(*slot)->next;
    }
    return slot;
}

const struct trace_note *trace_find(const struct trace *t, const void *key)
{
    return *slot_of(t, key);
}

/* What is analyzed twice keeps its last note. */
static struct trace_note *note_new(struct trace *t, const void *key)
{
    struct trace_note **slot = slot_of(t, key);
    *slot = *slot != NULL ? *slot : ARENA_NEW(t->a, struct trace_note);
    **slot = (struct trace_note){.key = key, .next = (*slot)->next};
    return *slot;
}

static struct from_entry *entry_of(const struct trace *t, const void *key)
{
    const struct trace_note *n = trace_find(t, key);
    return n != NULL ? n->entry : NULL;
}

static struct trace_source *source_of(struct trace *t, uint32_t id, size_t ncolumns,
                                      const char *schema, const char *name)
{
    struct trace_source **s = &t->sources;
    while (*s != NULL &&
           ((*s)->id != id || strcmp((*s)->schema, schema) != 0 || strcmp((*s)->name, name) != 0)) {
        s = &(*s)->next;
    }
    if (*s == NULL) {
        *s = ARENA_NEW(t->a, struct trace_source);
        **s = (struct trace_source){
            .id = id, .schema = schema, .name = name, .used = ARENA_ARRAY(t->a, bool, ncolumns + 1)};
    }
    return *s;
}

void trace_field(struct analyzer *z, type_oid type, const char *name)
{
    const Sherd__V1__TypeDesc *t =
        z->env->trace != NULL && (type_is_row(type) || type_is_row(type_element(type)))
            ? catalog_type_by_id(z->env->catalog, type_user_id(type))
            : NULL;
    struct trace_source *s =
        t != NULL ? source_of(z->env->trace, t->id, t->n_fields, "", "") : NULL;
    for (size_t i = 0; s != NULL && name != NULL && i < t->n_fields; i++) {
        s->used[i] |= !t->fields[i]->dropped && strcmp(t->fields[i]->name, name) == 0;
    }
}

void trace_filled(struct analyzer *z, type_oid type)
{
    const Sherd__V1__TypeDesc *t =
        z->env->trace != NULL ? catalog_type_by_id(z->env->catalog, type_user_id(type)) : NULL;
    if (t != NULL) {
        source_of(z->env->trace, t->id, t->n_fields, "", "")->is_filled = true;
    }
}

void trace_key(struct analyzer *z, const Sherd__V1__TableDesc *t)
{
    for (struct trace_source *s = z->env->trace != NULL ? z->env->trace->sources : NULL; s != NULL;
         s = s->next) {
        s->needs_key |= s->id == t->id;
    }
}

/* A table or sequence is named by a constant, or a sequence is read. */
static void trace_relation(struct analyzer *z, uint32_t oid, const char *schema, const char *name)
{
    if (z->env->trace == NULL) {
        return;
    }
    const Sherd__V1__TableDesc *t = catalog_table_by_id(z->env->catalog, oid);
    if (t != NULL || catalog_sequence_by_id(z->env->catalog, oid) != NULL) {
        source_of(z->env->trace, oid, t != NULL ? t->n_columns : 0, schema, name);
    }
}

/* ---- FROM ---- */

static struct from_column *use(struct from_column *c)
{
    struct from_column *base = c; /* both sides of USING are used by the join itself */
    while (base->left != NULL || base->right != NULL) {
        base = base->left != NULL ? base->left : base->right;
    }
    if (base->entry->source != NULL) {
        base->entry->source->used[base->ordinal] = true;
    }
    if (base->is_used != NULL) {
        *base->is_used = true;
    }
    return c;
}

static struct from_column *column_named(const struct from_entry *e, const char *name)
{
    for (int i = 0; e != NULL && name != NULL && i < e->ncolumns; i++) {
        if (e->columns[i].name != NULL && strcmp(e->columns[i].name, name) == 0) {
            return &e->columns[i];
        }
    }
    return NULL;
}

static void table_columns(struct analyzer *z, struct from_entry *e, const PgQuery__RangeVar *rv)
{
    const Sherd__V1__TableDesc *t = e->item->table;
    const Sherd__V1__ViewSource *then = view_source(z->env->view, t->id);
    e->source = source_of(z->env->trace, t->id, t->n_columns, rv->schemaname, rv->relname);
    e->columns = ARENA_ARRAY(z->a, struct from_column, t->n_columns + 1);
    for (uint32_t i = 0; i < t->n_columns; i++) {
        const Sherd__V1__ColumnDesc *c = t->columns[i];
        const char *own = c->dropped || table_is_hidden(t, c) ? NULL : c->name;
        e->columns[e->ncolumns++] =
            (struct from_column){.entry = e,
                                 .name = then != NULL ? source_column(then, i) : own,
                                 .own = own,
                                 .type = c->type,
                                 .domain = c->domain,
                                 .ordinal = i};
    }
}

static void item_columns(struct analyzer *z, struct from_entry *e)
{
    const struct nsitem *it = e->item;
    e->ncolumns = it->ncols - it->nhidden;
    e->columns = ARENA_ARRAY(z->a, struct from_column, e->ncolumns + 1);
    for (int i = 0; i < e->ncolumns; i++) {
        e->columns[i] = (struct from_column){.entry = e,
                                             .name = it->cols[i],
                                             .own = it->cols[i],
                                             .type = z->q->vars[it->vars[i]].type,
                                             .domain = z->q->vars[it->vars[i]].domain};
    }
}

/* The columns of a function in FROM are the fields of its composite type. An alias counts by its
 * position, so it depends on its field. */
static void note_fields(struct analyzer *z, struct from_entry *e)
{
    const Sherd__V1__TypeDesc *t = catalog_type_by_id(z->env->catalog, type_user_id(e->item->row_type));
    struct trace_source *s = source_of(z->env->trace, t->id, t->n_fields, "", "");
    int next = 0;
    for (size_t i = 0; i < t->n_fields && next < e->ncolumns; i++) {
        if (t->fields[i]->dropped || view_field(z->env->view, t, i) == NULL) {
            continue;
        }
        bool has_alias = e->alias != NULL && (size_t)next < e->alias->n_colnames;
        struct from_column *c = &e->columns[next++];
        c->own = has_alias ? c->own : t->fields[i]->name;
        c->is_used = &s->used[i];
        s->used[i] |= has_alias;
    }
}

static void join_column(struct from_entry *e, struct from_column *left, struct from_column *right)
{
    const struct from_column *from = left != NULL ? left : right;
    for (int i = 0; i < e->nmerged; i++) {
        if (e->columns[i].left == from || e->columns[i].right == from) {
            return;
        }
    }
    e->columns[e->ncolumns++] = (struct from_column){.entry = e,
                                                     .name = from->name,
                                                     .own = from->own,
                                                     .type = from->type,
                                                     .domain = from->domain,
                                                     .left = left,
                                                     .right = right};
}

static void join_columns(struct analyzer *z, struct from_entry *e, const PgQuery__JoinExpr *j)
{
    e->left = entry_of(z->env->trace, j->larg);
    e->right = entry_of(z->env->trace, j->rarg);
    e->columns = ARENA_ARRAY(z->a, struct from_column, e->left->ncolumns + e->right->ncolumns + 1);
    for (int i = 0; i < (j->is_natural ? e->left->ncolumns : (int)j->n_using_clause); i++) {
        const char *name =
            j->is_natural ? e->left->columns[i].name : node_string(j->using_clause[i]);
        struct from_column *left = column_named(e->left, name),
                           *right = column_named(e->right, name);
        if (left != NULL && right != NULL) {
            join_column(e, use(left), use(right));
            e->nmerged = e->ncolumns;
            status_free(
                type_common((type_oid[]){left->type, right->type}, 2, "JOIN/USING",
                            &e->columns[e->ncolumns - 1].type)); /* the join has found one */
        }
    }
    for (int i = 0; i < e->left->ncolumns; i++) {
        join_column(e, &e->left->columns[i], NULL);
    }
    for (int i = 0; i < e->right->ncolumns; i++) {
        join_column(e, NULL, &e->right->columns[i]);
    }
}

void trace_from(struct analyzer *z, const struct scope *sc, const PgQuery__Node *n)
{
    struct trace *t = z->env->trace;
    if (t == NULL) {
        return;
    }
    struct from_entry *e = note_new(t, n)->entry = ARENA_NEW(t->a, struct from_entry);
    e->node = n;
    e->item = sc->items[sc->nitems - 1];
    for (int i = sc->nitems - 1; i >= sc->nitems - 2 && i >= 0 && entry_of(t, sc->items[i]) == NULL;
         i--) {
        note_new(t, sc->items[i])->entry = e; /* USING (...) AS makes two */
    }
    n = n->node_case == PG_QUERY__NODE__NODE_RANGE_TABLE_SAMPLE ? n->range_table_sample->relation
                                                                : n;
    e->alias = n->node_case == PG_QUERY__NODE__NODE_JOIN_EXPR        ? n->join_expr->alias
               : n->node_case == PG_QUERY__NODE__NODE_RANGE_VAR      ? n->range_var->alias
               : n->node_case == PG_QUERY__NODE__NODE_RANGE_FUNCTION ? n->range_function->alias
               : n->node_case == PG_QUERY__NODE__NODE_JSON_TABLE     ? n->json_table->alias
               : n->node_case == PG_QUERY__NODE__NODE_RANGE_TABLE_FUNC ? n->range_table_func->alias
                                                                     : n->range_subselect->alias;
    if (n->node_case == PG_QUERY__NODE__NODE_JOIN_EXPR) {
        e->item = e->alias != NULL ? e->item : NULL;
        join_columns(z, e, n->join_expr);
    } else if (n->node_case == PG_QUERY__NODE__NODE_RANGE_VAR && e->item->table != NULL) {
        table_columns(z, e, n->range_var);
    } else {
        item_columns(z, e);
        if (n->node_case == PG_QUERY__NODE__NODE_RANGE_FUNCTION && e->item->row_type != 0 &&
            catalog_type_by_id(z->env->catalog, type_user_id(e->item->row_type)) != NULL) {
            note_fields(z, e);
        }
        if (n->node_case == PG_QUERY__NODE__NODE_RANGE_VAR && e->item->rel != NULL &&
            e->item->rel->system != NULL) {
            e->sequence = catalog_sequence_by_id(z->env->catalog, e->item->rel->system->oid);
            trace_relation(z, e->item->rel->system->oid, n->range_var->schemaname,
                           n->range_var->relname);
        }
    }
    size_t next = 0;
    for (int i = 0; e->alias != NULL && i < e->ncolumns && next < e->alias->n_colnames; i++) {
        if (e->columns[i].name != NULL) {
            e->columns[i].name = node_string(e->alias->colnames[next++]);
            e->columns[i].has_alias = true;
        }
    }
}

/* ---- the target of a write ---- */

void trace_target(struct analyzer *z, const void *key, const PgQuery__RangeVar *rv,
                  const struct nsitem *item, const Sherd__V1__TableDesc *table)
{
    struct trace *t = z->env->trace;
    if (t == NULL) {
        return;
    }
    PgQuery__Node *n = ARENA_NEW(t->a, PgQuery__Node);
    struct nsitem *own = ARENA_NEW(t->a, struct nsitem);
    struct from_entry *e = ARENA_NEW(t->a, struct from_entry);
    pg_query__node__init(n);
    n->node_case = PG_QUERY__NODE__NODE_RANGE_VAR;
    n->range_var = (PgQuery__RangeVar *)(uintptr_t)rv;
    *own = *item;
    own->table = table;
    *e = (struct from_entry){.node = n, .alias = rv->alias, .item = own};
    table_columns(z, e, rv);
    note_new(t, key)->entry = e;
    note_new(t, n)->entry = e;
    note_new(t, item)->entry = e;
}

void trace_assigned(struct analyzer *z, const Sherd__V1__TableDesc *table, uint32_t ordinal)
{
    for (struct trace_source *s = z->env->trace != NULL ? z->env->trace->sources : NULL; s != NULL;
         s = s->next) {
        if (s->id == table->id && s->name[0] != '\0') {
            s->used[ordinal] = true;
        }
    }
}

void trace_spread(struct analyzer *z, const PgQuery__List *written, const PgQuery__List *spread)
{
    if (z->env->trace != NULL) {
        note_new(z->env->trace, written->items)->spread = spread;
    }
}

void trace_meant(struct analyzer *z, const void *written, const PgQuery__Node *meant)
{
    if (z->env->trace != NULL) {
        note_new(z->env->trace, written)->meant = meant;
    }
}

void trace_returning(struct analyzer *z, PgQuery__Node *const *list, const struct target_list *l)
{
    if (z->env->trace != NULL) {
        note_new(z->env->trace, list)->block = (struct block){.nouts = l->n, .names = l->names};
    }
}

/* ---- expressions ---- */

static const struct nsitem *qualifier(struct scope *sc, const PgQuery__ColumnRef *c)
{
    size_t n = c->n_fields;
    return scope_item(sc, n > 2 ? node_string(c->fields[n - 3]) : NULL,
                      node_string(c->fields[n > 1 ? n - 2 : 0]), NULL);
}

static struct from_column *unqualified(const struct trace *t, const struct scope *sc,
                                       const char *name)
{
    struct from_column *c = NULL;
    for (; sc != NULL && c == NULL; sc = sc->parent) {
        for (int i = sc->first; i < sc->nitems && c == NULL; i++) {
            c = sc->items[i]->hides_columns ? NULL : column_named(entry_of(t, sc->items[i]), name);
        }
    }
    return c;
}

void trace_expr(struct analyzer *z, struct scope *sc, const PgQuery__Node *n, const struct expr *e)
{
    struct trace *t = z->env->trace;
    if (t == NULL) {
        return;
    }
    struct trace_note *note = note_new(t, n);
    t->extensions |= z->q->extensions;
    note->e = e;
    note->type = e->type;
    if (e->kind == EXPR_CONST && e->type == TYPE_REGCLASS && !e->value.is_null) {
        trace_relation(z, (uint32_t)e->value.i, "", "");
    }
    if (n->node_case != PG_QUERY__NODE__NODE_COLUMN_REF) {
        return;
    }
    const PgQuery__ColumnRef *ref = n->column_ref;
    const char *name = node_string(ref->fields[ref->n_fields - 1]);
    note->entry = entry_of(t, qualifier(sc, ref));
    struct from_column *c =
        ref->n_fields > 1 ? column_named(note->entry, name) : unqualified(t, sc, name);
    if (c != NULL) {
        note->columns = ARENA_NEW(t->a, struct from_column *);
        note->columns[note->ncolumns++] = use(c);
    }
}

static void star_columns(const struct from_entry *e, struct trace_note *note)
{
    for (int i = 0; e != NULL && i < e->ncolumns && note->ncolumns < note->block.nouts; i++) {
        if (e->columns[i].name != NULL) {
            note->columns[note->ncolumns++] = use(&e->columns[i]);
        }
    }
}

void trace_star(struct analyzer *z, struct scope *sc, const PgQuery__Node *n,
                const struct target_list *l, int first)
{
    struct trace *t = z->env->trace;
    if (t == NULL) {
        return;
    }
    struct trace_note *note = note_new(t, n);
    note->block =
        (struct block){.nouts = l->n - first, .names = l->n > first ? l->names + first : NULL};
    note->columns = ARENA_ARRAY(t->a, struct from_column *, note->block.nouts + 1);
    if (n->node_case != PG_QUERY__NODE__NODE_COLUMN_REF) {
        return;
    }
    if (n->column_ref->n_fields > 1) {
        star_columns(entry_of(t, qualifier(sc, n->column_ref)), note);
        return;
    }
    for (int i = 0; i < sc->nitems; i++) {
        star_columns(sc->items[i]->hides_columns ? NULL : entry_of(t, sc->items[i]), note);
    }
}

void trace_call(struct analyzer *z, const PgQuery__FuncCall *fc, const struct func_def *f,
                int nargs, struct expr *const *given, struct expr *const *taken)
{
    if (z->env->trace != NULL) {
        struct trace_note *note = note_new(z->env->trace, fc);
        note->func = f;
        note->nargs = nargs;
        note->given = given;
        note->taken = taken;
    }
}

void trace_select(struct analyzer *z, const PgQuery__SelectStmt *s, const struct block *b)
{
    if (z->env->trace != NULL) {
        note_new(z->env->trace, s)->block = *b;
    }
}

void trace_cast(struct analyzer *z, uint32_t id)
{
    struct trace *t = z->env->trace;
    if (t != NULL) {
        struct trace_cast *cast = ARENA_NEW(t->a, struct trace_cast);
        *cast = (struct trace_cast){t->casts, id};
        t->casts = cast;
    }
}
