/*
 * The ways into a program: a function, a trigger, a procedure, DO, and a CALL within a procedure.
 *
 * Code that comes to COMMIT or ROLLBACK stops, and so does each frame that has called it. The frames
 * are then the *checkpoint*. Every try of the next transaction runs on a copy of them, so a conflict
 * never repeats what has been committed.
 */
#include "base/check.h"
#include "frame.h"
#include "plpgsql.h"

#include "base/buggify.h"
#include "base/mem.h"
#include "base/stack.h"
#include "base/turn.h"
#include "catalog/acl.h"
#include "catalog/derived/system_row_types.h"
#include "router/trigger.h"
#include "session/identity.h"
#include "session/routine/procedure.h"

/* ---- arguments ---- */

/* With a `caller`, the arguments may be gone before the frame is, unless they are its variables. Those
 * are copied only for INOUT parameters, whose results are assigned to the variables one by one. */
static struct status *pass_arguments(struct pl_frame *fr, const struct routine *r,
                                     const struct datum *args, const struct pl_frame *caller)
{
    struct pl_program *p = fr->program;
    for (int i = 0; i < r->ninputs; i++) {
        struct pl_variable *v = p->variables[r->inputs[i]];
        struct pl_cell *c = &fr->slots[v->slot];
        if (pl_is_record(v)) {
            TRY(pl_assign(fr, &(struct pl_place){.variable = v}, &v->type, args[i]));
        } else if (caller != NULL && (r->desc->params[r->inputs[i]]->mode != PARAM_IN ||
                                      !pl_is_in_variable(caller, &args[i]))) {
            TRY(pl_cell_set(c, pl_is_inline(v->type.oid), args[i]));
        } else {
            c->value = args[i];
            if (args[i].len >= ARRAY_PINNED_BYTES_MIN && type_element(v->type.oid) != 0) {
                pl_cell_pin(c);
            }
        }
    }
    /* The parameters are followed by $0, if there is one. */
    for (int slot = 0; slot < p->found_slot; slot++) {
        const struct pl_variable *v = p->variables[slot];
        if (type_is_row(v->type.oid) && fr->slots[slot].shape == NULL) {
            TRY(pl_record_instantiate(fr, v));
        }
    }
    return NULL;
}

static void set_text(struct pl_cell *c, const char *text)
{
    c->value = datum_bytes(slice_str(text));
}

static void pass_row(struct pl_frame *fr, enum pl_trigger_variable slot, const struct datum *row)
{
    struct pl_cell *c = &fr->slots[slot];
    if (!fr->program->variables[slot]->is_used) {
        return;
    }
    pl_record_reshape(c, fr->trigger_shape);
    c->value.is_null = row == NULL;
    for (int i = 0; row != NULL && i < c->shape->n; i++) {
        c->fields[i].value = row[c->shape->fields[i].ordinal];
    }
    const struct trigger_data *d = fr->call->trigger;
    bool has_key = row != NULL && d->table->hidden_primary_key && d->table->n_indexes > 0;
    struct row_ids ids = slot == PL_NEW ? d->new_ids : d->old_ids;
    fr->slots[PL_NEW_XMIN + slot].value = row != NULL ? datum_int(ids.xmin) : DATUM_NULL;
    fr->slots[PL_NEW_VERSION + slot].value = row != NULL ? datum_int(ids.version) : DATUM_NULL;
    fr->slots[PL_NEW_HIDDEN_KEY + slot].value =
        has_key ? row[d->table->indexes[0]->columns[0]->ordinal] : DATUM_NULL;
}

static struct status *pass_trigger_arguments(struct pl_frame *fr, const Sherd__V1__TriggerDesc *t)
{
    int n = (int)t->n_arguments;
    fr->slots[PL_TG_NARGS].value = datum_int(n);
    if (n == 0 || !fr->program->variables[PL_TG_ARGV]->is_used) {
        return NULL;
    }
    struct datum *texts = ARENA_ARRAY(fr->scratch, struct datum, n);
    struct array_shape from_zero = array_line(n, 0);
    for (int i = 0; i < n; i++) {
        texts[i] = datum_bytes(slice_str(t->arguments[i]));
    }
    return pl_cell_set_bytes(&fr->slots[PL_TG_ARGV],
                             array_build_shape(fr->scratch, TYPE_TEXT, texts, &from_zero));
}

