/*
 * See stream.h. A *tick* reads the journals from the stream's position up to a timestamp, which was
 * taken one tick earlier so that closing the journals seldom gets in a writer's way (K2).
 *
 *   no reader --begin_tick()--> reading --end_tick()--> no reader, PROGRESS
 *                               |     ^
 *                   enter_txn() v     | leave_txn(): COMMIT, if it has had an event
 *                          in a transaction <--> collecting a run --> giving it (handover.h)
 *
 * N2: a transaction with n logged writes owns the timestamps from C - 2n - 1 to C + 1. Its BEGIN has
 * the first, its events the next ones, and its end the last. A write makes two events at most (N5).
 */
#include "stream.h"

#include "base/buggify.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "base/turn.h"
#include "handover.h"
#include "jobs/retry.h"
#include "metadata/cluster_time.h"
#include "schema/log_notes.h"
#include "slots_impl.h"
#include "sql/datetime.h"
#include "txn/journal.h"

#include <stdlib.h>

enum {
    TICK_MS = 25,
    WAITING_MS = 1000,
    PATIENCE_MAX_MS = 16000,
    RETRY_MS = 100,
    SLICES_MAX = 1024,
    STEPS_A_LOOK = 256, /* at the clock */
};

enum run_state { RUN_NONE, RUN_COLLECTING, RUN_GIVING };

struct stream {
    struct slot *slot;
    struct router *router;
    struct stream_options options;
    uint64_t position;  /* all that commits below it has been read */
    uint64_t next_tick; /* 0 before the first is taken */
    uint64_t next_tick_ns;
    uint64_t patience_ms; /* with a call; it grows, so that a slow one ends at last */

    /* Of the tick: */
    struct journal_reader *reader;
    uint64_t from, tick;
    const struct journal_item *item; /* read, and not used yet; or NULL */
    bool is_at_end, has_descriptors;
    struct journal_reader *preview; /* of the notes of the item's transaction; or NULL */
    uint64_t previewed;             /* the last commit for which that is done */

    /* Of the transaction: */
    struct stream_txn txn;
    bool is_in_txn;
    bool has_begun; /* its BEGIN has been given */
    uint64_t next_lsn;
    enum run_state run_state;
    uint64_t run_command;

    struct stream_descriptors *descriptors;
    struct handover *handover; /* NULL until it is needed */
    struct arena *arena;       /* of the event */
    struct stream_event event;
    bool is_event_held; /* it follows the BEGIN that was given last */
    struct stream_event marker;
    uint64_t last_lsn;
    unsigned steps;
};

struct status *stream_parse_slice(const char *text, struct stream_options *options)
{
    char *slash = NULL, *end = NULL;
    unsigned long slice = strtoul(text, &slash, 10);
    unsigned long slices = *slash == '/' ? strtoul(slash + 1, &end, 10) : 0;
    if (slice < 1 || slice > slices || slices > SLICES_MAX || *end != '\0') {
        return status_hint(status_new(INVALID, "invalid value for option \"slice\": \"%s\"", text),
                           "It is 'i/n', with i from 1 to n, and n at most %d.", SLICES_MAX);
    }
    options->slice = (uint32_t)slice - 1;
    options->slices = (uint32_t)slices;
    return NULL;
}

struct stream *stream_open(struct slot *slot, const struct stream_options *options)
{
    struct stream *s = MEM_NEW(struct stream);
    s->slot = slot;
    s->router = slot->router;
    s->options = *options;
    s->position = options->start > slot->info.confirmed ? options->start : slot->info.confirmed;
    s->last_lsn = s->position;
    s->options.start = bug_on(BUG_STREAM_OLD_START) ? options->start : s->position;
    s->next_tick = options->first_tick;
    s->patience_ms = WAITING_MS;
    s->descriptors = stream_descriptors_create(s->router);
    s->arena = arena_create(0);
    return s;
}

