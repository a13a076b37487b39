/*
 * The Daitch-Mokotoff Soundex (Gary Mokotoff and Randy Daitch, 1985): codes of six digits.
 *
 * The longest letter group of the coding chart is taken at each step. Some groups have two
 * readings, so a name has a set of codes. They are built side by side, one group at a time.
 */
#include "base/turn.h"
#include "func_rows_contrib.h"
#include "spelling.h"
#include "types/datums.h"

enum { CODE_SIZE = 6 };
enum group_place { AT_START, BEFORE_VOWEL, ELSEWHERE };

/* The letters Ą, Ę and Ţ are written 1, 2 and 3. An empty code is a letter that is not coded. */
static const struct letter_group {
    const char *spellings;
    const char *readings[2][3]; /* by enum group_place */
} chart[] = {
    {"AI|AJ|AY|EI|EJ|EY|OI|OJ|OY|UI|UJ|UY|UE", {{"0", "1", ""}}},
    {"AU", {{"0", "7", ""}}},
    {"EU", {{"1", "1", ""}}},
    {"A|E|I|O|U", {{"0", "", ""}}},
    {"IA|IE|IO|IU|Y", {{"1", "", ""}}},
    {"1|2", {{"", "", "6"}, {"", "", ""}}},
    {"J", {{"1", "", ""}, {"4", "4", "4"}}},
    {"B|F|FB|P|PF|PH|V|W", {{"7", "7", "7"}}},
    {"CHS|KS|X", {{"5", "54", "54"}}},
    {"C|CH", {{"5", "5", "5"}, {"4", "4", "4"}}},
    {"CK", {{"5", "5", "5"}, {"45", "45", "45"}}},
    {"G|K|KH|Q", {{"5", "5", "5"}}},
    {"H", {{"5", "5", ""}}},
    {"D|DT|T|TH", {{"3", "3", "3"}}},
    {"3", {{"3", "3", "3"}, {"4", "4", "4"}}},
    {"L", {{"8", "8", "8"}}},
    {"M|N", {{"6", "6", "6"}}},
    {"MN|NM", {{"66", "66", "66"}}},
    {"R", {{"9", "9", "9"}}},
    {"RS|RZ", {{"94", "94", "94"}, {"4", "4", "4"}}},
    {"CZ|CS|CSZ|CZS|DRZ|DRS|DS|DSH|DSZ|DZ|DZH|DZS|S|SCH|SH|SZ|Z|ZH|ZS|ZSCH|ZSH", {{"4", "4", "4"}}},
    {"TCH|TTCH|TTSCH|TRZ|TRS|TSCH|TSH|TS|TTS|TTSZ|TC|TZ|TTZ|TZS|TSZ", {{"4", "4", "4"}}},
    {"SCHTSCH|SCHTSH|SCHTCH|SHTCH|SHCH|SHTSH|STCH|STSCH|SC|STRZ|STRS|STSH", {{"2", "4", "4"}}},
    {"SZCZ|SZCS|ZDZ|ZDZH|ZHDZH", {{"2", "4", "4"}}},
    {"SHT|SCHT|SCHD|ST|SZT|SHD|SZD|SD|ZD|ZHD", {{"2", "43", "43"}}},
};

