/*
 * See base/zone/set.h. The packed form:
 *
 *   u8 format | bytes version
 *   varint n | n times: bytes record (record.c), in the order of their first names
 *   varint n | n times: bytes name | varint record, in the order of strcasecmp()
 */
#include "zone_impl.h"

#include "base/mem.h"
#include "base/scoped.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <xxhash.h>

struct zone_set {
    const struct zone_set *next; /* opened before this one */
    uint64_t id, digest;
    char version[ZONE_VERSION_MAX];
    bool is_damaged;
    struct zone_file *files;
    struct zone_entry *entries;
    size_t file_count, entry_count;
};

static const struct zone_set host; /* It stands for `host_content`. */
static const struct zone_set *_Atomic host_content;
static struct slice host_fallback;

static pthread_mutex_t opening = PTHREAD_MUTEX_INITIALIZER;
static const struct zone_set *_Atomic opened = &host;
static const struct zone_set *_Atomic newest = &host;

/* ---- names and versions ---- */

static bool consists_of(struct slice text, const char *others)
{
    for (size_t i = 0; i < text.len; i++) {
        int c = text.data[i];
        bool is_plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
        if (!is_plain && (c == 0 || strchr(others, c) == NULL)) {
            return false;
        }
    }
    return text.len > 0;
}

bool zone_name_is_valid(struct slice name)
{
    return name.len <= ZONE_NAME_MAX && consists_of(name, "/_+-") && name.data[0] != '/';
}

bool zone_version_is_valid(struct slice version)
{
    return version.len < ZONE_VERSION_MAX && consists_of(version, ".-");
}

/* A release is a year and letters, and "2026za" follows "2026z". What comes after them does not count. */
bool zone_version_is_newer(const char *version, const char *than)
{
    static const char letters[] = "abcdefghijklmnopqrstuvwxyz";
    char *a = NULL;
    char *b = NULL;
    long year = strtol(version, &a, 10);
    long other_year = strtol(than, &b, 10);
    size_t len = strspn(a, letters);
    size_t other_len = strspn(b, letters);
    if (year != other_year) {
        return year > other_year;
    }
    return len != other_len ? len > other_len : strncmp(a, b, len) > 0;
}

/* ---- decoding ---- */

static bool read_files(struct reader *r, struct zone_set *s)
{
    size_t count = read_count(r, 1);
    if (count > NAMES_MAX) {
        return false;
    }
    s->files = mem_zalloc(sizeof(*s->files) * (count + 1));
    while (s->file_count < count) {
        if (!zone_record_unpack(read_bytes(r), &s->files[s->file_count++])) {
            return false;
        }
    }
    return true;
}

static bool read_names(struct reader *r, struct zone_set *s)
{
    size_t count = read_count(r, 1);
    if (count == 0 || count > NAMES_MAX) {
        return false;
    }
    s->entries = mem_zalloc(sizeof(*s->entries) * count);
    while (s->entry_count < count) {
        struct slice name = read_bytes(r);
        uint64_t file = read_varint(r);
        if (!zone_name_is_valid(name) || file >= s->file_count) {
            return false;
        }
        struct zone_entry *e = &s->entries[s->entry_count++];
        e->name = memcpy(mem_zalloc(name.len + 1), name.data, name.len);
        e->file = &s->files[file];
        if (e > s->entries && strcasecmp(e[-1].name, e->name) >= 0) {
            return false;
        }
    }
    return true;
}

/* The caller calls set_deinit() also after a failure. */
static bool set_decode(struct slice packed, struct zone_set *s)
{
    struct reader r;
    reader_init(&r, packed);
    uint8_t format = read_u8(&r);
    struct slice version = read_bytes(&r);
    if (format != ZONE_SET_FORMAT || !zone_version_is_valid(version)) {
        return false;
    }
    memcpy(s->version, version.data, version.len);
    s->digest = XXH3_64bits(r.pos, reader_left(&r)) | 1;
    return read_files(&r, s) && read_names(&r, s) && reader_ok(&r) && reader_left(&r) == 0;
}

static void set_deinit(struct zone_set *s)
{
    for (size_t i = 0; i < s->file_count; i++) {
        zone_file_deinit(&s->files[i]);
    }
    for (size_t i = 0; i < s->entry_count; i++) {
        mem_free(s->entries[i].name);
    }
    mem_free(s->files);
    mem_free(s->entries);
}

static int compare_name(const void *name, const void *entry)
{
    return strcasecmp(name, ((const struct zone_entry *)entry)->name);
}

