/* See store_inspection.h. */
#include "store_inspection.h"

#include "base/disk/file.h"
#include "base/log.h"
#include "base/scoped.h"
#include "base/store.h"
#include "ldb_key.h"
#include "ldb_patch.h"
#include "store_log.h"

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
enum { BATCH_HEAD = 12 }; /* first sequence number u64 LE | count of changes u32 LE */

struct listed_table {
    uint64_t number, bytes;
    struct slice last_key;
    UT_hash_handle hh;
};

struct inspected_log {
    struct inspected_log *next; /* by their numbers */
    uint64_t number;
    const char *path;
    struct store_log_reading reading;
};

struct store_inspection {
    struct arena *arena;
    const char *dir;
    bool is_synced, is_replayed, must_exist;
    bool may_lack_tables; /* They become holes. */
    struct status *error;

    bool has_current, has_mark, has_data; /* from the directory */
    struct inspected_log *logs;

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

static const char *path_of(const struct store_inspection *x, const char *name)
{
    return arena_printf(x->arena, "%s/%s", x->dir, name);
}

/* Reads it, and refuses an end that is worse than `worst`. */
static struct status *read_log(struct inspected_log *log, enum store_log_end worst)
{
    TRY(store_log_read(log->path, &log->reading));
    if (log->reading.end < worst) {
        return status_new(CORRUPT,
                          "damaged data in \"%s\": the record at byte %" PRIu64
                          " is invalid, and no power failure explains that",
                          log->path, log->reading.valid_bytes);
    }
    return NULL;
}

/* ---- the directory ---- */

static void note_name(struct store_inspection *x, const char *name)
{
    char *suffix = NULL;
    uint64_t number = strtoull(name, &suffix, 10);
    x->has_current |= strcmp(name, "CURRENT") == 0;
    x->has_mark |= strcmp(name, MARK_NAME) == 0;
    x->has_data |= number != 0 && strcmp(suffix, ".ldb") == 0;
    if (number == 0 || strcmp(suffix, ".log") != 0) {
        return;
    }
    struct inspected_log **at = &x->logs, *log = ARENA_NEW(x->arena, struct inspected_log);
    while (*at != NULL && (*at)->number < number) {
        at = &(*at)->next;
    }
    *log = (struct inspected_log){.next = *at, .number = number, .path = path_of(x, name)};
    *at = log;
    struct stat info;
    x->has_data |= stat(log->path, &info) != 0 || info.st_size > 0;
}

static struct status *list_files(struct store_inspection *x)
{
    struct dirent **names = NULL;
    int count = scandir(x->dir, &names, NULL, NULL);
    if (count < 0) {
        return errno == ENOENT ? NULL : store_file_error(x->dir, errno);
    }
    for (int i = 0; i < count; i++) {
        note_name(x, names[i]->d_name);
        free(names[i]);
    }
    free(names);
    return NULL;
}

/* ---- the manifest and its tables ---- */

static struct status *read_current(struct store_inspection *x)
{
    const char *path = path_of(x, "CURRENT");
    char name[32] = "";
    struct disk_file *f = NULL;
    int error = disk_file_open(path, &f);
    if (error != 0) {
        return store_file_error(path, error);
    }
    size_t size = disk_file_size(f), prefix = strlen("MANIFEST-");
    if (size < sizeof(name)) {
        error = disk_file_read(f, 0, size, (uint8_t *)name);
    }
    (void)disk_file_close(f);
    if (error != 0) {
        return store_file_error(path, error);
    }
    size_t end = prefix + strspn(name + prefix, "0123456789");
    if (strncmp(name, "MANIFEST-", prefix) != 0 || name[end] != '\n' || end + 1 != size) {
        return damaged(path, "it does not name a manifest");
    }
    name[end] = '\0';
    x->manifest.path = path_of(x, name);
    return NULL;
}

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
            return damaged(x->manifest.path, "a record has an unknown field");
        }
    }
    return reader_ok(&r) ? NULL : damaged(x->manifest.path, "a record is cut off");
}

static struct status *check_table(const struct store_inspection *x, const struct listed_table *t)
{
    SCOPED_ARENA(a);
    const char *path = arena_printf(a, "%s/%06" PRIu64 ".ldb", x->dir, t->number);
    struct disk_file *f = NULL;
    int error = disk_file_open(path, &f);
    if (error != 0) {
        return store_file_error(path, error);
    }
    uint64_t bytes = disk_file_size(f);
    (void)disk_file_close(f);
    if (bytes != t->bytes) {
        return damaged(
            path, arena_printf(a, "it has %" PRIu64 " bytes instead of %" PRIu64, bytes, t->bytes));
    }
    return NULL;
}

/* ---- write-ahead logs ---- */

