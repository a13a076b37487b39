# Every folder below test/ that has a CMakeLists.txt takes part: unit tests mirror the source tree
# (test/unit/<folder>), the others (sim, model, integration ...) stand beside it.
include(tests)
if(CMAKE_BUILD_TYPE STREQUAL "Release") # In other builds all programs are linked so (cmake/sherd.cmake).
  string(APPEND CMAKE_EXE_LINKER_FLAGS "${SHERD_FAST_LINKER}")
endif()
file(GLOB SHERD_TEST_LISTS CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}
  ${CMAKE_CURRENT_SOURCE_DIR}/unit/*/CMakeLists.txt
  ${CMAKE_CURRENT_SOURCE_DIR}/*/CMakeLists.txt)
list(SORT SHERD_TEST_LISTS)
foreach(list_file IN LISTS SHERD_TEST_LISTS)
  get_filename_component(test_dir ${list_file} DIRECTORY)
  add_subdirectory(${test_dir})
endforeach()

get_property(needs GLOBAL PROPERTY SHERD_TEST_NEEDS)
foreach(name IN LISTS SHERD_QUICK_TESTS SHERD_TESTS_timing SHERD_TESTS_failover SHERD_TESTS_disk SHERD_TESTS_long)
  if(SHERD_RUNS_CI AND NOT needs MATCHES "\n${name}[ \n]")
    message(FATAL_ERROR "test/quick.txt or test/kinds.txt names ${name}, but there is no such test.")
  endif()
endforeach()
