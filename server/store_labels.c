/* See store_labels.h. */
#include "store_labels.h"

#include "base/disk/failed_read.h"
#include "base/disk/file.h"
#include "base/disk/small_file.h"
#include "base/scoped.h"
#include "base/store/inspect.h"
#include "base/store/mirror.h"
#include "formation.h"
#include "identity.h"
#include "metadata/salvage.h"
#include "node_stores.h"
#include "store_folders.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <xxhash.h>

#define LABEL_FILE "OWNER"
#define FOREIGN_HINT                                                                               \
    "Mount the right disk, or put the right folder back. If that is lost, move these files away, " \
    "and the node rebuilds what it can."

enum { LABEL_BYTES_MAX = 255 };

struct label {
    bool is_valid, is_damaged; /* One that is missing or empty is neither. */
    struct store_owner owner;
    char store[32];
};

struct store_owner store_owner_of(const struct identity *id)
{
    return (struct store_owner){id->cluster_id, id->node_id, id->nonce};
}

static const char *text_of(struct arena *a, struct store_owner o, const char *store)
{
    const char *text = arena_printf(a,
                                    "sherd-store 1\ncluster %" PRIx64 "\nnode %" PRIu64
                                    "\ndirectory %" PRIx64 "\nstore %s\n",
                                    o.cluster_id, o.node_id, o.nonce, store);
    return arena_printf(a, "%send %" PRIx64 "\n", text, XXH3_64bits(text, strlen(text)));
}

static const char *after(const char *text, const char *word)
{
    const char *at = strstr(text, word);
    return at != NULL ? at + strlen(word) : "";
}

/* It is valid if its fields give the same text again, with the checksum. */
static struct status *read_label(const char *folder, struct label *out)
{
    SCOPED_ARENA(a);
    const char *path = arena_printf(a, "%s/" LABEL_FILE, folder);
    char text[LABEL_BYTES_MAX + 1] = "";
    struct disk_file *f = NULL;
    uint64_t size = 0;
    int error = disk_file_open(path, &f);
    if (f != NULL) {
        size = disk_file_size(f);
        error = size < sizeof(text) ? disk_file_read(f, 0, size, (uint8_t *)text) : EBADMSG;
        (void)disk_file_close(f);
    }
    *out = (struct label){0};
    out->owner = (struct store_owner){.cluster_id = strtoull(after(text, "\ncluster "), NULL, 16),
                                      .node_id = strtoull(after(text, "\nnode "), NULL, 10),
                                      .nonce = strtoull(after(text, "\ndirectory "), NULL, 16)};
    const char *store = after(text, "\nstore ");
    (void)snprintf(out->store, sizeof(out->store), "%.*s", (int)strcspn(store, "\n"), store);
    out->is_valid = error == 0 && strcmp(text, text_of(a, out->owner, out->store)) == 0;
    out->is_damaged = !out->is_valid && (size > 0 || error == EBADMSG);
    errno = error;
    return error == 0 || error == ENOENT || error == ENOTDIR || error == EBADMSG
               ? NULL
               : small_file_error("cannot read", path);
}

/* ---- checking ---- */

static bool differs(uint64_t wanted, uint64_t found)
{
    return wanted != 0 && wanted != found;
}

static struct status *check_label(const char *folder, const char *name, struct store_owner own)
{
    struct label l = {0};
    TRY(read_label(folder, &l));
    struct status *st = NULL;
    if (!l.is_valid) {
        return NULL;
    }
    if (differs(own.cluster_id, l.owner.cluster_id)) {
        st = status_new(INVALID, "\"%s\" belongs to another cluster", folder);
    } else if (differs(own.node_id, l.owner.node_id)) {
        st = status_new(INVALID, "\"%s\" belongs to another node", folder);
    } else if (differs(own.nonce, l.owner.nonce)) {
        st = status_new(INVALID, "\"%s\" belongs to another data directory", folder);
    } else if (strcmp(name, l.store) != 0) {
        st = status_new(INVALID, "\"%s\" belongs in the place of \"%s\"", folder, l.store);
    } else {
        return NULL;
    }
    return status_hint(status_detail(st,
                                     "It is \"%s\" of node %" PRIu64 " in cluster %016" PRIx64
                                     ", and this is node %" PRIu64 " of cluster %016" PRIx64 ".",
                                     l.store, l.owner.node_id, l.owner.cluster_id, own.node_id,
                                     own.cluster_id),
                       FOREIGN_HINT);
}

