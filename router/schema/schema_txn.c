/* The schema changes of one transaction: see schema_txn.h. */
#include "schema_txn_impl.h"
#include "splits.h"
#include "temporary_ids.h"
#include "wipe_ranges.h"

#include "announcement.h"
#include "api/pb.h"
#include "catalog/placement/placement_rule.h"
#include "catalog/table.h"
#include "catalog_lease.h"
#include "early_placement.h"
#include "logging.h"
#include "outside_effect.h"
#include "read_set.h"
#include "role_uses.h"
#include "router_internal.h"
#include "schema_job.h"
#include "schema_log.h"
#include "schema_waits.h"
#include "sequence_locks.h"
#include "table_changes.h"
#include "table_users.h"
#include "truncations.h"
#include "txn/txn_uses.h"

#include "base/buggify.h"
#include "base/check.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "base/turn.h"
#include "metadata/catalog_reads.h"
#include "metadata/jobs.h"
#include "metadata/overlay_locks.h"
#include "metadata/table_ids.h"

#include "sherd/v1/shard.pb-c.h"
#include "txn/summary.h"

#include <uthash.h>

#define POLL_MS 100      /* A change of a job ends the pause earlier. */
#define KEYS_AT_ONCE 256 /* that the overlay takes without a noticeable pause */
#define DECIDE_PATIENCE_MS 20000

#define STATE(x) SHERD__V1__SCHEMA_STATE__SCHEMA_##x

enum schema_op_kind {
    SCHEMA_COMPARE,
    SCHEMA_PUT,
    SCHEMA_DELETE,
    SCHEMA_WIPE,
    SCHEMA_SEQUENCE,
    SCHEMA_LOCK,
};

struct logged_key {
    UT_hash_handle hh;
    int last_op; /* its last PUT or DELETE; -1: they are rolled back */
};

struct schema_op {
    enum schema_op_kind kind;
    int op_before;             /* the last_op of `logged` until this one came */
    struct logged_key *logged; /* PUT, DELETE */
    struct slice key;
    union {
        struct slice value;          /* PUT */
        uint64_t revision;           /* COMPARE: 0 = must not exist */
        Sherd__V1__SchemaWipe *wipe; /* WIPE */
        struct {                     /* SEQUENCE */
            uint64_t sequence;
            Sherd__V1__SequenceState *state;
        };
    };
};

/* ---- life ---- */

struct schema_txn *schema_begin(struct router *r, struct txn *t, uint64_t lock_timeout_ms)
{
    struct schema_txn *s = MEM_NEW(struct schema_txn);
    s->router = r;
    s->txn = t;
    s->txn_counter = txn_counter(t);
    s->pid = txn_options(t)->pid;
    s->arena = arena_create(0);
    s->lock_timeout_ms = lock_timeout_ms;
    s->what = "";
    s->first_revision = meta_complete_revision(r->meta);
    return s;
}

static void schema_free(struct schema_txn *s)
{
    held_job_release(s->router, &s->held);
    buf_deinit(&s->temporary_ids);
    catalog_unref(s->overlay);
    catalog_unref(s->base);
    schema_locks_deinit(s);
    mem_free(s->schemas);
    mem_free(s->schema_revisions);
    mem_free(s->sequences);
    mem_free(s->built);
    mem_free(s->ops);
    HASH_CLEAR(hh, s->keys);
    arena_destroy(s->arena);
    mem_free(s);
}

uint64_t schema_patience(const struct schema_txn *s)
{
    return s->lock_timeout_ms;
}

void schema_set_patience(struct schema_txn *s, uint64_t lock_timeout_ms)
{
    s->lock_timeout_ms = lock_timeout_ms;
}

void schema_set_outside_effect(struct schema_txn *s, struct outside_effect *effect)
{
    s->outside_effect = effect;
}

struct outside_effect *schema_outside_effect(const struct schema_txn *s)
{
    ASSERT(s->outside_effect != NULL);
    return s->outside_effect;
}

uint64_t schema_job(const struct schema_txn *s)
{
    return s->held.job_id;
}

/* ---- the overlay ---- */

static void overlay_replay(struct schema_txn *s, int from)
{
    for (int i = from; i < s->nops; i++) {
        const struct schema_op *op = &s->ops[i];
        if (op->logged == NULL || op->logged->last_op != i) {
            continue;
        }
        if (op->kind == SCHEMA_PUT) {
            catalog_overlay_put(s->overlay, op->key, op->value);
        } else if (op->kind == SCHEMA_DELETE) {
            catalog_overlay_delete(s->overlay, op->key);
        }
    }
    s->overlay_ops = s->nops;
}

/* Ids of indexes that were filled are not used again: their keys are wiped after the commit. */
static uint32_t next_index_id(const struct schema_txn *s, const Sherd__V1__TableDesc *t)
{
    uint32_t next = t->next_index_id;
    for (int i = 0; i < s->nbuilt; i++) {
        if (s->built[i].table_id == t->id && s->built[i].index_to > next) {
            next = s->built[i].index_to;
        }
    }
    return next;
}

/* Indexes that were filled and are rolled back. */
static void overlay_built(struct schema_txn *s, int from)
{
    s->overlay_built = s->nbuilt;
    for (int i = from; i < s->nbuilt; i++) {
        const Sherd__V1__TableDesc *t = catalog_table_by_id(s->overlay, s->built[i].table_id);
        if (t != NULL && t->next_index_id < s->built[i].index_to) {
            Sherd__V1__TableDesc next = *t;
            next.next_index_id = next_index_id(s, t);
            catalog_overlay_put(s->overlay, meta_key_in(s->arena, "table/", t->id, 4),
                                pb_pack_in(&next, s->arena));
        }
    }
}

/* Its shards turn away what is older than the lock, also while the log has nothing of the table yet
 * or no more (a savepoint, another try of a statement). */
