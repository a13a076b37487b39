/*
 * sherd local: a cluster of server processes on this machine.
 *
 *   DIR/cluster            "nodes 3" and "sql_port 7432": what the first `up` fixed
 *                          "founders 3" and "removed 2" (a bit for each node) follow add and remove
 *   DIR/certs, password    of --secure, which DIR/cluster notes as "secure 1"
 *   DIR/lock               held while a command works on the cluster
 *   DIR/nodeN/sherd.yaml   written anew at each start; all paths relative, so DIR can be moved
 *   DIR/nodeN/data, log    the node's own
 *   DIR/nodeN/output       what the process printed
 *   DIR/nodeN/pid          "pid start-time": the start time tells our process from a later one that
 *                          got the same number
 *
 * The processes are started first and spoken to by gRPC afterwards: gRPC must not be there at a
 * fork. Waiting is for the processes' ends (pidfd) and, every few milliseconds meanwhile, for an
 * answer.
 */
#include "api/grpc_sync.h"
#include "base/cores.h"
#include "base/loop/system_clock.h"
#include "base/mem.h"
#include "base/release.h"
#include "cert.h"
#include "cli.h"
#include "cluster.h"
#include "damage.h"
#include "files.h"
#include "grpc/health/v1/health.pb-c.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <getopt.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdckdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define NODES_MAX 16
#define NODES_DEFAULT 3
#define SQL_PORT_DEFAULT 7432
#define PORTS_PER_NODE 10
/* A node that ends is told at once; one that reads a long log takes its time. */
#define UP_TIMEOUT_MS 120000
#define DOWN_TIMEOUT_MS 10000
#define KILL_TIMEOUT_MS 5000
#define POLL_MS 10
#define ATTEMPT_MS 2000
#define LOOPBACK "127.0.0.1"

enum { PORT_SQL, PORT_GRPC, PORT_RAFT, PORT_HTTP, PORT_KINDS };
static const char *const port_names[PORT_KINDS] = {"SQL", "gRPC", "Raft", "HTTP"};

struct node {
    int number;   /* from 1 */
    pid_t pid;    /* 0 = not running */
    int pidfd;    /* -1 = none */
    bool is_ours; /* started by this command: its end can be waited for */
    bool is_ready;
};

struct cluster {
    char *dir;
    int lock_fd;
    bool exists; /* DIR/cluster is there */
    bool is_secure;
    long postgres;     /* sql.postgres_version */
    int node_count;    /* that it ever had: a number is never used again */
    int founder_count; /* the first ones; the others have joined */
    uint32_t removed;  /* bit 0 is node 1 */
    uint16_t sql_port;
    struct node nodes[NODES_MAX];
};

static uint16_t port_of(const struct cluster *c, int number, int kind)
{
    return (uint16_t)(c->sql_port + PORTS_PER_NODE * (number - 1) + kind);
}

static bool is_removed(const struct cluster *c, int number)
{
    return (c->removed >> (number - 1) & 1) != 0;
}

static int member_count(const struct cluster *c)
{
    return c->node_count - __builtin_popcount(c->removed);
}

/* The first node other than `except` that runs, else the first that is not removed. */
static int first_member(const struct cluster *c, int except)
{
    int found = 0;
    for (int i = c->node_count; i >= 1; i--) {
        bool is_better = found == 0 || c->nodes[i - 1].pid != 0 || c->nodes[found - 1].pid == 0;
        found = i != except && !is_removed(c, i) && is_better ? i : found;
    }
    return found;
}

/* ---- files ---- */

static char *node_path(const struct cluster *c, int number, const char *name)
{
    return mem_printf("%s/node%d%s%s", c->dir, number, name[0] == '\0' ? "" : "/", name);
}

/* Takes blanks, the word and a number of at most max off *text. */
static bool take_number(const char **text, const char *word, uint64_t max, uint64_t *out)
{
    const char *p = *text + strspn(*text, " \n");
    size_t len = strlen(word);
    if (strncmp(p, word, len) != 0) {
        return false;
    }
    p += len + strspn(p + len, " ");
    uint64_t v = 0;
    const char *digits = p;
    for (; *p >= '0' && *p <= '9'; p++) {
        if (ckd_mul(&v, v, 10) || ckd_add(&v, v, *p - '0')) {
            return false;
        }
    }
    if (p == digits || v > max) {
        return false;
    }
    *text = p;
    *out = v;
    return true;
}

/* The cluster's own file. */
static struct status *read_cluster(struct cluster *c)
{
    char *path = mem_printf("%s/cluster", c->dir);
    char text[256];
    struct status *st = NULL;
    const char *p = local_read_small(path, text, sizeof(text));
    uint64_t nodes = 0;
    uint64_t port = 0;
    if (p == NULL) {
        st = errno == ENOENT ? NULL
                             : status_new(IO, "cannot read \"%s\": %s", path, strerror(errno));
    } else if (!take_number(&p, "nodes", NODES_MAX, &nodes) ||
               !take_number(&p, "sql_port", 65535, &port) || nodes == 0 || port == 0) {
        st = status_hint(status_new(CORRUPT, "\"%s\" is damaged", path),
                         "It has two lines: \"nodes 3\" and \"sql_port 7432\".");
    } else {
        c->exists = true;
        c->node_count = (int)nodes;
        c->sql_port = (uint16_t)port;
        c->is_secure = strstr(p, "secure 1") != NULL;
        const char *version = strstr(p, "postgres ");
        c->postgres =
            version != NULL ? strtol(version + strlen("postgres "), NULL, 10) : POSTGRES_OLDEST;
        uint64_t founders = nodes, removed = 0;
        p = strstr(p, "founders");
        if (p != NULL && (!take_number(&p, "founders", nodes, &founders) ||
                          !take_number(&p, "removed", (1U << nodes) - 2, &removed))) {
            st = status_new(CORRUPT, "\"%s\" is damaged", path);
        }
        c->founder_count = (int)founders;
        c->removed = (uint32_t)removed;
    }
    mem_free(path);
    return st;
}

