/* See store_inspection.h. */
#include "store_inspection.h"

#include "base/disk/damage.h"
#include "base/disk/failed_read.h"
#include "base/disk/file.h"
#include "base/files/shortage.h"
#include "base/log.h"
#include "base/order.h"
#include "base/scoped.h"
#include "base/store.h"
#include "files/fs.h"
#include "ldb_key.h"
#include "ldb_patch.h"
#include "store_log.h"
#include "store_mirror.h"
#include "store_mirror_table.h"

#include <dirent.h>
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uthash.h>

#define MARK_NAME "000000.dbtmp"

/* The fields of a manifest's record, each a varint that its value follows. */
enum {
    COMPARATOR = 1,
    LOG_NUMBER,
    NEXT_FILE,
    LAST_SEQUENCE,
    COMPACT_POINTER,
    DELETED_FILE,
    NEW_FILE,
    PREVIOUS_LOG = 9
};

struct listed_table {
    uint64_t number, bytes;
    struct slice last_key;
    bool is_damaged[STORE_SIDES]; /* as far as its size shows */
    UT_hash_handle hh;
};

struct inspected_log {
    struct inspected_log *next; /* by their numbers */
    uint64_t number;
    const char *paths[STORE_SIDES]; /* The second is NULL if it is not mirrored. */
    struct store_log_reading reading;
};

struct store_inspection {
    struct arena *arena;
    const char *dir, *mirror_dir; /* the second may be NULL */
    struct store_mirror *mirror;  /* NULL: nothing is written */
    bool is_synced, is_replayed, must_exist;
    bool may_lack_tables; /* They become holes. */
    struct status *error;

    bool has_mark, has_data; /* These come from the directories. */
    uint64_t newest_table, newest_manifest[STORE_SIDES];
    struct inspected_log *logs, *live_logs;

    struct current {
        const char *path;
        bool exists, is_damaged;
        uint64_t manifest; /* 0: it names none */
    } current[STORE_SIDES];
    const char *dispensed_log; /* the path of a missing one, or NULL */

    struct inspected_log manifest;
    uint64_t log_number, last_sequence;
    struct listed_table *tables;

    const char *log_path;   /* that is being read */
    uint64_t next_sequence; /* 0 before the first batch */
};

static struct status *damaged(const char *path, const char *what)
{
    return status_new(CORRUPT, "damaged data in \"%s\": %s", path, what);
}

static const char *path_of(const struct store_inspection *x, struct arena *a, int side,
                           const char *name)
{
    if (side == STORE_ORIGINAL) {
        return arena_printf(a, "%s/%s", x->dir, name);
    }
    return x->mirror_dir != NULL ? store_copy_path(a, x->mirror_dir, name) : NULL;
}

static struct inspected_log log_of(const struct store_inspection *x, enum store_file_kind kind,
                                   uint64_t number)
{
    const char *name = store_file_name(x->arena, kind, number);
    bool is_mirrored = x->is_synced || kind == STORE_FILE_MANIFEST;
    return (struct inspected_log){
        .number = number,
        .paths = {path_of(x, x->arena, STORE_ORIGINAL, name),
                  is_mirrored ? path_of(x, x->arena, STORE_MIRROR, name) : NULL}};
}

/* Reads it, and refuses an end that is worse than `worst`. */
static struct status *read_log(struct inspected_log *log, enum store_log_end worst)
{
    const struct store_log_reading *r = &log->reading;
    TRY(store_log_read(log->paths, &log->reading));
    if (!r->exists[STORE_ORIGINAL] && !r->exists[STORE_MIRROR]) {
        return store_file_error(log->paths[STORE_ORIGINAL], ENOENT);
    }
    if (r->end < worst && r->valid_bytes < r->mirror_bytes && r->is_damaged[STORE_MIRROR]) {
        return status_hint(
            status_new(CORRUPT,
                       "damaged data in \"%s\": the record at byte %" PRIu64
                       " is invalid, and \"%s\" does not have it",
                       log->paths[STORE_MIRROR], r->valid_bytes, log->paths[STORE_ORIGINAL]),
            "If you are sure that only this copy was damaged and has grown, delete it.");
    }
    if (r->end < worst) {
        return status_new(CORRUPT,
                          "damaged data in \"%s\": the record at byte %" PRIu64
                          " is invalid, and no power failure explains that%s",
                          log->paths[STORE_ORIGINAL], r->valid_bytes,
                          r->exists[STORE_MIRROR] ? "; its mirror cannot repair it" : "");
    }
    return NULL;
}

