/*
 * See gateway.h. The life of a call:
 *
 *   HTTP thread: headers checked -> body read -> suspended, posted        resumed -> answer sent
 *   loop:                                                  fiber: handler -^
 *
 * Both threads hold a reference to the exchange, because either can finish first: the daemon stops
 * when certificates are renewed, and a handler goes on then.
 */
#include "gateway.h"

#include "assets.h"
#include "base/json_writer.h"
#include "base/mem.h"
#include "base/memory/incoming.h"

#include <arpa/inet.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#define API_PREFIX "/api/"
#define ASSET_PREFIX "/console/"
#define BODY_MAX (((size_t)3 << 20) + BODY_SHORT) /* a field of 1 MB, each byte escaped as %XX */
#define BODY_SHORT ((size_t)8 << 10)
#define LONG_BODIES_MAX 16 /* at a time: a body is read before anybody has logged in */
#define CALLS_MAX 64
#define HOST_BYTES 256

struct gateway {
    struct loop *loop;
    gateway_handler handler;
    void *ctx;
    char *names; /* the hosts that requests may name, separated by commas */
    bool has_tls;
    struct cond call_ended;
    atomic_int long_bodies;
    pthread_mutex_t lock; /* guards the rest, and `suspended` of each exchange */
    struct list calls;    /* that the loop has not finished */
    size_t call_count;
    bool is_paused, is_stopped;
};

struct exchange {
    struct gateway *gateway;
    atomic_int refs;
    struct list link;
    struct task task;
    struct MHD_Connection *suspended; /* or NULL */
    char *name, *token;
    char client[HOST_BYTES];
    struct buf body;
    struct incoming_claim claim; /* for the body */
    bool is_long;                /* its body counts in long_bodies */
    bool is_refused, is_posted;
    atomic_uint code; /* of the answer; 0 until `answer` is complete */
    struct buf answer;
};

struct gateway *gateway_create(struct loop *l, const struct config *c, gateway_handler handler,
                               void *ctx)
{
    struct gateway *g = MEM_NEW(struct gateway);
    g->loop = l;
    g->handler = handler;
    g->ctx = ctx;
    g->names = mem_printf("localhost,127.0.0.1,::1,%s,%s,%s", c->host, c->listen,
                          c->http_names != NULL ? c->http_names : "");
    g->has_tls = c->tls != NULL;
    cond_init(&g->call_ended);
    pthread_mutex_init(&g->lock, NULL);
    list_head_init(&g->calls);
    return g;
}

static void resume(struct exchange *x)
{
    if (x->suspended != NULL) {
        MHD_resume_connection(x->suspended);
        x->suspended = NULL;
    }
}

void gateway_pause(struct gateway *g, bool is_paused)
{
    pthread_mutex_lock(&g->lock);
    g->is_paused = is_paused || g->is_stopped;
    for (struct list *it = g->calls.next; is_paused && it != &g->calls; it = it->next) {
        resume(LIST_ITEM(it, struct exchange, link));
    }
    pthread_mutex_unlock(&g->lock);
}

void gateway_stop(struct fiber *f, struct gateway *g)
{
    g->is_stopped = true;
    gateway_pause(g, true);
    fiber_mask(f);
    while (g->call_count > 0) { /* Only this thread changes it now. */
        status_free(cond_wait(f, &g->call_ended));
    }
    fiber_unmask(f);
}

void gateway_destroy(struct gateway *g)
{
    pthread_mutex_destroy(&g->lock);
    mem_free(g->names);
    mem_free(g);
}

static void unref(struct exchange *x)
{
    if (atomic_fetch_sub(&x->refs, 1) > 1) {
        return;
    }
    x->gateway->long_bodies -= x->is_long;
    incoming_hold(&x->claim, 0);
    if (x->body.len > 0) {
        explicit_bzero(x->body.data, x->body.len); /* It may hold a password. */
    }
    buf_deinit(&x->body);
    buf_deinit(&x->answer);
    mem_free(x->name);
    mem_free(x->token);
    mem_free(x);
}

/* ---- on the loop ---- */

