/* See proj_link.h. */
#include "proj_link.h"

#include "spatial/grids.h"
#include "spatial/library.h"

#include <dlfcn.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>

/* PROJ's database has about 1,500 geographic systems, so this table never fills. */
enum { SPHEROID_SLOTS = 4096 };

static struct proj_library library;
static bool is_loaded;
static PJ_CONTEXT *own_context;

static struct known_spheroid {
    int32_t srid; /* 0: the slot is free */
    struct spheroid spheroid;
} spheroids[SPHEROID_SLOTS];
static pthread_mutex_t spheroids_lock = PTHREAD_MUTEX_INITIALIZER;

/* ---- the files that PROJ may read ---- */

static int file_exists(UNUSED PJ_CONTEXT *context, const char *path, UNUSED void *arg)
{
    return spatial_grids_have(path);
}

static PROJ_FILE_HANDLE *file_open(PJ_CONTEXT *context, const char *path, PROJ_OPEN_ACCESS mode,
                                   void *arg)
{
    bool is_allowed = mode == PROJ_OPEN_ACCESS_READ_ONLY && file_exists(context, path, arg);
    return is_allowed ? (PROJ_FILE_HANDLE *)fopen(path, "rbe") : NULL;
}

static size_t file_read(UNUSED PJ_CONTEXT *context, PROJ_FILE_HANDLE *file, void *to, size_t size,
                        UNUSED void *arg)
{
    return fread(to, 1, size, (FILE *)file);
}

static size_t file_write(UNUSED PJ_CONTEXT *context, UNUSED PROJ_FILE_HANDLE *file,
                         UNUSED const void *from, UNUSED size_t size, UNUSED void *arg)
{
    return 0;
}

static int file_seek(UNUSED PJ_CONTEXT *context, PROJ_FILE_HANDLE *file, long long offset,
                     int whence, UNUSED void *arg)
{
    return fseeko((FILE *)file, offset, whence) == 0;
}

static unsigned long long file_tell(UNUSED PJ_CONTEXT *context, PROJ_FILE_HANDLE *file,
                                    UNUSED void *arg)
{
    return (unsigned long long)ftello((FILE *)file);
}

static void file_close(UNUSED PJ_CONTEXT *context, PROJ_FILE_HANDLE *file, UNUSED void *arg)
{
    (void)fclose((FILE *)file);
}

static int refuse_change(UNUSED PJ_CONTEXT *context, UNUSED const char *path, UNUSED void *arg)
{
    return false;
}

static int refuse_rename(UNUSED PJ_CONTEXT *context, UNUSED const char *from, UNUSED const char *to,
                         UNUSED void *arg)
{
    return false;
}

/* PROJ would write to the standard error stream. Its errors reach the client as return values. */
static void drop_message(UNUSED void *arg, UNUSED int level, UNUSED const char *message)
{
}

static void confine(PJ_CONTEXT *context)
{
    static const PROJ_FILE_API files = {
        1,          file_open,   file_read,     file_write,    file_seek,    file_tell,
        file_close, file_exists, refuse_change, refuse_change, refuse_rename};
    const char *folders[] = {spatial_library_data(), spatial_grids_folder()};
    library.proj_log_func(context, NULL, drop_message);
    library.proj_context_set_fileapi(context, &files, NULL);
    library.proj_context_set_search_paths(context, folders[1] != NULL ? 2 : 1, folders);
    library.proj_context_set_enable_network(context, false);
}

/* ---- loading and running ---- */

static bool find_function(void *handle, const char *name, void *out)
{
    void *function = dlsym(handle, name);
    memcpy(out, (const void *)&function, sizeof(function));
    return function != NULL;
}

static struct status *load(void)
{
    void *handle;
    TRY(spatial_library_open(SPATIAL_PROJ, &handle));
    bool is_complete = true;
#define X(name) is_complete &= find_function(handle, #name, (void *)&library.name);
    PROJ_FUNCTIONS(X)
#undef X
    if (is_complete) {
        confine(NULL); /* PROJ makes contexts of its own, as copies of the default one. */
    }
    is_loaded = is_complete;
    return is_complete ? NULL : status_sql(UNSUPPORTED, "58P01", "PROJ's library lacks a function");
}

