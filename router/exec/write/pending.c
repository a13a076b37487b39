/* See pending.h. */
#include "pending.h"

struct pending *pending_create(struct arena *a)
{
    struct pending *p = ARENA_NEW(a, struct pending);
    key_set_init(&p->keys, a);
    return p;
}

void pending_add_key(struct pending *p, struct slice key, bool is_delete)
{
    int *flags = NULL;
    key_set_add(&p->keys, key, &flags);
    if (is_delete) {
        *flags |= PENDING_DELETED;
        p->has_deletes = true;
    } else {
        *flags |= (*flags & PENDING_PUT) != 0 ? PENDING_PUT_TWICE : PENDING_PUT;
    }
}

struct status *pending_add_exclusion(struct pending *p, const Sherd__V1__TableDesc *t,
                                     const Sherd__V1__IndexDesc *ix, const struct datum *row)
{
    struct arena *a = p->keys.a;
    TRY(arena_reserve(a, sizeof(struct datum) * ix->n_columns));
    struct datum *key = ARENA_ARRAY(a, struct datum, ix->n_columns);
    for (size_t i = 0; i < ix->n_columns; i++) {
        uint32_t ordinal = ix->columns[i]->ordinal;
        if (row[ordinal].is_null) {
            return NULL; /* it conflicts with nothing */
        }
        key[i] = datum_copy(a, t->columns[ordinal]->type, &row[ordinal]);
    }
    struct pending_exclusion *e = ARENA_NEW(a, struct pending_exclusion);
    *e = (struct pending_exclusion){p->exclusions, ix->oid, key};
    p->exclusions = e;
    return NULL;
}

int pending_state(const struct pending *p, struct slice key)
{
    const int *flags = key_set_find(&p->keys, key);
    return flags != NULL ? *flags : 0;
}
