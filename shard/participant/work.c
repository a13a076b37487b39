/* Workspaces: see work.h. Memory of a workspace is its own; everything goes with the last
 * reference. */
#include "work.h"

#include "base/buggify.h"
#include "base/check.h"
#include "base/long_bytes.h"
#include "bounds.h"
#include "journal/logged.h"
#include "piece.h"

struct work *work_create(struct part *p, struct txn_id id, uint64_t start)
{
    struct work *w = MEM_NEW(struct work);
    lock_owner_init(&w->owner, id, start);
    w->part = p;
    w->loop = p->env->loop;
    w->refs = 1;
    w->id = id;
    w->start = start;
    w->min_attempt = 1;
    w->watermark = p->state->watermark;
    fmutex_init(&w->busy);
    keymap_init(&w->writes);
    list_head_init(&w->log);
    list_head_init(&w->link);
    return w;
}

struct work *work_ref(struct work *w)
{
    w->refs++;
    w->visitors += w->visitor != fiber_current();
    w->visitor = fiber_current();
    return w;
}

static void value_free(struct work *w, struct work_value *v)
{
    list_unlink(&v->link);
    w->bytes -= v->len + sizeof(*v);
    mem_free(v);
}

static void write_free(struct work *w, struct work_write *ww)
{
    w->bytes -= ww->node.key.len + sizeof(*ww);
    keymap_erase(&w->writes, &ww->node);
    mem_free(ww);
}

static void span_free(struct work *w, struct work_span *s)
{
    w->bytes -= s->start.len + s->end.len + sizeof(*s);
    mem_free((void *)(uintptr_t)s->start.data);
}

/* At most SHARD_FREE_TURN writes with all their values; false: some are left. */
static bool free_writes(struct work *w)
{
    for (int i = 0; i < SHARD_FREE_TURN; i++) {
        struct work_write *ww = work_write_of(keymap_dismantle(&w->writes));
        if (ww == NULL) {
            return true;
        }
        for (struct work_value *v = ww->value, *before; v != NULL; v = before) {
            before = v->before;
            mem_free(v);
        }
        mem_free(ww);
    }
    return w->writes.root == NULL;
}

static void free_rest(struct work *w)
{
    for (size_t i = 0; i < w->span_count; i++) {
        span_free(w, &w->spans[i]);
    }
    while (w->columns != NULL) {
        struct work_columns *next = w->columns->next;
        mem_free(w->columns);
        w->columns = next;
    }
    piece_free(w);
    buf_deinit(&w->room);
    mem_free(w->spans);
    mem_free(w->tables);
    mem_free(w->entered);
    mem_free(w->participants);
    mem_free(w->answer.skipped);
    buf_deinit(&w->answer.change);
    mem_free(w);
}

static void bury(struct fiber *f, void *arg)
{
    struct work *w = arg;
    while (!free_writes(w)) {
        (void)status_consume(fiber_yield(f)); /* nobody cancels it */
    }
    free_rest(w);
}

void work_unref(struct work *w)
{
    if (w == NULL || --w->refs > 0) {
        return;
    }
    ASSERT(list_is_empty(&w->owner.holds) && list_is_empty(&w->owner.waits));
    logged_free(w);
    if (free_writes(w)) {
        free_rest(w);
    } else {
        fiber_spawn(w->loop, FIBER_STACK_SMALL, bury, w);
    }
}

const struct work_value *work_find(const struct work *w, struct slice key)
{
    const struct work_write *ww = work_write_of(keymap_find(&w->writes, key));
    return ww == NULL ? NULL : ww->value;
}

const struct work_value *work_seen(const struct work_value *newest, uint64_t hidden_from)
{
    const struct work_value *v = newest;
    while (hidden_from != 0 && v != NULL && v->seq >= hidden_from && !bug_on(BUG_VIEW_SEES_LATER)) {
        v = v->before;
    }
    return v;
}

struct status *work_reserve(struct fiber *f, struct work *w, size_t size)
{
    TRY(long_reserve(f, &w->room, sizeof(struct work_value) + size));
    return part_check_open(w->part, w);
}

void work_write_put(struct work *w, struct lock_table *t, struct lock_hold *h, uint64_t seq,
                    enum work_kind kind, struct slice row)
{
    struct slice key = h->lock->node.key;
    struct work_write *ww = work_write_of(keymap_find(&w->writes, key));
    if (ww == NULL) {
        ww = mem_zalloc(sizeof(*ww) + key.len);
        memcpy(ww->key, key.data, key.len);
        ww->node.key = slice_make(ww->key, key.len);
        ww->hold = h;
        keymap_insert(&w->writes, &ww->node);
        w->bytes += key.len + sizeof(*ww);
        w->unshed_bytes += key.len + sizeof(*ww) + h->newest_len;
    }
    size_t size = sizeof(struct work_value) + row.len;
    struct work_value *v = size >= LONG_BYTES && size <= w->room.cap
                               ? (void *)buf_take(&w->room, &size)
                               : mem_alloc(size);
    *v = (struct work_value){.before = ww->value,
                             .write = ww,
                             .seq = seq,
                             .is_delete = kind != WORK_PUT,
                             .is_moved =
                                 kind == WORK_MOVE || (ww->value != NULL && ww->value->is_moved),
                             .len = (uint32_t)row.len};
    if (row.len != 0) {
        memcpy(v->row, row.data, row.len);
    }
    ww->value = v;
    list_push_back(&w->log, &v->link);
    w->bytes += row.len + sizeof(*v);
    w->unshed_bytes += row.len + sizeof(*v);
    lock_set_write(t, h, true);
}

