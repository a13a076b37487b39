/* The built-in functions that the routines of pg_cron call (ddl/cron_extension.c). */
#include "cron_internal.h"

#include "catalog/extensions/cron_pattern.h"
#include "session/identity.h"
#include "session/job_roles.h"
#include "session/routine/routine_frame.h"
#include "session/services.h"
#include "session/settings/setting_rows.h"
#include "sql/datetime.h"

#define YEAR_9000_US INT64_C(220898707200000000)

/* The current role outside of the innermost routine, which may be SECURITY DEFINER. */
static struct datum caller(struct session *s, const struct catalog *c, struct arena *a)
{
    const struct routine_frame *frame = routine_innermost(s);
    struct authority outer = frame != NULL ? frame->role.outer : identity_authority(s, c);
    const char *name = role_name(c, authority_role(identity_resolve(s, c, outer)));
    job_roles_note_caller(s, c, name);
    return datum_bytes(arena_copy(a, slice_str(name)));
}

static struct status *announce_change(struct fiber *f, struct session *s, const struct catalog *c)
{
    if (!identity_is_super(s) || routine_innermost(s) == NULL || session_txn(s) == NULL) {
        return status_sql(DENIED, "42501", "only the trigger of cron.job may call this function");
    }
    return job_roles_announce(f, s, c);
}

static struct status *next_time(struct exec *x, const struct datum *args, struct datum *out)
{
    struct cron_pattern pattern;
    struct zone zone;
    const char *text = arena_strndup(x->arena, args[0].p, args[0].len);
    TRY(cron_pattern_parse_whole(text, x->arena, &pattern));
    TRY(setting_read_zone(x->env.io->zones, session_setting(x->env.session, "cron.timezone"),
                          &zone));
    if (args[1].i < -EPOCH_2000_US || args[1].i > YEAR_9000_US) {
        return status_sql(INVALID, "22008", "timestamp out of range");
    }
    int64_t ms = cron_pattern_next(&pattern, &zone, (args[1].i + EPOCH_2000_US) / 1000);
    *out = ms != 0 ? datum_int(ms * 1000 - EPOCH_2000_US) : DATUM_NULL;
    return NULL;
}

struct status *cron_function(struct fiber *f, struct exec *x, const struct func_def *fn,
                             const struct datum *args, struct datum *out)
{
    if (strcmp(fn->name, "sherd_cron_caller") == 0) {
        *out = caller(x->env.session, x->env.catalog, x->arena);
        return NULL;
    }
    if (strcmp(fn->name, "sherd_cron_changed") == 0) {
        *out = datum_bytes(slice_str(""));
        return announce_change(f, x->env.session, x->env.catalog);
    }
    return next_time(x, args, out);
}
