/* See transition.h. */
#include "transition.h"

#include "catalog/objects.h"
#include "sql/row_list.h"

struct transition_rows {
    int refs;
    struct arena *arena; /* has this struct too */
    struct row_list list;
    int *ordinals;        /* of its columns */
    struct batch visible; /* has their types; its columns are set for each row that is added */
};

static void release(void *ctx)
{
    struct transition_rows *rows = ctx;
    if (--rows->refs == 0) {
        arena_destroy(rows->arena);
    }
}

static void keep(struct arena *a, struct transition_rows *rows)
{
    rows->refs++;
    arena_on_free(a, release, rows);
}

struct transition_rows *transition_rows_create(struct arena *a, const Sherd__V1__TableDesc *t)
{
    struct arena *own = arena_create(0);
    struct transition_rows *rows = ARENA_NEW(own, struct transition_rows);
    struct batch *b = &rows->visible;
    rows->arena = own;
    rows->ordinals = ARENA_ARRAY(own, int, t->n_columns + 1);
    b->types = ARENA_ARRAY(own, uint32_t, t->n_columns + 1);
    b->cols = ARENA_ARRAY(own, struct datum *, t->n_columns + 1);
    b->nrows = b->cap = 1;
    for (size_t i = 0; i < t->n_columns; i++) {
        if (column_is_visible(t, t->columns[i])) {
            rows->ordinals[b->ncols] = (int)i;
            b->types[b->ncols++] = t->columns[i]->type;
        }
    }
    row_list_init(&rows->list, own);
    keep(a, rows);
    return rows;
}

struct status *transition_rows_add(struct fiber *f, struct transition_rows *rows,
                                   const struct batch *in, int i)
{
    for (int c = 0; c < rows->visible.ncols; c++) {
        rows->visible.cols[c] = &in->cols[rows->ordinals[c]][i];
    }
    return row_list_add(f, &rows->list, &rows->visible, 0);
}

void transition_tables_keep(struct exec *x)
{
    const struct transition_tables *given = x->env.transitions;
    if (given == NULL) {
        return;
    }
    x->env.transitions = ARENA_NEW(x->arena, struct transition_tables);
    for (int i = 0; i < 2; i++) {
        x->env.transitions->rows[i] = given->rows[i];
        if (given->rows[i] != NULL) {
            keep(x->arena, given->rows[i]);
        }
    }
}

struct status *transition_scan_open(struct run *r, struct arena *a, const struct pnode *n,
                                    struct op **out)
{
    const struct transition_tables *tables = r->x->env.transitions;
    struct transition_rows *rows = tables != NULL ? tables->rows[n->work == WORK_NEW_TABLE] : NULL;
    if (rows == NULL || rows->visible.ncols != n->ncols ||
        memcmp(rows->visible.types, n->types, sizeof(*n->types) * (size_t)n->ncols) != 0) {
        return status_hint(
            status_sql(INVALID, "55000", "the transition table of the statement is not available"),
            "A statement that reads a transition table runs only in the trigger that prepared it.");
    }
    *out = op_row_list(a, &rows->list, n->ncols, n->types);
    return NULL;
}
