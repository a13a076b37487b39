/*
 * A session's state. From below: txn_state.c (where it stands), told.c (what the client knows),
 * replay.c (what the transaction has run), again.c (what is run again), portals.c (what runs),
 * statement.c (what waits to be run), execute.c (the way in), session.c (life, transactions).
 */
#ifndef ROUTER_SESSION_SESSION_INTERNAL_H
#define ROUTER_SESSION_SESSION_INTERNAL_H

#include "catalog_snapshot.h"
#include "hooks.h"
#include "identity.h"
#include "observe/watch.h"
#include "plan_cache.h"
#include "savepoint.h"
#include "services.h"
#include "session/admission/admission.h"
#include "session/forward/forward_state.h"
#include "session/functions/advisory.h"
#include "session/functions/sequence_runs.h"
#include "session/notify/notify.h"
#include "session/retry/draws.h"
#include "session/retry/force.h"
#include "session/retry/restore.h"
#include "session/routine/notices.h"
#include "shape.h"
#include "spool.h"

#include "descriptors.h"
#include "exec/write/deferred.h"
#include "schema/early_locks.h"

#include "base/tls.h"
#include "base/zone.h"
#include "router/encoding.h"
#include "router/session.h"
#include "sql/random.h"
#include "sql/search_settings.h"

#include <uthash.h>

#define SHOW_COLUMNS_MAX 3

struct setting_value {
    char *text; /* NULL = the default */
    uint32_t
        role; /* of `role` and `session_authorization`: whom the text named when it was set; or 0 */
};

static inline bool setting_value_is_same(struct setting_value x, struct setting_value y)
{
    return x.role == y.role && text_is_same(x.text, y.text);
}

struct session_setting {
    char *name; /* lower case */
    struct setting_value value;
    struct setting_value kept;  /* what it is after a commit: `value`, but for SET LOCAL */
    struct setting_value start; /* what the connection asked for */
    bool is_stored; /* or what ALTER SYSTEM, DATABASE or ROLE did */
    bool was_set;   /* A SET has chosen a value, possibly `start`. RESET does not clear this. */
    bool is_absent; /* It does not exist (yet) for the try or the replay step that runs. */
    UT_hash_handle hh;
};

struct setting_undo { /* what a setting was before a SET of the transaction */
    struct session_setting *setting;
    struct setting_value value, kept;
};

struct settings_image { /* the values of all settings, in the order of session.settings */
    int count;
    struct setting_value *values; /* NULL: not saved, because they are still the present ones */
};

struct plan_stub {
    int ncolumns;
    struct plan_column columns[]; /* Their names follow. */
};

struct prepared {
    char *name;
    char *sql;
    size_t sql_len;
    struct parsed *parsed;
    struct plan *plan;    /* NULL: a statement that is not planned */
    struct plan *fetched; /* FETCH, EXECUTE: the plan whose rows they give */
    struct plan *query;   /* DECLARE, CREATE TABLE AS: of their query at Parse; it never runs */
    enum stmt_kind kind;
    int nshown; /* SHOW: its columns */
    struct plan_column shown[SHOW_COLUMNS_MAX];
    struct plan_stub *stub; /* move.c: what is left of a plan that stayed on another loop; or NULL */
    int index;     /* of the statement in parsed; -1 = empty query */
    bool is_inner; /* the query inside of a PREPARE: its text does not stand for it */
    type_oid *param_types;
    type_oid *param_domains; /* the same with domains, for the client; NULL if there are none */
    int nparams;
    uint64_t shape;      /* of its text, for forward/; 0 until it is needed */
    uint64_t blame_key;  /* likewise, for retry/blocked.c */
    int64_t prepared_us; /* when a named statement was prepared */
    uint64_t locked_in;  /* the txn_number under which Parse or PREPARE locked its tables; or 0 */
    int64_t generic_plans, custom_plans; /* executions with each kind of plan */
    int refs; /* the session and its portals */
    UT_hash_handle hh;
    int ndeclared;
    type_oid declared[]; /* the types of its parameters as the client gave them; 0: inferred */
};

struct saved_modes { /* what SET TRANSACTION reads and changes */
    struct session_modes modes;
    bool has_modes, block_has_query;
};

/* ---- what a transaction has run so far (replay.c) ---- */

enum replay_kind {
    REPLAY_PLAN,
    REPLAY_COPY,
    REPLAY_CALL,
    REPLAY_SAVEPOINT,
    REPLAY_ROLLBACK_TO,
    REPLAY_CONSTRAINTS,
    REPLAY_FETCH,
    /* These happen between statements, as in the arguments of EXECUTE. */
    REPLAY_SET_CURRVAL,
    REPLAY_READ_CURRVAL,
    REPLAY_FORGET_CURRVALS
};

struct replay_drawn {
    uint64_t sequence;
    int64_t value;
};

struct replay_copy { /* COPY FROM STDIN */
    char *sql;
    struct buf data;  /* what the client has sent so far */
    bool is_complete; /* all of it */
};

struct replay_step {
    struct replay_step *next;
    enum replay_kind kind;
    struct plan *plan;
    const struct datum *params;
    int nparams;
    int64_t now_us;             /* statement_timestamp() */
    struct digest result;       /* rows, then the tag or the error */
    struct replay_cursor *cursor; /* of a portal that is read in pieces; or NULL */
    int64_t rows;               /* where that cursor stands after the step; -1: it has ended */
    bool spools;                /* and the rest of its rows went to a spool */
    bool is_undone;             /* by ROLLBACK TO, or by an error after a savepoint */
    bool is_left_out;           /* of every replay, which could not repeat it and need not */
    bool has_listener;          /* Its notices went to the client. */
    struct arena *arena;        /* for what it keeps */
    struct saved_modes modes;   /* under which it ran */
    struct sql_random *random;  /* at its begin, unless the step before has left it so; or NULL */
    struct sql_random *random_after; /* at its end, if it has moved the generator; or NULL */
    const char *text;           /* what current_query() has said; or NULL */
    struct replay_drawn currval;
    struct draw_log draws;
    const struct last_draw *last_draws; /* of the run that the client has seen */
    const struct settings_image *settings; /* under which it ran */
    struct digest effects; /* its notices, and what it did to COMPARED state (declared.c) */
    struct slice sql;      /* CALL */
    uint64_t savepoint;    /* session_savepoint.id */
    uint64_t command;      /* SAVEPOINT: its number in the transaction that runs now */
    uint64_t snapshot; /* READ COMMITTED: the statement's; 0 = not known */
    struct inner_snapshot *inner; /* inner_snapshots.c: those of its inner statements */
    int inner_count, inner_cap, inner_at;
    struct replay_copy *copy;
    struct deferred_mark deferred;     /* SAVEPOINT */
    int advisory;                      /* SAVEPOINT */
    const struct deferred_mode *deferrals; /* CONSTRAINTS */
    int ndeferrals;
};

