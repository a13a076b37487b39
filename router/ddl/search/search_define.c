/* CREATE and ALTER: the mappings of configurations, and the options of dictionaries. */
#include "search.h"

#include "ddl/extension.h"
#include "ddl/routine/define.h"

enum { DICTIONARIES_PER_TOKEN_MAX = 100 };

static bool is_named(struct type_ref r, const char *name)
{
    return strcmp(r.name, name) == 0 && (r.schema == NULL || strcmp(r.schema, "pg_catalog") == 0);
}

/* ---- mappings ---- */

/* The list stays in the order of the token kinds, and within a kind in that of the additions. */
static void add_mapping(struct ddl *d, Sherd__V1__TypeDesc *t, uint32_t token, uint32_t dictionary)
{
    Sherd__V1__SearchMapping *m = ARENA_NEW(d->a, Sherd__V1__SearchMapping);
    sherd__v1__search_mapping__init(m);
    m->token = token;
    m->dictionary_oid = dictionary;
    size_t at = t->n_search_mappings++;
    for (; at > 0 && t->search_mappings[at - 1]->token > token; at--) {
        t->search_mappings[at] = t->search_mappings[at - 1];
    }
    t->search_mappings[at] = m;
}

static void reserve_mappings(struct ddl *d, Sherd__V1__TypeDesc *t, size_t more)
{
    Sherd__V1__SearchMapping **old = t->search_mappings;
    t->search_mappings =
        ARENA_ARRAY(d->a, Sherd__V1__SearchMapping *, t->n_search_mappings + more + 1);
    for (size_t i = 0; i < t->n_search_mappings; i++) {
        t->search_mappings[i] = old[i];
    }
}

/* Returns whether the token kind had any. */
static bool remove_mappings(Sherd__V1__TypeDesc *t, uint32_t token)
{
    size_t had = t->n_search_mappings;
    t->n_search_mappings = 0;
    for (size_t i = 0; i < had; i++) {
        if (t->search_mappings[i]->token != token) {
            t->search_mappings[t->n_search_mappings++] = t->search_mappings[i];
        }
    }
    return t->n_search_mappings < had;
}

static struct status *copy_mappings(struct ddl *d, struct type_ref source, Sherd__V1__TypeDesc *t)
{
    uint32_t oid = 0;
    TRY(search_use(d, TYPE_REGCONFIG, source, &oid));
    const Sherd__V1__TypeDesc *made = search_object(d->catalog, oid);
    reserve_mappings(d, t, made != NULL ? made->n_search_mappings : TOKEN_END);
    for (size_t i = 0; made != NULL && i < made->n_search_mappings; i++) {
        add_mapping(d, t, made->search_mappings[i]->token,
                    made->search_mappings[i]->dictionary_oid);
        type_note_use(d, made->search_mappings[i]->dictionary_oid);
    }
    for (const struct ts_language *l = NULL; (l = ts_language_next(l)) != NULL;) {
        for (enum token_kind kind = 1; l->config == oid && kind < TOKEN_END; kind++) {
            if (ts_dictionary_for(l, kind) != NULL) {
                add_mapping(d, t, kind, ts_dictionary_for(l, kind)->dictionary);
            }
        }
    }
    return NULL;
}

static struct status *define_config(struct ddl *d, const PgQuery__DefineStmt *s,
                                    Sherd__V1__TypeDesc *t)
{
    struct type_ref parser = {0};
    struct type_ref source = {0};
    for (size_t i = 0; i < s->n_definition; i++) {
        const PgQuery__DefElem *e = s->definition[i]->def_elem;
        bool is_parser = strcmp(e->defname, "parser") == 0;
        if (!is_parser && strcmp(e->defname, "copy") != 0) {
            return status_sql(INVALID, "42601",
                              "text search configuration parameter \"%s\" not recognized",
                              e->defname);
        }
        TRY(define_name(e, is_parser ? &parser : &source));
    }
    if (parser.name != NULL && !is_named(parser, "default")) {
        return status_sql(NOT_FOUND, "42704", "text search parser \"%s\" does not exist",
                          type_ref_text(d, parser));
    }
    if (parser.name != NULL && source.name != NULL) {
        return status_sql(INVALID, "42601", "cannot specify both PARSER and COPY options");
    }
    return source.name != NULL ? copy_mappings(d, source, t) : NULL;
}

