/* The names by which the server knows the objects of `sherd migrate`. A user's name that only begins
 * like one of them means nothing. */
#ifndef ROUTER_MIGRATION_H
#define ROUTER_MIGRATION_H

#include <stdbool.h>
#include <string.h>

#define MIGRATION_PREFIX "sherd_migrate_"
#define MIGRATION_APPLICATION "sherd migrate" /* how the application_name of its sessions begins */
/* A setting of the database from the pause of a switch to its end: "SECONDS_SINCE_1970 COMMAND". */
#define MIGRATION_PAUSE_SETTING "sherd_migrate.pause"

static inline bool is_prefix_and_migration_id(const char *name, const char *prefix)
{
    enum { ID_DIGITS = 12 };
    size_t at = strlen(prefix);
    return strncmp(name, prefix, at) == 0 && strlen(name + at) == ID_DIGITS &&
           strspn(name + at, "0123456789abcdef") == ID_DIGITS;
}

/* Of a migration's subscription, and of the slot and the role of its way back. */
static inline bool is_migration_name(const char *name)
{
    return is_prefix_and_migration_id(name, MIGRATION_PREFIX);
}

/* Of the slot and the role with which `sherd migrate check` tries the way back. */
static inline bool is_migration_trial_name(const char *name)
{
    return is_prefix_and_migration_id(name, MIGRATION_PREFIX "trial_");
}

#endif
