/*
 * The copies of cron.job from before cluster version 13. Earlier releases differ in two ways:
 *
 * - They let a name pass to another role while a job of it was active. Only the records tell which role such a job
 *   means, so the jobs of all other tables are deactivated.
 * - Their copies lack CRON_COPIED_FROM, so it is added.
 *
 * A node of the previous release can do both until the upgrade is finished, and can then put the copy in force.
 * So this is repeated at each change until then, and once afterwards.
 */
#include "cron_internal.h"

#include "catalog/extensions/cron_members.h"
#include "catalog/objects.h"
#include "ddl/ddl.h"
#include "schema/branches.h"
#include "session/job_roles.h"

/* Adds the option to a private copy of the table, unless it is there. */
static void note_original(struct arena *a, Sherd__V1__TableDesc *t, const char *name)
{
    char *option = arena_printf(a, CRON_COPIED_FROM "=%s", name);
    char **options = ARENA_ARRAY(a, char *, t->n_options + 1);
    for (size_t i = 0; i < t->n_options; i++) {
        if (strcmp(t->options[i], option) == 0) {
            return;
        }
        options[i] = t->options[i];
    }
    options[t->n_options++] = option;
    t->options = options;
}

static void note_ancestors(struct ddl *d, Sherd__V1__TableDesc *t)
{
    for (const Sherd__V1__BranchDesc *b = branch_of(d->router->meta, d->a, t->database_id);
         b != nullptr; b = branch_of(d->router->meta, d->a, b->parent_id)) {
        note_original(d->a, t, b->parent_name);
    }
}

static bool is_in_branch(struct ddl *d, const Sherd__V1__TableDesc *t)
{
    return branch_of(d->router->meta, d->a, t->database_id) != nullptr;
}

/* Nothing records the original of a restored or detached copy. It is among those that have had pg_cron longer.
 * Which branches a branch descends from is known, so its siblings are left out. */
static void note_older_databases(struct ddl *d, Sherd__V1__TableDesc *t)
{
    struct database_list all = databases_of(d->catalog, d->a);
    bool is_branch = is_in_branch(d, t);
    for (int i = 0; i < all.n; i++) {
        const Sherd__V1__TableDesc *other = cron_job_table_in(d->catalog, all.v[i]);
        if (other != nullptr && other->id < t->id && !(is_branch && is_in_branch(d, other))) {
            note_original(d->a, t, all.v[i]->name);
        }
    }
}

static struct status *note_originals(struct fiber *f, struct router *r, uint32_t table_id,
                                     bool is_recorded, bool *io_has_written)
{
    SCOPED_CHANGE(d, f, r);
    const Sherd__V1__TableDesc *old = catalog_table_by_id(d.catalog, table_id);
    if (old == nullptr || (is_recorded && !cron_is_paused(d.catalog, old->database_id))) {
        return nullptr; /* Jobs that run already stay where they are. */
    }
    Sherd__V1__TableDesc t = *old;
    note_ancestors(&d, &t);
    if (!is_recorded) {
        note_older_databases(&d, &t);
    }
    if (t.n_options == old->n_options) {
        return nullptr;
    }
    if (t.changing_job != 0) {
        return status_new(CONFLICT, "the table cron.job is being changed");
    }
    struct slice key = key_id4(&d, "table/", t.id);
    ddl_compare(&d, key);
    ddl_put(&d, key, &t);
    *io_has_written = true;
    return ddl_commit(&d);
}

struct status *old_copies_settle(struct fiber *f, struct router *r, const struct catalog *c,
                                 uint32_t recorded_id)
{
    SCOPED_ARENA(a);
    struct database_list all = databases_of(c, a);
    bool has_written = false;
    for (int i = 0; i < all.n; i++) {
        const Sherd__V1__TableDesc *t = cron_job_table_in(c, all.v[i]);
        if (t == nullptr) {
            continue;
        }
        TRY(note_originals(f, r, t->id, t->id == recorded_id, &has_written));
        if (t->id != recorded_id) {
            TRY(job_roles_deactivate_all(f, r, c, t,
                                         "the job was deactivated by the upgrade, because the name "
                                         "of its role may have passed to another role"));
        }
    }
    return has_written ? status_new(CONFLICT, "a table cron.job has changed") : nullptr;
}
