/* See statement_facts.h. */
#include "statement_facts.h"

#include "analyze/parse/parse_tree.h"
#include "analyze/rights.h"
#include "base/scoped.h"
#include "catalog/derived/identity_column.h"
#include "catalog/publication.h"
#include "plan/append.h"
#include "plan/index_use.h"
#include "plan/nearest.h"
#include "plan/search.h"
#include "plan/triggers.h"
#include "session/identity.h"
#include "sql/array.h"
#include "stats/redact.h"

#include <stdlib.h>

struct facts {
    struct exec *x;
    struct system_rows *rows;
    struct planner planner; /* only for the expressions of indexes */
    const struct plan_write *write;
};

static void tell(const struct facts *c, const char *kind, const char *fact)
{
    system_row(c->rows, (struct datum[]){datum_bytes(slice_str(kind)),
                                         datum_bytes(arena_copy(c->x->arena, slice_str(fact)))});
}

/* Partitions come and go, so they and their indexes have the names of their parents. */
static const char *name_of(const struct facts *c, const Sherd__V1__TableDesc *t)
{
    const struct catalog *catalog = c->x->env.catalog;
    while (partition_parent(catalog, t) != NULL) {
        t = partition_parent(catalog, t);
    }
    return arena_printf(c->x->arena, "%s.%s", schema_name(catalog, t->schema_id), t->name);
}

static void tell_index(const struct facts *c, const Sherd__V1__TableDesc *t,
                       const Sherd__V1__IndexDesc *ix)
{
    while ((t = partition_parent(c->x->env.catalog, t)) != NULL) {
        for (size_t i = 0; i < t->n_indexes && ix->parent_oid != 0; i++) {
            ix = t->indexes[i]->oid == ix->parent_oid ? t->indexes[i] : ix;
        }
    }
    tell(c, "index", ix->name);
}

/* ---- reads ---- */

enum { IN_CONDITION = 1, BESIDE_PARAMETER = 2, IN_INDEX = 4 };

struct marking {
    uint8_t *marks; /* by var */
    uint8_t mark;
};

static void mark_var(void *ctx, int var)
{
    const struct marking *m = ctx;
    m->marks[var] |= m->mark;
}

/* Whether the scan's conditions have all columns of this expression of an index, and one of them with a
 * parameter. The parameter's value may then decide whether the index can be used. */
static bool depends_on_values(const struct facts *c, const struct scan *s, const struct expr *e)
{
    SCOPED_ARENA(a);
    struct marking m = {ARENA_ARRAY(a, uint8_t, c->planner.q->nvars), IN_INDEX};
    expr_vars(e, mark_var, &m);
    for (int i = 0; i < s->nconds; i++) {
        m.mark = IN_CONDITION | (expr_has_kind(s->conds[i], EXPR_PARAM) ? BESIDE_PARAMETER : 0);
        expr_vars(s->conds[i], mark_var, &m);
    }
    size_t count = (size_t)c->planner.q->nvars;
    return memchr(m.marks, IN_INDEX, count) == NULL &&
           memchr(m.marks, IN_INDEX | IN_CONDITION | BESIDE_PARAMETER, count) != NULL;
}

/* Whether one of the expressions contains the key's operation with a parameter. */
static bool has_like(int n, struct expr *const *all, const struct expr *key)
{
    for (int i = 0; i < n; i++) {
        const struct expr *e = all[i];
        if ((e->kind == key->kind && e->func == key->func && expr_has_kind(e, EXPR_PARAM)) ||
            has_like(e->nargs, e->args, key)) {
            return true;
        }
    }
    return false;
}

static void possible_indexes(struct facts *c, const struct scan *s)
{
    for (size_t i = 1; s->nconds > 0 && i < s->table->n_indexes; i++) {
        const Sherd__V1__IndexDesc *ix = s->table->indexes[i];
        const Sherd__V1__ColumnDesc *first = s->table->columns[ix->columns[0]->ordinal];
        const struct expr *where =
            index_is_partial(ix) ? index_expr(&c->planner, s->rel, ix->where_sql) : NULL;
        const struct expr *key =
            first->is_virtual ? index_expr(&c->planner, s->rel, first->generated_sql) : NULL;
        if ((where != NULL && depends_on_values(c, s, where)) ||
            (key != NULL && has_like(s->nconds, s->conds, key) && depends_on_values(c, s, key))) {
            tell(c, "possible index",
                 arena_printf(c->x->arena, "%s (%s)%s%s", name_of(c, s->table),
                              first->is_virtual ? first->generated_sql : first->name,
                              where != NULL ? " WHERE " : "", where != NULL ? ix->where_sql : ""));
        }
    }
}

