/*
 * The tables cron.job that earlier releases have made, which are those without a valid CRON_SETTLED_IN.
 *
 * - Those releases let a name pass to another role while a job of it was active, and did not note the original of
 *   a copy. So the jobs are deactivated, unless the table is in force.
 * - The ancestors of a branch are known, so it gets CRON_COPIED_FROM. No other original is guessed.
 *
 * A node of the previous release can pass a name on until the upgrade is finished. So this is repeated at each
 * change until then, and only afterwards is the table noted as settled.
 */
#include "cron_internal.h"

#include "catalog/extensions/cron_members.h"
#include "catalog/objects.h"
#include "catalog/site.h"
#include "ddl/cron_options.h"
#include "ddl/ddl.h"
#include "schema/branches.h"
#include "session/job_roles.h"

static void note_ancestors(struct ddl *d, Sherd__V1__TableDesc *t)
{
    for (const Sherd__V1__BranchDesc *b = branch_of(d->router->meta, d->a, t->database_id);
         b != nullptr; b = branch_of(d->router->meta, d->a, b->parent_id)) {
        cron_note_original(d->a, t, b->parent_name);
    }
}

static bool is_in_force(const struct catalog *c, const Sherd__V1__TableDesc *t)
{
    return cron_database(c) == catalog_database_by_id(c, t->database_id);
}

static struct status *write_options(struct fiber *f, struct router *r, uint32_t table_id,
                                    bool is_settled)
{
    SCOPED_CHANGE(d, f, r);
    const Sherd__V1__TableDesc *old = catalog_table_by_id(d.catalog, table_id);
    if (old == nullptr || cron_is_settled(old, old->database_id)) {
        return nullptr;
    }
    Sherd__V1__TableDesc t = *old;
    if (!is_in_force(d.catalog, old) || cron_is_paused(d.catalog, t.database_id)) {
        note_ancestors(&d, &t); /* Jobs that run already stay where they are. */
    }
    if (is_settled) {
        cron_note_settled(d.a, &t, t.database_id);
    } else if (t.n_options == old->n_options) {
        return nullptr;
    }
    if (t.changing_job != 0) {
        return status_new(CONFLICT, "the table cron.job is being changed");
    }
    struct slice key = key_id4(&d, "table/", t.id);
    ddl_compare(&d, key);
    ddl_put(&d, key, &t);
    return ddl_commit(&d);
}

/* The originals are noted first, because deactivating fails if a user has changed the extension's tables. */
static struct status *settle(struct fiber *f, struct router *r, uint32_t table_id)
{
    TRY(site_await_other(f, r)); /* A replaced primary could not rejoin after these writes. */
    TRY(site_need_writable(r, "the upgrade of pg_cron jobs"));
    bool is_finished = version_has(meta_version(r->meta), FEATURE_ROLE_IDS);
    TRY(write_options(f, r, table_id, false));
    SCOPED_CATALOG(c, r);
    const Sherd__V1__TableDesc *t = catalog_table_by_id(c, table_id);
    if (t != nullptr && !cron_is_settled(t, t->database_id) && !is_in_force(c, t)) {
        TRY(job_roles_deactivate_all(
            f, r, c, t,
            "the job was deactivated by the upgrade: before you activate it, check its role, whose "
            "name may have passed to another role, and its column \"database\", which may name the "
            "original of this copy"));
    }
    return is_finished ? write_options(f, r, table_id, true) : nullptr;
}

struct status *old_copies_settle(struct fiber *f, struct router *r)
{
    SCOPED_ARENA(a);
    SCOPED_CATALOG(c, r);
    struct database_list all = databases_of(c, a);
    /* A failure does not keep the other tables from being settled. */
    struct status *first = nullptr;
    for (int i = 0; i < all.n; i++) {
        const Sherd__V1__TableDesc *t = cron_job_table_in(c, all.v[i]);
        if (t != nullptr && !cron_is_settled(t, t->database_id)) {
            struct status *st = settle(f, r, t->id);
            status_free(first != nullptr ? st : nullptr);
            first = first != nullptr ? first : st;
        }
    }
    return first;
}
