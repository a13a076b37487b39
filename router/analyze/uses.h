/* Analyzes a stored definition to learn what it uses (catalog/definition.h). */
#ifndef ROUTER_ANALYZE_USES_H
#define ROUTER_ANALYZE_USES_H

#include "analyze/parse/trace.h"

#include "catalog/dependency.h"

struct analyzed_definition {
    struct trace *trace;      /* with the relations and composite types that it reads */
    struct literals literals; /* their locations count from the start of the stored text */
    PgQuery__Node *tree;      /* an expression or a SELECT; NULL if the text does not parse */
    struct expr *value;       /* of an expression */
    bool is_valid;            /* otherwise the notes end where the analysis failed */
};

/* All results live in the arena. A text that no longer makes sense, which an earlier release may
 * have left behind, is not an error: it must remain possible to drop it. */
struct status *definition_analyze(const struct plan_env *env, struct arena *a,
                                  const struct definition *def,
                                  struct analyzed_definition *out) STATUS_MUST_CHECK;

/* The sources to store for a query that was analyzed with this trace. */
Sherd__V1__ViewSource **trace_sources(const struct catalog *c, struct arena *a,
                                      const struct trace *trace, size_t *out_n);

/* What the functions of catalog/dependency.h need. env must outlive their calls. */
struct dependency_source dependencies_in(const struct plan_env *env);

/* Gives env the variables that the definition can name: the parameters, in a routine's statement. */
struct status *definition_enter(struct plan_env *env, struct arena *a,
                                const struct definition *def) STATUS_MUST_CHECK;

#endif
