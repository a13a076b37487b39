/*
 * Statement text to libpg_query's tree. The only file that calls libpg_query.
 *
 * The library recurses with the height of the tree and does not look at its stack. So a scanner bounds
 * the height first (parse_depth.c), and a high tree or a long text is parsed on a thread, whose
 * stack has room for that bound while the loop goes on. The tree is copied into an arena: a bump
 * of a pointer per node, freed all at once. Nothing of libpg_query's memory survives the call.
 */
#include "analyze/analyze.h"
#include "analyze/analyze_limits.h"
#include "parse_depth.h"
#include "parse_tree.h"
#include "analyze/schema_changes.h"
#include "table_marks.h"
#include "token.h"

#include "base/scoped.h"
#include "base/stack.h"
#include "base/turn.h"

#include <pg_query/handover.h>

#include <strings.h>

#define STACK_BYTES_A_LEVEL ((size_t)8 << 10) /* a generous figure for the libraries */

struct parsed {
    struct arena *arena;
    struct slice sql;
    PgQuery__ParseResult *tree;
};

struct parse_job {
    struct slice sql;
    bool is_17;
    struct parsed *out;
    struct status *st;
};

struct unpacking {
    struct arena *arena;
    struct status *st; /* why an allocation was refused */
};

/* protobuf-c calls it at each level of its recursion, and gives up when it returns NULL. */
static void *unpack_alloc(void *ctx, size_t size)
{
    struct unpacking *u = ctx;
    u->st = u->st != NULL ? u->st : stack_check();
    u->st = u->st != NULL ? u->st : arena_reserve(u->arena, size);
    return u->st == NULL ? arena_alloc(u->arena, size) : NULL;
}

static struct status *unpack_error(const struct unpacking *u)
{
    return u->st != NULL ? u->st : status_new(INTERNAL, "the result of the parser cannot be read");
}

/* libpg_query does not tell the SQLSTATE of an error: those of the scanner and the grammar that are not
 * 42601, by how their messages begin. */
static const char *sqlstate_of(const char *message)
{
    static const struct {
        const char *start, *sqlstate;
    } others[] = {
        {"invalid byte sequence", "22021"},
        {"frame start", "42P20"},
        {"frame end", "42P20"},
        {"precision for type float", "22023"},
        {"unrecognized partitioning strategy", "22023"},
        {"unrecognized JSON encoding", "22023"},
        {"only string constants are supported", "0A000"},
        {"value overflows numeric format", "22003"},
        {"dropping an enum value", "0A000"},
        {"role name \"", "42939"},
        {"CREATE SCHEMA IF NOT EXISTS cannot", "0A000"},
        {"MATCH PARTIAL", "0A000"},
        {"UNIQUE predicate", "0A000"},
        {"current database cannot", "0A000"},
        {"a column list with", "0A000"},
        {"CHECK constraints cannot", "0A000"},
        {"UNIQUE constraints cannot", "0A000"},
        {"PRIMARY KEY constraints cannot", "0A000"},
        {"FOREIGN KEY constraints cannot", "0A000"},
        {"EXCLUDE constraints cannot", "0A000"},
        {"NOT NULL constraints cannot", "0A000"},
        {"specifying constraint enforceability", "42P17"},
        {"modulus for hash partition provided", "42710"},
        {"remainder for hash partition provided", "42710"},
    };
    for (size_t i = 0; i < sizeof(others) / sizeof(*others); i++) {
        if (strncmp(message, others[i].start, strlen(others[i].start)) == 0) {
            return others[i].sqlstate;
        }
    }
    return "42601";
}

/* Adds what to do instead of a clause that the token filter has refused. */
static struct status *with_remedy(struct status *st)
{
    static const struct {
        const char *start, *hint;
    } remedies[] = {
        {"ONLY and * are",
         "Name the table without it. That includes its partitions, but no other children."},
        {"default privileges on large", "Use GRANT ... ON LARGE OBJECT for each new object."},
        {"foreign keys with PERIOD", "Check the periods in a constraint trigger."},
    };
    for (size_t i = 0; i < sizeof(remedies) / sizeof(*remedies); i++) {
        if (strncmp(st->message, remedies[i].start, strlen(remedies[i].start)) == 0) {
            return status_hint(st, "%s", remedies[i].hint);
        }
    }
    return st;
}

