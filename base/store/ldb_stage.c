/* See ldb_stage.h. */
#include "ldb_stage.h"

#include "base/buf.h"
#include "base/files/shortage.h"
#include "base/mem.h"
#include "files/fs.h"
#include "ldb_env.h"
#include "ldb_filter.h"
#include "ldb_key.h"
#include "ldb_shape.h"
#include "ldb_table.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sys/stat.h>
#include <unistd.h>

enum { COPY_BYTES = 256 << 10, REPORT_BYTES = 64 << 10 };

struct ldb_staged_table {
    struct ldb_env *env;
    struct ldb_file *file;
    struct ldb_table *table;
    struct buf tagged_key;
    size_t unreported_bytes;
};

char *ldb_stage_folder(const char *store, uint64_t id)
{
    return mem_printf("%s/incoming-%" PRIu64, store, id);
}

char *ldb_stage_path(const char *store, uint64_t id, uint32_t number)
{
    return mem_printf("%s/incoming-%" PRIu64 "/%06" PRIu32 ".ldb", store, id, number);
}

int ldb_stage_begin(struct ldb_env *e, const char *store, uint64_t id, uint32_t number,
                    bool has_filters, struct ldb_staged_table **out)
{
    char *folder = ldb_stage_folder(store, id);
    char *path = ldb_stage_path(store, id, number);
    struct ldb_file *file = NULL;
    int error = number == 0 && shortage_mkdir(folder, S_IRWXU) != 0
                    ? errno
                    : ldb_file_create(e, path, &file);
    mem_free(folder);
    mem_free(path);
    if (error == 0) {
        *out = MEM_NEW(struct ldb_staged_table);
        (*out)->env = e;
        (*out)->file = file;
        (*out)->table = ldb_table_create(file, has_filters ? LDB_FILTER_BITS : 0);
        ldb_table_compress_entries((*out)->table);
        if (ldb_shape_compresses(ldb_env_shape(e), LDB_LEVELS - 1)) {
            ldb_table_compress((*out)->table);
        }
    }
    return error;
}

void ldb_stage_add(struct ldb_staged_table *t, struct slice key, struct slice value)
{
    uint64_t tag = htole64(LDB_PUT);
    buf_clear(&t->tagged_key);
    buf_put_slice(&t->tagged_key, key);
    buf_put(&t->tagged_key, &tag, sizeof(tag));
    ldb_table_add(t->table, buf_slice(&t->tagged_key), value);
    t->unreported_bytes += key.len + value.len;
    if (t->unreported_bytes >= REPORT_BYTES) {
        ldb_env_has_staged(t->env, t->unreported_bytes);
        t->unreported_bytes = 0;
    }
}

int ldb_stage_finish(struct ldb_staged_table *t)
{
    int error = ldb_table_finish(t->table);
    return error != 0 ? error : ldb_file_sync(t->file);
}

void ldb_stage_close(struct ldb_staged_table *t)
{
    if (t != NULL) {
        ldb_table_destroy(t->table);
        (void)ldb_file_close(t->file); /* It is synced, or nobody will read it. */
        buf_deinit(&t->tagged_key);
        mem_free(t);
    }
}

int ldb_stage_sync_names(const char *store, uint64_t id)
{
    char *folder = ldb_stage_folder(store, id);
    int error = fs_sync_dir(folder) && fs_sync_dir(store) ? 0 : errno;
    mem_free(folder);
    return error;
}

/* Two workers may remove one stage at the same time. */
static int unless_gone(bool is_ok)
{
    return is_ok || errno == ENOENT ? 0 : errno;
}

static int remove_folder(const char *folder)
{
    DIR *dir = shortage_opendir(folder);
    int error = unless_gone(dir != NULL);
    if (dir != NULL) {
        for (const struct dirent *e = readdir(dir); e != NULL && error == 0; e = readdir(dir)) {
            if (e->d_name[0] != '.') {
                error = unless_gone(unlinkat(dirfd(dir), e->d_name, 0) == 0);
            }
        }
        closedir(dir);
        error = error != 0 ? error : unless_gone(rmdir(folder) == 0);
    }
    return error;
}

int ldb_stage_remove(const char *store, uint64_t id)
{
    char *folder = ldb_stage_folder(store, id);
    int error = remove_folder(folder);
    if (error == ENOTEMPTY) { /* store_conversion.c has just begun a copy of a table. */
        error = remove_folder(folder);
    }
    mem_free(folder);
    return error;
}

static int copy_bytes(int from, int to)
{
    uint8_t *bytes = mem_alloc(COPY_BYTES);
    ssize_t len = 0;
    do {
        len = read(from, bytes, COPY_BYTES);
    } while (len > 0 && fs_write_all(to, bytes, (size_t)len));
    int error = len == 0 && fs_sync(to) ? 0 : errno;
    mem_free(bytes);
    return error;
}

int ldb_stage_link(const char *from, const char *to)
{
    if (link(from, to) == 0) {
        return 0;
    }
    if (errno != EPERM && errno != EOPNOTSUPP && errno != ENOSYS) {
        return errno;
    }
    int source = shortage_open(from, O_RDONLY | O_CLOEXEC, 0);
    if (source < 0) {
        return errno;
    }
    int copy = shortage_open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR);
    int error = copy < 0 ? errno : copy_bytes(source, copy);
    close(source);
    if (copy >= 0) {
        close(copy);
    }
    return error;
}
