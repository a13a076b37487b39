get_target_property(replication_dir sherd_replication SOURCE_DIR)
foreach(name damage disks early_election group group_tcp log_store pace pressure promises rules stall wire)
  set(sources test_${name}.c)
  set(alone)
  if(name STREQUAL group_tcp)
    set(alone ALONE) # It listens again on a port that it had, which another test's connection could take.
    list(APPEND sources ../../lib/log_fsm.c)
  elseif(name MATCHES "^(damage|disks|early_election|group|pace|pressure|promises|rules|stall)$")
    list(APPEND sources group_world.c ../../lib/log_fsm.c ../../lib/sim_net.c)
  endif()
  sherd_test(test_replication_${name} ${alone} SOURCES ${sources}
             LINK sherd_replication sherd_base PkgConfig::RAFT
             PRIVATE_INCLUDE ${replication_dir} ${CMAKE_CURRENT_LIST_DIR}/../base LABELS unit replication)
endforeach()
set_property(SOURCE test_damage.c PROPERTY INCLUDE_DIRECTORIES ${CMAKE_SOURCE_DIR}/base)
