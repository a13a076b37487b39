/* The shortest decimal that reads back as a floating-point number. */
#ifndef SQL_TYPES_FLOAT_DIGITS_H
#define SQL_TYPES_FLOAT_DIGITS_H

#include <stdbool.h>
#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Writes "d.ddde+xx" and a zero byte. v is finite, and size is at least 32. */
void float_digits(double v, bool is_float, char *text, size_t size);

#ifdef __cplusplus
}
#endif

#endif
