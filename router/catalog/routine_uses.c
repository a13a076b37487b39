/* See routine_uses.h. */
#include "routine_uses.h"

#include "acl.h"
#include "catalog/derived/closed_functions.h"
#include "search_objects.h"
#include "sql/spatial/reference.h"

struct routine_uses *routine_uses_create(const struct plan_env *env, struct arena *a)
{
    struct routine_uses *u = ARENA_NEW(a, struct routine_uses);
    u->arena = a;
    u->database = env->database_id;
    u->body_io = env->routines != NULL ? env->routines->body_io : env->io;
    u->stamp = catalog_routines_stamp(env->catalog);
    return u;
}

static bool add_stamp(void *ctx, const Sherd__V1__RoutineDesc *d)
{
    *(uint64_t *)ctx ^= catalog_routine_stamp(d);
    return true;
}

static uint64_t stamp_of_name(const struct catalog *c, uint32_t database, const char *name)
{
    uint64_t stamp = 0;
    catalog_each_routine_named(c, database, name, add_stamp, &stamp);
    return stamp;
}

void routine_uses_name(const struct plan_env *env, const char *name)
{
    struct routine_uses *u = env->routines;
    if (u == NULL) {
        return;
    }
    for (const struct routine_name *n = u->names; n != NULL; n = n->next) {
        if (strcmp(n->name, name) == 0) {
            return;
        }
    }
    struct routine_name *n = ARENA_NEW(u->arena, struct routine_name);
    *n = (struct routine_name){u->names, arena_strdup(u->arena, name),
                               stamp_of_name(env->catalog, u->database, name)};
    u->names = n;
    u->has_routines |= n->stamp != 0;
}

static bool is_listed(const struct routine_right *r, uint32_t oid)
{
    while (r != NULL && r->oid != oid) {
        r = r->next;
    }
    return r != NULL;
}

static void add_once(struct arena *a, struct routine_right **list, uint32_t oid)
{
    if (!is_listed(*list, oid)) {
        struct routine_right *r = ARENA_NEW(a, struct routine_right);
        *r = (struct routine_right){*list, oid};
        *list = r;
    }
}

void routine_uses_right(const struct plan_env *env, uint32_t oid)
{
    const struct func_def *built_in = env->routines != NULL ? func_by_id(oid) : NULL;
    if (built_in != NULL) {
        env->routines->reads_reference |= func_reads_reference(built_in);
    }
    if (env->routines != NULL && !authority_is_super(env->authority)) {
        env->routines->nroutine_rights += oid >= OID_FIRST_OF_USERS;
        add_once(env->routines->arena, &env->routines->rights, oid);
    }
}

void routine_uses_operator(const struct plan_env *env, uint32_t oid)
{
    struct routine_uses *u = env->routines;
    if (u != NULL && !is_listed(u->open, oid)) {
        bool is_open = function_is_open(env->catalog, u->database, oid);
        add_once(u->arena, is_open ? &u->open : &u->rights, oid);
    }
}

void routine_uses_call(const struct plan_env *env, const Sherd__V1__RoutineDesc *d)
{
    routine_uses_name(env, d->name);
    routine_uses_right(env, d->id);
    if (env->routines != NULL) {
        env->routines->ncalls++;
        env->routines->may_write |= routine_volatility(d) == FUNC_VOLATILE;
    }
}

void routine_uses_search(const struct plan_env *env)
{
    struct routine_uses *u = env->routines;
    if (u != NULL && !u->uses_search) {
        u->uses_search = true;
        u->search_stamp = search_book_stamp(env->catalog, u->database);
    }
}

bool routine_uses_forbid_inlining(const struct routine_uses *u)
{
    for (const struct routine_name *n = u->names; u->has_inlined_reads && n != NULL; n = n->next) {
        if (strcmp(n->name, "set_config") == 0) {
            return true;
        }
    }
    return false;
}

bool routine_uses_are_current(struct routine_uses *u, const struct catalog *c)
{
    if (u->open != NULL && u->open_revision != catalog_revision(c)) {
        for (const struct routine_right *r = u->open; r != NULL; r = r->next) {
            if (!function_is_open(c, u->database, r->oid)) {
                return false;
            }
        }
        u->open_revision = catalog_is_overlay(catalog_revision(c)) ? 0 : catalog_revision(c);
    }
    if (u->uses_search && u->search_stamp != search_book_stamp(c, u->database)) {
        return false;
    }
    if (u->names == NULL || u->stamp == catalog_routines_stamp(c)) {
        return true;
    }
    for (const struct routine_name *n = u->names; n != NULL; n = n->next) {
        if (n->stamp != stamp_of_name(c, u->database, n->name)) {
            return false;
        }
    }
    u->stamp = catalog_routines_stamp(c);
    return true;
}
