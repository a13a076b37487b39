/* See base/zone.h. A name that the set lacks may be a rule. */
#include "zone_impl.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

struct status *zone_find(const struct zone_set *set, struct slice name, struct zone *out,
                         bool *out_is_found)
{
    char text[ZONE_NAME_MAX + 1];
    *out_is_found = false;
    if (name.len == 0 || name.len > ZONE_NAME_MAX || memchr(name.data, 0, name.len) != NULL) {
        return NULL;
    }
    for (size_t i = 0; i < name.len; i++) {
        text[i] = (char)(name.data[i] >= 'a' && name.data[i] <= 'z' ? name.data[i] - 32 : name.data[i]);
    }
    text[name.len] = '\0';
    memset(out, 0, sizeof(*out));
    memcpy(out->name, text, name.len);
    if (strcmp(text, "UTC") == 0 || strcmp(text, "GMT") == 0) {
        memcpy(out->rule.standard.abbreviation, text, name.len);
        *out_is_found = true;
        return NULL;
    }
    /* Many systems have each zone under this folder too. */
    size_t skipped = slice_has_prefix(slice_str(text), slice_str("POSIX/")) ? strlen("posix/") : 0;
    const struct zone_entry *e = NULL;
    TRY(zone_set_lookup(set, text + skipped, &e));
    if (e != NULL) {
        memcpy(out->name, "posix/", skipped);
        memcpy(out->name + skipped, e->name, name.len - skipped);
        out->file = e->file;
    }
    *out_is_found = e != NULL || zone_rule_parse(text, &out->rule);
    return NULL;
}

uint64_t zone_digest(const struct zone *z)
{
    return z->file != NULL ? z->file->digest : 0;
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
        return *zone_rule_at(&z->rule, unix_s);
    }
    int i = change_at(f, unix_s);
    if (i == f->nchanges - 1 && f->has_rule) {
        return *zone_rule_at(&f->rule, unix_s);
    }
    return f->spans[i < 0 ? 0 : f->span[i]];
}

bool zone_next_change(const struct zone *z, int64_t unix_s, int64_t *out)
{
    const struct zone_file *f = z->file;
    if (f == NULL) {
        return zone_rule_next(&z->rule, unix_s, out);
    }
    int i = change_at(f, unix_s) + 1;
    if (i < f->nchanges) {
        *out = f->at[i];
        return true;
    }
    return f->has_rule && zone_rule_next(&f->rule, unix_s, out);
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
    if (found == NULL && f != NULL && f->has_rule) {
        const struct zone_span *s = &f->rule.standard;
        s = strcasecmp(s->abbreviation, abbreviation) == 0 ? s : &f->rule.dst;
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
