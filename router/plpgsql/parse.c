/*
 * The text of a block to its tree, by recursive descent over the tokens of SQL's scanner. What lies
 * between the words of PL/pgSQL is cut out and given to SQL's parser; the names in it that are
 * variables are noted at once, since scopes are known only here.
 */
#include "tree.h"

#include "ddl/ddl.h"

#include <ctype.h>
#include <strings.h>

struct parser {
    struct fiber *f;
    struct arena *a;
    const struct slice *token; /* the next one; the last is empty */
    const uint8_t *counted;    /* lines are counted up to here */
    int line, slots, depth, loops;
    const struct pl_variable *scope;
};

static struct status *statements(struct parser *p, struct pl_statement **out);

/* ---- tokens ---- */

/* words: with spaces between them. */
static bool is_among(const struct slice *token, const char *words)
{
    for (const char *w = words; *w != '\0'; w += *w == ' ') {
        size_t n = strcspn(w, " ");
        if (n == token->len && strncasecmp(w, (const char *)token->data, n) == 0) {
            return true;
        }
        w += n;
    }
    return false;
}

static bool take(struct parser *p, const char *words)
{
    bool is = is_among(p->token, words);
    p->token += is;
    return is;
}

static struct status *syntax_error(const struct parser *p)
{
    return p->token->len == 0 ? status_sql(INVALID, "42601", "syntax error at end of input")
                              : status_sql(INVALID, "42601", "syntax error at or near \"%.*s\"",
                                           (int)p->token->len, p->token->data);
}

static struct status *need(struct parser *p, const char *words)
{
    return take(p, words) ? NULL : syntax_error(p);
}

static struct status *refused(const char *what, const char *instead)
{
    return status_hint(status_new(UNSUPPORTED, "%s is not supported in DO", what), "%s", instead);
}

/* The next token as a name; NULL: it is none. */
static const char *peek_name(const struct parser *p)
{
    const uint8_t *t = p->token->data;
    size_t len = p->token->len, n = 0;
    bool is_quoted = len > 2 && t[0] == '"';
    if (len == 0 || t[len - 1] == '\'' ||
        !(is_quoted || isalpha(t[0]) || t[0] == '_' || t[0] >= 0x80)) {
        return NULL;
    }
    char *name = arena_zalloc(p->a, len + 1);
    for (size_t i = is_quoted; i < len - is_quoted; i += 1 + (t[i] == '"')) {
        name[n++] = (char)(is_quoted ? t[i] : tolower(t[i]));
    }
    return name;
}

static struct status *take_name(struct parser *p, const char **out)
{
    *out = peek_name(p);
    TRY(*out == NULL ? syntax_error(p) : NULL);
    p->token++;
    return NULL;
}

/* The first of the words outside of parentheses and CASE, or the end of the statement. */
static const struct slice *find(const struct slice *t, const char *words)
{
    int parentheses = 0, cases = 0;
    for (; t->len > 0; t++) {
        if (parentheses == 0 && (is_among(t, ";") || (cases == 0 && is_among(t, words)))) {
            break;
        }
        parentheses += is_among(t, "( [") - is_among(t, ") ]");
        cases += is_among(t, "case") - (cases > 0 && is_among(t, "end"));
    }
    return t;
}

static const char *text_until(struct parser *p, const struct slice *end)
{
    const uint8_t *from = p->token->data;
    p->token = end;
    return arena_strndup(p->a, from, (size_t)(end->data - from));
}

/* ---- variables ---- */

static struct pl_variable *declare(struct parser *p, const char *name)
{
    struct pl_variable *v = ARENA_NEW(p->a, struct pl_variable);
    *v = (struct pl_variable){.outer = p->scope, .name = name, .slot = p->slots++};
    p->scope = v;
    return v;
}

static const struct pl_variable *variable_named(const struct parser *p, const char *name)
{
    const struct pl_variable *v = name != NULL ? p->scope : NULL;
    while (v != NULL && strcmp(v->name, name) != 0) {
        v = v->outer;
    }
    return v;
}

static struct pl_target *target_of(struct parser *p, const struct pl_variable *v)
{
    struct pl_target *t = ARENA_NEW(p->a, struct pl_target);
    t->variable = v;
    return t;
}

