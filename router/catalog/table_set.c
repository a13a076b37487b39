/* See table_set.h. */
#include "table_set.h"

#include <string.h>

/* Of the first id that is not below it. */
static int place_of(const struct table_set *s, uint32_t table_id)
{
    int low = 0, high = s->count;
    while (low < high) {
        int middle = low + (high - low) / 2;
        if (s->ids[middle] < table_id) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

bool table_set_has(const struct table_set *s, uint32_t table_id)
{
    int at = place_of(s, table_id);
    return at < s->count && s->ids[at] == table_id;
}

void table_set_add(struct table_set *s, struct arena *a, const Sherd__V1__TableDesc *t)
{
    if (table_set_has(s, t->id)) {
        return;
    }
    if (s->count == s->cap) {
        size_t was = (size_t)s->cap, cap = was == 0 ? 16 : was * 2;
        s->tables = arena_grow(a, s->tables, was * sizeof(t), cap * sizeof(t));
        s->ids = arena_grow(a, s->ids, was * sizeof(*s->ids), cap * sizeof(*s->ids));
        s->cap = (int)cap;
    }
    int at = place_of(s, t->id);
    memmove(&s->ids[at + 1], &s->ids[at], (size_t)(s->count - at) * sizeof(*s->ids));
    s->ids[at] = t->id;
    s->tables[s->count++] = t;
}
