/* Backup and restore, as the rest of the router sees them. README.md has the rules. */
#ifndef ROUTER_ARCHIVE_ARCHIVE_H
#define ROUTER_ARCHIVE_ARCHIVE_H

#include "exec/read/system_rows.h"
#include "router/session.h"

struct ddl;

void archiver_start(struct router *r);
/* Its fibers end, and leave their jobs to others. Once they have: archiver_free(). */
void archiver_stop(struct router *r);
void archiver_free(struct router *r);
/* Of each client's statement: jobs give way to them. */
void archive_note_statement(struct router *r, uint64_t took_us);

/* BACKUP, RESTORE, and CREATE, ALTER, DROP and VERIFY ARCHIVE. */
struct status *archive_statement(struct fiber *f, struct session *s, const char *text,
                                 struct sink *sink) STATUS_MUST_CHECK;
/* sherd_cancel_job(). *out: there was such a job. */
struct status *archive_cancel(struct fiber *f, struct session *s, uint64_t job_id,
                              bool *out) STATUS_MUST_CHECK;
void archive_job_rows(struct row_maker *m); /* of sherd_jobs */

/* Whether it has nothing but the schema public. */
bool database_is_empty(const struct catalog *c, uint32_t id);
/* CREATE DATABASE ... TEMPLATE: as of one moment, while others write. It commits by itself.
 * fresh: the descriptor of the copy, but for its id. */
struct status *database_copy(struct ddl *d, const Sherd__V1__DatabaseDesc *from,
                             const Sherd__V1__DatabaseDesc *fresh) STATUS_MUST_CHECK;

/* Moving a table's rows to new keys beside its writers (move.h). It is possible for an ALTER TABLE
 * that is all of its transaction, and commits by itself. wanted: t with another sharding, or with a
 * primary key. */
bool move_is_possible(const struct ddl *d, const Sherd__V1__TableDesc *t);
struct status *move_table(struct ddl *d, const Sherd__V1__TableDesc *t,
                          const Sherd__V1__TableDesc *wanted) STATUS_MUST_CHECK;
/* Reads the rows, and tells in notices what would be written. */
struct status *move_dry_run(struct ddl *d, const Sherd__V1__TableDesc *t,
                            const Sherd__V1__TableDesc *wanted) STATUS_MUST_CHECK;

/* Wipes what a committed schema change has dropped; or, if a backup may still need it, adds to d's
 * change that this is done later. The cache must be as new as the commit. */
struct status *archive_wipe(struct ddl *d, const Sherd__V1__SchemaChange *x) STATUS_MUST_CHECK;

FILL(sherd_archives);
FILL(sherd_backups);

#endif
