/*
 * The job of a backup: survey, files, manifest.
 *
 * The manifest under construction is the job's whole state. It is stored in the place now and then,
 * and whoever takes the job over goes on from there.
 */
#include "jobs.h"

#include "branch_check.h"
#include "ownership.h"

#include "api/archive_messages.h"
#include "api/timestamps.h"
#include "catalog/table.h"
#include "metadata/large_catalog.h"
#include "metadata/rescue.h"
#include "session/functions/sequence_blocks.h"

#include "base/buggify.h"
#include "base/check.h"
#include "base/log.h"
#include "base/turn.h"
#include "metadata/cluster_time.h"

enum { LANES_A_NODE = 2, LANES_MAX = 64, PROGRESS_BYTES_PER_MS = 1024 };

struct errand {
    Sherd__V1__ArchivePiece *piece;
    const Sherd__V1__ArchiveSpace *space;
};

struct backup {
    struct job_run *run;
    struct arena *a;
    struct place *place;
    const char *progress; /* name of the file */
    Sherd__V1__ArchiveManifest *m;
    struct errand *v;
    int n, cap, next, done;
    uint64_t stored_ns;    /* when the progress was last written, or this run began */
    size_t manifest_bytes; /* at that time */
    bool is_noting;
    bool may_have_progress, is_progress_refused;
    struct status *st; /* the first error of a lane */
};

struct status *backup_begin(struct ddl *d, Sherd__V1__ArchiveDesc *archive, bool is_full,
                            struct active_job **out)
{
    Sherd__V1__ArchiveJob *job;
    bool has_hold = archive->last[0] != '\0';
    TRY(job_new(d, arena_printf(d->a, "BACKUP %s%s", archive->name, is_full ? " FULL" : ""),
                archive->url, &job));
    job->archive = archive->name;
    job->scope = archive->scope;
    job->rate_mb = archive->rate_mb;
    job->from = has_hold ? archive->last_to : 0;
    job->previous = is_full ? job->previous : archive->last;
    *(is_full ? &archive->full_job : &archive->job) = job->id;
    *(is_full ? &archive->full_tried_ms : &archive->tried_ms) = loop_wall_ms(d->router->loop);
    ddl_put(d, archive_key(d, archive->name), archive);
    hold_put(d, job->id, has_hold ? job->from : job->id);
    return job_launch(d, job, out);
}

/* ---- what is to be read ---- */

/* Afterwards every transaction with rows at or below `to` is decided, its schema changes too. */
static struct status *close_shards(struct fiber *f, struct router *r, uint64_t to)
{
    SCOPED_ARENA(a);
    Sherd__V1__ExportRange all = SHERD__V1__EXPORT_RANGE__INIT;
    Sherd__V1__ExportRequest q = SHERD__V1__EXPORT_REQUEST__INIT;
    Sherd__V1__ExportReply *page;
    q.to = to;
    q.close_only = true;
    for (q.range = &all; q.range != NULL; q.range = page->left) {
        TRY(export_page(f, r, &q, a, &page));
    }
    return NULL;
}

struct status *backup_trim_sequence(struct router *r, struct arena *a, Sherd__V1__ArchiveEntry *e)
{
    struct object o;
    if (e->is_absent || !slice_has_prefix(pb_slice(e->key), slice_str("seqstate/"))) {
        return NULL;
    }
    SCOPED_ARENA(decoded);
    TRY(object_read(decoded, e, &o));
    if (!sequence_block_exists(r, o.id)) {
        return NULL;
    }
    struct sequence_rest rest = sequence_block_rest(r, sequence_block_of(r, o.id));
    if (rest.count > 0 && rest.ticket == o.state->ticket && o.state->last == rest.last) {
        o.state->last = rest.after;
        e->value = pb_bytes(pb_pack_in(o.state, a));
    }
    return NULL;
}

/* Marks the backups that follow a rescue, up to and including the first full one. */
static struct status *note_rescue(struct fiber *f, const struct job_run *run,
                                  Sherd__V1__ArchiveManifest *m)
{
    struct router *r = run->router;
    SCOPED_CHANGE(d, f, r);
    Sherd__V1__ArchiveDesc *x = NULL;
    if (run->job->archive[0] != '\0') {
        TRY(archive_read(&d, run->job->archive, &x));
    }
    int64_t ms = rescue_is_pending(r->meta) ? loop_wall_ms(r->loop) : archive_rescued_ms(r, x);
    uint64_t ts = clock_log_latest(meta_clock_log(r->meta), ms);
    m->rescued_at = x != NULL && (ts > m->from || ms > x->last_full_ms) ? ts : 0;
    return NULL;
}

