/*
 * Time zones: TZif files (RFC 8536), and the rules that POSIX writes into TZ.
 *
 * A file lists its changes up to some year and ends with a rule for all later ones. The names are
 * listed once, a file is read once, when it is first asked for, and kept: tzdata has some hundreds
 * of them, a few kilobytes each. A name that is no file may be a rule. A failure to list or
 * to read is never kept, and never taken for the absence of a zone.
 */
#include "base/zone.h"

#include "base/buf.h"
#include "base/installation.h"
#include "base/mem.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#define FOLDER "/usr/share/zoneinfo"
#define FILE_SIZE_MAX (1 << 20)
#define CHANGES_MAX 10000
#define OFFSET_MAX (168 * 3600) /* below a week, as POSIX has it */
#define DAY INT64_C(86400)

struct zone_file {
    int nchanges;
    int64_t *at;   /* when a span begins ... */
    uint8_t *span; /* ... and which */
    struct zone_span *spans;
    bool has_rule; /* for what follows the last change */
    struct zone_rule rule;
};

struct entry {
    char *name;
    char *target;           /* for a name that only tzdata.zi has: the name of its file */
    struct zone_file *file; /* NULL: not read yet, or not a zone */
    bool is_read;
};

/* What tzdata has, in order of name whatever the case: listed once, read as it is asked for. */
static struct {
    pthread_mutex_t lock; /* guards all but what the files hold, which does not change */
    bool is_listed;
    struct entry *entries;
    int count, cap;
} known = {.lock = PTHREAD_MUTEX_INITIALIZER};

/* The tarball's copy of tzdata serves if the system has none. It is looked for each time, because the
 * installation may be moved. */
static const char *folder(char room[PATH_MAX])
{
    const char *f = getenv("TZDIR"); /* as the C library has it */
    if (f != NULL && f[0] == '/') {
        return f;
    }
    bool is_own = access(FOLDER "/Europe/London", R_OK) != 0 &&
                  installation_find("share/sherd/zoneinfo", room);
    return is_own ? room : FOLDER;
}

/* A path that is too long becomes empty, and so names no file. */
static void path_of(const char *name, char out[PATH_MAX])
{
    char room[PATH_MAX];
    if (snprintf(out, PATH_MAX, "%s/%s", folder(room), name) >= PATH_MAX) {
        out[0] = '\0';
    }
}

#define ABSENT "58P01"

bool zone_is_absent(const struct status *st)
{
    return st != NULL && strcmp(st->sqlstate, ABSENT) == 0;
}

static struct status *unreadable(const char *sqlstate, const char *path, const char *why)
{
    return status_hint(
        status_sql(IO, sqlstate, "could not read time zone data \"%s\": %s", path, why),
        "Remove the cause on this node, for example by installing tzdata or the server again. "
        "The node then needs no restart.");
}

/* ---- the calendar, from 1970-01-01 ---- */

static int64_t floor_div(int64_t a, int64_t b)
{
    return a / b - (a % b != 0 && (a < 0) != (b < 0));
}

static bool is_leap(int64_t year)
{
    return year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
}

static int64_t days_before_year(int64_t year)
{
    int64_t y = year - 1;
    return y * 365 + floor_div(y, 4) - floor_div(y, 100) + floor_div(y, 400) - 719162;
}

static int64_t year_of(int64_t unix_s)
{
    int64_t day = floor_div(unix_s, DAY);
    int64_t year = 1970 + floor_div(day * 400, 146097);
    while (days_before_year(year) > day) {
        year--;
    }
    while (days_before_year(year + 1) <= day) {
        year++;
    }
    return year;
}

/* ---- rules ---- */

