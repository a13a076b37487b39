/* See branch.h. All of this is part of the change that publishes the copy. */
#include "branch.h"

#include "ddl/access/access.h"

/* The copy is not published if the role has been dropped by then. */
static void need_role(struct planning *p, uint32_t role)
{
    if (catalog_role_by_id(p->d->catalog, role) != NULL) {
        id_map_put(&p->roles, role, 1);
    }
}

static void copy_grants(struct planning *p, const struct acl_object *from, uint32_t id)
{
    struct ddl *d = p->d;
    uint32_t owner = p->wish->request->fresh->owner_id;
    struct acl list = acl_passed(d->a, acl_get(d->a, d->catalog, from), from->owner, owner);
    for (int i = 0; i < list.n; i++) {
        need_role(p, list.v[i].grantee);
        need_role(p, list.v[i].grantor);
    }
    acl_put(d, (struct access_id){ACL_DATABASE, id, 0, 0}, list);
}

/* As an object of the plan, to which the pause and the placement rule can still be added. */
static struct status *copy_settings(struct planning *p, const Sherd__V1__AccessDesc *theirs,
                                    uint32_t id)
{
    Sherd__V1__AccessDesc *x = NULL;
    TRY(pb_copy(theirs, p->d->a, (void **)&x));
    x->database_id = id;
    need_role(p, x->object_id);
    TRY(ARENA_ROOM(p->d->a, &p->all));
    p->all.v[p->all.n++] =
        (struct object){.kind = KIND_ACCESS, .access = x, .name = "", .is_taken = true};
    return NULL;
}

/* The grants on a dropped database are unknown, so only the owner of its copy gets any. */
static void close_to_public(struct planning *p, uint32_t id)
{
    const Sherd__V1__DatabaseDesc *fresh = p->wish->request->fresh;
    uint32_t owner = fresh->owner_id;
    struct acl_item all = {.grantee = owner,
                           .grantor = owner,
                           .rights = RIGHT_CREATE | RIGHT_TEMPORARY | RIGHT_CONNECT};
    need_role(p, owner);
    acl_put(p->d, (struct access_id){ACL_DATABASE, id, 0, 0}, (struct acl){1, &all});
    struct status *st =
        status_sql(INVALID, "00000", "only its owner and superusers may connect to database \"%s\"",
                   fresh->name);
    plan_tell(p, status_hint(st, "A dropped database comes back without its owner, grants and "
                                 "settings. Use ALTER DATABASE and GRANT CONNECT, TEMPORARY."));
}

static struct status *give_to_owner(struct planning *p)
{
    uint32_t owner = p->wish->request->fresh->owner_id;
    if (catalog_role_by_id(p->d->catalog, owner) == NULL) {
        return status_sql(NOT_FOUND, "42704", "role %u was concurrently dropped", owner);
    }
    need_role(p, owner);
    EACH_OBJECT(o, p)
    {
        if (o->kind == KIND_DATABASE && o->is_taken) {
            OWNER_SET(o->database, owner);
            if (!version_has(meta_version(p->d->router->meta), FEATURE_ROLE_IDS)) {
                role_refs_map(p->d->a, o->message, role_ref_as_name, p->d->catalog);
            }
        }
    }
    return NULL;
}

struct status *branch_copy_access(struct planning *p)
{
    TRY(give_to_owner(p));
    struct ddl *d = p->d;
    const Sherd__V1__DatabaseDesc *template = p->wish->request->from;
    uint32_t id = id_map_get(&p->ids, template->id);
    struct acl_object from = acl_of(d->catalog, 0, ACL_DATABASE, template->id);
    if (!p->wish->request->options.copies_access) {
        if (from.id.kind == 0 && p->wish->request->options.as_of != 0) {
            close_to_public(p, id);
        }
        return NULL;
    }
    if (from.id.kind == 0) {
        return status_sql(NOT_FOUND, "3D000", "template database \"%s\" does not exist",
                          template->name);
    }
    if (catalog_access(d->catalog, from.id) != NULL) {
        copy_grants(p, &from, id);
    }
    EACH_OBJECT(o, p)
    {
        if (o->kind == KIND_EXTENSION && strcmp(o->name, "pg_cron") == 0) {
            o->extension->yields |= p->wish->pauses_jobs;
        }
    }
    struct access_list all = access_entries(d->catalog, d->a, 0, template->id);
    for (int i = 0; i < all.n; i++) {
        if (all.v[i]->kind == ACL_SETTINGS && all.v[i]->database_id == template->id) {
            TRY(copy_settings(p, all.v[i], id));
        }
    }
    return NULL;
}
