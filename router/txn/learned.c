/* See learned.h. */
#include "learned.h"

#include <stddef.h>

#define MINUTE_NS (UINT64_C(60) * 1000 * 1000 * 1000)
#define UNNEEDED_NS (60 * MINUTE_NS) /* a lesson that meets no other transaction for so long goes */
#define TABLE_NS (10 * MINUTE_NS)    /* then reserving keys is tried again */

enum {
    FAILURES_TO_ESCALATE = 3,
    RUNS_PER_FAILURE = 1000, /* one failure in so many runs is tolerated */
    TABLE_RUNS = 20000,      /* the same as TABLE_NS, for a busy statement */
    IDLE_RUNS_MAX = 32,
};

struct lesson *learned_find(struct learned *l, uint64_t shape, uint32_t table_id, uint64_t now_ns)
{
    for (int i = 0; l != NULL && shape != 0 && i < l->count; i++) {
        struct lesson *x = &l->lessons[i];
        if (x->shape != shape || x->table_id != table_id) {
            continue;
        }
        if (now_ns - x->needed_ns <= UNNEEDED_NS) {
            return x;
        }
        *x = (struct lesson){0};
    }
    return NULL;
}

/* A free entry, or else the one that has not been needed for the longest time. */
static struct lesson *room_for_lesson(struct learned *l)
{
    struct lesson *oldest = NULL;
    for (int i = 0; i < l->count; i++) {
        struct lesson *x = &l->lessons[i];
        if (x->shape == 0) {
            return x;
        }
        if (oldest == NULL || x->needed_ns < oldest->needed_ns) {
            oldest = x;
        }
    }
    return l->count < LESSONS_MAX ? &l->lessons[l->count++] : oldest;
}

void learned_failure(struct learned *l, uint64_t shape, uint32_t table_id, bool was_reserved,
                     uint64_t now_ns)
{
    struct lesson *x = learned_find(l, shape, table_id, now_ns);
    if (x == NULL) {
        x = room_for_lesson(l);
        *x = (struct lesson){.shape = shape, .table_id = table_id};
    } else if (was_reserved && !x->reserves_table && ++x->failures >= FAILURES_TO_ESCALATE) {
        x->reserves_table = true;
        x->escalated_ns = now_ns;
        x->runs = 0;
    }
    x->idle_runs = 0;
    x->needed_ns = now_ns;
}

void learned_run(struct lesson *x, bool has_written, uint64_t now_ns)
{
    x->runs++;
    x->idle_runs = has_written ? 0 : x->idle_runs + 1;
    if (x->idle_runs >= IDLE_RUNS_MAX) { /* readers would only wait for each other */
        *x = (struct lesson){0};
    } else if (x->reserves_table &&
               (x->runs >= TABLE_RUNS || now_ns - x->escalated_ns > TABLE_NS)) {
        x->reserves_table = false;
        x->failures = FAILURES_TO_ESCALATE - 1;
        x->runs = 0;
    } else if (!x->reserves_table && x->runs % RUNS_PER_FAILURE == 0 && x->failures > 0) {
        x->failures--;
    }
}
