/*
 * Reading the text and csv forms of COPY: copy_text.h.
 *
 * Two steps a line: scan_text() or scan_csv() finds its end and remembers how far it has looked;
 * split_text() or split_csv() then takes the fields out of the whole line. A field that stands in
 * the line as it is, which is nearly every one, is not copied.
 *
 *    data:  | given out | the line so far .......... |           |
 *                       ^start              ^at       ^checked    ^len (part of a character)
 *
 * Both steps know quotes by rules of their own, and PostgreSQL's do: where quote and escape differ
 * a strange file is cut into the same lines and fields by both.
 */
#include "copy_text.h"

#include "base/long_bytes.h"
#include "base/mem.h"
#include "base/text_file.h"
#include "base/turn.h"

#include <string.h>

static const char byte_order_mark[] = "\xef\xbb\xbf";

/* A character that the data does not have: what lies behind its end. */
#define NO_BYTE 0

enum scan { SCAN_MORE, SCAN_LINE, SCAN_LAST /* the line before the mark "\." */ };

/* ---- life ---- */

void copy_reader_init(struct copy_reader *r, const struct copy_spec *spec)
{
    *r = (struct copy_reader){.spec = spec, .nfields = spec->ncols, .is_first = true};
    r->fields = mem_zalloc(sizeof *r->fields * (size_t)(spec->ncols + 1));
    r->is_header = spec->header != COPY_HEADER_NONE;
    r->is_special['\n'] = r->is_special['\r'] = true;
    if (spec->is_csv) {
        r->is_special[(uint8_t)spec->quote] = r->is_special[(uint8_t)spec->escape] = true;
    } else {
        r->is_special['\\'] = true;
    }
    buf_reserve(&r->data, 1); /* Offsets are added to its pointer before any data has come. */
}

void copy_reader_deinit(struct copy_reader *r)
{
    mem_free(r->fields);
    buf_deinit(&r->data);
    buf_deinit(&r->text);
}

/* ---- bytes ---- */

/* Moves `checked` on over whole characters. */
static void check(struct copy_reader *r)
{
    if (r->spec->is_binary) {
        r->checked = r->data.len;
        return;
    }
    size_t left = r->data.len - r->checked;
    r->checked += type_text_prefix(slice_make(r->data.data + r->checked, left));
    left = r->data.len - r->checked;
    /* Up to three bytes may be the begin of a character. */
    r->is_bad = left >= 4 || (left > 0 && r->is_ended);
}

void copy_reader_give(struct copy_reader *r, struct slice piece)
{
    if (r->is_done || r->is_bad) {
        return;
    }
    if (r->start > 0) { /* only the rest of a line is left, and it moves once */
        r->data.len -= r->start;
        memmove(r->data.data, r->data.data + r->start, r->data.len);
        r->at -= r->start;
        r->checked -= r->start;
        r->start = 0;
    }
    buf_put_slice(&r->data, piece);
    check(r);
}

void copy_reader_trim(struct copy_reader *r)
{
    if (r->start < LONG_BYTES) {
        return;
    }
    struct buf rest = {0};
    buf_reserve(&rest, 1);
    buf_put(&rest, r->data.data + r->start, r->data.len - r->start);
    buf_deinit(&r->data);
    r->data = rest;
    r->at -= r->start;
    r->checked -= r->start;
    r->start = 0;
    r->row = slice_make(NULL, 0);
}

void copy_reader_end(struct copy_reader *r)
{
    r->is_ended = true;
    check(r);
}

/* Whether the n bytes from `at` on are there, or it is known that they never will be. */
static bool knows(const struct copy_reader *r, size_t n)
{
    return r->at + n <= r->checked || (r->is_ended && !r->is_bad);
}

static uint8_t byte_at(const struct copy_reader *r, size_t i)
{
    return i < r->checked ? r->data.data[i] : NO_BYTE;
}

/* ---- errors ---- */

