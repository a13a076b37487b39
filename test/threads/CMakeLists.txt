# The short pass of ThreadSanitizer: only the server is built with it, and runs the tests in which its loops meet most.
function(sherd_tsan name)
  sherd_add_test(tsan_${name} COMMAND ${CMAKE_SOURCE_DIR}/scripts/tsan.sh ${ARGN} NEEDS tsan:sherdd sherd TIMEOUT 1200
    LABELS tsan)
endfunction()
sherd_tsan(control --control)
sherd_tsan(sessions --run test/integration/run test_loop_sessions)
sherd_tsan(moves --run test/integration/run test_session_moves)
sherd_tsan(jobs --run test/integration/run test_ttl settings_of_the_owner audit_triggers nothing_is_left_in_the_session)
sherd_tsan(chaos --run test/chaos/run.py --row 18)