static void overlay_locks(struct schema_txn *s, const struct catalog *base)
{
    for (int i = 0; i < s->nlocks; i++) {
        const Sherd__V1__TableDesc *t = catalog_table_by_id(base, s->locks[i].table_id);
        if (t != NULL && catalog_table_by_id(s->overlay, t->id) == t) {
            catalog_overlay_lock(s->overlay, t->id, s->locks[i].version);
        }
    }
}

static bool log_has(const struct schema_txn *s, struct slice key);

static bool holds_rights(struct slice key)
{
    return slice_has_prefix(key, slice_str("role/")) || slice_has_prefix(key, slice_str("access/"));
}

/* The key has changed in the base. */
static bool is_logged(void *ctx, struct slice key)
{
    struct schema_txn *s = ctx;
    bool has = log_has(s, key);
    s->may_hide_change |= has && holds_rights(key);
    return has;
}

/* A long transaction changes the base with each lock that it takes, so the overlay follows by the
 * difference. Only a rollback, or several or large changes of the base, make it start anew. */
struct catalog *schema_catalog(struct schema_txn *s)
{
    struct catalog *now = catalog_current(router_catalog(s->router));
    bool is_new_base = s->base == NULL || catalog_revision(now) != catalog_revision(s->base);
    bool starts_anew =
        s->base == NULL || s->overlay_ops < 0 || (is_new_base && !catalog_follows(now, s->base));
    starts_anew |= is_new_base && catalog_change_count(now) > (size_t)s->nops + KEYS_AT_ONCE;
    if (starts_anew || is_new_base || s->overlay_ops != s->nops) {
        /* Others may hold the old one: a new one comes in its place. */
        struct catalog *next = catalog_overlay(starts_anew ? now : s->overlay);
        struct catalog *previous = s->overlay;
        bool was_recording = previous != NULL && catalog_reads_record(previous, false);
        s->overlay = next;
        if (is_new_base && !starts_anew && !catalog_overlay_rebase(next, now, is_logged, s)) {
            catalog_unref(next);
            s->overlay = catalog_overlay(now);
            starts_anew = true;
        }
        s->may_hide_change |= starts_anew;
        overlay_replay(s, starts_anew ? 0 : s->overlay_ops);
        if (is_new_base || starts_anew) {
            overlay_locks(s, now);
        }
        overlay_built(s, is_new_base || starts_anew ? 0 : s->overlay_built);
        catalog_reads_continue(s->overlay, previous, now);
        (void)catalog_reads_record(s->overlay, was_recording);
        catalog_unref(previous);
    }
    catalog_unref(s->base);
    s->base = now;
    return catalog_ref(s->overlay);
}

struct status *schema_check_rights(struct schema_txn *s)
{
    catalog_unref(schema_catalog(s));
    for (int i = 0; s->may_hide_change && i < s->nops; i++) {
        const struct schema_op *op = &s->ops[i];
        if (op->kind == SCHEMA_COMPARE && holds_rights(op->key) && log_has(s, op->key) &&
            op->revision != catalog_mod_revision(s->base, op->key)) {
            return read_set_conflict_over(s, op->key);
        }
    }
    s->may_hide_change = false;
    return NULL;
}

/* ---- the log ---- */

static struct schema_op *log_add(struct schema_txn *s, enum schema_op_kind kind)
{
    if (s->nops == s->cap) {
        s->cap = s->cap == 0 ? 32 : s->cap * 2;
        s->ops = mem_realloc(s->ops, sizeof(*s->ops) * (size_t)s->cap);
    }
    struct schema_op *op = &s->ops[s->nops++];
    *op = (struct schema_op){.kind = kind};
    op->wipe = kind == SCHEMA_WIPE ? ARENA_NEW(s->arena, Sherd__V1__SchemaWipe) : NULL;
    return op;
}

static struct logged_key *log_find(const struct schema_txn *s, struct slice key)
{
    struct logged_key *k;
    HASH_FIND(hh, s->keys, key.data, (unsigned)key.len, k);
    return k;
}

static bool log_has(const struct schema_txn *s, struct slice key)
{
    const struct logged_key *k = log_find(s, key);
    return k != NULL && k->last_op >= 0;
}

bool schema_logged_value(const struct schema_txn *s, struct slice key, struct slice *out)
{
    if (!log_has(s, key)) {
        return false;
    }
    const struct schema_op *op = &s->ops[log_find(s, key)->last_op];
    *out = op->kind == SCHEMA_PUT ? op->value : slice_str("");
    return true;
}

bool schema_first_logged(const struct schema_txn *s, struct slice key, struct slice *out)
{
    for (int at = 0; at < s->nops; at++) {
        if (s->ops[at].kind == SCHEMA_PUT && slice_eq(s->ops[at].key, key)) {
            *out = s->ops[at].value;
            return true;
        }
    }
    return false;
}

bool schema_next_logged(const struct schema_txn *s, struct slice prefix, int *io_at,
                        struct slice *out)
{
    while (*io_at < s->nops) {
        int at = (*io_at)++;
        const struct schema_op *op = &s->ops[at];
        if (op->kind == SCHEMA_PUT && op->logged->last_op == at &&
            slice_has_prefix(op->key, prefix)) {
            *out = op->value;
            return true;
        }
    }
    return false;
}

/* A PUT or DELETE. */
static struct schema_op *log_key(struct schema_txn *s, enum schema_op_kind kind, struct slice key)
{
    struct schema_op *op = log_add(s, kind);
    op->key = arena_copy(s->arena, key);
    op->logged = log_find(s, key);
    if (op->logged == NULL) {
        op->logged = ARENA_NEW(s->arena, struct logged_key);
        op->logged->last_op = -1;
        HASH_ADD_KEYPTR(hh, s->keys, op->key.data, (unsigned)key.len, op->logged);
    }
    op->op_before = op->logged->last_op;
    op->logged->last_op = s->nops - 1;
    return op;
}

