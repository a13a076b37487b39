/*
 * The listener: accepts connections, finds the one a cancel request means, ends all at shutdown.
 *
 * Sessions are counted by the router (connections_max). Sockets that have not logged in yet wait in a
 * lobby, so that a flood of them can neither take all descriptors nor keep others from logging in.
 */
#include "pgwire.h"

#include "base/log.h"
#include "base/mem.h"
#include "frontend_limits.h"
#include "router/refusal.h"

static void on_accept(void *ctx, struct tcp *tcp)
{
    conn_accept(ctx, tcp);
}

static struct status *listen_in(struct pgwire *pg, const char *dir)
{
    char *path = mem_printf("%s/.s.PGSQL.%u", dir, pgwire_port(pg));
    struct status *st = tcp_listen_local(pg->loop, path, on_accept, pg, &pg->local_listener);
    if (st == NULL) {
        LOGI("sql", "listening on the Unix socket \"%s\"", path);
    }
    mem_free(path);
    return st;
}

/* Unasked, it listens where libpq looks: Debian's folder, then that of PostgreSQL's own builds. Not
 * beside certificates or access rules, since a socket has neither TLS nor an address. */
static struct status *listen_locally(struct pgwire *pg, const struct config *c)
{
    if (c->socket_dir != NULL) {
        struct status *st = strcmp(c->socket_dir, "off") != 0 ? listen_in(pg, c->socket_dir) : NULL;
        return st != NULL ? status_wrap(st, "sql.socket_dir") : NULL;
    }
    static const char *const usual[] = {"/var/run/postgresql", "/tmp"};
    bool is_wanted = c->tls == NULL && c->rule_count == 0;
    for (size_t i = 0;
         is_wanted && pg->local_listener == NULL && i < sizeof(usual) / sizeof(*usual); i++) {
        struct status *st = listen_in(pg, usual[i]);
        if (st != NULL) {
            LOGI("sql", "%s", st->message);
            status_free(st);
        }
    }
    return NULL;
}

struct pgwire *pgwire_new(struct router *r)
{
    struct pgwire *pg = MEM_NEW(struct pgwire);
    pg->router = r;
    pg->loop = router_loop(r);
    pg->message_limit = ((size_t)router_config(r)->statement_mb << 20) + MESSAGE_SLACK_BYTES;
    if (pg->message_limit > MESSAGE_BYTES_MAX) {
        pg->message_limit = MESSAGE_BYTES_MAX;
    }
    list_head_init(&pg->conns);
    lobby_init(&pg->lobby);
    cond_init(&pg->conn_ended);
    pg->m_conns = metric_gauge("sherd_pg_connections", NULL, "open PostgreSQL connections");
    pg->m_accepted =
        metric_counter("sherd_pg_accepted_total", NULL, "PostgreSQL connections accepted");
    pg->m_refused = metric_counter("sherd_pg_refused_total", NULL,
                                   "PostgreSQL connections refused before login");
    pg->m_malformed = metric_counter("sherd_pg_malformed_total", NULL,
                                     "PostgreSQL connections ended for a protocol violation");
    pg->m_moves = metric_counter("sherd_sessions_moved_total", NULL,
                                 "Sessions that have moved to another loop");
    return pg;
}

struct status *pgwire_create(struct router *r, const char *host, uint16_t port, struct pgwire **out)
{
    struct pgwire *pg = pgwire_new(r);
    struct status *st = tcp_listen(pg->loop, host, port, on_accept, pg, &pg->listener);
    st = st != NULL ? st : listen_locally(pg, router_config(r));
    if (st != NULL) {
        tcp_listener_close(pg->listener);
        mem_free(pg);
        return st;
    }
    spread_begin(pg);
    *out = pg;
    return NULL;
}

uint16_t pgwire_port(const struct pgwire *pg)
{
    return tcp_listener_port(pg->listener);
}

void pgwire_set_refusal(struct pgwire *pg, const char *why)
{
    pg->refusal = why;
}

void pgwire_destroy(struct fiber *f, struct pgwire *pg)
{
    if (pg == NULL) {
        return;
    }
    pg->is_closing = true;
    spread_stop(pg);
    tcp_listener_close(pg->listener);
    tcp_listener_close(pg->local_listener);
    LIST_FOREACH_SAFE(it, tmp, &pg->conns)
    {
        conn_terminate(LIST_ITEM(it, struct conn, link),
                       status_sql(UNAVAILABLE, "57P01",
                                  "terminating connection due to administrator command"));
    }
    while (pg->conn_count > 0) {
        if (status_consume(cond_wait(f, &pg->conn_ended))) {
            fiber_cancel_clear(f); /* they borrow pg: wait for all */
        }
    }
    mem_free(pg);
}
