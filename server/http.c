/*
 * HTTP for monitoring, on libmicrohttpd's own thread: /metrics in the Prometheus text format,
 * /health, /ready and /live (health.h), and /lead (lead_probe.h). It never waits for a loop. The
 * addresses of the console go to console/gateway.c.
 *
 * Every connection that does not wait for the answer to a console call is in a lobby, so slow
 * clients cannot keep a probe out.
 */
#include "health.h"

#include "base/buf.h"
#include "base/lobby.h"
#include "base/loop/system_clock.h"
#include "base/mem.h"
#include "base/metrics.h"
#include "base/net/descriptors.h"
#include "base/net/proxy_header.h"
#include "base/tcp.h"
#include "base/text_file.h"
#include "base/tls.h"
#include "console/gateway.h"
#include "lead_probe.h"

#include <arpa/inet.h>
#include <errno.h>
#include <microhttpd.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#define LOBBY_MAX 256U
#define CONNECTIONS_MAX (LOBBY_MAX + 96U) /* with the console's calls, and those that are closing */
#define PROXY_HEADER_MAX (16 + UINT16_MAX)
#define PROXY_REST_MS 200 /* for the rest of a header that has come in parts */
#define FIRST_BYTES_S 10

struct http {
    struct MHD_Daemon *daemon;
    struct gateway *console;
    struct sockaddr_storage address;
    uint16_t port;
    struct tls *tls; /* or NULL */
    struct tls_pem pem;
    uint64_t tls_seen;
    struct lobby lobby;
    _Atomic(const char *) not_ready; /* why; NULL: it is ready */
    _Atomic uint64_t turned_ms;      /* when all loops were last known to turn; 0: not watched */
    _Atomic bool delays_logins;
    struct lead_probe lead;
    pthread_mutex_t lock; /* guards the rest */
    char *token;          /* that /metrics requires; or NULL */
    struct config listed; /* only its proxies are set */
};

struct http_client {
    struct lobby_seat seat;
    int fd;
};

static uint64_t stalled_ms(const struct http *h)
{
    uint64_t turned_ms = h->turned_ms;
    return turned_ms != 0 ? monotonic_ms() - turned_ms : 0;
}

/* ---- connections ---- */

static struct http_client *client_of(struct MHD_Connection *c)
{
    return MHD_get_connection_info(c, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;
}

static struct slice host_of(struct MHD_Connection *c)
{
    const void *address =
        MHD_get_connection_info(c, MHD_CONNECTION_INFO_CLIENT_ADDRESS)->client_addr;
    const struct sockaddr_in *v4 = address;
    const struct sockaddr_in6 *v6 = address;
    return v4->sin_family == AF_INET ? slice_make(&v4->sin_addr, sizeof(v4->sin_addr))
                                     : slice_make(&v6->sin6_addr, sizeof(v6->sin6_addr));
}

static bool is_from_proxy(struct http *h, struct MHD_Connection *c)
{
    struct slice address = host_of(c);
    bool is_v4 = address.len == sizeof(struct in_addr);
    char host[INET6_ADDRSTRLEN] = "", peer[sizeof(host) + sizeof("[]:0")];
    (void)inet_ntop(is_v4 ? AF_INET : AF_INET6, address.data, host, sizeof(host));
    (void)snprintf(peer, sizeof(peer), is_v4 ? "%s:0" : "[%s]:0", host);
    pthread_mutex_lock(&h->lock);
    bool is_listed = config_peer_is_proxy(&h->listed, peer);
    pthread_mutex_unlock(&h->lock);
    return is_listed;
}

static bool await_bytes(int fd, int count, uint64_t until_ms)
{
    uint64_t now_ms = monotonic_ms();
    bool has_them = now_ms < until_ms && setsockopt(fd, SOL_SOCKET, SO_RCVLOWAT, &count, sizeof(count)) == 0 &&
                    poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, (int)(until_ms - now_ms)) == 1;
    return setsockopt(fd, SOL_SOCKET, SO_RCVLOWAT, &(int){1}, sizeof(int)) == 0 && has_them;
}

/* Some load balancers send the PROXY header with their health checks too. It is dropped, if there is one,
 * before the library reads. Whatever is not dropped fails there as a malformed request. */
static void skip_proxy_header(int fd)
{
    uint8_t *bytes = mem_alloc(PROXY_HEADER_MAX);
    uint64_t until_ms = monotonic_ms() + PROXY_REST_MS;
    for (ssize_t had = 0, n; (n = recv(fd, bytes, PROXY_HEADER_MAX, MSG_PEEK | MSG_DONTWAIT)) > had; had = n) {
        struct proxy_header header;
        enum proxy_result result = proxy_header_parse(slice_make(bytes, (size_t)n), &header);
        if (result == PROXY_COMPLETE) {
            (void)recv(fd, bytes, header.size, MSG_DONTWAIT);
        }
        if (result != PROXY_INCOMPLETE || !await_bytes(fd, (int)n + 1, until_ms)) {
            break;
        }
    }
    mem_free(bytes);
}

