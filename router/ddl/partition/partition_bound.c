/* PARTITION BY and FOR VALUES: from the statement to the descriptor. */
#include "partition.h"

#include "analyze/analyze.h"
#include "analyze/execute_right.h"
#include "analyze/expr/collate.h"
#include "analyze/expr/row_collation.h"
#include "analyze/key_element.h"
#include "base/turn.h"
#include "catalog/names.h"
#include "ddl/index/index_method.h"
#include "ddl/index/index_routines.h"
#include "ddl/literals.h"
#include "ddl/rows.h"
#include "ddl/type/collations.h"
#include "exec/exec.h"
#include "router_internal.h"
#include "sql/collator.h"
#include "sql/partition_hash.h"

#include <strings.h>

static const char *const strategies[] = {"range", "list", "hash"};

/* ---- keys ---- */

static struct status *key_expression(struct ddl *d, const Sherd__V1__TableDesc *t,
                                     const PgQuery__PartitionElem *e, struct expr **out)
{
    if (e->expr != NULL) {
        return analyze_table_node(d->f, &d->x->env, t, e->expr, "partition key expression", d->a,
                                  out);
    }
    const Sherd__V1__ColumnDesc *c = find_column(t, e->name);
    if (c != NULL ? table_is_hidden(t, c) : is_system_column(e->name)) {
        return status_sql(INVALID, "42P17", "cannot use system column \"%s\" in partition key",
                          e->name);
    }
    if (c == NULL) {
        return status_sql(NOT_FOUND, "42703", "column \"%s\" named in partition key does not exist",
                          e->name);
    }
    *out = expr_column(d->a, c->type, c->typmod, (int)c->ordinal);
    return NULL;
}

static struct status *check_key_expression(struct ddl *d, const Sherd__V1__TableDesc *t,
                                           const struct expr *e, const char *sql, bool is_immutable)
{
    bool *used;
    if (e->type == TYPE_UNKNOWN || e->type == TYPE_RECORD || e->type == TYPE_VOID) {
        return status_sql(INVALID, "42P16", "partition key column %zu has pseudo-type %s",
                          t->partition_key->n_columns + 1, type_format(d->a, e->type, -1));
    }
    TRY(expr_columns(d, t, sql, &used));
    for (size_t i = 0; i < t->n_columns; i++) {
        if (used[i] && column_is_generated(t->columns[i])) {
            return status_detail(
                status_sql(INVALID, "42P17", "cannot use generated column in partition key"),
                "Column \"%s\" is a generated column.", t->columns[i]->name);
        }
        if (used[i] && table_is_hidden(t, t->columns[i])) {
            return status_sql(INVALID, "42P17",
                              "partition key expressions cannot contain system column references");
        }
    }
    if (!is_immutable) {
        return status_sql(INVALID, "42P17",
                          "functions in partition key expression must be marked IMMUTABLE");
    }
    TRY(execute_check_constants(&d->x->env, e));
    return expr_has_kind(e, EXPR_COLUMN)
               ? NULL
               : status_sql(INVALID, "42P17", "cannot use constant expression as partition key");
}

/* A key takes the types and operator classes that an index of its kind would. */
static struct status *key_class(struct ddl *d, const Sherd__V1__PartitionKey *key,
                                Sherd__V1__ColumnDesc *as, const PgQuery__PartitionElem *def,
                                Sherd__V1__PartitionColumn *c)
{
    Sherd__V1__TableDesc t = SHERD__V1__TABLE_DESC__INIT;
    Sherd__V1__IndexDesc ix = SHERD__V1__INDEX_DESC__INIT;
    Sherd__V1__IndexColumn column = SHERD__V1__INDEX_COLUMN__INIT, *columns = &column;
    t.n_columns = ix.n_columns = 1;
    t.columns = &as;
    ix.columns = &columns;
    ix.method = arena_strdup(d->a, key->strategy == STRATEGY(HASH) ? "hash" : "");
    column.opclass =
        arena_strdup(d->a, def->n_opclass > 0 ? name_last(def->opclass, def->n_opclass) : "");
    TRY(index_resolve_classes(d, &t, &ix));
    c->opclass = column.opclass;
    return NULL;
}

