/*
 * Logins to the console.
 *
 * A login is judged as on the SQL port, but it waits only briefly for the newest catalog and then
 * uses the last known one. A token remembers the verifier that its password matched. It is judged
 * again with that at every call and after every change, so dropping the role, NOLOGIN, a new password
 * or a new access rule ends the login as soon as this node knows of it, also if it is undone later.
 * A directory or an issuer is not asked again, but the rule that applies must have the options of
 * the one that has admitted the login.
 */
#include "console_internal.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "catalog/passwords/scram.h"
#include "frontend/grpc_login.h"
#include "frontend/login.h"
#include "session/identity.h"

#include <openssl/crypto.h>
#include <openssl/rand.h>

#include <stdio.h>

#define TOKENS_MAX 256 /* one more ends the login that has been idle for longest */
/* A role with so many ends one of its own instead, so that it cannot log the others out. */
#define TOKENS_OF_ROLE_MAX 32
#define LIFETIME_MS (UINT64_C(12) * 3600 * 1000)

struct token {
    char text[CONSOLE_TOKEN_CHARS + 1];
    char *user; /* NULL: the slot is free */
    char *database, *client;
    char *verifier; /* NULL if no password was needed */
    char *outside_user;
    struct config_outside *outside_rule; /* NULL for a local method */
    uint32_t role;
    uint64_t ends_ns, used_ns;
};

struct console_logins {
    struct worker *worker; /* hashes passwords; NULL until the first one */
    struct token tokens[TOKENS_MAX];
};

struct console_logins *console_logins_create(void)
{
    return MEM_NEW(struct console_logins);
}

static void forget(struct token *t)
{
    mem_free(t->user);
    mem_free(t->database);
    mem_free(t->client);
    mem_free(t->verifier);
    mem_free(t->outside_user);
    config_outside_unref(t->outside_rule);
    *t = (struct token){0};
}

void console_logins_destroy(struct console_logins *all)
{
    for (size_t i = 0; i < TOKENS_MAX; i++) {
        forget(&all->tokens[i]);
    }
    if (all->worker != NULL) {
        worker_destroy(all->worker);
    }
    mem_free(all);
}

/* ---- logging in ---- */

struct password_check {
    const char *verifier;
    struct slice password;
    bool is_right;
};

static void check_password(void *arg)
{
    struct password_check *c = arg;
    c->is_right = scram_check_password(c->verifier, c->password);
}

/* *out is the caller's, also after an error. */
static struct status *authenticate(struct fiber *f, struct console_logins *all,
                                   const struct console_viewer *v, struct login *l,
                                   struct slice password, struct arena *a, struct login_demand *out)
{
    struct router *r = v->router;
    if (!v->is_cut_off) {
        uint64_t outer =
            fiber_set_deadline(f, loop_clock_ns(r->loop) + ms_to_ns(CONSOLE_PATIENCE_MS));
        status_free(meta_refresh(f, r->meta)); /* Without an answer, the cache has to do. */
        fiber_set_deadline(f, outer);
    }
    TRY(login_by_cache(r, l, out));
    if (out->rule != NULL) {
        return login_outside(f, r, l, password, a);
    }
    if (l->has_token) {
        return status_sql(DENIED, "28000", "role \"%s\" does not log in with a token", l->user);
    }
    if (out->verifier == NULL) {
        return NULL;
    }
    if (all->worker == NULL) {
        all->worker = worker_create(r->loop, "console login");
    }
    struct password_check c = {out->verifier, password, false};
    fiber_run_on(f, all->worker, check_password, &c);
    return login_verdict(f, r, l, c.is_right);
}

