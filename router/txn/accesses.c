/* See accesses.h. */
#include "accesses.h"

#include "base/mem.h"
#include "reserve.h"

enum {
    STATEMENTS_MAX = 10000,
    KEYS_PER_ACCESS = 8, /* that are compared with earlier ones */
    READERS_GONE_MS = 500,
    LEADERS_MAX = 24, /* accesses whose followers are learned */
};

/* ---- statements and their accesses ---- */

void txn_statement_shape(struct txn *t, uint64_t shape)
{
    patience_resume(t);
    if (!t->options.reserves || t->options.implicit || !txn_may_advance(t)) {
        return;
    }
    if (t->reserving == NULL) {
        t->reserving = MEM_NEW(struct reserving);
        t->reserving->store = lesson_store_of(t->router);
    }
    struct reserving *x = t->reserving;
    x->shape = shape;
    x->has_cursor = !list_is_empty(&t->views);
    if (x->statement_count == x->statement_cap && x->statement_cap < STATEMENTS_MAX) {
        x->statement_cap = x->statement_cap * 2 + 8;
        x->statements =
            mem_realloc(x->statements, sizeof(*x->statements) * (size_t)x->statement_cap);
    }
    if (x->statement_count < x->statement_cap) {
        x->statements[x->statement_count++] = (struct shaped_statement){t->statement, shape, false};
    } else { /* later reads are not attributed */
        x->statements[x->statement_count - 1].shape = 0;
    }
}

void txn_statement_end(struct txn *t)
{
    t->patience.silent_since_ns = loop_now_ns(t->router->loop);
    if (t->reserving != NULL) {
        t->reserving->has_cursor = !list_is_empty(&t->views);
    }
}

uint32_t access_database(const struct txn *t, uint32_t table_id)
{
    struct catalog *c = catalog_current(t->router->catalog);
    const Sherd__V1__TableDesc *table = catalog_table_by_id(c, table_id);
    const Sherd__V1__SchemaDesc *schema =
        table != NULL ? catalog_schema_by_id(c, table->schema_id) : NULL;
    uint32_t id = schema != NULL && schema->temp_node == 0 ? table->database_id : 0;
    catalog_unref(c);
    return id;
}

struct lesson *access_lesson(struct reserving *x, int access)
{
    return learned_get(&x->store->learned, x->accesses[access].key);
}

static int find_access(struct txn *t, uint32_t table_id)
{
    struct reserving *x = t->reserving;
    struct lesson_key key = {x->shape, table_id};
    for (int i = x->access_count - 1; i >= 0; i--) {
        if (x->accesses[i].key.shape == key.shape && x->accesses[i].key.table_id == table_id) {
            return i;
        }
    }
    if (key.shape == 0 || x->access_count == ACCESSES_MAX ||
        (learned_find(&x->store->learned, key) == NULL &&
         (!t->options.is_cautious || access_database(t, table_id) == 0))) {
        return -1;
    }
    if (x->access_count % 8 == 0) {
        x->accesses =
            mem_realloc(x->accesses, sizeof(*x->accesses) * (size_t)(x->access_count + 8));
    }
    x->accesses[x->access_count] = (struct access){.key = key};
    return x->access_count++;
}

/* Returns whether the transaction has asked for the key before, and remembers it. */
static bool has_seen(struct reserving *x, struct slice key)
{
    unsigned hash = 0;
    HASH_VALUE(key.data, (unsigned)key.len, hash);
    for (unsigned i = 0; i < x->key_count && i < KEYS_KEPT; i++) {
        if (x->keys[i] == hash) {
            return true;
        }
    }
    x->keys[x->key_count++ % KEYS_KEPT] = hash;
    return false;
}

static void note_write(struct reserving *x, uint32_t table_id, bool inserts)
{
    for (int i = 0; i < x->access_count; i++) {
        if (x->accesses[i].key.table_id == table_id) {
            x->accesses[i].is_written = true;
            x->accesses[i].is_inserted |= inserts;
        }
    }
}

/* Whether an earlier access has used the table. is_search: only one that did not name its rows. */
static bool has_used(const struct reserving *x, uint32_t table_id, bool is_search)
{
    for (int i = 0; i < x->access_count; i++) {
        const struct access *a = &x->accesses[i];
        if (a->key.table_id == table_id && a->is_new && !(is_search && a->is_by_key)) {
            return true;
        }
    }
    return false;
}

