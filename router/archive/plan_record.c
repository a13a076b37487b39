/* See plan_record.h. */
#include "plan_record.h"

#include "api/archive_messages.h"
#include "api/compress.h"
#include "base/turn.h"
#include "metadata/large_catalog.h"

enum { PAGE_ARENA_BYTES = 256 << 10 };

static bool is_paged(const struct plan_writer *w)
{
    return w->change != w->head;
}

static void begin_page(struct plan_writer *w)
{
    const struct ddl *d = w->head;
    arena_destroy(w->page.a);
    w->page = (struct ddl){
        .f = d->f, .router = d->router, .a = arena_create(SIZE_MAX), .catalog = d->catalog};
    ddl_change_init(&w->page);
    w->change = &w->page;
    memset(&w->tables, 0, sizeof(w->tables));
}

static void writer_free(void *writer)
{
    struct plan_writer *w = writer;
    arena_destroy(w->page.a);
    buf_deinit(&w->compressed);
}

struct plan_writer *plan_writer_create(struct ddl *head, bool is_branch)
{
    struct plan_writer *w = ARENA_NEW(head->a, struct plan_writer);
    *w = (struct plan_writer){.change = head, .head = head, .is_branch = is_branch};
    arena_on_free(head->a, writer_free, w);
    if (version_has(meta_version(head->router->meta), FEATURE_LARGE_CATALOGS)) {
        begin_page(w);
    }
    return w;
}

static struct status *measure(const struct plan_writer *w, const struct ddl *d, uint64_t *io_bytes)
{
    for (size_t i = 0; i < d->change.txn.n_puts; i++) {
        const Sherd__V1__MetaPut *put = d->change.txn.puts[i];
        *io_bytes += catalog_key_bytes(pb_slice(put->key), pb_slice(put->value));
        *io_bytes += w->is_branch ? put->value.len : 0; /* A branch keeps its first definitions. */
        if (i % TURN_LOOK_EACH == TURN_LOOK_EACH - 1) {
            TRY(turn_share(d->f));
        }
    }
    return NULL;
}

struct status *plan_writer_measure(const struct plan_writer *w, uint64_t *out_bytes)
{
    *out_bytes = w->catalog_bytes;
    TRY(measure(w, &w->page, out_bytes));
    return measure(w, w->head, out_bytes);
}

static struct status *end_page(struct plan_writer *w)
{
    Sherd__V1__RestorePlan page = SHERD__V1__RESTORE_PLAN__INIT;
    ProtobufCBinaryData bytes;
    page.change = &w->page.change.txn;
    page.tables = w->tables.v;
    page.n_tables = (size_t)w->tables.n;
    TRY(measure(w, &w->page, &w->catalog_bytes));
    TRY(message_compress(w->page.f, &page, w->page.a, &bytes));
    buf_put_slice(&w->compressed, pb_slice(bytes));
    begin_page(w);
    return NULL;
}

struct status *plan_writer_step(struct plan_writer *w)
{
    return is_paged(w) && arena_used(w->page.a) >= PAGE_ARENA_BYTES ? end_page(w) : NULL;
}

struct status *plan_writer_finish(struct plan_writer *w, Sherd__V1__RestorePlan *plan,
                                  struct ddl *d, uint64_t job)
{
    plan->change = &w->head->change.txn;
    if (!is_paged(w)) {
        plan->tables = w->tables.v;
        plan->n_tables = (size_t)w->tables.n;
        ddl_put(d, key_id8(d, KEY_PLAN, job), plan);
        return NULL;
    }
    SCOPED_ARENA(a);
    Sherd__V1__RestorePlan record = SHERD__V1__RESTORE_PLAN__INIT;
    ProtobufCBinaryData head;
    TRY(end_page(w));
    TRY(message_compress(d->f, plan, a, &head));
    record.compressed = pb_bytes(arena_concat(a, pb_slice(head), buf_slice(&w->compressed)));
    record.ids = plan->ids;
    record.n_ids = plan->n_ids;
    ddl_put(d, key_id8(d, KEY_PLAN, job), &record);
    return NULL;
}

struct status *plan_record_next(struct slice *io_pages, struct arena *a,
                                Sherd__V1__RestorePlan **out)
{
    SCOPED_BUF(plain);
    TRY(decompress_next(io_pages, &plain));
    TRY(pb_unpack(&sherd__v1__restore_plan__descriptor, a, buf_slice(&plain), (void **)out));
    return (*out)->change != NULL ? NULL : status_new(CORRUPT, "the plan of a restore is damaged");
}

struct status *plan_record_read(struct ddl *d, uint64_t job, Sherd__V1__RestorePlan **out_head,
                                struct slice *out_pages)
{
    TRY(record_read(d, key_id8(d, KEY_PLAN, job), &sherd__v1__restore_plan__descriptor,
                    (void *)out_head));
    *out_pages = *out_head != NULL ? pb_slice((*out_head)->compressed) : slice_str("");
    return out_pages->len > 0 ? plan_record_next(out_pages, d->a, out_head) : NULL;
}
