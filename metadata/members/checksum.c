/* See checksum.h. */
#include "checksum.h"

#include "base/mem.h"
#include "base/turn.h"
#include "metadata/replica_check.h"

#include <xxhash.h>

#define STEP(x) SHERD__V1__CHECKSUM_STEP__CHECKSUM_STEP_##x

enum { STEP_BYTES = 16 << 20 };

struct meta_checksum {
    struct list link; /* meta_server.checksums, except while a thread hashes the map */
    uint64_t check_id, asked_ns;
    uint64_t index; /* of the marker, once it is applied */
    struct omap map;
    struct slice next_key; /* borrowed from the map */
    uint64_t until_bytes;
    bool is_complete;
    Sherd__V1__ChecksumPart sum;
};

static void end_check(struct meta_checksum *x)
{
    omap_deinit(&x->map);
    mem_free(x);
}

void meta_checksum_forget(struct meta_server *s)
{
    while (!list_is_empty(&s->checksums)) {
        end_check(LIST_ITEM(list_pop_front(&s->checksums), struct meta_checksum, link));
    }
}

void meta_checksum_after_entry(struct meta_fsm *fsm, uint64_t index)
{
    struct meta_server *s = CONTAINER_OF(fsm, struct meta_server, fsm);
    for (struct list *it = s->checksums.next; it != &s->checksums;) {
        struct meta_checksum *x = LIST_ITEM(it, struct meta_checksum, link);
        it = it->next;
        if (loop_now_ns(s->loop) > x->asked_ns + ms_to_ns(CHECKSUM_ABANDONED_MS)) {
            list_unlink(&x->link);
            end_check(x);
        } else if (x->index == 0 && meta_fsm_request(fsm, x->check_id) != 0) {
            x->index = index;
            omap_copy(&x->map, &fsm->map);
        }
    }
}

static bool hash_entry(void *ctx, struct omap_entry *e)
{
    struct meta_checksum *x = ctx;
    if (x->sum.bytes >= x->until_bytes) {
        x->next_key = omap_entry_key(e);
        return false;
    }
    uint64_t seed = XXH3_64bits_withSeed(e->bytes, e->key_len, x->sum.checksum + e->mod_revision);
    x->sum.checksum = XXH3_64bits_withSeed(omap_entry_value(e).data, e->value_len, seed);
    x->sum.keys++;
    x->sum.bytes += e->key_len + e->value_len;
    return true;
}

static void hash_step(void *arg)
{
    struct meta_checksum *x = arg;
    x->until_bytes = x->sum.bytes + STEP_BYTES;
    x->is_complete = omap_scan(&x->map, x->next_key, hash_entry, x);
}

static struct status *list_voters(struct fiber *f, struct meta_server *s, struct arena *a,
                                  Sherd__V1__ChecksumReply *reply)
{
    TRY(meta_serving(f, s));
    struct group_replica members[GROUP_REPLICAS_MAX];
    size_t count = group_config(s->group, members, GROUP_REPLICAS_MAX);
    reply->voters = ARENA_ARRAY(a, uint64_t, GROUP_REPLICAS_MAX);
    for (size_t i = 0; i < count && i < GROUP_REPLICAS_MAX; i++) {
        if (members[i].is_voter) {
            reply->voters[reply->n_voters++] = members[i].node_id;
        }
    }
    return NULL;
}

static void prepare(struct meta_server *s, uint64_t check_id)
{
    struct meta_checksum *x = MEM_NEW(struct meta_checksum);
    x->check_id = check_id;
    x->asked_ns = loop_now_ns(s->loop);
    x->next_key = slice_str("");
    sherd__v1__checksum_part__init(&x->sum);
    list_push_back(&s->checksums, &x->link);
}

static struct status *add_marker(struct meta_batch *b, void *check_id)
{
    meta_batch_done(b, *(const uint64_t *)check_id);
    return NULL;
}

static struct meta_checksum *take_check(struct meta_server *s, uint64_t check_id)
{
    LIST_FOREACH(it, &s->checksums)
    {
        struct meta_checksum *x = LIST_ITEM(it, struct meta_checksum, link);
        if (x->check_id == check_id) {
            list_unlink(&x->link);
            return x;
        }
    }
    return NULL;
}

static struct status *collect(struct fiber *f, struct meta_server *s, uint64_t check_id,
                              struct arena *a, Sherd__V1__ChecksumReply *reply)
{
    struct meta_checksum *x = take_check(s, check_id);
    if (x == NULL) {
        return status_new(NOT_FOUND, "it has restarted, or was replaced during the check");
    }
    reply->index = x->index;
    if (x->index != 0) {
        turn_on_thread(f, hash_step, x);
    }
    if (!x->is_complete) {
        x->asked_ns = loop_now_ns(s->loop);
        list_push_back(&s->checksums, &x->link);
        return NULL;
    }
    reply->parts = ARENA_ARRAY(a, Sherd__V1__ChecksumPart *, CHECKSUM_PARTS);
    for (; reply->n_parts < CHECKSUM_PARTS; reply->n_parts++) {
        reply->parts[reply->n_parts] = ARENA_NEW(a, Sherd__V1__ChecksumPart);
        sherd__v1__checksum_part__init(reply->parts[reply->n_parts]);
    }
    *reply->parts[CHECKSUM_ROWS] = x->sum;
    end_check(x);
    return NULL;
}

struct status *meta_handle_checksum(struct fiber *f, struct rpc_context *ctx, const void *request,
                                    void **out_reply, struct meta_server *s)
{
    const Sherd__V1__ChecksumRequest *q = request;
    uint64_t check_id = q->check_id;
    Sherd__V1__ChecksumReply *reply = *out_reply = ARENA_NEW(ctx->arena, Sherd__V1__ChecksumReply);
    sherd__v1__checksum_reply__init(reply);
    switch (q->step) {
    case STEP(NONE):
        return list_voters(f, s, ctx->arena, reply);
    case STEP(PREPARE):
        prepare(s, check_id);
        return NULL;
    case STEP(MARK):
        return meta_decide(f, s, add_marker, &check_id);
    case STEP(COLLECT):
        return collect(f, s, check_id, ctx->arena, reply);
    default:
        return status_new(INVALID, "unknown step %d of a checksum", (int)q->step);
    }
}
