/*
 * What an inverted index knows of a type: the terms of a value, and which terms a value must have
 * to fulfil a condition.
 *
 * A term is any bytes. The index only proposes rows, and the condition is tested on each of them, so
 * a query may ask for too little but never for too much. The terms of a value are stored: they depend
 * on nothing but the value, and never change.
 */
#ifndef SQL_TERMS_H
#define SQL_TERMS_H

#include "sql/expr.h"

/* Longer terms are cut, and told apart by a hash. */
#define TERM_SIZE_MAX 120

struct terms {
    struct arena *arena;
    int n, cap;
    struct slice *v; /* in any order, and maybe more than once */
};
struct status *terms_add(struct terms *t, struct slice term) STATUS_MUST_CHECK; /* copies it */

enum term_query_kind {
    TERMS_ALL,     /* of its parts; without parts: every row */
    TERMS_SOME,    /* at least `least` of its parts; without parts: no row */
    TERMS_ONE,     /* the term `low` */
    TERMS_BETWEEN, /* any term from `low` up to the last one that begins with `high` */
};

struct term_query {
    struct arena *arena;
    enum term_query_kind kind;
    int least;
    struct slice low, high;
    int nparts;
    struct term_query *parts, *next;
};
/* Each adds a part to a query of kind ALL or SOME. Bytes are copied. */
struct term_query *term_query_all(struct term_query *q);
struct term_query *term_query_some(struct term_query *q, int least);
struct status *term_query_one(struct term_query *q, struct slice term) STATUS_MUST_CHECK;
/* With low = high: any term with that prefix. */
struct status *term_query_between(struct term_query *q, struct slice low,
                                  struct slice high) STATUS_MUST_CHECK;

/* `column op value`, or `value op column`. */
struct term_condition {
    const struct func_def *op;
    bool is_column_right;
    type_oid column_type, value_type;
};
/* Whether it says `column op value`, maybe the other way round with `mirrored` (NULL: none). */
bool term_condition_is(const struct term_condition *c, const char *op, const char *mirrored);

/* No value is NULL. */
struct term_class {
    struct status *(*of_value)(type_oid type, const struct datum *d, struct terms *out);
    bool (*serves)(const struct term_condition *c);
    /* Adds parts to q, whose kind is ALL. Runs on the router at each execution. */
    struct status *(*of_condition)(const struct type_io *io, const struct term_condition *c,
                                   const struct datum *value, struct term_query *q);
};

extern const struct term_class terms_of_scalar, terms_of_array, terms_of_range;
extern const struct term_class terms_of_jsonb, terms_of_jsonb_paths;
extern const struct term_class terms_of_tsvector, terms_of_trigrams, terms_of_hstore;

#endif
