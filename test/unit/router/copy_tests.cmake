# COPY's text forms alone: no session, no catalog.
sherd_test(test_copy_text
  SOURCES ${CMAKE_CURRENT_LIST_DIR}/test_copy_text.c ${CMAKE_SOURCE_DIR}/router/session/copy/copy_read.c
          ${CMAKE_SOURCE_DIR}/router/session/copy/copy_binary.c ${CMAKE_SOURCE_DIR}/router/session/copy/copy_write.c
  LINK sherd::base sherd::sql sherd::metadata
  PRIVATE_INCLUDE ${CMAKE_SOURCE_DIR}/router ${CMAKE_SOURCE_DIR}/router/include)
