/*
 * The catalog history against a model that keeps the whole metadata of each timestamp. Databases are
 * created, filled, renamed and dropped at random, while holds with different scopes come and go.
 */
#include "past.h"

#include "base/mem.h"
#include "base/rng.h"
#include "base/scoped.h"
#include "gc_holds.h"
#include "keys.h"
#include "metadata/key_kinds.h"
#include "past_record.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { SEEDS = 40, STEPS = 120, ITEMS_MAX = 64, LIVE = 3, OBJECTS = 3, IDS_EACH = 100 };
enum { FIRST_ID = 20000, NAMES = 6 };
enum { HOLD_OF_NAME = 10, HOLD_OF_CLUSTER, HOLD_OF_ALL, HOLDS_END };

struct history_model {
    struct meta_server server;
    struct meta_batch batch; /* All changes are made in it. */
    struct arena *a;
    struct rng rng;
    Sherd__V1__MetaTxnRequest txn;
    uint64_t now;
    struct omap at[STEPS + 1];
    uint64_t revisions[STEPS + 1];
    uint32_t live[LIVE], next_id;
};

/* ---- changes ---- */

static void put(struct history_model *m, struct slice key, struct slice value)
{
    Sherd__V1__MetaPut *p = m->txn.puts[m->txn.n_puts++] = ARENA_NEW(m->a, Sherd__V1__MetaPut);
    p->key = pb_bytes(key);
    p->value = pb_bytes(value);
}

static void set(struct history_model *m, bool exists, struct slice key, struct slice value)
{
    if (exists) {
        put(m, key, value);
    } else if (meta_batch_get(&m->batch, key) != NULL) {
        m->txn.deletes[m->txn.n_deletes++] = pb_bytes(key);
    }
}

static void set_sequence(struct history_model *m, uint32_t database, uint32_t number, bool exists)
{
    Sherd__V1__SequenceDesc d = SHERD__V1__SEQUENCE_DESC__INIT;
    d.id = database + 1 + number;
    d.database_id = database;
    d.start = (int64_t)m->now;
    struct slice id = meta_key_in(m->a, "S", d.id, 8);
    set(m, exists, meta_key_in(m->a, "seq/", d.id, 8), pb_pack_in(&d, m->a));
    set(m, exists, meta_key_in(m->a, "seqstate/", d.id, 8), meta_key_in(m->a, "", m->now, 8));
    set(m, exists, arena_concat(m->a, meta_key_in(m->a, "name/rel/", database, 4), id), id);
}

static void set_database(struct history_model *m, uint32_t id, bool exists)
{
    Sherd__V1__DatabaseDesc d = SHERD__V1__DATABASE_DESC__INIT;
    d.id = id;
    d.name = arena_printf(m->a, "d%d", (int)rng_below(&m->rng, NAMES));
    d.expires_at_us = (int64_t)rng_below(&m->rng, NAMES);
    set(m, exists, meta_key_in(m->a, "db/", id, 4), pb_pack_in(&d, m->a));
    for (uint32_t i = 0; i < OBJECTS; i++) {
        set_sequence(m, id, i, exists && i == 0);
    }
}

static void toggle_hold(struct history_model *m, uint64_t id)
{
    Sherd__V1__ArchiveObject named = SHERD__V1__ARCHIVE_OBJECT__INIT;
    Sherd__V1__ArchiveObject *list = &named;
    Sherd__V1__ArchiveScope scope = SHERD__V1__ARCHIVE_SCOPE__INIT;
    Sherd__V1__ArchiveJob job = SHERD__V1__ARCHIVE_JOB__INIT;
    named.name = job.archive = arena_strdup(m->a, "d0");
    scope.databases = &list;
    scope.n_databases = id == HOLD_OF_NAME;
    job.scope = id != HOLD_OF_ALL ? &scope : NULL;
    struct slice key = meta_key_in(m->a, META_PREFIX_HOLD, id, 8);
    bool exists = meta_batch_get(&m->batch, key) == NULL;
    set(m, exists, key, meta_key_in(m->a, "", m->now, 8));
    set(m, exists, meta_key_in(m->a, "archive/job/", id, 8), pb_pack_in(&job, m->a));
}