struct status *backup_survey(struct fiber *f, struct job_run *run, struct arena *a,
                             const Sherd__V1__ArchiveManifest *previous,
                             Sherd__V1__ArchiveManifest **out)
{
    struct router *r = run->router;
    const Sherd__V1__ArchiveJob *job = run->job;
    Sherd__V1__MetaPastRequest q = SHERD__V1__META_PAST_REQUEST__INIT;
    Sherd__V1__MetaPastReply *past;
    Sherd__V1__ArchiveManifest *m = *out = ARENA_NEW(a, Sherd__V1__ArchiveManifest);
    sherd__v1__archive_manifest__init(m);
    m->job = m->chain = job->id;
    m->scope = job->scope;
    if (previous != NULL) {
        m->chain = previous->chain;
        m->previous = job->previous;
    }
    TRY(meta_timestamp(f, r->meta, &m->to));
    q.from = m->from = job->from != 0 ? job->from : m->to;
    q.job_id = job->id;
    TRY(close_shards(f, r, m->to));
    m->clock_log = pb_bytes(arena_copy(a, meta_clock_log(r->meta)));
    TRY(meta_call(f, r->meta, RPC_META_PAST, &q, a, (void **)&past));
    m->catalog = past->catalog;
    m->n_catalog = past->n_catalog;
    for (size_t i = 0; i < m->n_catalog; i++) {
        TRY(backup_trim_sequence(r, a, m->catalog[i]));
    }
    TRY(note_rescue(f, run, m));
    m->cluster_version = meta_version(r->meta)->now;
    TRY(scope_apply(f, r->meta, a, previous, job->archive[0] != '\0', m));
    bool has_omitted = false;
    TRY(branch_omit_damaged(f, run, a, m, &has_omitted));
    if (!has_omitted) {
        return NULL;
    }
    m->n_spaces = 0;
    return scope_apply(f, r->meta, a, previous, job->archive[0] != '\0', m);
}

static struct status *find_manifest(struct fiber *f, struct backup *b)
{
    SCOPED_ARENA(scratch);
    const Sherd__V1__ArchiveJob *job = b->run->job;
    Sherd__V1__ArchiveManifest *previous = NULL;
    place_set_filter(b->place, catalog_sharing(b->run->router->meta, b->a));
    struct status *st = place_get(f, b->place, b->progress,
                                  &sherd__v1__archive_manifest__descriptor, b->a, (void **)&b->m);
    b->may_have_progress = !status_is(st, STATUS_NOT_FOUND);
    if (!archive_is_damage(st)) {
        return st;
    }
    status_free(st);
    st = job->previous[0] != '\0'
             ? manifest_get_without_catalog(f, b->place, job->previous, scratch, &previous)
             : NULL;
    if (archive_is_damage(st)) {
        LOGW("backup", "%s becomes a full backup: %s", job->what, st->message);
        previous = NULL;
        status_free(st);
        st = NULL;
    }
    return st != NULL ? st : backup_survey(f, b->run, b->a, previous, &b->m);
}

/* ---- files ---- */

static struct status *write_file(struct fiber *f, struct backup *b, const struct errand *e)
{
    Sherd__V1__ArchiveJob *job = b->run->job;
    Sherd__V1__ArchivePiece *piece = e->piece, *done = NULL;
    Sherd__V1__ExportRequest q = SHERD__V1__EXPORT_REQUEST__INIT;
    Sherd__V1__ArchiveTask task = SHERD__V1__ARCHIVE_TASK__INIT;
    q.range = piece->left;
    q.from = b->m->from;
    q.to = b->m->to;
    q.with_base = e->space->has_base && !(bug_on(BUG_BACKUP_NO_BASE) && b->m->chain != job->id);
    q.watch_from = job->archive[0] != '\0' ? archive_oldest_hold(b->run->router, q.from) : 0;
    task.url = job->url;
    task.key_id = place_key(b->place);
    task.job = job->id;
    task.read = &q;
    task.rate_mb = job->rate_mb;
    TRY(turn_share(f));
    SCOPED_ARENA(reply);
    TRY(task_send(f, b->run->router, &task, reply, &done));
    if (done->n_files > 0 || done->left != NULL) {
        TRY(pb_unpack(done->base.descriptor, b->a, pb_pack_in(done, reply), (void **)&done));
    }
    for (size_t i = 0; i < done->n_files; i++) {
        size_t size = piece->n_files * sizeof(Sherd__V1__ArchiveFile *);
        piece->files =
            arena_grow(b->a, piece->files, size, size + sizeof(Sherd__V1__ArchiveFile *));
        piece->files[piece->n_files++] = done->files[i];
        job->bytes += done->files[i]->bytes;
    }
    piece->left = done->left;
    return NULL;
}

