/* The compiler: blocks, branches and loops become jumps. See compiler.h. */
#include "compiler.h"

#include "base/check.h"
#include "base/scoped.h"
#include "base/stack.h"
#include "base/turn.h"

#include <ctype.h>
#include <stdlib.h>

static struct status *statements(struct compiler *c);

/* ---- instructions ---- */

static int next_number(const struct compiler *c)
{
    return (int)(c->code.len / sizeof(struct pl_instruction));
}

/* Valid until the next one is emitted. */
static struct pl_instruction *emitted(const struct compiler *c, int number)
{
    return (struct pl_instruction *)(void *)c->code.data + number;
}

int pl_emit(struct compiler *c, struct pl_instruction instruction)
{
    instruction.line = c->statement_line;
    instruction.where = c->where;
    buf_put(&c->code, &instruction, sizeof(instruction));
    return next_number(c) - 1;
}

struct status *pl_share(struct compiler *c)
{
    TRY(stack_check());
    TRY(arena_reserve(c->a, c->code.len));
    return turn_share(c->f);
}

/* Lets all instructions of the list jump to the one that is emitted next. */
static void patch(const struct compiler *c, int list)
{
    while (list >= 0) {
        struct pl_instruction *i = emitted(c, list);
        list = i->jump;
        i->jump = next_number(c);
    }
}

static void emit_jump(struct compiler *c, int depth, int *io_list)
{
    enum pl_op op = depth < c->depth ? PL_LEAVE : PL_JUMP;
    *io_list = pl_emit(c, (struct pl_instruction){.op = op, .depth = depth, .jump = *io_list});
}

static int emit_test(struct compiler *c, struct pl_site *test)
{
    return pl_emit(c, (struct pl_instruction){.op = PL_JUMP_UNLESS, .sql = test, .jump = -1});
}

static void nest_deeper(struct compiler *c)
{
    c->depth++;
    if (c->depth > c->program->nest_max) {
        c->program->nest_max = c->depth;
    }
}

/* ---- labels ---- */

static struct status *end_label(struct compiler *c, const char *label)
{
    const struct slice *first = c->token;
    const char *name = NULL;
    if (pl_token_name(c, first) == NULL) {
        return NULL;
    }
    TRY(pl_take_name(c, &name));
    if (label == NULL) {
        return pl_at(
            c, first,
            status_sql(INVALID, "42601", "end label \"%s\" specified for unlabeled block", name));
    }
    if (strcmp(name, label) != 0) {
        return pl_at(c, first,
                     status_sql(INVALID, "42601",
                                "end label \"%s\" differs from block's label \"%s\"", name, label));
    }
    return NULL;
}

static struct status *find_label(struct compiler *c, bool is_exit, struct pl_name **out)
{
    const struct slice *first = c->token;
    const char *label = NULL;
    if (!pl_token_is(first, "; when")) {
        TRY(pl_take_name(c, &label));
    }
    struct pl_name *n = c->scope;
    while (n != NULL &&
           (n->variable != NULL || (label != NULL ? strcmp(n->name, label) != 0 : !n->is_loop))) {
        n = n->outer;
    }
    if (n == NULL && label == NULL) {
        return pl_at(c, first - 1,
                     status_sql(INVALID, "42601", "%s",
                                is_exit
                                    ? "EXIT cannot be used outside a loop, unless it has a label"
                                    : "CONTINUE cannot be used outside a loop"));
    }
    if (n == NULL) {
        return pl_at(c, first,
                     status_sql(INVALID, "42601",
                                "there is no label \"%s\" attached to any block or loop enclosing "
                                "this statement",
                                label));
    }
    if (!is_exit && !n->is_loop) {
        return pl_at(
            c, first,
            status_sql(INVALID, "42601", "block label \"%s\" cannot be used in CONTINUE", label));
    }
    *out = n;
    return NULL;
}

