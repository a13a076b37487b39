/* See recent_ids.h. */
#include "recent_ids.h"

#include "api/pb.h"

enum { REMEMBERED_MAX = 8192, ID_BYTES = sizeof(uint64_t) };

struct id_condition {
    enum id_use use;
    uint64_t revision;
    const uint8_t *ids;
    size_t count;
};

/* The count is 0 for an ordinary compare. */
static struct id_condition condition_of(const Sherd__V1__MetaCompare *compare)
{
    struct slice key = pb_slice(compare->key);
    size_t at = strlen(META_PREFIX_ID_CONDITION);
    size_t head = at + 1 + sizeof(uint64_t);
    if (key.len < head || !slice_has_prefix(key, slice_str(META_PREFIX_ID_CONDITION)) ||
        key.data[at] >= ID_USE_COUNT) {
        return (struct id_condition){0};
    }
    return (struct id_condition){key.data[at], get_u64(key.data + at + 1), key.data + head,
                                 (key.len - head) / ID_BYTES};
}

void recent_ids_forget(struct recent_ids *m, uint64_t revision)
{
    for (int use = 0; use < ID_USE_COUNT; use++) {
        omap_deinit(&m->last[use]);
        omap_init(&m->last[use]);
    }
    m->floor = revision;
}

bool recent_ids_allow(const struct recent_ids *m, const Sherd__V1__MetaTxnRequest *r,
                      uint64_t revision)
{
    for (size_t i = 0; i < r->n_compares; i++) {
        struct id_condition c = condition_of(r->compares[i]);
        const struct omap *opposed = &m->last[c.use == ID_NEEDED ? ID_REMOVED : ID_NEEDED];
        for (size_t k = 0; k < c.count && c.revision < revision; k++) {
            const struct omap_entry *e =
                omap_get(opposed, slice_make(c.ids + (k * ID_BYTES), ID_BYTES));
            if ((e != NULL ? e->mod_revision : m->floor) > c.revision) {
                return false;
            }
        }
    }
    return true;
}

void recent_ids_note(struct recent_ids *m, const Sherd__V1__MetaTxnRequest *r, uint64_t revision)
{
    for (size_t i = 0; i < r->n_compares; i++) {
        struct id_condition c = condition_of(r->compares[i]);
        if (m->last[c.use].count + c.count > REMEMBERED_MAX) {
            recent_ids_forget(m, revision);
            return;
        }
        for (size_t k = 0; k < c.count; k++) {
            omap_put(&m->last[c.use], slice_make(c.ids + (k * ID_BYTES), ID_BYTES), slice_str(""),
                     revision);
        }
    }
}