int schema_mark(const struct schema_txn *s)
{
    return s->nops;
}

void schema_each_changed(const struct schema_txn *s, int mark, const char *prefix,
                         void (*fn)(void *ctx, uint32_t id), void *ctx)
{
    for (int i = mark; i < s->nops; i++) {
        const struct schema_op *op = &s->ops[i];
        if (op->logged != NULL && op->logged->last_op == i && schema_id_in(op->key, prefix) != 0) {
            fn(ctx, schema_id_in(op->key, prefix));
        }
    }
}

void schema_rollback_to(struct schema_txn *s, int mark)
{
    ASSERT(mark <= s->nops);
    role_uses_rollback_to(s, mark);
    read_set_rollback_to(s, mark);
    while (mark < s->nops) {
        const struct schema_op *op = &s->ops[--s->nops];
        if (op->logged != NULL) {
            op->logged->last_op = op->op_before;
        }
        s->overlay_ops = -1; /* from the base again */
    }
    bool keeps_locks = false;
    for (int i = s->nrequests - 1; i >= 0 && s->requests[i].mark >= mark; i--) {
        s->requests[i].mark = mark;
        keeps_locks = true;
    }
    if (keeps_locks) {
        schema_log_lock(s);
    }
}

void schema_return_to(struct fiber *f, struct schema_txn *s, int mark)
{
    schema_unlock_from(f, s, mark);
    schema_rollback_to(s, mark);
}

void schema_log_lock(struct schema_txn *s)
{
    log_add(s, SCHEMA_LOCK);
}

bool schema_has_changes(const struct schema_txn *s)
{
    bool has = false;
    for (int i = 0; i < s->nops && !has; i++) {
        has = s->ops[i].logged != NULL;
    }
    return has;
}

bool schema_is_new(const struct schema_txn *s, uint32_t table_id)
{
    uint8_t key[10] = "table/";
    set_u32(key + 6, table_id);
    return log_has(s, slice_make(key, sizeof(key))) && schema_lock_of(s, table_id) == NULL;
}

bool schema_has_changed(const struct schema_txn *s, uint32_t table_id)
{
    return schema_lock_of(s, table_id) != NULL || schema_is_new(s, table_id);
}

bool schema_owns(const struct schema_txn *s, uint32_t table_id)
{
    const struct schema_lock *l = schema_lock_of(s, table_id);
    return l != NULL ? l->mode == TABLE_ACCESS_EXCLUSIVE : schema_is_new(s, table_id);
}

void schema_wipe(struct schema_txn *s, const Sherd__V1__TableDesc *t, uint32_t from, uint32_t to)
{
    wipe_init_indexes(s->arena, log_add(s, SCHEMA_WIPE)->wipe, t, from, to);
}

/* Adds what decides how long the keys are kept, and where. s->base is the catalog without this change. */
static void describe_wipe(const struct schema_txn *s, Sherd__V1__SchemaWipe *w)
{
    const Sherd__V1__TableDesc *t = catalog_table_by_id(s->base, w->table_id);
    const Sherd__V1__SchemaDesc *in =
        t != NULL ? catalog_schema_by_id(s->base, t->schema_id) : NULL;
    if (in == NULL || in->temp_node != 0) {
        return;
    }
    w->database_id = t->database_id;
    struct placement_rule rule = table_placement_rule(s->base, t);
    if (w->index_to != 0 || (rule.regions == NULL && rule.replicas == 0)) {
        return;
    }
    wipe_set_rule(s->arena, w, &rule);
}

void schema_keep_wiped(struct schema_txn *s)
{
    ASSERT(s->nops > 0 && s->ops[s->nops - 1].kind == SCHEMA_WIPE);
    s->ops[s->nops - 1].wipe->is_kept = s->keeps_rows = true;
}

void schema_wipe_table(struct schema_txn *s, const Sherd__V1__TableDesc *t)
{
    bool may_return = temporary_ids_may_return(s->router, t);
    (may_return ? wipe_init_generation : wipe_init_table)(s->arena, log_add(s, SCHEMA_WIPE)->wipe,
                                                          t);
}

void schema_each_wipe(const struct schema_txn *s,
                      void (*fn)(void *ctx, const Sherd__V1__SchemaWipe *w), void *ctx)
{
    for (int i = 0; i < s->nops; i++) {
        if (s->ops[i].kind == SCHEMA_WIPE) {
            fn(ctx, s->ops[i].wipe);
        }
    }
    for (int i = 0; i < s->nbuilt; i++) {
        fn(ctx, &s->built[i]);
    }
}

static Sherd__V1__SchemaWipe *built_add(struct schema_txn *s)
{
    s->built = mem_realloc(s->built, sizeof(*s->built) * (size_t)(s->nbuilt + 1));
    return &s->built[s->nbuilt++];
}

Sherd__V1__SchemaWipe *schema_wipe_on_abort(struct schema_txn *s, const Sherd__V1__TableDesc *t)
{
    wipe_init_table(s->arena, built_add(s), t);
    return &s->built[s->nbuilt - 1];
}

Sherd__V1__SequenceState *schema_sequence(struct schema_txn *s, uint64_t id)
{
    for (int i = s->nops - 1; i >= 0; i--) {
        if (s->ops[i].kind == SCHEMA_SEQUENCE && s->ops[i].sequence == id) {
            return s->ops[i].state;
        }
    }
    return NULL;
}

void schema_restart_sequence(struct schema_txn *s, uint64_t id, int64_t value)
{
    struct schema_op *op = log_add(s, SCHEMA_SEQUENCE);
    op->sequence = id;
    op->state = ARENA_NEW(s->arena, Sherd__V1__SequenceState);
    sherd__v1__sequence_state__init(op->state);
    op->state->last = value;
}

