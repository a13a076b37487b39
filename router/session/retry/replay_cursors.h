/*
 * Cursors in a replay. A cursor, like any portal that is read in pieces, has one step that opens
 * it and one for each later run of fetches. A replay therefore moves it at the same places between
 * the other statements, and WHERE CURRENT OF finds it on the same row.
 *
 * A cursor that the client can still read is opened again in its own portal. For one that is
 * closed or has ended, the replay makes a temporary portal. While the replay runs, the session's
 * table of portals has only those that existed at the running step.
 */
#ifndef ROUTER_SESSION_RETRY_REPLAY_CURSORS_H
#define ROUTER_SESSION_RETRY_REPLAY_CURSORS_H

#include "session/session_internal.h"

struct replay_cursor {
    struct replay_cursor *next; /* in replay.cursors, until it is closed */
    const char *name, *declared;
    int64_t renewed_at;    /* the rows that it had returned when it last got a new snapshot */
    bool is_cursor;        /* as in struct portal */
    struct portal *portal; /* the client's; NULL once it is closed */
    const struct replay_step *closed_after; /* NULL until it is closed */
    struct portal *replayed;                /* in a replay, the portal that runs its steps */
    struct replay_cursor *next_replayed;
};

/* The portal's step has just been added, and opens it. */
void replay_cursor_opens(struct session *s, struct portal *p);
/* The portal is about to be read further: p->step becomes the step that this belongs to. */
void replay_cursor_moves(struct session *s, struct portal *p);
void replay_cursor_closes(struct session *s, struct portal *p);

struct replayed_portals {
    struct portal **all; /* the client's, in their order */
    size_t count;
    uint64_t newest;            /* the serial of the newest of them */
    struct replay_cursor *open; /* that the steps so far have opened and not closed */
};

/* Around all steps of one replay. */
void replay_cursors_begin(struct session *s, struct arena *a, struct replayed_portals *out);
void replay_cursors_end(struct session *s, struct replayed_portals *portals);
/* Runs a step that has a cursor, and leaves its digest in x->result. */
struct status *replay_cursors_step(struct fiber *f, struct session *s,
                                   struct replayed_portals *portals,
                                   struct replay_step *x) STATUS_MUST_CHECK;
/* Closes the cursors that were closed between this step and the next one. */
void replay_cursors_after(struct session *s, struct replayed_portals *portals,
                          const struct replay_step *x);

#endif
