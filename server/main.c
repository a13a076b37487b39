/*
 * sherdd: the server.
 *
 *   sherdd [--config FILE] [--set KEY=VALUE]... [--log-level LEVEL]
 *   sherdd --temporary                               a throw-away server (temporary.h)
 *   sherdd --dev [--data DIR] [--sql-port PORT]      all roles in one process, no config
 *   sherdd --check-config FILE                       judges the config, starts nothing
 *   sherdd --config FILE --rescue-metadata [--show]  docs/operating/rescue.md
 *   sherdd --config FILE --salvage DIR               salvage.h
 *   sherdd --version | --help
 *
 * Exit codes: 0 stopped by a signal (or a sound config), 1 could not start (the reason is on
 * standard error), 2 wrong usage, 3 the node has been removed from its cluster.
 */
#include "node.h"
#include "base/zone/set.h"
#include "node_encryption.h"
#include "node_stores.h"

#include "base/account.h"
#include "base/buggify.h"
#include "base/crash/crash.h"
#include "base/crash/restart.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "base/loop_uv.h"
#include "base/loops_pause.h"
#include "base/mem.h"
#include "base/release.h"
#include "base/disk/budget.h"
#include "base/disk/secrets.h"
#include "base/stack.h"
#include "base/store_many.h"
#include "base/tcp.h"
#include "metadata/key_kinds.h"
#include "router/tokens.h"
#include "sql/spatial/worker.h"
#include "console/console.h"
#include "rejoin.h"
#include "salvage.h"
#include "security.h"
#include "sql/zone/rules.h"
#include "temporary.h"
#include "verdict/verdict.h"
#include "witness.h"

#include <getopt.h>
#include <openssl/crypto.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define EXIT_REMOVED 3
#define SETTINGS_MAX 256

#ifdef SHERD_TSAN
#include <pthread.h>

static void *await_signals(void *arg)
{
    for (;;) {
        pause();
    }
    return arg;
}

/* ThreadSanitizer defers a signal to the fiber that it interrupts, which may never run again. So a
 * thread without fibers takes all signals. */
static void keep_signals_from_fibers(void)
{
    pthread_t thread;
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGTERM);
    sigaddset(&set, SIGINT);
    sigaddset(&set, SIGHUP);
    sigaddset(&set, SIGUSR1);
    if (pthread_create(&thread, NULL, await_signals, NULL) != 0 ||
        pthread_sigmask(SIG_BLOCK, &set, NULL) != 0) {
        abort();
    }
}
#endif

static const char usage[] =
    "usage: sherdd [--config FILE] [--set KEY=VALUE]... [--log-level debug|info|warn|error]\n"
    "       sherdd --dev [--data DIR] [--sql-port PORT] [--postgres V]\n"
    "       sherdd --temporary [--postgres V]\n"
    "       sherdd --check-config FILE\n"
    "       sherdd --config FILE --rescue-metadata [--show]\n"
    "       sherdd --config FILE --salvage DIR\n"
    "       sherdd --version\n"
    "\n"
    "  --config FILE        run the node that FILE describes (see config/sherd.yaml)\n"
    "  --set KEY=VALUE      set a configuration key, such as node.id=2; the variable\n"
    "                       SHERDD_NODE_ID=2 does the same. A flag overrides a variable, and both\n"
    "                       override the file, which can then be omitted\n"
    "  --temporary          run a throw-away server for tests: it listens on a free port, prints\n"
    "                       its URL, does not sync, and exits with its parent process. Its data\n"
    "                       is deleted\n"
    "  --postgres V         version of PostgreSQL that clients see: 15 (default), 17 or 18; short\n"
    "                       for --set sql.postgres_version=V\n"
    "  --check-config FILE  validate the configuration and the files that it names, and exit\n"
    "                       with 0 if they are valid, and with 1 if not\n"
    "  --dev                run one node with all roles on loopback, with SQL on port 7432, gRPC\n"
    "                       on 7433 and HTTP on 7435\n"
    "  --data DIR           with --dev, keep the data here (default: a temporary directory)\n"
    "  --sql-port PORT      with --dev, use PORT for SQL, and the next three for gRPC, Raft, HTTP\n"
    "  --accept-old-disk CLUSTER\n"
    "                       start although the data directory is stale. Use it only when all\n"
    "                       nodes were restored from disk snapshots; acknowledged rows may be "
    "lost\n"
    "  --confirm-machine ID start on another machine than last time without waiting for a "
    "majority.\n"
    "                       The waiting server prints ID. Use it only when the original is "
    "stopped\n"
    "  --rejoin             let an empty data directory take the place of this node's lost one.\n"
    "                       The node keeps its id, and gets all its replicas from the others\n"
    "  --rescue-metadata    make this stopped node the only member of the metadata group, and\n"
    "                       exit. Use it only when the group's majority is permanently lost; see\n"
    "                       \"sherd help rescue\"\n"
    "  --show               with --rescue-metadata, only show how recent this node's replica is\n"
    "  --salvage DIR        copy what is left of this stopped node's damaged data to the new\n"
    "                       folder DIR, name what is lost, and exit. The original is only read\n"
    "  --log-level LEVEL    override the levels of logger.yaml\n";

