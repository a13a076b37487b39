/* How far reading an index forwards or backwards gives the order that is wanted. */
#include "access.h"

#include "catalog/table.h"

struct expr *wish_key(struct planner *p, const struct order_wish *wish, int i)
{
    if (wish->exprs != NULL && wish->exprs[i] != NULL) {
        return wish->exprs[i];
    }
    const struct var *v = &p->q->vars[wish->sorts[i].var];
    return expr_column(p->estimates->a, v->type, v->typmod, wish->sorts[i].var);
}

/* Whether the conditions leave the column only one value. */
static bool is_fixed(struct planner *p, const struct access_request *q, const struct expr *e)
{
    struct key_part part = {.var = e->index, .ordinal = -1, .form.type = e->type};
    const struct key_desc key = {.p = p, .table = q->table, .ncolumns = 1, .parts = &part};
    for (int i = 0; e->kind == EXPR_COLUMN && i < q->nconds; i++) {
        const struct key_cond *c =
            q->conds[i]->kind != EXPR_OR ? key_cond_of(&key, q->conds[i]) : NULL;
        if (c != NULL && c->facts.single != 0) {
            return true;
        }
    }
    return false;
}

static bool is_said_before(struct planner *p, const struct order_wish *wish, int i)
{
    for (int k = 0; k < i; k++) {
        if (expr_equal(wish_key(p, wish, k), wish_key(p, wish, i))) {
            return true;
        }
    }
    return false;
}

/* The primary key at the end of an entry may repeat a column of the index. */
static bool is_repeated(const struct key_desc *key, int column)
{
    for (int i = 0; i < column; i++) {
        if (key->parts[i].ordinal == key->parts[column].ordinal) {
            return true;
        }
    }
    return false;
}

static bool may_be_null(const struct key_desc *key, const struct access_path *path, int column)
{
    return !key->table->table->columns[key->parts[column].ordinal]->not_null &&
           (path->facts.not_null >> column & 1) == 0;
}

/* Two rows never share the whole key. A unique index allows many rows with a NULL. */
static bool is_one_row_a_key(const struct key_desc *key, const struct access_path *path)
{
    const Sherd__V1__IndexDesc *ix = path->scan->index;
    if (!ix->unique) {
        return key->ncolumns == (int)(ix->n_columns + key->table->table->indexes[0]->n_columns);
    }
    for (int i = 0; i < key->ncolumns; i++) {
        if (may_be_null(key, path, i)) {
            return false;
        }
    }
    return true;
}

/* 1 if the column gives key i of the wish forwards, -1 if backwards, 0 if it does not. */
static int direction_of(const struct key_desc *key, const struct access_path *path, int column,
                        const struct order_wish *wish, int i)
{
    const struct key_column *form = &key->parts[column].form;
    const struct rel_sort *sort = &wish->sorts[i];
    const struct expr *e = wish_key(key->p, wish, i);
    if (!key_part_is(key, column, e) || !is_key_type(form->type, e->type)) {
        return 0;
    }
    if (i >= wish->n - wish->nunordered) {
        return 2;
    }
    bool is_forwards = form->is_desc == sort->is_desc;
    bool has_same_nulls = (form->nulls_first == sort->nulls_first) == is_forwards;
    if (strcmp(form->locale != NULL ? form->locale : "",
               sort->locale != NULL ? sort->locale : "") != 0 ||
        (!has_same_nulls && may_be_null(key, path, column))) {
        return 0;
    }
    return is_forwards ? 1 : -1;
}

/* The order of rows in which the columns in `constant` have one value. */
static struct access_order follow(const struct key_desc *key, const struct access_request *q,
                                  const struct access_path *path, uint64_t constant)
{
    const struct order_wish *wish = q->wish;
    struct access_order order = {0};
    int direction = 0;
    int column = 0;
    while (order.presorted < wish->n) {
        while (column < key->ncolumns &&
               ((constant >> column & 1) != 0 || is_repeated(key, column))) {
            column++;
        }
        int own =
            column < key->ncolumns ? direction_of(key, path, column, wish, order.presorted) : 0;
        if (own == 2 || (own != 0 && own != -direction)) {
            direction = own == 2 ? direction : own;
            order.is_useful = true;
            column++;
        } else if (!(column == key->ncolumns && is_one_row_a_key(key, path)) &&
                   !is_fixed(key->p, q, wish_key(key->p, wish, order.presorted)) &&
                   !is_said_before(key->p, wish, order.presorted)) {
            break;
        }
        if (++order.presorted == wish->ndistinct && order.is_useful) {
            order.ngrouped = column;
        }
    }
    order.is_reverse = direction < 0;
    return order;
}

struct access_order access_order(const struct key_desc *key, const struct access_request *q,
                                 const struct access_path *path)
{
    const struct scan *s = path->scan;
    int nhashed = index_hash_columns(s->table, s->index);
    struct access_order order = follow(key, q, path, path->facts.single);
    if (s->search != NULL && order.is_reverse) { /* a search runs forwards */
        return (struct access_order){0};
    }
    for (int i = 0; i < order.ngrouped; i++) { /* a loose scan makes keys from the rows' columns */
        order.ngrouped = key->parts[i].var >= 0 && s->search == NULL ? order.ngrouped : 0;
    }
    order.ngrouped =
        order.ngrouped >= nhashed && order.presorted == q->wish->n ? order.ngrouped : 0;
    if (nhashed > key_leading(path->facts.single) || nhashed > s->nexact) { /* several buckets */
        order.within_spans = order.presorted;
        order.presorted = 0;
    }
    if (order.presorted < q->wish->n && order.within_spans < q->wish->n && s->search == NULL) {
        uint64_t lists = key_first(s->nexact) & key_first(key_leading(path->facts.points));
        struct access_order each = follow(key, q, path, path->facts.single | lists);
        if (each.presorted == q->wish->n && each.is_useful && nhashed <= key_leading(lists)) {
            return (struct access_order){
                .within_spans = each.presorted, .is_reverse = each.is_reverse, .is_useful = true};
        }
    }
    order.within_spans = s->search == NULL ? order.within_spans : 0;
    return order;
}
