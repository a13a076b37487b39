/*
 * Tables on a terminal, in psql's forms:
 *
 *    id | name         id|name        -[ RECORD 1 ]---
 *   ----+-------       1|one          id   | 1
 *     1 | one          (1 row)        name | one
 *   (1 row)
 *
 * Unaligned and CSV rows are printed as they come; an aligned table is kept until its widths
 * are known. Width is counted in terminal columns of UTF-8 characters. A value of several lines
 * takes several lines of the table, each but the last marked with '+'.
 */
#include "base/mem.h"
#include "cli.h"

#include <locale.h>
#include <string.h>
#include <wchar.h>

struct column {
    char *title;
    bool is_right;
    size_t width;
    const char *rest; /* the lines of its cell that are yet to be printed, or NULL */
};

struct table {
    struct table_format format;
    FILE *out;
    int border;
    struct column *columns;
    size_t column_count;
    struct buf titles, cells; /* of an aligned table, as displayed; each ends with a zero byte */
    size_t position;          /* of the next cell in its row */
    uint64_t rows;
    bool has_record; /* An unaligned record is waiting for its separator. */
};

struct table *table_create(const struct table_format *format, FILE *out)
{
    struct table *t = MEM_NEW(struct table);
    t->format = *format;
    t->out = out;
    t->border = 1 + format->extra_border;
    if (t->format.separator == NULL) {
        t->format.separator = "|";
    }
    if (t->format.is_tuples_only) {
        t->format.title = NULL;
        t->format.footer = "";
    }
    return t;
}

/* Terminal columns of s up to len. The text is UTF-8, whatever the user's locale is. */
static size_t width_of(const char *s, size_t len)
{
    static locale_t utf8;
    if (utf8 == (locale_t)0) {
        utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
    }
    locale_t before = uselocale(utf8);
    size_t width = 0;
    mbstate_t state = {0};
    while (len > 0) {
        wchar_t w;
        size_t n = mbrtowc(&w, s, len, &state);
        if (n == 0 || n == (size_t)-1 || n == (size_t)-2) {
            memset(&state, 0, sizeof(state));
            n = 1;
            width++;
        } else {
            int cols = wcwidth(w);
            width += cols > 0 ? (size_t)cols : 0;
        }
        s += n;
        len -= n;
    }
    (void)uselocale(before);
    return width;
}

static size_t line_len(const char *s, size_t len)
{
    const char *end = memchr(s, '\n', len);
    return end == NULL ? len : (size_t)(end - s);
}

size_t table_text_width(const char *s, size_t len)
{
    size_t max = 0;
    for (;;) {
        size_t n = line_len(s, len);
        size_t w = width_of(s, n);
        max = w > max ? w : max;
        if (n == len) {
            return max;
        }
        s += n + 1;
        len -= n + 1;
    }
}

static void spaces(FILE *out, size_t n, char c)
{
    while (n-- > 0) {
        (void)fputc(c, out);
    }
}

static size_t larger(size_t x, size_t y)
{
    return x > y ? x : y;
}

/* Appends the text with its tabs expanded and its control characters escaped. Returns its width. */
static size_t put_displayed(struct buf *out, const char *text, size_t len)
{
    size_t start = out->len, tab_stop = start;
    buf_reserve(out, len + 1);
    for (size_t i = 0; i < len; i++) {
        uint8_t c = (uint8_t)text[i];
        if (c == '\t') {
            size_t width = width_of((const char *)out->data + tab_stop, out->len - tab_stop);
            buf_printf(out, "%*s", (int)(8 - width % 8), "");
        } else if (c == '\r') {
            buf_printf(out, "\\r");
        } else if ((c < ' ' && c != '\n') || c == 0x7f) {
            buf_printf(out, "\\x%02X", c);
        } else if (c == 0xc2 && i + 1 < len && (uint8_t)text[i + 1] < 0xa0) {
            buf_printf(out, "\\u%04X", (uint8_t)text[++i]);
        } else {
            buf_put_u8(out, c);
        }
        tab_stop = c == '\t' || c == '\n' ? out->len : tab_stop;
    }
    buf_put_u8(out, 0);
    return table_text_width((const char *)out->data + start, out->len - 1 - start);
}

