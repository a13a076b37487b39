/*
 * A small file of the data directory that is replaced as a whole, and may have a copy in the mirror
 * (base/store/mirror.h). The original is written first, and both are durable when a write returns.
 * The process remembers the content, so that it can repair both files while it runs.
 *
 * All calls block. They are for any thread.
 */
#ifndef BASE_DISK_SMALL_FILE_H
#define BASE_DISK_SMALL_FILE_H

#include "base/buf.h"
#include "base/status.h"

struct small_file {
    const char *name;
    /* A later content has a higher generation. 0: it fails its checksum. */
    uint64_t (*generation_of)(struct slice content);
    /* Optional. Names the data directory of a valid content. A copy from another one is refused. */
    uint64_t (*owner_of)(struct slice content);

    char *dir; /* From here on the fields are private. */
    struct buf content;
    bool exists, is_mirrored, has_copy;
};

/* Appends the content of the newer valid file to `out`, and changes no file. If neither is valid, the
 * caller gets damaged content. *out_exists is false if both are missing. */
struct status *small_file_open(struct small_file *f, const char *data_dir, struct buf *out,
                               bool *out_exists) STATUS_MUST_CHECK;
void small_file_close(struct small_file *f);

/* Whoever calls the following must keep other processes out, as an open store does. */
struct status *small_file_write(struct small_file *f, struct slice content) STATUS_MUST_CHECK;
/* Reads both files past the page cache, rewrites one that differs, and tells base/disk/damage.h. With
 * `begins_mirror`, the file has a copy from now on. */
struct status *small_file_scrub(struct small_file *f, bool begins_mirror) STATUS_MUST_CHECK;

/* Durably replaces a file that has no copy. */
struct status *small_file_put(const char *folder, const char *name,
                              struct slice content) STATUS_MUST_CHECK;

/* The error for errno at a path in the data directory, with advice. */
struct status *small_file_error(const char *what, const char *path) STATUS_MUST_CHECK;

#endif
