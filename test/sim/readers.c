/* See readers.h. */
#include "readers.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/metrics.h"
#include "read/invalidations.h"
#include "router_internal.h"
#include "server_impl.h"

#include <stdio.h>

enum { LOOKS_MAX = 8, TABLES_MAX = 32, INSTANT_NS = 10000 };

static struct {
    void (*looks[LOOKS_MAX])(struct fiber *f, struct client *c);
    struct {
        char *name, *key;
    } tables[TABLES_MAX];
    size_t look_count, table_count;
    struct metric *leased;
    int64_t leased_before;
    uint64_t beside_writers;
} readers;

void readers_add(void (*look)(struct fiber *f, struct client *c))
{
    ASSERT(readers.look_count < LOOKS_MAX);
    readers.looks[readers.look_count++] = look;
}

static bool note_table(void *ctx, const Sherd__V1__TableDesc *d)
{
    (void)ctx;
    const Sherd__V1__ColumnDesc *key = d->n_indexes > 0 && d->indexes[0]->n_columns > 0
                                           ? d->columns[d->indexes[0]->columns[0]->ordinal]
                                           : NULL;
    if (key != NULL && (key->type == TYPE_INT4 || key->type == TYPE_INT8)) {
        readers.tables[readers.table_count].name = mem_strdup(d->name);
        readers.tables[readers.table_count++].key = mem_strdup(key->name);
    }
    return readers.table_count < TABLES_MAX;
}

bool readers_prepare(void)
{
    struct catalog *cat = catalog_current(router_catalog(world.cluster.nodes[1].router));
    catalog_each_table(cat, note_table, NULL);
    catalog_unref(cat);
    readers.leased = metric_counter("sherd_shard_leased_reads_total", NULL, "");
    readers.leased_before = metric_value(readers.leased);
    return readers.table_count > 0;
}

/* The table may have been changed or dropped, so any error is fine. The numbers reach all of its shards. */
static void glance(struct fiber *f, struct client *c)
{
    size_t at = below(readers.table_count);
    const char *name = readers.tables[at].name, *key = readers.tables[at].key;
    int from = (int)below(below(4) == 0 ? 1000000 : 12);
    client_begin(f, c);
    status_free(below(4) != 0
                    ? sql(f, c, NULL, "SELECT * FROM %s WHERE %s = %d", name, key, from)
                    : sql(f, c, NULL, "SELECT * FROM %s WHERE %s >= %d ORDER BY %s LIMIT 2", name,
                          key, from, key));
}

static bool has_invalidations(const struct cluster_node *n)
{
    for (unsigned i = 0; i < n->loop_count; i++) {
        const struct shard_server *s = n->loops.at[i].shards; /* Loops start on demand. */
        for (const struct replica *r = s != NULL ? s->replicas : NULL; r != NULL; r = r->hh.next) {
            if (r->held.invalidations != NULL && invalidations_count(r->held.invalidations) > 0) {
                return true;
            }
        }
    }
    return false;
}

/* The count is a lower bound: the metric is known to be this client's only if hardly any time has passed. */
void readers_act(struct fiber *f, struct client *c)
{
    bool is_beside_writer = has_invalidations(&world.cluster.nodes[c->node->id]);
    int64_t before = metric_value(readers.leased);
    uint64_t began_ns = now();
    if (readers.look_count > 0 && below(2) == 0) {
        readers.looks[below(readers.look_count)](f, c);
    } else {
        glance(f, c);
    }
    readers.beside_writers +=
        is_beside_writer && now() - began_ns < INSTANT_NS && metric_value(readers.leased) > before;
}

void readers_report(void)
{
    printf(SIM_LEASES_LINE "\n",
           (unsigned long long)(metric_value(readers.leased) - readers.leased_before),
           (unsigned long long)readers.beside_writers);
}