int access_of_scan(struct txn *t, const struct fragment *fr, bool is_inner)
{
    struct reserving *x = t->reserving;
    int at = find_access(t, fr->table_id);
    if (fr->change != NULL || fr->lock >= LOCK_NO_KEY_UPDATE) {
        note_write(x, fr->table_id, false);
    }
    if (at < 0) {
        return at;
    }
    bool is_new = is_inner, has_range = is_inner;
    for (int i = 0; i < fr->nspans && i < KEYS_PER_ACCESS; i++) {
        is_new |= !has_seen(x, fr->spans[i].start);
        has_range |= !fr->spans[i].is_point;
    }
    bool is_by_key = !has_range && !fr->is_lookup && !fr->is_keys_only && fr->entry == NULL;
    /* Rows that are named after a search of their table are taken to be among those it has found. */
    is_new &= !is_by_key || !has_used(x, fr->table_id, true);
    struct access *a = &x->accesses[at];
    a->is_by_key = is_by_key;
    a->is_repeated |= a->is_new && is_new;
    a->is_new |= is_new;
    a->is_read |= is_new && (fr->lock == LOCK_NONE || has_range);
    a->give_up_ns = 0;
    return at;
}

int access_of_claim(struct txn *t, uint32_t table_id)
{
    int at = find_access(t, table_id);
    if (at >= 0) {
        t->reserving->accesses[at].give_up_ns = 0;
    }
    return at;
}

int access_of_write(struct txn *t, const struct txn_write *ops, int nops, uint32_t table_id)
{
    struct reserving *x = t->reserving;
    bool writes = false, inserts = false;
    for (int i = 0; i < nops && !inserts; i++) {
        inserts = ops[i].kind == SHERD__V1__OP_KIND__OP_INSERT;
        writes |= inserts || ops[i].kind == SHERD__V1__OP_KIND__OP_PUT ||
                  ops[i].kind == SHERD__V1__OP_KIND__OP_DELETE;
    }
    int at = inserts && !has_used(x, table_id, false) ? find_access(t, table_id) : -1;
    if (writes) {
        note_write(x, table_id, inserts);
    }
    for (int i = 0; inserts && i < nops && i < KEYS_PER_ACCESS; i++) {
        (void)has_seen(x, ops[i].key);
    }
    if (at >= 0) {
        x->accesses[at].is_new = x->accesses[at].is_by_key = true;
    }
    return at;
}

/* ---- learning at the end ---- */

/* Whether the access is the first in its table, and others could get in between it and a later one. */
static bool is_revisited(const struct reserving *x, int at)
{
    const struct access *a = &x->accesses[at];
    bool is_revisited = a->is_repeated, is_read = a->is_read;
    for (int i = 0; i < x->access_count && a->is_written; i++) {
        const struct access *other = &x->accesses[i];
        if (other->key.table_id == a->key.table_id && other->is_new && i != at) {
            if (i < at) {
                return false;
            }
            is_revisited = true;
            is_read |= other->is_read;
        }
    }
    return is_revisited && is_read && a->is_written;
}

static void learn_from_access(struct txn *t, int at, struct lesson_run run, bool has_read)
{
    struct reserving *x = t->reserving;
    const struct access *a = &x->accesses[at];
    struct lesson *lesson = access_lesson(x, at);
    struct lesson_facts before = lesson->facts;
    run.wrote_table = a->is_written;
    run.came_later = a->is_new && a->key.table_id != x->accesses[0].key.table_id;
    run.inserted = a->is_inserted;
    run.revisited = run.wrote && is_revisited(x, at);
    run.was_contended = a->was_contended || run.delay_ms > 0;
    run.delay_ms += a->waited_ms;
    lesson_ran(lesson, &run);
    if (run.wrote && has_read) {
        lesson_read(&x->store->learned, lesson);
    }
    for (int i = at + 1; run.wrote && a->is_new && at < LEADERS_MAX && i < x->access_count; i++) {
        const struct access *next = &x->accesses[i];
        if (next->is_new && next->key.table_id != a->key.table_id) {
            lesson_followed(&x->store->learned, lesson, (uint32_t)next->key.table_id,
                            next->is_written);
        }
    }
    lesson_store_publish(x->store, lesson, &before);
}

