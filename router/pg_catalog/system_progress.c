/* sherd_progress: the long steps of all sessions. PostgreSQL's pg_stat_progress_* are views of it. */
#include "system_internal.h"

#include "jobs/progress.h"
#include "session/identity.h"
#include "session/peers.h"

#include <math.h>

static const char *command_of(const Sherd__V1__StepView *step)
{
    return step->kind == STEP_KIND(COPY_FROM)    ? "COPY FROM"
           : step->kind == STEP_KIND(COPY_TO)    ? "COPY TO"
           : step->kind == STEP_KIND(VALIDATE)   ? "VALIDATE"
           : step->kind == STEP_KIND(FIRST_COPY) ? "FIRST COPY"
           : step->kind == STEP_KIND(MOVE)       ? "MOVE"
                                                 : "BUILD";
}

static void put_step(struct row_maker *m, const Sherd__V1__StepView *step,
                     const struct job_list *jobs)
{
    double fraction = progress_fraction(step, jobs);
    put_oid(m, step->table_id);
    put_oid(m, step->index_oid);
    put_wall_ms(m, step->started_ms);
    put_datum(m, fraction >= 0 ? datum_int((int64_t)floor(100 * fraction)) : DATUM_NULL);
    put_duration_ms(m, progress_left_ms(fraction, step->elapsed_ms));
    put_int(m, (int64_t)step->rows);
    put_unless_zero(m, progress_rows_total(step));
    put_int(m, (int64_t)step->rows_excluded);
    put_int(m, (int64_t)step->keys_written);
    put_unless_zero(m, progress_keys_total(step));
    put_int(m, (int64_t)step->bytes);
    put_unless_zero(m, step->table_bytes);
}

FILL(sherd_progress)
{
    struct row_maker m;
    Sherd__V1__ObserveRequest q = SHERD__V1__OBSERVE_REQUEST__INIT;
    Sherd__V1__ObserveReply all;
    rows_begin(&m, x, rows, "pg_catalog", "sherd_progress");
    TRY(peers_ask(f, x->env.session, &q, m.a, &all));
    struct job_list jobs = registry_list(x->env.router, m.a, false);
    for (size_t i = 0; i < all.n_sessions; i++) {
        const Sherd__V1__SessionView *s = all.sessions[i];
        if (s->step == NULL) {
            continue;
        }
        put_int(&m, s->pid);
        put_oid(&m, s->database);
        put_text(&m, s->database_name);
        put_text(&m, command_of(s->step));
        if (identity_may_watch(x->env.session, s->role)) {
            put_step(&m, s->step, &jobs);
        }
        put_nulls(&m, m.table->ncols - m.n);
        row_end(&m);
    }
    return NULL;
}
