/* See files.h. */
#include "files.h"

#include "base/mem.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

struct status *local_make_dirs(const char *path)
{
    char *copy = mem_strdup(path);
    struct status *st = NULL;
    for (char *p = copy + 1; st == NULL; p++) {
        if (*p != '/' && *p != '\0') {
            continue;
        }
        char keep = *p;
        *p = '\0';
        if (mkdir(copy, 0700) != 0 && errno != EEXIST) {
            st = status_new(IO, "cannot create the directory \"%s\": %s", copy, strerror(errno));
        }
        *p = keep;
        if (keep == '\0') {
            break;
        }
    }
    mem_free(copy);
    return st;
}

struct status *local_write_file(const char *path, const char *text)
{
    char *temporary = mem_printf("%s.new", path);
    FILE *f = fopen(temporary, "w");
    bool is_well = f != NULL && fputs(text, f) >= 0;
    if (f != NULL) {
        is_well = fflush(f) == 0 && is_well;
        is_well = fsync(fileno(f)) == 0 && is_well;
        is_well = fclose(f) == 0 && is_well;
    }
    is_well = is_well && rename(temporary, path) == 0;
    struct status *st =
        is_well ? NULL : status_new(IO, "cannot write \"%s\": %s", path, strerror(errno));
    mem_free(temporary);
    return st;
}

char *local_read_small(const char *path, char *text, size_t size)
{
    FILE *f = fopen(path, "r");
    if (f == NULL) {
        return NULL;
    }
    text[fread(text, 1, size - 1, f)] = '\0';
    (void)fclose(f);
    return text;
}
