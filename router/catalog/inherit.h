/*
 * Table inheritance: who descends from whom, and how a statement reaches a table's heirs. Shared by
 * analyze/, plan/, exec/ and ddl/.
 *
 * An *heir* has all columns of its parents, by name, and may have more. A statement that names a
 * parent without ONLY is analyzed over a *family*: a descriptor, made for this statement, which looks
 * like a partitioned table with a key of no columns (partition.h). Its leaves, the *members*, are the
 * parent and all below it. So it is read and written as partitions are, but no row ever changes its
 * leaf, and a new one goes to the parent.
 *
 *   ordinals of a family:   those of the parent | tableoid | sherd_rowid | carried columns
 *
 * *Carried* columns have no names. They bring what only an heir has from the scan of a row to its
 * write; heirs share them by type.
 *
 * Invariants
 *  1 t is in the `heirs` of p exactly if p is in the `inherits` of t. There are no cycles.
 *  2 Neither a partitioned table nor a partition has parents or heirs.
 *  3 A family has the id and the indexes of its parent, but these hold for no heir: only tableoid is
 *    never NULL, and no key is unique. It is never stored, and no plan depends on it.
 */
#ifndef ROUTER_PLAN_INHERIT_H
#define ROUTER_PLAN_INHERIT_H

#include "router/env.h"

/* ---- relatives ---- */

/* t and all tables below it, partitions or heirs, level by level and each once; in the arena. */
const Sherd__V1__TableDesc **table_and_below(const struct catalog *c, struct arena *a,
                                             const Sherd__V1__TableDesc *t, int *out_n);
/* Whether it is a temporary table of another session, which statements pass over. */
bool table_is_of_others(const struct plan_env *env, const Sherd__V1__TableDesc *t);
/* The column or the CHECK of that name which t passes on to its heirs; NULL: none. */
const Sherd__V1__ColumnDesc *heritable_column(const Sherd__V1__TableDesc *t, const char *name);
const Sherd__V1__ConstraintDesc *heritable_check(const Sherd__V1__TableDesc *t, const char *name);
/* From how many of its parents t has it. */
int column_parents(const struct catalog *c, const Sherd__V1__TableDesc *t, const char *name);
int check_parents(const struct catalog *c, const Sherd__V1__TableDesc *t, const char *name);
/* What none of these, its parents, passes on any more becomes t's own. */
void inherit_keep_orphans(Sherd__V1__TableDesc *t, const Sherd__V1__TableDesc *const *parents,
                          size_t n);

/* ---- families ---- */

struct family_member {
    const Sherd__V1__TableDesc *table;
    int *from_root; /* by its ordinal: the family's; -1 = dropped */
};

struct family {
    Sherd__V1__PartitionKey key; /* what the descriptor points at */
    int nmembers;
    struct family_member *members; /* the parent first */
};

/* Turns a table that has heirs into its family, in the arena; leaves any other as it is. */
struct status *family_make(const struct plan_env *env, struct arena *a,
                           const Sherd__V1__TableDesc **io) STATUS_MUST_CHECK;
/* The error for a child whose columns differ from its parent's. They do so in the middle of an
 * ALTER TABLE, which changes one table after the other. At any other time it is corruption. */
struct status *child_mismatch(const struct plan_env *env, const char *parent, const char *child);
/* NULL: t is no family. */
const struct family *family_of(const Sherd__V1__TableDesc *t);
/* The ordinal of a column that is NULL in no row of t, which may be a family. */
uint32_t table_witness(const Sherd__V1__TableDesc *t);

#endif
