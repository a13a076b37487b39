/*
 * The test switch sherd.force_interrupt. It interrupts the client's next request, which is a Query or
 * the messages up to a Sync, at the point of interruption (base/loop/interrupt.h) that
 * sherd.force_interrupt_at names. Then it turns itself off.
 */
#ifndef ROUTER_SESSION_FORCE_INTERRUPT_H
#define ROUTER_SESSION_FORCE_INTERRUPT_H

#include <stdint.h>

struct session;

/* A statement begins while the switch is on. Only the first one of a request starts the count. */
void force_interrupt_begin(struct session *s);
/* The request has ended. */
void force_interrupt_end(struct session *s);
/* How many interruptions this node has forced, for sherd.forced_interrupts. */
uint32_t force_interrupt_count(void);

#endif
