/* See seal.h. */
#include "seal.h"

#include "role_refs.h"
#include "router_internal.h"
#include "routine_uses.h"

static void seal_destroy(void *arg)
{
    struct seal *seal = arg;
    if (!list_is_empty(&seal->idle)) {
        seal->router->seal_hooks->close_idle(seal);
    }
    catalog_unref(seal->catalog);
}

struct seal *seal_create(const struct plan_env *env, struct arena *a, const Sherd__V1__TableDesc *t)
{
    struct seal *seal = ARENA_NEW(a, struct seal);
    *seal = (struct seal){.router = env->router,
                          .catalog = catalog_ref(env->catalog),
                          .database_id = t->database_id,
                          .owner = OWNER_OF(env->catalog, t),
                          .writer = env->authority,
                          .nsettings = t->index_code->n_settings};
    seal->settings = ARENA_ARRAY(a, const char *, seal->nsettings + 1);
    for (size_t i = 0; i < seal->nsettings; i++) {
        seal->settings[i] = arena_strdup(a, t->index_code->settings[i]);
    }
    list_head_init(&seal->idle);
    arena_on_free(a, seal_destroy, seal);
    return seal;
}

struct status *seal_run(struct fiber *f, struct seal *seal, const struct eval_ctx *caller,
                        struct routine_call *call)
{
    return seal->router->seal_hooks->run(f, seal, caller, call);
}
