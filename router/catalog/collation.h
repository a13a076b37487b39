/*
 * Collations: which there are (collation.c), and which one an expression has (collate.c).
 *
 * A collation decides order and case, never equality. So hashes, joins, groups and constraints know
 * nothing of it; comparisons, min(), lower() and their kin become calls that name a locale
 * (sql/collator.h), and a sort takes the collation of its var.
 */
#ifndef ROUTER_ANALYZE_COLLATION_H
#define ROUTER_ANALYZE_COLLATION_H

#include "analyze/analyze.h"

#define COLLATION_CONFLICT 1 /* of an expression: two implicit ones have met */
#define COLLATION_DEFAULT 100
#define COLLATION_C 950
#define COLLATION_POSIX 951
#define COLLATION_UCS_BASIC 12340
#define COLLATION_C_UTF8 12341

struct collation {
    uint32_t oid;
    const char *name;
    const Sherd__V1__TypeDesc *made; /* by CREATE COLLATION; or NULL */
    /* As declared: the last one, or else the first two. */
    const char *lc_collate, *lc_ctype, *icu_locale;
};

/* ---- collation.c ---- */
/* "C", "pg_catalog"."de-x-icu", "#<oid>". 42704. */
struct status *collation_find(const struct plan_env *env, PgQuery__Node *const *names, size_t n,
                              uint32_t *out_oid) STATUS_MUST_CHECK;
/* 0 and COLLATION_DEFAULT have the database's locales. name is NULL when there is no such one. */
struct collation collation_get(const struct plan_env *env, struct arena *a, uint32_t oid);
/* The locale of its order; NULL: that of bytes. */
const char *collation_order(struct arena *a, struct collation c);
/* The locale of its upper and lower case; NULL: Unicode's simple mapping. */
const char *collation_case(struct arena *a, struct collation c);
/* In quotes where it needs them, and with its schema where the search path does not find it. */
const char *collation_shown(const struct plan_env *env, struct arena *a, uint32_t oid);
/* The oids of those in pg_catalog, in the arena; returns how many. */
int collations_built_in(struct arena *a, bool with_locales, uint32_t **out);
/* LC_COLLATE and its like: "C", "en_US.UTF-8". */
bool locale_is_known(const char *name);
/* 42804: values of the type have none. */
struct status *collation_check_type(struct arena *a, type_oid type) STATUS_MUST_CHECK;
/* Of a value that nothing gave another; 0: the type has none. */
uint32_t type_collation(type_oid type);
/* 55000 when its keys are of another version of ICU: this node must not read or write them. */
struct status *index_order_check(const Sherd__V1__IndexDesc *ix) STATUS_MUST_CHECK;

/* ---- collate.c ---- */
/* Its oid, with EXPR_COLLATE_EXPLICIT where a COLLATE gave it; 0: its type has none. */
uint32_t collation_of(const struct query *q, const struct expr *e);
/* What two values of these collations have together. 42P21 of two explicit ones. */
struct status *collation_merge(struct analyzer *z, uint32_t x, uint32_t y,
                               uint32_t *out) STATUS_MUST_CHECK;
/* The same of a column of a set operation. compares: it is not UNION ALL. */
struct status *collate_set_column(struct analyzer *z, int left, int right, bool compares,
                                  int var) STATUS_MUST_CHECK;
/* The locale by which such values sort, or NULL. 42P22 of COLLATION_CONFLICT. */
struct status *collation_sorts_by(const struct plan_env *env, struct arena *a, type_oid type,
                                  uint32_t collation, const char **out) STATUS_MUST_CHECK;
/* The same value with that collation. */
struct expr *collate_as(struct analyzer *z, struct expr *e, uint32_t collation);
struct status *collate_clause(struct analyzer *z, struct scope *sc, const PgQuery__CollateClause *c,
                              struct expr **out) STATUS_MUST_CHECK;
/* Gives a new node the collation of its arguments, and replaces it where that changes its result. */
struct status *collate_node(struct analyzer *z, struct expr **io) STATUS_MUST_CHECK;
/* The same for an aggregate or a window function; *out is of its result. */
struct status *collate_aggregate(struct analyzer *z, struct agg_call *call,
                                 uint32_t *out) STATUS_MUST_CHECK;
/* If e is x < y or its like in the order of the locale: the call whose arguments are x and y. */
const struct expr *collated_operands(const struct expr *e, const char *locale);

#endif