struct replay {
    struct arena *arena;
    struct replay_step *first, *last;
    int count;
    int attempts;
    size_t copy_bytes; /* kept of COPY */
    bool is_doubtful;  /* A replay may fail, so moves wait for the transaction: replay_doubt(). */
    bool is_given_up;  /* something of it cannot be run again */
    bool is_running;
    struct settings_image *settings; /* of the newest steps, until a setting changes */
    struct txn_runs *runs;         /* keeps its row locks from run to run; NULL for a single statement */
    bool is_lost;                  /* what is run again has met nobody: it keeps its snapshot */
    uint64_t snapshot;             /* above READ COMMITTED: the transaction's, if it is_lost */
    struct replay_step *under_way; /* the statement that runs for the client now */
    struct replay_step *drawing;   /* the one that nextval() and other effects belong to */
    bool may_differ;               /* It has used the clock or the like: see force_exempt(). */
    struct restore_point start;    /* before the first step */
    struct sql_random random;      /* as the last step has left it */
    struct replay_cursor *cursors; /* that are open */
};

/* ---- what the client has been told (told.c) ---- */

struct told {
    struct digest digest;   /* of the rows that this try gave */
    uint64_t rows;          /* that it gave */
    uint64_t sent;          /* of them the first so many were sent by an earlier try ... */
    struct digest expected; /* ... with this digest */
    bool is_kept;           /* rows are digested: a replay may come */
    bool has_sent;          /* a row, or the begin of a COPY: only a replay can follow */
    bool is_different;      /* run again, it gave other rows than were sent */
};

/* ---- what is run again (again.c) ---- */

enum again {
    AGAIN_NO, /* the client has to hear of it */
    AGAIN_PLAN,
    AGAIN_SAME_TXN,
    AGAIN_NEW_TXN,
    AGAIN_REPLAY,
    AGAIN_COUNT
};

struct attempt_start { /* the session before the first try: what a retry goes back to */
    int settings, deferred_modes;
    struct deferred_mark deferred; /* before the last try */
    struct notify_marks notify;
    uint64_t inner_count; /* session_inner.count */
    uint64_t portals;     /* session.portal_serial */
    uint64_t rows;        /* told.rows */
    struct notices_mark notices;
    const struct inner_context *context;
    struct restore_point point;
    struct saved_modes modes;
    uint64_t draws; /* of the outermost attempt */
    /* Of an inner statement or a fetch, which is only a part of its step: */
    uint64_t step_draws;
    struct digest effects;
    uint64_t advisory_takes;
};

struct session_inner {    /* inner.h */
    int depth;            /* of the inner statements that run now */
    int blocks;           /* with exception handlers, that are open */
    uint64_t count;       /* of all that have run */
    int64_t now_us;       /* statement_timestamp() of their call; or 0 */
    /* The calls of the client's statement, if it has begun a read-only transaction for them. */
    struct routine_uses *read_only_calls;
    bool needs_writable_txn; /* that was wrong, and the statement has to start again */
    bool is_unrepeatable; /* the client's statement has done something that cannot be undone */
    struct inner_context *context; /* of the innermost running code; or NULL */
    struct held_notices notices;
    uint64_t client_portals; /* portal_serial when the client's statement began */
    uint64_t oldest_cursor;  /* the least serial that the innermost attempt has moved; or 0 */
    uint32_t unnamed_cursors;
};

struct attempt { /* of anything that the session runs */
    struct session *s;
    struct attempt *outer;      /* around it, while it runs; or NULL */
    const struct plan *running; /* of the try under way; or NULL */
    /* One try, from where a rung of the ladder has put it. */
    struct status *(*step)(struct fiber *f, struct attempt *a);
    struct status *(*plan_anew)(struct fiber *f, struct attempt *a); /* with AGAIN_PLAN */
    struct plan **plan;    /* with AGAIN_PLAN: the one that is old */
    uint8_t rungs;         /* that it may take: bits of enum again */
    bool is_alone;         /* it is all that its transaction has, and commits it */
    bool is_implicit;      /* and its calls may carry the commit */
    bool is_schema_change; /* others need longer: no second try at once */
    bool is_commit;
    bool is_in_pieces;     /* it is one fetch of a portal */
    bool has_begun;        /* the transaction has marked where its undo begins */
    bool is_inner;         /* it runs inside another statement */
    bool has_entered;      /* and the transaction knows that: txn_inner_begin() */
    int tries;
    int deadlocks;           /* that have ended one of its tries */
    uint64_t lock_waited_ms; /* how long its failed tries have waited for locks */
    int excused_tries; /* not counted, because the metadata had changed */
    uint64_t revision; /* of the metadata, after the last failed try */
    struct progress *progress; /* retry/progress.h; NULL until a try has met a conflict */
    struct attempt_start start;
    struct told told;
    /* Of the outermost attempt: what nextval() has given outside of any replay step. */
    struct draw_log draws;
    struct arena *draws_arena; /* NULL until it is needed */
    bool has_redrawn;          /* A try did not get the values of the one before it. */
};

/* ---- what runs a plan (portals.c) ---- */

enum portal_state { PORTAL_READY, PORTAL_OPEN, PORTAL_DONE, PORTAL_FAILED };

