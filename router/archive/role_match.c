/* See role_match.h. */
#include "role_match.h"

#include "catalog/acl.h"
#include "ddl/access/former_roles.h"
#include "metadata/site_status.h"

#include <strings.h>

constexpr uint64_t ORIGIN_UNKNOWN = UINT64_MAX;

enum verdict : uint8_t { UNDECIDED, FOUND, MISSING, IN_DOUBT };

struct matching {
    struct planning *p;
    const struct catalog *here;
    bool is_own;     /* The backup has the ids of this cluster, */
    bool may_be_own; /* or that cannot be excluded. */
    struct former_roles own, foreign;
    struct id_map latest; /* id here: 1 + index of its newest entry in `foreign` */
    struct id_map found;  /* id here: 1 if it is one of this backup's roles */
};

struct status *role_rule_read(const char *value, enum role_rule *out)
{
    bool is_by_id = strcasecmp(value, "by_id") == 0;
    if (!is_by_id && strcasecmp(value, "by_name") != 0) {
        return status_hint(
            status_new(INVALID, "invalid value for parameter \"roles\": \"%s\"", value),
            "Give 'by_id' or 'by_name'.");
    }
    *out = is_by_id ? ROLES_BY_ID : ROLES_BY_NAME;
    return NULL;
}

uint64_t role_origin_of(struct ddl *d, const Sherd__V1__ArchiveIdentity *identity, bool is_own)
{
    struct records archives = archives_list(d->router, d->a);
    for (int i = 0; identity != NULL && i < archives.n; i++) { /* Both sites of a pair have them. */
        is_own |= ((const Sherd__V1__ArchiveDesc *)archives.v[i])->id == identity->archive_id;
    }
    if (is_own) {
        return 0;
    }
    return identity != NULL ? identity->cluster : ORIGIN_UNKNOWN;
}

/* Built-in roles cannot be renamed or dropped. */
static bool is_users_role(const struct object *o)
{
    return o->kind == KIND_ROLE && o->id >= OID_FIRST_OF_USERS;
}

static const char *name_in_backup(const struct planning *p, const struct object *role)
{
    size_t skipped = strlen("role/");
    return arena_strndup(p->d->a, role->key.data + skipped, role->key.len - skipped);
}

static bool keeps_name(const struct object *role)
{
    return slice_eq(slice_make(role->key.data + strlen("role/"), role->key.len - strlen("role/")),
                    slice_str(role->name));
}

struct object *role_named_in_backup(const struct planning *p, const char *name)
{
    const int *index = key_set_find(&p->role_names, slice_str(name));
    return index != NULL ? &p->all.v[*index] : NULL;
}

bool role_is_in_doubt(const struct planning *p, const struct object *role)
{
    return id_map_get(&p->doubted_roles, role->id) != 0;
}

static uint64_t origin_of(const struct restore_wish *w)
{
    return w->role_rule == ROLES_BY_ID ? 0 : w->origin;
}

/* ---- matching ---- */

/* The other site of a pair and a salvaged cluster have the same ids, but another number. Every
 * cluster has the first database. */
static bool may_have_same_ids(const struct planning *p)
{
    struct site_status site;
    bool may = p->wish->origin == ORIGIN_UNKNOWN ||
               site_status_read(p->d->router->meta, p->d->a, 0, &site);
    EACH_OBJECT(o, p)
    {
        const Sherd__V1__DatabaseDesc *db = o->kind == KIND_DATABASE && o->id > CATALOG_FIRST_ID
                                                ? catalog_database_by_id(p->d->catalog, o->id)
                                                : NULL;
        may |= db != NULL && strcmp(db->name, o->name) == 0;
        may |= is_users_role(o) && strcmp(role_name(p->d->catalog, o->id), o->name) == 0;
    }
    return may;
}

/* The id here that the list has for the role, preferably one that still exists; or 0. */
static uint32_t recorded_id(const struct matching *m, const struct former_roles *list,
                            const struct object *role, bool needs_name)
{
    uint32_t id = 0;
    for (int i = former_roles_seek(list, role->id); i < list->n && list->v[i].id == role->id; i++) {
        if ((!needs_name || strcmp(list->v[i].name, role->name) == 0) &&
            catalog_role_by_id(m->here, id) == NULL) {
            id = list->v[i].present_id;
        }
    }
    return id;
}

/* The other cluster has dropped or renamed the role, and the one here has been bound to its successor. */
static bool stands_for_later(const struct matching *m, uint32_t id, const struct object *role)
{
    uint32_t at = id_map_get(&m->latest, id);
    const struct former_role *latest = at != 0 ? &m->foreign.v[at - 1] : NULL;
    return latest != NULL && latest->id != role->id && latest->moment > m->p->wish->moment;
}

