/*
 * The server's configuration: the table of its keys, its defaults, and what must fit together.
 * config/sherd.yaml documents every key for the user; a test reads that file, so that it cannot
 * drift.
 */
#include "base/config.h"

#include "base/buf.h"
#include "base/cgroup.h"
#include "base/check.h"
#include "base/config/outside.h"
#include "base/cores.h"
#include "base/log.h"
#include "base/loops.h"
#include "base/mem.h"
#include "base/order.h"
#include "base/release.h"
#include "base/text_file.h"
#include "base/tls.h"
#include "base/tls/revocation.h"
#include "conf.h"
#include "config_access.h"
#include "config_audit.h"
#include "config_settings.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define NAME_BYTES 63
#define HOST_BYTES 255
#define PATH_BYTES 1024
#define PASSWORD_BYTES 1000
#define DEFAULT_SQL_PORT 7432
#define LOG_STORE_MB 8   /* beside its two memtables */
#define LOOP_STORE_MB 10 /* the least that a further loop's store takes */
#define MEMTABLE_MB_MAX 64
#define UNCACHED_MB 1024       /* of memory_mb: the default cache is a share of the rest */
#define MEMORY_LEFT_MIN_MB 128 /* beside the stores: less would refuse ordinary statements */
#define SESSION_MEMORY_MB 1024 /* default, where there is enough */

static struct status *parse_peers(struct conf *c, struct conf_node *list, const char *where,
                                  void *target);
static struct status *parse_roles(struct conf *c, struct conf_node *list, const char *where,
                                  void *target);

static struct status *parse_postgres_version(struct conf *c, struct conf_node *value,
                                             const char *where, void *target)
{
    const char *text = NULL;
    TRY(conf_scalar(c, value, where, &text));
    if (postgres_version_parse(text) == 0) {
        return conf_error(c, value, "\"%s\" must be " POSTGRES_VERSIONS_TEXT ", not \"%.60s\"",
                          where, text);
    }
    ((struct config *)target)->postgres_version = (uint32_t)postgres_version_parse(text);
    return NULL;
}

static struct status *refuse_removed(struct conf *c, struct conf_node *value, const char *where,
                                     void *)
{
    return status_hint(conf_error(c, value, "\"%s\" has been removed", where),
                       "Delete the key. CHANGELOG.md says what has replaced it.");
}

/* A key of the previous release, whose sample file has it. Only an empty value is accepted. */
#define REMOVED(name) CONF_PARSED_BY(name, refuse_removed)

static struct status *parse_directories(struct conf *c, struct conf_node *list, const char *where,
                                        void *target);

#define AT(field) offsetof(struct config, field)
#define STRING(name, field, bytes)                                                                 \
    {                                                                                              \
        name, CONF_STRING, AT(field), 0, bytes, NULL, NULL                                         \
    }
#define UINT16(name, field)                                                                        \
    {                                                                                              \
        name, CONF_UINT16, AT(field), 1, UINT16_MAX, NULL, NULL                                    \
    }
#define UINT32(name, field, min, max)                                                              \
    {                                                                                              \
        name, CONF_UINT32, AT(field), min, max, NULL, NULL                                         \
    }
#define FLAG(name, field)                                                                          \
    {                                                                                              \
        name, CONF_BOOL, AT(field), 0, 0, NULL, NULL                                               \
    }
#define SECTION(name, keys)                                                                        \
    {                                                                                              \
        name, CONF_MAP, 0, 0, 0, keys, NULL                                                        \
    }

