/*
 * The cluster version: which new forms may be written and sent by now.
 *
 * A cluster is upgraded node by node, and until the operator says `sherd upgrade finish` any node
 * may go back to the release before. That works only while nothing is on a disk or on its way that
 * the older binary cannot read. So one number for the whole cluster says how far all binaries are:
 * `setting/cluster_version` in the metadata. Nodes follow it by their watch; a new cluster begins at the
 * newest. It never falls. A rolling upgrade starts only from the previous release, and older data is
 * migrated after a full stop (server/migrations/README.md).
 *
 * A new form is whatever an older binary would misread, refuse or drop: a record or an entry of the
 * log, a key or a kind of job in the metadata, an item of an envelope, a value of an enum, a field
 * without which a message means something else. (A protobuf field that may be ignored is none.)
 *
 * To bring one:
 *   1. Add a row to VERSION_FEATURES.
 *   2. Read the form from now on, whatever the version is.
 *   3. Where it is written, ask at that moment:
 *          if (version_has(meta_version(r->meta), FEATURE_ARRAYS_OF_ARRAYS)) { new } else { old }
 *      Where there is no old form, refuse:
 *          TRY(version_need(meta_version(r->meta), FEATURE_ARRAYS_OF_ARRAYS));
 *   4. Test both: a fresh struct version is a cluster whose upgrade is not finished.
 *
 * When a release is out, raise VERSION_FROM and VERSION_TO by one, and name it in VERSION_PREVIOUS_RELEASE.
 * The build then fails until its rows are deleted, and with them each gate and the old path behind it.
 *
 * What can be relied on: nobody writes the form before every binary reads it. What cannot: that all
 * nodes say yes at the same moment. A node may get new forms while its own answer is still no, and
 * may have written an old one just before.
 *
 * Who has it: meta_version(client), rpc_node_version(node): one struct a node, of its loop.
 */
#ifndef BASE_VERSION_H
#define BASE_VERSION_H

#include "base/slice.h"
#include "base/status.h"

/* The cluster versions at which this binary can serve. */
#define VERSION_FROM 12u
#define VERSION_TO 13u
#define VERSION_PREVIOUS_RELEASE "1.0.0-rc.1"

/* name, version that brings it, what a user knows it by ("... needs cluster version 13") */
#define VERSION_FEATURES(X)                                                                        \
    X(COLLATED_PATTERNS, 13, "ILIKE with ANY or ALL under this collation")                         \
    X(PENDING_MOVES, 13, "recording moves of rows and key changes in their tables")                \
    X(ROLE_IDS, 13, "referring to a role by its id")                                               \
    X(CLEARED_FIELDS, 13, "removing a dropped field from stored values")                           \
    X(CATALOG_SNAPSHOTS, 13, "reading the catalog as of a snapshot")                               \
    X(RULE_SETS, 13, "time zones and mathematics that do not depend on the host")                  \
    X(CID, 13, "the type cid")                                                                     \
    X(ROW_TYPE_RIGHTS, 13, "a privilege on the row type of a table")

enum version_feature {
#define X(name, version, text) FEATURE_##name,
    VERSION_FEATURES(X)
#undef X
        FEATURE_COUNT
};

struct version {
    uint32_t now;      /* the cluster's, as far as this node knows */
    uint32_t from, to; /* what this node knows; another range only in tests */
};

void version_init(struct version *v);
/* The cluster is at `now`. A lower number than before changes nothing. */
void version_learn(struct version *v, uint32_t now);
/* The value of setting/cluster_version; 0 when it is no number. */
uint32_t version_parse(struct slice text);

uint32_t version_of(enum version_feature f);
static inline bool version_has(const struct version *v, enum version_feature f)
{
    return v->now >= version_of(f);
}
/* 0A000 when the cluster is not there yet, with what to do. */
struct status *version_need(const struct version *v, enum version_feature f) STATUS_MUST_CHECK;

#endif
