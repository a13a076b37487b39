/*
 * The function table: the rows of func_rows.h as structs, with an index by id and two hash chains,
 * by name and by operator. The indexes are built once, before main(), and never change.
 */
#include "funcs.h"

#include "extension/func_rows_cron.h"
#include "func_rows_large.h"
#include "func_rows_slots.h"
#include "func_rows_stats.h"
#include "func_rows_tools.h"
#include "scalars/func_rows_collated.h"
#include "sql/text/regex_rules.h"

#include "base/check.h"
#include "extension/func_rows_contrib.h"
#include "spatial/catalog/func_rows_catalog.h"
#include "spatial/earth/func_rows_earth.h"
#include "spatial/edit/func_rows_edit.h"
#include "spatial/formats/func_rows_formats.h"
#include "spatial/func_rows_forms.h"
#include "spatial/geos/func_rows_geos.h"
#include "spatial/index/func_rows_index.h"
#include "sql/func_query.h"
#include "sql/search_recipe.h"
#include "sql/slot_functions.h"
#include "types/func_rows_support.h"
#include "vector/func_rows_vector.h"
#include "xml/func_rows_xml.h"
#include "json/json.h"

#include <stdlib.h>

enum { NS = 1, STRICT = 2, VARIADIC = 4, CAST = 8, TZ = 32, NOW = 64, NAMES = 128 };
enum { REPEATABLE = 1 << 12 };
enum { SLOW = 1 << 15 }; /* may wait for a worker: the router computes it */
enum { PG16 = 16 << 16, PG17 = 17 << 16, PG18 = 18 << 16 }; /* func_def.since */
enum { LATE = FUNC_SINCE_LATE << 16 };

#define T(name) TYPE_##name
#define ARGS(...)                                                                                  \
    .nargs = (int)(sizeof((type_oid[]){0, __VA_ARGS__}) / sizeof(type_oid)) - 1,                   \
    .args = {__VA_ARGS__}
#define FUNC_ROW(id_, name_, op_, class_, vol_, flags_, defs_, res_, args_, impl_)                 \
    {.id = (id_),                                                                                  \
     .name = (name_),                                                                              \
     .op = (op_),                                                                                  \
     .class = FUNC_##class_,                                                                       \
     .volatility = FUNC_##vol_,                                                                    \
     .is_strict = ((flags_)&STRICT) != 0,                                                          \
     .is_variadic = ((flags_)&VARIADIC) != 0,                                                      \
     .is_cast = ((flags_)&CAST) != 0,                                                              \
     .needs_session = ((flags_)&NS) != 0,                                                          \
     .is_repeatable = FUNC_##vol_ != FUNC_VOLATILE || ((flags_)&REPEATABLE) != 0,                  \
     .since = (flags_) >> 16,                                                                      \
     .reads = (((flags_)&TZ) ? IO_STYLE : 0) | (((flags_)&NOW) ? IO_NOW : 0) |                     \
              (((flags_)&NAMES) ? IO_NAMES : 0) | (((flags_)&SLOW) ? IO_SLOW : 0),                 \
     .result = (res_),                                                                             \
     .ndefaults = (defs_),                                                                         \
     args_,                                                                                        \
     .scalar = (impl_)},
#define QUERY_ROW_SINCE(since_, id_, name_, class_, vol_, res_, ...)                               \
    {.id = (id_),                                                                                  \
     .name = (name_),                                                                              \
     .class = FUNC_##class_,                                                                       \
     .volatility = FUNC_##vol_,                                                                    \
     .is_strict = true,                                                                            \
     .needs_session = true,                                                                        \
     .since = (since_),                                                                            \
     .result = (res_),                                                                             \
     __VA_ARGS__,                                                                                  \
     .scalar = fn_none},
#define QUERY_ROW(id_, name_, class_, vol_, res_, args_, query_)                                   \
    QUERY_ROW_SINCE(FUNC_SINCE_LATE, id_, name_, class_, vol_, res_, args_)
