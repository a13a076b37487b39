/* See replication/commit_hint.h. */
#include "replication/commit_hint.h"

#include "group_impl.h"

/* If the entry is of the leader's own term, the two logs are equal up to it. */
static bool is_usable(const struct group *g)
{
    const struct raft *r = &g->raft;
    return g->hinted.index > r->commit_index && g->state == GROUP_RUNNING &&
           r->state == RAFT_FOLLOWER && r->current_term == g->hinted.term &&
           r->follower_state.current_leader.id != 0 && r->last_stored >= g->hinted.index &&
           raft_log_term(r, g->hinted.index) == g->hinted.term;
}

void group_hint_commit(struct group *g, uint64_t term, uint64_t index)
{
    if (term > g->hinted.term || (term == g->hinted.term && index > g->hinted.index)) {
        g->hinted.term = term;
        g->hinted.index = index;
    }
    commit_hint_consider(g);
}

void commit_hint_consider(struct group *g)
{
    if (is_usable(g)) {
        host_schedule(g->host, g);
    }
}

void commit_hint_flush(struct group *g)
{
    if (is_usable(g)) {
        uint64_t index = g->hinted.index;
        g->hinted.index = 0;
        deliver_commit(g, index);
    }
}