/* Checks LOGIN and CONNECT, and fills in what the role is. */
static struct status *admit(struct console_viewer *v)
{
    struct catalog *c = catalog_current(v->router->catalog);
    const Sherd__V1__RoleDesc *role = catalog_role(c, slice_str(v->user));
    const Sherd__V1__DatabaseDesc *db = catalog_database(c, slice_str(v->database));
    struct status *st = NULL;
    if (role == NULL) {
        st = status_sql(DENIED, "28000", "role \"%s\" does not exist", v->user);
    } else if (db == NULL) {
        st = status_sql(NOT_FOUND, "3D000", "database \"%s\" does not exist", v->database);
    } else {
        st = identity_may_connect(c, role, db);
        v->role = role->oid;
        v->is_superuser = role_is_super(role);
        v->is_monitor = actor_is((struct actor){c, 0, role->oid}, ROLE_MONITOR, MEMBER_INHERITS);
    }
    catalog_unref(c);
    return st;
}

static struct token *new_token(struct console_logins *all, uint32_t role)
{
    struct token *t = &all->tokens[0], *own = NULL;
    size_t own_count = 0;
    for (struct token *x = all->tokens; x < all->tokens + TOKENS_MAX; x++) {
        t = x->used_ns < t->used_ns ? x : t;
        if (x->user != NULL && x->role == role) {
            own = own == NULL || x->used_ns < own->used_ns ? x : own;
            own_count++;
        }
    }
    if (t->user != NULL && own_count >= TOKENS_OF_ROLE_MAX) {
        t = own;
    }
    forget(t);
    uint8_t secret[CONSOLE_TOKEN_CHARS / 2];
    ASSERT_MSG(RAND_bytes(secret, sizeof(secret)) == 1, "no randomness from OpenSSL");
    for (size_t i = 0; i < sizeof(secret); i++) {
        (void)snprintf(t->text + 2 * i, 3, "%02x", secret[i]);
    }
    return t;
}

struct status *console_login(struct fiber *f, struct console_logins *all,
                             const struct console_viewer *v, const char *password,
                             char out_token[CONSOLE_TOKEN_CHARS + 1])
{
    struct console_viewer who = *v;
    struct login l = {.user = v->user,
                      .database = v->database,
                      .client = v->client,
                      .has_token = v->has_token,
                      .is_from_sign_in = v->has_token};
    SCOPED_ARENA(a);
    struct login_demand demand SCOPED(login_demand_deinit) = {0};
    struct status *st = authenticate(f, all, v, &l, slice_str(password), a, &demand);
    if (st == NULL) {
        st = admit(&who);
    }
    login_ended(v->router, &l, "http", NULL, st);
    TRY(st);
    struct token *t = new_token(all, who.role);
    t->user = mem_strdup(v->user);
    t->database = mem_strdup(v->database);
    t->client = mem_strdup(v->client);
    t->verifier = demand.verifier != NULL ? mem_strdup(demand.verifier) : NULL;
    t->outside_user = l.outside_user != NULL ? mem_strdup(l.outside_user) : NULL;
    t->outside_rule = config_outside_ref(l.outside_rule);
    t->role = who.role;
    t->used_ns = loop_clock_ns(v->router->loop);
    t->ends_ns = t->used_ns + ms_to_ns(LIFETIME_MS);
    memcpy(out_token, t->text, sizeof(t->text));
    return NULL;
}

struct status *console_sign_in_failed(const struct console_viewer *v, struct status *st)
{
    const struct login l = {
        .user = v->user != NULL ? v->user : "", .database = v->database, .client = v->client};
    return login_failed(v->router, &l, "http", st);
}

struct status *console_check_superuser(struct fiber *f, struct console_logins *all,
                                       struct router *r, bool is_cut_off,
                                       const struct rpc_context *caller)
{
    struct console_viewer v = {.router = r,
                               .user = grpc_caller_name(caller),
                               .database = "sherd",
                               .is_cut_off = is_cut_off};
    struct login l = {.user = v.user,
                      .database = v.database,
                      .client = caller->address,
                      .certified = caller->certified};
    struct login_demand demand SCOPED(login_demand_deinit) = {0};
    struct status *st =
        authenticate(f, all, &v, &l, grpc_caller_password(caller), caller->arena, &demand);
    if (l.outside_rule != NULL) {
        login_ended(r, &l, "grpc", NULL, st);
    }
    TRY(grpc_login_advise(st, &l));
    TRY(admit(&v));
    return v.is_superuser
               ? NULL
               : status_sql(DENIED, "42501", "must be superuser to collect a debug bundle");
}

