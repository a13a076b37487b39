/*
 * WITH queries and functions in FROM that are computed once, and recursion.
 *
 * The rows are kept as they come, and each reader has its own place in them. They are computed only
 * as far as somebody reads, so a LIMIT ends a recursion that has no end of its own. A statement that
 * writes computes them all at once, so that it can send its writes while it still reads. It does neither
 * if unread rows would have side effects or take locks (ctes_are_lazy()).
 *
 * A reader that runs for each outer row and compares columns with that row's finds its rows by a hash
 * table of those that are there, and then reads on. For its sake they stay in memory; else they may go
 * to a temporary file.
 */
#include "exec/exec.h"

#include "analyze/analyze.h"
#include "analyze/rel_facts.h"
#include "base/turn.h"
#include "bindings.h"
#include "demand.h"
#include "nodes.h"
#include "singly.h"
#include "sql/row_list.h"

struct with_index {
    struct with_index *next;
    const struct pnode *reader;
    struct row_table table; /* of rows without values; count: the number in the list */
    struct row **lasts;     /* of each chain, which is in the order of the rows */
    int nrows;              /* so many of the list's first rows are in the table */
};

struct with_rows {
    struct op *source; /* NULL: all rows are there */
    struct row_list rows;
    struct with_index *indexes;
    struct arena *arena; /* of the source and the rows of a WITH query */
    uint64_t binding;    /* of the outer values that the rows are for */
    int64_t demand;      /* of the reader that asks for more rows (demand.h) */
    bool is_open;
};

struct with_reader {
    struct op_base base; /* inputs[0]: the list, without an index */
    struct run *r;
    struct with_rows *w;
    const int64_t *demand;   /* or NULL */
    const struct row *match; /* with an index: the next candidate */
    uint64_t hash;
    int at; /* with an index: the next row that was not in it */
};

static struct status *compute_more(struct fiber *f, struct with_rows *w)
{
    struct batch *b;
    TRY(op_next(f, w->source, &b));
    if (b == NULL) {
        op_close(w->source);
        w->source = NULL;
    }
    for (int i = 0; b != NULL && i < b->nrows; i++) {
        TRY(op_budget_hint(row_list_add(f, &w->rows, b, i), "WITH query"));
    }
    return NULL;
}

static struct status *compute_for(struct fiber *f, const struct with_reader *o)
{
    o->w->demand = o->demand != NULL ? *o->demand : INT64_MAX;
    return compute_more(f, o->w);
}

static struct status *read_all(struct fiber *f, struct op_base *base, struct batch **out)
{
    struct with_reader *o = (struct with_reader *)base;
    TRY(op_next(f, base->inputs[0], out));
    while (*out == NULL && o->w->source != NULL) {
        TRY(compute_for(f, o));
        TRY(op_next(f, base->inputs[0], out));
    }
    return NULL;
}

/* The rows that come after those of the index, whether they match or not. */
static struct status *read_rest(struct fiber *f, struct with_reader *o, struct batch **out)
{
    const struct row_list *rows = &o->w->rows;
    while (o->at == rows->n && o->w->source != NULL) {
        TRY(compute_for(f, o));
    }
    int n = rows->n - o->at < BATCH_ROWS ? rows->n - o->at : BATCH_ROWS;
    struct batch *b = *out =
        n == 0 ? NULL : batch_create(op_scratch(&o->base), o->base.op.ncols, o->base.op.types, n);
    for (; b != NULL && b->nrows < n; b->nrows++, o->at++) {
        for (int c = 0; c < b->ncols; c++) {
            b->cols[c][b->nrows] = rows->v[o->at]->v[c];
        }
    }
    return NULL;
}

static struct status *read_matches(struct fiber *f, struct op_base *base, struct batch **out)
{
    struct with_reader *o = (struct with_reader *)base;
    int n = 0;
    TRY(op_turn(f, base));
    for (const struct row *m = o->match; m != NULL && n < BATCH_ROWS; m = m->next) {
        n += m->hash == o->hash;
    }
    if (n == 0) {
        o->match = NULL;
        return read_rest(f, o, out);
    }
    struct batch *b = *out = batch_create(op_scratch(base), base->op.ncols, base->op.types, n);
    for (; b->nrows < n; o->match = o->match->next) {
        const struct row *from = o->w->rows.v[o->match->count];
        for (int c = 0; c < b->ncols; c++) {
            b->cols[c][b->nrows] = from->v[c];
        }
        b->nrows += o->match->hash == o->hash;
    }
    return NULL;
}

