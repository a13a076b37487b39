/* See pipeline.h. Errors are PostgreSQL's, with the table, column and constraint fields. */
#include "pipeline.h"

#include "altered_table.h"
#include "analyze/analyze.h"
#include "analyze/refused.h"
#include "analyze/rel_facts.h"
#include "analyze/view.h"
#include "backlog.h"
#include "base/check.h"
#include "base/scoped.h"
#include "catalog/derived/not_null.h"
#include "catalog/extensions/cron_members.h"
#include "catalog/extensions/cron_pattern.h"
#include "exec/read/singly.h"
#include "exec/trigger/triggers.h"
#include "foreign.h"
#include "hidden_key.h"
#include "pending.h"
#include "plan/effects.h"
#include "policies.h"
#include "router/router.h"
#include "sql/array.h"
#include "write_buffer.h"

enum { SHOWN_BYTES_MAX = 64 }; /* of a value in an error's detail, as in PostgreSQL */

void pipeline_init(struct pipeline *p, struct run *r, const struct plan_write *pw)
{
    *p = (struct pipeline){.pw = pw, .batch = *r};
    p->is_by_row = r->x->env.avoids_batches || pipeline_keeps_order(r, pw);
    writer_init(&p->w, r, &pw->t, r->arena);
    const struct plan_env *env = &r->x->env;
    bool has_session = env->hooks != NULL && env->hooks->stamp_seed != NULL;
    p->w.stamp_seed =
        has_session ? env->hooks->stamp_seed(env->session) : loop_random(fiber_loop(r->f));
    p->w.notes_version = pw->returns_version || pw->triggers != NULL;
}

bool pipeline_keeps_order(const struct run *r, const struct plan_write *pw)
{
    return run_interleaves(r) && write_is_stateful(pw);
}

struct status *pipeline_begin_batch(struct pipeline *p, const struct batch *in, struct batch **out)
{
    struct writer *w = &p->w;
    bool keeps_rows = w->backlog == NULL && p->buffer == NULL;
    size_t bytes = keeps_rows ? batch_bytes(in) : 0;
    w->gathered_bytes += bytes;
    if (keeps_rows && w->gathered_bytes < GATHERED_BYTES) {
        TRY(arena_reserve(w->a, bytes));
        TRY(batch_deep_copy(w->a, in, out));
    } else { /* The values are borrowed: the operations move on before the next batch comes. */
        TRY(arena_reserve(w->a, sizeof(struct datum) * (size_t)in->ncols * (size_t)in->nrows));
        *out = batch_create(w->a, in->ncols, in->types, in->nrows + 1);
        (*out)->nrows = in->nrows;
        for (int c = 0; c < in->ncols && in->nrows > 0; c++) {
            memcpy((*out)->cols[c], in->cols[c], sizeof(struct datum) * (size_t)in->nrows);
        }
    }
    p->batch = *w->r; /* sub-selects still get the statement's own run, through eval.ctx */
    p->batch.arena = p->batch.eval.arena = w->a;
    return NULL;
}

struct status *pipeline_end_batch(struct pipeline *p)
{
    struct writer *w = &p->w;
    if (p->buffer == NULL) {
        return writer_make_room(w);
    }
    TRY(write_buffer_add(p->buffer, w));
    w->scratch = NULL;
    w->pending = NULL;
    arena_reset(w->a);
    return NULL;
}

static struct status *each_row(struct pipeline *p, const struct batch *in, pipeline_step fn)
{
    if (in->nrows == 1) {
        return fn(p, in);
    }
    SCOPED_ARENA(a);
    struct batch row = *in;
    row.nrows = row.cap = 1;
    row.cols = ARENA_ARRAY(a, struct datum *, in->ncols + 1);
    for (int i = 0; i < in->nrows; i++) {
        for (int c = 0; c < in->ncols; c++) {
            row.cols[c] = in->cols[c] + i;
        }
        TRY(run_turn(p->w.r, i));
        TRY(fn(p, &row));
    }
    return NULL;
}

struct status *pipeline_each_step(struct pipeline *p, const struct batch *in, pipeline_step fn)
{
    return p->buffer != NULL ? each_row(p, in, fn) : fn(p, in);
}

struct status *pipeline_in_order(struct pipeline *p, const struct batch *in, pipeline_step fn)
{
    return p->is_by_row ? each_row(p, in, fn) : fn(p, in);
}

