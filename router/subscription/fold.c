/* See fold.h. Keys are compared as text. Two texts of one key make a statement miss its count. */
#include "fold.h"

#include "base/check.h"
#include "exec/exec.h"

/* What has happened to one key since the table was last written. */
struct folded_row {
    const struct source_value *key;
    const struct source_value *values; /* NULL: there is no row now */
    bool was_there;                    /* before the first change */
    bool is_removed;                   /* that row has been deleted */
};

struct folded_table {
    const struct target *target; /* NULL: it has no rows */
    struct key_set keys;         /* to the place in `rows`, plus one */
    struct {
        struct folded_row *v;
        int n, cap;
    } rows;
    struct folded_table *next;
    bool is_listed;
};

struct fold {
    struct fiber *f;
    struct local_txn *local;
    struct arena *a;
    struct folded_table *tables;  /* as Subscription.tables */
    struct folded_table *touched; /* a list of those that may have rows */
    struct buf *key;
};

/* The statements of a table, in their order: keys and unique values are freed before they are taken. */
enum fold_step { STEP_ABSENT, STEP_DELETE, STEP_UPDATE, STEP_INSERT, STEP_COUNT };

static void free_key(void *key)
{
    buf_deinit(key);
}

struct fold *fold_create(struct fiber *f, struct local_txn *l, struct arena *a)
{
    struct fold *fold = ARENA_NEW(a, struct fold);
    *fold = (struct fold){.f = f, .local = l, .a = a, .key = ARENA_NEW(a, struct buf)};
    fold->tables = ARENA_ARRAY(a, struct folded_table, l->run->sub->n_tables + 1);
    arena_on_free(a, free_key, fold->key);
    return fold;
}

/* ---- writing ---- */

/* A row that was inserted and deleted again leaves only the check that its key was free. */
static bool has_step(const struct folded_row *row, enum fold_step step)
{
    bool stays = row->was_there && !row->is_removed;
    switch (step) {
    case STEP_ABSENT:
        return !row->was_there && row->values == NULL;
    case STEP_DELETE:
        return row->is_removed;
    case STEP_UPDATE:
        return stays;
    default:
        return !stays && row->values != NULL;
    }
}

static struct status *write_step(struct fold *fold, const struct folded_table *t,
                                 enum fold_step step)
{
    static const enum source_event events[STEP_COUNT] = {SOURCE_DELETE, SOURCE_DELETE,
                                                         SOURCE_UPDATE, SOURCE_INSERT};
    SCOPED_ARENA(a);
    struct target_rows rows = {.event = events[step],
                               .keys = ARENA_ARRAY(a, const struct source_value *, t->rows.n),
                               .values = ARENA_ARRAY(a, const struct source_value *, t->rows.n)};
    for (int i = 0; i < t->rows.n; i++) {
        if (has_step(&t->rows.v[i], step)) {
            rows.keys[rows.n] = t->rows.v[i].key;
            rows.values[rows.n++] = t->rows.v[i].values;
        }
    }
    int64_t count = 0;
    TRY(rows.n > 0 ? target_write(fold->f, fold->local, t->target, rows, &count) : NULL);
    return count == (step == STEP_ABSENT ? 0 : rows.n)
               ? NULL
               : status_new(CONSTRAINT, "a batch has not met the rows that it expected");
}

static struct status *write_table(struct fold *fold, struct folded_table *t)
{
    for (int step = 0; t->rows.n > 0 && step < STEP_COUNT; step++) {
        TRY(write_step(fold, t, (enum fold_step)step));
    }
    t->target = NULL;
    t->rows.n = 0;
    return NULL;
}

struct status *fold_write(struct fold *fold)
{
    for (; fold->touched != NULL; fold->touched = fold->touched->next) {
        fold->touched->is_listed = false;
        TRY(write_table(fold, fold->touched));
    }
    return NULL;
}

/* ---- gathering ---- */

/* Makes the table take rows of this target. */
static struct status *open_table(struct fold *fold, struct folded_table *t,
                                 const struct target *target)
{
    if (t->target == target) {
        return NULL;
    }
    TRY(write_table(fold, t));
    t->target = target;
    key_set_init(&t->keys, fold->a);
    if (!t->is_listed) {
        t->is_listed = true;
        t->next = fold->touched;
        fold->touched = t;
    }
    return NULL;
}