struct status *copy_reader_where(const struct copy_reader *r, struct status *st, int column)
{
    const struct copy_spec *sp = r->spec;
    unsigned long long line = (unsigned long long)r->line;
    const char *table = sp->table != NULL ? sp->table : "";
    if (st == NULL || line == 0) { /* 0: a binary header */
        return st;
    }
    if (column < -1 || (column == -1 && r->row.data == NULL)) {
        return status_add_context(st, "COPY %s, line %llu", table, line);
    }
    if (sp->is_binary) { /* nothing that could be shown */
        return status_context(st, "COPY %s, line %llu, column %s", table, line,
                              sp->cols[column].name);
    }
    if (column >= 0 && r->fields[column].is_null) {
        return status_context(st, "COPY %s, line %llu, column %s: null input", table, line,
                              sp->cols[column].name);
    }
    struct slice text = column >= 0 ? r->fields[column].text : r->row;
    bool is_cut = text.len > SHOWN_MAX;
    if (is_cut) {
        text.len = SHOWN_MAX;
        text.len = type_text_prefix(text);
    }
    char *shown = mem_strndup(text.data, text.len);
    const char *more = is_cut ? "..." : "";
    st = column >= 0
             ? status_context(st, "COPY %s, line %llu, column %s: \"%s%s\"", table, line,
                              sp->cols[column].name, shown, more)
             : status_add_context(st, "COPY %s, line %llu: \"%s%s\"", table, line, shown, more);
    mem_free(shown);
    return st;
}

struct status *copy_reader_missing(const struct copy_reader *r)
{
    return status_sql(INVALID, "22P04", "missing data for column \"%s\"",
                      r->spec->cols[r->nfields].name);
}

struct status *copy_reader_skipped(const struct copy_reader *r, int column)
{
    const struct copy_field *field = &r->fields[column];
    struct slice text = field->text;
    bool is_cut = text.len > SHOWN_MAX;
    if (is_cut) {
        text.len = type_text_prefix(slice_make(text.data, SHOWN_MAX));
    }
    const char *quote = field->is_null ? "" : "\"";
    text = field->is_null ? slice_str("null input") : text;
    return status_sql(
        INVALID, "00000",
        "skipping row due to data type incompatibility at line %llu for column \"%s\": %s%.*s%s%s",
        (unsigned long long)r->line, r->spec->cols[column].name, quote, (int)text.len,
        (const char *)text.data, is_cut ? "..." : "", quote);
}

/* The bytes at `checked` are no character. */
static struct status *bad_encoding(const struct copy_reader *r)
{
    struct slice rest = slice_make(r->data.data + r->checked, r->data.len - r->checked);
    struct status *st = type_check_text(rest);
    if (r->line == 1 && r->checked == 0 && status_consume(text_file_skip_mark("", &rest))) {
        st = status_hint(st, TEXT_FILE_HINT);
    }
    return st;
}

/* ---- where a line ends ---- */

/* A carriage return outside of quotes at r->at: takes the line end. */
static struct status *take_return(struct copy_reader *r)
{
    bool is_pair = byte_at(r, r->at + 1) == '\n';
    if (r->line_end == LINE_END_NL || (r->line_end == LINE_END_CRNL && !is_pair)) {
        return r->spec->is_csv
                   ? status_hint(bad_copy_file("unquoted carriage return found in data"),
                                 "Use quoted CSV field to represent carriage return.")
                   : status_hint(bad_copy_file("literal carriage return found in data"),
                                 "Use \"\\r\" to represent carriage return.");
    }
    if (r->line_end == LINE_END_UNKNOWN) {
        r->line_end = is_pair ? LINE_END_CRNL : LINE_END_CR;
    }
    r->at += r->line_end == LINE_END_CRNL ? 2 : 1;
    return NULL;
}

static struct status *take_newline(struct copy_reader *r)
{
    if (r->line_end == LINE_END_CR || r->line_end == LINE_END_CRNL) {
        return r->spec->is_csv ? status_hint(bad_copy_file("unquoted newline found in data"),
                                             "Use quoted CSV field to represent newline.")
                               : status_hint(bad_copy_file("literal newline found in data"),
                                             "Use \"\\n\" to represent newline.");
    }
    r->line_end = LINE_END_NL;
    r->at++;
    return NULL;
}

/* Whether enough is there to see if the data ends with a mark at r->at: "\." and a line end. */
static bool knows_mark(const struct copy_reader *r)
{
    if (byte_at(r, r->at) != '\\') {
        return true;
    }
    return knows(r, 2) &&
           (byte_at(r, r->at + 1) != '.' || knows(r, r->line_end == LINE_END_CRNL ? 4 : 3));
}

