/*
 * The regular expressions of release 0.4, on PCRE2, whose types stop here. Its results must not
 * change, not even the wrong ones: index entries were computed with them. README.md tells when it
 * is used. Corrections depend on regex_options.rules.
 *
 * The pattern is PostgreSQL's advanced form; what PCRE2 writes differently (\m \M \y \Y \Z and the
 * *** prefixes) is rewritten. Matching has a step limit, so that no pattern holds the loop for
 * long.
 *
 * PostgreSQL takes the longest match (or the shortest, if the first quantifier is a lazy one),
 * PCRE2 the first that it comes to. Where the two can differ the first match says where the text
 * matches, PCRE2's other algorithm, which follows all ways at once, how far, and a second match
 * with that end what the groups hold. Left different: how a text is shared among groups when
 * several ways lead to that end. Patterns with back references keep PCRE2's choice.
 */
#define PCRE2_CODE_UNIT_WIDTH 8
#include "regex_internal.h"

#include "base/mem.h"

#include <ctype.h>
#include <pcre2.h>

enum {
    MATCH_STEPS_MAX = 2000000,
    MATCH_HEAP_KB_MAX = 16 << 10,
    ATTEMPTS_A_LOOK = 4,
};

struct legacy_regex {
    pcre2_code *code;
    pcre2_match_data *match;
    bool is_ambiguous, is_lazy; /* several ends are possible; the nearest is wanted */
    int *room;                  /* of the search for the end */
    size_t room_count;
    size_t wanted_end; /* REGEX_NOWHERE: any */
    unsigned attempts;
    struct status *cancel; /* why the running search was stopped */
};

/* A basic expression in the words of an advanced one: braces and parentheses mean something behind
 * a backslash only; +, ? and | nothing; a star at the start is itself, as are ^ and $ within. */
static void translate_basic(struct slice p, struct buf *out)
{
    bool at_start = true;
    for (size_t i = 0; i < p.len; i++) {
        uint8_t c = p.data[i], next = i + 1 < p.len ? p.data[i + 1] : 0;
        bool is_end = i + 1 == p.len || (next == '\\' && i + 2 < p.len && p.data[i + 2] == ')');
        if (c == '[') {
            size_t from = i;
            i += 1 + (next == '^');
            i += i < p.len && p.data[i] == ']';
            while (i < p.len && p.data[i] != ']') {
                i++;
            }
            buf_put(out, p.data + from, (i < p.len ? i + 1 : p.len) - from);
        } else if (c == '\\' && next != 0) {
            i++;
            buf_printf(out, "%s%c", strchr("(){}", next) != NULL ? "" : "\\", next);
            at_start = next == '(';
            continue;
        } else if (strchr("(){}+?|", c) != NULL || (c == '*' && at_start) ||
                   (c == '^' && !at_start) || (c == '$' && !is_end)) {
            buf_printf(out, "\\%c", c);
        } else {
            buf_put_u8(out, c);
            at_start = c == '^' && at_start;
            continue;
        }
        at_start = false;
    }
}

/* ---- which end a match has ---- */

enum preference { PREFERS_NOTHING, PREFERS_LONG, PREFERS_SHORT };

struct shape {
    const uint8_t *p, *end;
    int quantifiers, bars;
    bool has_reference;
};

static enum preference shape_of_choice(struct shape *s, int depth);

static void skip_bracket(struct shape *s)
{
    s->p++;
    s->p += s->p < s->end && *s->p == '^';
    s->p += s->p < s->end && *s->p == ']'; /* the first one is a member */
    while (s->p < s->end && *s->p != ']') {
        bool is_class = *s->p == '[' && s->p + 1 < s->end && strchr(":.=", s->p[1]) != NULL;
        bool is_escape = *s->p == '\\';
        s->p++;
        if (is_class) {
            while (s->p < s->end && *s->p != ']') {
                s->p++;
            }
            s->p++;
        } else {
            s->p += is_escape;
        }
    }
    s->p++;
}

