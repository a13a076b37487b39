/* Values of composite types: made of rows, taken apart, and with another field. */
#include "analyze/analyze.h"
#include "analyze/parse/trace.h"
#include "analyze/refusal.h"
#include "analyze/select.h"
#include "analyze/view.h"
#include "catalog/derived/system_row_types.h"
#include "catalog/inherit.h"
#include "collate.h"
#include "record.h"
#include "row_address.h"
#include "row_layouts.h"

static const Sherd__V1__TypeDesc *desc_of(struct analyzer *z, type_oid type)
{
    const Sherd__V1__TypeDesc *t = catalog_type_by_id(z->env->catalog, type_user_id(type));
    if (t != NULL) {
        query_types(z->q, t);
        trace_field(z, type, NULL);
    }
    return t;
}

static struct expr *ordinal_const(struct analyzer *z, size_t i)
{
    struct expr *e = expr_const(z->a, TYPE_INT4, datum_int((int64_t)i));
    e->typmod = e->location = -1;
    return e;
}

static struct expr *row_call(struct analyzer *z, const struct expr *at_expr, uint32_t func,
                             type_oid type, int32_t typmod, int n, struct expr **args)
{
    struct expr *e = expr_call(z->a, func_by_id(func), type, n, args);
    e->is_implied = true;
    e->typmod = typmod;
    e->location = at_expr->location;
    return fold(z, e);
}

static struct expr *field_of(struct analyzer *z, struct expr *row, const Sherd__V1__TypeDesc *t,
                             size_t i)
{
    struct expr *e = row_field(z, row, (int)i, t->fields[i]->type, t->fields[i]->typmod);
    e = collate_declared(z, e, collation_of_field(z->env->catalog, t, i));
    e->domain = t->fields[i]->domain != 0 ? DOMAIN_LOST : e->type;
    return e;
}

bool composite_fields(struct analyzer *z, struct expr *e, struct target_list *out)
{
    const Sherd__V1__TypeDesc *t = type_is_row(e->type) ? desc_of(z, e->type) : NULL;
    if (t == NULL) {
        return false;
    }
    *out = (struct target_list){.exprs = ARENA_ARRAY(z->a, struct expr *, t->n_fields + 1),
                                .names = ARENA_ARRAY(z->a, const char *, t->n_fields + 1)};
    for (size_t i = 0; i < t->n_fields; i++) {
        const char *name = view_field(z->env->view, t, i);
        if (!t->fields[i]->dropped && name != NULL) {
            out->names[out->n] = name;
            out->exprs[out->n++] = field_of(z, e, t, i);
        }
    }
    return true;
}

static struct status *cannot_cast(struct analyzer *z, const struct expr *e, type_oid to,
                                  const char *detail)
{
    struct status *st =
        status_sql(INVALID, "42846", "cannot cast type record to %s", type_text(z, to, -1));
    return at(z, status_detail(st, "%s", detail), e->location);
}

/* In a table's definitions, its whole row is a record. It fills the row type of another table by names, since
 * an ancestor's columns may be in another order. This must not change with ATTACH or DETACH. */
static bool fills_by_name(const struct analyzer *z, const struct expr *e, type_oid to)
{
    const Sherd__V1__TableDesc *table = record_table(z, e);
    return table != NULL && table->id != type_user_id(to) &&
           catalog_table_by_id(z->env->catalog, type_user_id(to)) != NULL;
}

/* Whether e is the whole row of a table whose columns are always the fields of t. */
static bool follows_type(const struct analyzer *z, const struct expr *e,
                         const Sherd__V1__TypeDesc *t)
{
    const Sherd__V1__TableDesc *table = record_table(z, e);
    return table != NULL && (table->id == t->id || table->of_type == t->id);
}

static struct status *match_by_name(struct analyzer *z, const struct expr *e,
                                    const Sherd__V1__TypeDesc *t, struct target_list *io)
{
    struct target_list matched = {0};
    for (size_t i = 0; i < t->n_fields; i++) {
        const char *name = t->fields[i]->name;
        int k = 0;
        if (t->fields[i]->dropped) {
            continue;
        }
        while (k < io->n && strcmp(io->names[k], name) != 0) {
            k++;
        }
        if (k == io->n) {
            return refuse_use(z->env, cannot_cast(z, e, type_desc_oid(t),
                                                  arena_printf(z->a, "Input has no column \"%s\".", name)));
        }
        TRY(target_add(z, &matched, io->exprs[k], name));
    }
    *io = matched;
    return NULL;
}

