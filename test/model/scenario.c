/* See scenario.h. */
#include "scenario.h"

#include "../sim/rows.h"

#include "base/check.h"
#include <string.h>

#define STATEMENT_TRIES 3

#define SER TXN_SERIALIZABLE
#define RPT TXN_REPEATABLE_READ
#define RC TXN_READ_COMMITTED
#define STRICT HISTORY_STRICT

/* Delays put the transactions side by side; the schedules vary the rest. */
const struct scenario scenarios[] = {
    {"commit",
     "atomic commit of two shards beside a snapshot reader (C1-C6, P1-P6, F1-F4)",
     "dbkKpt",
     STRICT,
     {{SER, false, 1, 0, "Ux Uy"}, {SER, false, 2, 300, "Rx Ry"}, {SER, false, 3, 600, "Ry Rx"}}},
    {"cross",
     "two writers of the same two keys, opposite order (locks, attempts)",
     "dbkKpt",
     STRICT,
     {{SER, false, 1, 0, "Ux Uy"}, {SER, false, 2, 200, "Uy Ux"}}},
    {"skew",
     "write skew over two shards (C2, P4, validation)",
     "dbkKpt",
     STRICT,
     {{SER, false, 1, 0, "Rx Uy"}, {SER, false, 2, 0, "Sy Ux"}, {SER, false, 3, 900, "Rx Ry"}}},
    {"skew1",
     "write skew in one shard, with a LATEST reader (P4, R2)",
     "dbkKpt",
     STRICT,
     {{SER, false, 1, 0, "Rx Uz"}, {SER, false, 2, 0, "Rz Ux"}, {SER, true, 3, 700, "Rx"}}},
    {"refresh",
     "a snapshot that moves forward (W4)",
     "dbkKpt",
     STRICT,
     {{SER, false, 1, 0, "Rx Ay"}, {SER, false, 2, 100, "Ux Uy"}, {SER, true, 3, 1500, "Rx"}}},
    {"latest",
     "LATEST reads beside commits of both shards (R2, R3)",
     "dbkKpt",
     STRICT,
     {{SER, false, 1, 0, "Uy"},
      {SER, false, 2, 200, "Ux"},
      {SER, false, 3, 300, "Rx Ry"},
      {SER, true, 2, 600, "Rx"}}},
    {"lookup",
     "a LATEST lookup beside a late commit that locks its row but not its entry (R8)",
     "dbkKpts",
     STRICT,
     {{SER, false, 3, 0, "Ux Uy"},
      {SER, false, 2, 20000, "Rm . Rx"},
      {SER, true, 2, 40000, "Im"},
      {SER, true, 2, 60000, "X"}}},
    {"lookup-pages",
     "a LATEST lookup whose second page has the locked row (R8)",
     "dbkKpts",
     STRICT,
     {{SER, false, 3, 0, "Uz Uy"},
      {SER, false, 2, 20000, "Rm . Rz"},
      {SER, true, 2, 40000, "Im"},
      {SER, true, 2, 60000, "P"}}},
    {"savepoint",
     "a savepoint undone, then a commit over both shards (W6, W1)",
     "dbkKpt",
     STRICT,
     {{SER, false, 1, 0, "Ux (Uy Uz) Uy"},
      {SER, false, 2, 200, "Ry Rz"},
      {SER, false, 3, 400, "Uz"}}},
    {"savepoint-lock",
     "a key that only the undone part had locked (W6)",
     "dbkKpt",
     STRICT,
     {{SER, false, 1, 0, "(Uy) Ux"}, {SER, false, 2, 200, "Uy Rx"}}},
    {"view",
     "a read view beside the writes of an inner statement, and a reader (V1, V2)",
     "dbkKpt",
     STRICT,
     {{SER, false, 1, 0, "Ux v {Ux Uy} o"}, {SER, false, 2, 200, "Ry Rx"}}},
    {"lock-only",
     "READ COMMITTED: FOR UPDATE on one shard holds until the commit on the other (section 8)",
     "dbkKpt",
     STRICT,
     {{RC, false, 1, 0, "Lx .. Uy"}, {RC, false, 2, 1500000, "Ux Uy"}}},
    {"lock-share",
     "REPEATABLE READ: FOR SHARE on one shard, write on the other (section 8)",
     "dbkKpt",
     STRICT,
     {{RPT, false, 1, 0, "Sx .. Uy"}, {RPT, false, 2, 1500000, "Sy Ux"}}},
    {"key-share",
     "READ COMMITTED: FOR KEY SHARE passes the lock of a prepared update that aborts (P8)",
     "dbkKpt",
     HISTORY_COMMITTED,
     {{SER, false, 1, 0, "Rm . Ax Ay"},
      {SER, false, 2, 9000, "Im"},
      {RC, false, 3, 1000000, "Kx"}}},
    {"committed",
     "READ COMMITTED: no lost update, no dirty read",
     "dbkKpt",
     HISTORY_COMMITTED,
     {{RC, false, 1, 0, "Ux Uy"}, {RC, false, 2, 200, "Uy Ux"}, {RC, false, 3, 500, "Rx Ry"}}},
    {"repeatable",
     "REPEATABLE READ: no lost update, no dirty read",
     "dbkKpt",
     HISTORY_COMMITTED,
     {{RPT, false, 1, 0, "Ax Ay"}, {RPT, false, 2, 200, "Ay Ax"}, {RPT, false, 3, 500, "Rx Ry"}}},
    {"gaps",
     "phantoms: ranges read as empty, inserted into by others (R4, P4)",
     "dbkKpt",
     STRICT,
     {{SER, false, 1, 0, "G Ux"}, {SER, false, 2, 100, "Rx In Im"}, {SER, false, 3, 900, "G"}}},
    {"insert",
     "the same absent keys inserted by two (W3)",
     "dbkKpt",
     STRICT,
     {{SER, false, 1, 0, "In Im"}, {SER, false, 2, 100, "Im In"}, {SER, false, 3, 700, "Rn Rm"}}},
    {"autocommit",
     "begin, write and commit in one call, its answer lost (section 7)",
     "dbkKpt",
     STRICT,
     {{SER, true, 1, 0, "In"},
      {SER, true, 2, 100, "Im"},
      {SER, true, 3, 500, "Rn"},
      {SER, false, 1, 900, "Rn Rm"}}},
    {"old-reader",
     "garbage collection up to now beside readers (watermark, 72000)",
     "dbg",
     STRICT,
     {{SER, false, 1, 0, "Rx . Ry"}, {SER, false, 2, 100, "Ux Uy"}, {SER, false, 3, 200, "Ux Uy"}}},
    {"split",
     "a split of the range beside prepared transactions (section 9)",
     "dbkKs",
     STRICT,
     {{SER, false, 1, 0, "Ux Uy Uz"},
      {SER, false, 2, 200, "Uz Rx"},
      {SER, false, 3, 400, "Rx Ry Rz"}}},
    {"fence",
     "a schema fence beside transactions of the older version (section 9)",
     "dbkKf",
     STRICT,
     {{SER, false, 1, 0, "Ux . Uy"}, {SER, false, 2, 200, "Rx Uz"}, {SER, false, 3, 900000, "Ux"}}},
};
const int scenario_count = (int)(sizeof(scenarios) / sizeof(scenarios[0]));

