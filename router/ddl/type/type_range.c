/*
 * CREATE TYPE ... AS RANGE. It makes two descriptors, the range's and its multirange's, with ids
 * that tell the subtype (sql/types.h): shards and function resolution need no catalog for them.
 */
#include "type.h"

#include "analyze/expr/collate.h"
#include "catalog/collation.h"
#include "catalog/names.h"

enum { SUBTYPE, OPCLASS, COLLATION, CANONICAL, DIFF, MULTIRANGE, OPTIONS };

static struct status *read_options(const PgQuery__CreateRangeStmt *s,
                                   const PgQuery__TypeName **given)
{
    static const char *const names[OPTIONS] = {"subtype",      "subtype_opclass",
                                               "collation",    "canonical",
                                               "subtype_diff", "multirange_type_name"};
    for (size_t i = 0; i < s->n_params; i++) {
        const PgQuery__DefElem *e = s->params[i]->def_elem;
        int o = 0;
        while (o < OPTIONS && strcmp(names[o], e->defname) != 0) {
            o++;
        }
        if (o == OPTIONS) {
            return status_sql(INVALID, "42601", "type attribute \"%s\" not recognized", e->defname);
        }
        if (given[o] != NULL) {
            return status_sql(INVALID, "42601", "conflicting or redundant options");
        }
        if (e->arg == NULL || e->arg->node_case != PG_QUERY__NODE__NODE_TYPE_NAME) {
            return status_sql(INVALID, "42601", "argument of %s must be a name", e->defname);
        }
        given[o] = e->arg->type_name;
    }
    if (given[CANONICAL] != NULL) {
        return status_hint(status_new(UNSUPPORTED, "CANONICAL of a range type is not supported"),
                           "Leave it out, and write the bounds in one form.");
    }
    return given[SUBTYPE] != NULL
               ? NULL
               : status_sql(INVALID, "42601", "type attribute \"subtype\" is required");
}

/* Bounds have the order of their type, texts that of their bytes. */
static struct status *check_order(struct ddl *d, const PgQuery__TypeName *const *given,
                                  type_oid subtype, uint32_t *out_collation)
{
    const char *own = arena_printf(d->a, "%s_ops",
                                   type_element(subtype) != 0
                                       ? "array"
                                       : type_find(type_compared_as(subtype))->name),
               *locale;
    if (given[OPCLASS] != NULL &&
        strcmp(name_last(given[OPCLASS]->names, given[OPCLASS]->n_names), own) != 0) {
        return status_hint(
            status_new(UNSUPPORTED, "a SUBTYPE_OPCLASS other than %s is not supported", own),
            "Leave it out.");
    }
    if (given[COLLATION] != NULL && type_collation(subtype) == 0) {
        return status_sql(INVALID, "42809",
                          "range collation specified but subtype does not support collation");
    }
    if (given[COLLATION] != NULL) {
        TRY(collation_find(&d->x->env, given[COLLATION]->names, given[COLLATION]->n_names,
                           out_collation));
    }
    TRY(collation_sorts_by(&d->x->env, d->a, subtype, *out_collation, &locale));
    return locale == NULL && !type_is_user(*out_collation)
               ? NULL
               : status_hint(
                     status_new(UNSUPPORTED, "a range type with this collation is not supported"),
                     "Give it COLLATION = \"C\".");
}

/* Only PostgreSQL's GiST indexes call it: it is checked, and kept for dumps. */
static struct status *diff_function(struct ddl *d, const PgQuery__TypeName *name, type_oid subtype,
                                    uint32_t *out)
{
    struct slice called = slice_str(name_last(name->names, name->n_names));
    type_oid args[] = {subtype, subtype}, wanted[2], result;
    const struct func_def *f;
    TRY(func_resolve(called, args, 2, false, &f, wanted, &result));
    if (f->args[0] != subtype || f->args[1] != subtype) {
        return func_unknown(d->x->env.io, called, args, 2, false);
    }
    *out = f->id;
    return result == TYPE_FLOAT8
               ? NULL
               : status_sql(
                     INVALID, "42P17",
                     "range subtype diff function %s(%s, %s) must return type double precision",
                     f->name, type_format(d->a, subtype, -1), type_format(d->a, subtype, -1));
}

/* "timerange" has "timemultirange", "span" has "span_multirange". */
static struct type_ref multirange_name(struct ddl *d, struct type_ref r)
{
    const char *word = strstr(r.name, "range");
    r.name = word != NULL ? arena_printf(d->a, "%.*smulti%s", (int)(word - r.name), r.name, word)
                          : arena_printf(d->a, "%s_multirange", r.name);
    return r;
}

struct status *ddl_create_range(struct ddl *d, const PgQuery__CreateRangeStmt *s)
{
    const PgQuery__TypeName *given[OPTIONS] = {0};
    struct type_ref name = type_ref_of(s->type_name, s->n_type_name);
    Sherd__V1__TypeDesc *range, *multi;
    type_oid subtype, domain;
    int32_t typmod;
    d->tag = "CREATE TYPE";
    TRY(read_options(s, given));
    TRY(resolve_declared(d, given[SUBTYPE], &subtype, &typmod, &domain));
    int code = range_subtype_code(subtype);
    if (code < 0 || domain != 0) {
        return status_hint(
            status_new(UNSUPPORTED, "ranges of type %s are not supported",
                       type_shown(d->a, d->x->env.io, domain != 0 ? domain : subtype, -1)),
            "Use a built-in scalar type, or an array of one.");
    }
    TRY(type_begin(d, name, SHERD__V1__TYPE_KIND__TYPE_KIND_RANGE, 2 * RANGE_CODES, &range));
    range->id += ((uint32_t)code - range->id) % RANGE_CODES;
    TRY(check_order(d, given, subtype, &range->collation));
    TRY(given[DIFF] != NULL ? diff_function(d, given[DIFF], subtype, &range->subtype_diff) : NULL);
    name = given[MULTIRANGE] != NULL
               ? type_ref_of(given[MULTIRANGE]->names, given[MULTIRANGE]->n_names)
               : multirange_name(d, name);
    TRY(type_begin(d, name, SHERD__V1__TYPE_KIND__TYPE_KIND_MULTIRANGE, 1, &multi));
    if (multi->schema_id == range->schema_id && strcmp(multi->name, range->name) == 0) {
        return status_sql(ALREADY_EXISTS, "42710", "type \"%s\" already exists", multi->name);
    }
    multi->id = range->id + RANGE_CODES;
    multi->base_type = range->base_type = subtype;
    type_put_new(d, range);
    type_put_new(d, multi);
    return ddl_apply(d);
}
