/* What counts as a letter, and its lower case, for every script: shared by citext, trigrams and
 * full text. The answers are those of PostgreSQL in a UTF-8 locale. */
#ifndef SQL_SEARCH_LETTERS_H
#define SQL_SEARCH_LETTERS_H

#include "base/buf.h"

bool letter_is_alpha(uint32_t c); /* also digits other than 0 to 9 */
bool letter_is_alnum(uint32_t c);
bool letter_is_space(uint32_t c);
/* An accent or the like, which belongs to the letter before it. */
bool letter_is_mark(uint32_t c);
uint32_t letter_lower(uint32_t c);

void letters_put_lower(struct buf *out, struct slice text);
/* Order and hash of the lower case: of VALUE_FOLDED. */
int letters_compare(struct slice x, struct slice y);
uint64_t letters_hash(struct slice text);
/* PostgreSQL's checksum of words, which shows in trigrams and in the order of queries. */
uint32_t letters_checksum(struct slice text);

#endif