struct kept_rows { /* not told yet */
    struct batch **b;
    int n, cap;
    size_t bytes;
};

struct portal {
    struct attempt run;
    enum portal_state state;
    char *name;
    struct prepared *prepared;     /* or NULL */
    const struct query_text *text; /* of a simple query; or NULL */
    const struct declaration *declaration; /* of a cursor, while DECLARE opens it; or NULL */
    struct plan *plan;
    struct status *(*replan)(struct fiber *f, struct portal *p); /* NULL: it cannot */
    struct arena *arena; /* in which a named one and its parameters lie */
    struct arena *work;  /* of its execution, made anew with each try */
    const struct datum *params;
    int nparams;
    int16_t *formats;
    int nformats;
    struct exec exec;
    struct op *op;
    struct routine_call *procedure; /* of a CALL that has begun; or NULL */
    struct txn_view *view; /* in pieces: hides the transaction's later writes; or NULL */
    uint64_t snapshot;     /* READ COMMITTED, in pieces without a view: of its statement; or 0 */
    struct batch *pending; /* rows fetched, not given */
    int pending_at;
    struct kept_rows kept;
    int64_t checked_rows; /* of those that this try will send after its commit: answer_check() */
    int inner_number; /* inner_snapshots.c: its place in the step, from 1; or 0 */
    struct sink *sink; /* of the call under way; NULL: the rows are passed over */
    bool wants_columns;
    bool is_checked;       /* its plan: parameters, rights, own writes before it */
    bool is_in_pieces;     /* by fetch size or FETCH */
    int64_t most;          /* the row limit of an Execute that Sync follows; or 0 */
    int64_t left;          /* rows that the call under way still wants */
    uint64_t told_now;     /* in pieces: rows of the call under way */
    int64_t read;          /* in pieces: where the client stands */
    struct cursor_row row; /* the row there */
    struct row_watch *watch; /* exec/write/row_trail.h; NULL unless its rows carry keys */
    int64_t position;        /* of a SCROLL cursor that reads on demand: its row, from 1 */
    uint64_t serial;       /* in order of making: ROLLBACK TO closes younger ones */
    uint64_t locked_ahead_at; /* the same counter at its latest fetch, if it locks ahead; else 0 */
    bool is_active;        /* it runs a statement that may close it */
    bool is_running;       /* its operators are computing rows, and may have called a routine */
    bool gives_arguments;  /* of a CALL: the procedure is not run, see call_arguments() */
    bool is_closed;        /* while it was active: freed by who runs it */
    bool is_cursor;        /* made by DECLARE */
    const char *declared;  /* that statement */
    bool is_scroll, is_hold, is_binary;
    struct spool passed; /* of a cursor that may still become SCROLL: all rows so far */
    bool is_held;        /* WITH HOLD, its transaction has committed */
    struct spool spool;  /* what is not read from op: from the beginning if SCROLL, else the rest */
    int64_t at; /* rows of the spool that were read; SCROLL: the row it stands on, from 1 */
    struct datum **cols;      /* of the piece given last */
    int64_t now_us;           /* statement_timestamp() */
    struct replay_step *step; /* NULL = not kept */
    uint64_t explained_ns;    /* observe/auto_explain.h: how long it has run */
    bool is_sampled;          /* and its plan is to be logged if that is too long */
    UT_hash_handle hh;
};

/* ---- txn_state.c ---- */

enum session_state {
    STATE_IDLE,
    STATE_ONE,    /* one statement without a block: its last write may carry the commit */
    STATE_QUERY,  /* several of one Query */
    STATE_PIPE,   /* several before Sync */
    STATE_BLOCK,  /* from BEGIN on */
    STATE_FAILED, /* only its end is accepted, or the return to a savepoint */
    STATE_DOOMED, /* only its end */
    STATE_COUNT
};
enum session_move {
    MOVE_ONE, /* a statement comes outside of a block: ONE, QUERY, PIPE */
    MOVE_QUERY,
    MOVE_PIPE,
    MOVE_BEGIN,
    MOVE_END,    /* of the transaction, however */
    MOVE_RETURN, /* ROLLBACK TO */
    MOVE_ERROR,
    MOVE_LOST, /* the transaction is gone, and could not be run again */
    MOVE_COUNT
};
struct session;
void session_move(struct session *s, enum session_move m);
/* In a block it changes nothing. */
void session_statement_comes(struct session *s, enum session_move m);

enum reserve_reads { RESERVE_AUTO, RESERVE_ON, RESERVE_OFF }; /* sherd.reserve_reads */

enum notices { NOTICES_ALL, NOTICES_WARNINGS, NOTICES_NONE };

struct session_values { /* settings that each statement looks at, as they are meant */
    bool is_known;      /* else they are to be read again */
    bool auto_retry, is_past, is_replica, plain_writes, avoids_inlining;
    bool avoids_pushdown, avoids_indexes, avoids_plan_cache, avoids_batches;
    int postgres_version;
    bool avoids_catalog_shortcuts;
    bool force_retry, force_replay, force_interrupt;
    bool force_generic_plan, force_custom_plan; /* plan_cache_mode */
    bool avoids_kept_blocks, avoids_overload_control;
    bool avoids_leases, avoids_lock_trust, avoids_riding, avoids_deferring, avoids_parallel;
    bool avoids_row_checks;
    bool avoids_passing;
    struct plan_controls controls;
    enum forward_mode forwarding;
    enum sequence_order sequence_order;
    enum session_mobility mobility;
    enum column_cache_mode column_cache;
    uint64_t staleness_ms;         /* sherd.read_staleness */
    enum reserve_reads reserve_reads;
    enum notices notices;          /* client_min_messages */
    struct session_modes defaults; /* of transactions */
    uint64_t slow_us;              /* log_min_duration_statement; UINT64_MAX: off */
    uint64_t explained_us;         /* auto_explain.log_min_duration; likewise */
    unsigned audited;              /* log_statement, as AUDIT_... */
    uint64_t lock_timeout_ms, statement_timeout_ms, transaction_timeout_ms, idle_session_timeout_ms,
        idle_in_transaction_ms;
    uint32_t deadlock_timeout_ms; /* 0: it is not set */
    uint32_t logged_wait_ms;      /* log_lock_waits: how long a wait must last; 0: off */
};

