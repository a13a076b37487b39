/* See row_collation.h. */
#include "row_collation.h"

#include "base/scoped.h"
#include "collate.h"
#include "record.h"
#include "row_address.h"
#include "sql/collator.h"

/* Numbers of row collations lie between the oids of built-in collations and those of locales. */
enum { NUMBER_FIRST = 1 << 28 };
/* Rows that contain each other twice grow exponentially. Beyond these limits, which no table reaches,
 * nested fields have the default collation. */
enum { FIELDS_MAX = 4096, DEPTH_MAX = 32 };
enum { SPARE_BYTES = 128 << 10 };

/* How a value is compared. */
struct ordering {
    type_oid type; /* of an array: that of its elements */
    uint32_t collation;
    bool
        is_bytewise; /* the key of a row, or records that do not match, which the operator reports */
    bool is_dissimilar; /* Records meet that have different types in a field. */
    int nfields;
    int nested;              /* the number of fields within those */
    struct ordering *fields; /* of a record; NULL if they are not known */
};

struct row_collation {
    struct row_collation *next;
    uint32_t number;
    struct ordering ordering;
};

static type_oid single(type_oid type)
{
    return type_element(type) != 0 ? type_element(type) : type;
}

/* If not, the next query_step() ends the statement. */
static bool has_room(struct query *q, size_t size)
{
    q->lacks_memory |= status_consume(arena_reserve(q->arena, SPARE_BYTES + size));
    return !q->lacks_memory;
}

static void add_fields(struct query *q, struct ordering *o, int n)
{
    o->nfields = has_room(q, sizeof(*o) * (size_t)n) ? n : 0;
    o->nested = 0;
    o->fields = o->nfields > 0 ? ARENA_ARRAY(q->arena, struct ordering, n) : NULL;
}

static void set_field(struct ordering *o, int i, struct ordering field)
{
    bool fits = o->nested + field.nfields + field.nested <= FIELDS_MAX;
    o->fields[i] = fits ? field : (struct ordering){.type = field.type};
    o->nested += o->fields[i].nfields + o->fields[i].nested;
}

static struct ordering merge(struct query *q, struct ordering x, struct ordering y)
{
    struct ordering both = x.fields != NULL || y.fields == NULL ? x : y;
    both.collation = collation_stronger(x.collation, y.collation);
    both.is_bytewise = x.is_bytewise || y.is_bytewise;
    both.is_dissimilar = x.is_dissimilar || y.is_dissimilar;
    if (x.fields == NULL || y.fields == NULL || x.fields == y.fields) {
        return both;
    }
    both.is_bytewise |= x.nfields != y.nfields;
    add_fields(q, &both, x.nfields);
    for (int i = 0; i < both.nfields && !both.is_bytewise; i++) {
        both.is_dissimilar |= x.fields[i].type != y.fields[i].type;
        set_field(&both, i, merge(q, x.fields[i], y.fields[i]));
    }
    return both;
}

static struct ordering ordering_of(struct query *q, const struct expr *e);

static struct ordering of_records(struct query *q, int n, struct expr *const *values)
{
    struct ordering all = {.type = TYPE_RECORD};
    for (int i = 0; i < n; i++) {
        if (single(values[i]->type) == TYPE_RECORD) {
            all = merge(q, all, ordering_of(q, values[i]));
        }
    }
    return all;
}

static struct ordering of_var(struct query *q, int var)
{
    const struct row_collation *r = q->row_collations;
    while (r != NULL && r->number != q->vars[var].collation) {
        r = r->next;
    }
    return r != NULL ? r->ordering : (struct ordering){.type = TYPE_RECORD};
}

/* For a record that comes from a function or a variable. */
static struct ordering of_shape(struct query *q, int32_t typmod)
{
    struct ordering o = {.type = TYPE_RECORD};
    const struct record_shape *s = q->shapes;
    while (s != NULL && s->number != typmod) {
        s = s->next;
    }
    if (s != NULL) {
        add_fields(q, &o, s->fields.n);
        for (int i = 0; i < o.nfields; i++) {
            o.fields[i].type = single(s->fields.exprs[i]->type);
            o.fields[i].collation = s->collations[i];
        }
    }
    return o;
}

static struct ordering ordering_of(struct query *q, const struct expr *e)
{
    struct ordering o = {.type = single(e->type), .collation = collation_of(q, e)};
    uint32_t func = e->kind == EXPR_CALL ? e->func->id : 0;
    if (o.type != TYPE_RECORD) {
        return o;
    }
    if (query_ctid(q, e) != 0 || ctid_columns(e, &(struct expr **){NULL}) > 0) {
        o.is_bytewise = true;
    } else if (func == RECORD_MAKE) {
        add_fields(q, &o, e->nargs - 1);
        for (int i = 0; i < o.nfields; i++) {
            set_field(&o, i, ordering_of(q, e->args[i]));
        }
    } else if (func == ROW_GET) {
        struct ordering row = ordering_of(q, e->args[0]);
        int64_t i = e->args[1]->value.i;
        o = !row.is_bytewise && i >= 0 && i < row.nfields ? row.fields[i] : o;
    } else if (e->kind == EXPR_COLUMN || e->kind == EXPR_SUBPLAN) {
        o = of_var(q, e->kind == EXPR_COLUMN ? e->index : q->subplans[e->index]->outs[0]);
    } else if (e->func == NULL || e->func->routine_id == 0) {
        o = of_records(q, e->nargs, e->args);
    }
    return o.fields != NULL || o.is_bytewise ? o : of_shape(q, e->typmod);
}

