/* See role_uses.h. */
#include "role_uses.h"

#include "references.h"
#include "schema_log.h"
#include "schema_txn_impl.h"

struct role_use {
    struct role_use *older;
    struct slice key, name;
    uint32_t oid;
    int mark;
};

void role_uses_add(struct schema_txn *s, const char *name, uint32_t oid)
{
    for (const struct role_use *u = s->role_uses; u != NULL; u = u->older) {
        if (u->oid == oid && slice_eq(u->name, slice_str(name))) {
            return;
        }
    }
    struct slice key = slice_str(arena_printf(s->arena, "role/%s", name)), own;
    if (!schema_logged_value(s, key, &own)) { /* Otherwise the key is compared already. */
        struct role_use *u = ARENA_NEW(s->arena, struct role_use);
        *u = (struct role_use){s->role_uses, key, arena_copy(s->arena, slice_str(name)), oid,
                               schema_mark(s)};
        s->role_uses = u;
    }
}

void role_uses_rollback_to(struct schema_txn *s, int mark)
{
    while (s->role_uses != NULL && s->role_uses->mark >= mark) {
        s->role_uses = s->role_uses->older;
    }
}

/* False if a role is gone. *io_newest rises to the latest revision of the roles. */
static bool add_to_change(const struct schema_txn *s, struct change *c, uint64_t *io_newest)
{
    SCOPED_CATALOG(now, s->router);
    for (const struct role_use *u = s->role_uses; u != NULL; u = u->older) {
        const Sherd__V1__RoleDesc *role = catalog_role(now, u->name);
        if (role == NULL || role->oid != u->oid) {
            return false;
        }
        uint64_t revision = catalog_mod_revision(now, u->key);
        *io_newest = revision > *io_newest ? revision : *io_newest;
        change_compare(c, u->key, revision);
        struct slice key = meta_key_in(c->a, "typeuse/", u->oid, 4), own;
        if (!schema_logged_value(s, key, &own)) { /* Otherwise it drops or renames the role. */
            change_put(c, key, slice_str("u"));
        }
    }
    return true;
}

/* A refusal refreshes the cache. If a role has only been altered, the change is sent again. */
struct status *role_uses_commit(struct fiber *f, struct schema_txn *s, const struct change *c,
                                bool *out_is_done)
{
    *out_is_done = false;
    for (uint64_t refused = UINT64_MAX, newest = 0; !*out_is_done; refused = newest) {
        struct change all = *c;
        if (!add_to_change(s, &all, &newest) || newest == refused) {
            break;
        }
        TRY(references_txn(f, s->router, &all, NULL, s->first_revision, s, out_is_done,
                           &s->decided_revision));
    }
    return NULL;
}
