/*
 * DO: walks the tree of a block.
 *
 * A block is a call (session/inner.h), which may have to run again after a conflict: from its start,
 * or from its last COMMIT. So COMMIT leaves the walk, and each statement that it lies in notes its
 * place. After the commit those places and a copy of the variables are the checkpoint from which
 * every try of the next transaction enters the tree.
 */
#include "plpgsql.h"
#include "values.h"

#include "base/mem.h"
#include "sql/array.h"

#define STACK_NEEDED ((size_t)256 << 10) /* for the SQL of a statement: a DO may run a DO */

/* What a loop goes over, or the error that a handler has caught. Shared with checkpoints. */
struct subject {
    int refs;
    struct pl_rows rows;
    struct arena *arena;
    const struct datum *elements;
    type_oid element_type;
    struct status *error;
};

/* How far a running statement has come. */
struct pl_place {
    const struct pl_statement *statement;
    const struct pl_branch *branch; /* the arm of an IF, or the handler of a block */
    int64_t at, last, step;         /* of a loop */
    struct subject *subject;        /* or NULL */
    bool is_resumed;                /* it goes on behind a COMMIT that lies in it */
};

struct pl_places { /* innermost first */
    struct pl_place *v;
    int count;
};

struct checkpoint {
    struct pl_places places;
    struct pl_value *slots;
    int64_t row_count;
};

struct walk {
    struct call call;
    struct pl_frame frame;
    const struct pl_statement *block;
    int slot_count;
    enum pl_kind leaving;     /* PL_EXIT, PL_CONTINUE, PL_RETURN or PL_COMMIT on its way out */
    struct pl_places stopped; /* by that COMMIT */
    struct checkpoint checkpoint;
    int unresumed; /* places of the checkpoint that this try has yet to enter */
};

static struct subject *subject_create(void)
{
    struct subject *subject = MEM_NEW(struct subject);
    subject->refs = 1;
    return subject;
}

static void subject_unref(struct subject *subject)
{
    if (subject != NULL && --subject->refs == 0) {
        pl_rows_deinit(&subject->rows);
        arena_destroy(subject->arena);
        status_free(subject->error);
        mem_free(subject);
    }
}

static void places_clear(struct pl_places *places)
{
    for (int i = 0; i < places->count; i++) {
        subject_unref(places->v[i].subject);
    }
    mem_free(places->v);
    *places = (struct pl_places){0};
}

static struct status *run_all(struct fiber *f, struct walk *w, const struct pl_statement *s);

/* No condition is one that holds. */
static struct status *holds(struct fiber *f, struct walk *w, const struct pl_sql *q, bool *out)
{
    struct pl_field v = {.value = datum_bool(true)};
    TRY(q != NULL ? pl_eval(f, &w->frame, q, TYPE_BOOL, &v) : NULL);
    *out = !v.value.is_null && v.value.i != 0;
    return NULL;
}

static struct status *run_if(struct fiber *f, struct walk *w, struct pl_place *here)
{
    for (const struct pl_branch *b = here->statement->branches; b != NULL && here->branch == NULL;
         b = b->next) {
        bool is_it = false;
        TRY(holds(f, w, b->test, &is_it));
        here->branch = is_it ? b : NULL;
    }
    return here->branch != NULL ? run_all(f, w, here->branch->body) : NULL;
}

/* ---- blocks ---- */

static struct status *run_handler(struct fiber *f, struct walk *w, const struct pl_place *here)
{
    const struct status *outer = w->frame.handled;
    w->frame.handled = here->subject->error;
    struct status *st = run_all(f, w, here->branch->body);
    w->frame.handled = outer;
    return st;
}

