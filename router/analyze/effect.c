/* See effect.h. */
#include "effect.h"

#include <string.h>
#include <strings.h>

static bool is_quiet(const char *patterns, const char *value)
{
    for (const char *p = patterns; p != NULL;) {
        size_t len = strcspn(p, "|");
        bool is_prefix = len > 0 && p[len - 1] == '*';
        if (strncasecmp(p, value, len - is_prefix) == 0 && (is_prefix || value[len] == '\0')) {
            return true;
        }
        p = p[len] == '|' ? p + len + 1 : NULL;
    }
    return false;
}

struct status *effect_warning(const struct effect *e, const char *noun, const char *name,
                              const char *value)
{
    if (e->kind != EFFECT_WARNS || is_quiet(e->quiet, value)) {
        return NULL;
    }
    return status_detail(status_sql(INVALID, "01000",
                                    "%s \"%s\" is accepted, but does not work as in PostgreSQL",
                                    noun, name),
                         "%s", e->text);
}
