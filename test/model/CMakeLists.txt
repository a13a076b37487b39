# Explores schedules of small scenarios on whole clusters of the real code.
link_libraries(sherd::simulated)
get_target_property(replication_dir sherd_replication SOURCE_DIR)
get_target_property(shard_dir sherd_shard SOURCE_DIR)
get_target_property(api_dir sherd_api SOURCE_DIR)
get_target_property(router_dir sherd_router SOURCE_DIR)
sherd_executable(explore
  SOURCES explore.c run.c scenario.c ../sim/child.c ../sim/cluster.c ../sim/cluster_loops.c ../sim/history.c ../sim/rows.c ../lib/sim_net.c ../lib/sim_rpc.c
  LINK sherd_node_loops sherd_router sherd_shard sherd_metadata sherd_replication sherd_sql sherd_api sherd_base PkgConfig::RAFT)
target_include_directories(explore PRIVATE ${replication_dir} ${shard_dir} ${api_dir} ${router_dir})
# The catalog does not have this table. With the id of a user's table, the shards would delete its fence.
target_compile_definitions(explore PRIVATE ROWS_TABLE=3000u)

# Samples of the schedules with one deviation; test/long has all. The steps are primes, so each sample has every kind of deviation.
sherd_add_test(explore COMMAND explore --depth 1 --every 7 NEEDS explore TIMEOUT 600 LABELS sim)
sherd_add_test(explore_checked COMMAND explore --depth 1 --every 17 NEEDS explore TIMEOUT 600 LABELS sim)
# The same where every write goes into a piece.
sherd_add_test(explore_pieces COMMAND explore --depth 1 --every 11 --pieces 1
  NEEDS explore TIMEOUT 600 LABELS sim)

# The rules of large transactions as a model: every state of its scenarios, and each rule left out.
sherd_executable(model_pieces
  SOURCES pieces/background.c pieces/commit.c pieces/promises.c pieces/requests.c pieces/scenarios.c pieces/search.c
          pieces/store.c
  LINK sherd_base)
sherd_add_test(model_pieces COMMAND model_pieces NEEDS model_pieces TIMEOUT 120 LABELS sim)
sherd_add_test(model_pieces_bugs COMMAND model_pieces --bugs NEEDS model_pieces TIMEOUT 120 LABELS sim)

# The rules of read leases as a model, in the same way.
sherd_add_test(model_leases COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/leases.py TIMEOUT 120 LABELS sim)
