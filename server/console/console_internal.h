/* What the files of server/console/ share. */
#ifndef SERVER_CONSOLE_CONSOLE_INTERNAL_H
#define SERVER_CONSOLE_CONSOLE_INTERNAL_H

#include "console.h"
#include "recorder.h"
#include "router/console.h"

struct console {
    struct node *node;
    struct gateway *gateway;
    struct recorder *recorder;
    struct console_logins *logins;
    struct meta_listener listener; /* of what logins depend on; as long as there is last_known */
    struct timer review;           /* of the logins, once a change has arrived as a whole */
    struct last_known *last_known; /* NULL until the node has a metadata client */
    struct worker *bundler;        /* NULL until the first debug bundle */
    struct list work;              /* struct console_work */
    struct cond work_ended;
    bool has_waited; /* for the metadata group, at a login during the start */
    bool is_stopped;
};

/* A fiber that uses the node's parts, which must not stop before it has ended. */
struct console_work {
    struct list link;
    struct fiber *fiber;
    enum work_kind { WORK_OTHER, WORK_LOGIN, WORK_SQL } kind;
    const char *token, *run; /* of SQL from the editor, which can be cancelled by them; or NULL */
};

/* A node that waits for its cluster's first start has its id only in the configuration. */
static inline uint64_t console_own_id(const struct node *n)
{
    return n->identity.node_id != 0 ? n->identity.node_id : n->config->node_id;
}

/* ---- console.c ---- */

/* Before a login: whether it must be judged without the metadata group. A node that is starting waits
 * briefly for the group first, so that an ordinary start never uses the saved roles. */
bool console_is_cut_off(struct fiber *f, struct node *n);

/* ---- calls.c ---- */

/* Appends the JSON answer. */
struct status *console_call(struct fiber *f, struct console *c, struct console_work *work,
                            const Sherd__V1__ConsoleCall *call, struct buf *out) STATUS_MUST_CHECK;

/* ---- cluster_view.c ---- */

/* The ids of the nodes that have not been removed, as far as this node knows them. */
size_t cluster_node_ids(struct node *n, struct arena *a, uint64_t **out);
/* Nodes, shards and what is wrong. Without `all_shards` only a few notable shards are listed. Keys
 * show their values only if the role may read their table. */
void cluster_put_view(struct fiber *f, struct node *n, uint32_t role, bool all_shards,
                      struct arena *a, struct json_writer *w);
/* The tables with their sizes. */
struct console_tables cluster_tables(struct fiber *f, struct node *n, struct router *r,
                                     struct arena *a);

/* ---- timelines.c ---- */

/* node_id 0: the sum of all nodes. */
void timelines_put_history(struct fiber *f, struct node *n, uint64_t node_id, uint64_t span_ms,
                           struct arena *a, struct json_writer *w);
void timelines_put_points(const Sherd__V1__NodeReport *const *reports, size_t count,
                          uint64_t from_ms, uint64_t until_ms, uint64_t step_ms, struct arena *a,
                          struct json_writer *w);
void timelines_put_events(const Sherd__V1__NodeReport *const *reports, size_t count, size_t most,
                          struct arena *a, struct json_writer *w);

/* ---- report.c ---- */

/* Everything that the request asks for but its call. */
struct status *report_make(struct fiber *f, struct console *c,
                           const Sherd__V1__NodeReportRequest *q, struct arena *a,
                           Sherd__V1__NodeReport *out) STATUS_MUST_CHECK;

#endif