/* ---- locks ---- */

struct status *schema_wait_for_job(struct fiber *f, struct schema_txn *s, uint64_t job_id)
{
    struct schema_wait w;
    struct slice key = meta_key_in(s->arena, "job/", job_id, 8), value;
    uint64_t revision;
    struct status *st = NULL;
    schema_wait_begin(&w, s->router, s->txn, s->lock_timeout_ms);
    w.jobs[w.njobs++] = job_id;
    while (st == NULL && meta_get(s->router->meta, key, &value, &revision)) {
        st = schema_wait_pause(f, &w, POLL_MS);
    }
    schema_wait_end(&w);
    TRY(st);
    return status_new(CONFLICT, "the schema was changed by another session");
}

/* The snapshot of the transaction must be younger than the lock. */
struct status *schema_settle(struct fiber *f, struct schema_txn *s)
{
    switch (txn_isolation(s->txn)) {
    case TXN_READ_COMMITTED:
        return txn_statement_begin(f, s->txn);
    case TXN_SERIALIZABLE:
        /* A refresh undoes the statement's writes, and forgets what its functions have read. */
        if (txn_has_writes(s->txn) || txn_has_run_inner(s->txn)) {
            TRY(txn_statement_begin(f, s->txn));
        }
        return txn_start(s->txn) != 0 ? txn_refresh(f, s->txn) : NULL;
    case TXN_REPEATABLE_READ:
        s->has_old_snapshot |= txn_start(s->txn) != 0;
        break;
    }
    return NULL;
}

bool schema_has_old_snapshot(const struct schema_txn *s)
{
    return s->has_old_snapshot;
}

void schema_hide_indexes(struct schema_txn *s)
{
    s->hides_indexes = true;
}

bool schema_hides_indexes(const struct schema_txn *s)
{
    return s->hides_indexes;
}

void schema_announce(struct schema_txn *s)
{
    s->wants_announcement = true;
}

void schema_follow_write(struct schema_txn *s, struct slice key, uint64_t revision_before,
                         uint64_t revision)
{
    for (int i = 0; i < s->nops; i++) {
        struct schema_op *op = &s->ops[i];
        if (op->kind == SCHEMA_COMPARE && op->revision == revision_before &&
            slice_eq(op->key, key)) {
            op->revision = revision;
        }
    }
}

struct status *schema_lock_schema(struct fiber *f, struct schema_txn *s, uint32_t schema_id,
                                  const char *what)
{
    for (int i = 0; i < s->nschemas; i++) {
        if (s->schemas[i] == schema_id) {
            return NULL;
        }
    }
    struct slice key = meta_key_in(s->arena, "schema/", schema_id, 4);
    struct catalog *now = catalog_current(router_catalog(s->router));
    const Sherd__V1__SchemaDesc *was = catalog_schema_by_id(now, schema_id);
    if (was == NULL && log_has(s, key)) {
        catalog_unref(now);
        return NULL; /* made here */
    }
    s->what = what;
    uint64_t busy = was != NULL ? was->changing_job : 0;
    struct status *st =
        was == NULL ? status_new(CONFLICT, "the schema was changed by another session") : NULL;
    struct change c;
    change_init(&c, s->arena);
    if (st == NULL && busy == 0) {
        st = schema_job_make_id(f, s);
    }
    if (st == NULL && busy == 0) {
        Sherd__V1__SchemaDesc next = *was;
        next.changing_job = s->held.job_id;
        change_compare(&c, key, catalog_mod_revision(now, key));
        change_put(&c, key, pb_pack_in(&next, s->arena));
        s->schemas = mem_realloc(s->schemas, sizeof(*s->schemas) * (size_t)(s->nschemas + 1));
        s->schema_revisions = mem_realloc(s->schema_revisions,
                                          sizeof(*s->schema_revisions) * (size_t)(s->nschemas + 1));
        s->schemas[s->nschemas++] = schema_id;
        st = schema_job_put(f, s, &c);
        if (st != NULL) {
            s->nschemas--;
        } else {
            s->schema_revisions[s->nschemas - 1] = s->job_revision;
            schema_follow_write(s, key, catalog_mod_revision(now, key), s->job_revision);
        }
    }
    catalog_unref(now);
    TRY(st);
    return busy != 0 ? schema_wait_for_job(f, s, busy) : NULL;
}

/* Before `value` is put as a sequence's descriptor: takes its lock if others may use it and it will
 * give other values. */
static struct status *lock_sequence(struct fiber *f, struct schema_txn *s, struct slice value)
{
    void *message;
    TRY(pb_unpack(&sherd__v1__sequence_desc__descriptor, s->arena, value, &message));
    const Sherd__V1__SequenceDesc *q = message, *old = catalog_sequence_by_id(s->base, q->id);
    if (old == NULL || (schema_sequence(s, q->id) == NULL && q->increment == old->increment &&
                        q->min == old->min && q->max == old->max && q->cycle == old->cycle)) {
        return NULL;
    }
    uint64_t other = sequence_locked_by(s->router, q->id, s->held.job_id);
    if (other != 0) {
        return schema_wait_for_job(f, s, other);
    }
    if (sequence_locked_by(s->router, q->id, 0) == 0) {
        s->sequences = mem_realloc(s->sequences, sizeof(q->id) * (size_t)(s->nsequences + 1));
        s->sequences[s->nsequences++] = q->id;
    }
    return NULL;
}

/* Puts the job as it stands, and waits until every router has seen it. */
static struct status *tell_routers(struct fiber *f, struct schema_txn *s, uint64_t timeout_ms)
{
    struct change c;
    change_init(&c, s->arena);
    TRY(schema_job_make_id(f, s));
    TRY(schema_job_put(f, s, &c));
    struct table_users nobody = {.but = s->txn,
                                 .has_skipped = &s->has_skipped_router,
                                 .revision = s->job_revision,
                                 .timeout_ms = timeout_ms};
    return table_users_wait(f, s->router, &nobody, NULL);
}

