/*
 * Bindings: the plans of the SQL in a program (frame.h). Analysis asks the hook of this file what
 * the names of variables stand for, and the answers become the binding's inputs and guards.
 */
#include "frame.h"

#include "analyze/expr/collate.h"
#include "analyze/expr/literal_values.h"
#include "analyze/expr/lost_domain.h"
#include "analyze/expr/record.h"
#include "analyze/expr/row_address.h"
#include "base/mem.h"
#include "base/memory/padding.h"
#include "catalog/acl.h"
#include "catalog/derived/row_values.h"
#include "plan/simplify.h"
#include "router/trigger.h"
#include "session/routine/rewrite_inserts.h"
#include "session/routine/sealed.h"

#include <stdlib.h>

enum {
    BINDINGS_MAX = 16, /* of one site */
    CAST_BY_TEXT = 12000,
};

/* ---- contexts and stamps ---- */

void pl_context_of(const struct plan_env *env, struct pl_context *out)
{
    *out = (struct pl_context){
        .io_key = type_io_key(env->io),
        .old_snapshot = env->old_snapshot,
        .controls_key = env->controls.key,
        .role = env_user(env).role,
        .flags = (uint32_t)(env->refuses_policies | env->is_replica << 2 |
                            env->avoids_inlining << 4 | env->hides_own_indexes << 6 |
                            env->is_sealed << 7 | env->postgres_version << 16 |
                            env->avoids_pushdown << 9 | env->avoids_indexes << 10 |
                            env->avoids_plan_cache << 11 | env->avoids_catalog_shortcuts << 13),
        .npath = (uint32_t)env->search_path_count};
    memcpy(out->path, env->search_path, sizeof(*out->path) * out->npath);
}

STATIC_ASSERT_NO_PADDING(struct pl_context, io_key, old_snapshot, controls_key, table_version,
                         trigger, role, flags, npath, path);

uint64_t pl_stamp(struct pl_program *p, const struct pl_context *context, uint64_t revision)
{
    struct pl_shared *shared = p->shared;
    if (shared->stamp == 0 || shared->revision != revision ||
        memcmp(&shared->context, context, sizeof(*context)) != 0) {
        shared->context = *context;
        shared->revision = revision;
        shared->stamp = ++shared->counter;
    }
    return shared->stamp;
}

void pl_refresh(struct pl_frame *fr)
{
    struct session *s = fr->s;
    struct catalog *old = fr->env.catalog;
    session_env(s, session_catalog(s), &fr->env);
    catalog_unref(old);
    pl_take_env(fr);
}

void pl_take_env(struct pl_frame *fr)
{
    const struct session *s = fr->s;
    fr->env.variables = NULL;
    pl_context_of(&fr->env, &fr->context);
    const struct trigger_data *trigger = fr->call != NULL ? fr->call->trigger : NULL;
    if (trigger != NULL && trigger->transitions != NULL) {
        fr->context.trigger = trigger->trigger->oid;
        fr->context.table_version = trigger->table->version;
    }
    uint64_t revision = catalog_revision(fr->env.catalog);
    fr->has_old_values |= fr->revision != 0 && fr->revision != revision;
    fr->revision = revision;
    fr->stamp = pl_stamp(fr->program, &fr->context, revision);
    fr->eval.io = fr->env.io;
    inner_tell_times(s, &fr->eval);
}

/* ---- variables ---- */

struct status *pl_locate(const struct pl_frame *fr, const struct pl_place *place,
                         struct pl_input *out, const struct pl_type **out_type)
{
    const struct pl_variable *v = place->variable;
    const struct pl_shape *shape = fr->slots[v->slot].shape;
    *out = (struct pl_input){v->slot, PL_WHOLE};
    *out_type = &v->type;
    if (place->field == NULL && !v->is_case) {
        return NULL;
    }
    if (shape == NULL) {
        return status_detail(
            status_sql(INVALID, "55000", "record \"%s\" is not assigned yet", v->name),
            "The tuple structure of a not-yet-assigned record is indeterminate.");
    }
    out->field = place->field != NULL ? pl_shape_find(shape, place->field) : 0;
    if (out->field < 0) {
        return status_sql(INVALID, "42703", "record \"%s\" has no field \"%s\"", v->name,
                          place->field);
    }
    *out_type = &shape->fields[out->field].type;
    return NULL;
}

