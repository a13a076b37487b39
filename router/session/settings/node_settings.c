/* See node_settings.h. */
#include "node_settings.h"

#include "session/force_interrupt.h"
#include "session/identity.h"
#include "session/session_internal.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

enum { ROLE_READ_ALL_SETTINGS = 3374 };

static bool is_path(const char *name)
{
    return strcasecmp(name, "data_directory") == 0 || strcasecmp(name, "log_directory") == 0 ||
           strcasecmp(name, "unix_socket_directories") == 0;
}

/* The configuration may name a folder relative to that in which the node was started. */
static const char *absolute(const char *path)
{
    static _Thread_local char whole[PATH_MAX];
    return path[0] != '/' && realpath(path, whole) != NULL ? whole : path;
}

bool node_setting_is_text(const char *name)
{
    return is_path(name) || strcmp(name, "cluster_name") == 0 ||
           strcmp(name, "listen_addresses") == 0;
}

const char *node_setting(struct session *s, const struct setting_def *d)
{
    const struct config *c = s->router->config;
    const struct {
        const char *name;
        const char *text;
        uint32_t number;
        const char *unit; /* of the number; NULL: the value is the text */
    } values[] = {
        {"cluster_name", .text = c->cluster_name},
        {"data_directory", .text = c->data_dir},
        {"listen_addresses", .text = c->listen != NULL ? c->listen : c->host},
        {"log_directory", .text = c->log_dir},
        {"max_connections", .number = c->sql_connections_max, .unit = ""},
        {"port", .number = c->sql_port, .unit = ""},
        {"shared_buffers", .number = config_cache_mb(c), .unit = "MB"},
        {"sherd.forced_interrupts", .number = force_interrupt_count(), .unit = ""},
        {"ssl", .text = c->tls != NULL ? "on" : "off"},
        {"superuser_reserved_connections", .number = c->superuser_reserved, .unit = ""},
        {"temp_file_limit", .number = c->session_temp_mb, .unit = "MB"},
        {"unix_socket_directories", .text = c->socket_dir},
    };
    for (size_t i = 0; i < sizeof(values) / sizeof(*values); i++) {
        if (strcmp(values[i].name, d->name) != 0) {
            continue;
        }
        if (values[i].unit == NULL) {
            const char *text = values[i].text != NULL ? values[i].text : "";
            return is_path(d->name) ? absolute(text) : text;
        }
        (void)snprintf(s->shown_number, sizeof(s->shown_number), "%u%s", values[i].number,
                       values[i].unit);
        return s->shown_number;
    }
    return d->value;
}

bool setting_is_hidden(struct session *s, const char *name)
{
    return is_path(name) && !identity_is(s, ROLE_READ_ALL_SETTINGS, MEMBER_INHERITS);
}

struct status *setting_may_read(struct session *s, const char *name)
{
    if (!setting_is_hidden(s, name)) {
        return NULL;
    }
    return status_detail(status_new(DENIED, "permission denied to examine \"%s\"", name),
                         "Only roles with privileges of the \"pg_read_all_settings\" role may "
                         "examine this parameter.");
}
