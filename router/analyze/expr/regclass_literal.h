/* 'name'::regclass of a literal is looked up during analysis, as PostgreSQL does when it reads the literal. */
#ifndef ROUTER_ANALYZE_EXPR_REGCLASS_LITERAL_H
#define ROUTER_ANALYZE_EXPR_REGCLASS_LITERAL_H

#include "analyze/analyze.h"

/* `e` is a literal that has no type yet and is not NULL. */
struct status *regclass_literal(struct analyzer *z, const struct expr *e,
                                struct expr **out) STATUS_MUST_CHECK;

#endif