/* The larger the manifest, the less often it is stored, so that this takes a fixed share of the time. */
static struct status *store_progress(struct fiber *f, struct backup *b)
{
    uint64_t now_ns = loop_now_ns(b->run->router->loop);
    if (b->is_progress_refused ||
        now_ns < b->stored_ns + ms_to_ns(b->manifest_bytes / PROGRESS_BYTES_PER_MS)) {
        return NULL;
    }
    b->stored_ns = now_ns;
    b->manifest_bytes = pb_packed_size(b->m);
    b->may_have_progress = true;
    struct status *st = place_put(f, b->place, b->progress, b->m);
    b->is_progress_refused = status_is(st, STATUS_IO);
    return place_may_refuse(st, "a takeover would repeat more of the backup");
}

static struct status *note(struct fiber *f, struct backup *b)
{
    if (b->is_noting || !job_is_note_due(b->run)) {
        return NULL;
    }
    b->is_noting = true;
    b->run->job->percent = (uint32_t)(100 * b->done / b->n);
    struct status *st = store_progress(f, b);
    st = st != NULL ? st : job_note(f, b->run);
    crash_at(CRASH_BACKUP_NOTED);
    b->is_noting = false;
    return st;
}

/* A dropped table is wiped only after a backup has passed its end, and only the wipe ends its damage. So
 * its past is given up, as if it had been collected. */
static struct status *give_up_if_dropped(const struct backup *b, const struct errand *e,
                                         struct status *st)
{
    if (!status_is(st, STATUS_CORRUPT)) {
        return st;
    }
    struct catalog *c = catalog_current(router_catalog(b->run->router));
    const Sherd__V1__TableDesc *t = catalog_table_by_id(c, e->space->table_id);
    bool is_dropped = t == NULL || table_index(t, e->space->index_id) == NULL;
    catalog_unref(c);
    if (!is_dropped) {
        return st;
    }
    struct status *lost = status_sql(INVALID, "72000", "a dropped table cannot be read: %s", st->message);
    status_free(st);
    return status_hint(lost, "Back up again. The archive will have a gap.");
}

static void lane(struct fiber *f, void *arg)
{
    struct backup *b = arg;
    while (b->st == NULL && b->next < b->n) {
        const struct errand *e = &b->v[b->next++];
        while (b->st == NULL && e->piece->left != NULL) {
            struct status *st;
            do {
                st = note(f, b);
                st = st != NULL ? st : write_file(f, b, e);
            } while (job_retries(f, b->run, &st));
            keep_first(&b->st, give_up_if_dropped(b, e, st));
        }
        b->done++;
    }
}

static struct status *write_files(struct fiber *f, struct backup *b)
{
    for (size_t i = 0; i < b->m->n_spaces; i++) {
        const Sherd__V1__ArchiveSpace *s = b->m->spaces[i];
        for (size_t k = 0; k < s->n_pieces; k++) {
            TRY(ARENA_ROOM(b->a, b));
            b->v[b->n++] = (struct errand){s->pieces[k], s};
        }
    }
    b->run->job->bytes = manifest_bytes(b->m);
    b->stored_ns = loop_now_ns(b->run->router->loop);
    b->manifest_bytes = pb_packed_size(b->m);
    uint64_t nodes[LANES_MAX / LANES_A_NODE];
    size_t n = router_nodes(b->run->router->meta, nodes, LANES_MAX / LANES_A_NODE);
    run_lanes(f, n * LANES_A_NODE, lane, b);
    ASSERT(b->st != NULL || b->done == b->n);
    return b->st;
}

/* ---- the end ---- */

/* True also when the place cannot be listed. */
static bool may_have_chain(struct ddl *d, struct place *p, uint64_t chain)
{
    struct backups l;
    bool has = status_consume(backups_list(d->f, p, d->a, &l));
    for (int i = 0; !has && i < l.n; i++) {
        has = l.v[i].chain == chain;
    }
    return has;
}

/* Expiry never moves the beginning past kept_from. If something else has removed the oldest backups, the
 * time that they covered counts as a gap. */
static void note_window(Sherd__V1__ArchiveDesc *x, struct recovery_window left, uint64_t kept_from)
{
    if (left.gap_to == 0 && left.begin > kept_from &&
        (left.begin > x->begin || left.begin == x->gap_to)) {
        left.gap_from = left.begin > x->begin ? x->begin : x->gap_from;
        left.gap_to = left.begin;
    }
    x->begin = left.begin;
    x->gap_from = left.gap_from;
    x->gap_to = left.gap_to;
}

