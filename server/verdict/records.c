/* The conditions of archives, subscriptions and migrations, from this node's copy of the metadata. */
#include "verdict_internal.h"

#include "../crashes/crashes.h"
#include "api/archive.h"
#include "api/pb.h"
#include "base/scoped.h"
#include "metadata/catalog.h"
#include "metadata/cluster_time.h"
#include "metadata/site_status.h"
#include "metadata/slots.h"
#include "router/migration.h"

#include "sherd/v1/subscription.pb-c.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum {
    LATE_INTERVALS = 3,
    LATE_BACKUP_MS = 15 * 60000, /* beyond those intervals */
    LATE_TRIAL_MS = 30000,       /* beyond two of its intervals */
    WAY_BACK_DEAD_MS = 60000,
    SWITCH_UNFINISHED_S = 60,
    SETTINGS_KIND = '=', /* ACL_SETTINGS of router/catalog/acl.h */
};

struct survey {
    struct node *node;
    Sherd__V1__MetaStatusReply *status;
    struct diagnosis *findings;
    int64_t now_ms;
    const ProtobufCMessageDescriptor *type;
    void (*judge)(const struct survey *s, void *record);
};

static void list_archive(Sherd__V1__MetaStatusReply *r, const Sherd__V1__ArchiveDesc *x,
                         struct arena *a)
{
    Sherd__V1__ArchiveStatus *s = ARENA_NEW(a, Sherd__V1__ArchiveStatus);
    sherd__v1__archive_status__init(s);
    s->name = x->name;
    s->damage = x->damage;
    s->trial_passed_ms = x->trial_passed_ms;
    s->restore_ms = x->restore_ms;
    s->needs_full = archive_needs_full(x);
    s->has_only_tables = x->scope->n_tables > 0;
    s->databases = ARENA_ARRAY(a, char *, x->scope->n_databases + 1);
    for (; s->n_databases < x->scope->n_databases; s->n_databases++) {
        s->databases[s->n_databases] = x->scope->databases[s->n_databases]->name;
    }
    size_t size = r->n_archives * sizeof(void *);
    r->archives = (Sherd__V1__ArchiveStatus **)arena_grow(a, (void *)r->archives, size,
                                                          size + sizeof(void *));
    r->archives[r->n_archives++] = s;
}

static void judge_trial(const struct survey *s, const Sherd__V1__ArchiveDesc *x)
{
    int64_t since_ms =
        x->trial_passed_ms > x->trial_since_ms ? x->trial_passed_ms : x->trial_since_ms;
    if (x->trial_error[0] != '\0') {
        diagnosis_add(s->findings, CONDITION_TRIAL_RESTORE_FAILED,
                      "the trial restore of archive \"%s\" has failed: %s", x->name, x->trial_error)
            ->subject = x->name;
    } else if (x->trial_ms != 0 &&
               s->now_ms - since_ms > (int64_t)(2 * x->trial_ms) + LATE_TRIAL_MS) {
        diagnosis_add(s->findings, CONDITION_TRIAL_RESTORE_OVERDUE,
                      "archive \"%s\" has had no successful trial restore since %s", x->name,
                      time_text(s->findings->arena, since_ms))
            ->subject = x->name;
    }
}

static void judge_archive(const struct survey *s, void *record)
{
    const Sherd__V1__ArchiveDesc *x = record;
    if (x->scope == NULL) {
        return;
    }
    list_archive(s->status, x, s->findings->arena);
    judge_trial(s, x);
    const char *error = archive_failure(x, meta_time_ms(s->node->meta, x->id), s->now_ms);
    if (error[0] != '\0' && !x->is_paused) {
        diagnosis_add(s->findings, CONDITION_ARCHIVE_FAILING, "archive \"%s\" is failing: %s",
                      x->name, error)
            ->subject = x->name;
    }
    if (x->gap_to != 0) {
        struct arena *a = s->findings->arena;
        diagnosis_add(s->findings, CONDITION_ARCHIVE_GAP, "archive \"%s\" has a gap from %s to %s",
                      x->name, meta_time_text(s->node->meta, a, x->gap_from),
                      meta_time_text(s->node->meta, a, x->gap_to))
            ->subject = x->name;
    }
    int64_t lag_ms = (int64_t)meta_age_ms(s->node->meta, x->end != 0 ? x->end : x->id);
    if (x->changes_ms > 0 && lag_ms > (int64_t)(LATE_INTERVALS * x->changes_ms) + LATE_BACKUP_MS) {
        diagnosis_add(s->findings, CONDITION_BACKUP_BEHIND,
                      "archive \"%s\"%s cannot restore the last %" PRId64 " minutes", x->name,
                      x->is_paused ? " is paused, and" : "", lag_ms / 60000)
            ->subject = x->name;
    }
}

