/*
 * See base/disk/file.h. An encrypted file begins with a header of one page, so that the pages of its content
 * are pages of the disk:
 *
 *   "sherd encrypted\n" | id of the data key u64 | salt 16 | XXH3 of all before it u64 | zeros
 *
 * The content follows under AES-256-CTR, with the key HMAC-SHA256(data key, salt). It has no tags; the
 * checksums of LevelDB, which lie inside, notice damage.
 *
 * All open files are listed, so that conversion can leave those alone that are being written, and can
 * move readers to a copy. A reader that stayed would keep the old file on the disk.
 *
 * The order of locks is `names`, `open_files`, then the lock of a file.
 */
#include "base/disk/file.h"

#include "base/buf.h"
#include "base/disk/failed_read.h"
#include "base/disk/space.h"
#include "base/files/shortage.h"
#include "base/list.h"
#include "base/mem.h"
#include "disk_read.h"
#include "fs.h"
#include "keyring.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>
#include <xxhash.h>

#define MAGIC "sherd encrypted\n"
enum { AT_KEY = 16, AT_SALT = 24, AT_CHECKSUM = 40, HEAD = 48, HEADER = 4096 };
enum { MAGIC_DAMAGE_MAX = 2, BUSY_READER_US = 200 };

struct disk_file {
    struct list link;
    dev_t device; /* these two are guarded like the list */
    ino_t inode;
    int fd;
    uint64_t size;
    bool is_writer, is_direct;
    unsigned flags;
    int error;               /* of a writer */
    bool has_content;        /* a writer sets it and chooses its key under the list's mutex */
    pthread_rwlock_t lock;   /* readers share it; guards the key and the file behind `fd` */
    _Atomic uint64_t key_id; /* 0: not encrypted */
    struct cipher_key key;
};

/* Shared from looking a name up until its file is listed; exclusive while a name is replaced. */
static pthread_rwlock_t names = PTHREAD_RWLOCK_INITIALIZER;

static struct {
    pthread_mutex_t mutex;
    struct list all;
} open_files = {PTHREAD_MUTEX_INITIALIZER, {&open_files.all, &open_files.all}};

bool disk_file_is_damage(int error)
{
    return error == ENOENT || error == EBADMSG || disk_is_failed_read(error);
}

static int read_stored(const struct disk_file *f, uint64_t offset, size_t len, uint8_t *out)
{
    int error;
    do {
        error = f->is_direct ? disk_read_direct(f->fd, offset, len, out)
                             : disk_read(f->fd, offset, len, out);
    } while (error != 0 && shortage_await(error, "read a file"));
    if (error != 0) {
        disk_note_read(f->fd, offset, len, error);
    }
    return error;
}

/* ---- opening and closing ---- */

/* A header with a few wrong bytes must not pass for the start of a file without one. */
static bool looks_like_header(const uint8_t *head)
{
    int wrong = 0;
    for (int i = 0; i < AT_KEY; i++) {
        wrong += head[i] != (uint8_t)MAGIC[i];
    }
    return wrong <= MAGIC_DAMAGE_MAX;
}

static int read_header(struct disk_file *f, const char *path)
{
    uint8_t head[HEAD];
    /* Without data keys, a table is not worth this read: its store's other files have been checked. */
    const char *suffix = strrchr(path, '.');
    if (f->size < HEAD ||
        (keyring_newest() == 0 && suffix != NULL && strcmp(suffix, ".ldb") == 0)) {
        return 0;
    }
    int error = read_stored(f, 0, HEAD, head);
    if (error != 0 || !looks_like_header(head)) {
        return error;
    }
    if (get_u64(head + AT_CHECKSUM) != XXH3_64bits(head, AT_CHECKSUM)) {
        return EBADMSG;
    }
    f->key_id = get_u64(head + AT_KEY);
    f->size = f->size > HEADER ? f->size - HEADER : 0;
    return keyring_derive(f->key_id, head + AT_SALT, &f->key) ? 0 : ENOKEY;
}

/* Takes the descriptor, which may be -1 with errno. */
static int adopt(int fd, bool is_writer, struct disk_file **out)
{
    struct stat info;
    if (fd < 0 || fstat(fd, &info) != 0) {
        int error = errno;
        if (fd >= 0) {
            close(fd);
        }
        return error;
    }
    struct disk_file *f = *out = MEM_NEW(struct disk_file);
    f->device = info.st_dev;
    f->inode = info.st_ino;
    f->fd = fd;
    f->size = (uint64_t)info.st_size;
    f->has_content = f->size > 0;
    f->is_writer = is_writer;
    pthread_rwlock_init(&f->lock, NULL);
    pthread_mutex_lock(&open_files.mutex);
    list_push_back(&open_files.all, &f->link);
    pthread_mutex_unlock(&open_files.mutex);
    return 0;
}

