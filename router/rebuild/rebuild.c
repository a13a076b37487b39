/* See rebuild.h. Each step reads the descriptor anew, so the marks are all the progress that the job keeps. */
#include "rebuild.h"

#include "analyze/expr/old_rules.h"
#include "analyze/rules/stale.h"
#include "analyze/rules/uses.h"
#include "base/log.h"
#include "catalog/partition.h"
#include "catalog/vector_index.h"
#include "ddl/index/reindex.h"
#include "ddl/rules/marking.h"
#include "metadata/rule_set.h"
#include "rebuild/rows.h"
#include "sql/collator.h"

enum {
    RETRY_MS = 500,
    CLEANUP_PATIENCE_MS = 10000,
    /* A swap keeps statements waiting, and the search for deadlocks must not choose one of them. */
    SWAP_PATIENCE_MS = 200,
    /* While rows are in the way, it rests so many times as long as it has looked at them. */
    REST_FACTOR = 10,
    REST_MS = 1000,
    FAILURE_REST_MS = 15000,
};

/* One run of the job. */
struct pass {
    struct fiber *f;
    struct router *router;
    uint32_t table_id;
    bool has_failure; /* A step has failed, and would probably fail again. */
};

/* The work on one object. `o` belongs to `t`, which stays as it was when the step began. */
struct step {
    struct ddl *d;
    const Sherd__V1__TableDesc *t;
    struct ruled o;
    uint64_t zones_id;
};

typedef struct status *(*step_fn)(struct step *s);

/* The cleanup of the step before keeps the table for a moment. *out is NULL if the table is gone. */
static struct status *await_table(struct ddl *d, uint32_t table_id,
                                  const Sherd__V1__TableDesc **out)
{
    struct retry waiting = {0};
    for (;;) {
        ddl_refresh_catalog(d);
        *out = catalog_table_by_id(d->catalog, table_id);
        if (*out == NULL || ((*out)->changing_job == 0 && (*out)->moving_to == 0)) {
            return NULL;
        }
        if (retry_elapsed_ms(d->f, &waiting) > CLEANUP_PATIENCE_MS) {
            return status_new(CONFLICT, "the table is being changed");
        }
        TRY(retry_pause(d->f, &waiting));
    }
}

static struct marking_result result_of(const struct step *s, const char *problem, bool is_stale)
{
    return (struct marking_result){s->t->id, s->o.kind, s->o.id, s->zones_id, is_stale, problem};
}

static struct status *conclude(const struct step *s, const char *problem)
{
    const char *known = ruled_problem(s->o);
    if (problem != NULL && known != NULL && strcmp(problem, known) == 0) {
        return NULL;
    }
    const Sherd__V1__TableDesc *now = NULL;
    TRY(await_table(s->d, s->t->id, &now));
    TRY(marking_end(s->d->f, s->d->router, result_of(s, problem, problem != NULL)));
    if (problem != NULL) {
        LOGW("rebuild", "%s cannot follow the new rules, because %s",
             ruled_text(s->d->a, s->t, s->o), problem);
    }
    return NULL;
}

/* ---- columns, constraints and partition keys ---- */

#define SETTINGS_HINT                                                                              \
    "ALTER FUNCTION ... SET for the setting that it reads, such as TimeZone or DateStyle, with "   \
    "the value that your sessions use"

static const char *const column_problems[] = {
    [OBSTACLE_ROWS] = "the values of some rows would violate a constraint, or cannot be computed",
    [OBSTACLE_REFERENCE] =
        "values would change that a foreign key refers to. In one transaction, drop that key and "
        "give the referring rows the new values. Add the key again after the rebuild",
    [OBSTACLE_SETTINGS] =
        "a function of a generated column depends on the session. Run " SETTINGS_HINT,
    [OBSTACLE_OUTSIDE] =
        "a function of a generated column depends on a table, the clock, a setting "
        "or the search path, and now gives other values. Give it SET search_path, "
        "or keep the values with ALTER TABLE ... ALTER COLUMN ... DROP EXPRESSION",
};

