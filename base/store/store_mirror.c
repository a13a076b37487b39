/*
 * See store_mirror.h and base/store/mirror.h.
 *
 * A log that is being written cannot be replaced, and need not be: its content is still in memory, so a
 * flush makes it obsolete. A finished table is replaced by a new file instead.
 *
 * A synced store has a thread that syncs the copies of its write-ahead logs, and repairs the tables in
 * which readers have met damage. The order of locks is `repairing`, `listing`, then `mutex`. A commit
 * takes only the last one, which is never held during a system call.
 */
#include "store_mirror.h"

#include "base/check.h"
#include "base/disk/damage.h"
#include "base/disk/failed_read.h"
#include "base/disk/file.h"
#include "base/disk/space.h"
#include "base/files/shortage.h"
#include "base/log.h"
#include "base/loop/system_clock.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "base/store/mirror.h"
#include "base/store/scrub.h"
#include "files/disk_read.h"
#include "files/fs.h"
#include "ldb_env.h"
#include "ldb_patch.h"
#include "store_internal.h"
#include "store_mirror_table.h"
#include "store_table.h"

#include <dirent.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>
#include <uthash.h>

enum { REREAD_MS = 1000 };
enum { SYNC_AFTER_MS = 750, READ_BYTES = 256 << 10, PENDING_KEPT_BYTES = 4 << 20, CRC = 4 };
enum { NOTE_BYTES = 20 }; /* number of the log u64 | its synced bytes u64 | crc u32 */
#define NOTE_NAME "SYNCED"
enum { LOG_KINDS = STORE_FILE_MANIFEST + 1 };

/* The first bytes of a file. */
struct prefix {
    uint64_t bytes;
    uint32_t crc;
};

/* What the two files of a log should hold. */
struct expected {
    uint64_t number; /* 0: there is no such log */
    bool has_copy;
    uint64_t most_bytes; /* with the append that may be under way */
    struct prefix sides[STORE_SIDES];
};

struct store_mirror_log {
    struct store_mirror *mirror;
    enum store_file_kind kind;
    struct expected expected;
    uint64_t renewals;      /* of the mirror, when the file was created */
    struct disk_file *copy; /* or NULL */
    struct buf pending;     /* for the copy */
};

struct known_table {
    uint64_t number, bytes;
    bool is_being_copied, should_have_copy, is_suspect;
    UT_hash_handle hh;
};

struct store_mirror {
    char *dir;
    bool is_synced;
    char *_Atomic folder;    /* is set once */
    atomic_bool copies_logs; /* It is set when all tables have copies. */
    atomic_bool has_folder;
    _Atomic uint64_t names, synced_names; /* how many have been made; of these, are durable */
    _Atomic uint64_t renewals;            /* requests for a new manifest */
    atomic_int error;                     /* of a sync in the background */

    pthread_mutex_t repairing; /* One table is repaired at a time. */
    pthread_mutex_t listing;   /* guards the tables, and keeps one from being removed */
    struct known_table *tables;

    pthread_mutex_t mutex; /* guards what follows */
    pthread_cond_t changed;
    struct expected newest[LOG_KINDS];
    uint64_t previous_log;
    uint64_t current;       /* the manifest that CURRENT names; 0 while that changes */
    uint64_t sync_due_ms;   /* 0: the copies are synced */
    uint64_t repair_due_ms; /* 0: no table is suspect */
    bool is_ending;
    pthread_t thread;
};

/* ---- the folder ---- */

static const char *copy_path(struct store_mirror *m, struct arena *a, const char *name)
{
    return m->folder != NULL ? store_copy_path(a, m->folder, name) : NULL;
}

static const char *path_of(struct store_mirror *m, struct arena *a, int side, const char *name)
{
    return side == STORE_MIRROR ? copy_path(m, a, name) : arena_printf(a, "%s/%s", m->dir, name);
}

bool store_mirror_is_on(const struct store_mirror *m)
{
    return m->folder != NULL;
}

bool store_mirror_doubles(const struct store_mirror *m)
{
    return m->is_synced && store_mirror_is_on(m);
}