static struct status *run_guarded(struct fiber *f, struct walk *w, struct pl_place *here)
{
    const struct pl_statement *s = here->statement;
    struct inner_block block;
    TRY(inner_block_begin(f, w->frame.s, &block));
    struct status *error = run_all(f, w, s->body);
    here->branch = error != NULL ? s->branches : NULL;
    while (here->branch != NULL && !pl_catches(here->branch->conditions, error)) {
        here->branch = here->branch->next;
    }
    struct status *st = here->branch != NULL ? inner_block_undo(f, w->frame.s, &block) : NULL;
    inner_block_end(w->frame.s, &block);
    if (here->branch == NULL) {
        return error;
    }
    here->subject = subject_create();
    here->subject->error = error;
    TRY(st);
    TRY(pl_assign(f, &w->frame, s->targets->variable, TYPE_TEXT,
                  datum_bytes(slice_str(error->sqlstate))));
    TRY(pl_assign(f, &w->frame, s->targets->next->variable, TYPE_TEXT,
                  datum_bytes(slice_str(error->message))));
    return run_handler(f, w, here);
}

static struct status *run_block(struct fiber *f, struct walk *w, struct pl_place *here)
{
    const struct pl_statement *s = here->statement;
    if (here->is_resumed) { /* a body that has handlers cannot commit */
        return here->branch != NULL ? run_handler(f, w, here) : run_all(f, w, s->body);
    }
    TRY(run_all(f, w, s->declarations));
    return s->branches != NULL ? run_guarded(f, w, here) : run_all(f, w, s->body);
}

static struct status *run_commit(struct walk *w)
{
    if (!w->frame.may_commit || w->frame.s->inner.blocks > 0) {
        return status_sql(INVALID, "2D000", "%s",
                          w->frame.may_commit ? "cannot commit while a subtransaction is active"
                                              : "invalid transaction termination");
    }
    w->leaving = PL_COMMIT;
    return NULL;
}

/* ---- loops ---- */

static struct status *turn(struct fiber *f, struct walk *w, struct pl_place *loop,
                           bool *out_goes_on)
{
    loop->is_resumed = false;
    TRY(run_all(f, w, loop->statement->body));
    *out_goes_on = w->leaving == PL_NULL || w->leaving == PL_CONTINUE;
    w->leaving = w->leaving == PL_EXIT || w->leaving == PL_CONTINUE ? PL_NULL : w->leaving;
    arena_reset(w->frame.scratch);
    TRY(fiber_yield(f));
    return fiber_check(f);
}

static struct status *run_while(struct fiber *f, struct walk *w, struct pl_place *here)
{
    for (bool goes_on = true; goes_on;) {
        TRY(here->is_resumed ? NULL : holds(f, w, here->statement->sql, &goes_on));
        TRY(goes_on ? turn(f, w, here, &goes_on) : NULL);
    }
    return NULL;
}

static struct status *open_range(struct fiber *f, struct walk *w, struct pl_place *here)
{
    static const char *const names[] = {"lower bound", "upper bound", "BY value"};
    const struct pl_statement *s = here->statement;
    int64_t v[3] = {0, 0, 1};
    const struct pl_sql *q = s->arguments;
    for (int i = 0; i < 3 && q != NULL; i++, q = q->next) {
        struct pl_field given = {0};
        TRY(pl_eval(f, &w->frame, q, TYPE_INT4, &given));
        if (given.value.is_null) {
            return status_sql(INVALID, "22004", "%s of FOR loop cannot be null", names[i]);
        }
        v[i] = given.value.i;
    }
    if (v[2] <= 0) {
        return status_sql(INVALID, "22023", "BY value of FOR loop must be greater than zero");
    }
    here->at = v[0];
    here->last = v[1];
    here->step = s->is_reverse ? -v[2] : v[2];
    return NULL;
}

static struct status *open_rows(struct fiber *f, struct walk *w, struct pl_place *here)
{
    struct pl_rows *rows = &here->subject->rows;
    rows->keep = INT64_MAX;
    TRY(pl_query(f, &w->frame, here->statement, rows));
    here->last = rows->spool.rows - 1;
    return here->last < 0 ? pl_assign_row(f, &w->frame, here->statement->targets, rows, 0) : NULL;
}

