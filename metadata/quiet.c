/* See quiet.h. */
#include "quiet.h"

#include "base/scoped.h"
#include "keys.h"

struct quiet_check {
    struct meta_server *server;
    struct meta_batch *batch;
    const Sherd__V1__MetaTxnRequest *request;
    struct arena *arena;
    uint64_t node_id;
};

static struct slice bytes_of(ProtobufCBinaryData b)
{
    return slice_make(b.data, b.len);
}

/* NULL if the bytes are damaged. */
static const void *unpack(const struct quiet_check *x, const ProtobufCMessageDescriptor *d,
                          struct slice value)
{
    void *message = NULL;
    return status_consume(pb_unpack(d, x->arena, value, &message)) ? NULL : message;
}

/* ---- schemas ---- */

static bool is_own_schema_value(const struct quiet_check *x, struct slice value)
{
    const Sherd__V1__SchemaDesc *d = unpack(x, &sherd__v1__schema_desc__descriptor, value);
    return d != NULL && d->temp_node == x->node_id;
}

/* Whether it is a temporary schema of the node, or the request makes it one. */
static bool is_own_schema(const struct quiet_check *x, uint32_t id)
{
    SCOPED_BUF(key);
    meta_key(&key, META_PREFIX_SCHEMA, id, 4);
    const struct omap_entry *e = meta_batch_get(x->batch, buf_slice(&key));
    if (e != NULL) {
        return is_own_schema_value(x, omap_entry_value(e));
    }
    for (size_t i = 0; i < x->request->n_puts; i++) {
        if (slice_eq(bytes_of(x->request->puts[i]->key), buf_slice(&key))) {
            return is_own_schema_value(x, bytes_of(x->request->puts[i]->value));
        }
    }
    return false;
}

/* ---- jobs ---- */

static bool is_own_table_or_gone(const struct quiet_check *x, uint32_t id)
{
    SCOPED_BUF(key);
    meta_key(&key, META_PREFIX_TABLE, id, 4);
    const struct omap_entry *e = meta_batch_get(x->batch, buf_slice(&key));
    if (e == NULL) {
        return true;
    }
    const Sherd__V1__TableDesc *d =
        unpack(x, &sherd__v1__table_desc__descriptor, omap_entry_value(e));
    return d != NULL && is_own_schema(x, d->schema_id);
}

static bool locks_only_own(const struct quiet_check *x, struct slice value)
{
    const Sherd__V1__JobDesc *job = unpack(x, &sherd__v1__job_desc__descriptor, value);
    const Sherd__V1__SchemaChange *c = job != NULL ? job->schema : NULL;
    bool is_own = c != NULL && !c->is_announced && c->n_sequences == 0;
    for (size_t i = 0; is_own && i < c->n_locks; i++) {
        is_own = is_own_table_or_gone(x, c->locks[i]->table_id);
    }
    for (size_t i = 0; is_own && i < c->n_table_locks; i++) {
        is_own = is_own_table_or_gone(x, c->table_locks[i]->table_id);
    }
    for (size_t i = 0; is_own && i < c->n_schemas; i++) {
        is_own = is_own_schema(x, c->schemas[i]);
    }
    return is_own;
}

static uint64_t *quiet_job_slot(struct meta_server *s, uint64_t job_id)
{
    return &s->quiet_jobs[job_id % META_QUIET_JOBS];
}

/* Others may be waiting for the end of a job that was not quiet from its beginning. */
static bool has_been_quiet(const struct quiet_check *x, struct slice key)
{
    uint64_t id = meta_key_id(key, META_PREFIX_JOB);
    return meta_batch_get(x->batch, key) == NULL || *quiet_job_slot(x->server, id) == id;
}

static void remember_job(struct meta_server *s, struct slice key, bool is_quiet)
{
    uint64_t id = meta_key_id(key, META_PREFIX_JOB), *slot = quiet_job_slot(s, id);
    if (id != 0 && (is_quiet || *slot == id)) {
        *slot = is_quiet ? id : 0;
    }
}

/* ---- keys ---- */

static bool is_own_descriptor(const struct quiet_check *x, struct slice key, struct slice value)
{
    if (meta_key_has(key, META_PREFIX_TABLE)) {
        const Sherd__V1__TableDesc *d = unpack(x, &sherd__v1__table_desc__descriptor, value);
        return d != NULL && is_own_schema(x, d->schema_id);
    }
    if (meta_key_has(key, META_PREFIX_SEQ)) {
        const Sherd__V1__SequenceDesc *d = unpack(x, &sherd__v1__sequence_desc__descriptor, value);
        return d != NULL && is_own_schema(x, d->schema_id);
    }
    return meta_key_has(key, META_PREFIX_SCHEMA) && is_own_schema_value(x, value);
}

/* Names exist for their uniqueness, which the leader checks: no cache needs them at once. */
static bool is_unwatched(struct slice key)
{
    return meta_key_is_silent(key) || meta_key_has(key, "name/");
}

static bool is_quiet_put(const struct quiet_check *x, struct slice key, struct slice value)
{
    if (meta_key_has(key, META_PREFIX_JOB)) {
        return has_been_quiet(x, key) && locks_only_own(x, value);
    }
    return is_unwatched(key) || is_own_descriptor(x, key, value);
}

static bool is_quiet_delete(const struct quiet_check *x, struct slice key)
{
    if (meta_key_has(key, META_PREFIX_JOB)) {
        return has_been_quiet(x, key);
    }
    const struct omap_entry *e = meta_batch_get(x->batch, key);
    return e == NULL || is_unwatched(key) || is_own_descriptor(x, key, omap_entry_value(e));
}

bool quiet_judge(struct meta_server *s, struct meta_batch *b, uint64_t node_id,
                 const Sherd__V1__MetaTxnRequest *r)
{
    SCOPED_ARENA(a);
    struct quiet_check x = {s, b, r, a, node_id};
    bool is_quiet = meta_node_seen(s, node_id) != NULL && r->n_delete_prefixes == 0 &&
                    upgrade_version(&b->work) >= version_of(FEATURE_LARGE_CLUSTER);
    for (size_t i = 0; is_quiet && i < r->n_puts; i++) {
        is_quiet = is_quiet_put(&x, bytes_of(r->puts[i]->key), bytes_of(r->puts[i]->value));
    }
    for (size_t i = 0; is_quiet && i < r->n_deletes; i++) {
        is_quiet = is_quiet_delete(&x, bytes_of(r->deletes[i]));
    }
    for (size_t i = 0; i < r->n_puts; i++) {
        remember_job(s, bytes_of(r->puts[i]->key), is_quiet);
    }
    return is_quiet;
}

/* ---- revisions ---- */

/* These are noted before the change is committed. If it fails, they are too high, which is safe. */
void quiet_note(struct meta_server *s, uint64_t before, uint64_t revision, uint64_t quiet_node)
{
    struct meta_node_seen *seen = meta_node_seen(s, quiet_node);
    if (seen == NULL) {
        s->loud_revision = revision;
        return;
    }
    seen->quiet_revision = revision;
    s->loud_revision = s->loud_revision != 0 ? s->loud_revision : before;
}

uint64_t quiet_needed_revision(struct meta_server *s, uint64_t node_id)
{
    const struct meta_node_seen *seen = meta_node_seen(s, node_id);
    uint64_t own = seen != NULL ? seen->quiet_revision : 0;
    uint64_t needed = own > s->loud_revision ? own : s->loud_revision;
    return s->loud_revision != 0 && needed < s->fsm.visible ? needed : s->fsm.visible;
}