/* Somebody may remove the folder at any time. */
static int keep_folder(struct store_mirror *m)
{
    SCOPED_ARENA(a);
    const char *folder = m->folder;
    if (m->has_folder && access(folder, F_OK) == 0) {
        return 0;
    }
    (void)space_make_free(0); /* If it fails, so does the next call. */
    const char *parent = arena_printf(a, "%.*s", (int)(strrchr(folder, '/') - folder), folder);
    if (!fs_make_durable_dir(parent) || !fs_make_durable_dir(folder)) {
        return errno;
    }
    m->has_folder = true;
    return 0;
}

int store_mirror_create_file(struct store_mirror *m, const char *name, unsigned flags,
                             struct disk_file **out)
{
    SCOPED_ARENA(a);
    int error = keep_folder(m);
    error = error != 0 ? error : disk_file_create(copy_path(m, a, name), flags, out);
    m->names++;
    return error;
}

/* For a folder or a file. One that somebody has removed is left to the scrubber. */
static int sync_if_present(const char *path)
{
    return fs_sync_dir(path) || errno == ENOENT ? 0 : errno;
}

int store_mirror_sync_names(struct store_mirror *m)
{
    uint64_t names = m->names;
    int error = names != m->synced_names ? sync_if_present(m->folder) : 0;
    if (error == 0) {
        m->synced_names = names; /* A lower number only causes another sync. */
    }
    return error;
}

static struct known_table *find_table(const struct store_mirror *m, uint64_t number)
{
    struct known_table *t = NULL;
    HASH_FIND(hh, m->tables, &number, sizeof(number), t);
    return t;
}

/* Its number is 0 if the table is not known. */
static struct known_table look_up_table(struct store_mirror *m, uint64_t number)
{
    pthread_mutex_lock(&m->listing);
    const struct known_table *t = find_table(m, number);
    struct known_table found = t != NULL ? *t : (struct known_table){0};
    pthread_mutex_unlock(&m->listing);
    return found;
}

const char *store_mirror_forget(struct store_mirror *m, struct arena *a, const char *name)
{
    uint64_t number = 0;
    enum store_file_kind kind = store_file_kind(name, STORE_ORIGINAL, &number);
    if (kind == STORE_FILE_OTHER || (kind != STORE_FILE_MANIFEST && !m->is_synced)) {
        return NULL;
    }
    pthread_mutex_lock(&m->listing);
    struct known_table *t = kind == STORE_FILE_TABLE ? find_table(m, number) : NULL;
    if (t != NULL) {
        HASH_DEL(m->tables, t);
        mem_free(t);
    }
    pthread_mutex_unlock(&m->listing);
    for (int side = 0; kind == STORE_FILE_TABLE && m->folder != NULL && side < STORE_SIDES;
         side++) {
        damage_repaired(path_of(m, a, side, name));
    }
    return copy_path(m, a, name);
}

struct status *store_mirror_sweep(struct store_mirror *m, uint64_t first_log, uint64_t manifest)
{
    SCOPED_ARENA(a);
    DIR *d = shortage_opendir(m->folder);
    if (d == NULL) {
        return errno == ENOENT ? NULL : store_file_error(m->folder, errno);
    }
    struct status *st = NULL;
    for (const struct dirent *e = readdir(d); e != NULL && st == NULL; e = readdir(d)) {
        uint64_t number = 0;
        enum store_file_kind kind = store_file_kind(e->d_name, STORE_MIRROR, &number);
        bool is_obsolete = (kind == STORE_FILE_LOG && number < first_log) ||
                           (kind == STORE_FILE_MANIFEST && number < manifest) ||
                           (kind == STORE_FILE_TABLE && look_up_table(m, number).number == 0);
        const char *path = arena_printf(a, "%s/%s", m->folder, e->d_name);
        if (is_obsolete &&
            !disk_may_exist(path_of(m, a, STORE_ORIGINAL, store_file_name(a, kind, number))) &&
            unlink(path) != 0 && errno != ENOENT) {
            st = store_write_error(path, errno);
        }
    }
    closedir(d);
    return st;
}

/* ---- tables ---- */

static struct known_table *list_table(struct store_mirror *m, uint64_t number, uint64_t bytes)
{
    ASSERT(find_table(m, number) == NULL);
    struct known_table *t = MEM_NEW(struct known_table);
    t->number = number;
    t->bytes = bytes;
    HASH_ADD(hh, m->tables, number, sizeof(t->number), t);
    return t;
}