/* (name COLLATE "C") is a column. Under a nondeterministic collation it stays an expression, because
 * such a column cannot be a key with another collation. */
static struct status *unwrap_column(struct ddl *d, const Sherd__V1__TableDesc *t,
                                    PgQuery__PartitionElem *io)
{
    struct plain_element plain = {0};
    if (io->expr != NULL) {
        TRY(key_element_column(d->f, &d->x->env, d->a, t, io->expr, "partition key expression",
                               &plain));
    }
    const Sherd__V1__ColumnDesc *c = plain.column;
    if (c == NULL || collation_equates_by(d->catalog, c->type, c->collation) != NULL) {
        return NULL;
    }
    io->name = c->name;
    io->expr = NULL;
    if (io->n_collation == 0) {
        io->collation = plain.collation;
        io->n_collation = plain.ncollation;
    }
    return NULL;
}

static struct status *add_key_column(struct ddl *d, Sherd__V1__TableDesc *t,
                                     const PgQuery__PartitionElem *written)
{
    PgQuery__PartitionElem element = *written, *def = &element;
    TRY(unwrap_column(d, t, def));
    Sherd__V1__PartitionKey *key = t->partition_key;
    Sherd__V1__PartitionColumn *c = ARENA_NEW(d->a, Sherd__V1__PartitionColumn);
    Sherd__V1__ColumnDesc as = SHERD__V1__COLUMN_DESC__INIT;
    struct expr *e = NULL;
    sherd__v1__partition_column__init(c);
    bool is_immutable = false;
    TRY(key_expression(d, t, def, &e));
    TRY(key_is_immutable(d, t, def->expr, e, &is_immutable));
    if (e->kind == EXPR_COLUMN) {
        as = *t->columns[e->index];
        c->attnum = as.attnum;
        c->sql = arena_strdup(d->a, quote_name(d->a, as.name));
    } else {
        TRY(key_bind_casts(d, t, &def->expr));
        TRY(expr_text(d, t->name, def->expr, &c->sql));
        TRY(literals_fix(d, t, e->type, &c->sql));
        TRY(index_routines_check(d, t, def->expr, c->sql));
    }
    c->unicode_text = true;
    TRY(check_key_expression(d, t, e, c->sql, is_immutable));
    c->type = as.type = e->type;
    c->typmod = e->typmod;
    TRY(key_class(d, key, &as, def, c));
    if (key->strategy == STRATEGY(HASH) && !partition_hash_knows(c->type)) {
        return status_hint(status_new(UNSUPPORTED, "hash partitioning by type %s is not supported",
                                      type_shown(d->a, d->x->env.io, c->type, -1)),
                           "Partition by an expression of type text.");
    }
    if (def->n_collation > 0) {
        TRY(column_collation(d, &as, def->collation, def->n_collation));
        c->collation = as.collation;
    }

    const char *locale;
    TRY(collation_sorts_by(&d->x->env, d->a, c->type,
                           c->collation != 0 ? c->collation : collation_over(d, t, e), &locale));
    uint32_t own = collation_over(d, t, e);
    if (collation_equates_by(d->catalog, c->type, own) != NULL && (c->attnum != 0 || c->collation == 0)) {
        if (c->attnum == 0 || (c->collation != 0 && c->collation != own) ||
            key->strategy == STRATEGY(RANGE)) {
            return status_hint(
                status_new(UNSUPPORTED, "this partition key with a nondeterministic collation is "
                                        "not supported"),
                "Partition by LIST or HASH of the column itself, or by an expression such as "
                "(lower(x) COLLATE \"C\").");
        }
        c->collation = 0;
    }
    if (type_is_user(c->collation) || (locale != NULL && key->strategy == STRATEGY(RANGE))) {
        return status_hint(
            status_new(UNSUPPORTED, "a partition key with this collation is not supported"),
            "Give the key COLLATE \"C\".");
    }
    c->compares_by_operator = true;
    if (collator_orders_within(c->type)) {
        locale = type_sorts_by(&d->x->env, d->a, c->type, c->collation != 0 ? c->collation : own);
        if (locale != NULL &&
            (key->strategy == STRATEGY(RANGE) || locale_is_nondeterministic(locale))) {
            c->locale = arena_strdup(d->a, locale);
        }
    }
    key->columns[key->n_columns++] = c;
    return NULL;
}

