/* Configurations and dictionaries: one of each for every language that Snowball can stem, and
 * "simple". They are the same in all databases, so shards need no catalog to use them. */
#include "../datums.h"
#include "../extension/unaccent.h"
#include "../type_ops.h"
#include "../value.h"
#include "letters.h"
#include "stop_words.h"
#include "text_search.h"

#include <libstemmer.h>
#include <stdlib.h>

enum { ENGLISH = 13164, STEMMED_SIZE_MAX = 1000 };

#define STEMS(language, oid)                                                                       \
    .name = #language, .dictionary_name = #language "_stem", .config = (oid), .dictionary = (oid)-1
#define STOPS(language, oid)                                                                       \
    STEMS(language, oid), .stop_words = stop_##language,                                           \
                          .stop_count = sizeof(stop_##language) / sizeof(char *)

/* Oids are stored in values of regconfig: they never change. */
static const struct ts_language languages[] = {
    {.name = "simple", .dictionary_name = "simple", .config = 3748, .dictionary = 3765},
    {STEMS(arabic, 13152)},
    {STEMS(armenian, 13154)},
    {STEMS(basque, 13156)},
    {STEMS(catalan, 13158)},
    {STOPS(danish, 13160)},
    {STOPS(dutch, 13162)},
    {STOPS(english, ENGLISH)},
    {STOPS(finnish, 13166)},
    {STOPS(french, 13168)},
    {STOPS(german, 13170)},
    {STEMS(greek, 13172)},
    {STEMS(hindi, 13174), .is_ascii_english = true},
    {STOPS(hungarian, 13176)},
    {STEMS(indonesian, 13178)},
    {STEMS(irish, 13180)},
    {STOPS(italian, 13182)},
    {STEMS(lithuanian, 13184)},
    {STOPS(nepali, 13186)},
    {STOPS(norwegian, 13188)},
    {STOPS(portuguese, 13190)},
    {STEMS(romanian, 13192)},
    {STOPS(russian, 13194), .is_ascii_english = true},
    {STEMS(serbian, 13196)},
    {STOPS(spanish, 13198)},
    {STOPS(swedish, 13200)},
    {STEMS(tamil, 13202)},
    {STOPS(turkish, 13204)},
    {STEMS(yiddish, 13206)},
};
static const struct ts_language *const simple = &languages[0];

const struct search_settings *search_settings(const struct type_io *io)
{
    static const struct search_settings defaults = {ENGLISH, {0.3, 0.6, 0.5}};
    return io != NULL && io->search != NULL ? io->search : &defaults;
}

const struct ts_language *ts_language_next(const struct ts_language *l)
{
    return l == NULL                                                    ? languages
           : l + 1 < languages + sizeof(languages) / sizeof(*languages) ? l + 1
                                                                        : NULL;
}

static const struct ts_language *by_oid(type_oid type, int64_t oid)
{
    const struct ts_language *l = languages;
    while (l != NULL && (type == TYPE_REGCONFIG ? l->config : l->dictionary) != oid) {
        l = ts_language_next(l);
    }
    return l;
}

const struct ts_language *ts_dictionary_for(const struct ts_language *l, enum token_kind kind)
{
    switch (kind) {
    case TOKEN_ASCIIWORD:
    case TOKEN_ASCIIHWORD:
    case TOKEN_HWORD_ASCIIPART:
        return l->is_ascii_english ? by_oid(TYPE_REGCONFIG, ENGLISH) : l;
    case TOKEN_WORD:
    case TOKEN_HWORD:
    case TOKEN_HWORD_PART:
        return l;
    case TOKEN_BLANK:
    case TOKEN_TAG:
    case TOKEN_PROTOCOL:
    case TOKEN_ENTITY:
        return NULL;
    default:
        return simple;
    }
}

/* ---- regconfig, regdictionary ---- */

static bool is_identifier(struct slice text, const char *name)
{
    text = slice_trim(text);
    bool is_quoted = text.len > 2 && text.data[0] == '"' && text.data[text.len - 1] == '"';
    return is_quoted ? slice_eq(slice_make(text.data + 1, text.len - 2), slice_str(name))
                     : slice_is_word(text, name);
}

/* With or without the schema before it; schema NULL: any. */
static bool is_named(struct slice text, const char *schema, const char *name)
{
    const uint8_t *dot = text.len > 0 ? memchr(text.data, '.', text.len) : NULL;
    if (dot == NULL) {
        return is_identifier(text, name);
    }
    size_t len = (size_t)(dot - text.data);
    return (schema == NULL || is_identifier(slice_make(text.data, len), schema)) &&
           is_identifier(slice_make(dot + 1, text.len - len - 1), name);
}

const struct ts_language *ts_language_named(type_oid type, struct slice name)
{
    const struct ts_language *l = languages;
    while (l != NULL &&
           !is_named(name, "pg_catalog", type == TYPE_REGCONFIG ? l->name : l->dictionary_name)) {
        l = ts_language_next(l);
    }
    return l;
}

static struct status *no_such(const char *what, struct slice name)
{
    return status_sql(NOT_FOUND, "42704", "text search %s \"%.*s\" does not exist", what,
                      (int)name.len, (const char *)name.data);
}

static struct status *no_such_oid(const char *what, int64_t oid)
{
    return status_sql(NOT_FOUND, "42704", "text search %s with OID %u does not exist", what,
                      (unsigned)oid);
}

static struct status *name_input(UNUSED struct arena *a, UNUSED const struct type_io *io,
                                 const struct type_info *t, UNUSED int32_t typmod, struct slice s,
                                 struct datum *out)
{
    TRY(utf8_check(s));
    const struct ts_language *l = ts_language_named(t->oid, s);
    if (l != NULL) {
        out->i = t->oid == TYPE_REGCONFIG ? l->config : l->dictionary;
    } else if (t->oid == TYPE_REGDICTIONARY && is_named(s, NULL, "unaccent")) {
        out->i = TS_UNACCENT_DICTIONARY;
    } else if (s.len > 0 && is_digit(s.data[0])) {
        return oid_input(TYPE_OID, s, &out->i);
    } else if (!slice_is_word(s, "-")) {
        return no_such(t->oid == TYPE_REGCONFIG ? "configuration" : "dictionary", s);
    }
    return NULL;
}

static void name_output(UNUSED const struct type_io *io, const struct type_info *t,
                        const struct datum *d, struct buf *out)
{
    const struct ts_language *l = by_oid(t->oid, d->i);
    if (l != NULL) {
        buf_printf(out, "%s", t->oid == TYPE_REGCONFIG ? l->name : l->dictionary_name);
    } else if (d->i == 0 || (t->oid == TYPE_REGDICTIONARY && d->i == TS_UNACCENT_DICTIONARY)) {
        buf_printf(out, "%s", d->i == 0 ? "-" : "unaccent");
    } else {
        int_output(d->i, out);
    }
}

static struct status *name_recv(struct arena *a, const struct type_io *io,
                                const struct type_info *t, int32_t typmod, struct slice s,
                                struct datum *out)
{
    return type_ops_oid.recv(a, io, t, typmod, s, out);
}

const struct type_ops type_ops_regsearch = {
    .input = name_input, .output = name_output, .recv = name_recv};

FUNC(fn_current_ts_config)
{
    *out = datum_int(search_settings(ctx->io)->config);
    return NULL;
}

/* ---- lexemes ---- */

void ts_notice(const struct type_io *io, struct status *st)
{
    if (io != NULL && io->notice != NULL) {
        io->notice(io->names_ctx, st);
    } else {
        status_free(st);
    }
}

static void lexer_end(void *arg)
{
    struct ts_lexer *x = arg;
    sb_stemmer_delete(x->stemmers[0]);
    sb_stemmer_delete(x->stemmers[1]);
    buf_deinit(&x->lower);
}

struct status *ts_lexer_open(struct eval_ctx *ctx, struct arena *a, const struct datum **args,
                             struct ts_lexer **out)
{
    type_oid first = ctx->call->func->args[0];
    bool is_dictionary = first == TYPE_REGDICTIONARY;
    int64_t oid =
        is_dictionary || first == TYPE_REGCONFIG ? (*args)++->i : search_settings(ctx->io)->config;
    *out = ARENA_NEW(a, struct ts_lexer);
    **out = (struct ts_lexer){
        .a = a, .io = ctx->io, .language = by_oid(is_dictionary ? first : TYPE_REGCONFIG, oid)};
    arena_on_free(a, lexer_end, *out);
    return (*out)->language != NULL
               ? NULL
               : no_such_oid(is_dictionary ? "dictionary" : "configuration", oid);
}

void ts_lexer_begin(struct ts_lexer *x, struct slice text)
{
    x->parser = (struct token_parser){.text = text};
}

static int by_word(const void *word, const void *listed)
{
    return slice_cmp(*(const struct slice *)word, slice_str(*(const char *const *)listed));
}

static struct status *look_up(struct ts_lexer *x, const struct ts_language *l, struct slice word)
{
    buf_clear(&x->lower);
    letters_put_lower(&x->lower, word);
    x->lexeme = buf_slice(&x->lower);
    if (l == simple || word.len > STEMMED_SIZE_MAX) {
        return NULL;
    }
    if (l->stop_count > 0 &&
        bsearch(&x->lexeme, l->stop_words, l->stop_count, sizeof(char *), by_word) != NULL) {
        x->lexeme.len = 0;
        return NULL;
    }
    struct sb_stemmer **stemmer = &x->stemmers[l != x->language];
    *stemmer = *stemmer != NULL ? *stemmer : sb_stemmer_new(l->name, NULL);
    const sb_symbol *stem =
        *stemmer != NULL ? sb_stemmer_stem(*stemmer, x->lexeme.data, (int)x->lexeme.len) : NULL;
    if (stem == NULL) {
        return status_new(UNSUPPORTED, "the system's libstemmer cannot stem %s", l->name);
    }
    if (sb_stemmer_length(*stemmer) > 0) {
        x->lexeme = slice_make(stem, (size_t)sb_stemmer_length(*stemmer));
    }
    return NULL;
}

struct status *ts_lexer_next(struct ts_lexer *x)
{
    x->lexeme.len = 0;
    while (token_next(&x->parser, &x->token)) {
        if (++x->steps % TURN_LOOK_EACH == 0) {
            TRY(turn_share_here());
        }
        if (x->token.text.len <= TS_LEXEME_MAX) {
            const struct ts_language *dictionary = ts_dictionary_for(x->language, x->token.kind);
            x->position += dictionary != NULL;
            return dictionary != NULL ? look_up(x, dictionary, x->token.text) : NULL;
        }
        ts_notice(x->io,
                  status_detail(status_sql(LIMIT, "54000", "word is too long to be indexed"),
                                "Words longer than %d characters are ignored.", TS_LEXEME_MAX + 1));
    }
    x->token.kind = 0;
    return NULL;
}

/* ---- looking at the steps ---- */

FUNC(fn_ts_lexize)
{
    SCOPED_ARENA(a);
    struct ts_lexer *x;
    struct datum lexeme;
    TRY(arena_reserve(ctx->arena, (size_t)args[1].len * 2));
    if (args[0].i == TS_UNACCENT_DICTIONARY) {
        TRY(unaccent(a, datum_slice(&args[1]), &lexeme));
        *out = slice_eq(datum_slice(&lexeme), datum_slice(&args[1]))
                   ? DATUM_NULL
                   : array_build(ctx->arena, TYPE_TEXT, &lexeme, 1);
        return NULL;
    }
    TRY(ts_lexer_open(ctx, a, &args, &x));
    TRY(look_up(x, x->language, datum_slice(&args[0])));
    lexeme = datum_bytes(x->lexeme);
    *out = array_build(ctx->arena, TYPE_TEXT, &lexeme, lexeme.len > 0);
    return NULL;
}

static const char *const token_names[TOKEN_END][2] = {
#define X(id, alias, description) [TOKEN_##id] = {alias, description},
    TOKEN_KINDS(X)
#undef X
};

static struct status *check_parser(const struct eval_ctx *ctx, const struct datum *d)
{
    if (ctx->call->func->args[0] == TYPE_OID) {
        return d->i == TS_DEFAULT_PARSER ? NULL : no_such_oid("parser", d->i);
    }
    return is_named(datum_slice(d), "pg_catalog", "default") ? NULL
                                                             : no_such("parser", datum_slice(d));
}

FUNC(fn_ts_token_type)
{
    struct datum rows[TOKEN_END];
    int64_t column = args[nargs - 1].i;
    TRY(check_parser(ctx, &args[0]));
    for (int k = 1; k < TOKEN_END; k++) {
        rows[k] = column == 0 ? datum_int(k) : datum_bytes(slice_str(token_names[k][column == 2]));
    }
    *out = array_build(ctx->arena, ctx->call->type, rows + 1, TOKEN_END - 1);
    return NULL;
}

FUNC(fn_ts_parse)
{
    SCOPED_ARENA(a);
    struct token_parser p = {.text = datum_slice(&args[1])};
    struct datums rows = {0};
    TRY(check_parser(ctx, &args[0]));
    for (struct token t; token_next(&p, &t);) {
        TRY(datums_add(a, &rows, args[nargs - 1].i == 0 ? datum_int(t.kind) : datum_bytes(t.text)));
        TRY(turn_share_here());
    }
    return datums_array(ctx->arena, ctx->call->type, &rows, out);
}

static struct datum debug_column(const struct ts_lexer *x, int64_t column)
{
    enum { ALIAS, DESCRIPTION, TOKEN, DICTIONARIES, DICTIONARY };
    const struct ts_language *l = ts_dictionary_for(x->language, x->token.kind);
    struct datum dictionary = l != NULL ? datum_int(l->dictionary) : DATUM_NULL,
                 lexeme = datum_bytes(x->lexeme);
    switch (column) {
    case ALIAS:
    case DESCRIPTION:
        return datum_bytes(slice_str(token_names[x->token.kind][column]));
    case TOKEN:
        return datum_bytes(x->token.text);
    case DICTIONARIES:
        return datums_in_set(x->a, TYPE_REGDICTIONARY, &dictionary, l != NULL);
    case DICTIONARY:
        return dictionary;
    default:
        return l != NULL ? datums_in_set(x->a, TYPE_TEXT, &lexeme, lexeme.len > 0) : DATUM_NULL;
    }
}

FUNC(fn_ts_debug)
{
    SCOPED_ARENA(a);
    struct ts_lexer *x;
    struct datums rows = {0};
    TRY(ts_lexer_open(ctx, a, &args, &x));
    ts_lexer_begin(x, datum_slice(&args[0]));
    TRY(ts_lexer_next(x));
    while (x->token.kind != 0) {
        TRY(datums_add(a, &rows, debug_column(x, args[1].i)));
        TRY(ts_lexer_next(x));
    }
    return datums_array(ctx->arena,
                        ctx->call->type == TYPE_REGDICTIONARY ? TYPE_REGDICTIONARY : TYPE_TEXT,
                        &rows, out);
}
