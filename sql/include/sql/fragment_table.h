/* The table that an encoded fragment (sql/fragment.h) scans, without decoding the rest. */
#ifndef SQL_FRAGMENT_TABLE_H
#define SQL_FRAGMENT_TABLE_H

#include "base/buf.h"

/* The id follows the byte of the version. 0 if the fragment is too short to have one. */
static inline uint32_t fragment_table_id(struct slice encoded)
{
    return encoded.len >= 5 ? get_u32(encoded.data + 1) : 0;
}

#endif
