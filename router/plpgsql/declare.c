/* Scopes, the variables in them, and the DECLARE section. */
#include "compiler.h"

#include "catalog/collation.h"

#include "base/check.h"
#include "session/routine/inner.h"

/* ---- scopes ---- */

static struct pl_name *add_name(struct compiler *c, const char *name, struct pl_variable *v)
{
    struct pl_name *n = ARENA_NEW(c->a, struct pl_name);
    *n = (struct pl_name){.outer = c->scope, .name = name, .variable = v};
    c->scope = n;
    return n;
}

struct pl_name *pl_open_scope(struct compiler *c, const char *label, bool is_loop)
{
    struct pl_name *n = add_name(c, label != NULL ? label : "", NULL);
    n->is_loop = is_loop;
    n->depth = n->body_depth = c->depth;
    n->exits = n->continues = -1;
    return n;
}

struct pl_variable *pl_declare(struct compiler *c, const char *name, struct pl_type type)
{
    struct pl_variable *v = ARENA_NEW(c->a, struct pl_variable);
    *v = (struct pl_variable){.name = name, .slot = c->program->nslots++, .type = type};
    buf_put(&c->variables, (const void *)&v, sizeof(struct pl_variable *));
    add_name(c, name, v);
    return v;
}

/* Among the variables of one block, from `n` up to its label, at which *out_label is left. */
static struct pl_variable *in_block(const struct pl_name *n, const char *name, bool needs_fields,
                                    const struct pl_name **out_label)
{
    for (; n->variable != NULL; n = n->outer) {
        if (strcmp(n->name, name) == 0 && (!needs_fields || pl_is_record(n->variable))) {
            return n->variable;
        }
    }
    *out_label = n;
    return NULL;
}

struct pl_variable *pl_lookup(const struct compiler *c, const char *const *names, int n,
                              int *out_used)
{
    for (const struct pl_name *block = c->scope, *label = NULL; block != NULL;
         block = label->outer) {
        struct pl_variable *v = in_block(block, names[0], n > 1, &label);
        *out_used = 1;
        if (v == NULL && n > 1 && strcmp(label->name, names[0]) == 0) {
            v = in_block(block, names[1], n > 2, &label);
            *out_used = 2;
        }
        if (v != NULL) {
            v->is_used = true;
            return v;
        }
    }
    return NULL;
}

/* Up to three names with dots between them. Returns the token behind them. */
static const struct slice *peek_names(struct compiler *c, const char *names[3], int *out_n)
{
    const struct slice *t = c->token;
    int n = 0;
    while (n < 3 && (n == 0 || pl_token_is(t, ".")) &&
           (names[n] = pl_token_name(c, t + (n > 0))) != NULL) {
        t += 1 + (n > 0);
        n++;
    }
    *out_n = n;
    return t;
}

const struct slice *pl_peek_place(struct compiler *c, struct pl_place *out)
{
    const char *names[3];
    int n, used = 0;
    const struct slice *end = peek_names(c, names, &n);
    *out = (struct pl_place){.variable = n > 0 ? pl_lookup(c, names, n, &used) : NULL};
    if (out->variable == NULL) {
        return end;
    }
    if (n > used) {
        out->field = names[used++];
    }
    return c->token + 2 * (ptrdiff_t)used - 1;
}

static const char *dotted(struct compiler *c, const char *const *names, int n)
{
    const char *text = names[0];
    for (int i = 1; i < n; i++) {
        text = arena_printf(c->a, "%s.%s", text, names[i]);
    }
    return text;
}

struct status *pl_take_target(struct compiler *c, struct pl_place *out)
{
    const struct slice *end = pl_peek_place(c, out);
    if (out->variable == NULL) {
        const char *names[3];
        int n;
        peek_names(c, names, &n);
        if (n == 0) {
            return pl_syntax_error(c, "syntax error");
        }
        return pl_at(
            c, c->token,
            status_sql(INVALID, "42601", "\"%s\" is not a known variable", dotted(c, names, n)));
    }
    if (out->variable->is_constant) {
        return pl_at(c, c->token,
                     status_sql(INVALID, "22005", "variable \"%s\" is declared CONSTANT",
                                out->variable->name));
    }
    c->token = end;
    return NULL;
}

