# Admission alone, in the simulated world: virtual time, so that the search for the limit is exact.
file(GLOB admission_sources CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/router/session/admission/*.c)
sherd_test(test_admission
  SOURCES ${CMAKE_CURRENT_LIST_DIR}/test_admission.c ${admission_sources}
  LINK sherd::base
  PRIVATE_INCLUDE ${CMAKE_SOURCE_DIR}/router)
