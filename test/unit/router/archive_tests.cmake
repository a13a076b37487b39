# What VERIFY makes of rows whose files are whole.
sherd_test(test_archive_verify
  SOURCES ${CMAKE_CURRENT_LIST_DIR}/test_archive_verify.c
  LINK sherd::router sherd_ext_pgquery
  PRIVATE_INCLUDE ${CMAKE_SOURCE_DIR}/router ${CMAKE_CURRENT_LIST_DIR}/../base)
sherd_test(test_archive_tail
  SOURCES ${CMAKE_CURRENT_LIST_DIR}/test_archive_tail.c ${CMAKE_SOURCE_DIR}/router/archive/tail.c
  LINK sherd::base
  PRIVATE_INCLUDE ${CMAKE_SOURCE_DIR}/router ${CMAKE_CURRENT_LIST_DIR}/../base)
sherd_test(test_archive_fields
  SOURCES ${CMAKE_CURRENT_LIST_DIR}/test_archive_fields.c
  LINK sherd::router sherd_ext_pgquery
  PRIVATE_INCLUDE ${CMAKE_SOURCE_DIR}/router ${CMAKE_CURRENT_LIST_DIR}/../base)
