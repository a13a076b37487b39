/* CREATE TRIGGER: checks the statement in PostgreSQL's order, and builds the descriptor. */
#include "trigger.h"

#include "analyze/routine/triggers.h"
#include "base/check.h"
#include "catalog/extension.h"
#include "catalog/names.h"
#include "catalog/routine.h"
#include "ddl/access/access.h"
#include "ddl/extension.h"
#include "ddl/literals.h"
#include "ddl/routine/routine.h"
#include "ddl/table/alter.h"
#include "ddl/type/type.h"

#define INVALID_DEFINITION(...) status_sql(INVALID, "42P17", __VA_ARGS__)

/* ---- the table ---- */

static struct status *wrong_kind(const Sherd__V1__TableDesc *t, const char *detail)
{
    struct status *st = status_sql(INVALID, "42809", "\"%s\" is a %s", t->name,
                                   table_has_view(t) ? "view" : "table");
    return status_detail(st, "%s", detail);
}

static struct status *find_relation(struct ddl *d, const PgQuery__RangeVar *rv,
                                    struct relation *out)
{
    const char *schema = rv->schemaname[0] != '\0' ? rv->schemaname : NULL;
    if (relation_by_name(&d->x->env, schema, rv->relname, out)) {
        return NULL;
    }
    return status_sql(NOT_FOUND, "42P01", "relation \"%s%s%s\" does not exist", rv->schemaname,
                      schema != NULL ? "." : "", rv->relname);
}

static struct status *find_target(struct ddl *d, const PgQuery__CreateTrigStmt *s,
                                  const Sherd__V1__TableDesc **out)
{
    struct relation r;
    TRY(find_relation(d, s->relation, &r));
    if (r.system != NULL) {
        return status_sql(DENIED, "42501", "permission denied: \"%s\" is a system catalog",
                          s->relation->relname);
    }
    if (r.index != NULL || r.sequence != NULL || r.table->materialized != 0) {
        const char *kinds = r.sequence != NULL ? "sequences" : "materialized views";
        return status_detail(status_sql(INVALID, "42809", "relation \"%s\" cannot have triggers",
                                        s->relation->relname),
                             "This operation is not supported for %s.",
                             r.index != NULL ? "indexes" : kinds);
    }
    const Sherd__V1__TableDesc *t = *out = r.table;
    bool is_instead = s->timing == TRIGGER_INSTEAD;
    if (!table_has_view(t) && is_instead) {
        return wrong_kind(t, "Tables cannot have INSTEAD OF triggers.");
    }
    if (t->partition_key != NULL && s->row && s->n_transition_rels > 0) {
        return status_detail(
            status_new(UNSUPPORTED, "\"%s\" is a partitioned table", t->name),
            "ROW triggers with transition tables are not supported on partitioned tables.");
    }
    if (table_has_view(t) && s->row && !is_instead) {
        return wrong_kind(t, "Views cannot have row-level BEFORE or AFTER triggers.");
    }
    if (table_has_view(t) && (s->events & TRIGGER_TRUNCATE) != 0) {
        return wrong_kind(t, "Views cannot have TRUNCATE triggers.");
    }
    return NULL;
}

static struct status *check_form(const PgQuery__CreateTrigStmt *s)
{
    if (s->row && (s->events & TRIGGER_TRUNCATE) != 0) {
        return status_new(UNSUPPORTED, "TRUNCATE FOR EACH ROW triggers are not supported");
    }
    if (s->timing != TRIGGER_INSTEAD) {
        return NULL;
    }
    if (!s->row) {
        return status_new(UNSUPPORTED, "INSTEAD OF triggers must be FOR EACH ROW");
    }
    if (s->when_clause != NULL) {
        return status_new(UNSUPPORTED, "INSTEAD OF triggers cannot have WHEN conditions");
    }
    return s->n_columns > 0
               ? status_new(UNSUPPORTED, "INSTEAD OF triggers cannot have column lists")
               : NULL;
}

/* ---- REFERENCING ---- */

