/* See learned.h. */
#include "learned.h"

#include "base/mem.h"

enum {
    UNKNOWN_RUNS = 3, /* at the gates, for a statement whose transactions have not written */
    YOUNG_RUNS = 8,   /* and for one whose transactions use several tables */

    /* A run costs 1, and more if anybody has waited. */
    COST_OF_WAIT = 4,
    MS_PER_COST = 25,
    IDLENESS_MAX_NEW = 10, /* if its transactions have never written */
    IDLENESS_MAX = 128,
    NEWS_MS = 1000,

    CARE_AT_FIRST = 64,
    CARE_AFTER_CONTENTION = 1024,

    /* Deadlocks are rare while fewer than one in HEAT_OF_WAIT transactions wait with reservations. */
    HEAT_OF_WAIT = 32,
    HEAT_MAX = 48,
    CREDIT_PROBING = 64,
    CREDIT_FULL = 256,
    CREDIT_OF_WAIT = 8, /* at a gate that was not needed */
    GATE_TERM = 2000,   /* Each try without gates may cost a failure, so tries are so far apart. */
    TERM_WITHOUT_READERS = 32, /* what a run counts when a try can cost nobody here a failure */
    STRIKES_MAX = 5,
    BUSY_MS = 100, /* between the runs of a statement whose round trips matter */

    FAILURES_TO_ESCALATE = 2,
    RUNS_PER_FAILURE = 2000, /* One failure in so many runs is tolerated. */
};

static uint32_t larger(uint32_t a, uint32_t b)
{
    return a > b ? a : b;
}

static uint32_t less_by(uint32_t a, uint32_t b)
{
    return a > b ? a - b : 0;
}

/* ---- the table ---- */

/* A shape is a hash already. */
static unsigned hash_of(struct lesson_key key)
{
    return (unsigned)(key.shape + key.table_id);
}

static void add(struct learned *l, struct lesson *x)
{
    HASH_ADD_BYHASHVALUE(hh, l->lessons, facts.key, sizeof(x->facts.key), hash_of(x->facts.key), x);
}

static void forget(struct learned *l, struct lesson *x)
{
    HASH_DEL(l->lessons, x);
    mem_free(x);
}

void learned_deinit(struct learned *l)
{
    while (l->lessons != NULL) {
        forget(l, l->lessons);
    }
}

struct lesson *learned_find(struct learned *l, struct lesson_key key)
{
    struct lesson *x = NULL;
    HASH_FIND_BYHASHVALUE(hh, l->lessons, &key, sizeof(key), hash_of(key), x);
    if (x != NULL) {
        x->is_used = true;
    }
    return x;
}

/* The oldest lesson goes, unless it has been used since it was last the oldest. */
static void evict(struct learned *l)
{
    while (l->lessons->is_used) {
        struct lesson *x = l->lessons;
        x->is_used = false;
        HASH_DEL(l->lessons, x);
        add(l, x);
    }
    forget(l, l->lessons);
}

struct lesson *learned_get(struct learned *l, struct lesson_key key)
{
    struct lesson *x = learned_find(l, key);
    if (x != NULL) {
        return x;
    }
    if (HASH_COUNT(l->lessons) >= LESSONS_MAX) {
        evict(l);
    }
    x = MEM_NEW(struct lesson);
    x->facts.key = key;
    x->facts.mode = RESERVING(EXCLUSIVE);
    x->care = CARE_AT_FIRST;
    add(l, x);
    return x;
}

bool learned_drop_table(struct learned *l, uint32_t table_id)
{
    bool had_some = false;
    for (struct lesson *x = l->lessons, *next = NULL; x != NULL; x = next) {
        next = x->hh.next;
        if (x->facts.key.table_id == table_id) {
            forget(l, x);
            had_some = true;
        }
    }
    return had_some;
}

/* ---- gates ---- */

unsigned lesson_first_gates(const struct lesson *x, bool is_first)
{
    const struct lesson_facts *k = &x->facts;
    if (k->has_written) {
        /* If it has moved to the front, the tables that came before it may now follow. */
        bool may_have_followers = k->followers[0] != 0 || (is_first && x->came_later);
        return may_have_followers && x->runs < YOUNG_RUNS ? GATE_DATABASE : 0;
    }
    return k->mode == RESERVING(EXCLUSIVE) && x->runs < UNKNOWN_RUNS ? GATE_DATABASE | GATE_TABLE
                                                                     : 0;
}

bool lesson_probes(const struct lesson *x)
{
    return x->facts.is_gated && x->gate_credit <= CREDIT_PROBING;
}

static void use_gates(struct lesson *x, uint32_t credit)
{
    x->gate_term = larger(x->facts.is_gated ? x->gate_term : GATE_TERM, credit);
    x->gate_credit = larger(x->facts.is_gated ? x->gate_credit : 0, credit);
    x->facts.is_gated = true;
    x->heat = 0;
}

