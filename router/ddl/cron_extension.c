/* See cron_extension.h. A new member must also be named in catalog/extensions/extension_members.c. */
#include "cron_extension.h"

#include "branch_life.h"
#include "catalog/extensions/cron_members.h"
#include "cron_options.h"

#define HELPER " LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS "
#define DEFINER " SECURITY DEFINER" HELPER

/* clang-format off */
static const char *const script[] = {
    "CREATE SCHEMA cron",
    "CREATE SEQUENCE cron.jobid_seq",
    "CREATE SEQUENCE cron.runid_seq",
    "CREATE TABLE cron.job ("
    "  jobid bigint PRIMARY KEY DEFAULT nextval('cron.jobid_seq'),"
    "  schedule text NOT NULL,"
    "  command text NOT NULL,"
    "  nodename text NOT NULL DEFAULT 'localhost',"
    "  nodeport int NOT NULL DEFAULT current_setting('port')::int,"
    "  database text NOT NULL DEFAULT current_database(),"
    "  username text NOT NULL DEFAULT current_user,"
    "  active boolean NOT NULL DEFAULT true,"
    "  jobname text,"
    "  CONSTRAINT jobname_username_uniq UNIQUE (jobname, username))",
    "CREATE TABLE cron.job_run_details ("
    "  jobid bigint,"
    "  runid bigint PRIMARY KEY DEFAULT nextval('cron.runid_seq'),"
    "  job_pid int,"
    "  database text,"
    "  username text,"
    "  command text,"
    "  status text,"
    "  return_message text,"
    "  start_time timestamptz,"
    "  end_time timestamptz)",
    "ALTER TABLE cron.job ENABLE ROW LEVEL SECURITY",
    "ALTER TABLE cron.job_run_details ENABLE ROW LEVEL SECURITY",
    "CREATE POLICY cron_job_policy ON cron.job USING (username = current_user)",
    "CREATE POLICY cron_job_run_details_policy ON cron.job_run_details USING (username = current_user)",
    "GRANT SELECT ON cron.job TO PUBLIC",
    "GRANT SELECT, DELETE ON cron.job_run_details TO PUBLIC",

    "CREATE FUNCTION cron.job_cache_invalidate() RETURNS trigger" DEFINER "$$\n"
    "BEGIN\n"
    "  PERFORM sherd_cron_changed();\n"
    "  RETURN NULL;\n"
    "END$$",
    "CREATE TRIGGER cron_job_cache_invalidate AFTER INSERT OR UPDATE OR DELETE OR TRUNCATE ON cron.job"
    "  FOR EACH STATEMENT EXECUTE FUNCTION cron.job_cache_invalidate()",
    "ALTER TABLE cron.job ENABLE ALWAYS TRIGGER cron_job_cache_invalidate",

    "CREATE FUNCTION cron.check_job(caller text, schedule text, database text, username text)"
    "  RETURNS void" HELPER "$$\n"
    "BEGIN\n"
    "  PERFORM sherd_cron_next(schedule, now());\n"
    "  IF username <> caller AND NOT EXISTS (SELECT FROM pg_roles WHERE rolname = caller AND rolsuper) THEN\n"
    "    RAISE insufficient_privilege USING MESSAGE = 'must be superuser to create a job for another role';\n"
    "  END IF;\n"
    "  IF NOT has_database_privilege(username, database, 'CONNECT') THEN\n"
    "    RAISE insufficient_privilege USING\n"
    "      MESSAGE = format('role \"%s\" does not have the privilege CONNECT on database \"%s\"', username, database);\n"
    "  END IF;\n"
    "  IF NOT (SELECT rolcanlogin FROM pg_roles WHERE rolname = username) THEN\n"
    "    RAISE insufficient_privilege USING MESSAGE = format('role \"%s\" cannot log in', username),\n"
    "      HINT = 'A job runs in a session of its role.';\n"
    "  END IF;\n"
    "END$$",

    "CREATE FUNCTION cron.put_job(caller text, job cron.job) RETURNS bigint" HELPER "$$\n"
    "DECLARE\n"
    "  id bigint;\n"
    "BEGIN\n"
    "  IF num_nulls(job.schedule, job.command, job.database, job.active) > 0 THEN\n"
    "    RAISE null_value_not_allowed USING MESSAGE = 'the schedule, command, database and state of a job must not be null';\n"
    "  END IF;\n"
    "  PERFORM cron.check_job(caller, job.schedule, job.database, job.username);\n"
    "  INSERT INTO cron.job AS j (schedule, command, database, username, active, jobname)\n"
    "    VALUES (job.schedule, job.command, job.database, job.username, job.active, job.jobname)\n"
    "    ON CONFLICT (jobname, username) DO UPDATE\n"
    "      SET schedule = excluded.schedule, command = excluded.command, database = excluded.database\n"
    "    RETURNING j.jobid INTO id;\n"
    "  RETURN id;\n"
    "END$$",

    "CREATE FUNCTION cron.schedule(schedule text, command text) RETURNS bigint" DEFINER "$$\n"
    "DECLARE\n"
    "  caller text := sherd_cron_caller();\n"
    "BEGIN\n"
    "  RETURN cron.put_job(caller, ROW(NULL, schedule, command, NULL, NULL, current_database(), caller, true, NULL)::cron.job);\n"
    "END$$",

    "CREATE FUNCTION cron.schedule(job_name text, schedule text, command text) RETURNS bigint" DEFINER "$$\n"
    "DECLARE\n"
    "  caller text := sherd_cron_caller();\n"
    "BEGIN\n"
    "  RETURN cron.put_job(caller, ROW(NULL, schedule, command, NULL, NULL, current_database(), caller, true, job_name)::cron.job);\n"
    "END$$",

    "CREATE FUNCTION cron.schedule_in_database(job_name text, schedule text, command text, database text,"
    "  username text DEFAULT NULL, active boolean DEFAULT true) RETURNS bigint" DEFINER "$$\n"
    "DECLARE\n"
    "  caller text := sherd_cron_caller();\n"
    "BEGIN\n"
    "  RETURN cron.put_job(caller,\n"
    "    ROW(NULL, schedule, command, NULL, NULL, database, coalesce(username, caller), active, job_name)::cron.job);\n"
    "END$$",

    "CREATE FUNCTION cron.alter_job(job_id bigint, schedule text DEFAULT NULL, command text DEFAULT NULL,"
    "  database text DEFAULT NULL, username text DEFAULT NULL, active boolean DEFAULT NULL) RETURNS void" DEFINER "$$\n"
    "#variable_conflict use_variable\n"
    "DECLARE\n"
    "  caller text := sherd_cron_caller();\n"
    "  changed cron.job;\n"
    "BEGIN\n"
    "  IF num_nonnulls(schedule, command, database, username, active) = 0 THEN\n"
    "    RAISE invalid_parameter_value USING MESSAGE = 'no updates specified';\n"
    "  END IF;\n"
    "  UPDATE cron.job j SET schedule = coalesce(schedule, j.schedule), command = coalesce(command, j.command),\n"
    "      database = coalesce(database, j.database), username = coalesce(username, j.username), active = coalesce(active, j.active)\n"
    "    WHERE j.jobid = job_id AND (j.username = caller OR (SELECT rolsuper FROM pg_roles WHERE rolname = caller))\n"
    "    RETURNING j.* INTO changed;\n"
    "  IF NOT FOUND THEN\n"
    "    RAISE undefined_object USING MESSAGE = format('job %s does not exist or belongs to another role', job_id);\n"
    "  END IF;\n"
    "  IF num_nonnulls(schedule, database, username) > 0 THEN\n"
    "    PERFORM cron.check_job(caller, changed.schedule, changed.database, changed.username);\n"
    "  END IF;\n"
    "END$$",

    "CREATE FUNCTION cron.unschedule(job_id bigint) RETURNS boolean STRICT" DEFINER "$$\n"
    "DECLARE\n"
    "  caller text := sherd_cron_caller();\n"
    "  job_role text;\n"
    "BEGIN\n"
    "  SELECT username INTO job_role FROM cron.job WHERE jobid = job_id FOR UPDATE;\n"
    "  IF NOT FOUND THEN\n"
    "    RAISE undefined_object USING MESSAGE = format('could not find valid entry for job %s', job_id);\n"
    "  END IF;\n"
    "  IF job_role <> caller AND NOT has_table_privilege(caller, 'cron.job', 'DELETE') THEN\n"
    "    RAISE insufficient_privilege USING MESSAGE = 'permission denied for table job';\n"
    "  END IF;\n"
    "  DELETE FROM cron.job WHERE jobid = job_id;\n"
    "  RETURN true;\n"
    "END$$",

    "CREATE FUNCTION cron.unschedule(job_name text) RETURNS boolean STRICT" DEFINER "$$\n"
    "DECLARE\n"
    "  caller text := sherd_cron_caller();\n"
    "BEGIN\n"
    "  DELETE FROM cron.job WHERE jobname = job_name AND username = caller;\n"
    "  IF NOT FOUND THEN\n"
    "    RAISE undefined_object USING MESSAGE = format('could not find valid entry for job %L', job_name);\n"
    "  END IF;\n"
    "  RETURN true;\n"
    "END$$",

    "REVOKE ALL ON FUNCTION cron.put_job, cron.check_job, cron.job_cache_invalidate, cron.schedule_in_database,"
    "  cron.alter_job FROM PUBLIC",
};
/* clang-format on */

