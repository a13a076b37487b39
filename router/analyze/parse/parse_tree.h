/* A walk over a parse tree. */
#ifndef ROUTER_ANALYZE_PARSE_TREE_H
#define ROUTER_ANALYZE_PARSE_TREE_H

#include "base/status.h"

#include <protobuf-c/protobuf-c.h>

typedef struct status *(*tree_visit)(ProtobufCMessage *m, void *ctx);
/* Visits every message of the tree, from the top. */
struct status *tree_each(ProtobufCMessage *m, tree_visit fn, void *ctx) STATUS_MUST_CHECK;

#endif
