/*
 * The keys of rows in a table without a primary key.
 *
 * Usually they are drawn. But a dump loads its rows first and adds the key afterwards, which would
 * write every row a second time. So a load into an empty table takes the values of the first integer
 * column, as long as they rise. If that column becomes the key, the rows are in place already
 * (ddl/adopt_key.c). Drawn keys are larger, so rows stay in the order of their coming.
 *
 * Two loads must not both do so, or they would wait for each other's keys: the first one takes a lock
 * below all rows, and who does not get that at once draws keys.
 */
#ifndef ROUTER_EXEC_HIDDEN_KEY_H
#define ROUTER_EXEC_HIDDEN_KEY_H

#include "writer.h"

/* The first of n consecutive keys for new rows. In a hash-sharded table they decide the order of the
 * rows, so a replay gets the same ones again. */
int64_t hidden_keys_draw(const struct run *r, const Sherd__V1__TableDesc *t, int n);
/* The ordinal of that column; -1 when the table has none, or keys of another kind. */
int hidden_key_source(const Sherd__V1__TableDesc *t);
/* For each batch of complete rows of an insert: may replace their hidden keys. */
struct status *hidden_keys_follow(struct writer *w, struct batch *rows) STATUS_MUST_CHECK;

#endif