static int64_t rule_day(const struct zone_day *d, int64_t year)
{
    static const int before[] = {0, 31, 59, 90, 120, 151, 181, 212, 243, 273, 304, 334, 365};
    int64_t first = days_before_year(year);
    if (d->form == 'J') {
        return first + d->day - 1 + (is_leap(year) && d->day >= 60);
    }
    if (d->form == 'D') {
        return first + d->day;
    }
    bool leap = is_leap(year);
    int64_t month = first + before[d->month - 1] + (leap && d->month > 2);
    int length = before[d->month] - before[d->month - 1] + (leap && d->month == 2);
    int weekday = (int)(((month + 4) % 7 + 7) % 7); /* 1970-01-01 was a Thursday */
    int day = (d->day - weekday + 7) % 7 + (d->week - 1) * 7;
    return month + (day >= length ? day - 7 : day);
}

/* When summer time begins and ends in the year, in UTC. */
static void rule_year(const struct zone_rule *r, int64_t year, int64_t *start, int64_t *end)
{
    *start = rule_day(&r->start, year) * DAY + r->start.time_s - r->standard.offset_s;
    *end = rule_day(&r->end, year) * DAY + r->end.time_s - r->dst.offset_s;
}

static const struct zone_span *rule_at(const struct zone_rule *r, int64_t unix_s)
{
    if (!r->has_dst) {
        return &r->standard;
    }
    int64_t start, end;
    rule_year(r, year_of(unix_s + r->standard.offset_s), &start, &end);
    bool is_dst = start < end ? unix_s >= start && unix_s < end : unix_s >= start || unix_s < end;
    return is_dst ? &r->dst : &r->standard;
}

static bool rule_next(const struct zone_rule *r, int64_t unix_s, int64_t *out)
{
    if (!r->has_dst) {
        return false;
    }
    int64_t year = year_of(unix_s + r->standard.offset_s);
    *out = INT64_MAX;
    for (int64_t y = year - 1; y <= year + 1; y++) {
        int64_t t[2];
        rule_year(r, y, &t[0], &t[1]);
        for (int i = 0; i < 2; i++) {
            if (t[i] > unix_s && t[i] < *out) {
                *out = t[i];
            }
        }
    }
    return *out != INT64_MAX;
}

/* A number of at most five digits. */
static bool take_number(const char **p, int *out)
{
    const char *from = *p;
    *out = 0;
    while (**p >= '0' && **p <= '9' && *p - from < 5) {
        *out = *out * 10 + (*(*p)++ - '0');
    }
    return *p > from;
}

/* [+-]hh[:mm[:ss]] */
static bool take_time(const char **p, int32_t *out)
{
    int sign = **p == '-' ? -1 : 1, h, m = 0, s = 0;
    *p += **p == '-' || **p == '+';
    if (!take_number(p, &h)) {
        return false;
    }
    if (**p == ':') {
        (*p)++;
        if (!take_number(p, &m)) {
            return false;
        }
        if (**p == ':') {
            (*p)++;
            if (!take_number(p, &s)) {
                return false;
            }
        }
    }
    if (h > 167 || m > 59 || s > 60) {
        return false;
    }
    *out = sign * (h * 3600 + m * 60 + s);
    return true;
}

/* "CET", "<+03>", or nothing at all. */
static bool take_abbreviation(const char **p, char out[12])
{
    const char *from = *p;
    size_t len;
    if (*from == '<') {
        const char *end = strchr(++from, '>');
        if (end == NULL) {
            return false;
        }
        len = (size_t)(end - from);
        *p = end + 1;
    } else {
        while (**p != '\0' && strchr("0123456789,-+", **p) == NULL) {
            (*p)++;
        }
        len = (size_t)(*p - from);
    }
    len = len < 11 ? len : 11;
    memcpy(out, from, len);
    out[len] = '\0';
    return true;
}

static bool take_day(const char **p, struct zone_day *d)
{
    int month = 0, week = 0, day;
    d->form = **p == 'M' || **p == 'J' ? **p : 'D';
    *p += d->form != 'D';
    if (d->form == 'M') {
        if (!take_number(p, &month) || *(*p)++ != '.' || !take_number(p, &week) || *(*p)++ != '.' ||
            month < 1 || month > 12 || week < 1 || week > 5) {
            return false;
        }
    }
    if (!take_number(p, &day) || day > (d->form == 'M' ? 6 : 365) || (d->form == 'J' && day < 1)) {
        return false;
    }
    d->month = (int16_t)month;
    d->week = (int16_t)week;
    d->day = (int16_t)day;
    d->time_s = 2 * 3600;
    if (**p == '/') {
        (*p)++;
        return take_time(p, &d->time_s);
    }
    return true;
}

