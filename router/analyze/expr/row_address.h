/*
 * ctid as a value of the type tid.
 *
 * A row is found by its primary key, and a tid has only 48 bits. So within a statement ctid stays the
 * key, which is exact and can use the primary index, and only carries a *mark* (query_ctid()): the
 * type that it stands for, tid or tid[]. Whatever merely passes values on, such as CASE, UNION, min()
 * or array_agg(), passes the mark on. The key becomes the row's *address* where it leaves the statement
 * or meets a tid. Where no tid would do, as in ctid + 1, it loses the mark and is the key.
 *
 *   row_address.c        the mark, casts, parts of addresses, result columns, and common types
 *   row_address_call.c   arguments of functions
 *   row_address_test.c   operators, and the conditions by which the primary index finds the rows
 *   row_address_guard.c  addresses that were read before their rows changed
 *
 * session/functions/row_addresses.h computes addresses, and finds the keys behind them. In stored
 * definitions, ctid has no mark.
 */
#ifndef ROUTER_ANALYZE_ROW_ADDRESS_H
#define ROUTER_ANALYZE_ROW_ADDRESS_H

#include "analyze/query.h"

/* The session computes these. They are in no catalog, so a statement cannot name them. */
enum address_function {
    ADDRESS_GIVE, /* (key [, table, version [, is_settled]]): its address, which the session remembers */
    ADDRESS_GIVE_ALL, /* (keys): the same for each element */
    ADDRESS_PEEK,     /* (key): the same without remembering it */
    ADDRESS_FOUND, /* (test, key [, trust [, table, version]]): the test, unless the row may have changed */
    ADDRESS_SPLIT, /* (text of an address): fails with ctid_refuse_split() */
    ADDRESS_KEY,   /* (tid, NULL of the key's type): the key, or NULL if no key has such a tid */
    ADDRESS_KEYS,  /* (tid[], NULL of a type, field or -1): that part of each key; NULL: unknown */
    ADDRESS_ROWS,  /* (tid[], NULL of each column's type...): the keys as records; NULL: unknown */
    /* (tid, NULL of the key's type, is_upper, is_last, is_inclusive): an end of an interval of
     * integers. It has all keys up to an upper bound, and no key from a lower bound on. */
    ADDRESS_BOUND,
    ADDRESS_REACHES, /* (tid, NULL of the key's type): whether a hash may lie below this bound */
    ADDRESS_FUNCTIONS
};
/* The rows that ADDRESS_FOUND accepts. */
enum address_trust {
    TRUST_UNCHANGED, /* those that are as they were when the session gave out their addresses */
    TRUST_OWN,       /* also those whose addresses the statement has computed itself */
    TRUST_ANY,
};
/* ADDRESS_FUNCTIONS if it is none of them. */
enum address_function address_function_of(const struct func_def *f);
const struct func_def *address_function(enum address_function which);
/* A call of one, with copies of the arguments that have no marks. */
struct expr *address_expr(struct analyzer *z, enum address_function which, type_oid result, int n,
                          struct expr *const *args);
/* Whether e has this type, tid or tid[], or can get it. Other literals are keys. */
bool is_address(struct analyzer *z, const struct expr *e, type_oid type);

/* Marks the key of a row, if ctid is a tid here. */
void ctid_mark(const struct analyzer *z, struct expr *key);
/* Gives e, which is new, the mark unless that is 0. Returns e. */
struct expr *ctid_marked(struct expr *e, type_oid mark);
/* e without its mark, if it has one. */
struct expr *ctid_as_key(struct analyzer *z, struct expr *e);
/* A marked expression as a tid or tid[]; any other as it is. */
struct expr *ctid_as_address(struct analyzer *z, struct expr *e);
/* What an array can hold of e: a key that is an array itself becomes an address. */
struct expr *ctid_as_element(struct analyzer *z, struct expr *e);
/* The key that ctid_as_address() has made e of; otherwise e. */
struct expr *ctid_behind(struct expr *e);
/* What a cast of e to the type starts from. */
struct expr *ctid_for_cast(struct analyzer *z, struct expr *e, type_oid to, enum cast_context cc);
/* ctid::tid is the address also where ctid has no mark. *io is the analyzed operand. */
struct status *ctid_cast_in_definition(struct analyzer *z, const PgQuery__Node *operand,
                                       struct expr **io) STATUS_MUST_CHECK;
/* These return the operand of a cast to that type, or an argument of that function. If this takes
 * an address apart into block and offset, the result fails when it is computed. */
struct expr *ctid_guard_cast(struct analyzer *z, struct expr *e, type_oid to);
struct expr *ctid_guard_argument(struct analyzer *z, struct expr *e, const struct func_def *f);
/* The errors for a use of ctid as a physical address, which would miss rows. */
struct status *ctid_misleads(const char *message, const char *hint) STATUS_MUST_CHECK;
struct status *ctid_refuse_split(void) STATUS_MUST_CHECK;
/* Whether the keys in two marked expressions are equal exactly if their addresses are. */
bool ctid_have_same_key(const struct analyzer *z, const struct expr *x, const struct expr *y);
/* The columns of a table's ctid, if its key has several; otherwise 0. */
int ctid_columns(const struct expr *e, struct expr ***out);
/* The same for a marked one, if sorting by them gives its order. */
int ctid_sort_columns(struct analyzer *z, const struct expr *e, struct expr ***out);

/* For values that are about to get a common type. Replaces the marked ones by addresses if they meet
 * tids or the keys of another type. Returns the mark of the result. */
type_oid ctid_meet(struct analyzer *z, int n, struct expr **es);
/* The same for one column of a set operation. */
type_oid ctid_meet_results(struct analyzer *z, struct block *left, struct block *right, int column);
/* The mark of ARRAY(query). */
type_oid ctid_gather_result(struct analyzer *z, struct block *b);

/* Gives the result columns of a block the marks that its targets have had. */
void ctid_mark_results(struct analyzer *z, struct block *b, const type_oid *marks);
/* Turns the marked result columns of a statement into addresses. */
void ctid_give_results(struct analyzer *z, struct block *b);
void ctid_give_returning(struct analyzer *z, struct dml *d);

#endif
