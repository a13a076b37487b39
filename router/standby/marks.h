/* Storing and publishing marks: M4 and M6 in docs/internals/standby.md. */
#ifndef ROUTER_STANDBY_MARKS_H
#define ROUTER_STANDBY_MARKS_H

#include "change_list.h"
#include "run.h"

enum { MARKS_WAITING_MAX = 1000 };

/* Appends the changes and the wipes of `later`, which it borrows. Nothing else may have filled *io. */
void marks_join_changes(struct arena *a, Sherd__V1__StandbyCatalog *io,
                        const Sherd__V1__StandbyCatalog *later);
/* Adds the progress to d's change, which fails if it arrives after a later one. */
void marks_put_progress(struct ddl *d, const Sherd__V1__StandbyProgress *progress);
/* Computes what the mark reserves for its new objects. If a node lacks that, it fails, and the standby stays
 * at its last mark. */
struct status *marks_check_memory(struct fiber *f, struct router *r,
                                  const struct change_list *changes,
                                  uint32_t *out_mb) STATUS_MUST_CHECK;
/* Stores the progress, and its newest mark with these condensed changes.
 * Without a delay it may publish the mark too. */
struct status *marks_store(struct fiber *f, struct site_run *run, struct change_list *changes,
                           const Sherd__V1__StandbyProgress *progress) STATUS_MUST_CHECK;
/* Deletes what an interrupted marks_store() has left above the newest mark. */
struct status *marks_tidy(struct fiber *f, const struct site_run *run,
                          uint64_t newest) STATUS_MUST_CHECK;

/* The published mark, from the cache. *out is NULL if there is none. */
struct status *marks_shown(struct router *r, struct arena *a,
                           Sherd__V1__StandbyMark **out) STATUS_MUST_CHECK;
/* The moment of the mark that a promotion at `moment` would keep, from the cache. */
uint64_t marks_kept_at(struct router *r, struct arena *a, uint64_t moment);
/* The moment of the newest waiting mark that was drawn by that time of this site's clock, or 0. */
uint64_t marks_drawn_by(struct router *r, int64_t wall_ms);
/* Publishes the waiting marks whose moment is at most `moment`, and those of a publication that was
 * interrupted. */
struct status *marks_publish(struct fiber *f, struct site_run *run,
                             uint64_t moment) STATUS_MUST_CHECK;
/* For a promotion: adds to d's change the deletion of the waiting marks, the progress, the published mark
 * and its hold. Sessions then read the present. */
void marks_end(struct ddl *d);

#endif