/* What is built for one partition will be built for the others. The job, which grows with their
 * number, names all of that at once and need not be put for each. */
static void name_ahead(struct schema_txn *s, uint32_t first, uint32_t count)
{
    struct catalog *c = schema_catalog(s);
    for (int i = 0; i < s->nlocks; i++) {
        const Sherd__V1__TableDesc *t = catalog_table_by_id(c, s->locks[i].table_id);
        if (t != NULL && t->parent_id != 0 && t->id != first && s->locks[i].state == LOCK_HELD) {
            wipe_init(&s->locks[i].ahead, t->id, t->next_index_id, t->next_index_id + count);
        }
    }
    catalog_unref(c);
}

struct status *schema_note_built(struct fiber *f, struct schema_txn *s,
                                 const Sherd__V1__TableDesc *t, uint32_t from, uint32_t to)
{
    struct schema_lock *l = schema_lock_of(s, t->id);
    ASSERT(l != NULL);
    bool is_named = l->ahead.index_from <= from && to <= l->ahead.index_to && table_home(t) == 0;
    l->ahead.index_to = 0;
    wipe_init_indexes(s->arena, built_add(s), t, from, to);
    if (is_named) {
        return NULL;
    }
    name_ahead(s, t->id, to - from);
    struct change c;
    change_init(&c, arena_create(0));
    struct status *st = schema_job_put(f, s, &c);
    for (int i = 0; i < s->nlocks && st != NULL; i++) {
        s->locks[i].ahead.index_to = 0;
    }
    arena_destroy(c.a);
    return st;
}

struct status *schema_add(struct fiber *f, struct schema_txn *s, const Sherd__V1__MetaTxnRequest *x,
                          const enum table_mode *modes, const char *what)
{
    s->what = what;
    catalog_unref(schema_catalog(s));
    for (size_t i = 0; i < x->n_compares; i++) {
        uint32_t id = schema_id_in(pb_slice(x->compares[i]->key), "schema/");
        const Sherd__V1__SchemaDesc *d = id != 0 ? catalog_schema_by_id(s->base, id) : NULL;
        if (d != NULL && d->changing_job != 0 && d->changing_job != s->held.job_id) {
            return schema_wait_for_job(f, s, d->changing_job);
        }
    }
    TRY(schema_lock_compared(f, s, x, modes));
    int had_sequences = s->nsequences;
    for (size_t i = 0; i < x->n_puts; i++) {
        bool is_sequence = slice_has_prefix(pb_slice(x->puts[i]->key), slice_str("seq/"));
        TRY(is_sequence ? lock_sequence(f, s, pb_slice(x->puts[i]->value)) : NULL);
    }
    TRY(s->nsequences > had_sequences ? tell_routers(f, s, s->lock_timeout_ms) : NULL);
    for (size_t i = 0; i < x->n_compares; i++) {
        struct slice key = pb_slice(x->compares[i]->key);
        uint32_t table = schema_id_in(key, "table/");
        bool is_shared = slice_has_prefix(key, slice_str(META_PREFIX_TABLE_USE)); /* put blindly */
        if ((table != 0 && schema_has_changed(s, table)) || (log_has(s, key) && !is_shared)) {
            continue; /* nobody else can change it */
        }
        struct schema_op *op = log_add(s, SCHEMA_COMPARE);
        op->key = arena_copy(s->arena, key);
        op->revision = x->compares[i]->mod_revision;
        s->may_hide_change |= op->revision != catalog_mod_revision(s->base, key);
    }
    for (size_t i = 0; i < x->n_deletes; i++) {
        log_key(s, SCHEMA_DELETE, pb_slice(x->deletes[i]));
        if (i % KEYS_AT_ONCE == KEYS_AT_ONCE - 1) {
            catalog_unref(schema_catalog(s));
            TRY(turn_share(f));
        }
    }
    for (size_t i = 0; i < x->n_puts; i++) {
        struct slice key = pb_slice(x->puts[i]->key), value = pb_slice(x->puts[i]->value);
        if (key.len == 12 && memcmp(key.data, "seq/", 4) == 0 && !log_has(s, key) &&
            catalog_mod_revision(s->base, key) == 0) {
            void *q;
            TRY(pb_unpack(&sherd__v1__sequence_desc__descriptor, s->arena, value, &q));
            schema_restart_sequence(s, get_u64(key.data + 4),
                                    ((Sherd__V1__SequenceDesc *)q)->start);
        }
        log_key(s, SCHEMA_PUT, key)->value = arena_copy(s->arena, value);
    }
    return NULL;
}

/* ---- commit ---- */

/* Lets reads in the past reach behind the commit of t, if none of its old keys are wiped at once.
 * That holds for the tables that refer to a truncated one, too. Keys that nobody could read go. */
static struct status *note_truncation(struct schema_txn *s, Sherd__V1__TableDesc *t)
{
    const Sherd__V1__TableDesc *old = catalog_table_by_id(s->base, t->id);
    bool is_kept = old != NULL;
    for (int i = 0; i < s->nops; i++) {
        const struct schema_op *op = &s->ops[i];
        is_kept &= op->kind != SCHEMA_WIPE || op->wipe->table_id != t->id || op->wipe->is_kept;
    }
    TRY(is_kept ? truncation_add(s->arena, old, t, &is_kept) : NULL);
    for (int i = 0; i < s->nops; i++) {
        if (s->ops[i].kind == SCHEMA_WIPE && s->ops[i].wipe->table_id == t->id) {
            s->ops[i].wipe->is_kept &= is_kept;
        }
    }
    return NULL;
}

