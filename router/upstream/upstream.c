/*
 * See upstream.h. Bytes arrive in `incoming` whenever the loop runs, and move to `taken` only when the
 * fiber asks for the next message. So a message stays where it is while the fiber parks.
 */
#include "upstream.h"

#include "conninfo.h"

#include "base/mem.h"
#include "base/order.h"
#include "base/scoped.h"
#include "base/tcp.h"
#include "base/tls/client.h"
#include "base/turn.h"
#include "catalog/passwords/scram.h"
#include "sql/types.h"

#include <openssl/evp.h>

#include <stdlib.h>

enum {
    HEAD_BYTES = 5, /* the type and the length of a message */
    READ_AHEAD_BYTES = 4 << 20,
    LOGIN_MESSAGE_BYTES_MAX = 1 << 16,
    MESSAGE_BYTES_MAX = 1 << 30,
    PATIENCE_MS = 86400000,
    RACE_PERIOD_MS = 1000, /* in which each host of a site is tried */
    PROTOCOL_3 = 3 << 16,
    CANCEL_REQUEST = 80877102,
    SSL_REQUEST = 80877103,
    OLDEST_VERSION = 13,
    MD5_BYTES = 16,
};

enum auth_request {
    AUTH_OK = 0,
    AUTH_CLEARTEXT = 3,
    AUTH_MD5 = 5,
    AUTH_SASL = 10,
    AUTH_SASL_CONTINUE = 11,
    AUTH_SASL_FINAL = 12,
};

struct upstream {
    struct loop *loop;
    struct tcp *tcp;
    struct tls *tls;
    struct fiber *waiter;
    struct timer timer;
    struct status *broken; /* why no more bytes will come */
    struct buf incoming, taken;
    size_t at; /* in `taken`: the next message */
    bool is_paused;
    uint64_t heard_ns, patience_ms;
    bool is_logged_in, is_sherd, is_standby, is_idle;
    int version;
    int host;                     /* its index in the connection string */
    uint64_t cancel_key;          /* the process id and the secret */
    upstream_notice_fn on_notice; /* or NULL */
    void *notice_ctx;
};

struct message {
    uint8_t type;
    struct reader body;
};

/* ---- bytes ---- */

static void wake(struct upstream *u)
{
    if (u->waiter != NULL) {
        fiber_wake(u->waiter);
    }
}

static void on_timer(struct timer *t)
{
    wake(CONTAINER_OF(t, struct upstream, timer));
}

static void on_read(void *ctx, struct slice bytes)
{
    struct upstream *u = ctx;
    buf_put_slice(&u->incoming, bytes);
    if (u->incoming.len >= READ_AHEAD_BYTES && !u->is_paused) {
        u->is_paused = true;
        tcp_pause(u->tcp);
    }
    wake(u);
}

static void on_closed(void *ctx, struct status *st)
{
    struct upstream *u = ctx;
    u->broken = status_sql(UNAVAILABLE, "08006", "the connection to the source has ended%s%s",
                           st != NULL ? ": " : "", st != NULL ? st->message : "");
    status_free(st);
    wake(u);
}

static void on_connected(void *ctx, struct status *st, struct tcp *stream)
{
    struct upstream *u = ctx;
    u->broken = st;
    u->tcp = stream;
    wake(u);
}

static struct status *park_until(struct fiber *f, struct upstream *u, uint64_t until_ns)
{
    uint64_t now_ns = loop_clock_ns(u->loop);
    timer_start(u->loop, &u->timer, until_ns > now_ns ? until_ns - now_ns : 0);
    u->waiter = f;
    struct status *st = fiber_park(f);
    u->waiter = NULL;
    timer_stop(&u->timer);
    return st;
}

static void take_incoming(struct upstream *u)
{
    size_t left = u->taken.len - u->at;
    if (left > 0 && u->at > 0) {
        memmove(u->taken.data, u->taken.data + u->at, left);
    }
    u->taken.len = left;
    u->at = 0;
    buf_put_slice(&u->taken, buf_slice(&u->incoming));
    buf_clear(&u->incoming);
    u->heard_ns = loop_clock_ns(u->loop);
    if (u->is_paused) {
        u->is_paused = false;
        tcp_resume(u->tcp);
    }
}

