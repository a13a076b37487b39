/*
 * The mark of a dropped field or column that no stored row value has (router/catalog/derived/row_values.h).
 *
 * It is a value of `typmod`, which means nothing after a drop. The previous release ignores it and
 * can store uncleared values, so it is set only once the upgrade is finished.
 */
#ifndef METADATA_CLEARED_FIELD_H
#define METADATA_CLEARED_FIELD_H

#include "sherd/v1/catalog.pb-c.h"

/* No type has it: an interval's precision is at most 6. Plans can carry it, unlike a negative one. */
constexpr int32_t TYPMOD_CLEARED = INT32_MAX - 1;

static inline bool field_is_cleared(const Sherd__V1__TypeField *f)
{
    return f->dropped && f->typmod == TYPMOD_CLEARED;
}

#endif
