/* See search_objects.h. */
#include "search_objects.h"

#include "base/scoped.h"
#include "extension.h"
#include "mentions.h"

#include <stdlib.h>
#include <strings.h>
#include <xxhash.h>

#define NAME_PREFIX "(text search "

enum { CLASS_OF_TYPES = 1247, CLASS_OF_COLLATIONS = 3456 };

/* ---- kinds and names ---- */

type_oid search_type_of(uint32_t oid)
{
    if (type_is_user(oid) && type_user_kind(oid) == USER_SEARCH_CONFIG) {
        return TYPE_REGCONFIG;
    }
    return type_is_user(oid) && type_user_kind(oid) == USER_SEARCH_DICTIONARY ? TYPE_REGDICTIONARY
                                                                              : 0;
}

type_oid search_type_of_object(PgQuery__ObjectType object)
{
    if (object == PG_QUERY__OBJECT_TYPE__OBJECT_TSCONFIGURATION) {
        return TYPE_REGCONFIG;
    }
    return object == PG_QUERY__OBJECT_TYPE__OBJECT_TSDICTIONARY ? TYPE_REGDICTIONARY : 0;
}

const char *search_noun(type_oid type)
{
    return type == TYPE_REGCONFIG ? "text search configuration" : "text search dictionary";
}

uint32_t type_desc_class(uint32_t oid)
{
    if (search_type_of(oid) != 0) {
        return search_type_of(oid) == TYPE_REGCONFIG ? CLASS_PG_TS_CONFIG : CLASS_PG_TS_DICT;
    }
    return type_user_kind(oid) == USER_COLLATION ? CLASS_OF_COLLATIONS : CLASS_OF_TYPES;
}

const char *search_stored_name(struct arena *a, type_oid type, const char *name)
{
    return arena_printf(a, "(%s)%s", search_noun(type), name);
}

const char *search_object_name(const Sherd__V1__TypeDesc *t)
{
    return strchr(t->name, ')') + 1;
}

const Sherd__V1__TypeDesc *search_object(const struct catalog *c, uint32_t oid)
{
    const Sherd__V1__TypeDesc *t =
        search_type_of(oid) != 0 ? catalog_type_by_id(c, type_user_id(oid)) : NULL;
    return t != NULL && type_desc_oid(t) == oid ? t : NULL;
}

static uint32_t built_in_named(type_oid type, const char *name)
{
    for (const struct ts_language *l = NULL; (l = ts_language_next(l)) != NULL;) {
        if (strcmp(type == TYPE_REGCONFIG ? l->name : l->dictionary_name, name) == 0) {
            return type == TYPE_REGCONFIG ? l->config : l->dictionary;
        }
    }
    return 0;
}

static uint32_t in_schema(const struct plan_env *env, type_oid type, uint32_t schema,
                          const char *name)
{
    SCOPED_ARENA(a);
    const Sherd__V1__TypeDesc *t =
        catalog_type(env->catalog, schema, slice_str(search_stored_name(a, type, name)));
    return t != NULL && search_type_of_desc(t) == type ? type_desc_oid(t) : 0;
}

uint32_t search_object_find(const struct plan_env *env, type_oid type, const char *schema,
                            const char *name)
{
    uint32_t oid =
        schema == NULL || strcmp(schema, "pg_catalog") == 0 ? built_in_named(type, name) : 0;
    const Sherd__V1__SchemaDesc *s = schema != NULL ? plan_env_find(env, slice_str(schema)) : NULL;
    if (oid == 0 && s != NULL) {
        oid = in_schema(env, type, s->id, name);
    }
    for (int i = 0; oid == 0 && schema == NULL && i < env->search_path_count; i++) {
        oid = in_schema(env, type, env->search_path[i], name);
    }
    if (oid == 0 && type == TYPE_REGDICTIONARY && strcmp(name, "unaccent") == 0 &&
        extension_is_in(env, EXTENSION_UNACCENT, schema)) {
        return TS_UNACCENT_DICTIONARY;
    }
    return oid;
}

struct status *search_object_parse(const struct plan_env *env, type_oid type, struct slice text,
                                   uint32_t *out)
{
    SCOPED_ARENA(a);
    const char *schema = NULL;
    const char *name = NULL;
    TRY(name_split(a, text, &schema, &name));
    *out = search_object_find(env, type, schema, name);
    if (*out == 0) {
        return status_sql(NOT_FOUND, "42704", "%s \"%s%s%s\" does not exist", search_noun(type),
                          schema != NULL ? schema : "", schema != NULL ? "." : "", name);
    }
    return NULL;
}