void work_forget_write(struct work *w, struct lock_table *t, struct work_write *ww)
{
    for (struct work_value *v = ww->value, *before; v != NULL; v = before) {
        before = v->before;
        value_free(w, v);
    }
    lock_set_write(t, ww->hold, false);
    write_free(w, ww);
}

void work_undo(struct work *w, struct lock_table *t, uint64_t to_seq)
{
    if (bug_on(BUG_TXN_KEEP_UNDONE)) {
        return;
    }
    w->locked_spans = 0;
    piece_undo(w, to_seq);
    logged_undo(w, to_seq);
    while (!list_is_empty(&w->log)) {
        struct work_value *v = LIST_ITEM(w->log.prev, struct work_value, link);
        if (v->seq <= to_seq) {
            return;
        }
        struct work_write *ww = v->write;
        ASSERT(ww->value == v);
        ww->value = v->before;
        value_free(w, v);
        if (ww->value == NULL) {
            lock_set_write(t, ww->hold, false); /* the lock stays, but for lock_undo() */
            write_free(w, ww);
        }
    }
}

/* Beyond the bound: one span over everything read, at the lowest timestamp. */
static void join_spans(struct work *w)
{
    struct work_span all = w->spans[0];
    struct buf start = {0}, end = {0};
    bool is_open = false;
    for (size_t i = 0; i < w->span_count; i++) {
        struct work_span *s = &w->spans[i];
        if (i == 0 || slice_cmp(s->start, buf_slice(&start)) < 0) {
            buf_clear(&start);
            buf_put_slice(&start, s->start);
        }
        if (s->is_point) {
            if (slice_cmp(s->start, buf_slice(&end)) >= 0) {
                buf_clear(&end);
                buf_put_slice(&end, s->start);
                buf_put_u8(&end, 0);
            }
        } else if (s->end.len == 0) {
            is_open = true;
        } else if (slice_cmp(s->end, buf_slice(&end)) > 0) {
            buf_clear(&end);
            buf_put_slice(&end, s->end);
        }
        all.from = s->from < all.from ? s->from : all.from;
        all.is_always = all.is_always || s->is_always;
        all.statement = s->statement < all.statement ? s->statement : all.statement;
    }
    for (size_t i = 0; i < w->span_count; i++) {
        span_free(w, &w->spans[i]);
    }
    w->span_count = w->locked_spans = 0;
    w->visitors++;
    uint32_t statement = w->statement;
    w->statement = all.statement;
    struct key_span k = {.start = buf_slice(&start),
                         .end = is_open ? slice_make(NULL, 0) : buf_slice(&end)};
    work_read_span(w, &k, all.from, all.is_always);
    w->statement = statement;
    buf_deinit(&start);
    buf_deinit(&end);
}

/* The pages of a scan become one span. Not beside pieces, where spans are watched, and not while
 * another request is in the workspace: it may be parked over the last one. */
static bool extend_last(struct work *w, const struct key_span *span, uint64_t from, bool is_always,
                        const struct work_columns *columns)
{
    struct work_span *last = &w->spans[w->span_count - 1];
    if (span->is_point || last->end.len == 0 || last->from != from ||
        last->what.columns != columns || last->is_always != is_always ||
        last->statement != w->statement || w->pieces != NULL || w->refs > 2 ||
        !slice_eq(last->end, span->start) || slice_cmp(span->end, span->start) < 0 ||
        slice_cmp(last->end, last->start) < 0) {
        return false;
    }
    uint8_t *bytes =
        mem_realloc((void *)(uintptr_t)last->start.data, last->start.len + span->end.len);
    memcpy(bytes + last->start.len, span->end.data, span->end.len);
    w->bytes = w->bytes - last->end.len + span->end.len;
    last->start.data = bytes;
    last->end = slice_make(bytes + last->start.len, span->end.len);
    return true;
}

static bool has_columns_of(const struct work_columns *c, const struct fragment *fr)
{
    bool is_same = c->table_id == fr->table_id && c->nrow_columns == fr->nrow_columns &&
                   c->ncolumns == fr->ncolumns;
    for (int i = 0; is_same && i < c->ncolumns; i++) {
        is_same = c->columns[i] == fr->columns[i];
    }
    for (int i = 0; is_same && i < c->nrow_columns; i++) {
        is_same = c->row_columns[i].type == fr->row_columns[i].type;
    }
    return is_same;
}

