/* Finds all that the functions in a table's keys can reach. See index_code.h. */
#include "index_code.h"
#include "key_rules.h"

#include "analyze/analyze.h"
#include "analyze/expr/collate.h"
#include "analyze/expr/regex_call.h"

#include "api/pb.h"
#include "base/scoped.h"
#include "catalog/acl.h"
#include "catalog/definition.h"
#include "catalog/extension.h"
#include "catalog/routine_names.h"
#include "catalog/search_objects.h"
#include "sql/calls.h"
#include "sql/spatial/index.h"

#include <ctype.h>
#include <xxhash.h>

/* A set of ids. A survey meets few, so it is searched from end to end. */
static bool ids_add(struct buf *ids, uint32_t id)
{
    for (size_t at = 0; at < ids->len; at += sizeof(id)) {
        if (get_u32(ids->data + at) == id) {
            return false;
        }
    }
    buf_put_u32(ids, id);
    return true;
}

static bool ids_have(const struct buf *ids, uint32_t id)
{
    bool has = false;
    for (size_t at = 0; at < ids->len; at += sizeof(id)) {
        has |= get_u32(ids->data + at) == id;
    }
    return has;
}

/* ---- the routines that keys call ---- */

static void add_called(struct buf *ids, const char *sql)
{
    struct id_scanner scanner = {.sql = sql};
    struct id_token token;
    while (id_scanner_next(&scanner, &token)) {
        if (token.class == OBJECT_ROUTINE) {
            ids_add(ids, token.oid);
        }
    }
}

bool text_calls_routine(const char *sql)
{
    SCOPED_BUF(ids);
    add_called(&ids, sql);
    return ids.len > 0;
}

static bool is_key(const struct definition *def)
{
    return def->owner.class == OBJECT_INDEX || def->owner.class == OBJECT_RELATION;
}

static struct status *add_called_by_key(void *ids, const struct definition *def)
{
    if (is_key(def)) {
        add_called(ids, *def->sql);
    }
    return NULL;
}

struct routine_list key_routines(const struct catalog *c, struct arena *a,
                                 const Sherd__V1__TableDesc *t)
{
    SCOPED_BUF(ids);
    struct routine_list list = {0};
    status_free(definitions_each(&t->base, add_called_by_key, &ids)); /* The visitor cannot fail. */
    for (size_t at = 0; at < ids.len; at += sizeof(uint32_t)) {
        const Sherd__V1__RoutineDesc *d = catalog_routine_by_id(c, get_u32(ids.data + at));
        if (list.v == NULL) {
            list.v = ARENA_ARRAY(a, const Sherd__V1__RoutineDesc *, ids.len);
        }
        if (d != NULL) {
            list.v[list.n++] = d;
        }
    }
    return list;
}

/* ---- the words of a body ---- */

/* The name or operator that a token stands for; "" for a literal. */
static const char *token_name(struct arena *a, struct slice token)
{
    enum { NAME_BYTES_MAX = 63 };
    char *name = arena_alloc(a, NAME_BYTES_MAX + 1);
    bool is_quoted = token.len >= 2 && token.data[0] == '"';
    size_t n = 0;
    for (size_t i = is_quoted; i < token.len - is_quoted && n < NAME_BYTES_MAX; i++) {
        uint8_t c = token.data[i];
        name[n++] = (char)(is_quoted || c >= 0x80 ? c : tolower(c));
        i += is_quoted && c == '"';
    }
    name[token.len > 0 && token.data[0] == '\'' ? 0 : n] = '\0';
    return strcmp(name, "!=") == 0 ? "<>" : name;
}

/* An empty word stands before the first and after the last. A body that cannot be scanned cannot run
 * either, so it has no words. `a` is a scratch arena. */
struct sql_words sql_words_of(struct arena *a, const char *text)
{
    const struct slice *tokens = NULL;
    int n = 0;
    arena_set_account(a, NULL); /* A refusal would pass for a body without words. */
    if (!status_consume(parse_tokens(a, text, &tokens))) {
        while (tokens[n].len > 0) {
            n++;
        }
    }
    const char **words = ARENA_ARRAY(a, const char *, n + 2);
    words[0] = words[n + 1] = "";
    for (int i = 0; i < n; i++) {
        words[i + 1] = token_name(a, tokens[i]);
    }
    return (struct sql_words){words + 1, tokens, n};
}

