/* See trigger_call.h. */
#include "trigger_call.h"

#include "base/check.h"
#include "base/scoped.h"
#include "base/turn.h"
#include "catalog/acl.h"
#include "catalog/names.h"
#include "catalog/objects.h"
#include "catalog/routine_call.h"
#include "exec/write/altered_table.h"
#include "router/exec.h"
#include "row_xmin.h"
#include "schema/change.h"

/* Whether the text has this name after a dot, and not only in another such as st_xmin. */
static bool names_field(const char *body, const char *name)
{
    for (const char *dot = strchr(body, '.'); dot != NULL; dot = strchr(dot + 1, '.')) {
        if (strncasecmp(dot + 1 + strspn(dot + 1, " \t\r\n\""), name, strlen(name)) == 0) {
            return true;
        }
    }
    return false;
}

struct status *firing_create(struct run *r, struct arena *a, const Sherd__V1__TableDesc *table,
                             const Sherd__V1__TriggerDesc *trigger, struct firing **out)
{
    const struct plan_env *env = &r->x->env;
    struct firing *firing = ARENA_NEW(a, struct firing);
    firing->arena = a;
    firing->data = (struct trigger_data){.trigger = trigger,
                                         .table = table,
                                         .schema = schema_name(env->catalog, table->schema_id),
                                         .row_type = catalog_type_by_id(env->catalog, table->id)};
    if (r->stats != NULL) {
        firing->label = arena_strdup(a, trigger->name);
        firing->table_label = arena_strdup(a, table->name);
    }
    const Sherd__V1__RoutineDesc *desc = catalog_routine_by_id(env->catalog, trigger->function_id);
    if (firing->data.row_type == NULL || firing->data.row_type->n_fields != table->n_columns ||
        (desc == NULL && trigger->function_id >= OID_FIRST_OF_USERS)) {
        return status_new(MOVED, "a table of the statement has been changed");
    }
    if (desc != NULL) {
        TRY(routine_bind(env, a, desc, NULL, &firing->routine));
        bool has_rows =
            (trigger->flags & (TRIGGER_ROW | TRIGGER_INSTEAD)) == TRIGGER_ROW && env->hooks != NULL;
        firing->reads_xmin = has_rows && names_field(desc->body, "xmin");
        firing->reads_ctid = has_rows && names_field(desc->body, "ctid");
    }
    *out = firing;
    return NULL;
}

struct status *trigger_applies(struct run *r, struct arena *a, const struct table_triggers *all,
                               const struct planned_trigger *trigger, const struct trigger_event *e,
                               bool *out)
{
    *out = (trigger->events & e->event) != 0;
    if (!*out || trigger->when == NULL) {
        return NULL;
    }
    int n = (int)all->table->n_columns;
    struct datum null = DATUM_NULL;
    struct batch rows = {.ncols = 2 * n, .nrows = 1, .cap = 1, .arena = a};
    rows.cols = ARENA_ARRAY(a, struct datum *, 2 * n + 1);
    rows.types = ARENA_ARRAY(a, uint32_t, 2 * n + 1);
    for (int c = 0; c < n; c++) {
        rows.types[c] = rows.types[n + c] = all->table->columns[c]->type;
        rows.cols[c] = e->old_row != NULL ? (struct datum *)&e->old_row[c] : &null;
        rows.cols[n + c] = e->new_row != NULL ? (struct datum *)&e->new_row[c] : &null;
    }
    struct eval_ctx eval = r->eval;
    struct datum holds;
    eval.arena = a;
    TRY(expr_eval(&eval, trigger->when, &rows, NULL, 1, &holds));
    *out = !holds.is_null && holds.i != 0;
    return NULL;
}

/* As in PostgreSQL, where they are computed when they are read, a trigger finds NULL in virtual columns. */
static const struct datum *without_virtual(struct arena *a, const Sherd__V1__TableDesc *t,
                                           const struct datum *row)
{
    struct datum *copy = NULL;
    for (size_t i = 0; row != NULL && i < t->n_columns; i++) {
        if (t->columns[i]->is_declared_virtual && !row[i].is_null) {
            if (copy == NULL) {
                copy = memcpy(ARENA_ARRAY(a, struct datum, t->n_columns), row,
                              t->n_columns * sizeof(*row));
            }
            copy[i] = DATUM_NULL;
        }
    }
    return copy != NULL ? copy : row;
}

static struct status *call_function(struct run *r, struct firing *firing, struct trigger_data *d,
                                    uint32_t role)
{
    const struct plan_env *env = &r->x->env;
    d->old_row = without_virtual(d->arena, d->table, d->old_row);
    d->new_row = without_virtual(d->arena, d->table, d->new_row);
    if (firing->routine == NULL) {
        return builtin_trigger_call(r, firing, d);
    }
    if (env->hooks == NULL) {
        return status_new(UNSUPPORTED, "trigger \"%s\" needs a session", d->trigger->name);
    }
    struct routine_call call = {
        .routine = firing->routine, .arena = d->arena, .trigger = d, .result = DATUM_NULL};
    return env->hooks->run_trigger(r->f, env->session, &call, role);
}

