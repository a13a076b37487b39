/* What the files of this folder share. All of it belongs to loop 0. */
#ifndef SERVER_VERDICT_VERDICT_INTERNAL_H
#define SERVER_VERDICT_VERDICT_INTERNAL_H

#include "api/conditions.h"
#include "base/disk/secrets.h"
#include "base/zone.h"
#include "verdict.h"

/* ---- audited_tables.c ---- */

/* Replaces the text with a list of the names that match no table, and logs it if it has changed. */
void audited_tables_check(const struct node *n, struct buf *io_missing);

/* ---- clocks.c ---- */

void clock_judge_own(const struct node *n, struct diagnosis *l);
void clock_judge_cluster(const struct node *n, struct diagnosis *l);

/* ---- damaged_files.c ---- */

void damaged_files_judge(const struct node *n, struct diagnosis *l);
/* Of all nodes, since one that rejoins sends no heartbeats. */
void rejoins_judge(const struct node *n, const Sherd__V1__MetaStatusReply *r, struct diagnosis *l);

/* ---- records.c ---- */

/* Lists the archives in the status, and adds the findings that need this node's copy of the metadata. */
void records_judge(struct node *n, Sherd__V1__MetaStatusReply *r, struct diagnosis *l);

/* ---- rules.c ---- */

#define LIBRARIES_KEY "libraries" /* the shared key with their versions */

struct rules_watch; /* It starts the switch and the rebuilds of router/rules.h. */
struct rules_watch *rules_watch_start(struct node *n);
void rules_watch_stop(struct fiber *f, struct rules_watch *w);
/* Reports why the switch fails, on the node that tries it. */
void rules_watch_judge(const struct rules_watch *w, struct diagnosis *l);
void rules_judge(const struct node *n, struct diagnosis *l);

/* ---- self_check.c ---- */

struct self_check; /* The recent values of some metrics. mem_free() frees it. */
struct self_check *self_check_create(void);
void self_check_judge(struct self_check *c, const struct node *n, struct diagnosis *l);

/* ---- shared_keys.c ---- */

enum { FINGERPRINT_BYTES = 8 };

struct shared_keys {
    char password[(2 * FINGERPRINT_BYTES) + 1]; /* its fingerprint; empty: there is none */
    struct worker *reader;                      /* of the key files; or NULL */
    uint64_t backup_key_ids[SECRET_KEYS_MAX];
    int backup_key_count;         /* 0: the file cannot be read */
    uint64_t lost_storage_key_id; /* It was in use, but not in storage.key_file; or 0. */

    char tzdata[ZONE_VERSION_MAX]; /* The version at the node's start; empty if it is unknown. */
    char host_tzdata[ZONE_VERSION_MAX]; /* The same as of the last five seconds. */
};

void shared_keys_take_password(struct shared_keys *k, const struct node *n, const char *password);
/* Backups read their key file at each use, so it can change at any time. */
void shared_keys_read_file(struct fiber *f, struct shared_keys *k, const struct node *n);
/* A running node has its storage key in memory, and would miss the file only at its next start. */
void shared_keys_check_storage(struct fiber *f, struct shared_keys *k, const struct node *n);
/* An update of the host may come at any time. */
void shared_keys_read_tzdata(struct fiber *f, struct shared_keys *k, const struct node *n);
void shared_keys_judge(const struct shared_keys *k, const struct node *n, struct diagnosis *l);
void shared_keys_report(const struct shared_keys *k, const struct config *c, struct arena *a,
                        Sherd__V1__NodeHealth *out);

/* Fills r->pair. It needs r->archives. */
void pair_judge(struct node *n, Sherd__V1__MetaStatusReply *r, struct diagnosis *l);
/* On each router of a standby. */
void pair_judge_keys(const struct shared_keys *k, const struct node *n, struct diagnosis *l);
/* Sets the metrics of the pair. NULL removes them. */
void pair_publish(const Sherd__V1__PairStatus *pair);

#endif