/* Of jemalloc, which reads it before main(): freed memory goes back to the system after some seconds, by a
 * thread of its own; 48 MB in one piece, such as a copy of a long row, at once. */
extern const char *malloc_conf;
const char *malloc_conf =
    "background_thread:true,dirty_decay_ms:5000,muzzy_decay_ms:0,oversize_threshold:50331648";

/* jemalloc also counts what the stores hold (base/memory/mem.c). */
static void set_memory_limit(const struct config *c)
{
#ifdef SHERD_JEMALLOC
    mem_set_limit((size_t)c->memory_mb << 20);
#else
    mem_set_limit((size_t)config_memory_left_mb(c) << 20);
#endif
}

struct main {
    struct node node;
    const char *config_path; /* NULL: there is no file */
    struct config_settings settings;
    bool is_dev;                 /* --dev or --temporary */
    struct temporary *temporary; /* or NULL */
    int exit_code;
    bool is_rescue, only_show;
    const char *salvage_dir; /* or NULL */
    bool is_signalled;
    bool is_done;
    bool follows_rejoin; /* If this start fails too, another rejoin will not help. */
    bool follows_reread; /* A rejoin was put off, because the log store seemed intact. */
    char *restart_note;  /* The process restarts with it after the stop; or NULL. */
    struct fiber *fiber;
    struct timer reload_timer; /* for the next try of a SIGHUP */
    unsigned reload_tries;
};

static void print_error(const struct status *st)
{
    fprintf(stderr, "sherdd: %s\n", st->message);
    if (st->detail != NULL) {
        fprintf(stderr, "detail: %s\n", st->detail);
    }
    if (st->hint != NULL) {
        fprintf(stderr, "hint: %s\n", st->hint);
    }
}

/* --accept-old-disk counts for one start. One that waits for its disk is repeated, and begins its note with this. */
#define STILL_ACCEPTS "accepting: "

static const char *cause_of_restart(void)
{
    const char *note = restart_note();
    size_t len = strlen(STILL_ACCEPTS);
    return note != NULL && strncmp(note, STILL_ACCEPTS, len) == 0 ? note + len : note;
}

static bool has_note(const char *note)
{
    return cause_of_restart() != NULL && strcmp(cause_of_restart(), note) == 0;
}

static char *note_for_repeat(const struct main *m, const char *note)
{
    return mem_printf("%s%s", m->node.accept_old_disk != NULL ? STILL_ACCEPTS : "", note);
}