/* ---- the directories ---- */

static void note_name(struct store_inspection *x, int side, const char *name)
{
    uint64_t number = 0;
    enum store_file_kind kind = store_file_kind(name, side, &number);
    x->has_mark |= strcmp(name, MARK_NAME) == 0;
    if (kind == STORE_FILE_TABLE) {
        x->has_data = true;
        x->newest_table = max_u64(x->newest_table, number);
    } else if (kind == STORE_FILE_MANIFEST) {
        x->newest_manifest[side] = max_u64(x->newest_manifest[side], number);
    }
    if (kind != STORE_FILE_LOG || (side == STORE_MIRROR && !x->is_synced)) {
        return;
    }
    struct inspected_log **at = &x->logs;
    while (*at != NULL && (*at)->number < number) {
        at = &(*at)->next;
    }
    if (*at == NULL || (*at)->number != number) {
        struct inspected_log *log = ARENA_NEW(x->arena, struct inspected_log);
        *log = log_of(x, kind, number);
        log->next = *at;
        *at = log;
    }
    struct stat info;
    x->has_data |= stat((*at)->paths[side], &info) != 0 || info.st_size > 0;
}

static struct status *list_files(struct store_inspection *x, int side, const char *dir)
{
    struct dirent **names = NULL;
    int count = shortage_scandir(dir, &names);
    if (count < 0) {
        return errno == ENOENT ? NULL : store_file_error(dir, errno);
    }
    for (int i = 0; i < count; i++) {
        note_name(x, side, names[i]->d_name);
        free(names[i]);
    }
    free(names);
    return NULL;
}

/* ---- CURRENT ---- */

static struct slice text_of_current(const struct store_inspection *x, uint64_t manifest)
{
    const char *name = store_file_name(x->arena, STORE_FILE_MANIFEST, manifest);
    return slice_str(arena_printf(x->arena, "%s\n", name));
}

static struct status *read_current(struct store_inspection *x, int side)
{
    struct current *c = &x->current[side];
    struct store_copy file SCOPED(store_copy_deinit) = {0};
    c->path = path_of(x, x->arena, side, "CURRENT");
    TRY(store_copy_read(c->path, 0, &file));
    c->exists = file.exists;
    char name[32] = "";
    uint64_t number = 0;
    if (file.content.len > 0 && file.content.len < sizeof(name)) {
        memcpy(name, file.content.data, file.content.len - 1);
    }
    if (store_file_kind(name, STORE_ORIGINAL, &number) == STORE_FILE_MANIFEST &&
        slice_eq(buf_slice(&file.content), text_of_current(x, number))) {
        c->manifest = number;
    }
    return NULL;
}

static bool has_manifest(const struct store_inspection *x, int side, uint64_t number)
{
    const char *path = log_of(x, STORE_FILE_MANIFEST, number).paths[side];
    return path != NULL && disk_may_exist(path);
}

/* The file has no checksum, and either copy may be old. So the newer manifest counts, if it exists. */
static struct status *choose_manifest(struct store_inspection *x)
{
    struct current *original = &x->current[STORE_ORIGINAL], *copy = &x->current[STORE_MIRROR];
    uint64_t number = max_u64(original->manifest, copy->manifest);
    if (original->manifest != 0 && copy->manifest != 0 &&
        !has_manifest(x, STORE_ORIGINAL, number) && !has_manifest(x, STORE_MIRROR, number)) {
        number = original->manifest + copy->manifest - number;
    }
    if (number == 0) {
        return original->exists ? damaged(original->path, "it does not name a manifest")
                                : store_file_error(original->path, ENOENT);
    }
    original->is_damaged = original->manifest != number;
    /* A crash between the two renames leaves the copy behind, and the manifest that it names in place. */
    copy->is_damaged =
        copy->exists && copy->manifest != number &&
        (copy->manifest > number || !has_manifest(x, STORE_ORIGINAL, copy->manifest));
    for (int side = 0; side < STORE_SIDES; side++) {
        const struct current *c = &x->current[side];
        if (c->is_damaged && !has_manifest(x, side, number) &&
            max_u64(x->newest_manifest[side], c->manifest) > number) {
            return damaged(c->path, "it names no manifest that exists, and its other copy is old");
        }
    }
    x->manifest = log_of(x, STORE_FILE_MANIFEST, number);
    return NULL;
}

