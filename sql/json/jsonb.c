/* Reading jsonb values: members, the walk, and what is made of it: check, order, hash, text. */
#include "jsonb.h"

#include "base/stack.h"
#include "json.h"
#include "sql/numeric.h"

#include <xxhash.h>

const char *json_kind_name(enum json_kind kind)
{
    static const char *const names[] = {"null",   "boolean", "boolean", "number",
                                        "string", "array",   "object"};
    return names[kind];
}

struct status *json_too_deep(void)
{
    return stack_too_deep();
}

struct status *json_stack_check(void)
{
    return stack_check();
}

struct slice jsonb_constant(enum json_kind kind)
{
    static const uint8_t bytes[][2] = {{JSON_NULL},         {JSON_FALSE},  {JSON_TRUE},
                                       {JSON_NULL},         {JSON_STRING}, {0x10 | JSON_ARRAY},
                                       {0x10 | JSON_OBJECT}};
    return slice_make(bytes[kind], kind < JSON_ARRAY ? 1 : 2);
}

/* ---- members ---- */

/* The numbers behind a container's head: 0 is the count, then come the ends. */
static const uint8_t *word_at(struct slice v, size_t i)
{
    return v.data + 1 + i * (size_t)(v.data[0] >> 4);
}

static inline uint32_t word(struct slice v, size_t i)
{
    const uint8_t *p = word_at(v, i);
    int width = v.data[0] >> 4;
    return width == 1 ? *p : width == 2 ? get_u16(p) : get_u32(p);
}

/* Piece i of those at `base`, whose ends begin with word `ends`. */
static struct slice piece(struct slice v, const uint8_t *base, size_t ends, uint32_t i)
{
    uint32_t from = i == 0 ? 0 : word(v, ends + i - 1);
    return slice_make(base + from, word(v, ends + i) - from);
}

uint32_t jsonb_count(struct slice v)
{
    return word(v, 0);
}

struct slice jsonb_member(struct slice v, uint32_t i)
{
    size_t n = jsonb_count(v);
    return jsonb_kind(v) == JSON_ARRAY ? piece(v, word_at(v, 1 + n), 1, i)
                                       : piece(v, word_at(v, 1 + 2 * n) + word(v, n), 1 + n, i);
}

struct slice jsonb_key(struct slice object, uint32_t i)
{
    return piece(object, word_at(object, 1 + 2 * (size_t)jsonb_count(object)), 1, i);
}

int jsonb_key_compare(struct slice x, struct slice y)
{
    return x.len != y.len ? (x.len > y.len) - (x.len < y.len) : slice_cmp(x, y);
}