struct status *pl_input_value(struct pl_frame *fr, struct pl_input in, struct datum *out)
{
    struct pl_cell *c = pl_input_cell(fr, in);
    struct datum *values = NULL;
    if (c->shape == NULL || c->value.is_null) {
        pl_charge(fr, c->is_stale ? sizeof(*out) * (size_t)c->array->count : 0);
        return pl_cell_get(c, out);
    }
    TRY(pl_record_values(c, fr->scratch, &values));
    TRY(pl_row_build(fr->scratch, c->shape, values, out));
    pl_charge(fr, out->len);
    bool is_cleared = false;
    return row_clear_dropped(pl_env(fr)->catalog, fr->scratch, c->shape->type, out, &is_cleared);
}

/* ---- the hook ---- */

struct binder {
    struct plan_variables hook;
    bool needs_portal; /* A variable may have a value for a dropped field. */
    struct pl_frame *fr;
    struct pl_site *site;
    struct pl_binding *b;
    bool gives_values;
    int inputs_cap, guards_cap;
    const struct expr *value; /* of the site's marker */
    bool has_failing_constant;
};

static void *room_for(struct arena *a, void *items, int n, int cap, size_t size)
{
    return n < cap ? items : arena_grow(a, items, size * (size_t)cap, size * (size_t)(cap * 2 + 4));
}

static void add_guard(struct binder *x, int slot)
{
    struct pl_binding *b = x->b;
    for (int i = 0; i < b->nguards; i++) {
        if (b->guards[i].slot == slot) {
            return;
        }
    }
    b->guards = room_for(b->arena, b->guards, b->nguards, x->guards_cap, sizeof(*b->guards));
    x->guards_cap = b->nguards < x->guards_cap ? x->guards_cap : x->guards_cap * 2 + 4;
    b->guards[b->nguards++] = (struct pl_guard){slot, pl_shape_ref(x->fr->slots[slot].shape)};
}

static int add_input(struct binder *x, struct pl_input in, const char *name)
{
    struct pl_binding *b = x->b;
    for (int i = 0; i < b->ninputs; i++) {
        if (b->inputs[i].slot == in.slot && b->inputs[i].field == in.field) {
            return i;
        }
    }
    b->inputs = room_for(b->arena, b->inputs, b->ninputs, x->inputs_cap, sizeof(*b->inputs));
    b->input_names = (const char **)room_for(b->arena, (void *)b->input_names, b->ninputs,
                                             x->inputs_cap, sizeof(*b->input_names));
    x->inputs_cap = b->ninputs < x->inputs_cap ? x->inputs_cap : x->inputs_cap * 2 + 4;
    b->inputs[b->ninputs] = in;
    b->input_names[b->ninputs] = name;
    return b->ninputs++;
}

/* The collation that an input has from its row type or its domain. As in PostgreSQL, a variable takes
 * that of the call's arguments instead, if they have one. */
static uint32_t declared_collation(const struct pl_frame *fr, struct analyzer *z,
                                   struct pl_input in, const struct pl_type *type)
{
    const struct catalog *c = z->env->catalog;
    if (in.field != PL_WHOLE) {
        const struct pl_shape *shape = fr->slots[in.slot].shape;
        const Sherd__V1__TypeDesc *t =
            type_is_row(shape->type) ? catalog_type_by_id(c, type_user_id(shape->type)) : NULL;
        if (t == NULL) {
            return 0;
        }
        query_types(z->q, t);
        return collation_of_field(c, t, (size_t)shape->fields[in.field].ordinal);
    }
    const struct routine *r = fr->call != NULL ? fr->call->routine : NULL;
    for (int i = 0; r != NULL && i < r->ninputs; i++) {
        if (type_collation(r->params[r->inputs[i]].type) != 0) {
            return 0;
        }
    }
    return collation_of_domain(c, type->domain);
}

