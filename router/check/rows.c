/*
 * The pass over a table's rows. It verifies what a row must satisfy by itself, and hands each row
 * to the check of the indexes. The expressions are compiled by table_write_make(), as for a write.
 */
#include "checker.h"

#include "analyze/execute_right.h"
#include "analyze/expr/domain.h"
#include "analyze/routine/index_code.h"
#include "base/scoped.h"
#include "sql/numeric.h"

struct row_check {
    struct checker *c;
    struct table_write rules;
    const char **check_names; /* by rules.check_exprs; NULL: that one is skipped */
    bool *skips_generated;    /* by rules.generated */
    struct datum *row;
    struct slice key;
};

static struct finding about_row(const struct row_check *r, enum problem problem, const char *object,
                                const char *detail)
{
    return (struct finding){.problem = problem,
                            .table = r->rules.table,
                            .object = object,
                            .row_key = r->key,
                            .detail = detail};
}

/* ---- which conditions can be verified ---- */

static void note_ordinal(void *ctx, int ordinal)
{
    *(int *)ctx = ordinal;
}

/* A condition that is not immutable may have been true when the row was written. Evaluating it
 * could also run a function with side effects with the privileges of whoever runs the check. */
static void choose_checks(struct row_check *r)
{
    const Sherd__V1__TableDesc *t = r->rules.table;
    r->check_names = ARENA_ARRAY(r->c->table_arena, const char *, r->rules.nchecks + 1);
    for (int i = 0; i < r->rules.nchecks; i++) {
        const Sherd__V1__ConstraintDesc *constraint = r->rules.checks[i];
        int ordinal = 0;
        if (constraint == NULL) { /* the conditions of one column's domain */
            expr_vars(r->rules.check_exprs[i], note_ordinal, &ordinal);
        }
        const Sherd__V1__ColumnDesc *column = t->columns[ordinal];
        const char *name = constraint != NULL ? constraint->name : column->name;
        if (constraint != NULL
                ? !constraint->validated
                : domain_has_unvalidated_check(r->c->x->env.catalog, column->domain)) {
            continue;
        }
        if (check_is_immutable(r->rules.check_exprs[i]) &&
            !expr_calls_unsealed(r->rules.check_exprs[i])) {
            r->check_names[i] = name;
        } else {
            check_note_skipped(r->c, t, constraint != NULL ? "constraint" : "the domain of column",
                               name);
        }
    }
}

/* The same holds for a user's function, whatever it declares. */
static void choose_generated(struct row_check *r)
{
    r->skips_generated = ARENA_ARRAY(r->c->table_arena, bool, r->rules.ngenerated + 1);
    for (int i = 0; i < r->rules.ngenerated - r->rules.nvirtual; i++) {
        const struct set_item *rule = &r->rules.generated[i];
        r->skips_generated[i] = expr_calls_unsealed(rule->value) || expr_is_stable(rule->value);
        if (r->skips_generated[i]) {
            check_note_skipped(r->c, r->rules.table, "generated column",
                               r->rules.table->columns[rule->ordinal]->name);
        }
    }
}

/* ---- one row ---- */

static struct status *verify_key(struct row_check *r)
{
    SCOPED_BUF(key);
    const Sherd__V1__TableDesc *t = r->rules.table;
    TRY(table_index_key(t, t->indexes[0], r->row, &key));
    if (slice_eq(buf_slice(&key), r->key)) {
        return NULL;
    }
    return check_report(r->c, about_row(r, PROBLEM_WRONG_ROW_KEY, t->indexes[0]->name,
                                        "The row is not stored under its primary key."));
}

static struct status *verify_not_null(struct row_check *r)
{
    const Sherd__V1__TableDesc *t = r->rules.table;
    for (size_t i = 0; i < t->n_columns; i++) {
        const Sherd__V1__ColumnDesc *column = t->columns[i];
        if (column->not_null && !column->dropped && r->row[i].is_null) {
            TRY(check_report(r->c,
                             about_row(r, PROBLEM_NOT_NULL, column->name, "The value is null.")));
        }
    }
    return NULL;
}

/* Compares as stored, which also works for types without an equality operator. A number may have
 * kept the scale of its column's earlier type. */
