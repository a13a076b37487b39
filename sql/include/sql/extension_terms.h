/* What the operator classes of the extensions ltree, cube and intarray put into an inverted index. */
#ifndef SQL_EXTENSION_TERMS_H
#define SQL_EXTENSION_TERMS_H

#include "sql/terms.h"

extern const struct term_class terms_of_ltree; /* also of arrays of paths */
extern const struct term_class terms_of_cube;
extern const struct term_class terms_of_intarray;

#endif
