/*
 * Parses a pattern into a syntax tree: advanced, extended and basic regular expressions and literal
 * strings, as in section 9.7.3 of PostgreSQL's manual.
 *
 * The shape of the tree decides how a match is divided among the groups, because the matcher gives
 * each child of a sequence the longest or shortest text that it can have, from left to right:
 *   - Neighbouring atoms without groups, back references or conflicting greediness form one child.
 *   - x{m,n} with groups in x and m > 0 becomes x{m-1,n-1} without captures, followed by x.
 */
#include "regex_internal.h"

#include "../text/unicode.h"
#include "base/check.h"
#include "functions/funcs.h"

enum { CODE_MAX = 0x7ffffffe }; /* of a character that is written as a number */

static const char bad_escape[] = "invalid escape \\ sequence";
static const char bad_operand[] = "quantifier operand invalid";
static const char bad_count[] = "invalid repetition count(s)";
static const char bad_range[] = "invalid character range";
static const char open_bracket[] = "brackets [] not balanced";
static const char open_parenthesis[] = "parentheses () not balanced";

struct parser {
    struct regex *re;
    struct regex_options options;             /* with those inside the pattern */
    struct slice rest;                        /* what has not been read */
    int depth;                                /* of parentheses */
    int look_depth;                           /* of lookaround constraints */
    uint32_t literal_sets[REGEX_ASCII_COUNT]; /* the index of a character's set plus 1, or 0 */
};

/* ---- reading ---- */

static bool sees(const struct parser *p, const char *text)
{
    return slice_has_prefix(p->rest, slice_str(text));
}

static void skip(struct parser *p, size_t n)
{
    p->rest = slice_make(p->rest.data + n, p->rest.len - n);
}

static bool accept(struct parser *p, const char *text)
{
    if (!sees(p, text)) {
        return false;
    }
    skip(p, strlen(text));
    return true;
}

/* Both return 0 at the end of the pattern. */
static uint32_t peek(const struct parser *p)
{
    size_t len;
    return p->rest.len > 0 ? utf8_decode(p->rest.data, p->rest.len, &len) : 0;
}

static uint32_t take(struct parser *p)
{
    uint32_t c = peek(p);
    if (p->rest.len > 0) {
        skip(p, utf8_char_len(p->rest.data, p->rest.len));
    }
    return c;
}

static void skip_past(struct parser *p, uint32_t end)
{
    while (p->rest.len > 0 && take(p) != end) {
    }
}

/* Skips what the expanded syntax ignores. */
static void skip_blanks(struct parser *p)
{
    while (p->options.is_expanded && regex_classifies(p->options.is_ascii, peek(p)) &&
           (sees(p, "#") || unicode_is(peek(p), UNICODE_SPACE))) {
        if (take(p) == '#') {
            skip_past(p, '\n');
        }
    }
}

static void skip_comments(struct parser *p)
{
    skip_blanks(p);
    while (p->options.syntax == REGEX_ADVANCED && accept(p, "(?#")) {
        skip_past(p, ')');
        skip_blanks(p);
    }
}

static uint32_t digit_value(uint32_t c)
{
    if (c >= '0' && c <= '9') {
        return c - '0';
    }
    return (c | 32) >= 'a' && (c | 32) <= 'f' ? (c | 32) - 'a' + 10 : UINT32_MAX;
}

/* Reads up to `max` digits and returns how many there were. */
static int take_number(struct parser *p, uint32_t base, int max, uint32_t *out)
{
    int count = 0;
    for (*out = 0; count < max && digit_value(peek(p)) < base; count++) {
        *out = *out * base + digit_value(take(p));
    }
    return count;
}

/* ---- nodes ---- */

static uint32_t combined(uint32_t first, uint32_t second)
{
    uint32_t both = first | second;
    uint32_t preference = ((first & TRAIT_PREFERENCE) != 0 ? first : second) & TRAIT_PREFERENCE;
    bool is_mixed = (both & TRAIT_PREFERENCE) == TRAIT_PREFERENCE;
    return (both & ~(uint32_t)TRAIT_PREFERENCE) | preference | (is_mixed ? TRAIT_MIXED : 0);
}

static struct regex_node *node_new(struct parser *p, enum regex_node_kind kind, uint32_t number)
{
    struct regex_node *n = ARENA_NEW(p->re->arena, struct regex_node);
    n->kind = kind;
    n->number = number;
    return n;
}

