# base: what every part needs and no part owns. The wrappers of libuv, LevelDB, libyaml and
# Boost.Context live here and nowhere else, hence PRIVATE_LINK.
include(leveldb)
file(GLOB_RECURSE BASE_SOURCES CONFIGURE_DEPENDS *.c *.cc)
sherd_library(base
  SOURCES ${BASE_SOURCES}
  LINK Threads::Threads
  PRIVATE_LINK PkgConfig::UV PkgConfig::YAML PkgConfig::OPENSSL PkgConfig::ISAL PkgConfig::XXHASH
    sherd_ext_leveldb sherd_ext_fcontext)
target_sources(sherd_base PRIVATE $<TARGET_OBJECTS:sherd_leveldb>)
# Programs are linked as C, without the sanitizers' parts for C++.
file(GLOB BASE_CXX_SOURCES store/*.cc)
set_source_files_properties(${BASE_CXX_SOURCES} PROPERTIES COMPILE_OPTIONS
  "-fno-exceptions;-fno-sanitize=vptr;$<$<CXX_COMPILER_ID:Clang>:-fno-sanitize=function>")

set(release ${CMAKE_CURRENT_BINARY_DIR}/release.c)
add_custom_target(sherd_release BYPRODUCTS ${release} VERBATIM COMMAND ${CMAKE_COMMAND} -DSOURCE=${CMAKE_SOURCE_DIR}
  -DVERSION=${SHERD_VERSION} -DOUTPUT=${release} -P ${CMAKE_SOURCE_DIR}/cmake/release.cmake)
target_sources(sherd_base PRIVATE ${release})
