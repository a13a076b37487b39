/* The pace of large writes: see replication/pace.h. */
#include "replication/pace.h"

#include "group_impl.h"

#define LOOK_AGAIN_NS ms_to_ns(2) /* a store does not tell when it has caught up */

bool group_has_room(struct group *g)
{
    return !store_is_behind(g->host->opt.state) && !store_is_behind(g->host->opt.log);
}

struct status *group_pace(struct fiber *f, struct group *g)
{
    if (!group_enter(g)) {
        return &status_not_leader;
    }
    struct status *st = NULL;
    while (st == NULL && !group_has_room(g)) {
        st = group_is_leader(g) ? fiber_sleep(f, LOOK_AGAIN_NS) : &status_not_leader;
    }
    group_leave(g);
    return st;
}
