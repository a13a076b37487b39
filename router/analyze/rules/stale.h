/*
 * Tells whether an index, a stored generated column, a partition key or a CHECK is stale.
 *
 * *Rules* are the parts of the release or the cluster that decide results, such as a time zone. An object
 * records the versions of those that it uses. It is *stale* if one has another version now, or if it is
 * marked (catalog/derived/rule_marks.h). An object without a record is from before the cluster's rule set.
 * Once the rule set exists, it is stale if it uses any rule. docs/ARCHITECTURE.md has the whole mechanism.
 */
#ifndef ROUTER_ANALYZE_RULES_STALE_H
#define ROUTER_ANALYZE_RULES_STALE_H

#include "catalog/derived/rule_marks.h"

/* It compares a few fields, unless the object has an expression and no record. Then it may yield. */
bool ruled_is_stale(struct fiber *f, const struct plan_env *env, const Sherd__V1__TableDesc *t,
                    struct ruled o);
/* Whether it is a primary key that only a new definition can bring under today's rules. */
bool ruled_is_old_primary_key(const struct catalog *c, const Sherd__V1__TableDesc *t,
                              struct ruled o);

/* Records the present versions, if the cluster has a rule set. */
void ruled_record(const struct catalog *c, struct arena *a, const Sherd__V1__TableDesc *t,
                  struct ruled o);
/* Whether a column or a CHECK has come to use further rules, by a change of its domain or its functions. */
bool ruled_has_new_uses(const struct catalog *c, const Sherd__V1__TableDesc *t, struct ruled o);
/* For a table that a statement is about to store: records the objects that it has made or rebuilt. */
void rules_record_new(const struct catalog *c, struct arena *a, Sherd__V1__TableDesc *t);
/* For a table from a backup, whose routines and types are not in `c` yet: marks what is stale in this
 * cluster. With `fills_indexes`, the restore computes the entries of its secondary indexes. */
void rules_take_restored(const struct catalog *c, struct arena *a, Sherd__V1__TableDesc *t,
                         bool fills_indexes);

/* What a statement does to the rows of a table. */
enum rules_write {
    RULES_WRITE_ANY,
    RULES_WRITE_DELETE,
    RULES_WRITE_RECOMPUTE, /* It sets only generated columns. */
};
/* 55000 if the write could make a stale object of t wrong for somebody, or add a duplicate. `sets` tells
 * by ordinal which columns an UPDATE assigns. It is NULL unless each row keeps its table and primary key. */
struct status *rules_admit_write(struct fiber *f, const struct plan_env *env,
                                 const Sherd__V1__TableDesc *t, enum rules_write write,
                                 const bool *sets) STATUS_MUST_CHECK;
/* The error that this one object of t has for an INSERT, or NULL. */
struct status *rules_admit_insert(struct fiber *f, const struct plan_env *env,
                                  const Sherd__V1__TableDesc *t, struct ruled o) STATUS_MUST_CHECK;
/* 55000 for a stale generated column of a temporary table, which no job can reach. */
struct status *rules_admit_read(struct fiber *f, const struct plan_env *env,
                                const Sherd__V1__TableDesc *t, uint32_t ordinal) STATUS_MUST_CHECK;
/* Whether that error ends by itself. env->lookups->locked_table is then the table that refuses. */
bool rules_error_passes(const struct status *st);
/* Whether the table has such an error for its writers in the router's newest catalog. */
bool rules_hold_writers(struct fiber *f, struct router *r, uint32_t table_id);

#endif
