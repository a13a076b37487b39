/*
 * Regular expressions with PostgreSQL's syntax and results. README.md explains the engine.
 *
 * A search pairs a compiled pattern with one text:
 *
 *     SCOPED_REGEX(search);
 *     TRY(regex_open(&search, pattern, options, text));
 *     TRY(regex_find(&search, 0, true, &found));
 *     if (found && regex_group(&search, 1, &span)) ...
 *
 * Every function that returns a status may yield, and fails when the statement is cancelled.
 * Compiled patterns are cached per thread. A search has its pattern to itself until it is closed.
 */
#ifndef SQL_REGEX_REGEX_H
#define SQL_REGEX_REGEX_H

#include "base/scoped.h"

enum regex_syntax { REGEX_ADVANCED, REGEX_EXTENDED, REGEX_BASIC, REGEX_LITERAL };

/* A zeroed struct has the defaults. */
struct regex_options {
    enum regex_syntax syntax;
    bool ignores_case;
    bool is_expanded;        /* white space and comments in the pattern are ignored */
    bool stops_at_newline;   /* a dot and a negated bracket expression match no newline */
    bool anchors_at_newline; /* ^ and $ match at the ends of every line */
    bool is_ascii;           /* only ASCII characters have a class or a case */
};

/* Applies an option letter of regexp_match() or of (?i). Returns false if there is no such option. */
bool regex_set_option(struct regex_options *o, uint32_t letter);

/* A part of the text, in bytes. */
struct regex_span {
    size_t from, to;
};
#define REGEX_NOWHERE SIZE_MAX

struct regex;
struct regex_marks;

/* Its fields are private to this folder. */
struct regex_search {
    struct regex *regex;
    struct slice text;
    struct arena *arena;        /* for the two below; made when it is first needed */
    struct regex_marks *looks;  /* for each lookaround constraint, where its pattern matches */
    struct regex_marks *starts; /* where matches can start; computed by the first regex_find() */
};

/* Fails with 2201B if the pattern is invalid. The text is borrowed until regex_close(). */
struct status *regex_open(struct regex_search *s, struct slice pattern,
                          struct regex_options options, struct slice text) STATUS_MUST_CHECK;
/* Accepts a zeroed search, and one whose regex_open() failed. */
void regex_close(struct regex_search *s);
#define SCOPED_REGEX(name) struct regex_search name SCOPED(regex_close) = {0}

/* Whether the pattern matches anywhere. It is faster than regex_find(). */
struct status *regex_test(struct regex_search *s, bool *out_found) STATUS_MUST_CHECK;
/* Finds the first match that starts at byte `from` or later. Without wants_groups only group 0, the
 * whole match, is known afterwards. */
struct status *regex_find(struct regex_search *s, size_t from, bool wants_groups,
                          bool *out_found) STATUS_MUST_CHECK;

/* The number of capturing groups in the pattern. */
uint32_t regex_group_count(const struct regex_search *s);
/* A group of the latest match. Returns false if it does not exist or took no part in the match. */
bool regex_group(const struct regex_search *s, uint64_t group, struct regex_span *out);

#endif
