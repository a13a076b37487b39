/*
 * What a call over the node link costs: `rpc_bench [-k in_flight] [-b bytes] [-s seconds] [-l loops]`.
 *
 * Two processes on loopback, the callee started by this one. Each of k fibers calls in a closed
 * loop; the handler answers with as many bytes as it got. Printed: calls a second, median and 99th
 * percentile of the latency, and CPU microseconds per call of both processes together, which is the
 * figure that holds on a loaded machine.
 *
 * With several loops, the calls are made and served on the loops after the first, which only relays.
 * "relay" is the CPU time per call of the caller's loop 0 and gRPC's threads: its inverse is the
 * highest rate of calls that one node can reach, however many loops it has.
 */
#include "api/grpc.h"

#include "base/check.h"
#include "base/log.h"
#include "base/loop_uv.h"
#include "base/mem.h"
#include "base/order.h"
#include "sherd/v1/shard.pb-c.h"

#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define SAMPLES_MAX (1u << 20)

struct bench {
    struct loop *loop;
    struct grpc_front *front;
    struct rpc_link *link;
    struct rpc_node *nodes[LOOPS_MAX];
    struct rpc_loops *rpc_loops;
    struct loops_part part;
    unsigned loops;
    _Atomic uint64_t further_cpu_ns; /* of the loops after the first */
    uint64_t own;
    uint16_t peer_port;
    int in_flight;
    size_t bytes;
    uint64_t seconds;
    uint8_t *payload;
    uint64_t end_ns;
    _Atomic uint64_t calls;
    _Atomic uint64_t errors;
    uint32_t *samples; /* microseconds */
};

static bool resolve(void *ctx, uint64_t node_id, char *out_host, size_t host_size,
                    uint16_t *out_port)
{
    struct bench *b = ctx;
    (void)node_id;
    if (b->peer_port == 0) {
        return false;
    }
    (void)snprintf(out_host, host_size, "127.0.0.1");
    *out_port = b->peer_port;
    return true;
}

static struct status *echo(struct fiber *f, struct rpc_context *ctx, const void *request,
                           void **out_reply, void *handler_ctx)
{
    (void)f;
    struct bench *b = handler_ctx;
    (void)request;
    Sherd__V1__SplitPointReply *reply = arena_alloc(ctx->arena, sizeof(*reply));
    sherd__v1__split_point_reply__init(reply);
    reply->key = (ProtobufCBinaryData){b->bytes, b->payload};
    *out_reply = reply;
    return NULL;
}

static unsigned loop_of_shard(void *ctx, uint64_t shard_id)
{
    const struct bench *b = ctx;
    return b->loops == 1 ? 0 : 1 + (unsigned)(shard_id % (b->loops - 1));
}

static struct status *start_loop(struct fiber *f, void *ctx)
{
    struct bench *b = ctx;
    unsigned i = loop_index(fiber_loop(f));
    if (i > 0) {
        b->nodes[i] = rpc_node_create_beside(b->rpc_loops, fiber_loop(f));
    }
    rpc_set_directory(b->nodes[i], loop_of_shard, b);
    rpc_register(b->nodes[i], RPC_SHARD_SPLIT_POINT, echo, b, false);
    return NULL;
}

static void open_node(struct fiber *f, struct bench *b)
{
    struct status *st = grpc_front_create(b->loop, "127.0.0.1", 0, &b->front);
    if (st != NULL) {
        fatal("%s", st->message);
    }
    b->link = grpc_link_create(b->loop, b->front, b->own, 1, resolve, b);
    b->nodes[0] = rpc_node_create(b->loop, b->own, b->link);
    loops_create(b->loop, b->loops, &loop_uv_threads);
    b->rpc_loops = b->loops > 1 ? rpc_loops_create(b->nodes[0]) : NULL;
    b->part = (struct loops_part){.start = start_loop, .ctx = b};
    if (status_consume(loops_add_part(f, &b->part)) || status_consume(loops_need(f, b->loops))) {
        fatal("the loops do not start");
    }
    grpc_front_start(b->front);
}

/* ---- the callee ---- */

static void callee_stop(int signum, void *ctx)
{
    (void)signum;
    loop_uv_stop(((struct bench *)ctx)->loop);
}

static void callee_main(struct fiber *f, void *arg)
{
    struct bench *b = arg;
    open_node(f, b);
    printf("%u\n", grpc_front_port(b->front));
    (void)fflush(stdout);
}

static int callee(struct bench *b)
{
    b->own = 2;
    fiber_spawn(b->loop, FIBER_STACK_LARGE, callee_main, b);
    if (status_consume(loop_uv_on_signal(b->loop, SIGTERM, callee_stop, b))) {
        return 1;
    }
    loop_uv_run(b->loop);
    return 0; /* the process ends: nothing to tidy */
}

/* ---- the caller ---- */

static void caller_fiber(struct fiber *f, void *arg)
{
    struct bench *b = arg;
    struct loop *l = fiber_loop(f);
    while (loop_now_ns(l) < b->end_ns) {
        struct arena *a = arena_create(0);
        Sherd__V1__SplitPointRequest r = SHERD__V1__SPLIT_POINT_REQUEST__INIT;
        r.shard_id = loop_random_below(l, 1000);
        void *reply = NULL;
        uint64_t start = loop_clock_ns(l);
        if (status_consume(
                rpc_call(f, b->nodes[loop_index(l)], 2, RPC_SHARD_SPLIT_POINT, &r, a, &reply))) {
            b->errors++;
        }
        uint64_t number = b->calls++;
        if (number < SAMPLES_MAX) {
            b->samples[number] = (uint32_t)((loop_clock_ns(l) - start) / 1000);
        }
        arena_destroy(a);
    }
}