/* The rows may be right if a function is falsely declared IMMUTABLE. */
static const char *violation(const struct step *s, const char *problem)
{
    const struct catalog *c = s->d->catalog;
    return rule_uses_of(c, catalog_zones(c), s->d->a, s->t, s->o).calls_routine
               ? arena_printf(s->d->a,
                              "%s. If its function depends on the session, run " SETTINGS_HINT,
                              problem)
               : problem;
}

static struct status *mend_column(struct step *s)
{
    enum column_obstacle obstacle = OBSTACLE_NONE;
    if (s->o.kind != RULED_COLUMN || !ruled_is_marked(s->o)) {
        return NULL;
    }
    const char *known = ruled_problem(s->o);
    const char *of_rows = column_problems[OBSTACLE_ROWS], *casts = NULL;
    bool was_held_up = known != NULL && strncmp(known, of_rows, strlen(of_rows)) != 0;
    if (s->o.column->generated_sql[0] != '\0') {
        TRY(rebuild_column(s->d, s->t, s->o.column, !was_held_up, &obstacle, &casts));
    }
    /* Its unique keys have been rebuilt from the old values. Without a problem, it gets them marked again. */
    if (was_held_up && obstacle == OBSTACLE_ROWS) {
        TRY(marking_end(s->d->f, s->d->router, result_of(s, NULL, true)));
        return status_new(CONFLICT, "the work on the column begins again");
    }
    bool is_violated = false;
    if (obstacle == OBSTACLE_NONE && column_may_have_domain(s->o.column)) {
        TRY(rebuild_verify(s->d, s->t, s->o, &is_violated));
    }
    const char *problem = is_violated ? violation(s, of_rows) : column_problems[obstacle];
    return conclude(s, casts != NULL ? arena_printf(s->d->a, "%s. Through a cast, it may call %s",
                                                    problem, casts)
                                     : problem);
}

/* Its bounds were sorted by their bytes, and could overlap in the order of the collation. */
static bool has_old_bounds(const struct step *s)
{
    struct plan_env env =
        env_of_system(s->d->router, s->d->catalog, s->t->database_id, EXEMPT_SERVER_WORK);
    bool may = false;
    for (size_t i = 0; i < s->t->partition_key->n_columns; i++) {
        const Sherd__V1__PartitionColumn *key = s->t->partition_key->columns[i];
        may |= !key->compares_by_operator && collator_orders_within(key->type);
    }
    return may && partition_key_has_old_rules(s->d->f, &env, s->t);
}

static struct status *verify_condition(struct step *s)
{
    bool is_check = s->o.kind == RULED_CHECK, is_violated = false;
    if (!ruled_is_marked(s->o) || (!is_check && s->o.kind != RULED_PARTITION_KEY)) {
        return NULL;
    }
    if (!is_check && has_old_bounds(s)) {
        return conclude(
            s, "its bounds ignore their collation, so its rows must be copied into a new table");
    }
    TRY(rebuild_verify(s->d, s->t, s->o, &is_violated));
    const char *problem =
        is_check ? violation(s, "some rows violate it") : "some rows lie in the wrong partition";
    return conclude(s, is_violated ? problem : NULL);
}

/* ---- indexes ---- */

static bool is_stale_index(const struct step *s)
{
    return s->o.kind == RULED_INDEX && ruled_is_marked(s->o) && s->o.index->replaces_oid == 0;
}

static struct status *mend_primary_key(struct step *s)
{
    if (!is_stale_index(s) || (!s->o.index->primary && !table_is_partitioned(s->t))) {
        return NULL;
    }
    if (ruled_is_old_primary_key(s->d->catalog, s->t, s->o)) {
        return conclude(
            s, "it ignores the collation of a field, so it must be dropped and added again");
    }
    if (table_is_partitioned(s->t)) { /* Its indexes have no entries. */
        return conclude(s, NULL);
    }
    struct status *st = rebuild_primary_key(s->d, s->t);
    if (st == NULL || strcmp(st->sqlstate, "23505") != 0) {
        return st;
    }
    status_free(st);
    return conclude(
        s, "some rows have equal keys, so the rows to keep must be copied into a new table");
}

