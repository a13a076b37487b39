/* sherd clock confirm: one call of Admin. */
#include "api/clock_log.h"
#include "base/scoped.h"
#include "cli.h"
#include "cluster.h"

#include <getopt.h>
#include <string.h>

enum { CALL_MS = 40000 };

static struct status *confirm(const char *host, uint16_t port)
{
    SCOPED_ARENA(a);
    Sherd__V1__ConfirmClockRequest request = SHERD__V1__CONFIRM_CLOCK_REQUEST__INIT;
    Sherd__V1__ConfirmClockReply *reply = nullptr;
    TRY(cluster_call(host, port, CALL_MS, "/sherd.v1.Admin/ConfirmClock", &request,
                     &sherd__v1__confirm_clock_reply__descriptor, a, (void **)&reply));
    printf("The time is confirmed: %s.\n", time_text(a, reply->time_ms));
    return nullptr;
}

int command_clock(int argc, char **argv)
{
    static const struct option longs[] = {{}};
    const char *host = HOST_DEFAULT;
    long port = SHERD_DEFAULT_PORT;
    opterr = 0;
    for (int option; (option = getopt_long(argc, argv, "h:p:", longs, nullptr)) != -1;) {
        if (option == 'h') {
            host = optarg;
        } else if (option != 'p' || !parse_number(optarg, 1, UINT16_MAX, &port)) {
            return usage_error("clock", "unknown option or bad value: \"%s\"", argv[optind - 1]);
        }
    }
    if (optind + 1 != argc || strcmp(argv[optind], "confirm") != 0) {
        return usage_error("clock", "the only action is \"confirm\"");
    }
    struct status *st = confirm(host, (uint16_t)port);
    return st == nullptr ? EXIT_OK : cluster_report(st);
}
