/* See grpc_login.h. */
#include "grpc_login.h"

#include "base/buf.h"
#include "base/check.h"
#include "base/mem.h"
#include "catalog/acl.h"
#include "catalog/passwords/scram.h"
#include "login.h"
#include "login/admission.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>
#include <openssl/sha.h>

struct grpc_login {
    struct loop *loop;
    struct worker *worker; /* NULL until the first check */
    struct list waiters;   /* checks under way: they need the router */
    struct fiber *closer;
    uint8_t secret[SHA256_DIGEST_LENGTH];
    uint8_t known[256][SHA256_DIGEST_LENGTH]; /* digest() of what was right, by its first byte */
};

struct waiter {
    struct list link;
    struct fiber *fiber;
};

struct check { /* on the worker */
    const char *verifier;
    struct slice password;
    bool is_right;
};

struct grpc_login *grpc_login_create(struct loop *l)
{
    struct grpc_login *g = MEM_NEW(struct grpc_login);
    g->loop = l;
    list_head_init(&g->waiters);
    ASSERT_MSG(RAND_bytes(g->secret, sizeof(g->secret)) == 1, "no randomness from OpenSSL");
    return g;
}

void grpc_login_destroy(struct fiber *f, struct grpc_login *g)
{
    if (g == NULL) {
        return;
    }
    g->closer = f;
    LIST_FOREACH(it, &g->waiters)
    {
        fiber_cancel(LIST_ITEM(it, struct waiter, link)->fiber);
    }
    while (!list_is_empty(&g->waiters)) {
        fiber_park_hard(f);
    }
    if (g->worker != NULL) {
        worker_destroy(g->worker);
    }
    OPENSSL_cleanse(g, sizeof(*g));
    mem_free(g);
}

static void run_check(void *arg)
{
    struct check *c = arg;
    c->is_right = scram_check_password(c->verifier, c->password);
}

/* Of verifier and header together: a new password makes the old one unknown. */
static void digest(const struct grpc_login *g, const char *verifier, const char *authorization,
                   uint8_t out[SHA256_DIGEST_LENGTH])
{
    struct buf b = {0};
    buf_put_cstr(&b, verifier);
    buf_put_cstr(&b, authorization);
    unsigned len = SHA256_DIGEST_LENGTH;
    ASSERT(HMAC(EVP_sha256(), g->secret, sizeof(g->secret), b.data, b.len, out, &len) != NULL);
    OPENSSL_cleanse(b.data, b.len);
    buf_deinit(&b);
}

struct credentials {
    size_t size;
    uint8_t text[];
};

static void cleanse(void *credentials)
{
    struct credentials *c = credentials;
    OPENSSL_cleanse(c->text, c->size);
}

/* Where the token at the end of the text has the colon before it; 0 if there is none. */
static size_t colon_before_token(const uint8_t *text, size_t len)
{
    size_t start = len;
    while (start > 0 && text[start - 1] != ':') {
        start--;
    }
    return start > 0 && looks_like_token(slice_make(text + start, len - start)) ? start - 1 : 0;
}

/* "Basic base64(user:password)" into the call's arena. A name can have colons if it is `expected`,
 * which may be NULL, or if a token follows it. gRPC limits the size of the metadata. */
static bool parse_basic(const struct rpc_context *caller, const char *expected,
                        struct slice *out_user, struct slice *out_password)
{
    if (caller->authorization == NULL || strncasecmp(caller->authorization, "Basic ", 6) != 0) {
        return false;
    }
    const char *encoded = caller->authorization + 6;
    size_t len = strlen(encoded);
    if (len == 0 || len % 4 != 0) {
        return false;
    }
    struct credentials *c = arena_alloc(caller->arena, sizeof(*c) + len);
    c->size = len;
    arena_on_free(caller->arena, cleanse, c);
    uint8_t *text = c->text;
    int n = EVP_DecodeBlock(text, (const uint8_t *)encoded, (int)len);
    if (n < 0) {
        return false;
    }
    n -= (encoded[len - 1] == '=') + (encoded[len - 2] == '=');
    size_t from =
        expected != NULL && slice_has_prefix(slice_make(text, (size_t)n), slice_str(expected))
            ? strlen(expected)
            : colon_before_token(text, (size_t)n);
    const uint8_t *colon = memchr(text + from, ':', (size_t)n - from);
    if (colon == NULL) {
        return false;
    }
    *out_user = slice_make(text, (size_t)(colon - text));
    *out_password = slice_make(colon + 1, (size_t)(text + n - colon) - 1);
    return true;
}

static struct status *refused(const char *user)
{
    return status_sql(DENIED, "28P01", "password authentication failed for user \"%s\"", user);
}

