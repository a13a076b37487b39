/*
 * The directory of a node: the home of each group that has a log here (replication/homes.h). It
 * mirrors the HOME records of the log store, and decides between loops that create the same group.
 *
 * Invariants
 *  1 A group has at most one home, and is open on at most one loop, which is its home.
 *  2 Only the loop that is the home submits log operations of a group.
 *
 * Thread rule: any loop. directory_find() and directory_count() take no lock.
 */
#ifndef REPLICATION_DIRECTORY_H
#define REPLICATION_DIRECTORY_H

#include "replication/homes.h"

struct directory;

struct directory *directory_create(void);
void directory_destroy(struct directory *d);

unsigned directory_find(const struct directory *d, uint64_t group_id);
size_t directory_count(const struct directory *d, unsigned home);
/* The lowest ids of the groups with this home, ascending. Returns how many there are in all. */
size_t directory_list(struct directory *d, unsigned home, uint64_t *out_ids, size_t max);

/* The log store now has the group with this home; GROUP_NO_HOME: it has been removed. */
void directory_set(struct directory *d, uint64_t group_id, unsigned home);
/* Around the creation of a group's log. False: the group has another home, and there is no end. */
bool directory_create_begin(struct directory *d, uint64_t group_id, unsigned home);
void directory_create_end(struct directory *d, uint64_t group_id, bool is_created);
/* Asserts invariant 1. */
void directory_note_open(struct directory *d, uint64_t group_id, unsigned home, bool is_open);

#endif
