if(SHERD_RUNS_CI)
  sherd_add_test(costs COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check_costs.py ${CMAKE_BINARY_DIR} TIMEOUT 60 LABELS tidy)
  sherd_add_test(costs_can_fail COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check_costs.py --self-test TIMEOUT 60 LABELS tidy)
endif()