static struct status *exit_statement(struct compiler *c)
{
    bool is_exit = pl_token_is(c->token++, "exit");
    struct pl_name *label = NULL;
    int test = -1;
    c->where = is_exit ? "at EXIT" : "at CONTINUE";
    TRY(find_label(c, is_exit, &label));
    ASSERT(label != NULL);
    if (pl_take(c, "when")) {
        struct pl_site *condition = NULL;
        TRY(pl_read_value(c, ";", TYPE_BOOL, &condition));
        test = emit_test(c, condition);
    }
    if (is_exit) {
        emit_jump(c, label->depth, &label->exits);
    } else {
        emit_jump(c, label->body_depth, &label->continues);
    }
    patch(c, test);
    return NULL;
}

/* ---- blocks ---- */

static struct status *conditions(struct compiler *c, struct pl_condition **out)
{
    do {
        const char *name = NULL, *sqlstate = NULL;
        if (pl_take(c, "sqlstate")) {
            TRY(pl_take_sqlstate(c, &sqlstate));
        } else if (!pl_take(c, "others")) {
            TRY(pl_take_name(c, &name));
            TRY(pl_condition_named(name, &sqlstate));
        }
        for (int i = 1;; i++) {
            *out = ARENA_NEW(c->a, struct pl_condition);
            (*out)->sqlstate = sqlstate;
            out = &(*out)->next;
            sqlstate = name != NULL ? pl_condition_code(name, i) : NULL;
            if (sqlstate == NULL) {
                break;
            }
        }
    } while (pl_take(c, "or"));
    return pl_need(c, "then");
}

/* A handler runs at the depth of the body, with the caught error in the nest. */
static struct status *handlers(struct compiler *c, int begin, struct pl_name *block)
{
    struct pl_variable *sqlstate = pl_declare(c, "sqlstate", pl_type_of(TYPE_TEXT));
    struct pl_variable *message = pl_declare(c, "sqlerrm", pl_type_of(TYPE_TEXT));
    struct pl_handler *first = NULL, **next = &first;
    sqlstate->is_constant = message->is_constant = true;
    do {
        TRY(pl_need(c, "when"));
        *next = ARENA_NEW(c->a, struct pl_handler);
        (*next)->start = next_number(c);
        TRY(conditions(c, &(*next)->conditions));
        TRY(statements(c));
        emit_jump(c, block->depth, &block->exits);
        next = &(*next)->next;
    } while (pl_token_is(c->token, "when"));
    emitted(c, begin)->op = PL_TRY;
    emitted(c, begin)->handlers = first;
    emitted(c, begin)->variable = sqlstate;
    return NULL;
}

static struct status *block(struct compiler *c, const char *label)
{
    struct pl_name *scope = pl_open_scope(c, label, false);
    if (pl_token_is(c->token, "declare")) {
        TRY(pl_declarations(c));
    }
    c->statement_line = pl_line(c);
    c->where = "during statement block entry";
    TRY(pl_need(c, "begin"));
    int begin = pl_emit(c, (struct pl_instruction){.op = PL_JUMP, .depth = c->depth});
    emitted(c, begin)->jump = begin + 1; /* until it turns out that the block has handlers */
    nest_deeper(c);
    TRY(statements(c));
    if (pl_take(c, "exception")) {
        emit_jump(c, scope->depth, &scope->exits);
        TRY(handlers(c, begin, scope));
    }
    c->depth--;
    TRY(pl_need(c, "end"));
    patch(c, scope->exits);
    return end_label(c, label);
}

/* ---- branches ---- */

/* Emits a test and the statements behind its THEN. */
static struct status *branch(struct compiler *c, struct pl_site *condition, int *io_ends)
{
    int line = c->statement_line, test = emit_test(c, condition);
    const char *where = c->where;
    TRY(pl_need(c, "then"));
    TRY(statements(c));
    c->statement_line = line;
    c->where = where;
    if (!pl_token_is(c->token, "end") || pl_token_is(c->token + 1, "case")) {
        emit_jump(c, c->depth, io_ends);
    }
    patch(c, test);
    return NULL;
}