void store_mirror_know_table(struct store_mirror *m, uint64_t number, uint64_t bytes,
                             bool should_have_copy)
{
    pthread_mutex_lock(&m->listing);
    list_table(m, number, bytes)->should_have_copy = should_have_copy;
    pthread_mutex_unlock(&m->listing);
}

bool store_mirror_add_table(struct store_mirror *m, uint64_t number, uint64_t bytes)
{
    pthread_mutex_lock(&m->listing); /* A mirror that begins later finds the table listed. */
    bool wants_copy = m->folder != NULL;
    list_table(m, number, bytes)->is_being_copied = wants_copy;
    pthread_mutex_unlock(&m->listing);
    return wants_copy;
}

void store_mirror_table_copied(struct store_mirror *m, uint64_t number)
{
    pthread_mutex_lock(&m->listing);
    struct known_table *t = find_table(m, number);
    ASSERT(t != NULL);
    t->is_being_copied = false;
    t->should_have_copy = true;
    pthread_mutex_unlock(&m->listing);
}

/* The thread repairs the table after so long. */
static void suspect_table(struct store_mirror *m, uint64_t number, const char *path,
                          uint64_t after_ms)
{
    pthread_mutex_lock(&m->listing);
    struct known_table *t = find_table(m, number);
    if (t != NULL) {
        t->is_suspect = true;
        damage_found(path, "a block is unreadable or invalid");
    }
    pthread_mutex_unlock(&m->listing);
    pthread_mutex_lock(&m->mutex);
    uint64_t due_ms = monotonic_ms() + after_ms;
    m->repair_due_ms = m->repair_due_ms != 0 ? MIN(m->repair_due_ms, due_ms) : due_ms;
    pthread_cond_signal(&m->changed);
    pthread_mutex_unlock(&m->mutex);
}

void store_mirror_copy_later(struct store_mirror *m, uint64_t number)
{
    SCOPED_ARENA(a);
    pthread_mutex_lock(&m->listing);
    find_table(m, number)->is_being_copied = false;
    pthread_mutex_unlock(&m->listing);
    suspect_table(m, number,
                  path_of(m, a, STORE_ORIGINAL, store_file_name(a, STORE_FILE_TABLE, number)),
                  REREAD_MS);
}

static struct status *rewrite_table(struct store_mirror *m, struct known_table *t,
                                    const char *const paths[STORE_SIDES],
                                    const struct store_merged_table *merged)
{
    for (int side = 0; side < STORE_SIDES; side++) {
        if (!merged->is_bad[side]) {
            damage_repaired(paths[side]); /* A reader may have met an error that has passed. */
            continue;
        }
        if (side == STORE_ORIGINAL || t->should_have_copy) {
            damage_found(paths[side], merged->exists[side] ? "a part of it is missing or invalid"
                                                           : "the file is missing");
        }
        int error = 0;
        if (side == STORE_MIRROR) {
            error = space_available(SPACE_DELETING) < t->bytes ? ENOSPC : keep_folder(m);
        }
        if (error == 0) {
            error =
                store_copy_write(paths[side], STORE_COPY_TEMPORARY, buf_slice(&merged->content), 0);
        }
        if (error != 0) {
            return store_write_error(paths[side], error);
        }
        damage_repaired(paths[side]);
    }
    t->should_have_copy = true;
    return NULL;
}

