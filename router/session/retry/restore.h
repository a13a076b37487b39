/*
 * Session state that no rollback undoes, but that a second run has to find as the first one did:
 * currval() and lastval(), the generator of random(), whether a custom setting exists, and the
 * like. declared_state.h lists all state of a session.
 *
 * A *restore point* is set where a second run would begin: each attempt has one, and so has a
 * transaction that may be replayed. Small values are copied into it. Sequences and settings are
 * added when they first change, so a point costs nothing for those that its statement leaves alone.
 */
#ifndef ROUTER_SESSION_RETRY_RESTORE_H
#define ROUTER_SESSION_RETRY_RESTORE_H

#include "base/buf.h"
#include "sql/random.h"

struct session;
struct session_setting;

struct restore_point {
    uint64_t serial;    /* Points are numbered in the order in which they are set. */
    struct buf changes; /* what sequences and settings were before their first change */
    struct sql_random random;
    uint64_t last_sequence, stamp_seed;
    uint32_t unnamed_cursors, temp_schema;
    int advisory; /* the number of advisory locks of the transaction */
    bool has_txn_number;
};

/* The point must be zeroed or have been set before. */
void restore_point_set(struct session *s, struct restore_point *point);
/* The point stays valid. */
void restore_point_return(struct session *s, const struct restore_point *point);
void restore_point_deinit(struct restore_point *point);

/* The setting did not exist until now. */
void restore_note_setting(struct session *s, struct session_setting *setting);

/* Returns false if currval() of the sequence is not defined. */
bool currval_get(struct session *s, uint64_t sequence, int64_t *out);
/* With is_drawn, lastval() follows this sequence from now on. */
void currval_set(struct session *s, uint64_t sequence, int64_t value, bool is_drawn);
/* For values that another node has drawn for the session (forward/carried.h). The last function says
 * once whether currval() is such a value. */
void currval_import(struct session *s, uint64_t sequence, int64_t value);
void currval_mark_foreign(struct session *s, uint64_t sequence);
bool currval_take_foreign(struct session *s, uint64_t sequence, int64_t *out);
/* Whether the client's running statement has changed currval() of the sequence. */
bool currval_is_recent(const struct session *s, uint64_t sequence);
/* DISCARD SEQUENCES. */
void currval_forget_all(struct session *s);

#endif
