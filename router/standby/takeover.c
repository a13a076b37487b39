/* See takeover.h. */
#include "takeover.h"

#include "link.h"
#include "marks.h"
#include "metadata/key_kinds.h"
#include "publish.h"

#include "archive/jobs.h"
#include "catalog/acl.h"
#include "catalog/extensions/cron_members.h"
#include "catalog/fields.h"
#include "cron/cron.h"
#include "ddl/access/access.h"
#include "ddl/copy/copy_job.h"
#include "ddl/subscription/record.h"
#include "metadata/sequence_jump.h"
#include "metadata/site_status.h"
#include "metadata/slots.h"

#include <stdlib.h>
#include <strings.h>

enum {
    ITEMS_A_CHANGE = 500,
    EXPIRY_GRACE_MS = 24 * 3600 * 1000,
    OBJECT_ID_JUMP = 65536, /* It is small because the ids of types end at 2^26. */
};

/* Commits what has gathered in d, if it is much or if this is the end. */
static struct status *flush(struct ddl *d, const struct site_run *run, bool is_last)
{
    const Sherd__V1__MetaTxnRequest *txn = &d->change.txn;
    size_t items = txn->n_puts + txn->n_deletes + txn->n_delete_prefixes;
    if (items == 0 || (items < ITEMS_A_CHANGE && !is_last)) {
        return NULL;
    }
    TRY(run_own(d, run, NULL));
    return ddl_commit(d);
}

/* ---- the catalog ---- */

/* The jobs that were building an index or moving the rows stay in the other site. */
static void drop_unfinished_work(struct ddl *d, const Sherd__V1__TableDesc *t)
{
    Sherd__V1__TableDesc next = *t;
    next.indexes = ARENA_ARRAY(d->a, Sherd__V1__IndexDesc *, t->n_indexes + 1);
    next.n_indexes = 0;
    next.moving_to = next.moving_near = 0;
    for (size_t i = 0; i < t->n_indexes; i++) {
        if (t->indexes[i]->state == SHERD__V1__INDEX_STATE__INDEX_PUBLIC) {
            next.indexes[next.n_indexes++] = t->indexes[i];
        } else {
            ddl_delete(d, key_rel_name(d, t->database_id, t->schema_id, t->indexes[i]->name));
        }
    }
    if (next.n_indexes < t->n_indexes || t->moving_to != 0) {
        next.version++;
        ddl_put_bytes(d, key_id4(d, "table/", t->id), pb_pack_in(&next, d->a));
    }
}

/* Database 0, which stands for ALTER SYSTEM, gets the setting. Any other loses its own. */
static void put_pause(struct ddl *d, uint32_t database_id)
{
    static const char prefix[] = PAUSE_JOBS_SETTING "=";
    struct access_id id = {.kind = ACL_SETTINGS, .database = database_id};
    const Sherd__V1__AccessDesc *old = catalog_access(d->catalog, id);
    size_t count = old != NULL ? old->n_settings : 0;
    Sherd__V1__AccessDesc x = SHERD__V1__ACCESS_DESC__INIT;
    x.settings = ARENA_ARRAY(d->a, char *, count + 1);
    for (size_t i = 0; i < count; i++) {
        if (strncasecmp(old->settings[i], prefix, strlen(prefix)) != 0) {
            x.settings[x.n_settings++] = old->settings[i];
        }
    }
    if (database_id == 0) {
        x.settings[x.n_settings++] = arena_printf(d->a, "%son", prefix);
    }
    if (x.n_settings > 0) {
        access_put(d, id, &x);
    } else {
        access_delete(d, id);
    }
}

/* After a promotion at an earlier moment, nothing may delete by the clock what it has brought back. */
static struct status *pause_jobs(struct ddl *d, const struct site_run *run)
{
    int64_t earliest_us = loop_wall_us(d->router->loop) + (EXPIRY_GRACE_MS * INT64_C(1000));
    struct database_list all = databases_of(d->catalog, d->a);
    for (int i = 0; i < all.n; i++) {
        Sherd__V1__DatabaseDesc db = *all.v[i];
        if (db.expires_at_us != 0 && db.expires_at_us < earliest_us) {
            db.expires_at_us = earliest_us;
            ddl_put_bytes(d, key_id4(d, "db/", db.id), pb_pack_in(&db, d->a));
        }
        if (cron_stored_setting(d->catalog, db.id, PAUSE_JOBS_SETTING) != NULL &&
            !cron_is_paused(d->catalog, db.id)) {
            put_pause(d, db.id);
        }
        TRY(flush(d, run, false));
    }
    put_pause(d, 0);
    return NULL;
}

