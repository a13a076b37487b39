/*
 * Parallel scans: one request reads several pages, and the idle loops of the node evaluate them.
 *
 * The shard's loop gathers the chunks of each page by the usual rules. Decoding, the filter, the
 * projections and the partial aggregate or top-N of a page then run on a fiber of a borrowed loop,
 * so cancels, CPU shares and the containment of crashes work as they do on the shard's own.
 *
 * Invariants:
 * 1. The reply has exactly the pages that a series of ordinary requests would have returned.
 * 2. A page that fails, or whose result might have ended it early, is discarded with all later ones.
 *    An ordinary request reads it again, so an error appears only if the client gets that far.
 * 3. A borrowed loop touches nothing of the shard. It reads the request and the page's chunks, which
 *    do not change, and which the shard's loop frees after it has finished.
 * 4. Pages have no checks of their own. While they run, the request's fiber repeats those of an
 *    ordinary request, and cancels them if one fails. It is charged for all pages, discarded or not.
 */
#include "reading.h"

#include "base/account.h"
#include "base/cpu.h"
#include "base/loop/borrow.h"
#include "base/loop/time_use.h"
#include "base/mem.h"
#include "base/metrics.h"
#include "base/scoped.h"
#include "base/turn.h"
#include "bounds.h"
#include "observe.h"
#include "sql/fragment_join.h"
#include "sql/fragment_rows.h"
#include "sql/fragment_sums.h"
#include "sql/zone/fragment.h"

enum {
    PAGES_MAX = 8,             /* The shard's loop cannot gather for many more. */
    PAGE_BYTES_MAX = 16 << 20, /* of rows that are not in the column cache */
    QUEUE_SLACK_MS = 2,
    RECENT_WRITE_MS = 200,
    CHECK_EVERY_MS = 10,
    EVALUATION_BYTES_MAX = 32 << 20, /* All pages together may take as much as one request. */
};

struct held_chunk {
    struct scan_chunk chunk;
    struct held_chunk *next;
};

struct parallel_page {
    struct scan_mark start;
    struct arena *rows; /* keeps the chunks and their segments */
    struct held_chunk *chunks;
    unsigned loop;
    bool is_borrowed;
    struct cpu_share share;
    uint64_t sent_ns;
    struct fiber *caller; /* on the shard's loop, during the evaluation */
    bool is_discarded;
    /* The evaluating loop owns the rest. */
    struct reading evaluation; /* has no shard */
    uint64_t turn_began_ns, cpu_ns, metered_ns;
    bool was_loop_busy;
    struct batch *result; /* NULL if it has failed */
};

/* ---- which pages ---- */

/* Whether a result of this size stays within the limits of a page. */
static bool fits_page(const struct reading *rd, int rows, size_t bytes)
{
    uint32_t max_rows = rd->req->max_rows != 0 ? rd->req->max_rows : SHARD_READ_ROWS;
    size_t max_bytes = rd->req->max_bytes != 0 ? rd->req->max_bytes : SHARD_READ_BYTES;
    return bytes < max_bytes && (reading_reduces(rd) || (uint32_t)rows <= max_rows);
}

static bool is_eligible(const struct reading *rd)
{
    const struct fragment *fr = rd->fr;
    /* Rows that the client may never ask for must not be recorded, or they could cause conflicts. */
    bool is_all_wanted = fr->naggs > 0 || (fr->nsort > 0 && fr->limit >= 0);
    return fr->lock == LOCK_NONE && !fr->is_lookup && fr->ncolumns > 0 &&
           (is_all_wanted || (!rd->is_recording && fr->limit < 0)) &&
           loops_max(rd->p->env->loop) > 1;
}

bool reading_suits_parallel(const struct reading *rd, const struct batch *page)
{
    return rd->candidates >= rd->page_end && rd->unpacked_bytes <= PAGE_BYTES_MAX / 2 &&
           is_eligible(rd) && fits_page(rd, 2 * page->nrows, 2 * batch_reply_bytes(page));
}