void stream_close(struct stream *stream)
{
    if (stream == NULL) {
        return;
    }
    journal_close(stream->reader);
    journal_close(stream->preview);
    handover_destroy(stream->handover);
    stream_descriptors_destroy(stream->descriptors);
    arena_destroy(stream->arena);
    mem_free(stream);
}

uint64_t stream_start(const struct stream *stream)
{
    return stream->options.start;
}

static const struct stream_event *marker(struct stream *s, enum stream_event_kind kind,
                                         uint64_t lsn)
{
    s->marker =
        (struct stream_event){.kind = kind, .lsn = lsn, .txn = s->has_begun ? &s->txn : NULL};
    return &s->marker;
}

/* ---- ticks ---- */

/* It leaves the stream without a reader if there is no timestamp from the last tick. */
static struct status *begin_tick(struct fiber *f, struct stream *s)
{
    struct router *r = s->router;
    uint64_t now_ns = loop_clock_ns(r->loop), fresh = 0;
    if (now_ns < s->next_tick_ns) {
        TRY(fiber_sleep(f, s->next_tick_ns - now_ns));
    }
    s->next_tick_ns = loop_clock_ns(r->loop) + ms_to_ns(TICK_MS);
    TRY(meta_timestamp(f, r->meta, &fresh));
    TRY(slot_check(s->slot));
    if (s->position <= fresh && s->position > s->slot->reached) {
        s->slot->reached = s->position;
    }
    s->tick = s->next_tick;
    s->next_tick = fresh;
    if (s->tick == 0) {
        return NULL;
    }
    s->from = s->slot->needed_from > s->position ? s->slot->needed_from : s->position;
    struct journal_query q = {.database_id = s->slot->info.database_id,
                              .from = s->from,
                              .to = s->tick,
                              .slice = s->options.slice,
                              .slices = s->options.slices};
    s->reader = journal_open(r, &q);
    s->is_at_end = q.from > q.to;
    s->has_descriptors = false;
    return NULL;
}

static const struct stream_event *end_tick(struct stream *s)
{
    journal_close(s->reader);
    s->reader = NULL;
    s->position = s->tick >= s->position ? s->tick + 1 : s->position;
    return marker(s, STREAM_PROGRESS, bug_on(BUG_STREAM_AHEAD) ? s->next_tick : s->position);
}

/* J6: the first rows of a transaction may need the form that a type or a schema had before a later
 * statement changed it. So its notes are read ahead, if it has changed one. It may be repeated. */
static struct status *preview_notes(struct fiber *f, struct stream *s, uint64_t commit)
{
    static const uint32_t no_table = 0;
    if (s->preview == NULL && stream_descriptors_has_changed_objects(s->descriptors, commit)) {
        s->preview = journal_open(s->router,
                                  &(struct journal_query){.database_id = s->slot->info.database_id,
                                                          .from = commit,
                                                          .to = commit,
                                                          .tables = &no_table,
                                                          .table_count = 1});
    }
    while (s->preview != NULL) {
        const struct journal_item *item = NULL;
        TRY(journal_next(f, s->preview, &item));
        if (item == NULL) {
            journal_close(s->preview);
            s->preview = NULL;
            break;
        }
        SCOPED_ARENA(a);
        struct log_note note;
        TRY(log_note_read(item->change.row, a, &note));
        if (note.kind == LOG_NOTE_OBJECT) {
            stream_descriptors_foresee(s->descriptors, note.key, note.before);
        }
    }
    s->previewed = commit;
    return NULL;
}

static bool needs_preview(const struct stream *s)
{
    return s->item != NULL && s->item->commit != s->previewed;
}

/* Calls other nodes until there is an item, or the tick has no more. It may be repeated. */
static struct status *read_item(struct fiber *f, struct stream *s)
{
    while (s->reader == NULL) {
        TRY(begin_tick(f, s));
    }
    if (s->item == NULL && !s->is_at_end) {
        const struct journal_item *item = NULL;
        TRY(journal_next(f, s->reader, &item));
        s->item = item;
        s->is_at_end = item == NULL;
    }
    if (s->item != NULL && !s->has_descriptors) {
        TRY(stream_descriptors_refresh(f, s->descriptors, s->item->commit));
        s->has_descriptors = true;
    }
    return needs_preview(s) ? preview_notes(f, s, s->item->commit) : NULL;
}

