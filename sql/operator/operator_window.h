/* RANGE frames with an offset: what operator_window.c needs of in_range.c. */
#ifndef SQL_OPERATOR_WINDOW_H
#define SQL_OPERATOR_WINDOW_H

#include "sql/operator_impl.h"

/* 22013 when it is negative. */
struct status *range_offset_check(type_oid column, const struct datum *offset) STATUS_MUST_CHECK;
/* *out: the value compared with base + offset, or base - offset (sub). */
struct status *frame_compare(struct arena *a, const struct type_io *io, type_oid type,
                             const struct datum *value, const struct datum *base,
                             const struct datum *offset, bool sub, int *out) STATUS_MUST_CHECK;

#endif
