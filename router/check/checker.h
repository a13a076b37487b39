/* What the files of check/ share. Private to the folder. */
#ifndef ROUTER_CHECK_CHECKER_H
#define ROUTER_CHECK_CHECKER_H

#include "bulk/sorter.h"
#include "exec/read/system_rows.h"
#include "plan/pnode.h"
#include "schema/branches.h"

/* The state of one call of sherd_check(). */
struct checker {
    struct fiber *f;
    struct exec *x;
    struct system_rows *out;
    uint64_t snapshot;
    const Sherd__V1__BranchDesc *branch; /* NULL if the database is none */
    uint32_t last_read_id;               /* of the table that was read last */
    struct arena *table_arena;           /* emptied after each table */
    struct arena *row_arena;             /* emptied for each row or sorted item */
    struct eval_ctx eval;                /* for check_eval(), without an arena */
    struct tally *tallies;               /* the findings of the current table, counted by kind */

    uint64_t bytes_per_second; /* 0: no limit */
    uint64_t paced_until_ns;   /* when the bytes read so far are paid for */

    const Sherd__V1__TableDesc *table; /* for progress notices, as are the following */
    int tables_done, tables_count;
    uint64_t records_read, findings_count, next_notice_ns;
};

/* ---- findings.c ---- */

enum problem {
    PROBLEM_MISSING_ENTRY,
    PROBLEM_STALE_ENTRY,
    PROBLEM_WRONG_ROW_KEY,
    PROBLEM_OUTDATED_INDEX,
    PROBLEM_MUTABLE_INDEX,
    PROBLEM_INDEX_ERROR,
    PROBLEM_DUPLICATE,
    PROBLEM_EXCLUSION,
    PROBLEM_FOREIGN_KEY,
    PROBLEM_NOT_NULL,
    PROBLEM_CHECK,
    PROBLEM_GENERATED,
    PROBLEM_PARTITION,
    PROBLEM_DEFINITION,
    PROBLEM_UNREADABLE,
    PROBLEM_BASE,
    PROBLEM_REFERENCE,
    PROBLEM_NAME,
    PROBLEM_DENIED,
    PROBLEM_CHANGED,
};

struct finding {
    enum problem problem;
    const Sherd__V1__TableDesc *table;
    const char *object;   /* an index, constraint or column, named by its descriptor; or NULL */
    struct slice row_key; /* in the primary index; empty if the finding is not about one row */
    const char *detail;
    const char *detail_without_row; /* used instead if the table has no such row; or NULL */
};

/* Adds a result row, unless the same one was added before or too many of its kind were. */
struct status *check_report(struct checker *c, struct finding found) STATUS_MUST_CHECK;
/* Adds a result row that names no table. It does not yield. */
void check_report_catalog(struct checker *c, enum problem problem, const char *object,
                          const char *detail);
/* Before a table is read again. The findings that are listed stay, and are not repeated. */
void check_restart_table(struct checker *c);
/* Says how many findings of the current table were left out, and resets the counts. */
void check_end_table(struct checker *c);
/* Reports an error that the stored data or definitions have caused as this finding, with the
 * error's message as its detail, and frees it. Any other error, such as a cancel, is returned. */
struct status *check_report_error(struct checker *c, struct finding found,
                                  struct status *st) STATUS_MUST_CHECK;
/* Tells the client that a constraint cannot be verified. Without a reason, it is not immutable. */
void check_note_skipped(struct checker *c, const Sherd__V1__TableDesc *t, const char *what,
                        const char *name, const char *reason);

/* These return text in the row arena. */
const char *check_table_name(struct checker *c, const Sherd__V1__TableDesc *t);
/* A value for a message; a long one is cut. */
const char *check_value_text(struct checker *c, type_oid type, const struct datum *value);
/* A SQL condition that selects the row. */
struct status *check_row_text(struct checker *c, const Sherd__V1__TableDesc *t, struct slice key,
                              const char **out, bool *out_exists) STATUS_MUST_CHECK;

/* ---- reader.c ---- */

/* Reads rows or index entries one by one, at the snapshot and in key order. */
struct check_reader {
    struct arena *arena;
    struct fragment fragment;
    struct op *scan;
    struct batch *batch;
    int next; /* in the batch */
    bool is_at_end;
    struct datum *row; /* of a table: the current row by ordinal; columns not read are NULL */
    struct slice key;  /* the row's key, or the chosen half of the index entry */
};

