/*
 * See upkeep.h. Every router publishes the metrics. The router beside the metadata leader makes the
 * *passes*, or all do if there is none. A pass may be repeated and may run beside another, so it has
 * no owner and no record.
 *
 * S2: a pass takes a timestamp, and only then reads the slots. A slot that it misses is stored later,
 * and starts above that timestamp. Positions never fall. So no floor passes a slot that is not lost.
 */
#include "upkeep.h"

#include "base/buggify.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/metrics_transient.h"
#include "catalog/extensions/cron_members.h"
#include "catalog/objects.h"
#include "ddl/copy/holds.h"
#include "metadata/cluster_time.h"
#include "metadata/journals.h"
#include "schema/logging.h"
#include "session/settings/setting_rows.h"
#include "slots_impl.h"
#include "txn/journal.h"

#include <inttypes.h>

enum {
    PASS_EVERY_MS = 2000,
    STEP_PATIENCE_MS = 5000,
    LOCK_PATIENCE_MS = 100,
    /* After a start, consumers have this long to come back before a slot is lost by its age. */
    START_GRACE_MS = 600000,
    /* A slot that is no further behind than this is not lost for space. After a loss, the sizes get
     * as long to follow. */
    SPACE_GRACE_MS = 10000,
    DISK_SHARE = 10,
    NEGLIGIBLE_BYTES = 16 << 20, /* losing a slot for these helps no node that is low on space */
};

uint32_t slots_untrimmed_database;

static const char *const prefixes[] = {META_PREFIX_SLOT, "journal/", "logging/"};
enum { PREFIX_COUNT = sizeof(prefixes) / sizeof(*prefixes) };

struct upkeep {
    struct router *router;
    struct watched {
        struct meta_listener listener;
        struct upkeep *upkeep;
    } watched[PREFIX_COUNT];
    struct cond changed;
    uint64_t previous_ts;  /* of the last pass */
    uint64_t next_loss_ns; /* no slot is lost for space before this */
    bool is_failing;
};

struct pass {
    struct fiber *f;
    struct upkeep *upkeep;
    struct router *router;
    struct arena *arena;
    uint64_t ts;
    struct records slots; /* in the order of S2 */
    Sherd__V1__MetaStatusReply *nodes;
    uint64_t journal_bytes;
    struct status *error; /* the first; the other steps are tried all the same */
};

static struct records read_slots(struct router *r, struct arena *a)
{
    return records_list(r, a, META_PREFIX_SLOT, &sherd__v1__slot_desc__descriptor);
}

static void begin_step(const struct pass *p)
{
    fiber_set_deadline(p->f, 0);
    deadline_narrow(p->f, STEP_PATIENCE_MS);
}

static void end_step(struct pass *p, struct status *st)
{
    if (p->error == NULL) {
        p->error = st;
    } else {
        status_free(st);
    }
}

/* ---- metrics ---- */

/* d is NULL if the slot has been dropped. */
static void measure(struct router *r, struct slice name, const slot_desc *d)
{
    static const char *const gauges[][2] = {
        {"sherd_slot_lag_seconds", "Age of the oldest commit that the consumer has not confirmed"},
        {"sherd_slot_active", "1: a session holds the replication slot"},
        {"sherd_slot_lost", "1: the replication slot is lost"},
    };
    SCOPED_ARENA(a);
    const char *label = arena_printf(a, "slot=\"%.*s\"", (int)name.len, (const char *)name.data);
    for (size_t i = 0; i < sizeof(gauges) / sizeof(*gauges); i++) {
        if (d == NULL) {
            metric_withdraw(gauges[i][0], label);
            continue;
        }
        uint64_t lag_ms = slot_is_lost(d) ? 0 : slot_lag_ms(r->meta, d);
        const int64_t values[] = {(int64_t)lag_ms / 1000, d->holder_token != 0, slot_is_lost(d)};
        metric_publish(gauges[i][0], label, gauges[i][1], values[i]);
    }
}