#define QUERY_ROW_17(id_, name_, class_, vol_, res_, args_, query_)                                \
    QUERY_ROW_SINCE(17, id_, name_, class_, vol_, res_, args_)
#define QUERY_ROW_18(id_, name_, class_, vol_, res_, args_, query_)                                \
    QUERY_ROW_SINCE(18, id_, name_, class_, vol_, res_, args_)
#define AGG_HEAD(id_, name_, res_)                                                                 \
    .id = (id_), .name = (name_), .class = FUNC_AGGREGATE, .volatility = FUNC_IMMUTABLE,           \
    .result = (res_)
#define AGG_ROW(id_, name_, res_, args_, agg_) {AGG_HEAD(id_, name_, res_), args_, .agg = &(agg_)},
#define AGG_ROW_SINCE(id_, since_, name_, res_, args_, agg_)                                       \
    {AGG_HEAD(id_, name_, res_), args_, .since = (since_), .agg = &(agg_)},

/* clang-format off */
static const struct func_def rows[] = {
    FUNC_ROWS_COMPARE(FUNC_ROW)
    FUNC_ROWS_MATH(FUNC_ROW)
    FUNC_ROWS_TEXT(FUNC_ROW)
    FUNC_ROWS_SEARCH(FUNC_ROW)
    FUNC_ROWS_VECTOR(FUNC_ROW)
    FUNC_ROWS_VECTOR_AGG(AGG_ROW)
    FUNC_ROWS_SPATIAL_EDIT(FUNC_ROW)
    FUNC_ROWS_SPATIAL_EDIT_AGG(AGG_ROW)
    FUNC_ROWS_SPATIAL_FORMATS(FUNC_ROW)
    FUNC_ROWS_SPATIAL_FORMATS_AGG(AGG_ROW)
    FUNC_ROWS_SPATIAL_CATALOG(FUNC_ROW)
    FUNC_ROWS_SPATIAL_FORMS(FUNC_ROW)
    FUNC_ROWS_SPATIAL_INDEX(FUNC_ROW)
    FUNC_ROWS_SPATIAL_EARTH(FUNC_ROW)
    FUNC_ROWS_SPATIAL_GEOS(FUNC_ROW)
    FUNC_ROWS_SPATIAL_GEOS_AGG(AGG_ROW)
    FUNC_ROWS_EXTENSION(FUNC_ROW)
    FUNC_ROWS_EXTENSION_AGG(AGG_ROW)
    FUNC_ROWS_CONTRIB(FUNC_ROW)
    FUNC_ROWS_DATETIME(FUNC_ROW)
    FUNC_ROWS_SCALARS(FUNC_ROW)
    FUNC_ROWS_SCALARS_AGG(AGG_ROW)
    FUNC_ROWS_ARRAY(FUNC_ROW)
    FUNC_ROWS_MISC(FUNC_ROW)
    FUNC_ROWS_JSON(FUNC_ROW)
    FUNC_ROWS_JSON_AGG(AGG_ROW)
    FUNC_ROWS_SQL_JSON(FUNC_ROW)
    FUNC_ROWS_JSON_AGG_SINCE(AGG_ROW_SINCE)
    FUNC_ROWS_AGG_SINCE(AGG_ROW_SINCE)
    FUNC_ROWS_SESSION(FUNC_ROW)
    FUNC_ROWS_LARGE(FUNC_ROW)
    FUNC_ROWS_CRON(FUNC_ROW)
    FUNC_ROWS_COLLATED_KEYS(FUNC_ROW)
    FUNC_ROWS_SLOTS(FUNC_ROW)
    FUNC_ROWS_STATS(FUNC_ROW)
    FUNC_ROWS_TOOLS(FUNC_ROW)
    FUNC_ROWS_SUPPORT(FUNC_ROW)
    FUNC_QUERIES(QUERY_ROW)
    FUNC_QUERIES_17(QUERY_ROW_17)
    FUNC_QUERIES_18(QUERY_ROW_18)
    FUNC_ROWS_XML_QUERY(FUNC_ROW)
    FUNC_ROWS_XML_AGG(AGG_ROW_SINCE)
    FUNC_ROWS_CAST(FUNC_ROW)
    FUNC_ROWS_WINDOW(FUNC_ROW)
    FUNC_ROWS_RANDOM(FUNC_ROW)
    FUNC_ROWS_UUID(FUNC_ROW)
    FUNC_ROWS_ORDERED(FUNC_ROW)
    FUNC_ROWS_AGG(AGG_ROW)
    FUNC_ROWS_USER(FUNC_ROW)
    FUNC_ROWS_CATALOG(FUNC_ROW)
    FUNC_ROWS_SUBSCRIPT(FUNC_ROW)
    FUNC_ROWS_COMPOSITE(FUNC_ROW)
    FUNC_ROWS_ACL(FUNC_ROW)
    FUNC_ROWS_RANGE(FUNC_ROW)
    FUNC_ROWS_RANGE_AGG(AGG_ROW)
    FUNC_ROWS_USER_AGG(AGG_ROW)
};
/* clang-format on */

