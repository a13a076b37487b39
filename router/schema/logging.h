/*
 * Switching TableDesc.is_logged for the tables of a database (rule J3).
 *
 * A table is logged while its database has a slot, if it is published or a slot's plugin knows no
 * publications. The key logging/<database> has two scopes: the one that new descriptors must obey,
 * and the one that every table and every open transaction is known to obey. A logged table
 * stays so while the database has a slot, but no publication at all.
 *
 * Invariants
 *  1 A transaction that creates a table, or changes what is published, compares a key that is put
 *    whenever the first scope rises. So it either commits before the switch looks at the tables,
 *    or has seen the new scope. If the scope falls meanwhile, it logs too much until the next call.
 *  2 The second scope rises only after the writers of older descriptors have ended and are fenced.
 *  3 It falls before the first one does, and the slots are read again between the two. So a slot
 *    that was stored before it found the scope high enough keeps it there.
 */
#ifndef ROUTER_SCHEMA_LOGGING_H
#define ROUTER_SCHEMA_LOGGING_H

#include "router/env.h"

/* While a database is logged, whoever adds a table to a schema puts this key, and whoever publishes
 * whole schemas compares it. So no table escapes a publication that is created beside it. */
#define META_PREFIX_TABLE_USE "tableuse/"

enum logging_scope { LOGGING_OFF, LOGGING_PUBLISHED, LOGGING_ALL };

/* Makes the tables fit the slots that this router's cache has; lost ones do not count. Call it after
 * storing a slot and before drawing its start, and after dropping or losing one. It may be repeated,
 * and writes nothing if all is right. Raising waits for open writers and schema changes of the
 * tables, other than `own` (may be NULL): 55P03 after timeout_ms (0: a minute). Lowering waits for
 * nobody, and leaves a locked table for the next call. */
struct status *logging_follow_slots(struct fiber *f, struct router *r, uint32_t database,
                                    struct txn *own, uint64_t timeout_ms) STATUS_MUST_CHECK;

/* The scope that new descriptors must obey. The revision is 0 if the database never had a slot. */
enum logging_scope logging_scope_of(struct router *r, uint32_t database, uint64_t *out_revision);
/* The key that a change has to compare if it relies on that scope (invariant 1), or on no slot being
 * sliced, and its revision. */
struct slice logging_guard(struct router *r, struct arena *a, uint32_t database,
                           uint64_t *out_revision);
/* The keys that end with the database. */
struct slice logging_key(struct arena *a, uint32_t database);
struct slice logging_rise_key(struct arena *a, uint32_t database);
/* What is_logged has to be. */
bool table_needs_logging(const struct catalog *c, const Sherd__V1__TableDesc *t,
                         enum logging_scope scope);
/* Sets is_logged. A table that stops being logged beside a slot gets a mark for table_was_streamed(). */
void table_set_logged(struct router *r, Sherd__V1__TableDesc *t, bool is_logged,
                      enum logging_scope scope);
/* Whether consumers may have rows of the table, even if it is unlogged or in no publication now. */
bool table_was_streamed(struct router *r, const struct catalog *c, const Sherd__V1__TableDesc *t);

/* Calls fn for each id under the prefix that the transaction has put or deleted since the mark
 * (schema_txn.c). */
void schema_each_changed(const struct schema_txn *s, int mark, const char *prefix,
                         void (*fn)(void *ctx, uint32_t id), void *ctx);

#endif
