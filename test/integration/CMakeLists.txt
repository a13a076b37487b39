# Real processes on loopback. Needs psycopg2 and PostgreSQL's client tools (scripts/install-packages.sh --tests).
# Debian's own interpreter: the packaged psycopg2 and grpcio belong to it.
set(SHERD_PYTHON /usr/bin/python3)
function(sherd_integration name)
  # Sanitized servers on a busy machine may be silent for longer than production's leaders. These tests time elections.
  set(patience SHERD_ELECTION_MS=3000)
  if(name MATCHES "failover|replay|outcome|partition|disk_faults|placement|races|join|nodes")
    set(patience)
  endif()
  sherd_add_test(${name} COMMAND ${SHERD_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py ${ARGN}
    NEEDS sherd sherdd sherd_shared TIMEOUT 1200
    LABELS integration
    ENVIRONMENT SHERD_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY} PYTHONDONTWRITEBYTECODE=1 ${patience})
endfunction()
sherd_integration(test_failover)
sherd_integration(test_chinook)
sherd_integration(test_tpch)
sherd_integration(test_joins_beside_pg)
sherd_integration(test_schema)
sherd_integration(test_bad_config)
sherd_integration(test_login)
sherd_integration(test_calls)
sherd_integration(test_security)
sherd_integration(test_bad_input)
sherd_integration(test_disk_faults)
sherd_integration(test_drivers test_sqlalchemy.py test_psycopg3.py test_asyncpg.py JdbcTest.java node_test.js)
sherd_integration(test_clients)
sherd_integration(test_shell)
sherd_integration(test_interfaces test_grpc.py test_ddl.py test_catalog.py)
sherd_integration(test_replay)
sherd_integration(test_past)
sherd_integration(test_backup)
sherd_integration(test_reshard)
sherd_integration(test_limits)
sherd_integration(test_outcome)
sherd_integration(test_partition)
sherd_integration(test_statements_beside_pg)
sherd_integration(test_schema_beside_pg)
sherd_integration(test_types_beside_pg)
sherd_integration(test_locales)
sherd_integration(test_schema_deferred)
sherd_integration(test_schema_dump)
sherd_integration(test_tables)
sherd_integration(test_schema_size)
sherd_integration(test_copy_beside_pg)
sherd_integration(test_queries_beside_pg)
sherd_integration(test_search_beside_pg)
sherd_integration(test_inverted)
sherd_integration(test_planner)
sherd_integration(test_placement)
sherd_integration(test_sequences)
sherd_integration(test_advisory)
sherd_integration(test_audit)
sherd_integration(test_monitoring)
sherd_integration(test_addresses)
sherd_integration(test_notify)
sherd_integration(test_join)
sherd_integration(test_nodes)
sherd_integration(test_old_disks)
sherd_integration(test_shards)
sherd_integration(test_merge)
sherd_integration(test_rescue)
sherd_integration(test_races)
sherd_integration(test_update)
sherd_integration(test_compat)
sherd_integration(test_upgrade)
set_property(TEST test_upgrade PROPERTY TIMEOUT 3600) # the first time it builds the old release's server
set_tests_properties(test_upgrade PROPERTIES SKIP_RETURN_CODE 77)
sherd_integration(test_survival)
sherd_integration(test_spill)
sherd_integration(test_history)
sherd_integration(test_bulk)
sherd_integration(test_large)
sherd_integration(test_neighbours)
set_property(TEST test_survival test_neighbours PROPERTY TIMEOUT 3600) # large statements, sanitized

# Whole suites of recorded statements, where ../shared has them; on the release build, since it is the answers that count.
sherd_add_test(sql_suites COMMAND ${SHERD_PYTHON} ${CMAKE_SOURCE_DIR}/test/sql/suites.py PLAIN sherd sherdd TIMEOUT 1200
  LABELS sql ENVIRONMENT SHERD_BIN=${SHERD_PLAIN_BIN} PYTHONDONTWRITEBYTECODE=1)
sherd_add_test(differential COMMAND ${SHERD_PYTHON} ${CMAKE_SOURCE_DIR}/test/differential/run.py --statements 2000 --seed 1
  PLAIN sherd sherdd TIMEOUT 1200 LABELS sql ENVIRONMENT SHERD_BIN=${SHERD_PLAIN_BIN} SHERD_ELECTION_MS=3000 PYTHONDONTWRITEBYTECODE=1)
sherd_add_test(differential_joins COMMAND ${SHERD_PYTHON} ${CMAKE_SOURCE_DIR}/test/differential/joins.py
  NEEDS sherd sherdd TIMEOUT 1200 LABELS sql
  ENVIRONMENT SHERD_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY} SHERD_ELECTION_MS=3000 PYTHONDONTWRITEBYTECODE=1)
sherd_add_test(differential_bulk COMMAND ${SHERD_PYTHON} ${CMAKE_SOURCE_DIR}/test/differential/bulk.py --rows 6000 --steps 10
  NEEDS sherd sherdd TIMEOUT 1200 LABELS sql
  ENVIRONMENT SHERD_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY} SHERD_ELECTION_MS=3000 PYTHONDONTWRITEBYTECODE=1)
sherd_add_test(test_install COMMAND ${SHERD_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/test_install.py PLAIN product TIMEOUT 1200
  LABELS integration ENVIRONMENT SHERD_BIN=${SHERD_PLAIN_BIN} PYTHONDONTWRITEBYTECODE=1)
