/*
 * USING and operator classes. Besides the classes of opclass.c, each type that has an order has
 * classes named after it, such as int4_ops and int4_minmax_ops: all of them mean that order.
 */
#include "index_method.h"

#include "analyze/expr/comparable.h"
#include "catalog/names.h"
#include "catalog/opclass.h"
#include "ddl/extension.h"
#include "router_internal.h"
#include "vector_build.h"

enum { INDEX_COLUMNS_MAX = 32 };

/* The first of a method is the default. */
static const struct spelling {
    const char *method, *before, *after;
} spellings[] = {
    {"btree", "", "_ops"},
    {"hash", "", "_ops"},
    {"hash", "", "_pattern_ops"},
    {"gin", "", "_ops"},
    {"gist", "gist_", "_ops"},
    {"brin", "", "_minmax_ops"},
    {"brin", "", "_minmax_multi_ops"},
    {"brin", "", "_bloom_ops"},
};

/* What a type is called in the names of its classes. */
static const char *stem_of(type_oid type)
{
    const struct type_info *t = type_find(type_compared_as(type));
    if (range_subtype(type) != 0) {
        return opclass_takes(&(struct opclass){.type = TYPE_ANYRANGE}, type) ? "range"
                                                                             : "multirange";
    }
    return t->element != 0      ? "array"
           : t->category == 'E' ? "enum"
           : type_is_row(type)  ? "record"
                                : t->name;
}

static bool has_order_class(struct ddl *d, const char *method, const Sherd__V1__ColumnDesc *c)
{
    if (strcmp(method, "hash") == 0 ? !type_has_order(c->type) : !type_is_key(c->type)) {
        return false;
    }
    if (strcmp(method, "btree") == 0 || strcmp(method, "hash") == 0) {
        return true;
    }
    bool is_simple = type_element(c->type) == 0 && range_subtype(c->type) == 0 &&
                     !type_is_row(c->type) && c->type != TYPE_JSONB;
    return is_simple && (strcmp(method, "brin") == 0 ||
                         extension_is_created(&d->x->env, extension_of_method(method)));
}

static struct status *not_accepted(struct ddl *d, const char *name, type_oid type)
{
    return status_sql(INVALID, "42804", "operator class \"%s\" does not accept data type %s", name,
                      type_shown(d->a, d->x->env.io, type, -1));
}

/* The stem of a class's name that is spelled so, or NULL. */
static const char *stem_in(struct arena *a, const struct spelling *s, const char *name)
{
    size_t len = strlen(name), before = strlen(s->before), after = strlen(s->after);
    bool fits = len > before + after && strncmp(name, s->before, before) == 0 &&
                strcmp(name + len - after, s->after) == 0;
    return fits ? arena_strndup(a, name + before, len - before - after) : NULL;
}

static struct status *check_order_class(struct ddl *d, const char *method, const char *name,
                                        const Sherd__V1__ColumnDesc *c, bool *out_default)
{
    int nth = 0;
    bool names_method =
        c->type == TYPE_HSTORE || c->type == TYPE_GEOMETRY || c->type == TYPE_GEOGRAPHY;
    if (names_method &&
        strcmp(name, arena_printf(d->a, "%s_%s_ops", method, stem_of(c->type))) == 0) {
        name += strlen(method) + 1;
    }
    for (size_t i = 0; i < sizeof(spellings) / sizeof(*spellings); i++) {
        bool is_of_method = strcmp(spellings[i].method, method) == 0;
        const char *stem = is_of_method ? stem_in(d->a, &spellings[i], name) : NULL;
        nth += is_of_method;
        if (stem == NULL) {
            continue;
        }
        const struct type_info *named = type_find_name(slice_str(stem));
        bool is_own = strcmp(stem, stem_of(c->type)) == 0;
        if (is_own ||
            (named != NULL && type_compared_as(named->oid) == type_compared_as(c->type))) {
            *out_default = is_own && nth == 1;
            if (has_order_class(d, method, c)) {
                return NULL;
            }
        } else if (named != NULL || strcmp(stem, "array") == 0) {
            return not_accepted(d, name, c->type);
        }
    }
    return status_sql(NOT_FOUND, "42704",
                      "operator class \"%s\" does not exist for access method \"%s\"", name,
                      method);
}

/* Whether PostgreSQL has an operator class of this method for the geometric type. */
static bool is_geometric_search(const char *method, type_oid type)
{
    bool is_gist = strcmp(method, "gist") == 0, is_tree = is_gist || strcmp(method, "spgist") == 0;
    return type == TYPE_BOX ? is_tree || strcmp(method, "brin") == 0
           : type == TYPE_CIRCLE ? is_gist
                                 : is_tree && (type == TYPE_POINT || type == TYPE_POLYGON);
}