static const char **words_of(struct arena *a, const char *text, int *out_count)
{
    struct sql_words all = sql_words_of(a, text);
    *out_count = all.count;
    return all.words;
}

static bool is_word(const char *word, const char *wanted)
{
    return strcmp(word, wanted) == 0;
}

/* ---- the survey ---- */

struct survey {
    struct plan_env env; /* for the catalog and the database */
    struct arena *a;
    const Sherd__V1__TableDesc *table;
    const char *only_key;       /* the text of the one key to start from; NULL: all keys */
    const char *default_config; /* the setting default_text_search_config, or NULL */
    struct buf path;       /* ids of the schemas that a name without a schema may be found in */
    struct buf found;      /* ids of routines and types, in the order in which they were reached */
    struct buf facts;      /* what the fingerprint is the hash of */
    uint32_t only_routine; /* the one routine to start from, or 0 */
};

static void reach_type(struct survey *s, type_oid type)
{
    if (type_is_user(type)) {
        ids_add(&s->found, type_user_id(type));
    }
}

static void reach_routine(struct survey *s, uint32_t id)
{
    if (id >= OID_FIRST_OF_USERS) {
        ids_add(&s->found, id);
    }
}

/* Which of several namesakes a name means depends on their schemas. */
static void reach_by_name(struct survey *s, uint32_t id, uint32_t schema_id, const char *qualifier)
{
    const Sherd__V1__SchemaDesc *in = catalog_schema_by_id(s->env.catalog, schema_id);
    if (in != NULL && in->temp_node == 0 &&
        (ids_have(&s->path, schema_id) || is_word(in->name, qualifier))) {
        ids_add(&s->found, id);
        buf_put_u32(&s->facts, id);
        buf_put_u32(&s->facts, schema_id);
    }
}

struct name_search {
    struct survey *s;
    const char *name, *qualifier;
};

static bool see_routine_named(void *ctx, const Sherd__V1__RoutineDesc *d)
{
    const struct name_search *search = ctx;
    reach_by_name(search->s, d->id, d->schema_id, search->qualifier);
    return true;
}

static void see_type_named(void *ctx, const struct catalog_hit *hit)
{
    const struct name_search *search = ctx;
    const Sherd__V1__TypeDesc *t = catalog_type_by_id(search->s->env.catalog, hit->id);
    if (t != NULL && hit->database_id == search->s->env.database_id &&
        is_word(t->name, search->name)) {
        reach_by_name(search->s, t->id, t->schema_id, search->qualifier);
    }
}

static void reach_extensions(struct survey *s, const char *name)
{
    uint32_t offering =
        extensions_offering(slice_str(name), false) | extensions_offering(slice_str(name), true);
    for (enum extension e = 1; e < EXTENSION_END; e++) {
        const Sherd__V1__ExtensionDesc *x = extension_desc(&s->env, e);
        if (x != NULL && (offering & EXTENSION_BIT(e)) != 0 && isalpha((unsigned char)name[0])) {
            buf_put_u32(&s->facts, x->id);
            buf_put_u32(&s->facts, x->schema_id);
        }
    }
}

/* A body names a text search object in a string, or gets it from a setting or a column. */
static void reach_search_objects(struct survey *s, const char *text)
{
    SCOPED_ARENA(a);
    bool may_be_any = false;
    for (size_t i = 0; i < s->table->n_columns; i++) {
        type_oid type = s->table->columns[i]->type;
        may_be_any |= type == TYPE_REGCONFIG || type == TYPE_REGDICTIONARY;
    }
    struct search_objects all = search_objects_of(s->env.catalog, s->env.database_id, a);
    for (int i = 0; i < all.n; i++) {
        if (may_be_any || strcasestr(text, search_object_name(all.v[i])) != NULL) {
            ids_add(&s->found, all.v[i]->id);
        }
    }
}

