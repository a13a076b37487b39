/* One of the two copies of a store's file (base/store/mirror.h), read or replaced as a whole. */
#ifndef BASE_STORE_COPY_H
#define BASE_STORE_COPY_H

#include "base/buf.h"
#include "base/status.h"

#define STORE_COPY_TEMPORARY "repairing"
enum { STORE_ORIGINAL, STORE_MIRROR, STORE_SIDES };
enum { STORE_COPY_HEADER = 4096 }; /* of an encrypted file */

struct arena;

struct store_copy {
    bool exists, is_encrypted;
    bool is_unreadable; /* Some of it is. There it has bytes that no check accepts. */
    struct buf content;
    struct buf stored; /* the same before decryption, if that was asked for and it is encrypted */
};

enum {
    STORE_COPY_DIRECT = 1, /* past the page cache */
    STORE_COPY_STORED = 2,
};
/* A missing or unreadable file is no error. `out` is zeroed before, and needs store_copy_deinit(). */
struct status *store_copy_read(const char *path, unsigned flags,
                               struct store_copy *out) STATUS_MUST_CHECK;
/* Gives it that size, and treats all of it as unreadable. */
void store_copy_blank(struct store_copy *c, size_t size);
void store_copy_deinit(struct store_copy *c);

/* Replaces the file durably by a new one, which has that temporary name in its folder at first. The flags
 * are those of disk_file_create(). Returns 0 or an errno. */
int store_copy_write(const char *path, const char *temporary, struct slice content, unsigned flags);

/* The path in a mirror's folder for the name of an original. */
const char *store_copy_path(struct arena *a, const char *folder, const char *name);

enum store_file_kind { STORE_FILE_LOG, STORE_FILE_MANIFEST, STORE_FILE_TABLE, STORE_FILE_OTHER };
/* By the name of an original or a copy. */
enum store_file_kind store_file_kind(const char *name, int side, uint64_t *out_number);
const char *store_file_name(struct arena *a, enum store_file_kind kind, uint64_t number);

/* The errors for an errno of base/disk/file.h. */
struct status *store_file_error(const char *path, int error) STATUS_MUST_CHECK;
struct status *store_write_error(const char *path, int error) STATUS_MUST_CHECK;
/* Takes a verdict on files. It becomes an IO error if disk_failed_reads() is no longer `failed_reads`. */
struct status *store_unless_unread(struct status *st, uint64_t failed_reads) STATUS_MUST_CHECK;
bool store_is_unread(const struct status *st);

#endif
