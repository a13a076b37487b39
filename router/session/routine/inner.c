/* Calls, inner statements and blocks with exception handlers: see inner.h. */
#include "inner.h"

#include "rewrite_inserts.h"
#include "routine_frame.h"
#include "session/answer.h"
#include "session/custom_plan.h"
#include "session/identity.h"
#include "session/session_internal.h"

#include "exec/write/write_buffer.h"
#include "session/retry/declared.h"
#include "session/savepoint.h"
#include "txn/rewrite_watch.h"
#include "txn/runs.h"

#include "analyze/routine/index_code.h"

#include <pg_query/pg_query.pb-c.h>

/* ---- calls ---- */

struct calling {
    struct attempt run;
    struct call *call;
    struct replay_step *step; /* or NULL */
    int64_t now_us;
};

/* The transaction is left to the first inner statement, so that the code may still choose its
 * isolation level or the time that it reads at. */
static struct status *calling_step(struct fiber *f, struct attempt *a)
{
    struct calling *c = CONTAINER_OF(a, struct calling, run);
    struct session *s = a->s;
    if (a->is_alone) { /* its inner statements share a transaction, as those of one query do */
        session_statement_comes(s, MOVE_QUERY);
    }
    if (s->txn != NULL) {
        TRY(txn_statement_begin(f, s->txn));
    }
    attempt_try(a, c->step);
    s->inner.now_us = c->now_us;
    struct status *st = c->call->run(f, c->call);
    s->inner.now_us = 0;
    st = st == NULL ? again_before_result(f, s, true) : st;
    if (st == NULL && a->is_alone && c->call->rolls_back) {
        session_abort_implicit(f, s);
        return NULL;
    }
    return st == NULL && a->is_alone ? session_end_implicit(f, s) : st;
}

static struct calling calling_make(struct session *s, struct call *call, int64_t now_us)
{
    return (struct calling){.run = {.s = s, .step = calling_step, .rungs = 1U << AGAIN_SAME_TXN},
                            .call = call,
                            .now_us = now_us};
}

bool call_is_alone(const struct session *s)
{
    return s->inner.depth == 0 && (s->state == STATE_ONE || s->state == STATE_IDLE);
}

struct status *call_run(struct fiber *f, struct session *s, struct call *call)
{
    if (s->inner.depth > 0) {
        return call->run(f, call);
    }
    answer_begin(s); /* A procedure goes on after its COMMIT. */
    TRY(portals_settle_for_write(f, s));
    struct calling c = calling_make(s, call, session_wall_us(s));
    c.run.rungs |= 1U << AGAIN_NEW_TXN | 1U << AGAIN_REPLAY;
    c.run.is_alone = call_is_alone(s);
    if (!c.run.is_alone) {
        c.step = s->replay.under_way = replay_call(s, call->sql, c.now_us);
    }
    struct status *st = again_run(f, &c.run);
    s->replay.under_way = NULL;
    if (c.step != NULL && st != NULL) {
        replay_failed(s, c.step, st);
    }
    return st;
}

struct replayed_call {
    struct call call;
    struct session *s;
    struct parsed *parsed;
};

static struct status *run_replayed(struct fiber *f, struct call *call)
{
    struct replayed_call *r = CONTAINER_OF(call, struct replayed_call, call);
    struct sink nobody = {.complete = sink_ignore_tag};
    r->s->inner.depth++;
    struct status *st = session_hooks(r->s)->run_do(f, r->s, r->parsed, 0, &nobody);
    r->s->inner.depth--;
    return st;
}

struct status *call_replay(struct fiber *f, struct session *s, struct replay_step *step)
{
    struct replayed_call r = {.call = {.sql = step->sql, .run = run_replayed}, .s = s};
    TRY(parse_sql(f, step->sql, &r.parsed));
    struct calling c = calling_make(s, &r.call, step->now_us);
    c.step = step;
    struct status *st = again_run(f, &c.run);
    parsed_free(r.parsed);
    return st;
}