/* Waits until `taken` has so many unread bytes, or until the time has come. */
static struct status *await_bytes(struct fiber *f, struct upstream *u, size_t count,
                                  uint64_t until_ns)
{
    while (u->taken.len - u->at < count) {
        uint64_t now_ns = loop_clock_ns(u->loop), end_ns = u->heard_ns + ms_to_ns(u->patience_ms);
        if (u->incoming.len > 0) {
            take_incoming(u);
        } else if (u->broken != NULL) {
            return status_copy(u->broken);
        } else if (now_ns >= until_ns) {
            return NULL;
        } else if (now_ns >= end_ns) {
            return status_sql(UNAVAILABLE, "08006", "the source has not answered for %d s",
                              (int)(u->patience_ms / 1000));
        } else {
            TRY(park_until(f, u, until_ns < end_ns ? until_ns : end_ns));
        }
    }
    return NULL;
}

/* ---- messages ---- */

struct status *upstream_garbled(const char *what)
{
    return status_sql(INVALID, "08P01", "the source has sent %s", what);
}

struct status *upstream_await(struct fiber *f, struct upstream *u, uint64_t until_ns,
                              bool *out_is_ready)
{
    *out_is_ready = false;
    TRY(await_bytes(f, u, HEAD_BYTES, until_ns));
    if (u->taken.len - u->at < HEAD_BYTES) {
        return NULL;
    }
    size_t len = get_u32(u->taken.data + u->at + 1);
    if (len < 4 || len > (u->is_logged_in ? MESSAGE_BYTES_MAX : LOGIN_MESSAGE_BYTES_MAX)) {
        return upstream_garbled("a message of an invalid length");
    }
    TRY(await_bytes(f, u, len + 1, until_ns));
    *out_is_ready = u->taken.len - u->at > len;
    return NULL;
}

static void note_parameter(struct upstream *u, struct reader *r)
{
    const char *name = read_cstr(r), *value = read_cstr(r);
    if (strcmp(name, "server_version") == 0) {
        u->version = (int)strtol(value, NULL, 10);
        u->is_sherd = strstr(value, "(sherd ") != NULL;
    } else if (strcmp(name, "in_hot_standby") == 0) {
        u->is_standby = strcmp(value, "on") == 0;
    }
}

/* The fields of an error or a notice, by their kinds. */
static void read_fields(struct reader *r, const char *fields[UINT8_MAX + 1])
{
    for (uint8_t kind = read_u8(r); kind != 0; kind = read_u8(r)) {
        const char *text = read_cstr(r);
        fields[kind] = status_consume(type_check_text(slice_str(text))) ? fields[kind] : text;
    }
}

void upstream_on_notice(struct upstream *u, upstream_notice_fn fn, void *ctx)
{
    u->on_notice = fn;
    u->notice_ctx = ctx;
}

static struct status *report_notice(const struct upstream *u, struct reader *r)
{
    const char *fields[UINT8_MAX + 1] = {['M'] = "", ['W'] = "", ['R'] = ""};
    read_fields(r, fields);
    return u->on_notice(u->notice_ctx,
                        (struct upstream_notice){fields['M'], fields['W'], fields['R']});
}

/* Notices and parameters are not returned. */
static struct status *receive(struct fiber *f, struct upstream *u, struct message *out)
{
    do {
        bool is_ready = false;
        TRY(upstream_await(f, u, UINT64_MAX, &is_ready));
        const uint8_t *head = u->taken.data + u->at;
        size_t len = get_u32(head + 1);
        out->type = head[0];
        u->is_idle = out->type == 'Z';
        reader_init(&out->body, slice_make(head + HEAD_BYTES, len - 4));
        u->at += len + 1;
        if (out->type == 'S') {
            note_parameter(u, &out->body);
        } else if (out->type == 'N' && u->on_notice != NULL) {
            TRY(report_notice(u, &out->body));
        }
    } while (out->type == 'N' || out->type == 'S');
    return NULL;
}

/* type 0: a message of the startup, which has none. */
static void send_message(struct upstream *u, uint8_t type, struct slice body)
{
    SCOPED_BUF(m);
    buf_put(&m, &type, type != 0);
    buf_put_u32(&m, (uint32_t)body.len + 4);
    buf_put_slice(&m, body);
    if (u->broken == NULL) {
        tcp_write(u->tcp, buf_slice(&m));
    }
}

static void send_text(struct upstream *u, uint8_t type, const char *text)
{
    u->heard_ns = loop_clock_ns(u->loop);
    u->is_idle = false;
    send_message(u, type, slice_make(text, strlen(text) + 1));
}