/* The manifest's last sequence number is that at the end of a flush, so the log may begin earlier. */
static struct status *take_batch(void *ctx, struct slice record)
{
    struct store_inspection *x = ctx;
    if (record.len < BATCH_HEAD) {
        return damaged(x->log_path, "a record is cut off");
    }
    uint64_t first = le64toh(ldb_word(record.data));
    uint32_t count = 0;
    memcpy(&count, record.data + sizeof(first), sizeof(count));
    if (x->next_sequence != 0 ? first != x->next_sequence : first > x->last_sequence + 1) {
        return damaged(x->log_path, "records are missing in it or before it");
    }
    x->next_sequence = first + le32toh(count);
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

static struct status *check_logs(struct store_inspection *x)
{
    while (x->logs != NULL && x->logs->number < x->log_number) {
        x->logs = x->logs->next;
    }
    if (x->log_number != 0 && (x->logs == NULL || x->logs->number != x->log_number)) {
        return status_new(CORRUPT,
                          "damaged data in \"%s/%06" PRIu64
                          ".log\": the file is missing, or \"%s\" has lost its last records",
                          x->dir, x->log_number, x->manifest.path);
    }
    enum store_log_end worst = x->is_replayed && x->has_mark ? STORE_LOG_DAMAGED : STORE_LOG_GAP;
    for (struct inspected_log *log = x->logs; log != NULL; log = log->next) {
        x->log_path = log->path;
        if (x->is_synced) {
            log->reading = (struct store_log_reading){
                .take = take_batch, .may_follow = may_be_later_batch, .ctx = x};
        }
        TRY(read_log(log, x->is_synced ? STORE_LOG_TORN : worst));
    }
    return NULL;
}

/* ---- store_inspection.h ---- */

static struct status *inspect(struct store_inspection *x)
{
    TRY(list_files(x));
    if (!x->has_current && !x->has_data) {
        return x->must_exist
                   ? status_new(CORRUPT, "damaged data: there is no store in \"%s\"", x->dir)
                   : NULL;
    }
    TRY(read_current(x));
    x->manifest.reading = (struct store_log_reading){.take = take_edit, .ctx = x};
    TRY(read_log(&x->manifest, STORE_LOG_TORN));
    if (x->log_number == 0 && (x->has_data || x->must_exist)) { /* The first opening names a log. */
        return damaged(x->manifest.path, "it has lost its records");
    }
    TRY(check_logs(x));
    for (const struct listed_table *t = x->tables; t != NULL && !x->may_lack_tables; t = t->hh.next) {
        TRY(check_table(x, t));
    }
    return NULL;
}

struct store_inspection *store_inspection_create(const char *dir, const struct store_options *o)
{
    struct arena *a = arena_create(0);
    struct store_inspection *x = ARENA_NEW(a, struct store_inspection);
    *x = (struct store_inspection){.arena = a,
                                   .dir = arena_strdup(a, dir),
                                   .is_synced = o->synced,
                                   .is_replayed = o->replayed,
                                   .must_exist = o->must_exist,
                                   .may_lack_tables = o->makes_holes && o->has_peers};
    return x;
}

void store_inspection_destroy(struct store_inspection *x)
{
    if (x != NULL) {
        HASH_CLEAR(hh, x->tables);
        status_free(x->error);
        arena_destroy(x->arena);
    }
}

bool store_inspection_run(struct store_inspection *x)
{
    x->error = inspect(x);
    return x->error == NULL;
}

struct status *store_inspection_error(const struct store_inspection *x)
{
    return x->error != NULL ? status_copy(x->error) : NULL;
}

uint64_t store_inspection_valid_bytes(const struct store_inspection *x, const char *path)
{
    if (x->manifest.path != NULL && strcmp(x->manifest.path, path) == 0) {
        return x->manifest.reading.valid_bytes;
    }
    for (const struct inspected_log *log = x->logs; log != NULL; log = log->next) {
        if (strcmp(log->path, path) == 0) {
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

void store_inspection_opened(const struct store_inspection *x)
{
    for (const struct inspected_log *log = x->logs; x->has_data && log != NULL; log = log->next) {
        if (log->reading.end < STORE_LOG_TORN) {
            LOGW("store",
                 "\"%s\" %s at byte %" PRIu64
                 ". The rest of it was discarded, and is applied again from the Raft log",
                 log->path,
                 log->reading.end == STORE_LOG_GAP ? "had a gap, as is usual after a power failure,"
                                                   : "was damaged",
                 log->reading.valid_bytes);
        }
    }
    if (x->is_replayed && !x->has_mark) { /* Without the mark, a start only refuses more. */
        SCOPED_ARENA(a);
        const char *path = arena_printf(a, "%s/%s", x->dir, MARK_NAME);
        int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
        if (fd < 0 || close(fd) != 0) {
            LOGW("store", "could not create \"%s\": %s", path, strerror(errno));
        }
    }
}