enum { ROW_COUNT = sizeof(rows) / sizeof(rows[0]), BUCKETS = 2048 };
_Static_assert(ROW_COUNT < UINT16_MAX, "chains hold row numbers in 16 bits");

/* Row number + 1; 0 = none. */
static uint16_t by_id[FUNC_ID_MAX];
static uint16_t ordered[ROW_COUNT];
static uint16_t heads[2][BUCKETS]; /* [0] by name, [1] by operator */
static uint16_t nexts[2][ROW_COUNT];

/* See func_has_corrected_results(). The plain id of such a function asks for the results of release
 * 0.4, and a node of 1.0.0-rc.1 still computes those. So today's function has another code. */
/* clang-format off */
static const func_scalar corrected[] = {
    fn_lower, fn_upper, fn_initcap, fn_ilike, fn_notilike,
    fn_regexeq, fn_regexne, fn_iregexeq, fn_iregexne, fn_regexp_like, fn_regexp_substring,
    fn_regexp_match, fn_regexp_matches, fn_regexp_replace, fn_regexp_count, fn_regexp_instr,
    fn_regexp_substr, fn_regexp_split_to_array, fn_similar_escape, fn_substring_similar,
    fn_citext_match, fn_citext_matches, fn_citext_regexp_replace, fn_citext_split,
    fn_citext_replace, fn_citext_split_part, fn_citext_strpos, fn_citext_translate,
    fn_jsonb_path_exists, fn_jsonb_path_match, fn_jsonb_path_query, fn_jsonb_path_query_array,
    fn_jsonb_path_query_first,
};
/* clang-format on */

enum { CORRECTED_CODE = 1 << 16 /* added to the id */ };
static bool is_corrected[FUNC_ID_MAX];

static void mark_corrected(void)
{
    for (size_t i = 0; i < ROW_COUNT; i++) {
        for (size_t k = 0; k < sizeof(corrected) / sizeof(*corrected); k++) {
            is_corrected[rows[i].id] |= rows[i].scalar == corrected[k];
        }
    }
}

bool func_has_corrected_results(const struct func_def *f)
{
    return f != NULL && f->id < FUNC_ID_MAX && is_corrected[f->id];
}

/* See func_with_recipe(). */
enum { RECIPE_TWINS_MAX = 32, RECIPE_CODE = 1 << 17 /* added to the id */ };
static struct func_def recipe_twins[RECIPE_TWINS_MAX];

static void make_recipe_twins(void)
{
    size_t n = 0;
    for (size_t i = 0; i < ROW_COUNT; i++) {
        if (func_takes_search_object(&rows[i])) {
            ASSERT(n < RECIPE_TWINS_MAX);
            recipe_twins[n] = rows[i];
            recipe_twins[n++].args[0] = TYPE_BYTEA;
        }
    }
}

