/*
 * RETURNING, and its row images OLD and NEW.
 *
 * An image is an item of the scope that only a qualified name finds. The names of the table already mean
 * the new row of an INSERT or UPDATE and the old row of a DELETE, so these images are the table's item
 * under another name. Any other image has vars of its own (dml.image_vars), whose values the row
 * pipeline supplies. They are NULL where the row does not exist, and no shortcut that lacks them applies.
 *
 * Without an alias, an image exists only if its name means nothing else, so that a statement of
 * PostgreSQL 17 keeps its meaning. A table of that name comes first, and so does a variable.
 */
#include "returning.h"

#include "analyze/expr/record.h"
#include "analyze/parse/parse_tree.h"
#include "analyze/parse/trace.h"
#include "analyze/routine/variable.h"
#include "rel_facts.h"

#include <pg_query/returning_aliases.h>

static const char *const image_names[IMAGE_COUNT] = {"old", "new"};

/* ---- names ---- */

/* The image to which the item of the list gives an alias, or IMAGE_COUNT. */
static enum row_image aliased_image(const PgQuery__Node *item)
{
    const PgQuery__Node *v = item->res_target->val;
    const char *name =
        v->node_case == PG_QUERY__NODE__NODE_COLUMN_REF && v->column_ref->n_fields == 1
            ? node_string(v->column_ref->fields[0])
            : NULL;
    if (name == NULL || item->res_target->name[0] == '\0') {
        return IMAGE_COUNT;
    }
    return strcmp(name, RETURNING_OLD_ALIAS) == 0   ? IMAGE_OLD
           : strcmp(name, RETURNING_NEW_ALIAS) == 0 ? IMAGE_NEW
                                                    : IMAGE_COUNT;
}

size_t returning_alias_count(PgQuery__Node *const *list, size_t n)
{
    size_t count = 0;
    while (count + 1 < n && aliased_image(list[count]) != IMAGE_COUNT) {
        count++;
    }
    return count;
}

struct mentions {
    struct analyzer *z;
    struct scope *sc;
    bool is_named[IMAGE_COUNT];
    bool is_variable[IMAGE_COUNT];
};

static struct status *note_mention(ProtobufCMessage *m, void *ctx)
{
    struct mentions *found = ctx;
    const PgQuery__ColumnRef *ref = (const PgQuery__ColumnRef *)m;
    const char *name =
        m->descriptor == &pg_query__column_ref__descriptor ? node_string(ref->fields[0]) : NULL;
    for (int i = 0; name != NULL && i < IMAGE_COUNT; i++) {
        if (strcmp(name, image_names[i]) == 0 && !found->is_variable[i] &&
            scope_item(found->sc, NULL, name, NULL) == NULL) {
            struct expr *variable = NULL;
            /* An error is about a field of the variable. */
            found->is_variable[i] =
                status_consume(variable_find(found->z, found->sc, m, &variable)) ||
                variable != NULL;
            found->is_named[i] = true;
        }
    }
    return NULL;
}

struct image_search {
    enum row_image image;
    bool is_named;
};

static struct status *find_image_name(ProtobufCMessage *m, void *ctx)
{
    struct image_search *s = ctx;
    const char *name = m->descriptor == &pg_query__column_ref__descriptor
                           ? node_string(((PgQuery__ColumnRef *)m)->fields[0])
                           : NULL;
    s->is_named |= name != NULL && strcmp(name, image_names[s->image]) == 0;
    return NULL;
}

static struct status *search_list(ProtobufCMessage *m, void *ctx)
{
    const struct image_search *s = ctx;
    const ProtobufCFieldDescriptor *f =
        protobuf_c_message_descriptor_get_field_by_name(m->descriptor, "returning_list");
    size_t n = f != NULL ? *(size_t *)((char *)m + f->quantifier_offset) : 0;
    for (size_t i = 0; i < n; i++) {
        PgQuery__Node *item = (*(PgQuery__Node ***)((char *)m + f->offset))[i];
        if (aliased_image(item) == s->image) {
            break;
        }
        TRY(tree_each(&item->base, find_image_name, ctx));
    }
    return NULL;
}

