/*
 * The disk of store_sim: real files, of which it knows what a power cut would leave.
 *
 * The program is linked so that this file sees all syncs, renames and removals. A file's bytes are
 * durable up to its last sync, and a folder's names are those at its last sync. Before any of these calls,
 * the disk can save an *image*: a copy of the folder as a crash at that moment could leave it.
 *
 * The sync of a write-ahead log also makes its name durable. LevelDB relies on that, as Linux's file
 * systems provide it.
 */
#ifndef TEST_SIM_STORE_DISK_H
#define TEST_SIM_STORE_DISK_H

#include <stdbool.h>
#include <stdint.h>

struct store_disk_options {
    const char *root; /* borrowed; all that it holds now counts as durable */
    uint64_t seed;
    /* Is called before each sync, rename and removal, on any thread, one call at a time. Returns the
     * path for an image, or NULL. */
    const char *(*wants_image)(void *ctx);
    void *ctx;
};

void store_disk_begin(const struct store_disk_options *o);
/* From here on the calls only pass through, and syncs do nothing. */
void store_disk_end(void);
/* Asks for an image now. */
void store_disk_offer_image(void);
/* The next sync of the root folder fails. */
void store_disk_fail_root_sync(void);

#endif
