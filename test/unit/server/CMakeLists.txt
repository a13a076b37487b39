sherd_test(test_server_node_loops SOURCES test_node_loops.c LINK sherd::node_loops)
