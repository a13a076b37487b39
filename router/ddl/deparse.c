/*
 * Parse trees back to text, for what the catalog keeps: views, defaults, checks.
 *
 * libpg_query writes the text, but leaves out parentheses that are needed: `(a OR b) IN (c)` would become
 * `a OR b IN (c)`. So the text is parsed again, and if that gives another tree, it is written from a copy
 * in which every operand that is not plain stands in parentheses. A row of one field is written so.
 */
#include "ddl.h"

#include "analyze/parse/same_tree.h"
#include "base/check.h"
#include "base/mem.h"
#include "ddl/table/alter.h"

#include <pg_query.h>

static bool is_plain(const PgQuery__Node *n)
{
    switch (n->node_case) {
    case PG_QUERY__NODE__NODE_A_EXPR:
    case PG_QUERY__NODE__NODE_BOOL_EXPR:
    case PG_QUERY__NODE__NODE_NULL_TEST:
    case PG_QUERY__NODE__NODE_BOOLEAN_TEST:
    case PG_QUERY__NODE__NODE_COLLATE_CLAUSE:
    case PG_QUERY__NODE__NODE_JSON_IS_PREDICATE:
        return false;
    case PG_QUERY__NODE__NODE_SUB_LINK:
        return n->sub_link->testexpr == NULL;
    case PG_QUERY__NODE__NODE_FUNC_CALL:
        return n->func_call->funcformat != PG_QUERY__COERCION_FORM__COERCE_SQL_SYNTAX;
    default:
        return true;
    }
}

static void enclose(struct ddl *d, PgQuery__Node *n)
{
    PgQuery__RowExpr *row = ARENA_NEW(d->a, PgQuery__RowExpr);
    *row = (PgQuery__RowExpr)PG_QUERY__ROW_EXPR__INIT;
    row->row_format = PG_QUERY__COERCION_FORM__COERCE_IMPLICIT_CAST;
    row->n_args = 1;
    row->args = ARENA_NEW(d->a, PgQuery__Node *);
    row->args[0] = ARENA_NEW(d->a, PgQuery__Node);
    *row->args[0] = *n;
    n->node_case = PG_QUERY__NODE__NODE_ROW_EXPR;
    n->row_expr = row;
}

static void operands(struct ddl *d, size_t n, PgQuery__Node *const *nodes)
{
    for (size_t i = 0; i < n; i++) {
        if (nodes[i] != NULL && nodes[i]->node_case == PG_QUERY__NODE__NODE_LIST) {
            operands(d, nodes[i]->list->n_items, nodes[i]->list->items);
        } else if (nodes[i] != NULL && !is_plain(nodes[i])) {
            enclose(d, nodes[i]);
        }
    }
}

/* In "OF t NOWAIT" the blank is left out. One more name, which is no UTF-8, is blanked out later. */
#define GAP_NAME "\xFF"
#define GAP ", \"" GAP_NAME "\""

static void add_gap(struct ddl *d, PgQuery__LockingClause *c)
{
    PgQuery__Node **rels = ARENA_ARRAY(d->a, PgQuery__Node *, c->n_locked_rels + 1);
    PgQuery__Node *gap = ARENA_NEW(d->a, PgQuery__Node);
    memcpy(rels, c->locked_rels, sizeof(PgQuery__Node *) * c->n_locked_rels);
    *gap = *rels[0];
    gap->range_var = ARENA_NEW(d->a, PgQuery__RangeVar);
    *gap->range_var = *rels[0]->range_var;
    gap->range_var->relname = arena_strdup(d->a, GAP_NAME);
    rels[c->n_locked_rels++] = gap;
    c->locked_rels = rels;
}

/* The blank between the query of JSON_ARRAY and its next clause is left out too. */
#define GAP_CLAUSE "FOR UPDATE OF \"" GAP_NAME "\""

