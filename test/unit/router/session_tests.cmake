# Sessions over the test world, with a transaction layer whose calls fail when a test says so.
sherd_test(test_router_session SOURCES ${CMAKE_CURRENT_LIST_DIR}/test_session.c ${CMAKE_CURRENT_LIST_DIR}/session_world.c
           LINK test_sql_world)