static struct status *syntax_error(const PgQueryError *e)
{
    const char *sqlstate = sqlstate_of(e->message);
    struct status *st;
    if (strstr(e->message, "memory exhausted") != NULL ||
        strstr(e->message, "stack depth") != NULL) {
        st = stack_too_deep();
    } else if (strncmp(e->message, "unterminated", 12) != 0 && strcmp(sqlstate, "42P17") != 0 &&
               strstr(e->message, "not supported") != NULL) {
        st = with_remedy(status_sql(UNSUPPORTED, "0A000", "%s", e->message));
    } else {
        st = status_sql(INVALID, sqlstate, "%s", e->message);
    }
    return e->cursorpos > 0 ? status_at(st, e->cursorpos) : st;
}

static void take_tree(void *ctx, const PgQuery__ParseResult *tree)
{
    struct parse_job *job = ctx;
    void *copy = (void *)(uintptr_t)tree;
    job->st = tree_own(job->out->arena, &copy);
    job->st = job->st != NULL ? job->st : table_marks_apply(copy);
    job->out->tree = job->st == NULL ? copy : NULL;
}

static void parse_run(struct parse_job *job)
{
    struct parsed *p = job->out;
    PgQueryProtobufParseResult r =
        handover_parse((const char *)p->sql.data, job->is_17, take_tree, job);
    if (r.error != NULL) {
        status_free(job->st);
        job->st = syntax_error(r.error);
        p->tree = NULL;
    }
    pg_query_free_protobuf_parse_result(r);
}

static struct status *measure(struct slice sql, int *out_height)
{
    int nesting;
    parse_depth(sql, PARSE_NESTING_MAX, PARSE_CHAIN_MAX, &nesting, out_height);
    if (nesting > PARSE_NESTING_MAX || *out_height > PARSE_CHAIN_MAX) {
        return status_detail(stack_too_deep(),
                             "A statement may nest %d parentheses, and one expression may chain %d "
                             "words and operators.",
                             PARSE_NESTING_MAX, PARSE_CHAIN_MAX);
    }
    return NULL;
}

static void parse_work(void *arg)
{
    struct parse_job *job = arg;
    int height;
    job->st = measure(job->sql, &height);
    if (job->st == NULL) {
        parse_run(job);
    }
}

/* Whether the text can be parsed on the caller's stack without keeping the loop busy. */
static bool is_small(struct slice sql)
{
    int height = 0;
    return sql.len <= PARSE_INLINE_MAX && !status_consume(measure(sql, &height)) &&
           height <= PARSE_INLINE_HEIGHT_MAX &&
           fiber_stack_left() > (size_t)(height + 16) * STACK_BYTES_A_LEVEL;
}

static struct status *parse_check(struct slice sql)
{
    if (sql.len > PARSE_BYTES_MAX) {
        return status_hint(
            status_sql(LIMIT, "54000",
                       "statement of %zu bytes is longer than the limit of %zu bytes", sql.len,
                       PARSE_BYTES_MAX),
            "Split it into several statements, or load data with COPY.");
    }
    if (sql.len > 0 && memchr(sql.data, 0, sql.len) != NULL) {
        return status_sql(INVALID, "22021", "invalid byte sequence for encoding \"UTF8\": 0x00");
    }
    return NULL;
}

bool token_is_word(const struct slice *token, const char *word)
{
    return token->len == strlen(word) &&
           strncasecmp((const char *)token->data, word, token->len) == 0;
}

/* The statements of backups and standbys are not in PostgreSQL's grammar. A text with one becomes a tree that is
 * just the text, for archive/command.c. */
static bool parse_own(struct parsed *p)
{
    enum { OWN_BYTES_MAX = 128 << 10 };
    struct arena *a = p->arena;
    const struct slice *t = NULL;
    char *text = (char *)(uintptr_t)p->sql.data;
    SCOPED_ARENA(scratch);
    arena_set_account(scratch, NULL); /* A refusal would pass for a syntax error. */
    if (p->sql.len > OWN_BYTES_MAX || status_consume(parse_tokens(scratch, text, &t)) || t == NULL) {
        return false;
    }
    bool is_verb = token_is_word(t, "create") || token_is_word(t, "alter") ||
                   token_is_word(t, "drop") || token_is_word(t, "verify");
    if (!token_is_word(t, "backup") && !token_is_word(t, "restore") &&
        !(is_verb && (token_is_word(t + 1, "archive") || token_is_word(t + 1, "standby")))) {
        return false;
    }
    struct tree {
        PgQuery__ParseResult result;
        PgQuery__RawStmt raw, *list;
        PgQuery__Node node;
        PgQuery__String string;
    } *x = ARENA_NEW(a, struct tree);
    *x = (struct tree){PG_QUERY__PARSE_RESULT__INIT, PG_QUERY__RAW_STMT__INIT, &x->raw,
                       PG_QUERY__NODE__INIT, PG_QUERY__STRING__INIT};
    x->string.sval = text;
    x->node.node_case = PG_QUERY__NODE__NODE_STRING;
    x->node.string = &x->string;
    x->raw.stmt = &x->node;
    x->result.stmts = &x->list;
    x->result.n_stmts = 1;
    p->tree = &x->result;
    return true;
}

