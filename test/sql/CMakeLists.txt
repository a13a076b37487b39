# Whole suites of recorded statements, where ../shared has them; on the release build, since it is the answers that count.
sherd_add_test(sql_suites COMMAND ${SHERD_PYTHON} ${CMAKE_SOURCE_DIR}/test/sql/suites.py PLAIN sherd sherdd TIMEOUT 1200
  LABELS sql ENVIRONMENT SHERD_BIN=${SHERD_PLAIN_BIN} SHERDD_CLUSTER_FOLLOW_AFTER=0s PYTHONDONTWRITEBYTECODE=1)
