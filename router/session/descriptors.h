/*
 * The large objects that a transaction has open.
 *
 * Descriptors are the only state outside of the transaction's rows, and follow whatever is undone
 * or run again:
 *
 *   a statement is tried again     they are as at its begin       descriptors_undo_statement()
 *   ROLLBACK TO                    those opened since are closed  descriptors_return()
 *   the transaction is gone        all are closed; a replay       descriptors_clear()
 *                                  opens and moves them again
 *
 * As in PostgreSQL, ROLLBACK TO neither moves a descriptor back nor opens a closed one.
 */
#ifndef ROUTER_LARGE_DESCRIPTORS_H
#define ROUTER_LARGE_DESCRIPTORS_H

#include "base/buf.h"
#include "base/status.h"

struct descriptor {
    uint32_t oid; /* 0: it is not open */
    bool may_write;
    int64_t position;
    uint64_t savepoint; /* id of the last one that was taken before it was opened; or 0 */
    uint64_t snapshot;  /* READ COMMITTED, only for reading: that of lo_open(); else 0 */
};

struct descriptors { /* zeroed: there are none */
    struct descriptor_slot *v;
    int n, cap;
    int first_free;     /* none below it is */
    uint64_t statement; /* counts them */
    uint64_t savepoint; /* id of the transaction's last one */
    struct buf undo;    /* of those that the running statement has changed: what they were */
};

/* Takes the lowest free number. */
struct status *descriptors_open(struct descriptors *all, struct descriptor d,
                                int *out_fd) STATUS_MUST_CHECK;
/* A copy; 42704 when it is not open. */
struct status *descriptors_get(const struct descriptors *all, int64_t fd,
                               struct descriptor *out) STATUS_MUST_CHECK;
/* Of one that is open. */
void descriptors_move(struct descriptors *all, int fd, int64_t position);
void descriptors_close(struct descriptors *all, int fd);
void descriptors_close_object(struct descriptors *all, uint32_t oid);

void descriptors_statement_begin(struct descriptors *all);
void descriptors_undo_statement(struct descriptors *all);
/* Ids of savepoints rise within a transaction. */
void descriptors_savepoint(struct descriptors *all, uint64_t id);
void descriptors_return(struct descriptors *all, uint64_t id);
void descriptors_clear(struct descriptors *all); /* frees all memory */

#endif
