/*
 * A FROM item as one value: `t`, or `t.*` inside an expression.
 *
 * The value is made of the item's columns where it is used. That of a table or view has its row
 * type, all others are records. Where an outer join has no row of the item the value is NULL, not a
 * row of NULLs; a witness tells, a column that is never NULL below the join. A table has one in its
 * key. Others get one when it is first needed, so plans without whole rows pay nothing.
 */
#include "catalog/inherit.h"
#include "record.h"

void items_joined(struct scope *sc, struct rel *join, int lfirst, int rfirst, int end)
{
    for (int i = lfirst; i < end; i++) {
        struct nsitem *it = sc->items[i];
        bool is_right = i >= rfirst;
        if (it->outer_side == NULL &&
            (join->join == JOIN_FULL || join->join == (is_right ? JOIN_LEFT : JOIN_RIGHT))) {
            it->outer_side = is_right ? &join->right : &join->left;
        }
    }
}

static void *with_room(struct arena *a, const void *items, int n, int more, size_t size)
{
    char *grown = arena_alloc(a, ((size_t)n + (size_t)more) * size);
    if (n > 0) {
        memcpy(grown, items, (size_t)n * size);
    }
    return grown;
}

void item_hide_vars(struct analyzer *z, struct nsitem *it, int n, const int *vars)
{
    it->cols = with_room(z->a, it->cols, it->ncols, n, sizeof(*it->cols));
    it->vars = with_room(z->a, it->vars, it->ncols, n, sizeof(*it->vars));
    for (int i = 0; i < n; i++) {
        it->cols[it->ncols] = "";
        it->vars[it->ncols++] = vars[i];
    }
    it->nhidden += n;
}

void rel_pass_up(struct analyzer *z, struct rel *from, int var)
{
    for (struct rel *r = from; r != NULL; r = r->above) {
        r->vars = with_room(z->a, r->vars, r->nvars, 1, sizeof(*r->vars));
        r->vars[r->nvars++] = var;
        if (r->kind == REL_PROJECT) {
            r->exprs = with_room(z->a, r->exprs, r->nexprs, 1, sizeof(struct expr *));
            r->exprs[r->nexprs++] = query_column(z->q, var);
        }
    }
}

/* A constant on the item's side of the join, passed on by all that has been built above it. */
static int add_witness(struct analyzer *z, struct nsitem *it)
{
    int var = query_var(z->q, "?row?", TYPE_BOOL, -1);
    struct rel *join = (*it->outer_side)->above, *p = rel_new(z->q, REL_PROJECT, *it->outer_side);
    p->exprs = ARENA_ARRAY(z->a, struct expr *, p->nvars + 1);
    for (; p->nexprs < p->nvars; p->nexprs++) {
        const struct var *v = &z->q->vars[p->vars[p->nexprs]];
        p->exprs[p->nexprs] = expr_column(z->a, v->type, v->typmod, p->vars[p->nexprs]);
    }
    p->above = join;
    *it->outer_side = p;
    rel_pass_up(z, p, var);
    p->exprs[p->nexprs - 1] = expr_const(z->a, TYPE_BOOL, datum_bool(true));
    item_hide_vars(z, it, 1, &var);
    return var;
}

static struct expr *witness_of(struct analyzer *z, struct nsitem *it)
{
    if (it->witness == NULL) {
        const struct rel *r = it->rel;
        int var = r != NULL && r->kind == REL_TABLE ? r->col_vars[table_witness(r->table)]
                                                    : add_witness(z, it);
        it->witness = expr_column(z->a, z->q->vars[var].type, z->q->vars[var].typmod, var);
    }
    return expr_copy(z->a, it->witness);
}

static struct expr *typed_row(struct analyzer *z, const Sherd__V1__TypeDesc *t,
                              struct expr *const *columns, int n)
{
    struct expr **args = ARENA_ARRAY(z->a, struct expr *, t->n_fields + 1);
    int next = 0;
    for (size_t i = 0; i < t->n_fields; i++) {
        const Sherd__V1__TypeField *f = t->fields[i];
        args[i] = f->dropped || next == n ? expr_null(z->a, f->type, -1) : columns[next++];
    }
    query_types(z->q, t);
    return expr_call(z->a, func_by_id(ROW_MAKE), type_desc_oid(t), (int)t->n_fields, args);
}

struct expr *whole_row(struct analyzer *z, struct scope *sc, struct scope *owner, struct nsitem *it,
                       int location)
{
    const struct nsitem *all = it->present != NULL ? it->present : it;
    int n = all->ncols - all->nhidden;
    struct expr **columns = ARENA_ARRAY(z->a, struct expr *, n + 1);
    for (int i = 0; i < n; i++) {
        scope_outer(z, sc, owner, all->vars[i]);
        columns[i] = query_column(z->q, all->vars[i]);
        columns[i]->location = location;
    }
    if (it->is_value) {
        return columns[0];
    }
    uint32_t id = it->table != NULL ? it->table->id : type_user_id(it->row_type);
    const Sherd__V1__TypeDesc *t = catalog_type_by_id(z->env->catalog, id);
    const Sherd__V1__TableDesc *defined = it->rel == NULL ? z->table_expr : NULL;
    struct expr *e = t != NULL ? typed_row(z, t, columns, n)
                               : record_of_table(z, defined, n, columns, all->cols, location);
    if (it->outer_side != NULL) {
        struct expr *witness = witness_of(z, it);
        scope_outer(z, sc, owner, witness->index);
        e = row_unless_null(z, witness, e);
    }
    e->location = location;
    return e;
}
