/* What the files of `sherd migrate` share. README.md has the stages and their invariants. */
#ifndef CLIENT_MIGRATE_H
#define CLIENT_MIGRATE_H

#include "server.h"

#include <stdio.h>

/* Every stage but the first is stored in the cluster, by the name that state.c gives it. */
enum stage {
    STAGE_NONE,
    STAGE_PREPARING, /* the cluster has the tables; the source may not be set up yet */
    STAGE_COPYING,
    STAGE_FOLLOWING,
    STAGE_CUTOVER_FENCING,
    STAGE_CUTOVER_OPENING,
    STAGE_MOVED,
    STAGE_BACK_FENCING,
    STAGE_BACK_OPENING,
    STAGE_ABORTING,
    STAGE_FINISHING,
};

struct migration {
    struct arena *a;
    struct server source, cluster;
    const char *database; /* in the cluster */
    bool has_database;    /* if not, `cluster` is connected to template1 */

    /* The options. */
    const char *pg_dump;
    const char *source_address, *cluster_address; /* as the other server sees it, or NULL */
    bool is_partial, is_one_way, is_without_source;
    long timeout_s, lag_max_s;

    /* The stored state. */
    enum stage stage;
    const char *name;    /* of the publications, slots and subscriptions, and of the role */
    const char *turn;    /* counts the commands; only the latest can change the stage */
    const char *objects; /* the source's schema, as schema_describe() saw it */
    bool sets_read_only; /* the fence also sets the source's default_transaction_read_only */
    bool has_way_back;
};

/* The application's relations, for a FROM clause: pg_class with its qualified `name`, as r. */
#define RELATIONS                                                                                  \
    "(SELECT c.*, c.oid::regclass::text AS name FROM pg_class c"                                   \
    " JOIN pg_namespace n ON n.oid = c.relnamespace"                                               \
    " WHERE " IS_USER_SCHEMA " AND c.oid NOT IN (SELECT objid FROM pg_depend"                      \
    " WHERE classid = 'pg_class'::regclass AND deptype = 'e')) r"
#define IS_USER_SCHEMA                                                                             \
    "n.nspname !~ '^pg_' AND n.nspname NOT IN ('information_schema', 'sherd_migrate')"
/* Whether a stream carries the rows of r. */
#define IS_STREAMED "(r.relkind = 'r' AND r.relpersistence = 'p')"

/* Each stream has a table of one row, in which a change marks a position. */
#define MARK_TABLES                                                                                \
    "CREATE TABLE sherd_migrate.mark_in (migration text PRIMARY KEY, mark text);"                  \
    "CREATE TABLE sherd_migrate.mark_out (migration text PRIMARY KEY, mark text);"

/* ---- the commands: check.c, start.c, verify.c, switch.c, end.c and state.c ---- */

struct status *migrate_check(struct migration *m) STATUS_MUST_CHECK;
struct status *migrate_start(struct migration *m) STATUS_MUST_CHECK;
struct status *migrate_status(struct migration *m) STATUS_MUST_CHECK;
struct status *migrate_verify(struct migration *m) STATUS_MUST_CHECK;
struct status *migrate_cutover(struct migration *m) STATUS_MUST_CHECK;
struct status *migrate_back(struct migration *m) STATUS_MUST_CHECK;
struct status *migrate_abort(struct migration *m) STATUS_MUST_CHECK;
struct status *migrate_finish(struct migration *m) STATUS_MUST_CHECK;

/* ---- state.c ---- */

/* Connects to the cluster's database, or to template1 if it does not exist. */
struct status *cluster_connect(struct migration *m) STATUS_MUST_CHECK;
/* Creates the state, in the open transaction. */
struct status *state_create(struct migration *m) STATUS_MUST_CHECK;
/* With takes_turn, it also shuts out other commands, and statements of interrupted ones. */
struct status *state_load(struct migration *m, bool takes_turn) STATUS_MUST_CHECK;
struct status *state_save(struct migration *m, enum stage stage) STATUS_MUST_CHECK;
/* The error of a command that does not apply at this stage. */
struct status *state_refusal(const struct migration *m) STATUS_MUST_CHECK;
void state_print_next(const struct migration *m);

/* ---- findings.c ---- */

enum severity { SEVERITY_BLOCKS, SEVERITY_LEFT_OUT, SEVERITY_NOTE, SEVERITY_COUNT };

struct findings {
    struct buf text[SEVERITY_COUNT];
    int count[SEVERITY_COUNT];
};

#define SCOPED_FINDINGS(name) struct findings name SCOPED(findings_free) = {0}

/* `subjects` has a line in its first column for each object, and may be NULL. */
void findings_add(struct findings *f, enum severity severity, const char *text,
                  const struct rows *subjects, const char *remedy);