/* Adds the rows that are new. A table that is too small for them is replaced. */
static struct status *index_fill(const struct with_reader *o, struct arena *a, struct with_index *x)
{
    const struct row_list *rows = &o->w->rows;
    struct arena *kept = o->w->arena;
    if (x->lasts == NULL || (size_t)rows->n > (size_t)x->table.mask + 1) {
        size_t size = 16;
        while (size < (size_t)rows->n) {
            size *= 2;
        }
        TRY(arena_reserve(kept, size * (2 * sizeof(struct row *) + sizeof(struct row))));
        x->table.buckets = ARENA_ARRAY(kept, struct row *, size);
        x->table.mask = (uint32_t)(size - 1);
        x->lasts = ARENA_ARRAY(kept, struct row *, size);
        x->nrows = 0;
    }
    const struct pnode *n = x->reader;
    struct batch *one = x->nrows < rows->n ? batch_shell(a, n->ncols, n->types, 1) : NULL;
    for (; x->nrows < rows->n; x->nrows++) {
        TRY(x->nrows % BATCH_ROWS == 0 ? turn_share(o->r->f) : NULL);
        for (int k = 0; k < n->nkeys; k++) {
            one->cols[n->left_keys[k]] = &rows->v[x->nrows]->v[n->left_keys[k]];
        }
        struct row *row = ARENA_NEW(kept, struct row);
        row->hash = row_hash_batch(one, 0, n->left_keys, n->nkeys);
        row->count = x->nrows;
        size_t chain = row->hash & x->table.mask;
        *(x->lasts[chain] != NULL ? &x->lasts[chain]->next : &x->table.buckets[chain]) = row;
        x->lasts[chain] = row;
    }
    return NULL;
}

static struct status *find_matches(struct with_reader *o, struct arena *a, const struct pnode *n)
{
    struct with_index *x = o->w->indexes;
    while (x != NULL && x->reader != n) {
        x = x->next;
    }
    if (x == NULL) {
        x = ARENA_NEW(o->w->arena, struct with_index);
        *x = (struct with_index){.next = o->w->indexes, .reader = n};
        o->w->indexes = x;
    }
    TRY(index_fill(o, a, x));
    o->at = x->nrows;
    struct batch *key = batch_create(a, n->ncols, n->types, 1);
    for (int i = 0; i < n->nkeys; i++) {
        TRY(expr_eval_const(&o->r->eval, n->exprs[i], key->cols[n->left_keys[i]]));
    }
    o->hash = row_hash_batch(key, 0, n->left_keys, n->nkeys);
    o->match = row_table_chain(&x->table, o->hash);
    return NULL;
}

static struct status *compute_all(struct fiber *f, struct with_rows *w)
{
    struct status *st = NULL;
    while (st == NULL && w->source != NULL) {
        st = compute_more(f, w);
    }
    op_close(w->source);
    w->source = NULL;
    return st;
}

static uint64_t binding_of_cte(const struct run *r, const struct cte *c)
{
    uint64_t binding = c->uses != NULL ? binding_of_vars(r, c->uses->nouter, c->uses->outer) : 0;
    if (c->reads_work && *binding_of_work(r, c->read_work) > binding) {
        binding = *binding_of_work(r, c->read_work);
    }
    return binding;
}

/* Drops shared rows if they are for an earlier outer row or step. Their readers have been closed by
 * then, because they are part of what runs for that row or step. */
static void renew(struct with_rows *w, uint64_t binding)
{
    if (binding != w->binding) {
        op_close(w->source);
        arena_reset(w->arena);
        *w = (struct with_rows){.arena = w->arena, .binding = binding};
    }
}