static void searched_indexes(const struct facts *c, const Sherd__V1__TableDesc *t,
                             const struct search *s)
{
    if (s->nparts == 0) {
        tell_index(c, t, s->index);
    }
    for (int i = 0; i < s->nparts; i++) {
        searched_indexes(c, t, s->parts[i]);
    }
}

static void scan_facts(struct facts *c, const struct scan *s)
{
    if (s->nearest != NULL && s->nearest->index != NULL) {
        tell_index(c, s->table, s->nearest->index);
    } else if (s->search != NULL) {
        searched_indexes(c, s->table, s->search);
    } else if (s->nkeys > 0 || index_is_partial(s->index)) {
        tell_index(c, s->table, s->index);
    } else {
        if (s->is_ordered) {
            tell_index(c, s->table, s->index);
        }
        tell(c, s->is_ordered ? "ordered scan" : "full scan", name_of(c, s->table));
        possible_indexes(c, s);
    }
}

static struct status *read_facts(struct facts *c, const struct pnode *n)
{
    TRY(analyze_stack_check());
    for (; n != NULL; n = n->left) {
        if (n->kind == P_SCAN && n->scan->joined != NULL) {
            TRY(read_facts(c, n->scan->joined));
        } else if (n->kind == P_SCAN) {
            scan_facts(c, n->scan);
        }
        for (int i = 0; n->kind == P_APPEND && i < n->append->tree->nleaves; i++) {
            TRY(read_facts(c, n->append->inputs[i].node));
        }
        TRY(read_facts(c, n->right));
    }
    return NULL;
}

/* ---- writes and policies ---- */

/* Takes the status. */
static void tell_failure(const struct facts *c, struct status *st)
{
    if (st != NULL) {
        tell(c, "failure", st->message);
    }
    status_free(st);
}

static void sequence_facts(struct expr **node, void *ctx)
{
    const struct facts *c = ctx;
    const struct expr *e = *node;
    if (e->kind == EXPR_CALL && strcmp(e->func->name, "nextval") == 0 && e->nargs == 1 &&
        e->args[0]->kind == EXPR_CONST && e->args[0]->type == TYPE_REGCLASS) {
        tell_failure(c,
                     acl_need_on(identity_actor(c->x->env.session, c->x->env.catalog), ACL_SEQUENCE,
                                 (uint32_t)e->args[0]->value.i, RIGHT_USAGE | RIGHT_UPDATE));
    }
}

/* A write of this kind gives a column this value, which may be its default. */
static void value_facts(struct facts *c, enum plan_tag tag, int ordinal, struct expr *e)
{
    const Sherd__V1__TableDesc *t = c->write->dml->table;
    const Sherd__V1__ColumnDesc *col = t->columns[ordinal];
    if (col->dropped || column_is_generated(col) || table_is_hidden(t, col)) {
        return;
    }
    /* The sequence of an identity needs no privilege. */
    if (identity_column(&c->x->env, t, col)->identity == 0) {
        expr_walk(&e, sequence_facts, c);
    }
    bool is_required = col->not_null;
    for (type_oid domain = col->domain; domain != 0 && type_user_kind(domain) == USER_DOMAIN;) {
        const Sherd__V1__TypeDesc *d = catalog_type_by_id(c->x->env.catalog, type_user_id(domain));
        is_required |= d->not_null;
        domain = d->below;
    }
    if (is_required && e->kind == EXPR_CONST && e->value.is_null) {
        const struct write_triggers *triggers = c->write->triggers;
        bool may_fill = triggers != NULL && (triggers->before_row & trigger_event_of(tag)) != 0;
        tell(c, may_fill ? "doubt" : "failure",
             arena_printf(c->x->arena, "column \"%s\" of %s is NOT NULL and gets no value%s",
                          col->name, name_of(c, t), may_fill ? ", unless a trigger fills it" : ""));
    }
}

/* The values that an INSERT takes for a column from a var of its source. */
static void source_facts(struct facts *c, int ordinal, const struct rel *r, int var)
{
    int i = r != NULL ? layout_find(r->nvars, r->vars, var) : -1;
    for (int k = 0; i >= 0 && r->kind == REL_VALUES && k < r->nrows; k++) {
        value_facts(c, PLAN_INSERT, ordinal, r->rows[k][i]);
    }
    struct expr *e = i >= 0 && r->kind == REL_PROJECT ? r->exprs[i] : NULL;
    while (e != NULL && e->kind == EXPR_CALL && e->func->is_cast && e->func->is_strict) {
        e = e->args[0];
    }
    if (e != NULL && e->kind == EXPR_COLUMN) {
        source_facts(c, ordinal, r->left, e->index);
    } else if (e != NULL) {
        value_facts(c, PLAN_INSERT, ordinal, e);
    }
}

