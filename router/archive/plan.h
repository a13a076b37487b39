/*
 * Planning a restore: from the catalog of a moment to one change of this cluster's catalog.
 *
 * An object of the backup is *taken* (it is written), *bound* (it stands for one that is here), or
 * both (it replaces that one). What is taken and not bound gets new ids.
 */
#ifndef ROUTER_ARCHIVE_PLAN_H
#define ROUTER_ARCHIVE_PLAN_H

#include "command.h"
#include "ddl/copy/template.h"
#include "exec/exec.h"
#include "jobs.h"
#include "metadata/special_tables.h"

enum role_rule { ROLES_BY_EVIDENCE, ROLES_BY_ID, ROLES_BY_NAME }; /* see role_match.h */

struct restore_wish {
    const struct plan_env *env; /* of who asks; NULL with LEVEL_WHOLE */
    enum level level;
    const struct target *targets;
    int ntargets;
    const Sherd__V1__DatabaseDesc *copy; /* CREATE DATABASE: what it has said */
    const Sherd__V1__ArchiveManifest *manifest;
    const char *manifest_name;
    uint64_t moment;
    struct active_job *job; /* collects the notices if no session asks */
    bool pauses_jobs;
    const struct template_request *request; /* of CREATE DATABASE; else NULL */
    bool is_branch;
    bool pauses_by_default; /* as pauses_jobs, but only where something is scheduled */
    bool is_of_other_cluster;
    enum role_rule role_rule;
    uint64_t origin;          /* of the backup's roles, as in ddl/access/former_roles.h */
    struct session *verifier; /* gets the warnings of a dry plan; or NULL */
    bool is_dry; /* see restore_plan_dry() */
};

/* Stores the plan of the job. */
struct status *restore_plan(struct fiber *f, struct job_run *run,
                            const struct restore_wish *wish) STATUS_MUST_CHECK;
/* The same for CREATE DATABASE ... TEMPLATE. */
struct status *template_plan(struct fiber *f, struct job_run *run) STATUS_MUST_CHECK;

/* The same for a trial: all that the backup holds. That plan must never be published. */
struct status *restore_plan_trial(struct fiber *f, struct job_run *run,
                                  const struct chain *chain) STATUS_MUST_CHECK;
/* For VERIFY: plans a restore into an empty cluster, and changes nothing in this one. The objects keep
 * their ids. d->catalog is empty, and d->change receives them, except for object_is_of_relation(). */
struct planning;
struct status *restore_plan_dry(struct ddl *d, const struct restore_wish *wish,
                                struct planning *out) STATUS_MUST_CHECK;

/* ---- between plan.c and plan_*.c ---- */

#define WHOLE_HINT "Restore the whole database under another name, and copy from there."

struct planning {
    struct ddl *d; /* gathers the change */
    const struct restore_wish *wish;
    struct objects all;
    struct id_map owners;  /* id in the backup: 1 + index of the object that has it */
    struct id_map ids;     /* id in the backup: id here */
    struct id_map roles;   /* those here that are needed */
    struct object *at;     /* whose ids are being visited */
    struct object *warned; /* the last one that was reported to use a missing object */
    uint32_t spare_ids;    /* RANGE_CODES ids that nothing will have; 0: not needed yet */
    struct object **named; /* RESTORE TABLE: of each target */
    struct key_set names;     /* for object_named() */
    struct key_set role_names;   /* as in the backup: the index of the object */
    struct id_map doubted_roles; /* by their ids in the backup */
    struct id_map replaced;   /* the ids here of what the restore replaces */
    struct id_map traits;     /* id of a special table in the backup: its enum table_trait */
    struct id_map settings;   /* id of a database here: 1 + index of its settings */
    struct catalog *original; /* RESTORE TABLE: the tables' database in the backup */
    bool has_index_code;      /* of a table that is taken */
};

