/* See cgroup.h. */
#include "base/cgroup.h"

#include "base/mem.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The number at that position of the file's first line. 0: the file is missing, or has "max", -1
 * or nothing there. */
static uint64_t read_number(const char *directory, const char *name, int position)
{
    char text[64] = "";
    char *path = mem_printf("%s/%s", directory, name);
    FILE *file = fopen(path, "re");
    mem_free(path);
    if (file == NULL) {
        return 0;
    }
    const char *at = fgets(text, sizeof(text), file);
    fclose(file);
    at = at != NULL && position > 0 ? strchr(at, ' ') : at;
    return at != NULL && *at != '-' ? strtoull(at, NULL, 10) : 0;
}

/* The number that follows the key in the group's cpu.stat, or 0. */
static uint64_t read_cpu_stat(const char *directory, const char *key)
{
    char line[128];
    uint64_t value = 0;
    char *path = mem_printf("%s/cpu.stat", directory);
    FILE *file = fopen(path, "re");
    mem_free(path);
    if (file == NULL) {
        return 0;
    }
    while (fgets(line, sizeof(line), file) != NULL) {
        if (strncmp(line, key, strlen(key)) == 0) {
            value = strtoull(line + strlen(key), NULL, 10);
        }
    }
    fclose(file);
    return value;
}

/* A figure of one group, such as the limit that it sets; 0 if it has none. */
typedef uint64_t (*figure_fn)(const char *directory);

struct figures { /* of all groups that have one */
    uint64_t lowest, sum;
};

static uint64_t memory_v1(const char *directory)
{
    return read_number(directory, "memory.limit_in_bytes", 0);
}

static uint64_t memory_v2(const char *directory)
{
    /* Above memory.high the kernel throttles the group, which stalls a node. */
    uint64_t max = read_number(directory, "memory.max", 0);
    uint64_t high = read_number(directory, "memory.high", 0);
    return high != 0 && (max == 0 || high < max) ? high : max;
}

static uint64_t millicores_of(uint64_t quota, uint64_t period)
{
    return period != 0 ? quota * 1000 / period : 0;
}

static uint64_t cpu_v1(const char *directory)
{
    return millicores_of(read_number(directory, "cpu.cfs_quota_us", 0),
                         read_number(directory, "cpu.cfs_period_us", 0));
}

static uint64_t cpu_v2(const char *directory)
{
    return millicores_of(read_number(directory, "cpu.max", 0),
                         read_number(directory, "cpu.max", 1));
}

static uint64_t throttled_v1(const char *directory)
{
    return read_cpu_stat(directory, "throttled_time ") / 1000;
}

static uint64_t throttled_v2(const char *directory)
{
    return read_cpu_stat(directory, "throttled_usec ");
}

/* Walks from the group up to the top of the mounted hierarchy. Inside a container the upper part of
 * the path may not be mounted, and the top is then the container's own group. */
static void add_figures(const char *root, const char *mount, const char *group, figure_fn read,
                        struct figures *all)
{
    for (int len = strcmp(group, "/") == 0 ? 0 : (int)strlen(group); len >= 0; len--) {
        if (len == 0 || group[len] == '/' || group[len] == '\0') {
            char *path = mem_printf("%s/sys/fs/cgroup/%s%.*s", root, mount, len, group);
            uint64_t figure = read(path);
            all->lowest = figure != 0 && figure < all->lowest ? figure : all->lowest;
            all->sum += figure;
            mem_free(path);
        }
    }
}

static bool has_controller(char *controllers, const char *name)
{
    char *rest = NULL;
    for (char *c = strtok_r(controllers, ",", &rest); c != NULL; c = strtok_r(NULL, ",", &rest)) {
        if (strcmp(c, name) == 0) {
            return true;
        }
    }
    return false;
}

static struct figures figures_of(const char *root, const char *controller, figure_fn in_v1,
                                 figure_fn in_v2)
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
        } else if (has_controller(controllers + 1, controller)) {
            snprintf(v1, sizeof(v1), "%s", group);
        }
    }
    if (file != NULL) {
        fclose(file);
    }
    struct figures all = {.lowest = UINT64_MAX};
    add_figures(root, controller, v1, in_v1, &all);
    add_figures(root, "", v2, in_v2, &all);
    return all;
}

uint64_t cgroup_memory_limit(const char *root)
{
    return figures_of(root, "memory", memory_v1, memory_v2).lowest;
}

uint64_t cgroup_cpu_limit(const char *root)
{
    return figures_of(root, "cpu", cpu_v1, cpu_v2).lowest;
}

uint64_t cgroup_throttled_us(const char *root)
{
    return figures_of(root, "cpu", throttled_v1, throttled_v2).sum;
}
