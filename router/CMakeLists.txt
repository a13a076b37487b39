# Router: front ends, sessions, analysis, planning, dispatch, transaction coordinator.
file(GLOB_RECURSE ROUTER_SOURCES CONFIGURE_DEPENDS *.c)
sherd_library(router
  SOURCES ${ROUTER_SOURCES}
  LINK sherd::base sherd::api sherd::archive sherd::sql sherd::metadata sherd_ext_pgquery
  PRIVATE_LINK PkgConfig::OPENSSL PkgConfig::ICU PkgConfig::XXHASH PkgConfig::CJOSE ${CMAKE_DL_LIBS})

# A violated assertion of these ends the session that met it, not the process (docs/operating/faults.md, "Internal errors"). The files
# that are left out serve all sessions.
set(client_code ${ROUTER_SOURCES})
list(FILTER client_code INCLUDE REGEX "/(frontend|session|catalog|analyze|plan|plpgsql|print|exec|check|diff|decoding)/[^/]*$|/router/(session|analyze|plan|exec|catalog/[a-z]*)/")
list(FILTER client_code EXCLUDE REGEX "/(session/(plan_cache|admission/[a-z]*|tenant/quota|peers|functions/sequence_(blocks|recall)|forward/routes)|frontend/(grpc_[a-z]*|login|spread)|exec/row_key)\\.c$")
list(FILTER client_code EXCLUDE REGEX "/(catalog/(cache_sweep|centroid_cache|system|objects|table_set|type_facts)|exec/read/system_(rows|wanted)|session/(descriptors|observe/[a-z_]*))\\.c$")
set_source_files_properties(${client_code} PROPERTIES COMPILE_DEFINITIONS SHERD_CLIENT_CODE=1)
# Only the code that runs plans may evaluate an expression without a check of EXECUTE (catalog/permitted.h).
set(needs_permits ${ROUTER_SOURCES})
list(FILTER needs_permits EXCLUDE REGEX "/router/(exec/.*|plpgsql/eval\\.c|txn/txn_kept\\.c|catalog/permitted\\.c)$")
set_property(SOURCE ${needs_permits} APPEND PROPERTY COMPILE_DEFINITIONS ROUTER_NEEDS_PERMITS=1)
set_source_files_properties(frontend/grpc_sql.c PROPERTIES COMPILE_OPTIONS "${SHERD_LISTS_ON_STACK}")
