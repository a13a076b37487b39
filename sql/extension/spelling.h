/* A cursor over the bytes of a word, for the phonetic codes of fuzzystrmatch. It sees upper case. */
#ifndef SQL_EXTENSION_SPELLING_H
#define SQL_EXTENSION_SPELLING_H

#include "base/slice.h"

struct spelling_cursor {
    struct slice text;
    int64_t at;
};

/* The byte at this distance from the cursor. It is 0 before the word, and a blank after it. */
static inline char spelling_letter(const struct spelling_cursor *w, int64_t offset)
{
    int64_t i = w->at + offset;
    if (i < 0 || i >= (int64_t)w->text.len) {
        return i < 0 ? '\0' : ' ';
    }
    uint8_t c = w->text.data[i];
    return (char)(c >= 'a' && c <= 'z' ? c - 'a' + 'A' : c);
}

static inline bool spelling_is_letter(char c)
{
    return c >= 'A' && c <= 'Z';
}

/* Whether one of the choices, which are separated by |, stands at this distance from the cursor. */
static inline bool spelling_has(const struct spelling_cursor *w, int64_t offset,
                                const char *choices)
{
    for (const char *p = choices;; p++) {
        for (int64_t i = offset; *p != '|' && *p != '\0' && *p == spelling_letter(w, i); i++) {
            p++;
        }
        if (*p == '|' || *p == '\0') {
            return true;
        }
        p = strchr(p, '|');
        if (p == NULL) {
            return false;
        }
    }
}

/* What a rule makes of the letters at the cursor. */
struct phonetic_sound {
    const char *code;
    const char *alternate; /* of Double Metaphone */
    int letters;           /* how many it consumes */
};

static inline struct phonetic_sound spelling_sound(const char *code, int letters)
{
    return (struct phonetic_sound){code, code, letters};
}

#endif