static void main_fiber(struct fiber *f, void *arg)
{
    struct main *m = arg;
    struct status *st = node_start(f, &m->node);
    char *unread = NULL; /* why the start waits for the disk */
    if (st == NULL && m->node.restart_note != NULL) {
        m->restart_note = m->node.loss != NULL && rejoin_doubts_state(m->node.loss)
                              ? note_for_repeat(m, m->node.restart_note)
                              : mem_strdup(m->node.restart_note);
    } else if (st != NULL && rejoin_doubts_state(st->message)) {
        m->restart_note = note_for_repeat(m, st->message);
    } else if (st != NULL && rejoin_awaits_disk(st)) {
        unread = mem_strdup(st->message);
        m->restart_note = note_for_repeat(m, m->follows_rejoin ? NOTE_REJOINED : NOTE_READ_FAILED);
    } else if (st != NULL && m->node.incarnation == 0 && !m->follows_rejoin &&
               m->node.loss == NULL && rejoin_may_help(&m->node, st)) {
        m->restart_note = mem_printf("%s%s", m->follows_reread ? NOTE_CONFIRMED : "", st->message);
    } else if (st != NULL && !m->is_signalled) {
        print_error(st);
        LOGE("server", "cannot start: %s", st->message);
        m->exit_code = strcmp(st->sqlstate, META_SQLSTATE_GONE) == 0 ? EXIT_REMOVED : 1;
    }
    bool is_up = st == NULL && m->node.restart_note == NULL;
    status_free(st);
    if (is_up) {
        if (m->temporary != NULL) {
            temporary_announce(m->temporary, m->node.config);
        } else {
            printf("sherdd: ready, sql port %u\n", m->node.config->sql_port);
            fflush(stdout);
        }
        while (!m->is_signalled && !m->node.is_gone) {
            status_consume(fiber_park(f));
        }
    }
    if (m->node.is_gone) {
        LOGW("server", "this node has been removed from the cluster");
        m->exit_code = EXIT_REMOVED;
    }
    LOGI("server", "stopping");
    fiber_cancel_clear(f);
    node_stop(f, &m->node);
    if (unread != NULL && !m->is_signalled) {
        rejoin_await_disk(f, unread);
    }
    mem_free(unread);
    m->is_done = true;
    timer_stop(&m->reload_timer);
    loop_uv_stop(m->node.loop);
}

static void rescue_fiber(struct fiber *f, void *arg)
{
    struct main *m = arg;
    struct status *st = m->is_rescue ? node_rescue_metadata(f, &m->node, m->only_show)
                                     : node_salvage(f, &m->node, m->salvage_dir);
    if (st != NULL) {
        print_error(st);
        status_free(st);
        m->exit_code = 1;
    }
    loop_uv_stop(m->node.loop);
}

static void on_signal(int signum, void *ctx)
{
    struct main *m = ctx;
    (void)signum;
    if (m->is_signalled && m->temporary != NULL) {
        return; /* After Ctrl-C its parent ends too, and the data still has to be deleted. */
    }
    if (m->is_signalled) {
        LOGW("server", "second signal: exiting immediately");
        _exit(1);
    }
    m->is_signalled = true;
    restart_disable();
    fiber_cancel(m->fiber); /* also ends a start that waits */
    fiber_wake(m->fiber);
}

static struct status *configure_log(const struct config *c)
{
    char name[32];
    snprintf(name, sizeof(name), "n%llu", (unsigned long long)c->node_id);
    return log_configure(c->logger, c->log_dir, name);
}

static void tell_restart(const char *key)
{
    LOGW("server", "%s has changed in the configuration: that takes effect at the next start", key);
}

/* Loop 0 waits for the others for much less than an election timeout, and rather tries again. */
enum { PAUSE_PATIENCE_MS = 100, RELOAD_AGAIN_MS = 1000, RELOAD_TRIES = 60 };

/* TIMEOUT: nothing has changed, since a loop was busy. */
static struct status *reload(struct main *m)
{
    struct config *fresh = NULL;
    TRY(config_load_with(m->config_path, &m->settings, &fresh));
    struct config *c = m->node.config;
    struct status *st = router_check_config(fresh);
    if (st == NULL && fresh->logger != NULL) {
        st = log_check(fresh->logger);
    }
    struct loops_pause *pause = NULL; /* All loops read the configuration. */
    if (st == NULL) {
        pause = loops_pause(m->node.loop, PAUSE_PATIENCE_MS);
        st = pause != NULL ? NULL : status_new(TIMEOUT, "an event loop does not respond");
    }
    if (st == NULL) {
        witness_event(&m->node, "reload"); /* first: it may switch the audit log off */
        config_reload(c, fresh, tell_restart);
        if (m->node.router != NULL) {
            router_take_password(m->node.router, fresh);
        }
        console_follow_config(m->node.console, fresh);
        loops_resume(pause);
        if (m->node.router != NULL) {
            issuers_follow_config(m->node.router);
        }
        directories_follow_config();
        verdict_take_password(&m->node, fresh);
        security_reloaded(&m->node);
        set_memory_limit(c);
        disk_budget_set(c->disk_mb_per_s);
        if (m->node.state != NULL) {
            node_stores_share_cache(&m->node);
        }
        st = configure_log(c); /* also opens the files anew */
    }
    config_free(fresh);
    return st;
}