/* ---- on the evaluating loop ---- */

/* Gives the page up if it has waited twice as long for a borrowed loop as it has run there. */
static struct status *give_way(struct fiber *f, struct parallel_page *page)
{
    uint64_t turn_ns = loop_clock_ns(fiber_loop(f)) - page->turn_began_ns;
    if (turn_ns > 0 && turn_ns < SHARD_SCAN_TURN_NS) { /* A simulated clock stands still. */
        return NULL;
    }
    TRY(fiber_yield(f));
    page->turn_began_ns = loop_clock_ns(fiber_loop(f));
    const uint64_t *ns = time_so_far(f)->ns;
    page->was_loop_busy =
        page->is_borrowed && ns[TIME_CPU_QUEUE] > 2 * ns[TIME_RUNNING] + ms_to_ns(QUEUE_SLACK_MS);
    return page->was_loop_busy ? status_new(UNAVAILABLE, "the loop has other work") : NULL;
}

static struct status *next_held(struct fiber *f, struct op *op, struct batch **out)
{
    struct parallel_page *page = CONTAINER_OF(op, struct parallel_page, evaluation.source);
    struct reading *rd = &page->evaluation;
    (void)turn_evaluation_end();
    *out = NULL;
    if (page->chunks != NULL) {
        TRY(give_way(f, page));
        arena_reset(rd->scratch);
        rd->chunk = page->chunks->chunk;
        page->chunks = page->chunks->next;
        struct batch *b = NULL;
        TRY(reading_select(f, rd, rd->chunk.rows, rd->chunk.pks, rd->chunk.count, &b, rd->sel,
                           &rd->nsel));
        TRY(reading_project(f, rd, b, out));
    }
    turn_evaluation_begin(); /* of the aggregates' arguments */
    return NULL;
}

static struct status *collect_result(struct fiber *f, struct parallel_page *page, struct op *op)
{
    struct arena *a = page->evaluation.arena;
    struct batch *all = batch_create(a, op->ncols, op->types, 0);
    struct batch *b = NULL;
    TRY(op_next(f, op, &b));
    for (size_t bytes = 0; b != NULL;) {
        bytes += batch_reply_bytes(b);
        if (bytes >= SHARD_READ_BYTES) {
            return status_new(LIMIT, "the page is too large");
        }
        batch_append(a, &all, b);
        TRY(op_next(f, op, &b));
    }
    page->result = all;
    return NULL;
}

static struct status *evaluate_page(struct fiber *f, void *arg)
{
    struct parallel_page *page = arg;
    struct reading *rd = &page->evaluation;
    uint64_t began_ns = loop_clock_ns(fiber_loop(f));
    struct account *account = account_create(NULL, EVALUATION_BYTES_MAX);
    fiber_set_account(f, account); /* The fiber ends with this page. */
    account_unref(account);
    SCOPED_ARENA(a); /* Expressions and operators are made and freed on one thread. */
    TRY(fragment_decode(a, slice_make(rd->req->fragment.data, rd->req->fragment.len), &rd->fr));
    fragment_inline_sums(a, rd->fr);
    rd->eval = *fragment_eval_ctx(a, rd->fr);
    rd->eval.arena = rd->scratch = op_arena(a);
    rd->filtering = op_arena(a);
    rd->sel = ARENA_ARRAY(a, int, rd->chunk.cap);
    (void)fiber_set_share(f, page->share);
    (void)fiber_meter_start(f);
    struct op *op = fragment_reduce(a, rd->fr, &rd->source);
    struct status *st = collect_result(f, page, op);
    (void)turn_evaluation_end();
    op_close(op);
    (void)fiber_set_share(f, (struct cpu_share){0});
    page->cpu_ns = fiber_shared_ns(f);
    page->metered_ns = fiber_meter_stop(f);
    /* An idle loop is of no use if its thread has to wait for a core. */
    page->was_loop_busy |= began_ns > page->sent_ns + page->cpu_ns + ms_to_ns(QUEUE_SLACK_MS);
    return st;
}