/* ---- inner statements ---- */

struct inner_portal {
    struct portal portal;
    const struct inner_statement *statement;
};

static struct status *plan_inner(struct fiber *f, struct portal *p)
{
    const struct inner_statement *q = CONTAINER_OF(p, struct inner_portal, portal)->statement;
    struct plan *plan = NULL;
    TRY(inner_plan_text(f, p->run.s, q, &plan));
    plan_unref(p->plan);
    p->plan = plan;
    return NULL;
}

static struct status *run_query(struct fiber *f, struct session *s, const struct inner_statement *q,
                                struct sink *sink)
{
    struct inner_portal p = {.statement = q};
    struct watch w;
    watch_begin(s, &w, parsed_text(q->parsed, q->index));
    portal_init(&p.portal, s, NULL, q->values, q->nparams);
    p.portal.replan = plan_inner;
    struct status *st = plan_inner(f, &p.portal);
    if (st == NULL) {
        st = portal_run_all(f, &p.portal, sink);
    }
    return watch_end(s, st);
}

/* What STABLE code may not run, besides writes and schema changes. NULL: it may. */
static const char *volatile_tag(const struct inner_statement *q)
{
    const PgQuery__Node *n = parsed_node(q->parsed, q->index);
    switch ((int)n->node_case) {
    case PG_QUERY__NODE__NODE_VARIABLE_SET_STMT:
        return n->variable_set_stmt->kind >= PG_QUERY__VARIABLE_SET_KIND__VAR_RESET ? "RESET"
                                                                                    : "SET";
    case PG_QUERY__NODE__NODE_NOTIFY_STMT:
        return "NOTIFY";
    case PG_QUERY__NODE__NODE_LISTEN_STMT:
        return "LISTEN";
    case PG_QUERY__NODE__NODE_UNLISTEN_STMT:
        return "UNLISTEN";
    case PG_QUERY__NODE__NODE_DO_STMT:
        return "DO";
    case PG_QUERY__NODE__NODE_PREPARE_STMT:
        return "PREPARE";
    case PG_QUERY__NODE__NODE_DISCARD_STMT:
        return "DISCARD";
    case PG_QUERY__NODE__NODE_CONSTRAINTS_SET_STMT:
        return "SET CONSTRAINTS";
    default:
        return NULL;
    }
}

static struct status *run_utility(struct fiber *f, struct session *s,
                                  const struct inner_statement *q, struct sink *sink)
{
    const PgQuery__Node *n = parsed_node(q->parsed, q->index);
    bool is_create_as = n->node_case == PG_QUERY__NODE__NODE_CREATE_TABLE_AS_STMT;
    bool has_query = is_create_as || n->node_case == PG_QUERY__NODE__NODE_DECLARE_CURSOR_STMT;
    struct prepared described = {.param_types = (type_oid *)(uintptr_t)q->types};
    struct portal bound = {.prepared = &described, .params = q->values, .nparams = q->nparams};
    const struct plan_variables *outer = s->variables;
    if (volatile_tag(q) != NULL) {
        TRY(routine_may_write(s, volatile_tag(q)));
    }
    s->variables = has_query && q->nparams == 0 ? q->variables : NULL;
    struct status *st =
        execute_statement(f, s, parsed_text(q->parsed, q->index), q->parsed, q->index,
                          has_query && q->nparams > 0 ? &bound : NULL, sink);
    s->variables = outer;
    return st;
}

struct status *inner_run(struct fiber *f, struct session *s, const struct inner_statement *q,
                         struct sink *sink)
{
    enum stmt_kind kind = parsed_kind(q->parsed, q->index);
    if (kind == STMT_TXN || kind == STMT_COPY) {
        return status_new(UNSUPPORTED, "%s in PL/pgSQL",
                          kind == STMT_TXN ? "unsupported transaction command"
                                           : "cannot COPY to/from client");
    }
    if (s->seal != NULL && kind != STMT_QUERY) {
        return sealed_refusal("run a statement that is not a query");
    }
    struct slice text = s->text;
    s->inner.depth++;
    struct status *st = kind == STMT_QUERY ? run_query(f, s, q, sink) : run_utility(f, s, q, sink);
    s->inner.depth--;
    s->text = text;
    return status_is(st, STATUS_MOVED) ? execute_changed_table(st) : st;
}