/* ---- the manifest and its tables ---- */

static struct listed_table *find_table(const struct store_inspection *x, uint64_t number)
{
    struct listed_table *t = NULL;
    HASH_FIND(hh, x->tables, &number, sizeof(number), t);
    return t;
}

/* A record has its deleted files before its new ones, so a file that changes its level stays. */
static void take_table(struct store_inspection *x, struct reader *r, bool is_new)
{
    (void)read_varint(r); /* its level */
    uint64_t number = read_varint(r);
    struct listed_table *t = find_table(x, number);
    if (t != NULL) {
        HASH_DEL(x->tables, t);
    }
    if (is_new) {
        t = ARENA_NEW(x->arena, struct listed_table);
        t->number = number;
        t->bytes = read_varint(r);
        (void)read_bytes(r); /* its first key */
        t->last_key = arena_copy(x->arena, read_bytes(r));
        HASH_ADD(hh, x->tables, number, sizeof(t->number), t);
    }
}

static struct status *take_edit(void *ctx, struct slice record)
{
    struct store_inspection *x = ctx;
    struct reader r;
    reader_init(&r, record);
    while (reader_ok(&r) && reader_left(&r) > 0) {
        uint64_t field = read_varint(&r);
        switch (field) {
        case COMPARATOR:
        case LDB_HOLES_FIELD:
            (void)read_bytes(&r);
            break;
        case LOG_NUMBER:
            x->log_number = read_varint(&r);
            break;
        case LAST_SEQUENCE:
            x->last_sequence = read_varint(&r);
            break;
        case NEXT_FILE:
        case PREVIOUS_LOG:
            (void)read_varint(&r);
            break;
        case COMPACT_POINTER:
            (void)read_varint(&r);
            (void)read_bytes(&r);
            break;
        case DELETED_FILE:
        case NEW_FILE:
            take_table(x, &r, field == NEW_FILE);
            break;
        default:
            return damaged(x->manifest.paths[STORE_ORIGINAL], "a record has an unknown field");
        }
    }
    return reader_ok(&r) ? NULL : damaged(x->manifest.paths[STORE_ORIGINAL], "a record is cut off");
}

static struct status *check_size(const char *path, uint64_t listed_bytes)
{
    struct disk_file *f = NULL;
    int error = disk_file_open(path, &f);
    if (error != 0) {
        return store_file_error(path, error);
    }
    uint64_t bytes = disk_file_size(f);
    (void)disk_file_close(f);
    if (bytes != listed_bytes) {
        return status_new(CORRUPT,
                          "damaged data in \"%s\": it has %" PRIu64 " bytes instead of %" PRIu64,
                          path, bytes, listed_bytes);
    }
    return NULL;
}

static struct status *check_table(const struct store_inspection *x, struct listed_table *t)
{
    SCOPED_ARENA(a);
    const char *name = store_file_name(a, STORE_FILE_TABLE, t->number);
    const char *paths[] = {path_of(x, a, STORE_ORIGINAL, name), path_of(x, a, STORE_MIRROR, name)};
    bool is_mirrored = x->is_synced && x->mirror_dir != NULL;
    for (int side = 0; side < (is_mirrored ? STORE_SIDES : 1); side++) {
        struct status *st = check_size(paths[side], t->bytes);
        if (st != NULL && (st->code != STATUS_CORRUPT || !is_mirrored)) {
            return st;
        }
        t->is_damaged[side] = status_consume(st);
    }
    if (!is_mirrored || (!t->is_damaged[STORE_ORIGINAL] && !disk_bypasses_cache())) {
        return NULL;
    }
    struct store_merged_table merged = {0};
    struct status *st = store_merge_table(paths, t->bytes, &merged);
    buf_deinit(&merged.content);
    return st;
}

/* ---- write-ahead logs ---- */

