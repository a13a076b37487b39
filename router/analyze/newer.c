/* See newer.h. */
#include "newer.h"

#include "base/version.h"
#include "metadata/client.h"
#include "router/router.h"

struct status *analyze_need_17(const struct analyzer *z)
{
    if (z->env->io == NULL || !z->env->io->is_before_17) {
        return NULL;
    }
    return version_need(meta_version(router_meta(z->env->router)), FEATURE_POSTGRES_17);
}
