/*
 * The server's configuration, from YAML (config/sherd.yaml documents every key). An unknown key, a
 * value of the wrong type or out of range is refused with file, line and what is expected.
 */
#ifndef BASE_CONFIG_H
#define BASE_CONFIG_H

#include "base/slice.h"
#include "base/status.h"

#include <stdbool.h>
#include <stdint.h>

#define CONFIG_PEERS_MAX 64

struct config_peer { /* one server of the first cluster */
    uint64_t node_id;
    char *host;
    uint16_t grpc_port;
    uint16_t raft_port;
};

enum login_method {
    LOGIN_REJECT = 1,
    LOGIN_TRUST,
    LOGIN_SCRAM,
    LOGIN_CERT,
    LOGIN_LDAP, /* This one and those after it ask somebody outside the cluster. */
    LOGIN_JWT,
    LOGIN_OAUTH,
};

struct config_rule { /* of sql.access */
    uint8_t network[16];
    unsigned bits;         /* 0: anywhere */
    char *user, *database; /* NULL: all */
    enum login_method method;
    struct config_outside *outside; /* base/config/outside.h; NULL for the local methods */
};

struct config_backup {
    char **directories; /* folders of backups must lie below one of them */
    int directory_count;
    char *key_file, *credentials_file, *ca_file; /* or NULL */
};

struct config {
    char *cluster_name;
    uint64_t node_id; /* 1.. */
    uint64_t ordinal_base; /* node_id is this plus the number in the host's name; or 0 */
    char *host;       /* address the others reach this node at */
    char *listen;     /* address to bind, default = host */
    char *data_dir;
    char *log_dir;      /* default <data_dir>/log */
    char *logger;       /* path of logger.yaml or NULL */
    bool low_latency;   /* see base/low_latency.h */
    bool detours;       /* see server/links/links.h */
    char *locality;     /* "region=...,zone=..." or "" */
    uint32_t memory_mb; /* what the process may use */
    uint32_t loops;     /* how many event loops it may start */
    bool role_metadata, role_shard, role_router;
    uint16_t sql_port, grpc_port, raft_port, http_port;
    struct config_peer
        peers[CONFIG_PEERS_MAX]; /* cluster.initial: forms the cluster at first start */
    int peer_count;
    char *join;          /* host:grpc_port of any node: join an existing cluster instead; or NULL */
    char *auth;          /* "trust" (loopback only) or "scram" */
    char *password_file; /* sql.password_file or NULL */
    char *password; /* its first line: the superuser's password, or a SCRAM verifier; or NULL */
    struct config_rule *rules;
    size_t rule_count;
    char *tls_dir;
    struct tls *tls; /* what config_load() has found there; NULL: no TLS */
    bool insecure;
    struct audit_rules *audit;
    char *socket_dir;  /* or NULL */
    uint16_t sdk_port; /* 0: none */
    char *http_names;  /* further names under which browsers reach the console, or NULL */
    uint32_t heartbeat_ms, election_ms;
    bool early_elections; /* see replication/early_election.c */
    bool quorum_reads;    /* the clock may stop, so the node relies on no lease */
    uint32_t
        merge_after_s; /* small neighbours that are not written so long are merged; 0 = never */
    uint32_t replace_after_s; /* a node dead so long: its replicas are made anew elsewhere */
    uint32_t follow_after_s;  /* leaderships follow a load that has lasted so long; 0: never */
    uint32_t gc_ttl_s;
    bool whole_files;         /* see base/store_range.h */
    uint32_t replica_check_s; /* 0: replicas are not compared in the background */
    uint32_t shard_max_mb;                            /* split above this size */
    uint32_t reserve_mb;                              /* UINT32_MAX: it follows from the stores */
    char *key_file;                                   /* NULL: no encryption at rest */
    uint32_t disk_mb_per_s;                           /* what the disk can read and write */
    uint32_t sql_connections_max, superuser_reserved; /* the latter are a part of the former */
    uint32_t session_memory_mb;                       /* a share of memory_mb */
    uint32_t session_temp_mb;                         /* 0: no temporary files */
    uint32_t cache_mb, write_buffer_mb;
    struct { /* derived at the start: of state/, of each state.N/, and of raft/ */
        size_t first, further, log;
    } memtable_bytes;
    uint32_t statement_mb; /* largest SQL text */
    uint32_t workspace_mb; /* largest write set of a transaction */
    uint32_t transaction_locks;
    uint32_t postgres_version; /* the default of sherd.postgres_version: 15 or 17 */
    struct config_backup backup;
    char *grids_dir; /* or NULL */
    struct config_rule *proxies; /* sql.proxies; only their networks are set */
    size_t proxy_count;
    char *crl_file;           /* or NULL */
    char *metrics_token_file; /* or NULL */
    char *metrics_token;      /* its first line; NULL: /metrics asks for none */
};

