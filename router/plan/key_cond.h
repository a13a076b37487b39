/*
 * Key conditions: what the conditions of a query say about the columns of an index or a partition
 * key. They are derived once, when the statement is planned. Their values are expressions, which
 * exec/read/spans.c and exec/read/append.c evaluate at each execution, and for each outer row of a lookup.
 *
 * Invariants
 *  1 Every row for which the SQL condition is true satisfies its key condition. If the key
 *    condition is exact, no other row does.
 *  2 The values use no column of the table and no volatile function.
 *  3 There is no NOT: negations are moved into the comparisons.
 */
#ifndef ROUTER_PLAN_KEY_COND_H
#define ROUTER_PLAN_KEY_COND_H

#include "pnode.h"

enum { KEY_COLUMNS_MAX = 63 };

enum key_cond_kind {
    KEY_AND,
    KEY_OR,
    KEY_COMPARE, /* the column is compared with values, or tested for NULL */
    KEY_PATTERN, /* the column begins with the fixed prefix of a pattern */
    KEY_RECORD,  /* the leading columns together are compared with a record, or an array of them */
    KEY_GATE,    /* a condition that does not depend on the row, such as $1 IS NULL */
};

/* Where the column may lie relative to a value. Without a value, the first three go together. */
enum { KEY_BELOW = 1, KEY_EQUAL = 2, KEY_ABOVE = 4, KEY_NOT_NULL = 7, KEY_NULL = 8 };

/* Sets of key columns, by bit. */
struct key_facts {
    uint64_t columns;  /* that the condition mentions */
    uint64_t points;   /* that it limits to a list of values, which may include NULL */
    uint64_t single;   /* that it limits to one value */
    uint64_t likely;   /* that it limits to a list, if its gates are false */
    uint64_t not_null; /* that it does not allow to be NULL */
    bool is_exact;
    bool is_list; /* it may select many separate spans */
};

struct key_cond {
    enum key_cond_kind kind;
    struct key_facts facts;
    int nterms; /* AND, OR */
    struct key_cond **terms;

    int column;
    int nfields; /* RECORD: how many columns */
    int accepts;
    int nvalues;
    struct expr **values;
    type_oid value_type;
    bool is_array;             /* the values are the elements of values[0] */
    bool needs_all;            /* the comparison must hold for all values, and not just for one */
    const char *op;            /* PATTERN: its operator */
    const struct expr *source; /* of a leaf: the SQL condition, for estimates */
    bool is_negated;           /* the leaf stands for NOT source */
};

/* A column of a key: a column of the table, or an expression over its columns. */
struct key_part {
    int var;                 /* or -1 */
    const struct expr *expr; /* or NULL */
    int ordinal;             /* in the table; -1 in a partition key */
    struct key_column form;
};

struct key_desc {
    struct planner *p;
    const struct rel *table;
    int ncolumns;
    struct key_part *parts;
    bool is_partition_key; /* <> and NOT IN count, and patterns do not */
    bool is_lookup;        /* the values are computed for outer rows, so they have no sub-selects */
};

/* The columns by which the entries of the index are ordered. In an index that is not unique, the
 * primary key follows the index's own columns. */
struct key_desc key_of_index(struct planner *p, const struct rel *table,
                             const Sherd__V1__IndexDesc *ix);
bool key_part_is(const struct key_desc *key, int column, const struct expr *e);

/* NULL if the condition says nothing about the key. The result is in the arena of the estimates. */
struct key_cond *key_cond_of(const struct key_desc *key, const struct expr *e);
/* The conjunction of those terms that are not NULL; NULL if there are none. */
struct key_cond *key_cond_and(struct planner *p, int n, struct key_cond *const *terms);
struct key_cond *key_cond_or(struct planner *p, struct key_cond *x, struct key_cond *y);
/* A copy for the plan, whose values are over the columns of `outer`, which may be NULL. */
struct key_cond *key_cond_bind(struct planner *p, const struct key_cond *c,
                               const struct pnode *outer);

/* The value of "column = value", where the value needs no conversion; otherwise NULL. */
struct expr *key_cond_equal(const struct key_desc *key, const struct key_cond *c);
/* Whether the spans follow every comparison, given that the columns in `points` have lists. */
bool key_cond_is_reached(const struct key_cond *c, uint64_t points);
/* An SQL condition with about the rows that the spans cover, for estimates; NULL: all rows. It also
 * estimates the number of spans. */
struct expr *key_cond_covered(struct planner *p, const struct key_cond *c, uint64_t points,
                              double *out_spans);

/* How many leading columns are in the set. */
static inline int key_leading(uint64_t columns)
{
    return __builtin_ctzll(~columns | UINT64_C(1) << KEY_COLUMNS_MAX);
}

static inline uint64_t key_first(int ncolumns)
{
    return (UINT64_C(1) << ncolumns) - 1;
}

#endif