/* ---- on the shard's loop ---- */

static void call_loop(struct fiber *f, void *arg)
{
    struct parallel_page *page = arg;
    page->sent_ns = loop_clock_ns(fiber_loop(f));
    page->caller = f;
    if (!page->is_discarded && status_consume(loops_call(f, page->loop, evaluate_page, page))) {
        page->is_discarded = true; /* Invariant 2. */
    }
    page->caller = NULL;
}

static void *copy_array(struct arena *a, const void *items, int count, size_t size)
{
    return memcpy(arena_alloc(a, (size_t)count * size), items, (size_t)count * size);
}

/* Copies the arrays that the evaluation reads. */
static struct held_chunk *hold_chunk(const struct reading *rd, struct arena *a)
{
    const struct scan_chunk *from = &rd->chunk;
    struct held_chunk *held = ARENA_NEW(a, struct held_chunk);
    struct scan_chunk *c = &held->chunk;
    c->count = from->count;
    if (from->packed.count < c->count || shard_observer.selected != NULL) {
        c->rows = copy_array(a, from->rows, c->count, sizeof(*c->rows));
    }
    if (rd->ncols > rd->fr->ncolumns) {
        c->pks = copy_array(a, from->pks, c->count, sizeof(*c->pks));
    }
    if (from->packed.nparts > 0) {
        struct packed_rows *packed = &c->packed;
        *packed = from->packed;
        packed->slots = copy_array(a, packed->slots, c->count, sizeof(*packed->slots));
        packed->parts = copy_array(a, packed->parts, packed->nparts, sizeof(*packed->parts));
    }
    return held;
}

static struct status *gather_page(struct fiber *f, struct reading *rd, struct parallel_page *page)
{
    page->start = scan_mark(&rd->scan, rd->arena);
    rd->scratch = page->rows = arena_create(0);
    rd->candidates = rd->unpacked_bytes = rd->scan.dead = 0;
    for (struct held_chunk **end = &page->chunks;; end = &(*end)->next) {
        TRY(reading_end_chunk(f, rd));
        bool has_chunk = false;
        TRY(reading_gather(f, rd, rd->chunk.cap, &has_chunk));
        if (!has_chunk) {
            return NULL;
        }
        if (rd->chunk.ends_long || rd->unpacked_bytes > PAGE_BYTES_MAX ||
            arena_used(page->rows) > PAGE_BYTES_MAX) {
            return status_new(LIMIT, "the page is too large");
        }
        *end = hold_chunk(rd, page->rows);
    }
}

static struct status *start_page(struct fiber *f, const struct reading *rd,
                                 struct parallel_page *page, struct fan *fan)
{
    page->share = fiber_share(f);
    page->evaluation =
        (struct reading){.source = {.next = next_held, .ncols = rd->nout, .types = rd->out_types},
                         .arena = op_arena(page->rows),
                         .req = rd->req,
                         .chunk.cap = rd->chunk.cap,
                         .ncols = rd->ncols,
                         .types = rd->types,
                         .nout = rd->nout,
                         .out_types = rd->out_types};
    fan_spawn(f, fan, FIBER_STACK_LARGE, call_loop, page);
    return fiber_yield(f);
}

/* Gives each page a loop, and returns their number. The shard's own loop takes the last page, unless
 * the shard has been written lately: then it stays free for the writers, and so does one
 * further core, which their sessions and the log's thread need. */
static int assign_loops(const struct reading *rd, struct parallel_page *pages)
{
    struct loop *own = rd->p->env->loop;
    bool has_writers = loop_now_ns(own) - rd->p->written_ns < ms_to_ns(RECENT_WRITE_MS);
    int spare = (int)loops_max(own) - (has_writers ? 2 : 1);
    int count = 0;
    while (count < PAGES_MAX - 1 && count < spare && loops_borrow(own, &pages[count].loop)) {
        pages[count++].is_borrowed = true;
    }
    if (count > 0 && !has_writers) {
        pages[count++].loop = loop_index(own);
    }
    return count;
}