/* What begins at r->at with a backslash. *out_is_end: it is the mark, the data ends here. */
static struct status *end_mark(const struct copy_reader *r, bool *out_is_end)
{
    static const char corrupt[] = "end-of-copy marker corrupt";
    static const char other_end[] = "end-of-copy marker does not match previous newline style";
    bool is_csv = r->spec->is_csv;
    size_t i = r->at + 2;
    *out_is_end = false;
    if (byte_at(r, r->at + 1) != '.') {
        return NULL;
    }
    if (r->line_end == LINE_END_CRNL) {
        uint8_t c = byte_at(r, i++);
        if (c != '\r') {
            return is_csv ? NULL : bad_copy_file(c == '\n' ? other_end : corrupt);
        }
    }
    uint8_t c = byte_at(r, i);
    if (c != '\r' && c != '\n') {
        return is_csv ? NULL : bad_copy_file(corrupt);
    }
    if (r->line_end != LINE_END_UNKNOWN && (c == '\r') != (r->line_end == LINE_END_CR)) {
        return bad_copy_file(other_end);
    }
    *out_is_end = true;
    return NULL;
}

/* Moves r->at behind the end of the line. *out_len: of the line without it. */
static struct status *scan_text(struct copy_reader *r, enum scan *out, size_t *out_len)
{
    const uint8_t *d = r->data.data;
    *out = SCAN_MORE;
    for (;;) {
        size_t i = r->at;
        while (i < r->checked && !r->is_special[d[i]]) {
            i++;
        }
        r->at = i;
        if (i == r->checked) {
            return NULL;
        }
        bool is_pair_possible = r->line_end == LINE_END_UNKNOWN || r->line_end == LINE_END_CRNL;
        if ((d[i] == '\r' && is_pair_possible && !knows(r, 2)) || !knows_mark(r)) {
            return NULL;
        }
        *out_len = i - r->start;
        if (d[i] == '\\') {
            bool is_end = false;
            TRY(end_mark(r, &is_end));
            if (is_end) {
                *out = SCAN_LAST;
                return NULL;
            }
            r->at = i + 2 < r->checked ? i + 2 : r->checked; /* what is escaped ends no line */
            continue;
        }
        TRY(d[i] == '\r' ? take_return(r) : take_newline(r));
        *out = SCAN_LINE;
        return NULL;
    }
}

static struct status *scan_csv(struct copy_reader *r, enum scan *out, size_t *out_len)
{
    const struct copy_spec *sp = r->spec;
    const uint8_t *d = r->data.data;
    uint8_t quote = (uint8_t)sp->quote;
    uint8_t escape = sp->escape == sp->quote ? NO_BYTE : (uint8_t)sp->escape;
    uint8_t counted = r->line_end == LINE_END_NL ? '\n' : '\r';
    *out = SCAN_MORE;
    if (r->at == r->start && byte_at(r, r->at) == '\\') {
        if (!knows_mark(r)) {
            return NULL;
        }
        bool is_end = false;
        TRY(end_mark(r, &is_end));
        if (is_end) {
            *out_len = 0;
            *out = SCAN_LAST;
            return NULL;
        }
    }
    for (;; r->at++) {
        size_t i = r->at;
        while (i < r->checked && !r->is_special[d[i]]) {
            i++;
        }
        r->after_escape = r->after_escape && i == r->at;
        r->at = i;
        if (i == r->checked || (d[i] == '\r' && !knows(r, 2))) {
            return NULL;
        }
        uint8_t c = d[i];
        if (r->in_quote && escape != NO_BYTE && c == escape) {
            r->after_escape = !r->after_escape;
        }
        if (c == quote && !r->after_escape) {
            r->in_quote = !r->in_quote;
        }
        if (c != escape) {
            r->after_escape = false;
        }
        if (r->in_quote) {
            r->line += c == counted;
        } else if (c == '\r' || c == '\n') {
            *out_len = i - r->start;
            *out = SCAN_LINE;
            return c == '\r' ? take_return(r) : take_newline(r);
        }
    }
}

/* ---- fields ---- */

static void put_field(struct copy_reader *r, int i, struct slice text, bool is_null,
                      bool is_default)
{
    if (i < r->spec->ncols) {
        r->fields[i] =
            (struct copy_field){.text = text, .is_null = is_null, .is_default = is_default};
    }
}

