/*
 * Pictures of to_char(), to_timestamp() and to_date(): a sequence of patterns and literal text. FM
 * before a pattern drops padding; TH or th after one adds an ordinal ending; text in double quotes
 * is literal, and so is whatever is not a pattern.
 */
#ifndef SQL_DATETIME_PICTURE_H
#define SQL_DATETIME_PICTURE_H

#include "datetime_internal.h"

enum pattern {
    P_NONE,
    P_HH24,
    P_HH12,
    P_HH,
    P_MI,
    P_SSSS,
    P_SS,
    P_MS,
    P_US,
    P_FF, /* FF1 to FF6 */
    P_FX,
    P_AM,
    P_PM,
    P_A_M,
    P_P_M,
    P_AM_LOWER,
    P_PM_LOWER,
    P_A_M_LOWER,
    P_P_M_LOWER,
    P_YYYY_COMMA,
    P_YYYY,
    P_YYY,
    P_YY,
    P_Y,
    P_IYYY,
    P_IYY,
    P_IY,
    P_I,
    P_BC,
    P_AD,
    P_B_C,
    P_A_D,
    P_BC_LOWER,
    P_AD_LOWER,
    P_B_C_LOWER,
    P_A_D_LOWER,
    P_MONTH_UPPER,
    P_MONTH,
    P_MONTH_LOWER,
    P_MON_UPPER,
    P_MON,
    P_MON_LOWER,
    P_MM,
    P_DAY_UPPER,
    P_DAY,
    P_DAY_LOWER,
    P_DY_UPPER,
    P_DY,
    P_DY_LOWER,
    P_DDD,
    P_IDDD,
    P_DD,
    P_D,
    P_ID,
    P_W,
    P_WW,
    P_IW,
    P_CC,
    P_J,
    P_Q,
    P_RM,
    P_RM_LOWER,
    P_TZH,
    P_TZM,
    P_TZ,
    P_TZ_LOWER,
    P_OF,
};

/* Which fields may stand side by side: those of ISO weeks or those of months. */
enum date_mode { DATE_ANY, DATE_GREGORIAN, DATE_ISO_WEEK };

enum step_kind {
    STEP_PATTERN,
    STEP_SPACE,
    STEP_SEPARATOR,
    STEP_CHAR,
};

/* One step of a picture. */
struct step {
    enum step_kind kind;
    enum pattern pattern; /* P_NONE for a literal */
    struct slice text;    /* the pattern as it was written, or one literal character */
    enum date_mode mode;
    bool is_digit;  /* a pattern of digits */
    bool fill_mode; /* FM */
    int ordinal;    /* 1 = TH, 2 = th */
};

struct picture {
    const uint8_t *p;
    const uint8_t *end;
    bool in_quotes;
};

bool next_step(struct picture *pic, struct step *out);

/* What a text says when it follows its picture exactly, as the SQL standard wants it. */
struct pictured {
    type_oid type; /* date, time or timestamp, by the picture's fields */
    int64_t local; /* of that type */
    bool has_zone;
    int32_t east_s;
};
struct status *datetime_from_picture(const struct zone_set *zones, struct slice text,
                                     struct slice picture,
                                     struct pictured *out) STATUS_MUST_CHECK;
enum { STEP_WORK = 256 }; /* what next_step() costs, for text/pace.h */

#endif