static bool rule_parse(const char *p, struct zone_rule *r)
{
    memset(r, 0, sizeof(*r));
    if (!take_abbreviation(&p, r->standard.abbreviation) || !take_time(&p, &r->standard.offset_s)) {
        return false;
    }
    r->standard.offset_s = -r->standard.offset_s; /* POSIX counts westward */
    if (*p == '\0') {
        return true;
    }
    r->has_dst = true;
    r->dst.is_dst = true;
    if (!take_abbreviation(&p, r->dst.abbreviation) || r->dst.abbreviation[0] == '\0') {
        return false;
    }
    r->dst.offset_s = r->standard.offset_s + 3600;
    if (*p != '\0' && *p != ',') {
        if (!take_time(&p, &r->dst.offset_s)) {
            return false;
        }
        r->dst.offset_s = -r->dst.offset_s;
    }
    if (*p == '\0') {
        p = ",M3.2.0,M11.1.0"; /* none is given: that of the USA */
    }
    return *p++ == ',' && take_day(&p, &r->start) && *p++ == ',' && take_day(&p, &r->end) &&
           *p == '\0';
}

/* ---- files ---- */

struct header {
    uint32_t isutcnt, isstdcnt, leapcnt, timecnt, typecnt, charcnt;
};

static bool read_header(struct reader *r, struct header *h, uint8_t *version)
{
    struct slice magic = read_raw(r, 4);
    *version = read_u8(r);
    read_raw(r, 15);
    uint32_t *fields[] = {&h->isutcnt, &h->isstdcnt, &h->leapcnt,
                          &h->timecnt, &h->typecnt,  &h->charcnt};
    for (size_t i = 0; i < sizeof(fields) / sizeof(*fields); i++) {
        *fields[i] = read_u32(r);
    }
    return reader_ok(r) && memcmp(magic.data, "TZif", 4) == 0 && h->timecnt <= CHANGES_MAX &&
           h->typecnt > 0 && h->typecnt <= 256 && h->charcnt <= 4096 && h->leapcnt <= 4096 &&
           h->isutcnt <= 256 && h->isstdcnt <= 256;
}

static bool read_data(struct reader *r, const struct header *h, uint32_t width, struct zone_file *f)
{
    f->nchanges = (int)h->timecnt;
    f->at = mem_alloc(sizeof(*f->at) * (h->timecnt + 1));
    f->span = mem_alloc(h->timecnt + 1);
    f->spans = mem_zalloc(sizeof(*f->spans) * h->typecnt);
    for (uint32_t i = 0; i < h->timecnt; i++) {
        f->at[i] = width == 8 ? (int64_t)read_u64(r) : (int32_t)read_u32(r);
        if (i > 0 && f->at[i] <= f->at[i - 1]) {
            return false;
        }
    }
    for (uint32_t i = 0; i < h->timecnt; i++) {
        f->span[i] = read_u8(r);
        if (f->span[i] >= h->typecnt) {
            return false;
        }
    }
    uint8_t name_at[256];
    for (uint32_t i = 0; i < h->typecnt; i++) {
        f->spans[i].offset_s = (int32_t)read_u32(r);
        f->spans[i].is_dst = read_u8(r) != 0;
        name_at[i] = read_u8(r);
        if (f->spans[i].offset_s <= -OFFSET_MAX || f->spans[i].offset_s >= OFFSET_MAX) {
            return false;
        }
    }
    struct slice names = read_raw(r, h->charcnt);
    for (uint32_t i = 0; i < h->typecnt && reader_ok(r); i++) {
        for (size_t k = 0; k < 11 && name_at[i] + k < names.len; k++) {
            f->spans[i].abbreviation[k] = (char)names.data[name_at[i] + k];
            if (names.data[name_at[i] + k] == 0) {
                break;
            }
        }
    }
    read_raw(r, h->leapcnt * (width + 4) + h->isstdcnt + h->isutcnt);
    return reader_ok(r) && h->leapcnt == 0; /* with leap seconds ("right/..."): not a zone here */
}

