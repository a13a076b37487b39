/* See verdict.h. */
#include "verdict_internal.h"

#include "api/pb.h"
#include "assess.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/metrics_transient.h"
#include "base/scoped.h"
#include "base/zone/set.h"
#include "metadata/cluster_time.h"

#include <inttypes.h>
#include <string.h>

#define CONDITION_METRIC "sherd_condition"

enum { LOOK_MS = 5000 }; /* and a millisecond for each shard, since a status lists all replicas */

struct verdict_watch {
    struct self_check *self_check;
    struct shared_keys keys;
    struct buf subjects; /* the labels of the series with a subject, each with its zero byte */
    struct buf missing_tables; /* of audit.tables, as text */
    struct rules_watch *rules;
    struct fiber *fiber;
    struct gate fiber_gone;
};

/* ---- metrics ---- */

/* Appends the labels of the series, with a zero byte. */
static void publish(const struct condition *c, const char *subject, int64_t value, struct buf *out)
{
    static const char *const gauge[] = {
        "sherd_condition",
        "Findings of each condition of the cluster's health. An archive, slot, subscription or key "
        "is a further label, and has a series only while the condition holds"};
    size_t at = out->len;
    buf_printf(out, "name=\"%s\"", c->name);
    if (c->label != NULL) {
        SCOPED_ARENA(a);
        buf_printf(out, ",%s=\"%s\"", c->label, metric_escape(a, subject));
    }
    buf_put_u8(out, 0);
    metric_publish(gauge[0], (const char *)out->data + at, gauge[1], value);
}

/* The conditions without a subject always have a series. */
static void publish_totals(enum condition_source source, const struct diagnosis *l)
{
    SCOPED_BUF(labels);
    for (enum condition_id id = 0; id < CONDITION_COUNT; id++) {
        if (conditions[id].source == source && conditions[id].label == NULL) {
            publish(&conditions[id], "", condition_total(l->v, l->count, id), &labels);
        }
    }
}

static bool has_text(const struct buf *texts, const char *text)
{
    for (size_t at = 0; at < texts->len; at += strlen((const char *)texts->data + at) + 1) {
        if (strcmp((const char *)texts->data + at, text) == 0) {
            return true;
        }
    }
    return false;
}

/* An empty list on a node that does not lead the metadata group. */
static void publish_cluster(struct verdict_watch *v, const struct diagnosis *l)
{
    publish_totals(CONDITION_OF_CLUSTER, l);
    metric_set(metric_gauge("sherd_subscriptions_stopped", NULL,
                            "Subscriptions that an error has stopped, on the metadata leader"),
               condition_total(l->v, l->count, CONDITION_SUBSCRIPTION_STOPPED));
    struct buf subjects = {0};
    for (size_t i = 0; i < l->count; i++) {
        enum condition_id id = condition_of(l->v[i]);
        if (id < CONDITION_COUNT && conditions[id].source == CONDITION_OF_CLUSTER &&
            conditions[id].label != NULL) {
            publish(&conditions[id], l->v[i]->subject, 1, &subjects);
        }
    }
    for (size_t at = 0; at < v->subjects.len;) {
        const char *labels = (const char *)v->subjects.data + at;
        if (!has_text(&subjects, labels)) {
            metric_withdraw(CONDITION_METRIC, labels);
        }
        at += strlen(labels) + 1;
    }
    buf_deinit(&v->subjects);
    v->subjects = subjects;
}

/* ---- verdicts ---- */

Sherd__V1__NodeHealth *verdict_report(struct node *n, struct arena *a)
{
    struct diagnosis l = {.arena = a};
    self_check_judge(n->verdict->self_check, n, &l);
    damaged_files_judge(n, &l);
    rules_watch_judge(n->verdict->rules, &l);
    shared_keys_judge(&n->verdict->keys, n, &l);
    pair_judge_keys(&n->verdict->keys, n, &l);
    const struct buf *missing = &n->verdict->missing_tables;
    if (missing->len > 0) {
        diagnosis_add(&l, CONDITION_AUDIT_TABLE_MISSING,
                      "no table matches these names in audit.tables of node %" PRIu64 ": %.*s",
                      n->identity.node_id, (int)missing->len, (const char *)missing->data);
    }
    publish_totals(CONDITION_OF_NODE, &l);
    Sherd__V1__NodeHealth *h = ARENA_NEW(a, Sherd__V1__NodeHealth);
    sherd__v1__node_health__init(h);
    h->findings = l.v;
    h->n_findings = l.count;
    shared_keys_report(&n->verdict->keys, n->config, a, h);
    return h;
}

