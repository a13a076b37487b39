/* See tail.h. */
#include "tail.h"

#define HALF_LIFE_NS UINT64_C(20000000000)
#define KNOWN_FROM 100   /* usual statements */
#define SLOW_SHARE 0.008 /* that the rate settles at */
#define RISE 0.1         /* at one judgement, without a slow one */
#define FALL 0.5

static int bucket_of(uint64_t us)
{
    int shift = us < 8 ? 0 : 60 - __builtin_clzll(us), bucket = 8 * shift + (int)(us >> shift & 15);
    return bucket < TAIL_BUCKETS ? bucket : TAIL_BUCKETS - 1;
}

static uint64_t end_of(int bucket)
{
    return bucket < 8 ? (uint64_t)bucket + 1 : (uint64_t)(9 + bucket % 8) << (bucket / 8 - 1);
}

void tail_note(struct tail *t, uint64_t now_ns, uint64_t took_us, bool is_usual)
{
    t->count++;
    t->slow_count += t->slow_us != 0 && took_us > t->slow_us;
    if (!is_usual) {
        return;
    }
    if (now_ns - t->halved_ns >= HALF_LIFE_NS) {
        t->halved_ns = now_ns;
        for (int i = 0; i < TAIL_BUCKETS; i++) {
            t->usual[i] /= 2;
        }
    }
    t->usual[bucket_of(took_us)]++;
}

static uint64_t slow_from(const struct tail *t)
{
    uint64_t all = 0, above = 0;
    for (int i = 0; i < TAIL_BUCKETS; i++) {
        all += t->usual[i];
    }
    for (int i = TAIL_BUCKETS - 1; all >= KNOWN_FROM; i--) {
        above += t->usual[i];
        if (above * 100 > all) {
            return end_of(i) * 8 / 7; /* half a bucket is the rest of the fifth */
        }
    }
    return 0;
}

uint32_t tail_judge(struct tail *t, uint32_t rate_kb, uint64_t *out_count)
{
    double due = (double)t->count * SLOW_SHARE;
    double factor = 1 + RISE * (due - (double)t->slow_count) / (due > 1 ? due : 1);
    double rate = t->slow_us == 0 ? 0 : rate_kb * (factor > FALL ? factor : FALL);
    *out_count = t->count;
    t->count = t->slow_count = 0;
    t->slow_us = slow_from(t);
    return tail_rate((uint32_t)rate);
}
