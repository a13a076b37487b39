/* The state and the conditions of a standby pair, from this node's copy of the metadata. */
#include "verdict_internal.h"

#include "api/archive.h"
#include "api/pb.h"
#include "base/metrics_transient.h"
#include "metadata/key_kinds.h"
#include "metadata/site_status.h"

#include <inttypes.h>

#define ROLE(x) SHERD__V1__SITE_ROLE__SITE_##x

enum { BEHIND_MS = 60000, SILENT_MS = 10000 };

static char *summary_of(struct meta_client *meta, struct arena *a, const struct site_status *s)
{
    const char *role = s->site->role == ROLE(PRIMARY)   ? "the primary"
                       : s->site->role == ROLE(STANDBY) ? "the standby"
                                                        : s->role;
    char *text = arena_printf(a, "This site is %s (%s", role, s->state);
    text = s->percent >= 0 ? arena_printf(a, "%s, %d %%).", text, s->percent)
                           : arena_printf(a, "%s).", text);
    if (s->lag_ms >= 0) {
        text = arena_printf(a, "%s The standby's lag is %.1f s.", text, (double)s->lag_ms / 1000);
    }
    if (s->visible != 0) {
        text = arena_printf(a, "%s Queries see %s.", text, site_time_text(meta, a, s->visible));
    }
    return text;
}

static void judge_lag(struct diagnosis *l, const struct site_status *s)
{
    /* Until the first poll, the silence counts from the switchover. */
    bool is_unpolled = s->contact_ms == 0 && s->stored == s->site->change->promoted;
    int64_t contact_ms = is_unpolled ? s->stored_ms : s->contact_ms;
    int64_t silent_ms = s->stored_ms + s->lag_ms - contact_ms;
    if (s->is_stuck) {
        diagnosis_add(l, CONDITION_STANDBY_BEHIND, "the standby does not follow (%s): %s", s->state,
                      s->error);
    } else if (s->site->role == ROLE(PRIMARY) && s->stored != 0 &&
               s->stored == s->site->change->promoted && !s->site->change->is_switchover) {
        diagnosis_add(l, CONDITION_STANDBY_BEHIND,
                      "this site has had no standby since its promotion")
            ->remedy = arena_strdup(l->arena, "Run \"sherd standby rejoin\" on the old primary.");
    } else if (s->lag_ms > BEHIND_MS) {
        diagnosis_add(l, CONDITION_STANDBY_BEHIND, "the standby is %" PRId64 " s behind",
                      s->lag_ms / 1000);
    } else if (s->lag_ms < 0) {
        diagnosis_add(l, CONDITION_STANDBY_BEHIND, "the standby has no complete copy yet");
    } else if (s->site->role == ROLE(PRIMARY) && contact_ms != 0 && silent_ms > SILENT_MS) {
        diagnosis_add(l, CONDITION_STANDBY_BEHIND,
                      "the standby has not asked for newer commits for %" PRId64 " s",
                      silent_ms / 1000);
    }
}

