/* Case conversion of texts, by the table of Unicode or by that of release 0.4. */
#ifndef SQL_TEXT_CASE_H
#define SQL_TEXT_CASE_H

#include "base/buf.h"

enum text_case { CASE_LOWER, CASE_UPPER, CASE_INITCAP };

/* Appends the converted text. May yield. */
struct status *case_convert(struct buf *out, struct slice text, enum text_case to,
                            bool is_legacy) STATUS_MUST_CHECK;

uint32_t legacy_lower(uint32_t c);
uint32_t legacy_upper(uint32_t c);
bool legacy_is_alnum(uint32_t c);

#endif