static const struct conf_key cluster_keys[] = {
    STRING("name", cluster_name, NAME_BYTES),
    CONF_PARSED_BY("initial", parse_peers),
    STRING("join", join, HOST_BYTES + 6),
    {"follow_after", CONF_SECONDS, AT(follow_after_s), 0, 86400, NULL, NULL},
    {"merge_after", CONF_SECONDS, AT(merge_after_s), 0, UINT64_C(365) * 86400, NULL, NULL},
    {"replace_after", CONF_SECONDS, AT(replace_after_s), 1, UINT64_C(365) * 86400, NULL, NULL},
    CONF_END,
};
static const struct conf_key node_keys[] = {
    {"id", CONF_UINT64, AT(node_id), 0, INT64_MAX, NULL, NULL},
    {"ordinal_base", CONF_UINT64, AT(ordinal_base), 1, INT32_MAX, NULL, NULL},
    STRING("host", host, HOST_BYTES),
    STRING("listen", listen, HOST_BYTES),
    STRING("http_names", http_names, PATH_BYTES),
    STRING("metrics_token_file", metrics_token_file, PATH_BYTES),
    CONF_PARSED_BY("roles", parse_roles),
    STRING("locality", locality, HOST_BYTES),
    UINT32("memory_mb", memory_mb, 1, 1 << 30),
    UINT32("loops", loops, 1, LOOPS_MAX),
    FLAG("low_latency", low_latency),
    FLAG("detours", detours),
    CONF_END,
};
static const struct conf_key ports_keys[] = {
    UINT16("sql", sql_port),   UINT16("grpc", grpc_port), UINT16("raft", raft_port),
    UINT16("http", http_port), UINT16("sdk", sdk_port),   CONF_END,
};
static const struct conf_key storage_keys[] = {
    STRING("data_dir", data_dir, PATH_BYTES),
    UINT32("cache_mb", cache_mb, 1, 1 << 20),
    UINT32("write_buffer_mb", write_buffer_mb, 1, 4096),
    {"replica_check_interval", CONF_SECONDS, AT(replica_check_s), 0, UINT64_C(365) * 86400, NULL,
     NULL},
    {"gc_ttl", CONF_SECONDS, AT(gc_ttl_s), 1, UINT64_C(365) * 86400, NULL, NULL},
    UINT32("shard_max_mb", shard_max_mb, 0, 1 << 20),
    FLAG("whole_files", whole_files),
    UINT32("reserve_mb", reserve_mb, 0, 1 << 20),
    UINT32("disk_mb_per_s", disk_mb_per_s, 1, 1 << 20),
    STRING("key_file", key_file, PATH_BYTES),
    CONF_END,
};
static const struct conf_key raft_keys[] = {
    UINT32("heartbeat_ms", heartbeat_ms, 10, 60000),
    FLAG("early_elections", early_elections),
    FLAG("quorum_reads", quorum_reads),
    UINT32("election_ms", election_ms, 50, 600000),
    CONF_END,
};
static const struct conf_key sql_keys[] = {
    UINT32("connections_max", sql_connections_max, 1, 100000),
    UINT32("superuser_reserved_connections", superuser_reserved, 0, 100000),
    UINT32("session_memory_mb", session_memory_mb, 16, 1 << 30),
    UINT32("session_temp_mb", session_temp_mb, 0, 1 << 30),
    UINT32("statement_mb", statement_mb, 1, 1024),
    UINT32("workspace_mb", workspace_mb, 1, 65536),
    UINT32("transaction_locks", transaction_locks, 100, 100000000),
    CONF_PARSED_BY("postgres_version", parse_postgres_version),
    STRING("auth", auth, 16),
    STRING("password_file", password_file, PATH_BYTES),
    STRING("socket_dir", socket_dir, 80),
    STRING("grids_dir", grids_dir, PATH_BYTES),
    REMOVED("geos_version"),
    CONF_PARSED_BY("access", config_rules_parse),
    CONF_PARSED_BY("proxies", config_proxies_parse),
    CONF_END,
};
static const struct conf_key backup_keys[] = {
    CONF_PARSED_BY("directories", parse_directories),
    STRING("key_file", backup.key_file, PATH_BYTES),
    STRING("credentials_file", backup.credentials_file, PATH_BYTES),
    STRING("ca_file", backup.ca_file, PATH_BYTES),
    CONF_END,
};
static const struct conf_key log_keys[] = {
    STRING("dir", log_dir, PATH_BYTES),
    STRING("config", logger, PATH_BYTES),
    CONF_END,
};
static const struct conf_key tls_keys[] = {
    STRING("dir", tls_dir, PATH_BYTES),
    STRING("crl_file", crl_file, PATH_BYTES),
    CONF_END,
};
static const struct conf_key top_keys[] = {
    SECTION("cluster", cluster_keys), SECTION("node", node_keys),
    SECTION("ports", ports_keys),     SECTION("storage", storage_keys),
    SECTION("raft", raft_keys),       SECTION("sql", sql_keys),
    SECTION("log", log_keys),         SECTION("backup", backup_keys),
    SECTION("tls", tls_keys),         CONF_PARSED_BY("audit", config_audit_parse),
    FLAG("insecure", insecure),       CONF_END,
};

/* ---- lists ---- */

static struct status *parse_role(struct conf *c, struct conf_node *item, const char *where,
                                 void *target)
{
    struct config *cfg = target;
    const char *role = NULL;
    TRY(conf_scalar(c, item, where, &role));
    if (strcmp(role, "metadata") == 0) {
        cfg->role_metadata = true;
    } else if (strcmp(role, "shard") == 0) {
        cfg->role_shard = true;
    } else if (strcmp(role, "router") == 0) {
        cfg->role_router = true;
    } else {
        return conf_error(c, item,
                          "\"%s\" accepts the roles metadata, shard and router, not \"%.60s\"",
                          where, role);
    }
    return NULL;
}

static struct status *parse_roles(struct conf *c, struct conf_node *list, const char *where,
                                  void *target)
{
    return conf_each_item(c, list, where, parse_role, target);
}

static void directory_take(struct config_backup *b, char *path)
{
    b->directories = mem_realloc(b->directories, sizeof(path) * (size_t)(b->directory_count + 1));
    b->directories[b->directory_count++] = path;
}

static struct status *parse_directory(struct conf *c, struct conf_node *item, const char *where,
                                      void *target)
{
    const char *path = NULL;
    TRY(conf_scalar(c, item, where, &path));
    if (path[0] == '\0') {
        return conf_error(c, item, "\"%s\" has an empty path", where);
    }
    directory_take(&((struct config *)target)->backup, mem_strdup(path));
    return NULL;
}

static struct status *parse_directories(struct conf *c, struct conf_node *list, const char *where,
                                        void *target)
{
    return conf_each_item(c, list, where, parse_directory, target);
}

static const struct conf_key peer_keys[] = {
    {"node", CONF_UINT64, offsetof(struct config_peer, node_id), 1, INT64_MAX, NULL, NULL},
    {"host", CONF_STRING, offsetof(struct config_peer, host), 0, HOST_BYTES, NULL, NULL},
    {"grpc_port", CONF_UINT16, offsetof(struct config_peer, grpc_port), 1, UINT16_MAX, NULL, NULL},
    {"raft_port", CONF_UINT16, offsetof(struct config_peer, raft_port), 1, UINT16_MAX, NULL, NULL},
    CONF_END,
};