/* The number of a character in hexadecimal digits, as PCRE2 writes it: at least one, at most max. */
static bool put_numbered(const uint8_t **p, const uint8_t *end, int min, int max, struct buf *out)
{
    int n = 0;
    buf_put(out, "\\x{", 3);
    while (*p < end && n < max && isxdigit(**p)) {
        buf_put_u8(out, *(*p)++);
        n++;
    }
    buf_put_u8(out, '}');
    return n >= min;
}

/* The escape of the letter before *p. False: it means nothing. */
static bool put_escape(uint8_t letter, const uint8_t **p, const uint8_t *end, struct buf *out)
{
    static const struct {
        uint8_t letter;
        const char *text;
    } others[] = {{'m', "[[:<:]]"}, {'M', "[[:>:]]"}, {'y', "\\b"},  {'Y', "\\B"},
                  {'Z', "\\z"},     {'b', "\\x08"},   {'B', "\\\\"}, {'v', "\\x0b"},
                  {'d', "[0-9]"},   {'D', "[^0-9]"}}; /* other scripts' digits are none */
    for (size_t i = 0; i < sizeof(others) / sizeof(*others); i++) {
        if (others[i].letter == letter) {
            buf_put_slice(out, slice_str(others[i].text));
            return true;
        }
    }
    switch (letter) {
    case 'u':
        return put_numbered(p, end, 4, 4, out);
    case 'U':
        return put_numbered(p, end, 8, 8, out);
    case 'x':
        return put_numbered(p, end, 1, 255, out);
    default:
        buf_printf(out, "\\%c", letter);
        return !isalpha(letter) || strchr("AacefnrsStwW", letter) != NULL;
    }
}

/* A bracket expression as it is, but for digits: those of other scripts are none; and where case does
 * not count, every letter is as good as a capital. Returns false for an invalid escape. */
static bool put_bracket(struct slice s, const struct regex_options *o, struct buf *out)
{
    static const char *const others[][2] = {{"[:digit:]", "0-9"},
                                            {"\\d", "0-9"},
                                            {"[:upper:]", "[:alpha:]"},
                                            {"[:lower:]", "[:alpha:]"}};
    const size_t nothers = o->ignores_case ? 4 : 2;
    for (size_t i = 0; i < s.len;) {
        struct slice rest = slice_make(s.data + i, s.len - i);
        size_t w = 0;
        while (w < nothers && !slice_has_prefix(rest, slice_str(others[w][0]))) {
            w++;
        }
        if (w < nothers) {
            buf_put_slice(out, slice_str(others[w][1]));
            i += strlen(others[w][0]);
            continue;
        }
        size_t n = s.data[i] == '\\' && i + 1 < s.len ? 2 : 1;
        const uint8_t *next = s.data + i + n, *end = s.data + s.len;
        bool is_numbered = o->rules != REGEX_RULES_ORIGINAL && n == 2 && next < end &&
                           strchr("xuU", next[-1]) != NULL && isxdigit(*next);
        if (!is_numbered) {
            buf_put(out, s.data + i, n);
        } else if (!put_escape(next[-1], &next, end, out)) {
            return false;
        }
        i = (size_t)(next - s.data);
    }
    return true;
}

/* A brace before a digit begins a bound, where PCRE2 takes a broken one for text. p: at that digit. */
static const char *bound_fault(const uint8_t *p, const uint8_t *end, bool has_operand)
{
    int commas = 0;
    while (p < end && (isdigit(*p) || isspace(*p) || *p == ',')) {
        commas += *p++ == ',';
    }
    return !has_operand              ? "quantifier operand invalid"
           : p == end                ? "braces {} not balanced"
           : *p != '}' || commas > 1 ? "invalid repetition count(s)"
                                     : NULL;
}

/* PostgreSQL's escapes in PCRE2's words. Parentheses within a look ahead or behind capture nothing.
 * Returns what is wrong with the pattern, or NULL. */
