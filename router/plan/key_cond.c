/* See key_cond.h. */
#include "key_cond.h"

#include "analyze/expr/collate.h"
#include "analyze/expr/row_address.h"
#include "catalog/derived/row_values.h"
#include "estimate.h"
#include "index_use.h"
#include "key_value.h"
#include "sql/collator.h"

enum { DEPTH_MAX = 70, ESTIMATED_TERMS_MAX = 4096 };

/* ---- keys ---- */

static void add_parts(struct key_desc *key, const Sherd__V1__IndexDesc *ix)
{
    const Sherd__V1__TableDesc *t = key->table->table;
    for (size_t i = 0; i < ix->n_columns && key->ncolumns < KEY_COLUMNS_MAX; i++) {
        const Sherd__V1__ColumnDesc *c = t->columns[ix->columns[i]->ordinal];
        bool is_uncleared = type_find_uncleared(key->p->env->catalog, c->type) != NULL;
        key->parts[key->ncolumns++] = (struct key_part){
            .var =
                c->is_virtual || is_uncleared ? -1 : key->table->col_vars[ix->columns[i]->ordinal],
            .expr = c->is_virtual ? index_expr(key->p, key->table, c->generated_sql) : NULL,
            .ordinal = (int)ix->columns[i]->ordinal,
            .form = index_key_column(t, ix->columns[i])};
    }
}

struct key_desc key_of_index(struct planner *p, const struct rel *table,
                             const Sherd__V1__IndexDesc *ix)
{
    const Sherd__V1__IndexDesc *primary = table->table->indexes[0];
    struct key_desc key = {.p = p, .table = table};
    key.parts = ARENA_ARRAY(p->estimates->a, struct key_part, ix->n_columns + primary->n_columns);
    add_parts(&key, ix);
    if (!ix->primary && !ix->unique && ix->exclude_method[0] == '\0') {
        add_parts(&key, primary);
    }
    return key;
}

static bool is_cast(const struct expr *e)
{
    return e->kind == EXPR_CALL && e->nargs == 1 && e->func->is_cast;
}

/* The operand of a cast that keeps every value as it is; otherwise NULL. */
static const struct expr *relabeled(const struct expr *e)
{
    if (!is_cast(e)) {
        return NULL;
    }
    struct expr operand = {.kind = EXPR_COLUMN, .type = e->args[0]->type};
    struct expr *args[] = {&operand};
    struct expr cast = *e;
    cast.args = args;
    bool narrows = is_key_type(TYPE_INT8, e->type) && is_key_type(TYPE_INT8, operand.type) &&
                   type_find(e->type)->len < type_find(operand.type)->len;
    return strip_column(&cast) != NULL && !narrows ? e->args[0] : NULL;
}

/* The operand of a cast that compares as the operand does with a value of the cast's type. */
static const struct expr *widened(const struct expr *e)
{
    if (!is_cast(e) || e->typmod >= 0) {
        return NULL;
    }
    type_oid from = e->args[0]->type;
    bool keeps_order =
        (is_key_type(TYPE_INT8, from) && (e->type == TYPE_NUMERIC || e->type == TYPE_FLOAT8)) ||
        (from == TYPE_FLOAT4 && e->type == TYPE_FLOAT8) ||
        (from == TYPE_DATE && e->type == TYPE_TIMESTAMP) ||
        ((from == TYPE_DATE || from == TYPE_TIMESTAMP) && e->type == TYPE_TIMESTAMPTZ);
    return keeps_order ? e->args[0] : NULL;
}

bool key_part_is(const struct key_desc *key, int column, const struct expr *e)
{
    const struct key_part *part = &key->parts[column];
    for (; e != NULL && e->kind != EXPR_CONST && e->kind != EXPR_PARAM; e = relabeled(e)) {
        if (part->expr == NULL) {
            if (e->kind == EXPR_COLUMN) {
                return e->index == part->var;
            }
        } else if (expr_equal(e, part->expr)) {
            return true;
        } else {
            key->p->wants_values |= expr_fits(e, part->expr);
        }
    }
    return false;
}

