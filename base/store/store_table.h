/*
 * Reading LevelDB's table files. The library would map them, which makes all that was ever read
 * part of the resident set, leaves its cache unused, and checks a block anew, in software, for each
 * look at it. Here a block is read and checked once on its way into the cache, with the processor's
 * CRC-32C, and who reads block after block gets many by one system call.
 *
 * Results are 0 or an errno; EBADMSG is damage. For any thread.
 */
#ifndef BASE_STORE_TABLE_H
#define BASE_STORE_TABLE_H

#include "base/buf.h"

#define STORE_KEY_TAG 8 /* bytes that LevelDB puts behind each key */
enum { STORE_BLOCK_PLAIN = 0, STORE_BLOCK_SNAPPY = 1 };

struct store_tables; /* what the tables of one store share */

struct store_table {
    struct store_tables *tables; /* NULL: not open */
    struct disk_file *file;
    uint64_t id, size;
    struct store_mirror *mirror; /* of a synced store, or NULL */
    uint64_t number;             /* by which the mirror knows it */
};

struct store_tables *store_tables_create(void);
void store_tables_destroy(struct store_tables *ts);

int store_table_open(struct store_tables *ts, const char *path, struct store_table *out);
void store_table_close(struct store_table *t);
/* One block with its trailer, or the footer: LevelDB asks for nothing else. */
int store_table_read(const struct store_table *t, uint64_t offset, size_t len, uint8_t *out);
/* The same after an error. It reads nothing ahead, and asks the disk again. */
int store_table_read_again(const struct store_table *t, uint64_t offset, size_t len, uint8_t *out);
/* A block's own checksum also holds at a wrong offset, so its place repeats it. The places of
 * release 0.11 and earlier have none. */
bool store_block_is_expected(struct slice checksum, const uint8_t *block_end);
/* The uncompressed data of a block, by its place as an index gives it. False: it cannot be read. */
bool store_table_block(const struct store_table *t, struct slice place, struct buf *out);

/* After a failed read: fetches the block from the mirror, if there is one, and has the table repaired in
 * the background. `checksum` is as for store_block_is_expected(). */
bool store_table_read_mirror(const struct store_table *t, uint64_t offset, size_t len,
                             struct slice checksum, uint8_t *out);

/* A table as ldb_reader.cc keeps it open. */
struct store_file {
    const struct store_table *table;
    const struct ldb_block *index;
    double expansion; /* its uncompressed size, divided by its size */
};

/* A checksum as LevelDB's files keep it. */
uint32_t store_crc_mask(uint32_t crc);
uint32_t store_crc_masked(const uint8_t *data, size_t len);
/* stored: its four bytes. */
bool store_crc_holds(const uint8_t *data, size_t len, const uint8_t *stored);

#endif
