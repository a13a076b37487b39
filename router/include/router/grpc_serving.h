/* What the gRPC Sql service tells its clients about the health of their node. */
#ifndef ROUTER_GRPC_SERVING_H
#define ROUTER_GRPC_SERVING_H

#include <stdbool.h>

struct status;

/* On loop 0. While it is false, clients are advised to move to another node. `start_error` is what they
 * get while there is no router, or NULL for the usual error. It is borrowed until the next call. */
void grpc_sql_set_serving(bool is_serving, const struct status *start_error);

#endif