struct status *returning_names_image(ProtobufCMessage *tree, const char *name, bool *io_is)
{
    for (enum row_image image = 0; image < IMAGE_COUNT; image++) {
        struct image_search s = {.image = image};
        TRY(strcmp(name, image_names[image]) == 0 ? tree_each(tree, search_list, &s) : NULL);
        *io_is |= s.is_named;
    }
    return NULL;
}

/* ---- the vars of an image ---- */

/* A var of an image, and the var of the target that it repeats. */
struct repeated_var {
    struct repeated_var *next;
    int var, original;
};

struct images {
    struct analyzer *z;
    struct dml *d;
    const struct nsitem *target;
    int *vars;                     /* of the image that is being made */
    struct repeated_var *repeated; /* of both */
    int version;                   /* stands for the xmin that a view's column reads; or -1 */
};

static bool is_targets_row(const struct dml *d, enum row_image image)
{
    return d->tag != PLAN_MERGE && image == (d->tag == PLAN_DELETE ? IMAGE_OLD : IMAGE_NEW);
}

/* It has no table, because the table's constraints do not hold for a row that is absent. */
static int var_like(struct query *q, int original)
{
    const struct var v = q->vars[original];
    int var = query_var(q, v.name, v.type, v.typmod);
    q->vars[var].collation = v.collation;
    q->vars[var].domain = v.domain;
    q->vars[var].table_oid = v.table_oid;
    q->vars[var].attnum = v.attnum;
    q->vars[var].ctid = v.ctid;
    return var;
}

static int stored_var(struct images *m, int original)
{
    for (int i = 0; i < m->d->ncolumns; i++) {
        if (m->d->old_vars[i] == original) {
            return m->vars[i];
        }
    }
    m->version = m->version >= 0 ? m->version : var_like(m->z->q, original);
    return m->version;
}

static struct expr *to_image(void *ctx, const struct expr *e)
{
    struct images *m = ctx;
    if (e->kind != EXPR_COLUMN) {
        return NULL;
    }
    struct expr *column = expr_copy(m->z->a, e);
    column->index = stored_var(m, e->index);
    return column;
}

static struct expr *marker_of(const struct images *m)
{
    return expr_column(m->z->a, TYPE_BOOL, -1, m->vars[m->d->ncolumns]);
}

/* A column of a view is computed from the image of the table's row, provided that this exists. */
static int computed_var(struct images *m, int original)
{
    struct analyzer *z = m->z;
    struct expr *e = expr_map(z->a, expr_copy(z->a, z->q->vars[original].computed), to_image, m);
    int var = var_like(z->q, original);
    z->q->vars[var].computed = e->kind == EXPR_COLUMN ? e : row_unless_null(z, marker_of(m), e);
    return var;
}

static struct nsitem *item_over_image(struct images *m, const struct nsitem *original)
{
    struct analyzer *z = m->z;
    struct nsitem *it = ARENA_NEW(z->a, struct nsitem);
    *it = *original;
    it->vars = ARENA_ARRAY(z->a, int, it->ncols + 1);
    for (int c = 0; c < it->ncols; c++) {
        int var = original->vars[c];
        it->vars[c] = z->q->vars[var].computed != NULL ? computed_var(m, var) : stored_var(m, var);
        struct repeated_var *r = ARENA_NEW(z->a, struct repeated_var);
        *r = (struct repeated_var){m->repeated, it->vars[c], var};
        m->repeated = r;
    }
    it->present = original->present != NULL ? item_over_image(m, original->present) : NULL;
    return it;
}