/* ---- inserts into a table that is being rewritten ---- */

static bool is_plain_insert(const PgQuery__Node *n)
{
    const PgQuery__WithClause *with =
        n->node_case == PG_QUERY__NODE__NODE_SELECT_STMT ? n->select_stmt->with_clause : NULL;
    bool is = n->node_case == PG_QUERY__NODE__NODE_INSERT_STMT &&
              n->insert_stmt->on_conflict_clause == NULL;
    for (size_t i = 0; with != NULL && i < with->n_ctes; i++) {
        is |= is_plain_insert(with->ctes[i]->common_table_expr->ctequery);
    }
    return is;
}

static bool writes_table(const struct plan *plan, uint32_t table_id)
{
    const struct plan_dep *deps = NULL;
    bool writes = false;
    for (int i = plan_deps(plan, &deps) - 1; i >= 0; i--) {
        writes |= deps[i].id == table_id && deps[i].mode >= TABLE_ROW_EXCLUSIVE;
    }
    return writes;
}

struct status *inner_admit_inserts(struct fiber *f, struct session *s, struct status *st,
                                   const struct plan *plan, const struct parsed *parsed, int index,
                                   bool *out_again)
{
    struct rewrite_watch *w = s->txn != NULL ? txn_next_watch(s->txn, NULL) : NULL;
    if (w == NULL || !is_plain_insert(parsed_node(parsed, index)) ||
        (st != NULL && st->code != STATUS_INVALID && st->code != STATUS_NOT_FOUND)) {
        return st;
    }
    bool has_failed = status_consume(st); /* Its values may fit only the new column types. */
    for (; w != NULL; w = txn_next_watch(s->txn, w)) {
        if (has_failed || writes_table(plan, w->writes.table_id)) {
            TRY(w->admit_inserts(f, w));
            *out_again = true;
        }
    }
    return NULL;
}

/* ---- plans that the code keeps ---- */

struct status *inner_plan_text(struct fiber *f, struct session *s, const struct inner_statement *q,
                               struct plan **out)
{
    const struct plan_variables *outer = s->variables;
    struct slice text = s->text;
    struct parsed *parsed = q->parsed;
    struct plan *plan = NULL;
    const type_oid *types;
    s->variables = q->variables;
    struct status *st =
        session_plan(f, s, q->cache_key, &parsed, q->index, q->types, q->nparams, &plan);
    bool is_again = false;
    st = inner_admit_inserts(f, s, st, plan, parsed, q->index, &is_again);
    if (st == NULL && is_again) {
        plan_unref(plan);
        plan = NULL;
        st = session_plan(f, s, q->cache_key, &parsed, q->index, q->types, q->nparams, &plan);
    }
    int wanted = st == NULL ? plan_params(plan, &types) : 0;
    if (wanted > q->nparams) {
        st = status_sql(INVALID, "42P02", "there is no parameter $%d", wanted);
    }
    if (st == NULL && wanted == q->nparams) {
        st = session_plan_for_values(f, s, q->cache_key, &parsed, q->index, q->values, &plan);
    }
    s->variables = outer;
    s->text = text;
    if (st != NULL) {
        plan_unref(plan);
        return st;
    }
    *out = plan;
    return NULL;
}

struct kept_portal {
    struct portal portal;
    struct inner_plan *q;
    struct sink sink, *to;
    int64_t rows;
};

static void take_plan(struct portal *p, const struct inner_plan *q)
{
    const type_oid *types;
    plan_unref(p->plan);
    p->plan = plan_ref(q->plan);
    p->params = q->params;
    p->nparams = plan_params(q->plan, &types);
}

