/*
 * A zone set is one version of the time zone database. Its packed form lies in the metadata.
 *
 * A set never changes and is never freed, so any thread may use it. A process has one for each version
 * that its cluster has had since the process started. A NULL set means the node's newest.
 */
#ifndef BASE_ZONE_SET_H
#define BASE_ZONE_SET_H

#include "base/buf.h"
#include "base/zone.h"

enum { ZONE_SET_BYTES_MAX = 512 << 10 }; /* Version 2026f takes about a sixth of it. */

/* ---- the packed form ---- */

/* Packs a zoneinfo folder. Its tzdata.zi gives the version and the names. A name that has no file is left out. */
struct status *zone_set_pack(const char *folder, struct buf *out) STATUS_MUST_CHECK;
/* It is never 0, and it differs between versions. */
uint64_t zone_set_id_of(struct slice packed);
/* Checks all of the bytes, and that they have each name of `former`, unless that is NULL. It keeps nothing. */
struct status *zone_set_check(struct slice packed, const struct zone_set *former,
                              char out_version[ZONE_VERSION_MAX]) STATUS_MUST_CHECK;
/* Whether the first is a later release of tzdata. */
bool zone_version_is_newer(const char *version, const char *than);

/* ---- sets ---- */

/* Decodes the bytes, unless the process has done so before. If they are damaged, lookups in the set fail. */
const struct zone_set *zone_set_open(struct slice packed);
/* NULL if the process has not opened it. The id 0 is that of the host's set. */
const struct zone_set *zone_set_with_id(uint64_t id);
uint64_t zone_set_id(const struct zone_set *set);
/* Such as "2026f". It is empty for the host's set. */
const char *zone_set_version(const struct zone_set *set);
/* A hash of all names and their rules, but not of the version. It is 0 for the host's set. */
uint64_t zone_set_digest(const struct zone_set *set);
/* The names in order, and NULL after the last. */
struct status *zone_set_name_at(const struct zone_set *set, size_t i,
                                const char **out) STATUS_MUST_CHECK;
/* It is the host's set until this is called. */
void zone_set_make_newest(const struct zone_set *set);

/* ---- the host's tzdata ---- */

/* A cluster uses it until it has a rule set. The files are read at the first lookup. */
const struct zone_set *zone_set_host(void);
/* Names the bytes that stand in for a host without tzdata. Call it before any thread starts. */
void zone_host_set_fallback(struct slice packed);
/* TZDIR, or else the system's folder. */
const char *zone_host_folder(void);
/* It is empty if the host has none. This reads a file. */
void zone_host_version(char out[ZONE_VERSION_MAX]);

#endif
