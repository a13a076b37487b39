/*
 * A slow disk with a page cache of a set size, as a library that is preloaded into sherd or
 * PostgreSQL. slow_disk.py builds it, and controls it through a file that all processes map.
 *
 * The files below one directory are on the modelled disk. Their bytes are really read and written,
 * and the library only adds the waits:
 *
 * - The page cache is set-associative, and evicts the least recently used page of a set.
 * - Requests of up to 256 kB enter one queue, which is limited in requests and in bytes a second. A
 *   read ends a fixed latency after it has left the queue, so reads overlap.
 * - A read of a missing page waits. Sequential reads and POSIX_FADV_WILLNEED read ahead.
 * - Under RWF_NOWAIT a missing page is refused. The read is not started, as in Linux 6.1.
 * - A write makes pages dirty. They go to the disk when their file is synced or they are evicted,
 *   and never because of their age.
 *
 * Directories and inodes are always cached. Mapped files and stdio are not seen. No lock is taken,
 * because tests kill processes; a race can only miscount a page.
 */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

#define NS_PER_S UINT64_C(1000000000)
#define RELAXED(field) atomic_load_explicit(&(field), memory_order_relaxed)
#define SET(field, value) atomic_store_explicit(&(field), value, memory_order_relaxed)
/* The function that this library's function of the same name hides. */
#define REAL(name)                                                                                 \
    ({                                                                                             \
        static void *_Atomic next;                                                                 \
        if (RELAXED(next) == NULL) {                                                               \
            SET(next, dlsym(RTLD_NEXT, #name));                                                    \
        }                                                                                          \
        (__typeof__(&(name)))RELAXED(next);                                                        \
    })

enum { PAGE = 4096, WAYS = 8, REQUEST_PAGES = 64, AHEAD_PAGES = 32, AHEAD_STREAK = 2 };
enum { THREADS = 32, FILES = 1 << 16, DESCRIPTORS = 1 << 17, PATH_BYTES = 512 };
enum { BACKLOG_NS = 20000000, STALL_POLL_NS = 1000000 };
enum stall { STALL_NONE, STALL_DEVICE, STALL_FILE_SYSTEM };
enum kind { KIND_RAFT_LOG, KIND_RAFT_TABLE, KIND_LOG, KIND_TABLE, KIND_OTHER, KINDS };

/* slow_disk.py has the same layout, up to the threads. */
struct counts {
    _Atomic uint64_t reads, read_bytes;
    _Atomic uint64_t read_waits; /* Calls that have blocked for a read. */
    _Atomic uint64_t dirtied_bytes, writes, syncs;
};

struct thread_counts {
    _Atomic uint64_t name[2];
    struct counts kinds[KINDS];
};

struct file {
    _Atomic uint64_t syncs; /* A page that was written before the last one is clean. */
    _Atomic int64_t dirty_pages, dirty_requests;
    _Atomic uint64_t last_dirtied, written_ns;
};

struct page_set {
    _Atomic uint64_t tags[WAYS];
    struct page {
        _Atomic uint64_t ready_ns, used_ns;
        _Atomic uint64_t dirty; /* 0, or dirty_mark() and one bit: it begins a request. */
    } pages[WAYS];
};

struct disk {
    _Atomic uint64_t read_us, sync_us;
    _Atomic uint64_t iops, bytes_per_s; /* 0 is no limit. */
    _Atomic uint64_t sets;              /* 0 is a cache that has every page. */
    _Atomic uint64_t generation;        /* Raising it empties the cache. */
    _Atomic uint64_t stall, keeps_syncs, fails_syncs, fails_reads, zeroes_reads, cuts_reads;
    _Atomic uint64_t fails_lookups, stalled_calls;
    char root[PATH_BYTES];
    char faulty[PATH_BYTES]; /* A pattern for the files whose reads go wrong. */
    struct thread_counts threads[THREADS];
    _Atomic uint64_t queue_ends_ns;
    struct file files[FILES];
    struct page_set cache[];
};

struct descriptor {
    _Atomic uint64_t inode; /* 0 unless the file is on the disk. */
    _Atomic uint64_t kind, is_random;
    _Atomic uint64_t next_offset, streak, ahead_page;
};

static struct disk *disk;
static struct descriptor descriptors[DESCRIPTORS];

__attribute__((constructor)) static void attach(void)
{
    const char *path = getenv("SLOW_DISK");
    struct stat info;
    int fd = path != NULL ? open(path, O_RDWR | O_CLOEXEC) : -1;
    void *map = fd >= 0 && fstat(fd, &info) == 0
                    ? mmap(NULL, (size_t)info.st_size, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0)
                    : MAP_FAILED;
    if (map == MAP_FAILED) {
        perror("slow_disk: cannot map the file that SLOW_DISK names");
        _exit(1);
    }
    close(fd);
    disk = map;
    /* Otherwise the first read of each part of the model's cache would pay for a page fault. */
    (void)madvise(map, sizeof(*disk) + disk->sets * sizeof(*disk->cache), MADV_POPULATE_WRITE);
}

/* ---- time and the queue ---- */

static uint64_t clock_ns(clockid_t clock)
{
    struct timespec t;
    clock_gettime(clock, &t);
    return (uint64_t)t.tv_sec * NS_PER_S + (uint64_t)t.tv_nsec;
}

static uint64_t now_ns(void)
{
    return clock_ns(CLOCK_MONOTONIC);
}

static void sleep_until(uint64_t ns)
{
    struct timespec t = {(time_t)(ns / NS_PER_S), (long)(ns % NS_PER_S)};
    while (ns > now_ns()) {
        clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &t, NULL);
    }
}

static void wait_while_stalled(enum stall least)
{
    if (RELAXED(disk->stall) >= least) {
        disk->stalled_calls++;
        while (RELAXED(disk->stall) >= least) {
            sleep_until(now_ns() + STALL_POLL_NS);
        }
        disk->stalled_calls--;
    }
}

/* Returns when the request leaves the queue. */
static uint64_t submit(uint64_t pages)
{
    uint64_t iops = disk->iops, rate = disk->bytes_per_s;
    uint64_t cost = iops != 0 ? NS_PER_S / iops : 0;
    uint64_t transfer = rate != 0 ? pages * PAGE * NS_PER_S / rate : 0;
    cost = cost > transfer ? cost : transfer;
    uint64_t now = now_ns(), ends = disk->queue_ends_ns, begins = 0;
    do {
        begins = ends > now ? ends : now;
    } while (!atomic_compare_exchange_weak(&disk->queue_ends_ns, &ends, begins + cost));
    return begins + transfer;
}

static struct counts *counts_of(const struct descriptor *d)
{
    static _Thread_local struct thread_counts *mine;
    if (mine == NULL) {
        uint64_t name[2] = {0, 0};
        prctl(PR_GET_NAME, name);
        for (mine = disk->threads; mine < disk->threads + THREADS - 1; mine++) {
            uint64_t found = 0;
            if (atomic_compare_exchange_strong(&mine->name[0], &found, name[0])) {
                mine->name[1] = name[1];
                break;
            }
            if (found == name[0]) { /* Eight characters tell the kinds of threads apart. */
                break;
            }
        }
    }
    return &mine->kinds[d->kind];
}

/* ---- the page cache ---- */

static uint64_t mix(uint64_t x)
{
    x = (x ^ x >> 32) * UINT64_C(0x9e3779b97f4a7c15);
    x = (x ^ x >> 29) * UINT64_C(0xd6e8feb86659fd93);
    return x ^ x >> 32;
}

static uint64_t tag_of(uint64_t inode, uint64_t number)
{
    return mix(mix(inode + (RELAXED(disk->generation) << 40)) + number) | 1;
}

static struct page_set *set_of(uint64_t tag)
{
    return &disk->cache[(tag >> 32) * RELAXED(disk->sets) >> 32];
}

static struct page *find_page(uint64_t inode, uint64_t number)
{
    uint64_t tag = tag_of(inode, number);
    struct page_set *set = set_of(tag);
    for (int i = 0; i < WAYS; i++) {
        if (RELAXED(set->tags[i]) == tag) {
            return &set->pages[i];
        }
    }
    return NULL;
}

static struct file *file_of(uint64_t inode)
{
    return &disk->files[inode % FILES];
}

static uint64_t dirty_mark(const struct file *f)
{
    return ((f->syncs + 1) * FILES + (uint64_t)(f - disk->files)) * 2;
}

static bool is_dirty(const struct page *p)
{
    uint64_t dirty = p->dirty;
    return dirty / 2 == dirty_mark(&disk->files[dirty / 2 % FILES]) / 2;
}

/* An evicted page that begins a request pays for it, and the others only for their bytes. */
static void write_evicted(const struct descriptor *d, const struct page *p)
{
    struct file *f = &disk->files[p->dirty / 2 % FILES];
    f->dirty_pages--;
    if (p->dirty % 2 != 0) {
        f->dirty_requests--;
        counts_of(d)->writes++;
        f->written_ns = submit(1);
    } else if (disk->bytes_per_s != 0) {
        disk->queue_ends_ns += PAGE * NS_PER_S / disk->bytes_per_s;
    }
}

static struct page *add_page(const struct descriptor *d, uint64_t number, uint64_t ready_ns)
{
    uint64_t tag = tag_of(d->inode, number);
    struct page_set *set = set_of(tag);
    int oldest = 0;
    for (int i = 1; i < WAYS; i++) {
        oldest = RELAXED(set->pages[i].used_ns) < RELAXED(set->pages[oldest].used_ns) ? i : oldest;
    }
    struct page *p = &set->pages[oldest];
    if (is_dirty(p)) {
        write_evicted(d, p);
    }
    SET(p->dirty, 0);
    SET(p->ready_ns, ready_ns);
    SET(p->used_ns, clock_ns(CLOCK_MONOTONIC_COARSE));
    set->tags[oldest] = tag;
    return p;
}

static uint64_t pages_of(off_t bytes)
{
    return ((uint64_t)bytes + PAGE - 1) / PAGE;
}

static void drop_pages(uint64_t inode, uint64_t first, uint64_t end, bool drops_dirty)
{
    for (uint64_t n = first; n < end && disk->sets != 0; n++) {
        struct page *p = find_page(inode, n);
        if (p == NULL || (is_dirty(p) && !drops_dirty)) {
            continue;
        }
        if (is_dirty(p)) {
            file_of(inode)->dirty_pages--;
            file_of(inode)->dirty_requests -= (int64_t)(p->dirty % 2);
        }
        struct page_set *set = set_of(tag_of(inode, n));
        set->tags[p - set->pages] = p->dirty = p->used_ns = 0;
    }
}

/* Starts the reads of the missing pages. Returns when all pages are there. */
static uint64_t fetch(const struct descriptor *d, uint64_t first, uint64_t end)
{
    uint64_t ready = 0;
    for (uint64_t n = first; n < end;) {
        const struct page *p = find_page(d->inode, n);
        uint64_t count = 1, at = p != NULL ? p->ready_ns : 0;
        if (p == NULL) {
            while (n + count < end && count < REQUEST_PAGES && !find_page(d->inode, n + count)) {
                count++;
            }
            at = submit(count) + disk->read_us * 1000;
            for (uint64_t i = 0; i < count; i++) {
                add_page(d, n + i, at);
            }
            counts_of(d)->reads++;
            counts_of(d)->read_bytes += count * PAGE;
        }
        ready = at > ready ? at : ready;
        n += count;
    }
    return ready;
}

static void fetch_ahead(int fd, uint64_t first, uint64_t end)
{
    struct stat info;
    if (disk->stall == STALL_NONE && disk->sets != 0 && fstat(fd, &info) == 0) {
        fetch(&descriptors[fd], first, end < pages_of(info.st_size) ? end : pages_of(info.st_size));
    }
}

/* Marks the pages as used, as far as they are there. */
static bool is_cached(const struct descriptor *d, uint64_t first, uint64_t end)
{
    uint64_t inode = RELAXED(d->inode), lately = clock_ns(CLOCK_MONOTONIC_COARSE);
    for (uint64_t n = first; n < end; n++) {
        struct page *p = find_page(inode, n);
        if (p == NULL || (RELAXED(p->ready_ns) > lately && p->ready_ns > now_ns())) {
            return false;
        }
        SET(p->used_ns, lately);
    }
    return true;
}

static void follow_sequence(int fd, uint64_t offset, uint64_t len)
{
    struct descriptor *d = &descriptors[fd];
    bool follows = offset == RELAXED(d->next_offset) && !RELAXED(d->is_random);
    SET(d->streak, follows ? RELAXED(d->streak) + 1 : 0);
    SET(d->next_offset, offset + len);
    uint64_t end = pages_of((off_t)(offset + len)), ahead = follows ? RELAXED(d->ahead_page) : 0;
    ahead = ahead > end ? ahead : end;
    if (RELAXED(d->streak) >= AHEAD_STREAK && ahead < end + AHEAD_PAGES) {
        fetch_ahead(fd, ahead, ahead + AHEAD_PAGES);
        ahead += AHEAD_PAGES;
    }
    SET(d->ahead_page, ahead);
}

static bool is_on_disk(int fd)
{
    return fd >= 0 && fd < DESCRIPTORS && RELAXED(descriptors[fd].inode) != 0;
}

static bool has_fault(int fd, uint64_t is_on)
{
    char link[32], path[PATH_BYTES] = "";
    if (is_on == 0) {
        return false;
    }
    (void)snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
    return readlink(link, path, sizeof(path) - 1) > 0 && fnmatch(disk->faulty, path, 0) == 0;
}

/* Returns the length that the caller gets. */
static ssize_t spoil(int fd, void *out, size_t size, ssize_t len)
{
    if (len <= 0 || !is_on_disk(fd)) {
        return len;
    }
    if (has_fault(fd, RELAXED(disk->zeroes_reads))) {
        memset(out, 0, size < (size_t)len ? size : (size_t)len);
    }
    return has_fault(fd, RELAXED(disk->cuts_reads)) ? 0 : len;
}

/* Follows a real read that gave `len` bytes, and returns the result for the caller. */
static ssize_t after_read(int fd, off_t offset, ssize_t len, bool may_wait)
{
    if (len > 0 && is_on_disk(fd) && has_fault(fd, RELAXED(disk->fails_reads))) {
        errno = EIO;
        return -1;
    }
    if (len <= 0 || !is_on_disk(fd) || RELAXED(disk->sets) == 0) {
        return len;
    }
    const struct descriptor *d = &descriptors[fd];
    uint64_t first = (uint64_t)offset / PAGE, end = pages_of(offset + len), ready = 0;
    if (!is_cached(d, first, end)) {
        if (!may_wait) {
            errno = EAGAIN;
            return -1;
        }
        counts_of(d)->read_waits++;
        wait_while_stalled(STALL_DEVICE);
        ready = fetch(d, first, end);
    }
    follow_sequence(fd, (uint64_t)offset, (uint64_t)len);
    if (ready != 0) {
        sleep_until(ready);
    }
    return len;
}

static ssize_t after_write(int fd, off_t offset, ssize_t len)
{
    if (len <= 0 || !is_on_disk(fd)) {
        return len;
    }
    wait_while_stalled(STALL_FILE_SYSTEM);
    const struct descriptor *d = &descriptors[fd];
    struct file *f = file_of(d->inode);
    bool has_added = false;
    for (uint64_t n = (uint64_t)offset / PAGE; n < pages_of(offset + len); n++) {
        struct page *p = find_page(d->inode, n);
        has_added |= p == NULL;
        p = p != NULL || disk->sets == 0 ? p : add_page(d, n, 0);
        if (p != NULL ? is_dirty(p) : f->dirty_pages > 0 && f->last_dirtied == n) {
            continue;
        }
        bool begins = f->dirty_pages <= 0 || f->last_dirtied + 1 != n || n % REQUEST_PAGES == 0;
        if (p != NULL) {
            p->dirty = dirty_mark(f) + begins;
            p->used_ns = clock_ns(CLOCK_MONOTONIC_COARSE);
        }
        f->last_dirtied = n;
        f->dirty_pages++;
        f->dirty_requests += begins;
        counts_of(d)->dirtied_bytes += PAGE;
    }
    /* A writer that evicts its own dirty pages cannot be faster than the disk. */
    if (has_added && f->dirty_pages * 2 > (int64_t)disk->sets * WAYS && disk->sets != 0 &&
        disk->queue_ends_ns > BACKLOG_NS) {
        sleep_until(disk->queue_ends_ns - BACKLOG_NS);
    }
    return len;
}

/* Sends the file's dirty pages, a few requests at a time, so that others' requests get in between. */
static void write_back(const struct descriptor *d)
{
    struct file *f = file_of(d->inode);
    wait_while_stalled(STALL_DEVICE);
    f->syncs++;
    int64_t pages = atomic_exchange(&f->dirty_pages, 0);
    int64_t requests = atomic_exchange(&f->dirty_requests, 0);
    for (requests = requests > 0 ? requests : 1; pages > 0; requests--) {
        int64_t count = (pages + requests - 1) / requests;
        f->written_ns = submit((uint64_t)count);
        counts_of(d)->writes++;
        pages -= count;
        if (pages > 0 && f->written_ns > BACKLOG_NS / 4) {
            sleep_until(f->written_ns - BACKLOG_NS / 4);
        }
    }
}

static int sync_file(int fd, int (*real_sync)(int fd))
{
    if (!is_on_disk(fd)) {
        return real_sync(fd);
    }
    if (disk->fails_syncs != 0) {
        errno = EIO;
        return -1;
    }
    const struct descriptor *d = &descriptors[fd];
    write_back(d);
    counts_of(d)->syncs++;
    uint64_t written = file_of(d->inode)->written_ns, now = now_ns();
    sleep_until((written > now ? written : now) + disk->sync_us * 1000);
    return disk->keeps_syncs != 0 ? real_sync(fd) : 0;
}

/* ---- which files are on the disk ---- */

static bool is_below_root(const char *path)
{
    size_t len = strlen(disk->root);
    return strncmp(path, disk->root, len) == 0 && (path[len] == '/' || path[len] == '\0');
}

static enum kind kind_of(const char *path)
{
    bool is_raft = strstr(path, "/raft/") != NULL;
    if (strstr(path, ".log") != NULL || strstr(path, "/pg_wal/") != NULL) {
        return is_raft ? KIND_RAFT_LOG : KIND_LOG;
    }
    if (strstr(path, ".ldb") != NULL || strstr(path, "/base/") != NULL) {
        return is_raft ? KIND_RAFT_TABLE : KIND_TABLE;
    }
    return KIND_OTHER;
}

static int after_open(int fd, int flags)
{
    if (disk == NULL || fd < 0 || fd >= DESCRIPTORS) {
        return fd;
    }
    char link[32], path[PATH_BYTES] = "";
    struct stat info;
    struct descriptor *d = &descriptors[fd];
    (void)snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
    d->inode = d->is_random = d->next_offset = d->streak = d->ahead_page = 0;
    if (readlink(link, path, sizeof(path) - 1) > 0 && is_below_root(path) && !fstat(fd, &info)) {
        d->kind = kind_of(path + strlen(disk->root));
        d->inode = info.st_ino;
        if ((flags & O_CREAT) != 0) {
            wait_while_stalled(STALL_FILE_SYSTEM);
        }
    }
    return fd;
}

/* The file at this path is about to lose its name. */
static void before_unlink(const char *path)
{
    struct stat info;
    char *whole = disk != NULL ? realpath(path, NULL) : NULL;
    if (whole != NULL && is_below_root(whole) && stat(whole, &info) == 0) {
        wait_while_stalled(STALL_FILE_SYSTEM);
        drop_pages(info.st_ino, 0, info.st_nlink == 1 ? pages_of(info.st_size) : 0, true);
    }
    free(whole);
}

/* ---- the C library's functions ---- */

static mode_t mode_from(int flags, va_list args)
{
    return (flags & O_CREAT) != 0 || (flags & O_TMPFILE) == O_TMPFILE ? va_arg(args, mode_t) : 0;
}

int openat(int dir, const char *path, int flags, ...)
{
    va_list args;
    va_start(args, flags);
    mode_t mode = mode_from(flags, args);
    va_end(args);
    return after_open(REAL(openat)(dir, path, flags, mode), flags);
}

int open(const char *path, int flags, ...)
{
    va_list args;
    va_start(args, flags);
    mode_t mode = mode_from(flags, args);
    va_end(args);
    return openat(AT_FDCWD, path, flags, mode);
}

int close(int fd)
{
    if (is_on_disk(fd)) {
        descriptors[fd].inode = 0;
    }
    return REAL(close)(fd);
}

int fclose(FILE *stream)
{
    if (is_on_disk(fileno(stream))) {
        descriptors[fileno(stream)].inode = 0;
    }
    return REAL(fclose)(stream);
}

/* Where the `len` bytes begin that were just read or written at the file's position. */
static off_t offset_of_last(int fd, ssize_t len)
{
    return len > 0 && is_on_disk(fd) ? lseek(fd, 0, SEEK_CUR) - len : 0;
}

ssize_t read(int fd, void *out, size_t size)
{
    ssize_t len = REAL(read)(fd, out, size);
    return after_read(fd, offset_of_last(fd, len), len, true);
}

ssize_t pread(int fd, void *out, size_t size, off_t offset)
{
    return after_read(fd, offset, spoil(fd, out, size, REAL(pread)(fd, out, size, offset)), true);
}

ssize_t preadv2(int fd, const struct iovec *parts, int count, off_t offset, int flags)
{
    int real_flags = is_on_disk(fd) ? flags & ~RWF_NOWAIT : flags;
    ssize_t len = REAL(preadv2)(fd, parts, count, offset, real_flags);
    len = len > 0 ? spoil(fd, parts[0].iov_base, parts[0].iov_len, len) : len;
    return after_read(fd, offset, len, (flags & RWF_NOWAIT) == 0);
}

ssize_t preadv(int fd, const struct iovec *parts, int count, off_t offset)
{
    return preadv2(fd, parts, count, offset, 0);
}

ssize_t write(int fd, const void *bytes, size_t size)
{
    ssize_t len = REAL(write)(fd, bytes, size);
    return after_write(fd, offset_of_last(fd, len), len);
}

ssize_t pwrite(int fd, const void *bytes, size_t size, off_t offset)
{
    return after_write(fd, offset, REAL(pwrite)(fd, bytes, size, offset));
}

ssize_t pwritev(int fd, const struct iovec *parts, int count, off_t offset)
{
    return after_write(fd, offset, REAL(pwritev)(fd, parts, count, offset));
}

int fsync(int fd)
{
    return sync_file(fd, REAL(fsync));
}

int fdatasync(int fd)
{
    return sync_file(fd, REAL(fdatasync));
}

/* The range is taken to be the whole file. */
int sync_file_range(int fd, off_t offset, off_t len, unsigned flags)
{
    if (is_on_disk(fd)) {
        const struct file *f = file_of(descriptors[fd].inode);
        sleep_until((flags & SYNC_FILE_RANGE_WAIT_BEFORE) != 0 ? f->written_ns : 0);
        if ((flags & SYNC_FILE_RANGE_WRITE) != 0) {
            write_back(&descriptors[fd]);
        }
        sleep_until((flags & SYNC_FILE_RANGE_WAIT_AFTER) != 0 ? f->written_ns : 0);
    }
    return is_on_disk(fd) && !disk->keeps_syncs ? 0 : REAL(sync_file_range)(fd, offset, len, flags);
}

/* The real cache keeps its pages, so that the real disk adds no waits. */
int posix_fadvise(int fd, off_t offset, off_t len, int advice)
{
    struct stat info;
    if (!is_on_disk(fd)) {
        return REAL(posix_fadvise)(fd, offset, len, advice);
    }
    off_t end = len == 0 && fstat(fd, &info) == 0 ? info.st_size : offset + len;
    if (advice == POSIX_FADV_WILLNEED) {
        fetch_ahead(fd, (uint64_t)offset / PAGE, pages_of(end));
    } else if (advice == POSIX_FADV_DONTNEED) { /* Linux keeps pages that are covered in part. */
        drop_pages(descriptors[fd].inode, pages_of(offset),
                   len == 0 ? pages_of(end) : (uint64_t)end / PAGE, false);
    } else {
        descriptors[fd].is_random = advice == POSIX_FADV_RANDOM;
    }
    return 0;
}

int ftruncate(int fd, off_t size)
{
    struct stat info;
    if (is_on_disk(fd) && fstat(fd, &info) == 0) {
        wait_while_stalled(STALL_FILE_SYSTEM);
        drop_pages(info.st_ino, pages_of(size), pages_of(info.st_size), true);
    }
    return REAL(ftruncate)(fd, size);
}

int access(const char *path, int mode)
{
    if (disk != NULL && RELAXED(disk->fails_lookups) != 0 && fnmatch(disk->faulty, path, 0) == 0) {
        errno = EIO;
        return -1;
    }
    return REAL(access)(path, mode);
}

int unlink(const char *path)
{
    before_unlink(path);
    return REAL(unlink)(path);
}

int rename(const char *from, const char *to)
{
    before_unlink(to);
    return REAL(rename)(from, to);
}

/* Programs call these under other names, too, which depend on how they were compiled. */
__attribute__((used)) static int open_checked(const char *path, int flags)
{
    return openat(AT_FDCWD, path, flags, 0);
}

#define ALIAS(name, of) __asm__(".globl " #name "\n.set " #name ", " #of)
ALIAS(__open_2, open_checked);
ALIAS(__open64_2, open_checked);
ALIAS(open64, open);
ALIAS(openat64, openat);
ALIAS(pread64, pread);
ALIAS(preadv64v2, preadv2);
ALIAS(pwrite64, pwrite);
ALIAS(ftruncate64, ftruncate);
ALIAS(posix_fadvise64, posix_fadvise);