static void choose_change(struct history_model *m)
{
    uint32_t *database = &m->live[rng_below(&m->rng, LIVE)];
    uint64_t choice = rng_below(&m->rng, 10);
    if (choice == 0) {
        toggle_hold(m, HOLD_OF_NAME + rng_below(&m->rng, HOLDS_END - HOLD_OF_NAME));
    } else if (*database == 0) {
        *database = m->next_id += IDS_EACH;
        set_database(m, *database, true);
    } else if (choice <= 3) {
        set_database(m, *database, choice == 1);
        *database = choice == 1 ? *database : 0;
    } else {
        set_sequence(m, *database, (uint32_t)rng_below(&m->rng, OBJECTS), choice > 5);
    }
}

static void step(struct history_model *m)
{
    struct meta_batch *b = &m->batch;
    m->txn.n_puts = m->txn.n_deletes = 0;
    m->txn.commit = ++m->now;
    choose_change(m);
    meta_batch_next(b);
    meta_past_note(&m->server, b, &m->txn, false);
    for (size_t i = 0; i < m->txn.n_deletes; i++) {
        meta_batch_delete(b, pb_slice(m->txn.deletes[i]));
    }
    for (size_t i = 0; i < m->txn.n_puts; i++) {
        meta_batch_put(b, pb_slice(m->txn.puts[i]->key), pb_slice(m->txn.puts[i]->value));
    }
    meta_past_forget(b, &m->txn);
    omap_copy(&m->at[m->now], &b->work);
    m->revisions[m->now] = b->revision;
}

/* ---- checks ---- */

static bool was_covered(struct history_model *m, uint64_t hold_id, uint64_t from, uint32_t database)
{
    SCOPED_ARENA(a);
    for (uint64_t ts = from; ts <= m->now; ts++) {
        const Sherd__V1__DatabaseDesc *d = meta_read(&m->at[ts], meta_key_in(a, "db/", database, 4),
                                                     &sherd__v1__database_desc__descriptor, a);
        if (d != NULL &&
            (hold_id == HOLD_OF_ALL ||
             (hold_id == HOLD_OF_NAME ? strcmp(d->name, "d0") == 0 : d->expires_at_us == 0))) {
            return true;
        }
    }
    return false;
}

/* All values have some bytes, so an empty one stands for an absent key. */
static struct slice value_in_map(const struct omap *map, struct slice key)
{
    const struct omap_entry *e = omap_get(map, key);
    return e != NULL ? omap_entry_value(e) : slice_str("");
}

static struct slice value_in_reply(const Sherd__V1__MetaPastReply *r, struct slice key, uint64_t ts)
{
    for (size_t i = 0; i < r->n_catalog; i++) {
        if (r->catalog[i]->until > ts && slice_eq(pb_slice(r->catalog[i]->key), key)) {
            return pb_slice(r->catalog[i]->value);
        }
    }
    return slice_str("");
}

static Sherd__V1__MetaPastReply *ask(struct history_model *m, struct arena *a,
                                     Sherd__V1__MetaPastRequest q)
{
    void *reply = NULL;
    assert_null(meta_past_read(&m->batch.work, &q, a, &reply));
    return reply;
}

/* All three readers agree with the model at a random moment that the hold keeps. */
static void check_database(struct history_model *m, const struct gc_hold *h, uint32_t id,
                           const Sherd__V1__MetaPastReply *all)
{
    SCOPED_ARENA(a);
    uint64_t ts = h->ts + rng_below(&m->rng, m->now - h->ts + 1);
    const Sherd__V1__MetaPastReply *one =
        ask(m, a, (Sherd__V1__MetaPastRequest){.from = ts, .database_id = id});
    struct past_state state;
    assert_null(
        past_state_init(&state, &m->batch.work, (struct past_moment){m->now, m->revisions[ts]}, 0));
    size_t count = 0;
    for (uint32_t i = 1; i < 2 * (OBJECTS + 1); i++) {
        const char *prefix = i % 2 == 0 ? "seq/" : "seqstate/";
        struct slice key =
            i == 1 ? meta_key_in(a, "db/", id, 4) : meta_key_in(a, prefix, id + (i / 2), 8);
        struct slice expected = value_in_map(&m->at[ts], key);
        assert_true(slice_eq(value_in_reply(all, key, ts), expected));
        assert_true(slice_eq(value_in_reply(one, key, ts), expected));
        assert_true(slice_eq(value_in_map(&state.then, key), expected));
        count += expected.len > 0;
    }
    assert_int_equal(one->n_catalog, count);
    past_state_deinit(&state);
}

