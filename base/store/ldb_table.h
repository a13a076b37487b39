/*
 * Writing LevelDB's table files, behind its class TableBuilder. The library's own copies each key four
 * times, with a call for each part. store_merge.c has the format of blocks.
 *
 *   table    data block ... | filters | a block that names them | index block | footer
 *   block    its bytes | 0, or 1 for Snappy | masked CRC-32C u32 LE
 *   filters  one for the blocks that begin in each 2 kB of the file | u32 LE where each begins |
 *            u32 LE where these numbers begin | 11
 *
 * A compressed table has larger blocks and one filter for each 16 kB. Its block of names also has
 * LDB_PLAIN_NAME, which the library ignores.
 *
 * An `int` result is 0 or the errno of the first write that failed.
 */
#ifndef BASE_LDB_TABLE_H
#define BASE_LDB_TABLE_H

#include "base/slice.h"

#define LDB_FILTER_BITS 10 /* a key, in the library's Bloom filter */
#define LDB_PLAIN_NAME "sherd.plain" /* a varint: what the data blocks take uncompressed */

struct ldb_file;
struct ldb_table;

/* The file is borrowed, and is neither synced nor closed here. */
struct ldb_table *ldb_table_create(struct ldb_file *file, bool has_filters);
/* Before the first key. */
void ldb_table_compress(struct ldb_table *t);
void ldb_table_destroy(struct ldb_table *t);
/* Keys have their tags, and rise. */
void ldb_table_add(struct ldb_table *t, struct slice key, struct slice value);
int ldb_table_finish(struct ldb_table *t);
uint64_t ldb_table_keys(const struct ldb_table *t);
/* Of the blocks that are complete. */
uint64_t ldb_table_bytes(const struct ldb_table *t);

#endif