static bool is_right(struct fiber *f, struct grpc_login *g, const char *verifier,
                     const char *authorization, struct slice password)
{
    uint8_t now[SHA256_DIGEST_LENGTH];
    digest(g, verifier, authorization, now);
    if (CRYPTO_memcmp(now, g->known[now[0]], sizeof(now)) == 0) {
        return true;
    }
    struct check c = {.verifier = verifier, .password = password};
    if (g->worker == NULL) {
        g->worker = worker_create(g->loop, "login");
    }
    fiber_run_on(f, g->worker, run_check, &c);
    if (c.is_right) {
        memcpy(g->known[now[0]], now, sizeof(now));
    }
    return c.is_right;
}

/* verifier NULL: the rule asks somebody outside. */
static struct status *check_password(struct fiber *f, struct grpc_login *g, struct router *r,
                                     struct login *l, const char *verifier,
                                     const struct rpc_context *caller)
{
    const char *authorization = caller->authorization;
    if (authorization == NULL) {
        return status_hint(status_detail(refused(l->user), "The call carries no password."),
                           "Send it as metadata \"authorization: Basic base64(user:password)\"; "
                           "sherd sql takes it from SHERD_PASSWORD or asks for it with -W.");
    }
    struct slice name, password;
    if (!parse_basic(caller, l->user, &name, &password)) {
        return status_detail(refused(l->user),
                             "The metadata \"authorization\" is not Basic base64(user:password).");
    }
    if (!slice_eq(name, slice_str(l->user))) {
        return login_verdict(f, r, l, false);
    }
    return verifier != NULL
               ? login_verdict(f, r, l, is_right(f, g, verifier, authorization, password))
               : login_outside(f, r, l, password, caller->arena);
}

struct status *grpc_login_check(struct fiber *f, struct grpc_login *g, struct router *r,
                                const struct rpc_context *caller, struct login *l)
{
    struct waiter w = {.fiber = f};
    struct login_demand demand;
    list_push_back(&g->waiters, &w.link);
    struct status *st = login_begin(f, r, l, &demand);
    if (st == NULL && (demand.verifier != NULL || demand.rule != NULL)) {
        st = check_password(f, g, r, l, demand.verifier, caller);
    }
    login_demand_deinit(&demand);
    list_unlink(&w.link);
    if (g->closer != NULL) {
        fiber_wake(g->closer);
    }
    return st;
}

const char *grpc_caller_name(const struct rpc_context *caller)
{
    struct slice name, password;
    if (parse_basic(caller, NULL, &name, &password)) {
        return arena_strndup(caller->arena, name.data, name.len);
    }
    return caller->certified != NULL ? caller->certified : "sherd";
}

struct slice grpc_caller_password(const struct rpc_context *caller)
{
    struct slice name, password;
    return parse_basic(caller, NULL, &name, &password) ? password : slice_str("");
}

struct status *grpc_login_advise(struct status *st, const struct login *l)
{
    if (!status_is(st, STATUS_DENIED) || l->outside_rule != NULL) { /* or the secret was right */
        return st;
    }
    if (text_is_same(l->certified, l->user) && strcmp(st->sqlstate, "28P01") == 0) {
        return status_hint(st, "The role's rule in sql.access asks for its password "
                               "(SHERD_PASSWORD), and not for a certificate.");
    }
    return status_hint(st,
                       "Administration needs a superuser's certificate (--certs DIR) or password "
                       "(SHERD_PASSWORD).");
}

struct status *grpc_login_superuser(struct fiber *f, struct grpc_login *g, struct router *r,
                                    const struct rpc_context *caller, bool or_monitor)
{
    const char *user = grpc_caller_name(caller);
    struct login l = {.user = user,
                      .database = "sherd",
                      .client = caller->address,
                      .certified = caller->certified};
    struct status *st = grpc_login_check(f, g, r, caller, &l);
    if (l.outside_rule != NULL) { /* The call's own line in the audit log has only the role. */
        login_ended(r, &l, "grpc", NULL, st);
    }
    TRY(grpc_login_advise(st, &l));
    struct catalog *c = catalog_current(r->catalog);
    const Sherd__V1__RoleDesc *role = catalog_role(c, slice_str(user));
    bool may = role != NULL && role->login &&
               (role_is_super(role) || (or_monitor && actor_is((struct actor){c, 0, role->oid},
                                                               ROLE_MONITOR, MEMBER_INHERITS)));
    catalog_unref(c);
    return may ? NULL
               : status_sql(DENIED, "42501", "must be superuser %s",
                            or_monitor
                                ? "or a member of pg_monitor to see the status of the cluster"
                                : "to administer the cluster");
}
