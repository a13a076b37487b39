/*
 * Under the collation "C", only ASCII characters have a class or a case. Each function that runs a
 * pattern has a twin for that, with the same id.
 */
#ifndef SQL_TEXT_REGEX_RULES_H
#define SQL_TEXT_REGEX_RULES_H

struct func_def;

/* Whether the second argument of f is a pattern, or a path that can hold one. f may be NULL. */
bool func_runs_pattern(const struct func_def *f);
/* The twin of f, or f if it has none. */
const struct func_def *func_with_ascii_regex(const struct func_def *f);
/* f may be NULL. */
bool func_has_ascii_regex(const struct func_def *f);

/* Whether f converts case or runs a pattern, and gave other results up to release 0.4. */
bool func_has_corrected_results(const struct func_def *f);

#endif