struct session_sequence { /* currval(): restore.c */
    uint64_t id;
    int64_t value;
    bool is_defined;
    bool is_foreign;   /* another node has drawn it */
    uint64_t noted_in; /* the serial of the newest restore point when it last changed */
    UT_hash_handle hh;
};

struct session_activity { /* for observe/ */
    int64_t connected_us;
    int64_t began_us, ended_us; /* of the last statement */
    struct watch *watch;        /* of the innermost statement that runs; or NULL */
    uint64_t query_id, txn_number;
    bool is_txn_audited; /* the audit log is to hear how its transaction ends */
    bool is_txn_notable; /* and that is no routine line */
    bool is_asleep;
    bool awaits_ready;   /* see activity.h */
    bool is_sampled; /* by auto_explain.sample_rate: the client's statement, and those within it */
    const Sherd__V1__SenderView *sender; /* of a replication connection; or NULL */
    char query[1024]; /* how it begins */
};

struct session_answer {   /* answer.h */
    uint64_t commits;     /* It grows with each commit that has had effects. */
    bool is_committed;    /* The latest statement has committed something, and has not failed. */
    bool is_protected;    /* It is still sending its result. */
    bool is_given_up;     /* The connection is ending. */
    struct fiber *masked; /* whose cancel and deadline are put off meanwhile; or NULL */
};

/* Each field needs a row in declared_state.h, for retries, forwarding and moves. */
/* A table whose partitions have only rows within their bounds in this snapshot: moved_rows.h. */
struct checked_bounds {
    uint64_t snapshot, changed_at, table_id;
};
#define CHECKED_BOUNDS_MAX 8

struct session {
    struct seat *seat;
    struct list link;
    struct router *router;
    uint32_t id;
    uint64_t secret;
    char *user, *database, *client;
    const char *login_method; /* see struct session_options */
    char *outside_user;       /* likewise */
    struct session_identity identity;
    struct tls_facts tls; /* of a PostgreSQL client; without a version: none */
    uint32_t database_id;
    uint32_t search_path[SEARCH_PATH_MAX];
    int search_path_count;
    uint64_t search_path_revision;     /* catalog revision it was resolved at */
    uint32_t temp_schema;              /* of its temporary tables; 0 = it has had none */
    bool creates_temporary;            /* search_path begins with pg_temp */
    const struct query_source *source; /* of the CREATE TABLE AS under way; or NULL */
    bool has_on_commit;                /* one of them ends, or is emptied, by a commit */
    struct session_setting *settings;
    struct session_values values;
    struct search_settings search;
    struct type_io io;         /* time zone and formats, and the time of 'now' */
    struct zone zone;          /* that io points at */
    struct sql_random random;  /* of random(); a rollback does not restore it */
    uint64_t stamp_seed;       /* of the last write; it counts up from a random number */
    struct address_book *addresses; /* functions/row_addresses.c; NULL until it is needed */
    struct reference_rows *reference_rows; /* of spatial_ref_sys; likewise */
    struct encoding *encoding; /* of its client; NULL: UTF-8 */
    const char *encoding_name;
    struct setting_undo *undo;
    int undo_count, undo_cap;
    struct prepared *prepared;
    struct portal *portals;
    const struct portal *sending; /* the one whose rows are being written; or NULL */
    uint64_t portal_serial;
    struct session_sequence *sequences;
    uint64_t last_sequence; /* lastval() */
    struct sequence_runs sequence_runs;

    struct session_advisory advisory;
    struct session_notify notify;
    struct descriptors descriptors; /* of large objects */
    struct slot *slots;             /* the replication slots that it holds */
    struct session_events events;
    struct session_activity activity;
    struct status *ended; /* what its client has been told; NULL: it has not ended */

    struct txn *txn;
    struct schema_txn *schema; /* schema changes of txn; NULL: none */
    struct early_locks early_locks;
    struct catalog_snapshot snapshot;
    struct deferred deferred;  /* constraints that txn still has to keep */
    struct transition_tables *transitions; /* of the innermost running function: router/trigger.h */
    const struct event_trigger_data *event_trigger; /* of the innermost one that runs; or NULL */
    bool fires_no_triggers;                         /* as in struct plan_env */
    struct attempt *attempt;                        /* the innermost one that runs; or NULL */
    int trigger_depth;                     /* pg_trigger_depth() */
    enum session_state state;
    bool expects_sync;          /* after the next Execute */
    struct session_modes modes; /* of the block, or of several statements before their commit */
    struct txn_conflict conflict; /* conflict_report.h */
    bool has_modes;             /* the transaction has begun to have them */
    uint64_t imported_snapshot; /* of the transaction that is being made; 0 = its own */
    uint64_t mark_moment;       /* past_mark_moment() of its transaction */
    uint64_t exported_snapshot; /* the oldest that this transaction has exported; 0 = none */
    bool block_has_query;       /* SET TRANSACTION must come before any query */
    int64_t txn_now_us;         /* now(): of its first message; 0 = none came yet */
    struct xid *xid;            /* txid_current(); NULL = nobody has asked yet */
    struct known_snapshot *xid_snapshot; /* pg_current_snapshot(); likewise */
    bool has_txn_number;        /* somebody has asked in this run of the transaction */
    uint64_t statement_ns;      /* when the last statement began */
    uint64_t txn_since_ns;      /* 0 = no transaction: for transaction_timeout */
    struct session_savepoint *savepoints;
    int savepoint_count;
    uint64_t savepoint_serial;
    struct session_inner inner;
    struct routine_frame *frame; /* of the innermost running routine; or NULL */
    const struct seal *seal;     /* of a private session (sealed.h); or NULL */
    const struct eval_ctx *seal_caller; /* that such a session is working for */
    struct replay replay;
    uint64_t restore_serial; /* of the newest restore point */
    struct forced_conflicts forced;
    struct forced_interrupt *forced_interrupt; /* force_interrupt.h; or NULL */
    struct session_answer answer;
    struct admission_place place;
    struct tenant *tenant; /* tenant/tenant.h; NULL in a private session */
    struct session_forward forward;

