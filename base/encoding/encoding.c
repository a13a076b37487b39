/* Conversion between UTF-8 and what clients speak: base/encoding.h. */
#include "base/encoding.h"

#include "base/mem.h"
#include "exceptions.h"

#include <ctype.h>
#include <errno.h>
#include <iconv.h>
#include <stdio.h>
#include <string.h>

/* The search for exceptions runs at most this far ahead of iconv, which may fail early. */
enum { LOOKAHEAD_BYTES = 4096 };

struct encoding {
    const char *name;
    bool is_wide; /* a character may have several bytes */
    bool joins;   /* iconv holds a letter back to join it with an accent; PostgreSQL does not. */
    iconv_t in, out;
    const struct exception *exceptions; /* NULL: none */
    uint8_t starts[256]; /* For each byte, the directions in which an exception starts with it. */
};

/* By letters and digits alone, lower case, as PostgreSQL compares them. */
static const struct known {
    const char *key, *name, *table; /* of iconv; NULL: nothing to convert */
} known[] = {
    {"utf8", "UTF8", NULL},
    {"unicode", "UTF8", NULL},
    {"sqlascii", "SQL_ASCII", NULL}, /* bytes as they are: they are UTF-8 */
    {"latin1", "LATIN1", "ISO-8859-1"},
    {"iso88591", "LATIN1", "ISO-8859-1"},
    {"latin2", "LATIN2", "ISO-8859-2"},
    {"iso88592", "LATIN2", "ISO-8859-2"},
    {"latin3", "LATIN3", "ISO-8859-3"},
    {"iso88593", "LATIN3", "ISO-8859-3"},
    {"latin4", "LATIN4", "ISO-8859-4"},
    {"iso88594", "LATIN4", "ISO-8859-4"},
    {"latin5", "LATIN5", "ISO-8859-9"},
    {"iso88599", "LATIN5", "ISO-8859-9"},
    {"latin6", "LATIN6", "ISO-8859-10"},
    {"iso885910", "LATIN6", "ISO-8859-10"},
    {"latin7", "LATIN7", "ISO-8859-13"},
    {"iso885913", "LATIN7", "ISO-8859-13"},
    {"latin8", "LATIN8", "ISO-8859-14"},
    {"iso885914", "LATIN8", "ISO-8859-14"},
    {"latin9", "LATIN9", "ISO-8859-15"},
    {"iso885915", "LATIN9", "ISO-8859-15"},
    {"latin10", "LATIN10", "ISO-8859-16"},
    {"iso885916", "LATIN10", "ISO-8859-16"},
    {"iso88595", "ISO_8859_5", "ISO-8859-5"},
    {"iso88596", "ISO_8859_6", "ISO-8859-6"},
    {"iso88597", "ISO_8859_7", "ISO-8859-7"},
    {"iso88598", "ISO_8859_8", "ISO-8859-8"},
    {"win1250", "WIN1250", "CP1250"},
    {"windows1250", "WIN1250", "CP1250"},
    {"win1251", "WIN1251", "CP1251"},
    {"windows1251", "WIN1251", "CP1251"},
    {"win", "WIN1251", "CP1251"},
    {"win1252", "WIN1252", "CP1252"},
    {"windows1252", "WIN1252", "CP1252"},
    {"win1253", "WIN1253", "CP1253"},
    {"windows1253", "WIN1253", "CP1253"},
    {"win1254", "WIN1254", "CP1254"},
    {"windows1254", "WIN1254", "CP1254"},
    {"win1255", "WIN1255", "CP1255"},
    {"windows1255", "WIN1255", "CP1255"},
    {"win1256", "WIN1256", "CP1256"},
    {"windows1256", "WIN1256", "CP1256"},
    {"win1257", "WIN1257", "CP1257"},
    {"windows1257", "WIN1257", "CP1257"},
    {"win1258", "WIN1258", "CP1258"},
    {"windows1258", "WIN1258", "CP1258"},
    {"win866", "WIN866", "CP866"},
    {"windows866", "WIN866", "CP866"},
    {"alt", "WIN866", "CP866"},
    {"win874", "WIN874", "CP874"},
    {"windows874", "WIN874", "CP874"},
    {"koi8r", "KOI8R", "KOI8-R"},
    {"koi8", "KOI8R", "KOI8-R"},
    {"koi8u", "KOI8U", "KOI8-U"},
    {"eucjp", "EUC_JP", "EUC-JP-MS"},
    {"euccn", "EUC_CN", "EUC-CN"},
    {"euckr", "EUC_KR", "EUC-KR"},
    {"euctw", "EUC_TW", "EUC-TW"},
    {"sjis", "SJIS", "CP932"},
    {"shiftjis", "SJIS", "CP932"},
    {"mskanji", "SJIS", "CP932"},
    {"win932", "SJIS", "CP932"},
    {"windows932", "SJIS", "CP932"},
    {"big5", "BIG5", "BIG5"},
    {"win950", "BIG5", "BIG5"},
    {"windows950", "BIG5", "BIG5"},
    {"gbk", "GBK", "GBK"},
    {"win936", "GBK", "GBK"},
    {"windows936", "GBK", "GBK"},
    {"gb18030", "GB18030", "GB18030"},
    {"uhc", "UHC", "CP949"},
    {"win949", "UHC", "CP949"},
    {"windows949", "UHC", "CP949"},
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

static const struct exception *exceptions_of(const char *name)
{
    return strcmp(name, "BIG5") == 0      ? big5
           : strcmp(name, "GB18030") == 0 ? gb18030
           : strcmp(name, "SJIS") == 0    ? sjis
           : strcmp(name, "UHC") == 0     ? uhc
                                          : NULL;
}

struct status *encoding_open(const char *name, struct encoding **out)
{
    const struct known *k = find(name);
    *out = NULL;
    if (k == NULL || k->table == NULL) {
        return NULL;
    }
    iconv_t in = iconv_open("UTF-8", k->table), back = iconv_open(k->table, "UTF-8");
    if (in == (iconv_t)-1 || back == (iconv_t)-1) {
        if (in != (iconv_t)-1) {
            iconv_close(in);
        }
        if (back != (iconv_t)-1) {
            iconv_close(back);
        }
        return status_hint(
            status_new(UNSUPPORTED, "encoding \"%s\" is not known on this machine", name),
            "The C library of the server has no table for it (gconv); use UTF8.");
    }
    struct encoding *e = MEM_NEW(struct encoding);
    *e = (struct encoding){.name = k->name, .in = in, .out = back};
    e->is_wide = strncmp(k->table, "ISO", 3) != 0 && strncmp(k->table, "KOI", 3) != 0 &&
                 strncmp(k->name, "WIN", 3) != 0;
    e->joins = strcmp(k->name, "WIN1255") == 0 || strcmp(k->name, "WIN1258") == 0;
    e->exceptions = exceptions_of(k->name);
    for (const struct exception *x = e->exceptions; x != NULL && x->bytes != NULL; x++) {
        e->starts[(uint8_t)x->bytes[0]] |= x->directions & READ;
        e->starts[(uint8_t)x->utf8[0]] |= x->directions & WRITE;
    }
    *out = e;
    return NULL;
}

void encoding_close(struct encoding *e)
{
    if (e != NULL) {
        iconv_close(e->in);
        iconv_close(e->out);
        mem_free(e);
    }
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

/* Converts until the end, or the first that cannot be: *out_done bytes. Returns iconv's errno. */
static int run_iconv(iconv_t cd, struct slice text, size_t *out_done, struct buf *out)
{
    char *from = (char *)(uintptr_t)text.data;
    size_t left = text.len;
    int error = 0;
    iconv(cd, NULL, NULL, NULL, NULL);
    while (left > 0) {
        size_t room = left * 2 + 16;
        char *to = (char *)buf_extend(out, room);
        size_t free_room = room;
        size_t r = iconv(cd, &from, &left, &to, &free_room);
        r = r == (size_t)-1 ? r : iconv(cd, NULL, NULL, &to, &free_room);
        out->len -= free_room;
        if (r == (size_t)-1 && errno != E2BIG) {
            error = errno;
            break;
        }
    }
    *out_done = text.len - left;
    return error;
}

/* Returns the exception that the text starts with, or NULL. *out_index is the place in its range. */
static const struct exception *find_exception(const struct encoding *e, enum direction d,
                                              struct slice text, uint8_t *out_index)
{
    if ((e->starts[text.data[0]] & d) == 0) {
        return NULL;
    }
    for (const struct exception *x = e->exceptions; x->bytes != NULL; x++) {
        const char *from = d == READ ? x->bytes : x->utf8;
        if ((uint8_t)from[0] != text.data[0] || (x->directions & d) == 0) {
            continue;
        }
        size_t last = strlen(from) - 1;
        if (last < text.len && memcmp(from, text.data, last) == 0) {
            *out_index = (uint8_t)(text.data[last] - (uint8_t)from[last]);
            if (*out_index < x->count) {
                return x;
            }
        }
    }
    return NULL;
}

/* Like run_iconv(), but applies the exceptions. iconv converts the text between them. If it reports
 * an incomplete character before a match, the match is inside that character and does not count. */
static int convert(const struct encoding *e, enum direction d, struct slice text, size_t *out_done,
                   struct buf *out)
{
    iconv_t cd = d == READ ? e->in : e->out;
    size_t done = 0, n;
    for (size_t at = 0; e->exceptions != NULL && at < text.len; at++) {
        uint8_t index = 0;
        const struct exception *x =
            find_exception(e, d, slice_make(text.data + at, text.len - at), &index);
        if (x == NULL && at - done < LOOKAHEAD_BYTES) {
            continue;
        }
        int error = run_iconv(cd, slice_make(text.data + done, at - done), &n, out);
        done += n;
        if (error == EILSEQ) {
            break;
        }
        if (error == 0 && x != NULL) {
            buf_put_slice(out, slice_str(d == READ ? x->utf8 : x->bytes));
            out->data[out->len - 1] += index;
            done += strlen(d == READ ? x->bytes : x->utf8);
            at = done - 1;
        }
    }
    int error = run_iconv(cd, slice_make(text.data + done, text.len - done), &n, out);
    *out_done = done + n;
    /* iconv may reject the first byte of an exception whose second byte has not arrived yet. */
    return *out_done + 1 == text.len && (e->starts[text.data[*out_done]] & d) != 0 ? EINVAL : error;
}

static void put_bytes(char *out, size_t size, struct slice bytes)
{
    size_t n = 0;
    out[0] = '\0';
    for (size_t i = 0; i < bytes.len && n + 6 < size; i++) {
        n += (size_t)snprintf(out + n, size - n, "%s0x%02x", i > 0 ? " " : "", bytes.data[i]);
    }
}

static size_t utf8_len(const uint8_t *p, size_t left)
{
    size_t n = *p < 0x80 ? 1 : *p < 0xe0 ? 2 : *p < 0xf0 ? 3 : 4;
    return n < left ? n : left;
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
    size_t done = 0;
    int error = 0;
    for (size_t n = 0; error == 0 && done < text.len; done += n) {
        error = convert(e, READ, slice_make(text.data + done, e->joins ? 1 : text.len), &n, out);
    }
    size_t left = text.len - done;
    if (error == 0) {
        return NULL;
    }
    if (error == EINVAL && out_rest != NULL) {
        *out_rest = left;
        return NULL;
    }
    struct slice bad = slice_make(text.data + done, e->is_wide && left > 1 ? 2 : 1);
    if (!e->is_wide) {
        return no_equivalent(bad, e->name, "UTF8");
    }
    char shown[64];
    put_bytes(shown, sizeof shown, bad);
    return status_sql(INVALID, "22021", "invalid byte sequence for encoding \"%s\": %s", e->name,
                      shown);
}

struct status *encoding_write(struct encoding *e, struct slice text, struct buf *out)
{
    if (e == NULL || encoding_is_plain(text)) {
        buf_put_slice(out, text);
        return NULL;
    }
    size_t done;
    if (convert(e, WRITE, text, &done, out) == 0) {
        return NULL;
    }
    const uint8_t *at = text.data + done;
    return no_equivalent(slice_make(at, utf8_len(at, text.len - done)), "UTF8", e->name);
}

void encoding_write_any(struct encoding *e, struct slice text, struct buf *out)
{
    while (text.len > 0 && e != NULL && !encoding_is_plain(text)) {
        size_t done;
        if (convert(e, WRITE, text, &done, out) == 0) {
            return;
        }
        buf_put_u8(out, '?');
        done += utf8_len(text.data + done, text.len - done);
        text = slice_make(text.data + done, text.len - done);
    }
    buf_put_slice(out, text);
}
