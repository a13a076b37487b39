/*
 * Keeps the mirror of one open store (base/store/mirror.h). It knows what the live files should hold, so
 * it also scrubs a store that has no mirror.
 *
 * An `int` result is 0 or an errno. For any thread; a log has one writer at a time.
 */
#ifndef BASE_STORE_STORE_MIRROR_H
#define BASE_STORE_STORE_MIRROR_H

#include "store_copy.h"

struct disk_file;
struct store_mirror;
struct store_mirror_log; /* a write-ahead log or a manifest that is being written */

/* It touches no file yet. `folder` is NULL for a store without a mirror. */
struct store_mirror *store_mirror_create(const char *dir, const char *folder, bool is_synced);
/* Syncs the copies. */
void store_mirror_destroy(struct store_mirror *m);
bool store_mirror_is_on(const struct store_mirror *m);
/* A synced store with a mirror notes within a second how much of its write-ahead log is durable. So a log that was
 * cut is recognized even if its copy is gone too. A note that is missing or damaged gives zeros. */
struct store_synced_log {
    uint64_t number, bytes;
};
struct store_synced_log store_mirror_read_note(const char *dir);
/* Whether write-ahead logs and tables are written twice. */
bool store_mirror_doubles(const struct store_mirror *m);
/* Makes the names of all copies durable. */
int store_mirror_sync_names(struct store_mirror *m);
/* Before an original is removed. Returns the path of a copy to remove with it, or NULL. */
const char *store_mirror_forget(struct store_mirror *m, struct arena *a, const char *name);
/* Removes the obsolete copies that LevelDB has overlooked, because their originals were missing. */
struct status *store_mirror_sweep(struct store_mirror *m, uint64_t first_log,
                                  uint64_t manifest) STATUS_MUST_CHECK;

/* ---- write-ahead logs and manifests ---- */

/* After the original is created. */
int store_mirror_log_open(struct store_mirror *m, enum store_file_kind kind, uint64_t number,
                          struct store_mirror_log **out);
/* In place of disk_file_append(). */
int store_mirror_log_append(struct store_mirror_log *log, struct disk_file *original, uint8_t *data,
                            size_t len);
/* After each sync of the original. */
int store_mirror_log_synced(struct store_mirror_log *log);
/* Whether a manifest must be replaced, because it is damaged or has no copy. */
bool store_mirror_log_is_due(const struct store_mirror_log *log);
int store_mirror_log_close(struct store_mirror_log *log);
/* After CURRENT durably names the newest manifest. */
int store_mirror_switch_current(struct store_mirror *m);

/* ---- the tables of a synced store ---- */

/* A table that the store had at its start. A copy that it should have, and lacks, counts as damage. */
void store_mirror_know_table(struct store_mirror *m, uint64_t number, uint64_t bytes,
                             bool should_have_copy);
/* A new table is synced. If this returns true, the caller writes and syncs its copy. */
bool store_mirror_add_table(struct store_mirror *m, uint64_t number, uint64_t bytes);
int store_mirror_create_file(struct store_mirror *m, const char *name, unsigned flags,
                             struct disk_file **out);
void store_mirror_table_copied(struct store_mirror *m, uint64_t number);
/* In place of that, if the original cannot be read. */
void store_mirror_copy_later(struct store_mirror *m, uint64_t number);
/* Rewrites a bad copy from both. CORRUPT: that is not possible. After a failed read it is tried again by itself. */
struct status *store_mirror_repair_table(struct store_mirror *m, uint64_t number) STATUS_MUST_CHECK;
/* Before a table is opened. Repairs it if its size or its footer is wrong. */
void store_mirror_check_table(struct store_mirror *m, uint64_t number);

#endif