static struct regex_node *node_around(struct parser *p, enum regex_node_kind kind, uint32_t traits,
                                      struct regex_node *child)
{
    struct regex_node *n = node_new(p, kind, 0);
    n->traits = traits;
    n->child = child;
    return n;
}

static struct status *set_node(struct parser *p, struct regex_set *set, struct regex_node **out)
{
    struct regex *re = p->re;
    regex_set_finish(set);
    TRY(ARENA_ROOM(re->arena, &re->sets));
    re->sets.v[re->sets.n] = *set;
    *out = node_new(p, REGEX_SET, (uint32_t)re->sets.n++);
    return pace_add(&re->pace, REGEX_ASCII_COUNT + (size_t)set->ranges.n);
}

static struct status *literal_node(struct parser *p, uint32_t c, struct regex_node **out)
{
    if (c < REGEX_ASCII_COUNT && p->literal_sets[c] != 0) {
        *out = node_new(p, REGEX_SET, p->literal_sets[c] - 1);
        return NULL;
    }
    struct regex_set set = {.is_ascii = p->options.is_ascii};
    TRY(regex_set_add_char(p->re->arena, &set, c, p->options.ignores_case));
    TRY(set_node(p, &set, out));
    if (c < REGEX_ASCII_COUNT) {
        p->literal_sets[c] = (*out)->number + 1;
    }
    return NULL;
}

/* Matches what is not in the set. */
static struct status *negated_node(struct parser *p, struct regex_set *set, struct regex_node **out)
{
    set->is_negated = true;
    if (p->options.stops_at_newline) {
        TRY(regex_set_add_char(p->re->arena, set, '\n', false));
    }
    return set_node(p, set, out);
}

static struct status *anchor_node(struct parser *p, enum regex_anchor anchor,
                                  struct regex_node **out)
{
    *out = node_new(p, REGEX_ANCHOR, anchor);
    return NULL;
}

static struct status *reference_node(struct parser *p, uint32_t group, struct regex_node **out)
{
    const struct regex *re = p->re;
    if (p->look_depth > 0 || group > (uint32_t)re->group_nodes.n ||
        re->group_nodes.v[group - 1] == NULL) {
        return regex_invalid("invalid backreference number");
    }
    *out = node_new(p, REGEX_REFERENCE, group);
    (*out)->traits = TRAIT_REFERENCES;
    (*out)->min = (*out)->max = 1;
    return NULL;
}

/* ---- escapes of the advanced syntax ---- */

enum escape_kind { ESCAPE_CHAR, ESCAPE_CLASS, ESCAPE_NOT_CLASS, ESCAPE_ANCHOR, ESCAPE_REFERENCE };

struct escape {
    enum escape_kind kind;
    uint32_t value;
};

/* Digits are a back reference if there is only one, or if there are that many groups before it.
 * Otherwise they are the octal code of a character. */
static struct status *parse_digit_escape(struct parser *p, struct escape *out)
{
    struct slice digits = p->rest;
    uint32_t n = 0;
    if (!sees(p, "0")) {
        if (take_number(p, 10, 255, &n) == 1 || (n > 0 && n <= (uint32_t)p->re->group_nodes.n)) {
            *out = (struct escape){ESCAPE_REFERENCE, n};
            return NULL;
        }
        p->rest = digits;
    }
    if (take_number(p, 8, peek(p) < '4' ? 3 : 2, &n) == 0) {
        return regex_invalid(bad_escape);
    }
    *out = (struct escape){ESCAPE_CHAR, n};
    return NULL;
}