/* Lost connections, conflicts, exhausted resources, a shutdown, a slot or lock that is in use, and a
 * snapshot that the source has not kept. */
static bool will_pass(const char *sqlstate)
{
    static const char *const prefixes[] = {"080", "40", "53", "57", "55006", "55P03", "72000"};
    for (size_t i = 0; i < sizeof(prefixes) / sizeof(*prefixes); i++) {
        if (strncmp(sqlstate, prefixes[i], strlen(prefixes[i])) == 0) {
            return true;
        }
    }
    return false;
}

static struct status *error_of(struct message *m)
{
    const char *fields[UINT8_MAX + 1] = {['M'] = "an error without a readable message"};
    read_fields(&m->body, fields);
    const char *sqlstate = fields['C'] != NULL && strlen(fields['C']) == 5 ? fields['C'] : "08P01";
    struct status *st = status_sql(INVALID, sqlstate, "the source reports: %s", fields['M']);
    st->code = will_pass(sqlstate) ? STATUS_UNAVAILABLE : STATUS_INVALID;
    st = fields['D'] != NULL ? status_detail(st, "%s", fields['D']) : st;
    if (fields['R'] != NULL && strcmp(fields['R'], "check_enable_rls") == 0) {
        /* PostgreSQL's own hint would let the application see all rows too. */
        fields['H'] =
            "Let the subscription log in as a role that has BYPASSRLS, owns nothing and is not "
            "the application's. Use ALTER SUBSCRIPTION ... CONNECTION, or in a migration run "
            "\"sherd migrate start\" as that role.";
    }
    return fields['H'] != NULL ? status_hint(st, "%s", fields['H']) : st;
}

/* ---- logging in ---- */

struct login {
    struct upstream *u;
    const struct conninfo *info;
    struct scram *scram;
    bool is_bound, is_proven; /* SCRAM uses the channel binding; the server's signature was right */
    struct slice challenge;   /* these three are for the thread that computes the proof */
    struct buf answer;
    struct status *st;
};

static struct status *refuse(const char *why)
{
    return status_sql(DENIED, "08001", "%s", why);
}

static struct status *secure(struct fiber *f, struct upstream *u, const struct conninfo *c,
                             const char *host)
{
    uint8_t request[4];
    set_u32(request, SSL_REQUEST);
    send_message(u, 0, slice_make(request, sizeof(request)));
    TRY(await_bytes(f, u, 1, UINT64_MAX));
    uint8_t answer = u->taken.data[u->at++];
    if (answer == 'N') {
        return c->ssl_mode == SSL_PREFER ? NULL : refuse("it does not offer TLS");
    }
    if (answer != 'S' || u->at != u->taken.len || u->broken != NULL) {
        return upstream_garbled("an invalid answer to the request for TLS");
    }
    struct tls_client_options o = {.host = host,
                                   .ca_path = c->sslrootcert,
                                   .checks_host = c->ssl_mode == SSL_VERIFY_FULL,
                                   .cert_path = c->sslcert,
                                   .key_path = c->sslkey};
    TRY(tls_for_client(&o, &u->tls));
    tcp_secure(u->tcp, u->tls, TLS_TO_NODE, 0);
    return NULL;
}

static void put_parameter(struct buf *b, const char *name, const char *value)
{
    if (value != NULL) {
        buf_put_cstr(b, name);
        buf_put_cstr(b, value);
    }
}

/* Without row_security = off, a policy would hide rows from the first copy in silence. */
static void send_startup(struct upstream *u, const struct conninfo *c, const char *name,
                         enum upstream_kind kind)
{
    static const char *const fixed[][2] = {
        {"client_encoding", "UTF8"},
        {"DateStyle", "ISO"},
        {"IntervalStyle", "postgres"},
        {"TimeZone", "UTC"},
        {"extra_float_digits", "3"},
        {"bytea_output", "hex"},
        {"lc_monetary", "C"},
        {"standard_conforming_strings", "on"},
        {"search_path", "pg_catalog"},
        {"row_security", "off"},
        {"statement_timeout", "0"},
        {"lock_timeout", "0"},
        {"idle_in_transaction_session_timeout", "0"},
    };
    SCOPED_BUF(b);
    buf_put_u32(&b, PROTOCOL_3);
    put_parameter(&b, "user", c->user);
    put_parameter(&b, "database", c->dbname);
    put_parameter(&b, "replication", kind != UPSTREAM_SQL ? "database" : NULL);
    put_parameter(&b, "application_name", c->application_name != NULL ? c->application_name : name);
    put_parameter(&b, "options", c->options);
    for (size_t i = 0; i < sizeof(fixed) / sizeof(*fixed); i++) {
        put_parameter(&b, fixed[i][0], fixed[i][1]);
    }
    buf_put_u8(&b, 0);
    send_message(u, 0, buf_slice(&b));
}