static void reach_words(struct survey *s, const char *text)
{
    SCOPED_ARENA(a);
    reach_search_objects(s, text);
    int n;
    const char **words = words_of(a, text, &n);
    for (int i = 0; i < n; i++) {
        bool is_qualified = i >= 2 && is_word(words[i - 1], ".");
        struct name_search search = {s, words[i], is_qualified ? words[i - 2] : ""};
        bool is_symbol = ispunct((unsigned char)words[i][0]) && words[i][0] != '_';
        if (is_symbol || is_qualified || is_word(words[i + 1], "(")) {
            catalog_each_routine_named(s->env.catalog, s->env.database_id, words[i],
                                       see_routine_named, &search);
            reach_extensions(s, words[i]);
        }
        if (!is_symbol && words[i][0] != '\0') {
            catalog_search_name(s->env.catalog, slice_str(words[i]), false, see_type_named,
                                &search);
        }
    }
}

static void reach_ids(struct survey *s, const char *sql)
{
    struct id_scanner scanner = {.sql = sql};
    struct id_token token;
    while (id_scanner_next(&scanner, &token)) {
        if (token.class == OBJECT_ROUTINE) {
            reach_routine(s, token.oid);
        } else if (token.class == OBJECT_TYPE) {
            reach_type(s, token.oid);
        }
    }
}

static struct status *reach_ids_of_key(void *ctx, const struct definition *def)
{
    if (is_key(def) && text_calls_routine(*def->sql)) {
        reach_ids(ctx, *def->sql);
    }
    return NULL;
}

/* With the types of the rows that it passes, which a parameter of type record does not tell. */
static void reach_key(struct survey *s, const char *sql)
{
    reach_ids(s, sql);
    for (size_t i = 0; i < s->table->n_columns; i++) {
        const Sherd__V1__ColumnDesc *column = s->table->columns[i];
        if (!column->dropped && strstr(sql, column->name) != NULL) {
            reach_type(s, column->type);
        }
    }
}

struct slice routine_behavior(struct arena *a, const Sherd__V1__RoutineDesc *d)
{
    Sherd__V1__RoutineDesc bare = *d;
    bare.id = bare.database_id = bare.schema_id = bare.volatility = bare.parallel = 0;
    bare.name = NULL;
    OWNER_SET(&bare, 0);
    bare.version = 0;
    bare.cost = bare.rows = 0;
    bare.is_leakproof = false;
    return pb_pack_in(&bare, a);
}

/* A SET clause may put any schema that it mentions on the path. */
static void widen_path(struct survey *s, const char *setting)
{
    struct schema_list all = schemas_of(s->env.catalog, s->env.database_id, s->a);
    for (int i = 0; i < all.n; i++) {
        if (strstr(setting, all.v[i]->name) != NULL) {
            ids_add(&s->path, all.v[i]->id);
        }
    }
}

static void survey_routine(struct survey *s, const Sherd__V1__RoutineDesc *d)
{
    buf_put_slice(&s->facts, routine_behavior(s->a, d));
    for (size_t i = 0; i < d->n_settings; i++) {
        if (strncmp(d->settings[i], "search_path=", strlen("search_path=")) == 0) {
            widen_path(s, d->settings[i]);
        }
    }
    for (size_t i = 0; i < d->n_params; i++) {
        reach_type(s, param_declared_type(d->params[i]));
        reach_ids(s, d->params[i]->default_sql);
    }
    for (size_t i = 0; routine_is_polymorphic(d) && i < s->table->n_columns; i++) {
        reach_type(s, s->table->columns[i]->dropped ? 0 : s->table->columns[i]->type);
    }
    reach_type(s, d->result_domain != 0 ? d->result_domain : d->result_type);
    reach_words(s, d->body);
    for (size_t i = 0; i < d->n_statements; i++) {
        reach_ids(s, d->statements[i]->query_sql);
    }
    if (d->aggregate != NULL) {
        reach_routine(s, d->aggregate->plain->step_id);
        reach_routine(s, d->aggregate->plain->final_id);
    }
    reach_routine(s, d->operator_desc != NULL ? d->operator_desc->function_id : 0);
    reach_routine(s, d->cast != NULL ? d->cast->function_id : 0);
}