static void add_hidden(struct ddl *d, Sherd__V1__TableDesc *t, const char *name, type_oid type)
{
    if (find_column(t, name) == NULL) {
        Sherd__V1__ColumnDesc *c = add_column(d, t);
        c->name = arena_strdup(d->a, name);
        c->type = type;
    }
}

struct status *partition_key_from_def(struct ddl *d, Sherd__V1__TableDesc *t,
                                      const PgQuery__PartitionSpec *s)
{
    Sherd__V1__PartitionKey *key = ARENA_NEW(d->a, Sherd__V1__PartitionKey);
    sherd__v1__partition_key__init(key);
    key->strategy = STRATEGY(RANGE);
    if (s->strategy == PG_QUERY__PARTITION_STRATEGY__PARTITION_STRATEGY_LIST) {
        key->strategy = STRATEGY(LIST);
    } else if (s->strategy == PG_QUERY__PARTITION_STRATEGY__PARTITION_STRATEGY_HASH) {
        key->strategy = STRATEGY(HASH);
    }
    if (s->n_part_params > PARTITION_KEYS_MAX) {
        return status_sql(LIMIT, "54011", "cannot partition using more than %d columns",
                          PARTITION_KEYS_MAX);
    }
    if (key->strategy == STRATEGY(LIST) && s->n_part_params > 1) {
        return status_sql(INVALID, "42P17",
                          "cannot use \"list\" partition strategy with more than one column");
    }
    TRY(check_keeps_tableoid(t));
    t->partition_key = key;
    add_hidden(d, t, "sherd_rowid", TYPE_INT8);
    add_hidden(d, t, "tableoid", TYPE_OID);
    key->columns = ARENA_ARRAY(d->a, Sherd__V1__PartitionColumn *, s->n_part_params);
    for (size_t i = 0; i < s->n_part_params; i++) {
        TRY(add_key_column(d, t, s->part_params[i]->partition_elem));
    }
    return NULL;
}

/* ---- bounds ---- */

struct new_bound {
    struct ddl *d;
    const char *name;
    struct partition level; /* the others */
    Sherd__V1__PartitionBound *b;
    struct bound_value *values;
};

static struct status *refuse_variables(ProtobufCMessage *m, void *ctx)
{
    (void)ctx;
    if (m->descriptor == &pg_query__column_ref__descriptor) {
        return status_new(UNSUPPORTED, "cannot use column reference in partition bound expression");
    }
    return m->descriptor == &pg_query__sub_link__descriptor
               ? status_new(UNSUPPORTED, "cannot use subquery in partition bound")
               : NULL;
}

/* Computed once, with the session's time zone and formats. */
static struct status *compute(struct ddl *d, const Sherd__V1__PartitionColumn *c, PgQuery__Node *n,
                              struct datum *out)
{
    struct query q = {.arena = d->a};
    struct analyzer z = {.q = &q, .a = d->a, .f = d->f, .env = &d->x->env, .params_fixed = true};
    struct scope *sc = scope_new(&z, NULL);
    struct expr *e;
    struct run *r;
    sc->place = sc->srf_place = "partition bound";
    TRY(tree_each(&n->base, refuse_variables, NULL));
    TRY(analyze_expr(&z, sc, n, &e));
    if (e->type != TYPE_UNKNOWN && e->type != TYPE_RECORD && e->type != c->type &&
        !cast_exists(e->type, c->type, CAST_ASSIGNMENT)) {
        return status_sql(INVALID, "42804",
                          "specified value cannot be cast to type %s for column \"%s\"",
                          type_text(&z, c->type, -1), c->sql);
    }
    TRY(coerce(&z, e, c->type, c->typmod, CAST_ASSIGNMENT, &e));
    struct plan plan = {.q = &q};
    TRY(run_create(d->f, &plan, d->x, &r));
    return expr_compute(&d->x->env, &r->eval, e, out);
}