/* The descriptor as it is committed: in this form, and its indexes made over rows usable, from the
 * commit on. */
static struct status *finish_table(struct schema_txn *s, struct slice value, uint64_t commit,
                                   struct slice *out)
{
    void *message;
    TRY(pb_unpack(&sherd__v1__table_desc__descriptor, s->arena, value, &message));
    Sherd__V1__TableDesc *t = message;
    t->changing_job = 0;
    const struct schema_lock *l = schema_lock_of(s, t->id);
    table_stamp_change(s, t, commit);
    t->readable_job = 0;
    t->version += table_version_is_unpublished(t->version) || (l != NULL && l->had_readers);
    t->next_index_id = next_index_id(s, t);
    for (size_t i = 0; i < t->n_indexes; i++) {
        if (t->indexes[i]->usable_from == INDEX_USABLE_BY_MAKER) {
            t->indexes[i]->usable_from = commit;
        }
    }
    /* A subscription that closes the table to other writers, or opens it, keeps its history too. */
    const Sherd__V1__TableDesc *old = catalog_table_by_id(s->base, t->id);
    bool changes_writers = old != NULL && old->read_only_for != t->read_only_for;
    TRY(s->keeps_rows || changes_writers ? note_truncation(s, t) : NULL);
    *out = pb_pack_in(t, s->arena);
    return NULL;
}

/* A descriptor that was copied after a DROP was rolled back to a savepoint still has the lock. */
static struct status *finish_schema(struct schema_txn *s, struct slice value, struct slice *out)
{
    void *message;
    TRY(pb_unpack(&sherd__v1__schema_desc__descriptor, s->arena, value, &message));
    Sherd__V1__SchemaDesc *d = message;
    d->changing_job = 0;
    *out = pb_pack_in(d, s->arena);
    return NULL;
}

/* A router that has seen the sequence's lock draws nothing until it sees the new descriptor, and
 * then discards the values that it has cached. */
static bool has_stopped_routers(struct schema_txn *s, uint64_t sequence)
{
    bool is_locked = false;
    for (int i = 0; i < s->nsequences; i++) {
        is_locked |= s->sequences[i] == sequence;
    }
    return is_locked && !s->has_skipped_router &&
           log_has(s, meta_key_in(s->arena, "seq/", sequence, 8));
}

/* The last thing the log does to each key. */
static struct status *add_log(struct schema_txn *s, struct change *c, uint64_t commit)
{
    for (int i = s->nops - 1; i >= 0; i--) {
        const struct schema_op *op = &s->ops[i];
        switch (op->kind) {
        case SCHEMA_COMPARE:
            change_compare(c, op->key, op->revision);
            break;
        case SCHEMA_PUT:
        case SCHEMA_DELETE:
            if (op->logged->last_op != i) {
                break;
            }
            if (op->kind == SCHEMA_DELETE) {
                change_delete(c, op->key);
            } else if (schema_id_in(op->key, "table/") != 0) {
                struct slice value;
                TRY(finish_table(s, op->value, commit, &value));
                change_put(c, op->key, value);
            } else if (schema_id_in(op->key, "schema/") != 0) {
                struct slice value;
                TRY(finish_schema(s, op->value, &value));
                change_put(c, op->key, value);
            } else {
                change_put(c, op->key, op->value);
            }
            break;
        case SCHEMA_SEQUENCE:
            if (schema_sequence(s, op->sequence) == op->state) {
                struct catalog *now = schema_catalog(s);
                if (catalog_sequence_by_id(now, op->sequence) != NULL) {
                    s->restarts |= catalog_sequence_by_id(s->base, op->sequence) != NULL &&
                                   !has_stopped_routers(s, op->sequence);
                    change_put(c, meta_key_in(s->arena, "seqstate/", op->sequence, 8),
                               pb_pack_in(op->state, s->arena));
                }
                catalog_unref(now);
            }
            break;
        case SCHEMA_WIPE:
        case SCHEMA_LOCK:
            break;
        }
    }
    return NULL;
}

static bool index_is_left(const Sherd__V1__TableDesc *t, const Sherd__V1__SchemaWipe *w)
{
    for (size_t i = 0; t != NULL && i < t->n_indexes; i++) {
        if (w->index_to == 0) {
            return true;
        }
        uint32_t id = t->indexes[i]->index_id;
        if (id >= w->index_from && id < w->index_to) {
            return true;
        }
    }
    return false;
}

/* What is to be done after the commit. */
static void fill_cleanup(struct schema_txn *s, Sherd__V1__SchemaChange *x, uint32_t attempt,
                         uint64_t commit)
{
    struct arena *a = s->arena;
    struct catalog *now = schema_catalog(s);
    x->state = STATE(COMMITTED);
    x->attempt = attempt;
    x->commit = commit;
    if (s->txn != NULL) {
        int n = txn_write_shards(s->txn, NULL, 0);
        x->shards = ARENA_ARRAY(a, uint64_t, n + 1);
        x->n_shards = (size_t)txn_write_shards(s->txn, x->shards, n);
    }
    x->wipe_committed = ARENA_ARRAY(a, Sherd__V1__SchemaWipe *, s->nops + s->nbuilt + 1);
    for (int i = 0; i < s->nops; i++) {
        if (s->ops[i].kind == SCHEMA_WIPE) {
            describe_wipe(s, s->ops[i].wipe);
            x->wipe_committed[x->n_wipe_committed++] = s->ops[i].wipe;
        }
    }
    for (int i = 0; i < s->nbuilt; i++) { /* built, and dropped again or rolled back to before */
        if (!index_is_left(catalog_table_by_id(now, s->built[i].table_id), &s->built[i])) {
            x->wipe_committed[x->n_wipe_committed++] = &s->built[i];
        }
    }
    catalog_unref(now);
}

