/* Where the calls in a table's keys run. analyze/routine/index_code.h explains why they are sealed. */
#ifndef ROUTER_CATALOG_SEAL_H
#define ROUTER_CATALOG_SEAL_H

#include "routine_call.h"

/* Sessions that share a plan share its seals, and each running call has a private session. */
struct seal {
    struct router *router;
    struct catalog *catalog; /* all that the calls see */
    uint32_t database_id;
    uint32_t owner; /* of the table; the calls run with the privileges of that role */
    size_t nsettings;
    const char **settings;   /* IndexCode.settings */
    struct list idle;        /* private sessions that no call is using */
    struct authority writer; /* that needs the key */
};

/* session/routine/sealed.c implements these, and router_hooks.c fills them in. */
struct seal_hooks {
    struct status *(*run)(struct fiber *f, struct seal *seal, const struct eval_ctx *caller,
                          struct routine_call *call);
    void (*close_idle)(struct seal *seal);
};

/* For the keys of a table that has an index_code. It lives as long as the arena. */
struct seal *seal_create(const struct plan_env *env, struct arena *a,
                         const Sherd__V1__TableDesc *t);
struct status *seal_run(struct fiber *f, struct seal *seal, const struct eval_ctx *caller,
                        struct routine_call *call) STATUS_MUST_CHECK;

#endif
