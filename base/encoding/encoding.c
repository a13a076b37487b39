/* Conversion between UTF-8 and what clients speak: base/encoding.h. */
#include "base/encoding.h"

#include "base/mem.h"
#include "tables.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <unicode/utf8.h> /* only its macros */

struct encoding {
    const struct encoding_table *table;
    bool is_gb18030;
};

/* GB18030 numbers the code points beyond the basic plane in order, from the code 90308130 on. */
enum { BASIC_PLANE_END = 0x10000, UNICODE_END = 0x110000, GB18030_DIGITS = 4 };
static const struct {
    uint8_t first, count;
} gb18030_digits[GB18030_DIGITS] = {{0x90, 84}, {'0', 10}, {0x81, 126}, {'0', 10}};

/* One character at the start of a text. */
struct character {
    enum { CHARACTER_INVALID, CHARACTER_INCOMPLETE, CHARACTER_WHOLE } state;
    uint32_t point;
    size_t length;
};

/* By letters and digits alone, lower case, as PostgreSQL compares them. */
static const struct known {
    const char *key, *name;
} known[] = {
    {"utf8", "UTF8"},
    {"unicode", "UTF8"},
    {"sqlascii", "SQL_ASCII"}, /* bytes as they are: they are UTF-8 */
    {"latin1", "LATIN1"},
    {"iso88591", "LATIN1"},
    {"latin2", "LATIN2"},
    {"iso88592", "LATIN2"},
    {"latin3", "LATIN3"},
    {"iso88593", "LATIN3"},
    {"latin4", "LATIN4"},
    {"iso88594", "LATIN4"},
    {"latin5", "LATIN5"},
    {"iso88599", "LATIN5"},
    {"latin6", "LATIN6"},
    {"iso885910", "LATIN6"},
    {"latin7", "LATIN7"},
    {"iso885913", "LATIN7"},
    {"latin8", "LATIN8"},
    {"iso885914", "LATIN8"},
    {"latin9", "LATIN9"},
    {"iso885915", "LATIN9"},
    {"latin10", "LATIN10"},
    {"iso885916", "LATIN10"},
    {"iso88595", "ISO_8859_5"},
    {"iso88596", "ISO_8859_6"},
    {"iso88597", "ISO_8859_7"},
    {"iso88598", "ISO_8859_8"},
    {"win1250", "WIN1250"},
    {"windows1250", "WIN1250"},
    {"win1251", "WIN1251"},
    {"windows1251", "WIN1251"},
    {"win", "WIN1251"},
    {"win1252", "WIN1252"},
    {"windows1252", "WIN1252"},
    {"win1253", "WIN1253"},
    {"windows1253", "WIN1253"},
    {"win1254", "WIN1254"},
    {"windows1254", "WIN1254"},
    {"win1255", "WIN1255"},
    {"windows1255", "WIN1255"},
    {"win1256", "WIN1256"},
    {"windows1256", "WIN1256"},
    {"win1257", "WIN1257"},
    {"windows1257", "WIN1257"},
    {"win1258", "WIN1258"},
    {"windows1258", "WIN1258"},
    {"win866", "WIN866"},
    {"windows866", "WIN866"},
    {"alt", "WIN866"},
    {"win874", "WIN874"},
    {"windows874", "WIN874"},
    {"koi8r", "KOI8R"},
    {"koi8", "KOI8R"},
    {"koi8u", "KOI8U"},
    {"eucjp", "EUC_JP"},
    {"euccn", "EUC_CN"},
    {"euckr", "EUC_KR"},
    {"euctw", "EUC_TW"},
    {"sjis", "SJIS"},
    {"shiftjis", "SJIS"},
    {"mskanji", "SJIS"},
    {"win932", "SJIS"},
    {"windows932", "SJIS"},
    {"big5", "BIG5"},
    {"win950", "BIG5"},
    {"windows950", "BIG5"},
    {"gbk", "GBK"},
    {"win936", "GBK"},
    {"windows936", "GBK"},
    {"gb18030", "GB18030"},
    {"uhc", "UHC"},
    {"win949", "UHC"},
    {"windows949", "UHC"},
};

static const struct known *find(const char *name)
{
    char key[32];
    size_t n = 0;
    for (const char *c = name; *c != '\0' && n + 1 < sizeof key; c++) {
        if (isalnum((unsigned char)*c)) {
            key[n++] = (char)tolower((unsigned char)*c);
        }
    }
    key[n] = '\0';
    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++) {
        if (strcmp(known[i].key, key) == 0) {
            return &known[i];
        }
    }
    return NULL;
}

