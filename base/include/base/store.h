/*
 * The durable ordered key-value store: the seam below everything that persists.
 *
 * Two implementations: LevelDB (store_leveldb_open) and memory (in test/lib), which forgets
 * unsynced writes at a crash, and fails or delays on demand. Two stores a node: the log of all Raft
 * groups (every batch synced) and the state of all groups (unsynced, made durable at checkpoints).
 *
 * What a power cut keeps: every synced batch, every batch written before the start of a returned
 * store_flush(), and each other batch wholly or not at all, IN NO PARTICULAR ORDER (LevelDB loses
 * the tail of an older WAL before a newer one). Nothing above may rely on a prefix of unsynced
 * batches.
 *
 * Thread rule: a store may be used from its loop and from that loop's workers at once. A batch or
 * an iterator belongs to one thread at a time.
 * Errors: IO for a failed write or read (afterwards every write fails: the caller ends the
 * process), CORRUPT for a damaged file, LIMIT 53100 for no space.
 */
#ifndef BASE_STORE_H
#define BASE_STORE_H

#include "base/buf.h"
#include "base/check.h"
#include "base/slice.h"
#include "base/status.h"
#include "base/store_bounds.h"

struct store;
struct store_batch;
struct store_ops;
struct store_snapshot;

struct store_iter { /* private; here so that looking at a row costs no call */
    const struct store_ops *ops;
    bool is_valid;
    struct slice key, value;
    struct store_bounds bounds;
};

struct store_options {
    const char *name;          /* in metrics; NULL: not counted */
    size_t write_buffer_bytes; /* 0 = 16 MB */
    size_t cache_bytes;        /* 0 = 32 MB */
    unsigned file_sharers;     /* so many stores share the descriptors of one; 0 = 1 */
    bool paranoid;             /* refuse damaged records instead of dropping them: log store */
    bool bloom;                /* 10 bits a key: state store */
    bool synced; /* every batch is (a log): tells damage from what a power cut leaves */
    bool
        replayed; /* unsynced batches can be made again: the end of the process may lose them, too */
    bool must_exist; /* CORRUPT when there is no store yet, instead of an empty one */
    const char *mirror; /* the folder of its mirror (base/store/mirror.h), or NULL */
    bool makes_holes;   /* for damage in its tables: base/store/holes.h */
    bool has_peers;     /* A missing or cut table is a hole too, instead of a reason to refuse. */
};

/* The directory is created; a second open of it is refused with a message that says so. */
struct status *store_leveldb_open(const char *path, const struct store_options *options,
                                  struct store **out_store) STATUS_MUST_CHECK;

void store_close(struct store *s); /* all iterators and snapshots must be gone; NULL is fine */

/* *out_found tells whether the key is there; out is cleared and filled then. snap may be NULL. */
struct status *store_get(struct store *s, const struct store_snapshot *snap, struct slice key,
                         struct buf *out, bool *out_found) STATUS_MUST_CHECK;

struct store_batch *store_batch_create(struct store *s);
void store_batch_destroy(struct store_batch *b);
void store_batch_clear(struct store_batch *b);
void store_batch_put(struct store_batch *b, struct slice key, struct slice value);
void store_batch_delete(struct store_batch *b, struct slice key);
size_t store_batch_bytes(const struct store_batch *b);
size_t store_batch_count(const struct store_batch *b);
/* Atomic. sync: returns once it is on disk, and so are all earlier writes if all were synced (a
 * log); unsynced writes before it are made durable by store_flush() alone. Blocks when sync: call
 * on a worker. */
struct status *store_write(struct store *s, struct store_batch *b, bool sync) STATUS_MUST_CHECK;
/* When it returns, everything written before the call is durable, unsynced writes too (LevelDB: the
 * memtable is switched and flushed to a table). Blocks for tens
 * to hundreds of milliseconds: call on a worker; writes go on meanwhile. */
struct status *store_flush(struct store *s) STATUS_MUST_CHECK;
/* A flush now would take more than some milliseconds. */
bool store_flush_is_long(struct store *s);
/* While clients wait for a flush, in pairs: the background does not spare the disk for commits, and
 * puts the flush before compactions. The store counts as behind meanwhile. */
void store_hurry(struct store *s, bool is_on);
/* Its background work is so far behind that some megabytes more would make store_write() block.
 * That passes by itself. */
bool store_is_behind(struct store *s);

struct store_snapshot *store_snapshot_create(struct store *s);
void store_snapshot_destroy(struct store *s, struct store_snapshot *snap);

/*
 * The iterator sees the store as it was when created (or the snapshot). Unpositioned at first.
 *
 * IT ENDS AT WHAT IT CANNOT READ, as if there were no further keys. Only its status tells. So an
 * iterator ends by store_iter_close(), which frees it and asks it: `st` is what the walk has come
 * to so far; the answer is `st` if that is an error, else what could not be read. Nothing that was
 * concluded from the walk (a page, a verdict, a batch of deletes) leaves before. The error stays
 * with the iterator over all its moves. NULL is fine.
 */
struct store_iter *store_iter_create(struct store *s, const struct store_snapshot *snap);
/* For a long walk: what it reads displaces nothing from the cache. */
struct store_iter *store_iter_create_bulk(struct store *s, const struct store_snapshot *snap);
struct status *store_iter_close(struct store_iter *it, struct status *st) STATUS_MUST_CHECK;
/*
 * A move passes any number of removed keys to find the next one that is there, and nobody can interrupt
 * it. So a walk says which keys it wants: from then on the iterator MAY end before a key below `low`,
 * at or above `high`, or beyond all that begin with `prefix`. Its user still checks each key.
 */
void store_iter_begin_at(struct store_iter *it, struct slice low);
void store_iter_end_at(struct store_iter *it, struct slice high);
void store_iter_end_behind(struct store_iter *it, struct slice prefix);
void store_iter_seek(struct store_iter *it, struct slice key);      /* first key >= */
void store_iter_seek_prev(struct store_iter *it, struct slice key); /* last key < */
void store_iter_next(struct store_iter *it);
void store_iter_prev(struct store_iter *it);
static inline bool store_iter_valid(const struct store_iter *it)
{
    return it->is_valid;
}
/* Both until the next move. */
static inline struct slice store_iter_key(const struct store_iter *it)
{
    ASSERT(it->is_valid);
    return it->key;
}
static inline struct slice store_iter_value(const struct store_iter *it)
{
    ASSERT(it->is_valid);
    return it->value;
}
/* In the middle of a walk: for who hands on a part of it. */
struct status *store_iter_status(struct store_iter *it) STATUS_MUST_CHECK;

/* The room beyond the reserve where the store lies; UINT64_MAX: not known, or no limit. */
uint64_t store_free_bytes(struct store *s);
/* Bytes on disk between start and end, roughly. */
uint64_t store_approximate_size(struct store *s, struct slice start, struct slice end);
/* Blocks: call on a worker. Empty end = to the last key. */
void store_compact(struct store *s, struct slice start, struct slice end);

#endif
