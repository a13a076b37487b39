/* See role_uses.h. */
#include "role_uses.h"

#include "catalog/acl.h"
#include "catalog_lease.h"
#include "references.h"
#include "schema_txn_impl.h"
#include "table_users.h"
#include "txn/summary.h"
#include "txn/txn_uses.h"

#define CLOSED "d"

struct slice role_use_key(struct arena *a, uint32_t oid)
{
    return meta_key_in(a, "typeuse/", oid, 4);
}

static struct slice role_key(struct arena *a, const char *name)
{
    return slice_str(arena_printf(a, "role/%s", name));
}

void role_uses_push(struct schema_txn *s, struct role_use *use)
{
    use->older = s->role_uses;
    use->mark = schema_mark(s);
    s->role_uses = use;
}

struct owner_use {
    struct role_use use;
    struct access_id object;
    uint32_t owner;
    int column_lists; /* -1: any number */
};

static bool count_list(void *count, const Sherd__V1__AccessDesc *list)
{
    (void)list;
    ++*(int *)count;
    return true;
}

static int column_lists(const struct catalog *c, uint32_t table)
{
    int count = 0;
    catalog_each_access_of(c, ACL_COLUMN, table, count_list, &count);
    return count;
}

static bool confirm_owner(const struct role_use *use, const struct schema_txn *s,
                          const struct catalog *now, struct change *c)
{
    (void)s;
    (void)c;
    const struct owner_use *u = (const struct owner_use *)use;
    return acl_of(now, u->object.database, u->object.kind, u->object.object).owner == u->owner &&
           (u->column_lists < 0 || column_lists(now, u->object.object) <= u->column_lists);
}

void role_uses_add_owner(struct schema_txn *s, struct slice key, struct access_id object,
                         bool passes_on)
{
    struct acl_object seen = acl_of(s->base, object.database, object.kind, object.object);
    if (seen.id.kind != 0) {
        struct owner_use *u = ARENA_NEW(s->arena, struct owner_use);
        *u = (struct owner_use){.use = {.key = arena_copy(s->arena, key), .confirm = confirm_owner},
                                .object = object,
                                .owner = seen.owner,
                                .column_lists =
                                    passes_on ? column_lists(s->base, object.object) : -1};
        role_uses_push(s, &u->use);
    }
}

void role_uses_rollback_to(struct schema_txn *s, int mark)
{
    while (s->role_uses != NULL && s->role_uses->mark >= mark) {
        s->role_uses = s->role_uses->older;
    }
}

