/* DO: walks the tree of a block. */
#include "plpgsql.h"
#include "values.h"

#include "session/savepoint.h"
#include "sql/array.h"

#define STACK_NEEDED ((size_t)256 << 10) /* for the SQL of a statement: a DO may run a DO */

struct walk {
    struct pl_frame frame;
    enum pl_kind leaving; /* PL_EXIT, PL_CONTINUE or PL_RETURN on its way out; else PL_NULL */
};

static struct status *run_all(struct fiber *f, struct walk *w, const struct pl_statement *s);

/* No condition is one that holds. */
static struct status *holds(struct fiber *f, struct walk *w, const struct pl_sql *q, bool *out)
{
    struct pl_field v = {.value = datum_bool(true)};
    TRY(q != NULL ? pl_eval(f, &w->frame, q, TYPE_BOOL, &v) : NULL);
    *out = !v.value.is_null && v.value.i != 0;
    return NULL;
}

static struct status *run_if(struct fiber *f, struct walk *w, const struct pl_statement *s)
{
    for (const struct pl_branch *b = s->branches; b != NULL; b = b->next) {
        bool is_it = false;
        TRY(holds(f, w, b->test, &is_it));
        if (is_it) {
            return run_all(f, w, b->body);
        }
    }
    return NULL;
}

/* ---- blocks ---- */

static struct status *handle(struct fiber *f, struct walk *w, const struct pl_statement *s,
                             const struct pl_branch *handler, const struct status *error)
{
    TRY(pl_assign(f, &w->frame, s->targets->variable, TYPE_TEXT,
                  datum_bytes(slice_str(error->sqlstate))));
    TRY(pl_assign(f, &w->frame, s->targets->next->variable, TYPE_TEXT,
                  datum_bytes(slice_str(error->message))));
    const struct status *outer = w->frame.handled;
    w->frame.handled = error;
    struct status *st = run_all(f, w, handler->body);
    w->frame.handled = outer;
    return st;
}

static struct status *run_block(struct fiber *f, struct walk *w, const struct pl_statement *s)
{
    TRY(run_all(f, w, s->declarations));
    if (s->branches == NULL) {
        return run_all(f, w, s->body);
    }
    struct session *session = w->frame.s;
    int mark = session->savepoint_count;
    TRY(savepoint_take(session, ""));
    struct status *error = run_all(f, w, s->body);
    const struct pl_branch *handler = error != NULL && session->txn != NULL ? s->branches : NULL;
    while (handler != NULL && !pl_catches(handler->conditions, error)) {
        handler = handler->next;
    }
    struct status *st = handler != NULL ? savepoint_return(f, session, mark) : NULL;
    savepoints_drop(session, mark);
    if (handler == NULL) {
        return error;
    }
    st = st != NULL ? st : handle(f, w, s, handler, error);
    status_free(error);
    return st;
}

static struct status *run_commit(struct fiber *f, struct pl_frame *fr)
{
    if (!fr->may_commit || fr->s->savepoint_count > 0) {
        return status_sql(INVALID, "2D000", "%s",
                          fr->may_commit ? "cannot commit while a subtransaction is active"
                                         : "invalid transaction termination");
    }
    TRY(session_end_implicit(f, fr->s));
    session_statement_comes(fr->s, MOVE_QUERY);
    return NULL;
}

/* ---- loops ---- */

static struct status *turn(struct fiber *f, struct walk *w, const struct pl_statement *loop,
                           bool *out_goes_on)
{
    TRY(run_all(f, w, loop->body));
    *out_goes_on = w->leaving == PL_NULL || w->leaving == PL_CONTINUE;
    w->leaving = w->leaving == PL_RETURN ? PL_RETURN : PL_NULL;
    arena_reset(w->frame.scratch);
    TRY(fiber_yield(f));
    return fiber_check(f);
}

static struct status *run_while(struct fiber *f, struct walk *w, const struct pl_statement *s)
{
    for (bool goes_on = true; goes_on;) {
        TRY(holds(f, w, s->sql, &goes_on));
        TRY(goes_on ? turn(f, w, s, &goes_on) : NULL);
    }
    return NULL;
}

static struct status *run_range(struct fiber *f, struct walk *w, const struct pl_statement *s)
{
    static const char *const names[] = {"lower bound", "upper bound", "BY value"};
    int64_t v[3] = {0, 0, 1}, sign = s->is_reverse ? -1 : 1;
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
    bool goes_on = true;
    for (int64_t i = v[0]; goes_on && sign * i <= sign * v[1]; i += sign * v[2]) {
        TRY(pl_assign(f, &w->frame, s->targets->variable, TYPE_INT4, datum_int(i)));
        TRY(turn(f, w, s, &goes_on));
    }
    pl_set_found(&w->frame, sign * v[0] <= sign * v[1]);
    return NULL;
}

