/*
 * ctid as a value of the type tid.
 *
 * A row is found by its primary key, and a tid has only 48 bits. So within a statement ctid stays the
 * key, which is exact and can use the primary index, and only carries a mark (query_is_ctid()). It
 * becomes the row's *address* where it leaves the statement or meets a tid: in a result column, in
 * a cast or an assignment, and in a comparison. session/functions/row_addresses.h computes addresses,
 * and finds the keys behind them.
 *
 * In stored definitions, and while plan_env.is_ctid_key is set, ctid has no mark.
 */
#ifndef ROUTER_ANALYZE_ROW_ADDRESS_H
#define ROUTER_ANALYZE_ROW_ADDRESS_H

#include "analyze/query.h"

/* The session computes these. They are in no catalog, so a statement cannot name them. */
enum address_function {
    ADDRESS_GIVE,  /* (key): its address, which the session remembers */
    ADDRESS_PEEK,  /* (key): the same without remembering it */
    ADDRESS_FOUND, /* (test, key): the test; an error if a second key passes with that address */
    ADDRESS_KEY,   /* (tid, NULL of the key's type): the key, or NULL if no key has such a tid */
    ADDRESS_KEYS,  /* (tid[], NULL of a type, field or -1): that part of each key; NULL: unknown */
    ADDRESS_KEY_TEXT, /* (tid or text): the key as text; text that is no address stays as it is */
    ADDRESS_FUNCTIONS
};
/* ADDRESS_FUNCTIONS if it is none of them. */
enum address_function address_function_of(const struct func_def *f);

void ctid_mark(const struct analyzer *z, struct expr *key);
/* e without its mark, if it has one. */
struct expr *ctid_as_key(struct analyzer *z, struct expr *e);
/* A ctid as a tid; any other expression as it is. */
struct expr *ctid_as_address(struct analyzer *z, struct expr *e);
/* What a cast of e to the type starts from. */
struct expr *ctid_for_cast(struct analyzer *z, struct expr *e, type_oid to, enum cast_context cc);
/* The text of the key that a tid stands for. */
struct expr *address_key_text(struct analyzer *z, struct expr *address);

/* Marks the result columns of a block whose targets have had a mark. */
void ctid_mark_results(struct analyzer *z, struct block *b, const bool *is_ctid);
/* Turns the marked result columns of a statement into addresses. */
void ctid_give_results(struct analyzer *z, struct block *b);
void ctid_give_returning(struct analyzer *z, struct dml *d);

/* These leave *out NULL unless they compare a ctid with addresses. */
struct status *ctid_op(struct analyzer *z, const char *op, struct expr *left, struct expr *right,
                       int location, struct expr **out) STATUS_MUST_CHECK;
struct status *ctid_any(struct analyzer *z, const char *op, struct expr *left, struct expr *array,
                        bool is_all, int location, struct expr **out) STATUS_MUST_CHECK;
/* args[0] [NOT] IN (args[1], ...) */
struct status *ctid_in(struct analyzer *z, int n, struct expr **args, bool negate, int location,
                       struct expr **out) STATUS_MUST_CHECK;

#endif
