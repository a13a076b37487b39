/*
 * Time zones of timestamps: from UTC to what a clock shows and back, and the words that name zones
 * in text: abbreviations, names of tzdata, POSIX rules.
 */
#include "datetime_internal.h"

#include "functions/func_rows_tools.h"
#include "sql/array.h"

#include "base/zone.h"

/* Minutes east of UTC of abbreviations that mean the same at all times: PostgreSQL's default set.
 */
static const struct {
    int16_t minutes;
    const char *words;
} fixed_words[] = {
    {-600, "hst taht"},
    {-570, "mart"},
    {-540, "akst gamt"},
    {-480, "akdt pst"},
    {-420, "mst pdt"},
    {-360, "cst galt mdt"},
    {-300, "act cdt cot est pet"},
    {-240, "amt ast bot edt"},
    {-210, "nft nst"},
    {-180, "adt bra brt clst gft pmst pyst uyt wgt"},
    {-150, "ndt"},
    {-120, "brst fnt pmdt uyst wgst"},
    {-60, "azot egt fnst"},
    {0, "azost egst gmt uct ut utc wet z zulu"},
    {60, "bst cet met mez wat wetdst"},
    {120, "bdst cest cetdst eet ist mest mesz metdst sast"},
    {180, "eat eest eetdst fet idt"},
    {210, "irt"},
    {240, "msd mut ret sct"},
    {270, "aft"},
    {300, "must mvt pkt tft tjt uzt"},
    {345, "npt"},
    {360, "almt bdt btt kgst pkst uzst xjt yekst"},
    {390, "mmt"},
    {420, "almst cxt ict wast"},
    {480, "awst bnt bort cct hkt myt pht wadt"},
    {525, "acwst"},
    {540, "awsst jayt jst kst pwt ulast wdt"},
    {570, "acst cast"},
    {600, "aest chut ddut kdt ligt mpt pgt trut yapt"},
    {630, "acdt acsst cadt lhst sadt"},
    {660, "aedt aesst pont vut"},
    {720, "fjt gilt mht nzst nzt tvt wakt wft"},
    {765, "chast"},
    {780, "fjst nzdt tot"},
    {825, "chadt"},
};

/* Those whose meaning has changed with the years: as of the time that is written. */
static const struct {
    const char *word;
    const char *zone;
} zone_words[] = {
    {"amst", "Asia/Yerevan"},
    {"anast", "Asia/Anadyr"},
    {"anat", "Asia/Anadyr"},
    {"arst", "America/Argentina/Buenos_Aires"},
    {"art", "America/Argentina/Buenos_Aires"},
    {"azst", "Asia/Baku"},
    {"azt", "Asia/Baku"},
    {"ckt", "Pacific/Rarotonga"},
    {"clt", "America/Santiago"},
    {"davt", "Antarctica/Davis"},
    {"easst", "Pacific/Easter"},
    {"east", "Pacific/Easter"},
    {"fkst", "Atlantic/Stanley"},
    {"fkt", "Atlantic/Stanley"},
    {"gest", "Asia/Tbilisi"},
    {"get", "Asia/Tbilisi"},
    {"gyt", "America/Guyana"},
    {"iot", "Indian/Chagos"},
    {"irkst", "Asia/Irkutsk"},
    {"irkt", "Asia/Irkutsk"},
    {"kgt", "Asia/Bishkek"},
    {"kost", "Pacific/Kosrae"},
    {"krast", "Asia/Krasnoyarsk"},
    {"krat", "Asia/Krasnoyarsk"},
    {"lhdt", "Australia/Lord_Howe"},
    {"lint", "Pacific/Kiritimati"},
    {"lkt", "Asia/Colombo"},
    {"magst", "Asia/Magadan"},
    {"magt", "Asia/Magadan"},
    {"mawt", "Antarctica/Mawson"},
    {"msk", "Europe/Moscow"},
    {"novst", "Asia/Novosibirsk"},
    {"novt", "Asia/Novosibirsk"},
    {"nut", "Pacific/Niue"},
    {"omsst", "Asia/Omsk"},
    {"omst", "Asia/Omsk"},
    {"petst", "Asia/Kamchatka"},
    {"pett", "Asia/Kamchatka"},
    {"pyt", "America/Asuncion"},
    {"sgt", "Asia/Singapore"},
    {"tkt", "Pacific/Fakaofo"},
    {"tmt", "Asia/Ashgabat"},
    {"ulat", "Asia/Ulaanbaatar"},
    {"vet", "America/Caracas"},
    {"vlast", "Asia/Vladivostok"},
    {"vlat", "Asia/Vladivostok"},
    {"volt", "Europe/Volgograd"},
    {"yakst", "Asia/Yakutsk"},
    {"yakt", "Asia/Yakutsk"},
    {"yekt", "Asia/Yekaterinburg"},
};