static void add_value(struct new_bound *x, type_oid type, struct bound_value v)
{
    Sherd__V1__PartitionValue *stored = ARENA_NEW(x->d->a, Sherd__V1__PartitionValue);
    sherd__v1__partition_value__init(stored);
    stored->infinity = v.infinity;
    if (v.infinity == 0) {
        struct buf b = {0};
        row_encode(&b, &(struct row_column){.type = type, .typmod = -1}, 1, &v.d);
        struct slice bytes = arena_drain(x->d->a, &b);
        stored->row = (ProtobufCBinaryData){bytes.len, (uint8_t *)(uintptr_t)bytes.data};
        buf_deinit(&b);
    }
    x->values[x->b->n_values] = v;
    x->b->values[x->b->n_values++] = stored;
}

static struct status *overlaps(const struct new_bound *x, int child)
{
    return status_sql(INVALID, "42P17", "partition \"%s\" would overlap partition \"%s\"", x->name,
                      x->level.children[child].table->name);
}

static struct status *list_bound(struct new_bound *x, const PgQuery__PartitionBoundSpec *s)
{
    const Sherd__V1__PartitionColumn *c = x->level.key->columns[0];
    struct key_set seen;
    key_set_init(&seen, x->d->a);
    for (size_t i = 0; i < s->n_listdatums; i++) {
        struct bound_value v = {0};
        struct buf key = {0};
        TRY(turn_share(x->d->f));
        TRY(arena_reserve(x->d->a, 0));
        TRY(compute(x->d, c, s->listdatums[i], &v.d));
        int child = partition_of_slot(&x->level, partition_slot(&x->level, &v.d, 1, 0));
        if (child != x->level.default_child) {
            return overlaps(x, child);
        }
        key_put_datum(&key, &(struct key_column){.type = c->type, .locale = x->level.locales[0]}, &v.d);
        if (key_set_add(&seen, buf_slice(&key), NULL)) {
            add_value(x, c->type, v);
        }
        buf_deinit(&key);
    }
    return NULL;
}

static int infinity_of(const PgQuery__Node *n)
{
    bool is_word = n->node_case == PG_QUERY__NODE__NODE_COLUMN_REF && n->column_ref->n_fields == 1;
    const char *word = is_word ? node_str(n->column_ref->fields[0]) : "";
    return strcmp(word, "minvalue") == 0 ? -1 : strcmp(word, "maxvalue") == 0;
}

static struct status *range_end(struct new_bound *x, PgQuery__Node **nodes)
{
    int before = 0;
    for (size_t i = 0; i < x->level.key->n_columns; i++) {
        const Sherd__V1__PartitionColumn *c = x->level.key->columns[i];
        struct bound_value v = {.infinity = infinity_of(nodes[i])};
        TRY(v.infinity == 0 ? compute(x->d, c, nodes[i], &v.d) : NULL);
        if (v.d.is_null) {
            return status_sql(INVALID, "42P17", "cannot specify NULL in range bound");
        }
        if (before != 0 && v.infinity != before) {
            const char *word = before < 0 ? "MINVALUE" : "MAXVALUE";
            return status_sql(INVALID, "42804", "every bound following %s must also be %s", word,
                              word);
        }
        before = v.infinity;
        add_value(x, c->type, v);
    }
    return NULL;
}