static void end_with_gap(struct ddl *d, PgQuery__SelectStmt *s)
{
    PgQuery__Node *nodes = ARENA_ARRAY(d->a, PgQuery__Node, 2);
    PgQuery__Node **clauses = ARENA_ARRAY(d->a, PgQuery__Node *, s->n_locking_clause + 2);
    PgQuery__LockingClause *lock = ARENA_NEW(d->a, PgQuery__LockingClause);
    PgQuery__RangeVar *table = ARENA_NEW(d->a, PgQuery__RangeVar);
    *table = (PgQuery__RangeVar)PG_QUERY__RANGE_VAR__INIT;
    table->relname = arena_strdup(d->a, GAP_NAME);
    table->inh = true;
    *lock = (PgQuery__LockingClause)PG_QUERY__LOCKING_CLAUSE__INIT;
    lock->strength = PG_QUERY__LOCK_CLAUSE_STRENGTH__LCS_FORUPDATE;
    lock->wait_policy = PG_QUERY__LOCK_WAIT_POLICY__LockWaitBlock;
    lock->n_locked_rels = 1;
    lock->locked_rels = &clauses[s->n_locking_clause + 1];
    lock->locked_rels[0] = &nodes[1];
    nodes[0] = nodes[1] = (PgQuery__Node)PG_QUERY__NODE__INIT;
    nodes[0].node_case = PG_QUERY__NODE__NODE_LOCKING_CLAUSE;
    nodes[0].locking_clause = lock;
    nodes[1].node_case = PG_QUERY__NODE__NODE_RANGE_VAR;
    nodes[1].range_var = table;
    for (size_t i = 0; i < s->n_locking_clause; i++) {
        clauses[i] = s->locking_clause[i];
    }
    clauses[s->n_locking_clause++] = &nodes[0];
    s->locking_clause = clauses;
}

/* NULLIF is left out of FROM altogether, so it becomes the argument of a COALESCE. */
static void keep_nullif(struct ddl *d, PgQuery__RangeFunction *from, PgQuery__Node *call)
{
    PgQuery__CoalesceExpr *same = ARENA_NEW(d->a, PgQuery__CoalesceExpr);
    *same = (PgQuery__CoalesceExpr)PG_QUERY__COALESCE_EXPR__INIT;
    same->n_args = 1;
    same->args = ARENA_NEW(d->a, PgQuery__Node *);
    same->args[0] = ARENA_NEW(d->a, PgQuery__Node);
    *same->args[0] = *call;
    call->node_case = PG_QUERY__NODE__NODE_COALESCE_EXPR;
    call->coalesce_expr = same;
    if (from->alias == NULL && from->n_functions == 1) {
        from->alias = ARENA_NEW(d->a, PgQuery__Alias);
        *from->alias = (PgQuery__Alias)PG_QUERY__ALIAS__INIT;
        from->alias->aliasname = arena_strdup(d->a, "nullif");
    }
}

/* Only the cast of an operator's result is written as CAST(...), and FROM takes no other form. So
 * the value gets a prefix operator, which is blanked out later too. */
#define GAP_OPERATOR "OPERATOR(" GAP_NAME ")"

static void keep_calls(struct ddl *d, PgQuery__RangeFunction *from)
{
    for (size_t i = 0; i < from->n_functions; i++) {
        PgQuery__Node *call = from->functions[i]->list->items[0];
        if (call->node_case == PG_QUERY__NODE__NODE_A_EXPR) {
            keep_nullif(d, from, call);
        }
        if (call->node_case != PG_QUERY__NODE__NODE_TYPE_CAST) {
            continue;
        }
        PgQuery__AExpr *op = ARENA_NEW(d->a, PgQuery__AExpr);
        PgQuery__Node *arg = ARENA_NEW(d->a, PgQuery__Node);
        *op = (PgQuery__AExpr)PG_QUERY__A__EXPR__INIT;
        op->kind = PG_QUERY__A__EXPR__KIND__AEXPR_OP;
        op->n_name = 1;
        op->name = ARENA_NEW(d->a, PgQuery__Node *);
        op->name[0] = name_node(d, GAP_NAME);
        op->rexpr = call->type_cast->arg;
        *arg = (PgQuery__Node)PG_QUERY__NODE__INIT;
        arg->node_case = PG_QUERY__NODE__NODE_A_EXPR;
        arg->a_expr = op;
        call->type_cast->arg = arg;
    }
}

static void blank_out(char *text, const char *gap)
{
    for (char *at = strstr(text, gap); at != NULL; at = strstr(at, gap)) {
        memset(at, ' ', strlen(gap));
    }
}

