/*
 * A *mirror* is a second copy, on the same disk, of the files that no peer can replace. That of the
 * store `<data_dir>/raft` is the folder `<data_dir>/mirror/raft`.
 *
 *   original          copy                  which stores
 *   CURRENT           CURRENT.copy          all
 *   MANIFEST-000004   MANIFEST-000004.copy  all
 *   000005.log        000005-log.copy       synced ones
 *   000006.ldb        000006-ldb.copy       synced ones
 *
 * A copy has the same content at the same offsets, and is encrypted with its own salt.
 *
 * Invariants
 *  1 A byte reaches a copy only after its original is synced. So an original that lacks a part of
 *    its copy is damaged, whereas a short copy is normal.
 *  2 A write-ahead log's copy is written before a commit returns, and is synced within a second.
 *  3 Any other copy is durable, with its name, before its file takes effect.
 *  4 A failure to write a copy is a failure of the store, so a mirror never falls behind.
 *
 * A store that is opened with store_options.mirror is repaired from it, and rebuilds what it lacks.
 */
#ifndef BASE_STORE_MIRROR_H
#define BASE_STORE_MIRROR_H

#include "base/status.h"

#define MIRROR_FOLDER "mirror"
#define MIRROR_SUFFIX ".copy"

struct store;

/* Gives an open store its mirror, unless it has one or does not lie directly in the data directory.
 * It copies tables and flushes, so it blocks. After an error it may be called again. */
struct status *store_begin_mirror(struct store *s, const char *data_dir) STATUS_MUST_CHECK;
/* The same for all stores that are open in this process. */
struct status *stores_begin_mirrors(const char *data_dir) STATUS_MUST_CHECK;

#endif