static bool file_parse(struct slice bytes, struct zone_file *f)
{
    struct reader r;
    struct header h;
    uint8_t version;
    reader_init(&r, bytes);
    if (!read_header(&r, &h, &version)) {
        return false;
    }
    if (version < '2') {
        return read_data(&r, &h, 4, f);
    }
    read_raw(&r, h.timecnt * 5 + h.typecnt * 6 + h.charcnt + h.leapcnt * 8 + h.isstdcnt +
                     h.isutcnt); /* the same for old readers */
    if (!read_header(&r, &h, &version) || !read_data(&r, &h, 8, f)) {
        return false;
    }
    struct slice rest = read_raw(&r, reader_left(&r));
    const uint8_t *end = rest.len > 1 ? memchr(rest.data + 1, '\n', rest.len - 1) : NULL;
    if (end == NULL) {
        return false; /* cut off within the rule */
    }
    if (end > rest.data + 1 && end - rest.data < 100) {
        char text[100];
        size_t len = (size_t)(end - rest.data) - 1;
        memcpy(text, rest.data + 1, len);
        text[len] = '\0';
        f->has_rule = rule_parse(text, &f->rule);
    }
    return true;
}

static void file_free(struct zone_file *f)
{
    mem_free(f->at);
    mem_free(f->span);
    mem_free(f->spans);
    mem_free(f);
}

/* Returns 0 or an errno, which is EISDIR for all that is no regular file. The caller frees *out. */
static int file_read(const char *path, struct slice *out)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return errno;
    }
    struct stat st;
    int error = fstat(fd, &st) != 0 ? errno : S_ISREG(st.st_mode) ? 0 : EISDIR;
    size_t size = error != 0 ? 0 : st.st_size < FILE_SIZE_MAX ? (size_t)st.st_size : FILE_SIZE_MAX;
    uint8_t *data = mem_alloc(size + 1);
    size_t len = 0;
    for (ssize_t n = 1; error == 0 && n != 0 && len < size;) {
        n = read(fd, data + len, size - len);
        error = n < 0 && errno != EINTR ? errno : 0;
        len += n > 0 ? (size_t)n : 0;
    }
    close(fd);
    *out = slice_make(data, len);
    return error;
}

static void add_entry(const char *name)
{
    if (known.count == known.cap) {
        known.cap = known.cap * 2 + 2048;
        known.entries = mem_realloc(known.entries, sizeof(struct entry) * (size_t)known.cap);
    }
    known.entries[known.count++] = (struct entry){.name = mem_strdup(name)};
}

static struct status *list_folder(const char *prefix, int depth)
{
    char path[PATH_MAX];
    path_of(prefix, path);
    DIR *d = opendir(path);
    if (d == NULL) {
        return unreadable(depth == 0 && errno == ENOENT ? ABSENT : "58030", path, strerror(errno));
    }
    struct status *st = NULL;
    while (st == NULL) {
        errno = 0;
        const struct dirent *e = readdir(d);
        if (e == NULL) {
            st = errno != 0 ? unreadable("58030", path, strerror(errno)) : NULL;
            break;
        }
        char name[ZONE_NAME_MAX + 1];
        int n =
            snprintf(name, sizeof name, "%s%s%s", prefix, prefix[0] != '\0' ? "/" : "", e->d_name);
        if (e->d_name[0] == '.' || n < 0 || (size_t)n >= sizeof name) {
            continue;
        }
        if (e->d_type == DT_DIR && depth < 4) {
            st = list_folder(name, depth + 1);
        } else if (e->d_type != DT_DIR) {
            add_entry(name);
        }
    }
    closedir(d);
    return st == NULL && depth == 0 && known.count == 0
               ? unreadable(ABSENT, path, "the directory is empty")
               : st;
}