/* The manifest's last sequence number is that at the end of a flush, so the log may begin earlier. */
static struct status *take_batch(void *ctx, struct slice record)
{
    struct store_inspection *x = ctx;
    if (record.len < STORE_BATCH_HEAD) {
        return damaged(x->log_path, "a record is cut off");
    }
    bool is_late = x->next_sequence == 0 && le64toh(ldb_word(record.data)) > x->last_sequence + 1;
    if (is_late || !store_batch_follows(record, &x->next_sequence)) {
        return damaged(x->log_path, "records are missing in it or before it");
    }
    return NULL;
}

/* Each change takes at least one byte. */
static bool may_be_later_batch(void *ctx, struct slice data, size_t distance)
{
    const struct store_inspection *x = ctx;
    if (data.len < sizeof(uint64_t)) {
        return false;
    }
    uint64_t first = le64toh(ldb_word(data.data));
    uint64_t torn = x->next_sequence != 0 ? x->next_sequence : x->last_sequence + 1;
    return first >= x->next_sequence && first <= torn + distance;
}

/* If both copies of the manifest have lost the same flush, its table and its new log show that. */
static bool may_lack_log(const struct store_inspection *x)
{
    const struct store_log_reading *r = &x->manifest.reading;
    bool has_later_flush = x->live_logs != NULL && x->newest_table > x->log_number &&
                           find_table(x, x->newest_table) == NULL;
    return x->is_replayed && r->mirror_bytes == r->valid_bytes && !has_later_flush;
}

static struct status *check_logs(struct store_inspection *x)
{
    x->live_logs = x->logs;
    while (x->live_logs != NULL && x->live_logs->number < x->log_number) {
        x->live_logs = x->live_logs->next;
    }
    if (x->log_number != 0 && (x->live_logs == NULL || x->live_logs->number != x->log_number)) {
        x->dispensed_log = log_of(x, STORE_FILE_LOG, x->log_number).paths[STORE_ORIGINAL];
        if (!may_lack_log(x)) {
            return status_new(CORRUPT,
                              "damaged data in \"%s\": the file is missing, or \"%s\" has lost its "
                              "last records",
                              x->dispensed_log, x->manifest.paths[STORE_ORIGINAL]);
        }
    }
    bool is_dispensable = x->is_replayed && (x->has_mark || x->mirror_dir != NULL);
    enum store_log_end worst = is_dispensable ? STORE_LOG_DAMAGED : STORE_LOG_GAP;
    for (struct inspected_log *log = x->live_logs; log != NULL; log = log->next) {
        x->log_path = log->paths[STORE_ORIGINAL];
        if (x->is_synced) {
            log->reading = (struct store_log_reading){.take = take_batch,
                                                      .may_follow = may_be_later_batch,
                                                      .ctx = x,
                                                      .is_sequenced = true};
        }
        TRY(read_log(log, x->is_synced ? STORE_LOG_TORN : worst));
        /* A power failure may leave a new log's name in the mirror alone. */
        log->reading.is_damaged[STORE_ORIGINAL] &=
            log->reading.valid_bytes > 0 || log->number == x->log_number;
    }
    return NULL;
}

static struct status *check_synced_length(const struct store_inspection *x)
{
    struct store_synced_log synced = store_mirror_read_note(x->dir);
    const struct inspected_log *log = x->live_logs;
    while (log != NULL && log->number != synced.number) {
        log = log->next;
    }
    uint64_t bytes = log != NULL ? log->reading.valid_bytes : 0;
    if (synced.number < x->log_number || bytes >= synced.bytes) {
        return NULL;
    }
    return status_new(CORRUPT,
                      "damaged data in \"%s\": it and its mirror end at byte %" PRIu64
                      ", but %" PRIu64 " bytes were synced",
                      log_of(x, STORE_FILE_LOG, synced.number).paths[STORE_ORIGINAL], bytes,
                      synced.bytes);
}