static struct status *if_statement(struct compiler *c)
{
    int ends = -1;
    c->where = "at IF";
    do {
        struct pl_site *condition = NULL;
        TRY(pl_read_value(c, "then", TYPE_BOOL, &condition));
        TRY(branch(c, condition, &ends));
    } while (pl_take(c, "elsif elseif"));
    if (pl_take(c, "else")) {
        TRY(statements(c));
    }
    patch(c, ends);
    TRY(pl_need(c, "end"));
    return pl_need(c, "if");
}

static struct status *case_condition(struct compiler *c, const struct pl_variable *value,
                                     struct pl_site **out)
{
    const struct slice *first = c->token, *end = NULL;
    if (value == NULL) {
        return pl_read_value(c, "then", TYPE_BOOL, out);
    }
    TRY(pl_find(c, "then", PL_EXPRESSION, &end));
    if (end == first) {
        return pl_syntax_error(c, "missing expression");
    }
    c->token = end;
    const char *prefix = arena_printf(c->a, "SELECT \"%s\" IN (", value->name);
    const char *list = arena_printf(c->a, "%s)", pl_text(c, first, end));
    TRY(pl_site_of(c, first, prefix, list, PL_EXPRESSION, out));
    pl_site_show(*out, arena_printf(c->a, "%s%s", prefix + strlen("SELECT "), list));
    (*out)->wanted = TYPE_BOOL;
    return NULL;
}

static struct status *case_statement(struct compiler *c)
{
    struct pl_variable *value = NULL;
    int ends = -1;
    c->where = "at CASE";
    if (!pl_token_is(c->token, "when")) {
        struct pl_site *sql = NULL;
        TRY(pl_read(c, "when", PL_EXPRESSION, &sql));
        value = pl_declare(c, arena_printf(c->a, "__Case__Variable_%d__", c->program->nslots),
                           pl_type_of(TYPE_RECORD));
        value->is_case = true;
        pl_emit(c, (struct pl_instruction){.op = PL_CASE_VALUE, .sql = sql, .variable = value});
    }
    while (pl_take(c, "when")) {
        struct pl_site *condition = NULL;
        TRY(case_condition(c, value, &condition));
        TRY(branch(c, condition, &ends));
    }
    if (pl_take(c, "else")) {
        TRY(statements(c));
    } else {
        pl_emit(c, (struct pl_instruction){.op = PL_CASE_MISSED});
    }
    patch(c, ends);
    TRY(pl_need(c, "end"));
    return pl_need(c, "case");
}

/* ---- loops ---- */

/* From LOOP to END LOOP. What is emitted next is where CONTINUE leads. */
static struct status *loop_body(struct compiler *c, const struct pl_name *scope)
{
    int line = c->statement_line;
    const char *where = c->where;
    TRY(pl_need(c, "loop"));
    TRY(statements(c));
    c->statement_line = line;
    c->where = where;
    patch(c, scope->continues);
    TRY(pl_need(c, "end"));
    return pl_need(c, "loop");
}

static struct status *while_loop(struct compiler *c, struct pl_name *scope)
{
    int start = next_number(c);
    c->where = "at LOOP";
    if (pl_take(c, "while")) {
        struct pl_site *condition = NULL;
        c->where = "at WHILE";
        TRY(pl_read_value(c, "loop", TYPE_BOOL, &condition));
        scope->exits = emit_test(c, condition);
    }
    TRY(loop_body(c, scope));
    pl_emit(c, (struct pl_instruction){.op = PL_JUMP, .jump = start});
    return NULL;
}

