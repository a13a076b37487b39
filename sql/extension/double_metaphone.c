/*
 * Double Metaphone (Lawrence Philips, 2000): a primary and an alternate code of up to four sounds.
 *
 * Each letter has a function with its rules, in the published order. The word is read byte by byte.
 * PostgreSQL takes the bytes C7 and D1 for the Latin-1 letters Ç and Ñ in any encoding, and so does
 * this code, so that codes which were stored by either system agree.
 */
#include "func_rows_contrib.h"
#include "spelling.h"

enum { CODE_SIZE = 4 };

#define VOWEL "A|E|I|O|U|Y"

struct phonetic_word {
    struct spelling_cursor cursor;
    bool is_slavic; /* or Germanic: it has W, K or CZ */
};

typedef const struct phonetic_word *word_ref;

static bool has(word_ref w, int64_t offset, const char *choices)
{
    return spelling_has(&w->cursor, offset, choices);
}

static bool begins(word_ref w, const char *choices)
{
    return has(w, -w->cursor.at, choices);
}

/* How many bytes follow the one at the cursor. */
static int64_t left(word_ref w)
{
    return (int64_t)w->cursor.text.len - w->cursor.at - 1;
}

static bool is_germanic(word_ref w)
{
    return begins(w, "VAN |VON |SCH");
}

static struct phonetic_sound one(const char *code, int letters)
{
    return spelling_sound(code, letters);
}

static struct phonetic_sound two(const char *code, const char *alternate, int letters)
{
    return (struct phonetic_sound){code, alternate, letters};
}

/* 2 if one of these letters follows, and otherwise 1. */
static int with(word_ref w, const char *followers)
{
    return has(w, 1, followers) ? 2 : 1;
}

static struct phonetic_sound sound_of_ch(word_ref w)
{
    int64_t at = w->cursor.at;
    if (at > 0 && has(w, 0, "CHAE")) {
        return two("K", "X", 2);
    }
    bool is_greek = at == 0 && has(w, 1, "HARAC|HARIS|HOR|HYM|HIA|HEM") && !begins(w, "CHORE");
    bool is_before_consonant =
        (at == 0 || has(w, -1, "A|O|U|E")) && has(w, 2, "L|R|N|M|B|H|F|V|W| ");
    if (is_greek || is_germanic(w) || has(w, -2, "ORCHES|ARCHIT|ORCHID") || has(w, 2, "T|S") ||
        is_before_consonant || begins(w, "MC")) {
        return one("K", 2);
    }
    return at > 0 ? two("X", "K", 2) : one("X", 2);
}

static struct phonetic_sound sound_of_c(word_ref w)
{
    int64_t at = w->cursor.at;
    if (at > 1 && !has(w, -2, VOWEL) && has(w, -1, "ACH") && !has(w, 2, "I") &&
        (!has(w, 2, "E") || has(w, -2, "BACHER|MACHER"))) {
        return one("K", 2);
    }
    if (at == 0 && has(w, 0, "CAESAR")) {
        return one("S", 2);
    }
    if (has(w, 0, "CH")) {
        return has(w, 0, "CHIA") ? one("K", 2) : sound_of_ch(w);
    }
    if (has(w, 0, "CZ") && !has(w, -2, "WICZ")) {
        return two("S", "X", 2);
    }
    if (has(w, 1, "CIA")) {
        return one("X", 3);
    }
    if (has(w, 0, "CC") && !(at == 1 && begins(w, "M"))) {
        if (!has(w, 2, "I|E|H") || has(w, 2, "HU")) {
            return one("K", 2);
        }
        return one((at == 1 && begins(w, "A")) || has(w, -1, "UCCEE|UCCES") ? "KS" : "X", 3);
    }
    if (has(w, 1, "K|G|Q")) {
        return one("K", 2);
    }
    if (has(w, 1, "I|E|Y")) {
        return two("S", has(w, 0, "CIO|CIE|CIA") ? "X" : "S", 2);
    }
    if (has(w, 1, " C| Q| G")) {
        return one("K", 3);
    }
    return one("K", has(w, 1, "CE|CI") ? 1 : with(w, "C"));
}

static struct phonetic_sound sound_of_d(word_ref w)
{
    if (has(w, 0, "DG")) {
        return has(w, 2, "I|E|Y") ? one("J", 3) : one("TK", 2);
    }
    return one("T", with(w, "T|D"));
}