static const char *const token_aliases[TOKEN_END] = {
#define X(id, alias, description) [TOKEN_##id] = (alias),
    TOKEN_KINDS(X)
#undef X
};

/* Sets a bit for each token kind that the statement names, or for all if it names none. */
static struct status *named_tokens(const PgQuery__AlterTSConfigurationStmt *s, uint32_t *out)
{
    *out = s->n_tokentype == 0 ? UINT32_MAX : 0;
    for (size_t i = 0; i < s->n_tokentype; i++) {
        uint32_t token = 1;
        while (token < TOKEN_END && strcmp(token_aliases[token], node_str(s->tokentype[i])) != 0) {
            token++;
        }
        if (token == TOKEN_END) {
            return status_new(INVALID, "token type \"%s\" does not exist",
                              node_str(s->tokentype[i]));
        }
        *out |= 1U << token;
    }
    return NULL;
}

/* ADD, ALTER or DROP MAPPING for one token kind. */
static struct status *map_token(struct ddl *d, const PgQuery__AlterTSConfigurationStmt *s,
                                const uint32_t *dictionaries, uint32_t token,
                                Sherd__V1__TypeDesc *t)
{
    bool had_any = remove_mappings(t, token);
    if (s->n_dicts == 0 && !had_any) {
        if (!s->missing_ok) {
            return status_sql(NOT_FOUND, "42704", "mapping for token type \"%s\" does not exist",
                              token_aliases[token]);
        }
        ddl_notice(d, "mapping for token type \"%s\" does not exist, skipping",
                   token_aliases[token]);
    }
    if (s->n_dicts > 0 && had_any && !s->override) {
        return status_hint(status_sql(ALREADY_EXISTS, "23505",
                                      "duplicate key value violates unique constraint "
                                      "\"pg_ts_config_map_index\""),
                           "The token type %s has a mapping. Use ALTER MAPPING.",
                           token_aliases[token]);
    }
    for (size_t i = 0; i < s->n_dicts; i++) {
        add_mapping(d, t, token, dictionaries[i]);
    }
    return NULL;
}

struct status *ddl_alter_search_config(struct ddl *d, const PgQuery__AlterTSConfigurationStmt *s)
{
    Sherd__V1__TypeDesc *t = NULL;
    uint32_t tokens = 0;
    uint32_t dictionaries[DICTIONARIES_PER_TOKEN_MAX] = {0};
    TRY(search_copy(d, TYPE_REGCONFIG, type_ref_of(s->cfgname, s->n_cfgname), &t));
    TRY(named_tokens(s, &tokens));
    if (s->n_dicts > DICTIONARIES_PER_TOKEN_MAX) {
        return status_sql(LIMIT, "54000", "a token type cannot have more than %d dictionaries",
                          DICTIONARIES_PER_TOKEN_MAX);
    }
    for (size_t i = 0; i < s->n_dicts; i++) {
        TRY(search_use(d, TYPE_REGDICTIONARY, type_ref_node(s->dicts[i]), &dictionaries[i]));
    }
    reserve_mappings(d, t, s->n_dicts * TOKEN_END);
    for (size_t i = 0; s->replace && i < t->n_search_mappings; i++) {
        Sherd__V1__SearchMapping *m = t->search_mappings[i];
        if ((tokens >> m->token & 1) != 0 && m->dictionary_oid == dictionaries[0]) {
            m->dictionary_oid = dictionaries[1];
        }
    }
    for (uint32_t token = 1; !s->replace && token < TOKEN_END; token++) {
        if ((tokens >> token & 1) != 0) {
            TRY(map_token(d, s, dictionaries, token, t));
        }
    }
    return search_put(d, t);
}

/* ---- dictionaries ---- */