static struct status *resolve_class(struct ddl *d, const Sherd__V1__TableDesc *t,
                                    Sherd__V1__IndexDesc *ix, size_t i)
{
    Sherd__V1__IndexColumn *ic = ix->columns[i];
    const Sherd__V1__ColumnDesc *c = t->columns[ic->ordinal];
    const char *method = access_method_find(ix->method)->name;
    const struct opclass *known = index_opclass(t, ix, i);
    bool is_default = known != NULL && known->is_default;
    enum extension from = extension_of_class(t, ix, i);
    extension_note_use(d, from);
    if (known != NULL && (from == EXTENSION_NONE || extension_is_created(&d->x->env, from))) {
        TRY(opclass_takes(known, c->type) ? NULL : not_accepted(d, known->name, c->type));
        ix->inverted |= known->terms != NULL && ix->exclude_method[0] == '\0';
    } else if (is_geometric_search(method, c->type)) {
        return status_hint(
            status_new(UNSUPPORTED, "an index with access method \"%s\" on type %s is not supported",
                       method, type_shown(d->a, d->x->env.io, c->type, -1)),
            "Leave the index out: queries find the same rows by a scan. For indexed searches, use "
            "the type geometry of the extension postgis.");
    } else if (ic->opclass[0] != '\0') {
        TRY(check_order_class(d, method, ic->opclass, c, &is_default));
    } else if (!has_order_class(d, method, c)) {
        return status_hint(
            status_sql(NOT_FOUND, "42704",
                       "data type %s has no default operator class for access method \"%s\"",
                       type_shown(d->a, d->x->env.io, c->type, -1), method),
            "You must specify an operator class for the index or define a default operator class "
            "for the data type.");
    }
    if (is_default && ic->opclass_options[0] == '\0') { /* it follows a change of the type */
        ic->opclass = arena_strdup(d->a, "");
    }
    return NULL;
}

struct status *index_resolve_classes(struct ddl *d, const Sherd__V1__TableDesc *t,
                                     Sherd__V1__IndexDesc *ix)
{
    ix->inverted = strcmp(ix->method, "gin") == 0 ||
                   extension_of(access_method_find(ix->method)->oid) == EXTENSION_VECTOR;
    for (size_t i = 0; i < ix->n_columns; i++) {
        TRY(resolve_class(d, t, ix, i));
    }
    return vector_index_check(t, ix);
}

/* What the statement asks for and the method lacks in PostgreSQL, or NULL. */
static const char *lacking(const struct access_method *m, const PgQuery__IndexStmt *s)
{
    if (m->oid == AM_BTREE) {
        return NULL;
    }
    bool is_unique = s->unique && s->n_exclude_op_names == 0; /* not WITHOUT OVERLAPS */
    if (is_unique || (s->n_index_including_params > 0 && !m->has_include)) {
        return is_unique ? "unique indexes" : "included columns";
    }
    for (size_t i = 0; i < s->n_index_params; i++) {
        const PgQuery__IndexElem *e = s->index_params[i]->index_elem;
        if (e->ordering > PG_QUERY__SORT_BY_DIR__SORTBY_DEFAULT) {
            return "ASC/DESC options";
        }
        if (e->nulls_ordering > PG_QUERY__SORT_BY_NULLS__SORTBY_NULLS_DEFAULT) {
            return "NULLS FIRST/LAST options";
        }
    }
    return s->n_index_params > 1 && !m->has_many_columns ? "multicolumn indexes" : NULL;
}

/* They size the signatures and summaries of PostgreSQL, which are not made here: kept to be shown. */
static struct status *class_options(struct ddl *d, const char *method, const PgQuery__IndexElem *e,
                                    Sherd__V1__IndexColumn *ic)
{
    const char *known = strcmp(method, "gist") == 0 ? " siglen numranges "
                        : strcmp(method, "brin") == 0
                            ? " values_per_range n_distinct_per_range false_positive_rate "
                            : NULL;
    for (size_t i = 0; i < e->n_opclassopts; i++) {
        const PgQuery__DefElem *o = e->opclassopts[i]->def_elem;
        if (known == NULL) {
            return status_new(INVALID, "operator class %s has no options", ic->opclass);
        }
        if (strstr(known, arena_printf(d->a, " %s ", o->defname)) == NULL) {
            return status_new(INVALID, "unrecognized parameter \"%s\"", o->defname);
        }
        ic->opclass_options =
            arena_printf(d->a, "%s%s%s=%s", ic->opclass_options, i > 0 ? ", " : "",
                         quote_name(d->a, o->defname), quote_literal(d->a, option_text(d, o)));
    }
    return NULL;
}

struct status *index_set_method(struct ddl *d, const Sherd__V1__TableDesc *t,
                                const PgQuery__IndexStmt *s, Sherd__V1__IndexDesc *ix)
{
    const struct access_method *m =
        access_method_find(s->access_method != NULL ? s->access_method : "");
    if (m == NULL || (extension_of(m->oid) != EXTENSION_NONE &&
                      !extension_is_created(&d->x->env, extension_of(m->oid)))) {
        return status_sql(NOT_FOUND, "42704", "access method \"%s\" does not exist",
                          s->access_method);
    }
    const char *lack = lacking(m, s);
    if (lack != NULL) {
        return status_new(UNSUPPORTED, "access method \"%s\" does not support %s", m->name, lack);
    }
    if (ix->n_columns > INDEX_COLUMNS_MAX) {
        return status_sql(LIMIT, "54011", "cannot use more than %d columns in an index",
                          INDEX_COLUMNS_MAX);
    }
    ix->method = arena_strdup(d->a, m->oid == AM_BTREE ? "" : m->name);
    for (size_t i = 0; i < ix->n_columns; i++) {
        const PgQuery__IndexElem *e = s->index_params[i]->index_elem;
        if (e->n_opclass > 0) {
            ix->columns[i]->opclass = arena_strdup(d->a, node_str(e->opclass[e->n_opclass - 1]));
            TRY(class_options(d, m->name, e, ix->columns[i]));
        }
    }
    return index_resolve_classes(d, t, ix);
}
