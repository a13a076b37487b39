/*
 * What one LevelDB runs on: its background threads and the files that it writes. ldb.cc makes the
 * library's Env of it. From the files it knows how far the background is behind.
 *
 * An `int` result is 0 or an errno. For any thread; a file has one writer at a time.
 */
#ifndef BASE_LDB_ENV_H
#define BASE_LDB_ENV_H

#include "base/slice.h"

#include <errno.h>

struct ldb;
struct ldb_changes;
struct ldb_env;
struct ldb_file;
struct metric;
struct store_table;

#define LDB_ENV_DESCRIPTORS 128 /* of removed files whose space is yet to be freed */
#define LDB_GIVEN_UP ECANCELED /* from the table of a compaction for which there is no space */

struct ldb_env_options {
    size_t write_buffer_bytes, open_files;
    bool has_spare_descriptors;             /* LDB_ENV_DESCRIPTORS of them */
    bool is_synced;                         /* every batch is */
    bool is_replayed;                       /* Nothing durable may depend on the write-ahead log. */
    const char *mirror;                     /* its folder, or NULL */
    struct metric *log_bytes, *table_bytes; /* written to files; may be NULL */
};

/* For one opening of a database, which it outlives. */
struct ldb_env *ldb_env_create(const char *dir, const struct ldb_env_options *o);
struct store_map *ldb_env_map(struct ldb_env *e);
struct ldb_shape *ldb_env_shape(struct ldb_env *e);
struct store_mirror *ldb_env_mirror(struct ldb_env *e);

/* ---- for the store; results as in ldb.h ---- */

/* Before a batch that a crash may lose. Large batches, and all batches while the store gets 5 MB a second,
 * form a burst. Compactions give way to it, and from a quarter of the write buffer on, the log of the
 * present memtable ends: what is written until the next one begins reaches the disk only as a table. A
 * synced write and ldb_env_close() make that table. */
void ldb_env_expect_replayed(struct ldb_env *e, size_t bytes);
char *ldb_env_write(struct ldb_env *e, struct ldb *db, const struct ldb_changes *c, bool sync);
/* Returns when all that was written before is in synced tables. */
char *ldb_env_make_table(struct ldb_env *e, struct ldb *db);
bool ldb_env_table_is_long(struct ldb_env *e);
void ldb_env_hurry(struct ldb_env *e, bool is_on);
bool ldb_env_lags(struct ldb_env *e);
/* As base/store/pressure.h. The mark is the number of the present memtable. */
unsigned ldb_env_pressure(struct ldb_env *e);
uint64_t ldb_env_memtable(struct ldb_env *e);
bool ldb_env_is_table(struct ldb_env *e, uint64_t memtable);
/* The number of the oldest write-ahead log. The manifest durably names this one or a later one. */
uint64_t ldb_env_log_number(struct ldb_env *e);
/* Bytes that were written to a stage count as intake, by which the writing of tables is paced. */
void ldb_env_has_staged(struct ldb_env *e, size_t bytes);
void ldb_env_await_idle(struct ldb_env *e);
/* Closes the database, if there is one, and destroys e. */
void ldb_env_close(struct ldb_env *e, struct ldb *db);

/* ---- for the library ---- */

void ldb_env_schedule(struct ldb_env *e, void (*fn)(void *arg), void *arg);
int ldb_env_open_table(struct ldb_env *e, const char *path, struct store_table *out);
/* Of tables, on this thread. A compaction is paced for them between two keys, where it holds no lock. */
void ldb_env_has_read(size_t bytes);
void ldb_env_between_keys(void);
/* On the background thread. The claim is for the tables that the present job writes, other than flushes,
 * and replaces its earlier one. Without a claim they may still be written as far as there is space. */
bool ldb_env_claim(uint64_t bytes);
uint64_t ldb_env_claimable(void);
/* Whether the full memtable has got so much in large batches that it may have runs (ldb_runs.cc). */
bool ldb_env_may_flush_runs(void);
/* On the background thread it returns true, and the present job is followed by a pause. */
bool ldb_env_give_up(void);
/* Returns after a short time, or when there is other work. */
void ldb_env_await_space(void);
int ldb_env_remove(struct ldb_env *e, const char *path);
/* The new name is durable when this returns. If that is not known, no file is created or removed any
 * more, because the file CURRENT may then name either of two manifests after a power cut. */
int ldb_env_rename(struct ldb_env *e, const char *from, const char *to);

int ldb_file_create(struct ldb_env *e, const char *path, struct ldb_file **out);
int ldb_file_append(struct ldb_file *f, struct slice bytes);
int ldb_file_flush(struct ldb_file *f);
int ldb_file_sync(struct ldb_file *f);
/* Whether a manifest has grown so much that a new one, which lists only the live files, is due.
 * So it is when there is a newer data key, or when the mirror asks for one. */
bool ldb_file_is_long_manifest(const struct ldb_file *f);
/* Frees it. */
int ldb_file_close(struct ldb_file *f);

#endif
