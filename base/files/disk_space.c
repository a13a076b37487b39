/* See base/disk/space.h. */
#include "disk_space.h"

#include "base/check.h"
#include "base/files/shortage.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/order.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

enum {
    SLACK_BYTES = 512 << 10, /* for manifests, small files and the metadata group */
    RESERVE_MEMTABLES = 3,   /* of each store */
    RESERVE_TABLES = 8,
    CHECKS_A_SLACK = 4, /* The file system is asked so often while that much is written. */
    DEBTS_A_ROOM = 16,
    BALLAST_SLACKS = 4, /* at least */
    BALLAST_STEP_BYTES = 16 << 20,
    WAIT_US = 20000,
    RESERVE_INODES = 256,
    AMPLE_INODES = 4 * RESERVE_INODES,
};

/* A file system of the stores that is not the data directory's. */
struct other_disk {
    struct other_disk *next;
    dev_t device;
    char *path;
};

static struct {
    pthread_mutex_t mutex; /* guards the fields down to `lent` */
    struct list stores;
    char *dir; /* NULL: the account is not open */
    struct other_disk *other_disks;
    uint64_t given_reserve;
    uint64_t promised; /* to claims, and not written yet */
    uint64_t lent;     /* to claims for SPACE_FREEING, written or not */

    _Atomic enum space_level level;
    _Atomic uint64_t check_bytes, debt_unit;
    _Atomic uint64_t intake, checked_intake, cleaning_intake, cleaned_intake;
    _Atomic dev_t device;
    atomic_bool may_wait, has_told_of_wait;

    pthread_mutex_t ballast_mutex; /* is held while the file changes, and guards its path */
    char *ballast_path;
    _Atomic uint64_t ballast;         /* It errs upwards while the file changes. */
    _Atomic uint64_t largest_ballast; /* since the account was opened */
    atomic_bool is_ballast_unsupported;
} account = {.mutex = PTHREAD_MUTEX_INITIALIZER,
             .stores = {&account.stores, &account.stores},
             .check_bytes = SLACK_BYTES,
             .debt_unit = SLACK_BYTES,
             .ballast_mutex = PTHREAD_MUTEX_INITIALIZER};

