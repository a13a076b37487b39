/* See holds.h. */
#include "holds.h"

#include "api/timestamps.h"
#include "base/buggify.h"
#include "ddl/ddl.h"
#include "metadata/bases.h"
#include "metadata/cluster_time.h"
#include "metadata/uncataloged.h"

#include <inttypes.h>

void hold_put(struct ddl *d, uint64_t id, uint64_t ts)
{
    ddl_put_bytes(d, key_id8(d, META_PREFIX_HOLD, id), key_id8(d, "", ts));
}

void hold_release(struct ddl *d, uint64_t id)
{
    ddl_delete(d, key_id8(d, META_PREFIX_HOLD, id));
}

static void compare_standing(struct ddl *d)
{
    uint64_t revision = 0;
    (void)meta_get(d->router->meta, slice_str(META_KEY_STANDING), NULL, &revision);
    ddl_compare_revision(d, slice_str(META_KEY_STANDING), revision);
}

bool hold_may_go_back(struct ddl *d, uint64_t ts)
{
    if (meta_standing_hold(d->router->meta) > ts) {
        return false;
    }
    compare_standing(d);
    return true;
}

static struct status *too_old(uint64_t oldest, uint64_t now)
{
    struct status *st =
        status_sql(INVALID, "72000", "the history does not reach back to that time");
    return status_detail(st, "The oldest time at which a branch can begin is %" PRId64 " s ago.",
                         oldest < now ? tso_wall_ms(now - oldest) / 1000 : 0);
}

struct status *hold_take(struct ddl *d, uint64_t id, uint64_t ts, uint32_t database_id)
{
    struct meta_client *meta = d->router->meta;
    struct slice database = key_id4(d, "db/", database_id);
    uint64_t database_revision = 0;
    if (!meta_get(meta, database, NULL, NULL)) {
        database = key_id4(d, META_PREFIX_KEPT_DATABASE, database_id);
    }
    if (!meta_get(meta, database, NULL, &database_revision)) {
        return status_new(CONFLICT, "the template has been dropped");
    }
    uint64_t standing = meta_standing_hold(meta) != NO_HOLD ? meta_standing_hold(meta) : id;
    uint64_t ttl = tso_of_wall((int64_t)d->router->config->gc_ttl_s * 1000);
    if (ts < meta_aged(meta, (uint64_t)tso_wall_ms(ttl)) && standing + ttl <= id &&
        !bug_on(BUG_BRANCH_BELOW_HOLD)) {
        return status_hint(too_old(id - ttl, id), "See storage.gc_ttl.");
    }
    if (ts < standing && !bug_on(BUG_BRANCH_BELOW_HOLD)) {
        return status_hint(
            too_old(standing, id),
            "The history ends at storage.gc_ttl, or sooner after VACUUM FULL, a lack of "
            "disk space, an upgrade, a rescue, a promotion or very many schema changes.");
    }
    compare_standing(d);
    ddl_compare_revision(d, database, database_revision);
    hold_put(d, id, ts);
    return NULL;
}

struct status *hold_check_table(struct router *r, const Sherd__V1__TableDesc *t, uint64_t ts)
{
    if (meta_early_watermark(r->meta, t->id) <= ts &&
        meta_early_watermark(r->meta, t->colocate_with != 0 ? t->colocate_with : t->id) <= ts) {
        return NULL;
    }
    return status_hint(
        status_sql(INVALID, "72000", "the history of table \"%s\" does not reach back to that time",
                   t->name),
        "It has a shorter gc_ttl than the cluster, or shares a shard with such a table.");
}

uint64_t archive_oldest_hold(struct router *r, uint64_t at_most)
{
    uint64_t oldest = meta_oldest_hold(r->meta);
    return oldest < at_most ? oldest : at_most;
}

bool hold_raise_standing(struct ddl *d, uint64_t ts)
{
    if (meta_standing_hold(d->router->meta) >= ts) {
        return false;
    }
    compare_standing(d);
    ddl_put_bytes(d, slice_str(META_KEY_STANDING), key_id8(d, "", ts));
    return true;
}

uint64_t slot_hold_read(struct change *c, struct router *r)
{
    uint64_t revision = 0;
    (void)meta_get(r->meta, slice_str(META_KEY_SLOT_HOLD), NULL, &revision);
    change_compare(c, slice_str(META_KEY_SLOT_HOLD), revision);
    return meta_slot_hold(r->meta);
}

void slot_hold_put(struct change *c, uint64_t ts)
{
    if (ts == NO_HOLD) {
        change_delete(c, slice_str(META_KEY_SLOT_HOLD));
    } else {
        change_put(c, slice_str(META_KEY_SLOT_HOLD), meta_key_in(c->a, "", ts, sizeof(ts)));
    }
}