static struct status *over_rows(struct fiber *f, struct walk *w, const struct pl_statement *s,
                                struct pl_rows *rows)
{
    bool goes_on = true;
    TRY(rows->spool.rows == 0 ? pl_assign_row(f, &w->frame, s->targets, rows, 0) : NULL);
    for (int64_t i = 0; goes_on && i < rows->spool.rows; i++) {
        TRY(pl_assign_row(f, &w->frame, s->targets, rows, i));
        TRY(turn(f, w, s, &goes_on));
    }
    pl_set_found(&w->frame, rows->spool.rows > 0);
    return NULL;
}

static struct status *run_foreach(struct fiber *f, struct walk *w, const struct pl_statement *s)
{
    struct pl_field given = {0};
    TRY(pl_eval(f, &w->frame, s->sql, 0, &given));
    if (given.value.is_null) {
        return status_sql(INVALID, "22004", "FOREACH expression must not be null");
    }
    if (type_element(given.type) == 0) {
        return status_sql(INVALID, "42804", "FOREACH expression must yield an array, not type %s",
                          type_shown(w->frame.scratch, &w->frame.s->io, given.type, -1));
    }
    struct arena *a = arena_create(0);
    struct datum array = datum_copy(a, given.type, &given.value);
    int n;
    const struct datum *elements = array_elements(a, &array, &n);
    struct status *st = NULL;
    bool goes_on = true;
    for (int i = 0; i < n && goes_on && st == NULL; i++) {
        st = pl_assign(f, &w->frame, s->targets->variable, type_element(given.type), elements[i]);
        st = st != NULL ? st : turn(f, w, s, &goes_on);
    }
    arena_destroy(a);
    pl_set_found(&w->frame, n > 0);
    return st;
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
    struct pl_rows rows = {.keep = s->kind == PL_FOR_ROWS ? INT64_MAX : s->targets != NULL};
    struct status *st = pl_query(f, &w->frame, s, &rows);
    if (st == NULL) {
        st = s->kind == PL_FOR_ROWS ? over_rows(f, w, s, &rows)
                                    : take_result(f, &w->frame, s, &rows);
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
    return NULL;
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

static struct status *run_one(struct fiber *f, struct walk *w, const struct pl_statement *s)
{
    struct pl_frame *fr = &w->frame;
    struct pl_field v = {.type = TYPE_UNKNOWN, .value = DATUM_NULL};
    bool leaves = false;
    switch (s->kind) {
    case PL_BLOCK:
        return run_block(f, w, s);
    case PL_ASSIGN:
        TRY(s->sql != NULL ? pl_eval(f, fr, s->sql, 0, &v) : NULL);
        return pl_assign(f, fr, s->targets->variable, v.type, v.value);
    case PL_IF:
        return run_if(f, w, s);
    case PL_WHILE:
        return run_while(f, w, s);
    case PL_FOR_RANGE:
        return run_range(f, w, s);
    case PL_FOREACH:
        return run_foreach(f, w, s);
    case PL_FOR_ROWS:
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
        return run_commit(f, fr);
    case PL_NULL:
        break;
    }
    return NULL;
}

static struct status *run_all(struct fiber *f, struct walk *w, const struct pl_statement *s)
{
    for (; s != NULL && w->leaving == PL_NULL; s = s->next) {
        arena_reset(w->frame.scratch);
        struct status *st = run_one(f, w, s);
        if (st != NULL && st->context == NULL) {
            st = status_context(st, "PL/pgSQL function inline_code_block line %d", s->line);
        }
        TRY(st);
    }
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
    int slots = 0;
    TRY(pl_parse(f, a, text, &block, &slots));
    TRY(meta_refresh(f, w->frame.s->router->meta)); /* types of variables are looked up unplanned */
    w->frame.slots = ARENA_ARRAY(a, struct pl_value, slots);
    w->frame.scratch = arena_create(0);
    pl_set_found(&w->frame, false);
    struct status *st = run_all(f, w, block);
    for (int i = 0; i < slots; i++) {
        arena_destroy(w->frame.slots[i].arena);
    }
    arena_destroy(w->frame.scratch);
    return st;
}

struct status *pl_do(struct fiber *f, struct session *s, const void *node, struct sink *sink)
{
    const char *text = NULL;
    TRY(body_of(((const PgQuery__Node *)node)->do_stmt, &text));
    if (fiber_stack_left() < STACK_NEEDED) {
        return status_sql(LIMIT, "54001", "stack depth limit exceeded");
    }
    bool is_alone = s->state == STATE_ONE;
    if (is_alone) { /* its statements are one transaction, as those of one query are */
        session_move(s, MOVE_QUERY);
    }
    struct walk w = {.frame = {.s = s, .client = sink, .may_commit = is_alone}};
    struct arena *a = arena_create(0);
    struct status *st = run_body(f, &w, a, text);
    arena_destroy(a);
    if (st != NULL) {
        return status_at(st, 0); /* a position is not one in the client's text */
    }
    TRY(is_alone ? session_end_implicit(f, s) : NULL);
    return sink->complete(f, sink, "DO");
}
