# Statistics from a sample, and their stored form.
sherd_test(test_stats SOURCES ${CMAKE_CURRENT_LIST_DIR}/test_stats.c LINK sherd::router
  PRIVATE_INCLUDE ${CMAKE_SOURCE_DIR}/router)
