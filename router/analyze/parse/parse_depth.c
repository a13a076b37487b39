/*
 * A small scanner in front of libpg_query, whose recursive functions would overflow any stack on
 * hostile input.
 *
 * The tree gets deep in two ways: by nesting (parentheses, brackets, CASE) and by chains (a + b + c
 * is ((a + b) + c)). Every word and operator counts as one level, so the bound does not depend on
 * knowing the grammar. Only what the grammar turns into a flat list ends a chain: commas, AND, OR
 * and the branches of a CASE. Each set operation or join adds a level above all chains beside it,
 * and a chain lies above the highest group in parentheses that it contains.
 *
 * The lexer matches a run of operator characters as a whole and then gives back all but the first
 * operator, or the start of a comment, so its work is the sum of what is left of the run at each of
 * them: quadratic for a text like a hundred thousand comments in comments.
 */
#include "parse_depth.h"

#include "analyze/analyze_limits.h"
#include "base/buf.h"

#include <ctype.h>
#include <limits.h>
#include <strings.h>

#define RUN_WORK_MAX ((size_t)64 << 20) /* some 0.1 s of the lexer */

/* The text between a pair of parentheses or brackets, or between CASE and END. */
struct group {
    int tokens;   /* of the current chain */
    int inner;    /* height of the highest group in the current chain */
    int ended;    /* height of the highest chain that has ended */
    int joins;    /* height of its set operations and joins */
    int betweens; /* whose AND is still to come */
    bool is_case;
};

struct depth_scan {
    const uint8_t *p, *end;
    struct group group; /* the innermost one */
    struct buf around;  /* the other open groups, outermost first */
    int depth;          /* how many these are */
    bool follows_dot;   /* a keyword is only a name here */
    bool has_escaped_quote;
    int max_nesting, max_chain;
    const uint8_t *run_end; /* of the operator characters around p */
    size_t run_work;        /* characters that the lexer looks at again and again */
};

/* An operator or the start of a comment is at p. */
static void run_count(struct depth_scan *s)
{
    if (s->p >= s->run_end) {
        s->run_end = s->p;
        while (s->run_end < s->end && *s->run_end != '\0' &&
               strchr("~!@#^&|`?+-*/%<>=", *s->run_end) != NULL) {
            s->run_end++;
        }
    }
    s->run_work += (size_t)(s->run_end - s->p);
}

static void skip_quoted(struct depth_scan *s, uint8_t quote, bool backslash)
{
    s->p++;
    while (s->p < s->end) {
        if (backslash && *s->p == '\\') {
            s->has_escaped_quote |= s->p + 1 < s->end && s->p[1] == quote;
            s->p += 2;
            continue;
        }
        if (*s->p == quote) {
            if (s->p + 1 < s->end && s->p[1] == quote) {
                s->p += 2;
                continue;
            }
            s->p++;
            return;
        }
        s->p++;
    }
}

static void skip_line(struct depth_scan *s)
{
    while (s->p < s->end && *s->p != '\n' && *s->p != '\r') {
        s->p++;
    }
}

static bool is_at_line_comment(const struct depth_scan *s)
{
    return s->p + 1 < s->end && s->p[0] == '-' && s->p[1] == '-';
}

/* E'...', and the strings on later lines that continue it and have escapes too. */
static void skip_escaped(struct depth_scan *s)
{
    do {
        skip_quoted(s, '\'', true);
        while (s->p < s->end && (isspace(*s->p) || is_at_line_comment(s))) {
            if (*s->p++ == '-') {
                skip_line(s);
            }
        }
    } while (s->p < s->end && *s->p == '\'');
}

static void skip_comment(struct depth_scan *s)
{
    int level = 0;
    while (s->p + 1 < s->end) {
        if (s->p[0] == '/' && s->p[1] == '*') {
            run_count(s);
            level++;
            s->p += 2;
        } else if (s->p[0] == '*' && s->p[1] == '/') {
            level--;
            s->p += 2;
            if (level == 0) {
                return;
            }
        } else {
            s->p++;
        }
    }
    s->p = s->end;
}

/* $tag$ ... $tag$; a parameter $1 or a lone dollar is stepped over. */
static void skip_dollar(struct depth_scan *s)
{
    const uint8_t *t = s->p + 1;
    if (t < s->end && isdigit(*t)) {
        for (s->p = t; s->p < s->end && isdigit(*s->p);) {
            s->p++;
        }
        return;
    }
    while (t < s->end && (isalnum(*t) || *t == '_' || *t >= 0x80)) {
        t++;
    }
    if (t >= s->end || *t != '$') {
        s->p++;
        return;
    }
    size_t len = (size_t)(t - s->p) + 1;
    const uint8_t *tag = s->p;
    const uint8_t *found = memmem(t + 1, (size_t)(s->end - t - 1), tag, len);
    s->p = found == NULL ? s->end : found + len;
}

static int highest_chain(const struct group *g)
{
    return g->tokens + g->inner > g->ended ? g->tokens + g->inner : g->ended;
}

static void note_height(struct depth_scan *s)
{
    int height = highest_chain(&s->group) + s->group.joins;
    s->max_chain = height > s->max_chain ? height : s->max_chain;
}

static void count_token(struct depth_scan *s)
{
    s->group.tokens++;
    note_height(s);
}

static void chain_end(struct depth_scan *s)
{
    s->group.ended = highest_chain(&s->group);
    s->group.tokens = s->group.inner = 0;
}

