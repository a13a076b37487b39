/* Keeps indexes in step with the users' functions that they call. See analyze/routine/index_code.h. */
#ifndef ROUTER_DDL_INDEX_ROUTINES_H
#define ROUTER_DDL_INDEX_ROUTINES_H

#include "ddl/ddl.h"

/* Binds the users' casts that a new key writes to their functions, so that no later CREATE or DROP CAST
 * changes the key: x::t becomes f(x)::t. *io_key may be replaced by a copy in the statement's arena. */
struct status *key_bind_casts(struct ddl *d, const Sherd__V1__TableDesc *table,
                              PgQuery__Node **io_key) STATUS_MUST_CHECK;

/* For a new key and its bound text. 42P17 if it calls a function that visibly cannot run sealed. */
struct status *index_routines_check(struct ddl *d, const Sherd__V1__TableDesc *table,
                                    const PgQuery__Node *key, const char *sql) STATUS_MUST_CHECK;

/* Whether a new key, analyzed as e, is immutable. As in PostgreSQL, a simple SQL function is judged by
 * its body. */
struct status *key_is_immutable(struct ddl *d, const Sherd__V1__TableDesc *table,
                                const PgQuery__Node *key, const struct expr *e,
                                bool *out) STATUS_MUST_CHECK;

/* Brings t->index_code up to date if keys with functions were added or dropped. ddl_put() calls this
 * for every table, so no statement can forget it. */
void index_routines_record(struct ddl *d, Sherd__V1__TableDesc *t);

/* After a statement: rebuilds the indexes whose functions may give other results now. Refuses the
 * statement if that is true of a partition key. */
struct status *index_routines_follow(struct ddl *d) STATUS_MUST_CHECK;
/* The session's settings that can change the result of a function, as IndexCode.settings has them. */
char **index_settings_of(const struct plan_env *env, const struct catalog *c, struct arena *a,
                         size_t *out_count);

#endif
