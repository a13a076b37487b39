/* See calls.h. */
#include "calls.h"

#include "base/account.h"
#include "base/check.h"
#include "base/memory/room.h"
#include "base/scoped.h"
#include "expr/kernel.h"
#include "functions/funcs.h"
#include "pool.h"
#include "spatial/library.h"
#include "sql/spatial/reference.h"
#include "text/pace.h"
#include "wire.h"

enum {
    REQUEST_BYTES = 1 << 20, /* A request is sent once the rows after its first take this much. */
    ROW_WORK = PACE_WORK / TURN_LOOK_EACH,
};

static char needs_worker_message[] = "a spatial function was called outside its worker process";
struct status spatial_needs_worker = {.code = STATUS_INTERNAL,
                                      .sqlstate = "XX000",
                                      .is_static = true,
                                      .message = needs_worker_message};

struct request {
    struct eval_ctx *ctx;
    struct arena *scratch;
    struct buf *bytes;
    size_t first_row_end;
    struct {
        struct datum **v;
        int n, cap;
    } results; /* where the result of each row belongs */
    struct datum previous[WIRE_ARGS_MAX];
    bool is_number[WIRE_ARGS_MAX];
    struct wire_references references;
    int references_written;
};

static void begin_request(struct request *q)
{
    const struct expr *call = q->ctx->call;
    const struct account *account = account_current();
    size_t room = account != NULL ? account_room(account, 0) : ARENA_BUDGET_DEFAULT;
    buf_clear(q->bytes);
    buf_extend(q->bytes, WIRE_HEADER_BYTES);
    buf_put_u64(q->bytes, room > ACCOUNT_SMALL ? room : ACCOUNT_SMALL);
    buf_put_u32(q->bytes, call->func->id);
    buf_put_u32(q->bytes, call->type);
    buf_put_u8(q->bytes, (uint8_t)call->nargs);
    for (int i = 0; i < call->nargs; i++) {
        buf_put_u8(q->bytes, (uint8_t)(call->args != NULL ? call->args[i]->kind : EXPR_CONST));
        /* An argument beyond the declared ones is the number of a result column. */
        q->is_number[i] = i >= call->func->nargs || type_find(call->func->args[i])->is_inline;
    }
    q->references_written = 0;
}

static struct status *add_row(struct request *q, const struct datum *args, struct datum *result)
{
    bool is_first = q->results.n == 0;
    if (is_first) {
        begin_request(q);
    }
    while (q->references_written < q->references.n) {
        const struct wire_reference *reference = &q->references.v[q->references_written++];
        buf_put_u8(q->bytes, WIRE_REFERENCE);
        buf_put_u64(q->bytes, (uint64_t)reference->srid);
        wire_put_datum(q->bytes, &reference->row, false);
    }
    for (int i = 0; i < q->ctx->call->nargs; i++) {
        const struct datum *d = &args[i];
        const struct datum *previous = &q->previous[i];
        if (!is_first && !q->is_number[i] && !d->is_null && !previous->is_null &&
            d->len == previous->len &&
            (d->p == previous->p || slice_eq(datum_slice(d), datum_slice(previous)))) {
            buf_put_u8(q->bytes, WIRE_REPEAT);
        } else {
            wire_put_datum(q->bytes, d, q->is_number[i]);
        }
        q->previous[i] = *d;
    }
    q->first_row_end = is_first ? q->bytes->len : q->first_row_end;
    TRY(ARENA_ROOM(q->scratch, &q->results));
    q->results.v[q->results.n++] = result;
    return NULL;
}

