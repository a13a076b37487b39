# Real processes on loopback. Needs psycopg2 and PostgreSQL's client tools (scripts/install-packages.sh --tests).
set(SHERD_RUN ${CMAKE_CURRENT_SOURCE_DIR}/run)

# Each script test_*.py in the folders here is a test, with these arguments.
set(test_drivers_arguments test_sqlalchemy.py test_psycopg3.py test_asyncpg.py JdbcTest.java node_test.js)
set(test_interfaces_arguments test_grpc.py test_ddl.py test_catalog.py)
# The servers have the default timers, and split and move shards by load. These tests rely on where shards and leaders are, or count
# calls and retries, so nothing moves by load in them.
set(fixed_placement advisory contention cross_shard disk_faults failover forward growth large merge orm_shapes outcome partition past
  placement races read_leases reclaiming region_rules regions replay replica_check reservations reshard saved_calls schedules second_runs
  shard_load shards soak table_locks)
# These also have elections of 3 s: one sends statements that stall a sanitized leader, and one runs an old release.
set(long_elections bad_input upgrade)
file(GLOB scripts CONFIGURE_DEPENDS */test_*.py)
list(FILTER scripts EXCLUDE REGEX "/test_install\\.py$")
foreach(script IN LISTS scripts)
  get_filename_component(name ${script} NAME_WE)
  string(REGEX REPLACE "^test_" "" subject ${name})
  set(settings)
  if(subject IN_LIST long_elections)
    set(settings SHERD_ELECTION_MS=3000)
  elseif(subject IN_LIST fixed_placement)
    set(settings SHERDD_CLUSTER_FOLLOW_AFTER=0s)
  endif()
  sherd_add_test(${name} COMMAND ${SHERD_RUN} ${name} ${${name}_arguments} NEEDS sherd sherdd sherd_shared TIMEOUT 1200
    LABELS integration ENVIRONMENT SHERD_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${settings})
endforeach()
# The first builds the old release's server once. The others run large statements, which is slow with sanitizers.
set_property(TEST test_upgrade test_survival test_neighbours PROPERTY TIMEOUT 3600)

foreach(major 17 18)
  sherd_add_test(test_queries_beside_pg${major} COMMAND ${SHERD_RUN} test_queries_beside_pg --postgres ${major}
    NEEDS sherd sherdd TIMEOUT 1200 LABELS integration ENVIRONMENT SHERD_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
endforeach()
sherd_add_test(test_install COMMAND ${SHERD_RUN} test_install PLAIN product TIMEOUT 1200
  LABELS integration ENVIRONMENT SHERD_BIN=${SHERD_PLAIN_BIN})
sherd_add_test(unicode_table COMMAND ${SHERD_PYTHON} ${CMAKE_SOURCE_DIR}/scripts/unicode_table.py --check TIMEOUT 60 LABELS sql)
