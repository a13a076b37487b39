# The share that downloads nothing; on the release build, since it is the answers that count.
function(sherd_app name)
  sherd_add_test(${name} COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py --nodes 1 ${ARGN}
    PLAIN sherd sherdd TIMEOUT 1200 LABELS apps
    ENVIRONMENT SHERD_BIN=${SHERD_PLAIN_BIN} SHERD_ELECTION_MS=3000 PYTHONDONTWRITEBYTECODE=1)
endfunction()
sherd_app(app_django)
sherd_app(app_sqlalchemy sqlalchemy)
sherd_app(app_tools everything psql catalogs catalog_keys)
