/* See cgroup.h. */
#include "base/cgroup.h"

#include "base/mem.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A file that is missing or says "max" sets no limit. */
static uint64_t read_limit(const char *path)
{
    char text[32] = "";
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return UINT64_MAX;
    }
    uint64_t limit = fgets(text, sizeof(text), file) != NULL ? strtoull(text, NULL, 10) : 0;
    fclose(file);
    return limit != 0 ? limit : UINT64_MAX;
}

/* Walks from the group up to the top of the mounted hierarchy. Inside a container the upper part of
 * the path may not be mounted, and the top is then the container's own group. */
static uint64_t lowest_limit(const char *root, const char *mount, const char *group,
                             const char *file)
{
    uint64_t lowest = UINT64_MAX;
    for (int len = (int)strlen(group); len >= 0; len--) {
        if (len == 0 || group[len] == '/' || group[len] == '\0') {
            char *path = mem_printf("%s%s%.*s/%s", root, mount, len, group, file);
            uint64_t limit = read_limit(path);
            lowest = limit < lowest ? limit : lowest;
            mem_free(path);
        }
    }
    return lowest;
}

static bool has_memory_controller(char *controllers)
{
    char *rest = NULL;
    for (char *c = strtok_r(controllers, ",", &rest); c != NULL; c = strtok_r(NULL, ",", &rest)) {
        if (strcmp(c, "memory") == 0) {
            return true;
        }
    }
    return false;
}

uint64_t cgroup_memory_limit(const char *root)
{
    enum { LINE_BYTES = 4352 };
    char line[LINE_BYTES], v1[LINE_BYTES] = "", v2[LINE_BYTES] = "";
    char *path = mem_printf("%s/proc/self/cgroup", root);
    FILE *file = fopen(path, "re");
    mem_free(path);
    /* Each line is "id:controllers:group". Version 2 has no controllers. */
    while (file != NULL && fgets(line, sizeof(line), file) != NULL) {
        line[strcspn(line, "\n")] = '\0';
        char *controllers = strchr(line, ':');
        char *group = controllers != NULL ? strchr(controllers + 1, ':') : NULL;
        if (group == NULL) {
            continue;
        }
        *group++ = '\0';
        if (controllers[1] == '\0') {
            snprintf(v2, sizeof(v2), "%s", group);
        } else if (has_memory_controller(controllers + 1)) {
            snprintf(v1, sizeof(v1), "%s", group);
        }
    }
    if (file != NULL) {
        fclose(file);
    }
    uint64_t of_v1 = lowest_limit(root, "/sys/fs/cgroup/memory", v1, "memory.limit_in_bytes");
    uint64_t of_v2 = lowest_limit(root, "/sys/fs/cgroup", v2, "memory.max");
    return of_v1 < of_v2 ? of_v1 : of_v2;
}
