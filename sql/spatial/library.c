/* See library.h. */
#include "library.h"

#include "base/check.h"
#include "base/installation.h"
#include "grids.h"
#include "sql/spatial/worker.h"
#include "worker/calls.h"

#include <dlfcn.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define OWN_LIBRARIES "lib/sherd/spatial/"

struct library {
    const char *name, *release, *file;
    const char *needs[3]; /* Own copies of these are loaded first, so the system's are not. */
    const char *(*release_of)(void *handle);
};

static const char *release_of_geos(void *handle)
{
    const char *(*version)(void) = NULL;
    void *symbol = dlsym(handle, "GEOSversion");
    memcpy((void *)&version, (const void *)&symbol, sizeof(symbol));
    return version != NULL ? version() : NULL;
}

static const char *release_of_proj(void *handle)
{
    return dlsym(handle, "pj_release");
}

static const struct library libraries[] = {
    [SPATIAL_GEOS] = {.name = "GEOS " SPATIAL_GEOS_VERSION,
                      .release = SPATIAL_GEOS_RELEASE,
                      .file = "libgeos_c.so.1.20.5",
                      .needs = {"libgeos.so." SPATIAL_GEOS_VERSION},
                      .release_of = release_of_geos},
    [SPATIAL_PROJ] = {.name = "PROJ " SPATIAL_PROJ_VERSION,
                      .release = "Rel. " SPATIAL_PROJ_VERSION ", December 1st, 2022",
                      .file = "libproj.so.25",
                      .needs = {"libtiff.so.6", "libcurl-gnutls.so.4"},
                      .release_of = release_of_proj},
};

enum { FAILURE_SHOWN_S = 60 };
static _Atomic time_t failure_shown_until;

static char own_data[PATH_MAX];
static pthread_once_t data_once = PTHREAD_ONCE_INIT;

static bool find_own(const char *file, char out[PATH_MAX])
{
    char relative[64];
    snprintf(relative, sizeof(relative), OWN_LIBRARIES "%s", file);
    return installation_find(relative, out);
}

static struct status *not_loaded(const struct library *library, const char *reason)
{
    return status_sql(
        UNSUPPORTED, "58P01",
        "could not load %s: %s; install the server again with its folder " OWN_LIBRARIES,
        library->name, reason);
}

/* Initializes std::cerr in the libstdc++ that the library uses, which is not the server's own copy.
 * GEOS writes to it, and leaves this to libstdc++, which does it only from GCC 13 on. */
static void initialize_streams(void *handle)
{
    void (*construct)(void *object) = NULL;
    void *symbol = dlsym(handle, "_ZNSt8ios_base4InitC1Ev"); /* std::ios_base::Init::Init() */
    memcpy((void *)&construct, (const void *)&symbol, sizeof(symbol));
    if (construct != NULL) {
        char empty_object = 0;
        construct(&empty_object);
    }
}

struct status *spatial_library_open(enum spatial_library which, void **out)
{
    ASSERT(!spatial_uses_workers);
    const struct library *library = &libraries[which];
    char path[PATH_MAX];
    for (const char *const *need = library->needs; *need != NULL; need++) {
        if (find_own(*need, path) && dlopen(path, RTLD_NOW | RTLD_LOCAL) == NULL) {
            return not_loaded(library, dlerror());
        }
    }
    void *handle =
        dlopen(find_own(library->file, path) ? path : library->file, RTLD_NOW | RTLD_LOCAL);
    if (handle == NULL) {
        return not_loaded(library, dlerror());
    }
    const char *release = library->release_of(handle);
    if (release == NULL || strcmp(release, library->release) != 0) {
        dlclose(handle);
        return not_loaded(library, "the installed library has another version");
    }
    initialize_streams(handle);
    *out = handle;
    return NULL;
}

struct status *spatial_library_note(struct status *st)
{
    if (strcmp(st->sqlstate, "58P01") == 0) {
        failure_shown_until = time(NULL) + FAILURE_SHOWN_S;
    }
    return st;
}

static struct status *check_present(const char *file)
{
    char own[PATH_MAX], of_system[PATH_MAX];
    (void)snprintf(of_system, sizeof(of_system), SYSTEM_LIBRARIES "/%s", file);
    if (find_own(file, own) || access(of_system, R_OK) == 0) {
        return NULL;
    }
    return status_sql(UNSUPPORTED, "58P01", OWN_LIBRARIES "%s is missing", file);
}

struct status *spatial_installation_check(void)
{
    for (size_t i = 0; i < sizeof(libraries) / sizeof(*libraries); i++) {
        const struct library *library = &libraries[i];
        TRY(check_present(library->file));
        for (const char *const *need = library->needs; *need != NULL; need++) {
            TRY(check_present(*need));
        }
    }
    TRY(spatial_grids_check());
    if (time(NULL) < failure_shown_until) {
        return status_sql(UNSUPPORTED, "58P01", "GEOS or PROJ failed to load in the last minute");
    }
    return NULL;
}

static void find_data(void)
{
    if (!installation_find("share/sherd/proj", own_data)) {
        own_data[0] = '\0';
    }
}

const char *spatial_library_data(void)
{
    pthread_once(&data_once, find_data);
    return own_data[0] != '\0' ? own_data : "/usr/share/proj";
}
