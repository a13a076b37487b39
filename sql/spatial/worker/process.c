/*
 * See process.h. A worker is started from /proc/self/exe, which stays this program even if an upgrade
 * replaces the file. It inherits no memory and no descriptor, and only the variables named here.
 */
#include "process.h"

#include "base/fiber.h"
#include "base/loop/parking.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "spatial/grids.h"
#include "sql/numeric/exact_math.h"
#include "sql/spatial/worker.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#if defined(SHERD_ASAN) || defined(SHERD_TSAN)
enum { IS_SANITIZED = true };
#else
enum { IS_SANITIZED = false };
#endif

enum { SPARE_BYTES = 256 << 20, LINE_BYTES = 128, DECIMAL = 10 };

struct system_call {
    struct spatial_process process;
    char **arguments, **environment;
    int result;
};

/* The call gets a thread of its own, so that it waits behind no other work. */
static void run_off_loop(void (*fn)(void *arg), struct system_call *call)
{
    struct fiber *f = fiber_parkable();
    if (f == NULL) {
        fn(call);
        return;
    }
    struct worker *thread = worker_create(fiber_loop(f), "spatial");
    fiber_run_on(f, thread, fn, call);
    worker_destroy(thread);
}

static char **worker_environment(struct arena *a)
{
    static const char *const names[] = {"LD_LIBRARY_PATH", "ASAN_OPTIONS", "TSAN_OPTIONS",
                                        "UBSAN_OPTIONS"};
    size_t count = IS_SANITIZED ? sizeof(names) / sizeof(*names) : 1;
    char **environment = ARENA_ARRAY(a, char *, count + 1);
    for (size_t i = 0, n = 0; i < count; i++) {
        const char *value = getenv(names[i]);
        /* Freed memory in AddressSanitizer's quarantine would count against the limit. */
        const char *more = strcmp(names[i], "ASAN_OPTIONS") == 0 ? ":quarantine_size_mb=1" : "";
        if (value != NULL || more[0] != '\0') {
            environment[n++] = arena_printf(a, "%s=%s%s", names[i], value ? value : "", more);
        }
    }
    return environment;
}

static void spawn(void *arg)
{
    struct system_call *call = arg;
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) {
        call->result = errno;
        return;
    }
    posix_spawn_file_actions_t files;
    (void)posix_spawn_file_actions_init(&files);
    (void)posix_spawn_file_actions_adddup2(&files, ends[1], STDIN_FILENO);
    (void)posix_spawn_file_actions_addopen(&files, STDOUT_FILENO, "/dev/null", O_WRONLY, 0);
    if (!IS_SANITIZED) {
        (void)posix_spawn_file_actions_adddup2(&files, STDOUT_FILENO, STDERR_FILENO);
    }
    (void)posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
    (void)posix_spawn_file_actions_addchdir_np(&files, "/");
    /* A terminal and systemd send these to all processes, while the server finishes its statements. */
    sigset_t blocked;
    (void)sigemptyset(&blocked);
    (void)sigaddset(&blocked, SIGINT);
    (void)sigaddset(&blocked, SIGTERM);
    (void)sigaddset(&blocked, SIGHUP);
    posix_spawnattr_t attributes;
    (void)posix_spawnattr_init(&attributes);
    (void)posix_spawnattr_setsigmask(&attributes, &blocked);
    (void)posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);
    call->result = posix_spawn(&call->process.pid, "/proc/self/exe", &files, &attributes,
                               call->arguments, call->environment);
    (void)posix_spawnattr_destroy(&attributes);
    (void)posix_spawn_file_actions_destroy(&files);
    (void)close(ends[1]);
    call->process.socket = ends[0];
    if (call->result != 0) {
        (void)close(ends[0]);
    }
}

struct status *spatial_process_start(struct spatial_process *out)
{
    SCOPED_ARENA(a);
    struct system_call call = {.process.has_exact_math = math_is_exact(),
                               .arguments = spatial_grids_arguments(a, 3),
                               .environment = worker_environment(a)};
    call.arguments[0] = arena_strdup(a, "sherdd");
    call.arguments[1] = arena_strdup(a, SPATIAL_WORKER_FLAG);
    call.arguments[2] = arena_strdup(a, call.process.has_exact_math ? SPATIAL_EXACT_MATH : "host");
    run_off_loop(spawn, &call);
    if (call.result != 0) {
        return status_hint(status_new(LIMIT, "could not start a spatial worker process: %s",
                                      strerror(call.result)),
                           "Check the server's limits on processes, open files and memory.");
    }
    /* pool.c enforces the statement's limit. This one holds even if the server is stalled. It counts
     * address space, of which an allocator takes more than it uses, and a sanitizer far more. */
    if (!IS_SANITIZED && mem_limit() != 0) {
        rlim_t most = (2 * mem_limit()) + SPARE_BYTES;
        (void)prlimit(call.process.pid, RLIMIT_DATA, &(struct rlimit){most, most}, NULL);
    }
    *out = call.process;
    return NULL;
}

static void reap(void *arg)
{
    struct system_call *call = arg;
    while (waitpid(call->process.pid, &call->result, 0) < 0 && errno == EINTR) {
    }
}

int spatial_process_end(const struct spatial_process *p)
{
    struct system_call call = {.process = *p};
    (void)kill(p->pid, SIGKILL);
    (void)close(p->socket);
    run_off_loop(reap, &call);
    return call.result;
}

size_t spatial_process_bytes(const struct spatial_process *p)
{
    char text[LINE_BYTES];
    (void)snprintf(text, sizeof(text), "/proc/%d/statm", (int)p->pid);
    FILE *file = fopen(text, "re");
    if (file == NULL) {
        return 0;
    }
    char *at = fgets(text, sizeof(text), file) != NULL ? strchr(text, ' ') : NULL;
    (void)fclose(file);
    size_t resident = at != NULL ? strtoul(at, &at, DECIMAL) : 0;
    size_t of_files = at != NULL ? strtoul(at, NULL, DECIMAL) : 0;
    return (resident - of_files) * (size_t)getpagesize();
}
