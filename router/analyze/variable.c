/* Names in the statements of a DO block that are its variables (struct plan_variables). */
#include "analyze.h"

struct status *column_or_variable(struct analyzer *z, struct scope *sc,
                                  const PgQuery__ColumnRef *ref, struct expr **out)
{
    const struct plan_variables *v = z->env->variables;
    PgQuery__ParamRef param = {.location = ref->location};
    for (int i = 0; v != NULL && i < v->n && param.number == 0; i++) {
        param.number = v->names[i] == ref ? i + 1 : 0;
    }
    struct status *st = scope_column(z, sc, ref, out);
    if (param.number == 0 || (st != NULL && strcmp(st->sqlstate, "42702") == 0)) {
        return st;
    }
    if (!status_consume(st)) {
        return status_detail(status_sql(INVALID, "42702", "column reference \"%s\" is ambiguous",
                                        node_string(ref->fields[ref->n_fields - 1])),
                             "It could refer to either a PL/pgSQL variable or a table column.");
    }
    PgQuery__Node node = {.node_case = PG_QUERY__NODE__NODE_PARAM_REF, .param_ref = &param};
    return analyze_expr(z, sc, &node, out);
}