static struct phonetic_sound sound_of_gh(word_ref w)
{
    if (w->cursor.at == 0) {
        return one(has(w, 2, "I") ? "J" : "K", 2);
    }
    if (!has(w, -1, VOWEL)) {
        return one("K", 2);
    }
    if (has(w, -2, "B|H|D") || has(w, -3, "B|H|D") || has(w, -4, "B|H")) {
        return one("", 2);
    }
    if (has(w, -1, "U") && has(w, -3, "C|G|L|R|T")) {
        return one("F", 2);
    }
    return one(has(w, -1, "I") ? "" : "K", 2);
}

static struct phonetic_sound sound_of_g(word_ref w)
{
    if (has(w, 1, "H")) {
        return sound_of_gh(w);
    }
    if (has(w, 1, "N")) {
        if (w->cursor.at == 1 && begins(w, VOWEL) && !w->is_slavic) {
            return two("KN", "N", 2);
        }
        return two(has(w, 2, "EY") || w->is_slavic ? "KN" : "N", "KN", 2);
    }
    if (has(w, 1, "LI") && !w->is_slavic) {
        return two("KL", "L", 2);
    }
    if (w->cursor.at == 0 && has(w, 1, "Y|ES|EP|EB|EL|EY|IB|IL|IN|IE|EI|ER")) {
        return two("K", "J", 2);
    }
    if (has(w, 1, "ER|Y") && !begins(w, "DANGER|RANGER|MANGER") && !has(w, -1, "E|I|RGY|OGY")) {
        return two("K", "J", 2);
    }
    if (has(w, 1, "E|I|Y") || has(w, -1, "AGGI|OGGI")) {
        if (is_germanic(w) || has(w, 1, "ET")) {
            return one("K", 2);
        }
        return two("J", has(w, 1, "IER ") ? "J" : "K", 2);
    }
    return one("K", with(w, "G"));
}

static struct phonetic_sound sound_of_j(word_ref w)
{
    if (begins(w, "SAN ") || (w->cursor.at == 0 && has(w, 0, "JOSE "))) {
        return one("H", 1);
    }
    if (has(w, 0, "JOSE")) {
        return two("J", "H", 1);
    }
    int letters = with(w, "J");
    if (w->cursor.at == 0) {
        return two("J", "A", letters);
    }
    if (has(w, -1, VOWEL) && !w->is_slavic && has(w, 1, "A|O")) {
        return two("J", "H", letters);
    }
    if (left(w) == 0) {
        return two("J", "", letters);
    }
    return one(has(w, 1, "L|T|K|S|N|M|B|Z") || has(w, -1, "S|K|L") ? "" : "J", letters);
}

static struct phonetic_sound sound_of_l(word_ref w)
{
    bool is_spanish =
        (left(w) == 2 && has(w, -1, "ILLO|ILLA|ALLE")) ||
        (has(w, -1, "ALLE") && (has(w, left(w) - 1, "AS|OS") || has(w, left(w), "A|O")));
    return two("L", is_spanish ? "" : "L", with(w, "L"));
}

static struct phonetic_sound sound_of_sc(word_ref w)
{
    if (!has(w, 2, "H")) {
        return one(has(w, 2, "I|E|Y") ? "S" : "SK", 3);
    }
    if (has(w, 3, "ER|EN")) {
        return two("X", "SK", 3);
    }
    if (has(w, 3, "OO|UY|ED|EM")) {
        return one("SK", 3);
    }
    return two("X", w->cursor.at == 0 && !has(w, 3, VOWEL "|W") ? "S" : "X", 3);
}

static struct phonetic_sound sound_of_s(word_ref w)
{
    if (has(w, -1, "ISL|YSL")) {
        return one("", 1);
    }
    if (w->cursor.at == 0 && has(w, 0, "SUGAR")) {
        return two("X", "S", 1);
    }
    if (has(w, 0, "SH")) {
        return one(has(w, 1, "HEIM|HOEK|HOLM|HOLZ") ? "S" : "X", 2);
    }
    if (has(w, 0, "SIO|SIA")) {
        return two("S", w->is_slavic ? "S" : "X", 3);
    }
    if ((w->cursor.at == 0 && has(w, 1, "M|N|L|W")) || has(w, 1, "Z")) {
        return two("S", "X", with(w, "Z"));
    }
    if (has(w, 0, "SC")) {
        return sound_of_sc(w);
    }
    return two(left(w) == 0 && has(w, -2, "AI|OI") ? "" : "S", "S", with(w, "S"));
}

static struct phonetic_sound sound_of_t(word_ref w)
{
    if (has(w, 0, "TION|TIA|TCH")) {
        return one("X", 3);
    }
    if (has(w, 0, "TH|TTH")) {
        return two(has(w, 2, "OM|AM") || is_germanic(w) ? "T" : "0", "T", 2);
    }
    return one("T", with(w, "T|D"));
}