struct status *pl_take_targets(struct compiler *c, struct pl_targets *out)
{
    enum { TARGETS_MOST = 1024 };
    *out = (struct pl_targets){0};
    do {
        const struct slice *first = c->token;
        struct pl_place place;
        TRY(pl_take_target(c, &place));
        ASSERT(place.variable != NULL);
        bool is_row = place.field == NULL && pl_is_record(place.variable);
        if (is_row && out->n > 0) {
            return pl_at(c, first,
                         status_sql(INVALID, "42601", "\"%s\" is not a scalar variable",
                                    place.variable->name));
        }
        if (is_row && pl_token_is(c->token, ",")) {
            return pl_at(c, c->token,
                         status_sql(INVALID, "42601",
                                    "record variable cannot be part of multiple-item INTO list"));
        }
        if (out->n == TARGETS_MOST) {
            return pl_at(c, first, status_sql(LIMIT, "54000", "too many INTO variables specified"));
        }
        if ((out->n & (out->n - 1)) == 0) {
            size_t size = sizeof(*out->v) * (size_t)out->n;
            out->v = arena_grow(c->a, out->v, size, size * 2 + sizeof(*out->v));
        }
        out->v[out->n++] = place;
    } while (pl_take(c, ","));
    return NULL;
}

/* ---- parameters ---- */

static void declare_trigger_variables(struct compiler *c)
{
    static const struct {
        const char *name;
        type_oid type;
    } all[PL_TRIGGER_VARIABLES] = {
        [PL_NEW] = {"new", TYPE_RECORD},
        [PL_OLD] = {"old", TYPE_RECORD},
        [PL_TG_NAME] = {"tg_name", TYPE_NAME},
        [PL_TG_WHEN] = {"tg_when", TYPE_TEXT},
        [PL_TG_LEVEL] = {"tg_level", TYPE_TEXT},
        [PL_TG_OP] = {"tg_op", TYPE_TEXT},
        [PL_TG_RELID] = {"tg_relid", TYPE_OID},
        [PL_TG_RELNAME] = {"tg_relname", TYPE_NAME},
        [PL_TG_TABLE_NAME] = {"tg_table_name", TYPE_NAME},
        [PL_TG_TABLE_SCHEMA] = {"tg_table_schema", TYPE_NAME},
        [PL_TG_NARGS] = {"tg_nargs", TYPE_INT4},
        [PL_TG_ARGV] = {"tg_argv", TYPE_TEXT_ARRAY},
        [PL_NEW_XMIN] = {"", TYPE_XID},
        [PL_OLD_XMIN] = {"", TYPE_XID},
        [PL_NEW_VERSION] = {"", TYPE_XID},
        [PL_OLD_VERSION] = {"", TYPE_XID},
        [PL_NEW_HIDDEN_KEY] = {"", TYPE_INT8},
        [PL_OLD_HIDDEN_KEY] = {"", TYPE_INT8},
    };
    for (int i = 0; i < PL_TRIGGER_VARIABLES; i++) {
        pl_declare(c, all[i].name, pl_type_of(all[i].type));
    }
}

static struct pl_type collated(const struct compiler *c, struct pl_type type)
{
    if (c->source->collation != 0 && type_collation(type.oid) != 0) {
        type.collation = c->source->collation;
    }
    return type;
}