bool jsonb_find(struct slice object, struct slice key, struct slice *out)
{
    for (uint32_t low = 0, high = jsonb_count(object); low < high;) {
        uint32_t middle = low + (high - low) / 2;
        int c = jsonb_key_compare(jsonb_key(object, middle), key);
        if (c == 0) {
            *out = jsonb_member(object, middle);
            return true;
        }
        if (c < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return false;
}

/* ---- the walk ---- */

void jsonb_walk_init(struct jsonb_walk *w, struct slice v)
{
    w->root = w->value = v;
    w->kind = jsonb_kind(v);
    w->key = (struct slice){0};
    w->index = 0;
    w->is_end = false;
    w->depth = -1;
    w->known = 0;
}

static void enter(struct jsonb_walk *w, struct slice container, uint32_t next)
{
    w->open[w->depth++ % JSONB_WALK_KEPT] =
        (struct jsonb_place){(uint32_t)(container.data - w->root.data), next};
    w->known += w->known < JSONB_WALK_KEPT;
}

/* Finds the open containers anew, on the way from the root to the last value that was visited. */
static void recall(struct jsonb_walk *w)
{
    struct slice v = w->root;
    int depth = w->depth;
    for (w->depth = 0; w->depth < depth;) {
        uint32_t low = 0;
        for (uint32_t high = jsonb_count(v); high - low > 1;) {
            uint32_t middle = low + (high - low) / 2;
            *(jsonb_member(v, middle).data <= w->value.data ? &low : &high) = middle;
        }
        enter(w, v, low + 1);
        v = jsonb_member(v, low);
    }
}

/* A container is read only after it was visited: jsonb_check() relies on that. */
bool jsonb_walk_next(struct jsonb_walk *w)
{
    if (w->depth < 0) {
        w->depth = 0;
        return true;
    }
    if (!w->is_end && w->kind >= JSON_ARRAY) {
        enter(w, w->value, 0);
    }
    if (w->depth == 0) {
        return false;
    }
    if (w->known == 0) {
        recall(w);
    }
    struct jsonb_place *at = &w->open[(w->depth - 1) % JSONB_WALK_KEPT];
    struct slice around = slice_make(w->root.data + at->offset, w->root.len - at->offset);
    w->index = at->next++;
    w->is_end = w->index == jsonb_count(around);
    w->key = (struct slice){0};
    if (w->is_end) {
        w->kind = jsonb_kind(around);
        w->depth--;
        w->known--;
        return true;
    }
    if (jsonb_kind(around) == JSON_OBJECT) {
        w->key = jsonb_key(around, w->index);
    }
    w->value = jsonb_member(around, w->index);
    w->kind = jsonb_kind(w->value);
    return true;
}

/* ---- check ---- */

/* Whether n ends from word `first` on rise by at least `step`; adds the last one to *size. */
static bool ends_rise(struct slice v, size_t first, size_t n, uint64_t step, uint64_t *size)
{
    uint64_t end = 0;
    for (size_t i = 0; i < n; i++) {
        uint32_t next = word(v, first + i);
        if (next < end + step) {
            return false;
        }
        end = next;
    }
    *size += end;
    return true;
}

static bool container_is_sound(struct slice v)
{
    size_t width = v.data[0] >> 4;
    if ((width != 1 && width != 2 && width != 4) || v.len < 1 + width) {
        return false;
    }
    size_t n = jsonb_count(v), nkeys = jsonb_kind(v) == JSON_OBJECT ? n : 0;
    uint64_t size = 1 + width * (1 + nkeys + n);
    return size <= v.len && ends_rise(v, 1, nkeys, 0, &size) &&
           ends_rise(v, 1 + nkeys, n, 1, &size) && size == v.len;
}

static inline bool scalar_is_sound(struct slice v)
{
    uint8_t head = v.data[0];
    if (head == JSON_NUMBER) {
        struct datum d = jsonb_number(v);
        return numeric_check(datum_slice(&d)) && !numeric_is_nan(&d) && !numeric_is_inf(&d);
    }
    return head == JSON_STRING || (head < JSON_NUMBER && v.len == 1);
}

static bool is_container(struct slice v)
{
    return jsonb_kind(v) == JSON_ARRAY || jsonb_kind(v) == JSON_OBJECT;
}

/* Not inlined, so that the frames of the recursion do not each have room for a walk. */
static __attribute__((noinline)) bool deep_is_sound(struct slice v, int depth)
{
    struct jsonb_walk w;
    for (jsonb_walk_init(&w, v); jsonb_walk_next(&w);) {
        if (!w.is_end && !(is_container(w.value)
                               ? depth + w.depth < JSON_DEPTH_MAX && container_is_sound(w.value)
                               : scalar_is_sound(w.value))) {
            return false;
        }
    }
    return true;
}

/* Every stored value is checked when it is read. Recursion takes a third of the time of a walk, but
 * the stack has no room for all levels. */
static bool nested_is_sound(struct slice v, int depth)
{
    enum { RECURSION_MAX = 8 };
    if (depth == RECURSION_MAX) {
        return deep_is_sound(v, depth);
    }
    if (!container_is_sound(v)) {
        return false;
    }
    uint32_t n = jsonb_count(v), from = 0;
    size_t ends = jsonb_kind(v) == JSON_OBJECT ? 1 + (size_t)n : 1;
    const uint8_t *base = n > 0 ? jsonb_member(v, 0).data : NULL;
    for (uint32_t i = 0; i < n; i++) {
        uint32_t to = word(v, ends + i);
        struct slice member = slice_make(base + from, to - from);
        if (!(is_container(member) ? nested_is_sound(member, depth + 1) : scalar_is_sound(member))) {
            return false;
        }
        from = to;
    }
    return true;
}

bool jsonb_check(struct slice bytes)
{
    return bytes.len > 0 && (is_container(bytes) ? nested_is_sound(bytes, 0) : scalar_is_sound(bytes));
}

/* ---- order ---- */

uint8_t jsonb_rank(const struct jsonb_walk *w)
{
    static const uint8_t ranks[] = {
        [JSON_NULL] = 0x10, [JSON_STRING] = 0x20, [JSON_NUMBER] = 0x30, [JSON_FALSE] = 0x40,
        [JSON_TRUE] = 0x41, [JSON_ARRAY] = 0x50,  [JSON_OBJECT] = 0x60};
    /* PostgreSQL sorts a document that is an empty array before all others. */
    return w->depth == 0 && w->kind == JSON_ARRAY && jsonb_count(w->value) == 0 ? 0x08
                                                                                : ranks[w->kind];
}

int jsonb_scalar_compare(struct slice x, struct slice y)
{
    if (jsonb_kind(x) == JSON_NUMBER && jsonb_kind(y) == JSON_NUMBER) {
        struct datum a = jsonb_number(x), b = jsonb_number(y);
        return numeric_compare(&a, &b);
    }
    return slice_cmp(x, y);
}

static int visited_compare(const struct jsonb_walk *x, const struct jsonb_walk *y)
{
    int c = slice_cmp(x->key, y->key);
    c = c != 0 ? c : jsonb_rank(x) - jsonb_rank(y);
    if (c != 0) {
        return c;
    }
    if (x->kind < JSON_ARRAY) {
        return jsonb_scalar_compare(x->value, y->value);
    }
    uint32_t nx = jsonb_count(x->value), ny = jsonb_count(y->value);
    return (nx > ny) - (nx < ny);
}

int jsonb_compare(const struct datum *x, const struct datum *y)
{
    struct jsonb_walk a, b;
    int c = 0;
    jsonb_walk_init(&a, datum_slice(x));
    jsonb_walk_init(&b, datum_slice(y));
    while (c == 0 && jsonb_walk_next(&a) && jsonb_walk_next(&b)) {
        c = a.is_end ? 0 : visited_compare(&a, &b);
    }
    return (c > 0) - (c < 0);
}

uint64_t jsonb_hash(const struct datum *d)
{
    struct jsonb_walk w;
    uint64_t hash = 0;
    for (jsonb_walk_init(&w, datum_slice(d)); jsonb_walk_next(&w);) {
        hash = XXH3_64bits_withSeed(w.key.data, w.key.len, hash + w.kind);
        if (w.kind == JSON_STRING) {
            hash = XXH3_64bits_withSeed(w.value.data, w.value.len, hash);
        } else if (w.kind == JSON_NUMBER) {
            struct datum number = jsonb_number(w.value);
            hash ^= numeric_hash(&number);
        }
    }
    return hash;
}

/* ---- text ---- */

static void put_visited(const struct jsonb_walk *w, bool is_pretty, struct buf *out)
{
    if (!w->is_end && w->index > 0) {
        buf_put(out, ", ", is_pretty ? 1 : 2);
    }
    if (is_pretty && (w->depth > 0 || w->is_end)) {
        buf_printf(out, "\n%*s", 4 * w->depth, "");
    }
    if (w->key.data != NULL) {
        json_put_string(out, w->key);
        buf_put(out, ": ", 2);
    }
    if (w->kind == JSON_STRING) {
        json_put_string(out, jsonb_string(w->value));
    } else if (w->kind == JSON_NUMBER) {
        struct datum number = jsonb_number(w->value);
        numeric_format(&number, out);
    } else if (w->kind >= JSON_ARRAY) {
        buf_put_u8(out, (uint8_t)(w->kind == JSON_ARRAY ? "[]" : "{}")[w->is_end]);
    } else {
        buf_put_slice(out, slice_str(w->kind == JSON_NULL   ? "null"
                                     : w->kind == JSON_TRUE ? "true"
                                                            : "false"));
    }
}

void jsonb_format(struct slice v, struct buf *out)
{
    struct jsonb_walk w;
    for (jsonb_walk_init(&w, v); jsonb_walk_next(&w) && !stack_cuts_output(out->len);) {
        put_visited(&w, false, out);
    }
}

struct status *jsonb_pretty(struct arena *a, struct slice v, struct buf *out)
{
    struct jsonb_walk w;
    uint32_t steps = 0;
    for (jsonb_walk_init(&w, v); jsonb_walk_next(&w);) {
        put_visited(&w, true, out);
        TRY(arena_reserve(a, out->len));
        TRY(json_step(&steps));
    }
    return NULL;
}