enum { ABBREVIATION_MAX = 6 }; /* the longest word of the two tables */

static bool has_word(const char *words, struct slice word)
{
    while (*words != '\0') {
        size_t n = 0;
        bool is_same = true;
        for (; words[n] > ' '; n++) {
            is_same = is_same && n < word.len && ascii_lower(word.data[n]) == (uint8_t)words[n];
        }
        if (is_same && n == word.len) {
            return true;
        }
        words += n + (words[n] == ' ');
    }
    return false;
}

struct status *zone_abbreviation(const struct zone_set *zones, struct slice word,
                                 struct named_zone *out, bool *out_is_found)
{
    *out_is_found = false;
    *out = (struct named_zone){0};
    if (word.len == 0 || word.len > ABBREVIATION_MAX) {
        return NULL;
    }
    for (size_t i = 0; i < sizeof fixed_words / sizeof *fixed_words; i++) {
        if (has_word(fixed_words[i].words, word)) {
            zone_fixed(fixed_words[i].minutes * 60, &out->zone);
            *out_is_found = true;
            return NULL;
        }
    }
    for (size_t i = 0; i < sizeof zone_words / sizeof *zone_words; i++) {
        if (slice_is_word(word, zone_words[i].word)) {
            out->abbreviation = zone_words[i].word;
            return zone_find(zones, slice_str(zone_words[i].zone), &out->zone, out_is_found);
        }
    }
    return NULL;
}

struct status *datetime_zone(const struct zone_set *zones, struct slice name,
                             struct named_zone *out)
{
    bool is_found;
    TRY(zone_abbreviation(zones, name, out, &is_found));
    if (is_found) {
        return NULL;
    }
    out->abbreviation = NULL;
    TRY(zone_find(zones, name, &out->zone, &is_found));
    if (is_found) {
        return NULL;
    }
    TRY(utf8_check(name));
    return status_sql(INVALID, "22023", "time zone \"%.*s\" not recognized",
                      (int)utf8_prefix(name, 200), (const char *)name.data);
}

static int64_t unix_seconds(int64_t ts)
{
    return floor_div(ts, USECS_PER_SEC) + EPOCH_2000_US / USECS_PER_SEC;
}

int64_t named_zone_offset_us(const struct named_zone *n, int64_t ts, bool is_local)
{
    int64_t at = unix_seconds(ts);
    struct zone_span span = is_local ? zone_at_local(&n->zone, at) : zone_at(&n->zone, at), named;
    at -= is_local ? span.offset_s : 0;
    if (n->abbreviation != NULL && zone_by_abbreviation(&n->zone, n->abbreviation, at, &named)) {
        return named.offset_s * USECS_PER_SEC;
    }
    return span.offset_s * USECS_PER_SEC;
}

/* ---- pg_timezone_abbrevs() ---- */

static const char daylight_words[] =
    "acdt acsst adt aedt aesst akdt almst awsst azost bdst brst bst cadt cdt cest cetdst chadt "
    "clst edt eest eetdst egst fjst fnst idt kdt kgst mdt mest mesz metdst msd must ndt nzdt pdt "
    "pkst pmdt pyst sadt ulast uyst uzst wadt wdt wetdst wgst yekst";

/* Adds one of the three columns. A word whose zone the set lacks has no row. */
static struct status *add_abbreviation(struct eval_ctx *ctx, struct slice word, int64_t column,
                                       struct datum *rows, int *io_count)
{
    struct named_zone n;
    bool is_found;
    TRY(zone_abbreviation(io_zones(ctx->io), word, &n, &is_found));
    if (!is_found) {
        return NULL;
    }
    int64_t now = unix_seconds(ctx->txn_now_us);
    struct zone_span span = zone_at(&n.zone, now);
    struct zone_span named;
    if (n.abbreviation == NULL) {
        span.is_dst = has_word(daylight_words, word);
    } else if (zone_by_abbreviation(&n.zone, n.abbreviation, now, &named)) {
        span = named;
    }
    uint8_t *upper = arena_alloc(ctx->arena, word.len);
    for (size_t i = 0; i < word.len; i++) {
        upper[i] = (uint8_t)(word.data[i] - 'a' + 'A');
    }
    const struct datum row[] = {
        datum_bytes(slice_make(upper, word.len)),
        interval_datum(ctx->arena, &(struct interval){.us = span.offset_s * USECS_PER_SEC}),
        datum_bool(span.is_dst)};
    rows[(*io_count)++] = row[column];
    return NULL;
}

