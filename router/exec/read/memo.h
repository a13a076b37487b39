/*
 * What a correlated sub-select has answered, by the outer values that it was given. Those are compared
 * byte by byte: 1.0 and 1.00 are equal, but may lead to different answers.
 */
#ifndef ROUTER_EXEC_MEMO_H
#define ROUTER_EXEC_MEMO_H

#include "exec/exec.h"

struct answer {
    bool is_known;
    bool is_repeated;   /* it has been computed before, but was not kept */
    struct datum value; /* its bytes last as long as the run */
};

/* The place of the answer to the EXPR_SUBPLAN with these arguments. NULL: it is not remembered,
 * since it may differ each time, or there is no room. */
struct answer *memo_find(struct run *r, const struct expr *e, const struct datum *args);
/* Copies the value into that place, if there is room for it. */
void memo_keep(struct run *r, const struct expr *e, struct answer *answer, struct datum value);

#endif