static void measure_bytes(uint64_t bytes)
{
    metric_set(metric_gauge("sherd_journal_bytes", NULL,
                            "Changes kept for replication slots, on the node that has most"),
               (int64_t)bytes);
}

/* ---- holders that are gone ---- */

static bool is_holder_dead(const struct pass *p, const slot_desc *d)
{
    for (size_t i = 0; i < p->nodes->n_nodes; i++) {
        const Sherd__V1__NodeStatus *n = p->nodes->nodes[i];
        if (n->alive && n->node->incarnation == d->holder_incarnation) {
            return false;
        }
    }
    return d->holder_token != 0 && p->nodes->n_nodes > 0;
}

/* A change of the slot that `seen` was a copy of. */
struct finding {
    const struct router *router;
    const slot_desc *seen;
    char *reason;
};

static enum slot_edit remove_holder(slot_desc *d, const void *ctx)
{
    const struct finding *x = ctx;
    return d->holder_token == x->seen->holder_token ? slot_vacate(d, x->router) : SLOT_KEEP;
}

static enum slot_edit remove_slot(slot_desc *d, const void *ctx)
{
    const struct finding *x = ctx;
    return d->database_id == x->seen->database_id ? SLOT_DELETE : SLOT_KEEP;
}

/* ---- what a slot still needs ---- */

static enum slot_edit note_needed(slot_desc *d, const void *ctx)
{
    const slot_desc *seen = ((const struct finding *)ctx)->seen;
    if (!d->is_ready || d->database_id != seen->database_id ||
        slot_position(d) > seen->needed_from) {
        return SLOT_KEEP;
    }
    d->needed_from = seen->needed_from;
    d->has_pending = seen->has_pending;
    return SLOT_PUT;
}

/* Finds the oldest commit that the consumer has not confirmed. Some consumers confirm only after a
 * change, and the slot of an idle database must neither lag nor be lost. */
static struct status *find_pending(struct pass *p, slot_desc *d)
{
    struct journal_query q = {
        .database_id = d->database_id, .from = slot_position(d), .to = p->upkeep->previous_ts};
    if (slot_has_pending(d) || q.from > q.to) {
        return NULL;
    }
    struct journal_reader *reader = journal_open(p->router, &q);
    const struct journal_item *first = NULL;
    struct status *st = journal_next(p->f, reader, &first);
    if (st == NULL) {
        d->has_pending = first != NULL;
        d->needed_from = first != NULL ? first->commit : q.to + 1;
    }
    journal_close(reader);
    TRY(st);
    return slot_update(p->f, p->router, d->name, note_needed, &(struct finding){.seen = d}, NULL);
}

static struct status *tend(struct pass *p, slot_desc *d)
{
    struct router *r = p->router;
    struct finding finding = {.router = r, .seen = d};
    SCOPED_CATALOG(c, r);
    if (catalog_database_by_id(c, d->database_id) == NULL) {
        return slot_update(p->f, r, d->name, remove_slot, &finding, NULL);
    }
    if (is_holder_dead(p, d)) {
        TRY(slot_update(p->f, r, d->name, remove_holder, &finding, NULL));
    }
    return d->is_ready && !slot_is_lost(d) ? find_pending(p, d) : NULL;
}

/* ---- S3: the limits ---- */

/* As ALTER SYSTEM has set it, in the setting's unit. */
static double limit_of(struct router *r, const char *name)
{
    SCOPED_CATALOG(c, r);
    const struct setting_def *def = setting_find(name);
    const char *stored = cron_stored_setting(c, 0, name);
    char *normal = NULL;
    double value = 0;
    bool is_set =
        stored != NULL && !status_consume(setting_check(def, name, stored, def->value, &normal));
    (void)setting_in_unit(def, is_set ? normal : def->value, &value); /* Both have a unit. */
    mem_free(normal);
    return value;
}

static enum slot_edit mark_lost(slot_desc *d, const void *ctx)
{
    const struct finding *x = ctx;
    if (slot_is_lost(d) || slot_position(d) != slot_position(x->seen)) {
        return SLOT_KEEP;
    }
    d->lost_reason = x->reason;
    return SLOT_PUT;
}

