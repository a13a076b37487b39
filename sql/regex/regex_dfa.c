/*
 * Scans a text with a DFA whose states are built from the NFA when they are first reached.
 *
 * A DFA state is the set of NFA states that the latest character led to, with the context (word
 * character, newline, ...) of that character. Empty edges and constraints are followed only when the
 * next character is known, so a state tells whether there was a hit before its character.
 *
 * A character costs one table lookup if its transition is known, and otherwise one pass over the
 * NFA. The states of a pattern take at most REGEX_DFA_SIZE_MAX bytes; beyond that all are dropped. A
 * transition that depends on a lookaround constraint is not kept, because it depends on the position.
 */
#include "regex_internal.h"

#include "../text/unicode.h"
#include "base/order.h"
#include "functions/funcs.h"

#include <stdlib.h>

enum {
    BUCKET_COUNT = 256,
    WIDE_COUNT = 512,
    EDGE_COLUMN = 0, /* of the start or the end of the text */
    WORD_ANCHORS = 1 << ANCHOR_WORD_START | 1 << ANCHOR_WORD_END | 1 << ANCHOR_WORD_BOUNDARY |
                   1 << ANCHOR_NO_WORD_BOUNDARY,
    LINE_ANCHORS = 1 << ANCHOR_LINE_START | 1 << ANCHOR_LINE_END,
};
#define NO_CHAR UINT32_MAX /* what lies before the start and after the end of the text */

enum context { CONTEXT_OTHER, CONTEXT_EDGE, CONTEXT_NEWLINE, CONTEXT_WORD };

/* What distinguishes DFA states, besides their members. All scans of a pattern share its states. */
struct dfa_key {
    uint32_t start, goal; /* NFA states, in the direction of the scan */
    enum context context;
    bool is_backward, is_floating;
    bool follows_hit;
};

struct dfa_state {
    struct dfa_key key;
    bool is_notable; /* it follows a hit, or no hit can come any more */
    uint32_t hash;
    uint32_t member_count;
    uint32_t *members;
    struct dfa_state *chain;  /* in its bucket */
    struct dfa_state *next[]; /* by column; NULL: not known */
};

/* A transition by a character outside of ASCII. */
struct wide_transition {
    const struct dfa_state *from;
    uint64_t kind;
    struct dfa_state *to;
};

struct regex_dfa {
    /* Characters that the pattern does not tell apart share a column or, outside of ASCII, a kind. */
    uint8_t columns[REGEX_ASCII_COUNT];
    uint32_t column_count;
    uint32_t *borders; /* the code points at which a range of some set starts or has ended */
    size_t border_count;
    uint32_t classes; /* the Unicode classes that the pattern asks for */

    struct arena *arena; /* of the states and of `wide` */
    struct dfa_state *buckets[BUCKET_COUNT];
    struct wide_transition *wide; /* a direct-mapped cache, or NULL */

    /* Working memory of one transition, with an element for each NFA state. */
    uint32_t *stack, *members;
    uint32_t *visited, *chosen; /* equal to `round` for those on the stack, and in `members` */
    uint32_t member_count;
    uint32_t round;
};

/* ---- characters ---- */

static enum context context_of(const struct regex *re, uint32_t c)
{
    if (c == NO_CHAR) {
        return CONTEXT_EDGE;
    }
    if (c == '\n' && (re->anchors & LINE_ANCHORS) != 0) {
        return CONTEXT_NEWLINE;
    }
    if (!regex_classifies(re->options.is_ascii, c)) {
        return CONTEXT_OTHER;
    }
    return (re->anchors & WORD_ANCHORS) != 0 && unicode_is(c, UNICODE_WORD) ? CONTEXT_WORD
                                                                            : CONTEXT_OTHER;
}

static bool anchor_holds(enum regex_anchor anchor, enum context left, enum context right)
{
    switch (anchor) {
    case ANCHOR_TEXT_START:
        return left == CONTEXT_EDGE;
    case ANCHOR_TEXT_END:
        return right == CONTEXT_EDGE;
    case ANCHOR_LINE_START:
        return left == CONTEXT_EDGE || left == CONTEXT_NEWLINE;
    case ANCHOR_LINE_END:
        return right == CONTEXT_EDGE || right == CONTEXT_NEWLINE;
    case ANCHOR_WORD_START:
        return left != CONTEXT_WORD && right == CONTEXT_WORD;
    case ANCHOR_WORD_END:
        return left == CONTEXT_WORD && right != CONTEXT_WORD;
    case ANCHOR_WORD_BOUNDARY:
        return (left == CONTEXT_WORD) != (right == CONTEXT_WORD);
    case ANCHOR_NO_WORD_BOUNDARY:
        return (left == CONTEXT_WORD) == (right == CONTEXT_WORD);
    }
    return false;
}

