/* See role_names.h. */
#include "role_names.h"

#include "access.h"
#include "handles.h"

#include "base/turn.h"
#include "metadata/key_kinds.h"
#include "schema/role_uses.h"
#include "schema/schema_log.h"
#include "schema/schema_txn_impl.h"

/* ---- changes that write names ---- */

struct name_use {
    struct role_use use;
    struct slice name;
    uint32_t oid;
    bool is_first; /* of its transaction */
};

static struct slice key_of_all_names(struct arena *a)
{
    return role_use_key(a, ROLE_FIRST);
}

static bool confirm_name(const struct role_use *use, const struct schema_txn *s,
                         const struct catalog *now, struct change *c)
{
    const struct name_use *u = (const struct name_use *)use;
    const Sherd__V1__RoleDesc *role = catalog_role(now, u->name);
    struct slice key = role_use_key(c->a, u->oid), own = {};
    if (!schema_logged_value(s, key, &own)) { /* Otherwise it drops or renames the role. */
        change_put(c, key, slice_str(ROLE_IN_USE));
    }
    if (u->is_first) {
        change_put(c, key_of_all_names(c->a), slice_str(ROLE_IN_USE));
    }
    return role != NULL && role->oid == u->oid;
}

void role_uses_add(struct schema_txn *s, const Sherd__V1__RoleDesc *role)
{
    struct slice name = slice_str(role->name);
    bool is_first = true;
    for (const struct role_use *use = s->role_uses; use != NULL; use = use->older) {
        if (use->confirm == confirm_name) {
            const struct name_use *u = (const struct name_use *)use;
            if (u->oid == role->oid && slice_eq(u->name, name)) {
                return;
            }
            is_first = false;
        }
    }
    struct slice key = slice_str(arena_printf(s->arena, "role/%s", role->name)), own = {};
    if (!schema_logged_value(s, key, &own)) { /* Otherwise the key is compared already. */
        struct name_use *u = ARENA_NEW(s->arena, struct name_use);
        *u = (struct name_use){.use = {.key = key, .confirm = confirm_name},
                               .name = arena_copy(s->arena, name),
                               .oid = role->oid,
                               .is_first = is_first};
        role_uses_push(s, &u->use);
    }
}

void role_names_note_write(struct ddl *d)
{
    ddl_put_bytes(d, key_of_all_names(d->a), slice_str(ROLE_IN_USE));
}

struct status *role_names_find(struct fiber *f, const Sherd__V1__MetaTxnRequest *change,
                               const char *name, bool *io_has)
{
    for (size_t i = 0; i < change->n_puts && !*io_has; i++) {
        const struct key_info *kind = key_info_of(pb_slice(change->puts[i]->key));
        if (kind->cache == KEY_CACHE_DECODED) {
            SCOPED_ARENA(a);
            void *descriptor = NULL;
            TRY(pb_unpack(kind->type, a, pb_slice(change->puts[i]->value), &descriptor));
            *io_has = role_refs_have_name(descriptor, name);
        }
        TRY(turn_share(f));
    }
    return NULL;
}

/* ---- renaming ---- */

struct renaming {
    struct ddl *d;
    const Sherd__V1__RoleDesc *role;
    const char *new_name;
    struct status *error;
};

static struct role_ref renamed(const void *ctx, struct role_ref ref)
{
    const struct renaming *x = ctx;
    if (ref.id != 0 || strcmp(ref.name, x->role->name) != 0) {
        return ref;
    }
    return version_has(meta_version(x->d->router->meta), FEATURE_ROLE_IDS)
               ? (struct role_ref){x->role->oid, ""}
               : (struct role_ref){0, x->new_name};
}

static void follow_rename(void *ctx, struct slice key, const ProtobufCMessage *m)
{
    struct renaming *x = ctx;
    ProtobufCMessage *copy = NULL;
    if (x->error == NULL && m->descriptor != &sherd__v1__role_desc__descriptor) {
        x->error = pb_copy(m, x->d->a, (void **)&copy);
    }
    if (x->error == NULL && copy != NULL) {
        if (m->descriptor == &sherd__v1__database_desc__descriptor) { /* It has the publications. */
            open_dependent(x->d, ((const Sherd__V1__DatabaseDesc *)m)->id);
        }
        role_refs_map(x->d->a, copy, renamed, x);
        owned_put(x->d, key, m, copy);
    }
}

struct status *role_names_follow_rename(struct ddl *d, const Sherd__V1__RoleDesc *role,
                                        const char *new_name)
{
    struct renaming x = {.d = d, .role = role, .new_name = new_name};
    /* The nodes of the previous release put only the role's own key. */
    bool has_old_nodes = !version_has(meta_version(d->router->meta), FEATURE_ROLE_IDS);
    struct slice key = has_old_nodes ? role_use_key(d->a, role->oid) : key_of_all_names(d->a);
    uint64_t revision = 0;
    (void)meta_get(d->router->meta, key, NULL, &revision);
    change_compare(&d->change, key, revision);
    ddl_refresh_catalog(d);
    role_names_search(d->catalog, d->a, role->name, follow_rename, &x);
    return x.error;
}

void role_names_rename_in(struct ddl *d, Sherd__V1__RoleDesc *io, const Sherd__V1__RoleDesc *role,
                          const char *new_name)
{
    role_refs_map(d->a, &io->base, renamed,
                  &(struct renaming){.d = d, .role = role, .new_name = new_name});
}
