/*
 * An account: the memory that is used on somebody's behalf, and how much that may be.
 *
 *     process (node.memory_mb)  >  session (sql.session_memory_mb)  >  statement  >  ...
 *
 * A fiber works for an account (fiber_set_account), and the children that it spawns by fan_spawn()
 * do too. An arena charges the account of the fiber that made it for as long as it lives, and an
 * account charges its parent: nobody passes accounts on by hand. Memory of mem.h, and arenas that
 * are made outside of such a fiber or in code for all (fiber_shared_begin), count for the process
 * alone and are never refused for its sake: who replicates or recovers does not stop for want of
 * memory that statements took.
 *
 * No allocation fails. What passes a limit is found by the next question, and there is one at every
 * arena_reserve() and wherever a batch is taken (op_next): it answers LIMIT 53200, the statement
 * unwinds as after any error, and its arenas pay back. So code that allocates by sizes from outside
 * asks first, by arena_reserve(); code that works through many rows without taking a batch asks
 * now and then, by account_check(). Who has taken twice the limit without a question has a defect.
 *
 * A struct buf is not charged, since buffers change hands freely, but its growth is compared with
 * the limits. A buffer that passes one still grows, and the fiber's next turn_share() or
 * stack_check() answers 53200. So a loop that lets others run is also bounded in memory. Code that
 * appends a large amount at once asks first, by account_check().
 *
 * An account that is over its limit is refused. Where only an account above it, or the process, is
 * over, those that use more than ACCOUNT_SMALL pay for it: a ROLLBACK or a point read goes on while
 * a large sort ends.
 *
 * Defects are charged too. An assertion that is violated while a fiber works for an account with
 * account_on_defect(), in code for clients (SHERD_CLIENT_CODE), ends that account's work instead of
 * the process: all its fibers are abandoned where they stand. They are never resumed, and nothing
 * of theirs is freed, since calls under way still write there. The process ends as ever when the
 * fiber is in code for all (fiber_shared_begin), when a fiber of the account holds a fmutex that it
 * took since it works for it, and at a second defect of the same account.
 *
 * Thread rule: an account and the arenas that charge it belong to one loop.
 */
#ifndef BASE_ACCOUNT_H
#define BASE_ACCOUNT_H

#include "base/status.h"

#include <stddef.h>

struct account;

#define ACCOUNT_SMALL ((size_t)1 << 20)

/* limit 0: only the accounts above limit it. It charges its parent (NULL: the process alone) and
 * keeps it alive; arenas keep theirs alive. The caller has one reference. */
struct account *account_create(struct account *parent, size_t limit);
struct account *account_ref(struct account *a);
void account_unref(struct account *a); /* NULL is fine */
/* Whether the caller's reference is the only one. The account may then pass to another loop. */
bool account_is_alone(const struct account *a);

/* Before it has children. fn is called on the stack of the fiber that failed, and must not park: it
 * spawns a fiber that cleans up. text: file, line, what was violated. */
void account_on_defect(struct account *a, void (*fn)(void *ctx, const char *text), void *ctx);
/* For a server, at start. Without it every defect ends the process: tests and simulations are there
 * to find them. */
void account_survive_defects(void);

size_t account_used(const struct account *a); /* its children included */
/* For memory that is no arena's: a buffer, a cache entry. Negative: it was freed. */
void account_charge(struct account *a, ptrdiff_t bytes); /* NULL is fine */

/* LIMIT 53200 when `more` bytes would pass the limit of this account, of one above it or of the
 * process. With more = 0: whether a limit has been passed. An account of NULL has none. */
struct status *account_check(const struct account *a, size_t more) STATUS_MUST_CHECK;

/* The account of the running fiber; NULL when there is none. */
struct account *account_current(void);

#endif