void txn_reserving_end(struct txn *t)
{
    struct reserving *x = t->reserving;
    uint32_t patience_ms = patience_end(t);
    if (x == NULL) {
        return;
    }
    struct lesson_run run = {.wrote = t->written_count > 0,
                             .waited_holding = x->waited_holding,
                             .waited_at_gate = x->waited_at_gate,
                             .asked_at_gate = x->has_asked_at_gate,
                             .now_ns = loop_now_ns(t->router->loop),
                             .probed = x->has_probed,
                             .overlapped = t->stats.refreshes > 0 || x->waited_holding,
                             .delay_ms = t->patience.awaited_ms,
                             .patience_ms = patience_ms,
                             .was_blocked = t->patience.was_blocked && t->patience.has_lost_needed};
    bool has_read = false;
    for (int i = 0; i < x->access_count; i++) {
        has_read |= x->accesses[i].is_read;
    }
    if (has_read && run.wrote) {
        x->store->reader_ns = run.now_ns;
    }
    run.is_without_readers = run.now_ns - x->store->reader_ns > ms_to_ns(READERS_GONE_MS);
    for (int i = 0; i < x->access_count; i++) {
        learn_from_access(t, i, run, has_read);
    }
    mem_free(x->accesses);
    mem_free(x->statements);
    mem_free(x);
    t->reserving = NULL;
}

/* ---- failures ---- */

/* The first access whose order is known to be able to deadlock, or else the first of all. */
static struct lesson_key first_to_gate(const struct reserving *x)
{
    for (int i = 0; i < x->access_count; i++) {
        const struct lesson *lesson = learned_find(&x->store->learned, x->accesses[i].key);
        if (lesson != NULL && lesson->facts.gates != 0 && !lesson->facts.is_gated) {
            return lesson->facts.key;
        }
    }
    return x->access_count > 0 ? x->accesses[0].key : (struct lesson_key){0};
}

static struct txn_lost_read lost_read_of(const struct txn *t, const Sherd__V1__Conflict *c)
{
    const struct reserving *x = t->reserving;
    if (x == NULL || c->statement == 0 || c->table_id == 0) {
        return (struct txn_lost_read){0};
    }
    int at = x->statement_count - 1;
    while (at >= 0 && x->statements[at].command > c->statement) {
        at--;
    }
    if (at < 0) {
        return (struct txn_lost_read){0};
    }
    struct lesson_key first = first_to_gate(x);
    return (struct txn_lost_read){.shape = x->statements[at].shape,
                                  .table_id = c->table_id,
                                  .was_reserved = x->statements[at].has_reserved,
                                  .has_expired = t->patience.has_lost_rows,
                                  .first_shape = first.shape,
                                  .first_table = (uint32_t)first.table_id};
}

void txn_note_conflict(struct txn *t, const Sherd__V1__Conflict *c)
{
    struct txn_conflict *out = t->options.conflict;
    if (c == NULL || out == NULL) {
        return;
    }
    buf_clear(&out->key);
    buf_put(&out->key, c->key.data, c->key.len);
    out->table_id = c->table_id;
    out->was_read = c->statement != 0;
    out->commit = c->commit;
    out->winner_incarnation = c->winner != NULL ? c->winner->incarnation : 0;
    out->winner_counter = c->winner != NULL ? c->winner->counter : 0;
    out->winner_node = c->winner_node;
    struct txn_lost_read lost = lost_read_of(t, c);
    if (lost.shape != 0) {
        out->lost = t->reserving->obstacle.shape != 0 ? t->reserving->obstacle : lost;
    }
}

void txn_learn_from(struct router *r, struct txn_lost_read lost)
{
    if (lost.shape == 0) {
        return;
    }
    struct lesson_store *s = lesson_store_of(r);
    struct lesson *x = learned_get(&s->learned, (struct lesson_key){lost.shape, lost.table_id});
    struct lesson_key first_key = {lost.first_shape, lost.first_table};
    struct lesson *first =
        lost.was_reserved && !lost.has_expired ? learned_find(&s->learned, first_key) : NULL;
    struct lesson_facts before = x->facts, first_before = first != NULL ? first->facts : before;
    lesson_failed(x, first);
    lesson_store_publish(s, x, &before);
    if (first != NULL && first != x) {
        lesson_store_publish(s, first, &first_before);
    }
}