static struct status *targets(struct parser *p, struct pl_target **out)
{
    do {
        const char *name;
        TRY(take_name(p, &name));
        const struct pl_variable *v = variable_named(p, name);
        if (v == NULL) {
            return status_sql(INVALID, "42601", "\"%s\" is not a known variable", name);
        }
        if (v->is_constant) {
            return status_sql(INVALID, "22005", "variable \"%s\" is declared CONSTANT", name);
        }
        if (is_among(p->token, ". [")) {
            return refused("assignment to a field or an element", "Assign the whole value.");
        }
        *out = target_of(p, v);
        out = &(*out)->next;
    } while (take(p, ","));
    return NULL;
}

/* ---- SQL ---- */

struct use_search {
    const struct parser *p;
    struct buf names, uses, key;
};

static struct status *see_name(ProtobufCMessage *m, void *ctx)
{
    struct use_search *s = ctx;
    const PgQuery__ColumnRef *ref = (const PgQuery__ColumnRef *)m;
    if (m->descriptor != &pg_query__column_ref__descriptor ||
        ref->fields[ref->n_fields - 1]->node_case != PG_QUERY__NODE__NODE_STRING) {
        return NULL;
    }
    const struct pl_variable *v = variable_named(s->p, node_string(ref->fields[0]));
    if (v != NULL && v->is_record && ref->n_fields == 1) {
        return refused("a record variable as a whole", "Name its fields.");
    }
    if (v != NULL && ref->n_fields == (v->is_record ? 2U : 1U)) {
        buf_put(&s->names, &ref, sizeof(void *));
        buf_put(&s->uses, &v, sizeof(void *));
        buf_put_u32(&s->key, (uint32_t)ref->location);
    }
    return NULL;
}

static void *keep(struct arena *a, struct buf *b)
{
    void *copy = arena_alloc(a, b->len + sizeof(void *));
    if (b->len > 0) {
        memcpy(copy, b->data, b->len);
    }
    buf_deinit(b);
    return copy;
}

static void free_parsed(void *parsed)
{
    parsed_free(parsed);
}

static struct status *sql_of(struct parser *p, const char *text, struct pl_sql **out)
{
    struct pl_sql *q = ARENA_NEW(p->a, struct pl_sql);
    *out = q;
    TRY(arena_reserve(p->a, strlen(text)));
    TRY(parse_sql(p->f, slice_str(text), &q->parsed));
    arena_on_free(p->a, free_parsed, q->parsed);
    TRY(parsed_count(q->parsed) != 1 ? syntax_error(p) : NULL);
    struct use_search s = {.p = p};
    buf_put(&s.key, text, strlen(text) + 1); /* no text of a client has the NUL */
    struct status *st = parsed_kind(q->parsed, 0) == STMT_QUERY
                            ? tree_each((ProtobufCMessage *)parsed_node(q->parsed, 0), see_name, &s)
                            : NULL;
    q->nuses = (int)(s.uses.len / sizeof(void *));
    q->cache_key.len = s.key.len;
    q->cache_key.data = keep(p->a, &s.key);
    q->names = keep(p->a, &s.names);
    q->uses = keep(p->a, &s.uses);
    return st;
}

/* Up to one of the words, which is left. */
static struct status *expression(struct parser *p, const char *words, struct pl_sql **out)
{
    const struct slice *end = find(p->token, words);
    TRY(end == p->token ? syntax_error(p) : NULL);
    return sql_of(p, arena_printf(p->a, "SELECT %s", text_until(p, end)), out);
}

static struct status *expressions(struct parser *p, struct pl_sql **out)
{
    do {
        TRY(expression(p, ", using into loop", out));
        out = &(*out)->next;
    } while (take(p, ","));
    return NULL;
}

static struct status *into_clause(struct parser *p, struct pl_statement *s)
{
    if (s->targets != NULL || !take(p, "into")) {
        return NULL;
    }
    s->is_strict = take(p, "strict");
    return targets(p, &s->targets);
}

static struct status *sql_statement(struct parser *p, struct pl_statement *s)
{
    const struct slice *into = find(p->token, "into");
    while (is_among(into, "into") && is_among(into - 1, "insert merge")) {
        into = find(into + 1, "into");
    }
    const char *before = text_until(p, into);
    TRY(into_clause(p, s));
    return sql_of(p, arena_printf(p->a, "%s%s", before, text_until(p, find(p->token, ""))),
                  &s->sql);
}

