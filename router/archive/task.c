/* A backup's work on any router: looking at the place, and writing one file of rows into it. */
#include "jobs.h"
#include "ownership.h"

#include "base/catalog_memory.h"
#include "base/log.h"

enum { FILE_BYTES = 16 << 20, TASK_MS = 2000, CALL_MS = 60000, PROBE_MS = 5000 };

/* ---- whose place it is ---- */

static struct status *cluster_number(struct fiber *f, struct router *r, uint64_t *out)
{
    for (;;) {
        SCOPED_ARENA(a);
        struct change c;
        change_init(&c, a);
        struct slice key = slice_str("archive/cluster");
        Sherd__V1__ArchiveIdentity *known, fresh = SHERD__V1__ARCHIVE_IDENTITY__INIT;
        TRY(change_read(&c, r, key, fresh.base.descriptor, (void **)&known));
        if (known != NULL) {
            *out = known->cluster;
            return NULL;
        }
        fresh.cluster = loop_random(r->loop);
        change_put(&c, key, pb_pack_in(&fresh, a));
        struct status *st = meta_commit(f, r->meta, &c.txn, NULL);
        TRY(status_is(st, STATUS_CONFLICT) ? NULL : st);
        status_free(st);
    }
}

struct status *place_identity(struct fiber *f, struct place *p, struct arena *a,
                              Sherd__V1__ArchiveIdentity **out)
{
    struct status *st = place_get(f, p, ARCHIVE_IDENTITY, &sherd__v1__archive_identity__descriptor,
                                  a, (void **)out);
    if (status_is(st, STATUS_NOT_FOUND)) {
        *out = NULL;
        status_free(st);
        return NULL;
    }
    return st;
}

struct status *place_is_own(struct fiber *f, struct router *r, struct place *p, bool *out)
{
    SCOPED_ARENA(a);
    Sherd__V1__ArchiveIdentity *found;
    uint64_t cluster = 0;
    TRY(cluster_number(f, r, &cluster));
    TRY(place_identity(f, p, a, &found));
    *out = found != NULL && found->cluster == cluster;
    return NULL;
}

struct status *place_open_own(struct fiber *f, struct router *r, struct arena *a, const char *url,
                              struct place **out)
{
    bool is_own = false;
    TRY(place_open_on(f, &r->archiver->threads, a, url, &r->config->backup, out));
    TRY(place_is_own(f, r, *out, &is_own));
    if (is_own) {
        return NULL;
    }
    Sherd__V1__ArchiveIdentity *found;
    TRY(place_identity(f, *out, a, &found));
    if (found != NULL) {
        return status_hint(
            status_sql(INVALID, "55000", "another cluster has taken over \"%s\"", url),
            "If this cluster's standby has been promoted, take the backups there. If this cluster "
            "is the new primary, BACKUP ... FULL takes over its archive's location.");
    }
    return status_hint(status_sql(INVALID, "55000",
                                  "node %" PRIu64
                                  " does not see what this cluster has written to \"%s\"",
                                  r->node_id, url),
                       "It must be one shared directory, mounted on every router. If its files are "
                       "lost, BACKUP ... FULL starts a new chain of backups.");
}

struct status *task_call(struct fiber *f, struct router *r, uint64_t node,
                         const Sherd__V1__ArchiveTask *task, struct arena *a,
                         Sherd__V1__ArchivePiece **out)
{
    uint64_t outer = fiber_deadline(f);
    uint64_t limit = loop_clock_ns(r->loop) + ms_to_ns(task->job != 0 ? CALL_MS : PROBE_MS);
    fiber_set_deadline(f, outer != 0 && outer < limit ? outer : limit);
    struct status *st = rpc_call(f, r->rpc, node, RPC_COORDINATOR_ARCHIVE, task, a, (void **)out);
    fiber_set_deadline(f, outer);
    return status_is(st, STATUS_DENIED) ? status_wrap(st, "node %" PRIu64, node) : st;
}

/* It is down, or its router is starting or ending. */
static bool is_away(const struct status *st)
{
    return error_is_transient(st) || status_is(st, STATUS_UNSUPPORTED) ||
           status_is(st, STATUS_CANCELLED);
}

/* What keeps `mine` out of a place with backups; NULL: nothing. */
static const char *occupant(struct router *r, struct arena *a,
                            const Sherd__V1__ArchiveIdentity *found,
                            const Sherd__V1__ArchiveIdentity *mine)
{
    /* An archive keeps its id when it passes to the other site of a pair. */
    bool is_same_archive = mine->archive_id != 0 && found->archive_id == mine->archive_id;
    if (found->cluster != mine->cluster && !is_same_archive) {
        return "another cluster";
    }
    struct records l = archives_list(r, a);
    for (int i = 0; i < l.n; i++) {
        const Sherd__V1__ArchiveDesc *x = l.v[i];
        if (x->id == found->archive_id && x->id != mine->archive_id) {
            return arena_printf(a, "archive \"%s\"", x->name);
        }
    }
    return strcmp(found->scope, mine->scope) != 0 ? found->scope : NULL;
}

/* Only a new archive takes over the backups of a dropped one. */
static bool archive_exists(struct router *r, struct arena *a, uint64_t id)
{
    struct records l = archives_list(r, a);
    bool exists = false;
    for (int i = 0; i < l.n; i++) {
        exists |= ((const Sherd__V1__ArchiveDesc *)l.v[i])->id == id;
    }
    return exists;
}

