/*
 * The files of backups and the places where they lie: what servers and the command line share.
 *
 *   sherd-archive                       ArchiveIdentity
 *   m/<to>-<from>-<chain>-<job>.full    ArchiveManifest; or .changes. Numbers have 16 hex digits
 *   d/<job>/<random>                    versions of rows
 *
 * A file is whole or not there. A manifest is written after the files that it names. Each file is
 * a row of blocks (archive/block.h); a message takes one. A block of rows holds
 *
 *   bytes key | timestamp u64 | deleted u8 | bytes row       by key, then newest first
 *
 * Thread rule: with a fiber, what blocks or computes is done on a thread of the place. Programs
 * without a loop pass NULL. Objects live as long as the arena that they were opened in.
 */
#ifndef API_ARCHIVE_H
#define API_ARCHIVE_H

#include "api/clock_log.h"
#include "api/pb.h"
#include "base/config.h"
#include "base/fiber.h"

#include "sherd/v1/archive.pb-c.h"

#define ARCHIVE_IDENTITY "sherd-archive"
/* A key of the metadata. Its value says in words why the cluster should have an archive. */
#define META_KEY_ARCHIVE_EXPECTED "archive/expected"

/* ---- places ---- */

struct place;

/* "file:///folder" or "s3://bucket/prefix?endpoint=...&region=...&credentials=...". */
struct status *place_open(struct fiber *f, struct arena *a, const char *url,
                          const struct config_backup *config, struct place **out) STATUS_MUST_CHECK;
/* Threads of lower priority, for places that are opened file after file. They are kept from one to the
 * next, since the loop would have to wait for each one's end. Zeroed: none yet. */
struct place_threads {
    struct worker *idle[32];
    size_t count;
};
void place_threads_end(struct place_threads *t);
struct status *place_open_on(struct fiber *f, struct place_threads *t, struct arena *a,
                             const char *url, const struct config_backup *config,
                             struct place **out) STATUS_MUST_CHECK;
/* Makes the folder. Nothing else does, so that one that has vanished is noticed. */
struct status *place_make(struct fiber *f, struct place *p) STATUS_MUST_CHECK;
/* The key that it writes with, at first that of the key file's first line; 0: none. */
uint64_t place_key(const struct place *p);
struct status *place_use_key(struct place *p, uint64_t key_id) STATUS_MUST_CHECK;

struct status *place_put(struct fiber *f, struct place *p, const char *name,
                         const void *message) STATUS_MUST_CHECK;
/* NOT_FOUND: there is no such file. */
struct status *place_get(struct fiber *f, struct place *p, const char *name,
                         const ProtobufCMessageDescriptor *d, struct arena *a,
                         void **out) STATUS_MUST_CHECK;
struct status *place_remove(struct fiber *f, struct place *p, const char *name) STATUS_MUST_CHECK;

/* ---- versions of rows ---- */

struct row_version {
    struct slice key, row; /* key is empty behind the last one */
    uint64_t ts;
    bool is_deleted;
};

static inline void row_version_put(struct buf *out, const struct row_version *v)
{
    buf_put_bytes(out, v->key);
    buf_put_u64(out, v->ts);
    buf_put_u8(out, v->is_deleted);
    buf_put_bytes(out, v->row);
}

static inline bool row_version_read(struct reader *r, struct row_version *out)
{
    out->key = read_bytes(r);
    out->ts = read_u64(r);
    out->is_deleted = read_u8(r) != 0;
    out->row = read_bytes(r);
    return reader_ok(r) && out->key.len > 0;
}

struct rows_writer;
struct rows_writer *rows_writer_open(struct arena *a, struct place *p, uint64_t job,
                                     uint64_t random);
struct status *rows_writer_add(struct fiber *f, struct rows_writer *w,
                               struct slice versions) STATUS_MUST_CHECK;
struct status *rows_writer_finish(struct fiber *f, struct rows_writer *w,
                                  Sherd__V1__ArchiveFile **out) STATUS_MUST_CHECK;

/* Reads the files of a space, checking all that can be checked. Those that end at or before the key
 * `after` are passed over. window: bytes to fetch at once. */
struct rows_reader;
struct rows_reader *rows_reader_open(struct arena *a, struct place *p,
                                     const Sherd__V1__ArchiveSpace *space, struct slice after,
                                     size_t window);
/* Whether rows_reader_next() needs no request to the place. */
bool rows_reader_is_ready(struct rows_reader *r);
/* Makes all of them ready, with requests in parallel. It reorders the array. Their current blocks stay valid. */
struct status *rows_readers_fetch(struct fiber *f, struct rows_reader **v,
                                  size_t count) STATUS_MUST_CHECK;
/* The next block, valid until the next call; empty at the end. Adds its stored size to *io_bytes. */
struct status *rows_reader_next(struct fiber *f, struct rows_reader *r, struct slice *out,
                                uint64_t *io_bytes) STATUS_MUST_CHECK;

/* Verification has found damage, and no full backup has begun and ended since. */
static inline bool archive_needs_full(const Sherd__V1__ArchiveDesc *x)
{
    return x->damage[0] != '\0' && x->last_full_ms <= x->damaged_ms;
}

/* Why its backups or its verifications fail, or an empty text. */
const char *archive_failure(const Sherd__V1__ArchiveDesc *x, int64_t created_ms, int64_t now_ms);

/* ---- the backups of a place ---- */