static const char *translate(struct slice p, const struct regex_options *o, struct buf *out)
{
    struct shape at = {.p = p.data, .end = p.data + p.len};
    int depth = 0, looks_from = 0; /* depth of the outermost (?= and its kin */
    bool has_operand = false;
    while (at.p < at.end) {
        const uint8_t *from = at.p;
        uint8_t next = at.p + 1 < at.end ? at.p[1] : 0;
        const char *fault =
            *from == '{' && isdigit(next) ? bound_fault(from + 1, at.end, has_operand) : NULL;
        if (fault != NULL) {
            return fault;
        }
        has_operand = *from != '(' && *from != '|';
        if (*from == '[') {
            skip_bracket(&at);
            at.p = at.p < at.end ? at.p : at.end;
            if (!put_bracket(slice_make(from, (size_t)(at.p - from)), o, out)) {
                return "invalid escape \\ sequence";
            }
            continue;
        }
        at.p++;
        if (*from == '\\' && next != 0) {
            at.p++;
            if (!put_escape(next, &at.p, at.end, out)) {
                return "invalid escape \\ sequence";
            }
            continue;
        }
        buf_put_u8(out, *from);
        if (*from == '(') {
            depth++;
            if (next == '?' && at.p + 1 < at.end && at.p[1] != ':' && looks_from == 0) {
                looks_from = depth;
            } else if (next != '?' && looks_from != 0) {
                buf_put(out, "?:", 2);
            }
        } else if (*from == ')') {
            looks_from = looks_from == depth ? 0 : looks_from;
            depth--;
        }
    }
    return NULL;
}

static enum preference shape_of_atom(struct shape *s, int depth)
{
    if (*s->p == '[') {
        skip_bracket(s);
    } else if (*s->p == '\\') {
        s->has_reference |= s->p + 1 < s->end && s->p[1] >= '1' && s->p[1] <= '9';
        s->p += 2;
    } else if (*s->p == '(') {
        bool is_constraint = s->p + 2 < s->end && s->p[1] == '?' && s->p[2] != ':';
        s->p += s->p + 1 < s->end && s->p[1] == '?' ? 3 : 1;
        enum preference inner = shape_of_choice(s, depth + 1);
        s->p++;
        return is_constraint ? PREFERS_NOTHING : inner;
    } else {
        s->p++;
    }
    return PREFERS_NOTHING;
}

/* What an atom prefers with the quantifier behind it. */
static enum preference with_quantifier(struct shape *s, enum preference atom)
{
    if (s->p >= s->end || strchr("*+?{", *s->p) == NULL || *s->p == 0) {
        return atom;
    }
    bool is_fixed = false;
    if (*s->p == '{') {
        if (s->p + 1 >= s->end || s->p[1] < '0' || s->p[1] > '9') {
            return atom;
        }
        is_fixed = true;
        while (s->p < s->end && *s->p != '}') {
            is_fixed &= *s->p++ != ',';
        }
    }
    s->p++;
    bool is_lazy = s->p < s->end && *s->p == '?';
    s->p += is_lazy;
    s->quantifiers += !is_fixed;
    return is_fixed ? atom : is_lazy ? PREFERS_SHORT : PREFERS_LONG;
}

/* Up to the closing parenthesis: the first atom of a branch that prefers something decides. */
static enum preference shape_of_choice(struct shape *s, int depth)
{
    enum preference first = PREFERS_NOTHING;
    bool has_bar = false;
    while (s->p < s->end && *s->p != ')' && depth < 100) {
        if (*s->p == '|') {
            has_bar = true;
            s->bars++;
            s->p++;
            continue;
        }
        enum preference atom = with_quantifier(s, shape_of_atom(s, depth));
        first = first == PREFERS_NOTHING ? atom : first;
    }
    return has_bar ? PREFERS_LONG : first;
}

/* Notes in re whether its matches have to be measured, and marks the end of the pattern for that.
 */
