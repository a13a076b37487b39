# Every folder below test/ that has a CMakeLists.txt takes part: unit tests mirror the source tree
# (test/unit/<folder>), the others (sim, model, integration ...) stand beside it.
set(SHERD_PYTHON /usr/bin/python3) # Debian's own interpreter: the packaged psycopg2 and grpcio belong to it.
file(GLOB SHERD_TEST_LISTS CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}
  ${CMAKE_CURRENT_SOURCE_DIR}/unit/*/CMakeLists.txt
  ${CMAKE_CURRENT_SOURCE_DIR}/*/CMakeLists.txt)
list(SORT SHERD_TEST_LISTS)
foreach(list_file IN LISTS SHERD_TEST_LISTS)
  get_filename_component(test_dir ${list_file} DIRECTORY)
  add_subdirectory(${test_dir})
endforeach()