static struct status *parse_peer(struct conf *c, struct conf_node *item, const char *where,
                                 void *target)
{
    struct config *cfg = target;
    if (cfg->peer_count == CONFIG_PEERS_MAX) {
        return conf_error(c, item, "\"%s\" has more than %d servers", where, CONFIG_PEERS_MAX);
    }
    struct config_peer *p = &cfg->peers[cfg->peer_count++];
    TRY(conf_fill_map(c, item, where, peer_keys, p));
    const char *missing = p->node_id == 0     ? "node"
                          : p->host == NULL   ? "host"
                          : p->grpc_port == 0 ? "grpc_port"
                          : p->raft_port == 0 ? "raft_port"
                                              : NULL;
    if (missing != NULL) {
        return conf_error(c, item, "a server of \"%s\" has no \"%s\"", where, missing);
    }
    for (int i = 0; i < cfg->peer_count - 1; i++) {
        if (cfg->peers[i].node_id == p->node_id) {
            return conf_error(c, item, "\"%s\" names node %" PRIu64 " twice", where, p->node_id);
        }
    }
    return NULL;
}

static struct status *parse_peers(struct conf *c, struct conf_node *list, const char *where,
                                  void *target)
{
    return conf_each_item(c, list, where, parse_peer, target);
}

/* ---- defaults, and what must fit together ---- */

static void set_default(char **field, const char *value)
{
    if (*field == NULL) {
        *field = mem_strdup(value);
    }
}

uint32_t config_cache_mb(const struct config *cfg)
{
    uint32_t share = cfg->memory_mb > UNCACHED_MB ? (cfg->memory_mb - UNCACHED_MB) / 3 : 0;
    return cfg->cache_mb != 0 ? cfg->cache_mb : share > CONFIG_CACHE_MB ? share : CONFIG_CACHE_MB;
}

/* The state store: its cache, a buffer that fills and one that is written. The log's has its own. */
static uint32_t stores_mb(const struct config *cfg)
{
    size_t memtables = cfg->memtable_bytes.first + cfg->memtable_bytes.log;
    return config_cache_mb(cfg) + 2 * (uint32_t)(memtables >> 20) + LOG_STORE_MB;
}

static uint32_t left_with_one_loop_mb(const struct config *cfg)
{
    return cfg->memory_mb > stores_mb(cfg) ? cfg->memory_mb - stores_mb(cfg) : 0;
}

/* Further loops start on demand, so their stores never take what ordinary statements need. */
uint32_t config_memory_left_mb(const struct config *cfg)
{
    uint32_t left = left_with_one_loop_mb(cfg);
    uint32_t spare = left > MEMORY_LEFT_MIN_MB ? left - MEMORY_LEFT_MIN_MB : 0;
    uint32_t each = 2 * (uint32_t)(cfg->memtable_bytes.further >> 20) + 2; /* with a small cache */
    uint32_t further = cfg->loops > 1 ? (cfg->loops - 1) * each : 0;
    return left - (further < spare ? further : spare);
}

static struct config *config_new(void)
{
    struct config *cfg = MEM_NEW(struct config);
    cfg->audit = config_audit_create();
    cfg->sql_port = DEFAULT_SQL_PORT;
    cfg->grpc_port = DEFAULT_SQL_PORT + 1;
    cfg->raft_port = DEFAULT_SQL_PORT + 2;
    cfg->http_port = DEFAULT_SQL_PORT + 3;
    cfg->heartbeat_ms = 100;
    cfg->election_ms = 500;
    cfg->node_id = UINT64_MAX; /* not given */
    cfg->low_latency = true;
    cfg->detours = true;
    cfg->early_elections = true;
    cfg->merge_after_s = 600;
    cfg->replace_after_s = 300;
    cfg->follow_after_s = 30;
    cfg->gc_ttl_s = 3600;
    cfg->whole_files = true;
    cfg->replica_check_s = 86400;
    cfg->sql_connections_max = 1000;
    cfg->superuser_reserved = 3;
    cfg->reserve_mb = UINT32_MAX; /* not given: it follows from the sizes of the stores */
    cfg->disk_mb_per_s = 125;
    cfg->session_temp_mb = 16384;
    cfg->statement_mb = 16;
    cfg->workspace_mb = 256;
    cfg->transaction_locks = 2000000;
    cfg->postgres_version = 15;
    return cfg;
}

bool config_is_loopback(const char *address)
{
    return strcmp(address, "localhost") == 0 || strcmp(address, "::1") == 0 ||
           (strncmp(address, "127.", 4) == 0 && address[strspn(address, "0123456789.")] == '\0');
}

bool config_is_exposed(const struct config *cfg)
{
    return cfg->tls_dir == NULL && !config_is_loopback(cfg->listen);
}

/* Of the machine, or of the container that this process runs in. */
static uint64_t machine_mb(void)
{
    uint64_t mb = (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE) >> 20;
    uint64_t limit_mb = cgroup_memory_limit("") >> 20;
    return limit_mb > 0 && limit_mb < mb ? limit_mb : mb;
}

