/*
 * The router of a loop: what its sessions share. Sessions, transactions and plans live on that
 * loop; the router itself holds no state that survives the process.
 */
#include "router_internal.h"

#include "archive/archive.h"
#include "base/log.h"
#include "base/mem.h"
#include "catalog/centroid_cache.h"
#include "catalog/passwords/scram.h"
#include "catalog/site.h"
#include "cron/cron.h"
#include "ddl/table/temporary.h"
#include "exec/read/system_cache.h"
#include "frontend/grpc_sessions.h"
#include "jobs/registry.h"
#include "login/issuer.h"
#include "metadata/large_catalog.h"
#include "observe/plan_alert.h"
#include "plpgsql/plpgsql.h"
#include "router_hooks.h"
#include "router_shared.h"
#include "schema/lock_queue.h"
#include "schema/schema_txn.h"
#include "schema/schema_waits.h"
#include "schema/table_users.h"
#include "schema/temporary_ids.h"
#include "session/admission/admission.h"
#include "session/forward/forward.h"
#include "session/forward/guest.h"
#include "session/forward/routes.h"
#include "session/functions/advisory.h"
#include "session/functions/sequence_blocks.h"
#include "session/functions/sequence_recall.h"
#include "session/notify/notify.h"
#include "session/past_rights.h"
#include "session/peers.h"
#include "session/plan_cache.h"
#include "session/site_role.h"
#include "session/tenant/quota.h"
#include "session/tenant/tenant.h"
#include "standby/roles.h"
#include "txn/reads/read_places.h"
#include "stats/stats.h"
#include "stats/tenant_usage.h"
#include "stream/upkeep.h"
#include "txn/lesson_store.h"

/* A password may well begin like a verifier, but nobody's does by chance. */
static bool is_verifier(const char *password)
{
    static const char prefix[] = "SCRAM-SHA-256$";
    return strncmp(password, prefix, sizeof(prefix) - 1) == 0;
}

struct status *router_check_config(const struct config *c)
{
    TRY(issuers_check_config(c));
    if (c->password == NULL || !is_verifier(c->password) || scram_is_verifier(c->password)) {
        return NULL;
    }
    return status_hint(
        status_new(INVALID, "\"sql.password_file\": \"%s\" holds a damaged verifier",
                   c->password_file),
        "It has the form SCRAM-SHA-256$<iterations>:<salt>$<StoredKey>:<ServerKey>.");
}

void router_take_password(struct router *r, const struct config *c)
{
    mem_free(r->shared->superuser_verifier);
    r->shared->superuser_verifier = NULL;
    if (c->password == NULL) {
        if (config_asks_passwords(c) && c->tls == NULL) {
            LOGW("router",
                 "nobody can log in: sql.auth is scram and no sql.password_file is given: "
                 "write the password of user sherd into a file and name it there");
        }
        return;
    }
    if (is_verifier(c->password)) {
        r->shared->superuser_verifier = mem_strdup(c->password);
        return;
    }
    struct buf b = {0};
    scram_make_verifier(slice_str(c->password), &b);
    r->shared->superuser_verifier = mem_strndup((const char *)b.data, b.len);
    buf_deinit(&b);
}

/* What a router that starts later takes over from the first. */
struct heritage {
    struct router *first;
    struct router_shared *shared;
    struct admission *admission;
    int64_t started_us, usage_since_us;
    uint64_t started_ns, lease_until_ns, lease_revision;
    int run_keys;
};

static struct status *bequeath(struct fiber *f, void *arg)
{
    (void)f;
    struct router *first = ((struct heritage *)arg)->first;
    *(struct heritage *)arg = (struct heritage){.shared = router_shared_ref(first->shared),
                                                .admission = first->admission,
                                                .started_us = first->started_us,
                                                .started_ns = first->started_ns,
                                                .usage_since_us = usage_since_us(first->usage),
                                                .lease_until_ns = first->lease_until_ns,
                                                .lease_revision = first->lease_revision,
                                                .run_keys = first->run_keys};
    return NULL;
}

static void inherit(struct router *r, const struct heritage *h)
{
    r->shared = h->shared;
    r->admission = admission_create(r->loop, h->admission);
    r->started_us = h->started_us;
    r->started_ns = h->started_ns;
    r->usage = usage_create(h->usage_since_us);
    r->lease_until_ns = h->lease_until_ns;
    r->lease_revision = h->lease_revision;
    r->run_keys = h->run_keys;
}

static void begin_first(struct router *r)
{
    r->shared = router_shared_create();
    r->admission = admission_create(r->loop, NULL);
    r->started_us = loop_wall_us(r->loop);
    r->started_ns = loop_clock_ns(r->loop);
    r->usage = usage_create(r->started_us);
    router_take_password(r, r->config);
}