static bool gives_way(struct ddl *d, const Sherd__V1__DatabaseDesc *home)
{
    return catalog_extension(d->catalog, home->id, "pg_cron")->yields &&
           branch_is_paused(d, home->id);
}

struct status *cron_extension_check(struct ddl *d, const char *schema)
{
    const Sherd__V1__DatabaseDesc *home = cron_database(d->catalog);
    const char *named = cron_stored_setting(d->catalog, 0, "cron.database_name");
    if (!ddl_is_super(d)) {
        return status_hint(
            status_sql(DENIED, "42501", "permission denied to create extension \"pg_cron\""),
            "Must be superuser to create this extension.");
    }
    if (schema != NULL && strcmp(schema, "pg_catalog") != 0) {
        return status_new(UNSUPPORTED,
                          "extension \"pg_cron\" must be installed in schema \"pg_catalog\"");
    }
    uint32_t own_id = d->x->env.database_id;
    bool is_named = named != NULL && named[0] != '\0';
    if ((home != NULL && home->id == own_id) || branch_is_paused(d, own_id) ||
        (!is_named && (home == NULL || gives_way(d, home)))) {
        return NULL;
    }
    return status_hint(
        status_sql(INVALID, "55000", "can only create extension in database %s",
                   home != NULL ? home->name : named),
        "One database lists the jobs of the cluster. Use cron.schedule_in_database() "
        "there, or choose this one with ALTER SYSTEM SET cron.database_name.");
}

