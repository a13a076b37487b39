/* A library that is preloaded into a server, so that readdir() fails in the folders of its stores. */
#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stddef.h>
#include <unistd.h>

/* NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): glibc's names are reserved. */
struct dirent *readdir(DIR *dir)
{
    if (faccessat(dirfd(dir), "CURRENT", F_OK, 0) == 0) {
        errno = EIO;
        return NULL;
    }
    struct dirent *(*next)(DIR *) = (typeof(next))dlsym(RTLD_NEXT, "readdir");
    return next(dir);
}
