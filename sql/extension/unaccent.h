/* unaccent: text without its accents, with ligatures and typographic signs spelled in ASCII. */
#ifndef SQL_EXTENSION_UNACCENT_H
#define SQL_EXTENSION_UNACCENT_H

#include "sql/datum.h"

struct status *unaccent(struct arena *a, struct slice text, struct datum *out) STATUS_MUST_CHECK;

#endif