static void on_connection(void *cls, struct MHD_Connection *c, void **context,
                          enum MHD_ConnectionNotificationCode event)
{
    struct http *h = cls;
    struct http_client *client = *context;
    if (event == MHD_CONNECTION_NOTIFY_CLOSED) {
        lobby_leave(&client->seat);
        mem_free(client);
        return;
    }
    int fd = MHD_get_connection_info(c, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
    uint32_t most = descriptors_for_lobby(LOBBY_MAX, descriptors_are_scarce(fd));
    while (h->lobby.count >= most) { /* The library closes it when it reads the end. */
        (void)shutdown(CONTAINER_OF(lobby_evict(&h->lobby), struct http_client, seat)->fd,
                       SHUT_RDWR);
    }
    client = *context = MEM_NEW(struct http_client);
    client->fd = fd;
    lobby_enter(&h->lobby, &client->seat, host_of(c));
    if (is_from_proxy(h, c)) {
        skip_proxy_header(client->fd);
    }
}

/* ---- requests ---- */

static enum MHD_Result answer(struct MHD_Connection *c, unsigned code, const char *type,
                              struct slice body)
{
    struct MHD_Response *r = MHD_create_response_from_buffer(body.len, (void *)(uintptr_t)body.data,
                                                             MHD_RESPMEM_MUST_COPY);
    MHD_add_response_header(r, MHD_HTTP_HEADER_CONTENT_TYPE, type);
    if (code == MHD_HTTP_METHOD_NOT_ALLOWED) {
        MHD_add_response_header(r, MHD_HTTP_HEADER_ALLOW, "GET, HEAD");
    }
    if (code == MHD_HTTP_UNAUTHORIZED) {
        MHD_add_response_header(r, MHD_HTTP_HEADER_WWW_AUTHENTICATE, "Bearer realm=\"metrics\"");
    }
    enum MHD_Result result = MHD_queue_response(c, code, r);
    MHD_destroy_response(r);
    return result;
}

/* `why` is NULL if the answer is yes. */
static enum MHD_Result answer_probe(struct MHD_Connection *c, const char *question, const char *why)
{
    char *text = why == NULL ? mem_printf("%s\n", question)
                             : mem_printf("not %s: %s\n", question, why);
    enum MHD_Result result = answer(c, why == NULL ? MHD_HTTP_OK : MHD_HTTP_SERVICE_UNAVAILABLE,
                                    "text/plain", slice_str(text));
    mem_free(text);
    return result;
}

/* The time that it takes does not tell how much of the token is right. */
static bool is_token(struct slice given, struct slice token)
{
    unsigned difference = given.len != token.len;
    for (size_t i = 0; i < given.len; i++) {
        difference |= given.data[i] ^ token.data[i % token.len];
    }
    return difference == 0;
}

static bool may_read_metrics(struct http *h, struct MHD_Connection *c)
{
    static const char scheme[] = "Bearer ";
    const char *header = MHD_lookup_connection_value(c, MHD_HEADER_KIND, MHD_HTTP_HEADER_AUTHORIZATION);
    bool is_bearer = header != NULL && strncasecmp(header, scheme, strlen(scheme)) == 0;
    struct slice given = text_file_bare_value(is_bearer ? header + strlen(scheme) : "");
    pthread_mutex_lock(&h->lock);
    bool may = h->token == NULL || is_token(given, text_file_bare_value(h->token));
    pthread_mutex_unlock(&h->lock);
    return may;
}

static enum MHD_Result handle(void *cls, struct MHD_Connection *c, const char *url,
                              const char *method, const char *version, const char *upload,
                              size_t *upload_size, void **state)
{
    (void)version;
    struct http *h = cls;
    struct lobby_seat *seat = &client_of(c)->seat;
    lobby_enter(&h->lobby, seat, host_of(c));
    if (gateway_serves(url)) {
        enum MHD_Result r = gateway_handle(h->console, c, url, method, upload, upload_size, state);
        if (MHD_get_connection_info(c, MHD_CONNECTION_INFO_CONNECTION_SUSPENDED)->suspended) {
            lobby_leave(seat);
        }
        return r;
    }
    if (strcmp(method, MHD_HTTP_METHOD_GET) != 0 && strcmp(method, MHD_HTTP_METHOD_HEAD) != 0) {
        return answer(c, MHD_HTTP_METHOD_NOT_ALLOWED, "text/plain",
                      slice_str("only GET and HEAD\n"));
    }
    uint64_t stalled = stalled_ms(h);
    if (strcmp(url, "/metrics") == 0) {
        if (!may_read_metrics(h, c)) {
            return answer(c, MHD_HTTP_UNAUTHORIZED, "text/plain",
                          slice_str("send the token of node.metrics_token_file as a bearer token\n"));
        }
        if (stalled >= HEALTH_STALLED_MS) {
            metric_set(health_ready_metric(), 0);
        }
        struct buf b = {0};
        metrics_render(&b);
        enum MHD_Result r = answer(c, MHD_HTTP_OK, "text/plain; version=0.0.4", buf_slice(&b));
        buf_deinit(&b);
        return r;
    }
    if (strcmp(url, "/live") == 0) {
        return answer_probe(c, "live", stalled >= HEALTH_HUNG_MS ? HEALTH_STALLED : NULL);
    }
    const char *not_ready = stalled >= HEALTH_STALLED_MS ? HEALTH_STALLED : h->not_ready;
    if (strcmp(url, "/lead") == 0) {
        const char *database = MHD_lookup_connection_value(c, MHD_GET_ARGUMENT_KIND, "database");
        bool is_other = not_ready == NULL && !lead_probe_prefers(&h->lead, database);
        return answer_probe(c, "lead", is_other ? "clients should prefer another node" : not_ready);
    }
    if (strcmp(url, "/health") == 0 || strcmp(url, "/ready") == 0) {
        if (not_ready == NULL && h->delays_logins &&
            MHD_lookup_connection_value(c, MHD_GET_ARGUMENT_KIND, "logins") != NULL) {
            not_ready = "this node waits to hear whether the other site has been promoted";
        }
        return answer_probe(c, "ready", not_ready);
    }
    return answer(c, MHD_HTTP_NOT_FOUND, "text/plain",
                  slice_str("try /metrics, /health, /ready, /lead or /live\n"));
}

/* ---- life ---- */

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
            MHD_OPTION_NOTIFY_CONNECTION, on_connection, h,
            MHD_OPTION_CONNECTION_LIMIT, CONNECTIONS_MAX, MHD_OPTION_CONNECTION_TIMEOUT, 10u,
            MHD_OPTION_CONNECTION_MEMORY_LIMIT, (size_t)32768, MHD_OPTION_ARRAY,
            h->tls != NULL ? secure : &secure[3], MHD_OPTION_END);
    }
    if (h->daemon == NULL) {
        find_bind_error(h);
        return false;
    }
    /* With proxies, a connection is accepted only when its first bytes are there to be looked at. */
    int seconds = h->listed.proxy_count > 0 ? FIRST_BYTES_S : 0;
    return setsockopt(MHD_get_daemon_info(h->daemon, MHD_DAEMON_INFO_LISTEN_FD)->listen_fd, IPPROTO_TCP,
                      TCP_DEFER_ACCEPT, &seconds, sizeof(seconds)) == 0;
}