struct backup_name {
    const char *name;
    uint64_t to, from, chain, job; /* a full backup: chain == job */
    uint64_t bytes;                /* of the manifest */
};

struct backups {
    struct backup_name *v; /* by `to` */
    int n, cap;
};

/* "90s", "5m", "14d"; 0: it is none. */
uint64_t archive_duration_ms(const char *text);
char *manifest_name(struct arena *a, const Sherd__V1__ArchiveManifest *m);
struct status *manifest_get(struct fiber *f, struct place *p, const char *name, struct arena *a,
                            Sherd__V1__ArchiveManifest **out) STATUS_MUST_CHECK;
const Sherd__V1__ArchiveSpace *manifest_space(const Sherd__V1__ArchiveManifest *m,
                                              uint32_t table_id, uint32_t index_id); /* or NULL */
uint64_t space_bytes(const Sherd__V1__ArchiveSpace *s);
uint64_t manifest_bytes(const Sherd__V1__ArchiveManifest *m);
/* Whether the files that it names are there, in their sizes. */
struct status *manifest_find_files(struct fiber *f, struct place *p,
                                   const Sherd__V1__ArchiveManifest *m) STATUS_MUST_CHECK;

/* NOT_FOUND when there is none. */
struct status *backups_list(struct fiber *f, struct place *p, struct arena *a,
                            struct backups *out) STATUS_MUST_CHECK;

/* The clock log of the newest backup that can be read. */
struct status *backups_clock_log(struct fiber *f, struct place *p, const struct backups *l,
                                 struct arena *a, struct slice *out) STATUS_MUST_CHECK;

/* Of a restore: the latest timestamp from `first` to `last` that the backups have. */
struct moment {
    uint64_t first, last;
    int64_t time_ms, now_ms;
    bool is_time;   /* The backups' clock log has yet to turn `time_ms` into timestamps. */
    bool is_rescue; /* instead: the end of the last backup before the rescue at `first` */
};
#define MOMENT_NEWEST ((struct moment){.last = UINT64_MAX})
#define MOMENT_AT(ms, now) ((struct moment){.time_ms = (ms), .now_ms = (now), .is_time = true})
/* AT 'before rescue at <time>', as "sherd rescue" prints it. */
#define MOMENT_BEFORE "before rescue at "

struct chain {        /* what a restore reads */
    const char *name; /* of v[0] */
    uint64_t moment;
    Sherd__V1__ArchiveManifest **v; /* newest first; only that one has its catalog */
    int n, cap;
};
/* label: what messages call the place. A moment between the last backup before a rescue and the
 * rescue is ambiguous, and is refused with both choices. */
struct status *chain_find(struct fiber *f, struct place *p, const char *label, struct moment at,
                          struct arena *a, struct chain *out) STATUS_MUST_CHECK;
/* By its name. */
struct status *chain_load(struct fiber *f, struct place *p, struct arena *a,
                          struct chain *c) STATUS_MUST_CHECK;

typedef struct status *(*rows_check)(struct fiber *f, const Sherd__V1__ArchiveManifest *m,
                                     const Sherd__V1__ArchiveSpace *s, struct slice versions);
/* Reads all files; is_quick: only the manifests. check (may be NULL) gets each block of rows. */
struct verification {
    bool is_quick;
    bool reads_newest;    /* with is_quick: the newest chain is read in full all the same, */
    uint64_t reads_chain; /* and so is this one */
    rows_check check;
    struct status *(*pace)(struct fiber *f, void *ctx, uint64_t bytes); /* after a block; or NULL */
    void *ctx;
    int count; /* results */
    uint64_t bytes;
    uint64_t failed_chain; /* of the backup that gave the error; 0: the place as a whole */
    uint64_t end;          /* the newest moment that can be restored */
};
struct status *backups_verify_as(struct fiber *f, struct place *p,
                                 struct verification *v) STATUS_MUST_CHECK;
/* A warning, or NULL, in *out: the place has rows of a backup that began after `end` and has no manifest. */
struct status *backups_find_unfinished(struct fiber *f, struct place *p, struct slice log,
                                       uint64_t end, struct status **out) STATUS_MUST_CHECK;
struct recovery_window {
    uint64_t begin;
    uint64_t gap_from, gap_to; /* No backup has the time between these; 0: there is no such gap. */
    bool has_expired;          /* Older backups exist, which the window does not need. */
};
/* The window that backups_expire() would leave. It deletes nothing. */
struct status *backups_window(struct fiber *f, struct place *p, uint64_t kept_from,
                              struct recovery_window *out) STATUS_MUST_CHECK;
/* Deletes the backups that no moment from that timestamp on needs, but never the newest chain.
 * *out describes those that are left, with their last gap. */
struct status *backups_expire(struct fiber *f, struct place *p, uint64_t kept_from,
                              struct recovery_window *out) STATUS_MUST_CHECK;
/* The files of a job, unless it has a manifest. */
struct status *backups_abandon(struct fiber *f, struct place *p, uint64_t job) STATUS_MUST_CHECK;
/* All of them. What else lies there stays. */
struct status *backups_remove(struct fiber *f, struct place *p) STATUS_MUST_CHECK;

/* Other errors, such as a store that is away or a missing key, say nothing about the files. */
static inline bool archive_is_damage(const struct status *st)
{
    return status_is(st, STATUS_NOT_FOUND) || status_is(st, STATUS_CORRUPT);
}

#endif
