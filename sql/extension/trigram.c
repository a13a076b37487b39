/* pg_trgm: how alike two texts are, by the share of trigrams that both have. */
#include "trigram.h"

#include "functions/funcs.h"
#include "../search/letters.h"
#include "base/scoped.h"
#include "base/turn.h"
#include "sql/array.h"
#include "sql/search.h"

#include <stdlib.h>

enum { STEPS_A_LOOK = 4096, FUNC_ID_SET_CONFIG = 2078 };

/* ---- taking a text apart ---- */

static uint32_t pack(const uint32_t c[3])
{
    if ((c[0] | c[1] | c[2]) < 0x80) {
        return c[0] << 16 | c[1] << 8 | c[2];
    }
    uint8_t space[16];
    struct buf text = {space, 0, sizeof(space)};
    for (int i = 0; i < 3; i++) {
        utf8_encode(&text, c[i]);
    }
    return __builtin_bswap32(letters_checksum(buf_slice(&text))) >> 8;
}

struct status *trigrams_add(struct arena *a, struct slice text, bool is_left_open,
                            bool is_right_open, struct trigrams *out)
{
    uint32_t last[3] = {0, is_left_open ? 0 : ' ', is_left_open ? 0 : ' '}; /* 0: not known */
    size_t end = text.len + !is_right_open, len, steps = 0;
    for (size_t at = 0; at < end; at += len) {
        len = 1;
        uint32_t c = at < text.len ? utf8_decode(text.data + at, text.len - at, &len) : ' ';
        last[0] = last[1];
        last[1] = last[2];
        last[2] = letter_is_alnum(c) ? letter_lower(c) : ' ';
        if (last[0] != 0 && (last[1] != ' ' || last[2] != ' ')) {
            TRY(ARENA_ROOM(a, out));
            out->v[out->n++] = (struct trigram){pack(last), last[1] == ' ', last[2] == ' '};
        }
        if (last[2] == ' ') {
            last[1] = ' ';
        }
        if (++steps % STEPS_A_LOOK == 0) {
            TRY(turn_share_here());
        }
    }
    return NULL;
}

/* As signed bytes: the order that show_trgm() has in PostgreSQL. */
static uint32_t sort_key(const struct trigram *t)
{
    return t->bytes ^ 0x808080;
}

static int by_bytes(const void *x, const void *y)
{
    return (int)sort_key(x) - (int)sort_key(y);
}

/* Of a long text most are repeats: without them the sort is short. */
static void drop_repeats(struct trigrams *t)
{
    SCOPED_ARENA(a);
    uint8_t *seen = arena_zalloc(a, (1 << 24) / 8);
    int kept = 0;
    for (int i = 0; i < t->n; i++) {
        uint32_t b = t->v[i].bytes;
        if ((seen[b / 8] >> (b % 8) & 1) == 0) {
            seen[b / 8] |= (uint8_t)(1 << (b % 8));
            t->v[kept++] = t->v[i];
        }
    }
    t->n = kept;
}

void trigrams_unique(struct trigrams *t)
{
    if (t->n < 2) {
        return;
    }
    if (t->n > 4 * STEPS_A_LOOK) {
        drop_repeats(t);
    }
    qsort(t->v, (size_t)t->n, sizeof(*t->v), by_bytes);
    int kept = 1;
    for (int i = 1; i < t->n; i++) {
        if (t->v[i].bytes != t->v[kept - 1].bytes) {
            t->v[kept++] = t->v[i];
        }
    }
    t->n = kept;
}

static struct status *set_of(struct arena *a, const struct datum *text, struct trigrams *out)
{
    *out = (struct trigrams){0};
    TRY(trigrams_add(a, datum_slice(text), false, false, out));
    trigrams_unique(out);
    return NULL;
}

static const struct trigram *find(const struct trigrams *set, const struct trigram *t)
{
    return bsearch(t, set->v, (size_t)set->n, sizeof(*t), by_bytes);
}

FUNC(fn_show_trgm)
{
    SCOPED_ARENA(a);
    struct trigrams set;
    TRY(set_of(a, &args[0], &set));
    TRY(arena_reserve(a, (size_t)set.n * 48));
    struct datum *texts = ARENA_ARRAY(a, struct datum, set.n + 1);
    for (int i = 0; i < set.n; i++) {
        uint8_t b[4];
        bool is_plain = true;
        set_u32(b, set.v[i].bytes);
        for (int k = 1; k < 4; k++) {
            is_plain &= b[k] == ' ' || (b[k] < 0x80 && letter_is_alnum(b[k]));
        }
        texts[i] = datum_bytes(is_plain ? arena_copy(a, slice_make(b + 1, 3))
                                        : slice_str(arena_printf(a, "0x%06x", set.v[i].bytes)));
    }
    *out = array_build(ctx->arena, TYPE_TEXT, texts, set.n);
    return NULL;
}

/* ---- similarity ---- */

struct extent { /* a run of the text's trigrams */
    int from;
    int distinct;
    int shared; /* of those, with the pattern */
};

static float score(struct extent e, int wanted)
{
    return (float)e.shared / (float)(wanted + e.distinct - e.shared);
}

struct scan {
    struct trigrams text; /* in its order; `bytes` is the index into the two below */
    bool *is_wanted;
    int *latest; /* where each was seen last, from 1 on */
    int wanted;
    bool is_strict; /* extents are whole words */
};

