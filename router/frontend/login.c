/* See login.h. */
#include "login.h"

#include "base/audit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "base/tcp.h"
#include "catalog/acl.h"
#include "catalog/passwords/scram.h"
#include "catalog/site.h"
#include "login/admission.h"
#include "login/rules.h"
#include "router/migration.h"
#include "router/session.h"
#include "router_shared.h"

#include <xxhash.h>

#include <stdio.h>

#define NAME_BYTES 63
#define LINES 1024
#define DELAY_FIRST_MS 25u
#define DOUBLINGS_MAX 7
#define DELAY_MAX_MS (DELAY_FIRST_MS << DOUBLINGS_MAX)
#define SPACING_MS 100 /* between the answers to wrong passwords in a line that is longer than that */
#define WAIT_MAX_MS 10000
#define FORGET_MS 60000
#define US_BEFORE_2000 946684800000000

struct login_gate { /* made at the first wrong password; those that hash alike share a line */
    uint64_t seed;
    struct login_line {
        uint64_t hash; /* of who failed last */
        uint64_t free_ns;
        unsigned failures;
    } lines[LINES];
};

void login_host(const struct login *l, char out[LOGIN_HOST_BYTES])
{
    const char *host = l->client + (l->client[0] == '[');
    snprintf(out, LOGIN_HOST_BYTES, "%.*s", (int)strcspn(host, host == l->client ? ":" : "]"),
             host);
}

/* Which name is too long to exist, or NULL. It may be a token in the wrong field, and messages
 * repeat it. */
static const char *overlong_name(const struct login *l)
{
    if (strlen(l->user) > NAME_BYTES) {
        return "user";
    }
    return l->database != NULL && strlen(l->database) > NAME_BYTES ? "database" : NULL;
}

/* Names and reasons come from outside, so they make no lines. */
static void warn(const struct login *l, const char *message, const char *reason)
{
    const char *overlong = overlong_name(l);
    if (overlong != NULL) {
        LOGW("login", "from %s: the %s name is longer than %d bytes", l->client, overlong,
             NAME_BYTES);
        return;
    }
    char text[1000];
    snprintf(text, sizeof(text), "%.200s%s%s", message, reason != NULL ? ": " : "",
             reason != NULL ? reason : "");
    for (char *c = text; *c != '\0'; c++) {
        *c = (char)((unsigned char)*c < ' ' ? '?' : *c);
    }
    LOGW("login", "from %s: %s", l->client, text);
}

/* Only the log gets the reason, which may be NULL. */
static struct status *refused_for(struct router *r, const struct login *l, struct status *st,
                                  const char *reason)
{
    warn(l, st->message, reason);
    metric_add(r->m_logins_refused, 1);
    return st;
}

static struct status *refused(struct router *r, const struct login *l, struct status *st)
{
    return refused_for(r, l, st, NULL);
}

/* ---- the method ---- */

static bool is_certified(const struct login *l)
{
    return l->certified != NULL && strcmp(l->certified, l->user) == 0;
}

/* PostgreSQL lets an ordinary role subscribe only to a server that asks for the password. So the role
 * of a migration's way back, which always has one, is asked even where others are trusted. */
static bool needs_password(const struct config *cfg, const struct login *l)
{
    return config_asks_passwords(cfg) || is_migration_name(l->user) ||
           is_migration_trial_name(l->user);
}

static enum login_method method_of(const struct config *cfg, const struct config_rule *rule,
                                   const struct login *l)
{
    return rule != NULL             ? rule->method
           : cfg->rule_count > 0    ? LOGIN_REJECT
           : is_certified(l)        ? LOGIN_CERT
           : needs_password(cfg, l) ? LOGIN_SCRAM
                                    : LOGIN_TRUST;
}

/* A node with certificates takes no connection without TLS, except on its Unix socket. */
static bool may_send_secret(const struct config *cfg, const char *client, const char *host)
{
    const char *v4 =
        strncmp(host, "::ffff:", strlen("::ffff:")) == 0 ? host + strlen("::ffff:") : host;
    return cfg->tls != NULL || strcmp(client, TCP_LOCAL) == 0 || config_is_loopback(v4);
}