static struct status *input_expr(struct binder *x, struct analyzer *z, struct pl_input in,
                                 const char *name, const struct pl_type *type, int location,
                                 struct expr **out)
{
    /* pl_input_value() clears only a whole record. A portal clears all its parameters. */
    bool is_whole_record = in.field == PL_WHOLE && x->fr->slots[in.slot].shape != NULL;
    depend_on_nested_types(z, type->oid);
    x->needs_portal |= !is_whole_record && row_has_dropped_field(z->env->catalog, type->oid);
    if (x->gives_values) {
        struct datum value;
        TRY(pl_input_value(x->fr, in, &value));
        TRY(row_clear_dropped(z->env->catalog, x->fr->scratch, type->oid, &value, &(bool){false}));
        TRY(arena_reserve(z->a, value.is_null || pl_is_inline(type->oid) ? 0 : value.len));
        *out = expr_const(z->a, type->oid, datum_copy(z->a, type->oid, &value));
        (*out)->location = location;
    } else {
        TRY(variable_param(z, add_input(x, in, name), type->oid, location, out));
    }
    (*out)->typmod = typmod_outside(type->oid, type->typmod);
    const struct routine *r = x->fr->call != NULL ? x->fr->call->routine : NULL;
    (*out)->domain = lost_domain_in_routine(r != NULL ? r->desc : NULL,
                                            in.field >= 0 ? DOMAIN_LOST : type->oid, type->domain);
    *out = collate_variable(z, *out, type->collation);
    if (type->collation == 0 && type_collation(type->oid) != 0) {
        *out = collate_declared(z, *out, declared_collation(x->fr, z, in, type));
    }
    return NULL;
}

/* A record of no composite type is made of its fields, so that analysis knows them. */
static struct status *record_expr(struct binder *x, struct analyzer *z, const struct pl_use *use,
                                  int location, struct expr **out)
{
    const struct pl_variable *v = use->place.variable;
    const struct pl_shape *shape = x->fr->slots[v->slot].shape;
    if (shape == NULL) {
        struct pl_input in;
        const struct pl_type *type;
        *out = expr_null(z->a, v->type.oid, -1);
        return use->is_star
                   ? pl_locate(x->fr, &(struct pl_place){use->place.variable, "*"}, &in, &type)
                   : NULL;
    }
    if (shape->type != TYPE_RECORD) {
        struct pl_type type = v->type;
        type.oid = shape->type;
        return input_expr(x, z, (struct pl_input){v->slot, PL_WHOLE}, v->name, &type, location,
                          out);
    }
    struct expr **fields = ARENA_ARRAY(z->a, struct expr *, shape->n + 1);
    const char **names = ARENA_ARRAY(z->a, const char *, shape->n + 1);
    for (int i = 0; i < shape->n; i++) {
        names[i] = arena_strdup(z->a, shape->fields[i].name);
        TRY(input_expr(x, z, (struct pl_input){v->slot, i}, v->name, &shape->fields[i].type,
                       location, &fields[i]));
    }
    *out = record_make(z, shape->n, fields, names, location);
    return NULL;
}

static struct status *slot_expr(struct binder *x, struct analyzer *z, int slot, const char *name,
                                struct expr **out)
{
    return input_expr(x, z, (struct pl_input){slot, PL_WHOLE}, name,
                      &x->fr->program->variables[slot]->type, -1, out);
}

/* The ctid of NEW or OLD, which is computed from the primary key and the version. */
static struct status *address_of_row(struct binder *x, struct analyzer *z, struct pl_place place,
                                     struct expr **out)
{
    const Sherd__V1__TableDesc *t =
        catalog_table_by_id(z->env->catalog, x->fr->call->trigger->table->id);
    if (t == NULL || t->n_indexes == 0) {
        return NULL;
    }
    int n = (int)t->indexes[0]->n_columns;
    struct expr **fields = ARENA_ARRAY(z->a, struct expr *, n);
    const char **names = ARENA_ARRAY(z->a, const char *, n);
    query_depends(z->q, t);
    if (t->hidden_primary_key) {
        names[0] = "ctid";
        TRY(slot_expr(x, z, PL_NEW_HIDDEN_KEY + place.variable->slot, "ctid", fields));
    }
    for (int i = 0; i < n && !t->hidden_primary_key; i++) {
        struct pl_input in;
        const struct pl_type *type = NULL;
        place.field = names[i] = t->columns[t->indexes[0]->columns[i]->ordinal]->name;
        TRY(pl_locate(x->fr, &place, &in, &type));
        TRY(input_expr(x, z, in, "ctid", type, -1, &fields[i]));
    }
    struct expr *version = NULL;
    TRY(slot_expr(x, z, PL_NEW_VERSION + place.variable->slot, "ctid", &version));
    *out = ctid_as_address(z, ctid_make(z, n, fields, names, version));
    return NULL;
}

