sherd_test(test_centroid_cache
  SOURCES ${CMAKE_CURRENT_LIST_DIR}/test_centroid_cache.c ${CMAKE_SOURCE_DIR}/router/catalog/centroid_cache.c
  LINK sherd::base
  PRIVATE_INCLUDE ${CMAKE_SOURCE_DIR}/router)
