/*
 * Which tables and indexes lie in shared buckets (catalog/placement/colocation.h).
 *
 * That is decided whenever they get new index ids. A table lies in the buckets of its *host* while its primary key
 * begins like the host's. While either of them has no primary key, as during a load of pg_dump's output, it waits
 * in buckets of its own. A table that does not fit any more leaves with a notice.
 *
 * Whoever adds a table to the buckets touches the host's descriptor, and whoever gives them up compares it.
 */
#ifndef ROUTER_DDL_TABLE_COLOCATE_H
#define ROUTER_DDL_TABLE_COLOCATE_H

#include "catalog/table_set.h"
#include "ddl/ddl.h"

/* Keep other schema changes away from the host, but not its readers and writers. The second also lets those
 * that were planned before start over. */
void colocation_hold_host(struct ddl *d, uint32_t host_id);
struct status *colocation_touch_host(struct ddl *d, uint32_t host_id) STATUS_MUST_CHECK;

/* Whether other tables can lie in the buckets of this one. */
struct status *colocation_check_host(struct ddl *d,
                                     const Sherd__V1__TableDesc *host) STATUS_MUST_CHECK;
/* Changes only the descriptor t, so that it lies in the host's buckets. Both have a primary key. */
struct status *colocation_join(struct ddl *d, Sherd__V1__TableDesc *t,
                               const Sherd__V1__TableDesc *host) STATUS_MUST_CHECK;
/* Changes only the descriptor. The table stays sharded by hash, and takes over its host's placement rule. */
void colocation_leave(struct ddl *d, Sherd__V1__TableDesc *t);
/* Whether t, which has left the host, has the rule that it would take over now. */
bool colocation_left_with_rule(struct ddl *d, const Sherd__V1__TableDesc *t, uint32_t host_id);
/* Whether t would stay in the regions that its present rule names, if it followed that of the host. */
bool colocation_keeps_regions(struct ddl *d, const Sherd__V1__TableDesc *t,
                              const Sherd__V1__TableDesc *host);
/* For a new table with colocate_later_id, once its indexes are known. */
struct status *colocation_of_new(struct ddl *d, Sherd__V1__TableDesc *t) STATUS_MUST_CHECK;
/* Chooses the buckets of `fresh`, a new form of `old` whose indexes are about to get new ids. */
void colocation_refit(struct ddl *d, const Sherd__V1__TableDesc *old, Sherd__V1__TableDesc *fresh);
/* Whether the index was given the option sharding = 'range', to keep it out of the buckets. */
bool index_stays_outside(const Sherd__V1__IndexDesc *ix);
/* Whether the secondary index would lie with its rows if it were built now. */
bool colocation_suits_index(struct ddl *d, const Sherd__V1__TableDesc *t,
                            const Sherd__V1__IndexDesc *ix);
/* Gives the index the table's next id, and chooses its place. Its columns and options must be final. */
void index_renumber(struct ddl *d, Sherd__V1__TableDesc *t, Sherd__V1__IndexDesc *ix);

/* The tables that lie in the buckets of t, and with `with_waiting` those that wait for them. */
struct table_set colocation_guests(struct ddl *d, const Sherd__V1__TableDesc *t, bool with_waiting);
/* Whether t shares buckets, has done so, or is going to. */
bool colocation_concerns(struct ddl *d, const Sherd__V1__TableDesc *t);
/* Whether another primary key would move other tables, or end a wait. A job cannot do that. */
bool colocation_ties_key(struct ddl *d, const Sherd__V1__TableDesc *t);
/* Before a rewrite of the host, adds the locks of the guests that must move, so that all are taken at once. */
void colocation_lock_followers(struct ddl *d, const Sherd__V1__TableDesc *old,
                               const Sherd__V1__TableDesc *fresh, const struct table_set *guests);
/* After a change of the host's sharding, ends the waits of its guests if it can have none any more. */
struct status *colocation_dismiss(struct ddl *d, uint32_t host_id,
                                  const struct table_set *guests) STATUS_MUST_CHECK;
/* After a rewrite of the host, does that, and rewrites those of its guests that must move. */
struct status *colocation_follow(struct ddl *d, uint32_t host_id,
                                 const struct table_set *guests) STATUS_MUST_CHECK;
/* Makes the guests of a host that is being dropped leave, apart from the tables that go too. */
struct status *colocation_release(struct ddl *d, const Sherd__V1__TableDesc *host,
                                  const struct table_set *dropped) STATUS_MUST_CHECK;

#endif
