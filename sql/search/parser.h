/* The default parser of full-text search: cuts a text into the tokens that PostgreSQL finds in it. */
#ifndef SQL_SEARCH_PARSER_H
#define SQL_SEARCH_PARSER_H

#include "sql/search.h"

struct token {
    enum token_kind kind;
    struct slice text;
};

/* Begins as {.text = ...}. */
struct token_parser {
    struct slice text;
    size_t at;
    size_t host_end, url_end; /* of the URL whose parts come next */
    bool is_in_compound;      /* the parts of a hyphenated word come next */
    bool is_in_script;        /* or in a style: no words */
    bool has_open_comment;    /* no later one is closed either */
};

/* A URL and a hyphenated word come whole first, then in parts. False at the end. */
bool token_next(struct token_parser *p, struct token *out);

#endif