struct batch *table_batch(struct arena *a, const struct table_write *t, int nrows)
{
    struct batch *b = ARENA_NEW(a, struct batch);
    *b = (struct batch){.ncols = t->ncolumns, .nrows = nrows, .cap = nrows, .arena = a};
    b->types = ARENA_ARRAY(a, uint32_t, t->ncolumns + 1);
    b->cols = ARENA_ARRAY(a, struct datum *, t->ncolumns + 1);
    for (int c = 0; c < t->ncolumns; c++) {
        b->types[c] = t->table->columns[c]->type;
    }
    return b;
}

static struct status *eval_column(struct eval_ctx *ev, const struct expr *e,
                                  const struct batch *rows, struct datum **out)
{
    TRY(arena_reserve(ev->arena, sizeof(struct datum) * (size_t)rows->nrows));
    struct datum *values = ARENA_ARRAY(ev->arena, struct datum, rows->nrows + 1);
    TRY(expr_eval(ev, e, rows, NULL, rows->nrows, values));
    *out = values;
    return NULL;
}

/* ---- the rules of one table ---- */

/* Adds the row to the error, with its columns in the order of the table that the statement names. */
static struct status *failing_row(const struct type_io *io, struct status *st,
                                  const struct table_write *t, const struct batch *rows, int i)
{
    SCOPED_BUF(text);
    SCOPED_BUF(value);
    const char *separator = "";
    const Sherd__V1__TableDesc *named = t->root != NULL ? t->root->table : t->table;
    for (size_t k = 0; k < named->n_columns; k++) {
        const Sherd__V1__ColumnDesc *col = named->columns[k];
        if (col->dropped || table_is_hidden(named, col)) {
            continue;
        }
        const struct datum *d = &rows->cols[table_column(t->table, col->name)->ordinal][i];
        buf_printf(&text, "%s%s", separator, d->is_null ? "null" : "");
        separator = ", ";
        if (d->is_null) {
            continue;
        }
        buf_clear(&value);
        type_output(io, col->type, d, &value);
        if (value.len > SHOWN_BYTES_MAX) {
            value.len = SHOWN_BYTES_MAX;
            while (value.len > 0 && (value.data[value.len] & 0xC0) == 0x80) {
                value.len--; /* not within a UTF-8 character */
            }
            buf_put(&value, "...", 3);
        }
        buf_put_slice(&text, buf_slice(&value));
    }
    return status_detail(st, "Failing row contains (%.*s).", (int)text.len,
                         text.len > 0 ? (const char *)text.data : "");
}

/* Finds the first row for which the condition is false; *out is -1 if there is none. */
static struct status *first_failing(struct run *r, const struct expr *cond,
                                    const struct batch *rows, bool null_fails, int *out)
{
    struct datum *holds = NULL;
    TRY(eval_column(&r->eval, cond, rows, &holds));
    *out = -1;
    for (int i = 0; i < rows->nrows && *out < 0; i++) {
        if (holds[i].is_null ? null_fails : holds[i].i == 0) {
            *out = i;
        }
    }
    return NULL;
}

static struct status *check_not_null(const struct run *r, const struct table_write *t,
                                     const struct batch *rows)
{
    for (int c = 0; c < t->ncolumns; c++) {
        const Sherd__V1__ColumnDesc *col = t->table->columns[c];
        for (int i = 0; column_refuses_null(col) && i < rows->nrows; i++) {
            if (rows->cols[c][i].is_null) {
                struct status *st = status_sql(
                    CONSTRAINT, "23502",
                    "null value in column \"%s\" of relation \"%s\" violates not-null constraint",
                    col->name, t->table->name);
                return status_about_table(failing_row(r->x->env.io, st, t, rows, i), t->table,
                                          col->name, NULL);
            }
        }
    }
    return NULL;
}

