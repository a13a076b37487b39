/* The leader's side of metadata/id_conditions.h. */
#ifndef METADATA_RECENT_IDS_H
#define METADATA_RECENT_IDS_H

#include "metadata/client.h"
#include "metadata/id_conditions.h"
#include "omap.h"

/* A zeroed one is valid. */
struct recent_ids {
    struct omap last[ID_USE_COUNT]; /* by id; mod_revision is that of the last such use */
    uint64_t floor;                 /* All uses after this revision are known. */
};

/* `revision` is the current one in all of these. Forgetting frees all memory. */
void recent_ids_forget(struct recent_ids *m, uint64_t revision);
bool recent_ids_allow(const struct recent_ids *m, const Sherd__V1__MetaTxnRequest *r,
                      uint64_t revision);
/* Call it when the request has made its changes. */
void recent_ids_note(struct recent_ids *m, const Sherd__V1__MetaTxnRequest *r, uint64_t revision);

#endif
