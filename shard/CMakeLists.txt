# shard: one replicated key range: versions, locks, the transaction participant, fragment execution.
file(GLOB_RECURSE SHARD_SOURCES CONFIGURE_DEPENDS *.c)
sherd_library(shard
  SOURCES ${SHARD_SOURCES}
  LINK sherd::base sherd::api sherd::sql sherd::replication sherd::metadata
  PRIVATE_LINK PkgConfig::XXHASH)
