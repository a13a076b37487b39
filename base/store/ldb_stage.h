/*
 * The files of a stage (base/store/range.h): the tables <store>/incoming-<id>/<number>.ldb, whose keys
 * all have sequence number 0. LevelDB ignores that folder.
 *
 * An `int` result is 0 or an errno. A `char *` result is for mem_free().
 */
#ifndef BASE_LDB_STAGE_H
#define BASE_LDB_STAGE_H

#include "base/slice.h"

struct ldb_env;
struct ldb_staged_table;

char *ldb_stage_folder(const char *store, uint64_t id);
char *ldb_stage_path(const char *store, uint64_t id, uint32_t number);

/* Creates the folder for table 0. */
int ldb_stage_begin(struct ldb_env *e, const char *store, uint64_t id, uint32_t number,
                    bool has_filters, struct ldb_staged_table **out);
void ldb_stage_add(struct ldb_staged_table *t, struct slice key, struct slice value);
/* Completes the file, and syncs it. */
int ldb_stage_finish(struct ldb_staged_table *t);
void ldb_stage_close(struct ldb_staged_table *t);
/* Makes the names of the tables and of the folder durable. */
int ldb_stage_sync_names(const char *store, uint64_t id);
int ldb_stage_remove(const char *store, uint64_t id);
/* Gives a table a second name. On a file system without hard links it makes a synced copy. */
int ldb_stage_link(const char *from, const char *to);

#endif