static void group_open(struct depth_scan *s, bool is_case)
{
    count_token(s);
    buf_put(&s->around, &s->group, sizeof(s->group));
    s->group = (struct group){.is_case = is_case};
    s->depth++;
    s->max_nesting = s->depth > s->max_nesting ? s->depth : s->max_nesting;
}

static void group_close(struct depth_scan *s)
{
    if (s->depth == 0) {
        return;
    }
    int height = highest_chain(&s->group) + s->group.joins + 1; /* 1: its list of chains */
    s->depth--;
    s->around.len -= sizeof(s->group);
    memcpy(&s->group, s->around.data + s->around.len, sizeof(s->group));
    s->group.inner = height > s->group.inner ? height : s->group.inner;
    note_height(s);
}

enum word { WORD_OTHER, WORD_CASE, WORD_END, WORD_JOIN, WORD_BETWEEN, WORD_AND, WORD_LIST };

static enum word word_of(const uint8_t *w, size_t n)
{
    static const struct {
        char text[10];
        enum word word;
    } words[] = {{"case", WORD_CASE},      {"end", WORD_END},         {"union", WORD_JOIN},
                 {"intersect", WORD_JOIN}, {"except", WORD_JOIN},     {"join", WORD_JOIN},
                 {"and", WORD_AND},        {"between", WORD_BETWEEN}, {"or", WORD_LIST},
                 {"when", WORD_LIST},      {"then", WORD_LIST},       {"else", WORD_LIST}};
    for (size_t i = 0; n < sizeof(words->text) && i < sizeof(words) / sizeof(*words); i++) {
        if ((*w | 0x20) == words[i].text[0] && words[i].text[n] == '\0' &&
            strncasecmp((const char *)w, words[i].text, n) == 0) {
            return words[i].word;
        }
    }
    return WORD_OTHER;
}

static void scan_word(struct depth_scan *s)
{
    const uint8_t *w = s->p;
    while (s->p < s->end && (isalnum(*s->p) || *s->p == '_' || *s->p >= 0x80 || *s->p == '$')) {
        s->p++;
    }
    size_t n = (size_t)(s->p - w);
    if (n == 1 && (*w == 'e' || *w == 'E') && s->p < s->end && *s->p == '\'') {
        skip_escaped(s);
        return;
    }
    enum word word = s->follows_dot ? WORD_OTHER : word_of(w, n);
    if (word == WORD_CASE) {
        group_open(s, true);
    } else if (word == WORD_END && s->group.is_case) {
        group_close(s);
    } else if (word == WORD_JOIN) {
        chain_end(s);
        s->group.joins += 2; /* as much as an operator with its operand */
        note_height(s);
    } else if (word == WORD_LIST || (word == WORD_AND && s->group.betweens == 0)) {
        chain_end(s);
    } else {
        s->group.betweens += (word == WORD_BETWEEN) - (word == WORD_AND);
        count_token(s);
    }
}

/* A number takes its decimal point with it: in "1. AND x" the word is a keyword. */
static void skip_number(struct depth_scan *s)
{
    while (s->p < s->end && (isalnum(*s->p) || *s->p == '.' || *s->p == '_')) {
        s->p++;
    }
}

static void scan_char(struct depth_scan *s)
{
    uint8_t c = *s->p;
    if (c == '(' || c == '[') {
        group_open(s, false);
    } else if (c == ')' || c == ']') {
        while (s->group.is_case) { /* it was a column's label */
            group_close(s);
        }
        group_close(s);
    } else if (c == ',') {
        chain_end(s);
    } else if (c == ';') {
        buf_clear(&s->around);
        s->depth = 0;
        s->group = (struct group){0};
    } else if (c != '\0' && strchr("~!@#^&|`?+-*/%<>=:", c) != NULL) {
        run_count(s);
        count_token(s);
        /* Signs are operators of their own. */
        while (s->p + 1 < s->end && s->p[1] == c && c != '-' && c != '+' && c != '/') {
            s->p++;
        }
    }
    s->p++;
}

static void scan_token(struct depth_scan *s)
{
    uint8_t c = *s->p;
    if (c == '\'' || c == '"') {
        skip_quoted(s, c, false);
    } else if (c == '$') {
        skip_dollar(s);
    } else if (isdigit(c)) {
        skip_number(s);
    } else if (isalpha(c) || c == '_' || c >= 0x80) {
        scan_word(s);
    } else {
        scan_char(s);
    }
    s->follows_dot = c == '.';
}

static struct depth_scan scan(struct slice sql, int nesting_max, int chain_max)
{
    struct depth_scan s = {.p = sql.data, .end = sql.data + sql.len, .run_end = sql.data};
    while (s.p < s.end && s.max_nesting <= nesting_max && s.max_chain <= chain_max &&
           s.run_work <= RUN_WORK_MAX) {
        if (isspace(*s.p)) {
            s.p++;
        } else if (is_at_line_comment(&s)) {
            skip_line(&s);
        } else if (*s.p == '/' && s.p + 1 < s.end && s.p[1] == '*') {
            skip_comment(&s);
        } else {
            scan_token(&s);
        }
    }
    buf_deinit(&s.around);
    return s;
}

bool parse_has_escaped_quote(struct slice sql)
{
    /* The parser refuses a text beyond these limits. */
    return scan(sql, PARSE_NESTING_MAX, PARSE_CHAIN_MAX).has_escaped_quote;
}

void parse_depth(struct slice sql, int nesting_max, int chain_max, int *out_nesting, int *out_chain)
{
    struct depth_scan s = scan(sql, nesting_max, chain_max);
    *out_nesting = s.max_nesting;
    *out_chain = s.run_work > RUN_WORK_MAX ? INT_MAX : s.max_chain;
}
