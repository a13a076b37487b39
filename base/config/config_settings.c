/* See config_settings.h. */
#include "config_settings.h"

#include "base/mem.h"
#include "base/text_file.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* For a Service whose name begins with sherdd, Kubernetes sets NAME_SERVICE_HOST, NAME_SERVICE_PORT*,
 * NAME_PORT=tcp://... and NAME_PORT_7432_TCP*. */
static bool is_service_variable(const char *entry)
{
    char *name = mem_strndup(entry, strcspn(entry, "="));
    const char *port = strstr(name, "_PORT_");
    bool is_of_service = strstr(name, "_SERVICE_HOST") != NULL ||
                         strstr(name, "_SERVICE_PORT") != NULL ||
                         strstr(entry, "_PORT=tcp://") != NULL ||
                         (port != NULL && isdigit((unsigned char)port[strlen("_PORT_")]));
    mem_free(name);
    return is_of_service;
}

static bool is_variable(const char *entry)
{
    return strncmp(entry, CONFIG_VARIABLE_PREFIX, strlen(CONFIG_VARIABLE_PREFIX)) == 0 &&
           strchr(entry, '=') != NULL && !is_service_variable(entry);
}

/* Drops the line end, blanks and quotes around a value. */
static struct status *set_value(struct conf *c, const char *origin, const char *key,
                                const char *value)
{
    struct slice bare = text_file_bare_value(value);
    /* The node would leave its rows behind, and start with an empty directory. */
    if (strcmp(key, "storage.data_dir") == 0 && bare.len != strlen(value) &&
        access(value, F_OK) == 0) {
        return status_hint(status_new(INVALID,
                                      "%s: the name of the data directory has a line break, blanks "
                                      "or quotes around it",
                                      origin),
                           "Rename the directory to \"%.*s\".", (int)bare.len,
                           (const char *)bare.data);
    }
    char *text = mem_strndup(bare.data, bare.len);
    struct status *st = conf_set(c, origin, key, text);
    mem_free(text);
    return st;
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
    struct status *st = set_value(c, name, key, value);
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
        struct status *st = set_value(c, "--set", key, equals + 1);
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

static void expand_home(char **path)
{
    const char *home = getenv("HOME"), *text = *path;
    if (text == NULL || text[0] != '~' || (text[1] != '/' && text[1] != '\0') || home == NULL ||
        home[0] == '\0' || access(text, F_OK) == 0) {
        return;
    }
    char *expanded = mem_printf("%s%s", home, text + 1);
    mem_free(*path);
    *path = expanded;
}

struct status *config_settings_expand_paths(const struct conf *c, struct config *cfg)
{
    struct config_backup *backup = &cfg->backup;
    char **paths[] = {&cfg->data_dir,    &cfg->log_dir,       &cfg->logger,
                      &cfg->tls_dir,     &cfg->password_file, &cfg->socket_dir,
                      &backup->key_file, &backup->ca_file,    &backup->credentials_file,
                      &cfg->key_file,    &cfg->grids_dir};
    for (size_t i = 0; i < sizeof(paths) / sizeof(*paths); i++) {
        expand_home(paths[i]);
    }
    for (int i = 0; i < backup->directory_count; i++) {
        expand_home(&backup->directories[i]);
    }
    const char *data = cfg->data_dir;
    if (data != NULL && (data[0] == '~' || data[0] == '$') && access(data, F_OK) != 0) {
        return status_hint(
            conf_error(c, NULL, "\"storage.data_dir\" is \"%s\", which no shell has expanded",
                       data),
            "Write the whole path. Only \"~/\" is expanded, and only if HOME is set.");
    }
    return NULL;
}
