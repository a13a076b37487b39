/* See store_folders.h. */
#include "store_folders.h"

#include "base/check.h"
#include "base/disk/failed_read.h"
#include "base/disk/file.h"
#include "base/disk/small_file.h"
#include "base/scoped.h"
#include "base/store/mirror.h"
#include "node_stores.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define OLD_STORE_FOLDER "store.old" /* has the files of a store that is being removed */

static struct status *file_error(const char *what, const char *path)
{
    return status_new(IO, "could not %s \"%s\": %s", what, path, strerror(errno));
}

const char *store_folder_name(struct arena *a, unsigned store)
{
    return store == 0 ? "raft" : node_stores_name(a, store - 1);
}

const char *store_folder_path(struct arena *a, const char *data_dir, unsigned folder)
{
    if (folder == STORE_FOLDERS_MAX) {
        return arena_printf(a, "%s/" MIRROR_FOLDER, data_dir);
    }
    return arena_printf(a, "%s/%s%s", data_dir, folder < STORES_MAX ? "" : MIRROR_FOLDER "/",
                        store_folder_name(a, folder % STORES_MAX));
}

/* ---- what a folder is ---- */

bool store_folder_is_link(const char *path)
{
    struct stat info = {0};
    return lstat(path, &info) == 0 && S_ISLNK(info.st_mode);
}

static bool begins_device(const char *path)
{
    SCOPED_ARENA(a);
    struct stat own = {0}, parent = {0};
    return stat(path, &own) == 0 && stat(arena_printf(a, "%s/..", path), &parent) == 0 &&
           own.st_dev != parent.st_dev;
}