static void take_config(struct http *h, const struct config *c)
{
    pthread_mutex_lock(&h->lock);
    mem_free(h->token);
    h->token = c->metrics_token != NULL ? mem_strdup(c->metrics_token) : NULL;
    mem_free(h->listed.proxies);
    h->listed.proxies = mem_alloc((c->proxy_count + 1) * sizeof(*c->proxies));
    h->listed.proxy_count = c->proxy_count;
    for (size_t i = 0; i < c->proxy_count; i++) {
        h->listed.proxies[i] = c->proxies[i];
    }
    pthread_mutex_unlock(&h->lock);
}

struct status *http_renew(struct http *h, const struct config *c)
{
    take_config(h, c);
    return listen_anew(h) ? NULL : status_new(IO, "cannot listen again: %s", strerror(errno));
}

struct status *http_create(const struct config *c, struct gateway *console, struct http **out)
{
    const char *host = c->listen;
    uint16_t port = c->http_port;
    struct sockaddr_storage address;
    TRY(tcp_resolve(host, port, &address));
    struct http *h = MEM_NEW(struct http);
    h->address = address;
    h->port = port;
    h->tls = c->tls;
    pthread_mutex_init(&h->lock, NULL);
    take_config(h, c);
    h->console = console;
    h->not_ready = "this node is starting";
    lobby_init(&h->lobby);
    lead_probe_init(&h->lead);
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

void http_set_health(struct http *h, const char *not_ready, bool expires, uint64_t stalled_for_ms)
{
    h->not_ready = not_ready;
    h->turned_ms = expires ? monotonic_ms() - stalled_for_ms : 0;
}

void http_set_login_delay(struct http *h, bool delays_logins)
{
    h->delays_logins = delays_logins;
}

struct lead_probe *http_lead_probe(struct http *h)
{
    return &h->lead;
}

void http_destroy(struct http *h)
{
    if (h != NULL) {
        MHD_stop_daemon(h->daemon);
        tls_pem_deinit(&h->pem);
        lead_probe_deinit(&h->lead);
        pthread_mutex_destroy(&h->lock);
        mem_free(h->token);
        mem_free(h->listed.proxies);
        mem_free(h);
    }
}