const char *search_object_shown(const struct plan_env *env, struct arena *a, type_oid type,
                                uint32_t oid)
{
    if (type == TYPE_REGDICTIONARY && oid == TS_UNACCENT_DICTIONARY) {
        return arena_printf(a, "%sunaccent", extension_prefix(env, a, oid));
    }
    const Sherd__V1__TypeDesc *t =
        search_type_of(oid) == type ? search_object(env->catalog, oid) : NULL;
    if (t == NULL) {
        return NULL;
    }
    const char *name = quote_name_in(env, a, search_object_name(t));
    if (search_object_find(env, type, NULL, search_object_name(t)) == oid) {
        return name;
    }
    return arena_printf(a, "%s.%s", quote_name_in(env, a, schema_name(env->catalog, t->schema_id)),
                        name);
}

/* ---- all of a database ---- */

struct object_search {
    uint32_t database;
    struct buf found; /* of pointers to descriptors */
};

static void add_object(void *ctx, const struct catalog_hit *hit)
{
    struct object_search *s = ctx;
    const void *t = hit_type(hit);
    if (t != NULL && hit->database_id == s->database && search_type_of_desc(t) != 0) {
        buf_put(&s->found, (const void *)&t, sizeof(t));
    }
}

static int by_id(const void *p, const void *q)
{
    uint32_t x = (*(const Sherd__V1__TypeDesc *const *)p)->id;
    uint32_t y = (*(const Sherd__V1__TypeDesc *const *)q)->id;
    return (x > y) - (x < y);
}

struct search_objects search_objects_of(const struct catalog *c, uint32_t database, struct arena *a)
{
    struct object_search s = {.database = database};
    struct search_objects all = {0};
    catalog_search_name(c, slice_str(NAME_PREFIX), true, add_object, &s);
    if (s.found.len > 0) {
        all.n = (int)(s.found.len / sizeof(void *));
        all.v = ARENA_ARRAY(a, const Sherd__V1__TypeDesc *, all.n);
        memcpy((void *)all.v, s.found.data, s.found.len);
        qsort((void *)all.v, (size_t)all.n, sizeof(void *), by_id);
    }
    buf_deinit(&s.found);
    return all;
}

/* ---- what a dictionary does ---- */

static struct status *stop_words_named(const char *name, uint16_t *out)
{
    for (const struct ts_language *l = NULL; (l = ts_language_next(l)) != NULL;) {
        if (l->stop_count > 0 && strcmp(l->name, name) == 0) {
            *out = (uint16_t)l->config;
            return NULL;
        }
    }
    return status_hint(
        status_sql(NOT_FOUND, "F0000", "could not open stop-word file \"%s.stop\"", name),
        "Files on the server are not read. Name a built-in list, such as english, or remove "
        "your own words with ts_delete().");
}

static struct status *stemmer_named(const char *name, uint16_t *out)
{
    *out = strcasecmp(name, "porter") == 0 ? TS_STEMMER_PORTER : 0;
    for (const struct ts_language *l = ts_language_next(NULL); (l = ts_language_next(l)) != NULL;) {
        if (strcasecmp(l->name, name) == 0) {
            *out = (uint16_t)l->config;
        }
    }
    if (*out == 0) {
        return status_sql(NOT_FOUND, "42704",
                          "no Snowball stemmer available for language \"%s\" and encoding \"UTF8\"",
                          name);
    }
    return NULL;
}

static struct status *read_accept(const char *value, struct ts_step *step)
{
    bool is_true =
        strcasecmp(value, "true") == 0 || strcasecmp(value, "on") == 0 || strcmp(value, "1") == 0;
    bool is_false =
        strcasecmp(value, "false") == 0 || strcasecmp(value, "off") == 0 || strcmp(value, "0") == 0;
    step->template = is_true ? TS_TEMPLATE_SIMPLE : TS_TEMPLATE_STOP_ONLY;
    return is_true || is_false ? NULL
                               : status_sql(INVALID, "42601", "accept requires a Boolean value");
}

static struct status *read_rules(const char *value)
{
    if (strcmp(value, "unaccent") == 0) {
        return NULL;
    }
    return status_hint(
        status_sql(NOT_FOUND, "F0000", "could not open unaccent file \"%s.rules\"", value),
        "Files on the server are not read. Use RULES = 'unaccent', and translate() for further "
        "characters.");
}

