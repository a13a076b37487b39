/* sherd local damage: flips a bit in a table file with rows, if all rows have good copies elsewhere. */
#ifndef CLIENT_LOCAL_DAMAGE_H
#define CLIENT_LOCAL_DAMAGE_H

#include "base/status.h"

enum { LOCAL_DAMAGE_COPIES = 3 }; /* that each row must have */

struct local_damage {
    uint64_t node_id;
    bool is_running; /* All other nodes are. */
    const char *data_dir;
    const char *host;
    uint16_t port; /* for gRPC: of this node if it runs, and else of another */
};

/* Prints what it has done. */
struct status *local_damage(const struct local_damage *d) STATUS_MUST_CHECK;

#endif
