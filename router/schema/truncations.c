/* See truncations.h. */
#include "truncations.h"

#include "api/pb.h"
#include "catalog/placement/colocation.h"

enum { TRUNCATIONS_MAX = 100 }; /* of one table; older ones cannot be read behind */

static struct status *differs_only_in_keys(struct arena *a, const Sherd__V1__TableDesc *old,
                                           const Sherd__V1__TableDesc *t, bool *out)
{
    *out = false;
    if (old->n_indexes != t->n_indexes || old->n_constraints != t->n_constraints) {
        return NULL;
    }
    void *message = NULL;
    TRY(pb_copy(t, a, &message));
    Sherd__V1__TableDesc *copy = message;
    copy->version = old->version;
    copy->changed_at = old->changed_at;
    copy->form_stamp = old->form_stamp;
    copy->readable_since = old->readable_since;
    copy->changing_job = old->changing_job;
    copy->readable_job = old->readable_job;
    copy->read_only_for = old->read_only_for; /* It does not concern readers. */
    copy->next_index_id = old->next_index_id;
    if (old->colocate_index == 0 && t->colocate_index != 0 &&
        table_home(t) == table_row_head(old)) {
        copy->colocate_index = 0; /* The new rows lie in the buckets of the old ones. */
    }
    for (size_t i = 0; i < old->n_indexes; i++) {
        copy->indexes[i]->index_id = old->indexes[i]->index_id;
        copy->indexes[i]->usable_from = old->indexes[i]->usable_from;
    }
    for (size_t i = 0; i < old->n_constraints; i++) {
        copy->constraints[i]->ref_index_id = old->constraints[i]->ref_index_id;
    }
    *out = slice_eq(pb_pack_in(copy, a), pb_pack_in(old, a));
    return NULL;
}

struct status *truncation_add(struct arena *a, const Sherd__V1__TableDesc *old,
                              Sherd__V1__TableDesc *t, bool *out_added)
{
    TRY(differs_only_in_keys(a, old, t, out_added));
    if (!*out_added) {
        return NULL;
    }
    Sherd__V1__Truncation *entry = ARENA_NEW(a, Sherd__V1__Truncation);
    sherd__v1__truncation__init(entry);
    entry->since = old->changed_at;
    entry->until = t->changed_at;
    entry->n_index_ids = entry->n_usable_from = old->n_indexes;
    entry->index_ids = ARENA_ARRAY(a, uint32_t, old->n_indexes + 1);
    entry->usable_from = ARENA_ARRAY(a, uint64_t, old->n_indexes + 1);
    for (size_t i = 0; i < old->n_indexes; i++) {
        entry->index_ids[i] = old->indexes[i]->index_id;
        entry->usable_from[i] = old->indexes[i]->usable_from;
    }
    Sherd__V1__Truncation **chain = ARENA_ARRAY(a, Sherd__V1__Truncation *, t->n_truncations + 1);
    size_t count = 1;
    chain[0] = entry;
    while (count <= t->n_truncations && count < TRUNCATIONS_MAX &&
           t->truncations[count - 1]->until == chain[count - 1]->since) {
        chain[count] = t->truncations[count - 1];
        count++;
    }
    t->truncations = chain;
    t->n_truncations = count;
    return NULL;
}

const Sherd__V1__Truncation *truncation_at(const Sherd__V1__TableDesc *t, uint64_t timestamp)
{
    uint64_t until = t->changed_at;
    for (size_t i = 0; i < t->n_truncations && t->truncations[i]->until == until; i++) {
        const Sherd__V1__Truncation *entry = t->truncations[i];
        if (entry->since <= timestamp) {
            bool is_whole =
                entry->n_index_ids == t->n_indexes && entry->n_usable_from == t->n_indexes;
            return is_whole ? entry : NULL;
        }
        until = entry->since;
    }
    return NULL;
}