/* A gate that may be needed is used until it is seen not to be. */
static void add_gate(struct lesson *x, unsigned gate)
{
    if ((x->facts.gates & gate) != gate) {
        x->facts.gates |= (uint8_t)gate;
        use_gates(x, CREDIT_PROBING);
    }
}

static void review_gates(struct lesson *x, const struct lesson_run *run)
{
    if (!x->facts.is_gated) {
        bool is_risky = x->facts.gates != 0 && !x->is_on_trial && run->wrote;
        x->heat = is_risky && run->waited_holding ? x->heat + HEAT_OF_WAIT : less_by(x->heat, 1);
        if (x->heat > HEAT_MAX) {
            use_gates(x, CREDIT_FULL);
        }
        return;
    }
    /* A gate that costs next to nothing stays, so that it is there when a quiet time ends. */
    bool is_busy = run->now_ns - x->last_run_ns < (uint64_t)BUSY_MS * 1000 * 1000;
    if (!run->waited_at_gate && !(run->asked_at_gate && is_busy)) {
        return;
    }
    if (run->wrote && run->overlapped) {
        x->gate_credit = larger(x->gate_credit, CREDIT_FULL);
    }
    x->gate_credit =
        less_by(x->gate_credit, run->probed && run->waited_at_gate ? CREDIT_OF_WAIT : 1);
    x->gate_term = less_by(x->gate_term, run->is_without_readers ? TERM_WITHOUT_READERS : 1);
    x->is_on_trial |= x->gate_term == 0;
    x->facts.is_gated = x->gate_credit > 0 && x->gate_term > 0;
}

/* ---- the order of tables ---- */

/* The index of the follower, or else of a free entry; -1 if there is neither. */
static int follower_at(const struct lesson_facts *k, uint64_t table_id)
{
    for (int i = 0; i < FOLLOWERS_MAX; i++) {
        if (k->followers[i] == table_id || k->followers[i] == 0) {
            return i;
        }
    }
    return -1;
}

static bool writes_follower(const struct lesson_facts *k, int at)
{
    return (k->written_followers >> at & 1) != 0;
}

/* Transactions that use two tables in opposite orders can deadlock if each table is written by one.
 * If both only lock rows, they do so in PostgreSQL too, and a replay hides it more cheaply than a gate. */
static void find_opposites(struct learned *l, struct lesson *x, int at)
{
    const struct lesson_facts *k = &x->facts;
    for (struct lesson *y = l->lessons; y != NULL; y = y->hh.next) {
        const struct lesson_facts *other = &y->facts;
        int back =
            other->key.table_id == k->followers[at] ? follower_at(other, k->key.table_id) : -1;
        if (back >= 0 && other->followers[back] != 0 && (k->has_read || other->has_read) &&
            (k->mode == RESERVING(EXCLUSIVE) || writes_follower(other, back)) &&
            (other->mode == RESERVING(EXCLUSIVE) || writes_follower(k, at))) {
            add_gate(x, GATE_DATABASE);
            add_gate(y, GATE_DATABASE);
        }
    }
}

void lesson_read(struct learned *l, struct lesson *x)
{
    bool is_news = !x->facts.has_read;
    x->facts.has_read = true;
    for (int i = 0; is_news && i < FOLLOWERS_MAX && x->facts.followers[i] != 0; i++) {
        find_opposites(l, x, i);
    }
}

void lesson_followed(struct learned *l, struct lesson *x, uint32_t table_id, bool is_written)
{
    struct lesson_facts *k = &x->facts;
    int at = follower_at(k, table_id);
    if (at >= 0 && (k->followers[at] == 0 || (is_written && !writes_follower(k, at)))) {
        k->followers[at] = table_id;
        k->written_followers |= (uint8_t)((unsigned)is_written << at);
        find_opposites(l, x, at);
    }
}

/* ---- modes ---- */

/* Its transactions here may have lost each race so far, and the winners' news takes some time. */
static bool awaits_news(const struct lesson *x, uint64_t now_ns)
{
    return now_ns - x->first_run_ns < (uint64_t)NEWS_MS * 1000 * 1000;
}

bool lesson_may_insert(const struct lesson *x, uint64_t now_ns)
{
    return x->facts.may_insert || x->runs == 0 || (x->has_raced && awaits_news(x, now_ns));
}

static void note_writer(struct lesson *x, unsigned mode)
{
    struct lesson_facts *k = &x->facts;
    if (!k->has_written || mode > k->mode) {
        k->mode = (uint8_t)mode;
        x->unwritten = 0;
    }
    k->has_written = true;
    x->idleness = 0;
}