    struct fiber *running;       /* what a cancel ends */
    uint64_t outer_deadline;     /* of the front end's call, kept during a statement */
    uint64_t statement_deadline; /* by statement_timeout; 0 = none */
    bool txn_ends_first;         /* the deadline that holds now is transaction_timeout's */
    struct arena *bind_arena;
    struct account *account; /* of all that it uses: work.c */
    struct slice text;       /* of the statement under way, for the log; borrowed */
    uint64_t function_calls; /* of session_function() */
    char shown_number[12];   /* session_setting() of a value of the configuration */
    char ddl_tag[40];        /* "SELECT 5" of CREATE TABLE AS */
    bool is_lost;            /* a defect has ended it */
    bool refuses_routines;   /* It plans a statement of another role, for the console. */
    void (*on_lost)(struct fiber *f, void *ctx, struct status *st);
    void *lost_ctx;
    struct sink *sink;                      /* of the call under way: notices go there */
    struct told *told;                      /* of what runs; NULL: nothing that could run again */
    const struct plan_variables *variables; /* while an inner statement is planned */
    struct suspect *suspect;                /* retry/blocked.c; NULL before the first statement */
    uint64_t staleness_floor; /* sherd.read_staleness reads no further back: past_rights.h */
    struct checked_bounds checked_bounds[CHECKED_BOUNDS_MAX]; /* the newest first */
    struct buf discarded_temp; /* The uint32_t ids of the schemas that this transaction has discarded. */
};

static inline const struct session_hooks *session_hooks(const struct session *s)
{
    return s->router->session_hooks;
}

static inline bool session_is_guest(const struct session *s)
{
    return s->forward.guest != NULL;
}

static inline struct saved_modes modes_save(const struct session *s)
{
    return (struct saved_modes){s->modes, s->has_modes, s->block_has_query};
}

static inline void modes_restore(struct session *s, const struct saved_modes *saved)
{
    s->modes = saved->modes;
    s->has_modes = saved->has_modes;
    s->block_has_query = saved->block_has_query;
}

void session_work_init(struct session *s); /* work.c */
/* The last step of session_close(). It does not park. */
void session_free(struct session *s);

/* ---- plan_cache.c ---- */
/* The plan of statement i of the text, from the cache or made now; *parsed is parsed when that is
 * needed and it is NULL (the caller owns it). An error is that of a catalog as new as the call. */
struct status *session_plan(struct fiber *f, struct session *s, struct slice sql,
                            struct parsed **parsed, int i, const type_oid *types, int ntypes,
                            struct plan **out) STATUS_MUST_CHECK;
/* Those arguments, and the formats that the plan has to keep. */
struct plan_request {
    struct slice sql; /* empty: the plan is not cached */
    struct parsed **parsed;
    int index;
    const type_oid *types;
    int ntypes;
    struct kept_formats kept;
};
struct status *session_plan_for(struct fiber *f, struct session *s, const struct plan_request *q,
                                struct plan **out) STATUS_MUST_CHECK;
/* The same in this catalog, however old it is. It never waits for the metadata group. */
struct status *session_plan_in(struct fiber *f, struct session *s, struct catalog *c,
                               const struct plan_request *q, struct lookups *lookups,
                               struct plan **out) STATUS_MUST_CHECK;

/* ---- uses.c ---- */
struct lock_wish {
    const struct plan_dep *deps;
    int ndeps;
    bool is_lone_query; /* It will probably be all that its transaction has. */
};
/* Locks the tables of a statement that is being analyzed, until the transaction ends. It waits for the
 * schema changes that are in the way, so the caller has to look at the catalog again. */
struct status *session_lock_ahead(struct fiber *f, struct session *s,
                                  struct lock_wish wish) STATUS_MUST_CHECK;
/* The same for a plan. *out_is_same is false if it has to be made again. */
struct status *session_lock_plan(struct fiber *f, struct session *s, const struct plan *p,
                                 bool is_lone_query, bool *out_is_same) STATUS_MUST_CHECK;
/* What the running statement's failed tries have left of lock_timeout, or 0 if that is not set. */
uint64_t session_lock_timeout_ms(struct session *s);

/* ---- session.c ---- */
/* NULL as long as it has not ended. */
struct status *session_ended(const struct session *s) STATUS_MUST_CHECK;
/* 'now' in literals is now(); others that run on the thread set theirs. */
void session_tell_now(struct session *s);
/* Before the first statement of a transaction of several makes it: waits for admission. */
struct status *session_admit(struct fiber *f, struct session *s) STATUS_MUST_CHECK;
/* Rolls back a transaction that is no block, and everything in the session that belongs to it. */
void session_abort_implicit(struct fiber *f, struct session *s);
void session_drop_txn(struct fiber *f, struct session *s);
uint64_t session_txn_deadline(struct session *s);
/* BEGIN's options, SET TRANSACTION. */
struct status *session_apply_modes(struct session *s, size_t n, void *options) STATUS_MUST_CHECK;
static inline bool session_in_block(const struct session *s)
{
    return s->state >= STATE_BLOCK;
}
static inline bool session_is_failed(const struct session *s)
{
    return s->state >= STATE_FAILED;
}
/* In a block, or between the statements of one query. */
static inline bool session_in_txn(const struct session *s)
{
    return session_in_block(s) || s->state == STATE_QUERY;
}

/* ---- settings.c ---- */
void settings_init(struct session *s);
/* Once, at the start: the value of a setting that nobody can change. */
void settings_fix(struct session *s, const char *name, struct setting_value value);
/* After settings_fix() with the values of another node's session. Fails if this node lacks its time zone. */
struct status *settings_read_all(struct session *s) STATUS_MUST_CHECK;
void settings_deinit(struct session *s);
void settings_txn_end(struct session *s, bool committed);
struct status *settings_set_config(struct session *s, struct slice name, struct slice value,
                                   bool is_local) STATUS_MUST_CHECK;
