# One process of sherd, with the sessions on different loops, against PostgreSQL's recorded outcomes. The long tests have other set-ups.
sherd_add_test(isolation COMMAND ${SHERD_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/run.py --recorded NEEDS sherd sherdd TIMEOUT 1200
  LABELS integration ENVIRONMENT SHERD_LOOPS=4)
# Sessions that name no level reserve what they read. All specs run so among the long tests.
sherd_add_test(isolation_unnamed COMMAND ${SHERD_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/run.py --recorded --on unnamed --level ser
  --only g2,g2-item,p4,phantom-*,write-skew*,read-only NEEDS sherd sherdd TIMEOUT 1200
  LABELS integration)
sherd_add_test(isolation_schedules COMMAND ${SHERD_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/schedules/run.py --cases
  NEEDS sherd sherdd TIMEOUT 600 LABELS integration)
# Without moves, the schedules also have the steps that a replay cannot repeat.
sherd_add_test(isolation_schedules_still COMMAND ${SHERD_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/schedules/run.py --without moves
  NEEDS sherd sherdd TIMEOUT 600 LABELS integration)
