/*
 * Channels to nodes that have host names. gRPC looks a name up for each new channel, within the
 * deadline of the call, and on a few threads that all names share. So it gets only the names that
 * resolve quickly. This is apart from grpc_util.c because the SDK has no event loop.
 */
#include "grpc_hub.h"

#include "base/net/name_lookup.h"

#include <string.h>

static bool is_name(const char *host)
{
    return strchr(host, ':') == NULL && host[strspn(host, "0123456789.")] != '\0' &&
           strcmp(host, "localhost") != 0;
}

grpc_channel *grpc_channel_to(const char *host, uint16_t port, enum grpc_channel_kind kind,
                              const struct tls_pem *pem)
{
    char numeric[INET6_ADDRSTRLEN];
    enum name_advice advice = is_name(host) ? name_advise(host, numeric) : NAME_LOOK_UP;
    if (advice == NAME_TRY_LATER) {
        return grpc_lame_client_channel_create(
            host, GRPC_STATUS_UNAVAILABLE,
            "the lookup of the host name is slow, and has found no address");
    }
    return grpc_channel_open(host, advice == NAME_USE_ADDRESS ? numeric : NULL, port, kind, pem);
}