static void review_mode(struct lesson *x, const struct lesson_run *run)
{
    struct lesson_facts *k = &x->facts;
    uint32_t cost = (run->was_contended ? COST_OF_WAIT : 0) + run->delay_ms / MS_PER_COST;
    x->unwritten = run->wrote_table ? 0 : x->unwritten + cost + 1;
    if (run->wrote) {
        note_writer(x, run->wrote_table ? RESERVING(EXCLUSIVE) : RESERVING(SHARED));
        k->mode = x->unwritten >= IDLENESS_MAX ? RESERVING(SHARED) : k->mode;
        return;
    }
    /* A statement may find its row for days, and then insert one. Until then IF_EMPTY is free. */
    bool is_last_resort = k->mode == RESERVING(IF_EMPTY);
    x->idleness += cost + !is_last_resort;
    uint32_t most = k->has_written && !is_last_resort ? IDLENESS_MAX : IDLENESS_MAX_NEW;
    bool is_too_soon = is_last_resort && awaits_news(x, run->now_ns);
    if (k->mode != RESERVING(NONE) && x->idleness >= most && !is_too_soon) {
        k->mode = is_last_resort ? RESERVING(NONE) : RESERVING(IF_EMPTY);
        k->is_gated = false;
        x->idleness = 0;
    }
}

void lesson_ran(struct lesson *x, const struct lesson_run *run)
{
    struct lesson_facts *k = &x->facts;
    x->first_run_ns = x->first_run_ns != 0 ? x->first_run_ns : run->now_ns;
    x->has_raced |= x->runs == 0 && (run->waited_at_gate || run->was_contended);
    x->came_later = run->came_later;
    x->runs += x->runs < UINT32_MAX;
    x->care = run->was_contended ? CARE_AFTER_CONTENTION : less_by(x->care, 1);
    x->failures = less_by(x->failures, x->runs % RUNS_PER_FAILURE == 0);
    k->may_insert |= run->inserted;
    uint32_t patience_ms = run->was_blocked ? 0 : larger(k->patience_ms, run->patience_ms);
    k->patience_ms = (uint16_t)(patience_ms < PATIENCE_MAX_MS ? patience_ms : PATIENCE_MAX_MS);
    review_gates(x, run);
    x->last_run_ns = run->now_ns;
    review_mode(x, run);
    if (run->revisited) {
        add_gate(x, GATE_TABLE);
    }
}

static void gate_after_failure(struct lesson *x)
{
    if (x->is_on_trial && !x->facts.is_gated && x->strikes < STRIKES_MAX) {
        x->strikes++;
    }
    use_gates(x, (uint32_t)GATE_TERM << x->strikes);
}

void lesson_failed(struct lesson *x, struct lesson *first)
{
    note_writer(x, x->facts.has_written ? RESERVING(SHARED) : RESERVING(EXCLUSIVE));
    x->facts.may_insert = x->facts.has_failed = true;
    x->care = CARE_AFTER_CONTENTION;
    if (first == NULL) {
        return;
    }
    if (first->facts.gates != 0 && !first->facts.is_gated) {
        gate_after_failure(first);
    } else if (++x->failures >= FAILURES_TO_ESCALATE) {
        bool has_tried_table = (x->facts.gates & GATE_TABLE) != 0 && x->facts.is_gated;
        struct lesson *gated = has_tried_table ? first : x;
        gated->facts.gates |= has_tried_table ? GATE_DATABASE : GATE_TABLE;
        gate_after_failure(gated);
        x->failures = 0;
    }
}

struct lesson *learned_merge(struct learned *l, const struct lesson_facts *facts, bool is_old)
{
    struct lesson *x = learned_get(l, facts->key);
    struct lesson_facts *k = &x->facts;
    if (facts->has_written && (!k->has_written || facts->mode > k->mode)) {
        note_writer(x, facts->mode);
    } else if (!k->has_written && facts->mode < k->mode) {
        k->mode = facts->mode;
    }
    k->may_insert |= facts->may_insert;
    k->has_failed |= facts->has_failed;
    k->patience_ms = (uint16_t)larger(k->patience_ms, facts->patience_ms);
    k->gates |= facts->gates;
    if (facts->is_gated && !k->is_gated) {
        use_gates(x, CREDIT_PROBING);
    }
    if (facts->has_read) {
        lesson_read(l, x);
    }
    for (int i = 0; i < FOLLOWERS_MAX && facts->followers[i] != 0; i++) {
        if (is_old) { /* Its opposites were found when it was stored. */
            k->followers[i] = facts->followers[i];
            k->written_followers = facts->written_followers;
        } else {
            lesson_followed(l, x, facts->followers[i], writes_follower(facts, i));
        }
    }
    x->runs = is_old ? larger(x->runs, YOUNG_RUNS) : x->runs;
    return x;
}
