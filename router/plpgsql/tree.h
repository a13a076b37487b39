/* A body of PL/pgSQL as it was read. All of it lies in one arena. */
#ifndef ROUTER_PLPGSQL_TREE_H
#define ROUTER_PLPGSQL_TREE_H

#include "analyze/analyze.h"

enum { PL_SLOT_FOUND, PL_DEPTH_MAX = 64, PL_VARIABLES_MAX = 1000 };

struct pl_variable {
    const struct pl_variable *outer; /* declared before it, and visible where it is */
    const char *name;
    int slot;
    const PgQuery__TypeName *type; /* NULL: that of what it is given */
    bool is_record, is_constant, not_null;
};

/* A statement of SQL; an expression is a SELECT. */
struct pl_sql {
    struct parsed *parsed;
    struct slice cache_key; /* its text, and which names in it are variables */
    int nuses;              /* of variables: each is a parameter */
    const PgQuery__ColumnRef **names;
    const struct pl_variable **uses;
    const char *option; /* of RAISE ... USING */
    struct pl_sql *next;
};

struct pl_target {
    const struct pl_variable *variable;
    struct pl_target *next;
};

struct pl_condition {
    const char *sqlstate; /* NULL: OTHERS */
    struct pl_condition *next;
};

/* An arm of IF, or a handler of a block. */
struct pl_branch {
    struct pl_sql *test; /* NULL: ELSE */
    struct pl_condition *conditions;
    struct pl_statement *body;
    struct pl_branch *next;
};

enum pl_kind {
    PL_NULL,
    PL_BLOCK,     /* declarations, body, branches; targets: SQLSTATE and SQLERRM */
    PL_ASSIGN,    /* targets := sql, or NULL without one */
    PL_IF,        /* branches */
    PL_WHILE,     /* [sql], body */
    PL_FOR_RANGE, /* targets, arguments: from, to, [step]; body */
    PL_FOR_ROWS,  /* targets, a query as PL_SQL has it, body */
    PL_FOREACH,   /* targets, sql: an array; body */
    PL_EXIT,      /* [sql] */
    PL_CONTINUE,
    PL_RETURN,
    PL_RAISE,  /* level, [sqlstate], [sql: the format], arguments, options; no level: again */
    PL_ASSERT, /* sql, [arguments: the message] */
    PL_SQL,    /* sql, [targets]; is_dynamic: sql gives the text, arguments are its parameters */
    PL_PERFORM,
    PL_ROW_COUNT, /* targets */
    PL_COMMIT,
};

struct pl_statement {
    enum pl_kind kind;
    int line;
    struct pl_sql *sql, *arguments, *options;
    struct pl_target *targets;
    struct pl_statement *declarations, *body;
    struct pl_branch *branches;
    const char *level, *sqlstate, *condition;
    bool is_dynamic, is_strict, is_reverse;
    struct pl_statement *next;
};

/* parse.c */
struct status *pl_parse(struct fiber *f, struct arena *a, const char *text,
                        struct pl_statement **out, int *out_slots) STATUS_MUST_CHECK;

/* conditions.c */
bool pl_is_sqlstate(const char *text);
struct status *pl_condition_named(const char *name, const char **out_sqlstate) STATUS_MUST_CHECK;
bool pl_catches(const struct pl_condition *list, const struct status *error);

#endif
