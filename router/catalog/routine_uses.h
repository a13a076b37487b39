/*
 * What an analyzed statement or expression has to do with routines.
 *
 * Analysis notes every function name that it looks up, whatever it finds: a routine that is created
 * later may be a better match. The result stays valid for as long as the routines of those names are the
 * same. It also notes the functions that need the EXECUTE privilege, built-in and inlined ones too.
 */
#ifndef ROUTER_CATALOG_ROUTINE_USES_H
#define ROUTER_CATALOG_ROUTINE_USES_H

#include "routine.h"

struct routine_name {
    struct routine_name *next;
    const char *name;
    uint64_t stamp; /* of the routines that had this name */
};

struct routine_right {
    struct routine_right *next;
    uint32_t oid;
};

struct routine_uses {
    struct arena *arena;
    uint32_t database;
    uint64_t stamp; /* catalog_routines_stamp() of a catalog in which the names mean the same */
    struct routine_name *names;
    struct routine_right *rights; /* not noted for a superuser */
    int nroutine_rights;          /* how often one of them was noted for a user's routine */
    struct select_item *items;    /* with more rights: analyze/unread_columns.h */
    bool has_routines;            /* some name is that of a user's routine */
    int ncalls;                   /* calls of routines that were not inlined */
    bool reads_reference;         /* a built-in function of it reads spatial_ref_sys */
    bool may_write;            /* one of them is VOLATILE, or has been seen to call one that is */
    bool has_inlined_reads;    /* an inlined PL/pgSQL body may read a setting */
    bool has_inlined_literals; /* one of an inlined body depends on formats or the time */
    /* The settings by which those are read, or NULL for those of the text around the call. They may
     * differ from those of the statement's own literals (plan/formats.h). */
    const struct type_io *body_io;
    bool uses_search; /* it may apply users' text search objects, which then had search_stamp */
    uint64_t search_stamp;
    struct name_use *other_names; /* name_uses.h */
    uint64_t checked_revision;    /* of a catalog in which those mean the same; or 0 */
    struct routine_right *open;   /* see routine_uses_operator() */
    uint64_t open_revision;       /* of a catalog in which those are open to all; or 0 */
};

/* body_io is that of env->routines, or else env->io. */
struct routine_uses *routine_uses_create(const struct plan_env *env, struct arena *a);

/* These do nothing without env->routines. */
void routine_uses_name(const struct plan_env *env, const char *name);
void routine_uses_right(const struct plan_env *env, uint32_t oid);
/* The same for the built-in function of an operator or a cast. While it has no privilege list, it is open
 * to all, and executions check nothing. The analysis is out of date once it gets a list. */
void routine_uses_operator(const struct plan_env *env, uint32_t oid);
void routine_uses_call(const struct plan_env *env, const Sherd__V1__RoutineDesc *d);
void routine_uses_search(const struct plan_env *env);

/* Whether the statement may change a setting that an inlined body reads. A call would read it at its own
 * moment, so the statement has to be analyzed again without inlining. */
bool routine_uses_forbid_inlining(const struct routine_uses *u);
bool routine_uses_are_current(struct routine_uses *u, const struct catalog *c);

#endif
