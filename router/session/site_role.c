/* See site_role.h. */
#include "site_role.h"

#include "identity.h"
#include "session_internal.h"

#include "catalog/site.h"
#include "schema/schema_txn.h"

/* A session knows its role and its new objects by ids, which the primary may have given to others. */
static void end_sessions_with_own_ids(struct router *r)
{
    bool has_other_roles = r->site.moment != 0 || r->site.is_torn;
    LIST_FOREACH(it, &r->sessions)
    {
        struct session *s = CONTAINER_OF(it, struct session, link);
        if (s->schema != NULL && schema_mark(s->schema) > 0 && !session_is_guest(s)) {
            session_end(s, status_sql(UNAVAILABLE, "57P01",
                                      "terminating connection because this cluster has become a "
                                      "standby during its schema change"));
        } else if (has_other_roles && identity_login(s) != ROLE_FIRST && !session_is_guest(s)) {
            session_end(s, status_hint(status_sql(UNAVAILABLE, "57P01",
                                                  "terminating connection because the first copy "
                                                  "has replaced all roles"),
                                       "Log in as a role of the primary."));
        }
    }
}

void sessions_end_at_demotion(struct router *r)
{
    if (r->site.local != 0) {
        end_sessions_with_own_ids(r);
        return;
    }
    LIST_FOREACH(it, &r->sessions)
    {
        struct session *s = CONTAINER_OF(it, struct session, link);
        if (s->activity.sender == NULL && !session_is_guest(s)) {
            session_end(s, status_hint(status_sql(UNAVAILABLE, "57P01",
                                                  "terminating connection because this site is "
                                                  "being demoted"),
                                       "%s", site_advice(r)));
        }
    }
}

void sessions_end_with_database(struct router *r, struct slice name, uint32_t id)
{
    LIST_FOREACH(it, &r->sessions)
    {
        struct session *s = CONTAINER_OF(it, struct session, link);
        if (s->database_id != id && slice_eq(slice_str(s->database), name) &&
            s->activity.sender == NULL && !session_is_guest(s)) {
            session_end(s, status_sql(UNAVAILABLE, "57P04",
                                      "terminating connection because the primary has dropped or "
                                      "renamed database \"%s\"",
                                      s->database));
        }
    }
}
