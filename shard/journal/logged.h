/*
 * The logged writes of a workspace (J1, J2, J4). They are kept apart from its values, in the order in
 * which they were made, because the journal has every change and not only the last one of each row.
 * When they outgrow their share of memory, they go to the store as chunks, which nobody reads until
 * a record names them.
 *
 * All functions accept a workspace without logged writes, and do nothing then.
 */
#ifndef SHARD_JOURNAL_LOGGED_H
#define SHARD_JOURNAL_LOGGED_H

#include "journal.h"

struct logged {              /* work.logged */
    struct list link;        /* journal.members */
    struct journal *journal; /* NULL once the part is gone */
    struct work *work;
    struct journal_owner owner;
    uint32_t origin;

    struct { /* the write request that is under way */
        bool is_logged, keeps_old;
        uint32_t table_id, key_head;
        uint64_t table_version, seq;
    } request;
    uint64_t command, command_seq; /* the newest command, and its first request */

    struct buf changes; /* those in memory, encoded */
    struct logged_change {
        size_t offset;
        uint64_t seq;
    } *items;
    size_t count, cap;

    uint64_t spilled;     /* changes in chunks, undone ones included */
    uint64_t spilled_seq; /* the highest among those that are not undone */
    uint64_t era;
    struct undos undone;

    uint64_t room;     /* N1: the count that its commit timestamp was drawn with */
    bool is_refused;   /* K2: by the journal's floor */
    struct buf record; /* from logged_seal() on; empty: nothing stands */
    size_t head_len;   /* of the record, without its changes */
    bool has_chunks;   /* as the record says */
};

/* ---- while a write request holds work.busy ---- */

/* Before its first write. It opens the journal, and logs the request's note. */
struct status *logged_begin(struct fiber *f, struct work *w, const Sherd__V1__WriteRequest *req,
                            uint64_t seq) STATUS_MUST_CHECK;
/* Before a row is written under its lock, if the request is logged. It may park for a base row. */
struct status *logged_row(struct fiber *f, struct work *w, const struct lock_hold *h,
                          enum work_kind kind, struct slice row, bool keeps_old) STATUS_MUST_CHECK;
/* After a row has gone straight into a piece (B2). */
void logged_new_row(struct work *w, struct slice key, struct slice row);
/* After some of these. It may park. After an error the workspace is gone. */
struct status *logged_relieve(struct fiber *f, struct work *w) STATUS_MUST_CHECK;
void logged_undo(struct work *w, uint64_t to_seq);

/* ---- the commit ---- */

/* N1: there are at most so many. */
static inline uint64_t logged_count(const struct work *w)
{
    return w->logged != NULL ? w->logged->spilled + w->logged->count : 0;
}
/* N1: its commit timestamp has been drawn with this count. False: that is too little. */
bool logged_set_room(struct work *w, uint64_t count);
/* K1: whether it may commit at this timestamp. */
bool logged_may_commit(struct work *w, uint64_t commit);
/* Makes the record, and adds the chunks that it still needs to the entry that prepares or commits. */
void logged_seal(struct work *w, struct buf *entry);
/* Adds the record to the entry that writes the versions. */
void logged_put_record(const struct work *w, uint64_t commit, struct buf *entry);
/* F7: takes that back. */
void logged_delete_record(const struct work *w, uint64_t commit, struct buf *entry);

static inline bool logged_has_record(const struct work *w)
{
    return w->logged != NULL && w->logged->record.len != 0;
}
/* The end of a PREPARED record of a workspace that has a record: database u32 | record bytes.
 * The changes are left out if the store has the record already (P7). */
void logged_encode(const struct work *w, bool is_stored, struct buf *out);
struct status *logged_decode(struct work *w, struct reader *r) STATUS_MUST_CHECK;

void logged_free(struct work *w);

#endif