/* LIMIT and OFFSET take any expression, but libpg_query writes only some kinds of them. */
static void enclose_count(struct ddl *d, PgQuery__Node *n)
{
    if (n != NULL && n->node_case != PG_QUERY__NODE__NODE_A_CONST) {
        enclose(d, n);
    }
}

static struct status *make_explicit(ProtobufCMessage *m, void *ctx)
{
    struct ddl *d = ctx;
    if (m->descriptor == &pg_query__window_def__descriptor) { /* its name is written as it is */
        PgQuery__WindowDef *w = (PgQuery__WindowDef *)m;
        w->name = w->name[0] != '\0' ? arena_strdup(d->a, quoted(d, w->name)) : w->name;
    }
    if (m->descriptor == &pg_query__select_stmt__descriptor) {
        enclose_count(d, ((PgQuery__SelectStmt *)m)->limit_count);
        enclose_count(d, ((PgQuery__SelectStmt *)m)->limit_offset);
    }
    if (m->descriptor != &pg_query__node__descriptor) {
        return NULL;
    }
    PgQuery__Node *n = (PgQuery__Node *)m;
    switch (n->node_case) {
    case PG_QUERY__NODE__NODE_A_EXPR:
        operands(d, 1, &n->a_expr->lexpr);
        operands(d, 1, &n->a_expr->rexpr);
        break;
    case PG_QUERY__NODE__NODE_NULL_TEST:
        operands(d, 1, &n->null_test->arg);
        break;
    case PG_QUERY__NODE__NODE_BOOLEAN_TEST:
        operands(d, 1, &n->boolean_test->arg);
        break;
    case PG_QUERY__NODE__NODE_TYPE_CAST:
        operands(d, n->type_cast->arg->node_case != PG_QUERY__NODE__NODE_A_EXPR,
                 &n->type_cast->arg);
        break;
    case PG_QUERY__NODE__NODE_COLLATE_CLAUSE:
        operands(d, 1, &n->collate_clause->arg);
        break;
    case PG_QUERY__NODE__NODE_JSON_IS_PREDICATE:
        operands(d, 1, &n->json_is_predicate->expr);
        break;
    case PG_QUERY__NODE__NODE_JSON_ARRAY_QUERY_CONSTRUCTOR:
        end_with_gap(d, n->json_array_query_constructor->query->select_stmt);
        break;
    case PG_QUERY__NODE__NODE_SUB_LINK:
        operands(d, 1, &n->sub_link->testexpr);
        break;
    case PG_QUERY__NODE__NODE_FUNC_CALL:
        if (n->func_call->n_args == 0) { /* A column could take the place of SYSTEM_USER. */
            n->func_call->funcformat = PG_QUERY__COERCION_FORM__COERCE_EXPLICIT_CALL;
        }
        operands(d, is_plain(n) ? 0 : n->func_call->n_args, n->func_call->args);
        break;
    case PG_QUERY__NODE__NODE_LOCKING_CLAUSE:
        if (n->locking_clause->n_locked_rels > 0) {
            add_gap(d, n->locking_clause);
        }
        break;
    case PG_QUERY__NODE__NODE_RANGE_FUNCTION:
        keep_calls(d, n->range_function);
        break;
    case PG_QUERY__NODE__NODE_JOIN_EXPR:
        if (n->join_expr->join_using_alias != NULL) { /* written as it is */
            char **name = &n->join_expr->join_using_alias->aliasname;
            *name = arena_strdup(d->a, quoted(d, *name));
        }
        break;
    case PG_QUERY__NODE__NODE_A_INDIRECTION:
        enclose(d, n->a_indirection->arg);
        break;
    default:
        break;
    }
    return NULL;
}

/* libpg_query and protobuf-c recurse with the depth of the tree: on a big stack. */
struct deparse_job {
    struct ddl *d;
    PgQuery__Node *statement;
    char *out;
    struct status *st;
};