/* The metadata leader has refused the change, so it is known not to be committed. */
static bool lacks_space(const struct status *st)
{
    return st != NULL && strcmp(st->sqlstate, "53100") == 0;
}

/* A lost answer: the job tells. */
static struct status *learn_outcome(struct fiber *f, struct schema_txn *s, struct status *cause)
{
    uint64_t give_up = loop_clock_ns(s->router->loop) + ms_to_ns(DECIDE_PATIENCE_MS);
    for (;;) {
        bool is_committed = false;
        uint32_t attempt;
        uint64_t commit;
        struct status *st =
            meta_job_decide(f, s->router->meta, s->held.job_id, &is_committed, &attempt, &commit);
        if (st == NULL) {
            status_free(cause);
            s->has_decided = is_committed;
            s->decided_revision = meta_revision(s->router->meta);
            return is_committed
                       ? NULL
                       : status_new(CONFLICT, "the schema change was aborted by another router");
        }
        status_free(st);
        if (loop_clock_ns(s->router->loop) >= give_up) {
            return cause;
        }
        st = fiber_sleep(f, ms_to_ns(100));
        if (st != NULL) {
            status_free(st);
            return cause;
        }
    }
}

/* The one change that commits (txn_decide_by). The job stays, COMMITTED, if there are rows to
 * finalize or keys to wipe. Otherwise it goes at once, which saves a write of the log. */
static struct status *decide(struct fiber *f, void *ctx, uint32_t attempt, uint64_t commit)
{
    struct schema_txn *s = ctx;
    struct change c;
    change_init(&c, s->arena);
    crash_at(CRASH_SCHEMA_PREPARED);
    TRY(add_log(s, &c, commit));
    c.txn.commit = commit;
    for (int i = 0; i < s->nlocks; i++) {
        struct slice key = meta_key_in(s->arena, "table/", s->locks[i].table_id, 4);
        change_compare(&c, key, s->locks[i].revision);
        if (log_has(s, key)) {
            continue;
        }
        /* Locked, and left as it is: back at the version of the lock. */
        const Sherd__V1__TableDesc *t = catalog_table_by_id(s->base, s->locks[i].table_id);
        if (t == NULL) {
            return status_new(CONFLICT, "the schema change was aborted by another router");
        }
        Sherd__V1__TableDesc next = *t;
        next.changing_job = 0;
        next.version = s->locks[i].version + s->locks[i].had_readers;
        next.next_index_id = next_index_id(s, t);
        change_put(&c, key, pb_pack_in(&next, s->arena));
    }
    for (int i = 0; i < s->nschemas; i++) {
        struct slice key = meta_key_in(s->arena, "schema/", s->schemas[i], 4);
        change_compare(&c, key, s->schema_revisions[i]);
        const Sherd__V1__SchemaDesc *d = catalog_schema_by_id(s->base, s->schemas[i]);
        if (!log_has(s, key) && d != NULL) {
            Sherd__V1__SchemaDesc next = *d;
            next.changing_job = 0;
            change_put(&c, key, pb_pack_in(&next, s->arena));
        }
    }
    Sherd__V1__SchemaChange x = SHERD__V1__SCHEMA_CHANGE__INIT;
    fill_cleanup(s, &x, attempt, commit);
    s->has_cleanup = x.n_shards > 0 || x.n_wipe_committed > 0;
    ASSERT(s->job_revision != 0 || !s->has_cleanup);
    if (s->job_revision != 0) {
        struct slice key = meta_key_in(s->arena, "job/", s->held.job_id, 8);
        change_compare(&c, key, s->job_revision);
        if (s->has_cleanup) {
            change_put(&c, key, schema_job_bytes(s, c.a, &x));
        } else {
            change_delete(&c, key);
        }
    }
    bool is_done = false;
    struct status *st = role_uses_commit(f, s, &c, &is_done);
    s->may_have_decided |= st != NULL;
    if (st != NULL) {
        return s->has_cleanup && !lacks_space(st) ? learn_outcome(f, s, st) : st;
    }
    if (!is_done) {
        return read_set_refusal(s, &c);
    }
    s->has_decided = true;
    crash_at(CRASH_SCHEMA_COMMITTED);
    return NULL;
}

/* Rows that are to be prepared or wiped hang on the job. */
static struct status *need_job(struct fiber *f, struct schema_txn *s)
{
    bool is_needed = txn_write_shards(s->txn, NULL, 0) > 0;
    for (int i = 0; i < s->nops; i++) {
        is_needed |= s->ops[i].kind == SCHEMA_WIPE;
    }
    if (s->job_revision != 0 || !is_needed) {
        return NULL;
    }
    TRY(schema_job_make_id(f, s));
    struct change c;
    change_init(&c, s->arena);
    return schema_job_put(f, s, &c);
}

/* Whether all rows that it has written are in tables that it has made, which nobody else can see.
 */
static bool writes_new_only(const struct schema_txn *s)
{
    const uint32_t *tables;
    int n = txn_written(s->txn, &tables);
    for (int i = 0; i < n; i++) {
        if (!schema_is_new(s, tables[i])) {
            return false;
        }
    }
    return txn_has_writes(s->txn);
}

/* Rows that nobody can see before the catalog has their tables need not wait for it prepared: they
 * are committed first, so that they may be as many as in any transaction. If the catalog's change
 * does not come, the job wipes them. A journal would keep them, so logged rows never go this way. */
