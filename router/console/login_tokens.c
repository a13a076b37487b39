/*
 * Logins to the console.
 *
 * A login is judged as on the SQL port, but it waits only briefly for the newest catalog and then
 * uses the last known one. A token remembers the verifier that its password matched. Every call is
 * judged again with that, so dropping the role, NOLOGIN, a new password or a new access rule ends
 * the login as soon as this node knows of the change.
 */
#include "console_internal.h"

#include "base/check.h"
#include "base/mem.h"
#include "catalog/scram.h"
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
    char *database;
    char *verifier; /* NULL if no password was needed */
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
    mem_free(t->verifier);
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

/* *out_verifier is the caller's, also after an error. */
static struct status *authenticate(struct fiber *f, struct console_logins *all,
                                   const struct console_viewer *v, const struct login *l,
                                   struct slice password, char **out_verifier)
{
    struct router *r = v->router;
    if (!v->is_cut_off) {
        uint64_t outer =
            fiber_set_deadline(f, loop_clock_ns(r->loop) + ms_to_ns(CONSOLE_PATIENCE_MS));
        status_free(meta_refresh(f, r->meta)); /* Without an answer, the cache has to do. */
        fiber_set_deadline(f, outer);
    }
    TRY(login_by_cache(r, l, out_verifier));
    if (*out_verifier == NULL) {
        return NULL;
    }
    if (all->worker == NULL) {
        all->worker = worker_create(r->loop, "console login");
    }
    struct password_check c = {*out_verifier, password, false};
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
    const struct login l = {v->user, v->database, v->client, NULL};
    char *verifier = NULL;
    struct status *st = authenticate(f, all, v, &l, slice_str(password), &verifier);
    if (st == NULL) {
        st = admit(&who);
    }
    login_ended(v->router, &l, "http", NULL, st);
    if (st != NULL) {
        mem_free(verifier);
        return st;
    }
    struct token *t = new_token(all, who.role);
    t->user = mem_strdup(v->user);
    t->database = mem_strdup(v->database);
    t->verifier = verifier;
    t->role = who.role;
    t->used_ns = loop_clock_ns(v->router->loop);
    t->ends_ns = t->used_ns + ms_to_ns(LIFETIME_MS);
    memcpy(out_token, t->text, sizeof(t->text));
    return NULL;
}

struct status *console_check_superuser(struct fiber *f, struct console_logins *all,
                                       struct router *r, bool is_cut_off,
                                       const struct rpc_context *caller)
{
    struct console_viewer v = {.router = r,
                               .user = grpc_caller_name(caller),
                               .database = "sherd",
                               .is_cut_off = is_cut_off};
    const struct login l = {v.user, v.database, caller->address, caller->certified};
    char *verifier = NULL;
    struct status *st = authenticate(f, all, &v, &l, grpc_caller_password(caller), &verifier);
    mem_free(verifier);
    if (st != NULL) {
        return status_hint(st, "This needs a superuser's certificate (--certs DIR) or password "
                               "(SHERD_PASSWORD).");
    }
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
    const struct login l = {v->user, v->database, v->client, NULL};
    char *verifier = NULL;
    TRY(login_by_cache(v->router, &l, &verifier));
    bool is_same = verifier == NULL || (t->verifier != NULL && strcmp(verifier, t->verifier) == 0);
    mem_free(verifier);
    if (!is_same) {
        return status_sql(DENIED, "28000", "database \"%s\" needs the current password of \"%s\"",
                          v->database, v->user);
    }
    TRY(admit(v));
    return v->role == t->role
               ? NULL
               : status_sql(DENIED, "28000", "role \"%s\" has been replaced", v->user);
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