/* *out is NULL unless the place is a system column of a trigger's NEW or OLD. */
static struct status *system_column_expr(struct binder *x, struct analyzer *z,
                                         struct pl_place place, struct expr **out)
{
    int slot = place.variable->slot;
    const struct pl_shape *shape = x->fr->slots[slot].shape;
    *out = NULL;
    if (x->fr->trigger_shape == NULL || slot > PL_OLD || place.field == NULL || shape == NULL ||
        pl_shape_find(shape, place.field) >= 0) {
        return NULL;
    }
    if (strcmp(place.field, "xmin") == 0) {
        return slot_expr(x, z, PL_NEW_XMIN + slot, "xmin", out);
    }
    if (strcmp(place.field, "tableoid") == 0) {
        return slot_expr(x, z, PL_TG_RELID, "tableoid", out);
    }
    return strcmp(place.field, "ctid") == 0 ? address_of_row(x, z, place, out) : NULL;
}

static struct status *use_expr(struct binder *x, struct analyzer *z, const struct pl_use *use,
                               int location, struct expr **out)
{
    const struct pl_variable *v = use->place.variable;
    struct pl_input in;
    const struct pl_type *type = NULL;
    if (pl_is_record(v)) {
        add_guard(x, v->slot);
    }
    TRY(system_column_expr(x, z, use->place, out));
    if (*out != NULL) {
        return NULL;
    }
    TRY(pl_locate(x->fr, &use->place, &in, &type));
    if (pl_is_record(v) && in.field == PL_WHOLE) {
        return record_expr(x, z, use, location, out);
    }
    const char *name = use->place.field == NULL
                           ? v->name
                           : arena_printf(x->b->arena, "%s.%s", v->name, use->place.field);
    return input_expr(x, z, in, name, type, location, out);
}

static struct expr *by_text(struct analyzer *z, struct expr *e, type_oid to)
{
    struct expr **args = ARENA_ARRAY(z->a, struct expr *, 1);
    args[0] = e;
    struct expr *cast = expr_call(z->a, func_by_id(CAST_BY_TEXT), to, 1, args);
    cast->typmod = -1;
    cast->location = e->location;
    return cast;
}

static bool is_missing_cast(const struct status *st, const struct expr *e)
{
    return st != NULL && e->type != TYPE_UNKNOWN &&
           (strcmp(st->sqlstate, "42846") == 0 || strcmp(st->sqlstate, "42804") == 0);
}

struct status *pl_coerce(struct analyzer *z, struct expr *e, const struct pl_type *to,
                         struct expr **out)
{
    int32_t typmod = typmod_outside(to->oid, to->typmod);
    if (e->kind == EXPR_CONST && e->type == TYPE_UNKNOWN && to->oid != TYPE_INTERVAL) {
        TRY(coerce(z, e, to->oid, -1, CAST_ASSIGNMENT,
                   &e)); /* its length fails only when it runs */
    }
    struct status *st = coerce(z, e, to->oid, typmod, CAST_ASSIGNMENT, out);
    if (is_missing_cast(st, e)) {
        status_free(st);
        e = ctid_guard_cast(z, e, to->oid);
        st = coerce(z, by_text(z, e, to->oid), to->oid, typmod, CAST_ASSIGNMENT, out);
    }
    TRY(st);
    return to->domain != 0 ? domain_coerce(z, *out, to->domain, out) : NULL;
}

/* The target with another value in the part that the site names. */
static struct status *with_part(struct binder *x, struct analyzer *z, struct scope *sc,
                                struct expr **io)
{
    const struct pl_site *site = x->site;
    struct expr *whole = NULL, *value = *io;
    PgQuery__ResTarget target = PG_QUERY__RES_TARGET__INIT;
    target.name = arena_strdup(z->a, site->target.field != NULL ? site->target.field
                                                                : site->target.variable->name);
    target.n_indirection = site->part->n_indirection;
    target.indirection = site->part->indirection;
    target.location = (int)strlen("SELECT ");
    TRY(use_expr(x, z, &(struct pl_use){.place = site->target}, target.location, &whole));
    struct status *st = part_assign(z, sc, &target, 0, whole, value, io);
    if (is_missing_cast(st, value)) { /* a value of no type is read as the part's */
        status_free(st);
        value = by_text(z, by_text(z, value, TYPE_TEXT), TYPE_TEXT);
        value->type = TYPE_UNKNOWN;
        st = part_assign(z, sc, &target, 0, whole, value, io);
    }
    return st;
}