/* A slot that has moved meanwhile is judged again by the next pass. */
static struct status *lose(struct pass *p, slot_desc *d, char *reason)
{
    bool is_lost = false;
    TRY(slot_update(p->f, p->router, d->name, mark_lost,
                    &(struct finding){.seen = d, .reason = reason}, &is_lost));
    if (is_lost) {
        d->lost_reason = reason;
        LOGW("slots", "replication slot \"%s\" is lost because %s", d->name, reason);
    }
    return NULL;
}

static uint64_t pending_age_ms(const struct pass *p, const slot_desc *d)
{
    return slot_has_pending(d) && !slot_is_lost(d) ? slot_lag_ms(p->router->meta, d) : 0;
}

static struct status *limit_age(struct pass *p, slot_desc *d)
{
    struct router *r = p->router;
    uint64_t limit_ms = (uint64_t)limit_of(r, "sherd.max_slot_lag") * 1000;
    int64_t up_ms = (int64_t)((loop_clock_ns(r->loop) - r->started_ns) / ms_to_ns(1));
    if (limit_ms == 0 || pending_age_ms(p, d) <= limit_ms ||
        slot_position(d) >= meta_aged(r->meta, limit_ms) ||
        up_ms < (int64_t)(limit_ms < START_GRACE_MS ? limit_ms : START_GRACE_MS)) {
        return NULL;
    }
    return lose(p, d,
                arena_printf(p->arena,
                             "it was more than %" PRIu64 " seconds behind (sherd.max_slot_lag)",
                             limit_ms / 1000));
}

/* Why the journals may not stay as large as they are, or NULL. */
static char *why_too_large(const struct pass *p)
{
    double limit_mb = limit_of(p->router, "max_slot_wal_keep_size");
    if (limit_mb >= 0 && p->journal_bytes > (uint64_t)limit_mb << 20) {
        return arena_printf(p->arena,
                            "the changes that were kept exceeded %.0f MB (max_slot_wal_keep_size)",
                            limit_mb);
    }
    for (size_t i = 0; i < p->nodes->n_nodes; i++) {
        const Sherd__V1__NodeStatus *n = p->nodes->nodes[i];
        uint64_t disk_bytes = n->disk != NULL ? n->disk->size_bytes : 0;
        if (!n->alive || !n->node->role_shard) {
            continue;
        }
        if (n->low_on_space && p->journal_bytes > NEGLIGIBLE_BYTES) {
            return arena_printf(p->arena, "node %" PRIu64 " was low on space",
                                n->node->address->node_id);
        }
        if (limit_mb < 0 && disk_bytes != 0 && p->journal_bytes > disk_bytes / DISK_SHARE) {
            return arena_printf(p->arena,
                                "the changes that were kept exceeded a tenth of the disk of node "
                                "%" PRIu64,
                                n->node->address->node_id);
        }
    }
    return NULL;
}

/* The slot that is lost is the oldest one of the database that keeps most. */
static struct status *limit_space(struct pass *p, uint32_t database_id)
{
    uint64_t now_ns = loop_clock_ns(p->router->loop), oldest_ms = SPACE_GRACE_MS;
    slot_desc *oldest = NULL;
    for (int i = 0; i < p->slots.n; i++) {
        slot_desc *d = p->slots.v[i];
        if (d->database_id == database_id && pending_age_ms(p, d) > oldest_ms) {
            oldest = d;
            oldest_ms = pending_age_ms(p, d);
        }
    }
    char *reason = oldest != NULL && now_ns >= p->upkeep->next_loss_ns ? why_too_large(p) : NULL;
    if (reason == NULL) {
        return NULL;
    }
    p->upkeep->next_loss_ns = now_ns + ms_to_ns(SPACE_GRACE_MS);
    return lose(p, oldest, reason);
}

/* ---- S2: the floors ---- */

