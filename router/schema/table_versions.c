/* See table_versions.h. */
#include "table_versions.h"

#include "metadata/holds.h"
#include "metadata/table_ids.h"
#include "router_internal.h"
#include "schema/change.h"

struct status *table_versions_read(struct snapshot_history *h, const Sherd__V1__TableDesc *t,
                                   struct table_versions *out)
{
    if (h->reply == NULL) { /* This asks for all the history that there is, which needs no hold. */
        Sherd__V1__MetaPastRequest q = SHERD__V1__META_PAST_REQUEST__INIT;
        q.from = NO_HOLD;
        q.since_revision = 1;
        TRY(meta_call(h->f, h->router->meta, RPC_META_PAST, &q, h->arena, (void **)&h->reply));
    }
    struct slice key = meta_key_in(h->arena, "table/", t->id, 4);
    size_t count = 1;
    for (size_t i = 0; i < h->reply->n_catalog; i++) {
        count += slice_eq(pb_slice(h->reply->catalog[i]->key), key);
    }
    *out = (struct table_versions){.v = ARENA_ARRAY(h->arena, const Sherd__V1__TableDesc *, count)};
    for (size_t i = 0; i < h->reply->n_catalog; i++) {
        const Sherd__V1__ArchiveEntry *e = h->reply->catalog[i];
        void *message = NULL;
        if (e->until <= h->snapshot || !slice_eq(pb_slice(e->key), key)) {
            continue;
        }
        if (!e->is_absent) {
            TRY(pb_unpack(&sherd__v1__table_desc__descriptor, h->arena, pb_slice(e->value),
                          &message));
        }
        const Sherd__V1__TableDesc *old = message;
        if (old != NULL && table_generation(old->version) != table_generation(t->version)) {
            old = NULL;
        }
        out->is_new |= out->n == 0 && (old == NULL || table_version_is_unpublished(old->version));
        if (old != NULL && old->changed_at != 0 && old->changed_at <= t->changed_at) {
            out->v[out->n++] = old;
        }
    }
    out->v[out->n++] = t;
    return NULL;
}

struct status *table_changed_after_snapshot(const Sherd__V1__TableDesc *t)
{
    return status_new(CONFLICT,
                      "could not serialize access: table \"%s\" was changed after the "
                      "transaction's snapshot",
                      t->name);
}