/* A bind mount may have the device of its parent. */
static bool is_mount(const char *path)
{
    struct statx info = {0};
    return begins_device(path) || (statx(AT_FDCWD, path, 0, 0, &info) == 0 &&
                                   (info.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0);
}

bool store_folder_is_fixed(const char *path)
{
    return store_folder_is_link(path) || is_mount(path);
}

static bool has_entry(const char *folder, const char *name)
{
    SCOPED_ARENA(a);
    return disk_may_exist(arena_printf(a, "%s/%s", folder, name));
}

bool store_folder_owns(const char *entry)
{
    static const char *const others[] = {"lost+found", SET_ASIDE_FOLDER, NEW_STORE_FOLDER,
                                         OLD_STORE_FOLDER};
    for (size_t i = 0; i < sizeof(others) / sizeof(*others); i++) {
        if (strcmp(entry, others[i]) == 0) {
            return false;
        }
    }
    return entry[0] != '.';
}

static int is_owned(const struct dirent *e)
{
    return store_folder_owns(e->d_name);
}

/* Returns their number, or -1 with errno. */
static int list_files(const char *folder, struct arena *a, const char ***out)
{
    struct dirent **entries = NULL;
    int count = scandir(folder, &entries, is_owned, NULL);
    if (count < 0) {
        return count;
    }
    *out = ARENA_ARRAY(a, const char *, (size_t)count + 1);
    for (int i = 0; i < count; i++) {
        (*out)[i] = arena_strdup(a, entries[i]->d_name);
        free(entries[i]);
    }
    free(entries);
    return count;
}

static bool is_current(const char *name)
{
    return strcmp(name, "CURRENT") == 0 || strcmp(name, "CURRENT" MIRROR_SUFFIX) == 0;
}

static bool has_current(const char *path)
{
    return has_entry(path, "CURRENT") || has_entry(path, "CURRENT" MIRROR_SUFFIX);
}

/* The removal has taken effect once CURRENT has moved. */
static bool is_half_removed(const char *path)
{
    SCOPED_ARENA(a);
    return has_current(arena_printf(a, "%s/" OLD_STORE_FOLDER, path)) && !has_current(path);
}

bool store_folder_has_store(const char *path)
{
    SCOPED_ARENA(a);
    const char **names = NULL;
    int count = list_files(path, a, &names);
    return count < 0 ? errno != ENOENT : count > 0 && !is_half_removed(path);
}

/* ---- moving and removing ---- */

static struct status *move_some(const char *from, const char *to, bool takes_current)
{
    SCOPED_ARENA(a);
    const char **names = NULL;
    int count = list_files(from, a, &names);
    if (count < 0) {
        return file_error("list", from);
    }
    for (int i = 0; i < count; i++) {
        const char *path = arena_printf(a, "%s/%s", from, names[i]);
        if (is_current(names[i]) == takes_current &&
            rename(path, arena_printf(a, "%s/%s", to, names[i])) != 0) {
            return file_error("move", path);
        }
    }
    TRY(node_stores_sync_directory(to));
    return node_stores_sync_directory(from);
}

struct status *store_folder_move_out(const char *folder, const char *to)
{
    TRY(move_some(folder, to, true));
    return move_some(folder, to, false);
}

struct status *store_folder_move_in(const char *from, const char *folder)
{
    TRY(move_some(from, folder, false));
    return move_some(from, folder, true);
}

struct status *store_folder_finish_removal(const char *path)
{
    SCOPED_ARENA(a);
    const char *old = arena_printf(a, "%s/" OLD_STORE_FOLDER, path);
    if (is_half_removed(path)) {
        TRY(store_folder_move_out(path, old));
    }
    return node_stores_remove_directory(old);
}

static struct status *remove_in_place(const char *path)
{
    SCOPED_ARENA(a);
    const char *old = arena_printf(a, "%s/" OLD_STORE_FOLDER, path);
    TRY(store_folder_finish_removal(path));
    if (mkdir(old, S_IRWXU) != 0) {
        return file_error("create", old);
    }
    TRY(store_folder_move_out(path, old));
    return node_stores_remove_directory(old);
}

/* It is renamed first, since a start would refuse a store of which some files are missing. */
struct status *store_folder_remove(const char *parent, const char *name)
{
    SCOPED_ARENA(a);
    const char *path = arena_printf(a, "%s/%s", parent, name);
    if (store_folder_is_fixed(path) || has_entry(path, SET_ASIDE_FOLDER)) {
        return remove_in_place(path);
    }
    /* The name is its own, because the loops remove their stores side by side. */
    const char *unused = arena_printf(a, "%s/state.unused.%s", parent, name);
    TRY(node_stores_remove_directory(unused));
    if (rename(path, unused) != 0) {
        return errno == ENOENT ? NULL : file_error("rename", path);
    }
    TRY(node_stores_sync_directory(parent));
    return node_stores_remove_directory(unused);
}

/* ---- mounts ---- */

/* Returns NULL if it lies in the data directory, or is a link into the root file system. Behind a link
 * only another device counts, because a service manager bind-mounts every path that it makes writable. */
static const char *mount_point_of(struct arena *a, const char *path)
{
    char real[PATH_MAX] = "";
    if (!store_folder_is_fixed(path) || realpath(path, real) == NULL) {
        return NULL;
    }
    char *point = real;
    while (store_folder_is_link(path) && strcmp(point, "/") != 0 && !begins_device(point)) {
        point = dirname(point);
    }
    return strcmp(point, "/") != 0 ? arena_strdup(a, point) : NULL;
}

static struct status *read_mounts(const char *path, struct arena *a, char **out)
{
    struct disk_file *f = NULL;
    size_t size = 0;
    int error = disk_file_open(path, &f);
    if (f != NULL) {
        size = disk_file_size(f);
    }
    *out = arena_alloc(a, size + 1);
    if (f != NULL) {
        error = disk_file_read(f, 0, size, (uint8_t *)*out);
        (void)disk_file_close(f);
    }
    (*out)[size] = '\0';
    if (error == EBADMSG || (error == 0 && size > 0 && (strlen(*out) < size || **out != '/'))) {
        disk_note_doubt();
        return status_new(IO, "\"%s\" is damaged. If all disks are mounted, delete it", path);
    }
    errno = error;
    return error == 0 || error == ENOENT ? NULL : small_file_error("cannot read", path);
}

/* A mount point may have been removed together with its mount. */
static bool lies_under(const char *data_dir, const char *path, const char *point)
{
    SCOPED_ARENA(a);
    char real[PATH_MAX] = "";
    const char *whole = real;
    if (realpath(path, real) == NULL && realpath(data_dir, real) != NULL) {
        whole = arena_printf(a, "%s%s", real, path + strlen(data_dir));
    }
    size_t len = strlen(point);
    return strncmp(whole, point, len) == 0 && (whole[len] == '\0' || whole[len] == '/');
}

static struct status *check_mounted(const char *data_dir, const char *point)
{
    SCOPED_ARENA(a);
    bool is_missing = point[0] == '/' && !is_mount(point);
    for (unsigned i = 0; is_missing && i < MOUNTABLE_FOLDERS_MAX; i++) {
        const char *path = store_folder_path(a, data_dir, STORE_FOLDERS_MAX - i);
        if (lies_under(data_dir, path, point)) {
            return status_hint(
                status_new(INVALID, "the disk of \"%s\" is not mounted at \"%s\"", path, point),
                "Mount it, or an empty disk if it is lost. If the folder needs no mount any more, "
                "delete \"%s/" MOUNTS_FILE "\".",
                data_dir);
        }
    }
    return NULL;
}

struct status *store_folders_check_mounts(const char *data_dir)
{
    SCOPED_ARENA(a);
    for (unsigned i = 0; i < MOUNTABLE_FOLDERS_MAX; i++) {
        const char *path = store_folder_path(a, data_dir, i);
        if (store_folder_is_link(path) && access(path, F_OK) != 0 && errno == ENOENT) {
            return status_hint(
                status_new(INVALID, "\"%s\" is a symbolic link to a folder that is missing", path),
                "Mount its disk. If that is lost, create the folder, or remove the link.");
        }
    }
    char *text = NULL;
    TRY(read_mounts(arena_printf(a, "%s/" MOUNTS_FILE, data_dir), a, &text));
    for (char *rest = NULL, *line = strtok_r(text, "\n", &rest); line != NULL;
         line = strtok_r(NULL, "\n", &rest)) {
        TRY(check_mounted(data_dir, line));
    }
    return NULL;
}

struct status *store_folders_note_mounts(const char *data_dir)
{
    SCOPED_ARENA(a);
    const char *path = arena_printf(a, "%s/" MOUNTS_FILE, data_dir), *points = "";
    for (unsigned i = 0; i < MOUNTABLE_FOLDERS_MAX; i++) {
        const char *point = mount_point_of(a, store_folder_path(a, data_dir, i));
        points = point != NULL ? arena_printf(a, "%s%s\n", points, point) : points;
    }
    char *noted = NULL;
    TRY(read_mounts(path, a, &noted));
    return strcmp(noted, points) == 0 ? NULL
                                      : small_file_put(data_dir, MOUNTS_FILE, slice_str(points));
}

void store_folders_watch(const char *data_dir, struct folder_ids *io)
{
    SCOPED_ARENA(a);
    for (unsigned i = 0; i < sizeof(io->inode) / sizeof(*io->inode); i++) {
        const char *path = store_folder_path(a, data_dir, i);
        struct stat now;
        if (stat(path, &now) != 0) { /* No file can be made there, so the store itself notices. */
            continue;
        }
        if (io->inode[i] != 0 && (io->device[i] != now.st_dev || io->inode[i] != now.st_ino)) {
            fatal(
                "\"%s\" has been replaced or unmounted while the server was running. Put the real "
                "folder back, move any files from this one into it, and start the server",
                path);
        }
        io->device[i] = now.st_dev;
        io->inode[i] = now.st_ino;
    }
}