/* The journals or the catalog history end above the position. The upkeep trims them that far if the
 * slot is lost, or if it has found nothing there since the tick began, and the tick is then repeated. */
static struct status *explain_trimmed(struct fiber *f, struct stream *s, struct status *st)
{
    if (strcmp(st->sqlstate, JOURNAL_TRIMMED) != 0 && strcmp(st->sqlstate, "72000") != 0) {
        return st;
    }
    struct status *why = meta_refresh(f, s->router->meta);
    why = why != NULL ? why : slot_check(s->slot);
    if (why != NULL) {
        status_free(st);
        return why;
    }
    if (s->is_in_txn || s->item != NULL || s->slot->needed_from <= s->from) {
        return st;
    }
    status_free(st);
    journal_close(s->reader);
    s->reader = NULL;
    s->next_tick = s->tick;
    return NULL;
}

/* *out_has_read stays false if the cluster is slow, or lacks a leader. */
static struct status *read_patiently(struct fiber *f, struct stream *s, bool *out_has_read)
{
    if (s->has_descriptors && s->reader != NULL && (s->item != NULL || s->is_at_end) &&
        !needs_preview(s)) {
        *out_has_read = true;
        return NULL;
    }
    uint64_t outer = deadline_narrow(f, s->patience_ms);
    struct status *st = read_item(f, s);
    fiber_set_deadline(f, outer);
    if (st == NULL) {
        s->patience_ms = WAITING_MS;
        *out_has_read = true;
        return NULL;
    }
    if (!error_is_transient(st)) {
        return explain_trimmed(f, s, st);
    }
    if (st->code == STATUS_TIMEOUT && s->patience_ms < PATIENCE_MAX_MS) {
        s->patience_ms *= 2;
    }
    status_free(st);
    TRY(fiber_sleep(f, ms_to_ns(RETRY_MS)));
    return slot_check(s->slot);
}

/* ---- transactions ---- */

/* N7. The ids below 3 have special meanings in PostgreSQL. */
static uint32_t xid_of(uint64_t commit)
{
    return 3 + (uint32_t)((commit * UINT64_C(0x9E3779B97F4A7C15) >> 32) % (INT32_MAX - 3));
}

struct stream_txn stream_txn_at(struct meta_client *meta, uint64_t lsn)
{
    return (struct stream_txn){.begin_lsn = lsn,
                               .commit_lsn = lsn,
                               .end_lsn = lsn,
                               .xid = xid_of(lsn),
                               .commit_us = (meta_time_ms(meta, lsn) * 1000) - EPOCH_2000_US};
}

static struct status *enter_txn(struct stream *s)
{
    const struct journal_item *item = s->item;
    TRY(slot_check(s->slot));
    stream_descriptors_enter(s->descriptors, item->commit);
    s->txn = stream_txn_at(s->router->meta, item->commit);
    s->txn.begin_lsn -= (2 * item->count) + 1;
    s->txn.end_lsn += !bug_on(BUG_STREAM_END_AT_COMMIT);
    s->txn.is_applied = item->origin != 0;
    s->txn.catalog = stream_descriptors_catalog(s->descriptors);
    s->next_lsn = s->txn.begin_lsn + 1;
    s->is_in_txn = true;
    return NULL;
}

/* A rescue loses all slots, and this is the last chance to keep a part of a transaction back. */
static struct status *leave_txn(struct stream *s, const struct stream_event **out)
{
    TRY(slot_check(s->slot));
    *out = s->has_begun ? marker(s, STREAM_COMMIT, s->txn.end_lsn) : NULL;
    s->is_in_txn = s->has_begun = false;
    return NULL;
}

