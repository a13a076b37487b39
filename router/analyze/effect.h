/*
 * The mark of a setting or an option, which says what becomes of a value that sherd accepts:
 *
 *   WORKS(test)       It has its effect. The test, a path below test/, shows that.
 *   HARMLESS(reason)  It has no effect, and nobody can miss one.
 *   WARNS(reason)     It lacks an effect that a user may count on, so using it raises a warning.
 *
 * The tables are session/settings/setting_rows.c and option_rows.c. Their macros take no row
 * without a mark, and test/integration/queries/test_settings.py checks every mark.
 */
#ifndef ROUTER_ANALYZE_EFFECT_H
#define ROUTER_ANALYZE_EFFECT_H

#include "base/status.h"

/* EFFECT_NONE is only for a setting that nobody can change. */
enum effect_kind { EFFECT_NONE, EFFECT_WORKS, EFFECT_HARMLESS, EFFECT_WARNS };

/* For whom a value is given. That of a role or a function counts as a session's. */
enum setting_scope { SCOPE_SESSION, SCOPE_DATABASE, SCOPE_CLUSTER };

struct effect {
    enum effect_kind kind;
    const char *text;         /* the test, or the reason as whole sentences */
    const char *quiet;        /* WARNS: the values that hold anyway, as patterns "a|b*"; or NULL */
    enum setting_scope scope; /* WORKS: the narrowest in which it does */
};

/* clang-format off */
#define WORKS(test) {EFFECT_WORKS, test, NULL, SCOPE_SESSION}
#define WORKS_FOR(scope, test) {EFFECT_WORKS, test, NULL, SCOPE_##scope}
#define HARMLESS(reason) {EFFECT_HARMLESS, reason, NULL, SCOPE_SESSION}
#define WARNS(reason) {EFFECT_WARNS, reason, NULL, SCOPE_SESSION}
#define WARNS_UNLESS(quiet, reason) {EFFECT_WARNS, reason, quiet, SCOPE_SESSION}
/* clang-format on */

/* The warning for giving it this value, or NULL. The noun is such as "VACUUM option". */
struct status *effect_warning(const struct effect *e, const char *noun, const char *name,
                              const char *value) STATUS_MUST_CHECK;

#endif