struct status *composite_coerce(struct analyzer *z, struct expr *e, type_oid to,
                                enum cast_context cc, struct expr **out)
{
    const Sherd__V1__TypeDesc *t = desc_of(z, to);
    struct target_list given;
    if (t == NULL || !record_given(z, e, &given)) {
        return at(
            z, status_sql(INVALID, "42846", "cannot cast type record to %s", type_text(z, to, -1)),
            e->location);
    }
    struct expr **args = ARENA_ARRAY(z->a, struct expr *, t->n_fields + 1);
    int used = 0;
    row_layouts_note_filled(z, to);
    if (fills_by_name(z, e, to)) {
        TRY(match_by_name(z, e, t, &given));
    } else if (!follows_type(z, e, t)) {
        trace_filled(z, to);
    }
    for (size_t i = 0; i < t->n_fields; i++) {
        const Sherd__V1__TypeField *f = t->fields[i];
        bool is_known = view_field(z->env->view, t, i) != NULL;
        if (f->dropped || !is_known) {
            used += is_known && used < given.n; /* dropped since the view was made */
            args[i] = expr_null(z->a, f->type, f->typmod);
            continue;
        }
        if (used == given.n) {
            return cannot_cast(z, e, to, "Input has too few columns.");
        }
        struct expr *x = given.exprs[used++];
        if (!cast_exists(x->type, f->type, cc)) {
            return cannot_cast(z, e, to,
                               arena_printf(z->a, "Cannot cast type %s to %s in column %d.",
                                            type_text(z, x->type, -1), type_text(z, f->type, -1),
                                            used));
        }
        TRY(coerce(z, x, f->type, f->typmod, cc, &args[i]));
        TRY(f->domain != 0 ? domain_coerce(z, args[i], f->domain, &args[i]) : NULL);
    }
    if (used < given.n) {
        return cannot_cast(z, e, to, "Input has too many columns.");
    }
    *out = row_unless_null(z, e, row_call(z, e, ROW_MAKE, to, -1, (int)t->n_fields, args));
    return NULL;
}

struct expr *composite_as_record(struct analyzer *z, struct expr *e)
{
    struct target_list l;
    return composite_fields(z, e, &l)
               ? row_unless_null(z, e, record_make(z, l.n, l.exprs, l.names, e->location))
               : e;
}

/* A row of a system relation as one of its twin, by the names of the fields. Any other composite type
 * takes it by position, as it takes a record: applications have declared such types in its place. */
static struct expr *system_row_as(struct analyzer *z, struct expr *e, type_oid to)
{
    const Sherd__V1__TypeDesc *from = desc_of(z, e->type), *t = desc_of(z, to);
    if (!type_is_system_row(to)) {
        struct expr *row = NULL;
        struct status *st = composite_coerce(z, composite_as_record(z, e), to, CAST_EXPLICIT, &row);
        return status_consume(st) ? NULL : row;
    }
    if (!types_are_same(&e->type, &to, 1)) {
        return NULL;
    }
    struct expr **args = ARENA_ARRAY(z->a, struct expr *, t->n_fields + 1);
    for (size_t i = 0; i < t->n_fields; i++) {
        const Sherd__V1__TypeField *f = t->fields[i];
        args[i] = expr_null(z->a, f->type, f->typmod);
        for (size_t k = 0; k < from->n_fields; k++) {
            if (strcmp(from->fields[k]->name, f->name) == 0 &&
                status_consume(coerce(z, field_of(z, e, from, k), f->type, -1, CAST_ASSIGNMENT, &args[i]))) {
                return NULL;
            }
        }
    }
    return row_unless_null(z, e, row_call(z, e, ROW_MAKE, to, -1, (int)t->n_fields, args));
}

struct expr *composite_as_ancestor(struct analyzer *z, struct expr *e, type_oid to)
{
    if (type_is_system_row(e->type)) {
        return system_row_as(z, e, to);
    }
    const Sherd__V1__TableDesc *above = catalog_table_by_id(z->env->catalog, type_user_id(to));
    int n = 0;
    const Sherd__V1__TableDesc **all =
        above != NULL ? table_and_below(z->env->catalog, z->a, above, &n) : NULL;
    while (n > 0 && all[n - 1]->id != type_user_id(e->type)) {
        n--;
    }
    if (n == 0) {
        return NULL;
    }
    const Sherd__V1__TypeDesc *from = desc_of(z, e->type), *t = desc_of(z, to);
    struct expr **args = ARENA_ARRAY(z->a, struct expr *, t->n_fields + 1);
    for (size_t i = 0; i < t->n_fields; i++) { /* a table's fields are its columns, by ordinal */
        const Sherd__V1__TypeField *f = t->fields[i];
        const Sherd__V1__ColumnDesc *c = f->dropped ? NULL : table_column(all[n - 1], f->name);
        args[i] =
            c != NULL ? field_of(z, e, from, c->ordinal) : expr_null(z->a, f->type, f->typmod);
    }
    return row_unless_null(z, e, row_call(z, e, ROW_MAKE, to, -1, (int)t->n_fields, args));
}

