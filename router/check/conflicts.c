/*
 * Finds rows that violate a unique or an exclusion constraint. It looks at the entries that the
 * rows should have, not at the stored ones, so a damaged index cannot hide a conflict.
 *
 * The entries arrive in key order. Those that agree in the columns compared by = form a group, and
 * only members of one group can conflict. A row is accepted if it conflicts with no accepted row of
 * its group, and is reported otherwise, so the rows that are not reported satisfy the constraint.
 */
#include "checker.h"

#include "analyze/analyze.h"
#include "base/scoped.h"
#include "base/turn.h"
#include "bulk/key_form.h"
#include "catalog/derived/rule_marks.h"
#include "catalog/permitted.h"
#include "exec/write/exclusion.h"
#include "sql/operator_impl.h"

struct accepted_row {
    struct accepted_row *next;
    struct datum *row; /* only the columns of the index are set */
    struct slice key;
};

struct conflict_check {
    struct checker *c;
    const Sherd__V1__TableDesc *table;
    const Sherd__V1__IndexDesc *ix;
    struct key_form *form;
    struct buf note;
    int nequal; /* leading columns that are compared by = */
    const struct permitted
        *conflict;      /* over the other columns of two keys; NULL if there are none */
    struct batch *pair; /* its input: the columns of one key, then those of the other */
    /* Accepted ranges are disjoint and sorted, so only the last one can overlap a later one. */
    bool keeps_only_last;

    struct arena *group_arena; /* holds the following two */
    struct slice group_prefix;
    struct accepted_row *accepted;
};

static void free_note(void *note)
{
    buf_deinit(note);
}

static struct status *compile_exclusion(struct conflict_check *k)
{
    struct arena *a = k->c->table_arena;
    struct query q = {.arena = a};
    struct analyzer z = {.q = &q, .a = a, .f = k->c->f, .env = &k->c->x->env};
    int n = (int)k->ix->n_columns;
    uint32_t *types = exclusion_pair_vars(&q, k->table, k->ix);
    k->pair = batch_create(a, n + n, types, 1);
    k->pair->nrows = 1;
    k->nequal = 0;
    struct expr *conflict = NULL;
    for (int i = 0; i < n; i++) {
        const char *op = k->ix->columns[i]->exclude_op;
        struct expr *test;
        if (strcmp(op, "=") == 0) {
            k->nequal++;
            continue;
        }
        TRY(make_op(&z, op, query_column(&q, i), query_column(&q, n + i), -1, &test));
        conflict = expr_and(a, conflict, test);
        k->keeps_only_last = k->nequal == n - 1 && strcmp(op, "&&") == 0 &&
                             range_of(range_subtype(types[i])) == types[i];
    }
    struct plan_env system = {.authority = authority_of_system(EXEMPT_STORED_VALUES)};
    return conflict != NULL ? expr_permit(&system, conflict, &k->conflict) : NULL;
}

struct status *conflict_check_create(struct checker *c, const Sherd__V1__TableDesc *t,
                                     const Sherd__V1__IndexDesc *ix, struct conflict_check **out)
{
    *out = NULL;
    if (!ix->unique && ix->deferral == SHERD__V1__DEFERRAL__DEFERRAL_NEVER &&
        !index_is_exclusion(ix)) {
        return NULL;
    }
    struct arena *a = c->table_arena;
    struct conflict_check *k = ARENA_NEW(a, struct conflict_check);
    *k = (struct conflict_check){.c = c,
                                 .table = t,
                                 .ix = ix,
                                 .form = key_form_of_index(a, t, ix),
                                 .nequal = (int)ix->n_columns,
                                 .group_arena = op_arena(a)};
    arena_on_free(a, free_note, &k->note);
    if (index_is_exclusion(ix)) {
        TRY(compile_exclusion(k));
    }
    *out = k;
    return NULL;
}

struct slice conflict_check_note(struct conflict_check *k, const struct datum *row)
{
    for (size_t i = 0; i < k->ix->n_columns && !k->ix->nulls_not_distinct; i++) {
        if (row[k->ix->columns[i]->ordinal].is_null) {
            return slice_make(NULL, 0);
        }
    }
    return key_form_pack(k->form, row, &k->note);
}

