# base: what every part needs and no part owns. The wrappers of libuv, LevelDB, libyaml and
# Boost.Context live here and nowhere else, hence PRIVATE_LINK.
include(leveldb)
sherd_library(base
  SOURCES
    status.c check.c mem.c account.c arena.c buf.c rng.c buggify.c failpoint.c log.c metrics.c
    long_bytes.c thread.c
    loop.c loops.c loops_pause.c cores.c loop_uv.c watchdog.c sim.c sim_loop.c fiber.c stack.c aside.c
    json_writer.c stack_dump.c
    ldb.cc ldb_batch.c ldb_env.c ldb_memtable.cc ldb_patch.c ldb_table.c
    ldb_block.c ldb_merger.cc ldb_reader.cc store_table.c store_map.c store_merge.c cpu.c
    store.c store_hot.c store_leveldb.c store_log.c store_mem.c tcp.c writes.c conf.c config.c fs.c version.c zone.c
    config_access.c temp.c tls.c tls_issue.c tls_pem.c audit.c audit_file.c config_audit.c cgroup.c low_latency.c
    sim_cost.c
  LINK Threads::Threads
  PRIVATE_LINK PkgConfig::UV PkgConfig::YAML PkgConfig::OPENSSL PkgConfig::ISAL PkgConfig::XXHASH
    sherd_ext_leveldb sherd_ext_fcontext)
target_sources(sherd_base PRIVATE config_settings.c disk_sync.c installation.c $<TARGET_OBJECTS:sherd_leveldb>)
# Programs are linked as C, without the sanitizers' parts for C++.
set_source_files_properties(ldb.cc ldb_memtable.cc ldb_merger.cc ldb_reader.cc PROPERTIES COMPILE_OPTIONS
  "-fno-exceptions;-fno-sanitize=vptr;$<$<CXX_COMPILER_ID:Clang>:-fno-sanitize=function>")

set(release ${CMAKE_CURRENT_BINARY_DIR}/release.c)
add_custom_target(sherd_release BYPRODUCTS ${release} VERBATIM COMMAND ${CMAKE_COMMAND} -DSOURCE=${CMAKE_SOURCE_DIR}
  -DVERSION=${PROJECT_VERSION} -DOUTPUT=${release} -P ${CMAKE_SOURCE_DIR}/cmake/release.cmake)
target_sources(sherd_base PRIVATE ${release})