void pl_declare_parameters(struct compiler *c)
{
    const struct pl_source *source = c->source;
    struct pl_program *p = c->program;
    pl_open_scope(c, arena_strdup(c->a, source->name), false);
    if (source->kind == PL_TRIGGER) {
        declare_trigger_variables(c);
    } else if (source->kind == PL_EVENT_TRIGGER) {
        pl_declare(c, "tg_event", pl_type_of(TYPE_TEXT));
        pl_declare(c, "tg_tag", pl_type_of(TYPE_TEXT));
    }
    p->nparams = source->nparams;
    p->outputs = ARENA_ARRAY(c->a, int, source->nparams + 1);
    for (int i = 0; i < source->nparams; i++) {
        const struct type_field *param = &source->params[i];
        struct pl_variable *v =
            pl_declare(c, arena_printf(c->a, "$%d", i + 1), collated(c, pl_type_of_field(param)));
        if (param->name != NULL && param->name[0] != '\0') {
            v->name = arena_strdup(c->a, param->name);
            add_name(c, v->name, v);
        }
        if (source->modes[i] != PARAM_IN && source->modes[i] != PARAM_VARIADIC) {
            p->outputs[p->noutputs++] = v->slot;
        }
    }
    if (source->has_polymorphic_result && p->noutputs == 0) {
        pl_declare(c, "$0", p->result);
    }
    p->found_slot = pl_declare(c, "found", pl_type_of(TYPE_BOOL))->slot;
}

/* ---- types ---- */

static struct status *resolve(struct compiler *c, struct pl_type_name *name, struct pl_type *out)
{
    TRY(c->source->resolve(c->f, c->source, name));
    name->next = c->program->type_names;
    c->program->type_names = name;
    *out = name->type;
    return NULL;
}

/* name%TYPE or name%ROWTYPE, whose % is the token `percent`. */
static struct status *copied_type(struct compiler *c, const char *const *names, int n,
                                  const struct slice *percent, struct pl_type *out)
{
    struct pl_type_name *name = ARENA_NEW(c->a, struct pl_type_name);
    const struct slice *first = c->token;
    bool is_row = pl_token_is(percent + 1, "rowtype");
    int used = 0;
    const struct pl_variable *v = is_row ? NULL : pl_lookup(c, names, n, &used);
    c->token = percent + 2;
    if (v != NULL && used == n) {
        *out = v->type;
        return NULL;
    }
    if (is_row ? n > 2 : n == 1) {
        return pl_at(
            c, first,
            status_sql(INVALID, "42601", "invalid type name \"%s\"", pl_text(c, first, c->token)));
    }
    name->column = is_row ? NULL : names[--n];
    name->relation = names[--n];
    name->schema = n > 0 ? names[0] : NULL;
    return resolve(c, name, out);
}

/* [], [n] or ARRAY behind %TYPE or %ROWTYPE. The bounds mean nothing, as in SQL. */
static struct status *take_array_bounds(struct compiler *c, struct pl_type *io)
{
    const struct slice *first = c->token;
    pl_take(c, "array");
    while (pl_take(c, "[")) {
        c->token += c->token->len > 0 && c->token->data[0] >= '0' && c->token->data[0] <= '9';
        TRY(pl_need(c, "]"));
    }
    if (c->token == first || type_element(io->oid) != 0) {
        return NULL;
    }
    type_oid array = type_array(io->oid);
    if (array == 0) {
        return pl_at(c, first,
                     status_hint(status_new(UNSUPPORTED, "an array of this type is not supported"),
                                 "Write the name of the array type."));
    }
    io->oid = array;
    io->domain = io->domain != 0 ? type_array(io->domain) : 0;
    return NULL;
}

static struct status *take_type(struct compiler *c, struct pl_type *out)
{
    const char *names[3];
    int n, parentheses = 0;
    const struct slice *first = c->token, *end = peek_names(c, names, &n);
    if (n > 0 && pl_token_is(end, "%") && pl_token_is(end + 1, "type rowtype")) {
        TRY(copied_type(c, names, n, end, out));
        return take_array_bounds(c, out);
    }
    for (; !pl_token_is(c->token, "collate not = := default ;") &&
           (parentheses > 0 || !pl_token_is(c->token, ", )"));
         c->token++) {
        if (c->token->len == 0) {
            return pl_syntax_error(c, parentheses > 0 ? "mismatched parentheses"
                                                      : "incomplete data type declaration");
        }
        parentheses += pl_token_is(c->token, "(") - pl_token_is(c->token, ")");
    }
    if (c->token == first) {
        return pl_syntax_error(c, "missing data type declaration");
    }
    struct parsed *parsed = NULL;
    const char *text = pl_text(c, first, c->token);
    struct status *st =
        pl_parse_sql(c, first, "SELECT CAST(NULL AS ", arena_printf(c->a, "%s)", text), &parsed);
    TRY(status_context(st, "invalid type name \"%s\"", text));
    const PgQuery__Node *select = parsed_node(parsed, 0);
    const PgQuery__Node *cast = select->select_stmt->n_target_list == 1
                                    ? select->select_stmt->target_list[0]->res_target->val
                                    : select;
    if (cast->node_case != PG_QUERY__NODE__NODE_TYPE_CAST) {
        return pl_at(c, first, status_sql(INVALID, "42601", "invalid type name \"%s\"", text));
    }
    struct pl_type_name *name = ARENA_NEW(c->a, struct pl_type_name);
    name->name = cast->type_cast->type_name;
    st = resolve(c, name, out);
    return st != NULL && !st->is_static ? pl_at(c, first, st) : st;
}