void table_column(struct table *t, const char *title, bool is_right)
{
    size_t width = put_displayed(&t->titles, title, strlen(title));
    t->columns = mem_realloc(t->columns, (t->column_count + 1) * sizeof(t->columns[0]));
    t->columns[t->column_count++] = (struct column){mem_strdup(title), is_right, width, NULL};
}

/* ---- unaligned and CSV ---- */

static void print_separator(struct table *t, const char *text, bool is_zero)
{
    (void)(is_zero ? fputc(0, t->out) : fputs(text != NULL ? text : "\n", t->out));
}

static void begin_record(struct table *t)
{
    if (t->has_record) {
        print_separator(t, t->format.record_separator, t->format.record_separator_is_zero);
    }
    t->has_record = true;
}

static void print_csv_field(struct table *t, const char *text, size_t len, bool is_last)
{
    char separator = t->format.csv_separator != 0 ? t->format.csv_separator : ',';
    /* A line "\." would end the data of a COPY. */
    bool is_quoted = (len == 2 && memcmp(text, "\\.", 2) == 0) || strchr("\\.", separator) != NULL;
    for (size_t i = 0; i < len && !is_quoted; i++) {
        is_quoted = text[i] == separator || strchr("\"\r\n", text[i]) != NULL;
    }
    spaces(t->out, is_quoted, '"');
    for (size_t i = 0; i < len; i++) {
        spaces(t->out, text[i] == '"' ? 2 : 1, text[i]);
    }
    spaces(t->out, is_quoted, '"');
    (void)fputc(is_last ? '\n' : separator, t->out);
}

static void print_field(struct table *t, const char *text, size_t len, size_t index, size_t count)
{
    if (t->format.is_csv) {
        print_csv_field(t, text, len, index + 1 == count);
        return;
    }
    if (index == 0) {
        begin_record(t);
    } else {
        print_separator(t, t->format.separator, t->format.separator_is_zero);
    }
    (void)fwrite(text, 1, len, t->out);
}

static void print_unaligned_head(struct table *t)
{
    if (t->format.title != NULL && !t->format.is_csv) {
        print_field(t, t->format.title, strlen(t->format.title), 0, 1);
    }
    if (t->format.is_tuples_only || t->format.is_expanded) {
        return;
    }
    for (size_t i = 0; i < t->column_count; i++) {
        print_field(t, t->columns[i].title, strlen(t->columns[i].title), i, t->column_count);
    }
    if (t->column_count == 0 && t->format.is_csv) {
        (void)fputc('\n', t->out);
    } else if (t->column_count == 0) {
        begin_record(t);
    }
}

static void print_unaligned_cell(struct table *t, const char *text, size_t len)
{
    if (t->rows == 0 && t->position == 0) {
        print_unaligned_head(t);
    }
    if (!t->format.is_expanded) {
        print_field(t, text, len, t->position, t->column_count);
        return;
    }
    if (t->position == 0 && t->has_record) {
        begin_record(t);
    }
    const char *title = t->columns[t->position].title;
    print_field(t, title, strlen(title), 0, 2);
    print_field(t, text, len, 1, 2);
}

void table_cell(struct table *t, const char *text, size_t len)
{
    if (text == NULL) {
        text = t->format.null_text != NULL ? t->format.null_text : "";
        len = strlen(text);
    }
    if (t->format.is_csv || t->format.is_unaligned) {
        print_unaligned_cell(t, text, len);
    } else {
        struct column *c = &t->columns[t->position];
        c->width = larger(c->width, put_displayed(&t->cells, text, len));
    }
    if (++t->position == t->column_count) {
        t->position = 0;
        t->rows++;
    }
}