/* Numbers s->event. If it is the transaction's first, the BEGIN goes before it. */
static struct status *give_event(struct stream *s, const struct stream_event **out)
{
    if (s->next_lsn >= s->txn.commit_lsn) {
        return status_new(CORRUPT, "a transaction has more changes than its commit has room for");
    }
    s->event.txn = &s->txn;
    s->event.lsn = s->next_lsn;
    s->next_lsn += !bug_on(BUG_STREAM_SHARED_LSN);
    s->is_event_held = !s->has_begun;
    s->has_begun = true;
    *out = s->is_event_held ? marker(s, STREAM_BEGIN, s->txn.begin_lsn) : &s->event;
    return NULL;
}

static struct status *give_row(struct stream *s, const struct stream_table *t,
                               const struct journal_change *c, const struct stream_event **out)
{
    static const enum stream_event_kind kinds[] = {[JOURNAL_INSERT] = STREAM_INSERT,
                                                   [JOURNAL_UPDATE] = STREAM_UPDATE,
                                                   [JOURNAL_DELETE] = STREAM_DELETE};
    struct datum *old_row = NULL, *new_row = NULL;
    arena_reset(s->arena);
    if (c->kind == JOURNAL_DELETE || (c->kind == JOURNAL_UPDATE && c->old.len > 0)) {
        TRY(stream_table_decode(t, c->old, s->arena, &old_row));
    }
    if (c->kind != JOURNAL_DELETE) {
        TRY(stream_table_decode(t, c->row, s->arena, &new_row));
    }
    s->event = (struct stream_event){
        .kind = kinds[c->kind], .table = &t->desc, .old_row = old_row, .new_row = new_row};
    return give_event(s, out);
}

static struct status *give_truncate(struct stream *s, const struct log_note *note,
                                    const struct stream_event **out)
{
    const Sherd__V1__TableDesc **tables =
        ARENA_ARRAY(s->arena, const Sherd__V1__TableDesc *, note->ntables + 1);
    for (int i = 0; i < note->ntables; i++) {
        const struct stream_table *t = NULL;
        TRY(stream_descriptors_table(s->descriptors, note->table_ids[i], &t));
        tables[i] = &t->desc;
    }
    s->event = (struct stream_event){.kind = STREAM_TRUNCATE,
                                     .tables = tables,
                                     .table_count = note->ntables,
                                     .is_cascade = note->cascades,
                                     .restarts_identity = note->restarts_identity};
    return give_event(s, out);
}

static struct status *take_note(struct stream *s, struct slice bytes,
                                const struct stream_event **out)
{
    struct log_note note;
    arena_reset(s->arena);
    TRY(log_note_read(bytes, s->arena, &note));
    if (note.kind == LOG_NOTE_TABLE) {
        TRY(stream_descriptors_note(s->descriptors, note.table));
        s->txn.catalog = stream_descriptors_catalog(s->descriptors);
        return NULL;
    }
    if (note.kind == LOG_NOTE_OBJECT) {
        if (note.after.len > 0) { /* What the transaction has dropped is still there. */
            stream_descriptors_put(s->descriptors, note.key, note.after);
            s->txn.catalog = stream_descriptors_catalog(s->descriptors);
        }
        return NULL;
    }
    if (note.kind == LOG_NOTE_TRUNCATE) {
        return give_truncate(s, &note, out);
    }
    if (s->options.slice != 0) {
        return NULL;
    }
    s->event =
        (struct stream_event){.kind = STREAM_MESSAGE,
                              .prefix = arena_strndup(s->arena, note.prefix.data, note.prefix.len),
                              .content = note.content,
                              .is_transactional = note.is_transactional};
    if (note.is_transactional) {
        return give_event(s, out);
    }
    s->event.lsn = s->txn.end_lsn; /* so that confirming it passes it */
    *out = &s->event;
    return NULL;
}

/* ---- runs ---- */

static bool continues_run(const struct stream *s)
{
    const struct journal_item *item = s->item;
    return item != NULL && item->commit == s->txn.commit_lsn && item->change.kind != JOURNAL_NOTE &&
           item->change.command == s->run_command;
}