const struct work_columns *work_columns_of(struct work *w, const struct fragment *fr)
{
    enum { LISTS_MAX = 64 };
    if (fr->change != NULL ||
        (!fr->is_keys_only &&
         (fr->ncolumns >= fr->nrow_columns || fr->row_columns[fr->nrow_columns - 1].is_version))) {
        return NULL;
    }
    int count = 0;
    for (const struct work_columns *c = w->columns; c != NULL; c = c->next, count++) {
        if (has_columns_of(c, fr)) {
            return c;
        }
    }
    if (count == LISTS_MAX) {
        return NULL;
    }
    size_t size =
        sizeof(struct work_columns) + sizeof(struct row_column) * (size_t)fr->nrow_columns;
    struct work_columns *c = mem_zalloc(size + sizeof(int) * (size_t)fr->ncolumns);
    c->next = w->columns;
    c->table_id = fr->table_id;
    c->nrow_columns = fr->nrow_columns;
    c->ncolumns = fr->ncolumns;
    c->columns = (int *)(void *)(c->row_columns + c->nrow_columns);
    for (int i = 0; i < c->nrow_columns; i++) {
        c->row_columns[i].type = fr->row_columns[i].type;
    }
    for (int i = 0; i < c->ncolumns; i++) {
        c->columns[i] = fr->columns[i];
    }
    w->columns = c;
    return c;
}

void work_read_span(struct work *w, const struct key_span *span, uint64_t from, bool is_always)
{
    work_read_rows(w, span, from, is_always, (struct work_reading){0});
}

void work_read_rows(struct work *w, const struct key_span *span, uint64_t from, bool is_always,
                    struct work_reading what)
{
    if (from < w->checked_to) {
        w->checked_to = 0;
    }
    struct slice end = span->is_point ? slice_make(NULL, 0) : span->end;
    if (w->span_count != 0) { /* the same thing again, as paging and loops do */
        /* A read that is reported late (E5) must outlast a refresh of the present statement. */
        const struct work_span *last = &w->spans[w->span_count - 1];
        if (last->is_point == span->is_point && last->from <= from &&
            last->statement <= w->statement &&
            (last->what.columns == NULL || last->what.columns == what.columns) &&
            last->is_always == is_always && slice_eq(last->start, span->start) &&
            slice_eq(last->end, end)) {
            return;
        }
        if (extend_last(w, span, from, is_always, what.columns)) {
            return;
        }
    }
    if (w->span_count >= SHARD_SPANS_MAX) {
        join_spans(w);
    }
    if (w->span_count == w->span_cap) {
        w->span_cap = w->span_cap == 0 ? 4 : w->span_cap * 2;
        w->spans = mem_realloc(w->spans, w->span_cap * sizeof(*w->spans));
    }
    uint8_t *bytes = mem_alloc(span->start.len + end.len + 1);
    if (span->start.len != 0) { /* a span may begin at the first key of all */
        memcpy(bytes, span->start.data, span->start.len);
    }
    if (end.len != 0) {
        memcpy(bytes + span->start.len, end.data, end.len);
    }
    w->spans[w->span_count++] =
        (struct work_span){.start = slice_make(bytes, span->start.len),
                           .end = slice_make(bytes + span->start.len, end.len),
                           .is_point = span->is_point,
                           .is_always = is_always,
                           .from = from,
                           .statement = w->statement,
                           .what = what};
    w->bytes += span->start.len + end.len + sizeof(struct work_span);
}

void work_forget_spans(struct work *w, uint32_t statement)
{
    size_t kept = 0;
    for (size_t i = 0; i < w->span_count; i++) {
        if (statement != 0 && w->spans[i].statement >= statement) {
            span_free(w, &w->spans[i]);
        } else {
            w->spans[kept++] = w->spans[i];
        }
    }
    w->span_count = kept;
    w->locked_spans = 0;
}

void work_truncate_spans(struct work *w, size_t count)
{
    while (w->span_count > count) {
        span_free(w, &w->spans[--w->span_count]);
        w->locked_spans = 0;
    }
}

bool work_reads_are_locked(struct work *w)
{
    for (; w->locked_spans < w->span_count; w->locked_spans++) {
        const struct work_span *s = &w->spans[w->locked_spans];
        if ((!s->is_point || work_find(w, s->start) == NULL) && !bug_on(BUG_TXN_READS_NOT_LOCKED)) {
            return false;
        }
    }
    return true;
}

bool work_uses_table(const struct work *w, uint32_t table_id)
{
    for (size_t i = 0; i < w->table_count; i++) {
        if (w->tables[i].table_id == table_id) {
            return true;
        }
    }
    return false;
}

void work_use_table(struct work *w, uint32_t table_id, uint64_t version)
{
    if (table_id == 0) {
        return;
    }
    for (size_t i = 0; i < w->table_count; i++) {
        if (w->tables[i].table_id == table_id) {
            if (version < w->tables[i].version) {
                w->tables[i].version = version;
            }
            return;
        }
    }
    w->tables = mem_realloc(w->tables, (w->table_count + 1) * sizeof(*w->tables));
    w->tables[w->table_count++] = (struct work_table){table_id, version};
}
