/* See system_reuse.h. */
#include "system_reuse.h"

#include "analyze/rel_facts.h"
#include "base/scoped.h"
#include "catalog/system.h"

#define KEPT_BYTES_MAX ((size_t)32 << 20) /* of all nodes of a run */

enum reuse_state { REUSE_UNOPENED, REUSE_OPENED_ONCE, REUSE_KEPT, REUSE_NEVER };

struct reused_node {
    enum reuse_state state;
    struct batch_list rows;
};

struct reuse {
    size_t bytes;
    int filling; /* nodes that are being read to be kept; their inputs need not be kept too */
    struct reused_node *nodes; /* by id */
};

/* ---- which nodes give the same rows ---- */

static bool has_slot(const struct query *q, const struct expr *e)
{
    bool has = e->kind == EXPR_PARAM && e->index >= q->nparams;
    for (int i = 0; !has && i < e->nargs; i++) {
        has = has_slot(q, e->args[i]);
    }
    return has;
}

static bool are_fixed(const struct query *q, int n, struct expr *const *exprs)
{
    for (int i = 0; i < n; i++) {
        if (exprs[i] != NULL && (has_slot(q, exprs[i]) || expr_has_effects(q, exprs[i]))) {
            return false;
        }
    }
    return true;
}

static bool has_fixed_aggregates(const struct query *q, const struct pnode *n)
{
    bool has = true;
    for (int i = 0; has && i < n->naggs; i++) {
        const struct agg_call *c = &n->aggs[i];
        has = c->norder == 0 && c->func->routine_id == 0 && are_fixed(q, c->nargs, c->args) &&
              are_fixed(q, 1, &c->filter);
    }
    return has;
}

static bool is_fixed(const struct query *q, const struct pnode *n)
{
    if (n == NULL) {
        return true;
    }
    switch (n->kind) {
    case P_SYSTEM:
        return (n->system->is_empty || system_table_is_of_snapshot(n->system)) &&
               are_fixed(q, n->nexprs, n->exprs);
    case P_FILTER:
    case P_PROJECT:
    case P_JOIN:
    case P_AGG:
    case P_SORT:
    case P_DISTINCT:
    case P_DISTINCT_ON:
    case P_SETOP:
        return n->limit == NULL && are_fixed(q, 1, &n->filter) &&
               are_fixed(q, n->nexprs, n->exprs) && has_fixed_aggregates(q, n) &&
               is_fixed(q, n->left) && is_fixed(q, n->right);
    default:
        return false;
    }
}

/* Whether a join above has told a scan in here that only some of its rows matter. */
static bool is_narrowed(const struct run *r, const struct pnode *n)
{
    if (n == NULL || r->wanted == NULL) {
        return false;
    }
    for (const struct system_wanted *w = r->wanted; n->kind == P_SYSTEM && w != NULL; w = w->next) {
        if (w->scan == n) {
            return true;
        }
    }
    return is_narrowed(r, n->left) || is_narrowed(r, n->right);
}

/* ---- keeping them ---- */

static void destroy_arena(void *a)
{
    arena_destroy(a);
}

static struct status *read_all(struct run *r, struct op *op, struct arena *kept,
                               struct reused_node *node)
{
    for (;;) {
        struct batch *b = NULL;
        TRY(op_next(r->f, op, &b));
        if (b == NULL) {
            node->state = REUSE_KEPT;
            return NULL;
        }
        r->reuse->bytes += batch_bytes(b);
        if (r->reuse->bytes > KEPT_BYTES_MAX) {
            return NULL;
        }
        TRY(batch_deep_copy(kept, b, &b));
        batch_list_add(kept, &node->rows, b);
    }
}

static struct status *keep(struct run *r, const struct pnode *n, struct reused_node *node)
{
    SCOPED_ARENA(reading);
    struct arena *kept = arena_create(0);
    struct op *op = NULL;
    r->reuse->filling++;
    struct status *st = run_open(r, reading, n, &op);
    r->reuse->filling--;
    if (st == NULL) {
        st = read_all(r, op, kept, node);
        op_close(op);
    }
    if (node->state == REUSE_KEPT) {
        arena_on_free(r->arena, destroy_arena, kept);
    } else {
        arena_destroy(kept);
    }
    return st;
}

struct status *system_reuse(struct run *r, struct arena *a, const struct pnode *n, struct op **out)
{
    *out = NULL;
    if (r->reuse == NULL) {
        r->reuse = ARENA_NEW(r->arena, struct reuse);
        r->reuse->nodes = ARENA_ARRAY(r->arena, struct reused_node, r->plan->nnodes + 1);
    }
    struct reused_node *node = &r->reuse->nodes[n->id];
    if (node->state == REUSE_NEVER || is_narrowed(r, n)) {
        return NULL;
    }
    if (node->state == REUSE_UNOPENED) {
        node->state = REUSE_OPENED_ONCE;
    } else if (node->state == REUSE_OPENED_ONCE && r->reuse->filling == 0) {
        node->state = REUSE_NEVER;
        bool has_room = r->reuse->bytes <= KEPT_BYTES_MAX;
        TRY(has_room && is_fixed(r->plan->q, n) ? keep(r, n, node) : NULL);
    }
    if (node->state != REUSE_KEPT) {
        return NULL;
    }
    struct batch **batches = ARENA_ARRAY(a, struct batch *, node->rows.n + 1);
    for (int i = 0; i < node->rows.n; i++) { /* A reader may shorten the batch that it is given. */
        batches[i] = ARENA_NEW(a, struct batch);
        *batches[i] = *node->rows.b[i];
    }
    *out = op_batches(a, n->ncols, n->types, batches, node->rows.n);
    return NULL;
}