/* Of the slots of one database, or of all if that is 0. UINT64_MAX if none needs anything. */
static uint64_t lowest_position(const struct pass *p, uint32_t database_id)
{
    uint64_t lowest = UINT64_MAX;
    for (int i = 0; i < p->slots.n; i++) {
        const slot_desc *d = p->slots.v[i];
        if ((database_id == 0 || d->database_id == database_id) && !slot_is_lost(d) &&
            slot_position(d) < lowest) {
            lowest = slot_position(d);
        }
    }
    return lowest;
}

/* `c` compares the hold as it was when the slots were read. */
static struct status *raise_hold(struct pass *p, struct change *c, uint64_t hold)
{
    uint64_t lowest = lowest_position(p, 0), next = (lowest < p->ts ? lowest : p->ts) - 1;
    if (hold == NO_HOLD || (lowest != UINT64_MAX && next <= hold)) {
        return NULL;
    }
    slot_hold_put(c, lowest == UINT64_MAX ? NO_HOLD : next);
    struct status *st = slots_commit(p->f, p->router, c);
    if (status_is(st, STATUS_CONFLICT)) { /* A slot is being made. */
        status_free(st);
        return NULL;
    }
    return st;
}

/* Returns the database whose journals are largest, or 0. */
static uint32_t trim_journals(struct pass *p)
{
    uint32_t *ids = NULL, largest = 0;
    uint64_t largest_bytes = 0;
    size_t count = journal_databases(p->router, p->arena, &ids);
    for (size_t i = 0; i < count; i++) {
        if (ids[i] == slots_untrimmed_database) {
            continue;
        }
        uint64_t lowest = bug_on(BUG_STREAM_TRIM_AHEAD) ? UINT64_MAX : lowest_position(p, ids[i]);
        uint64_t bytes = 0;
        begin_step(p);
        end_step(p, journal_trim(p->f, p->router, ids[i], lowest < p->ts ? lowest : p->ts, &bytes));
        if (lowest == UINT64_MAX) { /* These are on their way out. */
            begin_step(p);
            end_step(p, journals_remove_floor(p->f, p->router->meta, ids[i]));
            continue;
        }
        p->journal_bytes += bytes;
        if (bytes >= largest_bytes) {
            largest = ids[i];
            largest_bytes = bytes;
        }
    }
    return largest;
}

/* ---- J3: switching logging off ---- */

struct logged_databases {
    struct router *router;
    const struct catalog *catalog;
    struct buf ids;
};

static bool see_database(void *ctx, const Sherd__V1__DatabaseDesc *db)
{
    struct logged_databases *l = ctx;
    uint64_t revision = 0;
    bool is_logged = logging_scope_of(l->router, db->id, &revision) != LOGGING_OFF;
    if (!is_logged && revision != 0) { /* A table may have been locked when its last slot went. */
        SCOPED_ARENA(a);
        struct table_list tables = tables_of(l->catalog, db->id, a);
        for (int i = 0; i < tables.n; i++) {
            is_logged |= tables.v[i]->is_logged != 0;
        }
    }
    if (is_logged) {
        buf_put_u32(&l->ids, db->id);
    }
    return true;
}

static struct slice logged_databases(struct router *r, struct arena *a)
{
    SCOPED_CATALOG(c, r);
    struct logged_databases l = {.router = r, .catalog = c};
    catalog_each_database(c, see_database, &l);
    struct slice ids = arena_copy(a, buf_slice(&l.ids));
    buf_deinit(&l.ids);
    return ids;
}

/* A session that is making a slot does this for its database. */
static void follow_slots(struct pass *p)
{
    struct slice ids = logged_databases(p->router, p->arena);
    for (size_t at = 0; at < ids.len; at += 4) {
        uint32_t id = get_u32(ids.data + at);
        struct records slots = read_slots(p->router, p->arena);
        bool is_starting = false;
        for (int i = 0; i < slots.n; i++) {
            const slot_desc *d = slots.v[i];
            is_starting |= d->database_id == id && !d->is_ready;
        }
        if (!is_starting) {
            begin_step(p);
            end_step(p, logging_follow_slots(p->f, p->router, id, NULL, LOCK_PATIENCE_MS));
        }
    }
}

/* ---- passes ---- */