/* The letter of the chart for a character, or a blank if it is ignored. */
static char plain_letter(uint32_t c)
{
    static const char from_c0[] = "AAAAAAACEEEEIIIIDNOOOOO OUUUUYDS"
                                  "AAAAAAACEEEEIIIIDNOOOOO OUUUUYDY";
    if ((c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z')) {
        return (char)(c & ~0x20U);
    }
    if (c >= 0xc0 && c <= 0xff) {
        return from_c0[c - 0xc0];
    }
    switch (c & ~1U) {
    case 0x104:
        return '1';
    case 0x118:
        return '2';
    case 0x162:
    case 0x21a:
        return '3';
    default:
        return ' ';
    }
}

/* Removes the longest group from the letters. NULL at their end. */
static const struct letter_group *take_group(struct slice *letters)
{
    const struct letter_group *best = NULL;
    size_t best_len = 0;
    for (size_t i = 0; i < sizeof(chart) / sizeof(*chart); i++) {
        for (const char *p = chart[i].spellings; *p != '\0';) {
            size_t len = strcspn(p, "|");
            if (len > best_len && slice_has_prefix(*letters, slice_make(p, len))) {
                best = &chart[i];
                best_len = len;
            }
            p += len + (p[len] == '|');
        }
    }
    if (best != NULL) {
        *letters = slice_make(letters->data + best_len, letters->len - best_len);
    }
    return best;
}

struct partial_code {
    char digits[CODE_SIZE + 1];
    char last;    /* the last digit of the group before, or 0 if that was not coded */
    char expects; /* the reading of the next group that it was coded for: 'v'owel or 'c'onsonant */
};

struct partial_codes {
    struct partial_code *v;
    int n, cap;
};

static char kind_of(const char *const reading[3])
{
    return reading[AT_START][0] == '0' || reading[AT_START][0] == '1' ? 'v' : 'c';
}

static struct status *add_once(struct arena *a, struct partial_codes *set, struct partial_code code)
{
    for (int i = 0; i < set->n; i++) {
        if (memcmp(&set->v[i], &code, sizeof(code)) == 0) {
            return NULL;
        }
    }
    TRY(ARENA_ROOM(a, set));
    set->v[set->n++] = code;
    return NULL;
}

static struct status *add_finished(struct arena *a, struct partial_codes *done,
                                   const struct partial_code *code)
{
    struct partial_code padded = {.digits = "000000"};
    memcpy(padded.digits, code->digits, strlen(code->digits));
    return add_once(a, done, padded);
}

/* Adjacent groups with the same sound are coded once. */
static void append(struct partial_code *code, const char *digits)
{
    size_t n = strlen(code->digits);
    for (size_t i = digits[0] != '\0' && digits[0] == code->last;
         digits[i] != '\0' && n < CODE_SIZE; i++) {
        code->digits[n++] = digits[i];
    }
    code->last = digits[0] != '\0' ? digits[strlen(digits) - 1] : '\0';
}

struct coder {
    struct arena *a;
    struct partial_codes open, done;
};

/* Continues one code with each reading of the group, for each reading of the group after it. */
static struct status *extend(struct coder *c, const struct partial_code *code,
                             const struct letter_group *group, const struct letter_group *next)
{
    for (int k = 0; k < 4; k++) {
        const char *const *reading = group->readings[k / 2];
        bool has_next = next != NULL ? next->readings[k % 2][0] != NULL : k % 2 == 0;
        if (reading[0] == NULL || !has_next ||
            (code->expects != 0 && code->expects != kind_of(reading))) {
            continue;
        }
        struct partial_code longer = *code;
        longer.expects = next != NULL ? kind_of(next->readings[k % 2]) : 'c';
        enum group_place place = longer.expects == 'v' ? BEFORE_VOWEL : ELSEWHERE;
        append(&longer, reading[code->expects == 0 ? AT_START : place]);
        TRY(strlen(longer.digits) == CODE_SIZE ? add_finished(c->a, &c->done, &longer)
                                               : add_once(c->a, &c->open, longer));
    }
    return NULL;
}

static struct status *encode(struct coder *c, struct slice letters)
{
    struct partial_codes before = {0};
    TRY(add_once(c->a, &c->open, (struct partial_code){0}));
    const struct letter_group *group = take_group(&letters);
    while (group != NULL && c->open.n > 0) {
        const struct letter_group *next = take_group(&letters);
        struct partial_codes spare = {.v = before.v, .cap = before.cap};
        before = c->open;
        c->open = spare;
        for (int i = 0; i < before.n; i++) {
            TRY(extend(c, &before.v[i], group, next));
        }
        group = next;
        TRY(turn_share_here());
    }
    for (int i = 0; i < c->open.n; i++) {
        TRY(add_finished(c->a, &c->done, &c->open.v[i]));
    }
    return NULL;
}

FUNC(fn_daitch_mokotoff)
{
    SCOPED_ARENA(a);
    SCOPED_BUF(letters);
    for (size_t at = 0, len; at < args[0].len; at += len) {
        char letter = plain_letter(utf8_decode(args[0].p + at, args[0].len - at, &len));
        buf_put(&letters, &letter, letter != ' ');
    }
    if (letters.len == 0) {
        *out = DATUM_NULL;
        return NULL;
    }
    struct coder c = {.a = a};
    struct datums codes = {0};
    TRY(encode(&c, buf_slice(&letters)));
    for (int i = 0; i < c.done.n; i++) {
        TRY(datums_add(a, &codes, datum_bytes(slice_make(c.done.v[i].digits, CODE_SIZE))));
    }
    return datums_array(ctx->arena, TYPE_TEXT, &codes, out);
}