struct status *parse_sql(struct fiber *f, struct slice sql, struct parsed **out)
{
    return parse_sql_as(f, sql, 0, out);
}

struct status *parse_sql_as(struct fiber *f, struct slice sql, int postgres_version,
                            struct parsed **out)
{
    TRY(parse_check(sql));
    struct arena *a = arena_create(PARSE_TREE_BYTES_MAX);
    struct parsed *p = ARENA_NEW(a, struct parsed);
    p->arena = a;
    p->sql =
        slice_make(arena_strndup(a, sql.len == 0 ? (const void *)"" : sql.data, sql.len), sql.len);
    struct parse_job job = {.sql = p->sql, .is_17 = postgres_version >= 17, .out = p};
    if (is_small(p->sql)) {
        parse_run(&job);
    } else if (f != NULL) {
        turn_on_thread(f, parse_work, &job);
        job.st = job.st != NULL ? job.st : fiber_check(f);
    } else {
        parse_work(&job);
    }
    if (job.st != NULL && (p->tree != NULL || job.st->code == STATUS_LIMIT || !parse_own(p))) {
        arena_destroy(a);
        return job.st;
    }
    status_free(job.st);
    *out = p;
    return NULL;
}

struct status *parse_tokens(struct arena *a, const char *text, const struct slice **out)
{
    enum { BYTES_MAX = 1 << 20 }; /* it is scanned on the loop */
    size_t len = strlen(text), n = 0;
    if (len > BYTES_MAX) {
        return status_sql(LIMIT, "54000", "a block may be %d bytes long", BYTES_MAX);
    }
    PgQueryScanResult r = pg_query_scan(text);
    struct unpacking u = {.arena = a};
    ProtobufCAllocator alloc = {unpack_alloc, pb_free_nothing, &u};
    struct status *st = r.error != NULL ? syntax_error(r.error) : NULL;
    const PgQuery__ScanResult *scan =
        st == NULL ? pg_query__scan_result__unpack(&alloc, r.pbuf.len, (uint8_t *)r.pbuf.data)
                   : NULL;
    pg_query_free_scan_result(r);
    if (scan == NULL) {
        return st != NULL ? st : unpack_error(&u);
    }
    struct slice *tokens = ARENA_ARRAY(a, struct slice, scan->n_tokens + 1);
    for (size_t i = 0; i < scan->n_tokens; i++) {
        const PgQuery__ScanToken *t = scan->tokens[i];
        if (t->token != PG_QUERY__TOKEN__SQL_COMMENT && t->token != PG_QUERY__TOKEN__C_COMMENT) {
            /* The scanner does not tell where U&'...' ends. */
            tokens[n++] =
                slice_make(text + t->start, t->end > t->start ? (size_t)(t->end - t->start) : 1);
        }
    }
    tokens[n] = slice_make(text + len, 0);
    *out = tokens;
    return NULL;
}

void parsed_charge(struct parsed *p, struct account *account)
{
    arena_set_account(p->arena, account);
}

void parsed_free(struct parsed *p)
{
    if (p != NULL) {
        arena_destroy(p->arena);
    }
}

void parsed_share(struct parsed *p)
{
    arena_set_account(p->arena, NULL);
}

int parsed_count(const struct parsed *p)
{
    return (int)p->tree->n_stmts;
}

struct slice parsed_text(const struct parsed *p, int i)
{
    const PgQuery__RawStmt *s = p->tree->stmts[i];
    size_t start = (size_t)s->stmt_location;
    size_t len = s->stmt_len > 0 ? (size_t)s->stmt_len : p->sql.len - start;
    while (len > 0 && (p->sql.data[start] == ' ' || p->sql.data[start] == '\n' ||
                       p->sql.data[start] == '\t' || p->sql.data[start] == '\r')) {
        start++;
        len--;
    }
    return slice_make(p->sql.data + start, len);
}

struct slice parsed_sql(const struct parsed *p)
{
    return p->sql;
}

const void *parsed_node(const struct parsed *p, int i)
{
    return p->tree->stmts[i]->stmt;
}

/* Of a UNION the first SELECT has it. */
static bool is_select_into(const PgQuery__SelectStmt *s)
{
    while (s->op > PG_QUERY__SET_OPERATION__SETOP_NONE && s->larg != NULL) {
        s = s->larg;
    }
    return s->into_clause != NULL;
}

