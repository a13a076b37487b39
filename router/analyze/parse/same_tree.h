/* Comparing parsed queries and expressions. */
#ifndef ROUTER_ANALYZE_SAME_TREE_H
#define ROUTER_ANALYZE_SAME_TREE_H

#include <pg_query/pg_query.pb-c.h>

#include <stdbool.h>

/* Whether two nodes of one kind say the same, wherever they stand in their texts, and whether a call
 * has a syntax of its own or not. False also when they nest too deeply to tell. */
bool same_tree(const ProtobufCMessage *x, const ProtobufCMessage *y);

#endif
