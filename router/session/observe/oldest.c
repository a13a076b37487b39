/* Finds the oldest transactions and snapshots of a loop. See router/long_running.h. */
#include "router/long_running.h"

#include "api/timestamps.h"
#include "metadata/cluster_time.h"
#include "session/session_internal.h"
#include "sql/datetime.h"
#include "txn/summary.h"

#include <stdio.h>

static bool is_older(int64_t since_ms, int64_t than_ms)
{
    return since_ms != 0 && (than_ms == 0 || since_ms < than_ms);
}

/* The session may be NULL. */
static void keep_older(struct long_runner *oldest, int64_t since_ms, const struct session *s)
{
    if (!is_older(since_ms, oldest->since_ms)) {
        return;
    }
    *oldest = (struct long_runner){.since_ms = since_ms};
    if (s != NULL) {
        oldest->pid = s->id;
        (void)snprintf(oldest->role, sizeof(oldest->role), "%s", s->user);
        (void)snprintf(oldest->database, sizeof(oldest->database), "%s", s->database);
    }
}

void long_running_find(const struct router *r, struct long_running *out)
{
    int64_t of_sessions_ms = 0;
    LIST_FOREACH(it, &r->sessions)
    {
        struct session *s = LIST_ITEM(it, struct session, link);
        bool is_open = s->txn != NULL || (session_in_block(s) && !session_is_failed(s));
        if (is_open && !s->is_lost && s->txn_now_us != 0) {
            keep_older(&out->transaction, (s->txn_now_us + EPOCH_2000_US) / 1000, s);
        }
        if (s->txn != NULL && !s->is_lost) {
            int64_t ms = meta_time_ms(r->meta, txn_summary(s->txn).oldest_read);
            bool is_past = txn_as_of(s->txn) != 0;
            keep_older(&out->snapshots[is_past ? GC_HOLDER_HISTORICAL_READ : GC_HOLDER_TRANSACTION],
                       ms, s);
            of_sessions_ms = is_older(ms, of_sessions_ms) ? ms : of_sessions_ms;
        }
    }
    for (struct txn_summary t = {0}; txn_next(r, &t);) {
        int64_t ms = meta_time_ms(r->meta, t.oldest_read);
        if (is_older(ms, of_sessions_ms)) {
            keep_older(&out->snapshots[GC_HOLDER_BACKGROUND], ms, NULL);
        }
    }
}

static void merge_one(struct long_runner *sum, const struct long_runner *part)
{
    if (is_older(part->since_ms, sum->since_ms)) {
        *sum = *part;
    }
}

void long_running_merge(struct long_running *sum, const struct long_running *part)
{
    merge_one(&sum->transaction, &part->transaction);
    for (int i = 0; i < GC_HOLDER_ARCHIVE; i++) {
        merge_one(&sum->snapshots[i], &part->snapshots[i]);
    }
}
