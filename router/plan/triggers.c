/* See triggers.h. */
#include "triggers.h"

#include "analyze/execute_right.h"
#include "analyze/routine/triggers.h"
#include "catalog/inherit.h"
#include "catalog/routine_uses.h"

static bool fires(const struct plan_env *env, const Sherd__V1__TriggerDesc *trigger)
{
    return !env->fires_no_triggers && trigger_is_enabled(env, trigger->enabled);
}

bool triggers_may_set_columns(const struct plan_env *env, const Sherd__V1__TableDesc *t)
{
    for (size_t i = 0; i < t->n_triggers; i++) {
        if (trigger_is_before_update_row(t->triggers[i]) && fires(env, t->triggers[i])) {
            return true;
        }
    }
    return false;
}

/* ---- UPDATE OF ---- */

static void mark_sets(const struct dml *d, const Sherd__V1__TableDesc *t,
                      const struct set_item *sets, int nsets, bool *is_set)
{
    for (int i = 0; i < nsets; i++) {
        is_set[table_column(t, d->table->columns[sets[i].ordinal]->name)->ordinal] = true;
    }
}

struct set_search {
    const bool *is_set;
    bool is_found;
};

static void see_column(void *ctx, int ordinal)
{
    struct set_search *search = ctx;
    search->is_found |= search->is_set[ordinal];
}

/* As in PostgreSQL, a generated column counts as set if it reads a column that is, or if a BEFORE
 * trigger could set any. */
static struct status *find_set_columns(struct fiber *f, const struct plan_env *env, struct arena *a,
                                       const struct dml *d, struct table_triggers *out)
{
    const Sherd__V1__TableDesc *t = out->table;
    bool *is_set = ARENA_ARRAY(a, bool, t->n_columns + 1);
    bool has_before = false;
    mark_sets(d, t, d->sets, d->nsets - d->ntrigger_sets, is_set);
    for (int i = 0; i < d->nactions; i++) {
        mark_sets(d, t, d->actions[i].sets, d->actions[i].nsets, is_set);
    }
    for (size_t i = 0; i < t->n_triggers; i++) {
        has_before |= trigger_is_before_update_row(t->triggers[i]);
    }
    for (size_t i = 0; i < t->n_columns; i++) {
        const Sherd__V1__ColumnDesc *c = t->columns[i];
        if (!c->dropped && c->generated_sql[0] != '\0') {
            struct set_search search = {is_set, has_before};
            struct expr *e = NULL;
            struct plan_env system = *env;
            system.authority = authority_of_system(EXEMPT_NOT_EVALUATED);
            TRY(analyze_table_expr(f, &system, t, c->generated_sql, a, &e));
            expr_vars(e, see_column, &search);
            is_set[i] |= search.is_found;
        }
    }
    out->is_set = is_set;
    return NULL;
}

static uint32_t events_of(const Sherd__V1__TriggerDesc *trigger, const bool *is_set)
{
    uint32_t events = trigger->flags & TRIGGER_EVENTS;
    bool has_column = trigger->n_ordinals == 0;
    for (size_t i = 0; is_set != NULL && i < trigger->n_ordinals; i++) {
        has_column |= is_set[trigger->ordinals[i]];
    }
    return has_column ? events : events & ~(uint32_t)TRIGGER_UPDATE;
}

/* ---- one table ---- */

/* The events that row triggers and statement triggers are wanted for. */
struct wanted_events {
    uint32_t row, statement;
};

static struct status *plan_table(struct fiber *f, const struct plan_env *env, struct arena *a,
                                 const struct dml *d, const Sherd__V1__TableDesc *t,
                                 struct wanted_events wanted, struct table_triggers **out)
{
    *out = NULL;
    if (t->n_triggers == 0) {
        return NULL;
    }
    struct table_triggers *all = ARENA_NEW(a, struct table_triggers);
    all->table = t;
    all->v = ARENA_ARRAY(a, struct planned_trigger, t->n_triggers);
    if (((wanted.row | wanted.statement) & TRIGGER_UPDATE) != 0) {
        TRY(find_set_columns(f, env, a, d, all));
    }
    for (size_t i = 0; i < t->n_triggers; i++) {
        const Sherd__V1__TriggerDesc *desc = t->triggers[i];
        bool is_row = (desc->flags & TRIGGER_ROW) != 0;
        uint32_t events = events_of(desc, all->is_set) & (is_row ? wanted.row : wanted.statement);
        bool is_inlined =
            d != NULL && d->has_inlined_triggers && trigger_is_before_update_row(desc);
        if (events == 0 || is_inlined || !fires(env, desc)) {
            continue;
        }
        struct planned_trigger *trigger = &all->v[all->n++];
        *trigger = (struct planned_trigger){.desc = desc, .events = events};
        if (desc->when_sql[0] != '\0') {
            TRY(analyze_when_to_fire(f, env, t, desc, a, &trigger->when));
        }
        if ((desc->flags & TRIGGER_KIND) == TRIGGER_ROW) {
            all->after_row |= events;
        } else if (is_row) {
            all->before_row |= events;
        }
    }
    *out = all->n > 0 ? all : NULL;
    return NULL;
}

struct status *plan_truncate_triggers(struct fiber *f, const struct plan_env *env, struct arena *a,
                                      const Sherd__V1__TableDesc *t, struct table_triggers **out)
{
    return plan_table(f, env, a, NULL, t, (struct wanted_events){.statement = TRIGGER_TRUNCATE},
                      out);
}

/* ---- a write ---- */