/* Whether the field that begins at `from` is the marker of the option DEFAULT, as it is written. */
static bool is_default_marker(const struct copy_spec *sp, const uint8_t *from, const uint8_t *end)
{
    if (sp->default_text == NULL) {
        return false;
    }
    size_t len = strlen(sp->default_text), left = (size_t)(end - from);
    return len <= left && memcmp(from, sp->default_text, len) == 0 &&
           (len == left || from[len] == (uint8_t)sp->delimiter);
}

/* Room for what escapes and quotes leave of a line: it never grows, so fields do not move.
 * `room`: what earlier fields have left, or NULL. The fields of a long line shrink in place. */
static uint8_t *text_room(struct copy_reader *r, size_t line_len, const uint8_t *field,
                          uint8_t *room)
{
    if (line_len >= LONG_BYTES) {
        return r->data.data + (field - r->data.data);
    }
    if (room != NULL) {
        return room;
    }
    if (r->text.cap < line_len + 1) {
        buf_reserve(&r->text, line_len + 1);
    }
    return r->text.data;
}

static int hex_digit(uint8_t c)
{
    return c >= '0' && c <= '9' ? c - '0' : (c | 32) >= 'a' && (c | 32) <= 'f' ? (c | 32) - 87 : -1;
}

/* What the escape at p[0], behind the backslash, stands for. *is_byte: it was given by number. */
static const uint8_t *unescape(const uint8_t *p, const uint8_t *end, uint8_t *out, bool *is_byte)
{
    static const char names[] = "bfnrtv", meant[] = "\b\f\n\r\t\v";
    uint8_t c = *p++;
    const char *name = c != 0 ? strchr(names, c) : NULL;
    int value = 0;
    if (name != NULL) {
        c = (uint8_t)meant[name - names];
    } else if (c >= '0' && c <= '7') {
        value = c - '0';
        for (int k = 0; k < 2 && p < end && *p >= '0' && *p <= '7'; k++) {
            value = value * 8 + (*p++ - '0');
        }
        c = (uint8_t)value;
        *is_byte = true;
    } else if (c == 'x' && p < end && hex_digit(*p) >= 0) {
        for (int k = 0; k < 2 && p < end && hex_digit(*p) >= 0; k++) {
            value = value * 16 + hex_digit(*p++);
        }
        c = (uint8_t)value;
        *is_byte = true;
    }
    *out = c;
    return p;
}

static struct status *split_text(struct copy_reader *r, struct slice line, int *out_count)
{
    const uint8_t *p = line.data, *end = line.data + line.len;
    uint8_t delimiter = (uint8_t)r->spec->delimiter, *room = NULL;
    struct slice null_text = slice_str(r->spec->null_text);
    int n = 0;
    for (;; p++) {
        const uint8_t *from = p;
        bool is_default = is_default_marker(r->spec, from, end);
        while (p < end && *p != delimiter && *p != '\\') {
            p++;
        }
        struct slice text = slice_make(from, (size_t)(p - from));
        bool is_null = slice_eq(text, null_text);
        if (p < end && *p == '\\') {
            is_null = (size_t)(end - from) >= null_text.len &&
                      memcmp(from, null_text.data, null_text.len) == 0;
            room = text_room(r, line.len, from, room);
            uint8_t *to = room;
            bool has_bytes = false;
            memmove(to, from, text.len);
            to += text.len;
            while (p < end && *p != delimiter) {
                if (*p != '\\') {
                    *to++ = *p++;
                } else if (++p < end) { /* else a backslash that ends the line: for nothing */
                    p = unescape(p, end, to++, &has_bytes);
                }
            }
            text = slice_make(room, (size_t)(to - room));
            room = to;
            is_null = is_null && (size_t)(p - from) == null_text.len;
            if (has_bytes && !is_null && !is_default) {
                TRY(type_check_text(text));
            }
        }
        put_field(r, n++, text, is_null, is_default);
        if (p == end) {
            *out_count = n;
            return NULL;
        }
    }
}

/* A field with quotes, from `from` on: what it means goes to *to. Returns where it ends. */
static const uint8_t *unquote(const struct copy_spec *sp, const uint8_t *from, const uint8_t *end,
                              uint8_t **to)
{
    uint8_t quote = (uint8_t)sp->quote, escape = (uint8_t)sp->escape, *out = *to;
    const uint8_t *p = from;
    bool in_quote = false;
    for (; p < end && (in_quote || *p != (uint8_t)sp->delimiter); p++) {
        if (!in_quote) {
            in_quote = *p == quote;
            if (!in_quote) {
                *out++ = *p;
            }
        } else if (*p == escape && p + 1 < end && (p[1] == escape || p[1] == quote)) {
            *out++ = *++p;
        } else if (*p == quote) {
            in_quote = false;
        } else {
            *out++ = *p;
        }
    }
    *to = out;
    return in_quote ? NULL : p;
}

