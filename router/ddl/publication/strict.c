/* See strict.h. */
#include "strict.h"

struct status *replication_risk(const struct plan_env *env, struct status *warning)
{
    const char *setting = env_setting(env, STRICT_REPLICATION_SETTING);
    if (setting != NULL && strcmp(setting, "off") == 0) {
        env_notice(env, warning, "WARNING");
        return NULL;
    }
    struct status *error =
        status_hint(status_sql(INVALID, "55000", "%s", warning->message),
                    "%s To go on, set " STRICT_REPLICATION_SETTING " to off.", warning->hint);
    status_free(warning);
    return error;
}
