/* The parts of the regular expression engine: syntax tree, NFA, lazy DFA and matcher. */
#ifndef SQL_REGEX_REGEX_INTERNAL_H
#define SQL_REGEX_REGEX_INTERNAL_H

#include "regex.h"

#include "../text/pace.h"
#include "base/stack.h"

enum {
    REGEX_PATTERN_SIZE_MAX = 1 << 16,
    REGEX_BOUND_MAX = 255,           /* of {m,n} */
    REGEX_UNBOUNDED = 256,           /* the upper bound of * and + */
    REGEX_EDGES_MAX = 300000,        /* of the NFA, in which counted repetitions are unrolled */
    REGEX_DFA_SIZE_MAX = 1 << 20,    /* bytes of DFA states that one pattern keeps */
    REGEX_CACHE_COUNT = 32,          /* compiled patterns per thread */
    REGEX_CACHE_SIZE_MAX = 32 << 20, /* their bytes */
    REGEX_ASCII_COUNT = 128,
};

/* Whether the character can have a class or a case. */
static inline bool regex_classifies(bool is_ascii, uint32_t c)
{
    return c < REGEX_ASCII_COUNT || !is_ascii;
}

/* ---- sets of characters (regex_set.c) ---- */

struct regex_range {
    uint32_t first, last;
};

struct regex_set {
    struct {
        struct regex_range *v;
        int n, cap;
    } ranges;         /* sorted and disjoint after regex_set_finish() */
    uint32_t classes; /* contains the characters that have one of these Unicode classes */
    uint32_t lacking; /* and those that lack one of these */
    bool is_negated;
    bool is_ascii;
    uint64_t ascii[2]; /* the answers for ASCII */
};

/* With ignores_case, these add the lower and the upper case of each character. */
struct status *regex_set_add_char(struct arena *a, struct regex_set *set, uint32_t c,
                                  bool ignores_case) STATUS_MUST_CHECK;
struct status *regex_set_add_range(struct arena *a, struct regex_set *set, struct regex_range range,
                                   bool ignores_case) STATUS_MUST_CHECK;
/* The class of [[:name:]]. */
struct status *regex_set_add_class(struct arena *a, struct regex_set *set, struct slice name,
                                   bool ignores_case) STATUS_MUST_CHECK;
/* The character of [[.name.]]. */
struct status *regex_named_char(struct slice name, uint32_t *out) STATUS_MUST_CHECK;
void regex_set_finish(struct regex_set *set);
bool regex_set_has(const struct regex_set *set, uint32_t c);

/* ---- the syntax tree (regex_parse.c) ---- */

enum regex_anchor {
    ANCHOR_TEXT_START,
    ANCHOR_TEXT_END,
    ANCHOR_LINE_START,
    ANCHOR_LINE_END,
    ANCHOR_WORD_START,
    ANCHOR_WORD_END,
    ANCHOR_WORD_BOUNDARY,
    ANCHOR_NO_WORD_BOUNDARY,
};

enum regex_node_kind {
    REGEX_SET,       /* one character; number: index into regex.sets */
    REGEX_ANCHOR,    /* number: enum regex_anchor */
    REGEX_LOOK,      /* number: index into regex.looks */
    REGEX_SEQUENCE,  /* the children one after the other; there may be none */
    REGEX_CHOICE,    /* one of the children */
    REGEX_REPEAT,    /* the child, min to max times */
    REGEX_GROUP,     /* the child, captured; number: of the group */
    REGEX_REFERENCE, /* what group `number` has captured, min to max times */
};

enum regex_trait {
    TRAIT_GREEDY = 1 << 0,     /* it takes the longest text that it can */
    TRAIT_LAZY = 1 << 1,       /* it takes the shortest; with neither, its length is fixed */
    TRAIT_MIXED = 1 << 2,      /* it has greedy and lazy parts */
    TRAIT_CAPTURES = 1 << 3,   /* it is or contains a capturing group */
    TRAIT_REFERENCES = 1 << 4, /* it is or contains a back reference */
    TRAIT_PREFERENCE = TRAIT_GREEDY | TRAIT_LAZY,
    TRAIT_DISSECTED = TRAIT_CAPTURES | TRAIT_REFERENCES, /* the matcher visits it */
};

