sherd_library(replication
  SOURCES
    checkpoint.c
    damage.c
    state_age.c
    deliver.c
    directory.c
    disks.c
    early_election.c
    group.c
    host.c
    install_recv.c
    install_send.c
    intake.c
    io.c
    commit_hint.c lease.c promises.c
    log_store.c
    log_store_load.c
    membership.c
    move.c
    pace.c repair.c
    pressure.c
    propose.c
    quiesce.c
    roster.c
    rules.c
    salvage.c
    siblings.c
    space.c
    stall.c
    transport_tcp.c
    wire.c
  LINK sherd_base
  PRIVATE_LINK PkgConfig::RAFT PkgConfig::XXHASH PkgConfig::LZ4)