static struct status *open_array(struct fiber *f, struct walk *w, struct pl_place *here)
{
    struct pl_field given = {0};
    TRY(pl_eval(f, &w->frame, here->statement->sql, 0, &given));
    if (given.value.is_null) {
        return status_sql(INVALID, "22004", "FOREACH expression must not be null");
    }
    if (type_element(given.type) == 0) {
        return status_sql(INVALID, "42804", "FOREACH expression must yield an array, not type %s",
                          type_shown(w->frame.scratch, &w->frame.s->io, given.type, -1));
    }
    struct subject *subject = here->subject;
    subject->arena = arena_create(0);
    struct datum array = datum_copy(subject->arena, given.type, &given.value);
    int n;
    subject->elements = array_elements(subject->arena, &array, &n);
    subject->element_type = type_element(given.type);
    here->last = n - 1;
    return NULL;
}

static struct status *open_for(struct fiber *f, struct walk *w, struct pl_place *here)
{
    if (here->statement->kind == PL_FOR_RANGE) {
        return open_range(f, w, here);
    }
    here->step = 1;
    here->subject = subject_create();
    return here->statement->kind == PL_FOR_ROWS ? open_rows(f, w, here) : open_array(f, w, here);
}

static struct status *assign_next(struct fiber *f, struct pl_frame *fr, const struct pl_place *here)
{
    const struct pl_target *targets = here->statement->targets;
    switch (here->statement->kind) {
    case PL_FOR_RANGE:
        return pl_assign(f, fr, targets->variable, TYPE_INT4, datum_int(here->at));
    case PL_FOR_ROWS:
        return pl_assign_row(f, fr, targets, &here->subject->rows, here->at);
    default:
        return pl_assign(f, fr, targets->variable, here->subject->element_type,
                         here->subject->elements[here->at]);
    }
}

/* FOR over integers or rows, and FOREACH. */
static struct status *run_for(struct fiber *f, struct walk *w, struct pl_place *here)
{
    bool is_found = false, goes_on = true;
    TRY(here->is_resumed ? NULL : open_for(f, w, here));
    while (goes_on && (here->step > 0 ? here->at <= here->last : here->at >= here->last)) {
        is_found = true;
        TRY(here->is_resumed ? NULL : assign_next(f, &w->frame, here));
        TRY(turn(f, w, here, &goes_on));
        here->at += goes_on ? here->step : 0;
    }
    if (w->leaving != PL_COMMIT) {
        pl_set_found(&w->frame, is_found);
    }
    return NULL;
}

/* ---- SQL ---- */

static struct status *take_result(struct fiber *f, struct pl_frame *fr,
                                  const struct pl_statement *s, struct pl_rows *rows)
{
    const PgQuery__Node *n = parsed_node(s->sql->parsed, 0);
    bool is_query = !s->is_dynamic && parsed_kind(s->sql->parsed, 0) == STMT_QUERY;
    bool is_write = is_query && n->node_case != PG_QUERY__NODE__NODE_SELECT_STMT;
    fr->row_count = rows->count;
    if (is_query) {
        pl_set_found(fr, rows->count > 0);
    }
    if (s->targets == NULL) {
        if (rows->cols == NULL || s->is_dynamic || s->kind == PL_PERFORM) {
            return NULL;
        }
        return status_hint(status_sql(INVALID, "42601", "query has no destination for result data"),
                           "If you want to discard the results of a SELECT, use PERFORM instead.");
    }
    if (rows->cols == NULL) {
        return status_sql(INVALID, "42601", "INTO used with a command that cannot return data");
    }
    if (rows->count == 0 && s->is_strict) {
        return status_sql(INVALID, "P0002", "query returned no rows");
    }
    if (rows->count > 1 && (s->is_strict || is_write)) {
        return status_hint(status_sql(INVALID, "P0003", "query returned more than one row"),
                           "Make sure the query returns a single row, or use LIMIT 1.");
    }
    fr->row_count = s->is_dynamic ? rows->count : rows->count > 0;
    return pl_assign_row(f, fr, s->targets, rows, 0);
}

