/*
 * The setting backslash_quote. It is applied to a text before the plan cache is asked, so a cached
 * plan cannot get around it. Stored definitions mean the same in every session and are not checked.
 */
#ifndef ROUTER_SESSION_BACKSLASH_QUOTE_H
#define ROUTER_SESSION_BACKSLASH_QUOTE_H

#include "base/slice.h"
#include "base/status.h"

struct session;

/* 22P06 if an E'...' string of the text has a \' and the session forbids that. */
struct status *backslash_quote_check(struct session *s, struct slice sql) STATUS_MUST_CHECK;

#endif