static struct status *write_cluster(const struct cluster *c)
{
    struct buf b = {0};
    buf_printf(&b, "nodes %d\nsql_port %u\n%s", c->node_count, c->sql_port,
               c->is_secure ? "secure 1\n" : "");
    if (c->postgres != POSTGRES_OLDEST) {
        buf_printf(&b, "postgres %ld\n", c->postgres);
    }
    if (c->founder_count != c->node_count || c->removed != 0) {
        buf_printf(&b, "founders %d\nremoved %u\n", c->founder_count, c->removed);
    }
    buf_put_u8(&b, 0);
    char *path = mem_printf("%s/cluster", c->dir);
    struct status *st = local_write_file(path, (const char *)b.data);
    mem_free(path);
    buf_deinit(&b);
    return st;
}

static struct status *write_config(const struct cluster *c, int number)
{
    struct buf b = {0};
    buf_printf(&b, "# Written by \"sherd local\" at each start: changes are lost.\n"
                   "# Its paths are relative, so run sherdd in this directory.\n"
                   "cluster:\n  name: local\n");
    if (number > c->founder_count) {
        int other = first_member(c, number);
        buf_printf(&b, "  join: %s:%u\n", LOOPBACK,
                   port_of(c, other != 0 ? other : number, PORT_GRPC));
    } else {
        buf_printf(&b, "  initial:\n");
    }
    for (int i = 1; number <= c->founder_count && i <= c->founder_count; i++) {
        buf_printf(&b, "    - {node: %d, host: %s, grpc_port: %u, raft_port: %u}\n", i, LOOPBACK,
                   port_of(c, i, PORT_GRPC), port_of(c, i, PORT_RAFT));
    }
    char version[48] = "";
    if (c->postgres != POSTGRES_OLDEST) {
        (void)snprintf(version, sizeof(version), "  postgres_version: %ld\n", c->postgres);
    }
    buf_printf(&b,
               "node:\n  id: %d\n  host: %s\n  roles: [metadata, shard, router]\n"
               "  locality: region=local,zone=node%d\n"
               "ports:\n  sql: %u\n  grpc: %u\n  raft: %u\n  http: %u\n"
               "storage:\n  data_dir: data\n"
               "backup:\n  directories: [../..]\n"
               "sql:\n%s  %s\n"
               "log:\n  dir: log\n",
               number, LOOPBACK, number, port_of(c, number, PORT_SQL),
               port_of(c, number, PORT_GRPC), port_of(c, number, PORT_RAFT),
               port_of(c, number, PORT_HTTP), version,
               c->is_secure ? "password_file: ../password\ntls:\n  dir: ../certs" : "auth: trust");
    buf_put_u8(&b, 0);
    char *path = node_path(c, number, "sherd.yaml");
    struct status *st = local_write_file(path, (const char *)b.data);
    mem_free(path);
    buf_deinit(&b);
    return st;
}

/* ---- processes ---- */

enum { STAT_FLAGS = 9, STAT_START_TIME = 22 }; /* fields of /proc/PID/stat */
#define STAT_FLAG_EXITING 4u                   /* the kernel's PF_EXITING */

/* A numeric field of a process's status, or 0 if there is no such process. */
static unsigned long long stat_field(pid_t pid, int number)
{
    char path[64];
    char text[1024];
    (void)snprintf(path, sizeof(path), "/proc/%d/stat", (int)pid);
    FILE *f = fopen(path, "r");
    if (f == NULL) {
        return 0;
    }
    size_t n = fread(text, 1, sizeof(text) - 1, f);
    (void)fclose(f);
    text[n] = '\0';
    char *p = strrchr(text, ')'); /* the name may hold anything */
    if (p == NULL || p[1] == '\0') {
        return 0;
    }
    p += 2;
    for (int field = 3; field < number && p != NULL; field++) {
        p = strchr(p, ' ');
        p = p == NULL ? NULL : p + 1;
    }
    return p == NULL ? 0 : strtoull(p, NULL, 10);
}

static int open_pidfd(pid_t pid)
{
    return (int)syscall(SYS_pidfd_open, pid, 0);
}

/* True when the process has ended within timeout_ms. */
static bool await_end(struct node *n, int timeout_ms)
{
    struct pollfd p = {.fd = n->pidfd, .events = POLLIN};
    int rc;
    do {
        rc = poll(&p, 1, timeout_ms);
    } while (rc < 0 && errno == EINTR);
    if (rc <= 0) {
        return false;
    }
    if (n->is_ours) {
        (void)waitpid(n->pid, NULL, 0);
    }
    return true;
}

/* Finds the node's process, if it runs. A process that is exiting keeps its ports and file locks
 * until its last thread has ended, so this waits for that. */
