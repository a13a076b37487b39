/* See literal_values.h. */
#include "literal_values.h"

#include "analyze/execute_right.h"
#include "analyze/routine/routines.h"
#include "analyze/session_formats.h"
#include "base/scoped.h"
#include "catalog/derived/row_values.h"
#include "catalog/routine_uses.h"
#include "sql/types/reg_types.h"

struct literal_value {
    struct literal_value *next;
    struct slice text;
    type_oid type;
    int32_t typmod;
    enum cast_context cc;
    bool is_late;
    struct datum value;
};

struct literal_values {
    struct row_layouts rows;
    struct literal_value *first, *last; /* in the order of the analysis */
    bool has_late;
    /* Only during the analysis. Two analyses have the same order, so `expected` is mostly the next one. */
    const struct literal_value *earlier, *expected;
};

/* ---- the list ---- */

struct literal_values *literal_values_create(struct arena *a, const struct literal_values *earlier)
{
    struct literal_values *v = ARENA_NEW(a, struct literal_values);
    v->earlier = v->expected = earlier != nullptr ? earlier->first : nullptr;
    return v;
}

/* The text and the value must already lie in the arena. */
static void append(struct arena *a, struct literal_values *v, struct literal_value x)
{
    struct literal_value *own = ARENA_NEW(a, struct literal_value);
    *own = x;
    own->next = nullptr;
    *(v->last != nullptr ? &v->last->next : &v->first) = own;
    v->last = own;
    v->has_late |= x.is_late;
}

bool literal_values_are_empty(const struct literal_values *v)
{
    return v == nullptr || (v->first == nullptr && v->rows.types == nullptr);
}

struct row_layouts *literal_values_rows(const struct literal_values *v)
{
    return v != nullptr ? (struct row_layouts *)(uintptr_t)&v->rows : nullptr;
}

static bool is_same_literal(const struct literal_value *x, const struct literal_value *y)
{
    return x->type == y->type && x->typmod == y->typmod && x->cc == y->cc &&
           slice_eq(x->text, y->text);
}

static const struct literal_value *find_earlier(struct literal_values *v,
                                                const struct literal_value *wanted)
{
    const struct literal_value *x =
        v->expected != nullptr && is_same_literal(v->expected, wanted) ? v->expected : v->earlier;
    while (x != nullptr && !is_same_literal(x, wanted)) {
        x = x->next;
    }
    v->expected = x != nullptr ? x->next : v->expected;
    return x;
}

/* ---- reading them again ---- */

static struct status *accept(void *ctx, const struct type_field *field, const struct datum *value)
{
    (void)ctx;
    (void)field;
    (void)value;
    return nullptr;
}

/* It runs no check of a domain, and tells the client nothing. */
static bool holds(const struct literal_value *x, const struct type_io *session)
{
    SCOPED_ARENA(a);
    struct type_io io = *session;
    struct type_names names = io.names != nullptr ? *io.names : (struct type_names){};
    names.judge = accept;
    io.names = io.names != nullptr ? &names : nullptr;
    io.reads_now = nullptr;
    io.notice = nullptr;
    struct expr *now = expr_const(a, TYPE_UNKNOWN, datum_bytes(x->text));
    if (status_consume(expr_cast(a, &io, now, x->type, x->typmod, x->cc, &now))) {
        return false;
    }
    struct datum value = now->value;
    if (now->kind != EXPR_CONST &&
        status_consume(type_input(a, &io, x->type, x->typmod, x->text, &value))) {
        return false;
    }
    return datum_is_identical(x->type, &x->value, &value);
}

bool literal_values_hold(const struct literal_values *v, const struct type_io *io)
{
    const struct literal_value *x = v != nullptr ? v->first : nullptr;
    while (x != nullptr && holds(x, io)) {
        x = x->next;
    }
    return x == nullptr;
}

bool literal_values_late_hold(const struct literal_values *v, const struct type_io *io)
{
    const struct literal_value *x = v != nullptr && v->has_late ? v->first : nullptr;
    while (x != nullptr && (!x->is_late || holds(x, io))) {
        x = x->next;
    }
    return x == nullptr;
}

/* ---- analysis ---- */

