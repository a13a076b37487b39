/*
 * Where a session stands in its transaction: one table says what follows from what, one function
 * moves.
 *
 *    +--> IDLE --a statement--> ONE, QUERY, PIPE --BEGIN--> BLOCK --an error--> FAILED
 *    |                                  |                   ^   |                 |  |
 *    +----------- their end ------------+-------------------|---+                 |  v
 *                                                           +----ROLLBACK TO------+ DOOMED
 *
 * QUERY and PIPE are one transaction of several statements without BEGIN; PostgreSQL calls only the
 * first a transaction block (SET LOCAL, VACUUM). DOOMED: the transaction was lost and could not be
 * run again as the client has seen it, so there is nothing that a savepoint could return to.
 */
#include "session_internal.h"

#include "base/check.h"

#define NO STATE_COUNT /* nobody may ask for it */

/* clang-format off */
static const uint8_t moves[STATE_COUNT][MOVE_COUNT] = {
    /*                 ONE        QUERY        PIPE        BEGIN        END         RETURN       ERROR         LOST */
    [STATE_IDLE]   = {STATE_ONE, STATE_QUERY, STATE_PIPE, STATE_BLOCK, STATE_IDLE, NO,          NO,           STATE_IDLE},
    [STATE_ONE]    = {STATE_ONE, STATE_QUERY, STATE_PIPE, STATE_BLOCK, STATE_IDLE, NO,          NO,           STATE_ONE},
    [STATE_QUERY]  = {NO,        STATE_QUERY, NO,         STATE_BLOCK, STATE_IDLE, NO,          NO,           STATE_QUERY},
    [STATE_PIPE]   = {STATE_ONE, STATE_QUERY, STATE_PIPE, STATE_BLOCK, STATE_IDLE, NO,          NO,           STATE_PIPE},
    [STATE_BLOCK]  = {NO,        NO,          NO,         NO,          STATE_IDLE, STATE_BLOCK, STATE_FAILED, STATE_DOOMED},
    [STATE_FAILED] = {NO,        NO,          NO,         NO,          STATE_IDLE, STATE_BLOCK, STATE_FAILED, STATE_DOOMED},
    [STATE_DOOMED] = {NO,        NO,          NO,         NO,          STATE_IDLE, NO,          STATE_DOOMED, STATE_DOOMED},
};
/* clang-format on */

static void check(const struct session *s)
{
    switch (s->state) {
    case STATE_IDLE:
        ASSERT(s->txn == NULL && s->schema == NULL);
        ASSERT(s->replay.count == 0 && s->savepoint_count == 0);
        break;
    case STATE_ONE:
        ASSERT(s->savepoint_count == 0);
        break;
    case STATE_FAILED: /* others get its locks, unless it can go on */
        ASSERT(s->txn == NULL || s->savepoint_count > 0);
        break;
    case STATE_DOOMED:
        ASSERT(s->txn == NULL);
        break;
    default:
        break;
    }
}

void session_move(struct session *s, enum session_move m)
{
    enum session_state to = moves[s->state][m];
    ASSERT_MSG(to != NO, "move %d in state %d", (int)m, (int)s->state);
    s->state = to;
    check(s);
}

void session_statement_comes(struct session *s, enum session_move m)
{
    s->statement_ns = loop_clock_ns(s->router->loop);
    if (session_in_block(s)) {
        return;
    }
    if (m == MOVE_ONE && s->txn != NULL) { /* something was done before, without Sync */
        m = MOVE_PIPE;
    }
    session_move(s, m);
}