void settings_undo_to(struct session *s, int undo_count); /* ROLLBACK TO */
/* The SET clause of a routine, as "name=value". settings_pop() ends all that were pushed on the list. */
struct saved_settings;
struct status *settings_push(struct session *s, struct arena *a, const char *setting,
                             struct saved_settings **io_list) STATUS_MUST_CHECK;
void settings_pop(struct session *s, struct saved_settings *list);
/* For a replay. Restoring tells the client nothing, and is not logged for undo. */
void settings_save(struct session *s, struct arena *a, struct settings_image *out);
void settings_restore(struct session *s, const struct settings_image *image);
struct status *settings_statement(struct fiber *f, struct session *s, const void *node,
                                  struct sink *sink) STATUS_MUST_CHECK;
/* By the session, its connection or a stored setting, even if to the default. */
bool settings_is_set(struct session *s, const char *name);
const struct session_values *settings_values(struct session *s);
bool settings_parse_ms(const char *text, uint64_t *out); /* "250", "5s", "1min" */
bool settings_parse_isolation(struct slice text, enum txn_isolation *out);
bool settings_is_uncommitted(const char *level);
const char *settings_isolation_name(enum txn_isolation i, bool is_uncommitted);

/* ---- show.c ---- */
int show_columns(const void *node, struct plan_column out[SHOW_COLUMNS_MAX]); /* how many */
struct status *show_statement(struct fiber *f, struct session *s, const void *node,
                              struct sink *sink) STATUS_MUST_CHECK;

/* ---- user_types.c: struct type_names for users' types ---- */
bool user_type_put(struct session *s, type_oid type, int64_t id, struct buf *out);
struct status *user_type_find(struct session *s, type_oid type, struct slice name,
                              int64_t *out) STATUS_MUST_CHECK;
/* Stored code keeps the values of a held cursor, and only the present catalog describes them there. */
struct status *user_types_of_cursor_exist(struct session *s,
                                          const struct portal *p) STATUS_MUST_CHECK;
int user_type_fields(void *ctx, type_oid type, struct arena *a, const struct type_field **out);
struct status *user_type_judge(void *ctx, const struct type_field *field,
                               const struct datum *value) STATUS_MUST_CHECK;
int user_type_labels(void *ctx, type_oid type, struct arena *a, const int64_t **out);

/* ---- functions.c ---- */
/* After a schema change: the transaction takes over the position of each sequence whose increment or
 * bounds it has changed, so that its own nextval() follows them. */
struct status *sequences_take_altered(struct fiber *f, struct session *s) STATUS_MUST_CHECK;

/* ---- signals.c ---- */
struct status *signal_function(struct session *s, const struct func_def *fn,
                               const struct datum *args, int nargs, struct datum *out,
                               bool *out_known) STATUS_MUST_CHECK;

/* ---- snapshot.c ---- */
struct status *snapshot_import(struct fiber *f, struct session *s,
                               const char *name) STATUS_MUST_CHECK;

/* ---- past.c ---- */
/* Is it a value of sherd.as_of? */
struct status *past_check(const char *value) STATUS_MUST_CHECK;
/* What sherd.as_of and sherd.read_staleness say for a transaction that begins. */
struct status *past_choose(struct session *s, struct txn_options *o) STATUS_MUST_CHECK;
/* 42501 if the transaction reads the past, and the session or one of the plan's tables forbids it. */
struct status *past_may_read(struct session *s, const struct plan *p) STATUS_MUST_CHECK;
/* uses.c: before the transaction does anything with the plan: what is undone from here on is this
 * statement (txn_statement_begin()). Waits for the schema changes of others that have its tables.
 * MOVED: it is not of the newest catalog: to be planned again. */
struct status *session_statement_begin(struct fiber *f, struct session *s,
                                       const struct plan *p) STATUS_MUST_CHECK;
/* After the statement's begin. One of the plan's tables had another form at the time that is read:
 * 0A000, CONFLICT for the snapshot of an ordinary transaction. */
struct status *past_check_plan(struct session *s, const struct plan *p) STATUS_MUST_CHECK;

/* ---- told.c ---- */
void told_try(struct told *t); /* a try begins */
/* Gives the sink (may be NULL) what it does not know. */
struct status *told_rows(struct fiber *f, struct told *t, struct sink *sink,
                         const struct batch *b) STATUS_MUST_CHECK;
/* The try has given all: fewer rows than were sent are others. */
struct status *told_end(struct told *t) STATUS_MUST_CHECK;
void digest_status(struct digest *d, const struct status *st);
void digest_notice(struct digest *d, const struct status *st, const char *severity);
void digest_row(struct digest *d, const struct batch *b, int row);
void digest_text(struct digest *d, const char *text);
void digest_bytes(struct digest *d, struct slice bytes);
bool digest_eq(const struct digest *a, const struct digest *b);

/* ---- again.c ---- */
/* Tries until it is done, or the client has to hear why not. */
struct status *again_run(struct fiber *f, struct attempt *a) STATUS_MUST_CHECK;
/* At the begin of each try: its transaction, its place in it. plan NULL: it has none. */
struct status *attempt_begin(struct fiber *f, struct attempt *a, const struct plan *plan,
                             bool read_only, struct replay_step *step) STATUS_MUST_CHECK;
/* The part of attempt_begin() that needs no transaction. */
void attempt_try(struct attempt *a, struct replay_step *step);
/* The client's running statement. There must be one. */
struct attempt *again_outermost(const struct session *s);
/* Whether a rung above `after` would resolve a conflict that was only made up (force.h). */
bool again_is_certain(const struct attempt *a, enum again after);
/* Neither the client's statement that runs now nor its transaction may run again. */
void again_forbid(struct session *s);
/* A try is about to give rows or to end. A workspace that it has lost must come to light now, while the
 * client has seen nothing that a replay cannot repeat. is_last is for force_point(). */
struct status *again_before_result(struct fiber *f, struct session *s, bool is_last) STATUS_MUST_CHECK;
/* nextval() reuses the values of earlier runs, and records new ones. `revision` is that of the sequence's
 * descriptor. After setval(), the values that are left are discarded. */
