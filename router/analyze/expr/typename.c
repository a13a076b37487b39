/* TypeName nodes to type oids and typmods, and small helpers over name lists. */
#include "analyze/analyze.h"
#include "analyze/rights.h"
#include "spatial_refusal.h"

#include "catalog/definition.h"
#include "catalog/extension.h"
#include "catalog/derived/system_row_types.h"
#include "extension_call.h"
#include "sql/spatial/typmod.h"

#include <stdlib.h>

static struct status *unknown_type(struct analyzer *z, const PgQuery__TypeName *t)
{
    TRY(t->n_names > 0 ? at(z, spatial_refuse_type(z, name_last(t->names, t->n_names)), t->location)
                       : NULL);
    const char *schema = t->n_names == 2 ? node_string(t->names[0]) : NULL;
    const char *name = name_last(t->names, t->n_names);
    struct status *st = status_sql(NOT_FOUND, "42704", "type \"%s%s%s\" does not exist",
                                   schema != NULL ? schema : "", schema != NULL ? "." : "", name);
    return at(z, st, t->location);
}

/* The text of a modifier that is an identifier or a simple constant, else NULL. */
static const char *modifier_word(struct analyzer *z, const PgQuery__Node *n)
{
    if (n->node_case == PG_QUERY__NODE__NODE_COLUMN_REF && n->column_ref->n_fields == 1 &&
        n->column_ref->fields[0]->node_case == PG_QUERY__NODE__NODE_STRING) {
        return n->column_ref->fields[0]->string->sval;
    }
    switch (n->node_case == PG_QUERY__NODE__NODE_A_CONST ? n->a_const->val_case : 0) {
    case PG_QUERY__A__CONST__VAL_IVAL:
        return arena_printf(z->a, "%d", n->a_const->ival->ival);
    case PG_QUERY__A__CONST__VAL_FVAL:
        return n->a_const->fval->fval;
    case PG_QUERY__A__CONST__VAL_SVAL:
        return n->a_const->sval->sval;
    default:
        return NULL;
    }
}

/* The first modifier of geometry and geography is a word such as Point, and the second a number. */
static struct status *spatial_modifier(struct analyzer *z, const char *word, size_t place,
                                       int32_t *out)
{
    if (place == 0) {
        return spatial_typmod_word(slice_str(word), out);
    }
    struct datum number;
    TRY(type_input(z->a, NULL, TYPE_INT4, -1, slice_str(word), &number));
    *out = (int32_t)number.i;
    return NULL;
}

static struct status *typmods(struct analyzer *z, const PgQuery__TypeName *t, type_oid type,
                              int32_t *out)
{
    *out = -1;
    if (t->n_typmods == 0) {
        return NULL;
    }
    int32_t mods[8];
    if (t->n_typmods > 8) {
        return at(z, status_sql(INVALID, "22023", "too many type modifiers"), t->location);
    }
    for (size_t i = 0; i < t->n_typmods; i++) {
        const PgQuery__Node *n = t->typmods[i];
        const char *word = type_is_spatial(type) ? modifier_word(z, n) : NULL;
        if (word != NULL) {
            TRY(at(z, spatial_modifier(z, word, i, &mods[i]), t->location));
            continue;
        }
        if (n->node_case != PG_QUERY__NODE__NODE_A_CONST ||
            n->a_const->val_case != PG_QUERY__A__CONST__VAL_IVAL) {
            return at(z,
                      status_sql(INVALID, "42601",
                                 "type modifiers must be simple constants or identifiers"),
                      t->location);
        }
        mods[i] = n->a_const->ival->ival;
    }
    return at(z, type_typmod(type, mods, (int)t->n_typmods, out), t->location);
}

/* ---- users' types ---- */

void literal_add(struct literals *l, struct literal x)
{
    if (l->n == l->cap) {
        int cap = l->cap == 0 ? 8 : l->cap * 2;
        l->v = arena_grow(l->a, l->v, sizeof(*l->v) * (size_t)l->cap, sizeof(*l->v) * (size_t)cap);
        l->cap = cap;
    }
    l->v[l->n++] = x;
}