/* Rows are left as they are: they are assigned field by field. */
static struct status *convert_value(struct binder *x, struct analyzer *z, struct scope *sc,
                                    struct expr **io)
{
    const struct pl_site *site = x->site;
    struct pl_type wanted = pl_type_of(site->wanted);
    const struct pl_type *to = site->wanted != 0 ? &wanted : site->to;
    if (site->target.variable != NULL) {
        if (site->target.field != NULL) {
            add_guard(x, site->target.variable->slot);
        }
        TRY(pl_locate(x->fr, &site->target, &x->b->target, &to));
    }
    if (site->part != NULL && site->target.variable != NULL) {
        TRY(with_part(x, z, sc, io));
    }
    bool is_null = (*io)->kind == EXPR_CONST && (*io)->value.is_null;
    if (to == NULL ||
        (site->to == NULL && type_is_record(to->oid) && (type_is_record((*io)->type) || is_null))) {
        return coerce_unknown(z, io);
    }
    x->b->is_converted = true;
    return pl_coerce(z, *io, to, io);
}

static int by_node(const void *node, const void *use)
{
    uintptr_t a = (uintptr_t)node, b = (uintptr_t)((const struct pl_use *)use)->node;
    return (a > b) - (a < b);
}

const struct pl_use *pl_site_use(const struct pl_site *site, const ProtobufCMessage *node)
{
    return site->nuses == 0
               ? NULL
               : bsearch(node, site->uses, (size_t)site->nuses, sizeof(*site->uses), by_node);
}

const struct pl_use *pl_site_plain_use(const struct pl_site *site, const PgQuery__Node *n)
{
    if (n->node_case == PG_QUERY__NODE__NODE_COLUMN_REF) {
        return pl_site_use(site, &n->column_ref->base);
    }
    return n->node_case == PG_QUERY__NODE__NODE_PARAM_REF ? pl_site_use(site, &n->param_ref->base)
                                                          : NULL;
}

static struct status *marked_value(struct binder *x, struct analyzer *z, struct scope *sc,
                                   struct expr **out)
{
    const struct pl_site *site = x->site;
    if (site->from != NULL) {
        TRY(input_expr(x, z, (struct pl_input){PL_OPERAND, PL_WHOLE}, "", site->from, -1, out));
    } else {
        TRY(analyze_expr(z, sc, site->value, out));
    }
    x->has_failing_constant = pl_has_failing_constant(*out);
    TRY(convert_value(x, z, sc, out));
    x->has_failing_constant |= site->form == PL_ASSIGNMENT && pl_has_failing_constant(*out);
    x->value = expr_copy(z->a, *out); /* the planner may rewrite its own */
    const struct pl_use *use =
        site->is_bare && site->part == NULL ? pl_site_plain_use(site, site->value) : NULL;
    if (use != NULL && use->place.field == NULL && pl_is_record(use->place.variable) &&
        !x->b->is_converted) {
        x->b->record_slot = use->place.variable->slot;
    }
    return NULL;
}

static struct status *find_variable(const struct plan_variables *hook, struct analyzer *z,
                                    struct scope *sc, const ProtobufCMessage *name,
                                    struct expr **out)
{
    struct binder *x = (struct binder *)(uintptr_t)hook;
    if (name == x->site->marker) {
        return marked_value(x, z, sc, out);
    }
    const struct pl_use *use = pl_site_use(x->site, name);
    if (use == NULL) {
        return NULL;
    }
    if (name->descriptor == &pg_query__column_ref__descriptor) {
        return use_expr(x, z, use, ((const PgQuery__ColumnRef *)name)->location, out);
    }
    if (name->descriptor == &pg_query__current_of_expr__descriptor) {
        TRY(use_expr(x, z, use, -1, out));
        return coerce(z, *out, TYPE_TEXT, -1, CAST_EXPLICIT, out);
    }
    const PgQuery__ParamRef *param = (const PgQuery__ParamRef *)name;
    if (use->place.variable == NULL) {
        return at(z, status_sql(INVALID, "42P02", "there is no parameter $%d", param->number),
                  param->location);
    }
    return use_expr(x, z, use, param->location, out);
}

