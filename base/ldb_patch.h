/* What stands in for functions of LevelDB 1.23, under their C++ names. Its Slice is a struct slice. */
#ifndef BASE_LDB_PATCH_H
#define BASE_LDB_PATCH_H

#include "base/slice.h"

/* Replaced: the last two in ldb_batch.c and ldb.cc, which also has all of class TableBuilder. */
#define LDB_CRC "_ZN7leveldb6crc32c6ExtendEjPKcm"
#define LDB_KEYS "_ZNK7leveldb21InternalKeyComparator7CompareERKNS_5SliceES3_"
/* clang-format off */
#define LDB_FIND "_ZNK7leveldb8SkipListIPKcNS_8MemTable13KeyComparatorEE18FindGreaterOrEqualERKS2_PPNS5_4NodeE"
#define LDB_INSERT "_ZN7leveldb18WriteBatchInternal10InsertIntoEPKNS_10WriteBatchEPNS_8MemTableE"
/* clang-format on */
uint32_t ldb_crc(uint32_t crc, const uint8_t *data, size_t len) __asm__(LDB_CRC);
int ldb_compare_keys(const void *self, const struct slice *a,
                     const struct slice *b) __asm__(LDB_KEYS);
struct ldb_list;
struct ldb_node;
/* The first node at or above the record. For a put it also tells the one before it on each level. */
struct ldb_node *ldb_find(const struct ldb_list *list, const uint8_t *const *record,
                          struct ldb_node **out_before) __asm__(LDB_FIND);

/* The library's own. */
struct ldb_arena;
void *ldb_own_allocate(struct ldb_arena *a,
                       size_t bytes) __asm__("_ZN7leveldb5Arena15AllocateAlignedEm");
uint32_t ldb_own_hash(const uint8_t *data, size_t len,
                      uint32_t seed) __asm__("_ZN7leveldb4HashEPKcmj");

/* Wrapped: the first two in ldb.cc. Either answer of the others is always correct. */
/* clang-format off */
#define LDB_VIEW "_ZN7leveldb13NewDBIteratorEPNS_6DBImplEPKNS_10ComparatorEPNS_8IteratorEmj"
/* clang-format on */
#define LDB_SAMPLE "_ZN7leveldb6DBImpl16RecordReadSampleENS_5SliceE"
#define LDB_MISS "_ZN7leveldb7Version11UpdateStatsERKNS0_8GetStatsE"
#define LDB_ENDS "_ZN7leveldb10Compaction16ShouldStopBeforeERKNS_5SliceE"
bool ldb_charge_miss(void *version, const void *lookup) __asm__("__wrap_" LDB_MISS);
bool ldb_own_charge_miss(void *version, const void *lookup) __asm__("__real_" LDB_MISS);
bool ldb_ends_file(void *compaction, const struct slice *key) __asm__("__wrap_" LDB_ENDS);
bool ldb_own_ends_file(void *compaction, const struct slice *key) __asm__("__real_" LDB_ENDS);

#endif
