# Every lease of a node whose clock has stopped, in a simulated cluster.
set(sim_dir ${CMAKE_SOURCE_DIR}/test/sim)
sherd_executable(stopped_clock
  SOURCES ${sim_dir}/stopped_clock.c ${sim_dir}/child.c ${sim_dir}/cluster.c ${sim_dir}/cluster_loops.c ${sim_dir}/client.c
          ${sim_dir}/../lib/sim_net.c ${sim_dir}/../lib/sim_rpc.c
  LINK sherd_node_loops sherd_router sherd_shard sherd_metadata sherd_replication sherd_sql sherd_api sherd_base PkgConfig::RAFT)
target_include_directories(stopped_clock PRIVATE ${CMAKE_SOURCE_DIR}/replication ${CMAKE_SOURCE_DIR}/shard ${CMAKE_SOURCE_DIR}/router)
sherd_add_test(stopped_clock COMMAND stopped_clock NEEDS stopped_clock TIMEOUT 120 LABELS sim)