/* The conditions of domains raise their own errors. */
static struct status *check_conditions(struct run *r, const struct table_write *t,
                                       const struct batch *rows, bool of_domains)
{
    for (int c = 0; c < t->nchecks; c++) {
        int i = -1;
        if ((t->checks[c] == NULL) == of_domains) {
            struct status *st = first_failing(r, t->check_exprs[c], rows, false, &i);
            TRY(of_domains ? st : blame_definition(st, t->table, "constraint", t->checks[c]->name));
        }
        if (i >= 0) {
            ASSERT(t->checks[c] != NULL); /* A domain's condition ends in OR true. */
            const char *name = t->checks[c]->name;
            struct status *st = status_sql(
                CONSTRAINT, "23514", "new row for relation \"%s\" violates check constraint \"%s\"",
                t->table->name, name);
            return status_about_table(failing_row(r->x->env.io, st, t, rows, i), t->table, NULL,
                                      name);
        }
    }
    return NULL;
}

struct status *partition_violation(const struct run *r, const struct table_write *t,
                                   const struct batch *rows, int i)
{
    struct status *st =
        status_sql(CONSTRAINT, "23514", "new row for relation \"%s\" violates partition constraint",
                   t->table->name);
    return status_about_table(failing_row(r->x->env.io, st, t, rows, i), t->table, NULL, NULL);
}

/* Only a partition that the statement names has a bound here. Routing keeps those below it. */
static struct status *check_bound(struct run *r, const struct table_write *t,
                                  const struct batch *rows)
{
    int i = -1;
    if (t->bound != NULL) {
        TRY(first_failing(r, t->bound, rows, true, &i));
    }
    return i >= 0 ? partition_violation(r, t, rows, i) : NULL;
}

/* The order decides which error a row gets that breaks several rules. It is PostgreSQL's, which
 * looks at the bound first for an update (find_partitions()) and last for an insert. */
static struct status *check_stored(struct run *r, const struct table_write *t,
                                   const struct batch *rows, enum plan_tag event)
{
    TRY(check_conditions(r, t, rows, true));
    TRY(check_not_null(r, t, rows));
    TRY(check_conditions(r, t, rows, false));
    if (event == PLAN_INSERT) {
        TRY(check_bound(r, t, rows));
    }
    return NULL;
}

/* Whether the change can assign a generated column of t, or a column that this reads. */
static bool assigns_inputs(const struct pipeline *p, const struct row_change *c,
                           const struct table_write *t, const struct set_item *generated)
{
    bool does = c->event == PLAN_INSERT || p->pw->dml->tag == PLAN_INSERT ||
                p->pw->dml->has_inlined_triggers ||
                (p->pw->triggers != NULL && p->pw->triggers->before_row != 0);
    for (int s = 0; s < c->nsets && !does; s++) {
        const char *name = p->pw->t.table->columns[c->sets[s].ordinal]->name;
        int ordinal = (int)table_column(t->table, name)->ordinal;
        does = ordinal == generated->ordinal || expr_uses(generated->value, 1, &ordinal);
    }
    return does;
}

/* The virtual columns of indexes come last, so they can read the stored ones. Values do not depend on
 * the session's time zone or formats, unless the cast to a stored column's type does. Such a column
 * keeps its value in an update of other columns. */
static struct status *compute_generated(const struct pipeline *p, const struct row_change *c,
                                        const struct table_write *t, struct batch *rows)
{
    struct eval_ctx ev = p->batch.eval;
    for (int g = 0; g < t->ngenerated; g++) {
        const struct set_item *column = &t->generated[g];
        bool is_stable = g < t->ngenerated - t->nvirtual && expr_is_stable(column->value);
        ev.io = is_stable ? p->batch.eval.io : NULL;
        if (is_stable && !assigns_inputs(p, c, t, column)) {
            continue;
        }
        struct status *st = eval_column(&ev, column->value, rows, &rows->cols[column->ordinal]);
        /* PostgreSQL does not name the column, but a replica has no statement to look at. */
        if (status_is(st, STATUS_INVALID) && st->detail == NULL && p->batch.x->env.is_replica &&
            g < t->ngenerated - t->nvirtual) {
            st = status_detail(st, "Generated column \"%s\" could not be computed.",
                               t->table->columns[column->ordinal]->name);
        }
        TRY(blame_column(st, t->table, (uint32_t)column->ordinal));
    }
    return NULL;
}

/* ---- before, complete, check ---- */

static struct status *apply_sets(struct run *r, const struct table_write *t, struct row_change *c)
{
    struct batch *rows = c->new_rows = table_batch(r->arena, t, c->old_rows->nrows);
    memcpy(rows->cols, c->old_rows->cols, sizeof(*rows->cols) * (size_t)rows->ncols);
    for (int s = 0; s < c->nsets; s++) {
        TRY(eval_column(&r->eval, c->sets[s].value, c->input, &rows->cols[c->sets[s].ordinal]));
    }
    return NULL;
}

