/* Divides SQL text into statements, for libsherd and the command line. This header is not installed. */
#ifndef CLIENT_SPLIT_H
#define CLIENT_SPLIT_H

#include <stddef.h>
#include <stdint.h>

/* In some client encodings, the second byte of a character can look like ASCII. */
enum trail_bytes { TRAIL_NEVER_ASCII, TRAIL_SJIS, TRAIL_AFTER_ANY_HIGH_BYTE };
/* How many bytes at s a scanner must pass as one: 1 or 2. */
size_t split_step(enum trail_bytes trail, const char *s);

enum split_verb {
    VERB_NONE,
    VERB_CREATE,
    VERB_ROUTINE, /* CREATE FUNCTION or PROCEDURE */
    VERB_COPY,
    VERB_COPY_FROM,
    VERB_COPY_STDIN,
    VERB_OTHER
};

/* Where a statement's text stands so far: inside quotes, comments, parentheses. */
struct splitter {
    int state;
    int paren_depth;
    int comment_depth;
    uint64_t dollar_hash; /* of the opening tag */
    enum trail_bytes trail;
    enum split_verb verb;
    enum { ATOMIC_NONE, ATOMIC_BETWEEN, ATOMIC_STATEMENT } body; /* the place in BEGIN ATOMIC */
    bool is_after_begin;
    bool is_after_escaped; /* A string that continues E'...' on a later line has escapes too. */
    bool has_text;         /* something besides blanks and comments */
};

/* Looks for the ';' that ends the statement which began before or in s, or for a backslash or a
 * single ':' outside of quotes. Returns the length with it, or 0 when s has none. */
size_t split_statement(struct splitter *sp, const char *s, size_t len);
void splitter_reset(struct splitter *sp);
/* For a ';' that the caller has put into the text itself. */
void splitter_pass_semicolon(struct splitter *sp);
bool splitter_is_in_quotes(const struct splitter *sp); /* or in a block comment */
/* No statement has begun. */
bool splitter_is_idle(const struct splitter *sp);

#endif