static struct status *execute(struct parser *p, struct pl_statement *s)
{
    s->is_dynamic = true;
    TRY(expression(p, "into using loop", &s->sql));
    TRY(into_clause(p, s));
    TRY(take(p, "using") ? expressions(p, &s->arguments) : NULL);
    return into_clause(p, s);
}

static struct status *perform(struct parser *p, struct pl_statement *s)
{
    return expression(p, "", &s->sql);
}

/* ---- blocks ---- */

static struct status *new_statement(struct parser *p, enum pl_kind kind, struct pl_statement **out)
{
    for (; p->counted < p->token->data; p->counted++) {
        p->line += *p->counted == '\n';
    }
    *out = ARENA_NEW(p->a, struct pl_statement);
    **out = (struct pl_statement){.kind = kind, .line = p->line};
    TRY(arena_reserve(p->a, sizeof(**out)));
    return p->slots <= PL_VARIABLES_MAX
               ? NULL
               : status_sql(LIMIT, "54000", "DO may have %d variables", PL_VARIABLES_MAX);
}

static struct status *type_name(struct parser *p, const PgQuery__TypeName **out)
{
    const struct slice *end = find(p->token, ":= = default not % collate cursor for");
    if (is_among(end, "% collate cursor for")) {
        return refused("a declaration with %TYPE, %ROWTYPE, COLLATE, CURSOR or ALIAS",
                       "Name a type, or use a record and FOR.");
    }
    struct pl_sql *q;
    TRY(sql_of(p, arena_printf(p->a, "PREPARE p (%s) AS SELECT", text_until(p, end)), &q));
    const PgQuery__PrepareStmt *s =
        ((const PgQuery__Node *)parsed_node(q->parsed, 0))->prepare_stmt;
    *out = s->argtypes[0]->type_name;
    return s->n_argtypes == 1 ? NULL : syntax_error(p);
}

static struct status *declaration(struct parser *p, struct pl_statement *s)
{
    const char *name;
    const PgQuery__TypeName *type = NULL;
    TRY(take_name(p, &name));
    bool is_constant = take(p, "constant");
    TRY(take(p, "record") ? NULL : type_name(p, &type));
    bool not_null = take(p, "not");
    TRY(not_null ? need(p, "null") : NULL);
    TRY(take(p, ":= = default") ? expression(p, "", &s->sql) : NULL);
    struct pl_variable *v = declare(p, name); /* its own default does not see it */
    v->type = type;
    v->is_record = type == NULL;
    v->is_constant = is_constant;
    v->not_null = not_null;
    s->targets = target_of(p, v);
    return need(p, ";");
}

/* A name, or SQLSTATE '23505'. */
static struct status *condition(struct parser *p, const char **out_name, const char **out_sqlstate)
{
    if (!take(p, "sqlstate")) {
        TRY(take_name(p, out_name));
        return pl_condition_named(*out_name, out_sqlstate);
    }
    bool is_five = p->token->len == 7 && p->token->data[0] == '\'';
    *out_name = *out_sqlstate = is_five ? arena_strndup(p->a, p->token->data + 1, 5) : "";
    p->token += is_five;
    return pl_is_sqlstate(*out_sqlstate) ? NULL
                                         : status_sql(INVALID, "42601", "invalid SQLSTATE code");
}

static struct status *handlers(struct parser *p, struct pl_statement *s)
{
    s->targets = target_of(p, declare(p, "sqlstate"));
    s->targets->next = target_of(p, declare(p, "sqlerrm"));
    for (struct pl_branch **b = &s->branches; take(p, "when"); b = &(*b)->next) {
        *b = ARENA_NEW(p->a, struct pl_branch);
        do {
            struct pl_condition *c = ARENA_NEW(p->a, struct pl_condition);
            const char *name;
            TRY(take(p, "others") ? NULL : condition(p, &name, &c->sqlstate));
            c->next = (*b)->conditions;
            (*b)->conditions = c;
        } while (take(p, "or"));
        TRY(need(p, "then"));
        TRY(statements(p, &(*b)->body));
    }
    return s->branches != NULL ? NULL : syntax_error(p);
}