/* ---- nodes ---- */

struct derivation {
    const struct key_desc *key;
    struct arena *a;
    int depth;
    int branches; /* the ORs around the condition */
};

static void add_facts(struct key_facts *to, const struct key_facts *term, bool is_or)
{
    to->columns |= term->columns;
    to->is_exact &= term->is_exact;
    to->is_list |= term->is_list || is_or;
    if (is_or) {
        to->points &= term->points;
        to->likely &= term->columns != 0 ? term->likely : to->likely;
        to->not_null &= term->not_null;
    } else {
        to->points |= term->points;
        to->single |= term->single;
        to->likely |= term->likely;
        to->not_null |= term->not_null;
    }
}

/* Terms that are NULL stand for all rows. */
static struct key_cond *combine(struct arena *a, bool is_or, int n, struct key_cond *const *terms)
{
    uint64_t all = is_or ? key_first(KEY_COLUMNS_MAX) : 0;
    struct key_cond *c = ARENA_NEW(a, struct key_cond);
    c->kind = is_or ? KEY_OR : KEY_AND;
    c->facts = (struct key_facts){.points = all, .likely = all, .not_null = all, .is_exact = true};
    c->terms = ARENA_ARRAY(a, struct key_cond *, n + 1);
    for (int i = 0; i < n; i++) {
        /* A branch that limits no column would select the whole index whenever it is taken. */
        bool is_open =
            terms[i] == NULL || (terms[i]->facts.columns == 0 && !terms[i]->facts.is_exact);
        if (is_or && is_open) {
            return NULL;
        }
        if (terms[i] == NULL) {
            c->facts.is_exact = false;
        } else {
            c->terms[c->nterms++] = terms[i];
            add_facts(&c->facts, &terms[i]->facts, is_or);
        }
    }
    c->facts.likely &= c->facts.columns;
    return c->nterms == 0 ? NULL : n == 1 ? c->terms[0] : c;
}

struct key_cond *key_cond_and(struct planner *p, int n, struct key_cond *const *terms)
{
    return combine(p->estimates->a, false, n, terms);
}

struct key_cond *key_cond_or(struct planner *p, struct key_cond *x, struct key_cond *y)
{
    struct key_cond *terms[] = {x, y};
    return combine(p->estimates->a, true, 2, terms);
}

/* A correlated sub-select runs again whenever it is evaluated, so a branch must not have one. */
static bool has_correlated(const struct query *q, const struct expr *e)
{
    bool has = e->kind == EXPR_SUBPLAN && q->subplans[e->index]->nouter > 0;
    for (int i = 0; i < e->nargs && !has; i++) {
        has = has_correlated(q, e->args[i]);
    }
    return has;
}

/* Whether e can be computed before the scan starts. */
static bool is_value(const struct derivation *d, const struct expr *e)
{
    if (e->kind == EXPR_CONST || e->kind == EXPR_PARAM) {
        return true;
    }
    if (uses_any(e, d->key->table) || expr_is_volatile(e)) {
        return false;
    }
    return d->key->is_lookup ? !expr_has_kind(e, EXPR_SUBPLAN)
                             : d->branches == 0 || !has_correlated(d->key->p->q, e);
}

static struct key_cond *leaf_new(const struct derivation *d, struct key_cond leaf)
{
    struct key_cond *c = ARENA_NEW(d->a, struct key_cond);
    *c = leaf;
    if (leaf.kind == KEY_GATE) {
        c->facts.is_exact = true;
        return c;
    }
    uint64_t bit = UINT64_C(1) << leaf.column;
    bool is_loose = leaf.kind != KEY_COMPARE ||
                    (leaf.nvalues > 0 && key_match_of(d->key->parts[leaf.column].form.type,
                                                      leaf.value_type) == KEY_MATCH_LOOSE);
    bool may_be_empty = leaf.is_array && leaf.needs_all; /* then it is true even for NULL */
    bool is_equality = (leaf.accepts & KEY_NOT_NULL & ~KEY_EQUAL) == 0 && !may_be_empty;
    bool is_list = leaf.is_array || leaf.nvalues > 1 || leaf.accepts == (KEY_EQUAL | KEY_NULL);
    c->facts = (struct key_facts){
        .columns = bit,
        .points = is_equality && !is_loose ? bit : 0,
        .single = is_equality && !is_loose && !is_list ? bit : 0,
        .likely = is_equality && leaf.kind != KEY_PATTERN ? bit : 0,
        .not_null = (leaf.accepts & KEY_NULL) == 0 && !may_be_empty ? bit : 0,
        .is_exact = !is_loose,
        .is_list = is_list,
    };
    return c;
}