static unsigned code_of(const struct status *st)
{
    switch (st->code) {
    case STATUS_DENIED:
        return strncmp(st->sqlstate, "28", 2) == 0 ? MHD_HTTP_UNAUTHORIZED : MHD_HTTP_FORBIDDEN;
    case STATUS_NOT_FOUND:
        return MHD_HTTP_NOT_FOUND;
    case STATUS_INVALID:
    case STATUS_UNSUPPORTED:
        return MHD_HTTP_BAD_REQUEST;
    default:
        return MHD_HTTP_SERVICE_UNAVAILABLE;
    }
}

static void run_call(struct fiber *f, void *arg)
{
    struct exchange *x = arg;
    struct gateway *g = x->gateway;
    Sherd__V1__ConsoleCall call = SHERD__V1__CONSOLE_CALL__INIT;
    call.name = x->name;
    call.form = (ProtobufCBinaryData){x->body.len, x->body.data};
    call.token = x->token;
    call.client = x->client;
    struct status *st = g->handler(f, g->ctx, &call, &x->answer);
    if (st != NULL) {
        buf_clear(&x->answer);
        jw_status(&(struct json_writer){.out = &x->answer}, NULL, st);
    }
    atomic_store(&x->code, st != NULL ? code_of(st) : MHD_HTTP_OK);
    status_free(st);
    pthread_mutex_lock(&g->lock);
    resume(x);
    list_unlink(&x->link);
    g->call_count--;
    pthread_mutex_unlock(&g->lock);
    cond_broadcast(&g->call_ended);
    unref(x);
}

static void start_call(struct task *t)
{
    struct exchange *x = CONTAINER_OF(t, struct exchange, task);
    fiber_spawn(x->gateway->loop, FIBER_STACK_LARGE, run_call, x);
}

/* ---- answers ---- */

static enum MHD_Result respond(struct MHD_Connection *c, unsigned code, const char *type,
                               struct slice body)
{
    static const char *const headers[][2] = {
        {"Content-Security-Policy",
         "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "
         "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
         "require-trusted-types-for 'script'"},
        {"X-Content-Type-Options", "nosniff"},
        {"Cross-Origin-Resource-Policy", "same-origin"},
        {"Referrer-Policy", "same-origin"},
        {"Cache-Control", "no-store"},
    };
    struct MHD_Response *r = MHD_create_response_from_buffer(body.len, (void *)(uintptr_t)body.data,
                                                             MHD_RESPMEM_MUST_COPY);
    if (r == NULL) {
        return MHD_NO;
    }
    MHD_add_response_header(r, MHD_HTTP_HEADER_CONTENT_TYPE, type);
    for (size_t i = 0; i < sizeof(headers) / sizeof(headers[0]); i++) {
        MHD_add_response_header(r, headers[i][0], headers[i][1]);
    }
    enum MHD_Result result = MHD_queue_response(c, code, r);
    MHD_destroy_response(r);
    return result;
}

static enum MHD_Result refuse(struct MHD_Connection *c, unsigned code, const char *why)
{
    return respond(c, code, "text/plain; charset=utf-8", slice_str(why));
}

static enum MHD_Result serve_asset(struct MHD_Connection *c, const char *name)
{
    static const char *const types[][2] = {{".html", "text/html; charset=utf-8"},
                                           {".js", "text/javascript; charset=utf-8"},
                                           {".css", "text/css; charset=utf-8"},
                                           {".md", "text/plain; charset=utf-8"},
                                           {".svg", "image/svg+xml"}};
    for (const struct console_asset *a = console_assets; a->name != NULL; a++) {
        for (size_t i = 0; strcmp(a->name, name) == 0 && i < sizeof(types) / sizeof(*types); i++) {
            if (strcmp(strrchr(a->name, '.'), types[i][0]) == 0) {
                return respond(c, MHD_HTTP_OK, types[i][1], slice_make(a->data, a->size));
            }
        }
    }
    return refuse(c, MHD_HTTP_NOT_FOUND, "The console has no such file.\n");
}

/* ---- who asks ---- */

static const char *header(struct MHD_Connection *c, const char *name)
{
    return MHD_lookup_connection_value(c, MHD_HEADER_KIND, name);
}

