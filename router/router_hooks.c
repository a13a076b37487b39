/* The only place where a lower layer is connected to a higher one. README.md shows the layers. */
#include "router_hooks.h"

#include "analyze/routine/index_code.h"
#include "archive/archive.h"
#include "cron/cron.h"
#include "ddl/hooks.h"
#include "ddl/index/vector_tuner.h"
#include "ddl/jobs.h"
#include "ddl/table/kept_rows.h"
#include "decoding/slot_functions.h"
#include "large/functions.h"
#include "pg_catalog/system_fill.h"
#include "plpgsql/plpgsql.h"
#include "rebuild/rebuild.h"
#include "schema/hooks.h"
#include "session/descriptors.h"
#include "session/functions/advisory.h"
#include "session/hooks.h"
#include "session/identity.h"
#include "session/internal.h"
#include "session/past.h"
#include "session/routine/extension_script.h"
#include "session/routine/notices.h"
#include "session/routine/routine_frame.h"
#include "session/routine/sealed.h"
#include "session/routine/triggers.h"
#include "session/site_role.h"
#include "standby/link.h"
#include "standby/run.h"
#include "standby/statements.h"
#include "stream/slots.h"
#include "subscription/subscription.h"

static const struct job_kind *const job_kinds[JOB_KIND_COUNT] = {
    [JOB_SCHEMA] = &schema_job_kind,
    [JOB_COPY] = &copy_job_kind,
    [JOB_ARCHIVE] = &archive_job_kind,
    [JOB_VERIFY] = &verify_job_kind,
    [JOB_WIPE] = &wipe_job_kind,
    [JOB_TRUNCATED] = &truncated_job_kind,
    [JOB_CRON] = &cron_job_kind,
    [JOB_TTL] = &ttl_job_kind,
    [JOB_RECONCILE] = &reconcile_job_kind,
    [JOB_VECTOR] = &vector_job_kind,
    [JOB_SUBSCRIPTION] = &subscription_job_kind,
    [JOB_EXPIRY] = &expiry_job_kind,
    [JOB_SITE] = &site_job_kind,
    [JOB_FAILED_MOVE] = &failed_move_job_kind,
    [JOB_REBUILD] = &rebuild_job_kind,
};

static void close_large_object(struct session *s, uint32_t oid)
{
    descriptors_close_object(session_descriptors(s), oid);
}

static struct ddl_notices mark_notices(const struct session *s)
{
    struct notices_mark mark = notices_raised(s);
    return (struct ddl_notices){mark.count, mark.hash};
}

static void undo_notices(struct session *s, struct ddl_notices mark)
{
    notices_undo_to(s, (struct notices_mark){mark.count, mark.hash});
}

static const struct schema_hooks for_schema = {
    .count_other_waits = advisory_edge_count,
    .add_other_waits = advisory_edges,
    .index_code_is_current = index_code_is_current,
};

static const struct ddl_hooks for_ddl = {
    .session.resolve = identity_resolve,
    .session.session_user = identity_session_user,
    .session.login = identity_login,
    .session.is_of_server = internal_is_fixed,
    .session.revokes = identity_revokes,
    .session.is_using = session_is_using,
    .session.end_sessions = signal_end_sessions,
    .session.count_sessions = signal_count_sessions,
    .session.switch_role = identity_switch,
    .session.use_temporary = session_use_temporary,
    .session.validate_routine = routine_validate,
    .session.check_setting = settings_assignment,
    .session.warn_now = notices_warn_now,
    .session.mark_notices = mark_notices,
    .session.undo_notices = undo_notices,
    .session.close_large_object = close_large_object,
    .session.moment_of = past_moment_of,
    .session.run_script = session_run_script,
};

static const struct session_hooks for_sessions = {
    .statement_took = archive_note_statement,
    .end_slots = slots_end_session,
    .settle_polls = slots_settle_polls,
    .run_do = pl_do,
    .plpgsql = &pl_language,
    .answer_site = link_answer,
    .run_archive = standby_statement,
    .large_function = large_function,
    .slot_function = slot_function,
    .catalog_function = system_function,
    .system_rows = system_fill,
};

void router_set_hooks(struct router *r)
{
    r->schema_hooks = &for_schema;
    r->ddl_hooks = &for_ddl;
    r->session_hooks = &for_sessions;
    r->seal_hooks = &sealed_hooks;
    r->site.on_demotion = sessions_end_at_demotion;
    registry_create(r, job_kinds);
    (void)subscription_metrics();
}
