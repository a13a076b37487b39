/*
 * Packs a zoneinfo folder. set.c describes the result.
 *
 * The source of its files, tzdata.zi, lists the names in lines such as "Z Asia/Kolkata ..." and
 * "L Asia/Kolkata Asia/Calcutta". Debian 13 and Ubuntu have no files for most links, which Java still uses.
 */
#include "zone_impl.h"

#include "base/arena.h"
#include "base/scoped.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#define SOURCE "tzdata.zi"
enum { FILE_SIZE_MAX = 1 << 20, READ_STEP = 16 << 10 };

struct listed {
    const char *name;
    const char *target; /* NULL unless it is a link */
};

struct listing {
    struct arena *arena;
    const char *folder;
    char version[ZONE_VERSION_MAX];
    struct listed *names;
    size_t count;
};

static struct status *unreadable(const char *folder, const char *name, const char *why)
{
    return status_sql(IO, "58030", "could not read time zone data \"%s/%s\": %s", folder, name,
                      why);
}

/* Returns 0 or an errno. */
static int file_read(const char *folder, const char *name, struct buf *out)
{
    char path[PATH_MAX];
    if (snprintf(path, sizeof(path), "%s/%s", folder, name) >= (int)sizeof(path)) {
        return ENAMETOOLONG;
    }
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0) {
        return errno;
    }
    int error = 0;
    for (ssize_t n = 1; error == 0 && n != 0;) {
        buf_reserve(out, READ_STEP);
        n = read(fd, out->data + out->len, READ_STEP);
        error = n < 0 && errno != EINTR ? errno : 0;
        out->len += n > 0 ? (size_t)n : 0;
        error = out->len > FILE_SIZE_MAX ? EFBIG : error;
    }
    close(fd);
    return error;
}

/* ---- the names ---- */

static bool parse_version(const char *text, char out[ZONE_VERSION_MAX])
{
    return sscanf(text, "# version %31s", out) == 1 && zone_version_is_valid(slice_str(out));
}

static bool add_name(struct listing *l, const char *name, const char *target)
{
    if (l->count == NAMES_MAX || name == NULL || !zone_name_is_valid(slice_str(name)) ||
        (target != NULL && !zone_name_is_valid(slice_str(target)))) {
        return false;
    }
    l->names[l->count++] = (struct listed){name, target};
    return true;
}

static bool parse_line(struct listing *l, char *line)
{
    static const char spaces[] = " \t\r";
    const char *kind = strtok_r(line, spaces, &line);
    if (kind == NULL || (strcmp(kind, "Z") != 0 && strcmp(kind, "L") != 0)) {
        return true;
    }
    const char *first = strtok_r(NULL, spaces, &line);
    return kind[0] == 'Z' ? add_name(l, first, NULL)
                          : add_name(l, strtok_r(NULL, spaces, &line), first);
}

static struct status *read_source(struct listing *l)
{
    SCOPED_BUF(bytes);
    int error = file_read(l->folder, SOURCE, &bytes);
    if (error != 0) {
        return unreadable(l->folder, SOURCE, strerror(error));
    }
    char *text = arena_strndup(l->arena, bytes.data, bytes.len);
    if (strlen(text) != bytes.len) {
        return unreadable(l->folder, SOURCE, "it has a zero byte, so it is damaged");
    }
    if (!parse_version(text, l->version)) {
        return unreadable(l->folder, SOURCE, "it does not begin with \"# version\" and a version");
    }
    l->names = ARENA_ARRAY(l->arena, struct listed, NAMES_MAX);
    for (size_t number = 1; text != NULL; number++) {
        if (!parse_line(l, strsep(&text, "\n"))) {
            return status_detail(
                unreadable(l->folder, SOURCE, "a name is invalid, or there are too many"),
                "See line %zu.", number);
        }
    }
    return l->count > 0 ? NULL : unreadable(l->folder, SOURCE, "it lists no zones");
}