struct status *store_labels_check(const char *data_dir, struct store_owner owner)
{
    SCOPED_ARENA(a);
    struct label log = {0};
    TRY(read_label(store_folder_path(a, data_dir, 0), &log));
    /* A salvage by an earlier release gives the cluster a new id, and copies the labels as they are. */
    if (log.is_valid && log.owner.nonce == owner.nonce && log.owner.node_id == owner.node_id) {
        owner.cluster_id = log.owner.cluster_id;
    }
    for (unsigned i = 0; i < STORE_FOLDERS_MAX; i++) {
        TRY(check_label(store_folder_path(a, data_dir, i), store_folder_name(a, i % STORES_MAX),
                        owner));
    }
    return NULL;
}

static int is_manifest(const struct dirent *e)
{
    return strncmp(e->d_name, "MANIFEST-", strlen("MANIFEST-")) == 0;
}

/* A new manifest is in both folders before the former one is removed from either. The inspection reports
 * a folder that cannot be listed. */
static bool have_parted(const char *original, const char *mirror)
{
    SCOPED_ARENA(a);
    struct dirent **names[2] = {0};
    int counts[] = {scandir(original, &names[0], is_manifest, NULL),
                    scandir(mirror, &names[1], is_manifest, NULL)};
    bool shares_one = false;
    for (int i = 0; i < counts[0]; i++) {
        shares_one |=
            disk_may_exist(arena_printf(a, "%s/%s" MIRROR_SUFFIX, mirror, names[0][i]->d_name));
    }
    for (int side = 0; side < 2; side++) {
        for (int i = 0; i < counts[side]; i++) {
            free(names[side][i]);
        }
        free(names[side]);
    }
    return counts[0] > 0 && counts[1] > 0 && !shares_one;
}

/* `mirror` may be NULL. Errors other than damage are left to the start's own inspection. */
static bool passes_inspection(const char *original, const char *mirror, bool is_log)
{
    struct store_options o = {
        .synced = is_log, .replayed = !is_log, .must_exist = true, .mirror = mirror};
    struct status *st = store_inspect(original, &o, NULL);
    bool passes = !status_is(st, STATUS_CORRUPT);
    status_free(st);
    return passes;
}

static struct status *check_pair(const char *data_dir, const char *name)
{
    SCOPED_ARENA(a);
    const char *original = arena_printf(a, "%s/%s", data_dir, name);
    const char *mirror = arena_printf(a, "%s/" MIRROR_FOLDER "/%s", data_dir, name);
    struct label own = {0}, copy = {0};
    TRY(read_label(original, &own));
    TRY(read_label(mirror, &copy));
    bool is_log = strcmp(name, "raft") == 0, has_mirror = store_folder_has_store(mirror);
    /* The right bytes may come back, and name another node. A store that fails its inspection is not used anyway. */
    if ((own.is_damaged || copy.is_damaged) && !own.is_valid && !copy.is_valid &&
        (passes_inspection(original, NULL, is_log) ||
         (has_mirror && passes_inspection(original, mirror, is_log)))) {
        disk_note_doubt();
        return status_new(IO,
                          "no label of \"%s\" passes its checksum. If you are sure that the store "
                          "is this node's, delete the file " LABEL_FILE " there and in \"%s\"",
                          original, mirror);
    }
    if ((own.is_valid && copy.is_valid) || !has_mirror) {
        return NULL;
    }
    bool is_complete = passes_inspection(original, NULL, is_log);
    if (own.is_valid && is_complete && !is_log) { /* It takes nothing from such a mirror. */
        return NULL;
    }
    /* Two manifests may have the same number by chance. */
    if (!have_parted(original, mirror) &&
        (!is_complete || passes_inspection(original, mirror, is_log))) {
        return NULL;
    }
    return status_hint(
        status_new(INVALID,
                   "\"%s\" does not match \"%s\", and has no label that names its cluster and node",
                   own.is_valid ? mirror : original, own.is_valid ? original : mirror),
        "One of them may be another node's, so put the right folder back. If you are sure that "
        "\"%s\" is this node's, delete the files in \"%s\".",
        original, mirror);
}

