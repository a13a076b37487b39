/*
 * A worker process. Its standard input is a socket, on which it answers one request at a time (wire.h).
 * Between requests it keeps only the libraries and PROJ's transformations.
 */
#include "sql/spatial/worker.h"

#include "base/account.h"
#include "base/check.h"
#include "base/mem.h"
#include "base/memory/room.h"
#include "base/scoped.h"
#include "calls.h"
#include "functions/funcs.h"
#include "process.h"
#include "spatial/grids.h"
#include "sql/numeric/exact_math.h"
#include "wire.h"

#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>

static bool is_worker;

struct answer {
    struct arena *arena;
    struct buf *reply;
    struct wire_references references;
    const char *last_warning;
};

static struct status *find_reference(void *answer, UNUSED const struct func_def *f,
                                     const struct datum *args, UNUSED int nargs,
                                     UNUSED struct arena *a, struct datum *out)
{
    const struct answer *x = answer;
    const struct datum *row = wire_find_reference(&x->references, args[0].i);
    ASSERT(row != NULL);
    *out = *row;
    return NULL;
}

/* A warning is not repeated for the further rows of a request. */
static void put_notice(void *answer, struct status *notice)
{
    struct answer *x = answer;
    if (strcmp(notice->message, x->last_warning) == 0) {
        status_free(notice);
        return;
    }
    if (strcmp(notice->sqlstate, "00000") != 0) {
        x->last_warning = arena_strdup(x->arena, notice->message);
    }
    wire_put_status(x->reply, WIRE_NOTICE, notice);
}

static const struct expr *read_call(struct arena *a, struct reader *r)
{
    struct expr *call = ARENA_NEW(a, struct expr);
    uint32_t id = read_u32(r);
    call->kind = EXPR_CALL;
    call->func = id == WORKER_SPHEROID ? &worker_spheroid
                 : id == WORKER_UNION  ? &worker_union
                                       : func_by_id(id);
    call->type = read_u32(r);
    call->nargs = read_u8(r);
    ASSERT(call->func != NULL && call->nargs <= WIRE_ARGS_MAX);
    call->args = ARENA_ARRAY(a, struct expr *, call->nargs);
    for (int i = 0; i < call->nargs; i++) {
        call->args[i] = ARENA_NEW(a, struct expr);
        call->args[i]->kind = read_u8(r);
        call->args[i]->type = i < call->func->nargs ? call->func->args[i] : TYPE_INT4;
    }
    return call;
}

static struct status *evaluate(struct reader *r, struct buf *reply)
{
    SCOPED_ARENA(a);
    SCOPED_ARENA(row_arena);
    const struct expr *call = read_call(a, r);
    struct answer x = {.arena = a, .reply = reply, .last_warning = ""};
    struct type_io io = {.notice = put_notice, .names_ctx = &x};
    struct eval_ctx ctx = {.arena = row_arena,
                           .io = &io,
                           .session_call = find_reference,
                           .ctx = &x,
                           .call = call,
                           .memo = {.call = call, .arena = a}};
    struct datum args[WIRE_ARGS_MAX] = {0};
    bool is_number = wire_result_is_number(call);
    while (reader_left(r) > 0) {
        while (wire_take(r, WIRE_REFERENCE)) {
            TRY(ARENA_ROOM(a, &x.references));
            struct wire_reference *reference = &x.references.v[x.references.n++];
            reference->srid = (int64_t)read_u64(r);
            reference->row = wire_read_datum(r);
        }
        for (int i = 0; i < call->nargs; i++) {
            args[i] = wire_take(r, WIRE_REPEAT) ? args[i] : wire_read_datum(r);
        }
        struct datum result = {0};
        TRY(call->func->scalar(&ctx, args, call->nargs, &result));
        wire_put_datum(reply, &result, is_number);
        if (!is_number) {
            arena_reset(row_arena);
        }
    }
    return NULL;
}

/* Returns false if the server has gone. */
static bool serve_request(void)
{
    SCOPED_BUF(request);
    SCOPED_BUF(reply);
    uint8_t header[WIRE_HEADER_BYTES];
    if (fread(header, sizeof(header), 1, stdin) != 1 ||
        fread(buf_extend(&request, get_u64(header)), get_u64(header), 1, stdin) != 1) {
        return false;
    }
    struct reader r;
    reader_init(&r, buf_slice(&request));
    buf_extend(&reply, WIRE_HEADER_BYTES);
    struct account *account = account_create(NULL, read_u64(&r));
    account_set_for_thread(account);
    struct status *st = evaluate(&r, &reply);
    account_set_for_thread(NULL);
    account_unref(account);
    if (st != NULL) {
        wire_put_status(&reply, WIRE_ERROR, st);
    }
    set_u64(reply.data, reply.len - WIRE_HEADER_BYTES);
    for (size_t sent = 0; sent < reply.len;) {
        ssize_t n = write(STDIN_FILENO, reply.data + sent, reply.len - sent);
        if (n < 0) {
            return false;
        }
        sent += (size_t)n;
    }
    return true;
}

/* PR_SET_PDEATHSIG would not do: it fires when the thread that started this process ends. */
static void *exit_with_server(UNUSED void *arg)
{
    while (poll(&(struct pollfd){.fd = STDIN_FILENO, .events = POLLRDHUP}, 1, -1) < 0) {
    }
    _exit(0);
}

/* If the machine runs out of memory, the kernel should end a worker and not the server. */
static void attract_oom_killer(void)
{
    FILE *score = fopen("/proc/self/oom_score_adj", "we");
    if (score != NULL) {
        (void)fputs("1000", score);
        (void)fclose(score);
    }
}

/* This replaces the source of std::random_device. GEOS seeds a shuffle from it when it snaps to a grid,
 * and the order decides which Z a merged vertex gets. An index needs the same result every time. */
unsigned random_device_value(void *device) __asm__("_ZNSt13random_device9_M_getvalEv");
__attribute__((visibility("default"), used)) unsigned random_device_value(UNUSED void *device)
{
    return is_worker ? 1 : arc4random();
}

void spatial_worker_main(char *const *arguments)
{
    is_worker = true;
    (void)prctl(PR_SET_NAME, "sherdd-spatial");
    /* A core file would hold users' values, and any reader could fill the disk with them. */
    (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
    (void)signal(SIGSEGV, SIG_DFL); /* A sanitizer would report a crash of GEOS as one of ours. */
    (void)signal(SIGBUS, SIG_DFL);
    attract_oom_killer();
    if (arguments[0] == NULL) {
        _exit(1);
    }
    math_use_exact(strcmp(arguments[0], SPATIAL_EXACT_MATH) == 0);
    spatial_grids_inherit(arguments + 1);
    pthread_t thread;
    if (pthread_create(&thread, NULL, exit_with_server, NULL) != 0) {
        _exit(1);
    }
    while (serve_request()) {
    }
    _exit(0);
}
