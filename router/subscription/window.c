/* See window.h. PostgreSQL's manual has the formats, under "Logical Replication Message Formats". */
#include "window.h"

#include "base/check.h"
#include "sql/types.h"
#include "upstream/upstream.h"

enum { COLUMN_IS_KEY = 1, TRUNCATE_RESTARTS_IDENTITY = 2 };

void window_init(struct window *w, const Sherd__V1__Subscription *sub)
{
    *w = (struct window){.sub = sub, .arena = arena_create(SIZE_MAX / 2)};
}

static void free_table(void *table)
{
    struct source_table *t = table;
    arena_destroy(t->target_arena);
    arena_destroy(t->arena);
}

void window_deinit(struct window *w)
{
    struct source_table *t = w->tables;
    HASH_CLEAR(hh, w->tables);
    while (t != NULL) {
        struct source_table *next = t->hh.next;
        free_table(t);
        t = next;
    }
    arena_destroy(w->arena);
}

struct source_txn *window_open_txn(const struct window *w)
{
    return w->txns.n > 0 && w->txns.v[w->txns.n - 1].end_lsn == 0 ? &w->txns.v[w->txns.n - 1]
                                                                  : NULL;
}

static struct status *add_txn(struct window *w, struct source_txn txn)
{
    TRY(ARENA_ROOM(w->arena, &w->txns));
    txn.first = txn.end = w->changes.n;
    w->txns.v[w->txns.n++] = txn;
    return NULL;
}

struct status *window_clear(struct window *w)
{
    const struct source_txn *open = window_open_txn(w);
    struct source_txn kept = open != NULL ? *open : (struct source_txn){0};
    arena_reset(w->arena);
    *w = (struct window){.sub = w->sub, .arena = w->arena, .tables = w->tables};
    return open != NULL ? add_txn(w, kept) : NULL;
}

/* ---- tables ---- */

static struct status *read_name(struct arena *a, struct reader *r, char **out)
{
    *out = arena_strdup(a, read_cstr(r));
    return type_check_text(slice_str(*out));
}

static struct status *describe(struct source_table *t, struct reader *r)
{
    char *schema = NULL, *name = NULL;
    TRY(read_name(t->arena, r, &schema));
    TRY(read_name(t->arena, r, &name));
    t->schema = schema;
    t->name = name;
    t->is_identity_full = read_u8(r) == 'f';
    t->column_count = read_u16(r);
    t->columns = ARENA_ARRAY(t->arena, Sherd__V1__SourceColumn *, t->column_count + 1);
    t->is_key = ARENA_ARRAY(t->arena, bool, t->column_count + 1);
    for (size_t i = 0; i < t->column_count; i++) {
        Sherd__V1__SourceColumn *c = t->columns[i] = ARENA_NEW(t->arena, Sherd__V1__SourceColumn);
        sherd__v1__source_column__init(c);
        t->is_key[i] = (read_u8(r) & COLUMN_IS_KEY) != 0;
        TRY(read_name(t->arena, r, &c->name));
        c->type = read_u32(r);
        c->typmod = (int32_t)read_u32(r);
    }
    return NULL;
}

static struct status *add_table(struct window *w, struct reader *r)
{
    struct arena *a = arena_create(0);
    struct source_table *t = ARENA_NEW(a, struct source_table), *old = NULL;
    *t = (struct source_table){.arena = a, .oid = read_u32(r), .member = -1};
    t->target_arena = arena_create(0);
    for (size_t i = 0; i < w->sub->n_tables; i++) {
        t->member = w->sub->tables[i]->source_oid == t->oid ? (int)i : t->member;
    }
    HASH_REPLACE(hh, w->tables, oid, sizeof(t->oid), t, old);
    if (old != NULL) { /* It goes with the changes that point at it, and counts as their memory. */
        arena_on_free(w->arena, free_table, old);
        (void)arena_alloc(w->arena, arena_used(old->arena));
    }
    return describe(t, r);
}

static struct status *find_table(const struct window *w, struct reader *r,
                                 struct source_table **out)
{
    uint32_t oid = read_u32(r);
    struct source_table *t = NULL;
    HASH_FIND(hh, w->tables, &oid, sizeof(oid), t);
    struct status *st =
        t != NULL ? NULL : upstream_garbled("a change of a table that it has not described");
    ASSERT(t != NULL || st != NULL);
    *out = t;
    return st;
}

/* ---- changes ---- */

