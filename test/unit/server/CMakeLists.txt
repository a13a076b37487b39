sherd_test(test_server_node_loops SOURCES test_node_loops.c LINK sherd::node_loops)
sherd_test(test_server_ring_file SOURCES test_ring_file.c ${CMAKE_SOURCE_DIR}/server/console/ring_file.c
  LINK sherd::base PkgConfig::XXHASH PRIVATE_INCLUDE ${CMAKE_SOURCE_DIR}/server/console)
sherd_test(test_server_links SOURCES test_links.c ../../lib/sim_net.c ../../lib/sim_rpc.c LINK sherd::node_loops)
