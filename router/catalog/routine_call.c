/* The result of a call: see routine_call.h. */
#include "routine_call.h"

#include "sql/composite.h"
#include "sql/row_list.h"

static struct status *add_row(struct fiber *f, struct routine_call *call, struct datum value)
{
    uint32_t type = call->routine->result.type;
    struct datum *column = &value;
    struct batch row = {.ncols = 1, .nrows = 1, .cap = 1, .types = &type, .cols = &column};
    return row_list_add(f, call->rows, &row, 0);
}

struct status *routine_return(struct fiber *f, struct routine_call *call, const struct datum *value)
{
    if (call->rows != NULL) {
        return add_row(f, call, *value);
    }
    TRY(arena_reserve(call->arena, value->is_null ? 0 : value->len));
    call->result = datum_copy(call->arena, call->routine->result.type, value);
    return NULL;
}

struct status *routine_return_fields(struct fiber *f, struct routine_call *call,
                                     const struct datum *values)
{
    const struct routine *r = call->routine;
    if (r->columns == NULL) {
        return routine_return(f, call, values);
    }
    struct arena *a = arena_create(0);
    struct composite row = {.n = r->ncolumns,
                            .types = ARENA_ARRAY(a, type_oid, r->ncolumns + 1),
                            .v = ARENA_ARRAY(a, struct datum, r->ncolumns + 1)};
    if (r->result.type == TYPE_RECORD) {
        row.names = ARENA_ARRAY(a, const char *, r->ncolumns + 1);
    }
    for (int i = 0; i < r->ncolumns; i++) {
        row.types[i] = r->columns[i].type;
        row.v[i] = r->columns[i].is_dropped ? DATUM_NULL : values[i];
        if (row.names != NULL) {
            row.names[i] = r->columns[i].name;
        }
    }
    struct datum value;
    struct status *st = composite_build(a, &row, &value);
    if (st == NULL) {
        st = routine_return(f, call, &value);
    }
    arena_destroy(a);
    return st;
}

struct status *env_run_routine(struct fiber *f, const struct plan_env *env,
                               struct routine_call *call)
{
    if (env->hooks == NULL || env->hooks->run_routine == NULL) {
        return status_new(UNSUPPORTED, "function %s needs a session", call->routine->desc->name);
    }
    return env->hooks->run_routine(f, env->session, call);
}