static struct expr **one_value(const struct derivation *d, const struct expr *e)
{
    struct expr **values = ARENA_NEW(d->a, struct expr *);
    values[0] = (struct expr *)e;
    return values;
}

static struct key_cond *gate(const struct derivation *d, const struct expr *e, bool is_negated)
{
    if (is_negated) {
        e = expr_bool(d->key->p->a, EXPR_NOT, 1, one_value(d, e));
    }
    return leaf_new(d,
                    (struct key_cond){.kind = KEY_GATE, .nvalues = 1, .values = one_value(d, e)});
}

/* ---- comparisons ---- */

/* The first key column that e is, if its order is that of `locale`; otherwise -1. A NULL locale
 * allows any order in which only equal bytes are equal. */
static int column_of(const struct derivation *d, const struct expr *e, const char *locale)
{
    for (int i = 0; i < d->key->ncolumns; i++) {
        const char *own = d->key->parts[i].form.locale;
        if ((locale == NULL ? !locale_is_nondeterministic(own)
                            : strcmp(own != NULL ? own : "", locale) == 0) &&
            key_part_is(d->key, i, e)) {
            return i;
        }
    }
    return -1;
}

/* Completes a leaf that has its values, or returns NULL. */
static struct key_cond *compared(const struct derivation *d, const struct expr *subject,
                                 const char *locale, struct key_cond leaf)
{
    int order = leaf.accepts & KEY_NOT_NULL;
    if (order == (KEY_BELOW | KEY_ABOVE) && !d->key->is_partition_key) {
        return NULL;
    }
    locale = order == KEY_EQUAL && !locale_is_nondeterministic(locale) ? NULL : locale;
    leaf.value_type = leaf.is_array ? type_element(leaf.values[0]->type) : leaf.values[0]->type;
    leaf.column = column_of(d, subject, locale);
    if (leaf.column < 0 && widened(subject) != NULL && subject->type == leaf.value_type) {
        subject = widened(subject);
        leaf.column = column_of(d, subject, locale);
    }
    if (leaf.column < 0) {
        return NULL;
    }
    type_oid type = d->key->parts[leaf.column].form.type;
    if (key_match_of(type, leaf.value_type) == KEY_MATCH_NONE ||
        key_match_of(type, subject->type) != KEY_MATCH_SAME) {
        return NULL;
    }
    for (int i = 0; i < leaf.nvalues; i++) {
        if (!is_value(d, leaf.values[i]) ||
            !is_key_type(leaf.values[0]->type, leaf.values[i]->type)) {
            return NULL;
        }
    }
    return leaf_new(d, leaf);
}

/* The KEY_ bits of a comparison operator; 0 for other operators. */
static int accepted_by(const char *op, type_oid type)
{
    static const char *const plain[] = {"", "<", "=", "<=", ">", "<>", ">="};
    static const char *const bytewise[] = {"", "~<~", "", "~<=~", "~>~", "", "~>=~"};
    for (int bits = 1; bits < KEY_NOT_NULL; bits++) {
        if (strcmp(op, plain[bits]) == 0 ||
            (strcmp(op, bytewise[bits]) == 0 && (type == TYPE_TEXT || type == TYPE_BPCHAR))) {
            return bits;
        }
    }
    return 0;
}

static int mirrored(int accepts)
{
    return (accepts & KEY_EQUAL) | ((accepts & KEY_BELOW) != 0 ? KEY_ABOVE : 0) |
           ((accepts & KEY_ABOVE) != 0 ? KEY_BELOW : 0);
}