/* The numeric host of an address, and IPv4 as such even if it came through an IPv6 socket. */
static uint16_t address_text(const struct sockaddr *address, char out[INET6_ADDRSTRLEN])
{
    if (address->sa_family == AF_INET) {
        const struct sockaddr_in *v4 = (const void *)address;
        inet_ntop(AF_INET, &v4->sin_addr, out, INET6_ADDRSTRLEN);
        return ntohs(v4->sin_port);
    }
    const struct sockaddr_in6 *v6 = (const void *)address;
    if (IN6_IS_ADDR_V4MAPPED(&v6->sin6_addr)) {
        inet_ntop(AF_INET, &v6->sin6_addr.s6_addr[12], out, INET6_ADDRSTRLEN);
    } else {
        inet_ntop(AF_INET6, &v6->sin6_addr, out, INET6_ADDRSTRLEN);
    }
    return ntohs(v6->sin6_port);
}

static bool is_listed(const char *list, const char *name, size_t len)
{
    for (const char *p = list + strspn(list, ", "); *p != '\0'; p += strspn(p, ", ")) {
        size_t item = strcspn(p, ", ");
        if (item == len && strncasecmp(p, name, len) == 0) {
            return true;
        }
        p += item;
    }
    return false;
}

/* The port is not compared, because tunnels and containers change it. */
static bool is_own_host(const struct gateway *g, struct MHD_Connection *c, const char *host)
{
    bool is_v6 = host[0] == '[';
    size_t len = strcspn(host + is_v6, is_v6 ? "]" : ":");
    if (is_listed(g->names, host + is_v6, len)) {
        return true;
    }
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(c, MHD_CONNECTION_INFO_CONNECTION_FD);
    union {
        struct sockaddr any;
        struct sockaddr_storage storage;
    } local = {.any.sa_family = AF_UNSPEC};
    socklen_t size = sizeof(local);
    char text[INET6_ADDRSTRLEN] = "";
    if (info != NULL && getsockname(info->connect_fd, &local.any, &size) == 0) {
        address_text(&local.any, text);
    }
    return is_listed(text, host + is_v6, len);
}

/* A proxy may add TLS, so https is the same origin also on a node without certificates. */
static bool is_same_origin(const struct gateway *g, const char *origin, const char *host)
{
    return (strncmp(origin, "https://", 8) == 0 && strcasecmp(origin + 8, host) == 0) ||
           (!g->has_tls && strncmp(origin, "http://", 7) == 0 && strcasecmp(origin + 7, host) == 0);
}

/* NULL if the request may go on. Another site may link to the page, but make no call. */
static const char *objection(const struct gateway *g, struct MHD_Connection *c, bool is_call)
{
    const char *host = header(c, MHD_HTTP_HEADER_HOST), *origin = header(c, "Origin");
    const char *site = header(c, "Sec-Fetch-Site");
    if (host == NULL || !is_own_host(g, c, host)) {
        return "The request names another host than this node. To use that name for the console, "
               "add it to node.http_names in the node's configuration.\n";
    }
    if ((origin != NULL && !is_same_origin(g, origin, host)) ||
        (is_call && site != NULL && strcmp(site, "same-origin") != 0)) {
        return "The console accepts no requests from the pages of other origins.\n";
    }
    return NULL;
}

/* ---- calls ---- */

static struct exchange *exchange_create(struct gateway *g, struct MHD_Connection *c,
                                        const char *name)
{
    static const char scheme[] = "Bearer ";
    const char *authorization = header(c, MHD_HTTP_HEADER_AUTHORIZATION);
    bool has_token = authorization != NULL && strncmp(authorization, scheme, strlen(scheme)) == 0;
    struct exchange *x = MEM_NEW(struct exchange);
    x->gateway = g;
    x->refs = 1;
    x->task.run = start_call;
    x->name = mem_strdup(name);
    x->token = mem_strdup(has_token ? authorization + strlen(scheme) : "");
    char host[INET6_ADDRSTRLEN] = "";
    uint16_t port = address_text(
        MHD_get_connection_info(c, MHD_CONNECTION_INFO_CLIENT_ADDRESS)->client_addr, host);
    bool is_v6 = strchr(host, ':') != NULL;
    (void)snprintf(x->client, sizeof(x->client), "%s%s%s:%u", is_v6 ? "[" : "", host,
                   is_v6 ? "]" : "", port);
    return x;
}