static struct status *find_partitions(struct run *r, const struct table_write *t,
                                      struct row_change *c)
{
    if (c->event == PLAN_UPDATE || t->tree != NULL) {
        TRY(check_bound(r, t, c->new_rows));
    }
    return t->tree != NULL ? rows_route(r, t, r->arena, c->new_rows, &c->routed) : NULL;
}

/* Takes st, the result of find_partitions() for a row that must stay in its partition. */
static struct status *check_stays(const struct row_change *c, struct status *st)
{
    bool leaves = st != NULL ? strcmp(st->sqlstate, "23514") == 0
                             : c->routed.nleaves > 0 && c->routed.leaves[0].t != c->stays_in;
    if (!leaves) {
        return st;
    }
    status_free(st);
    return status_detail(
        status_new(UNSUPPORTED, "invalid ON UPDATE specification"),
        "The result tuple would appear in a different partition than the original tuple.");
}

static struct status *stage_before(struct pipeline *p, struct row_change *c)
{
    struct run *r = &p->batch;
    const struct table_write *t = &p->pw->t;
    if (c->event != PLAN_INSERT) {
        TRY(policies_judge(r, t, r->arena, c->old_rows,
                           c->event == PLAN_UPDATE ? ROW_TO_UPDATE : ROW_TO_DELETE));
        TRY(rows_virtual(r, t, r->arena, c->old_rows));
    }
    if (c->event == PLAN_UPDATE) {
        TRY(apply_sets(r, t, c));
    }
    bool has_triggers = p->pw->triggers != NULL && p->pw->triggers->before_row != 0;
    if (has_triggers) {
        TRY(triggers_before_change(p, c));
    }
    if (c->event == PLAN_DELETE || c->is_skipped || table_has_view(t->table)) {
        return NULL;
    }
    struct status *st = find_partitions(r, t, c);
    TRY(c->stays_in != NULL ? check_stays(c, st) : st);
    return has_triggers ? triggers_before_insert(p, c) : NULL;
}

static struct status *stage_complete(struct pipeline *p, struct row_change *c)
{
    struct run *r = &p->batch;
    const struct table_write *t = &p->pw->t;
    struct batch *rows = c->new_rows;
    if (t->tree != NULL) { /* routing has drawn the hidden keys */
        for (int i = 0; i < c->routed.nleaves; i++) {
            TRY(compute_generated(p, c, c->routed.leaves[i].t, c->routed.leaves[i].rows));
        }
        rows_take_generated(t, &c->routed, rows);
        return NULL;
    }
    TRY(compute_generated(p, c, t, rows));
    if (c->event != PLAN_INSERT || t->rowid < 0) {
        return NULL;
    }
    int64_t first = rowids_take(r->f, r->x->env.router, rows->nrows);
    rows->cols[t->rowid] = ARENA_ARRAY(r->arena, struct datum, rows->nrows + 1);
    for (int i = 0; i < rows->nrows; i++) {
        rows->cols[t->rowid][i] = datum_int(hidden_key_of_row(r, t->table, first + i));
    }
    return hidden_keys_follow(&p->w, rows);
}

/* A CHECK on cron.job would also refuse the schedules that are stored already, or that COPY loads from a
 * dump. The scheduler reports those. The table has a trigger, so the shards do not change it alone. */
static struct status *check_schedules(struct run *r, const struct table_write *t,
                                      const struct row_change *c)
{
    const Sherd__V1__ColumnDesc *column = cron_schedule_column(r->x->env.catalog, t->table);
    for (int i = 0; column != NULL && c->lines == NULL && i < c->new_rows->nrows; i++) {
        const struct datum *now = &c->new_rows->cols[column->ordinal][i];
        const struct datum *was =
            c->old_rows != NULL ? &c->old_rows->cols[column->ordinal][i] : &DATUM_NULL;
        if (!now->is_null && (was->is_null || !slice_eq(datum_slice(was), datum_slice(now)))) {
            struct cron_pattern pattern;
            const char *text = arena_strndup(r->arena, now->p, now->len);
            TRY(cron_pattern_parse_whole(text, r->arena, &pattern));
        }
    }
    return NULL;
}

