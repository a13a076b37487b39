/* What a schema transaction has done to keys that the catalog does not decode. */
#ifndef ROUTER_SCHEMA_SCHEMA_LOG_H
#define ROUTER_SCHEMA_SCHEMA_LOG_H

#include "schema_txn.h"

/* False if it has neither put nor deleted the key. A deleted key has an empty value. */
bool schema_logged_value(const struct schema_txn *s, struct slice key, struct slice *out);
/* The next value that it has put under the prefix and not replaced, or false. *io_at begins at 0. */
bool schema_next_logged(const struct schema_txn *s, struct slice prefix, int *io_at,
                        struct slice *out);

#endif