static struct status *run_sql(struct fiber *f, struct walk *w, const struct pl_statement *s)
{
    struct pl_rows rows = {.keep = s->targets != NULL};
    struct status *st = pl_query(f, &w->frame, s, &rows);
    if (st == NULL) {
        st = take_result(f, &w->frame, s, &rows);
    }
    pl_rows_deinit(&rows);
    return st;
}

/* ---- RAISE, ASSERT ---- */

struct report {
    const char *sqlstate, *message, *detail, *hint;
};

static struct status *fill_format(struct fiber *f, struct pl_frame *fr,
                                  const struct pl_statement *s, struct buf *out)
{
    const struct pl_sql *argument = s->arguments;
    const char *p = NULL, *text = NULL;
    TRY(pl_eval_text(f, fr, s->sql, &p));
    for (; p != NULL && *p != '\0'; p++) {
        if (*p != '%' || p[1] == '%') {
            buf_put_u8(out, (uint8_t)*p);
            p += *p == '%';
            continue;
        }
        if (argument == NULL) {
            return status_sql(INVALID, "42601", "too few parameters specified for RAISE");
        }
        TRY(pl_eval_text(f, fr, argument, &text));
        buf_put_slice(out, slice_str(text != NULL ? text : "<NULL>"));
        TRY(arena_reserve(fr->scratch, out->len));
        argument = argument->next;
    }
    buf_put_u8(out, 0);
    return argument == NULL
               ? NULL
               : status_sql(INVALID, "42601", "too many parameters specified for RAISE");
}

static struct status *set_option(struct fiber *f, struct pl_frame *fr, const struct pl_sql *option,
                                 struct report *r)
{
    const char *text = NULL;
    TRY(pl_eval_text(f, fr, option, &text));
    if (text == NULL) {
        return status_sql(INVALID, "22004", "RAISE statement option cannot be null");
    }
    if (strcmp(option->option, "errcode") == 0) {
        r->message = r->message != NULL ? r->message : text;
        r->sqlstate = text;
        return pl_is_sqlstate(text) ? NULL : pl_condition_named(text, &r->sqlstate);
    }
    *(strcmp(option->option, "message") == 0  ? &r->message
      : strcmp(option->option, "detail") == 0 ? &r->detail
                                              : &r->hint) = text;
    return NULL;
}

static struct status *run_raise(struct fiber *f, struct pl_frame *fr, const struct pl_statement *s)
{
    if (s->level == NULL) {
        return fr->handled != NULL ? status_copy(fr->handled)
                                   : status_sql(INVALID, "0Z002",
                                                "RAISE without parameters cannot be used outside "
                                                "an exception handler");
    }
    bool is_error = strcmp(s->level, "EXCEPTION") == 0;
    const char *usual = is_error ? "P0001" : strcmp(s->level, "WARNING") == 0 ? "01000" : "00000";
    struct report r = {.sqlstate = s->sqlstate ? s->sqlstate : usual, .message = s->condition};
    if (s->sql != NULL) {
        struct buf b = {0};
        struct status *st = fill_format(f, fr, s, &b);
        r.message = st == NULL ? arena_strdup(fr->scratch, (const char *)b.data) : NULL;
        buf_deinit(&b);
        TRY(st);
    }
    for (const struct pl_sql *option = s->options; option != NULL; option = option->next) {
        TRY(set_option(f, fr, option, &r));
    }
    if (strcmp(s->level, "DEBUG") == 0 || strcmp(s->level, "LOG") == 0) {
        return NULL; /* clients are sent nothing below NOTICE */
    }
    struct status *st = status_sql(INVALID, r.sqlstate, "%s", r.message ? r.message : r.sqlstate);
    st = r.detail != NULL ? status_detail(st, "%s", r.detail) : st;
    st = r.hint != NULL ? status_hint(st, "%s", r.hint) : st;
    if (is_error) {
        return st;
    }
    session_notice(fr->s, st, s->level);
    return fr->client->send_notices != NULL ? fr->client->send_notices(f, fr->client) : NULL;
}