static struct status *counted_loop(struct compiler *c, struct pl_name *scope,
                                   struct pl_instruction open, enum pl_op next)
{
    open.jump = -1;
    open.depth = c->depth;
    int begin = pl_emit(c, open);
    nest_deeper(c);
    scope->body_depth = c->depth;
    TRY(loop_body(c, scope));
    patch(c, begin);
    open.op = next;
    open.jump = begin + 1;
    pl_emit(c, open);
    c->depth--;
    return NULL;
}

/* Reads the targets that begin at `first`, which has been passed already. */
static struct status *loop_targets(struct compiler *c, const struct slice *first,
                                   const char *otherwise, struct pl_targets *out)
{
    const struct slice *next = c->token;
    struct pl_place place;
    c->token = first;
    const struct slice *end = pl_peek_place(c, &place);
    if (place.variable == NULL && end == first + 1 && !pl_token_is(end, ",")) {
        return pl_at(c, first, status_sql(INVALID, "42601", "%s", otherwise));
    }
    TRY(pl_take_targets(c, out));
    if (!pl_token_is(c->token, "in slice")) {
        return pl_syntax_error(c, "syntax error");
    }
    c->token = next;
    return NULL;
}

/* The variable that an integer loop or a cursor loop declares. `in` is the word behind it. */
static struct status *own_variable(struct compiler *c, const struct slice *first,
                                   const struct slice *in, type_oid type, struct pl_variable **out)
{
    const char *name = pl_token_name(c, first);
    if (in != first + 1 || name == NULL) {
        return pl_at(c, first,
                     status_sql(INVALID, "42601", "%s FOR loop must have only one target variable",
                                type == TYPE_INT4 ? "integer" : "cursor"));
    }
    *out = pl_declare(c, name, pl_type_of(type));
    return NULL;
}

static struct status *range_loop(struct compiler *c, struct pl_name *scope,
                                 const struct slice *first, const struct slice *in)
{
    struct pl_instruction open = {.op = PL_RANGE_OPEN,
                                  .is_reverse = pl_token_is(in + 1, "reverse")};
    c->where = "at FOR with integer loop variable";
    TRY(pl_read_value(c, "..", TYPE_INT4, &open.sql));
    c->token++;
    TRY(pl_read_value(c, "by loop", TYPE_INT4, &open.sql->next));
    if (pl_take(c, "by")) {
        TRY(pl_read_value(c, "loop", TYPE_INT4, &open.sql->next->next));
    }
    TRY(own_variable(c, first, in, TYPE_INT4, &open.variable));
    return counted_loop(c, scope, open, PL_RANGE_NEXT);
}

static struct status *cursor_loop(struct compiler *c, struct pl_name *scope,
                                  const struct slice *first, const struct slice *in)
{
    struct pl_instruction open = {.op = PL_ROWS_OPEN};
    struct pl_place cursor;
    const struct slice *end = pl_peek_place(c, &cursor);
    c->where = "at FOR over cursor";
    if (cursor.variable->cursor == NULL) {
        return pl_at(
            c, c->token,
            status_sql(INVALID, "42601", "cursor FOR loop must use a bound cursor variable"));
    }
    c->token = end;
    TRY(pl_cursor_arguments(c, cursor.variable));
    open.variable = cursor.variable;
    open.query.sql = cursor.variable->cursor->query;
    open.targets = (struct pl_targets){.n = 1, .v = ARENA_NEW(c->a, struct pl_place)};
    TRY(own_variable(c, first, in, TYPE_RECORD, &open.targets.v->variable));
    return counted_loop(c, scope, open, PL_ROWS_NEXT);
}

