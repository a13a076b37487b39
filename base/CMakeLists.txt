# base: what every part needs and no part owns. The wrappers of libuv, LevelDB, libyaml and
# Boost.Context live here and nowhere else, hence PRIVATE_LINK.
include(leveldb)
file(GLOB_RECURSE BASE_SOURCES CONFIGURE_DEPENDS *.c *.cc)

# The tables of the encodings are made from ICU's converters. Only this program links ICU, and encoding.c uses its macros.
list(FILTER BASE_SOURCES EXCLUDE REGEX "/make_tables\\.c$")
add_executable(sherd_make_tables encoding/make_tables.c)
target_link_libraries(sherd_make_tables PRIVATE sherd_flags PkgConfig::ICU)
set_target_properties(sherd_make_tables PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})
add_custom_command(OUTPUT encoding_tables.c COMMAND sherd_make_tables encoding_tables.c DEPENDS sherd_make_tables
  VERBATIM COMMENT "ICU: the tables of the encodings")
list(APPEND BASE_SOURCES ${CMAKE_CURRENT_BINARY_DIR}/encoding_tables.c)
if(SHERD_PINNED)
  set_source_files_properties(encoding/encoding.c PROPERTIES COMPILE_OPTIONS "-isystem;${SHERD_PINNED}/usr/include")
endif()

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