/* The backslash has been read. */
static struct status *parse_escape(struct parser *p, struct escape *out)
{
    static const struct {
        uint32_t letter;
        struct escape escape;
    } fixed[] = {
        {'a', {ESCAPE_CHAR, '\a'}},
        {'b', {ESCAPE_CHAR, '\b'}},
        {'B', {ESCAPE_CHAR, '\\'}},
        {'e', {ESCAPE_CHAR, 033}},
        {'f', {ESCAPE_CHAR, '\f'}},
        {'n', {ESCAPE_CHAR, '\n'}},
        {'r', {ESCAPE_CHAR, '\r'}},
        {'t', {ESCAPE_CHAR, '\t'}},
        {'v', {ESCAPE_CHAR, '\v'}},
        {'d', {ESCAPE_CLASS, UNICODE_DIGIT}},
        {'s', {ESCAPE_CLASS, UNICODE_SPACE}},
        {'w', {ESCAPE_CLASS, UNICODE_WORD}},
        {'D', {ESCAPE_NOT_CLASS, UNICODE_DIGIT}},
        {'S', {ESCAPE_NOT_CLASS, UNICODE_SPACE}},
        {'W', {ESCAPE_NOT_CLASS, UNICODE_WORD}},
        {'A', {ESCAPE_ANCHOR, ANCHOR_TEXT_START}},
        {'Z', {ESCAPE_ANCHOR, ANCHOR_TEXT_END}},
        {'m', {ESCAPE_ANCHOR, ANCHOR_WORD_START}},
        {'M', {ESCAPE_ANCHOR, ANCHOR_WORD_END}},
        {'y', {ESCAPE_ANCHOR, ANCHOR_WORD_BOUNDARY}},
        {'Y', {ESCAPE_ANCHOR, ANCHOR_NO_WORD_BOUNDARY}},
    };
    if (p->rest.len == 0) {
        return regex_invalid(bad_escape);
    }
    if (digit_value(peek(p)) < 10) {
        return parse_digit_escape(p, out);
    }
    uint32_t c = take(p);
    for (size_t i = 0; i < sizeof(fixed) / sizeof(*fixed); i++) {
        if (fixed[i].letter == c) {
            *out = fixed[i].escape;
            return NULL;
        }
    }
    *out = (struct escape){ESCAPE_CHAR, c};
    bool is_valid = c >= REGEX_ASCII_COUNT || !unicode_is(c, UNICODE_ALPHA);
    if (c == 'c') {
        is_valid = p->rest.len > 0;
        out->value = take(p) & 037;
    } else if (c == 'u' || c == 'U') {
        int digits = c == 'u' ? 4 : 8;
        is_valid = take_number(p, 16, digits, &out->value) == digits;
    } else if (c == 'x') {
        is_valid = take_number(p, 16, 255, &out->value) > 0;
    }
    return is_valid && out->value <= CODE_MAX ? NULL : regex_invalid(bad_escape);
}

static void add_class_escape(struct regex_set *set, struct escape e)
{
    if (e.kind == ESCAPE_CLASS) {
        set->classes |= e.value;
    } else {
        set->lacking |= e.value;
    }
}

static struct status *parse_escape_atom(struct parser *p, struct regex_node **out)
{
    struct escape e = {0};
    struct regex_set set = {.is_ascii = p->options.is_ascii};
    TRY(parse_escape(p, &e));
    switch (e.kind) {
    case ESCAPE_CHAR:
        return literal_node(p, e.value, out);
    case ESCAPE_ANCHOR:
        return anchor_node(p, (enum regex_anchor)e.value, out);
    case ESCAPE_REFERENCE:
        return reference_node(p, e.value, out);
    default:
        add_class_escape(&set, e);
        return set_node(p, &set, out);
    }
}

/* ---- bracket expressions ---- */

/* Reads the name in [:name:], [.name.] or [=name=] and the two characters after it. */
static struct status *take_name(struct parser *p, const char *end, struct slice *out)
{
    const uint8_t *start = p->rest.data;
    while (p->rest.len > 0 && !sees(p, end)) {
        skip(p, 1);
    }
    *out = slice_make(start, (size_t)(p->rest.data - start));
    return accept(p, end) ? NULL : regex_invalid(open_bracket);
}

/* Reads one member. If it is a character, which can be the end of a range, it is returned. Anything
 * else is added to the set, and *out is above CODE_MAX. */