/* A W at the start of a word may have a sound of its own before this one: see encode(). */
static struct phonetic_sound sound_of_w(word_ref w)
{
    if (has(w, 0, "WR")) {
        return one("R", 2);
    }
    if ((left(w) == 0 && has(w, -1, VOWEL)) || has(w, -1, "EWSKI|EWSKY|OWSKI|OWSKY") ||
        begins(w, "SCH")) {
        return two("", "F", 1);
    }
    return has(w, 0, "WICZ|WITZ") ? two("TS", "FX", 4) : one("", 1);
}

static struct phonetic_sound sound_of_z(word_ref w)
{
    if (has(w, 1, "H")) {
        return one("J", 2);
    }
    bool is_hard = has(w, 1, "ZO|ZI|ZA") || (w->is_slavic && w->cursor.at > 0 && !has(w, -1, "T"));
    return two("S", is_hard ? "TS" : "S", with(w, "Z"));
}

static struct phonetic_sound sound_of_others(word_ref w)
{
    bool is_first = w->cursor.at == 0;
    if (has(w, 0, VOWEL)) {
        return one(is_first ? "A" : "", 1);
    }
    if (has(w, 0, "H")) {
        return (is_first || has(w, -1, VOWEL)) && has(w, 1, VOWEL) ? one("H", 2) : one("", 1);
    }
    if (has(w, 0, "M")) {
        return one("M", has(w, -1, "UMB") && (left(w) == 1 || has(w, 2, "ER")) ? 2 : with(w, "M"));
    }
    if (has(w, 0, "R")) {
        bool is_french = left(w) == 0 && !w->is_slavic && has(w, -2, "IE") && !has(w, -4, "ME|MA");
        return two(is_french ? "" : "R", "R", with(w, "R"));
    }
    if (has(w, 0, "X")) {
        return one(left(w) == 0 && has(w, -2, "AU|OU") ? "" : "KS", with(w, "C|X"));
    }
    return one("", 1);
}

static struct phonetic_sound sound_at(word_ref w)
{
    switch ((uint8_t)spelling_letter(&w->cursor, 0)) {
    case 'B':
        return one("P", with(w, "B"));
    case 'C':
        return sound_of_c(w);
    case 'D':
        return sound_of_d(w);
    case 'F':
        return one("F", with(w, "F"));
    case 'G':
        return sound_of_g(w);
    case 'J':
        return sound_of_j(w);
    case 'K':
        return one("K", with(w, "K"));
    case 'L':
        return sound_of_l(w);
    case 'N':
        return one("N", with(w, "N"));
    case 'P':
        return one(has(w, 1, "H") ? "F" : "P", with(w, "H|P|B"));
    case 'Q':
        return one("K", with(w, "Q"));
    case 'S':
        return sound_of_s(w);
    case 'T':
        return sound_of_t(w);
    case 'V':
        return one("F", with(w, "V"));
    case 'W':
        return sound_of_w(w);
    case 'Z':
        return sound_of_z(w);
    case 0xc7:
        return one("S", 1);
    case 0xd1:
        return one("N", 1);
    default:
        return sound_of_others(w);
    }
}

static struct phonetic_sound first_sound(word_ref w)
{
    if (has(w, 0, "GN|KN|PN|WR|PS")) {
        return one("", 1);
    }
    if (has(w, 0, "X")) {
        return one("S", 1);
    }
    if (has(w, 0, "W") && has(w, 1, VOWEL "|H")) {
        return two("A", has(w, 1, "H") ? "A" : "F", 0);
    }
    return one("", 0);
}

static struct status *encode(struct eval_ctx *ctx, const struct datum *text, bool is_alternate,
                             struct datum *out)
{
    struct phonetic_word w = {.cursor = {.text = datum_slice(text)}};
    for (uint32_t i = 0; i < text->len && !w.is_slavic; i++) {
        w.is_slavic = has(&w, i, "W|K|CZ");
    }
    struct buf code = {0};
    for (struct phonetic_sound s = first_sound(&w); left(&w) >= 0 && code.len < CODE_SIZE;
         s = sound_at(&w)) {
        buf_put_slice(&code, slice_str(is_alternate ? s.alternate : s.code));
        w.cursor.at += s.letters;
    }
    code.len = code.len < CODE_SIZE ? code.len : CODE_SIZE;
    return func_buf(ctx, &code, out);
}

FUNC(fn_dmetaphone)
{
    return encode(ctx, &args[0], false, out);
}

FUNC(fn_dmetaphone_alt)
{
    return encode(ctx, &args[0], true, out);
}