/* The best of the extents that end at `to` and begin no earlier than e. */
static struct extent shortened(const struct scan *s, struct extent e, int to)
{
    struct extent best = e;
    for (; e.from <= to; e.from++) {
        const struct trigram *t = &s->text.v[e.from];
        if ((!s->is_strict || t->begins_word) && score(e, s->wanted) > score(best, s->wanted)) {
            best = e;
        }
        if (s->latest[t->bytes] == e.from + 1) {
            e.distinct--;
            e.shared -= s->is_wanted[t->bytes];
        }
    }
    return best;
}

/* One pass: the extent grows at its end, and gives up its beginning whenever that pays. */
static struct status *best_extent(struct scan *s, float *out)
{
    struct extent e = {0};
    int steps = 0;
    for (int i = 0; i < s->text.n && *out < 1; i++) {
        const struct trigram *t = &s->text.v[i];
        if (!s->is_strict && e.shared == 0 && !s->is_wanted[t->bytes]) {
            e.from = i + 1;
            continue;
        }
        if (s->latest[t->bytes] <= e.from) {
            e.distinct++;
            e.shared += s->is_wanted[t->bytes];
        }
        s->latest[t->bytes] = i + 1;
        if (e.shared > 0 && (s->is_strict ? t->ends_word : s->is_wanted[t->bytes])) {
            steps += i - e.from;
            e = shortened(s, e, i);
            *out = score(e, s->wanted) > *out ? score(e, s->wanted) : *out;
        }
        if (++steps > STEPS_A_LOOK) {
            steps = 0;
            TRY(turn_share_here());
        }
    }
    return NULL;
}

static struct status *similarity(enum similarity kind, const struct datum *pattern,
                                 const struct datum *text, float *out)
{
    SCOPED_ARENA(a);
    struct trigrams wanted, given;
    TRY(set_of(a, pattern, &wanted));
    TRY(set_of(a, text, &given));
    *out = 0;
    if (wanted.n == 0 || given.n == 0) {
        return NULL;
    }
    struct extent whole = {.distinct = given.n};
    struct scan s = {.is_wanted = ARENA_ARRAY(a, bool, given.n),
                     .wanted = wanted.n,
                     .is_strict = kind == SIMILARITY_STRICT_WORD};
    for (int i = 0; i < given.n; i++) {
        s.is_wanted[i] = find(&wanted, &given.v[i]) != NULL;
        whole.shared += s.is_wanted[i];
    }
    if (kind == SIMILARITY_WHOLE || whole.shared == 0) {
        *out = score(whole, wanted.n);
        return NULL;
    }
    s.latest = ARENA_ARRAY(a, int, given.n);
    TRY(trigrams_add(a, datum_slice(text), false, false, &s.text));
    for (int i = 0; i < s.text.n; i++) {
        s.text.v[i].bytes = (uint32_t)(find(&given, &s.text.v[i]) - given.v);
        if ((i + 1) % STEPS_A_LOOK == 0) {
            TRY(turn_share_here());
        }
    }
    return best_extent(&s, out);
}

/* pattern: which of the two arguments is looked for in the other. */
#define MEASURE(name, kind, pattern, result)                                                       \
    FUNC(name)                                                                                     \
    {                                                                                              \
        float alike;                                                                               \
        TRY(similarity(kind, &args[pattern], &args[1 - (pattern)], &alike));                       \
        *out = result(kind);                                                                       \
        return NULL;                                                                               \
    }
#define VALUE(kind) datum_float((double)alike)
#define DISTANCE(kind) datum_float((double)(1 - alike))
#define IS_ENOUGH(kind) datum_bool((double)alike >= search_settings(ctx->io)->thresholds[kind])

MEASURE(fn_similarity, SIMILARITY_WHOLE, 0, VALUE)
MEASURE(fn_similar, SIMILARITY_WHOLE, 0, IS_ENOUGH)
MEASURE(fn_similarity_distance, SIMILARITY_WHOLE, 0, DISTANCE)
MEASURE(fn_word_similarity, SIMILARITY_WORD, 0, VALUE)
MEASURE(fn_word_in, SIMILARITY_WORD, 0, IS_ENOUGH)
MEASURE(fn_word_has, SIMILARITY_WORD, 1, IS_ENOUGH)
MEASURE(fn_word_in_distance, SIMILARITY_WORD, 0, DISTANCE)
MEASURE(fn_word_has_distance, SIMILARITY_WORD, 1, DISTANCE)
MEASURE(fn_strict_word_similarity, SIMILARITY_STRICT_WORD, 0, VALUE)
MEASURE(fn_strict_word_in, SIMILARITY_STRICT_WORD, 0, IS_ENOUGH)
MEASURE(fn_strict_word_has, SIMILARITY_STRICT_WORD, 1, IS_ENOUGH)
MEASURE(fn_strict_word_in_distance, SIMILARITY_STRICT_WORD, 0, DISTANCE)
MEASURE(fn_strict_word_has_distance, SIMILARITY_STRICT_WORD, 1, DISTANCE)

/* ---- the threshold of % ---- */

FUNC(fn_show_limit)
{
    *out = datum_float((double)(float)search_settings(ctx->io)->thresholds[SIMILARITY_WHOLE]);
    return NULL;
}

FUNC(fn_set_limit)
{
    SCOPED_BUF(text);
    if (ctx->session_call == NULL) {
        return status_new(UNSUPPORTED, "set_limit() cannot be used in this place");
    }
    type_output(NULL, TYPE_FLOAT4, &args[0], &text);
    struct datum set[] = {datum_bytes(slice_str("pg_trgm.similarity_threshold")),
                          datum_bytes(buf_slice(&text)), datum_bool(false)};
    TRY(ctx->session_call(ctx->ctx, func_by_id(FUNC_ID_SET_CONFIG), set, 3, ctx->arena, out));
    *out = args[0];
    return NULL;
}
