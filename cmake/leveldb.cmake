# sherd_ext_leveldb: the packaged archive of LevelDB, with the functions of base/ldb_patch.h in place of its own.
find_library(LEVELDB_ARCHIVE libleveldb.a REQUIRED)
find_library(SNAPPY_LIBRARY snappy REQUIRED)
set(patch ${CMAKE_SOURCE_DIR}/base/ldb_patch.h)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${patch} ${LEVELDB_ARCHIVE})

file(STRINGS ${patch} replaced REGEX "^#define LDB_(CRC|KEYS|FIND|INSERT) ")
file(STRINGS ${patch} wrapped REGEX "^#define LDB_(VIEW|SAMPLE|MISS|ENDS) ")
list(TRANSFORM replaced REPLACE ".*\"(.*)\"" "--weaken-symbol=\\1")
list(TRANSFORM wrapped REPLACE ".*\"(.*)\"" "LINKER:--wrap=\\1")

set(archive ${CMAKE_CURRENT_BINARY_DIR}/libleveldb.a)
execute_process(COMMAND ${CMAKE_OBJCOPY} --enable-deterministic-archives ${replaced} ${LEVELDB_ARCHIVE} ${archive}.new
  COMMAND_ERROR_IS_FATAL ANY)
file(COPY_FILE ${archive}.new ${archive} ONLY_IF_DIFFERENT)

add_library(sherd_ext_leveldb INTERFACE)
target_link_libraries(sherd_ext_leveldb INTERFACE ${archive} ${SNAPPY_LIBRARY})
target_link_options(sherd_ext_leveldb INTERFACE ${wrapped})