void table_empty_row(struct table *t)
{
    t->rows++;
}

/* ---- aligned ---- */

/* Prints the next line of the column's cell, and the mark that says whether another follows. */
static void print_part(struct table *t, struct column *c, bool is_centred, bool is_padded)
{
    const char *text = c->rest != NULL ? c->rest : "";
    size_t len = strcspn(text, "\n"), pad = c->width - width_of(text, len);
    size_t before = is_centred ? pad / 2 : c->is_right && c->rest != NULL ? pad : 0;
    c->rest = text[len] != '\0' ? text + len + 1 : NULL;
    spaces(t->out, before, ' ');
    (void)fwrite(text, 1, len, t->out);
    if (is_padded || c->rest != NULL) {
        spaces(t->out, pad - before, ' ');
        (void)fputc(c->rest != NULL ? '+' : ' ', t->out);
    }
}

static const char *next_cell(const char **cells)
{
    const char *cell = *cells;
    *cells += strlen(cell) + 1;
    return cell;
}

static void print_row(struct table *t, const char **cells, bool is_head)
{
    for (size_t i = 0; i < t->column_count; i++) {
        t->columns[i].rest = next_cell(cells);
    }
    for (bool has_more = t->column_count > 0; has_more;) {
        has_more = false;
        for (size_t i = 0; i < t->column_count; i++) {
            (void)fputs(t->border == 0 ? "" : i > 0 || t->border == 2 ? "| " : " ", t->out);
            print_part(t, &t->columns[i], is_head,
                       is_head || t->border == 2 || i + 1 < t->column_count);
            has_more |= t->columns[i].rest != NULL;
        }
        (void)fputs(t->border == 2 ? "|\n" : "\n", t->out);
    }
}

static void print_rule(struct table *t)
{
    (void)fputs(&"+-"[2 - t->border], t -> out);
    for (size_t i = 0; i < t->column_count; i++) {
        (void)fputs(i == 0 ? "" : t->border == 0 ? " " : "-+-", t->out);
        spaces(t->out, t->columns[i].width, '-');
    }
    (void)fprintf(t->out, "%.*s\n", t->border, "-+");
}

static size_t total_width(const struct table *t)
{
    size_t width = t->border == 2;
    for (size_t i = 0; i < t->column_count; i++) {
        width += t->columns[i].width + (t->border == 0 ? 1 : t->border == 1 && i == 0 ? 2 : 3);
    }
    return width;
}

static void print_aligned(struct table *t)
{
    const char *titles = (const char *)t->titles.data, *cells = (const char *)t->cells.data;
    if (t->format.title != NULL) {
        size_t width = table_text_width(t->format.title, strlen(t->format.title));
        spaces(t->out, (larger(total_width(t), width) - width) / 2, ' ');
        (void)fprintf(t->out, "%s\n", t->format.title);
    }
    if (!t->format.is_tuples_only) {
        if (t->border == 2) {
            print_rule(t);
        }
        print_row(t, &titles, true);
        print_rule(t);
    }
    for (uint64_t row = 0; row < t->rows; row++) {
        print_row(t, &cells, false);
    }
    if (t->border == 2) {
        print_rule(t);
    }
}

/* ---- expanded ---- */

static size_t widest(const struct buf *cells)
{
    size_t width = 0;
    for (const char *s = (const char *)cells->data, *end = s + cells->len; s < end;) {
        const char *cell = next_cell(&s);
        width = larger(width, table_text_width(cell, strlen(cell)));
    }
    return width;
}

/* The label of a record, unless its number is 0, covers the beginning of the rule. */
static void print_record_rule(struct table *t, unsigned long long number, size_t left, size_t right)
{
    size_t at = t->border == 2 ? 0 : 1;
    (void)fputs(&"+-"[2 - t->border], t -> out);
    if (number > 0) {
        at += (size_t)fprintf(t->out, t->border == 0 ? "* Record %llu" : "[ RECORD %llu ]", number);
    }
    for (; at < left + (t->border == 0 ? 1 : 3) + right; at++) {
        (void)fputc(t->border == 0 ? ' ' : at == left + 1 ? '+' : '-', t->out);
    }
    (void)fputs(t->border == 2 ? "-+\n" : "\n", t->out);
}