/* Replaces the bytes with their MD5 hash in hexadecimal. */
static bool hash_md5(struct buf *io)
{
    uint8_t digest[MD5_BYTES] = {0};
    bool is_done = EVP_Digest(io->data, io->len, digest, NULL, EVP_md5(), NULL) == 1;
    buf_clear(io);
    for (int i = 0; i < MD5_BYTES; i++) {
        buf_printf(io, "%02x", digest[i]);
    }
    return is_done;
}

static struct status *answer_md5(struct login *l, struct slice salt)
{
    SCOPED_BUF(hash);
    buf_printf(&hash, "%s%s", l->info->password, l->info->user);
    bool is_done = hash_md5(&hash);
    buf_put_slice(&hash, salt);
    if (!is_done || !hash_md5(&hash)) {
        return refuse("it asks for MD5, which OpenSSL does not allow here");
    }
    buf_printf(&l->answer, "md5%.*s%c", (int)hash.len, (const char *)hash.data, 0);
    return NULL;
}

static struct status *begin_scram(struct login *l, struct reader *mechanisms)
{
    const struct tls_facts *tls = tcp_tls(l->u->tcp);
    bool can_bind = tls != NULL && l->info->binding != BINDING_DISABLE && tls->binding_len > 0;
    bool has_plain = false;
    for (const char *m = read_cstr(mechanisms); m[0] != '\0'; m = read_cstr(mechanisms)) {
        has_plain |= strcmp(m, "SCRAM-SHA-256") == 0;
        l->is_bound |= can_bind && strcmp(m, "SCRAM-SHA-256-PLUS") == 0;
    }
    if (!l->is_bound && (!has_plain || l->info->binding == BINDING_REQUIRE)) {
        return refuse("it does not offer the required kind of SCRAM");
    }
    SCOPED_BUF(first);
    struct slice binding = can_bind ? slice_make(tls->binding, tls->binding_len) : slice_str("");
    l->scram = scram_client_first(binding, l->is_bound, &first);
    buf_put_cstr(&l->answer, l->is_bound ? "SCRAM-SHA-256-PLUS" : "SCRAM-SHA-256");
    buf_put_u32(&l->answer, (uint32_t)first.len);
    buf_put_slice(&l->answer, buf_slice(&first));
    return NULL;
}

static void prove(void *arg)
{
    struct login *l = arg;
    l->st = scram_client_final(l->scram, slice_str(l->info->password), l->challenge, &l->answer);
}

static struct status *continue_scram(struct fiber *f, struct login *l, uint32_t request,
                                     struct reader *r)
{
    l->challenge = read_raw(r, reader_left(r));
    if (request == AUTH_SASL_CONTINUE) {
        turn_on_thread(f, prove, l);
        return l->st;
    }
    l->is_proven = request == AUTH_SASL_FINAL && scram_client_accepts(l->scram, l->challenge);
    return l->is_proven ? NULL : refuse("it has not proven that it knows the password");
}

/* Leaves the answer, if the request has one, in l->answer. */
static struct status *authenticate(struct fiber *f, struct login *l, struct reader *r)
{
    uint32_t request = read_u32(r);
    if (l->scram != NULL && !(l->is_proven && request == AUTH_OK)) {
        return continue_scram(f, l, request, r);
    }
    if (request != AUTH_SASL && l->info->binding == BINDING_REQUIRE && !l->is_bound) {
        return refuse("it does not use channel binding");
    }
    if (request == AUTH_OK) {
        l->u->is_logged_in = true;
        return NULL;
    }
    if (request != AUTH_CLEARTEXT && request != AUTH_MD5 && request != AUTH_SASL) {
        return refuse("it asks for a kind of authentication that is not supported");
    }
    if (l->info->password == NULL) {
        return refuse("it asks for a password, and the connection string has none");
    }
    if (request == AUTH_CLEARTEXT) {
        buf_put_cstr(&l->answer, l->info->password);
        return NULL;
    }
    return request == AUTH_MD5 ? answer_md5(l, read_raw(r, 4)) : begin_scram(l, r);
}

