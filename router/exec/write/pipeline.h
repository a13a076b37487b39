/*
 * The row pipeline: the one way by which a statement's rows are inserted, updated and deleted.
 *
 * A *source* decides which rows change: INSERT, UPDATE and DELETE (dml.c), MERGE (merge.c), ON
 * CONFLICT (conflict.c), COPY (copy.c) and the actions of foreign keys (foreign_action.c). It hands
 * them over in batches, as a struct row_change, and knows no rule of the table. The stages are:
 *
 *   before     policies on the old rows; SET; routing to partitions; BEFORE ROW triggers
 *   complete   generated columns, the values of index expressions, the hidden key
 *   check      policies on the new rows; NOT NULL, domains, CHECK and the partition's bound
 *   write      key operations for the row and its index entries (writer.h)
 *   after      foreign keys (foreign.h) and AFTER triggers (triggers.h); WITH CHECK OPTION;
 *              RETURNING; the row count
 *
 * The stages only gather operations. Whoever owns the pipeline sends them (parts.c).
 *
 * Invariants
 *  1 A source passes each stored row at most once in a statement (changed.h, pending.h). Index
 *    entries are computed from the row as it was read, so a second change would leave some behind.
 *  2 The first three stages gather no operation, so a source may drop a row after them.
 *  3 A pipeline with a write buffer gets one row in each batch (write_scope.h).
 */
#ifndef ROUTER_EXEC_PIPELINE_H
#define ROUTER_EXEC_PIPELINE_H

#include "routing.h"
#include "writer.h"

struct changed;
struct table_change;
struct write_buffer;

struct pipeline {
    const struct plan_write *pw;
    struct writer w;
    struct run batch;                /* the statement's run, but allocating for the current batch */
    struct changed *changed;         /* NULL: no row can come twice */
    struct batch_list returned;      /* by RETURNING */
    struct write_buffer *buffer;     /* if it goes in steps of one row; else NULL */
    struct table_change *changes[3]; /* triggers.h: of its inserts, updates and deletes; or NULL */
    bool is_by_row;                  /* each row of a batch passes all stages before the next */
};

/* Rows that all have the same kind of change. They are in the layout of the table that the statement
 * names. The stages may replace columns of the batches, but do not write into them. */
struct row_change {
    enum plan_tag event;       /* PLAN_INSERT, PLAN_UPDATE or PLAN_DELETE */
    struct batch *old_rows;    /* NULL for an insert */
    struct batch *new_rows;    /* given for an insert, computed for an update */
    const struct batch *input; /* what SET and RETURNING read beside them; may be NULL */
    int nsets;
    const struct set_item *sets;
    const struct table_write *stays_in; /* DO UPDATE of one row: the table that it must not leave */
    struct routed_rows routed; /* computed: the new rows by leaf, if the table is partitioned */
    bool is_skipped;           /* computed: a trigger has dropped the one row */
    bool is_only_deleted;      /* it has done so after the row had left its old partition */
    const struct datum *lines; /* COPY: the line of the input that each row comes from; else NULL */
};

void pipeline_init(struct pipeline *p, struct run *r, const struct plan_write *pw);
/* Whether the stages compute expressions whose order can be observed (exec/read/singly.h). */
bool pipeline_keeps_order(const struct run *r, const struct plan_write *pw);
/* Begins a batch: sets p->batch. *out is a copy of `in` that lasts as long as its operations. */
struct status *pipeline_begin_batch(struct pipeline *p, const struct batch *in,
                                    struct batch **out) STATUS_MUST_CHECK;
/* Ends a batch. Afterwards nothing that was in p->batch.arena may be used. */
struct status *pipeline_end_batch(struct pipeline *p) STATUS_MUST_CHECK;
/* Calls fn with the batch, or with each of its rows if the pipeline goes in steps. */
typedef struct status *(*pipeline_step)(struct pipeline *p, const struct batch *in);
struct status *pipeline_each_step(struct pipeline *p, const struct batch *in,
                                  pipeline_step fn) STATUS_MUST_CHECK;