/* ---- making bindings ---- */

static void binding_unref(void *binding)
{
    struct pl_binding *b = binding;
    if (--b->refs > 0) {
        return;
    }
    for (int i = 0; i < b->nguards; i++) {
        pl_shape_unref(b->guards[i].shape);
    }
    pl_shape_unref(b->columns);
    plan_unref(b->plan);
    arena_destroy(b->arena);
}

void pl_site_deinit(struct pl_site *site)
{
    while (site->bindings != NULL) {
        struct pl_binding *b = site->bindings;
        site->bindings = b->next;
        binding_unref(b);
    }
}

/* The binding's only reference is that of the scratch arena. */
static struct binder *binder_create(struct pl_frame *fr, struct pl_site *site, bool gives_values)
{
    struct arena *a = arena_create(0);
    struct pl_binding *b = ARENA_NEW(a, struct pl_binding);
    struct binder *x = ARENA_NEW(fr->scratch, struct binder);
    arena_set_account(a, NULL); /* sessions share it */
    *b = (struct pl_binding){.stamp = UINT64_MAX,
                             .arena = a,
                             .refs = 1,
                             .epoch = fr->epoch,
                             .record_slot = -1,
                             .context = fr->context};
    arena_on_free(fr->scratch, binding_unref, b);
    *x = (struct binder){.hook = {.find = find_variable,
                                  .conflict = fr->program->conflict,
                                  .is_cursor = site->is_cursor},
                         .fr = fr,
                         .site = site,
                         .b = b,
                         .gives_values = gives_values};
    return x;
}

const struct plan_variables *pl_values_hook(struct pl_frame *fr, struct pl_site *site)
{
    return &binder_create(fr, site, true)->hook;
}

static struct status *plan_once(struct binder *x, struct lookups *lookups)
{
    static const type_oid none[1];
    struct pl_frame *fr = x->fr;
    struct pl_binding *b = x->b;
    struct plan_env env = fr->env;
    const struct plan_column *columns = NULL;
    env.variables = &x->hook;
    env.lookups = lookups;
    TRY(x->gives_values ? plan_custom(fr->f, &env, x->site->parsed, 0, none, 0, NULL, &b->plan)
                        : plan_statement(fr->f, &env, x->site->parsed, 0, none, 0, &b->plan));
    int n = plan_columns(b->plan, &columns);
    if (columns != NULL) {
        b->columns = pl_shape_of_columns(columns, n);
    }
    b->type = b->columns != NULL && n > 0 ? b->columns->fields[0].type : pl_type_of(TYPE_UNKNOWN);
    b->is_inline = pl_is_inline(b->type.oid);
    if (x->value != NULL && x->site->is_bare && !x->has_failing_constant && !x->needs_portal) {
        pl_compile_nodes(b, x->value, x->site->target.variable != NULL && b->is_converted);
    }
    return NULL;
}

static struct status *binding_make(struct pl_frame *fr, struct pl_site *site, bool gives_values,
                                   struct pl_binding **out)
{
    struct lookups lookups = {};
    bool is_again = false;
    pl_env(fr);
    struct binder *x = binder_create(fr, site, gives_values);
    struct status *st = plan_once(x, &lookups);
    st = inner_admit_inserts(fr->f, fr->s, st, x->b->plan, site->parsed, 0, &is_again);
    st = st != NULL ? session_catch_up(fr->f, fr->s, st, &lookups, &is_again) : NULL;
    while (is_again) {
        pl_refresh(fr);
        x = binder_create(fr, site, gives_values);
        st = session_catch_up(fr->f, fr->s, plan_once(x, &lookups), &lookups, &is_again);
    }
    fr->fuel = 0;
    *out = x->b;
    return st;
}

/* ---- finding them ---- */

static bool guards_hold(const struct pl_frame *fr, struct pl_binding *b)
{
    for (int i = 0; i < b->nguards; i++) {
        struct pl_shape *shape = fr->slots[b->guards[i].slot].shape;
        if (!pl_shape_is(shape, b->guards[i].shape)) {
            return false;
        }
        pl_shape_ref(shape); /* so that the next comparison is one of pointers */
        pl_shape_unref(b->guards[i].shape);
        b->guards[i].shape = shape;
    }
    return true;
}