static struct status *for_loop(struct compiler *c, struct pl_name *scope)
{
    const struct slice *first = c->token, *end = NULL;
    struct pl_place cursor;
    do {
        const char *name = NULL;
        TRY(pl_take_name(c, &name));
    } while (pl_take(c, ", ."));
    const struct slice *in = c->token;
    TRY(pl_need(c, "in"));
    pl_peek_place(c, &cursor);
    if (cursor.variable != NULL && cursor.variable->type.oid == TYPE_REFCURSOR) {
        return cursor_loop(c, scope, first, in);
    }
    if (!pl_token_is(c->token, "execute")) {
        bool is_reverse = pl_take(c, "reverse");
        TRY(pl_find(c, ".. loop", PL_EXPRESSION, &end));
        if (pl_token_is(end, "..")) {
            return range_loop(c, scope, first, in);
        }
        if (is_reverse) {
            return pl_at(c, in + 1,
                         status_sql(INVALID, "42601", "cannot specify REVERSE in query FOR loop"));
        }
    }
    struct pl_instruction open = {.op = PL_ROWS_OPEN};
    TRY(pl_read_query(c, "loop", &open.query));
    c->where = open.query.is_dynamic ? "at FOR over EXECUTE statement" : "at FOR over SELECT rows";
    TRY(loop_targets(c, first,
                     "loop variable of loop over rows must be a record variable or list of scalar "
                     "variables",
                     &open.targets));
    return counted_loop(c, scope, open, PL_ROWS_NEXT);
}

static struct status *foreach_loop(struct compiler *c, struct pl_name *scope)
{
    struct pl_instruction open = {.op = PL_ARRAY_OPEN};
    c->where = "at FOREACH over array";
    TRY(loop_targets(c, c->token,
                     "loop variable of FOREACH must be a known variable or list of variables",
                     &open.targets));
    TRY(pl_take_targets(c, &open.targets));
    if (pl_take(c, "slice")) {
        if (c->token->len == 0 || c->token->len > 9 || !isdigit(c->token->data[0])) {
            return pl_syntax_error(c, "syntax error");
        }
        open.count = strtol((const char *)c->token++->data, NULL, 10);
    }
    TRY(pl_need(c, "in"));
    TRY(pl_need(c, "array"));
    TRY(pl_read(c, "loop", PL_EXPRESSION, &open.sql));
    return counted_loop(c, scope, open, PL_ARRAY_NEXT);
}

static struct status *loop(struct compiler *c, const char *label)
{
    struct pl_name *scope = pl_open_scope(c, label, true);
    if (pl_take(c, "for")) {
        TRY(for_loop(c, scope));
    } else if (pl_take(c, "foreach")) {
        TRY(foreach_loop(c, scope));
    } else {
        TRY(while_loop(c, scope));
    }
    patch(c, scope->exits);
    return end_label(c, label);
}

/* ---- statements ---- */

static struct status *take_label(struct compiler *c, const char **out)
{
    *out = NULL;
    if (!pl_take(c, "<<")) {
        return NULL;
    }
    TRY(pl_take_name(c, out));
    return pl_need(c, ">>");
}

static struct status *statement(struct compiler *c)
{
    const char *label = NULL;
    TRY(take_label(c, &label));
    c->statement_line = pl_line(c);
    if (pl_token_is(c->token, "loop while for foreach")) {
        return loop(c, label);
    }
    if (label != NULL || pl_token_is(c->token, "declare begin")) {
        return block(c, label);
    }
    if (pl_take(c, "if")) {
        return if_statement(c);
    }
    if (pl_take(c, "case")) {
        return case_statement(c);
    }
    if (pl_token_is(c->token, "exit continue") && !pl_token_is(c->token + 1, ":= = [ .")) {
        return exit_statement(c);
    }
    return pl_simple_statement(c);
}

static bool ends_statements(const struct slice *t)
{
    return t->len == 0 || pl_token_is(t, "end else when") ||
           (pl_token_is(t, "elsif elseif exception") && !pl_token_is(t + 1, ":= ="));
}

static struct status *statements(struct compiler *c)
{
    struct pl_name *scope = c->scope;
    if (++c->nesting > PL_DEPTH_MAX) {
        return status_sql(LIMIT, "54001", "PL/pgSQL statements may nest %d levels deep",
                          PL_DEPTH_MAX);
    }
    while (!ends_statements(c->token)) {
        TRY(pl_share(c));
        TRY(statement(c));
        TRY(pl_need(c, ";"));
        c->scope = scope;
    }
    c->nesting--;
    return NULL;
}