static int by_name(const void *a, const void *b)
{
    return strcasecmp(((const struct entry *)a)->name, ((const struct entry *)b)->name);
}

/* Whether tzdata has a file for this name, even if it also reads as a rule. */
static bool needs_file(const char *name)
{
    static const char *const like_rules[] = {"EST5EDT", "CST6CDT", "MST7MDT", "PST8PDT"};
    for (size_t i = 0; i < sizeof like_rules / sizeof *like_rules; i++) {
        if (strcasecmp(name, like_rules[i]) == 0) {
            return true;
        }
    }
    return strchr(name, '/') != NULL && strchr(name, ',') == NULL;
}

/* The folder also has text files such as zone.tab, and zones with leap seconds. */
static bool is_other_file(const char *name, struct slice bytes)
{
    return strncmp(name, "right/", strlen("right/")) == 0 ||
           (!needs_file(name) && bytes.len > 4 && memcmp(bytes.data, "TZif", 4) != 0 &&
            memchr(bytes.data, 0, bytes.len) == NULL);
}

static struct status *read_entry(struct entry *e)
{
    char path[PATH_MAX];
    path_of(e->target != NULL ? e->target : e->name, path);
    struct slice bytes = {0};
    int error = file_read(path, &bytes);
    struct zone_file *f = MEM_NEW(struct zone_file);
    if (error == 0 && file_parse(bytes, f)) {
        e->file = f;
    } else {
        file_free(f);
    }
    e->is_read =
        e->file != NULL || error == EISDIR || (error == 0 && is_other_file(e->name, bytes));
    mem_free((void *)(uintptr_t)bytes.data);
    if (e->is_read) {
        return NULL;
    }
    struct stat link;
    bool is_left_out = error == ENOENT && (e->target != NULL || lstat(path, &link) == 0);
    return unreadable(is_left_out ? ABSENT : "58030", path,
                      error != 0 ? strerror(error) : "the file is damaged");
}

/* Debian 13 and Ubuntu have no files for old names such as Asia/Calcutta, which Java still uses.
 * The source of the files, tzdata.zi, has them all, in lines "L Asia/Kolkata Asia/Calcutta". Its
 * lines "Z Asia/Kolkata ..." add the zones whose files are missing just now. The entries must be
 * sorted. */
static struct status *list_source(void)
{
    size_t file_count = (size_t)known.count;
    char path[PATH_MAX];
    path_of("tzdata.zi", path);
    FILE *f = fopen(path, "re");
    if (f == NULL) {
        return errno == ENOENT ? NULL : unreadable("58030", path, strerror(errno));
    }
    for (char line[256]; fgets(line, sizeof line, f) != NULL;) {
        char target[sizeof line], name[sizeof line];
        bool is_link = line[0] == 'L' && sscanf(line, "L %255s %255s", target, name) == 2;
        bool is_zone =
            line[0] == 'Z' && sscanf(line, "Z %255s", name) == 1 && strchr(name, '/') != NULL;
        if ((is_link || is_zone) && strlen(name) <= ZONE_NAME_MAX &&
            bsearch(&(struct entry){.name = name}, known.entries, file_count, sizeof(struct entry),
                    by_name) == NULL) {
            add_entry(name);
            known.entries[known.count - 1].target = mem_strdup(is_link ? target : name);
        }
    }
    struct status *st = ferror(f) ? unreadable("58030", path, strerror(errno)) : NULL;
    (void)fclose(f);
    return st;
}

static struct status *list_once(void)
{
    if (known.is_listed) {
        return NULL;
    }
    while (known.count > 0) { /* left by an attempt that failed */
        known.count--;
        mem_free(known.entries[known.count].name);
        mem_free(known.entries[known.count].target);
    }
    TRY(list_folder("", 0));
    qsort(known.entries, (size_t)known.count, sizeof(struct entry), by_name);
    TRY(list_source());
    qsort(known.entries, (size_t)known.count, sizeof(struct entry), by_name);
    known.is_listed = true;
    return NULL;
}