const char *encoding_name(const char *name)
{
    const struct known *k = find(name);
    return k != NULL ? k->name : NULL;
}

struct encoding *encoding_open(const char *name)
{
    const struct known *k = find(name);
    for (size_t i = 0; k != NULL && i < encoding_table_count; i++) {
        if (strcmp(encoding_tables[i].name, k->name) == 0) {
            struct encoding *e = MEM_NEW(struct encoding);
            *e = (struct encoding){&encoding_tables[i], strcmp(k->name, "GB18030") == 0};
            return e;
        }
    }
    return NULL;
}

void encoding_close(struct encoding *e)
{
    mem_free(e);
}

bool encoding_is_plain(struct slice text)
{
    size_t i = 0;
    for (; i + 8 <= text.len; i += 8) {
        uint64_t eight;
        memcpy(&eight, text.data + i, 8);
        if ((eight & UINT64_C(0x8080808080808080)) != 0) {
            return false;
        }
    }
    for (; i < text.len; i++) {
        if (text.data[i] >= 0x80) {
            return false;
        }
    }
    return true;
}

static uint32_t point_of(const struct encoding_table *t, uint32_t entry)
{
    return t->points[entry] | (t->planes != NULL ? (uint32_t)t->planes[entry] << 16 : 0);
}

/* Finds the entry of a code that is read and lies from `low` to `high`. */
static bool find_code(const struct encoding_table *t, uint32_t low, uint32_t high,
                      uint32_t *out_entry)
{
    const struct code_run *run = t->runs;
    if (high < run->first_code) {
        return false;
    }
    for (uint32_t n = t->read_runs; n > 1; n -= n / 2) {
        run += run[n / 2].first_code <= high ? n / 2 : 0;
    }
    uint32_t offset = low > run->first_code ? low - run->first_code : 0;
    *out_entry = run->first_entry + offset;
    return offset < run[1].first_entry - run->first_entry;
}

static struct character read_beyond_basic_plane(struct slice text)
{
    uint32_t number = 0;
    for (size_t i = 0; i < GB18030_DIGITS; i++) {
        if (i == text.len) {
            return (struct character){.state = CHARACTER_INCOMPLETE};
        }
        uint8_t digit = (uint8_t)(text.data[i] - gb18030_digits[i].first);
        if (digit >= gb18030_digits[i].count) {
            return (struct character){.state = CHARACTER_INVALID};
        }
        number = (number * gb18030_digits[i].count) + digit;
    }
    uint32_t point = BASIC_PLANE_END + number;
    return (struct character){point < UNICODE_END ? CHARACTER_WHOLE : CHARACTER_INVALID, point,
                              GB18030_DIGITS};
}

/* No code is the beginning of another. The bytes that the text lacks can have any value. */
static struct character read_character(const struct encoding *e, struct slice text)
{
    uint32_t low = 0, high = 0, entry = 0;
    for (size_t i = 0; i < e->table->longest_code; i++) {
        low = low << 8 | (i < text.len ? text.data[i] : 0);
        high = high << 8 | (i < text.len ? text.data[i] : UINT8_MAX);
        if (find_code(e->table, low, high, &entry)) {
            return (struct character){i < text.len ? CHARACTER_WHOLE : CHARACTER_INCOMPLETE,
                                      point_of(e->table, entry), i + 1};
        }
    }
    return e->is_gb18030 ? read_beyond_basic_plane(text)
                         : (struct character){.state = CHARACTER_INVALID};
}

static uint32_t code_beyond_basic_plane(uint32_t point)
{
    uint32_t code = 0, number = point - BASIC_PLANE_END;
    for (size_t i = 0; i < GB18030_DIGITS; i++) {
        size_t place = GB18030_DIGITS - 1 - i;
        code |= (gb18030_digits[place].first + (number % gb18030_digits[place].count)) << (8 * i);
        number /= gb18030_digits[place].count;
    }
    return code;
}

/* Returns 0 if the encoding lacks the character. */
static uint32_t code_of(const struct encoding *e, uint32_t point)
{
    if (e->is_gb18030 && point >= BASIC_PLANE_END) {
        return code_beyond_basic_plane(point);
    }
    const struct encoding_table *t = e->table;
    const uint16_t *entry = t->written;
    for (uint32_t n = t->n_written; n > 1; n -= n / 2) {
        entry += point_of(t, entry[n / 2]) <= point ? n / 2 : 0;
    }
    if (point_of(t, *entry) != point) {
        return 0;
    }
    const struct code_run *run = t->runs;
    for (uint32_t n = t->all_runs; n > 1; n -= n / 2) {
        run += run[n / 2].first_entry <= *entry ? n / 2 : 0;
    }
    return run->first_code + (*entry - run->first_entry);
}