static void regex_judge(struct legacy_regex *re, struct slice pattern, uint32_t *options,
                        struct buf *text)
{
    struct shape s = {.p = pattern.data, .end = pattern.data + pattern.len};
    enum preference whole = shape_of_choice(&s, 0);
    re->is_lazy = whole == PREFERS_SHORT;
    re->is_ambiguous = s.p == s.end && !s.has_reference && (s.bars > 0 || s.quantifiers > 1);
    if (re->is_ambiguous) {
        struct buf marked = {0};
        buf_put(&marked, "(?:", 3);
        buf_put_slice(&marked, buf_slice(text));
        buf_printf(&marked, "%s)(?C1)", *options & PCRE2_EXTENDED ? "\n" : "");
        *options |= PCRE2_NO_AUTO_POSSESS; /* it leaves out shorter matches */
        buf_deinit(text);
        *text = marked;
    }
}

/* Not so deep that the fiber's stack ends. */
static int stack_guard(uint32_t depth, void *data)
{
    (void)depth;
    (void)data;
    return status_consume(stack_check());
}

static void legacy_free(void *arg)
{
    struct legacy_regex *re = arg;
    pcre2_code_free(re->code);
    pcre2_match_data_free(re->match);
    mem_free(re->room);
}

/* PCRE2's complaint in PostgreSQL's words. */
static struct status *regex_error(int error)
{
    static const struct {
        int error;
        const char *text;
    } texts[] = {{PCRE2_ERROR_MISSING_CLOSING_PARENTHESIS, "parentheses () not balanced"},
                 {PCRE2_ERROR_UNMATCHED_CLOSING_PARENTHESIS, "parentheses () not balanced"},
                 {PCRE2_ERROR_MISSING_SQUARE_BRACKET, "brackets [] not balanced"},
                 {PCRE2_ERROR_QUANTIFIER_OUT_OF_ORDER, "invalid repetition count(s)"},
                 {PCRE2_ERROR_QUANTIFIER_TOO_BIG, "invalid repetition count(s)"},
                 {PCRE2_ERROR_QUANTIFIER_INVALID, "quantifier operand invalid"},
                 {PCRE2_ERROR_END_BACKSLASH, "invalid escape \\ sequence"},
                 {PCRE2_ERROR_UNKNOWN_ESCAPE, "invalid escape \\ sequence"},
                 {PCRE2_ERROR_BAD_SUBPATTERN_REFERENCE, "invalid backreference number"},
                 {PCRE2_ERROR_UNKNOWN_POSIX_CLASS, "invalid character class"},
                 {PCRE2_ERROR_CLASS_RANGE_ORDER, "invalid character range"}};
    char message[128];
    (void)pcre2_get_error_message(error, (PCRE2_UCHAR *)message, sizeof(message));
    const char *text = message;
    for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++) {
        text = texts[i].error == error ? texts[i].text : text;
    }
    return status_sql(INVALID, "2201B", "invalid regular expression: %s", text);
}

static uint32_t pcre_options(const struct regex_options *o)
{
    return PCRE2_UTF | (o->rules == REGEX_RULES_ASCII ? 0 : PCRE2_UCP) |
           (o->ignores_case ? PCRE2_CASELESS : 0) | (o->is_expanded ? PCRE2_EXTENDED : 0) |
           (o->stops_at_newline ? 0 : PCRE2_DOTALL) |
           (o->anchors_at_newline ? PCRE2_MULTILINE | PCRE2_ALT_CIRCUMFLEX : PCRE2_DOLLAR_ENDONLY);
}

/* Makes PCRE2 call back at every position where it tries a match. Verbs such as (*UTF) have to stay
 * at the start of the pattern. */
static void add_start_callout(struct buf *text)
{
    if (!slice_has_prefix(buf_slice(text), slice_str("(*"))) {
        struct buf marked = {0};
        buf_put(&marked, "(?C2)", 5);
        buf_put_slice(&marked, buf_slice(text));
        buf_deinit(text);
        *text = marked;
    }
}

