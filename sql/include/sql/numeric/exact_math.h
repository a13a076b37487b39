/*
 * Mathematical functions that give the same bits on every host.
 *
 * The program defines sin(), exp(), pow() and their kin itself (exact_math.c), so its own
 * code, GEOS and PROJ all get them by including <math.h>. Each returns the double that is nearest to
 * the true value. Only the functions of doubles are defined: call none such as sinf() or sinl().
 */
#ifndef SQL_NUMERIC_EXACT_MATH_H
#define SQL_NUMERIC_EXACT_MATH_H

/* What an index or a generated column records. Correct rounding leaves one possible result, so another
 * implementation keeps this version. */
#define MATH_RULES_VERSION "correctly rounded"

/* Until this is called with true, the functions are those of the host's C library, as in release
 * 1.0.0-rc.1. It holds for the whole process and its spatial workers. Any thread may call it. */
void math_use_exact(bool is_exact);
bool math_is_exact(void);

struct func_def;

/* Whether the last bit of one of those functions can change this built-in function's result. No index
 * method uses them to compute its keys. */
bool func_uses_math(const struct func_def *f);

#endif
