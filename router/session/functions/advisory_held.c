/* See advisory_held.h. */
#include "advisory_held.h"

#include "session/session_internal.h"

bool advisory_is_held(const struct session *s, bool was_held)
{
    for (const struct advisory_hold *h = s->advisory.holds; h != NULL; h = h->hh.next) {
        if (h->session[0] > 0 || h->session[1] > 0) {
            return true;
        }
    }
    return was_held && s->ended != NULL;
}
