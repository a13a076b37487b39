/* What the router knows of full-text search: the rows of its catalogs. */
#ifndef SQL_SEARCH_H
#define SQL_SEARCH_H

#include "sql/search_settings.h"

/* What the parser finds, numbered from 1, as ts_token_type() lists it. */
/* clang-format off */
#define TOKEN_KINDS(X) \
    X(ASCIIWORD, "asciiword", "Word, all ASCII") \
    X(WORD, "word", "Word, all letters") \
    X(NUMWORD, "numword", "Word, letters and digits") \
    X(EMAIL, "email", "Email address") \
    X(URL, "url", "URL") \
    X(HOST, "host", "Host") \
    X(SFLOAT, "sfloat", "Scientific notation") \
    X(VERSION, "version", "Version number") \
    X(HWORD_NUMPART, "hword_numpart", "Hyphenated word part, letters and digits") \
    X(HWORD_PART, "hword_part", "Hyphenated word part, all letters") \
    X(HWORD_ASCIIPART, "hword_asciipart", "Hyphenated word part, all ASCII") \
    X(BLANK, "blank", "Space symbols") \
    X(TAG, "tag", "XML tag") \
    X(PROTOCOL, "protocol", "Protocol head") \
    X(NUMHWORD, "numhword", "Hyphenated word, letters and digits") \
    X(ASCIIHWORD, "asciihword", "Hyphenated word, all ASCII") \
    X(HWORD, "hword", "Hyphenated word, all letters") \
    X(URL_PATH, "url_path", "URL path") \
    X(FILE, "file", "File or path name") \
    X(FLOAT, "float", "Decimal notation") \
    X(INT, "int", "Signed integer") \
    X(UINT, "uint", "Unsigned integer") \
    X(ENTITY, "entity", "XML entity")

enum token_kind {
    TOKEN_NONE,
#define X(id, ...) TOKEN_##id,
    TOKEN_KINDS(X)
#undef X
    TOKEN_END
};
/* clang-format on */

/* Its parts follow it as tokens of their own. */
static inline bool token_has_parts(enum token_kind kind)
{
    return kind == TOKEN_URL || kind == TOKEN_NUMHWORD || kind == TOKEN_ASCIIHWORD ||
           kind == TOKEN_HWORD;
}

enum { TS_DEFAULT_PARSER = 3722, TS_UNACCENT_DICTIONARY = 12499 };

struct ts_language { /* a configuration and its dictionary */
    const char *name, *dictionary_name;
    uint32_t config, dictionary; /* oids */
    const char *const *stop_words;
    size_t stop_count;
    bool is_ascii_english; /* it has another script: words in ASCII are stemmed as English */
};

/* After NULL the first, "simple"; NULL after the last. */
const struct ts_language *ts_language_next(const struct ts_language *l);
/* type: regconfig or regdictionary. NULL: there is none. */
const struct ts_language *ts_language_named(type_oid type, struct slice name);
/* Whose dictionary the configuration uses for such tokens; NULL: it ignores them. */
const struct ts_language *ts_dictionary_for(const struct ts_language *l, enum token_kind kind);

/* Changes when the system's libstemmer gives other stems: 16 hexadecimal digits. */
const char *stemmer_fingerprint(void);
struct func_def;
/* Whether the function may stem words, if an index can call it. */
bool func_uses_stemmer(const struct func_def *f);

#endif
