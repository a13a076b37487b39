/* What a schema transaction has done to keys that the catalog does not decode. */
#ifndef ROUTER_SCHEMA_SCHEMA_LOG_H
#define ROUTER_SCHEMA_SCHEMA_LOG_H

#include "schema_txn.h"

/* False if it has neither put nor deleted the key. A deleted key has an empty value. */
bool schema_logged_value(const struct schema_txn *s, struct slice key, struct slice *out);

#endif
