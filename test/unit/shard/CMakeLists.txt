# One program per file of shard/, named after it (change, moved: what read.c and write.c do together; damage: all that walks the store; staging: large commits; outcomes: their ring in state.c; layers: bases, their layers and fetches); part_world.c is a participant alone in a simulated world.
set(private ${CMAKE_CURRENT_LIST_DIR}/../../../shard ${CMAKE_CURRENT_LIST_DIR}/../base)
foreach(subject mvcc entry rtc recent locks load_samples)
  sherd_test(test_shard_${subject} SOURCES test_${subject}.c LINK sherd::shard PRIVATE_INCLUDE ${private})
endforeach()
foreach(subject part in_place read scan cache change moved gc damage staging piece fences outcomes overlay export)
  sherd_test(test_shard_${subject} SOURCES test_${subject}.c part_world.c LINK sherd::shard
             PRIVATE_INCLUDE ${private})
endforeach()
foreach(subject server layers drain)
  sherd_test(test_shard_${subject} SOURCES test_${subject}.c server_world.c ../metadata/meta_world.c ../../lib/sim_net.c
             ../../lib/sim_rpc.c LINK sherd::shard
             PRIVATE_INCLUDE ${private} ${CMAKE_CURRENT_LIST_DIR}/../../lib ${CMAKE_CURRENT_LIST_DIR}/../../../base TIMEOUT 600)
endforeach()
sherd_test(test_shard_pair SOURCES test_pair.c server_world.c ../metadata/meta_world.c ../../lib/sim_net.c ../../lib/sim_rpc.c
           LINK sherd::shard
           PRIVATE_INCLUDE ${private} ${CMAKE_CURRENT_LIST_DIR}/../../lib ${CMAKE_CURRENT_LIST_DIR}/../../../metadata)