static struct status *log_in(struct fiber *f, struct login *l)
{
    for (;;) {
        struct message m;
        TRY(receive(f, l->u, &m));
        if (m.type == 'E') {
            return error_of(&m);
        }
        if (l->u->is_logged_in && m.type == 'Z') {
            return NULL;
        }
        if (m.type != (l->u->is_logged_in ? 'K' : 'R')) {
            return upstream_garbled("an unexpected message during the login");
        }
        if (m.type == 'K') {
            l->u->cancel_key = read_u64(&m.body);
        }
        buf_clear(&l->answer);
        TRY(m.type == 'R' ? authenticate(f, l, &m.body) : NULL);
        if (l->answer.len > 0) {
            send_message(l->u, 'p', buf_slice(&l->answer));
        }
    }
}

static struct status *dial(struct fiber *f, struct upstream *u, const struct conninfo_host *h)
{
    struct tcp_connect *attempt =
        tcp_connect(u->loop, h->address, h->port, ms_to_ns(u->patience_ms), on_connected, u);
    struct status *st = NULL;
    while (st == NULL && u->tcp == NULL && u->broken == NULL) {
        u->waiter = f;
        st = fiber_park(f);
        u->waiter = NULL;
    }
    if (u->tcp != NULL) {
        u->heard_ns = loop_clock_ns(u->loop);
        tcp_start(u->tcp, on_read, on_closed, u);
    } else if (u->broken == NULL) {
        tcp_connect_cancel(attempt);
    } else if (st == NULL) {
        st = status_sql(UNAVAILABLE, "08001", "%s", u->broken->message);
    }
    return st;
}

static struct upstream *upstream_new(struct fiber *f, const struct conninfo *c, int host)
{
    struct upstream *u = MEM_NEW(struct upstream);
    u->loop = fiber_loop(f);
    u->timer.fire = on_timer;
    u->patience_ms = c->connect_timeout_ms;
    u->host = host;
    return u;
}

static struct status *reach(struct fiber *f, struct upstream *u, const struct conninfo *c)
{
    const struct conninfo_host *h = &c->hosts[u->host];
    TRY(dial(f, u, h));
    tcp_set_liveness(u->tcp, c->liveness);
    return c->ssl_mode != SSL_DISABLE ? secure(f, u, c, h->name) : NULL;
}

static struct status *open_at(struct fiber *f, struct upstream *u, const struct conninfo *c,
                              const char *name, enum upstream_kind kind)
{
    TRY(reach(f, u, c));
    send_startup(u, c, name, kind);
    struct login l = {.u = u, .info = c};
    struct status *st = log_in(f, &l);
    scram_destroy(l.scram);
    buf_deinit(&l.answer);
    TRY(st);
    if (u->version < OLDEST_VERSION) {
        return refuse("it is older than PostgreSQL 13");
    }
    if (u->is_standby && c->needs_primary) {
        return refuse("it is a standby");
    }
    SCOPED_ARENA(a);
    u->patience_ms = PATIENCE_MS;
    return u->version >= 17 ? upstream_query(f, u, a, "SET transaction_timeout = 0", 0, NULL)
                            : NULL;
}

/* Sets *out only if it succeeds. An error is UNAVAILABLE, unless the fiber has to stop. */
static struct status *open_host(struct fiber *f, const struct conninfo *c, int host,
                                const char *name, enum upstream_kind kind, struct upstream **out)
{
    struct upstream *u = upstream_new(f, c, host);
    struct status *st = open_at(f, u, c, name, kind);
    if (st == NULL) {
        *out = u;
        return NULL;
    }
    upstream_close(u);
    if (status_is(st, STATUS_CANCELLED) || status_is(st, STATUS_TIMEOUT)) {
        return st;
    }
    st = status_wrap(st, "could not connect to the %s at \"%s\", port %u",
                     kind == UPSTREAM_SITE ? "other site" : "source", c->hosts[host].name,
                     c->hosts[host].port);
    st->code = STATUS_UNAVAILABLE; /* An operator may mend it on the source. */
    return st;
}

