/* See replay_cursors.h. */
#include "replay_cursors.h"

#include <string.h>

/* ---- while the client reads ---- */

/* The portal's newest step ends where the client stands. */
static void note_position(const struct portal *p)
{
    if (p->step != NULL) {
        p->step->rows = p->read;
        p->step->result = p->run.told.digest;
    }
}

void replay_cursor_opens(struct session *s, struct portal *p)
{
    struct replay *r = &s->replay;
    struct replay_cursor *cursor = ARENA_NEW(r->arena, struct replay_cursor);
    cursor->next = r->cursors;
    cursor->name = arena_strdup(r->arena, p->name);
    cursor->declared = p->declared != NULL ? arena_strdup(r->arena, p->declared) : NULL;
    cursor->is_cursor = p->is_cursor;
    cursor->portal = p;
    r->cursors = cursor;
    p->step->cursor = cursor;
}

void replay_cursor_moves(struct session *s, struct portal *p)
{
    if (p->step == NULL || s->inner.depth > 0) {
        return;
    }
    note_position(p);
    p->step = replay_fetch(s, p->step);
}

void replay_cursor_closes(struct session *s, struct portal *p)
{
    for (struct replay_cursor **at = &s->replay.cursors; *at != NULL; at = &(*at)->next) {
        struct replay_cursor *cursor = *at;
        if (cursor->portal == p) {
            note_position(p);
            cursor->portal = NULL;
            cursor->closed_after = s->replay.last;
            *at = cursor->next;
            return;
        }
    }
}

/* ---- in a replay ---- */

static void add_portal(struct session *s, struct portal *p)
{
    HASH_ADD_KEYPTR(hh, s->portals, p->name, strlen(p->name), p);
}

void replay_cursors_begin(struct session *s, struct arena *a, struct replayed_portals *out)
{
    *out = (struct replayed_portals){
        .all = ARENA_ARRAY(a, struct portal *, HASH_COUNT(s->portals) + 1),
        .newest = s->portal_serial};
    for (struct portal *p = s->portals; p != NULL; p = p->hh.next) {
        note_position(p);
        out->all[out->count++] = p;
    }
    HASH_CLEAR(hh, s->portals);
    for (size_t i = 0; i < out->count; i++) {
        if (out->all[i]->is_held) {
            add_portal(s, out->all[i]);
        }
    }
}

void replay_cursors_end(struct session *s, struct replayed_portals *portals)
{
    portals_rollback_to(s, portals->newest);
    HASH_CLEAR(hh, s->portals);
    for (size_t i = 0; i < portals->count; i++) {
        struct portal *p = portals->all[i];
        add_portal(s, p);
        if (p->step != NULL) { /* A replay that met a conflict has left it somewhere else. */
            p->read = p->step->rows;
            p->run.told.digest = p->step->result;
        }
    }
}

static struct portal *portal_for(struct session *s, const struct replay_step *x)
{
    const struct replay_cursor *cursor = x->cursor;
    if (cursor->portal != NULL && cursor->portal->step != NULL) {
        add_portal(s, cursor->portal);
        return cursor->portal;
    }
    struct portal *p = portal_declare(s, slice_str(cursor->name), plan_ref(x->plan), x->params);
    p->declared = cursor->declared;
    p->is_cursor = cursor->is_cursor;
    p->now_us = x->now_us;
    p->is_checked = true;
    p->is_in_pieces = true;
    p->run.told.is_kept = true;
    return p;
}

struct status *replay_cursors_step(struct fiber *f, struct session *s,
                                   struct replayed_portals *portals, struct replay_step *x)
{
    struct replay_cursor *cursor = x->cursor;
    if (x->kind == REPLAY_PLAN) {
        cursor->replayed = portal_for(s, x);
        cursor->next_replayed = portals->open;
        portals->open = cursor;
    }
    return portal_read_again(f, cursor->replayed, x);
}

void replay_cursors_after(struct session *s, struct replayed_portals *portals,
                          const struct replay_step *x)
{
    for (struct replay_cursor **at = &portals->open; *at != NULL;) {
        struct replay_cursor *cursor = *at;
        if (cursor->closed_after == x) {
            portal_free(s, cursor->replayed);
            *at = cursor->next_replayed;
        } else {
            at = &cursor->next_replayed;
        }
    }
}
