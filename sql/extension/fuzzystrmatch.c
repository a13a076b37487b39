/* fuzzystrmatch: Levenshtein distance, Soundex and Metaphone. The codes look at ASCII letters only. */
#include "func_rows_contrib.h"
#include "spelling.h"
#include "types/value.h"

enum { LENGTH_MAX = 255, SOUNDEX_SIZE = 4 };

/* ---- Levenshtein ---- */

struct edit_costs {
    int64_t insertion, deletion, substitution;
};

static void decode_all(struct slice text, uint32_t *out)
{
    for (size_t at = 0, len; at < text.len; at += len) {
        *out++ = utf8_decode(text.data + at, text.len - at, &len);
    }
}

static struct status *edit_distance(struct slice source, struct slice target,
                                    struct edit_costs cost, int64_t *out)
{
    size_t m = utf8_count(source);
    size_t n = utf8_count(target);
    if (m == 0 || n == 0) {
        *out = (int64_t)n * cost.insertion + (int64_t)m * cost.deletion;
        return NULL;
    }
    if (m > LENGTH_MAX || n > LENGTH_MAX) {
        return status_new(INVALID, "levenshtein argument exceeds maximum length of %d characters",
                          LENGTH_MAX);
    }
    uint32_t from[LENGTH_MAX] = {0};
    uint32_t to[LENGTH_MAX] = {0};
    int64_t row[LENGTH_MAX + 1]; /* from each prefix of the source to the target's prefix so far */
    decode_all(source, from);
    decode_all(target, to);
    for (size_t i = 0; i <= m; i++) {
        row[i] = (int64_t)i * cost.deletion;
    }
    for (size_t k = 0; k < n; k++) {
        int64_t diagonal = row[0];
        row[0] += cost.insertion;
        for (size_t i = 1; i <= m; i++) {
            int64_t best = diagonal + (from[i - 1] == to[k] ? 0 : cost.substitution);
            int64_t inserted = row[i] + cost.insertion;
            int64_t deleted = row[i - 1] + cost.deletion;
            best = inserted < best ? inserted : best;
            diagonal = row[i];
            row[i] = deleted < best ? deleted : best;
        }
    }
    *out = row[m];
    return NULL;
}

/* (source, target [, three costs] [, limit]). A distance above the limit is reported as limit + 1. */
FUNC(fn_levenshtein)
{
    struct edit_costs cost = {1, 1, 1};
    int64_t distance = 0;
    if (nargs >= 5) {
        cost = (struct edit_costs){args[2].i, args[3].i, args[4].i};
    }
    TRY(edit_distance(datum_slice(&args[0]), datum_slice(&args[1]), cost, &distance));
    int64_t limit = nargs % 3 == 0 && args[0].len > 0 && args[1].len > 0 ? args[nargs - 1].i : -1;
    distance = limit >= 0 && distance > limit ? limit + 1 : distance;
    if (distance < INT32_MIN || distance > INT32_MAX) {
        return status_sql(INVALID, "22003", "integer out of range");
    }
    *out = datum_int(distance);
    return NULL;
}

/* ---- Soundex ---- */

static struct spelling_cursor at_first_letter(const struct datum *text)
{
    struct spelling_cursor w = {.text = datum_slice(text)};
    while (w.at < text->len && !spelling_is_letter(spelling_letter(&w, 0))) {
        w.at++;
    }
    return w;
}

static char soundex_digit(char c)
{
    static const char *const groups[] = {"AEIOUYHW", "BFPV", "CGJKQSXZ", "DT", "L", "MN", "R"};
    for (int i = 0; spelling_is_letter(c); i++) {
        if (strchr(groups[i], c) != NULL) {
            return (char)('0' + i);
        }
    }
    return c;
}

/* Leaves the code zeroed if the text has no letter. */
static void soundex(const struct datum *text, char code[SOUNDEX_SIZE])
{
    struct spelling_cursor w = at_first_letter(text);
    memset(code, w.at < text->len ? '0' : 0, SOUNDEX_SIZE);
    for (int n = 0; n < SOUNDEX_SIZE && w.at < text->len; w.at++) {
        char c = spelling_letter(&w, 0);
        char digit = soundex_digit(c);
        if (n == 0) {
            code[n++] = c;
        } else if (spelling_is_letter(c) && digit != '0' &&
                   digit != soundex_digit(spelling_letter(&w, -1))) {
            code[n++] = digit;
        }
    }
}

FUNC(fn_soundex)
{
    char code[SOUNDEX_SIZE];
    soundex(&args[0], code);
    return func_bytes(ctx, slice_make(code, code[0] != 0 ? SOUNDEX_SIZE : 0), out);
}

