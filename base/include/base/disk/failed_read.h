/*
 * A *failed read* is one that the disk has not answered, as with EIO. Unlike a wrong checksum, it says nothing
 * about the bytes, which may be back a moment later. So nothing is given up because of one. For any thread.
 */
#ifndef BASE_DISK_FAILED_READ_H
#define BASE_DISK_FAILED_READ_H

#include <stddef.h>
#include <stdint.h>

bool disk_is_failed_read(int error);
/* The same for the text of strerror(). */
bool disk_is_failed_read_text(const char *cause);

/* For base/disk/file.h. Both do nothing unless the error is that of a failed read. */
void disk_note_open(const char *path, int error);
void disk_note_read(int fd, uint64_t offset, size_t len, int error);
/* False only if the disk says that there is no such file. */
bool disk_may_exist(const char *path);
/* Counts bytes that are wrong, but must not be taken for damage, as a failed read. */
void disk_note_doubt(void);

/* How many reads have failed on this thread. A verdict on files counts only if this has not risen meanwhile. */
uint64_t disk_failed_reads(void);
/* Whether any read of this process has failed. */
bool disk_has_failed_reads(void);
/* Repeats the last failed read of this process past the page cache. Returns whether it fails again. */
bool disk_still_fails(void);

/* While this is on, all files that this thread opens are read past the page cache. */
void disk_bypass_cache(bool is_on);
bool disk_bypasses_cache(void);

#endif
