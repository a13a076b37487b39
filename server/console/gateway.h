/*
 * The console's side of the HTTP port. It serves the embedded files on libmicrohttpd's thread, and
 * hands the calls under /api/ to the node's loop while their connections are suspended.
 *
 * Before anything else it refuses requests for a host that is not this node, which defeats DNS
 * rebinding, and requests that a page of another origin has made.
 */
#ifndef SERVER_CONSOLE_GATEWAY_H
#define SERVER_CONSOLE_GATEWAY_H

#include "base/buf.h"
#include "base/config.h"
#include "base/fiber.h"

#include "sherd/v1/console.pb-c.h"

#include <microhttpd.h>

struct gateway;

/* Runs on a fiber of the loop, and appends JSON to `out`. */
typedef struct status *(*gateway_handler)(struct fiber *f, void *ctx,
                                          const Sherd__V1__ConsoleCall *call, struct buf *out);

/* ---- on the loop ---- */

struct gateway *gateway_create(struct loop *l, const struct config *c, gateway_handler handler,
                               void *ctx);
/* The HTTP daemon can stop only while the gateway is paused. Calls under way lose their answer, and
 * new ones get 503. */
void gateway_pause(struct gateway *g, bool is_paused);
/* Pauses for good, and waits until the handlers have returned. */
void gateway_stop(struct fiber *f, struct gateway *g);
void gateway_destroy(struct gateway *g); /* after the HTTP daemon has stopped */

/* ---- on the HTTP thread ---- */

bool gateway_serves(const char *url);
/* The arguments are those of an MHD_AccessHandlerCallback. */
enum MHD_Result gateway_handle(struct gateway *g, struct MHD_Connection *c, const char *url,
                               const char *method, const char *upload, size_t *upload_size,
                               void **state);
/* For MHD_OPTION_NOTIFY_COMPLETED. */
void gateway_completed(void *unused, struct MHD_Connection *c, void **state,
                       enum MHD_RequestTerminationCode why);

#endif