static struct status *commit_rows_first(struct fiber *f, struct schema_txn *s)
{
    const uint32_t *tables;
    int n = txn_written(s->txn, &tables);
    for (int i = 0; i < n; i++) {
        const Sherd__V1__TableDesc *t = catalog_table_by_id(s->overlay, tables[i]);
        if (t != NULL) {
            wipe_init_table(s->arena, built_add(s), t);
        }
    }
    for (struct schema_op *op = s->ops; op < s->ops + s->nops; op++) {
        uint32_t id = op->kind == SCHEMA_WIPE ? op->wipe->table_id : 0;
        if (schema_is_new(s, id) && catalog_table_by_id(s->base, id) == NULL &&
            catalog_table_by_id(s->overlay, id) ==
                NULL) { /* Dropped again, so it goes either way. */
            *built_add(s) = *op->wipe;
            op->kind = SCHEMA_LOCK;
        }
    }
    struct change c;
    change_init(&c, s->arena);
    struct status *st = schema_job_make_id(f, s);
    if (st == NULL) {
        st = schema_job_put(f, s, &c);
    }
    struct txn *t = s->txn;
    s->txn = NULL;
    if (st != NULL) {
        txn_rollback(f, t);
        return st;
    }
    st = txn_commit(f, t);
    if (status_is(st, STATUS_UNKNOWN_OUTCOME)) { /* committed or not, it will not be seen */
        status_free(st);
        st = status_new(CONFLICT, "could not serialize access: the rows of new tables may be "
                                  "incomplete");
    }
    TRY(st);
    uint64_t now;
    TRY(meta_timestamp(f, s->router->meta, &now));
    fiber_mask(f);
    st = decide(f, s, 0, now);
    fiber_unmask(f);
    return st;
}

struct joint_commit {
    struct schema_txn *schema;
    struct status *refusal;
};

/* Only CONFLICT tells the transaction to abort, so a refusal is kept for the client. */
static struct status *decide_together(struct fiber *f, void *ctx, uint32_t attempt, uint64_t commit)
{
    struct joint_commit *j = ctx;
    struct status *st = decide(f, j->schema, attempt, commit);
    if (!lacks_space(st)) {
        return st;
    }
    j->refusal = st;
    return status_new(CONFLICT, "%s", st->message);
}

static struct status *commit_together(struct fiber *f, struct schema_txn *s)
{
    struct status *st = need_job(f, s);
    if (st != NULL) {
        txn_rollback(f, s->txn);
        return st;
    }
    struct joint_commit j = {.schema = s};
    struct txn_decision d = {.job_id = s->held.job_id, .decide = decide_together, .ctx = &j};
    txn_decide_by(s->txn, &d);
    st = txn_commit(f, s->txn);
    if (j.refusal == NULL) {
        return st;
    }
    status_free(st);
    return j.refusal;
}

void schema_await_splits_later(struct schema_txn *s)
{
    s->awaits_splits = true;
}

static bool changes_shared_objects(const struct schema_txn *s)
{
    for (int i = 0; i < s->nops; i++) {
        const struct schema_op *op = &s->ops[i];
        if (op->logged != NULL && op->logged->last_op == i &&
            announcement_is_needed(s->base, s->overlay, op->key, op->kind == SCHEMA_DELETE)) {
            return true;
        }
    }
    return false;
}

struct status *schema_commit(struct fiber *f, struct schema_txn *s)
{
    struct status *st = s->has_weak_lock ? table_users_guard_commit(f, s->txn, s) : NULL;
    if (st == NULL && s->nops == 0 && s->job_revision == 0) { /* All of it was rolled back. */
        st = txn_commit(f, s->txn);
        if (s->awaits_splits) { /* of an index that a job has built */
            status_consume(splits_await(f, s->router->meta));
        }
        temporary_ids_settle(s);
        schema_free(s);
        return st;
    }
    catalog_unref(schema_catalog(s));
    /* A held write must not come behind the fence (W8). */
    st = st != NULL ? st : txn_statement_begin(f, s->txn);
    st = st != NULL ? st : schema_fence_readers(f, s);
    bool is_shared = changes_shared_objects(s);
    if (is_shared && announcement_has_audience(s)) {
        schema_announce(s);
    }
    if (st == NULL && s->wants_announcement) {
        s->is_announced = true;
        st = tell_routers(f, s, 0); /* It waits for no lock, so lock_timeout does not apply. */
    }
    if (st != NULL) {
        txn_rollback(f, s->txn);
    } else {
        st = writes_new_only(s) && !txn_has_logged(s->txn) ? commit_rows_first(f, s)
                                                           : commit_together(f, s);
    }
    ASSERT(st != NULL || s->has_decided);
    temporary_ids_settle(s);
    if (s->has_decided) {
        fiber_mask(f);
        status_consume(meta_wait_revision(f, s->router->meta, s->decided_revision));
        if (s->restarts) { /* nextval anywhere follows it: other routers' blocks have run out */
            status_consume(fiber_sleep(f, ms_to_ns(META_SEQUENCE_LEASE_MS * 21 / 20)));
        }
        fiber_unmask(f);
    }
    if (s->has_decided && is_shared && !s->is_announced) { /* A router may have joined meanwhile. */
        status_consume(catalog_lease_spread(f, s->router));
    }
    if (s->has_decided && s->detached_table != 0) { /* A timeout cannot undo the commit. */
        s->txn = NULL;
        status_consume(schema_await_users(f, s, s->detached_table));
    }
    bool is_gone = s->job_revision == 0 || (s->has_decided && !s->has_cleanup);
    uint64_t job = is_gone ? 0 : s->held.job_id;
    struct router *r = s->router;
    bool awaits_splits = s->has_decided && s->awaits_splits;
    schema_free(s);
    if (job != 0) { /* committed: to be cleaned up; else: to be undone */
        registry_request(r, JOB_SCHEMA, job);
    }
    if (awaits_splits) { /* A timeout ends only the wait. */
        status_consume(splits_await(f, r->meta));
    }
    return st;
}

void schema_abort(struct schema_txn *s)
{
    uint64_t job = s->held.job_id;
    struct router *r = s->router;
    temporary_ids_settle(s);
    schema_free(s);
    if (job != 0) {
        registry_request(r, JOB_SCHEMA, job);
    }
}