struct status *store_mirror_repair_table(struct store_mirror *m, uint64_t number)
{
    struct known_table before = look_up_table(m, number);
    if (before.number == 0 || before.is_being_copied) {
        return NULL;
    }
    SCOPED_ARENA(a);
    const char *name = store_file_name(a, STORE_FILE_TABLE, number);
    const char *paths[] = {path_of(m, a, STORE_ORIGINAL, name), path_of(m, a, STORE_MIRROR, name)};
    struct store_merged_table merged = {0};
    pthread_mutex_lock(&m->repairing);
    uint64_t failed_reads = disk_failed_reads();
    struct status *st = store_merge_table(paths, before.bytes, &merged);
    bool is_unread = st != NULL && disk_failed_reads() != failed_reads;
    st = store_unless_unread(st, failed_reads);
    pthread_mutex_lock(&m->listing);
    struct known_table *t = find_table(m, number);
    if (t == NULL) { /* It was removed while it was read. */
        status_free(st);
        st = NULL;
    } else if (st == NULL) {
        st = rewrite_table(m, t, paths, &merged);
    } else if (st->code == STATUS_CORRUPT) {
        damage_found_loss(paths[STORE_ORIGINAL]);
    }
    pthread_mutex_unlock(&m->listing);
    pthread_mutex_unlock(&m->repairing);
    buf_deinit(&merged.content);
    if (is_unread) {
        suspect_table(m, number, paths[STORE_ORIGINAL], REREAD_MS);
    }
    return st;
}

enum which_tables { ALL_TABLES, SUSPECT_TABLES, UNCOPIED_TABLES };

/* Damage beyond repair is reported, and is no error. One failure does not spare the other tables. */
static struct status *repair_tables(struct store_mirror *m, enum which_tables which)
{
    SCOPED_BUF(numbers);
    pthread_mutex_lock(&m->listing);
    for (struct known_table *t = m->tables; t != NULL; t = t->hh.next) {
        if (which == ALL_TABLES ||
            (which == SUSPECT_TABLES ? t->is_suspect : !t->should_have_copy)) {
            buf_put_u64(&numbers, t->number);
            t->is_suspect = false;
        }
    }
    pthread_mutex_unlock(&m->listing);
    struct status *first = NULL;
    for (size_t at = 0; at < numbers.len; at += sizeof(uint64_t)) {
        struct status *st = store_mirror_repair_table(m, get_u64(numbers.data + at));
        if (first == NULL && !status_is(st, STATUS_CORRUPT)) {
            first = st;
        } else {
            status_free(st);
        }
    }
    return first;
}

/* For a repair whose error nobody else would get. The next scrub tries again. Failed reads are reported as damage. */
static void log_failure(struct status *st)
{
    if (st != NULL && !store_is_unread(st)) {
        LOGE("store", "a repair has failed: %s", st->message);
    }
    status_free(st);
}

/* A copy is never in the page cache, so an ordinary read would make disk_is_read() true. With
 * `file_bytes`, the file must have that size. */
static bool read_at(const char *path, int side, uint64_t file_bytes, uint64_t offset, size_t len,
                    uint8_t *out)
{
    struct disk_file *f = NULL;
    if ((side == STORE_MIRROR ? disk_file_open_direct : disk_file_open)(path, &f) != 0) {
        return false;
    }
    bool is_read = (file_bytes == 0 || disk_file_size(f) == file_bytes) &&
                   disk_file_read(f, offset, len, out) == 0;
    (void)disk_file_close(f);
    return is_read;
}

void store_mirror_check_table(struct store_mirror *m, uint64_t number)
{
    SCOPED_ARENA(a);
    const char *name = store_file_name(a, STORE_FILE_TABLE, number);
    uint64_t bytes = look_up_table(m, number).bytes;
    uint8_t tails[STORE_SIDES][STORE_TABLE_TAIL];
    bool is_read[STORE_SIDES];
    if (bytes < STORE_TABLE_TAIL) {
        return;
    }
    for (int side = 0; side < STORE_SIDES; side++) {
        is_read[side] = read_at(path_of(m, a, side, name), side, bytes, bytes - STORE_TABLE_TAIL,
                                STORE_TABLE_TAIL, tails[side]);
    }
    if (!is_read[STORE_ORIGINAL] ||
        (is_read[STORE_MIRROR] &&
         memcmp(tails[STORE_ORIGINAL], tails[STORE_MIRROR], STORE_TABLE_TAIL) != 0)) {
        log_failure(store_mirror_repair_table(m, number));
    }
}