static int open_reader(const char *path, bool is_direct, struct disk_file **out)
{
    struct disk_file *f = NULL;
    /* Otherwise each read checks the time of the last access. Only the file's owner may ask for that. */
    int fd = shortage_open(path, O_RDONLY | O_CLOEXEC | O_NOATIME, 0);
    int error = adopt(fd < 0 && errno == EPERM ? shortage_open(path, O_RDONLY | O_CLOEXEC, 0) : fd,
                      false, &f);
    if (f == NULL) {
        disk_note_open(path, error);
        return error;
    }
    f->is_direct = is_direct || disk_bypasses_cache();
    error = read_header(f, path);
    if (error != 0) {
        (void)disk_file_close(f);
        return error;
    }
    *out = f;
    return 0;
}

int disk_file_open(const char *path, struct disk_file **out)
{
    pthread_rwlock_rdlock(&names);
    int error = open_reader(path, false, out);
    pthread_rwlock_unlock(&names);
    return error;
}

int disk_file_open_direct(const char *path, struct disk_file **out)
{
    pthread_rwlock_rdlock(&names);
    int error = open_reader(path, true, out);
    pthread_rwlock_unlock(&names);
    return error;
}

/* A file of that name is not truncated but removed, so that an inode has one content in its life. */
static int create(const char *path, struct disk_file **out)
{
    const int flags = O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC;
    pthread_rwlock_rdlock(&names);
    int fd = shortage_open(path, flags, 0644);
    if (fd < 0 && errno == EEXIST && unlink(path) == 0) {
        fd = shortage_open(path, flags, 0644);
    }
    int error = adopt(fd, true, out);
    pthread_rwlock_unlock(&names);
    return error;
}

/* A call that fails for lack of space has changed nothing, so it may be repeated. A sync may not. */
static bool gets_space(unsigned flags, int error, size_t bytes, bool is_first_try)
{
    if (error != ENOSPC && error != EDQUOT) {
        return false;
    }
    return (flags & DISK_FILE_IS_ESSENTIAL) != 0 ? space_await(bytes)
                                                 : is_first_try && space_make_free(bytes);
}

int disk_file_create(const char *path, unsigned flags, struct disk_file **out)
{
    struct disk_file *f = NULL;
    int error = create(path, &f);
    for (bool is_first = true; gets_space(flags, error, HEADER, is_first); is_first = false) {
        error = create(path, &f);
    }
    if (f != NULL) {
        f->flags = flags;
        *out = f;
    }
    return error;
}

int disk_file_rename(const char *from, const char *to)
{
    pthread_rwlock_rdlock(&names);
    int error = shortage_rename(from, to) == 0 ? 0 : errno;
    pthread_rwlock_unlock(&names);
    return error;
}

int disk_file_close(struct disk_file *f)
{
    pthread_mutex_lock(&open_files.mutex);
    list_unlink(&f->link);
    pthread_mutex_unlock(&open_files.mutex);
    int error = close(f->fd) == 0 ? 0 : errno;
    pthread_rwlock_destroy(&f->lock);
    explicit_bzero(&f->key, sizeof(f->key));
    mem_free(f);
    return error;
}

/* ---- content ---- */

uint64_t disk_file_size(const struct disk_file *f)
{
    return f->size;
}

int disk_file_fd(const struct disk_file *f)
{
    return f->fd;
}

uint64_t disk_file_start(const struct disk_file *f)
{
    return f->key_id != 0 ? HEADER : 0;
}

int disk_file_read(struct disk_file *f, uint64_t offset, size_t len, uint8_t *out)
{
    pthread_rwlock_rdlock(&f->lock);
    int error = read_stored(f, disk_file_start(f) + offset, len, out);
    if (error == 0 && f->key_id != 0) {
        cipher_stream(&f->key, 0, offset, slice_make(out, len), out);
    }
    pthread_rwlock_unlock(&f->lock);
    return error;
}

static int write_all(const struct disk_file *f, const uint8_t *data, size_t len)
{
    for (bool is_first_try = true; len > 0;) {
        ssize_t n = write(f->fd, data, len);
        int error = n < 0 ? errno : EIO;
        if (n > 0) {
            data += n;
            len -= (size_t)n;
        } else if (error != EINTR && !shortage_await(error, "write to a file") &&
                   !gets_space(f->flags, error, len, is_first_try)) {
            return error;
        }
        is_first_try = n > 0;
    }
    return 0;
}