struct status *router_create(struct fiber *f, const struct router_options *o, struct router **out)
{
    TRY(router_check_config(o->config));
    TRY(meta_wait_ready(f, o->meta));
    struct catalog_cache *catalog = catalog_cache_load(f, o->meta);
    struct heritage heritage = {.first = o->first};
    struct status *error = o->first != NULL ? loops_call(f, 0, bequeath, &heritage) : NULL;
    if (error != NULL) {
        catalog_cache_destroy(catalog);
        return error;
    }
    struct router *r = MEM_NEW(struct router);
    r->loop = rpc_node_loop(o->rpc);
    r->rpc = o->rpc;
    r->meta = o->meta;
    r->config = o->config;
    r->temp = o->temp;
    if (o->first != NULL) {
        inherit(r, &heritage);
    } else {
        begin_first(r);
    }
    r->node_id = o->node_id;
    r->incarnation = o->incarnation;
    r->catalog = catalog;
    list_head_init(&r->sessions);
    list_head_init(&r->txns);
    list_head_init(&r->runs);
    list_head_init(&r->steps);
    list_head_init(&r->cancellable_tasks);
    cond_init(&r->background_done);
    cond_init(&r->jobs_wake);
    cond_init(&r->released);
    r->m_commits = metric_counter("sherd_txn_commits_total", NULL, "transactions committed");
    r->m_aborts = metric_counter("sherd_txn_aborts_total", NULL, "transactions rolled back");
    r->m_unknown =
        metric_counter("sherd_txn_unknown_total", NULL, "Commits whose outcome is unknown");
    r->m_retries =
        metric_counter("sherd_txn_retries_total", NULL, "statements run again by the router");
    r->m_refreshes = metric_counter("sherd_txn_refreshes_total", NULL, "snapshots moved forward");
    r->m_reservation_waits = metric_counter("sherd_txn_reservation_waits_total", NULL,
                                            "reads that waited for a reservation or a writer");
    r->m_early_pages =
        metric_counter("sherd_scan_early_pages_total", NULL,
                       "pages of long scans that another node was asked for in advance");
    r->m_statements = metric_counter("sherd_sql_statements_total", NULL, "statements executed");
    r->m_errors =
        metric_counter("sherd_sql_errors_total", NULL, "statements that ended in an error");
    r->m_replays =
        metric_counter("sherd_txn_replays_total", NULL, "transactions run again after a conflict");
    r->m_replays_failed = metric_counter("sherd_txn_replays_failed_total", NULL,
                                         "replays that gave other results, or met conflicts again");
    r->m_open = metric_gauge("sherd_txn_open", NULL,
                             "transactions that this router has begun and not finished");
    r->m_logins_refused = metric_counter("sherd_logins_refused_total", NULL,
                                         "wrong passwords, and logins that sql.access refuses");
    r->m_sessions_lost = metric_counter("sherd_sessions_lost_total", NULL,
                                        "Sessions that an internal error has ended");
    r->ended = mem_zalloc(sizeof(*r->ended) * OUTCOMES_KEPT);
    r->plans = plan_cache_create();
    r->audit = o->audit;
    r->advisory = MEM_NEW(struct router_advisory);
    r->notify = MEM_NEW(struct router_notify);
    site_watch(r);
    site_watch_databases(r, sessions_end_with_database);
    router_set_hooks(r);
    txn_register(r);
    outcome_register(r);
    xids_register(r);
    schema_waits_register(r);
    lock_queue_start(r);
    table_users_register(r);
    sequence_recall_register(r);
    peers_register(r);
    advisory_start(r);
    notify_start(r);
    archiver_start(r);
    cron_start(r);
    stats_start(r);
    tenant_limits_watch(r);
    tenant_metrics_start(r);
    plan_alert_start(r);
    forward_register_metrics();
    read_places_register_metrics();
    guests_start(r);
    r->shared->at[loop_index(r->loop)] = r;
    if (router_is_first(r)) {
        issuers_follow_config(r);
        roles_ask_at_start(r);
        registry_watch(r);
        slots_upkeep_start(r);
        databases_start(f, r);
        temporary_sweep(r);
    }
    *out = r;
    return NULL;
}

void router_set_draining(struct router *r, bool is_draining)
{
    if (router_is_first(r)) {
        r->shared->is_draining = is_draining;
    }
}

void router_destroy(struct fiber *f, struct router *r)
{
    if (r == NULL) {
        return;
    }
    pgwire_destroy(f, router_is_first(r) ? NULL : r->pgwire); /* That of loop 0 is the node's. */
    grpc_sessions_stop(f, r);
    r->is_closing = true;
    guests_stop(r);
    registry_stop(r);
    archiver_stop(r);
    cron_stop(r);
    stats_stop(r);
    cond_broadcast(&r->advisory->woken);
    cond_broadcast(&r->notify->woken);
    tasks_stop(f, r);
    if (router_is_first(r)) {
        issuers_stop(r);
    }
    r->shared->at[loop_index(r->loop)] = NULL;
    rpc_register(r->rpc, RPC_COORDINATOR_OUTCOME, NULL, NULL, false);
    rpc_register(r->rpc, RPC_COORDINATOR_STATUS, NULL, NULL, false);
    rpc_register(r->rpc, RPC_COORDINATOR_XIDS, NULL, NULL, false);
    mem_free(r->forgotten);
    schema_waits_unregister(r);
    lock_queue_stop(r);
    table_users_unregister(r);
    sequence_recall_unregister(r);
    peers_unregister(r);
    advisory_stop(r);
    notify_stop(r);
    mem_free(r->advisory);
    mem_free(r->notify);
    archiver_free(r);
    cron_free(r);
    registry_destroy(r);
    site_unwatch(r);
    stats_free(r);
    centroid_cache_clear(&r->vector_trees);
    past_rights_free(r);
    system_cache_destroy(r->system_cache);
    mem_free(r->table_sizes);
    mem_free(r->ended);
    admission_destroy(r->admission);
    lesson_store_destroy(r);
    plan_cache_destroy(r->plans);
    usage_destroy(r->usage);
    tenant_usage_destroy(r);
    quota_gauges_free(r);
    sequence_blocks_free(r);
    temporary_ids_free(r);
    pl_programs_destroy(r->programs);
    shard_terms_free(r);
    routes_free(r);
    mem_free(r->lease_slots);
    catalog_cache_destroy(r->catalog);
    router_shared_unref(r->shared);
    mem_free(r);
}

uint64_t router_oldest_snapshot(const struct router *r)
{
    return txn_oldest(r);
}
