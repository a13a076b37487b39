/* See ownership.h. */
#include "ownership.h"

#include "api/archive_messages.h"
#include "metadata/cluster_time.h"

#include <stdlib.h>

struct status *place_need_archive(struct fiber *f, struct place *p, const char *url,
                                  uint64_t archive_id)
{
    SCOPED_ARENA(a);
    Sherd__V1__ArchiveIdentity *found = nullptr;
    TRY(place_identity(f, p, a, &found));
    if (found == nullptr || found->archive_id == archive_id) {
        return nullptr;
    }
    return status_hint(
        status_sql(INVALID, "55000",
                   "\"%s\" holds the backups of %s, and not those of this archive", url,
                   found->archive_id != 0 ? "another archive" : "a single BACKUP"),
        "Check what is mounted there. If the location is lost, drop the archive without its files, "
        "and create it at another one.");
}

/* A backup that the archive does not know can also stem from a job that failed after its last write. But then its
 * timestamp has passed, and means the same time as it does here. */
static struct status *is_foreign(struct fiber *f, struct router *r, struct place *p,
                                 const struct backup_name *b, bool *out)
{
    enum { SLACK_MS = 3000 };
    SCOPED_ARENA(a);
    Sherd__V1__ArchiveManifest *m = nullptr;
    uint64_t now = 0;
    TRY(meta_timestamp(f, r->meta, &now));
    TRY(meta_refresh(f, r->meta));
    struct status *st = manifest_get_without_catalog(f, p, b->name, a, &m);
    TRY(archive_is_damage(st) ? nullptr : st);
    *out = b->to > now || (st == nullptr && llabs(clock_log_time(pb_slice(m->clock_log), b->to) -
                                                  meta_time_ms(r->meta, b->to)) > SLACK_MS);
    status_free(st);
    return nullptr;
}

struct status *place_need_history(struct fiber *f, struct router *r, struct place *p,
                                  const Sherd__V1__ArchiveDesc *x)
{
    SCOPED_ARENA(a);
    struct backups l = {};
    struct status *st = backups_list(f, p, a, &l);
    if (status_is(st, STATUS_NOT_FOUND)) {
        status_free(st);
        return nullptr;
    }
    if (st != nullptr) {
        return place_may_refuse(st, "the location is not checked for backups of another history");
    }
    bool has_foreign = false;
    for (int i = l.n - 1; i >= 0 && l.v[i].to > x->end && !has_foreign; i--) {
        TRY(is_foreign(f, r, p, &l.v[i], &has_foreign));
    }
    if (!has_foreign) {
        return nullptr;
    }
    return status_hint(
        status_sql(INVALID, "55000",
                   "\"%s\" has backups whose timestamps this cluster uses for other transactions",
                   x->url),
        "This happens when a cluster is put back from copies of its disks. Drop the archive "
        "without its files, and create it at another location.");
}