struct status *legacy_regex_compile(struct regex *regex)
{
    TRY(stack_check());
    struct legacy_regex *re = ARENA_NEW(regex->arena, struct legacy_regex);
    struct slice pattern = regex->pattern;
    struct buf text = {0};
    uint32_t options = pcre_options(&regex->options);
    arena_on_free(regex->arena, legacy_free, re);
    if (regex->options.syntax == REGEX_LITERAL) {
        options |= PCRE2_LITERAL;
        options &= ~(uint32_t)(PCRE2_DOTALL | PCRE2_DOLLAR_ENDONLY | PCRE2_EXTENDED |
                               PCRE2_MULTILINE | PCRE2_ALT_CIRCUMFLEX | PCRE2_UCP);
        buf_put_slice(&text, pattern);
    } else if (slice_has_prefix(pattern, slice_str("***="))) {
        options |= PCRE2_LITERAL;
        options &= ~(uint32_t)(PCRE2_DOTALL | PCRE2_DOLLAR_ENDONLY | PCRE2_EXTENDED |
                               PCRE2_MULTILINE | PCRE2_ALT_CIRCUMFLEX | PCRE2_UCP);
        buf_put(&text, pattern.data + 4, pattern.len - 4);
    } else {
        if (slice_has_prefix(pattern, slice_str("***:"))) {
            pattern = slice_make(pattern.data + 4, pattern.len - 4);
        }
        struct buf basic = {0};
        if (regex->options.syntax == REGEX_BASIC) {
            translate_basic(pattern, &basic);
            pattern = buf_slice(&basic);
        }
        const char *fault = translate(pattern, &regex->options, &text);
        if (fault != NULL) {
            buf_deinit(&basic);
            buf_deinit(&text);
            return status_sql(INVALID, "2201B", "invalid regular expression: %s", fault);
        }
        regex_judge(re, pattern, &options, &text);
        add_start_callout(&text);
        buf_deinit(&basic);
    }
    pcre2_compile_context *cc = pcre2_compile_context_create(NULL);
    if (cc != NULL) {
        pcre2_set_compile_recursion_guard(cc, stack_guard, NULL);
        pcre2_set_parens_nest_limit(cc, 100);
    }
    int error = 0;
    PCRE2_SIZE at = 0;
    re->code = pcre2_compile(text.data != NULL ? text.data : (const uint8_t *)"", text.len, options,
                             &error, &at, cc);
    pcre2_compile_context_free(cc);
    buf_deinit(&text);
    if (re->code == NULL) {
        return regex_error(error);
    }
    re->match = pcre2_match_data_create_from_pattern(re->code, NULL);
    (void)pcre2_pattern_info(re->code, PCRE2_INFO_CAPTURECOUNT, &regex->group_count);
    regex->legacy = re;
    return NULL;
}

size_t legacy_regex_size(const struct legacy_regex *re)
{
    size_t size = 0;
    (void)pcre2_pattern_info(re->code, PCRE2_INFO_SIZE, &size);
    return size + re->room_count * sizeof(*re->room);
}

/* The end that the match from `start` has to have; false: unknown. */
static bool find_end(struct legacy_regex *re, struct slice s, size_t start, pcre2_match_context *mc,
                     size_t *out)
{
    enum { ROOM_MIN = 2048, ROOM_MAX = 1 << 18 };
    uint32_t options = PCRE2_ANCHORED | PCRE2_NO_UTF_CHECK | (re->is_lazy ? PCRE2_DFA_SHORTEST : 0);
    int rc = PCRE2_ERROR_DFA_WSSIZE;
    while (rc == PCRE2_ERROR_DFA_WSSIZE && re->room_count < ROOM_MAX) {
        if (re->room != NULL || re->room_count == 0) {
            size_t count = re->room_count == 0 ? ROOM_MIN : re->room_count * 8;
            mem_free(re->room);
            re->room = mem_alloc(sizeof(int) * count);
            re->room_count = count;
        }
        rc = pcre2_dfa_match(re->code, s.data, s.len, start, options, re->match, mc, re->room,
                             re->room_count);
        if (rc >= 0) {
            *out = pcre2_get_ovector_pointer(re->match)[1];
            return true;
        }
    }
    return false;
}

