/*
 * See role_ids.h.
 *
 * 1. Both forms mean the same role, so it takes no locks and raises no version. Each change compares the
 *    revisions of its descriptors, so any number of nodes may work at once, and be killed at any step.
 * 2. It leaves a table or a schema alone while a schema change has it. A move of rows would begin anew.
 * 3. It skips temporary objects, which end with their sessions, and names that no role has.
 * 4. Nothing depends on its having finished: ALTER ROLE ... RENAME converts what still has the role's name.
 */
#include "role_ids.h"

#include "base/turn.h"
#include "catalog/site.h"
#include "ddl/copy/copy_job.h"
#include "exec/exec.h"
#include "metadata/key_kinds.h"

enum { CHANGE_BYTES = 64 * 1024 };

struct key_list {
    struct arena *a;
    struct key_link {
        struct key_link *next;
        struct slice key;
    } *first;
};

static void list_key(void *ctx, struct slice key, const ProtobufCMessage *m)
{
    (void)m;
    struct key_list *list = ctx;
    struct key_link *link = ARENA_NEW(list->a, struct key_link);
    *link = (struct key_link){list->first, key};
    list->first = link;
}

static bool is_being_changed(const struct key_info *kind, const void *descriptor)
{
    return (kind->kind == KEY_KIND_TABLE &&
            ((const Sherd__V1__TableDesc *)descriptor)->changing_job != 0) ||
           (kind->kind == KEY_KIND_SCHEMA &&
            ((const Sherd__V1__SchemaDesc *)descriptor)->changing_job != 0);
}

/* A move that began before cluster version 13 is not noted in its tables, so this reads the plans. */
static struct status *is_being_moved(struct ddl *d, uint32_t table_id, bool *out)
{
    SCOPED_ARENA(a);
    struct records jobs = jobs_list(d->router, a);
    for (int i = 0; i < jobs.n; i++) {
        const Sherd__V1__MovePlan *plan = ((const Sherd__V1__ArchiveJob *)jobs.v[i])->move;
        for (size_t k = 0; plan != NULL && k < plan->n_tables; k++) {
            Sherd__V1__TableDesc *t = NULL;
            TRY(pb_unpack(&sherd__v1__table_desc__descriptor, a, pb_slice(plan->tables[k]->old),
                          (void **)&t));
            *out |= t->id == table_id;
        }
    }
    return NULL;
}

static bool is_temporary(const struct catalog *c, const struct key_info *kind, struct key_ids ids)
{
    const Sherd__V1__SchemaDesc *schema =
        catalog_schema_by_id(c, kind->kind == KEY_KIND_SCHEMA ? ids.object : ids.schema);
    return schema != NULL && schema->temp_node != 0;
}

/* Adds the descriptor to the change, and its size to *io_bytes. */
static struct status *convert(struct ddl *d, struct slice key, size_t *io_bytes, bool *io_is_done)
{
    const struct key_info *kind = key_info_of(key);
    struct slice old;
    uint64_t revision = 0;
    ProtobufCMessage *m = NULL;
    if (!meta_get(d->router->meta, key, &old, &revision)) {
        return NULL;
    }
    *io_bytes += old.len;
    if (is_temporary(d->catalog, kind, key_ids_of(key, old))) {
        return NULL;
    }
    TRY(pb_unpack(kind->type, d->a, old, (void **)&m));
    role_refs_map(d->a, m, role_ref_as_id, d->catalog);
    struct slice value = pb_pack_in(m, d->a);
    if (slice_eq(value, old)) {
        return NULL;
    }
    bool is_busy = is_being_changed(kind, m);
    if (kind->kind == KEY_KIND_TABLE) {
        TRY(is_being_moved(d, ((const Sherd__V1__TableDesc *)m)->id, &is_busy));
    }
    if (is_busy) {
        *io_is_done = false;
        return NULL;
    }
    ddl_compare_revision(d, key, revision);
    ddl_put_bytes(d, key, value);
    return NULL;
}

/* Converts some descriptors in one change, and takes their keys off the list. */
static struct status *convert_some(struct fiber *f, struct router *r, struct key_list *list,
                                   bool *io_is_done)
{
    SCOPED_CHANGE(d, f, r);
    for (size_t bytes = 0; list->first != NULL && bytes < CHANGE_BYTES;) {
        TRY(convert(&d, list->first->key, &bytes, io_is_done));
        list->first = list->first->next;
    }
    if (d.change.txn.n_puts == 0) {
        return NULL;
    }
    TRY(site_await_other(f,
                         r)); /* A replaced primary could not rejoin with a changed descriptor. */
    TRY(site_need_writable(r, "the conversion of definitions"));
    struct status *st = ddl_commit(&d);
    if (status_is(st, STATUS_CONFLICT)) { /* Usually another node was quicker. */
        status_free(st);
        *io_is_done = false;
        return NULL;
    }
    return st;
}

struct status *role_ids_convert(struct fiber *f, struct router *r, struct cond *progress,
                                bool *out_is_done)
{
    SCOPED_ARENA(a);
    struct key_list list = {.a = a};
    *out_is_done = true;
    if (version_has(meta_version(r->meta), FEATURE_ROLE_IDS)) {
        SCOPED_CATALOG(c, r);
        role_names_search(c, a, NULL, list_key, &list);
    }
    while (list.first != NULL) {
        bool is_done = true;
        TRY(convert_some(f, r, &list, &is_done));
        *out_is_done &= is_done;
        if (is_done) {
            cond_broadcast(progress);
        }
        TRY(turn_share(f));
    }
    return NULL;
}

struct role_ref role_ref_in_set(const void *set, struct role_ref ref)
{
    const int *oid = ref.id == 0 ? key_set_find(set, slice_str(ref.name)) : NULL;
    return oid != NULL ? (struct role_ref){(uint32_t)*oid, ""} : ref;
}