static struct status *run_assert(struct fiber *f, struct walk *w, const struct pl_statement *s)
{
    bool is_true = false;
    const char *text = NULL;
    TRY(holds(f, w, s->sql, &is_true));
    TRY(!is_true && s->arguments != NULL ? pl_eval_text(f, &w->frame, s->arguments, &text) : NULL);
    return is_true ? NULL : status_sql(INVALID, "P0004", "%s", text ? text : "assertion failed");
}

/* ---- statements ---- */

static struct status *run_one(struct fiber *f, struct walk *w, struct pl_place *here)
{
    const struct pl_statement *s = here->statement;
    struct pl_frame *fr = &w->frame;
    struct pl_field v = {.type = TYPE_UNKNOWN, .value = DATUM_NULL};
    bool leaves = false;
    switch (s->kind) {
    case PL_BLOCK:
        return run_block(f, w, here);
    case PL_ASSIGN:
        TRY(s->sql != NULL ? pl_eval(f, fr, s->sql, 0, &v) : NULL);
        return pl_assign(f, fr, s->targets->variable, v.type, v.value);
    case PL_IF:
        return run_if(f, w, here);
    case PL_WHILE:
        return run_while(f, w, here);
    case PL_FOR_RANGE:
    case PL_FOREACH:
    case PL_FOR_ROWS:
        return run_for(f, w, here);
    case PL_SQL:
    case PL_PERFORM:
        return run_sql(f, w, s);
    case PL_EXIT:
    case PL_CONTINUE:
    case PL_RETURN:
        TRY(holds(f, w, s->sql, &leaves));
        w->leaving = leaves ? s->kind : PL_NULL;
        return NULL;
    case PL_RAISE:
        return run_raise(f, fr, s);
    case PL_ASSERT:
        return run_assert(f, w, s);
    case PL_ROW_COUNT:
        return pl_assign(f, fr, s->targets->variable, TYPE_INT8, datum_int(fr->row_count));
    case PL_COMMIT:
        return here->is_resumed ? NULL : run_commit(w);
    case PL_NULL:
        break;
    }
    return NULL;
}

static struct status *at_line(struct status *st, const struct pl_statement *s)
{
    return st != NULL && st->context == NULL
               ? status_context(st, "PL/pgSQL function inline_code_block line %d", s->line)
               : st;
}

/* The place at which a list of statements goes on: `next`, unless the checkpoint lies in it. */
static struct pl_place enter(struct walk *w, const struct pl_statement *next)
{
    if (w->unresumed == 0) {
        return (struct pl_place){.statement = next};
    }
    struct pl_place place = w->checkpoint.places.v[--w->unresumed];
    place.is_resumed = true;
    if (place.subject != NULL) {
        place.subject->refs++;
    }
    return place;
}

static struct status *run_all(struct fiber *f, struct walk *w, const struct pl_statement *s)
{
    while (s != NULL && w->leaving == PL_NULL) {
        struct pl_place here = enter(w, s);
        arena_reset(w->frame.scratch);
        struct status *st = at_line(run_one(f, w, &here), here.statement);
        if (st == NULL && w->leaving == PL_COMMIT) {
            struct pl_places *p = &w->stopped;
            p->v = mem_realloc(p->v, sizeof(*p->v) * (size_t)(p->count + 1));
            p->v[p->count++] = here;
        } else {
            subject_unref(here.subject);
        }
        TRY(st);
        s = here.statement->next;
    }
    return NULL;
}