/* Behind DECLARE or BEGIN. */
static struct status *block(struct parser *p, struct pl_statement *s)
{
    struct pl_statement **d = &s->declarations;
    for (p->token--; !take(p, "begin");) {
        if (!take(p, "declare")) {
            TRY(new_statement(p, PL_ASSIGN, d));
            TRY(declaration(p, *d));
            d = &(*d)->next;
        }
    }
    TRY(statements(p, &s->body));
    TRY(take(p, "exception") ? handlers(p, s) : NULL);
    return need(p, "end");
}

/* ---- control ---- */

static struct status *if_arms(struct parser *p, struct pl_statement *s)
{
    struct pl_branch **b = &s->branches;
    do {
        *b = ARENA_NEW(p->a, struct pl_branch);
        TRY(expression(p, "then", &(*b)->test));
        TRY(need(p, "then"));
        TRY(statements(p, &(*b)->body));
        b = &(*b)->next;
    } while (take(p, "elsif elseif"));
    if (take(p, "else")) {
        *b = ARENA_NEW(p->a, struct pl_branch);
        TRY(statements(p, &(*b)->body));
    }
    TRY(need(p, "end"));
    return need(p, "if");
}

static struct status *loop_body(struct parser *p, struct pl_statement *s)
{
    p->loops++;
    TRY(statements(p, &s->body));
    p->loops--;
    TRY(need(p, "end"));
    return need(p, "loop");
}

static struct status *loop_behind_expression(struct parser *p, struct pl_statement *s)
{
    TRY(expression(p, "loop", &s->sql));
    TRY(need(p, "loop"));
    return loop_body(p, s);
}

static struct status *for_range(struct parser *p, struct pl_statement *s)
{
    const char *name;
    s->kind = PL_FOR_RANGE;
    TRY(take_name(p, &name));
    TRY(need(p, "in"));
    s->is_reverse = take(p, "reverse");
    TRY(expression(p, "..", &s->arguments));
    TRY(need(p, ".."));
    TRY(expression(p, "by loop", &s->arguments->next));
    TRY(take(p, "by") ? expression(p, "loop", &s->arguments->next->next) : NULL);
    s->targets = target_of(p, declare(p, name));
    return NULL;
}

static struct status *for_loop(struct parser *p, struct pl_statement *s)
{
    const struct slice *end = find(p->token, ".. loop");
    if (is_among(end, "..")) {
        TRY(for_range(p, s));
    } else {
        TRY(targets(p, &s->targets));
        TRY(need(p, "in"));
        TRY(take(p, "execute") ? execute(p, s)
                               : sql_of(p, text_until(p, find(p->token, "loop")), &s->sql));
    }
    TRY(need(p, "loop"));
    return loop_body(p, s);
}

static struct status *foreach_loop(struct parser *p, struct pl_statement *s)
{
    TRY(targets(p, &s->targets));
    if (s->targets->next != NULL || is_among(p->token, "slice")) {
        return refused("FOREACH with SLICE or several variables", "Use FOR over a query.");
    }
    TRY(need(p, "in"));
    TRY(need(p, "array"));
    return loop_behind_expression(p, s);
}

static struct status *leave(struct parser *p, struct pl_statement *s)
{
    if (p->loops == 0) {
        return status_sql(INVALID, "42601", "%s",
                          s->kind == PL_EXIT
                              ? "EXIT cannot be used outside a loop, unless it has a label"
                              : "CONTINUE cannot be used outside a loop");
    }
    return take(p, "when") ? expression(p, "", &s->sql) : NULL;
}

/* ---- messages ---- */

static struct status *raise_options(struct parser *p, struct pl_sql **out)
{
    do {
        const char *name = peek_name(p);
        if (!take(p, "message detail hint errcode")) {
            return refused("this option of RAISE", "There are MESSAGE, DETAIL, HINT and ERRCODE.");
        }
        TRY(need(p, "= :="));
        TRY(expression(p, ",", out));
        (*out)->option = name;
        out = &(*out)->next;
    } while (take(p, ","));
    return NULL;
}

