/* LevelDB takes its checksums from a library with this interface, if there is one. Ours come from
 * ISA-L, which uses the processor's CRC-32C instruction. */
#ifndef CMAKE_LEVELDB_CRC32C_H
#define CMAKE_LEVELDB_CRC32C_H

#include "store/ldb_patch.h"

#ifdef __cplusplus
namespace crc32c
{
constexpr auto Extend = ldb_crc;
}
#endif

#endif
