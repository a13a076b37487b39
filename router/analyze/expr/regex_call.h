/* Chooses the rules of a call that runs a regular expression (sql/text/regex_rules.h). */
#ifndef ROUTER_ANALYZE_REGEX_CALL_H
#define ROUTER_ANALYZE_REGEX_CALL_H

#include "analyze/analyze.h"

/* Whether only ASCII characters have a class or a case under the collation. */
bool regex_is_ascii(const struct plan_env *env, struct arena *a, uint32_t collation);
/* False if that makes no difference to any pattern in the text. */
bool regex_ascii_matters(struct slice text);
/* Accepts any node. A call keeps its function if the collation does not matter for its pattern. */
void regex_call_prepare(struct analyzer *z, struct expr *e);

#endif