static const char *database_name(const struct survey *s, uint32_t id)
{
    struct arena *a = s->findings->arena;
    struct slice value;
    Sherd__V1__DatabaseDesc *d = NULL;
    bool is_known =
        meta_get(s->node->meta, meta_key_in(a, "db/", id, 4), &value, NULL) &&
        !status_consume(pb_unpack(&sherd__v1__database_desc__descriptor, a, value, (void **)&d));
    return is_known ? d->name : "";
}

/* Whether it has been dropped here although the source publishes it, or is here but not published. */
static bool is_missing(const struct survey *s, const Sherd__V1__SubscribedTable *t)
{
    struct slice value, key = meta_key_in(s->findings->arena, "table/", t->table_id, 4);
    return t->n_published_by > 0 &&
           (t->published_by[0] != 0) != meta_get(s->node->meta, key, &value, NULL);
}

/* The texts of the error can quote rows, so only superusers may read them. A subscription that has been
 * disabled by hand is meant to rest. */
static void judge_subscription(const struct survey *s, void *record)
{
    const Sherd__V1__Subscription *x = record;
    bool has_gap = false;
    for (size_t i = 0; i < x->n_tables; i++) {
        has_gap |= x->tables[i]->may_have_gap || is_missing(s, x->tables[i]);
    }
    if (has_gap && x->enabled) {
        diagnosis_add(s->findings, CONDITION_SUBSCRIPTION_GAP,
                      "subscription \"%s\" of database \"%s\" may have missed changes while a "
                      "table was not published, or lacks a table that was dropped or emptied here",
                      x->name, database_name(s, x->database_id))
            ->subject = x->name;
    }
    if (x->error == NULL && x->is_due && x->behind_in == x->epoch) {
        diagnosis_add(s->findings, CONDITION_SUBSCRIPTION_BEHIND,
                      "subscription \"%s\" of database \"%s\" is far behind its source", x->name,
                      database_name(s, x->database_id))
            ->subject = x->name;
    }
    if (x->error == NULL) {
        return;
    }
    bool may_disable = x->disable_on_error || strcmp(x->error->sqlstate, SITE_LOSS_SQLSTATE) == 0;
    if (!x->enabled && (!may_disable || x->error->is_retried)) {
        return;
    }
    diagnosis_add(s->findings,
                  x->is_due ? CONDITION_SUBSCRIPTION_FAILING : CONDITION_SUBSCRIPTION_STOPPED,
                  "subscription \"%s\" of database \"%s\" %s error %s", x->name,
                  database_name(s, x->database_id),
                  x->is_due ? "tries again after" : "has stopped with", x->error->sqlstate)
        ->subject = x->name;
}

/* An old server that cannot apply a commit connects again and again, so a reader proves nothing. */
static void judge_way_back(const struct survey *s, void *record)
{
    const Sherd__V1__SlotDesc *x = record;
    if (!is_migration_name(x->name)) {
        return;
    }
    struct arena *a = s->findings->arena;
    int64_t unread_ms = x->inactive_since_ms != 0 ? s->now_ms - x->inactive_since_ms : 0;
    uint64_t lag_ms = slot_has_pending(x) ? slot_lag_ms(s->node->meta, x) : 0;
    const char *why = NULL;
    if (slot_is_lost(x)) {
        why = "its slot is lost";
    } else if (slot_is_at_risk(s->node->meta, x, s->node->hears_of_low_nodes)) {
        why =
            "the old server is behind, and its slot may be given up because a node is low on space";
    } else if (slot_receipt_get(s->node->meta, a, x->name).lost_at != 0) {
        why = "the old server lacks commits that it was sent; run \"sherd migrate verify\"";
    } else if (lag_ms > WAY_BACK_DEAD_MS) {
        why = arena_printf(a, "the old server has not applied a commit of %" PRIu64 " s ago",
                           lag_ms / 1000);
    } else if (unread_ms > WAY_BACK_DEAD_MS) {
        why =
            arena_printf(a, "the old server has not connected for %" PRId64 " s", unread_ms / 1000);
    } else {
        return;
    }
    diagnosis_add(s->findings, CONDITION_WAY_BACK_DEAD,
                  "the way back of the migration of database \"%s\" is dead: %s",
                  database_name(s, x->database_id), why)
        ->subject = x->name;
}

struct name_search {
    struct arena *arena;
    const char *name;
    bool is_found;
};

static bool see_subscription(void *ctx, struct slice key, struct slice value, uint64_t revision)
{
    (void)key;
    (void)revision;
    struct name_search *search = ctx;
    Sherd__V1__Subscription *x = NULL;
    search->is_found = !status_consume(pb_unpack(&sherd__v1__subscription__descriptor,
                                                 search->arena, value, (void **)&x)) &&
                       strcmp(x->name, search->name) == 0;
    return !search->is_found;
}

