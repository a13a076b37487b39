/*
 * The read set of a transaction's overlays: the descriptors, names and searches that were looked up, whether or
 * not they found anything. Each read remembers the committed catalog that lay under the overlay, so it can be
 * repeated in a later one. router/schema/read_set.h says what that is for.
 *
 * Only tables, types, routines, sequences, schemas and lists of privileges count. Lookups that span unrelated
 * objects are left out: passes over a whole kind or database, and mentions that stand for no single object.
 * A search by name counts only for the schemas that were looked up by their names.
 *
 * A statement that searches for CATALOG_MENTIONS_BY_NAME goes on to examine descriptors that may be unrelated to it.
 * So its later lookups by id are left out too. The real dependents are covered by the searches that find them.
 *
 * Thread rule: the loop of the transaction.
 */
#ifndef METADATA_CATALOG_READS_H
#define METADATA_CATALOG_READS_H

#include "metadata/catalog.h"

struct fiber;

/* Lets `overlay`, which lies over `base`, continue the read set of `previous`, or begin one if that is NULL. */
void catalog_reads_continue(struct catalog *overlay, const struct catalog *previous,
                            struct catalog *base);
/* Lookups are recorded only while this is on. Returns whether it was. Both accept any catalog. */
bool catalog_reads_record(const struct catalog *overlay, bool is_on);
bool catalog_reads_are_recorded(const struct catalog *overlay);

/* A read is *open* until it gets a mark. The marks must not decrease. */
void catalog_reads_close(const struct catalog *overlay, int mark);
/* Forgets the open reads, and those with a higher mark. */
void catalog_reads_forget(const struct catalog *overlay, int mark);

/* The committed catalog of the oldest read, or else the one under the overlay. */
const struct catalog *catalog_reads_first_base(const struct catalog *overlay);

enum read_verdict {
    READ_HOLDS,
    READ_IS_SETTLED, /* It holds, and need not be checked again. */
    READ_IS_STALE,
};

struct read_check {
    const struct catalog *now; /* the committed catalog in which the reads are repeated */
    bool only_open;
    bool
        ignores_names; /* A lookup by name counts only as a read of the descriptor that it has found. */
    /* Judges two states of one descriptor, which may be the same. Either may be NULL, but not both.
     * `is_hit` tells that a search has found it. */
    enum read_verdict (*judge)(void *ctx, const ProtobufCMessage *was, const ProtobufCMessage *is,
                               bool is_hit);
    void *ctx;
};

/* *out_holds is false if a read has another result now. It may let other fibers run. */
struct status *catalog_reads_check(struct fiber *f, const struct catalog *overlay,
                                   const struct read_check *check,
                                   bool *out_holds) STATUS_MUST_CHECK;
/* The name of the descriptor for which a check has last failed, or NULL. It is empty for a list of privileges. */
const char *catalog_reads_culprit(const struct catalog *overlay);
/* Sets it, for a check of the caller's own. */
void catalog_reads_blame(const struct catalog *overlay, const char *name);

/* ---- for metadata/id_conditions.h ---- */

/* Each of these appends ids with buf_put_u64(). If a write can change the result of a read, they share an id.
 * No object has such an id. */
void catalog_reads_ids(const struct catalog *overlay, struct buf *out);
/* For replacing the key of `now` by `value`, or deleting it if that is NULL. */
void catalog_write_ids(const struct catalog *now, struct slice key, const struct slice *value,
                       struct buf *out);
/* For a change that is too large to list. A descriptor with CATALOG_MENTIONS_BY_NAME has this id too. */
void catalog_write_ids_of_all(struct buf *out);

#endif
