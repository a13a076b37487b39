/* See start_decision.h. */
#include "start_decision.h"

#include "base/disk/failed_read.h"
#include "metadata/server.h"
#include "replication/rejoin.h"
#include "replication/state_age.h"
#include "shard/salvage.h"

/* The metadata group begins with a log entry, and a shard with its descriptor in the store. */
static struct status *has_origin(struct store *state, uint64_t group_id, bool *out_has)
{
    *out_has = group_id == META_GROUP_ID || salvage_has_lost_range(state, group_id);
    return *out_has ? NULL : salvage_has_shard(state, group_id, out_has);
}

static struct status *open_new(const struct state_store_start *s, struct store **out)
{
    TRY(group_forget_flush_number(s->log, s->index));
    return s->open(s->ctx, out);
}

static struct status *open_if_current(const struct state_store_start *s, struct store **out)
{
    TRY(group_check_flush_number(s->log, s->index, s->flush_number));
    TRY(s->open(s->ctx, out));
    struct status *st = group_check_state_age(s->log, *out, s->index, has_origin);
    if (st != NULL) {
        store_close(*out);
        *out = NULL;
    }
    return st;
}

/* An older copy of a store without replicas has the keys of those that have left it since. */
static struct status *open_unused(const struct state_store_start *s, struct store **out)
{
    if (s->flush_number == 0 || s->flush_number == UINT64_MAX) {
        return open_new(s, out);
    }
    TRY(group_check_flush_number(s->log, s->index, s->flush_number));
    return s->open(s->ctx, out);
}

struct status *start_open_state(const struct state_store_start *s, struct store **out)
{
    uint64_t failed_reads = disk_failed_reads();
    struct status *why = s->must_exist ? open_if_current(s, out) : open_unused(s, out);
    if (!status_is(why, STATUS_CORRUPT) || !s->has_peers || disk_failed_reads() != failed_reads) {
        return why;
    }
    struct status *st = s->replace(s->ctx, why);
    status_free(why);
    return st != NULL ? st : open_new(s, out);
}

bool start_needs_rejoin(const struct status *st, bool has_peers)
{
    return has_peers && (st->code == STATUS_CORRUPT || rejoin_is_stale_error(st));
}
