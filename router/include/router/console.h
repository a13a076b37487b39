/*
 * The router's part of the web console: who may look, and what they see of sessions, statements and
 * the catalog. server/console/ serves it over HTTP.
 *
 * Only console_run() and console_plan() open an SQL session. Everything else uses the node's cached
 * catalog and asks the other nodes directly, so it works while the metadata group has no majority.
 * A function that takes a writer adds members to an object that the caller has opened.
 *
 * Thread rule: everything runs on loop 0, with that loop's router.
 */
#ifndef ROUTER_CONSOLE_H
#define ROUTER_CONSOLE_H

#include "base/json_writer.h"
#include "router/router.h"

/* ---- logins (login_tokens.c) ---- */

#define CONSOLE_TOKEN_CHARS 64

struct console_logins;

struct console_viewer {
    struct router *router;
    const char *user, *database, *client;
    const char *outside_user; /* these two as in struct login (frontend/login.h) */
    struct config_outside *outside_rule;
    uint32_t role;
    bool is_superuser;
    bool is_monitor; /* a superuser, or a member of pg_monitor */
    bool has_token;  /* The password of console_login() is an issuer's token, from "Sign in". */
    bool is_cut_off; /* the node knows that it cannot reach a majority */
};

struct console_logins *console_logins_create(void);
void console_logins_destroy(struct console_logins *all); /* no call may be under way */

/* Checks the login that router, user, database and client of `v` describe, as the SQL port would. */
struct status *console_login(struct fiber *f, struct console_logins *all,
                             const struct console_viewer *v, const char *password,
                             char out_token[CONSOLE_TOKEN_CHARS + 1]) STATUS_MUST_CHECK;
/* Logs and audits a login that has failed before console_login(). Returns st. */
struct status *console_sign_in_failed(const struct console_viewer *v,
                                      struct status *st) STATUS_MUST_CHECK;
/* Completes `v`, which has a router, a client and optionally another database than the login's.
 * 28000 if the token is unknown, or if its login would not succeed any more. 42501 if only the other
 * database is refused. */
struct status *console_identify(struct console_logins *all, const char *token, struct arena *a,
                                struct console_viewer *v) STATUS_MUST_CHECK;
/* After a change of roles, databases or rules: ends the logins that would not succeed any more. */
void console_logins_review(struct console_logins *all, struct router *r);
void console_logout(struct console_logins *all, const char *token);
/* As grpc_sql_superuser(), but by the last known catalog if the metadata group does not answer. */
struct status *console_check_superuser(struct fiber *f, struct console_logins *all,
                                       struct router *r, bool is_cut_off,
                                       const struct rpc_context *caller) STATUS_MUST_CHECK;

/* ---- a node that is still starting (standby.c) ---- */

/* What the console needs a key of the metadata for. */
enum console_key_use { CONSOLE_KEY_UNUSED, CONSOLE_KEY_LOGINS, CONSOLE_KEY_PAGES };
enum console_key_use console_key_use(struct slice key);
/* meta_scan() over the keys of CONSOLE_KEY_LOGINS, which are few among those of many tables. */
void console_scan_logins(struct meta_client *meta,
                         bool (*fn)(void *ctx, struct slice key, struct slice value,
                                    uint64_t revision),
                         void *ctx);
/* A router over a frozen metadata client that has those keys. It serves all functions of this header
 * except console_run() and console_plan(), for viewers that are cut off. It knows the superuser's
 * password once it has had router_take_password(). */
struct router *console_standby_create(const struct router_options *o);
void console_standby_destroy(struct router *r); /* NULL is fine */

/* ---- asking nodes (ask.c) ---- */

#define CONSOLE_PATIENCE_MS 2000

struct console_answers {
    size_t count;
    const uint64_t *nodes;
    void **replies; /* NULL for a node that has not answered within CONSOLE_PATIENCE_MS */
};
struct console_answers console_ask(struct fiber *f, struct rpc_node *rpc, const uint64_t *nodes,
                                   size_t count, enum rpc_method m, const void *request,
                                   struct arena *a);
/* For a node id that a browser has sent. */
struct status *console_check_node(struct meta_client *meta, uint64_t node_id) STATUS_MUST_CHECK;
/* The member "missing": the nodes that have not answered. */
void console_put_missing(struct json_writer *w, const struct console_answers *all);

/* ---- sessions and statements (activity.c) ---- */

void console_put_sessions(struct fiber *f, const struct console_viewer *v, struct arena *a,
                          struct json_writer *w);
struct console_target {
    uint64_t node_id;
    uint32_t pid;
    int64_t connected_us; /* tells the session from a later one with the same pid */
    int64_t query_us;     /* tells its statement from a later one; 0 if the viewer sees none */
};
/* As pg_cancel_backend() or pg_terminate_backend(). NOT_FOUND if the session has ended, or the statement
 * that was to be cancelled. */
struct status *console_signal(struct fiber *f, const struct console_viewer *v,
                              const struct console_target *target,
                              bool terminates) STATUS_MUST_CHECK;
void console_put_statements(struct fiber *f, const struct console_viewer *v, struct arena *a,
                            struct json_writer *w);

/* ---- the catalog (objects.c) ---- */

struct console_table {
    const Sherd__V1__TableDesc *desc;
    const char *database, *schema;
    uint64_t *shards; /* those that may hold its keys, in key order */
    size_t shard_count;
    double rows, row_bytes;     /* by the planner's statistics; rows < 0: there are none */
    uint64_t bytes, disk_bytes; /* for the caller to fill in */
};
struct console_tables {
    struct catalog *catalog;
    struct console_table *v;
    size_t count;
};
/* The tables with rows of all databases. They are valid as long as the arena. */
struct console_tables console_tables(struct router *r, struct arena *a);
/* Appends what a key at a shard's border means, such as "orders (5000)". */
void console_describe_key(const struct console_tables *t, struct slice key, struct buf *out);
/* The databases, and the tables and indexes of the viewer's database with their use. */
void console_put_data(struct fiber *f, const struct console_viewer *v,
                      const struct console_tables *t, struct arena *a, struct json_writer *w);
/* The tree of branches. It lacks the sizes that were not measured within CONSOLE_PATIENCE_MS. */
void console_put_branches(struct fiber *f, const struct console_viewer *v, struct arena *a,
                          struct json_writer *w);
/* Jobs, backup archives, and the settings of ALTER SYSTEM, ALTER ROLE and ALTER DATABASE. */
/* After an error the text is complete too, but may lack some progress. */
struct status *console_put_jobs(struct fiber *f, struct router *r, struct arena *a,
                                struct json_writer *w) STATUS_MUST_CHECK;
void console_put_stored_settings(struct router *r, struct json_writer *w);

/* ---- SQL (editor.c) ---- */

/* Runs the text in a session of its own. An error of a statement is a part of the result. With
 * is_single, a text of several statements is refused. */
struct status *console_run(struct fiber *f, const struct console_viewer *v, const char *sql,
                           bool is_single, struct json_writer *w) STATUS_MUST_CHECK;
/* The generic plan of an entry of pg_stat_statements that this node has in the viewer's database, in the
 * same form. */
struct status *console_plan(struct fiber *f, const struct console_viewer *v, uint64_t node_id,
                            uint64_t query_id, uint32_t role,
                            struct json_writer *w) STATUS_MUST_CHECK;

#endif
