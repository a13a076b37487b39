/*
 * What the parts of a text meant to the analyzer. Private to router/.
 *
 * The analyzed tree is made for planning: constants are folded, aggregates taken out, names gone.
 * Who wants to print a definition, or to know which columns a view names, puts a trace into the
 * plan_env and reads the parse tree beside its notes. Views that the text reads leave none.
 * Everything lives in the trace's arena, which must be the analyzer's.
 */
#ifndef ROUTER_ANALYZE_TRACE_H
#define ROUTER_ANALYZE_TRACE_H

#include "analyze/analyze.h"

struct from_column {
    struct from_entry *entry;
    const char *name;  /* as the text knows it; NULL: it was added to its table later */
    const char *own;   /* without an alias, today; NULL: it has been dropped */
    const char *shown; /* the printer's choice */
    bool has_alias;
    type_oid type, domain;
    uint32_t ordinal;                 /* of a table's */
    bool *is_used;                    /* of a field of a function's row: its mark in the source */
    struct from_column *left, *right; /* of a join's: what it is made of */
};

/* An item of FROM, or a join of two. */
struct from_entry {
    const Sherd__V1__SequenceDesc *sequence; /* that it reads, or NULL */
    const PgQuery__Node *node;
    const PgQuery__Alias *alias;
    const struct nsitem *item; /* NULL: a join without a name */
    const char *shown;         /* the printer's choice */
    struct from_entry *left, *right;
    struct trace_source *source; /* of a table or view */
    int ncolumns, nmerged;       /* those of USING come first */
    struct from_column *columns;
};

/* A table, view or composite type that the text uses. */
struct trace_source {
    struct trace_source *next;
    uint32_t id;
    const char *schema, *name; /* as written; "": only the type */
    bool *used;                /* by ordinal */
    bool needs_key;
    bool is_filled; /* A ROW(...) or another record becomes a value of the type. */
};

struct trace_note {
    const void *key;
    struct trace_note *next;
    /* Of an expression's Node. */
    const struct expr *e;
    type_oid type;
    int ncolumns; /* a column: one; '*': all that it stands for */
    struct from_column **columns;
    struct from_entry *entry; /* a whole row; also of an item's Node in FROM */
    /* Of a FuncCall. */
    const struct func_def *func;
    int nargs;
    struct expr *const *given, *const *taken; /* the arguments before their casts, and after */
    /* Of a SelectStmt; of (row).* the names. */
    struct block block;
    /* Of the items of a row of VALUES: the row with each r.* replaced by its fields. */
    const PgQuery__List *spread;
    const PgQuery__Node *meant; /* of a FuncCall or a ColumnRef that is a keyword (new_words.h) */
};

/* A user's cast that the text applies. */
struct trace_cast {
    struct trace_cast *next;
    uint32_t id;
};

struct trace {
    struct arena *a;
    size_t nslots;
    struct trace_note **slots;
    struct trace_source *sources;
    struct trace_cast *casts;
    uint32_t extensions; /* whose members the text uses, by EXTENSION_BIT() */
    int shapes_since;    /* the highest system_table.since of the relations that it reads */
};

/* For a text of about that many bytes. */
struct trace *trace_new(struct arena *a, size_t text_size);
const struct trace_note *trace_find(const struct trace *t, const void *key); /* or NULL */

/* The analyzer tells; without a trace in its env these do nothing. */
void trace_expr(struct analyzer *z, struct scope *sc, const PgQuery__Node *n, const struct expr *e);
/* n stood for the targets from `first` on. */
void trace_star(struct analyzer *z, struct scope *sc, const PgQuery__Node *n,
                const struct target_list *l, int first);
void trace_call(struct analyzer *z, const PgQuery__FuncCall *fc, const struct func_def *f,
                int nargs, struct expr *const *given, struct expr *const *taken);
void trace_from(struct analyzer *z, const struct scope *sc, const PgQuery__Node *n);
/* The table that INSERT, UPDATE or DELETE names, or its row `excluded`. The note is found by `key`. */
void trace_target(struct analyzer *z, const void *key, const PgQuery__RangeVar *rv,
                  const struct nsitem *item, const Sherd__V1__TableDesc *table);
void trace_assigned(struct analyzer *z, const Sherd__V1__TableDesc *table, uint32_t ordinal);
void trace_spread(struct analyzer *z, const PgQuery__List *written, const PgQuery__List *spread);
void trace_meant(struct analyzer *z, const void *written, const PgQuery__Node *meant);
void trace_returning(struct analyzer *z, PgQuery__Node *const *list, const struct target_list *l);
void trace_cast(struct analyzer *z, uint32_t id);
void trace_select(struct analyzer *z, const PgQuery__SelectStmt *s, const struct block *b);
/* A composite type is used; and so is its field of that name, unless that is NULL. */
void trace_field(struct analyzer *z, type_oid type, const char *name);
void trace_filled(struct analyzer *z, type_oid type);
/* Columns of the table are read because GROUP BY has its primary key. */
void trace_key(struct analyzer *z, const Sherd__V1__TableDesc *t);

#endif