static struct status *parse_member(struct parser *p, struct regex_set *set, uint32_t *out)
{
    struct slice name;
    uint32_t c = 0;
    *out = UINT32_MAX;
    if (accept(p, "[.")) {
        TRY(take_name(p, ".]", &name));
        return regex_named_char(name, out);
    }
    if (accept(p, "[=")) {
        TRY(take_name(p, "=]", &name));
        TRY(regex_named_char(name, &c));
        return regex_set_add_char(p->re->arena, set, c, p->options.ignores_case);
    }
    if (accept(p, "[:")) {
        TRY(take_name(p, ":]", &name));
        return regex_set_add_class(p->re->arena, set, name, p->options.ignores_case);
    }
    if (p->rest.len == 0) {
        return regex_invalid(open_bracket);
    }
    struct escape e = {ESCAPE_CHAR, take(p)};
    if (e.value == '\\' && p->options.syntax == REGEX_ADVANCED) {
        TRY(parse_escape(p, &e));
    }
    if (e.kind == ESCAPE_ANCHOR || e.kind == ESCAPE_REFERENCE) {
        return regex_invalid(bad_escape);
    }
    if (e.kind == ESCAPE_CHAR) {
        *out = e.value;
    } else {
        add_class_escape(set, e);
    }
    return NULL;
}

static bool sees_range_dash(const struct parser *p)
{
    return sees(p, "-") && !sees(p, "-]");
}

static struct status *parse_member_or_range(struct parser *p, struct regex_set *set)
{
    struct regex_range range;
    TRY(parse_member(p, set, &range.first));
    if (range.first > CODE_MAX) {
        return NULL;
    }
    if (!sees_range_dash(p)) {
        return regex_set_add_char(p->re->arena, set, range.first, p->options.ignores_case);
    }
    skip(p, 1);
    TRY(parse_member(p, set, &range.last));
    if (range.last > CODE_MAX || range.last < range.first) {
        return regex_invalid(p->rest.len == 0 ? open_bracket : bad_range);
    }
    return regex_set_add_range(p->re->arena, set, range, p->options.ignores_case);
}

/* The opening bracket has been read. */
static struct status *parse_bracket(struct parser *p, struct regex_node **out)
{
    if (accept(p, "[:<:]]")) {
        return anchor_node(p, ANCHOR_WORD_START, out);
    }
    if (accept(p, "[:>:]]")) {
        return anchor_node(p, ANCHOR_WORD_END, out);
    }
    struct regex_set set = {.is_ascii = p->options.is_ascii};
    bool is_negated = accept(p, "^");
    do { /* as the first member, ] and - are ordinary characters */
        TRY(parse_member_or_range(p, &set));
        if (sees_range_dash(p)) {
            return regex_invalid(bad_range);
        }
    } while (!accept(p, "]"));
    return is_negated ? negated_node(p, &set, out) : set_node(p, &set, out);
}

/* ---- quantifiers ---- */

struct quantifier {
    uint32_t min, max;
    uint32_t preference; /* none for {m}, which keeps that of its atom */
};

static bool sees_bound(const struct parser *p)
{
    if (p->options.syntax == REGEX_BASIC) {
        return sees(p, "\\{");
    }
    struct parser ahead = {.options = p->options, .rest = p->rest};
    if (!accept(&ahead, "{")) {
        return false;
    }
    skip_blanks(&ahead);
    return digit_value(peek(&ahead)) < 10;
}

/* Returns false if no digit follows. */
static bool take_count(struct parser *p, uint32_t *out)
{
    bool has_digit = false;
    *out = 0;
    for (skip_blanks(p); digit_value(peek(p)) < 10 && *out <= REGEX_BOUND_MAX; skip_blanks(p)) {
        *out = *out * 10 + digit_value(take(p));
        has_digit = true;
    }
    return has_digit;
}

static struct status *parse_bound(struct parser *p, struct quantifier *q)
{
    bool is_basic = p->options.syntax == REGEX_BASIC;
    bool has_max = true;
    skip(p, is_basic ? 2 : 1);
    (void)take_count(p, &q->min);
    q->max = q->min;
    if (accept(p, ",")) {
        q->preference = TRAIT_GREEDY;
        has_max = take_count(p, &q->max);
    }
    if (p->rest.len == 0) {
        return regex_invalid("braces {} not balanced");
    }
    if (q->min > REGEX_BOUND_MAX || q->max > REGEX_BOUND_MAX || (has_max && q->min > q->max) ||
        !accept(p, is_basic ? "\\}" : "}")) {
        return regex_invalid(bad_count);
    }
    q->max = has_max ? q->max : REGEX_UNBOUNDED;
    return NULL;
}