static struct status *give_from_run(struct fiber *f, struct stream *s,
                                    const struct stream_event **out)
{
    const struct journal_change *change = NULL;
    bool is_done = false;
    TRY(handover_step(f, s->handover, &change, &is_done));
    s->run_state = is_done ? RUN_NONE : RUN_GIVING;
    s->txn.lacks_order |= handover_has_given_up(s->handover);
    if (change == NULL) {
        return NULL;
    }
    const struct stream_table *t = NULL;
    TRY(stream_descriptors_table(s->descriptors, change->table_id, &t));
    return give_row(s, t, change, out);
}

/* Of the early deletes, only those of a changed key wait, if the insert is in this slice too. */
static bool joins_run(const struct stream *s, const struct stream_table *t,
                      const struct journal_change *c)
{
    if (!c->is_early) {
        return t->needs_handover || s->run_state == RUN_COLLECTING;
    }
    return c->row.len > 0 && (s->options.slices == 0 ||
                              journal_slice_of(c->row, s->options.slices) == s->options.slice);
}

static struct status *take_change(struct fiber *f, struct stream *s, const struct journal_change *c,
                                  const struct stream_event **out)
{
    const struct stream_table *t = NULL;
    if (s->txn.is_applied && s->options.skips_applied) {
        return NULL;
    }
    if (c->kind == JOURNAL_NOTE) {
        return take_note(s, c->row, out);
    }
    TRY(stream_descriptors_table(s->descriptors, c->table_id, &t));
    if (!joins_run(s, t, c) || bug_on(BUG_STREAM_NO_HANDOVER)) {
        return give_row(s, t, c, out);
    }
    if (s->run_state == RUN_NONE) {
        s->handover = s->handover != NULL ? s->handover : handover_create(s->router);
        handover_begin(s->handover, s->descriptors);
        s->run_state = RUN_COLLECTING;
        s->run_command = c->command;
    }
    return handover_add(f, s->handover, c);
}

/* ---- the cursor ---- */

/* Does a small piece of work, which may or may not make an event. */
static struct status *step(struct fiber *f, struct stream *s, const struct stream_event **out)
{
    bool has_read = false;
    if (s->run_state == RUN_GIVING) {
        return give_from_run(f, s, out);
    }
    TRY(read_patiently(f, s, &has_read));
    if (!has_read) {
        *out = marker(s, STREAM_WAITING, s->last_lsn);
        return NULL;
    }
    if (s->run_state == RUN_COLLECTING && !continues_run(s)) {
        return give_from_run(f, s, out);
    }
    const struct journal_item *item = s->item;
    if (s->is_in_txn && (item == NULL || item->commit != s->txn.commit_lsn)) {
        return leave_txn(s, out);
    }
    if (item == NULL) {
        TRY(slot_check(s->slot));
        *out = end_tick(s);
        return NULL;
    }
    if (!s->is_in_txn) {
        TRY(enter_txn(s));
    }
    s->item = NULL; /* It stays valid until the next one is read. */
    return take_change(f, s, &item->change, out);
}

struct status *stream_next(struct fiber *f, struct stream *stream, const struct stream_event **out)
{
    struct stream *s = stream;
    uint64_t since_ns = loop_now_ns(s->router->loop);
    const struct stream_event *event = s->is_event_held ? &s->event : NULL;
    s->is_event_held = false;
    while (event == NULL) {
        TRY(step(f, s, &event));
        if (++s->steps % STEPS_A_LOOK != 0) {
            continue;
        }
        TRY(turn_share(f));
        if (event == NULL && loop_now_ns(s->router->loop) - since_ns > ms_to_ns(WAITING_MS)) {
            event = marker(s, STREAM_WAITING, s->last_lsn);
        }
    }
    s->last_lsn = event->lsn;
    if (event->lsn > s->slot->reached && event->lsn <= s->next_tick + 1) {
        s->slot->reached = event->lsn;
    }
    *out = event;
    return NULL;
}
