/* How far reading an index forwards or backwards gives the order that is wanted. */
#include "access.h"

#include "catalog/table.h"
#include "share_groups.h"
#include "sql/collator.h"

struct expr *wish_key(struct planner *p, const struct order_wish *wish, int i)
{
    if (wish->exprs != NULL && wish->exprs[i] != NULL) {
        return wish->exprs[i];
    }
    const struct var *v = &p->q->vars[wish->sorts[i].var];
    return expr_column(p->estimates->a, v->type, v->typmod, wish->sorts[i].var);
}

double wish_groups(struct planner *p, const struct order_wish *wish, int n, double rows)
{
    const struct expr **keys = ARENA_ARRAY(p->estimates->a, const struct expr *, n + 1);
    for (int i = 0; i < n; i++) {
        keys[i] = wish_key(p, wish, i);
    }
    return n > 0 ? fmin(share_combinations(p, n, keys), rows) : rows;
}

bool access_fixes(struct planner *p, const struct access_request *q, const struct expr *e)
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
    const Sherd__V1__TableDesc *t = key->table->table;
    uint64_t snapshot = key->p->env->old_snapshot; /* Its rows may be older than a NOT NULL. */
    bool is_newer = snapshot != 0 && t->changed_at > snapshot && !path->scan->index->primary;
    return (is_newer || !t->columns[key->parts[column].ordinal]->not_null) &&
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
    if (i >= wish->n - wish->nunordered) { /* Such a key mixes the spellings of a text. */
        return locale_is_nondeterministic(form->locale) ? 0 : 2;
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
            order.columns |= UINT64_C(1) << column++;
        } else if (!(column == key->ncolumns && constant == path->facts.single &&
                     is_one_row_a_key(key, path)) &&
                   !access_fixes(key->p, q, wish_key(key->p, wish, order.presorted)) &&
                   !is_said_before(key->p, wish, order.presorted)) {
            break;
        }
        if (++order.presorted == wish->ngroups && wish->is_distinct && order.is_useful) {
            order.ngrouped = column;
        }
    }
    order.is_reverse = direction < 0;
    return order;
}

/* Loose scans and merges take these key columns from the rows. */
static bool are_plain_columns(const struct key_desc *key, uint64_t columns)
{
    for (int i = 0; i < key->ncolumns; i++) {
        if ((columns >> i & 1) != 0 && key->parts[i].var < 0) {
            return false;
        }
    }
    return true;
}

struct access_order access_order(const struct key_desc *key, const struct access_request *q,
                                 const struct access_path *path)
{
    const struct scan *s = path->scan;
    int nhashed = index_hash_columns(s->table, s->index);
    struct access_order order = follow(key, q, path, path->facts.single);
    order.needs_merge = order.is_useful && nhashed > 0 &&
                        (nhashed > key_leading(path->facts.single) || nhashed > s->nexact);
    order.is_by_bucket = order.needs_merge;
    if (order.needs_merge && !are_plain_columns(key, order.columns)) {
        return (struct access_order){0};
    }
    if (s->search != NULL) { /* a search runs forwards, in one piece */
        order.ngrouped = 0;
        const struct access_order none = {0};
        return order.is_reverse || order.needs_merge ? none : order;
    }
    if (order.ngrouped < nhashed || order.presorted < q->wish->n ||
        !are_plain_columns(key, key_first(order.ngrouped))) {
        order.ngrouped = 0;
    }
    if (order.presorted < q->wish->n && !order.is_useful) { /* a IN (1, 2) ORDER BY b */
        uint64_t lists = key_first(s->nexact) & key_first(key_leading(path->facts.points));
        struct access_order each = follow(key, q, path, path->facts.single | lists);
        each.needs_merge = true;
        each.ngrouped = 0;
        return each.is_useful && are_plain_columns(key, each.columns) ? each : order;
    }
    return order;
}