static const struct zone_entry *entry_named(const struct zone_set *s, const char *name)
{
    return bsearch(name, s->entries, s->entry_count, sizeof(*s->entries), compare_name);
}

static struct status *check_has_names(const struct zone_set *s, const struct zone_set *former)
{
    const char *first = NULL;
    size_t missing = 0;
    for (size_t i = 0; former != NULL && !former->is_damaged && i < former->entry_count; i++) {
        if (entry_named(s, former->entries[i].name) == NULL && missing++ == 0) {
            first = former->entries[i].name;
        }
    }
    if (missing == 0) {
        return NULL;
    }
    return status_hint(
        status_sql(INVALID, "22023",
                   "the time zone data lacks %zu of the cluster's zones, such as \"%s\"", missing,
                   first),
        "Load a complete directory. Debian 13 and Ubuntu have the old names in the package "
        "tzdata-legacy.");
}

struct status *zone_set_check(struct slice packed, const struct zone_set *former,
                              char out_version[ZONE_VERSION_MAX])
{
    if (packed.len > ZONE_SET_BYTES_MAX) {
        return status_sql(LIMIT, "54000", "the time zone data takes %zu bytes, and the limit is %d",
                          packed.len, ZONE_SET_BYTES_MAX);
    }
    struct zone_set s = {};
    struct status *st = set_decode(packed, &s)
                            ? check_has_names(&s, former)
                            : status_sql(INVALID, "22023", "the time zone data is damaged");
    memcpy(out_version, s.version, sizeof(s.version));
    set_deinit(&s);
    return st;
}

/* ---- the process's sets ---- */

uint64_t zone_set_id_of(struct slice packed)
{
    return XXH3_64bits(packed.data, packed.len) | 1;
}

const struct zone_set *zone_set_with_id(uint64_t id)
{
    const struct zone_set *s = opened;
    while (s != NULL && s->id != id) {
        s = s->next;
    }
    return s;
}

const struct zone_set *zone_set_open(struct slice packed)
{
    uint64_t id = zone_set_id_of(packed);
    pthread_mutex_lock(&opening);
    const struct zone_set *known = zone_set_with_id(id);
    if (known == NULL) {
        struct zone_set *s = MEM_NEW(struct zone_set);
        s->id = id;
        s->is_damaged = !set_decode(packed, s);
        s->next = opened;
        opened = known = s;
    }
    pthread_mutex_unlock(&opening);
    return known;
}

const struct zone_set *zone_set_host(void)
{
    return &host;
}

void zone_host_set_fallback(struct slice packed)
{
    host_fallback = packed;
}

void zone_set_make_newest(const struct zone_set *set)
{
    newest = set;
}

static const struct zone_set *or_newest(const struct zone_set *set)
{
    return set != NULL ? set : newest;
}

uint64_t zone_set_id(const struct zone_set *set)
{
    return or_newest(set)->id;
}

const char *zone_set_version(const struct zone_set *set)
{
    return or_newest(set)->version;
}

uint64_t zone_set_digest(const struct zone_set *set)
{
    return or_newest(set)->digest;
}

/* A failure is not kept, so the next lookup tries again. */
static struct status *read_host(void)
{
    SCOPED_BUF(packed);
    if (host_fallback.len > 0 && !zone_host_has_data()) {
        buf_put_slice(&packed, host_fallback);
    } else {
        TRY(zone_host_pack(&packed));
    }
    const struct zone_set *none = NULL;
    atomic_compare_exchange_strong(&host_content, &none, zone_set_open(buf_slice(&packed)));
    return NULL;
}

static struct status *content_of(const struct zone_set *set, const struct zone_set **out)
{
    *out = or_newest(set);
    if (*out == &host) {
        TRY(host_content == NULL ? read_host() : NULL);
        *out = host_content;
    }
    return (*out)->is_damaged
               ? status_hint(status_sql(IO, "58030", "the cluster's time zone data is damaged"),
                             "Run sherd zones load --force.")
               : NULL;
}

struct status *zone_set_lookup(const struct zone_set *set, const char *name,
                               const struct zone_entry **out)
{
    TRY(content_of(set, &set));
    *out = entry_named(set, name);
    return NULL;
}

struct status *zone_set_name_at(const struct zone_set *set, size_t i, const char **out)
{
    TRY(content_of(set, &set));
    *out = i < set->entry_count ? set->entries[i].name : NULL;
    return NULL;
}
