/*
 * On whose behalf code runs. Every check of a privilege starts from this value.
 *
 * Its fields are private, and a zeroed one is invalid: it has no privilege, not even those of PUBLIC.
 * Whatever frees code from a check has a row in the table of exemptions below.
 */
#ifndef ROUTER_AUTHORITY_H
#define ROUTER_AUTHORITY_H

#include "base/check.h"
#include "base/scoped.h"
#include "sql/acl_item.h"

#define ROLE_GONE (UINT32_MAX - 1) /* It was dropped, and has what PUBLIC has. */
#define ROLE_NONE (UINT32_MAX - 2) /* That of an invalid authority. */

enum {
    FREE_TABLES = 1,    /* from privileges on tables and schemas, and from policies */
    FREE_IMMUTABLE = 2, /* from EXECUTE on built-in functions that depend only on their arguments */
    FREE_BUILT_IN = 4, /* from EXECUTE, unless a user's function is called, whose body can change */
    FREE_CALLS = 8,    /* from EXECUTE */
};

#define EXEMPTIONS(X)                                                                              \
    /* The server's queries for a schema change, whose own privileges have been checked. */        \
    X(SCHEMA_CHANGE, FREE_TABLES)                                                                  \
    /* A foreign key holds for all rows, whoever may see them. */                                  \
    X(FOREIGN_KEY, FREE_TABLES)                                                                    \
    /* A stored definition is printed or compared. Anybody may read it. */                         \
    X(DEFINITION, FREE_TABLES)                                                                     \
    /* A subscription or a migration applies rows that other roles have written on the source. */  \
    X(REPLICA, FREE_IMMUTABLE)                                                                     \
    /* A generated column or a domain's check is computed again from unchanged values. */          \
    X(UNCHANGED_VALUES, FREE_BUILT_IN)                                                             \
    /* The expression is analyzed, but never evaluated. */                                         \
    X(NOT_EVALUATED, FREE_TABLES | FREE_CALLS)                                                     \
    /* The calls were made when the rows or the literal were stored, and are only repeated. */     \
    X(STORED_VALUES, FREE_TABLES | FREE_CALLS)                                                     \
    /* The server's own work, which no user has asked for or whose statement has checked it. */    \
    X(SERVER_WORK, FREE_TABLES | FREE_CALLS)

enum exemption {
#define X(name, frees) EXEMPT_##name,
    EXEMPTIONS(X)
#undef X
};

static inline unsigned exemption_frees(enum exemption why)
{
#define X(name, frees) frees,
    static const uint8_t table[] = {EXEMPTIONS(X)};
#undef X
    return table[why];
}

/* How the code that runs got its role. */
enum role_switch {
    SWITCH_NONE,       /* by the login and the session's settings */
    SWITCH_DEFINER,    /* It belongs to another role, and cannot use SET ROLE. */
    SWITCH_RESTRICTED, /* It can also leave nothing in the session: session/routine/restricted.h. */
};

struct authority {
    uint32_t private_role;
    int private_level; /* of the session's settings, when the role was switched */
    uint8_t private_switch, private_frees;
    bool private_is_super, private_is_gone;
};

/* A role whose privileges are all looked up in the catalog, even if it is a superuser. */
#define AUTHORITY_OF(role)                                                                         \
    {                                                                                              \
        .private_role = (role)                                                                     \
    }

/* The owner of an object. Only the first superuser is sure to stay one. */
static inline struct authority authority_of_owner(uint32_t role)
{
    return (struct authority){.private_role = role, .private_is_super = role == ROLE_FIRST};
}

static inline struct authority authority_of_system(enum exemption why)
{
    ASSERT(exemption_frees(why) == (FREE_TABLES | FREE_CALLS));
    return authority_of_owner(ROLE_FIRST);
}

static inline struct authority authority_exempt(struct authority a, enum exemption why)
{
    ASSERT((exemption_frees(why) & ~(unsigned)(FREE_TABLES | FREE_IMMUTABLE)) == 0);
    a.private_frees |= (uint8_t)exemption_frees(why);
    return a;
}

/* For the user's own code within the server's work. */
static inline struct authority authority_without_exemptions(struct authority a)
{
    a.private_frees = 0;
    return a;
}

static inline bool authority_is_valid(struct authority a)
{
    return a.private_role != 0;
}

static inline uint32_t authority_role(struct authority a)
{
    ASSERT_SLOW(authority_is_valid(a));
    return !authority_is_valid(a) ? ROLE_NONE : a.private_is_gone ? ROLE_GONE : a.private_role;
}

/* Whether it is known to need no privilege at all. */
static inline bool authority_is_super(struct authority a)
{
    return a.private_is_super;
}

static inline bool authority_frees(struct authority a, unsigned what)
{
    return a.private_is_super || (a.private_frees & what) != 0;
}

/* It is equal for two that pass the same checks, so all superusers share their plans. */
static inline uint64_t authority_key(struct authority a)
{
    return a.private_is_super ? 0 : (uint64_t)a.private_frees << 32U | authority_role(a);
}

/* ---- for session/identity.c ---- */

static inline enum role_switch authority_switch(struct authority a)
{
    return (enum role_switch)a.private_switch;
}

static inline int authority_settings_level(struct authority a)
{
    return a.private_level;
}

/* Within `outer`, code runs as the role. A restriction holds for all code that it calls. */
static inline struct authority authority_switched(struct authority outer, uint32_t role,
                                                  enum role_switch how, int settings_level)
{
    uint8_t strictest = how > outer.private_switch ? (uint8_t)how : outer.private_switch;
    return (struct authority){
        .private_role = role, .private_level = settings_level, .private_switch = strictest};
}

/* The role to which it was switched, even if a catalog has lacked that. */
static inline uint32_t authority_switched_role(struct authority a)
{
    return a.private_role;
}

/* Adds what a catalog says about the role. */
static inline struct authority authority_resolved(struct authority a, uint32_t role, bool is_gone,
                                                  bool is_super)
{
    a.private_role = role;
    a.private_is_gone = is_gone;
    a.private_is_super = is_super && !is_gone;
    return a;
}

#pragma GCC poison private_role private_level private_switch private_frees private_is_super        \
    private_is_gone

/* ---- running code as another role ---- */

/* identity_switch() fills it in. Until then it has no effect. */
struct role_scope {
    void (*end)(struct role_scope *scope);
    struct session *session;
    struct authority outer, inner; /* The inner one looks all its privileges up in the catalog. */
};

static inline void role_scope_end(struct role_scope *scope)
{
    if (scope->end != NULL) {
        scope->end(scope);
    }
}

#define SCOPED_ROLE(name) struct role_scope name SCOPED(role_scope_end) = {0}

#endif