/* The original is opened again, because the reader may still have the file from before a repair. */
bool store_table_read_mirror(const struct store_table *t, uint64_t offset, size_t len,
                             struct slice checksum, uint8_t *out)
{
    struct store_mirror *m = t->mirror;
    if (m == NULL || m->folder == NULL || disk_read_refuses()) {
        return false;
    }
    SCOPED_ARENA(a);
    const char *name = store_file_name(a, STORE_FILE_TABLE, t->number);
    for (int turn = 0; turn <= STORE_SIDES && len > CRC; turn++) {
        /* If neither copy has the whole block, a repair may yet put it together. */
        if (turn == STORE_SIDES && status_consume(store_mirror_repair_table(m, t->number))) {
            break;
        }
        int side = turn % STORE_SIDES;
        const char *path = path_of(m, a, side, name);
        if (read_at(path, side, 0, offset, len, out) &&
            store_crc_holds(out, len - CRC, out + len - CRC) &&
            store_block_is_expected(checksum, out + len)) {
            return true;
        }
        if (turn == 0) {
            suspect_table(m, t->number, path, 0);
        }
    }
    return false;
}

/* ---- the thread ---- */

/* LevelDB has two write-ahead logs at most. */
static void sync_logs(struct store_mirror *m, uint64_t previous, uint64_t newest)
{
    SCOPED_ARENA(a);
    int error = sync_if_present(copy_path(m, a, store_file_name(a, STORE_FILE_LOG, previous)));
    if (error == 0) {
        error = sync_if_present(copy_path(m, a, store_file_name(a, STORE_FILE_LOG, newest)));
    }
    error = error != 0 ? error : store_mirror_sync_names(m);
    if (error != 0) {
        LOGE("store", "could not sync the mirror \"%s\": %s", m->folder, strerror(error));
        m->error = error;
    }
}

/* It needs no sync, because an older note is still true. */
static int note_length(const struct store_mirror *m, const struct expected *log)
{
    SCOPED_ARENA(a);
    uint8_t note[NOTE_BYTES];
    set_u64(note, log->number);
    set_u64(note + sizeof(uint64_t), log->sides[STORE_MIRROR].bytes);
    set_u32(note + NOTE_BYTES - CRC, store_crc_masked(note, NOTE_BYTES - CRC));
    int fd = shortage_open(arena_printf(a, "%s/" NOTE_NAME, m->dir), O_WRONLY | O_CREAT | O_CLOEXEC,
                           0600);
    errno = fd < 0 ? errno : ENOSPC; /* A short write sets none. */
    int error = fd >= 0 && write(fd, note, sizeof(note)) == (ssize_t)sizeof(note) ? 0 : errno;
    if (fd >= 0) {
        close(fd);
    }
    return error;
}

struct store_synced_log store_mirror_read_note(const char *dir)
{
    SCOPED_ARENA(a);
    uint8_t note[NOTE_BYTES];
    int fd = shortage_open(arena_printf(a, "%s/" NOTE_NAME, dir), O_RDONLY | O_CLOEXEC, 0);
    bool is_valid = fd >= 0 && read(fd, note, sizeof(note)) == (ssize_t)sizeof(note) &&
                    get_u32(note + NOTE_BYTES - CRC) == store_crc_masked(note, NOTE_BYTES - CRC);
    if (fd >= 0) {
        close(fd);
    }
    return is_valid ? (struct store_synced_log){get_u64(note), get_u64(note + sizeof(uint64_t))}
                    : (struct store_synced_log){0};
}

static void *mirror_main(void *arg)
{
    struct store_mirror *m = arg;
    int note_error = 0;
    (void)pthread_setname_np(pthread_self(), "mirror");
    pthread_mutex_lock(&m->mutex);
    bool is_last_repair_done = false;
    while (!m->is_ending || m->sync_due_ms != 0 ||
           (m->repair_due_ms != 0 && !is_last_repair_done)) {
        if (m->sync_due_ms != 0 && (m->is_ending || monotonic_ms() >= m->sync_due_ms)) {
            uint64_t previous = m->previous_log;
            struct expected newest = m->newest[STORE_FILE_LOG];
            m->sync_due_ms = 0;
            pthread_mutex_unlock(&m->mutex);
            int error = note_length(m, &newest);
            if (error != 0 && error != note_error) {
                LOGW("store", "could not write \"%s/" NOTE_NAME "\": %s", m->dir, strerror(error));
            }
            note_error = error;
            sync_logs(m, previous, newest.number);
            pthread_mutex_lock(&m->mutex);
        } else if (m->repair_due_ms != 0 && (m->is_ending || monotonic_ms() >= m->repair_due_ms)) {
            m->repair_due_ms = 0;
            is_last_repair_done = m->is_ending;
            pthread_mutex_unlock(&m->mutex);
            log_failure(repair_tables(m, SUSPECT_TABLES));
            pthread_mutex_lock(&m->mutex);
        } else if (m->sync_due_ms != 0 || m->repair_due_ms != 0) {
            uint64_t due_ms =
                MIN(m->sync_due_ms - 1, m->repair_due_ms - 1) + 1; /* 0 counts as never. */
            struct timespec due = {(time_t)(due_ms / 1000), (long)(due_ms % 1000) * 1000000};
            (void)pthread_cond_clockwait(&m->changed, &m->mutex, CLOCK_MONOTONIC, &due);
        } else {
            pthread_cond_wait(&m->changed, &m->mutex);
        }
    }
    pthread_mutex_unlock(&m->mutex);
    return NULL;
}