static uint32_t database_of(struct slice key)
{
    return get_u32(key.data + key.len - 4) / IDS_EACH * IDS_EACH;
}

static void check_hold(struct history_model *m, const struct gc_hold *h)
{
    SCOPED_ARENA(a);
    const Sherd__V1__MetaPastReply *all =
        ask(m, a, (Sherd__V1__MetaPastRequest){.from = h->ts, .job_id = h->id});
    for (uint32_t id = FIRST_ID; id <= m->next_id; id += IDS_EACH) {
        if (was_covered(m, h->id, h->ts, id)) {
            check_database(m, h, id, all);
            assert_true(meta_past_hold_of(&m->batch.work, id) <= h->ts);
            continue;
        }
        for (size_t i = 0; i < all->n_catalog; i++) {
            assert_int_not_equal(database_of(pb_slice(all->catalog[i]->key)), id);
        }
    }
}

static bool check_is_needed(void *ctx, const struct past_record *r)
{
    SCOPED_ARENA(a);
    struct history_model *m = ctx;
    uint32_t id = database_of(r->key);
    struct gc_holds holds = holds_list(&m->batch.work, a);
    bool is_needed = meta_key_has(r->key, "db/") ||
                     meta_batch_get(&m->batch, meta_key_in(a, "db/", id, 4)) != NULL;
    for (size_t i = 0; i < holds.n && !is_needed; i++) {
        is_needed = was_covered(m, holds.v[i].id, 1, id);
    }
    assert_true(is_needed);
    return true;
}

static void run_seed(uint64_t seed)
{
    SCOPED_ARENA(a);
    struct history_model *m = MEM_NEW(struct history_model);
    m->a = a;
    m->next_id = FIRST_ID;
    m->txn.puts = ARENA_ARRAY(a, Sherd__V1__MetaPut *, ITEMS_MAX);
    m->txn.deletes = ARENA_ARRAY(a, ProtobufCBinaryData, ITEMS_MAX);
    rng_seed(&m->rng, seed);
    meta_fsm_init(&m->server.fsm, NULL);
    meta_batch_init(&m->batch, &m->server.fsm);
    while (m->now < STEPS) {
        step(m);
        if (m->now % 10 == 0) {
            struct gc_holds holds = holds_list(&m->batch.work, a);
            for (size_t i = 0; i < holds.n; i++) {
                check_hold(m, &holds.v[i]);
            }
            assert_true(past_each(&m->batch.work, 0, check_is_needed, m));
        }
    }
    for (size_t i = 0; i <= STEPS; i++) {
        omap_deinit(&m->at[i]);
    }
    meta_batch_deinit(&m->batch);
    meta_fsm_deinit(&m->server.fsm);
    mem_free(m);
}

static void test_each_hold_has_its_scope_and_no_more(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        run_seed(seed);
    }
}

static void test_a_damaged_record_is_an_error(void **state)
{
    (void)state;
    SCOPED_ARENA(a);
    struct omap map;
    omap_init(&map);
    omap_put(&map, slice_str("past/12345678db/1234"), slice_str("short"), 1);
    for (uint32_t database = 0; database < 2; database++) {
        void *reply = NULL;
        Sherd__V1__MetaPastRequest q = {.from = UINT64_MAX, .database_id = database};
        struct status *st = meta_past_read(&map, &q, a, &reply);
        assert_true(status_is(st, STATUS_CORRUPT));
        status_free(st);
    }
    omap_deinit(&map);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_hold_has_its_scope_and_no_more),
        cmocka_unit_test(test_a_damaged_record_is_an_error),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
