/* See store_copy.h. */
#include "store_copy.h"

#include "base/disk/failed_read.h"
#include "base/disk/file.h"
#include "base/scoped.h"
#include "base/store/mirror.h"
#include "files/disk_read.h"
#include "files/fs.h"
#include "files/keyring.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

enum { PAGE = 4096, STEP_BYTES = 256 << 10, SYNC_BYTES = 4 * STEP_BYTES };
enum { UNREADABLE = 0xff }; /* Zeros would pass for an unfinished write. */

/* ---- reading ---- */

static int read_part(struct disk_file *f, size_t at, size_t len, struct store_copy *c)
{
    int error = disk_file_read(f, at, len, c->content.data + at);
    if (error == 0 && c->stored.len > 0) {
        error = (disk_bypasses_cache() ? disk_read_direct : disk_read)(
            disk_file_fd(f), disk_file_start(f) + at, len, c->stored.data + at);
        disk_note_read(disk_file_fd(f), disk_file_start(f) + at, len, error);
    }
    return error;
}

static int read_pages(struct disk_file *f, size_t from, size_t to, struct store_copy *c)
{
    for (size_t at = from; at < to; at += PAGE) {
        size_t len = MIN(PAGE, to - at);
        int error = read_part(f, at, len, c);
        if (error == 0) {
            continue;
        }
        if (!disk_file_is_damage(error)) {
            return error;
        }
        c->is_unreadable = true;
        memset(c->content.data + at, UNREADABLE, len);
        if (c->stored.len > 0) {
            memset(c->stored.data + at, UNREADABLE, len);
        }
    }
    return 0;
}

struct status *store_copy_read(const char *path, unsigned flags, struct store_copy *out)
{
    struct disk_file *f = NULL;
    int error = (flags & STORE_COPY_DIRECT ? disk_file_open_direct : disk_file_open)(path, &f);
    out->exists = error != ENOENT;
    if (f == NULL) {
        struct stat info;
        if (out->exists && disk_file_is_damage(error) && stat(path, &info) == 0) {
            size_t size = (size_t)info.st_size;
            store_copy_blank(out, size - MIN(size, keyring_newest() != 0 ? STORE_COPY_HEADER : 0));
            return NULL;
        }
        return out->exists ? store_file_error(path, error) : NULL;
    }
    size_t size = disk_file_size(f);
    out->is_encrypted = disk_file_start(f) > 0;
    if (size > 0) {
        (void)buf_extend(&out->content, size);
    }
    if (size > 0 && out->is_encrypted && (flags & STORE_COPY_STORED) != 0) {
        (void)buf_extend(&out->stored, size);
    }
    for (size_t at = 0; at < size && error == 0; at += STEP_BYTES) {
        size_t len = MIN(STEP_BYTES, size - at);
        error = read_part(f, at, len, out) == 0 ? 0 : read_pages(f, at, at + len, out);
    }
    (void)disk_file_close(f);
    return error == 0 ? NULL : store_file_error(path, error);
}

void store_copy_blank(struct store_copy *c, size_t size)
{
    buf_clear(&c->content);
    buf_clear(&c->stored);
    if (size > 0) {
        memset(buf_extend(&c->content, size), UNREADABLE, size);
    }
    c->is_unreadable = true;
}

void store_copy_deinit(struct store_copy *c)
{
    buf_deinit(&c->content);
    buf_deinit(&c->stored);
}

/* ---- writing ---- */

/* It goes to the disk in parts, so that no commit has to wait behind a whole file. */
static int write_synced(struct disk_file *f, struct slice content)
{
    SCOPED_BUF(part); /* It is encrypted in place. */
    size_t at = 0;
    int error = 0;
    do {
        size_t len = MIN(SYNC_BYTES, content.len - at);
        if (len > 0) {
            buf_clear(&part);
            buf_put(&part, content.data + at, len);
            error = disk_file_append(f, part.data, len);
        }
        error = error != 0 || fs_sync(disk_file_fd(f)) ? error : errno;
        at += len;
    } while (error == 0 && at < content.len);
    return error;
}

