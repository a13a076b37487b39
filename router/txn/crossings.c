/* See crossings.h. */
#include "crossings.h"

#include "router/crossings.h"
#include "router_shared.h"
#include "txn_internal.h"

enum { PERIOD_MS = 10000, SAMPLE_BITS = 3, SAMPLES_MIN = 12, TABLES_MAX = 5 };

/* This is the summary of Misra and Gries, so a count is never too high. */
static void count_pair(struct crossings *c, uint32_t low, uint32_t high)
{
    struct crossing_pair *unused = NULL;
    for (struct crossing_pair *p = c->pairs; p < c->pairs + CROSSING_PAIRS_MAX; p++) {
        if (p->count > 0 && p->tables[0] == low && p->tables[1] == high) {
            p->count++;
            return;
        }
        unused = p->count == 0 ? p : unused;
    }
    if (unused != NULL) {
        *unused = (struct crossing_pair){{low, high}, 1};
        return;
    }
    for (int i = 0; i < CROSSING_PAIRS_MAX; i++) {
        c->pairs[i].count--;
    }
}

static int written_tables(const struct txn *t, uint32_t out[TABLES_MAX])
{
    int count = 0;
    for (int i = 0; i < t->part_count && count < TABLES_MAX; i++) {
        uint32_t table_id = t->parts[i].has_writes ? t->parts[i].first_table : 0;
        for (int k = 0; k < count; k++) {
            table_id = out[k] == table_id ? 0 : table_id;
        }
        if (table_id != 0) {
            out[count++] = table_id;
        }
    }
    return count;
}

void crossings_count(const struct txn *t)
{
    if ((t->counter * UINT64_C(0x9e3779b97f4a7c15)) >> (64 - SAMPLE_BITS) != 0) {
        return;
    }
    uint32_t tables[TABLES_MAX];
    int count = written_tables(t, tables);
    struct router_shared *s = t->router->shared;
    pthread_mutex_lock(&s->lock);
    s->crossings.commits++;
    for (int i = 0; i < count; i++) {
        for (int k = 0; k < count; k++) {
            if (tables[i] < tables[k]) {
                count_pair(&s->crossings, tables[i], tables[k]);
            }
        }
    }
    pthread_mutex_unlock(&s->lock);
}

static void close_period(struct crossings *c, uint64_t now_ns)
{
    struct crossing_pair most = {0};
    for (int i = 0; i < CROSSING_PAIRS_MAX; i++) {
        most = c->pairs[i].count > most.count ? c->pairs[i] : most;
    }
    bool is_found = most.count >= SAMPLES_MIN && most.count > c->commits / 2;
    *c = (struct crossings){.from_ns = now_ns};
    if (is_found) {
        c->found = most;
    }
}

void crossings_report(struct router *r, Sherd__V1__MetaHeartbeatRequest *q)
{
    struct crossings *c = &r->shared->crossings;
    uint64_t now_ns = loop_now_ns(r->loop);
    pthread_mutex_lock(&r->shared->lock);
    if (now_ns - c->from_ns >= ms_to_ns(PERIOD_MS)) {
        close_period(c, now_ns);
    }
    q->crossed_first = c->found.tables[0];
    q->crossed_second = c->found.tables[1];
    pthread_mutex_unlock(&r->shared->lock);
}
