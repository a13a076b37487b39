/* See internal.h. This file is the front end of such sessions. */
#include "internal.h"

#include "identity.h"
#include "session/routine/restricted.h"
#include "session/routine/routine_frame.h"
#include "session/settings/setting_rows.h"
#include "unattended.h"

#include "base/mem.h"
#include "base/scoped.h"
#include "catalog/names.h"
#include "router/trigger.h"
#include "session_internal.h"

#include <stdio.h>
#include <strings.h>

#define RESULT_BYTES_MAX ((size_t)16 << 20)

struct internal {
    struct session *session;
    bool is_fixed;
    char purpose[96];
    struct catalog *catalog; /* of internal_see_catalog(), or NULL */
    char tag[64];
    struct sink sink;
    /* Of the statement that is running: */
    struct internal_statement statement;
    struct arena *arena; /* of its result; NULL if the rows are discarded */
    struct buf values;   /* of struct internal_value */
    size_t bytes;
    struct slice input; /* of COPY FROM, as far as it has not been read */
    struct internal_result result;
    uint64_t subject;
};

/* ---- the sink ---- */

static struct status *on_rows(struct fiber *f, struct sink *s, const struct batch *b)
{
    struct internal *in = CONTAINER_OF(s, struct internal, sink);
    in->result.column_count = (size_t)b->ncols;
    for (int r = 0; r < b->nrows && in->arena != NULL && !in->result.is_cut; r++) {
        for (int c = 0; c < b->ncols; c++) {
            struct internal_value v = {b->types[c],
                                       datum_copy(in->arena, b->types[c], &b->cols[c][r])};
            buf_put(&in->values, &v, sizeof(v));
            in->bytes += sizeof(v) + (v.datum.is_null ? 0 : v.datum.len);
        }
        in->result.row_count++;
        in->result.is_cut = in->bytes > RESULT_BYTES_MAX;
    }
    return fiber_check(f);
}

static struct status *on_complete(struct fiber *f, struct sink *s, const char *tag)
{
    (void)f;
    struct internal *in = CONTAINER_OF(s, struct internal, sink);
    (void)snprintf(in->tag, sizeof(in->tag), "%s", tag);
    return NULL;
}

static struct status *on_empty(struct fiber *f, struct sink *s)
{
    return on_complete(f, s, "");
}

static struct status *on_copy_in(struct fiber *f, struct sink *s, const struct copy_spec *spec)
{
    (void)f;
    (void)s;
    (void)spec;
    return NULL;
}

static struct status *on_copy_read(struct fiber *f, struct sink *s, struct slice *out)
{
    struct internal *in = CONTAINER_OF(s, struct internal, sink);
    *out = in->input;
    in->input.len = 0;
    return fiber_check(f);
}

/* The running statement and all later ones fail with this error, so it need not be kept. */
static void on_ended(void *ctx, struct status *st)
{
    (void)ctx;
    status_free(st);
}

/* NULL if the session has another front end. */
static struct internal *internal_of(const struct session *s)
{
    return s->events.ended == on_ended ? s->events.ctx : NULL;
}

/* ---- life and settings ---- */

struct status *internal_open(struct fiber *f, struct router *r, struct internal_login login,
                             struct internal **out)
{
    struct internal *in = MEM_NEW(struct internal);
    in->is_fixed = login.is_fixed;
    (void)snprintf(in->purpose, sizeof(in->purpose), "%s", login.application);
    in->sink = (struct sink){.columns = sink_ignore_columns,
                             .rows = on_rows,
                             .complete = on_complete,
                             .empty = on_empty,
                             .parameter = sink_ignore_parameter};
    struct session_options o = {.role = login.role,
                                .database = slice_str(login.database),
                                .application_name = slice_str(login.application),
                                .events = {.ended = on_ended, .ctx = in}};
    struct status *st = login.is_fixed ? session_open_unattended(f, r, &o, &in->session)
                                       : session_open(f, r, &o, &in->session);
    if (st == NULL && login.is_fixed) {
        st = session_set(in->session, slice_str("search_path"), slice_str("pg_catalog, pg_temp"));
    }
    if (st == NULL && login.is_fixed) {
        st = session_set(in->session, slice_str("default_transaction_isolation"),
                         slice_str("read committed"));
    }
    if (st != NULL) {
        internal_close(f, in);
        return st;
    }
    *out = in;
    return NULL;
}

