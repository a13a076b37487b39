# sherdd: config to roles, administration, monitoring.
# The parts of each loop: the simulator builds its nodes with them too.
sherd_library(node_loops
  SOURCES node_loops.c node_shards.c node_routers.c start_decision.c migrations/old_nodes.c
    links/links.c links/probe.c links/calls.c links/raft.c links/stream.c links/frame.c links/view.c
  LINK sherd::base sherd::api sherd::replication sherd::metadata sherd::shard sherd::router)
target_include_directories(sherd_node_loops INTERFACE ${CMAKE_CURRENT_SOURCE_DIR})
sherd_library(server
  SOURCES node.c node_stores.c identity.c formation.c admin.c http.c lead_probe.c security.c witness.c keeper.c quorum.c rescue.c
  LINK sherd::node_loops sherd::base sherd::api sherd::sql sherd::replication sherd::metadata sherd::shard sherd::router
  PRIVATE_LINK PkgConfig::MICROHTTPD PkgConfig::XXHASH)
target_sources(sherd_server PRIVATE addresses.c assess.c copies.c grpc_uploads.c health.c log_sweep.c machine.c node_channels.c node_disk.c node_encryption.c node_space.c sockets.c)
target_sources(sherd_server PRIVATE store_folders.c store_labels.c migrations/full_stop.c migrations/migrations.c)
target_sources(sherd_server PRIVATE verdict/audited_tables.c verdict/clocks.c verdict/damaged_files.c verdict/pair.c verdict/records.c verdict/rules.c verdict/self_check.c verdict/shared_keys.c verdict/verdict.c)
target_sources(sherd_server PRIVATE crashes/keeper.c crashes/reporter.c rejoin.c salvage.c salvage_copy.c scrub.c set_aside.c)
target_link_libraries(sherd_server PRIVATE PkgConfig::OPENSSL)
sherd_executable(sherdd SOURCES main.c temporary.c LINK sherd_server PkgConfig::OPENSSL)
sherd_link_in(sherdd)

# The C library's allocator keeps what a large statement has freed, since small blocks lie in between. Sanitizers bring
# their own.
if(NOT SHERD_SANITIZE)
  find_library(JEMALLOC_LIBRARY NAMES jemalloc_pic)
  if(JEMALLOC_LIBRARY)
    target_link_libraries(sherdd PRIVATE ${JEMALLOC_LIBRARY})
    target_compile_definitions(sherdd PRIVATE SHERD_JEMALLOC)
    target_link_options(sherdd PRIVATE -Wl,--undefined=malloc) # else the C library's would be found first
    # Otherwise a jemalloc in LD_PRELOAD would serve operator new, and pass its blocks to our free().
    target_link_options(sherdd PRIVATE -Wl,--undefined=_Znwm)
  else()
    message(WARNING "libjemalloc-dev is not installed: the server will keep memory that it has freed")
  endif()
endif()

include(console/assets.cmake)
target_sources(sherd_server PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/console_assets.c console/calls.c console/cluster_view.c console/console.c
  console/gateway.c console/last_known.c console/recorder.c console/report.c console/ring_file.c console/timelines.c)
set_source_files_properties(console/console.c PROPERTIES COMPILE_OPTIONS "${SHERD_LISTS_ON_STACK}")