static struct status *pass_trigger_data(struct pl_frame *fr, const struct trigger_data *d)
{
    struct pl_shared *shared = fr->program->shared;
    struct pl_cell *slots = fr->slots;
    if (shared->trigger_type != d->row_type || shared->trigger_stamp != fr->stamp) {
        pl_shape_unref(shared->trigger_shape);
        shared->trigger_shape = pl_shape_of_desc(d->row_type);
        shared->trigger_type = d->row_type;
        shared->trigger_stamp = fr->stamp;
    }
    fr->trigger_shape = pl_shape_ref(shared->trigger_shape);
    pass_row(fr, PL_NEW, d->new_row);
    pass_row(fr, PL_OLD, d->old_row);
    set_text(&slots[PL_TG_NAME], d->trigger->name);
    set_text(&slots[PL_TG_WHEN], trigger_timing_name(d->trigger->flags));
    set_text(&slots[PL_TG_LEVEL], trigger_level_name(d->trigger->flags));
    set_text(&slots[PL_TG_OP], trigger_event_name(d->event));
    set_text(&slots[PL_TG_RELNAME], d->table->name);
    set_text(&slots[PL_TG_TABLE_NAME], d->table->name);
    set_text(&slots[PL_TG_TABLE_SCHEMA], d->schema);
    slots[PL_TG_RELID].value = datum_int(d->table->id);
    return pass_trigger_arguments(fr, d->trigger);
}

/* The frame is to be destroyed also after an error. */
static struct status *frame_of_routine(struct fiber *f, struct session *s, const struct routine *r,
                                       struct routine_call *call, struct pl_frame **out)
{
    struct plan_env env;
    struct pl_program *p = NULL;
    uint32_t table = call != NULL && call->trigger != NULL ? call->trigger->table->id : 0;
    session_env(s, session_catalog(s), &env);
    struct status *st = pl_program_of(f, s, &env, r, table, &p);
    if (st != NULL) {
        catalog_unref(env.catalog);
        return st;
    }
    *out = pl_frame_create(f, s, p);
    pl_program_unref(p);
    (*out)->call = call;
    (*out)->env = env;
    pl_take_env(*out);
    return NULL;
}

static struct status *storing_failed(struct pl_frame *fr, struct status *st)
{
    fr->phase = st != NULL ? "while storing call arguments into local variables" : NULL;
    return st != NULL ? pl_add_context(fr, st) : NULL;
}

/* ---- functions, triggers, and the first transaction of a procedure ---- */

static struct status *begin_call(struct pl_frame *fr, const struct routine_call *call)
{
    enum pl_kind kind = fr->program->kind;
    if (kind == PL_TRIGGER && call->trigger != NULL) {
        return pass_trigger_data(fr, call->trigger);
    }
    if (kind == PL_EVENT_TRIGGER && call->event != NULL) {
        set_text(&fr->slots[PL_TG_EVENT], call->event->event);
        set_text(&fr->slots[PL_TG_TAG], call->event->tag);
        return NULL;
    }
    if (kind == PL_TRIGGER || kind == PL_EVENT_TRIGGER) {
        return status_new(UNSUPPORTED, "trigger functions can only be called as triggers");
    }
    fr->may_commit = call->may_commit;
    return storing_failed(fr, pass_arguments(fr, call->routine, call->args, NULL));
}

static struct status *run_routine(struct fiber *f, struct session *s, struct routine_call *call)
{
    struct pl_frame *fr = NULL;
    TRY(frame_of_routine(f, s, call->routine, call, &fr));
    struct status *st = begin_call(fr, call);
    if (st == NULL) {
        st = pl_run(fr);
    }
    if (st == NULL && fr->state != PL_HAS_RETURNED) {
        call->suspended = fr;
        call->rolls_back = fr->state == PL_ROLLS_BACK;
        return NULL;
    }
    pl_frame_destroy(fr);
    return st;
}

/* ---- further transactions ---- */

struct transactions {
    struct call call;
    const struct routine_call *procedure; /* NULL for DO */
    struct pl_frame *checkpoint, *running;
    int64_t now_us; /* statement_timestamp(), which no COMMIT moves; 0 before the first run */
};

