/* Subscripts of arrays and jsonb, read and assigned: a[1], a[1][2], a[1:2][:3], j['key'][0]. */
#include "analyze/analyze.h"
#include "row_address.h"

#include "sql/array.h"

struct subs {
    int n; /* dimensions */
    bool is_slice;
    int mask; /* bounds left out: bit 2i the lower one, 2i + 1 the upper */
    struct expr *v[2 * ARRAY_DIMS_MAX + 1]; /* (lower, upper) each; of an element: one each */
};

static struct status *subscript(struct analyzer *z, struct scope *sc, const PgQuery__Node *n,
                                struct expr **out)
{
    struct expr *e;
    TRY(analyze_expr(z, sc, n, &e));
    if (e->type != TYPE_UNKNOWN && !cast_exists(e->type, TYPE_INT4, CAST_ASSIGNMENT)) {
        return at(z, status_sql(INVALID, "42804", "array subscript must have type integer"),
                  e->location);
    }
    return coerce(z, e, TYPE_INT4, -1, CAST_ASSIGNMENT, out);
}

static struct expr *int_const(struct analyzer *z, int64_t v)
{
    struct expr *e = expr_const(z->a, TYPE_INT4, datum_int(v));
    e->typmod = e->location = -1;
    return e;
}

/* Of a run of subscripts. With a slice among them each is one: a plain number ends one from 1. */
static struct status *read_subs(struct analyzer *z, struct scope *sc, PgQuery__Node *const *parts,
                                size_t n, int location, struct subs *out)
{
    *out = (struct subs){0};
    for (size_t i = 0; i < n && parts[i]->node_case == PG_QUERY__NODE__NODE_A_INDICES; i++) {
        out->is_slice |= parts[i]->a_indices->is_slice;
        out->n++;
    }
    if (out->n > ARRAY_DIMS_MAX) {
        return at(z,
                  status_sql(LIMIT, "54000",
                             "number of array dimensions (%d) exceeds the maximum allowed (%d)",
                             out->n, ARRAY_DIMS_MAX),
                  location);
    }
    for (int i = 0; i < out->n; i++) {
        const PgQuery__AIndices *ix = parts[i]->a_indices;
        if (!out->is_slice) {
            TRY(subscript(z, sc, ix->uidx, &out->v[i]));
            continue;
        }
        const PgQuery__Node *bounds[2] = {ix->lidx, ix->uidx};
        for (int k = 0; k < 2; k++) {
            struct expr **v = &out->v[2 * i + k];
            *v = int_const(z, 1);
            if (bounds[k] != NULL) {
                TRY(subscript(z, sc, bounds[k], v));
            } else if (ix->is_slice) {
                out->mask |= 1 << (2 * i + k);
            }
        }
    }
    return NULL;
}

/* A run of subscripts of a jsonb as the text[] that #> takes. *out_by_index: of the first one. */
static struct status *jsonb_path(struct analyzer *z, struct scope *sc, PgQuery__Node *const *parts,
                                 size_t n, bool *out_by_index, struct expr **out)
{
    struct expr **steps = ARENA_ARRAY(z->a, struct expr *, n);
    size_t i = 0;
    for (; i < n && parts[i]->node_case == PG_QUERY__NODE__NODE_A_INDICES; i++) {
        struct expr *e;
        if (parts[i]->a_indices->is_slice) {
            return status_sql(INVALID, "42804", "jsonb subscript does not support slices");
        }
        TRY(analyze_expr(z, sc, parts[i]->a_indices->uidx, &e));
        bool is_key = cast_exists(e->type, TYPE_TEXT, CAST_IMPLICIT);
        if (!is_key && !cast_exists(e->type, TYPE_INT4, CAST_IMPLICIT)) {
            struct status *st = status_sql(INVALID, "42804", "subscript type %s is not supported",
                                           type_text(z, e->type, -1));
            return at(
                z, status_hint(st, "jsonb subscript must be coercible to either integer or text."),
                e->location);
        }
        *out_by_index |= i == 0 && !is_key;
        TRY(coerce(z, e, TYPE_TEXT, -1, CAST_EXPLICIT, &steps[i]));
    }
    *out = expr_bool(z->a, EXPR_ARRAY, (int)i, steps);
    (*out)->type = TYPE_TEXT_ARRAY;
    return NULL;
}

