/* Names in the statements of stored code that are its variables: see variable.h. */
#include "variable.h"

struct status *variable_param(struct analyzer *z, int index, type_oid type, int location,
                              struct expr **out)
{
    PgQuery__ParamRef param = PG_QUERY__PARAM_REF__INIT;
    PgQuery__Node node = {.node_case = PG_QUERY__NODE__NODE_PARAM_REF, .param_ref = &param};
    const struct plan_env *env = z->env;
    struct plan_env plain = *env;
    param.number = index + 1;
    param.location = location;
    plain.variables = NULL;
    plain.trace = NULL;
    z->env = &plain;
    struct status *st = analyze_expr(z, scope_new(z, NULL), &node, out);
    z->env = env;
    TRY(st);
    return coerce(z, *out, type, -1, CAST_IMPLICIT, out);
}

struct status *variable_find(struct analyzer *z, struct scope *sc, const ProtobufCMessage *name,
                             struct expr **out)
{
    const struct plan_variables *v = z->env->variables;
    *out = NULL;
    return v != NULL && v->find != NULL ? v->find(v, z, sc, name, out) : NULL;
}

static struct status *ambiguous(struct analyzer *z, const PgQuery__ColumnRef *ref)
{
    const char *name = node_string(ref->fields[0]);
    for (size_t i = 1; i < ref->n_fields; i++) {
        const char *part = node_string(ref->fields[i]);
        name = arena_printf(z->a, "%s.%s", name, part != NULL ? part : "*");
    }
    struct status *st = status_sql(INVALID, "42702", "column reference \"%s\" is ambiguous", name);
    return at(z,
              status_detail(st, "It could refer to either a PL/pgSQL variable or a table column."),
              ref->location);
}

static bool is_ambiguous(const struct status *st)
{
    return strcmp(st->sqlstate, "42702") == 0 || strcmp(st->sqlstate, "42P09") == 0;
}

struct status *column_or_variable(struct analyzer *z, struct scope *sc,
                                  const PgQuery__ColumnRef *ref, struct expr **out)
{
    const struct plan_variables *v = z->env->variables;
    struct expr *variable = NULL;
    if (v != NULL && v->conflict == VARIABLE_WINS) {
        TRY(variable_find(z, sc, &ref->base, out));
        return *out != NULL ? NULL : scope_column(z, sc, ref, out);
    }
    struct status *no_column = scope_column(z, sc, ref, out);
    if (v == NULL ||
        (no_column == NULL ? v->conflict == VARIABLE_COLUMN_WINS : is_ambiguous(no_column))) {
        return no_column;
    }
    struct status *st = variable_find(z, sc, &ref->base, &variable);
    if (st == NULL && variable == NULL) {
        return no_column;
    }
    bool is_column = !status_consume(no_column);
    TRY(st);
    *out = variable;
    return is_column ? ambiguous(z, ref) : NULL;
}

struct status *variable_star(struct analyzer *z, struct scope *sc, const PgQuery__ColumnRef *ref,
                             struct target_list *out, bool *out_found)
{
    const struct plan_variables *v = z->env->variables;
    *out_found = false;
    if (v == NULL || ref->n_fields < 2) {
        return NULL;
    }
    const char *schema = ref->n_fields > 2 ? node_string(ref->fields[ref->n_fields - 3]) : NULL;
    const char *table = node_string(ref->fields[ref->n_fields - 2]);
    bool is_table = table != NULL && scope_item(sc, schema, table, NULL) != NULL;
    struct expr *row = NULL;
    if (!is_table || v->conflict != VARIABLE_COLUMN_WINS) {
        TRY(variable_find(z, sc, &ref->base, &row));
    }
    if (row == NULL) {
        return NULL;
    }
    if (is_table && v->conflict == VARIABLE_AMBIGUOUS) {
        return ambiguous(z, ref);
    }
    struct target_list fields;
    if (!record_fields(z, row, &fields)) {
        return type_is_record(row->type)
                   ? status_sql(INVALID, "42809", "record type has not been registered")
                   : status_sql(INVALID, "42809", "type %s is not composite",
                                type_text(z, row->type, -1));
    }
    for (int i = 0; i < fields.n; i++) {
        TRY(target_add(z, out, fields.exprs[i], fields.names[i]));
    }
    *out_found = true;
    return NULL;
}
