/* The parser, dictionaries and configurations of full-text search in the system catalogs. */
#include "ddl/extension.h"
#include "sql/search.h"
#include "system_internal.h"

enum { CLASS_OF_DICTIONARIES = 3600, CLASS_OF_PARSERS = 3601, CLASS_OF_CONFIGS = 3602 };
enum { TEMPLATE_SIMPLE = 3727, TEMPLATE_SNOWBALL = 13150 };

static bool is_simple(const struct ts_language *l)
{
    return l == ts_language_next(NULL);
}

FILL(pg_ts_config)
{
    FILL_UNUSED(f);
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "pg_ts_config");
    for (const struct ts_language *l = NULL; (l = ts_language_next(l)) != NULL;) {
        put_oid(&m, l->config);
        put_text(&m, l->name);
        put_member_place(&m, l->config);
        put_oid(&m, TS_DEFAULT_PARSER);
        row_end(&m);
    }
    return NULL;
}

FILL(pg_ts_config_map)
{
    FILL_UNUSED(f);
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "pg_ts_config_map");
    for (const struct ts_language *l = NULL; (l = ts_language_next(l)) != NULL;) {
        for (enum token_kind kind = 1; kind < TOKEN_END; kind++) {
            const struct ts_language *by = ts_dictionary_for(l, kind);
            if (by != NULL) {
                put_oid(&m, l->config);
                put_int(&m, kind);
                put_int(&m, 1);
                put_oid(&m, by->dictionary);
                row_end(&m);
            }
        }
    }
    return NULL;
}

FILL(pg_ts_dict)
{
    FILL_UNUSED(f);
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "pg_ts_dict");
    for (const struct ts_language *l = NULL; (l = ts_language_next(l)) != NULL;) {
        const char *stops =
            l->stop_count > 0 ? arena_printf(m.a, ", stopwords = '%s'", l->name) : "";
        put_oid(&m, l->dictionary);
        put_text(&m, l->dictionary_name);
        put_member_place(&m, l->dictionary);
        put_oid(&m, is_simple(l) ? TEMPLATE_SIMPLE : TEMPLATE_SNOWBALL);
        put_text(&m, is_simple(l) ? NULL : arena_printf(m.a, "language = '%s'%s", l->name, stops));
        row_end(&m);
    }
    return NULL;
}

/* A parser or a template, whose functions are none that SQL could call. */
static void put_machinery(struct row_maker *m, uint32_t oid, const char *name, int functions)
{
    put_oid(m, oid);
    put_text(m, name);
    put_oid(m, SCHEMA_OID_PG_CATALOG);
    for (int i = 0; i < functions; i++) {
        put_int(m, 0);
    }
    row_end(m);
}

FILL(pg_ts_parser)
{
    FILL_UNUSED(f);
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "pg_ts_parser");
    put_machinery(&m, TS_DEFAULT_PARSER, "default", 5);
    return NULL;
}

FILL(pg_ts_template)
{
    FILL_UNUSED(f);
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "pg_ts_template");
    put_machinery(&m, TEMPLATE_SIMPLE, "simple", 2);
    put_machinery(&m, TEMPLATE_SNOWBALL, "snowball", 2);
    return NULL;
}

const char *search_description(struct arena *a, uint32_t class_id, uint32_t oid)
{
    for (const struct ts_language *l = NULL; (l = ts_language_next(l)) != NULL;) {
        if (class_id == CLASS_OF_CONFIGS && oid == l->config) {
            return is_simple(l) ? "simple configuration"
                                : arena_printf(a, "configuration for %s language", l->name);
        }
        if (class_id == CLASS_OF_DICTIONARIES && oid == l->dictionary) {
            return is_simple(l) ? "simple dictionary: just lower case and check for stopword"
                                : arena_printf(a, "snowball stemmer for %s language", l->name);
        }
    }
    return class_id == CLASS_OF_PARSERS && oid == TS_DEFAULT_PARSER ? "default word parser" : NULL;
}
