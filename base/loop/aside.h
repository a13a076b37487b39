/* What aside.c offers beyond base/turn.h. */
#ifndef BASE_ASIDE_H
#define BASE_ASIDE_H

struct fiber;

/* As turn_on_thread(), but on other threads, so that no computation queues behind a slow disk. */
void aside_wait_for_disk(struct fiber *f, void (*fn)(void *arg), void *arg);

#endif