/* Without a quantifier, the result is {1}. */
static struct status *parse_quantifier(struct parser *p, struct quantifier *q)
{
    bool is_basic = p->options.syntax == REGEX_BASIC;
    *q = (struct quantifier){1, 1, 0};
    skip_comments(p);
    if (accept(p, "*")) {
        *q = (struct quantifier){0, REGEX_UNBOUNDED, TRAIT_GREEDY};
    } else if (!is_basic && accept(p, "+")) {
        *q = (struct quantifier){1, REGEX_UNBOUNDED, TRAIT_GREEDY};
    } else if (!is_basic && accept(p, "?")) {
        *q = (struct quantifier){0, 1, TRAIT_GREEDY};
    } else if (sees_bound(p)) {
        TRY(parse_bound(p, q));
    } else {
        return NULL;
    }
    if (p->options.syntax == REGEX_ADVANCED && accept(p, "?") && q->preference != 0) {
        q->preference = TRAIT_LAZY;
    }
    return NULL;
}

static struct regex_node *repeat_node(struct parser *p, struct regex_node *atom, uint32_t min,
                                      uint32_t max, uint32_t traits)
{
    struct regex_node *n = node_around(p, REGEX_REPEAT, traits, atom);
    n->min = min;
    n->max = max;
    return n;
}

static struct regex_node *quantified(struct parser *p, struct regex_node *atom, struct quantifier q)
{
    uint32_t traits = combined(q.preference, atom->traits);
    uint32_t own = atom->traits & (TRAIT_PREFERENCE | TRAIT_MIXED);
    if (q.min == 1 && q.max == 1 && atom->kind != REGEX_REFERENCE &&
        (q.preference == 0 || own == 0 || own == q.preference)) {
        return atom;
    }
    if (atom->kind == REGEX_REFERENCE) {
        atom->min = q.min;
        atom->max = q.max;
        atom->traits = traits;
        return atom;
    }
    if (q.min == 0 || (traits & TRAIT_DISSECTED) != TRAIT_CAPTURES) {
        return repeat_node(p, atom, q.min, q.max, traits);
    }
    uint32_t max = q.max == REGEX_UNBOUNDED ? q.max : q.max - 1;
    struct regex_node *earlier = repeat_node(p, atom, q.min - 1, max, traits & TRAIT_PREFERENCE);
    earlier->next = atom;
    return node_around(p, REGEX_SEQUENCE, traits, earlier);
}

/* ---- atoms ---- */

static struct status *parse_choice(struct parser *p, struct regex_node **out);

/* Reads up to and including the closing parenthesis. */
static struct status *parse_enclosed(struct parser *p, struct regex_node **out)
{
    p->depth++;
    TRY(parse_choice(p, out));
    p->depth--;
    return accept(p, p->options.syntax == REGEX_BASIC ? "\\)" : ")")
               ? NULL
               : regex_invalid(open_parenthesis);
}

static struct status *parse_group(struct parser *p, struct regex_node **out)
{
    struct regex *re = p->re;
    if (p->look_depth > 0) { /* parentheses in a constraint do not capture */
        return parse_enclosed(p, out);
    }
    TRY(ARENA_ROOM(re->arena, &re->group_nodes));
    int index = re->group_nodes.n++;
    re->group_nodes.v[index] = NULL;
    struct regex_node *inner = NULL;
    TRY(parse_enclosed(p, &inner));
    *out = node_around(p, REGEX_GROUP, inner->traits | TRAIT_CAPTURES, inner);
    (*out)->number = (uint32_t)index + 1;
    re->group_nodes.v[index] = *out;
    return NULL;
}

/* "(?" has been read. */
static struct status *parse_special_group(struct parser *p, struct regex_node **out)
{
    struct regex *re = p->re;
    if (accept(p, ":")) {
        return parse_enclosed(p, out);
    }
    struct regex_look look = {.is_behind = accept(p, "<")};
    look.is_negated = accept(p, "!");
    if (!look.is_negated && !accept(p, "=")) {
        return regex_invalid(bad_operand);
    }
    p->look_depth++;
    TRY(parse_enclosed(p, &look.pattern));
    p->look_depth--;
    TRY(ARENA_ROOM(re->arena, &re->looks));
    re->looks.v[re->looks.n] = look;
    *out = node_new(p, REGEX_LOOK, (uint32_t)re->looks.n++);
    return NULL;
}