FUNC(fn_timezone_abbrevs)
{
    enum { WORDS_MAX = 256 };
    static const type_oid types[] = {TYPE_TEXT, TYPE_INTERVAL, TYPE_BOOL};
    struct datum *rows = ARENA_ARRAY(ctx->arena, struct datum, WORDS_MAX);
    int64_t column = nargs > 0 ? args[0].i % 3 : 0;
    int count = 0;
    for (size_t i = 0; i < sizeof fixed_words / sizeof *fixed_words; i++) {
        for (const char *at = fixed_words[i].words; *at != '\0'; at += *at == ' ') {
            struct slice word = slice_make(at, strcspn(at, " "));
            TRY(add_abbreviation(ctx, word, column, rows, &count));
            at += word.len;
        }
    }
    for (size_t i = 0; i < sizeof zone_words / sizeof *zone_words; i++) {
        TRY(add_abbreviation(ctx, slice_str(zone_words[i].word), column, rows, &count));
    }
    *out = array_build(ctx->arena, types[column], rows, count);
    return NULL;
}

/* ---- there and back ---- */

int64_t timestamp_to_local(const struct zone *z, int64_t ts, struct zone_span *out_span)
{
    struct zone_span span = {.abbreviation = "UTC"};
    if (z != NULL && timestamp_is_finite(ts)) {
        span = zone_at(z, unix_seconds(ts));
    }
    if (out_span != NULL) {
        *out_span = span;
    }
    return ts + span.offset_s * USECS_PER_SEC; /* a timestamp's range is far from 64 bits' end */
}

struct status *timestamp_from_local(const struct zone *z, int64_t local, int64_t *out)
{
    int64_t ts = local;
    if (z != NULL && timestamp_is_finite(local)) {
        ts -= zone_at_local(z, unix_seconds(local)).offset_s * USECS_PER_SEC;
    }
    if (timestamp_is_finite(ts) && !timestamp_in_range(ts)) {
        return status_sql(INVALID, "22008", "timestamp out of range");
    }
    *out = ts;
    return NULL;
}

/* Months and days by the calendar there, each for itself; hours by the clock. */
struct status *timestamptz_add(const struct zone *z, int64_t ts, const struct interval *iv,
                               int64_t *out)
{
    struct interval parts[] = {{.months = iv->months}, {.days = iv->days}};
    if (z == NULL || !timestamp_is_finite(ts)) {
        return timestamp_add(ts, iv, out);
    }
    for (int i = 0; i < 2; i++) {
        if (parts[i].months != 0 || parts[i].days != 0) {
            TRY(timestamp_add(timestamp_to_local(z, ts, NULL), &parts[i], &ts));
            TRY(timestamp_from_local(z, ts, &ts));
        }
    }
    struct interval time = {.us = iv->us};
    return timestamp_add(ts, &time, out);
}

struct status *timestamptz_sub(const struct zone *z, int64_t ts, const struct interval *iv,
                               int64_t *out)
{
    struct interval neg;
    if (z == NULL) {
        return timestamp_sub_interval(ts, iv, out);
    }
    TRY(interval_neg(iv, &neg));
    return timestamptz_add(z, ts, &neg, out);
}

struct status *timestamptz_trunc(const struct zone *z, struct slice unit, int64_t ts, int64_t *out)
{
    enum time_unit u = unit_of_field(unit);
    struct zone_span span;
    int64_t local = timestamp_to_local(z, ts, &span);
    TRY(timestamp_trunc(unit, true, local, &local));
    if (u < UNIT_DAY &&
        timestamp_is_finite(ts)) { /* the offset of before: an hour may come twice */
        *out = local - span.offset_s * USECS_PER_SEC;
        return NULL;
    }
    return timestamp_from_local(z, local, out);
}