int store_copy_write(const char *path, const char *temporary, struct slice content, unsigned flags)
{
    SCOPED_ARENA(a);
    const char *folder = arena_printf(a, "%.*s", (int)(strrchr(path, '/') - path), path);
    const char *first_path = arena_printf(a, "%s/%s", folder, temporary);
    struct disk_file *f = NULL;
    int error = disk_file_create(first_path, flags, &f);
    if (f == NULL) {
        return error;
    }
    error = write_synced(f, content);
    error = error != 0 ? error : disk_file_rename(first_path, path);
    int closing_error = disk_file_close(f); /* So long, a conversion waits for it. */
    if (error != 0) {
        (void)unlink(first_path); /* The next start tries again. */
        return error;
    }
    return fs_sync_dir(folder) ? closing_error : errno;
}

/* ---- names and errors ---- */

const char *store_copy_path(struct arena *a, const char *folder, const char *name)
{
    char *path = arena_printf(a, "%s/%s" MIRROR_SUFFIX, folder, name);
    const char *dot = strchr(name, '.');
    if (dot != NULL) {
        path[strlen(folder) + 1 + (size_t)(dot - name)] = '-';
    }
    return path;
}

enum store_file_kind store_file_kind(const char *name, int side, uint64_t *out_number)
{
    static const char *const suffixes[STORE_SIDES][STORE_FILE_OTHER] = {
        {".log", "", ".ldb"}, {"-log" MIRROR_SUFFIX, MIRROR_SUFFIX, "-ldb" MIRROR_SUFFIX}};
    bool is_manifest = strncmp(name, "MANIFEST-", strlen("MANIFEST-")) == 0;
    const char *digits = name + (is_manifest ? strlen("MANIFEST-") : 0);
    const char *suffix = digits + strspn(digits, "0123456789");
    *out_number = suffix > digits ? strtoull(digits, NULL, 10) : 0;
    enum store_file_kind kind = STORE_FILE_LOG;
    while (kind < STORE_FILE_OTHER &&
           (strcmp(suffix, suffixes[side][kind]) != 0 || *out_number == 0 ||
            is_manifest != (kind == STORE_FILE_MANIFEST))) {
        kind++;
    }
    return kind;
}

const char *store_file_name(struct arena *a, enum store_file_kind kind, uint64_t number)
{
    return kind == STORE_FILE_MANIFEST ? arena_printf(a, "MANIFEST-%06" PRIu64, number)
                                       : arena_printf(a, "%06" PRIu64 ".%s", number,
                                                      kind == STORE_FILE_LOG ? "log" : "ldb");
}

struct status *store_file_error(const char *path, int error)
{
    if (disk_file_is_damage(error)) {
        return status_new(CORRUPT, "damaged data in \"%s\": %s", path,
                          error == ENOENT    ? "the file is missing"
                          : error == EBADMSG ? "its header fails its checksum"
                                             : strerror(error));
    }
    return status_new(IO, "cannot read \"%s\": %s", path, strerror(error));
}

#define UNREAD "the disk has failed reads, so this may pass"

struct status *store_unless_unread(struct status *st, uint64_t failed_reads)
{
    if (!status_is(st, STATUS_CORRUPT) || disk_failed_reads() == failed_reads) {
        return st;
    }
    struct status *unread = status_new(IO, UNREAD ": %s", st->message);
    status_free(st);
    return unread;
}

bool store_is_unread(const struct status *st)
{
    return strncmp(st->message, UNREAD, strlen(UNREAD)) == 0;
}

struct status *store_write_error(const char *path, int error)
{
    if (error == ENOSPC || error == EDQUOT) {
        return status_hint(status_sql(LIMIT, "53100", "no space left for \"%s\"", path),
                           "Free some space on its file system.");
    }
    return status_new(IO, "cannot write \"%s\": %s", path, strerror(error));
}