/* A field that is quoted as a whole and has no quote inside, which most quoted ones are: NULL when
 * from is none. *out: what stands between. Returns where it ends. */
static const uint8_t *plain_quoted(const struct copy_spec *sp, const uint8_t *from,
                                   const uint8_t *end, struct slice *out)
{
    const uint8_t *last =
        *from == (uint8_t)sp->quote ? memchr(from + 1, sp->quote, (size_t)(end - from - 1)) : NULL;
    if (last == NULL || (last + 1 < end && last[1] != (uint8_t)sp->delimiter)) {
        return NULL;
    }
    *out = slice_make(from + 1, (size_t)(last - from - 1));
    bool has_escape = sp->escape != sp->quote && memchr(out->data, sp->escape, out->len) != NULL;
    return has_escape ? NULL : last + 1;
}

static struct status *split_csv(struct copy_reader *r, struct slice line, int *out_count)
{
    const struct copy_spec *sp = r->spec;
    const uint8_t *p = line.data, *end = line.data + line.len;
    uint8_t *room = NULL;
    struct slice null_text = slice_str(sp->null_text);
    int n = 0;
    if (r->ends_in_quote && sp->escape == sp->quote) {
        return bad_copy_file(
            "unterminated CSV quoted field"); /* maybe the whole file: do not read it */
    }
    for (;; p++) {
        const uint8_t *from = p;
        bool is_default = is_default_marker(sp, from, end);
        while (p < end && *p != (uint8_t)sp->delimiter && *p != (uint8_t)sp->quote) {
            p++;
        }
        struct slice text = slice_make(from, (size_t)(p - from));
        bool is_null = false;
        const uint8_t *behind = from < end ? plain_quoted(sp, from, end, &text) : NULL;
        if (behind != NULL) {
            p = behind;
        } else if (p < end && *p == (uint8_t)sp->quote) {
            room = text_room(r, line.len, from, room);
            uint8_t *to = room;
            p = unquote(sp, from, end, &to);
            if (p == NULL) {
                return bad_copy_file("unterminated CSV quoted field");
            }
            text = slice_make(room, (size_t)(to - room));
            room = to;
        } else {
            is_null = slice_eq(text, null_text);
        }
        int force = sp->force != NULL && n < sp->ncols ? sp->force[n] : 0;
        if (is_null) {
            is_null = (force & COPY_FORCE_NOT_NULL) == 0;
        } else if ((force & COPY_FORCE_NULL) != 0) {
            is_null = slice_eq(text, null_text);
        }
        put_field(r, n++, text, is_null, is_default);
        if (p == end) {
            *out_count = n;
            return NULL;
        }
    }
}

/* ---- rows ---- */

struct splitting {
    struct copy_reader *r;
    struct slice line;
    int count;
    struct status *st;
};

static void split_aside(void *arg)
{
    struct splitting *x = arg;
    x->st = (x->r->spec->is_csv ? split_csv : split_text)(x->r, x->line, &x->count);
}

static struct status *split_long(struct copy_reader *r, struct slice line, int *out_count)
{
    buf_reserve(&r->text, SHOWN_MAX + 1); /* messages show the line as it came */
    r->row = slice_make(memcpy(r->text.data, line.data, SHOWN_MAX + 1), SHOWN_MAX + 1);
    struct splitting x = {.r = r, .line = line};
    struct status *st = turn_aside(split_aside, &x);
    if (st != NULL) {
        status_free(x.st);
        return st;
    }
    *out_count = x.count;
    return x.st;
}

static struct status *split(struct copy_reader *r, struct slice line, int *out_count)
{
    if (r->spec->ncols == 0) { /* an empty line is a row without columns */
        *out_count = 0;
        return line.len > 0 ? bad_copy_file("extra data after last expected column") : NULL;
    }
    if (line.len >= LONG_BYTES) {
        return split_long(r, line, out_count);
    }
    return r->spec->is_csv ? split_csv(r, line, out_count) : split_text(r, line, out_count);
}