static struct status *inspect(struct store_inspection *x)
{
    TRY(list_files(x, STORE_ORIGINAL, x->dir));
    TRY(read_current(x, STORE_ORIGINAL));
    if (x->mirror_dir != NULL) {
        TRY(list_files(x, STORE_MIRROR, x->mirror_dir));
        TRY(read_current(x, STORE_MIRROR));
    }
    if (!x->current[STORE_ORIGINAL].exists && !x->current[STORE_MIRROR].exists && !x->has_data) {
        return x->must_exist
                   ? status_new(CORRUPT, "damaged data: there is no store in \"%s\"", x->dir)
                   : NULL;
    }
    TRY(choose_manifest(x));
    struct store_log_reading *r = &x->manifest.reading;
    *r = (struct store_log_reading){.take = take_edit, .ctx = x};
    TRY(read_log(&x->manifest, STORE_LOG_TORN));
    r->is_damaged[STORE_MIRROR] |= !r->exists[STORE_MIRROR] && x->current[STORE_MIRROR].exists;
    if (x->log_number == 0 && (x->has_data || x->must_exist)) { /* The first opening names a log. */
        return damaged(x->manifest.paths[STORE_ORIGINAL], "it has lost its records");
    }
    TRY(check_logs(x));
    TRY(x->is_synced ? check_synced_length(x) : NULL);
    for (struct listed_table *t = x->tables; t != NULL && !x->may_lack_tables; t = t->hh.next) {
        TRY(check_table(x, t));
    }
    return NULL;
}

/* ---- repairs ---- */

static struct status *rewrite(const char *path, bool exists, struct slice content)
{
    damage_found(path, exists ? "a part of it is missing or invalid" : "the file is missing");
    int error = store_copy_write(path, STORE_COPY_TEMPORARY, content, DISK_FILE_IS_ESSENTIAL);
    if (error != 0) {
        return store_write_error(path, error);
    }
    damage_repaired(path);
    return NULL;
}

static struct status *repair_log(struct inspected_log *log)
{
    struct store_log_reading *r = &log->reading;
    if (r->is_damaged[STORE_ORIGINAL]) {
        TRY(rewrite(log->paths[STORE_ORIGINAL], r->exists[STORE_ORIGINAL],
                    buf_slice(&r->repaired)));
    }
    buf_deinit(&r->repaired);
    return NULL;
}

/* A table that lacks only its copy does not keep the store from opening, not even on a full disk. */
static struct status *repair_table(const struct store_inspection *x, const struct listed_table *t)
{
    store_mirror_know_table(x->mirror, t->number, t->bytes,
                            x->current[STORE_MIRROR].exists || !t->is_damaged[STORE_MIRROR]);
    if (!t->is_damaged[STORE_ORIGINAL] && !t->is_damaged[STORE_MIRROR]) {
        return NULL;
    }
    struct status *st = store_mirror_repair_table(x->mirror, t->number);
    if (st == NULL || t->is_damaged[STORE_ORIGINAL]) {
        return st;
    }
    LOGW("store", "a table stays without a copy for now: %s", st->message);
    status_free(st);
    return NULL;
}

static struct status *remove_temporary(const struct store_inspection *x, const char *dir)
{
    const char *path = arena_printf(x->arena, "%s/" STORE_COPY_TEMPORARY, dir);
    return access(path, F_OK) != 0 || unlink(path) == 0 ? NULL : store_write_error(path, errno);
}

/* The copies of logs, of the manifest and of CURRENT need no repair, because the opening replaces them. */
static struct status *repair(struct store_inspection *x)
{
    if (x->mirror_dir == NULL) {
        for (const struct listed_table *t = x->tables; x->is_synced && t != NULL; t = t->hh.next) {
            store_mirror_know_table(x->mirror, t->number, t->bytes, false);
        }
        return NULL;
    }
    TRY(remove_temporary(x, x->dir));
    TRY(remove_temporary(x, x->mirror_dir));
    for (const struct listed_table *t = x->tables; x->is_synced && t != NULL; t = t->hh.next) {
        TRY(repair_table(x, t));
    }
    for (struct inspected_log *log = x->live_logs; log != NULL; log = log->next) {
        TRY(repair_log(log));
    }
    TRY(repair_log(&x->manifest));
    const struct current *c = &x->current[STORE_ORIGINAL];
    if (c->is_damaged) { /* The whole directory may have been missing. */
        TRY(rewrite(c->path, c->exists, text_of_current(x, x->manifest.number)));
        if (!fs_make_durable_dir(x->dir)) {
            return store_write_error(x->dir, errno);
        }
    }
    return store_mirror_sweep(x->mirror, x->log_number, x->manifest.number);
}

/* ---- store_inspection.h ---- */

