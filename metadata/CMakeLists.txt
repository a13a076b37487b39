# metadata: the metadata group's state machine and services, and the client every node has.
sherd_library(metadata
  SOURCES
    omap.c keys.c fsm.c tso.c
    server.c requests.c watch.c oracle.c nodes.c bootstrap.c scheduler.c split.c place.c fence.c upgrade.c advisory.c
    members.c seat.c leave.c health.c follow.c past.c shared_buckets.c
    history.c merge.c compare.c diverged.c locality.c placement.c placement_survey.c rules.c rule_steps.c rescue.c survey.c
    client.c mirror.c timestamp.c timestamp_relay.c shard_map.c catalog.c mentions.c jobs.c by_hand.c replica_check.c
    sched_index.c spread.c leaders.c load.c presplit.c
    detector.c quiet.c reports.c
  LINK sherd::base sherd::api sherd::replication
  PRIVATE_LINK sherd::sql)