static void start_thread(struct store_mirror *m)
{
    sigset_t all, old;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &old);
    int error = shortage_pthread_create(&m->thread, NULL, mirror_main, m);
    pthread_sigmask(SIG_SETMASK, &old, NULL);
    if (error != 0) {
        fatal("could not start the thread of a mirror: %s", strerror(error));
    }
}

struct store_mirror *store_mirror_create(const char *dir, const char *folder, bool is_synced)
{
    struct store_mirror *m = MEM_NEW(struct store_mirror);
    m->dir = mem_strdup(dir);
    m->is_synced = is_synced;
    m->folder = folder != NULL ? mem_strdup(folder) : NULL;
    m->copies_logs = folder != NULL;
    pthread_mutex_init(&m->repairing, NULL);
    pthread_mutex_init(&m->listing, NULL);
    pthread_mutex_init(&m->mutex, NULL);
    pthread_cond_init(&m->changed, NULL);
    if (store_mirror_doubles(m)) {
        start_thread(m);
    }
    return m;
}

void store_mirror_destroy(struct store_mirror *m)
{
    if (store_mirror_doubles(m)) {
        pthread_mutex_lock(&m->mutex);
        m->is_ending = true;
        pthread_cond_signal(&m->changed);
        pthread_mutex_unlock(&m->mutex);
        pthread_join(m->thread, NULL);
    }
    struct known_table *t = m->tables;
    HASH_CLEAR(hh, m->tables);
    while (t != NULL) {
        struct known_table *next = t->hh.next;
        mem_free(t);
        t = next;
    }
    pthread_cond_destroy(&m->changed);
    pthread_mutex_destroy(&m->mutex);
    pthread_mutex_destroy(&m->listing);
    pthread_mutex_destroy(&m->repairing);
    mem_free(m->folder);
    mem_free(m->dir);
    mem_free(m);
}

/* ---- write-ahead logs and manifests ---- */

static void publish(const struct store_mirror_log *log, bool needs_sync)
{
    struct store_mirror *m = log->mirror;
    pthread_mutex_lock(&m->mutex);
    if (m->newest[log->kind].number == log->expected.number) {
        m->newest[log->kind] = log->expected;
    }
    if (needs_sync && m->sync_due_ms == 0) {
        m->sync_due_ms = monotonic_ms() + SYNC_AFTER_MS;
        pthread_cond_signal(&m->changed);
    }
    pthread_mutex_unlock(&m->mutex);
}

int store_mirror_log_open(struct store_mirror *m, enum store_file_kind kind, uint64_t number,
                          struct store_mirror_log **out)
{
    SCOPED_ARENA(a);
    struct store_mirror_log log = {.mirror = m, .kind = kind, .renewals = m->renewals};
    if (m->copies_logs && (m->is_synced || kind == STORE_FILE_MANIFEST)) {
        int error = store_mirror_create_file(m, store_file_name(a, kind, number),
                                             DISK_FILE_IS_ESSENTIAL, &log.copy);
        if (error != 0) {
            return error;
        }
    }
    log.expected = (struct expected){.number = number, .has_copy = log.copy != NULL};
    pthread_mutex_lock(&m->mutex);
    if (kind == STORE_FILE_LOG) {
        m->previous_log = m->newest[kind].number;
    } else {
        m->current = 0;
    }
    m->newest[kind] = log.expected;
    pthread_mutex_unlock(&m->mutex);
    *out = MEM_NEW(struct store_mirror_log);
    **out = log;
    return 0;
}

