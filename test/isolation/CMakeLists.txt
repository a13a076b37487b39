# One process of sherd beside a private PostgreSQL 15 (or its recorded outcomes). The cluster is run by hand: README.md.
sherd_add_test(isolation COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/run.py NEEDS sherd sherdd TIMEOUT 1200
  LABELS integration ENVIRONMENT SHERD_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY} PYTHONDONTWRITEBYTECODE=1)
# The same with the sessions on different loops, on the release build.
sherd_add_test(isolation_loops COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/run.py --recorded PLAIN sherd sherdd TIMEOUT 1200
  LABELS integration ENVIRONMENT SHERD_BIN=${SHERD_PLAIN_BIN} SHERD_LOOPS=4 PYTHONDONTWRITEBYTECODE=1)
# Sessions that name no level reserve what they read. All specs run so among the long tests.
sherd_add_test(isolation_unnamed COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/run.py --recorded --on unnamed --level ser
  --only g2,g2-item,p4,phantom-*,write-skew*,read-only NEEDS sherd sherdd TIMEOUT 1200
  LABELS integration ENVIRONMENT SHERD_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY} PYTHONDONTWRITEBYTECODE=1)
