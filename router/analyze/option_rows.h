/* The options of statements, such as storage parameters, each with its mark (effect.h). */
#ifndef ROUTER_ANALYZE_OPTION_ROWS_H
#define ROUTER_ANALYZE_OPTION_ROWS_H

#include "effect.h"

#define OPTION_KINDS(X)                                                                            \
    X(STORAGE, "storage parameter")                                                                \
    X(OPERATOR_CLASS, "operator class option")                                                     \
    X(SEQUENCE, "sequence option")                                                                 \
    X(COPY, "COPY option")                                                                         \
    X(EXPLAIN, "EXPLAIN option")                                                                   \
    X(VACUUM, "VACUUM option")                                                                     \
    X(ANALYZE, "ANALYZE option")                                                                   \
    X(REINDEX, "REINDEX option")                                                                   \
    X(CLUSTER, "CLUSTER option")                                                                   \
    X(DATABASE, "database option")                                                                 \
    X(ROLE, "role option")                                                                         \
    X(EXTENSION, "extension option")                                                               \
    X(FUNCTION, "function attribute")                                                              \
    X(AGGREGATE, "aggregate attribute")                                                            \
    X(OPERATOR, "operator attribute")                                                              \
    X(RANGE, "range type attribute")                                                               \
    X(COLLATION, "collation attribute")                                                            \
    X(PUBLICATION, "publication parameter")                                                        \
    X(SUBSCRIPTION, "subscription parameter")                                                      \
    X(CONNECTION, "connection option")                                                             \
    X(COLUMN, "column option")                                                                     \
    X(STATISTICS, "statistics kind")                                                               \
    X(PLPGSQL, "PL/pgSQL option")                                                                  \
    X(SEARCH, "text search parameter")                                                             \
    X(BACKUP, "backup and restore parameter")                                                      \
    X(S3, "S3 URL parameter")                                                                      \
    X(SLOT, "replication slot option")                                                             \
    X(PGOUTPUT, "pgoutput option")                                                                 \
    X(TEST_DECODING, "test_decoding option")                                                       \
    X(WAL2JSON, "wal2json option")                                                                 \
    X(SHERD_JSON, "sherd_json option")

enum option_kind {
#define X(kind, noun) OPTIONS_OF_##kind,
    OPTION_KINDS(X)
#undef X
};

const char *option_noun(enum option_kind kind);
/* The name is the parser's. NULL: there is no such option. */
const struct effect *option_effect(enum option_kind kind, const char *name);
/* The warning for an option that has been accepted, or NULL. One without a row always gets one. */
struct status *option_warning(enum option_kind kind, const char *name,
                              const char *value) STATUS_MUST_CHECK;

#endif
