/* What schema changes ask of the session and of the services above it. router_hooks.c fills it in. */
#ifndef ROUTER_DDL_HOOKS_H
#define ROUTER_DDL_HOOKS_H

#include "catalog/acl.h"
#include "sherd/v1/archive.pb-c.h"

#include <pg_query/pg_query.pb-c.h>

struct ddl;

/* The owner and the privileges of one large object. */
struct large_privileges {
    uint32_t database, oid, owner;
    struct acl *acl;
};
typedef struct status *(*large_privileges_fn)(void *ctx, const struct large_privileges *o);

struct ddl_session_hooks {
    /* The current role in that catalog, as in plan_env.role. */
    uint32_t (*role)(struct session *s, const struct catalog *c);
    /* The oid of the role that logged in. */
    uint32_t (*login)(const struct session *s);
    /* The session acts as `role` until this is called with what it returns. */
    uint32_t (*act_as)(struct session *s, uint32_t role);
    /* The transaction revokes privileges, so its commit waits until every router knows. */
    void (*revokes)(struct session *s);
    /* Whether a statement around the running one reads or writes the table. */
    bool (*is_using)(const struct session *s, uint32_t table_id);
    /* The session has temporary tables in that schema; ends_by_commit: one has ON COMMIT. */
    void (*use_temporary)(struct session *s, uint32_t schema_id, bool ends_by_commit);
    /* Validates a VariableSetStmt without applying it, and gives it as "name=value". */
    struct status *(*check_setting)(struct session *s, const void *set, struct arena *a,
                                    char **out);
    /* Checks the body of a routine that the transaction's catalog has, by check_function_bodies. */
    struct status *(*validate_routine)(struct fiber *f, struct session *s,
                                       const Sherd__V1__RoutineDesc *r);
    /* Ends all sessions of a database on all routers, or none if s may not end one of them. */
    struct status *(*end_sessions)(struct fiber *f, struct session *s, uint32_t database,
                                   struct arena *a);
};

/* archive/archive.h and archive/jobs.h describe the functions of the same names. */
struct ddl_archive_hooks {
    bool (*database_is_empty)(const struct catalog *c, uint32_t id);
    struct status *(*database_copy)(struct ddl *d, const Sherd__V1__DatabaseDesc *from,
                                    const Sherd__V1__DatabaseDesc *fresh);
    bool (*move_is_possible)(const struct ddl *d, const Sherd__V1__TableDesc *t);
    struct status *(*move_table)(struct ddl *d, const Sherd__V1__TableDesc *t,
                                 const Sherd__V1__TableDesc *wanted);
    struct status *(*move_dry_run)(struct ddl *d, const Sherd__V1__TableDesc *t,
                                   const Sherd__V1__TableDesc *wanted);
    struct status *(*wipe)(struct ddl *d, const Sherd__V1__SchemaChange *x);
    uint64_t (*oldest_hold)(struct router *r, uint64_t at_most);
    struct status *(*export_next)(struct fiber *f, struct router *r, Sherd__V1__ExportRequest *q,
                                  struct arena *a, Sherd__V1__ExportReply **out);
};

/* large/statements.h describes these. */
struct ddl_large_hooks {
    struct status *(*comment)(struct ddl *d, const PgQuery__CommentStmt *s);
    struct status *(*alter_owner)(struct ddl *d, const PgQuery__AlterOwnerStmt *s);
    struct status *(*change_privileges)(struct ddl *d, const PgQuery__Node *number,
                                        large_privileges_fn fn, void *ctx);
    struct status *(*each_of_role)(struct ddl *d, uint32_t database, uint32_t role,
                                   large_privileges_fn fn, void *ctx);
    struct status *(*reassign_owned)(struct ddl *d, uint32_t from, uint32_t to);
    struct status *(*drop_owned)(struct ddl *d, uint32_t role);
};

struct ddl_hooks {
    struct ddl_session_hooks session;
    struct ddl_archive_hooks archive;
    struct ddl_large_hooks large;
};

#endif
