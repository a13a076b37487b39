# The checkers against hand-made histories; then short runs with kills and with broken links, with the binaries of this build.
# test/long runs all rows (test/chaos/scenarios.md).
function(sherd_chaos name script)
  sherd_add_test(${name} COMMAND ${SHERD_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${ARGN} NEEDS sherd sherdd TIMEOUT 900
    LABELS integration)
endfunction()
sherd_chaos(chaos_checkers test_checkers.py)
sherd_chaos(chaos_kills run.py --row 2 --seconds 20)
sherd_chaos(chaos_partial partial.py two-way-cut frozen-leader)