/* They date from when this site was last the primary. Schedules, for example, have runs due that the other
 * site has made. */
static void reset_keys(struct ddl *d)
{
    Sherd__V1__MetaTxnRequest *txn = &d->change.txn;
    txn->delete_prefixes = ARENA_ARRAY(d->a, ProtobufCBinaryData, KEY_KIND_UNKNOWN);
    EACH_KEY_KIND(k)
    {
        if (k->standby == KEY_STANDBY_RESET) {
            txn->delete_prefixes[txn->n_delete_prefixes++] = pb_bytes(k->prefix);
        }
    }
}

/* The error tells it from one that was disabled by hand. A doubt keeps its texts, since it outlasts ENABLE. */
static void disable_after_loss(struct arena *a, Sherd__V1__Subscription *sub)
{
    if (!subscription_is_in_doubt(sub)) {
        sub->error = ARENA_NEW(a, Sherd__V1__SubscriptionError);
        sherd__v1__subscription_error__init(sub->error);
        sub->error->message = arena_strdup(
            a,
            "this site was promoted with a loss, and the source may have discarded what was lost");
        sub->error->hint = arena_strdup(
            a, "Once the old primary is down or demoted, run ALTER SUBSCRIPTION with ENABLE. "
               "The subscription stops again if its slot is ahead.");
    }
    sub->error->sqlstate = arena_strdup(a, SITE_LOSS_SQLSTATE);
    sub->error->is_retried = false;
    sub->enabled = false;
}

struct status *takeover_catalog(struct fiber *f, const struct site_run *run,
                                const Sherd__V1__SiteChange *change)
{
    SCOPED_CHANGE(d, f, run->router);
    SCOPED_CATALOG(catalog, run->router);
    struct table_list tables = tables_of(catalog, 0, d.a);
    for (int i = 0; i < tables.n; i++) {
        drop_unfinished_work(&d, tables.v[i]);
        TRY(flush(&d, run, false));
    }
    struct subscription_list all = subscriptions_all(d.router, d.a);
    for (int i = 0; i < all.n; i++) {
        if (all.v[i]->enabled && change->is_lossy) {
            disable_after_loss(d.a, all.v[i]);
        }
        subscription_restart(all.v[i]);
        ddl_put(&d, subscription_key(d.a, all.v[i]->id), all.v[i]);
        TRY(flush(&d, run, false));
    }
    if (change->at != UINT64_MAX) {
        TRY(pause_jobs(&d, run));
    }
    reset_keys(&d);
    return flush(&d, run, true);
}

/* ---- sequences and ids ---- */

static int by_key(const void *key, const void *entry)
{
    return slice_cmp(*(const struct slice *)key,
                     pb_slice((*(Sherd__V1__ArchiveEntry *const *)entry)->key));
}

struct status *takeover_jump(struct fiber *f, const struct site_run *run, uint32_t jumps,
                             uint64_t *out_first_object_id)
{
    SCOPED_CHANGE(d, f, run->router);
    SCOPED_CATALOG(catalog, run->router);
    Sherd__V1__MetaPastRequest q = SHERD__V1__META_PAST_REQUEST__INIT;
    Sherd__V1__MetaPastReply *now = NULL; /* No cache has the states of sequences. */
    q.from = UINT64_MAX;
    TRY(meta_call(f, d.router->meta, RPC_META_PAST, &q, d.a, (void **)&now));
    struct sequence_list all = sequences_of(catalog, 0, d.a);
    for (int i = 0; i < all.n; i++) {
        struct slice key = key_id8(&d, "seqstate/", all.v[i]->id);
        Sherd__V1__ArchiveEntry *const *entry = (Sherd__V1__ArchiveEntry *const *)bsearch(
            &key, (void *)now->catalog, now->n_catalog, sizeof(void *), by_key);
        Sherd__V1__SequenceState *was = NULL;
        if (entry != NULL) {
            TRY(pb_unpack(&sherd__v1__sequence_state__descriptor, d.a, pb_slice((*entry)->value),
                          (void **)&was));
        }
        Sherd__V1__SequenceState state;
        if (sequence_jump(all.v[i], was, jumps, &state)) {
            ddl_put(&d, key, &state);
        }
        TRY(flush(&d, run, false));
    }
    TRY(flush(&d, run, true));
    uint32_t count = jumps * OBJECT_ID_JUMP;
    TRY(meta_allocate(f, d.router->meta, META_ID_OBJECT, count, out_first_object_id));
    *out_first_object_id += count;
    return NULL;
}