static struct key_cond *of_pattern(const struct derivation *d, const struct expr *e,
                                   struct key_cond leaf)
{
    leaf.column = column_of(d, e->args[0], "");
    if (leaf.column < 0 || d->key->is_partition_key || !is_value(d, e->args[1])) {
        return NULL;
    }
    type_oid type = type_compared_as(d->key->parts[leaf.column].form.type);
    if (type != type_compared_as(e->args[0]->type) ||
        (type != TYPE_TEXT && type != TYPE_BPCHAR && type != TYPE_NAME && type != TYPE_BYTEA)) {
        return NULL;
    }
    leaf.kind = KEY_PATTERN;
    leaf.op = e->func->op;
    leaf.values = &e->args[1];
    if (e->args[1]->kind == EXPR_CONST && !leaf.is_array && !e->args[1]->value.is_null) {
        struct buf prefix = {0};
        bool helps =
            key_pattern_prefix(leaf.op, datum_slice(&e->args[1]->value), &prefix) || prefix.len > 0;
        buf_deinit(&prefix);
        return helps ? leaf_new(d, leaf) : NULL;
    }
    d->key->p->estimates->is_shaped_by_values |= expr_has_kind(e->args[1], EXPR_PARAM);
    return leaf_new(d, leaf);
}

/* A member of a network lies between the network's own address and its last address. */
static struct key_cond *of_subnet(const struct derivation *d, const struct expr *member,
                                  const struct expr *network, struct key_cond leaf)
{
    enum { FUNC_SET_MASKLEN = 605, FUNC_NETWORK = 683, FUNC_BROADCAST = 698 };
    if (leaf.is_negated || leaf.is_array || column_of(d, member, NULL) < 0) {
        return NULL;
    }
    struct arena *a = d->key->p->a;
    struct expr **args = ARENA_ARRAY(a, struct expr *, 3);
    args[0] = (struct expr *)network;
    args[1] = expr_call(a, func_by_id(FUNC_BROADCAST), TYPE_INET, 1, args);
    args[2] = expr_const(a, TYPE_INT4, datum_int(-1));
    struct key_cond from = leaf, to = leaf;
    from.accepts = KEY_ABOVE | KEY_EQUAL;
    from.values = one_value(d, expr_call(a, func_by_id(FUNC_NETWORK), TYPE_CIDR, 1, args));
    to.accepts = KEY_BELOW | KEY_EQUAL;
    to.values = one_value(d, expr_call(a, func_by_id(FUNC_SET_MASKLEN), TYPE_INET, 2, args + 1));
    to.source = NULL; /* The estimate counts the condition once. */
    struct key_cond *terms[] = {compared(d, member, "", from), compared(d, member, "", to), NULL};
    return combine(d->a, false, 3, terms); /* The third term stands for the test of the mask. */
}

/* A ctid, which is a record that begins with the columns of the key. Records are compared without
 * collations. */
static struct key_cond *of_record(const struct derivation *d, const struct expr *subject,
                                  struct key_cond leaf)
{
    struct expr **fields = NULL;
    int n = ctid_columns(subject, &fields);
    bool is_equality = leaf.accepts == KEY_EQUAL;
    if (n == 0 || n > d->key->ncolumns || leaf.needs_all || (leaf.is_array && !is_equality) ||
        leaf.accepts == (KEY_BELOW | KEY_ABOVE) || !is_value(d, leaf.values[0])) {
        return NULL;
    }
    for (int i = 0; i < n; i++) {
        const struct key_part *part = &d->key->parts[i];
        if (fields[i]->kind != EXPR_COLUMN || fields[i]->index != part->var || part->ordinal < 0 ||
            !d->key->table->table->columns[part->ordinal]->not_null ||
            (!is_equality && part->form.locale != NULL)) {
            return NULL;
        }
    }
    uint64_t columns = key_first(n), points = is_equality ? columns : 0;
    struct key_cond *c = ARENA_NEW(d->a, struct key_cond);
    *c = leaf;
    c->kind = KEY_RECORD;
    c->nfields = n;
    c->facts = (struct key_facts){.columns = columns,
                                  .points = points,
                                  .single = leaf.is_array ? 0 : points,
                                  .likely = points,
                                  .not_null = columns,
                                  .is_list = leaf.is_array};
    return c;
}