static struct status *swap(const struct step *s, uint32_t index_oid, uint32_t copy_oid)
{
    return reindex_swap(s->d->f, s->d->router, s->t->id, index_oid, copy_oid, SWAP_PATIENCE_MS);
}

/* Its index has been dropped or rebuilt, or the rules have changed again. */
static struct status *drop_useless_copy(struct step *s)
{
    if (s->o.kind != RULED_INDEX || s->o.index->replaces_oid == 0) {
        return NULL;
    }
    bool is_trained = index_is_vector(s->o.index); /* The tuner swaps that in itself. */
    bool is_needed = is_trained || index_is_abandoned(index_original(s->t, s->o.index));
    return ruled_is_marked(s->o) || !is_needed ? swap(s, REINDEX_NO_INDEX, s->o.id) : NULL;
}

static struct status *build_copy(const struct step *s, enum reindex_copy form)
{
    uint32_t copy_oid = 0;
    TRY(ddl_allocate(s->d, 1, &copy_oid));
    const Sherd__V1__TableDesc *t = NULL;
    TRY(await_table(s->d, s->t->id, &t));
    struct ruled o;
    if (!ruled_find(t, RULED_INDEX, s->o.id, &o) || !ruled_is_marked(o) ||
        (index_stand_in(t, o.index) == NULL) != (index_stand_in(s->t, s->o.index) == NULL)) {
        return status_new(CONFLICT, "the table is being changed");
    }
    LOGI("rebuild", "rebuilding %s", ruled_text(s->d->a, t, o));
    return reindex_build_copy(s->d, t, o.id, copy_oid, form);
}

/* A guard takes the rows as they are, and refuses further conflicts. */
static struct status *build_index(struct step *s)
{
    if (!is_stale_index(s) || s->o.index->primary || table_is_partitioned(s->t) ||
        index_stand_in(s->t, s->o.index) != NULL) {
        return NULL;
    }
    bool needs_guard = index_is_constraining(s->o.index) && !s->o.index->unique;
    struct status *st = build_copy(s, needs_guard ? REINDEX_GUARD : REINDEX_COPY);
    if (st != NULL && strcmp(st->sqlstate, "23505") == 0) {
        status_free(st);
        return build_copy(s, REINDEX_GUARD);
    }
    return st;
}

static struct status *build_constraint(struct step *s)
{
    return is_stale_index(s) && index_is_constraining(s->o.index) ? build_index(s) : NULL;
}

static struct status *build_plain_index(struct step *s)
{
    return is_stale_index(s) && !index_is_constraining(s->o.index) ? build_index(s) : NULL;
}

static struct status *replace_index(struct step *s)
{
    const Sherd__V1__IndexDesc *copy = is_stale_index(s) ? index_stand_in(s->t, s->o.index) : NULL;
    bool is_violated = false;
    if (copy == NULL) {
        return NULL;
    }
    TRY(index_is_constraining(copy) && !copy->unique
            ? rebuild_verify(s->d, s->t, s->o, &is_violated)
            : NULL);
    if (is_violated) {
        return conclude(s, "some rows conflict with each other");
    }
    TRY(ruled_problem(s->o) != NULL && copy->unique == s->o.index->unique
            ? marking_end(s->d->f, s->d->router, result_of(s, NULL, true))
            : NULL);
    return s->o.index->unique && !copy->unique ? build_copy(s, REINDEX_COPY)
                                               : swap(s, s->o.id, copy->oid);
}

/* ---- the job ---- */

static bool may_pass(const struct status *st)
{
    return error_is_transient(st) || status_is(st, STATUS_CANCELLED) ||
           status_is(st, STATUS_UNKNOWN_OUTCOME) || strcmp(st->sqlstate, "55P03") == 0 ||
           strcmp(st->sqlstate, "57014") == 0 || rules_error_passes(st);
}

