# Guards of the tree itself (README.md here), ctest label "tidy".
find_program(PYTHON python3 PATHS /usr/bin NO_DEFAULT_PATH REQUIRED)
sherd_add_test(tidy COMMAND ${PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/check_tree.py ${CMAKE_SOURCE_DIR} --libs ${CMAKE_BINARY_DIR}
  NEEDS sherd sherdd TIMEOUT 300 LABELS tidy)
sherd_add_test(tidy_can_fail COMMAND ${PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/check_tree.py --self-test ${CMAKE_SOURCE_DIR}
  TIMEOUT 300 LABELS tidy)
sherd_add_test(lint COMMAND ${CMAKE_SOURCE_DIR}/scripts/lint.sh NEEDS sherd sherdd TIMEOUT 1700 LABELS lint
  ENVIRONMENT SHERD_LINT_BUILD=${CMAKE_BINARY_DIR})
sherd_add_test(lint_can_fail COMMAND ${PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/test_lint.py TIMEOUT 120 LABELS lint)
# Other releases of the linters format and judge differently.
if(NOT debian_12)
  set_property(TEST lint lint_can_fail PROPERTY DISABLED ON)
endif()
sherd_add_test(layers COMMAND ${PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/check_layers.py ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR}
  NEEDS sherd_router TIMEOUT 60 LABELS tidy)
sherd_add_test(layers_can_fail COMMAND ${PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/check_layers.py --self-test TIMEOUT 60 LABELS tidy)
sherd_add_test(globals COMMAND ${PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/check_globals.py ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR}
  NEEDS sherdd TIMEOUT 120 LABELS tidy)
sherd_add_test(globals_can_fail COMMAND ${PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/check_globals.py --self-test TIMEOUT 60 LABELS tidy)
sherd_add_test(session_state COMMAND ${PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/check_session_state.py ${CMAKE_SOURCE_DIR} TIMEOUT 60 LABELS tidy)
sherd_add_test(session_state_can_fail COMMAND ${PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/check_session_state.py --self-test TIMEOUT 60 LABELS tidy)