/* Sets *out to an accepted row that conflicts with this one, or to NULL. */
static struct status *find_conflict(struct conflict_check *k, struct datum *row,
                                    const struct accepted_row **out)
{
    size_t n = k->ix->n_columns;
    *out = k->accepted;
    if (k->conflict == NULL || k->accepted == NULL) {
        return NULL;
    }
    SCOPED_ARENA(a);
    struct eval_ctx ctx = {.arena = a};
    for (; *out != NULL; *out = (*out)->next) {
        struct datum conflicts;
        for (size_t i = 0; i < n; i++) {
            k->pair->cols[i] = &row[k->ix->columns[i]->ordinal];
            k->pair->cols[n + i] = &(*out)->row[k->ix->columns[i]->ordinal];
        }
        TRY(permitted_eval(&ctx, k->conflict, k->pair, NULL, 1, &conflicts));
        if (!conflicts.is_null && conflicts.i != 0) {
            break;
        }
        arena_reset(a);
        TRY(turn_share(k->c->f));
    }
    return NULL;
}

static struct status *report(struct conflict_check *k, const struct datum *row, struct slice key,
                             const struct accepted_row *other)
{
    SCOPED_BUF(values);
    struct checker *c = k->c;
    bool is_exclusion = index_is_exclusion(k->ix), exists;
    const Sherd__V1__IndexDesc *declared = index_as_declared(c->row_arena, k->ix);
    for (size_t i = 0; i < declared->n_columns; i++) {
        const Sherd__V1__ColumnDesc *column = k->table->columns[declared->columns[i]->ordinal];
        buf_printf(&values, "%s%s", i > 0 ? ", " : "",
                   check_value_text(c, column->type, &row[column->ordinal]));
    }
    const char *other_text;
    TRY(check_row_text(c, k->table, other->key, &other_text, &exists));
    const char *detail = arena_printf(c->row_arena, "Its key (%.*s) %s that of the row where %s.",
                                      (int)values.len, (const char *)values.data,
                                      is_exclusion ? "conflicts with" : "equals", other_text);
    return check_report(
        c, (struct finding){.problem = is_exclusion ? PROBLEM_EXCLUSION : PROBLEM_DUPLICATE,
                            .table = k->table,
                            .object = index_original(k->table, k->ix)->name,
                            .row_key = key,
                            .detail = detail});
}

static struct status *begin_group(struct conflict_check *k, const struct datum *row)
{
    SCOPED_BUF(prefix);
    struct datum *values = ARENA_ARRAY(k->c->row_arena, struct datum, k->nequal + 1);
    for (int i = 0; i < k->nequal; i++) {
        values[i] = row[k->ix->columns[i]->ordinal];
    }
    TRY(index_prefix_key(k->table, k->ix, k->nequal, values, &prefix));
    arena_reset(k->group_arena);
    k->group_prefix = arena_copy(k->group_arena, buf_slice(&prefix));
    k->accepted = NULL;
    return NULL;
}

struct status *conflict_check_next(struct conflict_check *k, const struct sorted *entry)
{
    struct datum *row;
    const struct accepted_row *other = NULL;
    TRY(key_form_unpack(k->form, k->c->row_arena, entry->note, &row));
    bool is_same_group = k->accepted != NULL && slice_has_prefix(entry->key, k->group_prefix);
    if (is_same_group) {
        TRY(find_conflict(k, row, &other));
    }
    if (other != NULL) {
        return report(k, row, entry->value, other);
    }
    if (!is_same_group || k->keeps_only_last) {
        TRY(begin_group(k, row));
    }
    TRY(arena_reserve(k->group_arena, entry->note.len + entry->value.len));
    struct accepted_row *accepted = ARENA_NEW(k->group_arena, struct accepted_row);
    accepted->next = k->accepted;
    accepted->key = arena_copy(k->group_arena, entry->value);
    k->accepted = accepted;
    return key_form_unpack(k->form, k->group_arena, entry->note, &accepted->row);
}