/* False if a role is gone, or an owner has changed. *io_newest rises to the latest revision of the keys. */
static bool add_to_change(const struct schema_txn *s, struct change *c, uint64_t *io_newest)
{
    SCOPED_CATALOG(now, s->router);
    for (const struct role_use *u = s->role_uses; u != NULL; u = u->older) {
        if (!u->confirm(u, s, now, c)) {
            return false;
        }
        uint64_t revision = catalog_mod_revision(now, u->key);
        *io_newest = revision > *io_newest ? revision : *io_newest;
        change_compare(c, u->key, revision);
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

/* ---- rows that name a role ---- */

/* *out_revision is that of the key, or 0. */
static bool is_in_use(struct router *r, uint32_t oid, uint64_t *out_revision)
{
    SCOPED_ARENA(a);
    struct slice value;
    *out_revision = 0;
    return meta_get(r->meta, role_use_key(a, oid), &value, out_revision) &&
           slice_eq(value, slice_str(ROLE_IN_USE));
}

/* Puts the role's key if `compared` still has the revision. Either way the cache is up to date afterwards.
 * *out_revision is set only if it was put. */
static struct status *try_put(struct fiber *f, struct router *r, uint32_t oid, const char *value,
                              struct slice compared, uint64_t revision, uint64_t *out_revision)
{
    SCOPED_ARENA(a);
    struct change c;
    change_init(&c, a);
    change_compare(&c, compared, revision);
    change_put(&c, role_use_key(a, oid), slice_str(value));
    struct status *st = meta_commit(f, r->meta, &c.txn, out_revision);
    if (st != NULL && st->code != STATUS_CONFLICT) {
        return st;
    }
    status_free(st);
    return fiber_check(f);
}

static struct status *mark_in_use(struct fiber *f, struct router *r, uint32_t oid)
{
    for (uint64_t revision = 0; !is_in_use(r, oid, &revision);) {
        SCOPED_ARENA(a);
        SCOPED_CATALOG(now, r);
        const Sherd__V1__RoleDesc *role = catalog_role_by_id(now, oid);
        if (role == NULL) {
            return status_sql(NOT_FOUND, "42704", "role %u was concurrently dropped", oid);
        }
        struct slice key = role_key(a, role->name);
        TRY(try_put(f, r, oid, ROLE_IN_USE, key, catalog_mod_revision(now, key), NULL));
    }
    return NULL;
}

struct status *role_uses_hold(struct fiber *f, struct txn *t, const struct catalog *c, uint32_t oid)
{
    struct router *r = txn_router(t);
    if (oid < CATALOG_FIRST_ID || txn_use_of(t, oid) != NULL) {
        return NULL; /* It cannot be dropped, or is held already. */
    }
    SCOPED_ARENA(a);
    const Sherd__V1__RoleDesc *role = catalog_role_by_id(c, oid);
    if (role != NULL && catalog_mod_revision(c, role_key(a, role->name)) == 0) {
        return NULL; /* The transaction has made or renamed it, so a DROP ROLE conflicts with that. */
    }
    TRY(mark_in_use(f, r, oid));
    txn_use_add(
        t, (struct table_use){.id = oid, .modes = ROLE_USE_MODES, .lease_gaps = r->lease_gaps});
    txn_check_locks_by(t, role_uses_check_held, NULL);
    return NULL;
}

struct status *role_uses_check_held(struct fiber *f, struct txn *t, void *unused)
{
    (void)unused;
    struct router *r = txn_router(t);
    TRY(catalog_lease_renew(f, r));
    struct table_uses uses = txn_uses(t);
    for (int i = 0; i < uses.n; i++) {
        const struct table_use *u = &uses.v[i];
        uint64_t revision = 0;
        if (u->modes == ROLE_USE_MODES && u->lease_gaps != catalog_lease_gaps(r) &&
            !is_in_use(r, u->id, &revision) && (revision == 0 || revision != u->own_fence)) {
            return status_hint(status_new(CONFLICT, "could not serialize access: a role that the "
                                                    "transaction has used may have been dropped"),
                               "The transaction might succeed if retried.");
        }
    }
    return NULL;
}

struct status *role_uses_close(struct fiber *f, struct schema_txn *s, uint32_t oid)
{
    struct slice key = role_use_key(s->arena, oid);
    uint64_t revision = 0;
    while (is_in_use(s->router, oid, &revision)) {
        uint64_t closed_at = revision;
        TRY(try_put(f, s->router, oid, CLOSED, key, revision, &closed_at));
        schema_follow_write(s, key, revision, closed_at); /* It may have renamed the role before. */
    }
    struct table_use *held = txn_use_of(s->txn, oid);
    if (held != NULL) {
        held->own_fence = revision; /* Its own DROP ROLE is no reason to refuse its commit. */
    }
    return NULL;
}

struct status *role_uses_await(struct fiber *f, struct schema_txn *s, uint32_t oid)
{
    struct table_users holders = {.but = s->txn,
                                  .tables = &oid,
                                  .ntables = 1,
                                  .revision = meta_revision(s->router->meta),
                                  .timeout_ms = s->lock_timeout_ms};
    TRY(table_users_wait(f, s->router, &holders, NULL));
    return meta_refresh(f, s->router->meta);
}