static size_t utf8_len(const uint8_t *p, size_t left)
{
    size_t n = *p < 0x80 ? 1 : *p < 0xe0 ? 2 : *p < 0xf0 ? 3 : 4;
    return n < left ? n : left;
}

static void put_utf8(struct buf *out, uint32_t point)
{
    uint8_t *to = buf_extend(out, U8_LENGTH(point));
    size_t at = 0;
    U8_APPEND_UNSAFE(to, at, point);
}

/* Copies the ASCII at the start of the text, and moves past it. Returns whether more follows. */
static bool copy_ascii(struct slice *io_text, struct buf *out)
{
    size_t n = 0;
    while (n < io_text->len && io_text->data[n] < 0x80) {
        n++;
    }
    if (n > 0) {
        buf_put(out, io_text->data, n);
        *io_text = slice_make(io_text->data + n, io_text->len - n);
    }
    return io_text->len > 0;
}

/* Converts up to the first character that the encoding lacks, and returns the text from there on. */
static struct slice write_known(const struct encoding *e, struct slice text, struct buf *out)
{
    while (copy_ascii(&text, out)) {
        int32_t length = 0, available = (int32_t)utf8_len(text.data, text.len);
        UChar32 point = 0;
        U8_NEXT(text.data, length, available, point);
        uint32_t code = point > 0 ? code_of(e, (uint32_t)point) : 0;
        if (code == 0) {
            break;
        }
        for (int shift = (31 - __builtin_clz(code)) / 8 * 8; shift >= 0; shift -= 8) {
            buf_put_u8(out, (uint8_t)(code >> shift));
        }
        text = slice_make(text.data + length, text.len - (size_t)length);
    }
    return text;
}

static void put_bytes(char *out, size_t size, struct slice bytes)
{
    size_t n = 0;
    out[0] = '\0';
    for (size_t i = 0; i < bytes.len && n + 6 < size; i++) {
        n += (size_t)snprintf(out + n, size - n, "%s0x%02x", i > 0 ? " " : "", bytes.data[i]);
    }
}

static struct status *no_equivalent(struct slice bytes, const char *from, const char *to)
{
    char shown[64];
    put_bytes(shown, sizeof shown, bytes);
    return status_sql(INVALID, "22P05",
                      "character with byte sequence %s in encoding \"%s\" has no equivalent in "
                      "encoding \"%s\"",
                      shown, from, to);
}

struct status *encoding_read(struct encoding *e, struct slice text, size_t *out_rest,
                             struct buf *out)
{
    if (out_rest != NULL) {
        *out_rest = 0;
    }
    if (e == NULL || encoding_is_plain(text)) {
        buf_put_slice(out, text);
        return NULL;
    }
    struct character c = {};
    while (copy_ascii(&text, out) && (c = read_character(e, text)).state == CHARACTER_WHOLE) {
        put_utf8(out, c.point);
        text = slice_make(text.data + c.length, text.len - c.length);
    }
    if (text.len == 0) {
        return NULL;
    }
    if (c.state == CHARACTER_INCOMPLETE && out_rest != NULL) {
        *out_rest = text.len;
        return NULL;
    }
    if (e->table->longest_code == 1) {
        return no_equivalent(slice_make(text.data, 1), e->table->name, "UTF8");
    }
    char shown[64];
    put_bytes(shown, sizeof shown, slice_make(text.data, text.len > 1 ? 2 : 1));
    return status_sql(INVALID, "22021", "invalid byte sequence for encoding \"%s\": %s",
                      e->table->name, shown);
}

struct status *encoding_write(struct encoding *e, struct slice text, struct buf *out)
{
    if (e == NULL || encoding_is_plain(text)) {
        buf_put_slice(out, text);
        return NULL;
    }
    struct slice rest = write_known(e, text, out);
    return rest.len == 0 ? NULL
                         : no_equivalent(slice_make(rest.data, utf8_len(rest.data, rest.len)),
                                         "UTF8", e->table->name);
}

void encoding_write_any(struct encoding *e, struct slice text, struct buf *out)
{
    while (e != NULL && (text = write_known(e, text, out)).len > 0) {
        size_t length = utf8_len(text.data, text.len);
        buf_put_u8(out, '?');
        text = slice_make(text.data + length, text.len - length);
    }
    buf_put_slice(out, text);
}