static struct status *range_bound(struct new_bound *x, const PgQuery__PartitionBoundSpec *s)
{
    const Sherd__V1__PartitionKey *key = x->level.key;
    size_t n = key->n_columns;
    if (s->n_lowerdatums != n || s->n_upperdatums != n) {
        return status_sql(INVALID, "42P16",
                          "%s must specify exactly one value per partitioning column",
                          s->n_lowerdatums != n ? "FROM" : "TO");
    }
    TRY(range_end(x, s->lowerdatums));
    TRY(range_end(x, s->upperdatums));
    const struct bound_value *lower = x->values, *upper = lower + n;
    if (bound_order(key, lower, upper) >= 0) {
        const struct type_io *io = x->d->x->env.io;
        return status_detail(status_sql(INVALID, "42P17",
                                        "empty range bound specified for partition \"%s\"",
                                        x->name),
                             "Specified lower bound %s is greater than or equal to upper bound %s.",
                             bound_values_text(x->d->a, io, key, lower, n),
                             bound_values_text(x->d->a, io, key, upper, n));
    }
    for (int i = 0; i < x->level.nentries; i++) {
        const struct partition_entry *e = &x->level.entries[i];
        if (bound_order(key, lower, e->upper) < 0 && bound_order(key, e->lower, upper) < 0) {
            return overlaps(x, e->child);
        }
    }
    return NULL;
}

static struct status *hash_bound(struct new_bound *x, const PgQuery__PartitionBoundSpec *s)
{
    if (s->modulus <= 0) {
        return status_sql(INVALID, "42P16",
                          "modulus for hash partition must be an integer value greater than zero");
    }
    if (s->remainder < 0 || s->remainder >= s->modulus) {
        return status_sql(INVALID, "42P16",
                          "remainder for hash partition must be less than modulus");
    }
    uint32_t modulus = x->b->modulus = (uint32_t)s->modulus;
    int met = -1;
    x->b->remainder = (uint32_t)s->remainder;
    for (int i = 0; i < x->level.nchildren; i++) {
        const Sherd__V1__TableDesc *t = x->level.children[i].table;
        uint32_t other = t->partition_bound->modulus, less = other < modulus ? other : modulus;
        if (other % less != 0 || modulus % less != 0) {
            return status_detail(
                status_sql(
                    INVALID, "42P17",
                    "every hash partition modulus must be a factor of the next larger modulus"),
                "The new modulus %u is not %s %u, the modulus of existing partition \"%s\".",
                modulus, other < modulus ? "divisible by" : "a factor of", other, t->name);
        }
        met = met < 0 && t->partition_bound->remainder % less == x->b->remainder % less ? i : met;
    }
    return met >= 0 ? overlaps(x, met) : NULL;
}

static struct status *default_bound(struct new_bound *x)
{
    if (x->level.key->strategy == STRATEGY(HASH)) {
        return status_sql(INVALID, "42P16",
                          "a hash-partitioned table may not have a default partition");
    }
    if (x->level.default_child >= 0) {
        return status_sql(INVALID, "42P17",
                          "partition \"%s\" conflicts with existing default partition \"%s\"",
                          x->name, x->level.children[x->level.default_child].table->name);
    }
    x->b->is_default = true;
    return NULL;
}

struct status *partition_bound_from_def(struct ddl *d, const Sherd__V1__TableDesc *parent,
                                        const char *name, const PgQuery__PartitionBoundSpec *s,
                                        Sherd__V1__PartitionBound **out)
{
    size_t most = s->n_listdatums + s->n_lowerdatums + s->n_upperdatums + 1;
    const char *strategy = strategies[parent->partition_key->strategy];
    struct new_bound x = {
        .d = d, .name = name, .values = ARENA_ARRAY(d->a, struct bound_value, most)};
    *out = x.b = ARENA_NEW(d->a, Sherd__V1__PartitionBound);
    sherd__v1__partition_bound__init(x.b);
    x.b->values = ARENA_ARRAY(d->a, Sherd__V1__PartitionValue *, most);
    TRY(partition_level(d->catalog, d->a, parent, &x.level));
    if (s->is_default) {
        return default_bound(&x);
    }
    if (s->strategy[0] != strategy[0]) {
        return status_sql(INVALID, "42P16", "invalid bound specification for a %s partition",
                          strategy);
    }
    return strategy[0] == 'r'   ? range_bound(&x, s)
           : strategy[0] == 'l' ? list_bound(&x, s)
                                : hash_bound(&x, s);
}