static struct status *stage_check(struct pipeline *p, const struct row_change *c)
{
    struct run *r = &p->batch;
    const struct table_write *t = &p->pw->t;
    TRY(policies_judge(r, t, r->arena, c->new_rows,
                       c->event == PLAN_INSERT ? ROW_INSERTED : ROW_UPDATED));
    if (t->tree == NULL) {
        TRY(check_schedules(r, t, c));
        return check_stored(r, t, c->new_rows, c->event);
    }
    for (int i = 0; i < c->routed.nleaves; i++) {
        TRY(check_stored(r, c->routed.leaves[i].t, c->routed.leaves[i].rows, c->event));
    }
    return NULL;
}

static const struct batch *some_rows(struct arena *a, const struct batch *all, int first, int n)
{
    if (n == all->nrows) {
        return all;
    }
    struct batch *some = ARENA_NEW(a, struct batch);
    *some =
        (struct batch){.ncols = all->ncols, .nrows = n, .cap = n, .types = all->types, .arena = a};
    some->cols = ARENA_ARRAY(a, struct datum *, all->ncols + 1);
    for (int c = 0; c < all->ncols; c++) {
        some->cols[c] = all->cols[c] + first;
    }
    return some;
}

static struct status *complete_and_check(struct pipeline *p, struct row_change *c)
{
    TRY(stage_complete(p, c));
    return stage_check(p, c);
}

/* A batch passes one rule after the other, so its error may not be that of its first bad row. This takes
 * the error, and checks the new rows again one by one. */
static struct status *first_row_error(struct pipeline *p, const struct row_change *c,
                                      struct status *st)
{
    bool is_bad_row = status_is(st, STATUS_CONSTRAINT) || status_is(st, STATUS_INVALID);
    for (int i = 0; is_bad_row && c->new_rows->nrows > 1 && i < c->new_rows->nrows; i++) {
        struct batch row = *some_rows(p->batch.arena, c->new_rows, i, 1);
        struct row_change one = {
            .event = c->event, .new_rows = &row, .nsets = c->nsets, .sets = c->sets};
        struct status *own = find_partitions(&p->batch, &p->pw->t, &one);
        own = own != NULL ? own : complete_and_check(p, &one);
        if (own != NULL) {
            p->w.line = c->lines != NULL ? (uint64_t)c->lines[i].i : 0;
            status_free(st);
            return own;
        }
    }
    return st;
}

struct status *pipeline_prepare(struct pipeline *p, struct row_change *c)
{
    struct status *st = stage_before(p, c);
    if (st != NULL) {
        return c->event == PLAN_INSERT ? first_row_error(p, c, st) : st;
    }
    if (c->event == PLAN_DELETE || c->is_skipped || table_has_view(p->pw->t.table)) {
        return NULL;
    }
    return first_row_error(p, c, complete_and_check(p, c));
}

/* ---- views ---- */

/* is_conflict: the rows are stored ones that DO UPDATE has met, and not new ones. */
static struct status *check_views(struct pipeline *p, const struct batch *rows, bool is_conflict)
{
    for (const struct view_check *c = p->pw->view_checks; c != NULL; c = c->next) {
        int i = -1;
        if (c->is_for_conflict == is_conflict) {
            TRY(first_failing(&p->batch, c->cond, rows, true, &i));
        }
        if (i >= 0 && is_conflict) {
            return status_sql(INVALID, "55000",
                              "conflicting row is not visible through view \"%s\"", c->view);
        }
        if (i >= 0) {
            struct status *st = status_sql(
                CONSTRAINT, "44000", "new row violates check option for view \"%s\"", c->view);
            return failing_row(p->batch.x->env.io, st, &p->pw->t, rows, i);
        }
    }
    return NULL;
}

struct status *pipeline_may_see(struct pipeline *p, const struct batch *row)
{
    TRY(policies_judge(&p->batch, &p->pw->t, p->batch.arena, row, ROW_IN_CONFLICT));
    return check_views(p, row, true);
}

/* ---- write, after ---- */