const struct func_def *func_with_recipe(const struct func_def *f)
{
    for (size_t i = 0; f != NULL && i < RECIPE_TWINS_MAX; i++) {
        if (recipe_twins[i].id == f->id) {
            return f->is_ascii_search ? func_with_ascii_search(&recipe_twins[i]) : &recipe_twins[i];
        }
    }
    return NULL;
}

/* The functions that have a twin, as do their twins with a recipe: see func_def.is_ascii_search. */
/* clang-format off */
static const func_scalar with_ascii_search[] = {
    fn_to_tsvector, fn_json_to_tsvector, fn_to_tsquery, fn_plainto_tsquery, fn_phraseto_tsquery,
    fn_websearch_to_tsquery, fn_ts_match_text, fn_ts_headline, fn_ts_lexize, fn_ts_parse, fn_ts_debug,
};
/* clang-format on */

enum { ASCII_TWINS_MAX = 64, ASCII_CODE = 1 << 18 /* added to the code of the original */ };
static struct {
    const struct func_def *original;
    struct func_def twin;
} ascii_twins[ASCII_TWINS_MAX];

static void make_ascii_twins(void)
{
    size_t n = 0;
    for (size_t i = 0; i < ROW_COUNT + RECIPE_TWINS_MAX; i++) {
        const struct func_def *f = i < ROW_COUNT ? &rows[i] : &recipe_twins[i - ROW_COUNT];
        for (size_t k = 0; k < sizeof(with_ascii_search) / sizeof(*with_ascii_search); k++) {
            if (f->scalar == with_ascii_search[k]) {
                ASSERT(n < ASCII_TWINS_MAX);
                ascii_twins[n].original = f;
                ascii_twins[n].twin = *f;
                ascii_twins[n++].twin.is_ascii_search = true;
            }
        }
    }
}

const struct func_def *func_with_ascii_search(const struct func_def *f)
{
    for (size_t i = 0; i < ASCII_TWINS_MAX && ascii_twins[i].original != NULL; i++) {
        if (ascii_twins[i].original == f) {
            return &ascii_twins[i].twin;
        }
    }
    return f;
}

/* The functions whose second argument is a pattern, or a path that can hold one. */
/* clang-format off */
static const func_scalar with_regex_rules[] = {
    fn_regexeq, fn_regexne, fn_iregexeq, fn_iregexne, fn_regexp_like, fn_regexp_substring,
    fn_regexp_match, fn_regexp_matches, fn_regexp_replace, fn_regexp_count, fn_regexp_instr,
    fn_regexp_substr, fn_regexp_split_to_array, fn_substring_similar,
    fn_citext_match, fn_citext_matches, fn_citext_regexp_replace, fn_citext_split,
    fn_jsonb_path_exists, fn_jsonb_path_match, fn_jsonb_path_query, fn_jsonb_path_query_array,
    fn_jsonb_path_query_first, fn_sql_json_query, fn_sql_json_attempt, fn_sql_json_table,
};
/* clang-format on */

enum {
    REGEX_TWINS_MAX = 160,
    REGEX_CODE = 1 << 19, /* added to the id by 1.0.0-rc.1, for the function itself */
    ASCII_REGEX_CODE = 1 << 20,
};
static struct func_def regex_twins[REGEX_TWINS_MAX]; /* The first is unused. */
static uint8_t regex_twin_by_id[FUNC_ID_MAX];        /* 0 = none */

static void make_regex_twins(void)
{
    uint8_t n = 1;
    for (size_t i = 0; i < ROW_COUNT; i++) {
        for (size_t k = 0; k < sizeof(with_regex_rules) / sizeof(*with_regex_rules); k++) {
            if (rows[i].scalar == with_regex_rules[k]) {
                ASSERT(n < REGEX_TWINS_MAX);
                regex_twins[n] = rows[i];
                regex_twin_by_id[rows[i].id] = n++;
            }
        }
    }
}