static const char *verifier_of(struct router *r, const Sherd__V1__RoleDesc *role)
{
    if (role == NULL || !role->login) {
        return "";
    }
    if (role->oid == ROLE_FIRST && r->shared->superuser_verifier != NULL) {
        return r->shared->superuser_verifier;
    }
    struct arena *a = arena_create(0);
    struct datum until;
    bool is_valid = role->valid_until[0] == '\0' ||
                    (!status_consume(type_input(a, NULL, TYPE_TIMESTAMPTZ, -1,
                                                slice_str(role->valid_until), &until)) &&
                     until.i >= loop_wall_us(r->loop) - US_BEFORE_2000);
    arena_destroy(a);
    return is_valid ? role->scram_verifier : "";
}

/* The secret is the cluster's random id, which a client that has not logged in cannot learn. */
static char *decoy_for(struct router *r, const char *user)
{
    SCOPED_BUF(text);
    struct slice cluster = slice_str("");
    uint64_t revision;
    (void)meta_get(r->meta, slice_str("cluster"), &cluster, &revision);
    scram_make_decoy(cluster, slice_str(user), &text);
    return mem_strndup((const char *)text.data, text.len);
}

struct status *login_begin(struct fiber *f, struct router *r, const struct login *l,
                           struct login_demand *out)
{
    *out = (struct login_demand){0};
    meta_catch_up(r->meta);
    /* The first superuser gets in while the metadata group is away. */
    bool is_known =
        strcmp(l->user, "sherd") == 0 && (r->shared->superuser_verifier != NULL || is_certified(l));
    TRY(!is_known && (needs_password(r->config, l) || r->config->rule_count > 0)
            ? meta_refresh(f, r->meta)
            : NULL);
    return login_by_cache(r, l, out);
}

const char *login_method_shown(struct router *r, const struct login *l)
{
    static const char *const shown[] = {[LOGIN_SCRAM] = "scram-sha-256:",
                                        [LOGIN_CERT] = "cert:CN=",
                                        [LOGIN_LDAP] = "ldap:",
                                        [LOGIN_JWT] = "jwt:",
                                        [LOGIN_OAUTH] = "oauth:"};
    if (l->outside_rule != NULL) {
        return shown[l->outside_rule->method];
    }
    char host[LOGIN_HOST_BYTES];
    login_host(l, host);
    struct catalog *c = catalog_current(r->catalog);
    enum login_method method = method_of(
        r->config, rules_first(r->config, c, host, l->database, l->user, RULE_MAY_FIT), l);
    catalog_unref(c);
    return shown[method];
}

/* Returns the place of the rule in sql.access, from 1; 0 if there is none. */
static size_t find_demand(struct router *r, const struct login *l, const char *host,
                          struct login_demand *out)
{
    struct catalog *c = catalog_current(r->catalog);
    const struct config_rule *rule =
        rules_first(r->config, c, host, l->database, l->user, RULE_MAY_FIT);
    *out = (struct login_demand){.method = method_of(r->config, rule, l),
                                 .rule = config_outside_ref(rule != NULL ? rule->outside : NULL)};
    if (out->method == LOGIN_SCRAM) {
        const char *verifier = verifier_of(r, catalog_role(c, slice_str(l->user)));
        if (verifier[0] != '\0' && rules_bar_password(r->config, c, host, l->database, l->user)) {
            verifier = "";
            out->bar = "a directory or an issuer manages the role, so its password needs a scram "
                       "rule that names it";
        }
        out->verifier = verifier[0] != '\0' ? mem_strdup(verifier) : decoy_for(r, l->user);
    }
    catalog_unref(c);
    return rule != NULL ? (size_t)(rule - r->config->rules) + 1 : 0;
}

struct status *login_explain(struct router *r, const struct login *l, struct login_demand *out,
                             size_t *out_rule)
{
    char host[LOGIN_HOST_BYTES];
    login_host(l, host);
    *out_rule = find_demand(r, l, host, out);
    if (out->method == LOGIN_CERT && !is_certified(l)) {
        return status_sql(DENIED, "28000", "certificate authentication failed for user \"%s\"",
                          l->user);
    }
    if (out->rule != NULL && !may_send_secret(r->config, l->client, host)) {
        return status_hint(status_sql(DENIED, "28000",
                                      "the method %s needs TLS for a connection from host \"%s\"",
                                      config_method_name(out->method), host),
                           "Give the node certificates, and set tls.dir.");
    }
    return out->method != LOGIN_REJECT
               ? NULL
               : status_sql(DENIED, "28000",
                            "sql.access rejects connection for host \"%s\", user \"%s\", database "
                            "\"%s\"",
                            host, l->user, l->database);
}