void literal_note(struct literals *l, const struct expr *e, type_oid to)
{
    if (e->kind != EXPR_CONST || e->type != TYPE_UNKNOWN || e->value.is_null ||
        !(type_is_user(to) || type_names_object(to) || to == TYPE_REGROLE ||
          type_element(to) == TYPE_REGROLE || to == TYPE_INTERVAL || to == TYPE_INTERVAL_ARRAY ||
          (type_input_reads(to) & IO_NOW) != 0) ||
        e->location < 0) {
        return;
    }
    literal_add(l, (struct literal){e->location, to, arena_copy(l->a, datum_slice(&e->value)), 0});
}

const char *type_text(struct analyzer *z, type_oid type, int32_t typmod)
{
    return type_shown(z->a, z->env->io, type, typmod);
}

/* The domains of information_schema stand for the types that they are over; 0: none of them. */
static type_oid standard_domain(const char *schema, const char *name)
{
    static const struct {
        const char *name;
        type_oid type;
    } domains[] = {{"cardinal_number", TYPE_INT4},
                   {"character_data", TYPE_VARCHAR},
                   {"sql_identifier", TYPE_NAME},
                   {"time_stamp", TYPE_TIMESTAMPTZ},
                   {"yes_or_no", TYPE_VARCHAR}};
    for (size_t i = 0; schema != NULL && i < sizeof(domains) / sizeof(domains[0]); i++) {
        if (strcmp(schema, "information_schema") == 0 && strcmp(name, domains[i].name) == 0) {
            return domains[i].type;
        }
    }
    return 0;
}

static struct status *find_type(struct analyzer *z, const PgQuery__TypeName *t, type_oid *out)
{
    const char *name = name_last(t->names, t->n_names);
    const char *schema = t->n_names > 1 ? node_string(t->names[t->n_names - 2]) : NULL;
    const struct type_info *ti = schema == NULL || strcmp(schema, "pg_catalog") == 0
                                     ? type_find_name(slice_str(name))
                                     : type_find(standard_domain(schema, name));
    type_oid single = ti == NULL ? 0 : ti->element != 0 ? ti->element : ti->oid;
    /* Earlier releases lacked these, so a user's type of that name goes first. */
    if ((single == TYPE_CSTRING || single == TYPE_REGOPER || single == TYPE_REGCOLLATION ||
         single == TYPE_CID) &&
        schema == NULL && type_desc_named(z->env, NULL, name, &(bool){false}) != NULL) {
        ti = NULL;
    }
    if (ti != NULL) {
        *out = ti->oid;
        return single == TYPE_CID ? at(z, need_feature(z, FEATURE_CID), t->location) : NULL;
    }
    if ((*out = extension_type(z->env, schema, name)) != 0) {
        extension_needed(z, *out);
        return NULL;
    }
    bool is_array = false;
    looks_up(z);
    const Sherd__V1__TypeDesc *d = type_desc_named(z->env, schema, name, &is_array);
    if (d == NULL) {
        return unknown_type(z, t);
    }
    if (schema != NULL) {
        TRY(at(z, rights_of_name(z, d->schema_id), t->location));
    }
    query_types(z->q, d);
    *out = is_array ? type_array(type_desc_oid(d)) : type_desc_oid(d);
    return NULL;
}

struct status *typename_resolve(struct analyzer *z, const PgQuery__TypeName *t, type_oid *out_type,
                                int32_t *out_typmod)
{
    type_oid domain;
    return typename_declared(z, t, out_type, out_typmod, &domain);
}

/* What a domain, or an array of one, is over. */
static struct status *below_domain(struct analyzer *z, const PgQuery__TypeName *t, type_oid domain,
                                   type_oid *out_type, int32_t *out_typmod, type_oid *out_domain)
{
    const Sherd__V1__TypeDesc *d = catalog_type_by_id(z->env->catalog, type_user_id(domain));
    bool is_array = type_element(domain) != 0 || t->n_array_bounds > 0;
    if (is_array && type_array(d->base_type) == 0) {
        return unsupported(z, t->location, "arrays of domain %s", d->name);
    }
    *out_domain = is_array && type_element(domain) == 0 ? type_array(domain) : domain;
    *out_type = is_array ? type_array(d->base_type) : d->base_type;
    *out_typmod = d->typmod;
    return NULL;
}

