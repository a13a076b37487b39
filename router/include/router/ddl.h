/* The interface of ddl/: running a schema change. */
#ifndef ROUTER_DDL_H
#define ROUTER_DDL_H

#include "router/parse.h"

/* Runs one STMT_DDL as part of x->schema, in x->txn: nobody else sees it before their commit
 * (schema_commit). is_last of the exec: nothing else is in the transaction, CREATE INDEX may work
 * beside writers. out_tag: "CREATE TABLE". Notices through session_notice(). After CONFLICT only a
 * new transaction helps. */
struct status *ddl_execute(struct fiber *f, struct exec *x, const struct parsed *p, int i,
                           const char **out_tag) STATUS_MUST_CHECK;
/* What the statement is called, roughly: for messages before it has run. */
const char *ddl_tag(const struct parsed *p, int i);
/* A transaction that is read only may run it. */
bool ddl_is_read_only(const struct parsed *p, int i);
/* 0A000: which statement it is that nobody here can run, and what to do instead. */
struct status *ddl_refuse(const struct parsed *p, int i) STATUS_MUST_CHECK;
/* It cannot be part of a larger transaction (25001). */
bool ddl_forbids_block(const struct parsed *p, int i);

#endif
