/* What the gRPC Sql service tells its clients about the health of their node. */
#ifndef ROUTER_GRPC_SERVING_H
#define ROUTER_GRPC_SERVING_H

#include <stdbool.h>

/* On loop 0. While it is false, clients are advised to move to another node. */
void grpc_sql_set_serving(bool is_serving);

#endif
