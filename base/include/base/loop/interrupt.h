/*
 * Points of interruption: the places where work for a session can be told to stop. They are
 * fiber_check(), which every wait and every yield calls, and account_check(), which every
 * allocation that may be refused calls.
 *
 * A test can force an interruption at the n-th point, and so visit them all in turn. Work that must
 * not fail is protected by fiber_mask() and account_waive().
 *
 * Both apply to an *owner*, an account with account_on_defect(), and to all accounts below it.
 */
#ifndef BASE_LOOP_INTERRUPT_H
#define BASE_LOOP_INTERRUPT_H

#include <stdbool.h>
#include <stdint.h>

struct account;

enum interrupt_kind {
    INTERRUPT_CALL,    /* At a fiber_check(), on_point() is called. It may cancel a fiber. */
    INTERRUPT_TIMEOUT, /* From a fiber_check() on, all distant deadlines count as passed. */
    INTERRUPT_MEMORY,  /* One account_check() fails. */
};

/* A deadline is distant from here on. Those that the server sets for its own waits are nearer. */
#define INTERRUPT_DISTANT_MS 1800000

struct interrupt {
    enum interrupt_kind kind;
    uint64_t points_left;                  /* It happens when this comes to 0. */
    void (*on_point)(struct interrupt *i); /* for every kind; it must not park */
    uint64_t passed_from_ns;               /* Deadlines from then on have passed; 0: none has. */
};

/* The interrupt is borrowed until it is replaced. NULL forces nothing. */
void interrupt_force(struct account *owner, struct interrupt *i);

/* Between a call with true and one with false, no memory limit refuses the owner of this account.
 * The calls nest. It is for work of a known size. An account of NULL is fine. */
void account_waive(struct account *a, bool is_on);

#endif