/* This loop's share of the callers. */
static struct status *call_from_loop(struct fiber *f, void *arg)
{
    struct bench *b = arg;
    unsigned index = loop_index(fiber_loop(f));
    struct fan fan;
    fan_init(&fan);
    for (int i = 0; i < b->in_flight; i++) {
        if (loop_of_shard(b, (uint64_t)i) == index) {
            fan_spawn(f, &fan, FIBER_STACK_SMALL, caller_fiber, b);
        }
    }
    fan_wait(f, &fan);
    struct timespec cpu;
    if (index > 0 && clock_gettime(CLOCK_THREAD_CPUTIME_ID, &cpu) == 0) {
        b->further_cpu_ns += (uint64_t)cpu.tv_sec * 1000000000 + (uint64_t)cpu.tv_nsec;
    }
    return NULL;
}

static void caller_main(struct fiber *f, void *arg)
{
    struct bench *b = arg;
    open_node(f, b);
    while (!b->link->is_connected(b->link, 2)) {
        status_free(fiber_sleep(f, ms_to_ns(1)));
    }
    b->end_ns = loop_clock_ns(b->loop) + ms_to_ns(b->seconds * 1000);
    status_free(loops_call_all(f, call_from_loop, b));
    loop_uv_stop(b->loop);
}

static double cpu_us(const struct rusage *u)
{
    return (double)(u->ru_utime.tv_sec + u->ru_stime.tv_sec) * 1e6 +
           (double)(u->ru_utime.tv_usec + u->ru_stime.tv_usec);
}

static pid_t start_callee(struct bench *b)
{
    int fds[2];
    if (pipe(fds) != 0) {
        fatal("no pipe");
    }
    char bytes[32];
    (void)snprintf(bytes, sizeof(bytes), "%zu", b->bytes);
    char loops[32];
    (void)snprintf(loops, sizeof(loops), "%u", b->loops);
    char *args[] = {(char *)"rpc_bench", (char *)"--callee", bytes, loops, NULL};
    posix_spawn_file_actions_t actions;
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, fds[1], 1);
    posix_spawn_file_actions_addclose(&actions, fds[0]);
    pid_t pid;
    if (posix_spawn(&pid, "/proc/self/exe", &actions, NULL, args, environ) != 0) {
        fatal("the callee does not start");
    }
    posix_spawn_file_actions_destroy(&actions);
    (void)close(fds[1]);
    FILE *in = fdopen(fds[0], "r");
    char line[32];
    if (in == NULL || fgets(line, sizeof(line), in) == NULL) {
        fatal("the callee does not answer");
    }
    b->peer_port = (uint16_t)strtoul(line, NULL, 10);
    (void)fclose(in);
    return pid;
}

static int caller(struct bench *b)
{
    pid_t pid = start_callee(b);
    b->own = 1;
    b->samples = mem_zalloc(SAMPLES_MAX * sizeof(uint32_t));
    fiber_spawn(b->loop, FIBER_STACK_LARGE, caller_main, b);
    loop_uv_run(b->loop);
    struct rusage own;
    struct rusage other;
    getrusage(RUSAGE_SELF, &own);
    (void)kill(pid, SIGTERM);
    int code;
    (void)wait4(pid, &code, 0, &other);
    size_t n = b->calls < SAMPLES_MAX ? b->calls : SAMPLES_MAX;
    qsort(b->samples, n, sizeof(uint32_t), compare_u32);
    printf("in_flight=%d bytes=%zu calls/s=%.0f p50_us=%u p99_us=%u cpu_us/call=%.2f "
           "(caller %.2f callee %.2f relay %.2f) errors=%llu\n",
           b->in_flight, b->bytes, (double)b->calls / (double)b->seconds, b->samples[n / 2],
           b->samples[n * 99 / 100], (cpu_us(&own) + cpu_us(&other)) / (double)b->calls,
           cpu_us(&own) / (double)b->calls, cpu_us(&other) / (double)b->calls,
           (cpu_us(&own) - (double)b->further_cpu_ns / 1000) / (double)b->calls,
           (unsigned long long)b->errors);
    return b->errors == 0 ? 0 : 1;
}

int main(int argc, char **argv)
{
    struct bench b = {.in_flight = 64, .bytes = 100, .seconds = 3, .loops = 1};
    log_set_level(LOG_ERROR);
    bool is_callee = argc > 3 && strcmp(argv[1], "--callee") == 0;
    if (is_callee) {
        b.bytes = strtoul(argv[2], NULL, 10);
        b.loops = (unsigned)strtoul(argv[3], NULL, 10);
    } else {
        int c;
        while ((c = getopt(argc, argv, "k:b:s:l:")) != -1) {
            switch (c) {
            case 'k':
                b.in_flight = (int)strtol(optarg, NULL, 10);
                break;
            case 'b':
                b.bytes = strtoul(optarg, NULL, 10);
                break;
            case 's':
                b.seconds = strtoul(optarg, NULL, 10);
                break;
            case 'l':
                b.loops = (unsigned)strtoul(optarg, NULL, 10);
                break;
            default:
                fprintf(stderr,
                        "usage: rpc_bench [-k in_flight] [-b bytes] [-s seconds] [-l loops]\n");
                return 2;
            }
        }
    }
    b.payload = mem_zalloc(b.bytes + 1);
    b.loop = loop_uv_create();
    return is_callee ? callee(&b) : caller(&b);
}