static void find_process(const struct cluster *c, struct node *n)
{
    n->pid = 0;
    n->pidfd = -1;
    char *path = node_path(c, n->number, "pid");
    char text[64];
    const char *p = local_read_small(path, text, sizeof(text));
    mem_free(path);
    uint64_t number = 0;
    uint64_t started = 0;
    if (p == NULL || !take_number(&p, "", INT32_MAX, &number) ||
        !take_number(&p, "", UINT64_MAX, &started) || number <= 1) {
        return;
    }
    pid_t pid = (pid_t)number;
    int fd = open_pidfd(pid);
    if (fd < 0) {
        return;
    }
    bool is_exiting = (stat_field(pid, STAT_FLAGS) & STAT_FLAG_EXITING) != 0;
    n->pidfd = fd;
    if (started == 0 || stat_field(pid, STAT_START_TIME) != started ||
        (is_exiting && await_end(n, KILL_TIMEOUT_MS))) {
        (void)close(fd);
        n->pidfd = -1;
        return;
    }
    n->pid = pid;
}

static bool is_running(const struct node *n)
{
    return n->pid != 0;
}

static void forget_process(const struct cluster *c, struct node *n)
{
    char *path = node_path(c, n->number, "pid");
    (void)unlink(path);
    mem_free(path);
    if (n->pidfd >= 0) {
        (void)close(n->pidfd);
    }
    n->pid = 0;
    n->pidfd = -1;
}

/* $SHERDD, else sherdd beside this program, else by name (then PATH is searched). */
static char *server_program(void)
{
    char path[4096];
    const char *given = getenv("SHERDD");
    if (given != NULL && given[0] != '\0') {
        return mem_strdup(given);
    }
    ssize_t n = readlink("/proc/self/exe", path, sizeof(path) - 1);
    if (n > 0) {
        path[n] = '\0';
        char *slash = strrchr(path, '/');
        if (slash != NULL) {
            *slash = '\0';
            char *beside = mem_printf("%s/sherdd", path);
            if (access(beside, X_OK) == 0) {
                return beside;
            }
            mem_free(beside);
        }
    }
    return mem_strdup("sherdd");
}

static struct status *record_pid(const struct cluster *c, const struct node *n)
{
    char text[64];
    unsigned long long started = stat_field(n->pid, STAT_START_TIME);
    (void)snprintf(text, sizeof(text), "%d %llu\n", (int)n->pid, started);
    char *path = node_path(c, n->number, "pid");
    struct status *st = local_write_file(path, text);
    mem_free(path);
    return st;
}

/* In a session of its own, in its own folder, its output to a file; signals as at login. */
static struct status *spawn_server(const struct cluster *c, struct node *n)
{
    char *program = server_program();
    char *folder = node_path(c, n->number, "");
    char *args[] = {program, (char *)"--config", (char *)"sherd.yaml", NULL};
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    sigset_t none;
    sigset_t all;
    /* The nodes share this machine's cores. */
    char loops[16];
    (void)snprintf(loops, sizeof(loops), "%u", cores_loops_each((unsigned)member_count(c)));
    (void)setenv("SHERD_LOOPS", loops, 0);
    sigemptyset(&none);
    sigfillset(&all);
    posix_spawn_file_actions_init(&actions);
    posix_spawnattr_init(&attributes);
    (void)posix_spawn_file_actions_addchdir_np(&actions, folder);
    (void)posix_spawn_file_actions_addopen(&actions, 0, "/dev/null", O_RDONLY, 0);
    (void)posix_spawn_file_actions_addopen(&actions, 1, "output", O_WRONLY | O_CREAT | O_TRUNC,
                                           0600);
    (void)posix_spawn_file_actions_adddup2(&actions, 1, 2);
    (void)posix_spawn_file_actions_addclosefrom_np(&actions, 3);
    (void)posix_spawnattr_setsigmask(&attributes, &none);
    (void)posix_spawnattr_setsigdefault(&attributes, &all);
    (void)posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGMASK |
                                                    POSIX_SPAWN_SETSIGDEF);
    int rc = posix_spawnp(&n->pid, program, &actions, &attributes, args, environ);
    posix_spawn_file_actions_destroy(&actions);
    posix_spawnattr_destroy(&attributes);
    struct status *st = NULL;
    if (rc != 0) {
        n->pid = 0;
        st = status_hint(status_new(NOT_FOUND, "cannot start \"%s\": %s", program, strerror(rc)),
                         "The server is looked for beside this program, then in PATH.");
    } else {
        n->is_ours = true;
        n->pidfd = open_pidfd(n->pid);
        st = record_pid(c, n);
    }
    mem_free(program);
    mem_free(folder);
    return st;
}

/* ---- ports ---- */

