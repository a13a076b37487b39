# LevelDB is compiled from Debian's source package, with the changes in cmake/leveldb/edits.txt (docs/internals/storage.md).
# The archive and the edited tree lie under build/leveldb, where all presets share them.
#
#   sherd_ext_leveldb   its headers, the private ones too, and the definitions that they need
#   sherd_leveldb       its object file, which becomes a part of sherd_base
find_library(SNAPPY_LIBRARY snappy REQUIRED) # Files of the first releases have compressed blocks.

set(recipe ${CMAKE_SOURCE_DIR}/cmake/leveldb)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${recipe}/prepare.sh ${recipe}/edits.txt)
# The tree's name changes with the edits and with this id. Give it another value when prepare.sh makes a different tree.
set(script_id 3dfdc8224e12f31f54e433be64b4cfe074c6642e5561867abc5c45e9c25e9153)
file(SHA256 ${recipe}/edits.txt edits_hash)
string(SHA256 recipe_hash "${script_id}${edits_hash}")
string(SUBSTRING ${recipe_hash} 0 12 recipe_hash)
set(LEVELDB_TREE ${CMAKE_SOURCE_DIR}/build/leveldb/1.23-${recipe_hash} CACHE INTERNAL "the edited source of LevelDB")
execute_process(COMMAND ${recipe}/prepare.sh ${LEVELDB_TREE} COMMAND_ERROR_IS_FATAL ANY)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${LEVELDB_TREE}/all.cc) # If it is removed, it is made again.

add_library(sherd_ext_leveldb INTERFACE)
target_include_directories(sherd_ext_leveldb SYSTEM INTERFACE ${LEVELDB_TREE}/include ${LEVELDB_TREE})
target_compile_definitions(sherd_ext_leveldb INTERFACE
  "$<$<COMPILE_LANGUAGE:CXX>:LEVELDB_PLATFORM_POSIX;LEVELDB_HAS_PORT_CONFIG_H=0>")
target_link_libraries(sherd_ext_leveldb INTERFACE ${SNAPPY_LIBRARY})

# It is optimised in every preset, and keeps its assertions, as in Debian's build. Only the thread sanitizer instruments it,
# as that has to see its atomic operations.
add_library(sherd_leveldb OBJECT ${LEVELDB_TREE}/all.cc)
target_link_libraries(sherd_leveldb PRIVATE sherd_ext_leveldb)
target_include_directories(sherd_leveldb PRIVATE ${recipe} ${CMAKE_SOURCE_DIR}/base ${CMAKE_SOURCE_DIR}/base/store ${CMAKE_SOURCE_DIR}/base/include)
target_compile_definitions(sherd_leveldb PRIVATE HAVE_CRC32C=1 HAVE_SNAPPY=1 HAVE_FDATASYNC=1 HAVE_O_CLOEXEC=1 HAVE_FULLFSYNC=0
  _GLIBCXX_ASSERTIONS)
target_compile_options(sherd_leveldb PRIVATE -O2 -g1 -fno-exceptions -fstack-protector-strong -fstack-clash-protection
  ${SHERD_BRANCH_PROTECTION} "$<IF:$<STREQUAL:${SHERD_SANITIZE},thread>,-fsanitize=thread,-D_FORTIFY_SOURCE=3>")
