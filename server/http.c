/*
 * HTTP for monitoring, on libmicrohttpd's own thread: /metrics in the Prometheus text format,
 * /health and /ready (200 when the node serves, else 503), /live (200). It touches nothing of the
 * loop but atomics. The addresses of the console go to console/gateway.c.
 */
#include "node.h"

#include "base/buf.h"
#include "base/mem.h"
#include "base/metrics.h"
#include "base/tcp.h"
#include "base/tls.h"
#include "console/gateway.h"

#include <arpa/inet.h>
#include <errno.h>
#include <microhttpd.h>
#include <stdatomic.h>
#include <string.h>
#include <unistd.h>

struct http {
    struct MHD_Daemon *daemon;
    struct gateway *console;
    struct sockaddr_storage address;
    uint16_t port;
    struct tls *tls; /* or NULL */
    struct tls_pem pem;
    uint64_t tls_seen;
    atomic_bool is_ready;
};

static enum MHD_Result answer(struct MHD_Connection *c, unsigned code, const char *type,
                              struct slice body)
{
    struct MHD_Response *r = MHD_create_response_from_buffer(body.len, (void *)(uintptr_t)body.data,
                                                             MHD_RESPMEM_MUST_COPY);
    MHD_add_response_header(r, MHD_HTTP_HEADER_CONTENT_TYPE, type);
    enum MHD_Result result = MHD_queue_response(c, code, r);
    MHD_destroy_response(r);
    return result;
}

static enum MHD_Result handle(void *cls, struct MHD_Connection *c, const char *url,
                              const char *method, const char *version, const char *upload,
                              size_t *upload_size, void **state)
{
    (void)version;
    struct http *h = cls;
    if (gateway_serves(url)) {
        return gateway_handle(h->console, c, url, method, upload, upload_size, state);
    }
    if (strcmp(method, MHD_HTTP_METHOD_GET) != 0) {
        return answer(c, MHD_HTTP_METHOD_NOT_ALLOWED, "text/plain", slice_str("only GET\n"));
    }
    if (strcmp(url, "/metrics") == 0) {
        struct buf b = {0};
        metrics_render(&b);
        enum MHD_Result r = answer(c, MHD_HTTP_OK, "text/plain; version=0.0.4", buf_slice(&b));
        buf_deinit(&b);
        return r;
    }
    if (strcmp(url, "/live") == 0) {
        return answer(c, MHD_HTTP_OK, "text/plain", slice_str("live\n"));
    }
    if (strcmp(url, "/health") == 0 || strcmp(url, "/ready") == 0) {
        return atomic_load(&h->is_ready)
                   ? answer(c, MHD_HTTP_OK, "text/plain", slice_str("ready\n"))
                   : answer(c, MHD_HTTP_SERVICE_UNAVAILABLE, "text/plain",
                            slice_str("not ready\n"));
    }
    return answer(c, MHD_HTTP_NOT_FOUND, "text/plain",
                  slice_str("try /metrics, /health, /ready or /live\n"));
}

/* Sets errno to the reason why the address cannot be bound. The library does not preserve it. */
static void find_bind_error(const struct http *h)
{
    int error = errno, on = 1;
    int fd = socket(h->address.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return;
    }
    if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) != 0 ||
        bind(fd, (const struct sockaddr *)&h->address, sizeof(h->address)) != 0) {
        error = errno;
    }
    close(fd);
    errno = error;
}

/* The library takes certificates only at its start. False, with errno, when it does not listen. */
static bool listen_anew(struct http *h)
{
    struct tls_pem fresh;
    if (h->tls != NULL && tls_copy_pem(h->tls, &h->tls_seen, &fresh)) {
        gateway_pause(h->console, true);
        MHD_stop_daemon(h->daemon);
        gateway_pause(h->console, false);
        h->daemon = NULL;
        tls_pem_deinit(&h->pem);
        h->pem = fresh;
    }
    char versions[] = "NORMAL:-VERS-TLS1.0:-VERS-TLS1.1";
    struct MHD_OptionItem secure[] = {{MHD_OPTION_HTTPS_MEM_CERT, 0, h->pem.cert},
                                      {MHD_OPTION_HTTPS_MEM_KEY, 0, h->pem.key},
                                      {MHD_OPTION_HTTPS_PRIORITIES, 0, versions},
                                      {MHD_OPTION_END, 0, NULL}};
    if (h->daemon == NULL) {
        h->daemon = MHD_start_daemon(
            MHD_USE_INTERNAL_POLLING_THREAD | MHD_USE_EPOLL | MHD_ALLOW_SUSPEND_RESUME |
                (h->tls != NULL ? MHD_USE_TLS : 0u) |
                (h->address.ss_family == AF_INET6 ? MHD_USE_DUAL_STACK : 0u),
            h->port, NULL, NULL, handle, h, MHD_OPTION_SOCK_ADDR, &h->address,
            MHD_OPTION_NOTIFY_COMPLETED, gateway_completed, NULL,
            MHD_OPTION_CONNECTION_LIMIT, 256u, MHD_OPTION_CONNECTION_TIMEOUT, 10u,
            MHD_OPTION_CONNECTION_MEMORY_LIMIT, (size_t)32768, MHD_OPTION_ARRAY,
            h->tls != NULL ? secure : &secure[3], MHD_OPTION_END);
    }
    if (h->daemon == NULL) {
        find_bind_error(h);
    }
    return h->daemon != NULL;
}

struct status *http_renew(struct http *h)
{
    return listen_anew(h) ? NULL : status_new(IO, "cannot listen again: %s", strerror(errno));
}

struct status *http_create(const char *host, uint16_t port, struct tls *tls,
                           struct gateway *console, struct http **out)
{
    struct sockaddr_storage address;
    TRY(tcp_resolve(host, port, &address));
    struct http *h = MEM_NEW(struct http);
    h->address = address;
    h->port = port;
    h->tls = tls;
    h->console = console;
    if (!listen_anew(h)) {
        int e = errno;
        http_destroy(h);
        return status_hint(
            status_new(INVALID, "cannot listen for HTTP on %s:%u: %s", host, port, strerror(e)),
            e == EADDRNOTAVAIL ? "This machine has no such address."
                               : "Choose another port, or stop what uses it.");
    }
    *out = h;
    return NULL;
}

void http_set_ready(struct http *h, bool is_ready)
{
    atomic_store(&h->is_ready, is_ready);
}

void http_destroy(struct http *h)
{
    if (h != NULL) {
        MHD_stop_daemon(h->daemon);
        tls_pem_deinit(&h->pem);
        mem_free(h);
    }
}
