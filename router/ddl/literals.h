/* Literals in the texts of the catalog, as analysis has found them (plan_env.literals). Private to ddl/. */
#ifndef ROUTER_DDL_LITERALS_H
#define ROUTER_DDL_LITERALS_H

#include "ddl.h"

/* The literals of a statement are in the session's formats, and need its rights. Those of a definition that is copied from the
 * catalog, or bound again, keep the meaning that they had. */
enum text_origin { TEXT_OF_STATEMENT, TEXT_OF_CATALOG };

struct literal_fixing {
    struct ddl *d;
    enum text_origin origin;
};

/* *out: what is written instead, with its quotes; NULL: it stays. */
typedef struct status *(*literal_fn)(void *ctx, const struct literal *x, const char **out);
/* shift: where the text begins in the one that was analysed. */
struct status *literals_rewrite(struct ddl *d, struct literals *found, int shift, literal_fn fn,
                                void *ctx, char **io_sql) STATUS_MUST_CHECK;

/* Names of relations, types and schemas become their oids. ctx is the struct ddl. */
struct status *literal_bound(void *ctx, const struct literal *x,
                             const char **out) STATUS_MUST_CHECK;
/* For writing a value into a stored text. The names inside a composite value get their schemas. */
struct type_io literal_output_io(struct ddl *d);
/* As literal_bound(), and dates and times get the value that they have for this session now, in a form that means the same
 * under any time zone and DateStyle. ctx is a struct literal_fixing. */
struct status *literal_fixed(void *ctx, const struct literal *x,
                             const char **out) STATUS_MUST_CHECK;
/* Does that to the literals of an expression over t, whose value is of the type. A text's errors are
 * left to who reads it. */
struct status *literals_fix_from(struct ddl *d, enum text_origin origin,
                                 const Sherd__V1__TableDesc *t, type_oid type,
                                 char **io_sql) STATUS_MUST_CHECK;
/* The same for an expression of the statement. */
struct status *literals_fix(struct ddl *d, const Sherd__V1__TableDesc *t, type_oid type,
                            char **io_sql) STATUS_MUST_CHECK;
/* The same for the WHEN condition of a trigger on t. */
struct status *literals_fix_when(struct ddl *d, const Sherd__V1__TableDesc *t,
                                 char **io_sql) STATUS_MUST_CHECK;

#endif