bool again_reuse_value(struct session *s, uint64_t sequence, uint64_t revision, int64_t *out);
void again_keep_value(struct session *s, uint64_t sequence, uint64_t revision, int64_t value);
void again_discard_values(struct session *s, uint64_t sequence);
/* Before a cursor is moved or closed, which no retry can take back. */
void again_use_cursor(struct session *s, const struct portal *p);

/* ---- execute.c ---- */
/* Turns a MOVED that comes too late for a new plan into the conflict that is told. Consumes st. */
struct status *execute_changed_table(struct status *st);
void execute_tag(const struct plan *p, uint64_t affected, uint64_t sent, char *out, size_t size);
void execute_digest(struct digest *d, const struct plan *plan, uint64_t affected);
struct status *execute_may_write(struct session *s, const struct plan *p) STATUS_MUST_CHECK;
bool execute_ends_block(const struct parsed *p, int i);
void execute_enter(struct fiber *f, struct session *s, struct sink *sink);
/* What the session runs now, as others see it. */
void execute_shows(struct session *s, const void *sql, size_t len);
/* A transaction of the running statement begins: so does its transaction_timeout. */
void execute_txn_begins(struct session *s);
struct status *execute_leave(struct fiber *f, struct session *s,
                             struct status *st) STATUS_MUST_CHECK;
/* A schema change in the session's transaction. */
struct status *execute_schema_change(struct fiber *f, struct session *s, const struct parsed *p,
                                     int i, bool is_alone, const char **out_tag) STATUS_MUST_CHECK;
/* CREATE TABLE AS, as a whole statement. */
struct status *execute_ddl_with(struct fiber *f, struct session *s, struct parsed *p, int i,
                                const struct query_source *source,
                                struct sink *sink) STATUS_MUST_CHECK;
/* bound: the portal that it is run for, with its parameters; NULL: a simple query. */
struct status *execute_statement(struct fiber *f, struct session *s, struct slice sql,
                                 struct parsed *p, int i, const struct portal *bound,
                                 struct sink *sink) STATUS_MUST_CHECK;
struct status *send_text_row(struct fiber *f, struct sink *sink, const char *column,
                             const char *value) STATUS_MUST_CHECK;

/* ---- statement.c ---- */
void prepared_unref(struct prepared *p);
/* Whether preparing its text again now, as on another loop or node, would give the same statement. */
bool prepared_means_the_same(const struct session *s, const struct prepared *p);
/* What a new plan of it needs for the same constants. It is valid while the statement keeps its plan. */
struct kept_formats prepared_formats(struct session *s, const struct prepared *p);
/* For a new plan of it, which is valid as long. */
struct plan_request prepared_request(struct session *s, struct prepared *p);
/* FETCH and EXECUTE take the columns of the cursor or the statement that has their name now. */
void prepared_follow_source(struct session *s, struct prepared *p);
/* The plan tells the types of all parameters. */
void prepared_take_params(struct prepared *p, const struct plan *plan);
/* Makes or renews its plan. */
struct status *prepared_plan(struct fiber *f, struct session *s,
                             struct prepared *p) STATUS_MUST_CHECK;
/* Replaces its plan or stub, if the columns are the same. It takes the reference in any case. */
struct status *prepared_take_plan(struct prepared *p, struct plan *plan) STATUS_MUST_CHECK;
struct status *prepared_replan(struct fiber *f, struct portal *p) STATUS_MUST_CHECK;
struct status *prepare_statement(struct fiber *f, struct session *s, struct parsed *p, int i,
                                 struct sink *sink) STATUS_MUST_CHECK;
struct status *execute_prepared(struct fiber *f, struct session *s, struct parsed *p, int i,
                                struct sink *sink) STATUS_MUST_CHECK;

/* ---- portals.c ---- */
/* In the caller's memory. Takes the plan; the parameters are borrowed. */
void portal_init(struct portal *p, struct session *s, struct plan *plan, const struct datum *params,
                 int nparams);
void portal_deinit(struct portal *p);
/* It neither writes nor locks, by itself or by its calls. */
bool portal_only_reads(const struct plan *plan);
/* The next max_rows rows; -1: all at once, which is how most statements run. */
struct status *portal_run(struct fiber *f, struct portal *p, int64_t max_rows,
                          struct sink *sink) STATUS_MUST_CHECK;
/* All at once, then its tag; deinits it. */
struct status *portal_run_all(struct fiber *f, struct portal *p,
                              struct sink *sink) STATUS_MUST_CHECK;
/* Rows first..first+n-1 of b; cols has room for b->ncols. */
struct batch batch_part(const struct batch *b, int first, int n, struct datum **cols);
void portal_free(struct session *s, struct portal *p); /* a named one */
/* Takes the plan; copies its parameters. */
struct portal *portal_declare(struct session *s, struct slice name, struct plan *plan,
                              const struct datum *params);
void portals_free_all(struct session *s);      /* held ones too */
void session_close_portals(struct session *s); /* all but those that are held */
/* Reads what is left into memory. */
struct status *portal_spool(struct fiber *f, struct portal *p) STATUS_MUST_CHECK;
/* Before a schema change: open cursors are read to their end, as their tables may go. */
struct status *portals_settle(struct fiber *f, struct session *s) STATUS_MUST_CHECK;
/* Before a write: the same for those that have no read view, so that they do not see it. */
struct status *portals_settle_for_write(struct fiber *f, struct session *s) STATUS_MUST_CHECK;
/* Before a commit: WITH HOLD is read to its end, the others are closed. */
struct status *portals_before_commit(struct fiber *f, struct session *s) STATUS_MUST_CHECK;
/* After it, or after the transaction was given up. */
void portals_txn_ended(struct session *s, bool committed);
/* ROLLBACK TO: closes those made after the savepoint. */
void portals_rollback_to(struct session *s, uint64_t serial);
/* Runs a step again without telling; leaves what it gives in x->result. */
struct status *portal_replay(struct fiber *f, struct session *s,
                             struct replay_step *x) STATUS_MUST_CHECK;