/* Overlapping attempts to connect to a site, with one fiber for each host. */
struct race {
    const struct conninfo *info;
    const char *name;
    int first_host;
    int started, failed;                      /* numbers of hosts */
    struct fiber *fibers[CONNINFO_HOSTS_MAX]; /* those that run, in the order of their start */
    struct cond news;                         /* of a login, or of a host's first failure */
    bool is_over;
    struct upstream *winner;
    struct status *error; /* of the last host in that order */
};

/* It goes on after a failure, since its host may come up while a silent one prolongs the race. */
static void race_host(struct fiber *f, void *arg)
{
    struct race *x = arg;
    int count = x->info->host_count;
    int place = x->started++;
    int host = (x->first_host + place) % count;
    struct upstream *u = NULL;
    x->fibers[place] = f;
    for (bool is_first = true; !x->is_over; is_first = false) {
        struct status *st = open_host(f, x->info, host, x->name, UPSTREAM_SITE, &u);
        if (st == NULL) {
            break;
        }
        if (is_first) {
            x->failed++;
            x->error = place == count - 1 ? status_copy(st) : x->error;
            cond_signal(&x->news);
        }
        status_free(st);
        if (status_consume(fiber_sleep(f, ms_to_ns(RACE_PERIOD_MS)))) {
            break;
        }
    }
    x->fibers[place] = NULL;
    if (u != NULL && x->winner == NULL) {
        x->winner = u;
        cond_signal(&x->news);
    } else {
        upstream_close(u);
    }
}

/* Starts the next host when one fails, or when the last has had its share of RACE_PERIOD_MS.
 * Returns at the first login, or when each host has failed once. */
static struct status *run_race(struct fiber *f, struct race *x, struct fan *fan)
{
    int count = x->info->host_count;
    for (int i = 0; i < count && x->winner == NULL; i++) {
        fan_spawn(f, fan, FIBER_STACK_SMALL, race_host, x);
        uint64_t next_ns =
            loop_clock_ns(fiber_loop(f)) + ms_to_ns(RACE_PERIOD_MS) / (uint64_t)count;
        uint64_t deadline = fiber_set_deadline(f, earlier_time(fiber_deadline(f), next_ns));
        status_free(cond_wait(f, &x->news));
        fiber_set_deadline(f, deadline);
        TRY(fiber_check(f));
    }
    while (x->winner == NULL && x->failed < count) {
        TRY(cond_wait(f, &x->news));
    }
    return x->winner != NULL ? NULL : status_copy(x->error);
}

/* A restarted primary waits only seconds to hear of a promotion, so no host may delay the others. */
static struct status *open_site(struct fiber *f, const struct conninfo *c, const char *name,
                                struct upstream **out)
{
    struct race x = {.info = c, .name = name};
    struct fan fan;
    x.first_host = (int)loop_random_below(fiber_loop(f), (uint64_t)c->host_count);
    cond_init(&x.news);
    fan_init(&fan);
    struct status *st = run_race(f, &x, &fan);
    x.is_over = true;
    for (int i = 0; i < x.started; i++) {
        if (x.fibers[i] != NULL) {
            fiber_cancel(x.fibers[i]);
        }
    }
    fan_wait(f, &fan);
    status_free(x.error);
    if (st != NULL) {
        upstream_close(x.winner);
        return st;
    }
    *out = x.winner;
    return NULL;
}

struct status *upstream_open(struct fiber *f, const char *conninfo, const char *name,
                             enum upstream_kind kind, struct upstream **out)
{
    SCOPED_ARENA(a);
    struct conninfo c;
    TRY(conninfo_parse(a, conninfo, &c));
    if (kind == UPSTREAM_SITE) {
        c.dbname = c.has_dbname ? c.dbname : "postgres";
        return open_site(f, &c, name, out);
    }
    struct status *st = open_host(f, &c, 0, name, kind, out);
    for (int i = 1; i < c.host_count && status_is(st, STATUS_UNAVAILABLE); i++) {
        status_free(st);
        st = open_host(f, &c, i, name, kind, out);
    }
    return st;
}

void upstream_close(struct upstream *u)
{
    if (u == NULL) {
        return;
    }
    if (u->is_logged_in) {
        send_message(u, 'X', slice_str(""));
    }
    if (u->tcp != NULL) {
        tcp_close(u->tcp);
    }
    tls_destroy(u->tls);
    status_free(u->broken);
    buf_deinit(&u->incoming);
    buf_deinit(&u->taken);
    mem_free(u);
}

int upstream_version(const struct upstream *u)
{
    return u->version;
}