bool func_runs_pattern(const struct func_def *f)
{
    return f != NULL && f->id < FUNC_ID_MAX && regex_twin_by_id[f->id] != 0;
}

const struct func_def *func_with_ascii_regex(const struct func_def *f)
{
    return func_runs_pattern(f) ? &regex_twins[regex_twin_by_id[f->id]] : f;
}

bool func_has_ascii_regex(const struct func_def *f)
{
    return func_runs_pattern(f) && f == func_with_ascii_regex(f);
}

static uint32_t bucket_of(struct slice s)
{
    uint32_t h = 2166136261u;
    for (size_t i = 0; i < s.len; i++) {
        h = (h ^ s.data[i]) * 16777619u;
    }
    return (h ^ (h >> 15)) % BUCKETS;
}

static void chain(int which, uint16_t row, const char *key)
{
    uint32_t b = bucket_of(slice_str(key));
    nexts[which][row] = heads[which][b];
    heads[which][b] = (uint16_t)(row + 1);
}

__attribute__((constructor)) static void func_table_build(void)
{
    for (uint16_t i = 0; i < ROW_COUNT; i++) {
        if (rows[i].id >= FUNC_ID_MAX || by_id[rows[i].id] != 0) {
            abort(); /* two rows with one id: a bug that every start shows */
        }
        by_id[rows[i].id] = (uint16_t)(i + 1);
    }
    uint16_t n = 0;
    for (uint32_t id = 0; id < FUNC_ID_MAX; id++) {
        if (by_id[id] != 0) {
            ordered[n++] = (uint16_t)(by_id[id] - 1);
        }
    }
    for (uint16_t i = ROW_COUNT; i-- > 0;) { /* backwards, so that chains are in order of id */
        uint16_t row = ordered[i];
        chain(0, row, rows[row].name);
        if (rows[row].op != NULL) {
            chain(1, row, rows[row].op);
        }
    }
    mark_corrected();
    make_recipe_twins();
    make_ascii_twins();
    make_regex_twins();
}

const struct func_def *func_by_id(uint32_t id)
{
    return id < FUNC_ID_MAX && by_id[id] != 0 ? &rows[by_id[id] - 1] : NULL;
}

uint32_t func_code(const struct func_def *f)
{
    if (func_has_ascii_regex(f)) {
        return ASCII_REGEX_CODE + f->id;
    }
    uint32_t code = f->is_ascii_search ? ASCII_CODE + f->id : f->id;
    if (func_takes_recipe(f)) {
        return RECIPE_CODE + code;
    }
    return func_has_corrected_results(f) ? CORRECTED_CODE + code : code;
}

const struct func_def *func_by_code(uint32_t code)
{
    if (code >= REGEX_CODE) {
        bool is_ascii = code >= ASCII_REGEX_CODE;
        const struct func_def *f = func_by_id(code - (is_ascii ? ASCII_REGEX_CODE : REGEX_CODE));
        return !func_runs_pattern(f) ? NULL : is_ascii ? func_with_ascii_regex(f) : f;
    }
    if (code >= ASCII_CODE) {
        const struct func_def *original = func_by_code(code - ASCII_CODE);
        const struct func_def *twin = func_with_ascii_search(original);
        return twin != original ? twin : NULL;
    }
    if (code >= RECIPE_CODE) {
        return func_with_recipe(func_by_id(code - RECIPE_CODE));
    }
    bool asks_for_corrected = code >= CORRECTED_CODE;
    const struct func_def *f = func_by_id(code % CORRECTED_CODE);
    return func_has_corrected_results(f) == asks_for_corrected ? f : NULL;
}