static bool post(struct gateway *g, struct MHD_Connection *c, struct exchange *x)
{
    pthread_mutex_lock(&g->lock);
    x->is_posted = !g->is_paused && g->call_count < CALLS_MAX;
    if (x->is_posted) {
        x->refs++;
        x->suspended = c;
        MHD_suspend_connection(c);
        list_push_back(&g->calls, &x->link);
        g->call_count++;
        loop_post(g->loop, &x->task);
    }
    pthread_mutex_unlock(&g->lock);
    return x->is_posted;
}

static enum MHD_Result continue_call(struct gateway *g, struct MHD_Connection *c,
                                     struct exchange *x, const char *upload, size_t *upload_size)
{
    if (*upload_size > 0) {
        if (*upload_size > BODY_MAX - x->body.len) {
            return MHD_NO; /* It had announced no length. */
        }
        if (!x->is_long && !x->is_refused && x->body.len + *upload_size > BODY_SHORT) {
            x->is_long = g->long_bodies < LONG_BODIES_MAX; /* Only this thread adds to it. */
            x->is_refused = !x->is_long;
            g->long_bodies += x->is_long;
        }
        /* Nobody has logged in yet, so these bodies must not take the memory of those who have. */
        size_t len = x->body.len + *upload_size;
        x->is_refused |= len > x->body.cap && len > INCOMING_SMALL &&
                         (incoming_is_crowded(&x->claim) || !incoming_admits(&x->claim, len));
        buf_put(&x->body, upload, x->is_refused ? 0 : *upload_size);
        incoming_hold(&x->claim, x->body.cap);
        *upload_size = 0;
        return MHD_YES;
    }
    if (!x->is_posted) {
        return !x->is_refused && post(g, c, x) ? MHD_YES
                                               : refuse(c, MHD_HTTP_SERVICE_UNAVAILABLE,
                                                        "The node is stopping, has too many "
                                                        "console calls, or is short of memory.\n");
    }
    unsigned code = atomic_load(&x->code);
    return code != 0 ? respond(c, code, "application/json", buf_slice(&x->answer))
                     : refuse(c, MHD_HTTP_SERVICE_UNAVAILABLE,
                              "The node closed its HTTP port before the call had ended.\n");
}

bool gateway_serves(const char *url)
{
    return strcmp(url, "/") == 0 || text_has_prefix(url, API_PREFIX) ||
           text_has_prefix(url, ASSET_PREFIX);
}

enum MHD_Result gateway_handle(struct gateway *g, struct MHD_Connection *c, const char *url,
                               const char *method, const char *upload, size_t *upload_size,
                               void **state)
{
    if (*state != NULL) {
        return continue_call(g, c, *state, upload, upload_size);
    }
    bool is_call = text_has_prefix(url, API_PREFIX);
    const char *why = objection(g, c, is_call);
    if (why != NULL) {
        return refuse(c, MHD_HTTP_FORBIDDEN, why);
    }
    if (strcmp(method, is_call ? MHD_HTTP_METHOD_POST : MHD_HTTP_METHOD_GET) != 0) {
        return refuse(c, MHD_HTTP_METHOD_NOT_ALLOWED, is_call ? "only POST\n" : "only GET\n");
    }
    if (!is_call) {
        return serve_asset(c, strcmp(url, "/") == 0 ? "index.html" : url + strlen(ASSET_PREFIX));
    }
    const char *length = header(c, MHD_HTTP_HEADER_CONTENT_LENGTH);
    if (length != NULL && strtoull(length, NULL, 10) > BODY_MAX) {
        return refuse(c, 413, "A call may have 1 MB. Run longer scripts with psql or sherd sql.\n");
    }
    *state = exchange_create(g, c, url + strlen(API_PREFIX));
    return MHD_YES;
}

void gateway_completed(void *unused, struct MHD_Connection *c, void **state,
                       enum MHD_RequestTerminationCode why)
{
    (void)unused;
    (void)c;
    (void)why;
    if (*state != NULL) {
        unref(*state);
        *state = NULL;
    }
}
