/*
 * Who uses a composite type, or the row type of a table. See row_type.h.
 *
 * Values have their fields by ordinal, so no change of the fields rewrites rows. Texts are read
 * again whenever they are needed: a view knows the fields as they were (analyze/view.h); defaults,
 * checks and index expressions do not.
 */
#include "row_type.h"

#include "analyze/uses.h"
#include "base/scoped.h"
#include "catalog/definition.h"
#include "catalog/derived/row_values.h"
#include "catalog/derived/system_row_types.h"
#include "catalog/mentions.h"
#include "router_internal.h"
#include "type.h"

struct status *row_type_use(struct ddl *d, type_oid type)
{
    if (type_is_system_row(type)) {
        return NULL;
    }
    const Sherd__V1__TableDesc *t = row_type_in(d->catalog, type) != NULL
                                        ? catalog_table_by_id(d->catalog, type_user_id(type))
                                        : NULL;
    if (t == NULL) {
        return NULL;
    }
    return schema_owns(d->schema, t->id) ? NULL : ddl_use_tables(d, &t, 1);
}

/* ---- values in columns ---- */

static void push_once(struct buf *types, const Sherd__V1__TypeDesc *t)
{
    for (size_t at = 0; t != NULL && at < types->len; at += sizeof(uint32_t)) {
        t = get_u32(types->data + at) == t->id ? NULL : t;
    }
    if (t != NULL) {
        buf_put_u32(types, t->id);
    }
}

bool row_type_contains(struct ddl *d, type_oid type, const Sherd__V1__TypeDesc *inner)
{
    struct buf types = {0};
    bool found = false;
    push_once(&types, row_type_in(d->catalog, type));
    for (size_t at = 0; at < types.len && !found; at += sizeof(uint32_t)) {
        const Sherd__V1__TypeDesc *t = catalog_type_by_id(d->catalog, get_u32(types.data + at));
        found = t->id == inner->id;
        for (size_t i = 0; i < t->n_fields; i++) {
            if (!t->fields[i]->dropped) {
                found |= domain_is_over(d->catalog, t->fields[i]->domain, inner);
                push_once(&types, row_type_in(d->catalog, t->fields[i]->type));
            }
        }
    }
    buf_deinit(&types);
    return found;
}

struct status *row_type_check_member(struct ddl *d, uint32_t id, type_oid type)
{
    const Sherd__V1__TypeDesc *t = catalog_type_by_id(d->catalog, id);
    return t != NULL && row_type_contains(d, type, t)
               ? status_sql(INVALID, "42P16", "composite type %s cannot be made a member of itself",
                            t->name)
               : NULL;
}

struct search {
    struct ddl *d;
    const Sherd__V1__TypeDesc *type;
    const Sherd__V1__TableDesc *table; /* found */
    const char *column;
};

static const char *column_with(const struct search *s, const Sherd__V1__TableDesc *t)
{
    for (size_t i = 0; i < t->n_columns; i++) {
        if (!t->columns[i]->dropped && row_type_contains(s->d, t->columns[i]->type, s->type)) {
            return t->columns[i]->name;
        }
    }
    return NULL;
}

static bool see_stored(void *ctx, const Sherd__V1__TableDesc *t)
{
    struct search *s = ctx;
    s->table = t;
    s->column = table_has_view(t) ? NULL : column_with(s, t);
    return s->column == NULL;
}

struct status *row_type_refuse_stored(struct ddl *d, uint32_t id)
{
    struct search s = {.d = d, .type = catalog_type_by_id(d->catalog, id)};
    bool is_table = catalog_table_by_id(d->catalog, id) != NULL;
    if (s.type != NULL) {
        each_table_mentioning(d->catalog, id, true, see_stored, &s);
    }
    return s.column == NULL
               ? NULL
               : status_new(UNSUPPORTED, "cannot alter %s \"%s\" because column \"%s.%s\" uses %s",
                            is_table ? "table" : "type", s.type->name, s.table->name, s.column,
                            is_table ? "its row type" : "it");
}

/* ---- texts ---- */

static bool is_of_table(const struct search *s)
{
    return catalog_table_by_id(s->d->catalog, s->type->id) != NULL;
}

/* Whether it casts to the type. That of a literal counts only for a table's row type. */
static bool casts_to_type(const struct search *s, const char *sql)
{
    struct id_scanner scanner = {.sql = sql};
    struct id_token token;
    bool casts = false;
    while (id_scanner_next(&scanner, &token)) {
        const char *id = (const char *)token.text.data;
        if (type_user_id(token.oid) == s->type->id && id[-1] == '#') {
            casts |= is_of_table(s) || id - sql < 5 || strncmp(id - 5, "'::\"#", 5) != 0;
        }
    }
    return casts;
}

/* Whether it fills a value of the type by position. The literals of a composite type do not count, because
 * they follow it (type_respell()). An invalid text counts as far as it can be analyzed. */
static struct status *fills_type(const struct search *s, const struct definition *def, bool *out)
{
    SCOPED_ARENA(a);
    struct analyzed_definition found;
    TRY(definition_analyze(&s->d->x->env, a, def, &found));
    *out = false;
    for (const struct trace_source *x = found.trace->sources; x != NULL; x = x->next) {
        *out |= x->id == s->type->id && x->is_filled;
    }
    for (int i = 0; i < found.literals.n && is_of_table(s); i++) {
        const struct literal *x = &found.literals.v[i];
        *out |= row_type_contains(s->d, x->type, s->type) && !slice_eq(x->text, slice_str("{}"));
    }
    /* The cast to the type of a column or a parameter is not a part of the text. */
    *out |= found.is_valid && found.value->type == TYPE_RECORD &&
            row_type_contains(s->d, def->type, s->type);
    return NULL;
}

/* Queries know the fields as they were. */
static struct status *refuse_if_spelled(void *ctx, const struct definition *def)
{
    const struct search *s = ctx;
    if (def->sources != NULL) {
        return NULL;
    }
    bool is_spelled = def->table != NULL && casts_to_type(s, *def->sql);
    if (!is_spelled) {
        TRY(fills_type(s, def, &is_spelled));
    }
    if (!is_spelled) {
        return NULL;
    }
    const char *name = def->table != NULL     ? def->table->name
                       : def->routine != NULL ? def->routine->name
                                              : def->domain->name;
    return status_hint(status_sql(CONSTRAINT, "2BP01",
                                  "type %s cannot change because \"%s\" may read its values",
                                  s->type->name, name),
                       "Drop the constraint, default or index, and make it again.");
}

struct status *row_type_refuse_spelled(struct ddl *d, uint32_t id)
{
    struct search s = {.d = d, .type = catalog_type_by_id(d->catalog, id)};
    if (s.type == NULL) {
        return NULL;
    }
    struct mentioners all = mentioners_of(d->catalog, d->a, &id, 1, true);
    for (int i = 0; i < all.n; i++) {
        if (all.v[i].database_id == d->x->env.database_id && hit_sequence(&all.v[i]) == NULL) {
            TRY(definitions_each(all.v[i].desc, refuse_if_spelled, &s));
        }
    }
    return NULL;
}
