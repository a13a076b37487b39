/*
 * A program: the body of a routine or of a DO block, compiled for one set of argument types.
 *
 * It is a flat list of instructions over numbered *slots*, one for each variable. All names of
 * variables are resolved. The SQL in it is parsed but not planned: each piece is a *site*, which
 * gets its plans when it is first reached (frame.h). Sessions share a program, and change nothing of
 * it but those plans.
 *
 * FOR loops and blocks with handlers have state while they run. These states form a stack, the
 * *nest*. Each has a *depth*, which is the number of blocks and FOR loops around it.
 */
#ifndef ROUTER_PLPGSQL_PROGRAM_H
#define ROUTER_PLPGSQL_PROGRAM_H

#include "analyze/routine/variable.h"
#include "catalog/routine.h"

enum { PL_DEPTH_MAX = 200, PL_VARIABLES_MAX = 10000 };

/* ---- variables ---- */

struct pl_type {
    type_oid oid; /* of a domain, the type below it */
    int32_t typmod;
    type_oid domain;    /* or 0 */
    uint32_t collation; /* 0: that of the type */
};

static inline struct pl_type pl_type_of(type_oid oid)
{
    return (struct pl_type){.oid = oid, .typmod = -1};
}

static inline struct pl_type pl_type_of_field(const struct type_field *field)
{
    return (struct pl_type){.oid = field->type, .typmod = field->typmod, .domain = field->domain};
}

static inline bool pl_type_is(const struct pl_type *x, const struct pl_type *y)
{
    return x->oid == y->oid && x->typmod == y->typmod && x->domain == y->domain &&
           x->collation == y->collation;
}

struct pl_variable {
    const char *name;
    int slot;
    struct pl_type type;
    bool is_constant, not_null;
    bool is_used;                   /* the body names it */
    bool is_case;                   /* the value of a CASE statement: a record of one field */
    const struct pl_cursor *cursor; /* of a bound cursor */
};

static inline bool pl_is_record(const struct pl_variable *v)
{
    return type_is_record(v->type.oid);
}

struct pl_cursor {
    struct pl_site *query;
    int narguments;
    struct pl_variable **arguments;
    unsigned options; /* INNER_CURSOR_... */
};

/* A variable, or a field of a record. */
struct pl_place {
    struct pl_variable *variable;
    const char *field; /* or NULL */
};

struct pl_targets {
    int n;
    struct pl_place *v;
};

/* The variables of a trigger function, in the order of their slots. */
enum pl_trigger_variable {
    PL_NEW,
    PL_OLD,
    PL_TG_NAME,
    PL_TG_WHEN,
    PL_TG_LEVEL,
    PL_TG_OP,
    PL_TG_RELID,
    PL_TG_RELNAME,
    PL_TG_TABLE_NAME,
    PL_TG_TABLE_SCHEMA,
    PL_TG_NARGS,
    PL_TG_ARGV,
    /* These have no names. They hold the system columns of NEW and OLD, in that order. */
    PL_NEW_XMIN,
    PL_OLD_XMIN,
    PL_NEW_VERSION,
    PL_OLD_VERSION,
    PL_NEW_HIDDEN_KEY,
    PL_OLD_HIDDEN_KEY,
    PL_TRIGGER_VARIABLES
};
enum { PL_TG_EVENT, PL_TG_TAG };

/* ---- SQL ---- */

/* A node of the parse tree that names a variable. */
struct pl_use {
    const ProtobufCMessage *node;
    struct pl_place place; /* no variable: $n with a number that is too high */
    bool is_star;          /* r.* */
};

enum pl_form { PL_STATEMENT, PL_EXPRESSION, PL_ASSIGNMENT };

/* One statement or expression of SQL. An expression is parsed as a SELECT. */
struct pl_site {
    const char *text; /* as CONTEXT shows it */
    enum pl_form form;
    struct parsed *parsed;
    int shift; /* a position in the parsed text plus this is the position in `text` */
    int nuses;
    struct pl_use *uses; /* sorted by the address of the node */
    bool is_cursor;