/* Rules 1 to 3. *out_id is set with FOUND. */
static enum verdict match_by_id(const struct matching *m, const struct object *role,
                                uint32_t *out_id)
{
    const Sherd__V1__RoleDesc *namesake = catalog_role(m->here, slice_str(role->name));
    uint32_t id = recorded_id(m, &m->foreign, role, m->p->wish->origin == ORIGIN_UNKNOWN);
    const Sherd__V1__RoleDesc *same = catalog_role_by_id(m->here, role->id);
    if (id == 0 && same != NULL) {
        *out_id = role->id;
        if (m->p->wish->role_rule == ROLES_BY_ID || strcmp(same->name, role->name) == 0 ||
            recorded_id(m, &m->own, role, true) == role->id) {
            return FOUND;
        }
        return m->may_be_own ? IN_DOUBT : UNDECIDED;
    }
    id = id != 0 ? id : recorded_id(m, &m->own, role, !m->is_own);
    if (catalog_role_by_id(m->here, id) != NULL) {
        *out_id = id;
        return stands_for_later(m, id, role) ? IN_DOUBT : FOUND;
    }
    if (m->is_own || namesake == NULL) {
        return MISSING;
    }
    bool is_unexplained = m->may_be_own && id_map_get(&m->latest, namesake->oid) == 0;
    return id != 0 || is_unexplained ? IN_DOUBT : UNDECIDED;
}

/* Rule 4. */
static bool has_doubtful_namesake(const struct matching *m, const struct object *role)
{
    const Sherd__V1__RoleDesc *namesake = catalog_role(m->here, slice_str(role->name));
    return namesake != NULL &&
           (id_map_get(&m->found, namesake->oid) != 0 || stands_for_later(m, namesake->oid, role));
}

/* No role here may have the name, since it would get the rights of this one. */
static char *unused_name(const struct planning *p, const struct object *role)
{
    char *name = role->role->name;
    for (int n = 1; catalog_role(p->d->catalog, slice_str(name)) != NULL ||
                    (n > 1 && role_named_in_backup(p, name) != NULL);
         n++) {
        name = n == 1 ? arena_printf(p->d->a, "dropped_role_%u", role->id)
                      : arena_printf(p->d->a, "dropped_role_%u_%d", role->id, n);
    }
    return name;
}

static void leave_unbound(struct planning *p, struct object *role, enum verdict verdict)
{
    role->name = role->role->name = unused_name(p, role);
    if (verdict == IN_DOUBT && p->wish->role_rule != ROLES_BY_ID) {
        id_map_put(&p->doubted_roles, role->id, 1);
    }
}

/* Returns false if that is left to its name. */
static bool follow_id(struct matching *m, struct object *role)
{
    uint32_t id = 0;
    enum verdict verdict = match_by_id(m, role, &id);
    if (verdict == FOUND && id_map_get(&m->found, id) == 0) {
        role->name = role->role->name = arena_strdup(m->p->d->a, role_name(m->here, id));
        id_map_put(&m->found, id, 1);
    } else if (verdict != UNDECIDED) {
        leave_unbound(m->p, role, verdict == MISSING ? MISSING : IN_DOUBT);
    }
    return verdict != UNDECIDED;
}

static void follow_revoked_groups(const struct planning *p, Sherd__V1__RoleDesc *r)
{
    for (size_t i = 0; i < r->n_revoked_groups; i++) {
        const struct object *group = role_named_in_backup(p, r->revoked_groups[i]);
        r->revoked_groups[i] = group != NULL ? group->role->name : r->revoked_groups[i];
    }
}

static void hash_role_names(struct planning *p)
{
    key_set_init(&p->role_names, p->d->a);
    p->doubted_roles.a = p->d->a;
    EACH_OBJECT(o, p)
    {
        if (o->kind == KIND_ROLE) {
            int *index = NULL;
            key_set_add(&p->role_names, slice_str(o->name), &index);
            *index = (int)(o - p->all.v);
        }
    }
}

