# Whole suites of recorded statements, where ../shared has them; on the release build, since it is the answers that count.
sherd_add_test(sql_suites COMMAND ${SHERD_PYTHON} ${CMAKE_SOURCE_DIR}/test/sql/suites.py NEEDS sherd sherdd TIMEOUT 1200
  LABELS sql)