static struct nsitem *separate_image(struct images *m, enum row_image image)
{
    struct analyzer *z = m->z;
    struct dml *d = m->d;
    m->vars = d->image_vars[image] = ARENA_ARRAY(z->a, int, d->ncolumns + 1);
    for (int i = 0; i < d->ncolumns; i++) {
        m->vars[i] = d->old_vars[i] >= 0 ? var_like(z->q, d->old_vars[i]) : -1;
    }
    m->vars[d->ncolumns] = query_var(z->q, "?row?", TYPE_BOOL, -1);
    struct nsitem *it = item_over_image(m, m->target);
    item_hide_vars(z, it, 1, &m->vars[d->ncolumns]);
    it->witness = marker_of(m);
    it->outer_side = ARENA_NEW(z->a, struct rel *); /* Its whole row may be NULL. */
    it->has_no_version = true;
    if (it->rel != NULL) { /* for tableoid */
        it->rel = ARENA_NEW(z->a, struct rel);
        *it->rel = *m->target->rel;
        it->rel->col_vars = m->vars;
    }
    return it;
}

/* `alias` is NULL for an image with its usual name. */
static struct status *add_image(struct images *m, struct scope *sc, PgQuery__Node *const *list,
                                enum row_image image, const PgQuery__ResTarget *alias)
{
    struct analyzer *z = m->z;
    struct nsitem *it = ARENA_NEW(z->a, struct nsitem);
    *it = is_targets_row(m->d, image) ? *m->target : *separate_image(m, image);
    it->schema = NULL;
    it->name = arena_strdup(z->a, alias != NULL ? alias->name : image_names[image]);
    it->hides_columns = true;
    it->is_implied = alias == NULL;
    const struct trace_note *note =
        z->env->trace != NULL ? trace_find(z->env->trace, m->target) : NULL;
    if (note != NULL) {
        trace_target(z, returning_image_key(list, image), note->entry->node->range_var, it,
                     note->entry->item->table);
    }
    return scope_add(z, sc, it, alias != NULL ? alias->location : -1);
}

static struct status *add_images(struct images *m, struct scope *sc, PgQuery__Node *const *list,
                                 size_t naliases, size_t n)
{
    struct analyzer *z = m->z;
    bool has_alias[IMAGE_COUNT] = {false};
    for (size_t i = 0; i < naliases; i++) {
        enum row_image image = aliased_image(list[i]);
        if (has_alias[image]) {
            return at(z,
                      status_sql(INVALID, "42601", "%s cannot be specified multiple times",
                                 image == IMAGE_OLD ? "OLD" : "NEW"),
                      list[i]->res_target->location);
        }
        has_alias[image] = true;
        TRY(add_image(m, sc, list, image, list[i]->res_target));
    }
    struct mentions found = {.z = z, .sc = sc};
    for (size_t i = naliases; i < n; i++) {
        TRY(tree_each(&list[i]->base, note_mention, &found));
    }
    for (enum row_image image = 0; image < IMAGE_COUNT; image++) {
        if (!has_alias[image] && found.is_named[image] && !found.is_variable[image]) {
            TRY(add_image(m, sc, list, image, NULL));
        }
    }
    return NULL;
}

/* ---- the list ---- */

struct status *returning_list(struct analyzer *z, struct scope *sc, struct dml *d,
                              const struct nsitem *target, PgQuery__Node *const *list, size_t n)
{
    if (n == 0) {
        return NULL;
    }
    struct images m = {.z = z, .d = d, .target = target, .version = -1};
    struct target_list t = {0};
    size_t naliases = returning_alias_count(list, n);
    TRY(add_images(&m, sc, list, naliases, n));
    sc->place = sc->srf_place = "RETURNING";
    TRY(analyze_targets(z, sc, list + naliases, n - naliases, &t));
    for (int i = 0; i < t.n; i++) {
        TRY(coerce_unknown(z, &t.exprs[i]));
        if (m.version >= 0 && expr_uses(t.exprs[i], 1, &m.version)) {
            return unsupported(z, -1, "a view's column with xmin in this row of RETURNING");
        }
    }
    for (const struct repeated_var *r = m.repeated; r != NULL; r = r->next) {
        z->q->vars[r->original].reads += z->q->vars[r->var].reads; /* for privileges and policies */
    }
    trace_returning(z, list, &t);
    d->nreturning = t.n;
    d->returning = t.exprs;
    d->names = t.names;
    return NULL;
}