/* Invariant 4. The pages after one that has failed are cancelled too. */
static struct status *await_pages(struct fiber *f, struct reading *rd, struct parallel_page *pages,
                                  int count, struct fan *fan)
{
    for (;;) {
        struct status *st = fiber_check(f);
        st = st != NULL ? st : reading_check(f, rd);
        for (int i = 0; i < count; i++) {
            pages[i].is_discarded |= st != NULL || (i > 0 && pages[i - 1].is_discarded);
            if (pages[i].is_discarded && pages[i].caller != NULL) {
                fiber_cancel(pages[i].caller);
            }
        }
        if (st != NULL || fan->left == 0) {
            fan_wait(f, fan);
            return st;
        }
        fan_wait_at_most(f, fan, ms_to_ns(CHECK_EVERY_MS));
    }
}

/* Concatenates the leading pages that are valid, and moves the scan back to the first other one. */
static struct batch *join_pages(struct reading *rd, const struct parallel_page *pages, int count)
{
    Sherd__V1__ReadReply *reply = rd->reply;
    struct batch *all = NULL;
    int borrowed = 0;
    reply->page_rows = ARENA_ARRAY(rd->arena, uint32_t, count);
    for (const struct parallel_page *page = pages; page < pages + count; page++) {
        /* An ordinary request takes smaller chunks once it has no room for a whole one. */
        if (page->result == NULL ||
            !fits_page(rd, page->result->nrows + rd->chunk.cap, batch_reply_bytes(page->result))) {
            scan_go_back(&rd->scan, &page->start);
            rd->candidates = rd->unpacked_bytes = rd->scan.dead = 0;
            reply->suits_parallel = false;
            break;
        }
        batch_append(rd->arena, &all, page->result);
        reply->page_rows[reply->n_page_rows++] = (uint32_t)page->result->nrows;
        reply->suits_parallel = reading_suits_parallel(rd, page->result);
        borrowed += page->is_borrowed;
    }
    metric_add(reading_parallel_pages(), borrowed);
    return all;
}

struct metric *reading_parallel_pages(void)
{
    return metric_counter("sherd_scan_parallel_pages_total", NULL,
                          "Pages of scans that another event loop than the shard's has evaluated");
}

struct status *reading_run_parallel(struct fiber *f, struct reading *rd, struct batch **out)
{
    struct loop *own = fiber_loop(f);
    bool is_memory_short = mem_limit() != 0 && mem_used() > mem_limit() / 4 * 3;
    if (!is_eligible(rd) || is_memory_short) {
        return NULL;
    }
    /* If no further loop can be started, the scan uses those that are up. */
    status_free(loops_need(f, loops_max(own) < PAGES_MAX ? loops_max(own) : PAGES_MAX));
    struct parallel_page *pages = ARENA_ARRAY(rd->arena, struct parallel_page, PAGES_MAX);
    int assigned = assign_loops(rd, pages);
    int count = 0;
    struct fan fan;
    fan_init(&fan);
    struct status *st = NULL;
    for (; st == NULL && count < assigned && !scan_is_done(&rd->scan); count++) {
        st = gather_page(f, rd, &pages[count]);
        st = st != NULL ? st : start_page(f, rd, &pages[count], &fan);
    }
    status_free(st); /* Invariant 2. */
    st = await_pages(f, rd, pages, count, &fan);
    *out = join_pages(rd, pages, count);
    for (int i = 0; i < assigned; i++) {
        rd->reply->cpu_us += (uint32_t)(pages[i].cpu_ns / 1000);
        fiber_meter_add(f, pages[i].metered_ns);
        arena_destroy(pages[i].rows);
        if (pages[i].is_borrowed) {
            loops_give_back(own, pages[i].loop, pages[i].was_loop_busy);
        }
    }
    rd->scratch = NULL;
    return st;
}