struct store_inspection *store_inspection_create(const char *dir, const struct store_options *o)
{
    struct arena *a = arena_create(0);
    struct store_inspection *x = ARENA_NEW(a, struct store_inspection);
    *x = (struct store_inspection){.arena = a,
                                   .dir = arena_strdup(a, dir),
                                   .mirror_dir =
                                       o->mirror != NULL ? arena_strdup(a, o->mirror) : NULL,
                                   .is_synced = o->synced,
                                   .is_replayed = o->replayed,
                                   .must_exist = o->must_exist,
                                   .may_lack_tables = o->makes_holes && o->has_peers && !o->synced};
    return x;
}

void store_inspection_destroy(struct store_inspection *x)
{
    if (x != NULL) {
        for (struct inspected_log *log = x->logs; log != NULL; log = log->next) {
            buf_deinit(&log->reading.repaired);
        }
        buf_deinit(&x->manifest.reading.repaired);
        HASH_CLEAR(hh, x->tables);
        status_free(x->error);
        arena_destroy(x->arena);
    }
}

void store_inspection_repair_with(struct store_inspection *x, struct store_mirror *m)
{
    x->mirror = m;
}

bool store_inspection_run(struct store_inspection *x)
{
    uint64_t failed_reads = disk_failed_reads();
    x->error = store_unless_unread(inspect(x), failed_reads);
    if (x->error == NULL && x->mirror != NULL) {
        x->error = repair(x);
    }
    return x->error == NULL;
}

struct status *store_inspection_error(const struct store_inspection *x)
{
    return x->error != NULL ? status_copy(x->error) : NULL;
}

uint64_t store_inspection_log_number(const struct store_inspection *x)
{
    return x->log_number;
}

uint64_t store_inspection_valid_bytes(const struct store_inspection *x, const char *path)
{
    if (x->manifest.number != 0 && strcmp(x->manifest.paths[STORE_ORIGINAL], path) == 0) {
        return x->manifest.reading.valid_bytes;
    }
    for (const struct inspected_log *log = x->live_logs; log != NULL; log = log->next) {
        if (strcmp(log->paths[STORE_ORIGINAL], path) == 0) {
            return log->reading.valid_bytes;
        }
    }
    return UINT64_MAX;
}

struct slice store_inspection_last_key(const struct store_inspection *x, uint64_t table)
{
    const struct listed_table *t = find_table(x, table);
    return t != NULL ? t->last_key : slice_make(NULL, 0);
}

static void report_replaced(bool is_damaged, const char *path, bool exists)
{
    if (is_damaged) {
        damage_found(path, exists ? "a part of it is missing or invalid" : "the file is missing");
        damage_repaired(path);
    }
}

static void report_copy(const struct inspected_log *log)
{
    report_replaced(log->reading.is_damaged[STORE_MIRROR], log->paths[STORE_MIRROR],
                    log->reading.exists[STORE_MIRROR]);
}

void store_inspection_opened(const struct store_inspection *x)
{
    for (const struct inspected_log *log = x->live_logs; log != NULL; log = log->next) {
        if (log->reading.end < STORE_LOG_TORN) {
            LOGW("store",
                 "\"%s\" %s at byte %" PRIu64
                 ". The rest of it was discarded, and is applied again from the Raft log",
                 log->paths[STORE_ORIGINAL],
                 log->reading.end == STORE_LOG_GAP ? "had a gap, as is usual after a power failure,"
                                                   : "was damaged",
                 log->reading.valid_bytes);
        }
        report_replaced(log->reading.end == STORE_LOG_DAMAGED, log->paths[STORE_ORIGINAL], true);
        report_copy(log);
    }
    report_replaced(x->dispensed_log != NULL, x->dispensed_log, false);
    report_copy(&x->manifest);
    report_replaced(x->current[STORE_MIRROR].is_damaged, x->current[STORE_MIRROR].path, true);
    if (x->is_replayed && !x->has_mark) { /* Without the mark, a start only refuses more. */
        SCOPED_ARENA(a);
        const char *path = arena_printf(a, "%s/%s", x->dir, MARK_NAME);
        int fd = shortage_open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
        if (fd < 0 || close(fd) != 0) {
            LOGW("store", "could not create \"%s\": %s", path, strerror(errno));
        }
    }
}
