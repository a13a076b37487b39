/*
 * LevelDB for C, in place of the library's own C interface, which cannot give a database an Env
 * (ldb_env.h). The files are plain LevelDB's.
 *
 * A `char *` result is NULL or LevelDB's error text, for mem_free(). Threads: as base/store.h.
 */
#ifndef BASE_LDB_H
#define BASE_LDB_H

#include "base/slice.h"
#include "base/store_many.h"
#include "files/disk_read.h"

struct buf;
struct hole_list;
struct ldb;
struct ldb_changes;
struct ldb_cursor;
struct store_bounds;
struct store_need;
struct store_scrub;
struct store_snapshot;

struct ldb_options {
    struct ldb_env *env;
    struct store_inspection *inspection; /* is run by ldb_open(), and must outlive the database */
    struct hole_list *holes;             /* must outlive it too */
    size_t write_buffer_bytes, cache_bytes;
    int open_files;
    bool bloom, create, paranoid, has_peers;
};

char *ldb_open(const char *path, const struct ldb_options *o, struct ldb **out);
void ldb_free(struct ldb *db);
/* Appends the value to out. */
char *ldb_read(struct ldb *db, const struct store_snapshot *snap, struct slice key, struct buf *out,
               bool *out_found);
char *ldb_read_many(struct ldb *db, const struct slice *keys, size_t count, store_found_fn found,
                    void *ctx);
/* One pass of store_warm.c. */
void ldb_read_early(struct ldb *db, const struct store_need *need, enum disk_mode pass);
struct ldb_cache *ldb_cache_of(struct ldb *db);

/* Without changes it asks for a new memtable. */
char *ldb_apply(struct ldb *db, const struct ldb_changes *c, bool sync);

struct store_snapshot *ldb_pin(struct ldb *db);
void ldb_unpin(struct ldb *db, struct store_snapshot *snap);

/* The bounds are borrowed, and may change between moves. */
struct ldb_cursor *ldb_cursor_create(struct ldb *db, const struct store_snapshot *snap,
                                     bool fills_cache, const struct store_bounds *bounds);
void ldb_cursor_destroy(struct ldb_cursor *c);
/* Each move tells whether it ends on a record, and which. */
bool ldb_cursor_seek(struct ldb_cursor *c, struct slice to, struct slice *key, struct slice *value);
bool ldb_cursor_seek_below(struct ldb_cursor *c, struct slice to, struct slice *key,
                           struct slice *value);
bool ldb_cursor_next(struct ldb_cursor *c, struct slice *key, struct slice *value);
bool ldb_cursor_prev(struct ldb_cursor *c, struct slice *key, struct slice *value);
char *ldb_cursor_error(struct ldb_cursor *c);

/* As in base/store/range.h. ldb_hides() includes both keys. */
char *ldb_delete_range(struct ldb *db, struct slice start, struct slice end);
bool ldb_hides(struct ldb *db, struct slice first, struct slice last);
char *ldb_reclaim(struct ldb *db);
char *ldb_ingest(struct ldb *db, const char *store, uint64_t id, uint32_t count);

/* As in store_range_ops.h and base/store/scrub.h. `holes` are those that the patch closes. */
char *ldb_patch_range(struct ldb *db, struct slice start, struct slice end,
                      const struct ldb_changes *changes, struct slice holes);
char *ldb_record_holes(struct ldb *db);
void ldb_await_idle(struct ldb *db);
bool ldb_awaits_reads(struct ldb *db);
char *ldb_fill_holes_at_risk(struct ldb *db);
char *ldb_scrub(struct ldb *db, struct store_scrub *pass, size_t bytes);

/* An empty bound is none. goes_on, which may be NULL, is asked before each step. */
void ldb_compact_range(struct ldb *db, struct slice start, struct slice end,
                       bool (*goes_on)(void *ctx), void *ctx);

#endif