static bool depend_on_type(struct analyzer *z, type_oid type)
{
    const Sherd__V1__TypeDesc *t = type_is_user(type)
                                       ? catalog_type_by_id(z->env->catalog, type_user_id(type))
                                       : row_type_in(z->env->catalog, type);
    if (t != nullptr) {
        query_types(z->q, t);
    }
    return t != nullptr;
}

void depend_on_nested_types(struct analyzer *z, type_oid type)
{
    if (!depend_on_type(z, type)) {
        return;
    }
    for (int i = 0; i < z->q->ntypes; i++) { /* The list grows meanwhile. */
        const Sherd__V1__TypeDesc *t = z->q->types[i];
        depend_on_type(z, t->base_type);
        depend_on_type(z, t->below);
        for (size_t k = 0; k < t->n_fields; k++) {
            if (!t->fields[k]->dropped) {
                depend_on_type(z, t->fields[k]->type);
                depend_on_type(z, t->fields[k]->domain);
            }
        }
    }
}

/* PostgreSQL reads the body of an inlined function when it plans the statement (plan/formats.h). */
static const struct type_io *body_formats(struct analyzer *z, type_oid type,
                                          const struct type_io *io)
{
    struct routine_uses *uses = z->env->routines;
    if (uses == nullptr || uses->body_io == nullptr || io == nullptr) {
        return io;
    }
    uses->has_inlined_literals |= (type_input_reads(type) & IO_STYLE) != 0;
    struct type_io *own = ARENA_NEW(z->a, struct type_io);
    *own = *io;
    own->zone = uses->body_io->zone;
    own->now_us = uses->body_io->now_us;
    own->date_order = uses->body_io->date_order;
    own->interval_style = uses->body_io->interval_style;
    own->is_xml_document = uses->body_io->is_xml_document;
    return own;
}

static struct status *cast(struct analyzer *z, const struct type_io *io, struct expr *e,
                           const struct literal_value *x, struct expr **out)
{
    return z->implies_calls ? expr_cast(z->a, io, e, x->type, x->typmod, x->cc, out)
                            : execute_cast(z->env, z->a, io, e, x->type, x->typmod, x->cc, out);
}

static bool may_be_late(type_oid type)
{
    return type == TYPE_REGROLE || type == TYPE_REGTYPE || type_names_routine(type);
}

static struct status *cast_and_note(struct analyzer *z, const struct type_io *io, struct expr *e,
                                    struct literal_value x, struct expr **out)
{
    const struct literal_value *kept = find_earlier(z->q->literal_values, &x);
    if (kept != nullptr && !(may_be_late(x.type) && holds(kept, io))) {
        TRY(arena_reserve(z->a, kept->value.len + z->margin));
        *out = expr_const(z->a, x.type, datum_copy(z->a, x.type, &kept->value));
        (*out)->typmod = x.typmod;
        TRY(row_renew(z->env->catalog, z->a, x.type, &(*out)->value));
    } else {
        TRY(cast(z, io, e, &x, out));
    }
    x.is_late = (*out)->kind != EXPR_CONST;
    x.value = (*out)->value;
    if (x.is_late) {
        looks_up(z);
        TRY(type_input(z->a, io, x.type, x.typmod, x.text, &x.value));
    }
    append(z->a, z->q->literal_values, x);
    return nullptr;
}

/* In PostgreSQL, each change of a schema makes all statements read their literals again. */
static bool is_kept(type_oid type)
{
    return type != TYPE_REGNAMESPACE && (type_input_reads(type) != 0 || type == TYPE_XML);
}

struct status *literal_cast(struct analyzer *z, const struct type_io *io, struct expr *e,
                            type_oid to, int32_t typmod, enum cast_context cc, struct expr **out)
{
    struct literal_value x = {
        .text = datum_slice(&e->value), .type = to, .typmod = typmod, .cc = cc};
    if (is_stored_text(z->env)) {
        return cast(z, is_default_style_interval(to, typmod) ? nullptr : io, e, &x, out);
    }
    if (z->inlining != nullptr) {
        return cast(z, body_formats(z, to, io), e, &x, out);
    }
    row_layouts_note_filled(z, to);
    return z->q->literal_values != nullptr && io != nullptr && is_kept(to)
               ? cast_and_note(z, io, e, x, out)
               : cast(z, io, e, &x, out);
}
