/* Users' text search objects as the session sees them: for struct type_names, and for SET. */
#ifndef ROUTER_SESSION_SEARCH_NAMES_H
#define ROUTER_SESSION_SEARCH_NAMES_H

#include "session/session_internal.h"

bool session_search_put(struct session *s, type_oid type, int64_t oid, struct buf *out);
struct status *session_search_find(struct session *s, type_oid type, struct slice name,
                                   int64_t *out) STATUS_MUST_CHECK;
struct status *session_search_recipe(void *ctx, uint32_t oid, struct buf *out) STATUS_MUST_CHECK;
/* Replaces a value of default_text_search_config, which is on the heap, with the qualified name of
 * its configuration. 22023 if there is none. */
struct status *session_search_qualify(struct session *s, char **io_value) STATUS_MUST_CHECK;

#endif