int store_mirror_log_append(struct store_mirror_log *log, struct disk_file *original, uint8_t *data,
                            size_t len)
{
    if (len == 0) {
        return disk_file_append(original, data, len);
    }
    struct prefix *written = &log->expected.sides[STORE_ORIGINAL];
    uint32_t crc = ldb_crc(written->crc, data, len);
    if (log->copy != NULL) {
        buf_put(&log->pending, data, len);
    }
    log->expected.most_bytes = written->bytes + len;
    publish(log, false);
    int error = disk_file_append(original, data, len);
    if (error == 0) {
        *written = (struct prefix){written->bytes + len, crc};
        publish(log, false);
    }
    return error;
}

int store_mirror_log_synced(struct store_mirror_log *log)
{
    if (log->copy == NULL) {
        return 0;
    }
    int error = log->mirror->error;
    error = error != 0 ? error : disk_file_append(log->copy, log->pending.data, log->pending.len);
    if (log->pending.len > PENDING_KEPT_BYTES) {
        buf_deinit(&log->pending);
    }
    buf_clear(&log->pending);
    if (error == 0 && log->kind == STORE_FILE_MANIFEST && !fs_sync(disk_file_fd(log->copy))) {
        error = errno;
    }
    if (error == 0) {
        log->expected.sides[STORE_MIRROR] = log->expected.sides[STORE_ORIGINAL];
        publish(log, log->kind == STORE_FILE_LOG);
    }
    return error;
}

bool store_mirror_log_is_due(const struct store_mirror_log *log)
{
    return log->renewals != log->mirror->renewals;
}

int store_mirror_log_close(struct store_mirror_log *log)
{
    int error = log->copy != NULL ? disk_file_close(log->copy) : 0;
    buf_deinit(&log->pending);
    mem_free(log);
    return error;
}

static struct expected newest_of(struct store_mirror *m, enum store_file_kind kind)
{
    pthread_mutex_lock(&m->mutex);
    struct expected newest = m->newest[kind];
    pthread_mutex_unlock(&m->mutex);
    return newest;
}

static struct slice text_of_current(struct arena *a, uint64_t manifest)
{
    return slice_str(arena_printf(a, "%s\n", store_file_name(a, STORE_FILE_MANIFEST, manifest)));
}

int store_mirror_switch_current(struct store_mirror *m)
{
    SCOPED_ARENA(a);
    struct expected manifest = newest_of(m, STORE_FILE_MANIFEST);
    int error = manifest.has_copy ? keep_folder(m) : 0;
    if (manifest.has_copy && error == 0) {
        error = store_copy_write(copy_path(m, a, "CURRENT"), "CURRENT.new",
                                 text_of_current(a, manifest.number), DISK_FILE_IS_ESSENTIAL);
    }
    pthread_mutex_lock(&m->mutex);
    m->current = error == 0 ? manifest.number : 0;
    pthread_mutex_unlock(&m->mutex);
    return error;
}

/* ---- beginning and scrubbing ---- */

/* Afterwards, the store has a new write-ahead log, a new manifest and a new CURRENT. */
static struct status *renew_logs(struct store *s, struct store_mirror *m)
{
    m->renewals++;
    return store_flush(s);
}

struct status *store_begin_mirror(struct store *s, const char *data_dir)
{
    struct store_mirror *m = s->env != NULL ? ldb_env_mirror(s->env) : NULL;
    size_t len = strlen(data_dir);
    if (m == NULL || strncmp(m->dir, data_dir, len) != 0 || strrchr(m->dir, '/') != m->dir + len) {
        return NULL;
    }
    pthread_mutex_lock(&m->listing);
    if (m->folder == NULL) {
        m->folder = mem_printf("%s/" MIRROR_FOLDER "%s", data_dir, m->dir + len);
        if (m->is_synced) {
            start_thread(m);
        }
    }
    pthread_mutex_unlock(&m->listing);
    if (m->copies_logs) {
        return NULL;
    }
    /* The tables come first, so that a mirror with a CURRENT is complete. */
    TRY(repair_tables(m, UNCOPIED_TABLES));
    m->copies_logs = true;
    return renew_logs(s, m);
}

