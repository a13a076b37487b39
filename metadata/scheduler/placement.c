/* See metadata/placement.h. */
#include "metadata/placement.h"

#include "base/scoped.h"

#include <stdlib.h>
#include <string.h>

enum { REGIONS_MAX = 32, REGION_BYTES_MAX = 63 };

/* ---- lists of regions ---- */

static struct slice trimmed(const char *start, size_t len)
{
    while (len > 0 && start[0] == ' ') {
        start++;
        len--;
    }
    while (len > 0 && start[len - 1] == ' ') {
        len--;
    }
    return slice_make(start, len);
}

/* Returns the next item of a list, and moves *io_list behind its comma, or to NULL after the last. */
static struct slice next_item(const char **io_list)
{
    const char *start = *io_list;
    size_t len = strcspn(start, ",");
    *io_list = start[len] == ',' ? start + len + 1 : NULL;
    return trimmed(start, len);
}

static bool has_regions(const struct placement_rule *r)
{
    return r->regions != NULL && r->regions[0] != '\0';
}

static bool allows_region(const struct placement_rule *r, struct slice region)
{
    if (!has_regions(r)) {
        return true;
    }
    for (const char *rest = r->regions; rest != NULL;) {
        if (slice_eq(next_item(&rest), region)) {
            return true;
        }
    }
    return false;
}

struct slice placement_region_of(const char *locality)
{
    size_t len = strcspn(locality, ",");
    const char *equals = memchr(locality, '=', len);
    size_t skipped = equals != NULL ? (size_t)(equals - locality) + 1 : 0;
    return trimmed(locality + skipped, len - skipped);
}

bool placement_allows_replica(const struct placement_rule *r, const char *locality)
{
    return allows_region(r, placement_region_of(locality));
}

bool placement_allows_leader(const struct placement_rule *r, const char *locality)
{
    return placement_has_leader_region(r)
               ? slice_eq(placement_region_of(locality), slice_str(r->leader_region))
               : placement_allows_replica(r, locality);
}

bool placement_has_few_regions(const struct placement_rule *r)
{
    return has_regions(r) && strchr(r->regions, ',') == strrchr(r->regions, ',');
}

/* ---- values ---- */

bool placement_is_option(const char *name)
{
    return strcmp(name, "replicas") == 0 || strcmp(name, "regions") == 0 ||
           strcmp(name, "leader_region") == 0;
}

static struct status *bad_value(const char *name, const char *value, const char *hint)
{
    return status_hint(
        status_sql(INVALID, "22023", "invalid value for parameter \"%s\": \"%s\"", name, value),
        "%s", hint);
}

struct status *placement_option_value(struct arena *a, const char *name, const char *value,
                                      const char **out)
{
    if (strcmp(name, "replicas") == 0) {
        if (strlen(value) != 1 || strchr("357", value[0]) == NULL) {
            return bad_value(name, value, "A shard can have 3, 5 or 7 replicas.");
        }
        *out = value;
        return NULL;
    }
    bool is_list = strcmp(name, "regions") == 0;
    struct slice regions[REGIONS_MAX] = {0};
    size_t count = 0;
    for (const char *rest = value[0] != '\0' ? value : NULL; rest != NULL; count++) {
        struct slice region = next_item(&rest);
        if (count == (is_list ? REGIONS_MAX : 1)) {
            return bad_value(name, value,
                             is_list ? "Name at most 32 regions." : "Name one region.");
        }
        if (region.len == 0 || region.len > REGION_BYTES_MAX ||
            memchr(region.data, '=', region.len) != NULL) {
            return bad_value(name, value,
                             "A region is the value of the first level of node.locality, such as "
                             "eu in region=eu,zone=b. Commas separate regions.");
        }
        regions[count] = region;
    }
    qsort(regions, count, sizeof(regions[0]), compare_slice);
    SCOPED_BUF(text);
    for (size_t i = 0; i < count; i++) {
        if (i == 0 || !slice_eq(regions[i], regions[i - 1])) {
            buf_printf(&text, "%s%.*s", i > 0 ? "," : "", (int)regions[i].len,
                       (const char *)regions[i].data);
        }
    }
    *out = count > 0 ? arena_strndup(a, text.data, text.len) : "";
    return NULL;
}

/* ---- reading rules ---- */

static const char *value_of(char *const *options, size_t count, const char *prefix,
                            const char *name)
{
    size_t prefix_len = strlen(prefix), len = prefix_len + strlen(name);
    for (size_t i = 0; i < count; i++) {
        if (strncmp(options[i], prefix, prefix_len) == 0 &&
            strncmp(options[i] + prefix_len, name, len - prefix_len) == 0 &&
            options[i][len] == '=') {
            return options[i] + len + 1;
        }
    }
    return NULL;
}

static struct placement_rule rule_among(char *const *options, size_t count, const char *prefix)
{
    const char *replicas = value_of(options, count, prefix, "replicas");
    bool is_valid = replicas != NULL && strlen(replicas) == 1 && strchr("357", replicas[0]) != NULL;
    return (struct placement_rule){is_valid ? (uint32_t)(replicas[0] - '0') : 0,
                                   value_of(options, count, prefix, "regions"),
                                   value_of(options, count, prefix, "leader_region")};
}

