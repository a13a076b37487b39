/* The limits of the process's control group and the kind of its disk, read from a tree that imitates /proc and /sys. */
#include "base/cgroup.h"
#include "base/cores.h"
#include "base/disk/volume.h"
#include "files/disk_judge.h"

#include <ftw.h>
#include <linux/magic.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <cmocka.h>

static char root[64];

static int make_root(void **state)
{
    (void)state;
    snprintf(root, sizeof(root), "/tmp/sherd-cgroup-XXXXXX");
    return mkdtemp(root) == NULL;
}

static int remove_entry(const char *path, const struct stat *info, int kind, struct FTW *where)
{
    (void)info;
    (void)kind;
    (void)where;
    return remove(path);
}

static int remove_root(void **state)
{
    (void)state;
    return nftw(root, remove_entry, 8, FTW_DEPTH | FTW_PHYS);
}

static void put(const char *name, const char *text)
{
    char path[256];
    snprintf(path, sizeof(path), "%s%s", root, name);
    for (char *slash = strchr(path + 1, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        mkdir(path, 0700); /* It may exist; fopen() below tells if it does not. */
        *slash = '/';
    }
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    fputs(text, file);
    assert_int_equal(fclose(file), 0);
}

static void finds_the_limit_of_a_systemd_unit_or_its_slice(void **state)
{
    (void)state;
    assert_int_equal(cgroup_memory_limit(root), UINT64_MAX);
    put("/proc/self/cgroup", "0::/system.slice/sherd.service\n");
    put("/sys/fs/cgroup/system.slice/memory.max", "max\n");
    put("/sys/fs/cgroup/system.slice/other.service/memory.max", "1000\n");
    assert_int_equal(cgroup_memory_limit(root), UINT64_MAX);
    put("/sys/fs/cgroup/system.slice/sherd.service/memory.max", "5000\n");
    assert_int_equal(cgroup_memory_limit(root), 5000);
    put("/sys/fs/cgroup/system.slice/memory.max", "4000\n");
    assert_int_equal(cgroup_memory_limit(root), 4000);
    put("/sys/fs/cgroup/system.slice/memory.high", "4500\n");
    assert_int_equal(cgroup_memory_limit(root), 4000);
    put("/sys/fs/cgroup/system.slice/memory.max", "max\n");
    assert_int_equal(cgroup_memory_limit(root), 4500);
    put("/sys/fs/cgroup/system.slice/sherd.service/memory.high", "3000\n");
    assert_int_equal(cgroup_memory_limit(root), 3000);
}

static void finds_a_thin_pool_below_an_encrypted_volume(void **state)
{
    (void)state;
    dev_t device = makedev(253, 5);
    put("/sys/dev/block/253:5/slaves/dm-4/dm/uuid", "LVM-abc\n");
    assert_null(volume_without_firm_space(root, XFS_SUPER_MAGIC, device));
    assert_string_equal(volume_without_firm_space(root, BTRFS_SUPER_MAGIC, device), "Btrfs");
    put("/sys/dev/block/253:5/slaves/dm-4/slaves/dm-2/dm/uuid", "LVM-abd-tpool\n");
    assert_string_equal(volume_without_firm_space(root, XFS_SUPER_MAGIC, device), "a thin volume");
}

static void finds_the_limit_of_a_container_in_version_1(void **state)
{
    (void)state;
    put("/proc/self/cgroup", "3:cpu,cpuacct:/a\n2:hugetlb,memory:/docker/b\n0::/\n");
    put("/sys/fs/cgroup/memory/a/memory.limit_in_bytes", "1000\n");
    put("/sys/fs/cgroup/memory/memory.limit_in_bytes", "7000\n");
    assert_int_equal(cgroup_memory_limit(root), 7000);
    put("/sys/fs/cgroup/memory/docker/b/memory.limit_in_bytes", "6000\n");
    assert_int_equal(cgroup_memory_limit(root), 6000);
}

static void finds_a_cpu_quota(void **state)
{
    (void)state;
    put("/proc/self/cgroup", "3:cpu,cpuacct:/a\n0::/b/c\n");
    put("/sys/fs/cgroup/b/c/cpu.max", "max 100000\n");
    put("/sys/fs/cgroup/cpu/a/cpu.cfs_quota_us", "-1\n");
    put("/sys/fs/cgroup/cpu/a/cpu.cfs_period_us", "100000\n");
    assert_int_equal(cgroup_cpu_limit(root), UINT64_MAX);
    put("/sys/fs/cgroup/b/cpu.max", "250000 100000\n");
    assert_int_equal(cgroup_cpu_limit(root), 2500);
    put("/sys/fs/cgroup/cpu/a/cpu.cfs_quota_us", "50000\n");
    assert_int_equal(cgroup_cpu_limit(root), 500);
}

static void notices_a_quota_that_others_use_up(void **state)
{
    (void)state;
    put("/proc/self/cgroup", "3:cpu,cpuacct:/\n0::/b/c\n");
    assert_int_equal(cgroup_throttled_us(root), 0);
    put("/sys/fs/cgroup/cpu/cpu.stat", "nr_throttled 9\nthrottled_time 7000\n");
    put("/sys/fs/cgroup/b/cpu.stat", "usage_usec 5\nthrottled_usec 300\nnr_bursts 0\n");
    put("/sys/fs/cgroup/b/c/cpu.stat", "throttled_usec 20\n");
    assert_int_equal(cgroup_throttled_us(root), 327);

    struct cores_use use = {.throttled_us = 5000000};
    cores_note_throttling(&use, 5800000, 1000);
    assert_true(use.is_starved);
    cores_note_throttling(&use, 5900000, 1000);
    assert_false(use.is_starved);
}

/* Twenty seconds of syncs that each take 500 ms, while the group is stopped for so long in each second. */
static struct disk_judge judge_slow_syncs(unsigned throttled_ms)
{
    struct disk_judge judge = {.election_ms = 500};
    struct cores_use use = {};
    for (unsigned halves = 1; halves <= 40; halves++) {
        char stat[64];
        (void)snprintf(stat, sizeof(stat), "throttled_usec %u\n", halves * throttled_ms * 500);
        put("/sys/fs/cgroup/b/cpu.stat", stat);
        cores_note_throttling(&use, cgroup_throttled_us(root), 500);
        judge.is_starved = use.is_starved;
        struct disk_wait sync = {.began_ms = judge.now_ms};
        (void)disk_judge_sync(&judge, &sync, sync.began_ms + 500);
        disk_judge_tick(&judge, nullptr, sync.began_ms + 500);
    }
    return judge;
}

static void a_starved_process_does_not_blame_its_disk(void **state)
{
    (void)state;
    put("/proc/self/cgroup", "0::/b\n");
    assert_int_equal(judge_slow_syncs(100).state, DISK_SLOW);
    struct disk_judge judge = judge_slow_syncs(800);
    assert_int_equal(judge.state, DISK_GOOD);
    disk_judge_tick(&judge, &(struct disk_wait){.began_ms = judge.now_ms}, judge.now_ms + 1100);
    assert_int_equal(judge.state, DISK_STALLED);
}

static void loops_are_as_busy_as_the_limit_of_their_process(void **state)
{
    (void)state;
    uint32_t us[] = {600000, 200000};
    cores_raise_loops(&(struct cores_use){.used_us = 700000}, us, 2);
    cores_raise_loops(&(struct cores_use){.has_quota = true, .used_us = 300000}, us, 2);
    assert_true(us[0] == 600000 && us[1] == 200000);
    cores_raise_loops(&(struct cores_use){.has_quota = true, .used_us = 700000}, us, 2);
    assert_true(us[0] == 800000 && us[1] == 600000);
    cores_raise_loops(&(struct cores_use){.used_us = 1000000}, us, 2);
    assert_true(us[0] == 1000000 && us[1] == 1000000);

    struct cores_use quota = {.has_quota = true, .millicores = 500};
    assert_int_equal(cores_scale(&quota, 2, 100000), 400000);
    assert_int_equal(cores_scale(&quota, 2, 300000), 1000000);
    quota.millicores = 4000;
    assert_int_equal(cores_scale(&quota, 2, 100000), 100000);
    assert_int_equal(cores_scale(&(struct cores_use){.millicores = 1000}, 2, 100000), 100000);

    struct cores_use use = {.millicores = 1};
    cores_measure(&use, 500000000);
    assert_in_range(use.used_us, 100000, 1000000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(loops_are_as_busy_as_the_limit_of_their_process),
        cmocka_unit_test_setup_teardown(finds_a_thin_pool_below_an_encrypted_volume, make_root,
                                        remove_root),
        cmocka_unit_test_setup_teardown(finds_a_cpu_quota, make_root, remove_root),
        cmocka_unit_test_setup_teardown(notices_a_quota_that_others_use_up, make_root, remove_root),
        cmocka_unit_test_setup_teardown(a_starved_process_does_not_blame_its_disk, make_root,
                                        remove_root),
        cmocka_unit_test_setup_teardown(finds_the_limit_of_a_systemd_unit_or_its_slice, make_root,
                                        remove_root),
        cmocka_unit_test_setup_teardown(finds_the_limit_of_a_container_in_version_1, make_root,
                                        remove_root),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