static struct status *send_request(struct request *q)
{
    const struct type_io *io = q->ctx->io;
    struct slice reply;
    struct reader r;
    set_u64(q->bytes->data, q->bytes->len - WIRE_HEADER_BYTES);
    TRY(spatial_pool_exchange(q->ctx->arena, q->ctx->call->func->name, q->bytes, &reply));
    reader_init(&r, reply);
    for (int k = 0; k < q->results.n; k++) {
        while (wire_take(&r, WIRE_NOTICE)) {
            struct status *notice = wire_read_status(&r);
            if (io != NULL && io->notice != NULL) {
                io->notice(io->names_ctx, notice);
            } else {
                status_free(notice);
            }
        }
        if (wire_take(&r, WIRE_ERROR)) {
            return spatial_library_note(wire_read_status(&r));
        }
        *q->results.v[k] = wire_read_datum(&r);
    }
    q->results.n = 0;
    return reader_finish(&r, "the reply of a spatial worker");
}

/* Keeps the rows of spatial_ref_sys that a function reads, because it reads them again in the worker. */
static struct status *record_reference(void *request, const struct func_def *f,
                                       const struct datum *args, int nargs, struct arena *a,
                                       struct datum *out)
{
    struct request *q = request;
    ASSERT(f == &spatial_reference_function);
    TRY(q->ctx->session_call(q->ctx->ctx, f, args, nargs, a, out));
    if (wire_find_reference(&q->references, args[0].i) == NULL) {
        TRY(ARENA_ROOM(q->scratch, &q->references));
        q->references.v[q->references.n++] = (struct wire_reference){
            args[0].i, out->is_null ? *out : datum_bytes(arena_copy(q->scratch, datum_slice(out)))};
    }
    return NULL;
}

static struct status *try_in_server(struct eval_ctx *ctx, const struct datum *args,
                                    struct datum *out)
{
    const struct expr *call = ctx->call;
    *out = DATUM_NULL;
    for (int i = 0; i < call->nargs; i++) {
        if (args[i].is_null && call->func->is_strict) {
            return NULL;
        }
    }
    TRY(arena_slack(ctx->arena));
    out->is_null = false;
    return call->func->scalar(ctx, args, call->nargs, out);
}

struct status *spatial_worker_eval(struct eval_ctx *ctx, const struct operand *operands, int first,
                                   int end, struct datum *out)
{
    SCOPED_ARENA(scratch);
    SCOPED_BUF(bytes);
    struct request q = {.ctx = ctx, .scratch = scratch, .bytes = &bytes};
    struct eval_ctx local = *ctx;
    struct pace pace = {0};
    bool records = ctx->session_call != NULL && func_reads_reference(ctx->call->func);
    if (records) {
        local.session_call = record_reference;
        local.ctx = &q;
        local.memo.value = NULL;
    }
    ASSERT(ctx->call->nargs <= WIRE_ARGS_MAX);
    struct datum args[WIRE_ARGS_MAX] = {0};
    for (int k = first; k < end; k++) {
        for (int i = 0; i < ctx->call->nargs; i++) {
            args[i] = *operand_at(&operands[i], k);
        }
        struct status *st =
            k > first || records ? try_in_server(&local, args, &out[k]) : &spatial_needs_worker;
        TRY(st == &spatial_needs_worker ? add_row(&q, args, &out[k]) : st);
        if (q.results.n > 0 && (k == end - 1 || bytes.len - q.first_row_end > REQUEST_BYTES)) {
            TRY(send_request(&q));
        }
        TRY(pace_add(&pace, ROW_WORK));
    }
    return NULL;
}

struct status *spatial_worker_call(struct arena *a, const struct func_def *f,
                                   const struct datum *args, struct datum *out)
{
    SCOPED_ARENA(scratch);
    SCOPED_BUF(bytes);
    struct expr call = {.kind = EXPR_CALL, .type = f->result, .func = f, .nargs = f->nargs};
    struct eval_ctx ctx = {.arena = a, .call = &call};
    if (!spatial_uses_workers) {
        return f->scalar(&ctx, args, f->nargs, out);
    }
    struct request q = {.ctx = &ctx, .scratch = scratch, .bytes = &bytes};
    TRY(add_row(&q, args, out));
    return send_request(&q);
}
