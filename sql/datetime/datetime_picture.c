/* See datetime_picture.h. The table is in the order of first letters, and a longer pattern comes
 * before its prefixes. */
#include "datetime_picture.h"

#include "functions/funcs.h"

static const struct {
    char text[8];
    enum pattern pattern;
    bool any_case; /* all letters may be small, too */
    bool is_digit;
    enum date_mode mode;
} patterns[] = {
    {"A.M.", P_A_M, false, false, DATE_ANY},
    {"a.m.", P_A_M_LOWER, false, false, DATE_ANY},
    {"AM", P_AM, false, false, DATE_ANY},
    {"am", P_AM_LOWER, false, false, DATE_ANY},
    {"A.D.", P_A_D, false, false, DATE_ANY},
    {"a.d.", P_A_D_LOWER, false, false, DATE_ANY},
    {"AD", P_AD, false, false, DATE_ANY},
    {"ad", P_AD_LOWER, false, false, DATE_ANY},
    {"B.C.", P_B_C, false, false, DATE_ANY},
    {"b.c.", P_B_C_LOWER, false, false, DATE_ANY},
    {"BC", P_BC, false, false, DATE_ANY},
    {"bc", P_BC_LOWER, false, false, DATE_ANY},
    {"CC", P_CC, true, true, DATE_ANY},
    {"DAY", P_DAY_UPPER, false, false, DATE_ANY},
    {"Day", P_DAY, false, false, DATE_ANY},
    {"day", P_DAY_LOWER, false, false, DATE_ANY},
    {"DY", P_DY_UPPER, false, false, DATE_ANY},
    {"Dy", P_DY, false, false, DATE_ANY},
    {"dy", P_DY_LOWER, false, false, DATE_ANY},
    {"DDD", P_DDD, true, true, DATE_GREGORIAN},
    {"DD", P_DD, true, true, DATE_GREGORIAN},
    {"D", P_D, true, true, DATE_GREGORIAN},
    {"FF1", P_FF, true, true, DATE_ANY},
    {"FF2", P_FF, true, true, DATE_ANY},
    {"FF3", P_FF, true, true, DATE_ANY},
    {"FF4", P_FF, true, true, DATE_ANY},
    {"FF5", P_FF, true, true, DATE_ANY},
    {"FF6", P_FF, true, true, DATE_ANY},
    {"FX", P_FX, true, false, DATE_ANY},
    {"HH24", P_HH24, true, true, DATE_ANY},
    {"HH12", P_HH12, true, true, DATE_ANY},
    {"HH", P_HH, true, true, DATE_ANY},
    {"IYYY", P_IYYY, true, true, DATE_ISO_WEEK},
    {"IYY", P_IYY, true, true, DATE_ISO_WEEK},
    {"IDDD", P_IDDD, true, true, DATE_ISO_WEEK},
    {"ID", P_ID, true, true, DATE_ISO_WEEK},
    {"IW", P_IW, true, true, DATE_ISO_WEEK},
    {"IY", P_IY, true, true, DATE_ISO_WEEK},
    {"I", P_I, true, true, DATE_ISO_WEEK},
    {"J", P_J, true, true, DATE_ANY},
    {"MI", P_MI, true, true, DATE_ANY},
    {"MS", P_MS, true, true, DATE_ANY},
    {"MONTH", P_MONTH_UPPER, false, false, DATE_GREGORIAN},
    {"Month", P_MONTH, false, false, DATE_GREGORIAN},
    {"month", P_MONTH_LOWER, false, false, DATE_GREGORIAN},
    {"MON", P_MON_UPPER, false, false, DATE_GREGORIAN},
    {"Mon", P_MON, false, false, DATE_GREGORIAN},
    {"mon", P_MON_LOWER, false, false, DATE_GREGORIAN},
    {"MM", P_MM, true, true, DATE_GREGORIAN},
    {"OF", P_OF, true, false, DATE_ANY},
    {"P.M.", P_P_M, false, false, DATE_ANY},
    {"p.m.", P_P_M_LOWER, false, false, DATE_ANY},
    {"PM", P_PM, false, false, DATE_ANY},
    {"pm", P_PM_LOWER, false, false, DATE_ANY},
    {"Q", P_Q, true, true, DATE_ANY},
    {"RM", P_RM, false, false, DATE_GREGORIAN},
    {"rm", P_RM_LOWER, false, false, DATE_GREGORIAN},
    {"SSSSS", P_SSSS, true, true, DATE_ANY},
    {"SSSS", P_SSSS, true, true, DATE_ANY},
    {"SS", P_SS, true, true, DATE_ANY},
    {"TZH", P_TZH, true, false, DATE_ANY},
    {"TZM", P_TZM, true, true, DATE_ANY},
    {"TZ", P_TZ, false, false, DATE_ANY},
    {"tz", P_TZ_LOWER, false, false, DATE_ANY},
    {"US", P_US, true, true, DATE_ANY},
    {"WW", P_WW, true, true, DATE_GREGORIAN},
    {"W", P_W, true, true, DATE_GREGORIAN},
    {"Y,YYY", P_YYYY_COMMA, true, true, DATE_GREGORIAN},
    {"YYYY", P_YYYY, true, true, DATE_GREGORIAN},
    {"YYY", P_YYY, true, true, DATE_GREGORIAN},
    {"YY", P_YY, true, true, DATE_GREGORIAN},
    {"Y", P_Y, true, true, DATE_GREGORIAN},
};