void cron_note_database_drop(struct ddl *d, uint32_t database_id)
{
    const Sherd__V1__DatabaseDesc *next = cron_database_without(d->catalog, database_id);
    if (next == NULL || next == cron_database(d->catalog) || !branch_is_paused(d, next->id)) {
        return;
    }
    struct status *warning = status_sql(
        INVALID, "01000", "no pg_cron job runs now, because the paused branch \"%s\" lists them",
        next->name);
    env_notice(
        &d->x->env,
        status_hint(warning, "Choose another database with ALTER SYSTEM SET cron.database_name."),
        "WARNING");
}

static struct status *note_settled(struct ddl *d)
{
    uint32_t database_id = d->x->env.database_id;
    uint32_t schema_id = catalog_schema(d->catalog, database_id, slice_str("cron"))->id;
    Sherd__V1__TableDesc t = *catalog_table(d->catalog, schema_id, slice_str("job"));
    struct slice key = key_id4(d, "table/", t.id);
    cron_note_settled(d->a, &t, database_id);
    ddl_compare(d, key);
    ddl_put(d, key, &t);
    return ddl_apply(d);
}

struct status *cron_extension_create(struct ddl *d)
{
    /* No name in the script may lead to an object of a user. */
    struct plan_env *env = &d->x->env;
    int path_count = env->search_path_count;
    struct status *st = NULL;
    env->search_path_count = 0;
    for (size_t i = 0; i < sizeof(script) / sizeof(script[0]) && st == NULL; i++) {
        st = ddl_run_text(d, script[i]);
    }
    env->search_path_count = path_count;
    return st != NULL ? st : note_settled(d);
}
