/* What kinds of names a plan rests on. */
#ifndef ROUTER_PLAN_PLAN_NAMES_H
#define ROUTER_PLAN_PLAN_NAMES_H

#include "router/plan.h"

/* Whether it uses a user's relation, type or routine. */
bool plan_uses_objects(const struct plan *p);
/* Whether it has looked up a function, an operator or a cast, built-in or not. */
bool plan_calls_by_name(const struct plan *p);

#endif
