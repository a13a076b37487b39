/* See mentions.h. */
#include "mentions.h"

#include "base/scoped.h"
#include "metadata/catalog_reads.h"
#include "sql/extension.h"

#include <stdlib.h>
#include <uthash.h>

struct seen_id {
    UT_hash_handle hh;
    uint32_t id;
};

struct mention_search {
    struct arena *a;
    struct seen_id *seen; /* the ids in `found` */
    struct mentioners found;
    int cap;
};

static void add_hit(void *ctx, const struct catalog_hit *hit)
{
    struct mention_search *s = ctx;
    struct seen_id *seen = NULL;
    HASH_FIND(hh, s->seen, &hit->id, sizeof(hit->id), seen);
    if (seen != NULL) {
        return;
    }
    seen = ARENA_NEW(s->a, struct seen_id);
    seen->id = hit->id;
    HASH_ADD(hh, s->seen, id, sizeof(seen->id), seen);
    if (s->found.n == s->cap) {
        size_t had = sizeof(*hit) * (size_t)s->cap;
        s->cap = s->cap * 2 + 8;
        s->found.v = arena_grow(s->a, s->found.v, had, sizeof(*hit) * (size_t)s->cap);
    }
    s->found.v[s->found.n++] = *hit;
}

static const void *of_kind(const struct catalog_hit *hit, const ProtobufCMessageDescriptor *kind)
{
    return hit->desc->descriptor == kind ? hit->desc : NULL;
}

const Sherd__V1__TableDesc *hit_table(const struct catalog_hit *hit)
{
    return of_kind(hit, &sherd__v1__table_desc__descriptor);
}

const Sherd__V1__TypeDesc *hit_type(const struct catalog_hit *hit)
{
    return of_kind(hit, &sherd__v1__type_desc__descriptor);
}

const Sherd__V1__RoutineDesc *hit_routine(const struct catalog_hit *hit)
{
    return of_kind(hit, &sherd__v1__routine_desc__descriptor);
}

const Sherd__V1__SequenceDesc *hit_sequence(const struct catalog_hit *hit)
{
    return of_kind(hit, &sherd__v1__sequence_desc__descriptor);
}

static int rank_of(const struct catalog_hit *hit)
{
    const ProtobufCMessageDescriptor *kind = hit->desc->descriptor;
    if (kind == &sherd__v1__type_desc__descriptor) {
        return 0;
    }
    if (kind == &sherd__v1__table_desc__descriptor) {
        return 1;
    }
    return kind == &sherd__v1__sequence_desc__descriptor ? 3 : 2;
}

static int compare_hits(const void *left, const void *right)
{
    const struct catalog_hit *x = left, *y = right;
    return rank_of(x) != rank_of(y) ? rank_of(x) - rank_of(y) : (x->id > y->id) - (x->id < y->id);
}

/* Whether its own type, or its result, can hold a value of a user's or an extension's type. */
static bool may_hold_values(const struct catalog_hit *hit)
{
    const Sherd__V1__TableDesc *t = hit_table(hit);
    bool may_hold = t != NULL ? t->view_sql[0] != '\0' : hit_sequence(hit) == NULL;
    for (size_t i = 0; t != NULL && i < t->n_columns && !may_hold; i++) {
        may_hold = type_is_user(t->columns[i]->type) || t->columns[i]->domain != 0 ||
                   extension_of(t->columns[i]->type) != EXTENSION_NONE;
    }
    return may_hold;
}

static struct mentioners search_end(struct mention_search *s)
{
    HASH_CLEAR(hh, s->seen);
    if (s->found.n > 1) {
        qsort(s->found.v, (size_t)s->found.n, sizeof(*s->found.v), compare_hits);
    }
    return s->found;
}

/* Adds the users of the types among the hits from `first` on, and of the types among those users. */
static void add_type_users(const struct catalog *c, struct mention_search *s, int first)
{
    for (int i = first; i < s->found.n; i++) {
        if (may_hold_values(&s->found.v[i])) {
            catalog_search_mentions(c, s->found.v[i].id, add_hit, s);
        }
    }
}

struct mentioners mentioners_of(const struct catalog *c, struct arena *a, const uint32_t *ids,
                                int n, bool through_types)
{
    struct mention_search s = {.a = a};
    for (int i = 0; i < n; i++) {
        const Sherd__V1__TableDesc *t = catalog_table_by_id(c, ids[i]);
        catalog_search_mentions(c, ids[i], add_hit, &s); /* A descriptor mentions its own id. */
        for (size_t k = 0; t != NULL && k < t->n_indexes; k++) {
            if (t->indexes[k]->oid != 0) {
                catalog_search_mentions(c, t->indexes[k]->oid, add_hit, &s);
            }
        }
    }
    if (through_types) {
        add_type_users(c, &s, 0);
    }
    int related = s.found.n;
    catalog_search_mentions(c, CATALOG_MENTIONS_BY_NAME, add_hit, &s);
    if (through_types) { /* Most of these are unrelated, so a change of them is no conflict. */
        bool was_recording = catalog_reads_record(c, false);
        add_type_users(c, &s, related);
        (void)catalog_reads_record(c, was_recording);
    }
    return search_end(&s);
}

static uint32_t schema_of(const struct catalog_hit *hit)
{
    if (hit_table(hit) != NULL) {
        return hit_table(hit)->schema_id;
    }
    if (hit_type(hit) != NULL) {
        return hit_type(hit)->schema_id;
    }
    return hit_routine(hit) != NULL ? hit_routine(hit)->schema_id : hit_sequence(hit)->schema_id;
}

struct mentioners schema_contents(const struct catalog *c, struct arena *a, uint32_t database,
                                  uint32_t schema)
{
    struct mention_search s = {.a = a};
    catalog_search_mentions(c, schema, add_hit, &s);
    struct mentioners all = search_end(&s);
    int n = 0;
    for (int i = 0; i < all.n; i++) {
        if (all.v[i].database_id == database && schema_of(&all.v[i]) == schema) {
            all.v[n++] = all.v[i];
        }
    }
    all.n = n;
    return all;
}

struct mentioners objects_named(const struct catalog *c, struct arena *a, const char *name)
{
    struct mention_search s = {.a = a};
    catalog_search_name(c, slice_str(name), false, add_hit, &s);
    return search_end(&s);
}

void each_table_mentioning(const struct catalog *c, uint32_t id, bool through_types,
                           bool (*fn)(void *ctx, const Sherd__V1__TableDesc *t), void *ctx)
{
    SCOPED_ARENA(a);
    struct mentioners all = mentioners_of(c, a, &id, 1, through_types);
    for (int i = 0; i < all.n; i++) {
        const Sherd__V1__TableDesc *t = hit_table(&all.v[i]);
        if (t != NULL && !fn(ctx, t)) {
            return;
        }
    }
}