#define EXPIRY_FAILED "old backups stay: "

static bool has_expiry_failed(const Sherd__V1__ArchiveDesc *x)
{
    return slice_has_prefix(slice_str(x->error), slice_str(EXPIRY_FAILED));
}

/* st is the outcome of looking for old backups, or of deleting them. */
static void note_expiry(struct ddl *d, struct place *p, Sherd__V1__ArchiveDesc *x, const struct status *st)
{
    if (st != NULL && (x->error[0] == '\0' || has_expiry_failed(x))) {
        x->error = arena_printf(d->a, EXPIRY_FAILED "%s", st->message);
    }
    if (st != NULL) {
        LOGW("backup", "archive \"%s\": " EXPIRY_FAILED "%s", x->name, st->message);
    } else if (x->damage[0] != '\0' && !may_have_chain(d, p, x->damaged_chain)) {
        x->verify_tried_ms = 0; /* The damage has expired: verify again now. */
    }
}

/* The window moves before backup_expire() deletes anything, so it never promises what is gone. */
static void move_window(struct ddl *d, const struct backup *b, Sherd__V1__ArchiveDesc *x)
{
    uint64_t kept_from = meta_aged(d->router->meta, x->keep_ms);
    struct recovery_window left = {x->begin, x->gap_from, x->gap_to, false};
    struct status *st =
        x->job != 0 || x->full_job != 0 || place_is_restored_from(d->router, x->url, 0)
            ? NULL
            : backups_window(d->f, b->place, kept_from, &left);
    if (st == NULL) {
        note_window(x, left, kept_from);
        b->run->kept_from = left.has_expired ? kept_from : 0;
    }
    note_expiry(d, b->place, x, st);
    status_free(st);
}

static struct status *end_expiry(struct fiber *f, const struct job_run *run, struct place *p,
                                 const struct status *outcome)
{
    SCOPED_CHANGE(d, f, run->router);
    Sherd__V1__ArchiveDesc *x;
    TRY(archive_read(&d, run->job->archive, &x));
    if (x->id != run->archive_id) {
        return NULL;
    }
    x->error = has_expiry_failed(x) ? arena_strdup(d.a, "") : x->error;
    note_expiry(&d, p, x, outcome);
    ddl_put(&d, archive_key(&d, x->name), x);
    return ddl_commit(&d);
}

/* Backups that begin meanwhile are newer than all that this deletes. Another node may delete the same files
 * at the same time, which does no harm, since both go from the newest to the oldest. */
void backup_expire(struct fiber *f, const struct job_run *run)
{
    struct router *r = run->router;
    struct held_job only_one; /* No job has the id of an archive. */
    if (run->kept_from == 0 || !held_job_take(r, &only_one, JOB_COPY, run->archive_id)) {
        return;
    }
    SCOPED_ARENA(a);
    struct place *p = NULL;
    struct recovery_window left;
    struct status *outcome = place_open_own(f, r, a, run->job->url, &p), *st = NULL;
    outcome = outcome != NULL ? outcome : place_need_archive(f, p, run->job->url, run->archive_id);
    outcome = outcome != NULL ? outcome : backups_expire(f, p, run->kept_from, &left);
    for (bool tries = !r->is_closing; tries; tries = status_is(st, STATUS_CONFLICT)) {
        status_free(st);
        st = end_expiry(f, run, p, outcome);
    }
    if (st != NULL && !status_is(st, STATUS_NOT_FOUND)) { /* The next backup looks again. */
        LOGW("backup", "could not record the expiry in archive \"%s\": %s", run->job->archive, st->message);
    }
    status_free(st);
    status_free(outcome);
    held_job_release(r, &only_one);
}

/* The next changes go on from a full backup, even if those of the old chain have come further. */
static void advance(struct ddl *d, const struct backup *b, Sherd__V1__ArchiveDesc *x)
{
    const Sherd__V1__ArchiveManifest *m = b->m;
    bool is_full = x->full_job == m->job;
    char *expiry_error = has_expiry_failed(x) ? x->error : NULL;
    b->run->archive_id = x->id;
    b->run->kept_from = 0;
    *(is_full ? &x->full_job : &x->job) = 0;
    x->error = arena_strdup(d->a, "");
    x->begin = x->begin != 0 ? x->begin : m->from;
    x->end = x->end > m->to ? x->end : m->to;
    if (is_full) {
        x->last_full_ms = x->full_tried_ms;
        x->tried_ms = x->tried_ms > x->last_full_ms ? x->tried_ms : x->last_full_ms;
        x->full_error = x->error;
    }
    if (is_full || strcmp(x->last, b->run->job->previous) == 0) {
        x->last = manifest_name(d->a, m);
        x->last_to = m->to;
        x->chain_length = m->chain == m->job ? 1 : x->chain_length + 1;
        hold_put(d, x->id, m->to);
    }
    if (m->missing[0] != '\0') { /* the last backups that have it must not go */
        x->error = arena_printf(d->a, "\"%s\" does not exist or is damaged; old backups stay",
                                m->missing);
    } else {
        move_window(d, b, x);
    }
    if (b->run->kept_from != 0 && expiry_error != NULL) { /* until an expiry has succeeded */
        x->error = expiry_error;
    }
    ddl_put(d, archive_key(d, x->name), x);
}