struct placement_rule placement_of_table(const Sherd__V1__TableDesc *t)
{
    return rule_among(t->options, t->n_options, "");
}

char **placement_as_options(struct arena *a, const struct placement_rule *r, size_t *out_count)
{
    char **options = ARENA_ARRAY(a, char *, 3);
    size_t count = 0;
    if (r->regions != NULL) {
        options[count++] = arena_printf(a, "regions=%s", r->regions);
    }
    if (r->replicas != 0) {
        options[count++] = arena_printf(a, "replicas=%u", r->replicas);
    }
    if (r->leader_region != NULL) {
        options[count++] = arena_printf(a, "leader_region=%s", r->leader_region);
    }
    *out_count = count;
    return options;
}

struct placement_rule placement_of_settings(const Sherd__V1__AccessDesc *settings)
{
    return settings != NULL
               ? rule_among(settings->settings, settings->n_settings, PLACEMENT_SETTING_PREFIX)
               : (struct placement_rule){0};
}

struct placement_rule placement_of_oracle(const Sherd__V1__AccessDesc *settings)
{
    struct placement_rule r = {0};
    if (settings != NULL) {
        r.leader_region =
            value_of(settings->settings, settings->n_settings, "", PLACEMENT_ORACLE_SETTING);
    }
    return r;
}

struct placement_rule placement_inherit(struct placement_rule own, struct placement_rule outer)
{
    if (own.leader_region == NULL && outer.leader_region != NULL &&
        allows_region(&own, slice_str(outer.leader_region))) {
        own.leader_region = outer.leader_region;
    }
    own.replicas = own.replicas != 0 ? own.replicas : outer.replicas;
    own.regions = own.regions != NULL ? own.regions : outer.regions;
    return own;
}

bool placement_is_set(const struct placement_rule *r)
{
    return r->replicas != 0 || r->regions != NULL || r->leader_region != NULL;
}

static bool same_text(const char *x, const char *y)
{
    return strcmp(x != NULL ? x : "", y != NULL ? y : "") == 0;
}

bool placement_equal(const struct placement_rule *x, const struct placement_rule *y)
{
    return x->replicas == y->replicas && same_text(x->regions, y->regions) &&
           same_text(x->leader_region, y->leader_region);
}

/* ---- judging ---- */

static const char *missing_region(struct arena *a, const char *list, const char *const *localities,
                                  size_t count)
{
    for (const char *rest = list != NULL && list[0] != '\0' ? list : NULL; rest != NULL;) {
        struct slice region = next_item(&rest);
        size_t i = 0;
        while (i < count && !slice_eq(placement_region_of(localities[i]), region)) {
            i++;
        }
        if (i == count) {
            return arena_printf(a, "region \"%.*s\" has no node that can hold a replica",
                                (int)region.len, (const char *)region.data);
        }
    }
    return NULL;
}

const char *placement_obstacle(struct arena *a, const struct placement_rule *r,
                               uint32_t default_replicas, const char *const *localities,
                               size_t count)
{
    if (placement_has_leader_region(r) && !allows_region(r, slice_str(r->leader_region))) {
        return arena_printf(a, "the leader region \"%s\" is not among the regions \"%s\"",
                            r->leader_region, r->regions);
    }
    const char *missing = missing_region(a, r->regions, localities, count);
    missing = missing != NULL ? missing : missing_region(a, r->leader_region, localities, count);
    if (missing != NULL) {
        return missing;
    }
    size_t allowed = 0;
    for (size_t i = 0; i < count; i++) {
        allowed += placement_allows_replica(r, localities[i]);
    }
    uint32_t wanted = r->replicas != 0 ? r->replicas : default_replicas;
    if (allowed >= wanted || (r->replicas == 0 && allowed == count)) {
        return NULL;
    }
    return has_regions(r)
               ? arena_printf(a, "%u replicas need %u nodes in the regions \"%s\", which have %zu",
                              wanted, wanted, r->regions, allowed)
               : arena_printf(a, "%u replicas need %u nodes, and the cluster has %zu", wanted,
                              wanted, allowed);
}

static const char *region_shown(struct arena *a, const char *locality)
{
    struct slice region = placement_region_of(locality);
    return region.len > 0
               ? arena_printf(a, "region \"%.*s\"", (int)region.len, (const char *)region.data)
               : "a node without a region";
}

const char *placement_departure(struct arena *a, const struct placement_rule *r,
                                const struct placement_group *g)
{
    for (size_t i = 0; i < g->count; i++) {
        if (!placement_allows_replica(r, g->localities[i])) {
            return arena_printf(a, "has a replica in %s", region_shown(a, g->localities[i]));
        }
    }
    if (r->replicas != 0 && g->voters_up != r->replicas) {
        return arena_printf(a, "has %zu voting replicas up instead of %u", g->voters_up,
                            r->replicas);
    }
    if (!placement_has_leader_region(r)) {
        return NULL;
    }
    if (g->leader_locality == NULL) {
        return "has no known leader";
    }
    return placement_allows_leader(r, g->leader_locality)
               ? NULL
               : arena_printf(a, "is led from %s", region_shown(a, g->leader_locality));
}