const struct func_column *func_columns(const struct func_def *f)
{
    static const struct {
        uint32_t id;
        struct func_column columns[8];
    } functions[] = {
        {FUNC_ID_ACLEXPLODE,
         {{"grantor", TYPE_OID},
          {"grantee", TYPE_OID},
          {"privilege_type", TYPE_TEXT},
          {"is_grantable", TYPE_BOOL}}},
        {FUNC_ID_EXPAND_ARRAY, {{"x", TYPE_ANYELEMENT}, {"n", TYPE_INT4}}},
        {FUNC_ID_OPTIONS_TO_TABLE, {{"option_name", TYPE_TEXT}, {"option_value", TYPE_TEXT}}},
        /* st_isvaliddetail */
        {15509, {{"valid", TYPE_BOOL}, {"reason", TYPE_VARCHAR}, {"location", TYPE_GEOMETRY}}},
        /* pg_get_sequence_data */
        {6427, {{"last_value", TYPE_INT8}, {"is_called", TYPE_BOOL}}},
        /* pg_input_error_info */
        {6211,
         {{"message", TYPE_TEXT},
          {"detail", TYPE_TEXT},
          {"hint", TYPE_TEXT},
          {"sql_error_code", TYPE_TEXT}}},
        /* pg_identify_object, pg_identify_object_as_address */
        {3839,
         {{"type", TYPE_TEXT},
          {"schema", TYPE_TEXT},
          {"name", TYPE_TEXT},
          {"identity", TYPE_TEXT}}},
        {3382,
         {{"type", TYPE_TEXT},
          {"object_names", TYPE_TEXT_ARRAY},
          {"object_args", TYPE_TEXT_ARRAY}}},
        /* pg_get_publication_tables, as in PostgreSQL 15 and from 16 on */
        {6119, {{"relid", TYPE_OID}, {"attrs", TYPE_INT2VECTOR}, {"qual", TYPE_TEXT}}},
        {13120,
         {{"pubid", TYPE_OID},
          {"relid", TYPE_OID},
          {"attrs", TYPE_INT2VECTOR},
          {"qual", TYPE_TEXT}}},
        /* pg_timezone_abbrevs */
        {2599, {{"abbrev", TYPE_TEXT}, {"utc_offset", TYPE_INTERVAL}, {"is_dst", TYPE_BOOL}}},
        /* unnest(tsvector) */
        {3322,
         {{"lexeme", TYPE_TEXT}, {"positions", TYPE_INT2_ARRAY}, {"weights", TYPE_TEXT_ARRAY}}},
        /* ts_token_type */
        {3713, {{"tokid", TYPE_INT4}, {"alias", TYPE_TEXT}, {"description", TYPE_TEXT}}},
        {3714, {{"tokid", TYPE_INT4}, {"alias", TYPE_TEXT}, {"description", TYPE_TEXT}}},
        /* ts_stat */
        {3689, {{"word", TYPE_TEXT}, {"ndoc", TYPE_INT4}, {"nentry", TYPE_INT4}}},
        {3690, {{"word", TYPE_TEXT}, {"ndoc", TYPE_INT4}, {"nentry", TYPE_INT4}}},
        /* ts_parse */
        {3715, {{"tokid", TYPE_INT4}, {"token", TYPE_TEXT}}},
        {3716, {{"tokid", TYPE_INT4}, {"token", TYPE_TEXT}}},
        /* ts_debug */
        {6183,
         {{"alias", TYPE_TEXT},
          {"description", TYPE_TEXT},
          {"token", TYPE_TEXT},
          {"dictionaries", TYPE_REGDICTIONARY_ARRAY},
          {"dictionary", TYPE_REGDICTIONARY},
          {"lexemes", TYPE_TEXT_ARRAY}}},
        {6184,
         {{"alias", TYPE_TEXT},
          {"description", TYPE_TEXT},
          {"token", TYPE_TEXT},
          {"dictionaries", TYPE_REGDICTIONARY_ARRAY},
          {"dictionary", TYPE_REGDICTIONARY},
          {"lexemes", TYPE_TEXT_ARRAY}}},
        /* st_dump, st_dumppoints, st_dumprings, st_dumpsegments */
        {15295, {{"path", TYPE_INT4_ARRAY}, {"geom", TYPE_GEOMETRY}}},
        {15296, {{"path", TYPE_INT4_ARRAY}, {"geom", TYPE_GEOMETRY}}},
        {15297, {{"path", TYPE_INT4_ARRAY}, {"geom", TYPE_GEOMETRY}}},
        {15350, {{"path", TYPE_INT4_ARRAY}, {"geom", TYPE_GEOMETRY}}},
        /* st_squaregrid, st_hexagongrid */
        {15358, {{"geom", TYPE_GEOMETRY}, {"i", TYPE_INT4}, {"j", TYPE_INT4}}},
        {15359, {{"geom", TYPE_GEOMETRY}, {"i", TYPE_INT4}, {"j", TYPE_INT4}}},
        /* pgp_armor_headers, each(hstore) */
        {12430, {{"key", TYPE_TEXT}, {"value", TYPE_TEXT}}},
        {12502, {{"key", TYPE_TEXT}, {"value", TYPE_TEXT}}},
        {3423,
         {{"relid", TYPE_REGCLASS},
          {"parentrelid", TYPE_REGCLASS},
          {"isleaf", TYPE_BOOL},
          {"level", TYPE_INT4}}},                            /* pg_partition_tree */
        {3958, {{"key", TYPE_TEXT}, {"value", TYPE_JSON}}},  /* json_each */
        {3959, {{"key", TYPE_TEXT}, {"value", TYPE_TEXT}}},  /* json_each_text */
        {3208, {{"key", TYPE_TEXT}, {"value", TYPE_JSONB}}}, /* jsonb_each */
        {3932, {{"key", TYPE_TEXT}, {"value", TYPE_TEXT}}},  /* jsonb_each_text */
    };
    for (size_t i = 0; i < sizeof(functions) / sizeof(*functions); i++) {
        if (functions[i].id == f->id) {
            return functions[i].columns;
        }
    }
    return NULL;
}