struct status *login_by_cache(struct router *r, const struct login *l, struct login_demand *out)
{
    size_t rule;
    struct status *st = login_explain(r, l, out, &rule);
    if (out->bar != NULL) {
        warn(l, l->user, out->bar);
    }
    return st != NULL ? refused(r, l, st) : NULL;
}

/* ---- the delay ---- */

static uint64_t hash_of(const struct login_gate *gate, const struct login *l)
{
    char host[LOGIN_HOST_BYTES];
    login_host(l, host);
    return XXH3_64bits_withSeed(l->user, strlen(l->user),
                                XXH3_64bits_withSeed(host, strlen(host), gate->seed));
}

static bool is_full(const struct login_line *line, uint64_t now)
{
    return line->free_ns > now + ms_to_ns(WAIT_MAX_MS);
}

static struct status *too_many(struct router *r, const struct login *l)
{
    return refused(r, l,
                   status_hint(status_sql(DENIED, "28000",
                                          "too many wrong passwords for user \"%s\"", l->user),
                               "Try again in some seconds."));
}

/* A line's wait after one more wrong password. Beyond DELAY_MAX_MS it grows slowly, because a host may be a
 * load balancer, behind which some clients retry an old password while the others have to get in. */
static uint64_t lengthen(uint64_t wait_ns, unsigned failures)
{
    uint64_t full_ns = wait_ns + ms_to_ns(DELAY_FIRST_MS << failures);
    uint64_t most_ns = wait_ns + ms_to_ns(SPACING_MS);
    most_ns = most_ns > ms_to_ns(DELAY_MAX_MS) ? most_ns : ms_to_ns(DELAY_MAX_MS);
    return full_ns < most_ns ? full_ns : most_ns;
}

/* With the lock held. Returns when the client may have its answer, or UINT64_MAX if its line is full. */
static uint64_t queue_login(struct router *r, const struct login *l, bool is_right, uint64_t now)
{
    struct login_gate *gate = r->shared->gate;
    if (gate == NULL && is_right) {
        return now;
    }
    if (gate == NULL) {
        gate = r->shared->gate = MEM_NEW(struct login_gate);
        gate->seed = loop_random(r->loop);
    }
    uint64_t hash = hash_of(gate, l);
    struct login_line *line = &gate->lines[hash % LINES];
    if (is_full(line, now)) {
        return UINT64_MAX;
    }
    uint64_t wait_ns = line->free_ns > now ? line->free_ns - now : 0;
    if (now > line->free_ns + ms_to_ns(FORGET_MS) || (is_right && line->hash == hash && wait_ns == 0)) {
        line->failures = 0;
    }
    if (!is_right) {
        line->hash = hash;
        line->free_ns = now + lengthen(wait_ns, line->failures);
        line->failures += line->failures < DOUBLINGS_MAX;
    }
    return line->free_ns;
}

static struct status *wrong_password(const struct login *l)
{
    return status_sql(DENIED, "28P01", "password authentication failed for user \"%s\"", l->user);
}

/* Takes st, the answer to a wrong secret. It is NULL for a right one. */
static struct status *throttle(struct fiber *f, struct router *r, const struct login *l,
                               struct status *st, const char *reason)
{
    uint64_t now = loop_clock_ns(r->loop);
    pthread_mutex_lock(&r->shared->lock);
    uint64_t free_ns = queue_login(r, l, st == NULL, now);
    pthread_mutex_unlock(&r->shared->lock);
    if (free_ns == UINT64_MAX) {
        status_free(st);
        return too_many(r, l);
    }
    if (st != NULL) {
        st = refused_for(r, l, st, reason);
    }
    struct status *cut_short = free_ns > now ? fiber_sleep(f, free_ns - now) : NULL;
    if (cut_short != NULL) { /* a short deadline must not get the answer sooner */
        status_free(st);
        return cut_short;
    }
    return st;
}

struct status *login_verdict(struct fiber *f, struct router *r, const struct login *l,
                             bool is_right)
{
    return throttle(f, r, l, is_right ? NULL : wrong_password(l), NULL);
}

/* ---- ldap, jwt and oauth ---- */