/* ---- the work of a primary ---- */

static bool delete_work(void *ctx, struct slice key, struct slice value, uint64_t revision)
{
    (void)revision;
    struct ddl *d = ctx;
    bool stays = meta_key_has(key, "job/")
                     ? !meta_job_is_schema(meta_job_decode(value, d->a))
                     : slice_eq(key, key_id8(d, META_PREFIX_HOLD, HOLD_OF_FEED));
    if (!stays) {
        ddl_delete(d, arena_copy(d->a, key));
    }
    return true;
}

struct status *takeover_end_work(struct fiber *f, const struct site_run *run)
{
    SCOPED_CHANGE(d, f, run->router);
    struct records jobs = jobs_list(d.router, d.a);
    EACH_KEY_KIND(k)
    {
        if (k->standby == KEY_STANDBY_ENDED) {
            meta_scan(d.router->meta, k->prefix, delete_work, &d);
        }
    }
    TRY(flush(&d, run, true));
    for (int i = 0; i < jobs.n; i++) {
        Sherd__V1__ArchiveJob *job = jobs.v[i];
        if (!job->is_cancelled) {
            job_tell_discarded(d.router, job);
        }
    }
    return NULL;
}

/* ---- the catalog of a rejoin's mark ---- */

/* The changes are in the order of their keys. */
static struct status *read_changes(struct ddl *d, Sherd__V1__StandbyCatalogRequest q,
                                   Sherd__V1__StandbyCatalog *out)
{
    sherd__v1__standby_catalog__init(out);
    q.skips_temporary = true;
    do {
        Sherd__V1__StandbyCatalog *page = NULL;
        TRY(meta_call(d->f, d->router->meta, RPC_META_STANDBY, &q, d->a, (void **)&page));
        marks_join_changes(d->a, out, page);
        out->last_object_id = page->last_object_id;
        q.start_key = page->next_key;
    } while (q.start_key.len > 0);
    return NULL;
}

/* *out_then gets all keys of the kept mark, and *out_since those that have changed after it. */
static struct status *read_around_kept(struct ddl *d, const Sherd__V1__SiteChange *change,
                                       Sherd__V1__StandbyCatalog *out_then,
                                       Sherd__V1__StandbyCatalog *out_since)
{
    Sherd__V1__StandbyCatalogRequest q = SHERD__V1__STANDBY_CATALOG_REQUEST__INIT;
    q.from = change->kept;
    q.to = change->demoted;
    q.revision = change->kept_revision;
    TRY(read_changes(d, q, out_since));
    q.to = change->kept;
    q.revision = 0;
    q.start_key = pb_bytes(key_id8(d, "", change->kept_revision));
    return read_changes(d, q, out_then);
}

static int by_changed_key(const void *key, const void *change)
{
    return slice_cmp(*(const struct slice *)key,
                     pb_slice((*(Sherd__V1__MetaChange *const *)change)->key));
}

static Sherd__V1__MetaChange *change_of(const Sherd__V1__StandbyCatalog *c, struct slice key)
{
    Sherd__V1__MetaChange *const *found = (Sherd__V1__MetaChange *const *)bsearch(
        &key, (void *)c->changes, c->n_changes, sizeof(void *), by_changed_key);
    return found != NULL ? *found : NULL;
}

/* Slots switch the logging of tables on and off. That is harmless, since a standby's versions of a table
 * go on from its own. */