void internal_close(struct fiber *f, struct internal *in)
{
    if (in == NULL) {
        return;
    }
    if (in->session != NULL && in->session->is_lost) { /* It outlives this call. */
        in->session->events = (struct session_events){0};
    }
    in->catalog = NULL; /* The caller may have released it. */
    fiber_mask(f);
    session_close(f, in->session);
    fiber_unmask(f);
    mem_free(in);
}

struct session *internal_session(const struct internal *in)
{
    return in->session;
}

void internal_skip_triggers(struct internal *in)
{
    internal_session(in)->fires_no_triggers = true;
}

void internal_see_catalog(struct internal *in, struct catalog *c)
{
    in->catalog = c;
}

struct catalog *internal_catalog(const struct session *s)
{
    return internal_of(s) != NULL ? internal_of(s)->catalog : NULL;
}

bool internal_is_fixed(const struct session *s)
{
    return internal_of(s) != NULL && internal_of(s)->is_fixed;
}

void internal_set_subject(struct internal *in, uint64_t id)
{
    in->subject = id;
}

uint64_t internal_subject(const struct session *s)
{
    return internal_of(s) != NULL ? internal_of(s)->subject : 0;
}

const char *internal_purpose(const struct session *s)
{
    return internal_is_fixed(s) ? internal_of(s)->purpose : NULL;
}

/* Users' own settings mean nothing to the server, but their functions may read them. Logging must not
 * be evaded. The last three say what the values in a database mean to all who use it. */
bool internal_takes_setting(const struct session *s, const char *name, bool is_of_role)
{
    if (!internal_is_fixed(s) || setting_find(name) == NULL ||
        strncasecmp(name, "log_", strlen("log_")) == 0) {
        return true;
    }
    return !is_of_role &&
           (strcasecmp(name, "TimeZone") == 0 || strcasecmp(name, "DateStyle") == 0 ||
            strcasecmp(name, "default_text_search_config") == 0);
}

/* ---- statements ---- */

/* Each call of the session forgets the cancels that came before it, hence fiber_check(). */
static struct status *bind_and_execute(struct fiber *f, struct internal *in)
{
    SCOPED_ARENA(a);
    struct session *s = in->session;
    const struct internal_value *params = in->statement.params;
    int count = (int)in->statement.param_count;
    type_oid *types = ARENA_ARRAY(a, type_oid, count + 1);
    struct datum *values = ARENA_ARRAY(a, struct datum, count + 1);
    struct slice unnamed = slice_str("");
    bool is_suspended = false;
    for (int i = 0; i < count; i++) {
        types[i] = params[i].type;
    }
    TRY(fiber_check(f));
    TRY(session_prepare(f, s, unnamed, slice_str(in->statement.sql), types, count, true));
    for (int i = 0; i < count; i++) {
        values[i] = datum_copy(session_bind_arena(s), types[i], &params[i].datum);
    }
    TRY(session_bind(f, s, unnamed, session_prepared(s, unnamed), values, count, NULL, 0));
    TRY(fiber_check(f));
    session_expect_sync(s);
    TRY(session_execute(f, s, session_portal(s, unnamed), 0, &in->sink, &is_suspended));
    return session_sync(f, s);
}

static struct status *run_statement(struct fiber *f, void *arg)
{
    struct internal *in = arg;
    TRY(fiber_check(f));
    struct status *st =
        in->arena != NULL ? bind_and_execute(f, in)
                          : session_simple(f, in->session, slice_str(in->statement.sql), &in->sink);
    if (st != NULL) {
        session_failed(f, in->session);
    }
    return st;
}

static struct status *run_statement_as_role(struct fiber *f, void *arg)
{
    struct internal *in = arg;
    SCOPED_ROLE(role);
    identity_switch(in->session, in->statement.role, SWITCH_RESTRICTED, &role);
    return run_statement(f, in);
}

bool internal_is_at_own_statement(const struct session *s)
{
    const struct internal *in = internal_of(s);
    return in != NULL && (in->statement.role != 0 || in->statement.truncates_as_owners) &&
           s->frame == NULL && s->inner.depth == 0;
}

static struct status *run(struct fiber *f, struct internal *in, struct internal_statement statement,
                          struct arena *a)
{
    if (session_is_lost(in->session)) {
        return status_new(INTERNAL, "an internal error has ended the session");
    }
    in->statement = statement;
    in->arena = a;
    in->bytes = 0;
    in->result = (struct internal_result){0};
    bool is_own = statement.role == 0 || statement.role == identity_login(in->session);
    return session_run(f, in->session, is_own ? run_statement : run_statement_as_role, in);
}

