/*
 * The switches that turn a shortcut off for a session. The setting sherd.disable lists their names.
 *
 * A new switch is one row of SWITCH_ROWS, and settings_values() gives its state to the code that
 * needs it. The switches that operators are taught to set, or that have further values, also have a
 * setting sherd.NAME, and such a shortcut is off if either says so. A name needs a superuser
 * if setting_needs_superuser() says that of sherd.NAME.
 *
 * An unknown name raises only a warning, because a stored list is read by nodes of several
 * releases.
 */
#ifndef ROUTER_SESSION_SWITCHES_H
#define ROUTER_SESSION_SWITCHES_H

#include "base/status.h"

struct session;

#define DISABLE_SETTING "sherd.disable"

#define SWITCH_ROWS(X)                                                                             \
    X(AUTO_RETRY, "auto_retry")                                                                    \
    X(CATALOG_SHORTCUTS, "catalog_shortcuts")                                                      \
    X(COLUMN_CACHE, "column_cache")                                                                \
    X(FAST_WRITES, "fast_writes")                                                                  \
    X(FORWARD_CALLS, "forward_calls")                                                              \
    X(INLINE_FUNCTIONS, "inline_functions")                                                        \
    X(LAZY_FINALIZE, "lazy_finalize")                                                              \
    X(MOVE_SESSION, "move_session")                                                                \
    X(OVERLOAD_CONTROL, "overload_control")                                                        \
    X(PARTIAL_REFRESH, "partial_refresh")                                                          \
    X(PLAN_CACHE, "plan_cache")                                                                    \
    X(PUSHDOWN, "pushdown")                                                                        \
    X(READ_LEASES, "read_leases")                                                                  \
    X(RESERVE_READS, "reserve_reads")                                                              \
    X(ROW_BATCHES, "row_batches")                                                                  \
    X(SEQUENCE_PREFETCH, "sequence_prefetch")                                                      \
    X(USE_INDEXES, "use_indexes")                                                                  \
    X(DEFERRED_READS, "deferred_reads")                                                            \
    X(FORWARD_READS, "forward_reads")                                                              \
    X(PARALLEL_SCANS, "parallel_scans")                                                            \
    X(PASS_COMMITS, "pass_commits")                                                                \
    X(SHORT_LOOKUPS, "short_lookups")

#define SWITCH_ID(id, name) SWITCH_##id,
enum switch_id { SWITCH_ROWS(SWITCH_ID) SWITCH_COUNT };
#undef SWITCH_ID

struct switches {
    bool is_off[SWITCH_COUNT];
};

struct switches switches_of(struct session *s);
/* Fails if only one of the two lists has a name that needs a superuser. */
struct status *switches_check_unprivileged(const char *list, const char *was) STATUS_MUST_CHECK;
/* The switch's name in the list if the setting, in lower case, is sherd.NAME; otherwise NULL. */
const char *switch_of_setting(const char *setting);
/* Warns the client of each unknown name in the list. */
void switches_warn(struct session *s, const char *list);

#endif