/* An operator, or `op ANY (array)`, or `op ALL (array)`. */
static struct key_cond *of_operator(const struct derivation *d, const struct expr *e,
                                    struct key_cond leaf)
{
    if (e->nargs != 2 || e->func->op == NULL || e->func->needs_session) {
        return NULL;
    }
    leaf.nvalues = 1;
    leaf.is_array = e->kind == EXPR_ANY_ARRAY;
    leaf.needs_all = leaf.is_array && e->negate != leaf.is_negated;
    if (key_is_pattern_op(e->func->op)) {
        return leaf.is_negated || leaf.needs_all ? NULL : of_pattern(d, e, leaf);
    }
    if (is_key_type(TYPE_INET, e->args[0]->type) &&
        (strncmp(e->func->op, "<<", 2) == 0 || strncmp(e->func->op, ">>", 2) == 0)) {
        int member = e->func->op[0] == '>';
        return of_subnet(d, e->args[member], e->args[1 - member], leaf);
    }
    int accepts = accepted_by(e->func->op, e->args[0]->type);
    if (accepts == 0) {
        return NULL;
    }
    accepts ^= leaf.is_negated ? KEY_NOT_NULL : 0;
    const char *locale = "";
    struct expr **sides = e->args;
    for (int i = 0; i < d->key->ncolumns && locale[0] == '\0'; i++) {
        const char *own = d->key->parts[i].form.locale;
        struct expr **operands = own != NULL ? ARENA_ARRAY(d->a, struct expr *, 2) : NULL;
        if (own != NULL && (!leaf.is_array || locale_is_nondeterministic(own)) &&
            collated_operands(e, own, operands)) {
            sides = operands;
            locale = own;
        }
    }
    struct key_cond *c = NULL;
    for (int side = 0; side < (leaf.is_array ? 1 : 2) && c == NULL; side++) {
        leaf.accepts = side == 0 ? accepts : mirrored(accepts);
        leaf.values = &sides[1 - side];
        c = sides[side]->type == TYPE_RECORD ? of_record(d, sides[side], leaf)
                                             : compared(d, sides[side], locale, leaf);
    }
    return c;
}

static struct key_cond *of_null_test(const struct derivation *d, const struct expr *subject,
                                     bool is_null)
{
    int column = 0;
    while (column < d->key->ncolumns && !key_part_is(d->key, column, subject)) {
        column++;
    }
    if (column == d->key->ncolumns || type_is_record(subject->type)) {
        return NULL;
    }
    struct expr *source = expr_bool(d->a, EXPR_IS_NULL, 1, one_value(d, subject));
    source->negate = !is_null;
    return leaf_new(d, (struct key_cond){.kind = KEY_COMPARE,
                                         .column = column,
                                         .accepts = is_null ? KEY_NULL : KEY_NOT_NULL,
                                         .source = source});
}

/* x IS NOT DISTINCT FROM y is x = y OR (y IS NULL AND x IS NULL). */
static struct key_cond *of_same(const struct derivation *d, const struct expr *e,
                                struct key_cond leaf)
{
    for (int side = 0; side < 2 && !type_is_record(e->args[0]->type); side++) {
        leaf.accepts = KEY_EQUAL;
        leaf.nvalues = 1;
        leaf.values = &e->args[1 - side];
        struct derivation branch = *d;
        branch.branches++;
        struct key_cond *equal = compared(&branch, e->args[side], NULL, leaf);
        if (equal == NULL) {
            continue;
        }
        struct key_cond *nulls[] = {
            gate(d, expr_bool(d->key->p->a, EXPR_IS_NULL, 1, leaf.values), false),
            of_null_test(d, e->args[side], true)};
        struct key_cond *cases[] = {equal, combine(d->a, false, 2, nulls)};
        return combine(d->a, true, 2, cases);
    }
    return NULL;
}