size_t func_count(void)
{
    return ROW_COUNT;
}

const struct func_def *func_at(size_t index)
{
    ASSERT(index < ROW_COUNT);
    return &rows[ordered[index]];
}

static const struct func_def *find_from(uint16_t link, struct slice key, bool is_operator)
{
    int which = is_operator ? 1 : 0;
    for (; link != 0; link = nexts[which][link - 1]) {
        const struct func_def *f = &rows[link - 1];
        if (slice_eq(slice_str(is_operator ? f->op : f->name), key)) {
            return f;
        }
    }
    return NULL;
}

const struct func_def *func_first(struct slice name, bool is_operator)
{
    const struct func_def *f =
        find_from(heads[is_operator ? 1 : 0][bucket_of(name)], name, is_operator);
    return f != NULL && func_is_internal(f) ? NULL : f;
}

const struct func_def *func_first_internal(struct slice name)
{
    const struct func_def *f = find_from(heads[0][bucket_of(name)], name, false);
    return f != NULL && func_is_internal(f) ? f : NULL;
}

const struct func_def *func_next(const struct func_def *f, bool is_operator)
{
    return find_from(nexts[is_operator ? 1 : 0][f - rows], slice_str(is_operator ? f->op : f->name),
                     is_operator);
}

/* An aggregate that is not listed may depend on how its rows are divided into partial states, as by rounding. */
bool agg_is_repeatable(const struct func_def *f)
{
    static const struct agg_ops *const exact[] = {
        &agg_count_star, &agg_count, &agg_min, &agg_max, &agg_collated_min, &agg_collated_max,
        &agg_avg_i, &agg_avg_iv, &agg_avg_num, &agg_bool_and, &agg_bool_or, &agg_sum_i4, &agg_sum_i8, &agg_sum_iv, &agg_sum_num,
        &agg_string, &agg_array};
    for (size_t i = 0; i < sizeof(exact) / sizeof(*exact); i++) {
        if (f->agg == exact[i]) {
            return true;
        }
    }
    return false;
}
