/* See ldb_patch.h. */
#include "ldb_patch.h"

#include "ldb_env.h"
#include "ldb_key.h"

#include <isa-l/crc.h>

enum {
    CRC_STEP_BYTES = 1 << 30,
    MISSES_A_CHARGE = 512,
    BYTES_BELOW_A_BYTE = 100,
    FAMILY_KEYS = 1024,
};

uint32_t ldb_crc(uint32_t crc, const uint8_t *data, size_t len)
{
    for (size_t at = 0; at < len; at += CRC_STEP_BYTES) {
        int step = len - at < CRC_STEP_BYTES ? (int)(len - at) : CRC_STEP_BYTES;
        crc = ~crc32_iscsi((uint8_t *)(uintptr_t)(data + at), step, ~crc);
    }
    return crc;
}

/* ---- compactions ---- */

/* The library compacts a file once some hundred lookups have gone past it, since each is a seek of a
 * hard disk. Here it is a look at a filter in memory, and a table under reads and updates was written
 * anew after each memtable. */
bool ldb_charges_miss(void)
{
    static _Thread_local uint32_t draw;
    draw = draw * 1664525u + 1013904223u; /* a counter would always meet the same statement */
    return draw < UINT32_MAX / MISSES_A_CHARGE;
}

/* After a bulk load, a few rows can lie over a whole table. Its first scans would have it written anew. */
bool ldb_reads_may_compact(uint64_t file_bytes, uint64_t bytes_below)
{
    return bytes_below / BYTES_BELOW_A_BYTE <= file_bytes;
}

/* A file ends where a large index or bucket ends. One that reached over the gap behind it would be
 * in the way of all rows that are appended there, whose files could else just move down. */
bool ldb_ends_file(struct slice key)
{
    static _Thread_local uint8_t family[LDB_FAMILY_BYTES];
    static _Thread_local size_t keys;
    ldb_env_between_keys();
    if (key.len >= LDB_FAMILY_BYTES + STORE_KEY_TAG && memcmp(family, key.data, LDB_FAMILY_BYTES) == 0) {
        keys++;
        return false;
    }
    bool ends = keys >= FAMILY_KEYS;
    keys = 0;
    memcpy(family, key.data, key.len < LDB_FAMILY_BYTES ? key.len : LDB_FAMILY_BYTES);
    return ends;
}