/* The entry of a zone that has a file, or NULL. Such an entry never changes again. */
static struct status *entry_find(char *name, const struct entry **out)
{
    struct entry key = {.name = name};
    pthread_mutex_lock(&known.lock);
    struct status *st = list_once();
    struct entry *e = st == NULL ? bsearch(&key, known.entries, (size_t)known.count,
                                           sizeof(struct entry), by_name)
                                 : NULL;
    if (e != NULL && !e->is_read) {
        st = read_entry(e);
    }
    *out = e != NULL && e->file != NULL ? e : NULL;
    pthread_mutex_unlock(&known.lock);
    return st;
}

/* Puts the spelling of tzdata into name. A statement may ask for each row, so the zones that a
 * thread has used last are found without the lock. */
static struct status *file_find(char *name, const struct zone_file **out)
{
    enum { RECENT = 4 };
    static _Thread_local const struct entry *recent[RECENT];
    static _Thread_local unsigned misses;
    const struct entry *e = NULL;
    for (int i = 0; i < RECENT && e == NULL; i++) {
        e = recent[i] != NULL && strcasecmp(recent[i]->name, name) == 0 ? recent[i] : NULL;
    }
    if (e == NULL) {
        TRY(entry_find(name, &e));
        if (e == NULL) {
            return NULL;
        }
        recent[misses++ % RECENT] = e;
    }
    memcpy(name, e->name, strlen(name));
    *out = e->file;
    return NULL;
}

/* ---- zones ---- */

struct status *zone_find(struct slice name, struct zone *out, bool *out_is_found)
{
    char text[ZONE_NAME_MAX + 1];
    *out_is_found = false;
    if (name.len == 0 || name.len > ZONE_NAME_MAX || memchr(name.data, 0, name.len) != NULL) {
        return NULL;
    }
    memcpy(text, name.data, name.len);
    text[name.len] = '\0';
    memset(out, 0, sizeof(*out));
    if (strcasecmp(text, "utc") == 0 || strcasecmp(text, "gmt") == 0) { /* without tzdata, too */
        for (size_t i = 0; i < 3; i++) {
            out->name[i] = out->rule.standard.abbreviation[i] =
                (char)(text[i] >= 'a' ? text[i] - 32 : text[i]);
        }
        *out_is_found = true;
        return NULL;
    }
    struct status *st = file_find(text, &out->file);
    if (out->file != NULL) {
        memcpy(out->name, text, sizeof(text));
        *out_is_found = true;
        return NULL;
    }
    for (char *c = text; *c != '\0'; c++) {
        *c = (char)(*c >= 'a' && *c <= 'z' ? *c - 32 : *c);
    }
    memcpy(out->name, text, sizeof(out->name));
    bool may_be_rule = st == NULL || zone_is_absent(st) || !needs_file(text);
    *out_is_found = may_be_rule && rule_parse(text, &out->rule);
    if (*out_is_found) {
        status_free(st);
        return NULL;
    }
    return st;
}

void zone_fixed(int32_t offset_s, struct zone *out)
{
    int s = offset_s < 0 ? -offset_s : offset_s;
    char number[16];
    int n = snprintf(number, sizeof number, "%02d", s / 3600);
    if (s % 3600 != 0) {
        n += snprintf(number + n, sizeof number - (size_t)n, ":%02d", s / 60 % 60);
    }
    if (s % 60 != 0) {
        snprintf(number + n, sizeof number - (size_t)n, ":%02d", s % 60);
    }
    memset(out, 0, sizeof(*out));
    out->rule.standard.offset_s = offset_s;
    snprintf(out->rule.standard.abbreviation, sizeof out->rule.standard.abbreviation, "%c%.10s",
             offset_s < 0 ? '-' : '+', number);
    snprintf(out->name, sizeof out->name, "<%c%s>%c%s", offset_s < 0 ? '-' : '+', number,
             offset_s < 0 ? '+' : '-', number);
}

