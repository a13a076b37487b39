/* See site_doubt.h. */
#include "site_doubt.h"

#include "router_internal.h"
#include "router_shared.h"

#include "base/scoped.h"
#include "metadata/site_status.h"

bool site_is_in_doubt(struct router *r)
{
    if (!r->shared->is_asking_other_site || r->is_closing) {
        return false;
    }
    SCOPED_ARENA(a);
    struct site_status s;
    return site_status_read(r->meta, a, 0, &s) && s.site->waits_after_restart &&
           !s.site->change->must_tell;
}