/* A boolean column or expression that is a column of the key. */
static struct key_cond *of_boolean(const struct derivation *d, const struct expr *subject,
                                   bool value, int accepts, struct key_cond leaf)
{
    if (column_of(d, subject, NULL) < 0) {
        return NULL;
    }
    leaf.accepts = accepts;
    leaf.nvalues = 1;
    leaf.values = one_value(d, expr_const(d->key->p->a, TYPE_BOOL, datum_bool(value)));
    return compared(d, subject, NULL, leaf);
}

/* ---- conditions ---- */

static struct key_cond *derive(struct derivation d, const struct expr *e, bool is_negated);

static struct key_cond *of_terms(struct derivation d, const struct expr *e, bool is_negated)
{
    bool is_or = (e->kind == EXPR_OR) != is_negated;
    struct key_cond **terms = ARENA_ARRAY(d.a, struct key_cond *, e->nargs);
    d.branches += is_or;
    for (int i = 0; i < e->nargs; i++) {
        terms[i] = derive(d, e->args[i], is_negated);
        if (terms[i] == NULL && is_or) {
            return NULL;
        }
    }
    return combine(d.a, is_or, e->nargs, terms);
}

/* IS [NOT] TRUE, FALSE or UNKNOWN. */
static struct key_cond *of_truth_test(struct derivation d, const struct expr *e,
                                      struct key_cond leaf)
{
    bool is_not = e->negate != leaf.is_negated;
    if (e->index == 2) {
        return of_null_test(&d, e->args[0], !is_not);
    }
    return is_not ? of_boolean(&d, e->args[0], e->index == 1, KEY_EQUAL | KEY_NULL, leaf)
                  : derive(d, e->args[0], e->index == 1);
}

static struct key_cond *of_kind(struct derivation d, const struct expr *e, struct key_cond leaf)
{
    switch (e->kind) {
    case EXPR_AND:
    case EXPR_OR:
        return of_terms(d, e, leaf.is_negated);
    case EXPR_NOT:
        return derive(d, e->args[0], !leaf.is_negated);
    case EXPR_IS_NULL:
        return of_null_test(&d, e->args[0], e->negate == leaf.is_negated);
    case EXPR_BOOL_TEST:
        return of_truth_test(d, e, leaf);
    case EXPR_DISTINCT:
        return e->negate != leaf.is_negated ? of_same(&d, e, leaf) : NULL;
    case EXPR_IN:
        leaf.needs_all = e->negate != leaf.is_negated;
        leaf.accepts = leaf.needs_all ? KEY_BELOW | KEY_ABOVE : KEY_EQUAL;
        leaf.nvalues = e->nargs - 1;
        leaf.values = e->args + 1;
        return compared(&d, e->args[0], NULL, leaf);
    case EXPR_CALL:
    case EXPR_ANY_ARRAY:
        return of_operator(&d, e, leaf);
    default:
        return NULL;
    }
}

/* The rows for which e is true, or false if it is negated. */
static struct key_cond *derive(struct derivation d, const struct expr *e, bool is_negated)
{
    if (d.depth++ == DEPTH_MAX) {
        return NULL;
    }
    if (d.depth > 1 && is_value(&d, e)) {
        return gate(&d, e, is_negated);
    }
    const struct key_cond leaf = {.kind = KEY_COMPARE, .source = e, .is_negated = is_negated};
    struct key_cond *c = of_boolean(&d, e, !is_negated, KEY_EQUAL, leaf);
    return c != NULL ? c : of_kind(d, e, leaf);
}

struct key_cond *key_cond_of(const struct key_desc *key, const struct expr *e)
{
    struct key_cond *c =
        derive((struct derivation){.key = key, .a = key->p->estimates->a}, e, false);
    return c != NULL && c->facts.columns != 0 ? c : NULL;
}

