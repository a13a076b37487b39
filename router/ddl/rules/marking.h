/* The schema changes that mark stale objects (catalog/derived/rule_marks.h), and that end their marks. */
#ifndef ROUTER_DDL_RULES_MARKING_H
#define ROUTER_DDL_RULES_MARKING_H

#include "catalog/derived/rule_marks.h"
#include "ddl/ddl.h"

/* Whether the table has marked objects, or a copy that was built for one. */
bool marking_has_begun(const Sherd__V1__TableDesc *t);
/* Marks what is stale in the table, under its lock. Does nothing if all of that is marked. */
struct status *marking_begin(struct fiber *f, struct router *r,
                             uint32_t table_id) STATUS_MUST_CHECK;

/* What the job has found out about a marked object. */
struct marking_result {
    uint32_t table_id;
    enum ruled_kind kind;
    uint32_t id;
    uint64_t zones_id; /* of the rule set when the work began; CONFLICT if it has another now */
    bool is_stale;
    const char *problem; /* or NULL */
};
struct status *marking_end(struct fiber *f, struct router *r,
                           struct marking_result result) STATUS_MUST_CHECK;

#endif