static struct status *line_anchor_node(struct parser *p, uint32_t c, struct regex_node **out)
{
    if (p->options.anchors_at_newline) {
        return anchor_node(p, c == '^' ? ANCHOR_LINE_START : ANCHOR_LINE_END, out);
    }
    return anchor_node(p, c == '^' ? ANCHOR_TEXT_START : ANCHOR_TEXT_END, out);
}

static struct status *parse_extended_atom(struct parser *p, struct regex_node **out)
{
    bool is_advanced = p->options.syntax == REGEX_ADVANCED;
    if (sees_bound(p)) {
        return regex_invalid(bad_operand);
    }
    uint32_t c = take(p);
    switch (c) {
    case '*':
    case '+':
    case '?':
        return regex_invalid(bad_operand);
    case '^':
    case '$':
        return line_anchor_node(p, c, out);
    case '.':
        return negated_node(p, &(struct regex_set){0}, out);
    case '[':
        return parse_bracket(p, out);
    case '(':
        return is_advanced && accept(p, "?") ? parse_special_group(p, out) : parse_group(p, out);
    case ')':
        return is_advanced ? regex_invalid(open_parenthesis) : literal_node(p, c, out);
    case '\\':
        if (is_advanced) {
            return parse_escape_atom(p, out);
        }
        return p->rest.len > 0 ? literal_node(p, take(p), out) : regex_invalid(bad_escape);
    default:
        return literal_node(p, c, out);
    }
}

static struct status *parse_basic_escape(struct parser *p, struct regex_node **out)
{
    uint32_t c = take(p);
    switch (c) {
    case 0:
        return regex_invalid(bad_escape);
    case '{':
        return regex_invalid(bad_operand);
    case '(':
        return parse_group(p, out);
    case ')':
        return regex_invalid(open_parenthesis);
    case '<':
    case '>':
        return anchor_node(p, c == '<' ? ANCHOR_WORD_START : ANCHOR_WORD_END, out);
    default:
        return c >= '1' && c <= '9' ? reference_node(p, c - '0', out) : literal_node(p, c, out);
    }
}

/* In the basic syntax ^ is special only at the start of a branch and $ only at its end, and * is an
 * ordinary character at the start. `before` is the previous atom of the branch, or NULL. */
static struct status *parse_basic_atom(struct parser *p, const struct regex_node *before,
                                       struct regex_node **out)
{
    uint32_t c = take(p);
    switch (c) {
    case '*':
        if (before == NULL ||
            (before->kind == REGEX_ANCHOR &&
             (before->number == ANCHOR_TEXT_START || before->number == ANCHOR_LINE_START))) {
            return literal_node(p, c, out);
        }
        return regex_invalid(bad_operand);
    case '^':
        return before == NULL ? line_anchor_node(p, c, out) : literal_node(p, c, out);
    case '$':
        skip_blanks(p);
        return p->rest.len == 0 || sees(p, "\\)") ? line_anchor_node(p, c, out)
                                                  : literal_node(p, c, out);
    case '.':
        return negated_node(p, &(struct regex_set){0}, out);
    case '[':
        return parse_bracket(p, out);
    case '\\':
        return parse_basic_escape(p, out);
    default:
        return literal_node(p, c, out);
    }
}

/* Reads an atom and its quantifier. Constraints take none. */
static struct status *parse_piece(struct parser *p, const struct regex_node *before,
                                  struct regex_node **out_atom, struct quantifier *out_quantifier)
{
    *out_quantifier = (struct quantifier){1, 1, 0};
    TRY(arena_reserve(p->re->arena, 8 * sizeof(struct regex_node)));
    if (p->options.syntax == REGEX_LITERAL) {
        return literal_node(p, take(p), out_atom);
    }
    if (p->options.syntax == REGEX_BASIC) {
        TRY(parse_basic_atom(p, before, out_atom));
    } else {
        TRY(parse_extended_atom(p, out_atom));
    }
    ASSERT(*out_atom != NULL);
    if ((*out_atom)->kind == REGEX_ANCHOR || (*out_atom)->kind == REGEX_LOOK) {
        return NULL;
    }
    return parse_quantifier(p, out_quantifier);
}

/* ---- branches ---- */

static bool has_alternatives(const struct parser *p)
{
    return p->options.syntax == REGEX_ADVANCED || p->options.syntax == REGEX_EXTENDED;
}