static struct status *match_header(struct copy_reader *r, struct slice line)
{
    const struct copy_spec *sp = r->spec;
    int n;
    TRY(split(r, line, &n));
    if (n != sp->ncols) {
        return status_sql(INVALID, "22P04",
                          "wrong number of fields in header line: got %d, expected %d", n,
                          sp->ncols);
    }
    for (int i = 0; i < n; i++) {
        const struct copy_field *x = &r->fields[i];
        if (x->is_null) {
            return status_sql(INVALID, "22P04",
                              "column name mismatch in header line field %d: got null value "
                              "(\"%s\"), expected \"%s\"",
                              i + 1, sp->null_text, sp->cols[i].name);
        }
        if (!slice_eq(x->text, slice_str(sp->cols[i].name))) {
            return status_sql(INVALID, "22P04",
                              "column name mismatch in header line field %d: got \"%.*s\", "
                              "expected \"%s\"",
                              i + 1, (int)x->text.len, (const char *)x->text.data,
                              sp->cols[i].name);
        }
    }
    return NULL;
}

/* The next whole line, in r->row. *out is COPY_ROW then. */
static struct status *next_line(struct copy_reader *r, enum copy_event *out)
{
    enum scan found = SCAN_MORE;
    size_t len = 0;
    r->row = slice_make(NULL, 0);
    *out = r->is_done ? COPY_DONE : COPY_MORE;
    if (r->is_done) {
        return NULL;
    }
    r->line += !r->is_begun;
    r->is_begun = true;
    if (r->is_first && (r->spec->is_csv || r->is_header)) {
        if (!r->is_ended && !r->is_bad && r->data.len < 3) {
            return NULL;
        }
        if (r->checked >= 3 && memcmp(r->data.data, byte_order_mark, 3) == 0) {
            r->start = r->at = 3;
        }
        r->is_first = r->checked == 0;
    }
    TRY(r->spec->is_csv ? scan_csv(r, &found, &len) : scan_text(r, &found, &len));
    if (found == SCAN_MORE) {
        if (r->is_bad) {
            return bad_encoding(r);
        }
        if (r->data.len - r->start > COPY_LINE_MAX) {
            struct status *st = status_sql(
                LIMIT, "54000", "a line of COPY is longer than %zu bytes", COPY_LINE_MAX);
            return r->in_quote ? status_hint(st, "Is a quote in it not closed?") : st;
        }
        if (!r->is_ended) {
            return NULL;
        }
        len = r->data.len - r->start; /* the last line may lack its end */
    }
    r->is_done = found != SCAN_LINE;
    if (r->is_done && len == 0) {
        *out = COPY_DONE;
        return NULL;
    }
    r->row = slice_make(r->data.data + r->start, len);
    r->start = r->at;
    r->ends_in_quote = r->in_quote;
    r->is_begun = r->in_quote = r->after_escape = false;
    *out = COPY_ROW;
    return NULL;
}

static struct status *next_row(struct copy_reader *r, enum copy_event *out)
{
    TRY(next_line(r, out));
    if (*out == COPY_DONE && r->is_header) { /* no data at all: a header without names */
        r->row = slice_make("", 0);
    }
    if (*out != COPY_MORE && r->is_header) {
        r->is_header = false;
        if (r->spec->header == COPY_HEADER_MATCH) {
            TRY(match_header(r, r->row));
        }
        if (*out == COPY_ROW) {
            TRY(next_line(r, out));
        }
    }
    if (*out != COPY_ROW) {
        return NULL;
    }
    int n;
    TRY(split(r, r->row, &n));
    for (int i = 0; r->spec->default_text != NULL && i < n && i < r->spec->ncols; i++) {
        if (r->fields[i].is_default && !r->spec->has_default[i]) {
            return status_detail(bad_copy_file("unexpected default marker in COPY data"),
                                 "Column \"%s\" has no default value.", r->spec->cols[i].name);
        }
    }
    if (n > r->spec->ncols) {
        return bad_copy_file("extra data after last expected column");
    }
    r->nfields = n;
    return n < r->spec->ncols && !r->spec->skips_bad_rows ? copy_reader_missing(r) : NULL;
}

struct status *copy_reader_next(struct copy_reader *r, enum copy_event *out)
{
    struct status *st = r->spec->is_binary ? copy_binary_next(r, out) : next_row(r, out);
    return copy_reader_where(r, st, -1);
}
