/* The tree of branches, and the space that each of them owns and pins. */
#ifndef ROUTER_ARCHIVE_BRANCH_SPACE_H
#define ROUTER_ARCHIVE_BRANCH_SPACE_H

#include "catalog/acl.h"

#include "sherd/v1/branch.pb-c.h"

struct branch_entry {
    const Sherd__V1__BranchDesc *branch;        /* empty for a database that only expires */
    const Sherd__V1__DatabaseDesc *db, *parent; /* NULL once they are dropped */
    /* "branch"; "detached" or "dropped" while its old indexes await their wipe; or "database". */
    const char *state;
    int depth;  /* 1, and 1 more for each ancestor in the list */
    int layers; /* of the index that has the most */
};

struct branch_tree {
    struct branch_entry *v; /* each before its children, and otherwise by id */
    int n;
};

/* What the actor may know of, from the node's cache. */
struct branch_tree branch_tree_for(struct router *r, struct actor viewer, struct arena *a);

struct branch_space { /* estimates, for one replica */
    uint64_t own_bytes;
    uint64_t pinned_bytes;
    uint64_t dropped_bytes; /* the part of the pinned bytes that is of dropped indexes */
};

struct span_set;
/* Adds the bytes that the spans have now, without old versions and without the rows of a base. */
struct status *spans_add_own_bytes(struct fiber *f, struct router *r, const struct span_set *spans,
                                   uint64_t *io_bytes) STATUS_MUST_CHECK;

/* It calls each shard that has keys of the branch, and those of its layers once for each moment. */
struct status *branch_measure(struct fiber *f, struct router *r, const struct catalog *c,
                              const struct branch_entry *b,
                              struct branch_space *out) STATUS_MUST_CHECK;

#endif