/* While a migration has its publication, it has either the slot or its own subscription. */
static void judge_publications(const struct survey *s, void *record)
{
    const Sherd__V1__DatabaseDesc *d = record;
    struct arena *a = s->findings->arena;
    for (size_t i = 0; i < d->n_publications; i++) {
        struct name_search search = {a, d->publications[i]->name, false};
        struct slice value;
        if (!is_migration_name(search.name) ||
            meta_get(s->node->meta, slice_str(arena_printf(a, META_PREFIX_SLOT "%s", search.name)),
                     &value, NULL)) {
            continue;
        }
        meta_scan(s->node->meta, slice_str("subscription/"), see_subscription, &search);
        if (!search.is_found) {
            diagnosis_add(s->findings, CONDITION_WAY_BACK_DEAD,
                          "the way back of the migration of database \"%s\" is dead: its slot is "
                          "gone. If this database is only a copy, drop its publication %s",
                          d->name, search.name)
                ->subject = d->publications[i]->name;
        }
    }
}

/* Any owner of a database can write the setting, so none of its text is shown. */
static void judge_switch(const struct survey *s, void *record)
{
    static const char prefix[] = MIGRATION_PAUSE_SETTING "=";
    const Sherd__V1__DatabaseDesc *d = record;
    Sherd__V1__AccessDesc *x = NULL;
    struct slice value;
    SCOPED_BUF(key);
    catalog_access_key(&key, (struct access_id){.kind = SETTINGS_KIND, .database = d->id});
    if (!meta_get(s->node->meta, buf_slice(&key), &value, NULL) ||
        status_consume(pb_unpack(&sherd__v1__access_desc__descriptor, s->findings->arena, value,
                                 (void **)&x))) {
        return;
    }
    for (size_t i = 0; i < x->n_settings; i++) {
        if (strncmp(x->settings[i], prefix, strlen(prefix)) != 0) {
            continue;
        }
        char *command;
        int64_t since_s = strtoll(x->settings[i] + strlen(prefix), &command, 10);
        if (since_s > 0 && (s->now_ms / 1000) - since_s > SWITCH_UNFINISHED_S) {
            diagnosis_add(s->findings, CONDITION_SWITCH_UNFINISHED,
                          "\"sherd migrate %s\" stopped the writes to database \"%s\" %" PRId64
                          " s ago, and has not finished",
                          strcmp(command, " back") == 0 ? "back" : "cutover", d->name,
                          (s->now_ms / 1000) - since_s)
                ->subject = d->name;
        }
    }
}

static bool visit(void *ctx, struct slice key, struct slice value, uint64_t revision)
{
    (void)key;
    (void)revision;
    const struct survey *s = ctx;
    void *record = NULL;
    if (!status_consume(pb_unpack(s->type, s->findings->arena, value, &record))) {
        s->judge(s, record);
    }
    return true;
}

static bool judge_blocked(void *ctx, struct slice key, struct slice value, uint64_t revision)
{
    (void)revision;
    struct blocked x = crashes_decode(key, value);
    diagnosis_add(ctx, CONDITION_STATEMENT_BLOCKED,
                  "%016" PRIx64 " is blocked after a crash on node %" PRIu64 ": %s", x.key,
                  x.node_id, x.text[0] != '\0' ? x.text : "search the error logs for this id");
    return true;
}

void records_judge(struct node *n, Sherd__V1__MetaStatusReply *r, struct diagnosis *l)
{
    static const struct {
        const char *prefix;
        const ProtobufCMessageDescriptor *type;
        void (*judge)(const struct survey *s, void *record);
    } kinds[] = {
        {"archive/desc/", &sherd__v1__archive_desc__descriptor, judge_archive},
        {"subscription/", &sherd__v1__subscription__descriptor, judge_subscription},
        {META_PREFIX_SLOT MIGRATION_PREFIX, &sherd__v1__slot_desc__descriptor, judge_way_back},
        {"db/", &sherd__v1__database_desc__descriptor, judge_switch},
        {"db/", &sherd__v1__database_desc__descriptor, judge_publications},
    };
    meta_scan(n->meta, slice_str(BLOCKLIST_PREFIX), judge_blocked, l);
    /* All of these run on the primary of a pair. */
    struct site_status pair;
    if (site_status_read(n->meta, l->arena, 0, &pair) &&
        pair.site->role != SHERD__V1__SITE_ROLE__SITE_PRIMARY) {
        return;
    }
    for (size_t i = 0; i < sizeof(kinds) / sizeof(*kinds); i++) {
        struct survey s = {n, r, l, loop_wall_ms(n->loop), kinds[i].type, kinds[i].judge};
        meta_scan(n->meta, slice_str(kinds[i].prefix), visit, &s);
    }
    struct slice why;
    if (r->n_archives == 0 && meta_get(n->meta, slice_str(META_KEY_ARCHIVE_EXPECTED), &why, NULL)) {
        diagnosis_add(l, CONDITION_ARCHIVE_MISSING, "this cluster has no archive (%.*s)",
                      (int)why.len, (const char *)why.data);
    }
}
