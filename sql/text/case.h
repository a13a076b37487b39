/* Case conversion of texts, by the table of Unicode. */
#ifndef SQL_TEXT_CASE_H
#define SQL_TEXT_CASE_H

#include "base/buf.h"

enum text_case { CASE_LOWER, CASE_UPPER, CASE_INITCAP };

/* Appends the converted text. May yield. */
struct status *case_convert(struct buf *out, struct slice text,
                            enum text_case to) STATUS_MUST_CHECK;

#endif
