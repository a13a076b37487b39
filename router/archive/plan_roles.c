/* RESTORE ROLES and RESTORE ROLE, and the roles of every other restore. Roles are matched by name. */
#include "plan.h"

#include "analyze/analyze.h"
#include "catalog/acl.h"
#include "catalog/names.h"

static void take_role(struct planning *p, struct object *role)
{
    role->is_taken = true;
    id_map_put(&p->replaced, id_map_get(&p->ids, role->id), 1);
}

/* The role that runs a restore is left as it is, so that it cannot lock itself out. */
static bool runs_restore(const struct planning *p, const struct object *role)
{
    return slice_eq(slice_str(role->name), p->wish->env->user);
}

void bind_roles(struct planning *p)
{
    const struct restore_wish *w = p->wish;
    bool takes_all = w->level == LEVEL_CLUSTER || (w->level == LEVEL_ROLE && w->ntargets == 0);
    EACH_OBJECT(o, p)
    {
        if (o->kind == KIND_ROLE) {
            const Sherd__V1__RoleDesc *here = catalog_role(p->d->catalog, slice_str(o->name));
            id_map_put(&p->ids, o->id, here != NULL ? here->oid : 0);
            if (w->is_dry || (takes_all && !runs_restore(p, o))) {
                take_role(p, o);
            }
        }
    }
}

static const Sherd__V1__RoleDesc *role_afterwards(const struct planning *p, const char *name)
{
    const struct object *o = object_named(p, KIND_ROLE, 0, name);
    return o != NULL && o->is_taken ? o->role : catalog_role(p->d->catalog, slice_str(name));
}

/* The memberships of the backup and those of this cluster may form a cycle together. */
static struct status *refuse_cycle(const struct planning *p, struct key_set *seen, const char *name)
{
    const Sherd__V1__RoleDesc *role = role_afterwards(p, name);
    int *is_done = NULL;
    if (!key_set_add(seen, slice_str(name), &is_done)) {
        return *is_done
                   ? NULL
                   : status_hint(status_sql(INVALID, "0LP01",
                                            "role \"%s\" would become a member of itself", name),
                                 "Revoke the membership that was granted since the backup.");
    }
    TRY(analyze_stack_check());
    for (size_t i = 0; role != NULL && i < role->n_member_of; i++) {
        TRY(refuse_cycle(p, seen, role->member_of[i]));
    }
    *is_done = true;
    return NULL;
}

struct status *check_role_cycles(const struct planning *p)
{
    struct key_set seen;
    key_set_init(&seen, p->d->a);
    EACH_OBJECT(o, p)
    {
        struct status *st =
            o->kind == KIND_ROLE && o->is_taken ? refuse_cycle(p, &seen, o->name) : NULL;
        if (st != NULL && p->wish->level == LEVEL_CLUSTER) { /* The data must come back anyway. */
            plan_tell(p, status_hint(status_sql(INVALID, "01000", "%s", st->message),
                                     "Revoke one of its memberships."));
            status_free(st);
            return NULL;
        }
        TRY(st);
    }
    return NULL;
}

static const char *grant_options(struct arena *a, struct membership_options m,
                                 const Sherd__V1__RoleDesc *member)
{
    if (m.may_set && m.inherits == !member->no_inherit) {
        return m.is_admin ? " WITH ADMIN OPTION" : "";
    }
    return arena_printf(a, " WITH ADMIN %s, INHERIT %s, SET %s", m.is_admin ? "TRUE" : "FALSE",
                        m.inherits ? "TRUE" : "FALSE", m.may_set ? "TRUE" : "FALSE");
}

/* A membership is stored with the member. */
static void tell_of_memberships(const struct planning *p, const struct object *member)
{
    const Sherd__V1__RoleDesc *here = role_afterwards(p, member->name);
    for (size_t i = 0; here != NULL && i < member->role->n_member_of; i++) {
        const struct object *group = object_named(p, KIND_ROLE, 0, member->role->member_of[i]);
        if (group != NULL && group->is_taken && !membership_of(here, group->name).is_member) {
            plan_tell(p,
                      status_hint(
                          status_sql(INVALID, "00000",
                                     "role \"%s\" is not restored, and so is no member of \"%s\"",
                                     member->name, group->name),
                          "Run GRANT %s TO %s%s.", quote_name(p->d->a, group->name),
                          quote_name(p->d->a, member->name),
                          grant_options(p->d->a, membership_of(member->role, group->name), here)));
        }
    }
}

static void tell_of_skipped_settings(struct planning *p)
{
    EACH_OBJECT(o, p)
    {
        if (o->kind != KIND_ACCESS || o->access->kind != ACL_SETTINGS) {
            continue;
        }
        const struct object *role = object_with(p, id_of_oid(o->id));
        const struct object *db = object_with(p, o->database_id);
        if (role != NULL && role->is_taken && db != NULL && id_map_get(&p->ids, db->id) == 0) {
            plan_tell(p, status_hint(status_sql(INVALID, "00000",
                                                "skipping the settings of role \"%s\" in database "
                                                "\"%s\", which does not exist",
                                                role->name, db->name),
                                     "RESTORE DATABASE restores them with the database."));
        }
    }
}

struct status *choose_roles(struct planning *p)
{
    const struct restore_wish *w = p->wish;
    if (w->manifest->scope->n_databases > 0) {
        return status_hint(
            status_new(INVALID, "the backup holds only %s", w->manifest->scope->text),
            "Only a backup of the cluster has the roles with their passwords.");
    }
    for (int i = 0; i < w->ntargets; i++) {
        struct object *o = object_named(p, KIND_ROLE, 0, w->targets[i].is.name);
        if (o == NULL) {
            return not_in_backup(p, "role", "42704", w->targets[i].is.name);
        }
        if (runs_restore(p, o)) {
            return status_hint(
                status_sql(INVALID, "55006", "role \"%s\" cannot restore itself", o->name),
                "Run the restore as another superuser.");
        }
        take_role(p, o);
    }
    TRY(check_role_cycles(p));
    EACH_OBJECT(o, p)
    {
        if (o->kind == KIND_DATABASE) { /* for ALTER ROLE ... IN DATABASE */
            const Sherd__V1__DatabaseDesc *here =
                catalog_database(p->d->catalog, slice_str(o->name));
            if (here != NULL) {
                id_map_put(&p->ids, o->id, here->id);
                ddl_compare(p->d, key_id4(p->d, "db/", here->id));
            }
        } else if (o->kind == KIND_ROLE && !o->is_taken) {
            tell_of_memberships(p, o);
        }
    }
    tell_of_skipped_settings(p);
    return NULL;
}