struct status *returning_rows(struct run *r, const struct plan_write *pw, const struct batch *rows,
                              const struct batch *input, struct batch_list *out)
{
    int n = pw->nreturning;
    if (n == 0 || rows->nrows == 0) {
        return NULL;
    }
    struct arena *a = r->arena;
    TRY(arena_reserve(a, (size_t)rows->nrows * (size_t)n * sizeof(struct datum) * 2));
    int ninput = input == NULL ? 0 : input->ncols;
    struct batch both = {
        .ncols = rows->ncols + ninput, .nrows = rows->nrows, .cap = rows->nrows, .arena = a};
    both.cols = ARENA_ARRAY(a, struct datum *, both.ncols + 1);
    both.types = ARENA_ARRAY(a, uint32_t, both.ncols + 1);
    for (int c = 0; c < rows->ncols; c++) {
        both.types[c] = rows->types[c];
        both.cols[c] = rows->cols[c];
    }
    for (int c = 0; c < ninput; c++) {
        both.types[rows->ncols + c] = input->types[c];
        both.cols[rows->ncols + c] = input->cols[c];
    }
    uint32_t *types = ARENA_ARRAY(a, uint32_t, n);
    for (int i = 0; i < n; i++) {
        types[i] = pw->returning[i]->type;
    }
    struct batch *b = batch_create(a, n, types, rows->nrows);
    b->nrows = rows->nrows;
    for (int i = 0; i < n; i++) {
        TRY(expr_eval(&r->eval, pw->returning[i], &both, NULL, rows->nrows, b->cols[i]));
    }
    struct arena *kept = r->x->arena; /* the arena of r may last for one batch only */
    TRY(arena_reserve(kept, batch_bytes(b)));
    TRY(batch_deep_copy(kept, b, &b));
    batch_list_add(kept, out, b);
    return NULL;
}

/* The rows with room for so many more columns. */
static struct batch *widened(struct arena *a, const struct batch *rows, int more)
{
    struct batch *wider = ARENA_NEW(a, struct batch);
    *wider = *rows;
    wider->cols = ARENA_ARRAY(a, struct datum *, rows->ncols + more);
    wider->types = ARENA_ARRAY(a, uint32_t, rows->ncols + more);
    for (int c = 0; c < rows->ncols; c++) {
        wider->cols[c] = rows->cols[c];
        wider->types[c] = rows->types[c];
    }
    return wider;
}

/* The rows with xmin as one more column. */
static const struct batch *with_versions(struct arena *a, const struct batch *rows,
                                         struct datum *versions)
{
    struct batch *wider = widened(a, rows, 1);
    wider->cols[rows->ncols] = versions;
    wider->types[wider->ncols++] = TYPE_XID;
    return wider;
}

/* The rows with the columns of OLD or NEW behind their own, and one that tells whether that row exists.
 * `image` is NULL if it does not, and otherwise has these rows from `first` on. */
static const struct batch *with_image(struct arena *a, const struct batch *rows, int ncolumns,
                                      const struct batch *image, int first)
{
    struct batch *wider = widened(a, rows, ncolumns + 1);
    struct datum *marker = ARENA_ARRAY(a, struct datum, rows->nrows);
    for (int i = 0; i < rows->nrows; i++) {
        marker[i] = image != NULL ? datum_bool(true) : DATUM_NULL;
    }
    for (int c = 0; c < ncolumns; c++) {
        wider->cols[wider->ncols] = image != NULL ? image->cols[c] + first : marker;
        wider->types[wider->ncols++] = rows->types[c];
    }
    wider->cols[wider->ncols] = marker;
    wider->types[wider->ncols++] = TYPE_BOOL;
    return wider;
}

struct stored_row pipeline_new_row(struct pipeline *p, const struct row_change *c, int i)
{
    if (p->pw->t.tree == NULL) {
        return (struct stored_row){&p->pw->t, row_of(p->batch.arena, c->new_rows, i)};
    }
    const struct row_place *place = &c->routed.places[i];
    const struct leaf_rows *leaf = &c->routed.leaves[place->leaf];
    return (struct stored_row){leaf->t, row_of(p->batch.arena, leaf->rows, place->row)};
}

