/* See security.h. */
#include "security.h"

#include "api/pb.h"
#include "base/log.h"
#include "base/loop/host_clock.h"
#include "base/tls/revocation.h"
#include "console/console.h"
#include "quorum.h"
#include "witness.h"

#include <string.h>

#define ENDS_SOON_S (INT64_C(30) * 86400)

struct status *security_check_start(const struct config *c)
{
    if (!config_is_exposed(c) || c->insecure) {
        return NULL;
    }
    return status_hint(
        status_new(INVALID, "the node would listen on \"%s\" without certificates", c->listen),
        "Create them with \"sherd cert\" and name their directory in tls.dir, or write \"insecure: "
        "true\" if only trusted machines can reach its ports.");
}

bool security_certificate_ends_soon(const struct node *n)
{
    return n->config->tls != NULL &&
           tls_expires_s(n->config->tls) - loop_host_wall_us(n->loop) / 1000000 < ENDS_SOON_S;
}

const char *security_revocations_problem(const struct node *n)
{
    if (!tls_has_revocations(n->config->tls)) {
        return NULL;
    }
    if (n->has_failed_reload) {
        return "was not read again, because the last SIGHUP has failed";
    }
    return tls_revocations_expire_s(n->config->tls) < loop_host_wall_us(n->loop) / 1000000
               ? "has expired"
               : NULL;
}

const char *security_warning(const struct node *n)
{
    const struct config *c = n->config;
    if (config_is_exposed(c)) {
        return "insecure: this node has no certificates (tls.dir), so anyone who reaches its gRPC "
               "or Raft port can read and change all data";
    }
    return security_certificate_ends_soon(n)
               ? "this node's or its CA's certificate expires within 30 days: create a new one and "
                 "send SIGHUP"
               : NULL;
}

void security_reloaded(struct node *n)
{
    if (security_warning(n) != NULL) {
        LOGW("server", "%s", security_warning(n));
    }
    if (n->config->tls != NULL) {
        metric_set(metric_gauge("sherd_certificate_expiry_timestamp_seconds", NULL,
                                "Time at which the node's certificate or that of its certificate "
                                "authority expires"),
                   tls_expires_s(n->config->tls));
    }
    struct status *st = n->http != NULL ? http_renew(n->http, n->config) : NULL;
    if (st != NULL) {
        LOGE("server", "ports.http: %s", st->message);
        status_free(st);
    }
}

/* ---- callers ---- */

static bool see_role(void *ctx, struct slice key, struct slice value, uint64_t revision)
{
    (void)key;
    (void)revision;
    bool *found = ctx;
    struct arena *a = arena_create(0);
    void *role = NULL;
    *found = status_consume(pb_unpack(&sherd__v1__role_desc__descriptor, a, value, &role)) ||
             ((Sherd__V1__RoleDesc *)role)->scram_verifier[0] != '\0';
    arena_destroy(a);
    return !*found;
}

/* Others than the first superuser can log in, and are told apart. Until then administration is as
 * open as in the first release. */
static bool has_roles(const struct node *n)
{
    bool found = n->config->rule_count > 0;
    if (!found && n->meta != NULL && strcmp(n->config->auth, "scram") == 0) {
        meta_scan(console_meta(n), slice_str("role/"), see_role, &found);
    }
    return found;
}

/* A method that is not named here is administration. */
static struct status *guard(struct fiber *f, const struct rpc_context *caller, const char *method,
                            const void *request, void *ctx)
{
    struct node *n = ctx;
    struct slice name = slice_str(method);
    bool has_tls = n->config->tls != NULL;
    uint64_t node = tls_node_of(caller->certified);
    if (slice_has_prefix(name, slice_str("/sherd.v1.Sql/")) ||
        slice_has_prefix(name, slice_str("/grpc."))) {
        return NULL;
    }
    const Sherd__V1__MetaJoinRequest *join =
        strcmp(method, "/sherd.v1.Admin/Join") == 0 ? request : NULL;
    if (join != NULL || slice_has_prefix(name, slice_str("/sherd.v1.Node/"))) {
        bool is_itself =
            node != 0 && (join == NULL || (join->node != NULL && join->node->address != NULL &&
                                           join->node->address->node_id == node));
        return !has_tls || is_itself
                   ? NULL
                   : status_sql(DENIED, "28000", "%s needs the calling node's certificate", method);
    }
    bool is_status = strcmp(method, "/sherd.v1.Admin/ClusterStatus") == 0;
    /* This comes first because most logins need the metadata group, too. */
    if (is_status && n->is_up) {
        TRY(quorum_check(n));
    }
    if (node != 0 || (!has_tls && (is_status || !has_roles(n)))) {
        return NULL;
    }
    if (strcmp(method, "/sherd.v1.Admin/Report") == 0 && console_router(n) != NULL) {
        return console_guard(f, n->console, caller);
    }
    if (n->router != NULL) {
        return grpc_sql_superuser(f, caller, is_status);
    }
    if (caller->certified != NULL && strcmp(caller->certified, "sherd") == 0) {
        return NULL;
    }
    if (is_status && n->config->role_router) { /* No login is rejected: the node does not serve. */
        return status_hint(
            status_new(UNAVAILABLE, "the node is starting or waits for the metadata group"),
            "A majority of the metadata nodes must be up.");
    }
    return status_hint(
        status_sql(DENIED, "28000",
                   "this node is starting or has no router role, and cannot check logins"),
        "Present the certificate of role sherd, or ask another node.");
}

void security_start(struct node *n)
{
    grpc_front_guard(n->front, guard, witness_call, n);
    security_reloaded(n);
}