static struct status *may_have_transition_tables(const PgQuery__CreateTrigStmt *s,
                                                 const Sherd__V1__TableDesc *t)
{
    if (table_has_view(t)) {
        return wrong_kind(t, "Triggers on views cannot have transition tables.");
    }
    if (s->row && (t->parent_id != 0 || t->n_inherits > 0)) {
        return status_new(UNSUPPORTED,
                          "ROW triggers with transition tables are not supported on %s",
                          t->parent_id != 0 ? "partitions" : "inheritance children");
    }
    if (s->timing != 0) {
        return INVALID_DEFINITION(
            "transition table name can only be specified for an AFTER trigger");
    }
    if ((s->events & TRIGGER_TRUNCATE) != 0) {
        return status_new(UNSUPPORTED,
                          "TRUNCATE triggers with transition tables are not supported");
    }
    if ((s->events & (s->events - 1)) != 0 || s->n_columns > 0) {
        return status_new(UNSUPPORTED, "transition tables cannot be specified for triggers with %s",
                          (s->events & (s->events - 1)) != 0 ? "more than one event"
                                                             : "column lists");
    }
    return NULL;
}

static struct status *set_transition_tables(const PgQuery__CreateTrigStmt *s,
                                            const Sherd__V1__TableDesc *t,
                                            Sherd__V1__TriggerDesc *trigger)
{
    for (size_t i = 0; i < s->n_transition_rels; i++) {
        const PgQuery__TriggerTransition *x = s->transition_rels[i]->trigger_transition;
        const char *which = x->is_new ? "NEW" : "OLD";
        char **name = x->is_new ? &trigger->new_table : &trigger->old_table;
        if (!x->is_table) {
            return status_hint(
                status_new(UNSUPPORTED,
                           "ROW variable naming in the REFERENCING clause is not supported"),
                "Use OLD TABLE or NEW TABLE for naming transition tables.");
        }
        TRY(may_have_transition_tables(s, t));
        if (s->events == (x->is_new ? TRIGGER_DELETE : TRIGGER_INSERT)) {
            return INVALID_DEFINITION("%s TABLE can only be specified for %s or UPDATE trigger",
                                      which, x->is_new ? "an INSERT" : "a DELETE");
        }
        if ((*name)[0] != '\0') {
            return INVALID_DEFINITION("%s TABLE cannot be specified multiple times", which);
        }
        *name = x->name;
    }
    if (s->n_transition_rels > 0 && strcmp(trigger->old_table, trigger->new_table) == 0) {
        return INVALID_DEFINITION("OLD TABLE name and NEW TABLE name cannot be the same");
    }
    return NULL;
}

/* ---- WHEN ---- */

static struct status *check_when_column(const Sherd__V1__TableDesc *t, uint32_t flags, int number)
{
    enum when_run run = (enum when_run)(number / (int)t->n_columns);
    const Sherd__V1__ColumnDesc *c = t->columns[number % (int)t->n_columns];
    bool is_new = run == WHEN_NEW || run == WHEN_WHOLE_NEW;
    if ((flags & TRIGGER_ROW) == 0) {
        return INVALID_DEFINITION(
            "statement trigger's WHEN condition cannot reference column values");
    }
    if (!is_new && (flags & TRIGGER_INSERT) != 0) {
        return INVALID_DEFINITION("INSERT trigger's WHEN condition cannot reference OLD values");
    }
    if (is_new && (flags & TRIGGER_DELETE) != 0) {
        return INVALID_DEFINITION("DELETE trigger's WHEN condition cannot reference NEW values");
    }
    if (!is_new || (flags & TRIGGER_BEFORE) == 0 || !column_is_generated(c)) {
        return NULL;
    }
    struct status *st = INVALID_DEFINITION(
        "BEFORE trigger's WHEN condition cannot reference NEW generated columns");
    return run == WHEN_NEW
               ? status_detail(st, "Column \"%s\" is a generated column.", c->name)
               : status_detail(st, "A whole-row reference is used and the table contains "
                                   "generated columns.");
}