/* The last change at or before that time; -1: none. */
static int change_at(const struct zone_file *f, int64_t unix_s)
{
    int low = 0, high = f->nchanges;
    while (low < high) {
        int mid = low + (high - low) / 2;
        if (f->at[mid] <= unix_s) {
            low = mid + 1;
        } else {
            high = mid;
        }
    }
    return low - 1;
}

struct zone_span zone_at(const struct zone *z, int64_t unix_s)
{
    const struct zone_file *f = z->file;
    if (f == NULL) {
        return *rule_at(&z->rule, unix_s);
    }
    int i = change_at(f, unix_s);
    if (i == f->nchanges - 1 && f->has_rule) {
        return *rule_at(&f->rule, unix_s);
    }
    return f->spans[i < 0 ? 0 : f->span[i]];
}

bool zone_next_change(const struct zone *z, int64_t unix_s, int64_t *out)
{
    const struct zone_file *f = z->file;
    if (f == NULL) {
        return rule_next(&z->rule, unix_s, out);
    }
    int i = change_at(f, unix_s) + 1;
    if (i < f->nchanges) {
        *out = f->at[i];
        return true;
    }
    return f->has_rule && rule_next(&f->rule, unix_s, out);
}

struct zone_span zone_at_local(const struct zone *z, int64_t local_s)
{
    int64_t change;
    struct zone_span before = zone_at(z, local_s - DAY);
    if (!zone_next_change(z, local_s - DAY, &change)) {
        return before;
    }
    struct zone_span after = zone_at(z, change);
    int64_t by_old = local_s - before.offset_s, by_new = local_s - after.offset_s;
    if (by_old < change && by_new < change) {
        return before;
    }
    if (by_old >= change && by_new >= change) {
        return after;
    }
    return by_old > by_new ? before : after; /* skipped, or there twice */
}

bool zone_by_abbreviation(const struct zone *z, const char *abbreviation, int64_t unix_s,
                          struct zone_span *out)
{
    const struct zone_file *f = z->file;
    int last = f != NULL ? change_at(f, unix_s) : -1;
    const struct zone_span *found = NULL;
    for (int i = last; i >= 0 && found == NULL; i--) {
        const struct zone_span *s = &f->spans[f->span[i]];
        found = strcasecmp(s->abbreviation, abbreviation) == 0 ? s : NULL;
    }
    for (int i = last + 1; f != NULL && i < f->nchanges && found == NULL; i++) {
        const struct zone_span *s = &f->spans[f->span[i]];
        found = strcasecmp(s->abbreviation, abbreviation) == 0 ? s : NULL;
    }
    if (found != NULL) {
        *out = *found;
    }
    return found != NULL;
}

bool zone_is_utc(const struct zone *z)
{
    const struct zone_file *f = z->file;
    const struct zone_span *s = f == NULL ? &z->rule.standard : &f->spans[0];
    return (f == NULL ? !z->rule.has_dst
                      : f->nchanges == 0 && (!f->has_rule || !f->rule.has_dst)) &&
           s->offset_s == 0 && strcmp(s->abbreviation, "UTC") == 0;
}

struct status *zone_name_at(int i, const char **out)
{
    pthread_mutex_lock(&known.lock);
    struct status *st = list_once();
    *out = st == NULL && i < known.count ? known.entries[i].name : NULL;
    pthread_mutex_unlock(&known.lock);
    return st;
}

void zone_data_version(char out[ZONE_VERSION_MAX])
{
    char path[PATH_MAX];
    path_of("tzdata.zi", path);
    FILE *f = fopen(path, "re");
    if (f == NULL || fscanf(f, "# version %31[a-z0-9.-]", out) != 1) {
        out[0] = '\0';
    }
    if (f != NULL) {
        (void)fclose(f);
    }
}
