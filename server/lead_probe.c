/* See lead_probe.h. */
#include "lead_probe.h"

#include "api/pb.h"
#include "base/scoped.h"
#include "metadata/lead.h"
#include "sherd/v1/catalog.pb-c.h"

#include <string.h>

void lead_probe_init(struct lead_probe *p)
{
    *p = (struct lead_probe){0};
    pthread_mutex_init(&p->lock, NULL);
}

void lead_probe_deinit(struct lead_probe *p)
{
    buf_deinit(&p->exceptions);
    pthread_mutex_destroy(&p->lock);
}

/* Returns NULL if the key is missing or damaged. */
static void *read_message(struct meta_client *meta, struct slice key,
                          const ProtobufCMessageDescriptor *type, struct arena *a)
{
    struct slice value;
    void *message = NULL;
    bool is_read =
        meta_get(meta, key, &value, NULL) && !status_consume(pb_unpack(type, a, value, &message));
    return is_read ? message : NULL;
}

void lead_probe_update(struct lead_probe *p, struct meta_client *meta, uint64_t node_id)
{
    SCOPED_ARENA(a);
    struct lead_plans plans = lead_plans_read(meta, a);
    bool is_preferred = lead_prefers(meta, &plans, 0, node_id);
    struct buf exceptions = {0};
    for (size_t i = 1; i < plans.leads.n_leads; i++) {
        const Sherd__V1__LeadDesc *d = plans.leads.leads[i];
        SCOPED_BUF(key);
        buf_put_slice(&key, slice_str("db/"));
        buf_put_u32(&key, d->database_id);
        const Sherd__V1__DatabaseDesc *db =
            read_message(meta, buf_slice(&key), &sherd__v1__database_desc__descriptor, a);
        if (db != NULL && is_preferred != lead_prefers(meta, &plans, d->database_id, node_id)) {
            buf_put(&exceptions, db->name, strlen(db->name) + 1);
        }
    }
    pthread_mutex_lock(&p->lock);
    buf_deinit(&p->exceptions);
    p->exceptions = exceptions;
    p->is_preferred = is_preferred;
    pthread_mutex_unlock(&p->lock);
}

bool lead_probe_prefers(struct lead_probe *p, const char *database)
{
    pthread_mutex_lock(&p->lock);
    bool is_exception = false;
    for (size_t at = 0; database != NULL && !is_exception && at < p->exceptions.len;) {
        const char *name = (const char *)p->exceptions.data + at;
        is_exception = strcmp(name, database) == 0;
        at += strlen(name) + 1;
    }
    bool is_preferred = p->is_preferred != is_exception;
    pthread_mutex_unlock(&p->lock);
    return is_preferred;
}
