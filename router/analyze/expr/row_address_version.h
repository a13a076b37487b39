/* A statement that returns an address also tells the session the version of its row, and one that finds a row
 * by its address has the session compare the two (row_address_guard.h). */
#ifndef ROUTER_ANALYZE_ROW_ADDRESS_VERSION_H
#define ROUTER_ANALYZE_ROW_ADDRESS_VERSION_H

#include "analyze/analyze.h"
#include "row_address.h"

/* The table whose columns this key consists of, or NULL. */
struct rel *ctid_table(const struct query *q, const struct expr *key);

/* The var of xmin, which is made at its first use. The caller adds it to the rels. */
int table_version_var(struct analyzer *z, struct rel *table);

/* These append the table's id and the row's version to a call of the session, if they can be had. */
/* `var` is the marked key, and `rel` is made to pass the version on. */
void ctid_append_version_of_result(struct analyzer *z, struct rel *rel, int var, struct expr *call);
/* `key` is the ctid of a table that the statement writes. */
void ctid_append_version_of_target(struct analyzer *z, const struct expr *key, struct expr *call);
/* `key` is a ctid in an expression of r. */
void ctid_append_version_of_input(struct analyzer *z, struct rel *r, const struct expr *key,
                                  struct expr *call);

/* The third argument of ADDRESS_FOUND. */
void ctid_append_trust(struct analyzer *z, struct expr *call, enum address_trust trust);

#endif
