/* See row_address_call.h. */
#include "row_address_call.h"

#include "row_address.h"

static struct expr *first_marked(const struct analyzer *z, const struct call_args *c)
{
    for (int i = 0; i < c->n; i++) {
        if (query_ctid(z->q, c->args[i]) != 0) {
            return c->args[i];
        }
    }
    return NULL;
}

/* Resolving a call may reorder its arguments and add some, so each try gets a copy. */
static struct call_args copy_of(struct analyzer *z, const struct call_args *c, bool with_addresses)
{
    struct call_args copy = *c;
    copy.args = ARENA_ARRAY(z->a, struct expr *, ROUTINE_ARGS_MAX + 1);
    copy.types = ARENA_ARRAY(z->a, type_oid, ROUTINE_ARGS_MAX + 1);
    copy.names = ARENA_ARRAY(z->a, const char *, ROUTINE_ARGS_MAX + 1);
    for (int i = 0; i < c->n; i++) {
        copy.args[i] = with_addresses ? ctid_as_address(z, c->args[i]) : c->args[i];
        copy.types[i] = copy.args[i] != c->args[i] ? copy.args[i]->type : c->types[i];
        copy.names[i] = c->names[i];
    }
    return copy;
}

bool ctid_finds_routine(struct analyzer *z, struct call_args *io, struct routine_match *out)
{
    if (first_marked(z, io) == NULL) {
        return false;
    }
    struct call_args c = copy_of(z, io, true);
    if (status_consume(routine_resolve(z, &c, false, out)) || out->desc == NULL) {
        return false;
    }
    *io = c;
    return true;
}

/* ---- built-in functions ---- */

struct resolved {
    const struct func_def *f; /* NULL: there is none */
    type_oid want[ROUTINE_ARGS_MAX], result;
};

static struct resolved try_resolve(struct analyzer *z, const struct call_args *c,
                                   bool with_addresses)
{
    struct resolved r = {0};
    struct call_args copy = copy_of(z, c, with_addresses);
    if (status_consume(call_resolve(z, &copy, false, &r.f, r.want, &r.result))) {
        r.f = NULL;
    }
    return r;
}

static bool only_counts(const char *name)
{
    static const char *const names[] = {"count",       "cardinality", "array_length", "array_lower",
                                        "array_upper", "num_nulls",   "num_nonnulls", "pg_typeof"};
    for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++) {
        if (strcmp(names[i], name) == 0) {
            return true;
        }
    }
    return false;
}

/* Whether the result consists of arguments that are all keys of one type, or NULL. */
static bool passes_keys(const struct analyzer *z, const struct call_args *c,
                        const struct resolved *with_tids)
{
    const struct expr *first = first_marked(z, c);
    bool passes = (with_tids->result == TYPE_TID || with_tids->result == TYPE_TID_ARRAY) &&
                  with_tids->f->result != with_tids->result && !c->has_names;
    for (int i = 0; i < c->n && passes; i++) {
        const struct expr *e = c->args[i];
        if (query_ctid(z->q, e) != 0) {
            passes = ctid_have_same_key(first, e);
        } else if (with_tids->want[i] == TYPE_TID || with_tids->want[i] == TYPE_TID_ARRAY) {
            passes = e->kind == EXPR_CONST && e->type == TYPE_UNKNOWN && e->value.is_null;
        }
    }
    return passes;
}

/* min() and max() go by the keys, as ORDER BY does. Records have neither, but arrays do. */
static struct ctid_call begin_extreme(struct analyzer *z, struct call_args *io)
{
    struct expr *key = io->args[0];
    struct ctid_call call = {.mark = query_ctid(z->q, key), .type = key->type};
    call.is_wrapped = call.mark == TYPE_TID;
    if (call.is_wrapped) {
        key = ctid_as_key(z, key);
        struct expr *array = expr_bool(z->a, EXPR_ARRAY, 1, &key);
        struct expr *is_there = expr_bool(z->a, EXPR_IS_NULL, 1, &key);
        is_there->negate = true;
        io->args[0] = expr_bool(z->a, EXPR_CASE, 2, (struct expr *[]){is_there, array});
        io->types[0] = io->args[0]->type = array->type = TYPE_RECORD_ARRAY;
    }
    return call;
}

void ctid_call_begin(struct analyzer *z, const PgQuery__FuncCall *fc, struct call_args *io,
                     struct ctid_call *out)
{
    const struct expr *first = first_marked(z, io);
    if (first == NULL || only_counts(io->name)) {
        return;
    }
    struct resolved with_tids = try_resolve(z, io, true);
    bool is_extreme = io->n == 1 && (strcmp(io->name, "min") == 0 || strcmp(io->name, "max") == 0);
    if (with_tids.f != NULL && is_extreme) {
        *out = begin_extreme(z, io);
        return;
    }
    type_oid wanted = with_tids.result == TYPE_TID ? TYPE_RECORD : TYPE_RECORD_ARRAY;
    bool is_bare_record = fc == z->from_call && wanted == TYPE_RECORD; /* It would need a list. */
    if (with_tids.f != NULL && passes_keys(z, io, &with_tids) && !is_bare_record) {
        struct resolved own = try_resolve(z, io, false);
        if (own.f != NULL && own.result == wanted) {
            *out = (struct ctid_call){.mark = with_tids.result, .type = wanted};
            return;
        }
    }
    *io = copy_of(z, io, true);
}

struct status *ctid_call_end(struct analyzer *z, const struct scope *sc, struct ctid_call call,
                             struct expr **io)
{
    if (call.mark == 0) {
        return NULL;
    }
    if (call.is_wrapped) {
        struct expr *one = expr_const(z->a, TYPE_INT4, datum_int(1));
        TRY(make_call(z, "array_subscript", 2, (struct expr *[]){*io, one}, (*io)->location, io));
    }
    TRY(coerce(z, *io, call.type, -1, CAST_ASSIGNMENT, io));
    const struct srf *set = (*io)->kind == EXPR_COLUMN ? srf_find(sc, (*io)->index) : NULL;
    if (set != NULL) { /* FROM takes the call itself. */
        (void)ctid_marked(set->e, call.mark);
    }
    *io = ctid_marked(*io, call.mark);
    return NULL;
}
