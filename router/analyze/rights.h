/*
 * What a statement needs to be allowed, and which rows it may see and write.
 *
 * Analysis notes each use of a relation, with the role whose rights count there: the user, or the
 * owner of the view around it. At its end rights_finish() reads off which columns were used, and
 * adds the policies (policies.c). A superuser's statement has no uses, unless by another's view.
 *
 * Invariants
 *  1 A plan is made for one role, and only runs for it.
 *  2 A plan holds what is needed, never what was granted: rights_check() judges it before each run,
 *    by the catalog of that moment.
 *  3 Policies are part of the plan; it is void once other ones hold for its roles.
 */
#ifndef ROUTER_ANALYZE_RIGHTS_H
#define ROUTER_ANALYZE_RIGHTS_H

#include "catalog/acl.h"
#include "analyze.h"

struct rights_view {                    /* the text of a view or a policy is being analyzed */
    struct authority by;                /* whose privileges and policies count */
    const struct rights_use *policy_of; /* the innermost policy around it, or NULL */
};

struct rights_column {
    uint32_t attnum;
    int ordinal;    /* of a target: in the table that is written */
    int var, reads; /* and how often it had been read before this use */
    uint32_t needs;
};

struct rights_use {
    struct rights_use *next;
    struct rights_view as;
    uint32_t kind, id;                 /* for acl_of() */
    const Sherd__V1__TableDesc *table; /* or NULL */
    struct rel *rel;                   /* of a table; or NULL */
    const struct rel *view_rows;       /* of a view; or NULL */
    struct dml *dml;                   /* that writes it; or NULL */
    uint32_t needs;                    /* on the columns that name the right, or else on any */
    int ncolumns;
    struct rights_column *columns;
    bool has_policies;
    bool *is_applied; /* by policy of the table */
};

struct rights {
    struct rights_use *first, *last;
    uint32_t database;
    struct authority by; /* of the statement */
    bool has_row_security; /* one of its tables */
    /* rights_check() has passed with the catalog of this revision, and found that: */
    uint64_t passed;
    bool hides_values; /* it writes rows that its user may not read */
};

/* ---- analysis ---- */

/* For z->rights_view, while the statement's own text is analyzed. That of the server needs no privilege
 * on the schemas and tables that it names, and no policy holds for it. The code that it calls does. */
const struct rights_view *rights_of_statement(const struct plan_env *env);
/* A schema was named. */
struct status *rights_of_schema(struct analyzer *z, uint32_t schema) STATUS_MUST_CHECK;
/* The same for a type or a relation that the statement names with its schema. Stored texts pass. */
struct status *rights_of_name(struct analyzer *z, uint32_t schema) STATUS_MUST_CHECK;
/* A table, view, sequence or system relation is read through this item; NULL when nothing is noted. */
struct rights_use *rights_of_item(struct analyzer *z, const struct nsitem *it);
/* A locking clause reaches these rows. If they are those of a view, that needs UPDATE. */
void rights_of_locked(struct analyzer *z, const struct rel *rows);
/* It is the target of d, whose analysis need not be complete. */
void rights_of_target(struct analyzer *z, const struct nsitem *it, struct dml *d);
/* For z->rights_view, while the view's text is analyzed. */
const struct rights_view *rights_inside(struct analyzer *z, const Sherd__V1__TableDesc *view);
/* The view's rows, behind a barrier if it has one. */
struct rel *rights_barrier(struct analyzer *z, const Sherd__V1__TableDesc *view, struct rel *rows);
void rights_note_inserted(struct analyzer *z, struct dml *d, const int *ordinals, int n);
/* EXECUTE on the functions in z->env->routines. They are the user's calls, even inside a view. */
void rights_of_functions(struct analyzer *z);
struct status *rights_finish(struct analyzer *z) STATUS_MUST_CHECK;
/* All of it for COPY FROM. */
struct status *rights_of_copy(struct analyzer *z, const Sherd__V1__TableDesc *t,
                              const int *ordinals, int n) STATUS_MUST_CHECK;

/* ---- plans; r may be NULL ---- */

struct status *rights_check(struct rights *r, const struct catalog *c) STATUS_MUST_CHECK;
/* Whether the tables could also be read with these earlier privileges. */
struct status *rights_check_past(const struct rights *r, const struct catalog *now,
                                 const struct catalog *then) STATUS_MUST_CHECK;
bool rights_has_same_policies(const struct rights *r, const struct catalog *c);

/* ---- policies.c ---- */

enum policy_row { ROW_INSERTED, ROW_UPDATED, ROW_IN_CONFLICT, ROW_TO_UPDATE, ROW_TO_DELETE };

struct policy_check { /* a row that fails it is an error, not left out */
    struct policy_check *next;
    enum policy_row row;
    struct expr *cond;
    const char *name; /* of a restrictive policy; NULL: the permissive ones together */
};

struct status *policies_apply(struct analyzer *z, struct rights_use *u) STATUS_MUST_CHECK;
/* After the analysis of one of t's policies: the error that it gives to a role for which all of them hold. */
struct status *policy_verify_recursion(struct analyzer *z,
                                       const Sherd__V1__TableDesc *t) STATUS_MUST_CHECK;
/* Comparisons, and casts that only widen. */
bool call_cannot_fail(const struct expr *e);
/* Whether the condition may look at rows that its author may not: it fails for no value. */
bool expr_is_leakproof(const struct expr *e);
/* The condition, looking only at rows that pass the guard, wherever the planner puts it. */
struct expr *expr_guarded(struct arena *a, struct expr *guard, struct expr *cond);

#endif