static struct status *make_pass(struct fiber *f, struct upkeep *u, struct arena *a)
{
    struct router *r = u->router;
    struct pass p = {.f = f, .upkeep = u, .router = r, .arena = a};
    struct change hold_change;
    begin_step(&p);
    TRY(meta_timestamp(f, r->meta, &p.ts));
    TRY(meta_refresh(f, r->meta));
    change_init(&hold_change, a);
    uint64_t hold = slot_hold_read(&hold_change, r);
    p.slots = read_slots(r, a);
    TRY(meta_node_status(f, r->meta, a, &p.nodes)); /* afterwards, so that it knows all holders */
    for (int i = 0; i < p.slots.n; i++) {
        begin_step(&p);
        end_step(&p, tend(&p, p.slots.v[i]));
        end_step(&p, limit_age(&p, p.slots.v[i]));
    }
    u->previous_ts = p.ts;
    uint32_t largest = trim_journals(&p);
    measure_bytes(p.journal_bytes);
    begin_step(&p);
    end_step(&p, limit_space(&p, largest));
    end_step(&p, raise_hold(&p, &hold_change, hold));
    follow_slots(&p);
    return p.error;
}

static bool makes_passes(struct router *r)
{
    uint64_t nodes[NODE_LIST_MAX], leader = meta_leader_hint(r->meta);
    size_t count = router_nodes(r->meta, nodes, NODE_LIST_MAX);
    for (size_t i = 0; i < count; i++) {
        if (nodes[i] == leader) {
            return leader == r->node_id;
        }
    }
    return true;
}

static bool has_work(struct router *r)
{
    SCOPED_ARENA(a);
    uint32_t *ids = NULL;
    return read_slots(r, a).n > 0 || meta_slot_hold(r->meta) != NO_HOLD ||
           journal_databases(r, a, &ids) > 0 || logged_databases(r, a).len > 0;
}

static void look(struct fiber *f, struct upkeep *u)
{
    SCOPED_ARENA(a);
    struct router *r = u->router;
    if (makes_passes(r)) {
        struct status *st = make_pass(f, u, a);
        fiber_set_deadline(f, 0);
        if (st != NULL && !u->is_failing && !r->is_closing) {
            LOGI("slots", "the upkeep of replication slots is delayed: %s", st->message);
        }
        u->is_failing = status_consume(st);
    } else {
        measure_bytes(0);
    }
    struct records slots = read_slots(r, a);
    for (int i = 0; i < slots.n; i++) {
        const slot_desc *d = slots.v[i];
        measure(r, slice_str(d->name), d);
    }
}

static void key_changed(struct meta_listener *l, struct slice key, struct slice value,
                        bool is_deleted)
{
    (void)value;
    struct upkeep *u = CONTAINER_OF(l, struct watched, listener)->upkeep;
    size_t head = strlen(META_PREFIX_SLOT);
    if (is_deleted && slice_has_prefix(key, slice_str(META_PREFIX_SLOT))) {
        measure(u->router, slice_make(key.data + head, key.len - head), NULL);
    }
    cond_broadcast(&u->changed);
}

static void run(struct fiber *f, void *arg)
{
    struct upkeep u = {.router = arg};
    cond_init(&u.changed);
    for (size_t i = 0; i < PREFIX_COUNT; i++) {
        u.watched[i] = (struct watched){
            .listener = {.prefix = slice_str(prefixes[i]), .changed = key_changed}, .upkeep = &u};
        meta_listen(u.router->meta, &u.watched[i].listener);
    }
    while (!u.router->is_closing) { /* The waits fail only when the router closes. */
        if (has_work(u.router)) {
            look(f, &u);
            status_free(fiber_sleep(f, ms_to_ns(PASS_EVERY_MS)));
        } else {
            measure_bytes(0);
            status_free(cond_wait(f, &u.changed));
        }
    }
    for (size_t i = 0; i < PREFIX_COUNT; i++) {
        meta_unlisten(&u.watched[i].listener);
    }
}

void slots_upkeep_start(struct router *r)
{
    task_start_cancellable(r, run, r);
}
