/*
 * The objects of a table that depend on rules, and the marks of those that are being rebuilt.
 *
 * The field `rules` of an object is either a record of versions (analyze/rules/stale.h) or a mark. A mark
 * is set under the table's lock, so all nodes agree that the object is stale, whatever their hosts have.
 * Only then may writers neglect an index. A marked object has a *problem* if rows or its definition
 * keep it from being rebuilt.
 */
#ifndef ROUTER_CATALOG_RULE_MARKS_H
#define ROUTER_CATALOG_RULE_MARKS_H

#include "router/env.h"

#include <string.h>

#define RULES_MARK "stale"

/* A column counts if it is generated, or may have a domain, whose constraints apply to it. */
enum ruled_kind { RULED_COLUMN, RULED_INDEX, RULED_CHECK, RULED_PARTITION_KEY };

/* It points into its table's descriptor, and may be changed only if that is a private copy. */
struct ruled {
    enum ruled_kind kind;
    uint32_t id; /* the ordinal of a column, the oid of an index or constraint, or 0 */
    const char *name;
    size_t *count;
    char ***rules;
    union {
        Sherd__V1__ColumnDesc *column;
        Sherd__V1__IndexDesc *index;
        Sherd__V1__ConstraintDesc *check;
    };
};

struct ruled ruled_index(const Sherd__V1__IndexDesc *ix);
struct ruled ruled_check(const Sherd__V1__ConstraintDesc *k);
struct ruled ruled_partition_key(const Sherd__V1__TableDesc *t);
/* Whether it has a domain, or is of a composite type, whose fields may have or get one. */
bool column_may_have_domain(const Sherd__V1__ColumnDesc *c);
/* Gives the objects in the order of their kinds. *io_position begins at 0. */
bool ruled_next(const Sherd__V1__TableDesc *t, size_t *io_position, struct ruled *out);
/* t may be NULL. */
bool ruled_find(const Sherd__V1__TableDesc *t, enum ruled_kind kind, uint32_t id,
                struct ruled *out);
/* Such as: index "t_a_idx" of table "t" */
const char *ruled_text(struct arena *a, const Sherd__V1__TableDesc *t, struct ruled o);

static inline bool rules_are_mark(size_t count, char *const *rules)
{
    return count > 0 && strcmp(rules[0], RULES_MARK) == 0;
}

static inline bool ruled_is_marked(struct ruled o)
{
    return rules_are_mark(*o.count, *o.rules);
}

/* Whether nobody maintains its entries. The rows themselves stay under a marked primary key. */
static inline bool index_is_abandoned(const Sherd__V1__IndexDesc *ix)
{
    return rules_are_mark(ix->n_rules, ix->rules) && !ix->primary;
}

/* A clause that quotes no values, since everybody may read it; or NULL. */
const char *ruled_problem(struct ruled o);
/* `problem` may be NULL. */
void ruled_mark(struct arena *a, struct ruled o, const char *problem);

/* Whether it is a unique key or an exclusion constraint. */
bool index_is_constraining(const Sherd__V1__IndexDesc *ix);
/* Whether it has the column, or an expression or predicate that names the column or the whole row. */
bool index_reads_column(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix,
                        uint32_t ordinal);
/* index_has_expr() for the indexes that are not abandoned. */
bool index_keeps_expr(const Sherd__V1__TableDesc *t, uint32_t ordinal);
/* The complete copy of a marked index, which enforces its constraint meanwhile; or NULL. A unique one goes first. */
const Sherd__V1__IndexDesc *index_stand_in(const Sherd__V1__TableDesc *t,
                                           const Sherd__V1__IndexDesc *ix);
/* The index that this one is a copy of, or else the index itself. */
const Sherd__V1__IndexDesc *index_original(const Sherd__V1__TableDesc *t,
                                           const Sherd__V1__IndexDesc *ix);

/* 55000 if this node cannot compute the keys that the index has. This part of ruled_is_stale() needs no catalog. */
struct status *index_keys_check(const Sherd__V1__IndexDesc *ix) STATUS_MUST_CHECK;

#endif