static struct status *renew_plan(struct fiber *f, struct portal *p)
{
    struct inner_plan *q = CONTAINER_OF(p, struct kept_portal, portal)->q;
    TRY(q->renew(f, q));
    take_plan(p, q);
    return NULL;
}

static struct status *pass_columns(struct fiber *f, struct sink *sink,
                                   const struct plan_column *columns, int n)
{
    struct sink *to = CONTAINER_OF(sink, struct kept_portal, sink)->to;
    return to->columns(f, to, columns, n);
}

static struct status *pass_rows(struct fiber *f, struct sink *sink, const struct batch *b)
{
    struct kept_portal *k = CONTAINER_OF(sink, struct kept_portal, sink);
    k->rows += b->nrows;
    if (k->rows >= k->q->row_limit && plan_is_read_only(k->portal.plan) &&
        plan_procedure(k->portal.plan) == NULL) {
        k->portal.left = 0;
    }
    return k->to->rows(f, k->to, b);
}

struct status *inner_run_plan(struct fiber *f, struct session *s, struct inner_plan *q,
                              struct sink *sink)
{
    struct kept_portal k;
    struct watch w;
    struct slice text = s->text;
    k.q = q;
    k.sink = (struct sink){.columns = pass_columns, .rows = pass_rows};
    k.to = sink;
    k.rows = 0;
    portal_init(&k.portal, s, NULL, NULL, 0);
    take_plan(&k.portal, q);
    k.portal.replan = renew_plan;
    k.portal.gives_arguments = q->gives_arguments;
    if (plan_is_read_only(q->plan)) {
        k.portal.exec.rows_wanted = q->row_limit;
    } else if (plan_tag(q->plan) == PLAN_SELECT && !plan_writes(q->plan)) {
        k.portal.exec.rows_wanted = k.portal.most =
            q->row_limit; /* It keeps locked rows to its end. */
    }
    watch_begin(s, &w, q->text);
    s->text = q->text;
    s->inner.depth++;
    struct status *st = portal_run(f, &k.portal, -1, q->row_limit > 0 ? &k.sink : sink);
    q->rows_changed = (int64_t)k.portal.exec.rows_affected;
    portal_deinit(&k.portal);
    s->inner.depth--;
    s->text = text;
    st = watch_end(s, st);
    return status_is(st, STATUS_MOVED) ? execute_changed_table(st) : st;
}

struct status *inner_may_evaluate(struct fiber *f, struct session *s, const struct plan *plan)
{
    TRY(identity_renew(f, s, plan));
    return identity_may_run(f, s, plan);
}

struct status *inner_need_txn(struct fiber *f, struct session *s)
{
    TRY(session_admit(f, s));
    s->inner.count++; /* it may do what an inner statement does */
    return session_need_txn(s, false, false);
}

/* ---- blocks with exception handlers ---- */

struct status *inner_block_begin(struct fiber *f, struct session *s, struct inner_block *out)
{
    TRY(session_admit(f, s));
    TRY(write_buffer_send(s->deferred.buffer));
    TRY(point_take(s, &out->point));
    out->audit_mark = trail_mark(s);
    out->buffer = s->deferred.buffer;
    s->deferred.buffer = NULL;
    s->inner.blocks++;
    return NULL;
}

struct status *inner_block_undo(struct fiber *f, struct session *s, const struct inner_block *block)
{
    portals_rollback_to(s, block->point.portals);
    if (txn_has_locked_since(s->txn, block->point.command)) {
        /* A replay cannot leave the block out, and others may take its rows. So moves wait instead. */
        txn_runs_note_undone(s->replay.runs);
        TRY(declared_last_replay(s));
    }
    TRY(txn_rollback_to(f, s->txn, block->point.command));
    point_restore(f, s, &block->point);
    trail_rollback(s, block->audit_mark);
    return NULL;
}

void inner_block_end(struct session *s, const struct inner_block *block)
{
    s->inner.blocks--;
    s->deferred.buffer = block->buffer;
    point_release(s, &block->point);
}
