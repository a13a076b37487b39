/* The small files and the directories of a local cluster. */
#ifndef CLIENT_LOCAL_FILES_H
#define CLIENT_LOCAL_FILES_H

#include "base/status.h"

#include <stddef.h>

/* Also creates the parents that are missing. */
struct status *local_make_dirs(const char *path) STATUS_MUST_CHECK;
/* Replaces the file by a rename, so that it is never half written. */
struct status *local_write_file(const char *path, const char *text) STATUS_MUST_CHECK;
/* Reads the file into `text`, with a NUL. Returns NULL and sets errno if it cannot be opened. */
char *local_read_small(const char *path, char *text, size_t size);

#endif