static struct status *hstore_key(struct analyzer *z, struct scope *sc, PgQuery__Node *const *parts,
                                 size_t n, struct expr **out)
{
    if (n != 1 || parts[0]->node_case != PG_QUERY__NODE__NODE_A_INDICES ||
        parts[0]->a_indices->is_slice) {
        return status_new(UNSUPPORTED, "hstore allows only one subscript");
    }
    TRY(analyze_expr(z, sc, parts[0]->a_indices->uidx, out));
    return coerce(z, *out, TYPE_TEXT, -1, CAST_ASSIGNMENT, out);
}

/* Of p[0]; 0: the type has no such parts. */
static type_oid figure_part_type(type_oid type)
{
    return type == TYPE_POINT || type == TYPE_LINE ? TYPE_FLOAT8
           : type == TYPE_BOX || type == TYPE_LSEG ? TYPE_POINT
                                                   : 0;
}

static struct status *figure_index(struct analyzer *z, struct scope *sc, const PgQuery__Node *part,
                                   struct expr **out)
{
    if (part->node_case != PG_QUERY__NODE__NODE_A_INDICES || part->a_indices->is_slice) {
        return status_new(UNSUPPORTED, "slices of fixed-length arrays not implemented");
    }
    TRY(analyze_expr(z, sc, part->a_indices->uidx, out));
    return coerce(z, *out, TYPE_INT4, -1, CAST_ASSIGNMENT, out);
}

struct status *array_subscripts(struct analyzer *z, struct scope *sc, PgQuery__Node *const *parts,
                                size_t n, struct expr *array, size_t *out_taken, struct expr **out)
{
    struct subs s;
    struct expr *args[2 * ARRAY_DIMS_MAX + 2] = {array};
    if (array->type == TYPE_HSTORE) {
        *out_taken = 1;
        TRY(hstore_key(z, sc, parts, n, &args[1]));
        return IMPLIED(z, make_op(z, "->", array, args[1], array->location, out));
    }
    if (figure_part_type(array->type) != 0) {
        args[0] = array;
        *out_taken = 1;
        TRY(figure_index(z, sc, parts[0], &args[1]));
        return make_call(z, "figure_part", 2, args, array->location, out);
    }
    if (array->type == TYPE_JSONB) {
        bool by_index = false;
        TRY(jsonb_path(z, sc, parts, n, &by_index, &args[1]));
        *out_taken = (size_t)args[1]->nargs;
        return IMPLIED(z, make_op(z, "#>", array, args[1], array->location, out));
    }
    if (type_element(array->type) == 0) {
        return at(z,
                  status_sql(INVALID, "42804",
                             "cannot subscript type %s because it does not support subscripting",
                             type_text(z, array->type, -1)),
                  array->location);
    }
    TRY(read_subs(z, sc, parts, n, array->location, &s));
    *out_taken = (size_t)s.n;
    int count = s.is_slice ? 2 * s.n : s.n;
    if (s.n == 1 && s.mask == 0) {
        memcpy(args + 1, s.v, sizeof(*args) * (size_t)count);
        return make_call(z, s.is_slice ? "array_slice" : "array_subscript", count + 1, args,
                         array->location, out);
    }
    int at_arg = 1;
    if (s.is_slice) {
        args[at_arg++] = int_const(z, s.mask);
    }
    memcpy(args + at_arg, s.v, sizeof(*args) * (size_t)count);
    return make_call(z, s.is_slice ? "array_part" : "array_element_at", at_arg + count, args,
                     array->location, out);
}

static struct status *check_assigned(struct analyzer *z, const PgQuery__ResTarget *rt,
                                     type_oid from, type_oid want)
{
    if (from != TYPE_UNKNOWN && from != want && !cast_exists(from, want, CAST_ASSIGNMENT)) {
        return at(z,
                  status_hint(status_sql(INVALID, "42804",
                                         "subscripted assignment to \"%s\" requires type %s but "
                                         "expression is of type %s",
                                         rt->name, type_text(z, want, -1), type_text(z, from, -1)),
                              "You will need to rewrite or cast the expression."),
                  rt->location);
    }
    return NULL;
}