static void survey_type(struct survey *s, const Sherd__V1__TypeDesc *t)
{
    Sherd__V1__TypeDesc bare = *t;
    bare.schema_id = 0;
    bare.name = NULL;
    OWNER_SET(&bare, 0);
    buf_put_slice(&s->facts, pb_pack_in(&bare, s->a));
    reach_type(s, t->below != 0 ? t->below : t->base_type);
    for (size_t i = 0; i < t->n_fields; i++) {
        reach_type(s, t->fields[i]->domain != 0 ? t->fields[i]->domain : t->fields[i]->type);
    }
    if (search_type_of_desc(t) != 0) { /* Its name and schema decide what a string means. */
        buf_put_u32(&s->facts, t->schema_id);
        buf_put_cstr(&s->facts, t->name);
    }
    for (size_t i = 0; i < t->n_search_mappings; i++) {
        reach_type(s, t->search_mappings[i]->dictionary_oid);
    }
    for (size_t i = 0; i < t->n_checks; i++) {
        reach_ids(s, t->checks[i]->check_sql);
    }
}

static bool is_at_hand(const struct survey *s, type_oid type)
{
    return !type_is_user(type) || ids_have(&s->found, type_user_id(type));
}

/* A cast has no name. It may be used wherever both of its types are. */
static bool see_cast(void *ctx, const Sherd__V1__RoutineDesc *d)
{
    struct survey *s = ctx;
    if (d->cast != NULL && is_at_hand(s, d->params[0]->type) && is_at_hand(s, d->result_type)) {
        reach_routine(s, d->id);
    }
    return true;
}

static void survey_all(struct survey *s)
{
    buf_clear(&s->found);
    buf_clear(&s->facts);
    if (s->only_key != NULL) {
        reach_key(s, s->only_key);
    } else if (s->only_routine != 0) {
        reach_routine(s, s->only_routine);
    } else {
        status_free(definitions_each(&s->table->base, reach_ids_of_key, s));
    }
    if (s->default_config != NULL) {
        reach_search_objects(s, s->default_config);
    }
    for (size_t at = 0; at < s->found.len; at += sizeof(uint32_t)) {
        uint32_t id = get_u32(s->found.data + at);
        const Sherd__V1__RoutineDesc *d = catalog_routine_by_id(s->env.catalog, id);
        const Sherd__V1__TypeDesc *t = catalog_type_by_id(s->env.catalog, id);
        buf_put_u32(&s->facts, id);
        if (d != NULL) {
            survey_routine(s, d);
        } else if (t != NULL) {
            survey_type(s, t);
        }
        if (at + sizeof(uint32_t) == s->found.len) {
            catalog_each_routine_named(s->env.catalog, s->env.database_id, ROUTINE_CAST_NAME,
                                       see_cast, s);
        }
    }
}

/* A SET clause may widen the path, and then more can be reached. */
static void survey_along_path(struct survey *s)
{
    size_t path_len = 0;
    do {
        path_len = s->path.len;
        survey_all(s);
    } while (path_len != s->path.len);
}

static void survey_deinit(struct survey *s)
{
    buf_deinit(&s->path);
    buf_deinit(&s->found);
    buf_deinit(&s->facts);
}

static bool names_spatial_function(const char *text)
{
    SCOPED_ARENA(a);
    int n = 0;
    const char **words = words_of(a, text, &n);
    bool names = false;
    for (int i = 0; i < n; i++) {
        struct slice name = slice_str(words[i]);
        const struct func_def *f = is_word(words[i + 1], "(") ? func_overload(name, NULL) : NULL;
        for (; f != NULL; f = func_overload(name, f)) {
            names |= func_uses_spatial_library(f);
        }
    }
    return names;
}

static bool has_reached_spatial_library(const struct survey *s)
{
    if (catalog_extension(s->env.catalog, s->env.database_id, "postgis") == NULL) {
        return false;
    }
    bool has = false;
    for (size_t at = 0; !has && at < s->found.len; at += sizeof(uint32_t)) {
        const Sherd__V1__RoutineDesc *d =
            catalog_routine_by_id(s->env.catalog, get_u32(s->found.data + at));
        has = d != NULL && names_spatial_function(d->body);
        for (size_t i = 0; d != NULL && i < d->n_statements; i++) {
            has |= names_spatial_function(d->statements[i]->query_sql);
        }
    }
    return has;
}

