/* What the store and the logs need of the file system. */
#ifndef BASE_FS_H
#define BASE_FS_H

#include "base/status.h"

#include <stddef.h>
#include <stdint.h>

/* Makes the directory and those above it; existing ones are fine. */
struct status *fs_make_dirs(const char *path) STATUS_MUST_CHECK;
/* These say why not in errno. The syncs obey base/disk_sync.h. */
bool fs_sync(int fd);
bool fs_sync_dir(const char *path);
/* Makes one directory unless it exists, and syncs the one above it. */
bool fs_make_durable_dir(const char *path);
bool fs_write_all(int fd, const uint8_t *data, size_t len);
/* path.keep is dropped, path.1 .. path.keep-1 move up by one, path becomes path.1. */
bool fs_rotate(const char *path, uint32_t keep);

#endif