enum { CASE_BIT = 'a' - 'A', PATTERNS = sizeof patterns / sizeof *patterns };

static int letter_of(size_t pattern)
{
    return patterns[pattern].text[0] | CASE_BIT;
}

static size_t first_pattern(int letter)
{
    size_t low = 0;
    for (size_t high = letter != 0 ? PATTERNS : 0; low < high;) {
        size_t middle = (low + high) / 2;
        low = letter_of(middle) < letter ? middle + 1 : low;
        high = letter_of(middle) < letter ? high : middle;
    }
    return low;
}

static inline bool has_text(const struct picture *pic, const char *text, bool any_case)
{
    bool upper = true, lower = any_case;
    for (size_t i = 0; text[i] != '\0' && (upper || lower); i++) {
        if (pic->p + i == pic->end) {
            return false;
        }
        upper &= pic->p[i] == (uint8_t)text[i];
        lower &= pic->p[i] == ascii_lower((uint8_t)text[i]);
    }
    return upper || lower;
}

static void take_literal(struct picture *pic, struct step *out)
{
    uint8_t c = *pic->p;
    size_t n = utf8_char_len(pic->p, (size_t)(pic->end - pic->p));
    out->text = slice_make(pic->p, n);
    out->kind = STEP_CHAR;
    if (!pic->in_quotes && is_blank(c)) {
        out->kind = STEP_SPACE;
    } else if (!pic->in_quotes && c > ' ' && c < 0x7f && !is_alpha(c) && !is_digit(c)) {
        out->kind = STEP_SEPARATOR;
    }
    pic->p += n;
}

bool next_step(struct picture *pic, struct step *out)
{
    *out = (struct step){0};
    while (pic->p < pic->end && *pic->p == '"') {
        pic->in_quotes = !pic->in_quotes;
        pic->p++;
    }
    if (pic->p == pic->end) {
        return false;
    }
    if (pic->in_quotes) {
        if (*pic->p == '\\' && pic->p + 1 < pic->end) {
            pic->p++;
        }
        take_literal(pic, out);
        return true;
    }
    if (has_text(pic, "FM", true)) {
        out->fill_mode = true;
        pic->p += 2;
    } else if (has_text(pic, "TM", true)) {
        pic->p += 2;
    }
    int letter = pic->p < pic->end && is_alpha(*pic->p) ? *pic->p | CASE_BIT : 0;
    for (size_t i = first_pattern(letter); i < PATTERNS && letter_of(i) == letter; i++) {
        if (has_text(pic, patterns[i].text, patterns[i].any_case)) {
            out->text = slice_make(pic->p, strlen(patterns[i].text));
            out->pattern = patterns[i].pattern;
            out->mode = patterns[i].mode;
            out->is_digit = patterns[i].is_digit;
            pic->p += out->text.len;
            if (has_text(pic, "TH", true)) {
                out->ordinal = *pic->p == 'T' ? 1 : 2;
                pic->p += 2;
            } else if (has_text(pic, "SP", false)) {
                pic->p += 2; /* to spell numbers: PostgreSQL does not, either */
            }
            return true;
        }
    }
    if (pic->p == pic->end) {
        return false;
    }
    if (*pic->p == '"') {
        return next_step(pic, out);
    }
    if (*pic->p == '\\' && pic->p + 1 < pic->end && pic->p[1] == '"') {
        pic->p++;
    }
    take_literal(pic, out);
    return true;
}
