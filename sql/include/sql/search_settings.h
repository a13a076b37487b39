/* The settings that full-text and trigram searches depend on. */
#ifndef SQL_SEARCH_SETTINGS_H
#define SQL_SEARCH_SETTINGS_H

#include "sql/types.h"

enum similarity { SIMILARITY_WHOLE, SIMILARITY_WORD, SIMILARITY_STRICT_WORD, SIMILARITY_KINDS };

struct search_settings {
    int64_t config;                      /* default_text_search_config; 0: a user's */
    double thresholds[SIMILARITY_KINDS]; /* of pg_trgm's operators */
};

/* The session's, or with NULL the defaults. */
const struct search_settings *search_settings(const struct type_io *io);

#endif