static void print_expanded(struct table *t)
{
    struct column name = {.width = widest(&t->titles)}, value = {.width = widest(&t->cells)};
    const char *cells = (const char *)t->cells.data;
    /* Without a border, the place of the '+' is the gap between the columns, unless it is in use. */
    bool has_gap = t->border > 0 || memchr(t->titles.data, '\n', t->titles.len) != NULL;
    if (!t->format.is_tuples_only) { /* The columns are at least as wide as the last label. */
        size_t label = (size_t)snprintf(NULL, 0, "%llu", (unsigned long long)t->rows) +
                       (t->border == 1 ? 9 : 8);
        size_t used = name.width + (t->border == 0 && has_gap) +
                      (t->border < 2 && memchr(cells, '\n', t->cells.len) != NULL);
        value.width = larger(used + value.width, label) - used;
    }
    if (t->format.title != NULL) {
        (void)fprintf(t->out, "%s\n", t->format.title);
    }
    for (uint64_t row = 0; row < t->rows; row++) {
        const char *titles = (const char *)t->titles.data;
        if (!t->format.is_tuples_only || row > 0 || t->border == 2) {
            print_record_rule(t, t->format.is_tuples_only ? 0 : row + 1, name.width, value.width);
        }
        for (size_t i = 0; i < t->column_count; i++) {
            name.rest = next_cell(&titles);
            value.rest = next_cell(&cells);
            while (name.rest != NULL || value.rest != NULL) {
                (void)fputs(t->border == 2 ? "| " : "", t->out);
                print_part(t, &name, false, true);
                spaces(t->out, t->border > 0, '|');
                spaces(t->out, has_gap && (value.rest != NULL || t->border == 2), ' ');
                print_part(t, &value, false, t->border == 2);
                (void)fputs(t->border == 2 ? "|\n" : "\n", t->out);
            }
        }
    }
    if (t->border == 2) {
        print_record_rule(t, 0, name.width, value.width);
    }
}

/* ---- the end ---- */

void table_drop(struct table *t)
{
    for (size_t i = 0; i < t->column_count; i++) {
        mem_free(t->columns[i].title);
    }
    mem_free(t->columns);
    buf_deinit(&t->titles);
    buf_deinit(&t->cells);
    mem_free(t);
}

void table_finish(struct table *t, bool with_count)
{
    struct table_format *f = &t->format;
    bool is_empty = t->rows == 0 || t->column_count == 0,
         is_aligned = !f->is_unaligned && !f->is_csv;
    f->is_expanded |= is_aligned && f->expands_if_wide && t->column_count > 1 &&
                      f->terminal_columns > 0 && total_width(t) > f->terminal_columns;
    char count[32] = "";
    if (with_count && !f->hides_count && (!f->is_expanded || (is_empty && is_aligned))) {
        (void)snprintf(count, sizeof(count), "(%llu row%s)", (unsigned long long)t->rows,
                       t->rows == 1 ? "" : "s");
    }
    const char *footer = f->footer != NULL ? f->footer : count;
    if (is_aligned) {
        if (!f->is_expanded) {
            print_aligned(t);
        } else if (!is_empty) {
            print_expanded(t);
        }
        (void)fprintf(t->out, "%s%s%s", footer, *footer != '\0' ? "\n" : "",
                      with_count ? "\n" : "");
    } else {
        if (is_empty) {
            print_unaligned_head(t);
        }
        if (*footer != '\0' && !f->is_csv) {
            print_field(t, footer, strlen(footer), 0, 1);
        }
        if (t->has_record) {
            print_separator(t, "\n", f->record_separator_is_zero);
        }
    }
    table_drop(t);
}
