/* What schema changes ask of the session. router_hooks.c fills it in. */
#ifndef ROUTER_DDL_HOOKS_H
#define ROUTER_DDL_HOOKS_H

#include "analyze/effect.h"
#include "catalog/acl.h"

struct running_script;

/* A place in the notices of the client's statement. */
struct ddl_notices {
    uint64_t count, hash;
};

struct ddl_session_hooks {
    /* identity_resolve() and identity_switch() of session/identity.h. */
    struct authority (*resolve)(struct session *s, const struct catalog *c, struct authority a);
    void (*switch_role)(struct session *s, uint32_t role, enum role_switch how,
                        struct role_scope *scope);
    /* The name of session_user in that catalog; empty if the role is gone. */
    const char *(*session_user)(struct session *s, const struct catalog *c);
    /* The oid of the role that logged in. */
    uint32_t (*login)(const struct session *s);
    /* Whether the server runs its own statements in this session. */
    bool (*is_of_server)(const struct session *s);
    /* The transaction revokes privileges, so its commit waits until every router knows. */
    void (*revokes)(struct session *s);
    /* Whether a statement around the running one reads or writes the table. */
    bool (*is_using)(const struct session *s, uint32_t table_id);
    /* The session has temporary tables in that schema; ends_by_commit: one has ON COMMIT. */
    void (*use_temporary)(struct session *s, uint32_t schema_id, bool ends_by_commit);
    /* Validates a VariableSetStmt without applying it, and gives it as "name=value". It gives NULL
     * for a RESET, and "" if the stored setting is to stay as it is. */
    struct status *(*check_setting)(struct session *s, const void *set, enum setting_scope scope,
                                    struct arena *a, char **out);
    /* Checks the body of a routine that the transaction's catalog has, by check_function_bodies. */
    struct status *(*validate_routine)(struct fiber *f, struct session *s,
                                       const Sherd__V1__RoutineDesc *r);
    /* Sends a warning to the client at once, and frees it. */
    struct status *(*warn_now)(struct fiber *f, struct session *s, struct status *st);
    /* The place after the last notice, and the way back to it, which forgets the later ones. */
    struct ddl_notices (*mark_notices)(const struct session *s);
    void (*undo_notices)(struct session *s, struct ddl_notices mark);
    /* Closes the descriptors of a large object that is removed. */
    void (*close_large_object)(struct session *s, uint32_t oid);
    /* Ends all sessions of a database on all routers, or none if s may not end one of them. */
    struct status *(*end_sessions)(struct fiber *f, struct session *s, uint32_t database,
                                   struct arena *a);
    /* The timestamp that a value of sherd.as_of stands for; 0 for the empty one. */
    struct status *(*moment_of)(const struct session *s, const char *value, uint64_t *out);
    /* Counts the sessions of a database on all routers that answer. */
    struct status *(*count_sessions)(struct fiber *f, struct router *r, uint32_t database,
                                     size_t *out);
    /* Runs the statements of an extension's script. */
    struct status *(*run_script)(struct fiber *f, struct session *s, struct running_script *script);
};

struct ddl_hooks {
    struct ddl_session_hooks session;
};

#endif