/* ---- keys and values ---- */

static const char names[MODEL_KEYS + 1] = "xyznm";

static int key_of(char name)
{
    const char *at = strchr(names, name);
    ASSERT_MSG(at != NULL && name != '\0', "a program names a key that is none");
    return (int)(at - names);
}

static struct slice key_bytes(struct arena *a, int key)
{
    return rows_key(a, names[key] == 'y' || names[key] == 'm' ? 1 : 0, slice_make(names + key, 1));
}

/* The last index entry leads to z, and the others, which fill a page of R8, to x. */
enum { ENTRIES = 200 };

static struct slice entry_bytes(struct arena *a, int number)
{
    return rows_key(a, 0, slice_str(arena_printf(a, "entry %03d", number)));
}

struct slice scenario_cut(struct arena *a, int shard)
{
    return rows_key(a, (uint8_t)shard, slice_str(""));
}

/* Notes what the scan sees of each key (absent: an empty list). */
static struct status *read_noted(struct fiber *f, struct arena *a, struct txn *t,
                                 struct read_many *m, const int *keys, enum lock_mode lock,
                                 struct history_txn *h)
{
    ASSERT(h->op_count + m->count <= HISTORY_OPS_MAX);
    for (int i = 0; i < m->count; i++) {
        m->keys[i] = key_bytes(a, keys[i]);
    }
    TRY(read_keys(f, a, t, m, lock));
    for (int i = 0; i < m->count; i++) {
        struct history_op *op = &h->ops[h->op_count++];
        op->key = keys[i];
        history_see(op, m->values[i].data, m->values[i].len);
    }
    return NULL;
}

static struct status *read_key(struct fiber *f, struct arena *a, struct txn *t, int key,
                               enum lock_mode lock, uint64_t schema_version, struct history_txn *h,
                               struct slice *out_value)
{
    struct read_many m = {.count = 1, .schema_version = schema_version};
    TRY(read_noted(f, a, t, &m, &key, lock, h));
    *out_value = m.values[0];
    return NULL;
}

