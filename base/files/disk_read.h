/*
 * Reading a store's file, and noticing when that has to wait for the disk.
 *
 * Each read first asks the page cache alone (RWF_NOWAIT). What happens if that lacks the bytes depends
 * on the thread's mode. On a file system without RWF_NOWAIT, the kernel's count of read blocks tells
 * afterwards whether a slow read has come from the disk.
 */
#ifndef BASE_DISK_READ_H
#define BASE_DISK_READ_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum disk_mode {
    DISK_WAIT,
    DISK_PROBE,    /* The read fails with EAGAIN. */
    DISK_PREFETCH, /* It fails too, but the kernel is asked to fetch the bytes. */
};

struct disk_reader {
    enum disk_mode mode;
    bool was_refused;   /* A read has failed because of the mode. */
    int64_t more_bytes; /* A disk read fetches so many bytes behind its own, or before them. */
};

extern __thread struct disk_reader disk_reader;

/* Makes the count of blocking reads appear among the metrics before the first such read. */
void disk_read_add_metrics(void);
/* Returns 0 or an errno. Less than `len` bytes is EBADMSG. */
int disk_read(int fd, uint64_t offset, size_t len, uint8_t *out);
/* The same past the page cache, where the file system allows that. The descriptor is changed for good. */
int disk_read_direct(int fd, uint64_t offset, size_t len, uint8_t *out);
/* Returns true, and notes a refusal, if this thread must not do what may wait for the disk. */
bool disk_read_refuses(void);
/* Whether any thread of the process has read from the disk in the last ten seconds. */
bool disk_is_read(void);
/* Whether this thread should read no more than it needs, because it runs a loop and might wait. */
bool disk_read_is_sparing(void);

#endif
