/* See metadata/table_ids.h. */
#include "metadata/table_ids.h"

#include "base/scoped.h"
#include "client_impl.h"
#include "keys.h"

#include "sherd/v1/archive.pb-c.h"

#define PREFIX_ARCHIVE_JOB "archive/job/"
#define PREFIX_SUBSCRIPTION "subscription/"

uint64_t meta_complete_revision(const struct meta_client *c)
{
    return c->complete;
}

bool meta_has_table(struct meta_client *c, uint32_t id)
{
    SCOPED_BUF(key);
    meta_key(&key, META_PREFIX_TABLE, id, 4);
    return meta_get(c, buf_slice(&key), NULL, NULL);
}

struct status *meta_table_version(struct meta_client *c, uint32_t id, uint64_t *out_version)
{
    SCOPED_ARENA(a);
    struct slice value;
    void *message = NULL;
    if (meta_get(c, meta_key_in(a, META_PREFIX_TABLE, id, 4), &value, NULL)) {
        TRY(pb_unpack(&sherd__v1__table_desc__descriptor, a, value, &message));
    }
    *out_version = message != NULL ? ((const Sherd__V1__TableDesc *)message)->version : 0;
    return NULL;
}

struct reserved_ids {
    void (*fn)(void *ctx, uint32_t id);
    void *ctx;
    struct status *error;
};

static bool see_restore(void *ctx, struct slice key, struct slice value, uint64_t revision)
{
    (void)key;
    (void)revision;
    struct reserved_ids *ids = ctx;
    enum {
        FIELD_IDS = 3
    }; /* Only this field of the RestorePlan is read, since the rest may be huge. */
    struct reader plan;
    struct reader pairs;
    struct slice bytes;
    uint64_t field = 0;
    for (reader_init(&plan, value); ids->error == NULL && pb_next_bytes(&plan, &field, &bytes);) {
        if (field != FIELD_IDS) {
            continue;
        }
        for (reader_init(&pairs, bytes); reader_ok(&pairs) && reader_left(&pairs) > 0;) {
            (void)read_varint(&pairs);
            ids->fn(ids->ctx, (uint32_t)read_varint(&pairs));
        }
        ids->error = reader_finish(&pairs, "the ids of a restore");
    }
    ids->error = ids->error != NULL ? ids->error : reader_finish(&plan, "the plan of a restore");
    return ids->error == NULL;
}

static bool see_job(void *ctx, struct slice key, struct slice value, uint64_t revision)
{
    (void)key;
    (void)revision;
    struct reserved_ids *ids = ctx;
    SCOPED_ARENA(a);
    void *message = NULL;
    ids->error = pb_unpack(&sherd__v1__archive_job__descriptor, a, value, &message);
    const Sherd__V1__ArchiveJob *job = message;
    if (ids->error == NULL && job->move != NULL) {
        ids->fn(ids->ctx, job->move->fence_id);
    }
    return ids->error == NULL;
}

/* Its key ends with its id, which is also that of its progress table. */
static bool see_subscription(void *ctx, struct slice key, struct slice value, uint64_t revision)
{
    (void)value;
    (void)revision;
    struct reserved_ids *ids = ctx;
    ids->fn(ids->ctx, get_u32((const uint8_t *)key.data + key.len - sizeof(uint32_t)));
    return true;
}

struct status *meta_each_reserved_id(struct meta_client *c, void (*fn)(void *ctx, uint32_t id),
                                     void *ctx)
{
    struct reserved_ids ids = {.fn = fn, .ctx = ctx};
    meta_scan(c, slice_str(PREFIX_SUBSCRIPTION), see_subscription, &ids);
    meta_scan(c, slice_str(META_PREFIX_RESTORE), see_restore, &ids);
    TRY(ids.error);
    meta_scan(c, slice_str(PREFIX_ARCHIVE_JOB), see_job, &ids);
    return ids.error;
}
