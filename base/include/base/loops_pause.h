/*
 * Stops the other loops of a node between two of their tasks, so that loop 0 can change something
 * that all of them read without a lock. For rare events, such as a reload of the configuration.
 *
 * It blocks threads, so it cannot be used in the simulator.
 */
#ifndef BASE_LOOPS_PAUSE_H
#define BASE_LOOPS_PAUSE_H

struct loop;
struct loops_pause;

/* On loop 0. Returns when all other loops stand still. No fiber may park until loops_resume(). If a loop
 * is still busy after `patience_ms`, all go on, and the result is NULL. */
struct loops_pause *loops_pause(struct loop *first, unsigned patience_ms);
void loops_resume(struct loops_pause *p);

#endif