/* Takes the site's reference to it out of the list, and drops those that are out of date. */
static struct pl_binding *take_binding(const struct pl_frame *fr, struct pl_site *site)
{
    struct pl_binding **link = &site->bindings;
    for (int count = 1; *link != NULL; count++) {
        struct pl_binding *b = *link;
        bool is_checked = b->stamp == fr->stamp;
        bool fits = (is_checked || memcmp(&b->context, &fr->context, sizeof(b->context)) == 0) &&
                    guards_hold(fr, b);
        if (!fits && count < BINDINGS_MAX) {
            link = &b->next;
            continue;
        }
        *link = b->next;
        if (fits && (is_checked || plan_is_reusable(b->plan, fr->env.catalog))) {
            return b;
        }
        binding_unref(b);
    }
    return NULL;
}

/* 42804 if a row in a variable no longer fits its type. Such a value cannot pass to another variable, so
 * one test for each site and catalog is enough. */
static struct status *check_old_values(struct pl_frame *fr, const struct pl_binding *b)
{
    const type_oid *types = NULL;
    int count = plan_params(b->plan, &types);
    for (int i = 0; i < count && i < b->ninputs; i++) {
        if (b->inputs[i].slot != PL_OPERAND && row_type_in(fr->env.catalog, types[i]) != NULL) {
            struct datum value;
            TRY(pl_input_value(fr, b->inputs[i], &value));
            TRY(row_renew(fr->env.catalog, fr->scratch, types[i], &value));
        }
    }
    return NULL;
}

struct status *pl_bind_quietly(struct pl_frame *fr, struct pl_site *site, struct pl_binding **out)
{
    pl_env(fr);
    struct pl_binding *b = take_binding(fr, site);
    if (b == NULL) {
        TRY(binding_make(fr, site, false, &b));
        b->refs++;
    }
    if (b->epoch != fr->epoch) {
        b->epoch = fr->epoch;
        b->refs++;
        arena_on_free(fr->scratch, binding_unref, b);
    }
    if (fr->env.avoids_plan_cache || plan_reads_clock(b->plan)) { /* 'now' is a constant of it */
        b->refs--;
    } else {
        b->next = site->bindings;
        site->bindings = b;
    }
    *out = b;
    uint64_t stamp = fr->stamp;
    if (b->stamp != stamp && fr->has_old_values) {
        TRY(check_old_values(fr, b));
    }
    if (b->stamp != stamp && b->node != NULL) { /* a portal checks for itself */
        TRY(inner_may_evaluate(fr->f, fr->s, b->plan));
    }
    b->stamp = stamp;
    return NULL;
}

struct status *pl_bind_slowly(struct pl_frame *fr, struct pl_site *site, struct pl_binding **out)
{
    struct status *st = pl_bind_quietly(fr, site, out);
    bool is_new = true;
    if (st == NULL && (*out)->node != NULL && plan_needs_lease((*out)->plan)) {
        st = session_plan_is_new(fr->f, fr->s, (*out)->plan, &is_new); /* as a portal would */
    }
    if (st == NULL && !is_new) {
        fr->stamp = 0;
        st = pl_bind_quietly(fr, site, out);
    }
    if (st == NULL || site->from != NULL) {
        return status_at(st, 0);
    }
    return pl_sql_error(st, site->text, site->form, site->shift);
}

struct status *pl_bind_values(struct pl_frame *fr, struct pl_site *site, struct pl_binding **out)
{
    return binding_make(fr, site, true, out);
}

/* ---- errors ---- */

const char *pl_form_name(enum pl_form form)
{
    if (form == PL_STATEMENT) {
        return "SQL statement";
    }
    return form == PL_EXPRESSION ? "SQL expression" : "PL/pgSQL assignment";
}

struct status *pl_sql_error(struct status *st, const char *text, enum pl_form form, int shift)
{
    if (st == NULL) {
        return NULL;
    }
    if (st->position == 0 || st->query != NULL) {
        return status_add_context(st, "%s \"%s\"", pl_form_name(form), text);
    }
    st->position = st->position + shift > 0 ? st->position + shift : 1;
    st->query = mem_strdup(text);
    return st;
}