/* The same for a step of a portal that is read in pieces. */
struct status *portal_read_again(struct fiber *f, struct portal *p,
                                 struct replay_step *x) STATUS_MUST_CHECK;

/* ---- replay.c ---- */
#define IDLE_ARENA_BYTES 65536
/* Keeps a statement that is about to run. NULL: not kept, the transaction is not replayed. */
struct replay_step *replay_plan(struct session *s, struct plan *plan, const struct datum *params,
                                int nparams, int64_t now_us);
/* The same for a fetch. It continues the portal's previous step if nothing has come between. */
struct replay_step *replay_fetch(struct session *s, struct replay_step *previous);
/* The same for a use of currval() that belongs to no statement's step. */
void replay_currval(struct session *s, enum replay_kind kind, uint64_t sequence, int64_t value);
/* The same for a COPY FROM. Its data is added as it comes; false: too much, it is not kept. */
struct replay_step *replay_copy(struct session *s, struct slice sql, int64_t now_us);
bool replay_copy_data(struct session *s, struct replay_step *x, struct slice piece);
/* The same for a statement that runs code (inner.h). */
struct replay_step *replay_call(struct session *s, struct slice sql, int64_t now_us);
/* Before a setting changes: the steps so far keep the values under which they ran. */
void replay_keep_settings(struct session *s);
void replay_notice(struct session *s, const struct status *st, const char *severity);
/* For current_query(): keeps the text in the running step, and gives it back in a replay. */
struct status *replay_statement_text(struct session *s, struct slice *io_text) STATUS_MUST_CHECK;
void replay_savepoint(struct session *s, enum replay_kind kind, uint64_t id);
/* The steps behind the savepoint are about to be undone. */
void replay_undoes(struct session *s, uint64_t id);
struct replay_step *replay_constraints(struct session *s, const struct deferred_mode *modes, int n);
/* The statement ended with st, which the client hears. */
void replay_failed(struct session *s, struct replay_step *x, const struct status *st);
void replay_forget_last(struct session *s); /* the step added last has not run */
/* For a run that begins. NULL if the statement is all that its transaction has. */
struct txn_runs *replay_runs(struct session *s);
/* Until the client's statement ends, a run that fails leaves its row locks behind. */
void replay_may_follow(struct session *s);
void replay_clear(struct session *s);       /* the transaction has ended */
void replay_deinit(struct session *s);
/* A statement has run: its snapshot. And before it runs again: it may be the one to be used. x
 * NULL: not kept. */
void replay_note_snapshot(struct session *s, struct replay_step *x);
void replay_use_snapshot(struct session *s, struct replay_step *x);
/* nextval(): before each run of a step; then values drawn before come again. x NULL: not kept. */
void replay_rewind(struct session *s, struct replay_step *x);
void replay_statement_ends(struct session *s);
/* The running statement uses something that a second run may find changed, such as the clock. Splits,
 * merges and planned moves then wait for its transaction. */
void replay_doubt(struct session *s);
bool replay_is_possible(struct session *s, const struct status *cause);
/* It is possible, and gives the same unless another session has changed something. */
bool replay_is_certain(struct session *s);
/* Before replay_run(), if it is known of the transaction, which is gone, that it was lost. */
void replay_lost(struct session *s, enum txn_isolation isolation, uint64_t snapshot);
/* After a conflict: rolls back and runs all kept steps but the one under way again. NULL: the new
 * transaction stands where the old one stood, cause is freed. Else what the client is to hear
 * (cause, or a cancel), and the transaction is gone. */
struct status *replay_run(struct fiber *f, struct session *s,
                          struct status *cause) STATUS_MUST_CHECK;
struct status *replay_differs(void);

/* ---- constraints.c ---- */
/* What is left to judge of deferrable constraints. */
struct status *session_judge(struct fiber *f, struct session *s,
                             enum deferred_when when) STATUS_MUST_CHECK;
struct status *constraints_statement(struct fiber *f, struct session *s, const void *node,
                                     struct sink *sink) STATUS_MUST_CHECK;
/* SET CONSTRAINTS, in a replay. */
struct status *constraints_again(struct fiber *f, struct session *s,
                                 struct replay_step *x) STATUS_MUST_CHECK;

/* ---- temporary.c ---- */
/* Drops its temporary tables. */
void temporary_forget(struct session *s);
/* DISCARD TEMP. A transaction that cannot write only hides the temporary schema, and its commit drops that. */
struct status *temporary_discard(struct fiber *f, struct session *s) STATUS_MUST_CHECK;
/* Undoes the discards since discarded_temp had this length. */
void temporary_undo_to(struct session *s, size_t length);
void temporary_txn_end(struct session *s, bool committed);
/* ON COMMIT DROP and DELETE ROWS. */
struct status *temporary_before_commit(struct fiber *f, struct session *s) STATUS_MUST_CHECK;

/* ---- cursors.c ---- */
/* The portal gives these rows, and has `passed`. */
struct status *cursor_passes(struct fiber *f, struct portal *p,
                             const struct batch *b) STATUS_MUST_CHECK;
struct status *cursor_statement(struct fiber *f, struct session *s, struct parsed *p, int i,
                                const struct portal *bound, struct sink *sink) STATUS_MUST_CHECK;
/* DECLARE with parameters: their types. */
struct status *cursor_params(struct fiber *f, struct session *s,
                             struct prepared *p) STATUS_MUST_CHECK;
/* The plan whose columns a FETCH will give, with a reference; NULL: it gives none, or not known. */
struct plan *cursor_fetch_plan(struct session *s, const void *node);

/* ---- copy.c ---- */
struct status *copy_statement(struct fiber *f, struct session *s, struct parsed *p, int i,
                              struct sink *sink) STATUS_MUST_CHECK;
/* Runs a COPY FROM again with the data that was kept; leaves its digest in x->result. */
struct status *copy_again(struct fiber *f, struct session *s,
                          struct replay_step *x) STATUS_MUST_CHECK;

#endif
