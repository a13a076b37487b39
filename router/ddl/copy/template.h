/* CREATE DATABASE ... TEMPLATE is a restore whose rows come from the shards, not from files. Usually it makes a
 * branch, which leaves most of them where they are (archive/branch.h). */
#ifndef ROUTER_DDL_COPY_TEMPLATE_H
#define ROUTER_DDL_COPY_TEMPLATE_H

#include "copy_job.h"

enum {
    BRANCHES_MAX = 1000,
    BRANCH_LAYERS_MAX = 16,
    BRANCH_COPY_BYTES_DEFAULT = 1 << 20,
    BRANCH_COPY_BYTES_MAX = 8 << 20,
};

struct template_options {
    uint64_t as_of;          /* 0: now */
    uint32_t copy_bytes_max; /* N4: small layers are copied up to this sum, */
    uint32_t layers_max;     /* and the newest one whatever its size, if it would be one too many */
    bool pauses_jobs;
    bool names_pause;   /* PAUSE_JOBS was given */
    bool copies_access; /* the grants on the database, and its settings */
    bool is_schema_only;
    bool is_full_copy; /* STRATEGY wal_log */
    bool tunes_layers; /* MAX_COPY_BYTES or MAX_LAYERS was given */
};
#define TEMPLATE_OPTIONS_DEFAULT                                                                   \
    {                                                                                              \
        .copy_bytes_max = BRANCH_COPY_BYTES_DEFAULT, .layers_max = BRANCH_LAYERS_MAX               \
    }

/* The state with which such a job starts, in the job's arena. The job makes its plan from it. */
struct template_request {
    Sherd__V1__DatabaseDesc *from, *fresh;
    struct plan_env env; /* only the user and the database */
    struct template_options options;
    bool is_branch;
};

/* Reads an option of CREATE DATABASE. *out_is_known is false if it is none of those above. */
struct status *template_option(struct ddl *d, const PgQuery__DefElem *e,
                               struct template_options *io, bool *out_is_known) STATUS_MUST_CHECK;
/* Whether the statement is one that copied before there were branches. It does so again at their limits. */
bool template_may_copy_instead(const struct template_request *x);
/* The notice that says so. It takes the reason. */
struct status *template_copies_instead(const struct template_request *x, struct status *reason);

/* The most important way in which a database differs from a new one. Temporary objects do not count. */
enum database_contents {
    CONTENTS_NONE,
    CONTENTS_ATTRIBUTES, /* comments, privileges, or the owner or absence of the schema public */
    CONTENTS_PUBLICATIONS,
    CONTENTS_OBJECTS,
};
#define PUBLIC_SCHEMA_COMMENT "standard public schema"
enum database_contents database_contents(const struct catalog *c, uint32_t id);
/* CREATE DATABASE ... TEMPLATE: as of one moment, while others write. It commits by itself.
 * fresh: the descriptor of the copy, but for its id. */
struct status *database_copy(struct ddl *d, const Sherd__V1__DatabaseDesc *from,
                             const Sherd__V1__DatabaseDesc *fresh,
                             const struct template_options *options) STATUS_MUST_CHECK;

/* Reads the value of the option pause_jobs, of RESTORE or CREATE DATABASE. */
struct status *pause_jobs_read(struct arena *a, const char *value, bool *out) STATUS_MUST_CHECK;

static inline const char *notice_severity(const struct status *notice)
{
    return strcmp(notice->sqlstate, "00000") == 0 ? "NOTICE" : "WARNING";
}

#endif