static struct status *take_collation(struct compiler *c, struct pl_type *io)
{
    const char *names[3];
    int n;
    const struct slice *word = c->token;
    if (!pl_take(c, "collate")) {
        return NULL;
    }
    const struct slice *first = c->token, *end = peek_names(c, names, &n);
    struct parsed *parsed = NULL;
    if (n == 0) {
        return pl_syntax_error(c, "syntax error");
    }
    TRY(pl_parse_sql(c, first, "SELECT NULL COLLATE ", pl_text(c, first, end), &parsed));
    const PgQuery__Node *select = parsed_node(parsed, 0);
    struct pl_type_name *name = ARENA_NEW(c->a, struct pl_type_name);
    name->collate = select->select_stmt->target_list[0]->res_target->val->collate_clause;
    name->type = *io;
    c->token = end;
    struct status *st = resolve(c, name, io);
    return st != NULL && !st->is_static ? pl_at(c, word, st) : st;
}

static struct status *refuse_pseudo_type(const char *name, const struct pl_type *type)
{
    if (type->oid != TYPE_VOID && type->oid != TYPE_UNKNOWN && type->oid != TYPE_RECORD_ARRAY) {
        return NULL;
    }
    return status_new(UNSUPPORTED, "variable \"%s\" has pseudo-type %s", name,
                      type->oid == TYPE_RECORD_ARRAY ? "record[]" : type_find(type->oid)->name);
}

/* ---- DECLARE ---- */

static struct status *take_new_name(struct compiler *c, const char **out)
{
    const struct slice *first = c->token;
    const struct pl_name *label = NULL;
    int used;
    TRY(pl_take_name(c, out));
    if (in_block(c->scope, *out, false, &label) != NULL) {
        c->token = first;
        return pl_syntax_error(c, "duplicate declaration");
    }
    if (c->program->nslots >= PL_VARIABLES_MAX) {
        return status_sql(LIMIT, "54000", "a body may have %d variables", PL_VARIABLES_MAX);
    }
    if ((c->source->refuses_shadows || c->source->warns_of_shadows) &&
        pl_lookup(c, out, 1, &used) != NULL) {
        struct status *st = status_sql(
            INVALID, "42712", "variable \"%s\" shadows a previously defined variable", *out);
        if (c->source->refuses_shadows) {
            return pl_at(c, first, st);
        }
        c->source->warn(c->source, st);
    }
    return NULL;
}

static struct status *declare_alias(struct compiler *c, const char *name)
{
    const char *names[3];
    int n, used = 0;
    TRY(pl_need(c, "for"));
    const struct slice *end = peek_names(c, names, &n);
    if (n == 0) {
        return pl_syntax_error(c, "syntax error");
    }
    struct pl_variable *v = pl_lookup(c, names, n, &used);
    if (v == NULL) {
        return pl_at(
            c, c->token,
            status_sql(NOT_FOUND, "42704", "variable \"%s\" does not exist", dotted(c, names, n)));
    }
    c->token = end;
    add_name(c, name, v);
    return NULL;
}