struct regex_node {
    enum regex_node_kind kind;
    uint32_t traits;
    uint32_t number;
    uint32_t min, max;
    uint32_t groups_from, groups_to; /* the numbers of the groups in it: [from, to) */
    struct regex_node *child;        /* the first one */
    struct regex_node *next;         /* its sibling */
    /* Its part of the NFA. Known for the root, and for the children of dissected nodes. */
    uint32_t entry, exit;
};

struct regex_look {
    struct regex_node *pattern;
    bool is_behind, is_negated;
};

/* ---- the NFA (regex_nfa.c) ---- */

enum regex_edge_kind { EDGE_EMPTY, EDGE_SET, EDGE_ANCHOR, EDGE_LOOK };

struct regex_edge {
    uint32_t from, to;
    enum regex_edge_kind kind;
    uint32_t number; /* as in the node */
};

/* The edges that leave state s are edges[first[s]] up to edges[first[s + 1]]. */
struct regex_graph {
    uint32_t *first;
    struct regex_edge *edges;
};

/* ---- a compiled pattern ---- */

struct regex_dfa;

struct regex {
    struct arena *arena; /* holds this struct and all that it points to */
    struct slice pattern;
    struct regex_options options; /* as given, without those inside the pattern */
    struct regex_span *groups;    /* of the latest match; 0 is the whole match */
    uint32_t group_count;         /* without group 0 */

    struct regex_node *root;
    bool ignores_case; /* for back references */
    struct {
        struct regex_set *v;
        int n, cap;
    } sets;
    struct {
        struct regex_look *v; /* one that is nested in another comes before it */
        int n, cap;
    } looks;
    struct {
        struct regex_node **v; /* group n is at n - 1; NULL while it is being parsed */
        int n, cap;
    } group_nodes;

    uint32_t state_count;
    struct regex_graph forward, backward;
    uint32_t anchors; /* a bit for each enum regex_anchor that occurs */
    bool is_anchored; /* every match starts at the start of the text */
    struct regex_dfa *dfa;
    struct pace pace;
};

/* 2201B */
struct status *regex_invalid(const char *reason);

struct status *regex_parse(struct regex *re) STATUS_MUST_CHECK;
struct status *regex_build_nfa(struct regex *re) STATUS_MUST_CHECK;

/* ---- scanning with the DFA (regex_dfa.c) ---- */

/* A set of positions in the text. */
struct regex_marks {
    size_t first; /* the position of bit 0 */
    uint64_t *bits;
};

static inline bool regex_is_marked(const struct regex_marks *m, size_t at)
{
    return (m->bits[(at - m->first) / 64] >> ((at - m->first) % 64) & 1) != 0;
}

/* One pass over a part of the text. A hit is a position at which a path through the NFA between
 * `entry` and `exit` is complete. Constraints see the whole text. */
struct regex_scan {
    uint32_t entry, exit;
    bool is_backward; /* from the exit to the entry, towards the start of the text */
    bool is_floating; /* a path may begin at any position, not only at `from` */
    size_t from, limit;
    size_t hits_from;                  /* hits before this position do not count */
    const struct regex_marks *only_at; /* if set, only these hits count */
    bool stops_at_first;
    struct regex_marks *out_hits; /* if set, gets all hits */
};

struct status *regex_dfa_create(struct regex *re) STATUS_MUST_CHECK;
size_t regex_dfa_size(const struct regex_dfa *dfa);
/* *out_hit is the hit that was found last, or REGEX_NOWHERE. */
struct status *regex_scan(struct regex_search *s, const struct regex_scan *scan,
                          size_t *out_hit) STATUS_MUST_CHECK;

/* ---- matching (regex_match.c) ---- */

struct status *regex_match_prepare(struct regex_search *s) STATUS_MUST_CHECK;
struct status *regex_match_test(struct regex_search *s, bool *out_found) STATUS_MUST_CHECK;
struct status *regex_match_find(struct regex_search *s, size_t from, bool wants_groups,
                                bool *out_found) STATUS_MUST_CHECK;

#endif
