/* See base/json_writer.h. */
#include "base/json_writer.h"

#include <math.h>

static void put_string(struct buf *out, struct slice text)
{
    buf_put_u8(out, '"');
    for (size_t i = 0; i < text.len; i++) {
        uint8_t c = text.data[i];
        if (c < ' ') {
            buf_printf(out, "\\u%04x", c);
            continue;
        }
        if (c == '"' || c == '\\') {
            buf_put_u8(out, '\\');
        }
        buf_put_u8(out, c);
    }
    buf_put_u8(out, '"');
}

static void begin_value(struct json_writer *w, const char *key)
{
    if (w->needs_comma) {
        buf_put_u8(w->out, ',');
    }
    if (key != NULL) {
        put_string(w->out, slice_str(key));
        buf_put_u8(w->out, ':');
    }
    w->needs_comma = true;
}

static void put_word(struct json_writer *w, const char *key, const char *word)
{
    begin_value(w, key);
    buf_put_slice(w->out, slice_str(word));
}

void jw_object(struct json_writer *w, const char *key)
{
    put_word(w, key, "{");
    w->needs_comma = false;
}

void jw_object_end(struct json_writer *w)
{
    buf_put_u8(w->out, '}');
    w->needs_comma = true;
}

void jw_array(struct json_writer *w, const char *key)
{
    put_word(w, key, "[");
    w->needs_comma = false;
}

void jw_array_end(struct json_writer *w)
{
    buf_put_u8(w->out, ']');
    w->needs_comma = true;
}

void jw_slice(struct json_writer *w, const char *key, struct slice text)
{
    begin_value(w, key);
    put_string(w->out, text);
}

void jw_text(struct json_writer *w, const char *key, const char *text)
{
    if (text == NULL) {
        put_word(w, key, "null");
    } else {
        jw_slice(w, key, slice_str(text));
    }
}

void jw_texts(struct json_writer *w, const char *key, char *const *texts, size_t count)
{
    jw_array(w, key);
    for (size_t i = 0; i < count; i++) {
        jw_text(w, NULL, texts[i]);
    }
    jw_array_end(w);
}

void jw_uint(struct json_writer *w, const char *key, uint64_t n)
{
    begin_value(w, key);
    buf_put_decimal(w->out, n);
}

void jw_uints(struct json_writer *w, const char *key, const uint64_t *numbers, size_t count)
{
    jw_array(w, key);
    for (size_t i = 0; i < count; i++) {
        jw_uint(w, NULL, numbers[i]);
    }
    jw_array_end(w);
}

void jw_real(struct json_writer *w, const char *key, double x)
{
    if (isfinite(x)) {
        begin_value(w, key);
        buf_printf(w->out, "%.6g", x);
    } else {
        put_word(w, key, "null");
    }
}

void jw_bool(struct json_writer *w, const char *key, bool value)
{
    put_word(w, key, value ? "true" : "false");
}

void jw_status(struct json_writer *w, const char *key, const struct status *st)
{
    if (st == NULL) {
        put_word(w, key, "null");
        return;
    }
    jw_object(w, key);
    jw_text(w, "code", st->sqlstate);
    jw_text(w, "message", st->message);
    jw_text(w, "detail", st->detail);
    jw_text(w, "hint", st->hint);
    jw_uint(w, "position", st->position > 0 && st->query == NULL ? (uint64_t)st->position : 0);
    jw_object_end(w);
}
