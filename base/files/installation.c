/* See base/installation.h. */
#include "base/installation.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

bool installation_find(const char *relative, char out[PATH_MAX])
{
    char program[PATH_MAX];
    ssize_t len = readlink("/proc/self/exe", program, sizeof(program));
    const char *slash = len > 0 ? memrchr(program, '/', (size_t)len) : NULL;
    return slash != NULL &&
           snprintf(out, PATH_MAX, "%.*s/../%s", (int)(slash - program), program, relative) <
               PATH_MAX &&
           access(out, R_OK) == 0;
}
