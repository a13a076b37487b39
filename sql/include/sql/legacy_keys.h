/*
 * Lets an index on the legacy lower() or upper() (func_def.is_legacy_text) serve equality with the
 * Unicode function, so that such queries stay fast until the index is rebuilt.
 *
 * If lower(x) is 'ștefan', the index has x under 'ștefan' or under 'Ștefan', which the legacy
 * function left unchanged. A scan of these keys finds every such row, and possibly others.
 */
#ifndef SQL_LEGACY_KEYS_H
#define SQL_LEGACY_KEYS_H

#include "sql/expr.h"

/* If f is the Unicode lower() or upper(): a function from a text[] of its results to a text[] of the
 * keys to scan. That returns NULL if there are too many keys. For any other f: NULL. */
const struct func_def *legacy_keys_function(const struct func_def *f);

#endif