static struct status *read_gaps(struct fiber *f, struct arena *a, struct txn *t,
                                struct history_txn *h)
{
    struct key_span spans[2] = {
        {rows_key(a, 0, slice_str("n")), rows_key(a, 0, slice_str("o")), false},
        {rows_key(a, 1, slice_str("m")), rows_key(a, 1, slice_str("n")), false}};
    int keys[2] = {key_of('n'), key_of('m')};
    struct read_many m = {.count = 2, .spans = spans, .nspans = 2};
    return read_noted(f, a, t, &m, keys, LOCK_NONE, h);
}

/* Reads x through the first entry, or x and z through all. */
static struct status *look_up(struct fiber *f, struct arena *a, struct txn *t, bool is_long,
                              struct history_txn *h)
{
    struct key_span span = {entry_bytes(a, 0), entry_bytes(a, is_long ? ENTRIES : 1), false};
    int keys[2] = {key_of('x'), key_of('z')};
    struct read_many m = {.count = is_long ? 2 : 1, .spans = &span, .nspans = 1, .is_lookup = true};
    txn_hint_single_scan(t);
    return read_noted(f, a, t, &m, keys, LOCK_NONE, h);
}

static uint32_t next_element;

static struct status *append(struct fiber *f, struct arena *a, struct txn *t, int key,
                             struct slice old, bool is_last, struct history_txn *h)
{
    struct history_op *w = &h->ops[h->op_count++];
    ASSERT(h->op_count <= HISTORY_OPS_MAX);
    w->key = key;
    w->is_append = true;
    w->element = ++next_element;
    return append_to_read(f, a, t, key_bytes(a, key), old, w->element, is_last);
}

/* ---- programs ---- */

static struct status *step(struct fiber *f, struct arena *a, struct txn *t, char what, char name,
                           bool is_implicit, struct history_txn *h)
{
    struct slice value;
    int key = name == '\0' ? 0 : key_of(name);
    switch (what) {
    case 'R':
        txn_hint_single_scan(t);
        return read_key(f, a, t, key, LOCK_NONE, 0, h, &value);
    case 'L':
        return read_key(f, a, t, key, LOCK_UPDATE, 0, h, &value);
    case 'S':
        return read_key(f, a, t, key, LOCK_SHARE, 0, h, &value);
    case 'K':
        TRY(read_key(f, a, t, key_of('z'), LOCK_NONE, 0, h, &value));
        TRY(fiber_sleep(f, SECOND / 100));
        return read_key(f, a, t, key, LOCK_KEY_SHARE, 0, h, &value);
    case 'A':
    case 'U':
        TRY(read_key(f, a, t, key, what == 'U' ? LOCK_UPDATE : LOCK_NONE, 0, h, &value));
        return append(f, a, t, key, value, is_implicit, h);
    case 'I':
        return append(f, a, t, key, (struct slice){0}, is_implicit, h);
    case 'G':
        return read_gaps(f, a, t, h);
    case 'X':
    case 'P':
        return look_up(f, a, t, what == 'P', h);
    default:
        ASSERT_MSG(false, "a program has a step that is none");
        return NULL;
    }
}

/* Again after a conflict, when nothing that was read before has changed: as a router does. */
static struct status *statement(struct fiber *f, struct arena *a, struct txn *t, char what,
                                char name, bool is_implicit, struct history_txn *h)
{
    int before = h->op_count;
    struct status *st = NULL;
    for (int i = 0; i < STATEMENT_TRIES; i++) {
        status_free(st);
        st = txn_statement_begin(f, t);
        if (st == NULL) {
            st = step(f, a, t, what, name, is_implicit, h);
        }
        if (!status_is(st, STATUS_CONFLICT)) {
            return st;
        }
        struct status *refused = txn_refresh(f, t);
        if (refused != NULL) {
            status_free(refused);
            return st;
        }
        history_forget(h, before);
    }
    return st;
}

struct view {
    struct txn_view *view;
    struct read_many first; /* x and y, as it showed them when it was opened */
};

static struct status *read_in_view(struct fiber *f, struct arena *a, struct txn *t,
                                   struct txn_view *view, struct read_many *out)
{
    *out = (struct read_many){.count = 2,
                              .keys = {key_bytes(a, key_of('x')), key_bytes(a, key_of('y'))}};
    struct txn_view *previous = txn_use_view(t, view);
    struct status *st = read_keys(f, a, t, out, LOCK_NONE);
    txn_use_view(t, previous);
    return st;
}

static struct status *open_view(struct fiber *f, struct arena *a, struct txn *t, struct view *v)
{
    TRY(txn_statement_begin(f, t));
    TRY(txn_view_open(f, t, a, TXN_VIEW_NOW, &v->view));
    return read_in_view(f, a, t, v->view, &v->first);
}

static struct status *check_view(struct fiber *f, struct arena *a, struct txn *t,
                                 const struct view *v, struct cluster *cluster)
{
    struct read_many now;
    TRY(read_in_view(f, a, t, v->view, &now));
    for (int i = 0; i < now.count; i++) {
        if (!slice_eq(now.values[i], v->first.values[i])) {
            cluster_fail(cluster, "a view sees a later write");
        }
    }
    return NULL;
}