static struct status *open_database(PJ_CONTEXT *context)
{
    char path[PATH_MAX];
    snprintf(path, sizeof(path), "%s/proj.db", spatial_library_data());
    const char *version = library.proj_context_set_database_path(context, path, NULL, NULL)
                              ? library.proj_context_get_database_metadata(context, "PROJ.VERSION")
                              : NULL;
    return version != NULL && strcmp(version, SPATIAL_PROJ_VERSION) == 0
               ? NULL
               : spatial_grids_bad_file(path);
}

struct status *proj_link_context(PJ_CONTEXT **out)
{
    TRY(spatial_grids_check());
    TRY(spatial_grids_check_contents());
    if (own_context == NULL) {
        PJ_CONTEXT *context = library.proj_context_create();
        if (context == NULL) {
            return status_sql(LIMIT, "53200", "PROJ is out of memory");
        }
        confine(context);
        struct status *st = open_database(context);
        if (st != NULL) {
            library.proj_context_destroy(context);
            return st;
        }
        own_context = context;
    }
    *out = own_context;
    return NULL;
}

struct status *proj_link_load(const struct proj_library **out)
{
    *out = &library;
    TRY(spatial_only_in_worker());
    return is_loaded ? NULL : load();
}

/* ---- spheroids ---- */

static FUNC(read_spheroid)
{
    const struct proj_library *lib;
    PJ_CONTEXT *context = NULL;
    TRY(proj_link_load(&lib));
    TRY(proj_link_context(&context));
    struct known_spheroid *wanted = ARENA_NEW(ctx->arena, struct known_spheroid);
    wanted->srid = (int32_t)args[0].i;
    *out = datum_bytes(slice_make(wanted, sizeof(*wanted)));
    char code[16];
    snprintf(code, sizeof(code), "%d", wanted->srid);
    PJ *crs = lib->proj_create_from_database(context, "EPSG", code, PJ_CATEGORY_CRS, false, NULL);
    if (crs == NULL) {
        crs = lib->proj_create_from_database(context, "ESRI", code, PJ_CATEGORY_CRS, false, NULL);
    }
    if (crs == NULL) {
        return status_hint(
            geom_error("Cannot find SRID (%d) among the built-in reference systems", wanted->srid),
            "A geography cannot have an SRID that you added. Convert it with ST_Transform().");
    }
    PJ_TYPE type = lib->proj_get_type(crs);
    PJ *ellipsoid = type == PJ_TYPE_GEOGRAPHIC_2D_CRS || type == PJ_TYPE_GEOGRAPHIC_3D_CRS
                        ? lib->proj_get_ellipsoid(context, crs)
                        : NULL;
    bool is_found = ellipsoid != NULL && lib->proj_ellipsoid_get_parameters(
                                             context, ellipsoid, &wanted->spheroid.radius, NULL,
                                             NULL, &wanted->spheroid.inverse_flattening);
    lib->proj_destroy(ellipsoid);
    lib->proj_destroy(crs);
    return is_found ? NULL
                    : status_sql(INVALID, "22023",
                                 "Only lon/lat coordinate systems are supported in geography.");
}

const struct func_def worker_spheroid = {.id = WORKER_SPHEROID,
                                         .name = "geography",
                                         .result = TYPE_BYTEA,
                                         .nargs = 1,
                                         .args = {TYPE_INT4},
                                         .scalar = read_spheroid};

/* The slot that has the SRID, or the free one where it belongs. */
static struct known_spheroid *slot_of(int32_t srid)
{
    size_t at = (size_t)srid % SPHEROID_SLOTS;
    while (spheroids[at].srid != 0 && spheroids[at].srid != srid) {
        at = (at + 1) % SPHEROID_SLOTS;
    }
    return &spheroids[at];
}

struct status *proj_link_spheroid(int32_t srid, struct spheroid *out)
{
    pthread_mutex_lock(&spheroids_lock);
    struct known_spheroid known = *slot_of(srid);
    pthread_mutex_unlock(&spheroids_lock);
    if (known.srid == 0) {
        SCOPED_ARENA(a);
        struct datum code = datum_int(srid);
        struct datum found;
        TRY(spatial_worker_call(a, &worker_spheroid, &code, &found));
        memcpy(&known, found.p, sizeof(known));
        pthread_mutex_lock(&spheroids_lock);
        *slot_of(srid) = known;
        pthread_mutex_unlock(&spheroids_lock);
    }
    *out = known.spheroid;
    return NULL;
}
