/*
 * The row locks of foreign key checks whose parent key is not the primary key.
 *
 * Such a check locks an entry of a unique index, but SELECT ... FOR UPDATE locks only the row, so the
 * check has to lock the row too. Only the entry tells which row that is. Writers lock a row before
 * its entries (W11), and a check that held the entry while it waited for the row would deadlock with
 * them. So the caller takes three steps:
 *
 *  1 parent_rows_lock() reads the entries without a lock, and locks their rows.
 *  2 The caller locks the entries, which cannot change from then on.
 *  3 parent_rows_lock() reads them again, and locks the rows that have got one of the keys meanwhile.
 */
#ifndef ROUTER_EXEC_WRITE_PARENT_ROWS_H
#define ROUTER_EXEC_WRITE_PARENT_ROWS_H

#include "writer.h"

/* A list of the index entries that checks ask for, one item for each index. NULL is the empty list. */
struct parent_rows;

/* Adds the key of an entry in the unique index ix of t. The list lives in w's arena. */
void parent_rows_add(struct writer *w, struct parent_rows **io_list, const Sherd__V1__TableDesc *t,
                     const Sherd__V1__IndexDesc *ix, struct slice entry);
/* Locks the rows that the entries point to now FOR KEY SHARE, except those of an earlier call. Absent
 * entries are ignored. *out_is_locked is false if a row is gone; others may then not be locked. */
struct status *parent_rows_lock(struct writer *w, struct parent_rows *list,
                                bool *out_is_locked) STATUS_MUST_CHECK;

#endif