/* An error's message may quote a row, so only the log gets it. */
static struct status *take_step(struct pass *p, step_fn fn, struct ruled wanted)
{
    SCOPED_CHANGE(d, p->f, p->router);
    struct step s = {.d = &d};
    TRY(await_table(&d, p->table_id, &s.t));
    s.zones_id = zone_set_id(catalog_zones(d.catalog));
    if (!ruled_find(s.t, wanted.kind, wanted.id, &s.o)) {
        return NULL;
    }
    struct status *st = fn(&s);
    if (st == NULL || may_pass(st)) {
        return st;
    }
    LOG_AT("rebuild", ruled_problem(s.o) != NULL ? LOG_DEBUG : LOG_WARN, "could not rebuild %s: %s",
           ruled_text(d.a, s.t, s.o), st->message);
    const char *problem =
        arena_printf(d.a, "the work fails with SQLSTATE %s, as the log shows", st->sqlstate);
    status_free(st);
    p->has_failure = true;
    return conclude(&s, problem);
}

/* Writers wait for the steps up to build_constraint(), so those come before the others' locks and scans. */
static struct status *run_pass(struct pass *p)
{
    static const step_fn steps[] = {drop_useless_copy, mend_primary_key,  mend_column,
                                    build_constraint,  build_plain_index, replace_index,
                                    verify_condition};
    TRY(meta_refresh(p->f, p->router->meta));
    TRY(marking_begin(p->f, p->router, p->table_id));
    SCOPED_CATALOG(c, p->router);
    const Sherd__V1__TableDesc *t = catalog_table_by_id(c, p->table_id);
    struct ruled o;
    for (size_t i = 0; t != NULL && i < sizeof(steps) / sizeof(*steps); i++) {
        for (size_t at = 0; ruled_next(t, &at, &o);) {
            bool is_copy = o.kind == RULED_INDEX && o.index->replaces_oid != 0;
            TRY(ruled_is_marked(o) || is_copy ? take_step(p, steps[i], o) : NULL);
        }
    }
    return NULL;
}

static bool has_work(struct router *r, const struct job_info *job)
{
    SCOPED_CATALOG(c, r);
    const Sherd__V1__TableDesc *t = catalog_table_by_id(c, (uint32_t)job->id);
    return t != NULL && marking_has_begun(t) && r->site.role == 0;
}

static uint64_t table_version(struct router *r, uint32_t table_id)
{
    SCOPED_CATALOG(c, r);
    const Sherd__V1__TableDesc *t = catalog_table_by_id(c, table_id);
    return t != NULL ? t->version : 0;
}

static struct status *run(struct fiber *f, struct active_job *job)
{
    struct router *r = job->router;
    struct pass p = {.f = f, .router = r, .table_id = (uint32_t)job->held.job_id};
    struct job_info info = {.id = p.table_id};
    uint64_t version = table_version(r, p.table_id);
    uint64_t began_ns = loop_clock_ns(r->loop);
    struct status *st = has_work(r, &info) ? run_pass(&p) : NULL;
    if (has_work(r, &info)) {
        uint64_t took_ms = (loop_clock_ns(r->loop) - began_ns) / ms_to_ns(1);
        uint64_t rest_ms = (p.has_failure ? FAILURE_REST_MS : REST_MS) + (REST_FACTOR * took_ms);
        job->again_ms = st == NULL && table_version(r, p.table_id) == version ? rest_ms : RETRY_MS;
        job->again_ms = p.has_failure ? rest_ms : job->again_ms;
    }
    return st;
}

static void decode(struct router *r, struct arena *a, const void *record, struct job_info *out)
{
    (void)r;
    (void)a;
    (void)record;
    out->table_id = (uint32_t)out->id;
}

const struct job_kind rebuild_job_kind = {.name = "rebuild",
                                          .decode = decode,
                                          .admits = has_work,
                                          .run = run,
                                          .is_serial = true,
                                          .is_restricted = true};