static void set_facts(struct facts *c, int nsets, const struct set_item *sets)
{
    for (int i = 0; i < nsets; i++) {
        value_facts(c, PLAN_UPDATE, sets[i].ordinal, sets[i].value);
    }
}

static bool is_never(const struct expr *e)
{
    bool is = e->kind == EXPR_CONST && (e->value.is_null || e->value.i == 0);
    for (int i = 0; e->kind == EXPR_AND && i < e->nargs; i++) {
        is |= is_never(e->args[i]);
    }
    return is;
}

static void policy_facts(const struct facts *c, const struct expr *cond, const char *verb,
                         const Sherd__V1__TableDesc *t)
{
    if (cond != NULL && is_never(cond)) {
        tell(c, "failure",
             arena_printf(c->x->arena, "no policy of row-level security lets its role %s %s", verb,
                          name_of(c, t)));
    }
}

/* A table that publishes its updates or deletes needs a replica identity for them. */
static void identity_facts(const struct facts *c, const struct table_write *t, enum plan_tag tag)
{
    if (tag == PLAN_UPDATE || tag == PLAN_DELETE) {
        enum publish_action action = tag == PLAN_UPDATE ? PUBLISH_UPDATE : PUBLISH_DELETE;
        tell_failure(c, replica_identity_check(c->x->env.catalog, t->table, action));
    }
    for (int i = 0; i < t->nleaves; i++) {
        identity_facts(c, &t->leaves[i], tag);
    }
}

static struct status *write_facts(struct facts *c, const struct plan_write *w)
{
    const struct dml *d = w->dml;
    c->write = w;
    for (int i = 0; d->tag == PLAN_INSERT && i < d->ncolumns; i++) {
        source_facts(c, i, d->block.rel, d->row_vars[i]);
    }
    set_facts(c, d->nsets, d->sets);
    identity_facts(c, &w->t, d->conflict == CONFLICT_UPDATE ? PLAN_UPDATE : d->tag);
    for (int k = 0; k < d->nactions; k++) {
        for (int i = 0; d->actions[k].tag == PLAN_INSERT && i < d->ncolumns; i++) {
            value_facts(c, PLAN_INSERT, i, d->actions[k].row[i]);
        }
        set_facts(c, d->actions[k].nsets, d->actions[k].sets);
        identity_facts(c, &w->t, d->actions[k].tag);
    }
    for (const struct policy_check *p = d->policy_checks; p != NULL; p = p->next) {
        policy_facts(c, p->cond, p->row == ROW_INSERTED ? "insert into" : "change rows of",
                     d->table);
    }
    return read_facts(c, w->input);
}

static struct status *plan_facts(struct facts *c, const struct plan *p)
{
    const struct query *q = c->planner.q = p->q;
    TRY(rights_check(q->rights, c->x->env.catalog));
    TRY(p->write != NULL ? write_facts(c, p->write) : read_facts(c, p->root));
    for (int i = 0; i < p->nparts; i++) {
        TRY(write_facts(c, p->parts[i]));
    }
    for (int i = 0; i < q->nctes; i++) {
        TRY(read_facts(c, q->ctes[i]->plan));
    }
    for (int i = 0; i < q->nsubplans; i++) {
        TRY(read_facts(c, q->subplans[i]->plan));
    }
    for (const struct rights_use *u = q->rights != NULL ? q->rights->first : NULL; u != NULL;
         u = u->next) {
        policy_facts(c, u->has_policies ? u->rel->guard : NULL, "find rows of", u->table);
    }
    for (int i = 0; i < q->ncolumns; i++) {
        const struct plan_column *col = &q->columns[i];
        tell(c, "column",
             arena_printf(c->x->arena, "%s %s", col->name,
                          type_shown(c->x->arena, c->x->env.io, col->type, col->typmod)));
    }
    return NULL;
}

/* ---- the text ---- */

/* The number of the parameter for which redact_stand_ins() has written this node, or 0. */
static int stand_in_number(const PgQuery__Node *n)
{
    const PgQuery__AConst *k = n->node_case == PG_QUERY__NODE__NODE_A_CONST ? n->a_const : NULL;
    if (k != NULL && k->val_case == PG_QUERY__A__CONST__VAL_SVAL && k->sval->sval[0] == '$') {
        return (int)strtol(k->sval->sval + 1, NULL, 10);
    }
    long value = k != NULL && k->val_case == PG_QUERY__A__CONST__VAL_IVAL ? labs(k->ival->ival) : 0;
    return value > REDACT_STAND_IN ? (int)(value - REDACT_STAND_IN) : 0;
}