/* Returns 0, or an errno. The file may have grown since. */
static int compare_prefix(const char *path, struct prefix wanted, uint64_t *out_bytes)
{
    SCOPED_BUF(part);
    struct disk_file *f = NULL;
    int error = disk_file_open_direct(path, &f);
    if (f == NULL) {
        return error;
    }
    *out_bytes = disk_file_size(f);
    uint32_t crc = 0;
    for (uint64_t at = 0; at < wanted.bytes && error == 0; at += part.len) {
        size_t len = MIN(READ_BYTES, wanted.bytes - at);
        buf_clear(&part);
        error = disk_file_read(f, at, len, buf_extend(&part, len));
        crc = error == 0 ? ldb_crc(crc, part.data, len) : crc;
    }
    (void)disk_file_close(f);
    return error == 0 && crc != wanted.crc ? EBADMSG : error;
}

/* What CURRENT should hold counts as a third kind of log, with the number of its manifest. */
static struct expected expected_of(struct store_mirror *m, enum store_file_kind kind)
{
    if (kind != STORE_FILE_OTHER) {
        return newest_of(m, kind);
    }
    SCOPED_ARENA(a);
    pthread_mutex_lock(&m->mutex);
    struct expected e = {.number = m->current, .has_copy = m->newest[STORE_FILE_MANIFEST].has_copy};
    pthread_mutex_unlock(&m->mutex);
    struct slice text = text_of_current(a, e.number);
    e.most_bytes = text.len;
    e.sides[STORE_ORIGINAL] = e.sides[STORE_MIRROR] =
        (struct prefix){text.len, ldb_crc(0, text.data, text.len)};
    return e;
}

struct findings {
    struct arena *arena;
    const char *paths[(LOG_KINDS + 1) * STORE_SIDES];
    size_t count;
};

static struct status *scrub_log(struct store_mirror *m, enum store_file_kind kind,
                                struct findings *found)
{
    struct expected e = expected_of(m, kind);
    const char *name =
        kind == STORE_FILE_OTHER ? "CURRENT" : store_file_name(found->arena, kind, e.number);
    for (int side = 0; e.number != 0 && side < (e.has_copy ? STORE_SIDES : 1); side++) {
        const char *path = path_of(m, found->arena, side, name);
        uint64_t bytes = 0;
        int error = compare_prefix(path, e.sides[side], &bytes);
        struct expected now = expected_of(m, kind);
        error = error == 0 && bytes > now.most_bytes ? EBADMSG : error;
        if (error == 0 || now.number != e.number) { /* Its successor has begun. */
            continue;
        }
        if (!disk_file_is_damage(error)) {
            return store_file_error(path, error);
        }
        damage_found(path, error == ENOENT    ? "the file is missing"
                           : error == EBADMSG ? "it differs from what was written"
                                              : strerror(error));
        found->paths[found->count++] = path;
    }
    return NULL;
}

struct status *store_scrub_logs(struct store *s)
{
    SCOPED_ARENA(a);
    if (s->env == NULL) {
        return NULL;
    }
    struct store_mirror *m = ldb_env_mirror(s->env);
    struct findings found = {.arena = a};
    struct status *st = scrub_log(m, STORE_FILE_LOG, &found);
    st = st != NULL ? st : scrub_log(m, STORE_FILE_MANIFEST, &found);
    st = st != NULL ? st : scrub_log(m, STORE_FILE_OTHER, &found);
    if (found.count > 0) {
        struct status *failure = renew_logs(s, m);
        for (size_t i = 0; failure == NULL && i < found.count; i++) {
            damage_repaired(found.paths[i]);
        }
        log_failure(failure);
    }
    if (st != NULL || m->folder == NULL) {
        return st;
    }
    TRY(repair_tables(m, ALL_TABLES));
    pthread_mutex_lock(&m->mutex);
    uint64_t first_log = m->previous_log, manifest = m->current;
    pthread_mutex_unlock(&m->mutex);
    return store_mirror_sweep(m, first_log, manifest);
}