/* Callout 1 is at the end of the pattern, where a match with another end than the wanted one is
 * refused. Callout 2 is at its start, where the search yields and sees a cancel. */
static int on_callout(pcre2_callout_block *at, void *arg)
{
    struct legacy_regex *re = arg;
    if (at->callout_number != 2) {
        return re->wanted_end != REGEX_NOWHERE && at->current_position != re->wanted_end;
    }
    if (re->cancel == NULL && ++re->attempts % ATTEMPTS_A_LOOK == 0) {
        re->cancel = turn_share_here();
    }
    return re->cancel != NULL ? PCRE2_ERROR_CALLOUT : 0;
}

/* A match was found: gives it the end, and its groups the texts, that PostgreSQL's has. */
static void choose_end(struct legacy_regex *re, struct slice s, pcre2_match_context *mc)
{
    PCRE2_SIZE *v = pcre2_get_ovector_pointer(re->match);
    size_t start = v[0], end = v[1], wanted;
    if (!find_end(re, s, start, mc, &wanted)) {
        wanted = end;
    }
    re->wanted_end = wanted;
    uint32_t options = PCRE2_ANCHORED | PCRE2_NO_UTF_CHECK;
    if (pcre2_match(re->code, s.data, s.len, start, options, re->match, mc) < 0) {
        re->wanted_end = REGEX_NOWHERE; /* too many steps: as it was */
        (void)pcre2_match(re->code, s.data, s.len, start, options, re->match, mc);
    }
}

static void copy_groups(struct regex *regex)
{
    const PCRE2_SIZE *v = pcre2_get_ovector_pointer(regex->legacy->match);
    for (size_t group = 0; group <= regex->group_count; group++) {
        size_t from = v[2 * group], to = v[2 * group + 1];
        regex->groups[group] =
            (struct regex_span){from == PCRE2_UNSET ? REGEX_NOWHERE : from, to < from ? from : to};
    }
}

struct status *legacy_regex_find(struct regex *regex, struct slice s, size_t from, bool wants_spans,
                                 bool *out_found)
{
    struct legacy_regex *re = regex->legacy;
    TRY(pace_add(&regex->pace, 256));
    re->wanted_end = REGEX_NOWHERE;
    re->cancel = NULL;
    pcre2_match_context *mc = pcre2_match_context_create(NULL);
    if (mc != NULL) {
        pcre2_set_match_limit(mc, MATCH_STEPS_MAX);
        pcre2_set_heap_limit(mc, MATCH_HEAP_KB_MAX);
        pcre2_set_callout(mc, on_callout, re);
    }
    int rc = pcre2_match(re->code, s.data != NULL ? s.data : (const uint8_t *)"", s.len, from,
                         from > 0 ? PCRE2_NO_UTF_CHECK : 0, re->match, mc);
    if (rc >= 0 && wants_spans && re->is_ambiguous && mc != NULL && s.len > 0) {
        choose_end(re, s, mc);
    }
    pcre2_match_context_free(mc);
    TRY(re->cancel);
    if (rc == PCRE2_ERROR_NOMATCH) {
        *out_found = false;
        return NULL;
    }
    if (rc == PCRE2_ERROR_MATCHLIMIT || rc == PCRE2_ERROR_HEAPLIMIT ||
        rc == PCRE2_ERROR_DEPTHLIMIT) {
        return status_hint(status_sql(LIMIT, "54001", "regular expression is too complex"),
                           "It needs too many steps for this text. Write it without nested "
                           "repetitions.");
    }
    if (rc < 0 && rc > PCRE2_ERROR_UTF32_ERR1 - 32 && rc <= PCRE2_ERROR_UTF8_ERR1 &&
        rc >= PCRE2_ERROR_UTF8_ERR21) {
        return status_sql(INVALID, "22021", "invalid byte sequence for encoding \"UTF8\"");
    }
    if (rc < 0) {
        return status_sql(INVALID, "2201B", "regular expression failed: error %d", rc);
    }
    copy_groups(regex);
    *out_found = true;
    return NULL;
}
