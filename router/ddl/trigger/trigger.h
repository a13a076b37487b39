/*
 * Statements about triggers. A trigger is part of its table's descriptor, so a change of it locks and
 * fences the table, and no older plan reaches the rows.
 *
 * Invariant: every partition has a copy of each row trigger of its parent, with the same name and
 * function. Only its enabled state may differ.
 */
#ifndef ROUTER_DDL_TRIGGER_H
#define ROUTER_DDL_TRIGGER_H

#include "ddl/ddl.h"

#include "catalog/triggers.h"

/* ---- trigger_create.c ---- */

struct status *ddl_create_trigger(struct ddl *d,
                                  const PgQuery__CreateTrigStmt *s) STATUS_MUST_CHECK;
/* The function without arguments that has this name and returns this pseudo-type. It checks EXECUTE,
 * and keeps the function from being dropped by a concurrent transaction. */
struct status *trigger_function_find(struct ddl *d, PgQuery__Node *const *names, size_t n,
                                     type_oid result, uint32_t *out_id) STATUS_MUST_CHECK;

/* ---- trigger.c ---- */

/* Adds the trigger to the table, and a copy to each partition if it is a row trigger. Its oids are
 * assigned here. With `replaces` it takes the place of one that has its name. */
struct status *trigger_add(struct ddl *d, uint32_t table_id, const Sherd__V1__TriggerDesc *wanted,
                           bool replaces) STATUS_MUST_CHECK;
struct status *trigger_drop(struct ddl *d, const PgQuery__DropStmt *s) STATUS_MUST_CHECK;
struct status *trigger_rename(struct ddl *d, const PgQuery__RenameStmt *s) STATUS_MUST_CHECK;
/* For COMMENT: the names of the table, then that of the trigger. */
struct status *trigger_oid(struct ddl *d, const PgQuery__List *names,
                           uint32_t *out) STATUS_MUST_CHECK;
/* Removes one trigger from a private copy of its table, and puts that. */
struct status *trigger_remove(struct ddl *d, Sherd__V1__TableDesc *t,
                              uint32_t oid) STATUS_MUST_CHECK;
void trigger_forget_comments(struct ddl *d, const Sherd__V1__TriggerDesc *trigger);

/* What a command of ALTER TABLE does to users' triggers, if it is ENABLE or DISABLE TRIGGER. */
struct status *triggers_switch(struct ddl *d, uint32_t table_id, const PgQuery__AlterTableCmd *c,
                               bool is_only) STATUS_MUST_CHECK;

/* The table has become a partition, or has ceased to be one. */
struct status *triggers_follow_attach(struct ddl *d, uint32_t table_id) STATUS_MUST_CHECK;
struct status *triggers_follow_detach(struct ddl *d, uint32_t table_id) STATUS_MUST_CHECK;
/* Before t becomes a partition or an inheritance child. */
struct status *triggers_allow_parent(const Sherd__V1__TableDesc *t,
                                     bool is_partition) STATUS_MUST_CHECK;

/* The constraint trigger of this name, or NULL. */
const Sherd__V1__TriggerDesc *constraint_trigger_named(const Sherd__V1__TableDesc *t,
                                                       const char *name);
/* The error for ALTER TABLE ... DROP CONSTRAINT of one. */
struct status *constraint_trigger_is_needed(struct ddl *d, const Sherd__V1__TableDesc *t,
                                            const Sherd__V1__TriggerDesc *trigger);

#endif
