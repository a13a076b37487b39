/*
 * The identity of the machine on which a node runs: a hash of /etc/machine-id, the host name, the
 * addresses of the hardware network interfaces, and the node's own address. A clone of a machine
 * usually differs in one of them, and so does a second server on the same machine. A change without
 * a copy is harmless, since it only makes a start wait for a majority (copies.h).
 */
#ifndef SERVER_MACHINE_H
#define SERVER_MACHINE_H

#include "base/config.h"
#include "base/status.h"

/* A source may be missing, as in a container. If one cannot be read, this fails, and *out covers the
 * others. *out is never 0. */
struct status *machine_identify(const struct config *c, uint64_t *out) STATUS_MUST_CHECK;

#endif