static struct status *check_ports(const struct cluster *c, int number)
{
    for (int kind = 0; kind < PORT_KINDS; kind++) {
        struct sockaddr_in address = {.sin_family = AF_INET,
                                      .sin_port = htons(port_of(c, number, kind))};
        address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
        int on = 1;
        (void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
        int rc = bind(fd, (const struct sockaddr *)(const void *)&address, sizeof(address));
        int error = errno;
        (void)close(fd);
        if (rc != 0) {
            return status_hint(
                status_new(INVALID, "port %u, for %s of node %d, cannot be used: %s",
                           port_of(c, number, kind), port_names[kind], number, strerror(error)),
                c->exists
                    ? "Stop the process that uses it."
                    : "Stop the process that uses it, or choose other ports with --sql-port.");
        }
    }
    return NULL;
}

/* ---- readiness ---- */

/* The last lines of what a server printed, for its error message. */
static char *output_tail(const struct cluster *c, int number)
{
    char text[1024];
    char *path = node_path(c, number, "output");
    FILE *f = fopen(path, "r");
    size_t n = 0;
    if (f != NULL) {
        if (fseek(f, -(long)(sizeof(text) - 1), SEEK_END) != 0) {
            (void)fseek(f, 0, SEEK_SET);
        }
        n = fread(text, 1, sizeof(text) - 1, f);
        (void)fclose(f);
    }
    while (n > 0 && text[n - 1] == '\n') {
        n--;
    }
    text[n] = '\0';
    char *tail = n == 0 ? mem_printf("It printed nothing; see the log beside \"%s\".", path)
                        : mem_printf("It printed: %s", text);
    mem_free(path);
    return tail;
}

static struct status *ended_early(const struct cluster *c, struct node *n)
{
    int code = 0;
    (void)waitpid(n->pid, &code, 0);
    struct status *st =
        WIFSIGNALED(code)
            ? status_new(UNAVAILABLE, "node %d was terminated during startup by signal %d",
                         n->number, WTERMSIG(code))
            : status_new(UNAVAILABLE, "node %d failed to start, with exit code %d", n->number,
                         WEXITSTATUS(code));
    char *tail = output_tail(c, n->number);
    st = status_hint(
        status_detail(st, "%s", tail),
        "For an option such as --rejoin, run \"sherdd --config sherd.yaml\" with it in "
        "\"%s/node%d\", and stop that server once it is ready. If the node's removal was "
        "interrupted, repeat \"sherd local remove %d\".",
        c->dir, n->number, n->number);
    mem_free(tail);
    n->is_ours = false;
    forget_process(c, n);
    return st;
}

/* It listens, whatever it says of its health: without a majority it does not serve. */
static bool is_answering(const struct cluster *c, int number)
{
    struct grpc_sync *rpc;
    struct arena *a = arena_create(0);
    Grpc__Health__V1__HealthCheckRequest q = GRPC__HEALTH__V1__HEALTH_CHECK_REQUEST__INIT;
    void *reply = NULL;
    struct status *st = certs_connect(LOOPBACK, port_of(c, number, PORT_GRPC), ATTEMPT_MS, &rpc);
    if (st == NULL) {
        st = grpc_sync_unary(rpc, "/grpc.health.v1.Health/Check", &q,
                             &grpc__health__v1__health_check_response__descriptor, a, ATTEMPT_MS,
                             &reply);
    }
    arena_destroy(a);
    grpc_sync_destroy(rpc);
    return !status_consume(st);
}

static bool is_refused_login(const struct status *st)
{
    return status_is(st, STATUS_DENIED);
}

/* Does SQL through this node work? NULL: yes. A node that refuses the login serves too, because it judges logins
 * by the metadata group's roles. */
static struct status *try_sql(const struct cluster *c, int number)
{
    char endpoint[64];
    (void)snprintf(endpoint, sizeof(endpoint), "%s:%u", LOOPBACK, port_of(c, number, PORT_GRPC));
    struct sherd_options o = SHERD_OPTIONS_INIT;
    o.endpoints = endpoint;
    o.connect_timeout_ms = ATTEMPT_MS;
    o.password = getenv("SHERD_PASSWORD");
    sherd_connection *db = NULL;
    sherd_error *e = certs_connect_sql(o, &db);
    if (e == NULL) {
        struct sherd_statement s = SHERD_STATEMENT_INIT;
        s.sql = "SELECT 1";
        s.timeout_ms = ATTEMPT_MS;
        e = sherd_execute_statement(db, &s, NULL);
    }
    sherd_disconnect(db);
    struct status *st = (struct status *)e;
    if (is_refused_login(st)) {
        status_free(st);
        return NULL;
    }
    return st;
}

/* Any node will do, because one that is drained or being removed accepts no session. */
static struct status *try_sql_anywhere(const struct cluster *c)
{
    struct status *st = status_new(UNAVAILABLE, "none of its nodes is running");
    for (int i = 0; st != NULL && i < c->node_count; i++) {
        if (is_running(&c->nodes[i])) {
            status_free(st);
            st = try_sql(c, i + 1);
        }
    }
    return st;
}

struct cluster_answer {
    const Sherd__V1__MetaStatusReply *status; /* NULL if no node has told it */
    bool is_refused;                          /* because a node has refused the login */
};

/* What the cluster says of itself, from the first node that answers. */
static struct cluster_answer ask_cluster(const struct cluster *c, struct arena *a)
{
    struct cluster_answer answer = {};
    for (int i = 0; answer.status == NULL && i < c->node_count; i++) {
        if (is_running(&c->nodes[i])) {
            Sherd__V1__MetaStatusReply *reply = NULL;
            struct status *st =
                cluster_status(LOOPBACK, port_of(c, i + 1, PORT_GRPC), ATTEMPT_MS, a, &reply);
            answer.is_refused |= is_refused_login(st);
            answer.status = status_consume(st) ? NULL : reply;
        }
    }
    return answer;
}

static const Sherd__V1__NodeStatus *node_in(const Sherd__V1__MetaStatusReply *r, int number)
{
    for (size_t i = 0; r != NULL && i < r->n_nodes; i++) {
        const Sherd__V1__NodeStatus *n = r->nodes[i];
        if (n->node != NULL && n->node->address != NULL &&
            n->node->address->node_id == (uint64_t)number) {
            return n;
        }
    }
    return NULL;
}

/* Whether the node has refused a session because it is being removed, so that no waiting helps. */
static bool is_leaving(const struct cluster *c, int number, const struct status *refusal)
{
    if (strcmp(refusal->sqlstate, "57P03") != 0) {
        return false;
    }
    struct arena *a = arena_create(0);
    const Sherd__V1__NodeStatus *s = node_in(ask_cluster(c, a).status, number);
    bool is_so = s != NULL && s->node->state == SHERD__V1__NODE_STATE__NODE_DRAINING;
    arena_destroy(a);
    return is_so;
}

static struct status *still_waiting(const struct cluster *c, struct status *last)
{
    for (int i = 0; i < c->node_count; i++) {
        const struct node *n = &c->nodes[i];
        if (n->is_ours && !n->is_ready) {
            status_free(last);
            char *tail = output_tail(c, n->number);
            struct status *st =
                status_detail(status_new(TIMEOUT, "node %d does not answer within %d s", n->number,
                                         UP_TIMEOUT_MS / 1000),
                              "%s", tail);
            mem_free(tail);
            return st;
        }
    }
    return status_hint(
        status_wrap(last, "the cluster does not answer within %d s", UP_TIMEOUT_MS / 1000),
        "A majority of the nodes must run. Their logs are in \"%s/node1/log\" and so "
        "on.",
        c->dir);
}

/* Until the nodes that were started serve or turn out to be leaving and, if with_sql, SQL works
 * through some node. */
static struct status *await_ready(struct cluster *c, bool with_sql)
{
    uint64_t end = monotonic_ms() + UP_TIMEOUT_MS;
    struct status *last = NULL;
    for (;;) {
        bool is_all = true;
        struct pollfd ends[NODES_MAX];
        nfds_t count = 0;
        for (int i = 0; i < c->node_count; i++) {
            struct node *n = &c->nodes[i];
            if (n->is_ours) {
                ends[count++] = (struct pollfd){.fd = n->pidfd, .events = POLLIN};
            }
            if (n->is_ours && !n->is_ready) {
                n->is_ready = is_answering(c, n->number);
                if (n->is_ready && with_sql) { /* does SQL work, too? */
                    status_free(last);
                    last = try_sql(c, n->number);
                    n->is_ready = last == NULL;
                    if (last != NULL && is_leaving(c, n->number, last)) {
                        printf("Node %d is being removed, and takes no sessions. \"sherd local "
                               "remove %d\" finishes that, and \"sherd node keep %d\" cancels it.\n",
                               n->number, n->number, n->number);
                        n->is_ready = true;
                    }
                }
                is_all = is_all && n->is_ready;
            }
        }
        if (is_all) {
            status_free(last);
            last = with_sql ? try_sql_anywhere(c) : NULL;
            if (last == NULL) {
                return NULL;
            }
        }
        if (monotonic_ms() >= end) {
            return still_waiting(c, last);
        }
        if (poll(ends, count, POLL_MS) > 0) {
            for (int i = 0; i < c->node_count; i++) {
                struct node *n = &c->nodes[i];
                struct pollfd p = {.fd = n->pidfd, .events = POLLIN};
                if (n->is_ours && poll(&p, 1, 0) > 0) {
                    status_free(last);
                    return ended_early(c, n);
                }
            }
        }
    }
}

/* ---- showing ---- */

static void cell(struct table *t, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
static void cell(struct table *t, const char *fmt, ...)
{
    char text[64];
    va_list args;
    va_start(args, fmt);
    int n = vsnprintf(text, sizeof(text), fmt, args);
    va_end(args);
    table_cell(t, text, (size_t)n < sizeof(text) ? (size_t)n : sizeof(text) - 1);
}

static void show(const struct cluster *c)
{
    struct arena *a = arena_create(0);
    struct cluster_answer answer = ask_cluster(c, a);
    const Sherd__V1__MetaStatusReply *r = answer.status;
    static const struct table_format format = {0};
    struct table *t = table_create(&format, stdout);
    static const char *titles[] = {"node", "state", "pid",    "sql",  "grpc",
                                   "raft", "http",  "shards", "leads"};
    for (size_t i = 0; i < sizeof(titles) / sizeof(titles[0]); i++) {
        table_column(t, titles[i], i != 1);
    }
    for (int i = 1; i <= c->node_count; i++) {
        const struct node *n = &c->nodes[i - 1];
        const Sherd__V1__NodeStatus *s = node_in(r, i);
        if (is_removed(c, i)) {
            continue;
        }
        cell(t, "%d", i);
        cell(t, "%s", is_running(n) ? "up" : "down");
        if (is_running(n)) {
            cell(t, "%d", (int)n->pid);
        } else {
            cell(t, "-");
        }
        for (int kind = 0; kind < PORT_KINDS; kind++) {
            cell(t, "%u", port_of(c, i, kind));
        }
        if (is_running(n) && s != NULL) {
            cell(t, "%zu", s->n_replicas);
            cell(t, "%d", cluster_leads(s));
        } else {
            cell(t, "-");
            cell(t, "-");
        }
    }
    table_finish(t, false);
    if (r == NULL) {
        puts(answer.is_refused
                 ? "To see the shards, set SHERD_PASSWORD to the password of role sherd."
                 : "The cluster does not answer.");
    }
    arena_destroy(a);
}

/* ---- the commands ---- */

static int running_count(const struct cluster *c)
{
    int n = 0;
    for (int i = 0; i < c->node_count; i++) {
        n += is_running(&c->nodes[i]);
    }
    return n;
}

static struct status *start_node(struct cluster *c, struct node *n)
{
    char *folder = node_path(c, n->number, "");
    struct status *st = local_make_dirs(folder);
    mem_free(folder);
    TRY(st);
    TRY(write_config(c, n->number));
    return spawn_server(c, n);
}

static struct status *up(struct cluster *c)
{
    int before = running_count(c);
    for (int i = 0; i < c->node_count; i++) {
        if (!is_running(&c->nodes[i]) && !is_removed(c, i + 1)) {
            TRY(check_ports(c, i + 1));
        }
    }
    TRY(c->is_secure ? certs_for_local(c->dir, c->node_count) : NULL);
    TRY(c->exists ? NULL : write_cluster(c));
    for (int i = 0; i < c->node_count; i++) {
        if (!is_running(&c->nodes[i]) && !is_removed(c, i + 1)) {
            TRY(start_node(c, &c->nodes[i]));
        }
    }
    TRY(await_ready(c, true));
    if (before == member_count(c)) {
        printf("The cluster in %s is up already.\n", c->dir);
    } else {
        printf("The cluster in %s is up.\n", c->dir);
    }
    show(c);
    int first = first_member(c, 0);
    if (c->is_secure) {
        printf("SQL: PGPASSWORD=$(head -n 1 %s/password) psql \"host=%s port=%u user=sherd "
               "dbname=sherd sslmode=verify-full sslrootcert=%s/certs/ca.crt\"\n or: sherd sql -p "
               "%u --certs %s/certs\n",
               c->dir, LOOPBACK, port_of(c, first, PORT_SQL), c->dir, port_of(c, first, PORT_GRPC),
               c->dir);
    } else {
        printf("SQL: psql -h %s -p %u -U sherd sherd, or sherd sql -p %u\n", LOOPBACK,
               port_of(c, first, PORT_SQL), port_of(c, first, PORT_GRPC));
    }
    printf("Console: %s://%s:%u/\n", c->is_secure ? "https" : "http", LOOPBACK,
           port_of(c, first, PORT_HTTP));
    return NULL;
}

static struct status *down(struct cluster *c)
{
    int count = running_count(c);
    if (count == 0) {
        printf("The cluster in %s is not running.\n", c->dir);
        return NULL;
    }
    for (int i = 0; i < c->node_count; i++) {
        if (is_running(&c->nodes[i])) {
            (void)kill(c->nodes[i].pid, SIGTERM);
        }
    }
    uint64_t end = monotonic_ms() + DOWN_TIMEOUT_MS;
    for (int i = 0; i < c->node_count; i++) {
        struct node *n = &c->nodes[i];
        if (!is_running(n)) {
            continue;
        }
        uint64_t now = monotonic_ms();
        if (!await_end(n, now < end ? (int)(end - now) : 0)) {
            printf("Node %d did not stop within %d s and is killed.\n", n->number,
                   DOWN_TIMEOUT_MS / 1000);
            (void)kill(n->pid, SIGKILL);
            if (!await_end(n, KILL_TIMEOUT_MS)) {
                return status_new(TIMEOUT, "node %d (process %d) does not stop", n->number,
                                  (int)n->pid);
            }
        }
        forget_process(c, n);
    }
    printf("The cluster in %s is down (%d node%s). Its data stays.\n", c->dir, count,
           count == 1 ? "" : "s");
    return NULL;
}

static struct status *kill_node(struct cluster *c, struct node *n)
{
    if (!is_running(n)) {
        printf("Node %d is not running.\n", n->number);
        return NULL;
    }
    (void)kill(n->pid, SIGKILL);
    if (!await_end(n, KILL_TIMEOUT_MS)) {
        return status_new(TIMEOUT, "node %d (process %d) does not stop", n->number, (int)n->pid);
    }
    printf("Node %d (process %d) is killed.\n", n->number, (int)n->pid);
    forget_process(c, n);
    return NULL;
}

static struct status *start(struct cluster *c, struct node *n)
{
    if (is_running(n)) {
        printf("Node %d is running already (process %d).\n", n->number, (int)n->pid);
        return NULL;
    }
    TRY(check_ports(c, n->number));
    TRY(start_node(c, n));
    int running = 0;
    for (int i = 0; i < c->node_count; i++) {
        running += is_running(&c->nodes[i]);
    }
    /* Without a majority it can only wait for the others. */
    TRY(await_ready(c, running > member_count(c) / 2));
    printf("Node %d is started (process %d).\n", n->number, (int)n->pid);
    return NULL;
}

static struct status *damage_node(const struct cluster *c, const struct node *n)
{
    for (int i = 1; i <= c->node_count; i++) {
        if (i != n->number && !is_removed(c, i) && !is_running(&c->nodes[i - 1])) {
            return status_hint(
                status_new(INVALID, "node %d is down, so this could hit the last good copy", i),
                "Start it with \"sherd local start %d\".", i);
        }
    }
    if (member_count(c) < LOCAL_DAMAGE_COPIES) {
        return status_hint(
            status_new(INVALID, "with fewer than three nodes, this could hit the last good copy"),
            "\"sherd local add\" starts one more node.");
    }
    char *data_dir = node_path(c, n->number, "data");
    int asked = is_running(n) ? n->number : first_member(c, n->number);
    struct status *st = local_damage(&(struct local_damage){.node_id = (uint64_t)n->number,
                                                            .is_running = is_running(n),
                                                            .data_dir = data_dir,
                                                            .host = LOOPBACK,
                                                            .port = port_of(c, asked, PORT_GRPC)});
    mem_free(data_dir);
    return st;
}

static struct status *check_answers(const struct cluster *c)
{
    struct status *st = try_sql_anywhere(c);
    return st == NULL
               ? NULL
               : status_hint(status_wrap(st, "the cluster in \"%s\" does not answer", c->dir),
                             "Start it with \"sherd local up\".");
}

static struct status *add_node(struct cluster *c)
{
    int number = c->node_count + 1;
    if (number > NODES_MAX || c->sql_port + PORTS_PER_NODE * (number - 1) + PORT_HTTP > 65535) {
        return status_hint(
            status_new(LIMIT, "the cluster in \"%s\" has no room for a node %d", c->dir, number),
            "A local cluster has at most %d nodes, removed ones included, and no "
            "ports above 65535.",
            NODES_MAX);
    }
    TRY(check_ports(c, number));
    TRY(check_answers(c));
    TRY(c->is_secure ? certs_for_local(c->dir, number) : NULL);
    c->nodes[c->node_count++] = (struct node){.number = number, .pidfd = -1};
    TRY(write_cluster(c));
    TRY(start_node(c, &c->nodes[number - 1]));
    TRY(await_ready(c, true));
    printf("Node %d has joined. Replicas move to it automatically; \"sherd local status\" shows "
           "them.\n",
           number);
    show(c);
    return NULL;
}

static int remove_entry(const char *path, const struct stat *s, int kind, struct FTW *walk)
{
    (void)s;
    (void)kind;
    (void)walk;
    return remove(path);
}

static struct status *remove_node(struct cluster *c, struct node *n)
{
    int other = first_member(c, n->number);
    if (other == 0) {
        return status_hint(status_new(INVALID, "node %d is the only node", n->number),
                           "To get rid of the cluster, run \"sherd local down\" and delete \"%s\".",
                           c->dir);
    }
    TRY(check_answers(c));
    TRY(cluster_remove_node(LOOPBACK, port_of(c, other, PORT_GRPC), (uint64_t)n->number));
    if (is_running(n)) { /* It has nothing left to lose. */
        (void)kill(n->pid, SIGTERM);
        if (!await_end(n, DOWN_TIMEOUT_MS)) {
            TRY(kill_node(c, n));
        }
        forget_process(c, n);
    }
    c->removed |= 1U << (n->number - 1);
    TRY(write_cluster(c));
    char *folder = node_path(c, n->number, "");
    struct status *st = nftw(folder, remove_entry, 8, FTW_DEPTH | FTW_PHYS) == 0
                            ? NULL
                            : status_new(IO, "cannot delete \"%s\": %s", folder, strerror(errno));
    mem_free(folder);
    TRY(st);
    printf("Node %d is stopped, and its directory is deleted.\n", n->number);
    show(c);
    return NULL;
}

/* ---- arguments ---- */

struct arguments {
    const char *command;
    long number; /* of kill, start, damage and remove */
    const char *dir;
    long nodes; /* 0 = not given */
    long postgres; /* 15, 17, or 0 = not given */
    bool is_secure;
    uint16_t sql_port;
};

/* Absolute, so that it means the same in every message and to every process. */
static char *absolute(const char *dir)
{
    if (dir != NULL && dir[0] == '/') {
        return mem_strdup(dir);
    }
    if (dir != NULL) {
        char *cwd = getcwd(NULL, 0);
        char *path = mem_printf("%s/%s", cwd == NULL ? "." : cwd, dir);
        free(cwd);
        return path;
    }
    const char *home = getenv("HOME");
    return mem_printf("%s/.sherd/local", home == NULL || home[0] == '\0' ? "/tmp" : home);
}

static struct status *lock_cluster(struct cluster *c)
{
    char *path = mem_printf("%s/lock", c->dir);
    c->lock_fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    struct status *st = NULL;
    if (c->lock_fd < 0) {
        st = status_new(IO, "cannot open \"%s\": %s", path, strerror(errno));
    } else if (flock(c->lock_fd, LOCK_EX | LOCK_NB) != 0) {
        st = status_new(UNAVAILABLE, "another \"sherd local\" command is using \"%s\"", c->dir);
    }
    mem_free(path);
    return st;
}

/* Opens the cluster of DIR; `up` may make it. */
static struct status *open_cluster(const struct arguments *a, struct cluster *c)
{
    bool is_up = strcmp(a->command, "up") == 0;
    c->lock_fd = -1;
    c->dir = absolute(a->dir);
    c->node_count = a->nodes == 0 ? NODES_DEFAULT : (int)a->nodes;
    c->founder_count = c->node_count;
    c->sql_port = a->sql_port == 0 ? SQL_PORT_DEFAULT : a->sql_port;
    c->is_secure = a->is_secure;
    c->postgres = a->postgres != 0 ? a->postgres : POSTGRES_OLDEST;
    TRY(read_cluster(c));
    if (a->postgres != 0 && c->postgres != a->postgres) {
        return status_hint(status_new(INVALID, "the cluster in \"%s\" was made with --postgres %ld",
                                      c->dir, c->postgres),
                           "Leave --postgres out, and run ALTER SYSTEM SET sherd.postgres_version "
                           "= %ld.",
                           a->postgres);
    }
    if (a->is_secure && !c->is_secure) {
        return status_hint(
            status_new(INVALID, "the cluster in \"%s\" was made without --secure", c->dir),
            "Choose another directory with --dir.");
    }
    char *certs = mem_printf("%s/certs", c->dir); /* its own, whatever the user has for others */
    (void)setenv(CERTS_VARIABLE, c->is_secure ? certs : "", 1);
    (void)unsetenv("SHERD_USER");
    mem_free(certs);
    if (!c->exists && !is_up) {
        return status_hint(status_new(NOT_FOUND, "there is no cluster in \"%s\"", c->dir),
                           "\"sherd local up\" creates one; --dir names another directory.");
    }
    if (c->exists && is_up && a->nodes != 0 && a->nodes != c->founder_count &&
        a->nodes != member_count(c)) {
        return status_hint(status_new(INVALID, "the cluster in \"%s\" has %d nodes, not %ld",
                                      c->dir, member_count(c), a->nodes),
                           "Leave --nodes out, or choose another directory with --dir.");
    }
    if (c->exists && is_up && a->sql_port != 0 && a->sql_port != c->sql_port) {
        return status_hint(status_new(INVALID, "the cluster in \"%s\" has SQL port %u, not %u",
                                      c->dir, c->sql_port, a->sql_port),
                           "Leave --sql-port out, or choose another directory with --dir.");
    }
    if (c->sql_port + PORTS_PER_NODE * (c->node_count - 1) + PORT_HTTP > 65535) {
        return status_new(INVALID, "%d nodes from port %u on need ports above 65535", c->node_count,
                          c->sql_port);
    }
    if (a->number > c->node_count) {
        return status_new(INVALID, "there is no node %ld: the cluster has %d", a->number,
                          c->node_count);
    }
    if (a->number > 0 && is_removed(c, (int)a->number)) {
        return status_hint(status_new(INVALID, "node %ld has been removed", a->number),
                           "\"sherd local add\" starts a new node.");
    }
    TRY(local_make_dirs(c->dir));
    if (strcmp(a->command, "status") != 0) {
        TRY(lock_cluster(c));
    }
    for (int i = 0; i < c->node_count; i++) {
        c->nodes[i].number = i + 1;
        find_process(c, &c->nodes[i]);
    }
    return NULL;
}

static int parse(int argc, char **argv, struct arguments *a)
{
    static const struct option options[] = {{"nodes", required_argument, NULL, 'n'},
                                            {"dir", required_argument, NULL, 'd'},
                                            {"secure", no_argument, NULL, 's'},
                                            {"postgres", required_argument, NULL, 'v'},
                                            {"sql-port", required_argument, NULL, 'p'},
                                            {NULL, 0, NULL, 0}};
    int c;
    while ((c = getopt_long(argc, argv, "", options, NULL)) != -1) {
        switch (c) {
        case 'n':
            if (!parse_number(optarg, 1, NODES_MAX, &a->nodes)) {
                return usage_error("local", "--nodes is a number from 1 to %d", NODES_MAX);
            }
            break;
        case 's':
            a->is_secure = true;
            break;
        case 'v':
            a->postgres = postgres_version_parse(optarg);
            if (a->postgres == 0) {
                return usage_error("local", "--postgres is " POSTGRES_VERSIONS_TEXT);
            }
            break;
        case 'd':
            a->dir = optarg;
            break;
        case 'p':
            if (!parse_port(optarg, &a->sql_port)) {
                return usage_error("local", "\"%s\" is not a port", optarg);
            }
            break;
        default:
            return usage_error("local", "wrong arguments");
        }
    }
    if (optind == argc) {
        return usage_error(
            "local", "expected a subcommand: up, status, down, kill, start, damage, add or remove");
    }
    a->command = argv[optind++];
    bool has_number = strcmp(a->command, "kill") == 0 || strcmp(a->command, "start") == 0 ||
                      strcmp(a->command, "damage") == 0 || strcmp(a->command, "remove") == 0;
    bool is_known = has_number || strcmp(a->command, "up") == 0 || strcmp(a->command, "add") == 0 ||
                    strcmp(a->command, "status") == 0 || strcmp(a->command, "down") == 0;
    if (!is_known) {
        return usage_error("local", "there is no \"%s\"", a->command);
    }
    if (has_number && (optind == argc || !parse_number(argv[optind++], 1, NODES_MAX, &a->number))) {
        return usage_error("local", "%s needs the number of a node", a->command);
    }
    if (optind < argc) {
        return usage_error("local", "unexpected argument \"%s\"", argv[optind]);
    }
    if (strcmp(a->command, "up") != 0 && (a->nodes != 0 || a->sql_port != 0)) {
        return usage_error("local", "--nodes and --sql-port are options of up");
    }
    if (strcmp(a->command, "up") != 0 && a->postgres != 0) {
        return usage_error("local", "--postgres is an option of up");
    }
    return EXIT_OK;
}

int command_local(int argc, char **argv)
{
    struct arguments a = {0};
    int code = parse(argc, argv, &a);
    if (code != EXIT_OK) {
        return code;
    }
    struct cluster c = {0};
    struct status *st = open_cluster(&a, &c);
    if (st == NULL && strcmp(a.command, "up") == 0) {
        st = up(&c);
    } else if (st == NULL && strcmp(a.command, "down") == 0) {
        st = down(&c);
    } else if (st == NULL && strcmp(a.command, "kill") == 0) {
        st = kill_node(&c, &c.nodes[a.number - 1]);
    } else if (st == NULL && strcmp(a.command, "start") == 0) {
        st = start(&c, &c.nodes[a.number - 1]);
    } else if (st == NULL && strcmp(a.command, "damage") == 0) {
        st = damage_node(&c, &c.nodes[a.number - 1]);
    } else if (st == NULL && strcmp(a.command, "add") == 0) {
        st = add_node(&c);
    } else if (st == NULL && strcmp(a.command, "remove") == 0) {
        st = remove_node(&c, &c.nodes[a.number - 1]);
    } else if (st == NULL) {
        show(&c);
    }
    for (int i = 0; i < c.node_count; i++) {
        if (c.nodes[i].number != 0 && c.nodes[i].pidfd >= 0) {
            (void)close(c.nodes[i].pidfd);
        }
    }
    if (c.lock_fd >= 0) {
        (void)close(c.lock_fd);
    }
    mem_free(c.dir);
    return st == NULL ? EXIT_OK : report(st, EXIT_FAILED);
}
