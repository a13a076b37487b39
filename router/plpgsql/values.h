/* The variables of a running block, and the SQL that reads and sets them. */
#ifndef ROUTER_PLPGSQL_VALUES_H
#define ROUTER_PLPGSQL_VALUES_H

#include "tree.h"

#include "session/inner.h"

struct pl_field {
    const char *name;
    type_oid type;
    struct datum value;
};

/* Of a variable: one field, or those of a record. */
struct pl_value {
    struct arena *arena;
    int n;
    struct pl_field *fields; /* NULL: a record that has not been assigned */
};

struct pl_frame {
    struct session *s;
    struct sink *client;
    struct arena *scratch; /* emptied before each statement */
    struct pl_value *slots;
    int64_t row_count;
    bool may_commit;
    const struct status *handled; /* by the innermost handler that runs */
};

/* What a statement gave. Zero it and set `keep`; pl_rows_deinit() afterwards, also on failure. */
struct pl_rows {
    int64_t keep; /* rows beyond so many may be left out of the spool */
    struct sink sink;
    struct sink *client;
    struct spool spool;
    int ncols;
    struct pl_field *cols; /* NULL: it is not one that gives rows */
    int64_t count;         /* given or changed */
};
void pl_rows_deinit(struct pl_rows *rows);

/* Runs the SQL of the statement, static or dynamic. */
struct status *pl_query(struct fiber *f, struct pl_frame *fr, const struct pl_statement *s,
                        struct pl_rows *rows) STATUS_MUST_CHECK;
/* The value lies in the scratch arena. type 0: whichever it has. */
struct status *pl_eval(struct fiber *f, struct pl_frame *fr, const struct pl_sql *q, type_oid type,
                       struct pl_field *out) STATUS_MUST_CHECK;
/* As its type writes it; NULL for NULL. */
struct status *pl_eval_text(struct fiber *f, struct pl_frame *fr, const struct pl_sql *q,
                            const char **out) STATUS_MUST_CHECK;
struct status *pl_assign(struct fiber *f, struct pl_frame *fr, const struct pl_variable *v,
                         type_oid type, struct datum value) STATUS_MUST_CHECK;
/* A row that is not there is all NULL. */
struct status *pl_assign_row(struct fiber *f, struct pl_frame *fr, const struct pl_target *targets,
                             struct pl_rows *rows, int64_t row) STATUS_MUST_CHECK;
void pl_copy_values(struct pl_value *to, const struct pl_value *from, int count);
void pl_set_found(struct pl_frame *fr, bool is_found);

#endif
