/* See load_samples.h. */
#include "load_samples.h"

#include "base/mem.h"

#define INDEX_HEAD_BYTES 8u /* sql/codec.h: table id | index id */
#define SIDE_PERCENT_MIN 20u
#define HOT_ROW_PERCENT 50u
#define RISING_PERCENT 60u

struct load_samples *load_samples_create(void)
{
    return MEM_NEW(struct load_samples);
}

void load_samples_destroy(struct load_samples *s)
{
    for (size_t i = 0; s != NULL && i < LOAD_SAMPLES_MAX; i++) {
        buf_deinit(&s->ring[i].key);
        buf_deinit(&s->ring[i].low);
        buf_deinit(&s->ring[i].high);
    }
    mem_free(s);
}

static void keep_key(struct buf *out, struct slice key)
{
    buf_clear(out);
    buf_put(out, key.data, key.len < LOAD_KEY_BYTES_MAX ? key.len : LOAD_KEY_BYTES_MAX);
}

void load_samples_add(struct load_samples *s, const struct load_request *request)
{
    struct load_sample *x = &s->ring[s->added++ % LOAD_SAMPLES_MAX];
    keep_key(&x->key, request->key);
    keep_key(&x->low, request->low);
    keep_key(&x->high, request->high);
    x->is_point = request->is_point && request->key.len <= LOAD_KEY_BYTES_MAX;
    x->is_write = request->is_write;
}

static uint32_t count_of(const struct load_samples *s)
{
    return s->added < LOAD_SAMPLES_MAX ? (uint32_t)s->added : LOAD_SAMPLES_MAX;
}

/* Sample 0 is the oldest. */
static const struct load_sample *sample_at(const struct load_samples *s, uint32_t i)
{
    return &s->ring[(s->added - count_of(s) + i) % LOAD_SAMPLES_MAX];
}

static struct slice key_at(const struct load_samples *s, uint32_t i)
{
    return buf_slice(&sample_at(s, i)->key);
}

struct load_border load_samples_border(const struct load_samples *s)
{
    struct load_border best = {0};
    uint32_t best_score = UINT32_MAX;
    uint32_t count = count_of(s), older = count / 2, newer = count - older;
    if (newer < LOAD_SAMPLES_MIN / 2) {
        return best;
    }
    for (uint32_t candidate = 0; candidate < older; candidate++) {
        struct slice border = key_at(s, candidate);
        uint32_t left = 0, cut = 0;
        for (uint32_t i = older; i < count; i++) {
            const struct load_sample *x = sample_at(s, i);
            left += slice_cmp(buf_slice(&x->key), border) < 0;
            cut += slice_cmp(buf_slice(&x->low), border) < 0 &&
                   slice_cmp(buf_slice(&x->high), border) >= 0;
        }
        uint32_t lesser = left < newer - left ? left : newer - left;
        uint32_t score = newer - 2 * lesser + cut;
        if (lesser * 100 >= newer * SIDE_PERCENT_MIN && score < best_score) {
            best = (struct load_border){border, cut * 100 / newer};
            best_score = score;
        }
    }
    return best;
}

static bool is_same_index(struct slice a, struct slice b)
{
    return a.len >= INDEX_HEAD_BYTES && b.len >= INDEX_HEAD_BYTES &&
           memcmp(a.data, b.data, INDEX_HEAD_BYTES) == 0;
}

/* Whether the index has older samples, and the key lies on one side of all of them. */
static bool is_beyond_older(const struct load_samples *s, struct slice key)
{
    uint32_t all = 0, below = 0, above = 0;
    for (uint32_t i = 0; i < count_of(s) / 2; i++) {
        if (is_same_index(key_at(s, i), key)) {
            int order = slice_cmp(key_at(s, i), key);
            all++;
            below += order < 0;
            above += order > 0;
        }
    }
    return all > 0 && (below == all || above == all);
}

Sherd__V1__HotSpotKind load_samples_hot_spot(const struct load_samples *s, struct slice *out_key)
{
    uint32_t count = count_of(s), older = count / 2, newer = count - older;
    for (uint32_t i = older; count >= LOAD_SAMPLES_MIN && i < count; i++) {
        uint32_t same = 0;
        for (uint32_t k = 0; k < count; k++) {
            same += sample_at(s, k)->is_point && slice_eq(key_at(s, k), key_at(s, i));
        }
        if (same * 100 >= count * HOT_ROW_PERCENT) {
            *out_key = key_at(s, i);
            return SHERD__V1__HOT_SPOT_KIND__HOT_SPOT_ROW;
        }
    }
    uint32_t rising = 0;
    for (uint32_t i = older; count >= LOAD_SAMPLES_MIN && i < count; i++) {
        if (sample_at(s, i)->is_write && is_beyond_older(s, key_at(s, i)) &&
            ++rising * 100 >= newer * RISING_PERCENT) {
            *out_key = key_at(s, i);
            return SHERD__V1__HOT_SPOT_KIND__HOT_SPOT_RISING_KEY;
        }
    }
    return SHERD__V1__HOT_SPOT_KIND__HOT_SPOT_NONE;
}