struct status *pl_take_scroll(struct compiler *c, unsigned *out)
{
    if (pl_take(c, "no")) {
        *out = INNER_CURSOR_NO_SCROLL;
        return pl_need(c, "scroll");
    }
    *out = pl_take(c, "scroll") ? INNER_CURSOR_SCROLL : 0;
    return NULL;
}

static struct status *cursor_parameters(struct compiler *c, struct pl_cursor *cursor)
{
    do {
        const char *name = NULL;
        struct pl_type type = {0};
        TRY(take_new_name(c, &name));
        TRY(take_type(c, &type));
        size_t size = sizeof(struct pl_variable *) * (size_t)cursor->narguments;
        if ((cursor->narguments & (cursor->narguments - 1)) == 0) {
            cursor->arguments = (struct pl_variable **)arena_grow(
                c->a, (void *)cursor->arguments, size, size * 2 + sizeof(struct pl_variable *));
        }
        cursor->arguments[cursor->narguments++] = pl_declare(c, name, type);
    } while (pl_take(c, ","));
    return pl_need(c, ")");
}

static struct status *declare_cursor(struct compiler *c, const char *name)
{
    struct pl_cursor *cursor = ARENA_NEW(c->a, struct pl_cursor);
    struct pl_name *scope = c->scope;
    TRY(pl_take_scroll(c, &cursor->options));
    TRY(pl_need(c, "cursor"));
    pl_open_scope(c, name, false);
    if (pl_take(c, "(")) {
        TRY(cursor_parameters(c, cursor));
    }
    TRY(pl_need(c, "is for"));
    TRY(pl_read(c, ";", PL_STATEMENT, &cursor->query));
    cursor->query->is_cursor = true;
    c->scope = scope;
    struct pl_variable *v = pl_declare(c, name, pl_type_of(TYPE_REFCURSOR));
    v->cursor = cursor;
    pl_emit(c, (struct pl_instruction){.op = PL_CLEAR, .variable = v});
    return NULL;
}

static struct status *declare_variable(struct compiler *c, const char *name)
{
    struct pl_type type = {0};
    struct pl_site *initial = NULL;
    bool is_constant = pl_take(c, "constant");
    TRY(take_type(c, &type));
    type = collated(c, type);
    TRY(take_collation(c, &type));
    TRY(refuse_pseudo_type(name, &type));
    const struct slice *not_null = pl_token_is(c->token, "not") ? c->token++ : NULL;
    if (not_null != NULL) {
        TRY(pl_need(c, "null"));
    }
    if (pl_take(c, "= := default")) {
        TRY(pl_read(c, ";", PL_EXPRESSION, &initial));
    } else if (not_null != NULL) {
        return pl_at(c, not_null,
                     status_sql(INVALID, "22004",
                                "variable \"%s\" must have a default value, since it's declared "
                                "NOT NULL",
                                name));
    }
    struct pl_variable *v = pl_declare(c, name, type);
    v->is_constant = is_constant;
    v->not_null = not_null != NULL;
    if (initial == NULL) {
        pl_emit(c, (struct pl_instruction){.op = PL_CLEAR, .variable = v});
        return NULL;
    }
    initial->target.variable = v;
    pl_emit(c, (struct pl_instruction){.op = PL_ASSIGN, .sql = initial});
    return NULL;
}

struct status *pl_declarations(struct compiler *c)
{
    c->where = "during statement block local variable initialization";
    while (!pl_token_is(c->token, "begin")) {
        const char *name = NULL;
        if (pl_take(c, "declare")) {
            continue;
        }
        if (pl_token_is(c->token, "<<")) {
            return pl_at(c, c->token,
                         status_sql(INVALID, "42601",
                                    "block label must be placed before DECLARE, not after"));
        }
        TRY(pl_share(c));
        c->statement_line = pl_line(c);
        TRY(take_new_name(c, &name));
        if (pl_token_is(c->token, "no scroll cursor")) {
            TRY(declare_cursor(c, name));
        } else if (pl_take(c, "alias")) {
            TRY(declare_alias(c, name));
        } else {
            TRY(declare_variable(c, name));
        }
        TRY(pl_need(c, ";"));
    }
    return NULL;
}
