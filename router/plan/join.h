/*
 * The joins of a query as a graph (join.c), and the search for the cheapest tree (join_search.c).
 *
 * The inputs of inner joins may be joined in any order. The right side of a left, semi or anti join
 * is an *attached* input: it keeps its kind and its conditions, and is joined, alone and as the
 * right side, to any tree that has the inputs that those conditions name. Each such join looks at
 * one left row at a time, so they commute with each other and with inner joins.
 */
#ifndef ROUTER_PLAN_JOIN_H
#define ROUTER_PLAN_JOIN_H

#include "access.h"

enum { SET_WORDS = 4, INPUTS_MAX = SET_WORDS * 64 };

struct input_set {
    uint64_t w[SET_WORDS];
};

struct join_cond {
    struct expr *e;
    struct input_set inputs;
    int attaches; /* the attached input whose ON it is; -1: it filters rows */
    int sides[2]; /* of an equality: an input of each side; else -1 */
    struct input_set first_side;
    int class; /* of columns that are all equal: one of its conditions joins two trees; -1: none */
    double share;
};

struct join_input {
    struct rel *rel;
    enum join_kind kind; /* INNER, or how it is attached */
    bool keeps_order;    /* attached: its join must not reorder the left rows */
    struct input_set needs;
    struct rel
        *distinct; /* SEMI: its different keys, which an inner join may take instead; or NULL */
    int nconds;
    struct join_cond **conds; /* that are about it */
    struct known_lookup *lookups;
};

/* What stands above a join whose first rows are taken. */
struct join_taker {
    bool is_filtered; /* there is a condition between the result and the limit */
    bool is_implied;  /* the limit is that of min(), max() or a cursor, or passes a window or a UNION */
};

struct join_graph {
    struct planner *p;
    struct order_wish first; /* with a limit: the rows that are taken of the result */
    struct join_taker taker;
    int n;
    struct join_input *inputs;
    int nconds;
    struct join_cond **conds;
};

static inline void set_add(struct input_set *s, int i)
{
    s->w[i / 64] |= UINT64_C(1) << (i % 64);
}

static inline bool set_has(const struct input_set *s, int i)
{
    return (s->w[i / 64] >> (i % 64) & 1) != 0;
}

static inline bool set_within(const struct input_set *a, const struct input_set *b)
{
    for (int i = 0; i < SET_WORDS; i++) {
        if ((a->w[i] & ~b->w[i]) != 0) {
            return false;
        }
    }
    return true;
}

static inline struct input_set set_union(struct input_set a, const struct input_set *b)
{
    for (int i = 0; i < SET_WORDS; i++) {
        a.w[i] |= b->w[i];
    }
    return a;
}

/* The lowest; -1: it is empty. */
static inline int set_first(const struct input_set *s)
{
    for (int i = 0; i < SET_WORDS; i++) {
        if (s->w[i] != 0) {
            return i * 64 + __builtin_ctzll(s->w[i]);
        }
    }
    return -1;
}

struct rel *join_search(struct join_graph *g);

#endif