static struct survey survey_any_path(const struct plan_env *env, struct arena *a,
                                     const Sherd__V1__TableDesc *t, uint32_t routine_id)
{
    struct survey s = {.env = *env, .a = a, .table = t, .only_routine = routine_id};
    struct schema_list all = schemas_of(env->catalog, env->database_id, a);
    for (int i = 0; i < all.n; i++) {
        buf_put_u32(&s.path, all.v[i]->id);
    }
    survey_all(&s);
    return s;
}

void routine_each_reached(const struct plan_env *env, const Sherd__V1__TableDesc *t,
                          uint32_t routine_id, routine_visit visit, type_visit visit_type,
                          void *ctx)
{
    SCOPED_ARENA(a);
    struct survey s = survey_any_path(env, a, t, routine_id);
    for (size_t at = 0; at < s.found.len; at += sizeof(uint32_t)) {
        const Sherd__V1__RoutineDesc *d =
            catalog_routine_by_id(env->catalog, get_u32(s.found.data + at));
        const Sherd__V1__TypeDesc *type =
            catalog_type_by_id(env->catalog, get_u32(s.found.data + at));
        if (d != NULL) {
            visit(ctx, d);
        } else if (type != NULL) {
            visit_type(ctx, type);
        }
    }
    survey_deinit(&s);
}

bool routine_uses_spatial_library(const struct plan_env *env, const Sherd__V1__TableDesc *t,
                                  uint32_t routine_id)
{
    SCOPED_ARENA(a);
    struct survey s = survey_any_path(env, a, t, routine_id);
    bool uses = has_reached_spatial_library(&s);
    survey_deinit(&s);
    return uses;
}

static void add_schema(struct survey *s, Sherd__V1__IndexCode *code, const char *name)
{
    const Sherd__V1__SchemaDesc *schema =
        catalog_schema(s->env.catalog, s->env.database_id, slice_str(name));
    if (schema != NULL && schema->temp_node == 0 && ids_add(&s->path, schema->id)) {
        code->settings[code->n_settings++] = arena_printf(s->a, INDEX_CODE_SCHEMA "%s", name);
    }
}

Sherd__V1__IndexCode *index_code_survey(const struct catalog *c, struct arena *a,
                                        const Sherd__V1__TableDesc *t, char *const *settings,
                                        size_t nsettings)
{
    struct routine_list own = key_routines(c, a, t);
    if (own.n == 0) {
        return NULL;
    }
    struct survey s = {
        .env = {.catalog = (struct catalog *)(uintptr_t)c, .database_id = t->database_id},
        .a = a,
        .table = t};
    Sherd__V1__IndexCode *code = ARENA_NEW(a, Sherd__V1__IndexCode);
    sherd__v1__index_code__init(code);
    code->settings = ARENA_ARRAY(a, char *, nsettings + (size_t)own.n + 1);
    for (size_t i = 0; i < nsettings; i++) {
        if (strncmp(settings[i], INDEX_CODE_SCHEMA, strlen(INDEX_CODE_SCHEMA)) == 0) {
            add_schema(&s, code, settings[i] + strlen(INDEX_CODE_SCHEMA));
        } else {
            code->settings[code->n_settings++] = arena_strdup(a, settings[i]);
            if (slice_has_prefix(slice_str(settings[i]),
                                 slice_str("default_text_search_config=")) &&
                strstr(settings[i], "=pg_catalog.") == NULL) {
                s.default_config = strchr(settings[i], '=');
            }
        }
    }
    for (int i = 0; i < own.n; i++) {
        add_schema(&s, code, schema_name(c, own.v[i]->schema_id));
    }
    add_schema(&s, code, "public");

    survey_along_path(&s);
    /* A partitioned table has no entries to rebuild. */
    if (t->partition_key == NULL && has_reached_spatial_library(&s)) {
        buf_put_cstr(&s.facts, SPATIAL_GEOS_VERSION);
    }
    code->routine_id = ARENA_ARRAY(a, uint32_t, s.found.len);
    for (size_t at = 0; at < s.found.len; at += sizeof(uint32_t)) {
        if (catalog_routine_by_id(c, get_u32(s.found.data + at)) != NULL) {
            code->routine_id[code->n_routine_id++] = get_u32(s.found.data + at);
        }
    }
    XXH128_canonical_t *hash = ARENA_NEW(a, XXH128_canonical_t);
    XXH128_canonicalFromHash(hash, XXH3_128bits(s.facts.data, s.facts.len));
    code->fingerprint = (ProtobufCBinaryData){sizeof(hash->digest), hash->digest};
    survey_deinit(&s);
    return code;
}

