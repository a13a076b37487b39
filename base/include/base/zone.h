/*
 * Time zones: by name from a zone set (base/zone/set.h), or by a POSIX rule such as
 * 'CET-1CEST,M3.5.0,M10.5.0'.
 *
 * A zone is a value: it can be copied, and needs no end. A set lives as long as the process and
 * never changes, so any thread may use it. The process's own time zone plays no part and is never set.
 */
#ifndef BASE_ZONE_H
#define BASE_ZONE_H

#include "base/slice.h"
#include "base/status.h"

#include <stdbool.h>
#include <stdint.h>

#define ZONE_NAME_MAX 63 /* longer names are no zones */

struct zone_span {    /* what holds for a while */
    int32_t offset_s; /* east of UTC */
    bool is_dst;
    char abbreviation[12];
};

struct zone_day { /* when summer time begins or ends in a year */
    char form; /* 'M': a weekday of a month; 'J': a day 1..365 without leap days; 'D': a day 0..365
                */
    int16_t month, week, day;
    int32_t time_s; /* of that day, by the clock until then */
};

struct zone_rule {
    bool has_dst;
    struct zone_span standard, dst;
    struct zone_day start, end;
};

struct zone_file;
struct zone_set;

struct zone {
    const struct zone_file *file; /* NULL: the rule alone */
    struct zone_rule rule;        /* without a file */
    char name[ZONE_NAME_MAX + 1]; /* as tzdata spells it */
};

/* The name may be in any case. A NULL set means the node's newest. An error means that the set is
 * damaged, or is the host's and cannot be read. */
struct status *zone_find(const struct zone_set *set, struct slice name, struct zone *out,
                         bool *out_is_found) STATUS_MUST_CHECK;
/* A hash of what the zone's clocks show at all times. It is 0 for a POSIX rule, which no set changes. */
uint64_t zone_digest(const struct zone *z);
/* So many seconds east of UTC for ever, by the name that POSIX gives it: "<+02>-02". */
void zone_fixed(int32_t offset_s, struct zone *out);
/* Always zero, and called UTC. */
bool zone_is_utc(const struct zone *z);

/* What a clock there shows at that time (seconds since 1970). */
struct zone_span zone_at(const struct zone *z, int64_t unix_s);
/* The same where a clock there shows local_s (seconds since 1970-01-01 00:00 by that clock). A time
 * that is skipped counts as of before the change, one that comes twice as of after it. */
struct zone_span zone_at_local(const struct zone *z, int64_t local_s);
/* What the zone meant by an abbreviation last before that time, or else first after it; false: it
 * has never used it. */
bool zone_by_abbreviation(const struct zone *z, const char *abbreviation, int64_t unix_s,
                          struct zone_span *out);
/* The first change after that time; false: there is none. */
bool zone_next_change(const struct zone *z, int64_t unix_s, int64_t *out);

enum { ZONE_VERSION_MAX = 32 }; /* the room for a version of tzdata, such as "2026f" */

#endif
