# metadata: the metadata group's state machine and services, and the client every node has.
file(GLOB_RECURSE METADATA_SOURCES CONFIGURE_DEPENDS *.c)
sherd_library(metadata
  SOURCES ${METADATA_SOURCES}
  LINK sherd::base sherd::api sherd::replication
  PRIVATE_LINK sherd::sql sherd::archive PkgConfig::XXHASH)