/* Turns stand-ins into parameters again. A type loses a length or precision that is not known. */
static struct status *restore_parameter(ProtobufCMessage *m, void *arena)
{
    if (m->descriptor == &pg_query__json_table_path_spec__descriptor) {
        return status_new(UNSUPPORTED, "the paths of JSON_TABLE are not known");
    }
    if (m->descriptor == &pg_query__type_name__descriptor) {
        PgQuery__TypeName *t = (PgQuery__TypeName *)m;
        if (t->n_typmods > 0 && stand_in_number(t->typmods[t->n_typmods - 1]) != 0) {
            t->n_typmods = 0;
        }
    } else if (m->descriptor == &pg_query__node__descriptor) {
        PgQuery__Node *n = (PgQuery__Node *)m;
        int number = stand_in_number(n);
        if (number != 0) {
            n->node_case = PG_QUERY__NODE__NODE_PARAM_REF;
            n->param_ref = ARENA_NEW(arena, PgQuery__ParamRef);
            pg_query__param_ref__init(n->param_ref);
            n->param_ref->number = number;
        }
    }
    return NULL;
}

static bool has_plan(const struct parsed *p)
{
    const PgQuery__Node *n = parsed_node(p, 0);
    if (n->node_case == PG_QUERY__NODE__NODE_CREATE_TABLE_AS_STMT) {
        return n->create_table_as_stmt->query->node_case == PG_QUERY__NODE__NODE_SELECT_STMT;
    }
    return parsed_kind(p, 0) == STMT_QUERY || n->node_case == PG_QUERY__NODE__NODE_PREPARE_STMT ||
           n->node_case == PG_QUERY__NODE__NODE_DECLARE_CURSOR_STMT;
}

static struct status *parsed_facts(struct facts *c, const struct parsed *p, const type_oid *types,
                                   int ntypes)
{
    if (parsed_count(p) > 1) {
        return status_sql(INVALID, "42601", "the text must be one statement");
    }
    if (parsed_count(p) == 0 || !has_plan(p)) {
        enum stmt_kind kind = parsed_count(p) == 0 ? STMT_NOOP : parsed_kind(p, 0);
        bool is_of_session = kind == STMT_TXN || kind == STMT_SET || kind == STMT_PREPARE ||
                             kind == STMT_CURSOR || kind == STMT_NOTIFY || kind == STMT_NOOP;
        tell(c, "no plan", is_of_session ? "session" : "other");
        return NULL;
    }
    struct plan *plan = NULL;
    TRY(tree_each((ProtobufCMessage *)parsed_node(p, 0), restore_parameter, c->x->arena));
    TRY(plan_statement(c->planner.f, &c->x->env, p, 0, types, ntypes, &plan));
    struct status *st = plan_facts(c, plan);
    plan_unref(plan);
    return st;
}

FILL(statement_facts)
{
    const struct datum *args = NULL;
    if (system_rows_arguments(rows, &args) != 2 || args[0].is_null || args[1].is_null) {
        return status_sql(INVALID, "22023",
                          "sherd_statement_facts() takes a statement and an array of types");
    }
    struct slice sql = datum_slice(&args[0]);
    if (sql.len > 4 && memcmp(sql.data + sql.len - 4, " ...", 4) == 0) {
        return status_sql(INVALID, "22023", "its text is cut off");
    }
    int ntypes = 0;
    const struct datum *given = array_elements(x->arena, &args[1], &ntypes);
    type_oid *types = ARENA_ARRAY(x->arena, type_oid, ntypes + 1);
    for (int i = 0; i < ntypes; i++) {
        types[i] = given[i].is_null ? 0 : (type_oid)given[i].i;
    }
    SCOPED_BUF(text);
    redact_stand_ins(sql, types, (size_t)ntypes, &text);
    struct parsed *p = NULL;
    struct facts c = {.x = x, .rows = rows, .planner = {.a = x->arena, .f = f, .env = &x->env}};
    struct status *st = parse_sql_as(f, buf_slice(&text), x->env.postgres_version, &p);
    st = st != NULL ? st : parsed_facts(&c, p, types, ntypes);
    parsed_free(p);
    if (st != NULL && !st->is_static) {
        st->position = 0; /* It is none of the caller's statement. */
    }
    return st;
}
