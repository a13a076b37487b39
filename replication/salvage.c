/* See replication/salvage.h. */
#include "replication/salvage.h"

#include "group_impl.h"

#include "base/scoped.h"

enum { APPLIED_KEY_MAX = 24 };

static void note_group(void *ids, uint64_t group, unsigned home, struct slice leftovers)
{
    (void)home;
    if (leftovers.len == 0) {
        buf_put_u64(ids, group);
    }
}

struct status *salvage_read_log(struct store *log, struct arena *a, uint64_t **out_groups,
                                size_t *out_count)
{
    SCOPED_BUF(ids);
    TRY(log_read_homes(log, note_group, &ids));
    *out_count = ids.len / sizeof(uint64_t);
    *out_groups = ARENA_ARRAY(a, uint64_t, *out_count + 1);
    for (size_t i = 0; i < *out_count; i++) {
        struct log_image image = {0};
        (*out_groups)[i] = get_u64(ids.data + i * sizeof(uint64_t));
        TRY(log_read_group(log, (*out_groups)[i], &image));
        log_image_deinit(&image);
    }
    return NULL;
}

struct status *salvage_log_fits(struct store *log, struct store *state, uint64_t group_id,
                                bool *out_fits)
{
    SCOPED_BUF(value);
    uint8_t key[APPLIED_KEY_MAX] = {0};
    size_t len = 0;
    bool is_found = false;
    host_applied_key(key, &len, group_id);
    TRY(store_get(state, NULL, slice_make(key, len), &value, &is_found));
    uint64_t applied = is_found && value.len == sizeof(applied) ? get_u64(value.data) : 0;
    struct log_image image = {0};
    TRY(log_read_group(log, group_id, &image));
    *out_fits = image.exists && (image.has_mark || (applied >= image.snapshot.index &&
                                                    applied < image.first_index + image.count));
    log_image_deinit(&image);
    return NULL;
}

/* LEFTOVER records stay, since they are about other stores. */
static struct status *delete_log(struct store *log, uint64_t group_id)
{
    uint8_t start[LOG_KEY_SIZE] = {0}, end[LOG_KEY_SIZE] = {0};
    log_key(start, group_id, LOG_REC_META, 0);
    log_key(end, group_id, LOG_REC_LEFTOVER, 0);
    struct store_batch *batch = store_batch_create(log);
    struct store_iter *it = store_iter_create(log, NULL);
    for (store_iter_seek(it, slice_make(start, sizeof(start)));
         store_iter_valid(it) && slice_cmp(store_iter_key(it), slice_make(end, sizeof(end))) < 0;
         store_iter_next(it)) {
        store_batch_delete(batch, store_iter_key(it));
    }
    struct status *st = store_iter_close(it, NULL);
    if (st == NULL) {
        st = store_write(log, batch, true);
    }
    store_batch_destroy(batch);
    return st;
}

struct status *salvage_drop_log(struct store *log, uint64_t group_id)
{
    struct log_image image = {0};
    TRY(log_read_record(log, group_id, LOG_REC_MARK, &image));
    bool is_installing = image.has_mark;
    log_image_deinit(&image);
    return is_installing ? NULL : delete_log(log, group_id);
}

static struct status *write_applied(struct store *state, uint64_t group_id, uint64_t index)
{
    uint8_t key[APPLIED_KEY_MAX] = {0}, value[sizeof(index)] = {0};
    size_t len = 0;
    host_applied_key(key, &len, group_id);
    set_u64(value, index);
    struct store_batch *batch = store_batch_create(state);
    store_batch_put(batch, slice_make(key, len), slice_make(value, sizeof(value)));
    struct status *st = store_write(state, batch, false);
    store_batch_destroy(batch);
    return st;
}

struct status *salvage_restart_log(struct store *log, struct store *state,
                                   const struct salvaged_group *g)
{
    struct log_snapshot snapshot = {.index = g->wall_ms,
                                    .term = g->wall_ms / 1000,
                                    .conf_index = g->wall_ms,
                                    .conf = {1, {{g->replica_id, g->node_id, RAFT_VOTER}}}};
    TRY(write_applied(state, g->group_id, snapshot.index));
    TRY(delete_log(log, g->group_id));
    SCOPED_BUF(record);
    struct store_batch *batch = store_batch_create(log);
    log_record_start(&record, g->group_id, LOG_REC_META, 0);
    buf_put_u64(&record, snapshot.term);
    buf_put_u64(&record, 0);
    buf_put_u64(&record, g->replica_id);
    log_record_put(&record, batch);
    log_record_start(&record, g->group_id, LOG_REC_SNAPSHOT, 0);
    log_snapshot_encode(&record, &snapshot);
    log_record_put(&record, batch);
    if (g->home != 0) {
        log_record_start(&record, g->group_id, LOG_REC_HOME, 0);
        buf_put_u8(&record, (uint8_t)g->home);
        buf_put_u8(&record, false);
        log_record_put(&record, batch);
    }
    struct status *st = store_write(log, batch, true);
    store_batch_destroy(batch);
    return st;
}
