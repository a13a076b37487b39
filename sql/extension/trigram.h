/* Trigrams of pg_trgm: each three neighbouring characters of a word in lower case, which has two
 * blanks before it and one behind. Three bytes each; wider characters are hashed into three. */
#ifndef SQL_EXTENSION_TRIGRAM_H
#define SQL_EXTENSION_TRIGRAM_H

#include "base/arena.h"

struct trigram {
    uint32_t bytes; /* the first one highest */
    bool begins_word, ends_word;
};

struct trigrams {
    struct trigram *v;
    int n, cap;
};

/* Appends those of all words, in the order of the text. A piece of a pattern may begin or end
 * inside of a word: nothing is known of blanks on an open side. */
struct status *trigrams_add(struct arena *a, struct slice text, bool is_left_open,
                            bool is_right_open, struct trigrams *out) STATUS_MUST_CHECK;
/* Sorts them and keeps one of each. */
void trigrams_unique(struct trigrams *t);

#endif