static enum told outcome_of(struct status *st)
{
    enum told o = st == NULL ? TOLD_COMMITTED
                  : st->code == STATUS_UNKNOWN_OUTCOME || st->code == STATUS_INTERNAL
                      ? TOLD_UNKNOWN
                      : TOLD_ABORTED;
    status_free(st);
    return o;
}

void program_run(struct fiber *f, struct cluster_node *n, const struct program *p,
                 struct history *history)
{
    struct txn_options o = {
        .isolation = p->isolation, .implicit = p->implicit, .checks_rows = true};
    o.read_only = p->implicit && strchr("RXP", p->steps[0]) != NULL;
    struct sim *sim = n->cluster->sim;
    struct history_txn *h = history_begin(history, sim_now_ns(sim), p->implicit ? 'i' : 't');
    struct txn *t = txn_begin(n->router, &o);
    struct arena *a = arena_create(0);
    struct status *st = NULL;
    uint64_t savepoint = 0;
    int ops_at_savepoint = 0;
    struct view view = {0};
    for (const char *s = p->steps; *s != '\0' && st == NULL; s++) {
        if (*s == ' ') {
            continue;
        }
        if (*s == '.') {
            st = fiber_sleep(f, SECOND);
        } else if (*s == 'v') {
            st = open_view(f, a, t, &view);
        } else if (*s == 'o') {
            st = check_view(f, a, t, &view, n->cluster);
        } else if (*s == '{') {
            txn_inner_begin(t);
        } else if (*s == '}') {
            txn_inner_end(t);
        } else if (*s == '(') {
            savepoint = txn_savepoint(t);
            ops_at_savepoint = h->op_count;
        } else if (*s == ')') {
            st = txn_rollback_to(f, t, savepoint);
            history_forget(h, ops_at_savepoint);
        } else {
            bool has_key = strchr("GXP", s[0]) == NULL;
            st = statement(f, a, t, s[0], has_key ? s[1] : '\0', p->implicit, h);
            s += has_key;
        }
    }
    st = commit_or_undo(f, t, st);
    history_end(h, outcome_of(st), sim_now_ns(sim));
    arena_destroy(a);
}

static struct status *write_entries(struct fiber *f, struct arena *a, struct txn *t)
{
    struct txn_write *entries = ARENA_ARRAY(a, struct txn_write, ENTRIES);
    for (int i = 0; i < ENTRIES; i++) {
        entries[i] = (struct txn_write){.kind = SHERD__V1__OP_KIND__OP_PUT,
                                        .key = entry_bytes(a, i),
                                        .value = key_bytes(a, key_of(i < ENTRIES - 1 ? 'x' : 'z'))};
    }
    return txn_write(f, t, a, entries, ENTRIES, ROWS_TABLE, 0, false,
                     &(struct txn_write_result){0});
}

struct status *scenario_prepare(struct fiber *f, struct cluster_node *n, struct history *history)
{
    struct txn_options o = {.isolation = TXN_SERIALIZABLE};
    struct history_txn *h = history_begin(history, sim_now_ns(n->cluster->sim), 'p');
    struct txn *t = txn_begin(n->router, &o);
    struct arena *a = arena_create(0);
    struct status *st = txn_statement_begin(f, t);
    for (const char *k = "xyz"; *k != '\0' && st == NULL; k++) {
        st = append(f, a, t, key_of(*k), (struct slice){0}, false, h);
    }
    st = st != NULL ? st : write_entries(f, a, t);
    st = commit_or_undo(f, t, st);
    arena_destroy(a);
    history_end(h, st == NULL ? TOLD_COMMITTED : TOLD_ABORTED, sim_now_ns(n->cluster->sim));
    return st;
}

struct status *scenario_look(struct fiber *f, struct cluster_node *n, struct history *history,
                             uint64_t schema_version)
{
    struct txn_options o = {.isolation = TXN_SERIALIZABLE, .read_only = true};
    struct history_txn *h = history_begin(history, sim_now_ns(n->cluster->sim), 'f');
    struct txn *t = txn_begin(n->router, &o);
    struct arena *a = arena_create(0);
    struct slice ignored;
    struct status *st = txn_statement_begin(f, t);
    for (int k = 0; k < MODEL_KEYS && st == NULL; k++) {
        st = read_key(f, a, t, k, LOCK_NONE, schema_version, h, &ignored);
    }
    st = commit_or_undo(f, t, st);
    arena_destroy(a);
    history_end(h, st == NULL ? TOLD_COMMITTED : TOLD_ABORTED, sim_now_ns(n->cluster->sim));
    if (st != NULL) {
        history_forget(h, 0);
    }
    return st;
}