static struct status *append(struct fold *fold, struct folded_table *t, struct folded_row row)
{
    TRY(ARENA_ROOM(fold->a, &t->rows));
    t->rows.v[t->rows.n++] = row;
    return NULL;
}

static int *slot_of(struct fold *fold, struct folded_table *t, const struct source_value *row)
{
    int *slot = NULL;
    buf_clear(fold->key);
    for (size_t i = 0; i < t->target->source->column_count; i++) {
        if (t->target->columns[i].is_key) {
            buf_put_u8(fold->key, (uint8_t)row[i].kind);
            buf_put_bytes(fold->key, slice_make(row[i].data, row[i].len));
        }
    }
    key_set_add(&t->keys, buf_slice(fold->key), &slot);
    return slot;
}

static bool has_unchanged(const struct target *t, const struct source_value *row)
{
    for (size_t i = 0; i < t->source->column_count; i++) {
        if (row[i].kind == SOURCE_UNCHANGED) {
            return true;
        }
    }
    return false;
}

/* The new values, with the earlier ones where the source has left a long value out. */
static const struct source_value *overlay(struct arena *a, const struct target *t,
                                          const struct source_value *earlier,
                                          const struct source_value *row)
{
    if (!has_unchanged(t, row)) {
        return row;
    }
    struct source_value *both = ARENA_ARRAY(a, struct source_value, t->source->column_count);
    for (size_t i = 0; i < t->source->column_count; i++) {
        both[i] = row[i].kind == SOURCE_UNCHANGED ? earlier[i] : row[i];
    }
    return both;
}

/* `key` is NULL for an insert, and `values` for a delete. An update must keep its key. */
static struct status *add_row(struct fold *fold, struct folded_table *t,
                              const struct target *target, const struct source_value *key,
                              const struct source_value *values)
{
    bool expects_row = key != NULL;
    key = expects_row ? key : values;
    ASSERT(key != NULL);
    TRY(open_table(fold, t, target));
    int *slot = slot_of(fold, t, key);
    if (*slot == 0) {
        *slot = t->rows.n + 1;
        return append(fold, t, (struct folded_row){key, values, expects_row, values == NULL});
    }
    struct folded_row *row = &t->rows.v[*slot - 1];
    if (expects_row != (row->values != NULL)) {
        return status_new(CONSTRAINT, "two changes of a batch contradict each other");
    }
    row->is_removed |= values == NULL && row->was_there;
    row->values =
        expects_row && values != NULL ? overlay(fold->a, target, row->values, values) : values;
    return NULL;
}

static bool keeps_key(const struct target *t, const struct source_change *c)
{
    for (size_t i = 0; c->old_row != c->new_row && i < t->source->column_count; i++) {
        if (t->columns[i].is_key && !source_value_equals(c->old_row[i], c->new_row[i])) {
            return false;
        }
    }
    return true;
}

/* Whether a delete and an insert do what this update of a key does. With REPLICA IDENTITY FULL the key
 * is one of this side only, so the source may have two rows with it for a moment. */
static bool may_replace(const struct fold *fold, const struct target *t,
                        const struct source_change *c)
{
    return !t->has_own_columns && !t->source->is_identity_full && !has_unchanged(t, c->new_row) &&
           !fold->local->run->sub->skip_missing_rows;
}

/* Triggers and the consumers of a change stream can see the order of changes, also among tables. */
struct status *fold_add(struct fold *fold, const struct source_change *c, bool *out_is_taken)
{
    const struct target *target = c->table->target;
    struct folded_table *t = &fold->tables[c->table->member];
    *out_is_taken = c->event != SOURCE_TRUNCATE && !target->has_triggers && !target->is_logged;
    if (!*out_is_taken) {
        return fold_write(fold);
    }
    if (c->event == SOURCE_INSERT && !target->has_unique_key) {
        TRY(open_table(fold, t, target));
        return append(fold, t, (struct folded_row){.values = c->new_row});
    }
    if (target->has_unique_key && (c->event != SOURCE_UPDATE || keeps_key(target, c))) {
        return add_row(fold, t, target, c->old_row, c->new_row);
    }
    if (target->has_unique_key && may_replace(fold, target, c)) {
        TRY(add_row(fold, t, target, c->old_row, NULL));
        return add_row(fold, t, target, NULL, c->new_row);
    }
    *out_is_taken = false;
    return write_table(fold, t);
}