enum entry_half { ENTRY_KEY, ENTRY_VALUE };

void check_pace_init(struct checker *c);
/* Reads the columns whose ordinals are listed; all of them if ordinals is NULL. */
void check_read_rows(struct checker *c, const Sherd__V1__TableDesc *t, size_t n,
                     const uint32_t *ordinals, struct check_reader *out);
/* Reads one row, or none if the table has no row under the key. The key is borrowed. */
void check_read_row(struct checker *c, const Sherd__V1__TableDesc *t, struct slice key,
                    struct check_reader *out);
void check_read_entries(struct checker *c, const Sherd__V1__TableDesc *t,
                        const Sherd__V1__IndexDesc *ix, enum entry_half half,
                        struct check_reader *out);
/* Moves to the next record or sets is_at_end. The previous record becomes invalid. */
struct status *check_reader_next(struct checker *c, struct check_reader *r) STATUS_MUST_CHECK;
void check_reader_close(struct check_reader *r); /* a zeroed one is fine */
/* Returns the next sorted item, or NULL at the end, and empties the row arena. */
struct status *check_sorted_next(struct checker *c, struct sorter *s,
                                 const struct sorted **out) STATUS_MUST_CHECK;
/* A sorter that ends with the arena. */
struct sorter *check_sorter_create(struct arena *a);

/* Evaluates an expression over one row of the table, into the row arena. The session's time zone
 * and formats play no part, just as when the row was written. */
struct status *check_eval(struct checker *c, const Sherd__V1__TableDesc *t, const struct expr *e,
                          struct datum *row, struct datum *out) STATUS_MUST_CHECK;

static inline bool check_is_immutable(const struct expr *e)
{
    return !expr_is_volatile(e) && !expr_is_stable(e);
}

/* ---- rows.c ---- */

/* Checks a table that stores rows, and its indexes. Foreign keys are checked apart. */
struct status *check_table_rows(struct checker *c, const Sherd__V1__TableDesc *t) STATUS_MUST_CHECK;

/* ---- catalog.c ---- */

/* Checks the committed definitions of the session's database. */
struct status *check_catalog(struct checker *c) STATUS_MUST_CHECK;

/* ---- bases.c ---- */

/* In a branch: whether the shards of each index have the base that the metadata names, or none. */
struct status *check_table_bases(struct checker *c,
                                 const Sherd__V1__TableDesc *t) STATUS_MUST_CHECK;

/* ---- indexes.c ---- */

struct index_checks;
/* Prepares, in the table arena, the comparison of the table's secondary indexes with its rows. */
struct status *index_checks_create(struct checker *c, const struct table_write *rules,
                                   struct index_checks **out) STATUS_MUST_CHECK;
/* Collects the entries that the row should have. Overwrites the row's virtual columns. */
struct status *index_checks_add_row(struct index_checks *all, struct datum *row,
                                    struct slice row_key) STATUS_MUST_CHECK;
struct status *index_checks_finish(struct index_checks *all) STATUS_MUST_CHECK;

/* ---- conflicts.c ---- */

struct conflict_check;
/* In the table arena; NULL if the index is neither unique nor an exclusion constraint. */
struct status *conflict_check_create(struct checker *c, const Sherd__V1__TableDesc *t,
                                     const Sherd__V1__IndexDesc *ix,
                                     struct conflict_check **out) STATUS_MUST_CHECK;
/* Returns what conflict_check_next() needs to know of a row, valid until the next call. It is empty
 * if the row cannot conflict with any other. */
struct slice conflict_check_note(struct conflict_check *k, const struct datum *row);
/* Takes the expected entries in key order, each with its note, and with its row's key as the value. */
struct status *conflict_check_next(struct conflict_check *k,
                                   const struct sorted *entry) STATUS_MUST_CHECK;

/* ---- references.c ---- */

/* Checks a foreign key of t, in all its partitions if it has any. */
struct status *check_foreign_key(struct checker *c, const Sherd__V1__TableDesc *t,
                                 const Sherd__V1__ConstraintDesc *key) STATUS_MUST_CHECK;

#endif