/* Whether the record has the fields of the other one: as a value of its type it can use an index. */
static bool is_alike(struct analyzer *z, struct expr *record, struct expr *typed)
{
    struct target_list x = {0}, y = {0};
    bool is_same = record->type == TYPE_RECORD && !fills_by_name(z, record, typed->type) &&
                   record_given(z, record, &x) && composite_fields(z, typed, &y) && x.n == y.n;
    for (int i = 0; is_same && i < x.n; i++) {
        is_same = x.exprs[i]->type == TYPE_UNKNOWN || x.exprs[i]->type == y.exprs[i]->type;
    }
    return is_same;
}

struct status *composite_meet(struct analyzer *z, struct expr **left, struct expr **right)
{
    if (!type_is_record((*left)->type) || !type_is_record((*right)->type) ||
        (*left)->type == (*right)->type) {
        return NULL;
    }
    if (is_alike(z, *left, *right)) {
        return composite_coerce(z, *left, (*right)->type, CAST_IMPLICIT, left);
    }
    if (is_alike(z, *right, *left)) {
        return composite_coerce(z, *right, (*left)->type, CAST_IMPLICIT, right);
    }
    *left = composite_as_record(z, *left);
    *right = composite_as_record(z, *right);
    return NULL;
}

struct status *composite_assign(struct analyzer *z, struct scope *sc, const PgQuery__ResTarget *rt,
                                size_t depth, struct expr *row, struct expr *value,
                                struct expr **out)
{
    const char *name = node_string(rt->indirection[depth]);
    const Sherd__V1__TypeDesc *t = type_is_row(row->type) ? desc_of(z, row->type) : NULL;
    if (name == NULL) {
        return at(z, status_new(UNSUPPORTED, "row expansion via \"*\" is not supported here"),
                  rt->location);
    }
    if (t == NULL) {
        return at(
            z,
            status_sql(INVALID, "42804",
                       "cannot assign to field \"%s\" of column \"%s\" because its type %s is "
                       "not a composite type",
                       name, rt->name, type_text(z, row->type, -1)),
            rt->location);
    }
    size_t i = 0;
    while (i < t->n_fields && (t->fields[i]->dropped || strcmp(t->fields[i]->name, name) != 0)) {
        i++;
    }
    if (i == t->n_fields) {
        return at(z,
                  status_sql(INVALID, "42703",
                             "cannot assign to field \"%s\" of column \"%s\" because there is no "
                             "such column in data type %s",
                             name, rt->name, type_text(z, row->type, -1)),
                  rt->location);
    }
    const Sherd__V1__TypeField *f = t->fields[i];
    struct expr **args = ARENA_ARRAY(z->a, struct expr *, 3);
    args[0] = row;
    args[1] = ordinal_const(z, i);
    bool is_last = depth + 1 == rt->n_indirection;
    value = is_last ? ctid_for_cast(z, value, f->type) : value;
    if (!is_last) {
        TRY(part_assign(z, sc, rt, depth + 1, field_of(z, row, t, i), value, &args[2]));
    } else if (!cast_exists(value->type, f->type, CAST_ASSIGNMENT)) {
        return at(
            z,
            status_hint(status_sql(INVALID, "42804",
                                   "subfield \"%s\" is of type %s but expression is of type "
                                   "%s",
                                   name, type_text(z, f->type, -1), type_text(z, value->type, -1)),
                        "You will need to rewrite or cast the expression."),
            rt->location);
    } else {
        TRY(coerce(z, value, f->type, f->typmod, CAST_ASSIGNMENT, &args[2]));
    }
    TRY(f->domain != 0 ? domain_coerce(z, args[2], f->domain, &args[2]) : NULL);
    *out = row_call(z, row, ROW_SET, row->type, -1, 3, args);
    return NULL;
}