static struct status *check_when(const Sherd__V1__TableDesc *t, uint32_t flags,
                                 const struct expr *e)
{
    if (e->kind == EXPR_COLUMN) {
        return check_when_column(t, flags, e->index);
    }
    for (int i = 0; i < e->nargs; i++) {
        TRY(check_when(t, flags, e->args[i]));
    }
    return NULL;
}

static struct status *set_when(struct ddl *d, const Sherd__V1__TableDesc *t, PgQuery__Node *when,
                               Sherd__V1__TriggerDesc *trigger)
{
    struct expr *e = NULL;
    TRY(analyze_trigger_when(d->f, &d->x->env, t, when, d->a, &e));
    TRY(check_when(t, trigger->flags, e));
    TRY(expr_text(d, "", when, &trigger->when_sql));
    TRY(literals_fix_when(d, t, &trigger->when_sql));
    /* Its stars are now columns, which are compared one by one. */
    return analyze_stored_when(d->f, &d->x->env, t, trigger->when_sql, d->a, &e);
}

/* ---- the function ---- */

/* 0 if the name is that of no built-in trigger function. */
static uint32_t builtin_named(struct ddl *d, struct type_ref name)
{
    static const uint32_t builtins[] = {FUNC_SUPPRESS_REDUNDANT_UPDATES, FUNC_TSVECTOR_UPDATE,
                                        FUNC_TSVECTOR_UPDATE_COLUMN, FUNC_MODDATETIME,
                                        FUNC_INSERT_USERNAME};
    for (size_t i = 0; i < sizeof(builtins) / sizeof(builtins[0]); i++) {
        if (strcmp(func_by_id(builtins[i])->name, name.name) != 0) {
            continue;
        }
        enum extension e = extension_of(builtins[i]);
        bool is_there = e != EXTENSION_NONE
                            ? extension_is_in(&d->x->env, e, name.schema)
                            : name.schema == NULL || strcmp(name.schema, "pg_catalog") == 0;
        if (is_there && e != EXTENSION_NONE) {
            extension_note_use(d, e);
        }
        return is_there ? builtins[i] : 0;
    }
    return 0;
}

static struct status *routine_without_inputs(struct ddl *d, struct type_ref name,
                                             const Sherd__V1__RoutineDesc **out)
{
    const Sherd__V1__SchemaDesc *schema = NULL;
    *out = NULL;
    if (name.schema != NULL && strcmp(name.schema, "pg_catalog") != 0) {
        schema = plan_env_find(&d->x->env, slice_str(name.schema));
        if (schema == NULL) {
            return status_sql(NOT_FOUND, "3F000", "schema \"%s\" does not exist", name.schema);
        }
        if (schema->id != d->x->env.temp_schema) {
            TRY(open_object(d, ACL_SCHEMA, schema->id, RIGHT_USAGE));
        }
    } else if (name.schema != NULL) {
        return NULL;
    }
    struct routine_list all =
        routines_named(&d->x->env, d->a, schema != NULL ? schema->id : 0, name.name);
    for (int i = 0; i < all.n && *out == NULL; i++) {
        type_oid inputs[ROUTINE_ARGS_MAX];
        if (routine_is_in_pg_proc(all.v[i]) && routine_input_types(all.v[i], inputs) == 0) {
            *out = all.v[i];
        }
    }
    return NULL;
}

struct status *trigger_function_find(struct ddl *d, PgQuery__Node *const *names, size_t n,
                                     type_oid result, uint32_t *out_id)
{
    struct type_ref name = type_ref_of(names, n);
    const char *shown =
        name.schema != NULL ? arena_printf(d->a, "%s.%s", name.schema, name.name) : name.name;
    const Sherd__V1__RoutineDesc *routine = NULL;
    type_oid returned = TYPE_TRIGGER;
    *out_id = builtin_named(d, name);
    if (*out_id == 0) {
        TRY(routine_without_inputs(d, name, &routine));
    }
    if (routine != NULL) {
        TRY(open_object(d, ACL_FUNCTION, routine->id, RIGHT_EXECUTE));
        routine_note_use(d, routine->id);
        returned = routine->result_type;
        *out_id = routine->id;
    } else if (*out_id == 0) {
        const struct func_def *func = NULL;
        type_oid none[1] = {0};
        if (status_consume(
                func_resolve(slice_str(name.name), none, 0, false, &func, none, &returned))) {
            return status_sql(NOT_FOUND, "42883", "function %s() does not exist", shown);
        }
    }
    return returned == result && *out_id != 0
               ? NULL
               : INVALID_DEFINITION("function %s must return type %s", shown,
                                    result == TYPE_TRIGGER ? "trigger" : "event_trigger");
}

