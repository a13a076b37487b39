/*
 * The grammar of the commands of a replication connection.
 *
 *   IDENTIFY_SYSTEM
 *   CREATE_REPLICATION_SLOT name [TEMPORARY] LOGICAL plugin [ (option [value], ...) | old options ]
 *   ALTER_REPLICATION_SLOT name (option [value], ...)
 *   DROP_REPLICATION_SLOT name [WAIT]
 *   START_REPLICATION SLOT name LOGICAL X/X [ (option ['value'], ...) ]
 *
 * The old options, such as USE_SNAPSHOT, are turned into their present form.
 */
#ifndef ROUTER_DECODING_COMMAND_PARSE_H
#define ROUTER_DECODING_COMMAND_PARSE_H

#include "base/arena.h"
#include "decoder.h"

enum replication_verb {
    VERB_IDENTIFY,
    VERB_CREATE,
    VERB_ALTER,
    VERB_DROP,
    VERB_START,
};

struct replication_command {
    enum replication_verb kind;
    const char *tag; /* its first word */
    const char *slot, *plugin;
    bool is_temporary, waits;
    uint64_t start;
    struct {
        struct decoder_option *v;
        int n, cap;
    } options;
};

/* Whether the first word is that of a command. Any other text is SQL. */
bool replication_is_command(struct slice text);
/* 42601, or 0A000 for physical replication. */
struct status *replication_parse(struct arena *a, struct slice text,
                                 struct replication_command *out) STATUS_MUST_CHECK;
struct status *replication_refuse_physical(void);

#endif
