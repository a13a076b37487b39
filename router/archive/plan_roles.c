/* RESTORE ROLES and RESTORE ROLE, and the roles of every other restore. They have their present names (role_match.h). */
#include "role_match.h"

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

/* Roles below OID_FIRST_OF_USERS have the same oid in every cluster. */
static struct role_ref name_in_backup(const void *ctx, struct role_ref ref)
{
    const struct planning *p = ctx;
    const struct object *o = ref.id != 0 ? object_with(p, ref.id) : NULL;
    if (o != NULL) {
        return (struct role_ref){0, o->name};
    }
    return ref.id < OID_FIRST_OF_USERS ? role_ref_as_name(p->d->catalog, ref) : ref;
}

struct status *name_roles(struct planning *p)
{
    bool has_ids = version_has(meta_version(p->d->router->meta), FEATURE_ROLE_IDS);
    EACH_OBJECT(o, p)
    {
        if (o->is_taken && !has_ids) {
            role_refs_map(p->d->a, object_message(o), name_in_backup, p);
            TRY(plan_step(p));
        }
    }
    return NULL;
}

/* Adds the names of the role and of all roles that it will be a member of. */
static struct status *find_groups(const struct planning *p, struct key_set *io, const char *name)
{
    if (!key_set_add(io, slice_str(name), NULL)) {
        return NULL;
    }
    TRY(analyze_stack_check());
    const struct catalog *c = p->d->catalog;
    const struct object *o = object_named(p, KIND_ROLE, 0, name);
    if (o != NULL && o->is_taken) {
        for (size_t i = 0; i < o->role->n_group_ids; i++) {
            TRY(find_groups(p, io,
                            name_in_backup(p, (struct role_ref){o->role->group_ids[i], ""}).name));
        }
        return NULL;
    }
    const Sherd__V1__RoleDesc *here = catalog_role(c, slice_str(name));
    for (size_t i = 0; here != NULL && i < role_group_count(here); i++) {
        TRY(find_groups(p, io, role_name(c, role_group(c, here, i))));
    }
    return NULL;
}

static void remove_id(uint32_t *ids, size_t *io_count, uint32_t id)
{
    for (size_t i = *io_count; i-- > 0;) {
        if (ids[i] == id) {
            ids[i] = ids[--*io_count];
        }
    }
}

/* The memberships of the backup and those of this cluster may form a cycle together. Somewhere it leads
 * from a role that is restored to one that is not. */
static struct status *cut_if_cycle(const struct planning *p, Sherd__V1__RoleDesc *r, uint32_t id)
{
    SCOPED_ARENA(a);
    const struct object *o = object_with(p, id);
    const char *group = name_in_backup(p, (struct role_ref){id, ""}).name;
    struct key_set groups;
    key_set_init(&groups, a);
    TRY(o != NULL && o->is_taken ? NULL : find_groups(p, &groups, group));
    if (key_set_find(&groups, slice_str(r->name)) == NULL) {
        return NULL;
    }
    remove_id(r->group_ids, &r->n_group_ids, id);
    remove_id(r->admin_ids, &r->n_admin_ids, id);
    for (size_t i = r->n_options; i-- > 0;) {
        if (r->options[i]->role_id == id) {
            r->options[i] = r->options[--r->n_options];
        }
    }
    plan_tell(
        p, status_hint(
               status_sql(INVALID, "01000",
                          "GRANT %s TO %s is left out: the role would become a member of itself",
                          quote_name(a, group), quote_name(a, r->name)),
               "To grant it, first revoke what makes \"%s\" a member of \"%s\".", group, r->name));
    return NULL;
}

struct status *cut_role_cycles(const struct planning *p)
{
    EACH_OBJECT(o, p)
    {
        for (size_t i = o->kind == KIND_ROLE && o->is_taken ? o->role->n_group_ids : 0; i-- > 0;) {
            TRY(cut_if_cycle(p, o->role, o->role->group_ids[i]));
        }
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
    const struct catalog *c = p->d->catalog;
    const Sherd__V1__RoleDesc *here = catalog_role(c, slice_str(member->name));
    for (size_t i = 0; here != NULL && i < member->role->n_group_ids; i++) {
        const struct object *group = object_with(p, member->role->group_ids[i]);
        if (group != NULL && group->is_taken &&
            !membership_of(c, here, id_map_get(&p->ids, group->id)).is_member) {
            plan_tell(p,
                      status_hint(
                          status_sql(INVALID, "00000",
                                     "role \"%s\" is not restored, and so is no member of \"%s\"",
                                     member->name, group->name),
                          "Run GRANT %s TO %s%s.", quote_name(p->d->a, group->name),
                          quote_name(p->d->a, member->name),
                          grant_options(p->d->a, membership_of(c, member->role, group->id), here)));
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
        struct object *o = role_named_in_backup(p, w->targets[i].is.name);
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