FUNC(fn_soundex_difference)
{
    char x[SOUNDEX_SIZE];
    char y[SOUNDEX_SIZE];
    soundex(&args[0], x);
    soundex(&args[1], y);
    *out = datum_int(0);
    for (int i = 0; i < SOUNDEX_SIZE; i++) {
        out->i += x[i] == y[i];
    }
    return NULL;
}

/* ---- Metaphone (Lawrence Philips, 1990) ---- */

/* The first rule whose conditions hold applies. A NULL condition always holds. */
static const struct metaphone_rule {
    const char *here;   /* begins at the cursor */
    const char *before; /* the letter before the cursor */
    const char *code;
    int letters;
} first_rules[] =
    {
        {"AE", NULL, "E", 2},       {"A", NULL, "A", 1},
        {"E", NULL, "E", 1},        {"I", NULL, "I", 1},
        {"O", NULL, "O", 1},        {"U", NULL, "U", 1},
        {"GN|KN|PN", NULL, "N", 2}, {"WR", NULL, "R", 2},
        {"WH", NULL, "H", 2},       {"WA|WE|WI|WO|WU", NULL, "W", 2},
        {"X", NULL, "S", 1},        {NULL, NULL, "", 0},
},
  later_rules[] = {
      {"B", "M", "", 1},
      {"B", NULL, "B", 1},
      {"CIA", NULL, "X", 2},
      {"CE|CI|CY", "S", "", 1},
      {"CE|CI|CY", NULL, "S", 1},
      {"CH", "S", "K", 2},
      {"CHR", NULL, "K", 2},
      {"CH", NULL, "X", 2},
      {"C|Q", NULL, "K", 1},
      {"DGE|DGI|DGY", NULL, "J", 2},
      {"D", NULL, "T", 1},
      {"GH", NULL, "F", 2},
      {"GNED", NULL, "", 1},
      {"GE|GI|GY|J", NULL, "J", 1},
      {"G", NULL, "K", 1},
      {"H", "C|G|P|S|T", "", 1},
      {"HA|HE|HI|HO|HU", NULL, "H", 1},
      {"K", "C", "", 1},
      {"K", NULL, "K", 1},
      {"PH|F|V", NULL, "F", 1},
      {"P", NULL, "P", 1},
      {"SIA|SIO|TIA|TIO", NULL, "X", 1},
      {"SH", NULL, "X", 2},
      {"SCHW", NULL, "X", 3},
      {"S|Z", NULL, "S", 1},
      {"TH", NULL, "0", 2},
      {"T", NULL, "T", 1},
      {"WA|WE|WI|WO|WU", NULL, "W", 1},
      {"YA|YE|YI|YO|YU", NULL, "Y", 1},
      {"X", NULL, "KS", 1},
      {"L", NULL, "L", 1},
      {"M", NULL, "M", 1},
      {"N", NULL, "N", 1},
      {"R", NULL, "R", 1},
      {NULL, NULL, "", 1},
};

static struct phonetic_sound apply_rules(const struct metaphone_rule *rule,
                                         const struct spelling_cursor *w)
{
    while (rule->here != NULL && !(spelling_has(w, 0, rule->here) &&
                                   (rule->before == NULL || spelling_has(w, -1, rule->before)))) {
        rule++;
    }
    return spelling_sound(rule->code, rule->letters);
}

/* A doubled letter other than C, the GH of "bough" and the G of "sign" have no sound. */
static bool is_silent(const struct spelling_cursor *w)
{
    char c = spelling_letter(w, 0);
    if (c == spelling_letter(w, -1) && c != 'C') {
        return true;
    }
    if (spelling_has(w, 0, "GH")) {
        return spelling_has(w, -3, "B|D|H") || spelling_has(w, -4, "H");
    }
    return spelling_has(w, 0, "GN") && !spelling_is_letter(spelling_letter(w, 2));
}

FUNC(fn_metaphone)
{
    if (args[0].len == 0) {
        *out = args[0];
        return NULL;
    }
    if (args[0].len > LENGTH_MAX || args[1].i > LENGTH_MAX) {
        return status_new(INVALID, "%s exceeds the maximum length of %d bytes",
                          args[0].len > LENGTH_MAX ? "argument" : "output", LENGTH_MAX);
    }
    if (args[1].i <= 0) {
        return status_sql(INVALID, "2200F", "output cannot be empty string");
    }
    struct buf code = {0};
    struct spelling_cursor w = at_first_letter(&args[0]);
    struct phonetic_sound sound = apply_rules(first_rules, &w);
    while (w.at < args[0].len) {
        buf_put_slice(&code, slice_str(sound.code));
        w.at += sound.letters;
        sound = is_silent(&w) ? spelling_sound("", 1) : apply_rules(later_rules, &w);
    }
    code.len = code.len < (size_t)args[1].i ? code.len : (size_t)args[1].i;
    return func_buf(ctx, &code, out);
}