struct key_cond *key_cond_bind(struct planner *p, const struct key_cond *c,
                               const struct pnode *outer)
{
    if (c == NULL) {
        return NULL;
    }
    struct key_cond *copy = ARENA_NEW(p->a, struct key_cond);
    *copy = *c;
    copy->source = NULL;
    copy->terms = c->nterms > 0 ? ARENA_ARRAY(p->a, struct key_cond *, c->nterms) : NULL;
    copy->values = c->nvalues > 0 ? ARENA_ARRAY(p->a, struct expr *, c->nvalues) : NULL;
    for (int i = 0; i < c->nterms; i++) {
        copy->terms[i] = key_cond_bind(p, c->terms[i], outer);
    }
    for (int i = 0; i < c->nvalues; i++) {
        copy->values[i] = pnode_over(p, c->values[i], outer);
    }
    return copy;
}

/* ---- what the spans make of it ---- */

struct expr *key_cond_equal(const struct key_desc *key, const struct key_cond *c)
{
    bool is_plain = c != NULL && c->kind == KEY_COMPARE && c->accepts == KEY_EQUAL &&
                    c->nvalues == 1 && !c->is_array &&
                    key_match_of(key->parts[c->column].form.type, c->value_type) == KEY_MATCH_SAME;
    return is_plain ? c->values[0] : NULL;
}

bool key_cond_is_reached(const struct key_cond *c, uint64_t points)
{
    points |= c->kind == KEY_AND ? c->facts.points : 0;
    for (int i = 0; i < c->nterms; i++) {
        if (!key_cond_is_reached(c->terms[i], points)) {
            return false;
        }
    }
    return c->nterms > 0 || c->kind == KEY_GATE || c->column <= key_leading(points);
}

/* Whether it is taken only when a gate is true, which estimates take to be the exception. */
static bool is_gated(const struct key_cond *c)
{
    return c->facts.columns == 0 ||
           (c->kind == KEY_AND && c->nterms == 2 && c->terms[0]->kind == KEY_GATE &&
            c->terms[1]->nvalues == 0 && c->terms[1]->accepts == KEY_NULL);
}

static struct expr *covered_by_leaf(struct planner *p, const struct key_cond *c, double *out_spans)
{
    struct expr *e = (struct expr *)c->source;
    if (c->nvalues > 0 && !c->needs_all) {
        *out_spans = c->is_array ? estimate_elements(p, c->values[0]) : c->nvalues;
    }
    return c->is_negated ? expr_bool(p->estimates->a, EXPR_NOT, 1, &e) : e;
}

struct expr *key_cond_covered(struct planner *p, const struct key_cond *c, uint64_t points,
                              double *out_spans)
{
    *out_spans = 1;
    if (c == NULL || c->facts.columns == 0) {
        return NULL;
    }
    if (c->nterms == 0) {
        return c->column <= key_leading(points) ? covered_by_leaf(p, c, out_spans) : NULL;
    }
    bool is_or = c->kind == KEY_OR;
    int seen = c->nterms < ESTIMATED_TERMS_MAX ? c->nterms : ESTIMATED_TERMS_MAX;
    struct expr **terms = ARENA_ARRAY(p->estimates->a, struct expr *, seen);
    double total = is_or ? 0 : 1;
    int n = 0;
    points |= is_or ? 0 : c->facts.likely;
    for (int i = 0; i < seen; i++) {
        double spans = 1;
        if (is_or && is_gated(c->terms[i])) {
            continue;
        }
        terms[n] = key_cond_covered(p, c->terms[i], points, &spans);
        if (terms[n] == NULL && is_or) {
            return NULL;
        }
        n += terms[n] != NULL;
        /* Lists on one column overlap, and lists on different columns multiply. */
        bool overlaps = (c->terms[i]->facts.columns & 1) != 0;
        total = is_or ? total + spans : overlaps ? fmax(total, spans) : total * spans;
    }
    *out_spans = fmax(total, 1);
    return n == 0   ? NULL
           : n == 1 ? terms[0]
                    : expr_bool(p->estimates->a, is_or ? EXPR_OR : EXPR_AND, n, terms);
}
