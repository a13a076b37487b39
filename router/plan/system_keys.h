/* Key columns of system relations: what the planner finds out about them for the executor. */
#ifndef ROUTER_PLAN_SYSTEM_KEYS_H
#define ROUTER_PLAN_SYSTEM_KEYS_H

#include "pnode.h"

/* Notes in a P_SYSTEM what the condition over its columns says of the objects it is about. */
void system_keys(const struct planner *p, struct pnode *n, struct expr *condition);

/* How an expression compares its first argument with the others. */
enum key_test { KEY_TEST_NONE, KEY_TEST_EQUAL, KEY_TEST_ANY, KEY_TEST_LIKE, KEY_TEST_REGEX };
enum key_test system_key_test(const struct expr *e);
/* The column behind casts that keep a name or an oid as it is, or NULL. */
const struct expr *system_key_column(const struct expr *e);

#endif