static bool is_schema_change(const PgQuery__Node *n)
{
    switch (n->node_case) {
#define X(node, field, tag, run, check, flags) case PG_QUERY__NODE__NODE_##node##_STMT:
        SCHEMA_CHANGES(X)
#undef X
        return true;
    default:
        return false;
    }
}

enum stmt_kind parsed_kind(const struct parsed *p, int i)
{
    const PgQuery__Node *n = p->tree->stmts[i]->stmt;
    if (n == NULL) {
        return STMT_UNSUPPORTED;
    }
    switch ((int)n->node_case) {
    case PG_QUERY__NODE__NODE_SELECT_STMT:
        return is_select_into(n->select_stmt) ? STMT_DDL : STMT_QUERY;
    case PG_QUERY__NODE__NODE_INSERT_STMT:
    case PG_QUERY__NODE__NODE_UPDATE_STMT:
    case PG_QUERY__NODE__NODE_MERGE_STMT:
    case PG_QUERY__NODE__NODE_DELETE_STMT:
    case PG_QUERY__NODE__NODE_CALL_STMT:
        return STMT_QUERY;
    case PG_QUERY__NODE__NODE_EXPLAIN_STMT:
        return n->explain_stmt->query->node_case == PG_QUERY__NODE__NODE_EXECUTE_STMT
                   ? STMT_PREPARE
                   : STMT_EXPLAIN;
    case PG_QUERY__NODE__NODE_TRANSACTION_STMT:
        return STMT_TXN;
    case PG_QUERY__NODE__NODE_VARIABLE_SET_STMT:
    case PG_QUERY__NODE__NODE_VARIABLE_SHOW_STMT:
    case PG_QUERY__NODE__NODE_DISCARD_STMT:
        return STMT_SET;
    case PG_QUERY__NODE__NODE_COPY_STMT:
        return STMT_COPY;
    case PG_QUERY__NODE__NODE_PREPARE_STMT:
    case PG_QUERY__NODE__NODE_EXECUTE_STMT:
    case PG_QUERY__NODE__NODE_DEALLOCATE_STMT:
        return STMT_PREPARE;
    case PG_QUERY__NODE__NODE_DECLARE_CURSOR_STMT:
    case PG_QUERY__NODE__NODE_FETCH_STMT:
    case PG_QUERY__NODE__NODE_CLOSE_PORTAL_STMT:
        return STMT_CURSOR;
    case PG_QUERY__NODE__NODE_CHECK_POINT_STMT:
        return STMT_NOOP;
    case PG_QUERY__NODE__NODE_DO_STMT:
        return STMT_DO;
    case PG_QUERY__NODE__NODE_LISTEN_STMT:
    case PG_QUERY__NODE__NODE_NOTIFY_STMT:
    case PG_QUERY__NODE__NODE_UNLISTEN_STMT:
        return STMT_NOTIFY;
    case PG_QUERY__NODE__NODE_CONSTRAINTS_SET_STMT:
        return STMT_DDL;
    case PG_QUERY__NODE__NODE_DEFINE_STMT:
        return n->define_stmt->kind == PG_QUERY__OBJECT_TYPE__OBJECT_COLLATION ||
                       n->define_stmt->kind == PG_QUERY__OBJECT_TYPE__OBJECT_TSCONFIGURATION ||
                       n->define_stmt->kind == PG_QUERY__OBJECT_TYPE__OBJECT_TSDICTIONARY ||
                       n->define_stmt->kind == PG_QUERY__OBJECT_TYPE__OBJECT_AGGREGATE ||
                       n->define_stmt->kind == PG_QUERY__OBJECT_TYPE__OBJECT_OPERATOR
                   ? STMT_DDL
                   : STMT_UNSUPPORTED;
    default:
        return is_schema_change(n) ? STMT_DDL : STMT_UNSUPPORTED;
    }
}

bool node_is_star(const PgQuery__Node *n)
{
    if (n->node_case == PG_QUERY__NODE__NODE_COLUMN_REF) {
        n = n->column_ref->fields[n->column_ref->n_fields - 1];
    } else if (n->node_case == PG_QUERY__NODE__NODE_A_INDIRECTION) {
        n = n->a_indirection->indirection[n->a_indirection->n_indirection - 1];
    }
    return n->node_case == PG_QUERY__NODE__NODE_A_STAR;
}

bool select_has_writes(const PgQuery__SelectStmt *s)
{
    for (size_t i = 0; s->with_clause != NULL && i < s->with_clause->n_ctes; i++) {
        const PgQuery__Node *n = s->with_clause->ctes[i]->common_table_expr->ctequery;
        if (n->node_case != PG_QUERY__NODE__NODE_SELECT_STMT) {
            return true;
        }
    }
    return false;
}
