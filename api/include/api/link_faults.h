/*
 * Explains the links between nodes that do not work, for the command line and the console.
 *
 * Each node measures its connection to each port of the others. One measurement only says that probes
 * get no answer. The likely cause follows from comparing it with the other port and the other
 * direction.
 */
#ifndef API_LINK_FAULTS_H
#define API_LINK_FAULTS_H

#include "base/arena.h"
#include "sherd/v1/metadata.pb-c.h"

struct link_fault {
    const Sherd__V1__LinkStatus *link;
    const char *port; /* "grpc" or "raft" */
    uint32_t port_number;
    const char *state;   /* "broken", "lossy" or "unstable" */
    const char *cause;   /* one or two words */
    const char *message; /* what was measured */
    const char *hint;    /* the likely cause, and what to check */
};

/* A link that works again counts as bad for as long as its traffic avoids it: it may be flapping. */
bool link_is_bad(const Sherd__V1__LinkStatus *x);
/* A bad link, unless all that it says is that a node is down. The times are those since the last
 * heartbeats of its two ends. */
bool link_is_fault(const Sherd__V1__LinkStatus *x, uint64_t from_silent_ms, uint64_t to_silent_ms);
/* Returns their number. All is allocated in the arena or borrowed from the status. */
size_t link_faults(const Sherd__V1__MetaStatusReply *r, struct arena *a, struct link_fault **out);

#endif