static struct status *run_within(struct pl_frame *fr, const Sherd__V1__RoutineDesc *desc)
{
    struct routine_frame frame;
    if (desc == NULL) {
        return pl_run(fr);
    }
    TRY(routine_enter(fr->f, fr->s, desc, &frame));
    struct status *st = pl_run(fr);
    routine_leave(fr->s, &frame);
    return st;
}

static struct status *run_from_checkpoint(struct fiber *f, struct call *call)
{
    struct transactions *t = CONTAINER_OF(call, struct transactions, call);
    inner_keep_time(t->checkpoint->s, &t->now_us);
    bool is_again = t->running != NULL;
    pl_frame_destroy(t->running);
    t->running = NULL;
    TRY(turn_share(f)); /* Each frame starts with full fuel, so a loop of COMMITs never runs out. */
    TRY(pl_frame_copy(t->checkpoint, &t->running));
    if (is_again && bug_on(BUG_CALL_FROM_START)) {
        pl_frame_rewind(t->running);
    }
    TRY(run_within(t->running, t->procedure != NULL ? t->procedure->routine->desc : NULL));
    call->rolls_back = t->running->state == PL_ROLLS_BACK;
    bool has_output = t->procedure != NULL && t->running->state == PL_HAS_RETURNED;
    return has_output ? procedure_check_output(f, t->checkpoint->s, t->procedure) : NULL;
}

/* Of a commit that has failed, from the innermost frame outwards. */
static struct status *at_commit(const struct pl_frame *fr, struct status *st)
{
    if (fr->callee != NULL) {
        st = at_commit(fr->callee, st);
        st = pl_sql_error(st, fr->at->query.sql->text, PL_STATEMENT, 0);
    }
    return pl_add_context(fr, st);
}

/* Takes the checkpoint. */
static struct status *run_transactions(struct fiber *f, struct session *s, struct transactions *t)
{
    struct status *st = NULL;
    t->call.run = run_from_checkpoint;
    while (st == NULL && t->checkpoint != NULL && t->checkpoint->state != PL_HAS_RETURNED) {
        st = call_run(f, s, &t->call);
        pl_frame_replace(t->checkpoint, t->running);
        t->checkpoint = t->running;
        t->running = NULL;
    }
    if (st != NULL && t->checkpoint != NULL && t->checkpoint->state == PL_COMMITS) {
        st = at_commit(t->checkpoint, st);
    }
    pl_frame_destroy(t->checkpoint);
    return st;
}

static struct status *finish_procedure(struct fiber *f, struct session *s,
                                       struct routine_call *call)
{
    struct pl_frame *fr = call->suspended;
    struct transactions t = {.procedure = call, .checkpoint = fr, .now_us = fr->eval.stmt_now_us};
    return run_transactions(f, s, &t);
}

static void discard_procedure(struct routine_call *call)
{
    pl_frame_destroy(call->suspended);
    call->suspended = NULL;
}

const struct routine_language pl_language = {.validate = pl_validate,
                                             .run = run_routine,
                                             .inline_trigger = pl_inline_trigger,
                                             .finish = finish_procedure,
                                             .discard = discard_procedure,
                                             .inline_call = pl_inline_call};

/* ---- DO ---- */

static struct status *body_of(const PgQuery__DoStmt *d, const PgQuery__DefElem **out)
{
    for (size_t i = 0; i < d->n_args; i++) {
        const PgQuery__DefElem *e = d->args[i]->def_elem;
        const char *text = node_string(e->arg);
        bool is_body = strcmp(e->defname, "as") == 0;
        if (!is_body && strcmp(text, "plpgsql") != 0) {
            return status_hint(
                status_new(UNSUPPORTED, "DO in language \"%s\" is not supported", text),
                "Use plpgsql.");
        }
        if (is_body && *out != NULL) {
            return status_sql(INVALID, "42601", "conflicting or redundant options");
        }
        *out = is_body ? e : *out;
    }
    return *out != NULL ? NULL : status_sql(INVALID, "42601", "no inline code specified");
}

/* Makes a position in the body one in the statement, where that has the body as it is. */
static struct status *locate(struct status *st, const struct parsed *p,
                             const PgQuery__DefElem *body)
{
    if (st == NULL || st->position == 0) {
        return st;
    }
    const char *sql = (const char *)parsed_sql(p).data, *text = node_string(body->arg);
    const char *quote = sql + body->location;
    const char *start = *quote == '$' ? strchr(quote + 1, '$') + 1 : quote + 1;
    if (strncmp(start, text, strlen(text)) != 0) {
        st->query = mem_strdup(text);
        return st;
    }
    for (const char *c = sql; c < start; c++) {
        st->position += ((uint8_t)*c & 0xC0) != 0x80;
    }
    return st;
}

