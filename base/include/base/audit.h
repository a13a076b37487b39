/*
 * The audit log of a node: one JSON object a line, chained by hashes (docs/operating/audit.md).
 *
 * A loop makes a line and queues it. A thread numbers, hashes, writes and syncs what is queued, and
 * tries again for as long as the disk refuses. The loop never waits for it: what does not fit the
 * queue is counted, and that count becomes a line of the chain. A second thread copies the queue
 * to a file that outlasts a crash. The loop waits for that copy, but not while the disk is slow.
 *
 * Thread rule: any loop may write lines. A simulated node has no audit log.
 */
#ifndef BASE_AUDIT_H
#define BASE_AUDIT_H

#include "base/buf.h"

#define AUDIT_TEXT_MAX 65536 /* of a statement; other strings are cut much sooner */

enum { AUDIT_READ = 1, AUDIT_WRITE = 2, AUDIT_OTHER = 4, AUDIT_ALL = 7 };

struct audit_rules { /* the section `audit` of the configuration */
    bool is_off;
    unsigned statements;      /* AUDIT_... */
    struct buf roles, tables; /* names, each with its NUL */
    bool hides_literals;
    bool refuses; /* work while the log is behind */
    uint64_t queue_bytes, rotate_bytes;
    uint32_t keep;
    bool writes_ahead; /* A statement runs only after a line about it is on disk. */
};
bool audit_rules_name(const struct buf *names, const char *name);

struct audit;
/* The rules are borrowed. They may be changed while no line is being made. */
struct audit *audit_create(const char *dir, uint64_t node_id, const struct audit_rules *rules);
void audit_destroy(struct audit *a); /* writes what is queued */

/* A line: begin, fields, end, with no park in between. False: no log is kept (a may be NULL). */
bool audit_begin(struct audit *a, const char *event);
void audit_name(struct audit *a, const char *key, const char *name); /* any bytes; NULL: no field */
void audit_text(struct audit *a, const char *key, struct slice text);
void audit_number(struct audit *a, const char *key, uint64_t n);
void audit_outcome(struct audit *a, const struct status *st, bool with_message);
/* is_routine: one of the many lines that are the first to be dropped. */
void audit_end(struct audit *a, bool is_routine);
struct fiber;
/* Also parks until the line has been synced. 53000 if the log cannot take it. */
struct status *audit_end_synced(struct fiber *f, struct audit *a) STATUS_MUST_CHECK;

/* 53000 when the log is behind and the rules say that no more work is taken then. a may be NULL. */
struct status *audit_admit(struct audit *a) STATUS_MUST_CHECK;
/* Whether the last write has failed or hangs, so that lines wait in memory. a may be NULL. */
bool audit_is_failing(const struct audit *a);

/* Files of any nodes, in any order. CORRUPT says where a line is missing or changed.
 * A file whose end cannot be checked is CORRUPT too, unless is_partial allows that. */
struct status *audit_verify(char *const *paths, size_t count, bool is_partial,
                            struct buf *out_report) STATUS_MUST_CHECK;

#endif
