/* What the files of this folder share. */
#ifndef BASE_ZONE_IMPL_H
#define BASE_ZONE_IMPL_H

#include "base/buf.h"
#include "base/zone/set.h"

#define CHANGES_MAX 10000
#define SPANS_MAX 256
#define NAMES_MAX 4096
#define OFFSET_MAX (INT64_C(168) * 3600) /* below a week, as POSIX has it */
#define DAY INT64_C(86400)

struct zone_file {
    int nchanges;
    int64_t *at;             /* when a span begins ... */
    uint8_t *span;           /* ... and which */
    struct zone_span *spans; /* The first one holds before the first change. */
    bool has_rule;           /* It holds from the last change on. */
    struct zone_rule rule;
    uint64_t digest;
};

struct zone_entry {
    char *name;
    const struct zone_file *file;
};

/* rule.c */
const struct zone_span *zone_rule_at(const struct zone_rule *r, int64_t unix_s);
bool zone_rule_next(const struct zone_rule *r, int64_t unix_s, int64_t *out);
bool zone_rule_parse(const char *p, struct zone_rule *r);
/* Equal rules get the same text. */
void zone_rule_format(const struct zone_rule *r, struct buf *out);

/* tzif.c. False if the bytes are damaged. The caller calls zone_file_deinit() in either case. */
bool zone_file_parse(struct slice bytes, struct zone_file *f);

/* record.c: one zone of a packed set. Zones whose clocks always agree get the same bytes. */
bool zone_record_pack(const struct zone_file *f, struct buf *out);
/* As zone_file_parse(). */
bool zone_record_unpack(struct slice bytes, struct zone_file *f);
/* An empty text means no rule. */
bool zone_file_set_rule(struct zone_file *f, struct slice text);
void zone_file_deinit(struct zone_file *f);

/* set.c */
enum { ZONE_SET_FORMAT = 1 };
bool zone_name_is_valid(struct slice name);
bool zone_version_is_valid(struct slice version);
/* *out is NULL if the set lacks the name. */
struct status *zone_set_lookup(const struct zone_set *set, const char *name,
                               const struct zone_entry **out) STATUS_MUST_CHECK;

/* folder.c: as zone_set_pack() for the host's folder, with the zones that only mean something there. */
struct status *zone_host_pack(struct buf *out) STATUS_MUST_CHECK;
bool zone_host_has_data(void);

#endif