static struct status *read_option(uint32_t template, const Sherd__V1__SearchOption *o,
                                  struct ts_step *step)
{
    if (template != TEMPLATE_UNACCENT && strcmp(o->name, "stopwords") == 0) {
        return stop_words_named(o->value, &step->stop_words);
    }
    if (template == TEMPLATE_SNOWBALL && strcmp(o->name, "language") == 0) {
        return stemmer_named(o->value, &step->stemmer);
    }
    if (template == TEMPLATE_SIMPLE && strcmp(o->name, "accept") == 0) {
        return read_accept(o->value, step);
    }
    if (template == TEMPLATE_UNACCENT && strcmp(o->name, "rules") == 0) {
        return read_rules(o->value);
    }
    const char *of = template == TEMPLATE_SNOWBALL ? "Snowball" : "Unaccent";
    return status_new(INVALID, "unrecognized %s parameter: \"%s\"",
                      template == TEMPLATE_SIMPLE ? "simple dictionary" : of, o->name);
}

struct status *search_dictionary_step(const Sherd__V1__TypeDesc *t, struct ts_step *out)
{
    *out = (struct ts_step){.dictionary = type_desc_oid(t), .template = TS_TEMPLATE_SIMPLE};
    if (t->template_oid != TEMPLATE_SIMPLE) {
        out->template =
            t->template_oid == TEMPLATE_SNOWBALL ? TS_TEMPLATE_SNOWBALL : TS_TEMPLATE_UNACCENT;
    }
    for (size_t i = 0; i < t->n_search_options; i++) {
        for (size_t k = 0; k < i; k++) {
            if (strcmp(t->search_options[k]->name, t->search_options[i]->name) == 0) {
                return status_new(INVALID, "multiple %s parameters", t->search_options[i]->name);
            }
        }
        TRY(read_option(t->template_oid, t->search_options[i], out));
    }
    if (out->template == TS_TEMPLATE_SNOWBALL && out->stemmer == 0) {
        return status_new(INVALID, "missing Language parameter");
    }
    if (out->template == TS_TEMPLATE_UNACCENT && t->n_search_options == 0) {
        return status_new(INVALID, "missing Rules parameter");
    }
    return NULL;
}

/* ---- recipes ---- */

/* A dictionary is missing only in the middle of a statement that drops its configurations too. */
static void put_step(const struct catalog *c, uint32_t token, uint32_t dictionary, struct buf *out)
{
    const Sherd__V1__TypeDesc *t = search_object(c, dictionary);
    struct ts_step step;
    if (t != NULL ? !status_consume(search_dictionary_step(t, &step))
                  : ts_step_built_in(dictionary, &step)) {
        step.token = (uint8_t)token;
        ts_step_put(out, step);
    }
}

void search_recipe_put(const struct catalog *c, const Sherd__V1__TypeDesc *t, struct buf *out)
{
    buf_put_u32(out, type_desc_oid(t));
    buf_put_bytes(out, slice_str(search_object_name(t)));
    if (search_type_of_desc(t) == TYPE_REGDICTIONARY) {
        put_step(c, 0, type_desc_oid(t), out);
    }
    for (size_t i = 0; i < t->n_search_mappings; i++) {
        put_step(c, t->search_mappings[i]->token, t->search_mappings[i]->dictionary_oid, out);
    }
}

struct slice search_book(const struct catalog *c, uint32_t database, struct arena *a)
{
    SCOPED_BUF(book);
    SCOPED_BUF(recipe);
    struct search_objects all = search_objects_of(c, database, a);
    for (int i = 0; i < all.n; i++) {
        buf_clear(&recipe);
        search_recipe_put(c, all.v[i], &recipe);
        buf_put_bytes(&book, buf_slice(&recipe));
    }
    return arena_copy(a, buf_slice(&book));
}

uint64_t search_book_stamp(const struct catalog *c, uint32_t database)
{
    SCOPED_ARENA(a);
    struct slice book = search_book(c, database, a);
    uint64_t stamp = book.len > 0 ? XXH3_64bits(book.data, book.len) : 0;
    struct search_objects all = search_objects_of(c, database, a);
    for (int i = 0; i < all.n; i++) { /* Their schemas decide what a name means. */
        stamp = XXH3_64bits_withSeed(&all.v[i]->schema_id, sizeof(uint32_t), stamp);
    }
    return stamp;
}