#define CONFIG_VARIABLE_PREFIX "SHERDD_"

/* What is laid over the file, in rising order of precedence. Each list ends with NULL, or is NULL. */
struct config_settings {
    const char *const *defaults; /* "node.id=1" */
    char *const *environment;    /* all of it; "SHERDD_NODE_ID=1" is a setting */
    const char *const *flags;    /* "node.id=1", from --set */
};
bool config_settings_are_given(const struct config_settings *s);

struct status *config_load(const char *path, struct config **out_config) STATUS_MUST_CHECK;
/* path NULL: there is no file. */
struct status *config_load_with(const char *path, const struct config_settings *settings,
                                struct config **out_config) STATUS_MUST_CHECK;
/* The same from memory, and without reading sql.password_file; errors call it `name`. For tests and
 * fuzzing. */
struct status *config_parse(const char *name, struct slice text,
                            struct config **out_config) STATUS_MUST_CHECK;
/* --dev: all roles, one node, loopback. data_dir NULL: a temporary directory. */
struct status *config_dev(const char *data_dir, uint16_t sql_port,
                          const struct config_settings *settings,
                          struct config **out_config) STATUS_MUST_CHECK;
void config_free(struct config *c);

/* For an address in the form of tcp_peer(): whether sql.proxies lists it, and whether it is local. */
bool config_peer_is_proxy(const struct config *c, const char *peer);
bool config_peer_is_loopback(const char *peer);

/* SIGHUP: takes the values of `fresh`, read from the same file, that a running server can change:
 * limits, rules, certificates. tell() hears of each other key that differs: it waits for the
 * next start. The password and the logger are the caller's to read. */
void config_reload(struct config *running, const struct config *fresh,
                   void (*tell)(const char *key));

/* Calls fn with each key and the value in force, as text. No secret is among them. */
void config_each(const struct config *c, void (*fn)(void *ctx, const char *key, const char *value),
                 void *ctx);

bool config_rule_covers(const struct config_rule *r, const char *host);
/* Whether the secret chooses between `a` and the later rule `b`: they are for the same "+role", one
 * takes passwords and the other tokens, and `a` would otherwise hide all of `b`. */
bool config_rules_are_alternatives(const struct config_rule *a, const struct config_rule *b);
/* It listens beyond loopback without TLS. */
bool config_is_exposed(const struct config *c);

/* How large the block cache may grow, megabytes: cache_mb, or if that is 0 a share of memory_mb, but
 * at least CONFIG_CACHE_MB. */
#define CONFIG_CACHE_MB 32
uint32_t config_cache_mb(const struct config *c);
/* What is left of memory_mb beside the caches and buffers of the stores, megabytes. */
uint32_t config_memory_left_mb(const struct config *c);

static inline bool config_asks_passwords(const struct config *cfg)
{
    return cfg->auth != NULL && strcmp(cfg->auth, "scram") == 0;
}

#endif