static void try_reload(struct timer *t)
{
    struct main *m = CONTAINER_OF(t, struct main, reload_timer);
    struct status *st = reload(m);
    if (st == NULL) {
        m->node.has_failed_reload = false;
        LOGI("server", "SIGHUP: the configuration was read again");
    } else if (status_is(st, STATUS_TIMEOUT) && !m->is_done && ++m->reload_tries < RELOAD_TRIES) {
        LOG_AT("server", m->reload_tries == 1 ? LOG_INFO : LOG_DEBUG,
               "SIGHUP: waiting to read the configuration again: %s", st->message);
        timer_start(m->node.loop, t, ms_to_ns(RELOAD_AGAIN_MS));
    } else {
        m->node.has_failed_reload = true;
        LOGE("server", "SIGHUP: the old configuration stays: %s", st->message);
        /* The signal may be meant to end a withdrawn key, or the use of a spare directory. */
        directories_follow_config();
        console_follow_config(m->node.console, NULL);
        if (m->node.router != NULL) {
            issuers_follow_config(m->node.router);
        }
    }
    status_free(st);
}

/* SIGHUP: what a running server can change is read again. */
static void on_reload(int signum, void *ctx)
{
    (void)signum;
    struct main *m = ctx;
    node_encryption_wake(&m->node);
    if (m->is_dev) {
        LOGI("server", "SIGHUP: there is no configuration file to read again");
        return;
    }
    timer_stop(&m->reload_timer);
    m->reload_timer.fire = try_reload;
    m->reload_tries = 0;
    try_reload(&m->reload_timer);
}

/* SIGUSR1, for tests: the file of SHERD_FAILPOINT has changed. */
static void on_failpoints(int signum, void *ctx)
{
    (void)signum;
    const char *value = ctx;
    struct status *st = failpoint_load(value);
    if (st != NULL) {
        LOGE("server", "%s", st->message);
        status_free(st);
    } else {
        LOGW("server", "failpoints were read again");
    }
}

/* gRPC's own resolver asks a name server for an IPv6 address even if /etc/hosts has the name, and
 * a node would never connect while that server is down. So a cluster that uses names resolves them
 * with the C library, as its Raft connections do. */
static void choose_resolver(const struct config *c)
{
    bool is_numeric = strchr(c->host, ':') != NULL || c->host[strspn(c->host, "0123456789.")] == 0;
    if (!is_numeric && strcmp(c->host, "localhost") != 0) {
        (void)setenv("GRPC_DNS_RESOLVER", "native", 0);
    }
}

/* 0, which is no port, for what is not a number. */
static long parse_port(const char *text)
{
    char *end;
    long port = strtol(text, &end, 10);
    return *end == '\0' ? port : 0;
}

static int check_config(const char *path, const struct config_settings *settings)
{
    struct config *c = NULL;
    struct status *st = config_load_with(path, settings, &c);
    if (st == NULL) {
        st = router_check_config(c);
    }
    if (st == NULL) {
        st = security_check_start(c);
    }
    if (st == NULL) {
        st = log_check(c->logger);
    }
    if (st == NULL && c->key_file != NULL) {
        struct secret_keys keys;
        st = status_wrap(secret_keys_read(c->key_file, &keys), "storage.key_file");
    }
    config_free(c);
    if (st != NULL) {
        print_error(st);
        status_free(st);
        return 1;
    }
    return 0;
}

