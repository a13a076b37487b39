# The functions that declare tests. test/README.md explains the tiers, and test/costs/README.md how the tests share the machine.

set(SHERD_PYTHON /usr/bin/python3) # Debian's own interpreter: the packaged psycopg2 and grpcio belong to it.
set(quick_list ${CMAKE_SOURCE_DIR}/test/quick.txt)
set(cost_table ${CMAKE_SOURCE_DIR}/test/costs/costs.txt)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${quick_list} ${cost_table})
file(STRINGS ${quick_list} SHERD_QUICK_TESTS REGEX "^[a-z]")
file(STRINGS ${cost_table} rows REGEX "^[a-z]")
foreach(row IN LISTS rows)
  string(REGEX REPLACE " +" ";" row "${row}")
  list(POP_FRONT row name)
  set(SHERD_COST_${name} ${row})
endforeach()

# The release build runs all of CI, and takes sanitized programs from the other builds. In any other build, each test runs once, with
# that build's programs.
if(CMAKE_BINARY_DIR STREQUAL "${CMAKE_SOURCE_DIR}/build/release")
  set(SHERD_RUNS_CI ON)
endif()

# One entry of ctest. The caller has parsed the arguments of sherd_add_test().
function(sherd_test_entry name)
  set(processor 1)
  set(elapsed 1)
  if(DEFINED SHERD_COST_${name})
    list(GET SHERD_COST_${name} 0 processor)
    list(GET SHERD_COST_${name} 1 elapsed)
  endif()
  # What only computes, without a server that could time out, runs in the background: it gets the time that the other tests leave.
  # Each of those takes as many slots as it uses hundredths of a core.
  if(A_LABELS MATCHES "^(sim|fuzz|lint|build|tidy)(;|$)")
    set(slots background:1)
    list(PREPEND A_COMMAND nice -n 19)
    math(EXPR A_TIMEOUT "${A_TIMEOUT} * 3")
  else()
    math(EXPR share "20 + 100 * ${processor} / (${elapsed} + 1)")
    if(share GREATER 100)
      set(share 100)
    endif()
    set(slots foreground:${share})
  endif()
  list(PREPEND A_COMMAND ${SHERD_PYTHON} -IS ${CMAKE_SOURCE_DIR}/test/costs/measure.py ${CMAKE_BINARY_DIR}/costs/${name})
  add_test(NAME ${name} COMMAND ${A_COMMAND})
  if(SHERD_COVERAGE)
    list(APPEND A_ENVIRONMENT LLVM_PROFILE_FILE=${CMAKE_BINARY_DIR}/profiles/${name}/%m%c.profraw)
  endif()
  # ctest starts the longest tests first, and those that run alone when all others have ended.
  if(A_ALONE)
    list(APPEND A_LABELS alone)
    set(order 0.1)
  else()
    math(EXPR order "${elapsed} + 1")
  endif()
  set_tests_properties(${name} PROPERTIES TIMEOUT ${A_TIMEOUT} RESOURCE_GROUPS ${slots} COST ${order} RUN_SERIAL ${A_ALONE}
    LABELS "${A_LABELS}" ENVIRONMENT "${A_ENVIRONMENT}" SKIP_RETURN_CODE 77)
  if(A_NEEDS MATCHES "dev:")
    set_property(TEST ${name} PROPERTY FIXTURES_REQUIRED dev)
  endif()
  string(JOIN " " line ${name} ${A_NEEDS})
  set_property(GLOBAL APPEND_STRING PROPERTY SHERD_TEST_NEEDS "${line}\n")
endfunction()

# The same test as NAME.asan, with the programs of the dev build.
function(sherd_sanitized_entry name)
  foreach(list A_COMMAND A_ENVIRONMENT)
    list(TRANSFORM ${list} REPLACE "/build/release/bin" "/build/dev/bin")
  endforeach()
  list(TRANSFORM A_NEEDS PREPEND dev:)
  list(APPEND A_LABELS ci asan)
  sherd_test_entry(${name}.asan)
endfunction()

# sherd_add_test(NAME [ALONE] COMMAND ... [NEEDS target ...] TIMEOUT s LABELS ... [ENVIRONMENT ...])
# NEEDS says what has to be built for the test, so that scripts/test.sh -R NAME builds no more. ALONE is for a test that measures time
# or load. The limit is there for what stands still: five times what the test needs on a quiet machine, or more.
# Unit tests and the tests of test/quick.txt get the label "quick".
# Unit tests, fuzz targets, and the tests that have a row NAME.asan in test/costs/costs.txt also run with sanitizers. CI then leaves out
# the run without them, unless that is quick or has a row too.
function(sherd_add_test name)
  cmake_parse_arguments(A "ALONE" "TIMEOUT" "COMMAND;NEEDS;LABELS;ENVIRONMENT" ${ARGN})
  list(POP_FRONT A_COMMAND program)
  if(TARGET ${program})
    set(program ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/${program})
  endif()
  list(PREPEND A_COMMAND ${program})
  list(PREPEND A_ENVIRONMENT SHERD_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY} PYTHONDONTWRITEBYTECODE=1)
  set(is_sanitized OFF)
  if(SHERD_RUNS_CI AND (DEFINED SHERD_COST_${name}.asan OR "unit" IN_LIST A_LABELS OR "fuzz" IN_LIST A_LABELS))
    set(is_sanitized ON)
    sherd_sanitized_entry(${name})
  endif()
  if("unit" IN_LIST A_LABELS OR name IN_LIST SHERD_QUICK_TESTS)
    list(APPEND A_LABELS quick ci)
    list(APPEND A_ENVIRONMENT SHERD_QUICK_TEST=1) # test/integration/conda.py
  elseif(DEFINED SHERD_COST_${name} OR NOT is_sanitized)
    list(APPEND A_LABELS ci)
  endif()
  sherd_test_entry(${name})
endfunction()

# sherd_test(NAME [ALONE] SOURCES ... LINK ... [LABELS unit] [TIMEOUT 300]): a cmocka program.
function(sherd_test name)
  cmake_parse_arguments(A "ALONE" "TIMEOUT" "SOURCES;LINK;LABELS;PRIVATE_INCLUDE" ${ARGN})
  add_executable(${name} ${A_SOURCES})
  target_link_libraries(${name} PRIVATE sherd_flags ${A_LINK} sherd::simulated PkgConfig::CMOCKA)
  target_include_directories(${name} PRIVATE ${A_PRIVATE_INCLUDE})
  if(NOT A_LABELS)
    set(A_LABELS unit)
  endif()
  if(NOT A_TIMEOUT)
    set(A_TIMEOUT 300)
  endif()
  if(A_ALONE)
    set(alone ALONE)
  endif()
  sherd_add_test(${name} ${alone} COMMAND ${name} NEEDS ${name} TIMEOUT ${A_TIMEOUT} LABELS ${A_LABELS})
endfunction()

# The sanitized build is a step of the run, so the compiler works while the first tests wait for their servers.
if(SHERD_RUNS_CI)
  sherd_add_test(build_dev COMMAND ${CMAKE_SOURCE_DIR}/test/costs/build.sh dev TIMEOUT 1200 LABELS build)
  set_tests_properties(build_dev PROPERTIES FIXTURES_SETUP dev COST 9999 LABELS build)
endif()
