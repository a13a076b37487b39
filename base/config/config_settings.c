/* See config_settings.h. */
#include "config_settings.h"

#include "base/mem.h"

#include <ctype.h>
#include <string.h>

static bool is_variable(const char *entry)
{
    return strncmp(entry, CONFIG_VARIABLE_PREFIX, strlen(CONFIG_VARIABLE_PREFIX)) == 0 &&
           strchr(entry, '=') != NULL;
}

bool config_settings_are_given(const struct config_settings *s)
{
    for (char *const *entry = s->environment; entry != NULL && *entry != NULL; entry++) {
        if (is_variable(*entry)) {
            return true;
        }
    }
    return s->flags != NULL && s->flags[0] != NULL;
}

/* No section has an underscore in its name, so the first one separates it from the key. */
static struct status *set_variable(struct conf *c, const char *name, const char *value)
{
    char *key = mem_strdup(name + strlen(CONFIG_VARIABLE_PREFIX));
    for (char *p = key; *p != '\0'; p++) {
        *p = (char)tolower((unsigned char)*p);
    }
    char *underscore = strchr(key, '_');
    if (underscore != NULL) {
        *underscore = '.';
    }
    struct status *st = conf_set(c, name, key, value);
    mem_free(key);
    return st;
}

static struct status *set_assignments(struct conf *c, const char *const *assignments)
{
    for (const char *const *entry = assignments; entry != NULL && *entry != NULL; entry++) {
        const char *equals = strchr(*entry, '=');
        if (equals == NULL) {
            return status_hint(status_new(INVALID, "--set \"%.60s\" has no value", *entry),
                               "Write --set KEY=VALUE, for example --set node.id=1.");
        }
        char *key = mem_strndup(*entry, (size_t)(equals - *entry));
        struct status *st = conf_set(c, "--set", key, equals + 1);
        mem_free(key);
        TRY(st);
    }
    return NULL;
}

struct status *config_settings_apply(const struct config_settings *s, struct conf *c,
                                     const char **out_password)
{
    *out_password = NULL;
    TRY(set_assignments(c, s->defaults));
    for (char *const *entry = s->environment; entry != NULL && *entry != NULL; entry++) {
        if (!is_variable(*entry)) {
            continue;
        }
        const char *value = strchr(*entry, '=') + 1;
        char *name = mem_strndup(*entry, (size_t)(value - 1 - *entry));
        struct status *st = NULL;
        if (strcmp(name, CONFIG_PASSWORD_VARIABLE) != 0) {
            st = set_variable(c, name, value);
        } else if (value[0] != '\0') {
            *out_password = value;
        }
        mem_free(name);
        TRY(st);
    }
    return set_assignments(c, s->flags);
}