static void fill_memory(struct config *cfg)
{
    uint64_t half = machine_mb() / 2;
    if (cfg->write_buffer_mb == 0) { /* with a larger one, loads wait for fewer compactions */
        uint64_t memory_mb = cfg->memory_mb != 0 ? cfg->memory_mb : half;
        cfg->write_buffer_mb = memory_mb >= (uint64_t)config_cache_mb(cfg) + 512 ? 32 : 16;
    }
    cfg->memtable_bytes.first = (size_t)cfg->write_buffer_mb << 20;
    cfg->memtable_bytes.log = (size_t)16 << 20;
    if (cfg->memory_mb == 0) {
        uint32_t least = MEMORY_LEFT_MIN_MB + stores_mb(cfg);
        cfg->memory_mb = half > UINT32_MAX ? UINT32_MAX : half < least ? least : (uint32_t)half;
    }
    if (cfg->session_memory_mb == 0) {
        uint32_t quarter = cfg->memory_mb / 4;
        cfg->session_memory_mb = quarter > SESSION_MEMORY_MB ? SESSION_MEMORY_MB
                                 : quarter < 16              ? 16
                                                             : quarter;
    }
}

/* By default, the stores of further loops take at most a quarter of the memory that is left. */
static void fill_loops(struct config *cfg)
{
    uint32_t fitting = 1 + left_with_one_loop_mb(cfg) / 4 / LOOP_STORE_MB;
    if (cfg->loops == 0) {
        cfg->loops = cores_loops_of_environment();
    }
    if (cfg->loops == 0) {
        uint32_t cores = cores_loops_each(1);
        cfg->loops = cores < fitting ? cores : fitting;
    } else if (cfg->loops > fitting) {
        LOGW("config",
             "the stores of %u loops may take %u MB more of node.memory_mb, which is %u: raise it, "
             "or set node.loops to %u",
             cfg->loops, (cfg->loops - 1) * LOOP_STORE_MB, cfg->memory_mb, fitting);
    }
}

/* The memtables of a large node grow to 1/32 of its memory, unless their size is given. */
static void grow_memtables(struct config *cfg, bool is_given)
{
    size_t first = cfg->memtable_bytes.first, most = (size_t)MEMTABLE_MB_MAX << 20;
    size_t share = is_given ? 0 : (size_t)(cfg->memory_mb / 32 / cfg->loops) << 20;
    share = share < most ? share : most;
    cfg->memtable_bytes.first = max_u64(share, first);
    cfg->memtable_bytes.further = max_u64(share, max_u64(first / cfg->loops, (size_t)4 << 20));
    /* Level 0 of the log store takes up to four times their sum, in at most 16 files. */
    size_t log = share * cfg->loops / 8;
    cfg->memtable_bytes.log = max_u64(log < most ? log : most, cfg->memtable_bytes.log);
}

static void fill_defaults(struct config *cfg)
{
    bool has_write_buffer = cfg->write_buffer_mb != 0;
    fill_memory(cfg);
    fill_loops(cfg);
    grow_memtables(cfg, has_write_buffer);
    if (cfg->superuser_reserved >= cfg->sql_connections_max) {
        cfg->superuser_reserved = cfg->sql_connections_max - 1;
    }
    if (!cfg->role_metadata && !cfg->role_shard && !cfg->role_router) {
        cfg->role_metadata = cfg->role_shard = cfg->role_router = true;
    }
    set_default(&cfg->cluster_name, "sherd");
    set_default(&cfg->locality, "");
    set_default(&cfg->listen, cfg->host);
    bool is_open =
        config_is_loopback(cfg->listen) && cfg->password_file == NULL && cfg->tls_dir == NULL;
    set_default(&cfg->auth, is_open ? "trust" : "scram");
    if (cfg->log_dir == NULL) {
        cfg->log_dir = mem_printf("%s/log", cfg->data_dir);
    }
}

static struct status *missing(const struct conf *c, const char *key, const char *hint)
{
    return status_hint(conf_error(c, NULL, "\"%s\" is missing", key), "%s", hint);
}

static struct status *check_self(const struct conf *c, const struct config *cfg)
{
    for (int i = 0; i < cfg->peer_count; i++) {
        const struct config_peer *p = &cfg->peers[i];
        if (p->node_id != cfg->node_id) {
            continue;
        }
        if (p->grpc_port != cfg->grpc_port || p->raft_port != cfg->raft_port) {
            return conf_error(c, NULL,
                              "\"cluster.initial\" gives node %" PRIu64
                              " the ports %u and %u, but \"ports\" says grpc %u and raft %u",
                              p->node_id, p->grpc_port, p->raft_port, cfg->grpc_port,
                              cfg->raft_port);
        }
    }
    return NULL;
}

static struct status *check_ports(const struct conf *c, const struct config *cfg)
{
    const uint16_t ports[] = {cfg->sql_port, cfg->grpc_port, cfg->raft_port, cfg->http_port,
                              cfg->sdk_port};
    static const char *const names[] = {"sql", "grpc", "raft", "http", "sdk"};
    for (int i = 0; i < 5; i++) {
        for (int j = 0; j < i; j++) {
            if (ports[i] == ports[j]) {
                return conf_error(c, NULL, "\"ports.%s\" and \"ports.%s\" are both %u", names[j],
                                  names[i], ports[i]);
            }
        }
    }
    return NULL;
}

static struct status *check_tls(const struct conf *c, const struct config *cfg)
{
    for (size_t i = 0; i < cfg->rule_count; i++) {
        if (cfg->rules[i].method == LOGIN_CERT && cfg->tls_dir == NULL) {
            return conf_error(c, NULL, "the method cert of \"sql.access\" needs \"tls.dir\"");
        }
    }
    if (cfg->crl_file != NULL && cfg->tls_dir == NULL) {
        return conf_error(c, NULL, "\"tls.crl_file\" needs \"tls.dir\"");
    }
    return cfg->insecure && cfg->tls_dir != NULL
               ? conf_error(c, NULL, "\"insecure\" and \"tls.dir\" are mutually exclusive")
               : NULL;
}