static int compare_listed(const void *a, const void *b)
{
    return strcasecmp(((const struct listed *)a)->name, ((const struct listed *)b)->name);
}

/* ---- the zones ---- */

/* The record stays empty if the zone has no file. */
static struct status *read_record(const struct listing *l, const struct listed *zone,
                                  struct buf *out)
{
    SCOPED_BUF(bytes);
    const char *name = zone->name;
    int error = file_read(l->folder, name, &bytes);
    if (error == ENOENT && zone->target != NULL) {
        name = zone->target;
        error = file_read(l->folder, name, &bytes);
    }
    if (error != 0) {
        return error == ENOENT ? NULL : unreadable(l->folder, name, strerror(error));
    }
    struct zone_file f = {};
    struct zone_file again = {};
    bool is_good = zone_file_parse(buf_slice(&bytes), &f) && zone_record_pack(&f, out) &&
                   zone_record_unpack(buf_slice(out), &again);
    zone_file_deinit(&f);
    zone_file_deinit(&again);
    return is_good ? NULL : unreadable(l->folder, name, "the file is damaged, or has leap seconds");
}

static struct status *pack(struct listing *l, struct buf *out)
{
    SCOPED_BUF(record);
    SCOPED_BUF(names);
    struct slice *records = ARENA_ARRAY(l->arena, struct slice, l->count);
    size_t record_count = 0;
    size_t name_count = 0;
    qsort(l->names, l->count, sizeof(*l->names), compare_listed);
    for (size_t i = 0; i < l->count; i++) {
        if (i > 0 && compare_listed(&l->names[i - 1], &l->names[i]) == 0) {
            continue;
        }
        buf_clear(&record);
        TRY(read_record(l, &l->names[i], &record));
        if (record.len == 0) {
            continue;
        }
        size_t k = 0;
        while (k < record_count && !slice_eq(records[k], buf_slice(&record))) {
            k++;
        }
        if (k == record_count) {
            records[record_count++] = arena_copy(l->arena, buf_slice(&record));
        }
        buf_put_bytes(&names, slice_str(l->names[i].name));
        buf_put_varint(&names, k);
        name_count++;
    }
    if (name_count == 0) {
        return unreadable(l->folder, SOURCE, "none of its zones has a file");
    }
    buf_put_u8(out, ZONE_SET_FORMAT);
    buf_put_bytes(out, slice_str(l->version));
    buf_put_varint(out, record_count);
    for (size_t k = 0; k < record_count; k++) {
        buf_put_bytes(out, records[k]);
    }
    buf_put_varint(out, name_count);
    buf_put_slice(out, buf_slice(&names));
    return NULL;
}

struct status *zone_set_pack(const char *folder, struct buf *out)
{
    SCOPED_ARENA(a);
    struct listing l = {.arena = a, .folder = folder};
    TRY(read_source(&l));
    return pack(&l, out);
}

/* ---- the host ---- */

const char *zone_host_folder(void)
{
    const char *folder = getenv("TZDIR"); /* as the C library has it */
    return folder != NULL && folder[0] == '/' ? folder : "/usr/share/zoneinfo";
}

bool zone_host_has_data(void)
{
    return getenv("TZDIR") != NULL || access("/usr/share/zoneinfo/Europe/London", F_OK) == 0;
}

struct status *zone_host_pack(struct buf *out)
{
    SCOPED_ARENA(a);
    arena_set_account(a, NULL);
    struct listing l = {.arena = a, .folder = zone_host_folder()};
    TRY(read_source(&l));
    (void)add_name(&l, "localtime", NULL);
    (void)add_name(&l, "posixrules", NULL);
    return pack(&l, out);
}

void zone_host_version(char out[ZONE_VERSION_MAX])
{
    SCOPED_BUF(bytes);
    int error = file_read(zone_host_folder(), SOURCE, &bytes);
    buf_put_u8(&bytes, 0);
    if (error != 0 || !parse_version((const char *)bytes.data, out)) {
        out[0] = '\0';
    }
}