int main(int argc, char **argv)
{
    if (argc > 1 && strcmp(argv[1], SPATIAL_WORKER_FLAG) == 0) {
        spatial_worker_main(argv + 2);
    }
    bool is_restart = restart_init(argv);
    spatial_workers_enable();
    static const struct option options[] = {
        {"config", required_argument, NULL, 'c'},
        {"check-config", required_argument, NULL, 'k'},
        {"accept-old-disk", required_argument, NULL, 'a'},
        {"confirm-machine", required_argument, NULL, 'm'},
        {"rejoin", no_argument, NULL, 'j'},
        {"rescue-metadata", no_argument, NULL, 'r'},
        {"salvage", required_argument, NULL, 'g'},
        {"show", no_argument, NULL, 's'},
        {"dev", no_argument, NULL, 'd'},
        {"temporary", no_argument, NULL, 't'},
        {"postgres", required_argument, NULL, 'P'},
        {"set", required_argument, NULL, 'S'},
        {"data", required_argument, NULL, 'D'},
        {"sql-port", required_argument, NULL, 'p'},
        {"log-level", required_argument, NULL, 'l'},
        {"version", no_argument, NULL, 'v'},
        {"help", no_argument, NULL, 'h'},
        {NULL, 0, NULL, 0},
    };
    const char *config_path = NULL, *checked_path = NULL, *data_dir = NULL;
    static struct main m;
    enum log_level level = LOG_INFO;
    bool has_level = false, is_dev = false, is_temporary = false, has_dev_option = false;
    static const char *flags[SETTINGS_MAX + 1];
    static char version_flag[64];
    int flag_count = 0;
    /* libldap is to read no ldap.conf, .ldaprc or variable. Only now is there a single thread. */
    (void)setenv("LDAPNOINIT", "1", 1);
    m.settings = (struct config_settings){.environment = environ, .flags = flags};
    long sql_port = 7432;
    int o;
    /* Threads of gRPC may still use OpenSSL while the process exits. */
    OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, NULL);
    while ((o = getopt_long(argc, argv, "c:dD:p:l:vh", options, NULL)) != -1) {
        switch (o) {
        case 'c':
            config_path = optarg;
            break;
        case 'a':
            m.node.accept_old_disk =
                is_restart && cause_of_restart() == restart_note() ? NULL : optarg;
            break;
        case 'm':
            m.node.confirm_machine = optarg;
            break;
        case 'j':
            m.node.is_told_to_rejoin = true;
            break;
        case 'r':
            m.is_rescue = true;
            break;
        case 'g':
            m.salvage_dir = optarg;
            break;
        case 's':
            m.only_show = true;
            break;
        case 'k':
            checked_path = optarg;
            break;
        case 'd':
            is_dev = true;
            break;
        case 't':
            is_temporary = true;
            restart_disable();
            break;
        case 'P':
        case 'S':
            if (flag_count == SETTINGS_MAX) {
                fprintf(stderr, "sherdd: --set is given more than %d times\n", SETTINGS_MAX);
                return 2;
            }
            if (o == 'P') {
                (void)snprintf(version_flag, sizeof(version_flag), "sql.postgres_version=%s",
                               optarg);
            }
            flags[flag_count++] = o == 'P' ? version_flag : optarg;
            break;
        case 'D':
            has_dev_option = true;
            data_dir = optarg;
            break;
        case 'p':
            has_dev_option = true;
            sql_port = parse_port(optarg);
            break;
        case 'l':
            has_level = log_level_parse(optarg, &level);
            if (!has_level) {
                fputs(usage, stderr);
                return 2;
            }
            break;
        case 'v':
            printf("sherdd %s (%s)\n", release_version, release_commit);
            return 0;
        case 'h':
            fputs(usage, stdout);
            return 0;
        default:
            fputs(usage, stderr);
            return 2;
        }
    }
    int modes = (config_path != NULL) + (checked_path != NULL) + is_dev + is_temporary;
    modes += modes == 0 && config_settings_are_given(&m.settings);
    m.is_dev = is_dev || is_temporary;
    if (modes != 1 || (m.is_rescue ? m.is_dev || checked_path != NULL : m.only_show) ||
        (m.salvage_dir != NULL && (m.is_rescue || is_temporary || checked_path != NULL)) ||
        (is_temporary && has_dev_option) || optind != argc || sql_port < 1 || sql_port > 65532) {
        fputs(usage, stderr);
        return 2;
    }
    if (checked_path != NULL) {
        return check_config(checked_path, &m.settings);
    }
    key_kinds_are_enforced = getenv("SHERD_ENFORCE_KEY_KINDS") != NULL; /* tests */
    const char *crash = getenv("SHERD_CRASH_AT"); /* tests: base/buggify.h */
    if (crash != NULL && crash[0] != '\0' && !crash_arm(crash)) {
        fprintf(stderr, "sherdd: SHERD_CRASH_AT names no crash point: \"%s\"\n", crash);
        return 2;
    }
    signal(SIGPIPE, SIG_IGN);
    signal(SIGHUP, SIG_IGN); /* until the loop takes it */