/* All nodes of a set have one configuration, apart from their host names (db-0, db-1, ...). Those
 * that cluster.initial lists form the cluster, and the others join it. */
static struct status *fill_from_ordinal(const struct conf *c, struct config *cfg)
{
    if (cfg->ordinal_base == 0 || cfg->host == NULL) {
        return NULL;
    }
    if (cfg->node_id == UINT64_MAX) {
        const char *end = strchrnul(cfg->host, '.'), *digits = end;
        while (digits > cfg->host && digits[-1] >= '0' && digits[-1] <= '9') {
            digits--;
        }
        if (digits == end || digits == cfg->host || end - digits > 9 ||
            strchr(cfg->host, ':') != NULL) {
            return status_hint(conf_error(c, NULL,
                                          "\"node.ordinal_base\" is given, but \"node.host\", "
                                          "\"%s\", has no ordinal",
                                          cfg->host),
                               "The first part of the name must end in a number, as in "
                               "sherd-0.example. Otherwise give node.id.");
        }
        cfg->node_id = cfg->ordinal_base + strtoull(digits, NULL, 10);
    }
    for (int i = 0; i < cfg->peer_count; i++) {
        if (cfg->peers[i].node_id == cfg->node_id) {
            mem_free(cfg->join);
            cfg->join = NULL;
        }
    }
    while (cfg->join != NULL && cfg->peer_count > 0) {
        mem_free(cfg->peers[--cfg->peer_count].host);
    }
    return NULL;
}

static struct status *check_required(const struct conf *c, const struct config *cfg)
{
    if (cfg->node_id == 0 && (cfg->join == NULL || cfg->tls_dir != NULL)) {
        return status_hint(
            conf_error(c, NULL,
                       "\"node.id\" is 0: the cluster chooses one only with "
                       "cluster.join, and without tls.dir"),
            "The initial nodes are listed by id, and a certificate is issued for one id.");
    }
    if (cfg->node_id == UINT64_MAX && cfg->ordinal_base == 0) {
        return missing(c, "node.id", "Give each node a unique id, starting at 1.");
    }
    if (cfg->host == NULL) {
        return missing(c, "node.host", "Give the address at which the other nodes reach this one.");
    }
    if (cfg->data_dir == NULL) {
        return missing(c, "storage.data_dir", "Give the directory that holds this node's data.");
    }
    return NULL;
}

static struct status *check_together(const struct conf *c, const struct config *cfg)
{
    for (const char *p = cfg->cluster_name; *p != '\0'; p++) {
        if ((unsigned char)*p < ' ') { /* it stands in files of lines */
            return conf_error(c, NULL, "\"cluster.name\" holds a control character");
        }
    }
    if (cfg->peer_count > 0 && cfg->join != NULL) {
        return conf_error(c, NULL,
                          "\"cluster.initial\" and \"cluster.join\" are mutually exclusive");
    }
    if (cfg->peer_count == 0 && cfg->join == NULL) {
        return missing(c, "cluster.initial",
                       "List the servers of the new cluster, or name one of an existing cluster "
                       "in cluster.join.");
    }
    if (left_with_one_loop_mb(cfg) < MEMORY_LEFT_MIN_MB) {
        return status_hint(conf_error(c, NULL, "\"node.memory_mb\" is %u, the stores alone take %u",
                                      cfg->memory_mb, stores_mb(cfg)),
                           "Give at least %u more than these, or lower storage.cache_mb or "
                           "storage.write_buffer_mb.",
                           MEMORY_LEFT_MIN_MB);
    }
    if (cfg->session_memory_mb > cfg->memory_mb) {
        return conf_error(c, NULL,
                          "\"sql.session_memory_mb\" is %u and must not be above "
                          "\"node.memory_mb\", %u",
                          cfg->session_memory_mb, cfg->memory_mb);
    }
    if (cfg->election_ms < 2 * cfg->heartbeat_ms) {
        return conf_error(c, NULL,
                          "\"raft.election_ms\" is %u and must be at least twice "
                          "\"raft.heartbeat_ms\", %u",
                          cfg->election_ms, cfg->heartbeat_ms);
    }
    if (strcmp(cfg->auth, "trust") != 0 && strcmp(cfg->auth, "scram") != 0) {
        return conf_error(c, NULL, "\"sql.auth\" must be trust or scram, not \"%s\"", cfg->auth);
    }
    if (strcmp(cfg->auth, "trust") == 0 && !config_is_loopback(cfg->listen)) {
        return status_hint(conf_error(c, NULL,
                                      "\"sql.auth\" is trust, but the node listens on \"%s\"",
                                      cfg->listen),
                           "Logins without a password are for loopback only: set sql.auth to "
                           "scram.");
    }
    if (strcmp(cfg->auth, "trust") == 0 && cfg->password_file != NULL) {
        return status_hint(
            conf_error(c, NULL, "\"sql.auth\" is trust, but \"sql.password_file\" is given"),
            "The password would never be requested. Set sql.auth to scram, or remove one of the "
            "two keys.");
    }
    TRY(check_tls(c, cfg));
    TRY(check_ports(c, cfg));
    return check_self(c, cfg);
}