struct status *place_may_refuse(struct status *st, const char *consequence)
{
    if (!status_is(st, STATUS_IO)) {
        return st;
    }
    LOGI("backup", "%s: %s", consequence, st->message);
    status_free(st);
    return NULL;
}

struct status *place_claim(struct fiber *f, struct router *r, const char *url, char *scope,
                           uint64_t archive_id)
{
    SCOPED_ARENA(a);
    struct place *p;
    Sherd__V1__ArchiveIdentity *found, mine = SHERD__V1__ARCHIVE_IDENTITY__INIT;
    mine.scope = scope;
    mine.archive_id = archive_id;
    TRY(place_open(f, a, url, &r->config->backup, &p));
    TRY(cluster_number(f, r, &mine.cluster));
    TRY(place_identity(f, p, a, &found));
    const char *other = found != NULL ? occupant(r, a, found, &mine) : NULL;
    if (other != NULL) {
        return status_hint(
            status_sql(INVALID, "55000", "\"%s\" holds the backups of %s", url, other),
            "Choose another directory or prefix.");
    }
    TRY(archive_exists(r, a, archive_id) ? place_need_archive(f, p, url, archive_id) : NULL);
    TRY(place_make(f, p));
    struct status *written = place_put(f, p, ARCHIVE_IDENTITY, &mine);
    bool is_same = found != NULL && slice_eq(pb_pack_in(found, a), pb_pack_in(&mine, a));
    TRY(is_same ? place_may_refuse(written, "the location is claimed already") : written);
    Sherd__V1__ArchiveTask probe = SHERD__V1__ARCHIVE_TASK__INIT;
    Sherd__V1__ArchivePiece *none;
    uint64_t nodes[NODE_LIST_MAX];
    probe.url = arena_strdup(a, url);
    probe.key_id = place_key(p);
    for (size_t i = 0, n = router_nodes(r->meta, nodes, NODE_LIST_MAX); i < n; i++) {
        struct status *st = task_call(f, r, nodes[i], &probe, a, &none);
        TRY(is_away(st) ? NULL : st); /* it looks before each file that it writes */
        status_free(st);
    }
    return fiber_check(f);
}

/* ---- one file ---- */

static struct status *open_writer(struct fiber *f, struct router *r, struct arena *a,
                                  const Sherd__V1__ArchiveTask *task, struct rows_writer **out)
{
    struct place *p;
    TRY(place_open_own(f, r, a, task->url, &p));
    if (task->key_id == 0 && place_key(p) != 0) {
        return status_sql(DENIED, "28000", "only some of the nodes have a backup.key_file");
    }
    TRY(place_use_key(p, task->key_id));
    *out = rows_writer_open(a, p, task->job, loop_random(r->loop));
    return NULL;
}

static struct status *task_do(struct fiber *f, struct router *r, const Sherd__V1__ArchiveTask *task,
                              struct arena *out_arena, Sherd__V1__ArchivePiece **out)
{
    SCOPED_ARENA(a);
    SCOPED_ARENA(of_page);
    struct rows_writer *w = NULL;
    Sherd__V1__ArchivePiece piece = SHERD__V1__ARCHIVE_PIECE__INIT;
    Sherd__V1__ArchiveFile *file;
    if (task->slice != NULL) {
        return restore_task(f, r, task, out_arena, out);
    }
    if (task->read == NULL) {
        TRY(open_writer(f, r, a, task, &w));
        return pb_copy(&piece, out_arena, (void **)out);
    }
    Sherd__V1__ExportRequest q = *task->read;
    uint64_t now = loop_clock_ns(r->loop), end_ns = now + ms_to_ns(TASK_MS);
    for (size_t bytes = 0; q.range != NULL && bytes < FILE_BYTES && now < end_ns && !r->is_closing;
         now = loop_clock_ns(r->loop)) {
        Sherd__V1__ExportReply *page;
        TRY(export_next(f, r, &q, of_page, &page));
        if (page->versions.len > 0) {
            TRY(w == NULL ? open_writer(f, r, a, task, &w) : NULL);
            TRY(rows_writer_add(f, w, pb_slice(page->versions)));
            bytes += page->versions.len;
        }
        TRY(pace_after_export(f, r, page->bytes_read, task->rate_mb));
    }
    if (w != NULL) {
        TRY(rows_writer_finish(f, w, &file));
        metric_add(r->archiver->m_written, (int64_t)file->bytes);
        piece.files = &file;
        piece.n_files = 1;
    }
    piece.left = q.range;
    return pb_copy(&piece, out_arena, (void **)out);
}

struct status *task_handle(struct fiber *f, struct rpc_context *ctx, const void *request,
                           void **out_reply, void *router)
{
    SCOPED_CATALOG_MEMORY(f);
    struct router *r = router;
    task_enter(r);
    struct status *st = task_do(f, r, request, ctx->arena, (Sherd__V1__ArchivePiece **)out_reply);
    task_leave(r);
    return st;
}

struct status *task_send(struct fiber *f, struct router *r, const Sherd__V1__ArchiveTask *task,
                         struct arena *a, Sherd__V1__ArchivePiece **out)
{
    const struct shard_info *s = shard_map_find(r->meta, pb_slice(task->read->range->start));
    if (s != NULL && s->leader_hint != 0 && s->leader_hint != r->node_id) {
        struct status *st = task_call(f, r, s->leader_hint, task, a, out);
        if (!is_away(st)) {
            return st;
        }
        status_free(st);
    }
    TRY(fiber_check(f));
    return task_do(f, r, task, a, out);
}
