/* How a node that cannot serve turns new PostgreSQL connections away. */
#ifndef ROUTER_REFUSAL_H
#define ROUTER_REFUSAL_H

struct pgwire;

/* On loop 0. While `why`, a constant text, is not NULL, new connections are refused with 57P03, so
 * that drivers try their next host. Sessions go on, and an operator can still ask to get in. */
void pgwire_set_refusal(struct pgwire *p, const char *why);

#endif