static struct status *fill_checked(struct conf *c, const struct config_settings *settings,
                                   bool is_dev, struct config *cfg)
{
    const char *password = NULL;
    TRY(config_settings_apply(settings, c, &password));
    TRY(conf_fill(c, top_keys, cfg));
    TRY(config_settings_expand_paths(c, cfg));
    if (password != NULL) { /* Messages name the variable where they would name the file. */
        mem_free(cfg->password_file);
        cfg->password_file = mem_strdup("$" CONFIG_PASSWORD_VARIABLE);
        cfg->password = mem_strdup(password);
    }
    if (is_dev && cfg->peer_count == 0 && cfg->join == NULL) {
        cfg->peers[cfg->peer_count++] = (struct config_peer){cfg->node_id, mem_strdup(cfg->host),
                                                             cfg->grpc_port, cfg->raft_port};
    }
    TRY(fill_from_ordinal(c, cfg));
    TRY(check_required(c, cfg));
    fill_defaults(cfg);
    return check_together(c, cfg);
}

/* Frees c. dev: the values of --dev, which it takes over, or NULL. */
static struct status *fill(struct conf *c, const struct config_settings *settings,
                           struct config *dev, struct config **out_config)
{
    struct config *cfg = dev != NULL ? dev : config_new();
    struct status *st = fill_checked(c, settings, dev != NULL, cfg);
    conf_free(c);
    if (st != NULL) {
        config_free(cfg);
        return st;
    }
    *out_config = cfg;
    return NULL;
}

/* ---- the superuser's password, and the token for metrics ---- */

static struct status *password_error(const char *path, const char *what, const char *hint)
{
    return status_hint(status_new(INVALID, "\"%s\" %s", path, what), "%s", hint);
}

/* Of a file that everybody may read the password is known to everybody. */
static struct status *check_password_file(const char *path, int fd)
{
    struct stat s;
    if (fstat(fd, &s) != 0 || !S_ISREG(s.st_mode)) {
        return password_error(path, "is not a file",
                              "Name a file with the password in its first line.");
    }
    if ((s.st_mode & (S_IRWXO)) != 0) {
        return password_error(path, "is accessible to all users of the machine",
                              "Remove their access with chmod o-rwx, and choose a new password if "
                              "somebody may have read it.");
    }
    return NULL;
}

/* What clients and servers prepare alike: RFC 4013 maps other characters, clients do that. */
static struct status *check_password(const char *path, const char *text, size_t len)
{
    static const char hint[] = "Write the password of user sherd, or its SCRAM-SHA-256 verifier, "
                               "into the first line of the file.";
    if (len == 0) {
        return password_error(path, "has an empty first line", hint);
    }
    if (len > PASSWORD_BYTES) {
        return password_error(path, "has a first line of more than 1000 bytes", hint);
    }
    if (text[len - 1] == '\r' || text[len - 1] == '\n') {
        return password_error(path, "ends with a line break",
                              "Remove it. A file of variables needs Unix line ends, and the file "
                              "of a Kubernetes Secret no line end at all.");
    }
    for (size_t i = 0; i < len; i++) {
        if (text[i] < ' ' || text[i] > '~') {
            return password_error(path, "holds a character that is not printable ASCII",
                                  "Choose a password of ASCII characters, or write its "
                                  "SCRAM-SHA-256 verifier.");
        }
    }
    return NULL;
}

static struct status *read_password(const char *path, char **out)
{
    static const char hint[] = "The user that the server runs as must be able to read it.";
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
    if (fd < 0) {
        char what[160];
        (void)snprintf(what, sizeof(what), "cannot be read: %s", strerror(errno));
        return password_error(path, what, hint);
    }
    char text[BYTE_ORDER_MARK_BYTES + PASSWORD_BYTES + 2];
    struct status *st = check_password_file(path, fd);
    ssize_t n = st == NULL ? read(fd, text, sizeof(text)) : 0;
    if (n < 0) {
        st = password_error(path, "cannot be read", hint);
    }
    close(fd);
    size_t len = n > 0 ? (size_t)n : 0;
    if (st == NULL) {
        st = text_file_drop_mark(path, text, &len);
    }
    if (st == NULL) {
        const char *end = memchr(text, '\n', len);
        len = end != NULL ? (size_t)(end - text) : len;
        len -= len > 0 && text[len - 1] == '\r';
        st = check_password(path, text, len);
        if (st == NULL) {
            *out = mem_strndup(text, len);
        }
    }
    explicit_bzero(text, sizeof(text));
    return st;
}

static struct status *read_metrics_token(struct config *cfg)
{
    struct status *st = read_password(cfg->metrics_token_file, &cfg->metrics_token);
    if (st == NULL && text_file_bare_value(cfg->metrics_token).len == 0) {
        st = status_new(INVALID, "\"%s\" has an empty first line", cfg->metrics_token_file);
    }
    return st == NULL ? NULL
                      : status_hint(status_wrap(st, "\"node.metrics_token_file\""),
                                    "Write the output of \"openssl rand -hex 32\" to a file that "
                                    "only the server's user can read.");
}

static struct status *load(const char *path, const struct config_settings *settings,
                           struct config *dev, struct config **out_config)
{
    const char *name = path != NULL ? path : "the configuration";
    struct conf *c = NULL;
    struct config *cfg = NULL;
    TRY(path != NULL ? conf_load(path, &c) : conf_parse(name, slice_str(""), &c));
    TRY(fill(c, settings, dev, &cfg));
    struct status *st = NULL;
    if (cfg->password != NULL) {
        st = check_password(cfg->password_file, cfg->password, strlen(cfg->password));
    } else if (cfg->password_file != NULL) {
        st = read_password(cfg->password_file, &cfg->password);
    }
    st = status_wrap(st, "\"sql.password_file\"");
    if (st == NULL && cfg->metrics_token_file != NULL) {
        st = read_metrics_token(cfg);
    }
    if (st == NULL) {
        st = config_rules_read_files(cfg);
    }
    if (st == NULL && cfg->tls_dir != NULL) {
        st = tls_load(cfg->tls_dir, cfg->node_id, cfg->host, &cfg->tls);
    }
    if (st == NULL && cfg->crl_file != NULL) {
        st = status_wrap(tls_load_revocations(cfg->tls, cfg->crl_file), "\"tls.crl_file\": \"%s\"",
                         cfg->crl_file);
    }
    if (st != NULL) {
        config_free(cfg);
        return status_wrap(st, "%s", name);
    }
    *out_config = cfg;
    return NULL;
}

