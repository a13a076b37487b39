/* What the scheduler does about placement rules (rules.h), other than to choose nodes by them. */
#ifndef METADATA_RULE_STEPS_H
#define METADATA_RULE_STEPS_H

#include "scheduler.h"

/* A step of the place fiber: splits the shards of the batch in which two rules meet. */
struct status *sched_rule_borders(struct fiber *f, struct meta_sched *m) STATUS_MUST_CHECK;
/* 55000 unless the right shard may move to the nodes of the left one and be merged into it. */
struct status *sched_rules_allow_merge(struct meta_sched *m, const Sherd__V1__ShardDesc *left,
                                       const Sherd__V1__ShardDesc *right) STATUS_MUST_CHECK;
/* Whether the shard's replicas or its leader are not where its rule wants them. */
bool sched_is_against_rule(struct meta_sched *m, const struct sched_shard *ss);
/* Adds a sentence for each rule that is not met to a reply that has its nodes and shards. */
void sched_rules_status(struct meta_sched *m, struct arena *a, Sherd__V1__MetaStatusReply *reply);

#endif
