/*
 * The *label* of a store says whose it is. It is the file `OWNER` in the store's folder, and in that of
 * its mirror, so it can be read before anything is opened or repaired. Earlier releases ignore it.
 *
 *   sherd-store 1
 *   cluster 7d21...
 *   node 3
 *   directory 9f3c...    the nonce of the identity
 *   store state.1
 *   end 8c01...          checksum of all before it
 *
 * A start refuses a folder with another label, and changes nothing. It does not set that store aside,
 * because it would later delete what may be another node's only copy.
 *
 * A folder without a valid label comes from an earlier release, or from a crash. It is adopted if it
 * shares a manifest with its counterpart, the mirror or the original. `state/` must also have this
 * cluster's metadata, if it has any.
 */
#ifndef SERVER_STORE_LABELS_H
#define SERVER_STORE_LABELS_H

#include "base/status.h"

#include <stdint.h>

struct identity;
struct store;

struct store_owner {
    uint64_t cluster_id, node_id; /* 0: not known yet */
    uint64_t nonce;               /* 0: any directory of that node */
};

struct store_owner store_owner_of(const struct identity *id);

/* Refuses a foreign label in any folder. This and the next two change no file. */
struct status *store_labels_check(const char *data_dir, struct store_owner owner) STATUS_MUST_CHECK;
/* Refuses a store or a mirror that has no label, and contradicts the other. It needs the keys. */
struct status *store_labels_check_pairs(const char *data_dir) STATUS_MUST_CHECK;
/* Refuses the open store `state/` if it has the metadata of another cluster. Files without a label may
 * have been copied into a folder that has one. */
struct status *store_labels_check_metadata(const char *data_dir, const struct identity *id,
                                           struct store *state) STATUS_MUST_CHECK;

/* Labels a store that has passed these checks, and its mirror, as far as they exist. For any thread. */
struct status *store_labels_write(const char *data_dir, const char *name,
                                  struct store_owner owner) STATUS_MUST_CHECK;
struct status *store_labels_write_all(const char *data_dir,
                                      struct store_owner owner) STATUS_MUST_CHECK;

#endif