static struct status *jsonb_assign(struct analyzer *z, struct scope *sc,
                                   const PgQuery__ResTarget *rt, struct expr *document,
                                   struct expr *value, struct expr **out)
{
    struct expr *args[4] = {document};
    bool by_index = false;
    TRY(jsonb_path(z, sc, rt->indirection, rt->n_indirection, &by_index, &args[1]));
    if ((size_t)args[1]->nargs < rt->n_indirection) {
        return unsupported(z, rt->location, "assignment to this part of a column");
    }
    TRY(check_assigned(z, rt, value->type, TYPE_JSONB));
    TRY(coerce(z, value, TYPE_JSONB, -1, CAST_ASSIGNMENT, &args[2]));
    args[3] = expr_const(z->a, TYPE_UNKNOWN, datum_bytes(slice_str(by_index ? "[]" : "{}")));
    return make_call(z, "jsonb_subscript_assign", 4, args, rt->location, out);
}

static struct status *array_assign(struct analyzer *z, struct scope *sc,
                                   const PgQuery__ResTarget *rt, struct expr *array,
                                   struct expr *value, struct expr **out)
{
    enum { SET_AT = 12042, SET_PART = 12043 };
    struct subs s;
    if (array->type == TYPE_HSTORE) {
        struct expr *pair[3] = {array};
        TRY(hstore_key(z, sc, rt->indirection, rt->n_indirection, &pair[1]));
        TRY(coerce(z, value, TYPE_TEXT, -1, CAST_ASSIGNMENT, &pair[2]));
        return make_call(z, "hstore_subscript_assign", 3, pair, rt->location, out);
    }
    if (figure_part_type(array->type) != 0 && rt->n_indirection == 1) {
        struct expr *args[3] = {array};
        TRY(figure_index(z, sc, rt->indirection[0], &args[1]));
        TRY(coerce(z, value, figure_part_type(array->type), -1, CAST_ASSIGNMENT, &args[2]));
        return make_call(z, "figure_with_part", 3, args, rt->location, out);
    }
    if (array->type == TYPE_JSONB) {
        return jsonb_assign(z, sc, rt, array, value, out);
    }
    if (type_element(array->type) == 0) {
        return at(z,
                  status_sql(INVALID, "42804",
                             "cannot subscript type %s because it does not support subscripting",
                             type_text(z, array->type, -1)),
                  rt->location);
    }
    TRY(read_subs(z, sc, rt->indirection, rt->n_indirection, rt->location, &s));
    if ((size_t)s.n < rt->n_indirection) {
        struct expr *element;
        size_t taken;
        for (int i = 0; i < s.n; i++) {
            if (expr_is_volatile(s.v[i])) { /* it is computed twice */
                return unsupported(z, rt->location, "a volatile subscript before a field");
            }
        }
        TRY(array_subscripts(z, sc, rt->indirection, rt->n_indirection, array, &taken, &element));
        TRY(part_assign(z, sc, rt, taken, element, value, &value));
    }
    type_oid want = s.is_slice ? array->type : type_element(array->type);
    value = ctid_for_cast(z, value, want);
    TRY(check_assigned(z, rt, value->type, want));
    int count = s.is_slice ? 2 * s.n : s.n, n = 2;
    struct expr **args = ARENA_ARRAY(z->a, struct expr *, 3 + count);
    args[0] = array;
    TRY(coerce(z, value, want, array->typmod, CAST_ASSIGNMENT, &args[1]));
    if (s.is_slice) {
        args[n++] = int_const(z, s.mask);
    }
    memcpy(args + n, s.v, sizeof(*args) * (size_t)count);
    *out =
        expr_call(z->a, func_by_id(s.is_slice ? SET_PART : SET_AT), array->type, n + count, args);
    (*out)->typmod = array->typmod;
    (*out)->location = rt->location;
    return NULL;
}

struct status *part_assign(struct analyzer *z, struct scope *sc, const PgQuery__ResTarget *rt,
                           size_t depth, struct expr *whole, struct expr *value, struct expr **out)
{
    enum { WEIGHT_MAX = 1 << 16 }; /* each part of a part has all assignments before it twice */
    TRY(analyze_stack_check());
    if (depth > 0 && expr_weight(whole) > WEIGHT_MAX) {
        return status_sql(LIMIT, "54001", "too many assignments to parts of column \"%s\"",
                          rt->name);
    }
    if (rt->indirection[depth]->node_case != PG_QUERY__NODE__NODE_A_INDICES) {
        return composite_assign(z, sc, rt, depth, whole, value, out);
    }
    PgQuery__ResTarget rest = *rt;
    rest.indirection += depth;
    rest.n_indirection -= depth;
    return array_assign(z, sc, &rest, whole, value, out);
}