static bool at_branch_end(struct parser *p)
{
    skip_comments(p);
    return p->rest.len == 0 || (has_alternatives(p) && sees(p, "|")) ||
           (p->depth > 0 && sees(p, has_alternatives(p) ? ")" : "\\)"));
}

/* A node whose children are being collected. */
struct parent {
    struct regex_node *node;
    struct regex_node *last;
};

static void adopt(struct parent *parent, struct regex_node *child)
{
    *(parent->last != NULL ? &parent->last->next : &parent->node->child) = child;
    parent->last = child;
}

/* Notes that the groups from `from` up to the latest one lie in the node. */
static void note_groups(const struct parser *p, struct regex_node *n, int from)
{
    n->groups_from = (uint32_t)from + 1;
    n->groups_to = (uint32_t)p->re->group_nodes.n + 1;
}

/* The result is always a sequence. */
static struct status *parse_branch(struct parser *p, struct regex_node **out)
{
    struct parent branch = {.node = node_new(p, REGEX_SEQUENCE, 0)};
    struct parent run = {0}; /* the plain atoms that were read last */
    struct regex_node *atom = NULL;
    while (!at_branch_end(p)) {
        struct quantifier q;
        int groups_before = p->re->group_nodes.n;
        TRY(parse_piece(p, atom, &atom, &q));
        if (q.max == 0) {
            continue;
        }
        note_groups(p, atom, groups_before);
        uint32_t traits = combined(q.preference, atom->traits);
        uint32_t with_run = combined(run.node != NULL ? run.node->traits : 0, traits);
        struct regex_node *piece = quantified(p, atom, q);
        note_groups(p, piece, groups_before);
        if ((with_run & (TRAIT_DISSECTED | TRAIT_MIXED)) != 0) {
            adopt(&branch, piece);
            run = (struct parent){0};
            traits = at_branch_end(p) ? piece->traits : traits;
        } else {
            if (run.node == NULL) {
                run.node = node_new(p, REGEX_SEQUENCE, 0);
                adopt(&branch, run.node);
            }
            adopt(&run, piece);
            run.node->traits = with_run;
        }
        branch.node->traits = combined(branch.node->traits, traits);
    }
    *out = branch.node;
    return NULL;
}

static struct status *parse_choice(struct parser *p, struct regex_node **out)
{
    TRY(stack_check());
    TRY(parse_branch(p, out));
    if (!has_alternatives(p) || !sees(p, "|")) {
        return NULL;
    }
    uint32_t traits = combined(TRAIT_GREEDY, (*out)->traits);
    struct parent choice = {node_around(p, REGEX_CHOICE, traits, *out), *out};
    while (accept(p, "|")) {
        struct regex_node *branch = NULL;
        TRY(parse_branch(p, &branch));
        adopt(&choice, branch);
        choice.node->traits = combined(choice.node->traits, branch->traits);
    }
    *out = choice.node;
    return NULL;
}

/* ---- the whole pattern ---- */

/* Reads ***= or ***:, and options such as (?ix). */
static struct status *parse_prefix(struct parser *p)
{
    struct regex_options *o = &p->options;
    if (o->syntax == REGEX_LITERAL) {
        return NULL;
    }
    if (accept(p, "***=")) {
        o->syntax = REGEX_LITERAL;
    } else if (accept(p, "***:")) {
        o->syntax = REGEX_ADVANCED;
    } else if (p->rest.len > 3 && sees(p, "***")) {
        return regex_invalid(bad_operand);
    }
    struct slice start = p->rest;
    if (o->syntax != REGEX_ADVANCED || !accept(p, "(?") || !unicode_is(peek(p), UNICODE_ALPHA)) {
        p->rest = start;
        return NULL;
    }
    while (!accept(p, ")")) {
        if (!regex_set_option(o, take(p))) {
            return regex_invalid("invalid embedded option");
        }
    }
    return NULL;
}

struct status *regex_parse(struct regex *re)
{
    struct parser p = {.re = re, .options = re->options, .rest = re->pattern};
    TRY(parse_prefix(&p));
    p.options.is_expanded &= p.options.syntax != REGEX_LITERAL;
    TRY(parse_choice(&p, &re->root));
    re->ignores_case = p.options.ignores_case;
    re->group_count = (uint32_t)re->group_nodes.n;
    return NULL;
}
