/* See ownership.h. */
#include "ownership.h"

#include "metadata/rescue.h"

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

static bool is_own(const Sherd__V1__ArchiveDesc *x, const struct backup_name *b)
{
    return b->to <= x->end || b->to <= x->failed_at || b->job == x->job || b->job == x->full_job;
}

/* A new archive continues the backups that it finds, and a rescue may have forgotten the last ones. */
static bool may_adopt(struct router *r, const Sherd__V1__ArchiveDesc *x)
{
    return x->end == 0 || rescue_is_pending(r->meta) || archive_rescued_ms(r, x) > x->last_full_ms;
}

/* The record is read after the list, so that it knows each of its jobs in there. */
struct status *place_need_history(struct fiber *f, struct router *r, struct place *p,
                                  const char *archive)
{
    SCOPED_CHANGE(d, f, r);
    Sherd__V1__ArchiveDesc *x = nullptr;
    struct backups l = {};
    uint64_t now = 0;
    struct status *st = backups_list(f, p, d.a, &l);
    if (status_is(st, STATUS_NOT_FOUND)) {
        status_free(st);
        return nullptr;
    }
    if (st != nullptr) {
        return place_may_refuse(st, "the location is not checked for backups of another history");
    }
    TRY(meta_timestamp(f, r->meta, &now));
    TRY(meta_refresh(f, r->meta));
    TRY(archive_read(&d, archive, &x));
    bool has_foreign = false;
    for (int i = 0; i < l.n; i++) {
        has_foreign |= !is_own(x, &l.v[i]) && (l.v[i].to > now || !may_adopt(r, x));
    }
    if (!has_foreign) {
        return nullptr;
    }
    return status_hint(
        status_sql(INVALID, "55000", "\"%s\" has backups that this cluster has not written",
                   x->url),
        "This cluster was copied, or put back from copies of its disks. Drop the archive without "
        "its files, and create it at another location.");
}