struct status *typename_declared(struct analyzer *z, const PgQuery__TypeName *t, type_oid *out_type,
                                 int32_t *out_typmod, type_oid *out_domain)
{
    *out_domain = 0;
    if (t->pct_type || t->setof) {
        return unsupported(z, t->location, "%s", t->setof ? "SETOF types" : "%TYPE references");
    }
    if (t->n_names == 0) {
        const struct type_info *ti = type_find(t->type_oid);
        if (ti == NULL) {
            return unknown_type(z, t);
        }
        *out_type = t->type_oid;
        *out_typmod = t->typemod > 0 ? t->typemod : -1;
        return NULL;
    }
    type_oid type = 0;
    TRY(find_type(z, t, &type));
    if (t->n_typmods > 0 && type_is_user(type)) {
        return at(z,
                  status_sql(INVALID, "42601", "type modifier is not allowed for type \"%s\"",
                             name_last(t->names, t->n_names)),
                  t->location);
    }
    if (type_is_user(type) && type_user_kind(type) / 2 == USER_DOMAIN / 2) {
        return below_domain(z, t, type, out_type, out_typmod, out_domain);
    }
    TRY(typmods(z, t, type, out_typmod));
    if (t->n_array_bounds > 0 && type_element(type) == 0) {
        if (type_array(type) == 0) {
            return unsupported(z, t->location, "arrays of type %s", type_text(z, type, -1));
        }
        type = type_array(type);
    }
    *out_type = type;
    return NULL;
}

/* ---- functions and common types, with users' types in the errors ---- */

static bool has_user_type(const type_oid *types, int n)
{
    for (int i = 0; i < n; i++) {
        if (type_is_user(types[i])) {
            return true;
        }
    }
    return false;
}

struct status *resolve_func(struct analyzer *z, const char *schema, struct slice name,
                            const type_oid *args, int nargs, bool star, const struct func_def **out,
                            type_oid *out_args, type_oid *out_result)
{
    struct status *st =
        extension_resolve(z, schema, name, false, args, nargs, star, out, out_args, out_result);
    bool is_unknown = st != NULL && strcmp(st->sqlstate, "42883") == 0;
    bool is_many = st != NULL && strcmp(st->sqlstate, "42725") == 0;
    if (is_unknown || is_many) {
        if (schema != NULL) {
            name = slice_str(
                arena_printf(z->a, "%s.%.*s", schema, (int)name.len, (const char *)name.data));
        }
        status_free(st);
        return func_unknown(z->env->io, name, args, nargs, is_many);
    }
    return st;
}

struct status *resolve_op(struct analyzer *z, struct slice op, type_oid left, type_oid right,
                          const struct func_def **out, type_oid *out_left, type_oid *out_right,
                          type_oid *out_result)
{
    TRY(spatial_refuse_operator(z, op, left, right));
    struct status *st =
        extension_resolve_op(z, op, left, right, out, out_left, out_right, out_result);
    if (st != NULL && (type_is_user(left) || type_is_user(right))) {
        bool is_many = strcmp(st->sqlstate, "42725") == 0;
        status_free(st);
        return func_unknown_op(z->env->io, op, left, right, is_many);
    }
    return st;
}

/* Among rows of other types, those of a system relation count as records, which they once were. */
static const type_oid *with_system_records(struct analyzer *z, const type_oid *types, int count)
{
    int first = 0;
    while (first < count && !(type_is_system_row(types[first]) && type_is_row(types[first]))) {
        first++;
    }
    if (first == count) {
        return types;
    }
    type_oid *plain = ARENA_ARRAY(z->a, type_oid, count);
    bool is_mixed = false;
    for (int i = 0; i < count; i++) {
        is_mixed |= type_is_record(types[i]) && types[i] != types[first];
        plain[i] = type_is_system_row(types[i]) && type_is_row(types[i]) ? TYPE_RECORD : types[i];
    }
    return is_mixed ? plain : types;
}

struct status *resolve_common(struct analyzer *z, const type_oid *types, int count,
                              const char *what, type_oid *out)
{
    types = with_system_records(z, types, count);
    struct status *st = type_common(types, count, what, out);
    if (st == NULL || !has_user_type(types, count)) {
        return st;
    }
    type_oid first = TYPE_UNKNOWN;
    for (int i = 0; i < count; i++) { /* the pair that was told of */
        type_oid pair[2] = {first, types[i]}, common;
        if (first != TYPE_UNKNOWN && types[i] != TYPE_UNKNOWN &&
            status_consume(type_common(pair, 2, what, &common))) {
            status_free(st);
            return type_unmatched(z->env->io, what, first, types[i]);
        }
        first = first == TYPE_UNKNOWN ? types[i] : first;
    }
    return st;
}