/* The character that a scan reads next at this position. *out_next is the position after it. */
static uint32_t char_at(struct slice text, size_t at, bool is_backward, size_t *out_next)
{
    size_t len;
    if (at == (is_backward ? 0 : text.len)) {
        *out_next = at;
        return NO_CHAR;
    }
    size_t start = is_backward ? utf8_char_before(text, at) : at;
    uint32_t c = utf8_decode(text.data + start, text.len - start, &len);
    *out_next = is_backward ? start : start + len;
    return c;
}

static uint64_t wide_kind(const struct regex_dfa *dfa, uint32_t c)
{
    size_t low = 0;
    size_t high = dfa->border_count;
    while (low < high) {
        size_t middle = (low + high) / 2;
        if (dfa->borders[middle] <= c) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return (uint64_t)low << 32 | (dfa->classes != 0 ? unicode_classes(c) & dfa->classes : 0);
}

/* ---- setting up ---- */

/* Gives the characters in `bits` other columns than the rest. */
static void split_columns(struct regex_dfa *dfa, const uint64_t bits[2])
{
    uint8_t renumbered[REGEX_ASCII_COUNT + 1][2] = {{0}};
    dfa->column_count = EDGE_COLUMN + 1;
    for (uint32_t c = 0; c < REGEX_ASCII_COUNT; c++) {
        uint8_t *column = &renumbered[dfa->columns[c]][bits[c / 64] >> (c % 64) & 1];
        if (*column == 0) {
            *column = (uint8_t)dfa->column_count++;
        }
        dfa->columns[c] = *column;
    }
}

static struct status *assign_columns(struct regex *re)
{
    for (enum context context = CONTEXT_NEWLINE; context <= CONTEXT_WORD; context++) {
        uint64_t bits[2] = {0};
        for (uint32_t c = 0; c < REGEX_ASCII_COUNT; c++) {
            bits[c / 64] |= (uint64_t)(context_of(re, c) == context) << (c % 64);
        }
        split_columns(re->dfa, bits);
    }
    for (int i = 0; i < re->sets.n; i++) {
        split_columns(re->dfa, re->sets.v[i].ascii);
        TRY(pace_add(&re->pace, REGEX_ASCII_COUNT));
    }
    return NULL;
}

static struct status *collect_borders(struct regex *re)
{
    struct regex_dfa *dfa = re->dfa;
    size_t count = 1;
    for (int i = 0; i < re->sets.n; i++) {
        count += 2 * (size_t)re->sets.v[i].ranges.n;
    }
    TRY(arena_reserve(re->arena, count * sizeof(*dfa->borders)));
    dfa->borders = ARENA_ARRAY(re->arena, uint32_t, count);
    dfa->classes = (re->anchors & WORD_ANCHORS) != 0 ? UNICODE_WORD : 0;
    for (int i = 0; i < re->sets.n; i++) {
        const struct regex_set *set = &re->sets.v[i];
        dfa->classes |= set->classes | set->lacking;
        for (int k = 0; k < set->ranges.n; k++) {
            if (set->ranges.v[k].last >= REGEX_ASCII_COUNT) {
                dfa->borders[dfa->border_count++] = set->ranges.v[k].first;
                dfa->borders[dfa->border_count++] = set->ranges.v[k].last + 1;
            }
        }
    }
    qsort(dfa->borders, dfa->border_count, sizeof(*dfa->borders), compare_u32);
    return NULL;
}

static void dfa_free(void *dfa)
{
    arena_destroy(((struct regex_dfa *)dfa)->arena);
}

struct status *regex_dfa_create(struct regex *re)
{
    TRY(arena_reserve(re->arena, 4 * sizeof(uint32_t) * re->state_count));
    struct regex_dfa *dfa = ARENA_NEW(re->arena, struct regex_dfa);
    re->dfa = dfa;
    dfa->stack = ARENA_ARRAY(re->arena, uint32_t, re->state_count);
    dfa->members = ARENA_ARRAY(re->arena, uint32_t, re->state_count);
    dfa->visited = ARENA_ARRAY(re->arena, uint32_t, re->state_count);
    dfa->chosen = ARENA_ARRAY(re->arena, uint32_t, re->state_count);
    dfa->arena = arena_create(0);
    arena_set_account(dfa->arena, NULL); /* it is bounded, and it outlives the statement */
    arena_on_free(re->arena, dfa_free, dfa);
    TRY(assign_columns(re));
    return collect_borders(re);
}

size_t regex_dfa_size(const struct regex_dfa *dfa)
{
    return arena_used(dfa->arena);
}

/* ---- states ---- */

/* Starts an empty set of members. */
static void begin_round(const struct regex *re)
{
    struct regex_dfa *dfa = re->dfa;
    dfa->member_count = 0;
    if (++dfa->round == 0) {
        memset(dfa->visited, 0, re->state_count * sizeof(*dfa->visited));
        memset(dfa->chosen, 0, re->state_count * sizeof(*dfa->chosen));
        dfa->round = 1;
    }
}

static void choose(struct regex_dfa *dfa, uint32_t state)
{
    if (dfa->chosen[state] != dfa->round) {
        dfa->chosen[state] = dfa->round;
        dfa->members[dfa->member_count++] = state;
    }
}

/* The order of the members does not change it. */
static uint32_t hash_of(const struct regex_dfa *dfa, const struct dfa_key *key)
{
    uint64_t sum = (uint64_t)key->goal * 8 + (uint64_t)key->context * 2 + key->follows_hit;
    for (uint32_t i = 0; i < dfa->member_count; i++) {
        uint64_t x = (dfa->members[i] + 1) * UINT64_C(0x9e3779b97f4a7c15);
        sum += x ^ (x >> 29);
    }
    return (uint32_t)((sum * UINT64_C(0xbf58476d1ce4e5b9)) >> 32);
}

static bool is_state(const struct regex_dfa *dfa, const struct dfa_key *key,
                     const struct dfa_state *s)
{
    bool is_same = s->member_count == dfa->member_count && s->key.start == key->start &&
                   s->key.goal == key->goal && s->key.context == key->context &&
                   s->key.is_backward == key->is_backward &&
                   s->key.is_floating == key->is_floating && s->key.follows_hit == key->follows_hit;
    for (uint32_t i = 0; is_same && i < s->member_count; i++) {
        is_same = dfa->chosen[s->members[i]] == dfa->round;
    }
    return is_same;
}

/* The state with the members of this round. If *out_dropped is set, all earlier states are gone. */
static struct dfa_state *state_for(struct regex_dfa *dfa, const struct dfa_key *key,
                                   bool *out_dropped)
{
    uint32_t hash = hash_of(dfa, key);
    struct dfa_state **bucket = &dfa->buckets[hash % BUCKET_COUNT];
    *out_dropped = false;
    for (struct dfa_state *s = *bucket; s != NULL; s = s->chain) {
        if (s->hash == hash && is_state(dfa, key, s)) {
            return s;
        }
    }
    if (arena_used(dfa->arena) > REGEX_DFA_SIZE_MAX) {
        arena_reset(dfa->arena);
        memset(dfa->buckets, 0, sizeof(dfa->buckets));
        dfa->wide = NULL;
        *out_dropped = true;
    }
    struct dfa_state *s =
        arena_zalloc(dfa->arena, sizeof(*s) + dfa->column_count * sizeof(struct dfa_state *));
    s->key = *key;
    s->is_notable = key->follows_hit || dfa->member_count == 0;
    s->hash = hash;
    s->member_count = dfa->member_count;
    s->members = ARENA_ARRAY(dfa->arena, uint32_t, s->member_count + 1);
    memcpy(s->members, dfa->members, s->member_count * sizeof(*s->members));
    s->chain = *bucket;
    *bucket = s;
    return s;
}

static struct dfa_state *first_state(struct regex_search *search, const struct regex_scan *scan)
{
    const struct regex *re = search->regex;
    size_t unused;
    bool dropped;
    struct dfa_key key = {
        .start = scan->is_backward ? scan->exit : scan->entry,
        .goal = scan->is_backward ? scan->entry : scan->exit,
        .context = context_of(re, char_at(search->text, scan->from, !scan->is_backward, &unused)),
        .is_backward = scan->is_backward,
        .is_floating = scan->is_floating,
    };
    begin_round(re);
    choose(re->dfa, key.start);
    return state_for(re->dfa, &key, &dropped);
}

/* ---- transitions ---- */

/* Follows the NFA from the members of `from` over character c at position `at`. *out_is_reusable
 * tells whether the result may be noted in `from`. */
static struct dfa_state *compute_transition(struct regex_search *search,
                                            const struct dfa_state *from, uint32_t c, size_t at,
                                            bool *out_is_reusable)
{
    struct regex *re = search->regex;
    struct regex_dfa *dfa = re->dfa;
    struct dfa_key key = from->key;
    const struct regex_graph *graph = key.is_backward ? &re->backward : &re->forward;
    key.context = context_of(re, c);
    key.follows_hit = false;
    enum context left = key.is_backward ? key.context : from->key.context;
    enum context right = key.is_backward ? from->key.context : key.context;
    bool has_looked = false;
    uint32_t depth = 0;
    begin_round(re);
    for (; depth < from->member_count; depth++) {
        dfa->stack[depth] = from->members[depth];
        dfa->visited[from->members[depth]] = dfa->round;
    }
    while (depth > 0) {
        uint32_t state = dfa->stack[--depth];
        if (state == key.goal) {
            key.follows_hit = true;
            continue;
        }
        for (uint32_t i = graph->first[state]; i < graph->first[state + 1]; i++) {
            const struct regex_edge *e = &graph->edges[i];
            bool passes = e->kind == EDGE_EMPTY;
            if (e->kind == EDGE_SET && c != NO_CHAR && regex_set_has(&re->sets.v[e->number], c)) {
                choose(dfa, e->to);
            } else if (e->kind == EDGE_ANCHOR) {
                passes = anchor_holds((enum regex_anchor)e->number, left, right);
            } else if (e->kind == EDGE_LOOK) {
                passes = regex_is_marked(&search->looks[e->number], at) !=
                         re->looks.v[e->number].is_negated;
                has_looked = true;
            }
            if (passes && dfa->visited[e->to] != dfa->round) {
                dfa->visited[e->to] = dfa->round;
                dfa->stack[depth++] = e->to;
            }
            re->pace.work += 4;
        }
    }
    if (key.is_floating) {
        choose(dfa, key.start);
    }
    bool dropped;
    struct dfa_state *to = state_for(dfa, &key, &dropped);
    *out_is_reusable = !has_looked && !dropped;
    return to;
}

static struct dfa_state *transition(struct regex_search *search, struct dfa_state *from, uint32_t c,
                                    size_t at)
{
    struct regex_dfa *dfa = search->regex->dfa;
    bool is_reusable;
    if (c < REGEX_ASCII_COUNT || c == NO_CHAR) {
        struct dfa_state **known = &from->next[c == NO_CHAR ? EDGE_COLUMN : dfa->columns[c]];
        if (*known != NULL) {
            return *known;
        }
        struct dfa_state *to = compute_transition(search, from, c, at, &is_reusable);
        if (is_reusable) {
            *known = to;
        }
        return to;
    }
    if (dfa->wide == NULL) {
        dfa->wide = ARENA_ARRAY(dfa->arena, struct wide_transition, WIDE_COUNT);
    }
    uint64_t kind = wide_kind(dfa, c);
    struct wide_transition *known =
        &dfa->wide[(from->hash + (kind >> 32) * 31 + kind) % WIDE_COUNT];
    if (known->from == from && known->kind == kind) {
        return known->to;
    }
    struct dfa_state *to = compute_transition(search, from, c, at, &is_reusable);
    if (is_reusable) {
        *known = (struct wide_transition){from, kind, to};
    }
    return to;
}

/* The inner loop: passes over up to `count` ASCII characters whose transitions are known and lead to
 * nothing notable. Returns how many there were. */
static size_t run_ahead(const struct regex_dfa *dfa, struct slice text, size_t at, size_t count,
                        struct dfa_state **state)
{
    struct dfa_state *s = *state;
    size_t step = s->key.is_backward ? SIZE_MAX : 1;
    size_t done = 0;
    for (at -= s->key.is_backward; done < count; done++, at += step) {
        uint8_t c = text.data[at];
        struct dfa_state *next = c < REGEX_ASCII_COUNT ? s->next[dfa->columns[c]] : NULL;
        if (next == NULL || next->is_notable) {
            break;
        }
        s = next;
    }
    *state = s;
    return done;
}

struct status *regex_scan(struct regex_search *search, const struct regex_scan *scan,
                          size_t *out_hit)
{
    struct regex *re = search->regex;
    struct dfa_state *state = first_state(search, scan);
    *out_hit = REGEX_NOWHERE;
    for (size_t at = scan->from, next = 0;; at = next) {
        size_t left = scan->is_backward ? at - scan->limit : scan->limit - at;
        size_t passed =
            run_ahead(re->dfa, search->text, at, left < PACE_WORK ? left : PACE_WORK, &state);
        at = scan->is_backward ? at - passed : at + passed;
        state = transition(search, state, char_at(search->text, at, scan->is_backward, &next), at);
        TRY(pace_add(&re->pace, passed + 8));
        if (state->key.follows_hit && at >= scan->hits_from &&
            (scan->only_at == NULL || regex_is_marked(scan->only_at, at))) {
            *out_hit = at;
            if (scan->stops_at_first) {
                return NULL;
            }
            if (scan->out_hits != NULL) {
                size_t bit = at - scan->out_hits->first;
                scan->out_hits->bits[bit / 64] |= UINT64_C(1) << (bit % 64);
            }
        }
        bool passes_limit = scan->is_backward ? next < scan->limit : next > scan->limit;
        if (at == scan->limit || passes_limit || state->member_count == 0) {
            return NULL;
        }
    }
}
