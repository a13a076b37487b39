/*
 * Variables in the statements of stored code. Whoever owns the statement's text decides which names
 * are variables and what they stand for, which is usually a parameter of the plan.
 */
#ifndef ROUTER_ANALYZE_VARIABLE_H
#define ROUTER_ANALYZE_VARIABLE_H

#include "analyze/analyze.h"

/* What a name means that is both a variable and a column. */
enum variable_conflict { VARIABLE_AMBIGUOUS, VARIABLE_WINS, VARIABLE_COLUMN_WINS };

struct plan_variables {
    /* `name` is a ColumnRef, a ParamRef or a CurrentOfExpr. For `r.*` the result is the row value
     * r. Leaves *out NULL if the name is no variable. The texts of views, defaults and policies
     * are analyzed with the same hook, so it must answer only for nodes of its own parse tree. */
    struct status *(*find)(const struct plan_variables *v, struct analyzer *z, struct scope *sc,
                           const ProtobufCMessage *name, struct expr **out);
    /* Called when the whole statement has been analyzed. It may change the result columns. Or NULL. */
    struct status *(*analyzed)(const struct plan_variables *v, struct analyzer *z);
    const Sherd__V1__TableDesc *sources; /* of a stored statement, for plan_env.view; or NULL */
    enum variable_conflict conflict;
    bool is_cursor; /* the query is planned for a cursor, as by DECLARE */
};

/* Parameter `index`, from 0, with this type. The statement gets as many parameters as are named. */
struct status *variable_param(struct analyzer *z, int index, type_oid type, int location,
                              struct expr **out) STATUS_MUST_CHECK;

/* Leaves *out NULL if the name is no variable. */
struct status *variable_find(struct analyzer *z, struct scope *sc, const ProtobufCMessage *name,
                             struct expr **out) STATUS_MUST_CHECK;
struct status *column_or_variable(struct analyzer *z, struct scope *sc,
                                  const PgQuery__ColumnRef *ref,
                                  struct expr **out) STATUS_MUST_CHECK;
/* Appends the fields of `r.*` if that is a variable. */
struct status *variable_star(struct analyzer *z, struct scope *sc, const PgQuery__ColumnRef *ref,
                             struct target_list *out, bool *out_found) STATUS_MUST_CHECK;

#endif