/* ---- later calls ---- */

static struct token *find(struct console_logins *all, const char *text)
{
    for (size_t i = 0; i < TOKENS_MAX && strlen(text) == CONSOLE_TOKEN_CHARS; i++) {
        struct token *t = &all->tokens[i];
        if (t->user != NULL && CRYPTO_memcmp(t->text, text, CONSOLE_TOKEN_CHARS) == 0) {
            return t;
        }
    }
    return NULL;
}

/* Whether the token's credentials would open the viewer's database now. */
static struct status *judge_again(const struct token *t, struct console_viewer *v)
{
    const struct login l = {.user = v->user,
                            .database = v->database,
                            .client = v->client,
                            .outside_rule = t->outside_rule};
    struct login_demand demand SCOPED(login_demand_deinit) = {0};
    TRY(login_by_cache(v->router, &l, &demand));
    bool is_same = demand.rule != NULL
                       ? login_outside_holds(v->router, &l)
                       : demand.verifier == NULL ||
                             (t->verifier != NULL && strcmp(demand.verifier, t->verifier) == 0);
    if (!is_same) {
        return status_sql(DENIED, "28000", "database \"%s\" needs the current password of \"%s\"",
                          v->database, v->user);
    }
    TRY(admit(v));
    return v->role == t->role
               ? NULL
               : status_sql(DENIED, "28000", "role \"%s\" has been replaced", v->user);
}

void console_logins_review(struct console_logins *all, struct router *r)
{
    for (struct token *t = all->tokens; t < all->tokens + TOKENS_MAX; t++) {
        struct console_viewer v = {
            .router = r, .user = t->user, .database = t->database, .client = t->client};
        if (t->user != NULL && status_consume(judge_again(t, &v))) {
            forget(t);
        }
    }
}

static void release_rule(void *rule)
{
    config_outside_unref(rule);
}

struct status *console_identify(struct console_logins *all, const char *token, struct arena *a,
                                struct console_viewer *v)
{
    struct token *t = find(all, token);
    uint64_t now = loop_clock_ns(v->router->loop);
    const char *other = v->database;
    if (t != NULL) {
        v->user = arena_strdup(a, t->user);
        v->database = arena_strdup(a, t->database);
        v->outside_user = t->outside_user != NULL ? arena_strdup(a, t->outside_user) : NULL;
        v->outside_rule = config_outside_ref(t->outside_rule);
        arena_on_free(a, release_rule, v->outside_rule);
    }
    if (t == NULL || now > t->ends_ns || status_consume(judge_again(t, v))) {
        console_logout(all, token);
        return status_sql(DENIED, "28000", "the login has expired");
    }
    t->used_ns = now;
    if (other == NULL || strcmp(other, v->database) == 0) {
        return NULL;
    }
    v->database = other;
    struct status *st = judge_again(t, v);
    if (st != NULL) {
        const struct login l = {.user = v->user,
                                .database = v->database,
                                .client = v->client,
                                .outside_user = v->outside_user,
                                .outside_rule = v->outside_rule};
        login_ended(v->router, &l, "http", NULL, st);
    }
    if (st != NULL && strcmp(st->sqlstate, "28000") == 0) {
        struct status *refusal = status_sql(DENIED, "42501", "%s", st->message);
        status_free(st);
        return refusal;
    }
    return st;
}

void console_logout(struct console_logins *all, const char *token)
{
    struct token *t = find(all, token);
    if (t != NULL) {
        forget(t);
    }
}