/* ---- the body ---- */

static struct status *option(struct compiler *c)
{
    struct pl_program *p = c->program;
    if (pl_take(c, "option")) {
        return pl_need(c, "dump");
    }
    if (pl_take(c, "print_strict_params")) {
        const char *value = NULL;
        TRY(pl_take_name(c, &value));
        p->prints_strict_params = strcmp(value, "on") == 0;
        if (!p->prints_strict_params && strcmp(value, "off") != 0) {
            return status_sql(INVALID, "XX000", "unrecognized print_strict_params option %s",
                              value);
        }
        return NULL;
    }
    TRY(pl_need(c, "variable_conflict"));
    if (pl_take(c, "use_variable")) {
        p->conflict = VARIABLE_WINS;
    } else if (pl_take(c, "use_column")) {
        p->conflict = VARIABLE_COLUMN_WINS;
    } else {
        p->conflict = VARIABLE_AMBIGUOUS;
        return pl_need(c, "error");
    }
    return NULL;
}

static void *keep(struct arena *a, const struct buf *b)
{
    void *copy = arena_alloc(a, b->len);
    memcpy(copy, b->data, b->len);
    return copy;
}

static struct status *body(struct compiler *c)
{
    struct pl_program *p = c->program;
    const char *label = NULL;
    pl_declare_parameters(c);
    const struct pl_name *function = c->scope;
    while (function->variable != NULL) {
        function = function->outer;
    }
    while (pl_take(c, "#")) {
        TRY(option(c));
    }
    TRY(take_label(c, &label));
    TRY(block(c, label));
    pl_take(c, ";");
    if (c->token->len > 0) {
        return pl_syntax_error(c, "syntax error");
    }
    patch(c, function->exits);
    c->statement_line = 0;
    c->where = NULL;
    bool needs_value = p->result.oid != TYPE_VOID && p->noutputs == 0 && !p->returns_set;
    pl_emit(c, (struct pl_instruction){.op = needs_value ? PL_END : PL_RETURN});
    p->ninstructions = next_number(c);
    p->code = keep(c->a, &c->code);
    p->variables = (struct pl_variable **)keep(c->a, &c->variables);
    return NULL;
}

static int line_at(const char *text, int position)
{
    int line = 1;
    for (; *text != '\0' && position > 1; text++) {
        line += *text == '\n';
        position -= ((uint8_t)text[1] & 0xC0) != 0x80;
    }
    return line;
}

struct status *pl_compile(struct fiber *f, const struct pl_source *source, struct pl_program **out,
                          int *out_line)
{
    SCOPED_ARENA(tokens);
    struct arena *a = arena_create(0);
    struct pl_program *p = ARENA_NEW(a, struct pl_program);
    *p = (struct pl_program){.arena = a,
                             .refs = 1,
                             .kind = source->kind,
                             .signature = arena_strdup(a, source->signature),
                             .result = pl_type_of_field(&source->result),
                             .returns_set = source->returns_set,
                             .conflict = source->conflict,
                             .prints_strict_params = source->prints_strict_params};
    struct compiler c = {.f = f,
                         .source = source,
                         .program = p,
                         .a = a,
                         .counted = (const uint8_t *)source->text,
                         .line = 1};
    struct status *st = parse_tokens(tokens, source->text, &c.token);
    if (st == NULL) {
        st = body(&c);
    }
    buf_deinit(&c.code);
    buf_deinit(&c.variables);
    if (st == NULL) {
        *out = p;
        return NULL;
    }
    *out_line = c.token != NULL ? pl_line(&c) : line_at(source->text, st->position);
    arena_destroy(a);
    return st;
}
