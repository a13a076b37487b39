/* See grids.h. */
#include "grids.h"

#include "base/mem.h"
#include "library.h"
#include "sql/spatial/index.h"
#include "sql/spatial/worker.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>
#include <xxhash.h>

#define BEFORE_PROJ "GEOS " SPATIAL_GEOS_VERSION " and PROJ "

struct data_file {
    const char *name;
    off_t size;
    const char *sha256; /* of an installed file, in hexadecimal */
    uint64_t hash;      /* of an added file, when the server started */
};

static const struct data_file own_files[] = {PROJ_FILES};
enum { OWN_COUNT = sizeof(own_files) / sizeof(*own_files), DECIMAL = 10 };

static struct {
    const char *folder, *fingerprint;
    const char *versions;
    struct data_file *v;
    size_t n;
} added = {.fingerprint = "", .versions = BEFORE_PROJ SPATIAL_PROJ_VERSION};

static void add(const char *name, off_t size, uint64_t hash)
{
    added.v = mem_realloc(added.v, (added.n + 1) * sizeof(*added.v));
    added.v[added.n++] = (struct data_file){mem_strdup(name), size, NULL, hash};
}

static const struct data_file *path_of(size_t i, char out[PATH_MAX])
{
    const struct data_file *file = i < OWN_COUNT ? &own_files[i] : &added.v[i - OWN_COUNT];
    (void)snprintf(out, PATH_MAX, "%s/%s", i < OWN_COUNT ? spatial_library_data() : added.folder,
                   file->name);
    return file;
}

static struct status *unreadable(const char *path)
{
    return status_new(INVALID, "sql.grids_dir: could not read \"%s\": %s", path, strerror(errno));
}

static struct status *add_file(const char *name, uint64_t *io_hash)
{
    char path[PATH_MAX];
    struct stat found;
    (void)snprintf(path, sizeof(path), "%s/%s", added.folder, name);
    if (name[0] == '.' || (stat(path, &found) == 0 && !S_ISREG(found.st_mode))) {
        return NULL;
    }
    if (strcasestr(name, ".tif") != NULL) {
        return status_hint(
            status_new(INVALID, "sql.grids_dir: \"%s\" is a GeoTIFF file, which is not supported",
                       path),
            "Use the grid's GTX or NTv2 form, which gdal_translate can write.");
    }
    FILE *file = fopen(path, "rbe");
    if (file == NULL) {
        return unreadable(path);
    }
    char block[BUFSIZ];
    uint64_t hash = 0;
    *io_hash = XXH64(name, strlen(name), *io_hash);
    for (size_t n; (n = fread(block, 1, sizeof(block), file)) > 0;) {
        *io_hash = XXH64(block, n, *io_hash);
        hash = XXH3_64bits_withSeed(block, n, hash);
    }
    struct status *st = ferror(file) ? unreadable(path) : NULL;
    add(name, ftello(file), hash);
    (void)fclose(file);
    return st;
}

struct status *spatial_grids_add(const char *folder)
{
    struct dirent **entries = NULL;
    added.folder = realpath(folder, NULL);
    int count = added.folder != NULL ? scandir(added.folder, &entries, NULL, versionsort) : -1;
    struct status *st = count < 0 ? unreadable(folder) : NULL;
    uint64_t hash = 0;
    for (int i = 0; i < count; i++) {
        st = st != NULL ? st : add_file(entries[i]->d_name, &hash);
        free(entries[i]);
    }
    free((void *)entries);
    if (added.n > 0) {
        added.fingerprint = mem_printf("grids %016" PRIx64, hash);
        added.versions = mem_printf("%s (%s)", added.versions, added.fingerprint);
    }
    return st;
}

const char *spatial_grids_fingerprint(void)
{
    return added.fingerprint;
}

const char *spatial_library_versions(void)
{
    return added.versions;
}

const char *spatial_proj_version(void)
{
    return added.versions + strlen(BEFORE_PROJ);
}

const char *spatial_grids_folder(void)
{
    return added.folder;
}

bool spatial_grids_have(const char *path)
{
    for (size_t i = 0; i < OWN_COUNT + added.n; i++) {
        char listed[PATH_MAX];
        (void)path_of(i, listed);
        if (strcmp(path, listed) == 0) {
            return true;
        }
    }
    return false;
}

struct status *spatial_grids_bad_file(const char *path)
{
    return status_hint(
        status_sql(UNSUPPORTED, "58P01", "PROJ's file \"%s\" is missing or has changed", path),
        "Install the server again, with its folder share/sherd/proj. After a change in "
        "sql.grids_dir, restart the node.");
}

struct status *spatial_grids_check(void)
{
    for (size_t i = 0; i < OWN_COUNT + added.n; i++) {
        char path[PATH_MAX];
        struct stat found;
        off_t size = path_of(i, path)->size;
        if (access(path, R_OK) != 0 || stat(path, &found) != 0 || found.st_size != size) {
            return spatial_grids_bad_file(path);
        }
    }
    return NULL;
}

static bool is_intact(const struct data_file *expected, const char *path)
{
    FILE *file = fopen(path, "rbe");
    if (file == NULL) {
        return false;
    }
    EVP_MD_CTX *state = expected->sha256 != NULL ? EVP_MD_CTX_new() : NULL;
    bool ok = state == NULL || EVP_DigestInit(state, EVP_sha256());
    char block[BUFSIZ];
    uint64_t hash = 0;
    for (size_t n; ok && (n = fread(block, 1, sizeof(block), file)) > 0;) {
        ok = state == NULL || EVP_DigestUpdate(state, block, n);
        hash = state == NULL ? XXH3_64bits_withSeed(block, n, hash) : 0;
    }
    (void)fclose(file);
    uint8_t digest[EVP_MAX_MD_SIZE];
    unsigned len = 0;
    ok = ok && (state == NULL || EVP_DigestFinal(state, digest, &len));
    EVP_MD_CTX_free(state);
    char hex[(2 * EVP_MAX_MD_SIZE) + 1] = "";
    for (size_t i = 0; i < len; i++) {
        (void)snprintf(hex + (2 * i), 3, "%02x", digest[i]);
    }
    return ok &&
           (expected->sha256 != NULL ? strcmp(hex, expected->sha256) == 0 : hash == expected->hash);
}

struct status *spatial_grids_check_contents(void)
{
    static size_t intact_count; /* the first files of the list */
    for (; intact_count < OWN_COUNT + added.n; intact_count++) {
        char path[PATH_MAX];
        if (!is_intact(path_of(intact_count, path), path)) {
            return spatial_grids_bad_file(path);
        }
    }
    return NULL;
}

char **spatial_grids_arguments(struct arena *a, size_t skipped)
{
    char **arguments = ARENA_ARRAY(a, char *, skipped + added.n + 2);
    arguments[skipped] = added.n > 0 ? arena_strdup(a, added.folder) : NULL;
    for (size_t i = 0; i < added.n; i++) {
        arguments[skipped + 1 + i] = arena_printf(
            a, "%jd:%" PRIu64 ":%s", (intmax_t)added.v[i].size, added.v[i].hash, added.v[i].name);
    }
    return arguments;
}

void spatial_grids_inherit(char *const *arguments)
{
    added.folder = arguments[0];
    while (added.folder != NULL && *++arguments != NULL) {
        char *colon;
        off_t size = strtoll(*arguments, &colon, DECIMAL);
        uint64_t hash = strtoull(colon + (*colon == ':'), &colon, DECIMAL);
        add(colon + (*colon == ':'), size, hash);
    }
}
