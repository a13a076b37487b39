/*
 * A *suspect* is what a session has run last, or a running job, under its key of base/crash/blocklist.h. A crash
 * knows only the key, and this list has the role and the text.
 *
 * Thread rule: a suspect belongs to its session or job. Any thread may call suspects_describe().
 */
#ifndef ROUTER_SUSPECTS_H
#define ROUTER_SUSPECTS_H

#include "base/crash/blocklist.h"

struct suspect;

/* Appends SQL without its constants: redact() of stats/redact.h. A job's suspect has NULL. */
typedef void (*suspect_redactor)(struct slice sql, size_t most, struct buf *out);
struct suspect *suspect_create(suspect_redactor redact);
void suspect_destroy(struct suspect *x); /* NULL is fine. */
/* Takes it, and keeps it listed until the next call, because its block is recorded a little later. */
void suspect_retain(struct suspect *x);
/* Copies the beginning of each text. A job has an empty role and database, and its text is no SQL. */
void suspect_set(struct suspect *x, uint64_t key, const char *role, const char *database,
                 struct slice text);
/* Makes it the COMMIT that follows its statement, and returns the key of that. */
uint64_t suspect_commit(struct suspect *x);
uint64_t suspect_key(const struct suspect *x);

/* A part of a statement or job that is blocked under a key of its own, because other nodes would repeat it. */
struct suspect_step {
    struct suspect *suspect;
    struct blame former;
};

/* Fails if the step is blocked. Otherwise a crash blocks both it and its caller, until suspect_step_end(). */
struct status *suspect_step_begin(uint64_t key, struct slice text,
                                  struct suspect_step *out) STATUS_MUST_CHECK;
void suspect_step_end(struct suspect_step step);

/* Fills in the text of the entry if a suspect of this process has its key. Constants are left out. */
void suspects_describe(struct blocked *entry);

#endif
