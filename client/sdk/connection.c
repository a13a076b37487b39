/* The life of a connection, and what a program does with it apart from statements. */
#include "internal.h"

#include "base/check.h"
#include "base/release.h"
#include "base/scoped.h"

#include <errno.h>
#include <string.h>

#define CANCEL_TIMEOUT_MS 5000

const char *sherd_version(void)
{
    return release_version;
}

struct status *connection_create(struct cluster *k, sherd_pool *pool, sherd_connection **out)
{
    struct grpc_poller *poller = grpc_poller_create();
    struct status *st = keepalive_add();
    if (st != NULL) {
        grpc_poller_destroy(poller);
        return st;
    }
    sherd_connection *c = MEM_NEW(sherd_connection);
    c->cluster = k;
    c->pool = pool;
    c->poller = poller;
    c->address = "";
    c->may_reconnect = c->is_unused = true;
    c->transaction = SHERD_IDLE;
    pthread_mutex_init(&c->lock, NULL);
    list_head_init(&c->link);
    list_head_init(&c->prepared);
    list_head_init(&c->ahead);
    list_head_init(&c->waiting);
    list_head_init(&c->notifications);
    state_clear(c);
    while (!k->options.connect_later && !session_ensure(c, &st)) {
        (void)session_wait(c, -1);
    }
    if (st != NULL) {
        connection_destroy(c);
        return st;
    }
    *out = c;
    return NULL;
}

/* The next call opens a session without any state. */
static void start_afresh(sherd_connection *c)
{
    while (c->sent != NULL) {
        result_destroy(c->sent);
    }
    session_drop(c, false);
    state_clear(c);
    status_free(c->loss);
    c->loss = NULL;
    c->is_lost = c->has_had_session = c->has_listened = false;
    while (!list_is_empty(&c->notifications)) {
        mem_free(LIST_ITEM(list_pop_front(&c->notifications), struct notification, link));
    }
}

void connection_destroy(sherd_connection *c)
{
    ASSERT_MSG(c->call == NULL || c->sent != NULL, "a result is still open");
    start_afresh(c);
    keepalive_remove();
    grpc_poller_destroy(c->poller);
    while (!list_is_empty(&c->prepared)) {
        arena_destroy(LIST_ITEM(list_pop_front(&c->prepared), struct prepared, link)->arena);
    }
    mem_free(c->notification);
    status_free(c->ended);
    arena_destroy(c->state_arena);
    pthread_mutex_destroy(&c->lock);
    mem_free(c);
}

struct status *connection_check_free(const sherd_connection *c)
{
    TRY(error_if_forked());
    if (c->call == NULL) {
        return NULL;
    }
    return status_hint(status_sql(INVALID, "55006", "a result of this connection is still open"),
                       c->sent != NULL ? "Call sherd_poll() until it gives the result."
                                       : "Free it with sherd_result_free() first.");
}

sherd_error *sherd_connect(const struct sherd_options *options, sherd_connection **out_connection)
{
    struct cluster *k = NULL;
    struct status *st = cluster_create(options, &k);
    if (st == NULL && (st = connection_create(k, NULL, out_connection)) != NULL) {
        cluster_destroy(k);
    }
    return to_error(st);
}

void sherd_disconnect(sherd_connection *c)
{
    if (c == NULL || grpc_sync_is_forked()) {
        return;
    }
    if (c->pool != NULL) {
        sherd_pool_release(c->pool, c);
        return;
    }
    struct cluster *k = c->cluster;
    connection_destroy(c);
    cluster_destroy(k);
}

static struct status *clean_session(sherd_connection *c)
{
    TRY(to_status(sherd_rollback(c)));
    const char *sql = c->has_unknown_state ? "DISCARD ALL" : c->state->reset;
    return sql[0] != '\0' ? run_simple(c, sql, NULL) : NULL;
}