static void release_catalog(void *catalog)
{
    catalog_unref(catalog);
}

/* The statement writes the columns that it was planned with, so a trigger can set no others. */
static struct status *check_result(const struct trigger_data *d, const struct row_origin *origin)
{
    const Sherd__V1__TableDesc *t = d->table;
    bool fits = origin->primary_index == t->indexes[0]->index_id;
    for (size_t i = origin->width; d->new_row != NULL && i < t->n_columns; i++) {
        fits &= !column_is_visible(t, t->columns[i]) ||
                datum_is_identical(t->columns[i]->type, &d->result[i], &d->new_row[i]);
    }
    return fits ? NULL : altered_error(t);
}

/* The table may have been altered since the event's rows were made. */
static struct status *call_with_present_columns(struct run *r, struct firing *firing,
                                                struct trigger_data *d,
                                                const struct trigger_event *e)
{
    struct catalog *c SCOPED(scoped_catalog_end) = altered_catalog(r->x);
    if (c == NULL && e->origin != NULL) { /* Another session's new index may have added a column. */
        c = catalog_ref(r->x->env.catalog);
    }
    const Sherd__V1__TableDesc *t = c != NULL ? catalog_table_by_id(c, d->table->id) : NULL;
    if (t == NULL || (d->trigger->flags & (TRIGGER_ROW | TRIGGER_INSTEAD)) != TRIGGER_ROW) {
        return call_function(r, firing, d, e->role);
    }
    const struct row_origin *origin =
        e->origin != NULL ? e->origin : row_origin_of(d->arena, d->table);
    if (row_origin_matches(origin, t)) {
        return call_function(r, firing, d, e->role);
    }
    arena_on_free(d->arena, release_catalog, catalog_ref(c)); /* The result may borrow a default. */
    d->table = t;
    d->row_type = catalog_type_by_id(c, t->id);
    TRY(altered_convert_row(r, d->arena, c, t, origin, &d->old_row));
    TRY(altered_convert_row(r, d->arena, c, t, origin, &d->new_row));
    TRY(call_function(r, firing, d, e->role));
    return trigger_wants_result(d) && d->result != NULL ? check_result(d, origin) : NULL;
}

struct status *firing_old_ids(struct run *r, const struct firing *firing,
                              const struct datum *old_row, struct row_ids *out)
{
    const Sherd__V1__TableDesc *t = firing->data.table;
    TRY(firing->reads_xmin && old_row != NULL ? stored_xmin(r, t, old_row, &out->xmin) : NULL);
    return firing->reads_ctid && old_row != NULL ? stored_version(r, t, old_row, &out->version)
                                                 : NULL;
}

struct status *firing_call(struct run *r, struct arena *a, struct firing *firing,
                           const struct trigger_event *e, const struct datum **out)
{
    struct trigger_data d = firing->data;
    d.event = e->event;
    d.old_row = e->old_row;
    d.new_row = e->new_row;
    d.transitions = e->transitions;
    d.arena = a;
    d.old_ids = e->old_ids;
    bool is_after = (d.trigger->flags & TRIGGER_BEFORE) == 0;
    TRY(is_after && firing->reads_xmin ? own_xmin(r, &d.new_ids.xmin) : NULL);
    d.new_ids.version = e->new_version;
    struct loop *loop = fiber_loop(r->f);
    uint64_t began_ns = firing->label != NULL ? loop_clock_ns(loop) : 0;
    TRY(call_with_present_columns(r, firing, &d, e));
    firing->ns += firing->label != NULL ? loop_clock_ns(loop) - began_ns : 0;
    *out = d.result;
    return ++firing->calls % TURN_LOOK_EACH == 0 ? turn_share(r->f) : NULL;
}

struct status *exec_truncate_triggers(struct fiber *f, struct exec *x,
                                      const Sherd__V1__TableDesc *t, bool is_before)
{
    SCOPED_ARENA(a);
    struct plan constant = {.q = ARENA_NEW(a, struct query), .catalog = x->env.catalog};
    struct table_triggers *all = NULL;
    struct run *r = NULL;
    TRY(plan_truncate_triggers(f, &x->env, a, t, &all));
    TRY(run_create(f, &constant, x, &r));
    for (int i = 0; all != NULL && i < all->n; i++) {
        const struct trigger_event e = {.event = TRIGGER_TRUNCATE};
        const struct datum *ignored = NULL;
        struct firing *firing = NULL;
        bool applies = false;
        if (((all->v[i].desc->flags & TRIGGER_BEFORE) != 0) == is_before) {
            TRY(trigger_applies(r, a, all, &all->v[i], &e, &applies));
        }
        if (applies) {
            TRY(firing_create(r, a, t, all->v[i].desc, &firing));
            ASSERT(firing != NULL);
            TRY(firing_call(r, a, firing, &e, &ignored));
        }
    }
    return NULL;
}
