/*
 * The write stage of the row pipeline (pipeline.h): rows become key operations, which a writer
 * gathers and sends.
 *
 * Operations are sent in three phases: deletes, puts, checks. A statement changes each row at most
 * once, so every delete is about a key that existed before the statement, and every put about a key
 * that exists after it. The order of the rows therefore does not matter.
 */
#ifndef ROUTER_EXEC_WRITER_H
#define ROUTER_EXEC_WRITER_H

#include "exec/exec.h"

struct pending;

/* Whether the statement may take shortcuts (the switch fast_writes). */
static inline bool run_is_fast(const struct run *r)
{
    return !r->x->env.plain_writes;
}

/* A row in the layout of the table that stores it, with the virtual columns of that table's indexes.
 * t is NULL where there is no row: before an insert, and after a delete. */
struct stored_row {
    const struct table_write *t;
    struct datum *values;
};

enum write_phase { PHASE_DELETE, PHASE_PUT, PHASE_CHECK, PHASES };

struct write_op {
    struct txn_write op;
    const struct table_write *t;     /* the writer's table, or a leaf of it */
    const struct index_write *index; /* of a row, or of an entry that is put */
    const struct foreign_key *fk;    /* of OP_EXISTS and OP_ABSENT */
    struct datum *row;               /* for the error message */
    bool is_update;                  /* an existing row moves to this key */
    uint64_t line;                   /* of the row in the input of COPY; else 0 */
};

struct op_chunk {
    struct op_chunk *next;
    int n, cap;
    struct write_op ops[];
};

/* A list in chunks, so that nothing is moved when it grows. */
struct op_list {
    int n; /* operations in all chunks */
    struct op_chunk *first, *last;
};

/* What a large statement may send while it still reads (backlog.h). */
enum write_early {
    EARLY_NONE,
    EARLY_UPDATED, /* rows that keep their key */
    EARLY_ROWS,    /* those, and rows that are deleted */
    EARLY_INSERTS, /* all that an insert puts */
    EARLY_ALONE,   /* the same, in a statement that reads no table */
};

/* Of a load into a table without a primary key: hidden_key.h. */
struct key_order {
    bool allows_strays; /* set by the statement */
    bool draws_keys;
    int64_t last_key, last_value; /* of those that were not drawn; of the rows in order */
    uint64_t rows, strays, bytes;
};

struct writer {
    struct run *r;
    const struct table_write
        *t;          /* the named table; while a row is written, the one that stores it */
    struct arena *a; /* of the operations; emptied whenever they move to the backlog */
    struct op_list phases[PHASES];
    struct key_set seen_parents;
    size_t gathered_bytes;
    struct buf *scratch;     /* lives as long as `a`; NULL until it is needed */
    struct backlog *backlog; /* NULL: all operations are in `phases` */
    struct key_order keys;
    enum write_early early;
    const struct plan_write *pw; /* if not NULL, `early` holds unless this reads its own table */
    const struct dml *upsert;    /* the statement, if it has ON CONFLICT */
    struct pending *pending;     /* if not NULL, it is told of each delete and put */
    uint64_t stamp_seed;         /* of the rows that it writes (sql/codec.h) */
    bool notes_version;          /* RETURNING or a trigger may read xmin or ctid */
    uint32_t version;            /* then that of the row which was written last */
    bool in_update;
    int64_t entry_growth;  /* by the row that is being written: of its key and its index entries */
    bool adds_no_data;     /* the update does not lengthen its row, so only entry_growth counts */
    bool checks_unchanged; /* a row that users' code has written meanwhile is an error (V3) */
    bool only_deletes;     /* nothing in the whole statement can insert a key */
    bool ends_transaction; /* nothing follows these operations, so deferred checks need not wait */
    uint64_t line;         /* COPY: of the row that is being written, or has failed; else 0 */
};

void writer_init(struct writer *w, struct run *r, const struct table_write *t, struct arena *a);
/* Fails if the table publishes its updates or deletes, and a subscriber could not find their rows. */
struct status *identity_need(const struct run *r, const struct table_write *t,
                             bool is_update) STATUS_MUST_CHECK;
/* Gathers the operations that turn one row into the other, in the table and in all its indexes. */
struct status *write_row(struct writer *w, struct stored_row from,
                         struct stored_row to) STATUS_MUST_CHECK;
struct write_op *writer_add(struct writer *w, enum write_phase ph, Sherd__V1__OpKind kind,
                            struct slice key, struct slice value);
int writer_count(const struct writer *w); /* of the operations in its phases */
/* Sends all that has gathered. is_last: the last request may carry the commit. */
struct status *writer_flush(struct writer *w, bool is_last) STATUS_MUST_CHECK;
/* Sends some phases only, and nothing of the backlog. */
struct status *writer_flush_phases(struct writer *w, enum write_phase from, enum write_phase to,
                                   bool is_last) STATUS_MUST_CHECK;
void writer_reset(struct writer *w);

/* The error for an operation whose condition was not met. It may wait for another transaction. */
struct status *write_op_error(struct run *r, const struct write_op *op);
/* Takes the result of a check that has read the newest rows. At SERIALIZABLE, a violation becomes a
 * conflict if the transaction has read something that has changed since (W12). */
struct status *violation_unless_stale(struct run *r, struct status *st) STATUS_MUST_CHECK;
/* 40001. It is only for what another transaction has done. */
struct status *concurrent_update(void) STATUS_MUST_CHECK;

struct slice writer_key(struct writer *w, const Sherd__V1__IndexDesc *ix, const struct datum *row,
                        struct status **st);
/* Computes the virtual columns of rows that were read, which the keys of their entries need. */
struct status *rows_virtual(struct run *r, const struct table_write *t, struct arena *a,
                            struct batch *rows) STATUS_MUST_CHECK;
/* Whether the row belongs to the index, which may be partial. */
struct status *row_is_indexed(struct writer *w, const struct index_write *ix, struct datum *row,
                              bool *out) STATUS_MUST_CHECK;
/* Whether ON CONFLICT means this index of t, which is the statement's table or a leaf of it. */
bool is_arbiter(const struct run *r, const struct dml *d, const Sherd__V1__TableDesc *t,
                const Sherd__V1__IndexDesc *ix);

#endif
