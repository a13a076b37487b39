/* See former_roles.h. */
#include "former_roles.h"

#define PREFIX "formerrole/"

enum {
    ID_OFFSET = sizeof(PREFIX) - 1 + sizeof(uint64_t),
    NAME_OFFSET = ID_OFFSET + sizeof(uint32_t),
};

void former_role_put(struct ddl *d, struct former_role role)
{
    if (!version_has(meta_version(d->router->meta), FEATURE_ROLE_IDS)) {
        return;
    }
    SCOPED_BUF(key);
    buf_put_slice(&key, key_id8(d, PREFIX, role.origin));
    buf_put_u32(&key, role.id);
    buf_put_slice(&key, slice_str(role.name));
    ddl_put_bytes(d, arena_copy(d->a, buf_slice(&key)),
                  arena_concat(d->a, key_id4(d, "", role.present_id), key_id8(d, "", role.moment)));
}

struct listing {
    struct arena *a;
    uint64_t origin;
    struct former_roles list;
    struct status *error;
};

static struct status *add_entry(struct listing *x, struct slice key, struct slice value)
{
    if (key.len < NAME_OFFSET || value.len < sizeof(uint32_t) + sizeof(uint64_t)) {
        return status_new(CORRUPT, "the record of a role's former name is damaged");
    }
    TRY(ARENA_ROOM(x->a, &x->list));
    x->list.v[x->list.n++] = (struct former_role){
        .origin = x->origin,
        .id = get_u32(key.data + ID_OFFSET),
        .name = arena_strndup(x->a, key.data + NAME_OFFSET, key.len - NAME_OFFSET),
        .present_id = get_u32(value.data),
        .moment = get_u64(value.data + sizeof(uint32_t))};
    return NULL;
}

static bool see_key(void *ctx, struct slice key, struct slice value, uint64_t revision)
{
    (void)revision;
    struct listing *x = ctx;
    x->error = add_entry(x, key, value);
    return x->error == NULL;
}

struct status *former_roles_of(struct ddl *d, uint64_t origin, struct former_roles *out)
{
    struct listing x = {.a = d->a, .origin = origin};
    meta_scan(d->router->meta, key_id8(d, PREFIX, origin), see_key, &x);
    *out = x.list;
    return x.error;
}

int former_roles_seek(const struct former_roles *list, uint32_t id)
{
    int low = 0, high = list->n;
    while (low < high) {
        int middle = low + ((high - low) / 2);
        if (list->v[middle].id < id) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}