static bool is_same_value(const struct row_column *column, const struct datum *x,
                          const struct datum *y)
{
    if (column->type == TYPE_NUMERIC && !x->is_null && !y->is_null) {
        return numeric_compare(x, y) == 0;
    }
    SCOPED_BUF(a);
    SCOPED_BUF(b);
    row_encode(&a, column, 1, x);
    row_encode(&b, column, 1, y);
    return slice_eq(buf_slice(&a), buf_slice(&b));
}

static struct status *verify_generated(struct row_check *r, const struct set_item *rule)
{
    const Sherd__V1__ColumnDesc *column = r->rules.table->columns[rule->ordinal];
    const struct datum *stored = &r->row[rule->ordinal];
    struct finding found = about_row(r, PROBLEM_GENERATED, column->name, NULL);
    struct datum computed;
    struct status *st = check_eval(r->c, r->rules.table, rule->value, r->row, &computed);
    if (st != NULL) {
        return check_report_error(r->c, found, st);
    }
    if (is_same_value(&r->rules.row_columns[rule->ordinal], stored, &computed)) {
        return NULL;
    }
    found.detail = arena_printf(r->c->row_arena, "The row has %s, but the expression gives %s.",
                                check_value_text(r->c, column->type, stored),
                                check_value_text(r->c, column->type, &computed));
    return check_report(r->c, found);
}

/* A null satisfies a check constraint, but not a partition's bound. */
static struct status *verify_condition(struct row_check *r, const struct expr *condition,
                                       struct finding found)
{
    struct datum holds;
    struct status *st = check_eval(r->c, r->rules.table, condition, r->row, &holds);
    if (st != NULL) {
        return check_report_error(r->c, found, st);
    }
    bool is_met = holds.is_null ? found.problem == PROBLEM_CHECK : holds.i != 0;
    return is_met ? NULL : check_report(r->c, found);
}

static struct status *verify_row(struct row_check *r)
{
    const struct table_write *rules = &r->rules;
    TRY(verify_key(r));
    TRY(verify_not_null(r));
    for (int i = 0; i < rules->ngenerated - rules->nvirtual; i++) {
        TRY(r->skips_generated[i] ? NULL : verify_generated(r, &rules->generated[i]));
    }
    for (int i = 0; i < rules->nchecks; i++) {
        if (r->check_names[i] != NULL) {
            TRY(verify_condition(r, rules->check_exprs[i],
                                 about_row(r, PROBLEM_CHECK, r->check_names[i],
                                           "The row does not satisfy the constraint.")));
        }
    }
    if (rules->bound != NULL) {
        TRY(verify_condition(r, rules->bound,
                             about_row(r, PROBLEM_PARTITION, NULL,
                                       "The row lies outside the bounds of the partition.")));
    }
    return NULL;
}

struct status *check_table_rows(struct checker *c, const Sherd__V1__TableDesc *t)
{
    struct row_check r = {.c = c};
    struct plan_env env = c->x->env;
    env.is_replica = true; /* leaves the foreign keys out */
    execute_waive(&env);   /* It repeats the calls that were made for the stored rows. */
    Sherd__V1__TableDesc *unowned = ARENA_NEW(c->table_arena, Sherd__V1__TableDesc);
    *unowned = *t;
    unowned->owner =
        arena_strdup(c->table_arena, ""); /* The same goes for the bodies of the keys' functions. */
    struct status *st = table_write_make(c->f, &env, c->table_arena, unowned, NULL, &r.rules);
    r.rules.table = t;
    if (st != NULL) {
        return check_report_error(c, (struct finding){.problem = PROBLEM_DEFINITION, .table = t},
                                  st);
    }
    choose_checks(&r);
    choose_generated(&r);
    struct index_checks *indexes;
    TRY(index_checks_create(c, &r.rules, &indexes));
    struct check_reader rows SCOPED(check_reader_close) = {0};
    check_read_rows(c, t, 0, NULL, &rows);
    for (;;) {
        arena_reset(c->row_arena);
        TRY(check_reader_next(c, &rows));
        if (rows.is_at_end) {
            return index_checks_finish(indexes);
        }
        r.row = rows.row;
        r.key = rows.key;
        TRY(verify_row(&r));
        TRY(index_checks_add_row(indexes, r.row, r.key));
    }
}