static void write_text(struct deparse_job *job)
{
    PgQuery__RawStmt raw = PG_QUERY__RAW_STMT__INIT;
    raw.stmt = job->statement;
    PgQuery__RawStmt *stmts[1] = {&raw};
    PgQuery__ParseResult result = PG_QUERY__PARSE_RESULT__INIT;
    result.n_stmts = 1;
    result.stmts = stmts;
    size_t len = pg_query__parse_result__get_packed_size(&result);
    char *bytes = mem_alloc(len + 1);
    pg_query__parse_result__pack(&result, (uint8_t *)bytes);
    PgQueryProtobuf tree = {.len = len, .data = bytes};
    PgQueryDeparseResult text = pg_query_deparse_protobuf(tree);
    if (text.error != NULL) {
        job->st =
            status_new(INTERNAL, "expression cannot be written back: %s", text.error->message);
    } else {
        job->out = arena_strdup(job->d->a, text.query);
        blank_out(job->out, GAP);
        blank_out(job->out, GAP_CLAUSE);
        blank_out(job->out, GAP_OPERATOR);
    }
    pg_query_free_deparse_result(text);
    mem_free(bytes);
}

static bool is_faithful(struct fiber *f, const struct deparse_job *job)
{
    struct parsed *p;
    if (status_consume(parse_sql(f, slice_str(job->out), &p))) {
        return false;
    }
    bool same = parsed_count(p) == 1 && same_tree(parsed_node(p, 0), &job->statement->base);
    parsed_free(p);
    return same;
}

static void *tree_alloc(void *arena, size_t size)
{
    return arena_alloc(arena, size + 1);
}

static void tree_free(void *arena, void *p)
{
    (void)arena;
    (void)p;
}

static void deparse_fiber(struct fiber *f, void *arg)
{
    struct deparse_job *job = arg;
    write_text(job);
    if (job->st == NULL && is_faithful(f, job)) {
        return;
    }
    status_free(job->st);
    ProtobufCAllocator alloc = {tree_alloc, tree_free, job->d->a};
    uint8_t *bytes =
        tree_alloc(job->d->a, protobuf_c_message_get_packed_size(&job->statement->base));
    size_t len = protobuf_c_message_pack(&job->statement->base, bytes);
    job->statement =
        (PgQuery__Node *)protobuf_c_message_unpack(&pg_query__node__descriptor, &alloc, len, bytes);
    ASSERT(job->statement != NULL);
    job->st = tree_each(&job->statement->base, make_explicit, job->d);
    if (job->st == NULL) {
        write_text(job);
    }
    struct parsed *p = NULL;
    struct status *st = job->st == NULL ? parse_sql(f, slice_str(job->out), &p) : NULL;
    if (st != NULL && strcmp(st->sqlstate, "42601") == 0) {
        job->st = status_hint(
            status_new(UNSUPPORTED, "this definition cannot be stored: %s", st->message),
            "Write that part in another way, for example without a type name.");
    }
    status_free(st);
    parsed_free(p);
}

struct status *deparse_statement(struct ddl *d, PgQuery__Node *statement, char **out)
{
    struct deparse_job job = {.d = d, .statement = statement};
    struct fan fan;
    fan_init(&fan);
    fan_spawn(d->f, &fan, FIBER_STACK_LARGE, deparse_fiber, &job);
    fan_wait(d->f, &fan);
    TRY(job.st);
    *out = job.out;
    return NULL;
}

struct status *deparse_expr(struct ddl *d, PgQuery__Node *expr, char **out)
{
    PgQuery__ResTarget target = PG_QUERY__RES_TARGET__INIT;
    target.val = expr;
    PgQuery__Node target_node = PG_QUERY__NODE__INIT;
    target_node.node_case = PG_QUERY__NODE__NODE_RES_TARGET;
    target_node.res_target = &target;
    PgQuery__Node *targets[1] = {&target_node};
    PgQuery__SelectStmt select = PG_QUERY__SELECT_STMT__INIT;
    select.n_target_list = 1;
    select.target_list = targets;
    select.limit_option = PG_QUERY__LIMIT_OPTION__LIMIT_OPTION_DEFAULT;
    select.op = PG_QUERY__SET_OPERATION__SETOP_NONE;
    PgQuery__Node select_node = PG_QUERY__NODE__INIT;
    select_node.node_case = PG_QUERY__NODE__NODE_SELECT_STMT;
    select_node.select_stmt = &select;
    char *text;
    TRY(deparse_statement(d, &select_node, &text));
    ASSERT(strncmp(text, "SELECT ", 7) == 0);
    *out = text + 7;
    return NULL;
}
