/* Looking at what parse_tokens() gives. */
#ifndef ROUTER_ANALYZE_TOKEN_H
#define ROUTER_ANALYZE_TOKEN_H

#include "base/slice.h"

bool token_is_word(const struct slice *token, const char *word); /* in any case */

#endif
