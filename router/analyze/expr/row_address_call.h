/*
 * ctid as an argument of a function (row_address.h). A function gets the address,
 * unless it only counts its arguments or passes them on.
 */
#ifndef ROUTER_ANALYZE_ROW_ADDRESS_CALL_H
#define ROUTER_ANALYZE_ROW_ADDRESS_CALL_H

#include "analyze/routine/routines.h"

/* Whether a user's routine takes the addresses. If so, they replace the keys in *io. */
bool ctid_finds_routine(struct analyzer *z, struct call_args *io, struct routine_match *out);

/* What is to be done with the result of a built-in function that has been given keys. */
struct ctid_call {
    type_oid mark;   /* or 0 */
    type_oid type;   /* that it must have */
    bool is_wrapped; /* it is an array that holds only the key */
};

/* Before the call is resolved, and after it has been made. */
void ctid_call_begin(struct analyzer *z, const PgQuery__FuncCall *fc, struct call_args *io,
                     struct ctid_call *out);
struct status *ctid_call_end(struct analyzer *z, const struct scope *sc, struct ctid_call call,
                             struct expr **io) STATUS_MUST_CHECK;

#endif