static struct status *read_row(struct arena *a, const struct source_table *t, struct reader *r,
                               struct source_value **out)
{
    struct source_value *row = *out = ARENA_ARRAY(a, struct source_value, t->column_count + 1);
    if (read_u16(r) != t->column_count) {
        return upstream_garbled("a row that does not fit its table");
    }
    for (size_t i = 0; i < t->column_count; i++) {
        uint8_t kind = read_u8(r);
        if (kind != SOURCE_TEXT && kind != SOURCE_NULL && kind != SOURCE_UNCHANGED) {
            return upstream_garbled("a value that is not text");
        }
        struct slice text = read_raw(r, kind == SOURCE_TEXT ? read_u32(r) : 0);
        TRY(type_check_text(text));
        row[i] = (struct source_value){text.data, (uint32_t)text.len, (enum source_value_kind)kind};
    }
    return NULL;
}

static struct status *append(struct window *w, struct source_change change)
{
    TRY(ARENA_ROOM(w->arena, &w->changes));
    w->changes.v[w->changes.n++] = change;
    window_open_txn(w)->end = w->changes.n;
    return NULL;
}

/* An update has an old row only if its key has changed or is long, or with REPLICA IDENTITY FULL. */
static struct status *add_row_change(struct window *w, enum source_event event, struct reader *r)
{
    struct source_change c = {.event = event};
    struct source_value *old_row = NULL, *new_row = NULL;
    TRY(find_table(w, r, &c.table));
    uint8_t tag = read_u8(r);
    if (event != SOURCE_INSERT && (tag == 'K' || tag == 'O')) {
        TRY(read_row(w->arena, c.table, r, &old_row));
        tag = event == SOURCE_UPDATE ? read_u8(r) : tag;
    }
    if (event == SOURCE_DELETE ? old_row == NULL : tag != 'N') {
        return upstream_garbled("a change without its row");
    }
    TRY(event != SOURCE_DELETE ? read_row(w->arena, c.table, r, &new_row) : NULL);
    for (size_t i = 0; new_row != NULL && i < c.table->column_count; i++) {
        if (new_row[i].kind == SOURCE_UNCHANGED && old_row != NULL &&
            old_row[i].kind == SOURCE_TEXT) {
            new_row[i] = old_row[i];
        }
    }
    c.new_row = new_row;
    c.old_row = event == SOURCE_UPDATE && old_row == NULL ? new_row : old_row;
    return append(w, c);
}

static struct status *add_truncation(struct window *w, struct reader *r)
{
    uint32_t count = read_u32(r);
    struct source_change c = {.event = SOURCE_TRUNCATE,
                              .restarts_identity = (read_u8(r) & TRUNCATE_RESTARTS_IDENTITY) != 0};
    for (uint32_t i = 0; i < count; i++) {
        c.is_last_table = i + 1 == count;
        TRY(find_table(w, r, &c.table));
        TRY(append(w, c));
    }
    return NULL;
}

/* ---- transactions ---- */

static struct status *begin_txn(struct window *w, struct reader *r)
{
    struct source_txn txn = {.lsn = read_u64(r)};
    txn.commit_us = (int64_t)read_u64(r);
    txn.is_skipped = txn.lsn == w->sub->skip_lsn;
    return add_txn(w, txn);
}

static struct status *commit_txn(struct source_txn *txn, struct reader *r)
{
    (void)read_u8(r);
    uint64_t lsn = read_u64(r), end_lsn = read_u64(r);
    if (lsn != txn->lsn || end_lsn <= lsn) {
        return upstream_garbled("a commit that does not fit its transaction");
    }
    txn->end_lsn = end_lsn;
    return NULL;
}

static struct status *decode(struct window *w, struct reader *r)
{
    struct source_txn *txn = window_open_txn(w);
    uint8_t type = read_u8(r);
    if (type == 'Y' || type == 'M') { /* a type's name, a message of an application */
        return NULL;
    }
    if (type == 'R') {
        return add_table(w, r);
    }
    if ((txn == NULL) != (type == 'B')) {
        return upstream_garbled("a message that is out of order");
    }
    switch (type) {
    case 'B':
        return begin_txn(w, r);
    case 'C':
        return commit_txn(txn, r);
    case 'O':
        txn->is_skipped |= w->sub->skips_origins != 0;
        return NULL;
    case SOURCE_INSERT:
    case SOURCE_UPDATE:
    case SOURCE_DELETE:
        reader_init(r, arena_copy(w->arena, read_raw(r, reader_left(r))));
        return add_row_change(w, (enum source_event)type, r);
    case SOURCE_TRUNCATE:
        return add_truncation(w, r);
    default:
        return upstream_garbled("a message of an unknown kind");
    }
}

struct status *window_add(struct window *w, struct slice message)
{
    struct reader r;
    reader_init(&r, message);
    TRY(decode(w, &r));
    return reader_ok(&r) ? NULL : upstream_garbled("a message that is cut off");
}
