sherd_test(test_client_sdk SOURCES test_sdk.c fake_sql.c LINK sherd::client sherd::api sherd::base)

# The program, run as a user runs it; `sherd local` starts fake_sherdd in place of a server.
if(SHERD_TESTS)
  sherd_executable(fake_sherdd SOURCES fake_sherdd.c fake_sql.c LINK sherd::api sherd::base)
endif()
# It chooses ports: alone, lest another test's connection has one of them.
sherd_test(test_client_cli ALONE
  SOURCES test_cli.c fake_sql.c ${CMAKE_CURRENT_SOURCE_DIR}/../../../client/cli/table.c
  LINK sherd::client sherd::api sherd::base
  PRIVATE_INCLUDE ${CMAKE_CURRENT_SOURCE_DIR}/../../../client/cli)
target_compile_definitions(test_client_cli PRIVATE
  SHERD_PROGRAM="$<TARGET_FILE:sherd>" FAKE_SHERDD="$<TARGET_FILE:fake_sherdd>")
add_dependencies(test_client_cli sherd fake_sherdd)
