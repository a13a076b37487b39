/* See promises.h. */
#include "promises.h"

#include "group_impl.h"

#include "base/log.h"
#include "base/scoped.h"

#include <inttypes.h>

struct status *promises_load(const struct group_host_options *o, struct promises *out)
{
    SCOPED_BUF(record);
    struct slice fields;
    TRY(log_read_disk(o->log, LOG_DISK_PROMISE, sizeof(uint64_t), &record, &fields));
    uint64_t stored_ns = fields.len > 0 ? get_u64(fields.data) : 0;
    uint64_t own_ns = lease_length_ns(o);
    *out = (struct promises){0};
    if (stored_ns < own_ns) {
        return log_write_disk(o->log, LOG_DISK_PROMISE, &own_ns, 1);
    }
    if (stored_ns > own_ns && !bug_on(BUG_LEASE_PROMISE_FORGOTTEN)) {
        out->inherited_until_ns = loop_clock_ns(o->loop) + stored_ns;
        out->is_record_too_long = true;
        LOGI("raft",
             "raft.election_ms was longer before this start, so this node takes no part in "
             "elections for %" PRIu64 " ms",
             stored_ns / ms_to_ns(1));
    }
    return NULL;
}

/* A record that stays too long only costs the next process a wait, so this write may fail. */
void promises_tick(const struct group_host_options *o, struct promises *p)
{
    if (!p->is_record_too_long || loop_now_ns(o->loop) < p->inherited_until_ns) {
        return;
    }
    p->is_record_too_long = false;
    uint64_t own_ns = lease_length_ns(o);
    struct status *st = log_write_disk(o->log, LOG_DISK_PROMISE, &own_ns, 1);
    if (st != NULL) {
        LOGW("raft", "could not record the shorter raft.election_ms: %s", st->message);
        status_free(st);
    }
}
