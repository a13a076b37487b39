/*
 * N5: one statement may swap unique values among rows, but a consumer applies one row at a time. So
 * the UPDATE of a row whose old unique value another row of the command takes becomes a DELETE, which
 * comes before the other changes, and an INSERT in the UPDATE's place. For an exclusion constraint,
 * the value is the row's group (exec/write/exclusion.h), since any two rows of a group may conflict.
 *
 * This works on a *run*: the changes of one command to one table, after its early deletes. A run is
 * held in sorters, which spill to temporary files, so it may have any size.
 */
#ifndef ROUTER_STREAM_HANDOVER_H
#define ROUTER_STREAM_HANDOVER_H

#include "api/journal.h"
#include "descriptors.h"

struct handover;

/* Whether a consumer checks each row against the others by this index. */
bool index_needs_handover(const Sherd__V1__IndexDesc *ix);

struct handover *handover_create(struct router *r);
void handover_destroy(struct handover *h);

/* The table and the catalog are borrowed until the run has been read to its end. */
void handover_begin(struct handover *h, const struct stream_table *table, struct catalog *catalog);
struct status *handover_add(struct fiber *f, struct handover *h,
                            const struct journal_change *change) STATUS_MUST_CHECK;
/* After the last change is added: does a small part of the work. *out is then the next change, which
 * is valid until the next call, or NULL. *out_is_done tells that the run has ended. */
struct status *handover_step(struct fiber *f, struct handover *h, const struct journal_change **out,
                             bool *out_is_done) STATUS_MUST_CHECK;

#endif