struct status *config_load(const char *path, struct config **out_config)
{
    return load(path, &(struct config_settings){0}, NULL, out_config);
}

struct status *config_load_with(const char *path, const struct config_settings *settings,
                                struct config **out_config)
{
    return load(path, settings, NULL, out_config);
}

struct status *config_parse(const char *name, struct slice text, struct config **out_config)
{
    struct conf *c = NULL;
    TRY(conf_parse(name, text, &c));
    return fill(c, &(struct config_settings){0}, NULL, out_config);
}

struct status *config_dev(const char *data_dir, uint16_t sql_port,
                          const struct config_settings *settings, struct config **out_config)
{
    uint16_t first = sql_port ? sql_port : DEFAULT_SQL_PORT;
    if (first > UINT16_MAX - 3) {
        return status_new(INVALID, "port %u is too high: this port and the next three are used",
                          first);
    }
    char temporary[] = "/tmp/sherd-dev-XXXXXX";
    if (data_dir == NULL) {
        data_dir = mkdtemp(temporary);
        if (data_dir == NULL) {
            return status_new(IO, "could not create a directory in /tmp: %s", strerror(errno));
        }
    }
    struct config *cfg = config_new();
    cfg->node_id = 1;
    cfg->host = mem_strdup("127.0.0.1");
    cfg->data_dir = mem_strdup(data_dir);
    directory_take(&cfg->backup, mem_printf("%s/..", data_dir));
    cfg->sql_port = first;
    cfg->grpc_port = (uint16_t)(first + 1);
    cfg->raft_port = (uint16_t)(first + 2);
    cfg->http_port = (uint16_t)(first + 3);
    return load(NULL, settings, cfg, out_config);
}

void config_free(struct config *cfg)
{
    if (cfg == NULL) {
        return;
    }
    for (int i = 0; i < cfg->peer_count; i++) {
        mem_free(cfg->peers[i].host);
    }
    for (int i = 0; i < cfg->backup.directory_count; i++) {
        mem_free(cfg->backup.directories[i]);
    }
    mem_free(cfg->backup.directories);
    mem_free(cfg->backup.key_file);
    mem_free(cfg->backup.credentials_file);
    mem_free(cfg->backup.ca_file);
    mem_free(cfg->cluster_name);
    mem_free(cfg->host);
    mem_free(cfg->listen);
    mem_free(cfg->data_dir);
    mem_free(cfg->key_file);
    mem_free(cfg->log_dir);
    mem_free(cfg->logger);
    mem_free(cfg->locality);
    mem_free(cfg->join);
    mem_free(cfg->auth);
    config_rules_free(cfg);
    config_audit_destroy(cfg->audit);
    mem_free(cfg->socket_dir);
    mem_free(cfg->grids_dir);
    mem_free(cfg->http_names);
    mem_free(cfg->tls_dir);
    mem_free(cfg->crl_file);
    mem_free(cfg->metrics_token_file);
    mem_free(cfg->metrics_token);
    tls_destroy(cfg->tls);
    mem_free(cfg->password_file);
    if (cfg->password != NULL) {
        explicit_bzero(cfg->password, strlen(cfg->password));
    }
    mem_free(cfg->password);
    mem_free(cfg);
}

/* ---- again, while the server runs ---- */

static bool is_reloadable(const char *key)
{
    static const char *const keys[] = {"node.memory_mb", "sql.connections_max",
                                       "sql.superuser_reserved_connections",
                                       "sql.session_memory_mb", "storage.disk_mb_per_s"};
    for (size_t i = 0; i < sizeof(keys) / sizeof(*keys); i++) {
        if (strcmp(keys[i], key) == 0) {
            return true;
        }
    }
    return false;
}

static bool are_same_peers(const struct config *a, const struct config *b)
{
    bool is_same = a->peer_count == b->peer_count;
    for (int i = 0; is_same && i < a->peer_count; i++) {
        const struct config_peer *p = &a->peers[i], *q = &b->peers[i];
        is_same = p->node_id == q->node_id && strcmp(p->host, q->host) == 0 &&
                  p->grpc_port == q->grpc_port && p->raft_port == q->raft_port;
    }
    return is_same;
}

static bool are_same_directories(const struct config_backup *a, const struct config_backup *b)
{
    bool is_same = a->directory_count == b->directory_count;
    for (int i = 0; is_same && i < a->directory_count; i++) {
        is_same = strcmp(a->directories[i], b->directories[i]) == 0;
    }
    return is_same;
}

