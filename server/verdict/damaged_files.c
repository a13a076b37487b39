/* The conditions of this node's files. A restart forgets the repairs, and finds open damage again. */
#include "verdict_internal.h"

#include "base/disk/damage.h"
#include "metadata/rejoin.h"
#include "scrub.h"
#include "set_aside.h"

#include <inttypes.h>

enum { FILES_NAMED = 5, DAY_MS = 24 * 3600 * 1000, FAILING_DISK_REPAIRS = 3 };

void damaged_files_judge(const struct node *n, struct diagnosis *l)
{
    uint64_t id = n->identity.node_id;
    struct damage *all = NULL;
    size_t count = damage_list(l->arena, &all);
    uint32_t damaged = 0, repaired = 0;
    const struct damage *latest = NULL;
    for (const struct damage *d = all; d < all + count; d++) {
        if (d->repaired_ms == 0 && ++damaged <= FILES_NAMED) {
            diagnosis_add(l, CONDITION_FILE_DAMAGED, "\"%s\" on node %" PRIu64 " is damaged: %s",
                          d->path, id, d->what);
        } else if (d->repaired_ms > (int64_t)loop_wall_ms(n->loop) - DAY_MS) {
            repaired++;
            latest = latest == NULL || d->repaired_ms >= latest->repaired_ms ? d : latest;
        }
    }
    if (damaged > FILES_NAMED) {
        diagnosis_add(l, CONDITION_FILE_DAMAGED, "further damaged files on node %" PRIu64 ": %u",
                      id, damaged - FILES_NAMED)
            ->count = damaged - FILES_NAMED;
    }
    const char *problem = scrub_problem(n);
    if (problem != NULL) {
        diagnosis_add(l, CONDITION_FILE_DAMAGED, "node %" PRIu64 " cannot read all its files: %s",
                      id, problem);
    }
    if (set_aside_path(n) != NULL) {
        diagnosis_add(
            l, CONDITION_FILE_DAMAGED,
            "node %" PRIu64 " keeps its former stores in \"%s\" until its replicas are "
            "complete; if rows stay damaged on all nodes, they can be salvaged from there",
            id, set_aside_path(n));
    }
    if (latest != NULL) {
        diagnosis_add(l, CONDITION_FILE_REPAIRED,
                      "node %" PRIu64 " has repaired %u damaged file%s in the last day, the latest "
                      "being \"%s\"",
                      id, repaired, repaired == 1 ? "" : "s", latest->path)
            ->count = repaired;
    }
    if (repaired >= FAILING_DISK_REPAIRS) {
        diagnosis_add(l, CONDITION_DISK_FAILING,
                      "the disk of \"%s\" on node %" PRIu64 " keeps damaging files",
                      n->config->data_dir, id);
    }
}

void rejoins_judge(const struct node *n, const Sherd__V1__MetaStatusReply *r, struct diagnosis *l)
{
    for (size_t i = 0; i < r->n_nodes; i++) {
        const Sherd__V1__NodeDesc *d = r->nodes[i]->node;
        struct rejoin_record record = rejoin_read(n->meta, d);
        if (d->state == SHERD__V1__NODE_STATE__NODE_GONE) {
            continue;
        }
        if (record.is_under_way) {
            diagnosis_add(l, CONDITION_FILE_DAMAGED,
                          "node %" PRIu64 " has lost data, and its replicas are being removed so "
                          "that it can rejoin",
                          d->address->node_id);
        } else if (record.fenced_ms + REJOIN_INTERVAL_MS > (uint64_t)loop_wall_ms(n->loop)) {
            diagnosis_add(l, CONDITION_FILE_REPAIRED,
                          "node %" PRIu64 " has lost data in the last day, and has rejoined",
                          d->address->node_id);
        }
    }
}