static struct status *judge_language(struct session *s, const struct catalog *c, const void *what)
{
    (void)what;
    struct actor user = identity_actor(s, c);
    struct acl_object language = {.id = {ACL_LANGUAGE, LANGUAGE_PLPGSQL, 0, user.database},
                                  .owner = ROLE_FIRST,
                                  .noun = "language",
                                  .name = "plpgsql"};
    return acl_need(user, language, RIGHT_USAGE);
}

static struct status *frame_of_block(struct fiber *f, struct session *s, const struct parsed *p,
                                     int i, struct pl_frame **out)
{
    const PgQuery__DefElem *body = NULL;
    struct pl_program *program = NULL;
    TRY(stack_check());
    TRY(body_of(((const PgQuery__Node *)parsed_node(p, i))->do_stmt, &body));
    ASSERT(body != NULL);
    TRY(identity_judge(s, judge_language, NULL));
    TRY(locate(pl_program_of_block(f, s, node_string(body->arg), &program), p, body));
    *out = pl_frame_create(f, s, program);
    pl_program_unref(program);
    return NULL;
}

struct status *pl_do(struct fiber *f, struct session *s, const struct parsed *p, int i,
                     struct sink *sink)
{
    struct transactions t = {.call.sql = parsed_text(p, i)};
    TRY(frame_of_block(f, s, p, i, &t.checkpoint));
    t.checkpoint->may_commit = call_is_alone(s);
    TRY(run_transactions(f, s, &t));
    return sink->complete(f, sink, "DO");
}

/* ---- CALL and DO as statements of a body ---- */

static const PgQuery__Node *argument_for(const PgQuery__FuncCall *call,
                                         const Sherd__V1__RoutineDesc *d, int param)
{
    for (size_t k = 0; k < call->n_args; k++) {
        const PgQuery__Node *n = call->args[k];
        if (n->node_case != PG_QUERY__NODE__NODE_NAMED_ARG_EXPR && k == (size_t)param) {
            return n;
        }
        if (n->node_case == PG_QUERY__NODE__NODE_NAMED_ARG_EXPR &&
            strcmp(n->named_arg_expr->name, d->params[param]->name) == 0) {
            return n->named_arg_expr->arg;
        }
    }
    return NULL;
}

/* The variables that stand for the OUT parameters. */
static struct status *output_targets(struct pl_frame *fr, const struct pl_site *site,
                                     const struct routine *r, struct pl_targets *out)
{
    const PgQuery__Node *statement = parsed_node(site->parsed, 0);
    *out = (struct pl_targets){r->noutputs,
                               ARENA_ARRAY(fr->scratch, struct pl_place, r->noutputs + 1)};
    for (int k = 0; k < r->noutputs; k++) {
        const char *name = r->desc->params[r->outputs[k]]->name;
        const PgQuery__Node *n =
            argument_for(statement->call_stmt->funccall, r->desc, r->outputs[k]);
        const struct pl_use *use = n != NULL ? pl_site_plain_use(site, n) : NULL;
        if (use == NULL) {
            return status_sql(INVALID, "42601",
                              "procedure parameter %s is an output parameter but corresponding "
                              "argument is not writable",
                              name[0] != '\0' ? arena_printf(fr->scratch, "\"%s\"", name)
                                              : arena_printf(fr->scratch, "%d", r->outputs[k] + 1));
        }
        if (use->place.variable->is_constant) {
            return status_sql(INVALID, "22005", "variable \"%s\" is declared CONSTANT",
                              use->place.variable->name);
        }
        out->v[k] = use->place;
    }
    return NULL;
}

static struct status *assign_outputs(struct pl_frame *fr, const struct pl_site *site,
                                     const struct routine *r, const struct datum *values)
{
    struct pl_targets targets;
    TRY(output_targets(fr, site, r, &targets));
    for (int k = 0; k < targets.n; k++) {
        struct pl_type type = pl_type_of_field(&r->params[r->outputs[k]]);
        TRY(pl_assign(fr, &targets.v[k], &type, values[k]));
    }
    return NULL;
}