#define EACH_OBJECT(o, p)                                                                          \
    for (struct object * (o) = (p)->all.v; (o) < (p)->all.v + (p)->all.n; (o)++)

/* See objects_step(). */
static inline struct status *plan_step(const struct planning *p)
{
    return objects_step(p->d->f, &p->all);
}

/* NULL: there is none. within: its schema; of a schema its database; else 0. */
struct object *object_with(const struct planning *p, uint32_t id);
struct object *object_named(const struct planning *p, enum object_kind kind, uint32_t within,
                            const char *name);
static inline bool object_is_of_relation(const struct object *o)
{
    return o->kind == KIND_TABLE || o->kind == KIND_SEQUENCE || o->kind == KIND_STATE;
}
bool id_is_taken(const struct planning *p, uint32_t id);
static inline bool table_has_trait(const struct planning *p, const struct object *o,
                                   enum table_trait trait)
{
    return o->kind == KIND_TABLE && (id_map_get(&p->traits, o->id) & trait) != 0;
}
/* Removes unfinished indexes, and what dropped columns refer to. */
void settle_table(struct arena *a, Sherd__V1__TableDesc *t);
/* Removes what t cannot have: parents and heirs that are not restored, and the parts that use
 * temporary objects. */
void cut_missing(struct planning *p, Sherd__V1__TableDesc *t);
/* The same for all tables that are taken. It also detaches partitions that new ids would invalidate. */
struct status *cut_tables(struct planning *p) STATUS_MUST_CHECK;
/* Makes a partition a table of its own. */
void cut_from_parent(Sherd__V1__TableDesc *t);
struct status *not_in_backup(const struct planning *p, const char *noun, const char *sqlstate,
                             const char *name);
/* The change rests on it. */
struct status *schema_rest_on(struct planning *p, const Sherd__V1__SchemaDesc *s) STATUS_MUST_CHECK;

/* Binds a database of the backup to one here, which must be empty. */
struct status *replace_database(struct planning *p, const struct object *db,
                                const Sherd__V1__DatabaseDesc *here) STATUS_MUST_CHECK;
/* After all objects have been put into the change. */
void delete_replaced(struct planning *p);

/* Binds every role to its namesake, and takes them all if the statement asks for that. */
void bind_roles(struct planning *p);
/* Before cluster version 13, turns the roles in the taken objects into names (catalog/role_refs.h). */
struct status *name_roles(struct planning *p) STATUS_MUST_CHECK;
struct status *cut_role_cycles(const struct planning *p) STATUS_MUST_CHECK;
struct status *choose_roles(struct planning *p) STATUS_MUST_CHECK;

struct status *choose_tables(struct planning *p) STATUS_MUST_CHECK;
/* Once all ids are those of this cluster. */
struct status *place_tables(struct planning *p) STATUS_MUST_CHECK;
/* The id of the routine here that has the schema, name and inputs of o; 0: there is none. The schemas
 * and types must be bound. */
uint32_t routine_here(const struct planning *p, const struct object *o);
/* Refuses the restore if an index of a restored table would call another definition than it did. */
struct status *check_index_routines(struct planning *p) STATUS_MUST_CHECK;
/* These two come after all objects but those of relations have been put into the change. The first gives
 * d->catalog with all that is taken; it lives as long as `a`. */
struct status *plan_catalog(struct planning *p, struct arena *a, struct catalog **out) STATUS_MUST_CHECK;
struct status *renew_index_code(struct planning *p) STATUS_MUST_CHECK;
/* Adds the object and its names to the change of d. */
struct status *object_put(struct planning *p, const struct object *o, struct ddl *d) STATUS_MUST_CHECK;

/* Sends a notice (SQLSTATE 00000) or a warning to whoever asks. Takes it. */
void plan_tell(const struct planning *p, struct status *notice);
#define plan_notice(p, ...) plan_tell(p, status_sql(INVALID, "00000", __VA_ARGS__))

#endif