    /* The only result column of the SELECT has been replaced by `marker`, for which the variable
     * hook analyzes `value` and converts it. Both are NULL if there is no such column. */
    const PgQuery__Node *value;
    const ProtobufCMessage *marker;
    bool is_bare;           /* the SELECT has no other clause */
    type_oid wanted;        /* the type to convert to; or 0 */
    struct pl_place target; /* or else the place whose type it is; may have no variable */
    const PgQuery__AIndirection *part; /* the subscripts and fields behind the target; or NULL */

    const struct pl_type *from, *to; /* instead of all that: it converts pl_frame.operand */

    struct pl_binding *bindings; /* the most recently used first */
    struct pl_site *next;        /* in a list of arguments */
    struct pl_site *older;       /* in the list of all sites of the program */
};

/* A query that is written out, or given as a string with EXECUTE. */
struct pl_query {
    struct pl_site *sql; /* if is_dynamic, the expression that gives the string */
    struct pl_site *using;
    bool is_dynamic;
};

/* ---- instructions ---- */

enum pl_op {
    PL_CLEAR,       /* variable: makes it NULL */
    PL_ASSIGN,      /* sql, which knows its target */
    PL_JUMP,        /* jump */
    PL_JUMP_UNLESS, /* sql, jump */
    PL_LEAVE,       /* depth, jump: ends the states from that depth on, then jumps */
    PL_CASE_VALUE,  /* sql, variable */
    PL_CASE_MISSED,
    PL_TRY, /* handlers, variable (SQLSTATE, with SQLERRM in the next slot) */

    /* Each loop is an OPEN, which jumps to its NEXT, then the body, then the NEXT. That jumps to
     * the body, or ends the loop. */
    PL_RANGE_OPEN, /* sql: a list of from, to and perhaps the step; is_reverse */
    PL_RANGE_NEXT, /* variable */
    PL_ROWS_OPEN,  /* query, targets; variable, if it is over a bound cursor */
    PL_ROWS_NEXT,  /* targets */
    PL_ARRAY_OPEN, /* sql, targets, count: the dimensions of a slice */
    PL_ARRAY_NEXT, /* targets */

    PL_RETURN,       /* sql or none */
    PL_RETURN_NEXT,  /* sql or none */
    PL_RETURN_QUERY, /* query */
    PL_END,          /* the end of the body was reached */
    PL_RAISE,        /* raise; none: the handled error again */
    PL_ASSERT,       /* sql: a list of the condition and perhaps the message */
    PL_DIAGNOSTICS,  /* targets, count: enum pl_item; is_stacked */
    PL_SQL,          /* query, targets, is_strict */
    PL_PERFORM,      /* query */
    PL_CALL,         /* query: CALL or DO */
    PL_OPEN,         /* variable, query, count: INNER_CURSOR_... */
    PL_FETCH,        /* variable, targets (none for MOVE), direction, count or sql */
    PL_CLOSE,        /* variable */
    PL_COMMIT,       /* chains */
    PL_ROLLBACK,     /* chains */
};

enum pl_item {
    PL_ITEM_ROW_COUNT,
    PL_ITEM_CONTEXT,
    PL_ITEM_ERROR_CONTEXT,
    PL_ITEM_SQLSTATE,
    /* These are also the options of RAISE. */
    PL_ITEM_MESSAGE,
    PL_ITEM_DETAIL,
    PL_ITEM_HINT,
    PL_ITEM_COLUMN,
    PL_ITEM_CONSTRAINT,
    PL_ITEM_DATATYPE,
    PL_ITEM_TABLE,
    PL_ITEM_SCHEMA,
    PL_ITEMS
};

struct pl_option {
    enum pl_item item;
    const char *name;
    struct pl_site *value;
    struct pl_option *next;
};

