/*
 * System relations: tables of pg_catalog and information_schema that hold no stored rows. The
 * planner resolves a name to one of them before it looks into the catalog (pg_catalog is implied
 * first in the search path); the executor calls fill() once per scan, then filters, joins and sorts
 * like any other input.
 *
 * Adding one: a row in the table that system_table_find() searches, columns with PostgreSQL's names
 * and types in PostgreSQL's order, and a fill function.
 */
#ifndef ROUTER_DDL_SYSTEM_H
#define ROUTER_DDL_SYSTEM_H

#include "base/fiber.h"
#include "router/plan.h"

struct system_column {
    const char *name;
    type_oid type;
};

/* Where fill() puts its rows; grows by batches in the execution's arena. */
struct system_rows;
/* Appends a row: one datum per column of the table. Bytes the datums point at are borrowed: they
 * must live as long as the execution's arena (x->arena) or the catalog snapshot (x->env.catalog).
 */
void system_row(struct system_rows *rows, const struct datum *values);
/* In the place of that, for stored rows: an operator that gives them all, and is taken; or NULL. */
void system_rows_from(struct system_rows *rows, struct op *op);

struct system_table {
    const char *schema; /* "pg_catalog" or "information_schema" */
    const char *name;
    uint32_t oid; /* PostgreSQL's, where it has a fixed one */
    int ncols;
    const struct system_column *cols;
    struct status *(*fill)(struct fiber *f, struct exec *x, struct system_rows *rows);
    const char *query; /* in the place of fill: a SELECT whose first columns these are */
};

/* Columns that name an object: with their values known, only its rows need be made. */
enum system_key {
    SYSTEM_KEY_NONE,
    SYSTEM_KEY_OID,
    SYSTEM_KEY_NAME,
    SYSTEM_KEY_REFERRED,  /* the oid of what the row's object refers to */
    SYSTEM_KEY_TYPE_KIND, /* pg_type.typtype */
};
enum system_key system_key(const struct system_table *t, int column);
struct system_wanted {
    enum system_key key;
    bool is_prefix; /* names begin with one of the values */
    int n;
    const struct datum *values;       /* none NULL, each once */
    const struct pnode *scan;         /* the executor's: of which scan, */
    const struct system_wanted *next; /* and what is wanted of others */
};

/* Of which table rows are asked for. */
const struct system_table *system_rows_table(const struct system_rows *rows);
/* What a function without arguments gives, when that is rows of several columns; NULL: another one.
 */
const struct system_table *system_set_function(struct slice name);
/* A sequence as a relation of one row, in the arena. */
const struct system_table *system_sequence(struct arena *a, const char *schema,
                                           const Sherd__V1__SequenceDesc *q);

/* NULL: no such relation. Static, lives for ever. */
const struct system_table *system_table_find(struct slice schema, struct slice name);

/* What clients have made or changed. The others are the same for ever or tell how things are now,
 * also while the metadata group cannot be reached. */
bool system_table_shows_catalog(const struct system_table *t);

/* pg_proc's name of an input, output, receive or send function; NULL: not one. */
const char *type_function_name(uint32_t oid);
uint32_t type_function_oid(const char *name); /* 0: none */

/* Functions that look into the catalog (pg_get_indexdef, format_type, obj_description, to_regclass,
 * ...). *out_known is false for a function this part does not answer either. Results live in
 * x->arena. */
struct status *system_function(struct fiber *f, struct exec *x, const struct func_def *fn,
                               const struct datum *args, int nargs, struct datum *out,
                               bool *out_known) STATUS_MUST_CHECK;

#endif