/* Within a batch: calls fn with it, or with each of its rows if p->is_by_row. */
struct status *pipeline_in_order(struct pipeline *p, const struct batch *in,
                                 pipeline_step fn) STATUS_MUST_CHECK;
/* Runs all stages. */
struct status *pipeline_push(struct pipeline *p, struct row_change *c) STATUS_MUST_CHECK;

/* ON CONFLICT decides between the two halves. This runs before, complete and check. */
struct status *pipeline_prepare(struct pipeline *p, struct row_change *c) STATUS_MUST_CHECK;
/* Runs write and after for n prepared rows. */
struct status *pipeline_apply(struct pipeline *p, const struct row_change *c, int first,
                              int n) STATUS_MUST_CHECK;
/* New row i of a prepared change. */
struct stored_row pipeline_new_row(struct pipeline *p, const struct row_change *c, int i);
/* Fails unless the policies and the views let DO UPDATE see the row that it has met. */
struct status *pipeline_may_see(struct pipeline *p, const struct batch *row) STATUS_MUST_CHECK;

/* The error for row i, which is outside the bound of partition t. */
struct status *partition_violation(const struct run *r, const struct table_write *t,
                                   const struct batch *rows, int i);

/* A batch in the layout of the table, whose columns the caller fills in. */
struct batch *table_batch(struct arena *a, const struct table_write *t, int nrows);
/* Appends what RETURNING gives for the rows. input may be NULL. */
struct status *returning_rows(struct run *r, const struct plan_write *pw, const struct batch *rows,
                              const struct batch *input, struct batch_list *out) STATUS_MUST_CHECK;

/* parts.c: the stored rows that a statement with late locks (plan/subselects/late_locks.h) has updated
 * or deleted so far. */
struct status *parts_note_change(struct run *r, struct stored_row old) STATUS_MUST_CHECK;
bool parts_have_changed(const struct run *r, struct slice key);
/* A watched read (plan/subselects/watched_locks.h) has returned the row. This or
 * parts_note_change() fails if the row is both returned twice and changed. */
struct lock_watch;
struct status *parts_note_read(struct run *r, const struct lock_watch *w,
                               struct slice key) STATUS_MUST_CHECK;
/* Computes the first row of a writing WITH query, unless it has begun. */
struct status *parts_begin(struct run *r, const struct cte *c) STATUS_MUST_CHECK;

/* ---- sources ---- */

/* dml.c: passes all rows of an INSERT, UPDATE, DELETE or MERGE to the pipeline, and closes `in`. */
struct status *feed_rows(struct pipeline *p, struct op *in) STATUS_MUST_CHECK;
/* The same for the next batch only. It may replace the input, and does not close it. */
struct status *feed_next(struct pipeline *p, struct op **io_in, bool *out_end) STATUS_MUST_CHECK;
/* A batch of an INSERT's input as new rows. */
struct batch *inserted_rows(struct pipeline *p, const struct batch *in);
/* Updates or deletes the rows of the table that are in a batch of the input. */
struct status *change_rows(struct pipeline *p, enum plan_tag event, const struct batch *in,
                           int nsets, const struct set_item *sets) STATUS_MUST_CHECK;
/* The shortcut of pw->in_shards. *out_done false: nothing was changed, use the pipeline. */
struct status *change_in_shards(struct run *r, const struct plan_write *pw,
                                struct batch_list *returned, bool *out_done) STATUS_MUST_CHECK;

/* merge.c: one batch of the input. */
struct status *merge_rows(struct pipeline *p, const struct batch *in) STATUS_MUST_CHECK;
/* Whether row i of the input has a row of the table. */
bool merge_is_matched(const struct plan_write *pw, const struct batch *in, int i);

/* conflict.c: feed_rows() for ON CONFLICT. may_send: no other part of the statement could see it if
 * a large input is written batch by batch. */
struct status *feed_upserts(struct pipeline *p, struct op *in, bool may_send) STATUS_MUST_CHECK;
/* feed_next() for ON CONFLICT, in a statement that goes in steps. */
struct status *feed_next_upsert(struct pipeline *p, struct op *in, bool *out_end) STATUS_MUST_CHECK;

#endif
