sherd_test(test_sorter SOURCES ${CMAKE_CURRENT_LIST_DIR}/test_sorter.c ${CMAKE_SOURCE_DIR}/router/bulk/sorter.c
  ${CMAKE_SOURCE_DIR}/router/bulk/pile.c
  LINK sherd::base PRIVATE_INCLUDE ${CMAKE_SOURCE_DIR}/router ${CMAKE_SOURCE_DIR}/base)