/* One that blocks the start. Frees st. */
void findings_add_error(struct findings *f, struct status *st, const char *remedy);
void findings_print(const struct findings *f);
/* An error if they do not allow the migration to start. */
struct status *findings_verdict(const struct findings *f, bool is_partial) STATUS_MUST_CHECK;
void findings_free(struct findings *f);

/* ---- check.c ---- */

/* Examines the source and the cluster, but does not try the schema. */
struct status *check_servers(struct migration *m, struct findings *f) STATUS_MUST_CHECK;
/* Whether the source's role may create the subscription of the way back. */
struct status *check_may_subscribe(struct migration *m, bool *out) STATUS_MUST_CHECK;

/* ---- dump.c, roles.c and schema.c ---- */

/* What makes one object. */
struct step {
    const char *label, *sql;
    bool is_late;     /* it runs after the rows are copied */
    bool is_optional; /* its refusal does not need --partial */
};

struct steps {
    struct step *v;
    int n, cap;
};

struct status *dump_add_steps(struct migration *m, struct steps *steps) STATUS_MUST_CHECK;
/* The roles and their memberships come before the schema, and the settings after it. */
struct status *roles_add_steps(struct migration *m, struct steps *steps,
                               struct findings *f) STATUS_MUST_CHECK;
struct status *settings_add_steps(struct migration *m, struct steps *steps) STATUS_MUST_CHECK;

/* In the open transaction, creates what the rows need, and stores the late steps in the state.
 * What the cluster refuses, early or late, is added to the findings. */
struct status *schema_load(struct migration *m, struct findings *f) STATUS_MUST_CHECK;
/* Sets m->objects. */
struct status *schema_describe(struct migration *m) STATUS_MUST_CHECK;
/* An error if the source's schema differs from m->objects. */
struct status *schema_check_source(struct migration *m) STATUS_MUST_CHECK;
/* The same for only those changes that can alter rows. It applies while the source follows. */
struct status *schema_check_source_rows(struct migration *m) STATUS_MUST_CHECK;
/* An error if the tables of the two servers differ, or if the stream from `from` lacks one. */
struct status *schema_check_tables(struct migration *m, struct server *from) STATUS_MUST_CHECK;

/* ---- stream.c: the stream from one server, `from`, to the other ---- */

struct server *other_server(struct migration *m, const struct server *s);
/* These do nothing if it has been done. */
struct status *stream_publish(struct migration *m, struct server *from) STATUS_MUST_CHECK;
struct status *stream_create_slot(struct migration *m, struct server *from) STATUS_MUST_CHECK;
struct status *stream_subscribe(struct migration *m, struct server *from,
                                const char *options) STATUS_MUST_CHECK;
struct status *stream_disable(struct migration *m, struct server *from) STATUS_MUST_CHECK;
struct status *stream_unsubscribe(struct migration *m, struct server *from) STATUS_MUST_CHECK;
/* Drops the slot and the publication, and the role of the way back. */
struct status *stream_unpublish(struct migration *m, struct server *from) STATUS_MUST_CHECK;
/* Lets it run, also if an interrupted command has paused it. */
struct status *stream_resume(struct migration *m, struct server *from) STATUS_MUST_CHECK;
/* An error if it cannot go on without the user. */
struct status *stream_check(struct migration *m, struct server *from) STATUS_MUST_CHECK;
/* Waits until all that `from` has committed so far is applied. timeout_s 0 is no limit. */
struct status *stream_drain(struct migration *m, struct server *from,
                            long timeout_s) STATUS_MUST_CHECK;

/* ---- fence.c ---- */

/* When it returns, no transaction can write the application's tables, except a subscription's. */
struct status *fence_raise(struct migration *m, struct server *s) STATUS_MUST_CHECK;
struct status *fence_lift(struct migration *m, struct server *s) STATUS_MUST_CHECK;
/* Ends the application's sessions, as far as the role may. */
struct status *fence_end_sessions(struct server *s) STATUS_MUST_CHECK;

/* ---- start.c ---- */

struct copy_progress {
    double fraction;
    bool is_done;
    char note[80];
};

struct status *start_copy_progress(struct migration *m,
                                   struct copy_progress *out) STATUS_MUST_CHECK;

/* ---- output.c ---- */

/* Starts as {.label = ...}. The time left follows from the rate since the first call. */
struct progress {
    const char *label;
    double start_s, start_fraction, shown_s;
};

/* On a terminal it redraws one line. Elsewhere it prints a line every ten seconds. */
void progress_show(struct progress *p, double fraction, const char *note);
/* The bar, the percentage and the time left. */
void progress_format(struct progress *p, double fraction, char *out, size_t size);
/* Removes the line. */
void progress_clear(void);
/* A line on standard output. Control characters, which a server's texts may hold, are replaced. */
void say(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
void make_printable(char *text);
double clock_seconds(void);

#endif