static struct status *take_outputs(struct pl_frame *fr, const struct pl_site *site,
                                   struct pl_frame *callee)
{
    const struct pl_program *p = callee->program;
    struct datum *values = ARENA_ARRAY(fr->scratch, struct datum, p->noutputs + 1);
    if (callee->call_plan == NULL) {
        return NULL;
    }
    TRY(pl_output_values(callee, values));
    return assign_outputs(fr, site, plan_procedure(callee->call_plan), values);
}

/* Runs fr->callee further. If that stops at the end of a transaction, so does this frame. */
static struct status *run_callee(struct pl_frame *fr, const struct pl_site *site)
{
    struct pl_frame *callee = fr->callee;
    ASSERT(callee != NULL);
    const struct routine *r = callee->call_plan != NULL ? plan_procedure(callee->call_plan) : NULL;
    callee->may_commit = true;
    fr->sql_text = site->text;
    fr->sql_form = PL_STATEMENT;
    struct status *st = stack_check();
    st = st == NULL ? run_within(callee, r != NULL ? r->desc : NULL) : st;
    fr->sql_text = NULL;
    fr->stamp = 0;
    if (st == NULL && callee->state != PL_HAS_RETURNED) {
        st = pl_loops_detach(fr);
    }
    if (st == NULL && callee->state != PL_HAS_RETURNED) {
        fr->state = callee->state;
        return NULL;
    }
    st =
        st == NULL ? take_outputs(fr, site, callee) : pl_sql_error(st, site->text, PL_STATEMENT, 0);
    fr->callee = NULL;
    pl_frame_destroy(callee);
    return st;
}

static bool may_commit_in(struct pl_frame *fr, const struct routine *r)
{
    return fr->may_commit && !inner_has_blocks(fr->s) &&
           (r == NULL || (r->desc->language == LANGUAGE_PLPGSQL && !r->desc->is_security_definer &&
                          r->desc->n_settings == 0 &&
                          routine_version_setting(r->desc, pl_env(fr)->postgres_version) == NULL));
}

static struct status *begin_callee(struct pl_frame *fr, struct plan *plan, const struct datum *args)
{
    const struct routine *r = plan_procedure(plan);
    struct pl_frame *callee = NULL;
    if (!may_commit_in(fr, r)) {
        return status_new(CONFLICT, "a procedure was replaced while it was being called");
    }
    TRY(frame_of_routine(fr->f, fr->s, r, NULL, &callee));
    callee->call_plan = plan_ref(plan);
    struct status *st = storing_failed(callee, pass_arguments(callee, r, args, fr));
    if (st != NULL) {
        pl_frame_destroy(callee);
        return st;
    }
    fr->callee = callee;
    return NULL;
}

static struct status *call_procedure(struct pl_frame *fr, const struct pl_instruction *i)
{
    struct pl_site *site = i->query.sql;
    struct pl_binding *b = NULL;
    struct pl_targets targets;
    struct pl_sink sink;
    TRY(pl_bind(fr, site, &b));
    TRY(output_targets(fr, site, plan_procedure(b->plan), &targets));
    pl_sink_init(&sink, fr);
    sink.take = pl_take_first;
    sink.wants_arguments = may_commit_in(fr, plan_procedure(b->plan));
    TRY(pl_query_run(fr, &i->query, &sink));
    if (!sink.wants_arguments) {
        return assign_outputs(fr, site, plan_procedure(sink.binding->plan), sink.first);
    }
    TRY(pl_sql_error(begin_callee(fr, sink.binding->plan, sink.first), site->text, PL_STATEMENT,
                     0));
    return run_callee(fr, site);
}

struct status *pl_run_call(struct pl_frame *fr, const struct pl_instruction *i)
{
    struct pl_site *site = i->query.sql;
    struct pl_sink sink;
    if (fr->callee != NULL) {
        return run_callee(fr, site);
    }
    if (parsed_kind(site->parsed, 0) != STMT_DO) {
        return call_procedure(fr, i);
    }
    if (may_commit_in(fr, NULL)) {
        TRY(pl_sql_error(frame_of_block(fr->f, fr->s, site->parsed, 0, &fr->callee), site->text,
                         PL_STATEMENT, 0));
        return run_callee(fr, site);
    }
    pl_sink_init(&sink, fr);
    return pl_query_run(fr, &i->query, &sink);
}