struct status *roles_match(struct planning *p)
{
    hash_role_names(p);
    if (p->wish->role_rule == ROLES_BY_NAME || p->wish->level == LEVEL_WHOLE) {
        return NULL;
    }
    struct matching m = {.p = p, .here = p->d->catalog, .is_own = origin_of(p->wish) == 0};
    struct id_map decided = {.a = p->d->a};
    m.latest.a = m.found.a = p->d->a;
    m.may_be_own = m.is_own || may_have_same_ids(p);
    TRY(former_roles_of(p->d, 0, &m.own));
    if (!m.is_own) {
        TRY(former_roles_of(p->d, p->wish->origin, &m.foreign));
    }
    for (int i = 0; p->wish->origin != ORIGIN_UNKNOWN && i < m.foreign.n; i++) {
        uint32_t at = id_map_get(&m.latest, m.foreign.v[i].present_id);
        if (at == 0 || m.foreign.v[at - 1].moment < m.foreign.v[i].moment) {
            id_map_put(&m.latest, m.foreign.v[i].present_id, (uint32_t)i + 1);
        }
    }
    EACH_OBJECT(o, p)
    {
        if (is_users_role(o) && follow_id(&m, o)) {
            id_map_put(&decided, o->id, 1);
        }
    }
    EACH_OBJECT(o, p)
    {
        if (is_users_role(o) && id_map_get(&decided, o->id) == 0 && has_doubtful_namesake(&m, o)) {
            leave_unbound(p, o, IN_DOUBT);
        }
    }
    EACH_OBJECT(o, p)
    {
        if (o->kind == KIND_ROLE) {
            follow_revoked_groups(p, o->role);
        }
    }
    return NULL;
}

/* ---- the outcome ---- */

static bool is_needed(const struct planning *p, const struct object *role)
{
    uint32_t id = id_map_get(&p->ids, role->id);
    return role->is_taken || (id != 0 && id_map_get(&p->roles, id) != 0);
}

static struct status *refuse_doubt(const struct planning *p, const struct object *role)
{
    const char *name = name_in_backup(p, role), *same = role_name(p->d->catalog, role->id);
    struct status *st =
        status_sql(INVALID, "55000", "cannot tell which role the backup means by \"%s\"", name);
    st = same[0] != '\0' && strcmp(same, name) != 0
             ? status_detail(st, "Its id belongs to role \"%s\" here.", same)
             : status_detail(st, "The role that has this name here may be another one.");
    return status_hint(st,
                       "If this cluster or the other site of its pair has taken the backup, add "
                       "WITH (roles = 'by_id'). To give each role's rights to the role that has "
                       "its name now, add WITH (roles = 'by_name').");
}

struct status *roles_confirm(const struct planning *p)
{
    EACH_OBJECT(o, p)
    {
        if (is_users_role(o) && is_needed(p, o) && role_is_in_doubt(p, o)) {
            return refuse_doubt(p, o);
        }
    }
    EACH_OBJECT(o, p)
    {
        if (!is_users_role(o) || !is_needed(p, o) || keeps_name(o)) {
            continue;
        }
        if (id_map_get(&p->ids, o->id) != 0) {
            plan_notice(p, "role \"%s\" is now named \"%s\"", name_in_backup(p, o), o->name);
        } else {
            plan_notice(p,
                        "role \"%s\" comes back as \"%s\", because another role has taken its name",
                        name_in_backup(p, o), o->name);
        }
    }
    return NULL;
}

void roles_remember(const struct planning *p)
{
    uint64_t origin = origin_of(p->wish);
    EACH_OBJECT(o, p)
    {
        if (p->wish->level != LEVEL_WHOLE && is_users_role(o) && is_needed(p, o) &&
            (origin != 0 || catalog_role_by_id(p->d->catalog, o->id) == NULL)) {
            former_role_put(p->d,
                            (struct former_role){origin, o->id, name_in_backup(p, o),
                                                 id_map_get(&p->ids, o->id), p->wish->moment});
        }
    }
}

void roles_list_for_jobs(const struct planning *p, struct arena *a, Sherd__V1__RestorePlan *plan)
{
    size_t count = 0;
    EACH_OBJECT(o, p)
    {
        count += o->kind == KIND_ROLE;
        plan->checks_jobs |= p->wish->level != LEVEL_WHOLE && o->is_taken &&
                             o->kind == KIND_EXTENSION && strcmp(o->name, "pg_cron") == 0;
    }
    if (!plan->checks_jobs) {
        return;
    }
    plan->job_role_names = ARENA_ARRAY(a, char *, count + 1);
    plan->job_role_ids = ARENA_ARRAY(a, uint32_t, count + 1);
    EACH_OBJECT(o, p)
    {
        if (o->kind == KIND_ROLE && keeps_name(o) && id_map_get(&p->ids, o->id) != 0) {
            plan->job_role_names[plan->n_job_role_names++] = arena_strdup(a, o->name);
            plan->job_role_ids[plan->n_job_role_ids++] = id_map_get(&p->ids, o->id);
        }
    }
}