bool index_code_is_current(const struct catalog *c, const Sherd__V1__TableDesc *t)
{
    const Sherd__V1__IndexCode *was = t->index_code;
    if (was == NULL) {
        return true;
    }
    SCOPED_ARENA(a);
    const Sherd__V1__IndexCode *is = index_code_survey(c, a, t, was->settings, was->n_settings);
    return is != NULL && slice_eq(slice_make(is->fingerprint.data, is->fingerprint.len),
                                  slice_make(was->fingerprint.data, was->fingerprint.len));
}

bool type_declares_collation(const struct catalog *c, const Sherd__V1__TypeDesc *t)
{
    if (t == NULL) {
        return false;
    }
    bool has = t->base_type != 0 && t->collation != 0 && t->collation != COLLATION_DEFAULT;
    for (size_t i = 0; !has && i < t->n_fields; i++) {
        uint32_t collation = t->fields[i]->dropped ? 0 : collation_of_field(c, t, i);
        has = collation != 0 && collation != COLLATION_DEFAULT;
    }
    return has;
}

/* Whether the routines in this key of t can meet a field or a domain that has a collation. */
static bool key_meets_collations(const struct catalog *c, const Sherd__V1__TableDesc *t,
                                 const Sherd__V1__IndexCode *code, const char *sql)
{
    SCOPED_ARENA(a);
    struct survey s = {
        .env = {.catalog = (struct catalog *)(uintptr_t)c, .database_id = t->database_id},
        .a = a,
        .table = t,
        .only_key = sql};
    for (size_t i = 0; i < code->n_settings; i++) {
        const char *setting = code->settings[i];
        const Sherd__V1__SchemaDesc *schema =
            slice_has_prefix(slice_str(setting), slice_str(INDEX_CODE_SCHEMA))
                ? catalog_schema(c, t->database_id, slice_str(setting + strlen(INDEX_CODE_SCHEMA)))
                : NULL;
        if (schema != NULL) {
            ids_add(&s.path, schema->id);
        }
    }
    survey_along_path(&s);
    bool meets = false;
    for (size_t at = 0; !meets && at < s.found.len; at += sizeof(uint32_t)) {
        const Sherd__V1__TypeDesc *type = catalog_type_by_id(c, get_u32(s.found.data + at));
        meets = type_declares_collation(c, type);
    }
    survey_deinit(&s);
    return meets;
}

/* ---- what the words of a body give away ---- */

/* The sealed session refuses all of this too, but only when a row leads there. */
static struct status *check_call(const struct plan_env *env, struct arena *a, const char *name)
{
    const struct func_def *first = func_overload(slice_str(name), NULL);
    for (const struct func_def *f = first; f != NULL; f = func_overload(slice_str(name), f)) {
        if (!status_consume(sealed_check_function(f))) {
            return NULL;
        }
    }
    bool is_built_in = first != NULL && routines_named(env, a, 0, name).n == 0;
    return is_built_in ? sealed_check_function(first) : NULL;
}

static bool is_among(const char *word, const char *const *list)
{
    while (*list != NULL && !is_word(word, *list)) {
        list++;
    }
    return *list != NULL;
}

static bool has_word_among(const char *text, const char *const *list)
{
    SCOPED_ARENA(a);
    int n = 0;
    const char **words = words_of(a, text, &n);
    bool has = false;
    for (int i = 0; i < n; i++) {
        has |= is_among(words[i], list);
    }
    return has;
}

