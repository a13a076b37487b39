/* The only place where a lower layer is connected to a higher one. README.md shows the layers. */
#include "router_hooks.h"

#include "archive/archive.h"
#include "archive/jobs.h"
#include "ddl/hooks.h"
#include "ddl/index/vector_tuner.h"
#include "large/functions.h"
#include "large/statements.h"
#include "observe/watch.h"
#include "pg_catalog/system_fill.h"
#include "plpgsql/plpgsql.h"
#include "schema/hooks.h"
#include "session/identity.h"
#include "session/routine/routine_frame.h"
#include "session/routine/sealed.h"
#include "session/routine/triggers.h"

static const struct schema_hooks for_schema = {
    .finish_job = schema_job_later,
    .tune_vector_indexes = vector_tuner_request,
    .count_other_waits = advisory_edge_count,
    .add_other_waits = advisory_edges,
};

static const struct ddl_hooks for_ddl = {
    .session.role = identity_role,
    .session.login = identity_login,
    .session.revokes = identity_revokes,
    .session.is_using = session_is_using,
    .session.end_sessions = signal_end_sessions,
    .session.act_as = identity_act_as,
    .session.use_temporary = session_use_temporary,
    .session.validate_routine = routine_validate,
    .session.check_setting = settings_assignment,
    .archive.database_is_empty = database_is_empty,
    .archive.database_copy = database_copy,
    .archive.move_is_possible = move_is_possible,
    .archive.move_table = move_table,
    .archive.move_dry_run = move_dry_run,
    .archive.wipe = archive_wipe,
    .archive.oldest_hold = archive_oldest_hold,
    .archive.export_next = export_next,
    .large.comment = large_ddl_comment,
    .large.alter_owner = large_ddl_alter_owner,
    .large.reassign_owned = large_reassign_owned,
    .large.drop_owned = large_drop_owned,
    .large.change_privileges = large_change_privileges,
    .large.each_of_role = large_privileges_of_role,
};

static const struct session_hooks for_sessions = {
    .statement_begin = watch_begin,
    .statement_parsed = watch_parsed,
    .statement_portal = watch_portal,
    .statement_tables = watch_tables,
    .statement_end = watch_end,
    .statement_refused = watch_refused,
    .admin_call = trail_call,
    .txn_end = trail_txn_end,
    .logout = trail_logout,
    .run_do = pl_do,
    .plpgsql = &pl_language,
    .run_archive = archive_statement,
    .cancel_job = archive_cancel,
    .large_function = large_function,
    .catalog_function = system_function,
    .system_rows = system_fill,
};

void router_set_hooks(struct router *r)
{
    r->schema_hooks = &for_schema;
    r->ddl_hooks = &for_ddl;
    r->session_hooks = &for_sessions;
    r->seal_hooks = &sealed_hooks;
}