/* A guess that would be refused anyway is kept from the directory, which may lock the account. */
static struct status *check_line(struct router *r, const struct login *l)
{
    pthread_mutex_lock(&r->shared->lock);
    const struct login_gate *gate = r->shared->gate;
    bool is_closed =
        gate != NULL && is_full(&gate->lines[hash_of(gate, l) % LINES], loop_clock_ns(r->loop));
    pthread_mutex_unlock(&r->shared->lock);
    return is_closed ? too_many(r, l) : NULL;
}

/* Takes `why`, which is not for the client. */
static struct status *not_verified(struct fiber *f, struct router *r, const struct login *l,
                                   const struct admission *x, struct status *why)
{
    bool is_given_up = status_is(why, STATUS_CANCELLED);
    const char *reason =
        is_given_up ? "the login was given up before an answer came" : why->message;
    if (x->decisive != NULL) {
        reason = arena_printf(x->arena, "rule %u: %s", x->decisive->number, reason);
    }
    struct status *st = NULL;
    if (status_is(why, STATUS_DENIED)) {
        st = throttle(f, r, l, wrong_password(l), reason);
    } else {
        st = status_new(UNAVAILABLE, "could not check the credentials of user \"%s\"", l->user);
        st = status_hint(st, "The server's log and \"sherd login test\" tell the reason.");
        /* It was a guess at an earlier rule's directory all the same. */
        st = x->has_failed_bind ? throttle(f, r, l, st, reason) : refused_for(r, l, st, reason);
    }
    status_free(is_given_up ? st : why);
    return is_given_up ? why : st;
}

struct status *login_outside(struct fiber *f, struct router *r, struct login *l,
                             struct slice secret, struct arena *a)
{
    char host[LOGIN_HOST_BYTES];
    login_host(l, host);
    TRY(check_line(r, l));
    struct admission x = {.router = r,
                          .user = l->user,
                          .database = l->database,
                          .host = host,
                          .secret = secret,
                          .is_token = l->has_token,
                          .is_from_sign_in = l->is_from_sign_in,
                          .arena = a};
    struct status *st = admission_decide(f, &x);
    if (!x.is_verified) {
        return not_verified(f, r, l, &x, st);
    }
    status_free(st); /* The role is judged again after the wait. */
    /* If this fails, callers must see no difference from a wrong secret. */
    TRY(throttle(f, r, l, NULL, NULL));
    l->outside_user = x.identity.name;
    l->outside_rule = x.decisive->rule.outside;
    st = admission_carry_out(f, &x);
    l->needs_primary = !site_is_writable(r) && !role_plan_is_empty(&x.plan);
    for (size_t i = 0; i < x.plan.warnings.count; i++) {
        warn(l, arena_printf(a, "user \"%s\"", l->user), x.plan.warnings.v[i]);
    }
    return st != NULL ? refused(r, l, st) : NULL;
}

bool login_outside_holds(struct router *r, const struct login *l)
{
    char host[LOGIN_HOST_BYTES];
    login_host(l, host);
    struct catalog *c = catalog_current(r->catalog);
    bool holds = l->outside_rule != NULL &&
                 rules_lead_to(r->config, c, host, l->database, l->user, l->outside_rule);
    catalog_unref(c);
    return holds;
}

/* ---- the audit log ---- */

static void audit_cut_name(struct audit *a, const char *key, const char *name)
{
    if (name != NULL) {
        audit_text(a, key, slice_make(name, strnlen(name, NAME_BYTES)));
    }
}

void login_ended(struct router *r, const struct login *l, const char *port, struct session *s,
                 const struct status *st)
{
    struct audit *a = r->audit;
    if (!audit_begin(a, "login")) {
        return;
    }
    audit_cut_name(a, "user", l->user);
    audit_cut_name(a, "database", l->database);
    audit_name(a, "client", l->client);
    audit_name(a, "port", port);
    audit_name(a, "certificate",
               l->certified != NULL && l->certified[0] != '\0' ? l->certified : NULL);
    if (l->outside_rule != NULL) {
        audit_name(a, "method", config_method_name(l->outside_rule->method));
        audit_name(a, "identity", l->outside_user);
    }
    if (s != NULL) {
        audit_number(a, "pid", session_id(s));
        audit_name(a, "application", session_setting(s, "application_name"));
    }
    audit_outcome(a, st, overlong_name(l) == NULL);
    audit_end(a, false);
}

struct status *login_failed(struct router *r, const struct login *l, const char *port,
                            struct status *st)
{
    login_ended(r, l, port, NULL, st);
    return refused(r, l, st);
}