/* ---- the statement ---- */

static struct status *set_columns(struct ddl *d, const PgQuery__CreateTrigStmt *s,
                                  const Sherd__V1__TableDesc *t, Sherd__V1__TriggerDesc *trigger)
{
    trigger->ordinals = ARENA_ARRAY(d->a, uint32_t, s->n_columns + 1);
    for (size_t i = 0; i < s->n_columns; i++) {
        const char *name = node_str(s->columns[i]);
        const Sherd__V1__ColumnDesc *c = find_column(t, name);
        if (c == NULL || !column_is_visible(t, c)) {
            return no_column(t, name);
        }
        for (size_t k = 0; k < i; k++) {
            if (trigger->ordinals[k] == c->ordinal) {
                return status_sql(INVALID, "42701", "column \"%s\" specified more than once", name);
            }
        }
        trigger->ordinals[trigger->n_ordinals++] = c->ordinal;
    }
    return NULL;
}

static struct status *set_constraint(struct ddl *d, const PgQuery__CreateTrigStmt *s,
                                     Sherd__V1__TriggerDesc *trigger)
{
    trigger->constraint_oid = UINT32_MAX; /* trigger_add() assigns it */
    if (s->initdeferred) {
        trigger->deferral = SHERD__V1__DEFERRAL__DEFERRAL_DEFERRED;
    } else if (s->deferrable) {
        trigger->deferral = SHERD__V1__DEFERRAL__DEFERRAL_IMMEDIATE;
    }
    if (s->constrrel == NULL) {
        return NULL;
    }
    const Sherd__V1__TableDesc *from = NULL;
    TRY(find_table(d, s->constrrel->schemaname, s->constrrel->relname, NEED_NOTHING, false, &from));
    TRY(open_object(d, ACL_TABLE, from->id, RIGHT_TRIGGER));
    trigger->from_table_id = from->id;
    return ddl_use_tables(d, &from, 1);
}

struct status *ddl_create_trigger(struct ddl *d, const PgQuery__CreateTrigStmt *s)
{
    Sherd__V1__TriggerDesc trigger = SHERD__V1__TRIGGER_DESC__INIT;
    const Sherd__V1__TableDesc *t = NULL;
    TRY(find_target(d, s, &t));
    ASSERT(t != NULL);
    TRY(open_object(d, ACL_TABLE, t->id, RIGHT_TRIGGER));
    if (s->isconstraint) {
        TRY(set_constraint(d, s, &trigger));
    }
    TRY(check_form(s));

    trigger.name = s->trigname;
    trigger.flags = (uint32_t)(s->timing | s->events) | (s->row ? TRIGGER_ROW : 0);
    trigger.enabled = SHERD__V1__TRIGGER_ENABLED__TRIGGER_ENABLED_ORIGIN;
    TRY(set_transition_tables(s, t, &trigger));
    if (s->when_clause != NULL) {
        TRY(set_when(d, t, s->when_clause, &trigger));
    }
    TRY(trigger_function_find(d, s->funcname, s->n_funcname, TYPE_TRIGGER, &trigger.function_id));
    TRY(set_columns(d, s, t, &trigger));
    trigger.arguments = ARENA_ARRAY(d->a, char *, s->n_args + 1);
    for (size_t i = 0; i < s->n_args; i++) {
        trigger.arguments[trigger.n_arguments++] = arena_strdup(d->a, node_str(s->args[i]));
    }
    return trigger_add(d, t->id, &trigger, s->replace);
}
