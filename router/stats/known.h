/* Within stats/: the tables that a router has written or planned for. */
#ifndef ROUTER_STATS_KNOWN_H
#define ROUTER_STATS_KNOWN_H

#include "router_shared.h"
#include "stats.h"
#include "tally.h"

#include <math.h>
#include <uthash.h>

#define STATS_PREFIX "stats/"

/* Not to be held over a park: it goes with its table. */
struct known {
    UT_hash_handle hh;
    uint32_t table, generation; /* metadata/table_ids.h */
    bool is_loaded; /* `stats` is what the metadata has, or newer */
    struct table_stats *stats;
    bool is_glance;
    uint64_t writer;
    uint64_t epoch; /* plans from before are made again */

    struct tally *tally;
    int64_t growth_base;  /* the tally's growth when `stats` came */
    uint64_t due_samples; /* the tally's samples when it became due */
    uint64_t judge_at; /* number of changes at which to see whether it is due */
    bool is_far_off;   /* plans made from what is known may be bad ones */
    bool was_planned;  /* A plan has used the table. */
    int samplers;      /* analyses that are under way on this loop */
    uint64_t rest_ns;  /* after a failure, no plan waits for a sample until then */
    uint64_t due_ns;   /* 0: it is not due */
    uint64_t
        after_txn; /* the transactions up to this one have made it due: they have to end first */
    enum { VALUES_UNASKED, VALUES_WANTED, VALUES_SETTLED } own_values; /* regions.c */
};

struct stats {
    struct router *router;
    struct known *tables;
    unsigned sweep_at; /* so many of them */
    uint64_t epoch;
    bool has_orphans; /* the metadata may have statistics of dropped tables */
    struct meta_listener of_stats, of_tables;
    struct cond woken, sampled;
    struct meta_listener of_settings, of_nodes;
    uint64_t review_ns; /* when stats_review() is due; 0: it is not */
};

/* Inserted less deleted rows since its statistics. */
static inline int64_t known_growth(const struct known *k)
{
    return k->tally->growth - k->growth_base;
}

/* It has grown or shrunk so much that its plans are made again. */
static inline bool known_is_outgrown(const struct known *k)
{
    double rows = k->stats != NULL ? k->stats->stored->rows : 0;
    return fabs((double)known_growth(k)) >= fmax(STATS_FEW_ROWS, rows / 2);
}

/* known.c */
struct known *known_find(const struct stats *s, uint32_t table);
/* Makes it if need be, and reads what the metadata has. */
struct known *known_get(struct stats *s, uint32_t table);
/* The same, and it forgets what is known of earlier tables with that id. */
struct known *known_of(struct stats *s, const Sherd__V1__TableDesc *t);
/* Takes the statistics, which may be NULL. */
void known_set(struct stats *s, struct known *k, struct table_stats *stats);
/* The revision of the key; 0: it is not there. */
uint64_t known_revision(const struct stats *s, const char *prefix, uint32_t table);
/* The value of "name=value" among options. */
const char *stats_option(size_t n, char *const *options, const char *name, const char *otherwise);

/* analyze.c */
struct analysis {
    const struct catalog *catalog;
    const Sherd__V1__TableDesc *table;
    const bool *columns;
    int target;
    struct txn *txn; /* as of a sample */
    bool is_by_hand;
    bool may_glance;
    bool skips_empty;
    bool is_settled; /* all changes that were counted are in the shards, or undone */
    bool is_private; /* It only gives this loop the values that may not be published. */
};
struct status *analysis_run(struct fiber *f, struct stats *s,
                            const struct analysis *x) STATUS_MUST_CHECK;

/* regions.c */
/* Whether a placement rule forbids publishing values of the table. */
bool stats_are_confined(struct router *r, const struct catalog *c, const Sherd__V1__TableDesc *t);
/* Whether the table is confined, and this node is within its regions. */
bool stats_are_confined_here(struct router *r, const Sherd__V1__TableDesc *t);
struct status *stats_remove_values(struct arena *a, struct slice *io_bytes) STATUS_MUST_CHECK;
/* Removes the values that have been published of confined tables. */
struct status *stats_review(struct fiber *f, struct router *r) STATUS_MUST_CHECK;

/* automatic.c */
/* Rules, nodes or statistics may have changed. */
void automatic_review_soon(struct stats *s);
void automatic_fiber(struct fiber *f, void *stats);
/* The table is to be sampled soon. */
void automatic_urge(struct stats *s, struct known *k);
/* Whether a transaction of this node, up to that one, has uncommitted rows in the table. */
struct status *automatic_has_writer(struct fiber *f, struct router *r, uint32_t table,
                                    uint64_t last_txn, bool *out) STATUS_MUST_CHECK;

#endif
