/* The statements of backups and standbys, which PostgreSQL's grammar does not have. */
#ifndef ROUTER_ARCHIVE_COMMAND_H
#define ROUTER_ARCHIVE_COMMAND_H

#include "base/arena.h"

enum verb { VERB_CREATE, VERB_ALTER, VERB_DROP, VERB_VERIFY, VERB_BACKUP, VERB_RESTORE };
enum level {
    LEVEL_CLUSTER,
    LEVEL_DATABASE,
    LEVEL_TABLE,
    LEVEL_ROLE,  /* only RESTORE; without targets, all roles */
    LEVEL_WHOLE, /* of no statement: whatever a backup holds, to verify it */
};

struct path { /* what is not written is NULL */
    char *database, *schema, *name;
};

struct target {
    struct path is, as;
};

struct command {
    enum verb verb;
    const char *tag;
    char *archive, *url; /* or NULL */
    const char *action;  /* of a standby's statement, whose connection is `url`; else NULL */
    enum level level;
    struct {
        struct target *v;
        int n, cap;
    } targets;
    struct {
        struct command_option {
            char *name, *value;
        } * v;
        int n, cap;
    } options;
    char *moment; /* or NULL */
    bool is_trial, is_not_needed;
    bool is_full, is_quick, with_files, if_exists, pauses, resumes;
};

struct status *command_parse(struct arena *a, const char *text,
                             struct command *out) STATUS_MUST_CHECK;

#endif
