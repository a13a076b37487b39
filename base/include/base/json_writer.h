/*
 * Appends JSON text to a buffer. `key` is the member's name inside an object, and NULL inside an
 * array or at the top. The writer adds the commas; the caller closes what it has opened.
 */
#ifndef BASE_JSON_WRITER_H
#define BASE_JSON_WRITER_H

#include "base/buf.h"

struct json_writer {
    struct buf *out;
    bool needs_comma;
};

void jw_object(struct json_writer *w, const char *key);
void jw_object_end(struct json_writer *w);
void jw_array(struct json_writer *w, const char *key);
void jw_array_end(struct json_writer *w);

void jw_text(struct json_writer *w, const char *key, const char *text); /* NULL gives null */
void jw_slice(struct json_writer *w, const char *key, struct slice text);
void jw_texts(struct json_writer *w, const char *key, char *const *texts, size_t count);
void jw_uint(struct json_writer *w, const char *key, uint64_t n);
void jw_uints(struct json_writer *w, const char *key, const uint64_t *numbers, size_t count);
/* Six significant digits. What is not finite gives null. */
void jw_real(struct json_writer *w, const char *key, double x);
void jw_bool(struct json_writer *w, const char *key, bool value);
/* An object with the members code, message, detail, hint and position. NULL gives null. */
void jw_status(struct json_writer *w, const char *key, const struct status *st);

#endif