/* ---- the call ---- */

/* One try of one transaction. */
static struct status *run_from_checkpoint(struct fiber *f, struct call *call)
{
    struct walk *w = CONTAINER_OF(call, struct walk, call);
    pl_copy_values(w->frame.slots, w->checkpoint.slots, w->slot_count);
    w->frame.row_count = w->checkpoint.row_count;
    w->leaving = PL_NULL;
    w->unresumed = w->checkpoint.places.count;
    places_clear(&w->stopped);
    return run_all(f, w, w->block);
}

static struct status *run_transactions(struct fiber *f, struct walk *w)
{
    do {
        places_clear(&w->checkpoint.places);
        w->checkpoint.places = w->stopped;
        w->stopped = (struct pl_places){0};
        pl_copy_values(w->checkpoint.slots, w->frame.slots, w->slot_count);
        w->checkpoint.row_count = w->frame.row_count;
        struct status *st = call_run(f, w->frame.s, &w->call);
        if (st != NULL) {
            return w->stopped.count > 0 ? at_line(st, w->stopped.v[0].statement) : st;
        }
    } while (w->leaving == PL_COMMIT);
    return NULL;
}

static struct status *body_of(const PgQuery__DoStmt *d, const char **out)
{
    for (size_t i = 0; i < d->n_args; i++) {
        const PgQuery__DefElem *e = d->args[i]->def_elem;
        const char *text = node_string(e->arg);
        if (strcmp(e->defname, "as") != 0 && strcmp(text, "plpgsql") != 0) {
            return status_hint(
                status_new(UNSUPPORTED, "DO in language \"%s\" is not supported", text),
                "Use plpgsql.");
        }
        if (strcmp(e->defname, "as") == 0 && *out != NULL) {
            return status_sql(INVALID, "42601", "conflicting or redundant options");
        }
        *out = strcmp(e->defname, "as") == 0 ? text : *out;
    }
    return *out != NULL ? NULL : status_sql(INVALID, "42601", "no inline code specified");
}

static struct status *run_body(struct fiber *f, struct walk *w, struct arena *a, const char *text)
{
    struct pl_statement *block = NULL;
    TRY(pl_parse(f, a, text, &block, &w->slot_count));
    TRY(meta_refresh(f, w->frame.s->router->meta)); /* types of variables are looked up unplanned */
    w->block = block;
    w->frame.slots = ARENA_ARRAY(a, struct pl_value, w->slot_count);
    w->checkpoint.slots = ARENA_ARRAY(a, struct pl_value, w->slot_count);
    w->frame.scratch = arena_create(0);
    pl_set_found(&w->frame, false);
    struct status *st = run_transactions(f, w);
    places_clear(&w->stopped);
    places_clear(&w->checkpoint.places);
    for (int i = 0; i < w->slot_count; i++) {
        arena_destroy(w->frame.slots[i].arena);
        arena_destroy(w->checkpoint.slots[i].arena);
    }
    arena_destroy(w->frame.scratch);
    return st;
}

struct status *pl_do(struct fiber *f, struct session *s, const struct parsed *p, int i,
                     struct sink *sink)
{
    const char *text = NULL;
    TRY(body_of(((const PgQuery__Node *)parsed_node(p, i))->do_stmt, &text));
    if (fiber_stack_left() < STACK_NEEDED) {
        return status_sql(LIMIT, "54001", "stack depth limit exceeded");
    }
    struct walk w = {.call = {.sql = parsed_text(p, i), .run = run_from_checkpoint},
                     .frame = {.s = s, .client = sink, .may_commit = call_is_alone(s)}};
    struct arena *a = arena_create(0);
    struct status *st = run_body(f, &w, a, text);
    arena_destroy(a);
    if (st != NULL) {
        return status_at(st, 0); /* a position is not one in the client's text */
    }
    return sink->complete(f, sink, "DO");
}