static bool is_same_table(const Sherd__V1__MetaChange *was, const Sherd__V1__MetaChange *now)
{
    SCOPED_ARENA(a);
    const ProtobufCMessageDescriptor *type = &sherd__v1__table_desc__descriptor;
    Sherd__V1__TableDesc *t = NULL;
    Sherd__V1__TableDesc *old = NULL;
    if (was == NULL || now->deleted || !meta_key_has(pb_slice(now->key), "table/") ||
        status_consume(pb_unpack(type, a, pb_slice(now->value), (void **)&t)) ||
        status_consume(pb_unpack(type, a, pb_slice(was->value), (void **)&old))) {
        return false;
    }
    return fields_equal_without(&t->base, &old->base, FIELD_VERSION | FIELD_LOGGING);
}

struct status *takeover_need_same_catalog(struct ddl *d, const Sherd__V1__SiteChange *change)
{
    Sherd__V1__StandbyCatalog then;
    Sherd__V1__StandbyCatalog since;
    TRY(read_around_kept(d, change, &then, &since));
    for (size_t i = 0; i < since.n_changes; i++) {
        struct slice key = pb_slice(since.changes[i]->key);
        if (key_info_of(key)->standby == KEY_STANDBY_DEFINITION &&
            !is_same_table(change_of(&then, key), since.changes[i])) {
            return REFUSE("this site has changed definitions since the promotion's moment");
        }
    }
    return since.last_object_id >= change->first_object_id
               ? REFUSE("this site has used object ids that the new primary gives out")
               : NULL;
}

static struct status *publish_one(struct ddl *d, const struct site_run *run, uint64_t local,
                                  Sherd__V1__MetaChange *change)
{
    Sherd__V1__StandbyCatalog one = SHERD__V1__STANDBY_CATALOG__INIT;
    one.changes = &change;
    one.n_changes = 1;
    TRY(publish_changes(d, local, &one));
    return flush(d, run, false);
}

struct status *takeover_undo_catalog(struct fiber *f, const struct site_run *run,
                                     const Sherd__V1__SiteChange *change)
{
    SCOPED_CHANGE(d, f, run->router);
    Sherd__V1__StandbyCatalog then;
    Sherd__V1__StandbyCatalog since;
    TRY(read_around_kept(&d, change, &then, &since));
    for (size_t i = 0; i < since.n_changes; i++) {
        struct slice key = pb_slice(since.changes[i]->key);
        if (key_info_of(key)->standby == KEY_STANDBY_UNDONE) {
            Sherd__V1__MetaChange *was = change_of(&then, key);
            since.changes[i]->deleted = true;
            TRY(publish_one(&d, run, 0, was != NULL ? was : since.changes[i]));
        }
    }
    return flush(&d, run, true);
}

/* Publishing leaves out the lock. */
static struct status *publish_again(struct ddl *d, const struct site_run *run, uint64_t local,
                                    struct slice key, const void *descriptor)
{
    Sherd__V1__MetaChange change = SHERD__V1__META_CHANGE__INIT;
    change.key = pb_bytes(key);
    change.value = pb_bytes(pb_pack_in(descriptor, d->a));
    return publish_one(d, run, local, &change);
}

struct status *takeover_unlock(struct fiber *f, const struct site_run *run, uint64_t local)
{
    SCOPED_CHANGE(d, f, run->router);
    SCOPED_CATALOG(catalog, run->router);
    struct table_list tables = tables_of(catalog, 0, d.a);
    for (int i = 0; i < tables.n; i++) {
        if (tables.v[i]->changing_job != 0) {
            TRY(publish_again(&d, run, local, key_id4(&d, "table/", tables.v[i]->id), tables.v[i]));
        }
    }
    struct records schemas =
        records_list(d.router, d.a, "schema/", &sherd__v1__schema_desc__descriptor);
    for (int i = 0; i < schemas.n; i++) {
        const Sherd__V1__SchemaDesc *schema = schemas.v[i];
        if (schema->changing_job != 0) {
            TRY(publish_again(&d, run, local, key_id4(&d, "schema/", schema->id), schema));
        }
    }
    return flush(&d, run, true);
}