struct pl_raise {
    const char *level; /* a severity, or "EXCEPTION" */
    const char *sqlstate, *condition, *format;
    struct pl_site *arguments;
    struct pl_option *options;
};

struct pl_condition {
    const char *sqlstate; /* NULL: OTHERS */
    struct pl_condition *next;
};

struct pl_handler {
    struct pl_condition *conditions;
    int start; /* its first instruction */
    struct pl_handler *next;
};

struct pl_instruction {
    enum pl_op op;
    int jump, depth;
    int line;
    struct pl_site *sql;
    struct pl_variable *variable;
    const char *where; /* for CONTEXT: "at RAISE" */
    struct pl_query query;
    struct pl_targets targets;
    const struct pl_raise *raise;
    struct pl_handler *handlers;
    int64_t count;
    PgQuery__FetchDirection direction;
    bool is_reverse, is_strict, is_stacked, chains;
};

/* ---- programs ---- */

enum pl_kind { PL_DO, PL_FUNCTION, PL_PROCEDURE, PL_TRIGGER, PL_EVENT_TRIGGER };

/* A declared type, as it was written. */
struct pl_type_name {
    const PgQuery__TypeName *name; /* or else: */
    const char *schema, *relation; /* relation%ROWTYPE, or with a column relation.column%TYPE */
    const char *column;
    const PgQuery__CollateClause
        *collate;        /* or NULL; if only this is given, it applies to `type` */
    struct pl_type type; /* what it was resolved to */
    struct pl_type_name *next;
};

struct pl_source {
    const char *text;
    enum pl_kind kind;
    const char *name;      /* the label of the parameters */
    const char *signature; /* for CONTEXT */
    int nparams;
    const struct type_field *params;
    const uint8_t *modes; /* PARAM_... of each */
    struct type_field result;
    uint32_t collation; /* of the call, for the variables that name none; or 0 */
    bool returns_set, has_polymorphic_result;
    enum variable_conflict conflict; /* unless the body has an option for it, as the next one */
    bool prints_strict_params;
    bool refuses_shadows, warns_of_shadows;

    /* Fills in name->type. */
    struct status *(*resolve)(struct fiber *f, const struct pl_source *source,
                              struct pl_type_name *name);
    void (*warn)(const struct pl_source *source, struct status *st); /* takes st */
};

struct pl_program {
    struct arena *arena;
    int refs;
    enum pl_kind kind;
    const char *signature;
    int ninstructions;
    const struct pl_instruction *code;
    int nslots; /* the parameters come first, or the variables of a trigger */
    struct pl_variable **variables;
    int found_slot;
    int nest_max;
    int nparams, noutputs;
    int *outputs; /* slots */
    struct pl_type result;
    bool returns_set;
    enum variable_conflict conflict;
    bool prints_strict_params;
    bool checks_row_count; /* the extra check too_many_rows was on when it was compiled */
    struct pl_type_name *type_names;
    struct pl_site *sites;
    int nsites;
    struct pl_shared *shared; /* what runs have added (frame.h) */
};

/* compile.c. The position of an error counts characters of source->text. *out_line is the line
 * that the compiler had reached. The program ends with its arena. */
struct status *pl_compile(struct fiber *f, const struct pl_source *source, struct pl_program **out,
                          int *out_line) STATUS_MUST_CHECK;

/* tokens.c. Puts the marker in the place of the result column, if the SELECT has just one. */
void pl_site_mark_value(struct arena *a, struct pl_site *site);

/* conditions.c */
bool pl_is_sqlstate(const char *text);
/* A few names stand for two codes: `index` counts them from 0. NULL: there is no such one. */
const char *pl_condition_code(const char *name, int index);
struct status *pl_condition_named(const char *name, const char **out_sqlstate) STATUS_MUST_CHECK;
bool pl_catches(const struct pl_condition *list, const struct status *error);

#endif
