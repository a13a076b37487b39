/* Letters by Unicode's tables, with ASCII on a short way. */
#include "letters.h"

#include "functions/funcs.h"
#include "../text/unicode.h"
#include "types/value.h"
#include "base/scoped.h"

#include <xxhash.h>
#include <zlib.h>

bool letter_is_alpha(uint32_t c)
{
    return c < 0x80 ? (c | 32) >= 'a' && (c | 32) <= 'z' : unicode_is(c, UNICODE_ALPHA);
}

bool letter_is_alnum(uint32_t c)
{
    return (c >= '0' && c <= '9') || letter_is_alpha(c);
}

bool letter_is_space(uint32_t c)
{
    return c < 0x80 ? is_blank((uint8_t)c) : unicode_is(c, UNICODE_SPACE);
}

bool letter_is_mark(uint32_t c)
{
    return c >= 0x300 && unicode_is(c, UNICODE_MARK);
}

uint32_t letter_lower(uint32_t c)
{
    return c < 0x80 ? ascii_lower((uint8_t)c) : unicode_lower(c);
}

static uint32_t next_lower(struct slice s, size_t *at)
{
    size_t len = 1;
    uint32_t c = s.data[*at] < 0x80 ? s.data[*at] : utf8_decode(s.data + *at, s.len - *at, &len);
    *at += len;
    return letter_lower(c);
}

void letters_put_lower(struct buf *out, struct slice text)
{
    buf_reserve(out, text.len + 1);
    for (size_t at = 0; at < text.len;) {
        utf8_encode(out, next_lower(text, &at));
    }
}

int letters_compare(struct slice x, struct slice y)
{
    size_t i = 0, k = 0;
    while (i < x.len && k < y.len) {
        uint32_t p = next_lower(x, &i), q = next_lower(y, &k);
        if (p != q) {
            return p < q ? -1 : 1;
        }
    }
    return (i < x.len) - (k < y.len);
}

uint64_t letters_hash(struct slice text)
{
    SCOPED_BUF(lower);
    letters_put_lower(&lower, text);
    return XXH3_64bits(lower.data, lower.len);
}

/* The table of CRC-32, shifted through from the other end. */
uint32_t letters_checksum(struct slice text)
{
    const z_crc_t *table = get_crc_table();
    uint32_t sum = UINT32_MAX;
    for (size_t i = 0; i < text.len; i++) {
        sum = table[(sum >> 24) ^ text.data[i]] ^ (sum << 8);
    }
    return ~sum;
}
