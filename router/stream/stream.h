/*
 * The stream of a slot: a cursor over the committed transactions of its database, decoded, in the
 * order of their commits. The events come in this form:
 *
 *   ( BEGIN ( INSERT | UPDATE | DELETE | TRUNCATE | MESSAGE | WAITING )* COMMIT
 *   | MESSAGE that is not transactional | PROGRESS | WAITING )*
 *
 * 1. A stream has every logged transaction from its start on, whole, or it fails. It has no gap.
 * 2. A transaction has the same events with the same LSNs each time, on any router. The LSNs of
 *    its BEGIN and COMMIT are the same in all slots, and those of its changes in all of one slice.
 * 3. When an event has the LSN P, every transaction that commits below P has been delivered, but for
 *    the one that the event belongs to. So a consumer may be told the LSN of the event that it is sent,
 *    and nothing higher (N3).
 *
 * The stream knows nothing of publications: it has all logged tables, and may have transactions of
 * which a printer wants nothing.
 */
#ifndef ROUTER_STREAM_STREAM_H
#define ROUTER_STREAM_STREAM_H

#include "metadata/catalog.h"
#include "slots.h"
#include "sql/datum.h"

struct stream;

enum stream_event_kind {
    STREAM_BEGIN,
    STREAM_INSERT,
    STREAM_UPDATE,
    STREAM_DELETE,
    STREAM_TRUNCATE,
    STREAM_MESSAGE,
    STREAM_COMMIT,
    STREAM_PROGRESS, /* between transactions, after each tick: all below `lsn` has been delivered */
    STREAM_WAITING,  /* nothing has come for a second; `lsn` is that of the last event */
};

struct stream_txn {
    uint64_t begin_lsn, commit_lsn, end_lsn; /* end_lsn is commit_lsn + 1 */
    uint32_t xid;
    int64_t commit_us; /* since 2000-01-01, as a timestamptz */
    bool is_applied;   /* a subscription has written it */
    /* The catalog of the present event: types, schemas, publications, the parents of partitions. */
    struct catalog *catalog;
    bool lacks_order; /* at its COMMIT: see handover_has_given_up() */
};

struct stream_event {
    enum stream_event_kind kind;
    uint64_t lsn;                 /* of a COMMIT: txn->end_lsn */
    const struct stream_txn *txn; /* NULL outside a transaction */

    /* INSERT, UPDATE and DELETE. The descriptor is the one that the row was written with; its version is
     * a number that the stream gives to no other descriptor. The rows have a datum for each of its columns, by
     * ordinal; dropped and virtual ones are NULL. An old row is whole. DELETE always has one, UPDATE
     * where the replica identity or a unique index needs it. */
    const Sherd__V1__TableDesc *table;
    const struct datum *old_row, *new_row;

    /* TRUNCATE: the tables of one statement. */
    const Sherd__V1__TableDesc *const *tables;
    int table_count;
    bool is_cascade, restarts_identity;

    /* MESSAGE. */
    const char *prefix;
    struct slice content;
    bool is_transactional;
};

struct stream_options {
    uint64_t start; /* the stream starts at the higher of this and the confirmed position */
    /* Only the rows whose primary key hashes to part `slice` (from 0) of `slices`; 0 slices: all.
     * Every slice gets a TRUNCATE, and the first gets the messages. */
    uint32_t slice, slices;
    bool skips_applied; /* origin 'none' */
    /* Not 0: the first PROGRESS follows exactly the commits up to this timestamp, which the oracle has
     * passed. */
    uint64_t first_tick;
};

struct meta_client;
/* A transaction without changes and without a catalog, all of whose LSNs are this one. */
struct stream_txn stream_txn_at(struct meta_client *meta, uint64_t lsn);

/* Reads the value of the option `slice`, 'i/n' with i from 1 to n, into the options. */
struct status *stream_parse_slice(const char *text,
                                  struct stream_options *options) STATUS_MUST_CHECK;

/* It does not park. The slot must stay held until the stream is closed. */
struct stream *stream_open(struct slot *slot, const struct stream_options *options);
void stream_close(struct stream *stream); /* NULL is fine; it does not park */
/* The true start (N6). */
uint64_t stream_start(const struct stream *stream);

/* The event and all that it points to are valid until the next call, but `txn` and the descriptors
 * until the call after its COMMIT. It returns every second, or every few seconds while a shard is slow.
 * Node loss and elections only delay it. After an error (55000: the slot is lost) the stream can only be closed. */
struct status *stream_next(struct fiber *f, struct stream *stream,
                           const struct stream_event **out) STATUS_MUST_CHECK;

#endif