struct status *op_cte(struct run *r, struct arena *a, const struct pnode *n, struct op **out)
{
    if (n->cte->dml != NULL) {
        return part_open(r, a, n, out);
    }
    struct with_rows *w = r->ctes[n->cte->id];
    if (w == NULL) {
        w = ARENA_NEW(r->arena, struct with_rows);
        w->arena = cte_is_shared(n->cte) ? op_arena(r->arena) : r->arena;
    }
    if (cte_is_shared(n->cte)) {
        renew(w, binding_of_cte(r, n->cte));
    }
    const int64_t *demand = r->closes_ctes ? demand_on(r, n) : NULL;
    if (!w->is_open) {
        row_list_init(&w->rows, op_arena(w->arena));
        w->demand = demand != NULL ? *demand : INT64_MAX;
        TRY(demand_open(r, w->arena, n->cte->plan, demand != NULL ? &w->demand : NULL, &w->source));
        w->is_open = true;
    }
    if (n->nkeys > 0 && w->rows.tape == NULL) {
        w->rows.spill.owner = NULL;
    }
    TRY(r->closes_ctes ? NULL : compute_all(r->f, w));
    r->ctes[n->cte->id] = w;
    bool is_indexed = n->nkeys > 0 && w->rows.tape == NULL;
    struct with_reader *o =
        op_alloc(a, sizeof(*o), n->ncols, n->types, is_indexed ? read_matches : read_all);
    o->r = r;
    o->w = w;
    o->demand = demand;
    o->base.inputs[0] = is_indexed ? NULL : op_row_list(a, &w->rows, n->ncols, n->types);
    TRY(is_indexed ? find_matches(o, a, n) : NULL);
    *out = &o->base.op;
    return NULL;
}

void close_ctes(struct run *r)
{
    for (int i = 0; i < r->plan->q->nctes; i++) {
        if (r->ctes[i] != NULL) {
            op_close(r->ctes[i]->source);
            r->ctes[i] = NULL;
        }
    }
}

/* ---- functions in FROM ---- */

struct call_rows {
    struct call_rows *next;
    const struct pnode *node;
    struct pnode call; /* the same without is_once, so that opening it makes the call */
    struct with_rows
        rows; /* Its source holds nothing but memory of the run, so it need not be closed. */
};

struct status *op_called_once(struct run *r, struct arena *a, const struct pnode *n,
                              struct op **out)
{
    struct call_rows *c = r->calls;
    while (c != NULL && c->node != n) {
        c = c->next;
    }
    if (c == NULL) {
        c = ARENA_NEW(r->arena, struct call_rows);
        *c = (struct call_rows){.next = r->calls, .node = n, .call = *n};
        c->call.is_once = false;
        c->rows.arena = op_arena(r->arena);
        r->calls = c;
    }
    uint64_t binding = 0;
    for (int i = 0; i < n->nexprs; i++) {
        uint64_t own = binding_of_expr(r, n->exprs[i]);
        binding = own > binding ? own : binding;
    }
    renew(&c->rows, binding);
    if (!c->rows.is_open) {
        row_list_init(&c->rows.rows, op_arena(c->rows.arena));
        TRY(run_open(r, c->rows.arena, &c->call, &c->rows.source));
        c->rows.is_open = true;
    }
    struct with_reader *o = op_alloc(a, sizeof(*o), n->ncols, n->types, read_all);
    o->r = r;
    o->w = &c->rows;
    o->base.inputs[0] = op_row_list(a, &c->rows.rows, n->ncols, n->types);
    *out = r->x->env.avoids_batches ? op_singly(a, &o->base.op) : &o->base.op;
    return NULL;
}

/* ---- recursion ---- */

struct recursion {
    struct run *r;
    const struct pnode *n;
};

/* The right side over the rows that came last. */
static struct status *next_step(void *ctx, struct arena *a, struct row_list *rows, struct op **out)
{
    struct recursion *c = ctx;
    c->r->works[c->n->work] = rows;
    *binding_of_work(c->r, c->n->work) = binding_new(c->r);
    return run_open(c->r, a, c->n->right, out);
}

struct status *open_recursion(struct run *r, struct arena *a, const struct pnode *n,
                              struct op **out)
{
    struct op *first;
    TRY(run_open(r, a, n->left, &first));
    struct recursion *c = ARENA_NEW(a, struct recursion);
    *c = (struct recursion){r, n};
    *out = op_recurse(a, first, n->setop == SETOP_UNION, next_step, c);
    return NULL;
}