bool upstream_is_sherd(const struct upstream *u)
{
    return u->is_sherd;
}

void upstream_set_patience(struct upstream *u, uint64_t ms)
{
    u->patience_ms = ms;
}

/* ---- queries ---- */

static struct status *take_row(struct arena *a, struct reader *r, int columns,
                               struct upstream_rows *out)
{
    int count = read_u16(r);
    TRY(arena_reserve(a, reader_left(r) + ((size_t)count * 32)));
    TRY(ARENA_ROOM(a, out));
    const char **row = out->v[out->n++] = ARENA_ARRAY(a, const char *, count + 1);
    for (int i = 0; i < count; i++) {
        uint32_t len = read_u32(r);
        struct slice value = read_raw(r, len == UINT32_MAX ? 0 : len);
        TRY(type_check_text(value));
        row[i] = arena_strndup(a, value.data, value.len);
    }
    return reader_ok(r) && count >= columns ? NULL : upstream_garbled("a malformed row");
}

/* Reads up to ReadyForQuery. Takes `error`, the source's so far, which may be NULL. */
static struct status *finish(struct fiber *f, struct upstream *u, struct status *error,
                             struct arena *a, int columns, struct upstream_rows *out)
{
    for (;;) {
        struct message m = {0};
        struct status *st = receive(f, u, &m);
        if (st == NULL && m.type == 'D' && out != NULL) {
            st = take_row(a, &m.body, columns, out);
        } else if (st == NULL && m.type == 'E' && error == NULL) {
            error = error_of(&m);
        }
        if (st != NULL && error != NULL) { /* A fatal error is followed by the end. */
            status_free(st);
            return error;
        }
        if (st != NULL || m.type == 'Z') {
            return st != NULL ? st : error;
        }
    }
}

struct status *upstream_query(struct fiber *f, struct upstream *u, struct arena *a, const char *sql,
                              int columns, struct upstream_rows *out)
{
    if (out != NULL) {
        *out = (struct upstream_rows){0};
    }
    send_text(u, 'Q', sql);
    return finish(f, u, NULL, a, columns, out);
}

struct status *upstream_row(struct fiber *f, struct upstream *u, struct arena *a, const char *sql,
                            int columns, const char ***out)
{
    struct upstream_rows rows;
    TRY(upstream_query(f, u, a, sql, columns, &rows));
    if (rows.n != 1) {
        return upstream_garbled("an unexpected number of rows");
    }
    *out = rows.v[0];
    return NULL;
}

bool upstream_is_idle(const struct upstream *u)
{
    return u->is_idle;
}

struct status *upstream_cancel(struct fiber *f, struct upstream *u, const char *conninfo)
{
    SCOPED_ARENA(a);
    SCOPED_BUF(request);
    SCOPED_UPSTREAM(second);
    struct conninfo c;
    TRY(conninfo_parse(a, conninfo, &c));
    second = upstream_new(f, &c, u->host);
    TRY(reach(f, second, &c));
    buf_put_u32(&request, CANCEL_REQUEST);
    buf_put_u64(&request, u->cancel_key);
    send_message(second, 0, buf_slice(&request));
    return finish(f, u, NULL, NULL, 0, NULL);
}

struct status *upstream_copy_begin(struct fiber *f, struct upstream *u, const char *sql)
{
    struct message m;
    send_text(u, 'Q', sql);
    TRY(receive(f, u, &m));
    if (m.type == 'E') {
        return error_of(&m);
    }
    return m.type == 'H' || m.type == 'W' ? NULL : upstream_garbled("no COPY data");
}

struct status *upstream_copy_read(struct fiber *f, struct upstream *u, struct slice *out)
{
    struct message m;
    TRY(receive(f, u, &m));
    switch (m.type) {
    case 'd':
        *out = read_raw(&m.body, reader_left(&m.body));
        return NULL;
    case 'E':
        return error_of(&m);
    case 'c':
        *out = slice_make(NULL, 0);
        return finish(f, u, NULL, NULL, 0, NULL);
    case 'C': /* PostgreSQL ends a replication stream so when it shuts down. */
        return status_sql(UNAVAILABLE, "08006", "the source has ended the stream");
    default:
        return upstream_garbled("an unexpected message in the place of COPY data");
    }
}

void upstream_copy_write(struct upstream *u, struct slice data)
{
    send_message(u, 'd', data);
}
