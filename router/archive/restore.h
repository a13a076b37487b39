/* What the files of a restore share: restore.c (the job), restore_slices.c (who writes what),
 * restore_rows.c (writing, on any router). */
#ifndef ROUTER_ARCHIVE_RESTORE_H
#define ROUTER_ARCHIVE_RESTORE_H

#include "exec/exec.h"
#include "jobs.h"

#include "sherd/v1/branch.pb-c.h"

enum { VERSION_FILLED = 1, VERSION_VISIBLE = 2 };

struct restore {
    struct ddl *d; /* its catalog has the new objects */
    Sherd__V1__RestorePlan *plan; /* the head of the record: see plan_record.h */
    struct slice pages;
    struct id_map ids;
    size_t table_count;         /* of the tables whose rows are written */
    uint32_t *table_ids;        /* their new ids */
    struct paged_list *old_tables;
    struct {
        uint32_t *v;
        int n, cap;
    } objects;                  /* the new ids of all databases and tables */
    struct key_set omitted_keys; /* of the change; they are not published */
    struct place *place;        /* NULL: the rows are read in this cluster */
    Sherd__V1__BranchPlan *branch; /* NULL unless it makes a branch */
};

/* out->plan is NULL if the job has none, yet or any more. */
struct status *restore_read_plan(struct ddl *d, uint64_t job,
                                 struct restore *out) STATUS_MUST_CHECK;
/* Table i of the plan as it will be, and as it is in the backup. Both are decoded for the life of `a`. */
const Sherd__V1__TableDesc *restore_fresh_table(const struct restore *x, size_t i, struct arena *a);
struct status *restore_old_table(const struct restore *x, size_t i, struct arena *a,
                                 Sherd__V1__TableDesc **out) STATUS_MUST_CHECK;

/* What backup i of the chain has of the table; NULL: it is not needed, nor any older one. */
const Sherd__V1__ArchiveSpace *restore_space_at(const struct chain *c, int i,
                                                const Sherd__V1__TableDesc *t);
/* Gives the published tables statistics. A failure is only a warning. */
void restore_analyze(struct fiber *f, const struct job_run *run, const uint32_t *tables, size_t count);

/* Warns the session if the rows of the job, which has its plan, will not fit on the disks. */
struct status *restore_check_room(struct fiber *f, struct session *s, uint64_t job,
                                  const struct chain *chain) STATUS_MUST_CHECK;
/* Waits until the tables lie in their regions. It comes before their first row. */
struct status *restore_place_tables(struct fiber *f, const struct restore *x,
                                    struct job_run *run) STATUS_MUST_CHECK;
/* All rows, from where the job has noted to be. */
struct status *restore_slices(struct fiber *f, struct restore *x,
                              struct job_run *run) STATUS_MUST_CHECK;
/* The same for the plan's tables from `first` to before `end`. */
struct status *restore_table_range(struct fiber *f, struct restore *x, struct job_run *run,
                                   size_t first, size_t end) STATUS_MUST_CHECK;
/* An estimate of what so many rows and bytes of t take with its indexes, before compression. */
uint64_t restore_table_bytes(const Sherd__V1__TableDesc *t, uint64_t rows, uint64_t bytes);
/* Writes the task's slice for some seconds. If that is not all, (*out)->left starts at the last key
 * that is done. */
struct status *restore_rows(struct fiber *f, const struct restore *x,
                            const Sherd__V1__ArchiveTask *task, struct arena *a,
                            Sherd__V1__ArchivePiece **out) STATUS_MUST_CHECK;

#endif