/* Whether the text may hold a pattern, or a call of casefold(), whose results have changed. */
static bool may_match_differently(const struct plan_env *env, struct arena *a, const char *text)
{
    bool has_pattern = strchr(text, '~') != NULL || strcasestr(text, "regex") != NULL ||
                       strcasestr(text, "similar") != NULL || strcasestr(text, "substring") != NULL;
    return regex_is_ascii(env, a, COLLATION_DEFAULT) &&
           ((has_pattern && regex_ascii_matters(slice_str(text))) ||
            strcasestr(text, "casefold") != NULL);
}

bool text_has_implied_equality(const char *text)
{
    return has_word_among(text, (const char *[]){"in", "distinct", NULL});
}

bool routines_may_compare_otherwise(const struct plan_env *env, const Sherd__V1__TableDesc *t,
                                    const char *sql)
{
    static const char *const changed[] = {"in", "distinct", "collate", NULL};
    const Sherd__V1__TableDesc *holder = key_table(env->catalog, t, sql);
    if (holder == NULL || holder->index_code == NULL) {
        return true;
    }
    SCOPED_ARENA(a);
    bool may_differ = has_word_among(sql, changed) ||
                      key_meets_collations(env->catalog, t, holder->index_code, sql) ||
                      collation_order(a, collation_get(env, a, COLLATION_DEFAULT)) != NULL;
    for (size_t i = 0; i < t->n_columns; i++) {
        may_differ |= t->columns[i]->collation != 0 &&
                      has_word_among(sql, (const char *[]){t->columns[i]->name, NULL});
    }
    for (size_t i = 0; !may_differ && i < holder->index_code->n_routine_id; i++) {
        const Sherd__V1__RoutineDesc *d =
            catalog_routine_by_id(env->catalog, holder->index_code->routine_id[i]);
        may_differ = d != NULL &&
                     (has_word_among(d->body, changed) || may_match_differently(env, a, d->body));
        for (size_t k = 0; d != NULL && k < d->n_statements; k++) {
            may_differ |= has_word_among(d->statements[k]->query_sql, changed) ||
                          may_match_differently(env, a, d->statements[k]->query_sql);
        }
    }
    return may_differ;
}

/* The word at `at` follows FROM or the like. Variables and WITH queries are named elsewhere too. */
static bool names_table(const struct plan_env *env, const char **words, int n, int at)
{
    bool is_qualified = at + 2 < n && is_word(words[at + 1], ".");
    struct relation found;
    for (int i = 0; !is_qualified && i < at; i++) {
        if (is_word(words[i], words[at])) {
            return false;
        }
    }
    return !is_word(words[at + 1], "(") && relation_by_name(env, is_qualified ? words[at] : NULL,
                                                            words[at + 2 * is_qualified], &found);
}

static struct status *check_words(const struct plan_env *env, const Sherd__V1__RoutineDesc *d,
                                  const char *text)
{
    static const char *const clock[] = {"current_date", "current_time",   "current_timestamp",
                                        "localtime",    "localtimestamp", NULL};
    static const char *const before_table[] = {"from", "join", "update", NULL};
    SCOPED_ARENA(a);
    int n;
    const char **words = words_of(a, text, &n);
    for (int i = 0; i < n; i++) {
        bool is_parameter = false;
        for (size_t k = 0; k < d->n_params; k++) {
            is_parameter |= is_word(words[i], d->params[k]->name);
        }
        if (is_parameter || is_word(words[i - 1], ".")) {
            continue;
        }
        if (d->language == LANGUAGE_PLPGSQL && is_word(words[i], "execute")) {
            return sealed_refusal("use EXECUTE");
        }
        if (is_among(words[i], clock)) {
            return sealed_refusal(arena_printf(a, "use %s", words[i]));
        }
        if (is_among(words[i - 1], before_table) && names_table(env, words, n, i)) {
            return sealed_refusal("use a table");
        }
        if (is_word(words[i + 1], "(")) {
            TRY(check_call(env, a, words[i]));
        }
    }
    return NULL;
}

struct status *index_code_check(const struct plan_env *env, const Sherd__V1__RoutineDesc *d)
{
    struct status *st = check_words(env, d, d->body);
    for (size_t i = 0; st == NULL && i < d->n_statements; i++) {
        st = check_words(env, d, d->statements[i]->query_sql);
    }
    return st != NULL ? status_detail(st, "Function \"%s\" does.", d->name) : NULL;
}