static struct status *find_template(struct ddl *d, struct type_ref name, uint32_t *out)
{
    if (is_named(name, "simple") || is_named(name, "snowball")) {
        *out = is_named(name, "simple") ? TEMPLATE_SIMPLE : TEMPLATE_SNOWBALL;
        return NULL;
    }
    if (strcmp(name.name, "unaccent") == 0 &&
        extension_is_in(&d->x->env, EXTENSION_UNACCENT, name.schema)) {
        *out = TEMPLATE_UNACCENT;
        extension_note_use(d, EXTENSION_UNACCENT);
        return NULL;
    }
    if (is_named(name, "ispell") || is_named(name, "synonym") || is_named(name, "thesaurus")) {
        return status_hint(
            status_new(UNSUPPORTED,
                       "text search template \"%s\" is not supported, because it reads files on "
                       "the server",
                       name.name),
            "%s",
            is_named(name, "ispell") ? "Use the template snowball to reduce words to their stems."
                                     : "Keep the synonyms in a table, and apply them to queries "
                                       "with ts_rewrite().");
    }
    return status_sql(NOT_FOUND, "42704", "text search template \"%s\" does not exist",
                      type_ref_text(d, name));
}

static void add_option(struct ddl *d, Sherd__V1__TypeDesc *t, const PgQuery__DefElem *e)
{
    Sherd__V1__SearchOption *o = ARENA_NEW(d->a, Sherd__V1__SearchOption);
    sherd__v1__search_option__init(o);
    o->name = arena_strdup(d->a, e->defname);
    o->value = arena_strdup(d->a, option_text(d, e));
    o->is_number = e->arg != NULL && e->arg->node_case == PG_QUERY__NODE__NODE_INTEGER;
    t->search_options[t->n_search_options++] = o;
}

static struct status *check_dictionary(const Sherd__V1__TypeDesc *t)
{
    struct ts_step step;
    return search_dictionary_step(t, &step);
}

static struct status *define_dictionary(struct ddl *d, const PgQuery__DefineStmt *s,
                                        Sherd__V1__TypeDesc *t)
{
    t->search_options = ARENA_ARRAY(d->a, Sherd__V1__SearchOption *, s->n_definition + 1);
    for (size_t i = 0; i < s->n_definition; i++) {
        const PgQuery__DefElem *e = s->definition[i]->def_elem;
        if (strcmp(e->defname, "template") == 0) {
            struct type_ref name;
            TRY(define_name(e, &name));
            TRY(find_template(d, name, &t->template_oid));
        } else {
            add_option(d, t, e);
        }
    }
    if (t->template_oid == 0) {
        return status_sql(INVALID, "42P17", "text search template is required");
    }
    return check_dictionary(t);
}

/* An option with a value replaces the old one, and one without a value removes it. */
struct status *ddl_alter_search_dictionary(struct ddl *d, const PgQuery__AlterTSDictionaryStmt *s)
{
    Sherd__V1__TypeDesc *t = NULL;
    TRY(search_copy(d, TYPE_REGDICTIONARY, type_ref_of(s->dictname, s->n_dictname), &t));
    for (size_t i = 0; i < s->n_options; i++) {
        const PgQuery__DefElem *e = s->options[i]->def_elem;
        Sherd__V1__SearchOption **old = t->search_options;
        size_t had = t->n_search_options;
        t->search_options = ARENA_ARRAY(d->a, Sherd__V1__SearchOption *, had + 1);
        t->n_search_options = 0;
        for (size_t k = 0; k < had; k++) {
            if (strcmp(old[k]->name, e->defname) != 0) {
                t->search_options[t->n_search_options++] = old[k];
            }
        }
        if (e->arg != NULL) {
            add_option(d, t, e);
        }
        TRY(arena_reserve(d->a, 0));
    }
    TRY(check_dictionary(t));
    return search_put(d, t);
}

struct status *search_create(struct ddl *d, const PgQuery__DefineStmt *s)
{
    type_oid type = search_type_of_object(s->kind);
    Sherd__V1__TypeDesc *t = NULL;
    TRY(search_begin(d, type, s, &t));
    TRY(type == TYPE_REGCONFIG ? define_config(d, s, t) : define_dictionary(d, s, t));
    return search_put(d, t);
}
