/* See float_digits.h. The C library has no such routine. */
#include "float_digits.h"

#include <charconv>

void float_digits(double v, bool is_float, char *text, size_t size)
{
    const std::chars_format format = std::chars_format::scientific;
    char *last = text + size - 1;
    char *end = is_float ? std::to_chars(text, last, static_cast<float>(v), format).ptr
                         : std::to_chars(text, last, v, format).ptr;
    *end = '\0';
}