/* The write stage for row i, and the part of the after stage that goes row by row. */
static struct status *apply_row(struct pipeline *p, const struct row_change *c, int i)
{
    struct run *r = &p->batch;
    struct stored_row from = {0};
    struct stored_row to = {0};
    if (c->event != PLAN_INSERT) {
        TRY(row_stored(r, &p->pw->t, r->arena, row_of(r->arena, c->old_rows, i), &from));
        TRY(parts_note_change(r, from));
    }
    if (c->event != PLAN_DELETE && !c->is_only_deleted) {
        to = pipeline_new_row(p, c, i);
    }
    p->w.line = c->lines != NULL ? (uint64_t)c->lines[i].i : 0;
    TRY(write_row(&p->w, from, to));
    if (p->w.pending != NULL) {
        TRY(arena_reserve(p->w.pending->keys.a, 0));
    }
    TRY(p->pw->triggers != NULL ? triggers_after_row(p, c, i, from, to)
                                : foreign_row_changed(&p->w, from, to));
    /* This comes last, because the WHEN condition of an AFTER trigger can run DDL too. */
    bool runs_code = p->w.checks_unchanged || p->pw->triggers != NULL;
    return runs_code ? altered_check_write(r, from, to, check_stored) : NULL;
}

/* The rows of an upsert are still unsent when code in RETURNING runs. */
static struct status *recheck_upsert(struct pipeline *p, const struct row_change *c, int first,
                                     int n)
{
    struct run *r = &p->batch;
    for (int i = first; p->buffer != NULL && p->w.upsert != NULL && i < first + n; i++) {
        struct stored_row from = {0};
        if (c->event != PLAN_INSERT) {
            TRY(row_stored(r, &p->pw->t, r->arena, row_of(r->arena, c->old_rows, i), &from));
        }
        TRY(altered_check_write(r, from, pipeline_new_row(p, c, i), check_stored));
    }
    return NULL;
}

struct status *pipeline_apply(struct pipeline *p, const struct row_change *c, int first, int n)
{
    struct run *r = &p->batch;
    const struct plan_write *pw = p->pw;
    if (c->is_skipped) {
        return c->is_only_deleted ? apply_row(p, c, first) : NULL;
    }
    if (table_has_view(pw->t.table) && c->event == PLAN_INSERT) {
        TRY(check_conditions(r, &pw->t, some_rows(r->arena, c->new_rows, first, n), true));
    }
    int nstored = table_has_view(pw->t.table) ? 0 : n; /* INSTEAD OF triggers have done the work */
    struct datum *versions = pw->returns_version ? ARENA_ARRAY(r->arena, struct datum, n) : NULL;
    for (int i = 0; i < nstored; i++) {
        TRY(run_turn(r, i));
        TRY(apply_row(p, c, first + i));
        if (versions != NULL) {
            versions[i] = c->event == PLAN_DELETE ? c->input->cols[pw->old_version_col][first + i]
                                                  : datum_int(p->w.version);
        }
    }
    if (p->buffer != NULL && p->w.upsert == NULL) { /* code in RETURNING sees the row */
        TRY(write_buffer_add(p->buffer, &p->w));
    }
    if (pw->cte == NULL) { /* the command tag counts the statement's own rows */
        r->x->rows_affected += (uint64_t)n;
    }
    if (pw->view_checks == NULL && pw->nreturning == 0) {
        return NULL;
    }
    const struct batch *rows =
        some_rows(r->arena, c->event == PLAN_DELETE ? c->old_rows : c->new_rows, first, n);
    if (c->event != PLAN_DELETE) {
        TRY(check_views(p, rows, false));
    }
    const struct batch *input = c->input != NULL ? some_rows(r->arena, c->input, first, n) : NULL;
    if (versions != NULL) {
        rows = with_versions(r->arena, rows, versions);
    }
    const struct batch *images[IMAGE_COUNT] = {c->event != PLAN_INSERT ? c->old_rows : NULL,
                                               c->event != PLAN_DELETE ? c->new_rows : NULL};
    for (int i = 0; i < IMAGE_COUNT && pw->nreturning > 0; i++) {
        if (pw->dml->image_vars[i] != NULL) {
            rows = with_image(r->arena, rows, pw->t.ncolumns, images[i], first);
        }
    }
    TRY(returning_rows(r, pw, rows, input, &p->returned));
    return recheck_upsert(p, c, first, nstored);
}

struct status *pipeline_push(struct pipeline *p, struct row_change *c)
{
    int n = c->event == PLAN_INSERT ? c->new_rows->nrows : c->old_rows->nrows;
    if (n == 0) {
        return NULL;
    }
    TRY(pipeline_prepare(p, c));
    return pipeline_apply(p, c, 0, n);
}
