/* Chooses the rules of a call that runs a regular expression (sql/text/regex_rules.h). */
#ifndef ROUTER_ANALYZE_REGEX_CALL_H
#define ROUTER_ANALYZE_REGEX_CALL_H

#include "analyze/analyze.h"
#include "sql/text/regex_rules.h"

enum regex_rules regex_rules_of(const struct plan_env *env, struct arena *a, uint32_t collation);
/* False if every pattern in the text means the same under these rules as under the original ones. */
bool regex_rules_matter(enum regex_rules rules, struct slice text);
/* Accepts any node. A call keeps its function if the rules do not matter for its pattern, so that it
 * still matches the expressions of older indexes. */
void regex_call_prepare(struct analyzer *z, struct expr *e);

#endif