static bool is_same_value(const struct conf_key *k, const struct config *a, const struct config *b)
{
    const char *x = (const char *)a + k->offset, *y = (const char *)b + k->offset;
    switch (k->kind) {
    case CONF_STRING:
        return text_is_same(*(char *const *)(const void *)x, *(char *const *)(const void *)y);
    case CONF_UINT16:
        return memcmp(x, y, sizeof(uint16_t)) == 0;
    case CONF_UINT32:
    case CONF_SECONDS:
        return memcmp(x, y, sizeof(uint32_t)) == 0;
    case CONF_UINT64:
    case CONF_BYTES:
        return memcmp(x, y, sizeof(uint64_t)) == 0;
    case CONF_BOOL:
        return memcmp(x, y, sizeof(bool)) == 0;
    case CONF_CUSTOM:
        if (k->parse == parse_postgres_version) {
            return a->postgres_version == b->postgres_version;
        }
        if (k->parse == parse_directories) {
            return are_same_directories(&a->backup, &b->backup);
        }
        return k->parse == parse_peers
                   ? are_same_peers(a, b)
                   : a->role_metadata == b->role_metadata && a->role_shard == b->role_shard &&
                         a->role_router == b->role_router;
    case CONF_MAP:
        break;
    }
    return true;
}

static void replace_text(char **io, const char *fresh)
{
    mem_free(*io);
    *io = fresh != NULL ? mem_strdup(fresh) : NULL;
}

void config_reload(struct config *running, const struct config *fresh,
                   void (*tell)(const char *key))
{
    config_rules_copy(running, fresh);
    config_audit_copy(running->audit, fresh->audit);
    if (running->tls != NULL && fresh->tls != NULL) {
        tls_replace(running->tls, fresh->tls);
        replace_text(&running->crl_file, fresh->crl_file);
    }
    replace_text(&running->metrics_token_file, fresh->metrics_token_file);
    replace_text(&running->metrics_token, fresh->metrics_token);
    for (const struct conf_key *section = top_keys; section->name != NULL; section++) {
        for (const struct conf_key *k = section->children; k != NULL && k->name != NULL; k++) {
            char key[64];
            (void)snprintf(key, sizeof(key), "%s.%s", section->name, k->name);
            if (k->parse == config_rules_parse || k->parse == config_proxies_parse ||
                k->parse == refuse_removed || is_same_value(k, running, fresh)) {
                continue;
            }
            if (is_reloadable(key)) {
                ASSERT(k->kind == CONF_UINT32);
                memcpy((char *)running + k->offset, (const char *)fresh + k->offset,
                       sizeof(uint32_t));
            } else {
                tell(key);
            }
        }
    }
}

/* ---- showing ---- */

/* False for a key that has no text form here. */
static bool put_custom(const struct conf_key *k, const struct config *c, struct buf *out)
{
    if (k->parse == parse_postgres_version) {
        buf_printf(out, "%u", c->postgres_version);
    } else if (k->parse == parse_roles) {
        buf_printf(out, "%s%s%s", c->role_metadata ? "metadata " : "",
                   c->role_shard ? "shard " : "", c->role_router ? "router " : "");
    } else if (k->parse == parse_peers) {
        for (const struct config_peer *p = c->peers; p < c->peers + c->peer_count; p++) {
            buf_printf(out, "%" PRIu64 "=%s:%u ", p->node_id, p->host, p->grpc_port);
        }
    } else if (k->parse == parse_directories) {
        for (int i = 0; i < c->backup.directory_count; i++) {
            buf_printf(out, "%s ", c->backup.directories[i]);
        }
    } else if (k->parse == config_rules_parse) {
        buf_printf(out, "%zu rules", c->rule_count);
    } else if (k->parse == config_proxies_parse) {
        buf_printf(out, "%zu networks", c->proxy_count);
    } else {
        return false;
    }
    out->len -= out->len > 0 && out->data[out->len - 1] == ' ';
    return true;
}

static bool put_value(const struct conf_key *k, const struct config *c, struct buf *out)
{
    const void *at = (const char *)c + k->offset;
    if (k->kind == CONF_STRING) {
        const char *text = *(char *const *)at;
        buf_printf(out, "%s", text != NULL ? text : "");
    } else if (k->kind == CONF_BOOL) {
        buf_printf(out, "%s", *(const bool *)at ? "true" : "false");
    } else if (k->kind == CONF_UINT16) {
        buf_printf(out, "%u", *(const uint16_t *)at);
    } else if (k->kind == CONF_UINT32 || k->kind == CONF_SECONDS) {
        buf_printf(out, "%u%s", *(const uint32_t *)at, k->kind == CONF_SECONDS ? "s" : "");
    } else if (k->kind == CONF_UINT64 || k->kind == CONF_BYTES) {
        buf_printf(out, "%" PRIu64, *(const uint64_t *)at);
    } else {
        return put_custom(k, c, out);
    }
    return true;
}

static void show_keys(const char *section, const struct conf_key *keys, const struct config *c,
                      void (*fn)(void *ctx, const char *key, const char *value), void *ctx)
{
    for (const struct conf_key *k = keys; k->name != NULL; k++) {
        struct buf value = {0};
        if (k->children != NULL) {
            show_keys(k->name, k->children, c, fn, ctx);
        } else if (put_value(k, c, &value)) {
            char key[64];
            (void)snprintf(key, sizeof(key), "%s%s%s", section, section[0] != '\0' ? "." : "",
                           k->name);
            buf_put_u8(&value, 0);
            fn(ctx, key, (const char *)value.data);
        }
        buf_deinit(&value);
    }
}

void config_each(const struct config *c, void (*fn)(void *ctx, const char *key, const char *value),
                 void *ctx)
{
    show_keys("", top_keys, c, fn, ctx);
    config_audit_each(c->audit, fn, ctx);
}
