/* See json_keys.h. */
#include "json_keys.h"

#include "base/scoped.h"

static struct slice *slot_of(const struct json_keys *set, struct slice key)
{
    struct datum text = datum_bytes(key);
    size_t at = type_hash(TYPE_TEXT, &text) & (set->capacity - 1);
    while (set->slots[at].data != NULL && !slice_eq(set->slots[at], key)) {
        at = (at + 1) & (set->capacity - 1);
    }
    return &set->slots[at];
}

static struct status *grow(struct arena *a, struct json_keys *set)
{
    struct json_keys wider = {.count = set->count,
                              .capacity = set->capacity > 0 ? 2 * set->capacity : 16};
    uint32_t steps = 0;
    TRY(arena_reserve(a, sizeof(struct slice) * wider.capacity));
    wider.slots = ARENA_ARRAY(a, struct slice, wider.capacity);
    for (size_t i = 0; i < set->capacity; i++) {
        if (set->slots[i].data != NULL) {
            *slot_of(&wider, set->slots[i]) = set->slots[i];
        }
        TRY(json_step(&steps));
    }
    *set = wider;
    return NULL;
}

struct status *json_keys_add(struct arena *a, struct json_keys *set, struct slice key,
                             bool *out_is_new)
{
    if (2 * set->count >= set->capacity) {
        TRY(grow(a, set));
    }
    struct slice *slot = slot_of(set, key);
    *out_is_new = slot->data == NULL;
    if (*out_is_new) {
        TRY(arena_reserve(a, key.len));
        *slot = key.len > 0 ? arena_copy(a, key) : slice_str("");
        set->count++;
    }
    return NULL;
}

static struct status *look_for_duplicates(struct arena *a, struct json v, uint32_t *steps,
                                          bool *io_is_unique)
{
    struct json_keys keys = {0};
    TRY(json_stack_check());
    for (struct json_iter it = {.of = v}; *io_is_unique && json_next(&it);) {
        if (json_kind(v) == JSON_OBJECT) {
            struct slice key = {0};
            TRY(json_iter_key(a, &it, &key));
            TRY(json_keys_add(a, &keys, key, io_is_unique));
        }
        if (json_kind(it.value) >= JSON_ARRAY) {
            TRY(it.value.bytes.len > UINT16_MAX ? turn_share_here() : NULL);
            TRY(look_for_duplicates(a, it.value, steps, io_is_unique));
        }
        TRY(json_step(steps));
    }
    return NULL;
}

struct status *json_has_unique_keys(struct json v, bool *out)
{
    SCOPED_ARENA(a);
    uint32_t steps = 0;
    *out = true;
    return json_kind(v) >= JSON_ARRAY ? look_for_duplicates(a, v, &steps, out) : NULL;
}

struct status *json_duplicate_key(void)
{
    return status_sql(INVALID, "22030", "duplicate JSON object key value");
}
