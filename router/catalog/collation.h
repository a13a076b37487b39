/*
 * Collations: which there are (collation.c), and which one an expression has (analyze/expr/collate.h).
 *
 * A collation decides order and case: comparisons, min(), lower() and their kin become calls that
 * name a locale (sql/collator.h), and a sort takes the collation of its var. A nondeterministic one
 * also decides equality. Then = becomes such a call too, groups compare keys (plan/collated_groups.h),
 * and every index on the column has the locale.
 */
#ifndef ROUTER_ANALYZE_COLLATION_H
#define ROUTER_ANALYZE_COLLATION_H

#include "names.h"

#define COLLATION_CONFLICT 1 /* of an expression: two implicit ones have met */
#define COLLATION_DEFAULT 100
#define COLLATION_C 950
#define COLLATION_POSIX 951
#define COLLATION_PG_C_UTF8 811
#define COLLATION_UNICODE 963
#define COLLATION_UCS_BASIC 12340
#define COLLATION_C_UTF8 12341

struct collation {
    uint32_t oid;
    const char *name;
    const Sherd__V1__TypeDesc *made; /* by CREATE COLLATION; or NULL */
    /* As declared: the last one, or else the first two. */
    const char *lc_collate, *lc_ctype, *icu_locale;
};

/* "C", "pg_catalog"."de-x-icu", "#<oid>". 42704. */
struct status *collation_find(const struct plan_env *env, PgQuery__Node *const *names, size_t n,
                              uint32_t *out_oid) STATUS_MUST_CHECK;
/* The same by its schema, which may be NULL, and its name. */
struct status *collation_named(const struct plan_env *env, const char *schema, const char *name,
                               uint32_t *out_oid) STATUS_MUST_CHECK;
/* 0 and COLLATION_DEFAULT have the database's locales. name is NULL when there is no such one. */
struct collation collation_get(const struct plan_env *env, struct arena *a, uint32_t oid);
/* The locale of its order; NULL: that of bytes. */
const char *collation_order(struct arena *a, struct collation c);
/* The locale of a nondeterministic collation, if values of the type obey it; otherwise NULL. */
const char *collation_equates_by(const struct catalog *c, type_oid type, uint32_t oid);
/* Release 0.11 kept the bytes of a key that = compares, if its exclusion constraint also had a range. */
bool exclusion_ignores_collation(const struct catalog *c, const Sherd__V1__TableDesc *t,
                                 const Sherd__V1__IndexDesc *ix);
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

/* Whether PostgreSQL 15 and sherd 0.10 lack it. */
static inline bool collation_is_newer(uint32_t oid)
{
    return oid == COLLATION_PG_C_UTF8 || oid == COLLATION_UNICODE;
}

static inline uint32_t column_collation_in_use(const Sherd__V1__ColumnDesc *c)
{
    return c->collation != 0 ? c->collation : type_collation(c->type);
}

#endif
