/*
 * Writes to many sockets in one system call (Linux's io_submit(), which does them at once).
 *
 * Each write wakes a reader. One on this machine takes the core as soon as the call returns, reads
 * that single answer, and sleeps again. After one call for all it finds them all.
 */
#ifndef BASE_WRITES_H
#define BASE_WRITES_H

#include "base/buf.h"

#include <linux/aio_abi.h>

#define WRITES_MAX 64

struct writes { /* begins zeroed */
    aio_context_t context;
    bool is_refused; /* by the kernel or a filter of system calls */
};

struct one_write {
    int fd; /* does not block */
    struct slice bytes;
    size_t sent; /* set: 0 also after any error, which an ordinary write then tells */
};

/* Tries each of them once; or none, if they are too few to gain by it. */
void writes_try(struct writes *w, struct one_write *v, int n);
void writes_deinit(struct writes *w);

#endif
