# How statements learn to reserve, and which statements count as one.
sherd_test(test_learned SOURCES ${CMAKE_CURRENT_LIST_DIR}/test_learned.c LINK sherd::router
  PRIVATE_INCLUDE ${CMAKE_SOURCE_DIR}/router)
