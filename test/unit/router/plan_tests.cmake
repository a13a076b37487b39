# Parse, analyze, plan, execute: with transactions and a session of the tests' own (world.h). Their objects come first in the
# link, so that a function of theirs takes the place of the router's; all else is the router's.
add_library(test_sql_world OBJECT ${CMAKE_CURRENT_LIST_DIR}/world.c ${CMAKE_CURRENT_LIST_DIR}/fake_txn.c
            ${CMAKE_CURRENT_LIST_DIR}/fake_catalog.c)
target_include_directories(test_sql_world PUBLIC ${CMAKE_CURRENT_LIST_DIR} ${CMAKE_SOURCE_DIR}/router)
target_link_libraries(test_sql_world PUBLIC sherd::router sherd::simulated sherd_ext_pgquery PRIVATE sherd_flags)
target_link_options(test_sql_world INTERFACE -Wl,--allow-multiple-definition)
foreach(name parse analyze plan exec select)
  sherd_test(test_router_${name} SOURCES ${CMAKE_CURRENT_LIST_DIR}/test_${name}.c LINK test_sql_world)
endforeach()
