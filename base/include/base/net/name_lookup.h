/*
 * Looks up the addresses of host names for the loops of a process.
 *
 * A lookup can take many seconds, and cannot be interrupted. So each runs on a thread of its own,
 * which nobody joins: a slow name delays neither another name nor the end of the process. A name
 * has one lookup at a time, and all who ask meanwhile share its result.
 *
 * Each request asks the resolver again, because addresses change. The last address that was found
 * is used instead if the lookup fails, or when it has taken NAME_PATIENCE_MS.
 */
#ifndef BASE_NAME_LOOKUP_H
#define BASE_NAME_LOOKUP_H

#include "base/loop.h"

#include <netinet/in.h>
#include <sys/socket.h>

#define NAME_PATIENCE_MS 200

/* Blocks, and returns 0 or an error of getaddrinfo(). Of several addresses, it gives those who
 * listen and those who connect the same one: the first of IPv4, if there is any. */
int name_resolve(const char *host, uint16_t port, struct sockaddr_storage *out);

/* Calls on_done once on the loop, never from within this call, with 0 or an error of getaddrinfo().
 * The wait is freed after that. One that is not done must be cancelled before its loop ends. */
struct name_wait;
struct name_wait *name_wait_start(struct loop *l, const char *host, uint16_t port,
                                  void (*on_done)(void *ctx, int error,
                                                  const struct sockaddr_storage *address),
                                  void *ctx);
void name_wait_cancel(struct name_wait *w);

/* For a library that looks names up by itself, before each of its attempts to connect. It starts a
 * lookup, whose result serves later calls, and does not wait. */
enum name_advice {
    NAME_LOOK_UP,     /* nothing speaks against the library's own lookup */
    NAME_USE_ADDRESS, /* lookups of the name are slow or fail: out_address has the last result */
    NAME_TRY_LATER,   /* they are slow, and none has found an address */
};
enum name_advice name_advise(const char *host, char out_address[INET6_ADDRSTRLEN]);

#endif
