/* sherd zones load: packs a directory, and makes one call of Admin. */
#include "api/pb.h"
#include "base/scoped.h"
#include "base/zone/set.h"
#include "cli.h"
#include "cluster.h"

#include <getopt.h>
#include <string.h>

enum { CALL_MS = 600000 }; /* The change waits for the locks of tables. */

static struct status *load(const char *host, uint16_t port, struct slice zones, bool force)
{
    SCOPED_ARENA(a);
    Sherd__V1__LoadZonesRequest request = SHERD__V1__LOAD_ZONES_REQUEST__INIT;
    Sherd__V1__LoadZonesReply *reply = nullptr;
    request.zones = pb_bytes(zones);
    request.force = force;
    TRY(cluster_call(host, port, CALL_MS, "/sherd.v1.Admin/LoadZones", &request,
                     &sherd__v1__load_zones_reply__descriptor, a, (void **)&reply));
    if (reply->has_changed) {
        printf("The cluster now uses the time zones of tzdata %s instead of %s.\n"
               "What depends on a changed zone is rebuilt in the background: see sherd status.\n",
               reply->version, reply->former_version);
    } else {
        printf("The cluster already uses the time zones of tzdata %s.\n", reply->version);
    }
    return nullptr;
}

static struct status *pack(const char *directory, struct buf *out)
{
    char version[ZONE_VERSION_MAX];
    TRY(status_hint(zone_set_pack(directory, out),
                    "Name an intact zoneinfo directory, such as that of the package tzdata."));
    return zone_set_check(buf_slice(out), nullptr, version);
}

int command_zones(int argc, char **argv)
{
    static const struct option longs[] = {{"force", no_argument, nullptr, 'f'}, {}};
    const char *host = HOST_DEFAULT;
    long port = SHERD_DEFAULT_PORT;
    bool force = false;
    opterr = 0;
    for (int option; (option = getopt_long(argc, argv, "h:p:", longs, nullptr)) != -1;) {
        if (option == 'h') {
            host = optarg;
        } else if (option == 'f') {
            force = true;
        } else if (option != 'p' || !parse_number(optarg, 1, UINT16_MAX, &port)) {
            return usage_error("zones", "unknown option or bad value: \"%s\"", argv[optind - 1]);
        }
    }
    if (optind == argc || optind + 2 < argc || strcmp(argv[optind], "load") != 0) {
        return usage_error("zones", "the only action is \"load\", with at most one directory");
    }
    SCOPED_BUF(zones);
    struct status *st = pack(optind + 1 < argc ? argv[optind + 1] : zone_host_folder(), &zones);
    if (st == nullptr) {
        st = load(host, (uint16_t)port, buf_slice(&zones), force);
    }
    return st == nullptr ? EXIT_OK : cluster_report(st);
}