static struct status *finish(struct fiber *f, const struct backup *b)
{
    SCOPED_CHANGE(d, f, b->run->router);
    Sherd__V1__ArchiveDesc *x;
    TRY(job_own(&d, b->run));
    if (b->run->job->archive[0] != '\0') {
        TRY(archive_read(&d, b->run->job->archive, &x));
        advance(&d, b, x);
    }
    b->run->moment = b->m->to;
    return job_end(&d, b->run);
}

/* Now and then with the newest key, so that older ones can be given up. */
static struct status *renew_identity(struct fiber *f, const struct backup *b)
{
    void *identity;
    TRY(place_get(f, b->place, ARCHIVE_IDENTITY, &sherd__v1__archive_identity__descriptor, b->a,
                  &identity));
    return place_may_refuse(place_put(f, b->place, ARCHIVE_IDENTITY, identity),
                            "the file keeps the key that it was written with");
}

static struct status *check_place(struct fiber *f, const struct backup *b)
{
    SCOPED_CHANGE(d, f, b->run->router);
    Sherd__V1__ArchiveDesc *x;
    TRY(archive_read(&d, b->run->job->archive, &x));
    TRY(place_need_archive(f, b->place, x->url, x->id));
    return place_need_history(f, d.router, b->place, x->name);
}

struct status *backup_run(struct fiber *f, struct job_run *run)
{
    SCOPED_ARENA(a);
    struct backup b = {.run = run, .a = a};
    struct status *st;
    b.progress = arena_printf(a, "d/%016" PRIx64 "/progress", run->job->id);
    TRY(archive_take_place(f, run));
    TRY(place_open_own(f, run->router, a, run->job->url, &b.place));
    TRY(run->job->archive[0] != '\0' ? check_place(f, &b) : NULL);
    TRY(find_manifest(f, &b));
    TRY(b.m->chain == b.m->job && place_key(b.place) != 0 ? renew_identity(f, &b) : NULL);
    TRY(write_files(f, &b));
    TRY(manifest_find_files(f, b.place, b.m));
    run->job->percent = 100;
    TRY(job_note(f, run)); /* the job is still there: all was read under its hold */
    TRY(place_put(f, b.place, manifest_name(a, b.m), b.m));
    crash_at(CRASH_BACKUP_WRITTEN);
    if (b.may_have_progress) {
        TRY(place_may_refuse(place_remove(f, b.place, b.progress), "the file expires with its backup"));
    }
    do {
        st = finish(f, &b);
    } while (job_retries(f, run, &st));
    return st;
}

struct status *backup_undo(struct fiber *f, struct job_run *run)
{
    SCOPED_CHANGE(d, f, run->router);
    struct place *p;
    Sherd__V1__ArchiveDesc *x;
    /* Often the place is what has failed. Then the files go with a later expiry. */
    if (!status_consume(place_open_own(f, run->router, d.a, run->job->url, &p))) {
        status_free(backups_abandon(f, p, run->job->id));
    }
    if (run->job->archive[0] != '\0') {
        TRY(archive_read(&d, run->job->archive, &x));
        bool is_full = x->full_job == run->job->id;
        *(is_full ? &x->full_job : &x->job) = 0;
        *(is_full ? &x->full_error : &x->error) = run->st->message;
        if (run->job->percent == 100) { /* It may have written its manifest. */
            TRY(meta_timestamp(f, run->router->meta, &x->failed_at));
        }
        if (x->end == 0) { /* CREATE ARCHIVE has failed */
            ddl_delete(&d, archive_key(&d, x->name));
        } else if (strcmp(run->st->sqlstate, "72000") == 0) {
            archive_release(&d, x, run->st->message);
        } else {
            ddl_put(&d, archive_key(&d, x->name), x);
        }
    }
    return job_end(&d, run);
}
