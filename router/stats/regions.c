/*
 * Every node has the published statistics. So those of a table whose rule keeps its rows off some node
 * have only counts, and no values. If the rule or the node comes later, a review removes the values.
 * A loop within the regions that plans for such a table takes a sample of its own, which has the values.
 */
#include "known.h"

#include "base/scoped.h"
#include "base/turn.h"
#include "catalog/extensions/cron_members.h"
#include "catalog/partition.h"
#include "catalog/placement/placement_rule.h"
#include "metadata/large_catalog.h"
#include "metadata/placement_survey.h"
#include "metadata/site.h"
#include "schema/change.h"

static bool are_global(const struct catalog *c, uint32_t database_id, struct arena *a)
{
    static const char name[] = "sherd.global_statistics";
    const char *value = cron_stored_setting(c, database_id, name);
    value = value != NULL ? value : cron_stored_setting(c, 0, name);
    struct datum is_on = DATUM_NULL;
    return value != NULL &&
           !status_consume(type_input(a, NULL, TYPE_BOOL, -1, slice_str(value), &is_on)) &&
           is_on.i != 0;
}

bool stats_are_confined(struct router *r, const struct catalog *c, const Sherd__V1__TableDesc *t)
{
    SCOPED_ARENA(a);
    int count = 0;
    const Sherd__V1__TableDesc **family = partition_family(c, a, t, &count);
    for (int i = 0; i < count; i++) {
        struct placement_rule rule = table_placement_rule(c, family[i]);
        if (placement_excludes_a_node(r->meta, &rule)) {
            return !are_global(c, t->database_id, a);
        }
    }
    return false;
}

bool stats_are_confined_here(struct router *r, const Sherd__V1__TableDesc *t)
{
    SCOPED_ARENA(a);
    SCOPED_CATALOG(c, r);
    const char *locality = r->config->locality != NULL ? r->config->locality : "";
    int count = 0;
    const Sherd__V1__TableDesc **family = partition_family(c, a, t, &count);
    for (int i = 0; i < count; i++) {
        struct placement_rule rule = table_placement_rule(c, family[i]);
        if (!placement_allows_replica(&rule, locality)) {
            return false;
        }
    }
    return stats_are_confined(r, c, t);
}

static struct status *remove_rows(struct arena *a, ProtobufCBinaryData *io_batch)
{
    SCOPED_BUF(bytes);
    struct batch *values = NULL;
    TRY(batch_decode(a, pb_slice(*io_batch), &values));
    batch_encode(&bytes, batch_create(a, values->ncols, values->types, 1));
    *io_batch = (ProtobufCBinaryData){bytes.len, (uint8_t *)arena_copy(a, buf_slice(&bytes)).data};
    return NULL;
}

struct status *stats_remove_values(struct arena *a, struct slice *io_bytes)
{
    void *message = NULL;
    TRY(pb_unpack(&sherd__v1__table_stats__descriptor, a, *io_bytes, &message));
    Sherd__V1__TableStats *m = message;
    for (size_t i = 0; i < m->n_columns; i++) {
        m->columns[i]->n_shares = 0;
        TRY(remove_rows(a, &m->columns[i]->values));
    }
    m->n_groups = 0; /* Their estimates rest on a sample of rows. */
    *io_bytes = pb_pack_in(m, a);
    return NULL;
}

static struct status *review_table(struct fiber *f, struct router *r, uint32_t id)
{
    SCOPED_ARENA(a);
    SCOPED_CATALOG(c, r);
    const Sherd__V1__TableDesc *t = catalog_table_briefly(c, id, a);
    struct slice key = meta_key_in(a, STATS_PREFIX, id, 4), stored;
    uint64_t revision = 0;
    if (t == NULL || !stats_are_confined(r, c, t) || !meta_get(r->meta, key, &stored, &revision)) {
        return NULL;
    }
    struct slice bare = stored;
    TRY(stats_remove_values(a, &bare));
    if (slice_eq(bare, stored)) {
        return NULL;
    }
    struct change change;
    change_init(&change, a);
    change_compare(&change, key, revision);
    change_put(&change, key, bare);
    /* A standby accepts only changes that compare its record. This one is right in any role. */
    struct slice site = meta_key_in(a, META_PREFIX_SITE, SITE_JOB_ID, 8);
    if (meta_get(r->meta, site, NULL, &revision)) {
        change_compare(&change, site, revision);
    }
    bool is_done = false;
    TRY(meta_txn(f, r->meta, &change.txn, &is_done, NULL));
    if (!is_done) {
        automatic_review_soon(r->stats);
    }
    return NULL;
}

static bool list_table(void *ids, struct slice key, struct slice value, uint64_t revision)
{
    (void)value;
    (void)revision;
    buf_put(ids, key.data + key.len - 4, 4);
    return true;
}

struct status *stats_review(struct fiber *f, struct router *r)
{
    SCOPED_BUF(ids);
    meta_scan(r->meta, slice_str(STATS_PREFIX), list_table, &ids);
    for (size_t at = 0; at < ids.len; at += 4) {
        TRY(review_table(f, r, get_u32(ids.data + at)));
        TRY(turn_share(f));
    }
    return NULL;
}