void row_collation_note(struct query *q, int var, int n, struct expr *const *sources)
{
    if (single(q->vars[var].type) != TYPE_RECORD) {
        return;
    }
    struct row_collation *r = ARENA_NEW(q->arena, struct row_collation);
    r->ordering = of_records(q, n, sources);
    r->next = q->row_collations;
    r->number = q->vars[var].collation = r->next != NULL ? r->next->number + 1 : NUMBER_FIRST;
    q->row_collations = r;
}

/* ---- locales ---- */

static void add_declared_fields(const struct catalog *c, struct arena *a, struct ordering *o)
{
    const Sherd__V1__TypeDesc *t = catalog_type_by_id(c, type_user_id(o->type));
    if (t == NULL) {
        return;
    }
    o->nfields = (int)t->n_fields;
    o->fields = ARENA_ARRAY(a, struct ordering, o->nfields + 1);
    for (int i = 0; i < o->nfields; i++) {
        if (!t->fields[i]->dropped) {
            o->fields[i].type = single(t->fields[i]->type);
            o->fields[i].collation = collation_of_field(c, t, (size_t)i);
        }
    }
}

/* sql/collator.h has the form. NULL means the order of the type. */
static const char *locale_of(const struct plan_env *env, struct arena *a, struct ordering o,
                             int depth, int *io_fields)
{
    if (o.is_bytewise || !(collator_orders(o.type) || collator_orders_within(o.type))) {
        return NULL;
    }
    if (depth == DEPTH_MAX || *io_fields > FIELDS_MAX) {
        o.fields = NULL;
    } else if (type_is_row(o.type)) {
        add_declared_fields(env->catalog, a, &o);
    }
    if (o.fields == NULL) {
        uint32_t oid = o.collation & ~EXPR_COLLATE_EXPLICIT;
        oid = oid > COLLATION_CONFLICT ? oid : type_collation(o.type);
        const char *locale = collation_order(a, collation_get(env, a, oid));
        /* The equality of citext is the same under every collation. */
        return locale != NULL && o.type == TYPE_CITEXT ? locale_name(locale) : locale;
    }
    *io_fields += o.nfields;
    SCOPED_BUF(list);
    size_t end =
        0; /* Fields in byte order at the end are left out, so adding one changes nothing. */
    bool is_nondeterministic = false;
    for (int i = 0; i < o.nfields; i++) {
        const char *own = locale_of(env, a, o.fields[i], depth + 1, io_fields);
        is_nondeterministic |= locale_is_nondeterministic(own);
        own = own != NULL ? own : "";
        buf_printf(&list, "%zu:%s", strlen(own), own);
        end = own[0] != '\0' ? list.len : end;
    }
    return end > 0 ? arena_printf(a, "%s(%.*s)", is_nondeterministic ? "=" : "", (int)end,
                                  (const char *)list.data)
                   : NULL;
}

const char *type_sorts_by(const struct plan_env *env, struct arena *a, type_oid type,
                          uint32_t collation)
{
    int fields = 0;
    return locale_of(env, a, (struct ordering){.type = single(type), .collation = collation}, 0,
                     &fields);
}

const char *row_type_equates_by(const struct catalog *c, struct arena *a, type_oid type)
{
    const Sherd__V1__TypeDesc *t =
        type_is_row(single(type)) ? catalog_type_by_id(c, type_user_id(single(type))) : NULL;
    if (t == NULL) {
        return NULL;
    }
    struct plan_env env = {.catalog = (struct catalog *)(uintptr_t)c,
                           .database_id = t->database_id};
    const char *locale = type_sorts_by(&env, a, type, 0);
    return locale_is_nondeterministic(locale) ? locale : NULL;
}

const char *column_equates_by(const struct catalog *c, struct arena *a,
                              const Sherd__V1__ColumnDesc *column)
{
    const char *locale = row_type_equates_by(c, a, column->type);
    return locale != NULL ? locale : collation_equates_by(c, column->type, column->collation);
}

static const char *locale_within(const struct plan_env *env, struct query *q, int n,
                                 struct expr *const *values, uint32_t collation)
{
    struct ordering o = {.type = single(values[0]->type), .collation = collation};
    if (env->catalog == NULL) {
        return NULL;
    }
    SCOPED_ARENA(scratch);
    int fields = 0;
    o = o.type == TYPE_RECORD ? of_records(q, n, values) : o;
    if (o.is_dissimilar && n == 2 && values[0]->type == TYPE_RECORD) {
        return NULL; /* The operator reports them. */
    }
    const char *locale = locale_of(env, scratch, o, 0, &fields);
    return locale != NULL && has_room(q, strlen(locale)) ? arena_strdup(q->arena, locale) : NULL;
}

struct status *values_sort_by(const struct plan_env *env, struct query *q, int n,
                              struct expr *const *values, uint32_t collation, const char **out)
{
    type_oid type = values[0]->type;
    if (!collator_orders_within(type)) {
        return collation_sorts_by(env, q->arena, type, collation, out);
    }
    *out = locale_within(env, q, n, values, collation);
    if (q->lacks_memory) {
        return query_step(q, NULL, 0);
    }
    return *out != NULL && !type_is_record(single(type)) ? collator_check(*out) : NULL;
}

const char *values_equate_by(const struct plan_env *env, struct query *q, int n,
                             struct expr *const *values, uint32_t collation)
{
    if (!type_is_record(single(values[0]->type))) {
        return collation_equates_by(env->catalog, values[0]->type, collation);
    }
    const char *locale = locale_within(env, q, n, values, collation);
    return locale_is_nondeterministic(locale) ? locale : NULL;
}
