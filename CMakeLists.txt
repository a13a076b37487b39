cmake_minimum_required(VERSION 4.4)
project(sherd VERSION 1.0.0 LANGUAGES C CXX)
set(SHERD_VERSION ${PROJECT_VERSION}-rc.2)

list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/cmake)
include(sherd)

enable_testing()

# Lower folders never link higher ones: each folder's CMakeLists.txt names exactly what it may use,
# and only include/ of a folder is visible to the others.
add_subdirectory(base)
add_subdirectory(api)
add_subdirectory(sql)
add_subdirectory(replication)
add_subdirectory(metadata)
add_subdirectory(shard)
add_subdirectory(router)
add_subdirectory(client)
add_subdirectory(server)
include(package)
if(SHERD_TESTS)
  add_subdirectory(test)
  # For scripts/test.sh: a test in each line, and the targets that it runs.
  get_property(needs GLOBAL PROPERTY SHERD_TEST_NEEDS)
  file(WRITE ${CMAKE_BINARY_DIR}/test-needs.txt "${needs}")
endif()