static struct status *raise_statement(struct parser *p, struct pl_statement *s)
{
    static const char *const levels[] = {"DEBUG", "LOG", "INFO", "NOTICE", "WARNING", "EXCEPTION"};
    if (is_among(p->token, ";")) {
        return NULL;
    }
    for (size_t i = 0; i < sizeof(levels) / sizeof(levels[0]); i++) {
        s->level = levels[i]; /* the last one, if none is named */
        if (take(p, levels[i])) {
            break;
        }
    }
    if (peek_name(p) == NULL) {
        TRY(expressions(p, &s->sql));
        s->arguments = s->sql->next;
    } else if (!is_among(p->token, "using")) {
        TRY(condition(p, &s->condition, &s->sqlstate));
    }
    return take(p, "using") ? raise_options(p, &s->options) : NULL;
}

static struct status *assertion(struct parser *p, struct pl_statement *s)
{
    TRY(expression(p, ",", &s->sql));
    return take(p, ",") ? expression(p, "", &s->arguments) : NULL;
}

static struct status *diagnostics(struct parser *p, struct pl_statement *s)
{
    take(p, "current");
    if (take(p, "diagnostics")) {
        TRY(targets(p, &s->targets));
        if (take(p, "= :=") && take(p, "row_count")) {
            return NULL;
        }
    }
    return refused("GET DIAGNOSTICS of anything but ROW_COUNT", "There are SQLSTATE and SQLERRM.");
}

/* ---- statements ---- */

static const struct {
    const char *words;
    enum pl_kind kind;
    struct status *(*rest)(struct parser *p, struct pl_statement *s);
} kinds[] = {
    {"declare begin", PL_BLOCK, block}, {"if", PL_IF, if_arms},
    {"loop", PL_WHILE, loop_body},      {"while", PL_WHILE, loop_behind_expression},
    {"for", PL_FOR_ROWS, for_loop},     {"foreach", PL_FOREACH, foreach_loop},
    {"exit", PL_EXIT, leave},           {"continue", PL_CONTINUE, leave},
    {"return", PL_RETURN, NULL},        {"raise", PL_RAISE, raise_statement},
    {"assert", PL_ASSERT, assertion},   {"execute", PL_SQL, execute},
    {"perform", PL_PERFORM, perform},   {"get", PL_ROW_COUNT, diagnostics},
    {"commit", PL_COMMIT, NULL},        {"null", PL_NULL, NULL},
};

static struct status *statement(struct parser *p, struct pl_statement **out)
{
    TRY(new_statement(p, PL_SQL, out));
    struct pl_statement *s = *out;
    if (is_among(p->token + 1, ":= = . [")) {
        s->kind = PL_ASSIGN;
        TRY(targets(p, &s->targets));
        p->token++;
        return expression(p, "", &s->sql);
    }
    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        if (take(p, kinds[i].words)) {
            s->kind = kinds[i].kind;
            return kinds[i].rest != NULL ? kinds[i].rest(p, s) : NULL;
        }
    }
    return take(p, "<<")                      ? refused("a label", "Leave loops one at a time.")
           : take(p, "case")                  ? refused("the CASE statement", "Use IF and ELSIF.")
           : take(p, "open fetch move close") ? refused("a cursor", "Use FOR over the query.")
           : take(p, "rollback")              ? refused("ROLLBACK", "Use RAISE and EXCEPTION.")
                                              : sql_statement(p, s);
}

static struct status *statements(struct parser *p, struct pl_statement **out)
{
    const struct pl_variable *scope = p->scope;
    if (++p->depth > PL_DEPTH_MAX) {
        return status_sql(LIMIT, "54001", "DO may nest %d levels deep", PL_DEPTH_MAX);
    }
    while (p->token->len > 0 && !is_among(p->token, "end else elsif elseif exception when")) {
        TRY(statement(p, out));
        TRY(need(p, ";"));
        p->scope = scope;
        out = &(*out)->next;
    }
    p->depth--;
    return NULL;
}

struct status *pl_parse(struct fiber *f, struct arena *a, const char *text,
                        struct pl_statement **out, int *out_slots)
{
    struct parser p = {.f = f, .a = a, .counted = (const uint8_t *)text, .line = 1};
    TRY(parse_tokens(a, text, &p.token));
    declare(&p, "found");
    TRY(is_among(p.token, "declare begin <<") ? statement(&p, out) : syntax_error(&p));
    take(&p, ";");
    *out_slots = p.slots;
    return p.token->len == 0 ? NULL : syntax_error(&p);
}