struct status *store_labels_check_pairs(const char *data_dir)
{
    SCOPED_ARENA(a);
    for (unsigned i = 0; i < STORES_MAX; i++) {
        TRY(check_pair(data_dir, store_folder_name(a, i)));
    }
    return NULL;
}

struct status *store_labels_check_metadata(const char *data_dir, const struct identity *id,
                                           struct store *state)
{
    SCOPED_ARENA(a);
    const char *folder = store_folder_path(a, data_dir, 1);
    struct label l = {0};
    TRY(read_label(folder, &l));
    /* After a salvage, the new id is in the log at first. A salvaged node has labels, or no peers yet. */
    if (!formation_has_founded(id) && (l.is_valid || (id->is_member && id->peer_count == 0))) {
        return NULL;
    }
    uint64_t found = salvage_stored_cluster_id(state);
    if (found == 0 || found == id->cluster_id) {
        return NULL;
    }
    return status_hint(
        status_detail(status_new(INVALID, "\"%s\" belongs to another cluster", folder),
                      "It has the metadata of cluster %016" PRIx64
                      ", and this is cluster %016" PRIx64 ".",
                      found, id->cluster_id),
        FOREIGN_HINT);
}

/* ---- writing ---- */

static struct status *write_label(const char *folder, const char *name, struct store_owner owner)
{
    SCOPED_ARENA(a);
    struct label l = {0};
    if (!store_folder_has_store(folder)) {
        return NULL;
    }
    TRY(read_label(folder, &l));
    const char *text = text_of(a, owner, name);
    if (l.is_valid && strcmp(text, text_of(a, l.owner, l.store)) == 0) {
        return NULL;
    }
    struct status *st = small_file_put(folder, LABEL_FILE, slice_str(text));
    if (st != NULL && !store_folder_has_store(folder)) { /* Its loop has just removed it. */
        status_free(st);
        return NULL;
    }
    return st;
}

struct status *store_labels_write(const char *data_dir, const char *name, struct store_owner owner)
{
    SCOPED_ARENA(a);
    TRY(write_label(arena_printf(a, "%s/%s", data_dir, name), name, owner));
    return write_label(arena_printf(a, "%s/" MIRROR_FOLDER "/%s", data_dir, name), name, owner);
}

/* If the cluster id has changed, the old labels go first, since a crash must not leave both ids. That of the
 * log store goes last, because store_labels_check() takes the former id from it. */
struct status *store_labels_write_all(const char *data_dir, struct store_owner owner)
{
    SCOPED_ARENA(a);
    for (unsigned i = STORE_FOLDERS_MAX; i-- > 0;) {
        const char *folder = store_folder_path(a, data_dir, i);
        const char *path = arena_printf(a, "%s/" LABEL_FILE, folder);
        struct label l = {0};
        TRY(read_label(folder, &l));
        if (l.is_valid && l.owner.cluster_id != owner.cluster_id) {
            TRY(unlink(path) == 0 ? node_stores_sync_directory(folder)
                                  : small_file_error("cannot remove", path));
        }
    }
    for (unsigned i = 0; i < STORES_MAX; i++) {
        TRY(store_labels_write(data_dir, store_folder_name(a, i), owner));
    }
    return NULL;
}