/* A session that cannot be cleaned is replaced. So is one whose notifications may be on their way. */
sherd_error *sherd_reset(sherd_connection *c)
{
    struct status *st = c->sent != NULL ? error_if_forked() : connection_check_free(c);
    if (st != NULL) {
        return to_error(st);
    }
    bool may_reconnect = c->may_reconnect;
    c->may_reconnect = false;
    if (status_consume(clean_session(c)) || c->session.node == NULL || c->has_listened ||
        c->state->n_unrestorable > 0 || c->loss != NULL) {
        start_afresh(c);
    }
    c->has_unknown_state = false;
    c->is_unused = true;
    c->may_reconnect = may_reconnect;
    return NULL;
}

const char *sherd_endpoint(const sherd_connection *c)
{
    return c->address;
}

const char *sherd_server_version(const sherd_connection *c)
{
    return c->server_version;
}

int sherd_is_connected(const sherd_connection *c)
{
    return c->session.node != NULL && !c->session.is_over;
}

void sherd_set_reconnect(sherd_connection *c, int is_on)
{
    c->may_reconnect = is_on != 0;
}

enum sherd_transaction sherd_transaction_state(const sherd_connection *c)
{
    return c->is_lost ? SHERD_IN_FAILED : c->transaction;
}

int sherd_descriptor(sherd_connection *c)
{
    if (grpc_sync_is_forked()) {
        errno = EBADF;
        return -1;
    }
    c->has_descriptor = true;
    return grpc_poller_descriptor(c->poller);
}

static struct status *await_notification(sherd_connection *c, int timeout_ms)
{
    TRY(error_if_forked());
    int64_t until_ms = (int64_t)clock_ms() + timeout_ms;
    bool has_progress = false;
    while (list_is_empty(&c->notifications)) {
        struct status *st = NULL;
        if (c->call == NULL && c->has_listened && session_ensure(c, &st) && st != NULL) {
            return st;
        }
        int64_t left_ms = until_ms - (int64_t)clock_ms();
        int wait_ms = timeout_ms < 0 ? -1 : left_ms > 0 ? (int)left_ms : 0;
        if (session_wait(c, wait_ms)) {
            has_progress = true;
        } else if (wait_ms == 0) {
            break;
        }
    }
    if (has_progress && c->sent != NULL) {
        grpc_poller_wake(c->poller); /* for sherd_poll() */
    }
    return NULL;
}

sherd_error *sherd_next_notification(sherd_connection *c, int timeout_ms,
                                     const struct sherd_notification **out_notification)
{
    struct status *st = await_notification(c, timeout_ms);
    if (st != NULL) {
        return to_error(st);
    }
    struct list *first = list_pop_front(&c->notifications);
    mem_free(c->notification);
    c->notification = first != NULL ? LIST_ITEM(first, struct notification, link) : NULL;
    *out_notification = first != NULL ? &c->notification->shown : NULL;
    if (first != NULL) {
        grpc_poller_wake(c->poller); /* More may be waiting. */
    }
    return NULL;
}

sherd_error *sherd_cancel(sherd_connection *c)
{
    if (grpc_sync_is_forked()) {
        return to_error(error_if_forked());
    }
    c->is_cancelled = true;
    pthread_mutex_lock(&c->lock);
    struct session s = {.node = c->session.node, .handle_len = c->session.handle_len};
    memcpy(s.handle, c->session.handle, s.handle_len);
    pthread_mutex_unlock(&c->lock);
    if (s.node == NULL) {
        return NULL;
    }
    SCOPED_ARENA(a);
    struct grpc_sync *rpc = cluster_dial(c->cluster, s.node, NULL);
    Sherd__V1__CancelRequest q = SHERD__V1__CANCEL_REQUEST__INIT;
    q.session = session_handle(&s);
    void *reply = NULL;
    struct status *st = grpc_sync_unary(rpc, SQL_METHOD("Cancel"), &q,
                                        &sherd__v1__cancel_reply__descriptor, a, CANCEL_TIMEOUT_MS, &reply);
    grpc_sync_destroy(rpc);
    return to_error(st);
}