void verdict_add(struct node *n, struct arena *a, Sherd__V1__MetaStatusReply *r)
{
    struct diagnosis l = {.arena = a};
    records_judge(n, r, &l);
    rejoins_judge(n, r, &l);
    rules_judge(n, &l);
    pair_judge(n, r, &l);
    clock_judge_cluster(n, &l);
    r->clock_log = pb_bytes(arena_copy(a, meta_clock_log(n->meta)));
    diagnosis_of_status(&l, r);
    r->verdict = diagnosis_verdict(&l);
    if (n->verdict != NULL && r->leader_node == n->identity.node_id) {
        publish_cluster(n->verdict, &l);
        pair_publish(r->pair);
    }
}

Sherd__V1__Verdict *verdict_without_leader(const struct status *problem, bool reaches_majority,
                                           struct arena *a)
{
    struct diagnosis l = {.arena = a};
    bool is_lost = problem != NULL && !reaches_majority;
    if (problem != NULL) {
        diagnosis_add(&l, is_lost ? CONDITION_MAJORITY_LOST : CONDITION_NO_METADATA_LEADER, "%s",
                      problem->message)
            ->remedy = arena_printf(a, "No statement can run on this node. %s", problem->hint);
    }
    if (problem == NULL || is_lost) {
        diagnosis_add(&l, CONDITION_NO_METADATA_LEADER, "the metadata leader does not answer");
    }
    return diagnosis_verdict(&l);
}

/* ---- without being asked ---- */

/* Returns the number of shards. If the status fails, the metrics stay as they are. */
static size_t look(struct fiber *f, struct node *n)
{
    SCOPED_ARENA(a);
    const Sherd__V1__ReplicaStatus *seat = meta_seat_report(n->seat, a);
    if (seat == NULL || seat->role != GROUP_LEADER_READY) {
        publish_cluster(n->verdict, &(struct diagnosis){0});
        pair_publish(NULL);
        return 0;
    }
    Sherd__V1__MetaStatusReply *r = NULL;
    fiber_set_deadline(f, loop_clock_ns(n->loop) + ms_to_ns(LOOK_MS));
    struct status *st = meta_status(f, n->meta, a, &r);
    fiber_set_deadline(f, 0);
    if (st != NULL) {
        LOGD("server", "could not judge the cluster's health: %s", st->message);
        status_free(st);
        return 0;
    }
    assess_status(f, n, a, r);
    verdict_add(n, a, r);
    return r->n_shards;
}

static void watch(struct fiber *f, void *arg)
{
    struct node *n = arg;
    struct verdict_watch *v = n->verdict;
    size_t shard_count = 0;
    while (!status_consume(fiber_sleep(f, ms_to_ns(LOOK_MS + shard_count))) && !n->is_stopping) {
        audited_tables_check(n, &v->missing_tables);
        shard_count = look(f, n);
        shared_keys_read_file(f, &v->keys, n);
        shared_keys_check_storage(f, &v->keys, n);
        shared_keys_read_tzdata(f, &v->keys, n);
    }
    v->fiber = NULL;
    gate_open(&v->fiber_gone);
}

void verdict_start(struct fiber *f, struct node *n)
{
    struct verdict_watch *v = n->verdict = MEM_NEW(struct verdict_watch);
    gate_init(&v->fiber_gone);
    v->self_check = self_check_create();
    zone_host_version(v->keys.tzdata);
    memcpy(v->keys.host_tzdata, v->keys.tzdata, sizeof(v->keys.tzdata));
    shared_keys_take_password(&v->keys, n, n->config->password);
    shared_keys_read_file(f, &v->keys, n);
    publish_cluster(v, &(struct diagnosis){0});
    v->rules = rules_watch_start(n);
    v->fiber = fiber_spawn(n->loop, FIBER_STACK_SMALL, watch, n);
}

void verdict_take_password(struct node *n, const struct config *fresh)
{
    if (n->verdict != NULL) {
        shared_keys_take_password(&n->verdict->keys, n, fresh->password);
    }
}

void verdict_leave_router(struct fiber *f, struct node *n)
{
    if (n->verdict != NULL) {
        rules_watch_stop(f, n->verdict->rules);
        n->verdict->rules = NULL;
    }
}

void verdict_stop(struct fiber *f, struct node *n)
{
    struct verdict_watch *v = n->verdict;
    if (v == NULL) {
        return;
    }
    if (v->fiber != NULL) {
        fiber_cancel(v->fiber);
        status_free(gate_wait(f, &v->fiber_gone));
    }
    n->verdict = NULL;
    if (v->keys.reader != NULL) {
        worker_destroy(v->keys.reader);
    }
    mem_free(v->self_check);
    buf_deinit(&v->missing_tables);
    buf_deinit(&v->subjects);
    mem_free(v);
}
