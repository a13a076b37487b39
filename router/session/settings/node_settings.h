/* PostgreSQL's settings that show a part of the node's configuration. None of them can be set. */
#ifndef ROUTER_SESSION_NODE_SETTINGS_H
#define ROUTER_SESSION_NODE_SETTINGS_H

#include "setting_rows.h"

struct session;

/* The value of a SETTING_FIXED. It is valid until the fiber parks or reads another setting. */
const char *node_setting(struct session *s, const struct setting_def *d);
/* Whether it is a text even where its value looks like a number, as an IP address does. */
bool node_setting_is_text(const char *name);
/* Paths on the host are shown only to superusers and to members of pg_read_all_settings. */
bool setting_is_hidden(struct session *s, const char *name);
struct status *setting_may_read(struct session *s, const char *name) STATUS_MUST_CHECK;

#endif
