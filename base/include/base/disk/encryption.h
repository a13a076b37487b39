/*
 * Encryption at rest, for all stores and temporary files of the process.
 *
 * The operator's key, the first one in storage.key_file, encrypts only `<data_dir>/keys`. That file
 * holds the data keys. The newest one encrypts the files that are begun from then on, each under a
 * key that is derived from it (base/disk/file.h). Rotation replaces the file and adds a data key.
 * Conversion then rewrites the files that have an older data key, or none.
 *
 * Crash rules:
 *   1. A data key is used only when the file that holds it is durable. That is also true of a file
 *      that the previous process has put in place.
 *   2. Data keys are never removed, so every file that a crash may bring back can be read.
 *   3. A converted file replaces its original only when it is durable.
 *
 * All calls block. Those that return a status are for one thread at a time.
 */
#ifndef BASE_DISK_ENCRYPTION_H
#define BASE_DISK_ENCRYPTION_H

#include "base/status.h"

#include <stdint.h>

/* Before the first store is opened. Loads the data keys, if there are any, and checks that the stores
 * can be read with them. It changes no file. key_file may be NULL. */
struct status *encryption_open(const char *data_dir, const char *key_file) STATUS_MUST_CHECK;
/* After the last store is closed. */
void encryption_close(void);

/* Reads the key file again. If its first key is not the one that protects the data keys, or there are
 * none yet, this begins a new data key, and returns when the open stores write with it. The caller
 * must have a store of the directory open, which keeps other processes out. */
struct status *encryption_rotate(void) STATUS_MUST_CHECK;
/* small_file_scrub() for the file of the data keys (base/disk/small_file.h). For any thread. */
struct status *encryption_scrub_keys(bool begins_mirror) STATUS_MUST_CHECK;
/* The id of the operator's key that protects the data keys; 0: there are none. For any thread. */
uint64_t encryption_key_id(void);

struct conversion;

struct conversion_progress {
    uint64_t left_bytes; /* in files that are known to have an older data key, or none */
    uint64_t disk_bytes; /* read and written by this step */
    bool is_waiting;     /* only files that are in use are left: try again in a while */
    bool is_complete;
};

/* For the newest data key. After a rotation, begin another one. */
struct conversion *conversion_create(const char *data_dir);
/* Copies at most a megabyte, or lists what is left to do. After an error, the next step goes on with
 * another file, and comes back to the failed one later. */
struct status *conversion_step(struct conversion *c,
                               struct conversion_progress *out) STATUS_MUST_CHECK;
void conversion_destroy(struct conversion *c);

#endif