static uint64_t min_u64(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static uint64_t less(uint64_t bytes, uint64_t taken)
{
    return bytes > taken ? bytes - taken : 0;
}

/* ---- the balance, under the mutex ---- */

struct balance {
    uint64_t free;               /* on the file system of the ballast */
    uint64_t least_free, usable; /* on the fullest file system: without the ballast, and with it */
    uint64_t unflushed, room;
    uint64_t unpromised; /* the room without what has yet to come back */
    uint64_t slack, step, reserve, wanted_ballast;
    uint64_t free_inodes;
    bool lacks_inodes;
};

/* A file system that does not answer fails the next write with a better message. One without a size,
 * such as ramfs, shows no free blocks either. Inodes are no limit if there is no total of them, or if
 * the blocks run out first: XFS makes inodes of free blocks, so there the ballast frees both. */
static struct balance ask_file_system(const char *path)
{
    struct balance b = {.free = UINT64_MAX / 4, .free_inodes = UINT64_MAX};
    struct statvfs fs;
    if (path != NULL && statvfs(path, &fs) == 0 && fs.f_blocks != 0) {
        b.free = (uint64_t)fs.f_bavail * fs.f_frsize;
        b.free_inodes = fs.f_files != 0 && fs.f_favail < fs.f_bavail ? fs.f_favail : UINT64_MAX;
    }
    return b;
}

static struct balance ask_file_systems(void)
{
    struct balance b = ask_file_system(account.dir);
    b.least_free = b.free;
    b.usable = b.free + account.ballast;
    for (const struct other_disk *d = account.other_disks; d != NULL; d = d->next) {
        struct balance other = ask_file_system(d->path);
        b.least_free = min_u64(b.least_free, other.free);
        b.usable = min_u64(b.usable, other.free);
        b.free_inodes = min_u64(b.free_inodes, other.free_inodes);
    }
    return b;
}

static enum space_level level_of(const struct balance *b)
{
    uint64_t low = account.level >= SPACE_LOW ? b->reserve + b->reserve / 4 : b->reserve;
    if (b->room < b->slack + b->step) {
        return SPACE_FULL;
    }
    if (b->room < b->reserve / 2) {
        return SPACE_DEPLETED;
    }
    if (b->room < low) {
        return SPACE_LOW;
    }
    return b->room < b->reserve + b->reserve / 2 ? SPACE_SHORT : SPACE_AMPLE;
}

static struct balance draw_balance(void)
{
    struct balance b = ask_file_systems();
    uint64_t memtables = 0;
    uint64_t new_table = 0;
    uint64_t tables = 0;
    uint64_t removed = 0;
    LIST_FOREACH(it, &account.stores)
    {
        const struct space_store *s = LIST_ITEM(it, struct space_store, link);
        uint64_t largest = max_u64(s->largest_table_bytes, s->unflushed_bytes);
        uint64_t copies = s->is_doubled ? 2 : 1;
        b.step =
            max_u64(b.step, copies * (largest + min_u64(2 * s->new_table_bytes, s->table_bytes)));
        memtables += s->memtable_bytes;
        new_table = max_u64(new_table, s->new_table_bytes);
        tables += copies * s->table_bytes;
        b.unflushed += copies * s->unflushed_bytes;
        removed += s->removed_bytes;
    }
    b.slack = memtables != 0 ? min_u64(SLACK_BYTES, memtables / 2) : SLACK_BYTES;
    uint64_t usual = RESERVE_MEMTABLES * memtables + RESERVE_TABLES * new_table;
    b.reserve =
        max_u64(account.given_reserve == SPACE_DEFAULT_RESERVE ? usual : account.given_reserve,
                2 * (b.slack + b.step));
    b.unpromised = less(b.usable, b.unflushed + account.promised);
    b.room = less(b.usable + account.lent + removed, b.unflushed + account.promised);
    uint64_t inode_bytes = b.reserve / RESERVE_INODES;
    b.lacks_inodes = b.free_inodes < AMPLE_INODES && b.free_inodes * inode_bytes < b.room;
    if (b.lacks_inodes) {
        b.room = b.free_inodes * inode_bytes;
    }
    /* A start writes again what was not flushed, which is at most what the stores have. */
    b.wanted_ballast =
        min_u64(BALLAST_SLACKS * b.slack + tables + b.unflushed, min_u64(b.reserve, usual) / 4 * 3);
    account.level = level_of(&b);
    account.check_bytes = account.level == SPACE_AMPLE ? 2 * b.slack : b.slack / CHECKS_A_SLACK;
    account.debt_unit = max_u64(b.room / DEBTS_A_ROOM, b.slack / 2);
    return b;
}

static uint64_t available(const struct balance *b, enum space_use use)
{
    switch (use) {
    case SPACE_FREEING: /* What it takes from the ballast may be gone before it is put back. */
        return max_u64(less(b->unpromised, account.ballast + b->slack),
                       min_u64(less(b->unpromised, b->slack), b->step));
    case SPACE_DELETING:
        return less(b->room, b->slack + b->step);
    case SPACE_GROWING:
        return less(b->room, b->reserve);
    case SPACE_TEMPORARY:
        break;
    }
    return less(b->room, 2 * b->reserve);
}

static struct balance balance_now(void)
{
    pthread_mutex_lock(&account.mutex);
    struct balance b = draw_balance();
    pthread_mutex_unlock(&account.mutex);
    return b;
}

enum space_level space_level(void)
{
    return account.level;
}

uint64_t space_available(enum space_use use)
{
    struct balance b = balance_now();
    return available(&b, use);
}

/* ---- the ballast ---- */

/* It grows only into space that is not promised, and leaves some for writers that do not ask. On a
 * depleted disk that is very little, because another program may take it. But beyond the size that it
 * has had, it leaves a quarter, or a first start on a nearly full disk would fill that. */
static uint64_t ballast_aim(const struct balance *b)
{
    uint64_t left = account.level >= SPACE_DEPLETED ? b->slack / CHECKS_A_SLACK : 2 * b->slack;
    uint64_t most =
        min_u64(less(b->unpromised, left), max_u64(account.largest_ballast, b->unpromised / 4 * 3));
    return min_u64(b->wanted_ballast, max_u64(account.ballast, most));
}

/* Under its mutex. Somebody may have removed the file, or a copy may have made it sparse. */
static void measure_ballast(void)
{
    struct stat info;
    bool exists = account.ballast_path != NULL && stat(account.ballast_path, &info) == 0;
    account.ballast =
        exists ? min_u64((uint64_t)info.st_size, (uint64_t)info.st_blocks * S_BLKSIZE) : 0;
    account.largest_ballast = max_u64(account.largest_ballast, account.ballast);
}

struct space_figures space_measure(void)
{
    if (pthread_mutex_trylock(&account.ballast_mutex) == 0) { /* Otherwise its holder does this. */
        measure_ballast();
        pthread_mutex_unlock(&account.ballast_mutex);
    }
    struct balance b = balance_now();
    uint64_t now = account.ballast;
    uint64_t aim = ballast_aim(&b);
    /* The reserve may have fallen. A ballast that makes up all of it would hide a full disk. */
    bool is_excessive = account.level < SPACE_LOW && now > b.reserve / 4 * 3;
    bool is_off = aim > now + min_u64(now / 8, b.slack) || aim < now / 2 || is_excessive;
    return (struct space_figures){.level = account.level,
                                  .free_bytes = b.least_free,
                                  .room_bytes = b.room,
                                  .reserve_bytes = b.reserve,
                                  .ballast_bytes = now,
                                  .free_inodes = b.free_inodes,
                                  .lacks_inodes = b.lacks_inodes,
                                  .is_ballast_due = is_off && !account.is_ballast_unsupported};
}

/* Under its mutex. Returns 0 or an errno. */
static int resize_ballast(uint64_t bytes)
{
    uint64_t before = account.ballast;
    int fd = shortage_open(account.ballast_path, O_WRONLY | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR);
    if (fd < 0) {
        return errno;
    }
    account.ballast = max_u64(before, bytes);
    /* From byte 0, in case somebody has removed the file, or a copy has made it sparse. */
    int rc = bytes > before ? fallocate(fd, 0, 0, (off_t)bytes) : ftruncate(fd, (off_t)bytes);
    int error = rc == 0 ? 0 : errno;
    measure_ballast();
    close(fd);
    return error;
}

void space_keep_ballast(void)
{
    /* While another thread extends the file, the same bytes would count as free and as ballast. */
    pthread_mutex_lock(&account.ballast_mutex);
    struct balance b = balance_now();
    uint64_t aim = ballast_aim(&b);
    pthread_mutex_unlock(&account.ballast_mutex);
    int error = 0;
    for (bool goes_on = true; goes_on;) { /* A writer that needs it waits for one step. */
        pthread_mutex_lock(&account.ballast_mutex);
        uint64_t before = account.ballast;
        if (account.ballast_path != NULL && before != aim) {
            error = resize_ballast(min_u64(aim, before + BALLAST_STEP_BYTES));
        }
        goes_on = error == 0 && account.ballast > before && account.ballast < aim;
        pthread_mutex_unlock(&account.ballast_mutex);
    }
    if (error != 0 && error != ENOSPC && error != EDQUOT && error != EINTR &&
        !atomic_exchange(&account.is_ballast_unsupported, true)) {
        LOGW("disk", "this node has no ballast, and may not start on a full disk: %s",
             strerror(error));
    }
}

/* False if there is none. */
static bool give_up_ballast(uint64_t bytes)
{
    pthread_mutex_lock(&account.ballast_mutex);
    uint64_t before = account.ballast;
    bool has_shrunk = before > 0 && resize_ballast(less(before, bytes)) == 0;
    pthread_mutex_unlock(&account.ballast_mutex);
    return has_shrunk;
}

/* A little at a time, because the program that has filled the disk may take what is left over. */
bool space_make_free(uint64_t bytes)
{
    struct balance b = balance_now();
    uint64_t wanted = bytes + b.slack / CHECKS_A_SLACK;
    return b.free >= wanted || give_up_ballast(wanted - b.free);
}

/* The file system may refuse a write although it shows free space, as with a quota. The ballast
 * frees no inode. */
bool space_await(uint64_t bytes)
{
    struct balance b = balance_now();
    bool needs_inode = b.free_inodes == 0 && b.free > bytes + b.slack;
    if (!needs_inode && give_up_ballast(bytes + account.check_bytes)) {
        (void)balance_now();
        return true;
    }
    if (!account.may_wait) {
        return false;
    }
    if (!atomic_exchange(&account.has_told_of_wait, true)) {
        LOGE("disk", "%s: writes wait until space is freed on the file system of storage.data_dir",
             needs_inode ? "there is no free inode"
                         : "the disk is full and the ballast is used up");
    }
    (void)usleep(WAIT_US);
    return true;
}

void space_allow_waits(bool may_wait)
{
    account.may_wait = may_wait;
}

bool space_may_wait(void)
{
    return account.may_wait;
}

bool space_has_file(int fd)
{
    struct stat info;
    return fstat(fd, &info) == 0 && info.st_dev == account.device;
}

/* ---- life ---- */

void space_open(const char *dir, uint64_t reserve_bytes)
{
    struct stat info;
    pthread_mutex_lock(&account.mutex);
    ASSERT(account.dir == NULL);
    account.dir = mem_strdup(dir);
    account.given_reserve = reserve_bytes;
    pthread_mutex_unlock(&account.mutex);
    account.device = stat(dir, &info) == 0 ? info.st_dev : 0;
    pthread_mutex_lock(&account.ballast_mutex);
    account.ballast_path = mem_printf("%s/ballast", dir);
    account.largest_ballast = 0;
    measure_ballast();
    pthread_mutex_unlock(&account.ballast_mutex);
    (void)space_make_free(0);
}

void space_add_folder(const char *path)
{
    struct stat info = {0};
    bool is_new = stat(path, &info) == 0 && info.st_dev != account.device;
    pthread_mutex_lock(&account.mutex);
    for (const struct other_disk *d = account.other_disks; d != NULL; d = d->next) {
        is_new &= d->device != info.st_dev;
    }
    if (is_new) {
        struct other_disk *d = MEM_NEW(struct other_disk);
        *d = (struct other_disk){account.other_disks, info.st_dev, mem_strdup(path)};
        account.other_disks = d;
    }
    pthread_mutex_unlock(&account.mutex);
}

void space_close(void)
{
    account.may_wait = false;
    account.device = 0;
    pthread_mutex_lock(&account.ballast_mutex);
    mem_free(account.ballast_path);
    account.ballast_path = NULL;
    account.ballast = 0;
    pthread_mutex_unlock(&account.ballast_mutex);
    pthread_mutex_lock(&account.mutex);
    mem_free(account.dir);
    account.dir = NULL;
    while (account.other_disks != NULL) {
        struct other_disk *d = account.other_disks;
        account.other_disks = d->next;
        mem_free(d->path);
        mem_free(d);
    }
    account.level = SPACE_AMPLE;
    pthread_mutex_unlock(&account.mutex);
}

/* ---- claims ---- */

static void forget(struct space_claim *c)
{
    account.promised -= less(c->promised_bytes, c->spent_bytes);
    account.lent -= c->use == SPACE_FREEING ? c->promised_bytes : 0;
}

static void note(const struct space_claim *c)
{
    account.promised += less(c->promised_bytes, c->spent_bytes);
    account.lent += c->use == SPACE_FREEING ? c->promised_bytes : 0;
}

bool space_make_claim(struct space_claim *c, enum space_use use, uint64_t bytes)
{
    pthread_mutex_lock(&account.mutex);
    forget(c);
    struct balance b = draw_balance();
    bool fits = available(&b, use) >= bytes;
    *c = (struct space_claim){.use = use, .promised_bytes = fits ? bytes : 0};
    note(c);
    pthread_mutex_unlock(&account.mutex);
    return fits;
}

/* A promise holds against other claims, but not against essential writers or other programs. */
bool space_spend(struct space_claim *c, uint64_t bytes)
{
    pthread_mutex_lock(&account.mutex);
    bool fits = true;
    c->unchecked_bytes += bytes;
    if (c->unchecked_bytes >= account.check_bytes || c->spent_bytes + bytes > c->promised_bytes) {
        struct balance b = draw_balance();
        fits = available(&b, c->use) + less(c->promised_bytes, c->spent_bytes) >= bytes &&
               less(b.usable, b.unflushed + b.slack) >= bytes;
        c->unchecked_bytes = 0;
    }
    forget(c);
    c->spent_bytes += fits ? bytes : 0;
    c->promised_bytes = max_u64(c->promised_bytes, c->spent_bytes);
    note(c);
    pthread_mutex_unlock(&account.mutex);
    return fits;
}

void space_release(struct space_claim *c)
{
    pthread_mutex_lock(&account.mutex);
    forget(c);
    pthread_mutex_unlock(&account.mutex);
    *c = (struct space_claim){0};
}

/* ---- stores and cleanups ---- */

void space_add_store(struct space_store *s)
{
    pthread_mutex_lock(&account.mutex);
    list_push_back(&account.stores, &s->link);
    pthread_mutex_unlock(&account.mutex);
}

void space_remove_store(struct space_store *s)
{
    pthread_mutex_lock(&account.mutex);
    list_unlink(&s->link);
    pthread_mutex_unlock(&account.mutex);
}

void space_count_intake(uint64_t bytes)
{
    uint64_t intake = atomic_fetch_add(&account.intake, bytes) + bytes;
    if (less(intake, account.checked_intake) >= account.check_bytes) {
        account.checked_intake = intake;
        (void)balance_now();
        if (account.level == SPACE_AMPLE) {
            account.cleaned_intake = intake;
            account.has_told_of_wait = false;
        }
    }
}

uint64_t space_debt_bytes(void)
{
    return account.level == SPACE_AMPLE ? 0 : less(account.intake, account.cleaned_intake);
}

unsigned space_debt(void)
{
    return (unsigned)min_u64(space_debt_bytes() / account.debt_unit, UINT16_MAX);
}

void space_begin_cleanup(void)
{
    account.cleaning_intake = account.intake;
}

void space_end_cleanup(void)
{
    account.cleaned_intake = max_u64(account.cleaned_intake, account.cleaning_intake);
}