static void judge(struct meta_client *meta, struct diagnosis *l, const struct site_status *s,
                  size_t archive_count)
{
    const Sherd__V1__SiteChange *change = s->site->change;
    const char *colon = s->error[0] != '\0' ? ": " : "";
    if (s->site->role == ROLE(PRIMARY) && change->must_tell) {
        diagnosis_add(l, CONDITION_OLD_PRIMARY_UNREACHED,
                      "the old primary has not heard of the promotion%s%s", colon, s->error);
    } else if (s->site->role == ROLE(PRIMARY) || s->site->role == ROLE(STANDBY)) {
        judge_lag(l, s);
    } else if (site_is_waiting(s->site)) {
        diagnosis_add(l, CONDITION_ROLES_CHANGING,
                      "this site is read-only after a restart, until it hears whether the other "
                      "site has been promoted%s%s",
                      colon, s->error)
            ->remedy = arena_strdup(l->arena, SITE_WAITING_HINT);
    } else if (change->is_replaced && change->promoted == 0) {
        diagnosis_add(l, CONDITION_SITE_REPLACED,
                      "the other site was promoted, and the two have no moment in common%s%s",
                      colon, s->error)
            ->remedy = arena_strdup(l->arena, "Dump what you need, erase this cluster, and create "
                                              "the standby anew.");
    } else if (change->is_replaced) {
        diagnosis_add(
            l, CONDITION_SITE_REPLACED,
            "the other site was promoted with the commits up to %s, and has no standby%s%s",
            site_time_text(meta, l->arena, change->kept), colon, s->error);
    } else {
        diagnosis_add(l, CONDITION_ROLES_CHANGING,
                      "this site is %s, so perhaps neither site accepts writes%s%s", s->role, colon,
                      s->error);
    }
    if (s->site->role == ROLE(STANDBY) && change->demoted != 0) {
        diagnosis_add(l, CONDITION_ROLES_CHANGING,
                      "a change of roles was interrupted, so perhaps neither site accepts writes");
    }
    if (s->site->role == ROLE(PRIMARY) && s->site->promotions > 0 && archive_count == 0) {
        diagnosis_add(l, CONDITION_PROMOTED_WITHOUT_ARCHIVE,
                      "this site has been promoted, and has no archive");
    }
}

void pair_judge(struct node *n, Sherd__V1__MetaStatusReply *r, struct diagnosis *l)
{
    struct site_status s;
    if (!site_status_read(n->meta, l->arena, loop_wall_ms(n->loop), &s)) {
        return;
    }
    r->pair = ARENA_NEW(l->arena, Sherd__V1__PairStatus);
    sherd__v1__pair_status__init(r->pair);
    r->pair->role = arena_strdup(l->arena, s.role);
    r->pair->state = arena_strdup(l->arena, s.state);
    r->pair->is_writable = s.site->role == ROLE(PRIMARY);
    r->pair->lag_ms = s.lag_ms;
    r->pair->summary = summary_of(n->meta, l->arena, &s);
    judge(n->meta, l, &s, r->n_archives);
}

static bool has_backup_key(const struct shared_keys *k, uint64_t id)
{
    for (int i = 0; i < k->backup_key_count; i++) {
        if (k->backup_key_ids[i] == id) {
            return true;
        }
    }
    return false;
}

void pair_judge_keys(const struct shared_keys *k, const struct node *n, struct diagnosis *l)
{
    const struct key_info *kind = &key_kinds[KEY_KIND_SITE_DUTIES];
    struct slice value;
    void *message = NULL;
    if (!n->config->role_router || n->meta == NULL ||
        !meta_get(n->meta, kind->prefix, &value, NULL) ||
        status_consume(pb_unpack(kind->type, l->arena, value, &message))) {
        return;
    }
    const Sherd__V1__PrimaryDuties *duties = message;
    for (size_t i = 0; duties->n_archives > 0 && i < duties->n_backup_key_ids; i++) {
        if (!has_backup_key(k, duties->backup_key_ids[i])) {
            diagnosis_add(l, CONDITION_STANDBY_LACKS_KEY,
                          "node %" PRIu64 " lacks key %016" PRIx64
                          " of the primary's backup.key_file",
                          n->identity.node_id, duties->backup_key_ids[i]);
            return;
        }
    }
}

void pair_publish(const Sherd__V1__PairStatus *pair)
{
    static const char *const lag[] = {"sherd_standby_lag_seconds",
                                      "Age of the newest commits that the standby has stored, on "
                                      "the metadata leader of each site"};
    static const char *const writable[] = {
        "sherd_site_writable",
        "1 if this site of a standby pair is the primary, on its metadata leader"};
    if (pair != NULL && pair->lag_ms >= 0) {
        metric_publish(lag[0], "", lag[1], pair->lag_ms / 1000);
    } else {
        metric_withdraw(lag[0], "");
    }
    if (pair != NULL) {
        metric_publish(writable[0], "", writable[1], pair->is_writable);
    } else {
        metric_withdraw(writable[0], "");
    }
}
