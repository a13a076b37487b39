/* See logic_query.h. Only nested parentheses cause recursion, so long chains need no stack. */
#include "logic_query.h"

#include "types/value.h"

enum {
    OPERAND = 'v',
    NESTING_MAX = 100,
    QUERY_BYTES_MAX = 1 << 20,         /* Its tree can take about 50 times as much memory. */
    PENDING_MAX = 2 * NESTING_MAX + 3, /* each level may hold the left sides of an | and an & */
};

/* ---- parsing ---- */

struct logic_parser {
    struct ts_input in;
    logic_operand_reader read;
    struct arena *a; /* the result has to fit into it */
    struct buf *out;
    int nesting;
};

static struct status *syntax_error(void)
{
    return status_sql(INVALID, "42601", "syntax error");
}

static bool take(struct logic_parser *p, char c)
{
    ts_skip_blanks(&p->in);
    return ts_take(&p->in, c);
}

static struct status *parse_chain(struct logic_parser *p, char op);

static struct status *parse_factor(struct logic_parser *p)
{
    size_t negations = 0;
    while (take(p, '!')) {
        negations++;
    }
    if (take(p, '(')) {
        if (++p->nesting > NESTING_MAX) {
            return status_sql(LIMIT, "54001", "the query nests more than %d parentheses",
                              NESTING_MAX);
        }
        TRY(parse_chain(p, '|'));
        p->nesting--;
        if (!take(p, ')')) {
            return syntax_error();
        }
    } else {
        SCOPED_BUF(operand);
        TRY(p->read(&p->in, &operand));
        buf_put_u8(p->out, OPERAND);
        buf_put_bytes(p->out, buf_slice(&operand));
    }
    if (p->out->len + negations > QUERY_BYTES_MAX) {
        return status_hint(
            status_sql(LIMIT, "54000", "the query is larger than %d bytes", QUERY_BYTES_MAX),
            "Split it into several conditions.");
    }
    for (; negations > 0; negations--) {
        buf_put_u8(p->out, '!');
    }
    TRY(arena_reserve(p->a, p->out->len));
    return turn_share_here();
}

static struct status *parse_chain(struct logic_parser *p, char op)
{
    for (bool is_first = true; is_first || take(p, op); is_first = false) {
        TRY(op == '|' ? parse_chain(p, '&') : parse_factor(p));
        if (!is_first) {
            buf_put_u8(p->out, (uint8_t)op);
        }
    }
    return NULL;
}

struct status *logic_parse(struct arena *a, struct slice text, logic_operand_reader read,
                           struct datum *out)
{
    SCOPED_BUF(bytes);
    struct logic_parser p = {.in = {.text = text}, .read = read, .a = a, .out = &bytes};
    TRY(utf8_check(text));
    TRY(parse_chain(&p, '|'));
    ts_skip_blanks(&p.in);
    if (p.in.at < text.len) {
        return syntax_error();
    }
    return func_bytes(&(struct eval_ctx){.arena = a}, buf_slice(&bytes), out);
}

/* ---- evaluation ---- */

static struct status *damaged(void)
{
    return status_new(CORRUPT, "a stored boolean query is damaged");
}

/* Whether the item finds its inputs among `pending` results, and room for its own. */
static bool fits(uint8_t kind, int pending)
{
    if (kind == OPERAND) {
        return pending < PENDING_MAX;
    }
    return pending >= (kind == '!' ? 1 : 2);
}

struct status *logic_evaluate(const struct datum *query, logic_operand_test test, const void *ctx,
                              bool *out)
{
    bool stack[PENDING_MAX] = {false};
    int n = 0;
    struct reader r;
    reader_init(&r, datum_slice(query));
    for (uint32_t steps = 1; reader_ok(&r) && reader_left(&r) > 0; steps++) {
        uint8_t kind = read_u8(&r);
        if (!fits(kind, n)) {
            return damaged();
        }
        if (kind == OPERAND) {
            TRY(test(ctx, read_bytes(&r), &stack[n++]));
        } else if (kind == '!') {
            stack[n - 1] = !stack[n - 1];
        } else {
            n--;
            stack[n - 1] = kind == '&' ? stack[n - 1] && stack[n] : stack[n - 1] || stack[n];
        }
        if (steps % 64 == 0) {
            TRY(turn_share_here());
        }
    }
    *out = stack[0];
    return n == 1 && reader_ok(&r) ? NULL : damaged();
}

/* ---- the query as a tree ---- */

struct logic_node {
    uint8_t kind;
    uint8_t visits; /* by logic_format() */
    struct slice operand;
    struct logic_node *left, *right, *parent; /* ! has only a right side */
};

/* NULL if the bytes are damaged. */
static struct logic_node *read_tree(struct arena *a, const struct datum *query)
{
    struct logic_node *stack[PENDING_MAX] = {NULL};
    int n = 0;
    struct reader r;
    reader_init(&r, datum_slice(query));
    while (reader_ok(&r) && reader_left(&r) > 0) {
        struct logic_node *node = ARENA_NEW(a, struct logic_node);
        node->kind = read_u8(&r);
        if (!fits(node->kind, n)) {
            return NULL;
        }
        if (node->kind == OPERAND) {
            node->operand = read_bytes(&r);
        } else {
            node->right = stack[--n];
            node->right->parent = node;
            if (node->kind != '!') {
                node->left = stack[--n];
                node->left->parent = node;
            }
        }
        stack[n++] = node;
    }
    return n == 1 && reader_ok(&r) ? stack[0] : NULL;
}

/* PostgreSQL puts them around every operator under a !, and around every | under an operator. */
static bool has_parentheses(const struct logic_node *node)
{
    return node->parent != NULL && (node->parent->kind == '!' || node->kind == '|');
}

void logic_format(const struct datum *query, struct buf *out)
{
    SCOPED_ARENA(a);
    for (struct logic_node *node = read_tree(a, query); node != NULL;) {
        int visit = node->visits++;
        if (node->kind == OPERAND) {
            buf_put_slice(out, node->operand);
            node = node->parent;
        } else if (visit == 0) {
            buf_printf(out, "%s%s", has_parentheses(node) ? "( " : "",
                       node->left == NULL ? "!" : "");
            node = node->left != NULL ? node->left : node->right;
        } else if (visit == 1 && node->left != NULL) {
            buf_printf(out, " %c ", node->kind);
            node = node->right;
        } else {
            buf_printf(out, "%s", has_parentheses(node) ? " )" : "");
            node = node->parent;
        }
    }
}

/* A negation asks for nothing: it stays an empty ALL, which every row fulfils. */
static struct status *add_terms(const struct logic_node *node, logic_operand_terms add,
                                struct term_query *q)
{
    uint8_t kind = node->kind;
    if (kind == OPERAND) {
        return add(q, node->operand);
    }
    q = kind == '|' ? term_query_some(q, 1) : term_query_all(q);
    if (kind == '!') {
        return NULL;
    }
    for (; node->kind == kind; node = node->left) {
        TRY(add_terms(node->right, add, q));
    }
    return add_terms(node, add, q);
}

struct status *logic_terms(const struct datum *query, logic_operand_terms add, struct term_query *q)
{
    SCOPED_ARENA(a);
    const struct logic_node *root = read_tree(a, query);
    return root != NULL ? add_terms(root, add, q) : damaged();
}
