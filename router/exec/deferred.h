/*
 * Constraints that are not judged when a row is written: deferrable foreign keys, UNIQUE and
 * PRIMARY KEY.
 *
 * A transaction keeps the keys that are still to be judged, each once, and what SET CONSTRAINTS has
 * said. A check asks what is there now, not what was done: is there a row that refers to the key,
 * and none that has it? Do two rows have it? So it does not matter how often a key is judged, nor
 * what became of the rows that brought it here, and after ROLLBACK TO what was judged since the
 * savepoint is judged again. What is asked is locked or recorded, and holds at the commit.
 *
 *   at the end of a statement   deferrable keys that are IMMEDIATE now
 *   SET CONSTRAINTS             what became IMMEDIATE
 *   before the commit           all
 *
 * A deferrable UNIQUE is stored like an index that is not unique, so that two rows may share a key
 * for a while. A deferrable foreign key that is IMMEDIATE now is judged like every other.
 *
 * A statement that is alone in its transaction and has no cascades has nothing to wait for: its
 * foreign keys are judged with it.
 */
#ifndef ROUTER_EXEC_DEFERRED_H
#define ROUTER_EXEC_DEFERRED_H

#include "router/plan.h"

#include "sherd/v1/catalog.pb-c.h"

struct writer;
struct foreign_key;
struct deferred_check;

struct deferred_mode {   /* of SET CONSTRAINTS */
    uint32_t constraint; /* its oid; 0 = ALL */
    bool is_deferred;
};

struct deferred { /* of a transaction; all zero: nothing */
    struct arena *arena;
    struct deferred_check *checks;
    int n, cap;
    uint64_t judgements; /* counts the calls of deferred_judge() */
    int statement_from; /* the first of the statement under way */
    struct deferred_mode *modes;
    int nmodes, modes_cap;
    void *seen; /* keys to their place in checks */
};

struct deferred_mark { /* of a savepoint */
    int checks, modes;
    uint64_t judgements;
};

void deferred_clear(struct deferred *q);
struct deferred_mark deferred_mark(const struct deferred *q);
void deferred_return(struct deferred *q, struct deferred_mark m);
void deferred_set(struct deferred *q, struct deferred_mode m);
/* Something about rows of the table is still to be judged. */
bool deferred_has(const struct deferred *q, uint32_t table_id);

enum deferred_when { JUDGE_STATEMENT, JUDGE_SET, JUDGE_COMMIT };
/* 23503, 23505. MOVED: with a newer catalog in x->env once more. */
struct status *deferred_judge(struct fiber *f, struct exec *x,
                              enum deferred_when when) STATUS_MUST_CHECK;
/* Checks the table's deferred unique and exclusion keys early. Those that hold are no longer
 * pending; a violated one stays pending and is no error yet. */
struct status *deferred_settle_keys(struct fiber *f, struct exec *x,
                                    uint32_t table_id) STATUS_MUST_CHECK;

/* ---- for exec/ ---- */

/* The statement's own checks leave it out. */
bool deferred_is_later(const struct writer *w, const Sherd__V1__ConstraintDesc *c);
/* A row of the child refers with a key; the key of a row of the parent is gone. */
struct status *deferred_reference(struct writer *w, const struct foreign_key *fk,
                                  const struct datum *child) STATUS_MUST_CHECK;
struct status *deferred_referred(struct writer *w, const struct foreign_key *fk,
                                 const struct datum *parent) STATUS_MUST_CHECK;
/* A row has come into a deferrable unique index. */
struct status *deferred_unique(struct writer *w, const Sherd__V1__IndexDesc *ix,
                               const struct datum *row) STATUS_MUST_CHECK;
/* The row gives up its key in the index. If that is a deferrable one, the check of another
 * transaction that takes the key waits for this one. */
struct status *deferred_removed(struct writer *w, const Sherd__V1__IndexDesc *ix,
                                const struct datum *row) STATUS_MUST_CHECK;

#endif