#ifdef SHERD_TSAN
    keep_signals_from_fibers();
#endif
    tcp_raise_limit();
    account_survive_defects();
    stack_catch_overflows();
    crash_catch();
    zone_host_set_fallback(zones_shipped());
    struct status *st = is_temporary ? temporary_create(&m.temporary) : NULL;
    if (st == NULL) {
        st = is_temporary ? temporary_configure(m.temporary, m.settings, &m.node.config)
             : is_dev     ? config_dev(data_dir, (uint16_t)sql_port, &m.settings, &m.node.config)
                          : config_load_with(config_path, &m.settings, &m.node.config);
    }
    if (st == NULL && m.node.config->grids_dir != NULL) {
        st = spatial_grids_add(m.node.config->grids_dir);
    }
    if (st == NULL) {
        choose_resolver(m.node.config);
        m.settings.environment = environ; /* setenv() may have moved it. */
        st = configure_log(m.node.config);
    }
    if (st != NULL) {
        temporary_destroy(m.temporary);
        print_error(st);
        status_free(st);
        return 1;
    }
    char *points = getenv("SHERD_FAILPOINT");
    if (points != NULL) {
        st = failpoint_load(points);
        if (st != NULL) {
            print_error(st);
            status_free(st);
            return 1;
        }
        LOGW("server", "failpoints are on, this server is for tests: %s", points);
    }
    if (has_level) {
        log_set_level(level);
    }
    set_memory_limit(m.node.config);
    m.node.loop = loop_uv_create();
    loop_uv_watch(m.node.loop);
    m.config_path = config_path;
    m.follows_rejoin = has_note(NOTE_REJOINED);
    m.follows_reread = has_note(NOTE_READABLE);
    m.node.loss = m.follows_rejoin || m.follows_reread || has_note(NOTE_READ_FAILED) ||
                          has_note(NOTE_PEERS_ANSWER)
                      ? NULL
                      : cause_of_restart();
    static const int signals[] = {SIGTERM, SIGINT, SIGHUP};
    for (size_t i = 0; i < 3 && m.salvage_dir == NULL; i++) { /* A salvage just ends at a signal. */
        st = loop_uv_on_signal(m.node.loop, signals[i],
                               signals[i] == SIGHUP ? on_reload : on_signal, &m);
        if (st != NULL) {
            print_error(st);
            status_free(st);
            return 1;
        }
    }
    if (points != NULL) {
        st = loop_uv_on_signal(m.node.loop, SIGUSR1, on_failpoints, points);
        if (st != NULL) {
            print_error(st);
            status_free(st);
            return 1;
        }
    }
    m.node.is_offline = m.is_rescue || m.salvage_dir != NULL;
    m.fiber = fiber_spawn(m.node.loop, FIBER_STACK_LARGE,
                          m.node.is_offline ? rescue_fiber : main_fiber, &m);
    loop_uv_run(m.node.loop);
    loop_uv_destroy(m.node.loop);
    log_shutdown();
    config_free(m.node.config);
    temporary_destroy(m.temporary);
    if (m.restart_note != NULL && !m.is_signalled) {
        restart_now(m.restart_note);
        fprintf(stderr, "sherdd: %s, but the server could not restart itself\n", m.restart_note);
        m.exit_code = 1;
    }
    mem_free(m.restart_note);
    return m.exit_code;
}
