/* Finds the conditions of api/conditions.h, and exports them as metrics. README.md has the flow. */
#ifndef SERVER_VERDICT_VERDICT_H
#define SERVER_VERDICT_VERDICT_H

#include "node.h"

/* Before the first heartbeat. */
void verdict_start(struct fiber *f, struct node *n);
/* After the last heartbeat and the last status. It does nothing without a start. */
/* Before the router stops, and before verdict_stop(). */
void verdict_leave_router(struct fiber *f, struct node *n);
void verdict_stop(struct fiber *f, struct node *n);
/* SIGHUP has read the configuration again. */
void verdict_take_password(struct node *n, const struct config *fresh);

/* For a heartbeat: what this node finds wrong with itself, and its keys that must be equal. */
Sherd__V1__NodeHealth *verdict_report(struct node *n, struct arena *a);
/* Adds `archives` and `verdict` to a status that assess_status() has completed. */
void verdict_add(struct node *n, struct arena *a, Sherd__V1__MetaStatusReply *r);
/* The verdict if the metadata leader does not answer. `problem` explains that, or is NULL. */
Sherd__V1__Verdict *verdict_without_leader(const struct status *problem, bool reaches_majority,
                                           struct arena *a);

#endif
