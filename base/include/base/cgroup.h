/* The limits that Linux control groups put on this process. */
#ifndef BASE_CGROUP_H
#define BASE_CGROUP_H

#include <stdint.h>

/* The lowest memory limit, in bytes, of the process's control group and of the groups above it, in
 * version 1 or 2 of the hierarchy; UINT64_MAX if there is none. A container's limit and systemd's
 * MemoryMax= are both found. `root` is "" except in tests, where it stands before /proc and /sys. */
uint64_t cgroup_memory_limit(const char *root);
/* The same for the CPU quota, in thousandths of a core. */
uint64_t cgroup_cpu_limit(const char *root);
/* For how long these groups have been stopped at their quotas, whichever of their processes has used them up. It is
 * summed over the groups and the cores. */
uint64_t cgroup_throttled_us(const char *root);

#endif
