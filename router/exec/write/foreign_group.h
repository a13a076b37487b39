/*
 * Key groups: the keys of many parents whose children one inner statement deletes or sets to NULL.
 *
 * The keys of a group belong to one foreign key and differ in one column only, so the statement's
 * condition is `a = $1 AND b = ANY($2)`, which selects exactly their children and can use an index.
 * Each key remembers its *cause*, the number of its event in the queue of foreign_action.c.
 */
#ifndef ROUTER_EXEC_FOREIGN_GROUP_H
#define ROUTER_EXEC_FOREIGN_GROUP_H

#include "foreign.h"

struct key_member;

struct key_group {
    struct key_check first;
    int varying; /* the column of the key in which the members differ; -1 while none does */
    int n;
    struct key_member *members;
    struct arena *arena;
    const Sherd__V1__TableDesc *leaf; /* where key_group_cause() last found the varying column */
    uint32_t leaf_ordinal;
};

/* Whether the child's values of the key can be compared as values of the parent's types. */
bool foreign_has_plain_types(const struct foreign_key *fk);
/* Whether the order of two actions, each CASCADE of a delete or SET NULL, makes no difference. */
bool foreign_actions_commute(const struct foreign_key *x, uint32_t x_action,
                             const struct foreign_key *y, uint32_t y_action);

/* Begins a group with one key. The rows of all keys must last as long as the group. */
void key_group_init(struct key_group *g, struct arena *a, const struct key_check *key,
                    uint64_t cause);
/* Adds a key of the same foreign key. False: it does not fit, and the group is unchanged. */
bool key_group_add(struct key_group *g, const struct key_check *key, uint64_t cause);
/* Ends the adding. Returns the values of the varying column as an array. */
struct datum key_group_close(struct key_group *g);
/* The cause of the key that a child of the closed group refers to. */
uint64_t key_group_cause(struct key_group *g, struct stored_row child);

#endif
