/* PL/pgSQL: DO blocks, and the language of functions, procedures and triggers. See README.md. */
#ifndef ROUTER_PLPGSQL_PLPGSQL_H
#define ROUTER_PLPGSQL_PLPGSQL_H

#include "session/routine/routine_frame.h"

struct pl_programs;

extern const struct routine_language pl_language;

struct status *pl_do(struct fiber *f, struct session *s, const struct parsed *p, int i,
                     struct sink *sink) STATUS_MUST_CHECK;

/* Frees the compiled routines of a router. NULL is fine. */
void pl_programs_destroy(struct pl_programs *cache);

#endif