static int begin_content(struct disk_file *f)
{
    pthread_mutex_lock(&open_files.mutex);
    f->key_id = keyring_newest();
    f->has_content = true;
    pthread_mutex_unlock(&open_files.mutex);
    if (f->key_id == 0) {
        return 0;
    }
    uint8_t header[HEADER] = MAGIC;
    set_u64(header + AT_KEY, f->key_id);
    cipher_random(header + AT_SALT, CIPHER_SALT_BYTES);
    set_u64(header + AT_CHECKSUM, XXH3_64bits(header, AT_CHECKSUM));
    if (!keyring_derive(f->key_id, header + AT_SALT, &f->key)) {
        return ENOKEY;
    }
    int error = write_all(f, header, HEADER);
    return error != 0 || (f->flags & DISK_FILE_SYNCS_HEADER) == 0 || fs_sync(f->fd) ? error : errno;
}

int disk_file_append(struct disk_file *f, uint8_t *data, size_t len)
{
    if (!f->has_content && len > 0) {
        f->error = begin_content(f);
    }
    if (f->error != 0 || len == 0) {
        return f->error;
    }
    if (f->key_id != 0) {
        cipher_stream(&f->key, 0, f->size, slice_make(data, len), data);
    }
    f->size += len;
    f->error = write_all(f, data, len);
    return f->error;
}

/* ---- conversion ---- */

bool disk_file_is_outdated(const struct disk_file *f)
{
    return f->has_content && f->key_id != keyring_newest();
}

bool disk_files_write_outdated(void)
{
    bool is_found = false;
    pthread_mutex_lock(&open_files.mutex);
    LIST_FOREACH(it, &open_files.all)
    {
        const struct disk_file *f = LIST_ITEM(it, struct disk_file, link);
        is_found |= f->is_writer && disk_file_is_outdated(f);
    }
    pthread_mutex_unlock(&open_files.mutex);
    return is_found;
}

static bool is_same_file(const struct disk_file *a, const struct disk_file *b)
{
    return a->inode == b->inode && a->device == b->device;
}

/* The size is compared afterwards, because its writer may have finished it since it was opened. */
bool disk_file_may_be_replaced(const struct disk_file *f)
{
    bool has_writer = false;
    pthread_mutex_lock(&open_files.mutex);
    LIST_FOREACH(it, &open_files.all)
    {
        const struct disk_file *other = LIST_ITEM(it, struct disk_file, link);
        has_writer |= other->is_writer && is_same_file(other, f);
    }
    pthread_mutex_unlock(&open_files.mutex);
    struct stat info;
    return !has_writer && fstat(f->fd, &info) == 0 && info.st_nlink == 1 &&
           (uint64_t)info.st_size == disk_file_start(f) + f->size;
}

/* False: some reader was in the middle of a read, and has not been moved. */
static bool move_readers(const struct disk_file *from, const struct disk_file *to)
{
    bool has_all = true;
    pthread_mutex_lock(&open_files.mutex);
    LIST_FOREACH(it, &open_files.all)
    {
        struct disk_file *f = LIST_ITEM(it, struct disk_file, link);
        if (f == from || !is_same_file(f, from)) {
            continue;
        }
        if (pthread_rwlock_trywrlock(&f->lock) != 0) {
            has_all = false;
            continue;
        }
        if (dup3(to->fd, f->fd, O_CLOEXEC) >= 0) { /* Otherwise it goes on with the old file. */
            f->device = to->device;
            f->inode = to->inode;
            f->key_id = to->key_id;
            f->key = to->key;
        }
        pthread_rwlock_unlock(&f->lock);
    }
    pthread_mutex_unlock(&open_files.mutex);
    return has_all;
}

int disk_file_replace(struct disk_file *old, const char *path, const char *copy_path)
{
    struct disk_file *copy = NULL;
    int error = disk_file_open(copy_path, &copy);
    if (copy == NULL) {
        return error;
    }
    struct stat info;
    pthread_rwlock_wrlock(&names);
    if (stat(path, &info) != 0 || info.st_dev != old->device || info.st_ino != old->inode ||
        !disk_file_may_be_replaced(old)) {
        error = ENOENT;
    } else if (shortage_rename(copy_path, path) != 0) {
        error = errno;
    }
    pthread_rwlock_unlock(&names);
    /* If the old file has got another name at the last moment, its readers belong to that name. */
    bool is_gone = error == 0 && fstat(old->fd, &info) == 0 && info.st_nlink == 0;
    while (is_gone && !move_readers(old, copy)) {
        (void)usleep(BUSY_READER_US);
    }
    (void)disk_file_close(copy);
    return error;
}
