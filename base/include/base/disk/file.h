/*
 * A file of a store, which is encrypted if the process has a data key when its first byte is written
 * (base/disk/encryption.h). Offsets and sizes are those of its content. A file is written once, in order.
 *
 * An `int` result is 0 or an errno. EBADMSG is damage, and ENOKEY a data key that the process lacks.
 * A file has one writer, or any number of reading threads.
 */
#ifndef BASE_DISK_FILE_H
#define BASE_DISK_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct disk_file;

/* Whether the error says that a file is missing, damaged or unreadable. */
bool disk_file_is_damage(int error);

int disk_file_open(const char *path, struct disk_file **out);
/* Its reads go past the page cache, where the file system allows that. */
int disk_file_open_direct(const char *path, struct disk_file **out);
/* Less than `len` is EBADMSG. */
int disk_file_read(struct disk_file *f, uint64_t offset, size_t len, uint8_t *out);

enum {
    /* The header is durable before any content, so that a missing one means damage. */
    DISK_FILE_SYNCS_HEADER = 1,
    /* On a full disk its writer waits for space (base/disk/space.h). */
    DISK_FILE_IS_ESSENTIAL = 2,
};
int disk_file_create(const char *path, unsigned flags, struct disk_file **out);
/* Encrypts `data` in place. After an error, all further calls fail. */
int disk_file_append(struct disk_file *f, uint8_t *data, size_t len);

/* rename(), but never in the middle of a conversion that replaces one of the two names. */
int disk_file_rename(const char *from, const char *to);
/* Frees it. */
int disk_file_close(struct disk_file *f);

uint64_t disk_file_size(const struct disk_file *f);
/* For syncs, and for advice to the kernel. The number stays the same while the file is open. */
int disk_file_fd(const struct disk_file *f);
/* Where the content begins in the descriptor's file. A conversion may change that at any moment. */
uint64_t disk_file_start(const struct disk_file *f);
/* Whether it has content, but not under the newest data key. */
bool disk_file_is_outdated(const struct disk_file *f);

/* ---- for conversion ---- */

/* Whether some outdated file is still being written. */
bool disk_files_write_outdated(void);
/* Whether its content is final, and it has no other name. */
bool disk_file_may_be_replaced(const struct disk_file *f);
/* Renames an equal copy to `path`, where `old` was opened, and makes all readers of `old` read the
 * copy. ENOENT: that file has been removed or changed, and the copy is left where it is. */
int disk_file_replace(struct disk_file *old, const char *path, const char *copy_path);

#endif
