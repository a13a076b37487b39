/*
 * The settings that there are: names, defaults, which values they take. Private to session/.
 *
 * Many of PostgreSQL's settings change nothing here. They are checked, kept and shown, so that the
 * programs that send them work, and the mark of each row (analyze/effect.h) says which they are.
 */
#ifndef ROUTER_SESSION_SETTING_ROWS_H
#define ROUTER_SESSION_SETTING_ROWS_H

#include "analyze/effect.h"
#include "base/status.h"

struct zone;
struct zone_set;

enum setting_kind {
    SETTING_TEXT,
    SETTING_BOOL,
    SETTING_INT,
    SETTING_REAL,
    SETTING_TIME, /* an integer; unit: that of a bare number, and shown in the largest that fits */
    SETTING_MEMORY, /* the same */
    SETTING_ENUM,   /* choices: "a|b||c": c is known, but not supported; "a||": so is all else */
    SETTING_WORDS,  /* a list of the choices, or one of "all" and "none" */
    SETTING_NAMES,  /* of identifiers: shown with quotes where they need them */
    SETTING_FIXED,
    SETTING_ENCODING,
    SETTING_TIMEZONE,
    SETTING_DATESTYLE,
    SETTING_SEARCH_CONFIG,
    SETTING_ISOLATION,
    SETTING_PAST,
    SETTING_ROLE,
    SETTING_SWITCHES,
};

struct setting_def {
    const char *name;  /* as SHOW has it: "TimeZone" */
    const char *value; /* the default */
    enum setting_kind kind;
    bool is_reported; /* ParameterStatus on change */
    double min, max;
    const char *unit;
    const char *choices;
    struct effect effect;
};

const struct setting_def *setting_find(const char *name); /* in any case; NULL: unknown */
/* The n-th, in order of name; NULL after the last. */
const struct setting_def *setting_at(size_t n);
/* As these two, but with the names that the server reads although pg_settings lacks them. */
const struct setting_def *setting_marked(const char *name);
const struct setting_def *setting_marked_at(size_t n);
/* Whether pg_settings and SHOW ALL have it. SET and SHOW take those of both versions. */
bool setting_is_listed(const struct setting_def *d, int postgres_version);
/* Whether it takes the value: *out is what is to be kept, the caller's (mem_free). was: its value
 * now, of which DateStyle keeps a part. Errors name it as the user did. */
struct status *setting_check(const struct setting_def *d, const char *name, const char *value,
                             const char *was, char **out) STATUS_MUST_CHECK;
/* Only a superuser may switch foreign keys or privileges off, or choose what is logged. */
bool setting_needs_superuser(const char *name);
/* Whether it is a mode of the transaction under way, and not a setting of the session. */
bool setting_is_mode(const char *name);
/* "250", "5s", "1.5min" in milliseconds. */
struct status *setting_parse_ms(const char *name, const char *value,
                                uint64_t *out) STATUS_MUST_CHECK;
/* A kept time or size as a number of the setting's unit; false: it is of another kind. */
bool setting_in_unit(const struct setting_def *d, const char *value, double *out);
/* Values as setting_check() gives them, read back. */
void setting_read_datestyle(const char *value, uint8_t *style, uint8_t *order);
struct status *setting_read_zone(const struct zone_set *zones, const char *value,
                                 struct zone *out) STATUS_MUST_CHECK;

#endif
