/*
 * The host's clock, as the drivers ptp_kvm, hv_utils and ptp_vmw show it to a guest. It goes on while the
 * guest is paused. The PTP clock of a network card is not used, because reading it is slow.
 */
#include "base/loop/lease_guard.h"

#include "base/log.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#define CLASS_DIR "/sys/class/ptp/"

static bool is_of_hypervisor(const char *name_path)
{
    char name[64] = "";
    FILE *f = fopen(name_path, "re");
    if (f == NULL) {
        return false;
    }
    bool has_name = fgets(name, sizeof(name), f) != NULL;
    (void)fclose(f);
    return has_name && (strcmp(name, "KVM virtual PTP\n") == 0 || strcmp(name, "hyperv\n") == 0 ||
                        strcmp(name, "ptp_vmw\n") == 0);
}

static bool read_device(void *fd, int64_t *out_us)
{
    clockid_t clock = (clockid_t)((~(unsigned)(uintptr_t)fd << 3U) | 3U); /* clock_getres(2) */
    struct timespec t;
    if (clock_gettime(clock, &t) != 0) {
        return false;
    }
    *out_us = ((int64_t)t.tv_sec * 1000000) + (t.tv_nsec / 1000);
    return true;
}

/* The device stays open until the process ends. */
static bool use_device(struct loop *l, const char *name_path)
{
    const char *name = name_path + strlen(CLASS_DIR);
    char device[64];
    (void)snprintf(device, sizeof(device), "/dev/%.*s", (int)strcspn(name, "/"), name);
    int fd = open(device, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        LOGI("leases",
             "could not open the hypervisor's clock \"%s\": %s. Let the server read it, so that it "
             "notices a pause of the machine at once",
             device, strerror(errno));
        return false;
    }
    LOGI("leases", "leases are checked against the hypervisor's clock \"%s\"", device);
    lease_guard_use_hypervisor(l, read_device,
                               (void *)(uintptr_t)fd); // NOLINT(performance-no-int-to-ptr)
    return true;
}

void lease_guard_find_hypervisor(struct loop *l)
{
    glob_t found = {0};
    bool is_done = glob(CLASS_DIR "*/clock_name", 0, NULL, &found) != 0;
    for (size_t i = 0; !is_done && i < found.gl_pathc; i++) {
        is_done = is_of_hypervisor(found.gl_pathv[i]) && use_device(l, found.gl_pathv[i]);
    }
    globfree(&found);
}
