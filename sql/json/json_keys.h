/* The keys of a JSON object, for WITH UNIQUE KEYS. Private to sql/. */
#ifndef SQL_JSON_JSON_KEYS_H
#define SQL_JSON_JSON_KEYS_H

#include "json.h"

/* A hash set with open addressing. A zeroed struct is empty. */
struct json_keys {
    struct slice *slots;
    size_t count;
    size_t capacity; /* 0, or a power of two */
};

/* Adds a copy of the key, unless it is there. */
struct status *json_keys_add(struct arena *a, struct json_keys *set, struct slice key,
                             bool *out_is_new) STATUS_MUST_CHECK;

/* Whether no object at any depth of the value has a key twice. */
struct status *json_has_unique_keys(struct json v, bool *out) STATUS_MUST_CHECK;

/* 22030 */
struct status *json_duplicate_key(void);

#endif