static uint32_t statement_events(const struct dml *d)
{
    uint32_t events = trigger_event_of(d->tag);
    if (d->conflict == CONFLICT_UPDATE) {
        events |= TRIGGER_UPDATE;
    }
    for (int i = 0; i < d->nactions; i++) {
        events |= trigger_event_of(d->actions[i].tag);
    }
    return events;
}

static void note_named(struct write_triggers *all, const struct table_triggers *named)
{
    all->named = named;
    all->before_row |= named->before_row;
    all->after_row |= named->after_row;
    for (const struct planned_trigger *t = named->v; t < named->v + named->n; t++) {
        all->has_before_statement |= (t->desc->flags & TRIGGER_KIND) == TRIGGER_BEFORE;
        all->keeps_old |= t->desc->old_table[0] != '\0' ? t->events : 0;
        all->keeps_new |= t->desc->new_table[0] != '\0' ? t->events : 0;
    }
}

struct status *plan_triggers(struct fiber *f, const struct plan_env *env, struct arena *a,
                             struct plan_write *w)
{
    struct table_write *t = &w->t;
    const struct family *family = family_of(t->table);
    const Sherd__V1__TableDesc *named = family != NULL ? family->members[0].table : t->table;
    struct write_triggers all = {.events = statement_events(w->dml)};
    struct table_triggers *found = NULL;

    /* The parent of a family is one of its leaves. It is planned here for its row triggers too,
     * since their transition tables take the rows of all members. */
    struct wanted_events wanted = {named->partition_key == NULL ? all.events : 0, all.events};
    TRY(plan_table(f, env, a, w->dml, named, wanted, &found));
    if (found != NULL) {
        note_named(&all, found);
        t->triggers = t->tree == NULL ? found : NULL;
    }

    wanted = (struct wanted_events){.row = all.events};
    if (family == NULL && (all.events & TRIGGER_UPDATE) != 0) { /* A row may change partitions. */
        wanted.row |= TRIGGER_INSERT | TRIGGER_DELETE;
    }
    for (int i = 0; i < t->nleaves; i++) {
        TRY(plan_table(f, env, a, w->dml, t->leaves[i].table, wanted, &found));
        t->leaves[i].triggers = found;
        all.before_row |= found != NULL ? found->before_row : 0;
        all.after_row |= found != NULL ? found->after_row : 0;
    }
    if (all.named != NULL || (all.before_row | all.after_row) != 0) {
        w->triggers = memcpy(arena_alloc(a, sizeof(all)), &all, sizeof(all));
    }
    return NULL;
}

/* ---- a statement ---- */

enum write_mode write_mode_of(const struct plan_write *w)
{
    if (w->triggers != NULL && w->triggers->before_row != 0) {
        return WRITE_STEPWISE;
    }
    return w->triggers != NULL && w->triggers->has_before_statement ? WRITE_IN_VIEW : WRITE_PLAIN;
}

enum write_mode write_mode_with_calls(enum write_mode mode, const struct routine_uses *calls)
{
    if (calls->may_write) {
        return WRITE_STEPWISE;
    }
    return calls->ncalls > 0 && mode == WRITE_PLAIN ? WRITE_IN_VIEW : mode;
}

static bool reads_nothing(const struct pnode *n)
{
    return n->kind == P_VALUES || n->kind == P_ONE ||
           ((n->kind == P_PROJECT || n->kind == P_FILTER) && reads_nothing(n->left));
}

/* Such keys are checked by reading the table when the statement ends. */
static bool has_late_keys(const struct table_write *t)
{
    for (int i = 0; i < t->nindexes; i++) {
        const Sherd__V1__IndexDesc *ix = t->indexes[i].desc;
        if (ix->deferral != SHERD__V1__DEFERRAL__DEFERRAL_NEVER || ix->exclude_method[0] != '\0') {
            return true;
        }
    }
    for (int i = 0; i < t->nleaves; i++) {
        if (has_late_keys(&t->leaves[i])) {
            return true;
        }
    }
    return false;
}

/* A stream has the rows of a statement after those of the statements before it. */
static bool has_logged_rows(const struct table_write *t)
{
    bool has = t->table->is_logged;
    for (int i = 0; i < t->nleaves && !has; i++) {
        has = t->leaves[i].table->is_logged;
    }
    return has;
}

/* Without steps, an upsert reads all rows before it changes one, so a late lock would omit none. */
static enum write_mode mode_in_plan(const struct plan *p, const struct plan_write *w)
{
    bool needs_steps = w->dml->conflict == CONFLICT_UPDATE && p->q->has_late_locks;
    return needs_steps ? WRITE_STEPWISE : write_mode_of(w);
}

void plan_choose_write_mode(struct plan *p)
{
    const struct plan_write *w = p->write;
    p->write_mode = w != NULL ? mode_in_plan(p, w) : WRITE_PLAIN;
    for (int i = 0; i < p->nparts; i++) {
        enum write_mode mode = mode_in_plan(p, p->parts[i]);
        p->write_mode = mode > p->write_mode ? mode : p->write_mode;
    }
    if (w != NULL || p->nparts > 0) {
        p->write_mode = write_mode_with_calls(p->write_mode, p->routines);
    }
    p->is_bufferable = w != NULL && p->nparts == 0 && p->routines->ncalls == 0 &&
                       w->dml->tag == PLAN_INSERT && w->dml->conflict == CONFLICT_ERROR &&
                       w->triggers == NULL && p->q->nsubplans == 0 &&
                       p->q->large_use == LARGE_USE_NONE && reads_nothing(w->input) &&
                       !has_late_keys(&w->t) && !has_logged_rows(&w->t);
}
