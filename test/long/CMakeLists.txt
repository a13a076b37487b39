# The long tests are not tests of ctest (README.md here). These two check their table and their runner.
sherd_add_test(long_pieces COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check_pieces.py TIMEOUT 60 LABELS tidy)
sherd_add_test(long_runner COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/test_runner.py TIMEOUT 120 LABELS integration)
