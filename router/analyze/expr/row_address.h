/*
 * ctid as a value of the type tid.
 *
 * As in PostgreSQL, ctid names one version of one row. Here that is its primary key and its xmin, and a
 * tid has only 48 bits. So within a statement ctid is a record of those, its *key*, which is exact and
 * can use the primary index. It carries a *mark* (query_ctid()): the type that it stands for, tid or
 * tid[]. Whatever merely passes values on, such as CASE, UNION, min() or array_agg(), passes the mark on.
 * Everywhere else the key becomes the row's *address*, which is a hash of it.
 *
 *   row_address.c        the mark, casts, parts of addresses, result columns, and common types
 *   row_address_call.c   arguments of functions
 *   row_address_order.c  sorting, which an address refuses
 *   row_address_test.c   operators, and the conditions by which the primary index finds the rows
 *
 * session/functions/row_addresses.h computes addresses, and finds the keys behind them. A stored
 * definition has no marks. It has ctid::tid, which is the address at once. A plain ctid in one that is older than
 * 1.0.0-rc.2 meant the primary key, and is refused.
 */
#ifndef ROUTER_ANALYZE_ROW_ADDRESS_H
#define ROUTER_ANALYZE_ROW_ADDRESS_H

#include "analyze/query.h"

/* The session computes these. They are in no catalog, so a statement cannot name them. */
enum address_function {
    ADDRESS_GIVE,     /* (key [, is_permitted]): its address, which the session remembers */
    ADDRESS_GIVE_ALL, /* (keys): the same for each element */
    ADDRESS_PEEK,     /* (key): the same without remembering it */
    ADDRESS_FOUND,    /* (test, key): the test, unless another key has the same address */
    ADDRESS_SPLIT,    /* (text of an address): fails with ctid_refuse_split() */
    ADDRESS_ORDERED,  /* (value [, key]): the value, unless the last argument holds an address */
    /* (tid[], field or -1, NULL of each field's type...): the keys, or that field of each. NULL if one
     * is unknown. */
    ADDRESS_KEYS,
    /* (tid, is_upper, version, may_page): its key with that version, or NULL if no row can have this tid. */
    ADDRESS_BOUND,
    ADDRESS_FUNCTIONS
};
/* ADDRESS_FUNCTIONS if it is none of them. */
enum address_function address_function_of(const struct func_def *f);
const struct func_def *address_function(enum address_function which);
/* A call of one, with copies of the arguments that have no marks. */
struct expr *address_expr(struct analyzer *z, enum address_function which, type_oid result, int n,
                          struct expr *const *args);
/* Whether e has this type, tid or tid[], or can get it. */
bool is_address(const struct expr *e, type_oid type);

/* The marked ctid of a row. It is NULL where the first of its key columns is. */
struct expr *ctid_make(struct analyzer *z, int n, struct expr *const *columns,
                       const char *const *names, struct expr *version);
/* Whether the text is or becomes a stored definition. */
bool ctid_is_in_definition(const struct plan_env *env);
/* In struct literal.routine: a ctid of a new definition, which is stored as ctid::tid. */
constexpr uint32_t LITERAL_CTID = UINT32_MAX - 1;
/* Gives e, which is new, the mark unless that is 0. Returns e. */
struct expr *ctid_marked(struct expr *e, type_oid mark);
/* e without its mark, if it has one. */
struct expr *ctid_as_key(struct analyzer *z, struct expr *e);
/* A marked expression as a tid or tid[]; any other as it is. */
struct expr *ctid_as_address(struct analyzer *z, struct expr *e);
/* The key that ctid_as_address() has made e of; otherwise e. */
struct expr *ctid_behind(struct expr *e);
/* What a cast of e to the type starts from. */
struct expr *ctid_for_cast(struct analyzer *z, struct expr *e, type_oid to);
/* These return the operand of a cast to that type, or an argument of that function. If this takes
 * an address apart into block and offset, the result fails when it is computed. */
struct expr *ctid_guard_cast(struct analyzer *z, struct expr *e, type_oid to);
struct expr *ctid_guard_argument(struct analyzer *z, struct expr *e, const struct func_def *f);
/* The errors for a use of ctid as a physical address, which would miss rows. */
struct status *ctid_misleads(const char *message, const char *hint) STATUS_MUST_CHECK;
struct status *ctid_refuse_split(void) STATUS_MUST_CHECK;
/* Whether the expression will run with a session. Those of a table, such as the key of an index, do not. */
bool ctid_may_be_guarded(const struct analyzer *z);
/* Whether the operator is <, <=, > or >=. */
bool ctid_is_order(const char *op);
/* Whether the keys in two marked expressions are equal exactly if their addresses are. */
bool ctid_have_same_key(const struct expr *x, const struct expr *y);
/* The fields of a table's ctid if that is a record, and otherwise 0. */
int ctid_fields(const struct expr *e, struct expr ***out);
/* The same without the version. */
int ctid_columns(const struct expr *e, struct expr ***out);
/* The same for a marked one, if sorting by them gives its order. */
int ctid_sort_columns(struct analyzer *z, const struct expr *e, struct expr ***out);

/* For values that are about to get a common type. Replaces the marked ones by addresses unless all
 * are keys of one type. Returns the mark of the result. */
type_oid ctid_meet(struct analyzer *z, int n, struct expr **es);
/* The same for one column of a set operation. */
type_oid ctid_meet_results(struct analyzer *z, struct block *left, struct block *right, int column);

/* Gives the result columns of a block the marks that its targets have had. */
void ctid_mark_results(struct analyzer *z, struct block *b, const type_oid *marks);
/* Turns the marked result columns of a statement into addresses. */
void ctid_give_results(struct analyzer *z, struct block *b);
void ctid_give_returning(struct analyzer *z, struct dml *d);

#endif
