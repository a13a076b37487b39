# Fuzz targets, one per decoder (README.md here).
#   fuzz preset (clang):  libFuzzer programs bin/fuzz_...; scripts/fuzz.sh runs them all
#   every other build:    the same targets behind driver.c, a second or two each, ctest label "fuzz"
# sherd_fuzz(NAME COUNT n [SOURCES more.c ...] LINK ... [PRIVATE_INCLUDE ...])
function(sherd_fuzz name)
  cmake_parse_arguments(A "" "COUNT" "SOURCES;LINK;PRIVATE_INCLUDE" ${ARGN})
  set(corpus ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name})
  add_executable(${name} ${name}.c ${A_SOURCES})
  target_link_libraries(${name} PRIVATE sherd_flags ${A_LINK} sherd::simulated)
  target_include_directories(${name} PRIVATE ${CMAKE_CURRENT_SOURCE_DIR} ${A_PRIVATE_INCLUDE})
  if(SHERD_FUZZ)
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
    return()
  endif()
  target_sources(${name} PRIVATE driver.c)
  sherd_add_test(${name} COMMAND ${name} ${corpus} ${A_COUNT} NEEDS ${name} TIMEOUT 600 LABELS fuzz)
endfunction()

set(root ${CMAKE_SOURCE_DIR})
sherd_fuzz(fuzz_config COUNT 20000 LINK sherd::base)
sherd_fuzz(fuzz_table COUNT 5000 PRIVATE_INCLUDE ${root}/base)
target_link_options(fuzz_table PRIVATE -Wl,--wrap=ldb_files_take)
sherd_fuzz(fuzz_redact COUNT 30000 SOURCES ${root}/router/stats/redact.c LINK sherd::sql PRIVATE_INCLUDE ${root}/router)
sherd_fuzz(fuzz_token COUNT 10000 SOURCES ${root}/router/login/jwt.c ${root}/router/frontend/oauth_bearer.c
  LINK sherd::base PkgConfig::CJOSE PkgConfig::OPENSSL PRIVATE_INCLUDE ${root}/router)
sherd_fuzz(fuzz_key COUNT 100000 LINK sherd::sql)
sherd_fuzz(fuzz_row COUNT 100000 LINK sherd::sql)
sherd_fuzz(fuzz_batch COUNT 50000 LINK sherd::sql)
sherd_fuzz(fuzz_fragment COUNT 30000 LINK sherd::sql)
sherd_fuzz(fuzz_stats COUNT 10000 LINK sherd::router PRIVATE_INCLUDE ${root}/router)
sherd_fuzz(fuzz_type COUNT 50000 LINK sherd::sql)
sherd_fuzz(fuzz_json COUNT 30000 LINK sherd::sql PRIVATE_INCLUDE ${root}/sql)
sherd_fuzz(fuzz_search COUNT 20000 LINK sherd::sql PRIVATE_INCLUDE ${root}/sql)
sherd_fuzz(fuzz_spatial COUNT 10000 LINK sherd::sql PRIVATE_INCLUDE ${root}/sql)
sherd_fuzz(fuzz_entry COUNT 100000 LINK sherd::shard PRIVATE_INCLUDE ${root}/shard)
sherd_fuzz(fuzz_run COUNT 30000 LINK sherd::shard PRIVATE_INCLUDE ${root}/shard)
sherd_fuzz(fuzz_wire COUNT 100000 LINK sherd::replication PkgConfig::RAFT PRIVATE_INCLUDE ${root}/replication)
sherd_fuzz(fuzz_pb COUNT 50000 LINK sherd::api)
sherd_fuzz(fuzz_rpc COUNT 10000 LINK sherd::api PRIVATE_INCLUDE ${root}/api)
sherd_fuzz(fuzz_archive COUNT 3000 LINK sherd::router PRIVATE_INCLUDE ${root}/api ${root}/router)
sherd_fuzz(fuzz_framing COUNT 50000 LINK sherd::router PRIVATE_INCLUDE ${root}/router/frontend ${root}/router)
sherd_fuzz(fuzz_copy COUNT 50000 LINK sherd::router PRIVATE_INCLUDE ${root}/router)
sherd_fuzz(fuzz_sql COUNT 8000 LINK sherd::router)
sherd_fuzz(fuzz_plpgsql COUNT 4000 LINK sherd::router PRIVATE_INCLUDE ${root}/router)
# Not -I: analyze/ has a limits.h.
target_compile_options(fuzz_sql PRIVATE "SHELL:-iquote ${root}/router" "SHELL:-iquote ${root}/router/analyze")

# The front end alone, with a session and a socket of the test's own.
set(frontend ${root}/router/frontend)
sherd_fuzz(fuzz_pgwire COUNT 3000
  SOURCES ../unit/router/fake_session.c ${frontend}/batch.c ${frontend}/conn.c ${frontend}/encode.c ${frontend}/input.c
          ${frontend}/listen.c ${frontend}/oauth_bearer.c ${frontend}/query.c ${root}/router/catalog/passwords/scram.c ${frontend}/startup.c
          ${root}/router/catalog/encoding/encoding_binary.c ${root}/router/decoding/command_parse.c ${root}/router/session/report_fields.c
  LINK sherd::sql sherd::api_proto PkgConfig::OPENSSL PkgConfig::ICU
  PRIVATE_INCLUDE ${frontend} ${root}/router ${root}/router/include ${root}/metadata/include
                  ${root}/replication/include ${root}/api/include ${root}/test/unit/router)

# The seeds of binary formats: cmake --build ... --target fuzz_seeds && bin/fuzz_seeds test/fuzz/corpus
add_executable(fuzz_seeds EXCLUDE_FROM_ALL seeds.c)
target_link_libraries(fuzz_seeds PRIVATE sherd_flags sherd::sql sherd::api sherd::replication sherd::shard
                      PkgConfig::RAFT)
target_include_directories(fuzz_seeds PRIVATE ${CMAKE_CURRENT_SOURCE_DIR} ${root}/api ${root}/shard
                           ${root}/replication)