struct status *internal_run(struct fiber *f, struct internal *in,
                            struct internal_statement statement, struct arena *a,
                            struct internal_result *out)
{
    struct status *st = run(f, in, statement, a);
    if (st == NULL) {
        *out = in->result;
        out->values = ARENA_ARRAY(a, struct internal_value, out->row_count * out->column_count + 1);
        slice_copy((uint8_t *)out->values, buf_slice(&in->values));
    }
    buf_deinit(&in->values);
    in->values = (struct buf){0};
    return st;
}

bool internal_has_ended(const struct internal *in)
{
    return status_consume(session_ended(in->session));
}

struct status *internal_script(struct fiber *f, struct internal *in, const char *sql)
{
    return run(f, in, (struct internal_statement){.sql = sql}, NULL);
}

struct status *internal_copy(struct fiber *f, struct internal *in,
                             struct internal_statement statement, struct slice data)
{
    in->input = data;
    in->sink.copy_in = on_copy_in;
    in->sink.copy_read = on_copy_read;
    struct status *st = run(f, in, statement, NULL);
    in->sink.copy_in = NULL;
    return st;
}

const char *internal_tag(const struct internal *in)
{
    return in->tag;
}

/* ---- triggers ---- */

/* The owner of the table chooses the function, so the trigger gets no privilege that this role lacks.
 * Code that writes to the table of an unrelated role has chosen to, and keeps its own role there. */
static uint32_t trigger_role(struct session *s, const struct catalog *c,
                             const struct routine_call *call)
{
    struct actor role = {c, s->database_id, identity_of(s, c)->current};
    struct actor owner = {c, s->database_id, OWNER_OF(c, call->trigger->table)};
    struct actor author = {c, s->database_id, OWNER_OF(c, call->routine->desc)};
    if (!actor_is(owner, role.role, MEMBER_INHERITS) ||
        (actor_is_super(role) && !actor_is_super(owner))) {
        role = s->frame == NULL || actor_is(role, owner.role, MEMBER_INHERITS) ? owner : role;
    }
    return actor_is_super(role) && !actor_is_super(author) ? author.role : role.role;
}

/* The path of a new session of the role, followed by the schema of the table. */
static const char *trigger_path(const struct session *s, const struct catalog *c, uint32_t role,
                                const char *schema, struct arena *a)
{
    static const char prefix[] = "search_path=";
    const char *path = setting_find("search_path")->value;
    for (int k = 0; k < 4; k++) { /* The most particular one is the last. */
        const Sherd__V1__AccessDesc *d =
            catalog_access(c, (struct access_id){ACL_SETTINGS, k >= 2 ? role : 0, 0,
                                                 k % 2 == 1 ? s->database_id : 0});
        for (size_t i = 0; d != NULL && i < d->n_settings; i++) {
            if (strncasecmp(d->settings[i], prefix, strlen(prefix)) == 0) {
                path = d->settings[i] + strlen(prefix);
            }
        }
    }
    return arena_printf(a, "%s%s%s%s, pg_temp", prefix, path, path[0] != '\0' ? ", " : "",
                        quote_name(a, schema));
}

static struct status *run_trigger_as(struct fiber *f, struct session *s, struct routine_call *call,
                                     struct catalog *c, uint32_t role)
{
    SCOPED_ARENA(a);
    struct saved_settings *saved = NULL;
    TRY(settings_push(s, a, trigger_path(s, c, role, call->trigger->schema, a), &saved));
    struct status *st = NULL;
    {
        SCOPED_ROLE(scope);
        if (role != identity_login(s)) {
            identity_switch(s, role, SWITCH_RESTRICTED, &scope);
        } else if (session_is_restricted(s)) { /* Such code does not get the login's role back. */
            identity_switch(s, identity_of(s, c)->current, SWITCH_RESTRICTED, &scope);
        } else {
            identity_refresh(s);
        }
        st = routine_run(f, s, call);
    }
    settings_pop(s, saved);
    identity_refresh(s);
    return st;
}

struct status *internal_run_trigger(struct fiber *f, struct session *s, struct routine_call *call)
{
    if (internal_of(s)->statement.skips_statement_triggers && s->frame == NULL &&
        (call->trigger->trigger->flags & TRIGGER_ROW) == 0) {
        return NULL;
    }
    struct catalog *c = session_catalog(s);
    uint32_t role = trigger_role(s, c, call);
    bool is_prepared = s->frame != NULL && role == identity_of(s, c)->current;
    struct status *st = is_prepared ? routine_run(f, s, call) : run_trigger_as(f, s, call, c, role);
    catalog_unref(c);
    return st;
}
